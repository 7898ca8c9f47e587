/* The connections that turncoat has through the relays. A ticket names one of them, and is not 0. */
#ifndef TC_ATTACH_LEGS_H
#define TC_ATTACH_LEGS_H

#include "nodes.h"
#include "proxy/relay/mux/mux.h"

void tc_legs_open(struct tc_run_nodes *nodes);
void tc_legs_close(void);

uint64_t tc_legs_ticket(uint16_t relay, uint32_t stream);
/* The callbacks `dial`, `release` and `send_datagram` of struct tc_live_running. */
uint64_t tc_legs_dial(void *self, uint64_t near, uint16_t from, uint16_t to, uint32_t conn);
void tc_legs_release(void *self, uint64_t ticket);
void tc_legs_send_datagram(void *self, uint16_t to, const struct tc_endpoint *source,
                           const struct tc_endpoint *destination, struct tc_slice bytes);

/* Dials both replicas, and joins them as if `from` had dialled `to`, which has a relay. That works where the handshake
 * is the same for both roles. Does nothing while the last such dial is under way. */
void tc_legs_join(uint16_t from, uint16_t to);

/* Finds out, once for each replica, whether its relay can dial it under the address of a peer. If not, the relay uses
 * addresses of the loopback. If it cannot dial it at all, the run is aborted. */
void tc_legs_probe(uint16_t node, const struct tc_socket_end *peer);
/* Call it from time to time. True while a probe is under way. */
bool tc_legs_are_probing(void);

/* For TC_MUX_DIALLED. True: the live world has got a connection. */
bool tc_legs_dialled(uint16_t node, const struct tc_mux_frame *frame);
/* The replica has a new relay. What it has dialled from a new address until now has counted as a client's. */
void tc_legs_reset_unknown(uint16_t node);
/* The replica's relay is about to be freed. */
void tc_legs_detach(uint16_t node);

#endif
