/* A fault that lasts until the attack ends it, such as a partition or a pause, takes effect only if time passes in
 * between. Its decision therefore waits until the instant in which it began is over, which is a microsecond. */
#ifndef TC_ENGINE_INSTANT_H
#define TC_ENGINE_INSTANT_H

#include "internal.h"

/* Stores a copy of the decision if it has begun such a fault in this instant. False: it has not, or no memory. */
bool tc_engine_instant_keep(struct tc_engine *e, const struct tc_decision *d);

/* Marks the faults of this instant that the decision `end` ends as undone. NULL ends all faults. */
void tc_engine_instant_undo(struct tc_engine *e, const struct tc_decision *end);

/* Sets e->mishaps.undone if a kind of lasting fault was asked for, and none of that kind has taken effect so far. */
void tc_engine_find_idle_fault(struct tc_engine *e);

/* Emits the stored decisions whose instant is over. Call it when e->now_ns has advanced, or the run has ended. */
void tc_engine_instant_end(struct tc_engine *e);

#endif
