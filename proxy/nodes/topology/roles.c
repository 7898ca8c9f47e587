#include "roles.h"

/* True if a node without a known key may be one of the validators. */
static bool has_unplaced_validator(const struct tc_topology *map)
{
    for (uint16_t node = 0; node < map->node_count; node++)
        if (map->nodes[node].power > 0 && map->nodes[node].address.port == 0 && !map->nodes[node].id[0])
            return true;
    return !map->has_validator_set;
}

/* The other end of a link; TC_TOPOLOGY_NONE: the node is not at this link, or the other end is a seed. */
static uint16_t find_peer(const struct tc_topology *map, const struct tc_topology_link *link, uint16_t node)
{
    if (link->ends[0] != node && link->ends[1] != node)
        return TC_TOPOLOGY_NONE;
    const uint16_t peer = link->ends[link->ends[0] == node];
    return map->nodes[peer].role == TC_TOPOLOGY_SEED ? TC_TOPOLOGY_NONE : peer;
}

/* A peer that has not told its key may be another sentry. */
static bool is_behind_sentries(const struct tc_topology *map, uint16_t validator)
{
    for (uint32_t i = 0; i < map->link_count; i++) {
        const uint16_t peer = find_peer(map, &map->links[i], validator);
        if (peer != TC_TOPOLOGY_NONE && map->nodes[peer].role == TC_TOPOLOGY_VALIDATOR)
            return false;
    }
    return map->nodes[validator].has_all_links;
}

static bool is_dead_end(const struct tc_topology *map, uint16_t node)
{
    uint32_t peers = 0;
    for (uint32_t i = 0; i < map->link_count; i++)
        peers += find_peer(map, &map->links[i], node) != TC_TOPOLOGY_NONE;
    return peers == 1 && map->nodes[node].has_all_links;
}

static void mark_sentries(struct tc_topology *map, uint16_t validator)
{
    for (uint32_t i = 0; i < map->link_count; i++) {
        const uint16_t peer = find_peer(map, &map->links[i], validator);
        if (peer != TC_TOPOLOGY_NONE && map->nodes[peer].role == TC_TOPOLOGY_FOLLOWER && !is_dead_end(map, peer))
            map->nodes[peer].role = TC_TOPOLOGY_SENTRY;
    }
}

void tc_topology_assign_roles(struct tc_topology *map)
{
    const bool may_vote = has_unplaced_validator(map);
    for (struct tc_topology_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        const bool is_known = !may_vote || (map->has_validator_set && node->key.len > 0);
        if (node->power > 0)
            node->role = TC_TOPOLOGY_VALIDATOR;
        else if (node->role == TC_TOPOLOGY_PEER && is_known)
            node->role = TC_TOPOLOGY_FOLLOWER;
    }
    for (uint16_t node = 0; node < map->node_count; node++)
        if (map->nodes[node].role == TC_TOPOLOGY_VALIDATOR && is_behind_sentries(map, node))
            mark_sentries(map, node);
}

uint16_t tc_topology_count_role(const struct tc_topology *map, enum tc_topology_role role)
{
    uint16_t count = 0;
    for (uint16_t node = 0; node < map->node_count; node++)
        count += map->nodes[node].role == role;
    return count;
}
