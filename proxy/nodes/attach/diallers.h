/* Finds out between which nodes a connection of a relay is.
 *
 * The source address is enough if only one replica can have it, as in a container. Otherwise the relays of the
 * candidates are asked whether their replica has the source port. Behind NAT no address fits, so those replicas are
 * asked that have never been recognised by their address. */
#ifndef TC_ATTACH_DIALLERS_H
#define TC_ATTACH_DIALLERS_H

#include "nodes.h"
#include "proxy/relay/mux/frames.h"

struct tc_arrival {
    uint16_t relay; /* the replica whose relay has reported it */
    struct tc_relay_ends ends;
    int fd;           /* of a new connection; -1: it is a direct one */
    int32_t quiet_ms; /* of a direct one: the `value` of TC_MUX_DIRECT */
    uint64_t ticket;  /* of a new connection */
    /* The result: */
    uint16_t from, to; /* from: TC_NODE_NONE for a client, or if it is not known */
    bool is_too_late;  /* its socket was closed before a relay could say whose it is */
};

/* `take` gets each arrival once, and owns its descriptor then. */
void tc_diallers_open(const struct tc_run_nodes *nodes, void (*take)(const struct tc_arrival *arrival));
/* Closes the descriptors of the arrivals that still wait. */
void tc_diallers_close(void);

/* Calls `take` now, or when the relays have answered. */
void tc_diallers_identify(const struct tc_arrival *arrival);
/* For TC_MUX_OWNER. */
void tc_diallers_answer(uint16_t node, uint32_t id, enum tc_relay_owner owner);
/* The node's relay will not answer. */
void tc_diallers_forget(uint16_t node);
bool tc_diallers_are_waiting(void);

/* The sender of a datagram, without asking; TC_NODE_NONE: not known. */
uint16_t tc_diallers_find_sender(uint16_t relay, const struct tc_socket_end *source);

/* The address of a replica for this run. */
struct tc_socket_end tc_diallers_address(uint16_t node);

#endif
