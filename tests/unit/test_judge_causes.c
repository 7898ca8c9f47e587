/* The identities of findings, and which findings of a run are causes. Users commit identities, so a change to any of
 * these texts turns their known findings into new ones. */
#include "claims_bench.h"

#include "oracles/facts/identity.h"
#include "oracles/facts/text.h"
#include "oracles/judge/causes.h"
#include "oracles/judge/halt.h"
#include "reports/page/found_run.h"
#include "reports/record/recorder_parts.h"
#include "reports/result_read.h"

#define BOUND_NS UINT64_C(2000000000)
#define BACKUPS  0xeu

static void begin(struct chain *c, const char *waive)
{
    chain_init(c);
    c->b.config.recovery_bound_ns = BOUND_NS;
    c->b.config.waive = waive;
    chain_begin(c);
}

/* Ends the run, and compares the list that a gate would read from its result. */
static void expect_found(struct chain *c, const char *expected)
{
    char text[1024];
    struct tc_text t = tc_text_begin(text, sizeof text);
    struct tc_found_list list = {0};
    const int exit_code = chain_finish(c);
    json_t *result =
        json_pack("{si so}", "exit", exit_code, "causes", tc_evidence_list_causes(c->b.judge, &c->summary));
    tc_found_of_run(result, ".", &list);
    for (uint32_t i = 0; i < list.count; i++)
        tc_text_add(&t, "%s%s%s %s", i > 0 ? "; " : "", list.items[i].state == TC_FOUND_WAIVED ? "waived " : "",
                    tc_harm_name(list.items[i].harm), tc_buf_get(&list.items[i].id));
    tc_found_list_free(&list);
    json_decref(result);
    bench_close(&c->b);
    assert_string_equal(text, expected);
}

static void send_value(struct chain *c, enum toy_type type, uint64_t view, unsigned senders, char value)
{
    for (uint16_t node = 0; node < 4; node++)
        if (senders >> node & 1)
            bench_broadcast(
                &c->b,
                (struct toy){.type = type, .view = view, .sequence = c->height + 1, .value = value, .signer = node});
}

static void stand_still(struct chain *c, uint64_t duration_ns)
{
    bench_wait(&c->b, duration_ns);
    tc_judge_tick(c->b.judge, c->b.now_ns);
}

static void break_check(struct chain *c, const char *name, const char *text)
{
    bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_CHECK, .text = text, .check = {name, TC_BROKEN}});
}

static void crash(struct chain *c, uint16_t node)
{
    bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_HALTED, .node = node, .text = "lost"});
}

static void fork_chain(struct chain *c, uint64_t second_view)
{
    bench_execute(&c->b, 1, 0, c->height + 1, 'a');
    bench_execute(&c->b, 2, second_view, c->height + 1, 'b');
}

static void a_standstill_is_named_by_the_views_that_replicas_ask_for(void **state)
{
    static const struct {
        unsigned proposers, ask_first, ask_second;
        bool restarts;
        const char *found;
    } rows[] = {
        {0, 0, 0, false, "halt bounded-recovery/no-view-change"},
        {0, 0x4, 0, false, "halt bounded-recovery/no-view-change"},
        {0x1, 0, 0, false, "halt bounded-recovery/no-view-change/after-proposal"},
        {0, 0x6, 0, false, "halt bounded-recovery/too-few-leave-view"},
        {0, 0x6, 0, true, "halt bounded-recovery/too-few-leave-view/after-restart"},
        {0, BACKUPS, 0, false, "halt bounded-recovery/stuck-in-view-change"},
        {0, BACKUPS, 0x6, false, "halt bounded-recovery/different-views"},
        {0, BACKUPS, 0xc, false, "halt bounded-recovery/different-views"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        begin(&c, NULL);
        if (rows[i].restarts)
            bench_observe(&c.b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 3, .incarnation = 2});
        send_value(&c, TOY_PROPOSE, 0, rows[i].proposers, 'a');
        send_value(&c, TOY_VIEW_CHANGE, 1, rows[i].ask_first, 'a');
        send_value(&c, TOY_VIEW_CHANGE, 2, rows[i].ask_second, 'a');
        stand_still(&c, 2 * BOUND_NS);
        expect_found(&c, rows[i].found);
    }
}

/* Ends the run, and compares the mix of its only finding. */
static void expect_mix(struct chain *c, const char *expected)
{
    chain_finish(c);
    json_t *causes = tc_evidence_list_causes(c->b.judge, &c->summary);
    assert_int_equal(json_array_size(causes), 1);
    const json_t *mixes = json_object_get(json_array_get(causes, 0), "preceded_by");
    assert_string_equal(json_string_value(json_array_get(mixes, 0)), expected);
    json_decref(causes);
    bench_close(&c->b);
}

/* The attack asks for a fault of this kind, or for none with 0. `healed_ns` is as in struct tc_faults. */
static void ask_for(struct chain *c, uint8_t kind, uint64_t healed_ns)
{
    c->b.faults.kinds |= kind;
    c->b.faults.healed_ns = healed_ns;
    bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_FAULTS, .faults = c->b.faults, .asked = kind});
}

static void a_fault_is_past_once_all_have_decided_again(void **state)
{
    static const struct {
        bool is_healed;
        uint32_t decisions;
        unsigned deciders;
        uint8_t later_kind;
        const char *mixes[2]; /* of a halt, and of a crash */
    } rows[] = {
        {true, 1, ALL, 0, {"past-cut", "past-cut"}},
        {true, 0, ALL, 0, {"healed-cut", "cut"}},
        {false, 5, ALL, 0, {"cut", "cut"}},
        {true, 1, 0x7, 0, {"healed-cut", "cut"}},
        {true, 1, ALL, TC_FAULT_CUT, {"healed-cut", "cut"}},
        {true, 1, ALL, TC_FAULT_RESTART, {"restart+past-cut", "restart+past-cut"}},
    };
    for (size_t i = 0; i < 2 * sizeof rows / sizeof *rows; i++) {
        struct chain c;
        begin(&c, NULL);
        ask_for(&c, TC_FAULT_CUT, TC_NEVER_NS);
        chain_steps(&c, 2, ALL, ALL);
        if (rows[i / 2].is_healed)
            ask_for(&c, 0, c.b.now_ns);
        chain_steps(&c, rows[i / 2].decisions, rows[i / 2].deciders, ALL);
        if (rows[i / 2].later_kind)
            ask_for(&c, rows[i / 2].later_kind, c.b.now_ns);
        if (i % 2)
            crash(&c, 3);
        else
            stand_still(&c, 2 * BOUND_NS);
        expect_mix(&c, rows[i / 2].mixes[i % 2]);
    }
}

static void a_lie_is_past_after_several_decisions_but_never_for_a_fork(void **state)
{
    static const struct {
        uint32_t decisions;
        bool forks;
        const char *mix;
    } rows[] = {{2, false, "traitor"}, {3, false, "past-traitor"}, {3, true, "traitor"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        begin(&c, NULL);
        tc_nodeset_add(&c.b.faults.liveness, 0);
        ask_for(&c, TC_FAULT_TRAITOR, 0);
        chain_steps(&c, rows[i].decisions, ALL, ALL);
        if (rows[i].forks)
            fork_chain(&c, 0);
        else
            stand_still(&c, 2 * BOUND_NS);
        expect_mix(&c, rows[i].mix);
    }
}

static void changing_views_are_named_by_their_missing_step(void **state)
{
    static const enum toy_type steps[] = {TOY_VIEW_CHANGE, TOY_NEW_VIEW, TOY_PROPOSE, TOY_PREPARE};
    static const char *const found[] = {
        "halt bounded-recovery/no-new-view", "halt bounded-recovery/new-view-without-proposal",
        "halt bounded-recovery/proposal-without-votes", "halt bounded-recovery/votes-without-decision"};
    struct chain c;
    for (size_t last = 0; last < 4; last++) {
        begin(&c, NULL);
        for (uint64_t view = 1; view <= 5; view++) {
            for (size_t i = 0; i <= last; i++)
                send_value(&c, steps[i], view, i == 1 || i == 2 ? 1u << view % 4 : ALL, 'a');
            stand_still(&c, BOUND_NS / 4);
        }
        expect_found(&c, found[last]);
    }
    begin(&c, NULL);
    stand_still(&c, BOUND_NS / 2);
    send_value(&c, TOY_VIEW_CHANGE, 1, 0x3, 'a');
    send_value(&c, TOY_VIEW_CHANGE, 5, 0xc, 'a');
    stand_still(&c, BOUND_NS);
    expect_found(&c, "halt bounded-recovery/views-drift-apart");
}

static void a_fork_is_named_by_its_votes(void **state)
{
    struct chain c;
    begin(&c, NULL);
    send_value(&c, TOY_COMMIT, 0, 0x3, 'a');
    send_value(&c, TOY_COMMIT, 0, 0xc, 'b');
    fork_chain(&c, 0);
    expect_found(&c, "fork agreement/fork/in-one-view/without-quorum");
    begin(&c, NULL);
    bench_round(&c.b, 0, c.height + 1, 'a');
    bench_round(&c.b, 1, c.height + 1, 'b');
    fork_chain(&c, 1);
    expect_found(&c, "fork agreement/fork/across-views");
}

static void a_bad_certificate_is_named_by_its_defect(void **state)
{
    static const struct {
        struct toy third;
        const char *found;
    } rows[] = {
        {{.type = TOY_STEP}, "safety certificate-validity/sent/too-few-signers"},
        {{.type = TOY_VIEW_CHANGE, .view = 1, .signer = 2}, "safety certificate-validity/sent/repeated-signer"},
        {{.type = TOY_VIEW_CHANGE, .view = 1, .signer = 9}, "safety certificate-validity/sent/unknown-signer"},
        {{.type = TOY_VIEW_CHANGE, .view = 2, .signer = 3}, "safety certificate-validity/sent/unrelated-vote"},
        {{.type = TOY_VIEW_CHANGE, .view = 1, .forged = true}, "safety certificate-validity/sent/wrong-signature"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct toy new_view[] = {{.type = TOY_NEW_VIEW, .view = 1, .signer = 1},
                                       {.type = TOY_VIEW_CHANGE, .view = 1, .signer = 1},
                                       {.type = TOY_VIEW_CHANGE, .view = 1, .signer = 2},
                                       rows[i].third};
        struct chain c;
        begin(&c, NULL);
        bench_message(&c.b, 1, 2, new_view, 4);
        bench_view(&c.b, 2, 1, true, 0);
        expect_found(&c, rows[i].found);
    }
}

static void a_step_keeps_its_identity_on_another_line_and_replica(void **state)
{
    struct chain c;
    begin(&c, NULL);
    break_check(&c, "steps", "lock.lua:7 forbids a prepare of view 1 for 77aa…12 by replica 2, but it sent one");
    break_check(&c, "steps", "tests/lock.lua:19 forbids a prepare of view 1 for 0c1d…9f by replica 3, but it sent one");
    break_check(&c, "steps", "lock.lua:7 expected a commit, but none came");
    break_check(&c, "steps", "lock.lua:8 expected a commit by replica 1 to be one for abcd…ef, but it was not");
    expect_found(&c,
                 "safety checks/steps/lock forbids a prepare of view 1; safety checks/steps/lock expected a commit; "
                 "safety checks/steps/lock expected a commit to be one for");
}

static void a_lesser_finding_hides_no_crash_halt_or_fork(void **state)
{
    struct chain c;
    begin(&c, NULL);
    send_value(&c, TOY_PREPARE, 0, 0x1, 'x');
    send_value(&c, TOY_PREPARE, 0, 0x1, 'y');
    crash(&c, 3);
    stand_still(&c, 2 * BOUND_NS);
    fork_chain(&c, 0);
    break_check(&c, "after-the-fork", "");
    expect_found(
        &c,
        "safety equivocation/prepare; crash crashes/lost; halt bounded-recovery/no-view-change; fork agreement/fork");
}

/* A replica prepares two values. Unless the cluster decides in between, what comes next is of the same slot. */
static void a_harm_follows_a_broken_rule_of_its_slot(void **state)
{
    for (unsigned row = 0; row < 6; row++) {
        const bool is_later = row % 2, is_crash = row / 2 == 2;
        struct chain c;
        begin(&c, NULL);
        send_value(&c, TOY_PREPARE, 0, 0x1, 'x');
        send_value(&c, TOY_PREPARE, 0, 0x1, 'y');
        if (is_later)
            chain_steps(&c, 2, 0xf, 0);
        if (row / 2 == 0)
            fork_chain(&c, 0);
        else if (is_crash)
            crash(&c, 3);
        else
            stand_still(&c, 2 * BOUND_NS);
        chain_finish(&c);
        json_auto_t *causes = tc_evidence_list_causes(c.b.judge, &c.summary);
        assert_int_equal(json_array_size(causes), 2);
        assert_string_equal(tc_json_string(json_array_get(causes, 1), "follows"),
                            is_later || is_crash ? "" : "equivocation/prepare");
        bench_close(&c.b);
    }
}

static void more_than_f_crashes_explain_a_halt(void **state)
{
    struct chain c;
    begin(&c, NULL);
    crash(&c, 2);
    crash(&c, 3);
    stand_still(&c, 2 * BOUND_NS);
    expect_found(&c, "crash crashes/lost");
}

static void a_frequent_finding_leaves_room_for_others(void **state)
{
    struct chain c;
    begin(&c, NULL);
    for (size_t i = 0; i <= TC_FINDINGS_MAX; i++)
        break_check(&c, "often", "");
    break_check(&c, "once", "");
    break_check(&c, "last", "");
    expect_found(&c, "safety checks/often; safety checks/once; safety checks/last");
}

static void a_waived_finding_is_listed_and_explains_nothing(void **state)
{
    struct chain c;
    begin(&c, "agreement");
    fork_chain(&c, 0);
    crash(&c, 3);
    expect_found(&c, "crash crashes/lost; waived fork agreement/fork");
}

static void an_unexpected_breach_beyond_f_is_listed(void **state)
{
    struct chain c;
    begin(&c, NULL);
    bench_traitor(&c.b, 0);
    bench_traitor(&c.b, 3);
    fork_chain(&c, 0);
    expect_found(&c, "fork agreement/fork");
}

static void a_run_that_goes_on_waits_until_it_has_halted(void **state)
{
    struct chain c;
    begin(&c, NULL);
    break_check(&c, "lesser", "");
    stand_still(&c, BOUND_NS * 3 / 4);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
    tc_judge_set_going_on(c.b.judge, true);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
    stand_still(&c, BOUND_NS);
    assert_true(tc_judge_is_done_waiting(c.b.judge));
    expect_found(&c, "safety checks/lesser; halt bounded-recovery/no-view-change");
}

static void a_run_that_goes_on_waits_only_for_replicas_that_run(void **state)
{
    const struct tc_observation end = {.kind = TC_OBS_NODE_EXIT, .node = 3, .text = "lost", .exit.status = 1};
    struct chain c;
    begin(&c, NULL);
    tc_judge_set_going_on(c.b.judge, true);
    bench_observe(&c.b, end);
    chain_steps(&c, 15, 0x7, 0x7);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
    tc_judge_set_going_on(c.b.judge, true); /* a run does this before each question */
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
    chain_steps(&c, 15, 0x3, 0x7);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
    expect_found(&c, "crash crashes/lost");
}

static void other_identities_have_the_rule_and_the_cause(void **state)
{
    static const char *const rows[][4] = {
        {"justification", "commit", "quorum", "justification/commit/quorum"},
        {"justification", "two-votes", "unjustified", "justification/two-votes"},
        {"consistency", "", "stale-read", "consistency/stale-read"},
        {"finality", "", "finality", "finality/violated"},
        {"checks", "", "two\nlines", "checks/two lines"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *older = json_pack("{si s{ss ss ss}}", "exit", 1, "first", "oracle", rows[i][0], "rule", rows[i][1],
                                  "cause", rows[i][2]);
        struct tc_found_list list = {0};
        tc_result_migrate(older);
        tc_found_of_run(older, ".", &list);
        assert_non_null(tc_found_get(&list, rows[i][3]));
        tc_found_list_free(&list);
        json_decref(older);
    }
}

static void a_halt_says_whether_replicas_stand_at_different_decisions(void **state)
{
    static const struct {
        unsigned deciders;
        const char *found;
    } rows[] = {{ALL, "halt bounded-recovery/no-view-change"},
                {BACKUPS, "halt bounded-recovery/no-view-change/replica-behind"},
                {0x2, "halt bounded-recovery/no-view-change/replica-ahead"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        begin(&c, NULL);
        chain_steps(&c, 1, rows[i].deciders, ALL);
        stand_still(&c, 2 * BOUND_NS);
        expect_found(&c, rows[i].found);
    }
}

static void a_broken_rule_says_whether_its_replica_has_just_restarted(void **state)
{
    static const struct {
        uint16_t restarted;
        bool has_decided;
        const char *id;
    } rows[] = {{2, false, "justification/reports/after-restart"},
                {2, true, "justification/reports"},
                {1, false, "justification/reports"}};
    static const struct tc_faults none;
    const struct tc_oracle_env env = {.faults = &none};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_halt halt = {0};
        struct tc_finding f = {.oracle = "justification", .rule = "reports"};
        char id[TC_IDENTITY_MAX];
        tc_nodeset_add(&f.suspects, 2);
        tc_halt_observe(&halt, &env,
                        &(struct tc_observation){.kind = TC_OBS_NODE_UP, .node = rows[i].restarted, .incarnation = 2});
        if (rows[i].has_decided)
            tc_halt_observe(&halt, &env,
                            &(struct tc_observation){.kind = TC_OBS_EXECUTED, .node = 2, .executed.sequence = 1});
        tc_halt_sign(&halt, NULL, &f);
        tc_finding_identify(&f, id);
        assert_string_equal(id, rows[i].id);
    }
}

static void a_restart_between_two_messages_counts_after_a_decision_too(void **state)
{
    for (int is_between = 0; is_between < 2; is_between++) {
        const struct tc_observation up = {.kind = TC_OBS_NODE_UP, .node = 1, .incarnation = 2};
        struct chain c;
        begin(&c, NULL);
        struct toy vote = {.type = TOY_PREPARE, .sequence = c.height + 1, .value = 'x', .signer = 1};
        if (is_between)
            bench_broadcast(&c.b, vote);
        bench_wait(&c.b, STEP);
        bench_observe(&c.b, up);
        bench_execute(&c.b, 1, 0, vote.sequence, 'x');
        if (!is_between)
            bench_broadcast(&c.b, vote);
        vote.value = 'y';
        bench_broadcast(&c.b, vote);
        expect_found(&c, is_between ? "safety equivocation/prepare/after-restart" : "safety equivocation/prepare");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_standstill_is_named_by_the_views_that_replicas_ask_for),
        cmocka_unit_test(a_fault_is_past_once_all_have_decided_again),
        cmocka_unit_test(a_lie_is_past_after_several_decisions_but_never_for_a_fork),
        cmocka_unit_test(changing_views_are_named_by_their_missing_step),
        cmocka_unit_test(a_fork_is_named_by_its_votes),
        cmocka_unit_test(a_bad_certificate_is_named_by_its_defect),
        cmocka_unit_test(a_step_keeps_its_identity_on_another_line_and_replica),
        cmocka_unit_test(a_lesser_finding_hides_no_crash_halt_or_fork),
        cmocka_unit_test(a_harm_follows_a_broken_rule_of_its_slot),
        cmocka_unit_test(more_than_f_crashes_explain_a_halt),
        cmocka_unit_test(a_frequent_finding_leaves_room_for_others),
        cmocka_unit_test(a_waived_finding_is_listed_and_explains_nothing),
        cmocka_unit_test(an_unexpected_breach_beyond_f_is_listed),
        cmocka_unit_test(a_run_that_goes_on_waits_until_it_has_halted),
        cmocka_unit_test(a_run_that_goes_on_waits_only_for_replicas_that_run),
        cmocka_unit_test(other_identities_have_the_rule_and_the_cause),
        cmocka_unit_test(a_halt_says_whether_replicas_stand_at_different_decisions),
        cmocka_unit_test(a_broken_rule_says_whether_its_replica_has_just_restarted),
        cmocka_unit_test(a_restart_between_two_messages_counts_after_a_decision_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
