/* The operations of outside clients (TC_OBS_HISTORY). Their lines arrive in any order between clients, so they are kept
 * until the end of the run and then ordered by the clients' own times. Bounded. Pure. */
#ifndef TC_HISTORY_H
#define TC_HISTORY_H

#include "table.h"

#define TC_HISTORY_MAX 200000 /* operations */

struct tc_history_operation {
    struct tc_history_entry entry; /* its call and its return together */
    uint64_t time_ns;              /* when its last line was read */
    uint16_t node;                 /* that printed it */
    char text[160];                /* its lines */
};

/* The call or the return of an operation. */
struct tc_history_moment {
    uint64_t at;
    uint32_t operation;
    bool ends;
};

struct tc_history {
    struct tc_history_operation *operations;
    uint32_t count, size;
    struct tc_table *clients, *read; /* read: the values that answers showed, with their keys */
    bool has_tests;      /* there is a delete or a swap: its answer depends on a value that it does not show */
    uint64_t dropped;    /* operations beyond the bound */
    uint64_t dropped_at; /* the earliest call of those */
    uint64_t unread;     /* lines that could not be read, and returns without a call */
    char why[200];       /* the first of them */
    bool is_late;        /* some calls are printed only when they return */
};

/* The struct starts zeroed. Without memory an operation is dropped. */
void tc_history_add(struct tc_history *history, const struct tc_observation *observation);
void tc_history_free(struct tc_history *history);

/* The calls and returns by their times; of equal ones the calls come first. An operation without an answer has only its
 * call. The caller frees the list. NULL: out of memory. */
struct tc_history_moment *tc_history_order(const struct tc_history *history, size_t *count);

/* Whether an operation without an answer may explain the answer of another. A put of a value that was never read does
 * not, and would only add to the orders that must be tried. */
bool tc_history_may_matter(const struct tc_history *history, const struct tc_history_entry *entry);

/* Whether an operation that is not in the history may explain this one's answer: one that was dropped, or one that was
 * in progress when the last line of its client was read. */
bool tc_history_may_lack(const struct tc_history *history, const struct tc_history_operation *operation);

#endif
