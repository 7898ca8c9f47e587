/* Passes the bytes of an event on by what their pair carries: a link's stream, another stream, or datagrams. */
#include "internal.h"

static void handle_datagram(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice bytes)
{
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
    if (pair->carriage == TC_CARRY_SERVICE)
        tc_engine_write(e, TC_CONN_PEER(conn), bytes);
    else
        handle_datagram(e, conn, &pair->lanes[conn & 1], bytes);
    tc_engine_update_lane(e, conn);
}
