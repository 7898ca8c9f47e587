/* The state of the search by schedules in the parent process, for the three files that share it. */
#ifndef TC_HUNT_SCHEDULE_STATE_H
#define TC_HUNT_SCHEDULE_STATE_H

#include "corpus.h"
#include "schedule_search.h"

#define TC_SEARCH_PAIRS_MAX 2048 /* of a kind of fault and an event, as lua/hunt/pairs.lua numbers them */

/* A run that has ended. */
struct tc_search_run {
    uint64_t took_ns;               /* real time */
    uint64_t life;                  /* the run with which its cluster started */
    json_t *handed;                 /* its table, with lists that passed tc_schedule_check; NULL: it has none */
    json_t *history;                /* if it has a finding: the faults of its whole life, which repeat the finding */
    struct tc_error error, refusal; /* why it could not begin or end; why its table cannot be kept */
    struct tc_run_outcome outcome;  /* of this run alone; only the last run of a life has its types and rules */
};

struct tc_search {
    const struct tc_hunt_request *request;
    struct tc_hunt_result *result;
    struct tc_hunt *hunt;
    struct tc_corpus *corpus;
    struct tc_examiner examiner;
    struct tc_queue queue;
    json_t *sent;                                       /* the types of message that surveys have listed */
    uint64_t unlisted;                                  /* types and fields that they had to leave out */
    struct tc_search_run *surveys[1 + TC_JOB_SETTINGS]; /* by their setting; NULL: it has not ended */
    uint32_t survey_count, surveys_wanted;              /* that were started; that the present stage is to start */
    uint32_t examining;                                 /* jobs */
    uint64_t searched_ns, examined_ns;                  /* sums of the jobs' times */
    uint64_t pair_count;
    uint64_t pairs[TC_SEARCH_PAIRS_MAX]; /* 1 + the first run that had each; 0: none */
};

/* ---- schedule_survey.c ---- */

/* Makes the run without faults, and for swarm the surveys of recoveries. Errors of a cluster that does not run, of
 * tc_hunt_do_jobs and of tc_corpus_add; TC_EMEMORY. */
int tc_search_survey(struct tc_search *s, struct tc_error *err);

/* ---- schedule_runs.c ---- */

/* Copies a text that is only shown. If it is too long, it ends with an ellipsis after a whole character. */
void tc_search_abridge(char *to, size_t size, const char *text);

/* The job, with the error of a worker that has failed. */
const struct tc_schedule_job *tc_search_settle_job(const struct tc_hunt_ended *ended);

/* The run that was attack number `turn`, from 0, of the job's life. NULL: out of memory. */
struct tc_search_run *tc_search_read_run(const struct tc_schedule_job *job, uint32_t turn);
void tc_search_free_run(void *run); /* safe on NULL */

/* Whether the run has a finding that does not occur without faults. */
bool tc_search_has_provoked(const struct tc_search *s, const struct tc_run_outcome *outcome);

/* Fills in a job for the next runs. 1: it has; 0: there are none at present. TC_EMEMORY, TC_ELIMIT. */
int tc_search_fill_runs(struct tc_search *s, struct tc_schedule_job *job, struct tc_error *err);

/* Hands the runs of a job to the queue. `is_cut`: an interrupt or the budget has ended the job, so its last run counts
 * only with a finding. TC_EMEMORY. */
int tc_search_end_runs(struct tc_search *s, const struct tc_schedule_job *job, bool is_cut, struct tc_error *err);

/* Counts the runs that have ended, in the order of their numbers. Errors of tc_corpus_add. */
int tc_search_take_runs(struct tc_search *s, struct tc_error *err);

/* At the end, also counts those that have ended while an earlier one still waits. The result lists them, so that a
 * resumed hunt makes exactly the others. Errors of tc_corpus_add. */
int tc_search_take_rest(struct tc_search *s, struct tc_error *err);

/* Brings the states, the size of the corpus and the plot in the result up to date. */
void tc_search_count_states(struct tc_search *s);

#endif
