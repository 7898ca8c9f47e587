/* How a worker makes a run of a probe. */
#include "probe.h"

#include "proxy/base/names.h"
#include "reports/out.h"
#include "reports/page/html_links.h"
#include "reports/page/report.h"

#include <stdio.h>
#include <stdlib.h>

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

/* Most lines are of other kinds, and are not parsed. */
json_t *tc_probe_read_notes(const char *dir)
{
    char path[TC_SUBPATH_MAX], *line = NULL;
    size_t size = 0;
    json_t *notes = json_array();
    snprintf(path, sizeof path, "%s/observations.jsonl", dir);
    TC_AUTO_FILE file = fopen(path, "re");
    while (file && getline(&line, &size, file) > 0)
        if (strstr(line, "\"table\":") || strstr(line, tc_observation_name(TC_OBS_NODE_EXIT)) ||
            strstr(line, tc_observation_name(TC_OBS_PANICKED)) || strstr(line, tc_observation_name(TC_OBS_HALTED)))
            json_array_append_new(notes, json_loads(line, 0, NULL));
    free(line);
    return notes;
}

void tc_probe_end_early(json_t *outcome, int exit_code, const char *why)
{
    if (!tc_json_has(outcome, "ended"))
        json_object_update_new(outcome, json_pack("{s:i, s:o}", "ended", exit_code, "error", tc_json_text(why)));
}

/* The result has only the first line of an error, so the one that the run handed over comes first. */
const char *tc_probe_get_error(const struct tc_job_run *run, const char *otherwise)
{
    const char *error = *run->error ? run->error : tc_json_string(run->result, "error");
    error = *error ? error : tc_json_string(run->result, "sentence");
    return *error ? error : otherwise;
}

void tc_probe_fail_run(const struct tc_job *job, const struct tc_job_run *run, const char *name, json_t *outcome)
{
    TC_AUTO(tc_buf) unfit = {0};
    char dir[TC_SUBPATH_MAX];
    const int usual = run->result ? TC_STATUS_INCONCLUSIVE : tc_error_exit(TC_EINTERNAL);
    if (tc_job_is_stopped())
        return;
    tc_probe_end_early(outcome, run->exit_code > TC_STATUS_INCONCLUSIVE ? run->exit_code : usual,
                       tc_probe_get_error(run, "a run ended before its first question"));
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

json_t *tc_probe_end_attempt(const struct tc_attempt *attempt, json_t *outcome, bool has_shown, struct tc_error *err)
{
    if (tc_job_is_stopped() || tc_json_has(outcome, "ended")) {
        tc_error_set(err, tc_job_is_stopped() ? TC_EINTERRUPTED : TC_EINTERNAL, "%s", tc_json_string(outcome, "error"));
        json_decref(outcome);
        return NULL;
    }
    if (has_shown)
        tc_json_set(outcome, "findings", json_pack("[O]", attempt->finding));

    return outcome;
}
