/* Fields as one line of text, for notes, traces and the log. Bounded by the caller's buffer and by depth. */
#include "fields.h"
#include "fields_alloc.h"
#include "proxy/base/characters.h"
#include "proxy/base/order.h"
#include "proxy/base/words.h"

#define BYTES_SHOWN    8
#define TEXT_SHOWN     64
#define ELEMENTS_SHOWN 16

static void put_bytes(struct tc_text *w, struct tc_slice bytes)
{
    char digits[2 * BYTES_SHOWN + 1];
    tc_hex_write(digits, bytes.data, tc_min(bytes.len, BYTES_SHOWN));
    tc_text_add(w, "\"%s%s\"", digits, bytes.len > BYTES_SHOWN ? "…" : "");
}

static void put_string(struct tc_text *w, struct tc_slice text)
{
    tc_text_add(w, "\"");
    for (size_t i = 0; i < text.len && i < TEXT_SHOWN; i++) {
        const uint8_t c = text.data[i];
        if (c == '"' || c == '\\')
            tc_text_add(w, "\\%c", c);
        else if (c < 0x20 || c >= 0x7f)
            tc_text_add(w, "\\u%04x", c);
        else
            tc_text_add(w, "%c", c);
    }
    tc_text_add(w, text.len > TEXT_SHOWN ? "…\"" : "\"");
}

static void put_message(struct tc_text *w, struct tc_fields fields, unsigned depth);

static void put_number(struct tc_text *w, const ProtobufCFieldDescriptor *field, const struct tc_field_value *value)
{
    const ProtobufCEnumValue *named =
        field->type == PROTOBUF_C_TYPE_ENUM
            ? protobuf_c_enum_descriptor_get_value(field->descriptor, (int)value->int_value)
            : NULL;
    if (named)
        tc_text_add(w, "\"%s\"", named->name);
    else if (value->type == TC_FIELD_INT)
        tc_text_add(w, "%lld", (long long)value->int_value);
    else
        tc_text_add(w, "%llu", (unsigned long long)value->uint_value);
}

static void put_value(struct tc_text *w, const ProtobufCFieldDescriptor *field, const struct tc_field_value *value,
                      unsigned depth)
{
    switch (value->type) {
    case TC_FIELD_UINT:
    case TC_FIELD_INT:
        put_number(w, field, value);
        break;
    case TC_FIELD_BOOL:
        tc_text_add(w, value->uint_value ? "true" : "false");
        break;
    case TC_FIELD_BYTES:
        put_bytes(w, value->bytes);
        break;
    case TC_FIELD_STRING:
        put_string(w, value->bytes);
        break;
    case TC_FIELD_MESSAGE:
        put_message(w, value->message, depth + 1);
        break;
    case TC_FIELD_NONE:
        tc_text_add(w, "null");
        break;
    }
}

static void put_field(struct tc_text *w, struct tc_fields fields, const ProtobufCFieldDescriptor *field, unsigned depth)
{
    const size_t length = tc_fields_length(fields, field->name);
    struct tc_field_value value;
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        (void)tc_fields_get(fields, field->name, 0, &value);
        put_value(w, field, &value, depth);
        return;
    }
    tc_text_add(w, "[");
    for (size_t i = 0; i < length && i < ELEMENTS_SHOWN; i++) {
        tc_text_add(w, i > 0 ? "," : "");
        (void)tc_fields_get(fields, field->name, i, &value);
        put_value(w, field, &value, depth);
    }
    tc_text_add(w, length > ELEMENTS_SHOWN ? ",…]" : "]");
}

static void put_message(struct tc_text *w, struct tc_fields fields, unsigned depth)
{
    const ProtobufCMessageDescriptor *descriptor = fields.descriptor;
    if (!fields.base || depth > TC_FIELDS_DEPTH_MAX) {
        tc_text_add(w, "null");
        return;
    }
    tc_text_add(w, "{");
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        tc_text_add(w, i > 0 ? ",\"%s\":" : "\"%s\":", descriptor->fields[i].name);
        put_field(w, fields, &descriptor->fields[i], depth);
    }
    tc_text_add(w, "}");
}

const char *tc_fields_text(struct tc_fields fields, char *buffer, size_t size)
{
    if (size == 0)
        return buffer;
    struct tc_text w = tc_text_begin(buffer, size);
    put_message(&w, fields, 0);
    return buffer;
}
