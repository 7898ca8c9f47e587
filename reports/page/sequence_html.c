/* A row of the sequence diagram as a <details> element: it opens, also without a script, to the times of its messages
 * and to their fields. */
#include "oracles/facts/text.h"
#include "sequence.h"

#include <string.h>

#define RECEIVERS_MAX 8u /* that are listed with their times */
#define VARIANTS_MAX  3u /* of the fields, where a message differs from receiver to receiver */
#define FIELDS_MAX    1200u
#define DEPTH_MAX     8

/* Writes {"a":1,"b":{"c":2}} with a line for each field. Whatever else the text is, it stays text. */
static void add_fields(const char *fields, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0};
    const size_t len = strnlen(fields, FIELDS_MAX);
    int depth = 0;
    for (size_t at = 0, step; at < len; at += step) {
        const char c = fields[at];
        for (step = 1; c == '"' && at + step < len && fields[at + step] != '"';)
            step += fields[at + step] == '\\' && at + step + 1 < len ? 2 : 1;
        step += c == '"' && at + step < len;
        depth += (c == '{') - (c == '}');
        if (c == '"' && step > 2 && at + step < len && fields[at + step] == ':') {
            if (text.len > 0)
                tc_buf_format(&text, "\n%*s", 2 * (depth < 1 ? 0 : depth > DEPTH_MAX ? DEPTH_MAX : depth - 1), "");
            tc_buf_bytes(&text, fields + at + 1, step - 2);
            tc_buf_add(&text, ": ");
            step++;
        } else if (c == ',' && fields[at + 1] == '"' && fields[at + 2 + strcspn(fields + at + 2, "\"")] == '"' &&
                   fields[at + 3 + strcspn(fields + at + 2, "\"")] == ':') {
            continue; /* a line of its own follows */
        } else if (c != '{' && c != '}') {
            tc_buf_bytes(&text, fields + at, step);
        }
    }
    tc_buf_add(out, "<pre>");
    for (const char *line = tc_buf_get(&text); *line;) {
        const size_t end = strcspn(line, "\n");
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, line, end);
        tc_buf_add(out, line[end] ? "&#10;" : "");
        line += end + (line[end] != '\0');
    }
    tc_buf_add(out, len > 0 && fields[len - 1] == '}' ? "</pre>" : " …</pre>");
}

/* "view 0, sequence 41, digest 9c41…", and a link to all messages of that sequence number. */
static void add_place(const struct tc_sequence *s, const struct tc_sequence_row *row, struct tc_buf *out)
{
    if (row->view != TC_NEVER_NS) {
        tc_buf_add(out, ", ");
        tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_view_word(s->protocol));
        tc_buf_format(out, " %llu", (unsigned long long)row->view);
    }
    if (row->sequence != TC_NEVER_NS) {
        tc_buf_format(out, ", <a href=\"#timeline\" data-sequence=\"%llu\">", (unsigned long long)row->sequence);
        tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_sequence_word(s->protocol));
        tc_buf_format(out, " %llu</a>", (unsigned long long)row->sequence);
    }
    tc_buf_add(out, *row->digest ? ", digest " : "");
    tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, row->digest, strnlen(row->digest, 64));
}

static void add_seconds(struct tc_buf *out, const char *before, uint64_t time_ns)
{
    tc_buf_format(out, "%s%llu.%06u s", before, (unsigned long long)(time_ns / 1000000000),
                  (unsigned)(time_ns / 1000 % 1000000));
}

static void add_receivers(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const char *noun = s->names ? "" : "replica ";
    uint32_t count = 0;
    char name[8];
    for (const struct tc_sequence_row *row = item->row; row && count < RECEIVERS_MAX;
         row = tc_sequence_next(s, item, row), count++) {
        tc_buf_format(out, "<br>%s%s", item->kind == TC_SEQ_MARK ? noun : "to ",
                      tc_names_node(s->names, row->to, name));
        if (row->sent_ns != TC_NEVER_NS && row->sent_ns != row->delivered_ns)
            add_seconds(out, ", sent at ", row->sent_ns);
        if (row->delivered_ns != TC_NEVER_NS)
            add_seconds(out, item->kind == TC_SEQ_MARK ? " at " : ", delivered at ", row->delivered_ns);
        const uint64_t decision = row->original ? row->original->decision : row->decision;
        if (decision > 0)
            tc_buf_format(out, " (#%llu in decisions.jsonl)", (unsigned long long)decision);
    }
    if (tc_nodeset_count(&item->nodes) > count)
        tc_buf_format(out, "<br>and %u more", tc_nodeset_count(&item->nodes) - count);
}

static void add_variants(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const char *shown = "";
    uint32_t count = 0;
    char name[8];
    for (const struct tc_sequence_row *row = item->row; row; row = tc_sequence_next(s, item, row)) {
        if (!*row->fields || strcmp(row->fields, shown) == 0 || count++ >= VARIANTS_MAX)
            continue;
        if (*shown)
            tc_buf_format(out, "<p>To %s:</p>", tc_names_node(s->names, row->to, name));
        add_fields(shown = row->fields, out);
    }
    if (count == 0)
        tc_buf_add(out, "<p>Its fields were not kept, or it does not decode.</p>");
    if (count > VARIANTS_MAX)
        tc_buf_add(out, "<p>Further receivers got other fields: see messages.tsv.</p>");
    if (item->row->original && *item->row->original->fields) {
        tc_buf_add(out, "<p>In place of:</p>");
        add_fields(item->row->original->fields, out);
    }
}

static void add_message(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    static const char *const fates[TC_SEQ_FATES] = {
        [TC_SEQ_PASSED] = "",
        [TC_SEQ_DELAYED] = " Delayed by the attack.",
        [TC_SEQ_DUPLICATE] = " A copy that the attack made.",
        [TC_SEQ_CHANGED] = " Made or changed by the attack, for a traitor.",
        [TC_SEQ_CORRUPTED] = " Made or changed by the attack, without a new signature.",
        [TC_SEQ_REPLACED] = " Replaced by the attack.",
        [TC_SEQ_DROPPED] = " Dropped by the attack.",
        [TC_SEQ_HELD] = " Held back by the attack.",
        [TC_SEQ_UNDELIVERED] = " Not delivered: its connection or the run ended first.",
        [TC_SEQ_UNKNOWN] = " What became of it was not kept.",
        [TC_SEQ_EXECUTED] = "",
        [TC_SEQ_ENTERS] = "",
        [TC_SEQ_ASKS] = "",
    };
    static const char *const steps[] = {"Executed", "Entered", "Asked for"};
    const struct tc_sequence_row *row = item->row;
    const char *type = *row->type ? row->type : row->kind;
    char name[8];
    tc_buf_add(out, "<p>");
    if (item->kind == TC_SEQ_MARK) {
        tc_buf_add(out, steps[row->fate - TC_SEQ_EXECUTED]);
    } else {
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, type, strnlen(type, 64));
        tc_buf_format(out, " from %s", tc_names_node(s->names, row->from, name));
    }
    if (row->signer != row->from)
        tc_buf_format(out, ", signed by %s", tc_names_node(s->names, row->signer, name));
    add_place(s, row, out);
    tc_buf_format(out, ".%s", fates[row->fate]);
    add_receivers(s, item, out);
    tc_buf_add(out, "</p>");
    if (item->kind != TC_SEQ_MARK)
        add_variants(s, item, out);
}

static void add_event(const struct tc_sequence *s, const struct tc_run_event *event, struct tc_buf *out)
{
    TC_AUTO(tc_buf) line = {0};
    tc_sequence_add_text(s, TC_ESCAPE_TERMINAL, event->text, &line);
    add_seconds(out, event->end_ns > event->begin_ns ? "<p>From " : "<p>At ", event->begin_ns);
    if (event->end_ns > event->begin_ns)
        add_seconds(out, " to ", event->end_ns);
    tc_buf_add(out, ": ");
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&line));
    tc_buf_add(out, "</p>");
}

void tc_sequence_html_row(const struct tc_sequence *s, const struct tc_sequence_item *item, struct tc_buf *out)
{
    const size_t begin = out->len;
    tc_buf_format(out, "<details data-t=\"%llu\"><summary><svg>", (unsigned long long)item->time_ns);
    tc_sequence_draw_row(s, item, out);
    tc_buf_add(out, "</svg></summary><div>");
    if (item->row)
        add_message(s, item, out);
    else
        add_event(s, item->event, out);
    tc_buf_add(out, "</div></details>");
    for (char *at = out->failed ? NULL : strchr(out->data + begin, '\n'); at; at = strchr(at, '\n'))
        *at = ' '; /* of a label or a protocol's word */
}
