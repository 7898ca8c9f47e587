/* Dates the gets of a key-value store by the writes whose values they returned: for the oracle consistency, and for the
 * metrics of staleness. It reads the lines of reference clients or a described protocol's history, and keeps the
 * operations until the end of the run (history.h). Pure.
 *
 * Writes are taken to be linearizable, so one precedes another if it returned before the other was called. Nothing else
 * is assumed of their order. If several writes have a get's value, the one that excuses most counts, so all figures are
 * lower bounds. The first value of a key that no write explains is its initial value. */
#ifndef TC_READS_H
#define TC_READS_H

#include "histogram.h"
#include "history.h"
#include "proxy/protocol/protocol.h"

/* An answered get. The pointers are valid until the log is changed or freed. */
struct tc_dated_read {
    const struct tc_history_operation *get;
    const struct tc_history_operation *write;   /* that it returned; NULL: none */
    const struct tc_history_operation *initial; /* no write explains it, and this get had another such value; or NULL */
    const struct tc_history_operation *earlier; /* its client wrote or read a newer value by this operation; or NULL */
    uint64_t missed;                            /* newer writes that had returned when it was called */
    uint64_t stale_ns; /* from the first of these returns to its call; TC_NEVER_NS: the clock's unit is not known */
};

struct tc_staleness {
    uint64_t reads, stale, missed_max;
    struct tc_histogram times; /* stale_ns of all reads; empty if the clock's unit is not known */
};

struct tc_read_log;

/* NULL if out of memory. Protocol and cluster must outlive it. Free is safe on NULL. */
struct tc_read_log *tc_read_log_new(const struct tc_protocol *protocol, const struct tc_cluster *cluster);
void tc_read_log_free(struct tc_read_log *log);

/* Takes TC_OBS_REQUESTED, TC_OBS_REPLIED and TC_OBS_HISTORY, and skips other observations. */
void tc_read_log_observe(struct tc_read_log *log, const struct tc_observation *observation);
const struct tc_history *tc_read_log_history(const struct tc_read_log *log);

/* Calls `visit` for each answered get, in the order of their returns. False: out of memory, and none was visited. */
bool tc_read_log_date(const struct tc_read_log *log, void (*visit)(void *self, const struct tc_dated_read *read),
                      void *self);

/* Adds all answered gets to *out. */
void tc_read_log_measure(const struct tc_read_log *log, struct tc_staleness *out);

#endif
