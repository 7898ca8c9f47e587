/* The questions and the map as the cases of a gate, from which junit.xml and the annotations of CI are made. */
#include "probe.h"

#include "found_probe.h"
#include "reactions.h"
#include "reports/ci/ci.h"
#include "reports/gate/document.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CASE_NAME_MAX 512
#define CELLS_MAX     100u /* that become cases */

struct cases {
    struct tc_gate_result gate;
    char (*names)[CASE_NAME_MAX];
};

static enum tc_gate_verdict choose_verdict(enum tc_answer answer)
{
    switch (answer) {
    case TC_ANSWER_REFUSED:
        return TC_GATE_PASSED;
    case TC_ANSWER_SKIPPED:
        return TC_GATE_QUARANTINED; /* a skipped test that fails nothing */
    case TC_ANSWER_NOT_ASKED:
        return TC_GATE_NOT_RUN;
    case TC_ANSWER_INCONCLUSIVE:
        return TC_GATE_INCONCLUSIVE;
    case TC_ANSWER_ERROR:
        return TC_GATE_ERROR;
    default:
        return TC_GATE_VIOLATED;
    }
}

static void set_evidence(const json_t *item, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) text = {0};
    const json_t *line;
    size_t i;
    json_array_foreach(json_object_get(item, "evidence"), i, line)
    {
        tc_buf_format(&text, "%s%s", i > 0 ? "; " : "", json_is_string(line) ? json_string_value(line) : "");
    }
    tc_gate_set_text(&run->evidence, tc_buf_get(&text));
}

/* Adds a case with one run, and returns that. The caller fills in the name. NULL: out of memory. */
static struct tc_gate_run *begin_case(struct cases *c, const json_t *result)
{
    struct tc_gate_run *run = tc_gate_add_run(&c->gate);
    if (!run)
        return NULL;
    const uint32_t at = c->gate.case_count++;
    c->gate.cases[at] = (struct tc_gate_case){.name = c->names[at], .world = tc_json_string(result, "world")};
    snprintf(c->gate.cases[at].protocol, sizeof c->gate.cases[at].protocol, "%s", tc_json_string(result, "protocol"));
    run->at = at;
    run->names = json_incref(tc_names_of(result));
    return run;
}

/* Sets the directory and the id of a finding. */
static void set_source(const char *dir, const json_t *item, struct tc_gate_run *run)
{
    char path[TC_SUBPATH_MAX];
    TC_AUTO(tc_buf) id = {0};
    if (run->verdict != TC_GATE_VIOLATED)
        return;
    tc_probe_add_id(item, &id);
    tc_gate_set_text(&run->id, tc_buf_get(&id));
    snprintf(path, sizeof path, "%s/%s", dir, tc_json_string(item, "run"));
    tc_gate_set_text(&run->dir, tc_json_has(item, "run") ? path : NULL);
}

/* Adds a case for a question or a finding. False: out of memory. */
static bool add_case(struct cases *c, const json_t *result, const char *dir, const json_t *item)
{
    const bool is_question = tc_json_has(item, "answer");
    const bool has_rule = *tc_json_string(item, "rule");
    const uint32_t at = c->gate.case_count;
    struct tc_gate_run *run = begin_case(c, result);
    TC_AUTO(tc_buf) text = {0};
    if (!run)
        return false;
    if (is_question)
        snprintf(c->names[at], CASE_NAME_MAX, "%s/%s", tc_json_string(item, "probe"), tc_json_string(item, "name"));
    else
        snprintf(c->names[at], CASE_NAME_MAX, "oracle %s%s%s", tc_json_string(item, "oracle"), has_rule ? ", " : "",
                 has_rule ? tc_json_string(item, "because") : "");
    run->verdict = is_question ? choose_verdict(tc_answer_of(item)) : TC_GATE_VIOLATED;
    if (is_question)
        tc_probe_add_sentence(item, &text);
    if (tc_json_has(item, "violation"))
        tc_buf_format(&text, "%s%s", is_question ? "; " : "", tc_json_string(item, "violation"));
    tc_gate_set_text(&run->text, tc_buf_get(&text));
    tc_gate_set_text(&run->finding, tc_json_string(item, is_question ? "answer" : "oracle"));
    tc_gate_set_text(&run->because, tc_json_string(item, "because"));
    tc_gate_set_text(&run->repeat, tc_json_string(item, "repeat"));
    set_evidence(item, run);
    set_source(dir, item, run);
    return true;
}

void tc_reactions_describe_run(const json_t *result, const json_t *item, struct tc_gate_run *run)
{
    const json_t *map = tc_reactions_of(result);
    TC_AUTO(tc_summary) s = {0};
    tc_reactions_explain(result, item, &s);
    tc_buf_format(&s.headline, ".%s%s", s.happened.len > 0 ? " " : "", tc_buf_get(&s.happened));
    tc_gate_set_text(&run->text, tc_buf_get(&s.headline));
    tc_gate_set_text(&run->finding, tc_json_string(item, tc_reactions_is_finding(item) ? "name" : "status"));
    if (tc_json_has(item, "repeat"))
        tc_gate_set_text(&run->repeat, tc_json_string(item, "repeat"));
    if (s.changed.len > 0 && !tc_json_has(map, "against")) {
        tc_gate_set_text(&run->map, tc_json_string(map, "file"));
        run->map_line = (uint32_t)tc_json_integer(item, "line");
    }
}

/* Adds a case for a cell or a finding of the map. False: out of memory. */
static bool add_map_item(struct cases *c, const json_t *result, const char *dir, const json_t *item)
{
    static const enum tc_gate_verdict verdicts[] = {[TC_SUMMARY_PASSED] = TC_GATE_QUARANTINED,
                                                    [TC_SUMMARY_FAILED] = TC_GATE_VIOLATED,
                                                    [TC_SUMMARY_INCONCLUSIVE] = TC_GATE_INCONCLUSIVE};
    struct tc_gate_run *run = begin_case(c, result);
    TC_AUTO(tc_buf) name = {0};
    if (!run)
        return false;
    tc_reactions_add_name(item, &name);
    snprintf(c->names[run->at], CASE_NAME_MAX, "reactions/%s", tc_buf_get(&name));
    run->verdict = verdicts[tc_reactions_judge(result, item)];
    tc_reactions_explain(result, item, &run->summary);
    tc_reactions_describe_run(result, item, run);
    set_source(dir, item, run);
    return true;
}

/* The cells that did not pass are cases. If there are none, one case stands for the map. False: out of memory. */
static bool add_map(struct cases *c, const json_t *result, const char *dir)
{
    const json_t *findings = tc_reactions_findings(result);
    json_t *items = json_array();
    size_t cells = 0;
    bool is_whole = items != NULL;
    tc_reactions_list(result, TC_SUMMARY_FAILED, items);
    tc_reactions_list(result, TC_SUMMARY_INCONCLUSIVE, items);
    for (size_t i = 0; is_whole && i < json_array_size(items); i++)
        if (tc_reactions_is_cell(json_array_get(items, i)) && cells++ < CELLS_MAX)
            is_whole = add_map_item(c, result, dir, json_array_get(items, i));
    json_decref(items);
    if (cells > CELLS_MAX)
        tc_gate_note(&c->gate, "%zu more cells are changed or open; the report has them", cells - CELLS_MAX);
    for (size_t i = 0; is_whole && i < json_array_size(findings); i++)
        is_whole = add_map_item(c, result, dir, json_array_get(findings, i));
    if (!is_whole || cells > 0)
        return is_whole;
    struct tc_gate_run *run = begin_case(c, result);
    if (!run)
        return false;
    snprintf(c->names[run->at], CASE_NAME_MAX, "reactions");
    run->verdict = tc_reactions_count_variants(result) > 0 ? TC_GATE_PASSED : TC_GATE_QUARANTINED;
    if (*tc_json_string(result, "error"))
        run->verdict = TC_GATE_NOT_RUN;
    tc_gate_set_text(&run->text, tc_json_string(result, "sentence"));
    tc_reactions_add_remarks(result, run);
    return true;
}

void tc_reactions_add_remarks(const json_t *result, struct tc_gate_run *run)
{
    struct tc_buf text = {0};
    tc_reactions_add_reminder(result, &text);
    if (text.len > 0)
        tc_gate_remark(&run->remarks, TC_GATE_RECORDED, "map", "%s", tc_buf_get(&text));
    tc_buf_free(&text);
    tc_reactions_add_unreached(result, &text);
    if (text.len > 0)
        tc_gate_remark(&run->remarks, TC_GATE_GAP, tc_buf_get(&text), "%s", tc_buf_get(&text));
    tc_buf_free(&text);
    tc_reactions_add_notes(result, &text);
    for (char *rest = text.data; rest;)
        tc_gate_remark(&run->remarks, TC_GATE_MAP, NULL, "%s", strsep(&rest, "\n"));
    tc_buf_free(&text);
}

static void free_cases(struct cases *c)
{
    tc_gate_result_free(&c->gate);
    free(c->names);
}

/* The cases borrow from `result`. False: out of memory. Free them in every case. */
static bool make_cases(const json_t *result, const char *dir, struct cases *c)
{
    const json_t *const lists[] = {json_object_get(result, "questions"), json_object_get(result, "findings")};
    const size_t count = json_array_size(lists[0]) + json_array_size(lists[1]) +
                         json_array_size(tc_reactions_findings(result)) + CELLS_MAX;
    const json_t *item;
    size_t i;
    memset(c, 0, sizeof *c);
    c->gate.cases = calloc(count + 1, sizeof *c->gate.cases);
    c->names = calloc(count + 1, sizeof *c->names);
    bool is_whole = c->gate.cases && c->names;
    if (is_whole && tc_reactions_of(result))
        is_whole = add_map(c, result, dir);
    for (size_t k = 0; k < 2; k++)
        for (i = 0; is_whole && i < json_array_size(lists[k]); i++)
            is_whole = add_case(c, result, dir, json_array_get(lists[k], i));
    snprintf(c->gate.name, sizeof c->gate.name, "%s", tc_json_string(result, "name"));
    snprintf(c->gate.started, sizeof c->gate.started, "%s", tc_json_string(result, "started"));
    tc_found_of_probe(result, dir, &c->gate.findings);
    tc_found_sort(&c->gate.findings);
    c->gate.untested = json_incref(json_object_get(result, "untested"));
    c->gate.seconds = tc_json_number(result, "seconds");
    c->gate.interrupted = tc_json_is(result, "verdict", "interrupted");
    json_array_foreach(json_object_get(result, "notes"), i, item)
    {
        tc_gate_note(&c->gate, "%s", json_is_string(item) ? json_string_value(item) : "");
    }
    if (*tc_json_string(result, "error"))
        tc_gate_note(&c->gate, "%s", tc_json_string(result, "error"));
    if (is_whole)
        tc_gate_judge(&c->gate);
    return is_whole;
}

bool tc_probe_add_tests(struct tc_doc *root, const json_t *result, const char *dir)
{
    struct cases c;
    const bool is_whole = make_cases(result, dir, &c);
    if (is_whole)
        tc_gate_add_tests(root, &c.gate);
    free_cases(&c);
    return is_whole;
}

void tc_probe_show_ci(const json_t *result, const char *dir)
{
    struct cases c;
    TC_AUTO(tc_summary) summary = {0};
    tc_probe_summarise(result, &summary);
    if (make_cases(result, dir, &c))
        tc_ci_show_questions(&c.gate, &summary);
    free_cases(&c);
}
