/* The curve secp256k1, by libsecp256k1. A secret and a digest have 32 bytes. A point is x then y, without a leading 04.
 * A compact signature is r then s. All numbers are big-endian.
 *
 * Each function gives the same result for the same input, and any number of threads may call them at a time. */
#ifndef TC_SECP256K1_H
#define TC_SECP256K1_H

#include "proxy/base/types.h"

#define TC_SECP256K1_SECRET_SIZE      32
#define TC_SECP256K1_POINT_SIZE       64
#define TC_SECP256K1_COMPRESSED_SIZE  33
#define TC_SECP256K1_COMPACT_SIZE     64
#define TC_SECP256K1_RECOVERABLE_SIZE 65 /* a compact signature, then the recovery id: 0 or 1 */
#define TC_SECP256K1_DER_MAX          72

/* Computes the public key. False: the secret is 0 or not below the curve's order. */
bool tc_secp256k1_make_point(const uint8_t secret[static 32], uint8_t point[static 64]);

/* Reads a point of 33 (compressed), 64 or 65 bytes. False: it has another length or is not on the curve. */
bool tc_secp256k1_read_point(struct tc_slice bytes, uint8_t point[static 64]);
void tc_secp256k1_compress_point(const uint8_t point[static 64], uint8_t compressed[static 33]);

/* Makes a recoverable signature with the nonce of RFC 6979 and the lower s. False: the secret is invalid. */
bool tc_secp256k1_sign(const uint8_t secret[static 32], const uint8_t digest[static 32], uint8_t signature[static 65]);

/* True if the compact signature is valid, with the lower or the higher s. */
bool tc_secp256k1_verify(const uint8_t point[static 64], const uint8_t digest[static 32],
                         const uint8_t signature[static 64]);

/* Computes the public key for which a recoverable signature is valid. False: there is none, or the id is above 3. */
bool tc_secp256k1_recover(const uint8_t signature[static 65], const uint8_t digest[static 32],
                          uint8_t point[static 64]);

/* Converts a compact signature to DER and returns the length; 0: r or s is not below the curve's order. */
size_t tc_secp256k1_write_der(const uint8_t signature[static 64], uint8_t der[static TC_SECP256K1_DER_MAX]);
/* Converts DER to a compact signature. False: it is not DER. */
bool tc_secp256k1_read_der(struct tc_slice der, uint8_t signature[static 64]);

/* ECDH: computes the x of secret × point, unhashed. False: the secret or the point is invalid. */
bool tc_secp256k1_agree(const uint8_t secret[static 32], const uint8_t point[static 64], uint8_t x[static 32]);

#endif
