#include "virtual.h"
#include "oracles/facts/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARK_DIGITS 8
#define SPINS_LEAST 20 /* preemptions */

static json_t *make_hash(uint64_t hash)
{
    return json_sprintf("%016" PRIx64, hash);
}

static json_t *make_event(const struct tc_virtual_event *e)
{
    return json_pack("{s:s,s:o,s:o,s:o,s:o}", "event", tc_virtual_event_name(e->kind), "program",
                     tc_json_text(e->program), "what", tc_json_text(e->what), "count", tc_json_count(e->count),
                     "first_ns", tc_json_time(e->first_ns));
}

static void add_doubts(const struct tc_virtual *r, json_t *object)
{
    const struct tc_virtual_standstill *s = &r->standstill;
    json_t *doubts = json_array();
    for (uint32_t i = 0; i < r->doubt_count; i++) {
        json_t *doubt = make_event(&r->doubts[i]);
        json_object_del(doubt, "event");
        json_array_append_new(doubts, doubt);
    }
    json_object_set_new(object, "not_faithful", doubts);
    if (s->has_happened)
        json_object_set_new(object, "standstill",
                            json_pack("{s:o,s:o,s:o,s:o,s:o}", "node", tc_json_count(s->node), "thread",
                                      tc_json_text(s->thread), "thread_id", tc_json_count(s->thread_id), "call",
                                      tc_json_text(s->call), "at_ns", tc_json_time(s->at_ns)));
}

json_t *tc_virtual_json(const struct tc_virtual *r)
{
    char date[TC_VIRTUAL_DATE_SIZE], marks[TC_VIRTUAL_MARKS_MAX * MARK_DIGITS + 1] = "";
    json_t *events = json_array(), *files = json_array();
    for (uint32_t i = 0; i < r->event_count; i++)
        json_array_append_new(events, make_event(&r->events[i]));
    for (const struct tc_virtual_file *file = r->files; file < r->files + r->file_count; file++)
        json_array_append_new(files, json_pack("{s:o,s:o,s:b}", "path", tc_json_text(file->path), "sha256",
                                               make_hash(file->hash), "program", file->is_program));
    for (size_t i = 0; i < r->mark_count; i++)
        snprintf(marks + i * MARK_DIGITS, MARK_DIGITS + 1, "%08" PRIx32, r->marks[i]);
    json_t *object = json_pack("{s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:s,s:o,s:o,s:o,s:o}", "date",
                               tc_virtual_format_date(r->date_s, date), "processors", tc_json_count(r->processors),
                               "turn_ns", tc_json_time(r->turn_ns), "poll_ns", tc_json_time(r->poll_ns), "turns",
                               tc_json_count(r->turns), "computing_ns", tc_json_time(r->computing_ns), "environment",
                               make_hash(r->environment), "machine", make_hash(r->machine), "wire", make_hash(r->wire),
                               "mark_ns", tc_json_time(r->mark_ns), "marks", marks, "events", events, "files", files,
                               "other_files", make_hash(r->other_files), "variables", tc_json_text(r->variables));
    add_doubts(r, object);
    return object;
}

static uint64_t read_hash(const json_t *object, const char *name)
{
    return strtoull(tc_json_string(object, name), NULL, 16);
}

static void read_event(const json_t *object, struct tc_virtual_event *e)
{
    e->kind = TC_VIRTUAL_UNEMULATED;
    for (enum tc_virtual_event_kind kind = 0; kind < TC_VIRTUAL_EVENT_KINDS; kind++)
        if (tc_json_is(object, "event", tc_virtual_event_name(kind)))
            e->kind = kind;
    snprintf(e->program, sizeof e->program, "%s", tc_json_string(object, "program"));
    snprintf(e->what, sizeof e->what, "%s", tc_json_string(object, "what"));
    e->count = (uint64_t)tc_json_integer(object, "count");
    e->first_ns = (uint64_t)tc_json_integer(object, "first_ns");
}

static void read_doubts(const json_t *object, struct tc_virtual *r)
{
    const json_t *doubts = json_object_get(object, "not_faithful"), *standstill = json_object_get(object, "standstill");
    struct tc_virtual_standstill *s = &r->standstill;
    for (; r->doubt_count < TC_VIRTUAL_EVENTS_MAX && r->doubt_count < json_array_size(doubts); r->doubt_count++)
        read_event(json_array_get(doubts, r->doubt_count), &r->doubts[r->doubt_count]);
    s->has_happened = json_is_object(standstill);
    s->node = (uint16_t)tc_json_integer(standstill, "node");
    s->thread_id = (uint32_t)tc_json_integer(standstill, "thread_id");
    s->at_ns = (uint64_t)tc_json_integer(standstill, "at_ns");
    snprintf(s->thread, sizeof s->thread, "%s", tc_json_string(standstill, "thread"));
    snprintf(s->call, sizeof s->call, "%s", tc_json_string(standstill, "call"));
}

void tc_virtual_read(const json_t *object, struct tc_virtual *r)
{
    const json_t *events = json_object_get(object, "events"), *files = json_object_get(object, "files");
    const char *marks = tc_json_string(object, "marks");
    memset(r, 0, sizeof *r);
    (void)tc_virtual_parse_date(tc_json_string(object, "date"), &r->date_s, NULL);
    r->processors = (uint32_t)tc_json_integer(object, "processors");
    r->turn_ns = (uint64_t)tc_json_integer(object, "turn_ns");
    r->poll_ns = (uint64_t)tc_json_integer(object, "poll_ns");
    r->turns = (uint64_t)tc_json_integer(object, "turns");
    r->computing_ns = (uint64_t)tc_json_integer(object, "computing_ns");
    r->mark_ns = (uint64_t)tc_json_integer(object, "mark_ns");
    r->environment = read_hash(object, "environment");
    snprintf(r->variables, sizeof r->variables, "%s", tc_json_string(object, "variables"));
    r->machine = read_hash(object, "machine");
    r->other_files = read_hash(object, "other_files");
    r->wire = read_hash(object, "wire");
    for (; r->mark_count < TC_VIRTUAL_MARKS_MAX && strlen(marks) >= MARK_DIGITS; marks += MARK_DIGITS) {
        char digits[MARK_DIGITS + 1];
        snprintf(digits, sizeof digits, "%s", marks);
        r->marks[r->mark_count++] = (uint32_t)strtoul(digits, NULL, 16);
    }
    for (; r->event_count < TC_VIRTUAL_EVENTS_MAX && r->event_count < json_array_size(events); r->event_count++)
        read_event(json_array_get(events, r->event_count), &r->events[r->event_count]);
    read_doubts(object, r);
    for (; r->file_count < TC_VIRTUAL_FILES_MAX && r->file_count < json_array_size(files); r->file_count++) {
        const json_t *entry = json_array_get(files, r->file_count);
        struct tc_virtual_file *file = &r->files[r->file_count];
        snprintf(file->path, sizeof file->path, "%s", tc_json_string(entry, "path"));
        file->hash = read_hash(entry, "sha256");
        file->is_program = tc_json_true(entry, "program");
    }
}

static void add_times(const struct tc_virtual_event *e, struct tc_buf *out)
{
    if (e->count > 1)
        tc_buf_format(out, "%s times, first ", tc_say_number(e->count).text);
    tc_buf_add(out, "at ");
    tc_buf_duration(out, e->first_ns);
}

void tc_virtual_describe_events(const struct tc_virtual *r, struct tc_buf *out)
{
    for (const struct tc_virtual_event *e = r->events; e < r->events + r->event_count; e++) {
        tc_buf_format(out, "%s%s %s%s%s%s ", e > r->events ? "; " : "", e->program, tc_virtual_event_text(e->kind),
                      *e->what ? " (" : "", e->what, *e->what ? ")" : "");
        add_times(e, out);
    }
}

void tc_virtual_describe_doubts(const struct tc_virtual *r, struct tc_buf *out)
{
    for (const struct tc_virtual_event *e = r->doubts; e < r->doubts + r->doubt_count; e++) {
        tc_buf_format(out, "%s%s (%s, ", e > r->doubts ? "; " : "", e->what, e->program);
        add_times(e, out);
        tc_buf_add(out, ")");
    }
}

void tc_virtual_describe_standstill(const struct tc_virtual *r, struct tc_buf *out)
{
    const struct tc_virtual_standstill *s = &r->standstill;
    tc_buf_add(out, "the virtual clock stood still at ");
    tc_buf_duration(out, s->at_ns);
    tc_buf_format(out, ": thread %u (%s) of node %u waits in %s, which takes real time. Use --world live", s->thread_id,
                  s->thread, s->node, s->call);
}

const struct tc_virtual_event *tc_virtual_find_spinning(const struct tc_virtual *r)
{
    for (const struct tc_virtual_event *e = r->events; e < r->events + r->event_count; e++)
        if (e->kind == TC_VIRTUAL_PREEMPTED && e->count >= SPINS_LEAST)
            return e;
    return NULL;
}

void tc_virtual_describe_spinning(const struct tc_virtual *r, struct tc_buf *out)
{
    tc_buf_format(
        out,
        "a thread of %s spins or computes for seconds without waiting, so virtual time is slower than real "
        "time and may not repeat. If it polls, let it sleep or wait for its descriptors; if it makes keys, make "
        "them before the run; or use --world live",
        tc_virtual_find_spinning(r)->program);
}
