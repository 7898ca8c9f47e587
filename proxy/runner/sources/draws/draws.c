/* The stages of a hunt. Every shard makes the surveys, and their findings count for run 0.
 *
 * The first survey has no faults, and shows how fast the cluster decides. A later virtual run is interrupted without a
 * verdict if it takes 30 times as long, and more than 30 real seconds. The strategy swarm adds four surveys of
 * recoveries, so that it can sweep the fields of their messages. */
#include "code_coverage.h"
#include "hunt.h"

#include "proxy/base/files/files.h"
#include "proxy/runner/sources/outcome.h"

#include <limits.h>
#include <stdio.h>

#define RECOVERIES 4  /* the settings of lua/hunt/field_scan.lua */
#define POINT_STEP 32 /* the plot gets a point whenever the runs have grown by one in so many */
#define RUN_FACTOR 30
#define RUN_MIN_NS UINT64_C(30000000000)
#define RUN_MAX_NS UINT64_C(600000000000)

void tc_hunt_add_batch(struct tc_hunt *hunt, struct tc_test_batch batch)
{
    batch.is_everywhere = true;
    batch.need = (enum tc_batch_need)tc_json_integer(hunt->spec, "need");
    batch.limit_ns = hunt->limit_ns;
    tc_campaign_add(hunt->campaign, &batch);
}

void tc_hunt_set_error(struct tc_hunt *hunt, json_t *text)
{
    if (!tc_json_has(hunt->result, "error"))
        json_object_set(hunt->result, "error", text);
    json_decref(text);
    tc_blocks_end(hunt);
}

static void fail_hunt(struct tc_hunt *hunt, const struct tc_error *err)
{
    hunt->has_failed = true;
    tc_campaign_fail(hunt->campaign, err);
}

/* ---- the corpus ---- */

static bool has_corpus(const json_t *spec)
{
    return tc_draws_can_vary(spec, 0) && !tc_json_is(spec, "corpus", "none");
}

static void add_pairs(json_t *had, const json_t *pairs)
{
    for (size_t i = 0; i < json_array_size(pairs); i++) {
        json_t *pair = json_array_get(pairs, i);
        size_t at = 0;
        while (at < json_array_size(had) && json_integer_value(json_array_get(had, at)) < json_integer_value(pair))
            at++;
        if (json_is_integer(pair) && !json_equal(json_array_get(had, at), pair))
            json_array_insert(had, at, pair);
    }
}

void tc_hunt_learn(struct tc_hunt *hunt, const json_t *outcome)
{
    const json_t *reached = json_object_get(outcome, "reached");
    json_t *points = json_object_get(hunt->result, "over_time");
    const uint64_t last = (uint64_t)tc_json_integer(json_array_get(points, json_array_size(points) - 1), "runs");
    struct tc_error err = {0};
    for (size_t i = 0; i < json_array_size(reached) && !err.code; i++) {
        add_pairs(json_object_get(hunt->facts, "had"), json_object_get(json_array_get(reached, i), "pairs"));
        if (tc_corpus_add(hunt->corpus, json_array_get(reached, i), &err) < 0)
            tc_hunt_set_error(hunt, tc_json_text(err.text));
    }
    hunt->learned += tc_hunt_count_runs(outcome);
    if (json_array_size(reached) > 0 && hunt->learned >= last + last / POINT_STEP)
        json_array_append_new(points, json_pack("{s:o, s:o}", "runs", tc_json_count(hunt->learned), "states",
                                                tc_json_count(tc_corpus_states(hunt->corpus))));
}

static json_t *read_corpus(const struct tc_job *job, struct tc_error *err)
{
    json_t *entries = tc_corpus_read(tc_json_string(job->spec, "corpus"), tc_json_string(job->spec, "lua_dir"), err);
    return entries ? json_pack("{s:o}", "reached", entries) : NULL;
}

static void take_corpus(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    if (end->state == TC_BATCH_FAILED)
        fail_hunt(campaign->state, &end->error);
    tc_hunt_learn(campaign->state, end->outcome);
}

/* A merge leaves the user's corpus alone, and gets a copy of it. */
static bool open_corpus(struct tc_hunt *hunt)
{
    const bool is_given = has_corpus(hunt->spec) && tc_json_has(hunt->spec, "corpus");
    char dir[PATH_MAX];
    if (is_given && !hunt->campaign->is_merge)
        (void)snprintf(dir, sizeof dir, "%s", tc_json_string(hunt->spec, "corpus"));
    else
        (void)snprintf(dir, sizeof dir, "%s/corpus", hunt->campaign->dir);
    struct tc_error err = {0};
    if (tc_corpus_open(has_corpus(hunt->spec) ? dir : NULL, hunt->campaign->is_merge, &hunt->corpus, &err) < 0)
        fail_hunt(hunt, &err);
    tc_json_set(hunt->result, "corpus", tc_json_text(has_corpus(hunt->spec) ? dir : ""));
    if (is_given)
        tc_hunt_add_batch(hunt, (struct tc_test_batch){.name = "corpus", .work = read_corpus, .take = take_corpus});
    return is_given;
}

/* ---- surveys ---- */

static void take_survey(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_hunt *hunt = campaign->state;
    json_t *unlisted =
        json_integer(tc_json_integer(hunt->facts, "unlisted") + tc_json_integer(end->outcome, "unlisted"));
    json_object_set_new(hunt->facts, "unlisted", unlisted);
    json_array_extend(json_object_get(hunt->facts, "sent"), json_object_get(end->outcome, "sent"));
    tc_findings_add(hunt, end->outcome, end->ended_s, true);
    tc_hunt_learn(hunt, end->outcome);
    if (tc_json_has(end->outcome, "error"))
        tc_hunt_set_error(hunt, json_incref(json_object_get(end->outcome, "error")));
}

static void take_first_survey(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    static const char *const facts[] = {"unprovoked", "start",  "limits",     "actions",
                                        "pairs_of",   "setups", "has_clients"};
    struct tc_hunt *hunt = campaign->state;
    const uint64_t limit_ns = (uint64_t)(RUN_FACTOR * end->seconds * 1e9);
    if (end->state == TC_BATCH_FAILED)
        fail_hunt(hunt, &end->error);
    if (!end->outcome)
        return;
    hunt->facts = json_pack("{s:[], s:[]}", "sent", "had");
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++)
        json_object_set(hunt->facts, facts[i], json_object_get(end->outcome, facts[i]));
    if (tc_draws_get_world(hunt->spec)->has_virtual_time && limit_ns < hunt->limit_ns)
        hunt->limit_ns = limit_ns > RUN_MIN_NS ? limit_ns : RUN_MIN_NS;
    hunt->is_resumed = !tc_code_coverage_has_starts(campaign->dir);
    take_survey(campaign, end);
}

static void add_survey(struct tc_hunt *hunt, int setting)
{
    char name[32];
    (void)snprintf(name, sizeof name, "survey %d", setting);
    tc_hunt_add_batch(hunt, (struct tc_test_batch){.name = name,
                                                   .tests = json_pack("{s:i}", "setting", setting),
                                                   .hints = json_deep_copy(hunt->facts),
                                                   .work = tc_json_true(hunt->spec, "by_schedules") ? tc_lives_survey
                                                                                                    : tc_trials_survey,
                                                   .take = setting == 0 ? take_first_survey : take_survey,
                                                   .series = &hunt->surveys});
}

static bool survey_cluster(struct tc_hunt *hunt)
{
    hunt->limit_ns = tc_json_true(hunt->spec, "by_schedules") ? RUN_MAX_NS : 0;
    if (tc_draws_get_world(hunt->spec)->has_processes && !hunt->campaign->is_merge)
        tc_code_coverage_open(hunt->campaign->dir);
    add_survey(hunt, 0);
    return true;
}

/* Swarm is always the first strategy. */
static bool survey_recoveries(struct tc_hunt *hunt)
{
    const bool is_due = tc_draws_has_strategy(hunt->spec, 0, tc_draws_swarm.name) &&
                        tc_blocks_are_due(hunt, hunt->campaign->is_merge ? 0 : hunt->campaign->shard);
    for (int setting = 1; is_due && setting <= RECOVERIES; setting++)
        add_survey(hunt, setting);
    return is_due;
}

/* ---- the search, and its end ---- */

static bool search_shard(struct tc_hunt *hunt)
{
    const struct tc_campaign *campaign = hunt->campaign;
    while (hunt->merged < (campaign->is_merge ? campaign->shards : 1)) {
        const uint32_t shard = campaign->is_merge ? hunt->merged : campaign->shard;
        hunt->merged++;
        if (tc_blocks_begin(hunt, shard))
            return true;
    }
    return false;
}

static json_t *list_unreached(const struct tc_job *job, struct tc_error *err)
{
    return json_pack("{s:o*}", "code_coverage", tc_code_coverage_list(job->dir, json_is_true(job->hints)));
}

static void take_unreached(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    const struct tc_hunt *hunt = campaign->state;
    json_object_update(hunt->result, end->outcome);
}

/* The code that shards have reached overlaps, so a merged result has no list. */
static bool measure_code(struct tc_hunt *hunt)
{
    const struct tc_campaign *campaign = hunt->campaign;
    if (!tc_draws_get_world(hunt->spec)->has_processes || (campaign->is_merge && campaign->shards > 1))
        return false;
    tc_campaign_add(hunt->campaign, &(struct tc_test_batch){.name = "code coverage",
                                                            .tests = tc_json_count(tc_hunt_count_runs(hunt->tally)),
                                                            .hints = json_boolean(hunt->is_resumed),
                                                            .work = list_unreached,
                                                            .take = take_unreached,
                                                            .is_closing = true,
                                                            .is_everywhere = true});
    return true;
}

static json_t *advance(struct tc_campaign *campaign)
{
    static const struct {
        bool (*add)(struct tc_hunt *hunt); /* false: it has added no batch */
        bool repeats;
    } stages[] = {{open_corpus, false}, {survey_cluster, false},          {survey_recoveries, false},
                  {search_shard, true}, {tc_findings_examine_rest, true}, {measure_code, false}};
    struct tc_hunt *hunt = campaign->state;
    if (!hunt->campaign)
        *hunt = (struct tc_hunt){.campaign = campaign,
                                 .spec = campaign->spec,
                                 .tally = json_pack("{s:{}}", "findings"),
                                 .examined = json_object(),
                                 .result = json_pack("{s:[], s:[]}", "slowest", "over_time"),
                                 .counted = json_object()};
    while (!hunt->has_failed && hunt->stage < sizeof stages / sizeof *stages) {
        const bool has_added = stages[hunt->stage].add(hunt);
        hunt->stage += !has_added || !stages[hunt->stage].repeats;
        if (has_added)
            return NULL;
    }
    return hunt->has_failed ? NULL : tc_hunt_make_result(hunt);
}

static void release(struct tc_campaign *campaign)
{
    const struct tc_hunt *hunt = campaign->state;
    char scratch[PATH_MAX];
    (void)snprintf(scratch, sizeof scratch, "%s/" TC_DRAWS_SCRATCH, campaign->dir);
    (void)tc_files_remove(scratch, NULL);
    tc_code_coverage_close(campaign->dir);
    tc_corpus_free(hunt->corpus);
    json_decref(hunt->facts);
    json_decref(hunt->tally);
    json_decref(hunt->examined);
    json_decref(hunt->result);
    json_decref(hunt->counted);
}

const struct tc_test_source tc_draws_source = {.name = "draws",
                                               .state_size = sizeof(struct tc_hunt),
                                               .advance = advance,
                                               .release = release,
                                               .reduce = tc_outcome_of_hunt};
