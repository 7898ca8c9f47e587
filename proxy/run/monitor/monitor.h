/* --metrics and --on-finding (reference/manual/measure.md).
 *
 * A process of its own, the agent, answers scrapers and runs the command. The run passes readings and events to it
 * through shared memory, without a lock and without a system call. So neither can delay a message, and the run may be
 * in other namespaces or under the scheduler of virtual time. */
#ifndef TC_MONITOR_H
#define TC_MONITOR_H

#include "proxy/run/session/session.h"

struct tc_monitor;

/* Listens on `address` (PORT, which is on loopback, or HOST:PORT) and starts the agent; `command` is for sh -c. Either
 * may be NULL; with neither, *out is NULL, and the functions below then do nothing. It forks: call it before any thread
 * starts. TC_EUSAGE: the address is malformed, not local or in use, or the command is empty; TC_EIO, TC_EMEMORY. */
int tc_monitor_open(const char *address, const char *command, struct tc_monitor **out, struct tc_error *err);

/* "http://127.0.0.1:9464/metrics"; NULL if nothing is served. */
const char *tc_monitor_url(const struct tc_monitor *m);

/* Waits a bounded time for the remaining calls of the command, and ends the agent. In the process that opened it. */
void tc_monitor_close(struct tc_monitor *m);

/* ---- in the run, which may be a fork of that process ---- */

/* Follows a session that has begun. It and `dir`, the run directory, are borrowed until tc_monitor_end. TC_EMEMORY. */
int tc_monitor_begin(struct tc_monitor *m, struct tc_session *session, const char *dir, struct tc_error *err);

/* Call it for every observation, after judge and metrics have got it. m must not be NULL. */
void tc_monitor_observe(struct tc_monitor *m, const struct tc_observation *observation);

/* Sets what the detector of suspects says of a replica now: a reason and a sentence, or "" for both. They are copied.
 * Until the first call for a replica, nothing is served of it. */
void tc_monitor_set_suspicion(struct tc_monitor *m, uint16_t replica, const char *reason, const char *text);

/* Call it several times a second, also while nothing is observed. */
void tc_monitor_update(struct tc_monitor *m, uint64_t now_ns);

/* Call it before the session ends, and after its judge has finished, if it does. Safe without tc_monitor_begin. */
void tc_monitor_end(struct tc_monitor *m);

#endif
