/* Ports that follow the nodes' own: turncoat listens in place of a node where, and while, the node does. */
#include "internal.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>

/* Nodes mostly begin to listen soon after their start. For this time after a process starts or ends, all nodes are
 * surveyed in the short interval. */
#define CHANGING_NS UINT64_C(3000000000)
#define SHORT_NS    UINT64_C(20000000)
#define LONG_NS     UINT64_C(100000000)
/* A survey takes longer with each listener of the machine. The regular ones get one of so many parts of the time, and
 * after a burst those for an event do, too. */
#define REGULAR_SHARE 20
#define EXTRA_SHARE   8
#define BURST_NS      UINT64_C(2000000000)

struct tc_live_port *tc_live_port_open(struct tc_live *live, const struct tc_live_route *route, int fd)
{
    struct tc_live_port *port = calloc(1, sizeof *port);
    if (!port) {
        tc_files_close(fd);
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
    tc_files_close(port->fd);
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

void tc_live_links_set(struct tc_live *live, uint16_t to, enum tc_live_port_state state,
                       enum tc_live_port_state twin_state)
{
    const struct tc_live_network *network = &live->config.network;
    for (size_t i = 0; i < live->config.listener_count; i++) {
        const struct tc_live_listener *listener = &live->config.listeners[i];
        if (listener->to == to)
            tc_live_port_set(&live->ports[i], live->twins && network->is_on_twin(network->self, to, listener->from)
                                                  ? twin_state
                                                  : state);
    }
}

/* ---- surveys ---- */

static uint64_t read_processor_ns(const struct tc_live *live)
{
    /* In virtual time a survey takes none. */
    return live->config.is_clock_exact ? 0 : tc_clock_ns(CLOCK_THREAD_CPUTIME_ID);
}

/* Returns the processor time that it took. */
static uint64_t survey_node(struct tc_live *live, uint16_t node, bool with_udp)
{
    const struct tc_live_network *network = &live->config.network;
    const enum tc_live_stage stage = live->all_ready     ? TC_STAGE_READY
                                     : live->has_resumed ? TC_STAGE_LATE
                                                         : TC_STAGE_STARTING;
    if (live->draining)
        return 0;
    const uint64_t began_ns = read_processor_ns(live);
    network->survey(network->self, node, with_udp, stage);
    const uint64_t cost_ns = read_processor_ns(live) - began_ns;
    tc_live_take_up_held(live);
    return cost_ns;
}

void tc_live_survey(struct tc_live *live, uint16_t node, bool with_udp)
{
    const uint64_t now_ns = tc_live_time_ns(live);
    if (!live->config.network.survey || live->surveys_paid_ns > now_ns + BURST_NS)
        return;
    const uint64_t cost_ns = survey_node(live, node, with_udp) * EXTRA_SHARE;
    live->surveys_paid_ns = (live->surveys_paid_ns > now_ns ? live->surveys_paid_ns : now_ns) + cost_ns;
}

void tc_live_survey_all(struct tc_live *live)
{
    for (uint16_t node = 0; node < live->config.network.count; node++)
        (void)survey_node(live, node, true);
}

void tc_live_survey_soon(struct tc_live *live)
{
    const uint64_t now_ns = tc_live_time_ns(live);
    live->changing_ns = live->config.is_brief ? 0 : now_ns + CHANGING_NS;
    if (live->config.network.survey && live->survey_ns > now_ns + SHORT_NS)
        live->survey_ns = now_ns + SHORT_NS;
}

/* Live one node at a time, so that no message waits for all. */
void tc_live_survey_turn(struct tc_live *live)
{
    const uint64_t now_ns = tc_live_time_ns(live), count = live->config.network.count;
    const uint64_t interval_ns = !live->all_ready || now_ns < live->changing_ns ? SHORT_NS : LONG_NS;
    if (live->config.is_clock_exact || live->is_survey_whole) {
        live->is_survey_whole = false;
        live->survey_ns = now_ns + interval_ns;
        tc_live_survey_all(live);
        return;
    }
    const uint64_t gap_ns = interval_ns / count;
    const uint64_t least_ns = survey_node(live, (uint16_t)(live->surveys++ % count), true) * REGULAR_SHARE;
    live->survey_ns = now_ns + (least_ns < gap_ns ? gap_ns : least_ns < LONG_NS ? least_ns : LONG_NS);
}
