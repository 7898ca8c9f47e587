/* The streams of a multiplexer, and their flow control. turncoat's streams have odd ids, and the relay's even ones. */
#include "mux.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Smaller amounts than CREDIT_USUAL are credited later. Those of all streams together must leave room in the budget, so
 * CREDIT_LEAST applies while more than OWED_MAX is owed. */
#define CREDIT_USUAL (TC_MUX_WINDOW / 4)
#define CREDIT_LEAST (TC_MUX_BUDGET / TC_MUX_STREAMS_MAX / 2)
#define OWED_MAX     (TC_MUX_BUDGET / 4)
/* A sender forgets the bytes of a stream that it has finished, while they may still wait here. */
#define PENDING_MAX (TC_MUX_BUDGET + TC_MUX_BUDGET / 4)

/* ---- the table ---- */

static size_t get_bucket(uint32_t id)
{
    return id / 2 % TC_MUX_BUCKETS;
}

struct tc_mux_stream *tc_mux_find_stream(const struct tc_mux *mux, uint32_t id)
{
    struct tc_mux_stream *stream = mux->buckets[get_bucket(id)];
    while (stream && stream->id != id)
        stream = stream->next;
    return stream;
}

struct tc_mux_stream *tc_mux_next_stream(const struct tc_mux *mux, const struct tc_mux_stream *stream)
{
    struct tc_mux_stream *next = stream ? stream->next : NULL;
    for (size_t bucket = stream ? get_bucket(stream->id) + 1 : 0; !next && bucket < TC_MUX_BUCKETS; bucket++)
        next = mux->buckets[bucket];
    return next;
}

static uint32_t choose_id(struct tc_mux *mux)
{
    do
        mux->next_id += 2;
    while (mux->next_id == 0 || tc_mux_find_stream(mux, mux->next_id));
    return mux->next_id;
}

struct tc_mux_stream *tc_mux_add_stream(struct tc_mux *mux, uint32_t id, int fd)
{
    const bool is_wrong = id != 0 && (id % 2 == mux->next_id % 2 || tc_mux_find_stream(mux, id));
    struct tc_mux_stream *stream = is_wrong || mux->stream_count == TC_MUX_STREAMS_MAX ? NULL : malloc(sizeof *stream);
    if (!stream) {
        if (fd >= 0)
            close(fd);
        return NULL;
    }
    id = id ? id : choose_id(mux);
    *stream = (struct tc_mux_stream){.mux = mux, .next = mux->buckets[get_bucket(id)], .id = id, .fd = fd};
    mux->buckets[get_bucket(id)] = stream;
    mux->stream_count++;
    return stream;
}

void tc_mux_drop(struct tc_mux_stream *stream)
{
    struct tc_mux *mux = stream->mux;
    struct tc_mux_stream **at = &mux->buckets[get_bucket(stream->id)];
    while (*at != stream)
        at = &(*at)->next;
    *at = stream->next;
    mux->stream_count--;
    mux->unwritten -= stream->unwritten;
    mux->owed -= stream->owed;
    mux->pending -= stream->pending_len;
    tc_loop_remove(mux->config.loop, &stream->watch);
    if (stream->fd >= 0)
        close(stream->fd);
    free(stream->pending);
    free(stream);
}

static void abort_stream(struct tc_mux_stream *stream)
{
    const struct linger at_once = {.l_onoff = 1};
    if (stream->is_pumped)
        (void)setsockopt(stream->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    tc_mux_drop(stream);
}

void tc_mux_reset(struct tc_mux_stream *stream)
{
    struct tc_mux *mux = stream->mux;
    const uint32_t id = stream->id;
    abort_stream(stream);
    tc_mux_tell(mux, TC_MUX_RESET, id, 0);
}

/* ---- pumping ---- */

/* How many bytes the stream may send now. */
static size_t find_room(const struct tc_mux_stream *stream)
{
    const struct tc_mux *mux = stream->mux;
    const size_t own = TC_MUX_WINDOW - stream->unwritten, shared = TC_MUX_BUDGET - mux->unwritten;
    const size_t room = own < shared ? own : shared;
    if (stream->has_sent_finish || mux->reason || tc_mux_is_congested(mux))
        return 0;
    return room < TC_MUX_CHUNK_MAX ? room : TC_MUX_CHUNK_MAX;
}

static void handle_socket(void *self, uint32_t events);

/* epoll would report the hang-up of an idle socket again and again, so such a socket is not watched. */
static void watch_socket(struct tc_mux_stream *stream)
{
    struct tc_mux *mux = stream->mux;
    const uint32_t events = (find_room(stream) > 0 ? EPOLLIN : 0) | (stream->pending_len > 0 ? EPOLLOUT : 0);
    int status = 0;
    mux->has_waiter |= !(events & EPOLLIN) && !stream->has_sent_finish && stream->unwritten < TC_MUX_WINDOW;
    if (events == 0)
        tc_loop_remove(mux->config.loop, &stream->watch);
    else if (tc_loop_watching(&stream->watch))
        status = tc_loop_mod(mux->config.loop, &stream->watch, events);
    else
        status = tc_loop_add(mux->config.loop, &stream->watch, stream->fd, events, handle_socket, stream);
    if (status && !mux->reason)
        mux->reason = EIO;
}

void tc_mux_wake_streams(struct tc_mux *mux)
{
    if (!mux->has_waiter || mux->unwritten == TC_MUX_BUDGET || tc_mux_is_congested(mux))
        return;
    mux->has_waiter = false;
    for (struct tc_mux_stream *stream = NULL; (stream = tc_mux_next_stream(mux, stream));)
        if (stream->is_pumped)
            watch_socket(stream);
}

/* Returns how many of the bytes the socket has taken, or -1. */
static ssize_t write_socket(struct tc_mux_stream *stream, struct tc_slice bytes)
{
    const ssize_t sent = send(stream->fd, bytes.data, bytes.len, MSG_NOSIGNAL);
    if (sent < 0)
        return errno == EAGAIN || errno == EINTR ? 0 : -1;
    stream->owed += (uint32_t)sent;
    stream->mux->owed += (size_t)sent;
    if (stream->owed >= (stream->mux->owed > OWED_MAX ? CREDIT_LEAST : CREDIT_USUAL)) {
        stream->mux->owed -= stream->owed;
        tc_mux_tell(stream->mux, TC_MUX_CREDIT, stream->id, (int32_t)stream->owed);
        stream->owed = 0;
    }
    return sent;
}

/* False: the socket has failed. */
static bool write_pending(struct tc_mux_stream *stream)
{
    const ssize_t sent =
        stream->pending_len > 0 ? write_socket(stream, (struct tc_slice){stream->pending, stream->pending_len}) : 0;
    if (sent <= 0)
        return sent == 0;
    stream->pending_len -= (uint32_t)sent;
    stream->mux->pending -= (size_t)sent;
    memmove(stream->pending, stream->pending + sent, stream->pending_len);
    if (stream->pending_len == 0) {
        free(stream->pending);
        stream->pending = NULL;
    }
    return true;
}

/* False: the socket has failed. */
static bool read_socket(struct tc_mux_stream *stream)
{
    uint8_t bytes[TC_MUX_CHUNK_MAX];
    const size_t room = find_room(stream);
    const ssize_t got = room > 0 ? recv(stream->fd, bytes, room, 0) : -1;
    if (got < 0)
        return room == 0 || errno == EAGAIN || errno == EINTR;
    stream->has_sent_finish = got == 0;
    stream->unwritten += (uint32_t)got;
    stream->mux->unwritten += (size_t)got;
    tc_mux_send(stream->mux, got ? TC_MUX_DATA : TC_MUX_FINISH, stream->id, 0, (struct tc_slice){bytes, (size_t)got});
    return true;
}

/* Passes a FINISH on once all bytes are written, and frees the stream once both directions have ended. */
static void settle_stream(struct tc_mux_stream *stream)
{
    if (!stream->is_pumped)
        return;
    if (stream->has_finish && !stream->is_shut && stream->pending_len == 0) {
        stream->is_shut = true;
        (void)shutdown(stream->fd, SHUT_WR);
    }
    if (stream->is_shut && stream->has_sent_finish)
        tc_mux_drop(stream);
    else
        watch_socket(stream);
}

static void handle_socket(void *self, uint32_t events)
{
    struct tc_mux_stream *stream = self;
    stream->mux->is_corked = true;
    if (read_socket(stream) && write_pending(stream))
        settle_stream(stream);
    else
        tc_mux_reset(stream);
}

void tc_mux_pump(struct tc_mux_stream *stream)
{
    tc_loop_remove(stream->mux->config.loop, &stream->watch);
    stream->is_pumped = true;
    settle_stream(stream);
}

/* ---- frames ---- */

/* False: the sender has ignored its window or its own FINISH, or the bytes cannot be kept. */
static bool take_data(struct tc_mux_stream *stream, struct tc_slice bytes)
{
    if (stream->has_finish || bytes.len > TC_MUX_WINDOW - stream->pending_len)
        return false;
    ssize_t sent = stream->is_pumped && stream->pending_len == 0 ? write_socket(stream, bytes) : 0;
    sent = sent < 0 ? 0 : sent; /* handle_socket meets the failure again, after it has read what came before */
    const size_t rest = bytes.len - (size_t)sent;
    if (rest == 0)
        return true;
    uint8_t *pending =
        rest > PENDING_MAX - stream->mux->pending ? NULL : realloc(stream->pending, stream->pending_len + rest);
    if (!pending)
        return false;
    memcpy(pending + stream->pending_len, bytes.data + sent, rest);
    stream->pending = pending;
    stream->pending_len += (uint32_t)rest;
    stream->mux->pending += rest;
    return true;
}

static bool take_credit(struct tc_mux_stream *stream, int32_t amount)
{
    if (amount < 0 || (uint32_t)amount > stream->unwritten)
        return false;
    stream->unwritten -= (uint32_t)amount;
    stream->mux->unwritten -= (size_t)amount;
    return true;
}

bool tc_mux_handle_stream(struct tc_mux *mux, const struct tc_mux_frame *frame)
{
    if (frame->kind != TC_MUX_DATA && frame->kind != TC_MUX_CREDIT && frame->kind != TC_MUX_FINISH &&
        frame->kind != TC_MUX_RESET)
        return false;
    struct tc_mux_stream *stream = tc_mux_find_stream(mux, frame->id);
    if (!stream) /* it has ended here while the frame was on its way */
        return true;
    if (frame->kind == TC_MUX_RESET) {
        if (stream->is_pumped)
            (void)write_pending(stream);
        abort_stream(stream);
    } else if ((frame->kind == TC_MUX_DATA && !take_data(stream, frame->payload)) ||
               (frame->kind == TC_MUX_CREDIT && !take_credit(stream, frame->value))) {
        tc_mux_reset(stream);
    } else {
        stream->has_finish |= frame->kind == TC_MUX_FINISH;
        settle_stream(stream);
    }
    return true;
}
