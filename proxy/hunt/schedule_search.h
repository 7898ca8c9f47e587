/* The search by schedules, which works in every world that can attack. The library's folder `hunt` draws and performs
 * the faults, and hands them over as data (schedule.h).
 *
 *   schedule_search.c    in the parent: chooses the jobs, and takes their results in the order of the runs
 *   schedule_examine.c   in the parent: which runs of a finding to shrink, and which result to keep
 *   schedule_job.c       in a worker: surveys, runs, shrinks, stores */
#ifndef TC_HUNT_SCHEDULE_SEARCH_H
#define TC_HUNT_SCHEDULE_SEARCH_H

#include "parent.h"
#include "schedule.h"
#include "shrink.h"

/* ---- schedule_job.c ---- */

#define TC_HUNT_SCRATCH "scratch" /* in the hunt's directory while it runs */
#define TC_JOB_SETTINGS 3         /* surveys with faults */

enum tc_job_kind {
    TC_JOB_SURVEY, /* with the seed of run 0; it lists the types and fields sent, and what each strategy lacks */
    TC_JOB_RUN,    /* run `index`; it varies `faults` if there are some */
    TC_JOB_SHRINK, /* removes from `faults` what the finding does not need in run `index`, and tries other seeds */
    TC_JOB_STORE,  /* writes attack.lua and the run directory of the shrunk run into `dir` */
    TC_JOB_LIVE    /* runs attack.lua of `dir` live, with the seed of run `index` */
};

/* When attacks begin, as the run without faults suggests. */
struct tc_job_start {
    uint32_t before_ds; /* tenths of a second after the first decision; 0: not known yet */
    bool may_be_first;  /* some begin before it */
};

/* In memory that the parent shares with one worker. */
struct tc_schedule_job {
    enum tc_job_kind kind;
    uint64_t index;
    uint32_t group;                    /* not of SURVEY and RUN: its place in the result */
    struct tc_outcome_finding finding; /* what is looked for; SHRINK replaces it by that of the shrunk run */
    struct tc_packed faults;           /* SHRINK replaces them */
    struct tc_packed effective;        /* SHRINK: those of them that had an effect */
    struct tc_job_start start;
    uint32_t setting;      /* SURVEY: of lua/hunt/sweep.lua; 0: no faults */
    struct tc_packed sent; /* SURVEY, RUN: the types of message that surveys have listed */
    uint32_t known_count;
    char known[TC_HUNT_GROUPS_MAX]
              [96]; /* SHRINK: other rules of the oracle that have an attack: it ends if it comes to one */
    char dir[800];
    /* results */
    struct tc_error error;           /* of the last run that could not begin or end */
    uint64_t took_ns;                /* real time */
    uint32_t runs, hits;             /* that were made; of these with the finding */
    bool is_repeated, is_minimal;    /* SHRINK: the finding came again; no further fault can be removed */
    uint32_t others, others_of;      /* SHRINK */
    struct tc_nodeset traitors;      /* SHRINK */
    uint32_t stored;                 /* STORE: the runs with a directory, which `hits` is of */
    char command[TC_SHELL_LINE_MAX]; /* STORE: the line that repeats the run */
    uint32_t choices;                /* STORE of the scenario's own attack: its decisions; 0: they were not shrunk */
    struct tc_hunt_shrunk shrunk;    /* likewise; without `left_out` */
    struct tc_run_outcome outcome;   /* of the last run */
};

/* Does a struct tc_schedule_job in a worker. The worker's number names its scratch directory. */
void tc_schedule_job_do(struct tc_hunt *hunt, uint32_t worker, void *shared);

/* Writes attack.lua into the job's `dir`, and the line that runs it into its `command`; or sets its error. */
void tc_schedule_job_write_attack(struct tc_hunt *hunt, struct tc_schedule_job *job);

/* ---- schedule_examine.c ---- */

#define TC_FINDING_RUNS 4 /* that are kept to be shrunk; the last place is for one without a traitor */

/* A run with a finding. */
struct tc_finding_run {
    uint64_t index;
    bool has_traitor;
    struct tc_outcome_finding finding;
    json_t *faults, *effective; /* an examination holds a reference to each */
};

/* The examination of the group with the same place in the result. */
struct tc_examination {
    struct tc_finding_run runs[TC_FINDING_RUNS];
    uint32_t run_count, shrunk_count;
    struct tc_finding_run best; /* shrunk; valid if `has_best` */
    bool has_best, is_busy, must_store;
    uint32_t moved_to;     /* 1 + the group that one of its runs belonged to after shrinking; 0: none */
    uint32_t live_started; /* runs */
};

struct tc_examiner {
    struct tc_hunt *hunt;
    struct tc_examination of[TC_HUNT_GROUPS_MAX];
    struct tc_job_start start;
    uint32_t honest_runs; /* in which faults took effect, and no replica was a traitor */
};

/* Continues with the groups that the result has already. Free the examiner in every case. Errors of tc_schedule_read.
 */
int tc_examiner_init(struct tc_examiner *examiner, struct tc_hunt *hunt, struct tc_schedule_reader *reader,
                     struct tc_error *err);
void tc_examiner_free(struct tc_examiner *examiner);
/* Records the findings of run `index`, and keeps the run if it may be shrunk. `handed` is the table of its schedule,
 * whose lists have passed tc_schedule_check; NULL: it has none. */
void tc_examiner_add(struct tc_examiner *examiner, uint64_t index, const struct tc_run_outcome *outcome,
                     const json_t *handed);
/* Fills in the next job to shrink or store a finding. `may_improve`: also if it has been shrunk. False: there is none.
 */
bool tc_examiner_next(struct tc_examiner *examiner, bool may_improve, struct tc_schedule_job *job);
/* The same for live runs. */
bool tc_examiner_next_live(struct tc_examiner *examiner, struct tc_schedule_job *job);
/* Takes the result of one of these jobs. */
void tc_examiner_take(struct tc_examiner *examiner, const struct tc_schedule_job *job);
/* Writes the attacks that were not stored as they are, and merges groups that turned out to be others. Call it last. */
void tc_examiner_finish(struct tc_examiner *examiner);

#endif
