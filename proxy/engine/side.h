/* Faults of side services, and replicas that come back under a new address. */
#ifndef TC_ENGINE_SIDE_H
#define TC_ENGINE_SIDE_H

#include "engine.h"

/* True while a replica has neither recovered from such a fault nor used up its time. Until then a run shows nothing
 * about it: it may still be working with what it had before the fault. */
bool tc_engine_awaits_recovery(const struct tc_engine *e);

/* ---- for this folder ---- */

/* A verb with TC_ON_SIDE. It has no effect unless the replica runs and has a side service of that name. */
void tc_engine_side_op(struct tc_engine *e, const struct tc_op *op);

/* TC_MOVE was ordered: the replica's peers get time to find it. */
void tc_engine_side_move(struct tc_engine *e, uint16_t node);

/* True if the replica's present process has lost a side service, and may therefore end with this text. */
bool tc_engine_side_may_stop(const struct tc_engine *e, uint16_t node, const char *text);

/* Call them at a start and at an exit of any node. The latter returns true if the replica has ended by itself for want
 * of a side service, and will be started again. */
void tc_engine_side_up(struct tc_engine *e, uint16_t node);
bool tc_engine_side_exit(struct tc_engine *e, uint16_t node, const char *text);

/* The attack ends: starts and resumes the side services. */
void tc_engine_sides_end(struct tc_engine *e);

/* The rest is only for an engine that has `side_faults`. */

/* Call them for each message that a node has sent, and for each decision of one. */
void tc_engine_side_message(struct tc_engine *e, const struct tc_message *m);
void tc_engine_side_decision(struct tc_engine *e, uint16_t node);

/* Call it at the end of each step: starts the replicas that have waited for their side services. */
void tc_engine_sides_turn(struct tc_engine *e);

/* Adds to e->faults.liveness, after tc_engine_machine_faults. False: there is nothing to add. */
bool tc_engine_side_faults(struct tc_engine *e);

#endif
