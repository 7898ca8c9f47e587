/* Schedules as data: the steps of shrinking, and the limits. */
#include "schedule.h"

#include "proxy/base/words.h"
#include "reports/json.h"

#include <stdio.h>
#include <string.h>

#define FAULTS_MAX 24 /* of one part, as in lua/hunt/schedule.lua */
#define PARTS_MAX  32 /* likewise */
#define HEAL       "\"heal\""
#define TRAITOR    "by = "

/* "" for an entry that is no text. */
static const char *get_entry(const json_t *fault, size_t at)
{
    const char *text = json_string_value(json_array_get(fault, at));
    return text ? text : "";
}

/* Whether the entry has one of these keys, each of which is between spaces. */
static bool has_key(const char *entry, const char *keys)
{
    const size_t len = strcspn(entry, " ");
    for (const char *at = strchr(keys, ' '); len > 0 && at; at = strchr(at + 1, ' '))
        if (strncmp(at + 1, entry, len) == 0 && at[len + 1] == ' ')
            return true;
    return false;
}

/* The place of the entry that begins so; 0: there is none. */
static size_t find_entry(const json_t *fault, const char *beginning)
{
    size_t at = json_array_size(fault);
    while (at > 0 && !tc_has_prefix(get_entry(fault, at), beginning))
        at--;
    return at;
}

static bool is_heal(const json_t *fault)
{
    return strcmp(get_entry(fault, 0), HEAL) == 0;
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
    TC_JSON_EACH (fault, faults) {
        const size_t at = find_entry(fault, "set = \"");
        const char *set = at > 0 ? get_entry(fault, at) + strlen("set = \"") : "";
        for (size_t k = 0; strlen(set) <= sizeof *out->sets && k < sizeof names / sizeof *names; k++) {
            const size_t len = strlen(names[k].prefix);
            if (tc_has_prefix(set, names[k].prefix) && strcmp(set + len + strspn(set + len, "0123456789,."), "\"") == 0)
                (void)snprintf(out->sets[names[k].place], sizeof *out->sets, "%.*s", (int)strlen(set) - 1, set);
        }
    }
}

json_t *tc_schedule_without_traitors(const json_t *faults)
{
    json_t *fewer = json_copy((json_t *)faults);
    for (size_t i = json_array_size(fewer); i > 0; i--)
        if (find_entry(json_array_get(fewer, i - 1), TRAITOR))
            json_array_remove(fewer, i - 1);
    if (json_array_size(fewer) < json_array_size(faults))
        return fewer;
    json_decref(fewer);
    return NULL;
}

json_t *tc_schedule_without_key(const json_t *faults, uint32_t number, const char *key)
{
    char beginning[32];
    (void)snprintf(beginning, sizeof beginning, "%s = ", key);
    const size_t at = find_entry(json_array_get(faults, number), beginning);
    json_t *simpler = at > 0 ? json_deep_copy(faults) : NULL;
    json_array_remove(json_array_get(simpler, number), at);
    return simpler;
}

/* A lie keeps only the keys that choose its messages. */
static json_t *blame_link(const json_t *fault)
{
    static const char kinds[] = " \"drop\" \"delay\" \"hold\" \"reorder\" \"duplicate\" ";
    static const char keys[] = " kind phase type from to except by_signer share count slots at wait lasts ends seed ";
    const bool is_lie = !strstr(kinds, get_entry(fault, 0));
    json_t *blamed = json_pack("[s]", is_lie ? "\"drop\"" : get_entry(fault, 0));
    for (size_t i = 1; i < json_array_size(fault); i++) {
        const char *entry = get_entry(fault, i);
        const bool is_traitor = tc_has_prefix(entry, TRAITOR);
        if (is_traitor && !find_entry(fault, "from = "))
            json_array_append_new(blamed, json_sprintf("from = %s", entry + strlen(TRAITOR)));
        else if (!is_traitor && (!is_lie || has_key(entry, keys)))
            json_array_append(blamed, json_array_get(fault, i));
    }
    return blamed;
}

json_t *tc_schedule_blame_links(const json_t *faults)
{
    json_auto_t *blamed = json_copy((json_t *)faults);
    for (size_t i = 0; i < json_array_size(blamed); i++)
        if (find_entry(json_array_get(faults, i), TRAITOR))
            json_array_set_new(blamed, i, blame_link(json_array_get(faults, i)));
    return json_equal(blamed, faults) ? NULL : json_incref(blamed);
}

json_t *tc_schedule_split(const json_t *faults)
{
    json_t *parts = json_pack("[[]]");
    TC_JSON_EACH (fault, faults) {
        if (is_heal(fault))
            json_array_append_new(parts, json_array());
        else
            json_array_append(json_array_get(parts, json_array_size(parts) - 1), fault);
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
    TC_JSON_EACH (fault, faults)
        count += !is_heal(fault);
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
    TC_JSON_EACH (part, parts) {
        const uint32_t found = tc_schedule_count(part);
        if (found > FAULTS_MAX)
            return tc_error_set(err, TC_ELIMIT, "expected at most %d faults, found %u", FAULTS_MAX, found);
    }
    for (uint32_t i = 0; i < tc_schedule_count(faults); i++)
        if (*get_entry(json_array_get(faults, i), 0) != '"')
            return tc_error_set(err, TC_EMALFORMED, "fault %u: expected { KIND, … }", i + 1);
    tc_schedule_write_lines(faults, "", &lines);
    if (lines.failed)
        return tc_error_set(err, TC_EMEMORY, "no memory for a schedule");
    if (lines.len >= TC_SCHEDULE_SIZE)
        return tc_error_set(err, TC_ELIMIT, "expected a schedule of less than %d bytes as Lua, found %zu",
                            TC_SCHEDULE_SIZE, lines.len);
    return 0;
}
