#include "sums.h"

#include "proxy/base/fault_kinds.h"
#include "proxy/runner/triage/runs.h"
#include "reports/json.h"

#include <string.h>

static void add_first(json_t *tally, const json_t *part, double seconds)
{
    if (tc_json_ns(part, "first_run") >= tc_json_ns(tally, "first_run"))
        return;
    json_object_set(tally, "first_run", json_object_get(part, "first_run"));
    json_object_set(tally, "first", json_object_get(part, "first"));
    tc_json_set(tally, "first_seconds", json_real(seconds));
}

void tc_sums_add(json_t *tally, const json_t *part, double seconds)
{
    const char *name;
    const json_t *value;
    add_first(tally, part, seconds);
    json_object_foreach((json_t *)part, name, value)
    {
        if (strcmp(name, "first") == 0 || strcmp(name, "first_run") == 0)
            continue;
        if (json_is_integer(value))
            tc_json_set(tally, name,
                        tc_json_count((uint64_t)tc_json_integer(tally, name) + (uint64_t)json_integer_value(value)));
        if (json_is_object(value) && !json_is_object(json_object_get(tally, name)))
            tc_json_set(tally, name, json_object());
        if (json_is_object(value))
            tc_sums_add(json_object_get(tally, name), value, seconds);
    }
}

void tc_sums_add_new(json_t *tally, json_t *part)
{
    tc_sums_add(tally, part, 0);
    json_decref(part);
}

void tc_sums_add_run(json_t *tally, const char *strategy, const struct tc_sums_run *sum)
{
    const bool is_inconclusive = (sum->effective == 0 || sum->has_missed) && !sum->is_violated;
    tc_sums_add_new(tally, json_pack("{s:{s:{s:i, s:i, s:i, s:i, s:o, s:o, s:o}}}", "sums", strategy, "runs", 1,
                                     "violated", sum->is_violated, "inconclusive", is_inconclusive, "expected",
                                     sum->is_expected, "bitten", tc_json_count(sum->effective), "decided",
                                     tc_json_count(sum->decided), "busy_ns", tc_json_count(sum->busy_ns)));
}

static json_t *make_occurrence(uint64_t run, json_t *first)
{
    return json_pack("{s:i, s:o, s:o*}", "runs", 1, "first_run", tc_json_count(run), "first", first);
}

static void add_named(json_t *tally, const char *list, const char *name, json_t *occurrence)
{
    json_auto_t *key = tc_json_text(name);
    tc_sums_add_new(tally, json_pack("{s:{s:o}}", list, json_string_value(key), occurrence));
}

void tc_sums_add_occurrence(json_t *tally, const char *list, const char *name, uint64_t run, json_t *first)
{
    add_named(tally, list, name, make_occurrence(run, first));
}

void tc_sums_add_finding(json_t *tally, const char *strategy, const json_t *origin, json_t *finding)
{
    const uint64_t run = (uint64_t)tc_json_integer(origin, "run");
    char mix[TC_MIX_NAME_SIZE];
    json_t *first = json_copy((json_t *)origin), *record = make_occurrence(run, first);
    json_object_set(first, "finding", finding);
    tc_json_set(record, "provoked", json_integer(!tc_json_true(finding, "without_attack")));
    tc_sums_add_occurrence(record, "strategies", strategy, run, NULL);
    tc_json_set(record, "mixes", json_pack("{s:i}", tc_mix_name((unsigned)tc_json_integer(finding, "mix"), mix), 1));
    add_named(tally, "findings", tc_json_string(finding, "id"), record);
}

json_t *tc_sums_pack_finding(const struct tc_outcome_finding *finding, const json_t *facts)
{
    json_t *packed = tc_triage_describe_finding(finding);
    if (tc_json_has(json_object_get(facts, "unprovoked"), tc_json_string(packed, "id")))
        tc_json_set(packed, "without_attack", json_true());
    return packed;
}
