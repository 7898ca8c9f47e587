/* `turncoat gate`: makes the runs of a suite, each as a process `turncoat run …`, and collects their results. */
#ifndef TC_GATE_H
#define TC_GATE_H

#include "lua/host/config/suite.h"
#include "proxy/base/shell.h"
#include "proxy/base/words.h"
#include "proxy/commands/jobs/pool.h"
#include "result.h"

#define TC_GATE_REST "the rest of its walk" /* a part of a case */

struct tc_gate_findings;
struct tc_metrics;

struct tc_gate_request {
    const struct tc_suite *suite;
    const struct tc_suite_case *cases;
    uint32_t case_count;
    struct tc_quarantine *quarantine;  /* its entries are marked as used */
    struct tc_gate_findings *findings; /* see findings.h; the gate adds to them */
    const char *known;                 /* for --known of each run */
    const char *accept;                /* the command line to which --accept can be added */
    const char *program, *out_dir;
    const char *lua_dir;     /* for --lua-dir of each run; NULL: not given */
    const char *library;     /* the directory that the runs use, given or not */
    const char *bug;         /* for --bug of each run; NULL: none */
    const char *const *sets; /* for --set of a single finding's runs */
    size_t set_count;
    const char *date;    /* for --date of each run in a world that has_machines */
    uint64_t first_seed; /* of the cases that do not list theirs */
    uint64_t budget_ns;  /* 0: no limit */
    uint32_t jobs;       /* runs in virtual time that take place at once */
    bool intercepts;     /* all runs attack one cluster that runs already */
    bool keeps_files;    /* runs that pass keep all their files */
    bool quiet;          /* show no progress */
    bool terminal;       /* standard output is a terminal: progress is one line that changes */
    /* Comparisons with another build: compare.h. */
    const char *against;     /* its program; NULL: none */
    const char *baseline;    /* a directory with its runs; NULL: none */
    uint32_t first_compared; /* the cases from this one on only compare timings */
    uint32_t runs_compared;  /* of each build in such a case */
    uint32_t identical;      /* bit set of such cases, from the first: both programs are the same, so nothing runs */
};

/* Checks thresholds and quarantine, so that a mistake ends the gate before its first run. TC_EUSAGE with file and line:
 * a threshold that cannot be read, or an entry for anything but a metric or a comparison; TC_EMEMORY. */
int tc_gate_check(const struct tc_gate_request *request, struct tc_error *err);
/* Whether a threshold with this metric and condition could be read in a run of the protocol. TC_EUSAGE, TC_EMEMORY. */
int tc_gate_check_condition(const struct tc_protocol *protocol, const char *metric, const char *condition,
                            struct tc_error *err);

/* Plans and makes all runs, and judges them. The caller has set name, dir, command and started of `result`, and frees
 * it. Returns 0 whatever the verdict, also after an interrupt. TC_EMEMORY, TC_EIO: a run could not be started; the
 * result has the others. */
int tc_gate(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

/* ---- plan.c ---- */

/* Adds the cases and their runs to the result: those in virtual time first. TC_EMEMORY. */
int tc_gate_plan(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

/* ---- untested.c ---- */

/* The gaps of lua/host/config/gaps.h as a list of reports/result/result.h, which the caller releases. Both may be NULL.
 */
json_t *tc_gate_list_gaps(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec);
/* NULL: the name is "" or no attack, or its run will report why it does not load. Valid until the next call. */
const struct tc_script_info *tc_gate_describe_attack(const char *library, const char *name);
/* Adds the gaps of a case to result->untested, omits what cannot run, and sets `may_need_sign`. */
void tc_gate_find_untested(const struct tc_gate_request *request, uint32_t at, struct tc_gate_result *result);

/* ---- omissions.c ---- */

/* Records why a part of the case could not be tested. The part "" is all of it. */
void tc_gate_omit(struct tc_gate_case *c, const char *part, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Makes the run untested if it has shown that its attack does not fit the cluster. `dir` is its directory. */
void tc_gate_check_fit(const struct tc_gate_request *request, const char *dir, struct tc_gate_case *c,
                       struct tc_gate_run *run);
/* Omits the cases that known findings have ended, fills result->omissions, and makes each case inconclusive that has
 * an omission which the suite does not name. TC_EMEMORY. */
int tc_gate_judge_omissions(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

/* ---- maps.c ---- */

/* The file with the case's map of reactions, which may not exist yet. NULL: the case has none, or cannot check it in
 * its world. Borrowed. */
const char *tc_gate_get_map(const struct tc_suite_case *c);
/* Whether the case asks for the replicas' reactions, with or without a file. */
bool tc_gate_has_reactions(const struct tc_suite_case *c);
/* Whether the case compares them with those of the program of --against. A map's file comes first, since a commit
 * accepts a changed reaction by updating it. */
bool tc_gate_compares_reactions(const struct tc_gate_request *request, const struct tc_suite_case *c);
/* Adds an omission or a remark to `c` if there is a map that the case does not check. */
void tc_gate_remark_map(const struct tc_gate_request *request, const struct tc_suite_case *what,
                        struct tc_gate_case *c);

/* ---- replicas.c ---- */

/* The scenario and cluster as the case's runs will read them. NULL after an error; else valid until the next call. */
struct tc_scenario *tc_gate_load_scenario(const struct tc_gate_request *request, const struct tc_suite_case *c,
                                          struct tc_error *err);
/* Describes the replicas that a case runs, and how they are started. */
void tc_gate_describe_replicas(const struct tc_gate_request *request, const struct tc_suite_case *what, char *text,
                               size_t size);
/* The same for reference replicas or a model; `bug` may be "". */
void tc_gate_describe_own(const char *protocol, const char *bug, const char *world, char *text, size_t size);
/* Whether the case's runs must take place alone: they measure real time, or all keep their state in one `data_dir`. */
bool tc_gate_is_exclusive(const struct tc_gate_request *request, const struct tc_suite_case *what);

bool tc_gate_is_same_file(const char *one, const char *other);

/* Builds and unpacks the images of the case's cluster, once for all runs. Sets *note, if it is NULL, to that of
 * tc_images_note. Errors as tc_images_resolve. */
int tc_gate_prepare_images(const struct tc_gate_request *request, const struct tc_suite_case *what, const char **note,
                           struct tc_error *err);
/* Finds out whether request->against has the same bytes as the program of each of the case's replicas. TC_EUSAGE: it
 * cannot take the place of that program, or the program's file is not found; errors of loading the cluster. */
int tc_gate_check_against(const struct tc_gate_request *request, const struct tc_suite_case *what, bool *is_identical,
                          struct tc_error *err);

/* ---- child.c: one run ---- */

/* A job of the gate's pool. */
/* While a probe runs, this file in its directory has a line for each of its new findings. */
#define TC_GATE_FOUND_FILE "found.txt"

struct tc_gate_job {
    uint32_t run;  /* index in the result */
    char dir[512]; /* its run directory */
};

/* Starts the run as this job of the pool, and sets run->repeat to the command without the directory. TC_EIO. */
int tc_gate_start(const struct tc_gate_request *request, struct tc_gate_run *run, struct tc_jobs *pool,
                  struct tc_gate_job *job, struct tc_error *err);
/* Prints the plan of a case on a running cluster, or its refusal. Returns as tc_jobs_run_foreground. */
int tc_gate_show_plan(const struct tc_gate_request *request, const struct tc_suite_case *what, struct tc_error *err);
/* The last line of the error with which a run ended, or else of its output. Borrowed from `end`. */
const char *tc_gate_last_line(const struct tc_jobs_end *end);

/* ---- outcome.c ---- */

/* Reads the result of a run that ended: its directory's result.json, or else `last_line`, and its exit code. */
void tc_gate_read_outcome(const struct tc_gate_request *request, const char *last_line, struct tc_gate_result *result,
                          uint32_t run);
/* The verdict that the exit code of a run, a probe or a hunt stands for. */
enum tc_gate_verdict tc_gate_verdict_of_exit(int exit_code);
/* The first claim in a run's result.json that is open and not waived, or NULL. Borrowed from the result. */
const json_t *tc_gate_find_open_claim(const json_t *result);

/* ---- questions.c ---- */

/* Takes from the result of `turncoat probe` which replicas ran, and the questions and reactions that fail the case.
 * Returns the exit code that counts: 0 if all that is missing are omissions, which it adds to the case. */
int tc_gate_read_questions(const json_t *result, struct tc_gate_case *what, struct tc_gate_run *run);

/* ---- hunts.c ---- */

/* Judges a run of `turncoat hunt` by the result in its directory, and by its findings, which have their states and are
 * sorted. It passes if it would have passed without those that do not fail. False: the result does not explain its exit
 * code. */
bool tc_gate_read_hunt(const struct tc_found_list *list, struct tc_gate_case *what, struct tc_gate_run *run);

/* ---- waivers.c ---- */

/* Notes the waivers that no run needed, and what each `skip` of an attack left out. The cases must be judged. */
void tc_gate_note_waivers(const struct tc_gate_request *request, struct tc_gate_result *result);

/* ---- coverage.c ---- */

/* Notes how many experiments the runs have made, if they have made any. */
void tc_gate_note_coverage(struct tc_gate_result *result);

/* ---- quarantine.c ---- */

/* The part of tc_gate_check for one entry, whose case has this protocol. */
int tc_gate_check_quarantine(const struct tc_quarantine *quarantine, const struct tc_quarantine_entry *entry,
                             const struct tc_protocol *protocol, struct tc_error *err);
/* The entry that holds this finding of a case today, marked as used; NULL if there is none. */
const struct tc_quarantine_entry *tc_gate_use_quarantine(struct tc_quarantine *quarantine, const char *name,
                                                         const char *finding);
/* Today's date in UTC, as "2027-03-01". Static. */
const char *tc_gate_get_today(void);
/* Whether that date is after this last day; "": there is none. */
bool tc_gate_has_expired(const char *last_day);
/* Notes the entries that have expired or that no run needed. */
void tc_gate_note_quarantine(const struct tc_gate_request *request, struct tc_gate_result *result);

#endif
