/* Bounded recovery: while at most f nodes are faulty, a client's pending request leads to a new decision within
 * the time that the protocol's timers allow. oracles/facts/work.h defines what is pending.
 *
 * 'turncoat help bounded-recovery' says when the clock restarts, and how the bound is set. The estimate uses the view
 * timer in force at the restart, so that back-off from before the healing counts, and is never shorter than a client's
 * retry interval. Its factor three allows for slow machines. A measured pace replaces that factor, so that a halted
 * cluster is recognised within a run of ordinary length. A pause that the protocol makes between two decisions does not
 * count as slowness. A bound that the scenario sets is taken as it is. One that turncoat derives has an error
 * (tc_pace_limit_ns), and the judge follows up a wait that exceeds it.
 *
 * A run that ends during a shorter wait holds, unless that wait is most of the time since the attack began. A chain
 * that decides without requests does not hold if, at the end, it has not decided for two view timers and ten such
 * waits, whichever nodes were faulty meanwhile. There is no bound where a message takes longer than the view timer,
 * including the time in the queue of a full link. This oracle cannot detect that case, so a scenario must not create
 * it.
 *
 * While more than f nodes are faulty no decision is due, and none is due to a client that is cut off from too many
 * replicas. A standstill at the end of such a run is the breach that theory expects. A standstill that ends during the
 * run (a partition that heals) is reported only where the scenario expects a breach: theory allows it, and it must not
 * fail a scenario that tests the recovery after it. */
#include "bounded_recovery.h"

#include <inttypes.h>

#define FRESH_DECISIONS 3 /* after these, timers that begin anew with each sequence number have forgotten a stall */

static bool bounded_recovery_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    o->attack_ns = o->first_after_attack_ns = o->after_ns = TC_NEVER_NS;
    o->work = tc_work_new(env);
    return o->work != NULL;
}

static void bounded_recovery_release(struct tc_oracle *o)
{
    tc_work_free(o->work);
}

/* Keeps the length of the stall by which timers may have backed off. */
static void update_stall(struct tc_oracle *o, uint64_t now_ns)
{
    struct tc_pace *pace = o->env->pace;
    const uint64_t waited_ns = (o->decisions > 0 || pace->attacked) && is_due(o) ? tc_since_ns(now_ns, o->gap_ns) : 0;
    if (o->env->protocol->views_restart && o->decisions >= o->stalled_decisions + FRESH_DECISIONS)
        pace->stall_ns = 0;
    if (waited_ns > pace->stall_ns || waited_ns > tc_pace_timeout_ns(pace, o->env))
        o->stalled_decisions = o->decisions;
    pace->stall_ns = tc_max(pace->stall_ns, waited_ns);
}

static void restart_clock(struct tc_oracle *o, uint64_t now_ns)
{
    update_stall(o, now_ns);
    o->clock_ns = now_ns;
    o->bound_ns = tc_pace_bound_ns(o->env->pace, o->env);
    o->own_ns = tc_pace_own_ns(o->env->pace, o->env);
    o->excused = o->env->faults->liveness;
    o->given_up_ns = 0;
    o->reported = false;
}

/* Starts or ends a wait. `was_due`: a decision was due before this observation. */
static void update_waiting(struct tc_oracle *o, bool was_due, uint64_t now_ns, bool gave_up)
{
    if (was_due && !is_due(o)) {
        o->given_up_ns = gave_up && now_ns > o->clock_ns ? now_ns - o->clock_ns : 0;
    } else if (!was_due && is_due(o)) {
        uint64_t had_ns = o->given_up_ns;
        bool reported = o->reported;
        o->gap_ns = now_ns - had_ns;
        restart_clock(o, now_ns);
        o->clock_ns = o->gap_ns;
        o->reported = had_ns > 0 && reported; /* the same wait continues */
    }
}

static void report_late_decision(struct tc_oracle *o, uint64_t now_ns, bool standstill)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_bounded_recovery, now_ns, standstill ? "standstill" : "late-decision");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "no decision for %s while ", tc_say_duration(now_ns - o->clock_ns).text);
    tc_work_describe(o->work, &t);
    if (standstill) {
        tc_text_add(&t, ": the cluster stands still");
    } else {
        tc_text_add(&t, " (bound %s)", tc_say_duration(o->bound_ns).text);
    }
    t = tc_text_begin(f.because, sizeof f.because);
    if (o->decisions > 0) {
        tc_text_add(&t, "the cluster stalled at %s, after %" PRIu64 " decision%s",
                    tc_say_duration(o->last_decision_ns).text, o->decisions, o->decisions == 1 ? "" : "s");
    } else {
        tc_text_add(&t, "nothing was ever decided");
    }
    tc_text_faulty(&t, &o->env->faults->liveness);
    t = tc_finding_fact(&f, o->clock_ns, TC_NODE_NONE);
    tc_text_add(&t, "the wait began; view timer then ");
    tc_text_add(&t, "%s", tc_say_duration(tc_pace_timeout_ns(o->env->pace, o->env)).text);
    if (!standstill && !o->miss)
        o->miss = tc_pace_follow(o->env->pace, o->env, o->clock_ns, o->bound_ns, &f);
    o->env->report(o->env->judge, &f);
}

/* Covers the case in which the set of faulty nodes changed so often that no single wait was judged, although never more
 * than f were faulty at once. */
static void account_without_decision(struct tc_oracle *o, uint64_t now_ns)
{
    const uint64_t since_ns = o->gap_ns > o->within_ns ? o->gap_ns : o->within_ns;
    const uint64_t bound_ns = o->own_ns < TC_NEVER_NS / TC_PACE_GUARD ? o->own_ns * TC_PACE_GUARD : TC_NEVER_NS;
    const uint64_t waited_ns = now_ns > since_ns ? now_ns - since_ns : 0;
    if (o->env->protocol->backs_off && waited_ns <= o->bound_ns)
        return;
    if (!o->beyond && is_due(o) && bound_ns > 0 && waited_ns > bound_ns && waited_ns > o->restless_ns &&
        waited_ns > tc_pace_limit_ns(o->env->pace, o->env, bound_ns))
        o->restless_ns = waited_ns;
}

/* Adds the time since the last observation, by the faults in force until now. */
static void account_time(struct tc_oracle *o, uint64_t now_ns)
{
    if (is_due(o) && now_ns > o->gap_ns && now_ns - o->gap_ns > o->longest_gap_ns)
        o->longest_gap_ns = now_ns - o->gap_ns;
    account_without_decision(o, now_ns);
    if (!is_due(o) && tc_work_is_excused(o->work) && !o->beyond && o->attack_ns != TC_NEVER_NS && now_ns > o->seen_ns)
        o->cut_off_ns += now_ns - o->seen_ns;
    if (o->beyond && o->attack_ns != TC_NEVER_NS && now_ns > o->seen_ns) {
        o->unjudged_ns += now_ns - o->seen_ns;
        uint64_t since_ns = o->gap_ns > o->beyond_ns ? o->gap_ns : o->beyond_ns;
        if (is_due(o) && now_ns > since_ns && now_ns - since_ns > o->longest_unjudged_ns)
            o->longest_unjudged_ns = now_ns - since_ns;
    }
    o->seen_ns = now_ns;
    bool beyond = !is_judged(o);
    if (beyond && !o->beyond)
        o->beyond_ns = now_ns;
    if (!beyond && o->beyond) { /* faults have ended, or the members have changed */
        o->within_ns = now_ns;
        restart_clock(o, now_ns);
    }
    o->beyond = beyond;
}

/* Compares the present wait with its bound before an observation at `now_ns` is processed. */
static void check_clock(struct tc_oracle *o, uint64_t now_ns)
{
    if (!is_due(o) || o->ended || now_ns < o->clock_ns || is_wire_hidden(o))
        return;
    uint64_t waited = now_ns - o->clock_ns;
    if (!is_judged(o)) {
        if (o->env->tell_standstill && !o->reported && waited > o->own_ns) {
            o->reported = o->standstill = true;
            report_late_decision(o, now_ns, true);
        }
        return;
    }
    o->longest_ns = tc_max(o->longest_ns, waited);
    if (waited > o->bound_ns && !o->reported && waited > get_limit_ns(o)) {
        o->reported = true; /* one report for each wait */
        report_late_decision(o, now_ns, false);
    }
}

static void record_decision(struct tc_oracle *o, uint64_t sequence, uint64_t now_ns)
{
    if (sequence <= o->decided_sequence)
        return;
    o->decided_sequence = sequence;
    tc_pace_end_miss(o->env, &o->miss, true, now_ns);
    o->env->pace->round = 0;
    if (o->attack_ns == TC_NEVER_NS && o->decisions > 0 && now_ns > o->gap_ns &&
        now_ns - o->gap_ns > o->env->pace->calm_ns)
        o->env->pace->calm_ns = now_ns - o->gap_ns;
    if (o->attack_ns != TC_NEVER_NS && o->after_ns == TC_NEVER_NS)
        o->survived_ns = tc_max(o->survived_ns, tc_since_ns(now_ns, o->gap_ns));
    tc_work_decided(o->work, sequence, now_ns);
    o->abandoned_ns = 0;
    o->env->pace->decisions = ++o->decisions;
    o->env->pace->calm_decisions += o->attack_ns == TC_NEVER_NS;
    o->last_decision_ns = now_ns;
    if (o->attack_ns != TC_NEVER_NS && o->first_after_attack_ns == TC_NEVER_NS)
        o->first_after_attack_ns = now_ns;
    o->judged_decisions += o->attack_ns != TC_NEVER_NS && is_judged(o);
    o->gap_ns = now_ns;
    restart_clock(o, now_ns);
}

/* An execution of a faulty replica is no decision: a silent Byzantine replica receives the last votes of the others and
 * continues alone. The decision counts once that replica is correct again. */
static void record_execution(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (!tc_oracle_judges(o->env, observation->node) || observation->executed.origin != TC_EXEC_EXECUTED)
        return;
    uint16_t node = observation->node;
    if (!tc_nodeset_has(&o->env->faults->signed_for, node))
        o->top_sequence = tc_max(o->top_sequence, observation->executed.sequence);
    if (!tc_nodeset_has(&o->env->faults->liveness, node))
        record_decision(o, observation->executed.sequence, observation->time_ns);
}

/* Where some replicas do not report executions, a quorum of the last votes counts as a decision, too. */
static void record_quorums(struct tc_oracle *o, uint64_t now_ns)
{
    if (o->env->all_executions)
        return;
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    const uint8_t last = tc_votes_last_column(o->env->votes);
    for (size_t i = 0; i < count; i++)
        if ((votes[i].flags & TC_VOTE_QUORUM) && votes[i].column == last)
            record_decision(o, votes[i].slot->sequence, now_ns);
}

static void observe_recovery_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    tc_pace_message(o->env->pace, o->env, observation, o->decided_sequence);
    record_quorums(o, observation->time_ns);
}

/* True if a node became faulty that was correct since the clock started, or if the number of faulty nodes fell back to
 * f. A faulty node that recovers or fails again does not disturb the others. */
static bool is_new_fault(const struct tc_oracle *o, const struct tc_nodeset *liveness)
{
    return !is_within_bound(o, &o->excused) || !tc_nodeset_subset(liveness, &o->excused);
}

static void update_faults(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_nodeset *now = &observation->faults.liveness;
    if (tc_nodeset_equal(&o->liveness, now))
        return;
    o->liveness = *now;
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        o->lasting.words[i] &= now->words[i];
    if (tc_nodeset_empty(&o->lasting)) {
        o->lasting = *now;
        o->lasting_ns = observation->time_ns;
    }
    if (is_new_fault(o, now)) {
        struct tc_nodeset all = o->excused;
        tc_nodeset_union(&all, now);
        restart_clock(o, observation->time_ns);
        if (is_within_bound(o, &all))
            o->excused = all;
        else if (o->env->has_claims && tc_nodeset_empty(&observation->faults.down))
            o->within_ns = observation->time_ns; /* links of more than f replicas failed in turn */
    }
}

/* A restart of a node that is faulty already does not restart the clock. */
static void record_start(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (!is_within_bound(o, &o->excused) || !tc_nodeset_has(&o->excused, observation->node))
        restart_clock(o, observation->time_ns);
}

static bool has_stopped(const struct tc_oracle *o, uint64_t now_ns)
{
    const uint64_t waited_ns = now_ns > o->gap_ns ? now_ns - o->gap_ns : 0;
    return tc_protocol_expects_decisions(o->env->protocol) && o->attack_ns != TC_NEVER_NS &&
           o->env->pace->calm_decisions > 1 && is_standstill(o, waited_ns);
}

void tc_recovery_conclude(struct tc_oracle *o, uint64_t now_ns)
{
    if (o->ended)
        return;
    account_time(o, now_ns);
    check_clock(o, now_ns);
    o->ended = true;
    o->end_ns = now_ns;
    if (!is_due(o) || now_ns <= o->clock_ns || is_wire_hidden(o))
        return;
    uint64_t waited = now_ns - o->clock_ns;
    if (!o->env->has_claims && is_judged(o) && !o->reported && waited > o->bound_ns) { /* a capture cannot wait */
        o->reported = true;
        report_late_decision(o, now_ns, false);
    }
    o->away = !is_judged(o) && o->env->faults->away;
    if (!is_judged(o) && !o->away && !o->reported && waited >= 2 * o->env->protocol_env.cluster->view_timeout_ns) {
        o->standstill = true;
        report_late_decision(o, now_ns, true);
    }
    const bool is_long = waited > tc_pace_timeout_ns(o->env->pace, o->env) && waited > o->own_ns;
    o->cut_short = is_judged(o) && !o->reported && (is_long || is_most_of_attack(o, now_ns) || has_stopped(o, now_ns));
}

static void update_work(struct tc_oracle *o, const struct tc_observation *observation)
{
    const bool was_due = is_due(o);
    const bool gave_up = observation->kind == TC_OBS_REPLIED && !observation->client.ok;
    const bool was_waiting = observation->kind == TC_OBS_NODE_EXIT && !tc_work_has_load_ended(o->work) && has_work(o);
    const uint64_t waited_ns = tc_since_ns(observation->time_ns, o->gap_ns);
    tc_work_observe(o->work, observation);
    /* Also if more than f faulty explain the standstill: the recovery from it remains to be seen. */
    if (was_waiting && tc_work_has_load_ended(o->work) && is_standstill(o, waited_ns))
        o->abandoned_ns = waited_ns;
    update_waiting(o, was_due, observation->time_ns, gave_up);
    o->env->pace->is_done = tc_work_has_load_ended(o->work) && !has_work(o);
}

/* An attack that begins again has a record of its own: a wait that the cluster has survived earlier excuses none. Only
 * timers that may still be backed off count on. */
static void record_attack_begin(struct tc_oracle *o, uint64_t now_ns)
{
    o->attack_ns = now_ns;
    o->first_after_attack_ns = o->after_ns = TC_NEVER_NS;
    o->survived_ns = o->unjudged_ns = o->cut_off_ns = o->longest_unjudged_ns = o->judged_decisions = 0;
    o->env->pace->attacked = true;
    o->bound_ns = tc_pace_bound_ns(o->env->pace, o->env); /* the speed of the machine is known from here on */
}

/* The attack ends. If the cluster has not decided for most of it, its recovery from now on shows nothing. */
static void record_attack_end(struct tc_oracle *o, uint64_t now_ns)
{
    const uint64_t waited_ns = tc_since_ns(now_ns, tc_max(o->lasting_ns, o->gap_ns));
    o->after_ns = now_ns;
    o->after_sequence = o->top_sequence;
    if (!has_work(o) || !is_judged(o) || tc_nodeset_empty(&o->lasting) || !o->env->faults->active ||
        o->env->faults->away || waited_ns <= tc_since_ns(now_ns, o->attack_ns) / 2 ||
        waited_ns <= tc_pace_pause_ns(o->env->pace, o->env))
        return;
    o->stall_ns = waited_ns;
    o->stall_bound_ns = o->bound_ns;
    o->stalled_by = o->lasting;
}

static void bounded_recovery_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    uint64_t now_ns = observation->time_ns;
    if (o->ended)
        return;
    account_time(o, now_ns);
    if (o->env->faults->active)
        o->active_ns = now_ns;
    if (observation->kind != TC_OBS_FAULTS) /* the judge has updated the set of faulty nodes before this call */
        check_clock(o, now_ns);
    switch (observation->kind) {
    case TC_OBS_MESSAGE:
        observe_recovery_message(o, observation);
        break;
    case TC_OBS_EXECUTED:
        record_execution(o, observation);
        break;
    case TC_OBS_VIEW:
        if (observation->node < TC_REPLICAS_MAX && observation->view.timeout_ns)
            o->env->pace->timeout_ns[observation->node] = observation->view.timeout_ns;
        break;
    case TC_OBS_NODE_UP:
        record_start(o, observation);
        break;
    case TC_OBS_FAULTS:
        update_faults(o, observation);
        break;
    case TC_OBS_PHASE:
        if (observation->phase.phase == TC_RUN_DURING && (o->attack_ns == TC_NEVER_NS || o->after_ns != TC_NEVER_NS))
            record_attack_begin(o, now_ns);
        if (observation->phase.phase == TC_RUN_AFTER)
            record_attack_end(o, now_ns);
        if (observation->phase.phase == TC_RUN_ENDED)
            tc_recovery_conclude(o, now_ns);
        break;
    default:
        break;
    }
    if (!o->ended)
        update_work(o, observation);
    if (o->ended || o->beyond || (o->miss && tc_work_has_load_ended(o->work) && !has_work(o)))
        tc_pace_end_miss(o->env, &o->miss, false, now_ns);
}

/* On a chain, rounds and pending work are read from most of its messages. */
static uint32_t bounded_recovery_wants(const struct tc_oracle *o)
{
    const uint32_t chain = TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_OTHER);
    /* Requests may have no row. */
    const uint32_t load = o->env->protocol->has_unknown_messages ? TC_KIND_BIT(TC_KIND_OTHER) : 0;
    return o->env->protocol->views_restart ? UINT32_MAX : ~chain | load;
}

const struct tc_oracle_class tc_oracle_bounded_recovery = {
    .name = "bounded-recovery",
    .summary = "with at most f faulty, pending requests lead to a decision within the protocol's timers",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_VIEW) |
                    TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) | TC_OBS_BIT(TC_OBS_NODE_UP) |
                    TC_OBS_BIT(TC_OBS_NODE_EXIT) | TC_OBS_BIT(TC_OBS_FAULTS) | TC_OBS_BIT(TC_OBS_PHASE),
    .tick = check_clock,
    .kinds = TC_WANT_QUORUM | TC_KIND_BIT(TC_KIND_REQUEST) | TC_KIND_BIT(TC_KIND_REPLY) | TC_KIND_BIT(TC_KIND_PROPOSE) |
             TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_OTHER) | TC_KIND_BIT(TC_KIND_VIEW_CHANGE) |
             TC_KIND_BIT(TC_KIND_NEW_VIEW),
    .size = sizeof(struct tc_oracle),
    .init = bounded_recovery_init,
    .wants = bounded_recovery_wants,
    .observe = bounded_recovery_observe,
    .finish = tc_recovery_finish,
    .needs_time = tc_recovery_needs_time,
    .release = bounded_recovery_release,
};
