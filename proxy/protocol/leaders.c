#include "leaders.h"
#include "proxy/base/order.h"

#include <assert.h>

/* Whether each sequence number begins with the first view, and passes the turn on as a failed view does. */
static bool has_rounds(const struct tc_leaders *leaders, const struct tc_protocol *protocol)
{
    return protocol->views_restart || leaders->rotates;
}

/* TC_NODE_NONE: the protocol has no rule. */
static uint16_t ask_protocol(const struct tc_protocol *protocol, const struct tc_protocol_env *env, uint64_t view,
                             uint64_t sequence)
{
    return protocol->proposer ? protocol->proposer(protocol, env, view, sequence)
                              : tc_protocol_leader(protocol, env, view);
}

static bool is_at(const struct tc_turn *turn, uint64_t view, uint64_t sequence)
{
    return turn->is_set && turn->view == view && turn->sequence == sequence;
}

/* Moves on to the turn if it is later than all before. */
static void advance(struct tc_leaders *leaders, const struct tc_protocol *protocol, const struct tc_turn *turn)
{
    const struct tc_turn *latest = &leaders->latest;
    leaders->rotates |= is_at(latest, turn->view, turn->sequence - 1) && latest->leader != turn->leader;
    if (turn->view == protocol->first_round && is_at(latest, turn->view, turn->sequence - 1)) {
        leaders->has_stayed |= latest->leader == turn->leader;
        leaders->has_moved |= latest->leader != turn->leader;
    }
    const bool restarts = has_rounds(leaders, protocol) && turn->sequence != latest->sequence;
    const bool is_later =
        restarts || turn->view == latest->view ? turn->sequence > latest->sequence : turn->view > latest->view;
    if (latest->is_set && !is_later)
        return;
    leaders->latest = *turn;
    leaders->view = turn->view;
    leaders->sequence = tc_max(leaders->sequence, turn->sequence);
}

/* Forgets the turns if the proposal begins an epoch in which views restart. False: it is of an earlier epoch. */
static bool follow_epoch(struct tc_leaders *leaders, const struct tc_statement *s)
{
    if (!s->has_epoch || s->epoch <= leaders->epoch)
        return !s->has_epoch || s->epoch == leaders->epoch;
    if (s->has_view && s->view < leaders->view)
        *leaders = (struct tc_leaders){.sequence = leaders->sequence, .decided = leaders->decided};
    leaders->epoch = s->epoch;
    return true;
}

void tc_leaders_observe(struct tc_leaders *leaders, const struct tc_protocol *protocol,
                        const struct tc_protocol_env *env, const struct tc_statement *s)
{
    if ((s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_NEW_VIEW) || s->signer >= env->cluster->n)
        return;
    const bool proposes = s->kind == TC_KIND_PROPOSE;
    if (proposes && !follow_epoch(leaders, s))
        return;
    const uint64_t unnamed = proposes ? 0 : leaders->sequence;
    const struct tc_turn turn = {.view = s->has_view ? s->view : 0,
                                 .sequence = s->has_sequence ? s->sequence : unnamed,
                                 .leader = s->signer,
                                 .is_set = true};
    struct tc_turn *kept = &leaders->turns[(turn.view + turn.sequence) % TC_TURNS_KEPT];
    if (proposes ? is_at(kept, turn.view, turn.sequence) : turn.view <= leaders->view)
        return;
    const uint16_t leader = ask_protocol(protocol, env, turn.view, turn.sequence);
    if (leader != TC_NODE_NONE && leader != turn.leader)
        return;
    if (proposes)
        *kept = turn;
    leaders->is_view_unknown = !s->has_view;
    advance(leaders, protocol, &turn);
}

void tc_leaders_decide(struct tc_leaders *leaders, uint64_t view, bool is_view_unknown, uint64_t sequence)
{
    if (sequence < leaders->decided)
        return;
    leaders->decided = sequence + 1;
    leaders->sequence = tc_max(leaders->sequence, leaders->decided);
    if (leaders->latest.is_set)
        return;
    leaders->view = view;
    leaders->is_view_unknown = is_view_unknown;
}

/* ---- leaders that no rule names ---- */

/* The turns after which each replica has led as often as its power says, so that the order repeats. */
static uint64_t find_period(const struct tc_power_set *powers, uint32_t n)
{
    const uint64_t unit = tc_powers_unit(powers, n);
    return powers && unit > 0 ? powers->total / unit : n;
}

/* The newest proposal that names the leader at that place, or NULL. */
static const struct tc_turn *find_alike(const struct tc_leaders *leaders, bool rounds, uint64_t period, uint64_t view,
                                        uint64_t sequence)
{
    const struct tc_turn *found = NULL;
    for (const struct tc_turn *t = leaders->turns; t < leaders->turns + TC_TURNS_KEPT; t++) {
        const bool is_alike = rounds ? (t->view + t->sequence) % period == (view + sequence) % period : t->view == view;
        if (t->is_set && is_alike && (!found || t->sequence > found->sequence))
            found = t;
    }
    return found;
}

/* The replica with power that comes so many places after `from`, or after the first one with power from there on. */
static uint16_t count_on(const struct tc_power_set *powers, uint32_t n, uint32_t from, int64_t places)
{
    uint16_t voters[TC_REPLICAS_MAX];
    int64_t count = 0;
    for (uint32_t i = 0; i < n; i++)
        if (!powers || powers->of[(from + i) % n] > 0)
            voters[count++] = (uint16_t)((from + i) % n);
    return count > 0 ? voters[(places % count + count) % count] : (uint16_t)from;
}

uint16_t tc_leaders_find(const struct tc_leaders *leaders, const struct tc_protocol *protocol,
                         const struct tc_protocol_env *env, uint64_t view, uint64_t sequence)
{
    const uint32_t n = tc_cluster_voters(env->cluster);
    assert(n > 0 && n <= TC_REPLICAS_MAX);
    const struct tc_power_set *powers = env->powers ? tc_powers_at(env->powers, sequence) : NULL;
    const uint16_t leader = ask_protocol(protocol, env, view, sequence);
    if (leader != TC_NODE_NONE)
        return powers ? count_on(powers, n, leader, 0) : leader;
    const bool rounds = has_rounds(leaders, protocol);
    const struct tc_turn *turn = &leaders->turns[(view + sequence) % TC_TURNS_KEPT];
    const bool is_sticky = rounds && !powers && leaders->has_stayed && !leaders->has_moved;
    if (is_sticky && !is_at(turn, view, sequence)) {
        const uint64_t begun = sequence == leaders->latest.sequence ? leaders->latest.view : protocol->first_round;
        return count_on(NULL, n, leaders->latest.leader, (int64_t)(view - begun));
    }
    if (!is_at(turn, view, sequence))
        turn = find_alike(leaders, rounds, find_period(powers, n), view, sequence);
    if (turn)
        return turn->leader;
    turn = &leaders->latest;
    const uint64_t heights = rounds && turn->is_set ? sequence - turn->sequence : 0;
    return count_on(powers, n, turn->leader, (int64_t)(view - turn->view + heights));
}
