/* Writes and reads the files of a CometBFT node's home directory as text, without I/O. */
#ifndef TC_COMETBFT_HOME_H
#define TC_COMETBFT_HOME_H

#include "proxy/protocol/identity.h"

/* The text of the file with what a validator has signed last, before its first vote. */
#define TC_COMETBFT_FRESH_STATE "{\"height\": \"0\", \"round\": 0, \"step\": 0}\n"

/* A validator with its two keys, each in libsodium's format: seed, then public key. */
struct tc_cometbft_node {
    uint8_t validator_key[64]; /* signs votes */
    uint8_t node_key[64];      /* identifies the node to its peers */
    char id[41];               /* node id, derived from node_key */
};

struct tc_cometbft_net {
    const char *chain_id;
    const struct tc_cometbft_node *nodes; /* sorted (tc_cometbft_node_sort), so that replica i is validator i */
    uint32_t count;
    uint32_t vote_extensions_height; /* 0: none */
    const uint64_t *powers;          /* voting power of each node; all 0 or NULL: equal */
};

/* The configuration of one node. */
struct tc_cometbft_place {
    uint32_t index;
    const char *p2p_address, *rpc_address; /* host:port */
    const char *persistent_peers;          /* id@host:port,… */
    const char *application;               /* "kvstore", "noop" */
    uint64_t propose_ns;                   /* timeout_propose; votes have three tenths of it, commits a fifth */
};

/* Derives both keys of a node from seeds. */
void tc_cometbft_node_make(struct tc_cometbft_node *node, const uint8_t validator_seed[static 32],
                           const uint8_t node_seed[static 32]);

/* Sorts nodes by their validators' addresses, like a validator set of equal powers. */
void tc_cometbft_node_sort(struct tc_cometbft_node *nodes, uint32_t count);

/* Each writes the text of one file into `out` (size bytes, NUL-terminated) and returns its length, or TC_ELIMIT if it
 * does not fit. */
int tc_cometbft_genesis(const struct tc_cometbft_net *net, char *out, size_t size);
int tc_cometbft_validator_key(const struct tc_cometbft_node *node, char *out, size_t size);
int tc_cometbft_node_key(const struct tc_cometbft_node *node, char *out, size_t size);
int tc_cometbft_config(const struct tc_cometbft_place *place, char *out, size_t size);

/* Reads the 64-byte secret key (Base64) of a node_key.json or priv_validator_key.json. TC_EKEY: it has no such key. */
int tc_cometbft_key_parse(struct tc_slice text, uint8_t key[static 64]);

/* The keys in node_key.json and priv_validator_key.json. */
extern const struct tc_identity_class tc_cometbft_identities;

#endif
