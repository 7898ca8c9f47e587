/* Nonces of ECDSA by RFC 6979 §3.2, for curves with an order of 256 bits, and the HMAC behind them. Pure. */
#ifndef TC_NONCE_H
#define TC_NONCE_H

#include "proxy/base/types.h"

struct tc_nonce {
    bool is_sha512; /* the hash; else SHA-256 */
    uint8_t key[64], value[64];
};

/* Begins with the secret number and the digest, which is already reduced to below the curve's order. */
void tc_nonce_begin(struct tc_nonce *nonce, bool is_sha512, const uint8_t secret[static 32],
                    const uint8_t digest[static 32]);

/* The next candidate, which the caller refuses if it is 0 or not below the order. */
void tc_nonce_next(struct tc_nonce *nonce, uint8_t out[static 32]);

#endif
