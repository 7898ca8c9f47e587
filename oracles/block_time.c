/* Block time: the time that decisions carry never goes back, and stays near the true time while at most f replicas are
 * traitors or have a wrong clock. The true time is that of turncoat's own clock.
 *
 * A time is too far ahead if it exceeds the moment at which it is reported by more than the tolerance. A time may
 * rightly be old, however. CometBFT takes it from the votes for the previous block, and a pipeline fixes it several
 * decisions early, so after a halt some decisions are as old as the halt. The oracle therefore marks a decision every
 * quarter of the tolerance. A time is too far behind if it precedes the MARKS_BACK-th mark before its own by more than
 * the tolerance. The first decisions of a run are exempt, because they may carry the time of the genesis or of an
 * earlier run. So are those from before the run that a starting replica reports again from its store.
 *
 * A time that cannot go back stays ahead after more than f wrong clocks have moved it. Nothing is promised then, until
 * a decision is near the true time again. Only a run that is about this breach reports it, as expected. */
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"
#include "proxy/base/words.h"
#include "proxy/protocol/powers.h"

#define TOLERANCE_NS UINT64_C(10000000000) /* unless the cluster file has time_tolerance */
#define MARKS_BACK   4
#define MARKS_KEPT   64 /* a decision that is older than these is not compared with the true time */

enum breach { WENT_BACK, AHEAD, BEHIND, BREACH_COUNT };

struct stamp {
    uint64_t sequence;
    int64_t carried_ns; /* since 1970; 0: none */
    uint64_t seen_ns;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct stamp marks[MARKS_KEPT]; /* a ring; they carry no time */
    uint64_t mark_count;
    uint64_t decisions, highest;              /* decisions so far, and their highest sequence number */
    uint64_t exempt;                          /* the highest sequence number among the first decisions */
    struct stamp last[TC_REPLICAS_MAX];       /* the highest decision with a time that each replica has reported */
    uint64_t wrong_until_ns[TC_REPLICAS_MAX]; /* when its clock was last wrong; 0: never; TC_NEVER_NS: it is */
    bool is_displaced;                        /* more than f replicas have moved the time, and it is not back yet */
    bool has_reported[BREACH_COUNT][2];       /* by is_displaced */
    uint64_t compared, highest_compared;
    bool has_times;
    bool has_attack_begun;
};

static uint64_t get_tolerance_ns(const struct tc_oracle *o)
{
    const uint64_t given_ns = o->env->protocol_env.cluster->time_tolerance_ns;
    return given_ns ? given_ns : TOLERANCE_NS;
}

static void mark_decision(struct tc_oracle *o, uint64_t sequence, uint64_t now_ns)
{
    if (o->decisions > 0 && sequence <= o->highest)
        return;
    o->highest = sequence;
    if (++o->decisions <= MARKS_BACK)
        o->exempt = sequence;
    if (o->mark_count == 0 ||
        tc_since_ns(now_ns, o->marks[(o->mark_count - 1) % MARKS_KEPT].seen_ns) >= get_tolerance_ns(o) / MARKS_BACK)
        o->marks[o->mark_count++ % MARKS_KEPT] = (struct stamp){.sequence = sequence, .seen_ns = now_ns};
}

/* The moment of the run before which the time of this decision cannot have been chosen; TC_NEVER_NS: not known. */
static uint64_t find_earliest_ns(const struct tc_oracle *o, uint64_t sequence)
{
    uint32_t passed = 0;
    for (uint64_t i = o->mark_count; i > 0 && i + MARKS_KEPT > o->mark_count; i--) {
        const struct stamp *mark = &o->marks[(i - 1) % MARKS_KEPT];
        if (mark->sequence <= sequence && passed++ == MARKS_BACK)
            return mark->seen_ns;
    }
    return o->mark_count <= MARKS_KEPT ? 0 : TC_NEVER_NS;
}

/* The traitors, and the replicas that had a wrong clock after this moment. */
static struct tc_nodeset find_wrong(const struct tc_oracle *o, uint64_t since_ns)
{
    struct tc_nodeset wrong = o->env->faults->signed_for;
    for (uint32_t node = 0; node < o->env->protocol_env.cluster->n; node++)
        if (o->wrong_until_ns[node] > since_ns)
            tc_nodeset_add(&wrong, node);
    return wrong;
}

/* The distance of two times, which always fits. */
static uint64_t measure_lead_ns(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? (uint64_t)a_ns - (uint64_t)b_ns : 0;
}

static void add_stamp(struct tc_finding *f, const struct tc_oracle *o, uint16_t node, const struct stamp *stamp)
{
    struct tc_text t = tc_finding_fact(f, stamp->seen_ns, node);
    tc_text_add(&t, "%s", tc_say_sequence(o->env->protocol, stamp->sequence).text);
    tc_text_add(&t, " has the Unix time %.3f", (double)stamp->carried_ns / 1e9);
}

/* Reports the first breach of each kind. */
static void report_breach(struct tc_oracle *o, uint16_t node, const struct stamp *stamp, enum breach breach,
                          uint64_t by_ns)
{
    static const char *const causes[] = {"went-back", "ahead", "behind"};
    static const char *const words[] = {" before that of ", " ahead of the true time", " behind the true time"};
    const bool is_expected = breach != WENT_BACK && o->is_displaced;
    const struct tc_nodeset wrong = find_wrong(o, find_earliest_ns(o, stamp->sequence));
    struct tc_finding f;
    const bool is_wanted = o->env->tell_standstill || tc_list_has(o->env->require, tc_oracle_block_time.name);
    if (o->has_reported[breach][is_expected] || (is_expected && !is_wanted))
        return;
    o->has_reported[breach][is_expected] = true;
    tc_finding_begin(&f, &tc_oracle_block_time, stamp->seen_ns, causes[breach]);
    if (tc_oracle_judges(o->env, node)) /* the judge would drop a finding against a witness that is a traitor */
        tc_nodeset_add(&f.suspects, node);
    f.has_sequence = true;
    f.sequence = stamp->sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "the time of %s is %s%s", tc_say_sequence(o->env->protocol, stamp->sequence).text,
                tc_say_duration(by_ns).text, words[breach]);
    if (breach == WENT_BACK) {
        tc_text_add(&t, "%s", tc_say_sequence(o->env->protocol, o->last[node].sequence).text);
        add_stamp(&f, o, node, &o->last[node]);
    }
    if (is_expected) {
        f.stated = TC_EXPECTED;
        tc_text_add(&t, ", after more than f wrong clocks%s",
                    breach == AHEAD ? "; it may stay ahead until the true time reaches it" : "");
    }
    add_stamp(&f, o, node, stamp);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "the tolerance is %s; traitors and replicas with a wrong clock: %s",
                tc_say_duration(get_tolerance_ns(o)).text, tc_say_nodes(&wrong).text);
    o->env->report(o->env->judge, &f);
}

static void compare_with_clock(struct tc_oracle *o, uint16_t node, const struct stamp *stamp, int64_t true_ns)
{
    const uint64_t earliest_ns = find_earliest_ns(o, stamp->sequence);
    if (earliest_ns == TC_NEVER_NS || stamp->sequence <= o->highest_compared)
        return;
    const bool is_starting = !o->has_attack_begun && o->compared == 0 && o->mark_count <= MARKS_BACK;
    if (is_starting && measure_lead_ns(true_ns, stamp->carried_ns) > stamp->seen_ns && stamp->sequence > o->exempt)
        o->exempt = stamp->sequence;
    const struct tc_nodeset wrong = find_wrong(o, earliest_ns);
    const uint64_t ahead_ns = measure_lead_ns(stamp->carried_ns, true_ns);
    const uint64_t behind_ns = stamp->sequence > o->exempt ? measure_lead_ns(true_ns, stamp->carried_ns) : 0;
    o->highest_compared = stamp->sequence;
    o->compared += stamp->sequence > o->exempt;
    o->is_displaced |=
        !tc_nodeset_empty(&wrong) && tc_bound_of(&o->env->protocol_env, &wrong, stamp->sequence) != TC_BOUND_WITHIN;
    if (ahead_ns > get_tolerance_ns(o))
        report_breach(o, node, stamp, AHEAD, ahead_ns);
    else if (behind_ns > get_tolerance_ns(o) + tc_since_ns(stamp->seen_ns, earliest_ns))
        report_breach(o, node, stamp, BEHIND, behind_ns);
    else
        o->is_displaced = false;
}

static void judge_time(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct stamp stamp = {observation->clock.sequence, observation->clock.carried_ns, observation->time_ns};
    struct stamp *last = &o->last[observation->node];
    if (last->carried_ns != 0 && stamp.sequence <= last->sequence)
        return;
    o->has_times = true;
    mark_decision(o, stamp.sequence, stamp.seen_ns);
    if (last->carried_ns != 0 && stamp.carried_ns < last->carried_ns)
        report_breach(o, observation->node, &stamp, WENT_BACK, measure_lead_ns(last->carried_ns, stamp.carried_ns));
    compare_with_clock(o, observation->node, &stamp, observation->clock.true_ns);
    *last = stamp;
}

static void block_time_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    o->has_attack_begun |= observation->kind == TC_OBS_PHASE && observation->phase.phase >= TC_RUN_DURING;
    if (observation->kind == TC_OBS_PHASE || observation->node >= TC_REPLICAS_MAX)
        return;
    if (observation->kind == TC_OBS_CLOCK && observation->clock.carried_ns == 0)
        o->wrong_until_ns[observation->node] = observation->clock.is_wrong ? TC_NEVER_NS : observation->time_ns;
    else if (!tc_oracle_believes(o->env, observation->node))
        return;
    else if (observation->kind == TC_OBS_CLOCK)
        judge_time(o, observation);
    else
        mark_decision(o, observation->executed.sequence, observation->time_ns);
}

/* Too few decisions were made to judge one. */
static bool block_time_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns,
                                  uint64_t asked_ns)
{
    return o->has_times && o->compared == 0 && now_ns - asked_ns < tc_pace_bound_ns(o->env->pace, o->env);
}

static void block_time_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "times of decisions");
    if (o->compared == 0) {
        tc_oracle_not_judged(result, o->has_times ? "only the first decisions were seen, whose times may be old"
                                                  : "no decision had a time: CometBFT needs its RPC for that, and a "
                                                    "protocol file needs the number `time` in the result of `decided`");
        result->foreign = !o->has_times;
        return;
    }
    snprintf(result->reason, sizeof result->reason, "%s times of decisions in order and near the true time",
             tc_say_number(o->compared).text);
}

const struct tc_oracle_class tc_oracle_block_time = {
    .name = "block-time",
    .summary = "the time of decisions never goes back, and stays near the correct clocks",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_CLOCK) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_PHASE),
    .size = sizeof(struct tc_oracle),
    .observe = block_time_observe,
    .needs_time = block_time_needs_time,
    .finish = block_time_finish,
};
