/* From the entries of a sweep to its points, measures and plots. Every mistake shows here, before the first run. */
#include "sweep.h"

#include "proxy/run/session/session.h"
#include "verdict.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BUCKET_NS UINT64_C(100000000)

#define NAME(ident, name) name,
static const char *const key_names[] = {TC_SWEEP_KEYS(NAME)};
#undef NAME

static int blame_entry(const struct tc_sweep_entry *entry, const char *path, struct tc_error *err)
{
    return entry->line ? tc_error_wrap(err, "%s:%u: sweep.%s", path, entry->line, key_names[entry->key])
                       : tc_error_wrap(err, "--%s", key_names[entry->key]);
}

/* The text of the last entry with this key; NULL if there is none. */
static const char *find_text(const struct tc_sweep_spec *spec, enum tc_sweep_key key)
{
    for (uint32_t i = spec->entry_count; i-- > 0;)
        if (spec->entries[i].key == key)
            return spec->entries[i].text;
    return NULL;
}

static bool is_variable(const struct tc_sweep_plan *plan, const char *name)
{
    for (uint32_t i = 0; i < plan->variable_count; i++)
        if (strcmp(plan->variables[i].name, name) == 0)
            return true;
    return false;
}

static int add_variable(const struct tc_sweep_entry *entry, struct tc_sweep_plan *plan, struct tc_error *err)
{
    struct tc_sweep_variable *variable = &plan->variables[plan->variable_count];
    if (plan->variable_count == TC_SWEEP_VARIABLES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d variables", TC_SWEEP_VARIABLES_MAX);
    if (tc_sweep_parse_variable(entry->text, entry->is_list, variable, err) < 0)
        return TC_EUSAGE;
    if (is_variable(plan, variable->name))
        return tc_error_set(err, TC_EUSAGE, "%s is varied twice", variable->name);
    plan->variable_count++;
    plan->point_count *= variable->count;
    if (plan->point_count > TC_SWEEP_POINTS_MAX)
        return tc_error_set(err, TC_EUSAGE, "with %s there are %u combinations; expected at most %d", variable->name,
                            plan->point_count, TC_SWEEP_POINTS_MAX);
    return 0;
}

static int read_entry(const struct tc_sweep_spec *spec, const struct tc_sweep_entry *entry, struct tc_sweep_plan *plan,
                      struct tc_error *err)
{
    static const char *const verdicts[] = {[1] = "violated", [2] = "threshold", [3] = "inconclusive"};
    double number;
    bool is_whole;
    switch (entry->key) {
    case TC_SWEEP_VARY:
        return add_variable(entry, plan, err);
    case TC_SWEEP_BISECT:
        if (plan->bisection.name[0])
            return tc_error_set(err, TC_EUSAGE, "%s is bisected already; fix it with --set", plan->bisection.name);
        return tc_sweep_parse_bisection(entry->text, find_text(spec, TC_SWEEP_PRECISION), &plan->bisection, err);
    case TC_SWEEP_SEEDS:
        if (!tc_quantity_parse(entry->text, strlen(entry->text), &number, &is_whole) || !is_whole || number < 1 ||
            number > TC_SWEEP_SEEDS_MAX)
            return tc_error_set(err, TC_EUSAGE, "expected how many, 1 to %d, found '%s'", TC_SWEEP_SEEDS_MAX,
                                entry->text);
        plan->seeds = (uint32_t)number;
        return 0;
    case TC_SWEEP_ALLOW:
        for (size_t code = 1; code < sizeof verdicts / sizeof *verdicts; code++) {
            if (strcmp(entry->text, verdicts[code]) == 0) {
                plan->is_allowed[code] = true;
                return 0;
            }
        }
        return tc_error_set(err, TC_EUSAGE, "expected violated, threshold or inconclusive, found '%s'", entry->text);
    case TC_SWEEP_HOLDS:
    case TC_SWEEP_PRECISION:
        return entry->line || find_text(spec, TC_SWEEP_BISECT)
                   ? 0
                   : tc_error_set(err, TC_EUSAGE, "expected --bisect too; a limit for each run is --threshold");
    default:
        return 0;
    }
}

int tc_sweep_plan(const struct tc_sweep_spec *spec, const char *path, struct tc_sweep_plan *plan, struct tc_error *err)
{
    memset(plan, 0, sizeof *plan);
    plan->point_count = plan->seeds = 1;
    for (const struct tc_sweep_entry *e = spec->entries; e < spec->entries + spec->entry_count; e++)
        if (read_entry(spec, e, plan, err) < 0)
            return blame_entry(e, path, err);
    if (plan->variable_count == 0 && !plan->bisection.name[0])
        return tc_error_set(err, TC_EUSAGE,
                            "nothing to vary: give --vary NAME=VALUES, as in --vary n=4,7,10, or --bisect");
    if (is_variable(plan, plan->bisection.name))
        return tc_error_set(err, TC_EUSAGE, "%s is both varied and bisected", plan->bisection.name);
    if (plan->point_count * plan->seeds > TC_SWEEP_RUNS_MAX)
        return tc_error_set(err, TC_EUSAGE, "%u combinations with %u seeds: expected at most %d runs",
                            plan->point_count, plan->seeds, TC_SWEEP_RUNS_MAX);
    return 0;
}

/* ---- measures ---- */

static bool is_label(const struct tc_sweep_plan *plan, const char *name)
{
    for (uint32_t i = 0; i < plan->measure_count; i++)
        if (strcmp(plan->measures[i].label, name) == 0)
            return true;
    return plan->bisection.name[0] && strcmp(name, TC_SWEEP_LARGEST) == 0;
}

static int add_measure(const struct tc_metrics *metrics, const struct tc_sweep_entry *entry, struct tc_sweep_plan *plan,
                       struct tc_error *err)
{
    struct tc_measure_spec measure;
    if (entry->key == TC_SWEEP_HOLDS)
        return tc_measure_parse_condition(metrics, entry->text, &measure, err);
    if (tc_measure_parse(metrics, entry->text, &measure, err) < 0)
        return err->code;
    if (is_label(plan, measure.label) || is_variable(plan, measure.label))
        return tc_error_set(err, TC_EUSAGE, "the name %s is taken; give another as in LABEL:%s", measure.label,
                            measure.metric);
    if (plan->measure_count == TC_SWEEP_MEASURES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d measures", TC_SWEEP_MEASURES_MAX);
    plan->measures[plan->measure_count++] = measure;
    return 0;
}

int tc_sweep_check_point(const struct tc_scenario *scenario, const char *lua_dir, struct tc_sweep_plan *plan,
                         struct tc_error *err)
{
    static struct tc_session session; /* large */
    const struct tc_sweep_spec *spec = &scenario->sweep;
    struct tc_script *script = NULL;
    int status = tc_session_open(
        &session, &(struct tc_session_config){.scenario = scenario, .lua_dir = lua_dir, .keyed_hash = true}, err);
    struct tc_metrics *metrics = status == 0 ? tc_metrics_new(session.protocol, &session.env, BUCKET_NS) : NULL;
    if (status == 0 && !metrics)
        status = tc_error_set(err, TC_EMEMORY, "no memory for the metrics");
    plan->measure_count = 0;
    for (const struct tc_sweep_entry *e = spec->entries; e < spec->entries + spec->entry_count && status == 0; e++)
        if ((e->key == TC_SWEEP_MEASURE || e->key == TC_SWEEP_HOLDS) && add_measure(metrics, e, plan, err) < 0)
            status = blame_entry(e, scenario->path, err);
    if (status == 0 && scenario->arg_count > 0 && session.attack_path[0])
        status = tc_session_script(&session, &script, err);
    tc_script_free(script);
    tc_metrics_free(metrics);
    tc_session_close(&session);
    return status;
}

/* ---- the result before the first run ---- */

static const char *get_value(const struct tc_sweep_plan *plan, uint32_t point, uint32_t variable)
{
    for (uint32_t i = 0; i < variable; i++)
        point /= plan->variables[i].count;
    return plan->variables[variable].values[point % plan->variables[variable].count];
}

void tc_sweep_format_set(const struct tc_sweep_plan *plan, uint32_t point, uint32_t variable,
                         char out[static TC_SWEEP_SET_SIZE])
{
    snprintf(out, TC_SWEEP_SET_SIZE, "%s=%s", plan->variables[variable].name, get_value(plan, point, variable));
}

static json_t *convert_value(const char *text)
{
    double number;
    bool is_whole;
    if (!tc_quantity_parse(text, strlen(text), &number, &is_whole))
        return tc_json_text(text);
    return is_whole ? json_integer((json_int_t)number) : json_real(number);
}

/* The variable of the x axis: the first with several values. NULL if there is no variable. */
static const char *choose_axis(const struct tc_sweep_plan *plan, const char *but)
{
    for (uint32_t i = 0; i < plan->variable_count; i++)
        if (plan->variables[i].count > 1 && strcmp(plan->variables[i].name, but) != 0)
            return plan->variables[i].name;
    return plan->variable_count > 0 ? plan->variables[0].name : NULL;
}

static void append_plot(const struct tc_sweep_plan *plan, const char *y, const char *x, const char *by, json_t *plots)
{
    json_array_append_new(plots, json_pack("{s:o, s:o, s:o, s:o}", "y", tc_json_text(y), "x", tc_json_text(x), "by",
                                           tc_json_text(by), "along",
                                           tc_json_text(is_variable(plan, x) ? x : choose_axis(plan, by))));
}

/* "Y against X", perhaps followed by " by VARIABLE". */
static int add_plot(const struct tc_sweep_entry *entry, const struct tc_sweep_plan *plan, json_t *plots,
                    struct tc_error *err)
{
    char y[sizeof entry->text];
    snprintf(y, sizeof y, "%s", entry->text);
    char *x = strstr(y, " against "), *by = x ? strstr(x, " by ") : NULL;
    if (!x || by == x + strlen(" against"))
        return tc_error_set(err, TC_EUSAGE, "expected 'Y against X' or 'Y against X by VARIABLE', found '%s'", y);
    *x = '\0';
    x += strlen(" against ");
    if (by) {
        *by = '\0';
        by += strlen(" by ");
    }
    if (entry->line && strcmp(y, TC_SWEEP_LARGEST) == 0 && !is_label(plan, y)) /* --set has replaced the bisection */
        return 0;
    const char *wrong = !is_label(plan, y) ? y : !is_label(plan, x) && !is_variable(plan, x) ? x : NULL;
    if (wrong) {
        TC_AUTO(tc_buf) known = {0};
        for (uint32_t i = 0; i < plan->measure_count; i++)
            tc_buf_format(&known, "%s%s", i ? ", " : "", plan->measures[i].label);
        tc_error_set(err, TC_EUSAGE, "'%s' is no measure%s; the measures are: %s", wrong,
                     wrong == x ? " and no variable" : "", tc_buf_get(&known));
        return TC_EUSAGE;
    }
    if (by && (!is_variable(plan, by) || strcmp(by, x) == 0))
        return tc_error_set(err, TC_EUSAGE, "by %s: expected a variable that is not the x axis", by);
    if (plan->variable_count == 0)
        return tc_error_set(err, TC_EUSAGE, "a plot needs a variable");
    append_plot(plan, y, x, by ? by : "", plots);
    return 0;
}

/* Without plots each measure gets one; beside those of the scenario, each that the command line adds. */
static int add_plots(const struct tc_sweep_spec *spec, const char *path, const struct tc_sweep_plan *plan,
                     json_t *plots, struct tc_error *err)
{
    const char *axis = choose_axis(plan, "");
    bool is_chosen = false;
    uint32_t measure = 0;
    for (const struct tc_sweep_entry *e = spec->entries; e < spec->entries + spec->entry_count; e++) {
        if (e->key == TC_SWEEP_PLOT && add_plot(e, plan, plots, err) < 0)
            return blame_entry(e, path, err);
        is_chosen |= e->key == TC_SWEEP_PLOT && e->line == 0;
    }
    const bool has_none = json_array_size(plots) == 0;
    if (has_none && axis && plan->bisection.name[0])
        append_plot(plan, TC_SWEEP_LARGEST, axis, "", plots);
    for (const struct tc_sweep_entry *e = spec->entries; e < spec->entries + spec->entry_count && axis; e++) {
        if (e->key == TC_SWEEP_MEASURE && (has_none || (e->line == 0 && !is_chosen)))
            append_plot(plan, plan->measures[measure].label, axis, "", plots);
        measure += e->key == TC_SWEEP_MEASURE;
    }
    return 0;
}

static json_t *describe_variable(const struct tc_sweep_variable *variable)
{
    json_t *values = json_array();
    bool is_time = false, are_numbers = true;
    for (uint32_t i = 0; i < variable->count; i++) {
        json_t *value = convert_value(variable->values[i]);
        are_numbers &= json_is_number(value);
        is_time |= strpbrk(variable->values[i], "ms") != NULL;
        json_array_append_new(values, value);
    }
    return json_pack("{s:o, s:s, s:o}", "name", tc_json_text(variable->name), "unit", is_time && are_numbers ? "s" : "",
                     "values", values);
}

static void describe_bisection(const struct tc_sweep_spec *spec, const struct tc_sweep_bisection *b, json_t *result)
{
    json_t *holds = json_array();
    for (const struct tc_sweep_entry *e = spec->entries; e < spec->entries + spec->entry_count; e++)
        if (e->key == TC_SWEEP_HOLDS)
            json_array_append_new(holds, tc_json_text(e->text));
    tc_json_set(result, "bisect",
                json_pack("{s:o, s:f, s:f, s:f, s:o}", "name", tc_json_text(b->name), "least", b->least, "most",
                          b->most, "precision", b->precision, "holds", holds));
    tc_json_set(json_object_get(result, "bisect"), "unit", json_string(b->is_time ? "s" : ""));
    json_array_append_new(json_object_get(result, "measures"),
                          json_pack("{s:s, s:o, s:s, s:s}", "label", TC_SWEEP_LARGEST, "metric", tc_json_text(b->name),
                                    "statistic", "", "unit", b->is_time ? "s" : ""));
}

int tc_sweep_describe(const struct tc_sweep_spec *spec, const char *path, const struct tc_sweep_plan *plan,
                      json_t *result, struct tc_error *err)
{
    json_t *variables = json_array(), *measures = json_array(), *plots = json_array(), *points = json_array();
    tc_json_set(result, "seeds", json_integer(plan->seeds));
    tc_json_set(result, "variables", variables);
    tc_json_set(result, "measures", measures);
    tc_json_set(result, "plots", plots);
    if (plan->bisection.name[0])
        describe_bisection(spec, &plan->bisection, result);
    tc_json_set(result, "points", points);
    for (uint32_t i = 0; i < plan->variable_count; i++)
        json_array_append_new(variables, describe_variable(&plan->variables[i]));
    for (const struct tc_measure_spec *m = plan->measures; m < plan->measures + plan->measure_count; m++)
        json_array_append_new(measures,
                              json_pack("{s:o, s:o, s:o, s:s}", "label", tc_json_text(m->label), "metric",
                                        tc_json_text(m->metric), "statistic", tc_json_text(m->statistic), "unit",
                                        m->is_time                          ? "s"
                                        : strcmp(m->statistic, "rate") == 0 ? "1/s"
                                                                            : ""));
    for (uint32_t point = 0; point < plan->point_count; point++) {
        json_t *values = json_object(), *runs = json_array();
        for (uint32_t i = 0; i < plan->variable_count; i++)
            tc_json_set(values, plan->variables[i].name, convert_value(get_value(plan, point, i)));
        for (uint32_t i = 0; i < plan->seeds; i++)
            json_array_append_new(runs, json_pack("{s:s}", "verdict", TC_SWEEP_NOT_RUN));
        json_array_append_new(points, json_pack("{s:o, s:o}", "values", values, "runs", runs));
    }
    if (json_array_size(points) != plan->point_count)
        return tc_error_set(err, TC_EMEMORY, "no memory for the points of a sweep");
    return add_plots(spec, path, plan, plots, err);
}
