/* Writes Lua values into the fields of a message. */
#include "assign.h"

#include "proxy/wire/schema/tree.h"

#include <math.h>
#include <string.h>

/* The nested message of a Lua value: a handle on fields, or a message (its body or its envelope, depending on the type
 * of the field). */
static struct tc_fields read_nested_fields(lua_State *L, int value, const void *descriptor)
{
    if (luaL_testudata(L, value, TC_META_FIELDS))
        return tc_lua_check_fields(L, value);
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

/* A message that is written to. */
struct target {
    struct tc_fields fields;
    struct tc_decoded *decoded;
    unsigned depth; /* tables around the value */
};

static void set_whole(lua_State *L, struct target to, const char *name, int value);

/* A message of a schema with the entries of a table. */
static struct tc_fields make_message(lua_State *L, struct target outer, const void *type, int table)
{
    const struct target to = {{type, tc_fields_make(type, &outer.decoded->arena)}, outer.decoded, outer.depth + 1};
    if (!to.fields.base)
        luaL_error(L, "%s", tc_lua_error_text(TC_ELIMIT));
    if (to.depth > TC_FIELDS_DEPTH_MADE_MAX)
        luaL_error(L, "expected at most %d tables in each other", TC_FIELDS_DEPTH_MADE_MAX);
    luaL_checkstack(L, 16, "tables in each other");
    const size_t count = tc_lua_keys(L, table);
    const int keys = lua_gettop(L);
    for (size_t i = 1; i <= count; i++, lua_settop(L, keys)) {
        lua_rawgeti(L, keys, (lua_Integer)i);
        const char *name = luaL_tolstring(L, -1, NULL);
        lua_getfield(L, table, name);
        set_whole(L, to, name, lua_gettop(L));
    }
    lua_pop(L, 1);
    return to.fields;
}

static bool is_nested(lua_State *L, int value)
{
    return lua_istable(L, value) || luaL_testudata(L, value, TC_META_FIELDS) ||
           luaL_testudata(L, value, TC_META_LIST) || luaL_testudata(L, value, TC_META_MESSAGE);
}

/* Whether a field of JSON or MessagePack, which was made for the value that came, cannot hold this one. */
static bool needs_replacement(lua_State *L, struct tc_fields fields, const ProtobufCFieldDescriptor *field, int value)
{
    const struct tc_syntax *syntax = tc_tree_syntax(fields.descriptor);
    struct tc_slice text = {NULL, 0};
    if (!syntax || TC_TREE_KINDS(field) != TC_TREE_TEXT)
        return syntax && is_nested(L, value);
    if (lua_type(L, value) == LUA_TSTRING)
        text.data = (const uint8_t *)lua_tolstring(L, value, &text.len);
    struct tc_scanner s = tc_tree_scanner(syntax, text, 0, NULL);
    return !tc_tree_scan(&s, 0, &(struct tc_tree){0}) || !tc_tree_scan_end(&s);
}

/* A number that replaces one in text, such as 1.0 or "0x1", is written alike: it becomes a string, in its
 * place on the stack. */
static void spell_number(lua_State *L, struct tc_fields fields, const ProtobufCFieldDescriptor *field, size_t index,
                         int value)
{
    struct tc_field_value old;
    char digits[TC_NUMERAL_SIZE];
    if (lua_type(L, value) != LUA_TNUMBER || !isfinite(lua_tonumber(L, value)) ||
        field->flags & TC_FIELDS_FLAG_VARIANT || tc_fields_get(fields, field->name, index, &old) != 0 ||
        old.type != TC_FIELD_STRING || !tc_numeral_is(old.bytes))
        return;
    tc_lua_format_number(L, value, old.bytes, digits);
    /* Python writes a whole float with a fraction; Go and JavaScript do not. */
    const bool is_float =
        tc_tree_spelling(fields) & (TC_SPELT_SPACED | TC_SPELT_ASCII) && memchr(old.bytes.data, '.', old.bytes.len);
    lua_pushfstring(L, "%s%s", digits, is_float && !strpbrk(digits, ".eE") ? ".0" : "");
    lua_replace(L, value);
}

/* The message has the field `shown`, or a replacement with that name. */
static void set_element(lua_State *L, struct target to, const char *shown, size_t index, int value)
{
    static const char *const types[] = {"nothing", "a whole number ≥ 0", "a whole number", "true or false",
                                        "bytes",   "a string",           "a message"};
    struct tc_arena *arena = &to.decoded->arena;
    struct tc_fields fields = to.fields;
    struct tc_field_value stored = {.type = TC_FIELD_MESSAGE};
    const char *name = shown;
    tc_tree_follow(&fields, &name);
    const ProtobufCFieldDescriptor *field = tc_fields_find(fields, name);
    tc_sandbox_charge(L, 20);
    spell_number(L, fields, field, index, value);
    if (needs_replacement(L, fields, field, value)) {
        if (field->label == PROTOBUF_C_LABEL_REPEATED)
            tc_lua_replace_element(L, to.fields, shown, index, value, arena);
        else
            tc_lua_replace_member(L, to.fields, shown, value, arena);
        return;
    }
    if (lua_istable(L, value) && field->type == PROTOBUF_C_TYPE_MESSAGE)
        stored.message = make_message(L, to, field->descriptor, value);
    else
        read_field_value(L, fields, name, value, &stored);
    /* Lua reads an unsigned number from 2^63 on as the negative integer with the same bits. */
    if (stored.type == TC_FIELD_INT && stored.int_value < 0 && tc_fields_type(fields, name) == TC_FIELD_UINT)
        stored = (struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = (uint64_t)stored.int_value};
    if (stored.type == TC_FIELD_BYTES)
        tc_sandbox_charge(L, stored.bytes.len / 8);
    int rc = tc_fields_set(fields, name, index, &stored, arena);
    /* The first message of a list: only now is it known whether the list contains envelopes or bodies. */
    if (rc == TC_EUSAGE && luaL_testudata(L, value, TC_META_MESSAGE) && find_body(L, value, &stored.message))
        rc = tc_fields_set(fields, name, index, &stored, arena);
    if (rc == TC_EUSAGE)
        luaL_error(L, "field '%s': expected %s, found %s", shown, types[tc_fields_type(fields, name)],
                   tc_lua_found(L, value));
    if (rc)
        luaL_error(L, "field '%s': %s", shown, tc_lua_error_text(rc));
}

/* Pushes a table with the elements of a table or of a list field, which may be the one that is written. */
static size_t push_elements(lua_State *L, const char *name, int list)
{
    const size_t count = (size_t)luaL_len(L, list);
    if (lua_istable(L, list) && tc_lua_keys(L, list) != count)
        luaL_error(L, "field '%s': expected a list { value, … }, found other keys in it", name);
    tc_sandbox_charge(L, count);
    lua_newtable(L);
    for (lua_Integer i = 1; i <= (lua_Integer)count; i++) {
        lua_geti(L, list, i);
        lua_rawseti(L, -2, i);
    }
    return count;
}

/* Whether it is a table that is empty or begins with a plain value. */
static bool is_plain_list(lua_State *L, int value)
{
    if (!lua_istable(L, value))
        return false;
    lua_rawgeti(L, value, 1);
    const bool is_plain = !is_nested(L, -1);
    lua_pop(L, 1);
    return is_plain;
}

static void set_whole(lua_State *L, struct target to, const char *name, int value)
{
    const bool is_known = tc_lua_field_name(L, to.fields, name) != NULL;
    struct tc_fields holder = to.fields;
    const char *field = name;
    const int top = lua_gettop(L);
    const bool is_tree = tc_tree_syntax(holder.descriptor) != NULL;
    tc_tree_follow(&holder, &field);
    const bool is_list = tc_fields_repeated(holder, field);
    if (lua_isnil(L, value)) {
        if (is_known && tc_fields_clear(holder, field) != 0)
            luaL_error(L, "field '%s' cannot be absent: it is not optional", name);
    } else if (!is_known && tc_tree_is_bare(holder.descriptor)) {
        luaL_error(L, "this message has no field '%s'; its fields: value", name);
    } else if (!is_known || (is_tree && is_nested(L, value) && !(is_list && is_plain_list(L, value)))) {
        tc_lua_replace_member(L, to.fields, name, value, &to.decoded->arena);
    } else if (is_list && (lua_istable(L, value) || luaL_testudata(L, value, TC_META_LIST))) {
        const size_t count = push_elements(L, name, value);
        (void)tc_fields_clear(holder, field);
        for (size_t i = 0; i < count; i++, lua_pop(L, 1)) {
            lua_rawgeti(L, -1, (lua_Integer)i + 1);
            set_element(L, to, name, i, lua_gettop(L));
        }
    } else {
        set_element(L, to, name, 0, value);
    }
    lua_settop(L, top);
}

void tc_lua_set_field(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded, const char *name, size_t index,
                      int value)
{
    if (!tc_lua_field_name(L, fields, name))
        luaL_error(L, "this message has no field '%s'", name);
    decoded->arena.total_max = TC_DECODED_BYTES;
    set_element(L, (struct target){fields, decoded, 0}, name, index, lua_absindex(L, value));
    tc_lua_mark_changed(decoded);
}

void tc_lua_set_whole(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded, const char *name, int value)
{
    decoded->arena.total_max = TC_DECODED_BYTES;
    set_whole(L, (struct target){fields, decoded, 0}, name, lua_absindex(L, value));
    tc_lua_mark_changed(decoded);
}
