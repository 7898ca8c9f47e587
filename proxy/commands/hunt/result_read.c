/* Reads result.json of a hunt, also that of an older release. */
#include "reports/result_read.h"
#include "reports/findings/found.h"
#include "reports/json.h"
#include "result.h"

#include "proxy/base/nodeset.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESULT_BYTES_MAX ((size_t)16 << 20)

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
    copy_member(o, "last_words", g->last_words, sizeof g->last_words);
    copy_member(o, "property", g->property, sizeof g->property);
    g->mixes = tc_found_read_mixes(o);
    g->is_known = tc_json_true(o, "known");
    g->has_rule = tc_json_true(o, "has_rule");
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

static void read_waived(const json_t *o, struct tc_hunt_result *r)
{
    struct tc_hunt_waived waived = {.index = read_count_member(o, "first_run")};
    copy_member(o, "id", waived.id, sizeof waived.id);
    copy_member(o, "oracle", waived.oracle, sizeof waived.oracle);
    copy_member(o, "property", waived.property, sizeof waived.property);
    copy_member(o, "rule", waived.rule, sizeof waived.rule);
    copy_member(o, "cause", waived.cause, sizeof waived.cause);
    copy_member(o, "text", waived.text, sizeof waived.text);
    tc_hunt_add_waived(r, &waived);
}

static void read_items(const json_t *list, struct tc_reach_list *out)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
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
        struct tc_hunt_group *g =
            tc_hunt_group(r, tc_json_string(item, "id"), tc_json_string(item, "oracle"), tc_json_string(item, "rule"));
        if (g)
            read_group(item, r, g);
    }
    json_array_foreach(json_object_get(o, "waived"), i, item)
    {
        read_waived(item, r);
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
    json_auto_t *json = tc_json_load(dir, "result.json", RESULT_BYTES_MAX, &err);
    return tc_json_has(json, "hunt");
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
    json_auto_t *json = tc_result_read(dir, err);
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
    return status;
}
