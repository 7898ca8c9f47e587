/* Calls the functions of a protocol file, which compute what cannot be declared: digests, signed bytes, the second
 * proposal, decisions from lines of output. They get the message m, with the fields that attacks see as
 * m.fields, and the context c. */
#include "lua/host/api/assign.h"
#include "protocol_read.h"
#include "proxy/wire/described/parts.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/msgpack_codec.h"

#include <math.h>
#include <string.h>

#define STEPS_A_BYTE  64
#define EXHAUSTED_MAX 3 /* calls of a function that use up their budget, after which it is not called again */

static const char functions_key; /* registry key: list of the file's functions */

int tc_protocol_function(struct tc_reader *r, struct tc_protocol_file *file, const char *key)
{
    if (file->function_count == TC_FUNCTIONS_MAX) {
        tc_read_fail(r, "", "a protocol has at most %d functions", TC_FUNCTIONS_MAX);
        lua_pop(r->L, 1);
        return 0;
    }
    if (file->function_count == 0) {
        lua_newtable(r->L);
        lua_rawsetp(r->L, LUA_REGISTRYINDEX, &functions_key);
    }
    lua_rawgetp(r->L, LUA_REGISTRYINDEX, &functions_key);
    lua_insert(r->L, -2);
    lua_rawseti(r->L, -2, ++file->function_count);
    lua_pop(r->L, 1);
    file->functions[file->function_count].name = tc_protocol_text(r, file, tc_protocol_key(file, key).text);
    return file->function_count;
}

int tc_protocol_entry(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key)
{
    if (r->code)
        return 0;
    if (lua_getfield(r->L, table, key) == LUA_TFUNCTION)
        return tc_protocol_function(r, file, key);
    if (!lua_isnil(r->L, -1))
        tc_read_mistake(r, tc_protocol_key(file, key).text,
                        strcmp(key, "leader") == 0 ? "a function, \"who proposes\" or false" : "a function", -1);
    lua_pop(r->L, 1);
    return 0;
}

const char *tc_protocol_function_name(const void *self, int function)
{
    return ((const struct tc_protocol_file *)self)->functions[function].name;
}

/* ---- a call ---- */

/* Copies a string of Lua's into the caller's arena. */
static struct tc_slice take_bytes(lua_State *L, int index, struct tc_arena *arena)
{
    size_t len;
    const char *bytes = lua_tolstring(L, index, &len);
    const struct tc_slice copy = tc_arena_copy(arena, (struct tc_slice){(const uint8_t *)bytes, len});
    if (len > 0 && !copy.data)
        luaL_error(L, "the result is too long: %d bytes", (int)len);
    return copy;
}

static bool take_number(lua_State *L, int table, const char *key, uint64_t *to)
{
    const int type = lua_getfield(L, table, key);
    int exact = 0;
    lua_Integer number = lua_tointegerx(L, -1, &exact);
    if (exact) /* also a text of digits */
        *to = (uint64_t)number;
    else if (type != LUA_TNIL)
        luaL_error(L, "%s: expected a whole number, found %s", key, tc_lua_found(L, -1));
    lua_pop(L, 1);
    return exact;
}

/* A list field of bytes, signed or not. */
static struct tc_slice take_list(lua_State *L, int list, struct tc_arena *arena)
{
    const lua_Integer count = luaL_len(L, list);
    uint8_t *bytes = tc_arena_alloc(arena, (size_t)count + 1);
    tc_sandbox_charge(L, (uint64_t)count);
    for (lua_Integer i = 0; i < count; i++) {
        const lua_Integer byte = lua_geti(L, list, i + 1) == LUA_TNUMBER ? lua_tointeger(L, -1) : INT16_MAX;
        if (!bytes || byte < INT8_MIN || byte > UINT8_MAX)
            luaL_error(L, "expected a list of bytes, found %s in it", tc_lua_found(L, -1));
        bytes[i] = (uint8_t)byte;
        lua_pop(L, 1);
    }
    return (struct tc_slice){bytes, (size_t)count};
}

/* Members that the function has replaced become fields only when their message is decoded again. */
static struct tc_fields take_fields(lua_State *L, int index, struct tc_arena *arena)
{
    struct tc_fields fields = tc_lua_check_fields(L, index);
    const struct tc_syntax *syntax = tc_tree_syntax(fields.descriptor);
    const struct tc_codec_class *codec = syntax == tc_json_codec.syntax ? &tc_json_codec : &tc_msgpack_codec;
    if (!syntax || !tc_protocol_file_of(L)->made.changed)
        return fields;
    if (codec->decode(NULL, NULL, tc_lua_encode_value(L, index, syntax, fields, arena), arena, &fields, NULL) != 0)
        luaL_error(L, "the result is too long, or nested too deep");
    return fields;
}

/* A value as fields have them: bytes, a list of bytes, a message, or a whole number. False: it is none of these. */
static bool take_value(lua_State *L, int index, struct tc_arena *arena, struct tc_answer *out)
{
    if (lua_type(L, index) == LUA_TSTRING) {
        out->bytes = take_bytes(L, index, arena);
    } else if (luaL_testudata(L, index, TC_META_NIL)) {
        out->bytes = (struct tc_slice){NULL, 0};
    } else if (luaL_testudata(L, index, TC_META_LIST)) {
        out->bytes = take_list(L, index, arena);
    } else if (luaL_testudata(L, index, TC_META_FIELDS)) {
        out->fields = take_fields(L, index, arena);
    } else if (lua_isinteger(L, index)) {
        struct tc_value value;
        tc_value_read(&(struct tc_field_value){.type = TC_FIELD_INT, .int_value = lua_tointeger(L, index)}, &value);
        lua_pushlstring(L, (const char *)value.bytes, TC_VALUE_SIZE);
        out->bytes = take_bytes(L, -1, arena);
    } else {
        return false;
    }
    return true;
}

/* The `time` of a decision in nanoseconds; 0: it is no number. The time 0 itself becomes 1 ns. */
static int64_t take_time_ns(lua_State *L, int table)
{
    static const lua_Number most_s = 9e9; /* later times would not fit */
    int is_number;
    lua_getfield(L, table, "time");
    const lua_Number seconds = lua_tonumberx(L, -1, &is_number);
    lua_pop(L, 1);
    return is_number && !isnan(seconds) ? (int64_t)fmax(1, fmin(seconds, most_s) * 1e9) : 0;
}

/* { sequence = …, view = …, value = … } of a decision. */
static void take_decision(lua_State *L, int table, struct tc_arena *arena, struct tc_answer *out)
{
    out->kind = TC_ANSWER_DECISION;
    out->has_view = take_number(L, table, "view", &out->view);
    out->has_sequence = take_number(L, table, "sequence", &out->sequence);
    if (!out->has_sequence)
        luaL_error(L, "a decision needs its sequence number");
    if (lua_getfield(L, table, "state") == LUA_TSTRING)
        tc_value_read_bytes(take_bytes(L, -1, arena), &out->state);
    else if (!lua_isnil(L, -1))
        luaL_error(L, "state: expected a digest or a text, found %s", tc_lua_found(L, -1));
    out->time_ns = take_time_ns(L, table);
    out->is_transferred =
        lua_getfield(L, table, "origin") == LUA_TSTRING && strcmp(lua_tostring(L, -1), "transferred") == 0;
    if (lua_getfield(L, table, "named") == LUA_TSTRING)
        out->named = tc_protocol_find_name(&tc_protocol_file_of(L)->description, lua_tostring(L, -1));
    if (!lua_isnil(L, -1) && out->named == 0)
        luaL_error(L, "named: expected a key of `names` in an entry propose { … }, found %s", tc_lua_found(L, -1));
    out->has_value = lua_getfield(L, table, "value") != LUA_TNIL;
    if (!out->has_value)
        return;
    if (lua_istable(L, -1)) {
        out->is_prefix = true;
        if (lua_getfield(L, -1, "suffix") == LUA_TSTRING)
            out->suffix = take_bytes(L, -1, arena);
        lua_getfield(L, -2, "prefix");
    }
    if (!take_value(L, lua_gettop(L), arena, out))
        luaL_error(L, "value: expected the bytes of a digest, found %s", tc_lua_found(L, -1));
}

/* A decision or a fact, or a list of them. */
static void take_decisions(lua_State *L, int table, struct tc_arena *arena, struct tc_answer *first)
{
    const lua_Integer count = (lua_Integer)lua_rawlen(L, table);
    struct tc_answer *out = first;
    if (count == 0 && !tc_protocol_take_fact(L, table, 1, first) && lua_getfield(L, table, "sequence") != LUA_TNIL)
        take_decision(L, table, arena, out);
    for (lua_Integer i = 1; i <= count; i++, lua_settop(L, table + 1)) {
        lua_rawgeti(L, table, i);
        if (!lua_istable(L, -1))
            luaL_error(L, "expected decisions like { sequence = 7, value = … } in the list, found %s",
                       tc_lua_found(L, -1));
        if (tc_protocol_take_fact(L, lua_gettop(L), (size_t)count, first))
            continue;
        if (out->kind == TC_ANSWER_DECISION && !(out = out->next = tc_arena_zalloc(arena, sizeof *out)))
            luaL_error(L, "too many decisions");
        take_decision(L, lua_gettop(L), arena, out);
    }
}

/* The two results on top. */
static void take_answer(lua_State *L, bool packs, struct tc_arena *arena, struct tc_answer *out)
{
    int is_whole = 0;
    if (packs && (lua_istable(L, -2) || lua_istable(L, -1)))
        out->packed = tc_protocol_pack(L, lua_istable(L, -2) ? -2 : -1, arena);
    switch (lua_type(L, -2)) {
    case LUA_TNUMBER:
        out->kind = TC_ANSWER_NUMBER;
        out->number = (uint64_t)lua_tointegerx(L, -2, &is_whole);
        if (!is_whole)
            luaL_error(L, "expected a whole number, found %s", tc_lua_found(L, -2));
        break;
    case LUA_TTABLE:
        if (packs)
            out->kind = TC_ANSWER_TABLE;
        else
            take_decisions(L, lua_gettop(L) - 1, arena, out);
        break;
    case LUA_TBOOLEAN: /* as of `return m.x and m.x.y` */
    case LUA_TNIL:
        if (lua_toboolean(L, -2))
            luaL_error(L, "expected a number, bytes or a table, found true");
        out->kind = TC_ANSWER_NONE;
        if (lua_type(L, -1) == LUA_TSTRING) /* the reason */
            out->bytes = take_bytes(L, -1, arena);
        break;
    default:
        if (!take_value(L, lua_gettop(L) - 1, arena, out))
            luaL_error(L, "expected a number, bytes or a table, found %s", tc_lua_found(L, -2));
        out->kind = out->fields.base ? TC_ANSWER_FIELDS : TC_ANSWER_BYTES;
    }
}

/* The arguments of a protected call. */
struct job {
    struct tc_protocol_file *file;
    int function;
    struct tc_answer *out;
};

static void push_powers(lua_State *L, const uint64_t *powers, int count)
{
    lua_createtable(L, count, 0);
    for (int i = 0; i < count; i++) {
        lua_pushinteger(L, (lua_Integer)powers[i]);
        lua_rawseti(L, -2, i + 1);
    }
}

static int run_function(lua_State *L)
{
    const struct job *job = lua_touserdata(L, 1);
    struct tc_protocol_file *file = job->file;
    const struct tc_scope *scope = file->scope;
    const bool is_leader = job->function == file->description.leader;
    lua_rawgetp(L, LUA_REGISTRYINDEX, &functions_key);
    lua_rawgeti(L, -1, job->function);
    const int base = lua_gettop(L);
    for (size_t i = 0; i < scope->number_count; i++)
        lua_pushinteger(L, (lua_Integer)scope->numbers[i]);
    if (scope->powers)
        push_powers(L, scope->powers, (int)scope->numbers[1]);
    else if (is_leader)
        lua_pushnil(L);
    if (scope->message.base)
        tc_lua_push_fields(L, scope->message, scope->writable ? &file->change : NULL);
    else if (scope->number_count == 0 && !scope->has_no_subject)
        lua_pushlstring(L, (const char *)scope->text.data, scope->text.len);
    if (scope->other.base)
        tc_lua_push_fields(L, scope->other, NULL);
    else if (scope->has_other)
        lua_pushnil(L);
    if (scope->number_count == 0 || is_leader)
        tc_protocol_context_push(L);
    lua_call(L, lua_gettop(L) - base, 2);
    if (scope->result == TC_RESULT_ANY)
        take_answer(L, scope->packs, file->arena, job->out);
    else if (scope->result == TC_RESULT_TRUTH)
        *job->out = (struct tc_answer){.kind = TC_ANSWER_NUMBER, .number = (uint64_t)lua_toboolean(L, -2)};
    else if (lua_toboolean(L, -2))
        tc_protocol_take_facts(L, lua_gettop(L) - 1, job->out);
    return 0;
}

int tc_protocol_call(void *self, struct tc_described *protocol, int function, const struct tc_scope *scope,
                     struct tc_arena *arena, struct tc_answer *out, struct tc_error *err)
{
    struct tc_protocol_file *file = self;
    struct job job = {file, function, out};
    struct tc_described *const outer = file->asked; /* c:proposal and c:earlier decode, which may call again */
    const struct tc_scope *const outer_scope = file->scope;
    struct tc_arena *const outer_arena = file->arena;
    if (file->functions[function].exhausted >= EXHAUSTED_MAX)
        return tc_error_set(err, TC_ELIMIT, "it is no longer called, since it did not end %d times", EXHAUSTED_MAX);
    file->asked = protocol;
    file->scope = scope;
    file->arena = arena;
    if (!outer) { /* else the message of the outer function must stay valid, and its limits hold for both */
        file->script.generation++;
        file->script.box.steps_max = TC_PROTOCOL_STEPS + STEPS_A_BYTE * (uint64_t)scope->bytes.len;
        tc_sandbox_arm(&file->script.box);
        tc_arena_reset(&file->made.arena);
        file->made.changed = false;
    }
    if (scope->writable)
        tc_arena_reset(&file->change.arena);
    const int rc = tc_sandbox_protect(&file->script.box, run_function, &job, err);
    file->functions[function].exhausted += rc != 0 && file->script.box.exhausted && !scope->is_forged;
    file->asked = outer;
    file->scope = outer_scope;
    file->arena = outer_arena;
    return rc;
}

/* ---- calls of families ---- */

/* Functions of the file that a handler causes to be called, as by m:verify, run inside its call. */
static void enter_handler(void *self, const struct tc_protocol_env *env)
{
    static const struct tc_scope none = {.node = TC_NODE_NONE};
    struct tc_protocol_file *file = self;
    file->asked = tc_described_of(env->protocol);
    file->scope = &none;
    file->arena = &file->judging;
    file->script.protocol = env->protocol;
    file->script.env = *env;
    file->script.generation++;
    file->script.box.steps_max = TC_STEPS_DEFAULT;
    tc_sandbox_arm(&file->script.box);
    tc_arena_reset(&file->made.arena);
    tc_arena_reset(&file->judging);
}

static void leave_handler(void *self)
{
    struct tc_protocol_file *file = self;
    file->asked = NULL;
    file->scope = NULL;
    file->arena = NULL;
    file->script.protocol = NULL;
}

struct tc_family_owner tc_protocol_owner(struct tc_protocol_file *file)
{
    return (struct tc_family_owner){&file->script, file, enter_handler, leave_handler};
}
