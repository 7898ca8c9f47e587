/* Passes the bytes of an event on by what their pair carries: a link's stream, another stream, or datagrams. */
#include "internal.h"

static bool is_between_replicas(const struct tc_lane *lane)
{
    return lane->from < TC_REPLICAS_MAX && lane->to < TC_REPLICAS_MAX && lane->from != lane->to;
}

/* Tells the oracles of bytes that may hold votes, and that no message will show. */
static void observe_undecoded(struct tc_engine *e, const struct tc_lane *lane, size_t len, bool is_datagram)
{
    if (!e->config.observe || e->protocol->is_undecoded || !is_between_replicas(lane) || len == 0)
        return;
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_UNDECODED, lane->from, lane->to);
    o->undecoded.bytes = len;
    o->undecoded.is_datagram = is_datagram;
}

static void handle_datagram(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice bytes)
{
    if (e->config.blocks_udp && is_between_replicas(lane))
        return;
    if (lane->raw)
        observe_undecoded(e, lane, bytes.len, true);
    if (bytes.len == 0) /* valid in UDP, but nothing that a script could be shown */
        tc_engine_add_action(e, TC_ACT_WRITE)->conn = TC_CONN_PEER(conn);
    else if (lane->raw)
        (void)tc_engine_chunk(e, conn, lane, bytes); /* the flow goes on after a loss */
    else
        tc_engine_message(e, conn, lane, bytes);
}

void tc_engine_input(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair)
        return;
    if (pair->carriage == TC_CARRY_LINK) {
        if (!pair->is_whole || !tc_engine_whole_bytes(e, conn, pair, bytes))
            tc_engine_bytes(e, conn, bytes);
        return;
    }
    if (pair->carriage == TC_CARRY_SERVICE) {
        observe_undecoded(e, &pair->lanes[conn & 1], bytes.len, false);
        tc_engine_write(e, TC_CONN_PEER(conn), bytes);
    } else {
        handle_datagram(e, conn, &pair->lanes[conn & 1], bytes);
    }
    tc_engine_update_lane(e, conn);
}
