/* What alter.c shares with the methods for inner signatures. */
#ifndef TC_API_ALTER_H
#define TC_API_ALTER_H

#include "internal.h"

/* Signs the traitors' statements that a committed change has broken, from the innermost to the message itself. A
 * signature that differs from that in `before`, or cannot be made, stays. Afterwards only e->m.frame is current. */
void tc_lua_sign_again(lua_State *L, struct tc_edit *e, const struct tc_message *before);

/* An edit in which the editor's members for inner signatures work on statement `index` of `m`. It shares the fields of
 * `m`, and must not be committed. */
struct tc_edit tc_lua_select_statement(const struct tc_edit *e, const struct tc_message *m, uint32_t index);

#endif
