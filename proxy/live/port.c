/* Ports that follow the nodes' own: turncoat listens in place of a node where, and while, the node does. */
#include "internal.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* Nodes mostly begin to listen soon after their start. For this time after a process starts or ends, all nodes are
 * surveyed in the short interval. */
#define CHANGING_NS      UINT64_C(3000000000)
#define SHORT_NS         UINT64_C(10000000)
#define SHORT_VIRTUAL_NS UINT64_C(25000000)
#define LONG_NS          UINT64_C(100000000)
#define GAP_MIN_NS       UINT64_C(1000000) /* between two nodes' surveys */

struct tc_live_port *tc_live_port_open(struct tc_live *live, const struct tc_live_route *route, int fd)
{
    struct tc_live_port *port = calloc(1, sizeof *port);
    if (!port) {
        close(fd);
        tc_live_fail(live, TC_EMEMORY, NULL);
        return NULL;
    }
    *port = (struct tc_live_port){.live = live, .listener = &port->own, .fd = fd, .route = *route, .is_added = true};
    port->own.from = route->from;
    port->own.to = route->to;
    tc_endpoint_text(&route->address, port->own.address);
    port->next = live->added;
    port->at = &live->added;
    if (port->next)
        port->next->at = &port->next;
    live->added = port;
    tc_live_port_watch(port);
    return port;
}

void tc_live_port_set(struct tc_live_port *port, enum tc_live_port_state state)
{
    const enum tc_live_port_state before = port->state;
    if (state == before)
        return;
    if (state == TC_PORT_CLOSED && before == TC_PORT_AWAITED)
        tc_live_accept_all(port);
    port->state = state;
    if (tc_carries_datagrams(port->route.carriage)) {
        if (state == TC_PORT_CLOSED)
            tc_live_flows_end(port);
    } else if (state == TC_PORT_CLOSED) {
        tc_loop_remove(port->live->loop, &port->watch);
        shutdown(port->fd, SHUT_RD); /* it stops listening, and stays bound */
    } else if (before == TC_PORT_CLOSED && !tc_listen_again(port->fd)) {
        port->state = TC_PORT_CLOSED;
        tc_live_note_not_carried(port->live, port->listener->to, "turncoat cannot listen again in place of %s",
                                 port->listener->address);
    } else {
        tc_live_port_watch(port);
    }
}

static void free_port(struct tc_live_port *port)
{
    tc_loop_remove(port->live->loop, &port->watch);
    close(port->fd);
    *port->at = port->next;
    if (port->next)
        port->next->at = port->at;
    free(port);
}

bool tc_live_port_close(struct tc_live_port *port)
{
    tc_live_port_set(port, TC_PORT_CLOSED);
    if (port->users > 0)
        return false;
    free_port(port);
    return true;
}

void tc_live_ports_free(struct tc_live *live)
{
    for (struct tc_live_port *port = live->added, *next; port; port = next) {
        next = port->next;
        free_port(port);
    }
}

void tc_live_links_set(struct tc_live *live, uint16_t to, enum tc_live_port_state state)
{
    for (size_t i = 0; i < live->config.listener_count; i++)
        if (live->config.listeners[i].to == to)
            tc_live_port_set(&live->ports[i], state);
}

bool tc_live_has_datagram_port(const struct tc_live *live, uint16_t node)
{
    for (const struct tc_live_port *port = live->added; port; port = port->next)
        if (port->route.to == node && port->state == TC_PORT_OPEN && tc_carries_datagrams(port->route.carriage))
            return true;
    return false;
}

/* ---- surveys ---- */

void tc_live_survey(struct tc_live *live, uint16_t node, bool with_udp)
{
    const struct tc_live_network *network = &live->config.network;
    const enum tc_live_stage stage = live->all_ready     ? TC_STAGE_READY
                                     : live->has_resumed ? TC_STAGE_LATE
                                                         : TC_STAGE_STARTING;
    if (!network->survey || live->draining)
        return;
    network->survey(network->self, node, with_udp, stage);
    tc_live_take_up_held(live);
}

void tc_live_survey_all(struct tc_live *live)
{
    for (uint16_t node = 0; node < live->config.network.count; node++)
        tc_live_survey(live, node, true);
}

void tc_live_survey_soon(struct tc_live *live)
{
    const uint64_t now_ns = tc_live_time_ns(live);
    live->changing_ns = now_ns + CHANGING_NS;
    if (live->config.network.survey && live->survey_ns > now_ns + SHORT_NS)
        live->survey_ns = now_ns + SHORT_NS;
}

/* Live one node at a time, so that no message waits for all. In virtual time a survey takes none. */
void tc_live_survey_turn(struct tc_live *live)
{
    const uint64_t now_ns = tc_live_time_ns(live), count = live->config.network.count;
    const bool is_changing = !live->all_ready || now_ns < live->changing_ns;
    if (live->config.is_clock_exact) {
        live->survey_ns = now_ns + (is_changing ? SHORT_VIRTUAL_NS : LONG_NS);
        tc_live_survey_all(live);
        return;
    }
    const uint64_t gap_ns = (is_changing ? SHORT_NS : LONG_NS) / count;
    live->survey_ns = now_ns + (gap_ns > GAP_MIN_NS ? gap_ns : GAP_MIN_NS);
    tc_live_survey(live, (uint16_t)(live->surveys++ % count), true);
}
