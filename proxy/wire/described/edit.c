/* Writes the neutral parts of a statement into the fields that its row names, each in the form that the field has. */
#include "edit.h"

#include "aggregate.h"
#include "inner.h"
#include "names.h"
#include "proxy/protocol/fields_alloc.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/numeral.h"
#include "proxy/wire/schema/rewrite.h"

/* ---- names and numbers ---- */

int tc_described_write_name(const struct tc_described *p, const struct tc_path *path, const struct tc_statement *s,
                            uint16_t node, struct tc_arena *arena)
{
    const struct tc_description *d = p->description;
    struct tc_field_value present, name;
    int rc = tc_path_get(path, s->parts, s->fields, &present);
    if (rc != 0)
        return rc;
    const bool is_nameless =
        d->has_names && node < TC_REPLICAS_MAX && !d->name_texts[node].data && d->name_numbers[node] == UINT64_MAX;
    if (!is_nameless) {
        rc = tc_described_name(p, node, &present, arena, &name);
    } else if (present.bytes.len == 0) { /* a node beyond the list of names gets one that resembles the present one */
        name = (struct tc_field_value){.type = present.type, .uint_value = 255u - node, .int_value = 255 - node};
    } else {
        const size_t len = present.bytes.len;
        uint8_t *bytes = tc_arena_alloc(arena, len);
        if (!bytes)
            return TC_ELIMIT;
        name = (struct tc_field_value){.type = present.type, .bytes = {memcpy(bytes, present.bytes.data, len), len}};
        for (size_t i = len / 2; i < len / 2 + 2 && i < len; i++)
            bytes[i] = bytes[i] == 'f' ? 'e' : 'f';
    }
    return rc != 0 ? rc : tc_path_set(path, s->parts, s->fields, &name, arena);
}

int tc_described_write_number(const struct tc_term *term, const struct tc_statement *s, uint64_t number,
                              struct tc_arena *arena)
{
    struct tc_field_value value;
    char digits[TC_NUMERAL_SIZE];
    if (term->kind != TC_TERM_PATH || tc_path_get(&term->path, s->parts, s->fields, &value) != 0)
        return TC_ENOT_FOUND;
    value.uint_value = number;
    value.int_value = (int64_t)number;
    if (value.type == TC_FIELD_STRING)
        value.bytes = tc_numeral_like(number, false, value.bytes, digits);
    return tc_path_set(&term->path, s->parts, s->fields, &value, arena);
}

/* The head of a frame names the end of a link, not a signer. */
static const struct tc_path *find_signer_path(const struct tc_description *d, const struct tc_saying *says,
                                              const struct tc_statement *s)
{
    if (says->signer.kind != TC_TERM_NONE)
        return says->signer.kind == TC_TERM_PATH ? &says->signer.path : NULL;
    const bool is_named = says->sender.kind == TC_TERM_PATH && says->sender.path.root != TC_PATH_HEAD;
    return is_named && tc_described_is_signed(d, s) ? &says->sender.path : NULL;
}

static int set_signer(struct tc_edit *e, uint32_t index, uint16_t node)
{
    const struct tc_description *d = tc_described_of(e->protocol)->description;
    const struct tc_statement *s = &e->m.statements[index];
    const struct tc_saying *says = tc_saying_of(e->protocol, s);
    const struct tc_path *path = says ? find_signer_path(d, says, s) : NULL;
    struct tc_place place;
    if (!path)
        return tc_edit_refuse(e, "no field of the message names its signer");
    /* Of an embedded statement, only the message that stands in its place is encoded again. */
    if (index > 0 && (!tc_place_find(e->protocol, &e->m, index, &place) ||
                      tc_path_root(path, s->parts, s->fields).base != place.value.message.base))
        return tc_edit_refuse(e, "the name of the signer stands in embedded bytes");
    int rc = tc_described_write_name(tc_described_of(e->protocol), path, s, node, e->arena);
    if (rc == 0 && index == 0 && says->value.kind == TC_TERM_OF_SIGNATURE && s->value.state == TC_VALUE_BYTES)
        rc = tc_names_write(tc_described_of(e->protocol), s, e->arena);
    return rc == TC_ENOT_FOUND ? tc_edit_refuse(e, "the message lacks the field that names its signer") : rc;
}

static int set_epoch(struct tc_edit *e, uint64_t epoch)
{
    const struct tc_saying *says = tc_saying_of(e->protocol, e->m.statements);
    return says ? tc_described_write_number(&says->epoch, e->m.statements, epoch, e->arena) : TC_ENOT_FOUND;
}

/* ---- values ---- */

struct tc_slice tc_described_term_digest(struct tc_described *p, const struct tc_term *term,
                                         const struct tc_statement *s, struct tc_arena *arena,
                                         uint8_t buffer[static TC_DIGEST_MAX])
{
    struct tc_answer answer = {0};
    if (term->kind == TC_TERM_FUNCTION) {
        const struct tc_scope scope = tc_statement_scope(s);
        (void)tc_described_ask(p, term->function, &scope, arena, &answer);
    } else if (term->kind == TC_TERM_PATH &&
               tc_listed_get(&term->path, s->parts, s->fields, arena, &answer.bytes) != 0) {
        (void)tc_path_get_bytes(&term->path, s->parts, s->fields, &answer.bytes);
    }
    return tc_value_digest(answer.bytes, buffer);
}

struct tc_slice tc_described_digest(struct tc_described *p, const struct tc_statement *s, struct tc_arena *arena,
                                    uint8_t buffer[static TC_DIGEST_MAX])
{
    if (s->type == 0 || !s->parts)
        return (struct tc_slice){NULL, 0};
    return tc_described_term_digest(p, &p->description->says[s->type - 1].value, s, arena, buffer);
}

int tc_described_write_digest(const struct tc_path *path, const struct tc_statement *s, const struct tc_value *value,
                              struct tc_slice *digest, struct tc_arena *arena)
{
    struct tc_field_value present, written;
    struct tc_slice old = {NULL, 0};
    uint8_t buffer[TC_DIGEST_MAX];
    int rc = tc_path_get(path, s->parts, s->fields, &present);
    if (rc != 0)
        return rc;
    const bool is_listed = tc_listed_get(path, s->parts, s->fields, arena, &old) == 0;
    const size_t size = is_listed ? old.len : tc_value_digest(present.bytes, buffer).len;
    /* Votes may hold a hash of what was proposed, or its beginning. */
    if (digest->len == 0 ||
        (size >= TC_VALUE_KEPT && size <= TC_VALUE_SIZE && digest->len > size && digest->len >= TC_VALUE_SIZE))
        *digest = (struct tc_slice){value->bytes, size > 0 && size < TC_VALUE_SIZE ? size : TC_VALUE_SIZE};
    if (is_listed)
        return tc_listed_set(path, s->parts, s->fields, *digest, arena);
    rc = tc_value_write(*digest, &present, arena, &written);
    return rc != 0 ? rc : tc_path_set(path, s->parts, s->fields, &written, arena);
}

/* False: the field cannot be absent. */
static bool clear_field(const struct tc_path *path, const struct tc_statement *s)
{
    struct tc_path up = *path;
    struct tc_field_value holder = {.message = tc_path_root(path, s->parts, s->fields)};
    if (up.count == 0 || (--up.count > 0 && tc_path_get(&up, s->parts, s->fields, &holder) != 0))
        return false;
    return tc_fields_clear(holder.message, path->steps[up.count].name) == 0;
}

int tc_described_write_nil(const struct tc_description *d, const struct tc_statement *s, struct tc_arena *arena)
{
    const struct tc_saying *says = &d->says[s->type - 1];
    const struct tc_path *path = &says->value.path;
    struct tc_slice digest = {NULL, 0};
    struct tc_field_value value;
    if (says->value.kind != TC_TERM_PATH || tc_path_get(path, s->parts, s->fields, &value) != 0)
        return s->value.state == TC_VALUE_NIL ? 0 : TC_ENOT_FOUND;
    if (says->null.state == TC_VALUE_BYTES)
        return tc_described_write_digest(path, s, &says->null, &digest, arena);
    if (tc_listed_get(path, s->parts, s->fields, arena, &digest) == 0)
        return tc_listed_set(path, s->parts, s->fields, (struct tc_slice){NULL, 0}, arena);
    if (value.type != TC_FIELD_BYTES && value.type != TC_FIELD_STRING && value.type != TC_FIELD_MESSAGE)
        return TC_ENOT_FOUND;
    value = (struct tc_field_value){.type = value.type, .message.descriptor = value.message.descriptor};
    if (d->codec == &tc_layout_codec && d->has_rounds && clear_field(path, s))
        return 0;
    return tc_path_set(path, s->parts, s->fields, &value, arena);
}

/* In the standard form, `build` ignores a value that follows from the message's content. */
static int confirm_value(struct tc_edit *e)
{
    const struct tc_value before = e->m.statements[0].value;
    const int rc = tc_edit_commit(e);
    if (rc == 0 && memcmp(&before, &e->m.statements[0].value, sizeof before) == 0)
        return tc_edit_refuse(e, "the adapter computes the value from the message's content");
    return rc;
}

static int set_value(struct tc_edit *e, const struct tc_value *value)
{
    const struct tc_statement *s = e->m.statements;
    const struct tc_saying *says = tc_saying_of(e->protocol, s);
    struct tc_slice digest = {NULL, 0};
    if (s->value.state == value->state &&
        (value->state == TC_VALUE_NIL || tc_digest_same(s->value.bytes, value->bytes)))
        return 0;
    if (says && tc_names_are_used(says) && value->state == TC_VALUE_BYTES) {
        e->m.statements[0].value = *value;
        return tc_names_write(tc_described_of(e->protocol), s, e->arena);
    }
    if (!says || says->value.kind != TC_TERM_PATH)
        return TC_ENOT_FOUND;
    const int rc = value->state == TC_VALUE_NIL
                       ? tc_described_write_nil(tc_described_of(e->protocol)->description, s, e->arena)
                       : tc_described_write_digest(&says->value.path, s, value, &digest, e->arena);
    if (rc == 0 && tc_described_of(e->protocol)->description->is_standard)
        return confirm_value(e);
    return rc == TC_EUNSUPPORTED ? TC_ENOT_FOUND : rc;
}

/* ---- signatures ---- */

static const struct tc_signing *find_signing(const struct tc_edit *e)
{
    const struct tc_statement *s = e->m.statements;
    const bool is_signed = tc_described_is_signed(tc_described_of(e->protocol)->description, s) && s->signature.len > 0;
    return is_signed ? &tc_saying_of(e->protocol, s)->signing : NULL;
}

static int spoil(struct tc_edit *e)
{
    const struct tc_statement *s = e->m.statements;
    const struct tc_signing *signing = find_signing(e);
    struct tc_slice signature = s->signature;
    if (!signing)
        return tc_edit_refuse(e, "the message has no signature");
    const int rc = signing->in_text ? tc_text_decode(signature, signing->in_hex, e->arena, &signature) : 0;
    if (rc != 0 || signature.len == 0)
        return rc != 0 ? rc : TC_EMALFORMED;
    signature = tc_edit_spoiled(e, signature);
    return signature.data ? tc_signature_set(signing, s->parts, s->fields, signature, e->arena) : TC_ELIMIT;
}

static int sign_as_stranger(struct tc_edit *e)
{
    const struct tc_signing *signing = find_signing(e);
    const struct tc_statement *s = e->m.statements;
    if (!signing)
        return tc_edit_refuse(e, "the message has no signature");
    if (signing->by_adapter ? !signing->has_stranger : signing->form.scheme == TC_SIGNATURE_RSA)
        return tc_edit_refuse(e, "turncoat has no stranger's key for RSA or an adapter");
    /* Under a member's name only the outer signature is wrong. Any other message becomes wholly the stranger's. */
    const bool names_member =
        tc_saying_of(e->protocol, s)->signer.kind != TC_TERM_OF_SIGNATURE && s->signer < e->env->cluster->n;
    return names_member ? tc_described_sign_outer(e, TC_NODE_NONE) : tc_inner_sign_around(e, NULL, TC_NODE_NONE);
}

/* ---- blocks ---- */

static bool is_same_path(const struct tc_path *a, const struct tc_path *b)
{
    bool is_same = a->root == b->root && a->layer == b->layer && a->count == b->count;
    for (uint8_t i = 0; is_same && i < a->count; i++)
        is_same = strcmp(a->steps[i].name, b->steps[i].name) == 0 && a->steps[i].element == b->steps[i].element;
    return is_same;
}

/* A parent that a function reads is taken to follow from the certificate. The sequence number is the block's height,
 * unless it is the view. */
static int extend(struct tc_edit *e, struct tc_edit_source certificate)
{
    const struct tc_statement *s = e->m.statements;
    const struct tc_saying *says = tc_saying_of(e->protocol, s);
    uint8_t buffer[TC_DIGEST_MAX];
    int rc = 0;
    if (!says || says->parent.kind == TC_TERM_NONE)
        return tc_edit_refuse(e, "the protocol's file names no `parent` of its proposals");
    if (!certificate.m)
        return tc_edit_refuse(e, "a protocol's file does not describe the first block");
    const struct tc_statement *certified = &certificate.m->statements[certificate.index];
    if (says->parent.kind == TC_TERM_PATH) {
        struct tc_described *p = tc_described_of(e->protocol);
        struct tc_slice digest =
            p->names ? tc_names_find_digest(p, &certified->value) : tc_described_digest(p, certified, e->arena, buffer);
        rc = tc_described_write_digest(&says->parent.path, s, &certified->value, &digest, e->arena);
    }
    if (rc != 0 || says->sequence.kind != TC_TERM_PATH ||
        (says->view.kind == TC_TERM_PATH && is_same_path(&says->view.path, &says->sequence.path)))
        return rc;
    return certified->has_sequence ? tc_described_write_number(&says->sequence, s, certified->sequence + 1, e->arena)
                                   : tc_edit_refuse(e, "the height of the certified block is not known");
}

/* A function computes the value by itself. For a field only `second` knows how, and it changes the block once more. */
static int renew(struct tc_edit *e)
{
    const struct tc_saying *says = tc_saying_of(e->protocol, e->m.statements);
    struct tc_error err = {0};
    struct tc_message made;
    if (!says || says->value.kind != TC_TERM_PATH)
        return 0;
    const struct tc_description *d = tc_described_of(e->protocol)->description;
    if (d->is_standard) /* `build` computes a value that is empty */
        return tc_described_write_nil(d, e->m.statements, e->arena);
    const int rc = tc_described_perturb(e->protocol, e->env, &e->m, e->m.key, false, e->arena, &made, &err);
    return rc == TC_EUNSUPPORTED ? 0 : rc != 0 ? rc : tc_edit_open(e, made.frame);
}

/* ---- embedded statements ---- */

static void locate(const struct tc_message *m, uint32_t index, struct tc_origin_of *out)
{
    const struct tc_statement *s = &m->statements[index];
    const struct tc_parts *parts = s->parts;
    if (parts == m->statements[s->parent].parts)
        return;
    out->bytes = parts->payload;
    for (uint32_t i = parts->layer_count; i-- > 0;)
        out->base = parts->layers[i].fields.base ? parts->layers[i].fields.base : out->base;
}

/* A vote may stand in a member of its own message, and bare in a certificate. Returns the part of the message that has
 * the form of `like`, by the path to a field of its row. */
static struct tc_fields unwrap_like(const struct tc_saying *says, struct tc_fields message, struct tc_fields like)
{
    const struct tc_term *term = says->view.kind == TC_TERM_PATH ? &says->view : &says->value;
    struct tc_field_value part = {.type = TC_FIELD_MESSAGE, .message = message};
    if (term->kind != TC_TERM_PATH || term->path.root != TC_PATH_MESSAGE || !like.base)
        return message;
    for (const struct tc_path_step *step = term->path.steps; step < term->path.steps + term->path.count; step++) {
        if (tc_fields_find(like, step->name))
            return part.message;
        if (tc_fields_get(part.message, step->name, step->element, &part) != 0 || part.type != TC_FIELD_MESSAGE)
            break;
    }
    return message;
}

static int convert(struct tc_edit *e, struct tc_edit_source source, const struct tc_field_value *present,
                   struct tc_field_value *value)
{
    const struct tc_description *d = tc_described_of(e->protocol)->description;
    const struct tc_parts *parts = source.m->parts;
    struct tc_slice bytes;
    if (source.index == 0 && present->type == TC_FIELD_BYTES) {
        *value = (struct tc_field_value){.type = TC_FIELD_BYTES, .bytes = parts->payload};
        return 0;
    }
    for (uint32_t i = source.index == 0 ? parts->layer_count : 0; i-- > 0;) {
        value->message = parts->layers[i].fields;
        if (value->message.descriptor == present->message.descriptor)
            return 0;
    }
    if (!d->codec->describes_itself || value->type != TC_FIELD_MESSAGE || present->type != TC_FIELD_MESSAGE)
        return TC_ENOT_FOUND;
    const struct tc_saying *says = tc_saying_of(e->protocol, &source.m->statements[source.index]);
    if (says)
        value->message = unwrap_like(says, value->message, present->message);
    const int rc = d->codec->encode(d->schema, value->message, (struct tc_slice){NULL, 0}, e->arena, &bytes);
    return rc != 0 ? rc
                   : d->codec->decode(d->schema, present->message.descriptor, bytes, e->arena, &value->message, NULL);
}

#define SHAPES_MAX 256 /* that are searched */

/* What the messages of some rows can carry. */
struct search {
    struct tc_described *p;
    uint32_t kinds; /* bit set of enum tc_kind */
    bool is_searched[TC_SAYS_MAX + 1];
    const struct tc_shape *shapes[SHAPES_MAX];
    size_t shape_count;
};

static void search_row(struct search *s, uint32_t row);

static void add_row(struct search *s, uint32_t row)
{
    s->kinds |= 1u << s->p->description->rows[row].kind;
    search_row(s, row);
}

static void search_shape(struct search *s, const struct tc_shape *shape)
{
    for (size_t i = 0; i < s->shape_count; i++)
        if (s->shapes[i] == shape)
            return;
    if (!shape || s->shape_count == SHAPES_MAX)
        return;
    s->shapes[s->shape_count++] = shape;
    for (uint32_t i = 0; i < shape->inner_count; i++) {
        if (shape->inner[i].shape->row > 0)
            add_row(s, shape->inner[i].shape->row);
        search_shape(s, shape->inner[i].shape);
    }
}

static const void *find_row_type(const struct tc_description *d, const struct tc_saying *says)
{
    if (says->type || says->body)
        return says->type ? says->type : says->body;
    if (says->call && d->method_type)
        return d->method_type(d->schema, tc_slice_of(says->call), false);
    return d->layer_count > 0 && !says->is_inline ? d->layers[d->layer_count - 1].type : NULL;
}

static void search_row(struct search *s, uint32_t row)
{
    const struct tc_description *d = s->p->description;
    const struct tc_saying *says = &d->says[row - 1];
    const void *type = find_row_type(d, says);
    if (s->is_searched[row])
        return;
    s->is_searched[row] = true;
    if (d->rows[row].has_signers)
        s->kinds |= 1u << tc_kind_counted(d->rows[row].kind);
    if (type && s->p->has_typed_rows)
        search_shape(s, tc_shape_find(s->p, type));
    for (const struct tc_carried *carried = says->carried; carried; carried = carried->next) {
        if (carried->row > 0)
            add_row(s, carried->row);
        else /* any message can stand there, but a certificate is expected only where a row names it */
            s->kinds |= ~(1u << TC_KIND_CERTIFICATE);
    }
}

static bool carries(const struct tc_protocol *self, enum tc_kind outer, enum tc_kind inner)
{
    struct search s = {.p = tc_described_of(self)};
    for (uint32_t row = 1; row < self->row_count; row++)
        if (self->rows[row].kind == outer)
            search_row(&s, row);
    return s.kinds >> inner & 1u;
}

/* ---- senders, and messages in bytes ---- */

static uint16_t find_sender(const struct tc_protocol *self, const struct tc_message *m)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_statement *s = m->statements;
    struct tc_parts parts = *(const struct tc_parts *)s->parts; /* a failure is noted in the scratch arena */
    struct tc_item_source from = {.p = p, .parts = &parts, .arena = &p->scratch, .message = s->fields, .row = s->type};
    const struct tc_term *sender = &p->description->sender;
    struct tc_field_value name;
    if (s->type == 0)
        return sender->kind == TC_TERM_PATH && tc_path_get(&sender->path, &parts, s->fields, &name) == 0
                   ? tc_described_node(p, &name)
                   : TC_NODE_NONE;
    tc_arena_reset(&p->scratch);
    const uint16_t node = tc_item_node(&from, TC_ITEM_SENDER);
    return node != TC_NODE_NONE || tc_saying_of(self, s)->signing.given ? node : tc_item_node(&from, TC_ITEM_SIGNER);
}

static const void *get_type(const struct tc_protocol *self, size_t index)
{
    const struct tc_description *d = tc_described_of(self)->description;
    return d->codec && d->codec->type_at ? d->codec->type_at(d->schema, index) : NULL;
}

/* Whether it begins as an object of JSON does in base64. */
static bool is_base64_object(const struct tc_description *d, struct tc_slice bytes)
{
    return d->codec->describes_itself && bytes.len > 4 && memcmp(bytes.data, "ey", 2) == 0;
}

/* Whether it begins as an object of JSON or a small map of MessagePack does. */
static bool is_object(struct tc_slice bytes)
{
    return bytes.len > 2 && (bytes.data[0] == '{' || (bytes.data[0] > 0x80 && bytes.data[0] <= 0x8f));
}

static int unpack(const struct tc_protocol *self, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                  struct tc_fields *out)
{
    const struct tc_description *d = tc_described_of(self)->description;
    if (!d->codec || (is_base64_object(d, bytes) && tc_text_decode(bytes, false, arena, &bytes) != 0))
        return TC_EMALFORMED;
    if (!type && !(d->codec->describes_itself && is_object(bytes)))
        return TC_EMALFORMED;
    return d->codec->decode(d->schema, type, bytes, arena, out, NULL);
}

static int pack(const struct tc_protocol *self, struct tc_fields fields, struct tc_slice original,
                struct tc_arena *arena, struct tc_slice *bytes)
{
    const struct tc_description *d = tc_described_of(self)->description;
    const bool is_text = d->codec && is_base64_object(d, original);
    const struct tc_slice none = {0}, source = is_text ? none : original;
    const int rc = d->codec ? d->codec->encode(d->schema, fields, source, arena, bytes) : TC_EUSAGE;
    return rc == 0 && is_text ? tc_text_encode_like(*bytes, false, original, arena, bytes) : rc;
}

const struct tc_editor tc_described_editor = {
    .carries = carries,
    .set_signer = set_signer,
    .set_value = set_value,
    .set_epoch = set_epoch,
    .spoil = spoil,
    .sign_as_stranger = sign_as_stranger,
    .set_signers = tc_described_set_signers,
    .list_signers = tc_aggregate_list_signers,
    .locate = locate,
    .convert = convert,
    .extend = extend,
    .renew = renew,
    .sign_embedded = tc_described_sign_embedded,
    .get_inner = tc_inner_get,
    .set_inner = tc_inner_set,
    .verify_inner = tc_inner_check,
    .make_inner = tc_inner_make,
    .sign_around = tc_inner_sign_around,
    .sender = find_sender,
    .type_at = get_type,
    .unpack = unpack,
    .pack = pack,
    .omit = tc_rewrite_omit,
};
