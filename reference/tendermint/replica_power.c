/* The replicas that vote at a height, and their powers; quorums and proposers follow from it. A replica that a block
 * accuses of a double vote has no power from two heights later on. */
#include "replica_internal.h"

#include <string.h>

#define PUNISHED_AFTER 2 /* heights; the votes for the next one may have begun */

/* ---- powers ---- */

/* Without powers in the cluster file, each replica has one vote. */
static uint64_t first_power(const struct tendermint *r, uint32_t replica)
{
    const uint64_t *powers = r->base.cluster->powers;
    bool given = false;
    for (uint32_t i = 0; i < r->base.n; i++)
        given |= powers[i] > 0;
    return given ? powers[replica] : 1;
}

/* If all are accused, all keep their power. */
struct powers tc_tendermint_powers(const struct tendermint *r, const struct accusations *accused, uint64_t height)
{
    struct powers out = {.total = 0};
    for (int punishes = 1; punishes >= 0 && out.total == 0; punishes--)
        for (uint32_t i = 0; i < r->base.n; i++) {
            const uint64_t since = accused->heights[i];
            out.of[i] = punishes && since > 0 && since + PUNISHED_AFTER <= height ? 0 : first_power(r, i);
            out.total += out.of[i];
        }
    return out;
}

/* One observation for each replica, also for those without power. */
void tc_tendermint_observe_powers(struct tendermint *r)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER, .peer = TC_NODE_NONE};
    if (r->base.replaying || memcmp(&r->reported, &r->powers, sizeof r->reported) == 0)
        return;
    r->reported = r->powers;
    o.member.sequence = r->height;
    o.member.count = r->base.n;
    for (uint32_t i = 0; i < r->base.n; i++) {
        const uint8_t *key = tc_keyring_public(r->base.env.keys, i);
        o.member.index = i;
        o.member.node = (uint16_t)i;
        o.member.power = r->powers.of[i];
        if (key)
            memcpy(o.member.public_key, key, sizeof o.member.public_key);
        tc_replica_observe(&r->base, &o);
    }
}

/* ---- quorums ---- */

static uint64_t sum_powers(const struct tendermint *r, const struct powers *powers, const struct tc_nodeset *nodes)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < r->base.n; i++)
        sum += tc_nodeset_has(nodes, i) ? powers->of[i] : 0;
    return sum;
}

bool tc_tendermint_is_quorum(const struct tendermint *r, const struct powers *powers, const struct tc_nodeset *voters)
{
    if (tc_tendermint_bug(r, TC_BUG_VOTES_BY_HEADS) || tc_tendermint_bug(r, TC_BUG_QUORUM_RULE))
        return tc_nodeset_count(voters) >= r->base.quorum;
    return 3 * sum_powers(r, powers, voters) > 2 * powers->total;
}

bool tc_tendermint_has_correct(const struct tendermint *r, const struct tc_nodeset *nodes)
{
    return 3 * sum_powers(r, &r->powers, nodes) >= r->powers.total;
}

/* ---- the proposer ---- */

/* With equal powers, those that have any take turns. */
static bool find_in_turn(const struct tendermint *r, const struct powers *powers, uint64_t turn, uint16_t *proposer)
{
    uint16_t voters[TC_REPLICAS_MAX] = {0};
    uint32_t count = 0;
    for (uint16_t i = 0; i < r->base.n; i++) {
        if (powers->of[i] == 0)
            continue;
        voters[count++] = i;
        if (powers->of[i] != powers->of[voters[0]])
            return false;
    }
    if (count > 0)
        *proposer = voters[turn % count];
    return count > 0;
}

/* A point that moves on by the golden ratio of the total with each turn: every replica proposes as often as its power
 * says, and not many times in a row. */
static uint16_t draw_proposer(const struct tendermint *r, const struct powers *powers, uint64_t turn)
{
    const uint64_t fraction = turn * UINT64_C(0x9e3779b97f4a7c15);
    uint64_t point = (uint64_t)(((unsigned __int128)fraction * powers->total) >> 64);
    uint16_t i = 0;
    for (; i + 1u < r->base.n && point >= powers->of[i]; i++)
        point -= powers->of[i];
    return i;
}

uint16_t tc_tendermint_proposer(const struct tendermint *r, uint64_t height, uint32_t round)
{
    const uint64_t turn = height - 1 + (tc_tendermint_bug(r, TC_BUG_TURN_KEPT) ? 0 : round);
    const struct powers powers = height == r->height ? r->powers : tc_tendermint_powers(r, &r->accused, height);
    uint16_t proposer = 0;
    if (r->base.env.leader)
        return tc_replica_leader(&r->base, turn);
    return find_in_turn(r, &powers, turn, &proposer) ? proposer : draw_proposer(r, &powers, turn);
}
