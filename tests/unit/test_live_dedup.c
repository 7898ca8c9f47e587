/* Deduplication: an execution that a node both prints and returns in an RPC response is observed once; blocks that were
 * fetched leave no gap; a node that contradicts itself is reported. */
#include "proxy/worlds/live/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static struct tc_live live;

static int open_feed(void *self, struct tc_loop *loop, struct tc_error *err)
{
    (void)self, (void)loop, (void)err;
    return 0;
}

static int setup(void **state)
{
    struct tc_error err = {0};
    memset(&live, 0, sizeof live);
    live.config.feed.open = open_feed;
    live.stepping = true; /* notes are queued */
    return tc_live_dedup_open(&live, &err);
}

static int teardown(void **state)
{
    tc_live_dedup_free(&live);
    return 0;
}

static enum tc_execution_origin origin;

static bool accept_execution(uint64_t sequence, uint8_t value, enum tc_live_channel source)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = 1};
    o.executed.sequence = sequence;
    o.executed.value.state = TC_VALUE_BYTES;
    o.executed.value.bytes[0] = value;
    const bool is_new = tc_live_dedup_accept(&live, &o, source);
    origin = o.executed.origin;
    return is_new;
}

static void test_an_execution_from_two_sources_is_accepted_once(void **state)
{
    assert_true(accept_execution(1, 7, TC_LIVE_FROM_OUTPUT));
    assert_false(accept_execution(1, 7, TC_LIVE_FROM_QUERY));
    assert_true(accept_execution(2, 8, TC_LIVE_FROM_QUERY));
    assert_false(accept_execution(2, 8, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(live.note_count, 0);
}

/* A node that prints an execution twice has lost state: the duplicate must stay visible to the oracles. */
static void test_an_execution_printed_twice_stays_visible(void **state)
{
    assert_true(accept_execution(1, 7, TC_LIVE_FROM_OUTPUT));
    assert_true(accept_execution(1, 7, TC_LIVE_FROM_OUTPUT));
}

static void test_responses_about_earlier_heights_are_replays(void **state)
{
    assert_true(accept_execution(5, 1, TC_LIVE_FROM_OUTPUT));
    assert_true(accept_execution(9, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED); /* a gap in the output must stay visible to the oracles */
    assert_true(accept_execution(7, 1, TC_LIVE_FROM_QUERY));
    /* earlier than the log, so not an execution; the value is still compared */
    assert_int_equal(origin, TC_EXEC_REPLAYED);
    assert_true(accept_execution(7 + 65536, 1, TC_LIVE_FROM_OUTPUT));
    assert_false(accept_execution(7, 1, TC_LIVE_FROM_QUERY)); /* too old to be remembered */
}

/* After a restart the node fetches 6 and 7, which appear in responses only, and votes again from 9 on. */
static void test_fetched_heights_leave_no_gap(void **state)
{
    assert_true(accept_execution(5, 1, TC_LIVE_FROM_OUTPUT));
    assert_true(accept_execution(6, 1, TC_LIVE_FROM_QUERY));
    assert_true(accept_execution(7, 1, TC_LIVE_FROM_QUERY));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
    assert_true(accept_execution(9, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_TRANSFERRED);
    assert_true(accept_execution(10, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
    assert_true(accept_execution(8, 1, TC_LIVE_FROM_QUERY));
    assert_int_equal(origin, TC_EXEC_REPLAYED);
}

/* A restarted node prints its start, but not the blocks that it fetches; its journal is replayed first. */
static void test_a_restart_explains_one_gap(void **state)
{
    assert_true(accept_execution(4, 1, TC_LIVE_FROM_OUTPUT));
    assert_true(accept_execution(5, 1, TC_LIVE_FROM_OUTPUT));
    tc_live_dedup_gap(&live, 1);
    assert_true(accept_execution(5, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_REPLAYED);
    assert_true(accept_execution(9, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_TRANSFERRED);
    assert_true(accept_execution(10, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
    tc_live_dedup_gap(&live, 1); /* the node was down for less than one decision */
    assert_true(accept_execution(11, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
}

/* A gap stays visible without a restart, after another node's restart, and after another value. The oracles see these
 * executions as out of order. */
static void test_gaps_without_a_restart_stay_visible(void **state)
{
    assert_true(accept_execution(5, 1, TC_LIVE_FROM_OUTPUT));
    tc_live_dedup_gap(&live, 2);
    assert_true(accept_execution(9, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
    assert_true(accept_execution(9, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
    tc_live_dedup_gap(&live, 1);
    assert_true(accept_execution(9, 2, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
    assert_true(accept_execution(12, 1, TC_LIVE_FROM_OUTPUT)); /* a restart explains one gap */
    assert_int_equal(origin, TC_EXEC_TRANSFERRED);
    assert_true(accept_execution(14, 1, TC_LIVE_FROM_OUTPUT));
    assert_int_equal(origin, TC_EXEC_EXECUTED);
}

static int setup_logs(void **state)
{
    struct tc_error err = {0};
    memset(&live, 0, sizeof live);
    live.config.log_paths[1] = "a.log";
    live.stepping = true;
    return tc_live_dedup_open(&live, &err);
}

static void test_a_contradiction_is_reported(void **state)
{
    assert_true(accept_execution(5, 1, TC_LIVE_FROM_OUTPUT));
    assert_true(accept_execution(5, 2, TC_LIVE_FROM_QUERY));
    assert_int_equal(origin, TC_EXEC_REPLAYED);
    assert_int_equal(live.note_count, 1);
    assert_non_null(strstr(live.notes[0].text, "contradicts itself at sequence 5"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_execution_from_two_sources_is_accepted_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_execution_printed_twice_stays_visible, setup, teardown),
        cmocka_unit_test_setup_teardown(test_responses_about_earlier_heights_are_replays, setup, teardown),
        cmocka_unit_test_setup_teardown(test_fetched_heights_leave_no_gap, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_contradiction_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_restart_explains_one_gap, setup_logs, teardown),
        cmocka_unit_test_setup_teardown(test_gaps_without_a_restart_stay_visible, setup_logs, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
