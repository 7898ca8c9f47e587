/* One run of a gate: a process `turncoat run …`, `turncoat probe …` or `turncoat hunt …`. */
#include "gate.h"

#include "findings.h"
#include "lua/host/config/overrides.h"
#include "proxy/commands/jobs/foreground.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define REST_MAX  4 /* arguments that continue an earlier run */
#define WORDS_MAX (2 * (REST_MAX + TC_SCRIPT_ARGS_MAX + TC_SUITE_SETTINGS_MAX + TC_THRESHOLDS_MAX) + 48)

/* The command line of a run. Texts are borrowed, or in `texts`. */
struct line {
    const char *words[WORDS_MAX];
    size_t count;
    char seed[24], runs[24], jobs[12], times[TC_RUN_ENDED + 1][32], texts[TC_THRESHOLDS_MAX][260];
};

static void add_word(struct line *line, const char *word)
{
    assert(line->count + 1 < WORDS_MAX);
    line->words[line->count++] = word;
}

static void add_option(struct line *line, const char *name, const char *value)
{
    if (!value || !*value)
        return;
    add_word(line, name);
    add_word(line, value);
}

static void add_time(struct line *line, const char *name, const struct tc_suite_time *time, char text[static 32])
{
    if (!time->is_given)
        return;
    int len = snprintf(text, 31, "%.9f", (double)time->ns / 1e9);
    while (text[len - 1] == '0')
        len--;
    len -= text[len - 1] == '.';
    memcpy(text + len, "s", 2);
    add_option(line, name, text);
}

static void add_probe_words(const struct tc_gate_request *request, const struct tc_suite_case *c, struct line *line)
{
    const struct tc_suite_entry *e = c->entry;
    add_word(line, "probe");
    for (uint32_t i = 0; i < e->probe_count; i++)
        if (!request->intercepts || strcmp(e->probes[i], TC_SUITE_REACTIONS) != 0)
            add_word(line, e->probes[i]);
    add_option(line, "--protocol", c->protocol);
    add_option(line, "--cluster", e->cluster);
    if (tc_gate_compares_reactions(request, c))
        add_option(line, "--against", request->against);
    else
        add_option(line, "--baseline", tc_gate_get_map(c) ? tc_gate_get_map(c) : TC_SUITE_NO_MAP);
    add_option(line, "--bug", request->bug);
    add_option(line, "--world", e->world ? e->world->name : NULL);
    add_option(line, "--date", c->world->has_machines ? request->date : NULL);
}

/* A simulated hunt would end at its first finding, which would then hide the others. */
static void add_hunt_words(const struct tc_gate_request *request, const struct tc_suite_case *c, struct line *line)
{
    const struct tc_suite_entry *e = c->entry;
    add_word(line, "hunt");
    if (c->scenario[0])
        add_word(line, c->scenario);
    add_option(line, "--cluster", e->cluster);
    add_option(line, "--bug", request->bug);
    add_option(line, "--world", e->world ? e->world->name : NULL);
    add_option(line, "--date", c->world->has_machines ? request->date : NULL);
    add_time(line, "--budget", &e->hunt.budget, line->times[0]);
    snprintf(line->runs, sizeof line->runs, "%" PRIu64, e->hunt.runs);
    add_option(line, "--runs", e->hunt.runs ? line->runs : NULL);
    add_option(line, "--strategy", e->hunt.strategy);
    add_option(line, "--corpus", e->hunt.corpus);
    if (e->hunt.runs > 0 && !c->world->has_processes)
        add_word(line, "--keep-going");
}

static void add_run_words(const struct tc_gate_request *request, const struct tc_suite_case *c, struct line *line)
{
    static const char *const phases[TC_RUN_ENDED] = {"--before", "--during", "--after"};
    const struct tc_suite_entry *e = c->entry;
    add_word(line, "run");
    add_word(line, c->scenario);
    add_option(line, "--attack", c->attack);
    for (uint32_t i = 0; i < c->arg_count; i++)
        add_option(line, "--arg", c->args[i]);
    for (uint32_t i = 0; i < e->setting_count; i++)
        add_option(line, "--set", e->settings[i]);
    add_option(line, "--cluster", e->cluster);
    add_option(line, "--bug", request->bug);
    add_option(line, "--world", c->world->name);
    add_option(line, "--date", c->world->has_machines ? request->date : NULL);
    for (uint32_t i = 0; i < e->threshold_count; i++) {
        snprintf(line->texts[i], sizeof line->texts[i], "%s=%s", e->thresholds[i].metric, e->thresholds[i].condition);
        add_option(line, "--threshold", line->texts[i]);
    }
    for (int i = 0; i < TC_RUN_ENDED; i++)
        add_time(line, phases[i], &e->phases[i], line->times[i]);
    add_time(line, "--max-wait", &e->max_wait, line->times[TC_RUN_ENDED]);
    add_option(line, "--require", e->require);
}

/* The command as a user would type it, to repeat the run. */
static void write_command(const struct tc_gate_request *request, const struct tc_suite_case *c, uint64_t seed,
                          struct line *line)
{
    *line = (struct line){0};
    add_word(line, "turncoat");
    (c->is_probe ? add_probe_words : c->is_hunt ? add_hunt_words : add_run_words)(request, c, line);
    if (request->intercepts)
        add_word(line, "--intercept");
    add_option(line, "--waive", c->entry->waive);
    add_option(line, "--lua-dir", request->lua_dir);
    snprintf(line->seed, sizeof line->seed, "0x%" PRIx64, seed);
    add_option(line, "--seed", line->seed);
}

int tc_gate_start(const struct tc_gate_request *request, struct tc_gate_run *run, struct tc_jobs *pool,
                  struct tc_gate_job *job, struct tc_error *err)
{
    const struct tc_suite_case *what = &request->cases[run->at];
    struct line line;
    char repeat[TC_SHELL_LINE_MAX] = "", known[TC_SUBPATH_MAX];
    write_command(request, what, run->seed, &line);
    for (size_t i = 0; i < json_array_size(run->args) && i < REST_MAX; i++)
        add_option(&line, "--arg", json_string_value(json_array_get(run->args, i)));
    add_option(&line, "--program", run->is_other ? request->against : NULL);
    tc_overrides_show_command(line.words, line.count, repeat);
    tc_gate_set_text(&run->repeat, repeat);
    snprintf(known, sizeof known, "%s/" TC_GATE_KNOWN_FILE, job->dir);
    add_option(&line, "--known", run->args ? known : request->known);
    add_option(&line, "--run-dir", job->dir);
    add_option(&line, "--color", "never");
    add_word(&line, "--quiet");
    snprintf(line.jobs, sizeof line.jobs, "%u", request->jobs);
    if (what->is_probe || what->is_hunt)
        add_option(&line, "--jobs", line.jobs);
    else if (!request->keeps_files)
        add_word(&line, "--drop-logs"); /* at once, so that the disk need not hold those of all runs */
    line.words[line.count] = NULL;
    return tc_jobs_spawn(pool, job, request->program, line.words, err);
}

int tc_gate_show_plan(const struct tc_gate_request *request, const struct tc_suite_case *what, struct tc_error *err)
{
    struct line line;
    write_command(request, what, request->first_seed, &line);
    add_word(&line, "--dry-run");
    add_word(&line, "--quiet");
    return tc_jobs_run_foreground(request->program, line.words, err);
}

const char *tc_gate_last_line(const struct tc_jobs_end *end)
{
    const char *line_end = strrchr(end->error, '\n');
    const char *line = line_end ? line_end + 1 : end->error;
    return *line ? line : end->last_line;
}
