/* Turns an outcome into the verdict of a run, by the first row of one table that applies. */
#include "suite.h"

#include "proxy/base/words.h"
#include "proxy/base/worlds.h"

#include <assert.h>

/* The gravest finding if it fails, or if it is known and none fails; else NULL. */
static const struct tc_found *get_first(const struct tc_judged_run *j)
{
    const struct tc_found *first = j->findings->count > 0 ? j->findings->items : NULL;
    return first && first->state != TC_FOUND_WAIVED ? first : NULL;
}

static bool is_excused(const struct tc_judged_run *j)
{
    return get_first(j) && !tc_found_fails(get_first(j));
}

const json_t *tc_gate_find_quarantine(const json_t *spec, const char *name, const char *finding)
{
    const json_t *entries = json_object_get(spec, "quarantine");
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        if (tc_json_is(entry, "case", name) && tc_json_is(entry, "finding", finding))
            return entry;
    }
    return NULL;
}

static const json_t *find_quarantine(const struct tc_judged_run *j, const json_t *threshold)
{
    return tc_gate_find_quarantine(j->spec, tc_json_string(j->c, "name"), tc_json_string(threshold, "finding"));
}

/* The first missed threshold that is in quarantine, or the first that is not. */
static json_t *find_threshold(const struct tc_judged_run *j, bool is_held)
{
    const json_t *thresholds = json_object_get(j->outcome, "thresholds");
    for (size_t i = 0; i < json_array_size(thresholds); i++)
        if ((find_quarantine(j, json_array_get(thresholds, i)) != NULL) == is_held)
            return json_array_get(thresholds, i);
    return NULL;
}

/* The finding that has ended the run before its own check, or NULL. A script's broken step is that check. */
static const struct tc_found *find_premature(const struct tc_judged_run *j)
{
    const struct tc_found *ending = tc_found_get_ending(j->findings);
    const bool is_early = j->needs_no_fault || tc_json_true(j->outcome, "lacks_check") || find_threshold(j, false);
    return ending && is_early && !tc_has_prefix(tc_buf_get(&ending->id), TC_FOUND_STEP) ? ending : NULL;
}

/* Whether a known finding has ended a single run, and so explains its open claims and missed thresholds. */
static bool was_ended(const struct tc_judged_run *j)
{
    return is_excused(j) && tc_found_get_ending(j->findings) && tc_json_has(j->outcome, "oracles");
}

static bool omit_case(json_t *run, const char *reason)
{
    tc_outcome_omit(run, "", "%s", reason);
    tc_json_set_text(run, "need", reason);
    return true;
}

/* ---- the rows: each returns whether it applies, and then describes the run ---- */

/* The list leaves out what only follows from its findings, so an oracle without an entry fails with them. */
static bool is_failing_breach(const struct tc_judged_run *j, const json_t *breach)
{
    const bool has_id = tc_json_has(breach, "id");
    for (uint32_t i = 0; i < j->findings->count; i++) {
        const struct tc_found *found = &j->findings->items[i];
        const bool is_own = has_id ? tc_json_is(breach, "id", tc_buf_get(&found->id))
                                   : tc_json_is(breach, "finding", tc_buf_get(&found->oracle));
        if (is_own && found->state != TC_FOUND_WAIVED)
            return tc_found_fails(found);
    }
    return !has_id;
}

static bool is_violated(const struct tc_judged_run *j, json_t *run)
{
    const struct tc_found *first = is_excused(j) ? NULL : get_first(j);
    const json_t *breaches = json_object_get(j->outcome, "breaches");
    size_t at = 0;
    if (!first && !tc_json_is(run, "status", "violated"))
        return false;
    while (at < json_array_size(breaches) && !is_failing_breach(j, json_array_get(breaches, at)))
        at++;
    tc_json_set_text(run, "text", first ? tc_buf_get(&first->headline) : NULL);
    json_object_update(run, json_array_get(breaches, at));
    tc_json_set_text(run, "id", first ? tc_buf_get(&first->id) : NULL);
    if (find_premature(j) && find_premature(j)->state == TC_FOUND_NEW)
        tc_json_set_text(run, "ended_by", tc_buf_get(&find_premature(j)->name));
    return true;
}

static bool has_missed(const struct tc_judged_run *j, json_t *run)
{
    return !was_ended(j) && json_object_update(run, find_threshold(j, false)) == 0;
}

static bool is_unfit(const struct tc_judged_run *j, json_t *run)
{
    return tc_json_has(run, "unfit") && omit_case(run, tc_json_string(run, "unfit"));
}

static bool lacks_world(const struct tc_judged_run *j, json_t *run)
{
    return tc_json_integer(run, "exit") == 77 && tc_world_of(tc_json_string(j->c, "world"))->has_machines;
}

static bool has_error(const struct tc_judged_run *j, json_t *run)
{
    return tc_json_is(run, "status", "error");
}

static bool was_stopped(const struct tc_judged_run *j, json_t *run)
{
    return tc_json_is(run, "status", "not run");
}

static bool is_open(const struct tc_judged_run *j, json_t *run)
{
    return !tc_json_is(run, "status", "passed") && !was_ended(j);
}

/* A claim that the suite requires does not count, and neither does a script that may be wrong. A conformance test
 * decides by the protocol's description, so it needs no line. Other attacks go by what they see, which may be a bug. */
static bool is_inapplicable(const struct tc_judged_run *j, json_t *run)
{
    const json_t *claims = json_object_get(run, "claims");
    for (size_t i = 0; i < json_array_size(claims) && is_open(j, run) && !tc_json_has(run, "step"); i++) {
        const json_t *claim = json_array_get(claims, i);
        const bool is_required = tc_list_has(tc_json_string(j->c, "require"), tc_json_string(claim, "name"));
        const bool says_so = tc_json_is(claim, "name", "applicable") || tc_json_is(claim, "cause", "not-applicable");
        if (!tc_json_is(claim, "outcome", "open") || is_required || !says_so)
            continue;
        if (!tc_json_true(j->c, "is_conformance") || tc_json_find(claims, "name", "traitor"))
            return omit_case(run, tc_json_string(claim, "text"));
        tc_json_set_text(run, "need", tc_json_string(claim, "text"));
        return true;
    }
    return false;
}

static bool was_ignored(const struct tc_judged_run *j, json_t *run)
{
    const bool has_missed_all = is_open(j, run) && tc_json_true(run, "can_retry") && j->is_last_try;
    return has_missed_all && tc_json_true(j->c, "may_need_sign") && !tc_json_has(run, "step") &&
           omit_case(run, "the replicas ignored its lies, and the protocol file has no `sign`");
}

static bool is_quarantined(const struct tc_judged_run *j, json_t *run)
{
    json_t *threshold = was_ended(j) ? NULL : find_threshold(j, true);
    if (json_object_update(run, threshold) < 0)
        return false;
    tc_json_set(run, "text",
                json_sprintf("%s: %s", tc_json_string(find_quarantine(j, threshold), "text"),
                             tc_json_string(threshold, "text")));
    return true;
}

static bool is_known(const struct tc_judged_run *j, json_t *run)
{
    const struct tc_found *found = get_first(j);
    if (!found)
        return false;
    tc_json_set_text(run, "id", tc_buf_get(&found->id));
    tc_json_set_text(run, "finding", tc_buf_get(&found->oracle));
    tc_json_set(run, "text",
                json_sprintf("the known finding %s: %s", tc_buf_get(&found->file), tc_buf_get(&found->headline)));
    return true;
}

static bool was_ended_early(const struct tc_judged_run *j, json_t *run)
{
    TC_AUTO(tc_buf) part = {0};
    if (!find_premature(j) || !is_known(j, run))
        return false;
    const char *name = tc_buf_get(&find_premature(j)->name);
    tc_buf_format(&part, TC_GATE_ENDED_BY "%s", name);
    tc_outcome_omit(run, tc_buf_get(&part), TC_GATE_ENDED_REASON);
    tc_json_set(run, "need", json_sprintf("the known finding %s ends it before its own check", name));
    return true;
}

static const struct {
    bool (*applies)(const struct tc_judged_run *judged, json_t *run);
    enum tc_row_verdict verdict;
} rows[] = {
    {is_violated, TC_ROW_VIOLATED},       {has_missed, TC_ROW_THRESHOLD},     {is_unfit, TC_ROW_UNTESTED},
    {lacks_world, TC_ROW_SKIPPED},        {has_error, TC_ROW_ERROR},          {was_stopped, TC_ROW_NOT_RUN},
    {is_inapplicable, TC_ROW_UNTESTED},   {was_ignored, TC_ROW_UNTESTED},     {is_open, TC_ROW_INCONCLUSIVE},
    {is_quarantined, TC_ROW_QUARANTINED}, {was_ended_early, TC_ROW_UNTESTED}, {is_known, TC_ROW_KNOWN},
};

json_t *tc_gate_judge_run(const struct tc_judged_run *judged)
{
    json_t *run = json_deep_copy(judged->outcome);
    const bool has_excuse = is_excused(judged) || (!get_first(judged) && find_threshold(judged, true));
    size_t at = 0;
    if (has_excuse) /* its summary may lead with what does not count */
        json_object_del(run, "summary");
    if (is_excused(judged))
        json_object_update(run, json_object_get(judged->outcome, "excused"));
    while (at < sizeof rows / sizeof *rows && !rows[at].applies(judged, run))
        at++;
    const enum tc_row_verdict verdict = at < sizeof rows / sizeof *rows ? rows[at].verdict : TC_ROW_PASSED;
    assert(verdict != TC_ROW_PASSED || (tc_json_is(run, "status", "passed") && !get_first(judged)));
    tc_json_set_text(run, "verdict", tc_row_word(verdict));
    if (verdict != TC_ROW_INCONCLUSIVE && verdict != TC_ROW_VIOLATED) {
        json_object_del(run, "step");
        json_object_del(run, "nearest");
    }
    return run;
}

/* ---- the gate ---- */

/* What each verdict of a case is as a part, and whether a file of the user's names it. */
static const struct {
    enum tc_part_status status;
    bool is_named;
} parts_of[TC_ROW_VERDICTS] = {
    [TC_ROW_PASSED] = {TC_PART_HELD, false},         [TC_ROW_UNTESTED] = {TC_PART_UNTESTED, true},
    [TC_ROW_KNOWN] = {TC_PART_VIOLATED, true},       [TC_ROW_QUARANTINED] = {TC_PART_OPEN, true},
    [TC_ROW_SKIPPED] = {TC_PART_UNAVAILABLE, false}, [TC_ROW_INCONCLUSIVE] = {TC_PART_OPEN, false},
    [TC_ROW_NOT_RUN] = {TC_PART_UNTESTED, false},    [TC_ROW_THRESHOLD] = {TC_PART_MISSED, false},
    [TC_ROW_ERROR] = {TC_PART_ERROR, false},         [TC_ROW_VIOLATED] = {TC_PART_VIOLATED, false},
};

/* The attacks of known findings can fail a suite, but cannot pass in its place. */
void tc_gate_judge(json_t *result, bool is_single, struct tc_parts others)
{
    const json_t *cases = json_object_get(result, "cases");
    enum tc_row_verdict worst = TC_ROW_PASSED;
    struct tc_parts parts = others;
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *c = json_array_get(cases, i);
        const enum tc_row_verdict verdict = tc_row_verdict(c);
        if (verdict == TC_ROW_ERROR)
            tc_parts_add_error(&parts, (int)tc_json_integer(tc_row_decisive(result, c), "exit"));
        else if (is_single || tc_row_fails(c) || !tc_has_prefix(tc_json_string(c, "name"), TC_FOUND_CASE))
            tc_parts_add(&parts, parts_of[verdict].status, parts_of[verdict].is_named, 1);
        if (tc_row_fails(c) && verdict > worst)
            worst = verdict;
    }
    const int code = tc_parts_exit_code(&parts);
    if (code != 0 && worst == TC_ROW_PASSED)
        worst = TC_ROW_INCONCLUSIVE;
    tc_json_set_text(result, "verdict", parts.unnamed[TC_PART_INTERRUPTED] ? "interrupted" : tc_row_word(worst));
    tc_json_set(result, "exit", json_integer(is_single && code == 3 ? TC_GATE_CANNOT_TELL : code));
}
