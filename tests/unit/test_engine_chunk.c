/* Verdicts on bytes that cannot be decoded: the bytes come late, in order, or the connection ends. */
#include "verdict_fixture.h"

#define BUDGET 4000 /* bytes that may wait on the link */

/* The link 1 → 2 under attack, with bytes that are no frames. */
static void begin_raw(struct fixture *f, struct tc_verdict verdict)
{
    fixture_init(f);
    memset(planned_ops, 0, sizeof planned_ops);
    planned_op_count = 0;
    match = "";
    given = verdict;
    f->answer = answer;
    f->config.lane_budget_bytes = BUDGET;
    f->config.schedule_bytes_max = 2 * BUDGET;
    fixture_start(f);
    accept_pair(f, 0, 1, 2);
    dialled(f, 0);
    receive(f, 0, "~\xff\xffone");
    enter_phase(f, TC_RUN_DURING);
    clear_trace(f);
}

static void test_a_delay_keeps_the_order(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS});
    receive(&f, 0, "~two");
    expect_trace(&f, "faults s{} l{1} down{} healed never active\n");
    assert_string_equal(f.last.message->type, "bytes");
    given = (struct tc_verdict){.verb = TC_REORDER, .reorder_window_ns = 5 * MS};
    receive(&f, 0, "~three");
    timer_at(&f, 9 * MS);
    expect_trace(&f, "");
    timer_at(&f, 10 * MS);
    const char *asked = strstr(f.trace, "reorder");
    assert_non_null(asked);
    assert_int_equal(strncmp(f.trace, "write 1 ~3\nwrite 1 ~5\n", 22), 0);
    clear_trace(&f);
    given = (struct tc_verdict){.verb = TC_FORWARD};
    receive(&f, 0, "~four");
    expect_trace(&f, "write 1 ~4\n");
    fixture_end(&f);
}

/* Messages may overtake one on hold, but the bytes of a stream may not, nor may its end. */
static void test_a_hold_keeps_the_order(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_HOLD, .hold_name = "a"});
    receive(&f, 0, "~two");
    receive(&f, 0, "~three");
    assert_int_equal(f.calls[TC_CALL_MESSAGE], 1); /* what waits behind it needs no verdict */
    closed(&f, 0, false);
    clear_trace(&f);
    f.now_ns = 3 * MS;
    enter_phase(&f, TC_RUN_AFTER); /* a drop would damage the stream */
    expect_trace(&f, "write 1 ~3\nwrite 1 ~5\nclose 1\nphase after\ndecision 1 hold 1>2 x1 measured 3 bitten\n"
                     "faults s{} l{} down{} healed 3\n");
    fixture_end(&f);
}

static void test_a_hold_stops_the_sender(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_HOLD, .hold_name = "a"});
    char text[BUDGET / 4 + 2] = "~";
    memset(text + 1, 'x', BUDGET / 4);
    for (int i = 0; i < 3; i++)
        receive(&f, 0, text);
    assert_null(strstr(f.trace, "stop_read"));
    receive(&f, 0, text);
    assert_non_null(strstr(f.trace, "stop_read 0\n"));
    clear_trace(&f);
    match = "V"; /* on the other direction */
    planned_ops[0] = (struct tc_op){.verb = TC_RELEASE, .name = "a"};
    planned_op_count = 1;
    given = (struct tc_verdict){.verb = TC_FORWARD};
    f.keep_out = true;
    receive(&f, 1, "V200");
    assert_int_equal(f.out_len[1], BUDGET);
    assert_non_null(strstr(f.trace, "resume_read 0\n"));
    fixture_end(&f);
}

static void test_a_drop_ends_the_connection(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_DROP});
    receive(&f, 0, "~two");
    expect_trace(&f, "close 0 reset\nclose 1 reset\ndecision 1 drop 1>2 bitten\n"
                     "faults s{} l{1} down{} healed never active\n");
    fixture_end(&f);
}

static void test_a_change_is_refused(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_DUPLICATE, .duplicates = 2});
    receive(&f, 0, "~two");
    expect_trace(&f, "write 1 ~3\ndecision 1 duplicate 1>2\n"
                     "note 1 2 1 → 2: bytes that cannot be decoded can be delayed, held or dropped, but not changed or "
                     "repeated: duplicate had no effect\n");
    receive(&f, 0, "~two");
    expect_trace(&f, "write 1 ~3\ndecision 2 duplicate 1>2\n"); /* noted once */
    assert_int_equal(tc_engine_stats(f.e)->effective[TC_DUPLICATE], 0);
    fixture_end(&f);
}

static void test_only_scripts_that_ask_get_bytes(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_DROP});
    f.handler.kinds = 1u << TC_KIND_VOTE;
    receive(&f, 0, "~two");
    expect_trace(&f, "write 1 ~3\n");
    fixture_end(&f);
}

/* Its bytes do not name the connecting node, but its address does. */
static void test_a_cut_applies(void **state)
{
    struct fixture f;
    begin_raw(&f, (struct tc_verdict){.verb = TC_FORWARD});
    planned_ops[0] = (struct tc_op){.verb = TC_SEVER, .from = 1, .to = 2};
    planned_op_count = 1;
    receive(&f, 0, "~two");
    expect_trace(&f, "close 0 reset\nclose 1 reset\nfaults s{} l{1} down{} healed never active\n");
    timer_at(&f, 1000);
    expect_trace(&f, "decision 1 sever 1>2 x1 bitten\n");
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_delay_keeps_the_order), cmocka_unit_test(test_a_hold_keeps_the_order),
        cmocka_unit_test(test_a_hold_stops_the_sender), cmocka_unit_test(test_a_drop_ends_the_connection),
        cmocka_unit_test(test_a_change_is_refused),     cmocka_unit_test(test_only_scripts_that_ask_get_bytes),
        cmocka_unit_test(test_a_cut_applies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
