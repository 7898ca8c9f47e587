/* Groups of replicas that each keep a log of their own, such as shards (tc_cluster.group_of). Pure.
 *
 * Groups are numbered from 1. A cluster without groups counts as the one group 1. Each group is judged with a copy of
 * the cluster in which `group` is set; replicas keep their numbers there. */
#ifndef TC_GROUPS_H
#define TC_GROUPS_H

#include "cluster.h"

/* The group of a node; 0: it is in none, as clients are. */
static inline uint32_t tc_group_of(const struct tc_cluster *cluster, uint32_t node)
{
    return node >= cluster->n ? 0 : cluster->group_count ? cluster->group_of[node] : 1;
}

/* Whether the node is a replica that counts: any of the whole cluster, or a member in the copy for one group. */
static inline bool tc_group_counts(const struct tc_cluster *cluster, uint32_t node)
{
    return node < cluster->n && (cluster->group == 0 || cluster->group_of[node] == cluster->group);
}

/* The group whose leaders and quorums apply: that of the copy, else the first one. */
static inline uint32_t tc_group_chosen(const struct tc_cluster *cluster)
{
    return cluster->group ? cluster->group : 1;
}

struct tc_nodeset tc_group_members(const struct tc_cluster *cluster, uint32_t group);

/* The number of voting members of the chosen group. */
uint32_t tc_group_size(const struct tc_cluster *cluster);

/* The faulty members that a group tolerates: less than a third, and at most the cluster's f. */
uint32_t tc_group_bearable(const struct tc_cluster *cluster, uint32_t group);

/* The sum of these over all groups; without groups, the cluster's f. */
uint32_t tc_groups_bearable(const struct tc_cluster *cluster);

/* Makes the copy of a cluster for one of its groups. Without groups it equals the cluster. */
void tc_group_select(const struct tc_cluster *cluster, uint32_t group, struct tc_cluster *out);

/* The nodes of the set that are members of the group. */
struct tc_nodeset tc_group_within(const struct tc_cluster *cluster, uint32_t group, const struct tc_nodeset *set);

#endif
