/* The security of RLPx as a layer. It forwards each handshake packet with turncoat's session key in the place of the
 * sender's, and so has one session with each node. Each piece above it is the body of one frame. */
#include "layer.h"
#include "proxy/wire/keys/secp256k1.h"
#include "rlpx_frame.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

/* The connection with one node. */
struct leg {
    size_t preamble_len;            /* bytes received of it */
    struct tc_bytes received, sent; /* the handshake packets, with which the MACs begin */
    uint8_t node_point[TC_SECP256K1_POINT_SIZE];
    struct tc_rlpx_sender own; /* turncoat's keys towards this node */
    struct tc_rlpx_direction in, out;
};

struct rlpx {
    struct tc_layer base;
    unsigned packet_count; /* handshake packets forwarded, which is also the side that sends the next one */
    struct tc_rlpx_packet packets[2];
    struct leg legs[2];
};

static bool is_open(const struct tc_layer *l)
{
    return ((const struct rlpx *)l)->packet_count == 2;
}

/* An enode URL has the uncompressed key. */
static void write_id(const struct tc_identity *identity, char id[static TC_IDENTITY_ID_SIZE])
{
    uint8_t point[TC_SECP256K1_POINT_SIZE] = {0};
    tc_secp256k1_read_point((struct tc_slice){identity->public_key, identity->public_len}, point);
    sodium_bin2hex(id, TC_IDENTITY_ID_SIZE, point, sizeof point);
}

/* Learns both nodes' public keys once auth is open. */
static int identify_nodes(struct rlpx *r)
{
    uint8_t compressed[TC_SECP256K1_COMPRESSED_SIZE];
    tc_secp256k1_make_point(tc_layer_identity(&r->base, 1)->secret, r->legs[1].node_point);
    memcpy(r->legs[0].node_point, r->packets[TC_RLPX_AUTH].node_point, TC_SECP256K1_POINT_SIZE);
    tc_secp256k1_compress_point(r->legs[0].node_point, compressed);
    return tc_layer_prove(&r->base, 0, TC_IDENTITY_SECP256K1, (struct tc_slice){compressed, sizeof compressed});
}

static int open_packet(struct rlpx *r, unsigned side)
{
    struct tc_layer *l = &r->base;
    const struct tc_identity *receiver = tc_layer_identity(l, !side);
    if (receiver->kind != TC_IDENTITY_SECP256K1)
        return tc_layer_reject_key(l, !side);
    const int rc =
        tc_rlpx_open_packet(side, tc_bytes_slice(&r->legs[side].received), receiver->secret, &r->packets[side]);
    if (rc == TC_EKEY && side == 0)
        return tc_layer_reject_key(l, 1);
    if (rc == TC_EKEY)
        return tc_error_set(l->err, TC_ESIGNATURE, "the answer to the RLPx handshake does not decrypt");
    if (rc == TC_EMALFORMED)
        return tc_error_set(l->err, TC_EUNSUPPORTED,
                            "the handshake decrypts, but lacks the keys and the nonce of RLPx");
    return rc == 0 && side == 0 ? identify_nodes(r) : rc;
}

static int forward_packet(struct rlpx *r, unsigned side)
{
    struct leg *to = &r->legs[!side];
    to->own.node_secret = tc_layer_identity(&r->base, side)->secret;
    tc_layer_derive(&r->base, !side, "rlpx session", to->own.session_secret);
    tc_layer_derive(&r->base, !side, "rlpx packet", to->own.packet_secret);
    const int rc = tc_rlpx_seal_packet(&r->packets[side], &to->own, to->node_point, &to->sent);
    return rc < 0 ? rc : tc_layer_down_bytes(&r->base, !side, tc_bytes_slice(&to->sent));
}

static int start_sessions(struct rlpx *r)
{
    int rc = 0;
    for (unsigned side = 0; side < 2 && rc == 0; side++) {
        struct leg *leg = &r->legs[side];
        const struct tc_rlpx_secrets secrets = tc_rlpx_derive_secrets(r->packets, side, leg->own.session_secret);
        rc = tc_rlpx_start_direction(&leg->in, &secrets, r->packets[!side].nonce, tc_bytes_slice(&leg->received));
        if (rc == 0)
            rc = tc_rlpx_start_direction(&leg->out, &secrets, r->packets[side].nonce, tc_bytes_slice(&leg->sent));
    }
    return rc;
}

static int refuse_handshake(struct tc_layer *l, const char *reason)
{
    return tc_error_set(
        l->err, TC_EUNSUPPORTED,
        "%s. If the nodes speak RLPx, `preamble` must be the number of bytes that each sends before the "
        "handshake (1 in Kaia, otherwise 0); it is %u",
        reason, l->link->preamble);
}

/* The next two functions return the number of bytes that they have taken, or an error. */
static int64_t receive_preamble(struct rlpx *r, unsigned side, struct tc_slice in)
{
    const size_t missing = r->base.link->preamble - r->legs[side].preamble_len;
    if (in.len > missing)
        in.len = missing;
    r->legs[side].preamble_len += in.len;
    const int rc = tc_layer_down_bytes(&r->base, !side, in);
    return rc < 0 ? rc : (int64_t)in.len;
}

static int64_t receive_packet(struct rlpx *r, unsigned side, struct tc_slice in)
{
    struct tc_bytes *received = &r->legs[side].received;
    const size_t earlier = received->len;
    if (side != r->packet_count)
        return refuse_handshake(&r->base, "a node sent bytes before its turn in the RLPx handshake");
    if (tc_bytes_append(received, in) < 0)
        return TC_EMEMORY;
    const int len = tc_rlpx_measure_packet(side, tc_bytes_slice(received));
    if (len < 0)
        return refuse_handshake(&r->base, "the first bytes are not an RLPx handshake");
    if (len == 0)
        return (int64_t)in.len;
    assert((size_t)len > earlier);
    received->len = (size_t)len;
    int rc = open_packet(r, side);
    if (rc == 0)
        rc = forward_packet(r, side);
    if (rc == 0 && side == 1)
        rc = start_sessions(r);
    if (rc < 0)
        return rc;
    r->packet_count++;
    return (int64_t)(received->len - earlier);
}

static int receive_frames(struct rlpx *r, unsigned side, struct tc_slice in)
{
    struct tc_slice body;
    int rc;
    while ((rc = tc_rlpx_open_frame(&r->legs[side].in, &in, &body)) > 0) {
        rc = tc_layer_up_bytes(&r->base, side, body);
        if (rc < 0)
            return rc;
    }
    return rc == TC_ESIGNATURE ? tc_error_set(r->base.err, rc, "an RLPx frame has a wrong MAC") : rc;
}

static int receive_bytes(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct rlpx *r = (struct rlpx *)l;
    struct tc_slice in = piece->payload;
    while (in.len > 0 && !is_open(l)) {
        const bool is_preamble = r->legs[side].preamble_len < l->link->preamble;
        const int64_t taken = is_preamble ? receive_preamble(r, side, in) : receive_packet(r, side, in);
        if (taken < 0)
            return (int)taken;
        in = (struct tc_slice){in.data + taken, in.len - (size_t)taken};
    }
    return in.len > 0 ? receive_frames(r, side, in) : 0;
}

static int send_frame(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct rlpx *r = (struct rlpx *)l;
    return is_open(l) ? tc_rlpx_seal_frame(&r->legs[side].out, piece->payload, tc_layer_wire(l, side)) : TC_EREFUSED;
}

static void destroy_layer(struct tc_layer *l)
{
    struct rlpx *r = (struct rlpx *)l;
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&r->packets[side].body);
        tc_bytes_free(&r->legs[side].received);
        tc_bytes_free(&r->legs[side].sent);
        tc_rlpx_free_direction(&r->legs[side].in);
        tc_rlpx_free_direction(&r->legs[side].out);
    }
}

const struct tc_layer_class tc_rlpx_layer = {
    .name = "rlpx",
    .role = TC_LAYER_SECURITY,
    .below = "tcp",
    .size = sizeof(struct rlpx),
    .key_kinds = 1u << TC_IDENTITY_SECP256K1,
    .keeps_first = true,
    .write_id = write_id,
    .receive = receive_bytes,
    .send = send_frame,
    .is_open = is_open,
    .destroy = destroy_layer,
};
