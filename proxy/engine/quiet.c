/* Faults that end while the attack goes on, so that "some loss, then quiet" can be judged. A sweep every
 * config.quiet_ns restores the links without a fault since the sweep before, and those that their nodes should have
 * dialled again by now. */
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

void tc_engine_quiet_missing(struct tc_engine *e)
{
    struct tc_nodeset *missing = &e->faults.missing;
    const uint32_t n = e->config.env.cluster->n;
    *missing = e->missing;
    tc_nodeset_union(missing, &e->missing_before);
    /* Each replica misses what one of a twin's two processes sends. */
    const bool do_all_miss = e->asynchronous || !tc_nodeset_empty(&e->twinned);
    for (uint32_t node = 0; node < n; node++)
        if (do_all_miss || tc_nodeset_has(&e->exited, node) || !tc_links_excludes(&e->cut, node))
            tc_nodeset_add(missing, node);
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
    const uint32_t n = e->config.env.cluster->n;
    bool has_more = false;
    mark_busy_links(e);
    for (uint32_t a = 0; a < n; a++)
        for (uint32_t b = a + 1; b < n && !tc_links_excludes(&e->lossy, a); b++) {
            if (!tc_links_has(&e->lossy, a, b) || tc_links_has(&e->lost, a, b) || tc_links_has(&e->unsynced, a, b))
                continue;
            if (tc_links_has(&e->recent, a, b))
                has_more = true;
            else
                tc_links_remove(&e->lossy, a, b);
        }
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
    e->missing = (struct tc_nodeset){0};
    e->faults_dirty = true;
    e->sweep_ns = TC_NEVER_NS;
    if (has_more || e->away_any || !tc_nodeset_empty(&e->missing_before))
        schedule_sweep(e);
}
