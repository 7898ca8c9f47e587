/* The identities of the findings that --known names. They are set once, before the command begins.
 *
 * A command reports a known finding like any other, with the same exit code, but does not examine it, and goes on past
 * it. Only a gate decides that such a finding fails nothing. */
#ifndef TC_KNOWN_H
#define TC_KNOWN_H

#include "proxy/base/error.h"

/* Adds the identities of a file that has one on each line. Errors as tc_out_read. */
int tc_known_read(const char *path, struct tc_error *err);
/* The value of --known, which is borrowed; NULL: it was not given. */
void tc_known_set_path(const char *path);
const char *tc_known_path(void);
void tc_known_add(const char *id);
bool tc_known_has(const char *id);
/* The identities as the keys of an object, which is borrowed; NULL: there are none. */
struct json_t *tc_known_get_all(void);
void tc_known_reset(void);

#endif
