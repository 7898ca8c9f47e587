/* The fields of a message by the names of its schema: m.fields.digest, nv.fields.view_changes[2].sender. Fields of
 * owned messages can be written; a repeated field is a list from 1 with #, remove and insert. A handle is valid for one
 * call. */
#include "internal.h"

#include "reference/protocol/fields.h"
#include <string.h>

/* The value of m.fields and of a list in it. */
struct handle {
    struct tc_fields fields;
    struct tc_decoded *decoded; /* NULL: read-only */
    const char *name;           /* a list: the field it is (static) */
    uint32_t generation;
};

static struct handle *check_field(lua_State *L, const char *meta)
{
    struct handle *handle = luaL_checkudata(L, 1, meta);
    if (handle->generation != tc_script_of(L)->generation)
        luaL_error(L, "fields kept beyond their handler; take them from the message again");
    return handle;
}

static void push_fields_handle(lua_State *L, const char *meta, struct tc_fields fields, const char *name,
                               struct tc_decoded *decoded)
{
    struct handle *handle = lua_newuserdatauv(L, sizeof *handle, 0);
    *handle =
        (struct handle){.fields = fields, .decoded = decoded, .name = name, .generation = tc_script_of(L)->generation};
    luaL_setmetatable(L, meta);
}

const char *tc_lua_error_text(int rc)
{
    return rc == TC_ELIMIT ? "a message holds at most 4,194,304 bytes (64 MiB of a protocol in a file) and 32,768 "
                             "statements, and takes 256 MiB decoded"
                           : tc_error_text(rc);
}

struct tc_fields tc_lua_check_fields(lua_State *L, int arg)
{
    const struct handle *handle = luaL_checkudata(L, arg, TC_META_FIELDS);
    if (handle->generation != tc_script_of(L)->generation)
        luaL_error(L, "fields kept beyond their function; take them from the message again");
    return handle->fields;
}

void tc_lua_push_fields(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded)
{
    push_fields_handle(L, TC_META_FIELDS, fields, NULL, decoded);
}

/* The field's name in the schema (static); raises if there is no such field. */
static const char *field_name(lua_State *L, struct tc_fields fields, const char *name)
{
    const char *words[64];
    size_t count = tc_fields_count(fields);
    for (size_t i = 0; i < count; i++) {
        const char *known = tc_fields_name(fields, i);
        if (strcmp(known, name) == 0)
            return known;
        if (i < 64)
            words[i] = known;
    }
    luaL_Buffer list;
    luaL_buffinit(L, &list);
    for (size_t i = 0; i < count && i < 64; i++) {
        if (i)
            luaL_addstring(&list, ", ");
        luaL_addstring(&list, words[i]);
    }
    luaL_pushresult(&list);
    luaL_error(L, "this message has no field '%s'; its fields: %s", name, lua_tostring(L, -1));
    return NULL;
}

static void push_element(lua_State *L, struct tc_fields fields, const char *name, size_t index,
                         struct tc_decoded *decoded)
{
    struct tc_field_value value;
    int rc = tc_fields_get(fields, name, index, &value);
    if (rc)
        luaL_error(L, "field '%s': %s", name, tc_error_text(rc));
    switch (value.type) {
    case TC_FIELD_UINT:
        lua_pushinteger(L, (lua_Integer)value.uint_value);
        break;
    case TC_FIELD_INT:
        lua_pushinteger(L, value.int_value);
        break;
    case TC_FIELD_BOOL:
        lua_pushboolean(L, value.uint_value != 0);
        break;
    case TC_FIELD_BYTES:
    case TC_FIELD_STRING:
        lua_pushlstring(L, (const char *)value.bytes.data, value.bytes.len);
        break;
    case TC_FIELD_MESSAGE:
        if (value.message.base) {
            tc_lua_push_fields(L, value.message, decoded);
            break;
        } /* fall through */
    default:
        lua_pushnil(L);
    }
}

static int fields_index(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_FIELDS);
    const char *name = field_name(L, handle->fields, luaL_checkstring(L, 2));
    if (tc_fields_repeated(handle->fields, name)) {
        push_fields_handle(L, TC_META_LIST, handle->fields, name, handle->decoded);
        return 1;
    }
    struct tc_field_value value;
    if (tc_fields_length(handle->fields, name) == 0 &&
        (tc_fields_type(handle->fields, name) == TC_FIELD_MESSAGE ||
         tc_fields_get(handle->fields, name, 0, &value) == TC_ENOT_FOUND)) {
        lua_pushnil(L); /* an absent message, or an Option that is None; protobuf's scalars have defaults */
        return 1;
    }
    push_element(L, handle->fields, name, 0, handle->decoded);
    return 1;
}

/* The nested message of a Lua value: a handle on fields, or a message (its body or its envelope, depending on the type
 * of the field). */
static struct tc_fields read_nested_fields(lua_State *L, int value, const void *descriptor)
{
    struct handle *handle = luaL_testudata(L, value, TC_META_FIELDS);
    if (handle) {
        if (handle->generation != tc_script_of(L)->generation)
            luaL_error(L, "fields kept beyond their handler; take them from the message again");
        return handle->fields;
    }
    struct tc_lua_message *message;
    const struct tc_message *m = tc_lua_message_neutral(L, value, &message);
    if (m->decoded && message->statement < m->statement_count &&
        m->statements[message->statement].fields.descriptor == descriptor)
        return m->statements[message->statement].fields;
    return m->envelope;
}

/* The descriptor of the messages in a field; NULL if it is not known before the first one exists. */
static const void *field_descriptor(struct tc_fields fields, const char *name)
{
    struct tc_field_value value;
    return tc_fields_get(fields, name, 0, &value) == 0 ? value.message.descriptor : NULL;
}

static void read_field_value(lua_State *L, struct tc_fields fields, const char *name, int index,
                             struct tc_field_value *value)
{
    *value = (struct tc_field_value){0};
    switch (lua_type(L, index)) {
    case LUA_TNUMBER:
        value->type = TC_FIELD_INT;
        value->int_value = lua_tointeger(L, index);
        if (!lua_isinteger(L, index) && (lua_Number)value->int_value != lua_tonumber(L, index))
            luaL_error(L, "field '%s': expected an integer, found %s", name, tc_lua_found(L, index));
        break;
    case LUA_TBOOLEAN:
        value->type = TC_FIELD_BOOL;
        value->uint_value = (uint64_t)lua_toboolean(L, index);
        break;
    case LUA_TSTRING:
        value->type = TC_FIELD_BYTES;
        value->bytes.data = (const uint8_t *)lua_tolstring(L, index, &value->bytes.len);
        break;
    case LUA_TUSERDATA:
        value->type = TC_FIELD_MESSAGE;
        value->message = read_nested_fields(L, index, field_descriptor(fields, name));
        break;
    default:
        luaL_error(L, "field '%s': expected a number, a string, true, false or a message, found %s", name,
                   tc_lua_found(L, index));
    }
}

/* The body of the message at `value`; false if it has none. */
static bool find_body(lua_State *L, int value, struct tc_fields *body)
{
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, value, &handle);
    if (!m->decoded || handle->statement >= m->statement_count)
        return false;
    *body = m->statements[handle->statement].fields;
    return body->base != NULL;
}

/* A written value may have any size, so the neutral parts must be decoded again. */
void tc_lua_mark_changed(struct tc_decoded *decoded)
{
    decoded->changed = decoded->dirty = true;
    decoded->fresh = false;
    decoded->arena.total_max = TC_DECODED_BYTES;
}

void tc_lua_set_field(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded, const char *name, size_t index,
                      int value)
{
    static const char *const types[] = {"nothing", "a whole number ≥ 0", "a whole number", "true or false",
                                        "bytes",   "a string",           "a message"};
    struct tc_field_value stored;
    name = field_name(L, fields, name);
    tc_sandbox_charge(L, 20);
    read_field_value(L, fields, name, value, &stored);
    /* Lua reads an unsigned number from 2^63 on as the negative integer with the same bits. */
    if (stored.type == TC_FIELD_INT && stored.int_value < 0 && tc_fields_type(fields, name) == TC_FIELD_UINT)
        stored = (struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = (uint64_t)stored.int_value};
    if (stored.type == TC_FIELD_BYTES)
        tc_sandbox_charge(L, stored.bytes.len / 8);
    tc_lua_mark_changed(decoded);
    int rc = tc_fields_set(fields, name, index, &stored, &decoded->arena);
    /* The first message of a list: only now is it known whether the list contains envelopes or bodies. */
    if (rc == TC_EUSAGE && luaL_testudata(L, value, TC_META_MESSAGE) && find_body(L, value, &stored.message))
        rc = tc_fields_set(fields, name, index, &stored, &decoded->arena);
    if (rc == TC_EUSAGE)
        luaL_error(L, "field '%s': expected %s, found %s", name, types[tc_fields_type(fields, name)],
                   tc_lua_found(L, value));
    if (rc)
        luaL_error(L, "field '%s': %s", name, tc_lua_error_text(rc));
}

void tc_lua_set_whole(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded, const char *name, int value)
{
    name = field_name(L, fields, name);
    if (lua_isnil(L, value)) {
        if (tc_fields_clear(fields, name) != 0)
            luaL_error(L, "field '%s' cannot be absent: it is not optional", name);
        tc_lua_mark_changed(decoded);
        return;
    }
    if (!tc_fields_repeated(fields, name) || !lua_istable(L, value)) {
        tc_lua_set_field(L, fields, decoded, name, 0, value);
        return;
    }
    value = lua_absindex(L, value);
    size_t count = lua_rawlen(L, value);
    if (tc_lua_keys(L, value) != count)
        luaL_error(L, "field '%s': expected a list { value, … }, found other keys in it", name);
    tc_sandbox_charge(L, count + tc_fields_length(fields, name));
    for (size_t left = tc_fields_length(fields, name); left; left--) {
        int rc = tc_fields_remove(fields, name, left - 1);
        if (rc)
            luaL_error(L, "field '%s': %s", name, tc_error_text(rc));
    }
    tc_lua_mark_changed(decoded);
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, value, (lua_Integer)i + 1);
        tc_lua_set_field(L, fields, decoded, name, i, lua_gettop(L));
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

static void check_writable(lua_State *L, const struct handle *handle)
{
    if (!handle->decoded)
        luaL_error(L, "a borrowed message cannot be changed; change m:copy() and replace(…) with it");
}

static int fields_newindex(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_FIELDS);
    check_writable(L, handle);
    tc_lua_set_whole(L, handle->fields, handle->decoded, luaL_checkstring(L, 2), 3);
    return 0;
}

static int fields_tostring(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_FIELDS);
    char text[1024];
    lua_pushstring(L, tc_fields_text(handle->fields, text, sizeof text));
    return 1;
}

/* The fields that the message has, in the order of its schema. Upvalue 1: how many were visited. */
static int fields_next(lua_State *L)
{
    const struct handle *handle = check_field(L, TC_META_FIELDS);
    for (size_t i = (size_t)lua_tointeger(L, lua_upvalueindex(1)); i < tc_fields_count(handle->fields); i++) {
        const char *name = tc_fields_name(handle->fields, i);
        struct tc_field_value value;
        tc_sandbox_charge(L, 1 + tc_fields_count(handle->fields) / 8);
        const bool is_list = tc_fields_repeated(handle->fields, name);
        if (!is_list && (tc_fields_length(handle->fields, name) == 0 || tc_fields_get(handle->fields, name, 0, &value)))
            continue;
        lua_pushinteger(L, (lua_Integer)i + 1);
        lua_replace(L, lua_upvalueindex(1));
        lua_pushstring(L, name);
        if (is_list)
            push_fields_handle(L, TC_META_LIST, handle->fields, name, handle->decoded);
        else
            push_element(L, handle->fields, name, 0, handle->decoded);
        return 2;
    }
    return 0;
}

static int fields_pairs(lua_State *L)
{
    lua_pushinteger(L, 0);
    lua_pushcclosure(L, fields_next, 1);
    lua_pushvalue(L, 1);
    return 2;
}

/* ---- repeated fields ---- */

static int list_len(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_LIST);
    lua_pushinteger(L, (lua_Integer)tc_fields_length(handle->fields, handle->name));
    return 1;
}

static int list_remove(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_LIST);
    check_writable(L, handle);
    lua_Integer count = (lua_Integer)tc_fields_length(handle->fields, handle->name);
    lua_Integer at = luaL_optinteger(L, 2, count);
    luaL_argcheck(L, at >= 1 && at <= count, 2, "position out of bounds");
    tc_sandbox_charge(L, (uint64_t)(count - at) + 1);
    int rc = tc_fields_remove(handle->fields, handle->name, (size_t)at - 1);
    if (rc)
        return luaL_error(L, "field '%s': %s", handle->name, tc_error_text(rc));
    tc_lua_mark_changed(handle->decoded);
    return 0;
}

/* list:insert([at,] value): a new element before `at`, or at the end. */
static int list_insert(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_LIST);
    check_writable(L, handle);
    size_t count = tc_fields_length(handle->fields, handle->name);
    lua_Integer at = lua_gettop(L) >= 3 ? luaL_checkinteger(L, 2) : (lua_Integer)count + 1;
    luaL_argcheck(L, at >= 1 && at <= (lua_Integer)count + 1, 2, "position out of bounds");
    tc_sandbox_charge(L, count + 1);
    tc_lua_mark_changed(handle->decoded);
    if ((size_t)at <= count) {
        int rc =
            tc_fields_duplicate(handle->fields, handle->name, (size_t)at - 1, (size_t)at - 1, &handle->decoded->arena);
        if (rc)
            return luaL_error(L, "field '%s': %s", handle->name, tc_lua_error_text(rc));
    }
    tc_lua_set_field(L, handle->fields, handle->decoded, handle->name, (size_t)at - 1, lua_gettop(L));
    return 0;
}

static int list_index(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_LIST);
    if (lua_type(L, 2) == LUA_TSTRING) {
        const char *name = lua_tostring(L, 2);
        lua_CFunction method = strcmp(name, "remove") == 0   ? list_remove
                               : strcmp(name, "insert") == 0 ? list_insert
                                                             : NULL;
        if (!method)
            return luaL_error(L, "a list has no '%s'; it has #, [i], insert and remove", name);
        lua_pushcfunction(L, method);
        return 1;
    }
    lua_Integer at = luaL_checkinteger(L, 2);
    if (at < 1 || (uint64_t)at > tc_fields_length(handle->fields, handle->name)) {
        lua_pushnil(L);
        return 1;
    }
    push_element(L, handle->fields, handle->name, (size_t)at - 1, handle->decoded);
    return 1;
}

static int list_next(lua_State *L)
{
    const struct handle *handle = check_field(L, TC_META_LIST);
    const lua_Integer visited = luaL_optinteger(L, 2, 0);
    if (visited < 0 || (uint64_t)visited >= tc_fields_length(handle->fields, handle->name))
        return 0;
    lua_pushinteger(L, visited + 1);
    push_element(L, handle->fields, handle->name, (size_t)visited, handle->decoded);
    return 2;
}

static int list_pairs(lua_State *L)
{
    lua_pushcfunction(L, list_next);
    lua_pushvalue(L, 1);
    return 2;
}

static int list_newindex(lua_State *L)
{
    struct handle *handle = check_field(L, TC_META_LIST);
    check_writable(L, handle);
    lua_Integer at = luaL_checkinteger(L, 2);
    size_t count = tc_fields_length(handle->fields, handle->name);
    luaL_argcheck(L, at >= 1 && (uint64_t)at <= count + 1, 2, "position out of bounds");
    tc_lua_set_field(L, handle->fields, handle->decoded, handle->name, (size_t)at - 1, 3);
    return 0;
}

void tc_api_fields_open(lua_State *L)
{
    static const luaL_Reg of_fields[] = {{"__index", fields_index},
                                         {"__newindex", fields_newindex},
                                         {"__tostring", fields_tostring},
                                         {"__pairs", fields_pairs},
                                         {NULL, NULL}};
    static const luaL_Reg of_list[] = {{"__index", list_index},
                                       {"__newindex", list_newindex},
                                       {"__len", list_len},
                                       {"__pairs", list_pairs},
                                       {NULL, NULL}};
    luaL_newmetatable(L, TC_META_FIELDS);
    tc_lua_register(L, of_fields);
    luaL_newmetatable(L, TC_META_LIST);
    tc_lua_register(L, of_list);
    lua_pop(L, 2);
}
