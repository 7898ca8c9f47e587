/* The layers of libp2p. The first byte says where the input begins, and sets options. Steps follow: a byte with the
 * side and the action, a length, and that many bytes. They are what a node sends, or what an attack does to a frame. */
#include "proxy/base/bytes.h"
#include "proxy/base/nodeset.h"
#include "tests/lib/libp2p_pair.h"

enum start { START_WIRE, START_PAYLOAD, START_PLAIN, START_STREAMS };
enum action { SEND_PLAIN, SEND_GOSSIP, SEND_BYTES, FORWARD, CHANGE, DAMAGE, DROP, DROP_WAITING };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void attack_frame(struct libp2p_pair *p, unsigned side, enum action action, unsigned index,
                         struct tc_slice bytes)
{
    struct tc_slice rest = tc_bytes_slice(&p->io.frames[side]), frame = {0};
    struct tc_bytes copy = {0};
    struct tc_piece piece;
    for (unsigned i = 0; i <= index && rest.len > 0; i++)
        frame = tc_slice_take(&rest, (size_t)tc_piece_frame(rest));
    if (tc_piece_read(frame, &piece))
        piece = (struct tc_piece){.flags = TC_PIECE_MESSAGE, .name = TC_LIBP2P_TEXT("built")};
    if (action == CHANGE)
        piece.payload = bytes;
    if (tc_piece_append(&piece, &copy))
        return;
    for (size_t i = 0; action == DAMAGE && i + 1 < bytes.len; i += 2)
        copy.data[bytes.data[i] % copy.len] ^= bytes.data[i + 1];
    if (action == DROP)
        tc_link_transport.drop(p->transport, side, tc_bytes_slice(&copy));
    else
        tc_link_transport.send(p->transport, !side, tc_bytes_slice(&copy));
    tc_bytes_free(&copy);
}

static int take_step(struct libp2p_pair *p, enum start start, unsigned code, struct tc_slice bytes)
{
    const unsigned side = code & 1;
    const enum action action = code >> 1 & 7;
    if (action < FORWARD && start == START_WIRE)
        return libp2p_pair_send_wire(p, side, bytes);
    if (action == SEND_PLAIN)
        return libp2p_pair_send_plain(p, side, bytes);
    if (action < FORWARD)
        return libp2p_pair_send_data(p, side, action == SEND_GOSSIP ? 1 : 2, bytes);
    if (action == DROP_WAITING)
        tc_link_transport.drop_waiting(p->transport, side);
    else
        attack_frame(p, side, action, code >> 4, bytes);
    return tc_link_transport.flush(p->transport, &p->io);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tc_cursor c = tc_cursor_over((struct tc_slice){data, size});
    const unsigned options = tc_cursor_u8(&c);
    const enum start start = options & 3;
    struct libp2p_pair p;
    libp2p_pair_init(&p, 1);
    for (uint16_t side = 0; side < 2; side++)
        if (options & 4u << side)
            tc_nodeset_add(&p.traitors, side);
    p.link.keeps_ids = options & 16;
    p.link.message_id = options & 32 ? TC_MESSAGE_ID_CONTENT : TC_MESSAGE_ID_ORIGIN;
    const size_t more = start == START_PAYLOAD ? tc_cursor_u8(&c) : 0;
    int status = start == START_WIRE ? 0 : libp2p_pair_shake_hands(&p, tc_cursor_bytes(&c, more));
    if (start == START_STREAMS) {
        libp2p_pair_open_stream(&p, 0, 1, "/meshsub/1.2.0");
        libp2p_pair_open_stream(&p, 1, 2, options & 64 ? "/votes" : "/sync/1");
    }
    while (status == 0 && !p.io.is_unread && tc_cursor_left(&c) > 0) {
        const unsigned code = tc_cursor_u8(&c), len = tc_cursor_u8(&c);
        status = take_step(&p, start, code, tc_cursor_bytes(&c, len));
    }
    if (status == 0 && start != START_WIRE)
        libp2p_pair_receive(&p); /* Whatever turncoat has written must decrypt. */
    if (status == 0)
        tc_link_transport.end(p.transport, 0, &p.io, &p.err);
    libp2p_pair_free(&p);
    return 0;
}
