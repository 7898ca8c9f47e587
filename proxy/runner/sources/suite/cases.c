/* Makes a case of the result from the outcomes of its commands: its runs, verdict, remarks and omissions. */
#include "suite.h"

#include "oracles/judge/judge.h"
#include "proxy/base/shell.h"
#include "proxy/base/words.h"
#include "reports/replica_names.h"
#include "reports/steps.h"

#define REMARKS_MAX 48 /* of one case, not counting those with a name */

/* ---- omissions ---- */

/* A line of the suite has the name of the case or of its entry, and covers either all parts or one. */
static json_t *list_omission(struct tc_gate *gate, const json_t *c, const char *part, const char *reason)
{
    const json_t *lines = json_object_get(gate->spec, "named");
    json_t *name = json_sprintf("%s%s%s", tc_json_string(c, "name"), *part ? ": " : "", part);
    json_auto_t *of_entry = json_sprintf("%s: %s", tc_json_string(c, "entry"), part);
    const bool is_named =
        tc_json_has(lines, tc_json_string(c, "name")) || tc_json_has(lines, tc_json_string(c, "entry")) ||
        json_object_get(lines, json_string_value(name)) || json_object_get(lines, json_string_value(of_entry));
    json_t *entry = json_pack("{so ss sb}", "name", name, "reason", reason, "named", is_named);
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

/* ---- runs ---- */

static bool needs_no_fault(const struct tc_gate *gate, const struct tc_found *found)
{
    for (const struct tc_tracked *t = gate->tracked; t && found; t = t->later)
        if (tc_json_is(t->file, "path", tc_buf_get(&found->file)))
            return (t->needs & TC_MIX_BIT(0)) != 0;
    return false;
}

/* Of the base build only the times count. A retry never excuses a run that has failed. */
static json_t *judge_outcome(const struct tc_gate *gate, const json_t *c, const json_t *unit, const json_t *outcome)
{
    char line[TC_SHELL_LINE_MAX];
    TC_AUTO(tc_found_list) findings = {0};
    tc_found_read(json_object_get(outcome, "classified"), &findings);
    const bool is_last = tc_json_integer(unit, "attempt") == tc_json_integer(gate->spec, "repeats");
    json_t *run = tc_gate_judge_run(
        &(struct tc_judged_run){c, outcome, &findings, is_last, needs_no_fault(gate, tc_found_get_ending(&findings))});
    if (tc_json_true(unit, "other")) {
        tc_json_set(run, "other", json_true());
        json_object_del(run, "remarks");
        json_object_del(run, "omissions");
        if (tc_json_has(run, "directory") && tc_row_verdict(run) != TC_ROW_NOT_RUN)
            tc_json_set_text(run, "verdict", tc_row_word(TC_ROW_PASSED));
    }
    if (tc_json_true(unit, "is_retried") && tc_row_verdict(run) == TC_ROW_INCONCLUSIVE)
        tc_json_set(run, "repeated", json_true());
    const char *repeat = tc_json_string(run, "repeat");
    if (tc_json_has(unit, "seed") && (!*repeat || strstr(repeat, "=" TC_SHELL_WITHHELD))) {
        json_auto_t *words = tc_gate_list_words(gate, c, unit);
        tc_argv_write(words, line, sizeof line);
        tc_json_set_text(run, "repeat", line);
    }
    return run;
}

/* Of the reasons and oracles of a run that was repeated, only the claim that it was repeated for is of interest. */
static void add_remarks(const json_t *run, json_t *test)
{
    const char *missed = tc_json_has(run, "step") ? TC_STEPS_KEY : "premise";
    TC_JSON_EACH (remark, json_object_get(run, "remarks")) {
        const char *name = json_string_value(json_object_get(remark, "name")), *text = tc_json_string(remark, "text");
        const json_t *found = tc_json_find(json_object_get(run, "classified"), "id", tc_json_string(remark, "id"));
        const bool has_room = json_array_size(json_object_get(test, "remarks")) < REMARKS_MAX;
        const bool is_replaced = tc_json_true(run, "repeated") &&
                                 (tc_remark_is_reason(remark) || tc_json_is(remark, "kind", TC_REMARK_JUDGED));
        if (is_replaced && has_room && tc_json_is(remark, "name", missed))
            tc_outcome_remark(test, TC_REMARK_REPEATED, NULL, "seed %s missed its %s (%s)", tc_json_string(run, "seed"),
                              text, tc_json_string(run, "directory"));
        else if (!is_replaced && !tc_json_is(found, "state", "known") && (name || has_room))
            tc_outcome_remark(test, tc_json_string(remark, "kind"), name, "%s", text);
    }
}

/* Tells its case about a run, and returns what result.json has of it. The worker has pruned the runs that ended with 0.
 * A case that a new finding has ended fails anyway; it is listed so that one --accept can write its line, too. */
static json_t *close_run(struct tc_gate *gate, const json_t *c, json_t *test, const json_t *run)
{
    const char *replicas = tc_json_string(tc_json_has(run, "replicas") ? run : c, "replicas");
    const bool is_spare = tc_json_true(run, "repeated") ? !tc_row_fails(test) : tc_json_is(run, "verdict", "passed");
    json_t *entry = json_object();
    TC_AUTO(tc_buf) part = {0};
    add_remarks(run, test);
    tc_json_share(test, run, "protocol world need");
    if (*replicas && tc_json_has(run, "exit") && tc_row_verdict(run) != TC_ROW_SKIPPED)
        tc_outcome_remark(test, TC_REMARK_REPLICAS, tc_json_true(c, "is_provided") ? replicas : NULL, "%s", replicas);
    if (is_spare && tc_json_has(run, "oracles") && tc_json_integer(run, "exit") != 0 &&
        !tc_json_true(gate->spec, "keeps_files"))
        tc_outcome_prune(tc_json_string(run, "directory"));
    tc_buf_format(&part, TC_GATE_ENDED_BY "%s", tc_json_string(run, "ended_by"));
    if (tc_json_has(run, "ended_by"))
        tc_json_set_text(list_omission(gate, c, tc_buf_get(&part), TC_GATE_ENDED_REASON), "finding",
                         tc_json_string(run, "ended_by"));
    tc_json_share(entry, run,
                  "seed verdict exit other repeated seconds directory finding id text because file first_bad repeat "
                  "changed update map map_line nearest step claims summary " TC_NAMES_KEY);
    return entry;
}

json_t *tc_gate_conclude_case(struct tc_gate *gate, const json_t *c)
{
    json_auto_t *test = json_pack("{ss s[] s[]}", "verdict", "passed", "remarks", "results");
    json_auto_t *omissions = json_object();
    json_t *runs = json_object_get(test, "results");
    tc_json_share(test, c, "name scenario protocol world file");
    json_object_update(omissions, json_object_get(c, "omissions"));
    add_remarks(c, test);
    TC_JSON_EACH (unit, json_object_get(c, "plan")) {
        TC_JSON_EACH (outcome, json_object_get(unit, "outcomes")) {
            json_t *run = judge_outcome(gate, c, unit, outcome);
            json_object_update(omissions, json_object_get(run, "omissions"));
            tc_row_add_run(test, run);
        }
        if (tc_json_true(unit, "is_retried"))
            continue;
        json_object_update(omissions, json_object_get(unit, "omissions"));
        json_array_extend(tc_outcome_open(gate->result, "notes", json_array), json_object_get(unit, "notes"));
        add_remarks(unit, test);
    }
    if (json_array_size(runs) == 0 && gate->campaign->is_partial)
        return NULL;
    add_remarks(tc_row_decisive(gate->result, test), test); /* first, since only one remark of a name is kept */
    for (size_t i = 0; i < json_array_size(runs); i++)
        json_array_set_new(runs, i, close_run(gate, c, test, json_array_get(runs, i)));
    if (tc_json_has(test, "need") && json_object_size(omissions) == 0)
        tc_outcome_remark(test, TC_REMARK_GAP, NULL, "%s", tc_json_string(test, "need"));
    TC_JSON_KEYS (part, omissions)
        tc_gate_omit(gate, c, test, part, tc_json_string(omissions, part));
    return json_incref(test);
}

/* ---- what no run needed: once its bug is fixed, an excuse only hides the next one ---- */

/* The results of probes and hunts do not say which claims stayed open in their runs, so those may always be in use. */
static bool needs_waiver(const struct tc_gate *gate, const json_t *c, const json_t *test, const char *name)
{
    bool is_needed = false;
    for (const char *const *claim = tc_claim_names; *claim; claim++)
        is_needed |= tc_json_true(c, "is_search") && strcmp(*claim, name) == 0;
    TC_JSON_EACH (remark, json_object_get(test, "remarks"))
        is_needed |= tc_json_is(remark, "name", basename(name)) &&
                     (tc_json_is(remark, "kind", TC_REMARK_WAIVED) || tc_json_is(remark, "kind", TC_REMARK_SET_ASIDE));
    for (uint32_t i = 0; i < gate->findings.count; i++) {
        const struct tc_found *found = &gate->findings.items[i];
        is_needed |= found->state == TC_FOUND_WAIVED && tc_found_has_case(found, tc_json_string(test, "name")) &&
                     (strcmp(tc_buf_get(&found->oracle), name) == 0 || strcmp(tc_buf_get(&found->rule), name) == 0);
    }
    return is_needed;
}

static bool has_missed(const json_t *c, const char *metric)
{
    TC_JSON_EACH (unit, json_object_get(c, "plan"))
        TC_JSON_EACH (outcome, json_object_get(unit, "outcomes"))
            if (tc_json_find(json_object_get(outcome, "thresholds"), "finding", metric))
                return true;
    return false;
}

/* `places` has for each place of a file the names that it excuses, and whether a case may have needed each. */
static void count_excuse(json_t *places, const char *place, const char *name, const json_t *test, bool is_needed)
{
    json_t *names = tc_outcome_open(places, place, json_object);
    const bool lacks_verdict = tc_list_has("skipped,not run,error", tc_json_string(test, "verdict"));
    if (tc_row_verdict(test) != TC_ROW_UNTESTED)
        tc_json_set(names, name, json_boolean(is_needed || lacks_verdict || tc_json_true(names, name)));
}

void tc_gate_note_unused(struct tc_gate *gate, const json_t *tests)
{
    json_auto_t *places = json_object();
    for (size_t i = 0; i < json_array_size(gate->cases); i++) {
        const json_t *c = json_array_get(gate->cases, i), *test = json_array_get(tests, i);
        const json_t *waivers = json_object_get(c, "waivers"), *held = json_object_get(c, "quarantine");
        TC_JSON_KEYS (name, waivers)
            count_excuse(places, tc_json_string(waivers, name), name, test, needs_waiver(gate, c, test, name));
        TC_JSON_KEYS (name, held)
            count_excuse(places, tc_json_string(json_object_get(held, name), "place"), name, test, has_missed(c, name));
    }
    TC_JSON_KEYS (place, places) {
        TC_AUTO(tc_buf) unused = {0};
        TC_JSON_KEYS (name, json_object_get(places, place))
            if (!tc_json_true(json_object_get(places, place), name))
                tc_buf_format(&unused, "%s\"%s\"", unused.len > 0 ? ", " : "", name);
        if (unused.len > 0)
            tc_outcome_note(gate->result,
                            "%s: not used: no run needed to waive %s. Remove it, or it can hide the next bug.", place,
                            tc_buf_get(&unused));
    }
}
