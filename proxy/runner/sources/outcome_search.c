/* Reduces the result of a probe or a hunt to an outcome, so that a suite can judge it like a run. */
#include "outcome.h"

#include "reports/result/probe.h"
#include "reports/result/violations.h"

/* ---- probes ---- */

/* Whether the question is open for want of a line that the result names. A line that is wrong is no such gap. */
static bool is_in_gap(const json_t *result, const json_t *question)
{
    return (tc_json_is(question, "answer", "inconclusive") || tc_json_is(question, "answer", "not asked")) &&
           tc_json_find(json_object_get(result, "untested"), "name", tc_json_string(question, "gap"));
}

/* Moves the questions that could not be tried into `omissions`. A probe that failed or ended early may have been able
 * to try those that it has not asked. */
static void omit_questions(json_t *result, json_t *outcome)
{
    json_t *questions = json_object_get(result, "questions");
    const bool has_run_whole =
        !*tc_json_string(result, "error") && !tc_json_has(result, "missing") && tc_json_integer(result, "exit") == 3;
    tc_json_set(outcome, "omissions", json_object());
    for (size_t i = 0; i < json_array_size(questions);) {
        const json_t *question = json_array_get(questions, i);
        const char *detail = tc_json_string(question, "detail");
        if (is_in_gap(result, question) || (has_run_whole && tc_json_is(question, "answer", "not asked"))) {
            tc_outcome_omit(outcome, tc_json_string(question, is_in_gap(result, question) ? "gap" : "name"), "%s",
                            *detail ? detail : "it was not asked");
            json_array_remove(questions, i);
        } else {
            i++;
        }
    }
}

/* The summary must not lead with an omission, unless no question has passed. */
static void read_questions(const json_t *result, const char *dir, json_t *outcome)
{
    json_auto_t *rest = json_deep_copy(result);
    TC_AUTO(tc_summary) summary = {0};
    TC_AUTO(tc_buf) skipped = {0};
    int code = tc_result_exit_code(result);
    omit_questions(rest, outcome);
    const bool has_omissions = json_object_size(json_object_get(outcome, "omissions")) > 0;
    const size_t open = tc_probe_count(rest, TC_ROW_INCONCLUSIVE) + tc_probe_count(rest, TC_ROW_NOT_RUN);
    if (code == 3 && has_omissions && open == 0 && tc_probe_has_answers(result) && !*tc_json_string(result, "error"))
        code = 0;
    tc_outcome_set_status(outcome, code,
                          tc_json_string(result, *tc_json_string(result, "error") ? "error" : "sentence"));
    tc_json_set(outcome, "exit", json_integer(code));
    tc_json_set(outcome, "remarks", tc_result_list_remarks(rest ? rest : result, dir));
    tc_buf_format(&skipped, "%zu of %zu questions", tc_probe_count(result, TC_ROW_UNTESTED),
                  json_array_size(json_object_get(result, "questions")));
    if (tc_probe_count(result, TC_ROW_UNTESTED) > 0)
        tc_outcome_remark(outcome, TC_REMARK_GAP, tc_buf_get(&skipped), "%s were skipped", tc_buf_get(&skipped));
    if (code == 0 || has_omissions)
        tc_outcome_remark(outcome, TC_REMARK_NOTE, NULL, "%s", tc_json_string(result, "sentence"));
    tc_result_summarise(rest && tc_probe_has_answers(result) ? rest : result, dir, &summary);
    tc_result_store_summary(outcome, &summary);
}

/* A change of the map leads more directly to the code than a question does. */
static json_t *describe_failure(const json_t *result)
{
    json_auto_t *items = tc_probe_list(result, TC_ROW_VIOLATED);
    const json_t *first = json_array_get(items, 0);
    json_t *breach = json_pack("{ss}", "finding", "probe");
    if (tc_json_has(first, "scene"))
        tc_item_describe(result, first, breach);
    tc_json_set_text(breach, "repeat", tc_json_string(first, "repeat"));
    return breach;
}

json_t *tc_outcome_of_probe(const json_t *result, const char *dir)
{
    static const char *const copied[] = {"unfit", "unrestored"};
    json_t *outcome = tc_outcome_of_result(result, dir, tc_result_exit_code(result));
    read_questions(result, dir, outcome);
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++)
        tc_json_set_text(outcome, copied[i], tc_json_string(result, copied[i]));
    tc_json_set_text(outcome, "replicas", tc_json_string(result, "subject"));
    if (!tc_json_find(json_object_get(outcome, "findings"), "state", "new"))
        return outcome;
    json_auto_t *rest = tc_probe_without_findings(result);
    json_t *excused = tc_outcome_open(outcome, "excused", json_object);
    tc_json_set(outcome, "breach", describe_failure(result));
    read_questions(rest ? rest : result, dir, excused);
    json_object_set(outcome, "status", json_object_get(excused, "status"));
    return outcome;
}

/* ---- hunts ---- */

json_t *tc_outcome_of_hunt(const json_t *result, const char *dir)
{
    const json_t *rest = json_object_get(result, "without_findings");
    json_t *outcome = tc_outcome_of_result(result, dir, tc_result_exit_code(result));
    TC_AUTO(tc_found_list) list = {0};
    TC_AUTO(tc_buf) effort = {0};
    tc_outcome_set_status(outcome, rest ? (int)tc_json_integer(rest, "exit") : tc_result_exit_code(result),
                          tc_json_string(rest, "why"));
    tc_json_set(outcome, "remarks", tc_result_list_remarks(result, dir));
    tc_hunt_add_effort(result, &effort);
    tc_outcome_remark(outcome, TC_REMARK_NOTE, NULL, "seed 0x%08llx: %s", (unsigned long long)tc_json_seed(result),
                      tc_buf_get(&effort));
    tc_found_read(json_object_get(outcome, "findings"), &list);
    tc_found_sort(&list);
    if (list.count == 0 || !tc_found_fails(list.items))
        return outcome;
    const json_t *violation = tc_json_find(json_object_get(result, "violations"), "id", tc_buf_get(&list.items->id));
    json_t *breach = tc_outcome_open(outcome, "breach", json_object);
    for (const char *const *key = (const char *[]){"id", "text", "because", "first_bad", NULL}; *key; key++)
        tc_json_set_text(breach, *key, tc_json_string(violation, *key));
    tc_json_set_text(breach, "repeat", tc_buf_get(&list.items->repeat));
    return outcome;
}
