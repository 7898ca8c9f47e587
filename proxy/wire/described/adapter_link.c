/* The transport of link = adapter { }. Every message is written anew, since the state of the sender's encoder is not
 * that of the adapter's once one message was dropped or changed. */
#include "parts.h"
#include "proxy/base/random.h"
#include "proxy/wire/schema/json.h"

#include <stdlib.h>

#define LENGTH_SIZE 4
#define RECENT      256 /* messages that are known to be the sender's own */

struct tc_transport {
    struct tc_described *p;
    struct tc_arena arena;
    uint64_t number;
    uint16_t nodes[2];
    /* By the side on which the bytes are received: */
    bool is_begun[2];
    bool is_raw[2];         /* the adapter failed: bytes pass as they come */
    struct tc_bytes out[2]; /* for the other side, until the next flush */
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

static int start(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    return t->p ? 0 : tc_error_set(err, TC_EMALFORMED, "only a run's own trace of this protocol can be read");
}

/* A request about the stream that is received on `side`. */
static struct tc_adapter_request begin_request(struct tc_transport *t, const char *op, unsigned side,
                                               struct tc_slice about)
{
    struct tc_adapter_request request = {.p = t->p, .arena = &t->arena, .op = op, .about = about};
    tc_arena_reset(&t->arena);
    t->is_begun[side] = true;
    tc_adapter_add_number(&request, "stream", t->number << 1 | side);
    return request;
}

/* Keeps the latest failure; between replicas it may have hidden a vote. */
static void doubt(const struct tc_transport *t)
{
    if (t->nodes[0] < TC_REPLICAS_MAX && t->nodes[1] < TC_REPLICAS_MAX)
        tc_described_doubt(t->p);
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
    if (!tc_fields_find(request->answer, "messages"))
        return tc_adapter_fail(request, "expected an answer with \"messages\", a list");
    for (size_t i = 0; rc == 0 && i < count; i++) {
        const bool is_object =
            tc_fields_get(request->answer, "messages", i, &message) == 0 && message.type == TC_FIELD_MESSAGE;
        const struct tc_slice json = is_object ? tc_json_source(message.message) : (struct tc_slice){NULL, 0};
        if (json.len == 0 || json.len > TC_LARGE_FRAME_MAX - LENGTH_SIZE)
            return tc_adapter_fail(request, "expected objects of at most 64 MiB in \"messages\"");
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
    return rc != 0 ? rc : tc_bytes_append(&io->wire[!side], passed);
}

static int receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                   struct tc_error *err)
{
    const size_t before = io->frames[side].len;
    int rc = t->is_raw[side] ? TC_ESCRIPT : read_messages(t, side, wire, io);
    if (rc == TC_ESCRIPT) {
        if (!t->is_raw[side])
            doubt(t);
        t->is_raw[side] = true;
        io->frames[side].len = before;
        rc = tc_bytes_append(&t->out[side], wire);
        rc = rc != 0 ? rc : tc_bytes_append(&io->wire[!side], tc_bytes_slice(&t->out[side]));
        t->out[side].len = 0;
    }
    return rc == 0 ? 0 : tc_error_set(err, rc, "no memory for the messages of a connection");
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
    const struct tc_slice json = {frame.data + LENGTH_SIZE, frame.len - LENGTH_SIZE};
    struct tc_adapter_request request = begin_request(t, "write", !side, json);
    struct tc_slice bytes = json; /* what an attack has damaged arrives as damage */
    struct tc_fields fields;
    request.is_forged = !is_recent(t, json);
    if (tc_json_codec.decode(NULL, NULL, json, &t->arena, &fields, NULL) != 0) {
        tc_bytes_free(&request.text);
        return tc_bytes_append(&t->out[!side], bytes);
    }
    tc_adapter_add_json(&request, "message", json);
    if (tc_adapter_send(&request, false) == 0 && tc_adapter_take_bytes(&request, "bytes", &bytes) == 0)
        return tc_bytes_append(&t->out[!side], bytes);
    if (!request.is_forged)
        doubt(t);
    return TC_EUNSUPPORTED;
}

static int flush(struct tc_transport *t, struct tc_transport_io *io)
{
    int rc = 0;
    for (unsigned side = 0; rc == 0 && side < 2; side++) {
        rc = tc_bytes_append(&io->wire[!side], tc_bytes_slice(&t->out[side]));
        t->out[side].len = 0;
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

static const uint8_t *get_peer(const struct tc_transport *t, unsigned side)
{
    return NULL;
}

static void destroy(struct tc_transport *t)
{
    for (unsigned side = 0; t && side < 2; side++) {
        if (t->is_begun[side] && t->p->adapter.ask) {
            struct tc_adapter_request request = begin_request(t, "close", side, (struct tc_slice){NULL, 0});
            request.is_forged = true; /* any answer will do */
            (void)tc_adapter_send(&request, false);
        }
        tc_bytes_free(&t->out[side]);
    }
    if (t)
        tc_arena_free(&t->arena);
    free(t);
}

const struct tc_transport_class tc_adapter_transport = {.name = "adapter",
                                                        .create = create,
                                                        .start = start,
                                                        .receive = receive,
                                                        .send = send_frame,
                                                        .flush = flush,
                                                        .drop_waiting = drop_waiting,
                                                        .open = is_open,
                                                        .peer = get_peer,
                                                        .destroy = destroy};
