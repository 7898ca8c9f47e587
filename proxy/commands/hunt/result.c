/* The data model of a hunt's result: groups, sums, and merging. */
#include "result.h"
#include "reports/out.h"

#include "proxy/runner/verdict.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *tc_hunt_cause_name(enum tc_hunt_cause cause)
{
    static const char *const names[] = {"not looked at", "network alone suffices", "needs a traitor",
                                        "needs forged bytes", "outside the model"};
    return (size_t)cause < sizeof names / sizeof *names ? names[cause] : "?";
}

void tc_hunt_shrunk_of(const struct tc_hunt_group *g, const char *before, const char *after,
                       char text[static TC_HUNT_OF_MAX])
{
    text[0] = 0;
    if (g->alone)
        snprintf(text, TC_HUNT_OF_MAX, "%sof a run without the traitor%s", before, after);
    else if (g->shrunk_in != g->all.index)
        snprintf(text, TC_HUNT_OF_MAX, "%sof run %" PRIu64 ", which has the same violation%s", before, g->shrunk_in,
                 after);
}

void tc_hunt_add_sum(struct tc_hunt_sum *to, const struct tc_hunt_sum *from)
{
    to->runs += from->runs;
    to->violated += from->violated;
    to->inconclusive += from->inconclusive;
    to->expected += from->expected;
    to->effective += from->effective;
    to->choices += from->choices;
    to->decided += from->decided;
    to->busy_ns += from->busy_ns;
}

struct tc_hunt_sum tc_hunt_total(const struct tc_hunt_result *r)
{
    struct tc_hunt_sum total = {0};
    for (uint32_t i = 0; i < r->strategy_count; i++)
        tc_hunt_add_sum(&total, &r->strategies[i].sum);
    return total;
}

static bool can_do_nothing(const struct tc_hunt_result *r)
{
    for (uint32_t i = 0; i < r->strategy_count; i++)
        if (!r->strategies[i].cannot[0])
            return false;
    return r->strategy_count > 0;
}

static const struct tc_hunt_doubt *find_doubt(const struct tc_hunt_result *r)
{
    enum { NO_STRATEGY, UNCONFIRMED, NO_VERDICT, MISSING_SHARD, CUT_SHARD, CUT, NO_RUN, NO_EFFECT };
    static const struct tc_hunt_doubt doubts[] = {
        [NO_STRATEGY] = {"no strategy can do anything with this cluster: nothing was tested",
                         "no chosen strategy can attack this cluster, so nothing was tested",
                         "Choose another --strategy, or add what the strategy needs to the cluster or protocol file."},
        [UNCONFIRMED] = {"a finding rests on an unconfirmed line of the protocol file",
                         "a finding rests on a line of the protocol file that no test has confirmed",
                         "Delete that line's `unconfirmed` if it is right, or correct it, and hunt again."},
        [NO_VERDICT] = {"some runs ended without a verdict", "some runs ended without a verdict",
                        "Fix what kept the first of these runs from its verdict, and hunt again."},
        [MISSING_SHARD] = {"some shards are missing: their results are not known", "some shards are missing",
                           "Run the missing shards, and give all shards to 'turncoat report'."},
        [CUT_SHARD] = {"a shard was interrupted: the results of its other runs are not known",
                       "a shard was interrupted before it had made all its runs",
                       "Run the command of that shard with --resume, and merge the shards again."},
        [CUT] = {"it was interrupted: the results of its other runs are not known",
                 "the hunt was interrupted before it had made all its runs",
                 "To continue, run the same command with --resume."},
        [NO_RUN] = {"the hunt ended before its first run with faults: nothing was tested",
                    "the hunt ended before its first run with faults, so nothing was tested",
                    "Raise --budget or --runs. A hunt on processes first spends some time on watching the cluster."},
        [NO_EFFECT] = {"no fault took effect in any run: nothing was tested",
                       "no fault took effect in any run, so nothing was tested",
                       "Check that a client keeps the replicas busy. Then raise --during or --runs."},
    };
    if (can_do_nothing(r))
        return &doubts[NO_STRATEGY];
    if (r->unconfirmed[0])
        return &doubts[UNCONFIRMED];
    if (r->failed_runs > 0)
        return &doubts[NO_VERDICT];
    if (r->shards_merged > 0 && r->shards_merged < r->shards)
        return &doubts[MISSING_SHARD];
    if (!r->complete)
        return &doubts[r->shards_merged > 0 ? CUT_SHARD : CUT];
    if (tc_hunt_total(r).effective > 0 && tc_hunt_total(r).runs > tc_hunt_total(r).inconclusive)
        return NULL;
    return &doubts[tc_hunt_total(r).runs == 0 ? NO_RUN : NO_EFFECT];
}

static bool is_violated(const struct tc_hunt_result *r)
{
    return r->group_count > 0 || tc_hunt_total(r).violated > 0;
}

/* With `are_named`, the findings that the hunt lists are excused. A run whose attack found no opening is no part. */
static int judge_runs(const struct tc_hunt_result *r, bool are_named)
{
    struct tc_parts parts = {0};
    const struct tc_hunt_sum total = tc_hunt_total(r);
    const bool has_unlisted = r->groups_lost > 0 || (r->group_count == 0 && is_violated(r));
    tc_parts_add(&parts, TC_PART_HELD, false, total.runs > total.inconclusive);
    tc_parts_add(&parts, TC_PART_OPEN, false, find_doubt(r) != NULL);
    tc_parts_add(&parts, TC_PART_ERROR, false, r->error[0] != '\0');
    tc_parts_add(&parts, TC_PART_VIOLATED, are_named, r->group_count);
    tc_parts_add(&parts, TC_PART_VIOLATED, false, has_unlisted);
    tc_parts_add(&parts, TC_PART_INTERRUPTED, false, r->interrupted);
    return tc_parts_exit_code(&parts);
}

int tc_hunt_exit_code_without_findings(const struct tc_hunt_result *r, const char **why)
{
    const int code = judge_runs(r, true);
    *why = code == 1 ? "violations of more kinds than a hunt keeps" : code == 70 ? r->error : "";
    if (code == 3)
        *why = find_doubt(r)->why;
    return code;
}

int tc_hunt_exit_code(const struct tc_hunt_result *r)
{
    return judge_runs(r, false);
}

const struct tc_hunt_doubt *tc_hunt_doubt(const struct tc_hunt_result *r)
{
    return is_violated(r) ? NULL : find_doubt(r);
}

const char *tc_hunt_why(const struct tc_hunt_result *r)
{
    const struct tc_hunt_doubt *doubt = tc_hunt_doubt(r);
    return doubt ? doubt->why : NULL;
}

void tc_hunt_set_names(struct tc_hunt_result *r, const json_t *names)
{
    r->name_count = tc_names_are_valid(names) ? (uint32_t)json_array_size(names) : 0;
    for (uint32_t i = 0; i < r->name_count; i++)
        snprintf(r->names[i], sizeof r->names[i], "%s", json_string_value(json_array_get(names, i)));
}

json_t *tc_hunt_names(const struct tc_hunt_result *r)
{
    json_t *names = r->name_count > 0 ? json_array() : NULL;
    for (uint32_t i = 0; i < r->name_count; i++)
        if (json_array_append_new(names, tc_json_text(r->names[i])) < 0) {
            json_decref(names);
            return NULL;
        }
    return names;
}

struct tc_hunt_group *tc_hunt_find_group(struct tc_hunt_result *r, const char *id, const char *oracle, const char *rule)
{
    for (struct tc_hunt_group *g = r->groups; g < r->groups + r->group_count; g++)
        if (id[0] && g->id[0] ? strcmp(g->id, id) == 0 : strcmp(g->oracle, oracle) == 0 && strcmp(g->rule, rule) == 0)
            return g;
    return NULL;
}

struct tc_hunt_group *tc_hunt_group(struct tc_hunt_result *r, const char *id, const char *oracle, const char *rule)
{
    struct tc_hunt_group *g = tc_hunt_find_group(r, id, oracle, rule);
    if (g || r->group_count == TC_HUNT_GROUPS_MAX)
        return g;
    g = &r->groups[r->group_count++];
    memset(g, 0, sizeof *g);
    snprintf(g->id, sizeof g->id, "%s", id);
    snprintf(g->oracle, sizeof g->oracle, "%s", oracle);
    snprintf(g->rule, sizeof g->rule, "%s", rule);
    g->all.index = g->provoked_in = TC_HUNT_NEVER;
    for (size_t i = 0; i < TC_HUNT_STRATEGIES_MAX; i++)
        g->by[i].index = TC_HUNT_NEVER;
    return g;
}

void tc_hunt_add_waived(struct tc_hunt_result *r, const struct tc_hunt_waived *waived)
{
    struct tc_hunt_waived *at = r->waived, *end = r->waived + r->waived_count;
    while (at < end && strcmp(at->id, waived->id) < 0)
        at++;
    if (at < end && strcmp(at->id, waived->id) == 0) {
        if (waived->index < at->index)
            *at = *waived;
    } else if (r->waived_count < TC_HUNT_WAIVED_MAX) {
        memmove(at + 1, at, (size_t)(end - at) * sizeof *at);
        *at = *waived;
        r->waived_count++;
    }
}

struct tc_hunt_oracle *tc_hunt_oracle(struct tc_hunt_result *r, const char *name)
{
    for (uint32_t i = 0; i < r->oracle_count; i++)
        if (strcmp(r->oracles[i].name, name) == 0)
            return &r->oracles[i];
    if (r->oracle_count == TC_HUNT_ORACLES_MAX)
        return NULL;
    struct tc_hunt_oracle *o = &r->oracles[r->oracle_count++];
    *o = (struct tc_hunt_oracle){.seen = {.index = TC_HUNT_NEVER}};
    snprintf(o->name, sizeof o->name, "%s", name);
    return o;
}

void tc_hunt_count(struct tc_hunt_first *first, uint64_t index, double seconds)
{
    if (first->runs > 0 && first->index == index) /* counted already: the hunt was interrupted between the two writes */
        return;
    first->runs++;
    if (index < first->index) {
        first->index = index;
        first->seconds = seconds;
    }
}

void tc_hunt_slow_add(struct tc_hunt_result *r, const struct tc_hunt_slow *row)
{
    uint32_t at = 0;
    while (at < r->slow_count && r->slowest[at].round < row->round)
        at++;
    for (; at < r->slow_count && r->slowest[at].round == row->round && r->slowest[at].times >= row->times; at++)
        if (strcmp(r->slowest[at].action, row->action) == 0)
            return;
    if (r->slow_count == TC_HUNT_SLOW_MAX)
        return;
    for (uint32_t i = r->slow_count++; i > at; i--)
        r->slowest[i] = r->slowest[i - 1];
    r->slowest[at] = *row;
}

/* Appends the point, or replaces the last one while that is too close to the one before it. */
static void put_point(struct tc_hunt_result *r, struct tc_hunt_point point)
{
    struct tc_hunt_point *points = r->points;
    while (r->point_count > 0 && points[r->point_count - 1].seconds >= point.seconds)
        r->point_count--;
    if (r->point_count >= 2 &&
        points[r->point_count - 1].seconds - points[r->point_count - 2].seconds < point.seconds / TC_HUNT_POINTS_MAX)
        r->point_count--;
    if (r->point_count == TC_HUNT_POINTS_MAX) {
        r->point_count /= 2;
        for (size_t i = 0; i < r->point_count; i++)
            points[i] = points[2 * i + 1];
    }
    points[r->point_count++] = point;
}

void tc_hunt_add_point(struct tc_hunt_result *r, double seconds)
{
    put_point(r, (struct tc_hunt_point){seconds, tc_hunt_total(r).runs, r->states, r->group_count});
}

static void add_items(struct tc_reach_list *into, const struct tc_reach_list *from)
{
    for (uint32_t i = 0; i < from->count && i < TC_REACH_ITEMS_MAX; i++)
        tc_reach_add(into, from->items[i].name, from->items[i].runs);
}

void tc_hunt_add_reach(struct tc_hunt_result *r, const struct tc_reach *reach)
{
    add_items(&r->types, &reach->types);
    add_items(&r->rules, &reach->rules);
}

static int compare_first(const void *a, const void *b)
{
    const struct tc_hunt_group *x = a, *y = b;
    if (x->all.index != y->all.index)
        return x->all.index < y->all.index ? -1 : 1;
    const int oracle = strcmp(x->oracle, y->oracle), rule = strcmp(x->rule, y->rule);
    return oracle ? oracle : rule ? rule : strcmp(x->id, y->id);
}

void tc_hunt_sort(struct tc_hunt_result *r)
{
    if (r->group_count > 1)
        qsort(r->groups, r->group_count, sizeof *r->groups, compare_first);
}

int tc_hunt_parent(const char *out_dir, const char *name, char path[static 512], struct tc_error *err)
{
    char safe[TC_NAME_MAX];
    tc_out_safe_name(name, safe, sizeof safe);
    for (char *dot = strchr(safe, '.'); dot; dot = strchr(dot, '.')) /* as the directories of earlier hunts */
        *dot = '-';
    /* Scenarios of the library that are made for hunts have the prefix in their names already. */
    const char *prefix = strncmp(safe, "hunt-", 5) == 0 ? "" : "hunt-";
    return snprintf(path, 512, "%s/%s%s", out_dir, prefix, safe) < 512
               ? 0
               : tc_error_set(err, TC_EUSAGE, "%s: the path is too long", out_dir);
}

/* ---- merging ---- */

static const char *find_difference(const struct tc_hunt_result *a, const struct tc_hunt_result *b)
{
    if (strcmp(a->name, b->name) != 0 || strcmp(a->protocol, b->protocol) != 0)
        return "of another scenario";
    if (strcmp(a->bug, b->bug) != 0)
        return "with another seeded bug";
    if (a->world[0] && b->world[0] && strcmp(a->world, b->world) != 0)
        return "in another world";
    if (a->seed != b->seed)
        return "with another seed";
    if (a->shards != b->shards)
        return "of another number of shards";
    if (a->decisions_max != b->decisions_max)
        return "with another number of decisions";
    if (a->strategy_count != b->strategy_count)
        return "with other strategies";
    for (uint32_t i = 0; i < a->strategy_count; i++)
        if (strcmp(a->strategies[i].name, b->strategies[i].name) != 0)
            return "with other strategies";
    if (a->setting != b->setting)
        return "with other options, of another version, or with a scenario or attack that was changed";
    return NULL;
}

static void merge_first(struct tc_hunt_first *into, const struct tc_hunt_first *from)
{
    into->runs += from->runs;
    if (from->index < into->index) {
        into->index = from->index;
        into->seconds = from->seconds;
    }
}

static void merge_group(struct tc_hunt_result *into, const struct tc_hunt_group *from, const char *dir)
{
    struct tc_hunt_group *g = tc_hunt_group(into, from->id, from->oracle, from->rule);
    if (!g) {
        into->groups_lost += from->all.runs;
        return;
    }
    const struct tc_hunt_group was = *g;
    /* The shard with the earlier run describes the group, unless only the other has written an attack. */
    if (from->has_attack != was.has_attack ? from->has_attack : from->all.index < was.all.index) {
        *g = *from;
        if (from->dir[0] && snprintf(g->dir, sizeof g->dir, "%s/%s", dir, from->dir) >= (int)sizeof g->dir)
            g->dir[0] = 0;
        g->all = was.all;
        memcpy(g->by, was.by, sizeof g->by);
    }
    if (was.has_attack && from->has_attack) { /* each shard has counted its own runs */
        g->honest = was.honest + from->honest;
        g->honest_of = was.honest_of + from->honest_of;
    }
    g->mixes = was.mixes | from->mixes;
    merge_first(&g->all, &from->all);
    for (size_t i = 0; i < TC_HUNT_STRATEGIES_MAX; i++)
        merge_first(&g->by[i], &from->by[i]);
}

/* The shards ran side by side: their runs add up, and of their states, which overlap, the most are certain. */
static void merge_points(struct tc_hunt_result *into, const struct tc_hunt_result *from)
{
    struct tc_hunt_point own[TC_HUNT_POINTS_MAX], a = {0}, b = {0};
    const uint32_t count = into->point_count;
    memcpy(own, into->points, sizeof own);
    into->point_count = 0;
    for (uint32_t i = 0, k = 0; i < count || k < from->point_count;) {
        if (k == from->point_count || (i < count && own[i].seconds <= from->points[k].seconds))
            a = own[i++];
        else
            b = from->points[k++];
        struct tc_hunt_point sum = {a.seconds > b.seconds ? a.seconds : b.seconds, a.runs + b.runs,
                                    a.states > b.states ? a.states : b.states, 0};
        for (uint32_t g = 0; g < into->group_count; g++)
            sum.findings += into->groups[g].all.seconds <= sum.seconds;
        put_point(into, sum);
    }
}

/* The corpus of the first shard stands for all until their files are merged. */
static void merge_reach(struct tc_hunt_result *into, const struct tc_hunt_result *from)
{
    into->pairs = from->pairs > into->pairs ? from->pairs : into->pairs;
    into->pairs_of = from->pairs_of > into->pairs_of ? from->pairs_of : into->pairs_of;
    into->lives += from->lives;
    into->states = from->states > into->states ? from->states : into->states;
    into->failed_runs += from->failed_runs;
    if (!into->failure[0])
        memcpy(into->failure, from->failure, sizeof into->failure);
    if (!into->unconfirmed[0])
        memcpy(into->unconfirmed, from->unconfirmed, sizeof into->unconfirmed);
    add_items(&into->types, &from->types);
    add_items(&into->rules, &from->rules);
    merge_points(into, from);
}

/* Removes the option that selects a shard: the command repeats the whole hunt. */
static void leave_out_shard(char *command)
{
    static const char option[] = " --shard ";
    char *at = strstr(command, option);
    if (!at)
        return;
    const char *rest = at + strlen(option);
    rest += strcspn(rest, " ");
    memmove(at, rest, strlen(rest) + 1);
}

int tc_hunt_merge(struct tc_hunt_result *into, const struct tc_hunt_result *from, const char *dir, struct tc_error *err)
{
    if (into->shards_merged == 0) {
        *into = *from;
        into->group_count = into->oracle_count = into->slow_count = 0;
        into->types.count = into->rules.count = into->point_count = 0;
        into->groups_lost = into->failed_runs = 0;
        into->code.program_count = 0; /* the code that the shards reached overlaps */
        into->seconds = 0;
        into->complete = true;
        leave_out_shard(into->command);
        for (uint32_t i = 0; i < into->strategy_count; i++)
            into->strategies[i].sum = (struct tc_hunt_sum){0};
        memset(into->next, 0, sizeof into->next);
    }
    const char *why = find_difference(into, from);
    if (why)
        return tc_error_set(err, TC_EUSAGE, "%s: this is a hunt %s: only shards of one hunt can be merged", dir, why);
    if (from->shard < TC_HUNT_JOBS_MAX && into->next[from->shard]++ > 0)
        return tc_error_set(err, TC_EUSAGE, "%s: shard %u was given already", dir, from->shard);
    into->shards_merged++;
    into->complete &= from->complete;
    into->interrupted |= from->interrupted;
    into->seconds = from->seconds > into->seconds ? from->seconds : into->seconds;
    into->groups_lost += from->groups_lost;
    if (!into->error[0])
        memcpy(into->error, from->error, sizeof into->error);
    for (uint32_t i = 0; i < from->strategy_count; i++)
        tc_hunt_add_sum(&into->strategies[i].sum, &from->strategies[i].sum);
    for (uint32_t i = 0; i < from->group_count; i++)
        merge_group(into, &from->groups[i], dir);
    for (uint32_t i = 0; i < from->waived_count; i++)
        tc_hunt_add_waived(into, &from->waived[i]);
    for (uint32_t i = 0; i < from->oracle_count; i++) {
        struct tc_hunt_oracle *o = tc_hunt_oracle(into, from->oracles[i].name);
        if (o)
            merge_first(&o->seen, &from->oracles[i].seen);
    }
    for (uint32_t i = 0; i < from->slow_count; i++)
        tc_hunt_slow_add(into, &from->slowest[i]);
    merge_reach(into, from);
    tc_hunt_sort(into);
    return 0;
}
