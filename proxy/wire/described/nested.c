/* Values that are lists or messages: everything in them goes into one digest. */
#include "parts.h"
#include "proxy/wire/schema/json.h"
#include "reference/protocol/crypto.h"

#define LISTED_MAX 64 /* bytes of the longest digest */

/* The digest of what was added so far. While all of that was bytes, they are kept instead. */
struct sum {
    uint8_t digest[32];
    uint8_t listed[LISTED_MAX];
    size_t listed_len, count;
};

static void add_bytes(struct sum *sum, uint8_t tag, struct tc_slice bytes)
{
    uint8_t block[65] = {tag};
    memcpy(block + 1, sum->digest, 32);
    tc_digest_sha256(bytes.len > 0 ? bytes : (struct tc_slice){block, 0}, block + 33);
    tc_digest_sha256((struct tc_slice){block, sizeof block}, sum->digest);
}

static void add_number(struct sum *sum, uint8_t tag, uint64_t number)
{
    uint8_t bytes[8];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(number >> (8 * i));
    add_bytes(sum, tag, (struct tc_slice){bytes, sizeof bytes});
}

static void add_message(struct sum *sum, struct tc_fields message);

/* Recursion ends, as decoders bound the depth of messages. */
static void add_element(struct sum *sum, struct tc_fields message, const ProtobufCFieldDescriptor *field, size_t index)
{
    struct tc_field_value value;
    if (tc_fields_read(message, field, index, &value) != 0) { /* floating point */
        const size_t size = tc_fields_element_size(field);
        const uint8_t *at = tc_fields_at(&message, field->offset);
        if (field->label == PROTOBUF_C_LABEL_REPEATED)
            memcpy((void *)&at, tc_fields_at(&message, field->offset), sizeof(void *));
        add_bytes(sum, 'f', (struct tc_slice){at + index * size, size});
    } else if (value.type == TC_FIELD_MESSAGE) {
        add_message(sum, value.message);
    } else if (value.type == TC_FIELD_STRING || value.type == TC_FIELD_BYTES) {
        add_bytes(sum, 's', value.bytes);
    } else {
        add_number(sum, value.type == TC_FIELD_BOOL ? 'b' : 'n', value.uint_value);
    }
}

static void add_message(struct sum *sum, struct tc_fields message)
{
    const ProtobufCMessageDescriptor *type = message.descriptor;
    const ProtobufCMessage *base = message.base;
    for (size_t i = 0; i < tc_fields_count(message); i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[type->fields_sorted_by_name[i]];
        const size_t count = tc_fields_length(message, field->name);
        if (count > 0)
            add_bytes(sum, '.', (struct tc_slice){(const uint8_t *)field->name, strlen(field->name)});
        for (size_t k = 0; k < count; k++)
            add_element(sum, message, field, k);
    }
    for (size_t i = 0; base && !tc_json_source(message).data && i < base->n_unknown_fields; i++) {
        add_number(sum, '?', base->unknown_fields[i].tag);
        add_bytes(sum, 's', (struct tc_slice){base->unknown_fields[i].data, base->unknown_fields[i].len});
    }
    add_number(sum, '}', 0);
}

void tc_value_read_message(struct tc_fields message, struct tc_value *out)
{
    struct sum sum = {0};
    add_message(&sum, message);
    out->state = TC_VALUE_BYTES;
    memcpy(out->bytes, sum.digest, TC_VALUE_SIZE);
}

/* Keeps the element if it is a byte, signed or not, and all before it were. */
static bool keep_byte(struct sum *sum, const struct tc_field_value *value)
{
    const bool is_byte = value->type == TC_FIELD_INT ? value->int_value >= INT8_MIN && value->int_value <= UINT8_MAX
                                                     : value->type == TC_FIELD_UINT && value->uint_value <= UINT8_MAX;
    if (!is_byte || sum->listed_len < sum->count || sum->listed_len == LISTED_MAX)
        return false;
    sum->listed[sum->listed_len++] = (uint8_t)value->uint_value;
    return true;
}

/* Adds all that the path leads to from its step `at` on. False: a field on the way does not exist. */
static bool add_path(struct sum *sum, const struct tc_path *path, uint8_t at, struct tc_fields message)
{
    const struct tc_path_step *step = &path->steps[at];
    const ProtobufCFieldDescriptor *field = tc_fields_find(message, step->name);
    const size_t length = tc_fields_length(message, step->name);
    const bool is_one = step->has_element && step->element != TC_PATH_EVERY;
    if (!field)
        return false;
    bool is_found = field->label == PROTOBUF_C_LABEL_REPEATED && length == 0 && !is_one;
    for (size_t i = is_one ? step->element : 0; i < length && (!is_one || i == step->element); i++) {
        struct tc_field_value value;
        (void)tc_fields_read(message, field, i, &value); /* floating point has no type */
        if (at + 1 < path->count) {
            is_found |= add_path(sum, path, (uint8_t)(at + 1), value.message);
            continue;
        }
        if (!keep_byte(sum, &value))
            add_element(sum, message, field, i);
        sum->count++;
        is_found = true;
    }
    return is_found;
}

int tc_value_read_path(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                       struct tc_value *out)
{
    const struct tc_fields root = tc_path_root(path, parts, message);
    struct tc_field_value value;
    if (!tc_path_has_list(path, parts, message)) {
        const int rc = tc_path_get(path, parts, message, &value);
        if (rc == 0)
            tc_value_read(&value, out);
        return rc;
    }
    struct sum sum = {0};
    if (!add_path(&sum, path, 0, root))
        return TC_ENOT_FOUND;
    const struct tc_slice listed = {sum.listed, sum.listed_len};
    if (sum.count == 0 || (listed.len == sum.count && tc_value_is_digest_size(listed.len))) {
        tc_value_read_bytes(listed, out);
        return 0;
    }
    add_bytes(&sum, 's', listed);
    out->state = TC_VALUE_BYTES;
    memcpy(out->bytes, sum.digest, TC_VALUE_SIZE);
    return 0;
}
