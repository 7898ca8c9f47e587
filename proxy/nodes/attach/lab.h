/* The laboratory of a run whose replicas are started by commands: their addresses, turncoat's sockets between them, and
 * their processes. Of a cluster in this machine's network only the processes. */
#ifndef TC_RUN_LAB_H
#define TC_RUN_LAB_H

#include "nodes.h"
#include "proxy/nodes/lab/lab.h"

/* Makes the namespaces: call it before any thread starts. TC_EPERMISSION with the remedy; TC_EUSAGE: an address, or a
 * directory of a command; TC_EIO, TC_EMEMORY. */
int tc_run_lab_open(struct tc_run_nodes *nodes, struct tc_error *err);
void tc_run_lab_close(struct tc_run_lab *lab); /* safe on NULL; call it after the supervisor has stopped */

/* True if the replicas are in namespaces of their own. False also for NULL. */
bool tc_run_lab_is_separate(const struct tc_run_lab *lab);

struct tc_lab *tc_run_lab_network(const struct tc_run_lab *lab); /* borrowed */

struct tc_commands *tc_run_lab_commands(const struct tc_run_lab *lab); /* borrowed */

/* The address of a replica, and of its RPC ("": none), as numbers. */
const char *tc_run_lab_address(const struct tc_run_lab *lab, uint16_t node);
const char *tc_run_lab_rpc(const struct tc_run_lab *lab, uint16_t node);
const struct tc_endpoint *tc_run_lab_endpoint(const struct tc_run_lab *lab, uint16_t node); /* n: the clients */
/* One of the addresses that the node's side services have of their own; borrowed. NULL: there are no more. */
const struct tc_endpoint *tc_run_lab_side_host(const struct tc_run_lab *lab, uint16_t node, size_t index);
/* True if the node or one of its side services has the host of this address. */
bool tc_run_lab_has_host(const struct tc_run_lab *lab, uint16_t node, const struct tc_endpoint *address);

/* Opens a listener for each dialler and destination, and one for each replica on this machine's loopback, for clients.
 * `listeners` has room for n * (n + 1). Errors as tc_listen_open. */
int tc_run_lab_listen(struct tc_run_nodes *nodes, struct tc_live_listener *listeners, size_t *count,
                      struct tc_error *err);

/* For struct tc_live_config: in a laboratory that turncoat made, every port of a node is reached from the others. {0}
 * for other clusters. */
struct tc_live_network tc_run_lab_ports_network(const struct tc_run_nodes *nodes);
/* Call it once nodes->live is open, before the nodes start. It also offers the replicas' rpc and ports on this
 * machine's loopback. Errors as above. */
int tc_run_lab_ports_open(struct tc_run_nodes *nodes, struct tc_error *err);
void tc_run_lab_ports_close(void); /* tc_run_lab_close calls it */

/* Sets where the replica, or the member that is its twin, accepts its links: at its address, or for "localhost" perhaps
 * at ::1. False: it does not. */
bool tc_run_lab_find_link(uint16_t member, struct tc_endpoint *address);

/* Why the replicas cannot get new addresses under their names; NULL: they can. Static. */
const char *tc_run_move_obstacle(const struct tc_run_nodes *nodes);
/* Callback of struct tc_live_config: `self` is a struct tc_run_nodes. TC_ELIMIT: it has moved too often; TC_EIO. */
int tc_run_lab_move(void *self, uint16_t node, struct tc_error *err);

/* Prints where on this machine's loopback the replicas can be reached. */
void tc_run_lab_show(struct tc_run_nodes *nodes);

/* Callback of struct tc_live_config: `nodes` is a struct tc_run_nodes. */
int tc_run_lab_connect(void *nodes, uint16_t from, uint16_t to, struct tc_error *err);
/* Callback of struct tc_follow_config. */
int tc_run_lab_socket(void *nodes, uint16_t node, const struct tc_endpoint *address);

/* The directory with the replicas' changes, which the supervisor removes at the end. */
const char *tc_run_lab_scratch(const struct tc_run_lab *lab);

/* How long the replicas may take to be ready, and each step of `setup` to end. */
uint64_t tc_run_lab_timeout_ns(const struct tc_run_nodes *nodes);

/* True if a socket in the network of that process listens on the port, by TCP or UDP. */
bool tc_run_lab_is_listening(int pid, uint16_t port);

/* True if a process will run in the clients' network beside the replicas. */
bool tc_run_lab_has_clients(const struct tc_run_nodes *nodes);

/* True if the laboratory's hosts file gives this name to a node. */
bool tc_run_lab_has_name(const struct tc_run_lab *lab, const char *name);

/* Where turncoat finds the FILE or FILE#FIELD `given` among the replica's own files. False: it was not started. */
bool tc_run_lab_find_key(const struct tc_run_nodes *nodes, uint16_t node, const char *given,
                         char inside[static TC_PATH_MAX]);

/* Starts one process, as tc_commands_start. */
int tc_run_lab_start_node(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err);

/* Starts the replicas whose `after` holds and that were not started before. */
int tc_run_lab_start(struct tc_run_nodes *nodes, struct tc_error *err);

/* The clients' command follows when all are ready: ready.c. {0} for a cluster without commands. */
struct tc_live_starting tc_run_lab_starting(struct tc_run_nodes *nodes);

/* Of the processes of a replica's command, the one with the most sockets: the node rather than its shell or its
 * application. 0: none has any, or no command was started. */
pid_t tc_run_lab_process(const struct tc_run_nodes *nodes, uint16_t node);

/* The next of the replica's first 32 different dials that failed or were for no link; false: there is none. In a
 * laboratory that turncoat made, as the next. */
bool tc_run_lab_next_dial(const struct tc_run_nodes *nodes, uint16_t node, struct tc_lab_dial *dial);
/* True if the dial of `from` was refused, but a node at that address has the port, now or at another time. */
bool tc_run_lab_has_port(const struct tc_run_nodes *nodes, uint16_t from, const struct tc_lab_dial *dial);

#endif
