/* Requests to an adapter and its answers, with a fake one: payloads, signatures and whole connections. Then the
 * process, with shell scripts. */
#include "described_fixture.h"

#include "proxy/nodes/attach/adapter.h"

#define SAYS                                                                                                           \
    "type = 't', sign = adapter { over = 'value', into = 'sig', as = 'hex' },\n"                                       \
    "says = { p = propose { sequence = 'seq', value = 'value' } }, second = function(m) m.value = 'other' end"
#define PAYLOADS    "frame = length { bytes = 1, head = 'kind: u8' }, schema = adapter {}, " SAYS
#define CONNECTIONS "link = adapter {}, " SAYS

#define MESSAGE "{\"t\":\"p\",\"seq\":7,\"value\":\"abc\",\"sig\":\"0102\"}"
#define DECODED "{\"message\":" MESSAGE "}"
#define READ    "{\"messages\":[" MESSAGE "]}"
#define FRAME   "\3\5xy"

/* Gives these answers in turn, and has ended after the last one. */
#define ANSWERS(...) (fake = (struct fake){.answers = {__VA_ARGS__}})

static struct fake {
    const char *answers[8];
    char requests[8][256];
    size_t count;
} fake;

static int ask_fake(void *self, struct tc_slice request, bool is_pure, struct tc_arena *to, struct tc_slice *answer,
                    struct tc_error *err)
{
    const char *text = fake.answers[fake.count];
    if (!text)
        return tc_error_set(err, TC_EIO, "it has ended");
    snprintf(fake.requests[fake.count++], sizeof *fake.requests, "%.*s", (int)request.len, (const char *)request.data);
    *answer = tc_arena_copy(to, slice_of(text));
    return 0;
}

static struct tc_described *describe_with(const char *entries)
{
    static unsigned count;
    char text[1024];
    snprintf(text, sizeof text, "return protocol 'adapted-%u' { %s }", ++count, entries);
    struct tc_described *p = tc_described_of(describe(text, NULL));
    p->adapter = (struct tc_adapter){.ask = ask_fake};
    return p;
}

static void assert_has(const char *text, const char *part)
{
    if (!text || !strstr(text, part))
        fail_msg("expected \"%s\", found \"%s\"", part, text ? text : "nothing");
}

/* ---- payloads and signatures ---- */

static void a_payload_is_decoded_and_changed(void **state)
{
    const struct tc_protocol *p = &describe_with(PAYLOADS)->base;
    struct tc_message second = {0};
    struct tc_error err = {0};
    ANSWERS(DECODED, DECODED, "{\"bytes\":\"enp6\"}", "{\"message\":{\"t\":\"p\",\"seq\":7,\"value\":\"other\"}}");
    const struct tc_message m = decode_from(p, slice_of(FRAME), 0);
    assert_string_equal(fake.requests[0], "{\"op\":\"decode\",\"bytes\":\"eHk=\",\"kind\":5}");
    assert_int_equal(m.statements[0].sequence, 7);
    assert_int_equal(p->perturb(p, &env, &m, 1, false, &arena, &second, &err), 0);
    assert_has(fake.requests[2], "{\"op\":\"encode\",\"message\":{\"t\":\"p\",\"seq\":7,\"value\":\"other\"");
    assert_has(fake.requests[2], "\"bytes\":\"eHk=\",\"kind\":5}");
    assert_same_bytes(second.frame, slice_of("\4\5zzz"));
}

static void a_payload_that_is_not_decoded_says_why(void **state)
{
    static const char *const cases[][2] = {{"{\"message\":null}", NULL},
                                           {"{\"error\":\"no such\\u001bclass\"}", "no such?class"},
                                           {"{\"message\":[1]}", "an object or null, found {\"message\":[1]}"},
                                           {"{}", "expected an answer with \"message\""},
                                           {"{\"message\":", "expected a line of JSON"},
                                           {NULL, "it has ended"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_described *p = describe_with(PAYLOADS);
        struct tc_message m = {.from = 0, .to = 1};
        ANSWERS(cases[i][0]);
        assert_int_not_equal(tc_protocol_decode(&p->base, &env, slice_of(FRAME), &arena, &m), 0);
        assert_int_equal(tc_described_failure(&m) != NULL, cases[i][1] != NULL);
        assert_int_equal(p->failure.code != 0, cases[i][0] == NULL);
        if (cases[i][1]) {
            assert_has(tc_described_failure(&m), "the adapter's decode failed on 2 bytes ('xy'): ");
            assert_has(tc_described_failure(&m), cases[i][1]);
        }
    }
}

static void a_signature_is_made(void **state)
{
    struct tc_described *p = describe_with(PAYLOADS);
    struct tc_slice signature;
    ANSWERS("{\"signature\":\"c2ln\"}", "{\"signature\":\"?\"}");
    assert_int_equal(tc_adapter_sign(p, 2, "a\"b", slice_of("xy"), &arena, &signature), 0);
    assert_string_equal(fake.requests[0], "{\"op\":\"sign\",\"node\":2,\"type\":\"a\\u0022b\",\"bytes\":\"eHk=\"}");
    assert_same_bytes(signature, slice_of("sig"));
    assert_int_equal(tc_adapter_sign(p, 2, "p", slice_of("xy"), &arena, &signature), TC_ESCRIPT);
    assert_has(p->last.text, "expected an answer with \"signature\" in base64");
    assert_int_equal(p->error.code | p->failure.code, 0);

    assert_int_equal(tc_adapter_sign(p, 2, "p", slice_of("xy"), &arena, &signature), TC_ESCRIPT);
    assert_has(p->error.text, "the adapter's sign failed on 2 bytes ('xy'): it has ended");
    assert_string_equal(p->failure.text, p->error.text);
}

static void a_failure_to_verify_leaves_safety_open(void **state)
{
    static const struct {
        const char *answer;
        int rc;
    } cases[] = {{"{\"valid\": true}\r", 0},           {"{\"valid\":false}", TC_ESIGNATURE},
                 {"{\"valid\":null}", TC_EKEY},        {"{\"valid\":1}", TC_ESCRIPT},
                 {"{\"valid\":\"true\"}", TC_ESCRIPT}, {"{\"valid\":true,\"error\":\"no key\"}", TC_ESCRIPT}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_described *p = describe_with(PAYLOADS);
        ANSWERS(cases[i].answer);
        assert_int_equal(tc_adapter_verify(p, 1, "p", slice_of("xy"), slice_of("sig"), &arena), cases[i].rc);
        assert_has(fake.requests[0], "\"bytes\":\"eHk=\",\"signature\":\"c2ln\"}");
        assert_int_equal(p->failure.code != 0, cases[i].rc == TC_ESCRIPT);
    }
}

/* ---- connections ---- */

static const struct tc_transport_class *const class = &tc_adapter_transport;
static struct tc_transport *transport;
static struct tc_transport_io io;

static void hang_up(void)
{
    class->destroy(transport);
    transport = NULL;
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&io.wire[side]);
        tc_bytes_free(&io.frames[side]);
    }
}

static void dial(struct tc_described *p, uint16_t from)
{
    struct tc_error err = {0};
    transport = class->create(&(struct tc_transport_config){.nodes = {from, 1}, .number = 3, .protocol = &p->base});
    assert_int_equal(class->start(transport, &io, &err), 0);
}

/* The dialler sends these bytes. Its messages are forwarded, unless they are to be dropped. */
static int pass(const char *bytes, bool is_dropped)
{
    struct tc_error err = {0};
    io.frames[0].len = io.wire[1].len = 0;
    int rc = class->receive(transport, 0, slice_of(bytes), &io, &err);
    for (size_t at = 0; rc == 0 && !is_dropped && at < io.frames[0].len; at += 4 + strlen(MESSAGE))
        rc = class->send(transport, 1, (struct tc_slice){io.frames[0].data + at, 4 + strlen(MESSAGE)});
    assert_int_equal(class->flush(transport, &io), 0);
    return rc;
}

static void assert_passes(const char *bytes, const char *forwarded)
{
    assert_int_equal(pass(bytes, false), 0);
    assert_same_bytes(tc_bytes_slice(&io.wire[1]), slice_of(forwarded));
}

static void messages_of_a_connection_are_written_anew(void **state)
{
    struct tc_described *p = describe_with(CONNECTIONS);
    ANSWERS("{\"messages\":[],\"bytes\":\"aGVhZA==\"}", READ, READ, "{\"bytes\":\"bmV3\"}", "{}");
    dial(p, 0);
    assert_passes("xy", "head");
    assert_int_equal(pass("dropped", true), 0);
    assert_int_equal(decode_from(&p->base, tc_bytes_slice(&io.frames[0]), 0).statements[0].sequence, 7);
    assert_int_equal(io.wire[1].len, 0);
    assert_passes("old", "new");
    hang_up();
    assert_string_equal(fake.requests[0], "{\"op\":\"read\",\"stream\":6,\"from\":0,\"to\":1,\"bytes\":\"eHk=\"}");
    assert_string_equal(fake.requests[3], "{\"op\":\"write\",\"stream\":6,\"message\":" MESSAGE "}");
    assert_string_equal(fake.requests[4], "{\"op\":\"close\",\"stream\":6}");
    assert_int_equal(p->error.code | p->failure.code, 0);
}

static void a_failure_before_the_first_write_forwards_all_that_came(void **state)
{
    static const char *const cases[][3] = {
        {"{\"error\":\"unknown type\"}", NULL, "read failed on 2 bytes ('cd'): unknown type"},
        {"{\"messages\":" MESSAGE "}", NULL, "\"messages\", a list"},
        {"{\"messages\":[" MESSAGE ",7]}", NULL, "objects of at most"},
        {"{\"messages\":[" MESSAGE "," MESSAGE "]}", "{}", "write failed"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_described *p = describe_with(CONNECTIONS);
        ANSWERS("{\"messages\":[]}", cases[i][0], cases[i][1]);
        dial(p, 0);
        assert_passes("ab", "");
        assert_passes("cd", "abcd");
        assert_passes("ef", "ef");
        assert_has(p->failure.text, cases[i][2]);
        hang_up();
    }
}

static void a_later_failure_resets_the_connection(void **state)
{
    struct tc_described *p = describe_with(CONNECTIONS);
    ANSWERS(READ, "{\"bytes\":\"bmV3\"}", "{\"error\":\"unknown type\"}", "{}");
    dial(p, TC_REPLICAS_MAX);
    assert_passes("old", "new");
    assert_int_equal(pass("other", false), TC_ELIMIT);
    assert_int_equal(io.wire[1].len, 0);
    hang_up();
    dial(p, TC_REPLICAS_MAX);
    assert_passes("again", "again");
    hang_up();
    assert_int_equal(p->failure.code, 0); /* a client sends no votes */

    ANSWERS(READ, "{\"bytes\":\"bmV3\"}", READ, "{\"error\":\"unknown type\"}", "{}");
    dial(p, 0);
    assert_passes("old", "new");
    assert_int_equal(pass("other", false), TC_EUNSUPPORTED);
    assert_int_equal(pass("next", false), TC_ELIMIT);
    hang_up();
    dial(p, 2);
    assert_passes("again", "again");
    hang_up();
    assert_has(p->failure.text, "the adapter's write failed");
}

static void a_forged_message_that_is_refused_harms_no_other(void **state)
{
    struct tc_described *p = describe_with(CONNECTIONS);
    ANSWERS("{\"error\":\"no type\"}", READ, "{\"bytes\":\"bmV3\"}", "{}");
    dial(p, 0);
    assert_int_equal(class->send(transport, 1, read_hex("000000027b7d")), TC_EUNSUPPORTED);
    assert_passes("old", "new");
    hang_up();
    assert_int_equal(p->failure.code, 0);
}

/* ---- handshakes ---- */

#define GREETS   "{\"reply\":\"aGk=\",\"pending\":true}"
#define EARLY    ("{\"messages\":[" MESSAGE "],\"pending\":true,\"hang_up\":null}")
#define HANGS_UP "{\"messages\":[],\"reply\":\"bm8=\",\"hang_up\":\"wrong key\"}"

static struct tc_described *dial_with_handshake(void)
{
    struct tc_described *p = describe_with(CONNECTIONS);
    p->adapter.has_handshakes = true;
    dial(p, 2);
    return p;
}

static void receive_from_listener(const char *bytes)
{
    struct tc_error err = {0};
    assert_int_equal(class->receive(transport, 1, slice_of(bytes), &io, &err), 0);
    assert_int_equal(class->flush(transport, &io), 0);
}

static void messages_wait_for_both_handshakes(void **state)
{
    ANSWERS(GREETS, EARLY, "{\"messages\":[],\"reply\":\"b2s=\"}", "{}", "{}");
    const struct tc_described *p = dial_with_handshake();
    assert_string_equal(fake.requests[0], "{\"op\":\"open\",\"stream\":6,\"connection\":3,\"from\":2,\"to\":1}");
    assert_same_bytes(tc_bytes_slice(&io.wire[0]), slice_of("hi"));
    assert_passes("ok, and a message", "");
    assert_int_equal(io.frames[0].len, 0);
    assert_true(io.holds_end[0]);
    assert_false(class->open(transport));
    assert_true(p->adapter.has_begun_handshake && !p->adapter.has_finished_handshake);
    receive_from_listener("hi");
    assert_true(p->adapter.has_finished_handshake);
    assert_same_bytes(tc_bytes_slice(&io.wire[1]), slice_of("ok"));
    assert_int_equal(io.frames[0].len, 4 + strlen(MESSAGE));
    assert_false(io.holds_end[0]);
    assert_true(class->open(transport));
    hang_up();
    assert_int_equal(p->error.code | p->failure.code, 0);
}

static void no_message_waits_for_a_node_that_has_closed(void **state)
{
    struct tc_error err = {0};
    ANSWERS(GREETS, EARLY, "{}");
    dial_with_handshake();
    assert_passes("ok, and a message", "");
    assert_int_equal(class->end(transport, 1, &io, &err), 0);
    assert_int_equal(class->flush(transport, &io), 0);
    assert_false(io.holds_end[0]);
    hang_up();
}

static void hanging_up_leaves_safety_open_unless_it_was_provoked(void **state)
{
    ANSWERS(GREETS, HANGS_UP, "{}");
    const struct tc_described *p = dial_with_handshake();
    assert_int_equal(pass("xy", false), TC_EREFUSED);
    assert_same_bytes(tc_bytes_slice(&io.wire[0]), slice_of("hino"));
    hang_up();
    assert_has(p->failure.text, "it hung up: wrong key");
    assert_false(p->adapter.has_lost_replica);

    ANSWERS("{}", "{\"bytes\":\"bmV3\"}", HANGS_UP, "{}");
    p = dial_with_handshake();
    assert_int_equal(class->send(transport, 1, read_hex("000000027b7d")), 0);
    assert_int_equal(pass("xy", false), TC_EREFUSED);
    hang_up();
    assert_int_equal(p->error.code | p->failure.code, 0);
}

static void the_directions_of_a_handshake_fail_together(void **state)
{
    ANSWERS("{\"error\":\"no key\"}", "{}");
    const struct tc_described *p = dial_with_handshake();
    assert_true(class->open(transport));
    assert_passes("ab", "ab");
    receive_from_listener("cd");
    assert_same_bytes(tc_bytes_slice(&io.wire[0]), slice_of("cd"));
    hang_up();
    assert_has(p->failure.text, "the adapter's open failed: no key");

    ANSWERS(GREETS, "{\"messages\":[],\"reply\":7}", "{}");
    p = dial_with_handshake();
    assert_int_equal(pass("ab", false), TC_ELIMIT);
    hang_up();
    assert_has(p->failure.text, "\"reply\" in base64");
}

static void an_adapter_without_handshakes_may_use_their_members(void **state)
{
    ANSWERS(HANGS_UP, EARLY, "{\"bytes\":\"bmV3\"}", "{}");
    dial(describe_with(CONNECTIONS), 0);
    assert_passes("ab", "");
    assert_passes("cd", "new");
    assert_int_equal(io.wire[0].len, 0);
    hang_up();
}

/* ---- the process ---- */

/* The script runs after two lines of a banner and the first answer. */
static struct tc_adapter_process *start(struct tc_described *p, const char *script, uint64_t deadline_ms)
{
    static struct tc_cluster_spec spec = {.path = "/cluster.lua", .cluster.n = 4};
    struct tc_adapter_process *process = NULL;
    struct tc_error err = {0};
    snprintf(spec.adapter.start, sizeof spec.adapter.start, "echo; read -r line; printf '\\n{}\\n'; %s", script);
    spec.adapter.deadline_ns = deadline_ms * 1000000;
    if (tc_adapter_start(&spec, &p->base, "/dev/null", &process, &err) != 0)
        fail_msg("%s", err.text);
    return process;
}

static void assert_answers(struct tc_described *p, struct tc_slice request, bool is_pure, const char *expected)
{
    struct tc_slice answer;
    struct tc_error err = {0};
    if (p->adapter.ask(p->adapter.self, request, is_pure, &arena, &answer, &err) != 0)
        fail_msg("%s", err.text);
    assert_same_bytes(answer, slice_of(expected));
}

static void pure_answers_are_remembered(void **state)
{
    struct tc_described *p = describe_with(PAYLOADS);
    struct tc_adapter_process *process = start(p, "while read -r line; do echo \"{$((n += 1))}\"; done", 60000);
    assert_answers(p, slice_of("a"), true, "{1}");
    assert_answers(p, slice_of("a"), true, "{1}");
    assert_answers(p, slice_of("a"), false, "{2}");
    assert_answers(p, slice_of("b"), true, "{3}");
    tc_adapter_stop(process);
    assert_null(p->adapter.ask);
}

/* A reader of JSON does so. The request fills a pipe several times, and leaves no room for the newline. */
static void an_answer_may_come_before_the_newline_is_read(void **state)
{
    const size_t len = (size_t)1 << 18;
    struct tc_described *p = describe_with(PAYLOADS);
    struct tc_adapter_process *process =
        start(p, "while head -c 262144 >/dev/null; do echo '{}'; read -r line || exit; done", 60000);
    const struct tc_slice request = {tc_arena_alloc(&arena, len), len};
    for (int i = 0; i < 20; i++)
        assert_answers(p, request, false, "{}");
    tc_adapter_stop(process);
}

static void a_process_that_fails_is_not_asked_again(void **state)
{
    static const struct {
        const char *script, *why;
        uint64_t deadline_ms;
    } cases[] = {{"exit", "it has ended", 60000},
                 {"printf 'no key\\n\\tat Main\\nbye\\033.\\r\\n' >&2", "; its last output: no key bye .", 60000},
                 {"seq 9999 >&2", " 9998 9999", 60000},
                 {"read -r line; printf '{\"half'", "; its last output: {\"half", 60000},
                 {"exec sleep 600", "no answer within 0.01 s", 10},
                 {"read -r line; echo noise; exec cat", "found: noise", 60000},
                 {"read -r line; printf '{}\\n{}\\n'; exec cat", "one JSON object for each request", 60000}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_described *p = describe_with(PAYLOADS);
        struct tc_adapter_process *process = start(p, cases[i].script, cases[i].deadline_ms);
        struct tc_slice answer;
        struct tc_error err = {0};
        for (int again = 0; again < 2; again++) {
            assert_int_equal(p->adapter.ask(p->adapter.self, slice_of("{}"), true, &arena, &answer, &err), TC_EIO);
            assert_has(err.text, cases[i].why);
        }
        assert_has(err.text, "not asked");
        tc_adapter_stop(process);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_payload_is_decoded_and_changed),
        cmocka_unit_test(a_payload_that_is_not_decoded_says_why),
        cmocka_unit_test(a_signature_is_made),
        cmocka_unit_test(a_failure_to_verify_leaves_safety_open),
        cmocka_unit_test(messages_of_a_connection_are_written_anew),
        cmocka_unit_test(a_failure_before_the_first_write_forwards_all_that_came),
        cmocka_unit_test(a_later_failure_resets_the_connection),
        cmocka_unit_test(a_forged_message_that_is_refused_harms_no_other),
        cmocka_unit_test(messages_wait_for_both_handshakes),
        cmocka_unit_test(no_message_waits_for_a_node_that_has_closed),
        cmocka_unit_test(hanging_up_leaves_safety_open_unless_it_was_provoked),
        cmocka_unit_test(the_directions_of_a_handshake_fail_together),
        cmocka_unit_test(an_adapter_without_handshakes_may_use_their_members),
        cmocka_unit_test(pure_answers_are_remembered),
        cmocka_unit_test(an_answer_may_come_before_the_newline_is_read),
        cmocka_unit_test(a_process_that_fails_is_not_asked_again),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
