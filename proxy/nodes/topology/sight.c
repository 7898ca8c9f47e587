#include "sight.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#define OUTSIDE TC_TOPOLOGY_NODES_MAX /* a further node, which stands for all unknown links */

static bool is_seed(const struct tc_topology *map, uint16_t node)
{
    return map->nodes[node].role == TC_TOPOLOGY_SEED;
}

static bool has_end(const struct tc_topology_link *link, uint16_t node)
{
    return link->ends[0] == node || link->ends[1] == node;
}

static bool has_seed(const struct tc_topology *map, const struct tc_topology_link *link)
{
    return is_seed(map, link->ends[0]) || is_seed(map, link->ends[1]);
}

bool tc_topology_is_read(const struct tc_topology *map, const struct tc_topology_link *link)
{
    return link->ends[0] < map->replica_count && link->ends[1] < map->replica_count && !has_seed(map, link) &&
           tc_topology_is_in_reach(map, link);
}

bool tc_topology_is_heard(const struct tc_topology *map, uint16_t node)
{
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++)
        if (has_end(link, node) && tc_topology_is_read(map, link))
            return true;
    return false;
}

/* ---- cut vertices ---- */

/* Disjoint sets of nodes. */
struct components {
    uint16_t parents[OUTSIDE + 1];
};

static uint16_t find_root(struct components *c, uint16_t node)
{
    while (c->parents[node] != node)
        node = c->parents[node] = c->parents[c->parents[node]];
    return node;
}

static void join_nodes(struct components *c, uint16_t a, uint16_t b)
{
    const uint16_t root = find_root(c, a);
    c->parents[root] = find_root(c, b);
}

/* The groups of connected validators other than `node`, with its links or without them. */
static uint32_t count_groups(const struct tc_topology *map, uint16_t node, bool has_its_links)
{
    struct components c;
    bool is_counted[OUTSIDE + 1] = {0};
    uint32_t count = 0;
    for (uint16_t i = 0; i <= OUTSIDE; i++)
        c.parents[i] = i;
    for (uint16_t i = 0; i < map->node_count; i++)
        if (!map->nodes[i].has_all_links && (has_its_links || i != node))
            join_nodes(&c, i, OUTSIDE);
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++)
        if (!has_seed(map, link) && (has_its_links || !has_end(link, node)))
            join_nodes(&c, link->ends[0], link->ends[1]);
    for (uint16_t i = 0; i < map->node_count; i++) {
        if (i == node || map->nodes[i].power == 0)
            continue;
        const uint16_t root = find_root(&c, i);
        count += !is_counted[root];
        is_counted[root] = true;
    }
    return count;
}

/* Nodes with unknown links may all be connected with each other, and count as if they were. */
static bool is_cut_vertex(const struct tc_topology *map, uint16_t node)
{
    assert(node < map->node_count);
    return count_groups(map, node, false) > count_groups(map, node, true);
}

bool tc_topology_is_hub(const struct tc_topology *map, uint16_t node)
{
    bool has_other_link = false;
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++)
        has_other_link |= tc_topology_is_read(map, link) && !has_end(link, node);
    return (!has_other_link && tc_topology_is_heard(map, node)) || is_cut_vertex(map, node);
}

uint32_t tc_topology_count_bearable(const struct tc_topology *map)
{
    const uint64_t total = tc_topology_total_power(map);
    uint32_t validators = 0;
    bool has_light = false;
    for (const struct tc_topology_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        validators += node->power > 0;
        has_light |= node->power > 0 && 3 * node->power < total;
    }
    return validators > 3 ? (validators - 1) / 3 : has_light;
}

/* ---- claims ---- */

const char *tc_topology_claim_name(enum tc_topology_claim claim)
{
    static const char *const names[TC_TOPOLOGY_CLAIM_COUNT] = {"agreement", "progress", "evidence", "the voting rules"};
    assert(claim < TC_TOPOLOGY_CLAIM_COUNT);
    return names[claim];
}

/* A link of a replica on which turncoat cannot stand. A seed closes at once the links that others dial, but keeps its
 * own and passes on votes there. Peers without an id may be clients, which are read. */
static bool is_hidden(const struct tc_topology *map, const struct tc_topology_link *link)
{
    const uint16_t low = link->ends[0] < link->ends[1] ? link->ends[0] : link->ends[1];
    const uint16_t high = link->ends[0] < link->ends[1] ? link->ends[1] : link->ends[0];
    if (low >= map->replica_count || is_seed(map, link->ends[1]))
        return false;
    return !tc_topology_is_in_reach(map, link) || (high >= map->replica_count && map->nodes[high].id[0] != '\0');
}

static bool sees_all_links(const struct tc_topology *map, char why[static TC_TOPOLOGY_WHY_SIZE])
{
    uint16_t unknown = TC_TOPOLOGY_NONE;
    uint32_t elsewhere = 0;
    const struct tc_topology_link *hidden = NULL;
    for (uint16_t node = map->replica_count; node-- > 0;) {
        elsewhere += !map->nodes[node].is_in_reach;
        if (!map->nodes[node].has_all_links)
            unknown = node;
    }
    for (uint32_t i = 0; !hidden && i < map->link_count; i++)
        if (is_hidden(map, &map->links[i]))
            hidden = &map->links[i];
    if (!hidden && unknown == TC_TOPOLOGY_NONE)
        return true;
    if (elsewhere > 1)
        (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE, "turncoat sees no link between two replicas that are elsewhere");
    else if (hidden)
        (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE, "replica %u has a peer that is not in the cluster file",
                       hidden->ends[hidden->ends[0] >= map->replica_count]);
    else
        (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE, "the links of replica %u, which is elsewhere, are not known",
                       unknown);
    return false;
}

static bool has_read_link(const struct tc_topology *map, char why[static TC_TOPOLOGY_WHY_SIZE])
{
    for (uint32_t i = 0; i < map->link_count; i++)
        if (tc_topology_is_read(map, &map->links[i]))
            return true;
    (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE,
                   "no link between two replicas of the cluster file is in reach: add a peer with at = \"elsewhere\"");
    return false;
}

/* A vote counts only if its signer is a replica. */
static bool sees_quorums(const struct tc_topology *map, char why[static TC_TOPOLOGY_WHY_SIZE])
{
    const uint64_t total = tc_topology_total_power(map);
    uint64_t listed = 0;
    for (uint16_t node = 0; node < map->replica_count; node++)
        listed += map->nodes[node].power;
    if (3 * listed > 2 * total)
        return has_read_link(map, why);
    (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE,
                   "the validators of the cluster file have %" PRIu64 " of the total power of %" PRIu64
                   ", which is no quorum: let 'turncoat discover' write the file again, so that it lists the others",
                   listed, total);
    return false;
}

/* The replicas with decisions to read, if any can be read. A log is in reach with its replica. */
static uint32_t count_reporters(const struct tc_topology *map)
{
    uint32_t count = 0;
    for (uint16_t node = 0; node < map->replica_count; node++)
        count += map->nodes[node].is_in_reach || map->nodes[node].has_rpc;
    return count;
}

/* Agreement needs two replicas besides the traitor, or one replica and the signed commits. If all messages are seen,
 * the voting rules show safety in its place. */
static bool can_judge_agreement(const struct tc_topology *map, bool has_decisions,
                                char why[static TC_TOPOLOGY_WHY_SIZE])
{
    if (sees_all_links(map, why))
        return true;
    if (!has_decisions) {
        (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE,
                       "no replica's decisions can be read: give one of them `rpc` or `log`");
        return false;
    }
    return count_reporters(map) > 2 || !map->has_validator_set || sees_quorums(map, why);
}

bool tc_topology_can_judge(const struct tc_topology *map, enum tc_topology_claim claim, bool has_decisions,
                           char why[static TC_TOPOLOGY_WHY_SIZE])
{
    switch (claim) {
    case TC_TOPOLOGY_AGREEMENT:
        return can_judge_agreement(map, has_decisions, why);
    case TC_TOPOLOGY_PROGRESS: /* a traitor's own decisions show none */
        return !map->has_validator_set || (has_decisions && count_reporters(map) > 1) || sees_quorums(map, why);
    case TC_TOPOLOGY_EVIDENCE: /* without a validator set, links may be too short-lived for the map */
        return !map->has_validator_set || has_read_link(map, why);
    default:
        return sees_all_links(map, why);
    }
}
