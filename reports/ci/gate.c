#include "ci_parts.h"

#include "reports/gate/document.h"
#include "reports/gate/untested.h"

#include <string.h>

static enum tc_ci_weight choose_weight(enum tc_gate_verdict verdict)
{
    return !tc_gate_fails(verdict) ? TC_CI_PASSED : verdict <= TC_GATE_NOT_RUN ? TC_CI_UNSURE : TC_CI_FAILED;
}

/* The real time of all runs of a case. */
static void set_time(json_t *item, const struct tc_gate_result *gate, uint32_t at)
{
    TC_AUTO(tc_buf) time = {0};
    double seconds = 0;
    for (uint32_t i = 0; i < gate->run_count; i++)
        seconds += gate->runs[i].at == at ? gate->runs[i].seconds : 0;
    tc_buf_duration(&time, (uint64_t)(seconds * 1e9));
    tc_json_set_text(item, "time", tc_buf_get(&time));
}

/* The open and broken claims of each case, what was not tested, the other remarks, and the notes. */
static json_t *list_remarks(const struct tc_gate_result *gate)
{
    json_t *all = json_array(), *groups = tc_gate_group_remarks(gate);
    for (uint32_t i = 0; i < gate->case_count; i++) {
        const struct tc_gate_case *c = &gate->cases[tc_gate_nth(gate, i)];
        const struct tc_gate_run *run = tc_gate_decisive(gate, tc_gate_nth(gate, i));
        for (size_t k = 0; k < json_array_size(c->remarks); k++) {
            json_t *remark = json_array_get(c->remarks, k);
            json_t *copy = tc_gate_is_reason(remark) ? json_copy(remark) : NULL;
            if (copy) {
                tc_json_set_text(copy, "cases", c->name);
                tc_names_store(copy, run ? run->names : NULL);
                json_array_append_new(all, copy);
            }
        }
    }
    for (size_t i = 0; i < json_array_size(gate->untested); i++) {
        TC_AUTO(tc_buf) text = {0};
        tc_untested_add_sentence(json_array_get(gate->untested, i), &text);
        tc_gate_remark(&all, TC_GATE_GAP, NULL, "%s", tc_buf_get(&text));
    }
    json_array_extend(all, groups);
    json_decref(groups);
    for (uint32_t i = 0; i < gate->note_count; i++)
        tc_gate_remark(&all, TC_GATE_NOTE, NULL, "%s", gate->notes[i]);
    return all;
}

/* A map that is not committed is recorded anew in each job, and never compared. Likewise, a finding that is
 * not committed as fixed can return unnoticed. */
static void warn_of_recorded_files(struct tc_ci *ci)
{
    for (size_t i = 0; i < json_array_size(ci->remarks); i++) {
        const json_t *remark = json_array_get(ci->remarks, i);
        const bool is_recorded = tc_json_is(remark, "kind", TC_GATE_RECORDED);
        json_t *item = is_recorded ? tc_ci_add(ci, TC_CI_UNSURE) : NULL;
        if (!item)
            continue;
        tc_json_set_text(item, "name", tc_json_string(remark, "cases"));
        tc_json_set_text(item, "verdict",
                         strstr(tc_json_string(remark, "cases"), TC_FOUND_CASE) ? "fix recorded" : "map recorded");
        tc_json_set_text(item, "text", tc_json_string(remark, "text"));
    }
}

/* `are_questions`: the cases have no time of their own, and none is in quarantine: such a case was skipped. */
static void show_cases(const struct tc_gate_result *gate, const struct tc_summary *summary, bool are_questions)
{
    struct tc_ci ci = {.remarks = list_remarks(gate),
                       .summary = summary,
                       .verdict = gate->interrupted ? "interrupted" : tc_gate_verdict_name(tc_gate_total(gate))};
    tc_found_copy(&gate->findings, &ci.findings);
    for (uint32_t nth = 0; nth < gate->case_count; nth++) {
        const uint32_t i = tc_gate_nth(gate, nth);
        const struct tc_gate_case *c = &gate->cases[i];
        const struct tc_gate_run *run = tc_gate_decisive(gate, i);
        json_t *item = tc_ci_add(&ci, choose_weight(c->verdict));
        if (!item)
            continue;
        tc_json_set_text(item, "name", c->name);
        tc_json_set_text(item, "protocol", c->protocol);
        tc_json_set_text(item, "world", c->world);
        tc_json_set_text(
            item, "verdict",
            tc_gate_verdict_name(are_questions && c->verdict == TC_GATE_QUARANTINED ? TC_GATE_UNTESTED : c->verdict));
        tc_json_set_text(item, "file", c->file);
        if (!are_questions)
            set_time(item, gate, i);
        if (!run || c->verdict == TC_GATE_PASSED)
            continue;
        tc_names_store(item, run->names);
        tc_json_set_text(item, "id", run->id);
        tc_json_set(item, "listed", json_boolean(tc_gate_is_listed(gate, run)));
        tc_json_set_text(item, "finding", run->finding);
        tc_json_set_text(item, "text", run->text);
        if (tc_gate_has_summary(run))
            tc_json_set_text(item, "headline", tc_buf_get(&run->summary.headline));
        tc_json_set_text(item, "because", run->because);
        tc_json_set_text(item, "first_bad", run->first_bad);
        tc_json_set_text(item, "repeat", run->repeat);
        tc_json_set_text(item, "dir", run->dir);
        tc_json_set_text(item, "changed", tc_buf_get(&run->summary.changed));
        tc_json_set_text(item, "intended", tc_buf_get(&run->summary.intended));
        tc_json_set_text(item, "file", run->map);
        tc_json_set(item, "line", json_integer(run->map_line));
        json_object_update(item, run->step);
    }
    warn_of_recorded_files(&ci);
    json_t *item = tc_gate_why(gate) ? tc_ci_add(&ci, TC_CI_UNSURE) : NULL;
    if (item) {
        tc_json_set_text(item, "name", gate->name);
        tc_json_set_text(item, "verdict", tc_gate_verdict_name(TC_GATE_INCONCLUSIVE));
        tc_json_set_text(item, "text", tc_gate_why(gate));
    }
    tc_ci_write(&ci, are_questions ? "probe" : "gate", gate->name);
}

void tc_ci_show_gate(const struct tc_gate_result *gate)
{
    TC_AUTO(tc_summary) summary = {0};
    tc_gate_summarise(gate, &summary);
    show_cases(gate, &summary, false);
}

void tc_ci_show_questions(const struct tc_gate_result *questions, const struct tc_summary *summary)
{
    show_cases(questions, summary, true);
}
