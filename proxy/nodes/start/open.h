/* Reads the cluster that --cluster names: a cluster file, or a directory with the homes of its nodes. An edge. */
#ifndef TC_CLUSTER_OPEN_H
#define TC_CLUSTER_OPEN_H

#include "lua/host/config/scenario.h"

/* Reads the cluster and completes it from its nodes' homes. The nodes of a directory are started, unless they run
 * already. Errors as tc_cluster_load and tc_homes_complete; TC_EUNREACHABLE: there is no program to start them with. */
int tc_cluster_open(const char *lua_dir, const char *path, bool intercepts, struct tc_cluster_spec *out,
                    struct tc_error *err);

/* tc_cluster_open, with its errors, in place of the scenario's own cluster. If that had another protocol, the scenario
 * gets the phases that the driver of the new one asks for (tc_driver.phase_ns), except those that its attack gives. */
int tc_cluster_replace(const char *lua_dir, const char *path, bool intercepts, struct tc_scenario *scenario,
                       struct tc_error *err);

/* Finds in the nodes' homes what the cluster file leaves out, if the protocol's driver reads homes. TC_EUSAGE with file
 * and reason: a node has neither an address nor such a home; errors of tc_homes_class.complete. */
int tc_homes_complete(struct tc_cluster_spec *spec, struct tc_error *err);

/* True if the cluster file says with `at` where its replicas run. Their homes are then only read through relays. */
bool tc_cluster_has_locations(const struct tc_cluster_spec *spec);

#endif
