/* Schedules as data: the steps of shrinking, and the limits. */
#include "schedule.h"

#include "result.h"

#include <assert.h>
#include <string.h>

#define FAULTS_MAX 24 /* of one part, as in lua/hunt/schedule.lua */
#define PARTS_MAX  32 /* likewise */
#define HEAL       "heal"
/* Shrinking lengthens a fault only where it replaces "by" with "from", and "set" with "drop". */
#define GROWTH_MAX (sizeof "from" - sizeof "by" + sizeof "drop" - sizeof "set")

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

void tc_schedule_get_setup(const json_t *faults, struct tc_schedule_setup *out)
{
    static const struct {
        const char *prefix;
        size_t place;
    } names[] = {{"powers=", 0}, {"load.transactions=", 1}, {"load.burst=", 1}};
    memset(out, 0, sizeof *out);
    for (size_t i = 0; i < json_array_size(faults); i++) {
        const char *set = json_string_value(json_object_get(json_array_get(faults, i), "set"));
        for (size_t k = 0; set && strlen(set) < sizeof *out->sets && k < sizeof names / sizeof *names; k++) {
            const size_t len = strlen(names[k].prefix);
            if (strncmp(set, names[k].prefix, len) == 0 && !set[len + strspn(set + len, "0123456789,.")])
                memcpy(out->sets[names[k].place], set, strlen(set) + 1);
        }
    }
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

static bool is_kind(const json_t *fault, const char *kind)
{
    return get_kind(fault) && strcmp(get_kind(fault), kind) == 0;
}

static bool can_link_cause(const json_t *fault)
{
    static const char *const kinds[] = {"drop", "delay", "hold", "reorder", "duplicate"};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (is_kind(fault, kinds[i]))
            return true;
    return false;
}

/* The loss of the messages that a lie changes. */
static json_t *make_loss(const json_t *lie)
{
    static const char *const keys[] = {"kind",  "phase", "type", "from", "to",    "except", "by_signer", "share",
                                       "count", "slots", "at",   "wait", "lasts", "ends",   "seed"};
    json_t *loss = json_pack("{s:[s]}", "_items", "drop");
    for (size_t i = 0; loss && i < sizeof keys / sizeof *keys; i++)
        if (json_object_get(lie, keys[i]) && json_object_set(loss, keys[i], json_object_get(lie, keys[i])) < 0) {
            json_decref(loss);
            return NULL;
        }
    return loss;
}

static json_t *blame_link(const json_t *fault)
{
    json_t *blamed = can_link_cause(fault) ? json_deep_copy(fault) : make_loss(fault);
    json_object_del(blamed, "by");
    if (json_object_get(blamed, "from") || json_object_set(blamed, "from", json_object_get(fault, "by")) == 0)
        return blamed;
    json_decref(blamed);
    return NULL;
}

json_t *tc_schedule_blame_links(const json_t *faults)
{
    json_t *blamed = copy_list(faults);
    bool has_traitor = false, has_failed = false;
    for (size_t i = 0; i < json_array_size(blamed); i++) {
        if (!json_object_get(json_array_get(faults, i), "by"))
            continue;
        has_traitor = true;
        has_failed |= json_array_set_new(blamed, i, blame_link(json_array_get(faults, i))) < 0;
    }
    if (has_traitor && !has_failed)
        return blamed;
    json_decref(blamed);
    return NULL;
}

uint32_t tc_schedule_count_parts(const json_t *faults)
{
    uint32_t count = 1;
    for (size_t i = 0; i < json_array_size(faults); i++)
        count += is_kind(json_array_get(faults, i), HEAL);
    return count;
}

/* The place of the first fault of a part; one more than the number of faults if there is no such part. */
static uint32_t find_part(const json_t *faults, uint32_t part)
{
    uint32_t at = 0;
    for (; part > 0 && at < tc_schedule_count(faults); at++)
        part -= is_kind(json_array_get(faults, at), HEAL);
    return part > 0 ? at + 1 : at;
}

json_t *tc_schedule_without_parts(const json_t *faults, uint32_t first, uint32_t end)
{
    const uint32_t count = tc_schedule_count_parts(faults);
    assert(first <= end && end <= count);
    if (first == end || end - first == count)
        return NULL;
    /* Each part goes with the "heal" after it, but the last ones go with that before them. */
    const uint32_t shift = end == count;
    return tc_schedule_without(faults, find_part(faults, first) - shift, find_part(faults, end) - shift);
}

bool tc_schedule_add_part(json_t *faults, const json_t *part)
{
    return json_array_append_new(faults, json_pack("[s]", HEAL)) == 0 &&
           (!json_is_array(part) || json_array_extend(faults, (json_t *)part) == 0);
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

static int check_size(size_t len, size_t size, uint32_t count, const char *format, struct tc_error *err)
{
    const size_t growth = GROWTH_MAX * count;
    if (len + growth < size)
        return 0;
    return tc_error_set(err, TC_ELIMIT, "expected a schedule of less than %zu bytes as %s, found %zu", size - growth,
                        format, len);
}

int tc_schedule_check(const json_t *faults, struct tc_error *err)
{
    TC_AUTO(tc_buf) lines = {0};
    const uint32_t count = tc_schedule_count(faults);
    if (!faults || (json_is_object(faults) && json_object_size(faults) == 0))
        return 0;
    if (!json_is_array(faults))
        return tc_error_set(err, TC_EMALFORMED, "expected a list of faults");
    const uint32_t parts = tc_schedule_count_parts(faults);
    if (parts > PARTS_MAX)
        return tc_error_set(err, TC_ELIMIT, "expected at most %d parts, found %u", PARTS_MAX, parts);
    for (uint32_t part = 0; part < parts; part++) {
        const uint32_t found = find_part(faults, part + 1) - find_part(faults, part) - 1;
        if (found > FAULTS_MAX)
            return tc_error_set(err, TC_ELIMIT, "expected at most %d faults, found %u", FAULTS_MAX, found);
    }
    for (uint32_t i = 0; i < count; i++)
        if (!get_kind(json_array_get(faults, i)))
            return tc_error_set(err, TC_EMALFORMED, "fault %u: expected { KIND, … }", i + 1);
    tc_schedule_write_lines(faults, "", &lines);
    int status = check_size(lines.len, TC_HUNT_FAULTS_SIZE, count, "Lua", err);
    if (lines.failed)
        status = tc_error_set(err, TC_EMEMORY, "no memory for a schedule");
    if (status == 0)
        status = check_size(json_dumpb(faults, NULL, 0, JSON_COMPACT), TC_PACKED_SIZE, count, "JSON", err);
    return status;
}
