/* Calls the script and executes its plan. */
#include "instant.h"
#include "internal.h"
#include "note.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A plan has about eighty kilobytes, so only the counters are reset: an entry is written when it is used. */
static void reset_plan(struct tc_engine *e)
{
    struct tc_plan *p = e->plan;
    struct tc_verdict *v = &p->verdict;
    v->verb = TC_FORWARD;
    v->delay_ns = 0;
    v->duplicates = 0;
    v->reorder_window_ns = 0;
    v->hold_name = NULL;
    v->frame_count = 0;
    v->why = NULL;
    p->op_count = 0;
    p->timer_count = 0;
    p->note_count = 0;
    p->table_count = 0;
    p->check_count = 0;
    p->finish = false;
    p->traitors = (struct tc_nodeset){0};
    p->arena = &e->arena;
}

bool tc_engine_script_active(const struct tc_engine *e)
{
    return e->handler && !e->ended && (e->attacking || e->handler->always);
}

/* After the attack, the handlers of a strategy with `goes_on` keep running: its traitors remain Byzantine. */
static bool has_lasting_traitors(const struct tc_engine *e)
{
    return e->handler && !e->ended && e->begun && e->handler->goes_on;
}

bool tc_engine_wants(const struct tc_engine *e, enum tc_call_kind call)
{
    return (tc_engine_script_active(e) || has_lasting_traitors(e)) && (e->handler->calls >> call & 1u);
}

void tc_engine_script_failed(struct tc_engine *e)
{
    e->handler = NULL;
    tc_engine_add_action(e, TC_ACT_FINISH);
    e->faults_dirty = true;
}

bool tc_engine_set_rule(struct tc_engine *e, const char *name)
{
    if (!name)
        name = "";
    for (uint32_t i = 0; i < e->rule_count; i++)
        if (strcmp(e->rules[i], name) == 0) {
            e->rule = e->rules[i];
            return true;
        }
    /* Decisions outlive a reload, so the engine keeps a copy of the name. If the table is full, the last name is
     * used. */
    if (e->rule_count == TC_RULES_MAX)
        return true;
    e->rules[e->rule_count] = tc_engine_copy(name, strlen(name) + 1);
    if (!e->rules[e->rule_count])
        return false;
    e->rule = e->rules[e->rule_count++];
    return true;
}

/* The first traitors are named when the attack begins: a script that is loaded later keeps them. */
static int fix_traitors(struct tc_engine *e)
{
    if (e->begun) {
        if (e->config.ledger) /* its `run` may have added some */
            e->traitors = e->config.ledger->traitors;
        return 0;
    }
    if (e->config.ledger) {
        int rc = tc_ledger_freeze(e->config.ledger, &e->plan->traitors, &e->error);
        if (rc == 0)
            rc = tc_ledger_weigh(e->config.ledger, &e->config.env, &e->error);
        if (rc)
            return rc;
    }
    e->traitors = e->plan->traitors;
    e->begun = true;
    e->faults_dirty = true;
    return 0;
}

static int add_traitors(struct tc_engine *e)
{
    const int rc =
        e->config.ledger ? tc_ledger_extend(e->config.ledger, &e->config.env, &e->plan->traitors, &e->error) : 0;
    if (rc)
        return rc;
    tc_nodeset_union(&e->traitors, &e->plan->traitors);
    e->faults_dirty = true;
    return 0;
}

static void schedule_timers(struct tc_engine *e)
{
    for (uint32_t i = 0; i < e->plan->timer_count; i++) {
        /* At least 1 ns ahead, so that a timer that re-arms itself does not loop within one step. */
        uint64_t due_ns = e->plan->timers[i].due_ns > e->now_ns ? e->plan->timers[i].due_ns : e->now_ns + 1;
        int rc = tc_schedule_put(e->schedule, TC_TIMER_LANE, e->now_ns, due_ns, true, (struct tc_slice){NULL, 0},
                                 e->plan->timers[i].token, 0);
        if (rc == TC_ELIMIT)
            tc_engine_overflow(e, TC_NODE_NONE, TC_NODE_NONE, "the schedule is full: a timer was lost");
        e->out_of_memory |= rc == TC_EMEMORY;
    }
}

static void observe_notes(struct tc_engine *e, const struct tc_plan *p)
{
    uint32_t table = 0;
    assert(p->table_count <= TC_PLAN_TABLES_MAX);
    for (uint32_t i = 0; i < p->note_count; i++) {
        struct tc_observation *o = tc_engine_note(e, TC_NOTE_SCRIPT, TC_NODE_NONE, TC_NODE_NONE);
        o->text = p->notes[i] ? p->notes[i] : "";
        if (table == p->table_count || p->tables[table].note != i)
            continue;
        o->note.kind = TC_NOTE_TABLE;
        o->note.name = p->tables[table].name;
        o->note.table = p->tables[table].json;
        table++;
    }
}

/* Executes everything in the plan except the verdict. */
static void execute_plan(struct tc_engine *e)
{
    struct tc_plan *p = e->plan;
    assert(p->op_count <= TC_PLAN_OPS_MAX && p->verdict.frame_count <= TC_PLAN_FRAMES_MAX);
    if ((p->note_count | p->check_count | p->timer_count | p->op_count) == 0 && !p->finish)
        return;
    observe_notes(e, p);
    for (uint32_t i = 0; i < p->check_count; i++) {
        struct tc_observation *o = tc_engine_observe(e, TC_OBS_CHECK, TC_NODE_NONE, TC_NODE_NONE);
        o->text = p->checks[i].why;
        o->check.name = p->checks[i].name;
        o->check.outcome = p->checks[i].outcome;
    }
    if (p->finish && e->phase == TC_RUN_DURING)
        tc_engine_add_action(e, TC_ACT_END_ATTACK);
    schedule_timers(e);
    tc_engine_run_ops(e);
}

/* The way back on a connection that `to` has dialled counts only once `from` uses it, if nodes dial each other: most
 * of those read only the connections that they accepted. */
static bool is_link_connected(void *engine, uint16_t from, uint16_t to)
{
    struct tc_engine *e = engine;
    const uint32_t conn = tc_engine_link_conn(e, from, to);
    const struct tc_lane *lane = tc_engine_lane(e, conn);
    if (tc_engine_own_is_needed(e, from, to, (struct tc_slice){NULL, 0}))
        return !tc_nodeset_has(&e->exited, to) && !tc_nodeset_has(&e->killed, to) &&
               !tc_nodeset_has(&e->restarting, to);
    /* The connections of a process that ends are closed only later, and at first only from its side. */
    if (!lane || lane->raw || tc_engine_pair(e, conn)->is_stale || tc_engine_lane(e, TC_CONN_PEER(conn))->eof)
        return false;
    return conn % 2 == 0 || lane->messages > 0 || !e->has_mutual_dials;
}

void tc_engine_set_limits(struct tc_engine *e, const char *const *cannot)
{
    e->cannot = cannot;
}

void tc_engine_set_sides(struct tc_engine *e, const struct tc_sides *sides)
{
    e->sides = sides;
}

void tc_engine_set_timers(struct tc_engine *e, uint64_t (*find_timer_ns)(uint16_t node))
{
    e->find_timer_ns = find_timer_ns;
}

static struct tc_call make_call(struct tc_engine *e, enum tc_call_kind kind, const struct tc_message *m,
                                const struct tc_observation *observation, uint64_t token)
{
    return (struct tc_call){.kind = kind,
                            .now_ns = e->now_ns,
                            .view = e->leaders.view,
                            .leaders = &e->leaders,
                            .linked = &e->linked,
                            .upgraded = &e->upgraded,
                            .mishaps = &e->mishaps,
                            .is_connected = is_link_connected,
                            .get_held = tc_engine_get_held,
                            .is_answer = tc_engine_is_answer,
                            .get_unsent = tc_engine_get_unsent,
                            .engine = e,
                            .latency_ns = e->config.latency_ns,
                            .start_time_ns = e->config.start_time_ns,
                            .pace_ns = e->config.pace_ns ? e->config.pace_ns
                                       : e->pace_ns      ? e->pace_ns
                                                         : e->longest_ns,
                            .traitors = &e->traitors,
                            .damaged = &e->damaged,
                            .message = m,
                            .observation = observation,
                            .first = kind == TC_CALL_DECIDE && observation->executed.sequence >= e->leaders.decided,
                            .token = token,
                            .phase = e->phase,
                            .sides = e->sides,
                            .recovered = &e->recovered,
                            .cannot = e->cannot,
                            .find_timer_ns = e->find_timer_ns};
}

static bool call_handler(struct tc_engine *e, const struct tc_call *call)
{
    const struct tc_message *m = call->message;
    reset_plan(e);
    e->stats.script_calls++;
    int rc = e->handler->call(e->handler->self, call, e->plan, &e->error);
    const struct tc_ledger *ledger = e->config.ledger;
    if (ledger && !tc_nodeset_empty(&ledger->refused)) /* also if the handler has ignored the refusal */
        rc = tc_ledger_ask_consent(ledger, &ledger->refused, &e->error);
    else if (rc >= 0 && call->kind == TC_CALL_BEGIN)
        rc = fix_traitors(e);
    else if (rc >= 0 && !tc_nodeset_empty(&e->plan->traitors))
        rc = add_traitors(e);
    if (rc < 0) {
        if (e->error.code == 0)
            tc_error_set(&e->error, rc, "%s: %s", e->rule, tc_error_text(rc));
        tc_engine_script_failed(e);
        return false;
    }
    if (call->kind == TC_CALL_MESSAGE && e->plan->verdict.verb != TC_DROP && m->to < TC_CLIENT_FIRST)
        e->traitors_spoke |= tc_nodeset_has(&e->traitors, m->from);
    /* The Byzantine set must be updated before the messages that were signed are delivered. */
    tc_engine_faults_update(e);
    execute_plan(e);
    return true;
}

bool tc_engine_call(struct tc_engine *e, enum tc_call_kind kind, const struct tc_message *m,
                    const struct tc_observation *observation, uint64_t token)
{
    const struct tc_call call = make_call(e, kind, m, observation, token);
    return call_handler(e, &call);
}

void tc_engine_call_progress(struct tc_engine *e, const struct tc_call *event)
{
    if (tc_engine_script_active(e) && e->handler->progress)
        tc_progress_add(e->handler->progress, event->observation);
    if (!tc_engine_wants(e, event->kind))
        return;
    struct tc_call call = make_call(e, event->kind, NULL, event->observation, 0);
    call.is_view_unknown = event->is_view_unknown;
    call.has_view_sequence = event->has_view_sequence;
    call.view_sequence = event->view_sequence;
    call_handler(e, &call);
}

static void end_attack(struct tc_engine *e)
{
    tc_engine_find_idle_fault(e);
    if (tc_engine_wants(e, TC_CALL_END))
        tc_engine_call(e, TC_CALL_END, NULL, NULL, 0);
    e->attacking = false;
    tc_engine_gather_flush_all(e);
    for (uint32_t i = 0; i < e->hold_name_count; i++)
        if (tc_engine_is_only_late(e->hold_names[i]))
            tc_engine_release(e, &(struct tc_op){.verb = TC_RELEASE, .name = e->hold_names[i]});
    tc_engine_instant_undo(e, NULL);
    tc_engine_heal_all(e);
    tc_engine_release_chunks(e);
    tc_engine_drop_held(e, UINT32_MAX);
    for (uint32_t i = 0; i < e->pair_count; i++) /* bodies that were collected for the script flow from now on */
        if (e->pairs[i] && e->pairs[i]->transport)
            tc_engine_transport_dirty(e, TC_CONN_NEAR(i), e->pairs[i]);
    e->faults_dirty = true;
}

void tc_engine_phase(struct tc_engine *e, enum tc_run_phase phase)
{
    bool leaves = e->attacking && phase != TC_RUN_DURING;
    bool enters = !e->attacking && phase == TC_RUN_DURING;
    e->phase = phase;
    if (e->config.measures_start)
        e->config.start_time_ns = e->now_ns;
    e->config.measures_start = false;
    tc_engine_report_unfinished(e);
    tc_engine_observe(e, TC_OBS_PHASE, TC_NODE_NONE, TC_NODE_NONE)->phase.phase = phase;
    if (leaves)
        end_attack(e);
    if (enters && e->handler && !e->ended) {
        e->attacking = true;
        e->attack_ns = e->now_ns;
        e->faults_dirty = true;
        tc_engine_call(e, TC_CALL_BEGIN, NULL, NULL, 0);
    }
    if (tc_engine_wants(e, TC_CALL_PHASE))
        tc_engine_call(e, TC_CALL_PHASE, NULL, NULL, 0);
}

void tc_engine_reload(struct tc_engine *e, const struct tc_handler *handler)
{
    if (e->ended || e->error.code)
        return;
    e->handler = handler;
    e->faults_dirty = true;
    if (!handler)
        return;
    if (!tc_engine_set_rule(e, handler->name)) {
        e->out_of_memory = true;
        return;
    }
    e->attacking = e->phase == TC_RUN_DURING;
    if (e->attacking)
        tc_engine_call(e, TC_CALL_BEGIN, NULL, NULL, 0);
}
