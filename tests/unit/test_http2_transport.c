/* gRPC between a client and a server in memory: calls, streams, metadata and trailers, cancellation, long messages.
 * test_http2_changed.c has what turncoat does not forward as it came. */
#define _GNU_SOURCE /* memmem */
#include "http2_fixture.h"

static void test_unary(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        for (int i = 0; i < 3; i++) {
            const int32_t id = call_path("/p.S/Vote", "vote", true);
            exchange();
            assert_string_equal(server.streams[id].headers, REQUEST_HEADERS("/p.S/Vote"));
            assert_string_equal(messages(&server, id), "0vote ");
            assert_true(server.streams[id].ended);
            answer(id, "yes", "0");
            exchange();
            assert_string_equal(client.streams[id].headers, ANSWER_HEADERS ANSWER_TRAILERS);
            assert_string_equal(messages(&client, id), "0yes ");
            assert_true(client.streams[id].closed && client.streams[id].code == 0);
            assert_true(server.streams[id].closed && server.streams[id].code == 0);
        }
        assert_string_equal(l.trace, ">1 /p.S/Vote vote|<1 /p.S/Vote yes|>2 /p.S/Vote vote|<2 /p.S/Vote yes|"
                                     ">3 /p.S/Vote vote|<3 /p.S/Vote yes|");
        assert_false(l.io.long_waits[0] || l.io.long_waits[1]);
        finish();
    }
}

/* Both ends send when they like; messages keep their flag. */
static void test_bidirectional(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        const int32_t id = call_path("/p.S/Node", NULL, false);
        exchange();
        assert_string_equal(server.streams[id].headers, REQUEST_HEADERS("/p.S/Node"));
        answer(id, NULL, NULL);
        exchange();
        assert_string_equal(client.streams[id].headers, ANSWER_HEADERS);
        add_message(&client, id, "a", false, false);
        add_message(&client, id, "b", true, false);
        exchange();
        assert_string_equal(messages(&server, id), "0a 1b ");
        add_message(&server, id, "c", true, false);
        add_message(&client, id, "", false, false);
        exchange();
        assert_string_equal(messages(&client, id), "1c ");
        assert_string_equal(messages(&server, id), "0a 1b 0 ");
        add_message(&client, id, NULL, false, true);
        exchange();
        assert_true(server.streams[id].ended && !client.streams[id].ended);
        server.streams[id].status = "5";
        add_message(&server, id, "d", false, true);
        exchange();
        assert_string_equal(messages(&client, id), "1c 0d ");
        assert_string_equal(client.streams[id].headers, ANSWER_HEADERS "grpc-status=5 t-bin=AAE ");
        assert_true(client.streams[id].closed && server.streams[id].closed);
        finish();
    }
}

/* An error without a message: one frame of headers. */
static void test_headers_only(void **state)
{
    const nghttp2_nv nv[] = {NV(":status", "200"), NV("content-type", "application/grpc"), NV("grpc-status", "12")};
    begin(0);
    const int32_t id = call_path("/none", "x", true);
    exchange();
    assert_int_equal(nghttp2_submit_response(server.session, id, nv, 3, NULL), 0);
    exchange();
    assert_string_equal(client.streams[id].headers, ":status=200 content-type=application/grpc grpc-status=12 |");
    assert_true(client.streams[id].ended && client.streams[id].closed);
    finish();
}

static void test_cancellation(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        const int32_t first = call_path("/a", "x", true), second = call_path("/b", "y", false);
        exchange();
        nghttp2_submit_rst_stream(client.session, 0, first, NGHTTP2_CANCEL);
        nghttp2_submit_rst_stream(server.session, 0, second, NGHTTP2_ENHANCE_YOUR_CALM);
        exchange();
        assert_true(server.streams[first].closed && server.streams[first].code == NGHTTP2_CANCEL);
        assert_true(client.streams[second].closed && client.streams[second].code == NGHTTP2_ENHANCE_YOUR_CALM);
        finish();
    }
}

/* A server that has answered wants no more of the request. */
static void test_early_answer(void **state)
{
    begin(0);
    const int32_t id = call_path("/a", "x", false);
    exchange();
    answer(id, "enough", "0");
    exchange();
    assert_string_equal(messages(&client, id), "0enough ");
    assert_false(client.streams[id].closed);
    nghttp2_submit_rst_stream(server.session, 0, id, NGHTTP2_NO_ERROR);
    exchange();
    assert_true(client.streams[id].closed && client.streams[id].code == NGHTTP2_NO_ERROR);
    finish();
}

static void test_goaway_and_ping(void **state)
{
    begin(0);
    nghttp2_submit_ping(client.session, 0, NULL);
    nghttp2_submit_ping(server.session, 0, NULL);
    const int32_t id = call_path("/a", "x", true);
    exchange();
    assert_int_equal(client.pings, 1);
    assert_int_equal(server.pings, 1);
    nghttp2_submit_shutdown_notice(server.session);
    exchange();
    assert_int_equal(client.goaway, 1);
    nghttp2_submit_goaway(server.session, 0, id, NGHTTP2_INTERNAL_ERROR, NULL, 0);
    answer(id, "last", "0");
    exchange();
    assert_int_equal(client.goaway, 1 + NGHTTP2_INTERNAL_ERROR);
    assert_string_equal(messages(&client, id), "0last ");
    finish();
}

/* grpc-go's client names its own last stream. */
static void test_goaway_of_a_client(void **state)
{
    const struct tc_slice goaway = BYTES("\0\0\13\7\0\0\0\0\0"
                                         "\0\0\0\1\0\0\0\0bye");
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        assert_int_equal(deliver(&l, 0, goaway), 0);
        assert_int_equal(l.got[1].len, goaway.len);
        assert_memory_equal(l.got[1].data, goaway.data, goaway.len);
        assert_int_equal(l.got[0].len, 0);
        finish();
    }
}

/* Only the peer answers a PING, and only its SETTINGS open the connection. Either class carries either version. */
static void test_silent_target(void **state)
{
    l = (struct link){.delivery = 1};
    open_link(&l, &tc_http1_transport, NULL);
    assert_int_equal(deliver(&l, 0, BYTES(NGHTTP2_CLIENT_MAGIC "\0\0\0\4\0\0\0\0\0\0\0\10\6\0\0\0\0\0ping1234")), 0);
    assert_int_equal(l.got[0].len, 0);
    assert_true(contains(tc_bytes_slice(&l.got[1]), "ping1234"));
    close_link(&l);
    l = (struct link){.delivery = 1};
    open_link(&l, &tc_http2_transport, NULL);
    assert_int_equal(deliver(&l, 0, text("PROPFIND / HTTP/1.1\r\n\r\n")), 0);
    assert_true(contains(tc_bytes_slice(&l.got[1]), "PROPFIND / HTTP/1.1\r\n\r\n"));
    close_link(&l);
}

/* The target would count a PING that follows no data of its own against the dialler. */
static void test_ping_after_late_data(void **state)
{
    begin(0);
    l.rules[0] = (struct rule){"late", TC_CALL_ANSWER, DELAY, NULL, 0};
    const int32_t id = call_path("/a", "x", true);
    exchange();
    answer(id, "late", NULL);
    exchange();
    nghttp2_submit_ping(client.session, 0, NULL);
    exchange();
    release(&l, 1);
    exchange();
    for (int is_passed = 0; is_passed < 2; is_passed++) {
        assert_int_equal(deliver(&l, 0, BYTES("\0\0\10\6\0\0\0\0\0ping1234")), 0);
        assert_true(contains(tc_bytes_slice(&l.got[is_passed]), "ping1234"));
        assert_int_equal(l.got[!is_passed].len, 0);
        exchange();
    }
    finish();
}

static void test_message_before_cancellation(void **state)
{
    begin(0);
    const int32_t id = call_path("/a", NULL, false);
    exchange();
    assert_int_equal(deliver(&l, 0,
                             BYTES("\0\0\6\0\0\0\0\0\1\0\0\0\0\1x"
                                   "\0\0\4\3\0\0\0\0\1\0\0\0\10")),
                     0);
    exchange();
    assert_string_equal(messages(&server, id), "0x ");
    assert_int_equal(server.streams[id].code, NGHTTP2_CANCEL);
    finish();
}

/* The target's end waits until the dialler has opened its window for the whole answer. */
static void test_end_behind_a_window(void **state)
{
    const uint8_t *data;
    begin(0);
    const int32_t id = call_path("/a", "x", true);
    exchange();
    assert_int_equal(tc_bytes_append(&server.streams[id].out, BYTES("\0\0\2\0\0")), 0);
    append_repeated(&server.streams[id].out, 'b', 2 << 16);
    answer(id, NULL, "0");
    for (ssize_t len; (len = nghttp2_session_mem_send(server.session, &data)) > 0;)
        assert_int_equal(deliver(&l, 1, (struct tc_slice){data, (size_t)len}), 0);
    end_side(&l, 1);
    assert_true(l.io.holds_end[1]);
    exchange();
    assert_true(client.streams[id].ended);
    assert_false(l.io.holds_end[1]);
    finish();
}

/* More than all windows hold, in both directions. */
static void test_large_messages(void **state)
{
    const size_t size = 3u << 20;
    begin(0);
    const int32_t id = call_path("/large", NULL, false);
    struct stream *from = &client.streams[id];
    const uint8_t prefix[5] = {0, (uint8_t)(size >> 24), (uint8_t)(size >> 16), (uint8_t)(size >> 8), (uint8_t)size};
    for (int i = 0; i < 6; i++) {
        assert_int_equal(tc_bytes_append(&from->out, (struct tc_slice){prefix, 5}), 0);
        assert_non_null(tc_bytes_reserve(&from->out, size));
        memset(from->out.data + from->out.len, 'a' + i, size);
        from->out.len += size;
    }
    from->is_last = true;
    exchange();
    const struct tc_bytes *got = &server.streams[id].body;
    assert_int_equal(got->len, 6 * (size + 5));
    assert_int_equal(got->data[got->len - 1], 'f');
    assert_true(server.streams[id].ended);
    finish();
}

static void test_longer_than_a_frame(void **state)
{
    const size_t size = TC_CALL_BODY_MAX + 1;
    begin(0);
    const int32_t id = call_path("/large", NULL, false);
    struct stream *from = &client.streams[id];
    const uint8_t prefix[5] = {1, (uint8_t)(size >> 24), (uint8_t)(size >> 16), (uint8_t)(size >> 8), (uint8_t)size};
    assert_int_equal(tc_bytes_append(&from->out, (struct tc_slice){prefix, 5}), 0);
    for (size_t left = size, len; left > 0; left -= len) { /* in parts: the fixture moves what waits */
        len = left < 65536 ? left : 65536;
        append_repeated(&from->out, 'b', len);
        add_message(&client, id, NULL, false, false);
        exchange();
    }
    add_message(&client, id, "next", false, true);
    exchange();
    assert_string_equal(l.trace, ">~ /large (long)|>1 /large next|");
    assert_int_equal(l.long_passed, size);
    assert_true(server.streams[id].ended);
    assert_int_equal(server.streams[id].body.len, size + 5 + 9);
    assert_memory_equal(server.streams[id].body.data, prefix, 5);
    finish();
}

/* HTTP/2 without gRPC: the whole body is one frame. */
static void test_plain_body(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        const nghttp2_nv request[] = {NV(":method", "POST"), NV(":scheme", "http"), NV(":path", "/json"),
                                      NV(":authority", "b"), NV("content-length", "2")};
        const nghttp2_nv status[] = {NV(":status", "204")};
        begin(delivery);
        l.rules[0] = (struct rule){"{}", TC_CALL_REQUEST, CHANGE, "{1}", 1};
        for (int32_t id = 1; id <= 3; id += 2) {
            nghttp2_data_provider provider = {.source = {.ptr = &client.streams[id]}, .read_callback = read_out};
            assert_int_equal(tc_bytes_append(&client.streams[id].out, text("{}")), 0);
            client.streams[id].is_last = true;
            nghttp2_submit_request(client.session, NULL, request, 5, &provider, NULL);
            exchange();
            nghttp2_submit_response(server.session, id, status, 1, NULL);
            exchange();
            assert_string_equal(client.streams[id].headers, ":status=204 |");
            assert_true(client.streams[id].ended);
        }
        assert_string_equal(server.streams[1].headers,
                            ":method=POST :scheme=http :path=/json :authority=b content-length=2 |");
        assert_int_equal(server.streams[1].body.len, 2);
        assert_string_equal(server.streams[3].headers, ":method=POST :scheme=http :path=/json :authority=b |");
        assert_memory_equal(server.streams[3].body.data, "{1}", 3);
        assert_string_equal(l.trace, ">1 /json {}|<1 /json |>2 /json {}|<2 /json |");
        finish();
    }
}

/* Without an attack a plain body flows; interim answers and blanks at the end of values pass. */
static void test_plain_stream(void **state)
{
    const nghttp2_nv request[] = {NV(":method", "PUT"), NV(":scheme", "http"), NV(":path", "/up"),
                                  NV(":authority", "b")};
    const nghttp2_nv hints[] = {NV(":status", "103")};
    begin(1);
    l.io.is_passive = true;
    nghttp2_data_provider provider = {.source = {.ptr = &client.streams[1]}, .read_callback = read_out};
    assert_int_equal(tc_bytes_append(&client.streams[1].out, text("a")), 0);
    nghttp2_submit_request(client.session, NULL, request, 4, &provider, NULL);
    exchange();
    assert_int_equal(server.streams[1].body.len, 1);
    nghttp2_submit_headers(server.session, 0, 1, NULL, hints, 1, NULL);
    assert_int_equal(tc_bytes_append(&client.streams[1].out, text("b")), 0);
    add_message(&client, 1, NULL, false, true);
    exchange();
    assert_string_equal(client.streams[1].headers, ":status=103 |");
    assert_true(server.streams[1].ended && server.streams[1].body.len == 2);
    assert_string_equal(l.trace, ">~ /up ab|");
    assert_int_equal(deliver(&l, 1, BYTES("\0\0\10\1\5\0\0\0\1\x88\0\1m\3no ")), 0);
    assert_true(contains(tc_bytes_slice(&l.got[0]), "\1m\3no "));
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unary),
        cmocka_unit_test(test_bidirectional),
        cmocka_unit_test(test_headers_only),
        cmocka_unit_test(test_cancellation),
        cmocka_unit_test(test_early_answer),
        cmocka_unit_test(test_goaway_and_ping),
        cmocka_unit_test(test_large_messages),
        cmocka_unit_test(test_longer_than_a_frame),
        cmocka_unit_test(test_plain_body),
        cmocka_unit_test(test_plain_stream),
        cmocka_unit_test(test_goaway_of_a_client),
        cmocka_unit_test(test_silent_target),
        cmocka_unit_test(test_ping_after_late_data),
        cmocka_unit_test(test_message_before_cancellation),
        cmocka_unit_test(test_end_behind_a_window),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
