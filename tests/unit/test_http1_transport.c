/* HTTP/1.1 between a dialler and its target: exact bytes, and what dropped, delayed, repeated, changed and scripted
 * requests and answers become. */
#define _GNU_SOURCE /* memmem */
#include "http_fixture.h"

#include "proxy/wire/http/body.h"

#define REQUEST(path, body) "POST " path " HTTP/1.1\r\nhOsT: b:80\r\nX-a:  1\r\nContent-Length: " body
#define PREPARE             REQUEST("/prepare", "7\r\n\r\n{\"v\":1}")
#define COMMIT              REQUEST("/commit", "7\r\n\r\n{\"v\":2}")
#define ANSWER(body)        "HTTP/1.1 200 OK\r\nDate: now\r\nContent-Length: " body
#define YES                 ANSWER("3\r\n\r\nyes")
#define NO                  ANSWER("2\r\n\r\nno")
#define OURS                "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

static const struct tc_http_options answering = {.dropped_status = 200};
static struct link l;

static void begin(uint64_t delivery)
{
    l = (struct link){.delivery = delivery};
    open_link(&l, &tc_http1_transport, &answering);
}

static void expect_got(unsigned side, const char *expected)
{
    assert_int_equal(tc_bytes_append(&l.got[side], (struct tc_slice){(const uint8_t *)"", 1}), 0);
    assert_string_equal((const char *)l.got[side].data, expected);
    l.got[side].len = 0;
}

static void say(unsigned side, const char *bytes)
{
    assert_int_equal(deliver(&l, side, text(bytes)), 0);
}

/* ---- forwarded ---- */

static void test_exact_bytes(void **state)
{
    static const struct {
        const char *request, *answer, *trace;
    } rows[] = {
        {PREPARE, YES, ">1 /prepare {\"v\":1}|<1 /prepare yes|"},
        {"GET /a?b=c HTTP/1.0\r\n\r\n", "HTTP/1.0 404 Not Found\r\nContent-Length: 0\r\n\r\n",
         ">1 /a?b=c |<1 /a?b=c |"},
        {"HEAD / HTTP/1.1\r\nHost: b\r\n\r\n", ANSWER("500\r\n\r\n"), ">1 / |<1 / |"},
        {PREPARE, "HTTP/1.1 204 No Content\r\nA: b\r\n\r\n", ">1 /prepare {\"v\":1}|<1 /prepare |"},
        {PREPARE, "HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n", ">1 /prepare {\"v\":1}|<1 /prepare |"},
        {"PUT /c HTTP/1.1\r\nTransfer-Encoding: gzip, Chunked\r\n\r\n3;x=y\r\nabc\r\n0A\r\n0123456789\r\n0\r\nT: "
         "1\r\n\r\n",
         "HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n1\nz\n0\n\n", ">1 /c abc0123456789|<1 /c z|"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
            begin(delivery);
            say(0, rows[i].request);
            expect_got(1, rows[i].request);
            say(1, rows[i].answer);
            expect_got(0, rows[i].answer);
            assert_string_equal(l.trace, rows[i].trace);
            assert_false(l.io.long_waits[0] || l.io.long_waits[1]);
            close_link(&l);
        }
    }
}

/* The target gets the second request once it has answered the first. */
static void test_pipelined(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        say(0, PREPARE COMMIT);
        expect_got(1, PREPARE);
        say(1, YES);
        expect_got(1, COMMIT);
        say(1, NO);
        expect_got(0, YES NO);
        say(0, PREPARE);
        say(1, NO);
        expect_got(0, NO);
        close_link(&l);
    }
}

static void test_continue(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        say(0, "POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
        expect_got(0, "HTTP/1.1 100 Continue\r\n\r\n");
        say(0, "ok");
        say(1, "HTTP/1.1 100 Continue\r\n\r\n" YES);
        expect_got(0, YES);
        close_link(&l);
    }
}

/* Servers of HTTP/1.0 end the body with the connection. What ends too early reaches the dialler as it is. */
static void test_end_of_connection(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        say(0, PREPARE);
        say(1, "HTTP/1.0 200 OK\r\n\r\nall of");
        expect_got(0, "");
        say(1, " it");
        end_side(&l, 1);
        expect_got(0, "HTTP/1.0 200 OK\r\n\r\nall of it");
        assert_string_equal(l.trace, ">1 /prepare {\"v\":1}|<1 /prepare all of it|");
        close_link(&l);

        begin(delivery);
        say(0, PREPARE);
        say(1, ANSWER("9\r\n\r\nhalf"));
        end_side(&l, 1);
        expect_got(0, ANSWER("9\r\n\r\nhalf"));
        close_link(&l);
    }
}

static void test_unasked_answer(void **state)
{
    begin(0);
    say(1, "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n");
    expect_got(0, "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n");
    close_link(&l);
}

static void test_upgrade(void **state)
{
    begin(0);
    say(0, "GET /ws HTTP/1.1\r\nUpgrade: other\r\n\r\n");
    say(1, "HTTP/1.1 101 Switching Protocols\r\n\r\n\x81\x01x");
    say(0, "\x81\x01y");
    expect_got(0, "HTTP/1.1 101 Switching Protocols\r\n\r\n\x81\x01x");
    expect_got(1, "GET /ws HTTP/1.1\r\nUpgrade: other\r\n\r\n\x81\x01y");
    assert_string_equal(l.trace, ">1 /ws |<~  (unread)|");
    close_link(&l);

    begin(0);
    say(0, "CONNECT b:1 HTTP/1.1\r\n\r\n");
    say(1, "HTTP/1.1 200 OK\r\n\r\nx");
    say(0, "y\n");
    expect_got(0, "HTTP/1.1 200 OK\r\n\r\nx");
    expect_got(1, "CONNECT b:1 HTTP/1.1\r\n\r\ny\n");
    close_link(&l);
}

static void test_interim_answers(void **state)
{
    begin(0);
    say(0, PREPARE);
    say(1, "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n");
    expect_got(0, "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n");
    say(1, YES);
    expect_got(0, YES);
    close_link(&l);
}

/* ---- bodies that flow ---- */

#define CHUNKED(type) "Content-Type: " type "\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n"
#define LAST_CHUNKS   "1\r\nb\r\n0\r\n\r\n"

/* Without an attack both bodies flow, also at the same time, and the observers get them whole. */
static void test_passive(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.io.is_passive = true;
        say(0, "PUT /up HTTP/1.1\r\nExpect: 100-continue\r\n" CHUNKED("a/b"));
        expect_got(1, "PUT /up HTTP/1.1\r\nExpect: 100-continue\r\n" CHUNKED("a/b"));
        expect_got(0, "");
        say(1, "HTTP/1.1 100 Go on\r\n\r\nHTTP/1.1 200 OK\r\n" CHUNKED("a/b"));
        expect_got(0, "HTTP/1.1 100 Go on\r\n\r\nHTTP/1.1 200 OK\r\n" CHUNKED("a/b"));
        l.io.is_passive = false;
        say(1, LAST_CHUNKS);
        send_call(&l, 1, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/up"), .body = text("1")});
        say(0, "1\r\nb\r\n0\r\n");
        expect_got(1, "1\r\nb\r\n0\r\n"); /* the scripted request waits for the end of this one */
        say(0, "\r\n");
        expect_got(1,
                   "\r\nPUT /up HTTP/1.1\r\nExpect: 100-continue\r\nContent-Type: a/b\r\nContent-Length: 1\r\n\r\n1");
        expect_got(0, LAST_CHUNKS);
        assert_string_equal(l.trace, "<~ /up ab|>~ /up ab|");
        close_link(&l);
    }
}

/* During an attack a stream is told by its type, or by its age. */
static void test_streams_during_an_attack(void **state)
{
    begin(0);
    say(0, PREPARE);
    say(1, "HTTP/1.1 200 OK\r\n" CHUNKED("Text/Event-Stream; charset=utf-8"));
    expect_got(0, "HTTP/1.1 200 OK\r\n" CHUNKED("Text/Event-Stream; charset=utf-8"));
    say(1, LAST_CHUNKS);
    expect_got(0, LAST_CHUNKS);
    say(0, PREPARE);
    l.io.now_ns = 5 * TC_BODY_WAIT_NS;
    say(1, "HTTP/1.1 200 OK\r\n" CHUNKED("application/json"));
    expect_got(0, "");
    l.io.now_ns += TC_BODY_WAIT_NS + 1;
    say(1, "1");
    expect_got(0, "HTTP/1.1 200 OK\r\n" CHUNKED("application/json") "1");
    close_link(&l);
}

/* ---- compression ---- */

static void make_packed(enum tc_coding coding, const char *name, struct tc_slice plain, struct tc_bytes *request)
{
    struct tc_bytes packed = {0};
    char head[128];
    assert_int_equal(tc_coding_deflate(coding, plain, &packed), 0);
    snprintf(head, sizeof head, "POST /z HTTP/1.1\r\nContent-Encoding: %s\r\nContent-Length: %zu\r\n\r\n", name,
             packed.len);
    request->len = 0;
    assert_int_equal(tc_bytes_append(request, text(head)), 0);
    assert_int_equal(tc_bytes_append(request, tc_bytes_slice(&packed)), 0);
    tc_bytes_free(&packed);
}

static void expect_request(const struct tc_bytes *request)
{
    assert_int_equal(l.got[1].len, request->len);
    assert_int_equal(memcmp(l.got[1].data, request->data, request->len), 0);
    l.got[1].len = 0;
}

static void test_compressed(void **state)
{
    struct tc_bytes request = {0};
    for (enum tc_coding coding = TC_CODING_GZIP; coding <= TC_CODING_ZSTD; coding++) {
        const char *name = coding == TC_CODING_GZIP ? "GZip" : coding == TC_CODING_ZSTD ? "zstd" : "deflate";
        begin(1);
        l.rules[0] = (struct rule){"vote", TC_CALL_REQUEST, CHANGE, "other", 1};
        make_packed(coding, name, text("vote"), &request);
        assert_int_equal(deliver(&l, 0, tc_bytes_slice(&request)), 0);
        expect_request(&request);
        say(1, YES);
        assert_int_equal(deliver(&l, 0, tc_bytes_slice(&request)), 0);
        make_packed(coding, name, text("other"), &request);
        expect_request(&request);
        assert_string_equal(l.trace, ">1 /z vote|<1 /z yes|>2 /z vote|");
        close_link(&l);
    }
    tc_bytes_free(&request);
}

/* The frame has the bytes as they came if they are damaged, or inflate beyond the limit. */
static void test_not_inflated(void **state)
{
    struct tc_bytes plain = {0}, request = {0};
    append_repeated(&plain, 'b', TC_CALL_BODY_MAX + 1);
    for (int is_bomb = 0; is_bomb < 2; is_bomb++) {
        begin(0);
        make_packed(TC_CODING_GZIP, "gzip", is_bomb ? tc_bytes_slice(&plain) : text("vote"), &request);
        request.data[request.len - 5] ^= !is_bomb; /* of its checksum */
        assert_int_equal(deliver(&l, 0, tc_bytes_slice(&request)), 0);
        expect_request(&request);
        assert_string_equal(l.trace, ">1 /z \x1f\x8b\x08|");
        close_link(&l);
    }
    tc_bytes_free(&plain);
    tc_bytes_free(&request);
}

/* ---- not forwarded as it came ---- */

static void test_dropped_request_is_answered(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"/prepare", TC_CALL_REQUEST, DROP, NULL, 0};
        say(0, PREPARE);
        expect_got(0, OURS);
        expect_got(1, "");
        say(0, COMMIT);
        say(1, YES);
        expect_got(0, YES);
        expect_got(1, COMMIT);
        close_link(&l);
    }
}

/* Later requests reach the target, but their answers would be taken for the missing one. */
static void test_dropped_is_silence(void **state)
{
    for (enum tc_call_part part = TC_CALL_REQUEST; part <= TC_CALL_ANSWER; part++) {
        l = (struct link){.rules = {{"/prepare", part, DROP, NULL, 0}}};
        open_link(&l, &tc_http1_transport, NULL);
        say(0, PREPARE);
        if (part == TC_CALL_ANSWER)
            say(1, NO);
        say(0, COMMIT);
        expect_got(1, part == TC_CALL_ANSWER ? PREPARE COMMIT : COMMIT);
        say(1, YES);
        end_side(&l, 1);
        expect_got(0, "");
        assert_true(l.io.holds_end[1]);
        assert_true(tc_http1_transport.awaits_dropped(l.t));
        end_side(&l, 0);
        assert_false(tc_http1_transport.awaits_dropped(l.t));
        assert_false(l.io.holds_end[1]);
        close_link(&l);
    }
}

static void test_dropped_answer_is_replaced(void **state)
{
    static const struct tc_http_options options = {.dropped_status = 503};
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        l = (struct link){.delivery = delivery, .rules = {{"yes", TC_CALL_ANSWER, DROP, NULL, 0}}};
        open_link(&l, &tc_http1_transport, &options);
        say(0, PREPARE);
        say(1, YES);
        expect_got(0, "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n");
        close_link(&l);
    }
}

/* The engine did not say which frame it dropped, only that none waits. */
static void test_drop_waiting(void **state)
{
    begin(0);
    l.rules[0] = (struct rule){"/", TC_CALL_REQUEST, DELAY, NULL, 0};
    say(0, PREPARE);
    assert_true(l.io.long_waits[0]);
    expect_got(0, "");
    l.class->drop_waiting(l.t, 0);
    flush_link(&l);
    assert_false(l.io.long_waits[0]);
    expect_got(0, OURS);
    release(&l, 0); /* comes too late: a call of its own */
    expect_got(1, PREPARE);
    say(1, YES);
    expect_got(0, "");
    close_link(&l);
}

/* Answers keep the order of the requests, whatever was delayed. */
static void test_delayed(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"/prepare", TC_CALL_REQUEST, DELAY, NULL, 0};
        say(0, PREPARE COMMIT);
        expect_got(1, COMMIT);
        say(1, YES);
        expect_got(0, "");
        release(&l, 0);
        expect_got(1, PREPARE);
        say(1, NO);
        expect_got(0, NO YES);
        close_link(&l);
    }
}

static void test_repeated(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"/prepare", TC_CALL_REQUEST, REPEAT, NULL, 0};
        say(0, PREPARE);
        say(1, YES);
        expect_got(1, PREPARE PREPARE);
        say(1, NO);
        expect_got(0, YES);
        assert_string_equal(l.trace, ">1 /prepare {\"v\":1}|<1 /prepare yes|");
        close_link(&l);
    }
}

/* An answer can be given once. */
static void test_repeated_answer(void **state)
{
    begin(0);
    l.rules[0] = (struct rule){"yes", TC_CALL_ANSWER, REPEAT, NULL, 0};
    say(0, PREPARE);
    say(1, YES);
    expect_got(0, YES);
    assert_int_equal(l.last_status, -TC_EUNSUPPORTED);
    close_link(&l);
}

static void test_changed(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"/prepare", TC_CALL_REQUEST, CHANGE, "longer than before", 0};
        l.rules[1] = (struct rule){"yes", TC_CALL_ANSWER, CHANGE, "", 0};
        say(0, PREPARE);
        expect_got(1, REQUEST("/prepare", "18\r\n\r\nlonger than before"));
        say(1, YES);
        expect_got(0, ANSWER("0\r\n\r\n"));
        say(0, "POST /prepare HTTP/1.1\r\nA: 1\r\ntransfer-encoding: chunked\r\nB: 2\r\n\r\n1\r\na\r\n0\r\n\r\n");
        expect_got(1, "POST /prepare HTTP/1.1\r\nA: 1\r\nB: 2\r\nContent-Length: 18\r\n\r\nlonger than before");
        close_link(&l);
    }
}

/* Scripted requests look like the node's own; their answers are handed out, and reach no node. */
static void test_scripted(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        send_call(&l, 1, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/x"), .body = text("1")});
        flush_link(&l);
        expect_got(
            1, "POST /x HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1\r\n\r\n1");
        say(0, PREPARE);
        expect_got(1, "");
        say(1, NO);
        assert_non_null(strchr(l.trace, '<'));
        expect_got(1, PREPARE);
        expect_got(0, "");
        send_call(&l, 1, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/commit"), .body = text("{}")});
        say(1, YES);
        expect_got(0, YES);
        expect_got(1, REQUEST("/commit", "2\r\n\r\n{}"));
        close_link(&l);
    }
}

/* A script may answer in the target's place. The target cannot ask anything. */
static void test_scripted_answer(void **state)
{
    begin(0);
    l.rules[0] = (struct rule){"/", TC_CALL_REQUEST, DELAY, NULL, 0};
    say(0, PREPARE);
    send_call(&l, 0, (struct tc_http_call){.part = TC_CALL_ANSWER, .stream = 1, .status = 404, .body = text("me")});
    flush_link(&l);
    expect_got(0, "HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nme");
    assert_int_equal(l.last_status, 0);
    send_call(&l, 0, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/x")});
    assert_int_equal(l.last_status, -TC_EUNSUPPORTED);
    close_link(&l);
}

/* ---- bounds ---- */

/* A body that fits no frame flows. */
static void test_long_body(void **state)
{
    for (size_t size = TC_CALL_BODY_MAX; size <= TC_CALL_BODY_MAX + 1; size++) {
        char head[64];
        struct tc_bytes request = {0};
        snprintf(head, sizeof head, "POST /block HTTP/1.1\r\nContent-Length: %zu\r\n\r\n", size);
        assert_int_equal(tc_bytes_append(&request, text(head)), 0);
        append_repeated(&request, 'b', size);
        begin(0);
        assert_int_equal(deliver(&l, 0, tc_bytes_slice(&request)), 0);
        assert_ptr_equal(strstr(l.trace, size > TC_CALL_BODY_MAX ? ">~ /block (long)|" : ">1 /block bbb"), l.trace);
        expect_request(&request);
        assert_int_equal(l.long_passed, size > TC_CALL_BODY_MAX ? size : 0);
        say(1, YES);
        expect_got(0, YES);
        tc_bytes_free(&request);
        close_link(&l);
    }
}

static void test_malformed(void **state)
{
    static const struct {
        const char *bytes;
        unsigned side;
        int status;
    } rows[] = {
        {"\x16\x03\x01\x02\n", 0, TC_EMALFORMED},
        {"PRI * HTTP/3.0\r\n\r\nSM\r\n\r\n", 0, TC_EMALFORMED},
        {"GET /\r\n", 0, TC_EMALFORMED},
        {"GET  HTTP/1.1\r\n", 0, TC_EMALFORMED},
        {"GET / HTTP/1.1\r\nno header\r\n", 0, TC_EMALFORMED},
        {"GET / HTTP/1.1\r\nContent-Length: 1x\r\n", 0, TC_EMALFORMED},
        {"GET / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n", 0, TC_EMALFORMED},
        {"GET / HTTP/1.1\r\nContent-Length: 99999999999999999999999\r\n\r\n", 0, TC_EMALFORMED},
        {"GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nz\r\n", 0, TC_EMALFORMED},
        {"GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nab\r\n", 0, TC_EMALFORMED},
        {"HTTP/1.1 2x0 OK\r\n", 1, TC_EMALFORMED},
        {"ok\r\n", 1, TC_EMALFORMED},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        for (uint64_t delivery = 0; delivery < 3; delivery++) {
            begin(delivery);
            assert_int_equal(deliver(&l, rows[i].side, text(rows[i].bytes)), rows[i].status);
            assert_true(strlen(l.err.text) > 0);
            close_link(&l);
        }
    }
}

static void test_bounds(void **state)
{
    char *line = malloc(80000);
    assert_non_null(line);
    memset(line, 'a', 79999);
    line[79999] = 0;
    begin(0);
    say(0, "GET / HTTP/1.1\r\nA: ");
    assert_int_equal(deliver(&l, 0, text(line)), TC_ELIMIT);
    close_link(&l);
    free(line);
    begin(0);
    int status = 0;
    say(0, "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n");
    for (int i = 0; i < 10000 && status == 0; i++)
        status = deliver(&l, 0, text("Trailer: 1\r\n"));
    assert_int_equal(status, TC_ELIMIT);
    close_link(&l);
    status = 0;
    begin(0);
    for (int i = 0; i < 2000 && status == 0; i++)
        status = deliver(&l, 0, text("GET / HTTP/1.1\r\n\r\n"));
    assert_int_equal(status, TC_ELIMIT);
    assert_non_null(strstr(l.err.text, "1024 requests"));
    close_link(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_exact_bytes),
        cmocka_unit_test(test_pipelined),
        cmocka_unit_test(test_continue),
        cmocka_unit_test(test_end_of_connection),
        cmocka_unit_test(test_unasked_answer),
        cmocka_unit_test(test_upgrade),
        cmocka_unit_test(test_interim_answers),
        cmocka_unit_test(test_passive),
        cmocka_unit_test(test_streams_during_an_attack),
        cmocka_unit_test(test_compressed),
        cmocka_unit_test(test_not_inflated),
        cmocka_unit_test(test_dropped_is_silence),
        cmocka_unit_test(test_dropped_request_is_answered),
        cmocka_unit_test(test_dropped_answer_is_replaced),
        cmocka_unit_test(test_drop_waiting),
        cmocka_unit_test(test_delayed),
        cmocka_unit_test(test_repeated),
        cmocka_unit_test(test_repeated_answer),
        cmocka_unit_test(test_changed),
        cmocka_unit_test(test_scripted),
        cmocka_unit_test(test_scripted_answer),
        cmocka_unit_test(test_long_body),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_bounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
