#include "proxy/base/nodeset.h"
#include "proxy/base/prefetch.h"
#include "proxy/protocol/fields.h"
#include "window_parts.h"

#include <stdlib.h>
#include <string.h>

#define FRAME_KEPT_MAX (16u << 10) /* of a longer frame the fields are kept as text, which costs less than a copy */

struct tc_window *tc_window_new(void)
{
    struct tc_window *w = calloc(1, sizeof *w);
    if (w && tc_window_begin_blocks(w) == 0)
        return w;
    free(w);
    return NULL;
}

void tc_window_free(struct tc_window *w)
{
    for (uint32_t i = 0; w && i < w->blocks.count; i++)
        free(w->blocks.items[i].records);
    free(w);
}

static uint8_t find_type(struct tc_window *w, const char *type)
{
    for (uint32_t i = 0; i < w->type_count; i++)
        if (strncmp(w->types[i], type, sizeof w->types[i] - 1) == 0)
            return (uint8_t)(i + 1);
    if (w->type_count == TC_WINDOW_TYPES_MAX)
        return 0;
    strncpy(w->types[w->type_count], type, sizeof w->types[0] - 1);
    return (uint8_t)++w->type_count;
}

/* Replaces the type's text by a number in the record, because there are few types. 0 is "". The text of a type is
 * usually at the same address as before, but the address may be reused for another text, so the text is compared
 * once. */
static uint8_t type_number(struct tc_window *w, const char *type)
{
    if (!type || !*type)
        return 0;
    if (w->last_number > 0 && strncmp(w->types[w->last_number - 1], type, sizeof w->types[0] - 1) == 0)
        return w->last_number;
    w->last_number = find_type(w, type);
    return w->last_number;
}

/* The same for a message's type: its text is static, so that its address identifies it. */
static uint8_t message_type_number(struct tc_window *w, const char *type)
{
    if (type != w->last_type) {
        w->last_type_number = type_number(w, type);
        w->last_type = type;
    }
    return w->last_type_number;
}

/* The entry for the next record, uninitialised, in a block that has room for `len` bytes. */
static struct tc_window_record *next_place(struct tc_window *w, size_t len)
{
    if (w->last->count == w->last->capacity || len > w->last->bytes_size - w->last->bytes_used)
        tc_window_turn(w);
    return &w->last->records[w->last->count++];
}

static void put_record(struct tc_window *w, const struct tc_window_record *record)
{
    *next_place(w, 0) = *record;
}

/* Copies the bytes into the last block, which has room for them, unless it has them from a message shortly before. */
static void keep_bytes(struct tc_window *w, struct tc_window_record *r, struct tc_slice bytes)
{
    struct tc_window_block *block = w->last;
    const size_t slot = (r->key ^ r->signer) % TC_WINDOW_RECENT;
    if (bytes.len == 0)
        return;
    if (w->recent[slot].len != bytes.len || memcmp(block->bytes + w->recent[slot].offset, bytes.data, bytes.len) != 0) {
        memcpy(block->bytes + block->bytes_used, bytes.data, bytes.len);
        w->recent[slot].offset = block->bytes_used;
        w->recent[slot].len = (uint32_t)bytes.len;
        block->bytes_used += (uint32_t)bytes.len;
        tc_prefetch(block->bytes + block->bytes_used, bytes.len);
    }
    r->frame.offset = w->recent[slot].offset;
    r->frame.len = w->recent[slot].len;
}

__attribute__((noinline)) static void keep_fields(struct tc_window *w, struct tc_window_record *r,
                                                  struct tc_fields fields)
{
    char text[TC_WINDOW_FIELDS_MAX];
    r->has_text = true;
    tc_fields_text(fields, text, sizeof text);
    keep_bytes(w, r, (struct tc_slice){(const uint8_t *)text, strlen(text)});
}

/* One initialiser for all members: the compiler then combines the bits of a byte before it writes them. */
static void put_message_record(struct tc_window *w, const struct tc_observation *o)
{
    static const struct tc_statement none = {.signer = TC_NODE_NONE};
    const struct tc_message *m = o->message.message;
    const struct tc_statement *s = m->statement_count > 0 ? &m->statements[0] : &none;
    const bool is_long = m->frame.len > FRAME_KEPT_MAX;
    if (m->to >= w->replica_count && m->to < TC_REPLICAS_MAX)
        w->replica_count = m->to + 1u;
    struct tc_window_record *r = next_place(w, is_long ? TC_WINDOW_FIELDS_MAX : m->frame.len);
    *r = (struct tc_window_record){.time_ns = o->time_ns,
                                   .key = m->key,
                                   .view = s->view,
                                   .sequence = s->sequence,
                                   .occurrence = m->occurrence,
                                   .from = m->from,
                                   .to = m->to,
                                   .signer = s->signer != TC_NODE_NONE ? s->signer : m->from,
                                   .kind = (uint8_t)s->kind,
                                   .phase = (uint8_t)s->phase,
                                   .type = message_type_number(w, m->type),
                                   .what = TC_WINDOW_MESSAGE,
                                   .value_state = (unsigned)s->value.state & 15u,
                                   .sent = o->message.sent,
                                   .delivered = o->message.delivered,
                                   .touched = m->touched,
                                   .has_view = s->has_view,
                                   .has_sequence = s->has_sequence};
    __builtin_prefetch(r + 1);
    memcpy(r->digest, s->value.bytes, sizeof r->digest);
    if (s->fields.base && is_long)
        keep_fields(w, r, s->fields);
    else if (s->fields.base)
        keep_bytes(w, r, m->frame);
    if (s->kind == TC_KIND_VIEW_CHANGE)
        tc_window_raise(w, TC_WINDOW_EVENT);
}

/* Records all observations but messages. */
static void observe_fact(struct tc_window *w, const struct tc_observation *o)
{
    struct tc_window_record r = {.time_ns = o->time_ns, .from = o->node, .to = o->node};
    switch (o->kind) {
    case TC_OBS_PHASE:
        tc_window_raise(w, o->phase.phase == TC_RUN_DURING ? TC_WINDOW_ATTACK : TC_WINDOW_EVENT);
        return;
    case TC_OBS_NODE_UP:
    case TC_OBS_NODE_EXIT:
    case TC_OBS_HALTED:
    case TC_OBS_PANICKED:
        tc_window_raise(w, TC_WINDOW_EVENT);
        return;
    case TC_OBS_FAULTS:
        w->signed_for = o->faults.signed_for;
        return;
    case TC_OBS_EXECUTED:
        r.what = TC_WINDOW_EXECUTED;
        r.has_view = r.has_sequence = true;
        r.view = o->executed.view;
        r.sequence = o->executed.sequence;
        r.value_state = (unsigned)o->executed.value.state & 15u;
        r.verb = (uint8_t)o->executed.origin;
        memcpy(r.digest, o->executed.value.bytes, sizeof r.digest);
        put_record(w, &r);
        tc_nodeset_add(&w->last->executing, o->node);
        return;
    case TC_OBS_VIEW:
        r.what = TC_WINDOW_VIEW;
        r.has_view = true;
        r.view = o->view.view;
        r.active = o->view.active;
        put_record(w, &r);
        if (!r.active || (w->protocol && w->protocol->views_restart && r.view > w->protocol->first_round))
            tc_window_raise(w, TC_WINDOW_EVENT);
        return;
    default:
        return;
    }
}

void tc_window_observe(struct tc_window *w, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_MESSAGE)
        put_message_record(w, o);
    else
        observe_fact(w, o);
}

void tc_window_decide(struct tc_window *w, const struct tc_decision *d)
{
    struct tc_window_record r = {.time_ns = d->time_ns, .what = TC_WINDOW_DECISION};
    r.id = d->id;
    r.key = d->key;
    r.occurrence = d->occurrence;
    r.from = d->from;
    r.to = d->to;
    r.verb = (uint8_t)d->verb;
    r.kind = (uint8_t)d->kind;
    r.phase = (uint8_t)d->phase;
    r.type = type_number(w, d->type);
    r.effective = d->effective;
    r.has_view = d->has_view;
    r.has_sequence = d->has_sequence;
    r.view = d->view;
    r.sequence = d->sequence;
    r.value_state = (unsigned)d->value.state & 15u;
    memcpy(r.digest, d->value.bytes, sizeof r.digest);
    put_record(w, &r);
    if (!d->effective)
        return;
    const bool continues = w->last->has_faults || (w->blocks.count > 1 && w->last[-1].has_faults);
    if (!tc_action_has(d->verb, TC_ON_MESSAGE) || !continues)
        tc_window_raise(w, TC_WINDOW_EVENT);
    w->last->has_faults |= tc_action_has(d->verb, TC_ON_MESSAGE);
    w->last->worth = w->last->worth > TC_WINDOW_FAULTY ? w->last->worth : TC_WINDOW_FAULTY;
}

void tc_window_mark(struct tc_window *w)
{
    tc_window_raise(w, w->finding_serial == TC_NEVER_NS ? TC_WINDOW_FINDING : TC_WINDOW_EVENT);
}

const struct tc_window_record *tc_window_first_decision(const struct tc_window *w, const uint64_t *sequence,
                                                        const uint64_t *view, uint64_t before_ns)
{
    for (const struct tc_window_block *block = w->blocks.items; block <= w->last; block++)
        for (const struct tc_window_record *r = block->records; r < block->records + block->count; r++) {
            if (r->what != TC_WINDOW_DECISION || !r->effective || r->time_ns > before_ns)
                continue;
            if (sequence ? r->has_sequence && r->sequence == *sequence : !view || (r->has_view && r->view == *view))
                return r;
        }
    return NULL;
}

const char *tc_window_type(const struct tc_window *w, const struct tc_window_record *record)
{
    return record->type > 0 && record->type <= w->type_count ? w->types[record->type - 1] : "";
}
