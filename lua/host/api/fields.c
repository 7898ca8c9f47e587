/* The fields of a message by the names of its schema: m.fields.digest, nv.fields.view_changes[2].sender. Fields of
 * owned messages can be written; a repeated field is a list from 1 with #, remove and insert. A handle is valid for one
 * call. */
#include "assign.h"

#include "proxy/wire/schema/tree.h"
#include <string.h>

/* The value of m.fields and of a list in it. */
struct handle {
    struct tc_fields fields;
    struct tc_decoded *decoded; /* NULL: read-only */
    const char *name;           /* a list: the field it is (static) */
    uint32_t generation;
};

static struct handle *check_handle(lua_State *L, struct handle *handle)
{
    const struct tc_script *script = tc_script_of(L);
    if (handle->generation != script->generation)
        luaL_error(L, script->is_protocol_file
                          ? "fields kept beyond their function; keep encode(m), and decode it in the later call"
                          : "fields kept beyond their handler; take them from the message again");
    return handle;
}

static struct handle *check_field(lua_State *L, const char *meta)
{
    return check_handle(L, luaL_checkudata(L, 1, meta));
}

/* The list in argument 1, at the place where its elements are now. */
static struct handle check_list(lua_State *L)
{
    struct handle list = *check_field(L, TC_META_LIST);
    tc_tree_follow(&list.fields, &list.name);
    return list;
}

bool tc_lua_to_part(lua_State *L, int index, struct tc_fields *fields, const char **list)
{
    struct handle *handle = luaL_testudata(L, index, TC_META_FIELDS);
    handle = handle ? handle : luaL_testudata(L, index, TC_META_LIST);
    if (!handle)
        return false;
    *fields = check_handle(L, handle)->fields;
    *list = handle->name;
    return true;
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
    return check_handle(L, luaL_checkudata(L, arg, TC_META_FIELDS))->fields;
}

void tc_lua_push_fields(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded)
{
    push_fields_handle(L, TC_META_FIELDS, fields, NULL, decoded);
}

/* The names of a message's fields, and behind them those of members that were added; NULL past the end. */
static const char *get_name(struct tc_fields fields, size_t index)
{
    const size_t count = tc_fields_count(fields);
    if (index < count)
        return tc_fields_name(fields, index);
    return index - count < tc_tree_replacement_count(fields) ? tc_tree_replacement(fields, index - count).name : NULL;
}

const char *tc_lua_field_name(lua_State *L, struct tc_fields fields, const char *name)
{
    const char *known;
    for (size_t i = 0; (known = get_name(fields, i)); i++)
        if (strcmp(known, name) == 0)
            return known;
    if (tc_script_of(L)->is_protocol_file && tc_tree_syntax(fields.descriptor))
        return NULL;
    luaL_Buffer list;
    luaL_buffinit(L, &list);
    for (size_t i = 0; i < tc_fields_count(fields) && i < 64; i++) {
        if (i)
            luaL_addstring(&list, ", ");
        luaL_addstring(&list, tc_fields_name(fields, i));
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

/* `name` lives as long as the message. */
static void push_field(lua_State *L, const struct handle *handle, const char *name)
{
    struct tc_fields holder = handle->fields;
    struct tc_field_value value;
    const char *field = name;
    tc_tree_follow(&holder, &field);
    if (tc_fields_repeated(holder, field))
        push_fields_handle(L, TC_META_LIST, handle->fields, name, handle->decoded);
    else if (tc_fields_length(holder, field) == 0 && tc_fields_get(holder, field, 0, &value) == TC_ENOT_FOUND)
        lua_pushnil(L); /* null, or an Option that is None; protobuf's scalars have defaults */
    else
        push_element(L, holder, field, 0, handle->decoded);
}

static int fields_index(lua_State *L)
{
    const struct handle *handle = check_field(L, TC_META_FIELDS);
    const char *name = tc_lua_field_name(L, handle->fields, luaL_checkstring(L, 2));
    tc_script_of(L)->was_member_unknown = !name;
    if (!name)
        return 0;
    push_field(L, handle, name);
    return 1;
}

static void check_writable(lua_State *L, const struct handle *handle)
{
    if (!handle->decoded && tc_script_of(L)->is_protocol_file)
        luaL_error(L,
                   "this message cannot be changed here; use encode(m, { without = \"sig\" }), or change a copy: "
                   "decode(%sencode(m))",
                   tc_tree_syntax(handle->fields.descriptor) ? "" : "\"Type\", ");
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
    const char *name;
    for (size_t i = (size_t)lua_tointeger(L, lua_upvalueindex(1)); (name = get_name(handle->fields, i)); i++) {
        struct tc_fields holder = handle->fields;
        struct tc_field_value value;
        const char *field = name;
        tc_sandbox_charge(L, 1 + tc_fields_count(holder) / 8);
        if (i >= tc_fields_count(holder) && tc_fields_find(holder, name))
            continue;
        tc_tree_follow(&holder, &field);
        if (!tc_fields_repeated(holder, field) &&
            (tc_fields_length(holder, field) == 0 || tc_fields_get(holder, field, 0, &value)))
            continue;
        lua_pushinteger(L, (lua_Integer)i + 1);
        lua_replace(L, lua_upvalueindex(1));
        lua_pushstring(L, name);
        push_field(L, handle, name);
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
    const struct handle list = check_list(L);
    lua_pushinteger(L, (lua_Integer)tc_fields_length(list.fields, list.name));
    return 1;
}

static int list_remove(lua_State *L)
{
    const struct handle list = check_list(L);
    check_writable(L, &list);
    lua_Integer count = (lua_Integer)tc_fields_length(list.fields, list.name);
    lua_Integer at = luaL_optinteger(L, 2, count);
    luaL_argcheck(L, at >= 1 && at <= count, 2, "position out of bounds");
    tc_sandbox_charge(L, (uint64_t)(count - at) + 1);
    int rc = tc_fields_remove(list.fields, list.name, (size_t)at - 1);
    if (rc)
        return luaL_error(L, "field '%s': %s", list.name, tc_error_text(rc));
    tc_lua_mark_changed(list.decoded);
    return 0;
}

/* list:insert([at,] value): a new element before `at`, or at the end. */
static int list_insert(lua_State *L)
{
    const struct handle list = check_list(L);
    check_writable(L, &list);
    size_t count = tc_fields_length(list.fields, list.name);
    lua_Integer at = lua_gettop(L) >= 3 ? luaL_checkinteger(L, 2) : (lua_Integer)count + 1;
    luaL_argcheck(L, at >= 1 && at <= (lua_Integer)count + 1, 2, "position out of bounds");
    tc_sandbox_charge(L, count + 1);
    tc_lua_mark_changed(list.decoded);
    if ((size_t)at <= count) {
        int rc = tc_fields_duplicate(list.fields, list.name, (size_t)at - 1, (size_t)at - 1, &list.decoded->arena);
        if (rc)
            return luaL_error(L, "field '%s': %s", list.name, tc_lua_error_text(rc));
    }
    const struct handle *handle = lua_touserdata(L, 1);
    tc_lua_set_field(L, handle->fields, handle->decoded, handle->name, (size_t)at - 1, lua_gettop(L));
    return 0;
}

static int list_index(lua_State *L)
{
    const struct handle list = check_list(L);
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
    if (at < 1 || (uint64_t)at > tc_fields_length(list.fields, list.name)) {
        lua_pushnil(L);
        return 1;
    }
    push_element(L, list.fields, list.name, (size_t)at - 1, list.decoded);
    return 1;
}

static int list_next(lua_State *L)
{
    const struct handle list = check_list(L);
    const lua_Integer visited = luaL_optinteger(L, 2, 0);
    if (visited < 0 || (uint64_t)visited >= tc_fields_length(list.fields, list.name))
        return 0;
    lua_pushinteger(L, visited + 1);
    push_element(L, list.fields, list.name, (size_t)visited, list.decoded);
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
    const struct handle list = check_list(L);
    check_writable(L, &list);
    lua_Integer at = luaL_checkinteger(L, 2);
    size_t count = tc_fields_length(list.fields, list.name);
    luaL_argcheck(L, at >= 1 && (uint64_t)at <= count + 1, 2, "position out of bounds");
    const struct handle *handle = lua_touserdata(L, 1);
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
