/* The report of a gate, a probe, a hunt or a sweep. It is a function of the command's result.json and of `dir`, the
 * directory of that file. A result is borrowed, and may have been edited. reference/manual/keys/result.md has the keys.
 *
 * The key `gate`, `questions`, `hunt` or `points` tells the command. Any of the four results may have:
 *
 *   name, command, protocol, world, seed, started, seconds, exit, notes
 *   shard, shards   it is one part of a sharded command, unless `shards_merged` counts the parts that it was made of
 *   missing         why some tests were not made, as a clause
 *   untested        the kinds of bug that were out of reach: `name`, `bugs`, `file`, `part` and `line`
 *
 * The heads of gate.c and violations.h, and probe.h and points.h, say what is read beyond that. */
#ifndef TC_RESULT_H
#define TC_RESULT_H

#include "reports/page/summary.h"

/* Whether it is the result of one of these four commands, and not of a single run. */
bool tc_result_has_tests(const json_t *result);

/* ---- of any result, also of a run ---- */

/* The stored exit code. Without one, that of the stored verdict, and 70 if that is unknown. */
int tc_result_exit_code(const json_t *result);
/* Adds the findings, unsorted. Only those of a gate have another state than new or waived. */
void tc_result_list_findings(const json_t *result, const char *dir, struct tc_found_list *list);
/* Fills an empty summary, which the caller frees. Its `names` and `view` borrow from the arguments. */
void tc_result_summarise(const json_t *result, const char *dir, struct tc_summary *summary);

/* ---- of a result that has tests ---- */

/* Writes report.html, junit.xml, and a sweep's plots and sweep.tsv. junit.xml also goes to `junit` unless that is NULL.
 * A file that cannot be written does not keep the others from it. TC_EIO, TC_EMEMORY. */
int tc_result_render(const json_t *result, const char *dir, const char *junit, struct tc_error *err);
/* The same, and result.json. */
int tc_result_save(const json_t *result, const char *dir, const char *junit, struct tc_error *err);
/* Prints the summary, the line with PASS or FAIL, and the path of the page if that exists. With `verbose`, the sections
 * and remarks come first. A sweep's table is such a section, so a sweep is verbose unless it is quiet. */
void tc_result_show(const json_t *result, const char *dir, bool color, bool verbose);
/* Shows the result in GitHub or GitLab, as tc_ci_write does. */
void tc_result_show_ci(const json_t *result, const char *dir);
/* Adds what tc_result_show prints. */
void tc_result_add_text(const json_t *result, const char *dir, bool color, bool verbose, struct tc_buf *out);
/* Adds the page or the JUnit file, for TC_PAGE or TC_JUNIT. The page has no plots of a sweep. */
void tc_result_add_file(const json_t *result, const char *dir, enum tc_format format, struct tc_buf *out);

/* What a gate says about a case that has this result, as a list of remarks that the caller releases: why its first
 * tests did not pass, each with the `id` of its finding if it has one, then what was left out, and the notes. */
json_t *tc_result_list_remarks(const json_t *result, const char *dir);
/* Stores the summary of a run in its entry of a gate's `results`. */
void tc_result_store_summary(json_t *run, const struct tc_summary *summary);

/* ---- rows: a gate's cases, and their runs ---- */

/* The verdict of a test or a run, by weight. From TC_ROW_SKIPPED on, it fails the command. */
enum tc_row_verdict {
    TC_ROW_PASSED,
    TC_ROW_UNTESTED,
    TC_ROW_ALLOWED, /* a point of a sweep did not pass, which was expected or allowed */
    TC_ROW_KNOWN,
    TC_ROW_QUARANTINED,
    TC_ROW_SKIPPED, /* its world cannot run on this machine */
    TC_ROW_INCONCLUSIVE,
    TC_ROW_NOT_RUN,
    TC_ROW_THRESHOLD,
    TC_ROW_ERROR,
    TC_ROW_VIOLATED,
    TC_ROW_VERDICTS
};

/* The member `verdict` of a test or a run. An unknown word is an error. */
enum tc_row_verdict tc_row_verdict(const json_t *item);
const char *tc_row_word(enum tc_row_verdict verdict);
/* Whether a test, or a run that was not repeated, fails the command. */
bool tc_row_fails(const json_t *item);
/* A new run; `text` may be NULL. */
json_t *tc_row_make_run(enum tc_row_verdict verdict, const char *text);
/* Takes over the run. The test gets its verdict if that is heavier. */
void tc_row_add_run(json_t *test, json_t *run);
/* The run that gave the test its verdict; NULL if it has none. Borrowed. */
const json_t *tc_row_decisive(const json_t *result, const json_t *test);
/* Among violated runs, the gravest has the least rank, which is below 2 * TC_HARM_COUNT. */
unsigned tc_row_rank_violation(const json_t *result, const json_t *run);

/* ---- remarks: what a report says beside a verdict ---- */

#define TC_REMARK_BROKEN     "broken"         /* a claim or a test that fails its case */
#define TC_REMARK_OPEN       "open"           /* one that keeps its case from passing */
#define TC_REMARK_WAIVED     "waived"         /* an open claim, or a question */
#define TC_REMARK_SET_ASIDE  "set aside"      /* the findings of an oracle */
#define TC_REMARK_REPEATED   "repeated"       /* an earlier try */
#define TC_REMARK_UNCOMPARED "not compared"   /* with the baseline */
#define TC_REMARK_UNSTEADY   "may not repeat" /* a run in a world that repeats others */
#define TC_REMARK_GAP        "not tested"     /* a kind of bug, a question, or a named part of a run */
#define TC_REMARK_RECORDED   "recorded"       /* a file that must be committed */
#define TC_REMARK_MAP        "map"            /* what a map shows that fails nothing */
#define TC_REMARK_WARNING    "warning"        /* a likely mistake in the attack's script */
#define TC_REMARK_NOTE       "note"
#define TC_REMARK_REPLICAS   "replicas" /* which ones ran */
#define TC_REMARK_JUDGED     "judged"   /* how many oracles */

/* Appends an object with `kind`, `text` and perhaps `name`, and makes the list if it is NULL. Of remarks with the same
 * kind and name, only the first is kept; a `name` of NULL stands for the text. Returns the new remark, or NULL. */
json_t *tc_remark_add(json_t **remarks, const char *kind, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Whether a remark says why its case fails. Others also stand by cases that pass. */
bool tc_remark_is_reason(const json_t *remark);

/* Adds one sentence about a member of `untested`. Not escaped. */
void tc_untested_add_sentence(const json_t *gap, struct tc_buf *out);

#endif
