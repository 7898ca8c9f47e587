/* The families that a protocol file names in `judged`: oracles and measures that are written in Lua. They run in the
 * file's sandbox, since its words may be functions, and never see an attack. read.lua checks them. */
#ifndef TC_FAMILY_H
#define TC_FAMILY_H

#include "lua/host/api/internal.h"
#include "oracles/facts/oracle.h"

/* The file that owns the families. `enter` and `leave` stand around each call of a handler. */
struct tc_family_owner {
    struct tc_script *script;
    void *self;
    void (*enter)(void *self, const struct tc_protocol_env *env);
    void (*leave)(void *self);
};

struct tc_families;

/* Reads the entry `judged` of the table on top of the owner's sandbox, which stays. *out is NULL if there is none.
 * TC_EUSAGE: file, line and mistake; TC_ESCRIPT, TC_ELIMIT, TC_EMEMORY. */
int tc_families_open(const struct tc_family_owner *owner, struct tc_families **out, struct tc_error *err);

/* Safe on NULL. Judges that use them must have been freed. */
void tc_families_free(struct tc_families *families);

/* For tc_protocol.own_oracles and .words. Valid as long as the families and the sandbox. */
const struct tc_own_oracles *tc_families_oracles(const struct tc_families *families);
const char *tc_families_words(const struct tc_families *families);

/* The text of 'turncoat help NAME' for a family of the library, which the caller frees. The sandbox has the functions
 * of protocol files. TC_ENOT_FOUND; other errors as above. */
int tc_family_help(struct tc_sandbox *box, const char *name, char **text, struct tc_error *err);

#endif
