/* Connections of a capture, which the engine only observes. Comparing the delivered messages with those sent on the
 * same link shows what a proxy changed. */
#include "internal.h"

#include <stdlib.h>

#include "proxy/base/random.h"

#define DELIVERED_SALT 1u /* counts delivered messages separately from sent ones */

void tc_engine_set_capture_point(struct tc_pair *pair, enum tc_capture_point point)
{
    static const uint8_t shows[][2] = {
        [TC_CAPTURE_NONE] = {0, 0},
        [TC_CAPTURE_DIRECT] = {TC_SHOWS_SENT | TC_SHOWS_DELIVERED, TC_SHOWS_SENT | TC_SHOWS_DELIVERED},
        [TC_CAPTURE_NEAR] = {TC_SHOWS_SENT, TC_SHOWS_DELIVERED},
        [TC_CAPTURE_FAR] = {TC_SHOWS_DELIVERED, TC_SHOWS_SENT}};
    pair->lanes[0].shows = shows[point][0];
    pair->lanes[1].shows = shows[point][1];
}

/* Without the head of a call: the number in it is another one on each side of a proxy. */
static uint64_t hash_sent(const struct tc_engine *e, const struct tc_message *m)
{
    const size_t head = e->protocol->head ? e->protocol->head(e->protocol, m->frame) : 0;
    const struct tc_slice rest = {m->frame.data + head, m->frame.len - head};
    return tc_random_mix_bytes((uint64_t)m->from << 16 | m->to, rest) | 1;
}

/* Returns the entry with this tag, or NULL, and its set. */
static struct tc_sent *find_sent_entry(const struct tc_engine *e, uint64_t tag, struct tc_sent **set)
{
    *set = &e->sent[(tag >> 32) % TC_SENT_SETS * TC_SENT_WAYS];
    for (size_t i = 0; i < TC_SENT_WAYS; i++)
        if ((*set)[i].tag == tag)
            return &(*set)[i];
    return NULL;
}

static void record_sent(struct tc_engine *e, const struct tc_message *m)
{
    if (!e->sent)
        e->sent = calloc((size_t)TC_SENT_SETS * TC_SENT_WAYS, sizeof *e->sent);
    if (!e->sent) {
        e->out_of_memory = true;
        return;
    }
    uint64_t tag = hash_sent(e, m);
    struct tc_sent *set, *entry = find_sent_entry(e, tag, &set);
    for (size_t i = 0; !entry && i < TC_SENT_WAYS; i++)
        entry = set[i].tag == 0 ? &set[i] : NULL;
    if (!entry) { /* replace the oldest entry */
        entry = set;
        for (size_t i = 1; i < TC_SENT_WAYS; i++)
            entry = set[i].stamp < entry->stamp ? &set[i] : entry;
    }
    *entry = (struct tc_sent){tag, ++e->sent_stamp};
}

static bool was_sent(const struct tc_engine *e, const struct tc_message *m)
{
    struct tc_sent *set;
    return e->sent && find_sent_entry(e, hash_sent(e, m), &set);
}

void tc_engine_observe_captured(struct tc_engine *e, struct tc_lane *lane, struct tc_message *m)
{
    bool sent = lane->shows & TC_SHOWS_SENT, delivered = lane->shows & TC_SHOWS_DELIVERED;
    if (m->to == TC_NODE_NONE && m->statement_count > 0 && m->statements[0].kind == TC_KIND_REPLY)
        (lane - 1)->replied = true; /* only the far→near lane can lack its `to`, and only clients receive replies */
    lane->seen_ns = e->now_ns;
    if (m->from == TC_NODE_NONE || m->to == TC_NODE_NONE)
        return;
    if (sent)
        e->stats.bytes += m->frame.len;
    if (sent && !delivered)
        record_sent(e, m);
    else if (!sent)
        m->touched |= !was_sent(e, m);
    m->occurrence = tc_engine_occurrence(e, m, sent ? 0 : DELIVERED_SALT);
    tc_engine_observe_message(e, m, sent, delivered);
}

static void observe_gap(struct tc_engine *e, const struct tc_lane *lane, const char *why)
{
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_SPLICED, lane->from, lane->to);
    o->is_gap = true;
    o->gap_since_ns = lane->seen_ns;
    o->text = why;
}

void tc_engine_gap(struct tc_engine *e, uint32_t conn, const char *why)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane)
        return;
    tc_engine_retire(e, lane->in);
    lane->in = NULL;
    lane->in_len = lane->in_size = 0;
    lane->lost = true;
    if (lane->from == TC_NODE_NONE || lane->to == TC_NODE_NONE)
        lane->gap_unreported = true;
    else
        observe_gap(e, lane, why);
}

void tc_engine_report_gap(struct tc_engine *e, struct tc_lane *lane)
{
    if (!lane->gap_unreported)
        return;
    lane->gap_unreported = false;
    observe_gap(e, lane, "its first messages were not captured, or name no sender");
}

bool tc_engine_resynchronise(struct tc_engine *e, struct tc_lane *lane, struct tc_slice bytes)
{
    int64_t len = e->protocol->frame(e->protocol, bytes);
    if (len <= 0 || (uint64_t)len > bytes.len || (size_t)len > tc_protocol_frame_max(e->protocol))
        return false;
    struct tc_message m = {.from = lane->from, .to = lane->to};
    if (e->protocol->decode(e->protocol, (struct tc_slice){bytes.data, (size_t)len}, &e->arena, &m) != 0)
        return false;
    lane->lost = false;
    return true;
}

uint16_t tc_engine_guess_dialler(const struct tc_lane *lane, const struct tc_message *m)
{
    const bool has_statement = m->decoded && m->statement_count > 0;
    const bool has_sender = has_statement && m->sender < TC_NODES_MAX && m->sender != lane->to;
    /* A replica may relay a client's request, and a client may run on a replica's machine. */
    if (has_statement && m->statements[0].kind == TC_KIND_REQUEST)
        return has_sender && lane->replied ? m->sender : TC_NODE_NONE;
    if (has_sender)
        return m->sender;
    return m->decoded && !lane->replied ? lane->host : TC_NODE_NONE;
}
