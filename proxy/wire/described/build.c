/* Messages and certificates that are made from nothing. Only protobuf has a message without any field set. */
#include "edit.h"
#include "named.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/base.h"
#include "proxy/wire/schema/proto.h"

#define HEAD_MAX 1024 /* bytes */

static int make_empty(const struct tc_description *d, const void *type, struct tc_arena *arena, struct tc_fields *out)
{
    return type ? d->codec->decode(d->schema, type, (struct tc_slice){NULL, 0}, arena, out, NULL) : TC_EUNSUPPORTED;
}

/* The field of `outer` that holds one message of this type, or NULL. */
static const ProtobufCFieldDescriptor *find_holder(const ProtobufCMessageDescriptor *outer, const void *type)
{
    for (unsigned i = 0; outer && i < outer->n_fields; i++)
        if (outer->fields[i].descriptor == type && outer->fields[i].label != PROTOBUF_C_LABEL_REPEATED)
            return &outer->fields[i];
    return NULL;
}

/* Writes a key of `says` or `message` into the field that it is a value of. */
static int write_key(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                     const char *key, uint64_t number, struct tc_arena *arena)
{
    struct tc_field_value value;
    if (tc_path_get(path, parts, message, &value) != 0)
        return TC_EUNSUPPORTED;
    value = (struct tc_field_value){.type = value.type,
                                    .uint_value = number,
                                    .int_value = (int64_t)number,
                                    .bytes = {(const uint8_t *)key, strlen(key)}};
    return tc_path_set(path, parts, message, &value, arena);
}

/* ---- messages ---- */

bool tc_described_can_build(const struct tc_description *d)
{
    const struct tc_frame_shape *frame = &d->frame;
    return d->codec == &tc_proto_codec &&
           (frame->kind == TC_FRAME_LENGTH || frame->kind == TC_FRAME_VARINT || frame->kind == TC_FRAME_PIECE) &&
           frame->before == 0 && frame->trailer == 0 && frame->open == 0 && d->plain == TC_PLAIN_PAYLOAD &&
           !d->prefix_type && d->call_method.kind == TC_TERM_NONE && d->type.kind != TC_TERM_FUNCTION;
}

/* Makes the head, and finds the type of the first layer. */
static int make_head(const struct tc_description *d, const struct tc_saying *says, struct tc_arena *arena,
                     struct tc_parts *parts, const void **type)
{
    static const uint8_t zeros[HEAD_MAX];
    size_t used;
    *type = d->layers[0].type;
    if (d->head_codec && d->head_codec->decode(d->head_schema, d->head_type, (struct tc_slice){zeros, sizeof zeros},
                                               arena, &parts->head, &used) != 0)
        return TC_EUNSUPPORTED;
    const struct tc_typed_message *chosen = NULL;
    for (const struct tc_typed_message *m = d->messages; says->type && m < d->messages + d->message_count; m++)
        if (m->type == says->type || (!chosen && find_holder(m->type, says->type)))
            chosen = m;
    if (!chosen)
        return 0;
    *type = chosen->type;
    return write_key(&d->message_by.path, parts, parts->head, chosen->key, chosen->number, arena);
}

/* Finds the name under which the link carries the row's messages, and their type. A pattern is no name. */
static int choose_name(const struct tc_description *d, const struct tc_saying *says, struct tc_parts *parts,
                       const void **type)
{
    const char *name = says->is_named ? says->key : NULL;
    for (uint32_t i = 0; !name && i < d->named_count; i++) {
        const void *its = d->named[i].type ? d->named[i].type : d->layers[0].type;
        const bool holds_row = says->type && (its == says->type || find_holder(its, says->type));
        if ((holds_row || its == d->layers[0].type) && !strchr(d->named[i].key, '*'))
            name = d->named[i].key;
    }
    if (!name || strchr(name, '*') || says->is_undecoded)
        return TC_EUNSUPPORTED;
    parts->call.path = tc_slice_of(name);
    parts->named = tc_named_find_type(d, parts->call.path);
    *type = parts->named && parts->named->type ? parts->named->type : d->layers[0].type;
    return 0;
}

/* *message is the one that the row reads. */
static int make_parts(const struct tc_description *d, const struct tc_saying *says, struct tc_arena *arena,
                      struct tc_parts *parts, struct tc_fields *message)
{
    const void *first;
    int rc = d->frame.kind == TC_FRAME_PIECE ? choose_name(d, says, parts, &first)
                                             : make_head(d, says, arena, parts, &first);
    for (uint32_t i = 0; rc == 0 && i < d->layer_count; i++) {
        rc = make_empty(d, i == 0 ? first : d->layers[i].type, arena, message);
        parts->layers[parts->layer_count++].fields = *message;
    }
    if (rc == 0 && !says->type && !says->is_named)
        rc = write_key(&d->type.path, parts, *message, says->key, says->number, arena);
    if (rc == 0 && says->body) {
        rc = make_empty(d, says->body, arena, message);
        parts->layers[parts->layer_count++].fields = *message;
    }
    if (rc != 0 || !says->type || says->type == message->descriptor)
        return rc;
    const ProtobufCFieldDescriptor *holder = find_holder(message->descriptor, says->type);
    return holder ? tc_fields_open(*message, holder->name, arena, message) : TC_EUNSUPPORTED;
}

int tc_described_build(const struct tc_protocol *self, const char *type, struct tc_arena *arena, struct tc_message *out)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_description *d = p->description;
    struct tc_parts parts = {.is_forged = true};
    struct tc_fields message = {0};
    struct tc_slice frame;
    uint32_t row = 1;
    while (row <= d->says_count && (d->says[row - 1].is_inline || strcmp(d->rows[row].name, type) != 0))
        row++;
    if (row > d->says_count)
        return TC_ENOT_FOUND;
    const struct tc_saying *says = &d->says[row - 1];
    int rc = tc_described_can_build(d) ? make_parts(d, says, arena, &parts, &message) : TC_EUNSUPPORTED;
    if (rc == 0 && says->phase.kind == TC_TERM_PATH)
        rc = tc_described_set_phase(says, &parts, message, arena);
    if (rc == 0)
        rc = tc_parts_write(p, &parts, arena, &frame);
    if (rc == 0)
        rc = tc_envelope_decode_new(self, frame, NULL, arena, out);
    return rc == 0 && out->statements[0].type != row ? TC_EUNSUPPORTED : rc;
}

/* ---- certificates ---- */

/* Stores a value at the end of a path, and makes the messages on the way. `element` is that of its list, which grows
 * by empty elements up to it. The value takes the type of the field. */
static int write_at(const struct tc_description *d, const struct tc_path *path, struct tc_fields at, uint32_t element,
                    struct tc_field_value value, struct tc_arena *arena)
{
    int rc = path->root == TC_PATH_MESSAGE && path->count > 0 ? 0 : TC_EUNSUPPORTED;
    for (uint8_t i = 0; rc == 0 && i < path->count; i++) {
        const ProtobufCFieldDescriptor *field = path->steps[i].field;
        const bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
        const uint32_t index = path->steps[i].element == TC_PATH_EVERY ? element : path->steps[i].element;
        struct tc_field_value next = {.type = tc_fields_type_of(field)};
        for (size_t k = tc_fields_length(at, field->name); rc == 0 && is_list && k <= index; k++) {
            rc = next.type == TC_FIELD_MESSAGE ? make_empty(d, field->descriptor, arena, &next.message) : 0;
            rc = rc != 0 ? rc : tc_fields_set(at, field->name, k, &next, arena);
        }
        value.type = next.type;
        if (rc == 0 && i + 1 == path->count)
            return next.type == TC_FIELD_MESSAGE ? TC_EUNSUPPORTED
                                                 : tc_fields_set(at, field->name, index, &value, arena);
        if (rc == 0)
            rc = is_list ? tc_fields_get(at, field->name, index, &next)
                         : tc_fields_open(at, field->name, arena, &next.message);
        at = next.message;
    }
    return rc;
}

static bool is_writable(const struct tc_term *term)
{
    return term->kind != TC_TERM_FUNCTION && (term->kind != TC_TERM_PATH || term->path.root == TC_PATH_MESSAGE);
}

/* The row of certificates of this phase that consist of their fields alone, or NULL. */
static const struct tc_saying *find_certificate(const struct tc_description *d, enum tc_phase phase)
{
    for (uint32_t row = 1; d->codec == &tc_proto_codec && row <= d->says_count; row++) {
        const struct tc_saying *says = &d->says[row - 1];
        if (d->rows[row].kind == TC_KIND_CERTIFICATE && d->rows[row].phase == phase && d->rows[row].descriptor &&
            d->rows[row].has_signers && says->signers.root == TC_PATH_MESSAGE &&
            (!says->signing.given || says->signing.into.root == TC_PATH_MESSAGE) && says->value.kind == TC_TERM_PATH &&
            is_writable(&says->value) && is_writable(&says->view) && is_writable(&says->sequence) &&
            is_writable(&says->epoch) && says->phase.kind != TC_TERM_FUNCTION && says->signing.into_s.count == 0 &&
            !says->signing.numbers && (!says->signing.given || says->signing.into.is_list))
            return says;
    }
    return NULL;
}

/* View, sequence, epoch, value and phase are those of the vote. */
static int write_place(struct tc_described *p, const struct tc_saying *says, const struct tc_statement *vote,
                       const struct tc_statement *made, struct tc_arena *arena)
{
    const struct tc_term *const terms[] = {&says->view, &says->sequence, &says->epoch};
    const uint64_t numbers[] = {vote->view, vote->sequence, vote->epoch};
    uint8_t buffer[TC_DIGEST_MAX];
    const struct tc_field_value digest = {.bytes = tc_described_digest(p, vote, arena, buffer)};
    int rc = write_at(p->description, &says->value.path, made->fields, 0, digest, arena);
    for (size_t i = 0; rc == 0 && i < sizeof numbers / sizeof *numbers; i++) {
        const struct tc_field_value number = {.uint_value = numbers[i], .int_value = (int64_t)numbers[i]};
        if (terms[i]->kind == TC_TERM_PATH)
            rc = write_at(p->description, &terms[i]->path, made->fields, 0, number, arena);
    }
    return rc == 0 && says->phase.kind == TC_TERM_PATH ? tc_described_set_phase(says, made->parts, made->fields, arena)
                                                       : rc;
}

/* The index-th vote. With a bitmap, signatures stand in the order of their signers. */
static int write_entry(const struct tc_described *p, const struct tc_saying *says, const struct tc_statement *vote,
                       uint32_t index, const struct tc_nodeset *all, struct tc_fields fields, struct tc_arena *arena)
{
    const struct tc_description *d = p->description;
    const struct tc_path *names = says->signers.count > 0 ? &says->signers : &says->signing.into;
    const ProtobufCFieldDescriptor *field = names->steps[names->count - 1].field;
    const bool has_bits = says->bitmap.order != TC_BITS_NONE;
    const struct tc_field_value signature = {.bytes = vote->signature};
    struct tc_field_value name;
    int rc = 0;
    if (has_bits ? says->signing.into.by_place : names->by_place) {
        index = vote->signer;
    } else if (has_bits) {
        index = 0;
        for (uint16_t node = 0; node < vote->signer; node++)
            index += tc_nodeset_has(all, node);
    } else if (!says->recovers_signers) {
        rc = tc_described_name(p, vote->signer, &(struct tc_field_value){.type = tc_fields_type_of(field)}, arena,
                               &name);
        rc = rc != 0 ? rc : write_at(d, names, fields, index, name, arena);
    }
    if (rc != 0 || (!says->signing.given && !names->by_place))
        return rc;
    return write_at(d, says->signing.given ? &says->signing.into : names, fields, index, signature, arena);
}

int tc_described_certificate(const struct tc_protocol *self, const struct tc_message *const *votes, size_t count,
                             struct tc_arena *arena, struct tc_slice *out)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_description *d = p->description;
    const struct tc_parts parts = {0};
    struct tc_statement made = {.parts = &parts};
    struct tc_nodeset all = {0};
    for (size_t i = 0; i < count; i++) {
        const struct tc_statement *s = votes[i]->statement_count > 0 ? votes[i]->statements : NULL;
        if (!s || s->kind != TC_KIND_VOTE || s->signer >= TC_REPLICAS_MAX)
            return TC_EUNSUPPORTED;
        tc_nodeset_add(&all, s->signer);
    }
    const struct tc_saying *says = count > 0 ? find_certificate(d, votes[0]->statements[0].phase) : NULL;
    int rc = says ? make_empty(d, d->rows[says - d->says + 1].descriptor, arena, &made.fields) : TC_EUNSUPPORTED;
    if (rc == 0)
        rc = write_place(p, says, votes[0]->statements, &made, arena);
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = write_entry(p, says, votes[i]->statements, (uint32_t)i, &all, made.fields, arena);
    if (rc == 0 && says->bitmap.order != TC_BITS_NONE)
        rc = tc_bitmap_write(says, &parts, made.fields, &all, arena);
    if (rc == 0)
        rc = d->codec->encode(d->schema, made.fields, (struct tc_slice){NULL, 0}, arena, out);
    return rc == 0 || rc == TC_ELIMIT ? rc : TC_EUNSUPPORTED;
}
