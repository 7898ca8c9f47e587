#include "overtime.h"

#include "internal.h"

#include <assert.h>

void tc_engine_begin_overtime(struct tc_engine *e, struct tc_engine_ending *ending)
{
    *ending = (struct tc_engine_ending){e->handler, e->now_ns, e->phase, e->stats, e->faults};
    e->handler = NULL;
    e->attacking = e->phase == TC_RUN_DURING;
    e->ended = false;
}

void tc_engine_end_overtime(struct tc_engine *e, const struct tc_engine_ending *ending)
{
    assert(!e->handler);
    e->handler = ending->handler;
    e->now_ns = ending->now_ns;
    e->phase = ending->phase;
    e->stats = ending->stats;
    e->faults = ending->faults;
    e->attacking = false;
    e->ended = true;
}
