/* Opens the questions and the map, joins their results, and records the map. */
#include "map.h"
#include "map_file.h"

#include "proxy/runner/sources/outcome.h"
#include "reports/findings/known.h"
#include "reports/result/probe_verdict.h"
#include "reports/result/result.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define INCONCLUSIVE 3

struct probing {
    json_t *result; /* NULL: it has not begun */
    struct tc_series series;
};

/* The findings of the map's walks follow those of the questions. */
static void take_part(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    const struct probing *p = campaign->state;
    json_t *findings = json_object_get(p->result, "findings"), *item;
    size_t i;
    tc_probe_take_end(campaign, end, p->result);
    json_object_set(p->result, "questions", json_object_get(end->outcome, "questions"));
    json_object_set(p->result, "waived_findings", json_object_get(end->outcome, "waived_findings"));
    json_object_update(json_object_get(p->result, "reactions"), json_object_get(end->outcome, "reactions"));
    json_array_extend(json_object_get(p->result, "notes"), json_object_get(end->outcome, "notes"));
    json_array_foreach(json_object_get(end->outcome, "findings"), i, item)
    {
        if (!tc_probe_has_violation(findings, item))
            json_array_append(findings, item);
    }
}

static void add_part(struct tc_campaign *campaign, const struct tc_test_source *source)
{
    struct probing *p = campaign->state;
    json_t *spec = json_copy((json_t *)campaign->spec);
    json_object_del(spec, "folder");
    json_object_del(spec, "budget_ns");
    tc_campaign_add(campaign, &(struct tc_test_batch){.name = source->name,
                                                      .tests = spec,
                                                      .source = source,
                                                      .take = take_part,
                                                      .series = &p->series,
                                                      .need = (enum tc_batch_need)tc_json_integer(spec, "need")});
}

static bool has_variants(const json_t *cells)
{
    for (size_t i = 0; i < json_array_size(cells); i++)
        if (!tc_json_is(json_array_get(cells, i), "field", "-"))
            return true;
    return false;
}

/* Counts the findings that fail the probe, without the changes. Sets *unknown to how many of them --known lacks. */
static uint32_t count_findings(const json_t *result, uint32_t *unknown)
{
    struct tc_found_list list = {0};
    uint32_t count = 0;
    tc_result_list_findings(result, "", &list);
    *unknown = list.is_incomplete;
    for (uint32_t i = 0; i < list.count; i++) {
        const char *id = tc_buf_get(&list.items[i].id);
        if (!tc_found_fails(&list.items[i]) || strncmp(id, TC_FOUND_CHANGED, strlen(TC_FOUND_CHANGED)) == 0)
            continue;
        count++;
        *unknown += !tc_known_has(id);
    }
    tc_found_list_free(&list);
    return count;
}

/* A map without a variant is not written, because it would pass every later build. */
static void record_map(const json_t *map, json_t *result)
{
    struct tc_error err = {0};
    uint32_t unknown;
    const bool is_provisional = count_findings(result, &unknown) > 0;
    const bool is_due = tc_json_true(map, "updates") || (tc_json_true(map, "is_first") && unknown == 0);
    json_t *reactions = json_object_get(result, "reactions");
    json_auto_t *cells = tc_map_list_kept(json_object_get(reactions, "cells"));
    if (!is_due || !has_variants(cells))
        return;
    tc_json_set(json_array_get(cells, 0), "provisional", json_boolean(is_provisional));
    tc_json_set(reactions, "provisional", json_boolean(is_provisional));
    if (tc_map_write(tc_json_string(reactions, "file"), tc_json_string(result, "protocol"),
                     (uint32_t)tc_json_integer(map, "n"), cells, &err) < 0)
        tc_probe_end_early(result, tc_error_exit(err.code), err.text);
    tc_json_set(reactions, "written", json_boolean(err.code == 0));
}

static json_t *conclude(struct tc_campaign *campaign, json_t *result)
{
    char runs[TC_SUBPATH_MAX];
    const char *lost = tc_campaign_get_lost(campaign);
    if (tc_campaign_is_interrupted(campaign)) {
        json_object_del(result, "ended");
        tc_probe_end_early(result, tc_error_exit(TC_EINTERRUPTED), "interrupted");
    }
    if (lost || tc_json_has(result, "missing"))
        tc_probe_end_early(result, INCONCLUSIVE, lost ? lost : tc_json_string(result, "missing"));
    if (!tc_json_has(result, "ended") && !campaign->is_partial)
        record_map(json_object_get(campaign->spec, "map"), result);
    if (campaign->is_partial) /* the merge finds out whether any test was answered */
        tc_json_set(result, "had_answers", json_true());
    snprintf(runs, sizeof runs, "%s/runs", campaign->dir);
    (void)rmdir(runs); /* fails if runs are left */
    tc_json_set(result, "seconds", json_real(tc_campaign_get_seconds(campaign)));
    tc_probe_judge(result, (int)tc_json_integer(result, "ended"));
    json_object_del(result, "missing");
    return result;
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct probing *p = campaign->state;
    if (p->result)
        return conclude(campaign, p->result);
    p->result = json_deep_copy(json_object_get(campaign->spec, "result"));
    add_part(campaign, &tc_questions_source);
    if (tc_json_has(campaign->spec, "map"))
        add_part(campaign, &tc_map_source);
    return NULL;
}

const struct tc_test_source tc_probe_source = {
    .name = "probe", .state_size = sizeof(struct probing), .advance = advance, .reduce = tc_outcome_of_probe};
