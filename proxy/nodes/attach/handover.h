/* Takes the links of a running cluster over, and hands them back, in the order of topology/order.h.
 *
 * The links are those of the map, and those that the relays find later. A link is closed, and is then awaited until
 * its replicas have dialled it again: first through turncoat, and at the end directly. */
#ifndef TC_ATTACH_HANDOVER_H
#define TC_ATTACH_HANDOVER_H

#include "diallers.h"

/* `pass` gets the arrivals that tc_handover_admit has admitted. False: out of memory. */
bool tc_handover_open(struct tc_run_nodes *nodes, void (*pass)(const struct tc_arrival *arrival));
void tc_handover_close(void); /* safe if it is not open */

/* ---- what the relays report about two replicas ---- */

/* A scan has found a direct connection. True: its link is to be closed. */
bool tc_handover_see(const struct tc_arrival *direct);
/* A new connection, whose descriptor this takes. It is passed now or in a moment. False: it is to be refused, because
 * the two have dialled each other at once. */
bool tc_handover_admit(const struct tc_arrival *arrival);
/* `from` has dialled `to`, which is elsewhere, and turncoat has refused that. */
void tc_handover_refuse(uint16_t from, uint16_t to);

/* ---- its course ---- */

/* Call it often, outside of steps. */
void tc_handover_turn(void);
/* A scan of all relays has ended. With `may_close`, further links are closed. True: the next scan should follow at
 * once. */
bool tc_handover_advance(bool may_close);
/* Turns round. The relays must no longer redirect what arrives. */
void tc_handover_reverse(void);

/* True while a link is still to be closed, or, in the takeover, is awaited. */
bool tc_handover_is_busy(void);
/* The link that holds the takeover up, as a sentence; NULL: none does. Valid until the next call. */
const char *tc_handover_explain(void);
/* True if no direct connection was found for a link between this replica and one that is elsewhere. */
bool tc_handover_misses_peer(uint16_t node);
/* True if a connection between the two that was in use has been closed. */
bool tc_handover_has_cut(uint16_t a, uint16_t b);

#endif
