/* One run of the map: writes its plan as an attack, starts it, and reads the tables that it has reported. */
#include "map.h"

#include "proxy/base/shell.h"
#include "reports/out.h"
#include "reports/result_read.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OWN_WORDS_MAX 16
#define CELLS_MAX     2000 /* of the jobs in one plan, unless it has one job. A script has at most a mebibyte */

/* ---- the plan ---- */

static void add_lua_string(const char *text, struct tc_buf *out)
{
    tc_buf_add(out, "\"");
    for (const unsigned char *at = (const unsigned char *)text; *at; at++) {
        if (*at == '\t')
            tc_buf_add(out, "\\t");
        else
            tc_buf_format(out, *at < ' ' || *at > '~' || *at == '"' || *at == '\\' ? "\\%03d" : "%c", *at);
    }
    tc_buf_add(out, "\"");
}

static void add_lua_value(json_t *value, int indent, struct tc_buf *out)
{
    const char *name;
    json_t *member;
    size_t i;
    if (json_is_string(value)) {
        add_lua_string(json_string_value(value), out);
    } else if (json_is_number(value)) {
        tc_buf_format(out, "%.17g", json_number_value(value));
    } else if (!json_is_array(value) && !json_is_object(value)) {
        tc_buf_add(out, json_is_true(value) ? "true" : "false");
    } else {
        tc_buf_add(out, "{\n");
        json_array_foreach(value, i, member)
        {
            tc_buf_format(out, "%*s", indent + 2, "");
            add_lua_value(member, indent + 2, out);
            tc_buf_add(out, ",\n");
        }
        json_object_foreach(value, name, member)
        {
            tc_buf_format(out, "%*s[", indent + 2, "");
            add_lua_string(name, out);
            tc_buf_add(out, "] = ");
            add_lua_value(member, indent + 2, out);
            tc_buf_add(out, ",\n");
        }
        tc_buf_format(out, "%*s}", indent, "");
    }
}

/* Writes DIR/NAME, where NAME begins with a folder, and releases the plan. */
static int write_plan(const char *dir, const char *name, json_t *plan, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    char folder[TC_SUBPATH_MAX];
    snprintf(folder, sizeof folder, "%s/%.*s", dir, (int)strcspn(name, "/"), name);
    tc_buf_add(&text, "-- Stalls a cluster in a scene, and gives one replica variants of a message.\n"
                      "return probe.use \"reactions\" ");
    add_lua_value(plan, 0, &text);
    tc_buf_add(&text, "\n");
    int status =
        plan ? tc_files_make_path(folder, err) : tc_error_set(err, TC_EMEMORY, "no memory for the plan of a run");
    if (status == 0)
        status = tc_out_file(dir, name, &text, err);
    json_decref(plan);
    return status;
}

/* After the first stage, each job begins with a fresh cluster. A cell is so confirmed with the history that it was
 * learned with. */
static json_t *make_plan(const struct tc_map_request *request, const struct tc_map_track *track)
{
    json_t *jobs = json_array(), *job;
    size_t i, cells = 0;
    json_array_foreach(track->jobs, i, job)
    {
        tc_json_set(job, "is_thorough", json_boolean(request->updates || track->stage != TC_MAP_FIRST));
        cells += json_object_size(json_object_get(job, "expected"));
        if (i == 0 || (cells <= CELLS_MAX && track->stage == TC_MAP_FIRST))
            json_array_append(jobs, job);
    }
    return json_pack("{s:s, s:b, s:b, s:o}", "scene", track->scene, "updates", request->updates || track->allows_fixes,
                     "rewrites", request->updates, "jobs", jobs);
}

/* ---- the command ---- */

struct command {
    const char *words[TC_PROBE_WORDS_MAX + OWN_WORDS_MAX];
    size_t count;
    char attack[TC_SUBPATH_MAX], seed[24], traitors[24];
};

static void add_option(struct command *command, const char *name, const char *value)
{
    command->words[command->count++] = name;
    if (value)
        command->words[command->count++] = value;
}

/* The attacks of findings have seeds of their own. So a known finding, which has no attack, changes no other run, and
 * the command that asks one cell makes the same runs again. */
static uint64_t choose_seed(const struct tc_map_request *request, const struct tc_map_track *track)
{
    const uint32_t nth = track->stage == TC_MAP_FINDINGS ? track->idle_runs + 1 : track->runs - track->attacks;
    return request->seed + ((uint64_t)nth << 16);
}

static void make_command(const struct tc_map_request *request, const struct tc_map_track *track, const char *attack,
                         struct command *command)
{
    const struct tc_probe_request *probe = request->probe;
    *command = (struct command){0};
    command->count = tc_probe_copy_words(probe, "--seed,--program,--waive", command->words);
    snprintf(command->attack, sizeof command->attack, "%s/%s", probe->dir, attack);
    snprintf(command->seed, sizeof command->seed, "0x%08" PRIx64, choose_seed(request, track));
    snprintf(command->traitors, sizeof command->traitors, "traitors=%u", request->n);
    if (request->program)
        add_option(command, "--program", request->program);
    add_option(command, "--seed", command->seed);
    add_option(command, "--set", command->traitors);
    /* No replica is correct, to show these claims. The result lists a traitor's crash only as a waived one. */
    add_option(command, "--waive", "safety,progress,replicas,clients,crashes");
    add_option(command, "--attack", command->attack);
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
    snprintf(name, TC_PATH_MAX, "attacks/%s-%02x%02x%02x%02x.lua", safe, hash[0], hash[1], hash[2], hash[3]);
}

int tc_map_write_attack(const struct tc_map_request *request, const struct tc_map_track *track, json_t *item,
                        struct tc_error *err)
{
    struct command command;
    char name[TC_PATH_MAX], line[TC_SHELL_LINE_MAX];
    name_attack(item, name);
    make_command(request, track, name, &command);
    tc_shell_line(line, sizeof line, command.words[1], command.words[2]);
    for (size_t i = 3; i < command.count; i++)
        tc_shell_add(line, sizeof line, command.words[i]);
    tc_json_set(item, "attack", tc_json_text(name));
    tc_json_set(item, "attack_command", tc_json_text(line));
    json_t *plan = json_pack("{s:s, s:b, s:[o]}", "scene", track->scene, "repeats", 1, "jobs", tc_map_plan_cell(item));
    return write_plan(request->probe->dir, name, plan, err);
}

void tc_map_name_run(const struct tc_map_request *request, const struct tc_map_track *track, char name[static 24])
{
    snprintf(name, 24, "runs/%c%u-%04u", request->is_base ? 'b' : 'm', track->index, track->runs);
}

void tc_map_start_run(const struct tc_map_request *request, struct tc_map_track *track,
                      struct tc_probe_scheduler *scheduler)
{
    struct tc_error err = {0};
    struct command command;
    char run[24], plan[32], dir[TC_SUBPATH_MAX];
    json_t *finding = track->stage == TC_MAP_FINDINGS ? json_array_get(track->jobs, 0) : NULL;
    track->runs++;
    track->attacks += finding != NULL;
    tc_map_name_run(request, track, run);
    snprintf(plan, sizeof plan, "%s.lua", run);
    snprintf(dir, sizeof dir, "%s/%s", request->probe->dir, run);
    const int status = finding ? tc_map_write_attack(request, track, finding, &err)
                               : write_plan(request->probe->dir, plan, make_plan(request, track), &err);
    make_command(request, track, finding ? tc_json_string(finding, "attack") : plan, &command);
    add_option(&command, "--run-dir", dir);
    add_option(&command, "--quiet", NULL);
    add_option(&command, "--no-report", NULL);
    if (status < 0)
        tc_probe_end_early(scheduler, tc_error_exit(err.code), err.text);
    else
        track->is_running = tc_probe_spawn(scheduler, track, command.words);
}

/* ---- the reports ---- */

/* A run ends with the stall in which a replica has crashed, so its first crash is that of the cell. */
static void identify_crash(const char *dir, json_t *cell)
{
    struct tc_error ignored = {0};
    json_t *result = tc_result_read(dir, &ignored);
    const json_t *causes = json_object_get(result, "causes");
    for (size_t i = 0; i < json_array_size(causes); i++) {
        const json_t *cause = json_array_get(causes, i);
        if (!tc_json_is(cause, "oracle", "crashes"))
            continue;
        json_object_set(cell, "id", json_object_get(cause, "id"));
        json_object_set(cell, "last_words", json_object_get(cause, "last_words"));
        break;
    }
    json_decref(result);
}

static void read_cells(struct tc_map_track *track, const char *dir, json_t *job, const json_t *table)
{
    json_t *reports = tc_map_branch(track->reports, tc_json_string(job, "type")), *cell;
    size_t i;
    json_array_foreach(json_object_get(table, "cells"), i, cell)
    {
        if (tc_json_is(cell, "answer", "crashes"))
            identify_crash(dir, cell);
        json_object_set(reports, tc_json_string(cell, "key"), cell);
        json_object_set(tc_map_branch(job, "answers"), tc_json_string(cell, "key"), json_object_get(cell, "answer"));
    }
    json_object_set(job, "memory", json_object_get(table, "memory"));
}

static void read_note(struct tc_map_track *track, const char *dir, const json_t *note, struct tc_map_progress *progress)
{
    const char *name = tc_json_string(note, "name");
    json_t *table = json_object_get(note, "table");
    if (strcmp(name, "map.scene") == 0) {
        json_object_set(track->survey, "text", json_object_get(table, "text"));
        json_object_update(tc_map_branch(track->survey, "types"), json_object_get(table, "types"));
        progress->has_finished = true;
    }
    for (size_t i = 0; i < json_array_size(track->jobs); i++) {
        json_t *job = json_array_get(track->jobs, i);
        if (!json_equal(json_object_get(job, "type"), json_object_get(table, "type")))
            continue;
        read_cells(track, dir, job, table);
        if (strcmp(name, "map.done") == 0 && track->stage != TC_MAP_FINDINGS)
            json_array_remove(track->jobs, i);
        progress->has_news = true;
        return;
    }
}

struct tc_map_progress tc_map_read_run(const struct tc_map_request *request, struct tc_map_track *track)
{
    struct tc_map_progress progress = {0};
    char run[24], dir[TC_SUBPATH_MAX], path[TC_SUBPATH_MAX], *line = NULL;
    size_t size = 0;
    tc_map_name_run(request, track, run);
    snprintf(path, sizeof path, "%s/%s/observations.jsonl", request->probe->dir, run);
    snprintf(dir, sizeof dir, "%s/%s", request->probe->dir, run);
    FILE *file = fopen(path, "re");
    if (!file)
        return progress;
    while (getline(&line, &size, file) > 0) {
        json_auto_t *note = strstr(line, "\"name\":\"map.") ? json_loads(line, 0, NULL) : NULL;
        if (note && tc_json_is(note, "e", "note"))
            read_note(track, dir, note, &progress);
    }
    free(line);
    (void)fclose(file);
    return progress;
}
