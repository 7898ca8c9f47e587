/* Reads which nodes of a cluster vote, and with what power. */
#include "scenario_read.h"

#include <string.h>

void tc_votes_read(struct tc_reader *r, int table, const char *path, struct tc_cluster_node *node)
{
    node->is_follower = tc_read_flag(r, table, "follower", path, "true or false for follower");
    node->is_expendable = tc_read_flag(r, table, "expendable", path, "true or false for expendable");
}

void tc_followers_count(struct tc_reader *r, struct tc_cluster_spec *spec)
{
    uint32_t voters = spec->cluster.n;
    while (voters > TC_CLUSTER_N_MIN && spec->nodes[voters - 1].is_follower)
        voters--;
    for (uint32_t i = 0; i < voters; i++)
        if (spec->nodes[i].is_follower)
            tc_read_fail(r, "follower",
                         "follower: expected at least %d replicas that vote, and the followers after "
                         "all of them, found a follower with id %u",
                         TC_CLUSTER_N_MIN, i);
    spec->cluster.follower_count = spec->cluster.n - voters;
    if (spec->start && spec->cluster.follower_count > 0)
        tc_read_fail(r, "follower", "follower: only cluster { … } has followers");
}

/* If `powers` is a text like "2,1,1,1", pushes the list of its parts. */
static bool push_parts(lua_State *L, int table)
{
    if (lua_getfield(L, table, "powers") != LUA_TSTRING) {
        lua_pop(L, 1);
        return false;
    }
    const char *text = lua_tostring(L, -1);
    lua_newtable(L);
    for (int place = 1; text && place <= TC_REPLICAS_MAX + 1; place++) {
        const size_t len = strcspn(text, ",");
        lua_pushlstring(L, text, len);
        lua_rawseti(L, -2, place);
        text = text[len] ? text + len + 1 : NULL;
    }
    lua_remove(L, -2);
    return true;
}

void tc_powers_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    struct tc_cluster *cluster = &spec->cluster;
    spec->sets_powers = push_parts(r->L, table);
    if (!spec->sets_powers && !tc_read_table(r, table, "", "powers", "a list like { 40, 20, 20, 20 }"))
        return;
    const size_t count = lua_rawlen(r->L, -1);
    uint64_t sum = 0;
    if (count != cluster->n && count != tc_cluster_voters(cluster))
        tc_read_fail(r, "powers", "powers: expected one for each of %u replicas, found %zu%s", cluster->n, count,
                     spec->sets_powers ? ". Give their number with --set n=N, and not with -n" : "");
    for (size_t i = 1; i <= count && !r->code; i++) {
        int is_integer;
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        const lua_Integer power = lua_tointegerx(r->L, -1, &is_integer);
        if (is_integer && power >= 0 && power <= TC_POWER_MAX - (lua_Integer)sum)
            sum += cluster->powers[i - 1] = (uint64_t)power;
        else
            tc_read_mistake(r, "powers", "whole numbers from 0, with a sum below 2^60", -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}
