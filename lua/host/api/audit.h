/* The audit keeps a user's script from passing by accident. It finds a `run` that has not got to its end, faults and
 * checks that were never executed, and arguments that are read but not declared. */
#ifndef TC_API_AUDIT_H
#define TC_API_AUDIT_H

#include "lua/host/sandbox/sandbox.h"

/* Call it once the arguments are set. It leaves script->audit NULL for probes, schedules, and the library's scripts
 * without steps. The other functions accept such a script. TC_ELIMIT: the script has no memory left. */
int tc_audit_open(struct tc_script *script, struct tc_error *err);

/* Call it after each handler. When the attack ends, it adds the table "unexecuted" to the plan, and may leave the
 * checks "assertions" and "arguments" open. It reports again if a later handler changes that. Errors as
 * tc_sandbox_call. */
int tc_audit_report(struct tc_script *script, struct tc_error *err);

/* The reason for a failed c:check, followed by its place and the event that is being handled. Returns `why`, or `text`,
 * which has `size` bytes and at least 300. */
const char *tc_audit_explain_failure(lua_State *L, const char *why, char *text, size_t size);

#endif
