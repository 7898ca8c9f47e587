/* sweep.tsv: a line for each run. */
#include "points.h"

#include <string.h>

/* A text that a spreadsheet would take for a formula, or for a quoted field, gets an apostrophe. Unknown is empty. */
static void add_field(const json_t *value, struct tc_buf *out)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "", *first = text + strspn(text, " \t\r");
    if (json_is_number(value))
        tc_buf_format(out, "%.12g", json_number_value(value));
    tc_buf_add(out, *first && strchr("=+-@\"", *first) ? "'" : "");
    tc_buf_escape(out, TC_ESCAPE_TSV, text);
    tc_buf_add(out, "\t");
}

/* `run` NULL: the heading. */
static void add_row(const json_t *result, const json_t *point, const json_t *run, struct tc_buf *out)
{
    TC_AUTO(tc_buf) bound = {0};
    TC_JSON_EACH (item, json_object_get(result, "variables"))
        add_field(run ? json_object_get(json_object_get(point, "values"), tc_json_string(item, "name"))
                      : json_object_get(item, "name"),
                  out);
    if (run) {
        add_field(json_object_get(run, "seed"), out);
        add_field(json_object_get(run, "verdict"), out);
    } else {
        tc_buf_add(out, "seed\tverdict\t");
    }
    TC_JSON_EACH (item, json_object_get(result, "measures")) {
        const json_t *found = json_object_get(json_object_get(run, "measures"), tc_json_string(item, "label"));
        add_field(run ? json_object_get(found, "value") : json_object_get(item, "label"), out);
        if (tc_json_true(found, "processor_bound"))
            tc_buf_format(&bound, "%s%s", bound.len ? ", " : "", tc_json_string(item, "label"));
    }
    json_auto_t *last = tc_json_text(run ? tc_buf_get(&bound) : "processor_bound");
    add_field(last, out);
    if (!out->failed)
        out->data[out->len - 1] = '\n';
}

void tc_sweep_add_table(const json_t *result, struct tc_buf *out)
{
    add_row(result, NULL, NULL, out);
    TC_JSON_EACH (point, json_object_get(result, "points")) {
        TC_JSON_EACH (run, json_object_get(point, "runs"))
            add_row(result, point, run, out);
    }
}
