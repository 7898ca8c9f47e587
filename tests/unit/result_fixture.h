/* Makes the result of a gate from given outcomes, without a worker. */
#ifndef TC_RESULT_FIXTURE_H
#define TC_RESULT_FIXTURE_H

#include "proxy/runner/sources/suite/suite.h"
#include "proxy/runner/work/runner.h"

static inline json_t *conclude_given(struct tc_campaign *campaign)
{
    struct tc_gate *gate = campaign->state;
    if (!gate->campaign) {
        gate->campaign = campaign;
        gate->spec = campaign->spec;
        gate->cases = json_deep_copy(json_object_get(gate->spec, "cases"));
        gate->result = json_pack("{ss ss s[] so*}", "gate", "<suite>", "name", "<suite>", "omissions", "notes",
                                 json_deep_copy(json_object_get(gate->spec, "notes")));
        tc_gate_track(gate);
    }
    return tc_suite_source.advance(campaign);
}

/* Each entry of a case's `plan` has its `outcomes` already. Takes over the spec. */
static inline json_t *play_gate(json_t *spec)
{
    const struct tc_test_source source = {"given", sizeof(struct tc_gate), conclude_given, tc_suite_source.release,
                                          NULL};
    const struct tc_test_source *const sources[] = {&source, NULL};
    struct tc_test_ledger ledger = {0};
    struct tc_error err = {0};
    bool is_interrupted;
    tc_json_set_text(spec, "source", source.name);
    const struct tc_runner_request request = {
        .sources = sources, .spec = spec, .ledger = &ledger, .dir = "/dev/null/gate", .jobs = 1, .shards = 1};
    json_t *result = tc_runner_play(&request, &is_interrupted, &err);
    json_decref(spec);
    return result;
}

/* A case of such a spec with one outcome, which it takes over. */
static inline json_t *make_case(const char *name, json_t *outcome)
{
    tc_json_set_text(outcome, "seed", "0x00000001");
    return json_pack("{so ss s[] s[{s[o]}]}", "name", tc_json_text(name), "world", "sim", "words", "plan", "outcomes",
                     outcome);
}

/* Appends a case with one run to a result that is written by hand, and returns that run. */
static inline json_t *add_row(json_t *result, const char *name, enum tc_row_verdict verdict)
{
    json_t *test = json_pack("{so ss s[]}", "name", tc_json_text(name), "verdict", "passed", "results");
    json_t *run = json_pack("{ss}", "verdict", tc_row_word(verdict));
    tc_row_add_run(test, run);
    tc_json_set_text(result, "gate", "<suite>");
    json_array_append_new(tc_outcome_open(result, "cases", json_array), test);
    return run;
}

static inline int judge_rows(json_t *result, bool is_interrupted)
{
    tc_gate_judge(result, false, (struct tc_parts){.unnamed[TC_PART_INTERRUPTED] = is_interrupted});
    return (int)tc_json_integer(result, "exit");
}

#endif
