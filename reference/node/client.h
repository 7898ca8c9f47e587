/* The load generator: N clients of a reference cluster in one process. Each client is a node (TC_CLIENT_FIRST + i) with
 * its own key, a connection to every replica and at most one pending operation.
 *
 * Closed loop: a client starts its next operation think_ns after it accepted the last result.
 * Open loop: operations start at a fixed rate over all clients. Latency is measured from the time at which an operation
 * was due, so a stall counts for every operation that it delayed. */
#ifndef TC_CLIENT_H
#define TC_CLIENT_H

#include "proxy/base/error.h"

struct tc_client_options {
    const char *config_path; /* node configuration; its addresses are the default for every client */
    const char *key_dir;  /* node<ID>.key for each client; an optional node<ID>.json has the client's own addresses */
    const char *data_dir; /* keeps the last timestamps over restarts; NULL: key_dir */
    uint32_t clients;     /* number of clients; 0 = all of the configuration */
    double rate_per_s;    /* > 0: open loop with this many operations a second over all clients */
    uint32_t value_bytes; /* size of written values, ≤ 4096; 0 = 64 */
    uint32_t keys;        /* number of different keys; 0 = 1000 */
    uint64_t think_ns;    /* closed loop: pause between operations */
    uint64_t timeout_ns;  /* time before the first retransmission to all replicas; 0 = 300 ms; doubles */
    uint64_t timeout_max_ns;  /* largest retransmission timeout; 0 = 2 s */
    uint64_t operations_max;  /* stop after this many operations; 0 = at SIGTERM */
    uint64_t seed;            /* operations are derived from (seed, client, timestamp) */
    uint64_t first_timestamp; /* first one of every client; 0 = 1, or continues after the last run */
};

/* Runs until SIGTERM or SIGINT, then waits at most 500 ms for pending operations, prints the "load" line and returns 0.
 * Each operation prints a "request" and a "reply" line (lines.h). The last line:
 *   {"e":"load","ops":41211,"failed":0,"retransmissions":3,"seconds":9.998,"rate":4121.9,"p50_ns":…,"p90_ns":…,
 *    "p99_ns":…,"p999_ns":…,"max_ns":…,"overflow":0,"histogram":[[1015807,12],[1048575,40],…]}
 * An entry of the histogram is [upper bound in ns, operations between the previous bound and this one].
 * TC_EUSAGE, TC_ENOT_FOUND (configuration), TC_EKEY (a client's key), TC_EUNSUPPORTED (the protocol has no client),
 * TC_EIO, TC_EMEMORY. The caller calls sodium_init() before. Blocks SIGTERM, SIGINT and SIGPIPE for the process. */
int tc_client_run(const struct tc_client_options *options, struct tc_error *err);

#endif
