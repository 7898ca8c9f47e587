/* Twins: a second process of a traitor. Both are one node here, since each other node is connected to only one of them.
 * The world runs the process and routes the connections. */
#include "twin.h"
#include "note.h"

#include <stdlib.h>

/* A dialler that has not named itself yet is a client, unless it is outside the cluster and dials a service. */
static bool is_among(const struct tc_nodeset *nodes, const struct tc_pair *pair, uint16_t replica)
{
    const uint16_t other = pair->from == replica ? pair->to : pair->from;
    if (pair->from != replica && pair->to != replica)
        return false;
    return other == TC_NODE_NONE ? pair->carriage == TC_CARRY_LINK && tc_nodeset_has(nodes, TC_CLIENT_FIRST)
                                 : tc_nodeset_has(nodes, other);
}

bool tc_engine_is_twins_pair(const struct tc_engine *e, const struct tc_pair *pair, uint16_t node)
{
    return tc_nodeset_has(&e->twinned, node) && is_among(&e->twin_nodes[node], pair, node);
}

/* The clients' commands share a network, so they move together. */
static struct tc_nodeset complete_nodes(const struct tc_op *op)
{
    struct tc_nodeset nodes = op->block_count > 0 ? op->blocks[0] : (struct tc_nodeset){0};
    bool has_client = false;
    for (uint32_t node = TC_CLIENT_FIRST; node < TC_NODES_MAX; node++)
        has_client |= tc_nodeset_has(&nodes, node);
    for (uint32_t node = TC_CLIENT_FIRST; has_client && node < TC_NODES_MAX; node++)
        tc_nodeset_add(&nodes, node);
    tc_nodeset_remove(&nodes, op->node);
    return nodes;
}

/* Resets the connections of the nodes that change sides. `nodes` must be valid until the next step; NULL: the twin
 * ends. */
static void move_nodes(struct tc_engine *e, uint16_t replica, const struct tc_nodeset *nodes)
{
    const struct tc_nodeset before = e->twin_nodes[replica], after = nodes ? *nodes : (struct tc_nodeset){0};
    struct tc_action *action = tc_engine_add_action(e, TC_ACT_NODE);
    action->node = replica;
    action->verb = TC_TWIN;
    action->nodes = nodes;
    e->twin_nodes[replica] = after;
    e->faults_dirty = true;
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (pair && pair->open && is_among(&before, pair, replica) != is_among(&after, pair, replica))
            tc_engine_pair_down(e, TC_CONN_NEAR(i), true, true);
    }
}

/* NULL: it is possible, and the replica is in the Byzantine set from now on. */
static const char *admit_twin(struct tc_engine *e, uint16_t node)
{
    if (!e->cannot || e->cannot[TC_TWIN] || !e->attacking)
        return "twin: no second process can be started here";
    if (node >= e->config.env.cluster->n || !tc_nodeset_has(&e->traitors, node))
        return "twin: only a traitor can have a second process";
    tc_nodeset_add(&e->byzantine, node);
    e->traitors_acted = e->faults_dirty = true;
    tc_engine_faults_update(e);
    return NULL;
}

void tc_engine_twin_op(struct tc_engine *e, const struct tc_op *op)
{
    struct tc_decision d = tc_engine_decide(e, TC_TWIN, NULL);
    const struct tc_nodeset nodes = complete_nodes(op);
    const char *refusal = admit_twin(e, op->node);
    d.node = op->node;
    if (refusal) {
        tc_engine_note(e, TC_NOTE_NO_EFFECT, op->node, TC_NODE_NONE)->text = refusal;
    } else if (!tc_nodeset_has(&e->twinned, op->node) || !tc_nodeset_equal(&nodes, &e->twin_nodes[op->node])) {
        struct tc_nodeset *copy = tc_engine_copy(&nodes, sizeof nodes); /* the step may move nodes again */
        if (!e->twin_nodes)
            e->twin_nodes = calloc(TC_REPLICAS_MAX, sizeof *e->twin_nodes);
        d.effective = copy && e->twin_nodes;
        e->out_of_memory |= !d.effective;
        tc_engine_retire(e, copy);
        if (d.effective) {
            tc_nodeset_add(&e->twinned, op->node);
            move_nodes(e, op->node, copy);
        }
    }
    tc_engine_resolve(e, &d);
}

void tc_engine_twins_end(struct tc_engine *e)
{
    for (uint16_t node = 0; e->twin_nodes && node < TC_REPLICAS_MAX; node++)
        if (tc_nodeset_has(&e->twinned, node))
            move_nodes(e, node, NULL);
    e->twinned = (struct tc_nodeset){0};
}
