/* Messages that may set up a connection, where the description does not name them.
 *
 * TCP does not lose a handshake and keep the connection, so a correct replica may wait for such a message for ever. If
 * an attack drops one, the connection is watched. It is reset once it looks useless,
 * and its nodes get time to dial again. A halt that the reset ends therefore accuses no replica. */
#ifndef TC_ENGINE_SETUP_H
#define TC_ENGINE_SETUP_H

#include "engine.h"

/* Follows a message that was read from `conn`, until tc_lane.has_consensus is set. */
void tc_engine_setup_note_message(struct tc_engine *e, uint32_t conn, const struct tc_message *m);

/* The message did not reach its receiver as it was sent. Both ends are correct nodes. */
void tc_engine_setup_note_loss(struct tc_engine *e, const struct tc_message *m);

/* Resets the watched connections that look useless. Call it in each sweep of quiet.c. True: some are still watched. */
bool tc_engine_setup_sweep(struct tc_engine *e);

#endif
