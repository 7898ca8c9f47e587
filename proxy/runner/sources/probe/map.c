/* Plans the batches of the map, and gathers the result.
 *
 * A *group* is some types of one scene. Their first stage is one batch, in which they share clusters. An answer can
 * depend on what the cluster has been through, so this history must be the same in each check as when the map was
 * learned. Each type then has a batch for its further stages, and batches for the attacks of its new findings and the
 * walks of its newly accepted variants. If there is another program, the group is first learned from that.
 *
 * Groups are independent. They begin in rounds: first the surveys, which have no types; then a group for each scene;
 * and then one for each type that only the runs of these have shown. */
#include "map.h"

#include "proxy/base/words.h"

#include <stdio.h>
#include <string.h>

#define SHOWN_MAX 3 /* changes of a type that are printed when they are confirmed */

enum round { ROUND_SURVEYS, ROUND_TYPES, ROUND_LATE_TYPES, ROUNDS };

const char *const tc_map_scenes[TC_MAP_SCENES] = {"steady", "catch-up", "prepared", "lost",
                                                  "behind", "twice",    "restarted"};

struct mapping {
    struct tc_campaign *campaign;
    const json_t *map; /* of the spec */
    /* Each group has `scene`, `round`, `index`, `earlier_runs`, `types`, the outcomes `own` and `other` of its first
     * stage, and `is_base` while the other program is asked. A type has `scene`, `type`, the index of its `group`, its
     * own `index`, `base`, such outcomes of its further stages, and `walks`, an array of those of harm.c. */
    json_t *groups;
    json_t *result, *shown;
    enum round round; /* the next one */
    int64_t accepted; /* variants that the oracles must judge */
};

static void ask_scene(struct mapping *m, json_t *group);

static json_t *get_group(const struct mapping *m, const json_t *type)
{
    return json_array_get(m->groups, (size_t)tc_json_integer(type, "group"));
}

/* ---- batches ---- */

/* `type` is NULL for a batch of the whole group. `letter` tells the kind of batch in the names of its runs, and `nth`
 * counts those of that kind. Every shard needs the surveys, and a late type may show in any of them. */
static void add_batch(struct mapping *m, const json_t *group, const json_t *type, char letter, size_t nth,
                      struct tc_test_batch batch)
{
    TC_AUTO(tc_buf) name = {0};
    const json_t *named = type ? type : json_array_get(json_object_get(group, "types"), 0);
    tc_buf_format(&name, "%s: %s: %c%zu", tc_json_string(group, "scene"), tc_json_string(named, "type"), letter, nth);
    batch.name = tc_buf_get(&name);
    batch.track = "groups";
    batch.turn = (uint64_t)tc_json_integer(group, "index");
    batch.is_everywhere = tc_json_integer(group, "round") != ROUND_TYPES;
    batch.rank = tc_json_integer(group, "round") == ROUND_SURVEYS ? -1 : 0; /* the whole map waits for them */
    batch.hints = batch.hints ? batch.hints : json_object();
    tc_json_set(batch.hints, "name",
                json_sprintf("runs/%c%02u-%03u-%02zu", letter, (unsigned)batch.turn,
                             (unsigned)tc_json_integer(type, "index"), nth));
    tc_campaign_add(m->campaign, &batch);
}

static void take_finding(struct mapping *m, const char *dir, json_t *finding)
{
    tc_map_set_repeat(m->campaign->spec, finding);
    tc_probe_locate(m->campaign, dir, finding);
    if (tc_json_true(finding, "tolerated"))
        tc_probe_show_found(m->campaign, finding, m->shown);
}

/* A finding that two runs have shown among other variants stands, also if its attack does not repeat it. */
static void take_attack(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct mapping *m = campaign->state;
    json_t *finding = end->owner;
    tc_probe_take_end(campaign, end, m->result);
    json_object_set(finding, "run", json_object_get(end->outcome, "kept"));
    json_object_set(finding, "attack_command", json_object_get(end->outcome, "attack_command"));
    if (end->state == TC_BATCH_DONE && !tc_json_true(end->outcome, "repeated")) {
        json_object_del(finding, "attack");
        json_object_del(finding, "attack_command");
    }
    take_finding(m, end->dir, finding);
}

static void take_walks(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct mapping *m = campaign->state;
    json_t *finding;
    size_t i;
    tc_probe_take_end(campaign, end, m->result);
    json_object_update(end->owner, end->outcome);
    json_array_foreach(json_object_get(end->outcome, "findings"), i, finding)
    {
        tc_probe_locate(campaign, end->dir, finding);
        tc_probe_show_found(campaign, finding, m->shown);
    }
}

/* A gate may turn a finding's command into a test, so that is tried even if the map has the finding. */
static bool needs_attack(const struct mapping *m, const json_t *finding)
{
    if (tc_json_has(json_object_get(m->map, "part"), "answer") || tc_json_true(finding, "waived") ||
        tc_probe_is_known(finding))
        return false;
    return tc_json_true(finding, "tolerated") || !tc_json_true(finding, "known");
}

static void take_own(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct mapping *m = campaign->state;
    json_t *type = end->owner, *own = json_object_get(type, "own"), *item;
    size_t i, shown = 0;
    tc_probe_take_end(campaign, end, m->result);
    json_object_update(own, end->outcome);
    json_array_foreach(json_object_get(own, "cells"), i, item)
    {
        if (!tc_json_is(item, "status", "changed"))
            continue;
        tc_map_set_repeat(campaign->spec, item);
        tc_probe_locate(campaign, end->dir, item);
        if (shown++ < SHOWN_MAX)
            tc_probe_show_found(campaign, item, m->shown);
    }
    json_array_foreach(json_object_get(own, "found"), i, item)
    {
        const bool is_waived = tc_list_has(tc_json_string(campaign->spec, "waived"), tc_json_string(item, "name"));
        tc_json_set(item, "waived", json_boolean(is_waived));
        if (needs_attack(m, item))
            add_batch(m, get_group(m, type), type, 'a', i,
                      (struct tc_test_batch){.tests = json_array(),
                                             .hints = json_pack("{s:O}", "finding", item),
                                             .work = tc_map_repeat_finding,
                                             .take = take_attack,
                                             .owner = item,
                                             .is_triage = true});
        else
            take_finding(m, end->dir, item);
    }
    if (tc_json_has(m->map, "part"))
        return;
    json_auto_t *batches = tc_map_plan_harm(json_object_get(own, "cells"), &m->accepted);
    json_array_foreach(batches, i, item)
    {
        json_t *walks = json_object();
        json_array_append_new(json_object_get(type, "walks"), walks);
        add_batch(m, get_group(m, type), type, 'h', i,
                  (struct tc_test_batch){
                      .tests = json_incref(item), .work = tc_map_judge_harm, .take = take_walks, .owner = walks});
    }
}

static void take_other(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct mapping *m = campaign->state;
    json_t *group = get_group(m, end->owner), *types = json_object_get(group, "types");
    tc_probe_take_end(campaign, end, m->result);
    json_object_set(end->owner, "other", end->outcome ? end->outcome : json_false());
    tc_json_set(end->owner, "base", tc_map_list_kept(json_object_get(end->outcome, "cells")));
    for (size_t i = 0; i < json_array_size(types); i++)
        if (!tc_json_has(json_array_get(types, i), "other"))
            return;
    json_object_del(group, "is_base");
    ask_scene(m, group);
}

static json_t *make_tests(const json_t *group, const json_t *type, int64_t runs)
{
    return json_pack("{s:O, s:O*, s:b, s:I}", "scene", json_object_get(group, "scene"), "type",
                     json_object_get(type, "type"), "is_base", tc_json_true(group, "is_base"), "earlier_runs",
                     (json_int_t)tc_json_integer(group, "earlier_runs") + runs);
}

/* If the batch is not made, the type ends as its first stage has left it. */
static void ask_type(struct mapping *m, const json_t *group, json_t *type, const json_t *first)
{
    const bool is_base = tc_json_true(group, "is_base");
    json_t *hints = json_pack("{s:O, s:O*}", "base", json_object_get(type, "base"), "reports",
                              json_object_get(json_object_get(first, "reports"), tc_json_string(type, "type")));
    struct tc_map_type opened = tc_map_open_type(m->map, type, hints);
    tc_map_close_type(&opened, is_base ? NULL : json_object_get(type, "own"));
    add_batch(m, group, type, is_base ? 'c' : 'n', 0,
              (struct tc_test_batch){.tests = make_tests(group, type, tc_json_integer(first, "runs")),
                                     .hints = hints,
                                     .work = tc_map_ask_type,
                                     .take = is_base ? take_other : take_own,
                                     .owner = type});
}

static void take_scene(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct mapping *m = campaign->state;
    json_t *group = end->owner, *types = json_object_get(group, "types");
    const bool is_base = tc_json_true(group, "is_base");
    tc_probe_take_end(campaign, end, m->result);
    json_object_set(group, is_base ? "other" : "own", end->outcome);
    for (size_t i = 0; end->state != TC_BATCH_ELSEWHERE && i < json_array_size(types); i++)
        ask_type(m, group, json_array_get(types, i), end->outcome);
    /* Of the surveys, the own program repeats only the first. */
    if (is_base && json_array_size(types) == 0 && tc_json_integer(group, "index") == 0) {
        json_object_del(group, "is_base");
        ask_scene(m, group);
    }
}

static void ask_scene(struct mapping *m, json_t *group)
{
    add_batch(m, group, NULL, tc_json_true(group, "is_base") ? 'b' : 'm', 0,
              (struct tc_test_batch){.tests = make_tests(group, NULL, 0),
                                     .hints = json_pack("{s:O}", "types", json_object_get(group, "types")),
                                     .work = tc_map_ask_scene,
                                     .take = take_scene,
                                     .owner = group});
}

/* ---- groups ---- */

/* Whether a group has this scene and type. NULL stands for any scene, or for any type. */
static bool has_type(const struct mapping *m, const char *scene, const char *name)
{
    for (size_t i = 0; i < json_array_size(m->groups); i++) {
        const json_t *group = json_array_get(m->groups, i), *types = json_object_get(group, "types");
        if ((!scene || tc_json_is(group, "scene", scene)) &&
            (name ? tc_json_find(types, "type", name) : json_array_get(types, 0)))
            return true;
    }
    return false;
}

/* The base in this scene, and unless it is NULL of this type. An update forgets that a type was not reached. Released
 * by the caller. */
static json_t *list_base(const struct mapping *m, const char *scene, const char *type)
{
    json_t *cells = json_array(), *cell;
    size_t i;
    json_array_foreach(json_object_get(m->map, "base"), i, cell)
    {
        const bool is_void = tc_json_is(cell, "answer", "varies") || tc_json_is(cell, "answer", "unreached");
        const bool is_forgotten = tc_json_true(m->map, "updates") && is_void && tc_json_is(cell, "variant", "count");
        if (tc_json_is(cell, "scene", scene) && (!type || tc_json_is(cell, "type", type)) && !is_forgotten)
            json_array_append(cells, cell);
    }
    return cells;
}

/* The seeds of a scene's types follow that of its survey. */
static json_t *add_group(struct mapping *m, const char *scene, bool is_base)
{
    const bool follows_survey = m->round == ROUND_TYPES && tc_json_find(m->groups, "scene", scene);
    json_t *group = json_pack("{s:s, s:i, s:I, s:i, s:[], s:b}", "scene", scene, "round", (int)m->round, "index",
                              (json_int_t)json_array_size(m->groups), "earlier_runs", (int)follows_survey, "types",
                              "is_base", is_base);
    json_array_append_new(m->groups, group);
    return group;
}

static void add_type(struct mapping *m, const char *scene, const char *name, bool is_base)
{
    json_t *group = NULL;
    for (size_t i = 0; i < json_array_size(m->groups); i++)
        if (tc_json_is(json_array_get(m->groups, i), "scene", scene))
            group = json_array_get(m->groups, i);
    if (m->round != ROUND_TYPES || tc_json_integer(group, "round") != ROUND_TYPES)
        group = add_group(m, scene, is_base);
    json_t *types = json_object_get(group, "types");
    json_array_append_new(types,
                          json_pack("{s:s, s:s, s:O, s:I, s:o, s:{}, s:[]}", "scene", scene, "type", name, "group",
                                    json_object_get(group, "index"), "index", (json_int_t)json_array_size(types),
                                    "base", list_base(m, scene, name), "own", "walks"));
}

/* Adds the types that a group or a type has shown with the program "own" or "other". */
static void add_shown(struct mapping *m, const json_t *holder, const char *program)
{
    const char *name, *scene = tc_json_string(holder, "scene");
    const json_t *is_once;
    json_object_foreach(json_object_get(json_object_get(holder, program), "types"), name, is_once)
    {
        if (!has_type(m, json_is_true(is_once) ? NULL : scene, name))
            add_type(m, scene, name, strcmp(program, "other") == 0);
    }
    for (size_t i = 0; i < json_array_size(json_object_get(holder, "types")); i++)
        add_shown(m, json_array_get(json_object_get(holder, "types"), i), program);
}

static void plan_round(struct mapping *m)
{
    const bool has_other = tc_json_has(m->map, "against");
    const size_t earlier = json_array_size(m->groups);
    for (size_t i = 0; i < TC_MAP_SCENES; i++) {
        json_auto_t *base = list_base(m, tc_map_scenes[i], NULL);
        /* Only a survey lists new types that are no steps, and most of those come in the first scene. */
        if (m->round == ROUND_SURVEYS && (i == 0 || tc_json_true(m->map, "updates") || json_array_size(base) == 0))
            add_group(m, tc_map_scenes[i], has_other);
        for (size_t k = 0; m->round == ROUND_TYPES && k < json_array_size(base); k++)
            if (!has_type(m, tc_map_scenes[i], tc_json_string(json_array_get(base, k), "type")))
                add_type(m, tc_map_scenes[i], tc_json_string(json_array_get(base, k), "type"), false);
    }
    const int passes = !has_other || m->round == ROUND_LATE_TYPES ? 2 : 1;
    for (int is_own = 0; is_own < passes; is_own++)
        for (const char *const *scene = tc_map_scenes; scene < tc_map_scenes + TC_MAP_SCENES; scene++)
            for (size_t i = 0; i < earlier; i++)
                if (tc_json_is(json_array_get(m->groups, i), "scene", *scene))
                    add_shown(m, json_array_get(m->groups, i), is_own ? "own" : "other");
}

/* ---- the result ---- */

/* Adds a group or a type. Returns how many accepted variants its walks have tried. */
static int64_t gather(const json_t *holder, json_t *reactions, json_t *findings)
{
    const json_t *own = json_object_get(holder, "own");
    json_t *item;
    size_t i;
    int64_t tried = 0;
    json_array_extend(json_object_get(reactions, "cells"), json_object_get(own, "cells"));
    json_object_set(json_object_get(reactions, "scenes"), tc_json_string(holder, "scene"),
                    json_object_get(own, "text"));
    json_array_foreach(json_object_get(own, "found"), i, item)
    {
        tc_map_add_finding(json_object_get(reactions, "findings"), item);
    }
    json_array_foreach(json_object_get(holder, "walks"), i, item)
    {
        json_array_extend(findings, json_object_get(item, "findings"));
        tried += tc_json_integer(item, "tried");
    }
    json_array_foreach(json_object_get(holder, "types"), i, item)
    {
        tried += gather(item, reactions, findings);
    }
    return tried;
}

static json_t *conclude(struct mapping *m)
{
    const json_t *part = json_object_get(m->map, "part");
    json_t *reactions = json_pack("{s:[], s:[], s:{}}", "cells", "findings", "scenes");
    json_t *cells = json_object_get(reactions, "cells"), *findings = json_array(), *notes = json_array();
    const bool is_whole = !tc_json_has(m->result, "ended") && !tc_json_has(m->result, "missing");
    int64_t tried = 0;
    for (const char *const *scene = tc_map_scenes; scene < tc_map_scenes + TC_MAP_SCENES; scene++) {
        for (size_t i = 0; i < json_array_size(m->groups); i++)
            if (tc_json_is(json_array_get(m->groups, i), "scene", *scene))
                tried += gather(json_array_get(m->groups, i), reactions, findings);
        if (is_whole && !part && !has_type(m, *scene, NULL))
            json_array_append_new(cells, json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "scene", *scene, "type", "-",
                                                   "field", "-", "variant", "count", "answer", "unreached", "status",
                                                   tc_json_has(m->map, "against") ? "same" : "new"));
    }
    if (!part)
        tc_json_set(reactions, "judged",
                    json_pack("{s:I, s:I}", "accepted", (json_int_t)m->accepted, "tried", (json_int_t)tried));
    if (is_whole && tried < m->accepted)
        tc_probe_note(notes,
                      "%lld of the %lld accepted variants could not be staged with one traitor, so the oracles have "
                      "not judged them",
                      (long long)(m->accepted - tried), (long long)m->accepted);
    if (is_whole && !tc_map_has_part(cells, part))
        tc_probe_end_early(
            m->result, 3,
            "The cell that --ask names got no clear answer. Check that its scene still has that message and field.");
    json_object_update_new(m->result,
                           json_pack("{s:o, s:o, s:o}", "reactions", reactions, "findings", findings, "notes", notes));
    json_decref(m->groups);
    json_decref(m->shown);
    return m->result;
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct mapping *m = campaign->state;
    const json_t *map = json_object_get(campaign->spec, "map"), *part = json_object_get(map, "part");
    if (!m->campaign)
        *m = (struct mapping){campaign, map, .groups = json_array(), .result = json_object(), .shown = json_object()};
    const size_t earlier = json_array_size(m->groups);
    if (part && earlier == 0)
        add_type(m, tc_json_string(part, "scene"), tc_json_string(part, "type"), tc_json_has(map, "against"));
    for (; !part && m->round < ROUNDS && json_array_size(m->groups) == earlier; m->round++)
        plan_round(m);
    for (size_t i = earlier; i < json_array_size(m->groups); i++)
        ask_scene(m, json_array_get(m->groups, i));
    return json_array_size(m->groups) > earlier ? NULL : conclude(m);
}

const struct tc_test_source tc_map_source = {.name = "map", .state_size = sizeof(struct mapping), .advance = advance};
