/* CometBFT's NodeInfo and MConnection as the top layer of a link. The engine gets the frames of mconnection.h, and
 * keeps the order of all channels together.
 *
 * With an identity of turncoat's own, the node id in NodeInfo must match the key that was proved. That id must not
 * enter an address book, from which it would spread by gossip. So such a NodeInfo has an address that no book takes,
 * and lacks the channel for peer exchange: a book also records the source of each address. */
#include "identity.h"
#include "layer.h"
#include "mconnection.h"
#include "proxy/base/bytes.h"
#include "proxy/base/cursor.h"

#define TAG_NODE_ID     0x12
#define TAG_LISTEN_ADDR 0x1a
#define TAG_CHANNELS    0x32
#define CHANNEL_PEX     0x00
#define NO_ADDRESS      "0.0.0.0:26656"
#define BUFFER_KEPT     ((size_t)1 << 20) /* buffers that a burst made larger are shrunk to this */

struct mconnection_layer {
    struct tc_layer base;
    struct tc_mconnection ends[2];
    struct tc_bytes out[2]; /* packets for each side, which are encrypted together */
};

/* The largest payload of a packet that the node at `side` accepts. */
static size_t get_data_max(const struct tc_layer *l, unsigned side)
{
    const size_t configured = l->config->packet_bytes_max[side];
    if (configured == 0)
        return TC_PACKET_DATA_DEFAULT;
    return configured < TC_PACKET_DATA_MAX ? configured : TC_PACKET_DATA_MAX;
}

static int name_ends(struct tc_layer *l)
{
    struct mconnection_layer *m = (struct mconnection_layer *)l;
    for (unsigned side = 0; side < 2; side++)
        m->ends[side].name = l->config->number << 1 | side;
    return 0;
}

static int receive_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct mconnection_layer *m = (struct mconnection_layer *)l;
    return tc_mconnection_receive(&m->ends[side], piece->payload, &m->out[side], &tc_layer_io(l)->frames[side], l->err);
}

static void write_field(struct tc_writer *w, uint8_t tag, struct tc_slice value)
{
    tc_writer_u8(w, tag);
    tc_writer_varint(w, value.len);
    tc_writer_slice(w, value);
}

static void write_channels(struct tc_writer *w, struct tc_slice channels)
{
    size_t count = 0;
    for (size_t i = 0; i < channels.len; i++)
        count += channels.data[i] != CHANNEL_PEX;
    tc_writer_u8(w, TAG_CHANNELS);
    tc_writer_varint(w, count);
    for (size_t i = 0; i < channels.len; i++)
        if (channels.data[i] != CHANNEL_PEX)
            tc_writer_u8(w, channels.data[i]);
}

/* Copies the fields of a NodeInfo. What cannot be parsed stays as it is. */
static void write_stand_in(struct tc_writer *w, struct tc_slice rest, const char *id)
{
    while (rest.len > 0) {
        struct tc_cursor c = tc_cursor_over(rest);
        const uint64_t tag = tc_cursor_varint(&c), number = tc_cursor_varint(&c);
        const uint64_t len = (tag & 7) == 0 ? 0 : number;
        const struct tc_slice value = tc_cursor_bytes(&c, len <= rest.len ? (size_t)len : rest.len);
        const size_t size = tc_cursor_ok(&c) ? rest.len - tc_cursor_left(&c) : rest.len;
        if (tc_cursor_ok(&c) && tag == TAG_NODE_ID)
            write_field(w, TAG_NODE_ID, tc_slice_of(id));
        else if (tc_cursor_ok(&c) && tag == TAG_LISTEN_ADDR)
            write_field(w, TAG_LISTEN_ADDR, tc_slice_of(NO_ADDRESS));
        else if (tc_cursor_ok(&c) && tag == TAG_CHANNELS)
            write_channels(w, value);
        else
            tc_writer_slice(w, (struct tc_slice){rest.data, size});
        rest = tc_slice_after(rest, size);
    }
}

static bool needs_other_id(const struct tc_layer *l, unsigned from, struct tc_slice frame)
{
    return frame.len >= TC_CHANNEL_FRAME_HEAD && frame.data[TC_CHANNEL_FRAME_HEAD - 1] == TC_CHANNEL_NODE_INFO &&
           tc_layer_proved(l, from) && !tc_identity_is_same(tc_layer_proved(l, from), tc_layer_identity(l, from));
}

static int send_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct mconnection_layer *m = (struct mconnection_layer *)l;
    if (!needs_other_id(l, !side, piece->payload))
        return tc_mconnection_forward(&m->ends[!side], piece->payload, get_data_max(l, side), &m->out[side]);
    char id[TC_IDENTITY_ID_SIZE];
    uint8_t frame[TC_CHANNEL_FRAME_HEAD + TC_NODE_INFO_MAX];
    struct tc_writer w = tc_writer_into(frame, sizeof frame);
    tc_link_write_id(l->link, tc_layer_identity(l, !side), id);
    tc_writer_slice(&w, (struct tc_slice){piece->payload.data, TC_CHANNEL_FRAME_HEAD});
    write_stand_in(&w, tc_slice_after(piece->payload, TC_CHANNEL_FRAME_HEAD), id);
    if (!tc_writer_ok(&w))
        return TC_EMALFORMED;
    tc_store_be(frame, 4, tc_writer_bytes(&w).len - 4);
    return tc_mconnection_send(tc_writer_bytes(&w), &m->out[side]);
}

static int send_packets(struct mconnection_layer *m, unsigned side)
{
    if (m->out[side].len == 0)
        return 0;
    const int status = tc_layer_down_bytes(&m->base, side, tc_bytes_slice(&m->out[side]));
    m->out[side].len = 0;
    tc_bytes_shrink(&m->out[side], BUFFER_KEPT);
    return status;
}

static void report_long(struct mconnection_layer *m, unsigned side)
{
    struct tc_transport_io *io = tc_layer_io(&m->base);
    struct tc_mconnection *end = &m->ends[side];
    io->long_waits[side] = end->long_kept > 0;
    if (end->long_passed > 0)
        io->long_passed[side] = end->long_passed;
    end->long_passed = 0;
}

/* Sends the answers to an input, and new fragments of long messages. Other packets wait for those that the engine is
 * about to send. */
static int flush_input(struct mconnection_layer *m, unsigned side)
{
    int status = 0;
    if (m->ends[side].longs) {
        status = tc_mconnection_forward_rest(&m->ends[side], get_data_max(&m->base, !side), &m->out[!side]);
        if (status == 0)
            status = send_packets(m, !side);
        report_long(m, side);
    }
    return status ? status : send_packets(m, side);
}

static int flush_packets(struct tc_layer *l)
{
    struct mconnection_layer *m = (struct mconnection_layer *)l;
    int status = 0;
    if (tc_layer_input(l) >= 0)
        return flush_input(m, (unsigned)tc_layer_input(l));
    for (unsigned side = 0; side < 2 && status == 0; side++) {
        status = send_packets(m, side);
        report_long(m, side);
    }
    return status;
}

static void drop_waiting(struct tc_layer *l, unsigned side)
{
    tc_mconnection_drop_waiting(&((struct mconnection_layer *)l)->ends[side]);
}

static void destroy_layer(struct tc_layer *l)
{
    struct mconnection_layer *m = (struct mconnection_layer *)l;
    for (unsigned side = 0; side < 2; side++) {
        tc_mconnection_free(&m->ends[side]);
        tc_bytes_free(&m->out[side]);
    }
}

const struct tc_layer_class tc_mconnection_layer = {
    .name = "mconnection",
    .role = TC_LAYER_MULTIPLEXER,
    .below = "tcp, secret-connection, noise",
    .size = sizeof(struct mconnection_layer),
    .start = name_ends,
    .receive = receive_piece,
    .send = send_piece,
    .flush = flush_packets,
    .drop_waiting = drop_waiting,
    .destroy = destroy_layer,
};
