/* Methods that make owned messages: copies with other fields, second proposals, votes for them, signed messages. */
#include "internal.h"

#include "injectors/forge.h"
#include "proxy/base/characters.h"
#include "proxy/base/noun.h"
#include "proxy/base/random.h"
#include "proxy/protocol/fields.h"
#include <string.h>

/* m:copy() */
static int message_copy(lua_State *L)
{
    struct tc_lua_message *handle = tc_lua_message_check(L, 1);
    if (!handle->owned && handle->statement == 0) { /* nothing needs to be decoded */
        tc_lua_push_copy(L, handle->message);
        return 1;
    }
    struct tc_slice frame = tc_lua_frame(L, 1);
    struct tc_message like = *handle->message;
    like.frame = frame;
    tc_lua_push_copy(L, &like);
    return 1;
}

/* The body's field for a neutral part in this type, or NULL. */
static const char *find_role_field(const struct tc_protocol *protocol, uint8_t type, const char *name)
{
    if (type >= protocol->row_count)
        return NULL;
    const struct tc_message_row *row = &protocol->rows[type];
    if (strcmp(name, "view") == 0)
        return row->view_field;
    if (strcmp(name, "sequence") == 0)
        return row->sequence_field;
    return strcmp(name, "value") == 0 ? row->value_field : NULL;
}

void tc_lua_read_value(lua_State *L, int index, struct tc_value *value)
{
    size_t len = 0;
    *value = (struct tc_value){.state = luaL_testudata(L, index, TC_META_NIL) ? TC_VALUE_NIL : TC_VALUE_BYTES};
    const char *hex = lua_type(L, index) == LUA_TSTRING ? lua_tolstring(L, index, &len) : "";
    if (value->state == TC_VALUE_BYTES && len != 2 * sizeof value->bytes)
        luaL_error(L, "expected a value (64 hexadecimal digits, as m.value gives it, or NIL), found %s",
                   tc_lua_found(L, index));
    if (strspn(hex, "0123456789abcdef") != len || !tc_hex_read(hex, value->bytes, len / 2))
        luaL_error(L, "expected a value in lower-case hexadecimal, found \"%s\"", hex);
}

/* Converts the value at `index` to the body's form: NIL is all zero, hexadecimal text becomes bytes. */
static void value_to_bytes(lua_State *L, int index)
{
    struct tc_value value;
    tc_lua_read_value(L, index, &value);
    lua_pushlstring(L, (const char *)value.bytes, sizeof value.bytes);
    lua_replace(L, index);
}

/* Whether it is the value that the message has. */
static bool has_value(lua_State *L, const struct tc_statement *s, int index)
{
    if (s->value.state == TC_VALUE_ABSENT)
        return false;
    tc_lua_push_value(L, &s->value);
    const bool same = lua_rawequal(L, -1, index);
    lua_pop(L, 1);
    return same;
}

/* Sets a value that is a message (CometBFT's id of a block): its first field is the digest, the others stay. NIL is an
 * empty message. */
static void set_value_digest(lua_State *L, struct tc_fields body, struct tc_decoded *decoded, const char *name,
                             int index)
{
    struct tc_fields id;
    const bool nil = luaL_testudata(L, index, TC_META_NIL);
    value_to_bytes(L, index);
    int rc = tc_fields_open(body, name, &decoded->arena, &id);
    if (rc == 0 && nil) {
        const struct tc_field_value none = {.type = TC_FIELD_MESSAGE, .message = {id.descriptor, NULL}};
        lua_pushliteral(L, "");
        lua_replace(L, index);
        rc = tc_fields_set(body, name, 0, &none, &decoded->arena);
        rc = rc ? rc : tc_fields_open(body, name, &decoded->arena, &id);
    }
    if (rc)
        luaL_error(L, "field '%s': %s", name, tc_lua_error_text(rc));
    tc_lua_set_field(L, id, decoded, tc_fields_name(id, 0), 0, index);
}

/* Sets the field for the value. If the type has no such field, the message keeps its value: that of a request is
 * computed from its other fields. */
static void set_message_value(lua_State *L, const struct tc_statement *s, struct tc_decoded *decoded, const char *role,
                              int index)
{
    const bool bytes = role && tc_fields_type(s->fields, role) != TC_FIELD_MESSAGE;
    if (!bytes && has_value(L, s, index))
        return;
    if (role && !bytes) {
        set_value_digest(L, s->fields, decoded, role, index);
        return;
    }
    if (role)
        value_to_bytes(L, index);
    tc_lua_set_whole(L, s->fields, decoded, role ? role : "value", index);
}

/* Sets a view or sequence number that is none of the body's own fields. False: no field has it. */
static bool set_outer_place(lua_State *L, struct tc_decoded *decoded, const char *name, int index)
{
    const struct tc_protocol *p = tc_script_of(L)->protocol;
    const bool is_view = strcmp(name, "view") == 0;
    if (!p->set_place || (!is_view && strcmp(name, "sequence") != 0) || !lua_isinteger(L, index))
        return false;
    tc_lua_mark_changed(decoded);
    const int rc = p->set_place(p, &decoded->message, is_view, (uint64_t)lua_tointeger(L, index), &decoded->arena);
    if (rc != 0 && rc != TC_ENOT_FOUND)
        luaL_error(L, "field '%s': %s", name, tc_lua_error_text(rc));
    return rc == 0;
}

/* Sets every key of the table at `table` in the body of the decoded message, in the order of keys. */
static void set_fields(lua_State *L, struct tc_decoded *decoded, int table)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_message *m = &decoded->message;
    if (!m->decoded || m->statement_count == 0)
        luaL_error(L, "a message that does not decode has no fields to set");
    struct tc_statement *s = m->statements;
    size_t count = tc_lua_keys(L, table);
    int keys = lua_gettop(L);
    for (size_t i = 1; i <= count; i++) {
        lua_rawgeti(L, keys, (lua_Integer)i);
        if (lua_type(L, -1) != LUA_TSTRING)
            luaL_error(L, "expected names of fields, found %s", tc_lua_found(L, -1));
        const char *name = lua_tostring(L, -1);
        lua_pushvalue(L, -1);
        lua_gettable(L, table);
        const char *role = find_role_field(script->protocol, s->type, name);
        if (strcmp(name, "value") == 0)
            set_message_value(L, s, decoded, role, lua_gettop(L));
        else if (role || !set_outer_place(L, decoded, name, lua_gettop(L)))
            tc_lua_set_whole(L, s->fields, decoded, role ? role : name, lua_gettop(L));
        lua_pop(L, 2);
    }
    lua_pop(L, 1);
}

/* m:with{ view = …, value = … }: a copy with changed fields; not signed again. */
static int message_with(lua_State *L)
{
    struct tc_lua_message *handle;
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, 2);
    lua_newtable(L); /* 3: a copy, from which entries are removed */
    for (lua_pushnil(L); lua_next(L, 2);) {
        tc_sandbox_charge(L, 2);
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        lua_rawset(L, 3);
    }
    if (!tc_lua_set_parts(L, 3))
        return 2;
    message_copy(L);
    lua_replace(L, 1);
    tc_lua_message_get(L, 1, &handle);
    set_fields(L, handle->decoded, 3);
    lua_settop(L, 1);
    return 1;
}

/* m:perturb{ omit_requests = true, extends = message }: a second proposal for the slot, or nil and the reason. */
static int message_perturb(lua_State *L)
{
    tc_script_use(L, TC_USE_PERTURB);
    struct tc_script *script = tc_script_running(L);
    struct tc_lua_message *handle;
    bool omit = false;
    if (lua_istable(L, 2)) {
        lua_getfield(L, 2, "omit_requests");
        omit = lua_toboolean(L, -1);
        if (lua_getfield(L, 2, "extends") != LUA_TNIL) {
            if (tc_lua_extend(L, lua_gettop(L)) != 1)
                return 2;
            lua_replace(L, 1);
        }
    } else if (!lua_isnoneornil(L, 2)) {
        return tc_lua_expected(L, 2, "nothing or a table of options");
    }
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    if (!script->protocol->perturb || !m->decoded) {
        lua_pushnil(L);
        lua_pushliteral(L, "this protocol has no second proposal");
        return 2;
    }
    struct tc_decoded *decoded = tc_decoded_new(L, m->frame.len);
    struct tc_error err = {0};
    uint64_t hash = tc_random_mix_text(tc_random_mix(script->seed_rule, m->key), "perturb");
    int rc = script->protocol->perturb(script->protocol, &script->env, m, hash, omit, &decoded->arena,
                                       &decoded->message, &err);
    if (rc == TC_EUNSUPPORTED && !omit && tc_lua_push_refilled(L))
        return 1;
    if (rc == TC_EUNSUPPORTED)
        return tc_lua_refuse(L, err.text[0] ? err.text : "there is no second proposal for this one");
    if (rc)
        return tc_lua_fail_in_protocol(L, "perturb", rc, err.text);
    tc_lua_push_owned(L, decoded, m);
    return 1;
}

/* Reads the options of m:vote_for. */
static bool read_keep_nil(lua_State *L)
{
    if (lua_isnoneornil(L, 3))
        return false;
    if (!lua_istable(L, 3) || lua_getfield(L, 3, "keep_nil") != LUA_TBOOLEAN)
        tc_lua_expected(L, 3, "nothing or { keep_nil = true }");
    return lua_toboolean(L, -1);
}

/* m:vote_for(proposal [, options]), m:vote_for(NIL) */
static int message_vote_for(lua_State *L)
{
    tc_script_use(L, TC_USE_VOTE_FOR);
    struct tc_script *script = tc_script_running(L);
    struct tc_lua_message *vote_handle, *proposal_handle;
    const struct tc_message *vote = tc_lua_message_neutral(L, 1, &vote_handle);
    const struct tc_message *proposal =
        tc_lua_is_nil_value(L, 2) ? NULL : tc_lua_message_neutral(L, 2, &proposal_handle);
    if (!vote->decoded || vote->statements[0].kind != TC_KIND_VOTE)
        return tc_lua_expected(L, 1, "a vote");
    if (proposal && (!proposal->decoded || proposal->statements[0].kind != TC_KIND_PROPOSE))
        return tc_lua_expected(L, 2, "a proposal");
    const bool keeps_nil = read_keep_nil(L);
    if (keeps_nil && proposal && vote->statements[0].value.state == TC_VALUE_NIL)
        return message_copy(L);
    struct tc_decoded *decoded = tc_decoded_new(L, vote->frame.len);
    int rc = script->protocol->vote_for(script->protocol, vote, proposal, &decoded->arena, &decoded->message);
    if (rc)
        return tc_lua_fail_in_protocol(
            L, "vote_for", rc, !proposal && rc == TC_EUNSUPPORTED ? "the protocol has no votes for nothing" : NULL);
    tc_lua_push_owned(L, decoded, vote);
    return 1;
}

/* The row for a type's name, or for the phase of another vote. */
static int find_other_type(const struct tc_protocol *protocol, const struct tc_message *m, const char *name)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if (strcmp(protocol->rows[i].name, name) == 0)
            return (int)i;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == m->statements[0].kind &&
            strcmp(tc_protocol_phase_name(protocol, protocol->rows[i].phase), name) == 0)
            return (int)i;
    return -1;
}

/* m:relabel("commit"): the message as one of another type, or nil and the reason. */
static int message_relabel(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    const struct tc_protocol *protocol = script->protocol;
    struct tc_lua_message *handle;
    const char *name = luaL_checkstring(L, 2);
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    const int row = m->decoded && m->statement_count > 0 ? find_other_type(protocol, m, name) : -1;
    struct tc_decoded *decoded = row < 0 ? NULL : tc_decoded_new(L, m->frame.len);
    const int rc = decoded && protocol->relabel
                       ? protocol->relabel(protocol, m, (uint32_t)row, &decoded->arena, &decoded->message)
                       : TC_EUNSUPPORTED;
    if (rc == 0) {
        tc_lua_push_owned(L, decoded, m);
        return 1;
    }
    lua_pushnil(L);
    lua_pushfstring(L, "a %s cannot be passed on as '%s' in this protocol",
                    tc_noun_of_type(m->type ? m->type : "message").text, name);
    return 2;
}

/* m:sign(id): the message with traitor `id` as sender and signer. */
static int message_sign(lua_State *L)
{
    tc_script_use(L, TC_USE_SIGN);
    struct tc_script *script = tc_script_running(L);
    struct tc_lua_message *handle;
    if (lua_type(L, 2) == LUA_TSTRING && strcmp(lua_tostring(L, 2), "stranger") == 0)
        return tc_lua_sign_as_stranger(L);
    uint16_t node = tc_lua_node(L, 2);
    const struct tc_message *m = tc_lua_message_get(L, 1, &handle);
    if (handle->statement || !m->decoded)
        return tc_lua_expected(L, 1, "a whole message that decodes");
    if (!script->protocol->sign)
        return luaL_error(L, "this protocol does not sign");
    tc_sandbox_charge(L, 1000);
    struct tc_decoded *decoded = tc_decoded_new(L, m->frame.len);
    struct tc_error err = {0};
    int rc = tc_forge_sign(script->protocol, &script->env, script->ledger, m, node, &decoded->arena, &decoded->message,
                           &err);
    if (rc)
        return tc_lua_fail_in_protocol(L, "sign", rc, rc == TC_ESCRIPT ? NULL : err.text);
    tc_lua_push_owned(L, decoded, m);
    return 1;
}

/* c:build(type, fields): a new unsigned message. */
static int context_build(lua_State *L)
{
    tc_script_use(L, TC_USE_BUILD);
    struct tc_script *script = tc_script_running(L);
    const char *type = luaL_checkstring(L, 2);
    if (!lua_isnoneornil(L, 3))
        luaL_checktype(L, 3, LUA_TTABLE);
    if (!script->protocol->build)
        return luaL_error(L, "this protocol cannot build messages");
    struct tc_decoded *decoded = tc_decoded_new(L, 4096);
    int rc = script->protocol->build(script->protocol, type, &decoded->arena, &decoded->message);
    if (rc == TC_ENOT_FOUND)
        return luaL_error(L, "%s has no message of type \"%s\"", script->protocol->name, type);
    if (rc)
        return luaL_error(L, "build: %s", tc_lua_error_text(rc));
    if (lua_istable(L, 3))
        set_fields(L, decoded, 3);
    struct tc_message like = {.from = TC_NODE_NONE, .to = TC_NODE_NONE};
    tc_lua_push_owned(L, decoded, &like);
    return 1;
}

/* c:certificate(votes): the protocol's certificate as bytes, or nil and the reason. */
static int context_certificate(lua_State *L)
{
    tc_script_use(L, TC_USE_BUILD);
    struct tc_script *script = tc_script_running(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    const struct tc_message *votes[TC_REPLICAS_MAX];
    size_t count = (size_t)luaL_len(L, 2);
    if (count > TC_REPLICAS_MAX)
        return luaL_error(L, "certificate: more than %d votes", TC_REPLICAS_MAX);
    luaL_checkstack(L, (int)count + 8, "certificate");
    for (size_t i = 0; i < count; i++) {
        struct tc_lua_message *handle;
        lua_geti(L, 2, (lua_Integer)i + 1);
        votes[i] = tc_lua_message_neutral(L, -1, &handle);
    }
    struct tc_decoded *decoded = tc_decoded_new(L, 1024 * (count + 1));
    struct tc_slice out;
    int rc = script->protocol->certificate
                 ? script->protocol->certificate(script->protocol, votes, count, &decoded->arena, &out)
                 : TC_EUNSUPPORTED;
    if (rc) {
        lua_pushnil(L);
        lua_pushstring(L, tc_lua_error_text(rc));
        return 2;
    }
    lua_pushlstring(L, (const char *)out.data, out.len);
    return 1;
}

void tc_api_owned_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"copy", message_copy},
                                       {"with", message_with},
                                       {"perturb", message_perturb},
                                       {"vote_for", message_vote_for},
                                       {"sign", message_sign},
                                       {"relabel", message_relabel},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}

void tc_api_build_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"build", context_build}, {"certificate", context_certificate}, {NULL, NULL}};
    tc_lua_register(L, methods);
}
