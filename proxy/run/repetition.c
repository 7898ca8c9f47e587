#include "repetition.h"

#include "proxy/base/files/files.h"
#include "reports/record/line.h"
#include "reports/virtual.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES  4096 /* of a line that are kept to be shown */
#define SHOWN_BYTES 150
#define SHOWN_FILES 3

/* The first difference of the two observations.jsonl. */
struct difference {
    uint64_t line; /* 0: there is none, or a file is missing */
    char then[LINE_BYTES], now[LINE_BYTES];
};

static FILE *open_observations(const char *dir)
{
    char path[TC_SUBPATH_MAX];
    snprintf(path, sizeof path, "%s/observations.jsonl", dir);
    return fopen(path, "re");
}

/* Reads the next observation, without the members that a replay does not repeat. "" at the end of the file. `line` and
 * `size` are as for getline, and `number` counts the lines. */
static const char *read_hashed_line(FILE *file, char **line, size_t *size, uint64_t *number)
{
    static const char end[] = "}\n";
    do {
        ++*number;
        if (getline(line, size, file) <= 0)
            return "";
    } while (strstr(*line, "\"e\":\"format\""));
    char *unhashed = strstr(*line, TC_RECORD_UNHASHED);
    if (unhashed)
        memcpy(unhashed, end, sizeof end);
    return *line;
}

/* False: one of the files does not exist. */
static bool find_difference(const struct tc_repetition *r, struct difference *d)
{
    TC_AUTO_FILE then = open_observations(r->then_dir);
    TC_AUTO_FILE now = open_observations(r->now_dir);
    char *then_buffer = NULL, *now_buffer = NULL;
    size_t then_size = 0, now_size = 0;
    d->line = 0;
    for (uint64_t line = 0, now_number = 0; then && now && !d->line;) {
        const char *then_line = read_hashed_line(then, &then_buffer, &then_size, &line);
        const char *now_line = read_hashed_line(now, &now_buffer, &now_size, &now_number);
        if (!then_line[0] && !now_line[0])
            break;
        if (strcmp(then_line, now_line) == 0)
            continue;
        d->line = line;
        snprintf(d->then, sizeof d->then, "%s", then_line);
        snprintf(d->now, sizeof d->now, "%s", now_line);
    }
    free(then_buffer);
    free(now_buffer);
    return then && now;
}

int tc_repetition_compare_observations(const struct tc_repetition *r)
{
    static struct difference d;
    return find_difference(r, &d) ? d.line == 0 : -1;
}

/* The line's time; UINT64_MAX: it has none. */
static uint64_t read_time_ns(const char *line)
{
    const char *member = strstr(line, "\"t\":");
    return member ? strtoull(member + strlen("\"t\":"), NULL, 10) : UINT64_MAX;
}

static void add_line(struct tc_buf *out, const char *label, const char *line)
{
    const size_t len = strcspn(line, "\n");
    tc_buf_format(out, "          %-9s", label);
    tc_buf_escape_bytes(out, TC_ESCAPE_TERMINAL, line, len < SHOWN_BYTES ? len : SHOWN_BYTES);
    tc_buf_add(out, len == 0 ? "(the end)\n" : len > SHOWN_BYTES ? "…\n" : "\n");
}

/* The marks of a longer run are further apart. */
static void add_wire_difference(const struct tc_virtual *a, const struct tc_virtual *b, struct tc_buf *out)
{
    const struct tc_virtual *coarse = a->mark_ns > b->mark_ns ? a : b, *fine = coarse == a ? b : a;
    const uint64_t ratio = fine->mark_ns ? coarse->mark_ns / fine->mark_ns : 0;
    uint64_t equal = 0;
    while (ratio && ratio <= fine->mark_count && equal < coarse->mark_count &&
           (equal + 1) * ratio <= fine->mark_count && coarse->marks[equal] == fine->marks[(equal + 1) * ratio - 1])
        equal++;
    tc_buf_format(out, "differs   on the wire first between %.1f s and %.1f s\n",
                  (double)(equal * coarse->mark_ns) / 1e9, (double)((equal + 1) * coarse->mark_ns) / 1e9);
}

static void add_difference(const struct tc_repetition *r, struct tc_buf *out)
{
    static struct difference d;
    const bool is_virtual = r->then->virtual_record && r->now->virtual_record;
    find_difference(r, &d);
    if (!is_virtual && !d.line)
        tc_buf_add(out, "differs   from the recording in its messages or in the verdict\n");
    else if (is_virtual && r->then->virtual_record->wire != r->now->virtual_record->wire)
        add_wire_difference(r->then->virtual_record, r->now->virtual_record, out);
    else if (!d.line)
        tc_buf_add(out, "differs   not on the wire, but in what the nodes report or in the verdict\n");
    if (!d.line)
        return;
    const uint64_t then_ns = read_time_ns(d.then), now_ns = read_time_ns(d.now);
    tc_buf_format(out, "differs   in observations.jsonl first in line %" PRIu64, d.line);
    if (then_ns != UINT64_MAX || now_ns != UINT64_MAX)
        tc_buf_format(out, ", at %.6f s", (double)(then_ns < now_ns ? then_ns : now_ns) / 1e9);
    tc_buf_add(out, "\n");
    add_line(out, "recorded", d.then);
    add_line(out, "now", d.now);
}

/* A program is known by its content, wherever it is; another file also by its path. A file that only one run has read
 * may be an effect of the difference, and is not counted. */
static bool is_changed(const struct tc_virtual_file *file, const struct tc_virtual *then)
{
    bool is_other = file->is_program;
    for (const struct tc_virtual_file *old = then->files; old < then->files + then->file_count; old++) {
        if (old->hash == file->hash)
            return false;
        is_other |= strcmp(old->path, file->path) == 0;
    }
    return is_other;
}

static uint32_t add_changed_files(const struct tc_repetition *r, struct tc_buf *out)
{
    const struct tc_virtual *now = r->now->virtual_record;
    uint32_t count = 0;
    for (const struct tc_virtual_file *file = now->files; file < now->files + now->file_count; file++) {
        if (!is_changed(file, r->then->virtual_record) || count++ >= SHOWN_FILES)
            continue;
        tc_buf_add(out, count == 1 ? "" : ", ");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, file->path);
    }
    if (count > SHOWN_FILES)
        tc_buf_format(out, " and %u more", count - SHOWN_FILES);
    if (count > 0 || now->other_files == r->then->virtual_record->other_files)
        return count;
    tc_buf_format(out, "files beyond the %u that are listed", now->file_count);
    return 1;
}

static void add_virtual_cause(const struct tc_repetition *r, struct tc_buf *out)
{
    const struct tc_virtual *then = r->then->virtual_record, *now = r->now->virtual_record;
    TC_AUTO(tc_buf) events = {0};
    tc_virtual_describe_events(then->event_count ? then : now, &events);
    /* Every run of such a machine has this event, so another environment is the likelier cause. */
    const bool is_routine =
        now->event_count == 1 && then->event_count == 1 && then->events[0].kind == TC_VIRTUAL_REAL_COUNTER;
    if (then->machine != now->machine)
        tc_buf_add(out, "the machine: it has another kernel or processor than that of the recording");
    else if (events.len > 0 && !(is_routine && then->environment != now->environment)) {
        tc_buf_format(out, "real time: in %s, ", then->event_count ? "the recording" : "this run");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_buf_get(&events));
    } else if (then->environment != now->environment)
        tc_buf_add(out, "the environment variables, which differ from those of the recording");
    else if (r->has_moved)
        tc_buf_add(out, "the cluster's directory, which has another path: shells pass it on as PWD");
    else
        tc_buf_add(out, "what is not recorded: a library of the system, another build of turncoat, the times of files, "
                        "or what a program reads in /proc");
}

static void add_verdicts(const struct tc_repetition *r, struct tc_buf *out)
{
    const struct tc_decisions_end *then = r->then, *now = r->now;
    tc_buf_format(out, "verdict   now %s%s%s, recorded ", now->verdict, *now->oracle ? " " : "", now->oracle);
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, then->verdict);
    tc_buf_add(out, *then->oracle ? " " : "");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, then->oracle);
    tc_buf_add(out, "\n");
}

void tc_repetition_explain_difference(const struct tc_repetition *r, struct tc_buf *out)
{
    add_difference(r, out);
    tc_buf_add(out, "cause     likely ");
    if (r->earlier_version) {
        tc_buf_add(out, "the upgrade: turncoat ");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, r->earlier_version);
        tc_buf_add(out, " made the recording, and this version runs it by its own rules");
    } else if (r->is_attack_changed) {
        tc_buf_add(out, "the scenario or its attack, which was changed after the recording");
    } else {
        add_virtual_cause(r, out);
    }
    tc_buf_add(out, "\n");
    add_verdicts(r, out);
}

enum tc_repetition_outcome tc_repetition_explain(const struct tc_repetition *r, struct tc_buf *out)
{
    const struct tc_decisions_end *then = r->then, *now = r->now;
    const bool is_identical = then->virtual_record->wire == now->virtual_record->wire && then->hash == now->hash &&
                              strcmp(then->verdict, now->verdict) == 0;
    TC_AUTO(tc_buf) files = {0};
    const bool is_other_build = add_changed_files(r, &files) > 0;
    if (is_other_build)
        tc_buf_format(out, "replayed  the same faults on another build: %s\n", tc_buf_get(&files));
    if (is_identical) {
        tc_buf_format(out,
                      "repeated  identical: wire %016" PRIx64 ", %" PRIu64 " observations, %" PRIu64
                      " faults, %s%s%s as recorded\n",
                      now->virtual_record->wire, now->observations, now->decisions, now->verdict,
                      *now->oracle ? " " : "", now->oracle);
        return TC_REPETITION_IDENTICAL;
    }
    if (is_other_build)
        add_verdicts(r, out);
    else
        tc_repetition_explain_difference(r, out);
    return is_other_build ? TC_REPETITION_OTHER_BUILD : TC_REPETITION_DIFFERENT;
}
