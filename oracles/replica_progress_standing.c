/* What the tracks of replica-progress amount to: whether a replica follows, has an excuse, or is stuck.
 *
 * A replica owes nothing if it lost messages that its protocol never sends again. If it was faulty or lost messages, it
 * owes nothing before the protocol's next checkpoint, for which the run waits, or once the others have no more work. It
 * owes no vote without voting power, while it asks for a later view than the others vote in, while it catches up, or
 * while a faulty leader attacks, since that leader can keep its proposals from the replica.
 *
 * 'turncoat help replica-progress' says when a replica breaks its claim, and when the claim stays open.
 *
 * No excuse renews itself. The excuse for a checkpoint needs a `checkpoint` message or a `checkpoint_interval`. After
 * the attack, the run waits for a lagging replica if its machine will be correct again within 30 s. */
#include "replica_progress.h"

#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/excuses.h"

/* What a track amounts to, from best to worst. */
enum standing { FOLLOWS, FAULTY, LOST, NO_WORK, LATER_VIEW, LAGS, TRAILS, OWES_PHASE, UNSETTLED, UNEXPLAINED, STUCK };

/* Where powers are not known, a replica without a key of its own is a full node. */
static bool has_power(const struct tc_oracle *o, uint32_t node)
{
    const struct tc_protocol_env *env = &o->env->protocol_env;
    const struct tc_statement foremost = {
        .has_sequence = true, .sequence = o->fronts[VOTING].place, .has_epoch = o->has_epochs, .epoch = o->epoch};
    const struct tc_power_set *set = env->powers ? tc_powers_of(env->powers, &foremost) : NULL;
    uint64_t total = 0;
    if (env->powers)
        return set ? set->of[node] > 0 : o->replicas[node].tracks[VOTING].has_stepped;
    for (uint32_t i = 0; i < env->cluster->n; i++)
        total |= env->cluster->powers[i];
    return total == 0 ? node < tc_cluster_voters(env->cluster) : env->cluster->powers[node] > 0;
}

static bool has_resigned(const struct tc_oracle *o, const struct replica *r)
{
    return tc_nodeset_has(&o->env->resigned, (uint32_t)(r - o->replicas)) && !r->tracks[DECIDING].has_stepped;
}

static uint64_t get_bound_ns(const struct tc_oracle *o, const struct replica *r)
{
    if (has_resigned(o, r))
        return tc_pace_timeout_ns(o->env->pace, o->env);
    const uint64_t restart_ns =
        (r->down_ns && r->tracks[DECIDING].has_lost ? r->start_ns + DOWN_FACTOR * r->down_ns : 0) +
        tc_progress_get_join_ns(o, r);
    const uint64_t bound_ns = tc_pace_single_bound_ns(o->env->pace, o->env);
    return bound_ns < TC_NEVER_NS - restart_ns ? bound_ns + restart_ns : bound_ns;
}

static uint64_t get_clock_ns(const struct tc_oracle *o, const struct replica *r, const struct track *t)
{
    const uint64_t excused_ns = t == &r->tracks[VOTING] ? tc_max(r->gained_ns, o->misled_ns) : 0;
    const uint64_t since_ns = tc_max(t->since_ns, excused_ns);
    return tc_max(tc_max(since_ns, t->trigger_ns), tc_max(r->disturbed_ns, o->busy_ns));
}

void tc_progress_count_step(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t gap_ns, uint64_t now_ns)
{
    struct track *t = &o->replicas[node].tracks[duty];
    const bool was_powerless = t->is_powerless;
    t->is_powerless = duty == VOTING && !has_power(o, node);
    if (was_powerless || t->is_powerless)
        t->since_ns = tc_min(get_clock_ns(o, &o->replicas[node], t) + gap_ns, now_ns);
    if (!t->is_powerless && t->steps++ == 0)
        t->since_ns = now_ns;
}

/* True if the others still take steps. */
static bool is_moving(const struct tc_oracle *o, enum duty duty, uint64_t now_ns)
{
    const uint64_t most_ns = 2 * tc_pace_timeout_ns(o->env->pace, o->env) + tc_pace_pause_ns(o->env->pace, o->env);
    return tc_since_ns(now_ns, o->fronts[duty].step_ns) <= most_ns;
}

/* True if what the replica did may be hidden: it asks for a view in messages that no row describes, or its decisions
 * are no longer reported while it votes. */
static bool may_be_hidden(const struct tc_oracle *o, const struct replica *r, enum duty duty)
{
    const struct track *votes = &r->tracks[VOTING];
    if (duty == DECIDING)
        return !o->env->all_executions && !tc_progress_is_idle(o, (uint32_t)(r - o->replicas)) &&
               (!votes->has_stepped || votes->steps < STEPS_MIN);
    if (!votes->has_stepped && !votes->is_joining)
        return true;
    /* Where it was cut off, its request for a later view may never have been on the wire. */
    return o->has_view_changes ? o->env->protocol->hides_views && !o->env->protocol->views_restart && r->was_isolated
                               : r->unknown_ns > votes->own_ns;
}

/* The standing of a track with steps of the others, of a replica that owes them. */
static enum standing weigh_wait(const struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    const struct track *t = &r->tracks[duty];
    const uint64_t bound_ns = get_bound_ns(o, r), clock_ns = get_clock_ns(o, r, t);
    const bool may_be_misled = duty == VOTING && o->faults.active && o->proposals == 0; /* no leader is known */
    const bool is_held = is_busy(o) || is_hindered(o, node) || may_be_misled;
    const uint64_t waited_ns = is_held ? 0 : tc_since_ns(now_ns, clock_ns);
    if (!is_moving(o, duty, now_ns) && (needs_help(o, r, t) || t->steps < STEPS_MIN))
        return t->steps < STEPS_MIN ? FOLLOWS : NO_WORK;
    if (waits_in_later_view(o, r) && duty == VOTING)
        return LATER_VIEW;
    const bool is_due = !needs_help(o, r, t) || ((!o->has_checkpoints || t->trigger_ns) &&
                                                 tc_since_ns(o->fronts[duty].step_ns, clock_ns) > bound_ns);
    if (is_due && waited_ns > tc_pace_limit_ns(o->env->pace, o->env, bound_ns) && t->steps >= STEPS_MIN)
        return may_be_hidden(o, r, duty) ? UNEXPLAINED : STUCK;
    if (is_far_behind(o, t, now_ns))
        return UNSETTLED;
    return tc_since_ns(now_ns, t->since_ns) > LAG_NS || t->own_ns < r->disturbed_ns ? LAGS : FOLLOWS;
}

bool tc_progress_are_votes_seen(const struct tc_oracle *o, uint32_t node)
{
    return o->env->links_complete && o->fronts[VOTING].step_ns > 0 && has_power(o, node);
}

/* True if the replica still takes steps, but those that the others took more than a bound ago; or if it has not become
 * level since a fault, and no votes can show that it takes part. */
static bool is_trailing(const struct tc_oracle *o, uint32_t node)
{
    const struct track *t = &o->replicas[node].tracks[DECIDING], *votes = &o->replicas[node].tracks[VOTING];
    const struct front *front = &o->fronts[DECIDING];
    if (!tc_progress_are_votes_seen(o, node))
        return tc_since_ns(t->is_disturbed ? front->old : front->overdue, t->place) >= STEPS_MIN;
    return tc_since_ns(front->overdue, t->place) >= STEPS_MIN && votes->place < o->fronts[VOTING].old;
}

/* True if the cluster has come to rest after a fault, and the replica lacks a decision of several others. One other
 * shows nothing: a leader that collects the votes may tell its last decision only with its next proposal. */
static bool is_stranded(const struct tc_oracle *o, uint32_t node, uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    uint32_t ahead = 0;
    if (is_moving(o, DECIDING, now_ns) || (!o->busy_ns && !needs_help(o, r, &r->tracks[DECIDING])))
        return false;
    for (uint32_t other = 0; other < count_replicas(o); other++)
        ahead += o->replicas[other].tracks[DECIDING].place > r->tracks[DECIDING].place;
    return ahead > 1;
}

/* True if the replica has exited by itself, and the end of the attack has not started it again within the bound. */
static bool is_gone(const struct tc_oracle *o, const struct replica *r, uint64_t now_ns)
{
    return r->has_left && !o->faults.active && tc_since_ns(now_ns, tc_max(r->exit_ns, o->busy_ns)) > get_bound_ns(o, r);
}

/* A replica that reports an error but keeps running has not refused to start: it hangs. */
static bool has_refused(const struct tc_oracle *o, uint32_t node)
{
    return tc_nodeset_has(&o->faults.down, node) && tc_excuses_has(o->env->excuses, node, TC_EXCUSE_REFUSED);
}

static bool owes_steps(const struct tc_oracle *o, uint32_t node)
{
    return tc_oracle_binds(o->env, node) && !has_refused(o, node) && !tc_nodeset_has(&o->env->seeds, node);
}

static bool is_loss_final(const struct tc_oracle *o)
{
    return tc_protocol_loss(o->env->protocol, o->env->protocol_env.cluster) == TC_LOSS_FINAL;
}

static bool lacks_snapshot(const struct replica *r)
{
    return r->tracks[DECIDING].is_joining && r->join.has_asked && !r->join.is_offered;
}

/* Corrects the standing of a track that is still joining. Only a level step shows that the replica has joined, and it
 * is not stuck if its peers have nothing to give it. */
static enum standing weigh_join(const struct tc_oracle *o, uint32_t node, enum duty duty, enum standing standing,
                                uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    const bool is_behind = r->tracks[DECIDING].is_joining && o->fronts[DECIDING].step_ns > 0;
    const uint64_t gained_ns = tc_max(r->gained_ns, tc_max(r->disturbed_ns, o->busy_ns));
    if (standing == FOLLOWS || standing == LAGS ||
        (standing == TRAILS && tc_since_ns(now_ns, gained_ns) <= get_bound_ns(o, r)))
        return is_moving(o, duty, now_ns) ? UNSETTLED : NO_WORK;
    if (lacks_snapshot(r) && !is_disturbed(o, node) &&
        tc_since_ns(now_ns, r->disturbed_ns) > tc_pace_single_bound_ns(o->env->pace, o->env) + SEARCH_NS)
        return UNEXPLAINED;
    if (standing == STUCK && r->tracks[DECIDING].is_joining && is_loss_final(o))
        return UNEXPLAINED;
    if (standing == STUCK && duty == VOTING && is_behind && r->tracks[DECIDING].steps >= STEPS_MIN)
        return UNEXPLAINED; /* the track of decisions reports it */
    return standing;
}

static enum standing weigh_track(const struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    const struct track *t = &o->replicas[node].tracks[duty];
    const bool is_awaited = (t->is_joining || tc_progress_is_idle(o, node)) && o->fronts[duty].step_ns > 0;
    const bool is_seen = duty == DECIDING ? t->has_stepped || is_awaited : tc_progress_are_votes_seen(o, node);
    const bool may_return =
        o->faults.active || o->faults.away || o->faults.is_settling || tc_nodeset_has(&o->faults.down, node);
    if (!is_seen || !owes_steps(o, node))
        return FOLLOWS;
    if (t->is_reported)
        return STUCK;
    enum standing standing = t->steps > 0 ? weigh_wait(o, node, duty, now_ns) : FOLLOWS;
    if (duty == DECIDING && (standing == FOLLOWS || standing == LAGS) && is_trailing(o, node))
        standing = TRAILS;
    if (duty == DECIDING && standing == FOLLOWS && is_stranded(o, node, now_ns))
        standing = NO_WORK;
    if (duty == VOTING && (standing == FOLLOWS || standing == LAGS) && tc_progress_find_debt(&o->replicas[node]))
        standing = waits_in_later_view(o, &o->replicas[node]) ? LATER_VIEW : OWES_PHASE;
    if (t->is_joining)
        standing = weigh_join(o, node, duty, standing, now_ns);
    if (standing == FOLLOWS)
        return FOLLOWS;
    if (is_gone(o, &o->replicas[node], now_ns))
        return UNEXPLAINED;
    if (t->has_lost && !t->is_joining && is_loss_final(o) && standing != LATER_VIEW)
        return standing == LAGS ? FOLLOWS : LOST;
    if (!may_return && (is_faulty(o, node) || is_busy(o)))
        return standing == LAGS ? FOLLOWS : FAULTY;
    return standing;
}

/* ---- the ledger ---- */

static bool has_excuse(const struct tc_oracle *o, uint32_t node, enum tc_excuse_kind kind, uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    const struct track *decisions = &r->tracks[DECIDING], *votes = &r->tracks[VOTING];
    switch (kind) {
    case TC_EXCUSE_FAULTY:
        return is_faulty(o, node);
    case TC_EXCUSE_LOST_FOR_GOOD:
        return is_loss_final(o) && (decisions->has_lost || (votes->has_lost && votes->steps > 0));
    case TC_EXCUSE_CHECKPOINT:
        return o->has_checkpoints && !is_hindered(o, node) && decisions->is_disturbed && !decisions->trigger_ns;
    case TC_EXCUSE_CATCHING_UP:
        return r->least_lag > 1 && tc_since_ns(now_ns, r->gained_ns) <= get_bound_ns(o, r);
    case TC_EXCUSE_LATER_VIEW:
        return waits_in_later_view(o, r);
    default:
        return false;
    }
}

/* The duties in which the replica has been behind for longer than the bound, as a set of enum tc_duty. */
static uint32_t find_overdue(const struct tc_oracle *o, uint32_t node, uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    uint32_t duties = 0;
    for (enum duty duty = 0; duty < DUTY_COUNT; duty++) {
        const struct track *t = &r->tracks[duty];
        if (t->has_stepped && !t->is_reported && t->steps >= STEPS_MIN &&
            tc_since_ns(now_ns, t->since_ns) > get_bound_ns(o, r))
            duties |= 1U << duty;
    }
    return duties;
}

void tc_progress_review(const struct tc_oracle *o, uint32_t node, uint64_t now_ns)
{
    if (!tc_group_counts(o->env->protocol_env.cluster, node))
        return;
    const bool is_bound = owes_steps(o, node);
    const uint32_t overdue = find_overdue(o, node, now_ns);
    for (enum tc_excuse_kind kind = TC_EXCUSE_FAULTY; kind <= TC_EXCUSE_LATER_VIEW; kind++) {
        if (!is_bound || !has_excuse(o, node, kind, now_ns)) {
            tc_excuses_end(o->env->excuses, node, kind, now_ns);
            continue;
        }
        tc_excuses_grant(o->env->excuses, node, kind, now_ns);
        if (overdue & tc_excuse_classes[kind].duties)
            tc_excuses_rely(o->env->excuses, node, kind);
    }
}

void tc_progress_end_silence(struct tc_oracle *o, uint32_t node, uint64_t view, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    const struct track *t = &r->tracks[VOTING];
    if (t->steps < STEPS_MIN || !t->has_stepped || weigh_track(o, node, VOTING, now_ns) != UNEXPLAINED)
        return;
    if (view > t->view) {
        tc_excuses_grant(o->env->excuses, node, TC_EXCUSE_LATER_VIEW, t->since_ns);
        tc_excuses_rely(o->env->excuses, node, TC_EXCUSE_LATER_VIEW);
    } else {
        r->silent_ns = tc_since_ns(now_ns, get_clock_ns(o, r, t));
    }
}

/* The excuses on which this standing rests, as a set of bits 1 << kind. */
static uint32_t find_grounds(const struct tc_oracle *o, uint32_t node, enum standing standing, uint64_t now_ns)
{
    uint32_t kinds = 0;
    if (standing == FAULTY)
        return 1U << TC_EXCUSE_FAULTY;
    if (standing == LOST)
        return 1U << TC_EXCUSE_LOST_FOR_GOOD;
    if (standing == NO_WORK)
        return 1U << TC_EXCUSE_NO_WORK;
    if (standing == LATER_VIEW)
        return 1U << TC_EXCUSE_LATER_VIEW;
    if (standing == UNSETTLED && has_excuse(o, node, TC_EXCUSE_CHECKPOINT, now_ns))
        kinds |= 1U << TC_EXCUSE_CHECKPOINT;
    if ((standing == UNSETTLED || standing == TRAILS) && has_excuse(o, node, TC_EXCUSE_CATCHING_UP, now_ns))
        kinds |= 1U << TC_EXCUSE_CATCHING_UP;
    return kinds;
}

/* At the end of the run only these excuses stay in force: the replica no longer needs the others. */
static void keep_excuses(const struct tc_oracle *o, uint32_t node, uint32_t kinds, uint64_t now_ns)
{
    const uint64_t idle_ns = tc_max(o->fronts[DECIDING].step_ns, o->fronts[VOTING].step_ns);
    for (enum tc_excuse_kind kind = TC_EXCUSE_FAULTY; kind <= TC_EXCUSE_LATER_VIEW; kind++)
        if (kinds >> kind & 1) {
            tc_excuses_grant(o->env->excuses, node, kind, kind == TC_EXCUSE_NO_WORK ? idle_ns : o->busy_ns);
            tc_excuses_rely(o->env->excuses, node, kind);
        } else {
            tc_excuses_end(o->env->excuses, node, kind, now_ns);
        }
}

/* ---- findings ---- */

/* "replica 3 has not decided since sequence 7, while the others reached sequence 38" */
static void describe_track(const struct tc_oracle *o, uint32_t node, enum duty duty, struct tc_text *t)
{
    const struct track *track = &o->replicas[node].tracks[duty];
    const char *verb = duty == DECIDING ? "decided" : "voted";
    if (track->is_joining) {
        tc_progress_describe_join(o, node, duty, t);
        return;
    }
    tc_text_add(t, "%s has %s %s", tc_say_who(node).text, track->has_stepped ? "not" : "never", verb);
    if (duty == VOTING && o->views_before > 0) { /* the places are no numbers that the user knows */
        tc_text_add(t, " in %" PRIu64 " views, up to epoch %" PRIu64, track->steps, o->epoch);
        return;
    }
    if (track->has_stepped)
        tc_text_add(t, " since %s", tc_say_sequence(o->env->protocol, track->place).text);
    tc_text_add(t, ", while the others reached %s", tc_say_sequence(o->env->protocol, o->fronts[duty].place).text);
}

static void report_stuck(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct track *track = &r->tracks[duty];
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_replica_progress, now_ns, "");
    if (track->is_joining)
        tc_finding_set_cause(&f, r->tracks[DECIDING].is_joining ? "not-joining" : "joined-not-voting");
    else if (!track->has_stepped)
        tc_finding_set_cause(&f, "never-decided");
    else
        tc_finding_set_cause(&f, duty == DECIDING ? "not-deciding" : "not-voting");
    tc_nodeset_add(&f.suspects, node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    describe_track(o, node, duty, &t);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it was neither faulty nor cut off for the last ");
    tc_text_add(&t, "%s", tc_say_duration(now_ns - get_clock_ns(o, r, track)).text);
    if (has_resigned(o, r)) {
        tc_text_add(&t, ", and says that it has given up");
    } else {
        tc_text_add(&t, " (bound %s)%s", tc_say_duration(get_bound_ns(o, r)).text,
                    track->trigger_ns ? ", since a checkpoint beyond its place" : "");
    }
    if (track->has_lost && !track->is_joining)
        tc_text_add(&t, "; it had lost messages, and must catch up with the help of the correct replicas");
    if (r->join.has_asked && !r->join.is_offered && !track->has_stepped)
        tc_text_add(&t, "; it asks for a snapshot, and no peer offers one");
    t = tc_finding_fact(&f, track->own_ns, (uint16_t)node);
    tc_text_add(&t, "its last %s", !track->has_stepped ? "start" : duty == DECIDING ? "decision" : "vote");
    r->tracks[DECIDING].is_reported |= r->tracks[DECIDING].steps >= STEPS_MIN;
    r->tracks[VOTING].is_reported |= r->tracks[VOTING].steps >= STEPS_MIN;
    /* The time to join is generous already, and following it up would take minutes. */
    if (tc_progress_get_join_ns(o, r) == 0)
        track->miss = tc_pace_follow(o->env->pace, o->env, get_clock_ns(o, r, track), get_bound_ns(o, r), &f);
    o->env->report(o->env->judge, &f);
}

void tc_progress_check(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns)
{
    const struct track *t = &o->replicas[node].tracks[duty];
    if (t->steps < STEPS_MIN || t->is_reported || (duty == VOTING && o->replicas[node].has_refused_often) ||
        tc_since_ns(now_ns, t->since_ns) <= LAG_NS)
        return;
    tc_progress_review(o, node, now_ns);
    if (weigh_track(o, node, duty, now_ns) == STUCK)
        report_stuck(o, node, duty, now_ns);
    o->was_overdue |= tc_oracle_binds(o->env, node) && find_overdue(o, node, now_ns) != 0;
}

void tc_progress_tick(struct tc_oracle *o, uint64_t now_ns)
{
    for (uint32_t node = 0; !o->end_ns && node < count_replicas(o); node++)
        for (enum duty duty = 0; duty < DUTY_COUNT; duty++)
            tc_progress_check(o, node, duty, now_ns);
}

/* ---- the end ---- */

/* True if more time may end an excuse that would leave the claim open. The run gives it one bound. */
static bool may_end_excuse(const struct tc_oracle *o, uint32_t node, enum standing standing, uint64_t now_ns,
                           uint64_t asked_ns)
{
    const struct phase_track *debt = standing == OWES_PHASE ? tc_progress_find_debt(&o->replicas[node]) : NULL;
    if (debt)
        return tc_since_ns(now_ns, debt->since_ns) <= get_bound_ns(o, &o->replicas[node]);
    if (standing == TRAILS)
        return has_excuse(o, node, TC_EXCUSE_CATCHING_UP, now_ns);
    return standing == NO_WORK && o->env->claims_liveness && !o->env->pace->is_done &&
           now_ns - asked_ns <= get_bound_ns(o, &o->replicas[node]);
}

/* Waiting for a replica that has exited can settle a claim, but shows no further finding. */
static bool is_worth_waiting(const struct tc_oracle *o, uint32_t node)
{
    return !o->env->is_past_finding || !o->replicas[node].has_left;
}

/* True if a replica is far behind although only traitors can have caused that. The attack goes on until the replica
 * decides or its bound is over, since the attack's end would do the replica's work. */
static bool is_left_behind(const struct tc_oracle *o, uint32_t node, uint64_t now_ns, uint64_t asked_ns)
{
    const struct replica *r = &o->replicas[node];
    const uint64_t limit_ns = tc_pace_limit_ns(o->env->pace, o->env, get_bound_ns(o, r));
    return o->faults.active && !is_busy(o) && !is_hindered(o, node) && r->tracks[DECIDING].own_ns < asked_ns &&
           (now_ns - asked_ns) / 2 <= limit_ns && weigh_track(o, node, DECIDING, now_ns) == UNSETTLED;
}

bool tc_progress_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns)
{
    for (uint32_t node = 0; phase == TC_RUN_DURING && node < count_replicas(o); node++)
        if (is_left_behind(o, node, now_ns, asked_ns))
            return true;
    for (uint32_t node = 0; phase == TC_RUN_AFTER && o->env->has_claims && node < count_replicas(o); node++)
        for (enum duty duty = 0; duty < DUTY_COUNT && is_worth_waiting(o, node); duty++) {
            const enum standing standing = weigh_track(o, node, duty, now_ns);
            if (standing == UNSETTLED || (standing == LAGS && o->replicas[node].tracks[duty].own_ns < asked_ns) ||
                may_end_excuse(o, node, standing, now_ns, asked_ns) || tc_progress_suspects_refusal(o, node, now_ns) ||
                (o->fronts[DECIDING].place < o->watched_place && is_moving(o, DECIDING, now_ns)))
                return true;
        }
    return false;
}

static const char *get_view_advice(const struct tc_oracle *o)
{
    return o->has_view_changes ? "add `view` to the entries of its other messages" : "add an entry view_change { … }";
}

static void describe_silence(const struct tc_oracle *o, uint32_t node, struct tc_text *t)
{
    tc_text_add(t, "%s did not vote for ", tc_say_who(node).text);
    tc_text_add(t, "%s, which is longer than its bound; it may have waited in a later view: in the protocol file, %s",
                tc_say_duration(o->replicas[node].silent_ns).text, get_view_advice(o));
}

static void describe_debt(const struct tc_oracle *o, uint32_t node, const struct phase_track *debt, struct tc_text *t)
{
    tc_text_add(t,
                "%s votes again after its fault, but in %" PRIu64
                " slots it has cast no %s vote that a quorum can use: its votes of that phase are missing, for old "
                "slots, or wrongly signed",
                tc_say_who(node).text, debt->missed,
                tc_protocol_phase_name(o->env->protocol, (enum tc_phase)(debt - o->replicas[node].phases)));
}

static void describe_open(const struct tc_oracle *o, uint32_t node, enum duty duty, enum standing standing,
                          struct tc_text *t)
{
    const struct track *track = &o->replicas[node].tracks[duty];
    const struct phase_track *debt = standing == OWES_PHASE ? tc_progress_find_debt(&o->replicas[node]) : NULL;
    if (debt) {
        describe_debt(o, node, debt, t);
        return;
    }
    if (standing == TRAILS) {
        tc_text_add(t, "%s decides, but stays far behind: it is at %s, the others at %s", tc_say_who(node).text,
                    tc_say_sequence(o->env->protocol, track->place).text,
                    tc_say_sequence(o->env->protocol, o->fronts[duty].place).text);
        return;
    }
    describe_track(o, node, duty, t);
    if (o->replicas[node].has_left)
        tc_text_add(t, "; it has exited, and was not started again");
    else if (lacks_snapshot(&o->replicas[node]))
        tc_text_add(t, "; no peer offered a snapshot: let the application make them (snapshot-interval in app.toml)");
    else if (standing == UNEXPLAINED && track->is_joining && is_loss_final(o))
        tc_text_add(t, "; with loss = \"final\", it need not fetch what it has missed");
    else if (standing == UNSETTLED && o->has_checkpoints && track->is_disturbed && !track->trigger_ns)
        tc_text_add(t, ", and the run ended before the checkpoint that lets it catch up%s", o->env->wait_advice);
    else if (standing == UNSETTLED)
        tc_text_add(t, ", and the run ended before its bound%s", o->env->wait_advice);
    else if (duty == DECIDING)
        tc_text_add(t, "; but its decisions may only be unreported");
    else if (!track->has_stepped && !track->is_joining)
        tc_text_add(t, "; if it is not meant to, give it the power 0 in the cluster file: powers = { … }");
    else
        tc_text_add(t, "; it may be waiting in a later view: in the protocol file, %s", get_view_advice(o));
}

/* The correct replicas that are out of sight, as far as their decisions show. */
static uint32_t count_unobserved(const struct tc_oracle *o)
{
    uint32_t count = 0;
    for (uint32_t node = 0; !tc_nodeset_empty(&o->env->witnesses) && node < count_replicas(o); node++)
        count += !o->replicas[node].tracks[DECIDING].has_stepped && tc_oracle_binds(o->env, node);
    return count;
}

static void describe_shown(const struct tc_oracle *o, bool has_excuses, struct tc_text *t)
{
    const bool decides = o->fronts[DECIDING].step_ns > 0,
               votes = o->fronts[VOTING].step_ns > 0 && o->env->links_complete;
    tc_text_add(t, "no correct replica fell behind in %s%s%s%s", decides ? "deciding" : "",
                decides && votes ? " or " : "", votes ? "voting" : "", has_excuses ? " without an excuse" : "");
    if (count_unobserved(o) > 0)
        tc_text_add(t, "; not tested for %" PRIu32 " of %" PRIu32 ", whose decisions cannot be read",
                    count_unobserved(o), count_replicas(o));
    tc_progress_describe_joined(o, t);
}

/* Judges one replica at the end of the run. True if it needs an excuse. */
static bool finish_replica(struct tc_oracle *o, uint32_t node, uint64_t now_ns, struct tc_oracle_result *result)
{
    uint32_t grounds = 0;
    for (enum duty duty = 0; duty < DUTY_COUNT; duty++) {
        tc_progress_check(o, node, duty, now_ns);
        const enum standing standing = weigh_track(o, node, duty, now_ns);
        tc_pace_end_miss(o->env, &o->replicas[node].tracks[duty].miss, false, now_ns);
        grounds |= find_grounds(o, node, standing, now_ns);
        if (standing >= TRAILS && standing != STUCK && !result->untested[0]) {
            struct tc_text open = tc_text_begin(result->untested, sizeof result->untested);
            describe_open(o, node, duty, standing, &open);
        }
    }
    if (o->replicas[node].silent_ns && !result->untested[0]) {
        struct tc_text open = tc_text_begin(result->untested, sizeof result->untested);
        describe_silence(o, node, &open);
    }
    keep_excuses(o, node, grounds, now_ns);
    return grounds != 0;
}

void tc_progress_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    bool has_excuses = o->was_overdue;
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
        if (tc_group_counts(o->env->protocol_env.cluster, node))
            has_excuses |= finish_replica(o, node, now_ns, result);
    if (result->untested[0]) {
        tc_oracle_not_judged(result, result->untested);
        return;
    }
    describe_shown(o, has_excuses, &t);
    result->cause = count_unobserved(o) > 0 ? "unobserved" : NULL;
    snprintf(result->shown, sizeof result->shown, "%.*s", (int)sizeof result->shown - 1, result->reason);
}
