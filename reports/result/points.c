/* The points of a sweep: which run is the worst, and the words for values, measures and notes. */
#include "points.h"

#include <math.h>
#include <string.h>

#define NOTES_MAX 24 /* different ones that a sweep shows */

const char *const tc_sweep_verdicts[] = {"holds",     "expected", TC_SWEEP_NOT_RUN, "inconclusive",
                                         "threshold", "error",    "violated"};

size_t tc_sweep_rank(const json_t *run)
{
    size_t rank = 0;
    while (rank + 1 < TC_SWEEP_VERDICTS && strcmp(tc_sweep_verdicts[rank], tc_json_string(run, "verdict")) != 0)
        rank++;
    return rank;
}

bool tc_sweep_is_worse(const json_t *run, const json_t *other)
{
    if (tc_json_true(run, "fails") != tc_json_true(other, "fails"))
        return tc_json_true(run, "fails");
    return tc_sweep_rank(run) > tc_sweep_rank(other);
}

const json_t *tc_sweep_worst_run(const json_t *point)
{
    const json_t *worst = NULL;
    TC_JSON_EACH (run, json_object_get(point, "runs"))
        if (!worst || tc_sweep_is_worse(run, worst))
            worst = run;
    return worst;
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
    TC_JSON_EACH (variable, variables) {
        const char *name = tc_json_string(variable, "name");
        tc_buf_format(out, "%s%s=", variable_at ? ", " : "", name);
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
    TC_AUTO(tc_buf) least = {0}, most = {0};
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
    TC_JSON_EACH (condition, holds) {
        tc_buf_add(out, condition_at ? " and " : "");
        tc_sweep_add_value(condition, "", out);
    }
}

void tc_sweep_add_legend(const json_t *result, struct tc_buf *out)
{
    bool has_unknown = false, has_bound = false, has_end = false;
    TC_JSON_EACH (point, json_object_get(result, "points")) {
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

/* ---- notes ---- */

/* `notes` has an entry for each key, in the order of their first occurrence. False if there is no room for this one. */
static bool count_note(json_t *notes, const json_t *run, size_t index, size_t point)
{
    const char *text = tc_json_string_at(run, "notes", index);
    const char *key = tc_json_string_at(run, "note_keys", index);
    if (!*key)
        key = text;
    json_t *entry = json_object_get(notes, key);
    const bool has_room = entry || json_object_size(notes) < NOTES_MAX;
    if (entry)
        tc_json_set(entry, "runs", json_integer(tc_json_integer(entry, "runs") + 1));
    else if (has_room)
        json_object_set_new(notes, key,
                            json_pack("{s:s, s:i, s:i, s:I}", "text", text, "kind", (int)tc_json_note_kind(run, index),
                                      "runs", 1, "point", (json_int_t)point));
    return has_room;
}

void tc_sweep_add_notes(const json_t *result, struct tc_buf *out)
{
    const json_t *points = json_object_get(result, "points");
    json_auto_t *notes = json_object();
    size_t runs = 0;
    bool has_more = false;
    TC_JSON_EACH (point, points) {
        TC_JSON_EACH (run, json_object_get(point, "runs")) {
            runs++;
            TC_JSON_EACH (note, json_object_get(run, "notes"))
                has_more |= !count_note(notes, run, note_at, point_at);
        }
    }
    TC_JSON_KEYS (key, notes) {
        const json_t *note = json_object_get(notes, key);
        TC_AUTO(tc_buf) line = {0};
        tc_buf_add(&line, tc_json_string(note, "text"));
        if ((size_t)tc_json_integer(note, "runs") < runs && tc_json_integer(note, "kind") != TC_NOTE_SIGNATURE_MODEL) {
            tc_buf_format(&line, " (%d of %zu runs, first with ", (int)tc_json_integer(note, "runs"), runs);
            tc_sweep_add_point(result, json_array_get(points, (size_t)tc_json_integer(note, "point")), &line);
            tc_buf_add(&line, ")");
        }
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_buf_get(&line));
        tc_buf_add(out, "\n");
    }
    tc_buf_add(out, has_more ? "result.json has more notes\n" : "");
}
