/* Compares answers with the map, and decides what must be asked again.
 *
 * An answer can depend on what the cluster has been through, or on the order in which a program takes its messages. So
 * a new cell must get the same answer twice, or it is marked `varies`. A changed cell must differ from the map in four
 * runs with different seeds, both among the other variants and alone. */
#include "map.h"
#include "map_file.h"

#include <stdio.h>
#include <string.h>

#define GENUINE_KEY "-\tgenuine"
#define ALONE_MAX   3 /* changed cells of a type that a stage asks alone */

static bool is_same(const json_t *a, const json_t *b, const char *name)
{
    return tc_json_is(a, name, tc_json_string(b, name));
}

json_t *tc_map_cell(struct tc_map_type *type, const char *key)
{
    const char *tab = strrchr(key, '\t');
    if (!json_object_get(type->cells, key))
        tc_json_set(type->cells, key,
                    json_pack("{s:s, s:s, s:s%, s:s}", "scene", type->scene, "type", type->name, "field", key,
                              tab ? (size_t)(tab - key) : 0, "variant", tab ? tab + 1 : key));
    return json_object_get(type->cells, key);
}

static void add_key(const json_t *cell, struct tc_buf *out)
{
    tc_buf_format(out, "%s\t%s", tc_json_string(cell, "field"), tc_json_string(cell, "variant"));
}

json_t *tc_map_get(const json_t *object, const json_t *item)
{
    TC_AUTO(tc_buf) key = {0};
    add_key(item, &key);
    return json_object_get(object, tc_buf_get(&key));
}

static json_t *ensure_cell(struct tc_map_type *type, const json_t *item)
{
    TC_AUTO(tc_buf) key = {0};
    add_key(item, &key);
    return tc_map_cell(type, tc_buf_get(&key));
}

static void forget_report(json_t *cell)
{
    static const char *const names[] = {"answer",  "text", "replica",    "detail",   "traitors", "tolerated",
                                        "finding", "id",   "last_words", "suffices", "check"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        json_object_del(cell, names[i]);
}

/* Settles the cell without a report. `answer` may be NULL. */
static void settle_as(json_t *cell, const char *status, const char *answer)
{
    forget_report(cell);
    tc_json_set_text(cell, "status", status);
    tc_json_set_text(cell, "answer", answer);
}

struct tc_map_type tc_map_open_type(const json_t *map, const json_t *given)
{

    const json_t *part = json_object_get(map, "part");
    const bool is_provisional = tc_json_true(json_array_get(json_object_get(map, "base"), 0), "provisional");
    struct tc_map_type type = {.scene = tc_json_string(given, "scene"),
                               .name = tc_json_string(given, "type"),
                               .allows_fixes = is_provisional && !tc_json_true(map, "updates"),
                               .cells = json_object(),
                               .reports = json_object()};
    json_object_update(type.reports, json_object_get(given, "reports"));
    if (tc_json_has(part, "answer"))
        ensure_cell(&type, part);
    else
        tc_map_cell(&type, TC_MAP_COUNT_KEY);
    TC_JSON_EACH (old, json_object_get(given, "base")) {
        json_t *cell = tc_json_has(part, "answer") ? tc_map_get(type.cells, old) : ensure_cell(&type, old);
        json_object_set(cell, "before", json_object_get(old, "answer"));
        json_object_set(cell, "line", json_object_get(old, "line"));
        if (cell && tc_answer_is(old, "varies,unreached"))
            settle_as(cell, "same", tc_json_string(old, "answer"));
    }
    return type;
}

/* ---- jobs ---- */

static bool is_unsettled(const json_t *cell)
{
    return !tc_json_has(cell, "status");
}

static bool has_unsettled(json_t *cells, bool must_be_old)
{
    TC_JSON_KEYS (key, cells)
        if (is_unsettled(json_object_get(cells, key)) &&
            (!must_be_old || tc_json_has(json_object_get(cells, key), "before")))
            return true;
    return false;
}

static json_t *make_job(const char *type, bool is_closed, bool is_alone)
{
    return json_pack("{s:s, s:b, s:b, s:{}, s:{}}", "type", type, "is_closed", is_closed, "is_alone", is_alone,
                     "expected", "usual");
}

static bool is_alone(enum tc_map_stage stage)
{
    return stage == TC_MAP_ALONE || stage == TC_MAP_ALONE_AGAIN;
}

static json_t *get_expected(const json_t *cell)
{
    return json_object_get(cell, tc_json_has(cell, "before") ? "before" : "answer");
}

/* Whether the stage asks this cell again for its own sake. */
static bool is_due(enum tc_map_stage stage, const json_t *cell)
{
    return is_unsettled(cell) && (!is_alone(stage) || (tc_json_has(cell, "before") && tc_json_has(cell, "answer")));
}

json_t *tc_map_plan_stage(const struct tc_map_type *type)
{
    const enum tc_map_stage stage = type->stage;
    json_t *job = make_job(type->name, stage != TC_MAP_FIRST, is_alone(stage)), *cells = type->cells;
    json_t *expected = json_object_get(job, "expected"), *usual = json_object_get(job, "usual");
    const bool is_whole = stage == TC_MAP_FIRST || (stage == TC_MAP_AGAIN && has_unsettled(cells, true));
    TC_JSON_KEYS (key, cells) {
        const json_t *cell = json_object_get(cells, key);
        const bool has_room = !is_alone(stage) || json_object_size(expected) < ALONE_MAX;
        if (is_whole || (is_due(stage, cell) && has_room))
            json_object_set(expected, key, get_expected(cell));
    }
    tc_json_set(job, "is_learning", json_boolean(stage == TC_MAP_AGAIN && !is_whole));
    json_object_set(usual, "count", get_expected(json_object_get(cells, TC_MAP_COUNT_KEY)));
    json_object_set(usual, "genuine", get_expected(json_object_get(cells, GENUINE_KEY)));
    if (has_unsettled(cells, is_alone(stage)) && (is_whole || json_object_size(expected) > 0))
        return job;
    json_decref(job);
    return NULL;
}

json_t *tc_map_plan_cell(const json_t *cell)
{
    TC_AUTO(tc_buf) key = {0};
    json_t *job = make_job(tc_json_string(cell, "type"), true, true);
    add_key(cell, &key);
    json_object_set(json_object_get(job, "expected"), tc_buf_get(&key), json_object_get(cell, "answer"));
    json_object_set(job, "recorded", json_object_get(cell, "before"));
    json_object_set(job, "memory", json_object_get(cell, "memory"));
    return job;
}

/* ---- answers ---- */

static void take_report(json_t *cell, json_t *report)
{
    forget_report(cell);
    json_object_update(cell, report);
    json_object_del(cell, "key");
}

/* Whether the answer differs from the map as it does once a check was added or a crash was fixed. Such a fix also
 * changes cells that are no findings, and nothing tells which. */
static bool is_stricter(const json_t *cell)
{
    const bool had_acted =
        tc_json_is(cell, "before", "accepted") || tc_has_prefix(tc_json_string(cell, "before"), "does ");
    if (tc_json_has(cell, "finding") || tc_json_is(cell, "before", tc_json_string(cell, "answer")))
        return false;
    if (tc_json_is(cell, "before", "crashes") || tc_json_is(cell, "answer", "refused") ||
        tc_cell_compare_count(cell) > 0)
        return true;
    return had_acted && tc_answer_is(cell, "blocks,disconnects");
}

static void settle_fix(const struct tc_map_type *type, json_t *cell)
{
    if (!type->allows_fixes || !tc_json_has(cell, "before") || !tc_json_has(cell, "answer") || !is_stricter(cell))
        return;
    settle_as(cell, "skipped", NULL);
    tc_json_set(cell, "stricter", json_true());
}

/* `report` is NULL if the stage gave no answer, and has the answer "" if the variant could not be made. */
static void settle_old(enum tc_map_stage stage, json_t *cell, json_t *report)
{
    if (report && tc_json_is(report, "answer", "")) {
        /* A later stage may lack what the variant needs, such as a view above 0. */
        settle_as(cell, tc_json_true(report, "has_field") || stage != TC_MAP_FIRST ? "skipped" : "gone", NULL);
    } else if (report) {
        take_report(cell, report);
        if (tc_json_is(cell, "before", tc_json_string(report, "answer")))
            tc_json_set_text(cell, "status", "same");
        else if (stage == TC_MAP_ALONE_AGAIN)
            tc_json_set_text(cell, "status", "changed");
    }
}

/* Settles the cells of a type that the last stage has not asked. After a confirmed change, two runs suffice for further
 * ones, and cells that depend on the changed one were left out. */
static void settle_rest(json_t *cells)
{
    bool has_change = false;
    TC_JSON_KEYS (key, cells)
        has_change |= tc_json_is(json_object_get(cells, key), "status", "changed");
    TC_JSON_KEYS (key, cells) {
        json_t *cell = json_object_get(cells, key);
        if (is_unsettled(cell) && has_change && tc_json_has(cell, "answer"))
            tc_json_set_text(cell, "status", "changed");
        else if (is_unsettled(cell))
            settle_as(cell, has_change ? "skipped" : "open", NULL);
    }
}

static void settle_new(enum tc_map_stage stage, json_t *cell, json_t *report)
{
    if (stage == TC_MAP_FIRST && *tc_json_string(report, "answer"))
        take_report(cell, report);
    else if (stage == TC_MAP_AGAIN && report && is_same(cell, report, "answer"))
        tc_json_set_text(cell, "status", "new");
    else if (report && tc_json_is(report, "answer", ""))
        settle_as(cell, "skipped", NULL);
    else if (!is_alone(stage))
        settle_as(cell, "new", "varies");
}

/* A variant's answer means nothing without a firm answer for the genuine messages. */
static void drop_variants(json_t *cells)
{
    json_t *count = json_object_get(cells, TC_MAP_COUNT_KEY), *cell;
    const bool varies =
        tc_json_is(count, "answer", "varies") || tc_json_is(json_object_get(cells, GENUINE_KEY), "answer", "varies");
    const bool is_gone =
        tc_json_is(count, "status", "gone") || (!is_unsettled(count) && tc_json_is(count, "answer", "unreached"));
    const char *key;
    void *next;
    json_object_foreach_safe(cells, next, key, cell)
    {
        if (is_gone && is_unsettled(cell))
            settle_as(cell, "gone", NULL);
        else if (varies && cell == count && !tc_json_has(cell, "before"))
            settle_as(cell, "new", "varies");
        else if (!tc_json_has(cell, "before") &&
                 (tc_json_is(cell, "status", "skipped") || (varies && !tc_json_is(cell, "answer", "crashes"))))
            json_object_del(cells, key);
    }
}

void tc_map_settle_stage(struct tc_map_type *type)
{
    TC_JSON_KEYS (key, type->reports)
        if (type->stage == TC_MAP_FIRST && *tc_json_string(json_object_get(type->reports, key), "answer"))
            tc_map_cell(type, key);
    TC_JSON_KEYS (key, type->cells) {
        json_t *item = json_object_get(type->cells, key), *report = json_object_get(type->reports, key);
        if (is_unsettled(item))
            (tc_json_has(item, "before") ? settle_old : settle_new)(type->stage, item, report);
        settle_fix(type, item);
    }
    drop_variants(type->cells);
    if (type->stage == TC_MAP_ALONE_AGAIN)
        settle_rest(type->cells);
    json_object_clear(type->reports);
}

/* A replica that takes no step on the genuine message either has not refused the variant. The answer that was asked
 * for may come without its finding, as when this stall needed more traitors. */
static bool is_conclusive(const json_t *part, const json_t *report)
{
    if (tc_json_is(part, "answer", "accepted") && tc_json_is(report, "answer", "survives"))
        return false;
    return !is_same(report, part, "answer") || (tc_json_has(report, "finding") && tc_json_true(report, "tolerated"));
}

bool tc_map_settle_part(struct tc_map_type *type, const json_t *part, bool is_base)
{
    json_t *cell = tc_map_get(type->cells, part), *report = tc_map_get(type->reports, part);
    if (!*tc_json_string(report, "answer") || !(is_base || tc_json_has(cell, "before") || is_conclusive(part, report)))
        return false;
    take_report(cell, report);
    tc_json_set_text(cell, "status", "new");
    if (tc_json_has(cell, "before") && !tc_json_is(cell, "before", "varies"))
        settle_old(TC_MAP_ALONE_AGAIN, cell, report);
    return true;
}

static json_t *make_finding(const json_t *cell)
{
    json_t *finding = json_deep_copy(cell);
    char name[2 * TC_NAME_MAX];
    snprintf(name, sizeof name, "%.48s-%s", tc_json_string(cell, "type"), tc_json_string(cell, "finding"));
    for (char *at = name; *at; at++)
        if (!strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._", *at))
            *at = '-';
    json_object_update_new(finding,
                           json_pack("{s:s, s:s, s:b, s:i}", "name", name, "kind", tc_json_string(cell, "finding"),
                                     "known", tc_json_is(cell, "status", "same"), "count", 1));
    for (const char *const *key = (const char *[]){"finding", "status", "before", "line", NULL}; *key; key++)
        json_object_del(finding, *key);
    return finding;
}

/* Of the cells with one cause, the one that f traitors could make stands for all, and of those a new one. */
static int weigh_finding(const json_t *finding)
{
    return 2 * tc_json_true(finding, "tolerated") + !tc_json_true(finding, "known");
}

json_t *tc_map_merge_findings(const json_t *findings)
{
    json_auto_t *by_cause = json_object();

    TC_JSON_EACH (finding, findings) {
        TC_AUTO(tc_buf) cause = {0};
        tc_item_write_id(finding, &cause);
        tc_buf_format(&cause, "\t%s", tc_json_string(finding, "name"));
        json_t *old = json_object_get(by_cause, tc_buf_get(&cause));
        json_t *best = old && weigh_finding(old) >= weigh_finding(finding) ? old : finding;
        tc_json_set(best, "count", json_integer(tc_json_integer(old, "count") + tc_json_integer(finding, "count")));
        json_object_set_nocheck(by_cause, tc_buf_get(&cause), best);
    }
    return tc_map_sort_members(by_cause);
}

/* Of a stage that did not come to its end, the answers count as far as they are findings. */
void tc_map_close_type(struct tc_map_type *type, json_t *outcome)
{
    json_auto_t *found = json_array();
    json_t *cells = json_array();
    TC_JSON_KEYS (key, type->reports)
        if (tc_json_has(json_object_get(type->reports, key), "finding") && is_unsettled(tc_map_cell(type, key)))
            take_report(tc_map_cell(type, key), json_object_get(type->reports, key));
    TC_JSON_KEYS (key, type->cells) {
        json_t *item = json_object_get(type->cells, key);
        if (is_unsettled(item) && tc_json_has(item, "before"))
            settle_old(TC_MAP_FIRST, item, json_object_get(type->reports, key));
        if (is_unsettled(item) && tc_json_has(item, "finding"))
            tc_json_set(item, "unconfirmed", json_true());
        if (tc_json_has(item, "finding"))
            json_array_append_new(found, make_finding(item));
        json_object_del(item, "finding");
        if (is_unsettled(item))
            settle_as(item, "open", NULL);
        json_array_append(cells, item);
    }
    tc_json_set(outcome, "cells", cells);
    tc_json_set(outcome, "found", tc_map_merge_findings(found));
    json_decref(type->cells);
    json_decref(type->reports);
}

json_t *tc_map_list_kept(const json_t *cells)
{
    json_t *kept = json_array();
    TC_JSON_EACH (cell, cells) {
        json_auto_t *copy = json_copy(cell);
        if (tc_json_is(cell, "status", "open") || tc_json_is(cell, "status", "skipped"))
            json_object_set(copy, "answer", json_object_get(cell, "before"));
        if (tc_json_has(copy, "answer"))
            json_array_append(kept, copy);
    }
    return kept;
}
