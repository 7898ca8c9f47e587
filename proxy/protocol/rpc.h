/* Queries to a node's HTTP interface, and the observations in its responses. Pure: chooses the next request and parses
 * responses; the sockets are in proxy/nodes/start/follow.c. One object per node. A round is a series of requests: call
 * `ask` for the next one, then `answer` or `unanswered`, until `ask` returns false. */
#ifndef TC_RPC_H
#define TC_RPC_H

#include "protocol.h"

#define TC_RPC_PATH_MAX    128
#define TC_RPC_ID_SIZE     41 /* of a node, as text */
#define TC_RPC_ADDRESS_MAX 48

struct tc_rpc; /* opaque, per class */

/* A connection that a node has with a peer. Texts are printable ASCII. */
struct tc_rpc_peer {
    char id[TC_RPC_ID_SIZE];
    char name[TC_NAME_MAX]; /* chosen by the peer */
    char address[TC_RPC_ADDRESS_MAX];
    bool is_dialled; /* the answering node dialled; else the peer did */
};

/* What a node reports about itself. */
struct tc_rpc_identity {
    char network[TC_NAME_MAX]; /* "" until reported */
    char id[TC_RPC_ID_SIZE];   /* as used by its peers; "": not reported */
    bool has_key;
    uint8_t public_key[TC_PUBLIC_KEY_SIZE]; /* the name of `key` */
    struct tc_signer_key key;               /* of its signatures */
    bool is_behind; /* it fetches blocks and does not vote: its decisions are reported once it has caught up */
    uint64_t height;
    /* Its connections, from the latest response. Each such response is reported as an empty TC_OBS_BYPASS; the caller
     * checks whether a connection bypasses the proxy. */
    const struct tc_rpc_peer *peers;
    uint32_t peer_count;
};

/* Data missing from a node's responses so far; it may withhold them on purpose. */
struct tc_rpc_left_out {
    uint64_t details;     /* heights without data that the protocol's rules need */
    uint64_t false_words; /* heights with data that contradict their block */
    uint64_t unchecked;   /* heights with data that cannot be checked against the block; no lie */
    uint64_t states;      /* heights without application state */
    uint64_t last_height; /* the highest of all these heights */
};

/* Receives an observation; it and all it points to are valid only during the call. */
typedef void tc_rpc_tell_fn(void *self, const struct tc_observation *observation);

struct tc_rpc_class {
    /* `env` must outlive the object. from_start: also reports decisions made before the first response. NULL: out of
     * memory. */
    struct tc_rpc *(*create)(const struct tc_protocol_env *env, uint16_t node, bool from_start);
    /* Writes the path and query of the next GET request. False: the round is over; the next call begins a new one. Call
     * only after `answer` or `unanswered` of the last request. */
    bool (*ask)(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX]);
    /* Not NULL: the request is a gRPC call with this message, which stays valid until the next one, and `answer` gets
     * each message of the response as it comes. `time_s`: seconds since 1970. TC_ENOT_FOUND: none can be made yet;
     * TC_ESCRIPT, TC_EMEMORY with the reason. */
    int (*request)(struct tc_rpc *rpc, uint64_t time_s, struct tc_slice *message, struct tc_error *err);
    bool posts_json; /* The message of `request` is the body of a POST instead, which has one response. */
    /* The longest valid response to the last request, in bytes. A longer one is passed to `answer` as empty. */
    size_t (*answer_max)(const struct tc_rpc *rpc);
    /* Parses the response's body. 0: its observations were passed to `tell` (none if the node has no data yet);
     * TC_EMALFORMED: not a response to the last request; TC_EMEMORY. After an error the round is over. */
    int (*answer)(struct tc_rpc *rpc, struct tc_slice body, tc_rpc_tell_fn *tell, void *self, struct tc_error *err);
    /* The request failed: the round is over. */
    void (*unanswered)(struct tc_rpc *rpc);
    const struct tc_rpc_identity *(*identity)(const struct tc_rpc *rpc); /* updated by `answer`; valid until destroy */
    const struct tc_rpc_left_out *(*left_out)(const struct tc_rpc *rpc); /* NULL: this class does not count */
    /* Reads the first validators from the text of a genesis file, for chains that cannot be queried. Fills
     * `powers` by replica; 0: not a validator. False: the file lacks them. */
    bool (*first_members)(const struct tc_protocol_env *env, struct tc_slice text,
                          uint64_t powers[static TC_REPLICAS_MAX]);
    void (*destroy)(struct tc_rpc *rpc); /* safe on NULL */
};

#endif
