/* The sponge of Keccak-256. Nettle has the permutation, but not the original padding. */
#include "keccak.h"

#include "proxy/base/bytes.h"

#include <nettle/sha3.h>

#define KECCAK_RATE 136 /* bytes that Keccak-256 absorbs between two permutations */

void tc_keccak_permute(uint64_t lanes[25])
{
    sha3_permute((struct sha3_state *)lanes); /* whose only member is such an array */
}

static void add_byte(uint64_t lanes[25], size_t at, uint8_t byte)
{
    lanes[at / 8] ^= (uint64_t)byte << at % 8 * 8;
}

void tc_keccak_add(struct tc_keccak *state, struct tc_slice bytes)
{
    size_t used = state->used;
    for (size_t at = 0; at < bytes.len;) {
        for (; used % 8 == 0 && used < KECCAK_RATE && bytes.len - at >= 8; at += 8, used += 8)
            state->lanes[used / 8] ^= tc_load_le(bytes.data + at, 8);
        if (used < KECCAK_RATE && at < bytes.len)
            add_byte(state->lanes, used++, bytes.data[at++]);
        if (used == KECCAK_RATE) {
            tc_keccak_permute(state->lanes);
            used = 0;
        }
    }
    state->used = used;
}

void tc_keccak_read(const struct tc_keccak *state, uint8_t digest[static TC_KECCAK_SIZE])
{
    struct tc_keccak last = *state;
    add_byte(last.lanes, last.used, 0x01);
    add_byte(last.lanes, KECCAK_RATE - 1, 0x80);
    tc_keccak_permute(last.lanes);
    for (size_t i = 0; i < TC_KECCAK_SIZE / 8; i++)
        tc_store_le(digest + 8 * i, 8, last.lanes[i]);
}

void tc_keccak_hash(struct tc_slice bytes, uint8_t digest[static TC_KECCAK_SIZE])
{
    struct tc_keccak state = {0};
    tc_keccak_add(&state, bytes);
    tc_keccak_read(&state, digest);
}
