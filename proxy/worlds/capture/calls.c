#include "calls.h"

#include "proxy/wire/http/call.h"

#include <stdlib.h>

struct tc_capture_calls {
    const struct tc_transport_class *class;
    struct tc_transport *transport;
    struct tc_transport_io io;
    bool has_begun, has_frames;
};

struct tc_capture_calls *tc_capture_calls_new(const struct tc_transport_class *class,
                                              const struct tc_http_options *options)
{
    const struct tc_transport_config config = {.http = options};
    struct tc_capture_calls *calls = calloc(1, sizeof *calls);
    struct tc_error err;
    if (!calls)
        return NULL;
    calls->class = class;
    calls->io.is_passive = true;
    calls->transport = class->create(&config);
    if (calls->transport && class->start(calls->transport, &calls->io, &err) == 0)
        return calls;
    tc_capture_calls_free(calls);
    return NULL;
}

void tc_capture_calls_free(struct tc_capture_calls *calls)
{
    if (!calls)
        return;
    calls->class->destroy(calls->transport);
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&calls->io.wire[side]);
        tc_bytes_free(&calls->io.frames[side]);
        tc_bytes_free(&calls->io.passed[side]);
    }
    free(calls);
}

/* Forwards the frames, so that the transport knows which answers are awaited. What it would write is not needed. */
static int forward_frames(struct tc_capture_calls *calls, unsigned side, struct tc_slice frames)
{
    for (int64_t len; (len = tc_call_frame(frames)) > 0; frames.data += len, frames.len -= (size_t)len)
        if (calls->class->send(calls->transport, !side, (struct tc_slice){frames.data, (size_t)len}) == TC_EMEMORY)
            return TC_EMEMORY;
    const int status = calls->class->flush(calls->transport, &calls->io);
    calls->io.wire[0].len = calls->io.wire[1].len = 0;
    return status;
}

/* A run's own trace may begin with a frame from the server. In its place, HTTP/2 has the flags of SETTINGS, which are
 * 0, and HTTP/1.1 a slash. */
static bool is_frame_of_server(struct tc_slice bytes)
{
    return bytes.len > 4 && (bytes.data[4] == TC_CALL_ANSWER || bytes.data[4] == TC_CALL_SOCKET);
}

int tc_capture_calls_read(struct tc_capture_calls *calls, unsigned side, struct tc_slice bytes, struct tc_bytes *frames,
                          struct tc_error *err)
{
    struct tc_bytes *made = &calls->io.frames[side];
    calls->has_frames |= !calls->has_begun && side == 1 && is_frame_of_server(bytes);
    calls->has_begun = true;
    if (calls->has_frames)
        return tc_bytes_append(frames, bytes);
    int status = calls->class->receive(calls->transport, side, bytes, &calls->io, err);
    if (status == 0)
        status = tc_bytes_append(frames, tc_bytes_slice(&calls->io.passed[side]));
    if (status == 0)
        status = tc_bytes_append(frames, tc_bytes_slice(made));
    if (status == 0)
        status = forward_frames(calls, side, tc_bytes_slice(made));
    made->len = calls->io.passed[side].len = 0;
    return status;
}
