/* Lists and ranges of values. */
#include "sweep.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEPS_MAX 1e9  /* of a bisection: 32 runs */
#define SLACK     1e-9 /* by which rounding may carry the last value of a range past its end */

struct range {
    double first, last, step;
    char operation; /* '+', '*', or 0 without a step */
    bool is_whole;  /* both ends */
    bool is_time, is_in_ms;
};

/* Copies the name, and returns the text behind "="; NULL if there is none. */
static const char *read_name(const char *text, char name[static TC_NAME_MAX])
{
    const size_t len = strcspn(text, "=");
    snprintf(name, TC_NAME_MAX, "%.*s", (int)len, text);
    return len > 0 && len < TC_NAME_MAX && text[len] ? text + len + 1 : NULL;
}

/* False unless the text is "A..B", perhaps followed by "+STEP" or "*FACTOR". */
static bool parse_range(const char *text, struct range *out)
{
    const char *dots = strstr(text, "..");
    bool is_last_whole;
    *out = (struct range){.step = 1};
    if (!dots || !tc_quantity_parse(text, (size_t)(dots - text), &out->first, &out->is_whole))
        return false;
    const char *last = dots + 2, *end = last + strcspn(last, "+*");
    out->operation = *end;
    if (!tc_quantity_parse(last, (size_t)(end - last), &out->last, &is_last_whole) ||
        (*end && !tc_quantity_parse(end + 1, strlen(end + 1), &out->step, NULL)))
        return false;
    out->is_whole &= is_last_whole;
    out->is_time = strpbrk(text, "ms") != NULL;
    out->is_in_ms = dots - text > 2 && memcmp(dots - 2, "ms", 2) == 0;
    return true;
}

static bool is_same_value(const char *a, const char *b)
{
    double x, y;
    return strcmp(a, b) == 0 ||
           (tc_quantity_parse(a, strlen(a), &x, NULL) && tc_quantity_parse(b, strlen(b), &y, NULL) && x == y);
}

static int add_value(struct tc_sweep_variable *out, const char *text, struct tc_error *err)
{
    if (out->count == TC_SWEEP_VALUES_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: expected at most %d values", out->name, TC_SWEEP_VALUES_MAX);
    for (uint32_t i = 0; i < out->count; i++)
        if (is_same_value(out->values[i], text))
            return tc_error_set(err, TC_EUSAGE, "%s: the value %s is there twice", out->name, text);
    snprintf(out->values[out->count++], sizeof out->values[0], "%s", text);
    return 0;
}

static int add_range(struct tc_sweep_variable *out, const char *text, struct tc_error *err)
{
    struct range range;
    int status = 0;
    if (!parse_range(text, &range) || range.first > range.last || (!range.operation && !range.is_whole) ||
        (range.operation == '*' ? range.step <= 1 || range.first <= 0 : range.step <= 0))
        return tc_error_set(err, TC_EUSAGE,
                            "%s: expected a rising range like 4..10, 0.1..0.5+0.1 or 1..64*2, found '%s'", out->name,
                            text);
    const double end = range.last + SLACK * fmax(fabs(range.last), fabs(range.first));
    double value = range.first;
    for (uint32_t i = 1; value <= end && status == 0; i++) {
        char number[40];
        snprintf(number, sizeof number, "%.12g%s", range.is_in_ms ? value * 1e3 : value,
                 range.is_in_ms  ? "ms"
                 : range.is_time ? "s"
                                 : "");
        status = add_value(out, number, err);
        value = range.operation == '*' ? value * range.step : range.first + i * range.step;
    }
    return status;
}

int tc_sweep_parse_variable(const char *text, bool is_list, struct tc_sweep_variable *out, struct tc_error *err)
{
    const char *at = read_name(text, out->name);
    int status = 0;
    out->count = 0;
    if (!at)
        return tc_error_set(err, TC_EUSAGE, "expected NAME=VALUES, as in n=4,7,10, found '%.200s'", text);
    do {
        char item[TC_OVERRIDE_VALUE_MAX];
        at += is_list ? 0 : strspn(at, " ");
        const size_t len = strcspn(at, is_list ? "\n" : ",");
        if (len == 0 || len >= sizeof item)
            return tc_error_set(err, TC_EUSAGE, "%s: expected values of 1 to %zu bytes, found one of %zu", out->name,
                                sizeof item - 1, len);
        snprintf(item, sizeof item, "%.*s", (int)len, at);
        const bool is_range = !is_list && strchr("0123456789-", item[0]) && strstr(item, "..");
        status = is_range ? add_range(out, item, err) : add_value(out, item, err);
        at += len + (at[len] != '\0');
    } while (*at && status == 0);
    return status;
}

/* The largest of 1, 2 and 5 times a power of ten that is at most a hundredth of the width. */
static double choose_precision(double width)
{
    const double power = pow(10, floor(log10(width / 100) + SLACK)), ratio = width / 100 / power + SLACK;
    return power * (ratio >= 5 ? 5 : ratio >= 2 ? 2 : 1);
}

static uint64_t count_steps(const struct tc_sweep_bisection *b)
{
    return (uint64_t)fmax(1, fmin(STEPS_MAX, ceil((b->most - b->least) / b->precision - SLACK)));
}

int tc_sweep_parse_bisection(const char *text, const char *precision, struct tc_sweep_bisection *out,
                             struct tc_error *err)
{
    const char *at = read_name(text, out->name);
    struct range range;
    if (!at || !parse_range(at, &range) || range.operation || range.first >= range.last)
        return tc_error_set(err, TC_EUSAGE, "expected NAME=LEAST..MOST, as in args.delay=10ms..2s, found '%.200s'",
                            text);
    const double width = range.last - range.first;
    out->least = range.first;
    out->most = range.last;
    out->is_time = range.is_time;
    out->precision = range.is_whole ? 1 : choose_precision(width);
    if (precision && !tc_quantity_parse(precision, strlen(precision), &out->precision, NULL))
        return tc_error_set(err, TC_EUSAGE, "precision: expected a number, found '%.200s'", precision);
    if (!(out->precision > 0 && width / out->precision <= STEPS_MAX))
        return tc_error_set(err, TC_EUSAGE, "precision: expected at least a billionth of the range, found %g",
                            out->precision);
    out->steps = count_steps(out);
    return 0;
}

double tc_sweep_candidate(const struct tc_sweep_bisection *b, uint64_t step)
{
    char text[40];
    snprintf(text, sizeof text, "%.12g", step < b->steps ? b->least + (double)step * b->precision : b->most);
    return strtod(text, NULL);
}

void tc_sweep_format_candidate(const struct tc_sweep_bisection *b, uint64_t step, char out[static TC_SWEEP_SET_SIZE])
{
    snprintf(out, TC_SWEEP_SET_SIZE, "%s=%.12g%s", b->name, tc_sweep_candidate(b, step), b->is_time ? "s" : "");
}

void tc_sweep_read_bisection(const json_t *bisect, struct tc_sweep_bisection *out)
{
    *out = (struct tc_sweep_bisection){.least = tc_json_number(bisect, "least"),
                                       .most = tc_json_number(bisect, "most"),
                                       .precision = tc_json_number(bisect, "precision"),
                                       .is_time = tc_json_is(bisect, "unit", "s")};
    snprintf(out->name, sizeof out->name, "%s", tc_json_string(bisect, "name"));
    out->steps = bisect ? count_steps(out) : 0;
}
