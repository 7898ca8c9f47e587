#include "json.h"

#include "buf.h"
#include "out.h"
#include "proxy/base/clean.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static json_t *describe_size(const char *text, size_t len)
{
    TC_AUTO(tc_buf) clean = {0};
    tc_buf_escape_bytes(&clean, TC_ESCAPE_UTF8, text, len);
    json_t *string = clean.failed ? NULL : json_stringn(tc_buf_get(&clean), clean.len);
    return string;
}

json_t *tc_json_text(const char *text)
{
    return describe_size(text ? text : "", text ? strlen(text) : 0);
}

json_t *tc_json_take_text(struct tc_buf *text)
{
    json_t *string = tc_json_text(tc_buf_get(text));
    tc_buf_free(text);
    return string;
}

json_t *tc_json_time(uint64_t time_ns)
{
    return time_ns > INT64_MAX ? json_null() : json_integer((json_int_t)time_ns);
}

json_t *tc_json_nodes(const struct tc_nodeset *set)
{
    json_t *list = json_array();
    for (uint32_t node = 0; node < TC_NODES_MAX; node++)
        if (tc_nodeset_has(set, node))
            json_array_append_new(list, json_integer(node));
    return list;
}

json_t *tc_json_count(uint64_t value)
{
    return json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value);
}

void tc_json_set(json_t *object, const char *name, json_t *value)
{
    json_object_set_new(object, name, value ? value : json_null());
}

void tc_json_set_text(json_t *object, const char *name, const char *text)
{
    if (text && *text)
        tc_json_set(object, name, tc_json_text(text));
}

const char *tc_json_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text ? text : "";
}

const char *tc_json_string_at(const json_t *object, const char *name, size_t index)
{
    const json_t *text = json_array_get(json_object_get(object, name), index);
    return json_is_string(text) ? json_string_value(text) : "";
}

bool tc_json_is(const json_t *object, const char *name, const char *text)
{
    return strcmp(tc_json_string(object, name), text) == 0;
}

json_t *tc_json_find(const json_t *array, const char *name, const char *text)
{
    TC_JSON_EACH (item, array)
        if (tc_json_is(item, name, text))
            return item;
    return NULL;
}

int64_t tc_json_integer(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

uint64_t tc_json_ns(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    json_int_t number = json_integer_value(value);
    return !json_is_integer(value) || number < 0 ? TC_NEVER_NS : (uint64_t)number;
}

uint16_t tc_json_node(const json_t *object, const char *name)
{
    const uint64_t node = tc_json_ns(object, name);
    return node < TC_NODES_MAX ? (uint16_t)node : TC_NODE_NONE;
}

double tc_json_number(const json_t *object, const char *name)
{
    return json_number_value(json_object_get(object, name));
}

bool tc_json_true(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

bool tc_json_has(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return value && !json_is_null(value);
}

const char *tc_json_node_list(const json_t *nodes, char *buffer, size_t size)
{
    TC_AUTO(tc_buf) list = {0};
    size_t count = json_array_size(nodes);
    for (size_t i = 0; i < count; i++) {
        char name[8];
        json_int_t node = json_integer_value(json_array_get(nodes, i));
        tc_node_name(node < 0 || node >= TC_NODES_MAX ? TC_NODE_NONE : (uint32_t)node, name);
        if (i == 0)
            tc_buf_add(&list, node >= TC_CLIENT_FIRST ? "client " : count > 1 ? "replicas " : "replica ");
        else
            tc_buf_add(&list, i + 1 == count ? " and " : ", ");
        tc_buf_add(&list, name);
    }
    snprintf(buffer, size, "%s", count ? tc_buf_get(&list) : "none");
    return buffer;
}

bool tc_json_is_processor_bound(const json_t *item)
{
    return strcmp(tc_json_string(item, "basis"), TC_JSON_PROCESSOR_BOUND) == 0;
}

bool tc_json_is_missed(const json_t *threshold)
{
    return !tc_json_true(threshold, "met") && !tc_json_is_processor_bound(threshold);
}

const json_t *tc_json_metric(const json_t *result, const char *name, const char *tags, const char *statistic)
{
    TC_JSON_EACH (metric, json_object_get(result, "metrics"))
        if (strcmp(tc_json_string(metric, "name"), name) == 0 && strcmp(tc_json_string(metric, "tags"), tags) == 0 &&
            strcmp(tc_json_string(metric, "statistic"), statistic) == 0)
            return metric;
    return NULL;
}

const char *tc_json_threshold_verb(const json_t *threshold)
{
    return tc_json_has(threshold, "basis") ? TC_JSON_MODELLED : "measured";
}

void tc_json_threshold_value(const json_t *threshold, struct tc_buf *out)
{
    const char *metric = tc_json_string(threshold, "metric");
    const char *condition = tc_json_string(threshold, "condition");
    /* The number of samples is a count whatever was measured. */
    bool time = (strstr(metric, "_latency") || strstr(metric, "_time") || strstr(metric, "_pause")) &&
                strncmp(condition, "count", 5) != 0;
    if (strchr(condition, 'B') && tc_json_number(threshold, "value") >= 1e6)
        tc_buf_value(out, tc_json_number(threshold, "value") / 1e6, "MB");
    else if (tc_json_has(threshold, "value"))
        tc_buf_value(out, tc_json_number(threshold, "value"), time ? "ns" : strchr(condition, 'B') ? "bytes" : "");
    else
        tc_buf_add(out, "no samples");
}

void tc_json_blame(const json_t *result, struct tc_buf *out)
{
    tc_buf_add(out, tc_json_string(result, "blame"));
}

bool tc_json_beyond(const json_t *result)
{
    return strcmp(tc_json_string(result, "verdict"), "expected") == 0 && tc_json_integer(result, "exit") == 1;
}

static int save_as(const char *dir, const char *name, const json_t *value, size_t flags, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    char *dump = value ? json_dumps(value, flags | JSON_PRESERVE_ORDER) : NULL;
    if (!dump)
        return tc_error_set(err, TC_EMEMORY, "%s/%s: no memory for it", dir, name);
    tc_buf_add(&text, dump);
    tc_buf_add(&text, "\n");
    free(dump);
    return tc_out_file(dir, name, &text, err);
}

int tc_json_save(const char *dir, const char *name, const json_t *value, struct tc_error *err)
{
    const int rc = save_as(dir, name, value, JSON_INDENT(2), err);
    /* the indented file may not fit on the disk, so the compact one is tried */
    return rc == TC_EIO ? save_as(dir, name, value, JSON_COMPACT, err) : rc;
}

/* Replaces a value that is a whole number by an integer, also inside arrays and objects. Returns the integer or
 * NULL. */
static json_t *replace_whole(json_t *value)
{
    const double number = json_real_value(value);
    const char *key;
    json_t *item, *better;
    size_t i;
    if (json_is_real(value))
        return fabs(number) < 0x1p63 && floor(number) == number ? json_integer((json_int_t)number) : NULL;
    json_object_foreach(value, key, item)
    {
        if ((better = replace_whole(item)))
            json_object_set_new(value, key, better);
    }
    json_array_foreach(value, i, item)
    {
        if ((better = replace_whole(item)))
            json_array_set_new(value, i, better);
    }
    return NULL;
}

json_t *tc_json_parse(struct tc_slice text, json_error_t *why)
{
    json_t *value = json_loadb((const char *)text.data, text.len, JSON_REJECT_DUPLICATES, why);
    replace_whole(value);
    return value;
}

json_t *tc_json_load(const char *dir, const char *name, size_t bytes_max, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    char path[640];
    json_error_t where = {0};
    int rc = tc_out_read(dir, name, bytes_max, &text, err);
    struct tc_slice clean = {(const uint8_t *)tc_buf_get(&text), text.len};
    snprintf(path, sizeof path, "%s/%s", dir, name);
    if (rc == 0)
        rc = tc_clean(path, &clean, err);
    json_t *value = rc == 0 ? tc_json_parse(clean, &where) : NULL;
    if (rc < 0 || json_is_object(value))
        return value;
    tc_error_set(err, TC_EMALFORMED, "%s: line %d: expected a JSON object: %s", path, value ? 1 : where.line,
                 value ? "found something else" : where.text);
    json_decref(value);
    return NULL;
}

enum tc_note_kind tc_json_note_kind(const json_t *result, size_t index)
{
    return tc_note_kind_parse(json_string_value(json_array_get(json_object_get(result, "note_kinds"), index)));
}

void tc_json_add_note(json_t *result, enum tc_note_kind kind, const char *text)
{
    if (json_array_append_new(json_object_get(result, "notes"), tc_json_text(text)) == 0)
        json_array_append_new(json_object_get(result, "note_kinds"), json_string(tc_note_kind_name(kind)));
}
