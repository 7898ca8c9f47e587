/* Keccak-256: SHA3-256 with the padding of the original submission, which Ethereum kept. */
#ifndef TC_KECCAK_H
#define TC_KECCAK_H

#include "proxy/base/types.h"

#define TC_KECCAK_SIZE 32 /* bytes of a digest */

/* A running hash. It starts zeroed, owns nothing, and may be copied. */
struct tc_keccak {
    uint64_t lanes[25];
    size_t used; /* bytes absorbed since the last permutation */
};

void tc_keccak_add(struct tc_keccak *state, struct tc_slice bytes);

/* Writes the digest of all bytes added so far. More may be added afterwards. */
void tc_keccak_read(const struct tc_keccak *state, uint8_t digest[static TC_KECCAK_SIZE]);

/* Writes the digest of `bytes`, which it may overlap. */
void tc_keccak_hash(struct tc_slice bytes, uint8_t digest[static TC_KECCAK_SIZE]);

/* Applies Keccak-f[1600] to the 25 lanes of a state. */
void tc_keccak_permute(uint64_t lanes[25]);

#endif
