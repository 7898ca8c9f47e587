/* Faults that end while the attack goes on, so that "some loss, then quiet" can be judged. A sweep every
 * config.quiet_ns restores the links without a fault since the sweep before, and those that their nodes should have
 * dialled again by now.
 *
 * A stream loses a message only with its connection. Unless the protocol retransmits, such a link is therefore faulty
 * until that connection is reset. A reset disturbs the script's next steps, so it waits for the end of the attack, or
 * until one end has not decided for the recovery bound. */
#include "quiet.h"
#include "internal.h"
#include "note.h"
#include "outage.h"

#include <assert.h>

/* The time that nodes have to dial a healed link again: this much, and a multiple of the cut's length for their
 * back-off. Nodes that gossip may look for peers only twice a minute. */
#define REDIAL_NS        UINT64_C(10000000000)
#define REDIAL_GOSSIP_NS UINT64_C(35000000000)
#define REDIAL_FACTOR    3

static void schedule_sweep(struct tc_engine *e)
{
    assert(e->config.quiet_ns > 0);
    if (e->sweep_ns == TC_NEVER_NS)
        e->sweep_ns = e->now_ns + e->config.quiet_ns;
}

/* True if the traitors are like crashed replicas: no replica gets anything from them, so none misses what others have.
 * At the beginning of the silence, a message may have reached only some. */
static bool is_uniform_silence(const struct tc_engine *e)
{
    const uint32_t all_kinds = (UINT32_C(1) << TC_KIND_COUNT) - 1;
    return e->handler && e->handler->kinds == all_kinds && !e->traitors_spoke &&
           e->now_ns - e->attack_ns > e->config.quiet_ns;
}

void tc_engine_quiet_fault(struct tc_engine *e, const struct tc_message *m, bool is_lost)
{
    tc_links_add(&e->recent, m->from, m->to);
    schedule_sweep(e);
    if (!is_lost || m->from >= TC_CLIENT_FIRST || m->to >= TC_CLIENT_FIRST ||
        (tc_nodeset_has(&e->traitors, m->from) && is_uniform_silence(e)))
        return;
    e->faults_dirty |= !tc_nodeset_has(&e->faults.missing, m->to);
    tc_nodeset_add(&e->missing, m->to);
    if (tc_nodeset_has(&e->traitors, m->from))
        return;
    e->faults_dirty |= !tc_nodeset_has(&e->faults.hindered, m->to);
    tc_nodeset_add(&e->hindered, m->to);
}

uint64_t tc_engine_redial_ns(const struct tc_engine *e, uint64_t cut_ns)
{
    return (e->protocol->gossips ? REDIAL_GOSSIP_NS : REDIAL_NS) + REDIAL_FACTOR * cut_ns;
}

void tc_engine_quiet_await(struct tc_engine *e)
{
    if (!e->config.quiet_ns || !e->away_any)
        return;
    const uint64_t cut_ns = e->now_ns - (e->cut_any ? e->cut_ns : e->attack_ns);
    const uint64_t due_ns = e->now_ns + tc_engine_redial_ns(e, cut_ns);
    if (due_ns > e->redial_ns)
        e->redial_ns = due_ns;
    schedule_sweep(e);
}

/* Whether a link to a correct replica is faulty, or the replica has no other peers than traitors. */
static bool lacks_correct_link(const struct tc_engine *e, uint32_t node)
{
    bool has_peer = tc_links_excludes(&e->linked, node); /* or its links are not known */
    for (uint32_t peer = 0; peer < e->config.env.cluster->n; peer++) {
        if (tc_nodeset_has(&e->traitors, peer) || tc_nodeset_has(&e->faults.down, peer))
            continue;
        if (tc_links_has(&e->cut, node, peer) || tc_links_has(&e->lossy, node, peer) ||
            tc_links_has(&e->away, node, peer))
            return true;
        has_peer |= tc_links_has(&e->linked, node, peer);
    }
    return !has_peer;
}

void tc_engine_quiet_missing(struct tc_engine *e)
{
    struct tc_faults *f = &e->faults;
    f->missing = e->missing;
    tc_nodeset_union(&f->missing, &e->missing_before);
    f->hindered = e->hindered;
    tc_nodeset_union(&f->hindered, &e->hindered_before);
    /* Each replica misses what one of a twin's two processes sends. */
    const bool do_all_miss = e->asynchronous || !tc_nodeset_empty(&e->twinned);
    for (uint32_t node = 0; node < e->config.env.cluster->n; node++) {
        if (do_all_miss || tc_nodeset_has(&e->exited, node) || !tc_links_excludes(&e->cut, node))
            tc_nodeset_add(&f->missing, node);
        if (f->active && lacks_correct_link(e, node))
            tc_nodeset_add(&f->hindered, node);
    }
}

bool tc_engine_have_decided(const struct tc_engine *e, uint32_t a, uint32_t b, uint64_t span_ns)
{
    return e->now_ns - e->executed_ns[a] <= span_ns && e->now_ns - e->executed_ns[b] <= span_ns;
}

/* A link with a message that is delayed or held is not quiet, nor one with a handshake that is still to fail. */
static void mark_busy_links(struct tc_engine *e)
{
    for (uint32_t i = 0; e->pending_live > 0 && i < e->pending_size; i++)
        if (e->pending[i].outstanding > 0 && e->pending[i].wait == TC_WAIT_DELIVERY)
            tc_links_add(&e->recent, e->pending[i].decision.from, e->pending[i].decision.to);
    for (size_t i = 0; i < TC_HANDSHAKE_FAULTS_MAX; i++)
        if (e->handshake_faults[i].left > 0)
            tc_links_add(&e->recent, e->handshake_faults[i].from, e->handshake_faults[i].to);
}

/* Links of clients are restored by tc_engine_heal_client. True if a later sweep may restore more. */
static bool restore_quiet_links(struct tc_engine *e)
{
    const struct tc_cluster *cluster = e->config.env.cluster;
    const uint64_t bound_ns = e->protocol->recovery_bound_ns(e->protocol, cluster, cluster->view_timeout_ns);
    struct tc_links stalled = {0};
    bool has_more = false;
    mark_busy_links(e);
    for (uint32_t a = 0; a < cluster->n; a++)
        for (uint32_t b = a + 1; b < cluster->n && !tc_links_excludes(&e->lossy, a); b++) {
            if (!tc_links_has(&e->lossy, a, b) || tc_links_has(&e->lost, a, b))
                continue;
            if (tc_links_has(&e->recent, a, b) ||
                (tc_links_has(&e->unsynced, a, b) && tc_engine_have_decided(e, a, b, bound_ns))) {
                has_more = true;
                continue;
            }
            tc_links_remove(&e->lossy, a, b);
            if (tc_links_remove(&e->unsynced, a, b))
                tc_links_add(&stalled, a, b);
        }
    if (!tc_links_empty(&stalled))
        tc_engine_reopen_links(e, &stalled);
    e->lossy_any = !tc_links_empty(&e->lossy);
    return has_more;
}

void tc_engine_quiet_sweep(struct tc_engine *e)
{
    bool has_more = e->lossy_any && restore_quiet_links(e);
    has_more |= tc_engine_setup_sweep(e);
    if (e->away_any && e->now_ns >= e->redial_ns) {
        e->away.ends = (struct tc_nodeset){0};
        e->away_any = false;
        tc_engine_note(e, TC_NOTE_CONNECTION, TC_NODE_NONE, TC_NODE_NONE)->text =
            "links that the attack had cut were not dialled again in time: they no longer excuse a replica";
    }
    e->recent.ends = (struct tc_nodeset){0};
    e->missing_before = e->missing;
    e->hindered_before = e->hindered;
    e->missing = e->hindered = (struct tc_nodeset){0};
    e->faults_dirty = true;
    e->sweep_ns = TC_NEVER_NS;
    if (has_more || e->away_any || !tc_nodeset_empty(&e->missing_before))
        schedule_sweep(e);
}
