/* Writes result.json of a hunt. Numbers that may exceed 2^53 (seeds, "never") are texts or null. */
#include "proxy/base/formats.h"
#include "reports/findings/found.h"
#include "reports/json.h"
#include "result.h"

#include <inttypes.h>
#include <stdio.h>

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
    if (g->id[0])
        tc_json_set(o, "id", tc_json_text(g->id));
    tc_json_set(o, "oracle", tc_json_text(g->oracle));
    if (g->property[0])
        tc_json_set(o, "property", tc_json_text(g->property));
    tc_json_set(o, "rule", tc_json_text(g->rule));
    tc_json_set(o, "has_rule", json_boolean(g->has_rule));
    tc_json_set(o, "strategy", tc_json_text(g->strategy));
    tc_json_set(o, "text", tc_json_text(g->text));
    tc_json_set(o, "because", tc_json_text(g->because));
    if (g->last_words[0])
        tc_json_set(o, "last_words", tc_json_text(g->last_words));
    tc_json_set(o, "preceded_by", tc_found_write_mixes(g->mixes));
    if (g->is_known)
        tc_json_set(o, "known", json_true());
    tc_json_set(o, "seed", make_hex(g->seed));
    tc_json_set(o, "all", first_json(&g->all));
    for (uint32_t i = 0; i < r->strategy_count; i++)
        tc_json_set(by, r->strategies[i].name, first_json(&g->by[i]));
    tc_json_set(o, "strategies", by);
    tc_json_set(o, "without_attack", json_boolean(g->is_unprovoked));
    tc_json_set(o, "stored", json_boolean(g->stored));
    tc_json_set(o, "cause", json_integer(g->cause));
    tc_json_set(o, "cause_text", tc_json_text(tc_hunt_cause_name(g->cause)));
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
    tc_violation_add_attribution(o, &attribution);
    tc_json_set(o, "attribution", tc_json_take_text(&attribution));
    return o;
}

static json_t *write_waived(const struct tc_hunt_waived *waived)
{
    json_t *o = json_object();
    tc_json_set(o, "id", tc_json_text(waived->id));
    tc_json_set(o, "oracle", tc_json_text(waived->oracle));
    tc_json_set(o, "property", tc_json_text(waived->property));
    tc_json_set(o, "rule", tc_json_text(waived->rule));
    tc_json_set(o, "cause", tc_json_text(waived->cause));
    tc_json_set(o, "text", tc_json_text(waived->text));
    tc_json_set(o, "first_run", tc_json_count(waived->index));
    return o;
}

static json_t *waived_json(const struct tc_hunt_result *r)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < r->waived_count; i++)
        json_array_append_new(list, write_waived(&r->waived[i]));
    return list;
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

json_t *tc_hunt_program_json(const struct tc_hunt_program *p)
{
    json_t *program = json_object();
    tc_json_set(program, "name", tc_json_text(p->name));
    tc_json_set(program, "unit", tc_json_text(p->unit));
    tc_json_set(program, "reached", p->problem[0] ? json_null() : tc_json_count(p->reached));
    tc_json_set(program, "total", p->problem[0] ? json_null() : tc_json_count(p->total));
    tc_json_set(program, "problem", tc_json_text(p->problem));
    tc_json_set(program, "data", tc_json_text(p->data));
    return program;
}

json_t *tc_hunt_code_json(const struct tc_hunt_code *code)
{
    json_t *o = json_object(), *programs = json_array();
    for (const struct tc_hunt_program *p = code->programs; p < code->programs + code->program_count; p++) {
        json_array_append_new(programs, tc_hunt_program_json(p));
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
    if (r->waived_count > 0)
        tc_json_set(o, "waived", waived_json(r));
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

json_t *tc_hunt_json(const struct tc_hunt_result *r)
{
    const struct tc_hunt_sum total = tc_hunt_total(r);
    json_t *o = json_object();
    tc_json_set(o, "hunt", json_integer(1));
    tc_json_set(o, "version", json_string(TC_VERSION));
    tc_json_set(o, "format", json_integer(tc_format_number(TC_FORMAT_HUNT)));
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
        tc_json_set(o, "code_coverage", tc_hunt_code_json(&r->code));
    return o;
}

int tc_hunt_write(const char *dir, const struct tc_hunt_result *result, struct tc_error *err)
{
    json_auto_t *json = tc_hunt_json(result);
    return tc_json_save(dir, "result.json", json, err);
}
