/* Writes the section. All rows of the diagram and all chosen log lines are stored in it as HTML, compressed; the script
 * only selects among them. Each stored line is: time_ns, end_ns, kind, number, HTML, with tabs between them.
 *
 * The lanes and the first diagram need no JavaScript. Picking another moment needs a browser with
 * DecompressionStream. For a halt or a stuck replica, the diagram begins where progress stopped. These limits keep a
 * page at a few MB:
 *
 * - Lanes have 128 to 256 bins of time, and the first and the last 1,000 events.
 * - A message has 1 KB of fields: 8 bytes of a binary field, 64 of a string, and 16 elements of a list.
 * - The diagram shows 72 rows at first, and the page holds 40,000.
 * - The logs have 1 MB in all, first from around the finding and then from around events. A line has 400 bytes, and
 *   one millisecond 4 KB. Simulations and captures have no logs. */
#include "timeline.h"

#include "oracles/facts/text.h"
#include "proxy/base/worlds.h"
#include "reports/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>

static const char timeline_css[] = {
#embed "timeline.css" suffix(, )
    0};

static const char timeline_js[] = {
#embed "timeline.js" suffix(, )
    0};

#define LOG_BYTES       ((size_t)1 << 20) /* of all logs */
#define LOG_BYTES_BRIEF ((size_t)32 << 10)
#define BRIEF_ROWS_MAX  2000u /* a record with no more rows than this, and with gaps, is a brief one */
#define LINES_BEFORE    6u    /* of each log at a moment; timeline.js has the same numbers */
#define LINES_AFTER     3u
#define LISTED_MAX      200u /* events in the list */
#define BATCH           ((size_t)256 << 10)

struct store {
    z_stream stream;
    struct tc_buf text, packed; /* text: not compressed yet */
};

/* Compresses the text if there is a batch of it, or with Z_FINISH. */
static void pack_text(struct store *store, int flush)
{
    unsigned char bytes[16 << 10];
    if (flush != Z_FINISH && store->text.len < BATCH)
        return;
    store->stream.next_in = (unsigned char *)store->text.data;
    store->stream.avail_in = (unsigned)store->text.len;
    do {
        store->stream.next_out = bytes;
        store->stream.avail_out = sizeof bytes;
        store->packed.failed |= deflate(&store->stream, flush) == Z_STREAM_ERROR;
        tc_buf_bytes(&store->packed, (const char *)bytes, sizeof bytes - store->stream.avail_out);
    } while (store->stream.avail_out == 0);
    store->text.len = 0;
}

static void store_item(struct store *store, const struct tc_sequence *s, const struct tc_sequence_item *item)
{
    const struct tc_sequence_row *row = item->row;
    const char *kind = row                                 ? (tc_sequence_is_view_change(row) ? "view" : "message")
                       : item->event->kind == TC_EVENT_GAP ? "gap"
                                                           : "event";
    tc_buf_format(&store->text, "%llu\t%llu\t%s\t", (unsigned long long)item->time_ns,
                  (unsigned long long)(row ? 0 : item->event->end_ns), kind);
    if (row && row->sequence != TC_NEVER_NS)
        tc_buf_format(&store->text, "%llu", (unsigned long long)row->sequence);
    tc_buf_add(&store->text, "\t");
    tc_sequence_html_row(s, item, &store->text);
    tc_buf_add(&store->text, "\n");
    pack_text(store, Z_NO_FLUSH);
}

static void add_store(const struct tc_sequence *s, const struct tc_timeline_log *logs, struct tc_buf *out)
{
    struct store store = {0};
    if (deflateInit(&store.stream, 4) != Z_OK) {
        out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < s->item_count; i++)
        store_item(&store, s, &s->items[i]);
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        for (const char *line = tc_buf_get(&logs[node].lines), *end; (end = strchr(line, '\n')); line = end + 1) {
            const int time_len = (int)strcspn(line, "\t");
            tc_buf_format(&store.text, "%.*s\t0\tlog\t%u%.*s\n", time_len, line, node, (int)(end - line) - time_len,
                          line + time_len);
            pack_text(&store, Z_NO_FLUSH);
        }
    pack_text(&store, Z_FINISH);
    deflateEnd(&store.stream);
    tc_buf_add(out, "<div class=\"store\" hidden data-rows=\"");
    tc_buf_base64(out, (struct tc_slice){(const uint8_t *)store.packed.data, store.packed.len});
    tc_buf_add(out, "\"></div>\n");
    out->failed |= store.text.failed || store.packed.failed;
    tc_buf_free(&store.text);
    tc_buf_free(&store.packed);
}

/* Adds a text of turncoat's own in the protocol's words, which a protocol's file may have chosen. */
static void add_words(const struct tc_sequence *s, const char *text, struct tc_buf *out)
{
    TC_AUTO(tc_buf) words = {0};
    tc_words_add(&words, s->protocol, text);
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&words));
}

/* The script shows them. */
static void add_controls(const struct tc_sequence *s, struct tc_buf *out)
{
    tc_buf_add(out, "<div class=\"controls\" hidden><label>Second <input name=\"moment\" inputmode=\"decimal\" "
                    "autocomplete=\"off\"></label> <label><span>");
    add_words(s, "Sequence number", out);
    tc_buf_add(out, "</span> <input name=\"sequence\" inputmode=\"numeric\" autocomplete=\"off\"></label> <span>"
                    "<button name=\"previous\" aria-label=\"Previous event\">‹ Event</button> "
                    "<button name=\"next\" aria-label=\"Next event\">Event ›</button> "
                    "<button name=\"out\" aria-label=\"Zoom out\">−</button> "
                    "<button name=\"in\" aria-label=\"Zoom in\">+</button> "
                    "<button name=\"reset\">Reset</button></span></div>\n");
}

static void set_time(struct tc_doc *node, const char *attribute, uint64_t time_ns)
{
    char digits[24];
    snprintf(digits, sizeof digits, "%llu", (unsigned long long)time_ns);
    tc_doc_attribute(node, attribute, digits);
}

static void add_event_list(struct tc_doc *section, const struct tc_sequence *s)
{
    struct tc_doc *fold = tc_doc_styled(section, TC_DOC_FOLD, "events", "All events as a list");
    struct tc_doc *list = tc_doc_add(fold, TC_DOC_STEPS, NULL);
    uint32_t count = 0;
    for (const struct tc_run_event *event = s->events.items; event < s->events.items + s->events.count; event++) {
        if (event->kind == TC_EVENT_GAP || (count++ >= LISTED_MAX && event->kind != TC_EVENT_FINDING))
            continue;
        struct tc_doc *item = tc_doc_add(list, TC_DOC_ITEM, NULL), *link = tc_doc_anchor(item, "timeline", NULL);
        set_time(link, "data-moment", event->begin_ns);
        tc_doc_format(link, "%.4f s", (double)event->begin_ns / 1e9);
        tc_doc_format(item, " %s", event->text);
        if (event->end_ns > event->begin_ns)
            tc_doc_format(item, ", until %.4f s", (double)event->end_ns / 1e9);
    }
    if (count > LISTED_MAX)
        tc_doc_addf(list, TC_DOC_ITEM, "Of %u events the first %u and the findings are listed.", count, LISTED_MAX);
    if (count == 0)
        tc_doc_add(list, TC_DOC_ITEM, "There was none.");
}

static void add_diagram(const struct tc_sequence *s, struct tc_buf *out)
{
    TC_AUTO(tc_buf) caption = {0};
    tc_sequence_caption(s, &caption);
    tc_buf_add(out, "<div class=\"diagram\"><p class=\"caption\" role=\"status\">");
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&caption));
    tc_buf_format(out, "</p>\n<div class=\"sq\" style=\"--lanes:%u\"><svg class=\"head\">", s->lane_count);
    tc_sequence_draw_head(s, out);
    tc_buf_add(out, "</svg><button name=\"earlier\" hidden>Earlier</button><div class=\"rows\">\n");
    for (uint32_t i = 0; i < s->chosen_count; i++) {
        tc_sequence_html_row(s, s->chosen[i], out);
        tc_buf_add(out, "\n");
    }
    tc_buf_add(out, "</div><button name=\"later\" hidden>Later</button></div>\n<p class=\"legend\">Open a row for its "
                    "times and fields. ● sends, ▸ receives, ✕ not delivered, ○ under way; ");
    const char *const words[] = {tc_view_word(s->protocol), tc_sequence_word(s->protocol)};
    for (size_t i = 0; i < 2; i++) {
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, words[i], 1);
        tc_buf_add(out, " = ");
        tc_buf_escape(out, TC_ESCAPE_MARKUP, words[i]);
        tc_buf_add(out, ", ");
    }
    char number[8];
    const char *signer = tc_names_node(s->names, 2, number);
    tc_buf_format(
        out, "then the digest; %s's = signed by %s, relayed. Shaded lanes are cut off, down or paused.</p></div>\n",
        signer, signer);
}

/* Its output, its standard error where that is kept apart, and the output of its twin; each if it is not empty. */
static void add_log_links(const char *dir, uint32_t node, struct tc_buf *out)
{
    static const char *const names[][2] = {{"node-", ".log"}, {"node", ".stderr"}, {"node-", "-twin.log"}};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char name[40], path[TC_SUBPATH_MAX];
        struct stat status;
        snprintf(name, sizeof name, "logs/%s%u%s", names[i][0], node, names[i][1]);
        snprintf(path, sizeof path, "%s/%s", dir, name);
        if (stat(path, &status) == 0 && status.st_size > 0)
            tc_buf_format(out, " <a href=\"%s\">%s</a>", name, name);
    }
}

/* The lines around the focus. */
static void add_log(const char *dir, const struct tc_sequence *s, uint32_t node, const char *lines, struct tc_buf *out)
{
    uint32_t before = 0, at = 0;
    for (const char *line = lines; strchr(line, '\n') && strtoull(line, NULL, 10) <= s->focus_ns;
         line = strchr(line, '\n') + 1)
        before++;
    char number[8];
    tc_buf_format(out, "<h4>%s%s", s->names ? "" : "Replica ", tc_names_node(s->names, node, number));
    add_log_links(dir, node, out);
    tc_buf_format(out, "</h4><ol tabindex=\"0\" data-node=\"%u\">", node);
    for (const char *line = lines, *end; (end = strchr(line, '\n')) && at < before + LINES_AFTER;
         line = end + 1, at++) {
        const char *html = strchr(line, '\t') + 1;
        tc_buf_add(out, at == before ? "<li class=\"now\"></li>" : "");
        if (at + LINES_BEFORE >= before)
            tc_buf_bytes(out, html, (size_t)(end - html));
    }
    tc_buf_add(out, "</ol>\n");
}

/* The suspects' logs come first. False: there is no log. */
static bool add_logs(const char *dir, const struct tc_sequence *s, const struct tc_timeline_log *logs,
                     struct tc_buf *out)
{
    bool has_logs = false;
    for (uint32_t i = 0; i < 2 * TC_REPLICAS_MAX; i++) {
        const uint32_t node = i % TC_REPLICAS_MAX;
        if (!logs[node].exists || tc_nodeset_has(&s->suspects, node) != (i < TC_REPLICAS_MAX))
            continue;
        if (!has_logs)
            tc_buf_format(out,
                          "<div class=\"logs\"><p class=\"caption\">Log lines around <span>%.4f</span> s, "
                          "by the time at which turncoat read them. A log without times shows its end. Click on long "
                          "lines to unfold them.</p>\n",
                          (double)s->focus_ns / 1e9);
        has_logs = true;
        add_log(dir, s, node, tc_buf_get(&logs[node].lines), out);
    }
    tc_buf_add(out, has_logs ? "</div>\n" : "");
    return has_logs;
}

void tc_timeline_add(struct tc_doc *root, const char *dir, const struct tc_sequence *s)
{
    struct tc_timeline_log logs[TC_REPLICAS_MAX];
    const bool is_brief = s->row_count <= BRIEF_ROWS_MAX && tc_json_integer(s->result, "exit") == 0 &&
                          json_array_size(json_object_get(s->lanes, "gaps")) > 0;
    tc_timeline_read_logs(dir, s, is_brief ? LOG_BYTES_BRIEF : LOG_BYTES, logs);
    struct tc_doc *section = tc_doc_section(root, "timeline", "Timeline");
    set_time(section, "data-begin", tc_timeline_begin_ns(s));
    set_time(section, "data-end", s->events.end_ns);
    set_time(section, "data-focus", s->focus_ns);
    tc_doc_style(section, timeline_css);
    tc_doc_script(section, timeline_js);
    struct tc_buf *out = tc_doc_drawing(section);
    tc_sequence_add_style(out);
    tc_timeline_add_lanes(s, out);
    add_controls(s, out);
    tc_buf_add(out, "<div class=\"moment\">\n");
    add_diagram(s, out);
    const bool has_logs = add_logs(dir, s, logs, out);
    tc_buf_add(out, "</div>\n");
    if (!has_logs)
        tc_doc_styled(section, TC_DOC_PARAGRAPH, "legend",
                      tc_world_of(tc_json_string(s->result, "world"))->has_processes
                          ? "The run directory has no logs of replicas."
                          : "In this world there are no logs of replicas.");
    add_event_list(section, s);
    add_store(s, logs, tc_doc_drawing(section));
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        tc_buf_free(&logs[node].lines);
}
