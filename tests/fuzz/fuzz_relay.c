/* Arbitrary bytes at both ends of a relay. The first byte says what the others are: frames for turncoat, orders for the
 * relay, what a relay tells of a process, or a location. */
#define _GNU_SOURCE
#include "lua/host/config/location.h"
#include "proxy/commands/discover/recognise.h"
#include "proxy/relay/mux/mux.h"
#include "proxy/relay/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define INPUT_MAX   65536 /* bytes that a socket takes without a reader */
#define STREAMS_MAX 16

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns a socket from which the bytes can be read. The caller closes it, and `other`. */
static int offer_bytes(struct tc_slice bytes, int *other)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0 ||
        send(pair[1], bytes.data, bytes.len, MSG_NOSIGNAL) != (ssize_t)bytes.len)
        abort();
    (void)shutdown(pair[1], SHUT_WR);
    *other = pair[1];
    return pair[0];
}

struct receiver {
    struct tc_mux mux;
    int sockets[STREAMS_MAX];
    size_t count;
};

static void accept_stream(void *self, const struct tc_mux_frame *frame)
{
    struct receiver *receiver = self;
    if (frame->kind != TC_MUX_ACCEPTED || receiver->count == STREAMS_MAX)
        return;
    const int fd = offer_bytes(frame->payload, &receiver->sockets[receiver->count++]);
    struct tc_mux_stream *stream = tc_mux_add_stream(&receiver->mux, frame->id, fd);
    if (stream && frame->value == 0)
        tc_mux_pump(stream);
}

static void receive_frames(struct tc_slice bytes)
{
    struct receiver receiver = {0};
    struct tc_loop *loop = tc_loop_new(NULL);
    int other;
    const int fd = offer_bytes(bytes, &other);
    const struct tc_mux_config config = {loop, fd, fd, TC_FROM_TURNCOAT, true, accept_stream, &receiver};
    if (!loop || tc_mux_open(&receiver.mux, &config) != 0)
        abort();
    while (!receiver.mux.reason)
        (void)tc_loop_turn(loop, 0);
    tc_mux_close(&receiver.mux);
    tc_loop_free(loop);
    for (size_t i = 0; i < receiver.count; i++)
        close(receiver.sockets[i]);
    close(fd);
    close(other);
}

/* The relay would carry these out on this machine. Without FIND it has no process to signal, and makes no rule. */
static bool has_effect(struct tc_slice bytes)
{
    struct tc_mux_head head;
    for (size_t at = 0; at + sizeof head <= bytes.len; at += sizeof head + head.len) {
        memcpy(&head, bytes.data + at, sizeof head);
        if (head.kind == TC_MUX_FIND || head.kind == TC_MUX_DIAL || head.kind == TC_MUX_FOLLOW_COMMAND ||
            head.kind == TC_MUX_FOLLOW_FILE)
            return true;
    }
    return false;
}

static void give_orders(struct tc_slice bytes)
{
    sigset_t signals;
    int other;
    if (has_effect(bytes))
        return;
    const int fd = offer_bytes(bytes, &other);
    (void)sigprocmask(SIG_SETMASK, NULL, &signals);
    (void)tc_relay_serve(fd, fd, false);
    (void)sigprocmask(SIG_SETMASK, &signals, NULL);
    close(fd);
    close(other);
}

/* Each answer is the input up to the next byte 0xff. */
static ssize_t answer_question(void *self, pid_t pid, const struct tc_process_question *question, char *out,
                               size_t size)
{
    struct tc_slice *rest = self;
    const uint8_t *end = memchr(rest->data, UINT8_MAX, rest->len);
    if (!end)
        return -ENOENT;
    const size_t len = (size_t)(end - rest->data), kept = len < size ? len : size;
    memcpy(out, rest->data, kept);
    *rest = (struct tc_slice){end + 1, rest->len - len - 1};
    return (ssize_t)kept;
}

static void recognise_process(struct tc_slice bytes)
{
    static struct tc_program program;
    char arguments[2048];
    const struct tc_inspected process = {.pid = 1, .read = answer_question, .self = &bytes};
    const size_t len = tc_inspected_text(&process, TC_PROCESS_ARGUMENTS, arguments, sizeof arguments);
    tc_recognise(&process, "ssh://host", arguments, len, &program);
}

static void parse_location(struct tc_slice bytes)
{
    struct tc_location location;
    char *text = strndup((const char *)bytes.data, bytes.len);
    if (text && tc_location_parse(text, true, &location, NULL) == 0 &&
        (location.name[0] == '-' || location.context[0] == '-' || strpbrk(location.name, " \t\n$`'\";")))
        abort();
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const parts[])(struct tc_slice) = {receive_frames, give_orders, recognise_process, parse_location};
    if (size > 0 && size <= INPUT_MAX)
        parts[data[0] % 4]((struct tc_slice){data + 1, size - 1});
    return 0;
}
