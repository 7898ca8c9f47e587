/* Messages in RLP (rlp.h). A struct is a list of its fields, and a Vec a list of its elements. Unsigned numbers, bool,
 * enums without data, String, Bytes and [u8; N] are strings. These types have a meaning of their own:
 *
 *   Uint, U256, u128   a number of any size; its field has the bytes, the highest first
 *   Fixed<u32>         a number with all its bytes, leading zeros included
 *   Raw                any one item, as it is encoded
 *   Rest               all items that are left in the list, as they are encoded
 *   Option<T>          absent if the list has ended
 *   OrEmpty<T>         absent if the item is an empty string; OrEmptyList<T>: if it is an empty list
 *   Encoded<T>         a string that holds an encoded T
 *   Prefixed<N, T>     a string of N bytes and an encoded T, with the fields `prefix` and `value`
 *   enum with data     a typed transaction of EIP-2718. A list is the variant with the number 0. A string holds the
 *                      number of another variant and its encoded data. A variant of the type Raw or Bytes takes the
 * rest. */
#include "layout_parts.h"
#include "output.h"
#include "rlp.h"

#include <string.h>

static void *find_member(const ProtobufCMessage *message, unsigned offset)
{
    return (uint8_t *)message + offset;
}

/* The item that stands for an absent value; empty where that has no item. */
static struct tc_slice get_absent_item(const struct tc_layout *option)
{
    return (struct tc_slice){(const uint8_t *)(option->form == TC_FORM_OR_EMPTY ? "\x80" : "\xc0"),
                             option->form != TC_FORM_USUAL};
}

static bool has_bytes(const struct tc_layout *layout)
{
    return layout->kind == TC_LAYOUT_BYTES || layout->kind == TC_LAYOUT_STRING;
}

/* Whether a string is a number without leading zeros. */
static bool omits_zeros(const struct tc_layout *layout)
{
    return has_bytes(layout) ? layout->form == TC_FORM_BIG : !layout->is_fixed;
}

/* SIZE_MAX: the bytes are not whole items. */
static size_t count_items(struct tc_cursor c)
{
    size_t count = 0;
    for (; tc_cursor_left(&c) > 0; count++)
        (void)tc_rlp_next(&c);
    return tc_cursor_ok(&c) ? count : SIZE_MAX;
}

/* ---- reading: after an error, nothing more is read ---- */

static ProtobufCMessage *read_message(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout,
                                      unsigned depth);

static bool expect(struct tc_layout_decoder *r, bool condition, const char *what)
{
    return condition ? r->rc == 0 : tc_layout_fail(r, TC_EMALFORMED, what);
}

/* Remembers the place for the message of an error. */
static void mark_place(struct tc_layout_decoder *r, struct tc_cursor c)
{
    if (r->rc == 0 && tc_cursor_left(&c) > 0)
        r->start = tc_cursor_rest(&c).data;
}

static struct tc_rlp_item take_item(struct tc_layout_decoder *r, struct tc_cursor *c)
{
    mark_place(r, *c);
    (void)expect(r, tc_cursor_left(c) > 0, "one more item (a field that may be missing is an Option)");
    const struct tc_rlp_item item = tc_rlp_next(c);
    return expect(r, tc_cursor_ok(c), "a whole item of RLP in its shortest form") ? item : (struct tc_rlp_item){0};
}

static struct tc_slice take_content(struct tc_layout_decoder *r, struct tc_cursor *c, bool is_list)
{
    const struct tc_rlp_item item = take_item(r, c);
    (void)expect(r, item.is_list == is_list, is_list ? "a list, not a string" : "a string, not a list");
    return item.content;
}

static void expect_end(struct tc_layout_decoder *r, struct tc_cursor c)
{
    mark_place(r, c);
    (void)expect(r, tc_cursor_done(&c), "no more items (a last field of the type Rest takes them)");
}

static uint64_t get_number_max(const struct tc_layout *layout)
{
    if (layout->kind == TC_LAYOUT_INTEGER)
        return UINT64_MAX >> (64 - 8 * layout->size);
    return layout->kind == TC_LAYOUT_BOOL ? 1 : INT32_MAX;
}

static struct tc_slice read_bytes(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout)
{
    if (layout->form == TC_FORM_RAW)
        return take_item(r, c).whole;
    if (layout->form == TC_FORM_REST) {
        (void)expect(r, count_items(*c) != SIZE_MAX, "whole items of RLP");
        return tc_cursor_rest(c);
    }
    const struct tc_slice bytes =
        layout->form == TC_FORM_BARE ? tc_cursor_bytes(c, layout->count) : take_content(r, c, false);
    (void)expect(r, !layout->is_fixed || bytes.len == layout->count, "as many bytes as its type has");
    (void)expect(r, !omits_zeros(layout) || bytes.len == 0 || bytes.data[0] != 0, "a number without leading zeros");
    return bytes;
}

static void read_number(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout, void *into)
{
    const struct tc_slice digits = read_bytes(r, c, layout);
    uint64_t value = 0;
    for (size_t i = 0; i < digits.len; i++)
        value = value << 8 | digits.data[i];
    (void)expect(r, digits.len <= sizeof value && value <= get_number_max(layout), "a number in its range");
    if (layout->size == 8)
        *(uint64_t *)into = value;
    else
        *(uint32_t *)into = (uint32_t)value;
}

/* A value that is neither a list nor an Option. */
static void read_single(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout,
                        unsigned depth, void *into)
{
    if (layout->descriptor) {
        *(ProtobufCMessage **)into = read_message(r, c, layout, depth + 1);
    } else if (layout->kind == TC_LAYOUT_ENCODED) {
        struct tc_cursor content = tc_cursor_over(take_content(r, c, false));
        read_single(r, &content, layout->inner, depth, into);
        expect_end(r, content);
    } else if (has_bytes(layout)) {
        const struct tc_slice bytes = read_bytes(r, c, layout);
        *(ProtobufCBinaryData *)into = (ProtobufCBinaryData){bytes.len, bytes.len ? (uint8_t *)bytes.data : NULL};
    } else if (layout->kind == TC_LAYOUT_UNIT) {
        *(protobuf_c_boolean *)into = 1;
    } else {
        read_number(r, c, layout, into);
    }
}

static void read_list(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout,
                      const ProtobufCFieldDescriptor *field, unsigned depth, ProtobufCMessage *message)
{
    struct tc_cursor items = tc_cursor_over(take_content(r, c, true));
    const size_t count = count_items(items), size = tc_fields_element_size(field);
    if (!expect(r, count != SIZE_MAX, "whole items of RLP") ||
        !expect(r, !layout->is_fixed || count == layout->count, "as many items as its array has") || count == 0)
        return;
    uint8_t *list = tc_arena_alloc(r->arena, count * size);
    if (!list)
        (void)tc_layout_fail(r, TC_ELIMIT, NULL);
    for (size_t i = 0; list && i < count && r->rc == 0; i++)
        read_single(r, &items, layout->inner, depth, list + i * size);
    expect_end(r, items);
    *(uint8_t **)find_member(message, field->offset) = list;
    *(size_t *)find_member(message, field->quantifier_offset) = count;
}

/* Whether an Option has no value here. The item that says so is consumed. */
static bool skip_absent(struct tc_cursor *c, const struct tc_layout *option)
{
    const struct tc_slice absent = get_absent_item(option);
    struct tc_cursor ahead = *c;
    if (absent.len == 0)
        return tc_cursor_left(c) == 0;
    if (tc_cursor_u8(&ahead) != absent.data[0])
        return false;
    *c = ahead;
    return true;
}

static void read_part(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout_part *part,
                      unsigned depth, ProtobufCMessage *message)
{
    const struct tc_layout *layout = part->layout;
    r->type = message->descriptor->name;
    r->field = part->name;
    if (part->field == 0) {
        while (layout->kind != TC_LAYOUT_MISSING && layout->inner)
            layout = layout->inner;
        if (layout->kind == TC_LAYOUT_MISSING)
            (void)tc_layout_fail(r, TC_EUNSUPPORTED, layout->name);
        return;
    }
    const ProtobufCFieldDescriptor *field = &message->descriptor->fields[part->field - 1];
    if (layout->kind == TC_LAYOUT_LIST) {
        read_list(r, c, layout, field, depth, message);
    } else if (layout->kind != TC_LAYOUT_OPTION) {
        read_single(r, c, layout, depth, find_member(message, field->offset));
    } else if (!skip_absent(c, layout)) {
        if (field->type != PROTOBUF_C_TYPE_MESSAGE)
            *(protobuf_c_boolean *)find_member(message, field->quantifier_offset) = 1;
        read_single(r, c, layout->inner, depth, find_member(message, field->offset));
    }
}

static bool has_type_byte(const struct tc_layout_part *variant)
{
    return variant->tag > 0 && !has_bytes(variant->layout);
}

/* NULL: no variant fits. */
static const struct tc_layout_part *find_variant(const struct tc_layout *choice, struct tc_rlp_item item)
{
    const struct tc_layout_part *raw = NULL;
    for (const struct tc_layout_part *part = choice->parts; part < choice->parts + choice->part_count; part++) {
        if (has_bytes(part->layout))
            raw = part;
        else if (part->tag == 0 ? item.is_list
                                : !item.is_list && item.content.len > 0 && item.content.data[0] == part->tag)
            return part;
    }
    return raw;
}

static void read_variant(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout,
                         unsigned depth, ProtobufCMessage *message)
{
    const struct tc_rlp_item item = take_item(r, c);
    const struct tc_layout_part *part = find_variant(layout, item);
    if (!expect(r, part != NULL, "the number of a variant (a variant of the type Raw takes all others)") || !part)
        return;
    struct tc_cursor data = tc_cursor_over(has_type_byte(part) ? item.content : item.whole);
    (void)tc_cursor_bytes(&data, has_type_byte(part));
    read_part(r, &data, part, depth, message);
    expect_end(r, data);
    if (r->rc == 0)
        *(uint32_t *)find_member(message, message->descriptor->fields[part->field - 1].quantifier_offset) = part->field;
}

static void read_struct(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout,
                        unsigned depth, ProtobufCMessage *message)
{
    struct tc_cursor items = tc_cursor_over(take_content(r, c, layout->form != TC_FORM_PREFIXED));
    for (uint32_t i = 0; i < layout->part_count && r->rc == 0; i++)
        read_part(r, &items, &layout->parts[i], depth, message);
    if (r->rc != 0)
        return;
    r->type = layout->descriptor->name;
    r->field = NULL;
    expect_end(r, items);
}

static ProtobufCMessage *read_message(struct tc_layout_decoder *r, struct tc_cursor *c, const struct tc_layout *layout,
                                      unsigned depth)
{
    if (!expect(r, depth <= TC_FIELDS_DEPTH_MADE_MAX, "messages that are nested at most 32 deep"))
        return NULL;
    ProtobufCMessage *message = tc_fields_make(layout->descriptor, r->arena);
    if (!message)
        (void)tc_layout_fail(r, TC_ELIMIT, NULL);
    else if (layout->kind == TC_LAYOUT_CHOICE)
        read_variant(r, c, layout, depth, message);
    else if (layout->form == TC_FORM_BARE)
        read_part(r, c, layout->parts, depth, message);
    else
        read_struct(r, c, layout, depth, message);
    return r->rc == 0 ? message : NULL;
}

ProtobufCMessage *tc_layout_read_rlp(struct tc_layout_decoder *r, const struct tc_layout *layout)
{
    struct tc_cursor c = tc_cursor_over((struct tc_slice){r->at, (size_t)(r->end - r->at)});
    r->type = layout->descriptor->name;
    ProtobufCMessage *message = read_message(r, &c, layout, 0);
    r->at = r->end - tc_cursor_left(&c);
    return message;
}

/* ---- writing: errors stay in the output ---- */

static void require(struct tc_output *out, bool condition)
{
    if (!condition)
        (void)tc_output_fail(out, TC_EUSAGE);
}

/* Makes what was written since `start` the content of an item. */
static void close_item(struct tc_output *out, size_t start, bool is_list)
{
    uint8_t head[TC_RLP_HEAD_MAX] = {0};
    const size_t len = out->len - start;
    const size_t size = tc_rlp_head(head, is_list, (struct tc_slice){len > 0 ? out->data + start : NULL, len});
    if (!tc_output_put(out, head, size))
        return;
    memmove(out->data + start + size, out->data + start, len);
    memcpy(out->data + start, head, size);
}

static void put_bytes(struct tc_output *out, const struct tc_layout *layout, const ProtobufCBinaryData *from)
{
    struct tc_slice bytes = {from->data, from->len};
    const size_t start = out->len;
    while (omits_zeros(layout) && bytes.len > 0 && bytes.data[0] == 0)
        bytes = (struct tc_slice){bytes.data + 1, bytes.len - 1};
    require(out, !layout->is_fixed || bytes.len == layout->count);
    (void)tc_output_put(out, bytes.data, bytes.len);
    if (layout->form == TC_FORM_RAW)
        require(out, count_items(tc_cursor_over(bytes)) == 1);
    else if (layout->form == TC_FORM_REST)
        require(out, count_items(tc_cursor_over(bytes)) != SIZE_MAX);
    else if (layout->form != TC_FORM_BARE)
        close_item(out, start, false);
}

static void put_number(struct tc_output *out, const struct tc_layout *layout, const void *from)
{
    uint8_t digits[8] = {0};
    struct tc_writer w = tc_writer_into(digits, sizeof digits);
    const uint64_t value = layout->size == 8 ? *(const uint64_t *)from : *(const uint32_t *)from;
    const size_t len = layout->is_fixed ? layout->count : sizeof digits;
    require(out, value <= get_number_max(layout));
    tc_writer_u64(&w, value);
    put_bytes(out, layout, &(ProtobufCBinaryData){len, digits + sizeof digits - len});
}

static void put_single(struct tc_output *out, const struct tc_layout *layout, const void *from)
{
    const size_t start = out->len;
    if (layout->descriptor) {
        tc_layout_put_rlp(out, layout, *(const ProtobufCMessage *const *)from);
    } else if (layout->kind == TC_LAYOUT_ENCODED) {
        put_single(out, layout->inner, from);
        close_item(out, start, false);
    } else if (has_bytes(layout)) {
        put_bytes(out, layout, from);
    } else if (layout->kind != TC_LAYOUT_UNIT) {
        put_number(out, layout, from);
    }
}

static void put_part(struct tc_output *out, const struct tc_layout_part *part, const ProtobufCMessage *message)
{
    const struct tc_layout *layout = part->layout;
    if (part->field == 0) {
        require(out, layout->kind == TC_LAYOUT_UNIT);
        return;
    }
    const ProtobufCFieldDescriptor *field = &message->descriptor->fields[part->field - 1];
    const void *from = find_member(message, field->offset);
    if (layout->kind == TC_LAYOUT_LIST) {
        const size_t start = out->len, count = *(const size_t *)find_member(message, field->quantifier_offset);
        require(out, !layout->is_fixed || count == layout->count);
        for (size_t i = 0; i < count && out->rc == 0; i++)
            put_single(out, layout->inner, *(const uint8_t *const *)from + i * tc_fields_element_size(field));
        close_item(out, start, true);
    } else if (layout->kind != TC_LAYOUT_OPTION) {
        put_single(out, layout, from);
    } else if (tc_layout_is_there(field, message)) {
        put_single(out, layout->inner, from);
    } else {
        const struct tc_slice absent = get_absent_item(layout);
        (void)tc_output_put(out, absent.data, absent.len);
    }
}

static void put_variant(struct tc_output *out, const struct tc_layout *layout, const ProtobufCMessage *message)
{
    const struct tc_layout_part *part = tc_layout_find_chosen(layout, message);
    const size_t start = out->len;
    require(out, part != NULL);
    if (part && has_type_byte(part)) {
        const uint8_t type = (uint8_t)part->tag;
        require(out, type == part->tag);
        (void)tc_output_put(out, &type, 1);
        put_part(out, part, message);
        close_item(out, start, false);
    } else if (part) {
        put_part(out, part, message);
    }
}

static void put_struct(struct tc_output *out, const struct tc_layout *layout, const ProtobufCMessage *message)
{
    const size_t start = out->len;
    bool has_ended = false; /* An item after an absent Option would be read in its place. */
    for (uint32_t i = 0; i < layout->part_count && out->rc == 0; i++) {
        const struct tc_layout_part *part = &layout->parts[i];
        const size_t before = out->len;
        put_part(out, part, message);
        require(out, !has_ended || out->len == before);
        if (out->rc == 0 && part->layout->kind == TC_LAYOUT_OPTION && out->len == before)
            has_ended |= !tc_layout_is_there(&message->descriptor->fields[part->field - 1], message);
    }
    if (layout->form != TC_FORM_BARE)
        close_item(out, start, layout->form != TC_FORM_PREFIXED);
}

void tc_layout_put_rlp(struct tc_output *out, const struct tc_layout *layout, const ProtobufCMessage *message)
{
    require(out, message != NULL);
    if (message && layout->kind == TC_LAYOUT_CHOICE)
        put_variant(out, layout, message);
    else if (message)
        put_struct(out, layout, message);
}
