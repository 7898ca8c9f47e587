#include "order.h"

#include "sight.h"

#include <assert.h>

#define STEADY_NS    UINT64_C(100000000000)   /* 20 dials, at least 5 s apart */
#define PAUSE_MAX_NS UINT64_C(59049000000000) /* 3 to the 10th seconds, after which a node gives up */
#define OUTSIDE      TC_TOPOLOGY_NODES_MAX    /* stands for the links that the map lacks */

/* The cluster without some of its links. */
struct trial {
    const struct tc_topology *map;
    const enum tc_order_stage *stages; /* NULL: all links stay */
    uint32_t link;                     /* is closed, too; link_count: none */
    bool has_awaited;                  /* the awaited links count as back */
};

/* What is connected in a trial. */
struct reach {
    uint64_t power; /* of the strongest group of nodes that hear each other */
    bool joins_ends;
};

static bool has_seed(const struct tc_topology *map, const struct tc_topology_link *link)
{
    return map->nodes[link->ends[0]].role == TC_TOPOLOGY_SEED || map->nodes[link->ends[1]].role == TC_TOPOLOGY_SEED;
}

bool tc_order_is_taken(const struct tc_topology *map, const struct tc_topology_link *link)
{
    return link->ends[0] < map->replica_count && link->ends[1] < map->replica_count &&
           tc_topology_is_in_reach(map, link) && map->nodes[link->ends[1]].role != TC_TOPOLOGY_SEED;
}

/* turncoat refuses a node's dials of a peer that is elsewhere, because it lacks that peer's key. CometBFT first retries
 * at a steady pace, and then triples its pause each time (reconnectToPeer in p2p/switch.go). */
uint64_t tc_order_find_back_off_ns(const struct tc_topology *map, const struct tc_topology_link *link, uint64_t held_ns)
{
    if (held_ns <= STEADY_NS || !tc_order_is_taken(map, link))
        return 0;
    for (size_t end = 0; end < 2; end++)
        if (link->redial[end] == TC_REDIAL_AT_ONCE && !map->nodes[link->ends[1 - end]].is_in_reach)
            return held_ns - STEADY_NS < PAUSE_MAX_NS / 2 ? 2 * (held_ns - STEADY_NS) : PAUSE_MAX_NS;
    return 0;
}

static bool is_closed(const struct trial *trial, uint32_t link)
{
    const enum tc_order_stage stage = trial->stages ? trial->stages[link] : TC_ORDER_STAYS;
    return link == trial->link || stage == TC_ORDER_LOST || (stage == TC_ORDER_AWAITED && !trial->has_awaited);
}

/* ---- nodes that gossip ---- */

static uint16_t find_root(uint16_t *parents, uint16_t node)
{
    while (parents[node] != node)
        node = parents[node] = parents[parents[node]];
    return node;
}

/* The cluster decides, so the nodes with unknown links count as connected with each other. */
static struct reach measure_gossip(const struct trial *trial)
{
    const struct tc_topology *map = trial->map;
    uint16_t parents[OUTSIDE + 1];
    uint64_t powers[OUTSIDE + 1] = {0};
    struct reach reach = {0};
    parents[OUTSIDE] = OUTSIDE;
    for (uint16_t node = 0; node < map->node_count; node++)
        parents[node] = map->nodes[node].has_all_links ? node : OUTSIDE;
    for (uint32_t link = 0; link < map->link_count; link++) {
        const uint16_t *ends = map->links[link].ends;
        if (is_closed(trial, link) || has_seed(map, &map->links[link]))
            continue;
        const uint16_t root = find_root(parents, ends[0]);
        parents[root] = find_root(parents, ends[1]);
    }
    for (uint16_t node = 0; node < map->node_count; node++) {
        uint64_t *power = &powers[find_root(parents, node)];
        *power += map->nodes[node].power;
        reach.power = *power > reach.power ? *power : reach.power;
    }
    if (trial->link < map->link_count) {
        const uint16_t *ends = map->links[trial->link].ends;
        reach.joins_ends = find_root(parents, ends[0]) == find_root(parents, ends[1]);
    }
    return reach;
}

/* ---- nodes that hear only their neighbours ---- */

/* Gives up one end of each closed link: one without power, or else the one that lacks more links. */
static struct reach measure_direct(const struct trial *trial)
{
    const struct tc_topology *map = trial->map;
    uint16_t lacking[TC_TOPOLOGY_NODES_MAX] = {0};
    bool is_out[TC_TOPOLOGY_NODES_MAX] = {0};
    struct reach reach = {.power = tc_topology_total_power(map)};
    for (uint32_t link = 0; link < map->link_count; link++)
        for (size_t end = 0; end < 2 && is_closed(trial, link); end++)
            lacking[map->links[link].ends[end]]++;
    for (uint32_t link = 0; link < map->link_count; link++) {
        const uint16_t a = map->links[link].ends[0], b = map->links[link].ends[1];
        if (!is_closed(trial, link) || is_out[a] || is_out[b] || !map->nodes[a].power || !map->nodes[b].power)
            continue;
        const uint16_t out = lacking[b] > lacking[a] ? b : a;
        is_out[out] = true;
        reach.power -= map->nodes[out].power;
    }
    return reach;
}

/* ---- the order ---- */

static struct reach measure(const struct trial *trial, bool gossips)
{
    return gossips ? measure_gossip(trial) : measure_direct(trial);
}

/* A map that shows no quorum to begin with is incomplete. Then all that it shows connected must stay so. */
static bool keeps_quorum(const struct trial *trial, bool gossips)
{
    const uint64_t power = measure(trial, gossips).power, total = tc_topology_total_power(trial->map);
    const struct trial whole = {.map = trial->map, .link = trial->map->link_count};
    return total - power < total / 3 + (total % 3 > 0) || power == measure(&whole, gossips).power;
}

/* Gossip over the few links that would just connect the nodes is slow. */
static bool awaits_half(const struct tc_order *order, uint16_t node)
{
    uint32_t all = 0, awaited = 0;
    for (uint32_t link = 0; link < order->map->link_count; link++) {
        const uint16_t *ends = order->map->links[link].ends;
        if (ends[0] != node && ends[1] != node)
            continue;
        all++;
        awaited += order->stages[link] == TC_ORDER_AWAITED;
    }
    return 2 * awaited >= all;
}

/* True if the link is the only one that leads to some nodes without power, so that waiting would gain nothing. */
static bool leads_to_followers(const struct tc_order *order, uint32_t link)
{
    for (int has_awaited = 0; has_awaited < 2; has_awaited++) {
        const struct trial with = {order->map, order->stages, order->map->link_count, has_awaited};
        const struct reach without = measure_gossip(&(struct trial){order->map, order->stages, link, has_awaited});
        if (without.joins_ends || without.power != measure_gossip(&with).power)
            return false;
    }
    return true;
}

static bool is_spare(const struct tc_order *order, const struct trial *trial)
{
    const uint16_t *ends = order->map->links[trial->link].ends;
    if (!order->gossips)
        return keeps_quorum(trial, false);
    if (awaits_half(order, ends[0]) || awaits_half(order, ends[1]))
        return false;
    return measure_gossip(trial).joins_ends || leads_to_followers(order, trial->link);
}

static bool has_stage(const struct tc_order *order, enum tc_order_stage stage)
{
    for (uint32_t link = 0; link < order->map->link_count; link++)
        if (order->stages[link] == stage)
            return true;
    return false;
}

enum tc_order_rating tc_order_rate(const struct tc_order *order, uint32_t link)
{
    const struct trial trial = {.map = order->map, .stages = order->stages, .link = link};
    assert(link < order->map->link_count && order->stages[link] == TC_ORDER_DUE);
    if (is_spare(order, &trial))
        return TC_ORDER_SPARE;
    if (has_stage(order, TC_ORDER_AWAITED))
        return TC_ORDER_WAIT;
    return keeps_quorum(&trial, order->gossips) || !has_stage(order, TC_ORDER_LOST) ? TC_ORDER_ALONE : TC_ORDER_WAIT;
}

enum tc_order_obstacle tc_order_find_obstacle(const struct tc_topology *map, bool gossips, uint32_t link)
{
    assert(link < map->link_count);
    const enum tc_redial *redial = map->links[link].redial;
    if (!tc_topology_is_read(map, &map->links[link]) || redial[0] == TC_REDIAL_AT_ONCE ||
        redial[1] == TC_REDIAL_AT_ONCE)
        return TC_ORDER_SAFE;
    if (redial[0] == TC_REDIAL_NEVER && redial[1] == TC_REDIAL_NEVER)
        return TC_ORDER_NO_RETURN;
    const bool is_slow =
        redial[0] != TC_REDIAL_UNKNOWN && (redial[0] == TC_REDIAL_LATER || redial[1] == TC_REDIAL_LATER);
    return is_slow && !keeps_quorum(&(struct trial){.map = map, .link = link}, gossips) ? TC_ORDER_STANDSTILL
                                                                                        : TC_ORDER_SAFE;
}
