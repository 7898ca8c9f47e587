/* The world's part in taking the links of a running cluster over, and in handing them back. */
#include "internal.h"
#include "proxy/engine/overtime.h"

#define NOTICE_NS UINT64_C(3000000000) /* after which the user is told what turncoat waits for */

static bool is_of_link(const struct tc_live_pair *pair, uint16_t from, uint16_t to)
{
    return pair->used && pair->side[0].ticket && pair->side[0].node == from && pair->side[1].node == to;
}

static bool is_open(const struct tc_live_conn *conn)
{
    return conn->state == TC_LIVE_OPEN && !conn->read_ended;
}

bool tc_live_carries(const struct tc_live *live, uint16_t from, uint16_t to)
{
    for (uint32_t i = 0; i < live->pair_count; i++) {
        const struct tc_live_pair *pair = live->pairs[i];
        if (is_of_link(pair, from, to) && is_open(&pair->side[0]) && is_open(&pair->side[1]))
            return true;
    }
    return false;
}

void tc_live_reset_side(struct tc_live *live, uint16_t from, uint16_t to, bool is_dialler)
{
    for (uint32_t i = 0; i < live->pair_count; i++) {
        if (!is_of_link(live->pairs[i], from, to))
            continue;
        struct tc_live_conn *conn = &live->pairs[i]->side[!is_dialler];
        if (is_dialler) /* the engine would close the other side at once */
            tc_live_queue_event(conn, TC_LIVE_EVENT_RESET);
        tc_live_close(live, conn->number, true);
    }
    tc_live_send_events(live);
}

void tc_live_restart_wait(struct tc_live *live)
{
    live->start_ns = tc_live_time_ns(live);
}

static void set_draining(struct tc_live *live, bool is_draining)
{
    live->draining = is_draining;
    for (uint32_t i = 0; i < live->pair_count; i++)
        for (int side = 0; side < 2 && live->pairs[i]->used; side++)
            tc_live_update_interest(&live->pairs[i]->side[side]);
}

/* A failure concerns one relay or connection, and the other links must be handed back all the same. */
static void forward_until_done(struct tc_live *live)
{
    const struct tc_live_running *running = &live->config.running;
    uint64_t turn_ns = 0;
    bool has_told = !live->config.say;
    while (live->signal_count < 2 && live->status != TC_EMEMORY) {
        const uint64_t now_ns = tc_live_time_ns(live);
        live->status = 0;
        if (!has_told && (live->signal_count > 0 || now_ns >= live->handed_back_ns + NOTICE_NS)) {
            live->config.say(live->config.say_self,
                             live->signal_count > 0
                                 ? "handing the links back, one at a time. Another Ctrl-C closes them all at once"
                                 : "handing the links back, one at a time, and waiting until they are dialled again");
            has_told = true;
        }
        if (now_ns >= turn_ns) {
            turn_ns = now_ns + TC_LIVE_HANDOVER_NS;
            tc_live_take_up_held(live);
            tc_live_dial_check(live);
            if (!running->turn(running->self))
                return;
        }
        if (tc_loop_turn(live->loop, turn_ns - now_ns))
            return;
    }
}

void tc_live_hand_back(struct tc_live *live)
{
    const struct tc_live_running *running = &live->config.running;
    const struct tc_live_feed *feed = &live->config.feed;
    const struct tc_error error = live->error;
    const int status = live->status;
    struct tc_engine_ending ending;
    if (!running->hand_back || status == TC_EMEMORY)
        return;
    tc_backlog_flush(&live->backlog, &live->config.sink);
    live->handed_back_ns = tc_loop_refresh_ns(live->loop) - live->epoch_ns;
    live->chore_ns = live->survey_ns = TC_NEVER_NS;
    live->status = 0;
    if (feed->open && feed->pause)
        feed->pause(feed->self, true);
    tc_engine_begin_overtime(live->config.engine, &ending);
    set_draining(live, false);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_AFTER});
    running->hand_back(running->self);
    forward_until_done(live);
    set_draining(live, true);
    tc_loop_set_deadline(live->loop, TC_NEVER_NS, 0);
    tc_engine_end_overtime(live->config.engine, &ending);
    live->epoch_ns += tc_live_time_ns(live) - live->handed_back_ns; /* this was no part of the run */
    live->status = status;
    live->error = error;
}
