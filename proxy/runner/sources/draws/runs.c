#include "runs.h"

#include "proxy/base/random.h"
#include "reports/findings/known.h"
#include "reports/json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

const struct tc_adversary_class tc_draws_swarm = {
    .name = "swarm",
    .summary = "a few faults of a drawn subset of all kinds, aimed at events of the protocol; with --corpus, varies "
               "the runs that reach new states",
    .source = "Groce et al., Swarm testing, ISSTA'12; Meng et al., Greybox fuzzing of distributed systems, CCS'23"};

const struct tc_adversary_class tc_draws_brink = {
    .name = "brink",
    .summary = "holds replicas one message short of several protocol steps in a row, over two views or heights, and "
               "offers them "
               "lies, timers and restarts; with --corpus, varies the runs that reach new states",
    .source = "public bug reports on Tendermint and its relatives (tests/zoo/regressions)"};

const struct tc_adversary_class tc_draws_operations = {
    .name = "operations",
    .summary = "one incident of operation in each run, such as a power loss, a damaged disk, a joining replica or an "
               "upgrade, often beside a fault of the network or a lie",
    .source = "operators' public reports on CometBFT, Cosmos SDK and Fabric networks"};

const struct tc_adversary_class *const tc_draws_strategies[] = {&tc_draws_swarm, &tc_draws_brink, &tc_draws_operations,
                                                                NULL};

const struct tc_adversary_class *tc_draws_find_strategy(const char *name)
{
    size_t i = 0;
    while (tc_draws_strategies[i] && strcmp(tc_draws_strategies[i]->name, name) != 0)
        i++;
    return tc_draws_strategies[i];
}

uint64_t tc_draws_get_seed(const json_t *spec, uint64_t run)
{
    const uint64_t seed = strtoull(tc_json_string(spec, "seed"), NULL, 0);
    /* 48 bits: long enough to be unique in a hunt, short enough to type. */
    return tc_random_mix(tc_random_mix_text(seed, "hunt"), run) >> 16;
}

size_t tc_draws_count_strategies(const json_t *spec)
{
    const size_t count = json_array_size(json_object_get(spec, "strategies"));
    return count > 0 ? count : 1;
}

const char *tc_draws_get_strategy(const json_t *spec, uint64_t run)
{
    const json_t *name = json_array_get(json_object_get(spec, "strategies"), run % tc_draws_count_strategies(spec));
    return json_is_string(name) ? json_string_value(name) : TC_DRAWS_SCRIPT;
}

bool tc_draws_has_strategy(const json_t *spec, uint64_t run, const char *name)
{
    return strcmp(tc_draws_get_strategy(spec, run), name) == 0;
}

bool tc_draws_can_vary(const json_t *spec, uint64_t run)
{
    return tc_draws_has_strategy(spec, run, tc_draws_swarm.name) ||
           tc_draws_has_strategy(spec, run, tc_draws_brink.name);
}

const struct tc_world *tc_draws_get_world(const json_t *spec)
{
    return tc_world_of(tc_json_string(json_object_get(spec, "about"), "world"));
}

bool tc_draws_has_schedules(const json_t *spec)
{
    return tc_json_true(spec, "by_schedules") && !tc_draws_has_strategy(spec, 0, TC_DRAWS_SCRIPT);
}

bool tc_draws_has_lives(const json_t *spec)
{
    const struct tc_world *world = tc_draws_get_world(spec);
    return world->has_processes && world->can_repeat && tc_draws_has_schedules(spec);
}

uint64_t tc_draws_get_due(const json_t *spec, const json_t *runs, size_t place)
{
    const json_t *run = json_array_get(runs, place);
    const json_int_t limit = tc_json_integer(spec, "runs");
    return run && (limit == 0 || json_integer_value(run) < limit) ? (uint64_t)json_integer_value(run) : UINT64_MAX;
}

bool tc_draws_is_new(const char *id, const json_t *record)
{
    return tc_json_integer(record, "provoked") > 0 && !tc_known_has(id);
}

json_t *tc_draws_name_run(const json_t *spec, uint64_t run, const char *text)
{
    struct tc_buf named = {0};
    tc_buf_format(&named, "run %" PRIu64 " (seed 0x%012" PRIx64 "): %s", run, tc_draws_get_seed(spec, run), text);
    return tc_json_take_text(&named);
}

static bool has_found_enough(const json_t *spec, const json_t *outcome)
{
    const char *id;
    const json_t *record;
    int64_t count = 0;
    json_object_foreach(json_object_get(outcome, "findings"), id, record) count += tc_draws_is_new(id, record);
    return tc_json_integer(spec, "stop_after") > 0 && count >= tc_json_integer(spec, "stop_after");
}

json_t *tc_draws_make_block(const struct tc_job *job, struct tc_error *err)
{
    json_t *rest = json_deep_copy(job->tests);
    json_t *outcome = json_pack("{s:o, s:[], s:[]}", "rest", rest, "reached", "slowest");
    if (!outcome) {
        tc_error_set(err, TC_EMEMORY, "no memory for a block of runs");
        return NULL;
    }
    tc_job_catch_stop();
    while (tc_draws_get_due(job->spec, rest, 0) != UINT64_MAX && !tc_job_is_stopped()) {
        (tc_json_true(job->spec, "by_schedules") ? tc_lives_make_life : tc_trials_make_run)(job, outcome);
        const bool has_ended = tc_json_has(outcome, "error") || tc_json_has(outcome, "stopped");
        if (has_ended || tc_draws_has_lives(job->spec) || has_found_enough(job->spec, outcome))
            break;
    }
    /* A resumed hunt may be stopped sooner, so it goes on with the rest of a block that has a finding. */
    tc_json_set(outcome, "is_final", json_boolean(tc_json_has(outcome, "findings") && !tc_json_has(outcome, "error")));
    return outcome;
}
