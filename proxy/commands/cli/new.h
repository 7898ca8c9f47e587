/* The templates of 'turncoat new', for other commands that write the same files. */
#ifndef TC_CLI_NEW_H
#define TC_CLI_NEW_H

#include "proxy/base/error.h"

/* Makes the text of the suite for a project's own cluster, from the library in `lua_dir`.
 *
 * `path`: where the caller will write it, for the command in its comment, such as "turncoat/suite.lua". `cluster`: the
 * cluster file, relative to the suite. `name`: the suite's, of lower-case letters, digits, - and _.
 *
 * The caller frees `*text`. TC_EUSAGE: the template is missing, or a path has a quote, a backslash or a control
 * character. TC_EMEMORY. */
int tc_new_suite_text(const char *lua_dir, const char *path, const char *cluster, const char *name, char **text,
                      struct tc_error *err);

#endif
