/* Whether the absence of a message proves anything: the situation of a c:never, and the replicas that could not be
 * heard. */
#include "steps.h"

#define PLACE_PARTS (TC_FILTER_VIEW | TC_FILTER_SEQUENCE | TC_FILTER_SLOT)
#define VALUE_PARTS (TC_FILTER_VALUE | TC_FILTER_UNLIKE)

/* The replicas that must act for something to fit. NULL: the pattern names none. */
static const struct tc_nodeset *find_subjects(const struct tc_filter *f)
{
    if (f->parts & TC_FILTER_BY)
        return &f->by;
    if (f->parts & TC_FILTER_SIGNER)
        return &f->signer;
    return (f->parts & TC_FILTER_FROM) ? &f->from : NULL;
}

struct tc_nodeset tc_step_find_missing(const struct tc_script *script, const struct tc_step *step)
{
    const struct tc_nodeset *subjects = find_subjects(step->filter);
    struct tc_nodeset voters = {0}, done = step->signers;
    for (uint32_t node = 0; !subjects && node < tc_cluster_voters(script->env.cluster); node++)
        if (!tc_nodeset_has(&step->filter->origin.outsiders, node))
            tc_nodeset_add(&voters, node);
    if (step->verb != TC_STEP_GIVEN)
        tc_nodeset_union(&done, &script->traitors);
    return tc_nodeset_without(subjects ? subjects : &voters, &done);
}

/* ---- the situation of a c:never ---- */

static void check_arisen(struct tc_script *script, struct tc_situation *situation)
{
    if (!situation->is_reached || !situation->has_value || !tc_nodeset_empty(&situation->awaited))
        return;
    situation->arisen_ns = script->call->now_ns;
    script->steps->has_changed = true;
}

/* Whether the step is about the votes of a slot that all its replicas have decided already. */
static bool is_over(const struct tc_script *script, const struct tc_step *step)
{
    const struct tc_filter *f = step->filter;
    const struct tc_nodeset subjects = tc_step_find_missing(script, step);
    const uint64_t last = (f->parts & TC_FILTER_SEQUENCE) ? f->sequence.max : f->origin.sequence;
    const bool is_placed = f->origin.shape == TC_SLOT_IN_ROUNDS || !(f->kinds & TC_SIGHTING_CHANGES);
    const uint32_t background = ~(TC_SIGHTING_VITAL | TC_SIGHTING_CHANGES | 1u << TC_SIGHTING_DECIDE);
    if (f->scope != TC_SCOPE_SLOT || f->origin.shape == TC_SLOT_IN_CHAIN || !is_placed || (f->kinds & background))
        return false;
    for (uint32_t node = 0; node < script->env.cluster->n; node++)
        if (tc_nodeset_has(&subjects, node) && script->steps->undecided[node] <= last)
            return false;
    return true;
}

void tc_situation_begin(struct tc_script *script, struct tc_step *step)
{
    const struct tc_filter *f = step->filter;
    struct tc_situation *situation = &step->situation;
    const uint64_t first_view = f->origin.view + ((f->kinds & ~TC_SIGHTING_CHANGES) ? 0 : 1);
    const bool is_later = f->view.min > first_view || f->sequence.min > f->origin.sequence || f->slot.count > 0;
    *situation = (struct tc_situation){.has_value = !(f->parts & VALUE_PARTS), .arisen_ns = TC_NEVER_NS};
    situation->is_over = is_over(script, step);
    situation->is_reached = !is_later && !situation->is_over;
    if (is_later && (f->kinds & ~TC_SIGHTING_EVENTS) && find_subjects(f))
        situation->awaited = tc_step_find_missing(script, step);
    check_arisen(script, situation);
}

static bool is_at_place(const struct tc_filter *f, const struct tc_sighting *s, uint32_t misses)
{
    struct tc_sighting next = *s;
    next.view++;
    return !(misses & PLACE_PARTS) ||
           (!(f->kinds & ~TC_SIGHTING_CHANGES) && !(tc_filter_misses(f, &next) & PLACE_PARTS));
}

/* Whether a replica of the pattern has the forbidden value, or has just chosen another one. */
static bool shows_choice(const struct tc_filter *f, const struct tc_sighting *s, uint32_t misses, bool is_fresh)
{
    const struct tc_nodeset *subjects = find_subjects(f);
    if (s->value.state == TC_VALUE_ABSENT)
        return false;
    if (misses & VALUE_PARTS)
        return is_fresh && !s->is_repeated && s->carrier == TC_CARRIER_NONE && !(misses & ~(uint32_t)VALUE_PARTS);
    return !subjects || tc_nodeset_has(subjects, s->by) || (!s->is_withheld && tc_nodeset_has(subjects, s->to));
}

void tc_situation_follow(struct tc_script *script, struct tc_step *step, const struct tc_sighting *s, bool is_fresh)
{
    struct tc_situation *situation = &step->situation;
    const struct tc_filter *f = step->filter;
    if (step->verb != TC_STEP_NEVER || situation->arisen_ns != TC_NEVER_NS)
        return;
    const uint32_t misses = tc_filter_misses(f, s);
    if (!((TC_SIGHTING_VITAL | TC_SIGHTING_CHANGES | f->kinds) >> s->kind & 1) || !is_at_place(f, s, misses))
        return;
    situation->is_reached |= !situation->is_over || (is_fresh && s->carrier == TC_CARRIER_NONE);
    situation->has_value |= shows_choice(f, s, misses, is_fresh);
    tc_nodeset_remove(&situation->awaited, s->by);
    if (!s->is_withheld)
        tc_nodeset_remove(&situation->awaited, s->to);
    check_arisen(script, situation);
}

void tc_situation_deliver(struct tc_script *script, const struct tc_message *m)
{
    struct tc_sightings all = {.message = m};
    struct tc_sighting s;
    while (tc_sightings_next(&all, &s)) {
        s.time_ns = script->call->now_ns;
        s.is_only_delivered = true;
        tc_step_history_add(&script->steps->history, &s);
        for (uint32_t i = 0; i < script->steps->count; i++)
            tc_situation_follow(script, script->steps->all[i], &s, true);
    }
}

bool tc_situation_explain(const struct tc_step *step, struct tc_text *t)
{
    const struct tc_situation *situation = &step->situation;
    if (!situation->is_reached && situation->is_over) {
        tc_text_add(t, ", but that slot was decided without getting there, or before the script's latest action");
    } else if (!situation->is_reached) {
        tc_text_add(t, ", but the cluster never got that far");
    } else if (!tc_nodeset_empty(&situation->awaited)) {
        tc_text_add(t, ", but %s neither sent nor received a message there", tc_say_whos(&situation->awaited).text);
    } else if (!situation->has_value) {
        tc_text_add(t, ", but none of its replicas was offered such a value there");
    }
    return situation->arisen_ns == TC_NEVER_NS;
}

/* ---- replicas that cannot be heard ---- */

/* A message that cannot be sent is not seen. */
static bool has_receiver(const struct tc_script *script, const struct tc_filter *f, uint16_t node)
{
    const struct tc_call *call = script->call;
    const struct tc_steps *steps = script->steps;
    if (f->kinds >> TC_SIGHTING_DECIDE & 1)
        return true;
    for (uint16_t to = 0; to < TC_NODES_MAX; to++) {
        const bool is_meant = (f->parts & TC_FILTER_TO) ? tc_nodeset_has(&f->to, to) : to < script->env.cluster->n;
        if (is_meant && to != node && !tc_nodeset_has(&steps->down, to) &&
            (!steps->has_cuts || !call->is_connected || call->is_connected(call->engine, node, to)))
            return true;
    }
    return false;
}

void tc_situation_find_unheard(const struct tc_script *script, struct tc_step *step, bool counts_stopped)
{
    const struct tc_nodeset missing = tc_step_find_missing(script, step);
    struct tc_nodeset unheard = {0};
    if (!script->steps->has_cuts && tc_nodeset_empty(&script->steps->down))
        return;
    for (uint16_t node = 0; node < script->env.cluster->n; node++) {
        const bool is_stopped = tc_nodeset_has(&script->steps->down, node);
        if (tc_nodeset_has(&missing, node) && (is_stopped ? counts_stopped : !has_receiver(script, step->filter, node)))
            tc_nodeset_add(&unheard, node);
    }
    if (find_subjects(step->filter) || tc_nodeset_equal(&unheard, &missing))
        tc_nodeset_union(&step->unheard, &unheard);
}

/* A c:never without `within` may span a restart, since it is watched long enough afterwards. */
void tc_situation_follow_plan(const struct tc_script *script)
{
    struct tc_steps *steps = script->steps;
    const struct tc_plan *plan = script->plan;
    for (uint32_t i = 0; plan->op_count > 0 && i < steps->count; i++) {
        struct tc_step *step = steps->all[i];
        if (step->is_active && !tc_step_is_fault(step) && step->begun_ns < script->call->now_ns)
            tc_situation_find_unheard(script, step, step->within_ns > 0);
    }
    for (const struct tc_op *op = plan->ops; op < plan->ops + plan->op_count; op++) {
        const bool stops =
            op->verb == TC_PAUSE || op->verb == TC_STOP || op->verb == TC_KILL || op->verb == TC_POWER_OFF;
        if (stops || tc_action_has(op->verb, TC_ERASES))
            tc_nodeset_add(&steps->down, op->node);
        if (op->verb == TC_RESUME || tc_action_has(op->verb, TC_STARTS))
            tc_nodeset_remove(&steps->down, op->node);
        if (tc_action_has(op->verb, TC_ON_LINKS))
            steps->has_cuts = op->verb != TC_HEAL;
    }
}
