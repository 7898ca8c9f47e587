#include "piece.h"

#include "proxy/base/cursor.h"

#include <assert.h>
#include <string.h>

#define STREAM_AT 5

int64_t tc_piece_frame(struct tc_slice in)
{
    if (in.len < TC_PIECE_HEAD)
        return 0;
    struct tc_cursor c = tc_cursor_over(in);
    const uint64_t size = (uint64_t)tc_cursor_u32(&c) + 4;
    tc_cursor_bytes(&c, 5);
    const uint64_t name = tc_cursor_u16(&c);
    const uint64_t envelope = tc_cursor_u32(&c);
    const uint64_t front = TC_PIECE_HEAD + name + envelope;
    if (name > TC_PIECE_NAME_MAX || envelope > TC_PIECE_ENVELOPE_MAX || size < front ||
        size - front > TC_PIECE_PAYLOAD_MAX)
        return -1;
    return size <= in.len ? (int64_t)size : 0;
}

int tc_piece_read(struct tc_slice frame, struct tc_piece *out)
{
    if (frame.len == 0 || tc_piece_frame(frame) != (int64_t)frame.len)
        return TC_EMALFORMED;
    struct tc_cursor c = tc_cursor_over(frame);
    tc_cursor_u32(&c);
    out->flags = tc_cursor_u8(&c);
    out->stream = tc_cursor_u32(&c);
    const size_t name = tc_cursor_u16(&c);
    const size_t envelope = tc_cursor_u32(&c);
    out->name = tc_cursor_bytes(&c, name);
    out->envelope = tc_cursor_bytes(&c, envelope);
    out->payload = tc_cursor_bytes(&c, tc_cursor_left(&c));
    return 0;
}

size_t tc_piece_size(const struct tc_piece *piece)
{
    if (piece->name.len > TC_PIECE_NAME_MAX || piece->envelope.len > TC_PIECE_ENVELOPE_MAX ||
        piece->payload.len > TC_PIECE_PAYLOAD_MAX)
        return 0;
    return TC_PIECE_HEAD + piece->name.len + piece->envelope.len + piece->payload.len;
}

void tc_piece_write(const struct tc_piece *piece, uint8_t *at)
{
    const size_t size = tc_piece_size(piece);
    assert(size >= TC_PIECE_HEAD);
    struct tc_writer w = tc_writer_into(at, size);
    tc_writer_u32(&w, (uint32_t)size - 4);
    tc_writer_u8(&w, piece->flags);
    tc_writer_u32(&w, piece->stream);
    tc_writer_u16(&w, (uint16_t)piece->name.len);
    tc_writer_u32(&w, (uint32_t)piece->envelope.len);
    tc_writer_slice(&w, piece->name);
    tc_writer_slice(&w, piece->envelope);
    tc_writer_slice(&w, piece->payload);
}

int tc_piece_append(const struct tc_piece *piece, struct tc_bytes *frames)
{
    const size_t size = tc_piece_size(piece);
    if (size == 0)
        return TC_ELIMIT;
    uint8_t *at = tc_bytes_reserve(frames, size);
    if (!at)
        return TC_EMEMORY;
    tc_piece_write(piece, at);
    frames->len += size;
    return 0;
}

bool tc_piece_read_dialler(const struct tc_piece *piece, uint16_t *node)
{
    if (piece->flags != 0 || piece->payload.len != 2 || piece->name.len != sizeof TC_PIECE_DIALLER - 1 ||
        memcmp(piece->name.data, TC_PIECE_DIALLER, piece->name.len) != 0)
        return false;
    *node = (uint16_t)(piece->payload.data[0] << 8 | piece->payload.data[1]);
    return true;
}

uint32_t tc_piece_stream(struct tc_slice frame)
{
    struct tc_cursor c = tc_cursor_over(frame);
    tc_cursor_bytes(&c, STREAM_AT);
    return tc_cursor_u32(&c);
}

void tc_piece_set_stream(uint8_t *frame, uint32_t stream)
{
    struct tc_writer w = tc_writer_into(frame + STREAM_AT, 4);
    tc_writer_u32(&w, stream);
}
