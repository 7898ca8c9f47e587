/* Reads `extends` and `compose` of a cluster, by lua/compose/extend.lua. */
#include "lua/host/compose/compose.h"
#include "scenario_read.h"

#include <string.h>

static void mark_keys(lua_State *L, enum tc_api_scope scope, bool value)
{
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (row->scope == scope)
            tc_lua_set_boolean(L, row->name, value);
}

static void read_bases(struct tc_reader *r, int result)
{
    uint32_t line;
    lua_getfield(r->L, result, "bases");
    for (int i = 0; i < TC_BASES_MAX; i++) {
        lua_rawgeti(r->L, -1, i + 1);
        const char *kind = tc_declared_kind(r->L, -1);
        if (kind && strcmp(kind, "cluster") != 0)
            tc_read_fail(r, "extends", "extends: expected a file with cluster { … }, found %s { … }", kind);
        r->bases[i] = tc_declared_source(r->L, -1, &line);
        lua_pop(r->L, 1);
    }
}

/* The list of texts under `key`, as a row that ends with an empty text. */
static const char *keep_texts(struct tc_reader *r, int result, const char *key)
{
    luaL_Buffer row;
    lua_getfield(r->L, result, key);
    const int list = lua_gettop(r->L);
    luaL_buffinit(r->L, &row);
    for (size_t i = 1; i <= lua_rawlen(r->L, list); i++) {
        lua_rawgeti(r->L, list, (lua_Integer)i);
        luaL_addvalue(&row);
        luaL_addchar(&row, '\0');
    }
    luaL_pushresult(&row);
    const char *kept = tc_start_keep(lua_tostring(r->L, -1), lua_rawlen(r->L, -1) + 1);
    if (!kept)
        tc_read_fail(r, "", "out of memory");
    lua_pop(r->L, 2);
    return kept;
}

void tc_cluster_extend(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    lua_State *L = r->L;
    struct tc_sandbox *box = tc_sandbox_of(L);
    const struct tc_source *running = box->source;
    const int result = lua_gettop(L) + 1;
    const bool has_base =
        lua_getfield(L, table, "extends") != LUA_TNIL || lua_getfield(L, table, "compose") != LUA_TNIL;
    lua_settop(L, result - 1);
    if (has_base && spec->start)
        tc_read_fail(r, "", "only cluster { … } builds on other files, reference { … } does not");
    if (!has_base || r->code)
        return;
    tc_compose_push_module(L, "extend");
    lua_pushvalue(L, table);
    lua_pushstring(L, r->source->path);
    lua_newtable(L);
    mark_keys(L, TC_API_REPLICA, true);
    mark_keys(L, TC_API_CLUSTER, false);
    box->source = r->source;                  /* `load` finds files beside it */
    const int status = lua_pcall(L, 3, 1, 0); /* the module itself catches all but the end of its budgets */
    box->source = running;
    if (status != LUA_OK) {
        tc_read_fail(r, "", "this cluster and its files need too many instructions or too much memory to read");
        tc_sandbox_arm(box);
        lua_settop(L, result - 1);
        return;
    }
    read_bases(r, result);
    spec->base_roles = keep_texts(r, result, "roles");
    spec->base_notes = keep_texts(r, result, "notes");
    spec->base_files = keep_texts(r, result, "files");
    spec->base_secrets = keep_texts(r, result, "secrets");
    lua_getfield(L, result, "has_question");
    spec->has_base_question = lua_toboolean(L, -1);
    const bool has_key = lua_getfield(L, result, "key") == LUA_TSTRING;
    const bool is_refused = lua_getfield(L, result, "refusal") == LUA_TSTRING;
    if (is_refused && has_key)
        tc_read_fail(r, lua_tostring(L, -2), "%s", lua_tostring(L, -1));
    else if (is_refused)
        r->code = tc_error_set(r->err, TC_EUSAGE, "%s", lua_tostring(L, -1));
    lua_settop(L, result - 1);
}
