#include "restoration.h"

#include "order.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define WAIT_NS     UINT64_C(20000000000) /* CometBFT dials a persistent peer again within 8 s */
#define WAIT_BLOCKS 5
#define LAG_BLOCKS  2 /* by which the readings of two nodes that follow the chain may differ */
#define NAMES_MAX   4 /* in one sentence */

/* The nodes to restart. */
struct culprits {
    uint16_t nodes[NAMES_MAX];
    uint32_t count;
    bool is_listed[TC_TOPOLOGY_NODES_MAX];
};

static void add_culprit(struct culprits *culprits, uint16_t node)
{
    if (culprits->is_listed[node])
        return;
    culprits->is_listed[node] = true;
    if (culprits->count < NAMES_MAX)
        culprits->nodes[culprits->count] = node;
    culprits->count++;
}

static void add_advice(struct tc_text *text, const struct tc_topology *map, const struct culprits *culprits)
{
    for (uint32_t i = 0; i < culprits->count && i < NAMES_MAX; i++)
        tc_text_add(text, "%s%s", i == 0 ? ". Restart " : ", ", map->nodes[culprits->nodes[i]].name);
    if (culprits->count > NAMES_MAX)
        tc_text_add(text, " and %u more", culprits->count - NAMES_MAX);
}

static bool has_same_key(const struct tc_topology_node *a, const struct tc_topology_node *b)
{
    return a->key.len > 0 && a->key.len == b->key.len && memcmp(a->key.bytes, b->key.bytes, a->key.len) == 0;
}

static bool is_same_node(const struct tc_topology_node *a, const struct tc_topology_node *b)
{
    if (a->id[0] && b->id[0])
        return strcmp(a->id, b->id) == 0;
    return has_same_key(a, b) || (a->address.port != 0 && tc_socket_end_compare(&a->address, &b->address) == 0);
}

/* The number that a node of `before` has in `now`; TC_TOPOLOGY_NONE: it is not there. */
static uint16_t find_node(const struct tc_topology *before, uint16_t node, const struct tc_topology *now)
{
    if (node < before->replica_count)
        return node;
    for (uint16_t other = now->replica_count; other < now->node_count; other++)
        if (is_same_node(&before->nodes[node], &now->nodes[other]))
            return other;
    return TC_TOPOLOGY_NONE;
}

/* ---- powers ---- */

static uint64_t find_power(const struct tc_topology *now, const struct tc_topology_node *validator)
{
    for (uint16_t node = 0; node < now->node_count; node++)
        if (now->nodes[node].power > 0 && has_same_key(validator, &now->nodes[node]))
            return now->nodes[node].power;
    return 0;
}

/* A gain of power is not turncoat's doing, or follows from an announced loss, as when a candidate moves up. */
static bool check_powers(const struct tc_restoration *restoration, const struct tc_topology *now, struct tc_text *text)
{
    const struct tc_topology *before = restoration->before;
    if (!before->has_validator_set)
        return true;
    if (!now->has_validator_set) {
        tc_text_add(text, "no node tells the chain's validators any more. Restart the nodes that have ended");
        return false;
    }
    for (uint16_t node = 0; node < before->node_count; node++) {
        const struct tc_topology_node *validator = &before->nodes[node];
        const bool is_announced = node < before->replica_count && tc_nodeset_has(&restoration->punished, node);
        const uint64_t power = find_power(now, validator);
        if (power >= validator->power || is_announced)
            continue;
        tc_text_add(text,
                    "the power of %s fell from %" PRIu64 " to %" PRIu64 ", which the plan did not announce. No "
                    "restart brings it back: unjail the validator, or give it its stake again",
                    validator->name, validator->power, power);
        return false;
    }
    return true;
}

/* ---- peers ---- */

/* Seeds close their connections by themselves. */
static uint32_t count_peers(const struct tc_topology *map, uint16_t node)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < map->link_count; i++)
        for (unsigned side = 0; side < 2; side++)
            count +=
                map->links[i].ends[side] == node && map->nodes[map->links[i].ends[1 - side]].role != TC_TOPOLOGY_SEED;
    return count;
}

static bool has_redial(const struct tc_topology_link *link, enum tc_redial redial)
{
    return link->redial[0] == redial || link->redial[1] == redial;
}

/* Nodes that exchange addresses choose their peers at random, so other peers may take the place of such a link. */
static bool is_back(const struct tc_topology *before, const struct tc_topology_link *link,
                    const struct tc_topology *now)
{
    const uint16_t ends[2] = {find_node(before, link->ends[0], now), find_node(before, link->ends[1], now)};
    if (tc_topology_find_link(now, ends[0], ends[1]))
        return true;
    if (has_redial(link, TC_REDIAL_AT_ONCE) || !has_redial(link, TC_REDIAL_LATER))
        return false;
    for (unsigned side = 0; side < 2; side++)
        if (before->nodes[link->ends[side]].has_all_links &&
            count_peers(now, ends[side]) < count_peers(before, link->ends[side]))
            return false;
    return true;
}

/* The end that dials this link when it starts. */
static uint16_t find_dialler(const struct tc_topology_link *link)
{
    return link->redial[1] > link->redial[0] && link->redial[1] != TC_REDIAL_NEVER ? link->ends[1] : link->ends[0];
}

static bool check_peers(const struct tc_restoration *restoration, const struct tc_topology *now, struct tc_text *text)
{
    const struct tc_topology *before = restoration->before;
    struct culprits culprits = {0};
    uint32_t missing = 0;
    for (uint32_t i = 0; i < before->link_count; i++) {
        const struct tc_topology_link *link = &before->links[i];
        if (!restoration->is_cut[i] || is_back(before, link, now))
            continue;
        if (missing++ == 0)
            tc_text_add(text, "%s and %s have not connected again", before->nodes[link->ends[0]].name,
                        before->nodes[link->ends[1]].name);
        add_culprit(&culprits, find_dialler(link));
    }
    if (missing > 1)
        tc_text_add(text, ", nor %s %u other pair%s", missing == 2 ? "has" : "have", missing - 1,
                    missing == 2 ? "" : "s");
    add_advice(text, before, &culprits);
    return missing == 0;
}

/* ---- heights ---- */

/* Each replica must get a block that was made after turncoat left. One that lagged before must only go on. */
static uint64_t find_goal(const struct tc_restoration *restoration, uint16_t node)
{
    const uint64_t height = restoration->before->nodes[node].height;
    if (height + LAG_BLOCKS < tc_topology_height(restoration->before))
        return height + !restoration->may_idle;
    return restoration->first_height + !restoration->may_idle;
}

static bool check_heights(const struct tc_restoration *restoration, const struct tc_topology *now, struct tc_text *text)
{
    const struct tc_topology *before = restoration->before;
    struct culprits culprits = {0};
    for (uint16_t node = 0; node < before->replica_count; node++) {
        const struct tc_topology_node *was = &before->nodes[node];
        const uint64_t height = now->nodes[node].height;
        if (was->height == 0 || was->role == TC_TOPOLOGY_SEED || height >= find_goal(restoration, node))
            continue;
        if (culprits.count == 0 && height == 0)
            tc_text_add(text, "%s does not tell its height any more", was->name);
        else if (culprits.count == 0 && height == tc_topology_height(now))
            tc_text_add(text, "the chain stands still at height %" PRIu64, height);
        else if (culprits.count == 0)
            tc_text_add(text, "%s is at height %" PRIu64 ", and the chain at %" PRIu64, was->name, height,
                        tc_topology_height(now));
        add_culprit(&culprits, node);
    }
    add_advice(text, before, &culprits);
    return culprits.count == 0;
}

/* ---- the whole ---- */

static bool check_reach(const struct tc_topology *before, const struct tc_topology *now, struct tc_text *text)
{
    struct culprits culprits = {0};
    for (uint16_t node = 0; node < before->replica_count; node++) {
        if (!before->nodes[node].is_in_reach || now->nodes[node].is_in_reach)
            continue;
        if (culprits.count == 0)
            tc_text_add(text, "%s does not run, or is out of reach", before->nodes[node].name);
        add_culprit(&culprits, node);
    }
    add_advice(text, before, &culprits);
    return culprits.count == 0;
}

static void describe_match(const struct tc_restoration *restoration, const struct tc_topology *now,
                           struct tc_text *text)
{
    const struct tc_topology *before = restoration->before;
    tc_text_add(text, "all nodes have their peers");
    if (tc_topology_height(now) > 0)
        tc_text_add(text, ", and the chain is at height %" PRIu64, tc_topology_height(now));
    for (uint16_t node = 0; before->has_validator_set && node < before->replica_count; node++) {
        const struct tc_topology_node *validator = &before->nodes[node];
        const uint64_t power = find_power(now, validator);
        if (power < validator->power)
            tc_text_add(text, ". As announced, the power of %s fell from %" PRIu64 " to %" PRIu64, validator->name,
                        validator->power, power);
    }
}

uint64_t tc_restoration_wait_ns(const struct tc_restoration *restoration)
{
    const struct tc_topology *before = restoration->before;
    uint64_t longest_ns = 0;
    for (uint32_t i = 0; i < before->link_count; i++) {
        const struct tc_topology_link *link = &before->links[i];
        const uint64_t pause_ns = has_redial(link, TC_REDIAL_AT_ONCE)
                                      ? tc_order_find_back_off_ns(before, link, restoration->held_ns)
                                      : 2 * before->exchange_ns;
        if (restoration->is_cut[i] && pause_ns > longest_ns)
            longest_ns = pause_ns;
    }
    return WAIT_NS + WAIT_BLOCKS * before->block_interval_ns + longest_ns;
}

bool tc_restoration_check(struct tc_restoration *restoration, const struct tc_topology *now, struct tc_text *text)
{
    assert(now->replica_count == restoration->before->replica_count);
    if (!restoration->has_begun)
        restoration->first_height = tc_topology_height(now);
    restoration->has_begun = restoration->first_height > 0;
    const bool is_restored = check_reach(restoration->before, now, text) && check_powers(restoration, now, text) &&
                             check_peers(restoration, now, text) && check_heights(restoration, now, text);
    if (is_restored)
        describe_match(restoration, now, text);
    return is_restored;
}
