#include "groups.h"

#include "protocol.h"
#include "proxy/base/nodeset.h"

struct tc_nodeset tc_group_members(const struct tc_cluster *cluster, uint32_t group)
{
    struct tc_nodeset members = {0};
    for (uint32_t node = 0; node < cluster->n; node++)
        if (tc_group_of(cluster, node) == group)
            tc_nodeset_add(&members, node);
    return members;
}

static uint32_t count_members(const struct tc_cluster *cluster, uint32_t group)
{
    uint32_t count = 0;
    for (uint32_t node = 0; node < cluster->n; node++)
        count += tc_group_of(cluster, node) == group;
    return count;
}

uint32_t tc_group_size(const struct tc_cluster *cluster)
{
    return cluster->group_count ? count_members(cluster, tc_group_chosen(cluster)) : tc_cluster_voters(cluster);
}

uint32_t tc_group_bearable(const struct tc_cluster *cluster, uint32_t group)
{
    const uint32_t most = tc_protocol_faults_max(count_members(cluster, group));
    return cluster->f < most ? cluster->f : most;
}

uint32_t tc_groups_bearable(const struct tc_cluster *cluster)
{
    uint32_t sum = 0;
    for (uint32_t group = 1; group <= cluster->group_count; group++)
        sum += tc_group_bearable(cluster, group);
    return cluster->group_count ? sum : cluster->f;
}

void tc_group_select(const struct tc_cluster *cluster, uint32_t group, struct tc_cluster *out)
{
    *out = *cluster;
    if (cluster->group_count == 0)
        return;
    out->group = group;
    out->f = tc_group_bearable(cluster, group);
    for (uint32_t node = 0; node < cluster->n; node++)
        out->powers[node] = tc_group_counts(out, node) ? cluster->powers[node] : 0;
}

struct tc_nodeset tc_group_within(const struct tc_cluster *cluster, uint32_t group, const struct tc_nodeset *set)
{
    struct tc_nodeset within = tc_group_members(cluster, group);
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        within.words[i] &= set->words[i];
    return within;
}
