#include "stream.h"

#include "parse.h"
#include "proxy/base/nodeset.h"
#include "reports/json_lines.h"

#include <stdio.h>
#include <stdlib.h>

#define ARENA_MAX ((size_t)16 << 20) /* memory for one line */

struct tc_record_stream {
    struct tc_json_lines lines;
    char path[1024];
    struct tc_arena arena;
    uint32_t kinds;
    struct tc_nodeset sources, signed_for;
    bool has_wall;
    uint64_t start_wall_ns, first_link_ns, last_ns;
    bool ended;
};

/* 1 with the next line; 0 at the end, also if the last line was cut off when the run ended; or an error. */
static int read_next_line(struct tc_record_stream *s, json_t **out, struct tc_error *err)
{
    const int status = tc_json_lines_next(&s->lines, out, err);
    if (status != TC_EMALFORMED || !s->lines.cut)
        return status;
    if (err)
        *err = (struct tc_error){0};
    return 0;
}

static void read_wall_clock(struct tc_record_stream *s, uint64_t wall_ns, uint64_t time_ns)
{
    if (s->has_wall || wall_ns < time_ns)
        return;
    s->has_wall = true;
    s->start_wall_ns = wall_ns - time_ns;
}

/* A member of another type would be read as 0 and change the verdict unnoticed, so it is an error. */
static int check_line(const struct tc_record_stream *s, const json_t *line, struct tc_error *err)
{
    const char *expected, *wrong = tc_record_wrong(line, &expected);
    return wrong ? tc_error_set(err, TC_EMALFORMED, "%s:%llu: expected %s as \"%s\"", s->path,
                                (unsigned long long)s->lines.line, expected, wrong)
                 : 0;
}

static void note_signed(struct tc_record_stream *s, const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_int_t node = json_integer_value(json_array_get(nodes, i));
        if (node >= 0 && node < TC_NODES_MAX)
            tc_nodeset_add(&s->signed_for, (uint32_t)node);
    }
}

static int note_line(struct tc_record_stream *s, const json_t *line, struct tc_error *err)
{
    const int kind = tc_record_kind(line);
    const uint64_t time_ns = tc_record_number(line, "t");
    const uint16_t node = tc_record_node(line, "node");
    const bool is_wall = tc_json_is(line, "e", "wall");
    s->ended = tc_json_is(line, "e", "end");
    const int status = tc_record_check_kind(line, s->path, s->lines.line, err);
    if (status < 0)
        return status;
    if (time_ns > s->last_ns)
        s->last_ns = time_ns;
    if (is_wall)
        read_wall_clock(s, tc_record_number(line, "ns"), time_ns);
    if (kind >= 0)
        s->kinds |= UINT32_C(1) << kind;
    if (kind == TC_OBS_LINK_UP && s->first_link_ns == TC_NEVER_NS)
        s->first_link_ns = time_ns;
    /* Nodes with a log file that was read, or processes that turncoat started. */
    if ((kind == TC_OBS_EXECUTED || kind == TC_OBS_VIEW || kind == TC_OBS_NODE_UP) && node != TC_NODE_NONE)
        tc_nodeset_add(&s->sources, node);
    if (kind == TC_OBS_FAULTS)
        note_signed(s, json_object_get(line, "signed_for"));
    return check_line(s, line, err);
}

static int scan_head(struct tc_record_stream *s, struct tc_error *err)
{
    json_t *line;
    int status;
    while ((status = read_next_line(s, &line, err)) == 1) {
        status = note_line(s, line, err);
        json_decref(line);
        if (status < 0)
            return status;
    }
    if (status == 0 && !s->kinds && !s->has_wall)
        return tc_error_set(err, TC_EMALFORMED, "%s: expected the observations.jsonl of a run, found no line of one",
                            s->path);
    tc_json_lines_rewind(&s->lines);
    return status;
}

int tc_record_stream_open(const char *path, struct tc_record_stream **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_record_stream *s = calloc(1, sizeof *s);
    if (!s)
        return tc_error_set(err, TC_EMEMORY, "no memory to read %s", path);
    s->first_link_ns = TC_NEVER_NS;
    snprintf(s->path, sizeof s->path, "%s", path);
    tc_arena_init(&s->arena, ARENA_MAX);
    int status = tc_json_lines_open(&s->lines, s->path, err);
    if (status == 0)
        status = scan_head(s, err);
    if (status < 0)
        tc_record_stream_close(s);
    else
        *out = s;
    return status;
}

void tc_record_stream_close(struct tc_record_stream *s)
{
    if (!s)
        return;
    tc_json_lines_close(&s->lines);
    tc_arena_free(&s->arena);
    free(s);
}

int tc_record_stream_next(struct tc_record_stream *s, struct tc_observation *out, struct tc_error *err)
{
    json_t *line;
    int status;
    while ((status = read_next_line(s, &line, err)) == 1) {
        tc_arena_reset(&s->arena);
        bool known = tc_record_parse(line, &s->arena, out);
        json_decref(line);
        if (known)
            return 1;
    }
    return status;
}

bool tc_record_stream_wall(const struct tc_record_stream *s, uint64_t *start_wall_ns)
{
    *start_wall_ns = s->start_wall_ns;
    return s->has_wall;
}

uint32_t tc_record_stream_kinds(const struct tc_record_stream *s)
{
    return s->kinds;
}

bool tc_record_stream_ended(const struct tc_record_stream *s)
{
    return s->ended;
}

uint64_t tc_record_stream_last_ns(const struct tc_record_stream *s)
{
    return s->last_ns;
}

uint64_t tc_record_stream_first_link_ns(const struct tc_record_stream *s)
{
    return s->first_link_ns;
}

const struct tc_nodeset *tc_record_stream_sources(const struct tc_record_stream *s)
{
    return &s->sources;
}

const struct tc_nodeset *tc_record_stream_signed(const struct tc_record_stream *s)
{
    return &s->signed_for;
}
