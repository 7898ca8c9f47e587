/* From the runs of a sweep to the values and verdicts of its points, and their words. */
#include "proxy/base/order.h"
#include "sweep.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define INTERRUPTED 130
#define SAMPLES_MAX 128

/* The lightest first. Any other word, such as "beyond f", weighs like the last. */
static const char *const verdicts[] = {"holds",     "expected", TC_SWEEP_NOT_RUN, "inconclusive",
                                       "threshold", "error",    "violated"};
#define VERDICTS (sizeof verdicts / sizeof *verdicts)

bool tc_sweep_is_result(const json_t *result)
{
    return tc_json_has(result, "points") && tc_json_has(result, "variables");
}

static size_t rank_verdict(const json_t *run)
{
    size_t rank = 0;
    while (rank + 1 < VERDICTS && strcmp(verdicts[rank], tc_json_string(run, "verdict")) != 0)
        rank++;
    return rank;
}

bool tc_sweep_is_worse(const json_t *run, const json_t *other)
{
    if (tc_json_true(run, "fails") != tc_json_true(other, "fails"))
        return tc_json_true(run, "fails");
    return rank_verdict(run) > rank_verdict(other);
}

const json_t *tc_sweep_worst_run(const json_t *point)
{
    const json_t *run, *worst = NULL;
    size_t i;
    json_array_foreach(json_object_get(point, "runs"), i, run)
    {
        if (!worst || tc_sweep_is_worse(run, worst))
            worst = run;
    }
    return worst;
}

static json_t *summarise_measure(const json_t *runs, const char *label)
{
    double samples[SAMPLES_MAX];
    size_t count = 0;
    bool is_bound = false, is_at_least = false;
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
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
    for (size_t i = 0; i < json_array_size(measures); i++) {
        const json_t *measure = json_array_get(measures, i);
        const char *label = tc_json_string(measure, "label");
        tc_json_set(summary, label, summarise_measure(json_object_get(point, "runs"), label));
    }
    tc_json_set(point, "verdict", tc_json_text(tc_json_string(worst, "verdict")));
    tc_json_set(point, "fails", json_boolean(tc_json_true(worst, "fails")));
    tc_json_set(point, "measures", summary);
}

int tc_sweep_judge(json_t *result, int ended)
{
    const json_t *points = json_object_get(result, "points"), *worst = NULL;
    struct tc_buf sentence = {0};
    size_t counts[VERDICTS] = {0}, tolerated = 0;
    for (size_t i = 0; i < json_array_size(points); i++) {
        json_t *point = json_array_get(points, i);
        judge_point(json_object_get(result, "measures"), point);
        const json_t *run = tc_sweep_worst_run(point);
        counts[rank_verdict(run)]++;
        tolerated += tc_json_has(run, "exit") && rank_verdict(run) > 0 && !tc_json_true(run, "fails");
        if (tc_json_true(run, "fails") && (!worst || tc_sweep_is_worse(run, worst)))
            worst = run;
    }
    const int found = (int)tc_json_integer(worst, "exit"),
              code = ended == INTERRUPTED || (ended && found != 1) ? ended : found;
    tc_buf_format(&sentence, "%zu point%s", json_array_size(points), json_array_size(points) == 1 ? "" : "s");
    if (tc_json_integer(result, "seeds") > 1)
        tc_buf_format(&sentence, " with %d seeds each", (int)tc_json_integer(result, "seeds"));
    const char *before = ": ";
    for (size_t rank = VERDICTS; rank-- > 0;) {
        if (counts[rank] == 0)
            continue;
        tc_buf_format(&sentence, "%s%zu %s", before, counts[rank],
                      rank == 0 && counts[0] > 1 ? "hold" : verdicts[rank]);
        before = ", ";
    }
    if (tolerated > 0)
        tc_buf_format(&sentence, " (%zu expected or allowed)", tolerated);
    tc_json_set(result, "exit", json_integer(code));
    tc_json_set(result, "verdict",
                json_string(code == 0             ? "holds"
                            : code == 1           ? "violated"
                            : code == 2           ? "threshold"
                            : code == 3           ? "inconclusive"
                            : code == INTERRUPTED ? "interrupted"
                                                  : "error"));
    tc_json_set(result, "sentence", tc_json_take_text(&sentence));
    return code;
}

/* ---- words ---- */

/* `digits` are significant; whole numbers from 1,000 on keep all of theirs. */
static void add_number(double value, const char *unit, int digits, struct tc_buf *out)
{
    const bool is_time = strcmp(unit, "s") == 0, is_short = is_time && value != 0 && fabs(value) < 1;
    if (is_short)
        value *= 1e3;
    if (value >= 999.5 && value < 1e18 && (digits <= 3 || value == floor(value)))
        tc_buf_count(out, (uint64_t)llround(value));
    else
        tc_buf_format(out, "%.*g", digits, value);
    tc_buf_add(out, is_short ? " ms" : is_time ? " s" : strcmp(unit, "1/s") == 0 ? "/s" : "");
}

void tc_sweep_add_value(const json_t *value, const char *unit, struct tc_buf *out)
{
    if (json_is_number(value))
        add_number(json_number_value(value), unit, 9, out);
    else
        tc_buf_add(out, json_is_string(value) ? json_string_value(value) : "?");
}

void tc_sweep_add_point(const json_t *result, const json_t *point, struct tc_buf *out)
{
    const json_t *variables = json_object_get(result, "variables");
    for (size_t i = 0; i < json_array_size(variables); i++) {
        const json_t *variable = json_array_get(variables, i);
        const char *name = tc_json_string(variable, "name");
        tc_buf_format(out, "%s%s=", i ? ", " : "", name);
        tc_sweep_add_value(json_object_get(json_object_get(point, "values"), name), tc_json_string(variable, "unit"),
                           out);
    }
    if (json_array_size(variables) == 0)
        tc_buf_add(out, tc_json_string(json_object_get(result, "bisect"), "name"));
}

void tc_sweep_add_measure(const json_t *point, const json_t *measure, struct tc_buf *median, struct tc_buf *spread)
{
    const json_t *item = json_object_get(json_object_get(point, "measures"), tc_json_string(measure, "label"));
    const char *unit = tc_json_string(measure, "unit");
    const size_t runs = json_array_size(json_object_get(point, "runs"));
    const int digits = *tc_json_string(measure, "statistic") ? 3 : 9; /* a bisection finds a value that can be set */
    struct tc_buf least = {0}, most = {0};
    if (!tc_json_has(item, "median")) {
        tc_buf_add(median, "?");
        return;
    }
    tc_buf_add(median, tc_json_true(item, "at_least") ? "≥ " : "");
    add_number(tc_json_number(item, "median"), unit, digits, median);
    tc_buf_add(median, tc_json_true(item, "processor_bound") ? " *" : "");
    add_number(tc_json_number(item, "least"), *unit == 's' ? unit : "", digits, &least);
    add_number(tc_json_number(item, "most"), *unit == 's' ? unit : "", digits, &most);
    if (strcmp(tc_buf_get(&least), tc_buf_get(&most)) != 0)
        tc_buf_format(spread, "%s to %s", tc_buf_get(&least), tc_buf_get(&most));
    if ((size_t)tc_json_integer(item, "known") < runs)
        tc_buf_format(spread, "%sin %d of %zu runs", spread->len ? ", " : "", (int)tc_json_integer(item, "known"),
                      runs);
    tc_buf_free(&least);
    tc_buf_free(&most);
}

void tc_sweep_add_question(const json_t *result, struct tc_buf *out)
{
    const json_t *bisect = json_object_get(result, "bisect"), *holds = json_object_get(bisect, "holds");
    const char *unit = tc_json_string(json_array_get(json_object_get(result, "measures"), 0), "unit");
    if (!bisect)
        return;
    tc_buf_format(out, "the largest %s from ", tc_json_string(bisect, "name"));
    tc_sweep_add_value(json_object_get(bisect, "least"), unit, out);
    tc_buf_add(out, " to ");
    tc_sweep_add_value(json_object_get(bisect, "most"), unit, out);
    tc_buf_add(out, ", in steps of ");
    tc_sweep_add_value(json_object_get(bisect, "precision"), unit, out);
    tc_buf_add(out, json_array_size(holds) ? ", with " : ", with which the run passes");
    for (size_t i = 0; i < json_array_size(holds); i++) {
        const json_t *condition = json_array_get(holds, i);
        tc_buf_add(out, i ? " and " : "");
        tc_sweep_add_value(condition, "", out);
    }
}

void tc_sweep_add_legend(const json_t *result, struct tc_buf *out)
{
    bool has_unknown = false, has_bound = false, has_end = false;
    const json_t *points = json_object_get(result, "points");
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *point = json_array_get(points, i);
        const char *label;
        const json_t *item;
        json_object_foreach(json_object_get(point, "measures"), label, item)
        {
            has_unknown |= !tc_json_has(item, "median");
            has_bound |= tc_json_true(item, "processor_bound");
            has_end |= tc_json_true(item, "at_least");
        }
    }
    tc_buf_add(out, has_unknown ? "? unknown: no run of the point has data for it\n" : "");
    tc_buf_add(out, has_bound
                        ? "* depends on the processor, which is only modelled here; measure it with --world live\n"
                        : "");
    tc_buf_add(out, has_end ? "≥ the condition holds at the end of the range, with at least one seed\n" : "");
}
