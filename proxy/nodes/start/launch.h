/* Starts a cluster and its clients for a scenario: creates keys, ports, configuration files and processes. An edge. */
#ifndef TC_LAUNCH_H
#define TC_LAUNCH_H

#include "driver.h"
#include "reference/node/config.h"

struct tc_launch;

/* Derives keys from `seed`, binds a socket for each replica (127.0.0.1 with a free port, inherited by the child), and
 * creates `dir`/nodes (configurations, keys) and a data directory (on tmpfs if that has enough space). With "" as
 * `dir` all files are in the data directory. `program` is the path of turncoat. TC_EIO, TC_EUNREACHABLE. */
int tc_launch_prepare(const struct tc_scenario *scenario, const char *program, const char *dir, uint64_t seed,
                      struct tc_launch **out, struct tc_error *err);

/* A note for the report if the replicas' state is not on tmpfs; otherwise "". */
const char *tc_launch_note(const struct tc_launch *launch);

#define TC_LAUNCH_FULL_MAX 400

/* Whether the file system with the replicas' state is full; `text` then describes the remedy. Call it when a replica
 * exits or stops deciding, because a full disk is then the cause and not the replica. Call it before tc_launch_free. */
bool tc_launch_is_full(const struct tc_launch *launch, char text[static TC_LAUNCH_FULL_MAX]);

/* The directory in which each replica has its state, as nodeID. Borrowed. */
const char *tc_launch_data_dir(const struct tc_launch *launch);

/* The address on which replica `node` listens, host:port. */
const char *tc_launch_address(const struct tc_launch *launch, uint16_t node);

/* The 64-byte secret key that authenticates `node` on encrypted links. Borrowed. NULL if links are not encrypted. */
const uint8_t *tc_launch_node_key(const struct tc_launch *launch, uint16_t node);

/* host:port of the RPC of replica `node` (see driver.h); NULL if it has none. */
const char *tc_launch_rpc(const struct tc_launch *launch, uint16_t node);

/* Adds the public and secret keys of all nodes to the keyring, because the scenario can make any node a traitor. */
int tc_launch_keys(const struct tc_launch *launch, struct tc_keyring *keys, struct tc_error *err);

/* Writes the configuration files, and starts the replicas, then the clients. */
int tc_launch_start(struct tc_launch *launch, struct tc_supervisor *supervisor, tc_dialled_fn *dialled, void *self,
                    struct tc_error *err);

/* Kills a replica if it runs, and starts it with its first program or that of `upgrade`. The standard error of the
 * second is read like its output. TC_EIO. */
int tc_launch_restart(const struct tc_launch *launch, struct tc_supervisor *supervisor, uint16_t node, bool is_second,
                      struct tc_error *err);

/* Removes the data directory (not the run directory) and frees. Safe on NULL. Call after tc_supervisor_stop. */
void tc_launch_free(struct tc_launch *launch);

#endif
