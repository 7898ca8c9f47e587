/* Methods of messages that read inner signatures, and make one wrong while those around it stay valid. */
#include "internal.h"

#include "injectors/ledger.h"
#include <string.h>

#define SIGNING_STEPS 5000

void tc_lua_push_inner_names(lua_State *L, const struct tc_message_row *row)
{
    lua_createtable(L, row->inner_count, 0);
    for (int i = 0; i < row->inner_count; i++) {
        lua_pushstring(L, row->inner_names[i]);
        lua_rawseti(L, -2, i + 1);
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

/* Begins an edit of the message at 1, and reads the signature whose name is at 2. */
static int open_inner(lua_State *L, struct tc_edit *e, uint32_t *index, struct tc_slice *signature)
{
    const char *name = luaL_checkstring(L, 2);
    tc_sandbox_charge(L, SIGNING_STEPS);
    const int rc = tc_lua_edit_open(L, 1, e);
    if (rc != 0)
        return rc;
    const struct tc_message_row *row = &e->protocol->rows[e->m.statements[0].type];
    for (*index = 0; *index < row->inner_count; ++*index)
        if (strcmp(row->inner_names[*index], name) == 0)
            return e->protocol->editor->get_inner(e, *index, signature);
    return tc_edit_refuse(e, "the message has no inner signature of that name");
}

/* m:signature(name) */
static int message_signature(lua_State *L)
{
    struct tc_slice signature = {NULL, 0};
    struct tc_edit e;
    uint32_t index = 0;
    const int rc = open_inner(L, &e, &index, &signature);
    if (rc != 0)
        return tc_lua_edit_close(L, &e, "signature", rc);
    lua_pushlstring(L, (const char *)signature.data, signature.len);
    return 1;
}

int tc_lua_verify_inner(lua_State *L)
{
    struct tc_slice signature;
    struct tc_edit e;
    uint32_t index = 0;
    int rc = open_inner(L, &e, &index, &signature);
    if (rc == 0)
        rc = e.protocol->editor->verify_inner(&e, index);
    lua_pushboolean(L, rc == 0);
    if (rc != 0)
        lua_pushstring(L, e.why ? e.why : tc_error_text(rc));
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

/* Stores the signature, and renews those around it. */
static int replace_inner(lua_State *L, struct tc_edit *e, uint32_t index, struct tc_slice signature)
{
    const struct tc_message before = e->m;
    const uint16_t signer = before.statements[0].signer;
    int rc = record_signer(L, e, signer);
    if (rc == 0)
        rc = tc_edit_open(e, before.frame);
    if (rc == 0)
        rc = e->protocol->editor->set_inner(e, index, signature);
    if (rc == 0)
        rc = tc_edit_commit(e);
    return rc != 0 ? rc : e->protocol->editor->sign_around(e, &before, signer);
}

/* m:with_signature(name, bytes) */
static int message_with_signature(lua_State *L)
{
    struct tc_slice present, signature;
    struct tc_edit e;
    uint32_t index = 0;
    signature.data = (const uint8_t *)luaL_checklstring(L, 3, &signature.len);
    const int rc = open_inner(L, &e, &index, &present);
    return tc_lua_edit_close(L, &e, "with_signature", rc != 0 ? rc : replace_inner(L, &e, index, signature));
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
    struct tc_slice signature = {NULL, 0};
    struct tc_edit e;
    uint32_t index = 0;
    int rc = open_inner(L, &e, &index, &signature);
    if (rc == 0)
        rc = make_flawed(L, &e, index, flaw, &signature);
    return tc_lua_edit_close(L, &e, "spoil", rc != 0 ? rc : replace_inner(L, &e, index, signature));
}

void tc_api_inner_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"signatures", message_signatures},
                                       {"signature", message_signature},
                                       {"with_signature", message_with_signature},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}
