/* The transport of link = adapter { }. Every message is written anew, since the state of the sender's encoder is not
 * that of the adapter's once one message was dropped or changed. For the same reason a stream can go back to the
 * sender's own bytes after a failure only if the receiver has had none of the adapter's. Otherwise the connection is
 * reset, and later ones pass as they come.
 *
 * An adapter that has announced handshakes also gets `open`, and its answers may have `reply`, `pending` and `hang_up`.
 * Other adapters get no new request, and these members mean nothing in their answers. */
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
    bool is_begun;  /* the adapter knows it */
    bool has_ended; /* its sender has closed it */
    struct tc_bytes kept;
    struct tc_bytes early; /* frames that wait for the end of the handshakes */
    struct tc_bytes out;   /* for the receiver, until the next flush */
};

struct tc_transport {
    struct tc_described *p;
    struct tc_arena arena;
    uint64_t number;
    uint16_t nodes[2];
    bool is_pending;          /* a handshake with one of the nodes is not finished */
    bool is_attacked;         /* it has carried a message that an attack made */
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

/* A request about the stream that is received on `side`. */
static struct tc_adapter_request begin_request(struct tc_transport *t, const char *op, unsigned side,
                                               struct tc_slice about)
{
    struct tc_adapter_request request = {.p = t->p, .arena = &t->arena, .op = op, .about = about};
    tc_arena_reset(&t->arena);
    t->streams[side].is_begun = true;
    tc_adapter_add_number(&request, "stream", t->number << 1 | side);
    if (t->p->adapter.has_handshakes)
        tc_adapter_add_number(&request, "connection", t->number);
    return request;
}

/* After a handshake the directions share their keys, so one cannot go back to the sender's bytes without the other. */
static void change_stream(struct tc_transport *t, unsigned side, void (*change)(struct tc_transport *, struct stream *))
{
    change(t, &t->streams[side]);
    if (t->p->adapter.has_handshakes)
        change(t, &t->streams[!side]);
}

static void mark_written(struct tc_transport *t, struct stream *stream)
{
    stream->state = STREAM_WRITTEN;
    tc_bytes_free(&stream->kept);
}

/* After a failure on the sender's own bytes. Between replicas it may have hidden a vote. */
static void give_up(struct tc_transport *t, struct stream *stream)
{
    if (is_between_replicas(t))
        tc_described_doubt(t->p);
    t->is_pending = false;
    tc_bytes_free(&stream->early);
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

static bool is_member(const struct tc_adapter_request *request, const char *name, const char *json)
{
    struct tc_slice text;
    return tc_json_member(request->answer, name, request->arena, &text) == 0 && tc_slice_is(text, json);
}

/* Queues the answer's `bytes` for the receiver of the stream, and its `reply` for the sender. Both are optional. */
static int queue_output(struct tc_transport *t, unsigned side, const struct tc_adapter_request *request)
{
    struct tc_slice onward = {NULL, 0}, reply = {NULL, 0};
    int rc = 0;
    if (tc_fields_length(request->answer, "bytes") > 0)
        rc = tc_adapter_take_bytes(request, "bytes", &onward);
    if (rc == 0 && t->p->adapter.has_handshakes && tc_fields_length(request->answer, "reply") > 0)
        rc = tc_adapter_take_bytes(request, "reply", &reply);
    if (rc != 0)
        return rc;
    if (onward.len > 0 || reply.len > 0 || t->streams[side].kept.len > TC_LARGE_FRAME_MAX)
        change_stream(t, side, mark_written);
    rc = tc_bytes_append(&t->streams[side].out, onward);
    return rc != 0 ? rc : tc_bytes_append(&t->streams[!side].out, reply);
}

/* Follows the answer to `open` or `read`. TC_EREFUSED: the adapter hangs up. Unless an attack has provoked that, the
 * adapter may have a wrong key, and the replicas must not be blamed for the missing link. */
static int follow_answer(struct tc_transport *t, unsigned side, struct tc_adapter_request *request)
{
    struct tc_field_value value;
    const int rc = queue_output(t, side, request);
    if (rc != 0 || !t->p->adapter.has_handshakes)
        return rc;
    if (tc_fields_get(request->answer, "hang_up", 0, &value) == 0 && value.bytes.len > 0 &&
        !is_member(request, "hang_up", "null")) {
        request->is_forged = t->is_attacked;
        (void)tc_adapter_fail_quoting(request, "it hung up: ", value.bytes);
        if (is_between_replicas(t) && !t->is_attacked)
            tc_described_doubt(t->p);
        return TC_EREFUSED;
    }
    t->is_pending &= is_member(request, "pending", "true");
    if (is_between_replicas(t)) {
        t->p->adapter.has_begun_handshake = true;
        t->p->adapter.has_finished_handshake |= !t->is_pending;
    }
    if (t->is_pending && t->streams[side].early.len > TC_LARGE_FRAME_MAX)
        return tc_adapter_fail_expecting(request, "no \"pending\" after 64 MiB of messages");
    return 0;
}

static int read_messages(struct tc_transport *t, unsigned side, struct tc_slice wire)
{
    struct tc_adapter_request request = begin_request(t, "read", side, wire);
    tc_adapter_add_number(&request, "from", t->nodes[side]);
    tc_adapter_add_number(&request, "to", t->nodes[!side]);
    tc_adapter_add_bytes(&request, "bytes", wire);
    int rc = tc_adapter_send(&request, false);
    if (rc == 0)
        rc = add_frames(t, &request, &t->streams[side].early);
    return rc != 0 ? rc : follow_answer(t, side, &request);
}

static int flush(struct tc_transport *t, struct tc_transport_io *io)
{
    int rc = 0;
    for (unsigned side = 0; rc == 0 && side < 2; side++) {
        rc = tc_bytes_append(&io->wire[!side], tc_bytes_slice(&t->streams[side].out));
        t->streams[side].out.len = 0;
        /* A node may send a message and close before the other has finished its handshake. */
        io->holds_end[side] = t->streams[side].early.len > 0 && !t->streams[!side].has_ended;
    }
    return rc;
}

/* Hands the engine what `open` or `read` has yielded. `rc` is the result of that request. */
static int hand_over(struct tc_transport *t, unsigned side, int rc, struct tc_transport_io *io, struct tc_error *err)
{
    if (rc == TC_EREFUSED && flush(t, io) == 0)
        return tc_error_set(err, rc, "%s", t->p->last.text);
    if (rc == TC_ESCRIPT) {
        change_stream(t, side, give_up);
        rc = 0;
    }
    for (unsigned i = 0; rc == 0 && !t->is_pending && i < 2; i++) {
        rc = tc_bytes_append(&io->frames[i], tc_bytes_slice(&t->streams[i].early));
        tc_bytes_free(&t->streams[i].early);
    }
    if (rc != 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for the messages of a connection");
    if (t->streams[side].state == STREAM_LOST)
        return tc_error_set(err, TC_ELIMIT, "a connection was reset after %s",
                            t->p->failure.code != 0 ? t->p->failure.text : t->p->last.text);
    io->needs_flush |= t->is_pending || t->streams[0].out.len > 0 || t->streams[1].out.len > 0;
    return 0;
}

static int start(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    if (!t->p)
        return tc_error_set(err, TC_EMALFORMED, "only a run's own trace of this protocol can be read");
    if (is_between_replicas(t) ? t->p->adapter.has_lost_replica : t->p->adapter.has_lost_client)
        t->streams[0].state = t->streams[1].state = STREAM_RAW;
    if (t->streams[0].state == STREAM_RAW || !t->p->adapter.has_handshakes)
        return 0;
    struct tc_adapter_request request = begin_request(t, "open", 0, (struct tc_slice){NULL, 0});
    tc_adapter_add_number(&request, "from", t->nodes[0]);
    tc_adapter_add_number(&request, "to", t->nodes[1]);
    t->is_pending = true;
    int rc = tc_adapter_send(&request, false);
    if (rc == 0)
        rc = follow_answer(t, 0, &request);
    if (rc == 0)
        rc = flush(t, io);
    return hand_over(t, 0, rc, io, err);
}

static int receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                   struct tc_error *err)
{
    struct stream *stream = &t->streams[side];
    int rc = 0;
    if (stream->state == STREAM_RAW || stream->state == STREAM_UNWRITTEN)
        rc = tc_bytes_append(stream->state == STREAM_RAW ? &stream->out : &stream->kept, wire);
    if (rc == 0 && (stream->state == STREAM_UNWRITTEN || stream->state == STREAM_WRITTEN))
        rc = read_messages(t, side, wire);
    return hand_over(t, side, rc, io, err);
}

static int end_stream(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    t->streams[side].has_ended = true;
    io->needs_flush |= t->is_pending;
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
    if (t->is_pending)
        return TC_EREFUSED;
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
                change_stream(t, !side, give_up);
            else if (t->p->error.code == 0)
                t->p->error = t->p->last;
            return stream->state == STREAM_RAW ? 0 : TC_EUNSUPPORTED;
        }
    }
    t->is_attacked |= is_forged;
    change_stream(t, !side, mark_written);
    return tc_bytes_append(&stream->out, bytes);
}

static void drop_waiting(struct tc_transport *t, unsigned side)
{
}

static bool is_open(const struct tc_transport *t)
{
    return !t->is_pending;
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
        tc_bytes_free(&t->streams[side].early);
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
                                                        .end = end_stream,
                                                        .open = is_open,
                                                        .destroy = destroy};
