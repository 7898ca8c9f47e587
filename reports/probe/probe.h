/* The result of `turncoat probe`: one JSON object, from which the table, the page and junit.xml are made.
 * It may have been edited since it was written. Its members are:
 *
 *   verdict, exit, sentence   as in the last line of the output
 *   error                     what ended the command early
 *   questions                 each has probe, name, text and answer. Where known, it has replica, view, sequence,
 *                             detail, reason, variant, confirmed, waived, evidence, oracle, rule, violation, run,
 *                             advice and repeat. `gap` names the entry of `untested` that would explain it.
 *                             `evidence_heads` counts the bytes of each line of evidence before its message's fields.
 *   findings                  violations that no question shows, once for each id. Each has id, oracle, rule,
 *                             violation, because, during or unprovoked, run and repeat. A rule that the cluster
 *                             breaks without any attack is listed too.
 *   waived_findings           the same for violations that --waive has set aside
 *   reactions                 the map, if one was asked: see reactions.h
 *   untested                  the kinds of bug that no question could reach
 *   assumed                   what turncoat assumed about a Compose project
 *   protocol, subject, world, seed, runs, seconds, notes   what was asked, and how */
#ifndef TC_PROBE_RESULT_H
#define TC_PROBE_RESULT_H

#include "reports/page/summary.h"

/* By weight. From TC_ANSWER_VIOLATED on an answer is a finding. */
enum tc_answer {
    TC_ANSWER_SKIPPED = 0, /* the question does not apply, is waived, or would add nothing */
    TC_ANSWER_REFUSED,
    TC_ANSWER_NOT_ASKED, /* the cluster could not be renewed, or the command ended early */
    TC_ANSWER_INCONCLUSIVE,
    TC_ANSWER_ERROR,
    TC_ANSWER_VIOLATED, /* of no question: stands for an oracle's finding in the reports */
    TC_ANSWER_STUCK,
    TC_ANSWER_ACCEPTED,
    TC_ANSWERS
};

/* What keeps a question open: the member `reason`. */
enum tc_reason { TC_REASON_TURNCOAT = 0, TC_REASON_DESCRIPTION, TC_REASON_REPLICA, TC_REASONS };

/* "turncoat", "description", "replica". Static. */
const char *tc_reason_name(enum tc_reason reason);
/* The member `reason` of a question; TC_REASONS if it has none, or an unknown word. */
enum tc_reason tc_reason_of(const json_t *question);

/* "refused", "not asked", … Static. */
const char *tc_answer_name(enum tc_answer answer);
/* What pages call it: "passed", "failed", "inconclusive", "not tested" or "error". Static. */
const char *tc_answer_word(enum tc_answer answer);
/* The member `answer` of a question; TC_ANSWER_ERROR for an unknown word. */
enum tc_answer tc_answer_of(const json_t *question);

static inline bool tc_answer_is_finding(enum tc_answer answer)
{
    return answer >= TC_ANSWER_VIOLATED;
}

/* Whether a result.json is that of `turncoat probe`. */
bool tc_probe_is_result(const json_t *result);
/* How many questions have this answer. */
size_t tc_probe_count(const json_t *result, enum tc_answer answer);
/* Whether a question has failed, an oracle has found a violation, or the map has a change or finding that fails. */
bool tc_probe_has_findings(const json_t *result);
/* Whether a question has passed, or a variant of the map has an answer. */
bool tc_probe_has_answers(const json_t *result);

/* Sets `exit`, `verdict` and `sentence` from the questions and findings, and returns the exit code. `ended`: 0, or the
 * exit code of what ended the command early. An interrupt outweighs a finding, that an error, that an open question. */
int tc_probe_judge(json_t *result, int ended);

/* Adds "replica 2", or "a replica" if the question or cell names none. */
void tc_probe_add_replica(const json_t *question, struct tc_buf *out);
/* Adds the headline of a failed question, an oracle's finding, a changed cell or a finding of the map, with the names
 * of the result's replicas. It is one line without a full stop, and escaped for a terminal. */
void tc_probe_add_headline(const json_t *result, const json_t *item, struct tc_buf *out);
/* Adds "replica 2, sequence 14: DETAIL" of a question, as far as it has these parts. Not escaped. */
void tc_probe_add_place(const json_t *question, struct tc_buf *out);
/* Adds the question's text, and behind it what tc_probe_add_place adds, its reason and its variant. Not escaped. */
void tc_probe_add_sentence(const json_t *question, struct tc_buf *out);

/* The findings, and the questions and cells that failed, ended in an error or are open: changes first, and then the
 * worst. Released by the caller. */
json_t *tc_probe_list_worst(const json_t *result);
/* Fills outcome, headline, happened, means and check of an empty summary for a member of that list. */
void tc_probe_explain(const json_t *result, const json_t *item, struct tc_summary *summary);
/* Fills an empty summary, which the caller frees. Returns whether it explains the first member of that list. */
bool tc_probe_summarise(const json_t *result, struct tc_summary *summary);

/* Adds a suite with a test for each question, change and further finding. False: out of memory. */
bool tc_probe_add_tests(struct tc_doc *root, const json_t *result, const char *dir);

/* Adds what a terminal shows by default: the summary, and the line with PASS or FAIL. */
void tc_probe_terminal_summary(const json_t *result, bool color, struct tc_buf *out);
/* Adds what it shows with --verbose: all questions, and the same last line. `dir` is the result's directory. */
void tc_probe_terminal(const json_t *result, const char *dir, bool color, struct tc_buf *out);
/* Adds the report in the format of a writer, such as tc_doc_page or tc_doc_junit. */
typedef void tc_probe_writer(const struct tc_document *document, struct tc_buf *out);
void tc_probe_write(const json_t *result, const char *dir, tc_probe_writer *writer, struct tc_buf *out);
/* Shows the result in GitHub or GitLab, as tc_ci_write does. */
void tc_probe_show_ci(const json_t *result, const char *dir);

/* Writes DIR/junit.xml and DIR/report.html, and junit.xml also to `junit` unless it is NULL. TC_EIO, TC_EMEMORY. */
int tc_probe_render(const json_t *result, const char *dir, const char *junit, struct tc_error *err);

#endif
