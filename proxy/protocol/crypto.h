/* Signature schemes and keys. No I/O, no randomness: keys are derived from seeds that the caller provides. main() must
 * call sodium_init() first. Secret keys are never printed or logged; tc_keyring_free wipes them. */
#ifndef TC_CRYPTO_H
#define TC_CRYPTO_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

#define TC_PUBLIC_KEY_SIZE  32
#define TC_SECRET_SEED_SIZE 32
#define TC_SIGNATURE_SIZE   64
#define TC_MAC_SIZE         16
#define TC_KEY_ADDRESS_SIZE 20

enum tc_scheme {
    TC_SCHEME_ED25519 = 0,
    TC_SCHEME_KEYED_HASH /* simulation only: a short hash with a key derived from the public key; easy to forge */
};

struct tc_keyring; /* public keys of all nodes, secret keys of some */

/* An empty keyring; NULL if out of memory. Free with tc_keyring_free. */
struct tc_keyring *tc_keyring_new(enum tc_scheme scheme);
void tc_keyring_free(struct tc_keyring *keys);

/* The keyring's scheme. Callers that cache verified signatures need it: a keyed hash is faster than a lookup. */
enum tc_scheme tc_keyring_scheme(const struct tc_keyring *keys);

/* Derives the key pair of `node` from a 32-byte seed and stores both halves.
 * TC_EUSAGE if node ≥ TC_NODES_MAX. */
int tc_keyring_add_secret(struct tc_keyring *keys, uint32_t node, const uint8_t seed[static TC_SECRET_SEED_SIZE]);

/* Stores a public key alone. TC_EUSAGE if node ≥ TC_NODES_MAX. */
int tc_keyring_add_public(struct tc_keyring *keys, uint32_t node, const uint8_t key[static TC_PUBLIC_KEY_SIZE]);

/* Validators of a chain may have keys of several schemes, and are known by their addresses. The *name* of such a key
 * has TC_PUBLIC_KEY_SIZE bytes, and stands wherever a public key is only compared: an Ed25519 key is its own name; that
 * of any other is its address, followed by zeros. */
struct tc_signer_key {
    uint8_t len; /* 32: Ed25519; 33: secp256k1, compressed; TC_KEY_ADDRESS_SIZE: only the address; 0: no key */
    uint8_t bytes[33];
};

/* The address in a name, or the first bytes of the SHA-256 of an Ed25519 key. */
void tc_key_address(const uint8_t name[static TC_PUBLIC_KEY_SIZE], uint8_t address[static TC_KEY_ADDRESS_SIZE]);

/* As tc_keyring_add_public: tc_keyring_public then returns `name`. */
int tc_keyring_add_signer(struct tc_keyring *keys, uint32_t node, const uint8_t name[static TC_PUBLIC_KEY_SIZE],
                          const struct tc_signer_key *key);

/* The key of node, whichever function added it. Foreign keys do not count. */
struct tc_signer_key tc_keyring_signer(const struct tc_keyring *keys, uint32_t node);

/* False if node has no public key, or only an address. */
bool tc_keyring_can_verify(const struct tc_keyring *keys, uint32_t node);

/* The first node below `n` with the address of this name; TC_NODE_NONE: there is none. */
uint16_t tc_keyring_find(const struct tc_keyring *keys, uint32_t n, const uint8_t name[static TC_PUBLIC_KEY_SIZE]);

/* Whether node can be signed for: its secret key is here, turncoat's own or a foreign one. */
bool tc_keyring_has_secret(const struct tc_keyring *keys, uint32_t node);

/* Keys of foreign protocols live as long as the keyring. proxy/wire/keys keeps them here and alone knows what they are.
 */
struct tc_foreign_keys;
struct tc_foreign_class {
    bool (*has_secret)(const struct tc_foreign_keys *foreign, uint32_t node);
    void (*free)(struct tc_foreign_keys *foreign); /* wipes them */
};

/* The keyring takes ownership of `foreign`. Call it once. */
void tc_keyring_set_foreign(struct tc_keyring *keys, struct tc_foreign_keys *foreign,
                            const struct tc_foreign_class *class);

/* Borrowed; NULL: no foreign keys. */
struct tc_foreign_keys *tc_keyring_foreign(const struct tc_keyring *keys);

/* The 64-byte libsodium secret key of node (seed, then public key), or NULL if it is unknown. Borrowed; for protocols
 * that do not sign with tc_sign's domains. Ed25519 only. */
const uint8_t *tc_keyring_signing_key(const struct tc_keyring *keys, uint32_t node);

/* The public key of node (its name, if it is of another scheme), or NULL if unknown. Borrowed from the keyring. */
const uint8_t *tc_keyring_public(const struct tc_keyring *keys, uint32_t node);

/* Derives a node's key seed from the cluster's 64-bit seed. The launcher and the simulation create all keys this
 * way. */
void tc_keyring_derive_seed(uint64_t cluster_seed, uint32_t node, uint8_t seed[static TC_SECRET_SEED_SIZE]);

/* Signs `domain ‖ 0 ‖ text` as node, where domain is a NUL-terminated ASCII string. 0, or TC_EKEY if node's secret key
 * is unknown. */
int tc_sign(const struct tc_keyring *keys, uint32_t node, const char *domain, struct tc_slice text,
            uint8_t signature[static TC_SIGNATURE_SIZE]);

/* 0 if `signature` is node's over `domain ‖ 0 ‖ text`; TC_ESIGNATURE if not (wrong length
 * included); TC_EKEY if node's public key is unknown. */
int tc_verify(const struct tc_keyring *keys, uint32_t node, const char *domain, struct tc_slice text,
              struct tc_slice signature);

/* A cache entry for tc_hash_domain, which is the same for all texts that a node signs under one domain. `number`
 * identifies the domain within the cluster `name`. The entry is 0 until the caller stores tc_hash_domain in it. NULL:
 * an Ed25519 keyring, an unknown node, or `number` too large; use tc_sign and tc_verify. */
uint64_t *tc_keyring_domain(struct tc_keyring *keys, const char name[static TC_NAME_MAX], uint32_t node,
                            uint32_t number);
uint64_t tc_hash_domain(const struct tc_keyring *keys, uint32_t node, const char *domain);

/* tc_sign and tc_verify for a keyed-hash keyring, with a domain from tc_hash_domain. The same errors. */
int tc_hash_sign(const struct tc_keyring *keys, uint32_t node, uint64_t domain, struct tc_slice text,
                 uint8_t signature[static TC_SIGNATURE_SIZE]);
int tc_hash_verify(const struct tc_keyring *keys, uint32_t node, uint64_t domain, struct tc_slice text,
                   struct tc_slice signature);

/* The MAC between two nodes over `domain ‖ 0 ‖ text`; needs the secret key of one and the public key
 * of the other (X25519 of the converted Ed25519 keys, BLAKE2b keyed with it).
 * 0, or TC_EKEY. tc_mac(keys, a, b, …) equals tc_mac(keys, b, a, …). */
int tc_mac(struct tc_keyring *keys, uint32_t self, uint32_t peer, const char *domain, struct tc_slice text,
           uint8_t mac[static TC_MAC_SIZE]);

/* BLAKE2b-256 of the bytes. */
void tc_digest(struct tc_slice bytes, uint8_t digest[static TC_VALUE_SIZE]);

/* BLAKE2b-256 of several pieces, each preceded by its length as 8 little-endian bytes. */
void tc_digest_parts(const struct tc_slice *parts, size_t count, uint8_t digest[static TC_VALUE_SIZE]);

/* SHA-256, comparable with the output of sha256sum. */
void tc_digest_sha256(struct tc_slice bytes, uint8_t digest[static 32]);

static inline bool tc_digest_same(const uint8_t *a, const uint8_t *b)
{
    return __builtin_memcmp(a, b, TC_VALUE_SIZE) == 0;
}

#endif
