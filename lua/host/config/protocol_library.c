/* The functions that protocol files have beside those of scripts. Others are in lua/protocol_prelude.lua. */
#include "lua/host/api/rules.h"
#include "protocol_encodings.h"
#include "protocol_read.h"
#include "proxy/wire/described/parts.h"
#include "proxy/wire/keys/hash.h"
#include "proxy/wire/schema/compression.h"
#include "proxy/wire/schema/json.h"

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
    tc_protocol_locate_mark(L, count + 1);
    return 1;
}

struct tc_slice tc_protocol_check_bytes(lua_State *L, int arg)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, arg, &len);
    tc_sandbox_charge(L, 20 + len / 8);
    return (struct tc_slice){(const uint8_t *)bytes, len};
}

/* hash("sha512", bytes) */
static int push_hash(lua_State *L)
{
    uint8_t digest[TC_HASH_MAX];
    const char *name = luaL_checkstring(L, 1);
    const size_t size = tc_hash(name, tc_protocol_check_bytes(L, 2), digest);
    if (size == 0)
        return luaL_error(
            L, "hash: expected \"keccak-256\" or a name of 'openssl list -digest-algorithms', found \"%s\"", name);
    lua_pushlstring(L, (const char *)digest, size);
    return 1;
}

/* crc32(bytes), as of zlib and Ethernet; crc32(bytes, polynomial) with another one, given in reflected form. */
static int push_crc(lua_State *L)
{
    const struct tc_slice bytes = tc_protocol_check_bytes(L, 1);
    lua_pushinteger(L, tc_crc32(bytes, (uint32_t)luaL_optinteger(L, 2, 0xedb88320)));
    return 1;
}

/* Converts between bytes and text. Upvalues: to text, hexadecimal. */
static int convert_text(lua_State *L)
{
    struct tc_arena arena;
    struct tc_slice out;
    const struct tc_slice in = tc_protocol_check_bytes(L, 1);
    const bool encodes = lua_toboolean(L, lua_upvalueindex(1)), in_hex = lua_toboolean(L, lua_upvalueindex(2));
    tc_arena_init(&arena, 2 * in.len + 64);
    const int rc = encodes ? tc_text_encode(in, in_hex, &arena, &out) : tc_text_decode(in, in_hex, &arena, &out);
    if (rc == 0)
        lua_pushlstring(L, (const char *)out.data, out.len);
    tc_arena_free(&arena);
    return rc == 0 ? 1 : luaL_error(L, "expected %s, found other characters", in_hex ? "hexadecimal digits" : "base64");
}

/* decode("Type", bytes), or decode(bytes) where the encoding has no types: fields that can be changed. */
static int decode_fields(lua_State *L)
{
    struct tc_protocol_file *file = tc_protocol_file_of(L);
    const struct tc_description *d = &file->description;
    struct tc_fields fields;
    if (!file->arena || !d->codec)
        return luaL_error(L, "decode is for functions that read messages or decisions, and needs a schema");
    const char *name = d->codec->describes_itself ? NULL : luaL_checkstring(L, 1);
    const void *type = name ? d->codec->find(d->schema, name) : NULL;
    if (name && !type)
        return luaL_error(L, "decode: the schema has no message type '%s', or several that end so", name);
    const struct tc_slice bytes = tc_protocol_check_bytes(L, name ? 2 : 1), copy = tc_arena_copy(file->arena, bytes);
    const int rc =
        copy.len < bytes.len ? TC_ELIMIT : d->codec->decode(d->schema, type, copy, file->arena, &fields, NULL);
    if (rc != 0)
        return luaL_error(L, "decode: %d bytes are no %s: %s", (int)bytes.len, name ? name : d->codec->name,
                          tc_error_text(rc));
    tc_lua_push_fields(L, fields, &file->made);
    return 1;
}

/* from_json(text): its members as fields. */
static int read_json(lua_State *L)
{
    struct tc_protocol_file *file = tc_protocol_file_of(L);
    struct tc_fields fields;
    const struct tc_slice text = tc_protocol_check_bytes(L, 1);
    if (!file->arena)
        return luaL_error(L, "from_json is for functions that read messages or decisions");
    const struct tc_slice copy = tc_arena_copy(file->arena, text);
    if (!copy.data || tc_json_codec.decode(NULL, NULL, copy, file->arena, &fields, NULL) != 0)
        return luaL_error(L, "expected JSON, found other text");
    tc_lua_push_fields(L, fields, &file->made);
    return 1;
}

/* prefix(first [, last]): a digest of which only the ends are known. */
static int make_prefix(lua_State *L)
{
    luaL_checkstring(L, 1);
    lua_settop(L, 2);
    lua_createtable(L, 0, 1);
    lua_pushvalue(L, 1);
    lua_setfield(L, -2, "prefix");
    lua_pushvalue(L, 2);
    lua_setfield(L, -2, "suffix");
    return 1;
}

void tc_protocol_open_api(lua_State *L)
{
    static const char *const makers[] = {"request",    "propose",   "vote",   "certificate", "new_view",  "view_change",
                                         "checkpoint", "reply",     "sync",   "other",       "tcp",       "http",
                                         "grpc",       "websocket", "length", "varint",      "delimited", "connection",
                                         "custom",     "proto",     "json",   "msgpack",     "layout",    "adapter",
                                         "ed25519",    "ecdsa",     "rsa",    "hmac",        "endpoint",  "call",
                                         "bitmap",     "values",    "rlpx",   "libp2p",      "stack",     "bls"};
    static const struct {
        const char *name;
        bool encodes, in_hex;
    } texts[] = {
        {"hex", true, true}, {"from_hex", false, true}, {"base64", true, false}, {"from_base64", false, false}};
    static const luaL_Reg functions[] = {{"hash", push_hash},
                                         {"crc32", push_crc},
                                         {"encode", tc_protocol_encode},
                                         {"without", tc_protocol_without},
                                         {"decode", decode_fields},
                                         {"prefix", make_prefix},
                                         {"from_json", read_json},
                                         {"unconfirmed", tc_protocol_mark_function},
                                         {NULL, NULL}};
    tc_api_open(L);
    lua_settop(L, 2);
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
    tc_protocol_open_encodings(L);
    tc_protocol_context_open(L);
    tc_rules_open(L);
    tc_script_of(L)->is_protocol_file = true;
    tc_sandbox_of(L)->second_prelude = TC_PROTOCOL_PRELUDE;
}
