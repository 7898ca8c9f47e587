/* What the frame of the report knows of a result. Private to this folder.
 *
 * Each command's result becomes a list of *tests*, which have the form of a gate's `cases` (see gate.c). The frame
 * makes the table of tests, JUnit and the summary for CI from that list alone. A test may also have `title` (its name
 * in words), `part` (the name that `waive` takes), `group` (JUnit's classname) and `seconds`. Each of its runs may also
 * have `rule`, `place`, `facts` (texts by label), `evidence`, `evidence_heads`, `schedule`, `attack` and `commands`. */
#ifndef TC_RESULT_VIEW_H
#define TC_RESULT_VIEW_H

#include "reports/document/idioms.h"
#include "reports/document/names.h"
#include "reports/page/blocks.h"
#include "result.h"

#define TC_VIEW_WORD_COLUMNS 13u /* of the first word of a terminal's line */

struct tc_view {
    const struct tc_result_kind *kind;
    const json_t *result;
    const char *dir;
    struct tc_summary summary; /* with the findings */
    json_t *tests;
    json_t *remarks; /* of the result as a whole */
    json_t *plots;   /* as by tc_plots_make; NULL: none were drawn */
};

/* What is particular to a command. */
struct tc_result_kind {
    const char *key;        /* that only its results have */
    const char *command;    /* "gate" */
    const char *suite;      /* begins the name of its suite in JUnit */
    unsigned summary_lines; /* at most, beside the list of findings */
    /* May be NULL. */
    void (*list_findings)(const json_t *result, const char *dir, struct tc_found_list *list);
    /* The summary has the outcome of the exit code, the names and the findings already. */
    void (*summarise)(const json_t *result, const char *dir, struct tc_summary *summary);
    /* Fills `tests` and `remarks`. */
    void (*list_tests)(struct tc_view *view);
    /* Adds the counts of the last line. NULL: the result has them as `sentence`. */
    void (*add_sums)(const json_t *result, struct tc_buf *out);
    void (*add_sections)(struct tc_doc *root, const struct tc_view *view);
    /* Writes further files, and may set `plots`. May be NULL. */
    int (*write_files)(struct tc_view *view, struct tc_error *err);
};

extern const struct tc_result_kind tc_result_gate, tc_result_probe, tc_result_hunt, tc_result_sweep;

/* ---- tests.c: a *row* is a test, or one of its runs ---- */

enum tc_tone tc_row_tone(const json_t *item);
bool tc_rows_fail(const json_t *tests);
/* Appends a test without runs, which passes, and returns it. */
json_t *tc_row_add(struct tc_view *view, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Whether the run failed because a replica's reaction has changed. */
bool tc_row_is_change(const json_t *run);
/* Whether a finding in the list explains why the run fails. */
bool tc_row_is_listed(const struct tc_found_list *findings, const json_t *run);
/* What the run's verdict means for a summary, and the run's stored summary if that agrees with it; else NULL. */
enum tc_summary_outcome tc_row_outcome(const json_t *run);
const json_t *tc_row_summary(const json_t *run);
/* Adds "FINDING (RULE): TEXT", as far as the run has them, or else its verdict. */
void tc_row_add_message(const json_t *run, struct tc_buf *out);
void tc_rows_add_suite(struct tc_doc *root, const struct tc_view *view);
void tc_rows_show_ci(const struct tc_view *view);

/* ---- document.c ---- */

void tc_view_describe(struct tc_document *document, const struct tc_view *view, bool is_whole);
/* Begins a terminal's line with a word in its colour. */
struct tc_doc *tc_view_begin_line(struct tc_doc *parent, enum tc_tone tone, const char *word);
/* Adds what is known of a run beside its text: reasons, evidence, files and commands. Returns the pairs. */
struct tc_doc *tc_view_add_facts(struct tc_doc *parent, const struct tc_view *view, const json_t *run);
/* The same as a section, which on a page also has the title, the run's text and its story. */
struct tc_doc *tc_view_explain(struct tc_doc *parent, const struct tc_view *view, const char *title, const json_t *run);
/* Adds such a section for a test's decisive run, below a terminal's line with its verdict and name. */
struct tc_doc *tc_view_explain_test(struct tc_doc *parent, const struct tc_view *view, const json_t *test);
/* Adds the table of all tests to a page. `lead` may be NULL. */
void tc_view_add_tests(struct tc_doc *root, const struct tc_view *view, const char *title, const char *lead);

/* ---- violations.c: of a hunt ---- */

bool tc_hunt_has_processes(const json_t *result);
void tc_violations_list_findings(const json_t *result, const char *dir, struct tc_found_list *list);
void tc_violations_list_tests(struct tc_view *view);
/* Adds what a summary says about its leading violation. */
void tc_violation_summarise(const json_t *v, struct tc_summary *s);
void tc_violation_add_section(struct tc_doc *root, const struct tc_view *view, const json_t *v);

/* ---- remarks.c ---- */

/* A *set* is an object with a list for each key, in the order in which the keys came. `member` may be NULL. */
void tc_set_add(json_t *set, const char *key, const json_t *member);
/* Adds the keys as "a, b and 3 more", with at most `shown` of them. */
void tc_set_add_keys(json_t *set, size_t shown, bool are_quoted, struct tc_buf *out);
/* Appends a remark for each line, and frees the text. */
void tc_remark_add_lines(json_t **remarks, const char *kind, struct tc_buf *text);
/* The remarks that are no reasons, each once and the weightiest kind first. Those of tests have `cases`, the names of
 * these in one text. Released by the caller. */
json_t *tc_view_group_remarks(const struct tc_view *view);
/* Adds `untested` to a summary in brief. Unless its outcome is a failure, the first member comes with its line. */
void tc_untested_summarise(const json_t *result, struct tc_summary *summary);
/* Adds the section with `untested` and the grouped remarks, if there are any. */
void tc_view_add_remarks(struct tc_doc *root, const struct tc_view *view, const json_t *groups);
/* The path from the current directory, if it lies below it. Borrowed from `path`. */
const char *tc_view_shorten_path(const char *path);

#endif
