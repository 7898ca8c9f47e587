/* A decision is emitted once it is known whether it took effect. Until then it is stored here. */
#include "internal.h"

#include "proxy/base/array.h"
#include "proxy/base/fault_kinds.h"

#include <stdlib.h>
#include <string.h>

#define NONE UINT32_MAX

struct tc_decision tc_engine_decide(struct tc_engine *e, enum tc_verb verb, const struct tc_message *m)
{
    struct tc_decision d = {.id = ++e->next_decision,
                            .time_ns = e->now_ns,
                            .rule = e->rule ? e->rule : "",
                            .verb = verb,
                            .from = TC_NODE_NONE,
                            .to = TC_NODE_NONE,
                            .node = TC_NODE_NONE,
                            .type = "",
                            .why = ""};
    e->stats.asked[verb]++;
    e->faults_dirty |= (tc_fault_kind_of(verb) & ~e->faults.kinds) != 0;
    e->faults.kinds |= tc_fault_kind_of(verb);
    e->asked_kinds |= tc_fault_kind_of(verb);
    if (!m)
        return d;
    d.from = m->from;
    d.to = m->to;
    d.key = m->key;
    d.occurrence = m->occurrence;
    d.type = m->type ? m->type : "";
    if (m->statement_count > 0) {
        const struct tc_statement *s = m->statements;
        d.kind = s->kind;
        d.phase = s->phase;
        d.has_view = s->has_view;
        d.view = s->view;
        d.has_sequence = s->has_sequence;
        d.sequence = s->sequence;
        d.value = s->value;
    }
    return d;
}

static int grow_pending(struct tc_engine *e)
{
    const uint32_t before = e->pending_size;
    if (!TC_RESERVE(e->pending, e->pending_size, before + 1))
        return TC_EMEMORY;
    for (uint32_t i = e->pending_size; i > before; i--) {
        e->pending[i - 1] = (struct tc_pending){.next_free = e->pending_free};
        e->pending_free = i - 1;
    }
    return 0;
}

uint32_t tc_engine_add_pending(struct tc_engine *e, const struct tc_decision *decision, enum tc_wait wait,
                               uint32_t outstanding)
{
    if (e->pending_live >= e->config.schedule_items_max ||
        (wait != TC_WAIT_DELIVERY && e->pending_waiting >= TC_WAITING_OPS_MAX))
        return 0;
    if (e->pending_free == NONE && grow_pending(e)) {
        e->out_of_memory = true;
        return 0;
    }
    /* `why` and `bytes` point into the step's arena: copy what outlives the step. */
    char *why = decision->why[0] ? tc_engine_copy(decision->why, strlen(decision->why) + 1) : NULL;
    uint8_t *bytes = decision->bytes.len ? tc_engine_copy(decision->bytes.data, decision->bytes.len) : NULL;
    if ((decision->why[0] && !why) || (decision->bytes.len && !bytes)) {
        free(why);
        free(bytes);
        e->out_of_memory = true;
        return 0;
    }
    uint32_t index = e->pending_free;
    struct tc_pending *p = &e->pending[index];
    e->pending_free = p->next_free;
    *p = (struct tc_pending){
        .decision = *decision, .outstanding = outstanding, .wait = wait, .why = why, .bytes = bytes};
    p->decision.why = why ? why : "";
    p->decision.bytes.data = bytes;
    e->pending_live++;
    e->pending_waiting += wait != TC_WAIT_DELIVERY;
    return index + 1;
}

static void finish_pending(struct tc_engine *e, struct tc_pending *p)
{
    tc_engine_resolve(e, &p->decision);
    tc_engine_retire(e, p->why);
    tc_engine_retire(e, p->bytes);
    e->pending_live--;
    e->pending_waiting -= p->wait != TC_WAIT_DELIVERY;
    *p = (struct tc_pending){.next_free = e->pending_free};
    e->pending_free = (uint32_t)(p - e->pending);
    if (e->pending_live == 0)
        e->faults_dirty = true; /* the attack may be over with this last effect */
}

void tc_engine_resolve_pending(struct tc_engine *e, uint32_t pending, bool effective)
{
    if (pending == 0)
        return;
    e->pending[pending - 1].decision.effective |= effective;
    finish_pending(e, &e->pending[pending - 1]);
}

void tc_engine_count_delivery(struct tc_engine *e, uint32_t pending, bool delivered)
{
    if (pending == 0)
        return;
    struct tc_pending *p = &e->pending[pending - 1];
    if (delivered) {
        p->decision.measured_ns = e->now_ns - p->decision.time_ns;
        /* A copy or a replacement always takes effect; the original message only if it was delivered late. */
        p->decision.effective |= p->decision.verb == TC_DUPLICATE || p->decision.verb == TC_REPLACE ||
                                 p->decision.verb == TC_SEND || p->decision.measured_ns > 0;
    }
    if (--p->outstanding == 0)
        finish_pending(e, p);
}

void tc_engine_resolve_node_ops(struct tc_engine *e, enum tc_wait wait, uint16_t node, bool effective)
{
    for (uint32_t i = 0; e->pending_waiting > 0 && i < e->pending_size; i++) {
        struct tc_pending *p = &e->pending[i];
        if (p->outstanding == 0 || p->wait != wait || p->decision.node != node)
            continue;
        p->decision.measured_ns = effective ? e->now_ns - p->decision.time_ns : 0;
        tc_engine_resolve_pending(e, i + 1, effective);
    }
}

void tc_engine_resolve_oldest_op(struct tc_engine *e, enum tc_wait wait, uint16_t node, bool effective)
{
    uint32_t oldest = 0; /* its index plus one */
    for (uint32_t i = 0; i < e->pending_size; i++) {
        const struct tc_pending *p = &e->pending[i];
        if (p->outstanding > 0 && p->wait == wait && p->decision.node == node &&
            (!oldest || p->decision.id < e->pending[oldest - 1].decision.id))
            oldest = i + 1;
    }
    tc_engine_resolve_pending(e, oldest, effective);
}

void tc_engine_resolve_cuts(struct tc_engine *e, bool effective)
{
    for (uint32_t i = 0; e->pending_waiting > 0 && i < e->pending_size; i++)
        if (e->pending[i].outstanding > 0 && e->pending[i].wait == TC_WAIT_CUT)
            tc_engine_resolve_pending(e, i + 1, effective);
}

/* At the end of the run, withheld messages took effect; additional messages and operations that did not happen had no
 * effect. */
void tc_engine_resolve_all_pending(struct tc_engine *e)
{
    for (uint32_t i = 0; i < e->pending_size; i++) {
        struct tc_pending *p = &e->pending[i];
        if (p->outstanding == 0)
            continue;
        bool withheld = p->decision.verb == TC_DELAY || p->decision.verb == TC_REORDER || p->decision.verb == TC_HOLD ||
                        p->decision.verb == TC_REPLACE;
        tc_engine_resolve_pending(e, i + 1, p->wait == TC_WAIT_DELIVERY && withheld && e->now_ns > p->decision.time_ns);
    }
}
