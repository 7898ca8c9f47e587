/* Accepting connections. */
#include "internal.h"
#include "start.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void stop_accepting(struct tc_live *live)
{
    live->accept_paused = true;
    for (size_t i = 0; i < live->config.listener_count; i++)
        tc_loop_remove(live->loop, &live->ports[i].watch);
}

static void pause_accepting(struct tc_live *live, const char *why)
{
    if (live->accept_paused)
        return;
    stop_accepting(live);
    tc_live_note_not_carried(live, TC_NODE_NONE, "no more connections for now: %s", why);
}

void tc_live_dial_together(struct tc_live *live)
{
    live->together_ns = tc_live_now_ns(live) + TC_LIVE_SECOND_NS; /* the loop's time may be old */
}

static bool must_wait(const struct tc_live_conn *near)
{
    const bool is_second = near->carriage == TC_CARRY_LINK && near->node != TC_NODE_NONE &&
                           near->node > near->listener->to && tc_live_time_ns(near->live) < near->live->together_ns;
    return is_second || near->port->state != TC_PORT_OPEN;
}

static void note_service(const struct tc_live_conn *near)
{
    struct tc_live *live = near->live;
    const struct tc_live_route *route = &near->port->route;
    if (live->has_service_note || route->from >= TC_CLIENT_FIRST || route->to >= TC_CLIENT_FIRST)
        return;
    live->has_service_note = true;
    tc_live_note(live, TC_NOTE_CONNECTION, route->from,
                 "replica %u dials replica %u on port %u, not that of its address: cuts and latency apply to such "
                 "ports, but attacks and oracles do not see their bytes",
                 route->from, route->to, tc_endpoint_port(&route->address));
}

static void start_pair(struct tc_live_conn *near)
{
    struct tc_live *live = near->live;
    const bool is_link = near->carriage == TC_CARRY_LINK;
    near->state = TC_LIVE_OPEN;
    if (tc_live_twin_refuses(near->port)) {
        near->carriage = TC_CARRY_SERVICE; /* it has not entered the capture */
        tc_live_close(live, near->number, true);
        return;
    }
    if (!is_link && near->port->is_added)
        note_service(near);
    live->stats.accepted += is_link;
    if (is_link && live->config.tls && !tc_live_tls_accept(live->pairs[near->number >> 1])) {
        tc_live_fail(live, TC_EMEMORY, NULL);
        return;
    }
    tc_loop_refresh_ns(live->loop); /* the first connection relates the capture's clock to wall-clock time */
    tc_live_capture_begin(near);
    tc_live_capture_dial(near);
    tc_live_update_interest(near);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_ACCEPTED,
                                          .conn = near->number,
                                          .from = near->node,
                                          .to = near->listener->to,
                                          .carriage = near->carriage,
                                          .generation = ++near->port->generation});
    tc_live_close_if_done(near);
}

void tc_live_begin_pair(struct tc_live_port *port, uint32_t pair, int fd, enum tc_carriage carriage)
{
    struct tc_live *live = port->live;
    struct tc_live_conn *near = &live->pairs[pair]->side[0], *far = near + 1;
    near->fd = fd;
    tc_live_use_port(near, port, port->listener->from);
    far->node = port->listener->to;
    near->carriage = far->carriage = carriage;
    if (must_wait(near)) {
        near->state = TC_LIVE_HELD;
        live->held++;
    } else {
        start_pair(near);
    }
}

static bool serves_link(const struct tc_live_port *port, uint16_t from, uint16_t to)
{
    return port->route.carriage == TC_CARRY_LINK && port->listener->from == from && port->listener->to == to;
}

struct tc_live_port *tc_live_find_port(struct tc_live *live, uint16_t from, uint16_t to)
{
    for (size_t i = 0; i < live->config.listener_count; i++)
        if (serves_link(&live->ports[i], from, to))
            return &live->ports[i];
    struct tc_live_port *port = live->added;
    while (port && !serves_link(port, from, to))
        port = port->next;
    return port;
}

void tc_live_open_own(struct tc_live *live, uint16_t from, uint16_t to)
{
    struct tc_live_port *port = tc_live_find_port(live, from, to);
    port = port ? port : tc_live_find_port(live, TC_NODE_NONE, to);
    const int64_t pair = port && !live->draining ? tc_live_pair_new(live) : -1;
    if (pair < 0)
        return;
    struct tc_live_conn *near = &live->pairs[pair]->side[0];
    tc_live_use_port(near, port, from);
    near->state = TC_LIVE_CLOSED;
    tc_live_queue_event(near, TC_LIVE_EVENT_OPENED);
}

/* False: none waits, or there is no room. */
static bool accept_connection(struct tc_live_port *port)
{
    struct tc_live *live = port->live;
    const int64_t pair = tc_live_pair_new(live);
    const int fd = pair < 0 ? TC_ELIMIT : tc_listen_accept(port->fd, NULL);
    if (fd >= 0) {
        tc_live_begin_pair(port, (uint32_t)pair, fd, port->route.carriage);
        return true;
    }
    if (pair >= 0)
        tc_live_close_if_done(&live->pairs[pair]->side[0]); /* frees the pair */
    if (fd == TC_ELIMIT) {
        tc_loop_remove(live->loop, &port->watch);
        pause_accepting(live, pair < 0 ? "all pairs are in use" : "out of descriptors");
    }
    return false;
}

void tc_live_accept_all(struct tc_live_port *port)
{
    while (accept_connection(port))
        ;
}

static void accept_connections(void *self, uint32_t events)
{
    struct tc_live_port *port = self;
    if (port->live->draining) {
        tc_loop_remove(port->live->loop, &port->watch);
        return;
    }
    /* A node may dial to say where it has just begun to listen. A dialler that is not known is a client. */
    if (port->listener->from != TC_NODE_NONE || port->route.carriage == TC_CARRY_LINK)
        tc_live_survey(port->live, port->listener->from, true);
    for (int i = 0; i < TC_LIVE_ACCEPT_BATCH && tc_loop_watching(&port->watch) && accept_connection(port); i++)
        ;
}

void tc_live_port_watch(struct tc_live_port *port)
{
    struct tc_live *live = port->live;
    const bool has_datagrams = tc_carries_datagrams(port->route.carriage);
    const bool can_wait = !port->is_added || (has_datagrams && tc_live_start_awaits_attack(live));
    if (port->fd < 0 || tc_loop_watching(&port->watch) || port->state == TC_PORT_CLOSED ||
        (live->accept_paused && can_wait))
        return;
    if (tc_loop_add(live->loop, &port->watch, port->fd, EPOLLIN,
                    has_datagrams ? tc_live_flows_read : accept_connections, port))
        tc_live_fail(live, TC_EIO, NULL);
}

void tc_live_take_up_held(struct tc_live *live)
{
    if (live->held == 0 || tc_live_time_ns(live) < live->together_ns)
        return;
    live->held = 0;
    for (uint32_t i = 0; i < live->pair_count; i++) {
        struct tc_live_conn *near = &live->pairs[i]->side[0];
        if (!live->pairs[i]->used || near->state != TC_LIVE_HELD)
            continue;
        if (must_wait(near))
            live->held++;
        else
            start_pair(near);
    }
}

void tc_live_resume_accepting(struct tc_live *live)
{
    if (live->config.starting.ready && !live->together_ns)
        tc_live_dial_together(live);
    if (!live->has_resumed || live->all_ready != live->was_ready) {
        live->has_resumed = true;
        live->was_ready = live->all_ready;
        tc_live_survey_all(live);
    }
    tc_live_take_up_held(live);
    if (!live->accept_paused)
        return;
    live->accept_paused = false;
    for (size_t i = 0; i < live->config.listener_count; i++)
        tc_live_port_watch(&live->ports[i]);
    for (struct tc_live_port *port = live->added; port; port = port->next)
        tc_live_port_watch(port);
}

int tc_live_listen(struct tc_live *live, struct tc_error *err)
{
    const size_t count = live->config.listener_count;
    live->pairs = calloc(TC_PAIRS_MAX, sizeof *live->pairs);
    live->ports = calloc(count + 1, sizeof *live->ports);
    if (!live->ports || !live->pairs)
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu listeners", count);
    for (size_t i = 0; i < count; i++)
        live->ports[i].fd = -1;
    for (size_t i = 0; i < count; i++) {
        struct tc_live_port *port = &live->ports[i];
        struct tc_endpoint endpoint;
        port->live = live;
        port->listener = &live->config.listeners[i];
        if (port->listener->fd < 0)
            continue;
        if (tc_endpoint_parse(port->listener->address, &endpoint, err))
            return err ? err->code : TC_EUSAGE;
        port->fd = port->listener->fd ? port->listener->fd : tc_listen_open(&endpoint, err);
        if (port->fd < 0)
            return port->fd;
        tc_endpoint_text(&endpoint, port->listener->address);
        if (tc_loop_add(live->loop, &port->watch, port->fd, EPOLLIN, accept_connections, port))
            return tc_error_set(err, TC_EIO, "cannot watch %s: %s", port->listener->address, strerror(errno));
    }
    /* Of replicas that start together the first dial before the last listen, and some dial again only after half a
     * minute. Until all are ready, their connections wait in the kernel. */
    if (live->config.starting.ready)
        stop_accepting(live);
    return 0;
}
