#include "measure.h"

#include "proxy/base/bytes.h"
#include "reports/json.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* Copies the text without the spaces around it. False if it does not fit. */
static bool copy_trimmed(const char *text, size_t len, char *to, size_t size)
{
    const struct tc_slice part = tc_slice_trim((struct tc_slice){(const uint8_t *)text, len});
    return (size_t)snprintf(to, size, "%.*s", (int)part.len, (const char *)part.data) < size;
}

/* Sets the condition if the metric `name` has this statistic. Only a time needs a unit. */
static int try_statistic(const struct tc_metrics *metrics, const char *name, const char *statistic,
                         struct tc_measure_spec *out, struct tc_error *err)
{
    int status = TC_EUSAGE;
    bool met;
    double value;
    for (int with_unit = 0; with_unit < 2 && status < 0; with_unit++) {
        out->is_time = with_unit;
        snprintf(out->condition, sizeof out->condition, "%s>=0%s", statistic, with_unit ? "s" : "");
        status = tc_metrics_threshold(metrics, name, out->condition, &met, &value, with_unit ? err : NULL);
    }
    return status;
}

int tc_measure_parse(const struct tc_metrics *metrics, const char *text, struct tc_measure_spec *out,
                     struct tc_error *err)
{
    static const char *const usual[] = {"p(50)", "rate", "value", "count", "max"};
    const size_t head = strcspn(text, ":{=");
    const char *metric = text[head] == ':' ? text + head + 1 : text, *equals = strchr(metric, '=');
    char name[sizeof out->metric];
    bool met;
    double value;
    *out = (struct tc_measure_spec){0};
    if (!copy_trimmed(text, text[head] == ':' ? head : strlen(text), out->label, sizeof out->label) || !out->label[0] ||
        !copy_trimmed(metric, strcspn(metric, "="), out->metric, sizeof out->metric) ||
        (equals && (!copy_trimmed(equals + 1, strlen(equals + 1), out->statistic, sizeof out->statistic) ||
                    strpbrk(out->statistic, "<>=!"))))
        return tc_error_set(err, TC_EUSAGE,
                            "expected [LABEL:]METRIC[=STATISTIC], as in latency:client_latency=p(99), found '%.200s'",
                            text);
    copy_trimmed(out->metric, strcspn(out->metric, "{"), name, sizeof name);
    for (size_t i = 0; !out->statistic[0] && i < sizeof usual / sizeof *usual; i++)
        if (try_statistic(metrics, name, usual[i], out, NULL) == 0)
            snprintf(out->statistic, sizeof out->statistic, "%s", usual[i]);
    const int status = try_statistic(metrics, name, out->statistic[0] ? out->statistic : usual[0], out, err);
    return status < 0 ? status : tc_metrics_threshold(metrics, out->metric, out->condition, &met, &value, err);
}

int tc_measure_parse_condition(const struct tc_metrics *metrics, const char *text, struct tc_measure_spec *out,
                               struct tc_error *err)
{
    const size_t len = strcspn(text, "=<>");
    bool met;
    double value;
    *out = (struct tc_measure_spec){0};
    if (text[len] != '=' || !copy_trimmed(text, len, out->metric, sizeof out->metric) ||
        !copy_trimmed(text + len + 1, strlen(text + len + 1), out->condition, sizeof out->condition))
        return tc_error_set(err, TC_EUSAGE, "expected METRIC=CONDITION, as in view_changes=count==0, found '%.200s'",
                            text);
    return tc_metrics_threshold(metrics, out->metric, out->condition, &met, &value, err);
}

static void print_value(const struct tc_sweep_entry *entry, const struct tc_measure_spec *measure, double value,
                        bool met, bool is_bound)
{
    TC_AUTO(tc_buf) text = {0};
    if (isnan(value))
        tc_buf_add(&text, "no data");
    else if (entry->key == TC_SWEEP_HOLDS)
        tc_buf_add(&text, met ? "yes" : "no");
    else
        tc_buf_value(&text, value, measure->is_time ? "ns" : "");
    printf("%-9s %s: %s%s\n", entry->key == TC_SWEEP_HOLDS ? "holds" : "measure",
           entry->key == TC_SWEEP_HOLDS ? entry->text : measure->label, tc_buf_get(&text),
           is_bound ? " (" TC_JSON_PROCESSOR_BOUND ")" : "");
}

int tc_measures_report(const struct tc_metrics *metrics, const struct tc_sweep_spec *sweep, const char *dir,
                       bool is_silent, struct tc_error *err)
{
    if (sweep->entry_count == 0)
        return 0;
    json_auto_t *file = json_pack("{s:[], s:[]}", "measures", "holds");
    int status = 0;
    for (const struct tc_sweep_entry *e = sweep->entries; e < sweep->entries + sweep->entry_count && status == 0; e++) {
        struct tc_measure_spec measure = {0};
        bool met;
        double value;
        if (e->key != TC_SWEEP_MEASURE && e->key != TC_SWEEP_HOLDS)
            continue;
        status =
            (e->key == TC_SWEEP_HOLDS ? tc_measure_parse_condition : tc_measure_parse)(metrics, e->text, &measure, err);
        if (status < 0 ||
            (status = tc_metrics_threshold(metrics, measure.metric, measure.condition, &met, &value, err)) < 0)
            break;
        const bool is_bound = isfinite(value) && tc_metrics_threshold_basis(metrics, measure.metric, measure.condition,
                                                                            value) == TC_PROCESSOR_BOUND;
        json_t *item = json_pack("{s:o, s:b}", "value",
                                 isfinite(value) ? json_real(measure.is_time ? value / 1e9 : value) : json_null(),
                                 "processor_bound", is_bound);
        if (e->key == TC_SWEEP_HOLDS)
            tc_json_set(item, "met", json_boolean(met));
        json_array_append_new(json_object_get(file, e->key == TC_SWEEP_HOLDS ? "holds" : "measures"), item);
        if (!is_silent)
            print_value(e, &measure, value, met, is_bound);
    }
    if (status == 0)
        status = tc_json_save(dir, TC_MEASURES_FILE, file, err);
    return status;
}
