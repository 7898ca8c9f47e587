/* c:forge and c:equivocate choose their traitors and receivers here. lua/forgeries.lua makes the messages. */
#include "steps.h"

#include "lua/host/sandbox/module.h"
#include "sites.h"

#include <string.h>

static const char module_key; /* registry key: what lua/forgeries.lua has made */

/* ---- the tools of that file, which describes them ---- */

static struct tc_step *check_fault(lua_State *L)
{
    struct tc_step *fault = tc_step_test(L, 1);
    luaL_argexpected(L, fault, 1, "a fault");
    return fault;
}

static struct tc_sighting read_message(lua_State *L, int arg)
{
    struct tc_lua_message *handle;
    struct tc_sightings all = {.message = tc_lua_message_neutral(L, arg, &handle)};
    struct tc_sighting s;
    tc_sightings_next(&all, &s);
    return s;
}

static int test_fit(lua_State *L)
{
    const struct tc_step *fault = check_fault(L);
    const struct tc_sighting s = read_message(L, 2);
    const bool is_own = fault->is_active && s.by == s.from;
    lua_pushboolean(L, is_own && tc_filter_fits(fault->filter, &s) && tc_step_asks(L, fault, fault->filter, &s));
    return 1;
}

static int test_link(lua_State *L)
{
    const struct tc_step *fault = check_fault(L);
    const struct tc_sighting s = read_message(L, 2);
    const uint32_t misses = tc_filter_misses(fault->filter, &s) & (TC_FILTER_BY | TC_FILTER_TO);
    lua_pushboolean(L, fault->is_active && s.by == s.from && !misses);
    return 1;
}

static int count_forgery(lua_State *L)
{
    const struct tc_sighting s = read_message(L, 2);
    tc_step_faults_count(L, check_fault(L), &s);
    return 0;
}

static int explain_failure(lua_State *L)
{
    struct tc_step *fault = check_fault(L);
    if (fault->count > 0)
        return 0;
    fault->has_failed = true;
    struct tc_text t = tc_step_begin_why(fault, "could not forge");
    tc_text_add(&t, ": %s", luaL_checkstring(L, 2));
    return 0;
}

static int compare_frames(lua_State *L)
{
    const struct tc_slice a = tc_lua_frame(L, 1), b = tc_lua_frame(L, 2);
    lua_pushboolean(L, a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0));
    return 1;
}

static int test_message(lua_State *L)
{
    lua_pushboolean(L, luaL_testudata(L, 1, TC_META_MESSAGE) != NULL);
    return 1;
}

static int find_proposal(lua_State *L)
{
    const struct tc_step_history *history = &tc_script_running(L)->steps->history;
    const struct tc_sighting vote = read_message(L, 1);
    const uint64_t slot = tc_sighting_slot(&vote);
    struct tc_value value = {0};
    if (!lua_isnoneornil(L, 2))
        tc_lua_read_value(L, 2, &value);
    for (size_t i = 0; i < history->count; i++) {
        const struct tc_sighting *s = &history->items[i];
        if (s->kind != TC_KIND_PROPOSE || s->carrier != TC_CARRIER_NONE)
            continue;
        if (value.state == TC_VALUE_ABSENT ? tc_sighting_slot(s) == slot
                                           : memcmp(&s->value, &value, sizeof value) == 0) {
            tc_lua_push_frame(L, s->frame, s->from, s->to);
            return 1;
        }
    }
    return 0;
}

/* ---- a new fault ---- */

static void choose_traitors(lua_State *L, struct tc_script *script, struct tc_step *step)
{
    struct tc_filter *f = step->filter;
    const char *verb = tc_step_verb_name(step->verb);
    const bool is_one_proposal = f->kinds == 1u << TC_KIND_PROPOSE && f->view.count == 1;
    if (!(f->parts & TC_FILTER_BY) && !(is_one_proposal && script->call->leaders))
        luaL_error(L, "%s: name the traitor with 'by', as in { \"prepare\", by = c:leader(0) }", verb);
    if (!(f->parts & TC_FILTER_BY)) {
        const uint64_t sequence = (f->parts & TC_FILTER_SEQUENCE)
                                      ? f->sequence.min
                                      : tc_slot_find_sequence(&f->origin, f->view.min - f->origin.view);
        tc_nodeset_add(&f->by, tc_slot_find_leader(&f->origin, script->call->leaders, script->protocol, &script->env,
                                                   f->view.min, sequence));
    }
    f->parts |= TC_FILTER_BY;
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        if (!tc_nodeset_has(&f->by, node))
            continue;
        lua_getfield(L, 1, "betray");
        lua_pushvalue(L, 1);
        lua_pushinteger(L, node);
        lua_call(L, 2, 2);
        if (!lua_toboolean(L, -2))
            luaL_error(L, "%s: replica %d cannot become a traitor: %s", verb, (int)node, lua_tostring(L, -1));
        lua_pop(L, 2);
    }
}

/* Every second one of the other voters. */
static void choose_receivers(const struct tc_script *script, struct tc_filter *f)
{
    uint32_t others = 0;
    f->parts |= TC_FILTER_TO;
    for (uint32_t node = 0; node < tc_cluster_voters(script->env.cluster); node++)
        if (!tc_nodeset_has(&f->by, node) && !tc_nodeset_has(&f->origin.outsiders, node) && others++ % 2 == 0)
            tc_nodeset_add(&f->to, node);
}

static void load_module(lua_State *L, struct tc_script *script)
{
    static const luaL_Reg tools[] = {{"fits", test_fit},
                                     {"is_on_link", test_link},
                                     {"count", count_forgery},
                                     {"explain", explain_failure},
                                     {"is_same", compare_frames},
                                     {"is_message", test_message},
                                     {"find_proposal", find_proposal},
                                     {NULL, NULL}};
    const char *path = lua_pushfstring(L, "%s/forgeries.lua", script->box.lua_dir);
    if (!tc_lua_push_module(L, path, lua_upvalueindex(1)))
        lua_error(L);
    lua_newtable(L);
    tc_lua_register(L, tools);
    lua_call(L, 1, 1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &module_key);
    script->steps->has_forgeries = true;
}

/* Copies one number from the table at 3 into the table on top, as a number of the wire. */
static bool copy_number(lua_State *L, const char *key, uint64_t origin)
{
    const bool is_given = lua_getfield(L, 3, key) != LUA_TNIL;
    if (is_given && !lua_isinteger(L, -1))
        luaL_error(L, "forge: expected a whole number as the new '%s', found %s", key, tc_lua_found(L, -1));
    if (is_given) {
        const uint64_t number = origin + (uint64_t)lua_tointeger(L, -1);
        lua_pushinteger(L, (lua_Integer)number);
        lua_setfield(L, -3, key);
    }
    lua_pop(L, 1);
    return is_given;
}

/* Pushes the second argument of c:forge: a function, or a checked copy of the table. */
static void push_change(lua_State *L, const struct tc_tested_slot *origin)
{
    static const char expected[] = "a function, or a table with a new value, view or sequence";
    if (lua_isfunction(L, 3)) {
        lua_pushvalue(L, 3);
        return;
    }
    if (!lua_istable(L, 3))
        tc_lua_expected(L, 3, expected);
    const char *nil_key = tc_sites_find_nil_key(L, "forge", 3);
    if (nil_key)
        luaL_error(L, "forge: the new '%s' is nil", nil_key);
    lua_newtable(L);
    const int change = lua_gettop(L);
    size_t known = copy_number(L, "view", origin->view);
    known += copy_number(L, "sequence", origin->sequence);
    if (lua_getfield(L, 3, "value") == LUA_TTABLE)
        lua_getfield(L, -1, "value");
    if (!lua_isnil(L, -1)) {
        tc_lua_read_value(L, lua_gettop(L), &(struct tc_value){0});
        lua_setfield(L, change, "value");
        known++;
    }
    if (known == 0 || tc_lua_keys(L, 3) != known)
        luaL_error(L, "forge: expected %s, and no other key", expected);
    lua_settop(L, change);
}

void tc_step_forgeries_add(lua_State *L, struct tc_step *step)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_filter *f = step->filter;
    const bool equivocates = step->verb == TC_STEP_EQUIVOCATE;
    luaL_checkstack(L, 2 * LUA_MINSTACK, NULL);
    if (equivocates && (f->kinds & ~(1u << TC_KIND_PROPOSE | 1u << TC_KIND_VOTE)))
        luaL_error(L, "equivocate: expected a pattern for proposals or votes; c:forge changes other messages");
    choose_traitors(L, script, step);
    if (equivocates && !(f->parts & TC_FILTER_TO))
        choose_receivers(script, f);
    tc_script_use(L, TC_USE_SIGN);
    if (equivocates && (f->kinds >> TC_KIND_PROPOSE & 1))
        tc_script_use(L, TC_USE_PERTURB);
    if (!script->steps->has_forgeries)
        load_module(L, script);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &module_key);
    lua_getfield(L, -1, "add");
    tc_step_push(L, step);
    lua_pushstring(L, step->place);
    if (!equivocates)
        push_change(L, &f->origin);
    lua_call(L, equivocates ? 2 : 3, 0);
}

bool tc_step_forgeries_apply(lua_State *L)
{
    const struct tc_script *script = tc_script_of(L);
    const int top = lua_gettop(L);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &module_key);
    lua_getfield(L, -1, "handle");
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.context_object");
    tc_lua_push_current(L, script->call->message);
    lua_call(L, 2, 1);
    if (!lua_isnil(L, -1))
        tc_verdict_take(L, lua_gettop(L));
    lua_settop(L, top);
    return script->plan->verdict.verb != TC_FORWARD;
}
