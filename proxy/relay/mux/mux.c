/* Reads and writes the frames. */
#include "mux.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define HEAD_SIZE  sizeof(struct tc_mux_head)
#define IN_SIZE    (HEAD_SIZE + TC_MUX_PAYLOAD_MAX)
#define OUT_SIZE   (2 * IN_SIZE)
#define OUT_ENOUGH (256u << 10)

static const struct {
    enum tc_mux_sender sender;
    size_t least, most;
} kinds[] = {
#define TC_MUX_KIND(name, sender, least, most) {sender, least, most},
    TC_MUX_KINDS(TC_MUX_KIND)
#undef TC_MUX_KIND
};

/* Room for the descriptor of a lent socket. */
union control {
    struct cmsghdr header;
    char space[CMSG_SPACE(sizeof(int))];
};

static void fail_mux(struct tc_mux *mux, int reason)
{
    if (!mux->reason)
        mux->reason = reason;
    tc_loop_remove(mux->config.loop, &mux->in_watch);
    tc_loop_remove(mux->config.loop, &mux->out_watch);
}

/* ---- sending ---- */

static void handle_writable(void *self, uint32_t events);

/* A socket that serves both directions can be watched only once. */
static void watch_output(struct tc_mux *mux)
{
    const struct tc_mux_config *config = &mux->config;
    const bool has_output = mux->out_len > 0;
    int status = 0;
    if (config->in_fd == config->out_fd)
        status = tc_loop_mod(config->loop, &mux->in_watch, has_output ? EPOLLIN | EPOLLOUT : EPOLLIN);
    else if (!has_output)
        tc_loop_remove(config->loop, &mux->out_watch);
    else if (!tc_loop_watching(&mux->out_watch))
        status = tc_loop_add(config->loop, &mux->out_watch, config->out_fd, EPOLLOUT, handle_writable, mux);
    if (status)
        fail_mux(mux, EIO);
}

static void flush_output(struct tc_mux *mux)
{
    while (!mux->reason && mux->out_len > 0) {
        const uint8_t *bytes = mux->out + mux->out_at;
        const ssize_t sent = mux->is_socket ? send(mux->config.out_fd, bytes, mux->out_len, MSG_NOSIGNAL)
                                            : write(mux->config.out_fd, bytes, mux->out_len);
        if (sent < 0 && errno != EAGAIN && errno != EINTR)
            fail_mux(mux, errno == ECONNRESET ? EPIPE : errno);
        if (sent <= 0)
            break;
        mux->out_len -= (size_t)sent;
        mux->out_at = mux->out_len ? mux->out_at + (size_t)sent : 0;
    }
    if (!mux->reason)
        watch_output(mux);
    tc_mux_wake_streams(mux);
}

static void handle_writable(void *self, uint32_t events)
{
    flush_output(self);
}

/* Each write wakes the processes between the two ends, such as ssh and sshd. */
static void finish_turn(void *self)
{
    struct tc_mux *mux = self;
    if (!mux->is_corked)
        return;
    mux->is_corked = false;
    flush_output(mux);
}

bool tc_mux_is_congested(const struct tc_mux *mux)
{
    return mux->out_len >= OUT_ENOUGH;
}

void tc_mux_send(struct tc_mux *mux, enum tc_mux_kind kind, uint32_t id, int32_t value, struct tc_slice payload)
{
    const struct tc_mux_head head = {kind, id, value, (uint32_t)payload.len};
    const size_t size = HEAD_SIZE + payload.len;
    assert((kinds[kind].sender & mux->config.own) && payload.len >= kinds[kind].least);
    assert(payload.len <= kinds[kind].most);
    if (size > OUT_SIZE - mux->out_len)
        fail_mux(mux, ENOBUFS);
    if (mux->reason)
        return;
    if (mux->out_at >= OUT_ENOUGH || size > OUT_SIZE - mux->out_len - mux->out_at) {
        memmove(mux->out, mux->out + mux->out_at, mux->out_len);
        mux->out_at = 0;
    }
    uint8_t *end = mux->out + mux->out_at + mux->out_len;
    memcpy(end, &head, HEAD_SIZE);
    if (payload.len > 0)
        memcpy(end + HEAD_SIZE, payload.data, payload.len);
    mux->out_len += size;
    if (!mux->is_corked)
        flush_output(mux);
}

/* A Unix socket takes so few bytes completely or not at all. */
bool tc_mux_lend(struct tc_mux_stream *stream, enum tc_mux_kind kind, struct tc_slice payload)
{
    struct tc_mux *mux = stream->mux;
    struct tc_mux_head head = {kind, stream->id, 0, (uint32_t)payload.len};
    uint8_t bytes[HEAD_SIZE + TC_ENDS_SIZE];
    union control control = {0};
    struct iovec part = {bytes, HEAD_SIZE + payload.len};
    const struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control.space, .msg_controllen = sizeof control.space};
    assert(payload.len <= TC_ENDS_SIZE);
    if (mux->config.can_lend && mux->out_len > 0)
        flush_output(mux);
    if (!mux->config.can_lend || mux->reason || mux->out_len > 0)
        return false;
    memcpy(bytes, &head, HEAD_SIZE);
    if (payload.len > 0)
        memcpy(bytes + HEAD_SIZE, payload.data, payload.len);
    control.header =
        (struct cmsghdr){.cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(sizeof(int))};
    memcpy(CMSG_DATA(&control.header), &stream->fd, sizeof(int));
    return sendmsg(mux->config.out_fd, &message, MSG_NOSIGNAL) > 0;
}

/* ---- receiving ---- */

/* A call ends with the frame that has brought a socket, so that frame is the last one in the buffer. */
static ssize_t receive_bytes(struct tc_mux *mux)
{
    union control control;
    struct iovec part = {mux->in + mux->in_len, IN_SIZE - mux->in_len};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control.space, .msg_controllen = CMSG_LEN(sizeof(int))};
    if (!mux->config.can_lend)
        return read(mux->config.in_fd, part.iov_base, part.iov_len);
    const ssize_t got = recvmsg(mux->config.in_fd, &message, MSG_CMSG_CLOEXEC);
    const struct cmsghdr *header = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    if (header && header->cmsg_type == SCM_RIGHTS && header->cmsg_len == CMSG_LEN(sizeof(int)))
        memcpy(&mux->lent_fd, CMSG_DATA(header), sizeof(int));
    if (got > 0 && (message.msg_flags & MSG_CTRUNC))
        fail_mux(mux, EMFILE);
    return got;
}

static bool is_valid(const struct tc_mux *mux, const struct tc_mux_head *head)
{
    return head->kind < TC_MUX_KIND_COUNT && (kinds[head->kind].sender & ~mux->config.own) &&
           head->len >= kinds[head->kind].least && head->len <= kinds[head->kind].most;
}

/* Returns the number of bytes that it has used. */
static size_t handle_frames(struct tc_mux *mux)
{
    size_t at = 0;
    while (!mux->reason && mux->in_len - at >= HEAD_SIZE) {
        struct tc_mux_head head;
        memcpy(&head, mux->in + at, HEAD_SIZE);
        if (!is_valid(mux, &head))
            fail_mux(mux, EPROTO);
        if (mux->reason || mux->in_len - at - HEAD_SIZE < head.len)
            break;
        struct tc_mux_frame frame = {
            (enum tc_mux_kind)head.kind, head.id, head.value, {mux->in + at + HEAD_SIZE, head.len}, -1};
        at += HEAD_SIZE + head.len;
        if (at == mux->in_len && (frame.kind == TC_MUX_ACCEPTED || frame.kind == TC_MUX_DIALLED)) {
            frame.fd = mux->lent_fd;
            mux->lent_fd = -1;
        }
        if (!tc_mux_handle_stream(mux, &frame))
            mux->config.handle(mux->config.self, &frame);
    }
    return at;
}

static void handle_readable(void *self, uint32_t events)
{
    struct tc_mux *mux = self;
    const ssize_t got = receive_bytes(mux);
    mux->is_corked = true;
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        fail_mux(mux, got == 0 || errno == ECONNRESET ? EPIPE : errno);
    if (got > 0) {
        mux->heard_ns = tc_loop_now_ns(mux->config.loop);
        mux->in_len += (size_t)got;
        const size_t used = handle_frames(mux);
        mux->in_len -= used;
        memmove(mux->in, mux->in + used, mux->in_len);
    }
    if (mux->lent_fd >= 0)
        close(mux->lent_fd);
    mux->lent_fd = -1;
}

/* ---- opening and closing ---- */

static bool stop_blocking(int fd)
{
    return fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK) == 0;
}

int tc_mux_open(struct tc_mux *mux, const struct tc_mux_config *config)
{
    struct stat status;
    *mux = (struct tc_mux){.config = *config,
                           .heard_ns = tc_loop_refresh_ns(config->loop),
                           .in = malloc(IN_SIZE),
                           .out = malloc(OUT_SIZE),
                           .lent_fd = -1,
                           .is_socket = fstat(config->out_fd, &status) == 0 && S_ISSOCK(status.st_mode),
                           .next_id = config->own};
    if (!mux->in || !mux->out)
        return mux->reason = ENOMEM;
    tc_loop_on_turn(config->loop, finish_turn, mux);
    if (!stop_blocking(config->in_fd) || !stop_blocking(config->out_fd) ||
        tc_loop_add(config->loop, &mux->in_watch, config->in_fd, EPOLLIN, handle_readable, mux))
        mux->reason = errno;
    return mux->reason;
}

void tc_mux_close(struct tc_mux *mux)
{
    if (!mux->config.loop)
        return;
    fail_mux(mux, EPIPE);
    tc_loop_on_turn(mux->config.loop, NULL, NULL);
    for (struct tc_mux_stream *stream = tc_mux_next_stream(mux, NULL), *next; stream; stream = next) {
        next = tc_mux_next_stream(mux, stream);
        tc_mux_drop(stream);
    }
    free(mux->in);
    free(mux->out);
    *mux = (struct tc_mux){.reason = EPIPE};
}
