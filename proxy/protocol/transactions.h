/* The transactions of a chain: how they are read from its messages, and how the built-in load sends them. Pure. */
#ifndef TC_PROTOCOL_TRANSACTIONS_H
#define TC_PROTOCOL_TRANSACTIONS_H

#include "rpc.h"
#include "transport.h"

#define TC_TRANSACTION_BYTES_MIN 32 /* of the built-in load, which needs them to make each transaction unique */

/* The `stage` of a TC_OBS_TRANSACTION, which tells what a node has answered. */
enum tc_transaction_stage {
    TC_TRANSACTION_ACCEPTED = 0, /* from the built-in load, which sends no transaction twice */
    TC_TRANSACTION_REFUSED,      /* from the built-in load; `text` is the node's reason */
    TC_TRANSACTION_HELD,         /* its mempool holds it */
    TC_TRANSACTION_ALL_LISTED,   /* ends a series of HELD: its mempool holds no others. There is no hash */
    TC_TRANSACTION_SOME_LISTED,  /* ends a series of HELD: its mempool holds more */
    TC_TRANSACTION_STAGE_COUNT
};

/* The name of a stage in observations.jsonl; static. */
static inline const char *tc_transaction_stage_name(enum tc_transaction_stage stage)
{
    static const char *const names[] = {"accepted", "refused", "held", "all-listed", "some-listed"};
    return stage < TC_TRANSACTION_STAGE_COUNT ? names[stage] : "";
}

struct tc_transaction {
    struct tc_value hash; /* by which the chain's own tools find it */
    uint32_t bytes;
};

struct tc_blocks; /* the proposed blocks; opaque, per class */

struct tc_transactions_class {
    /* The index-th transaction that a statement of the kind TC_KIND_REQUEST gossips. False: beyond the last. */
    bool (*read_gossip)(const struct tc_statement *s, size_t index, struct tc_transaction *out);
    struct tc_blocks *(*create)(void); /* NULL: out of memory */
    /* Keeps the part of a block that the statement carries, if any. */
    void (*collect)(struct tc_blocks *blocks, const struct tc_statement *s);
    /* The transactions of a decided block, valid until the next call with `blocks`. Frees the blocks of earlier
     * sequence numbers. False: the block was not seen whole, or exceeded a limit. */
    bool (*read_block)(struct tc_blocks *blocks, uint64_t sequence, const struct tc_value *value,
                       const struct tc_transaction **list, size_t *count);
    void (*destroy)(struct tc_blocks *blocks); /* safe on NULL */
    /* The certificate for the block before it that a block carries, as a statement with its place, value and signers.
     * Call it after read_block. False: it has none, or was not read. NULL: blocks carry none. */
    bool (*read_certificate)(const struct tc_blocks *blocks, const struct tc_protocol_env *env,
                             const struct tc_value *value, struct tc_statement *out);
};

enum tc_errand_kind { TC_ERRAND_TRANSACTION = 0, TC_ERRAND_QUERY, TC_ERRAND_MEMPOOL };

/* One request of the built-in load to a node. */
struct tc_errand {
    enum tc_errand_kind kind;
    uint16_t node;
    uint64_t number;                   /* random, and unique in the run; it decides the contents */
    struct tc_transaction transaction; /* `bytes` is at least TC_TRANSACTION_BYTES_MIN */
};

struct tc_load_class {
    /* Appends the JSON body of the POST request, and sets the hash of a transaction. TC_EMEMORY. */
    int (*write)(struct tc_errand *errand, struct tc_bytes *body);
    /* Passes the observations in the response to `tell`. False: it is no response to this errand. */
    bool (*read)(const struct tc_errand *errand, struct tc_slice body, tc_rpc_tell_fn *tell, void *self);
};

#endif
