/* BLS12-381 (draft-irtf-cfrg-bls-signature, with the hash to the curve of RFC 9380). Debian has no package of blst, so
 * Cargo builds it into the shared library of the folder blst. The caller loads that, since the core does no I/O. */
#ifndef TC_KEYS_BLS_H
#define TC_KEYS_BLS_H

#include "proxy/base/types.h"

#define TC_BLS_FILE   "libturncoat_bls.so"
#define TC_BLS_SYMBOL "TC_BLS_LIBRARY" /* its struct tc_bls_library */

#define TC_BLS_SECRET_SIZE 32  /* a number, big-endian */
#define TC_BLS_POINT_MAX   96  /* bytes of a compressed point of G2; one of G1 has half as many */
#define TC_BLS_TAG_MAX     128 /* bytes of a domain separation tag, with its NUL */

/* The group of the signatures. Public keys are in the other one. */
enum tc_bls_placement { TC_BLS_IN_G2 = 0, TC_BLS_IN_G1, TC_BLS_PLACEMENTS };

static inline size_t tc_bls_signature_size(enum tc_bls_placement placement)
{
    return placement == TC_BLS_IN_G2 ? TC_BLS_POINT_MAX : TC_BLS_POINT_MAX / 2;
}

static inline size_t tc_bls_key_size(enum tc_bls_placement placement)
{
    return placement == TC_BLS_IN_G2 ? TC_BLS_POINT_MAX / 2 : TC_BLS_POINT_MAX;
}

/* Points are compressed, and a list of them is their concatenation. Any thread may call these. */
struct tc_bls_group {
    /* Both are false if the secret is 0, or not below the order of the group. */
    bool (*derive)(const uint8_t secret[static TC_BLS_SECRET_SIZE], uint8_t *key);
    bool (*sign)(const uint8_t secret[static TC_BLS_SECRET_SIZE], struct tc_slice tag, struct tc_slice message,
                 uint8_t *signature);
    /* Whether `signature` is the sum of the signatures of all these keys, at least one, over the message. */
    bool (*verify)(struct tc_slice keys, struct tc_slice tag, struct tc_slice message, struct tc_slice signature);
    /* False: there is no signature, or one is no point. */
    bool (*aggregate)(struct tc_slice signatures, uint8_t *sum);
};

struct tc_bls_library {
    struct tc_bls_group groups[TC_BLS_PLACEMENTS];
};

#endif
