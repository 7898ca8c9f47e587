/* Hash functions by name. */
#include "hash.h"

#include "reference/protocol/crypto.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <string.h>

#define KECCAK_RATE 136 /* bytes that Keccak-256 absorbs between two permutations */
#define KECCAK_SIZE 32

static void add_byte(uint64_t lanes[25], size_t at, uint8_t byte)
{
    lanes[at / 8] ^= (uint64_t)byte << at % 8 * 8;
}

/* As SHA3-256, but with the padding of the original submission, which Ethereum kept. */
static size_t hash_keccak(struct tc_slice bytes, uint8_t digest[static TC_HASH_MAX])
{
    uint64_t lanes[25] = {0};
    for (size_t i = 0; i < bytes.len; i++) {
        add_byte(lanes, i % KECCAK_RATE, bytes.data[i]);
        if ((i + 1) % KECCAK_RATE == 0)
            tc_keccak_permute(lanes);
    }
    add_byte(lanes, bytes.len % KECCAK_RATE, 0x01);
    add_byte(lanes, KECCAK_RATE - 1, 0x80);
    tc_keccak_permute(lanes);
    for (size_t i = 0; i < KECCAK_SIZE; i++)
        digest[i] = (uint8_t)(lanes[i / 8] >> i % 8 * 8);
    return KECCAK_SIZE;
}

size_t tc_hash(const char *name, struct tc_slice bytes, uint8_t digest[static TC_HASH_MAX])
{
    size_t size = 0;
    if (strcmp(name, "keccak-256") == 0 || strcmp(name, "keccak256") == 0)
        return hash_keccak(bytes, digest);
    if (strcmp(name, "blake2b-256") == 0) {
        tc_digest(bytes, digest);
        return TC_VALUE_SIZE;
    }
    ERR_set_mark();
    if (!EVP_Q_digest(NULL, name, NULL, bytes.data, bytes.len, digest, &size))
        size = 0;
    ERR_pop_to_mark();
    return size;
}
