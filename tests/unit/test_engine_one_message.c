/* Receivers that read one line from each connection, which the description does not tell: a further frame behind that
 * line would never be parsed. Also the count of bytes that are no frame. */
#include "engine_fixture.h"

#include "described_fixture.h" /* behind it, since its names are parameters there */

#define LINE(kind) "{\"kind\":\"" kind "\"}\n"
#define LEARNT     3 /* connections before the attack */

static const char text[] =
    "return protocol 'lines' { schema = json {}, frame = delimited '\\n', type = 'kind',\n"
    "  says = { pass = other {}, lie = other {}, two = other {}, late = other {}, copy = other {} } }\n";

/* The message's type is the verdict on it. */
static int answer(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    const char *type = call->kind == TC_CALL_MESSAGE ? call->message->type : "";
    if (strcmp(type, "copy") == 0) {
        plan->verdict.verb = TC_DUPLICATE;
        plan->verdict.duplicates = 1;
    } else if (strcmp(type, "two") == 0 || strcmp(type, "late") == 0) {
        plan->verdict.verb = TC_REPLACE;
        plan->verdict.frames[0] = call->message->frame;
        plan->verdict.frames[1] = slice_of(LINE("lie"));
        plan->verdict.frame_count = 2;
        plan->verdict.delay_ns = type[0] == 'l' ? 10 * MS : 0;
    }
    return 0;
}

/* Node 0 sends the bytes to node 1, and closes. */
static void send_bytes(struct fixture *f, uint32_t pair, const char *bytes)
{
    accept_pair(f, pair, 0, 1);
    dialled(f, pair);
    step(f, (struct tc_event){.kind = TC_EV_BYTES, .conn = TC_CONN_NEAR(pair), .bytes = slice_of(bytes)});
    closed(f, TC_CONN_NEAR(pair), false);
}

/* Before the attack, each connection carries `usual`. */
static void begin(struct fixture *f, bool can_open, const char *usual)
{
    const struct tc_protocol *protocol = tc_protocol_find("lines");
    fixture_init(f);
    f->answer = answer;
    f->config.protocol = protocol ? protocol : describe(text, NULL);
    f->config.can_dial_late = can_open;
    f->keep_out = true;
    tc_nodeset_add(&f->traitors, 0);
    fixture_start(f);
    for (uint32_t pair = 0; pair < LEARNT; pair++) {
        send_bytes(f, pair, usual);
        closed(f, TC_CONN_FAR(pair), false);
    }
    enter_phase(f, TC_RUN_DURING);
    clear_trace(f);
}

static void expect_received(const struct fixture *f, uint32_t pair, const char *expected)
{
    assert_same_bytes((struct tc_slice){f->out[TC_CONN_FAR(pair)], f->out_len[TC_CONN_FAR(pair)]}, slice_of(expected));
}

static void test_a_further_frame_gets_its_own_connection(void **state)
{
    static const char *const rows[][2] = {
        {LINE("two"), LINE("lie")}, {LINE("late"), LINE("lie")}, {LINE("copy"), LINE("copy")}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct fixture f;
        begin(&f, true, LINE("pass"));
        send_bytes(&f, LEARNT, rows[i][0]);
        timer_at(&f, f.now_ns + 10 * MS);
        expect_received(&f, LEARNT, rows[i][0]);
        assert_non_null(strstr(f.trace, "open 0 1\n"));
        step(&f, (struct tc_event){
                     .kind = TC_EV_ACCEPTED, .conn = TC_CONN_NEAR(LEARNT + 1), .from = 0, .to = 1, .is_own = true});
        dialled(&f, LEARNT + 1);
        expect_received(&f, LEARNT + 1, rows[i][1]);
        fixture_end(&f);
    }
}

static void test_a_lasting_link_beside_single_messages_carries_further_frames(void **state)
{
    struct fixture f;
    begin(&f, true, LINE("pass"));
    accept_pair(&f, LEARNT, 0, 1);
    dialled(&f, LEARNT);
    step(&f, (struct tc_event){
                 .kind = TC_EV_BYTES, .conn = TC_CONN_NEAR(LEARNT), .bytes = slice_of(LINE("pass") LINE("two"))});
    expect_received(&f, LEARNT, LINE("pass") LINE("two") LINE("lie"));
    fixture_end(&f);
}

static void test_without_such_connections_only_one_frame_is_sent(void **state)
{
    struct fixture f;
    begin(&f, false, LINE("pass"));
    send_bytes(&f, LEARNT, LINE("two"));
    expect_received(&f, LEARNT, LINE("lie"));
    send_bytes(&f, LEARNT + 1, LINE("copy"));
    expect_received(&f, LEARNT + 1, LINE("copy"));
    assert_int_equal(tc_engine_stats(f.e)->effective[TC_DUPLICATE], 0);
    fixture_end(&f);
}

static void test_a_connection_with_several_messages_takes_all(void **state)
{
    struct fixture f;
    begin(&f, true, LINE("pass") LINE("pass"));
    send_bytes(&f, LEARNT, LINE("two"));
    expect_received(&f, LEARNT, LINE("two") LINE("lie"));
    fixture_end(&f);
}

static void test_bytes_outside_of_frames_are_counted(void **state)
{
    struct fixture f;
    begin(&f, true, LINE("pass") "no end");
    assert_int_equal(tc_engine_unframed_bytes(f.e, 0, 1), LEARNT * strlen("no end"));
    assert_int_equal(tc_engine_unframed_bytes(f.e, 1, 0), 0);
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_further_frame_gets_its_own_connection),
        cmocka_unit_test(test_a_lasting_link_beside_single_messages_carries_further_frames),
        cmocka_unit_test(test_without_such_connections_only_one_frame_is_sent),
        cmocka_unit_test(test_a_connection_with_several_messages_takes_all),
        cmocka_unit_test(test_bytes_outside_of_frames_are_counted),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
