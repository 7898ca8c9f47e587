/* Computes the Byzantine set and the faulty or unreachable set (struct tc_faults in proxy/base/types.h), and when the
 * last fault ended.
 *
 * The Byzantine set has the identities that turncoat signed for, that had a twin, or whose data it wiped or damaged.
 * The faulty or unreachable set adds the replicas that are down or have a faulty machine, and as few replicas as
 * explain the links that are still cut. Duplicates and added messages are no fault of their link, unless they help to
 * fill its 4 MiB: turncoat then stops reading the sender, which counts as a delay.
 *
 * With `loss = "final"`, nothing is due from a link on which a message was dropped, but the nodes must still repair
 * a connection that was cut. By default such a link is faulty until its connection is reset (quiet.c). With
 * "retransmitted", it works again after one to two view timers without a fault, also during the attack and while f
 * replicas stay down. Nodes have 10 s (35 s if they gossip) and three times the length of a cut to connect again. After
 * that the link excuses no replica. */
#include "injectors/reach.h"
#include "internal.h"
#include "machine.h"
#include "quiet.h"
#include "side.h"

/* True if the fault belongs to the signer, not to the link: the message was replaced, and turncoat signed for its
 * signer. Peers relay what a traitor signed, so this also holds on links between correct nodes. Messages that were only
 * dropped or corrupted are faults of the link. */
static bool is_signer_fault(const struct tc_engine *e, const struct tc_message *m, enum tc_verb verb)
{
    return verb == TC_REPLACE && e->config.ledger && m->statement_count > 0 &&
           tc_nodeset_has(&e->config.ledger->signed_for, m->statements[0].signer);
}

/* Whether a lost message is sent again: the protocol's rule, unless the message's type or the cluster's file overrides
 * it. */
static enum tc_loss find_loss(const struct tc_engine *e, const struct tc_message *m)
{
    const enum tc_loss loss = tc_protocol_loss(e->protocol, e->config.env.cluster);
    const bool typed = m->statement_count > 0 && m->statements[0].type < e->protocol->row_count;
    const bool is_sent_once = typed && e->protocol->rows[m->statements[0].type].sent_once;
    return is_sent_once && loss != TC_LOSS_FINAL ? TC_LOSS_RESYNCHRONISED : loss;
}

/* A verdict on a message from or to a traitor is a fault of the traitor. On a message between correct nodes it is a
 * fault of their link: until that is quiet (quiet.c) or the attack ends, or for ever if the protocol does not
 * retransmit lost messages. */
void tc_engine_record_fault(struct tc_engine *e, const struct tc_message *m, enum tc_verb verb, bool delivered)
{
    const bool traitors = tc_nodeset_has(&e->traitors, m->from) || tc_nodeset_has(&e->traitors, m->to);
    const bool is_clients = m->from >= TC_CLIENT_FIRST || m->to >= TC_CLIENT_FIRST;
    const bool signer_fault = is_signer_fault(e, m, verb);
    const bool loses = verb == TC_DROP || verb == TC_HOLD || verb == TC_REPLACE;
    const enum tc_loss loss = loses ? find_loss(e, m) : TC_LOSS_RETRANSMITTED;
    if (loss == TC_LOSS_RESYNCHRONISED && !delivered && !is_clients)
        tc_links_add(&e->unsynced, m->from, m->to);
    if (e->config.quiet_ns)
        tc_engine_quiet_fault(e, m, (loses || verb == TC_SEVER) && !delivered);
    if (traitors || signer_fault) {
        e->faults_dirty |= !e->traitors_acted;
        e->traitors_acted = true;
    }
    if (traitors)
        return;
    if (verb == TC_DUPLICATE || verb == TC_SEND || verb == TC_FORWARD || (signer_fault && delivered))
        return;
    if (loses && verb != TC_HOLD && !delivered)
        tc_engine_setup_note_loss(e, m);
    /* A client retransmits by its own timer, which the protocol's bound does not cover: the fault ends when the
     * retransmission is seen (tc_engine_heal_client). */
    if (loses && (is_clients || loss == TC_LOSS_FINAL))
        tc_links_add(&e->lost, m->from, m->to);
    if (tc_links_add(&e->lossy, m->from, m->to)) {
        e->lossy_any = true;
        e->faults_dirty = true;
    }
}

static bool has_pending_deliveries(const struct tc_engine *e)
{
    return e->pending_live > e->pending_waiting;
}

void tc_engine_heal_client(struct tc_engine *e, const struct tc_message *m)
{
    bool healed = false;
    if (tc_links_excludes(&e->lossy, m->from))
        return;
    /* A delayed message still blocks those behind it. */
    if (e->attacking || tc_engine_script_active(e) || has_pending_deliveries(e))
        return;
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        const bool was_lost = tc_links_remove(&e->lost, m->from, node);
        healed |= tc_links_remove(&e->lossy, m->from, node) || was_lost;
    }
    e->faults_dirty |= healed;
}

/* Links that the engine does not carry suffer no fault, so they count as working. */
static void add_unseen_links(const struct tc_nodeset *elsewhere, uint32_t n, struct tc_links *links)
{
    for (uint32_t a = 0; a < n; a++)
        for (uint32_t b = 0; b < a && tc_nodeset_has(elsewhere, a); b++)
            if (tc_nodeset_has(elsewhere, b))
                tc_links_add(links, a, b);
}

/* Where replicas pass on what others sent and not every two have a link, as behind sentries, adds those that working
 * links do not join to the rest. The links of a node that exits must be dialled again, like those that were cut. */
static void add_unreachable(struct tc_engine *e, uint32_t n)
{
    if (!e->protocol->gossips || !e->config.awaits_links || e->phase == TC_RUN_BEFORE ||
        tc_links_complete(&e->linked, n))
        return;
    const struct tc_powers *powers = e->config.env.powers;
    const struct tc_power_set *set = powers ? tc_powers_at(powers, TC_SEQUENCE_LATEST) : NULL;
    const struct tc_links *const broken[] = {&e->cut, &e->lossy, &e->away, NULL};
    if (tc_links_copy_of(&e->away, &e->linked, &e->exited)) {
        e->away_any = true;
        tc_engine_quiet_await(e);
    }
    struct tc_links links = e->linked;
    add_unseen_links(&e->config.elsewhere, n, &links);
    tc_links_unreachable(&links, broken, n, set ? set->of : NULL, &e->faults.liveness);
}

/* Adds the replicas that are still starting, after tc_engine_machine_faults. False: there are none. */
static bool add_starting(struct tc_engine *e, uint32_t n)
{
    bool has_any = false;
    for (uint32_t node = 0; e->config.start_time_ns > 0 && node < n; node++) {
        if (e->started_ns[node] <= e->now_ns)
            continue;
        if (e->started_ns[node] < e->settle_ns)
            e->settle_ns = e->started_ns[node];
        tc_nodeset_add(&e->faults.liveness, node);
        has_any = true;
    }
    e->faults.is_settling |= has_any && !e->attacking;
    return has_any;
}

static void compute_faults(struct tc_engine *e)
{
    /* Faults of links end with the attack, once its last delayed message is delivered; the end of the run heals
     * nothing. */
    if (!e->attacking && !e->ended && !tc_engine_script_active(e) && e->lossy_any && !has_pending_deliveries(e)) {
        e->lossy = e->lost;
        e->lossy_any = !tc_links_empty(&e->lost);
    }
    struct tc_faults *f = &e->faults;
    if (e->config.ledger)
        e->signers = e->config.ledger->signed_for;
    f->signed_for = e->byzantine;
    tc_nodeset_union(&f->signed_for, &e->signers);
    f->wiped = tc_nodeset_without(&e->wiped, &f->signed_for);
    tc_nodeset_union(&f->signed_for, &e->wiped);
    f->down = e->exited;
    tc_nodeset_union(&f->down, &e->paused);
    tc_nodeset_union(&f->down, &e->ending);
    f->liveness = f->signed_for;
    tc_nodeset_union(&f->liveness, &f->down);
    if (e->traitors_acted)
        tc_nodeset_union(&f->liveness, &e->traitors);
    const bool has_faulty_machine = tc_engine_machine_faults(e);
    uint32_t n = e->config.env.cluster ? e->config.env.cluster->n : 0;
    const bool is_starting = add_starting(e, n);
    const bool lacks_side = e->side_faults && tc_engine_side_faults(e);
    add_unreachable(e, n);
    f->away = e->away_any;
    if (e->cut_any || e->lossy_any || e->away_any) {
        const struct tc_powers *powers = e->config.env.powers;
        const struct tc_power_set *set = powers ? tc_powers_at(powers, TC_SEQUENCE_LATEST) : NULL;
        const struct tc_links *const broken[] = {&e->cut, &e->lossy, &e->away, NULL};
        tc_links_cover(broken, n, set ? set->of : NULL, &f->liveness);
        const uint32_t borne = e->config.env.cluster ? tc_protocol_bearable(e->config.env.cluster) : 0;
        tc_links_clients_cut_off(&e->cut, &e->lossy, n, borne, &f->liveness);
    }
    for (uint32_t node = 0; e->asynchronous && node < n; node++)
        tc_nodeset_add(&f->liveness, node);
    tc_engine_add_joining(e);
    if (e->cut_any || e->lossy_any || e->away_any || e->asynchronous || has_faulty_machine || is_starting ||
        lacks_side || tc_nodeset_count(&f->down) > 0) {
        f->healed_ns = TC_NEVER_NS;
    } else if (f->healed_ns == TC_NEVER_NS) {
        f->healed_ns = e->now_ns;
    }
    f->active = tc_engine_script_active(e) || (!e->ended && has_pending_deliveries(e));
    if (e->config.quiet_ns)
        tc_engine_quiet_missing(e);
}

void tc_engine_powers_changed(struct tc_engine *e)
{
    e->faults_dirty = true;
}

void tc_engine_faults_recompute(struct tc_engine *e)
{
    e->faults_dirty = false;
    compute_faults(e);
    const struct tc_faults *f = &e->faults, *reported = &e->reported;
    if (tc_nodeset_equal(&f->signed_for, &reported->signed_for) &&
        tc_nodeset_equal(&f->liveness, &reported->liveness) && tc_nodeset_equal(&f->down, &reported->down) &&
        tc_nodeset_equal(&f->missing, &reported->missing) && tc_nodeset_equal(&f->wiped, &reported->wiped) &&
        tc_nodeset_equal(&f->joining, &reported->joining) && tc_nodeset_equal(&f->hindered, &reported->hindered) &&
        tc_nodeset_equal(&f->disk_failed, &reported->disk_failed) && f->healed_ns == reported->healed_ns &&
        f->active == reported->active && f->away == reported->away && f->is_settling == reported->is_settling &&
        f->kinds == reported->kinds)
        return;
    e->reported = *f;
    tc_engine_observe(e, TC_OBS_FAULTS, TC_NODE_NONE, TC_NODE_NONE)->faults = *f;
}
