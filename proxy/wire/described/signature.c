/* Signatures in the fields of a message: one field for all of it, or one for each number of an ECDSA signature. */
#include "parts.h"
#include "proxy/wire/schema/tree.h"

#include <string.h>

#define NUMBER_SIZE 32 /* of r and of s */
#define DIGITS_MAX  78 /* of such a number in decimal */

/* Copies the number to the end of `to`. False: it is too long. */
static bool put_number(struct tc_slice number, uint8_t to[static NUMBER_SIZE])
{
    if (number.len > NUMBER_SIZE)
        return false;
    if (number.len > 0)
        memcpy(to + NUMBER_SIZE - number.len, number.data, number.len);
    return true;
}

/* The same for decimal digits; `to` is zeroed. */
static bool put_decimal(struct tc_slice digits, uint8_t to[static NUMBER_SIZE])
{
    for (size_t i = 0; i < digits.len; i++) {
        unsigned carry = digits.data[i] - (unsigned)'0';
        if (carry > 9 || i == DIGITS_MAX)
            return false;
        for (size_t k = NUMBER_SIZE; k-- > 0; carry >>= 8) {
            carry += 10u * to[k];
            to[k] = (uint8_t)carry;
        }
        if (carry > 0)
            return false;
    }
    return true;
}

/* The result points into `digits`. */
static struct tc_slice format_decimal(struct tc_slice number, uint8_t digits[static DIGITS_MAX])
{
    size_t first = DIGITS_MAX - 1;
    memset(digits, '0', DIGITS_MAX);
    for (size_t i = 0; i < number.len; i++) {
        unsigned carry = number.data[i];
        for (size_t k = DIGITS_MAX; k-- > 0; carry /= 10) {
            carry += 256u * (digits[k] - (unsigned)'0');
            digits[k] = (uint8_t)('0' + carry % 10);
            first = carry > 0 && k < first ? k : first;
        }
    }
    return (struct tc_slice){digits + first, DIGITS_MAX - first};
}

/* How the two numbers stand in the object of TC_NUMBERS_JSON. */
static struct tc_signing describe_numbers(struct tc_fields object)
{
    const bool is_upper = tc_fields_find(object, "R") != NULL;
    return (struct tc_signing){.numbers = TC_NUMBERS_DECIMAL,
                               .into = {.count = 1, .steps = {{.name = is_upper ? "R" : "r"}}},
                               .into_s = {.count = 1, .steps = {{.name = is_upper ? "S" : "s"}}}};
}

static int get_object(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                      uint32_t element, struct tc_arena *arena, struct tc_slice *signature)
{
    const struct tc_path path = tc_path_at(&signing->into, element);
    struct tc_parts_layer object;
    const int rc = tc_wrapped_get(&path, parts, message, arena, &object);
    const struct tc_signing numbers = describe_numbers(object.fields);
    return rc != 0 ? rc : tc_signature_get(&numbers, parts, object.fields, 0, arena, signature);
}

static int set_object(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                      struct tc_slice signature, struct tc_arena *arena)
{
    struct tc_parts_layer object;
    int rc = tc_wrapped_get(&signing->into, parts, message, arena, &object);
    const struct tc_signing numbers = describe_numbers(object.fields);
    if (rc == 0)
        rc = tc_signature_set(&numbers, parts, object.fields, signature, arena);
    if (rc == 0)
        rc = tc_tree_encode(NULL, object.fields, object.bytes, arena, &object.bytes);
    return rc != 0 ? rc : tc_wrapped_set(&signing->into, parts, message, object.bytes, arena);
}

/* Bytes, text, or a list of bytes. */
static inline int get_field(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                            uint32_t element, struct tc_arena *arena, struct tc_slice *out)
{
    struct tc_path at;
    if (path->is_list) {
        at = tc_path_at(path, element);
        path = &at;
    }
    const int rc = tc_path_get_bytes(path, parts, message, out);
    if (rc == 0 && out->len == 0)
        (void)tc_listed_get(path, parts, message, arena, out);
    return rc;
}

int tc_signature_get(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                     uint32_t element, struct tc_arena *arena, struct tc_slice *signature)
{
    struct tc_slice first, second;
    if (signing->numbers == TC_NUMBERS_JSON)
        return get_object(signing, parts, message, element, arena, signature);
    int rc = get_field(&signing->into, parts, message, element, arena, &first);
    if (rc != 0)
        return rc;
    if (signing->in_text && signing->into.is_list && first.len > 2 &&
        first.data[0] == '"') /* beside a null it is JSON text */
        first = (struct tc_slice){first.data + 1, first.len - 2};
    *signature = first;
    if (signing->into_s.count == 0)
        return 0;
    rc = get_field(&signing->into_s, parts, message, element, arena, &second);
    uint8_t *both = rc == 0 ? tc_arena_alloc(arena, 2 * NUMBER_SIZE) : NULL;
    if (!both)
        return rc != 0 ? rc : TC_ELIMIT;
    memset(both, 0, 2 * NUMBER_SIZE);
    *signature = (struct tc_slice){both, 2 * NUMBER_SIZE};
    if (signing->numbers == TC_NUMBERS_DECIMAL)
        return put_decimal(first, both) && put_decimal(second, both + NUMBER_SIZE) ? 0 : TC_EMALFORMED;
    return put_number(first, both) && put_number(second, both + NUMBER_SIZE) ? 0 : TC_EMALFORMED;
}

static int set_field(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                     struct tc_slice bytes, bool is_text, struct tc_arena *arena)
{
    struct tc_field_value present;
    if (tc_path_get(path, parts, message, &present) != 0)
        present.type = is_text ? TC_FIELD_STRING : TC_FIELD_BYTES;
    if (present.type == TC_FIELD_INT || present.type == TC_FIELD_UINT)
        return tc_listed_set(path, parts, message, bytes, arena);
    return tc_path_set(path, parts, message, &(struct tc_field_value){.type = present.type, .bytes = bytes}, arena);
}

static struct tc_slice skip_zeros(struct tc_slice number)
{
    while (number.len > 0 && number.data[0] == 0)
        number = (struct tc_slice){number.data + 1, number.len - 1};
    return number;
}

int tc_signature_set(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                     struct tc_slice signature, struct tc_arena *arena)
{
    if (signing->numbers == TC_NUMBERS_JSON)
        return set_object(signing, parts, message, signature, arena);
    struct tc_slice present = {NULL, 0};
    if (signing->in_text)
        (void)tc_path_get_bytes(&signing->into, parts, message, &present);
    int rc = signing->in_text ? tc_text_encode_like(signature, signing->in_hex, present, arena, &signature) : 0;
    if (rc != 0 || signing->into_s.count == 0)
        return rc != 0 ? rc : set_field(&signing->into, parts, message, signature, signing->in_text, arena);
    for (size_t i = 0; rc == 0 && i < 2; i++) {
        uint8_t digits[DIGITS_MAX];
        struct tc_slice number = skip_zeros((struct tc_slice){signature.data + i * NUMBER_SIZE, NUMBER_SIZE});
        if (signing->numbers == TC_NUMBERS_DECIMAL)
            number = format_decimal(number, digits);
        rc = set_field(i == 0 ? &signing->into : &signing->into_s, parts, message, number, false, arena);
    }
    return rc;
}
