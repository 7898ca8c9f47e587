/* Each correct replica goes on deciding and voting while the others do.
 *
 * A replica has two tracks, for decisions and for votes. A track counts the steps that the others have taken since the
 * replica's last one. Its clock runs while at most f replicas are faulty, this one is not among them, and its links to
 * the correct replicas work. It also runs during the attack, because a traitor never has to stop, and begins anew at
 * the attack's end. A breach needs several steps of the others, and the bound.
 *
 * This file keeps the tracks; replica_progress_standing.c judges them, and enters the excuses of excuses.def. */
#include "replica_progress.h"

#include <stdlib.h>

static bool replica_progress_init(struct tc_oracle *o)
{
    const struct tc_protocol *protocol = o->env->protocol;
    o->has_checkpoints = o->env->checkpoint_interval > 0;
    o->has_view_changes = protocol->views_restart;
    for (size_t i = 0; i < protocol->row_count; i++) {
        o->has_checkpoints |= protocol->rows[i].kind == TC_KIND_CHECKPOINT;
        o->has_view_changes |= protocol->rows[i].kind == TC_KIND_VIEW_CHANGE;
    }
    o->replicas = calloc(count_replicas(o), sizeof *o->replicas);
    return o->replicas != NULL;
}

static void replica_progress_release(struct tc_oracle *o)
{
    free(o->replicas);
}

/* A correct replica made a checkpoint at this place; TC_NEVER_NS: at an unknown one. */
static void record_checkpoint(struct tc_oracle *o, uint64_t place, uint64_t now_ns)
{
    for (uint32_t node = 0; node < count_replicas(o) && !is_busy(o); node++)
        for (int duty = 0; duty < DUTY_COUNT; duty++) {
            struct track *t = &o->replicas[node].tracks[duty];
            if (needs_help(o, &o->replicas[node], t) && !t->trigger_ns && place > t->place && !is_hindered(o, node))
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
        if (tc_since_ns(now_ns, front->due_ns) >= tc_pace_single_bound_ns(o->env->pace, o->env)) {
            front->overdue = front->due;
            front->due = front->place;
            front->due_ns = now_ns;
        }
    }
    if (interval && place / interval > front->place / interval)
        record_checkpoint(o, place / interval * interval, now_ns);
    const uint64_t gap_ns = tc_since_ns(now_ns, front->step_ns);
    front->place = place;
    front->step_ns = now_ns;
    for (uint32_t node = 0; node < count_replicas(o); node++) {
        if (node == leader)
            continue;
        tc_progress_count_step(o, node, duty, gap_ns, now_ns);
        tc_progress_check(o, node, duty, now_ns);
    }
}

/* Only a decision that brings the replica nearer to the others than ever before puts off its next vote. So one that
 * follows them in batches, or falls further behind, cannot renew its excuse. */
static void record_catching_up(struct tc_oracle *o, uint32_t node, bool is_level, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    const uint64_t lag = is_level ? 0 : tc_since_ns(o->fronts[DECIDING].place, r->tracks[DECIDING].place);
    if (r->least_lag == 0 ? is_level : lag >= r->least_lag - 1)
        return;
    r->least_lag = lag + (lag < UINT64_MAX);
    r->gained_ns = now_ns;
    tc_progress_review(o, node, now_ns);
}

static void record_step(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t place, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct track *t = &r->tracks[duty];
    const bool is_level = place >= o->fronts[duty].old;
    const bool was_behind = t->steps >= STEPS_MIN || t->is_disturbed;
    if (was_behind)
        tc_progress_review(o, node, now_ns);
    tc_pace_end_miss(o->env, &t->miss, true, now_ns);
    r->was_isolated &= duty != VOTING;
    if (!r->start_ns && r->up_ns)
        r->start_ns = tc_since_ns(now_ns, r->up_ns);
    t->place = place;
    t->own_ns = now_ns;
    t->steps = t->trigger_ns = 0;
    t->has_stepped = true;
    t->is_reported = false;
    if (t->is_joining && is_level && place > t->join_place)
        tc_progress_end_join(o, r, duty, now_ns);
    if (is_level && !is_disturbed(o, node))
        t->is_disturbed = t->has_lost = false;
    if (duty == DECIDING)
        record_catching_up(o, node, is_level, now_ns);
    else if (is_level)
        r->least_lag = 0;
    if (was_behind)
        tc_progress_review(o, node, now_ns);
}

static void record_execution(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint64_t sequence = observation->executed.sequence;
    const uint16_t node = observation->node;
    if (!tc_oracle_binds(o->env, node))
        return;
    tc_progress_settle_offers(o, observation);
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

/* Votes without a sequence number are placed by their views. If these begin anew in an epoch, they are counted on. */
static uint64_t count_view(struct tc_oracle *o, struct replica *r, const struct tc_statement *s)
{
    o->has_epochs |= s->kind == TC_KIND_VOTE && s->has_epoch && !s->has_sequence;
    if (!s->has_view || !s->has_epoch || !o->has_epochs)
        return s->has_view ? s->view : 0;
    if (s->epoch > o->epoch)
        o->views_before = tc_max(o->views_before, tc_since_ns(o->view, s->view));
    o->epoch = tc_max(o->epoch, s->epoch);
    r->epoch = tc_max(r->epoch, s->epoch);
    if (s->epoch == o->epoch)
        r->views_before = o->views_before;
    return s->epoch < r->epoch ? 0 : r->views_before + s->view; /* 0: it is late, or relayed */
}

static void record_vote(struct tc_oracle *o, uint32_t node, const struct tc_statement *s, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct track *t = &r->tracks[VOTING];
    const uint64_t view = count_view(o, r, s), place = s->has_sequence ? s->sequence : view;
    if (s->kind == TC_KIND_PROPOSE) {
        if (!record_proposal(o, node, place, view))
            return;
    } else if (place < r->proposed && view == r->proposed_view && place >= r->voted) {
        o->leader_votes++;
    }
    if (s->kind == TC_KIND_VOTE) {
        tc_progress_record_phase(o, node, s, place, now_ns);
        tc_progress_record_answer(o, node, s, now_ns);
    }
    /* Also behind its own proposal: votes may count in larger units than proposals, such as epochs. */
    const bool is_new_vote = s->kind == TC_KIND_VOTE && place >= r->voted;
    if (is_new_vote)
        r->voted = place + 1;
    if (!t->has_stepped || is_new_vote || place > t->place || view > t->view) {
        tc_progress_end_silence(o, node, view, now_ns);
        record_step(o, node, VOTING, tc_max(place, t->place), now_ns);
        t->view = view;
    }
    if (s->kind != TC_KIND_VOTE)
        return;
    o->view = tc_max(o->view, view);
    if (place > o->fronts[VOTING].place)
        advance_front(o, node, VOTING, place, now_ns);
}

static void record_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statement_count > 0 ? m->statements : NULL;
    const uint32_t node = s && s->signer != TC_NODE_NONE ? s->signer : m->from;
    if (s && s->kind == TC_KIND_SYNC)
        tc_progress_record_sync(o, observation);
    if (s && s->kind == TC_KIND_PROPOSE && observation->message.delivered)
        tc_progress_record_offer(o, m, observation->time_ns);
    if (s && s->kind == TC_KIND_PROPOSE && tc_nodeset_has(&o->faults.liveness, node) &&
        (o->faults.active || !tc_nodeset_empty(&o->faults.missing)))
        o->misled_ns = observation->time_ns;
    if (observation->message.delivered && m->to < count_replicas(o) && m->from < count_replicas(o))
        o->replicas[m->to].is_reached = true;
    if (!observation->message.sent || m->touched || !tc_oracle_binds(o->env, node) || m->to >= TC_CLIENT_FIRST)
        return;
    struct replica *r = &o->replicas[node];
    r->is_heard |= node == m->from;
    if (s && s->has_view && (s->kind == TC_KIND_OTHER || s->kind == TC_KIND_SYNC) && o->env->protocol->hides_views) {
        r->asked_view = tc_max(r->asked_view, count_view(o, r, s));
        r->was_isolated = false; /* it has told its view since */
    }
    if (s && node == m->from)
        tc_progress_record_objection(o, node, s, observation->time_ns);
    if (!s || s->kind == TC_KIND_OTHER)
        r->unknown_ns = observation->time_ns;
    else if ((s->kind == TC_KIND_VOTE || s->kind == TC_KIND_PROPOSE) && (s->has_sequence || s->has_view))
        record_vote(o, node, s, observation->time_ns);
    else if (s->kind == TC_KIND_VIEW_CHANGE)
        r->asked_view = tc_max(r->asked_view, s->has_view ? count_view(o, r, s) : o->view + 1);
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
        tc_progress_clear_refusals(o, node);
        if (is_disturbed(o, node))
            tc_progress_owe_phases(r);
        if (is_hindered(o, node)) {
            r->disturbed_ns = now_ns;
            r->least_lag = r->tracks[DECIDING].trigger_ns = r->tracks[VOTING].trigger_ns = 0;
        }
        for (int duty = 0; duty < DUTY_COUNT && is_disturbed(o, node); duty++) {
            struct track *t = &r->tracks[duty];
            if (!t->is_disturbed && is_far_behind(o, t, now_ns)) /* the fault does not explain it */
                continue;
            t->is_disturbed = true;
            t->has_lost |= tc_nodeset_has(&o->faults.missing, node);
        }
        tc_progress_review(o, node, now_ns);
    }
}

static void record_process(struct replica *r, const struct tc_observation *observation)
{
    r->is_started |= observation->kind == TC_OBS_NODE_UP;
    r->has_left = observation->kind == TC_OBS_NODE_EXIT && !observation->exit.asked;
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
        if (o->faults.active && !observation->faults.active)
            o->busy_ns = observation->time_ns;
        o->faults = observation->faults;
        o->faults.liveness = tc_nodeset_without(&o->faults.liveness, &o->faults.joining);
        tc_progress_record_hindrance(o);
        record_faults(o, observation->time_ns);
    } else if (observation->kind == TC_OBS_PHASE) {
        o->end_ns = observation->phase.phase == TC_RUN_ENDED ? observation->time_ns : 0;
    } else if (is_replica && observation->kind == TC_OBS_VIEW) {
        struct replica *r = &o->replicas[observation->node];
        r->asked_view = tc_max(r->asked_view, observation->view.view);
    } else if (is_replica) {
        record_process(&o->replicas[observation->node], observation);
        if (observation->kind == TC_OBS_NODE_UP && observation->joins_by)
            tc_progress_begin_join(o, observation->node, observation->joins_by, observation->time_ns);
    }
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
    .tick = tc_progress_tick,
    .finish = tc_progress_finish,
    .needs_time = tc_progress_needs_time,
    .release = replica_progress_release,
};
