#include "result_read.h"

#include <stdio.h>
#include <string.h>

#define RESULT_MAX ((size_t)64 << 20)
#define DEPTH_MAX  32 /* turncoat writes 6 levels; jansson accepts 2,048 */

enum type { COUNT, MEASURE, TEXT, TRUTH };

static const char *const type_names[] = {"a number", "a number or null", "a text", "true or false"};

/* The types of members by name. Names with different types in different places are left out. A list under such a name
 * contains values of that type. */
static const struct {
    const char *name;
    enum type type;
} members[] = {
    {"after", COUNT},
    {"apart", COUNT},
    {"asked", COUNT},
    {"batch_max", COUNT},
    {"before", COUNT},
    {"bitten", COUNT},
    {"bytes", COUNT},
    {"cause", COUNT},
    {"checkpoint_interval", COUNT},
    {"choices", COUNT},
    {"clients", COUNT},
    {"compared", COUNT},
    {"complaints", COUNT},
    {"confirmed", COUNT},
    {"cores", COUNT},
    {"count", COUNT},
    {"count_end", COUNT},
    {"decided", COUNT},
    {"decisions", COUNT},
    {"exit", COUNT},
    {"expected", COUNT},
    {"faults_borne", COUNT},
    {"faults_max", COUNT},
    {"faulty_for_liveness", COUNT},
    {"findings_total", COUNT},
    {"format", COUNT},
    {"frame_bytes", COUNT},
    {"honest", COUNT},
    {"inconclusive", COUNT},
    {"jobs", COUNT},
    {"log_lines_lost", COUNT},
    {"memory_bytes", COUNT},
    {"messages", COUNT},
    {"messages_per_decision", COUNT},
    {"neighbours", COUNT},
    {"next", COUNT},
    {"overflows", COUNT},
    {"pipeline_max", COUNT},
    {"power", COUNT},
    {"power_end", COUNT},
    {"quorum", COUNT},
    {"replicas", COUNT},
    {"round", COUNT},
    {"runs", COUNT},
    {"runs_asked", COUNT},
    {"script_calls", COUNT},
    {"shard", COUNT},
    {"shards", COUNT},
    {"shards_merged", COUNT},
    {"shrink_runs", COUNT},
    {"shrunk", COUNT},
    {"spliced", COUNT},
    {"suspects", COUNT},
    {"traitors", COUNT},
    {"undecodable", COUNT},
    {"violated", COUNT},
    {"window", COUNT},
    {"decisions_per_s", MEASURE},
    {"first_run", MEASURE},
    {"first_seconds", MEASURE},
    {"from", MEASURE},
    {"node", MEASURE},
    {"operations_per_s", MEASURE},
    {"seconds", MEASURE},
    {"sequence", MEASURE},
    {"share", MEASURE},
    {"share_end", MEASURE},
    {"signed_for", MEASURE},
    {"signer", MEASURE},
    {"times", MEASURE},
    {"to", MEASURE},
    {"value", MEASURE},
    {"view", MEASURE},
    {"attack", TEXT},
    {"blame", TEXT},
    {"command", TEXT},
    {"error", TEXT},
    {"links", TEXT},
    {"name", TEXT},
    {"note_kinds", TEXT},
    {"oracle", TEXT},
    {"property", TEXT},
    {"protocol", TEXT},
    {"reason", TEXT},
    {"sentence", TEXT},
    {"statistic", TEXT},
    {"status", TEXT},
    {"tags", TEXT},
    {"text", TEXT},
    {"unit", TEXT},
    {"verdict", TEXT},
    {"world", TEXT},
    {"as_expected", TRUTH},
    {"complete", TRUTH},
    {"equal", TRUTH},
    {"foreign", TRUTH},
    {"interrupted", TRUTH},
    {"met", TRUTH},
    {"minimal", TRUTH},
    {"repair", TRUTH},
    {"signature_valid", TRUTH},
    {"signed", TRUTH},
    {"stored", TRUTH},
};

static const char *expected_type(const char *name, const json_t *value)
{
    const size_t len = strlen(name);
    enum type type = MEASURE;
    if (len < 3 || strcmp(name + len - 3, "_ns") != 0) {
        size_t i = 0;
        while (i < sizeof members / sizeof *members && strcmp(members[i].name, name) != 0)
            i++;
        if (i == sizeof members / sizeof *members)
            return NULL;
        type = members[i].type;
    }
    const bool fits = type == TEXT    ? json_is_string(value)
                      : type == TRUTH ? json_is_boolean(value)
                                      : json_is_number(value) || (type == MEASURE && json_is_null(value));
    return fits ? NULL : type_names[type];
}

/* Whether the table gives the type of the member `key` of an object under the name `parent`. */
static bool is_checked(const char *parent, const char *key)
{
    if (strcmp(key, "cause") == 0) /* a number in the violations of a hunt, and an identifier elsewhere */
        return strcmp(parent, "violations") == 0;
    if (strcmp(key, "confirmed") == 0) /* true in the questions of a probe */
        return strcmp(parent, "questions") != 0;
    if (strcmp(key, "compared") == 0) /* true or false in a map of reactions */
        return strcmp(parent, "reactions") != 0;
    if (strcmp(key, "before") == 0) /* an answer in its cells and findings */
        return strcmp(parent, "cells") != 0 && strcmp(parent, "findings") != 0;
    /* The "values" and "measures" of a sweep have names that its user chose. */
    return strcmp(key, "values") != 0 && strcmp(key, "measures") != 0;
}

/* The type error below `value`, the member `name`; its path is written into `where`, innermost name last. */
static const char *find_type_fault(const json_t *value, const char *name, int depth, char where[256])
{
    const char *key, *fault = NULL;
    json_t *item;
    char below[256] = "";
    if (depth == DEPTH_MAX)
        return NULL;
    if (json_is_object(value)) {
        json_object_foreach((json_t *)value, key, item)
        {
            if (is_checked(name, key) && (fault = find_type_fault(item, key, depth + 1, below)))
                break;
        }
    } else if (json_is_array(value)) {
        TC_JSON_EACH (element, value)
            if ((fault = find_type_fault(element, name, depth + 1, below)))
                break;
    } else {
        fault = expected_type(name, value);
    }
    if (fault && json_is_array(value) && *below)
        memcpy(where, below, sizeof below);
    else if (fault)
        snprintf(where, 256, "%.60s%s%.190s", name, *name && *below ? "." : "", below);
    return fault;
}

int tc_result_check(const json_t *result, const char *path, struct tc_error *err)
{
    char where[256];
    const char *expected = find_type_fault(result, "", 0, where);
    return expected ? tc_error_set(err, TC_EMALFORMED, "%s: expected %s as \"%s\"", path, expected, where) : 0;
}

int tc_json_check_format(const json_t *object, const char *name, enum tc_stored_format format, const char *place,
                         struct tc_error *err)
{
    const json_t *number = json_object_get(object, name);
    return number ? tc_format_check(format, json_integer_value(number), place, err) : 0;
}

static enum tc_stored_format find_format(const json_t *result)
{
    if (tc_json_has(result, "hunt"))
        return TC_FORMAT_HUNT;
    if (tc_json_has(result, "cases"))
        return TC_FORMAT_GATE;
    if (tc_json_has(result, "questions"))
        return TC_FORMAT_PROBE;
    return tc_json_has(result, "points") ? TC_FORMAT_SWEEP : TC_FORMAT_RUN;
}

json_t *tc_result_read(const char *dir, struct tc_error *err)
{
    char path[640];
    json_t *result = tc_json_load(dir, "result.json", RESULT_MAX, err);
    snprintf(path, sizeof path, "%s/result.json", dir);
    if (!result || tc_json_check_format(result, "format", find_format(result), path, err) < 0 ||
        tc_result_check(result, path, err) < 0) {
        json_decref(result);
        return NULL;
    }
    tc_result_migrate(result);
    return result;
}
