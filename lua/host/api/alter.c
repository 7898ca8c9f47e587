/* Methods of messages with which a traitor changes any field of what it sends, by proxy/protocol/alter.h. They give
 * nil and the reason for whatever the message or the description does not allow. */
#include "alter.h"

#include "injectors/forge.h"
#include "proxy/base/bytes.h"
#include "proxy/protocol/alter.h"
#include "proxy/protocol/auditor.h"
#include "proxy/wire/link/piece.h"
#include <assert.h>
#include <protobuf-c/protobuf-c.h>

#define SIGNED_AGAIN_MAX 16   /* embedded statements */
#define SHOWN_BYTES_MAX  1024 /* of a field whose value m:paths gives */

/* ---- m:paths() ---- */

static void push_part(void *self, const struct tc_part *part)
{
    static const char *const types[] = {"", "number", "number", "boolean", "bytes", "bytes", "message"};
    const ProtobufCMessageDescriptor *type = part->value.message.descriptor;
    const bool is_number = part->value.type == TC_FIELD_UINT || part->value.type == TC_FIELD_INT;
    const bool is_text = part->value.type == TC_FIELD_BYTES || part->value.type == TC_FIELD_STRING;
    lua_State *L = self;
    tc_sandbox_charge(L, 50);
    lua_createtable(L, 0, 4);
    tc_lua_set_text(L, "path", part->path);
    tc_lua_set_text(L, "type", part->is_list ? "list" : types[part->value.type]);
    if (type && type->name && *type->name)
        tc_lua_set_text(L, "of", type->name);
    if (part->is_absent) {
        tc_lua_set_boolean(L, "absent", true);
    } else if (is_number && !part->is_list) {
        lua_pushinteger(L,
                        part->value.type == TC_FIELD_INT ? part->value.int_value : (lua_Integer)part->value.uint_value);
        lua_setfield(L, -2, "value");
    } else if (is_text && !part->is_list && part->value.bytes.len <= SHOWN_BYTES_MAX) {
        lua_pushlstring(L, (const char *)part->value.bytes.data, part->value.bytes.len);
        lua_setfield(L, -2, "bytes");
    }
    tc_lua_set_integer(L, "size", part->size);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

static int message_paths(lua_State *L)
{
    struct tc_edit e;
    const int rc = tc_lua_edit_open(L, 1, &e);
    lua_newtable(L);
    if (rc == 0)
        tc_alter_visit(&e, push_part, L);
    return 1;
}

/* m:is_anonymous() */
static int message_is_anonymous(lua_State *L)
{
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    lua_pushboolean(L, tc_alter_is_anonymous(tc_script_running(L)->protocol, m));
    return 1;
}

/* m:unread() */
static int message_unread(lua_State *L)
{
    struct tc_lua_message *handle;
    struct tc_unread unread;
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    lua_pushstring(L, tc_protocol_find_unread(tc_script_running(L)->protocol, m, &unread) ? unread.type : NULL);
    return 1;
}

/* ---- m:alter(), m:garble() ---- */

/* Reads the value on top, which stays there. */
static void read_value(lua_State *L, struct tc_field_value *value)
{
    if (lua_type(L, -1) == LUA_TSTRING) {
        value->type = TC_FIELD_BYTES;
        value->bytes.data = (const uint8_t *)lua_tolstring(L, -1, &value->bytes.len);
    } else if (lua_isboolean(L, -1)) {
        *value = (struct tc_field_value){.type = TC_FIELD_BOOL, .uint_value = (uint64_t)lua_toboolean(L, -1)};
    } else if (lua_isinteger(L, -1)) {
        *value = (struct tc_field_value){.type = TC_FIELD_INT, .int_value = lua_tointeger(L, -1)};
    } else {
        luaL_error(L, "alter: expected a whole number, a string, true or false as value, found %s",
                   tc_lua_found(L, -1));
    }
}

/* Reads the table at 3. What the result points to stays on the stack. */
static struct tc_alteration read_alteration(lua_State *L, const char *path)
{
    static const char *const keys[] = {"value",  "add",  "size", "times",
                                       "absent", "like", "omit", "append"}; /* as the kinds */
    struct tc_alteration how = {0};
    struct tc_lua_message *handle;
    size_t kind = 0;
    while (lua_getfield(L, 3, keys[kind]) == LUA_TNIL)
        if (++kind == sizeof keys / sizeof *keys)
            luaL_error(L, "alter: expected a table with value, add, size, times, absent, like, omit or append");
    how.kind = (enum tc_alteration_kind)kind;
    if (how.kind == TC_ALTER_VALUE) {
        read_value(L, &how.value);
    } else if (how.kind == TC_ALTER_COPY) {
        how.source = tc_lua_message_neutral(L, lua_gettop(L), &handle);
        how.source_path = lua_getfield(L, 3, "path") == LUA_TSTRING ? lua_tostring(L, -1) : path;
    } else if (how.kind == TC_ALTER_ADD || how.kind == TC_ALTER_SIZE || how.kind == TC_ALTER_TIMES) {
        if (!lua_isinteger(L, -1))
            luaL_error(L, "alter: expected a whole number as %s, found %s", keys[kind], tc_lua_found(L, -1));
        how.number = lua_tointeger(L, -1);
    }
    return how;
}

static bool is_traitor(const struct tc_ledger *ledger, uint16_t node)
{
    return ledger && ledger->frozen && node < TC_NODES_MAX && tc_nodeset_has(&ledger->traitors, node);
}

/* A signature that is not in `before` is what was changed, and stays. */
static bool has_signature(const struct tc_message *before, const struct tc_statement *s)
{
    for (uint32_t i = 0; s->signature.len > 0 && i < before->statement_count; i++)
        if (before->statements[i].signer == s->signer && tc_slices_equal(before->statements[i].signature, s->signature))
            return true;
    return false;
}

struct tc_edit tc_lua_select_statement(const struct tc_edit *e, const struct tc_message *m, uint32_t index)
{
    assert(index < m->statement_count);
    struct tc_edit part = *e;
    part.m.statements = &m->statements[index];
    part.m.statement_count = 1;
    return part;
}

/* Whether the change has made an inner signature wrong without touching it. */
static bool is_broken(struct tc_edit *old, struct tc_edit *now, uint32_t inner)
{
    const struct tc_editor *editor = now->protocol->editor;
    struct tc_slice a, b;
    return old->m.statements->type == now->m.statements->type && editor->get_inner(old, inner, &a) == 0 &&
           editor->get_inner(now, inner, &b) == 0 && tc_slices_equal(a, b) && editor->verify_inner(old, inner) == 0 &&
           editor->verify_inner(now, inner) == TC_ESIGNATURE;
}

/* Renews the broken inner signatures of a traitor's carried statement. The number of statements stays. */
static void renew_carried(struct tc_ledger *ledger, struct tc_edit *e, const struct tc_message *before, uint32_t index)
{
    const struct tc_editor *editor = e->protocol->editor;
    const struct tc_statement *s = &e->m.statements[index];
    for (uint32_t i = 0; index < before->statement_count && i < e->protocol->rows[s->type].inner_count; i++) {
        struct tc_edit old = tc_lua_select_statement(e, before, index), now = tc_lua_select_statement(e, &e->m, index);
        struct tc_edit whole = *e;
        struct tc_error err = {0};
        struct tc_slice signature;
        if (now.m.statements->type == s->type && is_broken(&old, &now, i) &&
            tc_ledger_sign(ledger, s->signer, &err) == 0 &&
            editor->make_inner(&now, i, s->signer, false, &signature) == 0 &&
            editor->set_inner(&now, i, signature) == 0 && tc_edit_commit(&whole) == 0 &&
            whole.m.statement_count == e->m.statement_count)
            *e = whole;
    }
}

static void sign_again(lua_State *L, struct tc_ledger *ledger, struct tc_edit *e, const struct tc_message *before)
{
    const struct tc_editor *editor = e->protocol->editor;
    struct tc_error err = {0};
    struct tc_message made;
    size_t tried = 0;
    for (uint32_t i = e->m.statement_count; editor && editor->sign_embedded && i-- > 1 && tried < SIGNED_AGAIN_MAX;) {
        const struct tc_statement *s = i < e->m.statement_count ? &e->m.statements[i] : NULL;
        if (!s || !is_traitor(ledger, s->signer))
            continue;
        tried++;
        tc_sandbox_charge(L, 3000 + before->statement_count);
        renew_carried(ledger, e, before, i);
        s = &e->m.statements[i];
        struct tc_edit signing = *e;
        if (has_signature(before, s) && e->protocol->verify(e->protocol, e->env, s) == TC_ESIGNATURE &&
            tc_ledger_sign(ledger, s->signer, &err) == 0 && editor->sign_embedded(&signing, i) == 0 &&
            tc_edit_commit(&signing) == 0)
            *e = signing;
    }
    const struct tc_statement *s = e->m.statement_count > 0 ? e->m.statements : NULL;
    if (!s || !is_traitor(ledger, s->signer))
        return;
    const struct tc_message_row *row = &e->protocol->rows[s->type];
    if (editor && row->inner_count > 0 && (!row->is_signed || has_signature(before, s))) {
        struct tc_edit around = *e;
        if (tc_ledger_sign(ledger, s->signer, &err) == 0 && editor->sign_around(&around, before, s->signer) == 0)
            e->m.frame = around.m.frame;
    } else if (has_signature(before, s) &&
               tc_forge_sign(e->protocol, e->env, ledger, &e->m, s->signer, e->arena, &made, &err) == 0) {
        /* Signing also writes fields that the signature does not cover, such as that of CometBFT's vote extension. */
        if (!tc_slices_equal(made.frame, before->frame) || e->protocol->verify(e->protocol, e->env, s) != 0)
            e->m.frame = made.frame;
    }
}

void tc_lua_sign_again(lua_State *L, struct tc_edit *e, const struct tc_message *before)
{
    sign_again(L, tc_script_of(L)->ledger, e, before);
}

/* Begins an edit of the message at 1, which the traitor `by` sends (TC_NODE_NONE: its sender). `before` stays as it is.
 */
static int open_lie(lua_State *L, uint16_t by, struct tc_edit *e, struct tc_message *before)
{
    int rc = tc_lua_edit_open(L, 1, e);
    const struct tc_slice frame = tc_lua_frame(L, 1);
    tc_sandbox_charge(L, 1000);
    e->m.from = by == TC_NODE_NONE ? e->m.from : by;
    if (rc == 0 && !is_traitor(tc_script_of(L)->ledger, e->m.from))
        rc = tc_edit_refuse(e, "the sender of the message is no traitor");
    if (rc == 0 && by != TC_NODE_NONE)
        rc = tc_edit_open(e, frame);
    *before = e->m;
    return rc != 0 ? rc : tc_edit_open(e, frame);
}

/* Decodes the changed frame into e->m. It may be one that the description cannot read. */
static int check_lie(struct tc_edit *e, struct tc_slice frame, const struct tc_message *before,
                     const struct tc_message *source)
{
    if (tc_edit_open(e, frame) != 0)
        e->m.statement_count = 0;
    e->m.frame = frame;
    const char *why = tc_alter_find_forgery(e->protocol, before, source, &e->m);
    return why ? tc_edit_refuse(e, why) : 0;
}

/* Pushes the results. The sender is in the Byzantine set from now on, also if nothing was signed. */
static int close_lie(lua_State *L, struct tc_edit *e, const struct tc_message *before, int rc)
{
    if (rc == 0 && tc_slices_equal(e->m.frame, before->frame))
        rc = tc_edit_refuse(e, "the message would stay as it is");
    if (rc != 0)
        return tc_lua_refuse(L, rc == TC_EUNSUPPORTED && e->why ? e->why : "the message's fields cannot hold that");
    tc_ledger_record(tc_script_of(L)->ledger, before->from);
    tc_lua_push_copy(L, &e->m);
    return 1;
}

/* Signs the changed message again, and puts the replicas whose keys that needs into `keys` of the table at 3. */
static void sign_and_list_keys(lua_State *L, struct tc_edit *e, const struct tc_message *before)
{
    struct tc_ledger *ledger = tc_script_of(L)->ledger, own = *ledger;
    own.signed_for = (struct tc_nodeset){0};
    tc_nodeset_add(&own.signed_for, before->from);
    sign_again(L, &own, e, before);
    tc_nodeset_union(&ledger->signed_for, &own.signed_for);
    ledger->refused = own.refused;
    const bool has_keys = lua_getfield(L, 3, "keys") == LUA_TTABLE;
    for (uint32_t node = 0; has_keys && node < TC_REPLICAS_MAX; node++) {
        if (!tc_nodeset_has(&own.signed_for, node))
            continue;
        lua_pushboolean(L, true);
        lua_seti(L, -2, node);
    }
}

/* m:alter(path, { value = … }) */
static int message_alter(lua_State *L)
{
    struct tc_message before;
    struct tc_slice frame;
    struct tc_edit e;
    const char *path = luaL_checkstring(L, 2);
    luaL_checktype(L, 3, LUA_TTABLE);
    const struct tc_alteration how = read_alteration(L, path);
    const uint16_t by = lua_getfield(L, 3, "by") == LUA_TNIL ? TC_NODE_NONE : tc_lua_node(L, -1);
    int rc = open_lie(L, by, &e, &before);
    if (rc == 0)
        rc = tc_alter(&e, path, &how);
    if (rc == 0)
        rc = e.protocol->encode(e.protocol, &e.m, e.arena, &frame);
    if (rc == 0 && (rc = check_lie(&e, frame, &before, how.source)) == 0 && !tc_slices_equal(frame, before.frame)) {
        tc_sandbox_charge(L, frame.len / 8);
        sign_and_list_keys(L, &e, &before);
    }
    return close_lie(L, &e, &before, rc);
}

/* m:garble(variant) */
static int message_garble(lua_State *L)
{
    struct tc_message before;
    struct tc_slice frame;
    struct tc_edit e;
    const uint64_t variant = (uint64_t)luaL_checkinteger(L, 2);
    int rc = open_lie(L, TC_NODE_NONE, &e, &before);
    if (rc == 0)
        rc = tc_forge_corrupt_frame(e.protocol, variant, before.frame, e.arena, &frame);
    return close_lie(L, &e, &before, rc != 0 ? rc : check_lie(&e, frame, &before, NULL));
}

/* m:keep_id() */
static int message_keep_id(lua_State *L)
{
    const struct tc_slice frame = tc_lua_frame(L, 1);
    struct tc_message like = *tc_lua_message_check(L, 1)->message;
    struct tc_piece piece;
    like.frame = frame;
    if (tc_script_running(L)->protocol->stream == tc_piece_stream && tc_piece_read(frame, &piece) == 0) {
        uint8_t *marked = lua_newuserdatauv(L, frame.len, 0);
        piece.flags |= TC_PIECE_SAME_ID;
        tc_piece_write(&piece, marked);
        like.frame.data = marked;
    }
    tc_lua_push_copy(L, &like);
    return 1;
}

void tc_api_alter_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"paths", message_paths},
                                       {"alter", message_alter},
                                       {"garble", message_garble},
                                       {"is_anonymous", message_is_anonymous},
                                       {"unread", message_unread},
                                       {"keep_id", message_keep_id},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}
