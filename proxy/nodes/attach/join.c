/* A node that fetches a snapshot verifies it with headers from an RPC server that its operator trusts. In a laboratory
 * the other nodes often answer only on their own loopback. So the node gets a gateway on its loopback, which leads to a
 * replica that is running and has the newest blocks. Cuts do not affect the gateway. */
#include "join.h"

#include "lab.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/start/commands.h"

#include <string.h>

/* Below the ports that the kernel assigns, so that it is the same in each run. */
#define GATEWAY "127.0.0.1:26599"

/* There is one run at a time. */
static struct {
    uint64_t heights[TC_REPLICAS_MAX]; /* the highest execution of each replica's present process */
    /* A node logs a decision before it can answer for it, so the one before the newest is trusted. Sequence 0: none. */
    struct tc_trust newest, trusted;
    struct tc_nodeset joined;     /* they may lack old blocks */
    struct tc_nodeset configured; /* turncoat has replaced their configuration */
    struct tc_endpoint gateway;
    struct tc_nodeset has_gateway;
} joins;

static bool can_configure(const struct tc_run_nodes *nodes, uint16_t node)
{
    return tc_run_has_commands(nodes) && nodes->driver->homes && nodes->scenario->cluster.nodes[node].home[0];
}

const char *tc_run_snapshot_obstacle(const struct tc_run_nodes *nodes)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    bool has_server = false;
    if (!tc_run_has_commands(nodes))
        return "it needs your own replicas, which turncoat starts: use --cluster";
    for (uint16_t node = 0; node < spec->cluster.n; node++) {
        if (spec->nodes[node].others[TC_START_JOIN])
            return NULL;
        has_server |= can_configure(nodes, node) && spec->nodes[node].rpc[0];
    }
    if (nodes->driver->homes)
        return has_server ? NULL : "no replica has a home and an rpc address, which state sync needs";
    return "the cluster file does not say how a replica fetches one: add join = \"COMMAND\"";
}

int tc_run_joins_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_handler *handler = nodes->session->handler;
    memset(&joins, 0, sizeof joins);
    if (!handler || !nodes->supervisor)
        return 0;
    for (uint16_t node = 0; node < TC_NODES_MAX; node++) {
        if (!tc_nodeset_has(&handler->late, node))
            continue;
        if (node >= nodes->session->cluster.n)
            return tc_error_set(err, TC_EUSAGE, "late: expected replicas of the cluster, found %u", node);
        tc_supervisor_defer(nodes->supervisor, node);
    }
    tc_engine_set_late(nodes->session->engine, &handler->late);
    return 0;
}

void tc_run_joins_observe(const struct tc_observation *o)
{
    if (o->kind == TC_OBS_NODE_EXIT && o->node < TC_REPLICAS_MAX)
        joins.heights[o->node] = 0;
    if (o->kind != TC_OBS_EXECUTED || o->node >= TC_REPLICAS_MAX || o->executed.sequence <= joins.heights[o->node])
        return;
    joins.heights[o->node] = o->executed.sequence;
    if (o->executed.sequence > joins.newest.sequence && o->executed.value.state == TC_VALUE_BYTES) {
        joins.trusted = joins.newest;
        joins.newest = (struct tc_trust){.sequence = o->executed.sequence, .value = o->executed.value};
    }
}

/* The running replica with an RPC that is furthest ahead. One that has joined comes last. TC_NODE_NONE: none. */
static uint16_t choose_server(const struct tc_run_nodes *nodes, uint16_t joiner)
{
    const struct tc_nodeset *down = &tc_engine_faults(nodes->session->engine)->down;
    uint16_t best = TC_NODE_NONE;
    uint64_t best_height = 0;
    for (uint32_t node = 0; node < nodes->session->cluster.n && node < TC_REPLICAS_MAX; node++) {
        const uint64_t height = tc_nodeset_has(&joins.joined, node) ? 0 : joins.heights[node];
        if (node == joiner || tc_nodeset_has(down, node) || !nodes->scenario->cluster.nodes[node].rpc[0])
            continue;
        if (best == TC_NODE_NONE || height > best_height) {
            best = (uint16_t)node;
            best_height = height;
        }
    }
    return best;
}

bool tc_run_is_gateway(uint16_t node, const struct tc_endpoint *address)
{
    return tc_nodeset_has(&joins.has_gateway, node) && tc_endpoint_equal(address, &joins.gateway);
}

int tc_run_connect_gateway(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const uint16_t server = choose_server(nodes, node);
    struct tc_endpoint rpc;
    if (server == TC_NODE_NONE || tc_endpoint_parse(tc_run_lab_rpc(nodes->lab, server), &rpc, NULL) < 0)
        return tc_error_set(err, TC_EUNREACHABLE, "no other replica with an rpc address is running");
    return tc_connect_start_on(tc_run_lab_socket(nodes, server, &rpc), &rpc, NULL, err);
}

static int open_gateway(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    if (tc_nodeset_has(&joins.has_gateway, node))
        return 0;
    tc_endpoint_parse(GATEWAY, &joins.gateway, NULL);
    const struct tc_live_route route = {
        .from = TC_NODE_NONE, .to = node, .carriage = TC_CARRY_SERVICE, .address = joins.gateway};
    const int fd = tc_lab_listen(tc_run_lab_network(nodes->lab), node, &joins.gateway, err);
    if (fd < 0)
        return fd;
    if (!tc_live_port_open(nodes->live, &route, fd))
        return tc_error_set(err, TC_EMEMORY, "no memory for a port");
    tc_nodeset_add(&joins.has_gateway, node);
    return 0;
}

/* Without `trust`, the node gets its own configuration back. */
static int configure_node(struct tc_run_nodes *nodes, uint16_t node, const struct tc_trust *trust, struct tc_error *err)
{
    const char *path = tc_commands_replace_settings(tc_run_lab_commands(nodes->lab), node);
    tc_nodeset_add(&joins.configured, node);
    return nodes->driver->homes->write_settings(&nodes->scenario->cluster, node, trust, path, err);
}

int tc_run_prepare_join(void *self, uint16_t node, enum tc_how how, struct tc_error *err)
{
    struct tc_run_nodes *nodes = self;
    const struct tc_cluster_node *all = nodes->scenario->cluster.nodes;
    const uint16_t server = choose_server(nodes, node);
    struct tc_trust trust = joins.trusted;
    tc_nodeset_add(&joins.joined, node);
    if (tc_run_has_commands(nodes))
        tc_commands_add_joiner(tc_run_lab_commands(nodes->lab), node);
    if (how == TC_HOW_SNAPSHOT && can_configure(nodes, node) && trust.sequence > 0 && server != TC_NODE_NONE) {
        const bool is_separate = tc_run_lab_is_separate(nodes->lab);
        const int status = is_separate ? open_gateway(nodes, node, err) : 0;
        trust.server = is_separate ? GATEWAY : all[server].rpc;
        return status < 0 ? status : configure_node(nodes, node, &trust, err);
    }
    const int status = tc_nodeset_has(&joins.configured, node) ? configure_node(nodes, node, NULL, err) : 0;
    if (status < 0 || how != TC_HOW_SNAPSHOT || all[node].others[TC_START_JOIN])
        return status;
    return tc_error_set(err, TC_ENOT_FOUND, "%s",
                        can_configure(nodes, node)
                            ? "that needs two earlier decisions, and another running replica with an rpc address"
                            : "the cluster file gives it no `join`");
}
