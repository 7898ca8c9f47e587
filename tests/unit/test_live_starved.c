/* Live runs that run out of a local resource: the run reports it, and no node is held responsible. */
#include "live_harness.h"

#include "proxy/worlds/live/internal.h"

#include <sys/resource.h>

/* Leaves the process `count` (one or two) free descriptors. Returns the previous limit. */
static struct rlimit leave_descriptors(const struct run *run, size_t count)
{
    struct rlimit before;
    int free_fds[3]; /* the lowest free ones */
    for (size_t i = 0; i < 3; i++)
        free_fds[i] = dup(run->listen_fd);
    for (size_t i = 0; i < 3; i++)
        close(free_fds[i]);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    const struct rlimit few = {.rlim_cur = (rlim_t)free_fds[count], .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    return before;
}

/* There is a descriptor to accept a connection, but none to connect to the node: the run reports a local failure, and
 * the node is not contacted. */
static void test_a_lack_of_descriptors_to_connect_is_reported(void **state)
{
    struct run *run = run_serving();
    run_start(run);
    const struct rlimit before = leave_descriptors(run, 2);
    dial_reset(run->listeners[0].address);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    run_connect(run); /* with descriptors available, connections work again */
    char text[4];
    write_all(run->client, "well", 4);
    read_all(run->server, text, 4);
    run_interrupt(run);
    assert_int_equal(run->stats.dial_failures, 1);
    assert_int_equal(run->stats.dialled, 1);
    const struct seen *failure = nth(run, TC_EV_DIAL_FAILED, 0);
    assert_non_null(failure);
    assert_true(failure->ours);
    assert_non_null(strstr(failure->text, strerror(EMFILE)));
    run_free(run);
}

static const struct seen *first_overflow(const struct run *run)
{
    static const struct seen none;
    for (size_t i = 0; nth(run, TC_EV_OBSERVED, i); i++)
        if (nth(run, TC_EV_OBSERVED, i)->observation == TC_OBS_OVERFLOW)
            return nth(run, TC_EV_OBSERVED, i);
    return &none;
}

/* The only descriptor is used by the connecting client. Its connection is established in the kernel, but not accepted:
 * the run reports that, and accepts it later. */
static void test_a_lack_of_descriptors_to_accept_is_reported(void **state)
{
    struct run *run = run_serving();
    run_start(run);
    const struct rlimit before = leave_descriptors(run, 1);
    run->client = dial_blocking(run->listeners[0].address);
    await_observed(run, TC_OBS_OVERFLOW, 1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    run->server = accept_blocking(run->listen_fd);
    char text[4];
    write_all(run->client, "well", 4);
    read_all(run->server, text, 4);
    run_interrupt(run);
    assert_non_null(strstr(first_overflow(run)->text, "out of descriptors"));
    assert_true(first_overflow(run)->not_carried);
    assert_int_equal(run->stats.accepted, 1);
    run_free(run);
}

/* Only an overflow that lost a connection explains a silent node, even if there was no room to record its text. */
static void test_only_lost_connections_explain_silence(void **state)
{
    for (size_t lost = 0; lost < 2; lost++) {
        struct run *run = run_new(0);
        run->config.plan = (struct tc_world_plan){.phase_ns = {1000000, 0, 0, 0}};
        run_open(run);
        run->live->stepping = true; /* notes wait until the step ends */
        for (size_t i = 0; i < TC_LIVE_NOTES_MAX; i++)
            tc_live_note_overflow(run->live, 0, "a line was skipped");
        if (lost)
            tc_live_note_not_carried(run->live, 0, "no more connections");
        else
            tc_live_note_overflow(run->live, 0, "a line was skipped");
        run->live->stepping = false;
        assert_int_equal(pthread_create(&run->thread, NULL, run_thread, run), 0);
        run_join(run);
        assert_int_equal(count_events(run, TC_EV_OBSERVED), TC_LIVE_NOTES_MAX + 1);
        for (size_t i = 0; i < TC_LIVE_NOTES_MAX; i++)
            assert_false(nth(run, TC_EV_OBSERVED, i)->not_carried);
        assert_non_null(strstr(nth(run, TC_EV_OBSERVED, TC_LIVE_NOTES_MAX)->text, "1 notes were lost"));
        assert_int_equal(nth(run, TC_EV_OBSERVED, TC_LIVE_NOTES_MAX)->not_carried, lost);
        run_free(run);
    }
}

/* Failures during a step are reported after it, each with its own reason. */
static void test_simultaneous_failures_have_their_own_reasons(void **state)
{
    struct run *run = run_new(2);
    close(listen_for(run, 0));
    close(listen_for(run, 1));
    run_open(run);
    for (uint32_t i = 0; i < 2; i++) {
        struct tc_live_pair *pair = run->live->pairs[i] = calloc(1, sizeof *pair);
        assert_non_null(pair);
        for (uint32_t side = 0; side < 2; side++)
            pair->side[side] =
                (struct tc_live_conn){.live = run->live, .number = 2 * i + side, .fd = -1, .node = (uint16_t)i};
        pair->used = true;
        run->live->pair_count++;
        tc_live_dial_failed(&pair->side[1], i ? TC_ELIMIT : TC_EUNREACHABLE, i ? EMFILE : ETIMEDOUT);
    }
    tc_live_send_events(run->live);
    for (uint32_t i = 0; i < 2; i++) {
        const struct seen *failure = nth(run, TC_EV_DIAL_FAILED, i);
        assert_non_null(failure);
        assert_int_equal(failure->conn, 2 * i + 1);
        assert_int_equal(failure->ours, i);
        assert_non_null(strstr(failure->text, run->addresses[i]));
        assert_non_null(strstr(failure->text, strerror(i ? EMFILE : ETIMEDOUT)));
    }
    run_free(run);
}

/* The limit on pairs limits forwarded connections: a further one waits, and the run reports the reason. */
static void test_a_lack_of_pairs_is_reported(void **state)
{
    struct run *run = run_serving();
    struct tc_live_pair unused = {0};
    run_open(run);
    for (uint32_t i = 0; i < TC_PAIRS_MAX; i++)
        run->live->pairs[i] = &unused;
    run->live->pair_count = TC_PAIRS_MAX;
    assert_int_equal(pthread_create(&run->thread, NULL, run_thread, run), 0);
    run->client = dial_blocking(run->listeners[0].address);
    await_observed(run, TC_OBS_OVERFLOW, 1);
    run_interrupt(run);
    assert_non_null(strstr(first_overflow(run)->text, "all pairs are in use"));
    assert_true(first_overflow(run)->not_carried);
    assert_int_equal(run->stats.accepted, 0);
    run->live->pair_count = 0;
    run_free(run);
}

/* A queue that exceeds its limit ends the connection, since a gap must never appear as a continuous stream. */
static void test_a_full_queue_closes_the_connection(void **state)
{
    struct run *run = run_new(1);
    close(listen_for(run, 0));
    run_open(run);
    struct tc_live_pair *pair = run->live->pairs[0] = calloc(1, sizeof *pair);
    assert_non_null(pair);
    for (uint32_t side = 0; side < 2; side++)
        pair->side[side] = (struct tc_live_conn){.live = run->live, .number = side, .fd = -1, .node = 3};
    pair->used = true;
    run->live->pair_count = 1;
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    pair->side[0].fd = ends[0];
    pair->side[0].state = TC_LIVE_DIALLING; /* all written bytes are queued */
    const uint8_t byte = 1;
    run->live->stepping = true;
    tc_live_write(run->live, 0, (struct tc_slice){&byte, 1});
    assert_int_equal(tc_live_queued(&pair->side[0]), 1);
    tc_live_write(run->live, 0, (struct tc_slice){&byte, TC_LIVE_QUEUE_MAX}); /* rejected before a byte is read */
    assert_int_equal(pair->side[0].state, TC_LIVE_CLOSED);
    run->live->stepping = false;
    tc_live_send_events(run->live);
    assert_int_equal(count_events(run, TC_EV_CLOSED), 1);
    assert_true(first_overflow(run)->not_carried);
    assert_non_null(strstr(first_overflow(run)->text, "output queue passed 256 MiB"));
    close(ends[1]);
    run_free(run);
}

/* Three minutes into the run, advances its clock by three seconds, as if the thread had been suspended. */
static void suspend_run(void *self, uint64_t now_ns)
{
    struct run *run = self;
    const uint32_t chores = atomic_load(&run->progressed);
    const uint64_t run_ns = chores == 0 ? UINT64_C(180000000000) : 0;
    run->live->epoch_ns -= chores == 1 ? UINT64_C(3000000000) : run_ns;
    run->live->tick_ns += run_ns;
    sink_progress(self, now_ns);
}

/* After a slow script or a suspended machine: turncoat forwarded nothing meanwhile, and reports that once. */
static void test_a_suspended_run_is_reported(void **state)
{
    for (int held = 0; held < 2; held++) {
        struct run *run = run_new(0);
        if (held)
            run->config.sink.progress = suspend_run;
        run_start(run);
        if (held)
            await_observed(run, TC_OBS_OVERFLOW, 1);
        await_count(run, &run->progressed, 3);
        run_interrupt(run);
        assert_int_equal(atomic_load(&run->observed[TC_OBS_OVERFLOW]), held);
        if (held) {
            assert_true(first_overflow(run)->not_carried);
            assert_non_null(strstr(first_overflow(run)->text, "turncoat itself was held up for"));
            assert_in_range(run->stats.held_up_ns, UINT64_C(2000000000), UINT64_C(4000000000));
        }
        run_free(run);
    }
}

int main(void)
{
    block_signals();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_lack_of_descriptors_to_connect_is_reported),
        cmocka_unit_test(test_a_lack_of_descriptors_to_accept_is_reported),
        cmocka_unit_test(test_only_lost_connections_explain_silence),
        cmocka_unit_test(test_simultaneous_failures_have_their_own_reasons),
        cmocka_unit_test(test_a_lack_of_pairs_is_reported),
        cmocka_unit_test(test_a_full_queue_closes_the_connection),
        cmocka_unit_test(test_a_suspended_run_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
