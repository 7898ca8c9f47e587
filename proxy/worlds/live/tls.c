/* Links with TLS: what a socket received is decrypted before the engine sees it, and what the engine writes is
 * encrypted before it is queued. The engine is told of the far side once the handshakes of both are complete. */
#include "internal.h"

#include <stdio.h>

#define WAITING_MAX ((size_t)1 << 20) /* bytes that a node may send while the other one's handshake goes on */

static enum tc_tls_side get_side(const struct tc_live_conn *conn)
{
    return conn->number & 1 ? TC_TLS_FAR : TC_TLS_NEAR;
}

static struct tc_live_conn *get_peer(struct tc_live_conn *conn)
{
    return conn->number & 1 ? conn - 1 : conn + 1;
}

static const struct tc_tls_identity *get_identity(const struct tc_live *live, uint16_t node)
{
    return live->config.tls[node < TC_NODES_MAX ? node : TC_CLIENT_FIRST];
}

bool tc_live_tls_accept(struct tc_live_pair *pair)
{
    struct tc_live_conn *near = &pair->side[0], *far = &pair->side[1];
    near->tls = tc_tls_new(get_identity(near->live, far->node), get_identity(near->live, near->node));
    far->tls = near->tls;
    return near->tls != NULL;
}

void tc_live_tls_free(struct tc_live_pair *pair)
{
    tc_tls_free(pair->side[0].tls);
    pair->side[0].tls = pair->side[1].tls = NULL;
}

/* Sending may report that the connection broke, and so close the pair. */
static void send_output(struct tc_live_conn *conn)
{
    if (!conn->tls)
        return;
    const struct tc_slice output = tc_tls_output(conn->tls, get_side(conn));
    if (output.len > 0 && conn->state == TC_LIVE_OPEN && !conn->write_dead && !conn->shut_wanted)
        tc_live_send(conn, output);
    if (output.len > 0 && conn->tls)
        tc_tls_sent(conn->tls, get_side(conn));
}

/* ---- failures ---- */

static const char *format_node(uint16_t node, char text[static 32])
{
    if (node < TC_CLIENT_FIRST)
        snprintf(text, 32, "replica %u", node);
    else
        snprintf(text, 32, "a client");
    return text;
}

/* Closes both sides, each after what it still had to send, such as the reason: with a reset, or else a FIN. */
static void close_pair(struct tc_live_conn *conn, bool reset)
{
    struct tc_live_conn *peer = get_peer(conn);
    struct tc_live *live = conn->live;
    send_output(conn);
    send_output(peer);
    if (!conn->tls)
        return;
    tc_live_queue_event(conn, TC_LIVE_EVENT_RESET);
    if (!reset) {
        tc_live_drop(conn);
        tc_live_drop(peer);
    }
    tc_live_close(live, conn->number, true);
    tc_live_close(live, peer->number, true);
    tc_live_send_events(live);
}

static void note_unfinished(struct tc_live *live, uint16_t node, uint16_t peer)
{
    char name[32], other[32];
    tc_live_note_broken(live, node, peer, TC_EUNREACHABLE,
                        "%s closed the connection with %s before the TLS handshake was complete",
                        format_node(node, name), format_node(peer, other));
}

/* An alert cannot be forwarded once the handshakes are complete: the other node gets a reset in its place. */
static void handle_failure(struct tc_live_conn *conn, const struct tc_tls_failure *failure)
{
    const struct tc_live_conn *cause = get_side(conn) == failure->side ? conn : get_peer(conn);
    const uint16_t node = cause->node, peer = get_peer((struct tc_live_conn *)cause)->node;
    char name[32], other[32];
    const bool was_open = tc_tls_is_open(conn->tls);
    if (failure->is_ordinary)
        note_unfinished(conn->live, node, peer);
    else if (failure->refused)
        tc_live_note_broken(conn->live, node, peer, TC_EREFUSED, "%s did not accept the certificate of %s: %s",
                            format_node(node, name), format_node(peer, other), failure->reason);
    else
        tc_live_note_broken(conn->live, node, peer, TC_EMALFORMED, "TLS between %s and %s failed at the former: %s",
                            format_node(node, name), format_node(peer, other), failure->reason);
    close_pair(conn, was_open);
}

bool tc_live_tls_cut(struct tc_live_conn *conn)
{
    struct tc_endpoint remote;
    if (tc_tls_is_open(conn->tls))
        return false;
    const bool was_reset = tc_socket_peer(conn->fd, &remote) != 0; /* after a FIN it is still connected */
    /* A program that only looks whether the port is open says nothing. */
    if (tc_tls_is_greeted(conn->tls))
        note_unfinished(conn->live, conn->node, get_peer(conn)->node);
    close_pair(conn, was_reset);
    return true;
}

/* ---- bytes ---- */

static bool is_readable(const struct tc_live_conn *conn)
{
    return conn->tls && conn->state == TC_LIVE_OPEN && !conn->read_ended;
}

/* Passes on the plaintext that has arrived. A step may close the connection. */
static void deliver(struct tc_live_conn *conn)
{
    struct tc_live *live = conn->live;
    struct tc_tls_failure failure;
    int64_t got = 0;
    while (is_readable(conn) &&
           (got = tc_tls_read(conn->tls, get_side(conn), live->read_buffer, live->read_size, &failure)) > 0)
        tc_live_receive(conn, (struct tc_slice){live->read_buffer, (size_t)got});
    if (!is_readable(conn))
        return;
    /* OpenSSL and Java answer an end without close_notify with an alert, which ends their own direction. */
    if (got < 0 && !failure.is_ordinary) {
        handle_failure(conn, &failure);
        return;
    }
    send_output(conn); /* new keys, if the node asked for them */
    tc_live_send_events(live);
    if (is_readable(conn) && (got < 0 || tc_tls_has_ended(conn->tls, get_side(conn))))
        tc_live_end_reading(conn, false);
}

/* Once a run: the far node sees the right certificate all the same, but would not without turncoat. */
static void check_certificate(const struct tc_live_conn *near, const struct tc_live_conn *far)
{
    struct tc_live *live = near->live;
    char name[32], other[32];
    if (live->tls_differs || !tc_tls_differs(near->tls))
        return;
    live->tls_differs = true;
    tc_live_note(live, TC_NOTE_TLS, near->node,
                 "%s did not show the certificate of the cluster file, for which %s asks: turncoat shows it",
                 format_node(near->node, name), format_node(far->node, other));
}

static void open_pair(struct tc_live_conn *near, struct tc_live_conn *far)
{
    tc_live_read_stop(far->live, near->number, false);
    tc_live_read_stop(far->live, far->number, false);
    tc_live_pair_open(far);
    if (near->tls)
        check_certificate(near, far);
    deliver(far);
    deliver(near);
}

/* After a call that may have continued the handshakes. */
static void continue_handshakes(struct tc_live_conn *conn, int status, const struct tc_tls_failure *failure)
{
    struct tc_live_conn *peer = get_peer(conn);
    if (status) {
        handle_failure(conn, failure);
        return;
    }
    send_output(conn);
    send_output(peer);
    if (!conn->tls)
        return;
    if (tc_tls_is_open(conn->tls))
        open_pair(get_side(conn) == TC_TLS_NEAR ? conn : peer, get_side(conn) == TC_TLS_NEAR ? peer : conn);
    else if (tc_tls_waiting(conn->tls, get_side(conn)) > WAITING_MAX)
        tc_live_read_stop(conn->live, conn->number, true);
    tc_live_send_events(conn->live);
}

void tc_live_tls_dialled(struct tc_live_conn *far)
{
    struct tc_tls_failure failure;
    const int status = tc_tls_connected(far->tls, &failure);
    tc_live_update_interest(far);
    continue_handshakes(far, status, &failure);
}

void tc_live_tls_receive(struct tc_live_conn *conn, struct tc_slice bytes)
{
    struct tc_tls_failure failure;
    const bool was_open = tc_tls_is_open(conn->tls);
    const int status = tc_tls_receive(conn->tls, get_side(conn), bytes, &failure);
    if (status || !was_open)
        continue_handshakes(conn, status, &failure);
    else
        deliver(conn);
}

bool tc_live_tls_write(struct tc_live_conn *conn, struct tc_slice bytes)
{
    if (tc_tls_write(conn->tls, get_side(conn), bytes) == 0) {
        send_output(conn);
        return true;
    }
    tc_live_note_not_carried(conn->live, conn->node, "bytes could not be encrypted: a connection was reset");
    tc_live_queue_event(conn, TC_LIVE_EVENT_RESET);
    tc_live_close(conn->live, conn->number, true);
    return false;
}

void tc_live_tls_end(struct tc_live_conn *conn)
{
    if (conn->shut_wanted || !tc_tls_has_ended(conn->tls, get_side(get_peer(conn))))
        return;
    tc_tls_end(conn->tls, get_side(conn));
    send_output(conn);
}

bool tc_live_export(struct tc_live *live, uint32_t conn, const char *label, struct tc_slice context, uint8_t *out,
                    size_t len)
{
    const struct tc_live_conn *found = tc_live_conn(live, conn);
    return found && found->tls && tc_tls_export(found->tls, get_side(found), label, context, out, len) == 0;
}
