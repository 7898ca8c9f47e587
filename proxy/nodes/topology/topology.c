#include "topology.h"

#include <assert.h>
#include <string.h>

uint16_t tc_topology_add_node(struct tc_topology *map)
{
    if (map->node_count == TC_TOPOLOGY_NODES_MAX)
        return TC_TOPOLOGY_NONE;
    map->nodes[map->node_count] = (struct tc_topology_node){0};
    return map->node_count++;
}

void tc_topology_add_link(struct tc_topology *map, uint16_t dialler, uint16_t listener)
{
    assert(dialler < map->node_count && listener < map->node_count);
    if (dialler == listener || tc_topology_find_link(map, dialler, listener))
        return;
    if (map->link_count < TC_TOPOLOGY_LINKS_MAX)
        map->links[map->link_count++] = (struct tc_topology_link){.ends = {dialler, listener}};
    else
        map->nodes[dialler].has_all_links = map->nodes[listener].has_all_links = false;
}

uint16_t tc_topology_find_id(const struct tc_topology *map, const char *id)
{
    for (uint16_t node = 0; id[0] && node < map->node_count; node++)
        if (strcmp(map->nodes[node].id, id) == 0)
            return node;
    return TC_TOPOLOGY_NONE;
}

const struct tc_topology_link *tc_topology_find_link(const struct tc_topology *map, uint16_t a, uint16_t b)
{
    for (uint32_t i = 0; i < map->link_count; i++) {
        const uint16_t *ends = map->links[i].ends;
        if ((ends[0] == a && ends[1] == b) || (ends[0] == b && ends[1] == a))
            return &map->links[i];
    }
    return NULL;
}

uint64_t tc_topology_total_power(const struct tc_topology *map)
{
    uint64_t total = 0;
    for (uint16_t node = 0; node < map->node_count; node++)
        total += map->nodes[node].power;
    return total;
}

uint64_t tc_topology_height(const struct tc_topology *map)
{
    uint64_t height = 0;
    for (uint16_t node = 0; node < map->node_count; node++)
        height = map->nodes[node].height > height ? map->nodes[node].height : height;
    return height;
}

const char *tc_topology_role_name(enum tc_topology_role role)
{
    static const char *const names[] = {[TC_TOPOLOGY_PEER] = "peer",
                                        [TC_TOPOLOGY_VALIDATOR] = "validator",
                                        [TC_TOPOLOGY_SENTRY] = "sentry",
                                        [TC_TOPOLOGY_SEED] = "seed",
                                        [TC_TOPOLOGY_FOLLOWER] = "follower"};
    return names[role];
}

bool tc_topology_is_in_reach(const struct tc_topology *map, const struct tc_topology_link *link)
{
    return map->nodes[link->ends[0]].is_in_reach || map->nodes[link->ends[1]].is_in_reach;
}
