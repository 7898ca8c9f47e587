/* A replica counts as faulty for liveness while one of its side services is down or paused. Afterwards the two get the
 * time of quiet.c to connect again, and so do the peers of a replica with a new address. The replica counts as correct
 * again when that time is over, or once it has recovered: it has decided twice, and votes two seconds after the fault.
 *
 * Many programs exit when they lose their application or database, and leave the rest to a supervisor. Until that time
 * is over, the process that lost a side service may therefore end. It is started again with all its side services, as
 * soon as the attack holds none of them down. The new process has no such excuse. One that halts and does not exit is
 * not restarted, since no supervisor would notice. */
#include "side.h"

#include "instant.h"
#include "internal.h"
#include "note.h"
#include "outage.h"
#include "proxy/base/sides.h"
#include "proxy/protocol/powers.h"

#include <stdlib.h>
#include <string.h>

#define DECISIONS_MIN 2                    /* the first may have been under way before the fault */
#define NOTICE_NS     UINT64_C(2000000000) /* a replica may go on for a moment before it notices the loss */

struct tc_engine_side {
    uint32_t killed, paused; /* bit sets of side services, by number minus 1 */
    uint64_t lost_ns;        /* when the first of them went down */
    uint64_t back_ns;        /* when the latest fault ended */
    uint64_t due_ns;         /* the end of the time to connect again; 0: there was no fault */
    uint32_t decisions;      /* in that time */
    bool may_stop;           /* its present process has lost a side service */
    bool awaits_start;       /* that process has ended by itself */
};

static struct tc_engine_side *find_state(const struct tc_engine *e, uint16_t node)
{
    return e->side_faults && node < e->config.env.cluster->n ? &e->side_faults[node] : NULL;
}

/* NULL: there is no such replica, or no memory. */
static struct tc_engine_side *make_state(struct tc_engine *e, uint16_t node)
{
    if (!e->side_faults && !(e->side_faults = calloc(TC_REPLICAS_MAX, sizeof *e->side_faults)))
        e->out_of_memory = true;
    return find_state(e, node);
}

static bool is_down(const struct tc_engine_side *state)
{
    return (state->killed | state->paused) != 0;
}

static void await_recovery(struct tc_engine *e, struct tc_engine_side *state, uint64_t lost_ns)
{
    const uint64_t due_ns = e->now_ns + e->config.start_time_ns + tc_engine_redial_ns(e, e->now_ns - lost_ns);
    state->due_ns = due_ns > state->due_ns ? due_ns : state->due_ns;
    state->back_ns = e->now_ns;
    state->decisions = 0;
    e->faults_dirty = true;
}

/* ---- actions ---- */

static void order_action(struct tc_engine *e, uint16_t node, uint16_t side, enum tc_verb verb)
{
    struct tc_action *action = tc_engine_add_action(e, TC_ACT_NODE);
    action->node = node;
    action->verb = verb;
    action->token = side;
}

/* Returns false if the verb neither begins nor ends a fault. */
static bool apply_verb(struct tc_engine *e, uint16_t node, uint16_t side, enum tc_verb verb)
{
    struct tc_engine_side *state = &e->side_faults[node];
    const uint32_t bit = UINT32_C(1) << (side - 1);
    if (verb == TC_RESUME_SIDE && !(state->paused & bit))
        return false;
    if (!is_down(state))
        state->lost_ns = e->now_ns;
    if (verb == TC_KILL_SIDE)
        state->killed |= bit;
    else if (verb == TC_RESTART_SIDE)
        state->killed &= ~bit;
    if (verb == TC_PAUSE_SIDE && !(state->killed & bit))
        state->paused |= bit;
    else if (verb != TC_CUT_SIDE)
        state->paused &= ~bit;
    if (!is_down(state))
        await_recovery(e, state, state->lost_ns);
    tc_nodeset_remove(&e->recovered, node);
    e->faults_dirty = true;
    return true;
}

/* A process that is about to end or to start takes its side services with it. */
static bool is_running(const struct tc_engine *e, uint16_t node)
{
    return !tc_nodeset_has(&e->exited, node) && !tc_nodeset_has(&e->exit_asked, node) &&
           !tc_nodeset_has(&e->restarting, node);
}

void tc_engine_side_op(struct tc_engine *e, const struct tc_op *op)
{
    struct tc_decision d = tc_engine_decide(e, op->verb, NULL);
    const bool is_replica = e->sides && op->node < e->config.env.cluster->n;
    const uint16_t side = is_replica ? tc_sides_find(&e->sides[op->node], op->name) : 0;
    struct tc_engine_side *state = side ? make_state(e, op->node) : NULL;
    d.node = op->node;
    if (is_replica)
        tc_nodeset_remove(&e->damaged, op->node);
    d.type = side ? e->sides[op->node].names[side - 1] : ""; /* the record calls it "side" */
    tc_engine_instant_undo(e, &d);
    if (state && state->awaits_start && (op->verb == TC_RESTART_SIDE || op->verb == TC_RESUME_SIDE)) {
        d.effective = apply_verb(e, op->node, side, op->verb);
    } else if (state && is_running(e, op->node) && apply_verb(e, op->node, side, op->verb)) {
        state->may_stop = true;
        e->traitors_acted |= tc_nodeset_has(&e->traitors, op->node);
        order_action(e, op->node, side, op->verb);
        if (tc_engine_add_pending(e, &d, TC_WAIT_SIDE, 1))
            return;
    }
    tc_engine_resolve(e, &d);
}

void tc_engine_side_move(struct tc_engine *e, uint16_t node)
{
    struct tc_engine_side *state = make_state(e, node);
    if (state)
        await_recovery(e, state, e->now_ns);
    tc_nodeset_remove(&e->recovered, node);
}

void tc_engine_sides_end(struct tc_engine *e)
{
    for (uint16_t node = 0; find_state(e, node); node++) {
        const struct tc_engine_side *state = find_state(e, node);
        for (uint16_t side = 1; is_down(state); side++) {
            const uint32_t bit = UINT32_C(1) << (side - 1);
            const enum tc_verb verb = state->killed & bit ? TC_RESTART_SIDE : TC_RESUME_SIDE;
            if (apply_verb(e, node, side, verb) && is_running(e, node))
                order_action(e, node, side, verb);
        }
    }
}

/* ---- the replica's process ---- */

bool tc_engine_side_may_stop(const struct tc_engine *e, uint16_t node, const char *text)
{
    const struct tc_engine_side *state = find_state(e, node);
    return state && state->may_stop && (is_down(state) || e->now_ns < state->due_ns) &&
           !(text && strstr(text, "Sanitizer"));
}

void tc_engine_side_up(struct tc_engine *e, uint16_t node)
{
    struct tc_engine_side *state = find_state(e, node);
    if (state && is_down(state))
        await_recovery(e, state, e->now_ns);
    if (state)
        *state = (struct tc_engine_side){.back_ns = e->now_ns, .due_ns = state->due_ns};
}

bool tc_engine_side_exit(struct tc_engine *e, uint16_t node, const char *text)
{
    if (e->ended || tc_nodeset_has(&e->exit_asked, node) || !tc_engine_side_may_stop(e, node, text))
        return false;
    find_state(e, node)->awaits_start = true;
    tc_nodeset_remove(&e->recovered, node);
    tc_engine_note(e, TC_NOTE_NODE, node, TC_NODE_NONE)->text =
        "a replica has ended after a fault of its side service: it is started again, as a supervisor would do";
    return true;
}

void tc_engine_sides_turn(struct tc_engine *e)
{
    for (uint16_t node = 0; find_state(e, node); node++) {
        struct tc_engine_side *state = find_state(e, node);
        if (!state->awaits_start || is_down(state))
            continue;
        state->awaits_start = false;
        tc_engine_restart(e, node);
    }
}

/* ---- recovery ---- */

static bool must_vote(const struct tc_engine *e, uint16_t node)
{
    const struct tc_powers *powers = e->config.env.powers;
    const struct tc_power_set *set = powers ? tc_powers_at(powers, TC_SEQUENCE_LATEST) : NULL;
    bool has_votes = false;
    for (size_t i = 0; i < e->protocol->row_count; i++)
        has_votes |= e->protocol->rows[i].kind == TC_KIND_VOTE;
    return has_votes && (!set || set->of[node] > 0);
}

static void end_recovery(struct tc_engine *e, uint16_t node)
{
    const struct tc_engine_side *state = &e->side_faults[node];
    if (tc_nodeset_has(&e->recovered, node) || is_down(state) || state->decisions < DECISIONS_MIN ||
        e->now_ns < state->back_ns + NOTICE_NS || !is_running(e, node))
        return;
    tc_nodeset_add(&e->recovered, node);
    e->faults_dirty = true;
}

void tc_engine_side_message(struct tc_engine *e, const struct tc_message *m)
{
    const struct tc_statement *vote = m->statement_count > 0 && !m->touched ? m->statements : NULL;
    if (vote && vote->kind == TC_KIND_VOTE && (vote->signer == m->from || vote->signer == TC_NODE_NONE) &&
        find_state(e, m->from))
        end_recovery(e, m->from);
}

void tc_engine_side_decision(struct tc_engine *e, uint16_t node)
{
    struct tc_engine_side *state = find_state(e, node);
    if (!state || !state->due_ns)
        return;
    state->decisions++;
    if (!must_vote(e, node))
        end_recovery(e, node);
}

static bool is_recovering(const struct tc_engine *e, uint16_t node)
{
    return e->side_faults[node].due_ns > e->now_ns && !tc_nodeset_has(&e->recovered, node);
}

bool tc_engine_awaits_recovery(const struct tc_engine *e)
{
    for (uint16_t node = 0; find_state(e, node); node++)
        if (is_recovering(e, node))
            return true;
    return false;
}

bool tc_engine_side_faults(struct tc_engine *e)
{
    bool has_any = false;
    for (uint16_t node = 0; find_state(e, node); node++) {
        const struct tc_engine_side *state = find_state(e, node);
        const bool is_due = is_recovering(e, node);
        if (is_due && state->due_ns < e->settle_ns)
            e->settle_ns = state->due_ns;
        if (is_due || is_down(state)) {
            tc_nodeset_add(&e->faults.liveness, node);
            has_any = true;
        }
    }
    e->faults.is_settling |= has_any && !e->attacking;
    return has_any;
}
