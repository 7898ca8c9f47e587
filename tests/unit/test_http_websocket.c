/* WebSocket: exact bytes, and what dropped, delayed, repeated, changed and scripted messages become. Most masks here
 * are 0x20202020, which changes the case of letters. */
#define _GNU_SOURCE /* memmem */
#include "http_fixture.h"

#define MASK  "    "
#define CLOSE "\x88\x02\x03\xe8"
#define PING  "\x89\x01p"

static struct link l;

static void begin(uint64_t delivery)
{
    l = (struct link){.delivery = delivery};
    open_link(&l, &tc_http1_transport, NULL);
    assert_int_equal(deliver(&l, 0, text("GET /ws HTTP/1.1\r\nUpgrade: websocket\r\n\r\n")), 0);
    assert_int_equal(deliver(&l, 1, text("HTTP/1.1 101 Switching Protocols\r\nupgrade: WebSocket\r\n\r\n")), 0);
    assert_string_equal(l.trace, "");
    l.got[0].len = l.got[1].len = 0;
}

static void expect_got(unsigned side, struct tc_slice expected)
{
    assert_int_equal(l.got[side].len, expected.len);
    assert_true(expected.len == 0 || memcmp(l.got[side].data, expected.data, expected.len) == 0);
    l.got[side].len = 0;
}

static void pass(unsigned side, struct tc_slice bytes, struct tc_slice expected)
{
    assert_int_equal(deliver(&l, side, bytes), 0);
    expect_got(!side, expected);
}

static void test_exact_bytes(void **state)
{
    const struct tc_slice masked = BYTES("\x01\x82" MASK "VO\x80\x82" MASK "TE\x82\x80" MASK);
    const struct tc_slice plain = BYTES("\x81\x01x" PING "\x82\x01y" CLOSE);
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        pass(0, masked, masked);
        pass(1, plain, plain);
        assert_string_equal(l.trace, "=1 /ws vote|=2 /ws |=3 /ws x|=4 /ws y|");
        assert_false(l.io.long_waits[0] || l.io.long_waits[1]);
        close_link(&l);
    }
}

static void test_lengths(void **state)
{
    const struct {
        struct tc_slice head;
        size_t len;
    } rows[] = {{BYTES("\x82\x7d"), 125},
                {BYTES("\x82\x7e\0\x7e"), 126},
                {BYTES("\x82\x7e\xff\xff"), 65535},
                {BYTES("\x82\x7f\0\0\0\0\0\1\0\0"), 65536}};
    struct tc_bytes frame = {0};
    begin(2);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        frame.len = 0;
        assert_int_equal(tc_bytes_append(&frame, rows[i].head), 0);
        append_repeated(&frame, 'b', rows[i].len);
        pass(1, tc_bytes_slice(&frame), tc_bytes_slice(&frame));
    }
    assert_non_null(strstr(l.trace, "=4 /ws bbb"));
    tc_bytes_free(&frame);
    close_link(&l);
}

static void test_verdicts(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"x", TC_CALL_SOCKET, DROP, NULL, 0};
        l.rules[1] = (struct rule){"y", TC_CALL_SOCKET, CHANGE, "other", 0};
        l.rules[2] = (struct rule){"z", TC_CALL_SOCKET, REPEAT, NULL, 0};
        l.rules[3] = (struct rule){"q", TC_CALL_SOCKET, SCRIPT, "more", 0};
        pass(0, BYTES("\x81\x81" MASK "X\x82\x81" MASK "Y"), BYTES("\x82\x85" MASK "OTHER"));
        pass(1, BYTES("\x81\x01y"), BYTES("\x81\x05other"));
        pass(1, BYTES("\x82\x01z"), BYTES("\x82\x01z\x82\x01z"));
        pass(1, BYTES("\x81\x01q"), BYTES("\x81\x04more\x81\x01q"));
        assert_int_equal(l.last_status, 0);
        close_link(&l);
    }
}

/* Close waits for a delayed message; a Ping, also between fragments, does not. */
static void test_delayed(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"xy", TC_CALL_SOCKET, DELAY, NULL, 0};
        pass(1, BYTES("\x01\x01x" PING "\x80\x01y" CLOSE), BYTES(PING));
        assert_true(l.io.long_waits[1]);
        release(&l, 1);
        expect_got(0, BYTES("\x01\x01x\x80\x01y" CLOSE));
        send_call(&l, 0, (struct tc_http_call){.part = TC_CALL_SOCKET, .body = text("late")});
        assert_int_equal(l.last_status, -TC_EUNSUPPORTED);
        close_link(&l);
    }
}

/* "xyz" in a stored block, also as a final one; and a copy of the three bytes before. */
#define STORED "\xc1\x09\0\3\0\xfc\xffxyz\0"
#define FINAL  "\xc1\x09\1\3\0\xfc\xffxyz\0"
#define COPY   "\xc1\x04\x02\x22\0\0"

static void test_compressed(void **state)
{
    for (uint64_t delivery = 0; delivery < DELIVERIES; delivery++) {
        begin(delivery);
        l.rules[0] = (struct rule){"xyz", TC_CALL_SOCKET, DROP, NULL, 4};
        pass(1, BYTES(FINAL COPY STORED COPY), BYTES(FINAL COPY STORED COPY));
        assert_string_equal(l.trace, "=1 /ws xyz|=2 /ws xyz|=3 /ws xyz|=4 /ws xyz|");
        pass(1, BYTES(STORED), BYTES(""));
        l.rules[0].match = NULL;
        pass(1, BYTES(COPY), BYTES("\x81\x03xyz")); /* it refers to the dropped one */
        close_link(&l);
    }
}

static void test_unread(void **state)
{
    const struct {
        struct tc_slice bytes;
        const char *trace;
    } rows[] = {{BYTES("\x81\x01x\xa1\x01y\x81\x01z"), "(unread)"},     /* another extension */
                {BYTES("\x81\x01x\x80\x01y\x81\x01z"), "(unread)"},     /* a fragment of nothing */
                {BYTES("\x81\x01x\x01\x01y\x81\x7e\0\1z"), "(unread)"}, /* a length that is not the shortest */
                {BYTES("\x81\x01x\xc1\x01\7\x81\x01z"), "(unread)"},    /* no deflate */
                {BYTES("\x81\x01x\x82\x7f\0\0\0\0\4\0\0\0 and so on"), "(long)"}}; /* 64 MiB */
    for (size_t i = 0; i < 2 * sizeof rows / sizeof *rows; i++) {
        begin(i % 2);
        pass(1, rows[i / 2].bytes, rows[i / 2].bytes);
        assert_non_null(strstr(l.trace, rows[i / 2].trace));
        assert_non_null(strstr(l.trace, "=1 /ws x|"));
        assert_null(strstr(l.trace, "=2"));
        close_link(&l);
    }
}

static void test_incomplete_at_the_end(void **state)
{
    begin(0);
    pass(1, BYTES("\x01\x01x\x80\x05y"), BYTES(""));
    end_side(&l, 1);
    expect_got(0, BYTES("\x01\x01x\x80\x05y"));
    close_link(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_exact_bytes),
        cmocka_unit_test(test_lengths),
        cmocka_unit_test(test_verdicts),
        cmocka_unit_test(test_delayed),
        cmocka_unit_test(test_compressed),
        cmocka_unit_test(test_unread),
        cmocka_unit_test(test_incomplete_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
