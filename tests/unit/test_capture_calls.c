/* HTTP links of a capture, read as the frames of a run. */
#include "proxy/wire/http/call.h"
#include "proxy/wire/http/http.h"
#include "proxy/worlds/capture/calls.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define REQUEST(path, body) "POST " path " HTTP/1.1\r\nContent-Length: 3\r\n\r\n" body
#define ANSWER              "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

struct reading {
    struct tc_capture_calls *calls;
    struct tc_bytes frames;
    struct tc_error err;
};

static void begin(struct reading *r)
{
    *r = (struct reading){.calls = tc_capture_calls_new(&tc_http1_transport, &tc_http_defaults)};
    assert_non_null(r->calls);
}

static void end(struct reading *r)
{
    tc_capture_calls_free(r->calls);
    tc_bytes_free(&r->frames);
}

static int take(struct reading *r, unsigned side, const char *bytes, size_t len)
{
    return tc_capture_calls_read(r->calls, side, (struct tc_slice){(const uint8_t *)bytes, len}, &r->frames, &r->err);
}

/* Takes the first frame off the others. */
static void expect_call(struct reading *r, enum tc_call_part part, const char *path, const char *body)
{
    struct tc_http_call call;
    const int64_t len = tc_call_frame(tc_bytes_slice(&r->frames));
    assert_true(len > 0);
    assert_int_equal(tc_call_read((struct tc_slice){r->frames.data, (size_t)len}, &call), 0);
    assert_int_equal(call.part, part);
    assert_int_equal(call.path.len, strlen(path));
    assert_memory_equal(call.path.data, path, strlen(path));
    assert_int_equal(call.body.len, strlen(body));
    if (body[0])
        assert_memory_equal(call.body.data, body, strlen(body));
    tc_bytes_drop(&r->frames, (size_t)len);
}

static void test_requests_and_answers(void **state)
{
    static const char first[] = REQUEST("/prepare", "abc"), second[] = REQUEST("/commit", "def");
    struct reading r;
    begin(&r);
    for (size_t i = 0; i < strlen(first); i++) {
        assert_int_equal(r.frames.len, 0);
        assert_int_equal(take(&r, 0, first + i, 1), 0);
    }
    expect_call(&r, TC_CALL_REQUEST, "/prepare", "abc");
    assert_int_equal(take(&r, 1, ANSWER, strlen(ANSWER)), 0);
    expect_call(&r, TC_CALL_ANSWER, "/prepare", "");
    assert_int_equal(take(&r, 0, second, strlen(second)), 0);
    expect_call(&r, TC_CALL_REQUEST, "/commit", "def");
    assert_int_equal(r.frames.len, 0);
    end(&r);
}

static void test_websocket(void **state)
{
    static const char request[] = "GET /ws HTTP/1.1\r\nUpgrade: websocket\r\n\r\n";
    static const char answer[] = "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n\x81\x01x";
    struct reading r, trace;
    begin(&r);
    assert_int_equal(take(&r, 0, request, strlen(request)), 0);
    assert_int_equal(take(&r, 1, answer, strlen(answer)), 0);
    begin(&trace); /* a run's own has these frames */
    assert_int_equal(take(&trace, 1, (const char *)r.frames.data, r.frames.len), 0);
    expect_call(&r, TC_CALL_SOCKET, "/ws", "x");
    expect_call(&trace, TC_CALL_SOCKET, "/ws", "x");
    end(&r);
    end(&trace);
}

static void test_other_bytes(void **state)
{
    struct reading r;
    begin(&r);
    assert_int_equal(take(&r, 0, "\x16\x03\x01\x02\n", 5), TC_EMALFORMED);
    assert_int_equal(r.frames.len, 0);
    assert_non_null(strstr(r.err.text, "not HTTP/1.1"));
    end(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_and_answers),
        cmocka_unit_test(test_websocket),
        cmocka_unit_test(test_other_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
