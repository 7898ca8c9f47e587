/* The search by schedules, which works in every world that can attack. The library's folder `hunt` draws and performs
 * the faults, and hands them over as data (schedule.h).
 *
 *   schedule_search.c    in the parent: chooses the jobs, within the budget
 *   schedule_survey.c    in the parent: the first runs, which show how the cluster behaves
 *   schedule_runs.c      in the parent: hands runs to jobs, and takes their results in the order of the runs
 *   schedule_examine.c   in the parent: which runs of a finding to shrink, and which result to keep
 *   schedule_job.c       in a worker: surveys, runs, shrinks, stores
 *
 * A run is one schedule. In virtual time a cluster performs several runs in one life, which is one call of tc_run. */
#ifndef TC_HUNT_SCHEDULE_SEARCH_H
#define TC_HUNT_SCHEDULE_SEARCH_H

#include "parent.h"
#include "schedule.h"
#include "schedule_queue.h"
#include "shrink.h"

/* ---- schedule_job.c ---- */

#define TC_HUNT_SCRATCH        "scratch"              /* in the hunt's directory while it runs */
#define TC_JOB_SETTINGS        4                      /* surveys with faults */
#define TC_JOB_MET_MAX         8                      /* other findings that shrinking one run keeps */
#define TC_SCHEDULE_RUN_MAX_NS UINT64_C(600000000000) /* real time of any run */

enum tc_job_kind {
    TC_JOB_SURVEY, /* with the seed of run 0; it lists the types and fields sent, and what each strategy lacks */
    TC_JOB_RUN,    /* one life: run `index`, and further runs of `offer` */
    TC_JOB_SHRINK, /* removes from `faults` what the finding does not need in run `index`, and tries other seeds */
    TC_JOB_STORE,  /* writes attack.lua and the run directory of the shrunk run into `dir` */
    TC_JOB_LIVE    /* runs attack.lua of `dir` live, with the seed of run `index` */
};

/* When attacks begin, as the run without faults suggests. */
struct tc_job_start {
    uint32_t before_ds; /* tenths of a second after the first decision; 0: not known yet */
    uint32_t pace_ms;   /* the longest wait for a decision; if it is not 0, most attacks need no warm-up */
    uint32_t survey_ms; /* the length of that run, on its own clock; 0: not known */
    bool may_be_first;  /* some begin before it */
};

/* A finding that shrinking met while it looked for another one. */
struct tc_job_met {
    struct tc_outcome_finding finding;
    struct tc_packed faults;
    uint32_t fault_count;
    uint64_t seeded_by;
    struct tc_nodeset traitors;
};

/* In memory that the parent shares with one worker. */
struct tc_schedule_job {
    enum tc_job_kind kind;
    uint64_t index;
    uint64_t seeded_by;            /* the cluster has the seed and start of this run; SHRINK may choose another */
    uint64_t limit_ns;             /* RUN, SHRINK: the real time after which it begins nothing new; TC_NEVER_NS: none */
    bool is_limit_final;           /* SHRINK: storing its result must also fit into the limit */
    struct tc_queue_offer offer;   /* RUN */
    struct tc_packed drawn, pairs; /* RUN: `runs` and `had` of lua/hunt/life.lua */
    uint32_t group;                /* not of SURVEY and RUN: its place in the result */
    struct tc_outcome_finding finding; /* what is looked for; SHRINK replaces it by that of the shrunk run */
    struct tc_packed faults;           /* SHRINK replaces them */
    struct tc_packed effective;        /* SHRINK: those of their last part that had an effect */
    struct tc_job_start start;
    uint32_t setting;      /* SURVEY: of lua/hunt/survey.lua; 0: no faults */
    struct tc_packed sent; /* SURVEY, RUN: the types of message that surveys have listed */
    char dir[800];
    /* results */
    struct tc_error error;        /* of the last run that could not begin or end */
    uint64_t took_ns;             /* real time */
    uint32_t runs, hits;          /* that were made; of these with the finding */
    bool is_repeated, is_minimal; /* SHRINK: the finding came again; no further fault can be removed */
    bool is_cause_known;          /* SHRINK: the faults have no traitor, or were tried without one */
    uint32_t others, others_of;   /* SHRINK */
    struct tc_nodeset traitors;   /* SHRINK */
    uint32_t met_count;           /* SHRINK */
    struct tc_job_met met[TC_JOB_MET_MAX];
    uint32_t stored;                 /* STORE: the runs with a directory, which `hits` is of */
    char command[TC_SHELL_LINE_MAX]; /* STORE: the line that repeats the run */
    uint32_t choices;                /* STORE of the scenario's own attack: its decisions; 0: they were not shrunk */
    struct tc_hunt_shrunk shrunk;    /* likewise; without `left_out` */
    struct tc_run_outcome outcome;   /* of the last run */
};

/* Whether clusters of this hunt perform several runs. */
bool tc_schedule_has_lives(const struct tc_hunt_request *request);
/* Whether run `index` can be one of several in a life. */
bool tc_schedule_shares_life(const struct tc_hunt_request *request, const struct tc_job_start *start, uint64_t index);

/* Does a struct tc_schedule_job in a worker. The worker's number names its scratch directory. */
void tc_schedule_job_do(struct tc_hunt *hunt, uint32_t worker, void *shared);

/* Writes attack.lua into the job's `dir`, and the line that runs it into its `command`; or sets its error. */
void tc_schedule_job_write_attack(struct tc_hunt *hunt, struct tc_schedule_job *job);

/* ---- schedule_examine.c ---- */

#define TC_FINDING_RUNS 4 /* that are kept to be shrunk; the last place is for one without a traitor */

/* A run with a finding. */
struct tc_finding_run {
    uint64_t index, seeded_by;
    struct tc_nodeset traitors;
    struct tc_outcome_finding finding;
    json_t *faults, *effective; /* an examination holds a reference to each */
};

/* The examination of the group with the same place in the result. */
struct tc_examination {
    struct tc_finding_run runs[TC_FINDING_RUNS];
    uint32_t run_count, shrunk_count;
    struct tc_finding_run best; /* shrunk; valid if `has_best` */
    bool has_best, is_busy, must_store, is_storing;
    uint32_t live_started; /* runs */
    uint64_t duration_ns;  /* of the stored run, on its own clock; 0: not known */
};

struct tc_examiner {
    struct tc_hunt *hunt;
    struct tc_examination of[TC_HUNT_GROUPS_MAX];
    /* Findings that shrinking met. They become groups only at the end, unless the search has found them by then, so the
     * groups of the search do not depend on when shrinking ends. */
    struct tc_finding_run met[TC_HUNT_GROUPS_MAX];
    uint32_t met_count;
    struct tc_job_start start;
    uint32_t honest_runs; /* in which faults took effect, and no replica was a traitor */
};

/* Continues with the groups that the result has already. Free the examiner in every case. Errors of tc_schedule_read.
 */
int tc_examiner_init(struct tc_examiner *examiner, struct tc_hunt *hunt, struct tc_schedule_reader *reader,
                     struct tc_error *err);
void tc_examiner_free(struct tc_examiner *examiner);

/* A run that has ended. Its lists are NULL, or have passed tc_schedule_check. */
struct tc_examiner_run {
    uint64_t index, life; /* `life`: the run with which its cluster started */
    const struct tc_run_outcome *outcome;
    json_t *faults;    /* of its life, up to its own */
    json_t *effective; /* its own faults that had an effect, as a fresh cluster needs them */
};

/* Each includes those before it. */
enum tc_examining {
    TC_EXAMINE_STORE, /* store what has been shrunk */
    TC_EXAMINE_NEW,   /* shrink a finding that has no shrunk run */
    TC_EXAMINE_AGAIN  /* look for a better attack than a finding has */
};

/* Records the findings of the run, and keeps it if it may be shrunk. A new finding gets its attack.lua at once. */
void tc_examiner_add(struct tc_examiner *examiner, const struct tc_examiner_run *ended);
/* The number of findings that are still to be shrunk for the first time, or to be stored. */
uint32_t tc_examiner_count_waiting(const struct tc_examiner *examiner);
/* The real time for the live runs that are due, with so many at once. Only as many count as fit into `most_ns`. */
uint64_t tc_examiner_live_ns(const struct tc_examiner *examiner, uint32_t jobs, uint64_t most_ns);
/* Fills in the next job to shrink or store a finding. False: there is none. */
bool tc_examiner_next(struct tc_examiner *examiner, enum tc_examining examining, struct tc_schedule_job *job);
/* The same for a live run that can end within `left_ns`. Live runs that cannot are given up. */
bool tc_examiner_next_live(struct tc_examiner *examiner, uint64_t left_ns, struct tc_schedule_job *job);
/* Takes the result of one of these jobs. `is_cut`: an interrupt or the budget has stopped it. */
void tc_examiner_take(struct tc_examiner *examiner, const struct tc_schedule_job *job, bool is_cut);
/* Adds the findings that only shrinking met, and writes the attacks that were not stored as they are. Call it last. */
void tc_examiner_finish(struct tc_examiner *examiner);

#endif
