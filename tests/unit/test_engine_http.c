/* Links of HTTP/1.1 inside the engine: what the sender of a request gets, whatever a script does to it. */
#include "engine_fixture.h"

#include "proxy/engine/own.h"
#include "proxy/wire/http/http.h"

#define REQUEST(body) "POST /m HTTP/1.1\r\nContent-Length: 1\r\n\r\n" body
#define ANSWER(body)  "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n" body
#define OURS          "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

/* As tc_call_frame; its header and the engine's both have a struct tc_http_call. */
static int64_t measure(const struct tc_protocol *self, struct tc_slice in)
{
    if (in.len < 4)
        return TC_FRAME_PARTIAL;
    const size_t len = 4 + ((size_t)in.data[0] << 24 | (size_t)in.data[1] << 16 | (size_t)in.data[2] << 8 | in.data[3]);
    return in.len < len ? TC_FRAME_PARTIAL : (int64_t)len;
}

static int decode_nothing(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                          struct tc_message *m)
{
    return TC_EMALFORMED;
}

static const struct tc_slice no_frame = {(const uint8_t *)"??", 2};

static void add_replacement(struct tc_plan *plan, struct tc_slice bytes)
{
    plan->verdict.verb = TC_REPLACE;
    plan->verdict.frames[plan->verdict.frame_count++] = bytes;
}

/* The last byte of a message is the verdict on it. */
static int answer(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    if (call->kind != TC_CALL_MESSAGE)
        return 0;
    switch (call->message->frame.data[call->message->frame.len - 1]) {
    case 'x':
        plan->verdict.verb = TC_DROP;
        break;
    case 'd':
        plan->verdict.verb = TC_DELAY;
        plan->verdict.delay_ns = 10 * MS;
        break;
    case 'h':
        plan->verdict.verb = TC_HOLD;
        break;
    case '2':
        plan->verdict.verb = TC_DUPLICATE;
        plan->verdict.duplicates = 1;
        break;
    case 'N':
        plan->verdict.delay_ns = 10 * MS;
        add_replacement(plan, no_frame);
        break;
    case 'n':
        add_replacement(plan, no_frame);
        break;
    case '+':
        add_replacement(plan, call->message->frame);
        add_replacement(plan, no_frame);
        break;
    default:
        break;
    }
    return 0;
}

static int configure(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    config->http = self;
    return 0;
}

static void begin_with(struct fixture *f, struct tc_http_options *options)
{
    fixture_init(f);
    f->answer = answer;
    f->protocol.frame = measure;
    f->protocol.decode = decode_nothing;
    f->protocol.hello = NULL;
    f->config.transport.class = &tc_http1_transport;
    f->config.transport.configure = configure;
    f->config.transport.self = options;
    f->quiet = f->keep_out = true;
    fixture_start(f);
    accept_pair(f, 0, 0, 1);
    dialled(f, 0);
}

static void begin(struct fixture *f)
{
    static struct tc_http_options answering = {.dropped_status = 200};
    begin_with(f, &answering);
    enter_phase(f, TC_RUN_DURING);
}

static void send_bytes(struct fixture *f, uint32_t conn, const char *bytes)
{
    step(f, (struct tc_event){.kind = TC_EV_BYTES, .conn = conn, .bytes = {(const uint8_t *)bytes, strlen(bytes)}});
}

static void expect_out(struct fixture *f, uint32_t conn, const char *expected)
{
    assert_int_equal(f->out_len[conn], strlen(expected));
    if (expected[0])
        assert_memory_equal(f->out[conn], expected, strlen(expected));
    f->out_len[conn] = 0;
}

static void test_forwarded(void **state)
{
    struct fixture f;
    begin(&f);
    send_bytes(&f, 0, REQUEST("a"));
    expect_out(&f, 1, REQUEST("a"));
    send_bytes(&f, 1, ANSWER("b"));
    expect_out(&f, 0, ANSWER("b"));
    fixture_end(&f);
}

static void test_dropped_is_answered_at_once(void **state)
{
    struct fixture f;
    begin(&f);
    send_bytes(&f, 0, REQUEST("x"));
    expect_out(&f, 0, OURS);
    send_bytes(&f, 0, REQUEST("a"));
    expect_out(&f, 1, REQUEST("a"));
    send_bytes(&f, 1, ANSWER("x"));
    expect_out(&f, 0, OURS);
    fixture_end(&f);
}

static void test_dropped_is_silence(void **state)
{
    struct fixture f;
    begin_with(&f, NULL);
    enter_phase(&f, TC_RUN_DURING);
    send_bytes(&f, 0, REQUEST("x"));
    enter_phase(&f, TC_RUN_AFTER);
    expect_out(&f, 0, "");
    expect_out(&f, 1, "");
    fixture_end(&f);
}

/* The target's end would be an empty answer, so it waits until the caller gives up. */
static void test_end_after_a_dropped_answer(void **state)
{
    struct fixture f;
    begin_with(&f, NULL);
    enter_phase(&f, TC_RUN_DURING);
    send_bytes(&f, 0, REQUEST("a"));
    send_bytes(&f, 1, "HTTP/1.0 200 OK\r\n\r\nx");
    f.quiet = false;
    clear_trace(&f);
    closed(&f, 1, false);
    assert_null(strstr(f.trace, "close 0\n"));
    assert_true(tc_engine_has_target_left(f.e, 0)); /* so a script's call is not written there */
    closed(&f, 0, false);
    assert_non_null(strstr(f.trace, "close 0\n"));
    assert_non_null(strstr(f.trace, "close 1\n"));
    expect_out(&f, 0, "");
    fixture_end(&f);
}

/* A message that began to flow before the attack is observed, but the script cannot drop it. The next is collected
 * until the attack ends. */
static void test_flows_until_the_attack_begins(void **state)
{
    struct fixture f;
    begin_with(&f, NULL);
    send_bytes(&f, 0, REQUEST(""));
    expect_out(&f, 1, REQUEST(""));
    enter_phase(&f, TC_RUN_DURING);
    f.quiet = false;
    clear_trace(&f);
    send_bytes(&f, 0, "x");
    expect_out(&f, 1, "x");
    assert_non_null(strstr(f.trace, "said+heard 0>1"));
    assert_null(strstr(f.trace, "drop"));
    send_bytes(&f, 1, ANSWER(""));
    expect_out(&f, 0, "");
    enter_phase(&f, TC_RUN_AFTER);
    expect_out(&f, 0, ANSWER(""));
    fixture_end(&f);
}

static void test_delayed_waits(void **state)
{
    struct fixture f;
    begin(&f);
    send_bytes(&f, 0, REQUEST("d"));
    expect_out(&f, 1, "");
    timer_at(&f, 10 * MS);
    expect_out(&f, 1, REQUEST("d"));
    expect_out(&f, 0, "");
    send_bytes(&f, 1, ANSWER("b"));
    expect_out(&f, 0, ANSWER("b"));
    fixture_end(&f);
}

/* What is still on hold when the attack ends is dropped. */
static void test_held_is_answered_in_the_end(void **state)
{
    struct fixture f;
    begin(&f);
    send_bytes(&f, 0, REQUEST("h"));
    expect_out(&f, 0, "");
    enter_phase(&f, TC_RUN_AFTER);
    expect_out(&f, 0, OURS);
    expect_out(&f, 1, "");
    fixture_end(&f);
}

static void test_repeated(void **state)
{
    struct fixture f;
    begin(&f);
    send_bytes(&f, 0, REQUEST("2"));
    send_bytes(&f, 1, ANSWER("b"));
    expect_out(&f, 1, REQUEST("2") REQUEST("2"));
    send_bytes(&f, 1, ANSWER("c"));
    expect_out(&f, 0, ANSWER("b"));
    fixture_end(&f);
}

/* The link is up without a handshake, and the end of a connection may end an answer. */
static void test_connection(void **state)
{
    struct fixture f;
    begin(&f);
    f.quiet = false;
    accept_pair(&f, 1, 2, 3);
    dialled(&f, 1);
    assert_non_null(strstr(f.trace, "link_up 2 3"));
    f.quiet = true;
    send_bytes(&f, 0, REQUEST("a"));
    send_bytes(&f, 1, "HTTP/1.0 200 OK\r\n\r\nd");
    expect_out(&f, 0, "");
    closed(&f, 1, false);
    expect_out(&f, 0, "");
    f.quiet = false;
    clear_trace(&f);
    timer_at(&f, 10 * MS);
    expect_out(&f, 0, "HTTP/1.0 200 OK\r\n\r\nd");
    assert_non_null(strstr(f.trace, "close 0\n"));
    fixture_end(&f);
}

static void test_replacement_that_is_no_frame(void **state)
{
    static const struct {
        const char *request;
        uint64_t effective;
    } cases[] = {{REQUEST("n"), 0}, {REQUEST("N"), 0}, {REQUEST("+"), 1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fixture f;
        begin(&f);
        send_bytes(&f, 0, cases[i].request);
        timer_at(&f, 10 * MS);
        expect_out(&f, 1, cases[i].request);
        assert_int_equal(f.not_carried, 1);
        assert_int_equal(tc_engine_stats(f.e)->effective[TC_REPLACE], cases[i].effective);
        fixture_end(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forwarded),
        cmocka_unit_test(test_dropped_is_answered_at_once),
        cmocka_unit_test(test_delayed_waits),
        cmocka_unit_test(test_held_is_answered_in_the_end),
        cmocka_unit_test(test_dropped_is_silence),
        cmocka_unit_test(test_end_after_a_dropped_answer),
        cmocka_unit_test(test_flows_until_the_attack_begins),
        cmocka_unit_test(test_repeated),
        cmocka_unit_test(test_connection),
        cmocka_unit_test(test_replacement_that_is_no_frame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
