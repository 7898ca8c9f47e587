/* Verdicts on a chain with weighted votes, decisions without requests, and evidence in blocks. Each case that must not
 * be a violation is paired with a similar one that must. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"

#define SECOND UINT64_C(1000000000)

static void open_chain(struct bench *b, const char *only)
{
    const struct tc_judge_config config = {.protocol = &toy_gossip,
                                           .has_executions = true,
                                           .has_messages = true,
                                           .links_complete = true,
                                           .expect = TC_HOLDS};
    bench_open_config(b, 4, 1, only, config);
}

/* A fork at height 5 with one traitor, which has this power out of 100. */
static enum tc_status judge_fork(uint64_t power, bool is_late, bool is_known)
{
    struct bench b;
    const uint64_t powers[] = {power, (100 - power) / 2, (101 - power) / 2, 0};
    open_chain(&b, "agreement");
    if (is_known && !is_late)
        bench_powers(&b, 5, powers);
    bench_traitor(&b, 0);
    bench_execute(&b, 1, 0, 5, 'a');
    bench_execute(&b, 2, 0, 5, 'b');
    if (is_known && is_late)
        bench_powers(&b, 5, powers);
    return bench_verdict(&b, "agreement");
}

static void the_traitors_power_decides_about_a_fork(void **state)
{
    assert_int_equal(judge_fork(32, false, true), TC_VIOLATED);
    assert_int_equal(judge_fork(34, false, true), TC_EXPECTED);
    assert_int_equal(judge_fork(32, true, true), TC_VIOLATED);
    assert_int_equal(judge_fork(34, true, true), TC_EXPECTED);
    assert_int_equal(judge_fork(34, false, false), TC_INCONCLUSIVE);
}

/* Without a faulty replica a fork is a violation, whatever the powers are. */
static void a_fork_without_traitors_needs_no_powers(void **state)
{
    struct bench b;
    open_chain(&b, "agreement");
    bench_execute(&b, 1, 0, 5, 'a');
    bench_execute(&b, 2, 0, 5, 'b');
    assert_int_equal(bench_verdict(&b, "agreement"), TC_VIOLATED);
}

/* Replica 3 signed two commits at `height`, which are observed as evidence in a block; the run began at height 50. */
static enum tc_status judge_evidence(uint64_t height, uint64_t first)
{
    struct bench b;
    open_chain(&b, "equivocation");
    const struct toy step = {.type = TOY_STEP, .sequence = first, .signer = 1};
    bench_message(&b, 1, 2, &step, 1);
    const struct toy block[] = {{.type = TOY_SYNC, .sequence = 60, .value = 'x', .signer = 1},
                                {.type = TOY_COMMIT, .sequence = height, .value = 'a', .signer = 3},
                                {.type = TOY_COMMIT, .sequence = height, .value = 'b', .signer = 3}};
    bench_message(&b, 1, 2, block, 3);
    return bench_verdict(&b, "equivocation");
}

static void signatures_from_before_the_run_are_not_judged(void **state)
{
    assert_int_not_equal(judge_evidence(49, 50), TC_VIOLATED);
    assert_int_not_equal(judge_evidence(50, 50), TC_VIOLATED); /* this height was being decided when the run began */
    assert_int_equal(judge_evidence(51, 50), TC_VIOLATED);
    assert_int_equal(judge_evidence(1, 1), TC_VIOLATED); /* no height precedes the first */
}

/* A node that joins during the attack does not change the height at which the run began. */
static void a_late_node_does_not_hide_equivocation(void **state)
{
    struct bench b;
    open_chain(&b, "equivocation");
    struct toy step = {.type = TOY_STEP, .sequence = 50, .signer = 1};
    bench_message(&b, 1, 2, &step, 1);
    bench_phase(&b, TC_RUN_DURING);
    step = (struct toy){.type = TOY_STEP, .sequence = 70, .signer = 3};
    bench_message(&b, 3, 2, &step, 1);
    for (char value = 'a'; value <= 'b'; value++) {
        const struct toy vote = {.type = TOY_COMMIT, .sequence = 60, .value = value, .signer = 0};
        bench_message(&b, 0, 1, &vote, 1);
    }
    assert_int_equal(bench_verdict(&b, "equivocation"), TC_VIOLATED);
}

/* ---- whether a decision is due ---- */

static const struct tc_judgement *wait_without_decisions(struct bench *b, uint64_t seconds)
{
    for (uint64_t i = 0; i < seconds; i++)
        bench_wait(b, SECOND);
    bench_phase(b, TC_RUN_ENDED);
    return bench_finish(b, "bounded-recovery");
}

/* The heights do not advance although the nodes respond: no log line is needed to detect it. */
static void a_chain_that_never_decides_is_halted(void **state)
{
    struct bench b;
    open_chain(&b, "bounded-recovery");
    bench_phase(&b, TC_RUN_BEFORE);
    bench_phase(&b, TC_RUN_DURING);
    assert_int_equal(wait_without_decisions(&b, 10)->status, TC_VIOLATED);
    bench_close(&b);
}

static void nothing_is_due_on_an_idle_chain(void **state)
{
    for (int work = 0; work < 4; work++) {
        const struct toy transaction = {.type = TOY_REQUEST, .sequence = 1, .value = 't', .signer = 0};
        const struct toy vote = {.type = TOY_PREPARE, .sequence = 8, .value = 'b', .signer = 0};
        const bool is_due = work == 1 || work == 2;
        struct bench b;
        open_chain(&b, "bounded-recovery");
        b.cluster.waits_for_work = true;
        bench_phase(&b, TC_RUN_BEFORE);
        if (work == 3) /* decided already, and relayed again by a replica that was cut off */
            bench_message(&b, 0, 2, &transaction, 1);
        for (uint16_t node = 0; node < 4; node++)
            bench_execute(&b, node, 0, 7, 'a');
        bench_phase(&b, TC_RUN_DURING);
        bench_wait(&b, 5 * SECOND);
        if (work > 0)
            bench_message(&b, 0, 1, work == 2 ? &vote : &transaction, 1);
        const struct tc_judgement *j = wait_without_decisions(&b, 20);
        assert_int_equal(j->status, is_due ? TC_VIOLATED : TC_INCONCLUSIVE);
        if (!is_due)
            assert_wording(j->result.reason);
        bench_close(&b);
    }
}

/* With 34 % of the power down no decision is due; with 32 % it is. */
static void a_decision_is_due_if_enough_power_is_up(void **state)
{
    const uint64_t powers[2][4] = {{34, 22, 22, 22}, {32, 23, 23, 22}};
    for (int i = 0; i < 2; i++) {
        struct bench b;
        open_chain(&b, "bounded-recovery");
        bench_powers(&b, 1, powers[i]);
        bench_phase(&b, TC_RUN_DURING);
        bench_execute(&b, 1, 0, 1, 'a');
        bench_down(&b, 0);
        assert_int_equal(wait_without_decisions(&b, 10)->status, i == 0 ? TC_EXPECTED : TC_VIOLATED);
        bench_close(&b);
    }
}

/* If links that were cut are not restored by the end of the run, nothing is judged. Once they are restored, a decision
 * is due in time. */
static void recovery_is_due_once_links_are_up(void **state)
{
    for (int up = 0; up < 2; up++) {
        struct bench b;
        const uint64_t powers[4] = {10, 10, 10, 10};
        open_chain(&b, "bounded-recovery");
        bench_powers(&b, 1, powers);
        bench_phase(&b, TC_RUN_DURING);
        bench_execute(&b, 1, 0, 1, 'a');
        b.faults.away = true;
        bench_down(&b, 0);
        bench_down(&b, 1);
        bench_wait(&b, 100 * SECOND);
        b.faults.away = !up;
        if (up) {
            bench_up(&b, 0);
            bench_up(&b, 1);
        }
        assert_int_equal(wait_without_decisions(&b, 10)->status, up ? TC_VIOLATED : TC_INCONCLUSIVE);
        bench_close(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_traitors_power_decides_about_a_fork),
        cmocka_unit_test(a_fork_without_traitors_needs_no_powers),
        cmocka_unit_test(signatures_from_before_the_run_are_not_judged),
        cmocka_unit_test(a_late_node_does_not_hide_equivocation),
        cmocka_unit_test(a_chain_that_never_decides_is_halted),
        cmocka_unit_test(nothing_is_due_on_an_idle_chain),
        cmocka_unit_test(a_decision_is_due_if_enough_power_is_up),
        cmocka_unit_test(recovery_is_due_once_links_are_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
