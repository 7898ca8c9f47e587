/* Executes the script's verdict on a message. */
#include "internal.h"
#include "stream.h"

#include <string.h>

#include "note.h"
#include "proxy/base/bytes.h"
#include "proxy/base/random.h"

static uint64_t add_delay(uint64_t now_ns, uint64_t delay_ns)
{
    return delay_ns < TC_NEVER_NS - 1 - now_ns ? now_ns + delay_ns : TC_NEVER_NS - 1;
}

/* A reordering without a window is a fixed delay that later messages overtake. */
uint64_t tc_engine_draw_delay_ns(const struct tc_engine *e, const struct tc_message *m, const struct tc_verdict *v)
{
    if (v->verb != TC_REORDER || v->reorder_window_ns == 0)
        return v->delay_ns;
    uint64_t hash = tc_random_mix(tc_random_mix_text(e->config.seed, e->rule ? e->rule : ""), m->key);
    hash = tc_random_mix(hash, (uint64_t)m->from << 48 | (uint64_t)m->to << 32 | m->occurrence);
    uint64_t window = v->reorder_window_ns < TC_NEVER_NS ? v->reorder_window_ns : TC_NEVER_NS - 1;
    return tc_random_below(hash, window + 1);
}

/* Whether a further frame behind m would be lost on its connection, and can have one of its own. */
static bool needs_own_connection(struct tc_engine *e, uint32_t conn, const struct tc_message *m, struct tc_slice frame)
{
    return (conn & 1) == 0 && tc_engine_reads_one_message(e, m->to) &&
           tc_engine_own_is_needed(e, m->from, m->to, frame);
}

/* Whether it would be lost, and cannot. A transport refuses by itself what it cannot carry. */
static bool has_no_room(struct tc_engine *e, uint32_t conn, const struct tc_message *m)
{
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    const bool is_single = e->protocol->is_whole_connection ||
                           (pair && !pair->transport && (conn & 1) == 0 && tc_engine_reads_one_message(e, m->to));
    return is_single && !needs_own_connection(e, conn, m, m->frame);
}

/* Schedules the bytes with these flags of an item. False: it reported an overflow, and the caller forwards the message
 * instead. */
static bool schedule_bytes(struct tc_engine *e, uint32_t conn, const struct tc_message *m, struct tc_slice bytes,
                           uint64_t due_ns, bool reorder, uint64_t flags, uint32_t pending)
{
    int rc = tc_schedule_put_stream(e->schedule, conn + 1, tc_engine_stream(e, conn, m->frame), e->now_ns, due_ns,
                                    reorder, bytes, pending, (uint64_t)m->occurrence << 32 | flags);
    if (rc == 0)
        return true;
    e->out_of_memory |= rc == TC_EMEMORY;
    tc_engine_overflow(e, m->from, m->to, "the schedule is full: a message was not delayed");
    return false;
}

static void drop_message(struct tc_engine *e, uint32_t conn, struct tc_message *m, struct tc_decision *d)
{
    d->effective = true;
    tc_engine_transport_drop(e, conn, m->frame);
    tc_engine_observe_message(e, m, true, false);
    tc_engine_resolve(e, d);
}

/* DELAY and REORDER: forwards the message later. */
static void delay_message(struct tc_engine *e, uint32_t conn, struct tc_message *m, const struct tc_verdict *v,
                          struct tc_decision *d)
{
    bool reorder = v->verb == TC_REORDER;
    d->asked_ns = tc_engine_draw_delay_ns(e, m, v);
    uint32_t pending = d->asked_ns > 0 ? tc_engine_add_pending(e, d, TC_WAIT_DELIVERY, 1) : 0;
    if (pending && schedule_bytes(e, conn, m, m->frame, add_delay(e->now_ns, d->asked_ns), reorder, 0, pending)) {
        tc_engine_observe_message(e, m, true, false);
        return;
    }
    if (pending)
        tc_engine_resolve_pending(e, pending, false);
    else
        tc_engine_resolve(e, d); /* a delay of 0 has no effect */
    tc_engine_forward_message(e, conn, m);
}

/* False: there is no room for it. */
static bool write_copy(struct tc_engine *e, uint32_t conn, const struct tc_message *m)
{
    if (needs_own_connection(e, conn, m, m->frame))
        return tc_engine_own_send(e, m->from, m->to, m->frame);
    tc_engine_write(e, TC_CONN_PEER(conn), m->frame);
    tc_engine_observe_message(e, m, false, true);
    return true;
}

static void duplicate_message(struct tc_engine *e, uint32_t conn, struct tc_message *m, const struct tc_verdict *v,
                              struct tc_decision *d)
{
    uint32_t copies = v->duplicates < TC_DUPLICATES_MAX ? v->duplicates : TC_DUPLICATES_MAX;
    const uint64_t flags = needs_own_connection(e, conn, m, m->frame) ? TC_ITEM_OWN : 0;
    if (has_no_room(e, conn, m) && !tc_carries_datagrams(tc_engine_pair(e, conn)->carriage))
        copies = 0;
    d->count = copies;
    d->asked_ns = v->delay_ns;
    bool waits = tc_engine_must_wait(e, conn, m->frame);
    tc_engine_forward_message(e, conn, m);
    if (v->delay_ns == 0 && !waits) {
        for (uint32_t i = 0; i < copies; i++)
            d->effective |= write_copy(e, conn, m);
        tc_engine_resolve(e, d);
        return;
    }
    uint32_t pending = copies > 0 ? tc_engine_add_pending(e, d, TC_WAIT_DELIVERY, copies) : 0;
    if (!pending) {
        tc_engine_resolve(e, d);
        return;
    }
    for (uint32_t i = 1; i <= copies; i++) {
        /* Copies are spread evenly over the delay and do not block other messages; without a delay they follow the
         * original in its queue. */
        uint64_t due_ns = add_delay(e->now_ns, v->delay_ns / copies * i);
        if (!schedule_bytes(e, conn, m, m->frame, due_ns, v->delay_ns > 0, flags, pending))
            tc_engine_count_delivery(e, pending, false);
    }
}

/* ---- replace ---- */

/* Concatenates the frames in the step's arena, each made to fit m's connection; {NULL, 0} if there is no room. */
static struct tc_slice join_frames(struct tc_engine *e, const struct tc_message *m, const struct tc_verdict *v)
{
    size_t len = 0;
    for (uint32_t i = 0; i < v->frame_count; i++)
        len += v->frames[i].len;
    uint8_t *bytes = tc_arena_alloc(&e->arena, len);
    if (!bytes)
        return (struct tc_slice){NULL, 0};
    size_t at = 0;
    for (uint32_t i = 0; i < v->frame_count; i++) {
        if (v->frames[i].len > 0)
            memcpy(bytes + at, v->frames[i].data, v->frames[i].len);
        if (e->protocol->fit)
            e->protocol->fit(e->protocol, m->frame, bytes + at, v->frames[i].len);
        at += v->frames[i].len;
    }
    return (struct tc_slice){bytes, len};
}

/* Observes a replacement: each frame is decoded separately, as the receiver does. */
static void observe_replacement(struct tc_engine *e, uint32_t conn, const struct tc_message *original,
                                struct tc_slice frame)
{
    if (!e->config.observe)
        return;
    const bool is_forged = !tc_slices_equal(frame, original->frame);
    struct tc_message *m = tc_engine_decode(e, tc_engine_lane(e, conn), conn, frame, is_forged);
    if (!m)
        return;
    m->touched |= is_forged;
    m->occurrence = original->occurrence;
    tc_engine_observe_message(e, m, false, true);
}

/* The number of frames that go on m's connection. Each of the others gets its own. */
static uint32_t count_shared(struct tc_engine *e, uint32_t conn, const struct tc_message *m, const struct tc_verdict *v)
{
    return v->frame_count > 1 && needs_own_connection(e, conn, m, v->frames[1]) ? 1 : v->frame_count;
}

static uint32_t count_changed(const struct tc_message *m, const struct tc_verdict *v)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < v->frame_count; i++)
        count += !tc_slices_equal(v->frames[i], m->frame);
    return count;
}

/* If the link refuses every changed frame, the fault has no effect, and the original passes. */
static void replace_now(struct tc_engine *e, uint32_t conn, struct tc_message *m, const struct tc_verdict *v,
                        struct tc_decision *d)
{
    const uint32_t shared = count_shared(e, conn, m, v);
    const struct tc_slice bytes = {d->bytes.data, shared < v->frame_count ? v->frames[0].len : d->bytes.len};
    const size_t carried = tc_engine_measure_carried(e, conn, bytes);
    const uint64_t before = tc_engine_count_refused(e, m->to);
    tc_engine_write(e, TC_CONN_PEER(conn), bytes);
    const uint64_t refused = tc_engine_count_refused(e, m->to) - before;
    d->effective = refused == 0 || refused < count_changed(m, v);
    if (d->effective) {
        tc_engine_transport_drop(e, conn, m->frame);
    } else if (count_changed(m, v) == v->frame_count) {
        tc_engine_write(e, TC_CONN_PEER(conn), m->frame);
        tc_engine_observe_message(e, m, false, true);
    }
    size_t at = 0;
    /* The first part that is not carried is observed with the note of its refusal. Those after it were never tried. */
    for (uint32_t i = 0; i < shared && at <= carried; i++) {
        observe_replacement(e, conn, m, (struct tc_slice){d->bytes.data + at, v->frames[i].len});
        at += v->frames[i].len;
    }
    for (uint32_t i = shared; i < v->frame_count; i++)
        if (v->frames[i].len > 0 && !tc_engine_own_send(e, m->from, m->to, v->frames[i]))
            tc_engine_note_unsent(e, m->from, m->to);
    tc_engine_resolve(e, d);
}

/* The connection can carry nothing of the replacement, so the fault has no effect, and the original passes. As with
 * every refusal, the attempt is observed together with the transport's note. */
static void refuse_replacement(struct tc_engine *e, uint32_t conn, struct tc_message *m, struct tc_decision *d)
{
    tc_engine_forward_message(e, conn, m);
    tc_engine_write(e, TC_CONN_PEER(conn), d->bytes);
    observe_replacement(e, conn, m, d->bytes);
    tc_engine_resolve(e, d);
}

/* Where only one message has room, each receiver gets one of several replacements: not all the same one. */
static void choose_replacement(const struct tc_message *m, const struct tc_verdict *v, struct tc_verdict *one)
{
    *one = *v;
    one->frames[0] = v->frames[m->to % v->frame_count];
    one->frame_count = 1;
}

static void replace_message(struct tc_engine *e, uint32_t conn, struct tc_message *m, const struct tc_verdict *v,
                            struct tc_decision *d)
{
    d->count = v->frame_count;
    d->asked_ns = v->delay_ns;
    d->bytes = join_frames(e, m, v);
    if (!d->bytes.data) {
        tc_engine_overflow(e, m->from, m->to, "a replacement is too large: the message passed as it was");
        tc_engine_resolve(e, d);
        tc_engine_forward_message(e, conn, m);
        return;
    }
    if (d->bytes.len == 0) {
        drop_message(e, conn, m, d);
        return;
    }
    if (tc_engine_measure_carried(e, conn, d->bytes) == 0) {
        refuse_replacement(e, conn, m, d);
        return;
    }
    if (v->delay_ns == 0 && tc_slices_equal(d->bytes, m->frame)) {
        tc_engine_resolve(e, d);
        tc_engine_forward_message(e, conn, m);
        return;
    }
    tc_engine_observe_message(e, m, true, false);
    if (v->delay_ns == 0 && !tc_engine_must_wait(e, conn, m->frame)) {
        replace_now(e, conn, m, v, d);
        return;
    }
    uint32_t pending = tc_engine_add_pending(e, d, TC_WAIT_DELIVERY, v->frame_count);
    if (!pending) {
        replace_now(e, conn, m, v, d);
        return;
    }
    const uint32_t shared = count_shared(e, conn, m, v);
    size_t at = 0;
    for (uint32_t i = 0; i < v->frame_count; i++) {
        const struct tc_slice frame = {d->bytes.data + at, v->frames[i].len};
        const uint64_t flags = i >= shared ? TC_ITEM_OWN : tc_slices_equal(frame, m->frame) ? 0 : TC_ITEM_TOUCHED;
        if (!schedule_bytes(e, conn, m, frame, add_delay(e->now_ns, v->delay_ns), false, flags, pending))
            tc_engine_count_delivery(e, pending, false);
        at += frame.len;
    }
}

/* True if the verdict differs from a plain forward. Only then is a link or node faulty. */
static bool has_effect(const struct tc_message *m, const struct tc_verdict *v)
{
    switch (v->verb) {
    case TC_DELAY:
        return v->delay_ns > 0;
    case TC_REORDER:
        return v->reorder_window_ns > 0 || v->delay_ns > 0;
    case TC_DUPLICATE:
        return v->duplicates > 0;
    case TC_REPLACE:
        return v->frame_count != 1 || v->delay_ns > 0 || !tc_slices_equal(v->frames[0], m->frame);
    default:
        return true;
    }
}

static bool is_original_delivered(const struct tc_message *m, const struct tc_verdict *v)
{
    for (uint32_t i = 0; v->verb == TC_REPLACE && v->delay_ns == 0 && i < v->frame_count; i++)
        if (tc_slices_equal(v->frames[i], m->frame))
            return true;
    return false;
}

/* A message that is replaced by nothing, or only after a delay, counts as dropped. A relayed copy on hold is only late.
 */
static enum tc_verb classify_fault(const struct tc_verdict *v)
{
    if (v->verb == TC_HOLD && v->hold_name && tc_engine_is_only_late(v->hold_name))
        return TC_DELAY;
    return v->verb == TC_REPLACE && (v->frame_count == 0 || v->delay_ns > 0) ? TC_DROP : v->verb;
}

static bool replaces_unsigned(const struct tc_engine *e, const struct tc_message *m, const struct tc_verdict *v)
{
    return v->verb == TC_REPLACE && e->protocol->trusts_links && m->statement_count > 0 &&
           !tc_protocol_is_unknown(e->protocol, m->statements) && !e->protocol->rows[m->statements[0].type].is_signed;
}

/* Where a protocol does not sign a message, its channel vouches for it. What a correct node sent can then not be
 * changed on the way, and oracles could not attribute the change. */
static bool is_vouched_for(const struct tc_engine *e, const struct tc_message *m, const struct tc_verdict *v)
{
    const bool is_authenticated =
        v->verb == TC_REPLACE && e->protocol->authenticates_links && m->from < TC_CLIENT_FIRST;
    return (is_authenticated || replaces_unsigned(e, m, v)) && !tc_nodeset_has(&e->traitors, m->from);
}

void tc_engine_verdict(struct tc_engine *e, uint32_t conn, struct tc_message *m, const struct tc_verdict *v)
{
    struct tc_verdict one;
    if (v->verb == TC_REPLACE && v->frame_count > 1 && has_no_room(e, conn, m)) {
        choose_replacement(m, v, &one);
        v = &one;
    }
    struct tc_decision d = tc_engine_decide(e, v->verb, m); /* a tape expects one for each verdict, even if refused */
    d.why = v->why ? v->why : "";
    if (is_vouched_for(e, m, v) && has_effect(m, v)) {
        if (!e->vouched_noted)
            tc_engine_note(e, TC_NOTE_NO_EFFECT, m->from, m->to)->text =
                e->protocol->authenticates_links
                    ? "the links are authenticated: only the messages of traitors are changed, others pass as they are"
                    : "this protocol does not sign such messages: only those of traitors are changed, others pass as "
                      "they are";
        e->vouched_noted = true;
        tc_engine_resolve(e, &d);
        tc_engine_forward_message(e, conn, m);
        return;
    }
    const struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane || lane->closed) { /* the same call of the script closed the connection, so the verdict has no effect */
        tc_engine_observe_message(e, m, true, false);
        tc_engine_resolve(e, &d);
        return;
    }
    /* The receiver takes the new message for the traitor's own, as if turncoat had signed it. */
    if (replaces_unsigned(e, m, v) && v->frame_count > 0 && has_effect(m, v)) {
        e->faults_dirty |= !tc_nodeset_has(&e->byzantine, m->from);
        tc_nodeset_add(&e->byzantine, m->from);
    }
    if (has_effect(m, v))
        tc_engine_record_fault(e, m, classify_fault(v), is_original_delivered(m, v));
    tc_engine_faults_update(e); /* the faulty set must be updated before the effects of the fault are observed */
    switch (v->verb) {
    case TC_DROP:
        drop_message(e, conn, m, &d);
        break;
    case TC_DELAY:
    case TC_REORDER:
        delay_message(e, conn, m, v, &d);
        break;
    case TC_DUPLICATE:
        duplicate_message(e, conn, m, v, &d);
        break;
    case TC_REPLACE:
        replace_message(e, conn, m, v, &d);
        break;
    case TC_HOLD:
        d.count = 1;
        if (tc_engine_hold(e, conn, m, v, &d)) {
            tc_engine_observe_message(e, m, true, false);
            break;
        }
        tc_engine_resolve(e, &d);
        tc_engine_forward_message(e, conn, m);
        break;
    default:
        tc_engine_resolve(e, &d);
        tc_engine_forward_message(e, conn, m);
        break;
    }
}
