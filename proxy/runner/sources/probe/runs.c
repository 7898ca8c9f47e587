/* What the sources of a probe have in common: how a worker makes a run, and how its outcome is taken. */
#include "probe.h"

#include "proxy/base/shell.h"
#include "proxy/run/repeat.h"
#include "reports/out.h"
#include "reports/page/html_links.h"
#include "reports/page/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INCONCLUSIVE 3
#define OWN_COMMAND  "turncoat probe "

/* ---- in a worker ---- */

json_t *tc_probe_make_words(const json_t *spec, enum tc_probe_run kind, const char *attack)
{
    json_t *words = json_copy(json_object_get(spec, "words"));
    if (kind != TC_PROBE_RUN_MAP)
        json_array_extend(words, json_object_get(spec, "own_words"));
    /* A probe ends its attack itself. A walk must last until the oracles have judged. */
    if (kind != TC_PROBE_RUN_WALK) {
        tc_argv_add(words, "--during", "86400s");
        tc_argv_add(words, "--max-wait", "0s");
    }
    tc_argv_add(words, "--attack", attack);
    return words;
}

struct tc_job_run tc_probe_run(const struct tc_job *job, json_t *words, const char *name, json_t *outcome)
{
    struct tc_job_run run;
    char dir[TC_SUBPATH_MAX];
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    tc_argv_add(words, "--quiet", NULL);
    tc_argv_add(words, "--no-report", NULL);
    tc_job_catch_stop();
    tc_job_run(job, words, dir, &run);
    json_decref(words);
    tc_json_set(outcome, "runs", json_integer(tc_json_integer(outcome, "runs") + 1));
    const json_t *notes = json_object_get(run.result, "notes");
    for (size_t i = 0; !tc_json_true(job->spec, "can_renew") && i < json_array_size(notes); i++)
        if (tc_json_note_kind(run.result, i) == TC_NOTE_UNRESTORED) {
            json_object_set(outcome, "unrestored", json_array_get(notes, i));
            tc_probe_end_early(outcome, tc_error_exit(TC_EUNREACHABLE), tc_json_string(outcome, "unrestored"));
        }
    return run;
}

void tc_probe_end_early(json_t *outcome, int exit_code, const char *why)
{
    if (tc_json_has(outcome, "ended"))
        return;
    tc_json_set(outcome, "ended", json_integer(exit_code));
    tc_json_set(outcome, "error", tc_json_text(why));
}

void tc_probe_fail_run(const struct tc_job *job, const struct tc_job_run *run, const char *name, json_t *outcome)
{
    TC_AUTO(tc_buf) unfit = {0};
    char dir[TC_SUBPATH_MAX];
    const char *error = tc_probe_get_error(run);
    const int usual = run->result ? INCONCLUSIVE : tc_error_exit(TC_EINTERNAL);
    if (tc_job_is_stopped())
        return;
    tc_probe_end_early(outcome, run->exit_code > INCONCLUSIVE ? run->exit_code : usual,
                       *error ? error : "a run ended before its first question");
    tc_json_set(outcome, "run", tc_json_text(name));
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    if (tc_out_read(dir, TC_HTML_UNFIT_FILE, TC_ERROR_TEXT_MAX, &unfit, NULL) == 0)
        tc_json_set(outcome, "unfit", tc_json_text(tc_buf_get(&unfit)));
}

void tc_probe_end_run(const struct tc_job *job, const char *name, bool has_finding)
{
    char dir[TC_SUBPATH_MAX];
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    if (has_finding || tc_json_true(job->spec, "keeps_runs"))
        (void)tc_report_render(dir, &(struct tc_error){0}); /* the finding stands without its page */
    else
        (void)tc_files_remove(dir, NULL);
}

/* ---- in a source ---- */

/* In a merge, `dir` is that of a shard. */
static void relate_path(const struct tc_campaign *campaign, const char *dir, json_t *item, const char *key)
{
    TC_AUTO(tc_buf) path = {0};
    char from[PATH_MAX], to[PATH_MAX];
    if (!tc_json_has(item, key) || !realpath(campaign->dir, from) || !realpath(dir, to) || strcmp(from, to) == 0)
        return;
    size_t len = strlen(from);
    for (; len > 0 && (strncmp(from, to, len) != 0 || to[len] != '/'); tc_buf_add(&path, "../"))
        len = (size_t)((char *)memrchr(from, '/', len) - from);
    tc_buf_format(&path, "%s/%s", to + len + 1, tc_json_string(item, key));
    tc_json_set(item, key, tc_json_text(tc_buf_get(&path)));
}

void tc_probe_locate(const struct tc_campaign *campaign, const char *dir, json_t *item)
{
    char line[TC_SHELL_LINE_MAX], run[TC_SUBPATH_MAX];
    /* The command of a walk is that of its run, which has named the environment. */
    if (tc_json_has(item, "run") && strncmp(tc_json_string(item, "repeat"), OWN_COMMAND, strlen(OWN_COMMAND)) == 0) {
        snprintf(line, sizeof line, "%s", tc_json_string(item, "repeat"));
        snprintf(run, sizeof run, "%s/%s", dir, tc_json_string(item, "run"));
        tc_repeat_name_environment(run, line, sizeof line);
        tc_json_set(item, "repeat", tc_json_text(line));
    }
    relate_path(campaign, dir, item, "run");
    relate_path(campaign, dir, item, "attack");
}

void tc_probe_take_end(struct tc_campaign *campaign, const struct tc_batch_end *end, json_t *result)
{
    static const char *const kept[] = {"ended", "error", "run", "unfit", "unrestored", "missing"};
    json_auto_t *news = end->outcome ? json_copy(end->outcome) : json_object();
    const char *stop = tc_campaign_get_stop(campaign);
    tc_json_set(result, "runs", json_integer(tc_json_integer(result, "runs") + tc_json_integer(news, "runs")));
    if (end->state == TC_BATCH_FAILED)
        tc_probe_end_early(news, tc_error_exit(end->error.code), end->error.text);
    if (end->state == TC_BATCH_NOT_RUN)
        tc_json_set(news, "missing", tc_json_text(end->error.text));
    if (end->state == TC_BATCH_CUT)
        tc_json_set(news, "missing", tc_json_text(stop ? stop : "a shard was stopped"));
    relate_path(campaign, end->dir, news, "run");
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        if (!*tc_json_string(result, kept[i]) && !tc_json_integer(result, kept[i]))
            json_object_set(result, kept[i], json_object_get(news, kept[i]));
    if (tc_json_has(news, "unrestored"))
        tc_campaign_stop_all(campaign, "the running cluster was not restored");
    else if (tc_json_has(news, "ended"))
        tc_campaign_stop(campaign, "a run of the probe has failed");
}

void tc_probe_show_found(struct tc_campaign *campaign, const json_t *item, json_t *shown)
{
    TC_AUTO(tc_buf) id = {0}, headline = {0};
    tc_probe_add_id(item, &id);
    if (tc_json_true(item, "waived") || tc_probe_is_known(item) || json_object_get(shown, tc_buf_get(&id)))
        return;
    json_object_set(shown, tc_buf_get(&id), json_true());
    tc_probe_add_headline(json_object_get(campaign->spec, "result"), item, &headline);
    tc_campaign_show_found(campaign, tc_buf_get(&headline));
}

void tc_probe_note(json_t *notes, const char *format, ...)
{
    struct tc_buf text = {0};
    va_list arguments;
    va_start(arguments, format);
    tc_buf_vformat(&text, format, arguments);
    va_end(arguments);
    json_auto_t *note = tc_json_take_text(&text);
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (json_equal(json_array_get(notes, i), note))
            return;
    json_array_append(notes, note);
}
