#include "mconnection.h"

#include "proxy/base/cursor.h"

#include <stdlib.h>

/* Packet{1 ping, 2 pong, 3 msg}; PacketMsg{1 channel_id, 2 eof, 3 data} */
#define TAG_PING    0x0a
#define TAG_PONG    0x12
#define TAG_MESSAGE 0x1a
#define TAG_CHANNEL 0x08
#define TAG_EOF     0x10
#define TAG_DATA    0x1a

#define PACKET_MAX   (TC_PACKET_DATA_MAX + 32) /* with its header */
#define MESSAGE_MAX  (TC_FRAME_MAX - TC_CHANNEL_FRAME_HEAD)
#define VARINT_BYTES 10
#define BUFFER_KEPT  ((size_t)64 << 10)
#define LONG_FRAME   (TC_CHANNEL_FRAME_HEAD + 17) /* channel, name of the connection's end, index of the message */

struct packet {
    uint64_t channel;
    bool eof;
    struct tc_slice data;
};

/* ---- frames ---- */

static void write_head(uint8_t head[static TC_CHANNEL_FRAME_HEAD], uint8_t channel, size_t message_len)
{
    struct tc_writer w = tc_writer_into(head, TC_CHANNEL_FRAME_HEAD);
    tc_writer_u32(&w, (uint32_t)message_len + 1);
    tc_writer_u8(&w, channel);
}

int64_t tc_mconnection_frame(struct tc_slice in)
{
    struct tc_cursor c = tc_cursor_over(in);
    const uint32_t len = tc_cursor_u32(&c);
    if (!tc_cursor_ok(&c))
        return 0;
    if (len == 0 || len > TC_FRAME_MAX - 4)
        return -1;
    return tc_cursor_left(&c) >= len ? (int64_t)len + 4 : 0;
}

static int append_frame(uint8_t channel, struct tc_slice message, struct tc_bytes *frames)
{
    uint8_t head[TC_CHANNEL_FRAME_HEAD];
    write_head(head, channel, message.len);
    return tc_bytes_append(frames, (struct tc_slice){head, sizeof head}) || tc_bytes_append(frames, message)
               ? TC_EMEMORY
               : 0;
}

/* ---- receiving ---- */

static bool read_message_packet(struct tc_slice bytes, struct packet *packet)
{
    struct tc_cursor c = tc_cursor_over(bytes);
    *packet = (struct packet){0};
    while (tc_cursor_ok(&c) && tc_cursor_left(&c) > 0) {
        const uint64_t tag = tc_cursor_varint(&c);
        if (tag == TAG_CHANNEL) {
            packet->channel = tc_cursor_varint(&c);
        } else if (tag == TAG_EOF) {
            packet->eof = tc_cursor_varint(&c) != 0;
        } else if (tag == TAG_DATA) {
            const uint64_t len = tc_cursor_varint(&c);
            packet->data = tc_cursor_bytes(&c, len <= bytes.len ? (size_t)len : bytes.len + 1);
        } else {
            return false;
        }
    }
    return tc_cursor_done(&c);
}

static struct tc_channel *find_channel(struct tc_mconnection *c, uint8_t id)
{
    struct tc_channel *free_one = NULL;
    for (size_t i = 0; i < TC_CHANNELS_MAX; i++) {
        if (c->channels[i].used && c->channels[i].id == id)
            return &c->channels[i];
        if (!c->channels[i].used && !free_one)
            free_one = &c->channels[i];
    }
    if (free_one) {
        free_one->used = true;
        free_one->id = id;
    }
    return free_one;
}

static void free_long(struct tc_mconnection *c, struct tc_long *l)
{
    struct tc_long **at = &c->longs;
    while (*at != l)
        at = &(*at)->next;
    *at = l->next;
    tc_bytes_free(&l->bytes);
    tc_bytes_free(&l->behind);
    free(l);
}

/* Receives a fragment of a long message. Fragments of a message that is being forwarded are sent at once, so they do
 * not count towards the limit. */
static int receive_long(struct tc_mconnection *c, struct tc_channel *channel, const struct packet *packet,
                        struct tc_error *err)
{
    struct tc_long *l = channel->long_begun;
    l->len += packet->data.len;
    l->ended = packet->eof;
    if (packet->eof)
        channel->long_begun = NULL;
    if (l->state == TC_LONG_DROPPED) {
        if (l->ended)
            free_long(c, l);
        return 0;
    }
    const bool passes = l->state == TC_LONG_PASSES;
    if (!passes && packet->data.len > TC_LONG_KEPT_MAX - c->long_kept)
        return tc_error_set(err, TC_ELIMIT, "more than %zu MiB of delayed messages that are too long to decode",
                            TC_LONG_KEPT_MAX >> 20);
    if (!passes)
        c->long_kept += packet->data.len;
    return tc_bytes_append(&l->bytes, packet->data);
}

static int start_long(struct tc_mconnection *c, struct tc_channel *channel, const struct packet *packet,
                      struct tc_bytes *frames, struct tc_error *err)
{
    struct tc_long *l = calloc(1, sizeof *l), **end = &c->longs;
    uint8_t body[LONG_FRAME - TC_CHANNEL_FRAME_HEAD];
    if (!l)
        return TC_EMEMORY;
    while (*end)
        end = &(*end)->next;
    *end = l;
    *l = (struct tc_long){.channel = channel->id, .number = c->long_count++, .bytes = channel->message};
    l->len = l->bytes.len;
    c->long_kept += l->bytes.len;
    channel->message = (struct tc_bytes){0};
    channel->long_begun = l;
    struct tc_writer w = tc_writer_into(body, sizeof body);
    tc_writer_u8(&w, l->channel);
    tc_writer_u64(&w, c->name);
    tc_writer_u64(&w, l->number);
    const int status = append_frame(TC_CHANNEL_LONG, tc_writer_bytes(&w), frames);
    return status ? status : receive_long(c, channel, packet, err);
}

static int receive_message(struct tc_mconnection *c, struct tc_slice bytes, struct tc_bytes *frames,
                           struct tc_error *err)
{
    struct packet packet;
    if (!read_message_packet(bytes, &packet) || packet.channel >= TC_CHANNEL_LONG)
        return tc_error_set(err, TC_EMALFORMED, "a packet is not a message packet of a channel");
    struct tc_channel *channel = find_channel(c, (uint8_t)packet.channel);
    if (!channel)
        return tc_error_set(err, TC_ELIMIT, "more than %d channels", TC_CHANNELS_MAX);
    if (channel->long_begun)
        return receive_long(c, channel, &packet, err);
    if (packet.data.len > MESSAGE_MAX - channel->message.len)
        return start_long(c, channel, &packet, frames, err);
    if (packet.eof && channel->message.len == 0) /* most messages have one fragment */
        return append_frame(channel->id, packet.data, frames);
    if (tc_bytes_append(&channel->message, packet.data))
        return TC_EMEMORY;
    if (!packet.eof)
        return 0;
    const int status = append_frame(channel->id, tc_bytes_slice(&channel->message), frames);
    channel->message.len = 0;
    return status;
}

static int receive_packet(struct tc_mconnection *c, struct tc_slice bytes, struct tc_bytes *out,
                          struct tc_bytes *frames, struct tc_error *err)
{
    static const uint8_t pong[] = {0x02, TAG_PONG, 0x00};
    struct tc_cursor cursor = tc_cursor_over(bytes);
    const uint8_t tag = tc_cursor_u8(&cursor);
    const uint64_t len = tc_cursor_varint(&cursor);
    if (!tc_cursor_ok(&cursor) || len != tc_cursor_left(&cursor))
        return tc_error_set(err, TC_EMALFORMED, "a packet of %zu bytes does not decode", bytes.len);
    switch (tag) {
    case TAG_PING:
        return tc_bytes_append(out, (struct tc_slice){pong, sizeof pong});
    case TAG_PONG:
        return 0;
    case TAG_MESSAGE:
        return receive_message(c, tc_cursor_rest(&cursor), frames, err);
    default:
        return tc_error_set(err, TC_EMALFORMED, "a packet of an unknown kind (tag %02x)", tag);
    }
}

/* Receives one delimited packet from `in`. 1: done; 0: incomplete. */
static int receive_piece(struct tc_mconnection *c, struct tc_slice *in, struct tc_bytes *out, struct tc_bytes *frames,
                         struct tc_error *err)
{
    const uint64_t max = c->node_info_seen ? PACKET_MAX : TC_NODE_INFO_MAX;
    struct tc_cursor cursor = tc_cursor_over(*in);
    const uint64_t len = tc_cursor_varint(&cursor);
    if (!tc_cursor_ok(&cursor))
        return in->len < VARINT_BYTES ? 0 : tc_error_set(err, TC_EMALFORMED, "a packet has no length");
    if (len > max)
        return tc_error_set(err, TC_EMALFORMED, "a %s of %llu bytes, at most %llu can be",
                            c->node_info_seen ? "packet" : "NodeInfo", (unsigned long long)len,
                            (unsigned long long)max);
    if (tc_cursor_left(&cursor) < len)
        return 0;
    const struct tc_slice piece = tc_cursor_bytes(&cursor, (size_t)len);
    const int status = c->node_info_seen ? receive_packet(c, piece, out, frames, err)
                                         : append_frame(TC_CHANNEL_NODE_INFO, piece, frames);
    c->node_info_seen = true;
    *in = tc_cursor_rest(&cursor);
    return status ? status : 1;
}

int tc_mconnection_receive(struct tc_mconnection *c, struct tc_slice plain, struct tc_bytes *out,
                           struct tc_bytes *frames, struct tc_error *err)
{
    if (tc_bytes_append(&c->in, plain))
        return TC_EMEMORY;
    struct tc_slice rest = tc_bytes_slice(&c->in);
    int status;
    do
        status = receive_piece(c, &rest, out, frames, err);
    while (status > 0);
    tc_bytes_drop(&c->in, c->in.len - rest.len);
    return status;
}

/* ---- sending ---- */

static int append_packet(uint8_t channel, bool eof, struct tc_slice data, struct tc_bytes *out)
{
    uint8_t head[2 * VARINT_BYTES + 8], body[8 + VARINT_BYTES];
    struct tc_writer b = tc_writer_into(body, sizeof body);
    if (channel > 0) { /* proto3 omits zeros */
        tc_writer_u8(&b, TAG_CHANNEL);
        tc_writer_varint(&b, channel);
    }
    if (eof) {
        tc_writer_u8(&b, TAG_EOF);
        tc_writer_u8(&b, 1);
    }
    if (data.len > 0) {
        tc_writer_u8(&b, TAG_DATA);
        tc_writer_varint(&b, data.len);
    }
    const struct tc_slice fields = tc_writer_bytes(&b);
    const uint64_t message_len = fields.len + data.len;
    uint64_t length_bytes = 1;
    for (uint64_t rest = message_len >> 7; rest > 0; rest >>= 7)
        length_bytes++;
    struct tc_writer h = tc_writer_into(head, sizeof head);
    tc_writer_varint(&h, 1 + length_bytes + message_len);
    tc_writer_u8(&h, TAG_MESSAGE);
    tc_writer_varint(&h, message_len);
    return tc_bytes_append(out, tc_writer_bytes(&h)) || tc_bytes_append(out, fields) || tc_bytes_append(out, data)
               ? TC_EMEMORY
               : 0;
}

static int append_node_info(struct tc_slice info, struct tc_bytes *out)
{
    uint8_t head[VARINT_BYTES];
    struct tc_writer w = tc_writer_into(head, sizeof head);
    tc_writer_varint(&w, info.len);
    return tc_bytes_append(out, tc_writer_bytes(&w)) || tc_bytes_append(out, info) ? TC_EMEMORY : 0;
}

/* Appends packets with `data_max` bytes each; the rest follows only if the message `ends`. Returns the number of
 * message bytes that were appended, or TC_EMEMORY. */
static int64_t append_packets(uint8_t channel, struct tc_slice message, bool ends, size_t data_max,
                              struct tc_bytes *out)
{
    struct tc_slice rest = message;
    while (rest.len > data_max) {
        if (append_packet(channel, false, (struct tc_slice){rest.data, data_max}, out))
            return TC_EMEMORY;
        rest = (struct tc_slice){rest.data + data_max, rest.len - data_max};
    }
    if (!ends)
        return (int64_t)(message.len - rest.len);
    return append_packet(channel, true, rest, out) ? TC_EMEMORY : (int64_t)message.len;
}

static int send_frame(struct tc_slice frame, size_t data_max, struct tc_bytes *out)
{
    if (tc_mconnection_frame(frame) != (int64_t)frame.len)
        return TC_EMALFORMED;
    const uint8_t channel = frame.data[TC_CHANNEL_FRAME_HEAD - 1];
    const struct tc_slice message = {frame.data + TC_CHANNEL_FRAME_HEAD, frame.len - TC_CHANNEL_FRAME_HEAD};
    if (channel == TC_CHANNEL_NODE_INFO)
        return append_node_info(message, out);
    return append_packets(channel, message, true, data_max, out) < 0 ? TC_EMEMORY : 0;
}

int tc_mconnection_send(struct tc_slice frame, struct tc_bytes *out)
{
    return send_frame(frame, TC_PACKET_DATA_DEFAULT, out);
}

/* ---- long messages ---- */

/* Finds the long message that is being forwarded on the frame's channel; other messages must wait for its end. */
static struct tc_long *find_passing(const struct tc_mconnection *from, struct tc_slice frame)
{
    uint8_t channel = frame.data[TC_CHANNEL_FRAME_HEAD - 1];
    if (channel == TC_CHANNEL_LONG && frame.len == LONG_FRAME)
        channel = frame.data[TC_CHANNEL_FRAME_HEAD];
    for (struct tc_long *l = from->longs; l; l = l->next)
        if (l->state == TC_LONG_PASSES && l->channel == channel)
            return l;
    return NULL;
}

/* Finds the long message that the frame represents, if it has this state. */
static struct tc_long *find_long(const struct tc_mconnection *from, struct tc_slice frame, enum tc_long_state state)
{
    struct tc_cursor c = tc_cursor_over(frame);
    tc_cursor_bytes(&c, TC_CHANNEL_FRAME_HEAD + 1);
    const uint64_t name = tc_cursor_u64(&c), number = tc_cursor_u64(&c);
    struct tc_long *l = tc_cursor_done(&c) && name == from->name ? from->longs : NULL;
    while (l && (l->number != number || l->state != state))
        l = l->next;
    return l;
}

static int queue_behind(struct tc_mconnection *from, struct tc_long *l, struct tc_slice frame)
{
    if (frame.len > TC_LONG_KEPT_MAX - from->long_kept)
        return TC_ELIMIT;
    from->long_kept += frame.len;
    return tc_bytes_append(&l->behind, frame);
}

/* Frees a long message that was forwarded completely and sends the frames that waited for it. */
static int finish_long(struct tc_mconnection *from, struct tc_long *l, size_t data_max, struct tc_bytes *out)
{
    struct tc_bytes behind = l->behind;
    struct tc_slice rest = tc_bytes_slice(&behind);
    int status = 0;
    l->behind = (struct tc_bytes){0};
    from->long_kept -= behind.len;
    from->long_passed = l->len;
    free_long(from, l);
    while (rest.len > 0 && status != TC_EMEMORY) {
        const size_t len = (size_t)tc_mconnection_frame(rest);
        struct tc_long *next = find_long(from, (struct tc_slice){rest.data, len}, TC_LONG_QUEUED);
        if (next)
            next->state = TC_LONG_WAITS;
        status = tc_mconnection_forward(from, (struct tc_slice){rest.data, len}, data_max, out);
        rest = (struct tc_slice){rest.data + len, rest.len - len};
    }
    tc_bytes_free(&behind);
    return status == TC_EMEMORY ? status : 0;
}

int tc_mconnection_forward(struct tc_mconnection *from, struct tc_slice frame, size_t data_max, struct tc_bytes *out)
{
    if (frame.len < TC_CHANNEL_FRAME_HEAD || tc_mconnection_frame(frame) != (int64_t)frame.len)
        return TC_EMALFORMED;
    const bool is_long = frame.data[TC_CHANNEL_FRAME_HEAD - 1] == TC_CHANNEL_LONG;
    struct tc_long *l = is_long ? find_long(from, frame, TC_LONG_WAITS) : NULL;
    if (is_long && !l)
        return TC_ENOT_FOUND;
    struct tc_long *before = from->longs ? find_passing(from, frame) : NULL;
    if (before && l)
        l->state = TC_LONG_QUEUED;
    if (before)
        return queue_behind(from, before, frame);
    if (!is_long)
        return send_frame(frame, data_max, out);
    l->state = TC_LONG_PASSES;
    from->long_kept -= l->bytes.len;
    return tc_mconnection_forward_rest(from, data_max, out);
}

int tc_mconnection_forward_rest(struct tc_mconnection *from, size_t data_max, struct tc_bytes *out)
{
    struct tc_long *l = from->longs;
    while (l) {
        if (l->state != TC_LONG_PASSES) {
            l = l->next;
            continue;
        }
        const int64_t len = append_packets(l->channel, tc_bytes_slice(&l->bytes), l->ended, data_max, out);
        if (len < 0)
            return TC_EMEMORY;
        tc_bytes_drop(&l->bytes, (size_t)len);
        if (!l->ended) {
            tc_bytes_shrink(&l->bytes, BUFFER_KEPT);
            l = l->next;
            continue;
        }
        if (finish_long(from, l, data_max, out))
            return TC_EMEMORY;
        l = from->longs; /* finish_long may have changed the list */
    }
    return 0;
}

void tc_mconnection_drop_waiting(struct tc_mconnection *from)
{
    for (struct tc_long *l = from->longs, *next; l; l = next) {
        next = l->next;
        if (l->state != TC_LONG_WAITS)
            continue;
        from->long_kept -= l->bytes.len;
        l->state = TC_LONG_DROPPED;
        tc_bytes_free(&l->bytes);
        if (l->ended)
            free_long(from, l);
    }
}

void tc_mconnection_free(struct tc_mconnection *c)
{
    while (c->longs)
        free_long(c, c->longs);
    tc_bytes_free(&c->in);
    for (size_t i = 0; i < TC_CHANNELS_MAX; i++)
        tc_bytes_free(&c->channels[i].message);
}
