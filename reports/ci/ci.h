/* What continuous integration shows of a command. GitHub and GitLab are recognised by the variables that they set;
 * without them nothing here does anything.
 *
 *   GitHub  annotations at the commit, and a summary of the step: the worst case with its messages, and a table
 *   GitLab  the messages of the first violation as a collapsed section of the log; its tests come from junit.xml */
#ifndef TC_CI_H
#define TC_CI_H

#include "reports/page/summary.h"
#include "reports/replica_names.h"

#define TC_CI_ANNOTATIONS_MAX 10u  /* GitHub shows no more of a step */
#define TC_CI_ROWS_MAX        300u /* of the table; GitHub refuses summaries of more than a megabyte */

enum tc_ci_system { TC_CI_NONE = 0, TC_CI_GITHUB, TC_CI_GITLAB };
enum tc_ci_system tc_ci_system(void);

/* The cases of a command: runs, or what a gate makes of several. Zero-initialise; tc_ci_write frees it. */
struct tc_ci {
    /* Objects with texts, which may be missing: `name`, `protocol`, `world`, `verdict`, `finding` (an oracle or metric:
     * equal ones share an annotation), `text` (the same in a sentence), `headline` (shorter), `because`, `first_bad`,
     * `repeat` (a command line), `dir` (run directory), `file` (of the scenario or map), `time` (how long it took),
     * `changed` and `intended` (as in a summary). And the number `line` in that file, TC_NAMES_KEY, and `weight`, see
     * below. A case has `listed` if `findings` explains its verdict, and then the `id` of its gravest finding. */
    json_t *cases;
    struct tc_found_list findings; /* of all cases, sorted; owned */
    /* Objects with `kind`, `text` and perhaps `cases`, or NULL; and the verdict of a gate, which is static, or NULL. */
    json_t *remarks;
    const char *verdict;
    const struct tc_summary *summary; /* borrowed; NULL: the summary of the worst run is shown */
};

enum tc_ci_weight {
    TC_CI_PASSED = 0,
    TC_CI_UNSURE, /* no verdict: a warning */
    TC_CI_FAILED
};

/* Appends an empty case, owned by `ci`; NULL outside of GitHub and GitLab, or if out of memory. */
json_t *tc_ci_add(struct tc_ci *ci, enum tc_ci_weight weight);
/* Appends a run by its directory, with its findings. */
void tc_ci_add_run(struct tc_ci *ci, const char *dir);

/* Shows the cases of `turncoat COMMAND NAME`. Prints to standard output,
 * and errors to standard error: no verdict depends on this. */
void tc_ci_write(struct tc_ci *ci, const char *command, const char *name);
/* The same for a command with a single run. */
void tc_ci_show_run(const char *command, const char *name, const char *dir);

/* Shows an error that ended the command before it had a verdict. */
void tc_ci_error(const char *text);

#endif
