/* The source `list` makes one run for each of `times` seeds, from `seed` on. outcome.h has the rest of its spec. */
#include "outcome.h"

#include <inttypes.h>
#include <stdio.h>

#define AHEAD_MAX 1024 /* runs that are in the queue at once */

struct list {
    json_t *outcomes;
    uint64_t added, taken;
    struct tc_series series;
};

static json_t *make_run(const struct tc_job *job, struct tc_error *err)
{
    return tc_outcome_make_run(job, json_object_get(job->spec, "words"), tc_json_seed(job->tests), NULL, err);
}

static bool add_runs(struct tc_campaign *campaign);

/* A run that cannot begin would end in the same way with the next seed. */
static void take_run(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct list *list = campaign->state;
    list->taken++;
    if (end->state != TC_BATCH_ELSEWHERE) {
        json_t *outcome = tc_outcome_take(end, tc_json_seed(end->tests));
        const bool is_last = list->taken == (uint64_t)tc_json_integer(campaign->spec, "times");
        if (tc_json_true(outcome, "can_narrow") && !tc_json_true(campaign->spec, "is_inside"))
            tc_outcome_narrow(campaign, tc_json_string(outcome, "seed"),
                              json_deep_copy(json_object_get(campaign->spec, "words")), NULL, outcome);
        if (!is_last && tc_json_is(outcome, "status", "error") && !tc_json_has(outcome, "directory"))
            tc_campaign_stop(campaign, "a run could not begin");
        if (!is_last && !tc_json_true(campaign->spec, "can_renew") && tc_outcome_find_damage(outcome))
            tc_campaign_stop(campaign, tc_outcome_find_damage(outcome));
        json_array_append_new(list->outcomes, outcome);
    }
    if (!tc_campaign_get_stop(campaign))
        add_runs(campaign);
}

/* Returns whether it has added any. */
static bool add_runs(struct tc_campaign *campaign)
{
    struct list *list = campaign->state;
    const uint64_t times = (uint64_t)tc_json_integer(campaign->spec, "times"), before = list->added;
    for (; list->added < times && list->added < list->taken + AHEAD_MAX; list->added++) {
        char seed[24];
        (void)snprintf(seed, sizeof seed, "0x%08" PRIx64, tc_json_seed(campaign->spec) + list->added);
        tc_campaign_add(campaign,
                        &(struct tc_test_batch){.name = seed,
                                                .tests = json_pack("{ss}", "seed", seed),
                                                .work = make_run,
                                                .take = take_run,
                                                .series = &list->series,
                                                .shows_output = tc_json_true(campaign->spec, "shows_runs"),
                                                .need = (enum tc_batch_need)tc_json_integer(campaign->spec, "need"),
                                                .track = "runs",
                                                .turn = list->added});
    }
    return list->added > before;
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct list *list = campaign->state;
    if (!list->outcomes) {
        list->outcomes = json_array();
        if (add_runs(campaign))
            return NULL;
    }
    json_t *result = tc_outcome_conclude(campaign, list->outcomes);
    if (list->added < (uint64_t)tc_json_integer(campaign->spec, "times"))
        tc_outcome_omit(result, "further seeds", "%s", tc_campaign_get_stop(campaign));
    return result;
}

const struct tc_test_source tc_list_source = {.name = "list", .state_size = sizeof(struct list), .advance = advance};
