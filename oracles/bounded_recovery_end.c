/* Bounded recovery at the end of a phase and of the run: whether to wait longer, and whether progress was put to the
 * test. It was if the cluster decided after the attack had ended or, where no work was left by then, under it. */
#include "bounded_recovery.h"

#include <stdio.h>

#define QUIET_TIMERS 3 /* view timers after which the engine has restored a link without faults */

static void describe_recovery(const struct tc_oracle *o, struct tc_text *t)
{
    tc_text_add(t, "longest time without a decision while requests waited %s, longest wait judged %s (bound %s)",
                tc_say_duration(o->longest_gap_ns).text, tc_say_duration(o->longest_ns).text,
                tc_say_duration(tc_pace_bound_ns(o->env->pace, o->env)).text);
    if (o->first_after_attack_ns != TC_NEVER_NS)
        tc_text_add(t, ", first decision %s after the attack began",
                    tc_say_duration(o->first_after_attack_ns - o->attack_ns).text);
    if (o->unjudged_ns > 0)
        tc_text_add(t, "; %s not judged: more than f faulty or cut off", tc_say_duration(o->unjudged_ns).text);
    if (o->longest_unjudged_ns > 0)
        tc_text_add(t, ", longest wait then %s", tc_say_duration(o->longest_unjudged_ns).text);
    if (o->cut_off_ns > 0)
        tc_text_add(t, "; %s not judged: the waiting clients were cut off from the replicas",
                    tc_say_duration(o->cut_off_ns).text);
}

/* True if for most of the time since the attack began no decision was due, and either no decision was judged in the
 * rest, or one wait exceeded the protocol's own bound meanwhile; unless the cluster has decided since the attack. */
static bool is_mostly_unjudged(const struct tc_oracle *o, uint64_t now_ns)
{
    if (o->env->has_claims && o->after_ns != TC_NEVER_NS && !o->standstill &&
        o->last_decision_ns > tc_max(o->after_ns, o->active_ns))
        return false;
    return o->attack_ns != TC_NEVER_NS && o->unjudged_ns + o->cut_off_ns > (now_ns - o->attack_ns) / 2 &&
           (o->judged_decisions == 0 || o->longest_unjudged_ns > tc_pace_own_ns(o->env->pace, o->env));
}

/* True if the attack has ended, and the cluster has not decided since. Replicas that only fetch what one of them had
 * decided before show no recovery. */
static bool is_recovery_unseen(const struct tc_oracle *o)
{
    return o->active_ns > 0 && o->after_ns != TC_NEVER_NS &&
           (o->last_decision_ns <= o->after_ns || o->decided_sequence <= o->after_sequence);
}

/* Decisions in the first moments of an attack were under way before it. */
static bool is_attack_untested(const struct tc_oracle *o)
{
    return o->active_ns > 0 && o->attack_ns != TC_NEVER_NS && o->last_decision_ns <= o->after_ns &&
           o->last_decision_ns <= o->attack_ns + tc_pace_pause_ns(o->env->pace, o->env);
}

/* True if only a further decision can give a verdict, and the clients may just be between two requests. */
static bool awaits_request(const struct tc_oracle *o, uint64_t now_ns)
{
    return !has_work(o) && o->decisions > 0 && !tc_work_has_load_ended(o->work) &&
           (is_attack_untested(o) || is_mostly_unjudged(o, now_ns)) &&
           tc_since_ns(now_ns, o->after_ns) <= get_limit_ns(o);
}

/* True if replicas are down, within the bound, and the links that make it more than f may yet turn out to be quiet. */
static bool may_become_quiet(const struct tc_oracle *o, uint64_t added_ns)
{
    const struct tc_nodeset *down = &o->env->faults->down;
    return !tc_nodeset_empty(down) && is_within_bound(o, down) &&
           added_ns <= QUIET_TIMERS * o->env->protocol_env.cluster->view_timeout_ns;
}

/* True if a client has repeated a decided request for longer than the bound. The replicas then owe no decision, but the
 * load is stuck. */
static bool is_unanswered(const struct tc_oracle *o)
{
    return tc_work_find_repeats(o->work).length_ns > tc_pace_single_bound_ns(o->env->pace, o->env);
}

bool tc_recovery_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns)
{
    /* A client that backs off may pause for twice as long as it has been repeating. */
    const struct tc_work_repeats repeats = tc_work_find_repeats(o->work);
    if (phase == TC_RUN_AFTER && repeats.since_ns < asked_ns && now_ns < repeats.since_ns + 3 * repeats.length_ns &&
        !is_unanswered(o))
        return true;
    if (phase == TC_RUN_AFTER && !o->reported && awaits_request(o, now_ns))
        return true;
    if (!has_work(o) || o->reported || (find_missing_source(o) && o->decisions == 0) ||
        tc_work_has_load_failed(o->work))
        return false;
    const uint64_t waited_ns = tc_since_ns(now_ns, o->gap_ns), bound_ns = get_limit_ns(o);
    const bool is_paused = waited_ns > tc_pace_pause_ns(o->env->pace, o->env);
    const bool is_within = tc_since_ns(now_ns, tc_max(o->clock_ns, o->gap_ns)) <= bound_ns;
    /* The faults stay until the cluster has overcome them once. The bound may begin after the asked time. */
    if (phase == TC_RUN_DURING)
        return o->env->faults->active && is_paused && waited_ns > o->survived_ns && o->last_decision_ns < asked_ns &&
               (is_judged(o) ? is_within && now_ns - asked_ns <= 2 * bound_ns : may_become_quiet(o, now_ns - asked_ns));
    /* Replicas that gossip decide again before all their links are back, but no wait is judged until then. */
    if (o->after_ns != TC_NEVER_NS && !is_judged(o) && o->env->faults->away)
        return true;
    if (!is_recovery_unseen(o) && (!is_paused || (o->last_decision_ns >= asked_ns && waited_ns < o->own_ns / 2)))
        return false;
    if (is_judged(o))
        return is_within;
    /* With more than f faulty there is no bound. Links that are still to be dialled again, and machines that settle,
     * will change that. */
    return o->after_ns != TC_NEVER_NS && (o->env->faults->away || o->env->faults->is_settling ||
                                          tc_since_ns(now_ns, tc_max(o->gap_ns, o->after_ns)) <= bound_ns);
}

/* True if the cluster has stopped deciding, and it is not known whether it should have gone on. */
static bool is_standstill_unexplained(const struct tc_oracle *o)
{
    return is_work_unknown(o) && is_standstill(o, tc_since_ns(o->end_ns, o->gap_ns));
}

/* Describes why the waits that were seen prove nothing. False if they do. */
static bool describe_doubt(const struct tc_oracle *o, struct tc_text *t)
{
    /* The run's end cut off one long wait, which changes of the faulty set did not interrupt. */
    const bool is_one_wait = o->cut_short && o->end_ns - o->clock_ns > o->restless_ns / 2;
    if (tc_work_has_load_failed(o->work)) {
        tc_work_describe_load(o->work, t);
    } else if (o->abandoned_ns > 0 && !is_due(o)) {
        tc_work_describe_load(o->work, t);
        tc_text_add(t, ", after %s without a decision, and none came later: let it run longer than the bound",
                    tc_say_duration(o->abandoned_ns).text);
    } else if (o->away) {
        tc_text_add(t,
                    "links that the attack had cut were still down when the run ended (after a long cut nodes retry "
                    "less and less often)%s",
                    o->env->wait_advice);
    } else if (is_standstill_unexplained(o)) {
        tc_text_add(t, "no decision for the last %s, but ", tc_say_duration(o->end_ns - o->gap_ns).text);
        tc_work_describe(o->work, t);
    } else if (!tc_work_has_occurred(o->work)) {
        tc_work_describe(o->work, t);
    } else if (o->restless_ns > 0 && !is_one_wait) {
        tc_text_add(t, "no decision for %s", tc_say_duration(o->restless_ns).text);
        tc_text_add(t, " with at most f faulty at once, but the set of faulty nodes changed too often to judge it");
    } else if (o->cut_short) {
        tc_text_add(t, "the run ended in the middle of a long wait, %s before it would count as a halt%s",
                    tc_say_duration(tc_since_ns(get_limit_ns(o), o->end_ns - o->clock_ns)).text, o->env->wait_advice);
    } else {
        return false;
    }
    tc_text_add(t, "; ");
    return true;
}

static void describe_untested(const struct tc_oracle *o, struct tc_text *t, const char **cause)
{
    if (is_unanswered(o)) {
        *cause = "unanswered";
        tc_text_add(t, "a client kept repeating one request for %s, although it was decided and no fault was in force",
                    tc_say_duration(tc_work_find_repeats(o->work).length_ns).text);
    } else if (o->stall_ns > 0) {
        tc_text_add(t, "nothing was decided in the last %s of the attack on %s", tc_say_duration(o->stall_ns).text,
                    tc_say_whos(&o->stalled_by).text);
        const bool is_over = o->stall_ns >= o->stall_bound_ns;
        tc_text_add(t, ". A stall counts as a halt only %s %s, so let the attack last longer",
                    is_over ? "if it clearly exceeds" : "after", tc_say_duration(o->stall_bound_ns).text);
    } else if (o->decisions == 0) {
        tc_text_add(t, "nothing was decided");
    } else if (has_work(o) && is_recovery_unseen(o)) {
        tc_text_add(t, "nothing was decided after the attack%s", o->env->wait_advice);
    } else if (is_attack_untested(o)) {
        tc_text_add(t, "nothing was decided under the attack or after it");
        if (!has_work(o)) {
            tc_text_add(t, ": ");
            tc_work_describe(o->work, t);
        }
    } else if (tc_work_has_load_ended(o->work) && is_recovery_unseen(o) && o->last_decision_ns < o->active_ns) {
        tc_text_add(t, "nothing was decided after the attack's last fault: ");
        tc_work_describe_load(o->work, t);
    }
}

static void describe_shown(const struct tc_oracle *o, struct tc_text *t)
{
    tc_text_add(t, "%s decision%s, longest wait %s (bound %s%s)", tc_say_number(o->decisions).text,
                o->decisions == 1 ? "" : "s", tc_say_duration(o->longest_ns).text,
                tc_say_duration(tc_pace_bound_ns(o->env->pace, o->env)).text,
                o->longest_ns > tc_pace_bound_ns(o->env->pace, o->env) ? ", missed within its error" : "");
    /* With gossip, the relayed copies that an attack holds can make this the whole attack. */
    if (o->env->protocol->gossips && o->unjudged_ns > 0)
        tc_text_add(t, "; not judged for %s, while more than f were faulty or had slow links",
                    tc_say_duration(o->unjudged_ns).text);
    if (tc_work_has_load_ended(o->work)) {
        tc_text_add(t, "; ");
        tc_work_describe_load(o->work, t);
    }
}

/* Where waits cannot be judged, decisions still show progress. */
static void settle_by_decisions(const struct tc_oracle *o, struct tc_oracle_result *result)
{
    struct tc_text t = tc_text_begin(result->untested, sizeof result->untested);
    if (is_standstill_unexplained(o)) {
        tc_text_add(&t, "no decision for the last %s, but %s", tc_say_duration(o->end_ns - o->gap_ns).text,
                    result->reason);
    } else {
        describe_untested(o, &t, &result->cause);
    }
    t = tc_text_begin(result->shown, sizeof result->shown);
    tc_text_add(&t, "%s", tc_say_number(o->decisions).text);
    tc_text_add(&t, " decisions; waits were not judged, because %s", result->reason);
}

void tc_recovery_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->decisions;
    snprintf(result->unit, sizeof result->unit, "decisions");
    const char *reason = find_missing_source(o);
    tc_recovery_conclude(o, now_ns);
    if (reason && !tc_work_has_load_failed(o->work)) {
        tc_oracle_not_judged(result, reason);
        if (o->decisions > 0)
            settle_by_decisions(o, result);
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (o->standstill)
        tc_text_add(&t, "stood still with more than f faulty; ");
    else if (describe_doubt(o, &t))
        result->status = TC_INCONCLUSIVE;
    else if (is_mostly_unjudged(o, o->end_ns))
        result->status = TC_NOT_JUDGED;
    if (result->status == TC_INCONCLUSIVE)
        snprintf(result->untested, sizeof result->untested, "%.*s", (int)t.len - 2, result->reason);
    describe_recovery(o, &t);
    if (result->status != TC_HOLDS)
        return;
    t = tc_text_begin(result->untested, sizeof result->untested);
    describe_untested(o, &t, &result->cause);
    t = tc_text_begin(result->shown, sizeof result->shown);
    describe_shown(o, &t);
}
