/* A replica that starts late must catch up and then vote. */
#include "claims_bench.h"

#define OTHERS 0x7u /* all but replica 3 */
#define BOUNDS (10 * LONG_STEPS)

/* Replica 3 is down from the beginning, and starts when the attack ends. */
static void join_late(struct chain *c, enum tc_how how)
{
    chain_open(c);
    tc_nodeset_add(&c->b.faults.down, 3);
    c->b.faults.liveness = c->b.faults.missing = c->b.faults.down;
    chain_faults(c);
    chain_steps(c, 25, OTHERS, OTHERS);
    bench_phase(&c->b, TC_RUN_DURING);
    chain_attack(c, true);
    chain_steps(c, 5, OTHERS, OTHERS);
    bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 3, .incarnation = 1, .joins_by = how});
    c->b.faults.joining = c->b.faults.down;
    c->b.faults.down = c->b.faults.missing = (struct tc_nodeset){0};
    chain_attack(c, false);
}

static void the_end_waits_until_it_decides_and_votes(void **state)
{
    struct chain c;
    chain_init(&c);
    join_late(&c, TC_HOW_BLOCKS);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
    chain_steps(&c, 2, ALL, OTHERS);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    chain_steps(&c, 2, ALL, ALL);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    chain_expect(&c, 0, "replicas", TC_SHOWN);
}

static void a_run_that_ends_at_once_shows_nothing(void **state)
{
    struct chain c;
    chain_init(&c);
    join_late(&c, TC_HOW_BLOCKS);
    chain_steps(&c, 1, OTHERS, OTHERS);
    chain_expect(&c, 3, "replicas", TC_OPEN);
}

static void it_must_catch_up_and_vote(void **state)
{
    for (int follows = 0; follows < 2; follows++) {
        struct chain c;
        chain_init(&c);
        join_late(&c, TC_HOW_BLOCKS);
        chain_steps(&c, BOUNDS, follows ? ALL : OTHERS, OTHERS);
        chain_expect(&c, 1, "replicas", TC_BROKEN);
    }
}

static void a_snapshot_may_take_longer(void **state)
{
    struct chain c;
    chain_init(&c);
    join_late(&c, TC_HOW_SNAPSHOT);
    chain_steps(&c, BOUNDS, OTHERS, OTHERS);
    chain_steps(&c, 5, ALL, ALL);
    chain_expect(&c, 0, "replicas", TC_SHOWN);
}

static void a_protocol_that_resends_nothing_leaves_it_open(void **state)
{
    struct chain c;
    chain_init(&c);
    c.protocol.loss = TC_LOSS_FINAL;
    join_late(&c, TC_HOW_BLOCKS);
    chain_steps(&c, BOUNDS, OTHERS, OTHERS);
    chain_expect(&c, 3, "replicas", TC_OPEN);
}

/* Replica 3 runs from the beginning, and none of its decisions is read. */
static void a_replica_that_never_decides_has_fallen_behind(void **state)
{
    static const struct {
        unsigned voters;
        bool is_idle, is_started;
        enum tc_status status;
    } cases[] = {
        {OTHERS, false, true, TC_VIOLATED},
        {ALL, true, true, TC_VIOLATED},
        {ALL, false, true, TC_HOLDS},
        {OTHERS, false, false, TC_NOT_JUDGED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        if (cases[i].is_started)
            bench_up(&c.b, 3);
        tc_judge_set_idle(c.b.judge, 3, cases[i].is_idle);
        chain_steps(&c, BOUNDS, OTHERS, cases[i].voters);
        const struct tc_judgement *j = bench_finish(&c.b, "replica-progress");
        assert_int_equal(j->status, cases[i].status);
        if (j->status == TC_VIOLATED)
            assert_string_equal(j->findings[0].cause, "never-decided");
        bench_close(&c.b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_end_waits_until_it_decides_and_votes),
        cmocka_unit_test(a_run_that_ends_at_once_shows_nothing),
        cmocka_unit_test(it_must_catch_up_and_vote),
        cmocka_unit_test(a_snapshot_may_take_longer),
        cmocka_unit_test(a_protocol_that_resends_nothing_leaves_it_open),
        cmocka_unit_test(a_replica_that_never_decides_has_fallen_behind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
