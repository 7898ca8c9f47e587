/* ECDSA over P-256, secp256k1 and P-384. Numbers are big-endian and have the curve's size; a point is x then y. What
 * handles secrets takes the same time for all of them. */
#ifndef TC_CURVE_H
#define TC_CURVE_H

#include "proxy/base/types.h"

enum tc_curve_name { TC_CURVE_P256 = 0, TC_CURVE_SECP256K1, TC_CURVE_P384, TC_CURVE_COUNT };

#define TC_CURVE_SIZE_MAX 48                          /* bytes of a number */
#define TC_CURVE_DER_MAX  (2 * TC_CURVE_SIZE_MAX + 8) /* bytes of a signature in DER */

/* Read-only after it is made, so that threads can share it. */
struct tc_curve;

struct tc_curve_signature {
    uint8_t numbers[2 * TC_CURVE_SIZE_MAX]; /* r, then s */
    int parity; /* of the y that belongs to r, with which the public key can be recovered; -1: not known */
};

/* NULL if out of memory. */
struct tc_curve *tc_curve_new(enum tc_curve_name name);
void tc_curve_free(struct tc_curve *curve);
size_t tc_curve_size(const struct tc_curve *curve); /* bytes of a number */

/* The point of a secret number. False: the number is 0 or not below the curve's order. */
bool tc_curve_point(const struct tc_curve *curve, const uint8_t *secret, uint8_t *point);

/* Reads a point that is compressed, has a leading 04, or has none. False: not on the curve. */
bool tc_curve_read_point(const struct tc_curve *curve, struct tc_slice bytes, uint8_t *point);

/* Signs a digest with the nonce that RFC 6979 gives with SHA-256 or SHA-512. 0, or TC_EMEMORY. */
int tc_curve_sign(const struct tc_curve *curve, const uint8_t *secret, struct tc_slice digest, bool is_sha512,
                  bool low_s, struct tc_curve_signature *signature);

/* 0, TC_ESIGNATURE, TC_EMEMORY. `low_s`: the higher s is no signature. */
int tc_curve_verify(const struct tc_curve *curve, const uint8_t *point, struct tc_slice digest, bool low_s,
                    const struct tc_curve_signature *signature);

/* Writes SEQUENCE { r, s } and returns its length; 0: out of memory. */
size_t tc_curve_write_der(const struct tc_curve *curve, const struct tc_curve_signature *signature,
                          uint8_t out[static TC_CURVE_DER_MAX]);
/* False unless `der` is the one encoding of two numbers of the curve's size. */
bool tc_curve_read_der(const struct tc_curve *curve, struct tc_slice der, struct tc_curve_signature *signature);

#endif
