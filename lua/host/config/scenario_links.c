/* Reads the conditions of links: latency, jitter, bandwidth, loss, and pairs of nodes with conditions of their own.
 * They are the words of a cluster's `links`, and of the simulated `network` of a scenario. */
#include "scenario_read.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define BANDWIDTH_MAX 1e12
#define JITTER_MAX    10.0
#define LOSS_MAX      0.9
#define CHANCES       65536.0
/* Turncoat's own replicas wait so many latencies for a decision before they change the view: three rounds of messages,
 * on both sides the client's, and as much again for a slow one. */
#define VIEW_LATENCIES 10

static const char latencies[] =
    "seconds, uniform(least, most), constant(seconds), log_normal(median, sigma) or regions { … }";

/* ---- latencies ---- */

void tc_read_latency(struct tc_reader *r, int table, const char *path, const char *key, uint64_t *to_ns)
{
    char full[160];
    if (tc_read_seconds(r, table, path, key, 0, TC_LATENCY_MAX_S, to_ns) || r->code)
        return;
    snprintf(full, sizeof full, "%s.%s", path, key);
    tc_read_mistake(r, full, "seconds", 0);
}

void tc_uniform_read(struct tc_reader *r, int table, const char *path, uint64_t *least_ns, uint64_t *most_ns)
{
    tc_read_latency(r, table, path, "least", least_ns);
    tc_read_latency(r, table, path, "most", most_ns);
    if (!r->code && *least_ns > *most_ns)
        tc_read_fail(r, path, "%s: uniform(least, most): expected least ≤ most", path);
}

static void read_log_normal(struct tc_reader *r, int table, const char *path, struct tc_link_latency *latency)
{
    double sigma = 0;
    latency->model = TC_LATENCY_LOG_NORMAL;
    tc_read_latency(r, table, path, "median", &latency->median_ns);
    tc_read_seconds(r, table, path, "most", 0, TC_LATENCY_MAX_S, &latency->max_ns);
    if (tc_read_number(r, table, path, "sigma", 0.001, TC_SIGMA_MILLI_MAX / 1000.0, &sigma))
        latency->sigma_milli = (uint32_t)floor(sigma * 1000 + 0.5);
    else if (!r->code)
        tc_read_fail(r, path, "%s: log_normal(median, sigma): expected sigma, found nothing", path);
}

/* Replaces the number of at least 0 on top by constant(number). */
static void expand_number(struct tc_reader *r)
{
    if (lua_type(r->L, -1) != LUA_TNUMBER || !(lua_tonumber(r->L, -1) >= 0))
        return;
    lua_createtable(r->L, 0, 2);
    lua_insert(r->L, -2);
    lua_setfield(r->L, -2, "seconds");
    tc_lua_set_text(r->L, "model", "constant");
}

const char *tc_model_push(struct tc_reader *r, int table, const char *path, const char *key, const char *expected)
{
    char full[160];
    if (r->code || lua_getfield(r->L, table, key) == LUA_TNIL) {
        if (!r->code)
            lua_pop(r->L, 1);
        return NULL;
    }
    const char *model = NULL;
    expand_number(r);
    if (lua_istable(r->L, -1)) {
        if (lua_getfield(r->L, -1, "model") == LUA_TSTRING)
            model = lua_tostring(r->L, -1); /* the table keeps it alive */
        lua_pop(r->L, 1);
    }
    if (model)
        return model;
    snprintf(full, sizeof full, "%s.%s", path, key);
    tc_read_mistake(r, full, expected, -1);
    return NULL;
}

/* Reads uniform or constant at `table`; false if it is another model. */
static bool read_range(struct tc_reader *r, int table, const char *model, const char *path, uint64_t *min_ns,
                       uint64_t *max_ns)
{
    if (strcmp(model, "uniform") == 0) {
        tc_uniform_read(r, table, path, min_ns, max_ns);
        return true;
    }
    if (strcmp(model, "constant") != 0)
        return false;
    tc_read_latency(r, table, path, "seconds", min_ns);
    *max_ns = *min_ns;
    return true;
}

/* Returns whether there is one. */
static bool read_latency(struct tc_reader *r, int links, const char *parent, struct tc_links_spec *to,
                         char names[static TC_LINKS_TEXT])
{
    struct tc_link_latency *latency = &to->conditions.latency;
    const char *model = tc_model_push(r, links, parent, "latency", latencies);
    char path[96];
    if (!model)
        return false;
    const int table = lua_gettop(r->L);
    snprintf(path, sizeof path, "%s.latency", parent);
    if (strcmp(model, "log_normal") == 0)
        read_log_normal(r, table, path, latency);
    else if (strcmp(model, "regions") == 0)
        tc_regions_read(r, table, path, latency, names);
    else if (!read_range(r, table, model, path, &latency->min_ns, &latency->max_ns))
        tc_read_mistake(r, path, latencies, table);
    lua_settop(r->L, table - 1);
    return !r->code;
}

/* A share of the latency, for latencies that do not vary by themselves. */
static void read_jitter(struct tc_reader *r, int links, const char *parent, struct tc_links_spec *to)
{
    struct tc_link_latency *latency = &to->conditions.latency;
    char path[96];
    double jitter = 0;
    if (!tc_read_number(r, links, parent, "jitter", 0, JITTER_MAX, &jitter))
        return;
    const uint64_t milli = (uint64_t)floor(jitter * 1000 + 0.5);
    snprintf(path, sizeof path, "%s.jitter", parent);
    if (!to->has_latency)
        tc_read_fail(r, path, "%s: expected a latency too: jitter is a share of it", path);
    else if (latency->model == TC_LATENCY_REGIONS && latency->jitter_milli == 0)
        latency->jitter_milli = (uint32_t)milli;
    else if (latency->model == TC_LATENCY_UNIFORM && latency->min_ns == latency->max_ns)
        latency->max_ns += latency->min_ns * milli / 1000;
    else
        tc_read_fail(r, path,
                     "%s: this latency varies already: expected a number, constant(…) or regions { … } with it", path);
}

/* ---- bandwidth and loss, of all links or of one ---- */

static bool read_bandwidth(struct tc_reader *r, int table, const char *path, const char *key, uint64_t *to)
{
    double bandwidth;
    if (!tc_read_number(r, table, path, key, 1, BANDWIDTH_MAX, &bandwidth))
        return false;
    *to = (uint64_t)bandwidth;
    return true;
}

static bool read_loss(struct tc_reader *r, int table, const char *path, uint32_t *to)
{
    double loss;
    if (!tc_read_number(r, table, path, "loss", 0, LOSS_MAX, &loss))
        return false;
    *to = (uint32_t)floor(loss * CHANCES + 0.5);
    *to += *to == 0 && loss > 0; /* a given probability stays above 0 after rounding */
    return true;
}

/* ---- pairs ---- */

/* The node under `key` of the entry at `table`. */
static uint16_t read_end(struct tc_reader *r, int table, const char *path, const char *key,
                         const struct tc_cluster *cluster)
{
    char full[160];
    int exact;
    if (r->code)
        return TC_NODE_NONE;
    lua_getfield(r->L, table, key);
    const lua_Integer node = lua_tointegerx(r->L, -1, &exact);
    const bool is_replica = node >= 0 && node < cluster->n;
    const bool is_client = node >= TC_CLIENT_FIRST && node < TC_CLIENT_FIRST + (lua_Integer)cluster->client_count;
    snprintf(full, sizeof full, "%s.%s", path, key);
    if (lua_type(r->L, -1) != LUA_TNUMBER || !exact || (!is_replica && !is_client))
        tc_read_mistake(r, full, "a replica (from 0) or a client (from 128) of the cluster", -1);
    lua_pop(r->L, 1);
    return (uint16_t)node;
}

/* Converts { a, b, … } to { from = a, to = b, … }; true if the entry had that form, which means both directions. */
static bool name_ends(struct tc_reader *r, int table)
{
    static const char *const names[] = {"from", "to"};
    if (lua_rawlen(r->L, table) != 2)
        return false;
    for (lua_Integer i = 2; i > 0; i--) {
        lua_rawgeti(r->L, table, i);
        lua_setfield(r->L, table, names[i - 1]);
        lua_pushnil(r->L);
        lua_rawseti(r->L, table, i);
    }
    return true;
}

/* The entry on top. */
static void read_pair(struct tc_reader *r, const char *path, const struct tc_cluster *cluster,
                      struct tc_link_conditions *to)
{
    static const char *const keys[] = {"from", "to", "latency", "bandwidth", "loss"};
    static const char expected[] = "seconds, uniform(least, most) or constant(seconds)";
    const int table = lua_gettop(r->L);
    char full[160];
    struct tc_link_pair pair = {0};
    const bool both = name_ends(r, table);
    tc_read_keys(r, table, path, "an entry of pairs", keys, sizeof keys / sizeof *keys);
    pair.from = read_end(r, table, path, "from", cluster);
    pair.to = read_end(r, table, path, "to", cluster);
    if (pair.from == pair.to)
        tc_read_fail(r, path, "%s: expected two nodes, found %u twice", path, pair.from);
    const char *model = tc_model_push(r, table, path, "latency", expected);
    snprintf(full, sizeof full, "%s.latency", path);
    pair.has_latency = model && read_range(r, lua_gettop(r->L), model, full, &pair.min_ns, &pair.max_ns);
    if (model && !pair.has_latency)
        tc_read_fail(r, full, "%s: expected %s, found %s(…)", full, expected, model);
    lua_settop(r->L, table);
    pair.has_bandwidth = read_bandwidth(r, table, path, "bandwidth", &pair.bandwidth_bytes_per_s);
    pair.has_loss = read_loss(r, table, path, &pair.loss);
    if (!pair.has_latency && !pair.has_bandwidth && !pair.has_loss)
        tc_read_fail(r, path, "%s: expected latency, bandwidth or loss in each entry", path);
    to->pairs[to->pair_count++] = pair;
    pair.from = to->pairs[to->pair_count - 1].to;
    pair.to = to->pairs[to->pair_count - 1].from;
    if (both)
        to->pairs[to->pair_count++] = pair;
}

static void read_pairs(struct tc_reader *r, int links, const char *parent, const struct tc_cluster *cluster,
                       struct tc_link_conditions *to)
{
    static const char expected[] = "a list like { { 0, 2, latency = 0.1 }, … }";
    char path[96];
    snprintf(path, sizeof path, "%s.pairs", parent);
    if (!tc_read_table(r, links, parent, "pairs", expected))
        return;
    const size_t count = lua_rawlen(r->L, -1);
    if (count == 0 || count > TC_LINK_PAIRS_MAX / 2)
        tc_read_fail(r, path, "%s: expected a list of 1 to %d links, found %zu", path, TC_LINK_PAIRS_MAX / 2, count);
    for (size_t i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(r->L, -1, (lua_Integer)i) == LUA_TTABLE)
            read_pair(r, path, cluster, to);
        else
            tc_read_mistake(r, path, expected, -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

/* ---- the conditions in words ---- */

static void describe_latency(struct tc_links_spec *links, const char *names, size_t *used)
{
    const struct tc_link_latency *latency = &links->conditions.latency;
    char *text = links->text + *used;
    const size_t size = TC_LINKS_TEXT - *used;
    if (latency->model == TC_LATENCY_REGIONS)
        *used += (size_t)snprintf(text, size, "latency between %s (up to %.3g ms)", names,
                                  (double)tc_link_latency_most_ns(&links->conditions) / 1e6);
    else if (latency->model == TC_LATENCY_LOG_NORMAL)
        *used += (size_t)snprintf(text, size, "latency %.4g ms (median)", (double)latency->median_ns / 1e6);
    else if (latency->min_ns == latency->max_ns)
        *used += (size_t)snprintf(text, size, "latency %.4g ms", (double)latency->min_ns / 1e6);
    else
        *used += (size_t)snprintf(text, size, "latency %.4g to %.4g ms", (double)latency->min_ns / 1e6,
                                  (double)latency->max_ns / 1e6);
}

static void describe_links(struct tc_links_spec *links, const char *names)
{
    const struct tc_link_conditions *c = &links->conditions;
    size_t used = 0;
    if (links->has_latency)
        describe_latency(links, names, &used);
    if (c->latency.jitter_milli && used < TC_LINKS_TEXT)
        used += (size_t)snprintf(links->text + used, TC_LINKS_TEXT - used, ", jitter %.3g %%",
                                 c->latency.jitter_milli / 10.0);
    if (c->bandwidth_bytes_per_s && used < TC_LINKS_TEXT)
        used += (size_t)snprintf(links->text + used, TC_LINKS_TEXT - used, "%sbandwidth %.4g MB/s", used ? ", " : "",
                                 (double)c->bandwidth_bytes_per_s / 1e6);
    if (c->uplink_bytes_per_s && used < TC_LINKS_TEXT)
        used += (size_t)snprintf(links->text + used, TC_LINKS_TEXT - used, "%suplink of each node %.4g MB/s",
                                 used ? ", " : "", (double)c->uplink_bytes_per_s / 1e6);
    if (c->loss && used < TC_LINKS_TEXT)
        used += (size_t)snprintf(links->text + used, TC_LINKS_TEXT - used,
                                 "%s%.2g %% of the packets lost and sent again", used ? ", " : "", c->loss / 655.36);
    if (c->pair_count && used < TC_LINKS_TEXT)
        snprintf(links->text + used, TC_LINKS_TEXT - used, "%s%u link%s with conditions of %s own", used ? "; " : "",
                 c->pair_count, c->pair_count == 1 ? "" : "s", c->pair_count == 1 ? "its" : "their");
}

void tc_conditions_read(struct tc_reader *r, int table, const char *path, const struct tc_cluster *cluster,
                        struct tc_links_spec *to)
{
    char names[TC_LINKS_TEXT] = "";
    *to = (struct tc_links_spec){.given = true};
    to->has_latency = read_latency(r, table, path, to, names);
    read_jitter(r, table, path, to);
    read_bandwidth(r, table, path, "bandwidth", &to->conditions.bandwidth_bytes_per_s);
    read_bandwidth(r, table, path, "uplink", &to->conditions.uplink_bytes_per_s);
    read_loss(r, table, path, &to->conditions.loss);
    read_pairs(r, table, path, cluster, &to->conditions);
    if (!r->code)
        describe_links(to, names);
}

void tc_links_read(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec)
{
    struct tc_cluster *c = &spec->cluster;
    if (!tc_read_table(r, cluster, "", "links", "a table like { latency = 0.02, loss = 0.001 }"))
        return;
    const int table = lua_gettop(r->L);
    tc_read_api_keys(r, table, "links", "links", TC_API_LINKS);
    tc_conditions_read(r, table, "links", c, &spec->links);
    lua_settop(r->L, table - 1);
    const uint64_t timeout_ns = VIEW_LATENCIES * tc_link_latency_most_ns(&spec->links.conditions);
    if (r->code || !spec->start || spec->view_timeout_given || timeout_ns <= c->view_timeout_ns)
        return;
    c->view_timeout_ns = timeout_ns;
    if (c->view_timeout_max_ns < timeout_ns)
        c->view_timeout_max_ns = timeout_ns;
}
