/* Replicas that join: those that start late, and those that an empty one replaces.
 *
 * A late replica is down until the attack starts it, or ends. A joining replica cannot vote yet, so it is in the faulty
 * or unreachable set until it has executed a decision that the others made after its start. */
#include "internal.h"

#include <assert.h>

void tc_engine_set_late(struct tc_engine *e, const struct tc_nodeset *late)
{
    assert(!e->begun);
    e->joins.late = *late;
    tc_nodeset_union(&e->exited, late);
    tc_nodeset_union(&e->killed, late);
    e->faults_dirty |= !tc_nodeset_empty(late);
}

bool tc_engine_is_late(const struct tc_engine *e, uint16_t node)
{
    return e && tc_nodeset_has(&e->joins.late, node);
}

void tc_engine_order_join(struct tc_engine *e, uint16_t node, enum tc_how how)
{
    assert(node < TC_REPLICAS_MAX);
    tc_nodeset_remove(&e->joins.late, node);
    e->joins.ordered[node] = (uint8_t)(how == TC_HOW_ANY ? TC_HOW_BLOCKS : how);
}

enum tc_how tc_engine_begin_join(struct tc_engine *e, uint16_t node)
{
    const enum tc_how how = node < TC_REPLICAS_MAX ? e->joins.ordered[node] : TC_HOW_ANY;
    if (how == TC_HOW_ANY)
        return how;
    e->joins.ordered[node] = TC_HOW_ANY;
    e->joins.goals[node] = e->leaders.decided;
    tc_nodeset_add(&e->joins.behind, node);
    return how;
}

void tc_engine_advance_join(struct tc_engine *e, uint16_t node, uint64_t sequence)
{
    if (!tc_nodeset_has(&e->joins.behind, node) || sequence < e->joins.goals[node])
        return;
    tc_nodeset_remove(&e->joins.behind, node);
    e->faults_dirty = true;
}

void tc_engine_add_joining(struct tc_engine *e)
{
    e->faults.joining = tc_nodeset_without(&e->joins.behind, &e->faults.liveness);
    tc_nodeset_union(&e->faults.liveness, &e->faults.joining);
}
