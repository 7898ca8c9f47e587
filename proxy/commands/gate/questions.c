/* Reads the result of a case that ran `turncoat probe`. */
#include "gate.h"

#include "reports/result/questions.h"
#include "reports/result/reactions.h"

#include <stdio.h>

/* Whether the question is open for want of a line that the result names. A line that is wrong is no such gap. */
static bool is_in_gap(const json_t *result, const json_t *question)
{
    return (tc_answer_of(question) == TC_ANSWER_INCONCLUSIVE || tc_answer_of(question) == TC_ANSWER_NOT_ASKED) &&
           tc_json_find(json_object_get(result, "untested"), "name", tc_json_string(question, "gap"));
}

/* Whether the question could not be tried. A probe that failed or ended early may have been able to. */
static bool is_omitted(const json_t *result, const json_t *question)
{
    const bool has_run_whole =
        !tc_probe_has_findings(result) && !*tc_json_string(result, "error") && tc_json_integer(result, "exit") == 3;
    return is_in_gap(result, question) || (has_run_whole && tc_answer_of(question) == TC_ANSWER_NOT_ASKED);
}

/* The summary must not lead with an omission, unless no question has passed. */
static void summarise_questions(const json_t *result, struct tc_gate_run *run)
{
    json_t *copy = json_deep_copy(result), *questions = json_object_get(copy, "questions");
    for (size_t i = json_array_size(questions); tc_probe_has_answers(result) && i-- > 0;)
        if (is_omitted(result, json_array_get(questions, i)))
            json_array_remove(questions, i);
    tc_result_summarise(copy, "", &run->summary);
    run->summary.names = run->names; /* the copy's names are freed with it */
    json_decref(copy);
}

static void add_remarks(const json_t *result, struct tc_gate_run *run)
{
    json_auto_t *copy = json_deep_copy(result);
    json_t *questions = json_object_get(copy, "questions");
    for (size_t i = json_array_size(questions); i-- > 0;)
        if (is_omitted(result, json_array_get(questions, i)))
            json_array_remove(questions, i);
    if (!run->remarks)
        run->remarks = json_array();
    json_auto_t *remarks = copy ? tc_result_list_remarks(copy, "") : NULL;
    json_array_extend(run->remarks, remarks);
}

static void describe_change(const json_t *result, const json_t *item, struct tc_gate_run *run)
{
    json_auto_t *described = json_object();
    tc_reactions_describe(result, item, described);
    tc_gate_set_text(&run->text, tc_json_string(described, "text"));
    tc_gate_set_text(&run->finding, tc_json_string(described, "finding"));
    tc_gate_set_text(&run->map, tc_json_string(described, "map"));
    run->map_line = (uint32_t)tc_json_integer(described, "map_line");
    if (tc_json_has(item, "repeat"))
        tc_gate_set_text(&run->repeat, tc_json_string(item, "repeat"));
}

int tc_gate_read_questions(const json_t *result, struct tc_gate_case *what, struct tc_gate_run *run)
{
    const json_t *item, *first = NULL, *questions = json_object_get(result, "questions");
    size_t i, omitted = 0;
    snprintf(what->whose, sizeof what->whose, "%s", tc_json_string(result, "subject"));
    what->world = tc_world_of(tc_json_string(result, "world"))->name;
    json_auto_t *of_map = json_array();
    tc_reactions_list(result, TC_SUMMARY_FAILED, of_map);
    add_remarks(result, run);
    for (int answer = TC_ANSWERS - 1; answer >= 0; answer--)
        json_array_foreach(questions, i, item)
        {
            if ((int)tc_answer_of(item) != answer)
                continue;
            first = first || !tc_answer_is_finding(tc_answer_of(item)) ? first : item;
            if (is_omitted(result, item)) {
                tc_gate_omit(what, tc_json_string(item, is_in_gap(result, item) ? "gap" : "name"), "%s",
                             *tc_json_string(item, "detail") ? tc_json_string(item, "detail") : "it was not asked");
                omitted++;
            }
        }
    first = first ? first : json_array_get(json_object_get(result, "findings"), 0);
    if (run->exit_code == 0 || omitted > 0)
        tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "%s", tc_json_string(result, "sentence"));
    summarise_questions(result, run);
    if (json_array_size(of_map) > 0) {
        describe_change(result, json_array_get(of_map, 0), run);
    } else if (first) {
        tc_gate_set_text(&run->finding, "probe");
        tc_gate_set_text(&run->repeat, tc_json_string(first, "repeat"));
    }
    const size_t missing = tc_probe_count(result, TC_ANSWER_INCONCLUSIVE) +
                           tc_probe_count(result, TC_ANSWER_NOT_ASKED) +
                           tc_reactions_count(result, TC_SUMMARY_INCONCLUSIVE);
    const bool has_passed = omitted == missing && tc_probe_has_answers(result) && !*tc_json_string(result, "error");
    return run->exit_code == 3 && has_passed ? 0 : run->exit_code;
}
