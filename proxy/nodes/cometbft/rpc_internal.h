/* Shared by the two halves of the RPC client: the requests (rpc.c) and the answers (rpc_answer.c). */
#ifndef TC_COMETBFT_RPC_INTERNAL_H
#define TC_COMETBFT_RPC_INTERNAL_H

#include "rpc_parts.h"

#define TC_RPC_HEADERS_MAX     20 /* in one /blockchain answer: CometBFT's own limit */
#define TC_RPC_TODO_MAX        64 /* heights with details to request */
#define TC_RPC_TRIES_MAX       40 /* rounds in which a detail is requested */
#define TC_RPC_PEERS_MAX       128
#define TC_RPC_PEERS_TRIES_MAX 3
#define TC_RPC_PEERS_SIZE_MAX  ((size_t)1 << 20) /* bytes of a /net_info answer; a peer takes 4 KB */
#define TC_RPC_LOSSES          4                 /* counters in struct tc_rpc_left_out */

enum tc_rpc_question {
    TC_RPC_ASK_NOTHING = 0,
    TC_RPC_ASK_STATUS,
    TC_RPC_ASK_PEERS,
    TC_RPC_ASK_PRESENT, /* the current validators */
    TC_RPC_ASK_HEADERS,
    TC_RPC_ASK_MEMBERS, /* the validators of a height */
    TC_RPC_ASK_BLOCK,
    TC_RPC_ASK_RESULTS
};

/* A reported height and the details that are still to be requested. */
struct tc_rpc_todo {
    uint64_t height;
    struct tc_value block;
    bool members, evidence, results;
    uint32_t tries;
    uint64_t members_at;         /* height for which members are requested; 0: the newest */
    uint32_t page, members_read; /* pages and members that were read */
    struct tc_value evidence_hash;
    struct tc_value state; /* the application's, from the header of the next height */
};

struct tc_rpc {
    const struct tc_protocol_env *env;
    uint16_t node;
    bool from_start, has_status, has_headers;
    uint64_t height;      /* the last reported one */
    struct tc_value last; /* block at `height` */
    uint64_t base;        /* the lowest height that the node has, if it has refused lower ones; else 0 */
    struct tc_rpc_identity identity;
    struct tc_rpc_peer peers[TC_RPC_PEERS_MAX];
    uint32_t peers_tries;             /* consecutive /net_info requests that failed */
    uint32_t rounds;                  /* completed since the last /net_info request */
    struct tc_rpc_todo present;       /* the current validators; members: still to be requested */
    bool present_asked;               /* requested without success in this round */
    enum tc_rpc_question asked;       /* the last request */
    bool headers_asked, more_headers; /* in this round */
    uint32_t questions;               /* requests in this round */
    uint32_t at;                      /* index of the current height in `todo` */
    struct tc_rpc_todo todo[TC_RPC_TODO_MAX];
    uint32_t todo_count;
    struct tc_value members_hash;   /* of the last requested validators */
    uint64_t answered_height;       /* the highest one with an application's state from /block_results, */
    struct tc_value answered_state; /* and that state */
    bool lacks_results;             /* the last height that was given up had no results */
    struct tc_rpc_left_out left_out;
    uint64_t reported_losses[TC_RPC_LOSSES]; /* counters of left_out when they were last reported */
    tc_rpc_tell_fn *report;                  /* receives observations during tc_rpc_answer */
    void *report_self;
    struct tc_arena arena;
};

/* Ends the round: the next request starts a new one. Returns false. */
bool tc_rpc_end_round(struct tc_rpc *rpc);

/* Counts a height with missing details in `count`, a member of rpc->left_out. */
void tc_rpc_count_loss(struct tc_rpc *rpc, uint64_t *count, uint64_t height);

/* The entry of the last request for members. */
struct tc_rpc_todo *tc_rpc_get_asked(struct tc_rpc *rpc);

/* Members of struct tc_rpc_class. */
bool tc_rpc_first_members(const struct tc_protocol_env *env, struct tc_slice text,
                          uint64_t powers[static TC_REPLICAS_MAX]);
int tc_rpc_answer(struct tc_rpc *rpc, struct tc_slice body, tc_rpc_tell_fn *tell, void *self, struct tc_error *err);

#endif
