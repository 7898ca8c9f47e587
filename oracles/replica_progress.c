/* Each correct replica goes on deciding and voting while the others do.
 *
 * A replica has two tracks, for decisions and for votes. A track counts the steps that the others have taken since the
 * replica's last one. Its clock runs while the attack causes no faults, at most f replicas are faulty, and this one is
 * not among them. A breach needs several steps of the others, and the bound.
 *
 * A replica owes nothing if it lost messages that its protocol never sends again. If it was faulty or lost messages, it
 * owes nothing before the protocol's next checkpoint, for which the run waits, or once the others have no more work. It
 * owes no vote without voting power, while it asks for a later view than the others vote in, or while it catches up. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"

#define STEPS_MIN   5                   /* of the others; a replica may end fewer behind without a fault */
#define LAG_NS      UINT64_C(250000000) /* a log or a query may be this much later than another */
#define DOWN_FACTOR 3                   /* times a replica's time down: its peers' back-off before they dial again */

enum duty { DECIDING, VOTING, DUTY_COUNT };

struct track {
    uint64_t place, view;     /* of its last step: sequence number (or view, where votes have none), and view */
    uint64_t own_ns;          /* time of that step */
    uint64_t steps, since_ns; /* of the others since then, and the time of the first */
    uint64_t trigger_ns;      /* first checkpoint beyond `place` since it was disturbed; 0: none */
    bool has_stepped, is_reported;
    bool is_disturbed, has_lost; /* since it was last level with the others */
};

struct replica {
    struct track tracks[DUTY_COUNT];
    uint64_t disturbed_ns;     /* last time at which it was faulty or lost messages */
    uint64_t up_ns, start_ns;  /* first start of its process; time from then to its first step */
    uint64_t exit_ns, down_ns; /* last exit; time from then to its restart */
    uint64_t proposed, voted;  /* 1 + place of its last proposal, and of its foremost vote */
    uint64_t proposed_view;
    bool is_cut, is_heard; /* it is cut off now; a message of its own has been on a link since */
    bool was_isolated;     /* since its last vote, a cut has ended during which it was not heard */
    uint64_t asked_view;   /* highest view that it has asked for */
    uint64_t unknown_ns;   /* time of its last message that no row describes */
};

/* The foremost of the correct replicas. */
struct front {
    uint64_t place, step_ns;
    uint64_t recent, old, recent_ns; /* `place` at recent_ns, and at least one lag before that */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct replica replicas[TC_REPLICAS_MAX];
    struct front fronts[DUTY_COUNT];
    struct tc_faults faults; /* in force until the present observation */
    uint64_t view;           /* of the foremost vote */
    uint64_t busy_ns;        /* last time at which the attack was active, or more than f were faulty */
    uint64_t proposals;      /* in a row, of `proposer` */
    uint32_t proposer;
    uint64_t leader_votes; /* places at which a replica voted beside its own proposal */
    uint64_t end_ns;       /* 0: the run goes on */
    bool has_checkpoints, has_view_changes;
};

/* What a track amounts to, from best to worst. */
enum standing { FOLLOWS, FAULTY, LOST, NO_WORK, LATER_VIEW, LAGS, UNSETTLED, UNEXPLAINED, STUCK };

static uint32_t count_replicas(const struct tc_oracle *o)
{
    return o->env->protocol_env.cluster->n;
}

static bool replica_progress_init(struct tc_oracle *o)
{
    const struct tc_protocol *protocol = o->env->protocol;
    o->has_checkpoints = o->env->checkpoint_interval > 0;
    o->has_view_changes = protocol->views_restart;
    for (size_t i = 0; i < protocol->row_count; i++) {
        o->has_checkpoints |= protocol->rows[i].kind == TC_KIND_CHECKPOINT;
        o->has_view_changes |= protocol->rows[i].kind == TC_KIND_VIEW_CHANGE;
    }
    return true;
}

static bool is_busy(const struct tc_oracle *o)
{
    return o->faults.active ||
           tc_bound_of(&o->env->protocol_env, &o->faults.liveness, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND;
}

static bool is_disturbed(const struct tc_oracle *o, uint32_t node)
{
    return tc_nodeset_has(&o->faults.liveness, node) || tc_nodeset_has(&o->faults.missing, node);
}

/* Where powers are not known, a replica without a key of its own is a full node. */
static bool has_power(const struct tc_oracle *o, uint32_t node)
{
    const struct tc_protocol_env *env = &o->env->protocol_env;
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, o->fronts[VOTING].place) : NULL;
    uint64_t total = 0;
    if (env->powers)
        return set ? set->of[node] > 0 : o->replicas[node].tracks[VOTING].has_stepped;
    for (uint32_t i = 0; i < env->cluster->n; i++)
        total |= env->cluster->powers[i];
    return total == 0 || env->cluster->powers[node] > 0;
}

static uint64_t get_bound_ns(const struct tc_oracle *o, const struct replica *r)
{
    const uint64_t restart_ns = r->down_ns && r->tracks[DECIDING].has_lost ? r->start_ns + DOWN_FACTOR * r->down_ns : 0;
    const uint64_t bound_ns = tc_pace_single_bound_ns(o->env->pace, o->env);
    return bound_ns < TC_NEVER_NS - restart_ns ? bound_ns + restart_ns : bound_ns;
}

static uint64_t get_clock_ns(const struct tc_oracle *o, const struct replica *r, const struct track *t)
{
    return tc_later_ns(tc_later_ns(t->since_ns, t->trigger_ns), tc_later_ns(r->disturbed_ns, o->busy_ns));
}

/* True if the others still take steps. */
static bool is_moving(const struct tc_oracle *o, enum duty duty, uint64_t now_ns)
{
    const uint64_t most_ns = 2 * tc_pace_timeout_ns(o->env->pace, o->env) + tc_pace_pause_ns(o->env->pace, o->env);
    return tc_since_ns(now_ns, o->fronts[duty].step_ns) <= most_ns;
}

static bool is_far_behind(const struct tc_oracle *o, const struct track *t, uint64_t now_ns)
{
    return t->steps >= STEPS_MIN &&
           tc_since_ns(now_ns, t->since_ns) > 2 * LAG_NS + tc_pace_timeout_ns(o->env->pace, o->env);
}

static bool waits_in_later_view(const struct tc_oracle *o, const struct replica *r)
{
    return !o->env->protocol->views_restart && r->asked_view > o->view;
}

/* True if what the replica did may be hidden: it asks for a view in messages that no row describes, or its decisions
 * are no longer reported while it votes. */
static bool may_be_hidden(const struct tc_oracle *o, const struct replica *r, enum duty duty)
{
    const struct track *votes = &r->tracks[VOTING];
    if (duty == DECIDING)
        return !o->env->all_executions && (!votes->has_stepped || votes->steps < STEPS_MIN);
    if (!votes->has_stepped)
        return true;
    /* Where it was cut off, its request for a later view may never have been on the wire. */
    return o->has_view_changes ? o->env->protocol->hides_views && !o->env->protocol->views_restart && r->was_isolated
                               : r->unknown_ns > votes->own_ns;
}

/* The standing of a track with steps of the others, of a replica that owes them once the attack is over. */
static enum standing weigh_wait(const struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    const struct track *t = &r->tracks[duty];
    const uint64_t bound_ns = get_bound_ns(o, r), clock_ns = get_clock_ns(o, r, t);
    const bool is_held = is_busy(o) || is_disturbed(o, node), is_alone = waits_in_later_view(o, r);
    const uint64_t waited_ns = is_held ? 0 : tc_since_ns(now_ns, clock_ns);
    const bool needs_help = t->is_disturbed || is_alone;
    if (!is_moving(o, duty, now_ns) && (needs_help || t->steps < STEPS_MIN))
        return t->steps < STEPS_MIN ? FOLLOWS : NO_WORK;
    if (is_alone && duty == VOTING)
        return LATER_VIEW;
    const bool is_due = !needs_help || ((!o->has_checkpoints || t->trigger_ns) &&
                                        tc_since_ns(o->fronts[duty].step_ns, clock_ns) > bound_ns);
    if (is_due && waited_ns > bound_ns && t->steps >= STEPS_MIN)
        return may_be_hidden(o, r, duty) ? UNEXPLAINED : STUCK;
    if (is_far_behind(o, t, now_ns))
        return UNSETTLED;
    return tc_since_ns(now_ns, t->since_ns) > LAG_NS || t->own_ns < r->disturbed_ns ? LAGS : FOLLOWS;
}

static enum standing weigh_track(const struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    const struct tc_oracle_env *env = o->env;
    const struct track *t = &o->replicas[node].tracks[duty];
    const bool is_seen = duty == DECIDING ? t->has_stepped : env->links_complete && has_power(o, node);
    const bool may_return =
        o->faults.active || o->faults.away || o->faults.is_settling || tc_nodeset_has(&o->faults.down, node);
    if (t->steps == 0 || !is_seen || !tc_oracle_judges(env, node))
        return FOLLOWS;
    if (t->is_reported)
        return STUCK;
    enum standing standing = weigh_wait(o, node, duty, now_ns);
    if (standing == FOLLOWS)
        return FOLLOWS;
    if (t->has_lost && (env->protocol->loss == TC_LOSS_FINAL || env->protocol_env.cluster->loses_for_good))
        return standing == LAGS ? FOLLOWS : LOST;
    if (!may_return && (tc_nodeset_has(&o->faults.liveness, node) || is_busy(o)))
        return standing == LAGS ? FOLLOWS : FAULTY;
    return standing;
}

/* "replica 3 has not decided since sequence 7, while the others reached sequence 38" */
static void describe_track(const struct tc_oracle *o, uint32_t node, enum duty duty, struct tc_text *t)
{
    const struct track *track = &o->replicas[node].tracks[duty];
    const char *verb = duty == DECIDING ? "decided" : "voted";
    tc_text_who(t, node);
    if (track->has_stepped) {
        tc_text_add(t, " has not %s since ", verb);
        tc_text_sequence(t, o->env->protocol, track->place);
    } else {
        tc_text_add(t, " has never %s", verb);
    }
    tc_text_add(t, ", while the others reached ");
    tc_text_sequence(t, o->env->protocol, o->fronts[duty].place);
}

static void report_stuck(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct track *track = &r->tracks[duty];
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_replica_progress, now_ns);
    tc_finding_set_cause(&f, duty == DECIDING ? "not-deciding" : "not-voting");
    tc_nodeset_add(&f.suspects, node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    describe_track(o, node, duty, &t);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it was neither faulty nor cut off for the last ");
    tc_text_duration(&t, now_ns - get_clock_ns(o, r, track));
    tc_text_add(&t, " (bound ");
    tc_text_duration(&t, get_bound_ns(o, r));
    tc_text_add(&t, ")%s", track->trigger_ns ? ", since a checkpoint beyond its place" : "");
    if (track->has_lost)
        tc_text_add(&t, "; it had lost messages, which its protocol sends again (loss = \"final\" says otherwise)");
    t = tc_finding_fact(&f, track->own_ns, (uint16_t)node);
    tc_text_add(&t, "its last %s", duty == DECIDING ? "decision" : "vote");
    r->tracks[DECIDING].is_reported |= r->tracks[DECIDING].steps >= STEPS_MIN;
    r->tracks[VOTING].is_reported |= r->tracks[VOTING].steps >= STEPS_MIN;
    o->env->report(o->env->judge, &f);
}

static void check_track(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    const struct track *t = &o->replicas[node].tracks[duty];
    if (t->steps >= STEPS_MIN && !t->is_reported && tc_since_ns(now_ns, t->since_ns) > LAG_NS &&
        weigh_track(o, node, duty, now_ns) == STUCK)
        report_stuck(o, node, duty, now_ns);
}

/* ---- observations ---- */

/* A correct replica made a checkpoint at this place; TC_NEVER_NS: at an unknown one. */
static void record_checkpoint(struct tc_oracle *o, uint64_t place, uint64_t now_ns)
{
    for (uint32_t node = 0; node < count_replicas(o) && !is_busy(o); node++)
        for (int duty = 0; duty < DUTY_COUNT; duty++) {
            struct track *t = &o->replicas[node].tracks[duty];
            const bool needs_help = t->is_disturbed || waits_in_later_view(o, &o->replicas[node]);
            if (needs_help && !t->trigger_ns && place > t->place && !is_disturbed(o, node))
                t->trigger_ns = now_ns;
        }
}

static void advance_front(struct tc_oracle *o, uint32_t leader, enum duty duty, uint64_t place, uint64_t now_ns)
{
    struct front *front = &o->fronts[duty];
    const uint32_t interval = o->env->checkpoint_interval;
    if (tc_since_ns(now_ns, front->recent_ns) >= LAG_NS) {
        front->old = front->recent;
        front->recent = front->place;
        front->recent_ns = now_ns;
    }
    if (interval && place / interval > front->place / interval)
        record_checkpoint(o, place / interval * interval, now_ns);
    front->place = place;
    front->step_ns = now_ns;
    for (uint32_t node = 0; node < count_replicas(o); node++) {
        struct track *t = &o->replicas[node].tracks[duty];
        if (node == leader)
            continue;
        if (t->steps++ == 0)
            t->since_ns = now_ns;
        check_track(o, node, duty, now_ns);
    }
}

static void record_step(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t place, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct track *t = &r->tracks[duty];
    const bool is_level = place >= o->fronts[duty].old;
    r->was_isolated &= duty != VOTING;
    if (!r->start_ns && r->up_ns)
        r->start_ns = tc_since_ns(now_ns, r->up_ns);
    t->place = place;
    t->own_ns = now_ns;
    t->steps = t->trigger_ns = 0;
    t->has_stepped = true;
    t->is_reported = false;
    if (is_level && !is_disturbed(o, node))
        t->is_disturbed = t->has_lost = false;
    if (duty == DECIDING && !is_level && r->tracks[VOTING].steps > 0) /* it catches up */
        r->tracks[VOTING].since_ns = now_ns;
}

static void record_execution(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint64_t sequence = observation->executed.sequence;
    const uint16_t node = observation->node;
    if (!tc_oracle_judges(o->env, node))
        return;
    const struct track *t = &o->replicas[node].tracks[DECIDING];
    if (!t->has_stepped || sequence != t->place) /* after a restart it may begin anew */
        record_step(o, node, DECIDING, sequence, observation->time_ns);
    if (sequence > o->fronts[DECIDING].place && observation->executed.origin == TC_EXEC_EXECUTED)
        advance_front(o, node, DECIDING, sequence, observation->time_ns);
}

/* Many leaders send no vote, unless the run shows otherwise. Then a proposal makes up for two steps of the others: a
 * leader that stays owes nothing, and one that takes turns owes its other votes. True if it makes up for all. */
static bool record_proposal(struct tc_oracle *o, uint32_t node, uint64_t place, uint64_t view)
{
    struct replica *r = &o->replicas[node];
    struct track *t = &r->tracks[VOTING];
    if (place < r->proposed && view <= r->proposed_view)
        return false;
    r->proposed = place + 1;
    r->proposed_view = view;
    o->proposals = o->proposer == node ? o->proposals + 1 : 1;
    o->proposer = node;
    if (o->leader_votes >= STEPS_MIN)
        return false;
    t->steps -= t->steps < 2 ? t->steps : 2;
    return t->steps == 0 || o->proposals >= STEPS_MIN;
}

static void record_vote(struct tc_oracle *o, uint32_t node, const struct tc_statement *s, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct track *t = &r->tracks[VOTING];
    const uint64_t place = s->has_sequence ? s->sequence : s->view, view = s->has_view ? s->view : 0;
    if (s->kind == TC_KIND_PROPOSE) {
        if (!record_proposal(o, node, place, view))
            return;
    } else if (place < r->proposed && view == r->proposed_view && place >= r->voted) {
        o->leader_votes++;
    }
    /* Also behind its own proposal: votes may count in larger units than proposals, such as epochs. */
    const bool is_new_vote = s->kind == TC_KIND_VOTE && place >= r->voted;
    if (is_new_vote)
        r->voted = place + 1;
    if (!t->has_stepped || is_new_vote || place > t->place || view > t->view) {
        record_step(o, node, VOTING, tc_later_ns(place, t->place), now_ns);
        t->view = view;
    }
    if (s->kind != TC_KIND_VOTE)
        return;
    o->view = tc_later_ns(o->view, view);
    if (place > o->fronts[VOTING].place)
        advance_front(o, node, VOTING, place, now_ns);
}

static void record_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statement_count > 0 ? m->statements : NULL;
    const uint32_t node = s && s->signer != TC_NODE_NONE ? s->signer : m->from;
    if (!observation->message.sent || m->touched || !tc_oracle_judges(o->env, node) || m->to >= TC_CLIENT_FIRST)
        return;
    struct replica *r = &o->replicas[node];
    r->is_heard |= node == m->from;
    if (s && s->has_view && (s->kind == TC_KIND_OTHER || s->kind == TC_KIND_SYNC) && o->env->protocol->hides_views)
        r->asked_view = tc_later_ns(r->asked_view, s->view);
    if (!s || s->kind == TC_KIND_OTHER)
        r->unknown_ns = observation->time_ns;
    else if ((s->kind == TC_KIND_VOTE || s->kind == TC_KIND_PROPOSE) && (s->has_sequence || s->has_view))
        record_vote(o, node, s, observation->time_ns);
    else if (s->kind == TC_KIND_VIEW_CHANGE)
        r->asked_view = tc_later_ns(r->asked_view, s->has_view ? s->view : o->view + 1);
    else if (s->kind == TC_KIND_CHECKPOINT)
        record_checkpoint(o, s->has_sequence ? s->sequence : TC_NEVER_NS, observation->time_ns);
}

/* Called with the faults that were in force until now, and again with the new ones. */
static void record_faults(struct tc_oracle *o, uint64_t now_ns)
{
    if (is_busy(o))
        o->busy_ns = now_ns;
    for (uint32_t node = 0; node < count_replicas(o); node++) {
        struct replica *r = &o->replicas[node];
        const bool is_cut = tc_nodeset_has(&o->faults.liveness, node) && tc_nodeset_has(&o->faults.missing, node);
        r->was_isolated |= r->is_cut && !is_cut && !r->is_heard;
        r->is_heard &= r->is_cut;
        r->is_cut = is_cut;
        for (int duty = 0; duty < DUTY_COUNT && is_disturbed(o, node); duty++) {
            struct track *t = &r->tracks[duty];
            r->disturbed_ns = now_ns;
            t->trigger_ns = 0;
            if (!t->is_disturbed && is_far_behind(o, t, now_ns)) /* the fault does not explain it */
                continue;
            t->is_disturbed = true;
            t->has_lost |= tc_nodeset_has(&o->faults.missing, node);
        }
    }
}

static void record_process(struct replica *r, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_NODE_EXIT)
        r->exit_ns = observation->time_ns;
    else if (r->exit_ns)
        r->down_ns = 1 + tc_since_ns(observation->time_ns, r->exit_ns);
    else
        r->up_ns = observation->time_ns;
}

static void replica_progress_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    const bool is_replica = observation->node < count_replicas(o);
    if (!o->env->has_claims || o->end_ns)
        return;
    if (observation->kind == TC_OBS_MESSAGE) {
        record_message(o, observation);
    } else if (observation->kind == TC_OBS_EXECUTED) {
        record_execution(o, observation);
    } else if (observation->kind == TC_OBS_FAULTS) {
        record_faults(o, observation->time_ns);
        o->faults = observation->faults;
        record_faults(o, observation->time_ns);
    } else if (observation->kind == TC_OBS_PHASE) {
        o->end_ns = observation->phase.phase == TC_RUN_ENDED ? observation->time_ns : 0;
    } else if (is_replica && observation->kind == TC_OBS_VIEW) {
        struct replica *r = &o->replicas[observation->node];
        r->asked_view = tc_later_ns(r->asked_view, observation->view.view);
    } else if (is_replica) {
        record_process(&o->replicas[observation->node], observation);
    }
}

/* ---- the end ---- */

static bool replica_progress_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns,
                                        uint64_t asked_ns)
{
    for (uint32_t node = 0; phase == TC_RUN_AFTER && o->env->has_claims && node < count_replicas(o); node++)
        for (enum duty duty = 0; duty < DUTY_COUNT; duty++) {
            const enum standing standing = weigh_track(o, node, duty, now_ns);
            if (standing == UNSETTLED || (standing == LAGS && o->replicas[node].tracks[duty].own_ns < asked_ns))
                return true;
        }
    return false;
}

static void describe_open(const struct tc_oracle *o, uint32_t node, enum duty duty, enum standing standing,
                          struct tc_text *t)
{
    describe_track(o, node, duty, t);
    const struct track *track = &o->replicas[node].tracks[duty];
    if (standing == UNSETTLED && o->has_checkpoints && track->is_disturbed && !track->trigger_ns)
        tc_text_add(t, ", and the run ended before the checkpoint that lets it catch up%s", o->env->wait_advice);
    else if (standing == UNSETTLED)
        tc_text_add(t, ", and the run ended before its bound%s", o->env->wait_advice);
    else if (duty == DECIDING)
        tc_text_add(t, "; but its decisions may only be unreported");
    else if (!o->replicas[node].tracks[VOTING].has_stepped)
        tc_text_add(t, "; if it is not meant to, give it the power 0 in the cluster file: powers = { … }");
    else
        tc_text_add(t, "; it may be waiting in a later view: in the protocol file, %s",
                    o->has_view_changes ? "give `view` to the rows of its other messages"
                                        : "add a row view_change { … }");
}

static void describe_shown(const struct tc_oracle *o, const struct tc_nodeset excused[], struct tc_text *t)
{
    static const char *const excuses[] = {[FAULTY] = "faulty",
                                          [LOST] = "lost messages that are never sent again",
                                          [NO_WORK] = "behind, and the others have no work",
                                          [LATER_VIEW] = "in a later view"};
    const bool decides = o->fronts[DECIDING].step_ns > 0,
               votes = o->fronts[VOTING].step_ns > 0 && o->env->links_complete;
    tc_text_add(t, "no correct replica fell behind in %s%s%s", decides ? "deciding" : "",
                decides && votes ? " or " : "", votes ? "voting" : "");
    for (int standing = FAULTY; standing <= LATER_VIEW; standing++) {
        if (tc_nodeset_empty(&excused[standing]))
            continue;
        tc_text_add(t, "; not owed by ");
        tc_text_whos(t, &excused[standing]);
        tc_text_add(t, " (%s)", excuses[standing]);
    }
}

static void replica_progress_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    struct tc_nodeset excused[STUCK + 1] = {0};
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    now_ns = o->end_ns ? o->end_ns : now_ns;
    result->status = TC_HOLDS;
    result->compared = tc_group_size(o->env->protocol_env.cluster);
    snprintf(result->unit, sizeof result->unit, "replicas");
    result->foreign = !o->env->has_claims;
    if (!o->fronts[DECIDING].step_ns && (!o->fronts[VOTING].step_ns || !o->env->links_complete)) {
        tc_oracle_not_judged(result, o->env->has_claims ? "neither decisions nor votes of single replicas were seen"
                                                        : "it is not known which replicas lost messages");
        return;
    }
    for (uint32_t node = 0; node < count_replicas(o); node++)
        for (enum duty duty = 0; duty < DUTY_COUNT; duty++) {
            check_track(o, node, duty, now_ns);
            const enum standing standing = weigh_track(o, node, duty, now_ns);
            tc_nodeset_add(&excused[standing], node);
            if ((standing == UNSETTLED || standing == UNEXPLAINED) && !result->untested[0]) {
                struct tc_text open = tc_text_begin(result->untested, sizeof result->untested);
                describe_open(o, node, duty, standing, &open);
            }
        }
    if (result->untested[0]) {
        tc_oracle_not_judged(result, result->untested);
        return;
    }
    describe_shown(o, excused, &t);
    snprintf(result->shown, sizeof result->shown, "%.*s", (int)sizeof result->shown - 1, result->reason);
}

static uint32_t replica_progress_wants(const struct tc_oracle *o)
{
    return o->env->has_claims ? UINT32_MAX : 0;
}

const struct tc_oracle_class tc_oracle_replica_progress = {
    .name = "replica-progress",
    .summary = "each correct replica goes on deciding and voting while the others do",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_VIEW) |
                    TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_NODE_EXIT) | TC_OBS_BIT(TC_OBS_FAULTS) |
                    TC_OBS_BIT(TC_OBS_PHASE),
    .kinds = TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_VIEW_CHANGE) |
             TC_KIND_BIT(TC_KIND_CHECKPOINT) | TC_KIND_BIT(TC_KIND_SYNC) | TC_KIND_BIT(TC_KIND_OTHER),
    .size = sizeof(struct tc_oracle),
    .init = replica_progress_init,
    .wants = replica_progress_wants,
    .observe = replica_progress_observe,
    .finish = replica_progress_finish,
    .needs_time = replica_progress_needs_time,
};
