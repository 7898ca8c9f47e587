/* The context `c`: the cluster, the view and the traitors. */
#include "api.h"
#include "frame.h"
#include "groups.h"
#include "internal.h"
#include "steps.h"
#include "traitors.h"

#include "plain.h"
#include "proxy/base/names.h"

#include "proxy/protocol/leaders.h"
#include <stdio.h>
#include <string.h>

enum field {
    F_N = 1,
    F_F,
    F_QUORUM,
    F_VIEW,
    F_NOW,
    F_PACE,
    F_STATE,
    F_ARGS,
    F_TRAITORS,
    F_REPLICAS,
    F_GROUPS,
    F_PROTOCOL,
    F_GOSSIPS,
    F_TRACKS_PEERS,
    F_RETRANSMITS,
    F_CATCHES_UP,
    F_STORES_VOTES,
    F_AUTHENTICATED,
    F_ROUNDS,
    F_FIRST_ROUND,
    F_PHASE,
    F_TYPES,
    F_RULES,
    F_JUDGED,
    F_SETTINGS,
    F_WINDOW,
    F_VIEW_TIMEOUT,
    F_START_TIME,
    F_LATENCY,
    F_RECOVERY_BOUND
};

static const struct {
    const char *name;
    enum field field;
} fields[] = {{"n", F_N},
              {"f", F_F},
              {"quorum", F_QUORUM},
              {"view", F_VIEW},
              {"now", F_NOW},
              {"pace", F_PACE},
              {"state", F_STATE},
              {"args", F_ARGS},
              {"traitors", F_TRAITORS},
              {"replicas", F_REPLICAS},
              {"groups", F_GROUPS},
              {"protocol", F_PROTOCOL},
              {"gossips", F_GOSSIPS},
              {"tracks_peers", F_TRACKS_PEERS},
              {"retransmits", F_RETRANSMITS},
              {"catches_up", F_CATCHES_UP},
              {"stores_votes", F_STORES_VOTES},
              {"authenticated", F_AUTHENTICATED},
              {"rounds", F_ROUNDS},
              {"first_round", F_FIRST_ROUND},
              {"phase", F_PHASE},
              {"types", F_TYPES},
              {"rules", F_RULES},
              {"judged", F_JUDGED},
              {"settings", F_SETTINGS},
              {"window", F_WINDOW},
              {"view_timeout", F_VIEW_TIMEOUT},
              {"start_time", F_START_TIME},
              {"latency", F_LATENCY},
              {"recovery_bound", F_RECOVERY_BOUND}};

struct tc_script *tc_script_running(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    if (!script || !script->call)
        luaL_error(L, "this works in handlers only: there is no run yet");
    return script;
}

uint16_t tc_lua_node(lua_State *L, int arg)
{
    struct tc_script *script = tc_script_of(L);
    int is_whole = 0;
    lua_Integer node = lua_tointegerx(L, arg, &is_whole);
    const struct tc_cluster *cluster = script ? script->env.cluster : NULL;
    lua_Integer n = cluster ? cluster->n : TC_REPLICAS_MAX;
    lua_Integer clients = cluster && cluster->client_count ? cluster->client_count : TC_NODES_MAX - TC_CLIENT_FIRST;
    bool known = is_whole && ((node >= 0 && node < n) || (node >= TC_CLIENT_FIRST && node < TC_CLIENT_FIRST + clients));
    if (!known) { /* not on Lua's stack: `arg` may be relative to its top */
        char expected[80];
        snprintf(expected, sizeof expected, "a replica 0 to %d or a client from %d", (int)n - 1, TC_CLIENT_FIRST);
        tc_lua_expected(L, arg, expected);
    }
    return (uint16_t)node;
}

void tc_lua_nodeset(lua_State *L, int arg, struct tc_nodeset *set)
{
    arg = lua_absindex(L, arg);
    *set = (struct tc_nodeset){0};
    if (lua_type(L, arg) == LUA_TNUMBER) {
        tc_nodeset_add(set, tc_lua_node(L, arg));
        return;
    }
    if (!lua_istable(L, arg))
        tc_lua_expected(L, arg, "a node or a list of nodes");
    lua_pushnil(L);
    while (lua_next(L, arg)) {
        tc_sandbox_charge(L, 2);
        if (lua_type(L, -1) == LUA_TNUMBER)
            tc_nodeset_add(set, tc_lua_node(L, -1));
        else if (lua_toboolean(L, -1))
            tc_nodeset_add(set, tc_lua_node(L, -2));
        lua_pop(L, 1);
    }
}

void tc_lua_push_nodes(lua_State *L, const struct tc_nodeset *set)
{
    lua_createtable(L, (int)tc_nodeset_count(set), 0);
    lua_Integer at = 0;
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        if (tc_nodeset_has(set, node)) {
            lua_pushinteger(L, node);
            lua_rawseti(L, -2, ++at);
        }
    }
}

/* c:prolong(seconds [, yields]) */
static int context_prolong(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    script->prolonged_ns = script->call->now_ns + tc_lua_seconds(L, 2);
    script->is_prolonged_if_sound = lua_toboolean(L, 3);
    return 0;
}

/* c:again() */
static int context_again(lua_State *L)
{
    tc_script_running(L)->begins_again = true;
    return 0;
}

static uint64_t read_number_argument(lua_State *L, int arg, uint64_t otherwise, const char *expected)
{
    if (lua_isnoneornil(L, arg))
        return otherwise;
    lua_Integer number = luaL_checkinteger(L, arg);
    luaL_argcheck(L, number >= 0, arg, expected);
    return (uint64_t)number;
}

/* The sequence number of the message or decision that is being handled, else the cluster's. */
static uint64_t find_sequence(const struct tc_call *call)
{
    if (call->message && call->message->statement_count > 0 && call->message->statements[0].has_sequence &&
        call->message->statements[0].kind != TC_KIND_REQUEST)
        return call->message->statements[0].sequence;
    if (call->kind == TC_CALL_DECIDE)
        return call->observation->executed.sequence;
    return call->leaders ? call->leaders->sequence : 0;
}

/* c.view. Until the slot under test is proposed, its first view counts as the present one. */
static uint64_t find_view(lua_State *L, const struct tc_call *call)
{
    const struct tc_tested_slot *origin = tc_steps_find_origin(L);
    tc_script_of(L)->has_read_state = true;
    if (!origin)
        return call->view;
    const bool is_ahead = call->leaders && call->leaders->latest.sequence < origin->sequence;
    return is_ahead || call->view < origin->view ? 0 : call->view - origin->view;
}

/* Turns the numbers that a `run` with steps has given into those of the wire. */
static void add_origin(lua_State *L, const struct tc_tested_slot *origin, uint64_t *view, uint64_t *sequence)
{
    if (!lua_isnoneornil(L, 3))
        *sequence += origin->sequence;
    else if (!lua_isnoneornil(L, 2) || *sequence < origin->sequence)
        *sequence = tc_slot_find_sequence(origin, *view);
    *view += origin->view;
}

/* Of the arguments ([view [, sequence]]). */
static uint16_t find_leader(lua_State *L, const struct tc_script *script)
{
    static const struct tc_leaders none;
    const struct tc_call *call = script->call;
    uint64_t view = read_number_argument(L, 2, find_view(L, call), "expected a view from 0");
    uint64_t sequence = read_number_argument(L, 3, find_sequence(call), "expected a sequence number from 0");
    const struct tc_leaders *leaders = call->leaders ? call->leaders : &none;
    const struct tc_tested_slot *origin = tc_steps_find_origin(L);
    struct tc_cluster cluster;
    struct tc_protocol_env env = script->env;
    tc_lua_select_group(script, &cluster);
    env.cluster = &cluster;
    if (!origin)
        return tc_leaders_find(leaders, script->protocol, &env, view, sequence);
    add_origin(L, origin, &view, &sequence);
    return tc_slot_find_leader(origin, leaders, script->protocol, &env, view, sequence);
}

static int context_leader(lua_State *L)
{
    lua_pushinteger(L, find_leader(L, tc_script_running(L)));
    return 1;
}

static int context_backups(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    const uint16_t leader = find_leader(L, script);
    struct tc_nodeset set = tc_group_members(script->env.cluster, tc_group_of(script->env.cluster, leader));
    tc_nodeset_remove(&set, leader);
    for (uint32_t node = tc_cluster_voters(script->env.cluster); node < script->env.cluster->n; node++)
        tc_nodeset_remove(&set, node);
    tc_lua_push_nodes(L, &set);
    return 1;
}

/* The current traitors: those of the engine, or those that the script has just named. */
static const struct tc_nodeset *current_traitors(const struct tc_script *script)
{
    bool told = script->call && script->call->traitors && !tc_nodeset_subset(script->call->traitors, &script->traitors);
    return told ? script->call->traitors : &script->traitors;
}

static int context_is_traitor(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    lua_Integer node = luaL_checkinteger(L, 2);
    lua_pushboolean(L, script && node >= 0 && node < TC_NODES_MAX &&
                           tc_nodeset_has(current_traitors(script), (uint32_t)node));
    return 1;
}

static int context_is_connected(lua_State *L)
{
    const struct tc_script *script = tc_script_of(L);
    const lua_Integer from = luaL_checkinteger(L, 2), to = luaL_checkinteger(L, 3);
    const struct tc_call *call = script ? script->call : NULL;
    const bool are_nodes = from >= 0 && from < TC_NODES_MAX && to >= 0 && to < TC_NODES_MAX;
    lua_pushboolean(L, call && are_nodes &&
                           (!call->is_connected || call->is_connected(call->engine, (uint16_t)from, (uint16_t)to)));
    return 1;
}

/* c:is_answer(m) */
static int context_is_answer(lua_State *L)
{
    const struct tc_call *call = tc_script_running(L)->call;
    const struct tc_lua_message *handle = tc_lua_message_check(L, 2);
    luaL_argcheck(L, !handle->owned, 2, "expected the message of this handler, not a copy");
    lua_pushboolean(L, call->is_answer && call->is_answer(call->engine, handle->message));
    return 1;
}

/* c:unsent(replica) */
static int context_unsent(lua_State *L)
{
    const struct tc_call *call = tc_script_running(L)->call;
    const uint16_t node = tc_lua_node(L, 2);
    const struct tc_unsent unsent = call->get_unsent ? call->get_unsent(call->engine, node) : (struct tc_unsent){0};
    lua_pushinteger(L, (lua_Integer)unsent.lost);
    lua_pushinteger(L, unsent.waiting);
    return 2;
}

/* c:next_timer(replica) */
static int context_next_timer(lua_State *L)
{
    const struct tc_call *call = tc_script_running(L)->call;
    const uint16_t node = tc_lua_node(L, 2);
    const uint64_t left_ns = call->find_timer_ns ? call->find_timer_ns(node) : TC_NEVER_NS;
    if (left_ns == TC_NEVER_NS)
        lua_pushnil(L);
    else
        lua_pushnumber(L, (lua_Number)left_ns / 1e9);
    return 1;
}

/* c:traitor(node): that replica. If it is elsewhere, or if votes have weights, the most suitable one from there on. */
static int context_traitor(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    const uint32_t n = script->env.cluster->n, voters = tc_cluster_voters(script->env.cluster);
    const uint16_t wanted = tc_lua_node(L, 2);
    const bool has_weights = script->env.powers && tc_powers_at(script->env.powers, TC_SEQUENCE_LATEST);
    const struct tc_nodeset in_reach = tc_traitors_list_in_reach(script);
    const bool must_choose = wanted < n && (has_weights || !tc_nodeset_has(&in_reach, wanted));
    const uint16_t chosen = must_choose ? tc_traitors_choose(script, &in_reach, wanted) : TC_NODE_NONE;
    if (chosen != TC_NODE_NONE)
        lua_pushinteger(L, chosen);
    else
        lua_pushinteger(L, wanted >= voters && wanted < n ? voters - 1 : wanted);
    return 1;
}

/* c:victim(replica) */
static int context_victim(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    lua_pushinteger(L, tc_traitors_choose_victim(script, current_traitors(script), tc_lua_node(L, 2)));
    return 1;
}

struct tc_nodeset tc_lua_organisation(lua_State *L, const char *name)
{
    const struct tc_script *script = tc_script_running(L);
    struct tc_nodeset members = {0};
    for (uint32_t node = 0; script->organisations && name[0] && node < script->env.cluster->n; node++)
        if (strcmp(script->organisations[node], name) == 0)
            tc_nodeset_add(&members, node);
    if (tc_nodeset_count(&members) == 0)
        luaL_error(L, "no replica has organisation = \"%s\" in the cluster file", name);
    return members;
}

/* c:organisation(name) */
static int context_organisation(lua_State *L)
{
    const struct tc_nodeset members = tc_lua_organisation(L, luaL_checkstring(L, 2));
    tc_lua_push_nodes(L, &members);
    return 1;
}

/* c.judged and c.settings, which are made once. */
static void push_words(lua_State *L, const struct tc_script *script, enum field field)
{
    const char *key = field == F_JUDGED ? "tc.judged" : "tc.settings";
    if (lua_getfield(L, LUA_REGISTRYINDEX, key) == LUA_TTABLE)
        return;
    tc_lua_push_json(L, field == F_JUDGED ? script->protocol->words : NULL);
    if (field == F_SETTINGS)
        tc_lua_fill_settings(L, script->protocol->settings, script->env.cluster);
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, key);
}

/* The fields that are times. */
static uint64_t get_time_ns(const struct tc_script *script, enum field field)
{
    const struct tc_cluster *cluster = script->env.cluster;
    switch (field) {
    case F_NOW:
        return script->call->now_ns;
    case F_PACE:
        return script->call->pace_ns;
    case F_LATENCY:
        return script->call->latency_ns;
    case F_START_TIME:
        return script->call->start_time_ns;
    case F_RECOVERY_BOUND:
        return script->protocol->recovery_bound_ns(script->protocol, cluster, cluster->view_timeout_ns);
    default:
        return cluster->view_timeout_ns;
    }
}

static bool retransmits(const struct tc_script *script)
{
    const struct tc_protocol *protocol = script->protocol;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].sent_once)
            return false;
    return tc_protocol_loss(protocol, script->env.cluster) == TC_LOSS_RETRANSMITTED;
}

/* The fields that say what kind of protocol it is. */
static bool has_trait(const struct tc_script *script, enum field field)
{
    switch (field) {
    case F_GOSSIPS:
        return script->protocol->gossips;
    case F_AUTHENTICATED:
        return script->protocol->authenticates_links;
    case F_RETRANSMITS:
        return retransmits(script);
    case F_CATCHES_UP:
        return tc_protocol_loss(script->protocol, script->env.cluster) != TC_LOSS_FINAL;
    case F_STORES_VOTES:
        return !script->env.cluster->forgets_votes;
    case F_TRACKS_PEERS:
        return script->protocol->tracks_peers;
    default:
        return script->protocol->views_restart;
    }
}

static void push_context_field(lua_State *L, struct tc_script *script, enum field field)
{
    const struct tc_cluster *cluster = script->env.cluster;
    switch (field) {
    case F_N:
    case F_F:
        lua_pushinteger(L, field == F_N ? cluster->n : cluster->f);
        break;
    case F_QUORUM:
        tc_lua_push_quorum(L, script);
        break;
    case F_VIEW:
        script->has_guessed_view |= script->call->leaders && script->call->leaders->is_view_unknown;
        lua_pushinteger(L, (lua_Integer)find_view(L, script->call));
        break;
    case F_NOW:
    case F_PACE:
    case F_VIEW_TIMEOUT:
    case F_START_TIME:
    case F_LATENCY:
    case F_RECOVERY_BOUND:
        script->has_read_state = true;
        lua_pushnumber(L, (lua_Number)get_time_ns(script, field) / 1e9);
        break;
    case F_STATE:
        tc_lua_push_state(L);
        break;
    case F_ARGS:
        lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
        break;
    case F_TRAITORS:
        tc_lua_push_nodes(L, current_traitors(script));
        break;
    case F_REPLICAS:
        tc_lua_push_replicas(L, cluster);
        break;
    case F_GROUPS:
        tc_lua_push_groups(L, cluster);
        break;
    case F_PROTOCOL:
        lua_pushstring(L, script->protocol->name);
        break;
    case F_GOSSIPS:
    case F_AUTHENTICATED:
    case F_RETRANSMITS:
    case F_CATCHES_UP:
    case F_STORES_VOTES:
    case F_TRACKS_PEERS:
    case F_ROUNDS:
        lua_pushboolean(L, has_trait(script, field));
        break;
    case F_FIRST_ROUND:
        lua_pushinteger(L, script->protocol->first_round);
        break;
    case F_RULES:
        tc_lua_push_rules(L);
        break;
    case F_JUDGED:
    case F_SETTINGS:
        push_words(L, script, field);
        break;
    case F_WINDOW:
        lua_pushinteger(L, cluster->window);
        break;
    case F_TYPES:
        tc_lua_push_types(L);
        break;
    case F_PHASE:
        lua_pushstring(L, tc_run_phase_name(script->call->phase));
        break;
    }
}

/* c.name. Upvalue 1: names → field number or method. */
static int context_index(lua_State *L)
{
    lua_pushvalue(L, 2);
    int type = lua_rawget(L, lua_upvalueindex(1));
    if (type == LUA_TFUNCTION)
        return 1;
    if (type == LUA_TNUMBER) {
        push_context_field(L, tc_script_running(L), (enum field)lua_tointeger(L, -1));
        return 1;
    }
    const char *words[TC_API_NAMES_MAX], *name = luaL_tolstring(L, 2, NULL);
    const size_t count = tc_api_names(TC_API_CONTEXT, words, TC_API_NAMES_MAX);
    const char *near = tc_lua_nearest(name, words, count);
    if (near)
        return luaL_error(L, "the context has no '%s'; did you mean '%s'?", name, near);
    return luaL_error(L, "the context has no '%s'", name);
}

static int context_newindex(lua_State *L)
{
    return luaL_error(L, "c.%s cannot be set; keep what you need in c.state", luaL_tolstring(L, 2, NULL));
}

/* phase_word(c, word): the protocol's name of the phase "prepare" or "commit"; any other word is returned as it is. */
static int phase_word(lua_State *L)
{
    const struct tc_protocol *protocol = tc_script_running(L)->protocol;
    const char *word = lua_type(L, 2) == LUA_TSTRING ? lua_tostring(L, 2) : "";
    const char *own = strcmp(word, "prepare") == 0  ? protocol->prepare_word
                      : strcmp(word, "commit") == 0 ? protocol->commit_word
                                                    : NULL;
    lua_settop(L, 2);
    if (own)
        lua_pushstring(L, own);
    return 1;
}

void tc_api_context_open(lua_State *L)
{
    static const luaL_Reg methods[] = {{"prolong", context_prolong},
                                       {"again", context_again},
                                       {"leader", context_leader},
                                       {"backups", context_backups},
                                       {"is_connected", context_is_connected},
                                       {"is_answer", context_is_answer},
                                       {"unsent", context_unsent},
                                       {"next_timer", context_next_timer},
                                       {"is_traitor", context_is_traitor},
                                       {"traitor", context_traitor},
                                       {"victim", context_victim},
                                       {"organisation", context_organisation},
                                       {NULL, NULL}};
    const int env = lua_gettop(L);
    tc_lua_set_function(L, "phase_word", phase_word); /* into the environment */
    lua_newuserdatauv(L, 0, 0);
    luaL_newmetatable(L, TC_META_CONTEXT);
    lua_createtable(L, 0, 64);
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        tc_lua_set_integer(L, fields[i].name, fields[i].field);
    tc_lua_register(L, methods);
    tc_api_act_methods(L);
    tc_api_cluster_methods(L);
    tc_api_side_methods(L);
    tc_api_machine_methods(L);
    tc_api_build_methods(L);
    tc_api_heard_methods(L);
    tc_api_await_methods(L);
    tc_api_random_methods(L);
    tc_api_release_methods(L);
    tc_api_member_methods(L);
    tc_api_pattern_methods(L);
    tc_api_step_methods(L, env);
    tc_api_flood_method(L, env);
    lua_pushcclosure(L, context_index, 1);
    lua_setfield(L, -2, "__index");
    tc_lua_set_function(L, "__newindex", context_newindex);
    tc_lua_set_boolean(L, "__metatable", false);
    lua_setmetatable(L, -2);
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.context_object");
}
