/* Values that are lists or messages: everything in them goes into one digest. */
#include "parts.h"
#include "proxy/protocol/crypto.h"
#include "proxy/wire/schema/json.h"

/* The digest of what was added so far. While all of that was bytes, they are kept instead. */
struct sum {
    uint8_t digest[32];
    uint8_t listed[TC_DIGEST_MAX];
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
    tc_store_le(bytes, sizeof bytes, number);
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
            add_bytes(sum, '.', tc_slice_of(field->name));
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

static bool is_byte(const struct tc_field_value *value)
{
    return value->type == TC_FIELD_INT ? value->int_value >= INT8_MIN && value->int_value <= UINT8_MAX
                                       : value->type == TC_FIELD_UINT && value->uint_value <= UINT8_MAX;
}

/* Keeps the element if it is a byte, signed or not, and all before it were. */
static bool keep_byte(struct sum *sum, const struct tc_field_value *value)
{
    if (!is_byte(value) || sum->listed_len < sum->count || sum->listed_len == TC_DIGEST_MAX)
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
    if (sum.count == 0 || (listed.len == sum.count && listed.len >= TC_LISTED_MIN)) {
        tc_value_read_bytes(listed, out);
        return 0;
    }
    add_bytes(&sum, 's', listed);
    out->state = TC_VALUE_BYTES;
    memcpy(out->bytes, sum.digest, TC_VALUE_SIZE);
    return 0;
}

/* ---- lists of bytes ---- */

/* The message that holds the list at the end of the path; base NULL: there is no such list. */
static struct tc_fields find_holder(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message)
{
    struct tc_path up = *path;
    struct tc_field_value holder = {.message = tc_path_root(path, parts, message)};
    if (path->count == 0 || path->steps[path->count - 1].has_element)
        return (struct tc_fields){0};
    up.count--;
    if ((up.count > 0 && tc_path_get(&up, parts, message, &holder) != 0) || !holder.message.base ||
        !tc_fields_repeated(holder.message, path->steps[up.count].name))
        return (struct tc_fields){0};
    return holder.message;
}

int tc_listed_get(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                  struct tc_arena *arena, struct tc_slice *bytes)
{
    const struct tc_fields holder = find_holder(path, parts, message);
    if (!holder.base)
        return TC_ENOT_FOUND;
    const char *name = path->steps[path->count - 1].name;
    const ProtobufCFieldDescriptor *field = tc_fields_find(holder, name);
    const size_t count = tc_fields_length(holder, name);
    uint8_t *list = tc_arena_alloc(arena, count);
    struct tc_field_value element;
    for (size_t i = 0; list && i < count; i++) {
        if (tc_fields_read(holder, field, i, &element) != 0 || !is_byte(&element))
            return TC_ENOT_FOUND;
        list[i] = (uint8_t)element.uint_value;
    }
    *bytes = (struct tc_slice){list, count};
    return list ? 0 : TC_ELIMIT;
}

int tc_listed_set(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                  struct tc_slice bytes, struct tc_arena *arena)
{
    const struct tc_fields holder = find_holder(path, parts, message);
    if (!holder.base)
        return TC_ENOT_FOUND;
    const char *name = path->steps[path->count - 1].name;
    struct tc_field_value element;
    bool is_signed = false;
    int rc = 0;
    for (size_t i = 0; tc_fields_get(holder, name, i, &element) == 0; i++)
        is_signed |= element.type == TC_FIELD_INT && element.int_value < 0;
    for (size_t count = tc_fields_length(holder, name); rc == 0 && count > bytes.len; count--)
        rc = tc_fields_remove(holder, name, count - 1);
    for (size_t i = 0; rc == 0 && i < bytes.len; i++) {
        const uint8_t byte = bytes.data[i];
        element = (struct tc_field_value){
            .type = TC_FIELD_INT, .uint_value = byte, .int_value = is_signed && byte > 127 ? byte - 256 : byte};
        rc = tc_fields_set(holder, name, i, &element, arena);
    }
    return rc;
}
