/* The functions of the context o that need the judge. Each has the family as its upvalue, and is called as a method. */
#include "internal.h"
#include "lua/host/api/groups.h"
#include "lua/host/api/plain.h"

#include <string.h>

static struct tc_family_run *get_run(lua_State *L)
{
    const struct tc_family *family = lua_touserdata(L, lua_upvalueindex(1));
    if (!family->running)
        luaL_error(L, "the context of a family works only in its handlers");
    return family->running;
}

/* TC_NODE_NONE: the number is no node. */
static uint16_t check_node(lua_State *L, int arg)
{
    const lua_Integer node = luaL_checkinteger(L, arg);
    return node >= 0 && node < TC_NODES_MAX ? (uint16_t)node : TC_NODE_NONE;
}

static int context_now(lua_State *L)
{
    lua_pushnumber(L, (double)get_run(L)->now_ns / 1e9);
    return 1;
}

static int context_healed(lua_State *L)
{
    const uint64_t healed_ns = get_run(L)->env->faults->healed_ns;
    if (healed_ns == TC_NEVER_NS)
        lua_pushnil(L);
    else
        lua_pushnumber(L, (double)healed_ns / 1e9);
    return 1;
}

static int push_is_outside(lua_State *L, const struct tc_nodeset *set)
{
    const uint16_t node = check_node(L, 2);
    lua_pushboolean(L, node != TC_NODE_NONE && !tc_nodeset_has(set, node));
    return 1;
}

static int context_is_correct(lua_State *L)
{
    return push_is_outside(L, &get_run(L)->env->faults->signed_for);
}

static int context_is_reachable(lua_State *L)
{
    return push_is_outside(L, &get_run(L)->env->faults->liveness);
}

static int context_power(lua_State *L)
{
    const struct tc_protocol_env *env = &get_run(L)->env->protocol_env;
    const uint16_t node = check_node(L, 2);
    const uint64_t sequence = lua_isnoneornil(L, 3) ? TC_SEQUENCE_LATEST : (uint64_t)luaL_checkinteger(L, 3);
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, sequence) : NULL;
    if (env->powers && !set)
        lua_pushnil(L);
    else
        lua_pushinteger(L, node >= tc_cluster_voters(env->cluster) ? 0 : set ? (lua_Integer)set->of[node] : 1);
    return 1;
}

static int context_draw(lua_State *L)
{
    return tc_lua_draw(L, &get_run(L)->env->protocol_env);
}

/* ---- findings ---- */

enum { KEPT_FRAME = 1, KEPT_TEXT, KEPT_TIME, KEPT_FROM, KEPT_TO, KEPT_STATEMENT }; /* places in what o:keep returns */

static int context_keep(lua_State *L)
{
    const struct tc_family_run *run = get_run(L);
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_get(L, 2, &handle);
    const lua_Integer numbers[] = {(lua_Integer)run->now_ns, handle->from, handle->to, handle->statement};
    lua_settop(L, 3);
    lua_createtable(L, KEPT_STATEMENT, 0);
    lua_pushlstring(L, (const char *)m->frame.data, m->frame.len);
    lua_rawseti(L, -2, KEPT_FRAME);
    lua_pushstring(L, luaL_optstring(L, 3, m->type));
    lua_rawseti(L, -2, KEPT_TEXT);
    for (int i = 0; i <= KEPT_STATEMENT - KEPT_TIME; i++) {
        lua_pushinteger(L, numbers[i]);
        lua_rawseti(L, -2, KEPT_TIME + i);
    }
    return 1;
}

/* Adds the kept message on top, which stays valid as long as the finding's table. Its signature is checked only now. */
static void add_message(lua_State *L, const struct tc_family_run *run, struct tc_finding *f)
{
    const struct tc_oracle_env *env = run->env;
    const int kept = lua_gettop(L);
    struct tc_slice frame;
    struct tc_arena arena;
    for (int i = KEPT_FRAME; i <= KEPT_STATEMENT; i++)
        if (lua_rawgeti(L, kept, i) != (i < KEPT_TIME ? LUA_TSTRING : LUA_TNUMBER))
            luaL_error(L, "evidence: expected texts and what o:keep returns");
    frame.data = (const uint8_t *)lua_tolstring(L, kept + KEPT_FRAME, &frame.len);
    struct tc_message m = {.from = (uint16_t)lua_tointeger(L, kept + KEPT_FROM),
                           .to = (uint16_t)lua_tointeger(L, kept + KEPT_TO),
                           .touched = true};
    const uint64_t index = (uint64_t)lua_tointeger(L, kept + KEPT_STATEMENT);
    tc_arena_init(&arena, TC_MESSAGE_ARENA_MAX);
    const bool is_read =
        tc_protocol_decode(env->protocol, &env->protocol_env, frame, &arena, &m) == 0 && index < m.statement_count;
    const uint16_t signer = is_read ? m.statements[index].signer : TC_NODE_NONE;
    const bool is_valid = is_read && env->protocol->rows[m.statements[index].type].is_signed &&
                          env->protocol->verify(env->protocol, &env->protocol_env, &m.statements[index]) == 0;
    tc_arena_free(&arena);
    struct tc_text t =
        tc_finding_message(f, (uint64_t)lua_tointeger(L, kept + KEPT_TIME), m.from, m.to, signer, frame, is_valid);
    tc_text_add(&t, "%s", lua_tostring(L, kept + KEPT_TEXT));
}

static void read_lists(lua_State *L, const struct tc_family_run *run, int table, struct tc_finding *f)
{
    const int list = lua_gettop(L) + 1;
    uint16_t first = TC_NODE_NONE;
    if (lua_getfield(L, table, "suspects") != LUA_TNIL)
        luaL_checktype(L, list, LUA_TTABLE);
    for (lua_Integer i = 1; lua_istable(L, list) && lua_rawgeti(L, list, i) != LUA_TNIL; i++, lua_settop(L, list)) {
        if (!lua_isinteger(L, -1) || check_node(L, -1) == TC_NODE_NONE)
            luaL_error(L, "suspects: expected a list of nodes, found %s in it", tc_lua_found(L, -1));
        tc_nodeset_add(&f->suspects, check_node(L, -1));
        first = i == 1 ? check_node(L, -1) : first;
    }
    lua_settop(L, list - 1);
    if (lua_getfield(L, table, "evidence") != LUA_TNIL)
        luaL_checktype(L, list, LUA_TTABLE);
    for (int i = 1; i <= TC_EVIDENCE_MAX && lua_istable(L, list); i++, lua_settop(L, list)) {
        const int type = lua_rawgeti(L, list, i);
        if (type == LUA_TTABLE) {
            add_message(L, run, f);
        } else if (type == LUA_TSTRING) {
            struct tc_text t = tc_finding_fact(f, run->now_ns, first);
            tc_text_add(&t, "%s", lua_tostring(L, -1));
        }
    }
}

static const struct tc_oracle_class *check_oracle(lua_State *L, const struct tc_family *family, int arg)
{
    const char *name = luaL_checkstring(L, arg);
    for (size_t i = 0; i < family->all->own.count; i++)
        if (family->all->oracles[i].family == family && strcmp(family->all->oracles[i].class.name, name) == 0)
            return &family->all->oracles[i].class;
    luaL_error(L, "the family %s has no oracle '%s'", family->name, name);
    return NULL;
}

static bool get_number(lua_State *L, int table, const char *key, uint64_t *number)
{
    const bool is_given = lua_getfield(L, table, key) != LUA_TNIL;
    if (is_given && !lua_isinteger(L, -1))
        luaL_error(L, "%s: expected a whole number, found %s", key, tc_lua_found(L, -1));
    *number = (uint64_t)lua_tointeger(L, -1);
    return is_given;
}

/* Copies the finding's member `key` if it is a text. Nothing here raises an error, which would lose the finding. */
static void get_name(lua_State *L, int table, const char *key, char name[static TC_NAME_MAX])
{
    if (lua_getfield(L, table, key) != LUA_TSTRING || lua_rawlen(L, -1) == 0)
        return;
    struct tc_text t = tc_text_begin(name, TC_NAME_MAX);
    tc_text_add(&t, "%s", lua_tostring(L, -1));
}

/* o:report(oracle, finding) */
static int context_report(lua_State *L)
{
    const struct tc_family_run *run = get_run(L);
    struct tc_finding f;
    luaL_checktype(L, 3, LUA_TTABLE);
    luaL_checkstack(L, 2 * LUA_MINSTACK, NULL);
    tc_sandbox_charge(L, 1000);
    tc_finding_begin(&f, check_oracle(L, run->family, 2), run->now_ns, "");
    if (lua_getfield(L, 3, "text") != LUA_TSTRING)
        luaL_error(L, "report: expected `text`, which says what is wrong");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s", lua_tostring(L, -1));
    t = tc_text_begin(f.because, sizeof f.because);
    if (lua_getfield(L, 3, "because") == LUA_TSTRING)
        tc_text_add(&t, "%s", lua_tostring(L, -1));
    tc_finding_set_cause(&f, f.oracle);
    get_name(L, 3, "cause", f.cause);
    get_name(L, 3, "rule", f.rule);
    f.has_view = get_number(L, 3, "view", &f.view);
    f.has_sequence = get_number(L, 3, "sequence", &f.sequence);
    if (lua_getfield(L, 3, "is_beyond") != LUA_TNIL)
        f.stated = lua_toboolean(L, -1) ? TC_EXPECTED : TC_VIOLATED;
    read_lists(L, run, 3, &f);
    if (f.property == TC_DETECTOR && tc_nodeset_empty(&f.suspects))
        luaL_error(L, "report: a detector must name its `suspects`");
    run->env->report(run->env->judge, &f);
    return 0;
}

void tc_family_push_context(lua_State *L, struct tc_family_run *run)
{
    static const luaL_Reg functions[] = {{"now", context_now},
                                         {"healed", context_healed},
                                         {"is_correct", context_is_correct},
                                         {"is_reachable", context_is_reachable},
                                         {"power", context_power},
                                         {"draw", context_draw},
                                         {"keep", context_keep},
                                         {"report", context_report},
                                         {NULL, NULL}};
    const struct tc_cluster *cluster = run->env->protocol_env.cluster;
    lua_createtable(L, 0, 16);
    lua_pushlightuserdata(L, run->family);
    luaL_setfuncs(L, functions, 1);
    tc_lua_set_integer(L, "n", cluster->n);
    tc_lua_set_integer(L, "f", cluster->f);
    tc_lua_set_integer(L, "quorum", tc_protocol_quorum(run->env->protocol, cluster));
    lua_pushnumber(L, (double)cluster->view_timeout_ns / 1e9);
    lua_setfield(L, -2, "timeout");
    bool has_powers = false;
    for (uint32_t node = 0; node < cluster->n; node++)
        has_powers |= cluster->powers[node] > 0;
    tc_lua_set_boolean(L, "has_powers", has_powers);
    tc_lua_push_groups(L, cluster);
    lua_setfield(L, -2, "groups");
}
