/* The laboratory of a run whose replicas are started by commands: their addresses, turncoat's sockets between them, and
 * their processes. Of a cluster in this machine's network only the processes. */
#ifndef TC_RUN_LAB_H
#define TC_RUN_LAB_H

#include "nodes.h"
#include "proxy/lab/lab.h"

/* Makes the namespaces: call it before any thread starts. TC_EPERMISSION with the remedy; TC_EUSAGE: an address, or a
 * directory of a command; TC_EIO, TC_EMEMORY. */
int tc_run_lab_open(struct tc_run_nodes *nodes, struct tc_error *err);
void tc_run_lab_close(struct tc_run_lab *lab); /* safe on NULL; call it after the supervisor has stopped */

/* True if the replicas are in namespaces of their own. False also for NULL. */
bool tc_run_lab_is_separate(const struct tc_run_lab *lab);
/* True if turncoat made these namespaces; else the replicas ran in them already. */
bool tc_run_lab_is_made(const struct tc_run_lab *lab);

/* The same for replicas that run already in namespaces of their own, as in containers: `pids` are their processes,
 * `addresses` those by which they dial each other. tc_run_lab_divert leads them to turncoat. Errors as above. */
int tc_run_lab_join(struct tc_run_nodes *nodes, const int *pids, const struct tc_endpoint *addresses,
                    struct tc_error *err);
int tc_run_lab_divert(struct tc_run_nodes *nodes, enum tc_lab_half pairs, struct tc_error *err);
void tc_run_lab_restore(struct tc_run_nodes *nodes);

/* True if the replicas meet at the loopback address, with a port each. */
bool tc_run_lab_is_local(const struct tc_run_lab *lab);

/* Listens where `from` (the number of replicas: the clients) arrives when it dials `address`. As tc_listen_open. */
int tc_run_lab_listen_for(struct tc_run_nodes *nodes, uint16_t from, struct tc_endpoint *address, struct tc_error *err);

/* The address of a replica, and of its RPC ("": none), as numbers. */
const char *tc_run_lab_address(const struct tc_run_lab *lab, uint16_t node);
const char *tc_run_lab_rpc(const struct tc_run_lab *lab, uint16_t node);
const struct tc_endpoint *tc_run_lab_endpoint(const struct tc_run_lab *lab, uint16_t node);

/* Opens a listener for each dialler and destination, and one for each replica on this machine's loopback, for clients.
 * `listeners` has room for n * (n + 1). Errors as tc_listen_open. */
int tc_run_lab_listen(struct tc_run_nodes *nodes, struct tc_live_listener *listeners, size_t *count,
                      struct tc_error *err);

/* Opens the relays to the replicas' RPC and other ports: from each other's networks, and from this machine's loopback,
 * and fills them into the configuration. Errors as above. */
int tc_run_lab_relays(struct tc_run_nodes *nodes, struct tc_live_config *config, struct tc_error *err);

/* Prints where on this machine's loopback the replicas can be reached. */
void tc_run_lab_show(const struct tc_run_nodes *nodes);

/* Callback of struct tc_live_config: `nodes` is a struct tc_run_nodes. */
int tc_run_lab_connect(void *nodes, uint16_t from, uint16_t to, struct tc_error *err);
/* Callback of struct tc_follow_config. */
int tc_run_lab_socket(void *nodes, uint16_t node, const struct tc_endpoint *address);

/* The directory with the replicas' changes, which the supervisor removes at the end. */
const char *tc_run_lab_scratch(const struct tc_run_lab *lab);

/* Starts the replicas. */
int tc_run_lab_start(struct tc_run_nodes *nodes, struct tc_error *err);

/* The clients' command follows when all are ready: ready.c. {0} for a cluster without commands. */
struct tc_live_starting tc_run_lab_starting(struct tc_run_nodes *nodes);

/* A set of TCP ports. */
struct tc_run_ports {
    uint8_t bits[8192];
};

static inline bool tc_run_ports_has(const struct tc_run_ports *ports, uint16_t port)
{
    return ports->bits[port / 8] >> port % 8 & 1;
}

/* The ports on which something listens in the network of a replica that runs. Takes milliseconds. */
void tc_run_lab_ports(uint16_t node, struct tc_run_ports *ports);

/* Of the processes of a replica's command, the one with the most sockets: the node rather than its shell or its
 * application. 0: none has any, or no command was started. */
pid_t tc_run_lab_process(const struct tc_run_nodes *nodes, uint16_t node);

/* As tc_lab_failed_dial, for a replica in a laboratory that turncoat made. */
bool tc_run_lab_failed_dial(struct tc_run_lab *lab, uint16_t node, struct tc_lab_dial *dial);

/* Starts the clients' command, if there is one. `nodes` is a struct tc_run_nodes. */
int tc_run_lab_start_clients(void *nodes, struct tc_error *err);

#endif
