/* Private to node*.c: the state of a replica process. */
#ifndef TC_NODE_INTERNAL_H
#define TC_NODE_INTERNAL_H

#include "config.h"
#include "conn.h"
#include "dial.h"
#include "node.h"
#include "output.h"
#include "proxy/base/net/loop.h"
#include "proxy/protocol/registry/registry.h"
#include "reference/replica/replica.h"
#include "wal.h"

#define TC_NODE_ACCEPTED_MAX 1024 /* incoming connections at one time */

struct tc_node;

/* The outgoing connection to another replica. */
struct tc_node_peer {
    struct tc_node *node;
    struct tc_node_dial dial;
};

struct tc_node {
    const struct tc_node_options *options;
    struct tc_node_config config;
    struct tc_keyring *keys;
    struct tc_protocol_env env;
    const struct tc_protocol *protocol;
    const struct tc_node_wire *wire;
    const struct tc_replica_class *replica_class;
    struct tc_replica *replica;
    struct tc_wal *wal;
    struct tc_loop *loop;
    struct tc_node_output output;
    struct tc_arena arena; /* memory for sent and received hellos */
    struct tc_node_peer peers[TC_REPLICAS_MAX];
    struct tc_node_conn_ops accepted_ops;
    struct tc_node_conn *accepted[TC_NODE_ACCEPTED_MAX]; /* allocated on demand and reused */
    struct tc_node_conn
        *newest[TC_NODES_MAX]; /* each node's latest incoming connection, on which clients get replies; NULL: none */
    struct tc_loop_watch listen_watch;
    int listen_fd;
    uint64_t listen_again_ns;  /* when accepting resumes after an error; TC_NEVER_NS: it is not paused */
    bool has_reported_refusal; /* too many connections were already reported */
    int code;                  /* the error that ends the process */
    struct tc_error *err;
};

/* node.c: passes one event to the replica and queues its outputs until the end of the turn. */
void tc_node_step(struct tc_node *node, enum tc_replica_event_kind kind, uint16_t peer, struct tc_slice bytes);

/* Stops the process with an error; later errors are ignored. */
void tc_node_fail(struct tc_node *node, int code);

/* net.c: listens and connects to the other replicas. TC_EUSAGE, TC_EUNREACHABLE, TC_EIO. */
int tc_node_net_open(struct tc_node *node);
/* Opens connections that are due and resumes accepting after a pause. */
void tc_node_net_due(struct tc_node *node, uint64_t now_ns);
uint64_t tc_node_net_deadline_ns(const struct tc_node *node);
/* Queues a frame for a replica or client; drops it if there is no connection. */
void tc_node_net_send(struct tc_node *node, uint16_t to, struct tc_slice frame);
void tc_node_net_flush(struct tc_node *node);
void tc_node_net_close(struct tc_node *node);

#endif
