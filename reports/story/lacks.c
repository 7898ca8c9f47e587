/* What a replica lacks for its next step. Which steps precede an execution is taken from the executions of the run, so
 * no protocol is named here. */
#include "lacks.h"

#include <ctype.h>
#include <string.h>

/* One step of one sequence number and view, as the replica has it. */
struct need {
    const struct tc_tallies *list;
    bool has_sequence;
    uint64_t view;
    uint32_t step;
};

/* Votes of several phases may have one type. A type that is a number would be read as a count. */
static const char *name_step(const struct tc_standing *s, uint32_t step)
{
    const uint8_t type = s->steps[step].type;
    const bool is_number = isdigit((unsigned char)*tc_halt_type_name(s, type));
    const bool is_shared = tc_standing_is_vote(step) && type < s->protocol->row_count &&
                           (is_number || s->protocol->rows[type].phase != tc_standing_phase(step));
    if (s->steps[step].order == 0 || (is_number && (step == 0 || step >= TC_STANDING_STEPS)))
        return step == 0 ? "proposal" : step == TC_STANDING_ASK ? "view change" : "new view";
    return is_shared ? tc_protocol_phase_name(s->protocol, tc_standing_phase(step)) : tc_halt_type_name(s, type);
}

static bool is_of(const struct tc_tally *tally, const struct need *need)
{
    return tally->step == need->step && tally->view == need->view;
}

/* The signers that count in a tally. Where a proposer does not cast this vote, its proposal counts as one. */
static struct tc_nodeset count_signers(const struct tc_waiter *o, const struct need *need, const struct tc_tally *tally)
{
    struct tc_nodeset signers = tally->got;
    for (const struct tc_tally *p = need->list->items; p < need->list->items + need->list->count; p++)
        if (p->step == 0 && p->view == tally->view && tc_standing_is_vote(tally->step) &&
            !o->s->steps[tally->step].has_proposer && memcmp(&p->value, &tally->value, sizeof p->value) == 0)
            tc_nodeset_union(&signers, &p->got);
    return signers;
}

static enum tc_kind find_kind(uint32_t step)
{
    return step == TC_STANDING_ASK ? TC_KIND_VIEW_CHANGE : TC_KIND_VOTE;
}

static bool needs_quorum(uint32_t step)
{
    return step == TC_STANDING_ASK || tc_standing_is_vote(step);
}

/* The tally with which the replica has this step, for a value other than nil; NULL: it lacks the step. */
static const struct tc_tally *find_complete(const struct tc_waiter *o, const struct need *need)
{
    for (const struct tc_tally *t = need->list->items; t < need->list->items + need->list->count; t++) {
        if (!is_of(t, need) || tc_nodeset_empty(&t->got))
            continue;
        const struct tc_nodeset signers = count_signers(o, need, t);
        if (!needs_quorum(t->step) ||
            (t->value.state != TC_VALUE_NIL && tc_is_quorum_of(o->s->protocol, &o->env, &signers, find_kind(t->step),
                                                               tc_standing_phase(t->step), o->r->next)))
            return t;
    }
    return NULL;
}

/* The signers of the step, for any value: those that the replica has, or those that sent it one. */
static struct tc_nodeset list_signers(const struct tc_waiter *o, const struct need *need, bool is_addressed)
{
    struct tc_nodeset all = {0};
    for (const struct tc_tally *t = need->list->items; t < need->list->items + need->list->count; t++) {
        const struct tc_nodeset signers = is_addressed ? t->addressed : count_signers(o, need, t);
        if (is_of(t, need))
            tc_nodeset_union(&all, &signers);
    }
    return all;
}

/* When another replica last sent its own statement of this step; TC_NEVER_NS: it did not, or that is forgotten. */
static uint64_t find_sent_ns(const struct tc_standing *s, uint32_t node, const struct need *need)
{
    const struct tc_stand *r = &s->replicas[node];
    const struct tc_tallies *list =
        need->has_sequence ? &r->slots[need->list->sequence % TC_STANDING_AHEAD] : &r->views;
    for (uint32_t i = 0; list->sequence == need->list->sequence && i < list->count; i++)
        if (is_of(&list->items[i], need) && tc_nodeset_has(&list->items[i].got, node))
            return list->items[i].own_ns;
    return TC_NEVER_NS;
}

static void add_reason(struct tc_text *t, const struct tc_nodeset *nodes, const char *one, const char *several)
{
    if (tc_nodeset_empty(nodes))
        return;
    tc_text_add(t, "; ");
    tc_text_add(t, tc_nodeset_count(nodes) == 1 ? "replica " : "replicas ");
    tc_text_ranges(t, nodes);
    tc_text_add(t, " %s", tc_nodeset_count(nodes) == 1 ? one : several);
}

/* Says what became of the statements that the replica does not have. */
static void add_reasons(const struct tc_waiter *o, const struct need *need)
{
    const struct tc_nodeset has = list_signers(o, need, false), addressed = list_signers(o, need, true);
    struct tc_nodeset lost = {0}, elsewhere = {0}, ahead = {0}, down = {0}, apart = {0};
    uint64_t sent_ns = 0;
    for (uint32_t node = 0; node < o->s->n; node++) {
        const struct tc_stand *peer = &o->s->replicas[node];
        const uint64_t own_ns = find_sent_ns(o->s, node, need);
        if (node == o->node || tc_nodeset_has(&has, node) || !tc_group_counts(o->env.cluster, node))
            continue;
        if (tc_nodeset_has(&addressed, node)) {
            tc_nodeset_add(&lost, node);
        } else if (own_ns != TC_NEVER_NS) {
            tc_nodeset_add(&elsewhere, node);
            sent_ns = own_ns > sent_ns ? own_ns : sent_ns;
        } else if (need->has_sequence && peer->has_executed && peer->executed >= need->list->sequence) {
            tc_nodeset_add(&ahead, node);
        } else if (needs_quorum(need->step) && tc_nodeset_has(&o->s->faults.down, node)) {
            tc_nodeset_add(&down, node);
        } else if (need->step == TC_STANDING_ASK && peer->is_asking && peer->asked != need->view) {
            tc_nodeset_add(&apart, node);
        }
    }
    add_reason(o->t, &lost, "sent it one that was not delivered", "sent it theirs, which were not delivered");
    add_reason(o->t, &elsewhere, "sent one only to others", "sent theirs only to others");
    if (!tc_nodeset_empty(&elsewhere))
        tc_halt_add_seconds(o->t, ", last at ", sent_ns);
    add_reason(o->t, &ahead, "has executed that, and sent it none", "have executed that, and sent it none");
    add_reason(o->t, &apart, "asks for another one", "ask for another one");
    add_reason(o->t, &down, "is down or paused", "are down or paused");
}

/* As a number of replicas where all have the same voting power. */
static void add_quorum(const struct tc_waiter *o, const struct need *need)
{
    const struct tc_power_set *set = o->env.powers ? tc_powers_at(o->env.powers, o->r->next) : NULL;
    const enum tc_kind kind = find_kind(need->step);
    const enum tc_phase phase = tc_standing_phase(need->step);
    const uint64_t unit = tc_powers_unit(set, o->s->n);
    if (!set || unit == 0) {
        tc_text_add(o->t, ", and needs %u", tc_protocol_quorum_of(o->s->protocol, o->env.cluster, kind, phase));
        return;
    }
    const uint64_t needed = tc_powers_needed(o->s->protocol, set, kind, phase);
    bool is_equal = tc_powers_outside(set) == 0;
    for (uint32_t node = 0; node < o->s->n; node++)
        is_equal &= set->of[node] <= unit;
    tc_text_add(o->t, is_equal ? ", and needs " : ", and needs a voting power of ");
    tc_text_add(o->t, "%s", tc_say_number(is_equal ? needed / unit + (needed % unit > 0) : needed).text);
    if (!is_equal)
        tc_text_add(o->t, " out of %s", tc_say_number(set->total).text);
}

/* "it has messages from replicas 1, 2, and needs 3", by value if there are several. */
static void add_tallies(const struct tc_waiter *o, const struct need *need)
{
    uint32_t count = 0, shown = 0;
    for (uint32_t i = 0; i < need->list->count; i++)
        count += is_of(&need->list->items[i], need) && !tc_nodeset_empty(&need->list->items[i].got);
    tc_text_add(o->t, count == 0 ? ": it has none" : ": it has ");
    for (const struct tc_tally *t = need->list->items; t < need->list->items + need->list->count; t++) {
        if (!is_of(t, need) || tc_nodeset_empty(&t->got))
            continue;
        const struct tc_nodeset signers = count_signers(o, need, t);
        tc_text_add(o->t, "%s%s ", shown++ > 0 ? " and " : "",
                    tc_nodeset_count(&signers) == 1 ? "a message from replica" : "messages from replicas");
        tc_text_ranges(o->t, &signers);
        if (count > 1 || t->value.state == TC_VALUE_NIL) {
            tc_text_add(o->t, " for %s", tc_say_value(&t->value).text);
        }
    }
    add_quorum(o, need);
    tc_text_add(o->t, "%s", count > 1 ? " for one value" : "");
}

static void add_place(const struct tc_waiter *o, const struct need *need)
{
    const bool has_view = need->step >= TC_STANDING_STEPS || !need->has_sequence || need->list->count > 0;
    tc_text_add(o->t, " for ");
    tc_text_place(o->t, o->s->protocol, has_view ? &need->view : NULL,
                  need->has_sequence ? &need->list->sequence : NULL);
}

/* A stated leader may be a guess, so it is not named. */
static void add_leader(const struct tc_waiter *o, uint64_t view, uint64_t sequence)
{
    const struct tc_protocol *protocol = o->s->protocol;
    if (protocol->has_stated_leaders)
        return;
    const uint16_t leader = protocol->proposer ? protocol->proposer(protocol, &o->env, view, sequence)
                                               : tc_protocol_leader(protocol, &o->env, view);
    if (leader == o->node)
        tc_text_add(o->t, "; it is the leader itself");
    else if (leader != TC_NODE_NONE)
        tc_text_add(o->t, "; the leader is replica %u", leader);
}

static void add_need(const struct tc_waiter *o, const struct need *need)
{
    if (need->view >= need->list->dropped_min && need->view < need->list->dropped_end) {
        tc_text_add(o->t, "not known: there were too many messages");
        add_place(o, need);
        return;
    }
    tc_text_add(o->t, needs_quorum(need->step) ? "a quorum of %s" : "the %s", name_step(o->s, need->step));
    add_place(o, need);
    if (needs_quorum(need->step))
        add_tallies(o, need);
    else if (need->step == 0 && o->r->has_view && need->view == o->r->view)
        add_leader(o, need->view, need->list->sequence);
    add_reasons(o, need);
}

/* Whether its view change went to one replica alone: the coming leader, or the only one that it can reach. */
static bool asks_one(const struct tc_waiter *o, const struct need *need)
{
    const struct tc_nodeset has = list_signers(o, need, false), addressed = list_signers(o, need, true);
    return o->s->n > 2 && tc_nodeset_count(&has) <= 1 && tc_nodeset_empty(&addressed) &&
           tc_nodeset_count(&o->r->latest[o->s->steps[TC_STANDING_ASK].type].to) == 1;
}

bool tc_lacks_view(const struct tc_waiter *o)
{
    const struct need begin = {.list = &o->r->views, .view = o->r->asked, .step = TC_STANDING_BEGIN};
    return o->r->is_asking && !find_complete(o, &begin);
}

void tc_lacks_view_change(const struct tc_waiter *o)
{
    const struct need need = {.list = &o->r->views, .view = o->r->asked, .step = TC_STANDING_ASK};
    const struct need begin = {.list = &o->r->views, .view = o->r->asked, .step = TC_STANDING_BEGIN};
    if (asks_one(o, &need)) {
        tc_text_add(o->t, "a quorum of %s", name_step(o->s, TC_STANDING_ASK));
        add_place(o, &need);
        tc_text_add(o->t, ", or the answer of %s: it sent its own to no other",
                    tc_say_whos(&o->r->latest[o->s->steps[TC_STANDING_ASK].type].to).text);
    } else if (find_complete(o, &need)) {
        tc_text_add(o->t, "the leader's first message");
        add_place(o, &need);
        tc_text_add(o->t, ": it has a quorum of %s", name_step(o->s, TC_STANDING_ASK));
        add_leader(o, need.view, o->r->next);
        add_reasons(o, &begin);
    } else {
        add_need(o, &need);
    }
}

/* Whether the replica needs this step: most executions had it before them, or others send it their votes. */
static bool is_needed(const struct tc_waiter *o, const struct need *need)
{
    const struct tc_step_use *use = &o->s->steps[need->step];
    struct tc_nodeset others = list_signers(o, need, true);
    for (uint32_t i = 0; i < need->list->count; i++)
        if (is_of(&need->list->items[i], need))
            tc_nodeset_union(&others, &need->list->items[i].got);
    tc_nodeset_remove(&others, o->node);
    return use->is_direct &&
           (2 * use->executions >= o->s->executions || (tc_standing_is_vote(need->step) && !tc_nodeset_empty(&others)));
}

/* The place of a step in deciding: by phase, and within one as first seen. */
static uint32_t rank_step(const struct tc_standing *s, uint32_t step)
{
    return step == 0 ? 0 : tc_protocol_phase_rank(s->protocol, tc_standing_phase(step)) * 256u + s->steps[step].order;
}

/* Its latest own vote for which no quorum has voted, for whatever value; 0: there is none. */
static uint32_t find_open_vote(const struct tc_waiter *o, struct need need)
{
    uint32_t latest = 0;
    for (const struct tc_tally *t = need.list->items; t < need.list->items + need.list->count; t++)
        if (t->view == need.view && tc_standing_is_vote(t->step) && tc_nodeset_has(&t->got, o->node) &&
            rank_step(o->s, t->step) > rank_step(o->s, latest))
            latest = t->step;
    need.step = latest;
    const struct tc_nodeset signers = list_signers(o, &need, false);
    return latest > 0 && is_needed(o, &need) &&
                   !tc_is_quorum_of(o->s->protocol, &o->env, &signers, TC_KIND_VOTE, tc_standing_phase(latest),
                                    o->r->next)
               ? latest
               : 0;
}

/* The first needed step after the last one that the replica has; TC_STANDING_STEPS: it lacks none. */
static uint32_t find_lacking_step(const struct tc_waiter *o, struct need need, uint32_t *had)
{
    uint32_t lacking = TC_STANDING_STEPS;
    need.step = *had = 0;
    if (!find_complete(o, &need) && (o->s->steps[0].order > 0 || o->s->step_count == 0))
        return find_open_vote(o, need);
    for (need.step = 1; need.step < TC_STANDING_STEPS; need.step++)
        if (rank_step(o->s, need.step) > rank_step(o->s, *had) && find_complete(o, &need))
            *had = need.step;
    for (need.step = 1; need.step < TC_STANDING_STEPS; need.step++)
        if (rank_step(o->s, need.step) > rank_step(o->s, *had) && is_needed(o, &need) &&
            (lacking == TC_STANDING_STEPS || rank_step(o->s, need.step) < rank_step(o->s, lacking)))
            lacking = need.step;
    return lacking;
}

/* A view in which the replica lacks nothing, else the latest one with a proposal or a vote of its own, else the latest.
 * Where views last, one that it has left counts only if others have executed more. */
static uint64_t choose_view(const struct tc_waiter *o, struct need need)
{
    uint64_t view = o->r->view;
    int best = 0;
    for (const struct tc_tally *t = need.list->items; t < need.list->items + need.list->count; t++) {
        uint32_t had;
        need.view = t->view;
        const bool is_whole = need.has_sequence && find_lacking_step(o, need, &had) == TC_STANDING_STEPS && had > 0;
        const bool is_begun = t->step == 0 || tc_nodeset_has(&t->got, o->node);
        const int worth = t->step >= TC_STANDING_STEPS ? 0 : is_whole ? 3 : is_begun ? 2 : 1;
        if (worth > best || (worth == best && worth > 0 && t->view > view)) {
            best = worth;
            view = t->view;
        }
    }
    const bool has_left = view < o->r->view && !o->s->protocol->views_restart && o->r->executed >= tc_halt_front(o);
    return best < 3 && has_left ? o->r->view : view;
}

static const struct tc_tallies *find_tallies(const struct tc_stand *r, uint64_t sequence, struct tc_tallies *empty)
{
    const struct tc_tallies *list = &r->slots[sequence % TC_STANDING_AHEAD];
    empty->sequence = sequence;
    return list->sequence == sequence ? list : empty;
}

/* The sequence number that the replica executes next; where numbers have gaps, the first with a message. */
static uint64_t find_next(const struct tc_waiter *o)
{
    for (uint64_t i = 0; o->s->protocol->has_gaps && i < TC_STANDING_AHEAD; i++) {
        const struct tc_tallies *list = &o->r->slots[(o->r->next + i) % TC_STANDING_AHEAD];
        if (list->sequence == o->r->next + i && list->count > 0)
            return list->sequence;
    }
    return o->r->next;
}

static bool has_steps(const struct tc_tallies *list)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->items[i].step < TC_STANDING_STEPS)
            return true;
    return false;
}

static bool has_proposal(const struct tc_tallies *list)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->items[i].step == 0 && !tc_nodeset_empty(&list->items[i].got))
            return true;
    return false;
}

/* In a chain, a block is executed because of later blocks: there the last block before a missing one counts. */
static uint64_t choose_sequence(const struct tc_waiter *o)
{
    struct tc_tallies empty = {0};
    const uint64_t next = find_next(o);
    uint64_t count = 0;
    while (o->s->protocol->parent && count < TC_STANDING_AHEAD &&
           has_proposal(find_tallies(o->r, next + count, &empty)))
        count++;
    return next + count - (count > 0);
}

/* False for a DAG, where messages have rounds and decisions are places in the output. */
static bool is_numbered_by_decisions(const struct tc_standing *s)
{
    bool has_votes = s->executions == 0;
    uint64_t most = 0;
    for (uint32_t step = 0; step < TC_STANDING_STEPS; step++) {
        has_votes |= step > 0 && s->steps[step].order > 0;
        most = s->steps[step].executions > most ? s->steps[step].executions : most;
    }
    return has_votes && 2 * most >= s->executions;
}

/* With a proposal alone nothing is decided: then the replica lacks the one after it. Where no execution is seen, the
 * search passes all sequence numbers that it could have executed. */
void tc_lacks_decision(const struct tc_waiter *o)
{
    struct tc_tallies empty = {0};
    struct need need = {.list = &o->r->views, .has_sequence = o->r->has_next && !has_steps(&o->r->views)};
    uint64_t sequence = choose_sequence(o);
    uint32_t had = 0;
    if (!is_numbered_by_decisions(o->s)) {
        tc_text_add(o->t, "not known: the run shows no votes that are numbered as the decisions are");
        return;
    }
    for (uint32_t i = 0; i < TC_STANDING_AHEAD && (had == 0 || o->s->executions == 0); i++, sequence++) {
        need.list = need.has_sequence ? find_tallies(o->r, sequence, &empty) : need.list;
        if (need.has_sequence && sequence >= o->r->unkept_min && sequence < o->r->unkept_end) {
            tc_text_add(o->t, "not known: the messages for %s", tc_say_sequence(o->s->protocol, sequence).text);
            tc_text_add(o->t, " may have come while it was over %u behind, and are not kept", TC_STANDING_AHEAD);
            return;
        }
        need.view = need.has_sequence || i == 0 ? choose_view(o, need) : need.view + 1;
        need.step = find_lacking_step(o, need, &had);
        if (need.step < TC_STANDING_STEPS) {
            add_need(o, &need);
            return;
        }
    }
    need.step = had;
    tc_text_add(o->t, "no message: it has the %s and %s %s", name_step(o->s, 0),
                needs_quorum(had) ? "a quorum of" : "the", name_step(o->s, had));
    add_place(o, &need);
    tc_text_add(o->t, o->r->has_executed ? ", and has not executed that" : ", and no execution of it is seen");
}

void tc_lacks_commitment(const struct tc_waiter *o)
{
    struct tc_tallies empty = {0};
    const struct tc_tallies *list = find_tallies(o->r, find_next(o), &empty);
    const struct tc_tally *latest = NULL;
    uint32_t last = 0, count = 0;
    for (uint32_t step = 1; step < TC_STANDING_STEPS; step += 2) {
        count += o->s->steps[step].order > 0;
        last = o->s->steps[step].order > 0 && rank_step(o->s, step) > rank_step(o->s, last) ? step : last;
    }
    for (const struct tc_tally *t = list->items; count > 1 && t < list->items + list->count; t++)
        if (t->step == last && t->value.state == TC_VALUE_BYTES && tc_nodeset_has(&t->got, o->node) &&
            (!latest || t->view > latest->view))
            latest = t;
    if (!latest)
        return;
    tc_text_add(o->t, "; sent %s for %s in ", name_step(o->s, last), tc_say_value(&latest->value).text);
    tc_text_place(o->t, o->s->protocol, &latest->view, &list->sequence);
}
