/* A payload as messages, each of which holds the bytes of the next one. */
#include "parts.h"
#include "proxy/base/cursor.h"
#include "proxy/protocol/fields.h"

#include <string.h>

/* A field of fixed size may be filled up with zeros. */
static bool equals_text(const char *text, struct tc_slice bytes)
{
    while (bytes.len > 0 && bytes.data[bytes.len - 1] == 0)
        bytes.len--;
    return strlen(text) == bytes.len && (bytes.len == 0 || memcmp(text, bytes.data, bytes.len) == 0);
}

/* Takes what stands behind its length off the payload. */
static int take_prefixed(struct tc_slice *payload, struct tc_slice *out)
{
    uint64_t length;
    const int size = tc_varint_read(*payload, TC_LENGTH_VARINT_MAX, &length);
    if (size <= 0 || length > payload->len - (size_t)size)
        return TC_EMALFORMED;
    *out = (struct tc_slice){payload->data + size, (size_t)length};
    *payload = (struct tc_slice){out->data + length, payload->len - (size_t)size - (size_t)length};
    return 0;
}

/* The type for the value of a field in the head; NULL: messages of this kind are not described. */
static const void *find_typed_message(const struct tc_description *d, const struct tc_parts *parts)
{
    const struct tc_path *path = &d->message_by.path;
    struct tc_field_value value = {.type = TC_FIELD_UINT};
    if (!tc_path_read_number(path, parts, parts->head, &value.uint_value) &&
        tc_path_get(path, parts, parts->head, &value) != 0)
        return NULL;
    const uint64_t number = value.type == TC_FIELD_INT ? (uint64_t)value.int_value : value.uint_value;
    for (uint32_t i = 0; i < d->message_count; i++) {
        const struct tc_typed_message *m = &d->messages[i];
        const bool is_text = value.type == TC_FIELD_STRING || value.type == TC_FIELD_BYTES;
        if (is_text ? equals_text(m->key, value.bytes) : m->number == number)
            return m->type;
    }
    return NULL;
}

/* The type of the main message: by a field of the head, by the remote method that is called, or always the same. */
static int find_type(const struct tc_description *d, const struct tc_parts *parts, const void **type)
{
    struct tc_field_value method;
    *type = d->message_by.kind == TC_TERM_PATH ? find_typed_message(d, parts) : d->layers[0].type;
    if (parts->named && parts->named->type)
        *type = parts->named->type;
    if (d->call_method.kind != TC_TERM_PATH)
        return 0;
    if (tc_path_get(&d->call_method.path, parts, parts->prefix, &method) != 0)
        return TC_EMALFORMED;
    *type = d->method_type(d->schema, method.bytes, parts->call.part == TC_CALL_ANSWER);
    return *type ? 0 : TC_EMALFORMED;
}

uint32_t tc_described_row(const struct tc_description *d, const struct tc_field_value *value, bool is_answer)
{
    const bool is_text = value->type == TC_FIELD_STRING || value->type == TC_FIELD_BYTES;
    const uint64_t number = value->type == TC_FIELD_INT ? (uint64_t)value->int_value : value->uint_value;
    for (uint32_t i = 0; i < d->says_count; i++) {
        const struct tc_saying *says = &d->says[i];
        if (!says->type && !says->is_inline && (says->is_answer == is_answer || d->is_standard) &&
            (is_text ? equals_text(says->call ? says->call : says->key, value->bytes)
                     : says->has_number && says->number == number))
            return i + 1;
    }
    return 0;
}

/* The row for the value of the type field in these parts; 0: none. A query is no part of an HTTP path. */
static uint32_t find_parts_row(const struct tc_described *p, const struct tc_parts *parts, struct tc_fields outer)
{
    const struct tc_description *d = p->description;
    const struct tc_term *by = tc_described_chooser(d);
    const bool is_answer = parts->call.part == TC_CALL_ANSWER;
    struct tc_field_value value;
    uint64_t number;
    if (by->kind == TC_TERM_FUNCTION)
        return parts->has_type ? tc_described_row(d, &parts->type, is_answer) : 0;
    if (tc_path_read_number(&by->path, parts, outer, &number) && number < TC_ROWS_BY_NUMBER && !is_answer)
        return p->rows_by_number[number];
    if (by->kind != TC_TERM_PATH)
        return 0;
    if (tc_path_get(&by->path, parts, outer, &value) != 0) /* a number that others have is left out where it is 0 */
        return d->codec->describes_itself && p->type.read > 0 && !is_answer ? p->rows_by_number[0] : 0;
    const uint32_t row = tc_described_row(d, &value, is_answer);
    const bool is_path = row == 0 && by->path.root == TC_PATH_CALL && value.bytes.len > 0;
    const uint8_t *query = is_path ? memchr(value.bytes.data, '?', value.bytes.len) : NULL;
    if (!query)
        return row;
    value.bytes.len = (size_t)(query - value.bytes.data);
    return tc_described_row(d, &value, is_answer);
}

/* Sets parts->type by the function `type`. */
static int ask_type(struct tc_described *p, struct tc_fields outer, struct tc_arena *arena, struct tc_parts *parts)
{
    const struct tc_scope scope = tc_parts_scope(parts, outer);
    struct tc_answer answer;
    int rc = tc_described_ask(p, p->description->type.function, &scope, arena, &answer);
    parts->has_type = answer.kind == TC_ANSWER_BYTES || answer.kind == TC_ANSWER_NUMBER;
    parts->type = (struct tc_field_value){.type = answer.kind == TC_ANSWER_BYTES ? TC_FIELD_STRING : TC_FIELD_UINT,
                                          .uint_value = answer.number,
                                          .bytes = answer.bytes};
    if (rc == 0 && !parts->has_type && answer.kind != TC_ANSWER_NONE)
        rc = tc_described_fail(p, parts->is_forged, scope.bytes, "type",
                               "expected the key of an entry or nil as its result");
    return rc == 0 ? 0 : tc_parts_fail(p, parts, arena);
}

/* Decodes the layer that the message's row describes. */
static int read_body(struct tc_described *p, struct tc_arena *arena, struct tc_parts *parts)
{
    const struct tc_description *d = p->description;
    const uint32_t count = parts->layer_count;
    struct tc_parts_layer *body = &parts->layers[count];
    const struct tc_fields outer = count > 0 ? parts->layers[count - 1].fields : parts->head;
    if (parts->row == 0 && d->type.kind == TC_TERM_FUNCTION && outer.base && ask_type(p, outer, arena, parts) != 0)
        return TC_EMALFORMED;
    if (parts->row == 0) /* else the name on the link has chosen it */
        parts->row = find_parts_row(p, parts, outer);
    const void *type = parts->row > 0 ? d->says[parts->row - 1].body : NULL;
    if (!type || count == 0 || tc_path_get_bytes(&d->layers[count - 1].next, parts, outer, &body->bytes) != 0)
        return 0;
    parts->layer_count++;
    return d->codec->decode(d->schema, type, body->bytes, arena, &body->fields, NULL);
}

/* The layers behind the first one, where the encoding describes itself. */
static int read_wrapped(const struct tc_description *d, struct tc_arena *arena, struct tc_parts *parts)
{
    for (uint32_t i = 1; i < d->layer_count; i++) {
        const int rc =
            tc_wrapped_get(&d->layers[i - 1].next, parts, parts->layers[i - 1].fields, arena, &parts->layers[i]);
        if (rc != 0)
            return rc == TC_ENOT_FOUND ? 0 : rc;
        parts->layer_count = i + 1;
    }
    return 0;
}

/* Decodes the layers that the parts do not have yet; `bytes` are those of the next one. */
static int read_layers(const struct tc_description *d, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                       struct tc_parts *parts)
{
    for (uint32_t i = parts->layer_count; i < d->layer_count; i++) {
        struct tc_parts_layer *layer = &parts->layers[i];
        layer->bytes = bytes;
        const int rc = d->codec->decode(d->schema, type, bytes, arena, &layer->fields, NULL);
        if (rc != 0)
            return rc;
        parts->layer_count = i + 1;
        if (d->codec->describes_itself)
            return read_wrapped(d, arena, parts);
        if (i + 1 < d->layer_count && tc_path_get_bytes(&d->layers[i].next, parts, layer->fields, &bytes) != 0)
            return 0; /* this message holds no other */
        type = d->layers[i + 1 < d->layer_count ? i + 1 : i].type;
    }
    return 0;
}

/* Takes the first of two messages off the payload; *main is the other. */
__attribute__((noinline)) static int read_prefix(const struct tc_description *d, struct tc_arena *arena,
                                                 struct tc_parts *parts, struct tc_slice *main)
{
    struct tc_slice rest = parts->plain;
    int rc = take_prefixed(&rest, &parts->prefix_bytes);
    if (rc == 0)
        rc = d->codec->decode(d->schema, d->prefix_type, parts->prefix_bytes, arena, &parts->prefix, NULL);
    if (rc == 0)
        rc = take_prefixed(&rest, main);
    return rc == 0 && rest.len > 0 ? TC_EMALFORMED : rc;
}

int tc_parts_read(struct tc_described *p, struct tc_slice frame, bool is_forged, struct tc_arena *arena,
                  struct tc_parts *parts)
{
    const struct tc_description *d = p->description;
    const void *type;
    memset(parts, 0, offsetof(struct tc_parts, frame));
    parts->is_forged = is_forged;
    int rc = d->frame.kind == TC_FRAME_RAW ? TC_EMALFORMED : tc_parts_open(p, frame, arena, parts);
    if (rc != 0 || parts->call.status == TC_CALL_TUNNEL || tc_call_is_long(&parts->call))
        return rc != 0 ? rc : TC_EMALFORMED;
    if (d->frame.kind == TC_FRAME_PIECE && !parts->named)
        return 0;
    if (d->compression && (d->message_by.kind != TC_TERM_PATH || find_typed_message(d, parts)))
        rc = tc_parts_decompress(d, arena, parts);
    parts->plain = parts->payload;
    if (rc == 0 && d->plain != TC_PLAIN_PAYLOAD && (parts->payload.len > 0 || parts->call.part != TC_CALL_ANSWER))
        rc = tc_parts_translate(p, arena, parts);
    struct tc_slice bytes = parts->plain;
    if (rc == 0 && d->prefix_type)
        rc = read_prefix(d, arena, parts, &bytes);
    if (rc == 0)
        rc = find_type(d, parts, &type);
    if (rc == 0 && bytes.len == 0 && parts->call.part == TC_CALL_ANSWER)
        return 0; /* it says only that the request arrived */
    if (rc == 0 && !type && d->message_by.kind == TC_TERM_PATH)
        return 0;
    if (rc == 0)
        rc = read_layers(d, type, bytes, arena, parts);
    return rc != 0 ? rc : read_body(p, arena, parts);
}

/* Begins with the layer that has the message's type, else with the first one. */
static int read_from_message(const struct tc_description *d, struct tc_fields message, struct tc_arena *arena,
                             struct tc_parts *parts)
{
    struct tc_slice bytes;
    uint32_t at = d->layer_count - 1;
    while (at > 0 && d->layers[at].type != message.descriptor)
        at--;
    memset(parts->layers, 0, sizeof parts->layers);
    parts->layers[at].fields = message;
    parts->layer_count = at + 1;
    if (d->codec->describes_itself)
        return read_wrapped(d, arena, parts);
    if (at + 1 == d->layer_count || tc_path_get_bytes(&d->layers[at].next, parts, message, &bytes) != 0)
        return 0;
    return read_layers(d, d->layers[at + 1].type, bytes, arena, parts);
}

int tc_parts_read_inner(struct tc_described *p, const struct tc_parts *outer, const struct tc_field_value *value,
                        struct tc_arena *arena, struct tc_parts *parts)
{
    const struct tc_description *d = p->description;
    const bool is_message = value->type == TC_FIELD_MESSAGE;
    int rc = 0;
    memset(parts, 0, offsetof(struct tc_parts, first));
    parts->is_forged = outer->is_forged;
    parts->payload = parts->plain = is_message ? (struct tc_slice){NULL, 0} : value->bytes;
    if (!is_message && d->plain != TC_PLAIN_PAYLOAD)
        rc = tc_parts_translate(p, arena, parts);
    if (rc == 0 && is_message)
        rc = read_from_message(d, value->message, arena, parts);
    else if (rc == 0 && (d->layers[0].type || d->codec->describes_itself))
        rc = read_layers(d, d->layers[0].type, parts->plain, arena, parts);
    else if (rc == 0)
        rc = TC_EMALFORMED;
    return rc != 0 ? rc : read_body(p, arena, parts);
}

static uint8_t *put_prefixed(uint8_t *at, struct tc_slice bytes)
{
    at += tc_varint_write(at, bytes.len);
    if (bytes.len > 0)
        memcpy(at, bytes.data, bytes.len);
    return at + bytes.len;
}

/* Both messages, each behind its length. */
static int join_prefix(const struct tc_description *d, const struct tc_parts *parts, struct tc_arena *arena,
                       struct tc_slice *payload)
{
    struct tc_slice first;
    const int rc = d->codec->encode(d->schema, parts->prefix, parts->prefix_bytes, arena, &first);
    if (rc != 0)
        return rc;
    uint8_t *bytes = tc_arena_alloc(arena, first.len + payload->len + 20);
    if (!bytes)
        return TC_ELIMIT;
    const uint8_t *end = put_prefixed(put_prefixed(bytes, first), *payload);
    *payload = (struct tc_slice){bytes, (size_t)(end - bytes)};
    return 0;
}

int tc_parts_write(struct tc_described *p, const struct tc_parts *parts, struct tc_arena *arena, struct tc_slice *frame)
{
    const struct tc_description *d = p->description;
    struct tc_slice bytes = parts->payload; /* without layers: as it came */
    if (parts->layer_count == 0)
        return tc_parts_close(p, parts, bytes, arena, frame);
    for (uint32_t i = parts->layer_count; i-- > 0;) {
        const struct tc_parts_layer *layer = &parts->layers[i];
        int rc = d->codec->encode(d->schema, layer->fields, layer->bytes, arena, &bytes);
        if (rc != 0)
            return rc;
        if (i == 0)
            break;
        struct tc_field_value old;
        const struct tc_fields outer = parts->layers[i - 1].fields;
        rc = tc_path_get(&d->layers[i - 1].next, parts, outer, &old);
        if (d->codec->describes_itself)
            rc = tc_wrapped_set(&d->layers[i - 1].next, parts, outer, bytes, arena);
        else if (rc == 0 && !tc_slices_equal(old.bytes, bytes))
            rc = tc_path_set(&d->layers[i - 1].next, parts, outer,
                             &(struct tc_field_value){.type = old.type, .bytes = bytes}, arena);
        if (rc != 0)
            return rc;
    }
    int rc = d->prefix_type ? join_prefix(d, parts, arena, &bytes) : 0;
    if (rc == 0 && d->plain != TC_PLAIN_PAYLOAD && tc_slices_equal(bytes, parts->plain))
        bytes = parts->payload; /* a translator may have several forms for one message */
    else if (rc == 0 && d->plain != TC_PLAIN_PAYLOAD)
        rc = tc_parts_translate_back(p, parts, bytes, arena, &bytes);
    else if (rc == 0 && d->is_standard && !tc_slices_equal(bytes, parts->plain))
        rc = tc_adapter_rebuild(p, parts, arena, &bytes);
    return rc != 0 ? rc : tc_parts_close(p, parts, bytes, arena, frame);
}

/* ---- frames that do not decode ---- */

/* Whether it begins as data of gzip, zlib, Zstandard, LZ4 or framed Snappy do. */
static bool is_packed(struct tc_slice bytes)
{
    static const char *const magics[] = {"\x1f\x8b\x08", "\x78\x01",         "\x78\x5e",         "\x78\x9c",
                                         "\x78\xda",     "\x28\xb5\x2f\xfd", "\x04\x22\x4d\x18", "\xff\x06"};
    for (size_t i = 0; i < sizeof magics / sizeof *magics; i++)
        if (bytes.len > 8 && memcmp(bytes.data, magics[i], strlen(magics[i])) == 0)
            return true;
    return false;
}

static bool has_vital_answers(const struct tc_description *d)
{
    for (uint32_t i = 0; i < d->says_count; i++)
        if (tc_kind_is_vital(d->rows[i + 1].kind) && (d->says[i].is_answer || d->says[i].type))
            return true;
    return false;
}

struct tc_undecoded tc_described_undecoded(const struct tc_described *protocol, struct tc_slice frame)
{
    const struct tc_description *d = protocol->description;
    struct tc_parts parts = {.payload = frame};
    struct tc_arena arena;
    tc_arena_init(&arena, TC_LARGE_FRAME_MAX);
    if (d->frame.open == 0) /* else the payload would be in the arena. Its head may be what does not decode */
        (void)tc_parts_open(tc_described_of(&protocol->base), frame, &arena, &parts);
    tc_arena_free(&arena);
    struct tc_undecoded out = {.payload = parts.payload, .row = parts.row};
    if (parts.call.status == TC_CALL_TUNNEL)
        return (struct tc_undecoded){.cause = TC_UNDECODED_TUNNEL};
    out.cause = tc_call_is_long(&parts.call)                  ? TC_UNDECODED_LONG
                : !d->compression && is_packed(parts.payload) ? TC_UNDECODED_PACKED
                                                              : TC_UNDECODED_OTHER;
    if (tc_described_chooser(d)->path.root == TC_PATH_CALL && out.row == 0 && !protocol->has_typed_rows) {
        out.row = find_parts_row(protocol, &parts, (struct tc_fields){0});
        out.is_left_out = !tc_kind_is_vital(d->rows[out.row].kind);
    }
    out.is_left_out |= parts.call.part == TC_CALL_ANSWER && !has_vital_answers(d);
    return out;
}
