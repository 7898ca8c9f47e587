/* Finds the process of a replica on this machine. */
#ifndef TC_RUNNING_LOCATE_H
#define TC_RUNNING_LOCATE_H

#include "lua/host/config/scenario.h"
#include "proxy/nodes/sockets/sockets.h"

/* By `pid` or `container` of the cluster file, or else by the address on which it listens. Any thread may call it.
 * TC_ENOT_FOUND: none listens there; TC_EPERMISSION, TC_EUNSUPPORTED: it is out of reach, and the error names the
 * remedy. */
int tc_locate_replica(const struct tc_cluster_node *given, const struct tc_socket_end *address, pid_t *pid,
                      struct tc_error *err);

/* Frees what the searches have kept. No other thread may search meanwhile. */
void tc_locate_end(void);

/* True if the program at this path only passes connections on, so that it is not the replica. */
bool tc_is_forwarder(const char *path);

#endif
