/* The directories of a probe's runs: only those with a finding are worth plots and a page.
 *
 * Runs with an error or an open question are kept without a page. --verbose keeps all runs, and control runs as
 * cNNN. */
#include "probe.h"

#include "proxy/base/files/files.h"
#include "reports/page/report.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void tc_probe_remove_run(const char *dir, const char *run)
{
    char path[TC_SUBPATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, run);
    (void)tc_files_remove(path, NULL);
}

void tc_probe_render_run(const char *dir, const char *run)
{
    struct tc_error err = {0};
    char path[TC_SUBPATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, run);
    if (tc_report_render(path, &err) < 0)
        (void)fprintf(stderr, "turncoat: the page of a run is missing: %s\n", err.text);
}

/* The heaviest answer that names the run; TC_ANSWER_SKIPPED if none does. */
static enum tc_answer weigh_run(const json_t *result, const char *run)
{
    enum tc_answer heaviest = tc_json_is(result, "run", run) ? TC_ANSWER_ERROR : TC_ANSWER_SKIPPED;
    if (tc_json_find(json_object_get(result, "findings"), "run", run) ||
        tc_json_find(json_object_get(result, "waived_findings"), "run", run))
        return TC_ANSWER_VIOLATED;
    const json_t *questions = json_object_get(result, "questions");
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *item = json_array_get(questions, i);
        if (tc_json_is(item, "run", run) && tc_answer_of(item) > heaviest)
            heaviest = tc_answer_of(item);
    }
    return heaviest;
}

void tc_probe_finish_runs(const char *dir, const json_t *result, bool keeps_runs)
{
    char parent[TC_SUBPATH_MAX], run[300];
    snprintf(parent, sizeof parent, "%s/runs", dir);
    DIR *list = opendir(parent);
    if (!list)
        return;
    for (const struct dirent *entry; (entry = readdir(list));) {
        if (strspn(entry->d_name, "0123456789") != strlen(entry->d_name))
            continue;
        snprintf(run, sizeof run, "runs/%s", entry->d_name);
        const enum tc_answer answer = weigh_run(result, run);
        if (!keeps_runs && answer <= TC_ANSWER_REFUSED)
            tc_probe_remove_run(dir, run);
        else if (keeps_runs || tc_answer_is_finding(answer))
            tc_probe_render_run(dir, run);
    }
    closedir(list);
    (void)rmdir(parent); /* fails if runs are left */
}
