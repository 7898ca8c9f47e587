/* A job of the search by schedules while a worker does it, for schedule_job.c and schedule_shrink.c. */
#ifndef TC_HUNT_SCHEDULE_JOB_H
#define TC_HUNT_SCHEDULE_JOB_H

#include "schedule_search.h"

#define TC_JOB_TRIES 3 /* runs that may show a finding, where one run does not settle that */

struct tc_job_work {
    const struct tc_hunt_request *request;
    struct tc_schedule_job *job;
    json_t *faults;                                /* of the job; shrinking replaces them */
    char dir[700];                                 /* scratch */
    char summary[TC_CAUSE_MAX + TC_NAME_MAX + 64]; /* of the attack that is stored */
    uint64_t began_ns;                             /* real */
    uint64_t found_ns;                             /* real time of the latest run of shrinking that had the finding */
    uint32_t parts;                                /* of all schedules that shrinking has tried */
    uint32_t missed_seed; /* the first of the other seeds, from 1, with which the shrunk faults lack the finding */
    uint32_t second_seed; /* another seed that must have the finding at each step of shrinking; 0: none */
};

/* Runs these faults, or those that `draw` makes unless it is NULL; or the scenario's own attack. Sets the job's outcome
 * or error. */
void tc_job_run_faults(struct tc_job_work *w, const json_t *faults, const json_t *draw, uint64_t seed);

/* The job's finding in its last run, which is counted as a hit; NULL: it is not there. */
const struct tc_outcome_finding *tc_job_find_again(struct tc_schedule_job *job);

/* Does a TC_JOB_SHRINK. The faults that are left are in `w`. */
void tc_job_shrink(struct tc_job_work *w);

#endif
