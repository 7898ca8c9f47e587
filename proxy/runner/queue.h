/* The one queue of all tests. It decides which batch starts next, and in which order sources take the outcomes. It does
 * no I/O, and gets the time as an argument.
 *
 * Batches start by their rank. Those that need more than a core come last, so that no core waits for them. Triage goes
 * ahead of the others on half of the jobs and for a fifth of the time, and without limit in a budget's last fifth. */
#ifndef TC_RUNNER_QUEUE_H
#define TC_RUNNER_QUEUE_H

#include "proxy/base/types.h"

#include <sys/queue.h>

#define TC_QUEUE_JOBS_MAX     256
#define TC_QUEUE_TRIAGE_SHARE 5 /* triage gets one part in so many of the time */

/* What a batch needs of the machine. */
enum tc_batch_need {
    TC_BATCH_NEEDS_CORE,   /* a simulated or virtual run */
    TC_BATCH_NEEDS_CALM,   /* a live run that mostly waits: three for each job, and only beside their like */
    TC_BATCH_NEEDS_MACHINE /* nothing runs beside it */
};

/* A limit of real time, within that of its parent. Its clock runs from the start of its first batch. */
struct tc_budget {
    struct tc_budget *parent; /* NULL: none */
    uint64_t limit_ns;        /* 0: no limit */
    uint64_t earlier_ns;      /* spent before the command was resumed */
    uint64_t began_ns;
    bool has_begun;
};

struct tc_queue_entry;

/* Batches with outcomes that are taken in the order in which the batches were added. Initialise with {0}. */
struct tc_series {
    struct tc_queue_entry *_last;
};

/* Set the members without an underscore, and zero the others. The entry stays in place until it is taken. */
struct tc_queue_entry {
    struct tc_budget *budget;
    struct tc_series *series; /* NULL: it is taken as soon as it has ended */
    enum tc_batch_need need;
    int64_t rank; /* the lowest starts first, and equal ones in the order in which they were added */
    bool is_triage;

    enum { TC_ENTRY_HELD, TC_ENTRY_WAITING, TC_ENTRY_RUNNING, TC_ENTRY_ENDED } _state;
    bool _has_predecessor;
    struct tc_queue_entry *_successor;
    uint64_t _began_ns;
    TAILQ_ENTRY(tc_queue_entry) _link;
};

TAILQ_HEAD(tc_queue_list, tc_queue_entry);

/* It must not be moved after tc_test_queue_init. */
struct tc_test_queue {
    uint32_t jobs; /* 1 to TC_QUEUE_JOBS_MAX */
    uint32_t running, running_triage;
    enum tc_batch_need running_need;
    uint64_t searched_ns, triaged_ns; /* sums of the times of the batches that have ended */
    struct tc_queue_list waiting, waiting_triage, ended;
};

void tc_test_queue_init(struct tc_test_queue *queue, uint32_t jobs);
/* Gives the entry its place in its series. It is then *held*: it can end without a job, or be submitted for one. */
void tc_test_queue_add(struct tc_queue_entry *entry);
/* Lets a held entry wait for a job. */
void tc_test_queue_submit(struct tc_test_queue *queue, struct tc_queue_entry *entry);
/* The entry to start now, which then counts as running. NULL: none waits, or it must wait on. */
struct tc_queue_entry *tc_test_queue_start(struct tc_test_queue *queue, uint64_t now_ns);
/* Ends a held, waiting or running entry. */
void tc_test_queue_end(struct tc_test_queue *queue, struct tc_queue_entry *entry, uint64_t now_ns);
/* Removes an entry that has ended and is the first of its series. NULL: there is none. */
struct tc_queue_entry *tc_test_queue_take(struct tc_test_queue *queue);

uint64_t tc_budget_spent_ns(const struct tc_budget *budget, uint64_t now_ns);
/* The least that is left of the budget and its parents. TC_NEVER_NS: none has a limit. */
uint64_t tc_budget_left_ns(const struct tc_budget *budget, uint64_t now_ns);

#endif
