/* A source decides what to try, and starts no process. It adds *batches* to the queue, and takes their outcomes. All
 * that it knows is its *spec*, a JSON object that a command makes of its options and files, and those outcomes.
 *
 * The ledger keeps each outcome. To resume a command, or to merge its shards, the runner plays the source again, and
 * answers each batch from the ledger. A source therefore has no code for either, if it keeps these rules:
 *
 *   - It reads no file of the user's and no clock. What needs them is done by the command, or by a batch.
 *   - Its batches and its result do not depend on the order in which outcomes arrive. A series fixes that order.
 *   - A batch depends only on earlier ones of its own track, and on those that every shard makes.
 *   - Words have "NAME=…" in place of a secret value. The worker puts the value back. */
#ifndef TC_RUNNER_SOURCE_H
#define TC_RUNNER_SOURCE_H

#include "job.h"

#include "proxy/runner/queue.h"

/* A source at work. */
struct tc_campaign {
    const json_t *spec;
    const char *dir;              /* for its files; it exists */
    void *state;                  /* the source's own; zeroed at first */
    uint32_t jobs, shard, shards; /* a merge has the number of its shards */
    bool is_merge;
    bool is_partial;      /* other shards make a part of the tests, so it must neither record a map nor mark a fix */
    bool follows_finding; /* as in its batch */

    /* The source may set these for the line of progress. */
    char progress[128];   /* in place of the numbers of tests */
    uint64_t later_tests; /* that it plans, but has not added */
    bool fills_budget;    /* it goes on until its budget ends */
};

struct tc_test_source {
    const char *name; /* as the member `source` of a spec has it */
    size_t state_size;
    /* Called at first, and again whenever the source has taken all its batches. It either adds batches and returns
     * NULL, or ends the source by returning its result. It is also called after a stop, when each new batch ends at
     * once. To end without a result, call tc_campaign_fail. */
    json_t *(*advance)(struct tc_campaign *campaign);
    void (*release)(struct tc_campaign *campaign); /* frees what the state holds; may be NULL */
    /* Makes one outcome (proxy/runner/sources/outcome.h) of its result in `dir`. NULL: its result has outcomes. */
    json_t *(*reduce)(const json_t *result, const char *dir);
};

enum tc_batch_state {
    TC_BATCH_DONE,
    TC_BATCH_CUT,      /* it was stopped, and its outcome lacks `is_final`. A resumed command makes it again */
    TC_BATCH_FAILED,   /* it returned an error, died, or passed its time limit */
    TC_BATCH_NOT_RUN,  /* because of a stop, an interrupt or the budget, or because no merged shard has made it */
    TC_BATCH_ELSEWHERE /* another shard makes it: leave its tests out of the result, and end its track */
};

/* All members are borrowed until the function that takes it returns. That function may change the outcome. */
struct tc_batch_end {
    enum tc_batch_state state;
    void *owner;
    json_t *tests;
    json_t *outcome;                     /* NULL unless it is DONE or CUT. Of a nested source: its result */
    const struct tc_test_source *source; /* of a nested source; may be NULL like `spec` */
    const json_t *spec;                  /* of a nested source; NULL: the batch is none, or its command has a mistake */
    const char *dir;                     /* the outcome's `dir`, or else the directory of the source that made it */
    struct tc_error error;               /* why it FAILED or was NOT_RUN */
    double seconds, processor_seconds;
    double ended_s; /* when its work ended, as tc_campaign_get_seconds gave it. Only for the result */
};

typedef void tc_take_fn(struct tc_campaign *campaign, const struct tc_batch_end *end);

/* Tests that share a worker, or a nested source. Set `name`, `tests`, `take`, and one of `work`, `source` and
 * `is_command`. The runner copies the texts, and takes over the references. */
struct tc_test_batch {
    const char *name; /* stable, and unique in its source */
    json_t *tests;    /* plain data. The ledger answers only a batch with the same name and tests */
    json_t *hints;    /* what may differ between shards or starts without making it another batch; or NULL */
    tc_work_fn *work;
    const struct tc_test_source *source; /* nested; `tests` is its spec, which is not compared */
    bool is_command;                     /* nested; `tests` are words, of which a worker makes the spec */
    tc_take_fn *take;                    /* is called exactly once, and never from within tc_campaign_add */
    void *owner;
    struct tc_series *series;
    size_t size;       /* for the progress: its tests, and those of the batches that take its rest; 0: one */
    uint64_t limit_ns; /* of real time, since its start or its last heartbeat; 0: none */
    bool is_closing;   /* it is short, and saves what was found. So no stop, interrupt or budget prevents it */
    bool is_recalled;  /* only the ledger can answer it; otherwise it is NOT_RUN */
    bool shows_output; /* what its worker prints appears on the terminal: at once if it needs the machine */

    /* Of a nested source. Without `dir` it gets OUT/FOLDER/TIME-SEED if its spec has `folder`, else its parent's. */
    const char *dir;
    bool is_dir_made;     /* by an earlier batch, so its files stay */
    bool follows_finding; /* its parent has a new finding already */
    json_t *withheld;     /* the secret values, by the words that stand for them; NULL: as its parent */

    /* A nested source hands these on to its batches. It adds its rank to theirs. */
    enum tc_batch_need need;
    int64_t rank;
    bool is_triage;
    bool is_quiet;      /* its findings are not shown as they come, since its parent judges them */
    bool is_everywhere; /* each shard that comes to it makes it, as it does a survey or the triage of its findings */
    const char *track;  /* batches of one track go to one shard; NULL: its name, or for a nested source no common one */
    uint64_t turn;      /* moves it on by so many shards, which deals a row of batches out evenly */
};

void tc_campaign_add(struct tc_campaign *campaign, const struct tc_test_batch *batch);
/* Stops the batches of this source and of nested ones, also those that are added later. `why` is a clause. */
void tc_campaign_stop(struct tc_campaign *campaign, const char *why);
/* Stops only the present batches that have this function to take them. */
void tc_campaign_cancel(struct tc_campaign *campaign, tc_take_fn *take, const char *why);
/* Like tc_campaign_stop for the whole command, for example because a running cluster is spoiled. */
void tc_campaign_stop_all(struct tc_campaign *campaign, const char *why);
/* Stops the source. If it then ends without a result, it has FAILED with the first such error. */
void tc_campaign_fail(struct tc_campaign *campaign, const struct tc_error *err);

/* Why the source was stopped, by a call above, an interrupt or the end of a budget. NULL: it goes on. */
const char *tc_campaign_get_stop(const struct tc_campaign *campaign);
bool tc_campaign_is_interrupted(const struct tc_campaign *campaign);
/* In a merge, which shard is missing or has not ended. NULL: none. A result with this text must not pass. */
const char *tc_campaign_get_lost(const struct tc_campaign *campaign);
/* The real time since its first batch started, including that before a resumption. Only for the result. */
double tc_campaign_get_seconds(const struct tc_campaign *campaign);
/* Prints "found     HEADLINE" at once, unless a finding with this id was printed or the command is quiet. */
void tc_campaign_show_found(struct tc_campaign *campaign, const char *id, const char *headline);

#endif
