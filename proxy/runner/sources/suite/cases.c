/* Makes a case of the result from the outcomes of its commands: its runs, verdict, remarks and omissions. */
#include "suite.h"

#include "proxy/base/shell.h"
#include "proxy/base/words.h"
#include "reports/replica_names.h"
#include "reports/steps.h"

#include <stdio.h>

#define REMARKS_MAX 48 /* of one case, not counting those with a name */

static void copy_members(json_t *to, const json_t *from, const char *names)
{
    for (; *names; names += strspn(names, " ")) {
        const size_t len = strcspn(names, " ");
        json_object_setn(to, names, len, json_object_getn(from, names, len));
        names += len;
    }
}

/* ---- omissions ---- */

/* A line has the name of the case or of its entry, and covers either all parts or one. */
static bool is_named(const struct tc_gate *gate, const json_t *c, const char *part)
{
    const char *const wholes[] = {tc_json_string(c, "name"), tc_json_string(c, "entry")};
    for (size_t i = 0; i < sizeof wholes / sizeof *wholes; i++) {
        TC_AUTO(tc_buf) name = {0};
        const json_t *named = json_object_get(gate->spec, "named");
        tc_buf_format(&name, "%s: %s", wholes[i], part);
        if (tc_json_has(named, wholes[i]) || tc_json_has(named, tc_buf_get(&name)))
            return true;
    }
    return false;
}

static json_t *list_omission(struct tc_gate *gate, const json_t *c, const char *part, const char *reason)
{
    json_t *name = json_sprintf("%s%s%s", tc_json_string(c, "name"), *part ? ": " : "", part);
    json_t *entry = json_pack("{so ss sb}", "name", name, "reason", reason, "named", is_named(gate, c, part));
    return json_array_append_new(json_object_get(gate->result, "omissions"), entry) == 0 ? entry : NULL;
}

void tc_gate_omit(struct tc_gate *gate, const json_t *c, json_t *test, const char *part, const char *reason)
{
    const json_t *entry = list_omission(gate, c, part, reason);
    TC_AUTO(tc_summary) summary = {.outcome = TC_SUMMARY_INCONCLUSIVE};
    tc_outcome_remark(test, TC_REMARK_GAP, NULL, "%s%s%s", part, *part ? ": " : "", reason);
    if (!*part)
        tc_json_set_text(test, "need", reason);
    if (!*part && tc_row_verdict(test) == TC_ROW_PASSED)
        tc_json_set_text(test, "verdict", tc_row_word(TC_ROW_UNTESTED));
    if (tc_json_true(entry, "named"))
        return;
    tc_buf_format(&summary.happened, "\"%s\" was not tested: %s", tc_json_string(entry, "name"), reason);
    json_t *run = tc_row_make_run(TC_ROW_INCONCLUSIVE, tc_buf_get(&summary.happened));
    tc_buf_add(&summary.happened, ".");
    tc_buf_add(&summary.headline, "not all of the suite could be tested");
    tc_buf_add(&summary.check, "Supply what is missing. If the suite is to pass without it, accept the omission, "
                               "which names it in the suite's `untested`.");
    tc_result_store_summary(run, &summary);
    tc_row_add_run(test, run);
}

/* A case that a new finding has ended fails anyway. It is listed so that one --accept can write its line, too. */
static void foresee_omission(struct tc_gate *gate, const json_t *c, const char *finding)
{
    TC_AUTO(tc_buf) part = {0};
    tc_buf_format(&part, TC_GATE_ENDED_BY "%s", finding);
    tc_json_set_text(list_omission(gate, c, tc_buf_get(&part), TC_GATE_ENDED_REASON), "finding", finding);
}

/* ---- runs ---- */

static bool needs_no_fault(const struct tc_gate *gate, const struct tc_found *found)
{
    for (uint32_t i = 0; found && i < gate->tracked_count; i++)
        if (tc_json_is(gate->tracked[i]->file, "path", tc_buf_get(&found->file)))
            return (gate->tracked[i]->needs & TC_MIX_BIT(0)) != 0;
    return false;
}

/* Of the base build only the times count. A retry never excuses a run that has failed. */
static json_t *judge_outcome(const struct tc_gate *gate, const json_t *c, const json_t *unit, const json_t *outcome)
{
    char line[TC_SHELL_LINE_MAX];
    TC_AUTO(tc_found_list) findings = {0};
    tc_found_read(json_object_get(outcome, "classified"), &findings);
    const bool is_last = tc_json_integer(unit, "attempt") == tc_json_integer(gate->spec, "repeats");
    json_t *run = tc_gate_judge_run(&(struct tc_judged_run){gate->spec, c, outcome, &findings, is_last,
                                                            needs_no_fault(gate, tc_found_get_ending(&findings))});
    if (tc_json_true(unit, "other"))
        tc_json_set(run, "other", json_true());
    if (tc_json_true(unit, "other") && tc_json_has(run, "directory") && tc_row_verdict(run) != TC_ROW_NOT_RUN)
        tc_json_set_text(run, "verdict", tc_row_word(TC_ROW_PASSED));
    if (tc_json_has(unit, "retry") && tc_row_verdict(run) == TC_ROW_INCONCLUSIVE)
        tc_json_set(run, "repeated", json_true());
    const char *repeat = tc_json_string(run, "repeat");
    if (tc_json_has(unit, "seed") && (!*repeat || strstr(repeat, "=" TC_SHELL_WITHHELD))) {
        json_auto_t *words = tc_gate_list_words(gate, c, unit);
        tc_argv_write(words, line, sizeof line);
        tc_json_set_text(run, "repeat", line);
    }
    return run;
}

/* A run that was repeated keeps only the claim that it was repeated for, and what was set aside in it. */
static void add_remarks(const json_t *run, json_t *test)
{
    const json_t *remarks = json_object_get(run, "remarks");
    const char *missed = tc_json_has(run, "step") ? TC_STEPS_KEY : "premise";
    for (size_t i = 0; i < json_array_size(remarks) && !tc_json_true(run, "other"); i++) {
        const json_t *remark = json_array_get(remarks, i);
        const char *name = json_string_value(json_object_get(remark, "name")), *text = tc_json_string(remark, "text");
        const json_t *found = tc_json_find(json_object_get(run, "classified"), "id", tc_json_string(remark, "id"));
        const bool is_full = json_array_size(json_object_get(test, "remarks")) >= REMARKS_MAX;
        const bool is_dropped = tc_json_true(run, "repeated") && tc_remark_is_reason(remark);
        if (is_dropped && tc_json_is(remark, "name", missed) && is_full)
            tc_outcome_remark(test, TC_REMARK_REPEATED, NULL, "more runs, which result.json lists");
        else if (is_dropped && tc_json_is(remark, "name", missed))
            tc_outcome_remark(test, TC_REMARK_REPEATED, NULL, "seed %s missed its %s (%s)", tc_json_string(run, "seed"),
                              text, tc_json_string(run, "directory"));
        else if (!is_dropped && !tc_json_is(found, "state", "known") && (name || !is_full))
            tc_outcome_remark(test, tc_json_string(remark, "kind"), name, "%s", text);
    }
}

/* Says which replicas ran, and how many oracles were tested in the run that tested the fewest. */
static void describe_runs(struct tc_gate *gate, const json_t *c, json_t *test)
{
    const json_t *runs = json_object_get(test, "results"), *least = NULL;
    json_t *replicas = NULL;
    add_remarks(tc_row_decisive(gate->result, test), test);
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const bool counts = !tc_json_true(run, "other") && !tc_json_true(run, "repeated");
        add_remarks(run, test);
        copy_members(test, run, "protocol world need");
        if (tc_json_has(run, "exit") && tc_row_verdict(run) != TC_ROW_SKIPPED)
            replicas = json_object_get(tc_json_has(run, "replicas") ? run : c, "replicas");
        if (counts && tc_json_has(run, "oracles_total") &&
            (!least || tc_json_integer(run, "oracles_judged") < tc_json_integer(least, "oracles_judged")))
            least = run;
        for (const char *const *key = (const char *[]){"questions_total", "questions_skipped", NULL}; *key; key++)
            tc_json_set(gate->result, *key,
                        json_integer(tc_json_integer(gate->result, *key) + tc_json_integer(run, *key)));
    }
    if (tc_json_has(test, "need"))
        tc_outcome_remark(test, TC_REMARK_GAP, NULL, "%s", tc_json_string(test, "need"));
    if (tc_json_true(c, "is_provided"))
        json_object_set(test, "provided", replicas);
    if (json_is_string(replicas))
        tc_outcome_remark(test, TC_REMARK_REPLICAS, NULL, "%s", json_string_value(replicas));
    if (least)
        tc_outcome_remark(test, TC_REMARK_JUDGED, NULL, "%lld of %lld oracles%s%s",
                          (long long)tc_json_integer(least, "oracles_judged"),
                          (long long)tc_json_integer(least, "oracles_total"),
                          tc_json_has(least, "unjudged") ? ". Not tested: " : "", tc_json_string(least, "unjudged"));
}

/* Leaves of each run what result.json has. The worker has pruned the runs that ended with 0. */
static void close_runs(struct tc_gate *gate, const json_t *c, json_t *test)
{
    json_t *runs = json_object_get(test, "results");
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const bool is_spare =
            tc_json_true(run, "repeated") ? !tc_row_fails(test) : tc_json_is(run, "verdict", "passed");
        json_t *entry = json_object();
        if (is_spare && tc_json_has(run, "oracles") && tc_json_integer(run, "exit") != 0 &&
            !tc_json_true(gate->spec, "keeps_files"))
            tc_outcome_prune(tc_json_string(run, "directory"));
        if (tc_json_has(run, "ended_by"))
            foresee_omission(gate, c, tc_json_string(run, "ended_by"));
        copy_members(
            entry, run,
            "seed verdict exit other repeated seconds directory finding id text because file first_bad repeat "
            "changed update map map_line nearest step claims oracles_judged oracles_total summary " TC_NAMES_KEY);
        json_array_set_new(runs, i, entry);
    }
}

json_t *tc_gate_conclude_case(struct tc_gate *gate, const json_t *c)
{
    json_auto_t *units = tc_gate_list_units(c);
    json_auto_t *test = json_pack("{ss s[] s[]}", "verdict", "passed", "remarks", "results");
    json_auto_t *omissions = json_object();
    bool has_run = false;
    copy_members(test, c, "name scenario protocol world file");
    json_object_update(omissions, json_object_get(c, "omissions"));
    add_remarks(c, test);
    for (size_t i = 0; i < json_array_size(units); i++) {
        const json_t *unit = json_array_get(units, i), *outcomes = json_object_get(unit, "outcomes");
        for (size_t k = 0; k < json_array_size(outcomes); k++, has_run = true) {
            json_t *run = judge_outcome(gate, c, unit, json_array_get(outcomes, k));
            json_object_update(omissions, tc_json_true(run, "other") ? NULL : json_object_get(run, "omissions"));
            if (tc_json_true(run, "repeated"))
                json_array_append_new(json_object_get(test, "results"), run);
            else
                tc_row_add_run(test, run);
        }
        if (tc_json_has(unit, "retry"))
            continue;
        json_object_update(omissions, json_object_get(unit, "omissions"));
        json_array_extend(tc_outcome_open(gate->result, "notes", json_array), json_object_get(unit, "notes"));
        add_remarks(unit, test);
    }
    if (!has_run && gate->campaign->is_partial)
        return NULL;
    describe_runs(gate, c, test);
    for (void *item = json_object_iter(omissions); item; item = json_object_iter_next(omissions, item))
        tc_gate_omit(gate, c, test, json_object_iter_key(item), tc_json_string(omissions, json_object_iter_key(item)));
    close_runs(gate, c, test);
    return json_incref(test);
}

/* ---- what no run needed: once its bug is fixed, an excuse only hides the next one ---- */

static bool has_used(const struct tc_gate *gate, const json_t *test, const char *name)
{
    const json_t *remarks = json_object_get(test, "remarks");
    for (size_t i = 0; i < json_array_size(remarks); i++) {
        const json_t *remark = json_array_get(remarks, i);
        if (tc_json_is(remark, "name", basename(name)) &&
            (tc_json_is(remark, "kind", TC_REMARK_WAIVED) || tc_json_is(remark, "kind", TC_REMARK_SET_ASIDE)))
            return true;
    }
    for (uint32_t i = 0; i < gate->findings.count; i++) {
        const struct tc_found *found = &gate->findings.items[i];
        if (found->state == TC_FOUND_WAIVED && tc_found_has_case(found, tc_json_string(test, "name")) &&
            (strcmp(tc_buf_get(&found->oracle), name) == 0 || strcmp(tc_buf_get(&found->rule), name) == 0))
            return true;
    }
    return false;
}

/* Whether the cases of a waiver came to a verdict without this name. */
static bool is_unused(const struct tc_gate *gate, const json_t *tests, const json_t *waiver, const char *name)
{
    bool has_run = false;
    for (size_t i = 0; i < json_array_size(tests); i++) {
        const json_t *test = json_array_get(tests, i);
        if (!tc_json_has(json_object_get(waiver, "cases"), tc_json_string(test, "name")) ||
            tc_row_verdict(test) == TC_ROW_UNTESTED)
            continue;
        if (tc_list_has("skipped,not run,error", tc_json_string(test, "verdict")) || has_used(gate, test, name))
            return false;
        has_run = true;
    }
    return has_run;
}

static bool has_missed(const json_t *c, const char *finding)
{
    json_auto_t *units = tc_gate_list_units(c);
    for (size_t i = 0; i < json_array_size(units); i++) {
        const json_t *outcomes = json_object_get(json_array_get(units, i), "outcomes");
        for (size_t k = 0; k < json_array_size(outcomes); k++)
            if (tc_json_find(json_object_get(json_array_get(outcomes, k), "thresholds"), "finding", finding) ||
                tc_json_is(json_array_get(outcomes, k), "status", "not run"))
                return true;
    }
    return false;
}

void tc_gate_note_unused(struct tc_gate *gate, const json_t *tests)
{
    const json_t *waivers = json_object_get(gate->spec, "waivers"), *held = json_object_get(gate->spec, "quarantine");
    for (size_t i = 0; i < json_array_size(waivers); i++) {
        const json_t *waiver = json_array_get(waivers, i);
        json_t *names = json_object_get(waiver, "names");
        TC_AUTO(tc_buf) unused = {0};
        for (void *item = json_object_iter(names); item; item = json_object_iter_next(names, item))
            if (is_unused(gate, tests, waiver, json_object_iter_key(item)))
                tc_buf_format(&unused, "%s\"%s\"", unused.len > 0 ? ", " : "", json_object_iter_key(item));
        if (unused.len > 0)
            tc_outcome_note(gate->result,
                            "%s: not used: no run needed to waive %s. A waiver that stays can hide the next bug.",
                            tc_json_string(waiver, "place"), tc_buf_get(&unused));
    }
    for (size_t i = 0; i < json_array_size(held); i++) {
        const json_t *entry = json_array_get(held, i);
        const char *name = tc_json_string(entry, "case"), *finding = tc_json_string(entry, "finding");
        if (!has_missed(tc_json_find(gate->cases, "name", name), finding))
            tc_outcome_note(gate->result, "%s: not used: %s has no finding of %s; owner %s can remove the entry",
                            tc_json_string(entry, "place"), name, finding, tc_json_string(entry, "owner"));
    }
}
