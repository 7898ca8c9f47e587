/* The part of a protocol's driver (proxy/protocol/driver.h) that reads its nodes' home directories. They hold
 * addresses and keys, so that a cluster file need not repeat them. An edge. */
#ifndef TC_DRIVER_HOMES_H
#define TC_DRIVER_HOMES_H

#include "inspect.h"
#include "lua/host/config/scenario.h"
#include "proxy/protocol/settings.h"

/* What a node must be told before it can verify a snapshot. */
struct tc_trust {
    uint64_t sequence; /* of a decision */
    struct tc_value value;
    const char *server; /* host:port or URL of another node's RPC */
};

struct tc_mapping;

struct tc_homes_class {
    /* Fills in what the cluster file leaves out: the cluster's id, and address and rpc of each node. Each node has an
     * address or a home. TC_EUSAGE with file and reason: a file is missing or wrong; TC_EMEMORY. */
    int (*complete)(struct tc_cluster_spec *spec, struct tc_error *err);
    /* Makes `spec` the cluster of the homes below the directory `path`, with commands that start the nodes unless they
     * run already or the run `intercepts`. TC_EUSAGE: the homes are no cluster (spec->cluster.n is 0 if there is none
     * of this protocol); TC_EUNREACHABLE: the nodes' program is not installed. */
    int (*read_directory)(const char *path, bool intercepts, struct tc_cluster_spec *spec, struct tc_error *err);
    /* Fills in `program` if the process has such a home; else returns false. */
    bool (*recognise)(const struct tc_inspected *process, struct tc_program *program);
    /* The settings that a node will get from its home, its command and its environment. 1; 0: it has neither a readable
     * home nor a command; TC_EUSAGE with file and reason; TC_EMEMORY. Without 1, only `files` is set, to the defaults.
     */
    int (*settings)(const struct tc_cluster_spec *spec, uint32_t node, struct tc_settings *settings,
                    struct tc_error *err);
    /* The settings that a running node got. False, with `settings` unchanged: the process is none, or may not be read.
     */
    bool (*process_settings)(const struct tc_inspected *process, const char *setting_names,
                             struct tc_settings *settings);
    /* Copies the node's file of settings to `path`. With `trust`, the copy lets the node begin with a snapshot.
     * TC_EUSAGE with file and reason; TC_EIO, TC_EMEMORY. */
    int (*write_settings)(const struct tc_cluster_spec *spec, uint32_t node, const struct tc_trust *trust,
                          const char *path, struct tc_error *err);
    /* Copies the chain's genesis file to `path`, with the voting powers of `spec`. Without a path, it only checks that
     * the nodes would take other powers from there. TC_EUSAGE with the reason; TC_EIO, TC_EMEMORY. */
    int (*write_powers)(const struct tc_cluster_spec *spec, const char *path, struct tc_error *err);
    /* Adds to the map of a running cluster what its nodes' RPC and files say (proxy/nodes/mapping/mapping.h). */
    int (*read_map)(struct tc_mapping *mapping, struct tc_error *err);
    /* The text of the signing state of a new node. Without that file, a node does not start after a wipe. */
    const char *fresh_text;
};

#define TC_HOME_PATH_MAX (2 * TC_PATH_MAX + TC_SETTINGS_PATH_MAX)

/* Writes the path, from the working directory, of a file that the settings of a node name. `home` is written as in the
 * cluster file. An absolute path that leads into a mount of the node's container becomes that of the mount's source. */
void tc_home_find_file(const struct tc_cluster_spec *spec, uint32_t node, const char *home, const char *file,
                       char path[static TC_HOME_PATH_MAX]);

#endif
