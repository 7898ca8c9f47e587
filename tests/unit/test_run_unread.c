/* Messages and decisions that could not be read are reported; acknowledgements, gaps and the attack's damage are not.
 */
#include "checks_fixture.h"
#include "described_fixture.h"

#include "proxy/base/nodeset.h"
#include "proxy/wire/http/call.h"

#define VOTE "{\"kind\":\"/vote\",\"seq\":1,\"digest\":\"a\"}"
#define TCP  "frame = delimited '\\n', type = 'kind'"
#define HTTP "link = http {}, type = 'path'"

static struct checked_run run;
static struct tc_scenario scenario;

static void begin(const char *link)
{
    static unsigned count;
    char text[512];
    snprintf(text, sizeof text,
             "return protocol 'unread-%u' { schema = json {}, %s, decided = log('x', tonumber),"
             "says = { ['/vote'] = vote('commit', { sequence = 'seq', value = 'digest' }) } }",
             ++count, link);
    memset(&run, 0, sizeof run);
    run.session.protocol = describe(text, NULL);
    run.session.cluster = cluster;
    connect_run(&run, &scenario);
    tc_run_description_open(&run.checks);
}

static struct tc_message send_frame(struct tc_slice frame, bool is_touched)
{
    struct tc_message m = {.from = 2, .to = 0, .touched = is_touched};
    (void)tc_protocol_decode(run.session.protocol, &env, tc_arena_copy(&arena, frame), &arena, &m);
    const struct tc_observation o = {.kind = TC_OBS_MESSAGE, .message = {&m, !is_touched, true}};
    tc_run_unread_observe(&run.checks, &o);
    return m;
}

static struct tc_message send_call(enum tc_call_part part, uint16_t status, const char *path, const char *body)
{
    const struct tc_http_call call = {.part = part, .status = status, .path = slice_of(path), .body = slice_of(body)};
    uint8_t frame[256];
    tc_call_write(&call, frame);
    return send_frame((struct tc_slice){frame, tc_call_size(&call)}, false);
}

static void expect_text(const char *found, const char *expected)
{
    if (expected ? !found || !strstr(found, expected) : found != NULL)
        fail_msg("expected \"%s\", found \"%s\"", expected ? expected : "", found ? found : "");
}

static void expect_messages(const char *expected)
{
    char text[TC_UNREAD_SIZE];
    expect_text(tc_run_unread_messages(&run.checks, text), expected);
}

static void test_many_undecoded_messages_are_reported(void **state)
{
    static const char *const formats[] = {"Ack %d\n", "the message was received%.0d\n", "a vote in another form: %d\n"};
    begin(TCP);
    for (int kind = 0; kind < 3; kind++) {
        for (int i = 0; i < 50; i++) {
            char line[64];
            snprintf(line, sizeof line, formats[kind], kind == 1 ? 0 : i);
            send_frame(slice_of(VOTE "\n"), false);
            send_frame(slice_of(line), false);
        }
        expect_messages(kind == 2 ? "do not decode" : NULL);
    }
}

static void test_a_connection_that_is_passed_raw_is_reported(void **state)
{
    for (int kind = 0; kind < 4; kind++) {
        const struct tc_observation o = {
            .kind = TC_OBS_SPLICED, .node = 0, .peer = kind == 3 ? TC_CLIENT_FIRST : 2, .is_gap = kind == 1};
        begin(TCP);
        if (kind == 2)
            send_frame(slice_of("damaged\n"), true);
        tc_run_unread_observe(&run.checks, &o);
        expect_messages(kind == 0 ? "what replica 0 sends to replica 2 is not read" : NULL);
    }
}

static void test_unread_calls_are_reported(void **state)
{
    static const char packed[] = "\x1f\x8b\x08 and so on";
    static const struct {
        enum tc_call_part part;
        uint16_t status;
        const char *path, *body, *expected;
    } cases[] = {{TC_CALL_REQUEST, 0, "/vote", packed, "compressed"},
                 {TC_CALL_REQUEST, 0, "/vote?from=2", "seq=1", "does not decode"},
                 {TC_CALL_REQUEST, TC_CALL_LONG, "/vote", "", "more than 64 MiB"},
                 {TC_CALL_ANSWER, TC_CALL_TUNNEL, "", "", "status 101"},
                 {TC_CALL_REQUEST, 0, "/snapshot", packed, NULL},
                 {TC_CALL_REQUEST, TC_CALL_LONG, "/snapshot", "", NULL},
                 {TC_CALL_ANSWER, 200, "/vote", packed, NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin(HTTP);
        send_call(cases[i].part, cases[i].status, cases[i].path, cases[i].body);
        expect_messages(cases[i].expected);
    }
    assert_int_equal(send_call(TC_CALL_REQUEST, 0, "/vote?from=2", VOTE).statements[0].kind, TC_KIND_VOTE);
}

static void test_what_is_unread_is_named_and_weighed(void **state)
{
    static const struct {
        enum tc_call_part part;
        enum tc_unread_weight weight;
        const char *path, *body, *channel; /* NULL: it is understood */
    } cases[] = {{TC_CALL_REQUEST, 0, "/vote", VOTE, NULL},
                 {TC_CALL_ANSWER, 0, "/vote", "", NULL},
                 {TC_CALL_ANSWER, TC_UNREAD_HARMLESS, "/vote", "{\"accepted\":true}", "/vote"},
                 {TC_CALL_REQUEST, TC_UNREAD_HARMLESS, "/ping", "{}", "/ping"},
                 {TC_CALL_REQUEST, TC_UNREAD_UNKNOWN, "/block/17/part?x=1", VOTE, "/block/*/part"},
                 {TC_CALL_REQUEST, TC_UNREAD_UNKNOWN, "/vote", "{\"batch\":[" VOTE "]}", "/vote"},
                 {TC_CALL_REQUEST, TC_UNREAD_VITAL, "/vote", "seq=1&digest=a", "/vote"}};
    begin(HTTP);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_unread what = {0};
        const struct tc_message m = send_call(cases[i].part, 0, cases[i].path, cases[i].body);
        assert_int_equal(tc_protocol_find_unread(run.session.protocol, &m, &what), cases[i].channel != NULL);
        if (!cases[i].channel)
            continue;
        assert_string_equal(what.channel, cases[i].channel);
        assert_int_equal(what.weight, cases[i].weight);
    }
}

static void decide(uint16_t replicas, uint64_t sequence)
{
    for (uint16_t node = 0; node < replicas; node++) {
        struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = node};
        o.executed.sequence = sequence;
        o.executed.value.state = TC_VALUE_BYTES;
        tc_run_unread_observe(&run.checks, &o);
    }
}

static void test_a_replica_without_decisions_is_reported(void **state)
{
    char text[TC_UNREAD_SIZE];
    for (int is_down = 0; is_down < 2; is_down++) {
        struct tc_observation faults = {.kind = TC_OBS_FAULTS, .faults = {.active = true}};
        begin(TCP);
        if (is_down)
            tc_nodeset_add(&faults.faults.liveness, 3);
        tc_run_unread_observe(&run.checks, &faults);
        decide(3, 1);
        expect_text(tc_run_unread_decisions(&run.checks, text), NULL);
        decide(3, 2);
        decide(3, 3);
        expect_text(tc_run_unread_decisions(&run.checks, text), is_down ? NULL : "no decision of replica 3 was read");
        decide(4, 4);
        expect_text(tc_run_unread_decisions(&run.checks, text), NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_many_undecoded_messages_are_reported),
        cmocka_unit_test(test_a_connection_that_is_passed_raw_is_reported),
        cmocka_unit_test(test_unread_calls_are_reported),
        cmocka_unit_test(test_what_is_unread_is_named_and_weighed),
        cmocka_unit_test(test_a_replica_without_decisions_is_reported),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
