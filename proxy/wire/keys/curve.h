/* ECDSA over the 256-bit curves P-256 and secp256k1. A point is 64 bytes, x then y; a signature 64 bytes, r then s;
 * numbers are big-endian. What handles secrets takes the same time for all of them. */
#ifndef TC_CURVE_H
#define TC_CURVE_H

#include "proxy/base/types.h"

enum tc_curve_name { TC_CURVE_P256 = 0, TC_CURVE_SECP256K1, TC_CURVE_COUNT };

/* Read-only after it is made, so that threads can share it. */
struct tc_curve;

/* NULL if out of memory. */
struct tc_curve *tc_curve_new(enum tc_curve_name name);
void tc_curve_free(struct tc_curve *curve);

/* The point of a secret number. False: the number is 0 or not below the curve's order. */
bool tc_curve_point(const struct tc_curve *curve, const uint8_t secret[static 32], uint8_t point[static 64]);

/* A point from 33 (compressed), 65 (with a leading 04) or 64 bytes. False: not on the curve. */
bool tc_curve_read_point(const struct tc_curve *curve, struct tc_slice bytes, uint8_t point[static 64]);

/* Signs a digest with the nonce that RFC 6979 gives, which needs the hash: SHA-256 or SHA-512. 0, or TC_EMEMORY. */
int tc_curve_sign(const struct tc_curve *curve, const uint8_t secret[static 32], struct tc_slice digest, bool is_sha512,
                  bool low_s, uint8_t signature[static 64]);

/* 0, TC_ESIGNATURE, TC_EMEMORY. `low_s`: the higher s is no signature. */
int tc_curve_verify(const struct tc_curve *curve, const uint8_t point[static 64], struct tc_slice digest, bool low_s,
                    const uint8_t signature[static 64]);

#endif
