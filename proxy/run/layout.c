#include "layout.h"

#include "lua/host/api/layout.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/start/names.h"
#include "proxy/nodes/topology/sight.h"

#include <assert.h>

static struct tc_layout layout; /* one run at a time */

static int find_replica(const void *self, const char *name, uint16_t *node, struct tc_error *err)
{
    const struct tc_run *run = self;
    const struct tc_topology *map = run->nodes.map;
    const char *monikers[TC_REPLICAS_MAX];
    for (uint16_t i = 0; map && i < map->replica_count; i++)
        monikers[i] = map->nodes[i].moniker;
    return tc_cluster_find_replica(&run->scenario->cluster, map ? monikers : NULL, name, node, err);
}

static void add_links(const struct tc_topology *map)
{
    for (uint16_t node = 0; node < map->replica_count; node++) {
        if (map->nodes[node].role == TC_TOPOLOGY_SEED)
            tc_nodeset_add(&layout.seeds, node);
        if (tc_topology_is_hub(map, node))
            tc_nodeset_add(&layout.hubs, node);
    }
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++)
        if (tc_topology_is_read(map, link)) {
            tc_nodeset_add(&layout.peers[link->ends[0]], link->ends[1]);
            tc_nodeset_add(&layout.peers[link->ends[1]], link->ends[0]);
        }
}

/* The replicas after the last validator are followers. Others without power count for no quorum either. */
static void set_voters(const struct tc_topology *map, struct tc_cluster *cluster)
{
    uint32_t voters = TC_CLUSTER_N_MIN;
    for (uint16_t node = 0; node < map->replica_count; node++) {
        cluster->powers[node] = map->nodes[node].power;
        if (cluster->powers[node] > 0 && node >= voters)
            voters = node + 1U;
    }
    cluster->follower_count = cluster->n > voters ? cluster->n - voters : 0;
    cluster->f = tc_topology_count_bearable(map);
}

static int add_keys(struct tc_run *run, struct tc_error *err)
{
    const struct tc_topology *map = run->nodes.map;
    for (uint16_t node = 0; run->nodes.driver->identities && node < map->replica_count; node++) {
        const struct tc_signer_key *key = &map->nodes[node].key;
        if (key->len > 0 && !tc_keyring_public(run->session.keys, node) &&
            run->nodes.driver->identities->add_public(run->session.keys, node, key, err) < 0)
            return tc_error_wrap(err, "replica %u", node);
    }
    return 0;
}

int tc_run_layout_open(struct tc_run *run, struct tc_error *err)
{
    const struct tc_topology *map = run->nodes.map;
    layout = (struct tc_layout){.find_replica = find_replica, .self = run};
    run->session.layout = &layout;
    for (uint32_t node = 0; node < run->session.cluster.n; node++)
        if (tc_is_elsewhere(&run->scenario->cluster.nodes[node]))
            tc_nodeset_add(&layout.elsewhere, node);
    if (!map)
        return 0;
    assert(map->replica_count == run->session.cluster.n);
    add_links(map);
    if (!map->has_validator_set)
        return 0;
    set_voters(map, &run->session.cluster);
    return add_keys(run, err);
}

/* turncoat lies only on the wire, so the process of a traitor stays correct, and its RPC tells the truth. */
void tc_run_layout_tell_judge(const struct tc_run *run)
{
    const struct tc_topology *map = run->nodes.map;
    struct tc_nodeset witnesses = {0};
    char why[TC_TOPOLOGY_WHY_SIZE];
    if (!map || !run->session.judge)
        return;
    tc_judge_set_seeds(run->session.judge, &layout.seeds);
    if (tc_topology_can_judge(map, TC_TOPOLOGY_RULES, true, why))
        return;
    tc_judge_links_hidden(run->session.judge, why);
    for (uint16_t node = 0; map->has_validator_set && node < map->replica_count; node++)
        if (map->nodes[node].is_in_reach)
            tc_nodeset_add(&witnesses, node);
    tc_judge_set_witnesses(run->session.judge, &witnesses);
}
