/* Handshake faults: turncoat breaks the handshake of an encrypted link, in the place of one node and towards
 * another. */
#include "internal.h"
#include "note.h"

static void reset_link(struct tc_engine *e, uint16_t a, uint16_t b)
{
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (pair && pair->open && ((pair->from == a && pair->to == b) || (pair->from == b && pair->to == a)))
            tc_engine_pair_down(e, TC_CONN_NEAR(i), true, true);
    }
}

/* Until the handshake succeeds the fault belongs to `from` if it is a traitor, else to the link. */
static void record_handshake_fault(struct tc_engine *e, uint16_t from, uint16_t to)
{
    e->faults_dirty = true;
    if (tc_nodeset_has(&e->traitors, from))
        e->traitors_acted = true;
    else
        e->lossy_any |= tc_links_add(&e->lossy, from, to);
}

static struct tc_faulty_handshake *find_free_entry(struct tc_engine *e)
{
    for (size_t i = 0; i < TC_HANDSHAKE_FAULTS_MAX; i++)
        if (e->handshake_faults[i].left == 0)
            return &e->handshake_faults[i];
    return NULL;
}

void tc_engine_handshake_op(struct tc_engine *e, const struct tc_op *op, struct tc_decision *d)
{
    const bool is_possible = e->config.transport.class && !e->protocol->stream && op->from < TC_REPLICAS_MAX &&
                             op->to < TC_REPLICAS_MAX && op->handshake > TC_HANDSHAKE_HONEST &&
                             op->handshake < TC_HANDSHAKE_COUNT && op->times > 0;
    struct tc_faulty_handshake *entry = is_possible ? find_free_entry(e) : NULL;
    d->node = op->to;
    d->count = op->times;
    if (!entry || !tc_engine_add_pending(e, d, TC_WAIT_HANDSHAKE, 1)) {
        tc_engine_resolve(e, d);
        if (is_possible)
            tc_engine_overflow(e, op->from, op->to, "too many handshakes to be broken");
        else
            tc_engine_note(e, TC_NOTE_NO_EFFECT, op->from, op->to)->text = "there is no such handshake to be broken";
        return;
    }
    *entry = (struct tc_faulty_handshake){op->from, op->to, (enum tc_handshake_fault)op->handshake, op->times};
    record_handshake_fault(e, op->from, op->to);
    reset_link(e, op->from, op->to);
}

void tc_engine_handshake_fault(struct tc_engine *e, struct tc_transport_config *config)
{
    for (size_t i = 0; i < TC_HANDSHAKE_FAULTS_MAX; i++) {
        struct tc_faulty_handshake *entry = &e->handshake_faults[i];
        for (unsigned side = 0; side < 2; side++) {
            if (entry->left == 0 || config->nodes[side] != entry->to || config->nodes[!side] != entry->from)
                continue;
            config->fault = entry->fault;
            config->fault_side = side;
            entry->left--;
            tc_engine_resolve_node_ops(e, TC_WAIT_HANDSHAKE, entry->to, true);
            return;
        }
    }
}

void tc_engine_handshakes_end(struct tc_engine *e)
{
    for (size_t i = 0; i < TC_HANDSHAKE_FAULTS_MAX; i++)
        e->handshake_faults[i].left = 0;
}
