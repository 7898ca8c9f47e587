/* Verdicts on bytes that cannot be split into frames: another protocol, or encryption without keys. The script gets the
 * bytes of each read as one message of type "bytes". Only verdicts that leave the receiver a valid stream are applied:
 * bytes may come later, but in order, or never, if the connection ends. A datagram is such a message, too; it can be
 * lost or overtaken, and its flow goes on. */
#include "internal.h"
#include "note.h"
#include "proxy/base/names.h"

#include <stdio.h>
#include <string.h>

#define CHUNK_KEY UINT64_C(0x6279746573) /* the same for all: random choices depend on the link and the number */

static bool is_datagram(struct tc_engine *e, uint32_t conn)
{
    return tc_carries_datagrams(tc_engine_pair(e, conn)->carriage);
}

static struct tc_message *make_chunk(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice bytes)
{
    struct tc_message *m = tc_arena_zalloc(&e->arena, sizeof *m);
    if (!m)
        return NULL;
    m->from = lane->from;
    m->to = lane->to;
    m->sender = TC_NODE_NONE;
    m->type = "bytes";
    m->conn = conn & ~1u;
    m->key = CHUNK_KEY;
    m->occurrence = (uint32_t)lane->messages++;
    m->frame = bytes;
    return m;
}

/* The script's verdict; NULL: forward. */
static const struct tc_verdict *ask_script(struct tc_engine *e, const struct tc_message *m)
{
    const struct tc_verdict *verdict = &e->plan->verdict;
    if (tc_engine_wants(e, TC_CALL_MESSAGE) && tc_engine_call(e, TC_CALL_MESSAGE, m, NULL, 0) &&
        verdict->verb != TC_FORWARD)
        return verdict;
    if (tc_nodeset_has(&e->traitors, m->to) && tc_engine_wants(e, TC_CALL_HEAR) &&
        tc_engine_call(e, TC_CALL_HEAR, m, NULL, 0) && verdict->verb != TC_FORWARD)
        return verdict;
    return NULL;
}

static bool delay_chunk(struct tc_engine *e, uint32_t conn, const struct tc_message *m, struct tc_decision *d)
{
    const uint32_t pending = d->asked_ns > 0 ? tc_engine_add_pending(e, d, TC_WAIT_DELIVERY, 1) : 0;
    if (!pending) {
        tc_engine_resolve(e, d);
        return tc_engine_forward_bytes(e, conn, m->frame, TC_ITEM_RAW, 0);
    }
    tc_engine_record_fault(e, m, TC_DELAY, false);
    const uint64_t most_ns = TC_NEVER_NS - 1 - e->now_ns;
    const uint64_t due_ns = e->now_ns + (d->asked_ns < most_ns ? d->asked_ns : most_ns);
    const bool reorder = d->verb == TC_REORDER && is_datagram(e, conn);
    const int rc = tc_schedule_put(e->schedule, conn + 1, e->now_ns, due_ns, reorder, m->frame, pending, TC_ITEM_RAW);
    if (rc == 0)
        return true;
    e->out_of_memory |= rc == TC_EMEMORY;
    tc_engine_overflow(e, m->from, m->to, "the schedule is full: bytes were not delayed");
    tc_engine_resolve_pending(e, pending, false);
    return tc_engine_forward_bytes(e, conn, m->frame, TC_ITEM_RAW, 0);
}

/* Without these bytes the stream cannot continue. Both ends notice that, and connect again. */
static void drop_chunk(struct tc_engine *e, uint32_t conn, const struct tc_message *m, struct tc_decision *d)
{
    tc_engine_record_fault(e, m, TC_SEVER, false);
    d->effective = true;
    tc_engine_resolve(e, d);
    if (is_datagram(e, conn))
        return;
    if (tc_links_has(&e->linked, m->from, m->to)) /* what it lost comes again only on the next connection */
        tc_links_add(&e->unsynced, m->from, m->to);
    tc_engine_pair_down(e, conn, true, true);
}

/* The bytes pass unchanged, which is noted once for each verb. */
static bool refuse_verdict(struct tc_engine *e, uint32_t conn, const struct tc_message *m, struct tc_decision *d)
{
    char text[200], from[8], to[8];
    tc_engine_resolve(e, d);
    if (!(e->refused_verbs >> d->verb & 1u)) {
        e->refused_verbs |= TC_ACTION_BIT(d->verb);
        snprintf(text, sizeof text,
                 "%s → %s: bytes that cannot be decoded can be delayed, held or dropped, but not changed or repeated: "
                 "%s had no effect",
                 tc_node_name(m->from, from), tc_node_name(m->to, to), tc_verb_name(d->verb));
        char *copy = tc_engine_copy(text, strlen(text) + 1);
        tc_engine_note(e, TC_NOTE_NO_EFFECT, m->from, m->to)->text = copy ? copy : "a verdict had no effect";
        tc_engine_retire(e, copy);
    }
    return tc_engine_forward_bytes(e, conn, m->frame, TC_ITEM_RAW, 0);
}

static bool execute_verdict(struct tc_engine *e, uint32_t conn, const struct tc_message *m, const struct tc_verdict *v)
{
    struct tc_decision d = tc_engine_decide(e, v->verb, m);
    const struct tc_lane *lane = tc_engine_lane(e, conn);
    d.why = v->why ? v->why : "";
    if (!lane || lane->closed) { /* the same call of the script closed the connection */
        tc_engine_resolve(e, &d);
        return true;
    }
    switch (v->verb) {
    case TC_DELAY:
    case TC_REORDER:
        d.asked_ns = tc_engine_draw_delay_ns(e, m, v);
        return delay_chunk(e, conn, m, &d);
    case TC_HOLD:
        d.count = 1;
        if (tc_engine_hold(e, conn, m, v, &d)) {
            e->held[e->held_count - 1].is_chunk = true;
            tc_engine_lane(e, conn)->chunks_held++;
            tc_engine_record_fault(e, m, TC_DELAY, false);
            return true;
        }
        tc_engine_resolve(e, &d);
        return tc_engine_forward_bytes(e, conn, m->frame, TC_ITEM_RAW, 0);
    case TC_DROP:
        drop_chunk(e, conn, m, &d);
        return true;
    default:
        return refuse_verdict(e, conn, m, &d);
    }
}

bool tc_engine_chunk(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice bytes)
{
    if (lane->chunks_held > 0)
        return tc_engine_hold_behind(e, conn, bytes);
    const bool is_asked = e->handler && (e->handler->kinds >> TC_KIND_OTHER & 1u) && !lane->shows &&
                          lane->from != TC_NODE_NONE && lane->to != TC_NODE_NONE && tc_engine_script_active(e);
    const struct tc_message *m = is_asked ? make_chunk(e, conn, lane, bytes) : NULL;
    const struct tc_verdict *verdict = m ? ask_script(e, m) : NULL;
    if (verdict)
        return execute_verdict(e, conn, m, verdict);
    return tc_engine_forward_bytes(e, conn, bytes, TC_ITEM_RAW, 0);
}
