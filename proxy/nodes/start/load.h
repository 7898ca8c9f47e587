/* The built-in load of a chain: sends transactions and queries to the nodes' RPC, and asks for their mempools. It works
 * in the event loop, and opens no descriptor before it has something to send. A request is never repeated. */
#ifndef TC_CLUSTER_LOAD_H
#define TC_CLUSTER_LOAD_H

#include "follow.h"
#include "lua/host/config/scenario.h"
#include "proxy/protocol/transactions.h"

struct tc_sender;

struct tc_sender_config {
    const struct tc_load_class *class;
    struct tc_follow_config nodes; /* how they are reached */
    struct tc_chain_load load;
    uint64_t seed;
    struct tc_loop *loop;
    /* Receives the nodes' answers, and the check "load" with their number. Called only from the loop. */
    tc_rpc_tell_fn *tell;
    void *self;
};

/* Copies the configuration, and borrows its pointers. NULL: out of memory. */
struct tc_sender *tc_sender_new(const struct tc_sender_config *config);
void tc_sender_free(struct tc_sender *sender); /* safe on NULL */

/* The next three only queue work, so they may be called within a step of the engine. TC_EMEMORY, TC_EIO. */

/* Begins the steady part of the load, unless it has begun or there is none. */
int tc_sender_start(struct tc_sender *sender, struct tc_error *err);

/* `bytes`: of each transaction; 0: as the load says. TC_ENOT_FOUND: the node has no RPC; TC_ELIMIT: too many bursts
 * wait for it. */
int tc_sender_add_burst(struct tc_sender *sender, uint16_t node, enum tc_errand_kind kind, uint32_t count,
                        uint32_t bytes, struct tc_error *err);

/* Asks each node for its mempool, unless that was done within the last second. */
int tc_sender_list_mempools(struct tc_sender *sender, struct tc_error *err);

/* While it is paused, the steady load is left out. Bursts are still sent. */
void tc_sender_pause(struct tc_sender *sender, bool is_paused);

/* Sends nothing more, and reports the final numbers. */
void tc_sender_stop(struct tc_sender *sender);

#endif
