/* The search. Shard I of N has the runs with a number that is I modulo N, and consecutive ones of them form a block.
 * A block has one batch at a time, which hands its rest on to the next. So the lives do not depend on the jobs.
 *
 * Blocks count in the order of their numbers, and a block is planned when the one that is a window earlier has counted.
 * So what the search learns from earlier runs depends neither on the jobs nor on which batch ends first. Batches do not
 * depend on --runs either, which only makes them hand back more. Runs beyond --runs still count if the ledger has them.
 */
#include "hunt.h"
#include "sums.h"

#include "proxy/base/random.h"
#include "proxy/run/session/trial_greedy.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_MIN 16 /* blocks */
#define WINDOW_MAX 64 /* if they vary a corpus; else TC_QUEUE_JOBS_MAX */
#define BLOCK_MIN  8  /* runs */

struct tc_hunt_block {
    STAILQ_ENTRY(tc_hunt_block) link;
    int64_t rank;
    json_t *hints;
    json_t *ended; /* the outcomes that have not counted yet, each with `ended_s` */
    bool is_over;
    bool lacks_runs; /* a batch with a run below --runs was not made */
};

/* The window is half of the blocks so far. So a short hunt learns soon, and a long one keeps many jobs busy. */
static uint64_t get_window(const struct tc_hunt *hunt)
{
    const uint64_t half = hunt->planned / 2, most = tc_json_has(hunt->spec, "corpus") ? WINDOW_MAX : TC_QUEUE_JOBS_MAX;
    return half < WINDOW_MIN ? WINDOW_MIN : half < most ? half : most;
}

/* ---- planning ---- */

static uint64_t get_run(const struct tc_hunt *hunt, uint32_t shard, uint64_t place)
{
    return shard + place * hunt->campaign->shards;
}

static bool is_below_limit(const struct tc_hunt *hunt, uint64_t run)
{
    const uint64_t limit = (uint64_t)tc_json_integer(hunt->spec, "runs");
    return limit == 0 || run < limit;
}

/* A trial of a strategy that can do nothing is cheap, and is made all the same. */
static bool is_skipped(const struct tc_hunt *hunt, uint64_t run)
{
    const json_t *limit =
        json_object_get(json_object_get(hunt->facts, "limits"), tc_draws_get_strategy(hunt->spec, run));
    return tc_json_true(hunt->spec, "by_schedules") && *tc_json_string(limit, "cannot");
}

bool tc_blocks_are_due(const struct tc_hunt *hunt, uint32_t shard)
{
    bool is_due = false;
    for (size_t place = 0; place < tc_draws_count_strategies(hunt->spec); place++)
        is_due |= is_below_limit(hunt, get_run(hunt, shard, place)) && !is_skipped(hunt, get_run(hunt, shard, place));
    /* In a merge, the error of an earlier shard must not hide the findings of this one. */
    return is_due && hunt->facts && (!tc_json_has(hunt->result, "error") || hunt->merged > 1);
}

/* The first blocks are short, so that a short hunt keeps several jobs busy, and reports its first findings soon. Later
 * ones are long enough that starting their worker costs little. */
static uint64_t choose_size(const json_t *spec, uint64_t place)
{
    uint64_t size = BLOCK_MIN, most = tc_draws_has_strategy(spec, 0, TC_DRAWS_SCRIPT) ? 128 : 512;
    if (tc_json_true(spec, "by_schedules"))
        most = TC_DRAWS_LIFE_OFFER;
    if (tc_draws_get_world(spec)->has_processes && !tc_draws_has_lives(spec))
        return 1;
    while (size < most && place >= (size == BLOCK_MIN ? 2 : 4) * size)
        size *= 2;
    return size;
}

/* Half of swarm's runs vary a schedule of the corpus, if the user has named one. */
static json_t *pick_parents(const struct tc_hunt *hunt, const json_t *runs)
{
    json_t *parents = json_object();
    for (size_t i = 0; tc_json_has(hunt->spec, "corpus") && i < json_array_size(runs); i++) {
        const uint64_t run = (uint64_t)json_integer_value(json_array_get(runs, i));
        const uint64_t seed = tc_random_mix_text(tc_draws_get_seed(hunt->spec, run), "corpus");
        char number[24];
        (void)snprintf(number, sizeof number, "%" PRIu64, run);
        if (seed % 2 && tc_draws_can_vary(hunt->spec, run))
            json_object_set(parents, number, tc_corpus_pick(hunt->corpus, seed));
    }
    return parents;
}

static tc_take_fn take_runs, take_round;

static void add_runs(struct tc_hunt *hunt, struct tc_hunt_block *block, json_t *runs)
{
    const uint64_t first = (uint64_t)json_integer_value(json_array_get(runs, 0));
    char name[48];
    (void)snprintf(name, sizeof name, "runs from %" PRIu64, first);
    tc_hunt_add_batch(hunt, (struct tc_test_batch){.name = name,
                                                   .tests = json_incref(runs),
                                                   .hints = json_incref(block->hints),
                                                   .work = tc_draws_make_block,
                                                   .take = take_runs,
                                                   .owner = block,
                                                   .size = json_array_size(runs),
                                                   .is_recalled = !is_below_limit(hunt, first),
                                                   .rank = block->rank});
}

static void add_block(struct tc_hunt *hunt, uint64_t size)
{
    json_auto_t *runs = json_array();
    for (; size > 0; size--, hunt->place++)
        if (!is_skipped(hunt, get_run(hunt, hunt->shard, hunt->place)))
            json_array_append_new(runs, tc_json_count(get_run(hunt, hunt->shard, hunt->place)));
    if (json_array_size(runs) == 0)
        return;
    struct tc_hunt_block *block = calloc(1, sizeof *block);
    if (!block) {
        tc_hunt_set_error(hunt, json_string("no memory for a block of runs"));
        return;
    }
    *block =
        (struct tc_hunt_block){.rank = (int64_t)hunt->place, .hints = json_copy(hunt->facts), .ended = json_array()};
    tc_json_set(block->hints, "had", json_copy(json_object_get(hunt->facts, "had")));
    tc_json_set(block->hints, "parents", pick_parents(hunt, runs));
    STAILQ_INSERT_TAIL(&hunt->blocks, block, link);
    hunt->block_count++;
    hunt->planned++;
    add_runs(hunt, block, runs);
}

/* Adds the next round of the greedy search, if a run before this place depends on it. */
static bool add_round(struct tc_hunt *hunt, uint64_t end)
{
    const json_t *greedy = json_object_get(hunt->facts, "greedy");
    const size_t rounds = json_array_size(json_object_get(greedy, "rounds"));
    const uint32_t actions = (uint32_t)tc_json_integer(hunt->facts, "actions");
    char name[32];
    uint64_t last = 0;
    for (uint64_t place = hunt->place; place < end; place++) {
        const uint64_t run = get_run(hunt, hunt->shard, place);
        if (is_below_limit(hunt, run) && tc_draws_has_strategy(hunt->spec, run, TC_DRAWS_MEASURED))
            last = run / tc_draws_count_strategies(hunt->spec);
    }
    if (tc_json_true(greedy, "ended") || rounds >= tc_greedy_needs(actions, last))
        return false;
    (void)snprintf(name, sizeof name, "greedy round %zu", rounds + 1);
    tc_hunt_add_batch(hunt, (struct tc_test_batch){.name = name,
                                                   .hints = json_copy(hunt->facts),
                                                   .work = tc_trials_measure,
                                                   .take = take_round,
                                                   .rank = (int64_t)hunt->place});
    return true;
}

/* After a stop, beyond --runs and in a merge, the ledger may have further blocks, but none after a whole window that it
 * lacks. */
static void fill_window(struct tc_hunt *hunt)
{
    while (!hunt->is_over && !hunt->is_measuring && hunt->block_count < get_window(hunt) &&
           hunt->missed < get_window(hunt)) {
        const uint64_t size = choose_size(hunt->spec, hunt->place);
        hunt->is_measuring = add_round(hunt, hunt->place + size);
        if (!hunt->is_measuring)
            add_block(hunt, size);
    }
    const uint64_t own_runs = (uint64_t)tc_json_integer(hunt->spec, "runs") / hunt->campaign->shards;
    hunt->campaign->later_tests = !hunt->is_over && own_runs > hunt->place ? own_runs - hunt->place : 0;
    hunt->campaign->fills_budget = !hunt->is_over && tc_json_integer(hunt->spec, "runs") == 0;
}

bool tc_blocks_begin(struct tc_hunt *hunt, uint32_t shard)
{
    assert(hunt->block_count == 0 && !hunt->is_measuring);
    STAILQ_INIT(&hunt->blocks);
    json_object_clear(hunt->counted);
    hunt->shard = shard;
    hunt->place = hunt->planned = hunt->missed = 0;
    hunt->is_over = !tc_blocks_are_due(hunt, shard);
    fill_window(hunt);
    return hunt->block_count > 0 || hunt->is_measuring;
}

void tc_blocks_end(struct tc_hunt *hunt)
{
    hunt->is_over = true;
    hunt->campaign->later_tests = hunt->campaign->fills_budget = 0;
    tc_campaign_cancel(hunt->campaign, take_runs, "the search was over");
    tc_campaign_cancel(hunt->campaign, take_round, "the search was over");
}

/* ---- counting ---- */

/* Only a budget excuses runs that a merge lacks. */
static void note_missing(struct tc_hunt *hunt)
{
    if (hunt->campaign->is_merge && !hunt->is_over && tc_json_integer(hunt->spec, "budget_ns") == 0 &&
        !tc_json_has(hunt->result, "missing"))
        tc_json_set(hunt->result, "missing", json_sprintf("shard %u has not made all its runs", hunt->shard));
}

static void take_round(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_hunt *hunt = campaign->state;
    hunt->is_measuring = false;
    if (end->state == TC_BATCH_FAILED)
        tc_hunt_set_error(hunt, tc_json_text(end->error.text));
    if (end->state == TC_BATCH_NOT_RUN)
        note_missing(hunt);
    if (!end->outcome || hunt->is_over)
        return;
    json_object_set(hunt->facts, "greedy", json_object_get(end->outcome, "greedy"));
    json_array_extend(json_object_get(hunt->result, "slowest"), json_object_get(end->outcome, "slowest"));
    fill_window(hunt);
}

static void count_tally(struct tc_hunt *hunt, json_t *outcome)
{
    const size_t stop_after = (size_t)tc_json_integer(hunt->spec, "stop_after");
    tc_findings_add(hunt, outcome, tc_json_number(outcome, "ended_s"), false);
    json_array_extend(json_object_get(hunt->result, "slowest"), json_object_get(outcome, "slowest"));
    if (tc_json_has(outcome, "error"))
        tc_hunt_set_error(hunt, json_incref(json_object_get(outcome, "error")));
    if (stop_after > 0 && json_object_size(hunt->counted) >= stop_after)
        tc_blocks_end(hunt);
    const size_t found = json_object_size(json_object_get(hunt->tally, "findings"));
    (void)snprintf(hunt->campaign->progress, sizeof hunt->campaign->progress, "%" PRIu64 " runs · %zu finding%s",
                   tc_hunt_count_runs(hunt->tally), found, found == 1 ? "" : "s");
}

/* A life may wait for whole blocks before it counts. Its findings need not, unless the hunt must be the same each time:
 * if it has no budget, or stops at a finding. */
static bool examines_at_once(const json_t *spec)
{
    return tc_draws_has_lives(spec) && tc_json_integer(spec, "budget_ns") > 0 &&
           tc_json_integer(spec, "stop_after") == 0;
}

static void count_blocks(struct tc_hunt *hunt)
{
    for (struct tc_hunt_block *block; (block = STAILQ_FIRST(&hunt->blocks));) {
        for (size_t i = 0; i < json_array_size(block->ended) && !hunt->is_over; i++) {
            json_t *outcome = json_array_get(block->ended, i);
            tc_hunt_learn(hunt, outcome);
            if (!examines_at_once(hunt->spec))
                count_tally(hunt, outcome);
        }
        json_array_clear(block->ended);
        if (!block->is_over)
            return;
        if (block->lacks_runs)
            note_missing(hunt);
        STAILQ_REMOVE_HEAD(&hunt->blocks, link);
        hunt->block_count--;
        json_decref(block->hints);
        json_decref(block->ended);
        free(block);
        fill_window(hunt);
    }
}

/* A schedule's worker that has died or taken too long leaves its run without a verdict. That of trials is an error. */
static void add_failure(const struct tc_hunt *hunt, const struct tc_error *error, json_t *outcome)
{
    json_t *rest = json_object_get(outcome, "rest"), *stopped = json_object_get(outcome, "stopped");
    const json_t *number = stopped ? json_object_get(stopped, "run") : json_array_get(rest, 0);
    const uint64_t run = (uint64_t)json_integer_value(number);
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "%.*s%s", (int)strcspn(error->text, "\n"), error->text, tc_json_string(stopped, "faults"));
    if (!tc_json_true(hunt->spec, "by_schedules")) {
        tc_json_set(outcome, "error", tc_draws_name_run(hunt->spec, run, error->text));
        return;
    }
    for (size_t i = 0; i < json_array_size(rest); i++) {
        if ((uint64_t)json_integer_value(json_array_get(rest, i)) != run || !is_below_limit(hunt, run))
            continue;
        json_array_remove(rest, i);
        tc_sums_add_run(outcome, tc_draws_get_strategy(hunt->spec, run), &(struct tc_sums_run){0});
        tc_sums_add_occurrence(outcome, "doubts", "failure", run,
                               tc_draws_name_run(hunt->spec, run, tc_buf_get(&text)));
    }
}

static void take_runs(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_hunt *hunt = campaign->state;
    struct tc_hunt_block *block = end->owner;
    const bool is_made = end->state != TC_BATCH_NOT_RUN;
    json_auto_t *outcome =
        end->outcome ? json_deep_copy(end->outcome) : json_pack("{s:o}", "rest", json_copy(end->tests));
    json_t *rest = json_object_get(outcome, "rest");
    hunt->missed = is_made ? 0 : hunt->missed + 1;
    block->lacks_runs = !is_made && tc_draws_get_due(hunt->spec, end->tests, 0) != UINT64_MAX;
    if (is_made && !hunt->is_over) {
        if (end->error.code)
            add_failure(hunt, &end->error, outcome);
        tc_json_set(outcome, "ended_s", json_real(end->ended_s));
        json_array_append(block->ended, outcome);
        if (examines_at_once(hunt->spec))
            count_tally(hunt, outcome);
    }
    block->is_over = hunt->is_over || tc_json_has(outcome, "error") ||
                     json_array_size(rest) >= json_array_size(end->tests) || json_array_size(rest) == 0;
    if (!block->is_over)
        add_runs(hunt, block, rest);
    count_blocks(hunt);
}
