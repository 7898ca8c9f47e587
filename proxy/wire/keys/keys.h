/* Keys and signatures of foreign protocols: over exactly the bytes given, without turncoat's domains, as the replicas
 * under test make and check them.
 *
 * This signs for replicas under test, as their traitors. It is not meant for keys that protect anything else. ECDSA
 * takes its nonces from RFC 6979, so the same call gives the same signature in every run. OpenSSL blinds some
 * multiplications with random numbers of its own; no result depends on them. */
#ifndef TC_KEYS_H
#define TC_KEYS_H

#include "proxy/base/arena.h"
#include "reference/protocol/crypto.h"

enum tc_signature_scheme {
    TC_SIGNATURE_ED25519 = 0,
    TC_SIGNATURE_P256,      /* ECDSA over NIST P-256 (prime256v1) */
    TC_SIGNATURE_SECP256K1, /* ECDSA over Bitcoin's curve */
    TC_SIGNATURE_HMAC       /* HMAC-SHA256 */
};

enum tc_signature_hash {
    TC_SIGNATURE_SHA256 = 0,
    TC_SIGNATURE_SHA512,
    TC_SIGNATURE_DIGEST /* the bytes are a digest: ECDSA signs their first 32 */
};

/* (r, s) and (r, n - s) are both signatures of one text; some programs accept only the one with the lower s. */
enum tc_signature_s {
    TC_S_USUAL = 0, /* signs with the lower s, accepts both */
    TC_S_LOW,       /* signs with the lower s, accepts no other */
    TC_S_ANY        /* as it comes; accepts both */
};

/* How a protocol signs. Zero: Ed25519. */
struct tc_signature_form {
    enum tc_signature_scheme scheme;
    enum tc_signature_hash hash; /* ECDSA alone */
    enum tc_signature_s s;       /* ECDSA alone */
    bool is_raw;                 /* ECDSA: 64 bytes, r then s; else DER */
    uint16_t peer;               /* HMAC: the other node of the pair; TC_NODE_NONE: the secret of all */
};

/* Reads node's key from the text of a key file: 64 hexadecimal digits, base64, PEM or DER. PEM and DER may be PKCS#8,
 * SEC1, a public key or an X.509 certificate, of which the public key is taken. 32 bytes without a format are a secret
 * (an Ed25519 seed, or the number of an ECDSA key: the form decides), 33 and 65 a point of a curve; 64 an Ed25519 seed
 * and its public key. It replaces the node's earlier foreign key.
 *
 * TC_EUSAGE: not such a key, or encrypted, RSA or of another curve; the message says which, never what the text holds.
 * TC_EUSAGE also if node ≥ TC_NODES_MAX; TC_EMEMORY. No other thread may use the keyring meanwhile. */
int tc_keyring_add_foreign(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err);

/* As tc_keyring_add_foreign, but keeps the public key alone, also of a text with a secret one. 32 bytes without a
 * format are an Ed25519 public key, 64 a point without its leading 04. Keys in hexadecimal digits may be several, one
 * for each scheme, with a blank between. */
int tc_keyring_add_foreign_public(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err);

#define TC_FOREIGN_TEXT_MAX 328

/* node's public keys as tc_keyring_add_foreign_public reads them, in hexadecimal digits; "": there is none. A secret
 * key without a format has one for each scheme. */
void tc_keyring_foreign_text(const struct tc_keyring *keys, uint32_t node, char text[static TC_FOREIGN_TEXT_MAX]);

/* The HMAC secret that nodes a and b share, in either order; a = b = TC_NODE_NONE: that of all. Any length but 0.
 * TC_EUSAGE, TC_EMEMORY. No other thread may use the keyring meanwhile. */
int tc_keyring_add_shared(struct tc_keyring *keys, uint32_t a, uint32_t b, struct tc_slice secret);

/* Signs `bytes` as node, into `arena`. 0; TC_EKEY without a secret key for this scheme; TC_ELIMIT if the arena is full;
 * TC_EMEMORY. An HMAC takes the secret of the pair, else that of all, else the node's own 32 bytes. */
int tc_sign_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                  struct tc_slice bytes, struct tc_arena *arena, struct tc_slice *signature);

/* 0 if `signature` is node's over `bytes`; TC_ESIGNATURE if not; TC_EKEY without a key for this scheme; TC_EMEMORY.
 * Any number of threads may call this and tc_sign_exact at a time. */
int tc_verify_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                    struct tc_slice bytes, struct tc_slice signature);

#endif
