/* Makes oracle classes of what read.lua returns. */
#include "internal.h"
#include "lua/host/api/plain.h"
#include "lua/host/sandbox/extend.h"
#include "proxy/base/names.h"

#include <stdlib.h>
#include <string.h>

/* load(name): the table of a family of the library, or nil. Upvalues: the environment, and shared.lua's table. */
static int load_family(lua_State *L)
{
    const char *name = luaL_checkstring(L, 1), *chunk = lua_pushfstring(L, "@families/%s.lua", name);
    if (!tc_lua_load_library(L, chunk))
        return 0;
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_setupvalue(L, -2, 1);
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_call(L, 1, 1);
    return 1;
}

/* Calls a function of read.lua with load_family and the value on top, which it replaces by two results. */
static int call_reader(struct tc_sandbox *box, const char *function, struct tc_error *err)
{
    lua_State *L = box->L;
    int rc = tc_sandbox_run_library(box, "judged/read.lua", err);
    if (rc != 0)
        return rc;
    lua_getfield(L, -1, function);
    lua_replace(L, -2);
    lua_pushvalue(L, TC_AT_ENV);
    rc = tc_sandbox_run_library(box, "judged/shared.lua", err);
    if (rc != 0)
        return rc;
    lua_pushcclosure(L, load_family, 2);
    lua_rotate(L, -3, 2);
    return tc_sandbox_call(box, 2, 2, err);
}

/* The string at this place of the list on top; it lives as long as that. */
static const char *get_text(lua_State *L, int place)
{
    lua_rawgeti(L, -1, place);
    const char *text = lua_tostring(L, -1);
    lua_pop(L, 1);
    return text;
}

static bool is_built_in(const char *name)
{
    for (size_t i = 0; tc_oracle_classes[i]; i++)
        if (strcmp(tc_oracle_classes[i]->name, name) == 0)
            return true;
    return false;
}

static uint32_t read_kinds(lua_State *L, const struct tc_family *family)
{
    uint32_t kinds = 0;
    lua_getfield(L, -1, "kinds");
    for (int i = 1; get_text(L, i); i++) {
        const int kind = tc_kind_parse(get_text(L, i));
        if (kind < 0)
            luaL_error(L, "judged.%s: kinds: there is no kind of message '%s'", family->name, get_text(L, i));
        else
            kinds |= TC_KIND_BIT(kind);
    }
    lua_pop(L, 1);
    return kinds;
}

/* The family on top. */
static void read_family(lua_State *L, struct tc_family *family)
{
    struct tc_own_oracles *own = &family->all->own;
    const int table = lua_gettop(L);
    family->name = get_text(L, 1);
    const uint32_t kinds = read_kinds(L, family);
    lua_getfield(L, table, "start");
    family->start = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_getfield(L, table, "oracles");
    for (int i = 1; own->count < TC_OWN_ORACLES_MAX && lua_rawgeti(L, table + 1, i) == LUA_TTABLE; i++, lua_pop(L, 1)) {
        struct tc_family_oracle *oracle = &family->all->oracles[own->count];
        const char *property = get_text(L, 2);
        *oracle = (struct tc_family_oracle){tc_family_class, family, get_text(L, 4)};
        oracle->class.name = get_text(L, 1);
        oracle->class.summary = get_text(L, 3);
        oracle->class.kinds = kinds;
        oracle->class.property = strcmp(property, "safety") == 0     ? TC_SAFETY
                                 : strcmp(property, "liveness") == 0 ? TC_LIVENESS
                                 : strcmp(property, "detector") == 0 ? TC_DETECTOR
                                                                     : TC_MEASURE;
        if (is_built_in(oracle->class.name))
            luaL_error(L, "judged.%s: the oracle '%s' exists already", family->name, oracle->class.name);
        own->classes[own->count++] = &oracle->class;
    }
    lua_settop(L, table);
}

/* Arguments: the families, what read.lua returned. */
static int read_families(lua_State *L)
{
    struct tc_families *all = lua_touserdata(L, 1);
    for (int i = 0; i < TC_FAMILIES_MAX && lua_rawgeti(L, 2, i + 1) == LUA_TTABLE; i++, lua_pop(L, 1)) {
        all->families[i].all = all;
        read_family(L, &all->families[i]);
    }
    lua_getfield(L, 2, "measures");
    for (; all->own.measure_count < TC_OWN_MEASURES_MAX && get_text(L, (int)all->own.measure_count + 1);
         all->own.measure_count++)
        all->own.measures[all->own.measure_count] = get_text(L, (int)all->own.measure_count + 1);
    lua_getfield(L, 2, "replaced");
    for (int i = 0; i < TC_REPLACED_MAX && get_text(L, 2 * i + 1); i++) {
        all->replaced[i] = (struct tc_unjudged){get_text(L, 2 * i + 1), get_text(L, 2 * i + 2)};
        if (!is_built_in(all->replaced[i].oracle) && strcmp(all->replaced[i].oracle, "answers") != 0)
            luaL_error(L, "judged: replaces: there is no oracle '%s'", all->replaced[i].oracle);
    }
    all->own.replaced = all->replaced;
    lua_getfield(L, 2, "words");
    all->words = tc_lua_to_json(L, -1, TC_FACT_MAX);
    lua_setfield(L, 2, "words");
    lua_pushvalue(L, 2);
    lua_rawsetp(L, LUA_REGISTRYINDEX, all);
    return 0;
}

int tc_families_open(const struct tc_family_owner *owner, struct tc_families **out, struct tc_error *err)
{
    struct tc_sandbox *box = &owner->script->box;
    lua_State *L = box->L;
    *out = NULL;
    lua_pushliteral(L, "judged");
    if (lua_rawget(L, -2) == LUA_TNIL) {
        lua_pop(L, 1);
        return 0;
    }
    const int rc = call_reader(box, "read", err);
    if (rc != 0)
        return rc;
    if (lua_type(L, -2) == LUA_TSTRING)
        return tc_sandbox_refuse(box, lua_tostring(L, -2), lua_tostring(L, -1), err);
    *out = calloc(1, sizeof **out);
    if (!*out)
        return tc_error_set(err, TC_EMEMORY, "no memory for families");
    (*out)->owner = *owner;
    lua_pop(L, 1);
    lua_pushcfunction(L, read_families);
    lua_pushlightuserdata(L, *out);
    lua_rotate(L, -3, 2);
    return tc_sandbox_call(box, 2, 0, err);
}

void tc_families_free(struct tc_families *families)
{
    free(families);
}

const struct tc_own_oracles *tc_families_oracles(const struct tc_families *families)
{
    return &families->own;
}

const char *tc_families_words(const struct tc_families *families)
{
    return families->words;
}

int tc_family_help(struct tc_sandbox *box, const char *name, char **text, struct tc_error *err)
{
    lua_pushstring(box->L, name);
    const int rc = call_reader(box, "help", err);
    if (rc != 0 || !lua_isstring(box->L, -2))
        return rc != 0 ? rc : TC_ENOT_FOUND;
    *text = strdup(lua_tostring(box->L, -2));
    return *text ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for a text");
}
