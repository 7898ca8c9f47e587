/* Schedules as data: the steps of shrinking, and the limits. */
#include "schedule.h"

#include "reports/hunt/hunt.h"

#include <assert.h>
#include <string.h>

#define FAULTS_MAX 24 /* as in lua/hunt/schedule.lua */
/* Shrinking lengthens a fault only where it replaces "by" with "from". */
#define GROWTH_MAX (FAULTS_MAX * (sizeof "from" - sizeof "by"))

/* NULL if the value is no fault. A fault without keys is a plain list. */
static const char *get_kind(const json_t *fault)
{
    const json_t *items = json_is_array(fault) ? fault : json_object_get(fault, "_items");
    return json_string_value(json_array_get(items, 0));
}

uint32_t tc_schedule_count(const json_t *faults)
{
    return (uint32_t)json_array_size(faults);
}

/* The copy shares the faults with the original. */
static json_t *copy_list(const json_t *faults)
{
    json_t *copy = json_array();
    for (size_t i = 0; i < json_array_size(faults); i++) {
        if (json_array_append(copy, json_array_get(faults, i)) < 0) {
            json_decref(copy);
            return NULL;
        }
    }
    return copy;
}

json_t *tc_schedule_without(const json_t *faults, uint32_t first, uint32_t end)
{
    assert(first <= end && end <= tc_schedule_count(faults));
    json_t *fewer = copy_list(faults);
    for (uint32_t i = first; i < end; i++)
        json_array_remove(fewer, first);
    return fewer;
}

json_t *tc_schedule_without_traitors(const json_t *faults)
{
    json_t *fewer = copy_list(faults);
    for (size_t i = json_array_size(fewer); i > 0; i--)
        if (json_object_get(json_array_get(fewer, i - 1), "by"))
            json_array_remove(fewer, i - 1);
    if (json_array_size(fewer) < json_array_size(faults))
        return fewer;
    json_decref(fewer);
    return NULL;
}

json_t *tc_schedule_without_key(const json_t *faults, uint32_t number, const char *key)
{
    if (!json_object_get(json_array_get(faults, number), key))
        return NULL;
    json_t *simpler = json_deep_copy(faults);
    json_object_del(json_array_get(simpler, number), key);
    return simpler;
}

static bool can_link_cause(const char *kind)
{
    return kind && (strcmp(kind, "drop") == 0 || strcmp(kind, "delay") == 0 || strcmp(kind, "duplicate") == 0);
}

json_t *tc_schedule_blame_link(const json_t *faults, uint32_t number)
{
    const json_t *fault = json_array_get(faults, number);
    if (!can_link_cause(get_kind(fault)))
        return NULL;
    json_t *simpler = tc_schedule_without_key(faults, number, "by");
    if (!simpler || json_object_get(fault, "from"))
        return simpler;
    if (json_object_set(json_array_get(simpler, number), "from", json_object_get(fault, "by")) == 0)
        return simpler;
    json_decref(simpler);
    return NULL;
}

int tc_packed_set(struct tc_packed *out, const json_t *array, struct tc_error *err)
{
    out->json[0] = 0;
    if (json_array_size(array) == 0)
        return 0;
    const size_t len = json_dumpb(array, out->json, sizeof out->json, JSON_COMPACT);
    if (len >= sizeof out->json) {
        out->json[0] = 0;
        return tc_error_set(err, TC_ELIMIT, "expected less than %d bytes of data for a job, found %zu", TC_PACKED_SIZE,
                            len);
    }
    out->json[len] = 0;
    return len > 0 ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for a job");
}

json_t *tc_packed_get(const struct tc_packed *packed)
{
    return packed->json[0] ? json_loads(packed->json, 0, NULL) : json_array();
}

static int check_size(size_t len, size_t size, const char *format, struct tc_error *err)
{
    if (len + GROWTH_MAX < size)
        return 0;
    return tc_error_set(err, TC_ELIMIT, "expected a schedule of less than %zu bytes as %s, found %zu",
                        size - GROWTH_MAX, format, len);
}

int tc_schedule_check(const json_t *faults, struct tc_error *err)
{
    struct tc_buf lines = {0};
    const uint32_t count = tc_schedule_count(faults);
    if (!faults || (json_is_object(faults) && json_object_size(faults) == 0))
        return 0;
    if (!json_is_array(faults))
        return tc_error_set(err, TC_EMALFORMED, "expected a list of faults");
    if (count > FAULTS_MAX)
        return tc_error_set(err, TC_ELIMIT, "expected at most %d faults, found %u", FAULTS_MAX, count);
    for (uint32_t i = 0; i < count; i++)
        if (!get_kind(json_array_get(faults, i)))
            return tc_error_set(err, TC_EMALFORMED, "fault %u: expected { KIND, … }", i + 1);
    tc_schedule_write_lines(faults, "", &lines);
    int status = check_size(lines.len, TC_HUNT_FAULTS_SIZE, "Lua", err);
    if (lines.failed)
        status = tc_error_set(err, TC_EMEMORY, "no memory for a schedule");
    tc_buf_free(&lines);
    if (status == 0)
        status = check_size(json_dumpb(faults, NULL, 0, JSON_COMPACT), TC_PACKED_SIZE, "JSON", err);
    return status;
}
