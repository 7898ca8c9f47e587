/* Methods of messages that read inner signatures, and make one wrong while those around it stay valid. */
#include "alter.h"

#include "injectors/ledger.h"
#include "proxy/base/words.h"

#include <string.h>

#define SIGNING_STEPS 5000

void tc_lua_push_inner_names(lua_State *L, const struct tc_message_row *row)
{
    lua_createtable(L, row->inner_count, 0);
    for (uint32_t i = 0; i < row->inner_count; i++) {
        if (TC_FIND_WORD(row->inner_names, i, row->inner_names[i]) >= 0)
            continue;
        lua_pushstring(L, row->inner_names[i]);
        lua_rawseti(L, -2, luaL_len(L, -2) + 1);
    }
}

/* m:signatures() */
static int message_signatures(lua_State *L)
{
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    if (handle->statement < m->statement_count)
        tc_lua_push_inner_names(L, &tc_script_of(L)->protocol->rows[m->statements[handle->statement].type]);
    else
        lua_newtable(L);
    return 1;
}

/* An inner signature of a message, or of a statement that it carries. */
struct target {
    struct tc_edit whole, part;
    uint32_t statement, index;
    struct tc_slice signature;
};

/* Begins an edit of the message at 1, and reads the signature that argument 2 names. */
static int open_inner(lua_State *L, int place_arg, struct target *t)
{
    const char *name = luaL_checkstring(L, 2);
    const lua_Integer place = luaL_optinteger(L, place_arg, 1);
    tc_sandbox_charge(L, SIGNING_STEPS);
    *t = (struct target){0};
    const int rc = tc_lua_edit_open(L, 1, &t->whole);
    t->part = t->whole;
    if (rc != 0)
        return rc;
    luaL_argcheck(L, place >= 1 && place <= t->whole.m.statement_count, place_arg, "expected an index in m.statements");
    t->statement = (uint32_t)place - 1;
    t->part = tc_lua_select_statement(&t->whole, &t->whole.m, t->statement);
    return tc_edit_find_inner(&t->part, name, &t->index, &t->signature);
}

/* m:signature(name [, place]) */
static int message_signature(lua_State *L)
{
    struct target t;
    const int rc = open_inner(L, 3, &t);
    if (rc != 0)
        return tc_lua_edit_close(L, &t.part, "signature", rc);
    lua_pushlstring(L, (const char *)t.signature.data, t.signature.len);
    return 1;
}

int tc_lua_verify_inner(lua_State *L)
{
    struct target t;
    int rc = open_inner(L, 3, &t);
    if (rc == 0)
        rc = t.part.protocol->editor->verify_inner(&t.part, t.index);
    lua_pushboolean(L, rc == 0);
    if (rc != 0)
        lua_pushstring(L, t.part.why ? t.part.why : tc_error_text(rc));
    return rc == 0 ? 1 : 2;
}

static int record_signer(lua_State *L, struct tc_edit *e, uint16_t node)
{
    struct tc_ledger *ledger = tc_script_of(L)->ledger;
    struct tc_error err = {0};
    return ledger && node < TC_NODES_MAX && tc_ledger_sign(ledger, node, &err) == 0
               ? 0
               : tc_edit_refuse(e, "the signer is no traitor");
}

/* Signs a changed carried statement and its carriers. */
static int sign_carriers(lua_State *L, struct tc_edit *e, const struct tc_message *before, uint32_t statement)
{
    const struct tc_protocol *protocol = e->protocol;
    if (e->m.frame.len == before->frame.len && memcmp(e->m.frame.data, before->frame.data, e->m.frame.len) == 0)
        return tc_edit_refuse(e, "nothing changed: for a statement that stands in bytes, use m:with_statements");
    tc_lua_sign_again(L, e, before);
    const int rc = tc_edit_open(e, e->m.frame);
    for (uint32_t at = statement; rc == 0 && at < before->statement_count; at = before->statements[at].parent)
        if (at >= e->m.statement_count || (protocol->verify(protocol, e->env, &before->statements[at]) == 0 &&
                                           protocol->verify(protocol, e->env, &e->m.statements[at]) != 0))
            return tc_edit_refuse(e, "a signature that turncoat cannot renew covers the statement");
    return rc;
}

/* Stores t->signature, and renews the signatures around it. */
static int replace_inner(lua_State *L, struct target *t)
{
    struct tc_edit *e = &t->whole;
    const struct tc_message before = e->m;
    const uint16_t signer = before.statements[t->statement].signer;
    int rc = record_signer(L, e, signer);
    if (rc == 0)
        rc = tc_edit_open(e, before.frame);
    if (rc != 0 || e->m.statement_count != before.statement_count)
        return rc != 0 ? rc : TC_EMALFORMED;
    t->part = tc_lua_select_statement(e, &e->m, t->statement);
    rc = e->protocol->editor->set_inner(&t->part, t->index, t->signature);
    e->why = t->part.why;
    if (rc == 0)
        rc = tc_edit_commit(e);
    if (rc != 0)
        return rc;
    return t->statement > 0 ? sign_carriers(L, e, &before, t->statement)
                            : e->protocol->editor->sign_around(e, &before, signer);
}

/* Pushes the message with t->signature, or the failure `rc` of t->part. */
static int close_inner(lua_State *L, struct target *t, const char *what, int rc)
{
    return rc != 0 ? tc_lua_edit_close(L, &t->part, what, rc)
                   : tc_lua_edit_close(L, &t->whole, what, replace_inner(L, t));
}

/* m:with_signature(name, bytes [, place]) */
static int message_with_signature(lua_State *L)
{
    struct tc_slice signature;
    struct target t;
    signature.data = (const uint8_t *)luaL_checklstring(L, 3, &signature.len);
    const int rc = open_inner(L, 4, &t);
    t.signature = signature;
    return close_inner(L, &t, "with_signature", rc);
}

enum flaw { GARBLED, EMPTY, SHORT, STRANGER, OTHER_BYTES, OTHER_TRAITOR };

static int make_flawed(lua_State *L, struct tc_edit *e, uint32_t index, enum flaw flaw, struct tc_slice *signature)
{
    const uint16_t signer = e->m.statements[0].signer;
    if (flaw >= STRANGER) {
        const uint16_t node = flaw == STRANGER ? TC_NODE_NONE : flaw == OTHER_BYTES ? signer : tc_lua_node(L, 3);
        if (flaw == OTHER_TRAITOR && node == signer)
            return tc_edit_refuse(e, "that traitor is the signer of the message");
        const int rc = flaw == STRANGER ? 0 : record_signer(L, e, node);
        return rc != 0 ? rc : e->protocol->editor->make_inner(e, index, node, flaw == OTHER_BYTES, signature);
    }
    if (signature->len == 0)
        return tc_edit_refuse(e, "that inner signature is empty");
    if (flaw == GARBLED)
        *signature = tc_edit_spoiled(e, *signature);
    else
        signature->len = flaw == SHORT ? signature->len - 1 : 0;
    return signature->data ? 0 : TC_ELIMIT;
}

int tc_lua_spoil_inner(lua_State *L)
{
    static const char *const flaws[] = {"garbled", "empty", "short", "stranger", "other bytes", NULL};
    const enum flaw flaw = lua_isinteger(L, 3) ? OTHER_TRAITOR : (enum flaw)luaL_checkoption(L, 3, "garbled", flaws);
    struct target t;
    const int rc = open_inner(L, 4, &t);
    return close_inner(L, &t, "spoil", rc != 0 ? rc : make_flawed(L, &t.part, t.index, flaw, &t.signature));
}

void tc_api_inner_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"signatures", message_signatures},
                                       {"signature", message_signature},
                                       {"with_signature", message_with_signature},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}
