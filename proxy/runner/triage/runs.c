#include "runs.h"

#include "oracles/judge/live.h"
#include "proxy/base/files/files.h"
#include "reports/json.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

static struct tc_run_outcome *last; /* in shared memory, since a world may run in another process */

static struct tc_run_outcome *get_empty_outcome(void)
{
    if (last)
        return memset(last, 0, sizeof *last);
    void *memory = mmap(NULL, sizeof *last, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    last = memory == MAP_FAILED ? NULL : memory;
    return last;
}

const struct tc_run_outcome *tc_triage_get_last(void)
{
    return last;
}

const struct tc_run_outcome *tc_triage_run(struct tc_run_request request, struct tc_run_result *result,
                                           struct tc_error *err)
{
    struct tc_run_result own = {0};
    result = result ? result : &own;
    request.outcome = get_empty_outcome();
    request.is_lean = request.dir == NULL;
    request.silent = request.quiet = true;
    request.terminal = false;
    request.junit_path = request.metrics = request.on_finding = NULL;
    if (!request.outcome) {
        tc_error_set(err, TC_EMEMORY, "no memory for a run");
        return NULL;
    }
    int status = tc_run(&request, result, err);
    if (status == 0 && result->exit_code == tc_error_exit(TC_EINTERRUPTED))
        status = tc_error_set(err, TC_EINTERRUPTED, "interrupted");
    const bool has_failed =
        status == 0 && result->exit_code > TC_STATUS_INCONCLUSIVE && request.outcome->finding_count == 0;
    if (has_failed && request.outcome->doubt[0])
        status = tc_error_set(err, TC_EINTERNAL, "%s", request.outcome->doubt);
    else if (has_failed || (status == 0 && !request.outcome->is_finished))
        status = tc_error_set(err, TC_EINTERNAL, "the run has no verdict, and the exit code %d", result->exit_code);
    return status == 0 ? request.outcome : NULL;
}

json_t *tc_triage_describe_finding(const struct tc_outcome_finding *f)
{
    json_t *described =
        json_pack("{s:o, s:o, s:o, s:b, s:s, s:o, s:o, s:o, s:b, s:i}", "id", tc_json_text(f->id), "oracle",
                  tc_json_text(f->oracle), "rule", tc_json_text(f->rule), "has_rule", f->has_rule, "property",
                  tc_property_name(f->property), "text", tc_json_text(f->text), "because", tc_json_text(f->because),
                  "last_words", tc_json_text(f->last_words), "without_attack", f->is_unprovoked, "mix", f->mix);
    tc_json_set_text(described, "follows", f->follows);
    return described;
}

json_t *tc_triage_describe_run(const struct tc_run_outcome *outcome)
{
    if (!outcome)
        return NULL;
    json_t *findings = json_array();
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        json_array_append_new(findings, tc_triage_describe_finding(&outcome->findings[i]));
    return json_pack("{s:o, s:o, s:o}", "findings", findings, "traitors", tc_json_nodes(&outcome->traitors),
                     "duration_ns", tc_json_count(outcome->duration_ns));
}

int tc_triage_copy_recording(const char *run_dir, const char *to, struct tc_error *err)
{
    char from[PATH_MAX], *text = NULL;
    size_t size = 0;
    snprintf(from, sizeof from, "%s/decisions.jsonl", run_dir);
    TC_AUTO_FILE in = fopen(from, "re");
    const ssize_t len = in ? getdelim(&text, &size, '\0', in) : -1;
    const int status = len < 0 ? tc_error_set(err, TC_EIO, "cannot copy %s to %s", from, to)
                               : tc_files_replace(to, text, (size_t)len, err);
    free(text);
    return status;
}

const struct tc_run_outcome *tc_triage_store_run(struct tc_run_request request, const char *dir, const char *name,
                                                 const char *file, struct tc_error *err)
{
    char run_dir[TC_SUBPATH_MAX], copy[TC_SUBPATH_MAX];
    snprintf(run_dir, sizeof run_dir, "%s/%s", dir, name);
    snprintf(copy, sizeof copy, "%s/%s", dir, file);
    (void)tc_files_remove(run_dir, NULL);
    (void)tc_files_remove(copy, NULL);
    request.dir = run_dir;
    const struct tc_run_outcome *outcome = tc_triage_run(request, NULL, err);
    if (!outcome && err->code == TC_EINTERRUPTED)
        (void)tc_files_remove(run_dir, NULL);
    if (outcome && request.world->can_repeat && tc_triage_copy_recording(run_dir, copy, err) < 0)
        return NULL;
    return outcome;
}
