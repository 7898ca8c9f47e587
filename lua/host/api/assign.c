#include "assign.h"

#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/tree.h"

#include <math.h>
#include <string.h>

#define META_WRITER "tc.writer"

/* It is a userdata, so that its output is freed also if Lua raises. */
struct writer {
    lua_State *L;
    const struct tc_syntax *syntax;
    struct tc_output out;
    unsigned spelling; /* of the message that the value is for */
    bool is_spaced;
    unsigned depth;
};

static int free_writer(lua_State *L)
{
    struct writer *w = lua_touserdata(L, 1);
    tc_output_fail(&w->out, TC_EUSAGE);
    (void)tc_output_finish(&w->out, &(struct tc_slice){0});
    return 0;
}

static struct writer *push_writer(lua_State *L, const struct tc_syntax *syntax, unsigned spelling,
                                  struct tc_arena *arena)
{
    struct writer *w = lua_newuserdatauv(L, sizeof *w, 0);
    *w = (struct writer){.L = L,
                         .syntax = syntax,
                         .out = {.arena = arena},
                         .spelling = spelling,
                         .is_spaced = spelling & TC_SPELT_SPACED};
    if (luaL_newmetatable(L, META_WRITER))
        tc_lua_set_function(L, "__gc", free_writer);
    lua_setmetatable(L, -2);
    return w;
}

static void check_result(lua_State *L, int rc)
{
    if (rc != 0)
        luaL_error(L, "the value cannot be encoded: %s", tc_lua_error_text(rc));
}

static struct tc_slice pop_writer(struct writer *w)
{
    lua_State *L = w->L;
    struct tc_slice bytes = {NULL, 0};
    const int rc = tc_output_finish(&w->out, &bytes);
    w->out = (struct tc_output){0};
    lua_pop(L, 1);
    check_result(L, rc);
    tc_sandbox_charge(L, 50 + bytes.len / 8);
    return bytes;
}

/* ---- values. `like` is the value that one replaces, or the first element of that list; zeroed if there is none ----
 */

static void put_value(struct writer *w, const struct tc_field_value *like);

static void put_plain(struct writer *w, unsigned kinds, const struct tc_field_value *value)
{
    w->syntax->put(&w->out, kinds, value, (struct tc_tree_like){.spelling = w->spelling});
}

static void put_mark(struct writer *w, const char *mark)
{
    tc_output_word(&w->out, mark);
    if (w->is_spaced)
        tc_output_word(&w->out, " ");
}

static struct tc_field_value find_like(struct tc_fields fields, const char *name)
{
    struct tc_field_value like;
    tc_tree_follow(&fields, &name);
    (void)tc_fields_get(fields, name, 0, &like);
    return like;
}

static void put_list(struct writer *w, int table, size_t count, const struct tc_field_value *like)
{
    w->syntax->put_head(&w->out, TC_TREE_ARRAY, count, NULL);
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            put_mark(w, w->syntax->comma);
        lua_rawgeti(w->L, table, (lua_Integer)i + 1);
        put_value(w, like);
    }
    tc_output_word(&w->out, w->syntax->array_end);
}

/* The `count` sorted keys of the table stand behind it. The members that `like` has come first, in its order. */
static void put_object(struct writer *w, int table, size_t count, struct tc_fields like)
{
    lua_State *L = w->L;
    const size_t known = tc_fields_count(like);
    size_t done = 0;
    tc_sandbox_charge(L, known);
    w->syntax->put_head(&w->out, TC_TREE_OBJECT, count, NULL);
    for (size_t i = 0; i < known + count; i++, lua_settop(L, table + 1)) {
        if (i < known)
            lua_pushstring(L, tc_fields_name(like, i));
        else if (lua_rawgeti(L, table + 1, (lua_Integer)(i - known) + 1) != LUA_TSTRING)
            luaL_error(L, "expected a list, or a table with names as keys; found the key %s", tc_lua_found(L, -1));
        const char *name = lua_tostring(L, -1);
        const struct tc_field_value member = find_like(like, name);
        lua_pushvalue(L, -1);
        if (lua_rawget(L, table) == LUA_TNIL || (i >= known && tc_fields_find(like, name)))
            continue;
        if (done++ > 0)
            put_mark(w, w->syntax->comma);
        tc_tree_put_name(w->syntax, &w->out, name, w->spelling);
        put_mark(w, w->syntax->colon);
        put_value(w, &member);
    }
    tc_output_word(&w->out, w->syntax->object_end);
}

static void put_table(struct writer *w, const struct tc_field_value *like)
{
    const int table = lua_gettop(w->L);
    if (++w->depth > TC_FIELDS_DEPTH_MADE_MAX)
        luaL_error(w->L, "expected at most %d tables in each other", TC_FIELDS_DEPTH_MADE_MAX);
    luaL_checkstack(w->L, 8, "tables in each other");
    const size_t count = tc_lua_keys(w->L, table);
    if (count == lua_rawlen(w->L, table))
        put_list(w, table, count, like);
    else
        put_object(w, table, count, like->message);
    lua_settop(w->L, table);
    w->depth--;
}

/* The bytes of a part of a message, or of a whole message of a script. */
static struct tc_slice encode_part(lua_State *L, int index, const struct tc_syntax *syntax, struct tc_arena *arena)
{
    struct tc_fields fields = {0};
    struct tc_slice bytes = {NULL, 0};
    struct tc_lua_message *handle;
    const char *list = NULL;
    if (!tc_lua_to_part(L, index, &fields, &list)) {
        const struct tc_message *m = tc_lua_message_neutral(L, index, &handle);
        if (handle->statement < m->statement_count)
            fields = m->statements[handle->statement].fields;
    }
    if (tc_tree_syntax(fields.descriptor) != syntax)
        luaL_error(L, "expected a part of a message in the same encoding, found one in another");
    const int rc =
        list ? tc_json_member(fields, list, arena, &bytes) : tc_tree_encode(NULL, fields, bytes, arena, &bytes);
    if (rc == TC_ENOT_FOUND) /* a list that only its neighbours have */
        return (struct tc_slice){(const uint8_t *)syntax->null, strlen(syntax->null)};
    check_result(L, rc);
    tc_sandbox_charge(L, 50 + bytes.len / 8);
    return bytes;
}

/* MessagePack has str and bin. Where no old value decides, printable ASCII is a str. */
static void put_string(struct writer *w, const struct tc_field_value *like)
{
    struct tc_field_value value = {.type = TC_FIELD_BYTES};
    bool is_text = like->type != TC_FIELD_BYTES;
    value.bytes.data = (const uint8_t *)lua_tolstring(w->L, -1, &value.bytes.len);
    tc_sandbox_charge(w->L, value.bytes.len / 8);
    for (size_t i = 0; is_text && like->type != TC_FIELD_STRING && i < value.bytes.len; i++)
        is_text = value.bytes.data[i] >= ' ' && value.bytes.data[i] <= '~';
    put_plain(w, is_text ? TC_TREE_STRING : TC_TREE_BYTES, &value);
}

/* Writes the value on top, and pops it. */
static void put_value(struct writer *w, const struct tc_field_value *like)
{
    lua_State *L = w->L;
    struct tc_field_value value = {.type = TC_FIELD_STRING};
    tc_sandbox_charge(L, 4);
    if (lua_isnil(L, -1)) {
        tc_output_word(&w->out, w->syntax->null);
    } else if (lua_isinteger(L, -1)) {
        put_plain(w, 0, &(struct tc_field_value){.type = TC_FIELD_INT, .int_value = lua_tointeger(L, -1)});
    } else if (lua_isboolean(L, -1)) {
        value = (struct tc_field_value){.type = TC_FIELD_BOOL, .uint_value = (uint64_t)lua_toboolean(L, -1)};
        put_plain(w, 0, &value);
    } else if (lua_type(L, -1) == LUA_TNUMBER && isfinite(lua_tonumber(L, -1))) {
        char digits[TC_NUMERAL_SIZE];
        value.bytes = tc_lua_format_number(L, -1, (struct tc_slice){(const uint8_t *)"1.0", 3}, digits);
        put_plain(w, TC_TREE_FLOAT, &value);
    } else if (lua_type(L, -1) == LUA_TSTRING) {
        put_string(w, like);
    } else if (lua_istable(L, -1)) {
        put_table(w, like);
    } else if (lua_isuserdata(L, -1)) {
        const struct tc_slice bytes = encode_part(L, lua_gettop(L), w->syntax, w->out.arena);
        tc_output_put(&w->out, bytes.data, bytes.len);
    } else {
        luaL_error(L, "expected a number, a string, a boolean, a table or a message, found %s", tc_lua_found(L, -1));
    }
    lua_pop(L, 1);
}

/* ---- interface ---- */

struct tc_slice tc_lua_format_number(lua_State *L, int index, struct tc_slice old, char out[static TC_NUMERAL_SIZE])
{
    int is_whole;
    const lua_Integer whole = lua_tointegerx(L, index, &is_whole);
    return is_whole ? tc_numeral_like(whole < 0 ? -(uint64_t)whole : (uint64_t)whole, whole < 0, old, out)
                    : tc_numeral_of_float(lua_tonumber(L, index), out);
}

struct tc_slice tc_lua_encode_value(lua_State *L, int index, const struct tc_syntax *syntax, struct tc_fields like,
                                    struct tc_arena *arena)
{
    if (lua_isuserdata(L, index))
        return encode_part(L, index, syntax, arena);
    luaL_checkany(L, index);
    struct writer *w = push_writer(L, syntax, tc_tree_spelling(like), arena);
    w->is_spaced = false; /* the option `spaces` of encode says that */
    lua_pushvalue(L, index);
    put_value(w, &(struct tc_field_value){0});
    return pop_writer(w);
}

void tc_lua_replace_member(lua_State *L, struct tc_fields fields, const char *name, int index, struct tc_arena *arena)
{
    const struct tc_field_value like = find_like(fields, name);
    struct writer *w = push_writer(L, tc_tree_syntax(fields.descriptor), tc_tree_spelling(fields), arena);
    lua_pushvalue(L, index);
    put_value(w, &like);
    check_result(L, tc_tree_replace(fields, name, pop_writer(w), arena));
}

void tc_lua_replace_element(lua_State *L, struct tc_fields fields, const char *name, size_t element, int index,
                            struct tc_arena *arena)
{
    const struct tc_field_value like = find_like(fields, name);
    struct writer *w = push_writer(L, tc_tree_syntax(fields.descriptor), tc_tree_spelling(fields), arena);
    struct tc_slice old;
    struct tc_tree list = {0};
    const int rc = tc_json_member(fields, name, arena, &old);
    check_result(L, rc == TC_ENOT_FOUND ? 0 : rc);
    struct tc_scanner s = tc_tree_scanner(w->syntax, old, 0, NULL);
    const size_t had = tc_tree_scan(&s, 0, &list) && list.kind == TC_TREE_ARRAY ? list.count : 0;
    struct tc_tree_elements elements = tc_tree_elements(w->syntax, had > 0 ? &list : NULL);
    const size_t count = had + (element >= had);
    w->syntax->put_head(&w->out, TC_TREE_ARRAY, count, NULL);
    for (size_t i = 0; i < count; i++) {
        const struct tc_tree *kept = tc_tree_next(&elements);
        if (i > 0)
            put_mark(w, w->syntax->comma);
        if (kept && i != element) {
            tc_output_put(&w->out, kept->text.data, kept->text.len);
        } else {
            lua_pushvalue(L, index);
            put_value(w, &like);
        }
    }
    tc_output_word(&w->out, w->syntax->array_end);
    check_result(L, tc_tree_replace(fields, name, pop_writer(w), arena));
}
