/* The stages of an outage, and how long the engine waits for its links. */
#include "proxy/engine/outage.h"
#include "verdict_fixture.h"

#define SECOND (1000 * MS)

/* Replicas 0 and 1 have dialled each other. So many replicas, from 0 on, are cut off for 100 s. */
static void begin_outage(struct fixture *f, uint32_t count)
{
    fixture_init(f);
    memset(&given, 0, sizeof given);
    planned_op_count = 0;
    match = "V";
    f->answer = answer;
    f->config.awaits_links = true;
    attack_on_link(f, 0, 0, 1);
    accept_pair(f, 1, 1, 0);
    dialled(f, 1);
    planned_ops[0] = (struct tc_op){.verb = TC_OUTAGE, .block_count = 1, .amount_ns = 100 * SECOND};
    for (uint32_t node = 0; node < count; node++)
        tc_nodeset_add(&planned_ops[0].blocks[0], node);
    planned_op_count = 1;
    receive(f, 0, "V001");
}

static enum tc_outage_stage find_stage_at(struct fixture *f, uint64_t time_s)
{
    struct tc_actions actions;
    f->now_ns = time_s * SECOND;
    assert_int_equal(tc_engine_step(f->e, &(struct tc_event){.kind = TC_EV_TIMER, .now_ns = f->now_ns}, &actions), 0);
    return tc_engine_outage(f->e)->stage;
}

static void test_both_directions_must_come_back(void **state)
{
    struct fixture f;
    begin_outage(&f, 1);
    assert_int_equal(find_stage_at(&f, 99), TC_OUTAGE_CUTS);
    assert_int_equal(find_stage_at(&f, 101), TC_OUTAGE_AWAITS_LINKS);
    accept_pair(&f, 2, 0, 1);
    dialled(&f, 2);
    assert_true(tc_engine_faults(f.e)->away);
    accept_pair(&f, 3, 1, 0);
    dialled(&f, 3);
    assert_int_equal(tc_engine_outage(f.e)->stage, TC_OUTAGE_OVER);
    assert_true(tc_nodeset_empty(&tc_engine_faults(f.e)->liveness));
    fixture_end(&f);
}

static void test_the_waits_end_in_proportion(void **state)
{
    struct fixture f;
    begin_outage(&f, 4);
    assert_int_equal(find_stage_at(&f, 101), TC_OUTAGE_AWAITS_LINKS);
    assert_int_equal(find_stage_at(&f, 405), TC_OUTAGE_AWAITS_LINKS);
    assert_int_equal(find_stage_at(&f, 415), TC_OUTAGE_AWAITS_DECISION);
    assert_int_equal(tc_nodeset_count(&tc_engine_faults(f.e)->liveness), 4);
    assert_int_equal(find_stage_at(&f, 831), TC_OUTAGE_OVER);
    assert_true(tc_nodeset_empty(&tc_engine_faults(f.e)->liveness));
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_directions_must_come_back),
        cmocka_unit_test(test_the_waits_end_in_proportion),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
