/* Reads what a CometBFT node says about its network: the answers to /status, /net_info, /validators, /commit and
 * /blockchain, its genesis file and its address book. No I/O. All of it is untrusted. */
#ifndef TC_COMETBFT_NETWORK_H
#define TC_COMETBFT_NETWORK_H

#include "proxy/nodes/topology/topology.h"

#define TC_COMETBFT_PEERS_MAX      256
#define TC_COMETBFT_VALIDATORS_MAX 512
#define TC_COMETBFT_ADDRESS_MAX    128

/* What a node tells each peer in the handshake. The texts are printable ASCII. */
struct tc_cometbft_node_info {
    char id[TC_IDENTITY_ID_SIZE];
    char moniker[TC_NAME_MAX], chain[TC_NAME_MAX];
    char announced[TC_COMETBFT_ADDRESS_MAX]; /* host:port for its peers; only :port if it listens on every address */
    uint16_t rpc_port;                       /* 0: other machines cannot reach its RPC */
    bool has_pex, has_consensus;             /* it has these channels */
};

struct tc_cometbft_status {
    struct tc_cometbft_node_info info;
    struct tc_signer_key key;
    uint64_t height;
};

struct tc_cometbft_peer {
    struct tc_cometbft_node_info info;
    struct tc_socket_end address; /* the IP address of the connection, with the announced port */
    bool is_outbound;
};

struct tc_cometbft_peers {
    size_t count;
    struct tc_cometbft_peer list[TC_COMETBFT_PEERS_MAX]; /* sorted by id */
};

struct tc_cometbft_validators {
    uint64_t height; /* at which they vote; 0: they are those of the genesis file */
    uint64_t total;  /* how many the chain has; the list is whole when it has as many */
    size_t count;
    struct {
        struct tc_signer_key key;
        uint64_t power;                            /* at least 1 */
        char address[2 * TC_KEY_ADDRESS_SIZE + 1]; /* in hexadecimal; "" in the genesis file */
        bool has_signed;                           /* one of the commits that were parsed */
    } list[TC_COMETBFT_VALIDATORS_MAX];
};

/* Each returns false if the text is no such answer, or exceeds a limit. */
bool tc_cometbft_status_parse(struct tc_slice body, struct tc_cometbft_status *status);
bool tc_cometbft_peers_parse(struct tc_slice body, struct tc_cometbft_peers *peers);
/* Appends a page that is not empty to `set`, which is zeroed before the first one. It sets `total` in any case. */
bool tc_cometbft_validators_parse(struct tc_slice body, struct tc_cometbft_validators *set);
/* Marks the validators of `set` that have signed this commit. */
bool tc_cometbft_commit_parse(struct tc_slice body, struct tc_cometbft_validators *set);
/* Replaces the content of `set`. False: the file names no validator that can be read. */
bool tc_cometbft_genesis_validators(struct tc_slice text, struct tc_cometbft_validators *set);

/* The median time between the blocks of an answer to /blockchain; 0: it does not tell. */
uint64_t tc_cometbft_block_interval_ns(struct tc_slice body);

/* The public key in a priv_validator_key.json. Its `len` is 0 if there is none. */
struct tc_signer_key tc_cometbft_public_key(struct tc_slice text);

/* The addresses of an addrbook.json as a list like persistent_peers, which the caller frees. NULL: it is no such file,
 * or out of memory. */
char *tc_cometbft_book_parse(struct tc_slice text);

/* Reads ip:port. False, with only the port set if there is one: the host is a name, or missing. */
bool tc_cometbft_end_parse(const char *text, struct tc_socket_end *end);

/* Finds the only entry of a list like persistent_peers with this numeric address. If its port is 0, any port fits, and
 * is filled in. False: there is none, or there are several. */
bool tc_cometbft_list_find(struct tc_slice list, struct tc_socket_end *address, char id[static TC_IDENTITY_ID_SIZE]);

/* True if a list like persistent_peers or private_peer_ids has this id. */
bool tc_cometbft_list_has(struct tc_slice list, const char *id);

#endif
