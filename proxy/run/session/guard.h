/* Turns a crash or an endless loop in the step of a simulated replica into a return. One thread at a time can use it.
 *
 * A crash is SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT or a finding of UndefinedBehaviorSanitizer. A step is
 * endless once it has used a second of the thread's own processor time, times the scale, so a busy machine does not
 * matter. After the first such step in a process, 30 ms suffice: shrinking repeats the loop many times.
 *
 * AddressSanitizer cannot continue after a report. The process then ends as usual, after a line that names the run. */
#ifndef TC_SESSION_GUARD_H
#define TC_SESSION_GUARD_H

#include "reference/replica/instance.h"

extern const struct tc_step_guard tc_session_guard;

/* Keeps the guard's signal handlers and timer installed until the release, which saves each simulation in between some
 * twenty system calls. Calls may nest. Meanwhile the simulations must run in this thread of this process. */
void tc_session_guard_hold(void);
void tc_session_guard_release(void);

/* Sets the seed that this line names. */
void tc_session_guard_seed(uint64_t seed);

/* ---- guard_place.c ---- */

/* Describes a stack, "on_vote (reference/pbft/replica_agreement.c:227), called from …": by addr2line if that is
 * installed and the program has symbols, else by addresses in the program's file. `frames` are addresses of
 * instructions, the innermost first. The text is valid until the next call. */
const char *tc_session_describe_stack(void *const *frames, size_t count);

#endif
