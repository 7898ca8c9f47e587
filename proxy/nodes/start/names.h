/* Finds the names by which the user knows the replicas of a cluster. */
#ifndef TC_CLUSTER_NAMES_H
#define TC_CLUSTER_NAMES_H

#include "lua/host/config/scenario.h"
#include "reports/replica_names.h"

/* A valid list of names, which the caller releases. NULL if the replicas have none, or if there is no memory. */
json_t *tc_cluster_names(const struct tc_cluster_spec *spec);

/* Finds the replica that the user calls so: by the name that turncoat shows, or else by its moniker, container or host.
 * `monikers` is NULL, or has what each running replica calls itself. TC_EUSAGE: there is none or several, and the error
 * lists the names. */
int tc_cluster_find_replica(const struct tc_cluster_spec *spec, const char *const *monikers, const char *name,
                            uint16_t *node, struct tc_error *err);

/* Prints the line that says which number each name has, unless the notes of a Compose project say that. */
void tc_cluster_print_names(const struct tc_cluster_spec *spec);

#endif
