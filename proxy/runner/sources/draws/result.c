/* result.json of a hunt. reports/result/violations.h lists its keys. */
#include "hunt.h"
#include "sums.h"

#include "proxy/base/formats.h"
#include "proxy/runner/verdict.h"
#include "reports/findings/known.h"
#include "reports/result/violations.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define POINTS_MAX  256
#define SLOWEST_MAX 16

static json_t *get(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

/* ---- lists ---- */

typedef bool precedes_fn(const json_t *one, const json_t *other);

/* Most lists are nearly in order already. Equal elements keep theirs. */
static json_t *sort_list(json_t *list, precedes_fn *precedes)
{
    for (size_t i = 1; i < json_array_size(list); i++) {
        json_auto_t *moved = json_incref(json_array_get(list, i));
        size_t at = i;
        for (; at > 0 && precedes(moved, json_array_get(list, at - 1)); at--)
            json_array_set(list, at, json_array_get(list, at - 1));
        json_array_set(list, at, moved);
    }
    return list;
}

static bool has_lower_id(const json_t *one, const json_t *other)
{
    return strcmp(tc_json_string(one, "id"), tc_json_string(other, "id")) < 0;
}

static bool has_lower_name(const json_t *one, const json_t *other)
{
    return strcmp(tc_json_string(one, "name"), tc_json_string(other, "name")) < 0;
}

static bool is_found_earlier(const json_t *one, const json_t *other)
{
    const int64_t run = tc_json_integer(get(one, "all"), "first_run"),
                  its = tc_json_integer(get(other, "all"), "first_run");
    return run != its ? run < its : has_lower_id(one, other);
}

static bool is_slower(const json_t *one, const json_t *other)
{
    const int64_t round = tc_json_integer(one, "round"), its = tc_json_integer(other, "round");
    return round != its ? round < its : tc_json_number(one, "times") > tc_json_number(other, "times");
}

static bool is_sooner(const json_t *one, const json_t *other)
{
    return tc_json_number(one, "seconds") < tc_json_number(other, "seconds");
}

/* {runs, first_run, first_seconds} of an occurrence, which may be NULL. */
static json_t *describe_first(const json_t *occurrence)
{
    return json_pack("{s:I, s:O?, s:f}", "runs", (json_int_t)tc_json_integer(occurrence, "runs"), "first_run",
                     get(occurrence, "first_run"), "first_seconds", tc_json_number(occurrence, "first_seconds"));
}

/* An object with `name` for each member of the tally's list, which is a count or an occurrence. */
static json_t *list_named(const struct tc_hunt *hunt, const char *list)
{
    const char *name;
    json_t *value, *named = json_array();
    json_object_foreach(get(hunt->tally, list), name, value)
    {
        json_t *item = json_pack("{s:s}", "name", name);
        json_object_update_new(item, json_is_object(value) ? describe_first(value) : json_pack("{s:O}", "runs", value));
        json_array_append_new(named, item);
    }
    return named;
}

/* ---- findings ---- */

static json_t *describe_violation(const struct tc_hunt *hunt, const char *id, const json_t *record)
{
    const uint64_t run = (uint64_t)tc_json_integer(record, "first_run");
    json_t *v = tc_findings_describe(hunt, id), *by = json_object();
    struct tc_buf attribution = {0};
    tc_mixes mixes = TC_MIX_BIT((uint64_t)tc_json_integer(v, "mix") % TC_MIX_COUNT); /* it is fewer after shrinking */
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if (get(get(record, "mixes"), tc_mix_name(mix, (char[TC_MIX_NAME_SIZE]){0})))
            mixes |= TC_MIX_BIT(mix);
    for (size_t i = 0; i < tc_draws_count_strategies(hunt->spec); i++) {
        const char *strategy = tc_draws_get_strategy(hunt->spec, i);
        tc_json_set(by, strategy, describe_first(get(get(record, "strategies"), strategy)));
    }
    json_object_del(v, "mix");
    tc_json_set(v, "preceded_by", tc_found_write_mixes(mixes));
    if (tc_known_has(id))
        tc_json_set(v, "known", json_true());
    tc_json_set(v, "strategy", tc_json_text(tc_draws_get_strategy(hunt->spec, run)));
    tc_json_set(v, "seed", json_sprintf("0x%012" PRIx64, tc_draws_get_seed(hunt->spec, run)));
    tc_json_set(v, "all", describe_first(record));
    tc_json_set(v, "strategies", by);
    tc_violation_add_attribution(v, &attribution);
    tc_json_set(v, "attribution", tc_json_take_text(&attribution));
    return v;
}

/* It has the keys of a run's finding. */
static json_t *describe_waived(const json_t *record)
{
    const json_t *finding = get(record, "first");
    const char *rule = tc_json_string(finding, "rule");
    const bool has_rule = tc_json_true(finding, "has_rule");
    return json_pack("{s:O*, s:O*, s:O*, s:s, s:s, s:O*, s:O*}", "id", get(finding, "id"), "oracle",
                     get(finding, "oracle"), "property", get(finding, "property"), "rule", has_rule ? rule : "",
                     "cause", has_rule ? "" : rule, "text", get(finding, "text"), "first_run",
                     get(record, "first_run"));
}

static void add_findings(const struct tc_hunt *hunt, json_t *result)
{
    const char *id;
    json_t *record, *violations = json_array();
    json_auto_t *waived = json_array();
    json_object_foreach(get(hunt->tally, "findings"), id, record)
        json_array_append_new(violations, describe_violation(hunt, id, record));
    json_object_foreach(get(hunt->tally, "waived"), id, record) if (json_array_size(waived) < TC_DRAWS_FINDINGS_MAX)
        json_array_append_new(waived, describe_waived(record));
    tc_json_set(result, "violations", sort_list(violations, is_found_earlier));
    if (json_array_size(waived) > 0)
        json_object_set(result, "waived", sort_list(waived, has_lower_id));
    tc_json_set(result, "oracles", sort_list(list_named(hunt, "oracles"), has_lower_name));
    tc_json_set(result, "violations_lost", json_integer(tc_json_integer(hunt->tally, "lost")));
}

/* ---- runs ---- */

static json_t *make_sum(void)
{
    return json_pack("{s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:i}", "runs", 0, "violated", 0, "inconclusive", 0,
                     "expected", 0, "bitten", 0, "choices", 0, "decided", 0, "busy_ns", 0);
}

uint64_t tc_hunt_count_runs(const json_t *tally)
{
    const char *strategy;
    const json_t *sum;
    uint64_t runs = 0;
    json_object_foreach(get(tally, "sums"), strategy, sum) runs += (uint64_t)tc_json_integer(sum, "runs");
    return runs;
}

static void add_strategies(const struct tc_hunt *hunt, json_t *result)
{
    const json_t *failure = get(get(hunt->tally, "doubts"), "failure");
    const int64_t unlisted = tc_json_integer(hunt->facts, "unlisted");
    json_t *total = make_sum(), *strategies = json_array();
    for (size_t i = 0; i < tc_draws_count_strategies(hunt->spec); i++) {
        const char *name = tc_draws_get_strategy(hunt->spec, i);
        const json_t *limit = get(get(hunt->facts, "limits"), name);
        json_t *strategy = make_sum();
        struct tc_buf lacks = {0};
        if (i == 0 && unlisted > 0)
            tc_buf_format(&lacks, "the sweep of %" PRId64 " fields or types (the surveys cannot list them)%s", unlisted,
                          *tc_json_string(limit, "lacks") ? "; " : "");
        tc_buf_add(&lacks, tc_json_string(limit, "lacks"));
        tc_sums_add(strategy, get(get(hunt->tally, "sums"), name), 0);
        tc_sums_add(total, strategy, 0);
        tc_json_set(strategy, "name", tc_json_text(name));
        tc_json_set(strategy, "cannot", tc_json_text(tc_json_string(limit, "cannot")));
        tc_json_set(strategy, "lacks", tc_json_take_text(&lacks));
        json_array_append_new(strategies, strategy);
    }
    tc_json_set(result, "total", total);
    tc_json_set(result, "strategies", strategies);
    tc_json_set(result, "failed_runs", json_integer(tc_json_integer(failure, "runs")));
    tc_json_set(result, "failure", tc_json_text(tc_json_string(failure, "first")));
    tc_json_set_text(result, "unconfirmed", tc_json_string(get(get(hunt->tally, "doubts"), "unconfirmed"), "first"));
}

/* Several runs may have measured one action. */
static json_t *list_slowest(const struct tc_hunt *hunt)
{
    json_t *rows = sort_list(get(hunt->result, "slowest"), is_slower), *slowest = json_array();
    for (size_t i = 0; i < json_array_size(rows) && json_array_size(slowest) < SLOWEST_MAX; i++) {
        json_t *row = json_array_get(rows, i), *same = tc_json_find(slowest, "action", tc_json_string(row, "action"));
        if (!json_equal(get(same, "round"), get(row, "round")))
            json_array_append(slowest, row);
    }
    return slowest;
}

/* The totals after some of the steps, evenly chosen, and at the end. */
static json_t *list_points(const struct tc_hunt *hunt, const json_t *result)
{
    const json_t *violations = get(result, "violations");
    const size_t count = json_array_size(sort_list(hunt->steps, is_sooner)), stride = count / POINTS_MAX + 1;
    json_t *points = json_array();
    json_auto_t *sum = json_pack("{s:i, s:i}", "runs", 0, "states", 0);
    for (size_t i = 0; count > 0 && i <= count; i++) {
        const json_t *step = json_array_get(hunt->steps, i);
        const double seconds = tc_json_number(step ? step : result, "seconds");
        int findings = 0;
        tc_sums_add(sum, step, 0);
        for (size_t k = 0; k < json_array_size(violations); k++)
            findings += tc_json_number(get(json_array_get(violations, k), "all"), "first_seconds") <= seconds || !step;
        if (i % stride == 0 || !step)
            json_array_append_new(points,
                                  json_pack("{s:f, s:O, s:O, s:i}", "seconds", seconds, "runs", get(sum, "runs"),
                                            "states", get(sum, "states"), "findings", findings));
    }
    return points;
}

/* What was not counted is null. */
static json_t *make_count(uint64_t count, bool is_counted)
{
    return is_counted ? tc_json_count(count) : json_null();
}

static void add_reach(const struct tc_hunt *hunt, json_t *result)
{
    const uint64_t lives = (uint64_t)tc_json_integer(hunt->tally, "lives"), states = tc_corpus_states(hunt->corpus);
    const uint64_t pairs_of = (uint64_t)tc_json_integer(hunt->facts, "pairs_of");
    tc_json_set(result, "slowest", list_slowest(hunt));
    tc_json_set(result, "lives", make_count(lives, lives > 0));
    tc_json_set(result, "pairs", make_count(json_array_size(get(hunt->facts, "had")), pairs_of > 0));
    tc_json_set(result, "pairs_of", make_count(pairs_of, pairs_of > 0));
    tc_json_set(result, "states", make_count(states, states > 0));
    tc_json_set(result, "corpus_size", tc_json_count(tc_corpus_size(hunt->corpus)));
    tc_json_set(result, "types", list_named(hunt, "types"));
    tc_json_set(result, "rules", list_named(hunt, "rules"));
    tc_json_set(result, "over_time", list_points(hunt, result));
}

/* ---- the verdict ---- */

/* Each run is a part, unless its attack found no opening. With `are_named`, the listed findings are excused. */
static int judge_runs(const json_t *result, bool are_named)
{
    const json_t *total = get(result, "total");
    const size_t listed = json_array_size(get(result, "violations"));
    const bool has_unlisted =
        tc_json_integer(result, "violations_lost") > 0 || (listed == 0 && tc_json_integer(total, "violated") > 0);
    struct tc_parts parts = {0};
    tc_parts_add(&parts, TC_PART_HELD, false, tc_json_integer(total, "runs") > tc_json_integer(total, "inconclusive"));
    tc_parts_add(&parts, TC_PART_OPEN, false, tc_hunt_find_doubt(result) != NULL);
    tc_parts_add(&parts, TC_PART_ERROR, false, *tc_json_string(result, "error") != '\0');
    tc_parts_add(&parts, TC_PART_VIOLATED, are_named, listed);
    tc_parts_add(&parts, TC_PART_VIOLATED, false, has_unlisted);
    tc_parts_add(&parts, TC_PART_INTERRUPTED, false, tc_json_true(result, "interrupted"));
    return tc_parts_exit_code(&parts);
}

void tc_hunt_add_verdict(json_t *result)
{
    const int code = judge_runs(result, false), rest = judge_runs(result, true);
    const char *doubt = get(result, "missing") ? tc_json_string(result, "missing") : tc_hunt_find_doubt(result);
    const char *why = rest == 3 ? doubt : rest == 70 ? tc_json_string(result, "error") : "";
    tc_json_set(result, "exit", json_integer(code));
    tc_json_set(result, "why", tc_json_text(code == 3 ? why : ""));
    tc_json_set(result, "without_findings",
                json_pack("{s:i, s:o}", "exit", rest, "why",
                          tc_json_text(rest == 1 ? "violations of more kinds than a hunt keeps" : why)));
}

static void add_course(const struct tc_hunt *hunt, json_t *result)
{
    const struct tc_campaign *campaign = hunt->campaign;
    const bool is_interrupted = tc_campaign_is_interrupted(campaign);
    struct tc_buf command = {0};
    tc_buf_add(&command, tc_json_string(result, "command"));
    if (campaign->is_partial)
        tc_buf_format(&command, " --shard %u/%u", campaign->shard, campaign->shards);
    tc_json_set(result, "command", tc_json_take_text(&command));
    tc_json_set(result, "runs_asked", json_integer(tc_json_integer(hunt->spec, "runs")));
    tc_json_set(result, "budget_ns", json_integer(tc_json_integer(hunt->spec, "budget_ns")));
    tc_json_set(result, "decisions_max", json_integer(tc_json_integer(hunt->spec, "decisions_max")));
    tc_json_set(result, "shard", json_integer(campaign->shard));
    tc_json_set(result, "shards", json_integer(campaign->shards));
    tc_json_set(result, "shards_merged", json_integer(campaign->is_merge ? campaign->shards : 0));
    tc_json_set(result, "jobs", json_integer(campaign->jobs));
    tc_json_set(result, "seconds", json_real(tc_campaign_get_seconds(campaign)));
    tc_json_set_text(result, "missing", tc_campaign_get_lost(campaign));
    tc_json_set(result, "complete", json_boolean(!is_interrupted && !get(result, "missing") && !get(result, "error")));
    tc_json_set(result, "interrupted", json_boolean(is_interrupted));
    tc_json_set(result, "error", tc_json_text(tc_json_string(result, "error")));
}

json_t *tc_hunt_make_result(const struct tc_hunt *hunt)
{
    json_t *result =
        json_pack("{s:i, s:s, s:i}", "hunt", 1, "version", TC_VERSION, "format", tc_format_number(TC_FORMAT_HUNT));
    json_object_update(result, get(hunt->spec, "about"));
    json_object_update(result, hunt->result);
    add_course(hunt, result);
    add_strategies(hunt, result);
    add_findings(hunt, result);
    add_reach(hunt, result);
    tc_hunt_add_verdict(result);
    return result;
}
