/* The second processes of traitors. Private to this folder. */
#ifndef TC_ENGINE_TWIN_H
#define TC_ENGINE_TWIN_H

#include "internal.h"

/* TC_TWIN. It has no effect, and a note says why, unless the world has twins, the attack is under way and the node is a
 * traitor. */
void tc_engine_twin_op(struct tc_engine *e, const struct tc_op *op);

/* Ends every second process; its nodes go back to the first. */
void tc_engine_twins_end(struct tc_engine *e);

/* True if the pair is a connection of the second process of `node`. */
bool tc_engine_is_twins_pair(const struct tc_engine *e, const struct tc_pair *pair, uint16_t node);

#endif
