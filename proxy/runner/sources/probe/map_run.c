/* The runs of the map, in their worker: writes each plan as an attack, and reads the tables that it reports. */
#include "map.h"

#include "proxy/base/characters.h"
#include "proxy/base/random.h"
#include "proxy/base/shell.h"
#include "reports/out.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define TRIES     3    /* runs in a row that bring nothing new, until a job or the attack of a finding is given up */
#define RUNS_MAX  9000 /* of a batch */
#define CELLS_MAX 2000 /* of the jobs in one plan, unless it has one job. A script has at most a mebibyte */

struct asking {
    const struct tc_job *job;
    const json_t *map; /* of the spec */
    const char *key, *scene;
    struct tc_map_type type; /* unless the batch asks a scene */
    json_t *reports;         /* by type, and then by key */
    json_t *outcome;
    char run[TC_NAME_MAX]; /* the name of the latest run */
    bool has_news;         /* that run has reported an answer or a memory, or completed a job */
};

/* ---- the plan ---- */

static void add_lua_value(json_t *value, int indent, struct tc_buf *out)
{
    if (json_is_string(value)) {
        tc_buf_lua(out, json_string_value(value));
    } else if (json_is_number(value)) {
        tc_buf_format(out, "%.17g", json_number_value(value));
    } else if (!json_is_array(value) && !json_is_object(value)) {
        tc_buf_add(out, json_is_true(value) ? "true" : "false");
    } else {
        void *at = json_object_iter(value);
        tc_buf_add(out, "{\n");
        for (size_t i = 0; at || i < json_array_size(value); i++, at = json_object_iter_next(value, at)) {
            tc_buf_format(out, "%*s%s", indent + 2, "", at ? "[" : "");
            if (at) {
                tc_buf_lua(out, json_object_iter_key(at));
                tc_buf_add(out, "] = ");
            }
            add_lua_value(at ? json_object_iter_value(at) : json_array_get(value, i), indent + 2, out);
            tc_buf_add(out, ",\n");
        }
        tc_buf_format(out, "%*s}", indent, "");
    }
}

/* Writes the attack `name`, which begins with a folder, and releases the plan. Returns the words of its run with the
 * seed of this number, or NULL after an error, which ends the probe. */
static json_t *write_plan(const struct asking *a, const char *name, json_t *plan, uint64_t seed_number)
{
    TC_AUTO(tc_buf) text = {0};
    struct tc_error err = {0};
    char path[TC_SUBPATH_MAX], traitors[32];
    tc_buf_add(&text, "-- Stalls a cluster in a scene, and gives one replica variants of a message.\n"
                      "return probe.use \"reactions\" ");
    add_lua_value(plan, 0, &text);
    tc_buf_add(&text, "\n");
    json_decref(plan);
    snprintf(path, sizeof path, "%s/%.*s", a->job->dir, (int)strcspn(name, "/"), name);
    if (tc_files_make_path(path, &err) < 0 || tc_out_file(a->job->dir, name, &text, &err) < 0) {
        tc_probe_end_early(a->outcome, tc_error_exit(err.code), err.text);
        return NULL;
    }
    snprintf(path, sizeof path, "%s/%s", a->job->dir, name);
    snprintf(traitors, sizeof traitors, "traitors=%u", (unsigned)tc_json_integer(a->map, "n"));
    json_t *words = tc_probe_make_words(a->job->spec, TC_PROBE_RUN_MAP, path);
    const char *program = tc_json_string(a->map, tc_json_true(a->job->tests, "is_base") ? "against" : "program");
    if (*program)
        tc_argv_add(words, "--program", program);
    tc_argv_add_seed(words, strtoull(tc_json_string(a->job->spec, "seed"), NULL, 0) + (seed_number << 16));
    tc_argv_add(words, "--set", traitors);
    /* No replica is correct, to show these claims. The result lists a traitor's crash only as a waived one. */
    tc_argv_add(words, "--waive", "safety,progress,replicas,clients,crashes");
    return words;
}

/* A file name that tells the cell, and stays the same from one command to the next. */
static void name_attack(const json_t *item, char name[static TC_PATH_MAX])
{
    TC_AUTO(tc_buf) whole = {0};
    uint8_t hash[crypto_hash_sha256_BYTES];
    char safe[TC_NAME_MAX];
    tc_buf_format(&whole, "%s-%s-%s-%s", tc_json_string(item, "scene"), tc_json_string(item, "type"),
                  tc_json_string(item, "field"), tc_json_string(item, "variant"));
    crypto_hash_sha256(hash, (const uint8_t *)tc_buf_get(&whole), whole.len);
    tc_out_safe_name(tc_buf_get(&whole), safe, sizeof safe);
    snprintf(name, TC_PATH_MAX, "attacks/%s-%s.lua", safe, tc_hex_write((char[9]){0}, hash, 4));
}

/* As write_plan, for the attack that repeats a cell or a finding. Sets the item's `attack` and `attack_command`. The
 * seed depends only on the try, so the command that asks one cell makes the same runs again. */
static json_t *write_attack(const struct asking *a, json_t *item, uint32_t try)
{
    char name[TC_PATH_MAX], line[TC_SHELL_LINE_MAX];
    name_attack(item, name);
    json_t *plan = json_pack("{s:s, s:b, s:[o]}", "scene", a->scene, "repeats", 1, "jobs", tc_map_plan_cell(item));
    json_t *words = write_plan(a, name, plan, try);
    tc_argv_write(words, line, sizeof line);
    tc_json_set(item, "attack", tc_json_text(name));
    tc_json_set(item, "attack_command", tc_json_text(line));
    return words;
}

/* ---- one run ---- */

/* A run ends with the stall in which a replica has crashed, so its first crash is that of the cell. */
static void read_cells(struct asking *a, const json_t *result, json_t *job, const json_t *table)
{
    const json_t *crash = tc_json_find(json_object_get(result, "causes"), "oracle", "crashes");

    if (!tc_json_has(job, "answers"))
        tc_json_set(job, "answers", json_object());
    TC_JSON_EACH (cell, json_object_get(table, "cells")) {
        const char *key = tc_json_string(cell, "key");
        if (tc_json_is(cell, "answer", "crashes")) {
            json_object_set(cell, "id", json_object_get(crash, "id"));
            json_object_set(cell, "last_words", json_object_get(crash, "last_words"));
        }
        json_object_set(json_object_get(a->reports, tc_json_string(job, "type")), key, cell);
        json_object_set(json_object_get(job, "answers"), key, json_object_get(cell, "answer"));
    }
    json_object_set(job, "memory", json_object_get(table, "memory"));
}

/* Removes the jobs that are complete. Returns whether the attack came to its end. */
static bool read_tables(struct asking *a, const json_t *result, json_t *jobs)
{
    char dir[TC_SUBPATH_MAX];
    bool has_finished = false;
    snprintf(dir, sizeof dir, "%s/%s", a->job->dir, a->run);
    json_auto_t *notes = tc_probe_read_notes(dir);
    TC_JSON_EACH (note, notes) {
        const json_t *table = json_object_get(note, "table");
        if (tc_json_is(note, "name", "map.scene")) {
            json_object_set(a->outcome, "text", json_object_get(table, "text"));
            json_object_update(json_object_get(a->outcome, "types"), json_object_get(table, "types"));
            has_finished = true;
        }
        TC_JSON_EACH (job, tc_has_prefix(tc_json_string(note, "name"), "map.") ? jobs : NULL) {
            if (!json_equal(json_object_get(table, "type"), json_object_get(job, "type")))
                continue;
            read_cells(a, result, job, table);
            a->has_news = true;
            if (tc_json_is(note, "name", "map.done"))
                json_array_remove(jobs, job_at);
        }
    }
    return has_finished;
}

/* All names have one length, so that the nodes get the same arguments in each run. */
void tc_map_name_run(const char *key, const json_t *outcome, char name[static TC_NAME_MAX])
{
    snprintf(name, TC_NAME_MAX, "runs/m%09llx-%04u", (unsigned long long)(tc_random_mix_text(0, key) >> 28),
             (unsigned)tc_json_integer(outcome, "runs") + 1);
}

/* Takes over the words, and adds what the run reports to its jobs. A run that breaks off ends the probe, and is kept.
 * False: the batch cannot go on. */
static bool run_jobs(struct asking *a, json_t *words, json_t *jobs)
{
    if (!words)
        return false;
    tc_map_name_run(a->key, a->outcome, a->run);
    a->has_news = false;
    const struct tc_job_run run = tc_probe_run(a->job, words, a->run, a->outcome);
    if (!read_tables(a, run.result, jobs) && (!a->has_news || run.error[0]))
        tc_probe_fail_run(a->job, &run, a->run, a->outcome);
    json_decref(run.result);
    if (tc_job_is_stopped())
        tc_probe_end_run(a->job, a->run, false);
    return !tc_job_is_stopped() && !tc_json_has(a->outcome, "ended");
}

/* Runs the attack of one cell. The next try goes on with what this one has learned, unless that has led to an answer.
 */
static bool run_attack(struct asking *a, json_t *item, uint32_t try)
{
    json_auto_t *jobs = json_pack("[O]", item);
    json_object_clear(a->type.reports);
    const bool can_go_on = run_jobs(a, write_attack(a, item, try), jobs);
    if (tc_map_get(a->type.reports, item))
        json_object_del(item, "memory");
    return can_go_on;
}

/* ---- stages ---- */

static json_t *make_plan(const struct asking *a, const json_t *jobs)
{
    const bool updates = tc_json_true(a->map, "updates");
    json_t *chosen = json_array();
    size_t cells = 0;
    TC_JSON_EACH (job, jobs) {
        tc_json_set(job, "is_thorough", json_boolean(updates || a->type.stage != TC_MAP_FIRST));
        cells += json_object_size(json_object_get(job, "expected"));
        if (job_at == 0 || cells <= CELLS_MAX)
            json_array_append(chosen, job);
    }
    return json_pack("{s:s, s:b, s:b, s:o}", "scene", a->scene, "updates", updates || a->type.allows_fixes, "rewrites",
                     updates, "jobs", chosen);
}

/* Makes runs until each job is complete or given up. Without jobs, it makes a survey. */
static bool do_jobs(struct asking *a, json_t *jobs)
{
    char name[TC_NAME_MAX + sizeof ".lua"], path[TC_SUBPATH_MAX];
    uint32_t idle = 0;
    do {
        const int64_t runs = tc_json_integer(a->job->tests, "earlier_runs") + tc_json_integer(a->outcome, "runs");
        tc_map_name_run(a->key, a->outcome, a->run);
        snprintf(name, sizeof name, "%s.lua", a->run);
        snprintf(path, sizeof path, "%s/%s", a->job->dir, name);
        const bool can_go_on = run_jobs(a, write_plan(a, name, make_plan(a, jobs), (uint64_t)runs + 1), jobs);
        if (!tc_json_true(a->job->spec, "keeps_runs") && !tc_json_has(a->outcome, "ended"))
            (void)tc_files_remove(path, NULL);
        if (!can_go_on)
            return false;
        tc_probe_end_run(a->job, a->run, false);
        idle = a->has_news ? 0 : idle + 1;
        if (idle == TRIES || runs >= RUNS_MAX) {
            json_array_remove(jobs, 0);
            idle = 0;
        }
    } while (json_array_size(jobs) > 0);
    return true;
}

/* `given` is as for tc_map_open_type. */
static struct asking begin_batch(const struct tc_job *job, const json_t *tests, const json_t *given)
{
    struct asking a = {.job = job,
                       .map = json_object_get(job->spec, "map"),
                       .key = tc_json_string(tests, "key"),
                       .scene = tc_json_string(given, "scene"),
                       .type = tc_map_open_type(json_object_get(job->spec, "map"), given)};
    a.outcome = json_pack("{s:s, s:b, s:{}}", "scene", a.scene, "is_base", tc_json_true(tests, "is_base"), "types");
    a.reports = json_pack("{s:O}", a.type.name, a.type.reports);
    return a;
}

json_t *tc_map_ask_scene(const struct tc_job *job, struct tc_error *err)
{
    struct asking a = begin_batch(job, job->tests, job->tests);
    const json_t *types = json_object_get(job->hints, "types");
    json_t *jobs = json_array();
    TC_JSON_EACH (given, types) {
        const struct tc_map_type type = tc_map_open_type(a.map, given);
        json_object_set(a.reports, type.name, type.reports);
        json_array_append_new(jobs, tc_map_plan_stage(&type));
    }
    const bool asks_cell = tc_json_has(json_object_get(a.map, "part"), "answer");
    if (json_array_size(types) == 0 || (json_array_size(jobs) > 0 && !asks_cell))
        do_jobs(&a, jobs);
    json_object_set(a.outcome, "reports", a.reports);
    return a.outcome;
}

static void ask_again(struct asking *a)
{
    for (tc_map_settle_stage(&a->type); ++a->type.stage < TC_MAP_STAGES; tc_map_settle_stage(&a->type)) {
        json_auto_t *jobs = json_pack("[o*]", tc_map_plan_stage(&a->type));
        if (json_array_size(jobs) > 0 && !do_jobs(a, jobs))
            return;
    }
}

/* Returns the try that has given the answer. */
static uint32_t ask_cell(struct asking *a, const json_t *part)
{
    const bool is_base = tc_json_true(a->job->tests, "is_base");
    json_auto_t *item = json_deep_copy(part);
    json_t *cell = tc_map_get(a->type.cells, part);
    json_object_set(item, "before", json_object_get(cell, "before"));
    for (uint32_t try = 1; try <= TRIES && run_attack(a, item, try); try++) {
        const bool is_settled = tc_map_settle_part(&a->type, part, is_base);
        const bool has_failed = !is_base && (tc_json_has(cell, "finding") || tc_json_is(cell, "status", "changed"));
        tc_probe_end_run(a->job, a->run, has_failed);
        tc_json_set_text(cell, "run", has_failed ? a->run : NULL);
        json_object_clear(a->type.reports);
        if (is_settled)
            return try;
    }
    return 1;
}

json_t *tc_map_ask_type(const struct tc_job *job, struct tc_error *err)
{
    struct asking a = begin_batch(job, job->tests, job->hints);
    const json_t *part = json_object_get(a.map, "part");
    uint32_t try = 1;
    if (tc_json_has(part, "answer"))
        try = ask_cell(&a, part);
    else
        ask_again(&a);
    tc_map_close_type(&a.type, a.outcome);
    json_auto_t *items = json_copy(json_object_get(a.outcome, "cells"));
    json_array_extend(items, json_object_get(a.outcome, "found"));
    TC_JSON_EACH (item, tc_json_true(job->tests, "is_base") ? NULL : items)
        if (tc_json_is(item, "status", "changed") || tc_json_has(item, "kind"))
            json_decref(write_attack(&a, item, try));
    return a.outcome;
}

/* ---- triage ---- */

static json_t *run_attempt(const struct tc_attempt *attempt, struct tc_error *err)
{
    static json_t *finding; /* with the memory of the earlier tries */
    static uint32_t tries;
    if (!finding)
        finding = json_deep_copy(tc_probe_get_last(attempt->attack, "parts"));
    struct asking a = begin_batch(attempt->job, attempt->job->spec, finding);
    tc_json_set(a.outcome, "runs", json_integer(tries));
    const json_t *report = run_attack(&a, finding, ++tries) ? tc_map_get(a.type.reports, finding) : NULL;
    const bool has_shown = tc_json_is(report, "finding", tc_json_string(finding, "kind")) &&
                           tc_json_true(report, "tolerated") >= tc_json_true(finding, "tolerated") &&
                           tc_json_is(report, "id", tc_json_string(finding, "id"));
    if (!tc_json_has(a.outcome, "ended"))
        tc_probe_end_run(a.job, a.run, has_shown);
    tc_json_set_text(a.outcome, "run", has_shown ? a.run : NULL);
    json_object_set(a.outcome, "attack_command", json_object_get(finding, "attack_command"));
    json_object_set(a.outcome, "replica", json_object_get(report, "replica"));
    json_object_del(a.outcome, "types"); /* the rounds do not wait for a triage */
    return tc_probe_end_attempt(attempt, a.outcome, has_shown, err);
}

const struct tc_attack_kind tc_map_finding_kind = {.name = "reaction", .counts = {.tries = TRIES}, .run = run_attempt};
