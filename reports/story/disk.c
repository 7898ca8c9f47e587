#include "disk.h"

#include "events.h"
#include "proxy/base/names.h"

#include <assert.h>
#include <string.h>

#define MEMORY "/dev/shm/"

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
    [TC_DISK_BEFORE_CALL] = {.name = "before"},
    [TC_DISK_AFTER_CALL] = {.name = "after"},
};

/* What stands between "just after" and the file. */
static const char *const call_words[TC_DISK_CALL_COUNT] = {
    [TC_DISK_NO_CALL] = "a call on",        [TC_DISK_WRITE] = "its write to",
    [TC_DISK_SYNC] = "its sync of",         [TC_DISK_CREATE] = "its creation of",
    [TC_DISK_TRUNCATE] = "its resizing of", [TC_DISK_RENAME] = "its renaming of a file to",
    [TC_DISK_REMOVE] = "its removal of"};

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

static bool is_point(const json_t *entry)
{
    return !find_change(entry)->verb;
}

void tc_disk_add(json_t **list, const struct tc_observation *o, bool has_violation)
{
    *list = *list ? *list : json_array();
    json_array_append_new(*list, json_pack("{so si ss ss so so so}", "time_ns", tc_json_time(o->time_ns), "replica",
                                           (int)o->node, "fault", tc_verb_name(o->disk.verb), "change",
                                           tc_disk_change_name(o->disk.change), "file", tc_json_text(o->text), "offset",
                                           tc_json_time(o->disk.offset), "bytes", tc_json_time(o->disk.bytes)));
    if (o->disk.call)
        tc_json_set(json_array_get(*list, json_array_size(*list) - 1), "call",
                    json_string(tc_disk_call_name(o->disk.call)));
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
    if (json_array_size(selected) > 0)
        return selected;
    select_entries(list, tc_json_ns(first, "time_ns"), NULL, selected);
    uint64_t point_ns = 0;
    for (size_t i = json_array_size(selected); i-- > 0;) {
        const json_t *entry = json_array_get(selected, i);
        if (tc_json_ns(entry, "time_ns") < point_ns)
            json_array_remove(selected, i);
        else if (is_point(entry))
            point_ns = tc_json_ns(entry, "time_ns");
    }
    return selected;
}

static void describe_point(const json_t *entry, struct tc_buf *out)
{
    const bool is_kill = tc_json_is(entry, "fault", tc_verb_name(TC_KILL));
    enum tc_disk_call call = TC_DISK_CALL_COUNT - 1;
    while (call > TC_DISK_NO_CALL && strcmp(tc_disk_call_name(call), tc_json_string(entry, "call")) != 0)
        call--;
    tc_buf_format(out, "%s just %s %s %s", is_kill ? "was killed" : "lost power", find_change(entry)->name,
                  call_words[call], tc_json_string(entry, "file"));
    if (call == TC_DISK_WRITE)
        tc_buf_format(out, " (%lld bytes at offset %lld)", (long long)tc_json_integer(entry, "bytes"),
                      (long long)tc_json_integer(entry, "offset"));
}

void tc_disk_describe(const json_t *entry, struct tc_buf *out)
{
    const struct change *change = find_change(entry);
    tc_buf_format(out, "replica %d ", (int)tc_json_integer(entry, "replica"));
    if (is_point(entry)) {
        describe_point(entry, out);
        return;
    }
    if (change == &changes[TC_DISK_LOST] && strncmp(tc_json_string(entry, "file"), MEMORY, strlen(MEMORY)) == 0) {
        tc_buf_format(out, "lost %lld bytes of %s, which is in memory", (long long)tc_json_integer(entry, "bytes"),
                      tc_json_string(entry, "file"));
        return;
    }
    tc_buf_format(out, "%s ", change->verb);
    if (change->bytes)
        tc_buf_format(out, "%lld %s ", (long long)tc_json_integer(entry, "bytes"), change->bytes);
    tc_buf_format(out, "%s%s", tc_json_string(entry, "file"), change->rest);
    if (change->has_offset)
        tc_buf_format(out, " at offset %lld", (long long)tc_json_integer(entry, "offset"));
    if (change->is_entry)
        tc_buf_add(out, ", because the directory was not synced");
    if (tc_json_is(entry, "fault", tc_verb_name(TC_FAIL_SYNC)))
        tc_buf_add(out, ", because an fsync had failed");
}

const char *tc_disk_shorten_path(const char *path)
{
    const char *end = path + strlen(path);
    for (int slashes = 0; end > path && slashes < 2;)
        slashes += *--end == '/';
    return end;
}

json_t *tc_disk_select_changes(const json_t *result)
{
    json_t *selected = tc_disk_select(result), *sorted = json_array(), *entry;
    size_t i, data_count = 0;
    json_array_foreach(selected, i, entry)
    {
        if (!is_point(entry))
            json_array_insert(sorted, find_change(entry)->is_entry ? json_array_size(sorted) : data_count++, entry);
    }
    json_decref(selected);
    return sorted;
}

/* The lost entry of a directory that has the most bytes; NULL: there is none. */
static const json_t *find_lost_entry(const json_t *list, bool has_lost_data)
{
    const json_t *found = NULL;
    int64_t most = -1;
    TC_JSON_EACH (entry, list) {
        const struct change *change = find_change(entry);
        const int64_t bytes = tc_json_integer(entry, "bytes");
        /* A file that was never synced loses its data also where it keeps its name. */
        if (!change->is_entry || bytes <= most ||
            (has_lost_data && bytes == 0 && change == &changes[TC_DISK_UNCREATED]))
            continue;
        found = entry;
        most = bytes;
    }
    return found;
}

static void add_clause(struct tc_buf *text, const json_t *entry)
{
    tc_buf_add(text, text->len == 0 ? "before that, " : ", and ");
    tc_disk_describe(entry, text);
}

static void add_points(struct tc_buf *text, const json_t *result)
{
    json_auto_t *selected = tc_disk_select(result);
    TC_JSON_EACH (entry, selected)
        if (is_point(entry))
            add_clause(text, entry);
}

/* Names the newest change of data, and a lost entry of a directory if there is one. */
static void add_changes(struct tc_buf *text, json_t *first, const json_t *list)
{
    const json_t *newest = json_array_get(list, 0);
    const bool has_lost_data = !find_change(newest)->is_entry;
    const json_t *lost_entry = find_lost_entry(list, has_lost_data);
    const size_t named = lost_entry && lost_entry != newest ? 2 : 1;
    add_clause(text, newest);
    if (named == 2)
        add_clause(text, lost_entry);
    if (json_array_size(list) > named)
        tc_buf_format(text, " (result.json lists %zu more)", json_array_size(list) - named);
    if (!has_lost_data)
        tc_buf_add(text, "; only entries of directories are listed as lost, and a real file system may keep those");
    tc_json_set(first, "lost_data", json_boolean(has_lost_data));
    tc_json_set(first, "lost_entry", json_boolean(lost_entry != NULL));
}

void tc_disk_explain(json_t *result)
{
    json_t *first = json_object_get(result, "first"), *list = tc_disk_select_changes(result);
    const json_t *needed = json_object_get(first, "needs");
    TC_AUTO(tc_buf) text = {0};
    add_points(&text, result);
    const bool is_point_enough = needed && json_array_size(needed) == 0 && text.len > 0;
    if (json_array_size(list) > 0 && !is_point_enough)
        add_changes(&text, first, json_array_size(needed) > 0 ? needed : list);
    if (needed)
        tc_buf_add(&text, json_array_size(needed) > 0 ? "; the finding needs that loss and no other"
                                                      : "; the finding also appears if that crash loses nothing");
    if (text.len > 0 && json_is_object(first))
        tc_json_set(first, "disk", tc_json_text(tc_buf_get(&text)));
    json_decref(list);
}
