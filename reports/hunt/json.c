/* result.json of a hunt. Numbers that may exceed 2^53 (seeds, "never") are texts or null. */
#include "reports/json.h"
#include "hunt.h"
#include "reports/result_read.h"

#include "proxy/base/nodeset.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESULT_BYTES_MAX ((size_t)16 << 20)

/* ---- writing ---- */

static json_t *make_hex(uint64_t value)
{
    char text[24];
    snprintf(text, sizeof text, "0x%012" PRIx64, value);
    return json_string(text);
}

static json_t *first_json(const struct tc_hunt_first *f)
{
    json_t *o = json_object();
    tc_json_set(o, "runs", tc_json_count(f->runs));
    tc_json_set(o, "first_run", tc_json_time(f->index));
    tc_json_set(o, "first_seconds", json_real(f->seconds));
    return o;
}

static json_t *sum_json(const struct tc_hunt_sum *s)
{
    json_t *o = json_object();
    tc_json_set(o, "runs", tc_json_count(s->runs));
    tc_json_set(o, "violated", tc_json_count(s->violated));
    tc_json_set(o, "inconclusive", tc_json_count(s->inconclusive));
    tc_json_set(o, "expected", tc_json_count(s->expected));
    tc_json_set(o, "bitten", tc_json_count(s->effective));
    tc_json_set(o, "choices", tc_json_count(s->choices));
    tc_json_set(o, "decided", tc_json_count(s->decided));
    tc_json_set(o, "busy_ns", tc_json_count(s->busy_ns));
    return o;
}

static json_t *group_json(const struct tc_hunt_result *r, const struct tc_hunt_group *g)
{
    json_t *o = json_object(), *by = json_object();
    struct tc_buf attribution = {0};
    tc_json_set(o, "oracle", tc_json_text(g->oracle));
    tc_json_set(o, "rule", tc_json_text(g->rule));
    tc_json_set(o, "has_rule", json_boolean(g->has_rule));
    tc_json_set(o, "strategy", tc_json_text(g->strategy));
    tc_json_set(o, "text", tc_json_text(g->text));
    tc_json_set(o, "because", tc_json_text(g->because));
    tc_json_set(o, "seed", make_hex(g->seed));
    tc_json_set(o, "all", first_json(&g->all));
    for (uint32_t i = 0; i < r->strategy_count; i++)
        tc_json_set(by, r->strategies[i].name, first_json(&g->by[i]));
    tc_json_set(o, "strategies", by);
    tc_json_set(o, "without_attack", json_boolean(g->is_unprovoked));
    tc_json_set(o, "stored", json_boolean(g->stored));
    tc_json_set(o, "cause", json_integer(g->cause));
    tc_json_set(o, "cause_text", tc_json_text(tc_hunt_cause_name(g->cause)));
    tc_hunt_add_attribution(g, &attribution);
    tc_json_set(o, "attribution", tc_json_text(tc_buf_get(&attribution)));
    tc_buf_free(&attribution);
    tc_json_set(o, "traitors", tc_json_nodes(&g->traitors));
    tc_json_set(o, "confirmed", json_pack("[ii]", g->confirmed, g->confirmed_of));
    tc_json_set(o, "neighbours", json_pack("[ii]", g->neighbours, g->neighbours_of));
    tc_json_set(o, "honest", json_pack("[ii]", g->honest, g->honest_of));
    tc_json_set(o, "decisions", json_integer(g->choices));
    tc_json_set(o, "shrunk", json_integer(g->kept));
    tc_json_set(o, "shrunk_run", tc_json_count(g->shrunk_in));
    if (g->seeded_by != g->shrunk_in && g->faults[0])
        tc_json_set(o, "seeded_by_run", tc_json_count(g->seeded_by));
    tc_json_set(o, "shrunk_alone", json_boolean(g->alone));
    tc_json_set(o, "shrink_runs", json_integer(g->tried));
    tc_json_set(o, "minimal", json_boolean(g->minimal));
    tc_json_set(o, "first_bad", tc_json_text(g->first_bad));
    tc_json_set(o, "dir", tc_json_text(g->dir));
    tc_json_set(o, "has_attack", json_boolean(g->has_attack));
    tc_json_set(o, "faults", tc_json_text(g->faults));
    tc_json_set(o, "attack_command", tc_json_text(g->attack_command));
    tc_json_set(o, "live", json_pack("[ii]", g->live, g->live_of));
    tc_json_set(o, "live_why", tc_json_text(g->live_why));
    tc_json_set(o, "others", json_pack("[ii]", g->others, g->others_of));
    return o;
}

static json_t *slowest_json(const struct tc_hunt_result *r)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < r->slow_count; i++) {
        json_t *o = json_object();
        tc_json_set(o, "round", json_integer(r->slowest[i].round));
        tc_json_set(o, "action", tc_json_text(r->slowest[i].action));
        tc_json_set(o, "times", json_real(r->slowest[i].times));
        json_array_append_new(list, o);
    }
    return list;
}

static json_t *items_json(const struct tc_reach_list *items)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < items->count; i++) {
        json_t *o = json_object();
        tc_json_set(o, "name", tc_json_text(items->items[i].name));
        tc_json_set(o, "runs", tc_json_count(items->items[i].runs));
        json_array_append_new(list, o);
    }
    return list;
}

static void add_coverage(json_t *o, const struct tc_hunt_result *r)
{
    json_t *points = json_array();
    for (uint32_t i = 0; i < r->point_count; i++) {
        json_t *point = json_object();
        tc_json_set(point, "seconds", json_real(r->points[i].seconds));
        tc_json_set(point, "runs", tc_json_count(r->points[i].runs));
        tc_json_set(point, "states", tc_json_count(r->points[i].states));
        tc_json_set(point, "findings", tc_json_count(r->points[i].findings));
        json_array_append_new(points, point);
    }
    tc_json_set(o, "lives", r->lives ? tc_json_count(r->lives) : json_null());
    tc_json_set(o, "pairs", r->pairs_of ? tc_json_count(r->pairs) : json_null());
    tc_json_set(o, "pairs_of", r->pairs_of ? tc_json_count(r->pairs_of) : json_null());
    tc_json_set(o, "states", r->states ? tc_json_count(r->states) : json_null());
    tc_json_set(o, "corpus", tc_json_text(r->corpus));
    tc_json_set(o, "corpus_size", tc_json_count(r->corpus_size));
    tc_json_set(o, "types", items_json(&r->types));
    tc_json_set(o, "rules", items_json(&r->rules));
    tc_json_set(o, "over_time", points);
}

static json_t *code_json(const struct tc_hunt_code *code)
{
    json_t *o = json_object(), *programs = json_array();
    for (const struct tc_hunt_program *p = code->programs; p < code->programs + code->program_count; p++) {
        json_t *program = json_object();
        tc_json_set(program, "name", tc_json_text(p->name));
        tc_json_set(program, "unit", tc_json_text(p->unit));
        tc_json_set(program, "reached", p->problem[0] ? json_null() : tc_json_count(p->reached));
        tc_json_set(program, "total", p->problem[0] ? json_null() : tc_json_count(p->total));
        tc_json_set(program, "problem", tc_json_text(p->problem));
        tc_json_set(program, "data", tc_json_text(p->data));
        json_array_append_new(programs, program);
    }
    tc_json_set(o, "programs", programs);
    tc_json_set(o, "processes", tc_json_count(code->starts));
    tc_json_set(o, "processes_without_data", tc_json_count(code->unread));
    tc_json_set(o, "since_resume", json_boolean(code->is_partial));
    tc_json_set(o, "list", tc_json_text(code->has_list ? TC_HUNT_UNREACHED : ""));
    return o;
}

static void add_lists(json_t *o, const struct tc_hunt_result *r)
{
    json_t *strategies = json_array(), *groups = json_array(), *oracles = json_array(), *next = json_array();
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        json_t *s = sum_json(&r->strategies[i].sum);
        tc_json_set(s, "name", tc_json_text(r->strategies[i].name));
        tc_json_set(s, "cannot", tc_json_text(r->strategies[i].cannot));
        tc_json_set(s, "lacks", tc_json_text(r->strategies[i].lacks));
        json_array_append_new(strategies, s);
    }
    for (uint32_t i = 0; i < r->group_count; i++)
        json_array_append_new(groups, group_json(r, &r->groups[i]));
    for (uint32_t i = 0; i < r->oracle_count; i++) {
        json_t *s = first_json(&r->oracles[i].seen);
        tc_json_set(s, "name", tc_json_text(r->oracles[i].name));
        json_array_append_new(oracles, s);
    }
    for (uint32_t i = 0; r->shards_merged == 0 && i < r->jobs; i++)
        json_array_append_new(next, tc_json_count(r->next[i]));
    tc_json_set(o, "strategies", strategies);
    tc_json_set(o, "violations", groups);
    tc_json_set(o, "oracles", oracles);
    tc_json_set(o, "slowest", slowest_json(r));
    tc_json_set(o, "next", next);
    if (r->ahead_count == 0)
        return;
    json_t *ahead = json_array();
    for (uint32_t i = 0; i < r->ahead_count; i++)
        json_array_append_new(ahead, tc_json_count(r->ahead[i]));
    tc_json_set(o, "ahead", ahead);
}

static json_t *result_json(const struct tc_hunt_result *r)
{
    const struct tc_hunt_sum total = tc_hunt_total(r);
    json_t *o = json_object();
    tc_json_set(o, "hunt", json_integer(1));
    tc_json_set(o, "version", json_string(TC_VERSION));
    tc_json_set(o, "name", tc_json_text(r->name));
    tc_json_set(o, "scenario", tc_json_text(r->scenario));
    tc_json_set(o, "protocol", tc_json_text(r->protocol));
    tc_json_set(o, "world", tc_json_text(r->world));
    tc_json_set(o, "cluster", tc_json_text(r->cluster));
    if (r->name_count > 0)
        tc_json_set(o, TC_NAMES_KEY, tc_hunt_names(r));
    tc_json_set(o, "bug", tc_json_text(r->bug));
    tc_json_set(o, "command", tc_json_text(r->command));
    tc_json_set(o, "seed", make_hex(r->seed));
    tc_json_set(o, "setting", make_hex(r->setting));
    tc_json_set(o, "runs_asked", tc_json_count(r->runs_asked));
    tc_json_set(o, "budget_ns", tc_json_count(r->budget_ns));
    tc_json_set(o, "decisions_max", tc_json_count(r->decisions_max));
    tc_json_set(o, "shard", json_integer(r->shard));
    tc_json_set(o, "shards", json_integer(r->shards));
    tc_json_set(o, "shards_merged", json_integer(r->shards_merged));
    tc_json_set(o, "jobs", json_integer(r->jobs));
    tc_json_set(o, "seconds", json_real(r->seconds));
    tc_json_set(o, "complete", json_boolean(r->complete));
    tc_json_set(o, "interrupted", json_boolean(r->interrupted));
    tc_json_set(o, "exit", json_integer(tc_hunt_exit_code(r)));
    tc_json_set(o, "why", tc_json_text(tc_hunt_exit_code(r) == 3 ? tc_hunt_why(r) : ""));
    tc_json_set(o, "error", tc_json_text(r->error));
    tc_json_set(o, "total", sum_json(&total));
    add_lists(o, r);
    tc_json_set(o, "violations_lost", tc_json_count(r->groups_lost));
    tc_json_set(o, "failed_runs", tc_json_count(r->failed_runs));
    tc_json_set(o, "failure", tc_json_text(r->failure));
    if (r->unconfirmed[0])
        tc_json_set(o, "unconfirmed", tc_json_text(r->unconfirmed));
    add_coverage(o, r);
    if (r->code.program_count > 0)
        tc_json_set(o, "code_coverage", code_json(&r->code));
    return o;
}

int tc_hunt_write(const char *dir, const struct tc_hunt_result *result, struct tc_error *err)
{
    json_t *json = result_json(result);
    const int status = tc_json_save(dir, "result.json", json, err);
    json_decref(json);
    return status;
}

/* ---- reading ---- */

static void copy_member(const json_t *o, const char *name, char *out, size_t size)
{
    snprintf(out, size, "%s", tc_json_string(o, name));
}

static uint64_t read_count_member(const json_t *o, const char *name)
{
    const int64_t value = tc_json_integer(o, name);
    return value > 0 ? (uint64_t)value : 0;
}

static uint64_t read_hex_member(const json_t *o, const char *name)
{
    return strtoull(tc_json_string(o, name), NULL, 16);
}

static struct tc_hunt_first read_first(const json_t *o)
{
    return (struct tc_hunt_first){read_count_member(o, "runs"), tc_json_ns(o, "first_run"),
                                  tc_json_number(o, "first_seconds")};
}

static void read_sum(const json_t *o, struct tc_hunt_sum *s)
{
    *s = (struct tc_hunt_sum){.runs = read_count_member(o, "runs"),
                              .violated = read_count_member(o, "violated"),
                              .inconclusive = read_count_member(o, "inconclusive"),
                              .expected = read_count_member(o, "expected"),
                              .effective = read_count_member(o, "bitten"),
                              .choices = read_count_member(o, "choices"),
                              .decided = read_count_member(o, "decided"),
                              .busy_ns = read_count_member(o, "busy_ns")};
}

static void read_pair(const json_t *o, const char *name, uint32_t *k, uint32_t *n)
{
    const json_t *pair = json_object_get(o, name);
    *k = (uint32_t)json_integer_value(json_array_get(pair, 0));
    *n = (uint32_t)json_integer_value(json_array_get(pair, 1));
}

/* Older versions did not store it. All else that they called a rule came from a crash, a halt or a restart. */
static bool read_has_rule(const json_t *o, const struct tc_hunt_group *g)
{
    if (json_object_get(o, "has_rule"))
        return tc_json_true(o, "has_rule");
    return g->rule[0] && strcmp(g->oracle, "crashes") != 0 && strcmp(g->oracle, "bounded-recovery") != 0 &&
           strcmp(g->rule, "after-restart") != 0;
}

static void read_group(const json_t *o, struct tc_hunt_result *r, struct tc_hunt_group *g)
{
    const json_t *by = json_object_get(o, "strategies"), *node;
    size_t i;
    g->all = read_first(json_object_get(o, "all"));
    for (uint32_t s = 0; s < TC_HUNT_STRATEGIES_MAX; s++)
        g->by[s] = read_first(s < r->strategy_count ? json_object_get(by, r->strategies[s].name) : NULL);
    copy_member(o, "strategy", g->strategy, sizeof g->strategy);
    copy_member(o, "text", g->text, sizeof g->text);
    copy_member(o, "because", g->because, sizeof g->because);
    copy_member(o, "first_bad", g->first_bad, sizeof g->first_bad);
    copy_member(o, "dir", g->dir, sizeof g->dir);
    g->has_rule = read_has_rule(o, g);
    g->seed = read_hex_member(o, "seed");
    g->is_unprovoked = tc_json_true(o, "without_attack");
    g->provoked_in = g->is_unprovoked ? TC_HUNT_NEVER : g->all.index;
    g->stored = tc_json_true(o, "stored");
    g->minimal = tc_json_true(o, "minimal");
    const uint64_t cause = read_count_member(o, "cause");
    g->cause = cause <= TC_HUNT_OUTSIDE ? (enum tc_hunt_cause)cause : TC_HUNT_UNKNOWN;
    json_array_foreach(json_object_get(o, "traitors"), i, node)
    {
        tc_nodeset_add(&g->traitors, (uint32_t)json_integer_value(node));
    }
    read_pair(o, "confirmed", &g->confirmed, &g->confirmed_of);
    read_pair(o, "neighbours", &g->neighbours, &g->neighbours_of);
    read_pair(o, "honest", &g->honest, &g->honest_of);
    g->choices = (uint32_t)read_count_member(o, "decisions");
    g->kept = (uint32_t)read_count_member(o, "shrunk");
    g->tried = (uint32_t)read_count_member(o, "shrink_runs");
    g->shrunk_in = json_object_get(o, "shrunk_run") ? read_count_member(o, "shrunk_run") : g->all.index;
    g->seeded_by = json_object_get(o, "seeded_by_run") ? read_count_member(o, "seeded_by_run") : g->shrunk_in;
    g->alone = json_is_true(json_object_get(o, "shrunk_alone"));
    g->has_attack = tc_json_true(o, "has_attack");
    copy_member(o, "faults", g->faults, sizeof g->faults);
    copy_member(o, "attack_command", g->attack_command, sizeof g->attack_command);
    copy_member(o, "live_why", g->live_why, sizeof g->live_why);
    read_pair(o, "live", &g->live, &g->live_of);
    read_pair(o, "others", &g->others, &g->others_of);
}

static void read_items(const json_t *list, struct tc_reach_list *out)
{
    const json_t *item;
    size_t i;
    json_array_foreach(list, i, item)
    {
        tc_reach_add(out, tc_json_string(item, "name"), read_count_member(item, "runs"));
    }
}

static void read_coverage(const json_t *o, struct tc_hunt_result *r)
{
    const json_t *item;
    size_t i;
    r->lives = read_count_member(o, "lives");
    r->pairs = read_count_member(o, "pairs");
    r->pairs_of = read_count_member(o, "pairs_of");
    r->states = read_count_member(o, "states");
    r->corpus_size = read_count_member(o, "corpus_size");
    copy_member(o, "corpus", r->corpus, sizeof r->corpus);
    read_items(json_object_get(o, "types"), &r->types);
    read_items(json_object_get(o, "rules"), &r->rules);
    json_array_foreach(json_object_get(o, "over_time"), i, item)
    {
        const double seconds = tc_json_number(item, "seconds");
        if (r->point_count < TC_HUNT_POINTS_MAX &&
            seconds >= (r->point_count ? r->points[r->point_count - 1].seconds : 0))
            r->points[r->point_count++] =
                (struct tc_hunt_point){seconds, read_count_member(item, "runs"), read_count_member(item, "states"),
                                       (uint32_t)read_count_member(item, "findings")};
    }
}

static void read_code(const json_t *o, struct tc_hunt_code *code)
{
    const json_t *programs = json_object_get(o, "programs");
    while (code->program_count < json_array_size(programs) && code->program_count < TC_HUNT_PROGRAMS_MAX) {
        const json_t *item = json_array_get(programs, code->program_count);
        struct tc_hunt_program *p = &code->programs[code->program_count++];
        copy_member(item, "name", p->name, sizeof p->name);
        copy_member(item, "unit", p->unit, sizeof p->unit);
        copy_member(item, "problem", p->problem, sizeof p->problem);
        copy_member(item, "data", p->data, sizeof p->data);
        p->reached = read_count_member(item, "reached");
        p->total = read_count_member(item, "total");
    }
    code->starts = read_count_member(o, "processes");
    code->unread = read_count_member(o, "processes_without_data");
    code->is_partial = tc_json_true(o, "since_resume");
    code->has_list = tc_json_string(o, "list")[0] != '\0';
}

static void read_lists(const json_t *o, struct tc_hunt_result *r)
{
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(o, "strategies"), i, item)
    {
        if (i == TC_HUNT_STRATEGIES_MAX)
            break;
        copy_member(item, "name", r->strategies[i].name, sizeof r->strategies[i].name);
        copy_member(item, "cannot", r->strategies[i].cannot, sizeof r->strategies[i].cannot);
        copy_member(item, "lacks", r->strategies[i].lacks, sizeof r->strategies[i].lacks);
        read_sum(item, &r->strategies[i].sum);
        r->strategy_count++;
    }
    json_array_foreach(json_object_get(o, "violations"), i, item)
    {
        struct tc_hunt_group *g = tc_hunt_group(r, tc_json_string(item, "oracle"), tc_json_string(item, "rule"));
        if (g)
            read_group(item, r, g);
    }
    json_array_foreach(json_object_get(o, "oracles"), i, item)
    {
        struct tc_hunt_oracle *oracle = tc_hunt_oracle(r, tc_json_string(item, "name"));
        if (oracle)
            oracle->seen = read_first(item);
    }
    json_array_foreach(json_object_get(o, "slowest"), i, item)
    {
        struct tc_hunt_slow row = {.round = (uint32_t)read_count_member(item, "round"),
                                   .times = tc_json_number(item, "times")};
        copy_member(item, "action", row.action, sizeof row.action);
        tc_hunt_slow_add(r, &row);
    }
    json_array_foreach(json_object_get(o, "next"), i, item)
    {
        if (i < TC_HUNT_JOBS_MAX && json_integer_value(item) >= 0)
            r->next[i] = (uint64_t)json_integer_value(item);
    }
    json_array_foreach(json_object_get(o, "ahead"), i, item)
    {
        if (r->ahead_count < TC_HUNT_AHEAD_MAX && json_integer_value(item) > 0)
            r->ahead[r->ahead_count++] = (uint64_t)json_integer_value(item);
    }
}

static void read_hunt(const json_t *o, struct tc_hunt_result *r)
{
    memset(r, 0, sizeof *r);
    copy_member(o, "name", r->name, sizeof r->name);
    copy_member(o, "scenario", r->scenario, sizeof r->scenario);
    copy_member(o, "protocol", r->protocol, sizeof r->protocol);
    copy_member(o, "bug", r->bug, sizeof r->bug);
    copy_member(o, "command", r->command, sizeof r->command);
    copy_member(o, "error", r->error, sizeof r->error);
    r->seed = read_hex_member(o, "seed");
    r->setting = read_hex_member(o, "setting");
    r->runs_asked = read_count_member(o, "runs_asked");
    r->budget_ns = read_count_member(o, "budget_ns");
    r->decisions_max = read_count_member(o, "decisions_max");
    r->shard = (uint32_t)read_count_member(o, "shard");
    r->shards = (uint32_t)read_count_member(o, "shards");
    r->shards_merged = (uint32_t)read_count_member(o, "shards_merged");
    r->jobs = (uint32_t)read_count_member(o, "jobs");
    r->seconds = tc_json_number(o, "seconds");
    r->complete = tc_json_true(o, "complete");
    r->interrupted = tc_json_true(o, "interrupted");
    r->groups_lost = read_count_member(o, "violations_lost");
    copy_member(o, "world", r->world, sizeof r->world);
    copy_member(o, "cluster", r->cluster, sizeof r->cluster);
    tc_hunt_set_names(r, tc_names_of(o));
    copy_member(o, "failure", r->failure, sizeof r->failure);
    copy_member(o, "unconfirmed", r->unconfirmed, sizeof r->unconfirmed);
    r->failed_runs = read_count_member(o, "failed_runs");
    read_lists(o, r);
    read_coverage(o, r);
    read_code(json_object_get(o, "code_coverage"), &r->code);
}

bool tc_hunt_is(const char *dir)
{
    struct tc_error err = {0};
    json_t *json = tc_json_load(dir, "result.json", RESULT_BYTES_MAX, &err);
    const bool is = tc_json_has(json, "hunt");
    json_decref(json);
    return is;
}

static bool has_long_faults(const json_t *groups)
{
    for (size_t i = 0; i < json_array_size(groups); i++)
        if (strlen(tc_json_string(json_array_get(groups, i), "faults")) >= TC_HUNT_FAULTS_SIZE)
            return true;
    return false;
}

int tc_hunt_read(const char *dir, struct tc_hunt_result *out, struct tc_error *err)
{
    json_t *json = tc_result_read(dir, err);
    if (!json)
        return err->code;
    int status = 0;
    read_hunt(json, out);
    if (!tc_json_has(json, "hunt"))
        status = tc_error_set(err, TC_EMALFORMED, "%s/result.json: expected the result of a hunt (\"hunt\")", dir);
    else if (has_long_faults(json_object_get(json, "violations")))
        status = tc_error_set(err, TC_EMALFORMED, "%s/result.json: expected \"faults\" of less than %d bytes", dir,
                              TC_HUNT_FAULTS_SIZE);
    else if (out->jobs < 1 || out->jobs > TC_HUNT_JOBS_MAX || out->shards < 1 || out->shard >= out->shards ||
             out->strategy_count < 1)
        status = tc_error_set(err, TC_EMALFORMED,
                              "%s/result.json: expected \"jobs\", \"shard\", \"shards\" and "
                              "\"strategies\" of a hunt",
                              dir);
    json_decref(json);
    return status;
}
