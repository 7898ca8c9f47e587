/* The judge with few observations: properties without evidence are inconclusive or not judged, with a reason. */
#include "../lib/wording.h"
#include "judge_fixture.h"

static void an_attack_without_effect_is_inconclusive(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, true), 0);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_INCONCLUSIVE);
    assert_int_equal(s.exit_code, 3);
    assert_wording(s.sentence);
}

static void effective_faults_count_until_the_end(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, true), 0);
    tc_judge_effective(b.judge, 7); /* from links that never changed the faulty set */
    assert_int_equal(finish(&b, 0).status, TC_HOLDS);
}

static void an_empty_run_is_inconclusive(void **state)
{
    struct bench b;
    bench_open_config(&b, 4, 1, NULL, config_with(TC_HOLDS, -1, false));
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_INCONCLUSIVE);
    assert_int_equal(s.exit_code, 3);
}

static void a_reached_limit_is_inconclusive_without_a_violation(void **state)
{
    struct tc_observation overflow = {.kind = TC_OBS_OVERFLOW, .text = "byte budget of link 0→2"};
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    bench_observe(&b, overflow);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_INCONCLUSIVE);
    assert_wording(s.sentence);
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    bench_observe(&b, overflow);
    fork_log(&b, 1, 2, 4);
    assert_int_equal(finish(&b, 0).status, TC_VIOLATED);
}

/* A client's request is never answered. `ours`: turncoat could not forward a connection, which may be the cause. */
static struct tc_verdict_summary judge_unanswered(bool ours)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    bench_request(&b, 128, 4, true);
    bench_wait(&b, UINT64_C(60000000000));
    bench_view(&b, 1, 1, false, 0);
    assert_int_equal(tc_judge_violations(b.judge), 1);
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_OVERFLOW,
                                              .node = 1,
                                              .peer = 2,
                                              .not_carried = ours,
                                              .text = "no connection to replica 2 could be opened from here"});
    assert_int_equal(tc_judge_violations(b.judge), !ours);
    return finish(&b, 0);
}

static void a_connection_that_turncoat_lost_is_no_violation(void **state)
{
    assert_int_equal(judge_unanswered(false).status, TC_VIOLATED);
    const struct tc_verdict_summary s = judge_unanswered(true);
    assert_int_equal(s.status, TC_INCONCLUSIVE);
    assert_wording(s.sentence);
    struct bench b; /* a safety violation counts in any case */
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_OVERFLOW, .peer = 2, .not_carried = true, .text = ""});
    fork_log(&b, 1, 2, 4);
    assert_int_equal(finish(&b, 0).status, TC_VIOLATED);
}

static void a_link_in_raw_mode_is_not_judged(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    struct tc_observation spliced = {.kind = TC_OBS_SPLICED, .node = 2, .peer = 3};
    bench_observe(&b, spliced);
    tc_judge_finish(b.judge, b.now_ns);
    size_t unjudged = 0;
    for (size_t i = 0; i < tc_judge_count(b.judge); i++) {
        const struct tc_judgement *j = tc_judge_get(b.judge, i);
        assert_int_equal(j->oracle->needs_links ? TC_NOT_JUDGED : j->status, j->status);
        unjudged += j->oracle->needs_links;
    }
    assert_true(unjudged >= 5);
    struct tc_verdict_summary s;
    tc_judge_summary(b.judge, 0, &s);
    assert_int_equal(s.status, TC_HOLDS); /* agreement was judged all the same */
    char text[240];
    assert_wording(tc_judge_partial(b.judge, text));
    bench_close(&b);
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    tc_judge_finish(b.judge, b.now_ns);
    assert_null(tc_judge_partial(b.judge, text));
    bench_close(&b);
}

static size_t count_unjudged(struct bench *b, bool all_speak, uint16_t from)
{
    bench_open_config(b, 4, 1, NULL, config_with(TC_HOLDS, -1, false));
    for (uint16_t i = 0; i < (all_speak ? 4 : 3); i++) {
        struct toy vote = {.type = TOY_PREPARE, .sequence = 1, .value = 'a', .signer = i};
        bench_message(b, i, (uint16_t)(i == 0), &vote, 1);
    }
    load(b);
    struct tc_observation spliced = {.kind = TC_OBS_SPLICED, .node = from, .peer = 3};
    bench_observe(b, spliced);
    bench_observe(b, spliced);
    tc_judge_finish(b->judge, b->now_ns);
    char text[240];
    const char *partial = tc_judge_partial(b->judge, text);
    size_t raw = 0;
    for (size_t i = 0; i < tc_judge_count(b->judge); i++)
        raw += partial && strstr(tc_judge_get(b->judge, i)->result.reason, partial) != NULL;
    return raw;
}

static void unnamed_foreign_connections_are_ignored(void **state)
{
    struct bench b;
    assert_int_equal(count_unjudged(&b, true, TC_NODE_NONE), 0);
    bench_close(&b);
    assert_true(count_unjudged(&b, true, 2) >= 5);
    bench_close(&b);
    /* One replica never appeared on a named link, so the unnamed connections may have been its own. */
    assert_true(count_unjudged(&b, false, TC_NODE_NONE) >= 5);
    bench_close(&b);
}

static void the_sentence_counts_unjudged_oracles(void **state)
{
    struct bench b;
    count_unjudged(&b, true, 2);
    struct tc_verdict_summary s;
    tc_judge_summary(b.judge, 0, &s);
    assert_wording(s.sentence);
    bench_close(&b);
    struct tc_judge_config config = config_with(TC_HOLDS, -1, false);
    config.has_executions = false; /* agreement is not judged, and the toy protocol has no rules for justification */
    bench_open_config(&b, 4, 1, NULL, config);
    bench_round(&b, 0, 1, 'a');
    s = finish(&b, 0);
    assert_int_equal(s.status, TC_INCONCLUSIVE);
}

static void a_property_without_data_does_not_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "certificate-validity");
    const struct tc_judgement *j = bench_finish(&b, "certificate-validity");
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_wording(j->result.reason);
    bench_close(&b);
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    tc_judge_finish(b.judge, b.now_ns);
    for (size_t i = 0; i < tc_judge_count(b.judge); i++)
        assert_true(tc_judge_get(b.judge, i)->status != TC_HOLDS || tc_judge_get(b.judge, i)->result.compared > 0);
    struct tc_verdict_summary s;
    tc_judge_summary(b.judge, 0, &s);
    assert_int_equal(s.status, TC_HOLDS); /* no certificate is not a failure */
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_attack_without_effect_is_inconclusive),
        cmocka_unit_test(effective_faults_count_until_the_end),
        cmocka_unit_test(an_empty_run_is_inconclusive),
        cmocka_unit_test(a_reached_limit_is_inconclusive_without_a_violation),
        cmocka_unit_test(a_connection_that_turncoat_lost_is_no_violation),
        cmocka_unit_test(a_link_in_raw_mode_is_not_judged),
        cmocka_unit_test(unnamed_foreign_connections_are_ignored),
        cmocka_unit_test(the_sentence_counts_unjudged_oracles),
        cmocka_unit_test(a_property_without_data_does_not_hold),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
