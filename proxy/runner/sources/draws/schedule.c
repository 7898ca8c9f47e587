/* Schedules as data: the steps of shrinking, and the limits. */
#include "schedule.h"

#include <string.h>

#define FAULTS_MAX 24 /* of one part, as in lua/hunt/schedule.lua */
#define PARTS_MAX  32 /* likewise */
#define HEAL       "heal"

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

json_t *tc_schedule_without_traitors(const json_t *faults)
{
    json_t *fewer = json_copy((json_t *)faults);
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
    json_t *blamed = json_copy((json_t *)faults);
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

json_t *tc_schedule_split(const json_t *faults)
{
    json_t *parts = json_pack("[[]]");
    for (size_t i = 0; i < json_array_size(faults); i++) {
        if (is_kind(json_array_get(faults, i), HEAL))
            json_array_append_new(parts, json_array());
        else
            json_array_append(json_array_get(parts, json_array_size(parts) - 1), json_array_get(faults, i));
    }
    return parts;
}

json_t *tc_schedule_join(const json_t *parts)
{
    json_t *faults = json_array();
    for (size_t i = 0; i < json_array_size(parts); i++) {
        if (i > 0)
            json_array_append_new(faults, json_pack("[s]", HEAL));
        json_array_extend(faults, json_array_get(parts, i));
    }
    return faults;
}

uint32_t tc_schedule_count_faults(const json_t *faults)
{
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(faults); i++)
        count += !is_kind(json_array_get(faults, i), HEAL);
    return count;
}

int tc_schedule_check(const json_t *faults, struct tc_error *err)
{
    TC_AUTO(tc_buf) lines = {0};
    json_auto_t *parts = tc_schedule_split(faults);
    if (!faults || (json_is_object(faults) && json_object_size(faults) == 0))
        return 0;
    if (!json_is_array(faults))
        return tc_error_set(err, TC_EMALFORMED, "expected a list of faults");
    if (json_array_size(parts) > PARTS_MAX)
        return tc_error_set(err, TC_ELIMIT, "expected at most %d parts, found %zu", PARTS_MAX, json_array_size(parts));
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const uint32_t found = tc_schedule_count(json_array_get(parts, i));
        if (found > FAULTS_MAX)
            return tc_error_set(err, TC_ELIMIT, "expected at most %d faults, found %u", FAULTS_MAX, found);
    }
    for (uint32_t i = 0; i < tc_schedule_count(faults); i++)
        if (!get_kind(json_array_get(faults, i)))
            return tc_error_set(err, TC_EMALFORMED, "fault %u: expected { KIND, … }", i + 1);
    tc_schedule_write_lines(faults, "", &lines);
    if (lines.failed)
        return tc_error_set(err, TC_EMEMORY, "no memory for a schedule");
    if (lines.len >= TC_SCHEDULE_SIZE)
        return tc_error_set(err, TC_ELIMIT, "expected a schedule of less than %d bytes as Lua, found %zu",
                            TC_SCHEDULE_SIZE, lines.len);
    return 0;
}
