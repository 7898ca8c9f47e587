/* Pairs of connections, numbered as in the engine: the near end belongs to the dialler, the far end to its target. A
 * number is reused once both nodes and the engine have closed the pair; events of an earlier use are ignored. */
#include "internal.h"
#include "proxy/base/array.h"
#include "proxy/base/random.h"

#include <stdlib.h>
#include <string.h>

#define BACKOFF_MIN_NS UINT64_C(20000000) /* as in reference/node */
#define BACKOFF_MAX_NS (TC_SIM_REDIAL_MAX_NS / 5 * 4)
#define STEADY_NS      UINT64_C(1000000000)

static uint16_t peer_node(const struct tc_sim *sim, uint32_t conn)
{
    return sim->pairs[conn >> 1].side[~conn & 1].node;
}

static struct tc_sim_side *current_side(struct tc_sim *sim, uint32_t conn)
{
    const uint32_t pair = conn >> 1;
    return pair < sim->pair_count && sim->pairs[pair].used ? &sim->pairs[pair].side[conn & 1] : NULL;
}

struct tc_sim_side *tc_sim_side(struct tc_sim *sim, uint32_t conn, uint32_t use)
{
    struct tc_sim_side *side = current_side(sim, conn);
    return side && sim->pairs[conn >> 1].use == use ? side : NULL;
}

static void push_event(struct tc_sim *sim, enum tc_sim_event_kind kind, uint32_t conn, uint64_t time_ns, bool ok)
{
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = time_ns,
                                           .kind = kind,
                                           .ok = ok,
                                           .node = sim->pairs[conn >> 1].side[conn & 1].node,
                                           .conn = conn,
                                           .use = sim->pairs[conn >> 1].use});
}

/* ---- allocating and freeing pairs ---- */

static int64_t take_pair(struct tc_sim *sim)
{
    uint32_t number;
    if (sim->pair_free) {
        number = sim->pair_free - 1;
        sim->pair_free = sim->pairs[number].next_free;
    } else {
        if (sim->pair_count == TC_PAIRS_MAX)
            return -1;
        if (!TC_RESERVE(sim->pairs, sim->pair_size, sim->pair_count + 1))
            return -1;
        number = sim->pair_count++;
        memset(&sim->pairs[number], 0, sizeof sim->pairs[number]);
    }
    const uint32_t use = sim->pairs[number].use + 1;
    sim->pairs[number] = (struct tc_sim_pair){.used = true, .use = use};
    return number;
}

static bool is_finished(const struct tc_sim_side *side)
{
    return !side->dialling && (!side->open || (side->node_gone && side->engine_gone));
}

static void free_buffers(struct tc_sim_side *side)
{
    free(side->in);
    free(side->wait);
    side->in = NULL;
    side->wait = NULL;
}

/* Frees the pair if both sides are finished. */
static void settle_pair(struct tc_sim *sim, uint32_t conn)
{
    struct tc_sim_pair *pair = &sim->pairs[conn >> 1];
    if (!pair->used || !is_finished(&pair->side[0]) || !is_finished(&pair->side[1]))
        return;
    free_buffers(&pair->side[0]);
    free_buffers(&pair->side[1]);
    pair->used = false;
    pair->next_free = sim->pair_free;
    sim->pair_free = (conn >> 1) + 1;
}

void tc_sim_pairs_free(struct tc_sim *sim)
{
    for (uint32_t i = 0; i < sim->pair_count; i++) {
        if (!sim->pairs[i].used)
            continue;
        free_buffers(&sim->pairs[i].side[0]);
        free_buffers(&sim->pairs[i].side[1]);
    }
    free(sim->pairs);
}

/* ---- dialling ---- */

static void schedule_redial(struct tc_sim *sim, uint16_t node, uint16_t to, uint64_t time_ns)
{
    tc_sim_push(
        sim,
        (struct tc_sim_event){
            .time_ns = time_ns, .kind = TC_SIM_REDIAL, .node = node, .peer = to, .use = sim->nodes[node].incarnation});
}

void tc_sim_dial_all(struct tc_sim *sim, uint16_t node)
{
    for (uint16_t to = 0; to < sim->cluster->n; to++) {
        if (to == node)
            continue;
        struct tc_sim_link *link = tc_sim_link(sim, node, to);
        *link = (struct tc_sim_link){
            .pair = TC_SIM_NONE, .backoff_ns = BACKOFF_MIN_NS, .up_at_ns = TC_NEVER_NS, .attempts = link->attempts};
        schedule_redial(sim, node, to, sim->now_ns);
    }
}

bool tc_sim_all_linked(const struct tc_sim *sim)
{
    for (uint16_t node = 0; node < sim->cluster->n; node++)
        for (uint16_t to = 0; to < sim->cluster->n; to++)
            if (node != to && sim->nodes[node].up && sim->nodes[to].up &&
                !sim->links[(size_t)node * sim->cluster->n + to].connected)
                return false;
    return true;
}

void tc_sim_reset_backoffs(struct tc_sim *sim)
{
    const size_t nodes = sim->cluster->n + sim->client_count;
    for (size_t i = 0; i < nodes * sim->cluster->n; i++)
        sim->links[i].backoff_ns = BACKOFF_MIN_NS;
}

static void handle_lost_link(struct tc_sim *sim, uint16_t node, uint16_t to)
{
    struct tc_sim_link *link = tc_sim_link(sim, node, to);
    link->pair = TC_SIM_NONE;
    link->connected = false;
    if (link->up_at_ns != TC_NEVER_NS && sim->now_ns - link->up_at_ns >= STEADY_NS)
        link->backoff_ns = BACKOFF_MIN_NS;
    link->up_at_ns = TC_NEVER_NS;
    const uint64_t h = tc_random_mix(tc_random_mix(tc_random_mix(sim->config.seed, node), to), link->attempts++);
    schedule_redial(sim, node, to, sim->now_ns + link->backoff_ns * 3 / 4 + tc_random_below(h, link->backoff_ns / 2));
    /* The bounds of liveness follow from the view timers, which a model may set far below the longest backoff. */
    const bool is_limited = sim->is_model && link->backoff_ns * 2 > sim->cluster->view_timeout_max_ns;
    if (!is_limited)
        link->backoff_ns = link->backoff_ns * 2 < BACKOFF_MAX_NS ? link->backoff_ns * 2 : BACKOFF_MAX_NS;
}

void tc_sim_redial(struct tc_sim *sim, const struct tc_sim_event *event)
{
    struct tc_sim_link *link = tc_sim_link(sim, event->node, event->peer);
    if (!tc_sim_is_current(sim, event) || link->pair != TC_SIM_NONE)
        return;
    const int64_t number = take_pair(sim);
    if (number < 0) {
        tc_sim_fail(sim, TC_EMEMORY, "no room for another connection");
        return;
    }
    struct tc_sim_pair *pair = &sim->pairs[number];
    pair->side[0] = (struct tc_sim_side){.open = true, .node = event->node, .named = event->peer};
    pair->side[1] = (struct tc_sim_side){.node = event->peer, .named = TC_NODE_NONE};
    link->pair = (uint32_t)number;
    sim->stats.connections++;
    push_event(sim, TC_SIM_CONNECTED, TC_CONN_NEAR(number), sim->now_ns, true);
    /* As in live runs, a dialling replica is known by its address; a client only by its hello. */
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_ACCEPTED,
                                        .conn = TC_CONN_NEAR(number),
                                        .from = event->node < TC_CLIENT_FIRST ? event->node : TC_NODE_NONE,
                                        .to = event->peer,
                                        .generation = (uint32_t)++sim->accepted});
}

void tc_sim_connected(struct tc_sim *sim, const struct tc_sim_event *event)
{
    const struct tc_sim_side *side = tc_sim_side(sim, event->conn, event->use);
    struct tc_slice hello;
    if (!side || side->node_gone)
        return;
    const uint16_t node = side->node, to = side->named;
    struct tc_sim_link *link = tc_sim_link(sim, node, to);
    link->connected = true;
    link->up_at_ns = sim->now_ns;
    tc_arena_reset(&sim->memory->arena);
    if (sim->wire->hello(sim->cluster, node, &sim->memory->arena, &hello) < 0) {
        tc_sim_fail(sim, TC_EMEMORY, "no memory for a hello");
        return;
    }
    tc_sim_node_send(sim, event->conn, hello);
    if (node < TC_CLIENT_FIRST || sim->is_model)
        tc_sim_replica_step(sim, node, TC_REPLICA_LINK, to, (struct tc_slice){0});
    else
        tc_sim_client_linked(sim, node, to);
}

void tc_sim_dial(struct tc_sim *sim, uint32_t conn, uint16_t to)
{
    struct tc_sim_side *side = current_side(sim, conn);
    if (!side || side->open || side->dialling)
        return;
    side->dialling = true;
    const uint64_t latency_ns = tc_sim_latency_ns(sim, peer_node(sim, conn), to, sim->accepted);
    push_event(sim, TC_SIM_DIAL, conn, sim->now_ns + latency_ns, true);
}

void tc_sim_dial_arrives(struct tc_sim *sim, const struct tc_sim_event *event)
{
    struct tc_sim_side *side = tc_sim_side(sim, event->conn, event->use);
    if (!side || !side->dialling)
        return;
    side->dialling = false;
    side->open = sim->nodes[side->node].up;
    tc_sim_step(sim, &(struct tc_event){.kind = side->open ? TC_EV_DIALLED : TC_EV_DIAL_FAILED,
                                        .conn = event->conn,
                                        .to = side->node,
                                        .text = "nobody listens there"});
    settle_pair(sim, event->conn);
}

/* ---- closing ---- */

void tc_sim_close(struct tc_sim *sim, uint32_t conn, bool reset)
{
    struct tc_sim_side *side = current_side(sim, conn);
    if (!side)
        return;
    side->dialling = false;
    if (side->open) {
        const uint64_t at_ns = sim->now_ns + tc_sim_latency_ns(sim, peer_node(sim, conn), side->node, sim->accepted);
        side->engine_gone = side->engine_gone || reset;
        side->last_ns = at_ns > side->last_ns ? at_ns : side->last_ns; /* bytes written earlier arrive first */
        push_event(sim, TC_SIM_END, conn, side->last_ns, reset);
    }
    settle_pair(sim, conn);
}

/* Notifies the engine that this end closed; a reset closes both ends. */
static void notify_closed(struct tc_sim *sim, uint32_t conn, bool reset)
{
    struct tc_sim_pair *pair = &sim->pairs[conn >> 1];
    if (!reset)
        tc_sim_read_rest(sim, conn);
    pair->side[conn & 1].engine_gone = true;
    if (reset)
        pair->side[~conn & 1].engine_gone = true;
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_CLOSED, .conn = conn, .reset = reset});
}

void tc_sim_node_close(struct tc_sim *sim, uint32_t conn)
{
    struct tc_sim_side *side = current_side(sim, conn);
    if (!side || !side->open || side->node_gone)
        return;
    const uint16_t node = side->node, named = side->named;
    uint32_t *newest = tc_sim_newest(sim, node, named);
    side->node_gone = true;
    if ((conn & 1) == 0)
        handle_lost_link(sim, node, named);
    else if (newest && *newest == (conn >> 1) + 1)
        *newest = 0;
    if (!side->engine_gone)
        notify_closed(sim, conn, false);
    settle_pair(sim, conn);
}

void tc_sim_end_arrives(struct tc_sim *sim, const struct tc_sim_event *event)
{
    if (!tc_sim_side(sim, event->conn, event->use))
        return;
    tc_sim_node_close(sim, event->conn); /* a node that reads the end of the stream closes its own side too */
}

void tc_sim_closed(struct tc_sim *sim, const struct tc_sim_event *event)
{
    const struct tc_sim_side *side = tc_sim_side(sim, event->conn, event->use);
    if (!side)
        return;
    if (event->ok || !side->engine_gone)
        notify_closed(sim, event->conn, event->ok);
    settle_pair(sim, event->conn);
}

void tc_sim_reset_soon(struct tc_sim *sim, uint32_t conn)
{
    struct tc_sim_side *side = current_side(sim, conn);
    if (!side || side->reset_notified)
        return;
    side->reset_notified = true;
    push_event(sim, TC_SIM_CLOSED, conn, sim->now_ns, true);
}

/* Only the near end is reported: the engine then closes the far end itself. */
void tc_sim_cut(struct tc_sim *sim, uint32_t conn)
{
    const uint32_t near = conn & ~1u;
    struct tc_sim_pair *pair = &sim->pairs[conn >> 1];
    if (pair->side[0].deaf)
        return;
    pair->side[0].deaf = true;
    pair->side[1].deaf = true;
    sim->stats.cuts++;
    tc_sim_reset_soon(sim, near);
    push_event(sim, TC_SIM_END, near, sim->now_ns, true);
}

void tc_sim_node_lost(struct tc_sim *sim, uint16_t node)
{
    for (uint32_t i = 0; i < sim->pair_count; i++) {
        for (uint32_t s = 0; s < 2 && sim->pairs[i].used; s++) {
            struct tc_sim_side *side = &sim->pairs[i].side[s];
            if (!side->open || side->node != node || side->node_gone)
                continue;
            side->node_gone = true;
            if (!side->engine_gone) /* bytes sent earlier still arrive */
                push_event(sim, TC_SIM_CLOSED, 2 * i + s, sim->now_ns, false);
            else
                settle_pair(sim, 2 * i + s);
        }
    }
    for (uint32_t i = 0; i < sim->client_count && node < sim->cluster->n; i++)
        *tc_sim_newest(sim, node, (uint16_t)(TC_CLIENT_FIRST + i)) = 0;
}
