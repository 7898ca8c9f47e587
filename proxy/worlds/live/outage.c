/* Tells the scheduler of virtual time which dials fail, and when waits may end late (proxy/worlds/virtual/outage.c).
 *
 * Waits end late only while no link works, so that no oracle of liveness is judging. A timer that counts short sleeps
 * runs slowly meanwhile, and its replica might seem to have given up. The wait for the links after an outage is
 * therefore exact, unless the driver knows that its program has no such timers. */
#include "outage.h"

#include "proxy/base/nodeset.h"
#include "proxy/base/outage.h"
#include "proxy/engine/outage.h"

#include <string.h>
#include <sys/socket.h>

#define LATE_PARTS    10000              /* a wait may end late by this part of the outage, or by a second */
#define REST_AFTER_NS (3 * TC_SECOND_NS) /* the last decisions are read first */

static void add_routes(struct tc_outage *outage, const struct tc_live_port *port, uint32_t n)
{
    const struct tc_live_listener *listener = port->listener;
    struct tc_endpoint address = {.length = sizeof address.address};
    if (listener->to >= n || tc_carries_datagrams(port->route.carriage) ||
        getsockname(port->fd, (struct sockaddr *)&address.address, &address.length) != 0)
        return;
    struct tc_outage_route route = {.port = tc_endpoint_port(&address), .to = listener->to};
    tc_endpoint_ip(&address, route.ip);
    /* In a laboratory, a listener without a known dialler is outside of the replicas' networks. */
    const bool is_shared = listener->from == TC_NODE_NONE && !port->live->config.network.survey;
    for (uint32_t from = 0; from < n; from++) {
        struct tc_outage_dialler *dialler = &outage->diallers[from];
        if ((is_shared || from == listener->from) && from != route.to && dialler->route_count < TC_OUTAGE_ROUTES_MAX)
            dialler->routes[dialler->route_count++] = route;
    }
}

static void begin_outage(const struct tc_live *live, const struct tc_outage_view *view, struct tc_outage *outage)
{
    const uint32_t n = live->config.protocol_env->cluster->n;
    const uint64_t part_ns = (view->end_ns - view->began_ns) / LATE_PARTS;
    if (outage->began_ns != live->epoch_ns + view->began_ns) {
        outage->began_ns = live->epoch_ns + view->began_ns;
        memset(outage->diallers, 0, n * sizeof *outage->diallers);
        for (size_t i = 0; i < live->config.listener_count; i++)
            add_routes(outage, &live->ports[i], n);
        for (const struct tc_live_port *port = live->added; port; port = port->next)
            add_routes(outage, port, n);
    }
    outage->nodes = view->nodes;
    outage->late_ns = 0;
    if (!view->is_exact && tc_nodeset_count(&view->nodes) + 1 >= n)
        outage->late_ns = part_ns > TC_SECOND_NS ? part_ns : TC_SECOND_NS;
}

/* Moves a time that is still to come to the next multiple of the step. */
static void put_off(uint64_t *at_ns, uint64_t now_ns, uint64_t step_ns)
{
    if (*at_ns > now_ns && *at_ns != TC_NEVER_NS)
        *at_ns = (*at_ns + step_ns - 1) / step_ns * step_ns;
}

void tc_live_outage_follow(struct tc_live *live)
{
    const struct tc_outage_view *view = live->config.machines ? tc_engine_outage(live->config.engine) : NULL;
    if (!view || view->version == 0)
        return;
    struct tc_outage *outage = live->config.machines->get_outage();
    const uint64_t now_ns = tc_live_time_ns(live);
    if (view->stage != TC_OUTAGE_CUTS) {
        outage->nodes = (struct tc_nodeset){0};
        if (view->stage != TC_OUTAGE_AWAITS_LINKS || !live->config.counts_no_sleeps)
            outage->late_ns = 0;
    } else if (view->version != live->outage_version) {
        begin_outage(live, view, outage);
    }
    live->outage_version = view->version;
    const bool is_resting = outage->late_ns > 0 && now_ns >= view->began_ns + REST_AFTER_NS;
    if (is_resting != live->is_resting && live->config.feed.pause)
        live->config.feed.pause(live->config.feed.self, is_resting);
    if (is_resting && now_ns >= live->changing_ns) {
        put_off(&live->tick_ns, now_ns, outage->late_ns);
        put_off(&live->chore_ns, now_ns, outage->late_ns);
        put_off(&live->survey_ns, now_ns, outage->late_ns);
    } else if (live->is_resting && !is_resting) {
        live->tick_ns = live->chore_ns = now_ns;
        tc_live_survey_soon(live);
    }
    live->is_resting = is_resting;
}

void tc_live_outage_add_dials(const struct tc_live *live, struct tc_observation *o)
{
    const uint16_t a = o->node, b = o->peer;
    if (!live->config.machines || a >= TC_REPLICAS_MAX || b >= TC_REPLICAS_MAX)
        return;
    const struct tc_outage_dialler *diallers = live->config.machines->get_outage()->diallers;
    if (!o->outage.is_directed && diallers[b].dials[a].last_ns > diallers[a].dials[b].last_ns) {
        o->node = b;
        o->peer = a;
        o->incarnation = 0;
    }
    const struct tc_outage_dials *dials = &diallers[o->node].dials[o->peer];
    o->outage.dials = dials->count;
    o->outage.dialled_ns = dials->count > 0 ? dials->last_ns - live->epoch_ns : 0;
    o->outage.pause_ns = dials->pause_ns;
}
