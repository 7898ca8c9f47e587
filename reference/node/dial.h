/* An outgoing connection that is reopened after each loss: back-off from 20 ms to 1 s with deterministic jitter. */
#ifndef TC_NODE_DIAL_H
#define TC_NODE_DIAL_H

#include "conn.h"
#include "proxy/base/net/listen.h"

struct tc_node_dial {
    struct tc_node_conn conn; /* conn.node is the peer */
    struct tc_endpoint endpoint;
    uint64_t jitter_key;
    uint64_t backoff_ns;  /* delay of the next attempt */
    uint64_t retry_at_ns; /* time of the next attempt; TC_NEVER_NS while connected or connecting */
    uint64_t up_at_ns;    /* when the connection was established; TC_NEVER_NS: it is not */
    uint32_t attempts;
};

/* Prepares a connection to `peer`; the first attempt is due at once. TC_EUSAGE: an invalid address. */
int tc_node_dial_init(struct tc_node_dial *dial, uint16_t peer, const char *address, uint64_t jitter_key,
                      struct tc_error *err);

/* Connects if an attempt is due. The callbacks `connected` and `closed` must call tc_node_dial_up and
 * tc_node_dial_lost. */
void tc_node_dial_due(struct tc_node_dial *dial, struct tc_loop *loop, const struct tc_node_conn_ops *ops, void *self);

void tc_node_dial_up(struct tc_node_dial *dial, uint64_t now_ns);
void tc_node_dial_lost(struct tc_node_dial *dial, uint64_t now_ns);

#endif
