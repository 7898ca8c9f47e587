/* HTTP/2 messages that turncoat does not forward as they came: dropped, delayed, repeated, a script's own, malformed.
 */
#define _GNU_SOURCE /* memmem */
#include "http2_fixture.h"

#include "proxy/wire/http/body.h"

static const struct tc_http_options unavailable = {.dropped_status = 503, .dropped_grpc_status = 14};

static void test_dropped_call_is_answered(void **state)
{
    static const struct tc_http_options fine = {.dropped_status = 200, .dropped_grpc_status = 0};
    for (uint64_t delivery = 0; delivery < 2 * DELIVERIES; delivery++) {
        const bool is_fine = delivery >= DELIVERIES;
        begin_with(delivery % DELIVERIES, is_fine ? &fine : &unavailable);
        l.rules[0] = (struct rule){"vote", TC_CALL_REQUEST, DROP, NULL, 0};
        l.rules[1] = (struct rule){"yes", TC_CALL_ANSWER, DROP, NULL, 0};
        const int32_t id = call_path("/p.S/Vote", "vote", true), other = call_path("/p.S/Vote", "other", true);
        exchange();
        assert_string_equal(client.streams[id].headers,
                            is_fine ? ":status=200 content-type=application/grpc |grpc-status=0 "
                                    : ":status=200 content-type=application/grpc |grpc-status=14 ");
        assert_string_equal(messages(&client, id), is_fine ? "0 " : "");
        assert_true(client.streams[id].closed && client.streams[id].code == 0);
        assert_string_equal(messages(&server, id), "");
        assert_true(server.streams[id].closed);
        answer(other, "yes", "0");
        exchange();
        assert_string_equal(client.streams[other].headers,
                            is_fine ? ANSWER_HEADERS "grpc-status=0 " : ANSWER_HEADERS "grpc-status=14 ");
        assert_string_equal(messages(&client, other), is_fine ? "0 " : "");
        assert_true(client.streams[other].closed);
        finish();
    }
}

/* The caller waits until it gives up, and other calls go on. */
static void test_dropped_call_is_silence(void **state)
{
    begin(0);
    l.rules[0] = (struct rule){"vote", TC_CALL_REQUEST, DROP, NULL, 0};
    l.rules[1] = (struct rule){"yes", TC_CALL_ANSWER, DROP, NULL, 0};
    const int32_t id = call_path("/S", "vote", true), second = call_path("/S", "a", true);
    const int32_t third = call_path("/S", "b", true);
    exchange();
    answer(second, "yes", "0");
    answer(third, "no", "0");
    exchange();
    assert_string_equal(client.streams[id].headers, "");
    assert_true(server.streams[id].closed && !server.streams[id].ended);
    assert_string_equal(client.streams[second].headers, ANSWER_HEADERS);
    assert_string_equal(messages(&client, second), "");
    assert_false(client.streams[id].closed || client.streams[second].closed);
    assert_string_equal(messages(&client, third), "0no ");
    assert_true(tc_http2_transport.awaits_dropped(l.t));
    nghttp2_submit_rst_stream(client.session, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
    nghttp2_submit_rst_stream(client.session, NGHTTP2_FLAG_NONE, second, NGHTTP2_CANCEL);
    exchange();
    assert_false(tc_http2_transport.awaits_dropped(l.t));
    finish();
}

/* An unchanged message keeps its bytes, and a changed one is not compressed. */
static void test_compressed(void **state)
{
    const nghttp2_nv nv[] = {NV(":status", "200"), NV("content-type", "application/grpc"), NV("grpc-encoding", "gzip")};
    struct tc_bytes packed = {0};
    begin(1);
    l.rules[0] = (struct rule){"vote", TC_CALL_ANSWER, CHANGE, "other", 1};
    const int32_t id = call_path("/S", NULL, false);
    exchange();
    struct stream *from = &server.streams[id];
    nghttp2_data_provider provider = {.source = {.ptr = from}, .read_callback = read_out};
    assert_int_equal(nghttp2_submit_response(server.session, id, nv, 3, &provider), 0);
    assert_int_equal(tc_bytes_append(&packed, BYTES("\1\0\0\0\0")), 0);
    assert_int_equal(tc_coding_deflate(TC_CODING_GZIP, text("vote"), &packed), 0);
    packed.data[4] = (uint8_t)(packed.len - 5);
    for (int i = 0; i < 2; i++)
        assert_int_equal(tc_bytes_append(&from->out, tc_bytes_slice(&packed)), 0);
    exchange();
    assert_string_equal(l.trace, "<1 /S vote|<1 /S vote|");
    assert_int_equal(tc_bytes_append(&packed, BYTES("\0\0\0\0\5other")), 0);
    assert_int_equal(client.streams[id].body.len, packed.len);
    assert_memory_equal(client.streams[id].body.data, packed.data, packed.len);
    tc_bytes_free(&packed);
    finish();
}

static void test_dropped_in_a_stream(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"b", TC_CALL_REQUEST, DROP, NULL, 0};
        l.rules[1] = (struct rule){"c", TC_CALL_REQUEST, CHANGE, "C", 0};
        const int32_t id = call_path("/S", "a", false);
        exchange();
        add_message(&client, id, "b", false, false);
        add_message(&client, id, "c", true, false);
        add_message(&client, id, "d", true, true);
        exchange();
        assert_string_equal(messages(&server, id), "0a 0C 1d ");
        assert_true(server.streams[id].ended);
        finish();
    }
}

/* The end of the stream waits for the message; other calls do not. */
static void test_delayed(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"late", TC_CALL_REQUEST, DELAY, NULL, 0};
        l.rules[1] = (struct rule){"tardy", TC_CALL_ANSWER, DELAY, NULL, 0};
        const int32_t id = call_path("/S", "late", true), other = call_path("/S", "x", true);
        exchange();
        assert_true(l.io.long_waits[0]);
        assert_false(server.streams[id].ended);
        assert_true(server.streams[other].ended);
        answer(other, "tardy", "0");
        exchange();
        assert_true(l.io.long_waits[1]);
        assert_false(client.streams[other].ended);
        release(&l, 0);
        release(&l, 1);
        exchange();
        assert_string_equal(messages(&server, id), "0late ");
        assert_string_equal(messages(&client, other), "0tardy ");
        assert_true(server.streams[id].ended && client.streams[other].closed);
        finish();
    }
}

static void test_drop_waiting(void **state)
{
    begin_with(0, &unavailable);
    l.rules[0] = (struct rule){"x", TC_CALL_REQUEST, DELAY, NULL, 0};
    const int32_t id = call_path("/S", "x", true);
    exchange();
    l.class->drop_waiting(l.t, 0);
    exchange();
    assert_false(l.io.long_waits[0]);
    assert_non_null(strstr(client.streams[id].headers, "grpc-status=14"));
    finish();
}

/* A repeated call is one more for the server; a repeated message in a stream stays in it. */
static void test_repeated(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"x", TC_CALL_REQUEST, REPEAT, NULL, 0};
        l.rules[1] = (struct rule){"yes", TC_CALL_ANSWER, REPEAT, NULL, 0};
        const int32_t id = call_path("/S", "x", true);
        exchange();
        assert_int_equal(server.opened, id + 2);
        assert_string_equal(server.streams[id + 2].headers, server.streams[id].headers);
        assert_string_equal(messages(&server, id + 2), "0x ");
        answer(id + 2, "no", "0");
        answer(id, "yes", "0");
        exchange();
        assert_string_equal(messages(&client, id), "0yes ");
        assert_int_equal(l.last_status, -TC_EUNSUPPORTED);
        const int32_t stream = call_path("/T", "x", false);
        exchange();
        assert_string_equal(messages(&server, stream + 2), "0x 0x ");
        finish();
    }
}

/* Without a stream to which it belongs, a scripted message is a call of its own. */
static void test_scripted(void **state)
{
    begin(0);
    send_call(&l, 1, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/x"), .body = text("1")});
    exchange();
    assert_string_equal(server.streams[1].headers, ":method=POST :scheme=http :path=/x :authority=localhost "
                                                   "content-type=application/grpc te=trailers |");
    assert_string_equal(messages(&server, 1), "01 ");
    answer(1, "own", "0");
    exchange();
    assert_non_null(strstr(l.trace, "own"));
    const int32_t id = call_path("/x", "a", false);
    exchange();
    send_call(&l, 1, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/x"), .body = text("2")});
    send_call(&l, 1, (struct tc_http_call){.part = TC_CALL_REQUEST, .path = text("/y"), .body = text("3")});
    exchange();
    assert_string_equal(messages(&server, 3), "0a 02 ");
    assert_string_equal(server.streams[5].headers, REQUEST_HEADERS("/y"));
    answer(3, NULL, NULL);
    exchange();
    send_call(&l, 0, (struct tc_http_call){.part = TC_CALL_ANSWER, .path = text("/x"), .body = text("4")});
    exchange();
    assert_string_equal(messages(&client, id), "04 ");
    assert_int_equal(l.last_status, 0);
    finish();
}

static void test_scripted_answer(void **state)
{
    begin(0);
    l.rules[0] = (struct rule){"x", TC_CALL_REQUEST, DELAY, NULL, 0};
    const int32_t id = call_path("/S", "x", true);
    exchange();
    send_call(&l, 0,
              (struct tc_http_call){.part = TC_CALL_ANSWER, .stream = 1, .path = text("/S"), .body = text("me")});
    exchange();
    assert_string_equal(messages(&client, id), "0me ");
    assert_string_equal(client.streams[id].headers, ":status=200 content-type=application/grpc |grpc-status=0 ");
    release(&l, 0); /* arrives after all, as a call of its own */
    exchange();
    assert_string_equal(messages(&server, id + 2), "0x ");
    finish();
}

/* The receiver gets the beginning of a message that never ended, behind the whole ones. */
static void test_incomplete_message(void **state)
{
    static const uint8_t part[] = {0, 0, 0, 0, 9, 'h', 'a'}, all[] = "\0\0\0\0\3one\0\0\0\0\11ha";
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"one", TC_CALL_REQUEST, DELAY, NULL, 0};
        const int32_t id = call_path("/S", "one", false);
        assert_int_equal(tc_bytes_append(&client.streams[id].out, (struct tc_slice){part, sizeof part}), 0);
        add_message(&client, id, NULL, false, true);
        exchange();
        assert_int_equal(server.streams[id].body.len, 0);
        release(&l, 0);
        exchange();
        assert_true(server.streams[id].ended);
        assert_int_equal(server.streams[id].body.len, sizeof all - 1);
        assert_memory_equal(server.streams[id].body.data, all, sizeof all - 1);
        finish();
    }
}

static void test_malformed(void **state)
{
    begin(0);
    assert_int_equal(deliver(&l, 0, text("GET / HTTP/1.1\r\n\r\n")), TC_EMALFORMED);
    assert_true(strlen(l.err.text) > 0);
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_dropped_call_is_answered),
        cmocka_unit_test(test_dropped_call_is_silence),
        cmocka_unit_test(test_compressed),
        cmocka_unit_test(test_dropped_in_a_stream),
        cmocka_unit_test(test_delayed),
        cmocka_unit_test(test_drop_waiting),
        cmocka_unit_test(test_repeated),
        cmocka_unit_test(test_scripted),
        cmocka_unit_test(test_scripted_answer),
        cmocka_unit_test(test_incomplete_message),
        cmocka_unit_test(test_malformed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
