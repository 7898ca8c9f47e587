/* Messages of JSON or MessagePack inside a field: as an object, or encoded as text, bytes, a list of bytes, base64 or
 * hexadecimal digits. A changed one is written in the form that the field has. */
#include "parts.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/msgpack_codec.h"

enum form { FORM_OBJECT, FORM_PLAIN, FORM_LISTED, FORM_HEX, FORM_BASE64 };

struct content {
    enum form form;
    struct tc_field_value field;
    struct tc_slice bytes;
};

static int read_content(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields outer,
                        struct tc_arena *arena, struct content *out)
{
    *out = (struct content){.form = FORM_PLAIN};
    if (tc_path_get(path, parts, outer, &out->field) != 0)
        return TC_ENOT_FOUND;
    out->bytes = out->field.bytes;
    if (out->field.type == TC_FIELD_MESSAGE) {
        out->form = FORM_OBJECT;
        out->bytes = tc_json_source(out->field.message);
    } else if (tc_listed_get(path, parts, outer, arena, &out->bytes) == 0) {
        out->form = FORM_LISTED;
    } else if (tc_text_decode(out->field.bytes, true, arena, &out->bytes) == 0) {
        out->form = FORM_HEX;
    } else if (tc_text_decode(out->field.bytes, false, arena, &out->bytes) == 0) {
        out->form = FORM_BASE64;
    }
    return out->bytes.len > 0 ? 0 : TC_ENOT_FOUND;
}

int tc_wrapped_get(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields outer,
                   struct tc_arena *arena, struct tc_parts_layer *inner)
{
    struct content content;
    const int rc = read_content(path, parts, outer, arena, &content);
    *inner = (struct tc_parts_layer){content.field.message, content.bytes};
    if (rc != 0 || content.form == FORM_OBJECT)
        return rc;
    const bool is_json = content.bytes.data[0] < 0x80; /* in MessagePack, such a byte is a whole number */
    return (is_json ? &tc_json_codec : &tc_msgpack_codec)
        ->decode(NULL, NULL, inner->bytes, arena, &inner->fields, NULL);
}

int tc_wrapped_set(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields outer,
                   struct tc_slice bytes, struct tc_arena *arena)
{
    struct content old;
    int rc = read_content(path, parts, outer, arena, &old);
    if (rc != 0 || old.form == FORM_OBJECT || tc_slices_equal(old.bytes, bytes))
        return rc;
    if (old.form == FORM_LISTED)
        return tc_listed_set(path, parts, outer, bytes, arena);
    if (old.form != FORM_PLAIN)
        rc = tc_text_encode_like(bytes, old.form == FORM_HEX, old.field.bytes, arena, &bytes);
    old.field.bytes = bytes;
    return rc != 0 ? rc : tc_path_set(path, parts, outer, &old.field, arena);
}
