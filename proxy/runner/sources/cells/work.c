/* One run of a walk, in its worker. */
#include "cells.h"

#include "proxy/base/words.h"
#include "proxy/runner/sources/outcome.h"

#define INCONCLUSIVE 3

json_t *tc_cells_list_words(const json_t *spec, const json_t *tests)
{
    json_t *words = json_deep_copy(json_object_get(spec, "words"));
    tc_argv_add(words, "--arg", tc_json_string(tests, "argument"));
    if (tc_json_true(tests, "is_first"))
        tc_argv_add(words, "--before", "0s");
    return words;
}

static bool is_unmet(const json_t *claim)
{
    return claim && !tc_json_is(claim, "outcome", "shown") && !tc_json_true(claim, "waived");
}

/* The outcome that the run would have without the open claims of these names. It keeps the run's files. */
static json_t *excuse_claims(json_t *result, const json_t *outcome, const char *names)
{
    json_auto_t *copy = json_copy(result);
    json_t *claims = json_array();
    size_t unmet = 0;
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        if (is_unmet(claim) && tc_list_has(names, tc_json_string(claim, "name")))
            continue;
        json_array_append(claims, claim);
        unmet += is_unmet(claim);
    }
    const bool has_changed = json_array_size(claims) < json_array_size(json_object_get(result, "claims"));
    const int code = (int)tc_json_integer(outcome, "exit");
    tc_json_set(copy, "claims", claims);
    json_t *excused = tc_outcome_of_run(copy, code == INCONCLUSIVE && has_changed && unmet == 0 ? 0 : code, "");
    tc_json_share(excused, outcome, "dir unfit can_narrow");
    return excused;
}

static json_t *read_walk(const json_t *result)
{
    const json_t *premise = tc_json_find(json_object_get(result, "claims"), "name", "premise");
    json_t *walk = json_pack("{s:b}", "shows_premise", tc_json_is(premise, "outcome", "shown"));
    for (size_t i = 0; i < json_array_size(json_object_get(result, "notes")); i++)
        if (tc_json_note_kind(result, i) == TC_NOTE_UNTIL)
            tc_json_set(walk, "is_over", json_true());
    tc_json_share(walk, result, "batch offers skipped lacks_offers");
    tc_json_share(walk, json_object_get(result, "experiments"), "states");
    return walk;
}

/* Later runs take the rest of a run. One that a cell has ended with a finding has shown all the premise that it can. */
json_t *tc_cells_make_run(const struct tc_job *job, struct tc_error *err)
{
    json_auto_t *words = tc_cells_list_words(job->spec, job->tests), *result = NULL;
    json_auto_t *whole = tc_outcome_make_run(job, words, tc_json_seed(job->spec), &result, err);
    const json_t *batch = json_object_get(result, "batch");
    if (!whole || !batch)
        return json_incref(whole);
    const bool has_culprit =
        tc_json_integer(whole, "exit") == 1 && tc_json_find(json_object_get(batch, "outcomes"), "outcome", "stuck");
    json_t *outcome = excuse_claims(result, whole, has_culprit ? "walk,premise" : "walk"), *walk = read_walk(result);
    if (tc_json_has(batch, "weight") && is_unmet(tc_json_find(json_object_get(outcome, "claims"), "name", "premise")))
        tc_json_set(walk, "excused", excuse_claims(result, whole, "walk,premise"));
    if (tc_json_integer(outcome, "exit") == 0 && tc_json_true(job->spec, "prunes"))
        tc_outcome_prune(tc_json_string(outcome, "dir"));
    tc_json_set(outcome, "walk", walk);
    return outcome;
}
