#include "handover.h"

#include "legs.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/topology/order.h"
#include "proxy/nodes/topology/sight.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS          UINT64_C(1000000)
#define STEP_NS     (80 * MS)   /* in which a replica notices that a connection has ended, or ends a handshake */
#define OWN_DIAL_NS (300 * MS)  /* in which a replica in reach dials a persistent peer again */
#define FAR_DIAL_NS (1500 * MS) /* likewise for one that is elsewhere */
#define JOIN_NS     (1000 * MS) /* between turncoat's own dials of one link */
#define UNKNOWN_NS  (1000 * MS) /* that a link of another protocol is awaited beyond twice the longest wait so far */
#define PATIENCE_NS                                                                                                    \
    (10000 * MS)                /* CometBFT repeats a dial that has failed after 5 to 8 s, and later ever more rarely */
#define RETRY_NS    (5000 * MS) /* the least of those pauses */
#define BACK_OFF_NS (8500 * MS) /* a longer pause is followed by one that is longer still */
#define IDLE_MS     1000        /* a replica may dial a connection that was quiet for so long only when it needs it */

/* Beside the link of the same number in the map. Times are of tc_loop_clock_ns, and 0 if it has not happened. A mask
 * has bit 0 for the connections that ends[0] has dialled, and bit 1 for the others. */
struct link {
    uint8_t seen;     /* mask of the direct connections in the present scan */
    uint8_t expected; /* mask of those that were in use, and so must come back */
    uint8_t dialler;  /* the end that has dialled a direct connection */
    bool is_closing;  /* its direct connections are cut in the present scan, or half of its legs are closed */
    bool was_cut;
    bool is_joined;   /* turncoat has dialled both ends */
    int32_t quiet_ms; /* of the busiest direct connection */
    uint64_t closed_ns, back_ns, joined_ns;
    uint64_t refused_ns, pause_ns; /* the last dial that turncoat has refused, and the time since the one before */
    uint64_t held_ns;              /* since when `held` waits; 0: it is none */
    struct tc_arrival held;
};

/* There is one run at a time. */
static struct {
    struct tc_run_nodes *nodes;
    void (*pass)(const struct tc_arrival *arrival);
    struct tc_topology map; /* a copy, which gains the links that are found later */
    struct tc_order order;
    struct link links[TC_TOPOLOGY_LINKS_MAX];
    uint16_t numbers[TC_REPLICAS_MAX][TC_REPLICAS_MAX]; /* 1 plus the number of a pair's link; 0: it has none */
    bool is_reversed;
    bool do_redial;      /* it is known that the replicas dial a closed link again */
    uint64_t longest_ns; /* that a link has taken to come back */
} * state;

#define NO_LINK UINT32_MAX

/* ---- the links ---- */

static bool proves_keys(void)
{
    return state->nodes->driver->identities != NULL;
}

static const uint16_t *get_ends(uint32_t at)
{
    return state->map.links[at].ends;
}

static bool is_elsewhere(uint16_t node)
{
    return tc_is_elsewhere(&state->nodes->scenario->cluster.nodes[node]);
}

static bool is_taken(uint32_t at)
{
    return tc_order_is_taken(&state->map, &state->map.links[at]);
}

static bool is_awaited(uint32_t at)
{
    return tc_topology_is_read(&state->map, &state->map.links[at]);
}

static void number_link(uint32_t at)
{
    const uint16_t *ends = get_ends(at);
    state->numbers[ends[0]][ends[1]] = state->numbers[ends[1]][ends[0]] = (uint16_t)(at + 1);
    state->order.stages[at] = state->is_reversed ? TC_ORDER_STAYS : TC_ORDER_DUE;
}

/* Adds the link if it is new. NO_LINK: turncoat leaves it alone. */
static uint32_t find_link(uint16_t from, uint16_t to)
{
    const struct tc_topology_link link = {.ends = {from, to}};
    if (!state->numbers[from][to] && tc_order_is_taken(&state->map, &link) &&
        state->map.link_count < TC_TOPOLOGY_LINKS_MAX) {
        state->map.links[state->map.link_count] = link;
        number_link(state->map.link_count++);
    }
    return (uint32_t)state->numbers[from][to] - 1;
}

static uint8_t find_carried(uint32_t at)
{
    const uint16_t *ends = get_ends(at);
    const struct tc_live *live = state->nodes->live;
    return (uint8_t)(tc_live_carries(live, ends[0], ends[1]) | tc_live_carries(live, ends[1], ends[0]) << 1);
}

bool tc_handover_open(struct tc_run_nodes *nodes, void (*pass)(const struct tc_arrival *arrival))
{
    state = calloc(1, sizeof *state);
    if (!state)
        return false;
    state->nodes = nodes;
    state->pass = pass;
    state->map = *nodes->map;
    state->order.map = &state->map;
    state->order.gossips = nodes->session->protocol->gossips;
    state->do_redial = proves_keys();
    for (uint32_t at = 0; at < state->map.link_count; at++)
        if (is_taken(at))
            number_link(at);
    return true;
}

void tc_handover_close(void)
{
    for (uint32_t at = 0; state && at < state->map.link_count; at++)
        if (state->links[at].held_ns)
            tc_files_close(state->links[at].held.fd);
    free(state);
    state = NULL;
}

/* ---- what the relays report ---- */

bool tc_handover_see(const struct tc_arrival *direct)
{
    const uint32_t at = find_link(direct->from, direct->to);
    if (at == NO_LINK)
        return false;
    struct link *link = &state->links[at];
    const uint8_t end = direct->from == get_ends(at)[1];
    link->quiet_ms = link->seen && link->quiet_ms < direct->quiet_ms ? link->quiet_ms : direct->quiet_ms;
    link->seen |= (uint8_t)(1 << end);
    if (state->is_reversed || state->order.stages[at] == TC_ORDER_DUE)
        return false;
    if (link->is_closing && is_awaited(at) && (direct->quiet_ms < IDLE_MS || proves_keys()))
        link->expected |= (uint8_t)(1 << end);
    link->was_cut |= link->is_closing;
    link->dialler = end;
    return true;
}

/* Of two CometBFT nodes that dial each other at once, each may refuse the other's connection, and both then wait for
 * seconds. So only the first one passes, once the second one has been refused. */
bool tc_handover_admit(const struct tc_arrival *arrival)
{
    const uint32_t at = find_link(arrival->from, arrival->to);
    if (at == NO_LINK || !proves_keys() || state->is_reversed || state->order.stages[at] != TC_ORDER_AWAITED) {
        state->pass(arrival);
        return true;
    }
    struct link *link = &state->links[at];
    if (link->held_ns || tc_live_has_link(state->nodes->live, arrival->to, arrival->from))
        return false;
    link->held = *arrival;
    link->held_ns = tc_loop_clock_ns();
    return true;
}

void tc_handover_refuse(uint16_t from, uint16_t to)
{
    const uint64_t now_ns = tc_loop_clock_ns();
    if (!state->numbers[from][to])
        return;
    struct link *link = &state->links[state->numbers[from][to] - 1];
    link->pause_ns = link->refused_ns ? now_ns - link->refused_ns : 0;
    link->refused_ns = now_ns;
}

/* ---- dials of turncoat's own ---- */

/* How long after its closing turncoat dials the link itself; TC_NEVER_NS: it does not. A node remembers only for a
 * connection of its own that it must dial it again, so the node's own dial is better. */
static uint64_t find_join_wait_ns(uint32_t at)
{
    const uint16_t *ends = get_ends(at);
    const uint8_t dialler = state->links[at].dialler;
    const enum tc_redial redial = state->map.links[at].redial[dialler];
    if (is_elsewhere(ends[dialler]))
        return redial == TC_REDIAL_AT_ONCE ? BACK_OFF_NS : FAR_DIAL_NS;
    if (is_elsewhere(ends[!dialler]))
        return STEP_NS;
    const bool is_late = redial == TC_REDIAL_LATER || redial == TC_REDIAL_NEVER;
    return is_late && state->order.stages[at] != TC_ORDER_STAYS ? OWN_DIAL_NS : TC_NEVER_NS;
}

static void join_ends(uint32_t at, uint64_t now_ns)
{
    struct link *link = &state->links[at];
    const uint16_t *ends = get_ends(at);
    if (!link->closed_ns || link->held_ns || now_ns - link->closed_ns < find_join_wait_ns(at) ||
        now_ns < link->joined_ns + JOIN_NS)
        return;
    link->joined_ns = now_ns;
    if (tc_live_has_link(state->nodes->live, ends[0], ends[1]) ||
        tc_live_has_link(state->nodes->live, ends[1], ends[0]))
        return;
    link->is_joined = true;
    tc_legs_join(ends[is_elsewhere(ends[1])], ends[!is_elsewhere(ends[1])]);
}

/* ---- closing a link of turncoat's ---- */

static void reset_side(uint32_t at, bool is_dialler)
{
    const uint16_t *ends = get_ends(at);
    tc_live_reset_side(state->nodes->live, ends[0], ends[1], is_dialler);
    tc_live_reset_side(state->nodes->live, ends[1], ends[0], is_dialler);
}

/* The tables of all relays in the node's network catch its dials. */
static void release_dials(uint16_t from, uint16_t to)
{
    const struct tc_socket_end peer = tc_diallers_address(to);
    const struct tc_contact *own = is_elsewhere(to) ? tc_running_contact(from) : NULL;
    for (uint16_t node = 0; own && node < state->map.replica_count; node++) {
        struct tc_contact *contact = tc_running_contact(node);
        if (contact && strncmp(contact->network.name, own->network.name, sizeof own->network.name) == 0)
            tc_mux_send(&contact->mux, TC_MUX_RELEASE, 0, 0, TC_MUX_BYTES(peer));
    }
}

/* The dialler hears of the end last. By then its peer has forgotten the connection, and accepts the next one. */
static void finish_release(uint32_t at)
{
    reset_side(at, true);
    release_dials(get_ends(at)[0], get_ends(at)[1]);
    release_dials(get_ends(at)[1], get_ends(at)[0]);
    state->links[at].is_closing = false;
}

void tc_handover_turn(void)
{
    const uint64_t now_ns = tc_loop_clock_ns();
    for (uint32_t at = 0; at < state->map.link_count; at++) {
        struct link *link = &state->links[at];
        if (link->held_ns && now_ns >= link->held_ns + STEP_NS) {
            link->held_ns = 0;
            state->pass(&link->held);
        }
        if (state->is_reversed && link->is_closing && now_ns >= link->closed_ns + STEP_NS)
            finish_release(at);
        else if (!state->is_reversed && proves_keys() && is_awaited(at))
            join_ends(at, now_ns);
    }
}

/* ---- awaiting ---- */

static bool has_processes(uint32_t at)
{
    const uint16_t *ends = get_ends(at);
    for (size_t end = 0; end < 2; end++)
        if (!is_elsewhere(ends[end]) && (!tc_running_contact(ends[end]) || !tc_running_contact(ends[end])->pid))
            return false;
    return true;
}

static uint64_t find_patience_ns(uint32_t at)
{
    const struct link *link = &state->links[at];
    if (!proves_keys())
        return state->do_redial ? 2 * state->longest_ns + UNKNOWN_NS : TC_NEVER_NS;
    if (!state->is_reversed)
        return PATIENCE_NS;
    const uint16_t *ends = get_ends(at);
    const bool is_persistent = state->map.links[at].redial[is_elsewhere(ends[0])] == TC_REDIAL_AT_ONCE;
    const bool is_late = link->is_joined && !(link->refused_ns && is_persistent);
    return PATIENCE_NS + 3 * link->pause_ns + (is_late ? 2 * state->map.exchange_ns : 0);
}

static bool is_back(uint32_t at)
{
    const struct link *link = &state->links[at];
    const uint8_t mask = state->is_reversed ? link->seen : find_carried(at);
    return state->order.gossips || !state->do_redial ? mask != 0 : (mask & link->expected) == link->expected;
}

/* A link of another protocol that stays away, although others have come back, is not needed at the moment. */
static void await_link(uint32_t at, uint64_t now_ns)
{
    struct link *link = &state->links[at];
    enum tc_order_stage *stage = &state->order.stages[at];
    link->back_ns = !is_back(at) ? 0 : link->back_ns ? link->back_ns : now_ns;
    if (link->back_ns && (now_ns >= link->back_ns + STEP_NS || !state->order.gossips)) {
        const uint64_t wait_ns = *stage == TC_ORDER_AWAITED ? link->back_ns - link->closed_ns : 0;
        state->longest_ns = wait_ns > state->longest_ns ? wait_ns : state->longest_ns;
        state->do_redial = true;
        *stage = TC_ORDER_STAYS;
    } else if (!is_awaited(at)) {
        *stage = TC_ORDER_STAYS;
    } else if (!has_processes(at)) {
        *stage = TC_ORDER_LOST;
    } else if (*stage == TC_ORDER_AWAITED && !link->back_ns && now_ns - link->closed_ns > find_patience_ns(at)) {
        *stage = proves_keys() ? TC_ORDER_LOST : TC_ORDER_STAYS;
    }
}

/* A link without a lasting direct connection needs no takeover. */
static void update_link(uint32_t at, uint64_t now_ns)
{
    struct link *link = &state->links[at];
    enum tc_order_stage *stage = &state->order.stages[at];
    if (!state->is_reversed && !link->seen && (*stage == TC_ORDER_DUE || link->is_closing)) {
        *stage = TC_ORDER_STAYS;
        link->closed_ns = now_ns;
    }
    link->is_closing &= state->is_reversed;
    if (!link->is_closing && (*stage == TC_ORDER_AWAITED || *stage == TC_ORDER_LOST))
        await_link(at, now_ns);
}

/* ---- choosing ---- */

static void close_link(uint32_t at, uint64_t now_ns)
{
    struct link *link = &state->links[at];
    state->order.stages[at] = TC_ORDER_AWAITED;
    link->is_closing = true;
    link->closed_ns = now_ns;
    link->back_ns = 0;
    if (state->is_reversed)
        reset_side(at, false);
    else if (state->order.gossips && !proves_keys()) /* one connection carries both directions */
        tc_live_dial_together(state->nodes->live);
}

static bool has_stage(enum tc_order_stage stage)
{
    for (uint32_t at = 0; at < state->map.link_count; at++)
        if (state->order.stages[at] == stage)
            return true;
    return false;
}

/* After a refusal, a node dials again only after a pause, which the link should not spend closed. */
static bool is_dial_near(const struct link *link, uint64_t now_ns)
{
    const uint64_t pause_ns = link->pause_ns > BACK_OFF_NS ? link->pause_ns : RETRY_NS;
    return !state->is_reversed || now_ns + OWN_DIAL_NS >= link->refused_ns + pause_ns;
}

/* At the end turncoat must leave, even if the links that are lost leave no quorum. */
static bool may_close_alone(uint32_t at, uint64_t now_ns)
{
    const bool is_safe = tc_order_rate(&state->order, at) != TC_ORDER_WAIT;
    return (is_safe || state->is_reversed) && is_dial_near(&state->links[at], now_ns);
}

/* The busiest link shows soonest whether the replicas dial again at all. */
static bool close_one(uint64_t now_ns)
{
    uint32_t best = NO_LINK;
    if (has_stage(TC_ORDER_AWAITED))
        return false;
    for (uint32_t at = 0; at < state->map.link_count; at++)
        if (state->order.stages[at] == TC_ORDER_DUE &&
            (best == NO_LINK || state->links[at].quiet_ms < state->links[best].quiet_ms) && may_close_alone(at, now_ns))
            best = at;
    if (best != NO_LINK)
        close_link(best, now_ns);
    return best != NO_LINK;
}

static bool close_spare(uint64_t now_ns)
{
    bool has_closed = false;
    for (uint32_t at = 0; state->do_redial && at < state->map.link_count; at++)
        if (state->order.stages[at] == TC_ORDER_DUE && tc_order_rate(&state->order, at) == TC_ORDER_SPARE) {
            close_link(at, now_ns);
            has_closed = true;
        }
    return has_closed;
}

bool tc_handover_advance(bool may_close)
{
    const uint64_t now_ns = tc_loop_clock_ns();
    for (uint32_t at = 0; at < state->map.link_count; at++) {
        if (is_taken(at))
            update_link(at, now_ns);
        state->links[at].seen = 0;
    }
    const bool has_closed = may_close && (close_spare(now_ns) || close_one(now_ns));
    if (has_closed && !state->is_reversed)
        tc_live_restart_wait(state->nodes->live);
    return has_closed && !state->is_reversed;
}

void tc_handover_reverse(void)
{
    state->is_reversed = true;
    state->do_redial = true;
    for (uint32_t at = 0; at < state->map.link_count; at++) {
        enum tc_order_stage *stage = &state->order.stages[at];
        const bool is_direct = *stage == TC_ORDER_DUE;
        if (!is_taken(at))
            continue;
        state->links[at].is_closing = false;
        state->links[at].seen = 0;
        *stage = is_direct ? TC_ORDER_STAYS : find_carried(at) ? TC_ORDER_DUE : TC_ORDER_LOST;
        if (*stage != TC_ORDER_DUE)
            finish_release(at);
    }
}

/* ---- questions ---- */

bool tc_handover_is_busy(void)
{
    for (uint32_t at = 0; at < state->map.link_count; at++)
        if (state->links[at].is_closing)
            return true;
    return has_stage(TC_ORDER_DUE) || (!state->is_reversed && has_stage(TC_ORDER_AWAITED));
}

const char *tc_handover_explain(void)
{
    static char text[256];
    for (uint32_t at = 0; at < state->map.link_count; at++) {
        const enum tc_order_stage stage = state->order.stages[at];
        if (stage != TC_ORDER_AWAITED && stage != TC_ORDER_LOST)
            continue;
        (void)snprintf(text, sizeof text,
                       "The link between replicas %u and %u was closed, and has not come back. Do they dial again, "
                       "does a client send requests, and are their keys and `tls` right?",
                       get_ends(at)[0], get_ends(at)[1]);
        return text;
    }
    return NULL;
}

bool tc_handover_misses_peer(uint16_t node)
{
    for (uint16_t peer = 0; peer < state->map.replica_count; peer++) {
        const uint16_t number = state->numbers[node][peer];
        if (number && is_elsewhere(peer) && !state->links[number - 1].was_cut && is_awaited(number - 1u))
            return true;
    }
    return false;
}

bool tc_handover_has_cut(uint16_t a, uint16_t b)
{
    const uint16_t number = state && a < TC_REPLICAS_MAX && b < TC_REPLICAS_MAX ? state->numbers[a][b] : 0;
    return number && state->links[number - 1].was_cut && state->links[number - 1].expected;
}
