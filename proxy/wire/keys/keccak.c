/* Keccak (FIPS 202), because no library in Debian offers the permutation alone or the original padding. RLPx hashes
 * every byte of a link, so the loops are unrolled: that makes all indices and rotations constants. */
#include "keccak.h"

#include <string.h>

#define KECCAK_ROUNDS 24
#define KECCAK_RATE   136 /* bytes that Keccak-256 absorbs between two permutations */

#define ROTATE(x, by) ((x) << (by) | (x) >> (-(by)&63))

/* Computes one round from `in` to `out`, a row at a time, so that a row's lanes stay in registers. */
static inline __attribute__((always_inline)) void apply_round(const uint64_t *in, uint64_t *out, uint64_t constant)
{
    static const uint8_t turns[25] = {0,  1,  62, 28, 27, 36, 44, 6,  55, 20, 3,  10, 43,
                                      25, 39, 41, 45, 15, 21, 8,  18, 2,  61, 56, 14};
    uint64_t parity[5], theta[5], row[5];
#pragma GCC unroll 5
    for (unsigned x = 0; x < 5; x++)
        parity[x] = in[x] ^ in[x + 5] ^ in[x + 10] ^ in[x + 15] ^ in[x + 20];
#pragma GCC unroll 5
    for (unsigned x = 0; x < 5; x++)
        theta[x] = parity[(x + 4) % 5] ^ ROTATE(parity[(x + 1) % 5], 1);
#pragma GCC unroll 5
    for (unsigned y = 0; y < 5; y++) {
#pragma GCC unroll 5
        for (unsigned x = 0; x < 5; x++) { /* rho and pi */
            const unsigned column = (x + 3 * y) % 5, from = column + 5 * x;
            const uint64_t lane = in[from] ^ theta[column];
            row[x] = ROTATE(lane, turns[from]);
        }
#pragma GCC unroll 5
        for (unsigned x = 0; x < 5; x++) /* chi */
            out[x + 5 * y] = row[x] ^ (~row[(x + 1) % 5] & row[(x + 2) % 5]);
    }
    out[0] ^= constant;
}

void tc_keccak_permute(uint64_t lanes[25])
{
    static const uint64_t constants[KECCAK_ROUNDS] = {
        0x0000000000000001, 0x0000000000008082, 0x800000000000808a, 0x8000000080008000, 0x000000000000808b,
        0x0000000080000001, 0x8000000080008081, 0x8000000000008009, 0x000000000000008a, 0x0000000000000088,
        0x0000000080008009, 0x000000008000000a, 0x000000008000808b, 0x800000000000008b, 0x8000000000008089,
        0x8000000000008003, 0x8000000000008002, 0x8000000000000080, 0x000000000000800a, 0x800000008000000a,
        0x8000000080008081, 0x8000000000008080, 0x0000000080000001, 0x8000000080008008};
    uint64_t other[25];
    for (unsigned round = 0; round < KECCAK_ROUNDS; round += 2) {
        apply_round(lanes, other, constants[round]);
        apply_round(other, lanes, constants[round + 1]);
    }
}

/* Converts between a lane and its bytes, which are little-endian. */
static uint64_t order_lane(uint64_t lane)
{
    return __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? lane : __builtin_bswap64(lane);
}

static void add_byte(uint64_t lanes[25], size_t at, uint8_t byte)
{
    lanes[at / 8] ^= (uint64_t)byte << at % 8 * 8;
}

void tc_keccak_add(struct tc_keccak *state, struct tc_slice bytes)
{
    size_t used = state->used;
    for (size_t at = 0; at < bytes.len;) {
        for (; used % 8 == 0 && used < KECCAK_RATE && bytes.len - at >= 8; at += 8, used += 8) {
            uint64_t lane;
            memcpy(&lane, bytes.data + at, 8);
            state->lanes[used / 8] ^= order_lane(lane);
        }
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
        last.lanes[i] = order_lane(last.lanes[i]);
    memcpy(digest, last.lanes, TC_KECCAK_SIZE);
}

void tc_keccak_hash(struct tc_slice bytes, uint8_t digest[static TC_KECCAK_SIZE])
{
    struct tc_keccak state = {0};
    tc_keccak_add(&state, bytes);
    tc_keccak_read(&state, digest);
}
