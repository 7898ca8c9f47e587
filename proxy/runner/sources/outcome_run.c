/* Reduces the result.json of a run to its outcome. */
#include "outcome.h"

#include "proxy/base/words.h"
#include "reports/findings/logged.h"
#include "reports/result/result.h"
#include "reports/steps.h"
#include "reports/virtual.h"

#include <string.h>

static bool is_open(const json_t *claim)
{
    return tc_json_is(claim, "outcome", "open") && !tc_json_true(claim, "waived");
}

/* A c:must or c:await that waited in vain may be due to a bug, which a pass with another seed would hide. */
static bool is_about_situation(const json_t *result, const json_t *claim)
{
    const json_t *step = tc_steps_is_claim(claim) ? tc_steps_find_decisive(result) : NULL;
    return step ? !tc_json_is(step, "verb", "must") : tc_json_is(claim, "name", "premise");
}

/* Evidence of an attack is open as long as its premise is. Findings and thresholds explain their broken claims. */
static bool can_retry(const json_t *result, int exit_code)
{
    bool is_missed = false;
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        const bool is_met = tc_json_is(claim, "outcome", "shown") || tc_json_true(claim, "waived");
        if (is_met || tc_json_is(claim, "name", "evidence") || (exit_code < 3 && !is_open(claim)))
            continue;
        if (!is_open(claim) || !is_about_situation(result, claim))
            return false;
        is_missed = true;
    }
    return is_missed;
}

/* The oracle that decided the verdict, so that a gate names the same one as the run's page; else the first that was
 * violated. NULL: there is none. */
static json_t *describe_breach(const json_t *result, const json_t *findings)
{
    const json_t *first = json_object_get(result, "first"), *chosen = NULL;
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        const bool is_beyond = tc_json_beyond(result) && tc_json_is(oracle, "status", "expected");
        const bool is_violated = tc_json_is(oracle, "status", "violated") || is_beyond;
        if (is_violated && (!chosen || tc_json_is(first, "oracle", tc_json_string(oracle, "name"))))
            chosen = oracle;
    }
    const char *name = tc_json_string(chosen, "name");
    if (!chosen || tc_json_true(result, "as_expected"))
        return NULL;
    if (!tc_json_is(first, "oracle", name))
        first = json_array_get(json_object_get(chosen, "findings"), 0);
    json_t *breach = json_pack("{ss ss}", "finding", name, "text", tc_json_string(chosen, "reason"));
    for (const char *const *key = (const char *[]){"text", "because", "file", NULL}; *key; key++)
        tc_json_set_text(breach, *key, tc_json_string(first, *key));
    tc_json_share(breach, tc_json_find(findings, "oracle", name), "id");
    tc_json_set_text(breach, "first_bad", tc_json_string(json_object_get(result, "first_bad_decision"), "text"));
    return breach;
}

static json_t *list_thresholds(const json_t *result, int exit_code)
{
    json_t *missed = json_array();
    TC_JSON_EACH (item, json_object_get(result, "thresholds")) {
        struct tc_buf text = {0};
        if (!tc_json_is_missed(item))
            continue;
        tc_buf_format(&text, "%s expected, %s ", tc_json_string(item, "condition"), tc_json_threshold_verb(item));
        tc_json_threshold_value(item, &text);
        json_array_append_new(
            missed, json_pack("{ss so}", "finding", tc_json_string(item, "metric"), "text", tc_json_take_text(&text)));
    }
    if (exit_code == 2 && json_array_size(missed) == 0)
        json_array_append_new(missed, json_pack("{ss}", "text", tc_json_string(result, "sentence")));
    return missed;
}

/* A run without an attack must reach its end to come to its check. The claims of the oracles are open after any early
 * end. */
static void read_status(const json_t *result, int exit_code, json_t *outcome)
{
    const bool is_listed = tc_json_find(json_object_get(outcome, "findings"), "state", "new");
    const bool is_unlisted = tc_json_has(outcome, "breach") && !is_listed;
    const bool is_explained = exit_code == 1 ? is_listed : exit_code == 2;
    bool lacks_check = !*tc_json_string(result, "attack");
    tc_outcome_set_status(outcome, is_unlisted ? 1 : is_explained ? 0 : exit_code, tc_json_string(result, "sentence"));
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        const char *name = tc_json_string(claim, "name");
        TC_AUTO(tc_buf) text = {0};
        if (!is_open(claim))
            continue;
        lacks_check |= !tc_list_has("safety,progress,replicas,clients,evidence", name);
        tc_buf_format(&text, "apart from its %s, the claim %s is open: %s", is_listed ? "known findings" : "quarantine",
                      name, tc_json_string(claim, "text"));
        if (is_explained && tc_json_is(outcome, "status", "passed"))
            tc_outcome_set_status(outcome, 3, tc_buf_get(&text));
    }
    if (tc_json_is(outcome, "status", "inconclusive") && can_retry(result, exit_code))
        tc_json_set(outcome, "can_retry", json_true());
    if (lacks_check)
        tc_json_set(outcome, "lacks_check", json_true());
}

/* ---- what only describes it ---- */

static void remark_claims(const json_t *result, json_t *outcome)
{
    static const char *const kinds[2][2] = {{TC_REMARK_BROKEN, TC_REMARK_OPEN},
                                            {TC_REMARK_SET_ASIDE, TC_REMARK_WAIVED}};
    TC_JSON_EACH (claim, json_object_get(result, "claims"))
        if (!tc_json_is(claim, "outcome", "shown"))
            tc_outcome_remark(outcome, kinds[tc_json_true(claim, "waived")][tc_json_is(claim, "outcome", "open")],
                              tc_json_string(claim, "name"), "%s: %s", tc_json_string(claim, "name"),
                              tc_json_string(claim, "text"));
}

/* The note on a virtual run's speed differs in every run, and would bury the other remarks. */
static void read_notes(const json_t *result, json_t *outcome)
{
    static struct tc_virtual record;
    const json_t *notes = json_object_get(result, "notes");
    TC_AUTO(tc_buf) text = {0};
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const char *note = json_string_value(json_array_get(notes, i));
        if (tc_json_note_kind(result, i) == TC_NOTE_UNRESTORED)
            tc_json_set_text(outcome, "unrestored", note);
        if (note && tc_json_note_kind(result, i) != TC_NOTE_VIRTUAL_TIME)
            tc_outcome_remark(outcome, TC_REMARK_NOTE, NULL, "%s", note);
    }
    for (size_t i = 0; tc_unexecuted_describe(result, i, &text); i++) {
        tc_outcome_remark(outcome, TC_REMARK_WARNING, NULL, "%s", tc_buf_get(&text));
        tc_buf_free(&text);
    }
    tc_virtual_read(json_object_get(result, "virtual"), &record);
    tc_virtual_describe_events(&record, &text);
    if (record.event_count > 0)
        tc_outcome_remark(outcome, TC_REMARK_UNSTEADY, NULL, "seed %s: %s", tc_json_string(result, "seed"),
                          tc_buf_get(&text));
}

/* `oracles` gets those that were judged, each with the rules that were off. What limits a pass becomes a remark. */
static void read_oracles(const json_t *result, bool has_passed, json_t *outcome)
{
    const json_t *oracles = json_object_get(result, "oracles");
    json_t *judged = tc_outcome_open(outcome, "oracles", json_object);
    TC_AUTO(tc_buf) others = {0};
    TC_JSON_EACH (oracle, oracles) {
        const char *name = tc_json_string(oracle, "name"), *off = tc_json_string(oracle, "rules_off");
        const bool is_unjudged = tc_json_is(oracle, "status", "not judged");
        TC_AUTO(tc_buf) rules = {0};
        if (is_unjudged || tc_json_is(oracle, "status", "inconclusive"))
            tc_buf_format(&others, "%s%s", others.len > 0 ? ", " : ". Not tested: ", name);
        else
            tc_json_set(judged, name, json_string(off));
        tc_buf_format(&rules, "the rules that the protocol file turns off (%s)", off);
        if (has_passed && *off)
            tc_outcome_remark(outcome, TC_REMARK_GAP, tc_buf_get(&rules), "%s", tc_buf_get(&rules));
        if (has_passed && is_unjudged && strcmp(name, "agreement") == 0)
            tc_outcome_remark(outcome, TC_REMARK_GAP, name, "%s: %s", name, tc_json_string(oracle, "reason"));
    }
    if (json_array_size(oracles) > 0)
        tc_outcome_remark(outcome, TC_REMARK_JUDGED, NULL, "%zu of %zu oracles%s", json_object_size(judged),
                          json_array_size(oracles), tc_buf_get(&others));
}

/* `shown_steps` lets a trial tell a step that has passed from one that is gone. */
static void read_steps(const json_t *result, json_t *outcome)
{
    json_t *shown = tc_outcome_open(outcome, "shown_steps", json_array);
    TC_AUTO(tc_buf) nearest = {0};
    TC_JSON_EACH (step, tc_steps_list(result))
        if (tc_step_has_outcome(step, "shown") && !tc_step_is_fault(step))
            json_array_append_new(shown,
                                  json_sprintf("%s %s", tc_json_string(step, "verb"), tc_json_string(step, "text")));
    if (!tc_json_is(outcome, "status", "inconclusive") && !tc_steps_read_finding(json_object_get(result, "first")))
        return;
    json_object_set_new(outcome, "step", tc_steps_locate(result));
    tc_step_describe_match(tc_steps_find_decisive(result), "nearest", &nearest);
    tc_json_set_text(outcome, "nearest", tc_buf_get(&nearest));
}

/* A gate lacks some options of a run, and does not pass on what a run prints about its error. */
static void store_summary(const json_t *result, json_t *outcome)
{
    TC_AUTO(tc_summary) s = {0};
    tc_summary_of_run(&s, result);
    if (strstr(tc_buf_get(&s.check), "--during") || strstr(tc_buf_get(&s.check), "--after"))
        tc_buf_add(&s.check, " In a suite, `phases` takes the place of --during and --after.");
    if (s.outcome == TC_SUMMARY_ERROR && s.check.len == 0)
        tc_buf_add(&s.check, "Repeat the run to see the whole error message, or read the logs in the run's report.");
    tc_result_store_summary(outcome, &s);
}

/* A validator has left, or lost power after evidence. Delegations move the powers of a real chain in every block. */
static const char *find_punishment(const json_t *result)
{
    TC_JSON_EACH (change, json_object_get(json_object_get(result, "validators"), "changes"))
        if (tc_json_integer(change, "evidence") > 0 || tc_json_integer(change, "after") == 0)
            return tc_json_string(change, "text");
    return NULL;
}

json_t *tc_outcome_of_run(const json_t *result, int exit_code, const char *error)
{
    json_t *outcome = tc_outcome_of_result(result, "", exit_code);
    if (!result) { /* without a result there is no pass, whatever the exit code */
        const char *line = strrchr(error, '\n');
        tc_outcome_set_status(outcome, exit_code > 3 ? exit_code : 70, line ? line + 1 : error);
        return outcome;
    }
    if (exit_code != 0)
        json_object_set_new(outcome, "breach", describe_breach(result, json_object_get(outcome, "findings")));
    if (exit_code > 0 && exit_code <= 3)
        tc_json_set(outcome, "thresholds", list_thresholds(result, exit_code));
    read_status(result, exit_code, outcome);
    json_object_set(outcome, "claims", json_object_get(result, "claims"));
    json_object_set(outcome, "repeat", json_array_get(json_object_get(result, "repeat"), 0));
    tc_json_set_text(outcome, "punishment", find_punishment(result));
    remark_claims(result, outcome);
    read_notes(result, outcome);
    read_oracles(result, exit_code == 0 && !json_is_object(json_object_get(result, "first")), outcome);
    read_steps(result, outcome);
    store_summary(result, outcome);
    if (exit_code == 0 && json_array_size(json_object_get(outcome, "findings")) == 0)
        tc_logged_add_healthy(tc_outcome_open(outcome, "healthy", json_object), result);
    return outcome;
}
