/* Decodes frames and asks the script for a verdict. Everything here is on the hot path. */
#include "forgeries.h"
#include "internal.h"
#include "progress.h"
#include "proxy/base/notes.h"
#include "proxy/base/random.h"
#include "side.h"
#include "stream.h"

#include <stdlib.h>
#include <string.h>

/* Decodes the frame into m. If that fails, m holds only the frame and has the type "other". */
static inline void decode_or_default(struct tc_engine *e, const struct tc_lane *lane, struct tc_arena *arena,
                                     struct tc_slice frame, bool is_forged, struct tc_message *m)
{
    memset(m, 0, sizeof *m);
    m->from = lane->from; /* the sending node: distinguishes a signer's own message from a relayed one */
    m->touched = is_forged;
    const int rc = e->protocol->decode(e->protocol, frame, arena, m);
    m->touched = false; /* a delivered proposal is remembered, also a forged one */
    if (rc == 0 && e->protocol->attribute)
        e->protocol->attribute(e->protocol, &e->config.env, m);
    if (rc) {
        const void *parts = m->parts; /* they may tell why */
        memset(m, 0, sizeof *m);
        m->parts = parts;
        m->sender = TC_NODE_NONE;
        m->type = "other";
        if (rc == TC_ELIMIT)
            tc_engine_overflow(e, lane->from, lane->to, "a message is too large to decode")->note.kind =
                TC_NOTE_UNDECODED;
    }
    m->frame = frame;
    m->from = lane->from;
    tc_message_set_key(m);
}

static bool is_cached(const struct tc_kept *kept, const struct tc_lane *lane, struct tc_slice frame)
{
    const struct tc_message *m = &kept->message;
    return kept->filled && m->from == lane->from && m->frame.len == frame.len &&
           memcmp(m->frame.data, frame.data, frame.len) == 0;
}

/* The cache entry that holds the message, or that may be replaced. Entries of the current step are still referenced and
 * must not be replaced; a step decodes more long messages than there are entries only if they arrive in one piece. */
static struct tc_kept *choose_cache_entry(struct tc_engine *e, const struct tc_lane *lane, struct tc_slice frame)
{
    if (frame.len <= TC_KEPT_SHORT_MAX || frame.len > TC_KEPT_LONG_MAX)
        return &e->kept[0];
    for (size_t i = 1; i <= TC_KEPT_LONG; i++)
        if (is_cached(&e->kept[i], lane, frame))
            return &e->kept[i];
    return &e->kept[1 + e->kept_next++ % TC_KEPT_LONG];
}

/* The copies of a broadcast arrive one after another, each in a step of its own: the first is decoded and cached with a
 * copy of its bytes, and the others reuse it. */
static bool decode_cached(struct tc_engine *e, const struct tc_lane *lane, struct tc_slice frame, struct tc_message *m)
{
    struct tc_kept *kept = choose_cache_entry(e, lane, frame);
    const bool same = is_cached(kept, lane, frame);
    if (!same && kept->step == e->step)
        return false;
    if (!same) {
        tc_arena_reset(&kept->arena);
        const struct tc_slice copy = tc_arena_copy(&kept->arena, frame);
        kept->filled = copy.data != NULL;
        if (!kept->filled)
            return false;
        decode_or_default(e, lane, &kept->arena, copy, false, &kept->message);
        kept->message.frame_hash = tc_message_fold(&kept->message);
    }
    kept->step = e->step;
    *m = kept->message;
    m->frame = frame;
    return true;
}

struct tc_message *tc_engine_decode(struct tc_engine *e, const struct tc_lane *lane, uint32_t conn,
                                    struct tc_slice frame, bool is_forged)
{
    struct tc_message *m = tc_arena_alloc(&e->arena, sizeof *m);
    if (!m) {
        tc_engine_overflow(e, lane->from, lane->to, "one event needs too much decoding");
        return NULL;
    }
    is_forged = (is_forged || (e->forgeries && tc_engine_has_forged(e, frame))) && e->protocol->remembers_messages;
    if (is_forged || !e->config.broadcasts || !decode_cached(e, lane, frame, m))
        decode_or_default(e, lane, &e->arena, frame, is_forged, m);
    m->to = lane->to;
    m->conn = conn & ~1u;
    m->touched = e->forgeries && tc_engine_is_relayed_forgery(e, m);
    return m;
}

static enum tc_kind get_kind(const struct tc_message *m)
{
    return m->statement_count > 0 ? m->statements[0].kind : TC_KIND_OTHER;
}

static void request_verification(struct tc_engine *e, const struct tc_message *m, const struct tc_observation *o)
{
    if (m->statement_count == 0 || m->statements[0].signature.len == 0)
        return;
    struct tc_action *verify = tc_engine_add_later_action(e, TC_ACT_VERIFY);
    verify->token = ++e->next_token << 16 | m->statements[0].signer;
    verify->bytes = m->frame;
    verify->observation = o;
}

void tc_engine_observe_message(struct tc_engine *e, const struct tc_message *m, bool sent, bool delivered)
{
    if (delivered && e->handler)
        tc_engine_progress_deliver(e, m);
    if (!e->config.observe || m->from == TC_NODE_NONE || m->to == TC_NODE_NONE)
        return;
    const struct tc_observation *o = tc_engine_observe_frame(e, m, sent, delivered);
    if (sent && e->side_faults)
        tc_engine_side_message(e, m);
    if (sent && e->config.verify_all && !m->touched)
        request_verification(e, m, o);
    if (delivered && m->touched) {
        tc_engine_note_dead_receiver(e, m);
        tc_engine_remember_forgery(e, m);
    }
}

/* Index of the message's set in the largest table. Consecutive sequence numbers of one link get consecutive sets, so
 * that the next one can be prefetched: the table exceeds the nearest cache. */
static uint32_t hash_occurrence(const struct tc_message *m, uint64_t tag)
{
    uint64_t at = tag >> 32;
    if (m->statement_count > 0 && m->statements[0].has_sequence) {
        const struct tc_statement *s = m->statements;
        uint64_t stream = (uint64_t)m->from << 48 | (uint64_t)m->to << 32 | (uint64_t)s->type << 16 | s->signer;
        at = (stream * UINT64_C(0x9e3779b97f4a7c15) >> 32) + s->sequence;
    }
    return at % TC_OCCURRENCE_SETS;
}

/* The entry with this tag in the set of `place`, else a free one, else the least recently used one. A set is zeroed on
 * first use, because most of the table is never used. */
static inline struct tc_occurrence *find_occurrence(struct tc_engine *e, uint32_t place, uint64_t tag, uint32_t stamp)
{
    const uint32_t index = place & (e->occurrence_sets - 1);
    struct tc_occurrence *set = &e->occurrences[(size_t)index * TC_OCCURRENCE_WAYS];
    uint64_t *word = &e->occurrence_begun[index / 64];
    __builtin_prefetch(set + TC_OCCURRENCE_WAYS);
    if (!(*word >> index % 64 & 1)) {
        *word |= UINT64_C(1) << index % 64;
        for (size_t i = 0; i < TC_OCCURRENCE_WAYS; i++)
            set[i].tag = 0;
        return set;
    }
    for (size_t i = 0; i < TC_OCCURRENCE_WAYS; i++)
        if (set[i].tag == tag || set[i].tag == 0)
            return &set[i];
    struct tc_occurrence *oldest = set;
    for (size_t i = 1; i < TC_OCCURRENCE_WAYS; i++)
        if (stamp - set[i].stamp > stamp - oldest->stamp)
            oldest = &set[i];
    return oldest;
}

/* Maximum size of the table, for a few hundred decisions. It grows with the cluster, so that a small cluster's table
 * stays in the processor's cache. */
static uint32_t choose_occurrence_sets_max(const struct tc_engine *e)
{
    const uint32_t n = e->config.env.cluster ? e->config.env.cluster->n : TC_REPLICAS_MAX;
    uint32_t sets = TC_OCCURRENCE_FIRST;
    while (sets < TC_OCCURRENCE_SETS && sets < n * TC_OCCURRENCE_SETS_EACH)
        sets *= 2;
    return sets;
}

/* Copies the entries of a set of the smaller table. A set is filled from its first entry. */
static void move_occurrences(struct tc_engine *e, const struct tc_occurrence *set)
{
    for (size_t i = 0; i < TC_OCCURRENCE_WAYS && set[i].tag != 0; i++)
        *find_occurrence(e, set[i].place, set[i].tag, e->occurrence_stamp) = set[i];
}

/* Creates the table, or doubles it and copies the old entries. False: it has its maximum size, or no memory is left
 * (fatal only for the first table). */
static bool grow_occurrences(struct tc_engine *e)
{
    const uint32_t old_sets = e->occurrence_sets;
    const uint32_t sets = old_sets == 0 ? TC_OCCURRENCE_FIRST : old_sets * 2;
    if (old_sets == 0)
        e->occurrence_sets_max = choose_occurrence_sets_max(e);
    else if (old_sets >= e->occurrence_sets_max)
        return false;
    struct tc_occurrence *old = e->occurrences;
    struct tc_occurrence *grown = aligned_alloc(64, (size_t)sets * TC_OCCURRENCE_WAYS * sizeof *grown);
    uint64_t begun[TC_OCCURRENCE_SETS / 64];
    if (!grown)
        return false;
    memcpy(begun, e->occurrence_begun, sizeof begun);
    memset(e->occurrence_begun, 0, sizeof begun);
    e->occurrences = grown;
    e->occurrence_sets = sets;
    for (uint32_t word = 0; word < old_sets / 64; word++)
        for (uint64_t sets_left = begun[word]; sets_left != 0; sets_left &= sets_left - 1)
            move_occurrences(e, &old[(word * 64u + (uint32_t)__builtin_ctzll(sets_left)) * TC_OCCURRENCE_WAYS]);
    free(old);
    return true;
}

/* The index, from 0, of this message among those with its key on its link. Replacing old entries is harmless: a
 * retransmission follows soon after the original, and a much later one only repeats the original's random choices. */
uint32_t tc_engine_occurrence(struct tc_engine *e, const struct tc_message *m, uint64_t salt)
{
    if (!e->occurrences && !grow_occurrences(e)) {
        e->out_of_memory = true;
        return 0;
    }
    /* The key is a hash already; an odd multiple of the link number separates the links. */
    uint64_t link = (salt << 16 | (uint64_t)m->from) << 16 | m->to;
    uint64_t tag = (m->key ^ (link + 1) * UINT64_C(0xd6e8feb86659fd93)) | 1;
    const uint32_t place = hash_occurrence(m, tag), stamp = ++e->occurrence_stamp;
    struct tc_occurrence *entry = find_occurrence(e, place, tag, stamp);
    if (entry->tag == tag) {
        entry->stamp = stamp;
        entry->count += entry->count < TC_OCCURRENCE_COUNT_MAX;
        return entry->count;
    }
    while (entry->tag != 0 && e->occurrence_sets < e->occurrence_sets_max && grow_occurrences(e))
        entry = find_occurrence(e, place, tag, stamp);
    *entry = (struct tc_occurrence){.tag = tag, .place = place, .stamp = stamp};
    return 0;
}

/* An unsigned statement is its link's owner's, and that was not known when the first frame was decoded. */
static void attribute_first_frame(struct tc_message *m)
{
    if (m->statement_count == 0 || m->statements[0].signer != TC_NODE_NONE ||
        (m->sender != m->from && m->sender != TC_NODE_NONE))
        return;
    m->sender = m->statements[0].signer = m->from;
    m->statements[0].origin = TC_ORIGIN_DIRECT;
}

/* No client proposes or votes. Until a later message of the capture names the replica, its messages count as missing.
 */
static void note_unnamed_replica(struct tc_engine *e, struct tc_lane *lane, const struct tc_message *m)
{
    const bool is_of_replica = get_kind(m) == TC_KIND_PROPOSE || get_kind(m) == TC_KIND_VOTE;
    if (!is_of_replica || tc_engine_guess_dialler(lane, m) != TC_NODE_NONE)
        return;
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_SPLICED, TC_NODE_NONE, lane->to);
    o->is_gap = lane->gap_unreported = true;
    o->gap_since_ns = lane->seen_ns;
    o->text = "neither the message nor its address names the replica that has sent it";
}

/* The first frame of a lane may identify the connecting node. It is forwarded unchanged, whatever the script's verdict
 * would be. True: the frame was a hello, or the pair was closed, and needs no further handling. */
static bool handle_first_frame(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_message *m)
{
    uint16_t node = TC_NODE_NONE;
    lane->first_seen = true;
    bool hello =
        e->protocol->hello && m->decoded && e->protocol->hello(e->protocol, m, &node) == 0 && node < TC_NODES_MAX;
    if ((conn & 1) == 0 && lane->from == TC_NODE_NONE) {
        if (!hello && lane->shows && !lane->gap_unreported && e->protocol->has_unnamed_clients)
            note_unnamed_replica(e, lane, m);
        if (!hello && lane->gap_unreported) {
            node = tc_engine_guess_dialler(lane, m);
            lane->first_seen = node != TC_NODE_NONE;
        }
        /* The laboratory names replicas, and a message may; what else dials is a client. */
        if (!hello && node == TC_NODE_NONE && !lane->gap_unreported && e->protocol->has_unnamed_clients) {
            node = tc_engine_guess_dialler(lane, m);
            node = node == TC_NODE_NONE ? TC_CLIENT_FIRST : node;
        }
        if (hello || node != TC_NODE_NONE) {
            if (!tc_engine_name_pair(e, conn, node))
                return true;
            m->from = node;
            if (e->protocol->trusts_links)
                attribute_first_frame(m);
            tc_engine_report_gap(e, lane);
        } else if (!lane->gap_unreported) {
            struct tc_pair *pair = tc_engine_pair(e, conn);
            pair->lanes[0].raw = true;
            pair->lanes[1].raw = true;
            e->stats.spliced++;
            tc_engine_observe(e, TC_OBS_SPLICED, TC_NODE_NONE, lane->to)->text =
                "the first frame does not name the dialler: passed raw";
        }
    }
    if (hello)
        tc_engine_forward_message(e, conn, m);
    return hello;
}

/* Forwards a message that is bound to its TLS session as its sender would have sent it on the other one. True: it was
 * one. */
static bool forward_rebound(struct tc_engine *e, uint32_t conn, struct tc_message *m)
{
    struct tc_exporter exporter = e->config.exporter;
    exporter.came = conn;
    exporter.goes = TC_CONN_PEER(conn);
    if (!exporter.read || !e->protocol->rebind(e->protocol, &e->config.env, m, &exporter, &e->arena, &m->frame))
        return false;
    tc_engine_forward_message(e, conn, m);
    return true;
}

static bool is_handshake(const struct tc_engine *e, const struct tc_message *m)
{
    return m->statement_count > 0 && m->statements[0].type < e->protocol->row_count &&
           e->protocol->rows[m->statements[0].type].is_handshake;
}

static bool has_message_handler(const struct tc_engine *e, enum tc_call_kind call, const struct tc_message *m)
{
    return tc_engine_wants(e, call) && (e->handler->kinds >> get_kind(m) & 1u);
}

void tc_engine_message(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice frame)
{
    lane->messages++;
    e->stats.messages += lane->shows != TC_SHOWS_DELIVERED; /* a capture shows a message twice: count it once */
    struct tc_message *m = tc_engine_decode(e, lane, conn, frame, false);
    if (!m) {
        tc_engine_forward_bytes(e, conn, frame, TC_ITEM_RAW, 0);
        return;
    }
    e->stats.undecodable += !m->decoded && lane->shows != TC_SHOWS_DELIVERED;
    if (lane->messages <= 3 && conn % 2 == 0)
        tc_engine_own_note_early(e, lane, get_kind(m));
    if (!lane->first_seen && handle_first_frame(e, conn, lane, m))
        return;
    if (e->protocol->rebind && forward_rebound(e, conn, m))
        return;
    if (e->protocol->gather)
        m = tc_engine_gather(e, conn, m);
    if (!m)
        return; /* buffered: the last of its frames delivers the whole message */
    if (m->statement_count > 0)
        tc_engine_progress_send(e, m);
    const bool is_known = lane->from != TC_NODE_NONE && lane->to != TC_NODE_NONE;
    if (is_known && !lane->shows && (e->handler || e->config.observe)) /* oracles count retransmissions separately */
        m->occurrence = tc_engine_occurrence(e, m, 0);
    if (!lane->has_consensus)
        tc_engine_setup_note_message(e, conn, m);
    if (!is_known || !e->handler || is_handshake(e, m)) {
        tc_engine_forward_message(e, conn, m);
        return;
    }
    if (e->lossy_any && m->from >= TC_CLIENT_FIRST && m->from < TC_NODES_MAX)
        tc_engine_heal_client(e, m);
    static const struct tc_verdict forward = {
        .verb = TC_FORWARD}; /* a kilobyte, too large to initialise for each message */
    const struct tc_verdict *verdict = &forward;
    if (has_message_handler(e, TC_CALL_MESSAGE, m) && tc_engine_call(e, TC_CALL_MESSAGE, m, NULL, 0))
        verdict = &e->plan->verdict;
    if (verdict->verb == TC_FORWARD && tc_nodeset_has(&e->traitors, m->to) && e->handler &&
        has_message_handler(e, TC_CALL_HEAR, m) && tc_engine_call(e, TC_CALL_HEAR, m, NULL, 0))
        verdict = &e->plan->verdict;
    if (!tc_action_has(verdict->verb, TC_IS_VERDICT))
        tc_engine_forward_message(e, conn, m);
    else
        tc_engine_verdict(e, conn, m, verdict);
}

bool tc_engine_queue_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes, uint64_t flags, uint32_t pending)
{
    int rc = tc_schedule_put_stream(e->schedule, conn + 1, tc_engine_stream(e, conn, bytes), e->now_ns, e->now_ns,
                                    false, bytes, pending, flags);
    if (rc == 0)
        return true;
    e->out_of_memory |= rc == TC_EMEMORY;
    const struct tc_lane *lane = tc_engine_lane(e, conn);
    tc_engine_overflow(e, lane->from, lane->to, "the schedule is full: bytes behind a delay were dropped");
    tc_engine_transport_drop(e, conn, bytes);
    return false;
}

bool tc_engine_forward_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes, uint64_t flags,
                             uint32_t pending)
{
    if (tc_engine_must_wait(e, conn, bytes))
        return tc_engine_queue_bytes(e, conn, bytes, flags, pending);
    tc_engine_write(e, TC_CONN_PEER(conn), bytes);
    return true;
}

void tc_engine_forward_message(struct tc_engine *e, uint32_t conn, struct tc_message *m)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    struct tc_lane *lane = pair ? &pair->lanes[conn & 1] : NULL;
    if (lane && lane->shows) {
        tc_engine_observe_captured(e, lane, m);
        return;
    }
    if (!lane || lane->closed) { /* the script closed the connection while handling this message */
        tc_engine_observe_message(e, m, true, false);
        return;
    }
    const bool waits = tc_engine_must_wait(e, conn, m->frame);
    tc_engine_observe_message(e, m, true, !waits);
    if (waits)
        tc_engine_queue_bytes(e, conn, m->frame, (uint64_t)m->occurrence << 32, 0);
    else if (m->frame.len > 0)
        tc_engine_write_pair(e, pair, TC_CONN_PEER(conn), m->frame);
}
