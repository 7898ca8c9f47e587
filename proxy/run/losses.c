#include "losses.h"

#include "confirm.h"
#include "outcome.h"
#include "reports/failure.h"
#include "reports/findings/known.h"
#include "reports/page/report.h"
#include "reports/result_read.h"
#include "reports/story/disk.h"
#include "short_attack.h"

#include <string.h>
#include <sys/mman.h>

#define FILES_MAX   8                      /* that are tried alone */
#define REAL_MAX_NS UINT64_C(180000000000) /* for the trials after the first, if each takes as long as the run */

struct search {
    struct tc_run_request request; /* of a trial */
    tc_run_trial_function *run_trial;
    const char *id;      /* of the finding */
    const json_t *lost;  /* entries of the result's "disk" */
    uint64_t since_ns;   /* of the earliest of them */
    uint64_t trials_max; /* at least 1 */
    uint32_t trials;
};

enum answer { ABSENT, PRESENT, UNKNOWN };

static const char *get_file(const json_t *entry)
{
    return tc_disk_shorten_path(tc_json_string(entry, "file"));
}

/* Whether the finding appears if only this file loses data. NULL: if none does. */
static enum answer try_loss(struct search *s, const char *file)
{
    struct tc_run_outcome *outcome = s->request.outcome;
    struct tc_error err = {0};
    if (s->trials == s->trials_max)
        return UNKNOWN;
    s->trials++;
    memset(outcome, 0, sizeof *outcome);
    if (s->run_trial(&s->request, &(struct tc_warp_trial){s->since_ns, file}, &err) < 0 || !outcome->is_finished)
        return UNKNOWN;
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        if (strcmp(outcome->findings[i].id, s->id) == 0)
            return PRESENT;
    return ABSENT;
}

/* The entries of this file among the first `count`; NULL: of no file. The caller owns the list. */
static json_t *select_file(const json_t *lost, size_t count, const char *file)
{
    json_t *selected = json_array();
    for (size_t i = 0; file && i < count; i++)
        if (strcmp(get_file(json_array_get(lost, i)), file) == 0)
            json_array_append(selected, json_array_get(lost, i));
    return selected;
}

static size_t count_entries(const json_t *lost, size_t count, const char *file)
{
    json_auto_t *selected = select_file(lost, count, file);
    const size_t found = json_array_size(selected);
    return found;
}

/* PRESENT: the finding needs only *file, or no loss if that is NULL. ABSENT: no single file is enough. */
static enum answer find_needed_file(struct search *s, const char **file)
{
    const size_t count = json_array_size(s->lost);
    enum answer answer = try_loss(s, *file = NULL);
    for (size_t i = 0; answer == ABSENT && i < count; i++) {
        *file = get_file(json_array_get(s->lost, i));
        if (count_entries(s->lost, count, *file) == count) /* that is the run itself */
            return PRESENT;
        if (count_entries(s->lost, i, *file) == 0)
            answer = try_loss(s, *file);
    }
    return answer;
}

/* TC_NEVER_NS: an entry has another cause than a loss of power, or there is none. */
static uint64_t find_loss_ns(const json_t *lost)
{
    uint64_t earliest_ns = TC_NEVER_NS;
    for (size_t i = 0; i < json_array_size(lost); i++) {
        const json_t *entry = json_array_get(lost, i);
        const enum tc_verb verb = tc_verb_parse(tc_json_string(entry, "fault"));
        if (verb != TC_POWER_OFF && verb != TC_FAIL_SYNC)
            return TC_NEVER_NS;
        if (tc_json_ns(entry, "time_ns") < earliest_ns)
            earliest_ns = tc_json_ns(entry, "time_ns");
    }
    return earliest_ns;
}

static void save_result(const struct tc_run_request *request, const char *dir, const json_t *result)
{
    struct tc_error err = {0};
    if (tc_json_save(dir, "result.json", result, &err) || (!request->is_unrendered && tc_report_render(dir, &err)))
        tc_failure_print(err.text);
}

static void publish_short_attacks(const struct tc_run_request *request, const char *dir, const json_t *result)
{
    const json_t *causes = json_object_get(result, "causes");
    save_result(request, dir, result);
    for (size_t i = 0; !request->silent && !request->quiet && i < json_array_size(causes); i++)
        if (tc_json_has(json_array_get(causes, i), "repeat"))
            tc_run_print_line("shortest  ", tc_json_string(json_array_get(causes, i), "repeat"));
}

static void publish_answer(const struct tc_run_request *request, const char *dir, json_t *result, enum answer answer)
{
    const char *text = answer == ABSENT ? "the loss of no single file is enough for this finding"
                                        : "the further runs did not show which file this finding needs";
    if (answer == PRESENT) {
        tc_disk_explain(result);
        text = tc_json_string(json_object_get(result, "first"), "disk");
    }
    save_result(request, dir, result);
    if (!request->silent && !request->quiet)
        tc_run_print_line("narrowed  ", text);
}

static void narrow_losses(const struct tc_run_request *request, const char *dir, json_t *result, struct search *s)
{
    json_t *first = json_object_get(result, "first");
    const char *file;
    s->request.prolonged_max_ns = tc_json_ns(result, "duration_ns");
    s->id = tc_json_string(first, "id");
    if (!request->silent && !request->quiet)
        tc_run_print_line("\nlosses    ", "the run is repeated with smaller losses, to find the one that matters");
    const enum answer answer = find_needed_file(s, &file);
    tc_json_set(first, "loss_trials", tc_json_count(s->trials));
    if (answer == PRESENT)
        tc_json_set(first, "needs", select_file(s->lost, json_array_size(s->lost), file));
    publish_answer(request, dir, result, answer);
}

void tc_run_narrow_losses(const struct tc_run_request *request, const struct tc_run_result *result,
                          tc_run_trial_function *run_trial)
{
    struct tc_error err = {0};
    if (request->is_lean || request->outcome || request->replay || request->is_repetition || result->exit_code != 1)
        return;
    const uint64_t affordable = 1 + REAL_MAX_NS / (result->end.virtual_record->real_ns + 1);
    json_t *json = tc_result_read(result->dir, &err), *lost = tc_disk_select_changes(json);
    struct search s = {.request = *request,
                       .run_trial = run_trial,
                       .lost = lost,
                       .since_ns = find_loss_ns(lost),
                       .trials_max = affordable <= FILES_MAX ? affordable : FILES_MAX + 1};
    s.request.silent = s.request.quiet = s.request.is_lean = true;
    s.request.terminal = s.request.may_start_again = false;
    s.request.monitor = NULL;
    s.request.dir = s.request.junit_path = NULL;
    const json_t *first = json_object_get(json, "first");
    const size_t size = sizeof *s.request.outcome;
    s.request.outcome = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (s.request.outcome != MAP_FAILED) {
        if (tc_run_find_short_attacks(&s.request, run_trial, json))
            publish_short_attacks(request, result->dir, json);
        if (s.since_ns != TC_NEVER_NS && json_is_object(first) && !tc_known_has(tc_json_string(first, "id")))
            narrow_losses(request, result->dir, json, &s);
        munmap(s.request.outcome, size);
    }
    json_decref(lost);
    json_decref(json);
}
