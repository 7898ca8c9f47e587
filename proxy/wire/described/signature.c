/* Signatures in the fields of a message: one field for all of it, or one for each number of an ECDSA signature. */
#include "parts.h"

#include <string.h>

#define NUMBER_SIZE 32 /* of r and of s */

/* Copies the number to the end of `to`. False: it is too long. */
static bool put_number(struct tc_slice number, uint8_t to[static NUMBER_SIZE])
{
    if (number.len > NUMBER_SIZE)
        return false;
    if (number.len > 0)
        memcpy(to + NUMBER_SIZE - number.len, number.data, number.len);
    return true;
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
    int rc = get_field(&signing->into, parts, message, element, arena, &first);
    if (rc != 0)
        return rc;
    *signature = first;
    if (signing->into_s.count == 0)
        return 0;
    rc = get_field(&signing->into_s, parts, message, element, arena, &second);
    uint8_t *both = rc == 0 ? tc_arena_alloc(arena, 2 * NUMBER_SIZE) : NULL;
    if (!both)
        return rc != 0 ? rc : TC_ELIMIT;
    memset(both, 0, 2 * NUMBER_SIZE);
    *signature = (struct tc_slice){both, 2 * NUMBER_SIZE};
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

/* Puts "0x" in front of the digits, if the present signature has it. */
static int keep_prefix(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                       struct tc_slice *digits, struct tc_arena *arena)
{
    struct tc_slice present = {NULL, 0};
    if (tc_path_get_bytes(&signing->into, parts, message, &present) != 0 || present.len < 2 ||
        memcmp(present.data, "0x", 2) != 0)
        return 0;
    uint8_t *text = tc_arena_alloc(arena, digits->len + 2);
    if (!text)
        return TC_ELIMIT;
    memcpy(text, present.data, 2);
    memcpy(text + 2, digits->data, digits->len);
    *digits = (struct tc_slice){text, digits->len + 2};
    return 0;
}

int tc_signature_set(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                     struct tc_slice signature, struct tc_arena *arena)
{
    int rc = signing->in_text ? tc_text_encode(signature, signing->in_hex, arena, &signature) : 0;
    if (rc == 0 && signing->in_text && signing->in_hex)
        rc = keep_prefix(signing, parts, message, &signature, arena);
    if (rc != 0 || signing->into_s.count == 0)
        return rc != 0 ? rc : set_field(&signing->into, parts, message, signature, signing->in_text, arena);
    const struct tc_slice first = {signature.data, NUMBER_SIZE}, second = {signature.data + NUMBER_SIZE, NUMBER_SIZE};
    rc = set_field(&signing->into, parts, message, skip_zeros(first), false, arena);
    return rc != 0 ? rc : set_field(&signing->into_s, parts, message, skip_zeros(second), false, arena);
}
