/* A sweep runs a scenario for each combination of some values and each seed, and collects what the runs measure. The
 * command makes its plan, and the source in runs.c its tests. */
#ifndef TC_SWEEP_H
#define TC_SWEEP_H

#include "lua/host/config/overrides.h"
#include "proxy/run/measure.h"
#include "proxy/runner/work/source.h"
#include "reports/json.h"

#define TC_SWEEP_VARIABLES_MAX 6
#define TC_SWEEP_VALUES_MAX    128 /* of one variable */
#define TC_SWEEP_MEASURES_MAX  16
#define TC_SWEEP_POINTS_MAX    1024
#define TC_SWEEP_SEEDS_MAX     100
#define TC_SWEEP_RUNS_MAX      10000                                 /* points times seeds; a bisection counts as one */
#define TC_SWEEP_SET_SIZE      (TC_NAME_MAX + TC_OVERRIDE_VALUE_MAX) /* "NAME=VALUE" */

struct tc_sweep_variable {
    char name[TC_NAME_MAX];
    char values[TC_SWEEP_VALUES_MAX][TC_OVERRIDE_VALUE_MAX]; /* as --set takes them */
    uint32_t count;
};

/* The candidates are least + k * precision for k < steps, and `most` for k = steps. */
struct tc_sweep_bisection {
    char name[TC_NAME_MAX]; /* "": none */
    double least, most, precision;
    uint64_t steps;
    bool is_time; /* an end has a unit; the values are seconds */
};

struct tc_sweep_plan {
    struct tc_sweep_variable variables[TC_SWEEP_VARIABLES_MAX];
    uint32_t variable_count, point_count, seeds;
    struct tc_sweep_bisection bisection;
    struct tc_measure_spec measures[TC_SWEEP_MEASURES_MAX];
    uint32_t measure_count;
    bool is_allowed[4]; /* by exit code: such runs do not count in the sweep's */
};

/* ---- values.c ---- */

/* Reads "NAME=A,B,C", in which each item may be a range: "4..16", "4..16+3", "1..256*2", "50ms..800ms*2". `is_list` as
 * in tc_sweep_entry. TC_EUSAGE with the cause. */
int tc_sweep_parse_variable(const char *text, bool is_list, struct tc_sweep_variable *out, struct tc_error *err);
/* Reads "NAME=LEAST..MOST". `precision` may be NULL. TC_EUSAGE with the cause. */
int tc_sweep_parse_bisection(const char *text, const char *precision, struct tc_sweep_bisection *out,
                             struct tc_error *err);
/* The value of the candidate `step`, as exact as its text in --set. */
double tc_sweep_candidate(const struct tc_sweep_bisection *bisection, uint64_t step);
/* Writes "NAME=VALUE" of that candidate. */
void tc_sweep_format_candidate(const struct tc_sweep_bisection *bisection, uint64_t step,
                               char out[static TC_SWEEP_SET_SIZE]);
/* Reads the member `bisect` of a result, which may be NULL. */
void tc_sweep_read_bisection(const json_t *bisect, struct tc_sweep_bisection *out);

/* ---- plan.c ---- */

/* Reads variables, bisection, seeds and allowed verdicts. `path` is the scenario's file. TC_EUSAGE names the entry. */
int tc_sweep_plan(const struct tc_sweep_spec *spec, const char *path, struct tc_sweep_plan *plan, struct tc_error *err);
/* Reads the measures and conditions of the scenario, and checks that its attack takes its arguments. TC_EUSAGE, errors
 * of tc_session_open and tc_script_load. */
int tc_sweep_check_point(const struct tc_scenario *scenario, const char *lua_dir, struct tc_sweep_plan *plan,
                         struct tc_error *err);
/* Adds "variables", "measures", "bisect", "plots", and "points" without runs. TC_EUSAGE: a plot names nothing. */
int tc_sweep_describe(const struct tc_sweep_spec *spec, const char *path, const struct tc_sweep_plan *plan,
                      json_t *result, struct tc_error *err);
/* Writes "NAME=VALUE" of a variable at a point. The first variable changes fastest. */
void tc_sweep_format_set(const struct tc_sweep_plan *plan, uint32_t point, uint32_t variable,
                         char out[static TC_SWEEP_SET_SIZE]);

/* ---- runs.c ---- */

extern const struct tc_test_source tc_sweep_source;

#endif
