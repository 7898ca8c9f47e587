/* The backlog of a live run, with the real engine: which observations wait, and that they arrive intact. */
#include "engine_fixture.h"

#include "proxy/engine/retain.h"
#include "proxy/worlds/live/backlog.h"

static struct tc_backlog backlog;

static void observe(void *fixture, const struct tc_observation *observation)
{
    append_observation(fixture, observation);
}

static void flush(struct fixture *f)
{
    tc_backlog_flush(&backlog, &(struct tc_sink){.self = f, .observe = observe});
}

/* One read into a buffer that the next read overwrites. Returns the number of its observations that wait. */
static int read_bytes(struct fixture *f, struct tc_slice bytes)
{
    static uint8_t buffer[64];
    struct tc_actions actions;
    int waiting = 0;
    memcpy(buffer, bytes.data, bytes.len);
    assert_true(backlog.count == 0 || tc_engine_retain(f->e));
    const struct tc_event event = {.kind = TC_EV_BYTES,
                                   .bytes = tc_backlog_copy(&backlog, (struct tc_slice){buffer, bytes.len})};
    assert_int_equal(tc_engine_step(f->e, &event, &actions), 0);
    for (size_t i = 0; i < actions.count; i++)
        waiting += actions.items[i].kind == TC_ACT_OBSERVE && tc_backlog_add(&backlog, actions.items[i].observation);
    return waiting;
}

static void test_messages_outlive_their_steps(void **state)
{
    struct fixture f;
    fixture_init(&f);
    begin_linked(&f, "V000");
    assert_int_equal(read_bytes(&f, frame_of(&f, "V001")), 1);
    assert_int_equal(read_bytes(&f, frame_of(&f, "V002")), 1);
    flush(&f);
    expect_trace(&f, "said+heard 1>2 V001\nsaid+heard 1>2 V002\n");
    flush(&f);
    expect_trace(&f, "");
    fixture_end(&f);
}

static void test_a_full_backlog_takes_no_more(void **state)
{
    struct fixture f;
    fixture_init(&f);
    begin_linked(&f, "V000");
    for (int i = 0; i <= TC_BACKLOG_MAX; i++)
        assert_int_equal(read_bytes(&f, frame_of(&f, "V001")), i < TC_BACKLOG_MAX);
    flush(&f);
    fixture_end(&f);
}

static void test_a_frame_of_two_reads_does_not_wait(void **state)
{
    struct fixture f;
    fixture_init(&f);
    begin_linked(&f, "V000");
    const struct tc_slice frame = frame_of(&f, "V001");
    assert_int_equal(read_bytes(&f, (struct tc_slice){frame.data, 3}), 0);
    assert_int_equal(read_bytes(&f, (struct tc_slice){frame.data + 3, frame.len - 3}), 0);
    assert_int_equal(tc_engine_stats(f.e)->messages, 2);
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_messages_outlive_their_steps),
        cmocka_unit_test(test_a_full_backlog_takes_no_more),
        cmocka_unit_test(test_a_frame_of_two_reads_does_not_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
