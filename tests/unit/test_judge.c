/* The judge: faults by F_s, F_l and f; the run's status, exit code and sentence. */
#include "../lib/wording.h"
#include "judge_fixture.h"
#include "proxy/base/nodeset.h"

static void agree(struct bench *b, uint64_t sequence)
{
    for (uint16_t i = 0; i < b->cluster.n; i++)
        bench_execute(b, i, 0, sequence, 'a');
}

static void equivocate(struct bench *b, uint16_t signer)
{
    struct toy s = {.type = TOY_PROPOSE, .sequence = 77, .value = 'a', .signer = signer};
    bench_message(b, signer, 1, &s, 1);
    s.value = 'b';
    bench_message_as(b, signer, 2, &s, 1, false, true, true);
}

static void a_healthy_run_holds(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_HOLDS);
    assert_int_equal(s.exit_code, 0);
    assert_true(s.as_expected);
    assert_null(s.first);
    assert_wording(s.sentence);
}

/* Three replicas with f = 1, a plausible mistake in a cluster file: they tolerate no traitor at all. */
static void a_breach_of_too_few_replicas_is_expected(void **state)
{
    struct bench b;
    bench_open_config(&b, 3, 1, NULL, config_with(TC_EXPECTED, -1, true));
    bench_traitor(&b, 0);
    load(&b);
    fork_log(&b, 1, 2, 4);
    const struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_EXPECTED);
    assert_wording(s.sentence);
    /* without a traitor it is a bug in the code */
    bench_open_config(&b, 3, 1, NULL, config_with(TC_EXPECTED, -1, true));
    load(&b);
    fork_log(&b, 1, 2, 4);
    assert_int_equal(finish(&b, 0).status, TC_VIOLATED);
}

static void a_breach_within_f_is_a_violation(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, true), 1);
    fork_log(&b, 1, 2, 4);
    assert_int_equal(tc_judge_violations(b.judge), 1);
    const struct tc_verdict_summary s = summarize(&b, 0);
    assert_int_equal(s.status, TC_VIOLATED);
    assert_int_equal(s.exit_code, 1);
    assert_string_equal(s.first->oracle, "agreement");
    assert_wording(s.sentence);
    bench_close(&b);
}

static void a_breach_beyond_f_is_expected(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_EXPECTED, -1, true), 2);
    fork_log(&b, 1, 2, 4);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_EXPECTED);
    assert_int_equal(s.exit_code, 0);
    assert_wording(s.sentence);
}

/* Theory allows the breach, but the scenario expects the property to hold: the run fails, and the sentence states
 * both. */
static void an_unexpected_breach_beyond_f_fails_and_says_why(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, true), 2);
    fork_log(&b, 1, 2, 4);
    const struct tc_verdict_summary s = summarize(&b, 0);
    assert_int_equal(s.status, TC_EXPECTED);
    assert_int_equal(s.exit_code, 1);
    assert_wording(s.sentence);
    bench_close(&b);
}

static void three_replicas_tolerate_no_traitor(void **state)
{
    struct bench b;
    bench_open_config(&b, 3, 0, NULL, config_with(TC_EXPECTED, -1, true));
    bench_traitor(&b, 0);
    load(&b);
    fork_log(&b, 1, 2, 4);
    assert_int_equal(finish(&b, 0).exit_code, 0);
    bench_open_config(&b, 3, 0, NULL, config_with(TC_EXPECTED, -1, true));
    bench_traitor(&b, 0);
    load(&b);
    agree(&b, 4);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_HOLDS);
    assert_int_equal(s.exit_code, 3); /* the expected breach did not occur */
    assert_wording(s.sentence);
}

static void an_unexpected_breach_beyond_f_fails(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, true), 2);
    fork_log(&b, 1, 2, 4);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_EXPECTED);
    assert_int_equal(s.exit_code, 1);
}

static void faulty_clients_do_not_count_towards_f(void **state)
{
    struct bench b;
    bench_open_config(&b, 4, 1, NULL, config_with(TC_HOLDS, -1, true));
    bench_traitor(&b, 128);
    bench_traitor(&b, 129);
    bench_traitor(&b, 0);
    load(&b);
    fork_log(&b, 1, 2, 4);
    assert_int_equal(finish(&b, 0).status, TC_VIOLATED);
}

static void a_breach_is_judged_by_the_faults_at_its_time(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, true), 1);
    fork_log(&b, 1, 2, 4); /* with one traitor */
    bench_traitor(&b, 3);  /* the second one is added later */
    assert_int_equal(finish(&b, 0).status, TC_VIOLATED);
}

static void an_expected_violation_passes(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_VIOLATED, -1, false), 0);
    fork_log(&b, 1, 2, 4);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_VIOLATED);
    assert_int_equal(s.exit_code, 0);
}

static void missing_expected_evidence_fails(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, 1, true), 1);
    struct tc_verdict_summary s = finish(&b, 0);
    assert_int_equal(s.status, TC_HOLDS);
    assert_int_equal(s.exit_code, 3);
    assert_wording(s.sentence);
    open_loaded(&b, config_with(TC_HOLDS, 1, true), 1);
    equivocate(&b, 0);
    s = finish(&b, 0);
    assert_int_equal(s.exit_code, 0);
    assert_wording(s.sentence);
}

static void a_detector_that_names_a_correct_replica_violates(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, 1, true), 1);
    for (uint64_t i = 0; i < TC_FINDINGS_MAX + 5; i++) { /* more findings than are kept, all about the traitor */
        struct toy s = {.type = TOY_PROPOSE, .sequence = 100 + i, .value = 'a', .signer = 0};
        bench_message(&b, 0, 1, &s, 1);
        s.value = 'b';
        bench_message_as(&b, 0, 2, &s, 1, false, true, true);
    }
    equivocate(&b, 3); /* one about a correct replica */
    const struct tc_verdict_summary s = summarize(&b, 0);
    assert_int_equal(s.status, TC_VIOLATED);
    assert_string_equal(s.first->oracle, "equivocation");
    assert_true(tc_nodeset_has(&s.first->suspects, 3));
    for (size_t i = 0; i < tc_judge_count(b.judge); i++) { /* reports quote an oracle's first finding */
        const struct tc_judgement *judgement = tc_judge_get(b.judge, i);
        if (strcmp(judgement->oracle->name, "equivocation") == 0)
            assert_true(tc_nodeset_has(&judgement->findings[0].suspects, 3));
    }
    bench_close(&b);
}

static void the_earliest_violation_decides(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    struct tc_observation o = {.kind = TC_OBS_NODE_EXIT, .node = 3};
    o.exit.status = -6;
    bench_observe(&b, o);
    fork_log(&b, 1, 2, 4);
    const struct tc_verdict_summary s = summarize(&b, 0);
    assert_string_equal(s.first->oracle, "crashes");
    bench_close(&b);
}

/* A run with a missing answer and an expected breach, in which the client is a traitor or not. */
static struct tc_verdict_summary judge_client(enum tc_authentication authentication, bool lies)
{
    struct bench b;
    bench_open_config(&b, 4, 1, NULL, (struct tc_judge_config){.has_executions = true, .expect = TC_EXPECTED});
    b.cluster.request_authentication = authentication;
    if (lies)
        bench_traitor(&b, TC_CLIENT_FIRST);
    return finish(&b, 1);
}

/* A weakness of PBFT with MACs (bug zoo, row 13): a faulty client can stop the cluster. */
static void a_known_weakness_is_expected(void **state)
{
    /* the client is correct, so it is not the cause */
    assert_int_equal(judge_client(TC_AUTH_MAC, false).status, TC_THRESHOLD);
    const struct tc_verdict_summary s = judge_client(TC_AUTH_MAC, true);
    assert_int_equal(s.status, TC_EXPECTED);
    assert_int_equal(s.exit_code, 0);
    assert_wording(s.sentence);
    /* signed requests exclude this cause */
    assert_int_equal(judge_client(TC_AUTH_SIGNATURE, true).status, TC_THRESHOLD);
}

static void missed_thresholds_exit_with_2(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    struct tc_verdict_summary s = finish(&b, 2);
    assert_int_equal(s.status, TC_THRESHOLD);
    assert_int_equal(s.exit_code, 2);
    assert_wording(s.sentence);
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    fork_log(&b, 1, 2, 4);
    assert_int_equal(finish(&b, 2).exit_code, 1); /* a violation takes precedence */
}

static void the_first_observed_of_simultaneous_violations_decides(void **state)
{
    struct bench b;
    open_loaded(&b, config_with(TC_HOLDS, -1, false), 0);
    struct tc_observation o = {.kind = TC_OBS_NODE_EXIT, .node = 3, .time_ns = b.now_ns, .text = ""};
    o.exit.status = -6;
    /* the oracle `crashes` comes after `agreement` in the table, but its finding is the first */
    tc_judge_observe(b.judge, &o);
    for (uint16_t node = 1; node <= 2; node++) {
        o = (struct tc_observation){.kind = TC_OBS_EXECUTED, .node = node, .time_ns = b.now_ns, .text = ""};
        o.executed.sequence = 4;
        o.executed.value = toy_value(node == 1 ? 'a' : 'b');
        tc_judge_observe(b.judge, &o);
    }
    const struct tc_verdict_summary s = summarize(&b, 0);
    assert_string_equal(s.first->oracle, "crashes");
    assert_int_equal(tc_judge_violations(b.judge), 2);
    bench_close(&b);
}

static void findings_are_bounded_and_counted(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "agreement");
    for (uint64_t sequence = 1; sequence <= 100; sequence++)
        fork_log(&b, 1, 2, sequence);
    assert_int_equal(tc_judge_violations(b.judge), 100);
    const struct tc_judgement *j = bench_finish(&b, "agreement");
    assert_int_equal(j->finding_count, TC_FINDINGS_MAX);
    assert_int_equal(j->finding_total, 100);
    assert_int_equal(j->findings[0].sequence, 1);
    assert_int_equal(j->findings[0].evidence_count, 2); /* no votes were observed */
    assert_string_equal(j->findings[0].because, "");
    bench_close(&b);
}

static void names_of_statuses(void **state)
{
    assert_string_equal(tc_status_name(TC_HOLDS), "holds");
    assert_string_equal(tc_status_name(TC_CAUGHT), "caught");
    assert_string_equal(tc_status_name(TC_NOT_JUDGED), "not judged");
    assert_string_equal(tc_status_name(TC_VIOLATED), "violated");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_run_holds),
        cmocka_unit_test(a_breach_of_too_few_replicas_is_expected),
        cmocka_unit_test(a_breach_within_f_is_a_violation),
        cmocka_unit_test(a_breach_beyond_f_is_expected),
        cmocka_unit_test(an_unexpected_breach_beyond_f_fails_and_says_why),
        cmocka_unit_test(three_replicas_tolerate_no_traitor),
        cmocka_unit_test(an_unexpected_breach_beyond_f_fails),
        cmocka_unit_test(faulty_clients_do_not_count_towards_f),
        cmocka_unit_test(a_breach_is_judged_by_the_faults_at_its_time),
        cmocka_unit_test(an_expected_violation_passes),
        cmocka_unit_test(missing_expected_evidence_fails),
        cmocka_unit_test(a_detector_that_names_a_correct_replica_violates),
        cmocka_unit_test(the_earliest_violation_decides),
        cmocka_unit_test(a_known_weakness_is_expected),
        cmocka_unit_test(missed_thresholds_exit_with_2),
        cmocka_unit_test(the_first_observed_of_simultaneous_violations_decides),
        cmocka_unit_test(findings_are_bounded_and_counted),
        cmocka_unit_test(names_of_statuses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
