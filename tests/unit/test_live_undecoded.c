/* A live run with the real engine, on a link whose bytes are no frames of the protocol: attacks on its timing and its
 * connection take effect. */
#define _GNU_SOURCE
#include "engine_fixture.h"
#include "live_sockets.h"
#include "proxy/base/net/loop.h"
#include "proxy/worlds/live/live.h"

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <time.h>

#define LATE_NS (60 * MS)

struct world {
    struct fixture engine;
    struct tc_live *live;
    struct tc_live_listener listener;
    char node[TC_ENDPOINT_TEXT_MAX];
    struct tc_verdict verdict;
    pthread_t thread;
    int status, listen_fd, client, server;
    sem_t attacked;
};

static int answer(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    if (call->kind == TC_CALL_MESSAGE)
        plan->verdict = ((struct world *)f)->verdict;
    return 0;
}

static const char *node_address(void *self, uint16_t node)
{
    return ((struct world *)self)->node;
}

static void observe(void *self, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_PHASE && o->phase.phase == TC_RUN_DURING)
        sem_post(&((struct world *)self)->attacked);
}

static void decide(void *self, const struct tc_decision *decision)
{
}

static void *run_world(void *self)
{
    struct world *w = self;
    struct tc_error err = {0};
    w->status = tc_live_run(w->live, &err);
    return NULL;
}

/* Connects node 1 to node 2 through turncoat, in the attack's phase. */
static struct world *begin_attack(struct tc_verdict verdict)
{
    struct world *w = calloc(1, sizeof *w);
    struct tc_endpoint endpoint = endpoint_of("127.0.0.1:0");
    assert_non_null(w);
    w->listen_fd = tc_listen_open(&endpoint, NULL);
    assert_true(w->listen_fd >= 0);
    tc_endpoint_text(&endpoint, w->node);
    w->listener = (struct tc_live_listener){.address = "127.0.0.1:0", .from = 1, .to = 2};
    w->verdict = verdict;
    sem_init(&w->attacked, 0, 0);
    fixture_init(&w->engine);
    w->engine.answer = answer;
    fixture_start(&w->engine);
    const struct tc_live_config config = {.engine = w->engine.e,
                                          .sink = {.self = w, .observe = observe, .decide = decide},
                                          .listeners = &w->listener,
                                          .listener_count = 1,
                                          .node_address = node_address,
                                          .node_self = w,
                                          .plan = {.phase_ns = {0, TC_NEVER_NS, 0, 0}}};
    assert_int_equal(tc_live_open(&config, &w->live, NULL), 0);
    assert_int_equal(pthread_create(&w->thread, NULL, run_world, w), 0);
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += 10;
    assert_int_equal(sem_timedwait(&w->attacked, &until), 0);
    w->client = dial_blocking(w->listener.address);
    w->server = accept_blocking(w->listen_fd);
    return w;
}

static void end_attack(struct world *w)
{
    kill(getpid(), SIGTERM);
    pthread_join(w->thread, NULL);
    assert_int_equal(w->status, TC_EINTERRUPTED);
    tc_live_free(w->live);
    fixture_end(&w->engine);
    close(w->client);
    close(w->server);
    close(w->listen_fd);
    free(w);
}

static void test_bytes_are_delayed(void **state)
{
    struct world *w = begin_attack((struct tc_verdict){.verb = TC_DELAY, .delay_ns = LATE_NS});
    char text[9] = "";
    const uint64_t began_ns = tc_loop_clock_ns();
    write_all(w->client, "\xff\xff secret", 9);
    read_all(w->server, text, 9);
    assert_true(tc_loop_clock_ns() - began_ns >= LATE_NS);
    assert_memory_equal(text, "\xff\xff secret", 9);
    shutdown(w->client, SHUT_WR);
    assert_int_equal(read_end_of(w->server), 0);
    end_attack(w);
}

static void test_a_drop_resets_both_ends(void **state)
{
    struct world *w = begin_attack((struct tc_verdict){.verb = TC_DROP});
    write_all(w->client, "\xff\xff secret", 9);
    assert_int_equal(read_end_of(w->server), ECONNRESET);
    assert_int_equal(read_end_of(w->client), ECONNRESET);
    end_attack(w);
}

int main(void)
{
    sigset_t set; /* only the loop handles the signal that ends a run */
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes_are_delayed),
        cmocka_unit_test(test_a_drop_resets_both_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
