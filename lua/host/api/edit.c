/* Methods of messages that change signers, signatures and embedded statements, through proxy/protocol/editor.h.
 * What a protocol cannot do gives nil and the reason. */
#include "internal.h"

#include "injectors/forge.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include <string.h>

static const char requests_key; /* registry key: the latest proposal with requests */

static const struct tc_editor *editor_of(const struct tc_edit *e)
{
    static const struct tc_editor none;
    return e->protocol->editor ? e->protocol->editor : &none;
}

static int refuse_part(struct tc_edit *e)
{
    return tc_edit_refuse(e, "turncoat cannot change that in messages of this protocol");
}

int tc_lua_edit_open(lua_State *L, int arg, struct tc_edit *e)
{
    struct tc_script *script = tc_script_running(L);
    const struct tc_slice frame = tc_lua_frame(L, arg);
    const struct tc_lua_message *handle = tc_lua_message_check(L, arg);
    *e = (struct tc_edit){
        .protocol = script->protocol,
        .env = &script->env,
        .arena = &tc_decoded_new(L, 4 * frame.len)->arena,
        .m = {.from = handle->from, .to = handle->to, .conn = handle->conn, .occurrence = handle->occurrence}};
    e->arena->total_max = TC_DECODED_BYTES;
    return tc_edit_open(e, frame);
}

int tc_lua_edit_close(lua_State *L, const struct tc_edit *e, const char *what, int rc)
{
    if (rc == TC_ESCRIPT || rc == TC_ELIMIT || rc == TC_EMEMORY)
        return tc_lua_fail_in_protocol(L, what, rc, NULL);
    if (rc != 0)
        return tc_lua_refuse(L, rc == TC_EUNSUPPORTED && e->why ? e->why : "the message's fields cannot hold that");
    tc_lua_push_copy(L, &e->m);
    return 1;
}

/* Ends an edit of embedded statements: a proposal gets the value of its new block, and the message of a traitor its
 * signature. `signer`: before the edit. */
static int renew_and_close(lua_State *L, struct tc_edit *e, uint16_t signer, const char *what, int rc)
{
    struct tc_ledger *ledger = tc_script_of(L)->ledger;
    struct tc_message made;
    struct tc_error err = {0};
    if (rc == 0 && e->m.statements[0].kind == TC_KIND_PROPOSE && editor_of(e)->renew) {
        rc = editor_of(e)->renew(e);
        rc = rc != 0 ? rc : tc_edit_commit(e);
    }
    /* Without its entries, an unsigned certificate may no longer be of any row. */
    if (rc != 0 || !ledger || !tc_nodeset_has(&ledger->traitors, signer) || e->m.statements[0].kind == TC_KIND_OTHER)
        return tc_lua_edit_close(L, e, what, rc);
    tc_sandbox_charge(L, 1000);
    rc = tc_forge_sign(e->protocol, e->env, ledger, &e->m, signer, e->arena, &made, &err);
    if (rc != 0)
        return tc_lua_fail_in_protocol(L, what, rc, rc == TC_ESCRIPT ? NULL : err.text);
    e->m.frame = made.frame;
    return tc_lua_edit_close(L, e, what, 0);
}

/* ---- the message's own parts ---- */

static uint16_t read_signer(lua_State *L, int index)
{
    int is_whole = 0;
    const lua_Integer node = lua_type(L, index) == LUA_TNUMBER ? lua_tointegerx(L, index, &is_whole) : -1;
    if (!is_whole || node < 0 || node >= TC_NODES_MAX)
        luaL_error(L, "expected a signer from 0 to %d, found %s", TC_NODES_MAX - 1, tc_lua_found(L, index));
    return (uint16_t)node;
}

static int set_phase(struct tc_edit *e, enum tc_phase phase)
{
    const struct tc_protocol *protocol = e->protocol;
    const struct tc_statement *s = e->m.statements;
    struct tc_message made;
    if (s->phase == phase)
        return 0;
    if (editor_of(e)->set_phase) {
        const int rc = editor_of(e)->set_phase(e, phase);
        return rc != 0 ? rc : tc_edit_commit(e);
    }
    for (uint32_t row = 0; protocol->relabel && row < protocol->row_count; row++) {
        if (protocol->rows[row].kind != s->kind || protocol->rows[row].phase != phase)
            continue;
        const int rc = protocol->relabel(protocol, &e->m, row, e->arena, &made);
        if (rc == 0 && made.statements[0].phase == phase)
            return tc_edit_open(e, made.frame);
        if (rc == TC_ELIMIT)
            return rc;
    }
    return tc_edit_refuse(e, "no type of that phase has the fields of this message");
}

/* TC_ENOT_FOUND: the entry on top is left to the field of its name. */
static int set_part(lua_State *L, struct tc_edit *e, const char *name)
{
    const struct tc_editor *editor = editor_of(e);
    const bool has_field = tc_fields_type(e->m.statements[0].fields, name) != TC_FIELD_NONE;
    struct tc_value value;
    int rc = TC_ENOT_FOUND;
    if (strcmp(name, "phase") == 0) {
        const bool is_phase =
            lua_type(L, -1) == LUA_TSTRING && tc_protocol_phase_find(e->protocol, lua_tostring(L, -1)) >= 0;
        return is_phase || !has_field ? set_phase(e, tc_lua_phase(L, -1)) : TC_ENOT_FOUND;
    }
    if (strcmp(name, "signer") == 0 && (lua_isinteger(L, -1) || !has_field)) {
        const uint16_t node = read_signer(L, -1);
        rc = editor->set_signer ? editor->set_signer(e, 0, node) : refuse_part(e);
        rc = rc == TC_EUNSUPPORTED && has_field ? TC_ENOT_FOUND : rc;
    } else if (strcmp(name, "epoch") == 0) {
        if (editor->set_epoch && lua_isinteger(L, -1))
            rc = editor->set_epoch(e, (uint64_t)lua_tointeger(L, -1));
        if (rc == TC_ENOT_FOUND && !has_field)
            rc = tc_edit_refuse(e, "no field of the message holds an epoch");
    } else if (strcmp(name, "value") == 0 && editor->set_value) {
        tc_lua_read_value(L, -1, &value);
        rc = editor->set_value(e, &value);
    }
    return rc != 0 ? rc : tc_edit_commit(e);
}

bool tc_lua_set_parts(lua_State *L, int table)
{
    static const char *const names[] = {"phase", "signer", "epoch", "value"};
    const struct tc_editor *editor = tc_script_running(L)->protocol->editor;
    const size_t count = sizeof names / sizeof *names - (editor && editor->set_value ? 0 : 1);
    struct tc_edit e = {.protocol = NULL};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        if (lua_getfield(L, table, names[i]) != LUA_TNIL) {
            rc = e.protocol ? 0 : tc_lua_edit_open(L, 1, &e);
            rc = rc != 0 ? rc : set_part(L, &e, names[i]);
            if (rc == 0) {
                lua_pushnil(L);
                lua_setfield(L, table, names[i]);
            }
            rc = rc == TC_ENOT_FOUND ? 0 : rc;
        }
        lua_pop(L, 1);
    }
    if (!e.protocol)
        return true;
    if (tc_lua_edit_close(L, &e, "with", rc) != 1)
        return false;
    lua_replace(L, 1);
    return true;
}

/* m:spoil([name [, how [, place]]]) */
static int message_spoil(lua_State *L)
{
    struct tc_edit e;
    if (lua_type(L, 2) == LUA_TSTRING)
        return tc_lua_spoil_inner(L);
    int rc = tc_lua_edit_open(L, 1, &e);
    if (rc == 0)
        rc = editor_of(&e)->spoil ? editor_of(&e)->spoil(&e) : refuse_part(&e);
    return tc_lua_edit_close(L, &e, "spoil", rc != 0 ? rc : tc_edit_commit(&e));
}

int tc_lua_sign_as_stranger(lua_State *L)
{
    struct tc_edit e;
    int rc = tc_lua_edit_open(L, 1, &e);
    tc_sandbox_charge(L, 5000);
    if (rc == 0)
        rc = editor_of(&e)->sign_as_stranger ? editor_of(&e)->sign_as_stranger(&e) : refuse_part(&e);
    return tc_lua_edit_close(L, &e, "sign", rc);
}

/* ---- certificates ---- */

/* In the order of the entries, with repeats; of a certificate without signatures, in rising order. */
static void push_quorum_signers(lua_State *L, const struct tc_message *m, struct tc_quorum quorum)
{
    lua_Integer count = 0;
    lua_newtable(L);
    for (uint32_t at = quorum.index; (at = tc_quorum_next(m, quorum, at)) > 0;) {
        if (m->statements[at].signer == TC_NODE_NONE)
            continue;
        lua_pushinteger(L, m->statements[at].signer);
        lua_rawseti(L, -2, ++count);
    }
    if (count > 0)
        return;
    lua_pop(L, 1);
    const struct tc_script *script = tc_script_of(L);
    const struct tc_editor *editor = script->protocol->editor;
    const struct tc_statement *s = &m->statements[quorum.index];
    const struct tc_nodeset signers =
        editor && editor->list_signers ? editor->list_signers(script->protocol, &script->env, s) : s->signers;
    tc_lua_push_nodes(L, &signers);
}

static void push_quorum(lua_State *L, const struct tc_message *m, struct tc_quorum quorum)
{
    const uint32_t first = quorum.kind == TC_KIND_CERTIFICATE ? 0 : tc_quorum_next(m, quorum, quorum.index);
    const struct tc_statement *s = &m->statements[first > 0 ? first : quorum.index];
    const bool is_of_votes = quorum.kind != TC_KIND_VIEW_CHANGE;
    lua_createtable(L, 0, 7);
    tc_lua_set_text(L, "kind", tc_kind_name(is_of_votes ? TC_KIND_CERTIFICATE : TC_KIND_VIEW_CHANGE));
    tc_lua_set_text(L, "phase", tc_lua_phase_name(L, s->phase));
    if (s->has_view)
        tc_lua_set_integer(L, "view", s->view);
    if (s->has_sequence)
        tc_lua_set_integer(L, "sequence", s->sequence);
    tc_lua_set_integer(L, "statement", quorum.index + 1);
    if (is_of_votes && s->value.state != TC_VALUE_ABSENT) {
        tc_lua_push_value(L, &s->value);
        lua_setfield(L, -2, "value");
    }
    push_quorum_signers(L, m, quorum);
    lua_setfield(L, -2, "signers");
}

/* The whole message at `arg`. */
static const struct tc_message *read_whole(lua_State *L, int arg)
{
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, arg, &handle);
    if (handle->statement > 0)
        luaL_error(L, "an embedded statement is no message of its own");
    tc_sandbox_charge(L, 4 * (uint64_t)m->statement_count);
    return m;
}

/* m:certificates() */
static int message_certificates(lua_State *L)
{
    const struct tc_message *m = read_whole(L, 1);
    struct tc_quorum quorum;
    lua_Integer count = 0;
    lua_newtable(L);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        if (!tc_quorum_at(tc_script_of(L)->protocol, m, i, &quorum))
            continue;
        push_quorum(L, m, quorum);
        lua_rawseti(L, -2, ++count);
    }
    return 1;
}

/* The quorum with this number in m:certificates(), from 1. */
static bool find_quorum(const struct tc_protocol *protocol, const struct tc_message *m, lua_Integer which,
                        struct tc_quorum *out)
{
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (tc_quorum_at(protocol, m, i, out) && --which == 0)
            return true;
    return false;
}

static size_t read_length(lua_State *L, int list)
{
    const size_t count = lua_rawlen(L, list);
    if (count > TC_EDIT_ENTRIES_MAX)
        luaL_error(L, "expected a list of at most %d entries, found %I", TC_EDIT_ENTRIES_MAX, (lua_Integer)count);
    return count;
}

/* m:with_signers(list [, which]) */
static int message_with_signers(lua_State *L)
{
    tc_script_use(L, TC_USE_SIGN);
    uint16_t signers[TC_EDIT_ENTRIES_MAX];
    struct tc_quorum quorum;
    struct tc_edit e;
    luaL_checktype(L, 2, LUA_TTABLE);
    const lua_Integer which = luaL_optinteger(L, 3, 1);
    const size_t count = read_length(L, 2);
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, 2, (lua_Integer)i + 1);
        signers[i] = read_signer(L, -1);
        lua_pop(L, 1);
    }
    int rc = tc_lua_edit_open(L, 1, &e);
    const uint16_t signer = rc == 0 ? e.m.statements[0].signer : TC_NODE_NONE;
    tc_sandbox_charge(L, (count + 1) * (e.m.frame.len / 64 + 1));
    if (rc == 0)
        rc = find_quorum(e.protocol, &e.m, which, &quorum) ? tc_edit_set_signers(&e, quorum, signers, count)
                                                           : tc_edit_refuse(&e, "the message has no such certificate");
    return renew_and_close(L, &e, signer, "with_signers", rc);
}

/* ---- embedded statements ---- */

static struct tc_edit_source read_source(lua_State *L, int index)
{
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, index, &handle);
    if (handle->statement >= m->statement_count)
        luaL_error(L, "expected a message that decodes");
    return (struct tc_edit_source){m, handle->statement};
}

/* Reads the value on top: false, a message, or a list of messages. */
static size_t read_sources(lua_State *L, struct tc_edit_source sources[static TC_EDIT_ENTRIES_MAX])
{
    if (!lua_toboolean(L, -1))
        return 0;
    if (!lua_istable(L, -1)) {
        sources[0] = read_source(L, lua_gettop(L));
        return 1;
    }
    const size_t count = read_length(L, -1);
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, -1, (lua_Integer)i + 1);
        sources[i] = read_source(L, lua_gettop(L));
        lua_pop(L, 1);
    }
    return count;
}

/* m:with_statements{ [index] = message, list of messages, or false } */
static int message_with_statements(lua_State *L)
{
    tc_script_use(L, TC_USE_SIGN);
    struct tc_edit_source sources[TC_EDIT_ENTRIES_MAX];
    struct tc_edit e;
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, 2);
    int rc = tc_lua_edit_open(L, 1, &e);
    const uint16_t signer = rc == 0 ? e.m.statements[0].signer : TC_NODE_NONE;
    for (size_t key = tc_lua_keys(L, 2); rc == 0 && key > 0; key--) {
        lua_rawgeti(L, 3, (lua_Integer)key);
        const lua_Integer index = lua_isinteger(L, -1) ? lua_tointeger(L, -1) : 0;
        if (index < 2 || index > e.m.statement_count)
            return luaL_error(L, "with_statements: expected numbers of embedded statements (2 to %d), found %s",
                              (int)e.m.statement_count, tc_lua_found(L, -1));
        lua_rawget(L, 2);
        const size_t count = read_sources(L, sources);
        tc_sandbox_charge(L, (count + 1) * (e.m.frame.len / 64 + 1));
        rc = tc_edit_replace(&e, (uint32_t)index - 1, sources, count);
        lua_pop(L, 1);
    }
    return renew_and_close(L, &e, signer, "with_statements", rc != 0 ? rc : tc_edit_commit(&e));
}

/* The first certificate of votes in a message, or the message itself if it is one; -1: there is none. */
static int find_certificate(const struct tc_message *m)
{
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (m->statements[i].kind == TC_KIND_CERTIFICATE)
            return (int)i;
    return -1;
}

/* Puts the certificate of the message or statement at `arg` in place of the edited message's. */
static int take_certificate(lua_State *L, int arg, struct tc_edit *e, struct tc_edit_source *source)
{
    *source = read_source(L, arg);
    const int own = find_certificate(&e->m);
    const int other = source->index > 0 ? (int)source->index : find_certificate(source->m);
    if (own <= 0)
        return tc_edit_refuse(e, "the message carries no certificate");
    if (other < 0 || source->m->statements[other].kind != TC_KIND_CERTIFICATE)
        return tc_edit_refuse(e, "the other message carries no certificate");
    source->index = (uint32_t)other;
    return tc_edit_replace(e, (uint32_t)own, source, 1);
}

/* m:with_certificate(other) */
static int message_with_certificate(lua_State *L)
{
    tc_script_use(L, TC_USE_SIGN);
    struct tc_edit_source source;
    struct tc_edit e;
    int rc = tc_lua_edit_open(L, 1, &e);
    const uint16_t signer = rc == 0 ? e.m.statements[0].signer : TC_NODE_NONE;
    if (rc == 0)
        rc = take_certificate(L, 2, &e, &source);
    return renew_and_close(L, &e, signer, "with_certificate", rc != 0 ? rc : tc_edit_commit(&e));
}

/* ---- second proposals ---- */

/* m:block() */
static int message_block(lua_State *L)
{
    struct tc_edit e;
    int rc = tc_lua_edit_open(L, 1, &e);
    if (rc == 0)
        rc = editor_of(&e)->open_block ? editor_of(&e)->open_block(&e) : refuse_part(&e);
    return tc_lua_edit_close(L, &e, "block", rc);
}

/* m:with_block(other) */
static int message_with_block(lua_State *L)
{
    struct tc_edit e;
    const struct tc_message *source = read_source(L, 2).m;
    int rc = tc_lua_edit_open(L, 1, &e);
    tc_sandbox_charge(L, source->frame.len / 8);
    if (rc == 0)
        rc = editor_of(&e)->set_block ? editor_of(&e)->set_block(&e, source) : refuse_part(&e);
    return tc_lua_edit_close(L, &e, "with_block", rc);
}

int tc_lua_extend(lua_State *L, int arg)
{
    const bool is_genesis = lua_type(L, arg) == LUA_TSTRING && strcmp(lua_tostring(L, arg), "genesis") == 0;
    struct tc_edit_source source = {NULL, 0};
    struct tc_edit e;
    if (!is_genesis && !luaL_testudata(L, arg, TC_META_MESSAGE))
        return luaL_error(L, "extends: expected a message or \"genesis\", found %s", tc_lua_found(L, arg));
    int rc = tc_lua_edit_open(L, 1, &e);
    const struct tc_editor *editor = editor_of(&e);
    if (rc != 0 || !editor->extend || e.m.statements[0].kind != TC_KIND_PROPOSE)
        return tc_lua_refuse(L, "it is no proposal of a block with a parent");
    if (!is_genesis)
        rc = take_certificate(L, arg, &e, &source);
    if (rc == 0)
        rc = editor->extend(&e, source);
    return tc_lua_edit_close(L, &e, "perturb", rc != 0 ? rc : tc_edit_commit(&e));
}

void tc_lua_remember_requests(lua_State *L, const struct tc_message *m)
{
    const struct tc_editor *editor = tc_script_of(L)->protocol->editor;
    if (!editor || !editor->set_requests || m->statement_count < 2 || m->statements[0].kind != TC_KIND_PROPOSE ||
        (m->statements[1].kind != TC_KIND_REQUEST && m->statements[m->statement_count - 1].kind != TC_KIND_REQUEST))
        return;
    tc_lua_push_copy(L, m);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &requests_key);
}

bool tc_lua_push_refilled(lua_State *L)
{
    struct tc_edit e;
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &requests_key) == LUA_TNIL || tc_lua_edit_open(L, 1, &e) != 0)
        return false;
    const struct tc_value before = e.m.statements[0].value;
    const struct tc_editor *editor = editor_of(&e);
    if (e.m.statements[0].kind != TC_KIND_PROPOSE || editor->set_requests(&e, read_whole(L, lua_gettop(L))) != 0 ||
        tc_edit_commit(&e) != 0 || editor->renew(&e) != 0 || tc_edit_commit(&e) != 0 ||
        tc_digest_same(before.bytes, e.m.statements[0].value.bytes))
        return false;
    tc_lua_push_copy(L, &e.m);
    return true;
}

void tc_api_edit_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"spoil", message_spoil},
                                       {"certificates", message_certificates},
                                       {"with_signers", message_with_signers},
                                       {"with_statements", message_with_statements},
                                       {"with_certificate", message_with_certificate},
                                       {"block", message_block},
                                       {"with_block", message_with_block},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}
