/* Draws the rows of the sequence diagram: a lane for each node, time from top to bottom. Horizontal positions are
 * percentages, so that the diagram fits any width while its text keeps its size. */
#include "oracles/facts/text.h"
#include "reports/steps.h"
#include "sequence.h"

#include <assert.h>
#include <string.h>

static const char sequence_css[] = {
#embed "sequence.css" suffix(, )
    0};

#define LEFT       15.0 /* per cent that the times take; timeline.css has the same number */
#define LINE_Y     21   /* of a row's arrows; its label is above */
#define FILE_WIDTH 900

/* Room for names, in characters. Where they do not fit, lanes have numbers and a mark counts its replicas. */
#define HEAD_LETTERS        72u
#define HEAD_LETTERS_NARROW 36u
#define MARK_LETTERS        24u

static const char *const role_classes[] = {
    [TC_SEQ_FITTING] = "fits", [TC_SEQ_NEAREST] = "misses", [TC_SEQ_OFFENDING] = "breaks"};

static double lane_width(const struct tc_sequence *s)
{
    return (100 - LEFT) / s->lane_count;
}

/* In tenths of a per cent. */
static int lane_x(const struct tc_sequence *s, double lane)
{
    return (int)(10 * (LEFT + (lane + 0.5) * lane_width(s)) + 0.5);
}

static void add_percent(struct tc_buf *out, const char *before, int tenths)
{
    tc_buf_format(out, "%s%d.%d%%\"", before, tenths / 10, tenths % 10);
}

static void add_line(struct tc_buf *out, const char *class, int x1, int x2)
{
    tc_buf_format(out, "<line class=\"%s\" y1=\"%d\" y2=\"%d\"", class, LINE_Y, LINE_Y);
    add_percent(out, " x1=\"", x1);
    add_percent(out, " x2=\"", x2);
    tc_buf_add(out, "/>");
}

/* One of the shapes that the heading defines. */
static void add_shape(struct tc_buf *out, const char *shape, uint8_t colour, int x)
{
    tc_buf_format(out, colour ? "<use href=\"#sq-%s\" class=\"v%u\"" : "<use href=\"#sq-%s\"", shape, colour);
    add_percent(out, " x=\"", x);
    tc_buf_add(out, "/>");
}

static struct tc_nodeset find_lanes(const struct tc_sequence *s, const struct tc_nodeset *nodes)
{
    struct tc_nodeset lanes = {0};
    for (uint32_t word = 0; word < TC_NODES_MAX / 64; word++)
        for (uint64_t bits = nodes->words[word]; bits; bits &= bits - 1)
            tc_nodeset_add(&lanes, tc_sequence_lane(s, word * 64 + (uint32_t)__builtin_ctzll(bits)));
    return lanes;
}

/* Finds the next run of neighbouring lanes from *first on, and returns the lane behind it. 0: there is none. */
static uint32_t find_run(const struct tc_sequence *s, const struct tc_nodeset *lanes, uint32_t *first)
{
    while (*first < s->lane_count && !tc_nodeset_has(lanes, *first))
        ++*first;
    uint32_t end = *first;
    while (end < s->lane_count && tc_nodeset_has(lanes, end))
        end++;
    return end > *first ? end : 0;
}

static void shade_lanes(const struct tc_sequence *s, const char *class, const struct tc_nodeset *nodes,
                        struct tc_buf *out)
{
    const struct tc_nodeset lanes = find_lanes(s, nodes);
    for (uint32_t first = 0, end; (end = find_run(s, &lanes, &first)) > 0; first = end) {
        tc_buf_format(out, "<rect class=\"%s\" height=\"%d\"", class, TC_SEQUENCE_ROW_HEIGHT);
        add_percent(out, " x=\"", lane_x(s, first - 0.5));
        add_percent(out, " width=\"", lane_x(s, end - 0.5) - lane_x(s, first - 0.5));
        tc_buf_add(out, "/>");
    }
}

/* A shape on each of the lanes; where lanes are too close for that, a bar over each run of them. A shape of NULL is an
 * arrowhead that points away from the lane `from`. */
static void mark_lanes(const struct tc_sequence *s, const struct tc_sequence_item *item, const char *shape,
                       uint32_t from, struct tc_buf *out)
{
    const struct tc_nodeset lanes = find_lanes(s, &item->nodes);
    for (uint32_t first = 0, end; (end = find_run(s, &lanes, &first)) > 0; first = end) {
        if (s->lane_count > TC_SEQUENCE_LANES_MAX && end > first + 1) {
            add_line(out, "run", lane_x(s, first), lane_x(s, end - 1));
            continue;
        }
        for (uint32_t lane = first; lane < end; lane++)
            add_shape(out,
                      shape         ? shape
                      : lane < from ? "left"
                                    : "right",
                      item->kind == TC_SEQ_MARK ? item->colour : 0, lane_x(s, lane));
    }
}

/* The least and the greatest of the item's lanes and of `lane`, which may be TC_SEQUENCE_NONE. */
static void find_extent(const struct tc_sequence *s, const struct tc_sequence_item *item, uint32_t lane,
                        uint32_t extent[static 2])
{
    struct tc_nodeset lanes = find_lanes(s, &item->nodes);
    tc_nodeset_add(&lanes, lane);
    extent[0] = 0;
    extent[1] = 1;
    (void)find_run(s, &lanes, &extent[0]);
    for (uint32_t first = extent[0], end; (end = find_run(s, &lanes, &first)) > 0; first = end)
        extent[1] = end;
    extent[1]--;
}

/* Begins a label at this position, on the side that has room for it. */
static void begin_label(int x, struct tc_buf *out)
{
    add_percent(out, "<text y=\"13\" x=\"", x);
    tc_buf_add(out, x < 360 ? " dx=\"-4\">" : x > 720 ? " dx=\"4\" class=\"e\">" : " class=\"c\">");
}

/* Ends the label and the group of a message or a mark. */
static void end_label(const struct tc_sequence_item *item, struct tc_buf *out)
{
    if (item->role != TC_SEQ_UNCITED) {
        tc_buf_format(out, "<tspan class=\"%s\">", role_classes[item->role]);
        tc_sequence_add_citation(item, out);
        tc_buf_add(out, "</tspan>");
    }
    tc_buf_add(out, "</text></g>");
}

/* Tints the whole row. */
static void add_band(enum tc_sequence_role role, struct tc_buf *out)
{
    tc_buf_format(out, "<rect class=\"band %s\" width=\"100%%\" height=\"%d\"/>", role_classes[role],
                  TC_SEQUENCE_ROW_HEIGHT);
}

/* " v0 s41 9c41" */
static void add_place(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const struct tc_sequence_row *row = item->row;
    const char letters[] = {*tc_view_word(s->protocol), *tc_sequence_word(s->protocol)};
    const uint64_t numbers[] = {item->kind == TC_SEQ_MARK ? TC_NEVER_NS : row->view, row->sequence};
    for (size_t i = 0; i < 2; i++)
        if (numbers[i] != TC_NEVER_NS) {
            tc_buf_add(out, " ");
            tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, &letters[i], 1);
            tc_buf_format(out, "%llu", (unsigned long long)numbers[i]);
        }
    if (item->colour == 0)
        return;
    tc_buf_format(out, " <tspan class=\"v%u\">", item->colour);
    tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, row->digest, strnlen(row->digest, 4));
    tc_buf_add(out, "</tspan>");
}

/* Its label is "dropped pre-prepare v0 s41 9c41", or "2's prepare v0 s41 9c41" for a relayed message. */
static void draw_fan(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    static const struct {
        const char *class, *word;
    } fates[TC_SEQ_EXECUTED] = {
        [TC_SEQ_PASSED] = {"passed", ""},
        [TC_SEQ_DELAYED] = {"late", "delayed "},
        [TC_SEQ_DUPLICATE] = {"late", "again "},
        [TC_SEQ_CHANGED] = {"forged", "changed "},
        [TC_SEQ_CORRUPTED] = {"forged", "corrupted "},
        [TC_SEQ_REPLACED] = {"lost", "replaced "},
        [TC_SEQ_DROPPED] = {"lost", "dropped "},
        [TC_SEQ_HELD] = {"lost", "held "},
        [TC_SEQ_UNDELIVERED] = {"lost", "undelivered "},
        [TC_SEQ_UNKNOWN] = {"unknown", ""},
    };
    const struct tc_sequence_row *row = item->row;
    const bool is_arrival = item->kind == TC_SEQ_ARRIVAL;
    const bool is_under_way = !is_arrival && (row->fate == TC_SEQ_DELAYED || row->fate == TC_SEQ_UNKNOWN);
    const uint32_t from = tc_sequence_lane(s, row->from);
    uint32_t extent[2];
    char name[8];
    find_extent(s, item, from, extent);
    tc_buf_format(out, "<g class=\"%s\">", is_arrival ? "late" : fates[row->fate].class);
    add_line(out, "wire", lane_x(s, extent[0]), lane_x(s, extent[1]));
    mark_lanes(s, item, tc_sequence_is_lost(item) ? "cross" : is_under_way ? "ring" : NULL, from, out);
    add_shape(out, "dot", item->colour, lane_x(s, from));
    begin_label(lane_x(s, from), out);
    tc_buf_add(out, is_arrival ? "arrives: " : row->same_value ? "created: " : fates[row->fate].word);
    if (row->signer != row->from)
        tc_buf_format(out, "%s's ", tc_names_node(s->names, row->signer, name));
    const char *type = *row->type ? row->type : row->kind;
    tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, type, strnlen(type, 40));
    add_place(s, item, out);
    end_label(item, out);
}

static void draw_mark(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const struct tc_sequence_row *row = item->row;
    const uint32_t count = tc_nodeset_count(&item->nodes);
    const char *ending = count > 1 ? "" : "s";
    uint32_t extent[2];
    char names[32];
    struct tc_text t = tc_text_begin(names, sizeof names);
    if (count > 4 || (count > 1 && count * tc_sequence_name_width(s) > MARK_LETTERS))
        tc_text_add(&t, "%u replicas", count);
    else
        tc_text_add(&t, "%s", tc_say_nodes(&item->nodes).text);
    find_extent(s, item, TC_SEQUENCE_NONE, extent);
    tc_buf_add(out, "<g class=\"step\">");
    mark_lanes(s, item, row->fate == TC_SEQ_EXECUTED ? "square" : "diamond", 0, out);
    begin_label(lane_x(s, extent[0]), out);
    tc_names_apply_list(s->names, names, out);
    if (row->fate == TC_SEQ_EXECUTED) {
        tc_buf_format(out, " execute%s", ending);
        add_place(s, item, out);
    } else {
        tc_buf_format(out, row->fate == TC_SEQ_ENTERS ? " enter%s " : " ask%s for ", ending);
        tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_view_word(s->protocol));
        tc_buf_format(out, " %llu", (unsigned long long)row->view);
    }
    end_label(item, out);
}

/* A line across all lanes; that of a partition has a cross between neighbours of different groups. Cut links are drawn
 * like a message that none of the peers receives. */
static void draw_event(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const struct tc_run_event *event = item->event;
    const bool has_links = !tc_nodeset_empty(&event->peers);
    tc_buf_format(out, "<g class=\"event %s\">", tc_run_event_class(event));
    if (has_links) {
        const struct tc_sequence_item links = {.kind = TC_SEQ_EVENT, .nodes = event->peers};
        uint32_t extent[2];
        find_extent(s, &links, tc_sequence_lane(s, event->hub), extent);
        add_line(out, "wire", lane_x(s, extent[0]), lane_x(s, extent[1]));
        mark_lanes(s, &links, "cross", 0, out);
        add_shape(out, "cross", 0, lane_x(s, tc_sequence_lane(s, event->hub)));
    } else {
        add_line(out, "wire", lane_x(s, -0.5), 1000);
    }
    for (uint32_t lane = 1; lane < s->events.replica_count; lane++)
        if (event->groups[lane] != event->groups[lane - 1])
            add_shape(out, "cross", 0, lane_x(s, lane - 0.5));
    if (!event->groups[0] && !has_links)
        mark_lanes(s, item,
                   event->kind == TC_EVENT_DOWN  ? "cross"
                   : event->kind == TC_EVENT_END ? "start"
                                                 : "ring",
                   0, out);
    begin_label(lane_x(s, -0.5) + 15, out);
    tc_sequence_add_text(s, TC_ESCAPE_MARKUP, event->label, out);
    tc_buf_add(out, "</text></g>");
}

/* A step has the colour of the message that it cites. */
static void draw_step(const struct tc_sequence *s, const struct tc_run_event *event, struct tc_buf *out)
{
    const enum tc_sequence_role role = tc_step_has_outcome(event->step, "broken") ? TC_SEQ_OFFENDING
                                       : tc_step_has_outcome(event->step, "open") ? TC_SEQ_NEAREST
                                                                                  : TC_SEQ_FITTING;
    add_band(role, out);
    tc_buf_format(out, "<text class=\"script %s\" y=\"18\"", role_classes[role]);
    add_percent(out, " x=\"", lane_x(s, -0.5));
    tc_buf_add(out, ">");
    tc_sequence_add_text(s, TC_ESCAPE_MARKUP, event->text, out);
    tc_buf_add(out, "</text>");
}

void tc_sequence_draw_row(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const double seconds = (double)item->time_ns / 1e9;
    assert(item->kind != TC_SEQ_EVENT || item->event);
    if (item->event) {
        shade_lanes(s, "is-cut", &item->event->after.cut, out);
        shade_lanes(s, "is-down", &item->event->after.down, out);
        shade_lanes(s, "is-paused", &item->event->after.paused, out);
    }
    tc_buf_format(out, "<text class=\"time\" y=\"24\">%.*f</text>",
                  seconds < 100    ? 4
                  : seconds < 1000 ? 3
                                   : 1,
                  seconds);
    if (item->role >= TC_SEQ_NEAREST)
        add_band(item->role, out);
    if (item->kind == TC_SEQ_EVENT && item->event->step)
        draw_step(s, item->event, out);
    else if (item->kind == TC_SEQ_EVENT)
        draw_event(s, item, out);
    else if (item->kind == TC_SEQ_MARK)
        draw_mark(s, item, out);
    else
        draw_fan(s, item, out);
}

/* timeline.css shows the number in place of a long name on a narrow screen. */
static void add_lane_name(const struct tc_sequence *s, uint32_t lane, struct tc_buf *out)
{
    char number[8];
    const unsigned letters = (tc_sequence_name_width(s) + 1) * s->lane_count;
    const char *name = tc_names_node(s->names, lane, number);
    if (!s->names || letters <= HEAD_LETTERS_NARROW)
        tc_buf_format(out, ">%s</text>", name);
    else if (letters <= HEAD_LETTERS)
        tc_buf_format(out, "><tspan class=\"long\">%s</tspan><tspan class=\"short\">%u</tspan></text>", name, lane);
    else
        tc_buf_format(out, "><title>%s</title>%u</text>", name, lane);
}

void tc_sequence_draw_head(const struct tc_sequence *s, struct tc_buf *out)
{
    const uint32_t step = s->lane_count > 50 ? 10 : s->lane_count > TC_SEQUENCE_LANES_MAX ? 5 : 1;
    const uint32_t replica_count = s->lane_count - s->has_clients;
    tc_buf_add(out,
               "<defs><path id=\"sq-right\" d=\"M0 21l-9 -4v8z\"/><path id=\"sq-left\" d=\"M0 21l9 -4v8z\"/>"
               "<circle id=\"sq-dot\" cy=\"21\" r=\"3.5\"/><path id=\"sq-square\" d=\"M-5 16h10v10h-10z\"/>"
               "<path id=\"sq-diamond\" d=\"M0 15l6 6l-6 6l-6 -6z\"/><path id=\"sq-start\" d=\"M-6 16h12l-6 11z\"/>"
               "<circle id=\"sq-ring\" cy=\"21\" r=\"4\" fill=\"var(--card,#fff)\" stroke=\"currentColor\" "
               "stroke-width=\"1.6\"/><path id=\"sq-cross\" d=\"M-4.5 16.5l9 9m0 -9l-9 9\" "
               "stroke=\"var(--bad,#b3261e)\" stroke-width=\"2.2\"/></defs>"
               "<text class=\"time\" y=\"24\">seconds</text>");
    for (uint32_t lane = 0; lane < s->lane_count; lane++) {
        const bool is_traitor = lane < replica_count && tc_json_has_node(json_object_get(s->result, "traitors"), lane);
        if (lane < replica_count &&
            (lane % step != 0 || (step > 1 && s->has_clients && lane + step / 2 > replica_count)))
            continue;
        tc_buf_format(out, "<text class=\"name%s\" y=\"24\"", is_traitor ? " traitor" : "");
        add_percent(out, " x=\"", lane_x(s, lane));
        if (lane == replica_count)
            tc_buf_add(out, s->lane_count > 8 ? ">c</text>" : ">clients</text>");
        else
            add_lane_name(s, lane, out);
        if (!is_traitor || s->lane_count > 8)
            continue;
        add_percent(out, "<text class=\"name traitor small\" y=\"10\" x=\"", lane_x(s, lane));
        tc_buf_add(out, ">traitor</text>");
    }
}

void tc_sequence_add_style(struct tc_buf *out)
{
    tc_buf_format(out, "<style>%s</style>", sequence_css);
}

void tc_sequence_svg(const struct tc_sequence *s, struct tc_buf *out)
{
    const uint32_t height = (s->chosen_count + 1) * TC_SEQUENCE_ROW_HEIGHT + 12;
    TC_AUTO(tc_buf) caption = {0};
    if (!tc_sequence_has_messages(s))
        return;
    tc_sequence_caption(s, &caption);
    tc_buf_format(out,
                  "<svg class=\"sq\" xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %u\" role=\"img\"><title>",
                  FILE_WIDTH, height);
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&caption));
    tc_buf_add(out, "</title>");
    tc_sequence_add_style(out);
    tc_sequence_draw_head(s, out);
    for (uint32_t lane = 0; lane < s->lane_count; lane++) {
        tc_buf_format(out, "<rect class=\"lane\" y=\"%d\" width=\"1\" height=\"100%%\"", TC_SEQUENCE_ROW_HEIGHT);
        add_percent(out, " x=\"", lane_x(s, lane));
        tc_buf_add(out, "/>");
    }
    for (uint32_t i = 0; i < s->chosen_count; i++) {
        tc_buf_format(out, "\n<g transform=\"translate(0 %u)\">", (i + 1) * TC_SEQUENCE_ROW_HEIGHT + 4);
        tc_sequence_draw_row(s, s->chosen[i], out);
        tc_buf_add(out, "</g>");
    }
    tc_buf_add(out, "</svg>\n");
}
