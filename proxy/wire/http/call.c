#include "call.h"

#include "proxy/base/bytes.h"
#include "proxy/protocol/protocol.h"

#include <string.h>

static uint8_t *write_be(uint8_t *at, uint32_t value, size_t bytes)
{
    tc_store_be(at, bytes, value);
    return at + bytes;
}

int64_t tc_call_frame(struct tc_slice in)
{
    if (in.len < 4)
        return TC_FRAME_PARTIAL;
    const uint32_t length = tc_load_be(in.data, 4);
    if (length < TC_CALL_HEAD - 4 || length > TC_LARGE_FRAME_MAX - 4)
        return TC_FRAME_MALFORMED;
    return in.len - 4 < length ? TC_FRAME_PARTIAL : (int64_t)length + 4;
}

int tc_call_read(struct tc_slice frame, struct tc_http_call *out)
{
    if (frame.len == 0 || tc_call_frame(frame) != (int64_t)frame.len)
        return TC_EMALFORMED;
    const size_t path = tc_load_be(frame.data + 11, 2);
    const uint8_t part = frame.data[4];
    if (part < TC_CALL_REQUEST || part > TC_CALL_SOCKET || path > frame.len - TC_CALL_HEAD)
        return TC_EMALFORMED;
    *out = (struct tc_http_call){.part = (enum tc_call_part)part,
                                 .stream = tc_load_be(frame.data + 5, 4),
                                 .status = (uint16_t)tc_load_be(frame.data + 9, 2),
                                 .path = {frame.data + TC_CALL_HEAD, path},
                                 .body = {frame.data + TC_CALL_HEAD + path, frame.len - TC_CALL_HEAD - path}};
    return 0;
}

size_t tc_call_size(const struct tc_http_call *call)
{
    return TC_CALL_HEAD + call->path.len + call->body.len;
}

void tc_call_write(const struct tc_http_call *call, uint8_t *at)
{
    at = write_be(at, (uint32_t)(tc_call_size(call) - 4), 4);
    *at++ = (uint8_t)call->part;
    at = write_be(at, call->stream, 4);
    at = write_be(at, call->status, 2);
    at = write_be(at, (uint32_t)call->path.len, 2);
    if (call->path.len > 0)
        memcpy(at, call->path.data, call->path.len);
    if (call->body.len > 0)
        memcpy(at + call->path.len, call->body.data, call->body.len);
}

uint32_t tc_call_stream(const uint8_t *frame)
{
    return tc_load_be(frame + 5, 4);
}

void tc_call_set_stream(uint8_t *frame, uint32_t stream)
{
    write_be(frame + 5, stream, 4);
}

static void remove_body(struct tc_http_call *call)
{
    call->body = (struct tc_slice){NULL, 0};
    call->status = call->part == TC_CALL_ANSWER ? TC_CALL_LONG_ANSWER : TC_CALL_LONG;
}

int tc_call_append(struct tc_http_call call, struct tc_bytes *frames, bool *is_long)
{
    *is_long = tc_call_size(&call) > TC_LARGE_FRAME_MAX;
    if (*is_long)
        remove_body(&call);
    const size_t size = tc_call_size(&call);
    uint8_t *at = tc_bytes_reserve(frames, size);
    if (!at)
        return TC_EMEMORY;
    tc_call_write(&call, at);
    frames->len += size;
    return 0;
}

int tc_call_hand_out(struct tc_http_call call, unsigned side, struct tc_transport_io *io)
{
    const bool is_passed = call.stream == TC_CALL_PASSED;
    bool is_long;
    io->long_waits[side] |= !is_passed;
    return tc_call_append(call, is_passed ? &io->passed[side] : &io->frames[side], &is_long);
}

int tc_call_report_long(struct tc_http_call call, uint64_t len, unsigned side, struct tc_transport_io *io)
{
    remove_body(&call);
    call.stream = TC_CALL_PASSED;
    io->long_passed[side] = len;
    return tc_call_hand_out(call, side, io);
}
