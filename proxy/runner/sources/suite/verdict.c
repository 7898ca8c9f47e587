/* Turns an outcome into the verdict of a run, by the first row of one table that applies. */
#include "suite.h"

#include "proxy/base/words.h"
#include "proxy/base/worlds.h"

#include <assert.h>

#define LIES_IGNORED "the replicas ignored its lies, and the protocol file has no `sign`"

static const json_t *find_quarantine(const struct tc_judged_run *j, const json_t *threshold)
{
    return json_object_get(json_object_get(j->c, "quarantine"), tc_json_string(threshold, "finding"));
}

/* The first missed threshold that is in quarantine, or the first that is not. */
static json_t *find_threshold(const struct tc_judged_run *j, bool is_held)
{
    TC_JSON_EACH (threshold, json_object_get(j->outcome, "thresholds"))
        if ((find_quarantine(j, threshold) != NULL) == is_held)
            return threshold;
    return NULL;
}

/* The finding that has ended the run before its own check, or NULL. A script's broken step is that check. */
static const struct tc_found *find_premature(const struct tc_judged_run *j)
{
    const struct tc_found *ending = tc_found_get_ending(j->findings);
    const bool is_early = j->needs_no_fault || tc_json_true(j->outcome, "lacks_check") || find_threshold(j, false);
    return ending && is_early && !tc_has_prefix(tc_buf_get(&ending->id), TC_FOUND_STEP) ? ending : NULL;
}

/* Why the attack does not apply, or NULL. A claim that the suite requires does not count. */
static const char *find_inapplicable(const json_t *c, const json_t *run)
{
    TC_JSON_EACH (claim, json_object_get(run, "claims")) {
        const bool is_required = tc_list_has(tc_json_string(c, "require"), tc_json_string(claim, "name"));
        const bool says_so = tc_json_is(claim, "name", "applicable") || tc_json_is(claim, "cause", "not-applicable");
        if (says_so && !is_required && tc_json_is(claim, "outcome", "open"))
            return tc_json_string(claim, "text");
    }
    return NULL;
}

/* The breach has more details, but may be that of an excused finding. `first` is NULL if none is listed. */
static void describe_violation(const struct tc_judged_run *j, const struct tc_found *first, json_t *run)
{
    json_t *breach = json_object_get(j->outcome, "breach");
    const struct tc_found *own = tc_found_get(j->findings, tc_json_string(breach, "id")), *ending = find_premature(j);
    if (first) {
        tc_json_set_text(run, "finding", tc_buf_get(&first->oracle));
        tc_json_set_text(run, "text", tc_buf_get(&first->headline));
    }
    if (!own || tc_found_fails(own))
        json_object_update(run, breach);
    else if (first)
        tc_json_set_text(run, "repeat", tc_buf_get(&first->repeat));
    json_object_del(run, "id");
    tc_json_set_text(run, "id", first ? tc_buf_get(&first->id) : NULL);
    tc_json_set_text(run, "ended_by", ending && ending->state == TC_FOUND_NEW ? tc_buf_get(&ending->name) : NULL);
}

struct row {
    bool applies;
    enum tc_row_verdict verdict;
    json_t *members;  /* that describe the run; may be NULL */
    const char *need; /* why it is not tested, or NULL */
    const char *part; /* that the suite must then name; NULL: none */
};

/* `known` describes the gravest finding if all are excused. One that has ended a single run explains its open claims
 * and missed thresholds. A script that stops at a step may be wrong, so it is never only untested. A conformance test
 * decides by the protocol's description, and needs no line. Other attacks go by what they see, which may be a bug. */
static struct row choose_row(const struct tc_judged_run *j, const json_t *run, bool fails, json_t *known,
                             const char *ended_part)
{
    const bool was_ended = known && tc_found_get_ending(j->findings) && tc_json_has(run, "oracles");
    const bool is_open = !tc_json_is(run, "status", "passed") && !was_ended;
    const bool can_omit = is_open && !tc_json_has(run, "step");
    const bool needs_line =
        !tc_json_true(j->c, "is_conformance") || tc_json_find(json_object_get(run, "claims"), "name", "traitor");
    const bool lacks_sign = tc_json_true(run, "can_retry") && j->is_last_try && tc_json_true(j->c, "may_need_sign");
    const bool lacks_world =
        tc_json_integer(run, "exit") == 77 && tc_world_of(tc_json_string(j->c, "world"))->has_machines;
    const char *inapplicable = find_inapplicable(j->c, run);
    json_t *missed = find_threshold(j, false), *held = find_threshold(j, true);
    const struct row rows[] = {
        {fails || tc_json_is(run, "status", "violated"), TC_ROW_VIOLATED, NULL, NULL, NULL},
        {missed && !was_ended, TC_ROW_THRESHOLD, missed, NULL, NULL},
        {tc_json_has(run, "unfit"), TC_ROW_UNTESTED, NULL, tc_json_string(j->outcome, "unfit"), ""},
        {lacks_world, TC_ROW_SKIPPED, NULL, NULL, NULL},
        {tc_json_is(run, "status", "error"), TC_ROW_ERROR, NULL, NULL, NULL},
        {tc_json_is(run, "status", "not run"), TC_ROW_NOT_RUN, NULL, NULL, NULL},
        {can_omit && inapplicable, TC_ROW_UNTESTED, NULL, inapplicable, needs_line ? "" : NULL},
        {can_omit && lacks_sign, TC_ROW_UNTESTED, NULL, LIES_IGNORED, ""},
        {is_open, TC_ROW_INCONCLUSIVE, NULL, NULL, NULL},
        {held && !was_ended, TC_ROW_QUARANTINED, held, NULL, NULL},
        {known && *ended_part, TC_ROW_UNTESTED, known, TC_GATE_ENDED_REASON, ended_part},
        {known != NULL, TC_ROW_KNOWN, known, NULL, NULL},
        {true, TC_ROW_PASSED, NULL, NULL, NULL},
    };
    const struct row *row = rows;
    while (!row->applies)
        row++;
    return *row;
}

json_t *tc_gate_judge_run(const struct tc_judged_run *j)
{
    const struct tc_found *first = j->findings->count > 0 ? j->findings->items : NULL;
    const bool fails = first && tc_found_fails(first);
    json_t *run = json_deep_copy(j->outcome);
    json_auto_t *known = NULL;
    TC_AUTO(tc_buf) ended_part = {0};
    if (find_premature(j))
        tc_buf_format(&ended_part, TC_GATE_ENDED_BY "%s", tc_buf_get(&find_premature(j)->name));
    if (first && !fails && first->state != TC_FOUND_WAIVED)
        known =
            json_pack("{so so so}", "id", tc_json_text(tc_buf_get(&first->id)), "finding",
                      tc_json_text(tc_buf_get(&first->oracle)), "text",
                      json_sprintf("the known finding %s: %s", tc_buf_get(&first->file), tc_buf_get(&first->headline)));
    if (known || (!fails && find_threshold(j, true))) /* its summary may lead with what does not count */
        json_object_del(run, "summary");
    if (known)
        json_object_update(run, json_object_get(j->outcome, "excused"));
    const struct row row = choose_row(j, run, fails, known, tc_buf_get(&ended_part));
    assert(row.verdict != TC_ROW_PASSED || (tc_json_is(run, "status", "passed") && !fails));
    json_object_update(run, row.members);
    tc_json_set_text(run, "verdict", tc_row_word(row.verdict));
    tc_json_set_text(run, "need", row.part && *row.part ? row.part : row.need);
    if (row.part)
        tc_outcome_omit(run, row.part, "%s", row.need);
    if (row.verdict == TC_ROW_QUARANTINED)
        tc_json_set(
            run, "text",
            json_sprintf("%s: %s", tc_json_string(find_quarantine(j, run), "text"), tc_json_string(run, "text")));
    if (row.verdict == TC_ROW_VIOLATED) {
        describe_violation(j, fails ? first : NULL, run);
    } else if (row.verdict != TC_ROW_INCONCLUSIVE) {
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
    enum tc_row_verdict worst = TC_ROW_PASSED;
    struct tc_parts parts = others;
    TC_JSON_EACH (c, json_object_get(result, "cases")) {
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
