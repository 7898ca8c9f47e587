/* The measurements: phases, thresholds, cost compared with the formula, and all metrics. */
#include "html_cells.h"
#include "proxy/base/worlds.h"
#include "reports/words.h"

#include <stdio.h>
#include <string.h>

static void add_recoveries(struct tc_html *h)
{
    const json_t *list = json_object_get(h->result, "recoveries_ns"), *one;
    size_t i;
    if (tc_json_ns(h->result, "recovered_ns") == TC_NEVER_NS)
        return;
    tc_html_words(h, "<p>Decisions paused for longer than the view timer and than is usual here; ");
    tc_buf_format(h->out, "the first one after the pause came %.3f s into the run",
                  (double)tc_json_ns(h->result, "recovered_ns") / 1e9);
    json_array_foreach(list, i, one)
    {
        if (i > 0)
            tc_buf_format(h->out, "%s%.1f s",
                          i == 1                           ? ", after later pauses at "
                          : i + 1 == json_array_size(list) ? " and "
                                                           : ", ",
                          (double)json_integer_value(one) / 1e9);
    }
    tc_buf_add(h->out, ".</p>\n");
}

/* Whether operations are known: a chain's blocks may contain transactions of other clients. */
static bool has_operations(const json_t *phases)
{
    const json_t *phase;
    size_t i;
    json_array_foreach(phases, i, phase)
    {
        if (tc_json_number(phase, "operations_per_s") > 0)
            return true;
    }
    return false;
}

/* A capture without phases has one row. */
static const char *name_phase(const json_t *result, const json_t *phase)
{
    const json_t *other;
    bool whole = !tc_world_of(tc_json_string(result, "world"))->can_attack;
    size_t i;
    json_array_foreach(json_object_get(result, "phases"), i, other)
    {
        whole &= other == phase || tc_json_ns(other, "begin_ns") == TC_NEVER_NS;
    }
    return whole ? "all of it" : tc_json_string(phase, "name");
}

/* The count of one phase, or of the whole run for "". */
static uint64_t count_view_changes(const json_t *result, const char *phase)
{
    char tags[64];
    const json_t *metric;
    size_t i;
    snprintf(tags, sizeof tags, "%s%s", *phase ? "phase:" : "", phase);
    json_array_foreach(json_object_get(result, "metrics"), i, metric)
    {
        const double value = tc_json_number(metric, "value");
        if (strcmp(tc_json_string(metric, "name"), "view_changes") == 0 &&
            strcmp(tc_json_string(metric, "tags"), tags) == 0 && value > 0 && value < 1e15)
            return (uint64_t)value;
    }
    return 0;
}

/* The rates and latencies of a phase: the cell's label, the phase's member, and the metric with the same value. */
static const struct speed {
    const char *label, *member, *metric, *statistic;
} speeds[] = {{"per second", "decisions_per_s", "decisions", "rate"},
              {"latency p50", "latency_p50_ns", "decision_latency", "p50"},
              {"latency p95", "latency_p95_ns", "decision_latency", "p95"},
              {"latency p99", "latency_p99_ns", "decision_latency", "p99"}},
  operation_speed = {"operations/s", "operations_per_s", "throughput", "rate"};

/* Returns whether the value is left out, because it is processor-bound. */
static bool add_speed(struct tc_html *h, const json_t *phase, const struct speed *speed)
{
    char tags[64];
    snprintf(tags, sizeof tags, "phase:%s", tc_json_string(phase, "name"));
    const bool is_bound = tc_json_is_processor_bound(tc_json_metric(h->result, speed->metric, tags, speed->statistic));
    if (is_bound) {
        tc_cell_begin(h, speed->label, "num");
        tc_buf_add(h->out, "<span class=\"fine\">not judged</span></td>");
    } else if (strcmp(speed->statistic, "rate") == 0) {
        tc_cell_rate(h, speed->label, phase, speed->member);
    } else {
        tc_cell_duration(h, speed->label, phase, speed->member);
    }
    return is_bound;
}

void tc_html_phases(struct tc_html *h)
{
    const char *names[9] = {"Phase", "Lasted", "Decisions", "Per second", "Latency p50", "p95", "p99"};
    const json_t *phases = json_object_get(h->result, "phases"), *phase;
    const bool operations = has_operations(phases), changes = count_view_changes(h->result, "") > 0;
    struct tc_buf changes_name = {0}, changes_label = {0};
    size_t i, columns = 7;
    bool has_bound = false;
    tc_words_add(&changes_name, tc_words_protocol(h->result), "View changes");
    tc_words_add(&changes_label, tc_words_protocol(h->result), "view changes");
    if (changes)
        names[columns++] = tc_buf_get(&changes_name);
    if (operations)
        names[columns++] = "Operations/s";
    tc_cell_header(h, names, columns, 1);
    json_array_foreach(phases, i, phase)
    {
        uint64_t begin = tc_json_ns(phase, "begin_ns"), end = tc_json_ns(phase, "end_ns");
        if (begin == TC_NEVER_NS || end == TC_NEVER_NS)
            continue;
        tc_buf_add(h->out, "<tr>");
        tc_cell_text(h, "phase", name_phase(h->result, phase));
        tc_cell_begin(h, "lasted", "num");
        tc_buf_duration(h->out, end > begin ? end - begin : 0);
        tc_buf_add(h->out, "</td>");
        tc_cell_count(h, "decisions", phase, "decisions");
        for (size_t k = 0; k < sizeof speeds / sizeof *speeds; k++)
            has_bound |= add_speed(h, phase, &speeds[k]);
        if (changes) {
            tc_cell_begin(h, tc_buf_get(&changes_label), "num");
            tc_buf_count(h->out, count_view_changes(h->result, tc_json_string(phase, "name")));
            tc_buf_add(h->out, "</td>");
        }
        if (operations)
            has_bound |= add_speed(h, phase, &operation_speed);
        tc_buf_add(h->out, "</tr>\n");
    }
    tc_buf_add(h->out, "</tbody></table>\n");
    if (has_bound)
        tc_buf_add(h->out,
                   "<p class=\"note\">What is not judged depends on the processor, which is only modelled here. "
                   "The plots of these values show the model's speed, not the program's: a live run measures "
                   "that.</p>\n");
    tc_buf_free(&changes_name);
    tc_buf_free(&changes_label);
    add_recoveries(h);
}

static const char *name_values(const struct tc_html *h)
{
    return tc_world_of(tc_json_string(h->result, "world"))->has_machines ? "Modelled" : "Measured";
}

void tc_html_unjudged(struct tc_html *h)
{
    const json_t *threshold;
    size_t i;
    json_array_foreach(json_object_get(h->result, "thresholds"), i, threshold)
    {
        if (!tc_json_is_processor_bound(threshold))
            continue;
        tc_buf_add(h->out, "<p class=\"note\"><b>Not judged:</b> the threshold <code>");
        tc_html_text(h, tc_json_string(threshold, "metric"));
        tc_buf_add(h->out, " ");
        tc_html_text(h, tc_json_string(threshold, "condition"));
        tc_buf_add(h->out, "</code> ");
        tc_html_text(h, tc_json_string(threshold, "reason"));
        tc_buf_add(h->out, "</p>\n");
    }
}

void tc_html_thresholds(struct tc_html *h)
{
    const char *const names[] = {"Threshold", "Condition", "Met", name_values(h)};
    const json_t *list = json_object_get(h->result, "thresholds"), *threshold;
    size_t i;
    if (json_array_size(list) == 0)
        return;
    tc_html_section(h, "thresholds", "Thresholds of the scenario", "");
    tc_cell_header(h, names, 4, 3);
    json_array_foreach(list, i, threshold)
    {
        bool met = tc_json_true(threshold, "met");
        const bool is_judged = !tc_json_is_processor_bound(threshold);
        tc_buf_add(h->out, "<tr>");
        tc_cell_text(h, "threshold", tc_json_string(threshold, "metric"));
        tc_cell_text(h, "condition", tc_json_string(threshold, "condition"));
        tc_cell_begin(h, "met", "");
        tc_buf_format(h->out, "<span class=\"pill %s\">%s</span></td>",
                      met         ? "good"
                      : is_judged ? "bad"
                                  : "mute",
                      met         ? "met"
                      : is_judged ? "missed"
                                  : "not judged");
        struct tc_buf value = {0};
        if (is_judged)
            tc_json_threshold_value(threshold, &value);
        tc_cell_last(h, tc_json_threshold_verb(threshold), &value);
    }
    tc_buf_add(h->out, "</tbody></table></section>\n");
}

static const char *const cost_kinds[][2] = {
    {"propose", "proposals"},
    {"vote", "votes"},
    {"certificate", "certificates"},
    {"new_view", "new views"},
    {"view_change", "view changes"},
    {"checkpoint", "checkpoints"},
    {"sync", "transfer of states or blocks"},
};
#define COST_KINDS (sizeof cost_kinds / sizeof *cost_kinds)

/* Messages of a kind for each decision in a phase of the run; below 0 if they were not measured. */
static double find_measured_cost(const json_t *result, const char *phase, const char *kind)
{
    char tags[96];
    snprintf(tags, sizeof tags, "phase:%s,kind:%s", phase, kind);
    const json_t *metric = tc_json_metric(result, "messages_per_decision", tags, "value");
    return tc_json_has(metric, "value") ? tc_json_number(metric, "value") : -1;
}

/* The formula's share of one kind, which may have several message types. */
static double find_expected_cost(const json_t *result, const char *kind)
{
    const json_t *row;
    size_t i;
    double sum = 0;
    json_array_foreach(json_object_get(json_object_get(result, "cost"), "by_type"), i, row)
    {
        if (strcmp(tc_json_string(row, "kind"), kind) == 0)
            sum += tc_json_number(row, "messages");
    }
    return sum;
}

/* Whether messages were counted in this phase. */
static bool has_cost(const json_t *result, const char *phase)
{
    for (size_t k = 0; k < COST_KINDS; k++)
        if (find_measured_cost(result, phase, cost_kinds[k][0]) >= 0)
            return true;
    return false;
}

static void add_cost_cell(struct tc_html *h, const char *label, double value)
{
    tc_cell_begin(h, label, value >= 0 ? "num" : "num none");
    if (value >= 0)
        tc_buf_value(h->out, value, "");
    else
        tc_buf_add(h->out, "–");
    tc_buf_add(h->out, "</td>");
}

static void add_cost_row(struct tc_html *h, const char *kind, double expected, const double measured[3],
                         const bool has[3])
{
    static const char *const labels[] = {"before", "during", "after"};
    tc_cell_text(h, "kind", kind);
    add_cost_cell(h, "formula", expected);
    for (size_t i = 0; i < 3; i++)
        if (has[i])
            add_cost_cell(h, labels[i], measured[i]);
    tc_buf_add(h->out, "</tr>\n");
}

/* One row for each kind of message; `together` receives the sum of the kinds in the formula. */
static void add_cost_rows(struct tc_html *h, const bool has[3], double together[3])
{
    static const char *const phases[] = {"before", "during", "after"};
    for (size_t k = 0; k < COST_KINDS; k++) {
        double expected = find_expected_cost(h->result, cost_kinds[k][0]), measured[3], most = -1;
        for (size_t i = 0; i < 3; i++) {
            measured[i] = find_measured_cost(h->result, phases[i], cost_kinds[k][0]);
            most = measured[i] > most ? measured[i] : most;
            if (expected > 0 && measured[i] >= 0)
                together[i] = measured[i] + (together[i] < 0 ? 0 : together[i]);
        }
        if (expected <= 0 && most < 0)
            continue;
        tc_buf_add(h->out, "<tr>");
        add_cost_row(h, cost_kinds[k][1], expected > 0 ? expected : -1, measured, has);
    }
}

void tc_html_cost(struct tc_html *h)
{
    static const char *const phases[] = {"before", "during", "after"}, *const titles[] = {"Before", "During", "After"};
    const char *names[5] = {"Messages per decision", "Formula"};
    double together[3] = {-1, -1, -1};
    size_t columns = 2;
    bool has[3];
    if (!json_is_object(json_object_get(h->result, "cost")))
        return;
    for (size_t i = 0; i < 3; i++) {
        has[i] = has_cost(h->result, phases[i]);
        if (has[i])
            names[columns++] = titles[i];
    }
    tc_html_section(
        h, "cost", "Cost compared with the formula",
        "Messages between replicas for one decision, measured in each phase of the run. The formula is that of a "
        "decision without failures. It does not include checkpoints, view changes and relayed messages.");
    tc_cell_header(h, names, columns, 1);
    add_cost_rows(h, has, together);
    tc_buf_add(h->out, "<tr class=\"sum\">");
    add_cost_row(h, "all kinds in the formula",
                 tc_json_number(json_object_get(h->result, "cost"), "messages_per_decision"), together, has);
    tc_buf_add(h->out, "</tbody></table></section>\n");
}

void tc_html_metrics(struct tc_html *h)
{
    const char *const names[] = {"Metric", "Of", "Statistic", name_values(h)};
    const json_t *list = json_object_get(h->result, "metrics"), *metric;
    size_t i;
    if (json_array_size(list) == 0)
        return;
    tc_html_section(h, "metrics", "All that was measured", "");
    tc_buf_format(h->out, "<details><summary>%zu values</summary>\n", json_array_size(list));
    tc_cell_header(h, names, 4, 3);
    json_array_foreach(list, i, metric)
    {
        tc_buf_add(h->out, "<tr>");
        tc_cell_text(h, "metric", tc_json_string(metric, "name"));
        tc_cell_text(h, "of", tc_json_string(metric, "tags"));
        tc_cell_text(h, "statistic", tc_json_string(metric, "statistic"));
        struct tc_buf value = {0};
        if (tc_json_has(metric, "value"))
            tc_buf_value(&value, tc_json_number(metric, "value"), tc_json_string(metric, "unit"));
        tc_buf_add(&value, tc_json_is_processor_bound(metric) ? " (" TC_JSON_PROCESSOR_BOUND ")" : "");
        tc_cell_last(h, "measured", &value);
    }
    tc_buf_add(h->out, "</tbody></table></details></section>\n");
}
