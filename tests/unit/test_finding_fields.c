/* The fields of findings, claims and verdicts do not depend on their sentences. */
#include "../lib/judge_bench.h"
#include "proxy/base/notes.h"
#include "reports/json.h"
#include "reports/record/evidence.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/wording.h"

/* A justifier for which every execution is a breach with the longest text that it can give. */
struct wordy {
    tc_breach_fn *sink;
    void *self;
};

static struct tc_justifier *wordy_create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    struct wordy *wordy = malloc(sizeof *wordy);
    assert_non_null(wordy);
    *wordy = (struct wordy){sink, self};
    return (void *)wordy;
}

static void wordy_observed(struct tc_justifier *j, const struct tc_observation *observation)
{
    const struct wordy *wordy = (void *)j;
    struct tc_breach breach = {.replica = observation->node, .rule = "decide", .cause = "quorum"};
    for (size_t at = 0; at + sizeof "→" <= sizeof breach.text; at += strlen("→"))
        memcpy(breach.text + at, "→", sizeof "→");
    if (observation->kind == TC_OBS_EXECUTED)
        wordy->sink(wordy->self, &breach);
}

static void wordy_counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late)
{
    *judged = 1;
    *unjudged = 0;
    *late = 0;
}

static void wordy_destroy(struct tc_justifier *j)
{
    free(j);
}

static void open_wordy(struct bench *b, struct tc_protocol *protocol)
{
    static const struct tc_justifier_ops wordy = {
        .create = wordy_create, .observed = wordy_observed, .counts = wordy_counts, .destroy = wordy_destroy};
    *protocol = toy_protocol;
    protocol->justifier = &wordy;
    protocol->has_stated_rules = true;
    bench_open_config(b, 4, 1, "justification",
                      (struct tc_judge_config){
                          .protocol = protocol, .has_messages = true, .has_executions = true, .links_complete = true});
}

/* The judge needs these findings to recognise the same steps in those of the oracle `durability`. */
static void a_rule_is_reported_for_each_replica_and_each_of_its_starts(void **state)
{
    static const uint16_t expected[] = {0, 1, 2, 2};
    struct tc_protocol protocol;
    struct bench b;
    open_wordy(&b, &protocol);
    bench_traitor(&b, 3);
    for (uint64_t sequence = 1; sequence <= 4; sequence++) {
        if (sequence == 3)
            bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 2, .incarnation = 2});
        for (uint16_t node = 0; node < 3; node++)
            bench_execute(&b, node, 0, sequence, 'a');
    }
    const struct tc_judgement *j = bench_finish(&b, "justification");
    assert_int_equal(j->finding_count, sizeof expected / sizeof *expected);
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++)
        assert_true(tc_nodeset_has(&j->findings[i].suspects, expected[i]));
    bench_close(&b);
}

static void a_long_finding_stays_unprovoked(void **state)
{
    struct tc_protocol protocol;
    struct tc_verdict_summary summary;
    struct bench b;
    open_wordy(&b, &protocol);
    bench_execute(&b, 2, 0, 7, 'a');
    const struct tc_finding *f = bench_finish(&b, "justification")->findings;
    json_t *stored = tc_evidence_json(&protocol, f, false);
    assert_true(tc_json_true(stored, "unprovoked"));
    assert_string_equal(tc_json_string(stored, "rule"), "decide");
    assert_string_equal(tc_json_string(stored, "cause"), "quorum");
    assert_int_equal(tc_json_integer(stored, "sequence"), 7);
    json_decref(stored);
    /* The reader is told so too, wherever the finding is quoted. */
    tc_judge_summary(b.judge, 0, &summary);
    assert_wording(f->text);
    assert_non_null(strstr(summary.sentence, f->text));
    assert_string_equal(summary.claims[0].text, f->text);
    bench_close(&b);
}

static void a_panic_and_its_exit_are_one_incident(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "crashes");
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_PANICKED, .text = "panic: other"});
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_PANICKED, .text = "panic: nil"});
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_EXIT,
                                              .text = "",
                                              .exit = {.status = 2, .place = "a.go:7", .message = "panic: nil"}});
    const struct tc_judgement *j = bench_finish(&b, "crashes");
    assert_int_equal(j->finding_count, 3);
    assert_int_not_equal(j->findings[0].incident, j->findings[2].incident);
    assert_int_equal(j->findings[1].incident, j->findings[2].incident);
    bench_close(&b);
}

static void a_full_disk_excuses_an_exit_in_any_words(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "crashes");
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .text = "x", .exit = {.is_disk_full = true}});
    assert_int_equal(bench_verdict(&b, "crashes"), TC_INCONCLUSIVE);
}

static void the_claim_run_has_the_kind_of_the_first_overflow(void **state)
{
    struct tc_verdict_summary summary;
    struct bench b;
    bench_open(&b, 4, 1, "agreement");
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_OVERFLOW, .text = "x", .note = {.kind = TC_NOTE_HELD_UP}});
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_OVERFLOW, .text = "x"});
    bench_finish(&b, "agreement");
    tc_judge_summary(b.judge, 0, &summary);
    assert_string_equal(summary.claims[0].name, "run");
    assert_string_equal(summary.claims[0].cause, "held-up");
    bench_close(&b);
}

static void only_an_expected_breach_has_a_bound(void **state)
{
    for (uint16_t traitors = 1; traitors <= 2; traitors++) {
        struct tc_verdict_summary summary;
        struct bench b;
        bench_open(&b, 4, 1, "agreement");
        for (uint16_t node = 0; node < traitors; node++)
            bench_traitor(&b, node);
        bench_execute(&b, 2, 0, 1, 'a');
        bench_execute(&b, 3, 0, 1, 'b');
        const struct tc_finding *f = bench_finish(&b, "agreement")->findings;
        tc_judge_summary(b.judge, 0, &summary);
        assert_int_equal(summary.bound[0] != '\0', traitors == 2);
        assert_non_null(strstr(summary.headline, summary.blame));
        assert_null(strstr(summary.headline, f->text));
        assert_non_null(strstr(summary.sentence, f->text));
        assert_wording(summary.sentence);
        bench_close(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rule_is_reported_for_each_replica_and_each_of_its_starts),
        cmocka_unit_test(a_long_finding_stays_unprovoked),
        cmocka_unit_test(a_panic_and_its_exit_are_one_incident),
        cmocka_unit_test(a_full_disk_excuses_an_exit_in_any_words),
        cmocka_unit_test(the_claim_run_has_the_kind_of_the_first_overflow),
        cmocka_unit_test(only_an_expected_breach_has_a_bound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
