/* The findings that a gate tracks: those of committed files, and the new ones, for which it writes such files.
 *
 *   1. The attack of each committed finding runs once. Such a run of one finding's attack is called a *trial*.
 *   2. The suite runs. Each finding of a run is known, waived or new.
 *   3. Further trials decide whether a known finding that has not appeared is fixed, how often a new one repeats, and
 *      whether the base build has it.
 *   4. Each committed finding becomes a case of the result. */
#ifndef TC_GATE_FINDINGS_H
#define TC_GATE_FINDINGS_H

#include "gate.h"

#include "lua/host/config/finding_file.h"
#include "proxy/base/files/files.h"

#define TC_GATE_FINDINGS   "findings"     /* the directory beside a suite, and the one in a gate's directory */
#define TC_GATE_KNOWN_FILE TC_FILES_KNOWN /* for --known; in the directory of a gate, and of a walk's later runs */

enum tc_build { TC_BUILD_OWN, TC_BUILD_BASE, TC_BUILDS };

/* The trials of a finding on one build. Those that are in none of the last three counts had no verdict. */
struct tc_tally {
    uint32_t runs;
    uint32_t shown;  /* the finding appeared */
    uint32_t passed; /* it did not, although it could have */
    uint32_t masked; /* only other findings did, which may have ended the run early */
};

struct tc_tracked {
    struct tc_finding_file file;
    char name[TC_SUITE_CASE_MAX];      /* of the file, without ".lua" */
    char case_name[TC_SUITE_CASE_MAX]; /* "finding NAME"; of a new one, the case that showed it */
    char script[TC_PATH_MAX];          /* of a new one: the file from which its script is copied; "": it has none */
    size_t script_at;                  /* where that script begins */
    bool is_committed;
    bool can_try;      /* the gate may make trials */
    bool is_exclusive; /* they must take place alone */
    bool is_seen;      /* in a run of this build */
    bool is_edited;    /* the scripts that its command names have changed since its file was written */
    struct tc_tally tallies[TC_BUILDS];
    double seconds;                /* of all trials */
    char doubt[TC_ERROR_TEXT_MAX]; /* why the first trial without a verdict had none */
    char failing[TC_IDENTITY_MAX]; /* a finding of its trials that fails the gate; "": none */
    char dir[TC_PATH_MAX];         /* of the trial that shows most; "": there is none */
};

/* Initialise with {0}, and set the first five members. */
struct tc_gate_findings {
    char dir[TC_PATH_MAX];        /* of the committed files; it may not exist yet */
    const char *cluster;          /* of --cluster, which replaces that of the files; NULL: not given */
    const struct tc_world *world; /* of --world if the gate is_single; else NULL */
    bool is_single;               /* the gate has no suite, and only asks whether one finding is there */
    uint32_t passes_asked;        /* by --runs, to call that finding absent; 0: as many as its rate needs */
    struct tc_tracked *items[TC_FOUND_MAX];
    uint32_t count;
    json_t *healthy; /* see reports/findings/logged.h */
};

/* ---- findings.c ---- */

/* Tracks the files that are about replicas of the suite, and notes the others. TC_EUSAGE with file and line: a harm is
 * unknown, a cluster is missing, or two files have one cause and the same needs; TC_EMEMORY. */
int tc_gate_track(const struct tc_gate_request *request, const struct tc_finding_file *files, uint32_t count,
                  struct tc_gate_result *result, struct tc_error *err);
void tc_gate_findings_free(struct tc_gate_findings *findings);
/* Writes TC_GATE_KNOWN_FILE into `dir`, with the known causes and those that have a short attack by now. TC_EIO,
 * TC_EMEMORY. */
int tc_gate_write_known(const struct tc_gate_request *request, const struct tc_gate_result *result, const char *dir,
                        struct tc_error *err);
/* What the finding is if it appears: new, returned, expired or known. */
enum tc_found_state tc_tracked_get_state(const struct tc_tracked *tracked);
/* Whether its attack is this command: "run", "probe" or "hunt". */
bool tc_tracked_has_command(const struct tc_tracked *tracked, const char *command);
/* Its entry in the result's list, or NULL. Valid until that list changes. */
struct tc_found *tc_tracked_get_entry(const struct tc_tracked *tracked, const struct tc_gate_result *result);

/* Adds the findings of any result.json: of a run, a probe or a hunt. */
void tc_gate_read_findings(const json_t *json, const char *dir, struct tc_found_list *list);
/* Gives the findings of a case's run their states, and sorts them. Tracks those that are new. */
void tc_gate_classify(const struct tc_gate_request *request, const struct tc_gate_result *result,
                      const struct tc_gate_run *run, struct tc_found_list *list);
/* The same for a trial with this seed. */
void tc_gate_classify_trial(const struct tc_gate_request *request, const struct tc_gate_result *result,
                            struct tc_tracked *tried, uint64_t seed, struct tc_found_list *list);
/* Moves the findings into the result's list, and frees `list`. */
void tc_gate_keep_findings(struct tc_gate_result *result, struct tc_found_list *list);

/* ---- finding_files.c ---- */

/* Takes the command, seed and script of a new finding from this command line. False: it is none of `run`, `probe` and
 * `hunt`, and nothing has changed. */
bool tc_tracked_set_attack(struct tc_tracked *tracked, const char *line, const struct tc_gate_result *result);
/* The checksum of the Lua files that its command names, except its own script. 0: it names none that can be read. */
uint32_t tc_tracked_sum_scripts(const struct tc_tracked *tracked);
/* Writes the file of a new finding into the gate's directory. TC_EIO, TC_EUSAGE, TC_EMEMORY. */
int tc_tracked_write(const struct tc_tracked *tracked, const char *committed_dir, struct tc_error *err);
/* Copies the file NAME.lua of a new finding from a gate's directory to the committed ones. Errors as tc_out_read and
 * tc_files_make_path. */
int tc_gate_copy_finding(const char *gate_dir, const char *name, const char *committed_dir, struct tc_error *err);

/* ---- file_edits.c ---- */

/* Adds the key `fixed` to a committed file. TC_EUSAGE: the file has changed since it was read; TC_EIO, TC_EMEMORY. */
int tc_gate_mark_fixed(const struct tc_finding_file *file, struct tc_error *err);
/* Adds these lines, an object with a reason for each name, to `untested` of a suite's file. TC_EUSAGE: the file has no
 * place for them, and the error shows them; TC_EIO, TC_EMEMORY. */
int tc_gate_add_untested(const char *lua_dir, const struct tc_suite *suite, json_t *lines, struct tc_error *err);

/* ---- finding_migrate.c ---- */

/* Completes a committed finding without `needs` by the findings of its own trial. */
void tc_tracked_migrate(struct tc_tracked *tracked, const struct tc_found_list *list);
/* The mixes of faults that it needs. While they are unknown, any fault will do. */
tc_mixes tc_tracked_get_needs(const struct tc_tracked *tracked);

/* ---- trial_rules.c: pure ---- */

/* How many trials must pass before the finding counts as absent; 0: it is too rare for that, or was not measured. */
uint32_t tc_tracked_count_needed(const struct tc_gate_findings *findings, const struct tc_tracked *tracked);
bool tc_tracked_is_absent(const struct tc_gate_findings *findings, const struct tc_tracked *tracked);
enum tc_age tc_tracked_get_age(const struct tc_tracked *tracked);
/* Whether the finding needs another trial on this build. */
bool tc_tracked_needs_trial(const struct tc_gate_request *request, const struct tc_tracked *tracked,
                            enum tc_build build);
struct tc_rate tc_tally_get_rate(const struct tc_tally *tally);

/* ---- trials.c ---- */

/* Steps 1 and 3 above. They end early at `deadline_ns` of tc_loop_clock_ns, or set result->interrupted. TC_EIO,
 * TC_EMEMORY: a trial could not be started. */
int tc_gate_try_first(const struct tc_gate_request *request, struct tc_gate_result *result, uint64_t deadline_ns,
                      struct tc_error *err);
int tc_gate_try_further(const struct tc_gate_request *request, struct tc_gate_result *result, uint64_t deadline_ns,
                        struct tc_error *err);
/* Adds the gate's options that every command for a finding's file needs, such as --bug. */
void tc_gate_add_trial_options(const struct tc_gate_request *request, const struct tc_tracked *tracked,
                               char line[static TC_SHELL_LINE_MAX]);

/* ---- conclusions.c ---- */

/* Gives each new finding of the suite its shortest attack, and writes its file. A failure becomes a note. */
void tc_gate_propose(const struct tc_gate_request *request, struct tc_gate_result *result);
/* Step 4. It also completes and sorts the result's list, marks the files of fixed findings, and judges the omissions.
 * TC_EMEMORY. */
int tc_gate_conclude(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

#endif
