/* What scripts know of the protocol and its members: types of messages, rules, quorums, powers, progress; later
 * traitors. */
#include "groups.h"
#include "internal.h"

#include "proxy/base/names.h"
#include "proxy/protocol/auditor.h"
#include "proxy/protocol/roles.h"
#include "rules.h"
#include <string.h>

const char *tc_lua_phase_name(lua_State *L, enum tc_phase phase)
{
    return tc_protocol_phase_name(tc_script_of(L)->protocol, phase);
}

enum tc_phase tc_lua_phase(lua_State *L, int index)
{
    const char *name = lua_type(L, index) == LUA_TSTRING ? lua_tostring(L, index) : "?";
    const int phase = name[0] ? tc_protocol_phase_find(tc_script_of(L)->protocol, name) : TC_PHASE_NONE;
    if (phase < 0)
        luaL_error(L, "expected a phase of the protocol (see c.types), found %s", tc_lua_found(L, index));
    return (enum tc_phase)phase;
}

void tc_lua_push_types(lua_State *L)
{
    const struct tc_protocol *protocol = tc_script_of(L)->protocol;
    tc_sandbox_charge(L, 10 * protocol->row_count);
    lua_createtable(L, (int)protocol->row_count, 0);
    for (size_t i = 0; i < protocol->row_count; i++) {
        const struct tc_message_row *row = &protocol->rows[i];
        lua_createtable(L, 0, 5);
        tc_lua_set_text(L, "name", row->name);
        tc_lua_set_text(L, "kind", tc_kind_name(row->kind));
        tc_lua_set_text(L, "phase", tc_lua_phase_name(L, row->phase));
        tc_lua_set_boolean(L, "signed", row->is_signed);
        tc_lua_set_boolean(L, "placed", row->is_placed || (row->sequence_field && row->value_field));
        tc_lua_set_boolean(L, "aggregate", row->is_aggregate);
        tc_lua_push_inner_names(L, row);
        lua_setfield(L, -2, "signatures");
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
}

void tc_lua_push_rules(lua_State *L)
{
    static const char rules_key;
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &rules_key) != LUA_TNIL)
        return;
    tc_rules_push(L, tc_script_of(L)->protocol->rules);
    lua_pushvalue(L, -1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &rules_key);
}

/* c:unconfirmed([role, …]) */
static int context_unconfirmed(lua_State *L)
{
    uint32_t roles = lua_gettop(L) < 2 ? TC_ROLES_CONSENSUS : 0;
    for (int arg = 2; arg <= lua_gettop(L); arg++) {
        const int kind = tc_kind_parse(luaL_checkstring(L, arg));
        if (kind < 0)
            roles |= TC_ROLE_VOTE(tc_lua_phase(L, arg));
        else
            roles |= kind == TC_KIND_VOTE ? TC_ROLES_VOTES : TC_ROLE(kind);
    }
    lua_pushstring(L, tc_audit_find_mark(tc_script_of(L)->protocol, roles, ""));
    return 1;
}

/* The statements that the word at `arg` names: votes of a phase, or view changes. */
static enum tc_kind read_counted(lua_State *L, int arg, enum tc_phase *phase)
{
    const char *word = luaL_optstring(L, arg, NULL);
    *phase = TC_PHASE_NONE;
    if (word && strcmp(word, "view_change") == 0)
        return TC_KIND_VIEW_CHANGE;
    if (word)
        *phase = tc_lua_phase(L, arg);
    return TC_KIND_VOTE;
}

static uint64_t read_sequence(lua_State *L, int arg)
{
    if (lua_isnoneornil(L, arg))
        return TC_SEQUENCE_LATEST;
    const lua_Integer sequence = luaL_checkinteger(L, arg);
    luaL_argcheck(L, sequence >= 0, arg, "expected a sequence number from 0");
    return (uint64_t)sequence;
}

static uint16_t read_replica(lua_State *L, int arg)
{
    const uint16_t node = tc_lua_node(L, arg);
    if (node >= TC_CLIENT_FIRST)
        tc_lua_expected(L, arg, "a replica");
    return node;
}

/* c:power(replica [, sequence]) */
static int context_power(lua_State *L)
{
    const struct tc_protocol_env *env = &tc_script_running(L)->env;
    const uint16_t node = read_replica(L, 2);
    const uint64_t sequence = read_sequence(L, 3);
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, sequence) : NULL;
    lua_pushinteger(L, set ? (lua_Integer)set->of[node] : node < tc_cluster_voters(env->cluster));
    return 1;
}

static enum tc_kind read_kind(lua_State *L, int arg)
{
    const int kind = tc_kind_parse(luaL_checkstring(L, arg));
    if (kind < 0)
        tc_lua_expected(L, arg, "a kind of message");
    return (enum tc_kind)kind;
}

/* c:carries(kind, embedded kind) */
static int context_carries(lua_State *L)
{
    const struct tc_protocol *protocol = tc_script_running(L)->protocol;
    const enum tc_kind outer = read_kind(L, 2), inner = read_kind(L, 3);
    tc_sandbox_charge(L, 10 * protocol->row_count);
    lua_pushboolean(L,
                    protocol->editor && protocol->editor->carries && protocol->editor->carries(protocol, outer, inner));
    return 1;
}

/* c:quorum_of(phase) */
static int context_quorum_of(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    enum tc_phase phase;
    const enum tc_kind kind = read_counted(L, 2, &phase);
    struct tc_cluster cluster;
    tc_lua_select_group(script, &cluster);
    lua_pushinteger(L, tc_protocol_quorum_of(script->protocol, &cluster, kind, phase));
    return 1;
}

/* c:is_quorum(nodes [, phase [, sequence]]) */
static int context_is_quorum(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    struct tc_nodeset nodes;
    enum tc_phase phase;
    tc_lua_nodeset(L, 2, &nodes);
    const enum tc_kind kind = read_counted(L, 3, &phase);
    for (uint32_t client = TC_CLIENT_FIRST; client < TC_NODES_MAX; client++)
        tc_nodeset_remove(&nodes, client);
    lua_pushboolean(L, tc_lua_is_quorum(script, &nodes, kind, phase, read_sequence(L, 4)));
    return 1;
}

/* c:decided(replica) */
static int context_decided(lua_State *L)
{
    const struct tc_progress *progress = &tc_script_running(L)->progress[read_replica(L, 2)];
    if (progress->has_decided)
        lua_pushinteger(L, (lua_Integer)progress->decided);
    else
        lua_pushnil(L);
    return 1;
}

/* c:is_upgraded(replica) */
static int context_is_upgraded(lua_State *L)
{
    const struct tc_nodeset *upgraded = tc_script_running(L)->call->upgraded;
    const uint16_t node = read_replica(L, 2);
    lua_pushboolean(L, upgraded && tc_nodeset_has(upgraded, node));
    return 1;
}

/* c:crashes(replica) */
static int context_crashes(lua_State *L)
{
    const struct tc_mishaps *mishaps = tc_script_running(L)->call->mishaps;
    const uint16_t node = read_replica(L, 2);
    lua_pushinteger(L, mishaps ? mishaps->crashes[node] : 0);
    lua_pushstring(L, mishaps ? mishaps->crash : "");
    return 2;
}

/* c:disconnects(replica) */
static int context_disconnects(lua_State *L)
{
    const struct tc_mishaps *mishaps = tc_script_running(L)->call->mishaps;
    const uint16_t node = read_replica(L, 2);
    lua_pushinteger(L, mishaps ? mishaps->disconnects[node] : 0);
    return 1;
}

/* c:view_of(replica) */
static int context_view_of(lua_State *L)
{
    const struct tc_progress *progress = &tc_script_running(L)->progress[read_replica(L, 2)];
    if (progress->has_view)
        lua_pushinteger(L, (lua_Integer)progress->view);
    else
        lua_pushnil(L);
    return 1;
}

/* c:betray(replica): true, or nil and the reason. */
static int context_betray(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    const uint16_t node = read_replica(L, 2);
    const char *organisation = script->traitors_of ? script->traitors_of : "";
    struct tc_nodeset added = {0};
    struct tc_error err = {0};
    if (script->ledger && !script->ledger->frozen)
        return luaL_error(L, "betray works once the attack has begun; `traitors` names the first ones");
    tc_nodeset_add(&added, node);
    if (organisation[0] && script->organisations && strcmp(script->organisations[node], organisation) != 0)
        tc_error_set(&err, TC_EREFUSED, "replica %u is not of the organisation %s", node, organisation);
    else if (tc_nodeset_has(&script->layout->elsewhere, node))
        tc_error_set(&err, TC_EREFUSED, "replica %u is elsewhere", node);
    else if (script->ledger && tc_ledger_spares(script->ledger, node, script->info.signed_kinds))
        tc_error_set(&err, TC_EREFUSED, "replica %u is not expendable", node);
    else if (script->ledger)
        tc_ledger_extend(script->ledger, &script->env, &added, &err);
    if (err.code)
        return tc_lua_refuse(L, err.text);
    tc_nodeset_add(&script->traitors, node);
    script->plan->traitors = script->traitors;
    lua_pushboolean(L, true);
    return 1;
}

/* c:others(nodes, …) */
static int context_others(lua_State *L)
{
    struct tc_nodeset others = {0}, named;
    struct tc_cluster cluster;
    const struct tc_script *script = tc_script_running(L);
    const struct tc_powers *powers = script->env.powers;
    const struct tc_power_set *seats = powers ? tc_powers_at(powers, TC_SEQUENCE_LATEST) : NULL;
    tc_lua_select_group(script, &cluster);
    for (uint32_t node = 0; node < tc_cluster_voters(&cluster); node++)
        if (tc_group_counts(&cluster, node) && (!seats || seats->of[node] > 0))
            tc_nodeset_add(&others, node);
    luaL_checkudata(L, 1, TC_META_CONTEXT);
    for (int arg = 2; arg <= lua_gettop(L); arg++) {
        tc_lua_nodeset(L, arg, &named);
        others = tc_nodeset_without(&others, &named);
    }
    tc_lua_push_nodes(L, &others);
    return 1;
}

void tc_api_member_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"power", context_power},
                                       {"others", context_others},
                                       {"carries", context_carries},
                                       {"quorum_of", context_quorum_of},
                                       {"is_quorum", context_is_quorum},
                                       {"decided", context_decided},
                                       {"view_of", context_view_of},
                                       {"betray", context_betray},
                                       {"is_upgraded", context_is_upgraded},
                                       {"crashes", context_crashes},
                                       {"disconnects", context_disconnects},
                                       {"unconfirmed", context_unconfirmed},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}
