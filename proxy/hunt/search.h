/* The hunt by schedules, which works in every world that can attack (README.md). A schedule is a list of faults, each
 * one line of Lua; the library's folder `hunt` draws and performs them, and the code here handles them as text.
 *
 *   search.c    the parent: hands out jobs, and takes their results in the order of the runs
 *   finding.c   the parent's record of each violation: which runs to shrink, and which result to keep
 *   workers.c   the worker processes
 *   job.c       a worker's jobs
 *   schedule.c  the text of schedules
 *   corpus.c    the schedules that reached new states
 *   recording.c shrinks decisions, where the attack is no schedule */
#ifndef TC_HUNT_SEARCH_H
#define TC_HUNT_SEARCH_H

#include "hunt.h"
#include "proxy/run/outcome.h"

/* ---- schedule.c ---- */

#define TC_FAULTS_SIZE sizeof(((struct tc_hunt_group *)0)->faults)

/* Lines of the form `{ "kind", … },`, each with a line feed. */
struct tc_schedule {
    char text[TC_FAULTS_SIZE];
};

/* Takes the faults from a run's note or a file; other lines are ignored, and so are faults beyond the size.
 * `is_effective`: only those that had an effect. */
void tc_schedule_read(const char *text, bool is_effective, struct tc_schedule *out);
uint32_t tc_schedule_count(const struct tc_schedule *schedule);
/* Removes the fault with this number, from 0. */
void tc_schedule_remove(struct tc_schedule *schedule, uint32_t number);
/* Removes the faults that name a traitor. False: there was none. */
bool tc_schedule_remove_traitors(struct tc_schedule *schedule);
/* Makes a traitor's loss, delay or copy of a message one of its links: `from` for `by`. False: the fault is another. */
bool tc_schedule_blame_link(struct tc_schedule *schedule, uint32_t number);
/* Removes `key = value` from a fault. False: it has no such key. */
bool tc_schedule_remove_key(struct tc_schedule *schedule, uint32_t number, const char *key);
/* Adds the text of a file with these faults to `out`. `entries`: further lines of its table, or "". */
void tc_schedule_write(const struct tc_schedule *schedule, const char *name, const char *summary, const char *entries,
                       struct tc_buf *out);

/* ---- corpus.c ---- */

struct tc_corpus;

/* Reads the directory, which is made if it does not exist; NULL: nothing is read or kept, and states are only counted.
 * Files that are no entries are ignored. TC_EUSAGE, TC_EIO: it cannot be made or read; TC_EMEMORY. */
int tc_corpus_open(const char *dir, struct tc_corpus **out, struct tc_error *err);
void tc_corpus_free(struct tc_corpus *corpus);
/* Counts the states of a run. If one is new and `faults` is neither NULL nor empty, keeps these, for the runs from
 * `usable_from` on, which never decreases. A full corpus keeps no more. TC_EIO, TC_EMEMORY. */
int tc_corpus_add(struct tc_corpus *corpus, const struct tc_reach *reach, const struct tc_schedule *faults,
                  uint64_t usable_from, struct tc_error *err);
/* An entry for run `index` to vary, chosen by `seed`; NULL: there is none. */
const struct tc_schedule *tc_corpus_pick(const struct tc_corpus *corpus, uint64_t index, uint64_t seed);
uint64_t tc_corpus_states(const struct tc_corpus *corpus);
uint64_t tc_corpus_size(const struct tc_corpus *corpus);

/* ---- recording.c ---- */

/* The strategy in the header of a shrunk recording: a replay then follows its decisions, and not the attack. */
#define TC_HUNT_RECORDED "script"

/* The finding with the oracle and cause of `wanted`, in any circumstances; if its oracle is "", the first one that is
 * not unprovoked, else the first. NULL: there is none. */
const struct tc_outcome_finding *tc_hunt_find_again(const struct tc_run_outcome *outcome,
                                                    const struct tc_outcome_finding *wanted);

/* As tc_hunt_shrink, for a request that replays a tape in virtual time. `finding`, as `wanted` above, is replaced by
 * that of the shrunk run. *runs is counted up. Errors of tc_run;
 * TC_EMEMORY, TC_EINTERRUPTED. */
int tc_hunt_shrink_recording(const struct tc_run_request *run, struct tc_outcome_finding *finding, uint32_t *runs,
                             struct tc_hunt_shrunk *out, struct tc_error *err);

/* ---- job.c ---- */

#define TC_HUNT_SCRATCH  "scratch" /* in the hunt's directory while it runs */
#define TC_JOB_SETTINGS  3         /* surveys with faults */
#define TC_JOB_SENT_SIZE ((size_t)(1 + TC_JOB_SETTINGS) * 8192)

enum tc_job_kind {
    TC_JOB_SURVEY, /* with the seed of run 0; its note lists the types and fields sent, and what each strategy lacks */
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
struct tc_job {
    enum tc_job_kind kind;
    uint64_t index;
    uint32_t group;                    /* not of SURVEY and RUN: its place in the result */
    struct tc_outcome_finding finding; /* what is looked for; SHRINK replaces it by that of the shrunk run */
    struct tc_schedule faults;         /* SHRINK replaces them */
    struct tc_schedule effective;      /* SHRINK: those of them that had an effect */
    struct tc_job_start start;
    uint32_t setting;            /* SURVEY: of lua/hunt/sweep.lua; 0: no faults */
    char sent[TC_JOB_SENT_SIZE]; /* SURVEY, RUN: what surveys have listed, as a list of Lua without its braces */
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

/* Does the job in a worker, whose number names its scratch directory. */
void tc_job_do(const struct tc_hunt_request *request, uint32_t worker, struct tc_job *job);

/* Writes attack.lua into `dir`, and the line that runs it into `command`. TC_EIO, TC_EMEMORY, and errors of the
 * request's `prepare`. */
int tc_job_write_attack(const struct tc_hunt_request *request, struct tc_job *job, bool is_named, struct tc_error *err);

/* ---- workers.c ---- */

struct tc_workers;

/* Workers are started when they are first needed. TC_EMEMORY. */
int tc_workers_open(const struct tc_hunt_request *request, struct tc_workers **out, struct tc_error *err);
/* Interrupts the jobs that are left, and waits for the workers. */
void tc_workers_free(struct tc_workers *pool);
/* A zeroed job of an idle worker, to be filled in and started; NULL: `limit` workers are busy. */
struct tc_job *tc_workers_take(struct tc_workers *pool, uint32_t limit);
/* TC_EIO: its worker cannot be started. */
int tc_workers_start(struct tc_workers *pool, struct tc_job *job, struct tc_error *err);
/* Sets the real time after which a run is interrupted; 0, or more than ten minutes: ten minutes. */
void tc_workers_limit(struct tc_workers *pool, uint64_t run_ns);
/* Waits up to 200 ms for a job to end; it is valid until the next tc_workers_take. A job whose worker died or took too
 * long has an error. NULL: none has ended. */
const struct tc_job *tc_workers_wait(struct tc_workers *pool);
uint32_t tc_workers_busy(const struct tc_workers *pool);

/* ---- finding.c ---- */

#define TC_FINDING_RUNS 4 /* that are kept to be shrunk; the last place is for one without a traitor */

/* A run with a finding. */
struct tc_finding_run {
    uint64_t index;
    bool has_traitor;
    struct tc_outcome_finding finding;
    struct tc_schedule faults, effective;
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

struct tc_findings {
    const struct tc_hunt_request *request;
    struct tc_hunt_result *result;
    struct tc_examination of[TC_HUNT_GROUPS_MAX];
    struct tc_outcome_finding unprovoked[TC_OUTCOME_FINDINGS_MAX]; /* of the run without faults */
    uint32_t unprovoked_count;
    struct tc_job_start start;
    uint32_t honest_runs; /* in which faults took effect, and no replica was a traitor */
};

/* Continues with the groups that the result has already. */
void tc_findings_init(struct tc_findings *findings, const struct tc_hunt_request *request,
                      struct tc_hunt_result *result);
/* Whether the run has a finding that needs a fault. */
bool tc_findings_has_provoked(const struct tc_findings *findings, const struct tc_run_outcome *outcome);
/* Counts the findings of run `index`, which ended `seconds` after the hunt began. */
void tc_findings_add(struct tc_findings *findings, uint64_t index, const struct tc_run_outcome *outcome,
                     double seconds);
/* Fills in the next job to shrink or store a finding. `may_improve`: also if it has been shrunk. False: there is none.
 */
bool tc_findings_next(struct tc_findings *findings, bool may_improve, struct tc_job *job);
/* The same for live runs. */
bool tc_findings_next_live(struct tc_findings *findings, struct tc_job *job);
/* Takes the result of one of these jobs. */
void tc_findings_take(struct tc_findings *findings, const struct tc_job *job);
/* Writes the attacks that were not stored as they are, and merges groups that turned out to be others. Call it last. */
void tc_findings_finish(struct tc_findings *findings);

/* ---- search.c ---- */

/* As tc_hunt, which has installed the handlers of signals; sets result->seconds. Also the errors of a run without
 * faults, and of tc_corpus_open. */
int tc_hunt_search(const struct tc_hunt_request *request, struct tc_hunt_result *result, struct tc_error *err);

#endif
