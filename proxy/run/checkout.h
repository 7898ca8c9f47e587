/* Fits a recording to the user's checkout and shell. A recording has the absolute paths and the environment of the
 * machine that made it. 'turncoat help repeat' has the rules. */
#ifndef TC_RUN_CHECKOUT_H
#define TC_RUN_CHECKOUT_H

#include "run.h"

#include <limits.h>

struct tc_checkout {
    char folder[PATH_MAX]; /* of the recording; absolute */
    /* The absolute path of the cluster file, as it was recorded and as it is used. Without a cluster file, it is that
     * of the user's scenario or attack. Both are "" if the recording names no such file. */
    char then[PATH_MAX], now[PATH_MAX];
};

/* Rewrites the paths in `decisions`, which were read from the file `recording`. `cluster`: the user's choice of the
 * cluster file; NULL: it is searched for. TC_EUSAGE: there is no such cluster file, or a path is too long. */
int tc_checkout_relocate(const char *recording, const char *cluster, const char *lua_dir,
                         struct tc_decisions *decisions, struct tc_checkout *out, struct tc_error *err);

bool tc_checkout_has_moved(const struct tc_checkout *checkout);

/* For a recording from another checkout or machine: makes up to two silent runs with the recorded environment. 1
 * if one repeats `recorded`; request->variables is then that environment, in static memory. Else 0, or TC_EINTERRUPTED.
 */
int tc_checkout_restore_environment(const struct tc_checkout *checkout, const struct tc_virtual *recorded,
                                    struct tc_run_request *request);

#endif
