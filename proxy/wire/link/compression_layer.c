/* Decompresses whole messages. Their bytes as they came stay in the envelope and are sent again unless the message was
 * changed, since a signature or a message id may cover them.
 *
 *     envelope = size of the compressed bytes (4) | BLAKE2b of the plain ones (16) | compressed bytes | inner envelope
 */
#include "layer.h"
#include "proxy/base/cursor.h"
#include "proxy/wire/schema/compression.h"

#include <sodium.h>
#include <string.h>

#define DIGEST_SIZE 16
#define BUFFER_KEPT ((size_t)1 << 20) /* bytes */

struct compression_layer {
    struct tc_layer base;
    struct tc_bytes plain, envelope, packed; /* of the present piece */
};

static bool is_compressed(const struct tc_piece *piece)
{
    return (piece->flags & (TC_PIECE_MESSAGE | TC_PIECE_PLAIN)) == TC_PIECE_MESSAGE;
}

static void empty_buffer(struct tc_bytes *buffer)
{
    buffer->len = 0;
    tc_bytes_shrink(buffer, BUFFER_KEPT);
}

static int write_envelope(struct compression_layer *c, const struct tc_piece *piece)
{
    uint8_t head[4 + DIGEST_SIZE];
    struct tc_writer w = tc_writer_into(head, sizeof head);
    tc_writer_u32(&w, (uint32_t)piece->payload.len);
    crypto_generichash(head + 4, DIGEST_SIZE, c->plain.data, c->plain.len, NULL, 0);
    empty_buffer(&c->envelope);
    if (tc_bytes_append(&c->envelope, (struct tc_slice){head, sizeof head}) ||
        tc_bytes_append(&c->envelope, piece->payload))
        return TC_EMEMORY;
    return tc_bytes_append(&c->envelope, piece->envelope);
}

static int receive_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct compression_layer *c = (struct compression_layer *)l;
    struct tc_piece opened = *piece;
    if (!is_compressed(piece))
        return tc_layer_up(l, side, piece);
    empty_buffer(&c->plain);
    const int status = tc_decompress(l->link->compression, piece->payload, TC_PIECE_PAYLOAD_MAX, &c->plain);
    if (status == TC_EMEMORY || (status == 0 && write_envelope(c, piece)))
        return TC_EMEMORY;
    if (status == TC_ELIMIT)
        tc_layer_note(l, side, "a message has more than 32 MiB after decompression, and is left compressed");
    if (status) {
        opened.flags |= TC_PIECE_PLAIN;
    } else {
        opened.payload = tc_bytes_slice(&c->plain);
        opened.envelope = tc_bytes_slice(&c->envelope);
    }
    return tc_layer_up(l, side, &opened);
}

/* Puts the compressed bytes and the inner envelope back. Returns the digest; NULL: the envelope is absent or damaged.
 */
static const uint8_t *open_envelope(struct tc_piece *piece)
{
    struct tc_cursor envelope = tc_cursor_over(piece->envelope);
    const size_t size = tc_cursor_u32(&envelope);
    const struct tc_slice digest = tc_cursor_bytes(&envelope, DIGEST_SIZE);
    piece->payload = tc_cursor_bytes(&envelope, size);
    piece->envelope = tc_cursor_ok(&envelope) ? tc_cursor_rest(&envelope) : (struct tc_slice){0};
    return tc_cursor_ok(&envelope) ? digest.data : NULL;
}

static void restore_piece(struct tc_piece *piece)
{
    if (is_compressed(piece))
        open_envelope(piece);
}

static int send_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct compression_layer *c = (struct compression_layer *)l;
    struct tc_piece packed = *piece;
    uint8_t digest[DIGEST_SIZE];
    packed.flags &= (uint8_t)~TC_PIECE_PLAIN;
    if (!is_compressed(piece))
        return tc_layer_down(l, side, &packed);
    const uint8_t *came = open_envelope(&packed);
    crypto_generichash(digest, sizeof digest, piece->payload.data, piece->payload.len, NULL, 0);
    if (came && memcmp(digest, came, sizeof digest) == 0)
        return tc_layer_down(l, side, &packed);
    empty_buffer(&c->packed);
    const int status = tc_compress(l->link->compression, piece->payload, &c->packed);
    packed.payload = tc_bytes_slice(&c->packed);
    return status ? status : tc_layer_down(l, side, &packed);
}

static void destroy_layer(struct tc_layer *l)
{
    struct compression_layer *c = (struct compression_layer *)l;
    tc_bytes_free(&c->plain);
    tc_bytes_free(&c->envelope);
    tc_bytes_free(&c->packed);
}

const struct tc_layer_class tc_compression_layer = {
    .name = "compression",
    .role = TC_LAYER_COMPRESSION,
    .size = sizeof(struct compression_layer),
    .receive = receive_piece,
    .send = send_piece,
    .restore = restore_piece,
    .destroy = destroy_layer,
};
