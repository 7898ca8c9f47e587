/* The source `suite` is a gate. Each seed of each case is a nested command, and all run side by side. When they have
 * ended, their findings are known, waived or new, in the order of the suite. Trials (proxy/runner/triage/rates.h) then
 * settle what is left open about each finding. Beside the members of proxy/commands/cli/runner.h, the spec has:
 *
 *   name, command, started, notes, untested   as in its result
 *   cases          see below
 *   known          the files of findings, with the keys of such a file, `name`, `path`, `case` and `subject`
 *   named          the suite's `untested`, as keys
 *   withheld       the secret values of each case, by its name; under "" those of all
 *   trial_options  further words for the file of a finding
 *   taken          the names of all findings in `findings_dir`, as keys
 *   repeats, today, accept, library, cluster, against, baseline, passes, is_single, intercepts, may_punish, keeps_files
 *
 * A case has `name`, `scenario`, `entry`, `protocol`, `world`, `file`, `replicas`, `is_provided`, `is_search`, and:
 *
 *   words          its command without a seed
 *   plan           its *units*: the `seed` and `rank` of each such command, and `other` if it is of the base build
 *   omissions      that could be foreseen, like its `remarks`
 *   subject        is equal for cases and findings of the same replicas
 *   waivers        for each name that it waives, the place in the suite
 *   quarantine     for each metric that is held, the `place` and a `text`
 *   is_first_map   it is to record a map, and so waits until the other cases show whether there is a new finding
 *   track          keeps compared cases together
 *   compares       "timings" or "baseline" in a case that only reports a comparison */
#ifndef TC_RUNNER_SUITE_H
#define TC_RUNNER_SUITE_H

#include "proxy/runner/sources/outcome.h"
#include "proxy/runner/triage/rates.h"
#include "reports/result/result.h"

#define TC_GATE_FINDINGS     "findings" /* the directory beside a suite, and the one in a gate's directory */
#define TC_GATE_TIMINGS      "timings"  /* the comparisons, by the names that a quarantine takes */
#define TC_GATE_BASELINE     "baseline"
#define TC_GATE_COMPARED     "compared"  /* the track of their runs */
#define TC_GATE_ENDED_BY     "ended by " /* begins the part of a case that a known finding has ended */
#define TC_GATE_ENDED_REASON "that known finding ends it before its own check"
#define TC_GATE_CANNOT_TELL  125 /* the exit code with which `git bisect run` skips a commit */

struct tc_source;

extern const struct tc_test_source tc_suite_source;

/* A finding that has a committed file, or gets a new one. */
struct tc_tracked {
    json_t *file;   /* as in `known` of the spec. A new one also has `case`, `hints` and, once drafted, `script` */
    tc_mixes needs; /* of faults; 0: not known */
    struct tc_finding_rates rates;
    uint32_t next[TC_BUILDS]; /* the number of the next trial */
    json_t *pending;          /* the trials that it has asked for, and not counted */
    bool is_halted;           /* a trial was not made */
    struct tc_tracked *later; /* in the gate's list */
};

/* The source's state. */
struct tc_gate {
    struct tc_campaign *campaign;
    const json_t *spec;
    json_t *cases;   /* a copy of the spec's. Each unit gets the result of its command, and is followed by its retry */
    json_t *result;  /* collects `notes` and `omissions` */
    json_t *trials;  /* by name; each gets the result of its command */
    json_t *healthy; /* see reports/findings/logged.h */
    struct tc_found_list findings;
    struct tc_tracked *tracked; /* the first one */
    bool has_news;              /* a case has a finding that no committed file excuses */
    enum { TC_GATE_CASES, TC_GATE_FIRST_MAPS, TC_GATE_TRIALS } stage;
};

/* ---- suite.c ---- */

/* The words of a case's run, with the seed and build of this entry of its plan. Released by the caller. */
json_t *tc_gate_list_words(const struct tc_gate *gate, const json_t *c, const json_t *unit);
/* Adds a nested command. `secrets` is a spec's `withheld`; `settings` are further words with values of --set, or NULL.
 * batch.owner is an object with a `seed`, and gets the command's result. */
void tc_gate_add_command(struct tc_gate *gate, struct tc_test_batch batch, const json_t *secrets,
                         const json_t *settings);
/* The `take` of such a command. `name` is that of its case or finding. */
void tc_gate_take_command(struct tc_gate *gate, const struct tc_batch_end *end, const char *name, const char *subject);

/* ---- verdict.c: pure ---- */

/* All that a verdict depends on. */
struct tc_judged_run {
    const json_t *c, *outcome;
    const struct tc_found_list *findings; /* of the outcome, with their states, sorted */
    bool is_last_try;
    bool needs_no_fault; /* the finding that has ended the run would have done so whatever the attack did */
};

/* The entry of a case's `results`, which the caller releases. It also has the `remarks` and `omissions` that count,
 * `need` if it is untested, and `ended_by` if that new finding would leave the case untested once it is known. */
json_t *tc_gate_judge_run(const struct tc_judged_run *judged);
/* The verdict and exit code of a result that has its cases. `others` are further parts. */
void tc_gate_judge(json_t *result, bool is_single, struct tc_parts others);

/* ---- findings.c ---- */

/* Tracks the committed files. */
void tc_gate_track(struct tc_gate *gate);
/* Whether the outcome has a finding that no committed file excuses. Prints the headlines of those. */
bool tc_gate_show_news(struct tc_gate *gate, const json_t *outcome, const char *subject, bool is_trial);
/* Gives the findings of an outcome their states, in its member `classified`, and adds them to the list. `origin` is its
 * case, or the file of `tried` for a trial, and `words` have made it. A trial adds only what is not listed yet. Returns
 * whether it has added anything. */
bool tc_gate_classify(struct tc_gate *gate, const json_t *origin, struct tc_tracked *tried, json_t *words,
                      json_t *outcome);
/* Completes the committed files of format 1 by the pending trials of their attacks. The files on disk stay. */
void tc_gate_migrate(struct tc_gate *gate);
tc_mixes tc_tracked_get_needs(const struct tc_tracked *tracked);
/* What the finding is if it appears: new, returned, expired or known. */
enum tc_found_state tc_tracked_get_state(const struct tc_gate *gate, const struct tc_tracked *tracked);
/* Its entry in the list, or NULL. Valid until the list changes. */
struct tc_found *tc_tracked_get_entry(const struct tc_gate *gate, const struct tc_tracked *tracked);

/* ---- trials.c ---- */

/* Adds the first trial of each committed finding that need not wait for the cases. */
void tc_gate_try_first(struct tc_gate *gate);
/* Counts the trials that have ended, and adds the batches that come next. False: there are none. */
bool tc_gate_try_further(struct tc_gate *gate);
/* The words by which `command` takes the finding's file, with the options that this needs. Released by the caller. */
json_t *tc_tracked_list_words(const struct tc_gate *gate, const struct tc_tracked *tracked, const char *command);

/* ---- finding_files.c ---- */

/* What the file of a new finding needs of the user's files and of run directories: `command`, `seed`, `place` (of the
 * cluster), `scripts` and `script`. The hints are those of its tc_tracked. NULL: TC_EUSAGE, TC_EIO. */
json_t *tc_finding_draft(const json_t *spec, const json_t *hints, struct tc_error *err);
/* Writes the drafted file into the gate's directory. A failure becomes its `error`, and ends its trials. */
void tc_tracked_write(struct tc_gate *gate, struct tc_tracked *tracked);
/* The checksum of the Lua files among these words, except `own`. 0: there is none that can be read. */
uint32_t tc_finding_sum_scripts(const json_t *words, const char *own);
/* Writes the source's file with `added` at this offset of the source, and sets `old` to its earlier bytes. The added
 * lines end as the file's own do, and all other bytes stay. TC_EUSAGE: the file has changed; TC_EIO, TC_EMEMORY. */
int tc_finding_insert(const struct tc_source *source, size_t at, const char *added, struct tc_buf *old,
                      struct tc_error *err);
/* Adds the key `fixed` to a committed file that lacks it. Errors as above, and as tc_finding_file_load. */
int tc_finding_mark_fixed(const char *lua_dir, const char *path, const char *today, struct tc_error *err);

/* ---- comparisons.c ---- */

/* Adds a batch for the timings and one for the baseline, if they are compared. Their cases get the results. False:
 * there is none. */
bool tc_gate_compare(struct tc_gate *gate);

/* ---- cases.c and conclusions.c ---- */

/* A case of the result, with the verdict and the remarks of its runs. Adds to the result's omissions and notes. NULL:
 * all its runs are in other shards. */
json_t *tc_gate_conclude_case(struct tc_gate *gate, const json_t *c);
/* Adds the omission of a part, and makes the case inconclusive unless the suite names it. `c` is the spec's case. */
void tc_gate_omit(struct tc_gate *gate, const json_t *c, json_t *test, const char *part, const char *reason);
/* Notes the waivers and the entries of the quarantine that no run needed. `tests` has all cases, in their order. */
void tc_gate_note_unused(struct tc_gate *gate, const json_t *tests);
/* Completes and sorts the list of findings, and appends a case for each committed one. Marks those that are fixed. */
void tc_gate_conclude_findings(struct tc_gate *gate, json_t *tests);
/* Sets the result's `accept`, if there is anything to accept. */
void tc_gate_offer(struct tc_gate *gate);

#endif
