/* Published messages. The engine gets their data. The envelope is a `struct stamp`, then the message without that data.
 *
 * The origin signs a message, and a node ignores one whose id it has seen. So that a changed message or a copy reaches
 * the application, the traitor that sends it publishes it anew. Its sequence number follows from the original's id,
 * the content, and the number of earlier copies on the link, so it is the same on all links. */
#include "gossipsub.h"

#include "proxy/base/bytes.h"
#include "proxy/base/random.h"

#include <stdlib.h>

#define SIGNED_PREFIX TC_LIBP2P_TEXT("libp2p-pubsub:")
#define POLICY_SIGNED (1u << TC_PUBSUB_ORIGIN | 1u << TC_PUBSUB_SEQNO | 1u << TC_PUBSUB_SIGNATURE)
#define COPIES_SIZE   4096 /* entries; a message counts from 0 again if its entry was overwritten */
#define MARK_BITS     24   /* of a sequence number that turncoat has made, these are a hash of the others */

struct stamp {
    uint64_t digest; /* of the topic, the data and the envelope behind this field */
    uint64_t link;   /* the connection and side on which the message came */
    uint32_t serial; /* its number there */
    uint32_t gap;    /* bytes of the message before its data */
};

struct tc_gossipsub_copies {
    uint64_t key, count;
};

/* Reads the whole fields at the start of `rest`. False: other bytes follow them. */
static bool read_fields(struct tc_slice rest, struct tc_pubsub_message *message)
{
    struct tc_libp2p_field field;
    while (tc_libp2p_take_field(&rest, &field))
        if (field.number < TC_PUBSUB_FIELDS)
            message->fields[field.number] = field.value;
    return rest.len == 0;
}

static unsigned list_fields(const struct tc_pubsub_message *message)
{
    unsigned present = 0;
    for (unsigned field = TC_PUBSUB_ORIGIN; field < TC_PUBSUB_FIELDS; field++)
        present |= message->fields[field].data ? 1u << field : 0;
    return present;
}

static uint64_t identify_link(const struct tc_gossipsub *g, unsigned from)
{
    return g->base.config->number << 1 | from;
}

static uint64_t hash_content(const struct tc_piece *piece)
{
    return tc_random_fold_bytes(tc_random_fold_bytes(0, piece->name), piece->payload);
}

static uint64_t compute_digest(uint64_t content, struct tc_slice envelope)
{
    tc_slice_take(&envelope, offsetof(struct stamp, link));
    return tc_random_fold_bytes(content, envelope);
}

static bool is_origin(const struct tc_gossipsub *g, unsigned side, const struct tc_pubsub_message *message)
{
    uint8_t peer[TC_LIBP2P_PEER_MAX];
    return tc_slices_equal(message->fields[TC_PUBSUB_ORIGIN],
                           tc_libp2p_write_peer(tc_layer_identity(&g->base, side), peer));
}

static uint64_t mark_seqno(uint64_t seqno)
{
    const uint64_t high = seqno >> MARK_BITS;
    return high << MARK_BITS | tc_random_mix(1, high) >> (64 - MARK_BITS);
}

static bool is_republished(const struct tc_pubsub_message *message)
{
    struct tc_cursor c = tc_cursor_over(message->fields[TC_PUBSUB_SEQNO]);
    const uint64_t seqno = tc_cursor_u64(&c);
    return tc_cursor_done(&c) && seqno == mark_seqno(seqno);
}

int tc_gossipsub_receive_message(struct tc_gossipsub *g, unsigned from, uint32_t stream,
                                 const struct tc_libp2p_field *publish)
{
    struct tc_pubsub_message message = {0};
    struct tc_slice after = publish->value;
    const bool is_whole = read_fields(after, &message);
    const struct tc_slice data = message.fields[TC_PUBSUB_DATA], topic = message.fields[TC_PUBSUB_TOPIC];
    if (!is_whole || topic.len == 0 || topic.len > TC_PIECE_NAME_MAX ||
        sizeof(struct stamp) + after.len - data.len > TC_PIECE_ENVELOPE_MAX) {
        const struct tc_piece other = {.stream = stream, .name = TC_GOSSIPSUB_OTHER, .payload = publish->whole};
        return tc_gossipsub_hand_up(g, from, &other);
    }
    /* A traitor's process would penalise the node that relays to it what was published in its name. */
    if (tc_layer_is_traitor(&g->base, !from) && is_origin(g, !from, &message))
        return 0;
    g->has_policy = true;
    g->policy = list_fields(&message);

    const struct tc_slice before = tc_slice_take(&after, data.data ? (size_t)(data.data - after.data) : 0);
    tc_slice_take(&after, data.len);
    struct stamp stamp = {.link = identify_link(g, from), .serial = ++g->received[from], .gap = (uint32_t)before.len};
    struct tc_bytes *envelope = &g->scratch[0];
    envelope->len = 0;
    if (tc_bytes_append(envelope, (struct tc_slice){(const uint8_t *)&stamp, sizeof stamp}) ||
        tc_bytes_append(envelope, before) || tc_bytes_append(envelope, after))
        return TC_EMEMORY;
    const struct tc_piece piece = {.stream = stream,
                                   .flags = TC_PIECE_MESSAGE,
                                   .name = topic,
                                   .envelope = tc_bytes_slice(envelope),
                                   .payload = data};
    stamp.digest = compute_digest(hash_content(&piece), piece.envelope);
    memcpy(envelope->data, &stamp, sizeof stamp);
    return tc_gossipsub_hand_up(g, from, &piece);
}

/* Splits an envelope. If it has no stamp, that is zero. */
static struct stamp open_envelope(struct tc_slice envelope, struct tc_slice *before, struct tc_slice *after)
{
    struct stamp stamp = {0};
    const struct tc_slice first = tc_slice_take(&envelope, sizeof stamp);
    if (first.len == sizeof stamp)
        memcpy(&stamp, first.data, sizeof stamp);
    *before = tc_slice_take(&envelope, stamp.gap);
    *after = envelope;
    return stamp;
}

struct tc_pubsub_message tc_gossipsub_read_original(const struct tc_piece *piece)
{
    struct tc_pubsub_message message = {0};
    struct tc_slice before, after;
    open_envelope(piece->envelope, &before, &after);
    read_fields(before, &message);
    read_fields(after, &message);
    message.fields[TC_PUBSUB_DATA] = piece->payload;
    return message;
}

/* Sends the message with the fields of `policy`, and signs it as the node opposite `side`. */
static int write_message(struct tc_gossipsub *g, unsigned side, uint32_t stream, struct tc_pubsub_message message,
                         unsigned policy)
{
    const struct tc_identity *identity = tc_layer_identity(&g->base, !side);
    uint8_t head[TC_LIBP2P_HEAD_MAX], key[TC_LIBP2P_KEY_MAX], signature[TC_LIBP2P_SIGNATURE_MAX];
    TC_AUTO(tc_bytes) out = {0};
    bool has_room = tc_bytes_append(&out, SIGNED_PREFIX) == 0;
    message.fields[TC_PUBSUB_KEY] = tc_libp2p_write_key(identity, key);
    for (unsigned field = TC_PUBSUB_ORIGIN; has_room && field < TC_PUBSUB_FIELDS; field++) {
        if (!(policy & 1u << field))
            continue;
        if (field == TC_PUBSUB_SIGNATURE)
            message.fields[field] = tc_libp2p_sign(identity, tc_bytes_slice(&out), signature);
        has_room = tc_libp2p_append_field(&out, field, message.fields[field]);
    }
    struct tc_slice body = tc_bytes_slice(&out);
    tc_slice_take(&body, SIGNED_PREFIX.len);
    const struct tc_slice parts[] = {tc_libp2p_write_head(TC_RPC_PUBLISH, body.len, head), body};
    return has_room ? tc_yamux_send_record(g->base.lower, side, stream, parts, 2) : TC_EMEMORY;
}

/* The fields that the nodes expect: those of the original, else of the latest message, else the usual ones. */
static unsigned choose_policy(const struct tc_gossipsub *g, const struct tc_pubsub_message *original)
{
    if (original->fields[TC_PUBSUB_TOPIC].data)
        return list_fields(original);
    if (g->has_policy)
        return g->policy;
    return g->base.link->message_id == TC_MESSAGE_ID_ORIGIN ? POLICY_SIGNED : 0;
}

/* `version` tells this message from the others that are made from the same original. */
static int publish_anew(struct tc_gossipsub *g, unsigned side, const struct tc_piece *piece, uint64_t version,
                        bool keeps_id)
{
    struct tc_pubsub_message message = tc_gossipsub_read_original(piece);
    struct tc_slice *origin = &message.fields[TC_PUBSUB_ORIGIN], *seqno = &message.fields[TC_PUBSUB_SEQNO];
    const unsigned policy = choose_policy(g, &message) | 1u << TC_PUBSUB_DATA | 1u << TC_PUBSUB_TOPIC;
    const bool can_keep_id = seqno->data && (!(policy & 1u << TC_PUBSUB_SIGNATURE) || is_origin(g, !side, &message));
    uint8_t peer[TC_LIBP2P_PEER_MAX], number[8];
    if (!keeps_id || !can_keep_id) {
        struct tc_writer w = tc_writer_into(number, sizeof number);
        tc_writer_u64(&w, mark_seqno(tc_random_mix_bytes(tc_random_mix_bytes(version, *origin), *seqno)));
        *seqno = tc_writer_bytes(&w);
        *origin = tc_libp2p_write_peer(tc_layer_identity(&g->base, !side), peer);
    }
    message.fields[TC_PUBSUB_TOPIC] = piece->name;
    return write_message(g, side, piece->stream, message, policy);
}

/* Counts that the side `from` sends a message, and returns how often it did so before. TC_EMEMORY. */
static int64_t count_copy(struct tc_gossipsub *g, unsigned from, uint64_t digest)
{
    if (!g->copies[from])
        g->copies[from] = calloc(COPIES_SIZE, sizeof *g->copies[from]);
    if (!g->copies[from])
        return TC_EMEMORY;
    struct tc_gossipsub_copies *entry = &g->copies[from][digest % COPIES_SIZE];
    if (entry->key != digest)
        *entry = (struct tc_gossipsub_copies){.key = digest};
    return (int64_t)entry->count++;
}

int tc_gossipsub_send_message(struct tc_gossipsub *g, unsigned side, const struct tc_piece *piece)
{
    struct tc_slice before, after;
    const struct stamp stamp = open_envelope(piece->envelope, &before, &after);
    const uint64_t content = hash_content(piece), digest = compute_digest(content, piece->envelope);
    if (!tc_layer_proved(&g->base, !side))
        return TC_EREFUSED;
    if (tc_layer_is_traitor(&g->base, !side)) {
        /* Replays are counted apart, so that the original keeps its id also if it follows them. */
        const bool is_replayed =
            digest == stamp.digest && (piece->stream == 0 || stamp.link != identify_link(g, !side));
        const int64_t copies = count_copy(g, !side, digest + is_replayed);
        if (copies < 0)
            return TC_EMEMORY;
        const uint64_t version = tc_random_mix(content + is_replayed, (uint64_t)copies);
        const bool keeps_id = g->base.link->keeps_ids || (piece->flags & TC_PIECE_SAME_ID);
        const bool has_new_id = copies == 0 && g->base.link->message_id == TC_MESSAGE_ID_CONTENT;
        if (digest != stamp.digest)
            return publish_anew(g, side, piece, version, keeps_id || has_new_id);
        if (!keeps_id && (copies > 0 || is_replayed)) {
            /* Two traitors that renewed each other's copies would never stop. */
            const struct tc_pubsub_message original = tc_gossipsub_read_original(piece);
            if (!is_republished(&original))
                return publish_anew(g, side, piece, version, false);
        }
    } else if (digest != stamp.digest) {
        tc_layer_note(&g->base, !side, "only a traitor can publish a changed or new message by gossipsub");
        return TC_EUNSUPPORTED;
    }
    uint8_t head[TC_LIBP2P_HEAD_MAX];
    const size_t len = before.len + piece->payload.len + after.len;
    const struct tc_slice parts[] = {tc_libp2p_write_head(TC_RPC_PUBLISH, len, head), before, piece->payload, after};
    return tc_yamux_send_record(g->base.lower, side, piece->stream, parts, 4);
}
