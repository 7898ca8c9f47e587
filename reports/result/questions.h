/* The questions and findings of a probe's result. reference/manual/formats.md lists its keys, and the report reads
 * `sentence` for its last line. An *item* is a question, an oracle's finding, or a cell or finding of the map. */
#ifndef TC_RESULT_QUESTIONS_H
#define TC_RESULT_QUESTIONS_H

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
/* The member `answer` of a question; TC_ANSWER_ERROR for an unknown word. */
enum tc_answer tc_answer_of(const json_t *question);

static inline bool tc_answer_is_finding(enum tc_answer answer)
{
    return answer >= TC_ANSWER_VIOLATED;
}

/* How many questions have this answer. */
size_t tc_probe_count(const json_t *result, enum tc_answer answer);
/* Whether a question has failed, an oracle has found a violation, or the map has a change or finding that fails. */
bool tc_probe_has_findings(const json_t *result);
/* Whether a question has passed, or a variant of the map has an answer. */
bool tc_probe_has_answers(const json_t *result);

/* Adds "replica 2", or "a replica" if the question or cell names none. */
void tc_probe_add_replica(const json_t *question, struct tc_buf *out);
/* Adds the headline of a failed question, an oracle's finding, a changed cell or a finding of the map, with the names
 * of the result's replicas. It is one line without a full stop, and escaped for a terminal. */
void tc_probe_add_headline(const json_t *result, const json_t *item, struct tc_buf *out);
/* Adds "replica 2, sequence 14: DETAIL" of a question, as far as it has these parts. Not escaped. */
void tc_probe_add_place(const json_t *question, struct tc_buf *out);
/* Adds the question's text, and behind it what tc_probe_add_place adds, its reason and its variant. Not escaped. */
void tc_probe_add_sentence(const json_t *question, struct tc_buf *out);

/* Fills outcome, headline, happened, means and check of an empty summary for an item that did not pass. */
void tc_probe_explain(const json_t *result, const json_t *item, struct tc_summary *summary);

/* ---- probe_findings.c ---- */

/* Adds the failed questions, the oracles' findings, and the changes and findings of the map, also those of an
 * interrupted probe. Each is new or waived. `dir` is the result's directory. A finding of the map that needs more than
 * f traitors is left out. */
void tc_found_of_probe(const json_t *result, const char *dir, struct tc_found_list *list);

/* Adds the id of a failed question, a changed cell or a finding. */
void tc_probe_add_id(const json_t *item, struct tc_buf *out);
bool tc_probe_has_same_id(const json_t *item, const json_t *other);
/* Whether --known names the item's id. */
bool tc_probe_is_known(const json_t *item);

/* Whether an oracle's finding is a fork or a crash, which is listed even beside the failed question of its time. */
bool tc_probe_is_grave(const json_t *finding);

#endif
