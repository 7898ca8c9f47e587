/* Reads the result of a case that ran `turncoat probe`. */
#include "gate.h"

#include "reports/gate/untested.h"
#include "reports/probe/probe.h"
#include "reports/probe/reactions.h"

#include <stdio.h>

#define REMARKS_MAX 24 /* findings and open questions that the gate shows; the probe's own page has all */

/* A question that fails the case is a reason of its verdict. */
static void add_question(const json_t *question, struct tc_gate_run *run)
{
    const enum tc_answer answer = tc_answer_of(question);
    TC_AUTO(tc_buf) text = {0};
    tc_probe_add_sentence(question, &text);
    if (answer >= TC_ANSWER_INCONCLUSIVE && json_array_size(run->remarks) < REMARKS_MAX)
        tc_gate_remark(&run->remarks, tc_answer_is_finding(answer) ? TC_GATE_BROKEN : TC_GATE_OPEN,
                       tc_json_string(question, "name"), "%s: %s", tc_answer_name(answer), tc_buf_get(&text));
    else if (tc_json_true(question, "waived"))
        tc_gate_remark(&run->remarks, TC_GATE_WAIVED, tc_json_string(question, "name"), "question %s",
                       tc_json_string(question, "name"));
}

static void add_skipped(const json_t *questions, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) names = {0};
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *question = json_array_get(questions, i);
        if (tc_answer_of(question) == TC_ANSWER_SKIPPED && !tc_json_true(question, "waived"))
            tc_buf_format(&names, "%s%s", names.len > 0 ? ", " : "", tc_json_string(question, "name"));
    }
    if (names.len > 0)
        tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "skipped, as the probe's page explains: %s",
                       tc_buf_get(&names));
}

/* Whether the question is open for want of a line that the result names. A line that is wrong is no such gap. */
static bool is_in_gap(const json_t *result, const json_t *question)
{
    return (tc_answer_of(question) == TC_ANSWER_INCONCLUSIVE || tc_answer_of(question) == TC_ANSWER_NOT_ASKED) &&
           tc_untested_has(json_object_get(result, "untested"), tc_json_string(question, "gap"));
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
    tc_probe_summarise(copy, &run->summary);
    run->summary.names = run->names; /* the copy's names are freed with it */
    json_decref(copy);
}

/* Adds the map's items that have this outcome as remarks of this kind, and returns the first of them or NULL. */
static const json_t *add_map_items(const json_t *result, enum tc_summary_outcome outcome, const char *kind,
                                   struct tc_gate_run *run)
{
    json_auto_t *items = json_array();
    tc_reactions_list(result, outcome, items);
    for (size_t i = 0; i < json_array_size(items) && i < REMARKS_MAX / 2; i++) {
        TC_AUTO(tc_summary) summary = {0};
        tc_reactions_explain(result, json_array_get(items, i), &summary);
        tc_gate_remark(&run->remarks, kind, NULL, "%s", tc_buf_get(&summary.headline));
    }
    const json_t *first = json_array_get(items, 0); /* the result keeps it alive */
    return first;
}

int tc_gate_read_questions(const json_t *result, struct tc_gate_case *what, struct tc_gate_run *run)
{
    const json_t *item, *first = NULL, *questions = json_object_get(result, "questions");
    size_t i, omitted = 0;
    snprintf(what->whose, sizeof what->whose, "%s", tc_json_string(result, "subject"));
    what->world = tc_world_of(tc_json_string(result, "world"))->name;
    const json_t *of_map = add_map_items(result, TC_SUMMARY_FAILED, TC_GATE_BROKEN, run);
    tc_reactions_add_remarks(result, run);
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
            } else {
                add_question(item, run);
            }
        }
    json_array_foreach(json_object_get(result, "findings"), i, item)
    {
        first = first ? first : item;
        tc_gate_remark(&run->remarks, TC_GATE_BROKEN, NULL, "%s", tc_json_string(item, "violation"));
    }
    json_array_foreach(json_object_get(result, "notes"), i, item)
    {
        tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "%s", json_is_string(item) ? json_string_value(item) : "");
    }
    if (run->exit_code == 0 || omitted > 0)
        tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "%s", tc_json_string(result, "sentence"));
    if (*tc_json_string(result, "assumed"))
        tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "%s", tc_json_string(result, "assumed"));
    add_skipped(questions, run);
    summarise_questions(result, run);
    add_map_items(result, TC_SUMMARY_INCONCLUSIVE, TC_GATE_OPEN, run);
    if (of_map) {
        tc_reactions_describe_run(result, of_map, run);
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
