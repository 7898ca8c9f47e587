/* Hostile RLPx nodes. The first byte chooses where the others go: on the wire, into a correctly encrypted handshake
 * packet, or into frames. Whatever the engine gets can be forwarded, and the other node can open it. */
#include "proxy/wire/keys/secp256k1.h"
#include "tests/lib/rlpx_pair.h"

#include "proxy/base/cursor.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool truth)
{
    if (!truth)
        abort();
}

static void send_packet(struct rlpx_pair *p, unsigned side, bool is_eip8, struct tc_slice body)
{
    uint8_t auth[RLPX_VECTOR_MAX], receiver[64], unused[64];
    struct tc_bytes wire = {0};
    /* Sealing writes only to `proof`, so the body stays as it is. */
    struct tc_rlpx_packet packet = {.step = TC_RLPX_ACK, .is_eip8 = is_eip8, .proof = unused};
    const struct tc_rlpx_sender sender = {.session_secret = {1}, .packet_secret = {2}};
    if (side == 1)
        require(rlpx_pair_feed(p, 0, rlpx_from_hex(eip8_packets[0][RLPX_EIP8], auth)) == 0);
    require(tc_secp256k1_make_point(p->identities[!side].secret, receiver));
    require(tc_bytes_append(&packet.body, body) == 0 && tc_rlpx_seal_packet(&packet, &sender, receiver, &wire) == 0);
    rlpx_pair_feed(p, side, tc_bytes_slice(&wire));
    tc_bytes_free(&packet.body);
    tc_bytes_free(&wire);
}

/* Each record is a byte for side and source, a byte of length, and a node's frame or the name of a script's message. */
static void send_frames(struct rlpx_pair *p, struct tc_cursor *records)
{
    rlpx_pair_shake_hands(p, RLPX_EIP8);
    while (tc_cursor_left(records) > 0) {
        const unsigned choice = tc_cursor_u8(records), side = choice & 1;
        const bool is_built = choice & 2;
        struct tc_slice body = tc_cursor_bytes(records, tc_cursor_u8(records));
        struct tc_bytes *frames = &p->io.frames[side];
        if (is_built)
            require(tc_piece_append(&(struct tc_piece){.name = body}, frames) == 0);
        else if (rlpx_pair_send(p, side, body) < 0)
            return;
        const int rc = frames->len > 0 ? tc_link_transport.send(p->middle, !side, tc_bytes_slice(frames)) : 0;
        require(rc == 0 || is_built);
        require(rlpx_pair_receive(p, !side, &body) == (rc == 0));
        frames->len = 0;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rlpx_pair pair;
    struct tc_cursor in = tc_cursor_over((struct tc_slice){data, size});
    const unsigned choice = tc_cursor_u8(&in);
    rlpx_pair_init(&pair);
    if (choice & 16)
        pair.read_len = 7;
    if (choice & 8) {
        send_frames(&pair, &in);
    } else if (choice & 4) {
        send_packet(&pair, choice & 1, choice & 2, tc_cursor_rest(&in));
    } else {
        pair.link.preamble = choice & 3;
        rlpx_pair_feed(&pair, 0, tc_cursor_rest(&in));
    }
    rlpx_pair_free(&pair);
    return 0;
}
