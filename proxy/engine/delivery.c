/* Delivers scheduled messages and timers that are due. */
#include "internal.h"
#include "proxy/base/array.h"

/* Keeps the item's bytes until the next step. */
static bool keep_item(struct tc_engine *e, const struct tc_scheduled *item)
{
    if (!TC_RESERVE(e->popped, e->popped_size, e->popped_count + 1)) {
        e->out_of_memory = true;
        return false;
    }
    e->popped[e->popped_count++] = *item;
    return true;
}

static void deliver_item(struct tc_engine *e, const struct tc_scheduled *item)
{
    uint32_t conn = item->lane - 1;
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane) { /* unexpected: closing a lane drops its items */
        tc_engine_count_delivery(e, (uint32_t)item->token, false);
        return;
    }
    if (item->flags & TC_ITEM_RESUME) {
        tc_engine_transport_dirty(e, conn, tc_engine_pair(e, conn));
        return;
    }
    if (item->flags & TC_ITEM_OWN) {
        tc_engine_count_delivery(e, (uint32_t)item->token, tc_engine_own_send(e, lane->from, lane->to, item->bytes));
        tc_engine_update_lane(e, conn);
        return;
    }
    tc_engine_write(e, TC_CONN_PEER(conn), item->bytes);
    if (!(item->flags & TC_ITEM_RAW) && e->config.observe) {
        struct tc_message *m = tc_engine_decode(e, lane, conn, item->bytes, item->flags & TC_ITEM_TOUCHED);
        if (m) {
            m->touched |= (item->flags & TC_ITEM_TOUCHED) != 0;
            m->occurrence = (uint32_t)(item->flags >> 32);
            tc_engine_observe_message(e, m, false, true);
        }
    }
    tc_engine_count_delivery(e, (uint32_t)item->token, tc_engine_measure_carried(e, conn, item->bytes) > 0);
    tc_engine_update_lane(e, conn);
}

/* Terminates, because items added meanwhile are due later, except those queued behind items that are due now. The rest
 * of a long backlog stays due, so the world makes another step at once. */
void tc_engine_deliver_due(struct tc_engine *e)
{
    struct tc_scheduled item;
    while (tc_arena_used(&e->arena) < TC_STEP_BACKLOG_MAX && tc_schedule_pop(e->schedule, e->now_ns, &item)) {
        if (!keep_item(e, &item)) {
            tc_schedule_release(e->schedule, &item);
            return;
        }
        if (item.lane != TC_TIMER_LANE)
            deliver_item(e, &item);
        else if (tc_engine_wants(e, TC_CALL_TIMER))
            tc_engine_call(e, TC_CALL_TIMER, NULL, NULL, item.token);
    }
}
