/* From the parts of a frame to statements: a message says what its row in the description says, and so does every
 * message inside it that has a row. */
#include "decode.h"
#include "names.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"
#include "proxy/protocol/fields.h"
#include "signers.h"

#include <string.h>

/* ---- statements ---- */

static struct tc_item_source make_source(const struct tc_builder *b, uint32_t row, struct tc_fields message)
{
    return (struct tc_item_source){
        .p = b->p, .parts = b->parts, .arena = b->list.arena, .message = message, .row = row, .counts = b->counts};
}

static bool has_proposals_with_views(const struct tc_description *d)
{
    for (uint32_t i = 0; i < d->says_count; i++)
        if (d->rows[i + 1].kind == TC_KIND_PROPOSE && d->says[i].view.kind != TC_TERM_NONE)
            return true;
    return false;
}

static bool is_placed_by_value(const struct tc_saying *says)
{
    return says->view.kind == TC_TERM_OF_VALUE || says->sequence.kind == TC_TERM_OF_VALUE ||
           says->epoch.kind == TC_TERM_OF_VALUE;
}

/* View and sequence, where they may be those of the proposal that the statement names. A value without a proposal has
 * the sequence of its view's proposal, so that a vote for it is found to contradict one for that. Its view is unknown,
 * and not 0. */
static void set_place(struct tc_item_source *from, const struct tc_saying *says, struct tc_statement *s)
{
    const struct tc_seen *seen = from->p->seen;
    const bool asks = is_placed_by_value(says) && s->value.state == TC_VALUE_BYTES;
    const struct tc_seen_proposal *proposal =
        asks ? tc_seen_find(seen, (struct tc_slice){s->value.bytes, TC_VALUE_SIZE}) : NULL;
    if (says->view.kind == TC_TERM_OF_VALUE && proposal) {
        s->has_view = proposal->has_view;
        s->view = proposal->view;
    } else {
        s->has_view = tc_item_number(from, TC_ITEM_VIEW, &s->view);
        from->is_unknown |= says->view.kind == TC_TERM_OF_VALUE && has_proposals_with_views(from->p->description);
    }
    if (says->epoch.kind == TC_TERM_OF_VALUE && proposal) {
        s->has_epoch = proposal->has_epoch;
        s->epoch = proposal->epoch;
    } else if (says->epoch.kind != TC_TERM_NONE) {
        s->has_epoch = tc_item_number(from, TC_ITEM_EPOCH, &s->epoch);
    }
    if (!proposal && s->has_view && asks && tc_seen_once_a_view(seen))
        proposal = tc_seen_in_view(seen, s->view);
    if (says->sequence.kind == TC_TERM_OF_VALUE && proposal) {
        s->has_sequence = proposal->has_sequence;
        s->sequence = proposal->sequence;
        from->is_unknown |= proposal->is_unplaced;
    } else {
        s->has_sequence = tc_item_number(from, TC_ITEM_SEQUENCE, &s->sequence);
    }
}

/* What the row takes from the statement that carries this one. */
static void inherit(const struct tc_saying *says, const struct tc_statement *carrier, struct tc_statement *s)
{
    if (says->view.kind == TC_TERM_OF_CARRIER) {
        s->has_view = carrier->has_view;
        s->view = carrier->view;
    }
    if (says->sequence.kind == TC_TERM_OF_CARRIER) {
        s->has_sequence = carrier->has_sequence;
        s->sequence = carrier->sequence;
    }
    if (says->epoch.kind == TC_TERM_OF_CARRIER) {
        s->has_epoch = carrier->has_epoch;
        s->epoch = carrier->epoch;
    }
    if (says->value.kind == TC_TERM_OF_CARRIER)
        s->value = carrier->value;
}

/* An embedded statement has the slot that it would have as a message of its own. */
void tc_builder_set_slot(const struct tc_builder *b, struct tc_statement *s)
{
    const uint8_t row = s->type, plain = s->parent != TC_PARENT_NONE ? b->p->plain_rows[s->kind][s->phase] : 0;
    s->type = plain > 0 ? plain : row;
    tc_statement_set_place(s);
    s->type = row;
    if (s->slot != 0 && s->epoch != 0)
        s->slot = tc_random_mix(s->slot, s->epoch) | 1;
}

/* Whether `sender` names the signer of a statement: it is in the statement's own envelope, or in its own message. */
static bool has_sender(const struct tc_builder *b, const struct tc_saying *says, uint32_t index)
{
    const struct tc_term *sender = &says->sender;
    const bool is_inside = sender->kind == TC_TERM_PATH && sender->path.root == TC_PATH_MESSAGE;
    if (b->list.items[index].parent == TC_PARENT_NONE)
        return true;
    if (index != b->first)
        return index == b->carried && is_inside && !says->is_inline;
    return is_inside || sender->kind == TC_TERM_FUNCTION || sender->path.root == TC_PATH_LAYER;
}

/* The claimed signer, and the signature. Those of certificates belong to the statements in them. */
static void set_signature(struct tc_item_source *from, const struct tc_saying *says, bool by_sender,
                          struct tc_statement *s)
{
    const struct tc_signing *signing = &says->signing;
    const bool has_signer = says->signer.kind != TC_TERM_NONE;
    struct tc_slice bytes;
    if (has_signer || by_sender)
        s->signer = tc_item_node(from, has_signer ? TC_ITEM_SIGNER : TC_ITEM_SENDER);
    if (signing->given && !signing->into.is_list) {
        const int rc = tc_signature_get(signing, from->parts, s->fields, 0, from->arena, &bytes);
        tc_item_count(from, TC_ITEM_INTO, rc != TC_ENOT_FOUND);
        s->signature = rc == 0 ? bytes : s->signature;
    }
    if (signing->over.kind == TC_TERM_PATH) {
        const int rc = tc_path_get_bytes(&signing->over.path, from->parts, s->fields, &bytes);
        tc_item_count(from, TC_ITEM_OVER, rc == 0);
        s->body = rc == 0 ? bytes : s->body;
    }
}

/* Whether the statement's place follows from its value, so that its name must be resolved without the place. */
static bool is_placed_by_name(const struct tc_saying *says)
{
    return tc_naming_is_given(says->named) && is_placed_by_value(says);
}

/* Sets what only keys and earlier proposals tell. */
static void derive_items(const struct tc_builder *b, const struct tc_item_source *from, const struct tc_saying *says,
                         struct tc_statement *s)
{
    if (tc_naming_is_given(says->named) && !is_placed_by_name(says))
        tc_names_resolve(from, s, b->is_draft);
    if (says->signer.kind == TC_TERM_OF_SIGNATURE)
        s->signer = tc_signers_recover(b->p, s, s->signature, b->is_draft, from->arena);
    if (says->value.kind == TC_TERM_OF_SIGNATURE)
        tc_names_resolve(from, s, b->is_draft);
    if (b->p->names && s->kind == TC_KIND_PROPOSE && !tc_names_are_used(says))
        tc_names_learn(b->p, s, b->is_draft, from->arena);
}

/* `says` is the row's; NULL: row 0, "other". A statement of which something is unknown has no slot, so that it neither
 * contradicts nor confirms another. */
static int add_statement(struct tc_builder *b, uint32_t row, const struct tc_saying *says, struct tc_fields message,
                         uint32_t parent)
{
    const struct tc_description *d = b->p->description;
    const int index = tc_statements_add(&b->list, parent);
    if (index < 0)
        return index;
    struct tc_statement *s = &b->list.items[index];
    s->type = (uint8_t)row;
    s->kind = d->rows[row].kind;
    s->phase = d->rows[row].phase;
    s->fields = message;
    s->parts = b->parts;
    s->body = b->parts->layer_count > (d->plain != TC_PLAIN_PAYLOAD) ? b->parts->layers[b->parts->layer_count - 1].bytes
                                                                     : b->parts->payload;
    s->body = b->body.data ? b->body : s->body;
    if (!says)
        return index;
    struct tc_item_source from = make_source(b, row, message);
    tc_item_value(&from, &s->value);
    if (s->value.state == TC_VALUE_NIL && s->kind != TC_KIND_VOTE && says->null.state == TC_VALUE_ABSENT)
        s->value.state = TC_VALUE_ABSENT;
    if (is_placed_by_name(says))
        tc_names_resolve(&from, s, b->is_draft);
    set_place(&from, says, s);
    set_signature(&from, says, has_sender(b, says, (uint32_t)index), s);
    if (parent != TC_PARENT_NONE)
        inherit(says, &b->list.items[parent], s);
    if (b->p->names || b->p->recovers)
        derive_items(b, &from, says, s);
    if ((s->has_view || s->has_sequence) && !from.is_unknown)
        tc_builder_set_slot(b, s);
    return index;
}

/* ---- certificates ---- */

/* The signers of a certificate, and their signatures. */
struct signed_list {
    const struct tc_described *p;
    bool by_place, is_unreadable;
    uint32_t count;
    struct signed_element {
        uint16_t node; /* TC_NODE_NONE: no replica */
        struct tc_slice signature;
    } elements[TC_REPLICAS_MAX];
};

static void add_signer(void *self, uint32_t element, const struct tc_field_value *value)
{
    struct signed_list *list = self;
    if (element >= TC_REPLICAS_MAX || (list->by_place && (value->bytes.len == 0 || tc_builder_is_vacant(value))))
        return;
    list->elements[element].node = list->by_place ? (uint16_t)element : tc_described_node(list->p, value);
    list->count = element + 1;
}

/* Where no field names the signers, the places of their signatures do. */
static const struct tc_path *find_signers(const struct tc_saying *says)
{
    const bool is_named = says->signers.count > 0 || !says->signing.given;
    return is_named ? &says->signers : &says->signing.into;
}

/* Signatures stand in the order of the bits, unless each replica has its place. */
static void add_bits(struct tc_builder *b, const struct tc_saying *says, struct tc_fields message,
                     struct signed_list *list)
{
    struct tc_nodeset signers;
    const int rc = tc_bitmap_read(says, b->parts, message, b->list.arena, &signers);
    list->is_unreadable = rc != 0 && rc != TC_ENOT_FOUND;
    for (uint16_t node = 0; rc == 0 && node < TC_REPLICAS_MAX; node++) {
        if (!tc_nodeset_has(&signers, node))
            continue;
        list->count = says->signing.into.by_place ? node + 1u : list->count + 1;
        list->elements[list->count - 1].node = node;
    }
}

static void read_signatures(struct tc_builder *b, const struct tc_saying *says, struct tc_fields message,
                            struct signed_list *list)
{
    const struct tc_path *signers = find_signers(says);
    *list = (struct signed_list){.p = b->p, .by_place = signers->by_place};
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        list->elements[i].node = TC_NODE_NONE;
    if (says->bitmap.order != TC_BITS_NONE)
        add_bits(b, says, message, list);
    else if (signers->is_list)
        tc_path_each(signers, b->parts, message, add_signer, list);
    for (uint32_t i = 0; says->signing.given && says->signing.into.is_list && i < list->count; i++)
        if (tc_signature_get(&says->signing, b->parts, message, i, b->list.arena, &list->elements[i].signature) != 0)
            list->elements[i].signature = (struct tc_slice){NULL, 0};
}

static void count_signers(const struct tc_item_source *from, const struct tc_saying *says,
                          const struct signed_list *list)
{
    bool has_replica = false, has_signature = false;
    for (uint32_t i = 0; i < list->count; i++) {
        has_replica |= list->elements[i].node != TC_NODE_NONE;
        has_signature |= list->elements[i].signature.len > 0;
    }
    if (list->is_unreadable || (says->signers.count > 0 && list->count > 0 && !has_replica))
        from->p->audits[from->row].items[TC_ITEM_SIGNERS].unknown += from->counts;
    else if (says->signers.count > 0)
        tc_item_count(from, TC_ITEM_SIGNERS, has_replica);
    if (says->signing.given && says->signing.into.is_list)
        tc_item_count(from, TC_ITEM_INTO, has_signature);
}

static void recover_signers(const struct tc_builder *b, const struct tc_statement *s, struct signed_list *list)
{
    struct tc_reading *reading = &b->p->audits[s->type].items[TC_ITEM_SIGNERS];
    bool has_replica = false;
    for (uint32_t i = 0; i < list->count; i++) {
        list->elements[i].node = tc_signers_recover(b->p, s, list->elements[i].signature, b->is_draft, b->list.arena);
        has_replica |= list->elements[i].node != TC_NODE_NONE;
    }
    reading->read += b->counts && has_replica;
    reading->unknown += b->counts && !has_replica && list->count > 0;
}

/* Adds a statement for each signature: the signer says the same as the certificate. */
static int add_signed(struct tc_builder *b, uint32_t certificate, const struct signed_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct signed_element *element = &list->elements[i];
        if (element->node != TC_NODE_NONE)
            tc_nodeset_add(&b->list.items[certificate].signers, element->node);
        if (element->signature.len == 0 ||
            (element->node == TC_NODE_NONE && tc_signers_find_keyless(b->p) == TC_NODE_NONE))
            continue;
        const int index = tc_statements_add(&b->list, certificate);
        if (index < 0)
            return index;
        struct tc_statement *s = &b->list.items[index];
        const uint8_t origin = s->origin;
        *s = b->list.items[certificate];
        s->kind = tc_kind_counted(s->kind);
        s->signers = (struct tc_nodeset){0};
        s->parent = (uint16_t)certificate;
        s->origin = origin;
        s->signer = element->node;
        s->signature = element->signature;
        if (s->slot != 0)
            tc_builder_set_slot(b, s);
    }
    return 0;
}

/* Adds the statement of a certificate, and those of the signatures in it. That of the first block, which needs no
 * signatures, says nothing: *index is -1. It is for view 0, for sequence 0 if it names no view, or its value is none.
 */
__attribute__((noinline)) static int add_certificate(struct tc_builder *b, uint32_t row, struct tc_fields message,
                                                     uint32_t parent, int *index)
{
    const struct tc_saying *says = &b->p->description->says[row - 1];
    struct signed_list list;
    struct tc_item_source from = make_source(b, row, message);
    const bool has_view = says->view.kind == TC_TERM_PATH || says->view.kind == TC_TERM_FUNCTION;
    uint64_t number;
    *index = -1;
    read_signatures(b, says, message, &list);
    count_signers(&from, says, &list);
    const bool is_threshold = says->signing.is_aggregate && says->signers.count == 0;
    if (list.count == 0 && !says->carried && !(is_threshold && parent == TC_PARENT_NONE) &&
        tc_item_number(&from, has_view ? TC_ITEM_VIEW : TC_ITEM_SEQUENCE, &number) && number == 0)
        return 0;
    const int added = add_statement(b, row, says, message, parent);
    if (added < 0)
        return added;
    if (says->value.kind == TC_TERM_FUNCTION && b->list.items[added].value.state == TC_VALUE_ABSENT) {
        b->list.count--;
        return 0;
    }
    *index = added;
    if (says->recovers_signers)
        recover_signers(b, &b->list.items[added], &list);
    return add_signed(b, (uint32_t)added, &list);
}

/* Adds what a row says, and what it carries. *index: its statement, or -1 without one. */
static inline int add_row(struct tc_builder *b, uint32_t row, struct tc_fields message, uint32_t parent, int *index)
{
    const struct tc_saying *says = &b->p->description->says[row - 1];
    int rc = 0;
    *index = -1;
    if (says->variant_count > 0 || says->when.kind != TC_TERM_NONE) {
        struct tc_item_source from = make_source(b, row, message);
        if ((row = tc_item_row(&from)) == 0)
            return from.is_unknown && parent != TC_PARENT_NONE ? tc_builder_add_other(b, message, parent) : 0;
        says = &b->p->description->says[row - 1];
    }
    if (find_signers(says)->is_list || says->bitmap.order != TC_BITS_NONE || says->signing.is_aggregate)
        rc = add_certificate(b, row, message, parent, index);
    else if ((*index = add_statement(b, row, says, message, parent)) < 0)
        rc = *index;
    return rc == 0 && *index >= 0 && says->carried ? tc_builder_add_carried(b, (uint32_t)*index) : rc;
}

/* ---- messages inside messages ---- */

static int visit_message(struct tc_builder *b, void **slot, const struct tc_shape *shape, uint32_t parent,
                         uint32_t depth);

static int visit_field(struct tc_builder *b, struct tc_fields message, const struct tc_shape_field *inner,
                       uint32_t parent, uint32_t depth)
{
    const ProtobufCFieldDescriptor *field = inner->field;
    uint8_t *at = (uint8_t *)message.base + field->offset;
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        uint32_t chosen;
        memcpy(&chosen, (const uint8_t *)message.base + field->quantifier_offset, sizeof chosen);
        const bool is_other = (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && chosen != field->id;
        return is_other ? 0 : visit_message(b, (void **)at, inner->shape, parent, depth);
    }
    size_t count;
    void **items;
    memcpy(&count, (const uint8_t *)message.base + field->quantifier_offset, sizeof count);
    memcpy(&items, at, sizeof items);
    for (size_t i = 0; i < count; i++) {
        const int rc = visit_message(b, &items[i], inner->shape, parent, depth);
        if (rc != 0)
            return rc;
    }
    return 0;
}

static int visit_fields(struct tc_builder *b, struct tc_fields message, const struct tc_shape *shape, uint32_t parent,
                        uint32_t depth)
{
    for (uint32_t i = 0; depth < TC_FIELDS_DEPTH_MADE_MAX && i < shape->inner_count; i++) {
        const int rc = visit_field(b, message, &shape->inner[i], parent, depth + 1);
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* Adds a statement if the message has a row, and looks for others inside it. */
static int visit_message(struct tc_builder *b, void **slot, const struct tc_shape *shape, uint32_t parent,
                         uint32_t depth)
{
    if (!*slot)
        return 0;
    const struct tc_fields message = {shape->type, *slot};
    if (shape->row > 0) {
        const bool is_first = b->list.count == 0;
        int index;
        const int rc = add_row(b, shape->row, message, parent, &index);
        if (rc != 0)
            return rc;
        if (is_first && index >= 0)
            b->parts->slot = depth > 0 ? slot : NULL;
        parent = index >= 0 ? (uint32_t)index : parent;
    }
    return visit_fields(b, message, shape, parent, depth);
}

/* ---- the message ---- */

int tc_builder_add_message(struct tc_builder *b, uint32_t row, struct tc_fields message, uint32_t parent)
{
    const struct tc_description *d = b->p->description;
    const bool is_again = parent != TC_PARENT_NONE && b->list.items[parent].fields.base == message.base;
    int index;
    const int rc = add_row(b, row, message, parent, &index);
    /* Rows of types are looked for once in each decoded message, by its outermost statement. */
    const bool is_outermost = message.base == b->decoded && !is_again;
    if (rc != 0 || !b->p->has_typed_rows || !is_outermost || !message.descriptor || d->codec->describes_itself)
        return rc;
    const struct tc_shape *shape = tc_shape_find(b->p, message.descriptor);
    return shape ? visit_fields(b, message, shape, index >= 0 ? (uint32_t)index : parent, 0) : TC_ELIMIT;
}

int tc_builder_add_other(struct tc_builder *b, struct tc_fields message, uint32_t parent)
{
    const int index = add_statement(b, 0, NULL, message, parent);
    return index < 0 ? index : 0;
}

int tc_builder_add_parts(struct tc_builder *b, uint32_t parent)
{
    struct tc_parts *parts = b->parts;
    struct tc_fields last = parts->layer_count > 0 ? parts->layers[parts->layer_count - 1].fields : parts->head;
    const struct tc_item_source from = make_source(b, parts->row, last);
    const uint32_t count = b->list.count;
    int rc = 0;
    tc_item_count_type(&from);
    b->decoded = last.base;
    if (parts->row > 0) {
        rc = tc_builder_add_message(b, parts->row, last, parent);
    } else if (b->p->has_typed_rows && last.descriptor) {
        const struct tc_shape *shape = tc_shape_find(b->p, last.descriptor);
        rc = shape ? visit_message(b, &last.base, shape, parent, 0) : TC_ELIMIT;
    }
    return rc != 0 || b->list.count > count ? rc : tc_builder_add_other(b, last, parent);
}

static inline int decode_frame(struct tc_described *p, struct tc_slice frame, bool is_draft, struct tc_arena *arena,
                               struct tc_message *m)
{
    struct tc_parts *parts = tc_arena_alloc(arena, sizeof *parts);
    struct tc_builder b = {.p = p,
                           .parts = parts,
                           .list = {.arena = arena, .items = parts ? &parts->first : NULL, .room = parts ? 1 : 0},
                           .counts = !m->touched,
                           .is_draft = is_draft,
                           .carried = UINT32_MAX};
    int rc = parts ? tc_parts_read(p, frame, m->touched, arena, parts) : TC_ELIMIT;
    if (rc == 0)
        rc = tc_builder_add_parts(&b, TC_PARENT_NONE);
    m->frame = frame;
    m->parts = parts;
    m->decoded = rc == 0;
    if (rc != 0) {
        m->sender = TC_NODE_NONE;
        m->type = "other";
        m->envelope = (struct tc_fields){NULL, NULL};
        m->statements = NULL;
        m->statement_count = 0;
        return rc;
    }
    m->type = p->description->rows[b.list.items[0].type].name;
    m->envelope = parts->head.base || parts->layer_count == 0 ? parts->head : parts->layers[0].fields;
    m->statements = b.list.items;
    m->statement_count = b.list.count;
    m->sender = b.list.items[0].signer;
    parts->draft_arena = is_draft && (p->names || p->recovers) ? arena : NULL;
    return 0;
}

/* A message may carry votes in front of the new proposal that they name. It is then read again. */
static int decode_with_names(struct tc_described *p, struct tc_slice frame, bool is_draft, struct tc_arena *arena,
                             struct tc_message *m)
{
    const uint64_t known = tc_names_count(p->names);
    const int rc = decode_frame(p, frame, is_draft, arena, m);
    for (uint32_t i = 0; tc_names_count(p->names) > known && i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->type > 0 && s->value.state == TC_VALUE_ABSENT && tc_names_are_used(&p->description->says[s->type - 1]))
            return decode_frame(p, frame, is_draft, arena, m);
    }
    return rc;
}

int tc_described_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                        struct tc_message *m)
{
    struct tc_described *p = (struct tc_described *)(uintptr_t)self;
    return p->names ? decode_with_names(p, frame, m->touched, arena, m) : decode_frame(p, frame, m->touched, arena, m);
}

/* Reads a draft that is being sent again, with only what the wire has shown. */
static void publish_draft(struct tc_described *p, struct tc_arena *arena, struct tc_message *m)
{
    struct tc_message sent = *m;
    sent.touched = true;
    if (decode_with_names(p, m->frame, false, arena, &sent) == 0)
        *m = sent;
    m->touched = false;
}

/* An unsigned statement is its link's owner's, unless it names another node: then it may be passed on. */
static void attribute_statement(const struct tc_description *d, const struct tc_message *m, struct tc_statement *s)
{
    const bool is_first = s->parent == TC_PARENT_NONE;
    if (is_first && s->signer == TC_NODE_NONE && !tc_signers_needs_key(d, s))
        s->signer = m->from;
    else if ((!is_first || s->signer != m->from) && !tc_described_is_signed(d, s))
        s->signer = TC_NODE_NONE;
    /* The signatures of a certificate have its row, but their own signers. */
    if (!is_first && s->type > 0 && d->says[s->type - 1].signer.kind == TC_TERM_OF_CARRIER &&
        m->statements[s->parent].type != s->type)
        s->signer = m->statements[s->parent].signer;
    if (is_first)
        s->origin = s->signer == m->from ? TC_ORIGIN_DIRECT : TC_ORIGIN_RELAYED;
}

void tc_described_attribute(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_message *m)
{
    const struct tc_described *p = (const struct tc_described *)self;
    const struct tc_parts *parts = m->parts;
    const bool is_genuine = !m->touched && !(parts && parts->is_forged);
    if (!m->touched && parts && parts->draft_arena)
        publish_draft(tc_described_of(self), parts->draft_arena, m);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        struct tc_statement *s = &m->statements[i];
        attribute_statement(p->description, m, s);
        /* A script's own proposal counts once it is delivered: oracles must not know what was never sent. */
        if (!m->touched && s->kind == TC_KIND_PROPOSE && s->parent == TC_PARENT_NONE)
            tc_seen_add(p->seen, &(struct tc_seen_proposal){.value = s->value,
                                                            .has_view = s->has_view,
                                                            .has_sequence = s->has_sequence,
                                                            .has_epoch = s->has_epoch,
                                                            .epoch = s->epoch,
                                                            .is_unplaced = s->slot == 0,
                                                            .view = s->view,
                                                            .sequence = s->sequence,
                                                            .signer = s->signer,
                                                            .frame = m->frame});
    }
    if (is_genuine && m->statement_count > 0 && m->statements[0].has_epoch && env->cluster && m->from < env->cluster->n)
        tc_members_note(p->known, env->cluster, m->from, &m->statements[0]);
    if (m->sender == TC_NODE_NONE)
        m->sender = m->from;
    if (p->audit_max > 0 && is_genuine)
        tc_described_audit((struct tc_described *)(uintptr_t)p, env, m);
}
