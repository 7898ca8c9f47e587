/* What must be equal for two runs to be compared. */
#include "compare.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_empty(const json_t *value)
{
    return !value || json_is_null(value) || (json_is_string(value) && !*json_string_value(value));
}

static void add_value(struct tc_buf *out, const char *name, const json_t *value)
{
    const size_t len = strlen(name);
    if (is_empty(value)) {
        tc_buf_add(out, "none");
    } else if (json_is_string(value)) {
        tc_buf_add(out, json_string_value(value));
    } else if (json_is_integer(value) && len > 3 && strcmp(name + len - 3, "_ns") == 0) {
        tc_buf_duration(out, (uint64_t)json_integer_value(value));
    } else {
        char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
        tc_buf_add(out, text ? text : "");
        free(text);
    }
}

/* Compares two values; `name` is that of the member, and `said` what `why` calls it. A missing value equals null and an
 * empty text. */
static bool is_equal(const json_t *a, const json_t *b, const char *name, const char *said,
                     char why[static TC_MISMATCH_MAX])
{
    TC_AUTO(tc_buf) text = {0};
    if (json_equal((json_t *)a, (json_t *)b) || (is_empty(a) && is_empty(b)))
        return true;
    tc_buf_format(&text, "%s: ", said);
    add_value(&text, name, a);
    tc_buf_add(&text, " and ");
    add_value(&text, name, b);
    snprintf(why, TC_MISMATCH_MAX, "%s", tc_buf_get(&text));
    return false;
}

static bool is_member_equal(const json_t *a, const json_t *b, const char *name, const char *said,
                            char why[static TC_MISMATCH_MAX])
{
    return is_equal(json_object_get(a, name), json_object_get(b, name), name, said, why);
}

static bool is_scheme_equal(const json_t *a, const json_t *b, char why[static TC_MISMATCH_MAX])
{
    static const char *const names[] = {"name", "bytes", "sign_ns", "verify_ns", "aggregate_ns", "cache", "hidden"};
    const json_t *left = json_object_get(json_object_get(a, "signatures"), "scheme"),
                 *right = json_object_get(json_object_get(b, "signatures"), "scheme");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (!is_member_equal(left, right, names[i], "modelled signatures", why))
            return false;
    return true;
}

bool tc_results_match(const json_t *a, const json_t *b, char why[static TC_MISMATCH_MAX])
{
    const json_t *left = json_object_get(a, "cluster"), *right = json_object_get(b, "cluster");
    const char *name;
    const json_t *value;
    if (!is_member_equal(a, b, "protocol", "protocol", why) || !is_member_equal(a, b, "world", "world", why) ||
        !is_member_equal(a, b, "links", "links", why) || !is_scheme_equal(a, b, why))
        return false;
    json_object_foreach((json_t *)left, name, value)
    {
        char said[64];
        snprintf(said, sizeof said, "%.60s", name);
        for (char *at = said; (at = strchr(at, '_'));)
            *at = ' ';
        if (strcmp(name, "id") != 0 && !is_equal(value, json_object_get(right, name), name, said, why))
            return false;
    }
    return true;
}

/* The lengths that were asked for, such as "1 s, 3 s, 1 s". */
static json_t *list_phases(const json_t *result)
{
    struct tc_buf text = {0};
    TC_JSON_EACH (phase, json_object_get(result, "phases")) {
        tc_buf_add(&text, phase_at > 0 ? ", " : "");
        tc_buf_duration(&text, tc_json_has(phase, "asked_ns") ? tc_json_ns(phase, "asked_ns") : 0);
    }
    return tc_json_take_text(&text);
}

bool tc_results_repeat(const json_t *a, const json_t *b, char why[static TC_MISMATCH_MAX])
{
    static const char *const members[][2] = {{"name", "scenario"}, {"attack", "attack"}, {"args", "arguments"}};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (!is_member_equal(a, b, members[i][0], members[i][1], why))
            return false;
    json_auto_t *left = list_phases(a), *right = list_phases(b);
    return is_equal(left, right, "phases", "phases", why);
}
