/* UDP. The datagrams between two sockets of nodes are a flow, which the engine gets as a pair. Each side of it has no
 * descriptor of its own, but the port that stands for the other node's socket. A flow ends when a node closes its
 * socket, or an attack cuts it.
 *
 * Datagrams keep their boundaries and their sender's address and port. A cut loses them silently. At most 4 MiB wait
 * between two sockets. Further datagrams are lost, which the run reports if an attack held them up. */
#include "internal.h"

#include <sys/socket.h>

#define BATCH_MAX   64   /* datagrams that are read from one port in one turn */
#define RELAYED_MAX 4096 /* ports without a socket */

static void attach_side(struct tc_live_conn *conn, const struct tc_endpoint *peer)
{
    conn->state = TC_LIVE_OPEN;
    conn->peer = *peer;
    conn->flow_next = conn->port->flows;
    conn->port->flows = conn;
}

void tc_live_flow_detach(struct tc_live_conn *conn)
{
    struct tc_live_conn **at = &conn->port->flows;
    while (*at != conn)
        at = &(*at)->flow_next;
    *at = conn->flow_next;
}

/* `source` NULL: any. */
static struct tc_live_conn *find_flow(const struct tc_live_port *port, const struct tc_endpoint *source)
{
    struct tc_live_conn *conn = port->flows;
    while (conn && (conn->read_ended || (source && !tc_endpoint_equal(&conn->peer, source))))
        conn = conn->flow_next;
    return conn;
}

static void report_loss(struct tc_live *live, uint16_t node)
{
    if (live->has_lost_datagrams)
        return;
    live->has_lost_datagrams = true;
    tc_live_note_not_carried(live, node, "datagrams were lost: there is no room for more UDP sockets or flows");
}

/* Finds or adds a port whose datagrams a relay carries. NULL: there is no room. */
static struct tc_live_port *get_relayed_port(struct tc_live *live, const struct tc_live_route *route)
{
    for (struct tc_live_port *port = live->added; port; port = port->next)
        if (port->route.from == route->from && port->route.to == route->to &&
            tc_endpoint_equal(&port->route.address, &route->address))
            return port;
    if (live->relayed_ports == RELAYED_MAX)
        return NULL;
    live->relayed_ports++;
    return tc_live_port_open(live, route, -1);
}

/* The near side of a new flow; NULL: it is cut, or there is no room. */
static struct tc_live_conn *open_flow(struct tc_live_port *port, const struct tc_endpoint *source)
{
    struct tc_live *live = port->live;
    const struct tc_live_network *network = &live->config.network;
    tc_live_survey(live, port->route.from, true);
    const struct tc_live_route reverse = {
        .from = port->route.to, .to = port->route.from, .carriage = port->route.carriage, .address = *source};
    struct tc_live_port *back =
        port->fd < 0 ? get_relayed_port(live, &reverse) : network->reverse(network->self, &port->route, source);
    const int64_t number = back ? tc_live_pair_new(live) : -1;
    if (number < 0) {
        report_loss(live, port->route.from);
        return NULL;
    }
    struct tc_live_conn *near = &live->pairs[number]->side[0], *far = near + 1;
    const bool is_link = back->route.carriage == TC_CARRY_LINK_DATAGRAMS;
    tc_live_use_port(near, port, port->route.from);
    tc_live_use_port(far, back, port->route.to);
    near->carriage = far->carriage = is_link ? TC_CARRY_LINK_DATAGRAMS : port->route.carriage;
    attach_side(near, source);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_ACCEPTED,
                                          .conn = near->number,
                                          .from = near->node,
                                          .to = far->node,
                                          .carriage = near->carriage,
                                          .generation = ++port->generation});
    if (near->state != TC_LIVE_OPEN)
        return NULL;
    attach_side(far, &port->route.address);
    tc_live_capture_dial(near);
    return near;
}

static void receive_datagram(struct tc_live_port *port, const struct tc_endpoint *source, struct tc_slice bytes)
{
    struct tc_live_conn *conn = find_flow(port, source);
    if (!conn && port->state == TC_PORT_OPEN && !tc_live_twin_refuses(port))
        conn = open_flow(port, source);
    if (!conn || conn->read_stopped) /* the lane's budget is spent, which the engine has reported */
        return;
    tc_live_capture_datagram(conn, bytes, true);
    tc_live_receive(conn, bytes);
}

void tc_live_take_datagram(struct tc_live *live, const struct tc_live_route *route, const struct tc_endpoint *source,
                           struct tc_slice bytes)
{
    struct tc_live_port *port = live->draining ? NULL : get_relayed_port(live, route);
    if (port)
        receive_datagram(port, source, bytes);
    else if (!live->draining)
        report_loss(live, route->from);
}

void tc_live_flows_read(void *self, uint32_t events)
{
    static uint8_t bytes[1 << 16];
    struct tc_live_port *port = self;
    if (port->live->draining) {
        tc_loop_remove(port->live->loop, &port->watch);
        return;
    }
    for (int i = 0; i < BATCH_MAX; i++) {
        struct tc_endpoint source = {.length = sizeof source.address};
        const ssize_t got =
            recvfrom(port->fd, bytes, sizeof bytes, MSG_DONTWAIT, (struct sockaddr *)&source.address, &source.length);
        if (got < 0)
            return;
        receive_datagram(port, &source, (struct tc_slice){bytes, (size_t)got});
    }
}

/* A datagram that the kernel does not take is lost, as it would be at the sender. */
void tc_live_flow_send(const struct tc_live_conn *conn, struct tc_slice bytes)
{
    tc_live_capture_datagram(conn, bytes, false);
    const struct tc_live_running *running = &conn->live->config.running;
    if (conn->port->fd < 0)
        running->send_datagram(running->self, conn->node, &conn->port->route.address, &conn->peer, bytes);
    else
        (void)sendto(conn->port->fd, bytes.data ? (const void *)bytes.data : "", bytes.len, 0,
                     (const struct sockaddr *)&conn->peer.address, conn->peer.length);
}

void tc_live_flows_end(struct tc_live_port *port)
{
    for (struct tc_live_conn *conn; (conn = find_flow(port, NULL));) {
        struct tc_live_conn *other = conn->number & 1 ? conn - 1 : conn + 1;
        tc_live_end_reading(conn, false);
        if (other->state == TC_LIVE_OPEN && !other->read_ended)
            tc_live_end_reading(other, false);
    }
}
