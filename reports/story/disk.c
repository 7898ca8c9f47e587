#include "disk.h"

#include "events.h"
#include "proxy/base/names.h"

#include <assert.h>
#include <string.h>

/* A sentence is "replica N", `verb`, the number of bytes and `bytes` if that is not NULL, the file, and `rest`. */
static const struct change {
    const char *name, *verb, *bytes, *rest;
    bool has_offset, is_entry;
} changes[TC_DISK_CHANGE_COUNT] = {
    [TC_DISK_LOST] = {"lost", "lost", "unsynced bytes of", "", true, false},
    [TC_DISK_TORN] = {"torn", "lost the last", "bytes of an unsynced write to", "", true, false},
    [TC_DISK_UNCREATED] = {"uncreated", "lost", "bytes with the creation of", "", false, true},
    [TC_DISK_UNRENAMED] = {"unrenamed", "lost the renaming of", "bytes to", "", false, true},
    [TC_DISK_UNREMOVED] = {"unremoved", "lost the removal of", NULL, "", false, true},
    [TC_DISK_TRUNCATED] = {"truncated", "had", "bytes cut off", "", true, false},
    [TC_DISK_FLIPPED] = {"flipped", "had a bit flipped in", NULL, "", true, false},
    [TC_DISK_RESTORED] = {"restored", "had", "bytes of", " put back to an earlier copy", false, false},
};

const char *tc_disk_change_name(enum tc_disk_change change)
{
    assert(change < TC_DISK_CHANGE_COUNT);
    return changes[change].name;
}

/* result.json may have been edited: an unknown word counts as "lost". */
static const struct change *find_change(const json_t *entry)
{
    const struct change *change = changes + TC_DISK_CHANGE_COUNT - 1;
    while (change > changes && strcmp(change->name, tc_json_string(entry, "change")) != 0)
        change--;
    return change;
}

void tc_disk_add(json_t **list, const struct tc_observation *o, bool has_violation)
{
    *list = *list ? *list : json_array();
    json_array_append_new(*list, json_pack("{so si ss ss so so so}", "time_ns", tc_json_time(o->time_ns), "replica",
                                           (int)o->node, "fault", tc_verb_name(o->disk.verb), "change",
                                           tc_disk_change_name(o->disk.change), "file", tc_json_text(o->text), "offset",
                                           tc_json_time(o->disk.offset), "bytes", tc_json_time(o->disk.bytes)));
    if (json_array_size(*list) > TC_DISK_ENTRIES_MAX)
        json_array_remove(*list, has_violation ? TC_DISK_ENTRIES_MAX : 0);
}

/* `replicas` NULL: all. */
static void select_entries(const json_t *list, uint64_t until_ns, const json_t *replicas, json_t *out)
{
    uint64_t last_ns[TC_REPLICAS_MAX] = {0};
    for (size_t i = json_array_size(list); i-- > 0;) {
        json_t *entry = json_array_get(list, i);
        const uint64_t replica = tc_json_ns(entry, "replica"), time_ns = tc_json_ns(entry, "time_ns");
        if (replica >= TC_REPLICAS_MAX || time_ns > until_ns || time_ns < last_ns[replica] ||
            (replicas && !tc_json_has_node(replicas, (uint32_t)replica)))
            continue;
        last_ns[replica] = time_ns;
        json_array_insert(out, 0, entry);
    }
}

json_t *tc_disk_select(const json_t *result)
{
    const json_t *list = json_object_get(result, "disk"), *first = json_object_get(result, "first");
    json_t *selected = json_array();
    select_entries(list, tc_json_ns(first, "time_ns"), json_object_get(first, "suspects"), selected);
    if (json_array_size(selected) == 0)
        select_entries(list, tc_json_ns(first, "time_ns"), NULL, selected);
    return selected;
}

void tc_disk_describe(const json_t *entry, struct tc_buf *out)
{
    const struct change *change = find_change(entry);
    tc_buf_format(out, "replica %d %s ", (int)tc_json_integer(entry, "replica"), change->verb);
    if (change->bytes)
        tc_buf_format(out, "%lld %s ", (long long)tc_json_integer(entry, "bytes"), change->bytes);
    tc_buf_format(out, "%s%s", tc_json_string(entry, "file"), change->rest);
    if (change->has_offset)
        tc_buf_format(out, " at offset %lld", (long long)tc_json_integer(entry, "offset"));
    if (change->is_entry)
        tc_buf_add(out, ", because the directory was not synced");
    if (strcmp(tc_json_string(entry, "fault"), tc_verb_name(TC_FAIL_SYNC)) == 0)
        tc_buf_add(out, ", because an fsync had failed");
}

/* The index of the lost entry of a directory that has the most bytes; the size of the list: there is none. */
static size_t find_lost_entry(const json_t *list, bool has_lost_data)
{
    size_t found = json_array_size(list);
    int64_t most = -1;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        const struct change *change = find_change(entry);
        const int64_t bytes = tc_json_integer(entry, "bytes");
        /* A file that was never synced loses its data also where it keeps its name. */
        if (!change->is_entry || bytes <= most ||
            (has_lost_data && bytes == 0 && change == &changes[TC_DISK_UNCREATED]))
            continue;
        found = i;
        most = bytes;
    }
    return found;
}

/* The sentence names the newest change, and a lost entry of a directory if there is one. */
void tc_disk_explain(json_t *result)
{
    json_t *first = json_object_get(result, "first"), *selected = tc_disk_select(result);
    const size_t count = json_array_size(selected);
    struct tc_buf text = {0};
    bool has_lost_data = false;
    for (size_t i = 0; i < count; i++)
        has_lost_data |= !find_change(json_array_get(selected, i))->is_entry;
    const size_t lost_entry = find_lost_entry(selected, has_lost_data);
    const size_t named = lost_entry > 0 && lost_entry < count ? 2 : 1;
    if (count > 0 && json_is_object(first)) {
        for (size_t i = 0; i < named; i++) {
            tc_buf_add(&text, i == 0 ? "before that, " : ", and ");
            tc_disk_describe(json_array_get(selected, i * lost_entry), &text);
        }
        if (count > named)
            tc_buf_format(&text, " (result.json lists %zu more)", count - named);
        if (!has_lost_data)
            tc_buf_add(&text,
                       "; only entries of directories are listed as lost, and a real file system may keep those");
        tc_json_set(first, "lost_data", json_boolean(has_lost_data));
        tc_json_set(first, "disk", tc_json_text(tc_buf_get(&text)));
        tc_json_set(first, "lost_entry", json_boolean(lost_entry < count));
    }
    tc_buf_free(&text);
    json_decref(selected);
}
