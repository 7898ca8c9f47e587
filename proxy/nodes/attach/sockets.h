/* Where the members of a laboratory listen, and what they have dialled in vain. Members are the replicas, and after
 * them the clients; sockets are also read of twins (twins.h). For relays.c. There is one run at a time. */
#ifndef TC_ATTACH_SOCKETS_H
#define TC_ATTACH_SOCKETS_H

#include "lab.h"
#include "proxy/nodes/sockets/listeners.h"

#define TC_RUN_SOCKETS_MAX 1024 /* of one member; further ones are not seen */

struct tc_run_socket {
    struct tc_listener listener;
    bool is_open; /* false: it was, on a port below the ephemeral ones */
    bool is_seen; /* in the reading that is under way */
};

void tc_run_sockets_reset(void); /* forgets and frees all */

/* Reads the member's sockets of TCP or of UDP, without those for which `is_ours` holds. Where the kernel does not tell,
 * they are those of the cluster file. True: they have changed. */
bool tc_run_sockets_read(const struct tc_run_nodes *nodes, uint16_t member, bool is_udp,
                         bool (*is_ours)(uint16_t member, const struct tc_listener *listener));

/* As last read; valid until the next reading. */
const struct tc_run_socket *tc_run_sockets(uint16_t member, size_t *count);

/* The member's socket at which that arrives; NULL: none. An open one is preferred. */
const struct tc_run_socket *tc_run_socket_at(uint16_t member, const struct tc_endpoint *address, bool is_udp);

/* The `index`-th port that the cluster file gives the member, by address, rpc or ports; 0: there are no more. */
uint16_t tc_run_declared_port(const struct tc_run_nodes *nodes, uint16_t member, size_t index);

/* Takes the member's failed dials from the laboratory. True: there is a new one. */
bool tc_run_dials_collect(const struct tc_run_nodes *nodes, uint16_t member);
bool tc_run_dials_add(uint16_t member, const struct tc_lab_dial *dial); /* false: known, or there is no room */
bool tc_run_dials_have_port(uint16_t member, uint16_t port);

#endif
