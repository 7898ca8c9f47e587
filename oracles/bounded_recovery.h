/* The state of the oracle bounded-recovery, for bounded_recovery.c (the clock) and bounded_recovery_end.c (the
 * result). */
#ifndef TC_BOUNDED_RECOVERY_H
#define TC_BOUNDED_RECOVERY_H

#include "oracles/facts/pace.h"
#include "oracles/facts/work.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_work *work;
    uint64_t clock_ns;    /* run time at which the present wait began */
    uint64_t given_up_ns; /* length of the last wait if its client gave up, else 0: the next wait begins with it */
    uint64_t bound_ns;    /* bound of the present wait */
    uint64_t miss;        /* the id of a wait that was reported and still goes on; 0: none */
    uint64_t own_ns;      /* the protocol's own bound, without the allowance for a slow machine */
    uint64_t decided_sequence, decisions, last_decision_ns;
    uint64_t top_sequence;      /* that a correct replica has executed, even one that was cut off */
    uint64_t after_sequence;    /* `top_sequence` when the attack ended */
    uint64_t stalled_decisions; /* `decisions` at the latest stall that tc_pace.stall_ns has counted */
    struct tc_nodeset liveness;
    /* nodes that were faulty since the clock started; a further fault of theirs does not restart it */
    struct tc_nodeset excused;
    uint64_t attack_ns, first_after_attack_ns;
    uint64_t longest_ns; /* longest wait that was judged */
    /* without a decision while requests were pending, judged or not: start, and longest */
    uint64_t gap_ns, longest_gap_ns;
    uint64_t seen_ns, unjudged_ns; /* accounted up to; time with more than f faulty since the attack began */
    uint64_t cut_off_ns;           /* time in which all waiting clients were cut off */
    uint64_t within_ns;            /* when the number of faulty nodes last fell to f */
    /* longest time without a decision with at most f faulty, if over three times the own bound; else 0 */
    uint64_t restless_ns;
    uint64_t beyond_ns;           /* when more than f nodes became faulty */
    uint64_t longest_unjudged_ns; /* longest part of a wait with more than f faulty */
    uint64_t judged_decisions;    /* since the attack began, with at most f faulty */
    uint64_t end_ns;
    uint64_t active_ns;        /* last time at which the attack could cause faults; 0: there is no attack */
    uint64_t after_ns;         /* when the phase after the attack began; TC_NEVER_NS: not yet */
    struct tc_nodeset lasting; /* nodes that have been faulty since lasting_ns without a break */
    uint64_t lasting_ns;
    /* A wait with the same faulty replicas that took most of the attack, and that only the attack's end resolved: its
     * length (0: there was none), its bound, and these replicas. */
    uint64_t stall_ns, stall_bound_ns;
    struct tc_nodeset stalled_by;
    uint64_t abandoned_ns; /* length of a standstill at the end of the load, if nothing was decided since; else 0 */
    uint64_t survived_ns;  /* longest wait during the attack that ended with a decision */
    bool beyond;           /* more than f nodes are faulty or unreachable, as of the last observation */
    bool reported, ended, standstill, cut_short;
    /* at the end, links that the attack had cut were still down, and no decision was possible without them */
    bool away;
};

static inline bool is_due(const struct tc_oracle *o)
{
    return tc_work_state(o->work) == TC_WORK_DUE;
}

/* The bound of the present wait, with its error. */
static inline uint64_t get_limit_ns(const struct tc_oracle *o)
{
    return tc_pace_limit_ns(o->env->pace, o->env, o->bound_ns ? o->bound_ns : tc_pace_bound_ns(o->env->pace, o->env));
}

/* True also where the bound is not known: the judge then reports that with the finding. */
static inline bool is_within_bound(const struct tc_oracle *o, const struct tc_nodeset *set)
{
    return tc_bound_of(&o->env->protocol_env, set, TC_SEQUENCE_LATEST) != TC_BOUND_BEYOND;
}

static inline bool is_judged(const struct tc_oracle *o)
{
    return is_within_bound(o, &o->env->faults->liveness);
}

/* Decisions or pending requests are read from messages, and not all messages are seen. */
static inline bool is_wire_hidden(const struct tc_oracle *o)
{
    return (!o->env->all_executions ||
            (!o->env->has_client_history && !tc_protocol_expects_decisions(o->env->protocol))) &&
           (!o->env->has_messages || !o->env->links_complete);
}

/* True if the present wait is most of the time since the attack began, whatever the protocol's bound is: such a run
 * does not show that the cluster recovers. */
static inline bool is_most_of_attack(const struct tc_oracle *o, uint64_t now_ns)
{
    const uint64_t since_ns = o->clock_ns > o->attack_ns ? o->clock_ns : o->attack_ns;
    return o->attack_ns != TC_NEVER_NS && now_ns > o->attack_ns && now_ns - since_ns > (now_ns - o->attack_ns) / 2;
}

/* The reason why the oracle cannot judge, or NULL. */
static inline const char *find_missing_source(const struct tc_oracle *o)
{
    if (o->env->protocol->hides_decisions && o->env->protocol->is_undecoded)
        return "decisions are not seen: 'turncoat init' writes a protocol file with decided = log(…)";
    if (o->env->protocol->hides_decisions)
        return "decisions are not seen: add decided = log(…) to the protocol file";
    if (!o->env->has_client_history && !o->env->has_messages && !tc_protocol_expects_decisions(o->env->protocol))
        return "the clients' pending requests are not known";
    if (!o->env->has_executions && !o->env->has_messages)
        return "decisions are not seen";
    if (!o->env->has_client_history && !tc_work_has_occurred(o->work) &&
        !tc_protocol_expects_decisions(o->env->protocol))
        return "no client's history is known, and no request was seen on the wire";
    if (!is_wire_hidden(o))
        return NULL;
    return o->env->has_messages ? "traffic bypasses the proxy" : "the decisions of some replicas are not seen";
}

/* True if so long a time without a decision is far beyond the timers and the cluster's pace. */
static inline bool is_standstill(const struct tc_oracle *o, uint64_t waited_ns)
{
    return waited_ns > 2 * tc_pace_timeout_ns(o->env->pace, o->env) &&
           waited_ns / TC_PACE_WAITS > o->env->pace->calm_ns;
}

/* True if a decision may be due, but nothing shows it. */
static inline bool is_work_unknown(const struct tc_oracle *o)
{
    if (o->env->has_claims && find_missing_source(o))
        return o->decisions > 0 && !tc_work_has_load_ended(o->work);
    return tc_work_state(o->work) == TC_WORK_UNKNOWN;
}

static inline bool has_work(const struct tc_oracle *o)
{
    return is_due(o) || is_work_unknown(o);
}

/* Judges the wait that is open at the end of the run; later calls do nothing. */
void tc_recovery_conclude(struct tc_oracle *o, uint64_t now_ns);

/* As in struct tc_oracle_class. */
void tc_recovery_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result);
bool tc_recovery_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns);

#endif
