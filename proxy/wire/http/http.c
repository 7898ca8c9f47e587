/* Chooses the version of HTTP by the first bytes of a connection. A client of HTTP/2 begins with "PRI "; its server may
 * speak first, and begins with the length of a SETTINGS frame, of which the first byte is 0 (RFC 9113, 3.4).
 *
 * 'turncoat help link' describes compression, faults, streamed bodies and the limits. */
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
