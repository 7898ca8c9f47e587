/* Compares the runs of a gate with those of another build. */
#include "compare.h"

#include "reports/out.h"
#include "reports/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The runs of the cases that compare timings: for each case those of the other build and this one's. */
struct timings {
    uint32_t count;
    struct tc_runs (*runs)[2];
    struct tc_comparison *comparisons;
};

int tc_gate_add_finding(struct tc_gate_result *result, uint32_t at, enum tc_gate_verdict verdict, const char *finding,
                        const char *text, const char *dir, struct tc_error *err)
{
    struct tc_gate_run *run = tc_gate_add_run(result);
    if (!run)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    run->at = at;
    run->verdict = verdict;
    run->exit_code = verdict == TC_GATE_THRESHOLD ? 2 : 3;
    tc_gate_set_text(&run->finding, finding);
    tc_gate_set_text(&run->text, text);
    tc_gate_set_text(&run->dir, dir);
    return 0;
}

/* Adds what is worse, as a line of text; nothing if nothing is. */
static void describe_worse(const struct tc_comparison *c, struct tc_buf *out)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct tc_difference *one = &c->list[i];
        char change[32];
        if (!one->is_worse)
            continue;
        tc_compare_change(one, c->gauges[i]->unit, change);
        tc_buf_add(out, out->len > 0 ? "; " : "");
        tc_words_add(out, tc_words_protocol(c->a->first), c->gauges[i]->title);
        tc_buf_format(out, " %s: ", change);
        tc_buf_value(out, tc_sample_median(one->b), c->gauges[i]->unit);
        tc_buf_add(out, " instead of ");
        tc_buf_value(out, tc_sample_median(one->a), c->gauges[i]->unit);
    }
}

int tc_gate_read_runs(const struct tc_gate_result *result, uint32_t at, struct tc_runs runs[2], struct tc_error *err)
{
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < result->run_count; i++) {
        const struct tc_gate_run *run = &result->runs[i];
        const bool is_broken = run->is_other && run->exit_code != 0; /* its timings would prove nothing */
        if (run->at == at && run->dir && !run->is_repeated && !is_broken)
            status = tc_runs_add(&runs[!run->is_other], run->dir, err);
    }
    return status;
}

/* Adds what is worse as a finding, which may be in quarantine. */
static int add_worse(const struct tc_gate_request *request, struct tc_gate_result *result, uint32_t at,
                     const char *finding, const char *text, const char *dir, struct tc_error *err)
{
    char held[1024];
    const struct tc_quarantine_entry *entry =
        tc_gate_use_quarantine(request->quarantine, result->cases[at].name, finding);
    if (!entry)
        return tc_gate_add_finding(result, at, TC_GATE_THRESHOLD, finding, text, dir, err);
    snprintf(held, sizeof held, "in quarantine until %s, owner %s: %.700s", entry->expires, entry->owner, text);
    return tc_gate_add_finding(result, at, TC_GATE_QUARANTINED, finding, held, dir, err);
}

int tc_gate_report_comparison(const struct tc_gate_request *request, struct tc_gate_result *result, uint32_t at,
                              const struct tc_comparison *c, const char *finding, struct tc_error *err)
{
    char name[TC_NAME_MAX], dir[TC_RUN_PATH_MAX];
    TC_AUTO(tc_buf) worse = {0}, sum = {0};
    const char *time = strrchr(result->dir, '/');
    tc_out_safe_name(result->cases[at].name, name, sizeof name);
    if (snprintf(dir, sizeof dir, "%s/compare-%s%s", request->out_dir, name, time ? time : "") >= (int)sizeof dir)
        return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", request->out_dir);
    int status = tc_files_claim(dir, err);
    if (status == 0)
        status = tc_compare_page(c, dir, err);
    describe_worse(c, &worse);
    tc_compare_sum_up(c, &sum);
    if (status == 0 && worse.len > 0)
        status = add_worse(request, result, at, finding, tc_buf_get(&worse), dir, err);
    else if (status == 0 && !c->can_tell)
        status = tc_gate_add_finding(result, at, TC_GATE_INCONCLUSIVE, finding, tc_buf_get(&sum), dir, err);
    else if (status == 0)
        tc_gate_note(result, "%s: %s %s/report.html", result->cases[at].name, tc_buf_get(&sum), dir);
    return status;
}

/* Says why a case could not be compared: what the other build's runs said if none passed, else `refused`. */
static int add_uncompared(const struct tc_gate_request *request, struct tc_gate_result *result, uint32_t at,
                          const struct tc_runs *other, const struct tc_error *refused, struct tc_error *err)
{
    char text[1200];
    uint32_t i = 0;
    while (i < result->run_count && !(result->runs[i].at == at && result->runs[i].is_other && result->runs[i].text))
        i++;
    if (other->count > 0 || i == result->run_count)
        snprintf(text, sizeof text, "%s", refused->text);
    else
        snprintf(text, sizeof text, "no run of %.300s passed: %.800s", request->against, result->runs[i].text);
    return tc_gate_add_finding(result, at, TC_GATE_INCONCLUSIVE, TC_GATE_TIMINGS, text, NULL, err);
}

static int compare_timings(const struct tc_gate_request *request, struct tc_gate_result *result, struct timings *t,
                           struct tc_error *err)
{
    const char *const names[2] = {request->against, "this build"};
    uint32_t found = 0, cases[TC_GATE_COMPARED_MAX];
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < t->count; i++) {
        struct tc_error why = {0};
        const uint32_t at = request->first_compared + i;
        if (request->identical >> i & 1) {
            snprintf(why.text, sizeof why.text,
                     "%.300s is identical to the program of this build, byte for byte: there is nothing to compare",
                     request->against);
            status = tc_gate_add_finding(result, at, TC_GATE_INCONCLUSIVE, TC_GATE_TIMINGS, why.text, NULL, err);
            continue;
        }
        status = tc_gate_read_runs(result, at, t->runs[i], err);
        if (status == 0 && t->runs[i][0].count > 0 && t->runs[i][1].count > 0)
            tc_runs_match_seeds(&t->runs[i][0], &t->runs[i][1]); /* a round has two seeds */
        if (status == 0 &&
            tc_compare(&t->comparisons[found], &t->runs[i][0], &t->runs[i][1], names, TC_COMPARE_TURNS, &why) == 0)
            cases[found++] = at;
        else if (status == 0)
            status = add_uncompared(request, result, at, &t->runs[i][0], &why, err);
    }
    if (status == 0)
        status = tc_compare_find(t->comparisons, found, err);
    for (uint32_t i = 0; status == 0 && i < found; i++)
        status = tc_gate_report_comparison(request, result, cases[i], &t->comparisons[i], TC_GATE_TIMINGS, err);
    return status;
}

int tc_gate_compare(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    struct timings t = {.count = request->case_count - request->first_compared - (request->baseline != NULL)};
    int status = 0;
    if (t.count > 0) {
        t.runs = calloc(t.count, sizeof *t.runs);
        t.comparisons = calloc(t.count, sizeof *t.comparisons);
        status = t.runs && t.comparisons ? compare_timings(request, result, &t, err)
                                         : tc_error_set(err, TC_EMEMORY, "out of memory");
        for (uint32_t i = 0; t.runs && i < t.count; i++) {
            tc_runs_free(&t.runs[i][0]);
            tc_runs_free(&t.runs[i][1]);
        }
        free(t.runs);
        free(t.comparisons);
    }
    return status == 0 && request->baseline ? tc_gate_compare_baseline(request, result, err) : status;
}
