/* Replicas that start late or empty. Such a replica begins with new tracks, and owes a step that is level with the
 * others on each of them. A full node owes only decisions.
 *
 * Its bound is that of a restart, and the time to find peers and to give up on a bad one. The times are those of
 * CometBFT, which has the longest known ones. A replica that asks for snapshots owes nothing until a peer offers one.
 *
 * A replica that started with the others and has never decided gets the same time to find its peers. Its decisions may
 * only be unread, so it must say itself that it has none, or else never have voted although it has voting power. */
#include "counts.h"
#include "replica_progress.h"

#include <string.h>

#define CHUNK_NS UINT64_C(120000000000) /* for which a replica may await a snapshot from a faulty peer */

void tc_progress_begin_join(struct tc_oracle *o, uint32_t node, enum tc_how how, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    for (enum duty duty = 0; duty < DUTY_COUNT; duty++) {
        tc_pace_end_miss(o->env, &r->tracks[duty].miss, false, now_ns);
        r->tracks[duty] = (struct track){.own_ns = now_ns,
                                         .join_place = o->fronts[duty].place,
                                         .is_joining = true,
                                         .is_disturbed = true,
                                         .has_lost = true};
    }
    r->proposed = r->voted = r->proposed_view = r->asked_view = r->least_lag = 0;
    r->down_ns = 1 + tc_since_ns(now_ns, r->exit_ns); /* a late replica has been down since the run began */
    r->up_ns = 0;
    r->was_isolated = false;
    r->is_heard = true; /* the new process asked for no view while the replica was down */
    for (uint32_t other = 0; other < count_replicas(o); other++)
        r->start_ns = tc_max(r->start_ns, o->replicas[other].start_ns);
    r->join = (struct join){.how = how, .since_ns = now_ns};
}

void tc_progress_end_join(struct tc_oracle *o, struct replica *r, enum duty duty, uint64_t now_ns)
{
    r->tracks[duty].is_joining = false;
    if (duty != DECIDING)
        return;
    r->join.level_ns = r->gained_ns = now_ns;
    if (r->join.how == TC_HOW_SNAPSHOT)
        o->watched_place = o->fronts[DECIDING].place + STEPS_MIN;
}

void tc_progress_record_sync(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (m->from >= count_replicas(o) || m->to >= count_replicas(o) || !m->type || m->touched)
        return;
    struct replica *from = &o->replicas[m->from], *to = &o->replicas[m->to];
    const struct track *decisions = &from->tracks[DECIDING];
    if ((decisions->is_joining || !decisions->has_stepped) && strcmp(m->type, "snapshots-request") == 0) {
        from->join.how = TC_HOW_SNAPSHOT;
        from->join.has_asked = true;
    }
    if (to->join.has_asked && !to->join.is_offered && strcmp(m->type, "snapshots-response") == 0 &&
        tc_oracle_binds(o->env, m->from)) {
        to->join.is_offered = true;
        to->disturbed_ns = observation->time_ns;
    }
}

void tc_progress_record_hindrance(struct tc_oracle *o)
{
    for (uint32_t node = 0; node < count_replicas(o); node++) {
        struct replica *r = &o->replicas[node];
        if (!r->tracks[DECIDING].is_joining)
            continue;
        struct tc_nodeset others = o->faults.liveness;
        tc_nodeset_remove(&others, node);
        const bool is_cut = tc_nodeset_has(&o->faults.missing, node);
        if (is_cut && !r->join.is_hindered) /* it may have been cut off from its start */
            r->is_heard = false;
        r->join.is_hindered |= is_cut || !tc_nodeset_empty(&others);
    }
}

bool tc_progress_is_idle(const struct tc_oracle *o, uint32_t node)
{
    const struct replica *r = &o->replicas[node];
    if (r->tracks[DECIDING].has_stepped || r->tracks[DECIDING].is_joining || !r->is_started || !r->is_reached)
        return false;
    if (tc_nodeset_has(&o->env->idle, node)) /* a follower may be a seed */
        return node < tc_cluster_voters(o->env->protocol_env.cluster) || r->join.has_asked;
    return !r->tracks[VOTING].has_stepped && !r->disturbed_ns && o->env->all_executions &&
           tc_progress_are_votes_seen(o, node);
}

bool tc_progress_has_never_decided(const struct tc_oracle *o, uint16_t replica)
{
    const struct track *t = &o->replicas[replica].tracks[DECIDING];
    return !t->has_stepped && t->is_reported && (t->is_joining || tc_progress_is_idle(o, replica));
}

uint64_t tc_progress_get_join_ns(const struct tc_oracle *o, const struct replica *r)
{
    if (!r->tracks[DECIDING].is_joining && !tc_progress_is_idle(o, (uint32_t)(r - o->replicas)))
        return 0;
    if (r->join.how == TC_HOW_SNAPSHOT)
        return SEARCH_NS + (r->join.is_hindered ? CHUNK_NS : 0);
    return o->env->protocol->gossips ? SEARCH_NS : 0;
}

void tc_progress_describe_join(const struct tc_oracle *o, uint32_t node, enum duty duty, struct tc_text *t)
{
    const struct replica *r = &o->replicas[node];
    const struct track *track = &r->tracks[duty];
    tc_text_add(t, "%s", tc_say_who(node).text);
    if (duty == VOTING && !r->tracks[DECIDING].is_joining) {
        tc_text_add(t, " has joined and follows the decisions, but has cast no current vote");
    } else {
        tc_text_add(t, " has not finished joining%s: it ", r->join.how == TC_HOW_SNAPSHOT ? " by a snapshot" : "");
        tc_text_add(t, track->has_stepped ? "is at " : duty == VOTING ? "has not voted" : "has reported no decision");
        if (track->has_stepped)
            tc_text_add(t, "%s", tc_say_sequence(o->env->protocol, track->place).text);
    }
    tc_text_add(t, ", while the others reached %s", tc_say_sequence(o->env->protocol, o->fronts[duty].place).text);
}

void tc_progress_describe_joined(const struct tc_oracle *o, struct tc_text *t)
{
    for (uint32_t node = 0; node < count_replicas(o); node++) {
        const struct replica *r = &o->replicas[node];
        if (!r->join.level_ns)
            continue;
        tc_text_add(t, "; %s joined in %s%s", tc_say_who(node).text,
                    tc_say_duration(tc_since_ns(r->join.level_ns, r->join.since_ns)).text,
                    r->tracks[VOTING].is_joining ? "" : " and voted");
    }
}
