/* The one rule by which every command gets its exit code:
 *
 *   A command exits with 0 only if all that it set out to check has held, or is named in a file of the user's. A
 *   violation that no file names exits with 1. What stayed open, died or could not be tried exits with 3.
 *
 * A command divides its work into *parts*, such as the claims of a run, the questions of a probe, the runs of a hunt or
 * the cases of a gate, and counts how they ended. What does not apply to the described protocol is no part. */
#ifndef TC_RUNNER_VERDICT_H
#define TC_RUNNER_VERDICT_H

#include "proxy/base/types.h"

/* How a part can end, the lightest first. The columns are the exit code, and whether a file of the user's can excuse
 * the part by naming it. */
#define TC_PART_STATUSES(X)                                                                                            \
    X(HELD, 0, false)                                                                                                  \
    X(UNAVAILABLE, 77, false) /* its world does not work on this machine */                                            \
    X(UNTESTED, 3, true)      /* it could not be tried, or something else ended it first */                            \
    X(STALE, 3, false)        /* a file expects a violation that did not occur */                                      \
    X(OPEN, 3, true)          /* it was tried, but has no verdict */                                                   \
    X(MISSED, 2, true)        /* a threshold */                                                                        \
    X(ERROR, 70, false)                                                                                                \
    X(VIOLATED, 1, true)                                                                                               \
    X(INTERRUPTED, 130, false)

#define TC_PART_ENUM(ident, exit_code, can_be_named) TC_PART_##ident,
enum tc_part_status { TC_PART_STATUSES(TC_PART_ENUM) TC_PART_STATUS_COUNT };

/* The numbers of parts with each status. Initialise with {0}. */
struct tc_parts {
    uint64_t unnamed[TC_PART_STATUS_COUNT];
    uint64_t named[TC_PART_STATUS_COUNT]; /* by a known finding, a waiver, a quarantine or a line of `untested` */
    int error_exit;                       /* the exit code of the first error; 0: that of TC_PART_ERROR */
};

void tc_parts_add(struct tc_parts *parts, enum tc_part_status status, bool is_named, uint64_t count);
/* Adds a part that an error ended. `exit_code` is that of tc_error_exit; a verdict's code counts as 70. */
void tc_parts_add_error(struct tc_parts *parts, int exit_code);

/* Adds a part that is a command of its own, and has ended with this exit code. */
void tc_parts_add_exit(struct tc_parts *parts, int exit_code);

/* The heaviest status that is not excused. If there is none, but no part was checked to its end, it is TC_PART_OPEN,
 * since nothing has been shown. */
enum tc_part_status tc_parts_judge(const struct tc_parts *parts);
/* The exit code of that status. */
int tc_parts_exit_code(const struct tc_parts *parts);

#endif
