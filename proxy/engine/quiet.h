/* Faults that end while the attack goes on. */
#ifndef TC_ENGINE_QUIET_H
#define TC_ENGINE_QUIET_H

#include "engine.h"

/* The attack caused a fault on this message's link. `is_lost`: the receiver does not get it now. */
void tc_engine_quiet_fault(struct tc_engine *e, const struct tc_message *m, bool is_lost);
/* Links that were healed now are down until their nodes reconnect. */
void tc_engine_quiet_await(struct tc_engine *e);
/* Sets `missing` and `hindered` of e->faults, whose other members must be up to date. */
void tc_engine_quiet_missing(struct tc_engine *e);
/* Whether both replicas have decided within the last `span_ns`. */
bool tc_engine_have_decided(const struct tc_engine *e, uint32_t a, uint32_t b, uint64_t span_ns);
/* Call it when e->sweep_ns is reached. */
void tc_engine_quiet_sweep(struct tc_engine *e);

#endif
