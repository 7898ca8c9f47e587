/* Keeps the outcomes of the questions and the map, sums them up, and records the map. */
#include "map.h"
#include "map_file.h"

#include "proxy/base/files/files.h"
#include "proxy/base/shell.h"
#include "proxy/run/repeat.h"
#include "proxy/runner/sources/outcome.h"
#include "reports/findings/known.h"
#include "reports/replica_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- batches ---- */

void tc_probe_add(struct tc_campaign *campaign, const struct tc_attack_kind *kind, struct tc_test_batch batch)
{
    batch.name = tc_json_string(batch.tests, "key");
    batch.need = (enum tc_batch_need)tc_json_integer(campaign->spec, "need");
    if (!kind) {
        tc_campaign_add(campaign, &batch);
        return;
    }
    json_object_update_missing(batch.tests, (json_t *)campaign->spec);
    json_object_del(batch.tests, "folder");
    json_object_del(batch.tests, "budget_ns");
    tc_json_set(batch.tests, "finding", json_pack("{s:s}", "id", "failed"));
    tc_triage_add(campaign, kind, batch);
}

/* Writes the way from one directory to another, with a slash at its end. It is empty if they are the same. */
static void write_way(const char *from_dir, const char *to_dir, struct tc_buf *way)
{
    char from[PATH_MAX], to[PATH_MAX];
    if (!realpath(from_dir, from) || !realpath(to_dir, to) || strcmp(from, to) == 0)
        return;
    size_t len = strlen(from);
    for (; len > 0 && (strncmp(from, to, len) != 0 || to[len] != '/'); tc_buf_add(way, "../"))
        len = (size_t)((char *)memrchr(from, '/', len) - from);
    tc_buf_format(way, "%s/", to + len + 1);
}

static void move_paths(const char *way, json_t *holder)
{
    for (const char *const *key = (const char *[]){"run", "attack", NULL}; *key; key++)
        if (*tc_json_string(holder, *key))
            tc_json_set(holder, *key, json_sprintf("%s%s", way, tc_json_string(holder, *key)));
    TC_JSON_KEYS (list, holder)
        TC_JSON_EACH (item, json_object_get(holder, list))
            move_paths(way, item);
}

json_t *tc_probe_take(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    const struct tc_probing *p = campaign->state;
    const char *stop = tc_campaign_get_stop(campaign);
    const json_t *triage = end->source ? end->outcome : NULL;
    json_t *given = triage ? json_object_get(triage, "alone") : end->outcome;
    json_auto_t *outcome = given ? json_incref(given) : json_object();
    TC_AUTO(tc_buf) way = {0};
    json_object_set_nocheck(p->outcomes, tc_json_string(end->tests, "key"), outcome);
    write_way(campaign->dir, triage ? tc_json_string(triage, "dir") : end->dir, &way); /* in a merge, to a shard */
    if (way.len > 0)
        move_paths(way.data, outcome);
    if (triage)
        tc_json_set(outcome, "runs",
                    json_integer(tc_json_integer(json_object_get(triage, "confirmed"), "of") +
                                 tc_json_integer(json_object_get(triage, "control"), "of")));
    if (tc_json_has(triage, "error"))
        tc_probe_end_early(outcome, tc_error_exit(TC_EINTERNAL), tc_json_string(triage, "error"));
    if (end->state == TC_BATCH_FAILED)
        tc_probe_end_early(outcome, tc_error_exit(end->error.code), end->error.text);
    if (end->state == TC_BATCH_NOT_RUN)
        tc_json_set(outcome, "missing", tc_json_text(end->error.text));
    if (end->state == TC_BATCH_CUT)
        tc_json_set(outcome, "missing", tc_json_text(stop ? stop : "a shard was stopped"));
    if (tc_json_has(outcome, "unrestored"))
        tc_campaign_stop_all(campaign, "the running cluster was not restored");
    return outcome;
}

json_t *tc_probe_list_outcomes(const struct tc_campaign *campaign)
{
    return tc_map_sort_members(((const struct tc_probing *)campaign->state)->outcomes);
}

bool tc_probe_show(struct tc_campaign *campaign, const json_t *item)
{
    const struct tc_probing *p = campaign->state;
    const json_t *result = json_object_get(campaign->spec, "result");
    TC_AUTO(tc_summary) summary = {0};
    TC_AUTO(tc_buf) id = {0}, named = {0}, headline = {0};
    if (tc_item_verdict(NULL, item) != TC_ROW_VIOLATED || tc_json_has(item, "role") ||
        tc_known_has(tc_item_write_id(item, &id)) || json_object_get(p->shown, tc_buf_get(&id)))
        return false;
    json_object_set(p->shown, tc_buf_get(&id), json_true());
    tc_item_explain(result, item, &summary);
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.headline), &named);
    tc_buf_escape(&headline, TC_ESCAPE_TERMINAL, tc_buf_get(&named));
    tc_campaign_show_found(campaign, tc_buf_get(&id), tc_buf_get(&headline));
    return true;
}

/* ---- the result ---- */

/* Joins the lists and adds up the counts of all outcomes, and takes the first error. Released by the caller. */
static json_t *sum_outcomes(const json_t *outcomes)
{
    json_t *sum = json_object();
    TC_JSON_EACH (outcome, outcomes) {
        TC_JSON_KEYS (key, outcome) {
            if (tc_list_has("violations,notes,cells,found,harm", key))
                json_array_extend(tc_outcome_open(sum, key, json_array), json_object_get(outcome, key));
            if (tc_list_has("runs,accepted,tried", key))
                tc_json_set(sum, key, json_integer(tc_json_integer(sum, key) + tc_json_integer(outcome, key)));
        }
        if (tc_json_has(outcome, "ended") && !tc_json_has(sum, "ended"))
            tc_json_share(sum, outcome, "ended error run");
        tc_json_share(sum, outcome, tc_json_has(sum, "missing") ? "unfit unrestored" : "unfit unrestored missing");
        if (tc_json_has(outcome, "text"))
            json_object_set(tc_outcome_open(sum, "scenes", json_object), tc_json_string(outcome, "scene"),
                            json_object_get(outcome, "text"));
    }
    return sum;
}

/* Adds each violation once, the unprovoked ones first, and none that a member of `shown` has. */
static void add_violations(json_t *result, const json_t *violations, const json_t *shown)
{
    for (int is_unprovoked = 1; is_unprovoked >= 0; is_unprovoked--)
        TC_JSON_EACH (item, violations) {
            const bool is_waived = tc_json_true(item, "waived");
            json_t *list = json_object_get(result, is_waived ? "waived_findings" : "findings");
            if (tc_json_true(item, "unprovoked") == is_unprovoked && !tc_json_has(item, "role") &&
                !tc_probe_has_violation(list, item) && (is_waived || !tc_probe_has_violation(shown, item)))
                json_array_append(list, item);
        }
}

/* The command of a walk is that of its run, which has named the environment. */
static void name_environment(const struct tc_campaign *campaign, json_t *item)
{
    char line[TC_SHELL_LINE_MAX], run[TC_SUBPATH_MAX], real[PATH_MAX];
    snprintf(line, sizeof line, "%s", tc_json_string(item, "repeat"));
    snprintf(run, sizeof run, "%s/%s", campaign->dir, tc_json_string(item, "run"));
    if (!tc_json_has(item, "run") || !tc_has_prefix(line, "turncoat probe ") || !realpath(run, real))
        return;
    tc_repeat_name_environment(real, line, sizeof line);
    tc_json_set_text(item, "repeat", line);
}

/* Completes the commands of the items, and deletes the runs that nothing names. */
static void settle_runs(const struct tc_campaign *campaign, const json_t *outcomes, const json_t *result)
{
    char dir[TC_SUBPATH_MAX];
    json_auto_t *items = tc_probe_list(result, TC_ROW_VERDICTS);
    json_array_extend(items, json_object_get(result, "waived_findings"));
    TC_JSON_EACH (item, items)
        name_environment(campaign, item);
    TC_JSON_EACH (outcome, tc_json_true(campaign->spec, "keeps_runs") ? NULL : outcomes) {
        const char *name = tc_json_string(outcome, "run");
        snprintf(dir, sizeof dir, "%s/%s", campaign->dir, name);
        if (*name && !strstr(name, "..") && !tc_json_is(result, "run", name) && !tc_json_find(items, "run", name))
            (void)tc_files_remove(dir, NULL);
    }
    snprintf(dir, sizeof dir, "%s/runs", campaign->dir);
    (void)rmdir(dir); /* fails if runs are left */
}

/* A map without a variant is not written, because it would pass every later build. */
static void record_map(const json_t *map, json_t *result)
{
    struct tc_error err = {0};
    TC_AUTO(tc_found_list) list = {0};
    json_t *reactions = json_object_get(result, "reactions");
    json_auto_t *cells = tc_map_list_kept(json_object_get(reactions, "cells"));
    tc_found_of_probe(result, "", &list);
    bool is_provisional = false, has_unknown = list.is_incomplete, has_variants = false;
    for (const struct tc_found *found = list.items; found && found < list.items + list.count; found++)
        if (tc_found_fails(found) && !tc_has_prefix(tc_buf_get(&found->id), TC_FOUND_CHANGED)) {
            is_provisional = true;
            has_unknown |= !tc_known_has(tc_buf_get(&found->id));
        }
    TC_JSON_EACH (cell, cells)
        has_variants |= !tc_json_is(cell, "field", "-");
    if (!has_variants || !(tc_json_true(map, "updates") || (tc_json_true(map, "is_first") && !has_unknown)))
        return;
    tc_json_set(json_array_get(cells, 0), "provisional", json_boolean(is_provisional));
    tc_json_set(reactions, "provisional", json_boolean(is_provisional));
    if (tc_map_write(tc_json_string(reactions, "file"), tc_json_string(result, "protocol"),
                     (uint32_t)tc_json_integer(map, "n"), cells, &err) < 0)
        tc_probe_end_early(result, tc_error_exit(err.code), err.text);
    tc_json_set(reactions, "written", json_boolean(err.code == 0));
}

static json_t *conclude(struct tc_campaign *campaign)
{
    json_auto_t *outcomes = tc_probe_list_outcomes(campaign), *sum = sum_outcomes(outcomes), *notes = json_object();
    json_t *result = json_deep_copy(json_object_get(campaign->spec, "result"));
    const char *lost = tc_campaign_get_lost(campaign);
    if (tc_campaign_is_interrupted(campaign))
        tc_probe_end_early(result, tc_error_exit(TC_EINTERRUPTED), "interrupted");
    if (tc_json_has(sum, "ended"))
        tc_probe_end_early(result, (int)tc_json_integer(sum, "ended"), tc_json_string(sum, "error"));
    if (lost || tc_json_has(sum, "missing"))
        tc_probe_end_early(result, TC_STATUS_INCONCLUSIVE, lost ? lost : tc_json_string(sum, "missing"));
    tc_json_share(result, sum, "run unfit unrestored");
    TC_JSON_EACH (note, json_object_get(sum, "notes")) {
        if (!json_object_get(notes, json_string_value(note)))
            json_array_append(json_object_get(result, "notes"), note);
        json_object_set(notes, json_string_value(note), note);
    }
    json_object_update_new(result,
                           json_pack("{s:o, s:[], s:[], s:I, s:f}", "questions", tc_questions_conclude(campaign),
                                     "findings", "waived_findings", "runs", (json_int_t)tc_json_integer(sum, "runs"),
                                     "seconds", tc_campaign_get_seconds(campaign)));
    json_auto_t *failed = tc_probe_list(result, TC_ROW_VIOLATED);
    add_violations(result, json_object_get(sum, "violations"), failed);
    add_violations(result, json_object_get(sum, "harm"), NULL);
    if (tc_json_has(campaign->spec, "map"))
        tc_map_conclude(campaign, sum, result);
    settle_runs(campaign, outcomes, result);
    const json_t *map = json_object_get(campaign->spec, "map");
    if (campaign->is_partial) { /* the merge finds out whether any test was answered, and writes the map */
        tc_json_set(result, "had_answers", json_true());
        tc_json_share(json_object_get(result, "reactions"), map, "updates");
    } else if (!tc_json_has(result, "ended")) {
        record_map(map, result);
    }
    tc_probe_judge(result, (int)tc_json_integer(result, "ended"));
    return result;
}

/* A first map is not recorded beside a new finding, and costs more than all questions. A shard cannot wait for them,
 * since it knows only its own. */
static void begin_probe(struct tc_campaign *campaign)
{
    struct tc_probing *p = campaign->state;
    const json_t *map = json_object_get(campaign->spec, "map");
    *p = (struct tc_probing){.outcomes = json_object(), .shown = json_object(), .groups = json_array()};
    p->map_waits = tc_json_true(map, "is_first") && !tc_json_true(map, "updates") && campaign->shards == 1 &&
                   json_array_size(json_object_get(campaign->spec, "questions")) > 0;
    if (map && !p->map_waits)
        tc_map_begin_round(campaign);
    tc_questions_begin(campaign);
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct tc_probing *p = campaign->state;
    if (!p->outcomes)
        begin_probe(campaign);
    if (p->map_waits && !tc_json_find(p->lanes, "state", "busy") && json_object_size(p->shown) == 0 &&
        !campaign->follows_finding) {
        p->map_waits = false;
        tc_map_begin_round(campaign);
    }
    return p->map_batches > 0 || tc_json_find(p->lanes, "state", "busy") ? NULL : conclude(campaign);
}

static void release(struct tc_campaign *campaign)
{
    const struct tc_probing *p = campaign->state;
    json_decref(p->outcomes);
    json_decref(p->shown);
    json_decref(p->questions);
    json_decref(p->lanes);
    json_decref(p->groups);
}

const struct tc_test_source tc_probe_source = {.name = "probe",
                                               .state_size = sizeof(struct tc_probing),
                                               .advance = advance,
                                               .release = release,
                                               .reduce = tc_outcome_of_probe};
