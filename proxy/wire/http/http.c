/* Chooses the version of HTTP by the first bytes of a connection. A client of HTTP/2 begins with "PRI "; its server may
 * speak first, and begins with the length of a SETTINGS frame, of which the first byte is 0 (RFC 9113, 3.4).
 *
 * The links http, grpc and websocket each carry HTTP/1.0, HTTP/1.1, HTTP/2, gRPC and WebSocket. With TLS, the nodes
 * choose by ALPN as they would directly. The `path` of a message is the path of its request, its gRPC method, or the
 * path of the WebSocket's upgrade request. The upgrade request itself is no message. Entries of `says` match a
 * WebSocket message as they match a request.
 *
 * Compression:
 *
 * - gzip and deflate (Content-Encoding, grpc-encoding, permessage-deflate) are inflated for scripts and oracles. An
 *   unchanged message is forwarded with its original bytes.
 * - A changed HTTP body is compressed again. A changed gRPC or WebSocket message is sent uncompressed.
 * - Once a compressed WebSocket message was dropped, changed or overtaken, later messages in that direction are sent
 *   uncompressed.
 *
 * Faults (a gRPC call with one message counts as unary):
 *
 * - If a request or its answer is dropped, the caller waits until its own deadline. With HTTP/1.1, the caller gets
 *   no later answer on that connection, and does not see the target close it. Other calls of HTTP/2 go on.
 * - If a correct replica still waits for a dropped call when the run ends, a halt accuses no replica.
 * - A request that is repeated or sent by a script is a separate call. Its answer reaches no node. Scripts and
 *   oracles do get the answer to a script's call.
 * - A call gets only one answer. c:send replaces an answer that waits as hold("answer").
 * - In a gRPC stream or WebSocket, a dropped message is simply missing, and an added message joins the stream.
 * - During an attack, an HTTP/1.1 target gets a request only after it has answered the previous request. If it
 *   closes the connection after each answer, a repetition is lost. A script's request then gets a new connection, as
 *   it does if its link has none.
 *
 * Without an attack on messages, a body is forwarded as it arrives, and oracles see it when it is complete. During
 * such an attack, the body is collected for the script. These bodies are streamed even then, and no script sees them
 * or their events:
 *
 * - A body that began before the attack, or is incomplete when the attack ends.
 * - A body without Content-Length of the type text/event-stream, multipart/x-mixed-replace, application/x-ndjson,
 *   application/ndjson, application/jsonl, application/json-seq or application/stream+json.
 * - A body without Content-Length that answers a request which is still streaming, or of which more arrives after a
 *   second.
 *
 * Limits:
 *
 * - A message above 64 MiB less 65 KiB, before or after inflating, is forwarded undecoded. On a WebSocket, so is all
 *   that follows in its direction.
 * - Headers may have 64 KiB in HTTP/1.1 and 1 MiB in HTTP/2, and 1,024 requests may be pipelined. Beyond that, the
 *   connection is reset and the run is inconclusive.
 * - Beyond 16,384 open calls of HTTP/2, the caller waits.
 * - zstd, Brotli, Snappy, other upgrades (also h2c), CONNECT, other WebSocket extensions and WebSocket over HTTP/2
 *   are forwarded undecoded. If such messages may be votes, safety stays open. */
#include "call.h"
#include "version.h"

#include <stdlib.h>
#include <string.h>

#define MAGIC     "PRI "
#define MAGIC_LEN 4

const struct tc_http_options tc_http_defaults = {.dropped_status = TC_HTTP_SILENT,
                                                 .dropped_grpc_status = TC_HTTP_SILENT};

struct tc_transport {
    struct tc_http_options options;
    const struct tc_transport_class *version; /* the assumed one while `inner` is NULL */
    struct tc_transport *inner;
    size_t matched; /* bytes of MAGIC that the dialler has sent while `inner` is NULL */
};

static struct tc_transport *create(const struct tc_transport_config *config, const struct tc_transport_class *assumed)
{
    struct tc_transport *t = malloc(sizeof *t);
    if (t)
        *t = (struct tc_transport){.options = config->http ? *config->http : tc_http_defaults, .version = assumed};
    return t;
}

static struct tc_transport *create_http1(const struct tc_transport_config *config)
{
    return create(config, &tc_http1_version);
}

static struct tc_transport *create_http2(const struct tc_transport_config *config)
{
    return create(config, &tc_http2_version);
}

static int choose_version(struct tc_transport *t, const struct tc_transport_class *version)
{
    t->version = version;
    t->inner = version->create(&(struct tc_transport_config){.http = &t->options});
    return t->inner ? 0 : TC_EMEMORY;
}

static int http_start(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    return 0;
}

static int http_receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                        struct tc_error *err)
{
    int status = 0;
    if (wire.len == 0)
        return 0;
    if (!t->inner) {
        const size_t len = wire.len < MAGIC_LEN - t->matched ? wire.len : MAGIC_LEN - t->matched;
        const bool is_http2 = side == 0 ? memcmp(wire.data, &MAGIC[t->matched], len) == 0 : wire.data[0] == 0;
        if (side == 0 && is_http2 && t->matched + len < MAGIC_LEN) {
            t->matched += len;
            return 0;
        }
        status = choose_version(t, is_http2 ? &tc_http2_version : &tc_http1_version);
    }
    if (status == 0 && t->matched > 0)
        status = t->version->receive(t->inner, 0, (struct tc_slice){(const uint8_t *)MAGIC, t->matched}, io, err);
    t->matched = 0;
    io->needs_flush = true;
    return status ? status : t->version->receive(t->inner, side, wire, io, err);
}

static int http_send(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    const int status = t->inner ? 0 : choose_version(t, t->version);
    return status ? status : t->version->send(t->inner, side, frame);
}

static int http_flush(struct tc_transport *t, struct tc_transport_io *io)
{
    return t->inner ? t->version->flush(t->inner, io) : 0;
}

static void http_drop_waiting(struct tc_transport *t, unsigned side)
{
    if (t->inner)
        t->version->drop_waiting(t->inner, side);
}

static void http_drop(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    if (t->inner)
        t->version->drop(t->inner, side, frame);
}

static bool http_awaits_dropped(const struct tc_transport *t)
{
    return t->inner && t->version->awaits_dropped(t->inner);
}

static int http_end(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    io->needs_flush = true;
    return t->inner ? t->version->end(t->inner, side, io, err) : 0;
}

static bool http_is_open(const struct tc_transport *t)
{
    return true;
}

static enum tc_frame_role http_get_role(struct tc_slice frame)
{
    struct tc_http_call call;
    if (tc_call_read(frame, &call) || call.part == TC_CALL_SOCKET)
        return TC_ROLE_NONE;
    return call.part == TC_CALL_REQUEST ? TC_ROLE_REQUEST : TC_ROLE_ANSWER;
}

static void http_destroy(struct tc_transport *t)
{
    if (t && t->inner)
        t->version->destroy(t->inner);
    free(t);
}

#define MEMBERS                                                                                                        \
    .start = http_start, .receive = http_receive, .send = http_send, .flush = http_flush,                              \
    .drop_waiting = http_drop_waiting, .drop = http_drop, .awaits_dropped = http_awaits_dropped, .end = http_end,      \
    .open = http_is_open, .role = http_get_role, .destroy = http_destroy

const struct tc_transport_class tc_http1_transport = {.name = "http", .create = create_http1, MEMBERS};
const struct tc_transport_class tc_http2_transport = {.name = "http2", .create = create_http2, MEMBERS};
