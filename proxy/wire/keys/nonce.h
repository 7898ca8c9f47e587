/* Nonces of ECDSA by RFC 6979 §3.2, for curves with an order of whole bytes, and the HMAC behind them. Pure. */
#ifndef TC_NONCE_H
#define TC_NONCE_H

#include "curve.h"

struct tc_nonce {
    bool is_sha512; /* the hash; else SHA-256 */
    size_t size;    /* bytes of a number, at most TC_CURVE_SIZE_MAX */
    uint8_t key[64], value[64];
};

/* Begins with the secret number and the digest, which is already reduced to below the curve's order. */
void tc_nonce_begin(struct tc_nonce *nonce, bool is_sha512, size_t size, const uint8_t *secret, const uint8_t *digest);

/* The next candidate, which the caller refuses if it is 0 or not below the order. */
void tc_nonce_next(struct tc_nonce *nonce, uint8_t *out);

#endif
