/* Connections of live runs: every byte arrives in order, whatever the sizes, half-closes and resets. */
#include "../lib/skip.h"
#include "live_harness.h"

/* ---- many links with random sizes and half-closes ---- */

/* A pseudo-random byte for each offset of a stream, so that a misplaced byte is detected. */
static uint8_t pattern(uint32_t stream, size_t offset)
{
    return (uint8_t)((offset * 2654435761u) >> 13) ^ (uint8_t)(stream * 37 + (offset >> 16));
}

struct flow { /* one direction of a link */
    int out, in;
    uint32_t stream;
    size_t total, written, read;
    bool shut, ended, stalled;
};

static uint32_t next_random(uint32_t *seed)
{
    *seed = *seed * 1664525u + 1013904223u;
    return *seed >> 8;
}

static void flow_write(struct flow *flow, uint32_t *seed)
{
    static uint8_t chunk[65536];
    if (flow->written == flow->total) {
        shutdown(flow->out, SHUT_WR);
        flow->shut = true;
        return;
    }
    size_t size = 1 + next_random(seed) % (next_random(seed) % 2 ? 100 : sizeof chunk);
    if (size > flow->total - flow->written)
        size = flow->total - flow->written;
    for (size_t i = 0; i < size; i++)
        chunk[i] = pattern(flow->stream, flow->written + i);
    const ssize_t sent = send(flow->out, chunk, size, MSG_NOSIGNAL | MSG_DONTWAIT);
    assert_true(sent > 0 || errno == EAGAIN);
    flow->written += sent > 0 ? (size_t)sent : 0;
}

static void flow_read(struct flow *flow)
{
    static uint8_t chunk[65536];
    const ssize_t got = recv(flow->in, chunk, sizeof chunk, MSG_DONTWAIT);
    if (got == 0) {
        assert_int_equal(flow->read, flow->total); /* the stream ended neither early nor late */
        flow->ended = true;
        return;
    }
    assert_true(got > 0);
    for (size_t i = 0; i < (size_t)got; i++)
        if (chunk[i] != pattern(flow->stream, flow->read + i))
            fail_msg("stream %u: wrong byte at %zu", flow->stream, flow->read + i);
    flow->read += (size_t)got;
}

/* Runs all flows to their ends, except stalled ones. */
static void flows_run(struct flow *flows, size_t count, uint32_t seed)
{
    struct pollfd *ready = calloc(2 * count, sizeof *ready);
    for (;;) {
        size_t left = 0;
        for (size_t i = 0; i < count; i++) {
            struct flow *flow = &flows[i];
            left += !flow->ended && !flow->stalled;
            ready[2 * i] = (struct pollfd){.fd = flow->shut ? -1 : flow->out, .events = POLLOUT};
            ready[2 * i + 1] = (struct pollfd){.fd = flow->ended || flow->stalled ? -1 : flow->in, .events = POLLIN};
        }
        if (left == 0)
            break;
        assert_true(poll(ready, 2 * count, 20000) > 0);
        for (size_t i = 0; i < count; i++) {
            if (ready[2 * i].revents)
                flow_write(&flows[i], &seed);
            if (ready[2 * i + 1].revents)
                flow_read(&flows[i]);
        }
    }
    free(ready);
}

/* Creates both directions of `links` links. */
static struct flow *flows_new(struct run *run, size_t links, size_t total_max, uint32_t *seed)
{
    struct flow *flows = calloc(2 * links, sizeof *flows);
    int servers[64];
    for (size_t i = 0; i < links; i++)
        servers[i] = listen_for(run, (uint16_t)i);
    run_start(run);
    for (size_t i = 0; i < links; i++) {
        const int client = dial_blocking(run->listeners[i].address), server = accept_blocking(servers[i]);
        for (uint32_t way = 0; way < 2; way++)
            flows[2 * i + way] = (struct flow){.out = way ? server : client,
                                               .in = way ? client : server,
                                               .stream = (uint32_t)(2 * i + way),
                                               .total = next_random(seed) % total_max};
        close(servers[i]);
    }
    return flows;
}

static void flows_free(struct flow *flows, size_t links)
{
    for (size_t i = 0; i < links; i++) {
        close(flows[2 * i].in);
        close(flows[2 * i].out);
    }
    free(flows);
}

static void test_every_byte_arrives_in_order(void **state)
{
    uint32_t seed = 7;
    struct run *run = run_new(32);
    struct flow *flows = flows_new(run, 32, 1 << 20, &seed);
    flows_run(flows, 64, seed);
    run_interrupt(run);
    assert_int_equal(run->stats.accepted, 32);
    assert_int_equal(run->stats.pairs_now, 0); /* both directions ended, so every pair was released */
    assert_int_equal(count_events(run, TC_EV_CLOSED), 64);
    for (size_t i = 0; i < 64; i++)
        assert_false(nth(run, TC_EV_CLOSED, i)->reset);
    flows_free(flows, 32);
    run_free(run);
}

static void test_a_slow_receiver_delays_no_other_link(void **state)
{
    uint32_t seed = 11;
    struct run *run = run_new(64);
    struct flow *flows = flows_new(run, 64, 300 << 10, &seed);
    flows[10].stalled = true;
    flows[10].total = 64 << 20; /* far more than all buffers and the budget */
    struct pollfd ready = {.fd = flows[10].out, .events = POLLOUT};
    while (poll(&ready, 1, 200) == 1) /* until all buffers in between are full */
        flow_write(&flows[10], &seed);
    flows_run(flows, 128, seed); /* all others end */
    assert_true(flows[10].written < flows[10].total);
    flows[10].stalled = false;
    flows_run(flows, 128, seed);
    run_interrupt(run);
    assert_true(run->engine->queued_max >= BUDGET);
    assert_true(run->engine->queued_max <= BUDGET + (64 << 10)); /* the budget and one read */
    assert_int_equal(run->stats.pairs_now, 0);
    flows_free(flows, 64);
    run_free(run);
}

/* ---- ends ---- */

static void test_half_closes_are_forwarded(void **state)
{
    struct run *run = run_serving();
    run_start(run);
    run_connect(run);
    char text[16];
    write_all(run->client, "question", 8);
    shutdown(run->client, SHUT_WR);
    read_all(run->server, text, 8);
    assert_int_equal(read_end_of(run->server), 0);
    /* the other direction stays open */
    write_all(run->server, "answer", 6);
    read_all(run->client, text, 6);
    assert_memory_equal(text, "answer", 6);
    close_now(&run->server);
    assert_int_equal(read_end_of(run->client), 0);
    close_now(&run->client);
    run_interrupt(run);
    run_free(run);
}

/* Bytes that arrived before a reset are not lost, even if both arrived while the proxy was busy. */
static void test_bytes_before_reset(void **state)
{
    sem_t gate, at_gate;
    sem_init(&gate, 0, 0);
    sem_init(&at_gate, 0, 0);
    struct run *run = run_new(2);
    const int listen_0 = listen_for(run, 0), listen_1 = listen_for(run, 1);
    run->engine->gate = &gate;
    run->engine->at_gate = &at_gate;
    run_start(run);
    const int other = dial_blocking(run->listeners[1].address), other_server = accept_blocking(listen_1);
    const int client = dial_blocking(run->listeners[0].address), server = accept_blocking(listen_0);
    /* The first connection has the gate: its byte blocks the proxy. */
    write_all(other, "x", 1);
    await_post(&at_gate);
    char sent[5000], got[5000];
    memset(sent, 'b', sizeof sent);
    write_all(client, sent, sizeof sent);
    reset_close(client);
    sem_post(&gate);
    read_all(server, got, sizeof got);
    assert_memory_equal(sent, got, sizeof got);
    assert_int_equal(read_end_of(server), ECONNRESET); /* the reset is forwarded as a reset */
    close(server);
    close(other);
    close(other_server);
    close(listen_0);
    close(listen_1);
    run_interrupt(run);
    bool has_reset = false;
    for (size_t i = 0; nth(run, TC_EV_CLOSED, i); i++)
        has_reset = has_reset || nth(run, TC_EV_CLOSED, i)->reset;
    assert_true(has_reset);
    run_free(run);
}

/* The receiver resets while all buffers are full: the sender's connection ends, and the run neither spins nor hangs. */
static void test_reset_under_pressure(void **state)
{
    struct run *run = run_serving();
    run_start(run);
    run_connect(run);
    assert_true(fill_buffers(run->client) > BUDGET);
    reset_close_now(&run->server);
    const int end = read_end_of(run->client);
    assert_true(end == ECONNRESET || end == 0);
    close_now(&run->client);
    run_interrupt(run);
    assert_int_equal(run->stats.pairs_now, 0);
    assert_true(run->engine->steps < 5000);
    run_free(run);
}

/* The client resets while the queue to the node is full, so that the client's socket is not being read. */
static void test_sender_resets_while_not_read(void **state)
{
    struct run *run = run_serving();
    run_start(run);
    run_connect(run);
    const size_t written = fill_buffers(run->client);
    static char chunk[65536];
    reset_close_now(&run->client);
    size_t got = 0;
    for (;;) { /* the bytes that the proxy had received arrive, then the end */
        struct pollfd ready = {.fd = run->server, .events = POLLIN};
        assert_int_equal(poll(&ready, 1, 10000), 1);
        const ssize_t now = read(run->server, chunk, sizeof chunk);
        if (now <= 0)
            break;
        got += (size_t)now;
    }
    assert_true(got > 0 && got <= written);
    close_now(&run->server);
    run_interrupt(run);
    assert_int_equal(run->stats.pairs_now, 0);
    assert_true(run->engine->steps < 5000);
    run_free(run);
}

/* ---- connecting to nodes ---- */

static const struct seen *first_failure(const struct run *run)
{
    static const struct seen none;
    const struct seen *failure = nth(run, TC_EV_DIAL_FAILED, 0);
    return failure ? failure : &none;
}

static void test_a_node_may_start_late_and_restart(void **state)
{
    struct run *run = run_new(1);
    int listen_fd = listen_for(run, 0);
    run_start(run);                        /* while the port is taken, so that turncoat's listener gets another one */
    close(listen_fd);                      /* its address is known, but it does not listen yet */
    dial_reset(run->listeners[0].address); /* quickly */
    for (int round = 0; round < 3; round++) {
        struct tc_endpoint endpoint = endpoint_of(run->addresses[0]);
        listen_fd = tc_listen_open(&endpoint, NULL);
        assert_true(listen_fd >= 0);
        fcntl(listen_fd, F_SETFL, 0);
        const int client = dial_blocking(run->listeners[0].address);
        write_all(client, "hello", 5);
        const int server = accept_blocking(listen_fd);
        char text[8];
        read_all(server, text, 5);
        assert_memory_equal(text, "hello", 5);
        reset_close(server); /* the node dies */
        close(listen_fd);
        assert_int_equal(read_end_of(client), ECONNRESET);
        close(client);
        dial_reset(run->listeners[0].address);
    }
    run_interrupt(run);
    assert_int_equal(run->stats.dial_failures, 4);
    assert_int_equal(run->stats.dialled, 3);
    assert_int_equal(run->stats.pairs_now, 0);
    const struct seen *failure = first_failure(run);
    assert_non_null(strstr(failure->text, run->addresses[0]));
    assert_non_null(strstr(failure->text, "refused"));
    assert_false(failure->ours);
    for (uint32_t i = 0; i < 7; i++) { /* pair numbers are reused, generations are not */
        assert_int_equal(nth(run, TC_EV_ACCEPTED, i)->generation, i + 1);
        assert_int_equal(nth(run, TC_EV_ACCEPTED, i)->conn, 0);
        assert_int_equal(nth(run, TC_EV_ACCEPTED, i)->from, TC_CLIENT_FIRST);
    }
    run_free(run);
}

/* Of two nodes that dial each other at the same time, the connection of the one with the higher number comes second,
 * even if it was accepted first. */
static void test_two_that_dial_each_other(void **state)
{
    struct run *run = run_new(2);
    int nodes[2], diallers[2], servers[2];
    for (uint16_t i = 0; i < 2; i++) {
        run->listeners[i].from = 1 - i;
        nodes[i] = listen_for(run, i);
    }
    run_open(run);
    for (int i = 0; i < 2; i++) /* node 1 dials first; both wait until the run begins */
        diallers[i] = dial_blocking(run->listeners[i].address);
    usleep(600000); /* the loop, which does not turn yet, has the time of its creation */
    tc_live_dial_together(run->live);
    assert_int_equal(pthread_create(&run->thread, NULL, run_thread, run), 0);
    for (int i = 0; i < 2; i++)
        servers[i] = accept_blocking(nodes[i]);
    run_interrupt(run);
    assert_int_equal(nth(run, TC_EV_ACCEPTED, 0)->from, 0);
    assert_int_equal(nth(run, TC_EV_ACCEPTED, 1)->from, 1);
    for (int i = 0; i < 2; i++) {
        close(nodes[i]);
        close(diallers[i]);
        close(servers[i]);
    }
    run_free(run);
}

static void test_ipv6(void **state)
{
    struct run *run = run_serving();
    snprintf(run->listeners[0].address, sizeof run->listeners[0].address, "[::1]:0");
    struct tc_error err = {0};
    if (tc_live_open(&run->config, &run->live, &err)) { /* without IPv6 the error says so */
        assert_non_null(strstr(err.text, "::1"));
        run_free(run);
        skip_because("this machine has no IPv6");
    }
    assert_int_equal(pthread_create(&run->thread, NULL, run_thread, run), 0);
    run_connect(run);
    char text[4];
    write_all(run->client, "six!", 4);
    read_all(run->server, text, 4);
    assert_memory_equal(text, "six!", 4);
    run_interrupt(run);
    run_free(run);
}

static void test_a_used_port_is_an_error(void **state)
{
    struct run *run = run_serving();
    snprintf(run->listeners[0].address, sizeof run->listeners[0].address, "%s", run->addresses[0]);
    struct tc_error err = {0};
    assert_int_equal(tc_live_open(&run->config, &run->live, &err), TC_EUNREACHABLE);
    assert_non_null(strstr(err.text, run->addresses[0]));
    assert_null(run->live);
    run_free(run);
}

/* ---- time ---- */

static int by_size(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void test_delays_are_exact(void **state)
{
    struct run *run = run_serving();
    run->engine->delay_ns = 2000000;
    run_start(run);
    run_connect(run);
    for (int i = 0; i < 300; i++) {
        char byte = (char)i;
        const uint64_t before_ns = tc_loop_clock_ns();
        write_all(run->client, &byte, 1);
        read_all(run->server, &byte, 1);
        assert_int_equal(byte, (char)i);
        assert_true(tc_loop_clock_ns() - before_ns >= 2000000); /* it is never early */
    }
    close_now(&run->client);
    close_now(&run->server);
    run_interrupt(run);
    struct tc_engine *e = run->engine;
    assert_int_equal(e->late_count, 300);
    qsort(e->late_ns, e->late_count, sizeof *e->late_ns, by_size);
    print_message("late: p50 %llu µs, p99 %llu µs, max %llu µs\n", (unsigned long long)(e->late_ns[150] / 1000),
                  (unsigned long long)(e->late_ns[297] / 1000), (unsigned long long)(e->late_ns[299] / 1000));
    /* On a busy machine most are late, but a coarse timer is always late. The benchmark has a stricter limit. */
    assert_true(e->late_ns[15] < 500000);
    run_free(run);
}

int main(void)
{
    block_signals();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_byte_arrives_in_order),
        cmocka_unit_test(test_a_slow_receiver_delays_no_other_link),
        cmocka_unit_test(test_half_closes_are_forwarded),
        cmocka_unit_test(test_bytes_before_reset),
        cmocka_unit_test(test_reset_under_pressure),
        cmocka_unit_test(test_sender_resets_while_not_read),
        cmocka_unit_test(test_a_node_may_start_late_and_restart),
        cmocka_unit_test(test_two_that_dial_each_other),
        cmocka_unit_test(test_ipv6),
        cmocka_unit_test(test_a_used_port_is_an_error),
        cmocka_unit_test(test_delays_are_exact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
