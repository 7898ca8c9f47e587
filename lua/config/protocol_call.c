/* Calls the functions of a protocol file, which compute what cannot be declared: digests, signed bytes, the second
 * proposal, decisions from lines of output. They get the message m, with the fields that attacks see as
 * m.fields, and the context c. */
#include "protocol_read.h"
#include "proxy/wire/described/parts.h"
#include "proxy/wire/schema/json.h"
#include "reference/protocol/crypto.h"

#include <string.h>

static const char functions_key; /* registry key: list of the file's functions */

static struct tc_protocol_file *file_of(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    return (struct tc_protocol_file *)((char *)script - offsetof(struct tc_protocol_file, script));
}

/* ---- what files may use ---- */

/* propose { … }, vote("prepare", { … }), log("pattern", f): a new table that names its maker in `made`, with the
 * members of the tables given and the other arguments as a list. Upvalue 1: the name. */
static int make_table(lua_State *L)
{
    const int count = lua_gettop(L);
    lua_newtable(L);
    lua_Integer place = 0;
    for (int i = 1; i <= count; i++) {
        if (lua_istable(L, i)) {
            lua_pushnil(L);
            while (lua_next(L, i)) {
                lua_pushvalue(L, -2);
                lua_insert(L, -2);
                lua_rawset(L, count + 1);
            }
            continue;
        }
        lua_pushvalue(L, i);
        lua_rawseti(L, count + 1, ++place);
    }
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_setfield(L, count + 1, "made");
    return 1;
}

static struct tc_slice check_bytes(lua_State *L, int arg)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, arg, &len);
    tc_sandbox_charge(L, 20 + len / 8);
    return (struct tc_slice){(const uint8_t *)bytes, len};
}

static int push_digest(lua_State *L)
{
    uint8_t digest[32];
    tc_digest_sha256(check_bytes(L, 1), digest);
    lua_pushlstring(L, (const char *)digest, sizeof digest);
    return 1;
}

/* Converts between bytes and text. Upvalues: to text, hexadecimal. */
static int convert_text(lua_State *L)
{
    struct tc_arena arena;
    struct tc_slice out;
    const struct tc_slice in = check_bytes(L, 1);
    const bool encodes = lua_toboolean(L, lua_upvalueindex(1)), in_hex = lua_toboolean(L, lua_upvalueindex(2));
    tc_arena_init(&arena, 2 * in.len + 64);
    const int rc = encodes ? tc_text_encode(in, in_hex, &arena, &out) : tc_text_decode(in, in_hex, &arena, &out);
    if (rc == 0)
        lua_pushlstring(L, (const char *)out.data, out.len);
    tc_arena_free(&arena);
    return rc == 0 ? 1 : luaL_error(L, "expected %s, found other characters", in_hex ? "hexadecimal digits" : "base64");
}

/* encode(m.field): its bytes; of JSON the exact text that came, unless it was changed. */
static int encode_fields(lua_State *L)
{
    const struct tc_protocol_file *file = file_of(L);
    const struct tc_description *d = &file->description;
    struct tc_slice bytes = {NULL, 0};
    const struct tc_fields fields = tc_lua_check_fields(L, 1);
    if (!file->arena)
        return luaL_error(L, "encode is for functions that get a message");
    const int rc = d->codec->encode(d->schema, fields, (struct tc_slice){NULL, 0}, file->arena, &bytes);
    if (rc != 0)
        return luaL_error(L, "encode: %s", tc_error_text(rc));
    tc_sandbox_charge(L, 50 + bytes.len / 8);
    lua_pushlstring(L, (const char *)bytes.data, bytes.len);
    return 1;
}

/* from_json(text): its members as fields. */
static int read_json(lua_State *L)
{
    const struct tc_protocol_file *file = file_of(L);
    struct tc_fields fields;
    const struct tc_slice text = check_bytes(L, 1);
    if (!file->arena)
        return luaL_error(L, "from_json is for functions that read messages or decisions");
    const struct tc_slice copy = tc_arena_copy(file->arena, text);
    if (!copy.data || tc_json_codec.decode(NULL, NULL, copy, file->arena, &fields, NULL) != 0)
        return luaL_error(L, "expected JSON, found other text");
    tc_lua_push_fields(L, fields, NULL);
    return 1;
}

/* prefix(bytes): a digest of which only the beginning is known. */
static int make_prefix(lua_State *L)
{
    luaL_checkstring(L, 1);
    lua_createtable(L, 0, 1);
    lua_pushvalue(L, 1);
    lua_setfield(L, -2, "prefix");
    return 1;
}

/* ---- the context c ---- */

/* Pushes the fields of a proposal that was seen; nothing if there is none. */
static int push_proposal(lua_State *L, const struct tc_seen_proposal *found)
{
    const struct tc_protocol_file *file = file_of(L);
    struct tc_message message = {0};
    if (!found || found->frame.len == 0 ||
        tc_described_decode(&file->asked->base, found->frame, file->arena, &message) != 0)
        return 0;
    tc_sandbox_charge(L, 200 + found->frame.len / 8);
    tc_lua_push_fields(L, message.statements[0].fields, NULL);
    return 1;
}

/* c:proposal(value): the proposal with this value, as it was seen; nil if it was not. */
static int context_proposal(lua_State *L)
{
    const struct tc_protocol_file *file = file_of(L);
    struct tc_value wanted;
    tc_value_read_bytes(check_bytes(L, 2), &wanted);
    return push_proposal(
        L, file->asked ? tc_seen_find(file->asked->seen, (struct tc_slice){wanted.bytes, TC_VALUE_SIZE}) : NULL);
}

/* c:earlier(): the latest proposal with another value, for a second one made of it. */
static int context_earlier(lua_State *L)
{
    const struct tc_protocol_file *file = file_of(L);
    const struct tc_value *value = file->scope->value;
    return push_proposal(L, file->asked && value ? tc_seen_other(file->asked->seen, value) : NULL);
}

static int context_index(lua_State *L)
{
    const struct tc_scope *scope = file_of(L)->scope;
    const char *name = luaL_checkstring(L, 2);
    if (strcmp(name, "proposal") == 0)
        lua_pushcfunction(L, context_proposal);
    else if (strcmp(name, "earlier") == 0)
        lua_pushcfunction(L, context_earlier);
    else if (strcmp(name, "node") == 0 && scope->node != TC_NODE_NONE)
        lua_pushinteger(L, scope->node);
    else if (strcmp(name, "n") == 0 && scope->env)
        lua_pushinteger(L, scope->env->cluster->n);
    else if (strcmp(name, "id") == 0 && scope->env)
        lua_pushstring(L, scope->env->cluster->id);
    else if (strcmp(name, "random") == 0)
        lua_pushinteger(L, (lua_Integer)(scope->hash >> 1));
    else if (strcmp(name, "bytes") == 0)
        lua_pushlstring(L, (const char *)scope->text.data, scope->text.len);
    else if (strcmp(name, "node") == 0 || strcmp(name, "n") == 0 || strcmp(name, "id") == 0)
        lua_pushnil(L);
    else
        return luaL_error(L, "c has no '%s' here; it has proposal, earlier, node, n, id, random and bytes", name);
    return 1;
}

static void add_functions(lua_State *L)
{
    static const char *const makers[] = {
        "request", "propose",   "vote",       "certificate", "new_view", "view_change", "checkpoint",
        "reply",   "sync",      "other",      "tcp",         "http",     "grpc",        "length",
        "varint",  "delimited", "connection", "proto",       "json",     "msgpack",     "websocket",
        "rsa",     "layout",    "ed25519",    "ecdsa",       "hmac",     "log",         "endpoint"};
    static const struct {
        const char *name;
        bool encodes, in_hex;
    } texts[] = {
        {"hex", true, true}, {"from_hex", false, true}, {"base64", true, false}, {"from_base64", false, false}};
    static const luaL_Reg functions[] = {{"sha256", push_digest},
                                         {"encode", encode_fields},
                                         {"prefix", make_prefix},
                                         {"from_json", read_json},
                                         {NULL, NULL}};
    for (size_t i = 0; i < sizeof makers / sizeof *makers; i++) {
        lua_pushstring(L, makers[i]);
        lua_pushcclosure(L, make_table, 1);
        lua_setfield(L, -2, makers[i]);
    }
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        lua_pushboolean(L, texts[i].encodes);
        lua_pushboolean(L, texts[i].in_hex);
        lua_pushcclosure(L, convert_text, 2);
        lua_setfield(L, -2, texts[i].name);
    }
    tc_lua_register(L, functions);
}

void tc_protocol_open_api(lua_State *L)
{
    tc_api_open(L);
    lua_settop(L, 2);
    add_functions(L);
    lua_newtable(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &functions_key);
    lua_newuserdatauv(L, 0, 0);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, context_index);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.protocol_context");
    lua_getfield(L, -1, "string");
    lua_getfield(L, -1, "match");
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.protocol_match");
}

int tc_protocol_function(struct tc_reader *r, struct tc_protocol_file *file)
{
    if (file->function_count == TC_FUNCTIONS_MAX)
        tc_read_fail(r, "", "a protocol has at most %d functions", TC_FUNCTIONS_MAX);
    lua_rawgetp(r->L, LUA_REGISTRYINDEX, &functions_key);
    lua_insert(r->L, -2);
    lua_rawseti(r->L, -2, ++file->function_count);
    lua_pop(r->L, 1);
    return file->function_count;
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

/* A value as fields have them: bytes, a list of bytes, a message, or a whole number. False: it is none of these. */
static bool take_value(lua_State *L, int index, struct tc_arena *arena, struct tc_answer *out)
{
    if (lua_type(L, index) == LUA_TSTRING) {
        out->bytes = take_bytes(L, index, arena);
    } else if (luaL_testudata(L, index, TC_META_LIST)) {
        out->bytes = take_list(L, index, arena);
    } else if (luaL_testudata(L, index, TC_META_FIELDS)) {
        out->fields = tc_lua_check_fields(L, index);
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

/* { sequence = …, view = …, value = … } of a decision. */
static void take_decision(lua_State *L, int table, struct tc_arena *arena, struct tc_answer *out)
{
    out->kind = TC_ANSWER_DECISION;
    out->has_view = take_number(L, table, "view", &out->view);
    out->has_sequence = take_number(L, table, "sequence", &out->sequence);
    if (!out->has_sequence)
        luaL_error(L, "a decision needs its sequence number");
    if (lua_getfield(L, table, "value") == LUA_TTABLE) {
        out->is_prefix = true;
        lua_getfield(L, -1, "prefix");
    }
    if (!take_value(L, lua_gettop(L), arena, out))
        luaL_error(L, "value: expected the bytes of a digest, found %s", tc_lua_found(L, -1));
}

/* A decision, or a list of them. */
static void take_decisions(lua_State *L, int table, struct tc_arena *arena, struct tc_answer *out)
{
    const lua_Integer count = (lua_Integer)lua_rawlen(L, table);
    if (count == 0 && lua_getfield(L, table, "sequence") != LUA_TNIL)
        take_decision(L, table, arena, out);
    for (lua_Integer i = 1; i <= count; i++) {
        lua_rawgeti(L, table, i);
        if (!lua_istable(L, -1))
            luaL_error(L, "expected decisions like { sequence = 7, value = … } in the list, found %s",
                       tc_lua_found(L, -1));
        if (i > 1 && !(out = out->next = tc_arena_zalloc(arena, sizeof *out)))
            luaL_error(L, "too many decisions");
        take_decision(L, lua_gettop(L), arena, out);
        lua_settop(L, table + 1);
    }
}

static void take_answer(lua_State *L, struct tc_arena *arena, struct tc_answer *out)
{
    int is_whole = 0;
    switch (lua_type(L, -2)) {
    case LUA_TNUMBER:
        out->kind = TC_ANSWER_NUMBER;
        out->number = (uint64_t)lua_tointegerx(L, -2, &is_whole);
        if (!is_whole)
            luaL_error(L, "expected a whole number, found %s", tc_lua_found(L, -2));
        break;
    case LUA_TTABLE:
        take_decisions(L, lua_gettop(L) - 1, arena, out);
        break;
    case LUA_TNIL:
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

static int run_function(lua_State *L)
{
    const struct job *job = lua_touserdata(L, 1);
    struct tc_protocol_file *file = job->file;
    const struct tc_scope *scope = file->scope;
    lua_rawgetp(L, LUA_REGISTRYINDEX, &functions_key);
    lua_rawgeti(L, -1, job->function);
    const int base = lua_gettop(L);
    for (size_t i = 0; i < scope->number_count; i++)
        lua_pushinteger(L, (lua_Integer)scope->numbers[i]);
    if (scope->message.base) {
        tc_lua_push_fields(L, scope->message, scope->writable ? &file->change : NULL);
        lua_getfield(L, LUA_REGISTRYINDEX, "tc.protocol_context");
    } else if (scope->number_count == 0) {
        lua_pushlstring(L, (const char *)scope->text.data, scope->text.len);
    }
    lua_call(L, lua_gettop(L) - base, 2);
    take_answer(L, file->arena, job->out);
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
    file->asked = protocol;
    file->scope = scope;
    file->arena = arena;
    if (!outer) { /* else the message of the outer function must stay valid, and its limits hold for both */
        file->script.generation++;
        tc_sandbox_arm(&file->script.box);
    }
    if (scope->writable)
        tc_arena_reset(&file->change.arena);
    const int rc = tc_sandbox_protect(&file->script.box, run_function, &job, err);
    file->asked = outer;
    file->scope = outer_scope;
    file->arena = outer_arena;
    return rc;
}
