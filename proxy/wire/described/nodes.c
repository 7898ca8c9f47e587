/* What replicas are called in messages. */
#include "proxy/wire/schema/numeral.h"
#include "signers.h"

static uint16_t find_number(const struct tc_description *d, uint64_t number)
{
    if (!d->has_names)
        return number < TC_NODES_MAX ? (uint16_t)number : TC_NODE_NONE;
    for (uint16_t node = 0; node < TC_REPLICAS_MAX; node++)
        if (d->name_numbers[node] == number && !d->name_texts[node].data)
            return node;
    return TC_NODE_NONE;
}

uint16_t tc_described_node(const struct tc_described *p, const struct tc_field_value *name)
{
    const struct tc_description *d = p->description;
    uint64_t number;
    if (d->key_names && name->bytes.len > 0) /* a number is still that of a replica */
        return tc_signers_find_node(p, name->bytes);
    for (uint16_t node = 0; d->has_names && name->bytes.len > 0 && node < TC_REPLICAS_MAX; node++) {
        const struct tc_slice text = d->name_texts[node];
        if (text.len == name->bytes.len && memcmp(text.data, name->bytes.data, text.len) == 0)
            return node;
    }
    return tc_number_read(name, &number) ? find_number(d, number) : TC_NODE_NONE;
}

int tc_described_name(const struct tc_described *p, uint16_t node, const struct tc_field_value *present,
                      struct tc_arena *arena, struct tc_field_value *out)
{
    const struct tc_description *d = p->description;
    if (d->key_names && (present->type == TC_FIELD_BYTES || present->type == TC_FIELD_STRING))
        return tc_signers_write_name(p, node, present, arena, out);
    const bool is_named = d->has_names && node < TC_REPLICAS_MAX;
    const uint64_t number = is_named ? d->name_numbers[node] : node;
    const struct tc_slice old = present->bytes;
    char digits[TC_NUMERAL_SIZE];
    *out = (struct tc_field_value){.type = present->type, .uint_value = number, .int_value = (int64_t)number};
    if (is_named && d->name_texts[node].data) {
        *out = (struct tc_field_value){.type = present->type, .bytes = d->name_texts[node]};
    } else if (present->type == TC_FIELD_STRING) {
        out->bytes = tc_arena_copy(arena, tc_numeral_like(number, false, old, digits));
        return out->bytes.data ? 0 : TC_ELIMIT;
    }
    return 0;
}
