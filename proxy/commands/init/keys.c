/* The functions of `host` that read keys and verify signatures. */
#include "host.h"

#include "proxy/wire/keys/keys.h"
#include "proxy/wire/link/identity.h"
#include "proxy/wire/link/rlpx_handshake.h"

#include <string.h>

#define KEY_META      "tc.init.key"
#define IDENTITY_META "tc.init.identity"
#define HMAC_KEY_MAX  256 /* bytes of a text that is tried as a secret */

static int free_key(lua_State *L)
{
    tc_keyring_free(*(struct tc_keyring **)lua_touserdata(L, 1));
    return 0;
}

/* A key is node 0 of a keyring of its own. */
static struct tc_keyring *push_keyring(lua_State *L)
{
    struct tc_keyring **keys = lua_newuserdatauv(L, sizeof(struct tc_keyring *), 0);
    *keys = NULL;
    if (luaL_newmetatable(L, KEY_META))
        tc_lua_set_function(L, "__gc", free_key);
    lua_setmetatable(L, -2);
    return *keys = tc_keyring_new(TC_SCHEME_ED25519);
}

/* The text at 1, or its field with the name at 2. False: there is no such field. */
static bool take_text(lua_State *L, struct tc_slice *text)
{
    *text = tc_protocol_check_bytes(L, 1);
    if (lua_isnoneornil(L, 2))
        return true;
    uint8_t *value = lua_newuserdatauv(L, text->len + 1, 0);
    const int rc = tc_key_field_read(*text, luaL_checkstring(L, 2), value, &text->len, NULL);
    text->data = value;
    return rc == 0;
}

static int read_key(lua_State *L)
{
    struct tc_slice text;
    const char *password = luaL_optstring(L, 3, NULL);
    const bool is_public = lua_toboolean(L, 4);
    struct tc_error ignored = {0};
    struct tc_keyring *keys = take_text(L, &text) ? push_keyring(L) : NULL;
    if (!keys)
        return 0;
    const bool is_key = tc_keyring_read_foreign(keys, 0, text, password, is_public, &ignored) == 0;
    const bool is_secret = !is_key || tc_keyring_has_secret(keys, 0);
    const bool is_text = text.len <= HMAC_KEY_MAX && tc_keyring_add_hmac(keys, 0, text) == 0;
    lua_pushboolean(L, is_secret);
    return is_key || is_text ? 2 : 0;
}

static int read_identity(lua_State *L)
{
    const unsigned kinds = 1u << TC_IDENTITY_ED25519 | 1u << TC_IDENTITY_SECP256K1;
    const char *password = luaL_optstring(L, 3, NULL);
    struct tc_slice text;
    if (!take_text(L, &text))
        return 0;
    struct tc_identity *identity = lua_newuserdatauv(L, sizeof *identity, 0);
    luaL_newmetatable(L, IDENTITY_META);
    lua_setmetatable(L, -2);
    return tc_identity_read(text, password, kinds, identity, &(struct tc_error){0}) == 0;
}

static int try_rlpx_packet(lua_State *L)
{
    const struct tc_identity *given = luaL_checkudata(L, 1, IDENTITY_META);
    const struct tc_slice bytes = tc_protocol_check_bytes(L, 2);
    const enum tc_rlpx_step step = lua_toboolean(L, 3) ? TC_RLPX_AUTH : TC_RLPX_ACK;
    const int len = tc_rlpx_measure_packet(step, bytes);
    struct tc_identity identity;
    struct tc_rlpx_packet packet = {0};
    lua_pushboolean(
        L, len > 0 && tc_identity_make(TC_IDENTITY_SECP256K1, given->secret, &identity) == 0 &&
               tc_rlpx_open_packet(step, (struct tc_slice){bytes.data, (size_t)len}, identity.secret, &packet) == 0);
    tc_bytes_free(&packet.body);
    return 1;
}

static void append_field(void *buffer, const char *field)
{
    (void)tc_bytes_append(buffer, (struct tc_slice){(const uint8_t *)field, strlen(field) + 1});
}

static int list_key_fields(lua_State *L)
{
    struct tc_bytes *buffer = &tc_init_host_of(L)->buffer;
    const struct tc_slice text = tc_protocol_check_bytes(L, 1);
    buffer->len = 0;
    tc_key_fields_each(text.data, text.len, append_field, buffer);
    return tc_init_push_buffer(L);
}

static int verify_signature(lua_State *L)
{
    struct tc_protocol_file *file = tc_init_host_of(L)->file;
    struct tc_keyring *const *keys = luaL_checkudata(L, 1, KEY_META);
    const struct tc_slice bytes = tc_protocol_check_bytes(L, 3), signature = tc_protocol_check_bytes(L, 4);
    struct tc_error ignored;
    struct tc_reader reader = {.L = L, .source = &file->script.source, .err = &ignored};
    struct tc_signature_form form;
    luaL_checktype(L, 2, LUA_TTABLE);
    tc_protocol_scheme(&reader, file, 2, &form);
    const int rc = reader.code ? TC_EKEY : tc_verify_exact(*keys, 0, &form, bytes, signature);
    lua_pushboolean(L, rc == 0);
    return rc == TC_EKEY ? 0 : 1;
}

const luaL_Reg tc_init_keys[] = {{"key", read_key},
                                 {"key_fields", list_key_fields},
                                 {"identity", read_identity},
                                 {"opens_rlpx", try_rlpx_packet},
                                 {"verify", verify_signature},
                                 {NULL, NULL}};
