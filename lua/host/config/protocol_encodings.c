#include "protocol_encodings.h"
#include "proxy/wire/schema/compression.h"
#include "proxy/wire/schema/rlp.h"

#define DEPTH_MAX 64 /* lists around an item */

/* Pushes the next item, which lies in `depth` lists. A list that lies in `levels` others stays encoded. */
static void push_item(lua_State *L, struct tc_cursor *c, int depth, lua_Integer levels)
{
    const struct tc_rlp_item item = tc_rlp_next(c);
    if (!tc_cursor_ok(c))
        luaL_error(L, "from_rlp: expected a whole item of RLP in its shortest form");
    if (depth > DEPTH_MAX)
        luaL_error(L, "from_rlp: expected at most %d lists in each other", DEPTH_MAX);
    luaL_checkstack(L, 4, "lists in each other");
    tc_sandbox_charge(L, 4);
    if (!item.is_list) {
        lua_pushlstring(L, (const char *)item.content.data, item.content.len);
        return;
    }
    lua_newtable(L);
    if (depth >= levels) {
        lua_pushlstring(L, (const char *)item.whole.data, item.whole.len);
        lua_setfield(L, -2, "raw");
        return;
    }
    struct tc_cursor items = tc_cursor_over(item.content);
    for (lua_Integer i = 1; tc_cursor_left(&items) > 0; i++) {
        push_item(L, &items, depth + 1, levels);
        lua_rawseti(L, -2, i);
    }
}

/* from_rlp(bytes [, levels]) */
static int read_rlp(lua_State *L)
{
    struct tc_cursor c = tc_cursor_over(tc_protocol_check_bytes(L, 1));
    push_item(L, &c, 0, luaL_optinteger(L, 2, LUA_MAXINTEGER));
    return tc_cursor_done(&c) ? 1 : luaL_error(L, "from_rlp: %d bytes follow the item", (int)tc_cursor_left(&c));
}

static int convert_bytes(lua_State *L, bool compresses)
{
    const char *verb = compresses ? "compress" : "decompress", *name = luaL_checkstring(L, 1);
    const struct tc_compression *format = tc_compression_find(name);
    const struct tc_slice in = tc_protocol_check_bytes(L, 2);
    struct tc_bytes *out = &tc_protocol_file_of(L)->packed; /* The file frees it, also after an error. */
    if (!format)
        return luaL_error(L, "%s: expected one of %s, found \"%s\"", verb, tc_compression_names, name);
    out->len = 0;
    const int rc = compresses ? tc_compress(format, in, out) : tc_decompress(format, in, TC_LARGE_FRAME_MAX, out);
    tc_sandbox_charge(L, (rc == TC_ELIMIT ? TC_LARGE_FRAME_MAX : out->len) / 256);
    if (rc == TC_EMALFORMED)
        return luaL_error(L, "%s: %d bytes are not in the format %s", verb, (int)in.len, name);
    if (rc != 0)
        return luaL_error(L, "%s: %s", verb, rc == TC_ELIMIT ? "expected at most 64 MiB" : tc_error_text(rc));
    lua_pushlstring(L, (const char *)out->data, out->len);
    return 1;
}

static int compress_bytes(lua_State *L)
{
    return convert_bytes(L, true);
}

static int decompress_bytes(lua_State *L)
{
    return convert_bytes(L, false);
}

void tc_protocol_open_encodings(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"from_rlp", read_rlp}, {"compress", compress_bytes}, {"decompress", decompress_bytes}, {NULL, NULL}};
    tc_lua_register(L, functions);
}

void tc_protocol_compression(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    char name[TC_NAME_MAX];
    if (!tc_read_string(r, table, "", "compressed", name, sizeof name))
        return;
    file->description.compression = tc_compression_find(name);
    if (!file->description.compression)
        tc_read_fail(r, "compressed", "compressed: expected one of %s, found \"%s\"", tc_compression_names, name);
}
