/* --set and --vary for a cluster that is a directory of homes, and so has no file whose keys they could set. */
#ifndef TC_DIRECTORY_OVERRIDES_H
#define TC_DIRECTORY_OVERRIDES_H

#include "scenario.h"

/* Applies links.* and powers to the cluster that was read from the directory `path`. TC_EUSAGE: a wrong value, an n
 * that is not the directory's, or another key of a cluster. Other errors as tc_sandbox_open. */
int tc_directory_overrides_apply(const char *lua_dir, const char *path, struct tc_cluster_spec *spec,
                                 struct tc_error *err);

#endif
