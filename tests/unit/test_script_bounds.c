/* Limits on what a script does repeatedly over its calls; the error names the limit that was reached. */
#include "script_fixture.h"

/* Runs the timer that the last call set, `most` times or until that fails. Returns the number of successful calls. */
static int run_timers(struct world *w, int most)
{
    int count = 0;
    while (count < most && w->plan->timer_count == 1) {
        w->now_ns = w->plan->timers[0].due_ns;
        if (world_call(w, (struct tc_call){.kind = TC_CALL_TIMER, .token = w->plan->timers[0].token}))
            break;
        count++;
    }
    return count;
}

static void an_immediately_repeated_timer_is_a_loop(void **state)
{
    struct world *w = world_new(4);
    const struct tc_message *m = make_slot(w, "prepare", 2, 3, 0, 1, 1);
    with_handler(w, "local function f() c:after(0, f) end f()");
    handles(w, m);
    const int count = run_timers(w, 20000);
    assert_true(count > 1000 && count < 20000);
    assert_int_equal(w->err.code, TC_ELIMIT);
    assert_non_null(strstr(w->err.text, ":3: the call used up its budget of 10000000 instructions"));
    with_handler(w, "local function f() c:after(0.0001, f) end f()"); /* the time advances */
    handles(w, m);
    assert_int_equal(run_timers(w, 20000), 20000);
    world_free(w);
}

static void notes_of_a_run_are_bounded(void **state)
{
    struct world *w = world_new(4);
    const struct tc_message *m = make_slot(w, "prepare", 2, 3, 0, 1, 1);
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', kinds = 'all', on_message = function(c)"
                                   " c:note(('n'):rep(100000)) end, on_end = function(c) c:note('last') end }"),
                     0);
    size_t bytes = 0, notes = 0;
    char last[100] = "";
    for (int i = 0; i < 1000; i++) {
        handles(w, m);
        for (uint32_t n = 0; n < w->plan->note_count; n++, notes++) {
            bytes += strlen(w->plan->notes[n]);
            snprintf(last, sizeof last, "%s", w->plan->notes[n]);
        }
    }
    assert_int_equal(notes, (16 << 20) / 100000 + 1);
    assert_true(bytes <= 16 << 20);
    assert_string_equal(last, "the notes of this run passed 16 MiB: from now on only those of on_end are kept");
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_END}), 0);
    assert_string_equal(w->plan->notes[0], "last");
    with_handler(w, "return drop(('w'):rep(1001))");
    handles(w, m);
    assert_int_equal(strlen(w->plan->verdict.why), 1000);
    world_free(w);
}

static void messages_are_as_large_as_frames(void **state)
{
    struct world *w = world_new(4);
    const struct tc_message *m = make_slot(w, "prepare", 2, 3, 0, 1, 1);
    w->protocol = "cometbft";
    with_handler(
        w,
        "local t = c:build('transactions', { txs = { ('y'):rep(1 << 20) } }) assert(#t.fields.txs[1] == 1 << 20)"
        " c:send(t, { from = 0, to = 1 }) c:send(t:with{ txs = { 'z', ('y'):rep(3 << 20) } }, { from = 0, to = 1 })");
    handles(w, m);
    assert_int_equal(w->plan->op_count, 2);
    assert_true(w->plan->ops[0].frame.len > 1 << 20 && w->plan->ops[1].frame.len > 3 << 20);
    with_handler(w, "c:build('transactions', { txs = { ('y'):rep(4 << 20) } })");
    raises(w, m, "a message holds at most 4,194,304 bytes");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_immediately_repeated_timer_is_a_loop),
        cmocka_unit_test(notes_of_a_run_are_bounded),
        cmocka_unit_test(messages_are_as_large_as_frames),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
