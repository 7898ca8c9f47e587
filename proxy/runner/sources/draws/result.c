/* result.json of a hunt. reports/result/violations.h lists its keys. */
#include "hunt.h"
#include "schedule.h"
#include "sums.h"

#include "proxy/base/formats.h"
#include "proxy/runner/verdict.h"
#include "reports/findings/known.h"
#include "reports/result/violations.h"

#include <inttypes.h>
#include <string.h>

#define SLOWEST_MAX 16

static json_t *get(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

/* ---- lists ---- */

/* Sorts objects by a text or a number, which `sign` multiplies. Equal ones keep their order. */
static json_t *sort_list(json_t *list, const char *key, double sign)
{
    for (size_t i = 1; i < json_array_size(list); i++) {
        json_auto_t *moved = json_incref(json_array_get(list, i));
        size_t at = i;
        for (; at > 0; at--) {
            json_t *other = json_array_get(list, at - 1);
            const int order = strcmp(tc_json_string(moved, key), tc_json_string(other, key));
            if (order + sign * (tc_json_number(moved, key) - tc_json_number(other, key)) >= 0)
                break;
            json_array_set(list, at, other);
        }
        json_array_set(list, at, moved);
    }
    return list;
}

/* An object with `name` for each member of the tally's list, which is a count of runs or an occurrence. */
static json_t *list_named(const struct tc_hunt *hunt, const char *list)
{
    const char *name;
    json_t *value, *named = json_array();
    json_object_foreach(get(hunt->tally, list), name, value)
    {
        json_t *item = json_pack("{s:s, s:O}", "name", name, "runs", value);
        json_object_update(item, value);
        json_array_append_new(named, item);
    }
    return named;
}

/* ---- findings ---- */

/* A schedule needs its traitor only if its control was tried. Its `{ "heal" }` is no fault. */
static void add_schedule(const json_t *first, const json_t *triage, json_t *v)
{
    const json_t *faults = get(get(triage ? triage : first, "attack"), "parts");
    struct tc_buf lines = {0};
    tc_schedule_write_lines(faults, "", &lines);
    tc_json_set(v, "faults", tc_json_take_text(&lines));
    if (!get(triage, "run"))
        return;
    if (json_array_size(get(v, "traitors")) == 0)
        tc_json_set(v, "cause", json_integer(TC_HUNT_NETWORK));
    else if (get(triage, "control"))
        tc_json_set(v, "cause", json_integer(TC_HUNT_TRAITOR));
    tc_json_set(v, "decisions", json_integer(tc_schedule_count_faults(get(get(first, "attack"), "parts"))));
    tc_json_set(v, "shrunk", json_integer(tc_schedule_count_faults(faults)));
}

/* `first` is the run that was examined, or else the first with the finding. */
static void add_examination(const struct tc_hunt *hunt, const json_t *examined, const json_t *first, json_t *v)
{
    static const char *const rates[][2] = {
        {"confirmed", "confirmed"}, {"others", "seeds"}, {"honest", "control"}, {"live", "live"}};
    static const char *const of_run[] = {"traitors", "cause", "decisions", "shrunk", "first_bad"};
    const json_t *triage = get(examined, "triage"), *run = get(triage, "run");
    const char *dir = tc_json_string(examined, "dir");
    json_object_set(v, "traitors", get(first, "traitors"));
    for (size_t i = 0; i < sizeof of_run / sizeof *of_run; i++)
        json_object_set(v, of_run[i], get(run, of_run[i]));
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        const json_t *rate = get(triage, rates[i][1]);
        json_object_set_new(v, rates[i][0], json_pack("[OO]", get(rate, "hits"), get(rate, "of")));
    }
    json_object_set(v, "live_why", get(get(triage, "live"), "why"));
    json_object_set(v, "minimal", get(triage, "minimal"));
    tc_json_set(v, "stored", json_boolean(get(triage, "stored")));
    tc_json_set(v, "dir",
                hunt->campaign->is_merge || !*dir ? tc_json_text(dir) : json_sprintf("found/%s", basename(dir)));
    if (tc_json_true(hunt->spec, "by_schedules"))
        json_object_set(v, "attack_command", get(get(triage, "command") ? triage : examined, "command"));
    if (tc_draws_has_schedules(hunt->spec))
        add_schedule(first, triage, v);
}

static json_t *describe_violation(const struct tc_hunt *hunt, const char *id, const json_t *record)
{
    const json_t *examined = get(hunt->examined, id), *first = get(examined ? examined : record, "first");
    const uint64_t run = (uint64_t)tc_json_integer(record, "first_run");
    json_t *v =
        json_pack("{s:{s:O, s:O, s:O}, s:O, s:O*, s:s, s:o, s:b, s:i, s:[]}", "all", "runs", get(record, "runs"),
                  "first_run", get(record, "first_run"), "first_seconds", get(record, "first_seconds"), "strategies",
                  get(record, "strategies"), "without_attack", get(get(first, "finding"), "without_attack"), "strategy",
                  tc_draws_get_strategy(hunt->spec, run), "seed",
                  json_sprintf("0x%012" PRIx64, tc_draws_get_seed(hunt->spec, run)), "known", tc_known_has(id), "cause",
                  TC_HUNT_UNKNOWN, "traitors");
    json_object_update_missing(v, get(get(examined, "triage") ? get(examined, "triage") : first, "finding"));
    add_examination(hunt, examined, first, v);
    tc_mixes mixes = TC_MIX_BIT((uint64_t)tc_json_integer(v, "mix") % TC_MIX_COUNT); /* it is fewer after shrinking */
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if (get(get(record, "mixes"), tc_mix_name(mix, (char[TC_MIX_NAME_SIZE]){0})))
            mixes |= TC_MIX_BIT(mix);
    json_object_del(v, "mix");
    tc_json_set(v, "preceded_by", tc_found_write_mixes(mixes));
    struct tc_buf attribution = {0};
    tc_violation_add_cause(v, &attribution);
    tc_json_set(v, "attribution", tc_json_take_text(&attribution));
    return v;
}

static void add_findings(const struct tc_hunt *hunt, json_t *result)
{
    json_auto_t *records = sort_list(sort_list(list_named(hunt, "findings"), "name", 1), "first_run", 1);
    json_auto_t *excused = sort_list(list_named(hunt, "waived"), "name", 1);
    json_t *violations = json_array(), *waived = json_array();
    TC_JSON_EACH (record, records)
        json_array_append_new(violations, describe_violation(hunt, tc_json_string(record, "name"), record));
    for (size_t i = 0; i < json_array_size(excused) && i < TC_DRAWS_FINDINGS_MAX; i++)
        json_array_append(waived, get(json_array_get(excused, i), "first"));
    tc_json_set(result, "violations", violations);
    tc_json_set(result, "waived", waived);
    tc_json_set(result, "oracles", sort_list(list_named(hunt, "oracles"), "name", 1));
    tc_json_set(result, "violations_lost", json_integer(tc_json_integer(hunt->tally, "lost")));
}

/* ---- runs ---- */

static json_t *make_sum(void)
{
    return json_pack("{s:i, s:i, s:i, s:i, s:i, s:i, s:i}", "runs", 0, "violated", 0, "inconclusive", 0, "expected", 0,
                     "bitten", 0, "decided", 0, "busy_ns", 0);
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
    json_t *rows = sort_list(sort_list(get(hunt->result, "slowest"), "times", -1), "round", 1), *slowest = json_array();
    for (size_t i = 0; i < json_array_size(rows) && json_array_size(slowest) < SLOWEST_MAX; i++) {
        json_t *row = json_array_get(rows, i), *same = tc_json_find(slowest, "action", tc_json_string(row, "action"));
        if (!json_equal(get(same, "round"), get(row, "round")))
            json_array_append(slowest, row);
    }
    return slowest;
}

static void add_reach(const struct tc_hunt *hunt, json_t *result)
{
    tc_json_set(result, "slowest", list_slowest(hunt));
    tc_json_set(result, "lives", json_integer(tc_json_integer(hunt->tally, "lives")));
    tc_json_set(result, "pairs", tc_json_count(json_array_size(get(hunt->facts, "had"))));
    tc_json_set(result, "pairs_of", json_integer(tc_json_integer(hunt->facts, "pairs_of")));
    tc_json_set(result, "states", tc_json_count(tc_corpus_states(hunt->corpus)));
    tc_json_set(result, "corpus_size", tc_json_count(tc_corpus_size(hunt->corpus)));
    tc_json_set(result, "types", list_named(hunt, "types"));
    tc_json_set(result, "rules", list_named(hunt, "rules"));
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
