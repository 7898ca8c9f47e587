/* Reads regions { … }: latencies by where the nodes are. */
#include "proxy/base/words.h"
#include "scenario_read.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define JITTER_MAX 10.0
#define WITHIN_NS  UINT64_C(500000)
#define KNOWN      12

/* Round trips between regions of Microsoft Azure in milliseconds: the medians of the 30 days before 2 July 2026, from
 * https://learn.microsoft.com/azure/networking/azure-network-latency (row: source). In the order of this list its names
 * there are East US, West US, Brazil South, North Europe, UK South, Germany West Central, South Africa North, Central
 * India, Southeast Asia, Japan East, Korea Central, Australia East. */
static const struct {
    const char *name;
    uint16_t round_trip_ms[KNOWN - 1]; /* to the regions before it */
} known[KNOWN] = {
    {"virginia", {0}},
    {"california", {74}},
    {"sao-paulo", {120, 172}},
    {"ireland", {74, 135, 175}},
    {"london", {79, 140, 181, 13}},
    {"frankfurt", {95, 149, 197, 26, 17}},
    {"johannesburg", {220, 273, 321, 172, 163, 165}},
    {"pune", {202, 223, 306, 149, 140, 143, 137}},
    {"singapore", {237, 172, 338, 176, 169, 169, 181, 60}},
    {"tokyo", {171, 108, 264, 228, 228, 235, 248, 124, 72}},
    {"seoul", {193, 131, 285, 237, 239, 243, 240, 120, 65, 31}},
    {"sydney", {203, 147, 298, 267, 265, 268, 275, 154, 96, 105, 135}},
};

struct regions {
    char path[96]; /* of the latency */
    char names[TC_REGIONS_MAX][TC_NAME_MAX];
    uint32_t count;
    uint8_t at[TC_NODES_MAX]; /* the list that was read last */
    uint32_t at_count;
};

static int find_known(const char *name)
{
    for (int i = 0; i < KNOWN; i++)
        if (strcmp(known[i].name, name) == 0)
            return i;
    return -1;
}

/* One way between two known regions; 0: unknown. */
static uint64_t known_latency_ns(const char *one, const char *other)
{
    const int a = find_known(one), b = find_known(other);
    if (a < 0 || b < 0)
        return 0;
    return (a > b ? known[a].round_trip_ms[b] : known[b].round_trip_ms[a]) * UINT64_C(500000);
}

static int find_region(const struct regions *regions, const char *name)
{
    return TC_FIND_WORD(regions->names, regions->count, name);
}

/* The region named by the string on top; -1 after an error. New names are added if `may_add`. */
static int read_region(struct tc_reader *r, struct regions *regions, const char *path, bool may_add)
{
    const char *name = lua_type(r->L, -1) == LUA_TSTRING ? lua_tostring(r->L, -1) : NULL;
    if (!name || !*name || strlen(name) >= TC_NAME_MAX) {
        tc_read_mistake(r, path, "the name of a region", -1);
        return -1;
    }
    const int found = find_region(regions, name);
    if (found >= 0)
        return found;
    if (!may_add) {
        const char *words[TC_REGIONS_MAX];
        for (uint32_t i = 0; i < regions->count; i++)
            words[i] = regions->names[i];
        const char *near = tc_lua_nearest(name, words, regions->count);
        tc_read_fail(r, path, "%s: no replica is in '%s'%s%s%s", path, name, near ? "; did you mean '" : "",
                     near ? near : "", near ? "'?" : "");
        return -1;
    }
    if (regions->count == TC_REGIONS_MAX) {
        tc_read_fail(r, path, "%s: expected at most %d regions; '%s' is one more", path, TC_REGIONS_MAX, name);
        return -1;
    }
    snprintf(regions->names[regions->count], TC_NAME_MAX, "%s", name);
    return (int)regions->count++;
}

/* Reads a list of regions into regions->at; returns whether there was one. */
static bool read_region_list(struct tc_reader *r, int map, struct regions *regions, const char *key, bool may_add)
{
    char path[160];
    snprintf(path, sizeof path, "%s.%s", regions->path, key);
    if (!tc_read_table(r, map, regions->path, key, "a list of regions' names"))
        return false;
    const size_t count = lua_rawlen(r->L, -1);
    if (count < 1 || count > TC_REPLICAS_MAX)
        tc_read_fail(r, path, "%s: expected 1 to %d names, found %zu", path, TC_REPLICAS_MAX, count);
    regions->at_count = 0;
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        const int region = read_region(r, regions, path, may_add);
        if (region >= 0)
            regions->at[regions->at_count++] = (uint8_t)region;
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
    return !r->code;
}

static void place_nodes(const struct regions *regions, struct tc_link_latency *latency, uint32_t first, uint32_t end)
{
    for (uint32_t node = first; node < end; node++)
        latency->region[node] = regions->at[(node - first) % regions->at_count];
}

/* The entry { "a", "b", seconds } on top. */
static void read_link(struct tc_reader *r, const char *path, struct regions *regions, struct tc_link_latency *latency,
                      bool given[TC_REGIONS_MAX][TC_REGIONS_MAX])
{
    int ends[2] = {-1, -1};
    const int entry = lua_gettop(r->L);
    if (!lua_istable(r->L, entry)) {
        tc_read_mistake(r, path, "entries { \"a\", \"b\", seconds }", entry);
        return;
    }
    for (int i = 0; i < 2; i++) {
        lua_rawgeti(r->L, entry, i + 1);
        ends[i] = read_region(r, regions, path, false);
        lua_pop(r->L, 1);
        if (r->code)
            return;
    }
    lua_rawgeti(r->L, entry, 3);
    const double seconds = lua_tonumber(r->L, -1);
    if (lua_type(r->L, -1) != LUA_TNUMBER || !(seconds >= 0 && seconds <= TC_LATENCY_MAX_S))
        tc_read_mistake(r, path, "0 to 1000 seconds as the third value of { \"a\", \"b\", seconds }", -1);
    else if (ends[0] == ends[1])
        tc_read_fail(r, path, "%s: '%s' to itself: that is 'within'", path, regions->names[ends[0]]);
    else if (given[ends[0]][ends[1]])
        tc_read_fail(r, path, "%s: '%s' and '%s' are given twice", path, regions->names[ends[0]],
                     regions->names[ends[1]]);
    lua_pop(r->L, 1);
    if (r->code)
        return;
    given[ends[0]][ends[1]] = given[ends[1]][ends[0]] = true;
    latency->region_ns[ends[0]][ends[1]] = latency->region_ns[ends[1]][ends[0]] = (uint64_t)floor(seconds * 1e9 + 0.5);
}

/* Neither the file nor the list of known regions has this latency: the first name that is not known may be misspelt. */
static void report_missing_link(struct tc_reader *r, const char *path, const char *one, const char *other)
{
    const char *words[KNOWN];
    const char *unknown = find_known(one) < 0 ? one : other;
    for (int i = 0; i < KNOWN; i++)
        words[i] = known[i].name;
    const char *near = tc_lua_nearest(unknown, words, KNOWN);
    tc_read_fail(r, path,
                 "%s: expected { \"%s\", \"%s\", seconds } too, found nothing: '%s' is no region that turncoat knows "
                 "('turncoat help regions' lists them)%s%s%s",
                 path, one, other, unknown, near ? "; did you mean '" : "", near ? near : "", near ? "'?" : "");
}

static void read_links(struct tc_reader *r, int map, struct regions *regions, struct tc_link_latency *latency)
{
    char path[160];
    bool given[TC_REGIONS_MAX][TC_REGIONS_MAX] = {{false}};
    snprintf(path, sizeof path, "%s.links", regions->path);
    if (tc_read_table(r, map, regions->path, "links", "a list like { { \"a\", \"b\", 0.04 }, … }")) {
        const size_t count = lua_rawlen(r->L, -1);
        for (size_t i = 1; i <= count && !r->code; i++) {
            lua_rawgeti(r->L, -1, (lua_Integer)i);
            read_link(r, path, regions, latency, given);
            lua_pop(r->L, 1);
        }
        lua_pop(r->L, 1);
    }
    for (uint32_t a = 0; a < regions->count; a++)
        for (uint32_t b = 0; b < a && !r->code; b++) {
            if (given[a][b])
                continue;
            const uint64_t ns = known_latency_ns(regions->names[a], regions->names[b]);
            latency->region_ns[a][b] = latency->region_ns[b][a] = ns;
            if (ns == 0)
                report_missing_link(r, path, regions->names[b], regions->names[a]);
        }
}

/* regions { "a", "b" } is short for regions { replicas = { "a", "b" } }. */
static void move_short_list(struct tc_reader *r, int map)
{
    const lua_Integer count = (lua_Integer)lua_rawlen(r->L, map);
    if (count == 0 || lua_getfield(r->L, map, "replicas") != LUA_TNIL)
        return;
    lua_createtable(r->L, (int)count, 0);
    for (lua_Integer i = 1; i <= count; i++) {
        lua_rawgeti(r->L, map, i);
        lua_rawseti(r->L, -2, i);
    }
    for (lua_Integer i = count; i > 0; i--) {
        lua_pushnil(r->L);
        lua_rawseti(r->L, map, i);
    }
    lua_setfield(r->L, map, "replicas");
}

void tc_regions_read(struct tc_reader *r, int table, const char *path, struct tc_link_latency *latency,
                     char names[static TC_LINKS_TEXT])
{
    struct regions regions = {.count = 0};
    double jitter = 0;
    uint64_t within_ns = WITHIN_NS;
    snprintf(regions.path, sizeof regions.path, "%s", path);
    latency->model = TC_LATENCY_REGIONS;
    if (lua_getfield(r->L, table, "map") != LUA_TTABLE) {
        tc_read_mistake(r, path, "regions { \"a\", \"b\", … }", -1);
        return;
    }
    const int map = lua_gettop(r->L);
    move_short_list(r, map);
    tc_read_api_keys(r, map, path, "regions", TC_API_REGIONS);
    if (!read_region_list(r, map, &regions, "replicas", true)) {
        tc_read_fail(r, path, "%s: regions need replicas = { \"a\", \"b\", … }: where each replica is", path);
        return;
    }
    place_nodes(&regions, latency, 0, TC_CLIENT_FIRST);
    read_region_list(r, map, &regions, "clients", false);
    if (r->code)
        return;
    place_nodes(&regions, latency, TC_CLIENT_FIRST, TC_NODES_MAX);
    tc_read_seconds(r, map, path, "within", 0, TC_LATENCY_MAX_S, &within_ns);
    for (uint32_t i = 0; i < regions.count; i++)
        latency->region_ns[i][i] = within_ns;
    read_links(r, map, &regions, latency);
    if (tc_read_number(r, map, path, "jitter", 0, JITTER_MAX, &jitter))
        latency->jitter_milli = (uint32_t)floor(jitter * 1000 + 0.5);
    size_t used = 0;
    for (uint32_t i = 0; i < regions.count && used < TC_LINKS_TEXT; i++)
        used += (size_t)snprintf(names + used, TC_LINKS_TEXT - used, "%s%s", i ? ", " : "", regions.names[i]);
    lua_settop(r->L, map - 1);
}
