#include "instant.h"

#include <string.h>

#define INSTANT_NS 1000 /* longer than a timer of no length takes */

/* The verb that ends a fault. TC_FORWARD: the verb begins no lasting fault. */
static enum tc_verb find_end(enum tc_verb verb)
{
    if (tc_action_has(verb, TC_ENDS_FAULT) || verb == TC_WATCH_WRITES)
        return TC_FORWARD;
    if (tc_action_has(verb, TC_ON_LINKS | TC_ON_MACHINE))
        return tc_action_has(verb, TC_ON_LINKS) ? TC_HEAL : TC_REPAIR;
    return verb == TC_PAUSE ? TC_RESUME : verb == TC_PAUSE_SIDE ? TC_RESUME_SIDE : TC_FORWARD;
}

bool tc_engine_instant_keep(struct tc_engine *e, const struct tc_decision *d)
{
    return e->now_ns - d->time_ns < INSTANT_NS && !e->ended && find_end(d->verb) != TC_FORWARD &&
           tc_bytes_append(&e->begun_faults, (struct tc_slice){(const uint8_t *)d, sizeof *d}) == 0;
}

/* The `type` of a decision is the name of its side service, or "". */
static void undo_fault(struct tc_engine *e, struct tc_decision *fault, const struct tc_decision *end)
{
    if (e->now_ns - fault->time_ns >= INSTANT_NS || find_end(fault->verb) == TC_FORWARD)
        return;
    if (end && (end->id < fault->id || end->verb != find_end(fault->verb) || end->node != fault->node ||
                strcmp(end->type, fault->type) != 0))
        return;
    fault->is_undone = true;
    e->mishaps.undone = fault->verb;
}

void tc_engine_instant_undo(struct tc_engine *e, const struct tc_decision *end)
{
    for (size_t at = 0; at < e->begun_faults.len; at += sizeof *end)
        undo_fault(e, (void *)(e->begun_faults.data + at), end);
    for (uint32_t i = 0; e->pending_waiting > 0 && i < e->pending_size; i++)
        if (e->pending[i].outstanding > 0)
            undo_fault(e, &e->pending[i].decision, end);
}

void tc_engine_find_idle_fault(struct tc_engine *e)
{
    for (enum tc_verb verb = 0; verb < TC_VERB_COUNT; verb++)
        if (find_end(verb) != TC_FORWARD && e->stats.asked[verb] > 0 && e->stats.effective[verb] == 0)
            e->mishaps.undone = verb;
}

void tc_engine_instant_end(struct tc_engine *e)
{
    struct tc_bytes begun = e->begun_faults;
    if (begun.len == 0)
        return;
    e->begun_faults = (struct tc_bytes){0};
    for (size_t at = 0; at < begun.len; at += sizeof(struct tc_decision))
        tc_engine_resolve(e, (const void *)(begun.data + at));
    tc_bytes_free(&begun);
}
