/* Finds the process of a replica on this machine. */
#ifndef TC_RUNNING_LOCATE_H
#define TC_RUNNING_LOCATE_H

#include "lua/host/config/scenario.h"
#include "proxy/nodes/sockets/sockets.h"
#include "proxy/relay/mux/frames.h"

/* By `pid` or `container` of the cluster file, or else by the address on which it listens. Any thread may call it.
 * TC_ENOT_FOUND: none listens there; TC_EPERMISSION, TC_EUNSUPPORTED: it is out of reach, and the error names the
 * remedy. */
int tc_locate_replica(const struct tc_cluster_node *given, const struct tc_socket_end *address, pid_t *pid,
                      struct tc_error *err);

/* Frees what the searches have kept. No other thread may search meanwhile. */
void tc_locate_end(void);

/* True if the program at this path only passes connections on, so that it is not the replica. */
bool tc_is_forwarder(const char *path);

/* The sockets of one network, as tc_contact_survey lists them, and the ports of the cluster's replicas. */
struct tc_port_survey {
    const struct tc_relay_socket *sockets;
    size_t count;
    uint16_t ports[TC_REPLICAS_MAX]; /* 0: none */
};

/* True if the process on this port behaves as a proxy, whatever its name is: it dials no replica, and for each
 * connection that it has accepted, at least two, it has one to another process that does dial a replica. */
bool tc_acts_as_forwarder(const struct tc_port_survey *survey, uint32_t pid, uint16_t port);

#endif
