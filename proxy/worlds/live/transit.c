/* Links with conditions: what the engine writes is on its way for a while before it is sent to the node. Each
 * connection keeps its order, and its end travels like its bytes. This is behind the engine, so that the engine,
 * scripts and oracles see the same as without it, on encrypted and undecoded links too. */
#include "injectors/schedule.h"
#include "injectors/signature_cost.h"
#include "internal.h"
#include "proxy/base/random.h"

#include <stdlib.h>

#define BYTES_MAX ((size_t)1 << 30) /* on all links together; the lane budgets stop reading long before */
#define ITEMS_MAX ((size_t)1 << 20)

enum { END_NONE = 0, END_FIN, END_RESET }; /* flags of scheduled items */

/* One direction between two nodes. */
struct link {
    uint64_t free_ns; /* it has sent everything before */
    uint64_t writes;  /* so far */
};

struct tc_live_transit {
    struct tc_schedule *schedule; /* the lane of a connection is its number */
    struct link links[TC_NODES_MAX][TC_NODES_MAX];
    uint64_t uplink_free_ns[TC_NODES_MAX];
};

int tc_live_transit_open(struct tc_live *live, struct tc_error *err)
{
    if (!live->config.links)
        return 0;
    live->transit = calloc(1, sizeof *live->transit); /* a megabyte, of which only the links in use are touched */
    if (live->transit)
        live->transit->schedule = tc_schedule_new(2 * TC_PAIRS_MAX, ITEMS_MAX, BYTES_MAX);
    return live->transit && live->transit->schedule ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the links");
}

void tc_live_transit_free(struct tc_live *live)
{
    if (live->transit)
        tc_schedule_free(live->transit->schedule);
    free(live->transit);
    live->transit = NULL;
}

size_t tc_live_transit_bytes(const struct tc_live_conn *conn)
{
    const struct tc_live_transit *transit = conn->live->transit;
    return transit ? tc_schedule_lane_bytes(transit->schedule, conn->number) : 0;
}

uint64_t tc_live_transit_deadline_ns(const struct tc_live *live)
{
    return live->transit ? tc_schedule_deadline_ns(live->transit->schedule) : TC_NEVER_NS;
}

/* A node that is not known (yet) counts as the first client. */
static uint16_t get_place(uint16_t node)
{
    return node < TC_NODES_MAX ? node : TC_CLIENT_FIRST;
}

/* TC_NEVER_NS: it is a datagram, and lost. */
static uint64_t draw_arrival_ns(struct tc_live *live, uint32_t number, uint64_t now_ns, size_t bytes)
{
    const struct tc_link_conditions *conditions = live->config.links;
    uint16_t from, to;
    tc_engine_ends(live->config.engine, number, &from, &to);
    from = get_place(from);
    to = get_place(to);
    struct link *link = &live->transit->links[from][to];
    const uint64_t random =
        tc_random_mix(tc_random_mix(live->config.links_seed, (uint64_t)from << 16 | to), link->writes++);
    const uint64_t latency_ns = tc_link_latency_ns(conditions, from, to, random);
    const struct tc_charged_write write = tc_signature_cost_send(live->config.signatures, from, to, now_ns, bytes);
    const uint64_t sending_ns = tc_link_sending_ns(conditions, from, to, write.signed_ns, write.bytes, &link->free_ns,
                                                   &live->transit->uplink_free_ns[from]);
    const uint64_t loss_ns = tc_link_loss_ns(conditions, from, to, latency_ns, write.bytes, tc_random_mix(random, 1));
    if (loss_ns > 0 && bytes > 0 && tc_carries_datagrams(tc_live_conn(live, number)->carriage))
        return TC_NEVER_NS;
    return tc_signature_cost_receive(live->config.signatures, &write,
                                     write.signed_ns + sending_ns + latency_ns + loss_ns);
}

/* Reads the clock, because the bytes may have arrived after the loop's last wake-up. */
static int put_item(struct tc_live *live, uint32_t number, struct tc_slice bytes, uint64_t flags)
{
    const uint64_t now_ns = tc_live_now_ns(live);
    const uint64_t due_ns = draw_arrival_ns(live, number, now_ns, bytes.len);
    return due_ns == TC_NEVER_NS
               ? 0
               : tc_schedule_put(live->transit->schedule, number, now_ns, due_ns, false, bytes, 0, flags);
}

void tc_live_transit_write(struct tc_live *live, uint32_t number, struct tc_slice bytes)
{
    struct tc_live_conn *conn = tc_live_conn(live, number);
    if (!conn || conn->write_dead || (conn->state != TC_LIVE_OPEN && conn->state != TC_LIVE_DIALLING))
        return;
    const int status = put_item(live, number, bytes, END_NONE);
    if (status == TC_EMEMORY) {
        tc_live_fail(live, status, NULL);
    } else if (status) {
        tc_live_note_not_carried(live, conn->node, "too many bytes are on their way: a connection was reset");
        tc_live_queue_event(conn, TC_LIVE_EVENT_RESET);
        tc_live_close(live, number, true); /* a stream with missing bytes must not continue */
    } else {
        tc_live_report_queue(conn);
    }
}

void tc_live_transit_close(struct tc_live *live, uint32_t number, bool reset)
{
    const struct tc_live_conn *conn = tc_live_conn(live, number);
    const bool travels =
        conn && (conn->state == TC_LIVE_OPEN || (conn->state == TC_LIVE_DIALLING && !reset)) && !live->draining;
    if (!travels || put_item(live, number, (struct tc_slice){NULL, 0}, reset ? END_RESET : END_FIN))
        tc_live_close(live, number, reset);
}

void tc_live_transit_drop(const struct tc_live_conn *conn)
{
    if (conn->live->transit)
        tc_schedule_drop_lane(conn->live->transit->schedule, conn->number, NULL, NULL);
}

void tc_live_transit_deliver(struct tc_live *live, uint64_t until_ns)
{
    struct tc_scheduled item;
    while (live->transit && tc_schedule_pop(live->transit->schedule, until_ns, &item)) {
        struct tc_live_conn *conn = tc_live_conn(live, item.lane);
        if (item.flags != END_NONE)
            tc_live_close(live, item.lane, item.flags == END_RESET);
        else if (conn)
            tc_live_write(live, item.lane, item.bytes);
        if (conn)
            tc_live_report_queue(conn);
        tc_schedule_release(live->transit->schedule, &item);
    }
    tc_live_send_events(live);
}
