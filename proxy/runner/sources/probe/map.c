/* Plans the batches of the map.
 *
 * A *group* is some types of one scene. Their first stage is one batch, in which they share clusters. An answer can
 * depend on what the cluster has been through, so this history must be the same in each check as when the map was
 * learned. Each type then has a batch for its further stages, a triage for each new finding, and batches for the walks
 * of its newly accepted variants. If there is another program, the group is first learned from that.
 *
 * Groups are independent. They begin in rounds: first the surveys, which have no types; then a group for each scene;
 * and then one for each type that only the runs of these have shown.
 *
 * A group has `scene`, `round`, `turn`, `earlier_runs`, `is_base` while the other program is asked, and `types`, each
 * as tc_map_open_type takes it. */
#include "map.h"

#include "proxy/runner/sources/outcome.h"

#define SHOWN_MAX 3 /* changes of a type that are printed when they are confirmed */

enum round { ROUND_SURVEYS, ROUND_TYPES, ROUND_LATE_TYPES, ROUNDS };

const char *const tc_map_scenes[TC_MAP_SCENES] = {"steady", "catch-up", "prepared", "lost",
                                                  "behind", "twice",    "restarted"};

static void take_batch(struct tc_campaign *campaign, const struct tc_batch_end *end);

/* ---- batches ---- */

/* `type` is that of the batch, or the first of its group. Takes over the hints and the tests, and completes these.
 * Every shard needs the surveys, and a late type may show in any of them. */
static void add_batch(struct tc_campaign *campaign, json_t *group, const json_t *type, const char *step,
                      struct tc_test_batch batch)
{
    struct tc_probing *p = campaign->state;
    const bool is_base = tc_json_true(group, "is_base");
    int scene = 0;
    while (!tc_json_is(group, "scene", tc_map_scenes[scene]))
        scene++;
    json_t *key = json_sprintf("map %d %s: %s: %s%s", scene, tc_map_scenes[scene], tc_json_string(type, "type"),
                               is_base ? "base " : "", step);
    json_object_update_new(batch.tests,
                           json_pack("{s:o, s:s, s:s, s:s, s:b}", "key", key, "step", step, "scene",
                                     tc_map_scenes[scene], "type", tc_json_string(type, "type"), "is_base", is_base));
    batch.take = take_batch;
    batch.owner = group;
    batch.track = "groups";
    batch.turn = (uint64_t)tc_json_integer(group, "turn");
    batch.is_everywhere = tc_json_integer(group, "round") != ROUND_TYPES;
    batch.rank = tc_json_integer(group, "round") == ROUND_SURVEYS ? -1 : 0; /* the whole map waits for them */
    batch.is_recalled = p->has_map_failed;
    p->map_batches += batch.work != tc_map_judge_harm;
    tc_probe_add(campaign, NULL, batch);
}

static void ask_scene(struct tc_campaign *campaign, json_t *group)
{
    json_t *types = json_object_get(group, "types");
    add_batch(
        campaign, group, json_array_get(types, 0), "first",
        (struct tc_test_batch){.tests = json_pack("{s:O}", "earlier_runs", json_object_get(group, "earlier_runs")),
                               .hints = json_pack("{s:O}", "types", types),
                               .work = tc_map_ask_scene});
}

static void take_scene(struct tc_campaign *campaign, json_t *group, const json_t *outcome)
{
    const json_int_t runs = tc_json_integer(group, "earlier_runs") + tc_json_integer(outcome, "runs");
    json_t *types = json_object_get(group, "types");
    TC_JSON_EACH (type, types) {
        json_object_set(type, "reports",
                        json_object_get(json_object_get(outcome, "reports"), tc_json_string(type, "type")));
        add_batch(campaign, group, type, "further",
                  (struct tc_test_batch){.tests = json_pack("{s:I}", "earlier_runs", runs),
                                         .hints = json_incref(type),
                                         .work = tc_map_ask_type});
    }
    /* Of the surveys, the own program repeats only the first. */
    if (json_array_size(types) == 0 && tc_json_integer(group, "turn") == 0 && json_object_del(group, "is_base") == 0)
        ask_scene(campaign, group);
}

/* What the other program has answered is the base of the own one, which is asked once all types of the group have one.
 */
static void take_base(struct tc_campaign *campaign, json_t *group, json_t *type, json_t *outcome)
{
    tc_json_set(type, "base", tc_map_list_kept(json_object_get(outcome, "cells")));
    json_object_del(type, "reports");
    json_object_del(outcome, "cells");
    json_object_del(outcome, "found");
    tc_json_set(group, "learned", json_integer(tc_json_integer(group, "learned") + 1));
    if ((size_t)tc_json_integer(group, "learned") < json_array_size(json_object_get(group, "types")))
        return;
    json_object_del(group, "is_base");
    ask_scene(campaign, group);
}

/* A finding that two runs have shown among other variants stands, also if its attack does not repeat it. */
static void take_triage(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *finding = end->owner, *run = tc_probe_take(campaign, end);
    if (tc_json_has(run, "findings")) {
        for (const char *const *key = (const char *[]){"run", "attack_command", "replica", NULL}; *key; key++)
            json_object_set(finding, *key, json_object_get(run, *key));
    } else if (json_is_false(json_object_get(end->outcome, "repeated"))) {
        json_object_del(finding, "attack");
        json_object_del(finding, "attack_command");
    }
}

/* A gate may turn a finding's command into a test, so that is tried even if the map has the finding. */
static void take_finding(struct tc_campaign *campaign, const char *key, size_t nth, json_t *finding)
{
    const bool is_waived = tc_list_has(tc_json_string(campaign->spec, "waived"), tc_json_string(finding, "name"));
    const bool is_alone = tc_json_has(json_object_get(json_object_get(campaign->spec, "map"), "part"), "answer");
    tc_json_set(finding, "waived", json_boolean(is_waived));
    tc_probe_show(campaign, finding);
    if (is_alone || is_waived || tc_item_is_known(finding) ||
        (tc_json_true(finding, "known") && !tc_json_true(finding, "tolerated")))
        return;
    json_t *tests = json_pack("{s:o, s:{s:[o], s:i}}", "key", json_sprintf("%s: triage %zu", key, nth), "attack",
                              "parts", json_deep_copy(finding), "seed", 0);
    json_object_del(tc_probe_get_last(json_object_get(tests, "attack"), "parts"), "attack"); /* a merge moves it */
    tc_probe_add(campaign, &tc_map_finding_kind,
                 (struct tc_test_batch){.tests = tests, .take = take_triage, .owner = finding});
}

static void take_type(struct tc_campaign *campaign, const struct tc_batch_end *end, json_t *outcome)
{
    const json_t *map = json_object_get(campaign->spec, "map");
    json_t *group = end->owner;
    json_t *type = tc_json_find(json_object_get(group, "types"), "type", tc_json_string(end->tests, "type"));
    size_t shown = 0;
    if (!end->outcome) { /* it ends as its first stage has left it */
        struct tc_map_type opened = tc_map_open_type(map, type);
        tc_map_close_type(&opened, outcome);
    }
    if (tc_json_true(end->tests, "is_base")) {
        take_base(campaign, group, type, outcome);
        return;
    }
    TC_JSON_EACH (item, json_object_get(outcome, "cells"))
        shown += shown < SHOWN_MAX && tc_probe_show(campaign, item);
    TC_JSON_EACH (item, json_object_get(outcome, "found"))
        take_finding(campaign, tc_json_string(end->tests, "key"), item_at, item);
    json_auto_t *walks = tc_json_has(map, "part") ? NULL : tc_map_plan_harm(outcome);
    TC_JSON_EACH (item, walks) {
        json_auto_t *step = json_sprintf("harm %03zu", item_at);
        add_batch(campaign, group, type, json_string_value(step),
                  (struct tc_test_batch){.tests = json_pack("{s:O}", "points", item), .work = tc_map_judge_harm});
    }
}

/* The questions go on after an error of the map. */
static void take_batch(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_probing *p = campaign->state;
    json_t *outcome = tc_probe_take(campaign, end);
    if (tc_json_has(outcome, "ended")) {
        p->has_map_failed = true;
        tc_campaign_cancel(campaign, take_batch, "a run of the map has failed");
    }
    TC_JSON_EACH (violation, json_object_get(outcome, "harm"))
        tc_probe_show(campaign, violation);
    if (end->state != TC_BATCH_ELSEWHERE && tc_json_is(end->tests, "step", "first"))
        take_scene(campaign, end->owner, outcome);
    if (tc_json_is(end->tests, "step", "further"))
        take_type(campaign, end, outcome);
    if (!tc_json_has(end->tests, "points") && --p->map_batches == 0)
        tc_map_begin_round(campaign);
}

/* ---- groups ---- */

/* Whether a group has this scene and type. NULL stands for any scene, or for any type. */
static bool has_type(const struct tc_probing *p, const char *scene, const char *name)
{
    TC_JSON_EACH (group, p->groups) {
        const json_t *types = json_object_get(group, "types");
        if ((!scene || tc_json_is(group, "scene", scene)) &&
            (name ? tc_json_find(types, "type", name) : json_array_get(types, 0)))
            return true;
    }
    return false;
}

/* The base in this scene, and unless it is NULL of this type. An update forgets that a type was not reached. Released
 * by the caller. */
static json_t *list_base(const json_t *map, const char *scene, const char *type)
{
    json_t *cells = json_array();
    TC_JSON_EACH (cell, json_object_get(map, "base")) {
        const bool is_void = tc_json_is(cell, "variant", "count") && tc_answer_is(cell, "varies,unreached");
        if (tc_json_is(cell, "scene", scene) && (!type || tc_json_is(cell, "type", type)) &&
            !(is_void && tc_json_true(map, "updates")))
            json_array_append(cells, cell);
    }
    return cells;
}

/* The seeds of a scene's types follow that of its survey. */
static json_t *add_group(struct tc_probing *p, const char *scene, bool is_base)
{
    const bool follows_survey = p->round == ROUND_TYPES && tc_json_find(p->groups, "scene", scene);
    json_t *group = json_pack("{s:s, s:i, s:o, s:i, s:[], s:O*}", "scene", scene, "round", (int)p->round, "turn",
                              tc_json_count(json_array_size(p->groups)), "earlier_runs", (int)follows_survey, "types",
                              "is_base", is_base ? json_true() : NULL);
    json_array_append_new(p->groups, group);
    return group;
}

static void add_type(struct tc_probing *p, const json_t *map, const char *scene, const char *name, bool is_base)
{
    json_t *group = NULL;
    if (has_type(p, scene, name))
        return;
    TC_JSON_EACH (earlier, p->groups)
        group = tc_json_is(earlier, "scene", scene) ? earlier : group;
    if (p->round != ROUND_TYPES || tc_json_integer(group, "round") != ROUND_TYPES)
        group = add_group(p, scene, is_base);
    json_array_append_new(json_object_get(group, "types"), json_pack("{s:s, s:s, s:o}", "scene", scene, "type", name,
                                                                     "base", list_base(map, scene, name)));
}

/* Adds the types that the runs of the other program, or else of the own one, have shown. */
static void add_shown(struct tc_campaign *campaign, const json_t *map, bool is_base)
{
    json_auto_t *outcomes = tc_probe_list_outcomes(campaign);
    TC_JSON_EACH (outcome, outcomes) {
        const json_t *types = tc_json_true(outcome, "is_base") == is_base ? json_object_get(outcome, "types") : NULL;
        TC_JSON_KEYS (name, types)
            if (!tc_json_true(types, name) || !has_type(campaign->state, NULL, name))
                add_type(campaign->state, map, tc_json_string(outcome, "scene"), name, is_base);
    }
}

static void plan_round(struct tc_campaign *campaign, const json_t *map)
{
    struct tc_probing *p = campaign->state;
    const bool has_other = tc_json_has(map, "against");
    for (size_t i = 0; i < TC_MAP_SCENES; i++) {
        json_auto_t *base = list_base(map, tc_map_scenes[i], NULL);
        /* Only a survey lists new types that are no steps, and most of those come in the first scene. */
        if (p->round == ROUND_SURVEYS && (i == 0 || tc_json_true(map, "updates") || json_array_size(base) == 0))
            add_group(p, tc_map_scenes[i], has_other);
        TC_JSON_EACH (cell, p->round == ROUND_TYPES ? base : NULL)
            add_type(p, map, tc_map_scenes[i], tc_json_string(cell, "type"), false);
    }
    add_shown(campaign, map, true);
    if (!has_other || p->round == ROUND_LATE_TYPES)
        add_shown(campaign, map, false);
}

void tc_map_begin_round(struct tc_campaign *campaign)
{
    struct tc_probing *p = campaign->state;
    const json_t *map = json_object_get(campaign->spec, "map"), *part = json_object_get(map, "part");
    const size_t earlier = json_array_size(p->groups);
    if (part)
        add_type(p, map, tc_json_string(part, "scene"), tc_json_string(part, "type"), tc_json_has(map, "against"));
    for (; !part && p->round < ROUNDS && json_array_size(p->groups) == earlier; p->round++)
        plan_round(campaign, map);
    for (size_t i = earlier; i < json_array_size(p->groups); i++)
        ask_scene(campaign, json_array_get(p->groups, i));
}

/* ---- the result ---- */

void tc_map_conclude(struct tc_campaign *campaign, json_t *sum, json_t *result)
{
    const json_t *map = json_object_get(campaign->spec, "map"), *part = json_object_get(map, "part");
    const long long accepted = tc_json_integer(sum, "accepted"), tried = tc_json_integer(sum, "tried");
    const bool is_whole = !tc_json_has(result, "ended") && !((struct tc_probing *)campaign->state)->map_waits;
    json_t *reactions = json_object_get(result, "reactions"), *cells = tc_outcome_open(sum, "cells", json_array);
    tc_outcome_open(sum, "scenes", json_object);
    for (size_t i = 0; is_whole && !part && i < TC_MAP_SCENES; i++)
        if (!has_type(campaign->state, tc_map_scenes[i], NULL))
            json_array_append_new(cells, json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "scene", tc_map_scenes[i], "type",
                                                   "-", "field", "-", "variant", "count", "answer", "unreached",
                                                   "status", tc_json_has(map, "against") ? "same" : "new"));
    tc_json_share(reactions, sum, "cells scenes");
    tc_json_set(reactions, "findings", tc_map_merge_findings(json_object_get(sum, "found")));
    json_auto_t *items = tc_probe_list(result, TC_ROW_VERDICTS);
    TC_JSON_EACH (item, items)
        if (tc_json_is(item, "status", "changed") || tc_item_kind(item) == TC_ITEM_OFFENCE)
            tc_map_set_repeat(campaign->spec, item);
    if (!part)
        tc_json_set(reactions, "judged", json_pack("{s:I, s:I}", "accepted", accepted, "tried", tried));
    if (is_whole && tried < accepted)
        tc_outcome_note(result,
                        "%lld of the %lld suspect variants could not be staged with one traitor, so the oracles have "
                        "not judged them",
                        accepted - tried, accepted);
    if (!tc_map_has_part(cells, part))
        tc_probe_end_early(
            result, 3,
            "The cell that --ask names got no clear answer. Check that its scene still has that message and field.");
}
