/* Draws the lanes of the timeline. Horizontal positions are percentages of the run, so that the script zooms by making
 * the picture wider.
 *
 * The number to the right of a lane is the last sequence number that the replica executed. In the row of cuts,
 * "0, 3 | 1, 2" is a partition, and "3 ↔ 0, 1" stands for two links of replica 3. */
#include "oracles/facts/text.h"
#include "proxy/base/nodeset.h"
#include "reports/record/lanes.h"
#include "reports/words.h"
#include "timeline.h"

#include <math.h>
#include <string.h>

#define HEAD         18  /* height of the rows of phases, of cuts and of kept messages */
#define AXIS         18  /* height of the axis */
#define LEVELS       4   /* heights of the bars of decisions */
#define NARROW_BINS  3u  /* successive views that are each shorter than this are drawn as one */
#define LABEL_SHARE  4.0 /* per cent of the run from which a span gets a label */
#define NAME_LETTERS 16u /* with a longer name, the lanes have numbers */
#define LETTER_WIDTH 8u

enum column { SENT, EXECUTED, FAULTS, CHANGING, VIEW, SEQUENCE }; /* of a bin of timeline.json */

struct lanes {
    const struct tc_sequence *s;
    struct tc_buf *out;
    const json_t *replicas;
    uint64_t bin_ns;
    double begin_ns, span_ns; /* the time that is drawn; the span is at least 1 */
    uint32_t count, bin_count;
    int top, height;      /* of the first lane; of each */
    double executed_mean; /* in the bins that have decisions: a full bar */
    bool has_kind[TC_EVENT_KINDS], has_column[SEQUENCE + 1];
};

static double share_of(const struct lanes *l, double time_ns)
{
    return fmax(0, fmin(100, 100 * (time_ns - l->begin_ns) / l->span_ns));
}

static const json_t *get_cell(const struct lanes *l, uint32_t node, uint32_t bin, enum column column)
{
    return json_array_get(json_array_get(json_array_get(l->replicas, node), bin), column);
}

/* Begins an element that spans this time, and at least a visible share of the run. Returns its width. */
static double begin_span(struct lanes *l, const char *element, const char *class, double from_ns, double to_ns, int y,
                         int height)
{
    const double x = fmin(99.8, share_of(l, from_ns)), width = fmax(0.2, share_of(l, to_ns) - x);
    tc_buf_format(l->out, "<%s class=\"%s\" x=\"%.2f%%\" width=\"%.2f%%\" y=\"%d\" height=\"%d\"", element, class, x,
                  width, y, height);
    return width;
}

/* A span with a tooltip, and with a label where it has room. The label ends with the span. */
static void add_labelled(struct lanes *l, const char *class, double from_ns, double to_ns, int y, int height,
                         const char *label, const char *tooltip)
{
    if (to_ns < l->begin_ns)
        return;
    const double width = begin_span(l, "svg", class, from_ns, to_ns, y, height);
    tc_buf_add(l->out, "><title>");
    tc_sequence_add_text(l->s, TC_ESCAPE_MARKUP, tooltip, l->out);
    tc_buf_add(l->out, "</title><rect width=\"100%\" height=\"100%\"/>");
    if (height >= 11 && width >= LABEL_SHARE && *label) {
        /* On a narrow screen one per cent has room for less than half a character. */
        tc_buf_format(l->out, "<text x=\"3\" y=\"%d\"%s>", height / 2 + 4,
                      width < 2.1 * (double)strlen(label) ? " class=\"wide\"" : "");
        tc_buf_escape(l->out, TC_ESCAPE_MARKUP, width < 0.65 * (double)strlen(label) ? "" : label);
        tc_buf_add(l->out, "</text>");
    }
    tc_buf_add(l->out, "</svg>");
}

/* 0: nothing is drawn in this bin. Decisions have the levels 1 to LEVELS, the other columns 1. */
static int find_level(const struct lanes *l, uint32_t node, uint32_t bin, enum column column)
{
    const int64_t value = json_integer_value(get_cell(l, node, bin, column));
    if (value <= 0 || column != EXECUTED)
        return value > 0;
    return (int)fmin(LEVELS, ceil(LEVELS * (double)value / l->executed_mean));
}

/* The bars of one column as one path, in a picture with a bin as its unit. They stand on `base`. */
static void add_bars(struct lanes *l, uint32_t node, enum column column, const char *class, int base, int height)
{
    const size_t begin = l->out->len;
    for (uint32_t first = 0, end; first < l->bin_count; first = end) {
        const int level = find_level(l, node, first, column);
        for (end = first + 1; end < l->bin_count && find_level(l, node, end, column) == level;)
            end++;
        if (level == 0)
            continue;
        if (l->out->len == begin)
            tc_buf_format(l->out, "<path class=\"%s\" d=\"", class);
        tc_buf_format(l->out, "M%u %dv-%dH%uV%dz", first, base,
                      column == EXECUTED ? 1 + (height - 1) * level / LEVELS : height, end, base);
        l->has_column[column] = true;
    }
    tc_buf_add(l->out, l->out->len > begin ? "\"/>" : "");
}

/* The height of the part of a lane that has its views; the bars are below it. */
static int view_height(const struct lanes *l)
{
    return l->height >= 28 ? 13 : l->height / 3;
}

static void add_all_bars(struct lanes *l)
{
    const int thin = l->height >= 12 ? 2 : 1, room = l->height - view_height(l) - 2 * thin;
    tc_buf_format(l->out, "<svg y=\"%d\" height=\"%u\" viewBox=\"%.0f 0 %.3f %u\" preserveAspectRatio=\"none\">",
                  l->top, l->count * (unsigned)l->height, l->begin_ns / (double)l->bin_ns,
                  l->span_ns / (double)l->bin_ns, l->count * (unsigned)l->height);
    for (uint32_t node = 0; node < l->count; node++) {
        const int y = (int)node * l->height, base = y + view_height(l) + room;
        add_bars(l, node, SENT, "sent", base, thin);
        add_bars(l, node, EXECUTED, "executed", base, room - (thin - 1));
        add_bars(l, node, CHANGING, "changing", y + view_height(l), view_height(l));
        add_bars(l, node, FAULTS, "faults", base + thin, 2 * thin);
    }
    tc_buf_add(l->out, "</svg>");
}

/* The bin in which the view after that of `first` begins; bin_count: there is none. */
static uint32_t find_next_view(const struct lanes *l, uint32_t node, uint32_t first)
{
    const json_t *view = get_cell(l, node, first, VIEW);
    uint32_t end = first + 1;
    while (end < l->bin_count &&
           (!json_is_integer(get_cell(l, node, end, VIEW)) || json_equal(get_cell(l, node, end, VIEW), view)))
        end++;
    return end;
}

static void add_views(struct lanes *l, uint32_t node)
{
    const char *word = tc_view_word(l->s->protocol);
    for (uint32_t first = 0, end; first < l->bin_count; first = end) {
        uint32_t last = first;
        end = find_next_view(l, node, first);
        if (!json_is_integer(get_cell(l, node, first, VIEW)))
            continue;
        while (end - last < NARROW_BINS && end < l->bin_count && find_next_view(l, node, end) - end < NARROW_BINS) {
            last = end;
            end = find_next_view(l, node, last);
        }
        const long long view = json_integer_value(get_cell(l, node, first, VIEW));
        char label[48], tooltip[160]; /* "v3", or "v3 … 9" */
        struct tc_text t = tc_text_begin(label, sizeof label), tip = tc_text_begin(tooltip, sizeof tooltip);
        tc_text_add(&t, "%c%lld", *word, view);
        if (last > first)
            tc_text_add(&t, " … %lld", (long long)json_integer_value(get_cell(l, node, last, VIEW)));
        tc_text_add(&tip, "replica %u: %s %s", node, word, label + 1);
        add_labelled(l,
                     last > first ? "view many"
                     : view % 2   ? "view odd"
                                  : "view",
                     (double)first * (double)l->bin_ns,
                     end == l->bin_count ? (double)l->s->events.end_ns : (double)end * (double)l->bin_ns,
                     l->top + (int)node * l->height, view_height(l), label, tooltip);
        l->has_column[VIEW] = true;
    }
}

/* A state, or a moment, on the lanes of the replicas that it concerns. */
static void add_state(struct lanes *l, const struct tc_run_event *event)
{
    const char *label = event->kind == TC_EVENT_CUT ? "" : event->brief; /* cuts have a lane of their own */
    for (uint32_t first = 0, end; first < l->count; first = end + 1) {
        for (end = first; end < l->count && tc_nodeset_has(&event->nodes, end);)
            end++;
        if (end > first)
            add_labelled(l, tc_run_event_class(event), (double)event->begin_ns, (double)event->end_ns,
                         l->top + (int)first * l->height, (int)(end - first) * l->height - 1, label, event->text);
    }
}

static void add_finding(struct lanes *l, const struct tc_run_event *event, int bottom)
{
    const double x = fmin(99.8, share_of(l, (double)event->begin_ns));
    tc_buf_format(l->out, "<g class=\"finding%s\"><title>", event->is_deciding ? " deciding" : "");
    tc_sequence_add_text(l->s, TC_ESCAPE_MARKUP, event->text, l->out);
    tc_buf_format(l->out, "</title><line x1=\"%.2f%%\" x2=\"%.2f%%\" y1=\"%d\" y2=\"%d\"/>", x, x,
                  event->is_deciding ? 2 : HEAD, bottom);
    if (event->is_deciding) {
        tc_buf_format(l->out, "<text x=\"%.2f%%\" y=\"12\" dx=\"%d\" text-anchor=\"%s\">", x, x > 60 ? -5 : 5,
                      x > 60 ? "end" : "start");
        tc_buf_escape(l->out, TC_ESCAPE_MARKUP, event->brief);
        tc_buf_add(l->out, "</text>");
    }
    tc_buf_add(l->out, "</g>");
}

static void add_events(struct lanes *l, int bottom)
{
    const struct tc_run_events *events = &l->s->events;
    add_labelled(l, "kept", 0, (double)events->end_ns, bottom + 6, 7, "", "messages are kept");
    for (const struct tc_run_event *event = events->items; event < events->items + events->count; event++) {
        const double from_ns = (double)event->begin_ns, to_ns = (double)event->end_ns;
        if (event->kind == TC_EVENT_GAP)
            add_labelled(l, "gap", from_ns, to_ns, bottom + 6, 7, "", event->text);
        else if (event->kind != TC_EVENT_FINDING)
            add_state(l, event);
        if (event->kind == TC_EVENT_CUT) {
            TC_AUTO(tc_buf) label = {0};
            tc_names_apply_list(l->s->names, event->brief, &label);
            add_labelled(l, "links", from_ns, to_ns, l->top - HEAD, HEAD - 3, tc_buf_get(&label), event->text);
        }
    }
    for (const struct tc_run_event *event = events->items; event < events->items + events->count; event++)
        if (event->kind == TC_EVENT_FINDING)
            add_finding(l, event, bottom);
}

static void add_phases(struct lanes *l)
{
    const json_t *phases = json_object_get(l->s->result, "phases");
    for (size_t i = 0; i < json_array_size(phases) && i < TC_RUN_PHASE_COUNT; i++) {
        const json_t *phase = json_array_get(phases, i);
        const bool is_attack = *tc_json_string(l->s->result, "attack") && tc_json_is(phase, "name", "during");
        const char *name = is_attack ? "attack" : tc_json_string(phase, "name");
        if (tc_json_ns(phase, "begin_ns") < tc_json_ns(phase, "end_ns"))
            add_labelled(l, is_attack ? "phase attack" : "phase", (double)tc_json_ns(phase, "begin_ns"),
                         (double)tc_json_ns(phase, "end_ns"), HEAD, HEAD - 3, name, name);
    }
}

static void add_axis(struct lanes *l, int y)
{
    const double power = pow(10, floor(log10(l->span_ns / 3)));
    const double step_ns = power * (l->span_ns / power > 15 ? 5 : l->span_ns / power > 6 ? 2 : 1);
    const double first_ns = ceil(l->begin_ns / step_ns) * step_ns;
    for (int i = 0; first_ns - l->begin_ns + i * step_ns < 0.95 * l->span_ns; i++) {
        const double time_ns = first_ns + i * step_ns, x = share_of(l, time_ns);
        tc_buf_format(l->out,
                      "<rect class=\"tick\" x=\"%.2f%%\" y=\"%d\" width=\"1\" height=\"14\"/>"
                      "<text x=\"%.2f%%\" dx=\"4\" y=\"%d\">%g s</text>",
                      x, y, x, y + 13, time_ns / 1e9);
    }
}

/* Whether a lane has a name: all, or in a large cluster some. */
static bool is_named(const struct lanes *l, uint32_t node)
{
    return l->height >= 11 || node % 5 == 0;
}

static void add_names(struct lanes *l, int bottom)
{
    char number[8];
    const unsigned letters = tc_sequence_name_width(l->s);
    const json_t *names = letters <= NAME_LETTERS ? l->s->names : NULL;
    const unsigned right = names && letters > 2 ? letters * LETTER_WIDTH : 22;
    tc_buf_format(l->out, "<svg class=\"names\" width=\"%u\" height=\"%d\" aria-hidden=\"true\">", right + 7,
                  bottom + HEAD + AXIS);
    if (l->has_kind[TC_EVENT_CUT])
        tc_buf_format(l->out, "<text y=\"%d\">cuts</text>", l->top - 7);
    for (uint32_t node = 0; node < l->count; node++) {
        const bool is_traitor = tc_json_has_node(json_object_get(l->s->result, "traitors"), node);
        const int y = l->top + (int)node * l->height;
        if (is_traitor)
            tc_buf_format(l->out, "<rect class=\"traitor\" x=\"%u\" y=\"%d\" width=\"3\" height=\"%d\"/>", right + 4, y,
                          l->height - 1);
        if (is_named(l, node))
            tc_buf_format(l->out, "<text class=\"name%s\" x=\"%u\" y=\"%d\">%s</text>", is_traitor ? " traitor" : "",
                          right, y + l->height / 2 + 4, tc_names_node(names, node, number));
    }
    tc_buf_format(l->out, "<text y=\"%d\">kept</text></svg>", bottom + 13);
}

/* The last sequence number that the replica executed; -1: none. */
static int64_t find_last(const struct lanes *l, uint32_t node)
{
    uint32_t bin = l->bin_count;
    while (bin > 0 && !json_is_integer(get_cell(l, node, bin - 1, SEQUENCE)))
        bin--;
    return bin > 0 ? json_integer_value(get_cell(l, node, bin - 1, SEQUENCE)) : -1;
}

/* Where not every lane has a name, the number is the lowest of the lanes up to the next name. */
static void add_ends(struct lanes *l, int bottom)
{
    tc_buf_format(l->out, "<svg class=\"ends\" height=\"%d\"><text x=\"100%%\" y=\"%d\">%s</text>",
                  bottom + HEAD + AXIS, l->top - 7, is_named(l, 1) ? "last" : "lowest");
    for (uint32_t first = 0, end; first < l->count; first = end) {
        int64_t sequence = find_last(l, first);
        for (end = first + 1; end < l->count && !is_named(l, end); end++)
            sequence = find_last(l, end) < sequence ? find_last(l, end) : sequence;
        tc_buf_format(l->out, "<text class=\"name\" x=\"100%%\" y=\"%d\">",
                      l->top + (int)(first + end) * l->height / 2 + 4);
        if (sequence < 0)
            tc_buf_add(l->out, "–");
        else
            tc_buf_format(l->out, sequence < 1000000 ? "%.0f" : "%.0e", (double)sequence);
        tc_buf_add(l->out, "</text>");
    }
    tc_buf_add(l->out, "</svg>");
}

static void add_legend(struct lanes *l)
{
    const struct {
        bool is_drawn;
        const char *class, *words;
    } entries[] = {
        {l->has_column[VIEW], "view", "view"},
        {l->has_column[CHANGING], "changing", "view change"},
        {l->has_column[EXECUTED], "executed", "decisions"},
        {l->has_column[SENT], "sent", "only sends"},
        {l->has_column[FAULTS], "faults", "faults on its messages"},
        {l->has_kind[TC_EVENT_CUT], "cut", "cut off"},
        {l->has_kind[TC_EVENT_DOWN], "down", "down"},
        {l->has_kind[TC_EVENT_PAUSE], "pause", "paused"},
        {l->has_kind[TC_EVENT_MACHINE], "machine", "faulty machine, or twin"},
        {l->has_kind[TC_EVENT_FINDING], "finding", "finding"},
        {json_array_size(json_object_get(l->s->result, "traitors")) > 0, "traitor", "traitor"},
        {true, "kept", "messages kept"},
    };
    tc_buf_add(l->out, "<p class=\"legend\">");
    for (size_t i = 0; i < sizeof entries / sizeof *entries; i++) {
        TC_AUTO(tc_buf) words = {0};
        if (!entries[i].is_drawn)
            continue;
        tc_words_add(&words, l->s->protocol, entries[i].words);
        tc_buf_format(l->out, "<span><i class=\"%s\"></i>", entries[i].class);
        tc_buf_escape(l->out, TC_ESCAPE_MARKUP, tc_buf_get(&words));
        tc_buf_add(l->out, "</span> ");
    }
    if (l->has_column[EXECUTED]) {
        tc_buf_add(l->out, "<span>right: last ");
        tc_buf_escape(l->out, TC_ESCAPE_MARKUP, tc_sequence_word(l->s->protocol));
        tc_buf_add(l->out, " executed</span> ");
    }
    if (tc_json_true(l->s->lanes, "unobserved"))
        tc_buf_add(l->out, "<span>This directory has no record of views and decisions.</span>");
    else if (!l->has_column[EXECUTED])
        tc_buf_add(l->out, "<span>No decision was observed.</span>");
    tc_buf_add(l->out, "</p>\n");
}

static bool is_bin_used(const json_t *replicas, size_t bin)
{
    for (size_t node = 0; node < json_array_size(replicas); node++)
        for (size_t column = SENT; column <= CHANGING; column++)
            if (json_integer_value(json_array_get(json_array_get(json_array_get(replicas, node), bin), column)) > 0)
                return true;
    return false;
}

uint64_t tc_timeline_begin_ns(const struct tc_sequence *s)
{
    const int64_t bin_ns = tc_json_integer(s->lanes, "bin_ns");
    uint64_t limit_ns = s->focus_ns < s->events.end_ns ? s->focus_ns : s->events.end_ns - 1, bin = 0;
    while (bin < TC_LANES_BINS_MAX && !is_bin_used(json_object_get(s->lanes, "replicas"), bin))
        bin++;
    if (bin_ns <= 0 || bin == TC_LANES_BINS_MAX)
        return 0;
    for (const struct tc_run_event *event = s->events.items; event < s->events.items + s->events.count; event++)
        if (event->kind != TC_EVENT_GAP && event->begin_ns < limit_ns)
            limit_ns = event->begin_ns;
    const uint64_t limit = limit_ns / (uint64_t)bin_ns;
    return (bin < limit ? bin : limit) * (uint64_t)bin_ns;
}

static void measure_lanes(struct lanes *l)
{
    const uint64_t begin_ns = tc_timeline_begin_ns(l->s);
    l->begin_ns = (double)begin_ns;
    l->span_ns = (double)(l->s->events.end_ns - begin_ns);
    const int64_t bin_ns = tc_json_integer(l->s->lanes, "bin_ns");
    l->bin_ns = bin_ns > 0 ? (uint64_t)bin_ns : 1;
    for (uint32_t node = 0; node < l->count; node++) {
        const size_t size = json_array_size(json_array_get(l->replicas, node));
        if (size > l->bin_count)
            l->bin_count = size < TC_LANES_BINS_MAX ? (uint32_t)size : TC_LANES_BINS_MAX;
    }
    double busy_count = 0;
    for (uint32_t i = 0; i < l->count * l->bin_count; i++) {
        const int64_t executed = json_integer_value(get_cell(l, i / l->bin_count, i % l->bin_count, EXECUTED));
        if (executed > 0)
            l->executed_mean += ((double)executed - l->executed_mean) / ++busy_count;
    }
    for (uint32_t i = 0; i < l->s->events.count; i++)
        l->has_kind[l->s->events.items[i].kind] = true;
    l->top = (l->has_kind[TC_EVENT_CUT] ? 3 : 2) * HEAD;
    l->height = l->count <= 7 ? 30 : l->count <= 16 ? 16 : l->count <= 30 ? 11 : l->count <= 60 ? 6 : 4;
}

void tc_timeline_add_lanes(const struct tc_sequence *s, struct tc_buf *out)
{
    struct lanes l = {
        .s = s, .out = out, .replicas = json_object_get(s->lanes, "replicas"), .count = s->events.replica_count};
    measure_lanes(&l);
    const int bottom = l.top + (int)l.count * l.height;
    tc_buf_format(out, "<div class=\"lanes%s\">", l.height < 16 ? " dense" : "");
    add_names(&l, bottom);
    tc_buf_format(out,
                  "<div class=\"pan\"><svg class=\"plot\" height=\"%d\" role=\"img\" aria-label=\"A lane for each "
                  "replica. The list of events below has its cuts, restarts and findings as text.\">",
                  bottom + HEAD + AXIS);
    add_phases(&l);
    for (uint32_t node = 0; node < l.count; node++)
        add_views(&l, node);
    if (l.count > 0)
        add_all_bars(&l);
    add_events(&l, bottom);
    add_axis(&l, bottom + HEAD);
    tc_buf_format(out, "<rect class=\"cursor\" x=\"%.2f%%\" y=\"%d\" width=\"2\" height=\"%d\"/></svg></div>",
                  fmin(99.8, share_of(&l, (double)s->focus_ns)), HEAD, bottom);
    add_ends(&l, bottom);
    tc_buf_add(out, "</div>\n");
    add_legend(&l);
}
