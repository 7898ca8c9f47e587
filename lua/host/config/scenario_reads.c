/* Reads the entries of a cluster that say how its clients read, and what they may expect
 * (reference/manual/protocol.md). */
#include "reference/replica/replica.h"
#include "scenario_read.h"

/* Whether the table has an entry that only quorum reads have, and may have it. */
static bool has_quorum_entry(struct tc_reader *r, int table, const char *key, const struct tc_cluster *cluster)
{
    const bool is_given = lua_getfield(r->L, table, key) != LUA_TNIL;
    lua_pop(r->L, 1);
    if (is_given && !r->code && cluster->reads != TC_READS_QUORUM)
        tc_read_fail(r, key, "%s: expected it only beside reads = \"quorum\"", key);
    return is_given && !r->code;
}

static void read_quorum_entries(struct tc_reader *r, int table, struct tc_cluster *cluster)
{
    uint64_t number;
    if (has_quorum_entry(r, table, "read_quorum", cluster) &&
        tc_read_integer(r, table, "", "read_quorum", 1, cluster->n, &number))
        cluster->read_quorum = (uint32_t)number;
    if (has_quorum_entry(r, table, "write_quorum", cluster) &&
        tc_read_integer(r, table, "", "write_quorum", 1, cluster->n, &number))
        cluster->write_quorum = (uint32_t)number;
    if (!has_quorum_entry(r, table, "forwarding", cluster))
        return;
    if (lua_getfield(r->L, table, "forwarding") != LUA_TBOOLEAN)
        tc_read_mistake(r, "forwarding", "true or false", -1);
    cluster->withholds_decisions = !lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
}

void tc_reads_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    static const char *const reads[] = TC_READS_NAMES, *const levels[] = TC_CONSISTENCY_NAMES;
    struct tc_cluster *cluster = &spec->cluster;
    const struct tc_replica_class *replica = tc_replica_find(spec->protocol);
    int choice;
    if (tc_read_choice(r, table, "", "reads", reads, TC_READS_COUNT, &choice))
        cluster->reads = (enum tc_reads)choice;
    if (!r->code && cluster->reads != TC_READS_ORDERED && spec->protocol[0] &&
        !(replica && replica->has_unordered_reads))
        tc_read_fail(r, "reads",
                     "reads: only the reference PBFT has this option, this cluster speaks %s; "
                     "`consistency` says what reads are judged by",
                     spec->protocol);
    read_quorum_entries(r, table, cluster);
    if (tc_read_choice(r, table, "", "consistency", levels, TC_CONSISTENCY_COUNT, &choice))
        cluster->consistency = (enum tc_consistency)choice;
    tc_read_seconds(r, table, "", "history_unit", 1e-9, 3600, &cluster->history_unit_ns);
}
