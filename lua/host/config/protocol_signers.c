/* The methods of a protocol file's context that use the cluster's keys. */
#include "protocol_read.h"
#include "proxy/wire/described/inner.h"
#include "proxy/wire/described/signers.h"

#define SIGNATURE_STEPS 1000

const struct tc_protocol_env *tc_protocol_context_env(const struct tc_protocol_file *file)
{
    return file->scope->env ? file->scope->env : file->asked->binding.env;
}

/* The replica at `arg`, by default c.node. */
static uint16_t read_node(lua_State *L, int arg)
{
    if (lua_isnoneornil(L, arg))
        return tc_protocol_file_of(L)->scope->node;
    const lua_Integer node = luaL_checkinteger(L, arg);
    luaL_argcheck(L, node >= 0 && node < TC_NODES_MAX, arg, "expected the number of a replica, counted from 0");
    return (uint16_t)node;
}

/* The bytes at 2, in the scheme of the inner signature that `arg` names, or else in that of the message. */
static struct tc_signed read_signed(lua_State *L, int arg)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    const struct tc_description *d = &file->description;
    const char *name = luaL_optstring(L, arg, NULL);
    const uint32_t own = file->scope->row;
    struct tc_signed what = {.signing = name ? NULL : tc_signers_find_signing(d, own),
                             .type = own > 0 ? d->says[own - 1].key : "",
                             .bytes = tc_protocol_check_bytes(L, 2)};
    for (uint32_t row = 1; name && row <= d->says_count; row++) {
        const int index = tc_protocol_find_inner(&d->rows[row], name);
        if (index < 0 || (what.signing && row != own))
            continue;
        what.signing = &d->says[row - 1].inner[index].signing;
        what.type = d->rows[row].inner_names[index];
    }
    luaL_argcheck(L, what.signing, arg, name ? "no inner signature has this name" : "the protocol has no `sign`");
    tc_sandbox_charge(L, SIGNATURE_STEPS + what.bytes.len / 8);
    return what;
}

/* Attacks also derive unsigned messages from those of correct replicas. These get the stranger's signature. */
static int sign_for_traitor(lua_State *L, uint16_t node, struct tc_slice *signature)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    const struct tc_protocol_env *env = tc_protocol_context_env(file);
    if (!file->scope->writable || file->scope->exporter)
        return luaL_error(L, "c:sign is for the functions `second`, `vote_for`, `fill` and `write`, and for `request` "
                             "of decided = call { … }");
    struct tc_signed what = read_signed(L, 4);
    const bool is_traitor = tc_signers_record(file->asked, node);
    if (!is_traitor && node != file->scope->node)
        return luaL_error(L, "c:sign: replica %d is no traitor: nothing may be signed in its name", node);
    const int rc =
        env ? tc_signers_sign(file->asked, env, is_traitor ? node : TC_NODE_NONE, &what, file->arena) : TC_EKEY;
    *signature = what.signature;
    if (rc == 0 && !is_traitor)
        tc_signers_keep_placeholder(file->asked, file->scope->row, what.signature);
    return rc == TC_EUNSUPPORTED && !is_traitor ? 0 : rc;
}

int tc_protocol_context_sign(lua_State *L)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    const struct tc_scope *scope = file->scope;
    const uint16_t node = scope->query ? scope->node : read_node(L, 3);
    struct tc_slice signature = {NULL, 0};
    const int rc = scope->query ? tc_sign_exact(scope->env->keys, node, &file->description.request_form,
                                                tc_protocol_check_bytes(L, 2), file->arena, &signature)
                                : sign_for_traitor(L, node, &signature);
    if (rc != 0)
        return luaL_error(L, "c:sign: %s: see `key` of replica %d in the cluster file", tc_error_text(rc), node);
    lua_pushlstring(L, (const char *)signature.data, signature.len);
    return 1;
}

/* Bytes and signature are at 2 and 3. */
static int verify_arguments(lua_State *L, int name_arg, uint16_t *node)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    struct tc_signed what = read_signed(L, name_arg);
    what.signature = tc_protocol_check_bytes(L, 3);
    return tc_signers_verify(file->asked, tc_protocol_context_env(file), &what, file->arena, node);
}

static int push_node(lua_State *L, uint16_t node)
{
    if (node == TC_NODE_NONE)
        lua_pushnil(L);
    else
        lua_pushinteger(L, node);
    return 1;
}

int tc_protocol_context_verify(lua_State *L)
{
    uint16_t node = read_node(L, 4);
    luaL_argcheck(L, node != TC_NODE_NONE || lua_gettop(L) >= 4, 4, "expected a replica, as c.node is unknown here");
    const int rc = node == TC_NODE_NONE ? TC_EKEY : verify_arguments(L, 5, &node);
    if (rc == 0 || rc == TC_ESIGNATURE)
        lua_pushboolean(L, rc == 0);
    else
        lua_pushnil(L);
    return 1;
}

int tc_protocol_context_recover(lua_State *L)
{
    uint16_t node = TC_NODE_NONE;
    (void)verify_arguments(L, 4, &node);
    return push_node(L, node);
}

static int push_name(lua_State *L, size_t len)
{
    uint8_t name[TC_KEY_NAME_MAX];
    len = tc_signers_get_name(tc_protocol_file_of(L)->asked, read_node(L, 2), len, name);
    if (len == 0)
        lua_pushnil(L);
    else
        lua_pushlstring(L, (const char *)name, len);
    return 1;
}

int tc_protocol_context_address(lua_State *L)
{
    return push_name(L, TC_KEY_ADDRESS_SIZE);
}

int tc_protocol_context_key(lua_State *L)
{
    return push_name(L, (size_t)luaL_optinteger(L, 3, 0));
}

int tc_protocol_context_replica(lua_State *L)
{
    return push_node(L, tc_signers_find_node(tc_protocol_file_of(L)->asked, tc_protocol_check_bytes(L, 2)));
}
