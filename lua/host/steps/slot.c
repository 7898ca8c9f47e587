#include "slot.h"

#include "proxy/base/nodeset.h"
#include "proxy/protocol/groups.h"

/* A proposal of several frames can be forged only if its traitor is known before the first frame. So many proposals
 * pass in the hope of a pause. */
#define GATHERED_SKIPS  2
#define SETTLING_TIMERS 4 /* view timeouts for which missing links and lagging replicas are awaited */
#define LAG_MAX         1 /* decisions that a replica may lack */

static bool has_proposals(const struct tc_protocol *protocol)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_PROPOSE)
            return true;
    return false;
}

/* Without a rule for leaders, turncoat must have seen a whole rotation to predict them. */
static bool are_leaders_known(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                              const struct tc_leaders *leaders)
{
    uint32_t seen = 0;
    if (!protocol->proposer || protocol->proposer(protocol, env, leaders->view, leaders->sequence) != TC_NODE_NONE)
        return true;
    for (size_t i = 0; i < TC_TURNS_KEPT; i++)
        seen += leaders->turns[i].is_set;
    return seen >= tc_cluster_voters(env->cluster);
}

/* A cluster that has just started may decide before all its links are up. Other clusters never have all links. */
static bool is_connecting(const struct tc_protocol *protocol, const struct tc_cluster *cluster,
                          const struct tc_call *call)
{
    const uint32_t voters = tc_cluster_voters(cluster);
    if (!call->is_connected || protocol->gossips)
        return false;
    for (uint16_t a = 0; a < voters; a++)
        for (uint16_t b = 0; b < a; b++)
            if (!call->is_connected(call->engine, a, b) && !call->is_connected(call->engine, b, a))
                return true;
    return false;
}

/* Whether a replica is still catching up, and so would not take part in the slot. */
static bool has_laggard(const struct tc_cluster *cluster, const struct tc_leaders *leaders,
                        const struct tc_progress *progress)
{
    for (uint32_t node = 0; leaders->decided > 0 && cluster->group_count == 0 && node < tc_cluster_voters(cluster);
         node++)
        if (!progress[node].has_decided || progress[node].decided + LAG_MAX + 1 < leaders->decided)
            return true;
    return false;
}

static bool is_between_heights(const struct tc_protocol_env *env, const struct tc_turn *latest,
                               const struct tc_progress *progress)
{
    for (uint32_t node = 0; node < tc_cluster_voters(env->cluster); node++)
        if (tc_group_of(env->cluster, node) == 1 &&
            (!progress[node].has_decided || progress[node].decided != latest->sequence))
            return false;
    return latest->is_set;
}

/* Whether the view of this proposal has had a proposal for an earlier sequence number. */
static bool continues_view(const struct tc_leaders *leaders, const struct tc_turn *turn)
{
    for (const struct tc_turn *other = leaders->turns; other < leaders->turns + TC_TURNS_KEPT; other++)
        if (other->is_set && other->view == turn->view && other->sequence > 0 && other->sequence < turn->sequence)
            return true;
    return false;
}

static bool has_long_views(const struct tc_leaders *leaders)
{
    for (const struct tc_turn *turn = leaders->turns; turn < leaders->turns + TC_TURNS_KEPT; turn++)
        if (turn->is_set && continues_view(leaders, turn))
            return true;
    return false;
}

/* The first proposal of a view follows a view change, unless no view has ever had a second one. Only proposals tell
 * that: `latest` also moves with a new view, which in a chain comes before the only proposal of its view. */
static bool take_proposal(struct tc_slot_search *search, const struct tc_protocol *protocol, const struct tc_call *call,
                          struct tc_tested_slot *slot)
{
    const struct tc_turn before = search->latest, turn = call->leaders->latest;
    const struct tc_statement *s = call->message->statements;
    search->latest = turn;
    if (!turn.is_set || (before.is_set && turn.view == before.view && turn.sequence == before.sequence))
        return false;
    if (call->message->statement_count == 0 || s->kind != TC_KIND_PROPOSE)
        return false;
    search->proposals++;
    *slot = (struct tc_tested_slot){.view = turn.view, .sequence = turn.sequence, .has_sequence = s->has_sequence};
    if (protocol->views_restart) {
        slot->shape = TC_SLOT_IN_ROUNDS;
        return turn.view == protocol->first_round && (!protocol->gather || search->proposals > GATHERED_SKIPS);
    }
    slot->epoch = s->epoch;
    slot->has_epoch = s->has_epoch;
    if (continues_view(call->leaders, &turn))
        return true;
    slot->shape = TC_SLOT_IN_CHAIN;
    return search->proposals > 1 && turn.view > before.view && !has_long_views(call->leaders);
}

bool tc_slot_choose(struct tc_slot_search *search, const struct tc_protocol *protocol,
                    const struct tc_protocol_env *env, const struct tc_call *call, const struct tc_progress *progress,
                    struct tc_tested_slot *slot)
{
    const struct tc_leaders *leaders = call->leaders;
    if (!leaders || !has_proposals(protocol)) {
        *slot = (struct tc_tested_slot){.view = call->view, .has_sequence = true};
        slot->sequence = leaders ? leaders->sequence : 0;
        return true;
    }
    if (call->kind == TC_CALL_BEGIN)
        *search = (struct tc_slot_search){.latest = leaders->latest, .begun_ns = call->now_ns};
    if (call->kind == TC_CALL_DECIDE && protocol->views_restart && is_between_heights(env, &leaders->latest, progress))
        *slot = (struct tc_tested_slot){.view = protocol->first_round,
                                        .sequence = leaders->latest.sequence + 1,
                                        .shape = TC_SLOT_IN_ROUNDS,
                                        .has_sequence = true};
    else if (call->kind != TC_CALL_MESSAGE || !take_proposal(search, protocol, call, slot))
        return false;
    for (uint32_t node = 0; node < env->cluster->n; node++)
        if (tc_group_of(env->cluster, node) != 1)
            tc_nodeset_add(&slot->outsiders, node);
    const bool may_wait = call->now_ns - search->begun_ns <= SETTLING_TIMERS * env->cluster->view_timeout_ns;
    if (may_wait && (has_laggard(env->cluster, leaders, progress) || is_connecting(protocol, env->cluster, call)))
        return false;
    return are_leaders_known(protocol, env, leaders);
}

uint16_t tc_slot_find_leader(const struct tc_tested_slot *slot, const struct tc_leaders *leaders,
                             const struct tc_protocol *protocol, const struct tc_protocol_env *env, uint64_t view,
                             uint64_t sequence)
{
    bool is_fixed = slot->shape == TC_SLOT_IN_CHAIN && protocol->proposer &&
                    protocol->proposer(protocol, env, view, sequence) == TC_NODE_NONE;
    for (size_t i = 0; is_fixed && i < TC_TURNS_KEPT; i++)
        is_fixed = !leaders->turns[i].is_set || leaders->turns[i].leader == leaders->latest.leader;
    return is_fixed ? leaders->latest.leader : tc_leaders_find(leaders, protocol, env, view, sequence);
}
