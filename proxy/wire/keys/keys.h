/* Keys and signatures of foreign protocols: over exactly the bytes given, without turncoat's domains, as the replicas
 * under test make and check them.
 *
 * This signs for replicas under test, as their traitors. It is not meant for keys that protect anything else. ECDSA
 * takes its nonces from RFC 6979 and PSS its salt from the digest, so the same call gives the same signature in every
 * run. OpenSSL blinds some multiplications with random numbers of its own; no result depends on them. */
#ifndef TC_KEYS_H
#define TC_KEYS_H

#include "bls.h"
#include "fields.h"
#include "proxy/base/arena.h"
#include "proxy/protocol/crypto.h"

/* How the text of a node's key becomes its secret of HMAC. */
enum tc_secret_form {
    TC_SECRET_ANY = 0, /* the secret key that it stands for, else as TC_SECRET_TEXT */
    TC_SECRET_TEXT,
    TC_SECRET_HEX,
    TC_SECRET_BASE64,
    TC_SECRET_FORMS
};

enum tc_signature_scheme {
    TC_SIGNATURE_ED25519 = 0,
    TC_SIGNATURE_P256,      /* ECDSA over NIST P-256 (prime256v1) */
    TC_SIGNATURE_SECP256K1, /* ECDSA over Bitcoin's curve */
    TC_SIGNATURE_HMAC,      /* HMAC-SHA256 */
    TC_SIGNATURE_P384,      /* ECDSA over NIST P-384 (secp384r1) */
    TC_SIGNATURE_RSA,       /* with keys of 512 to 8192 bits */
    TC_SIGNATURE_BLS        /* BLS12-381; a node's key for it is kept apart from its other one */
};

enum tc_signature_hash {
    TC_SIGNATURE_SHA256 = 0,
    TC_SIGNATURE_SHA512,
    TC_SIGNATURE_DIGEST, /* none: ECDSA signs as many of the first bytes as its curve has, RSA all of them */
    TC_SIGNATURE_NAMED   /* hash_name says which */
};

/* (r, s) and (r, n - s) are both signatures of one text; some programs accept only the one with the lower s. */
enum tc_signature_s {
    TC_S_USUAL = 0, /* signs with the lower s, accepts both */
    TC_S_LOW,       /* signs with the lower s, accepts no other */
    TC_S_ANY        /* as it comes; accepts both */
};

/* ECDSA: a byte behind r and s, with which the public key can be recovered. Both kinds are accepted. */
enum tc_signature_recovery { TC_RECOVERY_NONE = 0, TC_RECOVERY_0 /* 0 or 1 */, TC_RECOVERY_27 /* 27 or 28 */ };

/* How a protocol signs. Zero: Ed25519. */
struct tc_signature_form {
    enum tc_signature_scheme scheme;
    enum tc_signature_hash hash; /* ECDSA and RSA */
    enum tc_signature_s s;       /* ECDSA alone */
    bool is_raw;                 /* ECDSA: r then s, 64 bytes (P-384: 96); else DER */
    uint16_t peer;               /* HMAC: the other node of the pair; TC_NODE_NONE: the secret of all */
    enum tc_secret_form secret;
    enum tc_signature_recovery recovery;
    bool is_pss;                     /* RSA: PSS, which needs a hash; else PKCS#1 v1.5 */
    bool is_digest;                  /* the bytes are a digest of `hash` already */
    char hash_name[32];              /* one for which tc_signature_can_use is true */
    enum tc_bls_placement placement; /* these two: BLS alone */
    char tag[TC_BLS_TAG_MAX];
};

/* True if the scheme can sign with this hash of hash.h. PKCS#1 v1.5 has no identifier for Keccak. */
bool tc_signature_can_use(enum tc_signature_scheme scheme, bool is_pss, const char *hash);

/* Reads node's key from the bytes of a key file, in a format of bundle.h: the secret key if there is one, else the
 * public key or that of the first certificate. It replaces the node's earlier foreign key. `password` may be NULL.
 *
 * Of bytes without a format, 32 are a secret (an Ed25519 seed, or the number of an ECDSA key: the form decides), 48 one
 * of P-384; 64 an Ed25519 seed and its public key; other lengths a point of a curve, with or without its first byte.
 *
 * `is_public` keeps the public key alone, also of a file with a secret one. 32 bytes without a format are then an
 * Ed25519 public key, and keys in hexadecimal digits may be several, one for each scheme, with a blank between.
 * 40 digits are an Ethereum address, which is enough to verify signatures of secp256k1.
 *
 * TC_EUSAGE: not such a key, a wrong password, or another scheme; the message says which, never what the text holds.
 * TC_EUSAGE also if node ≥ TC_NODES_MAX; TC_EMEMORY. No other thread may use the keyring meanwhile. */
int tc_keyring_read_foreign(struct tc_keyring *keys, uint32_t node, struct tc_slice text, const char *password,
                            bool is_public, struct tc_error *err);

/* tc_keyring_read_foreign without a password: of a secret key, and of a public one. */
int tc_keyring_add_foreign(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err);
int tc_keyring_add_foreign_public(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err);

/* From now on, public keys of 48 and 96 bytes are those of BLS. `library` is borrowed for life; with NULL, no signature
 * of BLS is made or verified. TC_EMEMORY. */
int tc_keyring_use_bls(struct tc_keyring *keys, const struct tc_bls_library *library);
const struct tc_bls_library *tc_keyring_bls_library(const struct tc_keyring *keys); /* NULL: none, or no keyring */

/* Reads node's secret key of BLS, also from a keystore, after its other key. TC_EKEY without the library; other errors
 * as tc_keyring_read_foreign. */
int tc_keyring_read_bls(struct tc_keyring *keys, uint32_t node, struct tc_slice text, const char *password,
                        struct tc_error *err);

/* 0 if node's key is of one of the `schemes`, a bit set of enum tc_signature_scheme, if that is empty or has HMAC, or
 * if it has no foreign key. Else TC_EUSAGE, with a message that names both kinds. */
int tc_keyring_check_scheme(const struct tc_keyring *keys, uint32_t node, uint32_t schemes, struct tc_error *err);

#define TC_FOREIGN_TEXT_MAX 3072 /* a key of each scheme, RSA with 8192 bits */

/* node's public keys as tc_keyring_add_foreign_public reads them, in hexadecimal digits; "": there is none. A secret
 * key without a format has one for each scheme. */
void tc_keyring_foreign_text(const struct tc_keyring *keys, uint32_t node, char text[static TC_FOREIGN_TEXT_MAX]);

/* The HMAC secret that nodes a and b share, in either order; a = b = TC_NODE_NONE: that of all. Any length but 0.
 * TC_EUSAGE, TC_EMEMORY. No other thread may use the keyring meanwhile. */
int tc_keyring_add_shared(struct tc_keyring *keys, uint32_t a, uint32_t b, struct tc_slice secret);

/* Makes bytes of any length the node's own HMAC secret, in each form that they can be read in. Of a text, the
 * byte-order mark and the line ends behind it are left out. TC_EUSAGE: they are empty or PEM, or there is no such node;
 * TC_EMEMORY. */
int tc_keyring_add_hmac(struct tc_keyring *keys, uint32_t node, struct tc_slice text);

/* Signs `bytes` as node, into `arena`. 0; TC_EKEY without a secret key for this scheme; TC_ELIMIT if the arena is full;
 * TC_EMEMORY. An HMAC takes the secret of the pair, else that of all, else the node's own key. A keyring
 * without any foreign key signs and verifies as the reference replicas do (tc_sign), if the form is Ed25519 and the
 * bytes have a zero byte behind a domain. */
int tc_sign_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                  struct tc_slice bytes, struct tc_arena *arena, struct tc_slice *signature);

/* 0 if `signature` is node's over `bytes`; TC_ESIGNATURE if not; TC_EKEY without a key for this scheme; TC_EMEMORY.
 * Any number of threads may call this and tc_sign_exact at a time. */
int tc_verify_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                    struct tc_slice bytes, struct tc_slice signature);

/* tc_verify_exact for the sum of the BLS signatures of all `signers` over the same bytes. */
int tc_verify_aggregate(const struct tc_keyring *keys, const struct tc_nodeset *signers,
                        const struct tc_signature_form *form, struct tc_slice bytes, struct tc_slice signature);

/* Adds up the BLS signatures that stand one behind the other in `shares`, into `arena`. TC_EMALFORMED: one is no point;
 * TC_EKEY without the library; TC_ELIMIT. */
int tc_aggregate_exact(const struct tc_keyring *keys, const struct tc_signature_form *form, struct tc_slice shares,
                       struct tc_arena *arena, struct tc_slice *sum);

/* Finds the first node below `n` for which the signature is valid. TC_ESIGNATURE: there is none; TC_EKEY: there is none
 * among those with a key; TC_EMEMORY. Recoverable signatures of secp256k1 take one step, others up to n. */
int tc_recover_exact(const struct tc_keyring *keys, uint32_t n, const struct tc_signature_form *form,
                     struct tc_slice bytes, struct tc_slice signature, uint16_t *node);

#define TC_KEY_NAME_MAX 97 /* bytes of a point of P-384 */

/* Writes node's public key of this scheme in the form that has `len` bytes: a point that is compressed, bare or behind
 * 04, a key of Ed25519 or BLS, or with TC_KEY_ADDRESS_SIZE its Ethereum address. `len` 0 chooses the bare form. Returns
 * the length; 0: the node has no such key, or there is no such form. */
size_t tc_keyring_foreign_name(const struct tc_keyring *keys, uint32_t node, enum tc_signature_scheme scheme,
                               size_t len, uint8_t name[static TC_KEY_NAME_MAX]);

#endif
