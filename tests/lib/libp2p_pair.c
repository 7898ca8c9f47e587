/* Two nodes of libp2p around turncoat's transport. */
#include "libp2p_pair.h"

#include "proxy/base/bytes.h"
#include "proxy/wire/link/identity.h"

#include <stdio.h>
#include <stdlib.h>

#define PLAIN_MAX 65519

static void require_success(int status)
{
    if (status)
        abort();
}

void libp2p_pair_init(struct libp2p_pair *p, uint64_t number)
{
    libp2p_pair_init_compressed(p, number, NULL);
}

void libp2p_pair_init_compressed(struct libp2p_pair *p, uint64_t number, const struct tc_compression *compression)
{
    *p = (struct libp2p_pair){.link = {.name = "libp2p",
                                       .layers = {&tc_multistream_layer, &tc_noise_layer, &tc_multistream_layer,
                                                  &tc_yamux_layer, &tc_gossipsub_layer, &tc_compression_layer},
                                       .layer_count = compression ? 6 : 5,
                                       .compression = compression,
                                       .streams = {"/votes"},
                                       .stream_count = 1}};
    for (uint8_t side = 0; side < 2; side++) {
        const uint8_t secrets[3][32] = {{1, 1, side}, {2, 2, side}, {3, 3, side}};
        require_success(
            tc_identity_make(side ? TC_IDENTITY_ED25519 : TC_IDENTITY_SECP256K1, secrets[0], &p->identities[side]));
        tc_noise_init(&p->sessions[side], side == 0, secrets[1], secrets[2]);
    }
    const struct tc_transport_config config = {.nodes = {0, 1},
                                               .number = number,
                                               .secret = {1},
                                               .link = &p->link,
                                               .identities = p->identities,
                                               .identity_count = 2,
                                               .shared = &p->shared,
                                               .traitors = &p->traitors};
    p->transport = tc_link_transport.create(&config);
    require_success(tc_link_transport.start(p->transport, &p->io, &p->err));
}

void libp2p_pair_free(struct libp2p_pair *p)
{
    tc_link_transport.destroy(p->transport);
    tc_bytes_free(&p->shared);
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&p->io.wire[side]);
        tc_bytes_free(&p->io.frames[side]);
        tc_bytes_free(&p->plain[side]);
    }
}

int libp2p_pair_send_wire(struct libp2p_pair *p, unsigned side, struct tc_slice bytes)
{
    int status = 0;
    while (status == 0 && bytes.len > 0) {
        const struct tc_slice part = tc_slice_take(&bytes, p->is_per_byte ? 1 : SIZE_MAX);
        status = tc_link_transport.receive(p->transport, side, part, &p->io, &p->err);
    }
    return status;
}

int libp2p_pair_send_plain(struct libp2p_pair *p, unsigned side, struct tc_slice bytes)
{
    const size_t most = p->is_per_byte && p->sessions[side].step == TC_NOISE_STEPS ? 1 : PLAIN_MAX;
    struct tc_bytes wire = {0};
    do {
        const size_t start = wire.len;
        require_success(tc_bytes_append(&wire, TC_LIBP2P_TEXT("\0\0")));
        require_success(tc_noise_write(&p->sessions[side], tc_slice_take(&bytes, most), &wire));
        struct tc_writer w = tc_writer_into(wire.data + start, 2);
        tc_writer_u16(&w, (uint16_t)(wire.len - start - 2));
    } while (bytes.len > 0);
    const int status = libp2p_pair_send_wire(p, side, tc_bytes_slice(&wire));
    tc_bytes_free(&wire);
    return status;
}

int libp2p_pair_send_head(struct libp2p_pair *p, unsigned side, unsigned type, unsigned flags, uint32_t stream,
                          uint32_t length)
{
    uint8_t head[12];
    struct tc_writer w = tc_writer_into(head, sizeof head);
    tc_writer_u16(&w, (uint16_t)type);
    tc_writer_u16(&w, (uint16_t)flags);
    tc_writer_u32(&w, stream);
    tc_writer_u32(&w, length);
    return libp2p_pair_send_plain(p, side, tc_writer_bytes(&w));
}

int libp2p_pair_send_data(struct libp2p_pair *p, unsigned side, uint32_t stream, struct tc_slice data)
{
    const int status = libp2p_pair_send_head(p, side, YAMUX_DATA, 0, stream, (uint32_t)data.len);
    return status ? status : libp2p_pair_send_plain(p, side, data);
}

void libp2p_pair_receive(struct libp2p_pair *p)
{
    require_success(tc_link_transport.flush(p->transport, &p->io));
    for (unsigned side = 0; side < 2; side++) {
        struct tc_cursor c = tc_cursor_over(tc_bytes_slice(&p->io.wire[side]));
        while (tc_cursor_left(&c) > 0) {
            const size_t len = tc_cursor_u16(&c);
            require_success(tc_noise_read(&p->sessions[side], tc_cursor_bytes(&c, len), &p->plain[side]));
        }
        p->io.wire[side].len = 0;
    }
}

static int send_identity(struct libp2p_pair *p, unsigned side, struct tc_slice more)
{
    uint8_t key[TC_LIBP2P_KEY_MAX], signature[TC_LIBP2P_SIGNATURE_MAX], proof[24 + 32] = "noise-libp2p-static-key:";
    struct tc_bytes payload = {0};
    memcpy(proof + 24, p->sessions[side].own[TC_NOISE_STATIC], 32);
    tc_libp2p_append_field(&payload, 1, tc_libp2p_write_key(&p->identities[side], key));
    tc_libp2p_append_field(&payload, 2,
                           tc_libp2p_sign(&p->identities[side], (struct tc_slice){proof, sizeof proof}, signature));
    require_success(tc_bytes_append(&payload, more));
    const int status = libp2p_pair_send_plain(p, side, tc_bytes_slice(&payload));
    tc_bytes_free(&payload);
    return status;
}

int libp2p_pair_shake_hands(struct libp2p_pair *p, struct tc_slice more)
{
    for (unsigned side = 0; side < 2; side++)
        require_success(libp2p_pair_send_wire(p, side, TC_LIBP2P_TEXT("\023/multistream/1.0.0\n\007/noise\n")));
    p->io.wire[0].len = p->io.wire[1].len = 0;
    for (unsigned step = 0; step < TC_NOISE_STEPS; step++) {
        const int status =
            step == 0 ? libp2p_pair_send_plain(p, 0, TC_LIBP2P_TEXT("")) : send_identity(p, step % 2, more);
        if (status)
            return status;
        libp2p_pair_receive(p);
    }
    return 0;
}

void libp2p_pair_open_stream(struct libp2p_pair *p, unsigned side, uint32_t stream, const char *protocol)
{
    char lines[128];
    snprintf(lines, sizeof lines, "\023/multistream/1.0.0\n%c%s\n", (int)strlen(protocol) + 1, protocol);
    require_success(libp2p_pair_send_head(p, side, YAMUX_WINDOW, YAMUX_SYN, stream, 0));
    require_success(libp2p_pair_send_data(p, side, stream, tc_libp2p_wrap_text(lines)));
    require_success(libp2p_pair_send_head(p, !side, YAMUX_WINDOW, YAMUX_ACK, stream, 0));
    require_success(libp2p_pair_send_data(p, !side, stream, tc_libp2p_wrap_text(lines)));
}
