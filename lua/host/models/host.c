/* The functions of a node that are written in C. Each has the node as its upvalue, and is called as a method. */
#include "internal.h"
#include "lua/host/api/internal.h"
#include "lua/host/api/plain.h"
#include "proxy/base/array.h"
#include "proxy/protocol/wire.h"
#include "proxy/wire/described/value.h"

#include <string.h>

#define OUTPUTS_MAX  65536 /* of one step */
#define REQUESTS_MAX 4096  /* of one decision */

static struct tc_replica *get_node(lua_State *L)
{
    return lua_touserdata(L, lua_upvalueindex(1));
}

/* ---- outputs ---- */

static struct tc_output *add_output(lua_State *L, struct tc_replica *node, enum tc_output_kind kind)
{
    if (node->output_count == OUTPUTS_MAX || !TC_RESERVE(node->outputs, node->output_size, node->output_count + 1))
        luaL_error(L, "more than %d messages and reports in one call (an endless loop?)", OUTPUTS_MAX);
    struct tc_output *output = &node->outputs[node->output_count++];
    output->kind = kind;
    output->to = TC_NODE_NONE;
    output->bytes = (struct tc_slice){NULL, 0};
    return output;
}

struct tc_observation *tc_model_observe(lua_State *L, struct tc_replica *node, enum tc_observation_kind kind)
{
    struct tc_observation *o = &add_output(L, node, TC_OUT_OBSERVE)->observation;
    *o = (struct tc_observation){.kind = kind, .node = node->config.id, .peer = TC_NODE_NONE, .text = ""};
    return o;
}

static void *allocate(lua_State *L, struct tc_replica *node, size_t size)
{
    void *bytes = tc_arena_alloc(&node->arena, size);
    if (!bytes)
        luaL_error(L, "too many bytes are sent and saved in one call (an endless loop?)");
    return bytes;
}

/* A copy of the string at `index`, with its NUL, behind `before` bytes. */
static struct tc_slice keep_string(lua_State *L, struct tc_replica *node, int index, size_t before)
{
    size_t len;
    const char *text = lua_tolstring(L, index, &len);
    uint8_t *copy = allocate(L, node, before + len + 1);
    for (size_t i = 0; i < before; i++)
        copy[i] = (uint8_t)(len >> (8 * (before - 1 - i)));
    memcpy(copy + before, text, len + 1);
    return (struct tc_slice){copy, before + len};
}

/* ---- messages ---- */

static const struct tc_model_type *check_type(lua_State *L, const struct tc_model *model, int arg, bool is_signed)
{
    const char *name = lua_type(L, arg) == LUA_TSTRING ? lua_tostring(L, arg) : "";
    for (uint32_t i = 0; i < model->type_count; i++)
        if (strcmp(model->types[i].name, name) == 0 && (model->types[i].is_message || !is_signed))
            return &model->types[i];
    luaL_error(L, "expected a name in `%s`, found %s", is_signed ? "messages" : "parts", tc_lua_found(L, arg));
    return model->types;
}

/* A misspelt field would be sent as 0. A whole message may stand for the fields of another. */
static void check_keys(lua_State *L, const struct tc_model_type *type, int table)
{
    const bool is_message = lua_getfield(L, table, "envelope") != LUA_TNIL;
    lua_pop(L, 1);
    if (is_message)
        return;
    const char *wrong = NULL; /* the lowest, since the order of a table differs from process to process */
    for (lua_pushnil(L); lua_next(L, table); lua_pop(L, 1)) {
        const char *key = lua_type(L, -2) == LUA_TSTRING ? lua_tostring(L, -2) : "without a name";
        uint32_t i = 0;
        while (i < type->field_count && strcmp(type->fields[i].name, key) != 0)
            i++;
        if (i == type->field_count && (!wrong || strcmp(key, wrong) < 0))
            wrong = key;
    }
    if (wrong)
        luaL_error(L, "%s has no field '%s'", type->name, wrong);
}

/* r:sign(type, fields) */
static int host_sign(lua_State *L)
{
    struct tc_replica *node = get_node(L);
    const struct tc_model_type *type = check_type(L, node->model, 2, true);
    if (lua_isnoneornil(L, 3)) {
        lua_settop(L, 2);
        lua_newtable(L);
    }
    luaL_checktype(L, 3, LUA_TTABLE);
    check_keys(L, type, 3);
    tc_model_sign(L, node, type, 3);
    return 1;
}

/* r:digest(part, table) */
static int host_digest(lua_State *L)
{
    struct tc_replica *node = get_node(L);
    const struct tc_model_type *type = check_type(L, node->model, 2, false);
    const size_t start = node->len;
    uint8_t digest[TC_VALUE_SIZE];
    luaL_checktype(L, 3, LUA_TTABLE);
    tc_model_encode(L, node, type, 3);
    const size_t len = node->len - start;
    tc_digest_sha256((struct tc_slice){len > 0 ? node->bytes + start : (const uint8_t *)"", len}, digest);
    node->len = start;
    tc_sandbox_charge(L, 20 + len / 8);
    lua_pushlstring(L, (const char *)digest, sizeof digest);
    return 1;
}

/* send(m, first, last): to these nodes, except itself. */
static int host_send(lua_State *L)
{
    struct tc_replica *node = get_node(L);
    const lua_Integer first = lua_tointeger(L, 2), last = lua_tointeger(L, 3);
    if (!lua_istable(L, 1) || lua_getfield(L, 1, "envelope") != LUA_TSTRING)
        return luaL_error(L, "expected a message, or its type and fields, found %s", tc_lua_found(L, 1));
    const struct tc_slice frame = keep_string(L, node, -1, TC_WIRE_LENGTH_SIZE);
    for (lua_Integer to = first; to >= 0 && to <= last && to < TC_NODES_MAX; to++) {
        if (to == node->config.id)
            continue;
        struct tc_output *output = add_output(L, node, TC_OUT_SEND);
        output->to = (uint16_t)to;
        output->bytes = frame;
    }
    return 0;
}

/* ---- durable state ---- */

/* pack(key, value) */
static int host_pack(lua_State *L)
{
    lua_settop(L, 2);
    tc_model_pack(L, get_node(L), 1);
    return 1;
}

/* persist(record, is_snapshot) */
static int host_persist(lua_State *L)
{
    struct tc_replica *node = get_node(L);
    const struct tc_slice record = keep_string(L, node, 1, 0);
    add_output(L, node, lua_toboolean(L, 2) ? TC_OUT_SNAPSHOT : TC_OUT_PERSIST)->bytes = record;
    return 0;
}

/* ---- observations ---- */

/* The whole number at `index`. `name`: for errors. */
static uint64_t check_number(lua_State *L, int index, const char *name)
{
    int is_whole = 0;
    const lua_Integer number = lua_type(L, index) == LUA_TNUMBER ? lua_tointegerx(L, index, &is_whole) : 0;
    if (!is_whole || number < 0)
        luaL_error(L, "%s: expected a whole number from 0, found %s", name, tc_lua_found(L, index));
    return (uint64_t)number;
}

static uint64_t get_number(lua_State *L, int table, const char *key, bool is_needed)
{
    const uint64_t number = lua_getfield(L, table, key) != LUA_TNIL || is_needed ? check_number(L, -1, key) : 0;
    lua_pop(L, 1);
    return number;
}

/* As a row of `says` reads a field with the same bytes or number. */
static struct tc_value check_value(lua_State *L, int index, const char *name)
{
    struct tc_field_value field = {.type = TC_FIELD_BYTES};
    struct tc_value value;
    if (lua_isinteger(L, index))
        field = (struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = (uint64_t)lua_tointeger(L, index)};
    else if (lua_type(L, index) == LUA_TSTRING)
        field.bytes.data = (const uint8_t *)lua_tolstring(L, index, &field.bytes.len);
    else
        luaL_error(L, "%s: expected a string, such as a digest, found %s", name, tc_lua_found(L, index));
    tc_value_read(&field, &value);
    return value;
}

static struct tc_value get_value(lua_State *L, int table, const char *key, bool is_needed)
{
    const bool is_read = lua_getfield(L, table, key) != LUA_TNIL || is_needed;
    const struct tc_value value = is_read ? check_value(L, -1, key) : (struct tc_value){0};
    lua_pop(L, 1);
    return value;
}

static void read_requests(lua_State *L, struct tc_replica *node, int decision, struct tc_observation *o)
{
    if (lua_getfield(L, decision, "requests") == LUA_TNIL)
        return;
    const int list = lua_gettop(L);
    const size_t count = lua_istable(L, list) ? lua_rawlen(L, list) : SIZE_MAX;
    if (count > REQUESTS_MAX)
        luaL_error(L, "requests: expected a list of at most %d", REQUESTS_MAX);
    struct tc_operation *operations = allocate(L, node, (count + 1) * sizeof *operations);
    for (size_t i = 0; i < count; i++, lua_settop(L, list)) {
        if (lua_rawgeti(L, list, (lua_Integer)i + 1) != LUA_TTABLE)
            luaL_error(L, "requests: expected { client = …, number = …, value = … }, found %s", tc_lua_found(L, -1));
        const uint64_t client = get_number(L, list + 1, "client", true);
        const struct tc_value value = get_value(L, list + 1, "value", true);
        operations[i] = (struct tc_operation){.client = (uint16_t)(client < TC_NODES_MAX ? client : TC_NODES_MAX - 1),
                                              .timestamp = get_number(L, list + 1, "number", true),
                                              .fresh = true};
        memcpy(operations[i].digest, value.bytes, TC_VALUE_SIZE);
    }
    o->executed.operations = operations;
    o->executed.operation_count = (uint32_t)count;
}

/* r:decide { … } */
static int host_decide(lua_State *L)
{
    static const char *const origins[] = {"executed", "replayed", "transferred", NULL}; /* enum tc_execution_origin */
    struct tc_replica *node = get_node(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    struct tc_observation read = {0}, *o = &read; /* reading may raise, or send by a metamethod */
    lua_getfield(L, 2, "origin");
    o->executed.origin = (enum tc_execution_origin)luaL_checkoption(L, -1, origins[0], origins);
    const bool is_transferred = o->executed.origin == TC_EXEC_TRANSFERRED;
    o->executed.sequence = get_number(L, 2, "sequence", true);
    o->executed.view = get_number(L, 2, "view", false);
    o->executed.value = get_value(L, 2, "value", !is_transferred);
    o->executed.state = get_value(L, 2, "state", o->executed.value.state == TC_VALUE_ABSENT);
    read_requests(L, node, 2, o);
    tc_model_observe(L, node, TC_OBS_EXECUTED)->executed = read.executed;
    return 0;
}

static int report_view(lua_State *L, bool is_active)
{
    const uint64_t view = check_number(L, 2, "view"), timeout_ns = lua_isnoneornil(L, 3) ? 0 : tc_lua_seconds(L, 3);
    struct tc_observation *o = tc_model_observe(L, get_node(L), TC_OBS_VIEW);
    o->view.view = view;
    o->view.active = is_active;
    o->view.timeout_ns = timeout_ns;
    return 0;
}

static int host_enter(lua_State *L)
{
    return report_view(L, true);
}

static int host_leave(lua_State *L)
{
    return report_view(L, false);
}

/* r:set_members(sequence, powers) */
static int host_set_members(lua_State *L)
{
    struct tc_replica *node = get_node(L);
    const uint32_t n = node->config.env.cluster->n;
    const uint64_t sequence = check_number(L, 2, "sequence");
    uint64_t powers[TC_REPLICAS_MAX];
    luaL_checktype(L, 3, LUA_TTABLE);
    for (uint32_t i = 0; i < n; i++, lua_pop(L, 1))
        powers[i] = lua_rawgeti(L, 3, i) == LUA_TNIL ? 0 : check_number(L, -1, "powers");
    for (uint32_t i = 0; i < n; i++) {
        struct tc_observation *o = tc_model_observe(L, node, TC_OBS_MEMBER);
        o->member.sequence = sequence;
        o->member.index = i;
        o->member.count = n;
        o->member.node = (uint16_t)i;
        o->member.power = powers[i];
    }
    return 0;
}

/* request(number, value, latency_ns): begun, or with a latency, done. */
static int host_request(lua_State *L)
{
    const uint64_t number = check_number(L, 1, "number");
    const struct tc_value value = check_value(L, 2, "value");
    struct tc_observation *o =
        tc_model_observe(L, get_node(L), lua_isnoneornil(L, 3) ? TC_OBS_REQUESTED : TC_OBS_REPLIED);
    o->client.timestamp = number;
    o->client.digest = value;
    o->client.latency_ns = (uint64_t)lua_tointeger(L, 3);
    o->client.ok = o->kind == TC_OBS_REPLIED;
    return 0;
}

/* r:report(name, fields) */
static int host_report(lua_State *L)
{
    struct tc_replica *node = get_node(L);
    luaL_checkstring(L, 2);
    lua_settop(L, 3);
    if (!lua_isnil(L, 3))
        luaL_checktype(L, 3, LUA_TTABLE);
    lua_createtable(L, 0, 8);
    for (lua_pushnil(L); lua_istable(L, 3) && lua_next(L, 3); lua_rawset(L, 4)) {
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
    }
    lua_pushvalue(L, 2);
    lua_setfield(L, 4, "fact");
    tc_lua_to_json(L, 4, TC_FACT_MAX);
    const char *text = (const char *)keep_string(L, node, -1, 0).data;
    tc_model_observe(L, node, TC_OBS_FACT)->text = text;
    return 0;
}

static int host_draw(lua_State *L)
{
    return tc_lua_draw(L, &get_node(L)->config.env);
}

void tc_model_push_host(lua_State *L, struct tc_replica *node)
{
    static const luaL_Reg functions[] = {{"sign", host_sign},
                                         {"digest", host_digest},
                                         {"send", host_send},
                                         {"pack", host_pack},
                                         {"persist", host_persist},
                                         {"decide", host_decide},
                                         {"enter", host_enter},
                                         {"leave", host_leave},
                                         {"set_members", host_set_members},
                                         {"report", host_report},
                                         {"request", host_request},
                                         {"draw", host_draw},
                                         {NULL, NULL}};
    luaL_newlibtable(L, functions);
    lua_pushlightuserdata(L, node);
    luaL_setfuncs(L, functions, 1);
}
