/* The search by trials: simulated runs under a strategy of injectors/adversary, or under the scenario's attack. A run
 * depends only on the hunt's seed and on its number. The runs are dealt out to as many series as the hunt has jobs, and
 * result->next[] has the next run of each.
 *
 *   trial_search.c    in the parent: hands out the series, and records what they find
 *   trial_job.c       in a worker: continues a series
 *   trial_examine.c   in the parent, after the search: confirms, shrinks, attributes and stores each finding */
#ifndef TC_HUNT_TRIAL_SEARCH_H
#define TC_HUNT_TRIAL_SEARCH_H

#include "oracles/judge/causes.h"
#include "parent.h"
#include "shrink.h"

/* A job makes the runs next, next + step, … until one is violated or fails, or until the limit or the deadline. */
struct tc_trial_job {
    uint32_t series;
    uint64_t next, step;    /* the worker advances `next`, but not past a run that fails */
    _Atomic uint64_t limit; /* the parent may lower it while the job runs */
    uint64_t deadline_ns;   /* by tc_loop_clock_ns */
    /* results */
    struct tc_hunt_sum sums[TC_HUNT_STRATEGIES_MAX];
    uint64_t failed_runs;    /* that ended without a verdict */
    char failure[512];       /* the reason of the first */
    struct tc_greedy greedy; /* all that the worker has measured */
    struct tc_error error;
    /* If the last run was violated: its oracles as a bit set by tc_oracle_at, and its findings. */
    uint64_t violated;
    struct tc_outcome_finding findings[TC_CAUSES_MAX];
    uint32_t finding_count;
    /* The first waived finding of each identity in all its runs, with the number of that run. */
    struct tc_outcome_finding waived[TC_CAUSES_MAX];
    uint64_t waived_in[TC_CAUSES_MAX];
    uint32_t waived_count;
};

struct tc_trial_search {
    struct tc_trial_job *running[TC_HUNT_JOBS_MAX];  /* in the parent, by series; NULL: it has no job at present */
    uint32_t round_count;                            /* in the parent: rounds of the greedy search that are recorded */
    struct tc_trial *trials[TC_HUNT_STRATEGIES_MAX]; /* in a worker, which keeps them for all its jobs */
};

/* ---- trial_job.c ---- */

/* Does a struct tc_trial_job in a worker. */
void tc_trial_job_do(struct tc_hunt *hunt, uint32_t worker, void *shared);

/* The index that the run's strategy receives: the number of its earlier runs. For the strategy performance it encodes
 * the actions chosen by the greedy search, which must have measured them before (see tc_hunt_measure). */
uint64_t tc_hunt_index(const struct tc_hunt_request *request, uint64_t index);
/* Opens a trial for runs of this strategy. Errors of tc_trial_new. */
int tc_hunt_open_trial(const struct tc_hunt_request *request, uint32_t strategy, struct tc_trial **out,
                       struct tc_error *err);
/* Measures one more action, in a trial of the run's strategy, if the run's index depends on it. 1: measured, call
 * again; 0: nothing is left to measure. Errors of tc_trial_run. */
int tc_hunt_measure(const struct tc_hunt_request *request, uint64_t index, struct tc_trial *trial,
                    struct tc_error *err);

/* ---- trial_examine.c ---- */

/* Examines group `at` of the result: repeats its first run, records the decisions, and writes
 * DIR/found/N-RULE/decisions.jsonl. Unless `brief`, also confirms, shrinks and attributes the violation, and writes
 * shrunk.jsonl and the run directories of both. Errors of tc_trial_run and tc_run. */
int tc_hunt_examine(const struct tc_hunt_request *request, struct tc_hunt_result *result, uint32_t at, bool brief,
                    struct tc_error *err);

#endif
