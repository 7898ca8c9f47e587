/* A reference replica as a process: sockets, disk and clock around tc_replica_step.
 *
 * A process runs one replica, or one client of a model. It connects to every other replica, sends a hello and then its
 * messages on that connection. On incoming connections it only receives; the first frame identifies the peer. Clients
 * get replies on their latest connection. Observations are printed as JSON lines (lines.h), the first one is "up".
 *
 * Write-ahead logging: in every turn of the loop the replica handles all pending events, then one sync makes its
 * records durable, and only then messages and lines are sent. So kill -9 at any time never loses a record on which a
 * sent message depends. */
#ifndef TC_NODE_H
#define TC_NODE_H

#include "proxy/base/error.h"

struct tc_node_options {
    const char *config_path; /* node configuration (config.h) */
    const char *key_path;    /* key file of this replica */
    const char *data_dir;    /* directory of the durable log; created if missing; used by one process at a time */
    uint16_t id;             /* this replica's number in the configuration */
    int listen_fd;           /* a bound socket; -1: bind the configuration's `listen` */
    const char *bug;         /* a seeded bug; NULL, or one that the protocol does not have: correct */
};

/* Runs until SIGTERM or SIGINT, or until standard output is closed; then finishes the turn and returns 0. TC_EUSAGE,
 * TC_ENOT_FOUND (configuration), TC_EKEY (key file missing, or not the key of the configuration), TC_EUNSUPPORTED (no
 * replica for the protocol), TC_EUNREACHABLE (cannot listen), TC_EREFUSED (another process uses the data directory),
 * TC_EMALFORMED (the durable log is corrupt: the replica must not start, since it might contradict its earlier
 * messages), TC_EIO (disk), TC_EMEMORY. The caller prints the error and exits with tc_error_exit(). The caller calls
 * sodium_init() before. Blocks SIGTERM, SIGINT and SIGPIPE for the process. */
int tc_node_run(const struct tc_node_options *options, struct tc_error *err);

#endif
