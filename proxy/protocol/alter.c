#include "alter.h"

#include "fields_alloc.h"
#include "proxy/base/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX     16                  /* steps of a path */
#define TYPES_MAX     256                 /* that are tried for bytes */
#define GUESSED_MAX   ((size_t)256 << 10) /* longer bytes are not tried */
#define FIRST_VISITED 4                   /* elements of a list */
#define ENVELOPE      "envelope."

static bool is_bytes(enum tc_field_type type)
{
    return type == TC_FIELD_BYTES || type == TC_FIELD_STRING;
}

/* ---- messages in bytes ---- */

static const void *find_type(const struct tc_protocol *protocol, size_t index)
{
    if (protocol->editor && protocol->editor->type_at)
        return protocol->editor->type_at(protocol, index);
    return index < protocol->row_count ? protocol->rows[index].descriptor : NULL;
}

static int unpack(const struct tc_protocol *protocol, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                  struct tc_fields *out)
{
    ProtobufCMessage *base = NULL;
    if (protocol->editor && protocol->editor->unpack)
        return protocol->editor->unpack(protocol, type, bytes, arena, out);
    const int rc = type ? tc_fields_unpack(type, bytes, arena, &base) : TC_EMALFORMED;
    *out = (struct tc_fields){type, base};
    return rc;
}

static int pack(const struct tc_edit *e, struct tc_fields fields, struct tc_slice original, struct tc_slice *bytes)
{
    const struct tc_editor *editor = e->protocol->editor;
    return editor && editor->pack ? editor->pack(e->protocol, fields, original, e->arena, bytes)
                                  : tc_fields_pack(fields.base, e->arena, bytes);
}

/* Decoders bound the depth. */
static bool has_unknown_fields(struct tc_fields fields)
{
    struct tc_field_value value;
    bool has_unknown = fields.base && ((const ProtobufCMessage *)fields.base)->n_unknown_fields > 0;
    for (size_t i = 0; !has_unknown && i < tc_fields_count(fields); i++) {
        const char *name = tc_fields_name(fields, i);
        for (size_t k = 0; !has_unknown && tc_fields_get(fields, name, k, &value) == 0 && value.message.base; k++)
            has_unknown = has_unknown_fields(value.message);
    }
    return has_unknown;
}

/* Lower is better: a type that is called like the field (raw_view_data, ViewData), then one with few fields. */
static size_t rank_type(const ProtobufCMessageDescriptor *type, const char *field)
{
    char a[TC_NAME_MAX], b[TC_NAME_MAX];
    const bool is_alike =
        strstr(tc_fold_name(field, a, sizeof a), tc_fold_name(type->name, b, sizeof b)) || strstr(b, a);
    return type->n_fields + (is_alike ? 0 : (size_t)1 << 20);
}

/* The message in the bytes of the field `name`, of a type with the field `wanted` (NULL: any). A wrong guess only
 * changes other bytes of the field than the path says. */
static bool open_bytes(const struct tc_edit *e, const char *name, const char *wanted, struct tc_slice bytes,
                       struct tc_fields *out)
{
    const ProtobufCMessageDescriptor *best = NULL, *type;
    struct tc_arena scratch;
    if (bytes.len < 2 || bytes.len > GUESSED_MAX)
        return false;
    tc_arena_init(&scratch, 64 * GUESSED_MAX);
    for (size_t i = 0; i < TYPES_MAX && (type = find_type(e->protocol, i)); i++) {
        if ((wanted && !protobuf_c_message_descriptor_get_field_by_name(type, wanted)) ||
            (best && rank_type(best, name) <= rank_type(type, name)))
            continue;
        tc_arena_reset(&scratch);
        if (unpack(e->protocol, type, bytes, &scratch, out) == 0 && !has_unknown_fields(*out))
            best = type;
    }
    tc_arena_free(&scratch);
    return unpack(e->protocol, best, bytes, e->arena, out) == 0;
}

/* ---- visiting ---- */

struct visit {
    struct tc_edit *e;
    tc_part_fn *each;
    void *self;
    size_t count;
    bool is_envelope; /* its bytes and the body in it are visited as the body */
    char path[TC_ALTER_PATH_MAX];
};

static void visit_message(struct visit *v, struct tc_fields message, size_t len, unsigned depth);

/* v->path, of `len` bytes, leads to the value. */
static void visit_value(struct visit *v, const char *name, struct tc_part part, size_t len, unsigned depth)
{
    struct tc_fields inner = part.value.message;
    if (part.value.type == TC_FIELD_NONE || v->count == TC_ALTER_PARTS_MAX ||
        (v->is_envelope && inner.base == v->e->m.statements[0].fields.base))
        return;
    part.path = v->path;
    part.size = part.is_list ? part.size : part.value.bytes.len;
    v->count++;
    v->each(v->self, &part);
    if (is_bytes(part.value.type) && (v->is_envelope || !open_bytes(v->e, name, NULL, part.value.bytes, &inner)))
        return;
    v->path[len] = '.';
    visit_message(v, inner, len + 1, depth + 1);
}

static void visit_field(struct visit *v, struct tc_fields message, const char *name, size_t len, unsigned depth)
{
    const ProtobufCFieldDescriptor *field = tc_fields_find(message, name);
    struct tc_part part = {.is_list = tc_fields_repeated(message, name), .size = tc_fields_length(message, name)};
    part.is_absent = !part.is_list && part.size == 0;
    if (part.is_list || tc_fields_get(message, name, 0, &part.value) != 0)
        part.value = (struct tc_field_value){.type = tc_fields_type(message, name)};
    if (part.is_list && part.value.type == TC_FIELD_MESSAGE)
        part.value.message.descriptor = field->descriptor;
    visit_value(v, name, part, len, depth);
    for (size_t i = 0; part.is_list && i < part.size; i++) {
        struct tc_part element = {0};
        i = i < FIRST_VISITED ? i : part.size - 1;
        const size_t end = len + (size_t)snprintf(v->path + len, sizeof v->path - len, "[%zu]", i + 1);
        if (end < sizeof v->path && tc_fields_get(message, name, i, &element.value) == 0)
            visit_value(v, name, element, end, depth);
    }
}

static void visit_message(struct visit *v, struct tc_fields message, size_t len, unsigned depth)
{
    for (size_t i = 0; depth < DEPTH_MAX && i < tc_fields_count(message) && v->count < TC_ALTER_PARTS_MAX; i++) {
        const char *name = tc_fields_name(message, i);
        const size_t size = strlen(name);
        if (size == 0 || strcspn(name, ".[") < size || len + size >= sizeof v->path)
            continue;
        memcpy(v->path + len, name, size + 1);
        visit_field(v, message, name, len + size, depth);
    }
}

static bool has_envelope(const struct tc_message *m)
{
    return m->envelope.base != m->statements[0].fields.base && !tc_fields_find(m->statements[0].fields, "envelope");
}

void tc_alter_visit(struct tc_edit *e, tc_part_fn *each, void *self)
{
    struct visit v = {.e = e, .each = each, .self = self};
    visit_message(&v, e->m.statements[0].fields, 0, 0);
    v.is_envelope = true;
    memcpy(v.path, ENVELOPE, sizeof ENVELOPE);
    if (has_envelope(&e->m))
        visit_message(&v, e->m.envelope, strlen(ENVELOPE), 0);
}

/* ---- finding ---- */

/* A step of a path. */
struct step {
    struct tc_fields holder;
    const char *name;
    size_t element;
    bool is_list;                /* the whole of one */
    struct tc_field_value value; /* of a list or an absent field: only the type */
    bool is_absent;
};

struct trail {
    struct step steps[DEPTH_MAX];
    size_t count;
};

/* Reads NAME or NAME[n], and the dot behind it. Returns the rest; NULL: the message has no such part. */
static const char *take_step(struct tc_fields holder, const char *path, struct step *step)
{
    char name[TC_ALTER_PATH_MAX], *end;
    const size_t len = strcspn(path, ".[");
    snprintf(name, sizeof name, "%.*s", (int)len, path);
    const ProtobufCFieldDescriptor *field = tc_fields_find(holder, name);
    if (!field)
        return NULL;
    *step = (struct step){.holder = holder, .name = field->name, .is_list = tc_fields_repeated(holder, name)};
    path += len;
    if (*path == '[') {
        step->element = strtoul(path + 1, &end, 10) - 1;
        if (*end != ']' || !step->is_list || step->element >= tc_fields_length(holder, name))
            return NULL;
        step->is_list = false;
        path = end + 1;
    }
    step->is_absent = !step->is_list && tc_fields_length(holder, name) == 0;
    if (step->is_list || tc_fields_get(holder, name, step->element, &step->value) != 0)
        step->value = (struct tc_field_value){.type = tc_fields_type(holder, name)};
    return !*path ? path : *path == '.' && path[1] ? path + 1 : NULL;
}

/* The last step of the trail, or NULL. */
static struct step *follow(const struct tc_edit *e, const struct tc_message *m, const char *path, struct trail *trail)
{
    char wanted[TC_ALTER_PATH_MAX];
    if (m->statement_count == 0 || strlen(path) >= TC_ALTER_PATH_MAX)
        return NULL;
    const bool is_outside = strncmp(path, ENVELOPE, strlen(ENVELOPE)) == 0 && has_envelope(m);
    struct tc_fields holder = is_outside ? m->envelope : m->statements[0].fields;
    path += is_outside ? strlen(ENVELOPE) : 0;
    for (trail->count = 0; trail->count < DEPTH_MAX;) {
        struct step *step = &trail->steps[trail->count++];
        if (!(path = take_step(holder, path, step)))
            return NULL;
        if (!*path)
            return step;
        holder = step->value.message;
        snprintf(wanted, sizeof wanted, "%.*s", (int)strcspn(path, ".["), path);
        if (is_bytes(step->value.type) && !open_bytes(e, step->name, wanted, step->value.bytes, &holder))
            return NULL;
    }
    return NULL;
}

/* ---- changing ---- */

static int store(struct tc_edit *e, const struct step *at, struct tc_field_value value)
{
    return at->is_list ? TC_EUSAGE : tc_fields_set(at->holder, at->name, at->element, &value, e->arena);
}

/* Numbers wrap around at the width of the field, unless they are given and do not fit it. */
static int store_number(struct tc_edit *e, const struct step *at, uint64_t bits, bool wraps)
{
    const ProtobufCFieldDescriptor *field = tc_fields_find(at->holder, at->name);
    const bool is_narrow = tc_fields_element_size(field) == 4 && field->type != PROTOBUF_C_TYPE_MESSAGE;
    struct tc_field_value value = {.type = TC_FIELD_INT, .uint_value = bits, .int_value = (int64_t)bits};
    if (at->value.type == TC_FIELD_UINT) {
        value.type = TC_FIELD_UINT;
        wraps |= value.int_value < 0 && value.int_value >= INT32_MIN;
        value.uint_value = is_narrow && wraps ? (uint32_t)bits : bits;
    } else if (is_narrow && wraps) {
        value.int_value = (int32_t)bits;
    }
    return store(e, at, value);
}

/* A digit stays a digit and a letter a letter, so that the text keeps its form. 0: it is neither. */
static uint8_t add_to_character(uint8_t character, int64_t number)
{
    static const char ranges[][2] = {{'0', '9'}, {'a', 'f'}, {'g', 'z'}, {'A', 'F'}, {'G', 'Z'}};
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        const int count = ranges[i][1] - ranges[i][0] + 1, place = character - ranges[i][0];
        if (place >= 0 && place < count)
            return (uint8_t)(ranges[i][0] + (place + count + number % count) % count);
    }
    return 0;
}

/* The length of a text without the padding of base64, and without a last digit that has spare bits. Many decoders
 * ignore those bits, so a replica would read the old value where the oracles read a new one. */
static size_t measure_significant(struct tc_slice text)
{
    enum { DIGEST_DIGITS_MIN = 22 };
    size_t len = text.len;
    while (len > 0 && text.data[len - 1] == '=')
        len--;
    bool may_be_base64 = len < text.len;
    for (size_t i = 0; len >= DIGEST_DIGITS_MIN && i < len; i++)
        may_be_base64 |= text.data[i] >= 'G' && text.data[i] <= 'Z';
    return len - (may_be_base64 && len % 4 >= 2);
}

static int add(struct tc_edit *e, const struct step *at, int64_t number)
{
    struct tc_field_value value = at->value;
    if (value.type == TC_FIELD_UINT || value.type == TC_FIELD_INT)
        return store_number(
            e, at, (value.type == TC_FIELD_INT ? (uint64_t)value.int_value : value.uint_value) + (uint64_t)number,
            true);
    value.uint_value ^= (uint64_t)number & 1;
    uint8_t *bytes = value.bytes.len > 0 ? tc_arena_alloc(e->arena, value.bytes.len) : NULL;
    value.bytes.data = bytes ? memcpy(bytes, value.bytes.data, value.bytes.len) : NULL;
    size_t end = bytes ? value.bytes.len : 0;
    if (end > 0 && value.type == TC_FIELD_STRING)
        end = measure_significant(value.bytes);
    while (end > 0 && value.type == TC_FIELD_STRING && !add_to_character(bytes[end - 1], 0))
        end--;
    if (end > 0 && value.type == TC_FIELD_STRING)
        bytes[end - 1] = add_to_character(bytes[end - 1], number);
    else if (end > 0)
        bytes[end - 1] = (uint8_t)(bytes[end - 1] + (uint64_t)number);
    return end > 0 || value.type == TC_FIELD_BOOL ? store(e, at, value) : TC_EUSAGE;
}

static int resize_list(struct tc_edit *e, const struct step *at, size_t size)
{
    uint32_t elements[TC_ALTER_LIST_MAX];
    const size_t count = tc_fields_length(at->holder, at->name);
    if (size > TC_ALTER_LIST_MAX || (count == 0 && size > 0))
        return TC_EUSAGE;
    for (size_t i = 0; i < size; i++)
        elements[i] = (uint32_t)(i % count);
    return tc_fields_select(at->holder, at->name, elements, size, e->arena);
}

static int resize(struct tc_edit *e, const struct step *at, const struct tc_alteration *how)
{
    struct tc_field_value value = at->value;
    const struct tc_slice old = value.bytes;
    const int64_t count = (int64_t)(at->is_list ? tc_fields_length(at->holder, at->name) : old.len);
    const int64_t number = how->number, limit = (int64_t)TC_ALTER_BYTES_MAX;
    if (number < -limit || number > limit)
        return TC_EUSAGE;
    const int64_t size = how->kind == TC_ALTER_TIMES ? count * number : number < 0 ? count + number : number;
    if (size < 0 || size > limit)
        return TC_EUSAGE;
    if (at->is_list)
        return resize_list(e, at, (size_t)size);
    if (value.type == TC_FIELD_MESSAGE && how->kind == TC_ALTER_SIZE && size == 0 && value.message.descriptor) {
        value.message.base = tc_fields_make(value.message.descriptor, e->arena);
        return value.message.base ? store(e, at, value) : TC_ELIMIT;
    }
    uint8_t *bytes = tc_arena_alloc(e->arena, (size_t)size + 1);
    for (size_t i = 0; bytes && i < (size_t)size; i++)
        bytes[i] = old.len > 0 ? old.data[i % old.len] : '0';
    value.bytes = (struct tc_slice){bytes, (size_t)size};
    return !bytes ? TC_ELIMIT : is_bytes(value.type) ? store(e, at, value) : TC_EUSAGE;
}

/* A message of another descriptor, as each of JSON has, is encoded and read as the field's type, or stored as bytes. */
static int store_copy(struct tc_edit *e, const struct step *at, struct tc_field_value value)
{
    const ProtobufCFieldDescriptor *field = tc_fields_find(at->holder, at->name);
    struct tc_slice bytes;
    int rc = store(e, at, value);
    if (rc != TC_EUSAGE || !value.message.base || (rc = pack(e, value.message, at->value.bytes, &bytes)) != 0)
        return rc;
    if (field->type != PROTOBUF_C_TYPE_MESSAGE)
        return store(e, at, (struct tc_field_value){.type = TC_FIELD_BYTES, .bytes = bytes});
    rc = unpack(e->protocol, field->descriptor, bytes, e->arena, &value.message);
    return rc != 0 ? rc : store(e, at, value);
}

static int copy(struct tc_edit *e, const struct step *at, const struct tc_alteration *how)
{
    struct trail trail;
    const struct step *from = follow(e, how->source, how->source_path, &trail);
    if (!from)
        return tc_edit_refuse(e, "the other message has no such field");
    if (!at->is_list || !from->is_list)
        return from->is_list     ? TC_EUSAGE
               : from->is_absent ? tc_fields_clear(at->holder, at->name)
                                 : store_copy(e, at, from->value);
    const size_t count = tc_fields_length(from->holder, from->name);
    int rc = count > TC_ALTER_LIST_MAX ? TC_EUSAGE : tc_fields_clear(at->holder, at->name);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        const struct step element = {.holder = at->holder, .name = at->name, .element = i};
        struct tc_field_value value;
        rc = tc_fields_get(from->holder, from->name, i, &value);
        rc = rc != 0 ? rc : store_copy(e, &element, value);
    }
    return rc;
}

static int append(struct tc_edit *e, const struct step *at)
{
    const size_t count = at->is_list ? tc_fields_length(at->holder, at->name) : TC_ALTER_LIST_MAX;
    const struct step element = {.holder = at->holder, .name = at->name, .element = count};
    struct tc_field_value value = {.type = at->value.type};
    if (is_bytes(value.type)) /* also a value of JSON, as the elements of its empty lists must be */
        value.bytes = (struct tc_slice){(const uint8_t *)"0", 1};
    if (value.type == TC_FIELD_MESSAGE)
        value.message.descriptor = tc_fields_find(at->holder, at->name)->descriptor;
    if (value.message.descriptor)
        value.message.base = tc_fields_make(value.message.descriptor, e->arena);
    if (count >= TC_ALTER_LIST_MAX || (value.type == TC_FIELD_MESSAGE && !value.message.base))
        return TC_EUSAGE;
    return store(e, &element, value);
}

static int apply(struct tc_edit *e, const struct step *at, const struct tc_alteration *how)
{
    switch (how->kind) {
    case TC_ALTER_VALUE:
        return how->value.type == TC_FIELD_INT ? store_number(e, at, (uint64_t)how->value.int_value, false)
                                               : store(e, at, how->value);
    case TC_ALTER_ADD:
        return add(e, at, how->number);
    case TC_ALTER_ABSENT:
        return !at->is_list && tc_fields_repeated(at->holder, at->name)
                   ? tc_fields_remove(at->holder, at->name, at->element)
                   : tc_fields_clear(at->holder, at->name);
    case TC_ALTER_OMIT:
        return e->protocol->editor && e->protocol->editor->omit
                   ? e->protocol->editor->omit(at->holder, at->name, e->arena)
                   : TC_EUSAGE;
    case TC_ALTER_APPEND:
        return append(e, at);
    case TC_ALTER_COPY:
        return copy(e, at, how);
    default:
        return resize(e, at, how);
    }
}

int tc_alter(struct tc_edit *e, const char *path, const struct tc_alteration *alteration)
{
    struct trail trail;
    const struct step *at = follow(e, &e->m, path, &trail);
    int rc = at ? apply(e, at, alteration) : tc_edit_refuse(e, "the message has no such field");
    for (; rc == 0 && at > trail.steps; at--) { /* messages in bytes are encoded again, from the innermost on */
        struct tc_field_value value = at[-1].value;
        if (is_bytes(value.type) && (rc = pack(e, at->holder, at[-1].value.bytes, &value.bytes)) == 0)
            rc = store(e, at - 1, value);
    }
    return rc;
}
