/* What campaign.c, which serves the sources, shares with runner.c, which drives the workers. */
#ifndef TC_RUNNER_PARTS_H
#define TC_RUNNER_PARTS_H

#include "pool.h"
#include "runner.h"

#include <limits.h>

struct tc_runner_campaign;

/* What workers have done since the command was started or resumed. */
struct tc_progress {
    uint64_t tests, batches;
    double seconds; /* real, of all jobs */
};

/* A batch from tc_campaign_add until it is taken. */
struct tc_runner_batch {
    struct tc_queue_entry entry;       /* first, so that the queue's pointers are those of batches */
    struct tc_test_batch given;        /* with what it inherits. It owns `name`, `track` and `dir` */
    struct tc_runner_campaign *parent; /* NULL: it is the command itself */
    struct tc_runner_campaign *nested; /* NULL: it is none, or has not been opened */
    char *key;                         /* in the ledger */
    char *dir;                         /* for `end` */
    json_t *spec;                      /* of a nested source, once it is known */
    struct tc_batch_end end;
    struct tc_buf printed;
    bool is_planned;                  /* its tests count in the progress */
    LIST_ENTRY(tc_runner_batch) link; /* among those of its parent */
};

struct tc_runner_campaign {
    struct tc_campaign campaign; /* first, likewise */
    struct tc_runner *runner;
    struct tc_runner_batch *batch; /* that it is */
    const struct tc_test_source *source;
    struct tc_budget budget;
    LIST_HEAD(tc_runner_batches, tc_runner_batch) batches; /* that it has not taken */
    struct tc_progress progress;                           /* without nested sources */
    uint64_t open_tests;                                   /* likewise */
    struct tc_error failure;
    char stop[TC_ERROR_TEXT_MAX]; /* "": it was not stopped itself */
};

struct tc_runner {
    const struct tc_runner_request *request;
    struct tc_test_queue queue;
    struct tc_workers *workers; /* NULL in a merge */
    struct tc_runner_batch *root;
    json_t *shown; /* as keys: the ids of the findings that were printed */
    struct tc_progress progress;
    bool is_interrupted;
};

/* Adds a batch to a campaign, or makes the root if that is NULL. NULL: out of memory. */
struct tc_runner_batch *tc_runner_add(struct tc_runner *runner, struct tc_runner_campaign *parent,
                                      const struct tc_test_batch *given);
/* Ends a batch that the queue has started, and writes its line of the ledger. */
void tc_runner_end_work(struct tc_runner *runner, struct tc_runner_batch *batch, struct tc_worker_end *ended);
/* Hands the ended batches to their sources. Returns true once the root has ended. */
bool tc_runner_deliver(struct tc_runner *runner);
/* Stops each campaign at or below this one that has spent its budget. Returns the time until the next one has. */
uint64_t tc_runner_check_budgets(struct tc_runner_campaign *campaign, uint64_t now_ns);
void tc_runner_free_batch(struct tc_runner_batch *batch);

/* ---- progress.c ---- */

/* The batch waits for a worker of this shard. */
void tc_progress_plan(struct tc_runner_batch *batch);
/* Hands an ended batch to its source, and counts its tests. */
void tc_progress_take(struct tc_runner_batch *batch);
/* Shows the tests done and planned, and the time left: as a bar on a terminal, and else as a line. */
void tc_progress_show(const struct tc_runner *runner);

#endif
