/* Makes a run in a worker, and collects outcomes in a source. */
#include "outcome.h"

#include "proxy/base/files/files.h"
#include "proxy/base/random.h"
#include "proxy/base/shell.h"
#include "proxy/runner/triage/narrow.h"
#include "reports/findings/known.h"
#include "reports/out.h"
#include "reports/page/html_links.h"
#include "reports/page/report.h"
#include "reports/replica_names.h"
#include "reports/result/result.h"
#include "reports/result_read.h"

#include <inttypes.h>
#include <stdio.h>

#define PRUNED                                                                                                         \
    "the gate deleted the messages, decisions, logs and plots of this run, because it passed; the command under "      \
    "'repeat' makes a complete run, and 'turncoat gate --keep-files' keeps all files"

/* ---- members ---- */

void tc_outcome_set_status(json_t *outcome, int exit_code, const char *text)
{
    static const char *const verdicts[] = {"passed", "violated", "inconclusive", "inconclusive"};
    const char *other = exit_code == tc_error_exit(TC_EINTERRUPTED) ? "not run" : "error";
    tc_json_set_text(outcome, "status", exit_code >= 0 && exit_code <= 3 ? verdicts[exit_code] : other);
    json_object_del(outcome, "text");
    tc_json_set_text(outcome, "text", exit_code == 0 ? NULL : text);
}

json_t *tc_outcome_of_result(const json_t *result, const char *dir, int exit_code)
{
    TC_AUTO(tc_found_list) list = {0};
    if (result)
        tc_result_list_findings(result, dir, &list);
    json_t *outcome = json_pack("{si so}", "exit", exit_code, "findings", tc_found_write(&list));
    tc_json_set_text(outcome, "protocol", tc_json_string(result, "protocol"));
    tc_json_set_text(outcome, "world", tc_json_string(result, "world"));
    tc_names_store(outcome, tc_names_of(result));
    return outcome;
}

json_t *tc_outcome_open(json_t *object, const char *name, json_t *(*make)(void))
{
    if (!tc_json_has(object, name))
        tc_json_set(object, name, make());
    return json_object_get(object, name);
}

#define FORMAT_INTO(text, format)                                                                                      \
    va_list arguments;                                                                                                 \
    va_start(arguments, format);                                                                                       \
    tc_buf_vformat(&(text), format, arguments);                                                                        \
    va_end(arguments)

void tc_outcome_omit(json_t *object, const char *part, const char *format, ...)
{
    struct tc_buf text = {0};
    FORMAT_INTO(text, format);
    json_object_set_new_nocheck(tc_outcome_open(object, "omissions", json_object), part, tc_json_take_text(&text));
    if (tc_json_has(object, "outcomes") && tc_json_integer(object, "exit") == 0)
        tc_json_set(object, "exit", json_integer(3));
}

void tc_outcome_remark(json_t *object, const char *kind, const char *name, const char *format, ...)
{
    TC_AUTO(tc_buf) text = {0};
    json_t *remarks = tc_outcome_open(object, "remarks", json_array);
    FORMAT_INTO(text, format);
    if (remarks)
        tc_remark_add(&remarks, kind, name, "%s", tc_buf_get(&text));
}

void tc_outcome_note(json_t *object, const char *format, ...)
{
    struct tc_buf text = {0};
    FORMAT_INTO(text, format);
    json_array_append_new(tc_outcome_open(object, "notes", json_array), tc_json_take_text(&text));
}

/* ---- in a worker ---- */

/* It marks the result first, so that files are never missing without an explanation. */
void tc_outcome_prune(const char *dir)
{
    static const char *const kept[] = {"result.json",
                                       "junit.xml",
                                       "report.html",
                                       "metrics.tsv",
                                       "evidence/",
                                       "plots/latency.tsv",
                                       "plots/series.tsv",
                                       "environment.txt",
                                       "plots/latency_cdf.tsv",
                                       TC_HTML_GATE_FILE,
                                       NULL};
    struct tc_error ignored = {0}; /* the files stay then */
    json_auto_t *result = tc_result_read(dir, &ignored);
    if (!tc_json_has(result, "claims") || tc_json_true(result, "pruned"))
        return;
    tc_json_add_note(result, TC_NOTE_PRUNED, PRUNED);
    tc_json_set(result, "pruned", json_true());
    if (tc_json_save(dir, "result.json", result, &ignored) < 0)
        return;
    (void)tc_files_remove(dir, kept);
    (void)tc_report_render(dir, &ignored);
}

static int make_directory(const struct tc_job *job, const json_t *words, uint64_t seed, char dir[static TC_PATH_MAX],
                          struct tc_error *err)
{
    if (tc_json_true(job->spec, "is_inside")) {
        char line[TC_SHELL_LINE_MAX];
        tc_argv_write(words, line, sizeof line);
        (void)snprintf(dir, TC_PATH_MAX, "%.500s/%08" PRIx32, job->dir, (uint32_t)tc_random_mix_text(0, line));
        return 0;
    }
    const int status = tc_recorder_directory(job->out_dir, tc_json_string(job->spec, "name"), seed, dir, err);
    return status < 0 || tc_json_has(job->spec, "folder") ? status : tc_html_mark_gate(dir, job->dir, err);
}

json_t *tc_outcome_make_run(const struct tc_job *job, const json_t *words, uint64_t seed, json_t **result,
                            struct tc_error *err)
{
    char dir[TC_PATH_MAX];
    struct tc_job_run run;
    TC_AUTO(tc_buf) unfit = {0};
    json_auto_t *all = json_deep_copy(words);
    tc_argv_add_seed(all, seed);
    if (make_directory(job, all, seed, dir, err) < 0)
        return NULL;
    if (tc_known_path())
        tc_argv_add(all, "--known", tc_known_path());
    tc_job_run(job, all, dir, &run);
    json_t *outcome = tc_outcome_of_run(run.result, run.exit_code, run.error);
    if (tc_out_read(dir, TC_HTML_UNFIT_FILE, TC_ERROR_TEXT_MAX, &unfit, NULL) == 0)
        tc_json_set_text(outcome, "unfit", tc_buf_get(&unfit));
    if (tc_narrow_is_needed(run.result))
        tc_json_set(outcome, "can_narrow", json_true());
    if (run.result)
        tc_json_set_text(outcome, "dir", dir);
    else
        tc_out_forget_directory(dir);
    if (run.exit_code == 0 && tc_json_true(job->spec, "prunes"))
        tc_outcome_prune(dir);
    if (result)
        *result = run.result;
    return outcome;
}

/* ---- in a source ---- */

json_t *tc_outcome_take(const struct tc_batch_end *end, uint64_t seed)
{
    json_t *outcome = end->outcome ? json_deep_copy(end->outcome) : json_object();
    const bool is_stopped = end->state == TC_BATCH_NOT_RUN || end->state == TC_BATCH_CUT;
    if (end->state == TC_BATCH_FAILED)
        tc_json_set(outcome, "exit", json_integer(tc_error_exit(end->error.code)));
    if (!end->outcome)
        tc_outcome_set_status(outcome, tc_error_exit(is_stopped ? TC_EINTERRUPTED : TC_EINTERNAL), end->error.text);
    else if (is_stopped && tc_json_is(outcome, "status", "error")) /* the stop says nothing about the run */
        tc_json_set_text(outcome, "status", "not run");
    tc_json_set(outcome, "seed", json_sprintf("0x%08" PRIx64, seed));
    tc_json_set(outcome, "seconds", json_real(end->seconds));
    if (json_object_del(outcome, "dir") < 0)
        return outcome;
    tc_json_set_text(outcome, "directory", end->dir);
    TC_JSON_EACH (found, json_object_get(outcome, "findings"))
        tc_json_set_text(found, "directory", end->dir);
    return outcome;
}

const char *tc_outcome_find_damage(const json_t *outcome)
{
    const int64_t code = tc_json_integer(outcome, "exit");
    if (tc_json_has(outcome, "unrestored"))
        return "the running cluster was not restored";
    if (tc_json_has(outcome, "punishment"))
        return "the running chain's validators have changed";
    const bool is_unreachable = code == tc_error_exit(TC_EUNREACHABLE) || code == tc_error_exit(TC_EPERMISSION);
    return is_unreachable ? "the running cluster could not be intercepted" : NULL;
}

enum tc_part_status tc_outcome_weigh(const json_t *outcome)
{
    if (tc_json_find(json_object_get(outcome, "findings"), "state", "new") || tc_json_is(outcome, "status", "violated"))
        return TC_PART_VIOLATED;
    if (tc_json_is(outcome, "status", "error"))
        return TC_PART_ERROR;
    if (json_array_size(json_object_get(outcome, "thresholds")) > 0)
        return TC_PART_MISSED;
    if (tc_json_is(outcome, "status", "not run"))
        return TC_PART_UNTESTED;
    return tc_json_is(outcome, "status", "passed") ? TC_PART_HELD : TC_PART_OPEN;
}

json_t *tc_outcome_conclude(const struct tc_campaign *campaign, json_t *outcomes)
{
    struct tc_parts parts = {0};
    tc_parts_add(&parts, TC_PART_HELD, false, campaign->is_partial);
    tc_parts_add(&parts, TC_PART_INTERRUPTED, false, tc_campaign_is_interrupted(campaign));
    TC_JSON_EACH (outcome, outcomes) {
        if (tc_outcome_weigh(outcome) == TC_PART_ERROR)
            tc_parts_add_error(&parts, (int)tc_json_integer(outcome, "exit"));
        else
            tc_parts_add(&parts, tc_outcome_weigh(outcome), false, 1);
    }
    return json_pack("{ss ss si so}", "scenario", tc_json_string(campaign->spec, "name"), "source",
                     tc_json_string(campaign->spec, "source"), "exit", tc_parts_exit_code(&parts), "outcomes",
                     outcomes);
}

/* ---- narrowing, which amends a run's result.json ---- */

static json_t *read_again(const struct tc_job *job, struct tc_error *err)
{
    const json_t *result = tc_result_read(json_string_value(job->hints), err);
    return result ? tc_outcome_of_run(result, 1, "") : NULL;
}

static void take_amended(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    TC_JSON_EACH (found, json_object_get(end->outcome, "findings"))
        tc_json_share(found, end->owner, "directory");
    tc_json_share(end->owner, end->outcome, "findings breach summary");
}

static void take_narrowed(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *outcome = end->owner;
    if (tc_json_true(campaign->spec, "shows_runs"))
        tc_narrow_print(end->outcome);
    json_object_set(outcome, "variants", json_object_get(end->outcome, "variants"));
    tc_campaign_add(campaign, &(struct tc_test_batch){.name = tc_json_string(outcome, "narrowed"),
                                                      .hints = json_incref(json_object_get(outcome, "directory")),
                                                      .work = read_again,
                                                      .take = take_amended,
                                                      .owner = outcome,
                                                      .is_closing = true,
                                                      .is_everywhere = true});
}

void tc_outcome_narrow(struct tc_campaign *campaign, const char *name, json_t *words, json_t *ids, json_t *outcome)
{
    TC_AUTO(tc_buf) own = {0};
    tc_buf_format(&own, "narrow %s", name);
    tc_json_set(outcome, "narrowed", json_sprintf("narrowed %s", name));
    tc_argv_add(words, "--seed", tc_json_string(outcome, "seed"));
    json_t *spec = json_pack("{so sO so*}", "words", words, "dir", json_object_get(outcome, "directory"), "ids", ids);
    tc_narrow_add(campaign,
                  (struct tc_test_batch){.name = tc_buf_get(&own),
                                         .tests = spec,
                                         .take = take_narrowed,
                                         .owner = outcome,
                                         .need = (enum tc_batch_need)tc_json_integer(campaign->spec, "need")});
}
