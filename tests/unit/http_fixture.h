/* A transport of HTTP between two ends in memory, and a small engine that forwards its frames or does something else to
 * them. Every test can run with bytes delivered whole, one by one, and in random pieces. */
#ifndef TC_HTTP_FIXTURE_H
#define TC_HTTP_FIXTURE_H

#include "proxy/base/random.h"
#include "proxy/wire/http/call.h"
#include "proxy/wire/http/http.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define DELIVERIES 12 /* 0: whole, 1: one by one, others: seeds of random pieces */

enum deed { FORWARD = 0, DROP, DELAY, REPEAT, CHANGE, SCRIPT };

/* What is done to the frames with this text in path or body. */
struct rule {
    const char *match;
    enum tc_call_part part;
    enum deed deed;
    const char *text; /* CHANGE: the new body; SCRIPT: the body of a further message */
    uint32_t skip;    /* so many matching frames are forwarded first */
};

struct link {
    const struct tc_transport_class *class;
    struct tc_transport *t;
    struct tc_transport_io io;
    struct tc_error err;
    uint64_t delivery;
    struct rule rules[4];
    struct tc_bytes delayed[2]; /* frames received on this side */
    struct tc_bytes got[2];     /* bytes written to this side */
    char trace[4096];           /* the frames: > request, < answer, = of a WebSocket; ~ for the stream: it had passed */
    uint64_t long_passed;
    uint32_t last_status; /* 0, or the last error of `send`, negated */
};

static inline struct tc_slice text(const char *s)
{
    return (struct tc_slice){(const uint8_t *)s, strlen(s)};
}

#define BYTES(literal) ((struct tc_slice){(const uint8_t *)literal, sizeof literal - 1})

static inline void append_repeated(struct tc_bytes *to, int byte, size_t count)
{
    assert_non_null(tc_bytes_reserve(to, count));
    memset(to->data + to->len, byte, count);
    to->len += count;
}

static inline void open_link(struct link *l, const struct tc_transport_class *class, const struct tc_http_options *http)
{
    const struct tc_transport_config config = {.nodes = {0, 1}, .number = 1, .http = http};
    l->class = class;
    l->t = class->create(&config);
    assert_non_null(l->t);
    assert_int_equal(class->start(l->t, &l->io, &l->err), 0);
    assert_true(class->open(l->t));
}

static inline void close_link(struct link *l)
{
    l->class->destroy(l->t);
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&l->io.wire[side]);
        tc_bytes_free(&l->io.frames[side]);
        tc_bytes_free(&l->io.passed[side]);
        tc_bytes_free(&l->delayed[side]);
        tc_bytes_free(&l->got[side]);
    }
}

static inline void flush_link(struct link *l)
{
    assert_int_equal(l->class->flush(l->t, &l->io), 0);
    for (unsigned side = 0; side < 2; side++) {
        assert_int_equal(tc_bytes_append(&l->got[side], tc_bytes_slice(&l->io.wire[side])), 0);
        l->io.wire[side].len = 0;
        l->long_passed += l->io.long_passed[side];
        l->io.long_passed[side] = 0;
    }
}

static inline void send_frame(struct link *l, unsigned side, struct tc_slice frame)
{
    const int status = l->class->send(l->t, side, frame);
    if (status)
        l->last_status = (uint32_t)-status;
}

/* Sends a frame that no node sent; stream 0: a call of its own. */
static inline void send_call(struct link *l, unsigned side, struct tc_http_call call)
{
    struct tc_bytes frame = {0};
    bool is_long;
    assert_int_equal(tc_call_append(call, &frame, &is_long), 0);
    send_frame(l, side, tc_bytes_slice(&frame));
    tc_bytes_free(&frame);
}

static inline bool contains(struct tc_slice in, const char *word)
{
    return in.len > 0 && memmem(in.data, in.len, word, strlen(word)) != NULL;
}

static inline struct rule find_rule(struct link *l, const struct tc_http_call *call)
{
    for (size_t i = 0; i < sizeof l->rules / sizeof *l->rules; i++) {
        struct rule *rule = &l->rules[i];
        if (!rule->match || rule->part != call->part ||
            !(contains(call->path, rule->match) || contains(call->body, rule->match)))
            continue;
        if (rule->skip == 0)
            return *rule;
        rule->skip--;
    }
    return (struct rule){0};
}

static inline void add_to_trace(struct link *l, const struct tc_http_call *call)
{
    const size_t at = strlen(l->trace);
    const int shown = call->body.len < 40 ? (int)call->body.len : 40;
    char stream[16] = "~";
    if (call->stream != TC_CALL_PASSED)
        snprintf(stream, sizeof stream, "%u", call->stream);
    snprintf(l->trace + at, sizeof l->trace - at, "%c%s %.*s %.*s%s|", "?><="[call->part], stream,
             (int)call -> path.len, (const char *)call->path.data, shown, (const char *)call->body.data,
             tc_call_is_long(call)            ? "(long)"
             : call->status == TC_CALL_TUNNEL ? "(unread)"
                                              : "");
}

/* Does to a frame what the engine would do. */
static inline void handle_frame(struct link *l, unsigned side, struct tc_slice frame)
{
    struct tc_http_call call;
    assert_int_equal(tc_call_read(frame, &call), 0);
    assert_int_not_equal(call.part, side == 0 ? TC_CALL_ANSWER : TC_CALL_REQUEST);
    assert_true(call.stream > 0);
    add_to_trace(l, &call);
    const struct rule rule = call.stream == TC_CALL_PASSED ? (struct rule){0} : find_rule(l, &call);
    switch (rule.deed) {
    case DROP:
        l->class->drop(l->t, side, frame);
        return;
    case DELAY:
        assert_int_equal(tc_bytes_append(&l->delayed[side], frame), 0);
        return;
    case CHANGE:
        call.body = text(rule.text);
        send_call(l, !side, call);
        l->class->drop(l->t, side, frame);
        return;
    case REPEAT:
        send_frame(l, !side, frame);
        break;
    case SCRIPT:
        send_call(l, !side, (struct tc_http_call){.part = call.part, .path = call.path, .body = text(rule.text)});
        break;
    case FORWARD:
        break;
    }
    send_frame(l, !side, frame);
}

static inline void handle_frames(struct link *l, unsigned side, struct tc_bytes *frames)
{
    struct tc_bytes taken = *frames;
    *frames = (struct tc_bytes){0};
    struct tc_slice rest = tc_bytes_slice(&taken);
    while (rest.len > 0) {
        const int64_t len = tc_call_frame(rest);
        assert_true(len > 0);
        handle_frame(l, side, (struct tc_slice){rest.data, (size_t)len});
        rest = (struct tc_slice){rest.data + len, rest.len - (size_t)len};
    }
    tc_bytes_free(&taken);
}

/* Forwards what was delayed. */
static inline void release(struct link *l, unsigned side)
{
    memset(l->rules, 0, sizeof l->rules);
    const size_t traced = strlen(l->trace);
    handle_frames(l, side, &l->delayed[side]);
    l->trace[traced] = 0;
    flush_link(l);
}

/* Bytes from the end at `side`. Returns the status of the transport. */
static inline int deliver(struct link *l, unsigned side, struct tc_slice bytes)
{
    for (uint64_t i = 0; bytes.len > 0; i++) {
        size_t len = l->delivery == 0 ? bytes.len : 1;
        if (l->delivery > 1)
            len = 1 + tc_random_mix(l->delivery, i) % (bytes.len < 60 ? bytes.len : 60);
        uint8_t *copy = malloc(len); /* of its exact size, so that the sanitizer sees reads beyond it */
        assert_non_null(copy);
        memcpy(copy, bytes.data, len);
        const int status = l->class->receive(l->t, side, (struct tc_slice){copy, len}, &l->io, &l->err);
        free(copy);
        handle_frames(l, side, &l->io.passed[side]);
        handle_frames(l, side, &l->io.frames[side]);
        flush_link(l);
        if (status)
            return status;
        bytes = (struct tc_slice){bytes.data + len, bytes.len - len};
    }
    return 0;
}

static inline void end_side(struct link *l, unsigned side)
{
    assert_int_equal(l->class->end(l->t, side, &l->io, &l->err), 0);
    handle_frames(l, side, &l->io.passed[side]);
    handle_frames(l, side, &l->io.frames[side]);
    flush_link(l);
}

#endif
