/* A simulated replica that crashes or loops is a finding of its run, and its memory is counted and freed. */
#define _POSIX_C_SOURCE 200809L
#include "proxy/nodes/start/driver.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/session/guard.h"
#include "proxy/run/session/trial.h"
#include "reference/pbft/protocol.h"
#include "reference/pbft/replica.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define STEP_FAILING 40

enum mistake { NONE, READS_NULL, ABORTS, FREES_TWICE, RECURSES, LOOPS, SPINS, WAITS };

static enum mistake mistake;
static const struct tc_replica *chosen; /* replica 1 */
static volatile uint32_t steps;
static int *volatile nowhere;

static uint32_t recurse(uint32_t depth)
{
    volatile uint32_t frame[64] = {depth};
    return steps == 0 ? 0 : recurse(frame[0] + 1) + frame[1];
}

static void make_mistake(void)
{
    void *volatile block = tc_heap_malloc(100); /* the leak checker would report it */
    if (mistake == READS_NULL)
        steps = (uint32_t)*nowhere;
    if (mistake == ABORTS)
        abort();
    if (mistake == FREES_TWICE)
        tc_heap_free(block);
    if (mistake == RECURSES)
        steps = recurse(0);
    while (mistake == LOOPS)
        steps = STEP_FAILING;
    if (mistake == WAITS) /* longer than a loop may take after the first one, but without the processor */
        nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    tc_heap_free(block);
}

static struct tc_replica *create_replica(const struct tc_replica_config *config, struct tc_error *err)
{
    struct tc_replica *replica = tc_pbft_replica.create(config, err);
    chosen = config->id == 1 ? replica : chosen;
    return replica;
}

static int step_replica(struct tc_replica *replica, const struct tc_replica_event *event, struct tc_outputs *out)
{
    if (replica == chosen && event->kind == TC_REPLICA_FRAME && ++steps == STEP_FAILING)
        make_mistake();
    return tc_pbft_replica.step(replica, event, out);
}

static uint64_t get_deadline_ns(const struct tc_replica *replica)
{
    return mistake == SPINS && replica == chosen && steps >= STEP_FAILING ? 0 : tc_pbft_replica.deadline_ns(replica);
}

static int add_protocol(void **state)
{
    static const struct tc_driver driver = {0};
    static struct tc_protocol protocol;
    static struct tc_replica_class replica;
    struct tc_error err = {0};
    struct tc_registry_row row = *tc_registry_find("pbft");
    protocol = tc_pbft;
    protocol.name = "mistaken";
    replica = (struct tc_replica_class){.create = create_replica,
                                        .step = step_replica,
                                        .deadline_ns = get_deadline_ns,
                                        .destroy = tc_pbft_replica.destroy};
    row.protocol = &protocol;
    row.replica = &replica;
    row.driver = &driver;
    return tc_registry_add(&row, &err);
}

/* `said`: part of the finding; NULL: there is none. */
static void check_mistake(enum mistake which, const char *said)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    struct tc_trial *trial = NULL;
    struct tc_trial_result result;
    uint64_t hash = 0;
    assert_int_equal(tc_scenario_load(TC_SOURCE_LUA_DIR, "hunt-pbft", &scenario, &err), 0);
    snprintf(scenario.cluster.protocol, sizeof scenario.cluster.protocol, "mistaken");
    const struct tc_trial_setup setup = {.scenario = &scenario, .lua_dir = TC_SOURCE_LUA_DIR, .decisions_max = 12};
    assert_int_equal(tc_trial_new(&setup, &trial, &err), 0);
    mistake = which;
    for (int i = 0; i < 2; i++, hash = result.hash) {
        steps = 0;
        assert_int_equal(tc_trial_run(trial, &(struct tc_trial_request){.seed = 1}, &result, &err), 0);
        assert_true(steps >= STEP_FAILING && (i == 0 || result.hash == hash));
        assert_int_equal(result.summary.status == TC_VIOLATED, said != NULL);
    }
    if (said) {
        assert_string_equal(result.summary.first->oracle, "crashes");
        assert_true(tc_nodeset_has(&result.summary.first->suspects, 1));
        assert_non_null(strstr(result.summary.first->text, said));
        assert_true(which == SPINS || strstr(result.summary.first->because, "it was in "));
    }
    tc_trial_free(trial);
}

static void a_crash_is_a_finding_that_repeats(void **state)
{
    check_mistake(READS_NULL, ": SIG"); /* SIGABRT after a sanitizer's report */
    check_mistake(ABORTS, "SIGABRT on ");
    check_mistake(FREES_TWICE, "SIGABRT on ");
    check_mistake(RECURSES, "SIGSEGV on ");
    check_mistake(NONE, NULL);
}

static void a_loop_is_a_finding_and_a_wait_is_none(void **state)
{
    check_mistake(LOOPS, "endless loop on ");
    check_mistake(SPINS, "endless loop on its timer");
    check_mistake(WAITS, NULL);
}

static void a_held_guard_serves_many_runs_and_then_restores_the_handlers(void **state)
{
    struct sigaction before, held, after;
    sigaction(SIGSEGV, NULL, &before);
    tc_session_guard_hold();
    check_mistake(RECURSES, "SIGSEGV on ");
    check_mistake(LOOPS, "endless loop on ");
    check_mistake(NONE, NULL);
    sigaction(SIGSEGV, NULL, &held);
    tc_session_guard_release();
    sigaction(SIGSEGV, NULL, &after);
    assert_true(held.sa_handler != before.sa_handler);
    assert_true(after.sa_handler == before.sa_handler);
}

static void the_heap_counts_what_is_not_freed(void **state)
{
    static void *blocks[1000];
    struct tc_heap heap = {0};
    tc_heap_select(&heap);
    for (size_t i = 0; i < 1000; i++)
        blocks[i] = i % 2 ? tc_heap_malloc(10) : tc_heap_calloc(2, 5);
    const size_t all = heap.bytes;
    for (size_t i = 0; i < 900; i++)
        tc_heap_free(blocks[i * 7 % 900]);
    memset(blocks[999], 'x', 10);
    const char *moved = tc_heap_realloc(blocks[999], 5000);
    const bool is_refused = !tc_heap_malloc(TC_HEAP_BYTES_MAX) && !tc_heap_calloc(SIZE_MAX / 2, 4);
    tc_heap_select(NULL);
    assert_int_equal(all, 10000);
    assert_int_equal(heap.bytes, 990 + 5000);
    assert_true(is_refused && moved[9] == 'x');
    tc_heap_clear(&heap, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crash_is_a_finding_that_repeats),
        /* After the first loop, a step gets too little time to overflow its stack under a sanitizer. */
        cmocka_unit_test(a_held_guard_serves_many_runs_and_then_restores_the_handlers),
        cmocka_unit_test(a_loop_is_a_finding_and_a_wait_is_none),
        cmocka_unit_test(the_heap_counts_what_is_not_freed),
    };
    return cmocka_run_group_tests(tests, add_protocol, NULL);
}
