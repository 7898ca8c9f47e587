/* Identities of nodes on encrypted links: their key files (struct tc_node_files), and node ids derived from the keys.
 * Pure: the caller reads the files. */
#ifndef TC_IDENTITY_H
#define TC_IDENTITY_H

#include "protocol.h"

struct tc_identity_class {
    const char *expected; /* description of the file of a link key, for messages */
    /* The 64-byte key (seed, then public key) in the file of a link key. TC_EKEY: it holds none. */
    int (*parse)(struct tc_slice text, uint8_t key[static 64]);
    void (*make)(const uint8_t seed[static 32], uint8_t key[static 64]); /* derives a key for links */
    void (*id)(const uint8_t public_key[static 32], char id[static 41]); /* as peers know it */
    /* Adds the key in the file of a signing key; of an unknown scheme only its address. TC_EUSAGE with what was
     * expected, never with the text; TC_EUNSUPPORTED, TC_EMEMORY. No other thread may use the keyring meanwhile. */
    int (*add_secret)(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err);
    /* The same for a public key. */
    int (*add_public)(struct tc_keyring *keys, uint32_t node, const struct tc_signer_key *key, struct tc_error *err);
    /* Counts the validators in the text of a genesis file that have no replica's key. `key` receives
     * that of the last one. */
    uint32_t (*find_strangers)(const struct tc_protocol_env *env, struct tc_slice text, struct tc_signer_key *key);
};

#endif
