/* The foreign keys of a keyring: shared by the files that store them (keys.c) and that sign with them
 * (sign.c, bls.c). */
#ifndef TC_KEYS_RING_H
#define TC_KEYS_RING_H

#include "curve.h"
#include "keys.h"
#include "rsa.h"

#include "proxy/base/nodeset.h"

#define TC_SIGNATURE_SCHEMES (TC_SIGNATURE_BLS + 1)

struct tc_bls_key {
    bool has_secret, has_point[TC_BLS_PLACEMENTS];
    uint8_t secret[TC_BLS_SECRET_SIZE];
    uint8_t points[TC_BLS_PLACEMENTS][TC_BLS_POINT_MAX]; /* the public key for signatures in either group */
};

/* The schemes that a key without a format may be of have each their public key here, made when the key is read: threads
 * that verify only read. */
struct tc_foreign_key {
    bool has_secret;
    bool can_verify[TC_SIGNATURE_SCHEMES]; /* and sign, if it has the secret */
    uint8_t secret[TC_CURVE_SIZE_MAX];
    size_t secret_len; /* 0 with RSA */
    uint8_t ed25519[TC_PUBLIC_KEY_SIZE];
    uint8_t points[TC_CURVE_COUNT][2 * TC_CURVE_SIZE_MAX];
    uint8_t address[TC_KEY_ADDRESS_SIZE]; /* Ethereum's, of the point of secp256k1 */
    bool is_address_only;                 /* that point is unknown */
    EVP_PKEY *rsa;                        /* owned; NULL: none */
    struct tc_bls_key bls;                /* the members above say nothing about it */
};

/* An HMAC secret of at most 64 bytes: of a longer one HMAC itself takes the SHA-256. */
struct tc_shared_secret {
    uint8_t len; /* 0: none */
    uint8_t bytes[64];
};

struct tc_foreign_keys {
    struct tc_curve *curves[TC_CURVE_COUNT];
    struct tc_foreign_key nodes[TC_NODES_MAX];
    struct tc_shared_secret own[TC_NODES_MAX][TC_SECRET_FORMS];
    struct tc_shared_secret of_all;
    struct tc_shared_secret *pairs[TC_NODES_MAX]; /* TC_NODES_MAX each, by the higher node; NULL: none */
    struct tc_nodeset paired;                     /* nodes with a secret in `pairs` */
    bool uses_bls;
    const struct tc_bls_library *bls_library; /* NULL: none */
};

/* Takes the bytes for a public key if they have the length of one. */
bool tc_bls_take_public(struct tc_bls_key *key, struct tc_slice bytes);

/* Sets *len to the bytes of the signature. TC_EKEY: the node has no secret key of BLS. */
int tc_bls_sign(const struct tc_foreign_keys *f, uint32_t node, const struct tc_signature_form *form,
                struct tc_slice bytes, uint8_t out[static TC_BLS_POINT_MAX], size_t *len);

/* The last bytes of the Keccak-256 of a point of secp256k1. */
void tc_foreign_make_address(const uint8_t point[static 64], uint8_t address[static TC_KEY_ADDRESS_SIZE]);

#endif
