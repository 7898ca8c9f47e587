#include "topology.h"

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

bool tc_topology_is_in_reach(const struct tc_topology *map, const struct tc_topology_link *link)
{
    return map->nodes[link->ends[0]].is_in_reach || map->nodes[link->ends[1]].is_in_reach;
}
