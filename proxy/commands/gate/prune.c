/* Deletes the large files of runs that passed: CI stores the runs of many commits.
 *
 * A pruned run keeps result.json, junit.xml, metrics.tsv, its evidence, a short report.html and the tables that
 * comparisons read. Its report has no timeline, but its `repeat` command makes a complete run. Runs that have a
 * finding keep everything. */
#include "prune.h"

#include "proxy/base/files/files.h"
#include "reports/json.h"
#include "reports/page/html_links.h"
#include "reports/page/report.h"
#include "reports/result_read.h"

#include <stdio.h>
#include <string.h>

#define NOTE                                                                                                           \
    "the gate deleted the messages, decisions, logs and plots of this run, because it passed; the command under "      \
    "'repeat' makes a complete run, and 'turncoat gate --keep-files' keeps all files"

/* Beginnings of the paths that stay: what the page links to, and what comparisons, the index and `repeat` read. */
static const char *const kept[] = {"result.json",
                                   "junit.xml",
                                   "report.html",
                                   "metrics.tsv",
                                   "evidence/",
                                   "plots/latency.tsv",
                                   "plots/series.tsv",
                                   "plots/latency_cdf.tsv",
                                   "environment.txt",
                                   TC_HTML_GATE_FILE,
                                   NULL};

/* Marks the result first, so that files are never missing without an explanation. */
static int prune_run(const char *dir, struct tc_error *err)
{
    json_auto_t *result = tc_result_read(dir, err);
    if (!result)
        return err->code;
    tc_json_add_note(result, TC_NOTE_PRUNED, NOTE);
    tc_json_set(result, "pruned", json_true());
    const int status = tc_json_save(dir, "result.json", result, err);
    if (status < 0)
        return status;
    (void)tc_files_remove(dir, kept);
    return tc_report_render(dir, err);
}

/* Probes and hunts store only the runs that have findings. A failed comparison of timings needs all of its runs. */
static bool can_prune(const struct tc_gate_request *request, const struct tc_gate_result *result,
                      const struct tc_gate_run *run)
{
    if (result->cases[run->at].is_finding)
        return false;
    const struct tc_suite_case *what = &request->cases[run->at];
    const bool is_green = !tc_gate_fails(result->cases[run->at].verdict);
    if (!run->dir || what->is_probe || what->is_hunt)
        return false;
    if (run->is_repeated || run->at >= request->first_compared)
        return is_green;
    return run->verdict == TC_GATE_PASSED;
}

void tc_gate_prune(const struct tc_gate_request *request, struct tc_gate_result *result)
{
    for (uint32_t i = 0; i < result->run_count; i++) {
        struct tc_error err = {0};
        if (can_prune(request, result, &result->runs[i]) && prune_run(result->runs[i].dir, &err) < 0)
            tc_gate_note(result, "a run could not be pruned: %s", err.text);
    }
}

int tc_gate_explain_pruned(const char *path, int status, struct tc_error *err)
{
    char dir[TC_SUBPATH_MAX];
    struct tc_error ignored = {0};
    const char *slash = strrchr(path, '/');
    snprintf(dir, sizeof dir, "%.*s.", slash ? (int)(slash - path) + 1 : 0, path);
    json_auto_t *result = tc_result_read(dir, &ignored);
    const char *repeat = json_string_value(json_array_get(json_object_get(result, "repeat"), 0));
    if (tc_json_true(result, "pruned"))
        status = tc_error_set(err, TC_ENOT_FOUND,
                              "%s: a gate deleted this file, because the run passed (--keep-files keeps it); this "
                              "command makes the run again, with all files: %s",
                              path, repeat ? repeat : "turncoat run");
    return status;
}
