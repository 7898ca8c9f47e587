/* Hash functions by name. */
#include "hash.h"

#include "keccak.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

static size_t hash_blake2b(const char *digits, struct tc_slice bytes, uint8_t digest[static TC_HASH_MAX])
{
    char *end;
    const size_t bits = strtoul(digits, &end, 10);
    if (*end || bits == 0 || bits % 8 != 0 || bits / 8 > TC_HASH_MAX)
        return 0;
    return crypto_generichash_blake2b(digest, bits / 8, bytes.data, bytes.len, NULL, 0) == 0 ? bits / 8 : 0;
}

size_t tc_hash(const char *name, struct tc_slice bytes, uint8_t digest[static TC_HASH_MAX])
{
    size_t size = 0;
    if (strcmp(name, "keccak-256") == 0 || strcmp(name, "keccak256") == 0) {
        tc_keccak_hash(bytes, digest);
        return TC_KECCAK_SIZE;
    }
    if (strncmp(name, "blake2b-", 8) == 0)
        return hash_blake2b(name + 8, bytes, digest);
    ERR_set_mark();
    if (!EVP_Q_digest(NULL, name, NULL, bytes.data, bytes.len, digest, &size))
        size = 0;
    ERR_pop_to_mark();
    return size;
}
