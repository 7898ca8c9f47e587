/* Which links that stay down after an outage are findings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"

#define NAME   "reconnection"
#define END_NS 1000

static struct bench b;

/* An event of the link from replica 2 to replica 3. A time of 0 means that the link was not dialled. */
static void observe_link(enum tc_outage_event event, uint64_t dialled_ns)
{
    bench_observe(&b,
                  (struct tc_observation){
                      .kind = TC_OBS_OUTAGE,
                      .node = 2,
                      .peer = 3,
                      .outage = {.event = event, .end_ns = END_NS, .dials = dialled_ns > 0, .dialled_ns = dialled_ns}});
}

static void make_outage(bool has_work)
{
    bench_open(&b, 4, 1, NAME);
    if (has_work)
        bench_execute(&b, 0, 0, 1, 'a');
    observe_link(TC_OUTAGE_BEGAN, 0);
    observe_link(TC_OUTAGE_ENDED, 0);
    observe_link(TC_OUTAGE_LINK_BACK, END_NS + 1);
}

static void test_the_last_dial_tells_which_end_is_at_fault(void **state)
{
    for (uint32_t is_late = 0; is_late < 2; is_late++) {
        make_outage(true);
        observe_link(TC_OUTAGE_LINK_LOST, END_NS + is_late);
        const struct tc_judgement *judgement = bench_finish(&b, NAME);
        assert_int_equal(judgement->status, TC_VIOLATED);
        assert_string_equal(judgement->findings[0].cause, is_late ? "not-accepted" : "gave-up");
        assert_true(tc_nodeset_has(&judgement->findings[0].suspects, is_late ? 3 : 2));
        bench_close(&b);
    }
}

static void test_links_that_are_not_needed_may_stay_down(void **state)
{
    make_outage(true);
    observe_link(TC_OUTAGE_LINK_UNUSED, 1);
    bench_execute(&b, 2, 0, 2, 'b');
    bench_execute(&b, 3, 0, 2, 'b');
    observe_link(TC_OUTAGE_LINK_LOST, 0);
    bench_traitor(&b, 3);
    observe_link(TC_OUTAGE_LINK_LOST, 1);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void test_an_idle_cluster_is_not_judged(void **state)
{
    make_outage(false);
    observe_link(TC_OUTAGE_LINK_LOST, 0);
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

static void test_an_unfinished_outage_is_not_judged(void **state)
{
    make_outage(true);
    observe_link(TC_OUTAGE_BEGAN, 0);
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_last_dial_tells_which_end_is_at_fault),
        cmocka_unit_test(test_links_that_are_not_needed_may_stay_down),
        cmocka_unit_test(test_an_idle_cluster_is_not_judged),
        cmocka_unit_test(test_an_unfinished_outage_is_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
