/* The transport of link = adapter { }. Every message is written anew, since the state of the sender's encoder is not
 * that of the adapter's once one message was dropped or changed. For the same reason a stream can go back to the
 * sender's own bytes after a failure only if the receiver has had none of the adapter's. Otherwise the connection is
 * reset, and later ones pass as they come. */
#include "parts.h"
#include "proxy/base/random.h"
#include "proxy/wire/schema/json.h"

#include <stdlib.h>

#define LENGTH_SIZE 4
#define RECENT      256 /* messages that are known to be the sender's own */

/* One direction of a connection. */
struct stream {
    enum {
        STREAM_UNWRITTEN = 0, /* nothing was forwarded yet: `kept` has all that came */
        STREAM_WRITTEN,       /* by the adapter */
        STREAM_RAW,           /* bytes pass as they come */
        STREAM_LOST           /* the adapter failed after it had written */
    } state;
    bool is_begun; /* the adapter knows it */
    struct tc_bytes kept;
    struct tc_bytes out; /* for the receiver, until the next flush */
};

struct tc_transport {
    struct tc_described *p;
    struct tc_arena arena;
    uint64_t number;
    uint16_t nodes[2];
    struct stream streams[2]; /* by the side on which the bytes are received */
    uint64_t recent[RECENT];
    uint32_t recent_next;
};

static struct tc_transport *create(const struct tc_transport_config *config)
{
    struct tc_transport *t = calloc(1, sizeof *t);
    if (!t)
        return NULL;
    t->p = tc_described_of(config->protocol);
    t->number = config->number;
    memcpy(t->nodes, config->nodes, sizeof t->nodes);
    tc_arena_init(&t->arena, TC_MESSAGE_ARENA_MAX);
    return t;
}

static bool is_between_replicas(const struct tc_transport *t)
{
    return t->nodes[0] < TC_REPLICAS_MAX && t->nodes[1] < TC_REPLICAS_MAX;
}

static int start(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    if (!t->p)
        return tc_error_set(err, TC_EMALFORMED, "only a run's own trace of this protocol can be read");
    if (is_between_replicas(t) ? t->p->adapter.has_lost_replica : t->p->adapter.has_lost_client)
        t->streams[0].state = t->streams[1].state = STREAM_RAW;
    return 0;
}

/* A request about the stream that is received on `side`. */
static struct tc_adapter_request begin_request(struct tc_transport *t, const char *op, unsigned side,
                                               struct tc_slice about)
{
    struct tc_adapter_request request = {.p = t->p, .arena = &t->arena, .op = op, .about = about};
    tc_arena_reset(&t->arena);
    t->streams[side].is_begun = true;
    tc_adapter_add_number(&request, "stream", t->number << 1 | side);
    return request;
}

static void mark_written(struct stream *stream)
{
    stream->state = STREAM_WRITTEN;
    tc_bytes_free(&stream->kept);
}

/* After a failure on the sender's own bytes. Between replicas it may have hidden a vote. */
static void give_up(struct tc_transport *t, struct stream *stream)
{
    if (is_between_replicas(t))
        tc_described_doubt(t->p);
    if (stream->state == STREAM_UNWRITTEN) {
        tc_bytes_free(&stream->out);
        stream->out = stream->kept;
        stream->kept = (struct tc_bytes){0};
        stream->state = STREAM_RAW;
        return;
    }
    stream->state = STREAM_LOST;
    *(is_between_replicas(t) ? &t->p->adapter.has_lost_replica : &t->p->adapter.has_lost_client) = true;
}

static int add_frame(struct tc_transport *t, struct tc_slice json, struct tc_bytes *frames)
{
    const uint8_t length[LENGTH_SIZE] = {(uint8_t)(json.len >> 24), (uint8_t)(json.len >> 16), (uint8_t)(json.len >> 8),
                                         (uint8_t)json.len};
    t->recent[t->recent_next++ % RECENT] = tc_random_fold_bytes(1, json);
    const int rc = tc_bytes_append(frames, (struct tc_slice){length, sizeof length});
    return rc != 0 ? rc : tc_bytes_append(frames, json);
}

static int add_frames(struct tc_transport *t, const struct tc_adapter_request *request, struct tc_bytes *frames)
{
    struct tc_field_value message;
    const size_t count = tc_fields_length(request->answer, "messages");
    int rc = 0;
    struct tc_slice list;
    if (tc_json_member(request->answer, "messages", &t->arena, &list) != 0 || list.len == 0 || list.data[0] != '[')
        return tc_adapter_fail_expecting(request, "\"messages\", a list");
    for (size_t i = 0; rc == 0 && i < count; i++) {
        const bool is_object =
            tc_fields_get(request->answer, "messages", i, &message) == 0 && message.type == TC_FIELD_MESSAGE;
        const struct tc_slice json = is_object ? tc_json_source(message.message) : (struct tc_slice){NULL, 0};
        if (json.len == 0 || json.len > TC_LARGE_FRAME_MAX - LENGTH_SIZE)
            return tc_adapter_fail_expecting(request, "objects of at most 64 MiB in \"messages\"");
        rc = add_frame(t, json, frames);
    }
    return rc;
}

static int read_messages(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io)
{
    struct tc_adapter_request request = begin_request(t, "read", side, wire);
    struct tc_slice passed = {NULL, 0};
    tc_adapter_add_number(&request, "from", t->nodes[side]);
    tc_adapter_add_number(&request, "to", t->nodes[!side]);
    tc_adapter_add_bytes(&request, "bytes", wire);
    int rc = tc_adapter_send(&request, false);
    if (rc == 0 && tc_fields_length(request.answer, "bytes") > 0)
        rc = tc_adapter_take_bytes(&request, "bytes", &passed);
    if (rc == 0)
        rc = add_frames(t, &request, &io->frames[side]);
    if (rc == 0 && (passed.len > 0 || t->streams[side].kept.len > TC_LARGE_FRAME_MAX))
        mark_written(&t->streams[side]);
    return rc != 0 ? rc : tc_bytes_append(&t->streams[side].out, passed);
}

static int receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                   struct tc_error *err)
{
    struct stream *stream = &t->streams[side];
    const size_t before = io->frames[side].len;
    int rc = 0;
    if (stream->state == STREAM_RAW || stream->state == STREAM_UNWRITTEN)
        rc = tc_bytes_append(stream->state == STREAM_RAW ? &stream->out : &stream->kept, wire);
    if (rc == 0 && (stream->state == STREAM_UNWRITTEN || stream->state == STREAM_WRITTEN))
        rc = read_messages(t, side, wire, io);
    if (rc == TC_ESCRIPT) {
        io->frames[side].len = before;
        give_up(t, stream);
    } else if (rc != 0) {
        return tc_error_set(err, rc, "no memory for the messages of a connection");
    }
    if (stream->state == STREAM_LOST)
        return tc_error_set(err, TC_ELIMIT, "the adapter failed in the middle of a connection: it was reset");
    io->needs_flush |= stream->out.len > 0;
    return 0;
}

static bool is_recent(const struct tc_transport *t, struct tc_slice json)
{
    const uint64_t hash = tc_random_fold_bytes(1, json);
    for (size_t i = 0; i < RECENT; i++)
        if (t->recent[i] == hash)
            return true;
    return false;
}

static int send_frame(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    if (frame.len < LENGTH_SIZE)
        return TC_EMALFORMED;
    struct stream *stream = &t->streams[!side];
    const struct tc_slice json = {frame.data + LENGTH_SIZE, frame.len - LENGTH_SIZE};
    const bool is_forged = !is_recent(t, json);
    if (stream->state == STREAM_RAW || stream->state == STREAM_LOST)
        return stream->state == STREAM_RAW && !is_forged ? 0 : TC_EUNSUPPORTED; /* 0: it was among the kept bytes */
    struct tc_adapter_request request = begin_request(t, "write", !side, json);
    struct tc_slice bytes = json; /* what an attack has damaged arrives as damage */
    struct tc_fields fields;
    request.is_forged = is_forged;
    if (tc_json_codec.decode(NULL, NULL, json, &t->arena, &fields, NULL) != 0) {
        tc_bytes_free(&request.text);
    } else {
        tc_adapter_add_json(&request, "message", json);
        if (tc_adapter_send(&request, false) != 0 || tc_adapter_take_bytes(&request, "bytes", &bytes) != 0) {
            if (!is_forged)
                give_up(t, stream);
            else if (t->p->error.code == 0)
                t->p->error = t->p->last;
            return stream->state == STREAM_RAW ? 0 : TC_EUNSUPPORTED;
        }
    }
    mark_written(stream);
    return tc_bytes_append(&stream->out, bytes);
}

static int flush(struct tc_transport *t, struct tc_transport_io *io)
{
    int rc = 0;
    for (unsigned side = 0; rc == 0 && side < 2; side++) {
        rc = tc_bytes_append(&io->wire[!side], tc_bytes_slice(&t->streams[side].out));
        t->streams[side].out.len = 0;
    }
    return rc;
}

static void drop_waiting(struct tc_transport *t, unsigned side)
{
}

static bool is_open(const struct tc_transport *t)
{
    return true;
}

static void destroy(struct tc_transport *t)
{
    for (unsigned side = 0; t && side < 2; side++) {
        if (t->streams[side].is_begun && t->p->adapter.ask) {
            struct tc_adapter_request request = begin_request(t, "close", side, (struct tc_slice){NULL, 0});
            request.is_forged = true; /* any answer will do */
            (void)tc_adapter_send(&request, false);
        }
        tc_bytes_free(&t->streams[side].kept);
        tc_bytes_free(&t->streams[side].out);
    }
    if (t)
        tc_arena_free(&t->arena);
    free(t);
}

const struct tc_transport_class tc_adapter_transport = {.name = "adapter",
                                                        .refusal =
                                                            "the adapter did not write a message: nothing was sent",
                                                        .create = create,
                                                        .start = start,
                                                        .receive = receive,
                                                        .send = send_frame,
                                                        .flush = flush,
                                                        .drop_waiting = drop_waiting,
                                                        .open = is_open,
                                                        .destroy = destroy};
