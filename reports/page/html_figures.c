/* The measurements: phases, cost compared with the formula, and all metrics. */
#include "proxy/base/worlds.h"
#include "reports/words.h"
#include "run_parts.h"

#include <stdio.h>
#include <string.h>

static void add_recoveries(struct tc_doc *section, const json_t *result)
{
    const json_t *list = json_object_get(result, "recoveries_ns");
    if (tc_json_ns(result, "recovered_ns") == TC_NEVER_NS)
        return;
    struct tc_buf *text = tc_doc_buf(tc_doc_add(section, TC_DOC_PARAGRAPH, NULL));
    tc_words_add(text, tc_words_protocol(result),
                 "Decisions paused for longer than the view timer and than is usual here; ");
    tc_buf_format(text, "the first one after the pause came %.3f s into the run",
                  (double)tc_json_ns(result, "recovered_ns") / 1e9);
    TC_JSON_EACH (one, list) {
        if (one_at > 0)
            tc_buf_format(text, "%s%.1f s",
                          one_at == 1                           ? ", after later pauses at "
                          : one_at + 1 == json_array_size(list) ? " and "
                                                                : ", ",
                          (double)json_integer_value(one) / 1e9);
    }
    tc_buf_add(text, ".");
}

/* Whether operations are known: a chain's blocks may contain transactions of other clients. */
static bool has_operations(const json_t *phases)
{
    TC_JSON_EACH (phase, phases)
        if (tc_json_number(phase, "operations_per_s") > 0)
            return true;
    return false;
}

/* A capture without phases has one row. */
static const char *name_phase(const json_t *result, const json_t *phase)
{
    bool whole = !tc_world_of(tc_json_string(result, "world"))->can_attack;
    TC_JSON_EACH (other, json_object_get(result, "phases"))
        whole &= other == phase || tc_json_ns(other, "begin_ns") == TC_NEVER_NS;
    return whole ? "all of it" : tc_json_string(phase, "name");
}

/* The count of one phase, or of the whole run for "". */
static uint64_t count_view_changes(const json_t *result, const char *phase)
{
    char tags[64];
    snprintf(tags, sizeof tags, "%s%s", *phase ? "phase:" : "", phase);
    TC_JSON_EACH (metric, json_object_get(result, "metrics")) {
        const double value = tc_json_number(metric, "value");
        if (tc_json_is(metric, "name", "view_changes") && tc_json_is(metric, "tags", tags) && value > 0 && value < 1e15)
            return (uint64_t)value;
    }
    return 0;
}

/* The rates and latencies of a phase: the column's name and label, the phase's member, and the metric with the same
 * value. */
static const struct speed {
    const char *name, *label, *member, *metric, *statistic;
} speeds[] = {{"Per second", "per second", "decisions_per_s", "decisions", "rate"},
              {"Latency p50", "latency p50", "latency_p50_ns", "decision_latency", "p50"},
              {"p95", "latency p95", "latency_p95_ns", "decision_latency", "p95"},
              {"p99", "latency p99", "latency_p99_ns", "decision_latency", "p99"}},
  operation_speed = {"Operations/s", "operations/s", "operations_per_s", "throughput", "rate"};

/* Returns whether the value is left out, because it is processor-bound. */
static bool add_speed(struct tc_doc *row, const json_t *result, const json_t *phase, const struct speed *speed)
{
    char tags[64];
    snprintf(tags, sizeof tags, "phase:%s", tc_json_string(phase, "name"));
    const bool is_bound = tc_json_is_processor_bound(tc_json_metric(result, speed->metric, tags, speed->statistic));
    if (is_bound)
        tc_doc_styled(tc_doc_cell(row, NULL), TC_DOC_SPAN, "fine", "not judged");
    else if (strcmp(speed->statistic, "rate") == 0)
        tc_page_cell_rate(row, phase, speed->member);
    else
        tc_doc_cell_duration(row, tc_json_ns(phase, speed->member));
    return is_bound;
}

static void add_number_column(struct tc_doc *table, const char *name, const char *label)
{
    tc_doc_column(table, &(struct tc_column){.name = name, .label = label, .is_number = true});
}

void tc_page_phases(struct tc_doc *section, const json_t *result)
{
    static const char *const names[] = {"Phase", "Lasted", "Decisions"};
    const json_t *phases = json_object_get(result, "phases");
    const bool operations = has_operations(phases), changes = count_view_changes(result, "") > 0;
    struct tc_doc *table = tc_page_table(section, names, sizeof names / sizeof *names, 1);
    bool has_bound = false;
    for (size_t k = 0; k < sizeof speeds / sizeof *speeds; k++)
        add_number_column(table, speeds[k].name, speeds[k].label);
    if (changes) {
        TC_AUTO(tc_buf) name = {0};
        tc_words_add(&name, tc_words_protocol(result), "View changes");
        add_number_column(table, tc_buf_get(&name), NULL);
    }
    if (operations)
        add_number_column(table, operation_speed.name, operation_speed.label);
    TC_JSON_EACH (phase, phases) {
        uint64_t begin = tc_json_ns(phase, "begin_ns"), end = tc_json_ns(phase, "end_ns");
        if (begin == TC_NEVER_NS || end == TC_NEVER_NS)
            continue;
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, name_phase(result, phase));
        tc_doc_cell_duration(row, end > begin ? end - begin : 0);
        tc_page_cell_count(row, phase, "decisions");
        for (size_t k = 0; k < sizeof speeds / sizeof *speeds; k++)
            has_bound |= add_speed(row, result, phase, &speeds[k]);
        if (changes)
            tc_doc_cell_count(row, count_view_changes(result, tc_json_string(phase, "name")));
        if (operations)
            has_bound |= add_speed(row, result, phase, &operation_speed);
    }
    if (has_bound)
        tc_doc_styled(section, TC_DOC_PARAGRAPH, "note",
                      "What is not judged depends on the processor, which is only modelled here. The plots of these "
                      "values show the model's speed, not the program's: a live run measures that.");
    add_recoveries(section, result);
}

const char *tc_page_name_values(const json_t *result)
{
    return tc_world_of(tc_json_string(result, "world"))->has_machines ? "Modelled" : "Measured";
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
    double sum = 0;
    TC_JSON_EACH (row, json_object_get(json_object_get(result, "cost"), "by_type"))
        if (tc_json_is(row, "kind", kind))
            sum += tc_json_number(row, "messages");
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

static void add_cost_cell(struct tc_doc *row, double value)
{
    struct tc_doc *cell = tc_doc_cell(row, NULL);
    if (value >= 0)
        tc_buf_value(tc_doc_buf(cell), value, "");
}

static void add_cost_row(struct tc_doc *row, const char *kind, double expected, const double measured[3],
                         const bool has[3])
{
    tc_doc_cell(row, kind);
    add_cost_cell(row, expected);
    for (size_t i = 0; i < 3; i++)
        if (has[i])
            add_cost_cell(row, measured[i]);
}

/* One row for each kind of message; `together` receives the sum of the kinds in the formula. */
static void add_cost_rows(struct tc_doc *table, const json_t *result, const bool has[3], double together[3])
{
    static const char *const phases[] = {"before", "during", "after"};
    for (size_t k = 0; k < COST_KINDS; k++) {
        double expected = find_expected_cost(result, cost_kinds[k][0]), measured[3], most = -1;
        for (size_t i = 0; i < 3; i++) {
            measured[i] = find_measured_cost(result, phases[i], cost_kinds[k][0]);
            most = measured[i] > most ? measured[i] : most;
            if (expected > 0 && measured[i] >= 0)
                together[i] = measured[i] + (together[i] < 0 ? 0 : together[i]);
        }
        if (expected <= 0 && most < 0)
            continue;
        struct tc_doc *row = tc_doc_row(table);
        add_cost_row(row, cost_kinds[k][1], expected > 0 ? expected : -1, measured, has);
    }
}

void tc_page_cost(struct tc_doc *root, const json_t *result)
{
    static const char *const phases[] = {"before", "during", "after"}, *const titles[] = {"Before", "During", "After"};
    const char *names[5] = {"Messages per decision", "Formula"};
    double together[3] = {-1, -1, -1};
    size_t columns = 2;
    bool has[3];
    if (!json_is_object(json_object_get(result, "cost")))
        return;
    for (size_t i = 0; i < 3; i++) {
        has[i] = has_cost(result, phases[i]);
        if (has[i])
            names[columns++] = titles[i];
    }
    struct tc_doc *section = tc_page_section(
        root, result, "cost", "Cost compared with the formula",
        "Messages between replicas for one decision, measured in each phase of the run. The formula is that of a "
        "decision without failures. It does not include checkpoints, view changes and relayed messages.");
    struct tc_doc *table = tc_page_table(section, names, columns, 1);
    add_cost_rows(table, result, has, together);
    struct tc_doc *row = tc_doc_styled(table, TC_DOC_ROW, "sum", NULL);
    add_cost_row(row, "all kinds in the formula",
                 tc_json_number(json_object_get(result, "cost"), "messages_per_decision"), together, has);
}

void tc_page_metrics(struct tc_doc *root, const json_t *result)
{
    const char *const names[] = {"Metric", "Of", "Statistic", tc_page_name_values(result)};
    const json_t *list = json_object_get(result, "metrics");
    if (json_array_size(list) == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, "metrics", "All that was measured");
    struct tc_doc *fold = tc_doc_addf(section, TC_DOC_FOLD, "%zu values", json_array_size(list));
    struct tc_doc *table = tc_page_table(fold, names, 4, 3);
    TC_JSON_EACH (metric, list) {
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, tc_json_string(metric, "name"));
        tc_doc_cell(row, tc_json_string(metric, "tags"));
        tc_doc_cell(row, tc_json_string(metric, "statistic"));
        struct tc_buf *value = tc_doc_buf(tc_doc_cell(row, NULL));
        if (tc_json_has(metric, "value"))
            tc_buf_value(value, tc_json_number(metric, "value"), tc_json_string(metric, "unit"));
        tc_buf_add(value, tc_json_is_processor_bound(metric) ? " (" TC_JSON_PROCESSOR_BOUND ")" : "");
    }
}
