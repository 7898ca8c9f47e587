/* Hash functions by name. */
#include "hash.h"

#include "keccak.h"
#include "reference/protocol/crypto.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <string.h>

size_t tc_hash(const char *name, struct tc_slice bytes, uint8_t digest[static TC_HASH_MAX])
{
    size_t size = 0;
    if (strcmp(name, "keccak-256") == 0 || strcmp(name, "keccak256") == 0) {
        tc_keccak_hash(bytes, digest);
        return TC_KECCAK_SIZE;
    }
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
