/* Identities of nodes on encrypted links: key files below a node's home directory, and node ids derived from the keys.
 * Pure: the caller reads the files. */
#ifndef TC_IDENTITY_H
#define TC_IDENTITY_H

#include "protocol.h"

struct tc_identity_class {
    const char *link_file, *signing_file; /* below home: the key of its links; the key that signs its messages */
    const char *expected;                 /* description of a link_file, for messages */
    /* The 64-byte key (seed, then public key) in the text of a link_file. TC_EKEY: it holds none. */
    int (*parse)(struct tc_slice text, uint8_t key[static 64]);
    void (*make)(const uint8_t seed[static 32], uint8_t key[static 64]); /* derives a key for links */
    void (*id)(const uint8_t public_key[static 32], char id[static 41]); /* as peers know it */
    /* Adds the key in the text of a signing_file; of an unknown scheme only its address. TC_EUSAGE with what was
     * expected, never with the text; TC_EUNSUPPORTED, TC_EMEMORY. No other thread may use the keyring meanwhile. */
    int (*add_secret)(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err);
    /* The same for a public key. */
    int (*add_public)(struct tc_keyring *keys, uint32_t node, const struct tc_signer_key *key, struct tc_error *err);
    /* Counts the validators in the text of tc_rpc_class.first_members_file that have no replica's key. `key` receives
     * that of the last one. */
    uint32_t (*find_strangers)(const struct tc_protocol_env *env, struct tc_slice text, struct tc_signer_key *key);
};

#endif
