/* Statements that a row finds inside its message by `carries`: in messages, in envelopes, and in bytes.
 *
 * A signed vote counts for its signer wherever it occurs. An unsigned vote inside another message fills a
 * certificate, but accuses no replica. The signers of a certificate or new view are those of the votes or view
 * changes in it. A carried certificate in JSON or MessagePack is ignored if it has no signers and its view, sequence
 * number or value is null, as before the first block. Statements nest at most 12 deep, and a message has at most
 * 32,768.
 *
 * m:alter also changes fields inside bytes, if these hold protobuf of a type in the schema, a JSON object (also in
 * base64) or a MessagePack map. A statement that `carries` finds in bytes then keeps its old signature. So does a
 * message without an entry in `says`. */
#include "decode.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#define DEPTH_MAX 12 /* of statements in statements; PBFT's new view has 4 */

struct visit {
    struct tc_builder *b;
    const struct tc_carried *carried;
    uint32_t carrier;
    int rc;
};

/* The type of a row's messages; NULL where the encoding describes itself. */
static const void *find_type(const struct tc_description *d, const struct tc_saying *says)
{
    return says->type ? says->type : says->body ? says->body : d->layers[d->layer_count - 1].type;
}

/* JSON has bytes as base64. */
static struct tc_slice unwrap_text(const struct tc_builder *b, const struct tc_field_value *value)
{
    struct tc_slice bytes;
    const bool is_text = value->type == TC_FIELD_STRING && b->p->description->codec->describes_itself;
    return is_text && tc_text_decode(value->bytes, false, b->list.arena, &bytes) == 0 ? bytes : value->bytes;
}

static int add_envelope(struct tc_builder *b, const struct tc_field_value *value, uint32_t carrier)
{
    struct tc_parts *parts = tc_arena_alloc(b->list.arena, sizeof *parts);
    const int rc = parts ? tc_parts_read_inner(b->p, b->parts, value, b->list.arena, parts) : TC_ELIMIT;
    if (rc != 0)
        return rc;
    b->parts = parts;
    b->first = b->list.count;
    b->body = (struct tc_slice){NULL, 0};
    return tc_builder_add_parts(b, carrier);
}

/* TC_EMALFORMED: it is no such message. */
static int add_value(struct tc_builder *b, uint32_t row, struct tc_field_value value, uint32_t carrier)
{
    const struct tc_description *d = b->p->description;
    const bool is_message = value.type == TC_FIELD_MESSAGE;
    if (!is_message && value.type != TC_FIELD_BYTES && value.type != TC_FIELD_STRING)
        return TC_EMALFORMED;
    value.bytes = unwrap_text(b, &value);
    if (row == 0)
        return add_envelope(b, &value, carrier);
    if (!is_message) {
        const void *type = find_type(d, &d->says[row - 1]);
        const int rc = d->codec->decode(d->schema, type, value.bytes, b->list.arena, &value.message, NULL);
        if (rc != 0)
            return rc;
        b->body = value.bytes;
        b->decoded = value.message.base;
    }
    b->carried = b->list.count;
    return tc_builder_add_message(b, row, value.message, carrier);
}

bool tc_builder_is_vacant(const struct tc_field_value *value)
{
    if (value->type == TC_FIELD_STRING && tc_slices_equal(value->bytes, (struct tc_slice){(const uint8_t *)"null", 4}))
        return true;
    if (value->type == TC_FIELD_BYTES || value->type == TC_FIELD_STRING)
        return value->bytes.len == 0;
    return value->type == TC_FIELD_MESSAGE && !value->message.base;
}

/* Whether a member on the path is null. A misspelt one is not. */
static bool is_null(const struct tc_builder *b, const struct tc_term *term, struct tc_fields message)
{
    struct tc_field_value value = {.message = tc_path_root(&term->path, b->parts, message)};
    for (uint8_t i = 0; i < term->path.count; i++) {
        const struct tc_path_step *step = &term->path.steps[i];
        if (tc_fields_length(value.message, step->name) == 0)
            return tc_fields_find(value.message, step->name) && !tc_fields_repeated(value.message, step->name);
        (void)tc_fields_get(value.message, step->name, step->element, &value);
    }
    return false;
}

static void note_member(void *has_members, uint32_t element, const struct tc_field_value *value)
{
    *(bool *)has_members |= !tc_builder_is_vacant(value);
}

/* Where there is no certificate yet, programs send one without members, with a null view, sequence or value. */
static bool is_null_certificate(const struct tc_builder *b, uint32_t row, struct tc_fields message)
{
    const struct tc_description *d = b->p->description;
    bool has_members = false;
    if (!d->codec->describes_itself || d->rows[row].kind != TC_KIND_CERTIFICATE || !message.base)
        return false;
    const struct tc_saying *says = &d->says[row - 1];
    const struct tc_path *signers = says->signers.count > 0 ? &says->signers : &says->signing.into;
    if (!is_null(b, &says->view, message) && !is_null(b, &says->sequence, message) &&
        !is_null(b, &says->value, message))
        return false;
    if (signers->count > 0)
        tc_path_each(signers, b->parts, message, note_member, &has_members);
    for (const struct tc_carried *carried = says->carried; carried; carried = carried->next)
        tc_path_each(&carried->path, b->parts, message, note_member, &has_members);
    return !has_members;
}

/* What does not decode is a statement of the kind other: the rest of the message still counts. */
static void visit_value(void *self, uint32_t element, const struct tc_field_value *value)
{
    struct visit *v = self;
    if (v->rc != 0 || tc_builder_is_vacant(value) || is_null_certificate(v->b, v->carried->row, value->message))
        return;
    struct tc_builder inner = *v->b;
    inner.depth++;
    v->rc = inner.depth > DEPTH_MAX ? TC_ELIMIT : add_value(&inner, v->carried->row, *value, v->carrier);
    v->b->list = inner.list;
    if (inner.parts->failure)
        v->b->parts->failure = inner.parts->failure;
    struct tc_reading *reading = &inner.p->audits[inner.list.items[v->carrier].type].items[TC_ITEM_CARRIES];
    reading->read += inner.counts && v->rc == 0;
    if (v->rc == 0 || v->rc == TC_ELIMIT)
        return;
    reading->unknown += inner.counts;
    v->rc = tc_builder_add_other(v->b, (struct tc_fields){0}, v->carrier);
}

/* What the row of a certificate does not name is that of its first member; so is the view of a new view. */
static void take_place(const struct tc_builder *b, struct tc_statement *s, const struct tc_statement *member)
{
    const struct tc_saying *says = &b->p->description->says[s->type - 1];
    if (says->view.kind == TC_TERM_NONE) {
        s->has_view = member->has_view;
        s->view = member->view;
    }
    if (says->epoch.kind == TC_TERM_NONE) {
        s->has_epoch = member->has_epoch;
        s->epoch = member->epoch;
    }
    if (s->kind != TC_KIND_CERTIFICATE)
        return;
    if (says->sequence.kind == TC_TERM_NONE) {
        s->has_sequence = member->has_sequence;
        s->sequence = member->sequence;
    }
    if (says->value.kind == TC_TERM_NONE)
        s->value = member->value;
    if (member->slot != 0 && (s->slot != 0 || says->value.kind == TC_TERM_NONE))
        tc_builder_set_slot(b, s);
}

/* The signers of a certificate or new view are those that its members name. A proposal is its signer's vote. */
static void collect_members(const struct tc_builder *b, uint32_t index, uint32_t from)
{
    struct tc_statement *s = &b->list.items[index];
    bool is_first = true;
    for (uint32_t i = from; i < b->list.count; i++) {
        const struct tc_statement *member = &b->list.items[i];
        const bool is_proposal = s->kind == TC_KIND_CERTIFICATE && member->kind == TC_KIND_PROPOSE;
        if (member->parent != index || (member->kind != tc_kind_counted(s->kind) && !is_proposal))
            continue;
        if (is_first)
            take_place(b, s, member);
        is_first = false;
        if (member->signer != TC_NODE_NONE)
            tc_nodeset_add(&s->signers, member->signer);
    }
}

int tc_builder_add_carried(struct tc_builder *b, uint32_t index)
{
    const struct tc_statement s = b->list.items[index];
    const uint32_t from = b->list.count;
    struct visit v = {b, b->p->description->says[s.type - 1].carried, index, 0};
    for (; v.carried && v.rc == 0; v.carried = v.carried->next)
        tc_path_each(&v.carried->path, b->parts, s.fields, visit_value, &v);
    if (v.rc == 0 && tc_kind_counted(s.kind) != s.kind)
        collect_members(b, index, from);
    return v.rc;
}
