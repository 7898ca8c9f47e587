/* Fast reading of operations and results: an oracle reads all of a run. */
#include "proxy/base/cursor.h"
#include "store.h"

/* The content of one field of a packed message. */
struct field {
    uint64_t number;
    struct tc_slice bytes;
};

static bool read_number(struct tc_slice *in, uint64_t *number)
{
    const int len = tc_varint_read(*in, 10, number);
    return len > 0 && tc_slice_take(in, (size_t)len).len > 0;
}

/* Reads the next field. Returns its tag (number and wire type), 0 at the end, or -1 if the field is neither a varint
 * nor bytes, or is cut off. */
static int read_field(struct tc_slice *in, struct field *field)
{
    uint64_t tag;
    if (in->len == 0)
        return 0;
    if (!read_number(in, &tag) || tag == 0 || tag > 0xff || !read_number(in, &field->number))
        return -1;
    if ((tag & 7) == 0)
        return (int)tag;
    if ((tag & 7) != 2 || field->number > in->len)
        return -1;
    field->bytes = tc_slice_take(in, (size_t)field->number);
    return (int)tag;
}

#define VARINT(id) ((id) << 3)
#define BYTES(id)  ((id) << 3 | 2)

int tc_store_operation_read(const struct tc_protocol *self, struct tc_slice bytes, struct tc_kv_operation *out)
{
    struct field field;
    int tag;
    *out = (struct tc_kv_operation){.code = TC_KV_GET};
    while ((tag = read_field(&bytes, &field)) > 0) {
        if (tag == VARINT(1) && field.number <= TC_KV_COMPARE_AND_SWAP)
            out->code = (enum tc_kv_code)field.number;
        else if (tag == BYTES(2))
            out->key = field.bytes;
        else if (tag == BYTES(3))
            out->value = field.bytes;
        else if (tag == BYTES(4))
            out->expected = field.bytes;
        else if (tag == VARINT(5))
            out->is_unordered = field.number != 0;
        else
            return TC_EMALFORMED;
    }
    return tag < 0 ? TC_EMALFORMED : 0;
}

int tc_store_result_read(const struct tc_protocol *self, struct tc_slice bytes, struct tc_kv_result *out)
{
    struct field field;
    int tag;
    *out = (struct tc_kv_result){.found = false};
    while ((tag = read_field(&bytes, &field)) > 0) {
        if (tag == VARINT(1))
            out->found = field.number != 0;
        else if (tag == BYTES(2))
            out->value = field.bytes;
        else
            return TC_EMALFORMED;
    }
    return tag < 0 ? TC_EMALFORMED : 0;
}
