/* RSA signatures (RFC 8017): PKCS#1 v1.5 and PSS. OpenSSL computes the powers. The padding is made here, because
 * OpenSSL draws the salt of PSS at random and knows no Keccak. Threads may share a key. */
#ifndef TC_RSA_H
#define TC_RSA_H

#include "proxy/base/types.h"

#include <openssl/types.h>

#define TC_RSA_BITS_MIN 512
#define TC_RSA_BITS_MAX 8192
#define TC_RSA_SIZE_MAX (TC_RSA_BITS_MAX / 8) /* bytes of a signature */

/* What is signed. */
struct tc_rsa_input {
    const char *hash; /* its name for tc_hash; NULL, with PKCS#1 v1.5 alone: the signature names none */
    struct tc_slice digest;
    bool is_pss;
};

/* Copies an RSA or RSA-PSS key without its restrictions, and perhaps without its secret. NULL: out of memory. */
EVP_PKEY *tc_rsa_copy(const EVP_PKEY *key, bool with_secret);

/* True if PKCS#1 v1.5 can name this hash: it has an object identifier. */
bool tc_rsa_can_name(const char *hash);

/* The salt of PSS has the length of the digest, and is derived from it. 0; TC_EKEY: the key is too short for this
 * digest; TC_EMEMORY. */
int tc_rsa_sign(EVP_PKEY *key, const struct tc_rsa_input *input, uint8_t signature[static TC_RSA_SIZE_MAX],
                size_t *len);

/* 0, TC_ESIGNATURE, TC_EMEMORY. The salt of PSS may have any length. */
int tc_rsa_verify(EVP_PKEY *key, const struct tc_rsa_input *input, struct tc_slice signature);

#endif
