/* The oracles that compare executions give the same verdict whenever a replica becomes a traitor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "oracles/facts/executions.h"
#include "proxy/base/random.h"

#define N         7
#define F         2
#define HISTORIES 400

/* An oracle, and how a replica reports `what` in the respect that this oracle compares. */
struct subject {
    const char *oracle;
    void (*report)(struct bench *b, uint16_t node, char what);
};

static void report_value(struct bench *b, uint16_t node, char what)
{
    bench_execute(b, node, node % 2, 1, what);
}

static void report_operations(struct bench *b, uint16_t node, char what)
{
    bench_execute_as(b, node, 0, 1, 'v', TC_EXEC_EXECUTED, TC_CLIENT_FIRST, 1, what);
}

static void report_state(struct bench *b, uint16_t node, char what)
{
    bench_observe(b, (struct tc_observation){
                         .kind = TC_OBS_EXECUTED, .node = node, .executed = {.sequence = 1, .state = toy_value(what)}});
}

static void report_checkpoint(struct bench *b, uint16_t node, char what)
{
    bench_observe(b, (struct tc_observation){
                         .kind = TC_OBS_STABLE, .node = node, .stable = {.sequence = 1, .state = toy_value(what)}});
}

static const struct subject subjects[] = {{"agreement", report_value},
                                          {"total-order", report_operations},
                                          {"state-digest", report_state},
                                          {"state-digest", report_checkpoint}};
#define SUBJECTS (sizeof subjects / sizeof subjects[0])

static void the_remaining_correct_replica_is_the_witness(void **state)
{
    for (size_t i = 0; i < SUBJECTS; i++) {
        struct bench b;
        bench_open(&b, N, F, subjects[i].oracle);
        for (uint16_t node = 0; node < 3; node++)
            subjects[i].report(&b, node, 'a');
        bench_traitor(&b, 0);
        bench_traitor(&b, 2);
        subjects[i].report(&b, 3, 'b');
        subjects[i].report(&b, 4, 'b');
        const struct tc_judgement *j = bench_finish(&b, subjects[i].oracle);
        assert_int_equal(j->status, TC_VIOLATED);
        assert_int_equal(j->finding_total, 1);
        assert_int_equal(j->findings[0].suspects.words[0], 1u << 1 | 1u << 3);
        bench_close(&b);
    }
}

/* Returns whether two replicas differed while both were correct. */
static bool play_history(struct bench *b, const struct subject *subject, uint64_t seed)
{
    char reported[N] = {0};
    bool is_forked = false;
    for (uint16_t node = 0; node < N; node++) {
        const uint64_t chance = tc_random_mix(seed, node);
        reported[node] = chance % 6 == 0 ? 'b' : 'a';
        subject->report(b, node, reported[node]);
        for (uint16_t other = 0; other < node; other++)
            is_forked |= reported[other] != reported[node] && !tc_nodeset_has(&b->faults.signed_for, other);
        if ((chance >> 8) % 2 == 0 && tc_nodeset_count(&b->faults.signed_for) < F)
            bench_traitor(b, (uint16_t)((chance >> 16) % (node + 1u)));
    }
    return is_forked;
}

static void a_violation_is_a_difference_of_correct_replicas(void **state)
{
    uint32_t forks = 0;
    for (uint64_t seed = 0; seed < HISTORIES; seed++) {
        const struct subject *subject = &subjects[seed % SUBJECTS];
        struct bench b;
        bench_open(&b, N, F, subject->oracle);
        const bool is_forked = play_history(&b, subject, seed);
        forks += is_forked;
        if (bench_verdict(&b, subject->oracle) != (is_forked ? TC_VIOLATED : TC_HOLDS))
            fail_msg("seed %u: %s is wrong", (unsigned)seed, subject->oracle);
    }
    assert_in_range(forks, HISTORIES / 4, 3 * HISTORIES / 4);
}

static void a_sequence_number_is_counted_once(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "agreement");
    report_value(&b, 0, 'a');
    report_value(&b, 1, 'a');
    bench_traitor(&b, 0);
    report_value(&b, 2, 'a');
    report_value(&b, 3, 'a');
    assert_int_equal(bench_finish(&b, "agreement")->result.compared, 1);
    bench_close(&b);
}

static void one_replica_cannot_crowd_out_the_others(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "agreement");
    for (uint64_t view = 0; view <= TC_OUTCOMES_OF_REPLICA_MAX; view++)
        bench_execute(&b, 0, view, 1, 'a');
    bench_traitor(&b, 0);
    report_value(&b, 1, 'b');
    report_value(&b, 2, 'c');
    assert_int_equal(bench_verdict(&b, "agreement"), TC_VIOLATED);
}

/* Each sequence number has two outcomes, so that the sanitizers see whether the second one is freed. */
static void old_sequence_numbers_leave_the_store(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, "agreement");
    for (uint64_t sequence = 1; sequence <= TC_SEQUENCES_COMPARED + 10; sequence++) {
        bench_execute(&b, 0, 0, sequence, 'a');
        bench_execute(&b, 1, 1, sequence, 'a');
    }
    assert_int_equal(bench_finish(&b, "agreement")->result.compared, TC_SEQUENCES_COMPARED + 10);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_remaining_correct_replica_is_the_witness),
        cmocka_unit_test(a_violation_is_a_difference_of_correct_replicas),
        cmocka_unit_test(a_sequence_number_is_counted_once),
        cmocka_unit_test(one_replica_cannot_crowd_out_the_others),
        cmocka_unit_test(old_sequence_numbers_leave_the_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
