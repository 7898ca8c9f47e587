/* The keys of validators: Ed25519 and secp256k1 (crypto/ed25519, crypto/secp256k1). Of a key of another scheme only the
 * address is kept, by which its votes are attributed. */
#ifndef TC_COMETBFT_KEYS_H
#define TC_COMETBFT_KEYS_H

#include "proxy/base/arena.h"
#include "proxy/protocol/crypto.h"

#define TC_COMETBFT_SECP256K1_SIZE 33

/* Computes the name of a key. False, and a name of zeros: there is no key, or OpenSSL lacks RIPEMD-160. */
bool tc_cometbft_key_name(const struct tc_signer_key *key, uint8_t name[static TC_PUBLIC_KEY_SIZE]);

/* As tc_identity_class.add_public. */
int tc_cometbft_key_add(struct tc_keyring *keys, uint32_t node, const struct tc_signer_key *key, struct tc_error *err);

/* Adds the secret of a secp256k1 key, after tc_cometbft_key_add. TC_EUSAGE: it is that of another key; TC_EMEMORY. */
int tc_cometbft_key_add_secret(struct tc_keyring *keys, uint32_t node, const uint8_t secret[static 32],
                               struct tc_error *err);

/* As tc_sign_exact and tc_verify_exact, in the scheme of node's key. TC_EKEY also if that is not known. */
int tc_cometbft_key_sign(const struct tc_keyring *keys, uint32_t node, struct tc_slice bytes, struct tc_arena *arena,
                         struct tc_slice *signature);
int tc_cometbft_key_verify(const struct tc_keyring *keys, uint32_t node, struct tc_slice bytes,
                           struct tc_slice signature);

#endif
