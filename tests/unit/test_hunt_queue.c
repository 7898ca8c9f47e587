/* The queue of a hunt's runs: which runs a job is offered, and in which order they are taken. */
#include "proxy/base/random.h"
#include "proxy/commands/hunt/schedule_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define RUNS     1500
#define JOBS_MAX 16

static void release_nothing(void *result)
{
}

/* A life has the first run of its offer, and some of the others. */
static void end_life(struct tc_queue *queue, const struct tc_queue_offer *offer, uint64_t *lives)
{
    for (uint32_t i = 0; i < offer->count; i++) {
        if (i > 0 && tc_random_mix(offer->runs[0], offer->runs[i]) % 3 == 0)
            continue;
        assert_int_equal(lives[offer->runs[i]], 0);
        lives[offer->runs[i]] = offer->runs[0] + 1;
        tc_queue_end(queue, offer->runs[i], &lives[offer->runs[i]]);
    }
    tc_queue_return(queue, offer);
}

/* Makes the runs of shard 1 of 3 with jobs that end in an order of the seed. lives[run] becomes 1 + its life's first.
 */
static void make_runs(uint32_t jobs, uint64_t seed, uint64_t *lives)
{
    struct tc_queue queue;
    struct tc_queue_offer offers[JOBS_MAX];
    uint64_t run, due = 1;
    uint32_t busy = 0;
    void *result;
    assert_int_equal(tc_queue_init(&queue, 1, 3, jobs, true, NULL), 0);
    for (uint64_t step = 0; due < RUNS; step++) {
        for (; busy < jobs && tc_queue_offer(&queue, RUNS, &offers[busy]); busy++)
            assert_true(offers[busy].runs[offers[busy].count - 1] < due + queue.window);
        if (busy == 0)
            break;
        const uint64_t at = tc_random_mix(seed, step) % busy;
        end_life(&queue, &offers[at], lives);
        offers[at] = offers[--busy];
        for (; tc_queue_take(&queue, RUNS, &run, &result); due += 3) {
            assert_int_equal(run, due);
            assert_ptr_equal(result, &lives[run]);
        }
    }
    assert_true(due >= RUNS);
    assert_false(tc_queue_is_waiting(&queue, RUNS));
    tc_queue_free(&queue, release_nothing);
}

static void the_lives_do_not_depend_on_the_jobs(void **state)
{
    static uint64_t alone[RUNS], together[RUNS];
    make_runs(1, 0, alone);
    for (uint32_t jobs = 2; jobs <= JOBS_MAX; jobs++) {
        memset(together, 0, sizeof together);
        make_runs(jobs, jobs, together);
        assert_memory_equal(alone, together, sizeof alone);
    }
}

static void a_resumed_queue_offers_only_what_was_not_made(void **state)
{
    struct tc_queue queue;
    struct tc_queue_offer offer;
    uint64_t run;
    void *result;
    assert_int_equal(tc_queue_init(&queue, 1, 1, 1, true, NULL), 0);
    for (uint64_t made = 0; made < 100000; made += 2)
        tc_queue_pass_over(&queue, made);
    assert_true(tc_queue_offer(&queue, 100, &offer));
    assert_int_equal(offer.count, 4);
    assert_memory_equal(offer.runs, ((uint64_t[]){1, 3, 5, 7}), 4 * sizeof run);
    tc_queue_end(&queue, 3, &offer);
    tc_queue_return(&queue, &offer);
    assert_false(tc_queue_take(&queue, 100, &run, &result));
    assert_false(tc_queue_take_ahead(&queue, 1, &result));
    assert_true(tc_queue_take_ahead(&queue, 3, &result));
    assert_ptr_equal(result, &offer);
    tc_queue_free(&queue, release_nothing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lives_do_not_depend_on_the_jobs),
        cmocka_unit_test(a_resumed_queue_offers_only_what_was_not_made),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
