/* From the runs of a sweep to the values and verdicts of its points. */
#include "verdict.h"

#include "proxy/base/order.h"
#include "proxy/runner/verdict.h"

#include <stdlib.h>

#define SAMPLES_MAX 128

static json_t *summarise_measure(const json_t *runs, const char *label)
{
    double samples[SAMPLES_MAX];
    size_t count = 0;
    bool is_bound = false, is_at_least = false;
    TC_JSON_EACH (run, runs) {
        const json_t *item = json_object_get(json_object_get(run, "measures"), label);
        if (tc_json_has(item, "value") && count < SAMPLES_MAX)
            samples[count++] = tc_json_number(item, "value");
        is_bound |= tc_json_true(item, "processor_bound");
        is_at_least |= tc_json_is(item, "found", "most");
    }
    if (count == 0)
        return json_pack("{s:n, s:n, s:n, s:i}", "median", "least", "most", "known", 0);
    qsort(samples, count, sizeof *samples, tc_compare_doubles);
    return json_pack("{s:f, s:f, s:f, s:i, s:b, s:b}", "median", (samples[(count - 1) / 2] + samples[count / 2]) / 2,
                     "least", samples[0], "most", samples[count - 1], "known", (int)count, "processor_bound", is_bound,
                     "at_least", is_at_least);
}

static void judge_point(const json_t *measures, json_t *point)
{
    const json_t *worst = tc_sweep_worst_run(point);
    json_t *summary = json_object();
    TC_JSON_EACH (measure, measures) {
        const char *label = tc_json_string(measure, "label");
        tc_json_set(summary, label, summarise_measure(json_object_get(point, "runs"), label));
    }
    tc_json_set(point, "verdict", tc_json_text(tc_json_string(worst, "verdict")));
    tc_json_set(point, "fails", json_boolean(tc_json_true(worst, "fails")));
    tc_json_set(point, "measures", summary);
}

int tc_sweep_judge(json_t *result, int ended)
{
    const json_t *points = json_object_get(result, "points");
    struct tc_parts parts = {0};
    struct tc_buf sentence = {0};
    size_t counts[TC_SWEEP_VERDICTS] = {0}, tolerated = 0;
    tc_parts_add_exit(&parts, ended);
    TC_JSON_EACH (point, points) {
        judge_point(json_object_get(result, "measures"), point);
        const json_t *run = tc_sweep_worst_run(point);
        counts[tc_sweep_rank(run)]++;
        tolerated += tc_json_has(run, "exit") && tc_sweep_rank(run) > 0 && !tc_json_true(run, "fails");
        if (tc_json_true(run, "fails"))
            tc_parts_add_exit(&parts, (int)tc_json_integer(run, "exit"));
    }
    const int code = tc_parts_exit_code(&parts);
    tc_buf_format(&sentence, "%zu point%s", json_array_size(points), json_array_size(points) == 1 ? "" : "s");
    if (tc_json_integer(result, "seeds") > 1)
        tc_buf_format(&sentence, " with %d seeds each", (int)tc_json_integer(result, "seeds"));
    const char *before = ": ";
    for (size_t rank = TC_SWEEP_VERDICTS; rank-- > 0;) {
        if (counts[rank] == 0)
            continue;
        tc_buf_format(&sentence, "%s%zu %s", before, counts[rank],
                      rank == 0 && counts[0] > 1 ? "hold" : tc_sweep_verdicts[rank]);
        before = ", ";
    }
    if (tolerated > 0)
        tc_buf_format(&sentence, " (%zu expected or allowed)", tolerated);
    tc_json_set(result, "exit", json_integer(code));
    tc_json_set(result, "verdict",
                json_string(code == 0                       ? "holds"
                            : code == 1                     ? "violated"
                            : code == 2                     ? "threshold"
                            : code == 3                     ? "inconclusive"
                            : code == TC_STATUS_INTERRUPTED ? "interrupted"
                                                            : "error"));
    tc_json_set(result, "sentence", tc_json_take_text(&sentence));
    return code;
}
