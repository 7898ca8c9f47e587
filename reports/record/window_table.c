/* messages.tsv: said_ns heard_ns from to type kind phase view sequence digest fate decision signer fields.
 *
 * A time is empty if the node did not send the message (turncoat made or changed it), or if the message was not
 * delivered. Nodes are numbers. fate is one of the words below, or "executed", "enters" or "asks". signer is empty if
 * it is `from`. A message that turncoat changed without signing it again is "corrupted", because its signature is no
 * longer valid; this depends on its signer, not on a relaying node. fields is the decoded message, or the number of an
 * earlier line that has the same. */
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"
#include "window_parts.h"

#include <stdlib.h>

struct row {
    const struct tc_window_record *record;
    const struct tc_window_block *block;
    uint64_t sent_ns, delivered_ns;
    uint64_t decision; /* 0 none */
    const char *fate;  /* NULL: depends on the times */
    uint32_t next;     /* row + 1 of the same hash chain; 0 end */
};

struct table {
    struct row *rows;
    uint32_t count;
    uint32_t *chains; /* row + 1, 0 empty */
    uint32_t mask;
    const struct tc_window_block *block; /* the one that records are read from */
    uint32_t sure_from;                  /* the first row behind the last gap: what became of later ones is known */
    uint32_t *firsts;                    /* row + 1 of the first message with a frame, by the frame's address; 0 none */
    struct tc_arena arena;
};

static uint32_t find_chain(const struct table *t, const struct tc_window_record *r)
{
    uint64_t hash = r->key ^ ((uint64_t)r->from << 48) ^ ((uint64_t)r->to << 32) ^ r->occurrence;
    hash *= UINT64_C(0x9e3779b97f4a7c15);
    return (uint32_t)(hash >> 40) & t->mask;
}

static bool is_same_message(const struct tc_window_record *a, const struct tc_window_record *b)
{
    return a->key == b->key && a->occurrence == b->occurrence && a->from == b->from && a->to == b->to;
}

/* The row of the message that was sent with this key on this link, or NULL. */
static struct row *find_sent(const struct table *t, const struct tc_window_record *r)
{
    for (uint32_t i = t->chains[find_chain(t, r)]; i != 0; i = t->rows[i - 1].next) {
        struct row *row = &t->rows[i - 1];
        if (row->sent_ns != TC_NEVER_NS && is_same_message(row->record, r))
            return row;
    }
    return NULL;
}

static struct row *append_row(struct table *t, const struct tc_window_record *r)
{
    struct row *row = &t->rows[t->count];
    *row = (struct row){.record = r, .block = t->block, .sent_ns = TC_NEVER_NS, .delivered_ns = TC_NEVER_NS};
    uint32_t *chain = &t->chains[find_chain(t, r)];
    row->next = *chain;
    *chain = ++t->count;
    return row;
}

static void add_message(struct table *t, const struct tc_window *w, const struct tc_window_record *r)
{
    struct row *row = r->sent || r->touched ? NULL : find_sent(t, r);
    bool again = row && row->delivered_ns != TC_NEVER_NS;
    if (!row || again)
        row = append_row(t, r);
    if (r->sent)
        row->sent_ns = r->time_ns;
    if (r->delivered)
        row->delivered_ns = r->time_ns;
    if (r->touched && r->delivered) /* a relayed forgery may be held or dropped */
        row->fate = tc_nodeset_has(&w->signed_for, r->signer) ? "changed" : "corrupted";
    else if (again)
        row->fate = "duplicate";
}

/* A decision is recorded before or after the delivery of its message, but never before its sending. */
static void add_decision(struct table *t, const struct tc_window_record *r)
{
    struct row *row = r->effective ? find_sent(t, r) : NULL;
    if (!row)
        return;
    row->decision = r->id;
    if (r->verb == TC_DROP)
        row->fate = "dropped";
    else if (r->verb == TC_REPLACE)
        row->fate = "replaced";
    else if (r->verb == TC_DELAY || r->verb == TC_REORDER)
        row->fate = "delayed";
    else if (r->verb == TC_HOLD)
        row->fate = "held";
}

static const char *describe_fate(const struct table *t, const struct row *row)
{
    if (row->record->what == TC_WINDOW_EXECUTED)
        return "executed";
    if (row->record->what == TC_WINDOW_VIEW)
        return row->record->active ? "enters" : "asks";
    if (row->fate)
        return row->fate;
    if (row->delivered_ns != TC_NEVER_NS)
        return "passed";
    return row < t->rows + t->sure_from ? "unknown" : "undelivered";
}

static void write_time(struct tc_buf *out, uint64_t time_ns)
{
    if (time_ns != TC_NEVER_NS)
        tc_buf_format(out, "%llu", (unsigned long long)time_ns);
    tc_buf_add(out, "\t");
}

static const uint8_t *frame_of(const struct row *row)
{
    return row->block->bytes + row->record->frame.offset;
}

/* The number of an earlier line with the same frame, or 0. */
static uint32_t find_same_frame(struct table *t, const struct row *row)
{
    const uint64_t place = row->block->serial << 32 | row->record->frame.offset;
    uint32_t *first = &t->firsts[(place * UINT64_C(0x9e3779b97f4a7c15)) >> 40 & t->mask];
    if (*first != 0 && frame_of(&t->rows[*first - 1]) == frame_of(row))
        return *first + 1;
    *first = (uint32_t)(row - t->rows) + 1;
    return 0;
}

static void write_fields(struct table *t, const struct tc_protocol *protocol, const struct row *row, struct tc_buf *out)
{
    const struct tc_window_record *r = row->record;
    if (r->what != TC_WINDOW_MESSAGE || r->frame.len == 0)
        return;
    struct tc_message m = {.from = r->from, .to = r->to, .frame = {frame_of(row), r->frame.len}};
    char text[TC_WINDOW_FIELDS_MAX];
    const uint32_t line = find_same_frame(t, row);
    tc_arena_reset(&t->arena);
    if (line > 0)
        tc_buf_format(out, "%u", line);
    else if (r->has_text)
        tc_buf_escape_bytes(out, TC_ESCAPE_TSV, (const char *)m.frame.data, m.frame.len);
    else if (protocol && protocol->decode && protocol->decode(protocol, m.frame, &t->arena, &m) == 0 &&
             m.statement_count > 0)
        tc_buf_escape(out, TC_ESCAPE_TSV, tc_fields_text(m.statements[0].fields, text, sizeof text));
}

static void write_row(struct table *t, const struct tc_window *w, const struct row *row, struct tc_buf *out)
{
    const struct tc_window_record *r = row->record;
    write_time(out, row->sent_ns);
    write_time(out, row->delivered_ns);
    tc_buf_format(out, "%u\t%u\t", r->from, r->to);
    tc_buf_escape(out, TC_ESCAPE_TSV, tc_window_type(w, r));
    tc_buf_format(out, "\t%s\t%s\t", r->what == TC_WINDOW_MESSAGE ? tc_kind_name(r->kind) : "",
                  tc_protocol_phase_name(w->protocol, r->phase));
    write_time(out, r->has_view ? r->view : TC_NEVER_NS);
    write_time(out, r->has_sequence ? r->sequence : TC_NEVER_NS);
    if (r->value_state == TC_VALUE_BYTES)
        tc_buf_hex(out, (struct tc_slice){r->digest, sizeof r->digest});
    else if (r->value_state == TC_VALUE_NIL)
        tc_buf_add(out, "nil");
    tc_buf_format(out, "\t%s\t", describe_fate(t, row));
    if (row->decision)
        tc_buf_format(out, "%llu", (unsigned long long)row->decision);
    tc_buf_add(out, "\t");
    if (r->what == TC_WINDOW_MESSAGE && r->signer != r->from)
        tc_buf_format(out, "%u", r->signer);
    tc_buf_add(out, "\t");
    write_fields(t, w->protocol, row, out);
    tc_buf_add(out, "\n");
}

/* Adds the rows of the blocks, and notes the gaps between them. Decisions have an earlier time than their place. */
static void add_blocks(struct table *t, const struct tc_window *w, const struct tc_window_blocks *blocks, json_t *gaps)
{
    uint64_t last_ns = 0, serial = 0;
    bool is_behind_gap = false;
    for (t->block = blocks->items; t->block < blocks->items + blocks->count; t->block++) {
        is_behind_gap |= t->block->serial != serial;
        serial = t->block->serial + 1;
        t->sure_from = is_behind_gap ? t->count : t->sure_from;
        for (const struct tc_window_record *r = t->block->records; r < t->block->records + t->block->count; r++) {
            if (r->what == TC_WINDOW_DECISION) {
                add_decision(t, r);
                continue;
            }
            if (is_behind_gap && gaps)
                json_array_append_new(gaps, json_pack("[oo]", tc_json_time(last_ns), tc_json_time(r->time_ns)));
            is_behind_gap = false;
            last_ns = r->time_ns;
            if (r->what == TC_WINDOW_MESSAGE)
                add_message(t, w, r);
            else
                append_row(t, r)->delivered_ns = r->time_ns;
        }
    }
    if (is_behind_gap && gaps) /* the last blocks have only decisions */
        json_array_append_new(gaps, json_pack("[on]", tc_json_time(last_ns)));
}

int tc_window_table(const struct tc_window *w, enum tc_window_detail detail, struct tc_buf *out, json_t *gaps)
{
    struct tc_window_blocks blocks;
    struct table t = {.mask = 0xffff};
    size_t most = 1;
    tc_window_select(w, detail, &blocks);
    for (uint32_t i = 0; i < blocks.count; i++)
        most += blocks.items[i].count;
    t.rows = malloc(most * sizeof *t.rows);
    t.chains = calloc(t.mask + 1, sizeof *t.chains);
    t.firsts = calloc(t.mask + 1, sizeof *t.firsts);
    tc_arena_init(&t.arena, TC_MESSAGE_ARENA_MAX);
    const int rc = t.rows && t.chains && t.firsts ? 0 : TC_EMEMORY;
    if (rc == 0)
        add_blocks(&t, w, &blocks, gaps);
    tc_buf_add(
        out,
        "said_ns\theard_ns\tfrom\tto\ttype\tkind\tphase\tview\tsequence\tdigest\tfate\tdecision\tsigner\tfields\n");
    for (uint32_t i = 0; i < t.count; i++)
        write_row(&t, w, &t.rows[i], out);
    tc_arena_free(&t.arena);
    free(t.rows);
    free(t.chains);
    free(t.firsts);
    return rc == 0 && out->failed ? TC_EMEMORY : rc;
}
