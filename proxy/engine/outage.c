/* An outage cuts links until its time is over, or all cuts are healed. Nodes then get the time of quiet.c to dial
 * again, which grows with the outage. That time begins anew after a further cut, pause or kill. Each link is reported
 * when it is back, or when the time is over.
 *
 * Replicas that gossip choose their peers anew. Once links join all of them, the other links get only a short time.
 *
 * Without a quorum, view timers and clients may have backed off as well. A timer that doubles is at most as long as the
 * time for which it has run. All replicas therefore count as cut off for that time, or until they decide. A limit
 * that the user has declared shortens that time. */
#include "outage.h"

#include "injectors/reach.h"
#include "internal.h"
#include "proxy/base/outage.h"
#include "proxy/protocol/powers.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct tc_engine_outage {
    struct tc_outage_view view;
    uint64_t due_ns;                            /* the end of the stage; TC_NEVER_NS: another fault delays it */
    uint64_t decided;                           /* e->leaders.decided when the cut ended */
    bool was_mesh;                              /* each two replicas had an open connection, and they do not gossip */
    struct tc_nodeset mutual[TC_REPLICAS_MAX];  /* by replica: peers with which it had a connection in each direction */
    struct tc_nodeset awaited[TC_REPLICAS_MAX]; /* by replica: peers to which its link is not back */
};

const struct tc_outage_view *tc_engine_outage(const struct tc_engine *e)
{
    static const struct tc_outage_view none;
    return e->outage ? &e->outage->view : &none;
}

uint64_t tc_engine_outage_deadline_ns(const struct tc_engine *e)
{
    return e->outage->due_ns;
}

static struct tc_observation *observe_event(struct tc_engine *e, enum tc_outage_event event, uint16_t from, uint16_t to)
{
    const struct tc_outage_view *view = &e->outage->view;
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_OUTAGE, from, to);
    o->outage.event = event;
    o->outage.began_ns = view->began_ns;
    o->outage.end_ns = view->end_ns;
    o->outage.is_directed = from != TC_NODE_NONE && tc_nodeset_has(&e->outage->mutual[from], to);
    return o;
}

static void enter_stage(struct tc_engine *e, enum tc_outage_stage stage, uint64_t due_ns)
{
    e->outage->view.stage = stage;
    e->outage->view.version++;
    e->outage->due_ns = due_ns;
    e->asynchronous &= stage != TC_OUTAGE_OVER;
    e->faults_dirty = true;
}

/* Notes which connections the replicas keep open. A connection for one message says nothing about that. */
static void record_connections(struct tc_engine *e, uint32_t n)
{
    struct tc_engine_outage *outage = e->outage;
    struct tc_nodeset dialled[TC_REPLICAS_MAX] = {0};
    for (uint32_t i = 0; i < e->pair_count && !e->protocol->is_whole_connection && !e->protocol->gossips; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (pair && pair->open && pair->up && pair->carriage == TC_CARRY_LINK && pair->from < n)
            tc_nodeset_add(&dialled[pair->from], pair->to);
    }
    memset(outage->mutual, 0, sizeof outage->mutual);
    outage->was_mesh = true;
    for (uint32_t a = 0; a < n; a++)
        for (uint32_t b = 0; b < n; b++) {
            const bool has_out = tc_nodeset_has(&dialled[a], b), has_in = tc_nodeset_has(&dialled[b], a);
            outage->was_mesh &= a == b || has_out || has_in;
            if (has_out && has_in)
                tc_nodeset_add(&outage->mutual[a], b);
        }
}

/* Returns the number of links of the outage's nodes. */
static uint32_t cut_nodes(struct tc_engine *e, uint32_t n)
{
    const struct tc_nodeset *nodes = &e->outage->view.nodes;
    uint32_t count = 0;
    for (uint32_t a = 0; a < n; a++)
        for (uint32_t b = 0; b < n; b++) {
            if (a == b || !(tc_nodeset_has(nodes, a) || tc_nodeset_has(nodes, b)))
                continue;
            tc_links_add(&e->cut, a, b);
            count += a < b;
            if (tc_links_has(&e->linked, a, b))
                tc_nodeset_add(&e->outage->awaited[a], b);
        }
    return count;
}

uint32_t tc_engine_outage_begin(struct tc_engine *e, const struct tc_op *op)
{
    if (!e->config.awaits_links || op->block_count == 0 || op->amount_ns <= 0 ||
        op->amount_ns > TC_OUTAGE_MAX_S * INT64_C(1000000000))
        return 0;
    if (!e->outage && !(e->outage = calloc(1, sizeof *e->outage))) {
        e->out_of_memory = true;
        return 0;
    }
    struct tc_outage_view *view = &e->outage->view;
    const uint32_t n = e->config.env.cluster->n;
    const uint64_t end_ns = e->now_ns + (uint64_t)op->amount_ns;
    if (view->stage == TC_OUTAGE_OVER) { /* otherwise the back-off of the earlier outage goes on */
        view->began_ns = e->now_ns;
        record_connections(e, n);
    }
    if (view->stage != TC_OUTAGE_CUTS)
        view->nodes = (struct tc_nodeset){0};
    tc_nodeset_union(&view->nodes, &op->blocks[0]);
    view->end_ns = end_ns > view->end_ns ? end_ns : view->end_ns;
    view->is_exact = op->how == TC_HOW_EXACT;
    enter_stage(e, TC_OUTAGE_CUTS, view->end_ns);
    observe_event(e, TC_OUTAGE_BEGAN, TC_NODE_NONE, TC_NODE_NONE);
    return cut_nodes(e, n);
}

/* The replicas that working links do not join to the largest group. Replicas that have exited are left out. */
static struct tc_nodeset find_apart(const struct tc_engine *e)
{
    const struct tc_links *const broken[] = {&e->away, NULL};
    struct tc_nodeset apart = e->exited;
    tc_links_unreachable(&e->linked, broken, e->config.env.cluster->n, NULL, &apart);
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        apart.words[i] &= ~e->exited.words[i];
    return apart;
}

static void settle_link(struct tc_engine *e, enum tc_outage_event event, uint16_t from, uint16_t to)
{
    tc_nodeset_remove(&e->outage->awaited[from], to);
    if (!observe_event(e, event, from, to)->outage.is_directed)
        tc_nodeset_remove(&e->outage->awaited[to], from);
}

bool tc_engine_outage_connect(struct tc_engine *e, uint16_t from, uint16_t to)
{
    if (from >= TC_REPLICAS_MAX || to >= TC_REPLICAS_MAX)
        return true;
    if (tc_nodeset_has(&e->outage->awaited[from], to))
        settle_link(e, TC_OUTAGE_LINK_BACK, from, to);
    return !tc_nodeset_has(&e->outage->awaited[to], from);
}

/* Reports the links that are not back. From now on they excuse no replica. */
static void give_up_links(struct tc_engine *e)
{
    const uint32_t n = e->config.env.cluster->n;
    const struct tc_nodeset apart = find_apart(e);
    for (uint16_t a = 0; a < n; a++)
        for (uint16_t b = 0; b < n; b++) {
            if (!tc_nodeset_has(&e->outage->awaited[a], b))
                continue;
            const bool is_needed = e->outage->was_mesh || tc_nodeset_has(&apart, a) || tc_nodeset_has(&apart, b);
            settle_link(e, is_needed ? TC_OUTAGE_LINK_LOST : TC_OUTAGE_LINK_UNUSED, a, b);
        }
    e->away.ends = (struct tc_nodeset){0};
    e->away_any = false;
    e->redial_ns = 0;
}

static uint64_t find_links_due_ns(const struct tc_engine *e)
{
    const struct tc_engine_outage *outage = e->outage;
    if (e->cut_any || !tc_nodeset_empty(&e->killed) || !tc_nodeset_empty(&e->paused))
        return TC_NEVER_NS;
    if (outage->due_ns == TC_NEVER_NS)
        return e->now_ns + tc_engine_redial_ns(e, e->now_ns - outage->view.began_ns);
    const uint64_t soon_ns = e->now_ns + tc_engine_redial_ns(e, 0);
    if (!e->protocol->gossips || !e->faults_dirty || soon_ns >= outage->due_ns)
        return outage->due_ns;
    const struct tc_nodeset apart = find_apart(e);
    return tc_nodeset_empty(&apart) ? soon_ns : outage->due_ns;
}

static void await_links(struct tc_engine *e)
{
    struct tc_engine_outage *outage = e->outage;
    e->redial_ns = outage->due_ns = find_links_due_ns(e);
    if (e->away_any && e->now_ns < outage->due_ns)
        return;
    give_up_links(e);
    const uint64_t stall_ns = e->now_ns - outage->view.began_ns, limit_ns = e->config.backoff_max_ns;
    if (!e->asynchronous)
        enter_stage(e, TC_OUTAGE_OVER, TC_NEVER_NS);
    else
        enter_stage(e, TC_OUTAGE_AWAITS_DECISION,
                    e->now_ns + (limit_ns > 0 && limit_ns < stall_ns ? limit_ns : stall_ns));
}

void tc_engine_outage_turn(struct tc_engine *e)
{
    struct tc_engine_outage *outage = e->outage;
    if (outage->view.stage == TC_OUTAGE_CUTS && (e->now_ns >= outage->due_ns || !e->cut_any)) {
        tc_engine_heal_links(e);
        outage->view.end_ns = e->now_ns;
        outage->decided = e->leaders.decided;
        e->asynchronous |= tc_bound_of(&e->config.env, &outage->view.nodes, TC_SEQUENCE_LATEST) != TC_BOUND_WITHIN;
        enter_stage(e, TC_OUTAGE_AWAITS_LINKS, TC_NEVER_NS);
        observe_event(e, TC_OUTAGE_ENDED, TC_NODE_NONE, TC_NODE_NONE);
    }
    /* The first decision may only complete what was under way before the outage. */
    if (e->asynchronous && e->leaders.decided > outage->decided + 1) {
        e->asynchronous = false;
        e->faults_dirty = true;
        observe_event(e, TC_OUTAGE_DECIDED, TC_NODE_NONE, TC_NODE_NONE);
    }
    if (outage->view.stage == TC_OUTAGE_AWAITS_LINKS)
        await_links(e);
    if (outage->view.stage == TC_OUTAGE_AWAITS_DECISION && (!e->asynchronous || e->now_ns >= outage->due_ns))
        enter_stage(e, TC_OUTAGE_OVER, TC_NEVER_NS);
    assert(outage->view.stage != TC_OUTAGE_OVER || outage->due_ns == TC_NEVER_NS);
}
