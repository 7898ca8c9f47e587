#include "random.h"
#include "bytes.h"

uint64_t tc_random_mix_bytes(uint64_t h, struct tc_slice bytes)
{
    size_t at = 0;
    uint64_t rest = 0;
    h = tc_random_mix(h, bytes.len);
    for (; bytes.len - at >= 8; at += 8)
        h = tc_random_mix(h, tc_load_le(bytes.data + at, 8));
    for (size_t i = at; i < bytes.len; i++)
        rest |= (uint64_t)bytes.data[i] << (8 * (i - at));
    return at < bytes.len ? tc_random_mix(h, rest) : h;
}

/* Hashes up to 16 bytes as two words. How they overlap depends on the length, which the caller has hashed already. */
static uint64_t fold_few(uint64_t h, const uint8_t *at, size_t len)
{
    uint64_t first = 0, last = 0;
    if (len >= 8) {
        first = tc_load_le(at, 8);
        last = tc_load_le(at + len - 8, 8);
    } else {
        for (size_t i = 0; i < len; i++)
            first |= (uint64_t)at[i] << (8 * i);
    }
    return tc_random_fold(h ^ first, last);
}

/* Two independent chains, so that the processor overlaps their multiplications. */
uint64_t tc_random_fold_bytes(uint64_t h, struct tc_slice bytes)
{
    const uint8_t *at = bytes.data, *const end = bytes.len > 0 ? at + bytes.len : at;
    uint64_t other = UINT64_C(0xa0761d6478bd642f);
    h = tc_random_fold(h, bytes.len);
    if (bytes.len <= 16)
        return fold_few(h, at, bytes.len);
    for (; end - at > 32; at += 32) {
        h = tc_random_fold(h ^ tc_load_le(at, 8), tc_load_le(at + 8, 8));
        other = tc_random_fold(other ^ tc_load_le(at + 16, 8), tc_load_le(at + 24, 8));
    }
    if (end - at > 16)
        h = tc_random_fold(h ^ tc_load_le(at, 8), tc_load_le(at + 8, 8));
    h = tc_random_fold(h ^ tc_load_le(end - 16, 8), tc_load_le(end - 8, 8));
    return tc_random_fold(h, other);
}

uint64_t tc_random_mix_text(uint64_t h, const char *text)
{
    return tc_random_mix_bytes(h, tc_slice_of(text));
}

uint64_t tc_random_below(uint64_t h, uint64_t bound)
{
    return (uint64_t)(((unsigned __int128)tc_random_scramble(h) * bound) >> 64);
}

void tc_random_order(uint64_t h, uint32_t *order, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        order[i] = i;
    for (uint32_t i = count; i > 1; i--) {
        uint32_t j = (uint32_t)tc_random_below(tc_random_mix(h, i), i);
        uint32_t swapped = order[i - 1];
        order[i - 1] = order[j];
        order[j] = swapped;
    }
}
