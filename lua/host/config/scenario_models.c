/* Reads network, disk and clocks of a scenario, which define the simulated world. */
#include "scenario_read.h"

#include "proxy/base/nodeset.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define OFFSET_MAX 1e9
#define CHANCES    65536.0
#define PPM        1e6

/* ---- network ---- */

static void network_read(struct tc_reader *r, int scenario, const struct tc_cluster *cluster,
                         struct tc_world_spec *world)
{
    struct tc_sim_network *network = &world->network;
    struct tc_links_spec links;
    const char *known[32];
    double loss;
    if (!tc_read_table(r, scenario, "", "network", "a table like { latency = uniform(0.001, 0.002) }"))
        return;
    const int table = lua_gettop(r->L);
    world->has_network = true;
    size_t count = tc_api_names(TC_API_LINKS, known, 16);
    count += tc_api_names(TC_API_NETWORK, known + count, 16);
    tc_read_keys(r, table, "network", "network", known, count);
    tc_conditions_read(r, table, "network", cluster, &links);
    network->links = links.conditions;
    world->has_latency = links.has_latency;
    tc_read_seconds(r, table, "network", "gst", 0, 86400, &network->gst_ns);
    tc_read_seconds(r, table, "network", "delay_before_gst", 0, TC_LATENCY_MAX_S, &network->gst_delay_ns);
    if (tc_read_number(r, table, "network", "loss_before_gst", 0, 1, &loss) && loss > 0) {
        network->gst_loss = (uint32_t)floor(loss * CHANCES + 0.5);
        network->gst_loss += network->gst_loss == 0; /* a given probability stays above 0 after rounding */
    }
    if (!r->code && network->gst_ns == 0 && (network->gst_loss || network->gst_delay_ns))
        tc_read_fail(r, "network", "network: loss and delay before gst need gst = seconds, found nothing");
    lua_settop(r->L, table - 1);
}

/* ---- nodes ---- */

static bool is_cluster_node(const struct tc_cluster *cluster, lua_Integer node, bool clients)
{
    return (node >= 0 && node < cluster->n) ||
           (clients && node >= TC_CLIENT_FIRST && node < TC_CLIENT_FIRST + (lua_Integer)cluster->client_count);
}

static void node_take(struct tc_reader *r, const char *path, const struct tc_cluster *cluster, bool clients,
                      struct tc_nodeset *to)
{
    int exact;
    const lua_Integer node = lua_tointegerx(r->L, -1, &exact);
    if (lua_type(r->L, -1) == LUA_TNUMBER && exact && is_cluster_node(cluster, node, clients))
        tc_nodeset_add(to, (uint32_t)node);
    else
        tc_read_mistake(r, path,
                        clients ? "replicas (from 0) or clients (from 128) of the cluster"
                                : "replicas (from 0) of the cluster",
                        -1);
}

/* Reads the list of nodes under `key`; returns whether there was one. */
static bool nodes_read(struct tc_reader *r, int table, const char *path, const char *key,
                       const struct tc_cluster *cluster, bool clients, struct tc_nodeset *to)
{
    char full[160];
    snprintf(full, sizeof full, "%s.%s", path, key);
    if (!tc_read_table(r, table, path, key, "a list of nodes like { 1, 2 }"))
        return false;
    const size_t count = lua_rawlen(r->L, -1);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        node_take(r, full, cluster, clients, to);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
    return !r->code;
}

/* ---- disk ---- */

static void sync_read(struct tc_reader *r, int disk, struct tc_world_spec *world)
{
    static const char expected[] = "uniform(least, most) or constant(seconds)", path[] = "disk.sync";
    struct tc_sim_disk *to = &world->disk;
    const char *model = tc_model_push(r, disk, "disk", "sync", expected);
    if (!model)
        return;
    const int table = lua_gettop(r->L);
    world->has_sync = true;
    if (strcmp(model, "uniform") == 0) {
        tc_uniform_read(r, table, path, &to->sync_min_ns, &to->sync_max_ns);
    } else if (strcmp(model, "constant") == 0) {
        tc_read_latency(r, table, path, "seconds", &to->sync_min_ns);
        to->sync_max_ns = to->sync_min_ns;
    } else {
        tc_read_fail(r, path, "disk.sync: expected %s, found %s(…)", expected, model);
    }
    lua_settop(r->L, table - 1);
}

static void slow_read(struct tc_reader *r, int disk, const struct tc_cluster *cluster, struct tc_sim_disk *to)
{
    static const char *const known[] = {"nodes", "by"};
    if (!tc_read_table(r, disk, "disk", "slow", "a table like { nodes = { 2 }, by = 0.05 }"))
        return;
    const int table = lua_gettop(r->L);
    tc_read_keys(r, table, "disk.slow", "disk.slow", known, 2);
    tc_read_latency(r, table, "disk.slow", "by", &to->slow_ns);
    if (!nodes_read(r, table, "disk.slow", "nodes", cluster, false, &to->slow))
        tc_read_fail(r, "disk.slow", "disk.slow: expected nodes = { … } too: the nodes with slow disks");
    lua_settop(r->L, table - 1);
}

static void disk_read(struct tc_reader *r, int scenario, const struct tc_cluster *cluster, struct tc_world_spec *world)
{
    static const char *const ways[] = {"some", "lost", "kept"}; /* in the order of enum tc_sim_unsynced */
    int way;
    if (!tc_read_table(r, scenario, "", "disk", "a table like { sync = constant(0.001), unsynced = \"lost\" }"))
        return;
    const int table = lua_gettop(r->L);
    world->has_disk = true;
    tc_read_api_keys(r, table, "disk", "disk", TC_API_DISK);
    sync_read(r, table, world);
    slow_read(r, table, cluster, &world->disk);
    if (tc_read_choice(r, table, "disk", "unsynced", ways, 3, &way))
        world->disk.unsynced = (enum tc_sim_unsynced)way;
    lua_settop(r->L, table - 1);
}

/* ---- clocks ---- */

/* The entry on top. */
static void clock_read(struct tc_reader *r, const struct tc_cluster *cluster, struct tc_world_spec *world)
{
    static const char path[] = "clocks";
    struct tc_sim_clock clock = {0};
    struct tc_nodeset nodes = {0};
    double drift = 0;
    const int table = lua_gettop(r->L);
    tc_read_api_keys(r, table, path, "an entry of clocks", TC_API_CLOCK);
    if (!r->code && lua_getfield(r->L, table, "node") != LUA_TNIL)
        node_take(r, "clocks.node", cluster, true, &nodes);
    nodes_read(r, table, path, "nodes", cluster, true, &nodes);
    if (!r->code && tc_nodeset_count(&nodes) == 0)
        tc_read_fail(r, path, "clocks: expected node = … or nodes = { … } in each entry: the nodes with this clock");
    tc_read_seconds(r, table, path, "offset", 0, OFFSET_MAX, &clock.offset_ns);
    if (tc_read_number(r, table, path, "drift", -TC_SIM_DRIFT_PPM_MAX / PPM, TC_SIM_DRIFT_PPM_MAX / PPM, &drift))
        clock.drift_ppm = (int32_t)floor(drift * PPM + 0.5);
    for (uint32_t node = 0; node < TC_NODES_MAX && !r->code; node++)
        if (tc_nodeset_has(&nodes, node))
            world->clocks[node] = clock;
    lua_settop(r->L, table);
}

static void clocks_read(struct tc_reader *r, int scenario, const struct tc_cluster *cluster,
                        struct tc_world_spec *world)
{
    static const char expected[] = "a list like { { node = 1, offset = 0.5 }, … }";
    if (!tc_read_table(r, scenario, "", "clocks", expected))
        return;
    const int table = lua_gettop(r->L);
    const size_t count = lua_rawlen(r->L, table);
    world->has_clocks = true;
    if (count != tc_lua_keys(r->L, table))
        tc_read_mistake(r, "clocks", expected, table);
    for (size_t i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(r->L, table, (lua_Integer)i) == LUA_TTABLE)
            clock_read(r, cluster, world);
        else
            tc_read_mistake(r, "clocks", expected, -1);
        lua_pop(r->L, 1);
    }
    lua_settop(r->L, table - 1);
}

void tc_models_read(struct tc_reader *r, int table, const struct tc_cluster *cluster, struct tc_world_spec *world)
{
    network_read(r, table, cluster, world);
    disk_read(r, table, cluster, world);
    clocks_read(r, table, cluster, world);
}
