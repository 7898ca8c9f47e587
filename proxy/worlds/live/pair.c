/* Pairs of connections: the near side is accepted, the far side is opened to the real node. A pair's number is reused
 * once both sides are closed and the engine is notified. */
#include "internal.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/base/nodeset.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static bool is_near(const struct tc_live_conn *conn)
{
    return (conn->number & 1) == 0;
}

struct tc_live_conn *tc_live_conn(struct tc_live *live, uint32_t number)
{
    const uint32_t pair = number >> 1;
    if (pair >= live->pair_count || !live->pairs[pair]->used)
        return NULL;
    return &live->pairs[pair]->side[number & 1];
}

/* ---- allocating pairs ---- */

static void reset_pair(struct tc_live *live, uint32_t number)
{
    struct tc_live_pair *pair = live->pairs[number];
    memset(pair, 0, sizeof *pair);
    for (uint32_t side = 0; side < 2; side++) {
        pair->side[side].live = live;
        pair->side[side].number = 2 * number + side;
        pair->side[side].fd = -1;
        pair->side[side].node = TC_NODE_NONE;
    }
}

int64_t tc_live_pair_new(struct tc_live *live)
{
    uint32_t number;
    if (live->pair_free) {
        number = live->pair_free - 1;
        live->pair_free = live->pairs[number]->next_free;
    } else {
        if (live->pair_count == TC_PAIRS_MAX)
            return -1;
        number = live->pair_count;
        live->pairs[number] = malloc(sizeof *live->pairs[number]);
        if (!live->pairs[number])
            return -1;
        live->pair_count++;
    }
    reset_pair(live, number);
    live->pairs[number]->used = true;
    live->stats.pairs_now++;
    return number;
}

void tc_live_use_port(struct tc_live_conn *conn, struct tc_live_port *port, uint16_t node)
{
    conn->port = port;
    conn->listener = port->listener;
    conn->node = node;
    port->users++;
}

static bool is_finished(const struct tc_live_conn *conn)
{
    return (conn->state == TC_LIVE_NONE || conn->state == TC_LIVE_CLOSED) && conn->events == 0;
}

static void free_finished_pair(struct tc_live *live, uint32_t number)
{
    struct tc_live_pair *pair = live->pairs[number];
    if (!pair->used || !is_finished(&pair->side[0]) || !is_finished(&pair->side[1]))
        return;
    tc_live_tls_free(pair);
    for (int side = 0; side < 2; side++)
        if (pair->side[side].port)
            pair->side[side].port->users--;
    pair->used = false;
    pair->next_free = live->pair_free;
    live->pair_free = number + 1;
    live->stats.pairs_now--;
}

/* ---- closing ---- */

void tc_live_drop(struct tc_live_conn *conn)
{
    struct tc_live *live = conn->live;
    if (conn->state != TC_LIVE_OPEN && conn->state != TC_LIVE_DIALLING && conn->state != TC_LIVE_HELD)
        return;
    if (conn->state == TC_LIVE_OPEN && !conn->shut_done && !conn->write_dead && tc_live_is_captured(conn))
        tc_capture_close(live->capture, tc_live_time_ns(live), conn->number, !is_near(conn), false);
    tc_loop_remove(live->loop, &conn->watch);
    if (tc_carries_datagrams(conn->carriage))
        tc_live_flow_detach(conn);
    else if (conn->fd >= 0)
        close(conn->fd);
    if (conn->ticket)
        live->config.running.release(live->config.running.self, conn->ticket);
    conn->ticket = 0;
    conn->fd = -1;
    conn->state = TC_LIVE_CLOSED;
    free(conn->queue.data);
    conn->queue = (struct tc_live_queue){0};
    tc_live_transit_drop(conn);
    conn->reported_quarters = 0;
}

void tc_live_close_if_done(struct tc_live_conn *conn)
{
    struct tc_live *live = conn->live;
    if (conn->state == TC_LIVE_OPEN && conn->shut_wanted && !conn->shut_done && tc_live_queued(conn) == 0) {
        conn->shut_done = true;
        if (!conn->write_dead && conn->fd >= 0) {
            shutdown(conn->fd, SHUT_WR);
            if (tc_live_is_captured(conn))
                tc_capture_close(live->capture, tc_live_time_ns(live), conn->number, !is_near(conn), false);
        }
    }
    if (conn->state == TC_LIVE_OPEN && conn->shut_done && conn->read_ended)
        tc_live_drop(conn);
    free_finished_pair(live, conn->number >> 1);
}

void tc_live_close(struct tc_live *live, uint32_t number, bool reset)
{
    struct tc_live_conn *conn = tc_live_conn(live, number);
    if (!conn)
        return;
    if (conn->tls && !reset)
        tc_live_tls_end(conn);
    conn->shut_wanted = true;
    if (reset && (conn->state == TC_LIVE_OPEN || conn->state == TC_LIVE_DIALLING)) {
        const struct linger at_once = {.l_onoff = 1, .l_linger = 0};
        if (conn->fd >= 0)
            setsockopt(conn->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
        if (tc_live_is_captured(conn) && conn->state == TC_LIVE_OPEN && !conn->write_dead)
            tc_capture_close(live->capture, tc_live_time_ns(live), number, !is_near(conn), true);
        conn->write_dead = true;
        tc_live_drop(conn);
    }
    tc_live_close_if_done(conn);
}

/* ---- connecting ---- */

/* The address on which the near side was accepted. Where the dialler does not know of turncoat, that is the replica's
 * own: the record then has the link's in its place. */
static int get_listener(const struct tc_live_conn *near, struct tc_endpoint *out)
{
    char text[TC_LINK_HOST_MAX + 8], host[TC_LINK_HOST_MAX];
    const char *colon = strrchr(near->listener->address, ':');
    if ((!near->live->config.connect && !near->live->config.running.dial) || !colon)
        return tc_socket_local(near->fd, out);
    snprintf(text, sizeof text, "%s%s", tc_link_host(near->node, near->listener->to, host), colon);
    return tc_endpoint_parse(text, out, NULL);
}

/* Without a hello, and in the plaintext of an encrypted link, nothing identifies the connecting node. So a capture
 * shows the far connection as coming from the link's address, to which the near one was made. */
static uint32_t get_far_client_ip(const struct tc_live_conn *conn, const struct tc_endpoint *local)
{
    struct tc_endpoint link;
    const bool is_nameless = conn->live->config.capture_plain || conn->live->config.dial_from_link;
    return is_nameless && get_listener(conn - 1, &link) == 0 ? tc_endpoint_recorded(&link)
                                                             : tc_endpoint_recorded(local);
}

/* Records a whole connection on the link between two nodes, as its near or its far leg. */
static void capture_connection(const struct tc_live_conn *conn, bool is_received, struct tc_slice bytes)
{
    const struct tc_live_conn *other = is_near(conn) ? conn + 1 : conn - 1;
    const struct tc_live_route *route = &(is_received ? conn : other)->port->route;
    const uint16_t port = tc_endpoint_port(&route->address);
    char text[TC_LINK_HOST_MAX + 8], host[TC_LINK_HOST_MAX];
    struct tc_endpoint link;
    snprintf(text, sizeof text, "%s:%u", tc_link_host(route->from, route->to, host), port);
    if (!conn->live->capture || route->to >= TC_CLIENT_FIRST || tc_endpoint_parse(text, &link, NULL) != 0)
        return;
    struct tc_capture *capture = conn->live->capture;
    const uint64_t now_ns = tc_live_time_ns(conn->live);
    const uint32_t link_ip = tc_endpoint_recorded(&link), node_ip = tc_endpoint_recorded(&route->address);
    tc_capture_connect(capture, now_ns, conn->number, is_received ? node_ip : link_ip, TC_CAPTURE_PORT_OF_DATAGRAMS,
                       is_received ? link_ip : node_ip, port);
    tc_capture_bytes(capture, now_ns, conn->number, true, bytes);
    tc_capture_close(capture, now_ns, conn->number, true, false);
    tc_capture_close(capture, now_ns, conn->number, false, false);
}

void tc_live_capture_datagram(const struct tc_live_conn *conn, struct tc_slice bytes, bool is_received)
{
    if (conn->carriage == TC_CARRY_LINK_DATAGRAMS && conn->live->config.captures_datagrams)
        capture_connection(conn, is_received, bytes);
}

void tc_live_capture_dial(const struct tc_live_conn *near)
{
    const bool is_link = near->carriage == TC_CARRY_LINK || near->carriage == TC_CARRY_LINK_DATAGRAMS;
    if (!is_link && near->port->is_added && near->live->config.captures_dials)
        capture_connection(near, true, (struct tc_slice){0});
}

void tc_live_capture_begin(const struct tc_live_conn *conn)
{
    struct tc_endpoint local, peer;
    if (!tc_live_is_captured(conn) || tc_socket_local(conn->fd, &local) || tc_socket_peer(conn->fd, &peer))
        return;
    if (is_near(conn) && get_listener(conn, &local))
        return;
    const struct tc_live_config *config = &conn->live->config;
    if (!is_near(conn) && conn->ticket) /* its socket may lead to a relay */
        (void)tc_endpoint_parse(config->node_address(config->node_self, conn->node), &peer, NULL);
    const struct tc_endpoint *client = is_near(conn) ? &peer : &local, *server = is_near(conn) ? &local : &peer;
    tc_capture_connect(conn->live->capture, tc_live_time_ns(conn->live), conn->number,
                       is_near(conn) ? tc_endpoint_recorded(client) : get_far_client_ip(conn, client),
                       tc_endpoint_port(client), tc_endpoint_recorded(server), tc_endpoint_port(server));
}

void tc_live_dial_failed(struct tc_live_conn *conn, int code, int reason)
{
    if (conn->state == TC_LIVE_DIALLING)
        tc_live_drop(conn);
    conn->state = TC_LIVE_CLOSED;
    conn->ours = code == TC_ELIMIT;
    conn->undialled = reason;
    tc_live_queue_event(conn, TC_LIVE_EVENT_DIAL_FAILED);
}

void tc_live_dial_done(struct tc_live_conn *conn)
{
    conn->state = TC_LIVE_OPEN;
    if (conn->carriage == TC_CARRY_LINK) {
        conn->live->stats.dialled++;
        tc_nodeset_add(&conn->live->reached, conn->node);
    }
    if (conn->tls)
        tc_live_tls_dialled(conn);
    else
        tc_live_pair_open(conn);
}

void tc_live_pair_open(struct tc_live_conn *conn)
{
    struct tc_live *live = conn->live;
    tc_live_capture_begin(conn);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_DIALLED, .conn = conn->number, .to = conn->node});
    if (conn->state == TC_LIVE_OPEN) {
        tc_live_flush(conn); /* sends what was queued before it was connected, and shuts down if requested */
        tc_live_send_events(live);
    }
}

/* True if the connection must come from the link's address, which is written to `link`. */
static bool has_link_source(const struct tc_live_conn *near, const struct tc_endpoint *to, struct tc_endpoint *link)
{
    const int fd = near->fd >= 0 ? near->fd : near->port->fd; /* turncoat's own connections have no near side */
    return near->live->config.dial_from_link && fd >= 0 && tc_endpoint_is_loopback(to) &&
           tc_socket_local(fd, link) == 0 && tc_endpoint_is_loopback(link);
}

int tc_live_connect(struct tc_live *live, const struct tc_live_conn *near, uint16_t to, struct tc_error *err)
{
    struct tc_endpoint endpoint, link;
    if (near && near->port->is_added)
        return live->config.network.connect(live->config.network.self, &near->port->route, err);
    if (live->config.connect)
        return live->config.connect(live->config.node_self, near ? near->node : TC_NODE_NONE, to, err);
    const char *address = live->config.node_address(live->config.node_self, to);
    if (!address || !*address) {
        errno = EDESTADDRREQ;
        return tc_error_set(err, TC_EUNREACHABLE, "its address is unknown");
    }
    if (tc_endpoint_parse(address, &endpoint, err)) {
        errno = EINVAL;
        return TC_EUNREACHABLE;
    }
    return tc_connect_start_from(&endpoint, near && has_link_source(near, &endpoint, &link) ? &link : NULL, err);
}

void tc_live_dial(struct tc_live *live, uint32_t number, uint16_t to)
{
    struct tc_live_conn *conn = tc_live_conn(live, number);
    if (!conn || conn->state != TC_LIVE_NONE)
        return;
    conn->node = to;
    const struct tc_live_running *running = &live->config.running;
    if (running->dial)
        conn->ticket = running->dial(running->self, (conn - 1)->ticket, (conn - 1)->node, to, number);
    else
        conn->fd = tc_live_connect(live, conn - 1, to, NULL);
    if (conn->fd < 0 && !conn->ticket) {
        tc_live_dial_failed(conn, running->dial && errno == EMFILE ? TC_ELIMIT : conn->fd, errno);
        return;
    }
    conn->state = TC_LIVE_DIALLING;
    conn->dial_began_ns = tc_live_time_ns(live);
    tc_live_update_interest(conn);
}

void tc_live_dial_check(struct tc_live *live)
{
    const uint64_t now_ns = tc_live_time_ns(live);
    for (uint32_t i = 0; i < live->pair_count; i++) {
        struct tc_live_conn *far = &live->pairs[i]->side[1];
        if (live->pairs[i]->used && far->state == TC_LIVE_DIALLING && now_ns - far->dial_began_ns > TC_LIVE_DIAL_MAX_NS)
            tc_live_dial_failed(far, TC_EUNREACHABLE, ETIMEDOUT);
    }
    tc_live_send_events(live);
}

void tc_live_pairs_free(struct tc_live *live)
{
    for (uint32_t i = 0; i < live->pair_count; i++) {
        for (int side = 0; side < 2; side++) {
            struct tc_live_conn *conn = &live->pairs[i]->side[side];
            if (live->pairs[i]->used && conn->fd >= 0)
                tc_live_drop(conn);
            free(live->pairs[i]->used ? conn->queue.data : NULL);
        }
        if (live->pairs[i]->used)
            tc_live_tls_free(live->pairs[i]);
        free(live->pairs[i]);
    }
    for (size_t i = 0; live->ports && i < live->config.listener_count; i++)
        if (live->ports[i].fd >= 0) {
            tc_loop_remove(live->loop, &live->ports[i].watch);
            close(live->ports[i].fd);
        }
    free(live->pairs);
    free(live->ports);
}
