#include "read.h"

#include "parse.h"
#include "proxy/base/array.h"
#include "proxy/base/words.h"
#include "reports/json_lines.h"

#include <stdio.h>
#include <stdlib.h>

#define PATH_SIZE      1024
#define LINE_ARENA_MAX ((size_t)16 << 20)

/* True if the line is an event for handlers. */
static bool read_observation(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    tc_arena_reset(arena);
    bool known = tc_record_parse(line, arena, o);
    o->text = "";
    switch (o->kind) {
    /* only how many there were is kept */
    case TC_OBS_EXECUTED:
        o->executed.operations = NULL;
        return known && o->executed.origin == TC_EXEC_EXECUTED;
    case TC_OBS_VIEW:
    case TC_OBS_PHASE:
        return known;
    default:
        return false;
    }
}

static int add_event(struct tc_record_events *events, uint64_t time_ns, const struct tc_observation *o,
                     struct tc_error *err)
{
    if (!TC_RESERVE(events->items, events->size, events->count + 1))
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu observations", events->count + 1);
    events->items[events->count++] = (struct tc_record_event){time_ns, *o};
    return 0;
}

/* Converts run times to times of the trace, which starts when the first connection comes up. */
static void shift_events(struct tc_record_events *events, uint64_t start_ns)
{
    for (size_t i = 0; i < events->count; i++) {
        uint64_t *time_ns = &events->items[i].time_ns;
        *time_ns = *time_ns > start_ns ? *time_ns - start_ns : 0;
    }
}

static int read_event_lines(struct tc_json_lines *lines, const char *path, struct tc_record_events *events,
                            struct tc_error *err)
{
    struct tc_arena arena;
    json_t *line;
    int status;
    uint64_t start_ns = TC_NEVER_NS;
    tc_arena_init(&arena, LINE_ARENA_MAX);
    while ((status = tc_json_lines_next(lines, &line, err)) == 1) {
        struct tc_observation o;
        status = tc_record_check_kind(line, path, lines->line, err);
        if (status == 0 && read_observation(line, &arena, &o))
            status = add_event(events, tc_record_number(line, "t"), &o, err);
        if (start_ns == TC_NEVER_NS && tc_record_kind(line) == TC_OBS_LINK_UP)
            start_ns = tc_record_number(line, "t");
        json_decref(line);
        if (status < 0)
            break;
    }
    tc_arena_free(&arena);
    shift_events(events, start_ns == TC_NEVER_NS ? 0 : start_ns);
    return status;
}

int tc_record_events_read(const char *trace, struct tc_record_events *out, struct tc_error *err)
{
    char path[PATH_SIZE];
    *out = (struct tc_record_events){.items = NULL};
    if ((size_t)snprintf(path, sizeof path, "%.*sobservations.jsonl", tc_folder_len(trace), trace) >= sizeof path)
        return 0;
    struct tc_json_lines lines;
    int status = tc_json_lines_open(&lines, path, err);
    if (status == TC_ENOT_FOUND) {
        *err = (struct tc_error){0};
        return 0;
    }
    out->present = status == 0;
    if (status == 0)
        status = read_event_lines(&lines, path, out, err);
    tc_json_lines_close(&lines);
    return status;
}

void tc_record_events_free(struct tc_record_events *events)
{
    free(events->items);
    *events = (struct tc_record_events){.items = NULL};
}
