/* The connections of a replica: it sends to other replicas on outgoing connections and receives on incoming ones. */
#include "internal.h"

#include "proxy/base/net/listen.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"
#include "proxy/protocol/wire.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define OUT_MAX        ((size_t)64 << 20)
#define LISTEN_REST    UINT64_C(100000000)
#define LISTEN_BACKLOG 512

/* ---- outgoing connections ---- */

static void peer_connected(void *self, struct tc_node_conn *conn)
{
    struct tc_node_peer *peer = self;
    struct tc_node *node = peer->node;
    struct tc_slice hello, none = {NULL, 0};
    tc_node_dial_up(&peer->dial, tc_loop_now_ns(node->loop));
    tc_arena_reset(&node->arena);
    if (node->wire->hello(&node->config.cluster, node->options->id, &node->arena, &hello) < 0 ||
        tc_node_conn_send(conn, hello) < 0) {
        tc_node_fail(node, tc_error_set(node->err, TC_EMEMORY, "no memory for a hello"));
        return;
    }
    tc_node_step(node, TC_REPLICA_LINK, conn->node, none);
}

static void peer_closed(void *self, struct tc_node_conn *conn, const char *why)
{
    struct tc_node_peer *peer = self;
    tc_node_dial_lost(&peer->dial, tc_loop_now_ns(peer->node->loop));
}

static void peer_answered(void *self, struct tc_node_conn *conn, struct tc_slice frame)
{
    const struct tc_node_peer *peer = self;
    tc_node_step(peer->node, TC_REPLICA_FRAME, conn->node, frame);
}

static const struct tc_node_conn_ops peer_ops = {
    .connected = peer_connected, .closed = peer_closed, .out_max = OUT_MAX};

/* A client has no other connections. */
static const struct tc_node_conn_ops client_ops = {.frame = tc_wire_frame,
                                                   .connected = peer_connected,
                                                   .received = peer_answered,
                                                   .closed = peer_closed,
                                                   .out_max = OUT_MAX};

/* ---- incoming connections ---- */

static void clear_newest(struct tc_node *node, const struct tc_node_conn *conn)
{
    if (conn->node < TC_NODES_MAX && node->newest[conn->node] == conn)
        node->newest[conn->node] = NULL;
}

static void accepted_closed(void *self, struct tc_node_conn *conn, const char *why)
{
    struct tc_node *node = self;
    clear_newest(node, conn);
    node->has_reported_refusal = false;
    if (!conn->has_peer_ended)
        tc_node_output_complain(&node->output, node->options->id, conn->node, "connection ended: %s", why);
}

static void refuse(struct tc_node *node, struct tc_node_conn *conn, const char *why)
{
    tc_node_output_complain(&node->output, node->options->id, conn->node, "connection refused: %s", why);
    clear_newest(node, conn);
    tc_node_conn_close(conn);
}

/* Identifies the peer by its first frame. */
static void read_hello(struct tc_node *node, struct tc_node_conn *conn, struct tc_slice frame)
{
    struct tc_message m;
    uint16_t id;
    memset(&m, 0, sizeof m);
    tc_arena_reset(&node->arena);
    if (node->protocol->decode(node->protocol, frame, &node->arena, &m) < 0 ||
        node->protocol->hello(node->protocol, &m, &id) < 0) {
        refuse(node, conn, "its first frame is no hello");
        return;
    }
    if (!tc_nodeset_has(&node->config.known, id) || id == node->options->id) {
        refuse(node, conn, "its hello names no node of the cluster");
        return;
    }
    if (!tc_node_wire_is_own(&node->config.cluster, &m)) {
        refuse(node, conn, "its hello names another cluster");
        return;
    }
    conn->node = id;
    node->newest[id] = conn;
}

static void accepted_received(void *self, struct tc_node_conn *conn, struct tc_slice frame)
{
    struct tc_node *node = self;
    if (conn->node == TC_NODE_NONE)
        read_hello(node, conn, frame);
    else
        tc_node_step(node, TC_REPLICA_FRAME, conn->node, frame);
}

/* Finds or allocates a free connection. NULL: all are in use, or memory is exhausted. */
static struct tc_node_conn *find_free_conn(struct tc_node *node)
{
    for (size_t i = 0; i < TC_NODE_ACCEPTED_MAX; i++) {
        if (!node->accepted[i]) {
            node->accepted[i] = calloc(1, sizeof *node->accepted[i]);
            if (node->accepted[i])
                node->accepted[i]->fd = -1;
            return node->accepted[i];
        }
        if (node->accepted[i]->fd < 0)
            return node->accepted[i];
    }
    return NULL;
}

static void accept_socket(struct tc_node *node, int fd)
{
    struct tc_node_conn *conn = find_free_conn(node);
    if (!conn) {
        close(fd);
        if (!node->has_reported_refusal)
            tc_node_output_complain(&node->output, node->options->id, TC_NODE_NONE,
                                    "connection refused: there are %d already", TC_NODE_ACCEPTED_MAX);
        node->has_reported_refusal = true;
        return;
    }
    conn->node = TC_NODE_NONE;
    (void)tc_node_conn_open(conn, node->loop, fd, false, &node->accepted_ops, node);
}

static void accept_all(void *self, uint32_t events)
{
    struct tc_node *node = self;
    int fd;
    while ((fd = tc_listen_accept(node->listen_fd, NULL)) >= 0)
        accept_socket(node, fd);
    if (fd == TC_ENOT_FOUND)
        return;
    /* Without free descriptors the pending connection would wake the loop again at once. */
    (void)tc_loop_mod(node->loop, &node->listen_watch, 0);
    node->listen_again_ns = tc_loop_now_ns(node->loop) + LISTEN_REST;
}

static int open_listener(struct tc_node *node)
{
    struct tc_endpoint endpoint;
    node->listen_fd = node->options->listen_fd;
    if (node->listen_fd < 0) {
        int rc = tc_endpoint_parse(node->config.listen, &endpoint, node->err);
        if (rc < 0) {
            (void)tc_error_wrap(node->err, "%s: \"listen\"", node->options->config_path);
            return rc;
        }
        node->listen_fd = tc_listen_open(&endpoint, node->err);
        if (node->listen_fd < 0)
            return node->listen_fd;
    } else if (listen(node->listen_fd, LISTEN_BACKLOG) < 0 ||
               fcntl(node->listen_fd, F_SETFL, fcntl(node->listen_fd, F_GETFL) | O_NONBLOCK) < 0) {
        return tc_error_set(node->err, TC_EUNREACHABLE, "descriptor %d: cannot listen: %s", node->listen_fd,
                            strerror(errno));
    }
    if (tc_loop_add(node->loop, &node->listen_watch, node->listen_fd, EPOLLIN, accept_all, node) < 0)
        return tc_error_set(node->err, TC_EIO, "cannot watch the listening socket: %s", strerror(errno));
    return 0;
}

/* ---- for node.c ---- */

int tc_node_net_open(struct tc_node *node)
{
    (void)tc_descriptors_raise(2 * TC_NODE_ACCEPTED_MAX);
    node->listen_again_ns = TC_NEVER_NS;
    node->accepted_ops = (struct tc_node_conn_ops){
        .frame = tc_wire_frame, .received = accepted_received, .closed = accepted_closed, .out_max = OUT_MAX};
    for (uint16_t id = 0; id < node->config.cluster.n; id++) {
        struct tc_node_peer *peer = &node->peers[id];
        peer->node = node;
        peer->dial.conn.fd = -1;
        peer->dial.retry_at_ns = TC_NEVER_NS;
        if (id == node->options->id)
            continue;
        int rc = tc_node_dial_init(&peer->dial, id, node->config.addresses[id], node->options->id, node->err);
        if (rc < 0) {
            (void)tc_error_wrap(node->err, "%s: \"address\" of node %u", node->options->config_path, (unsigned)id);
            return rc;
        }
    }
    int rc = node->options->id < TC_CLIENT_FIRST ? open_listener(node) : 0;
    if (rc == 0)
        tc_node_net_due(node, tc_loop_now_ns(node->loop));
    return rc;
}

void tc_node_net_due(struct tc_node *node, uint64_t now_ns)
{
    const struct tc_node_conn_ops *ops = node->options->id < TC_CLIENT_FIRST ? &peer_ops : &client_ops;
    for (uint16_t id = 0; id < node->config.cluster.n; id++)
        tc_node_dial_due(&node->peers[id].dial, node->loop, ops, &node->peers[id]);
    if (node->listen_again_ns <= now_ns) {
        node->listen_again_ns = TC_NEVER_NS;
        (void)tc_loop_mod(node->loop, &node->listen_watch, EPOLLIN);
    }
}

uint64_t tc_node_net_deadline_ns(const struct tc_node *node)
{
    uint64_t at_ns = node->listen_again_ns;
    for (uint16_t id = 0; id < node->config.cluster.n; id++)
        if (node->peers[id].dial.retry_at_ns < at_ns)
            at_ns = node->peers[id].dial.retry_at_ns;
    return at_ns;
}

void tc_node_net_send(struct tc_node *node, uint16_t to, struct tc_slice frame)
{
    struct tc_node_conn *conn = NULL;
    if (to < node->config.cluster.n && to != node->options->id)
        conn = &node->peers[to].dial.conn;
    else if (to >= TC_CLIENT_FIRST && to < TC_NODES_MAX)
        conn = node->newest[to];
    if (!conn || tc_node_conn_send(conn, frame) != TC_ELIMIT)
        return;
    /* The connection was closed; the replica retransmits on the next one. */
    tc_node_output_complain(&node->output, node->options->id, to, "connection cut: it does not read and %zu bytes wait",
                            OUT_MAX);
}

void tc_node_net_flush(struct tc_node *node)
{
    for (uint16_t id = 0; id < node->config.cluster.n; id++)
        tc_node_conn_flush(&node->peers[id].dial.conn);
    for (size_t i = 0; i < TC_NODE_ACCEPTED_MAX && node->accepted[i]; i++)
        tc_node_conn_flush(node->accepted[i]);
}

void tc_node_net_close(struct tc_node *node)
{
    for (uint16_t id = 0; id < node->config.cluster.n; id++)
        if (node->peers[id].node)
            tc_node_conn_close(&node->peers[id].dial.conn);
    for (size_t i = 0; i < TC_NODE_ACCEPTED_MAX && node->accepted[i]; i++) {
        tc_node_conn_close(node->accepted[i]);
        free(node->accepted[i]);
    }
    if (tc_loop_watching(&node->listen_watch)) {
        tc_loop_remove(node->loop, &node->listen_watch);
        if (node->options->listen_fd < 0)
            close(node->listen_fd);
    }
}
