/* Messages that take a whole connection: each is complete when its sender has closed. */
#include "engine_fixture.h"

#include "described_fixture.h" /* behind it, since its names are parameters there */

#define MESSAGE(kind)   "{\"kind\":\"" kind "\"}"
#define REPLACE(number) "{\"kind\":\"pass\",\"number\":" number "}"

static const char text[] =
    "return protocol \"connections\" { schema = json { }, frame = connection { }, type = \"kind\",\n"
    "  says = { pass = other { }, drop = other { }, delay = other { }, two = other { }, "
    "half = other { }, hold = other { }, free = other { },\n"
    "           send = other { }, vote = other { }, forge = other { } } }\n";

static struct tc_unsent unsent; /* of node 1, at the latest message */

/* The message's type is the verdict on it. */
static int answer(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    const char *type = call->kind == TC_CALL_MESSAGE ? call->message->type : "";
    unsent = call->get_unsent(call->engine, 1);
    if (strcmp(type, "send") == 0) {
        plan->ops[plan->op_count++] =
            (struct tc_op){.verb = TC_SEND, .from = 2, .to = 1, .frame = slice_of(REPLACE("0"))};
        plan->ops[plan->op_count++] =
            (struct tc_op){.verb = TC_SEND, .from = 2, .to = 1, .frame = slice_of(REPLACE("1"))};
    } else if (strcmp(type, "vote") == 0 && call->is_answer(call->engine, call->message)) {
        plan->verdict.verb = TC_HOLD;
        plan->verdict.hold_name = TC_HOLD_ANSWER;
    } else if (strcmp(type, "forge") == 0) {
        plan->ops[plan->op_count++] =
            (struct tc_op){.verb = TC_SEND, .from = 1, .to = 0, .frame = slice_of(REPLACE("2"))};
    } else if (strcmp(type, "drop") == 0) {
        plan->verdict.verb = TC_DROP;
    } else if (strcmp(type, "delay") == 0) {
        plan->verdict.verb = TC_DELAY;
        plan->verdict.delay_ns = 10 * MS;
    } else if (strcmp(type, "hold") == 0) {
        plan->verdict.verb = TC_HOLD;
        plan->verdict.hold_name = "held";
    } else if (strcmp(type, "free") == 0) {
        plan->ops[plan->op_count++] = (struct tc_op){.verb = TC_RELEASE, .name = "held"};
    } else if (strcmp(type, "two") == 0 || strcmp(type, "half") == 0) {
        plan->verdict.verb = TC_REPLACE;
        plan->verdict.frames[0] = type[0] == 'h' ? call->message->frame : slice_of(REPLACE("0"));
        plan->verdict.frames[1] = slice_of(REPLACE("1"));
        plan->verdict.frame_count = 2;
    }
    return 0;
}

static void start(struct fixture *f, bool can_dial_late)
{
    const struct tc_protocol *protocol = tc_protocol_find("connections");
    fixture_init(f);
    f->answer = answer;
    f->config.protocol = protocol ? protocol : describe(text, NULL);
    tc_nodeset_add(&f->traitors, 0);
    f->keep_out = true;
    f->config.can_dial_late = can_dial_late;
    fixture_start(f);
}

static void begin(struct fixture *f)
{
    start(f, false);
    enter_phase(f, TC_RUN_DURING);
}

/* Node 0 sends the bytes in two parts, and closes. */
static void send_message(struct fixture *f, uint32_t pair, uint16_t to, const char *message)
{
    const struct tc_slice whole = slice_of(message);
    accept_pair(f, pair, 0, to);
    dialled(f, pair);
    step(f, (struct tc_event){.kind = TC_EV_BYTES, .conn = TC_CONN_NEAR(pair), .bytes = {whole.data, 5}});
    step(f,
         (struct tc_event){.kind = TC_EV_BYTES, .conn = TC_CONN_NEAR(pair), .bytes = {whole.data + 5, whole.len - 5}});
    assert_int_equal(f->out_len[TC_CONN_FAR(pair)], 0);
    clear_trace(f);
    closed(f, TC_CONN_NEAR(pair), false);
}

static bool is_closed(const struct fixture *f, uint32_t pair)
{
    char line[32];
    snprintf(line, sizeof line, "close %u\n", TC_CONN_FAR(pair));
    return strstr(f->trace, line) != NULL;
}

/* What the receiver got; its connection is closed behind it. */
static void expect_received(const struct fixture *f, uint32_t pair, const char *expected)
{
    assert_same_bytes((struct tc_slice){f->out[TC_CONN_FAR(pair)], f->out_len[TC_CONN_FAR(pair)]}, slice_of(expected));
    assert_true(is_closed(f, pair));
}

static void test_forwarded(void **state)
{
    struct fixture f;
    begin(&f);
    send_message(&f, 0, 1, MESSAGE("pass"));
    assert_int_equal(f.calls[TC_CALL_MESSAGE], 1);
    expect_received(&f, 0, MESSAGE("pass"));
    fixture_end(&f);
}

static void test_dropped(void **state)
{
    struct fixture f;
    begin(&f);
    send_message(&f, 0, 1, MESSAGE("drop"));
    assert_int_equal(f.out_len[TC_CONN_FAR(0)], 0);
    assert_true(is_closed(&f, 0));
    fixture_end(&f);
}

static void test_delayed(void **state)
{
    struct fixture f;
    begin(&f);
    send_message(&f, 0, 1, MESSAGE("delay"));
    assert_int_equal(f.out_len[TC_CONN_FAR(0)], 0);
    assert_false(is_closed(&f, 0));
    timer_at(&f, 10 * MS);
    expect_received(&f, 0, MESSAGE("delay"));
    fixture_end(&f);
}

/* A receiver reads one message of a connection, so the others get the other replacement. */
static void test_replaced(void **state)
{
    struct fixture f;
    begin(&f);
    send_message(&f, 0, 1, MESSAGE("two"));
    expect_received(&f, 0, REPLACE("1"));
    send_message(&f, 1, 2, MESSAGE("two"));
    expect_received(&f, 1, REPLACE("0"));
    fixture_end(&f);
}

/* Whoever gets the message as it was sent has seen no fault. */
static void test_half_replaced(void **state)
{
    struct fixture f;
    begin(&f);
    send_message(&f, 0, 2, MESSAGE("half"));
    expect_received(&f, 0, MESSAGE("half"));
    assert_null(strstr(f.trace, "faults"));
    send_message(&f, 1, 1, MESSAGE("half"));
    expect_received(&f, 1, REPLACE("1"));
    assert_non_null(strstr(f.trace, "faults"));
    fixture_end(&f);
}

/* ---- a world that can dial late ---- */

static void say_bytes(struct fixture *f, uint32_t conn, const char *bytes)
{
    step(f, (struct tc_event){.kind = TC_EV_BYTES, .conn = conn, .bytes = slice_of(bytes)});
}

/* Node 0 sends a message to node 1 during the attack. */
static void send_late(struct fixture *f, uint32_t pair, const char *message)
{
    clear_trace(f);
    accept_pair(f, pair, 0, 1);
    say_bytes(f, TC_CONN_NEAR(pair), message);
    assert_null(strstr(f->trace, "dial"));
    closed(f, TC_CONN_NEAR(pair), false);
}

/* Before the attack, node 1 gets a message and closes, with this answer or without one. */
static void begin_late(struct fixture *f, const char *reply)
{
    start(f, true);
    send_message(f, 0, 1, MESSAGE("pass"));
    if (reply)
        say_bytes(f, TC_CONN_FAR(0), reply);
    closed(f, TC_CONN_FAR(0), false);
    enter_phase(f, TC_RUN_DURING);
}

static void test_the_receiver_of_a_dropped_message_is_not_dialled(void **state)
{
    struct fixture f;
    begin_late(&f, NULL);
    send_late(&f, 1, MESSAGE("drop"));
    assert_null(strstr(f.trace, "dial"));
    assert_non_null(strstr(f.trace, "close 2\n"));
    send_late(&f, 2, MESSAGE("pass"));
    assert_non_null(strstr(f.trace, "dial"));
    expect_received(&f, 2, MESSAGE("pass"));
    send_late(&f, 3, ""); /* the sender's own empty connection */
    assert_non_null(strstr(f.trace, "dial"));
    expect_received(&f, 3, "");
    fixture_end(&f);
}

static void test_a_sender_that_awaits_an_answer_hears_nothing(void **state)
{
    struct fixture f;
    begin_late(&f, MESSAGE("pass"));
    send_late(&f, 1, MESSAGE("drop"));
    assert_null(strstr(f.trace, "close 2"));
    send_late(&f, 2, MESSAGE("pass"));
    clear_trace(&f);
    say_bytes(&f, TC_CONN_FAR(2), MESSAGE("drop"));
    closed(&f, TC_CONN_FAR(2), false);
    assert_null(strstr(f.trace, "close 4"));
    enter_phase(&f, TC_RUN_AFTER);
    assert_non_null(strstr(f.trace, "close 2 reset"));
    assert_non_null(strstr(f.trace, "close 4 reset"));
    assert_null(strstr(f.trace, "dial"));
    fixture_end(&f);
}

static void test_a_message_on_hold_keeps_its_connection(void **state)
{
    struct fixture f;
    begin_late(&f, NULL);
    send_late(&f, 1, MESSAGE("hold"));
    assert_null(strstr(f.trace, "dial"));
    send_late(&f, 2, MESSAGE("free"));
    expect_received(&f, 1, MESSAGE("hold"));
    expect_received(&f, 2, MESSAGE("free"));
    fixture_end(&f);
}

static void test_a_receiver_that_speaks_first(void **state)
{
    struct fixture f;
    start(&f, true);
    enter_phase(&f, TC_RUN_DURING);
    accept_pair(&f, 0, 0, 1);
    assert_null(strstr(f.trace, "dial"));
    timer_at(&f, 250 * MS);
    assert_non_null(strstr(f.trace, "dial"));
    dialled(&f, 0);
    say_bytes(&f, TC_CONN_FAR(0), "hello");
    timer_at(&f, 500 * MS);
    assert_int_equal(f.out_len[TC_CONN_NEAR(0)], 5);
    clear_trace(&f);
    accept_pair(&f, 1, 2, 1); /* it is known now */
    assert_non_null(strstr(f.trace, "dial"));
    dialled(&f, 1);
    say_bytes(&f, TC_CONN_FAR(1), "hello");
    assert_int_equal(f.out_len[TC_CONN_NEAR(1)], 5);
    fixture_end(&f);
}

static void test_a_late_dial_fails(void **state)
{
    struct fixture f;
    begin_late(&f, NULL);
    send_late(&f, 1, MESSAGE("pass"));
    step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = TC_CONN_FAR(1), .text = "refused"});
    assert_non_null(strstr(f.trace, "close 2 reset"));
    fixture_end(&f);
}

/* The world's reply to TC_ACT_OPEN. */
static void open_own(struct fixture *f, uint32_t pair)
{
    assert_non_null(strstr(f->trace, "open 2 1\n"));
    clear_trace(f);
    step(f, (struct tc_event){.kind = TC_EV_ACCEPTED, .conn = TC_CONN_NEAR(pair), .from = 2, .to = 1, .is_own = true});
    assert_non_null(strstr(f->trace, "dial"));
}

static void test_each_message_of_a_script_gets_a_connection_in_turn(void **state)
{
    struct fixture f;
    begin_late(&f, NULL);
    send_late(&f, 1, MESSAGE("send"));
    open_own(&f, 2);
    dialled(&f, 2);
    expect_received(&f, 2, REPLACE("0"));
    assert_null(strstr(f.trace, "open"));
    closed(&f, TC_CONN_FAR(2), false);
    open_own(&f, 3);
    dialled(&f, 3);
    expect_received(&f, 3, REPLACE("1"));
    send_late(&f, 4, MESSAGE("pass"));
    assert_int_equal(unsent.lost + unsent.waiting, 0);
    fixture_end(&f);
}

static void test_a_message_without_a_connection_is_counted(void **state)
{
    struct fixture f;
    begin_late(&f, NULL);
    send_late(&f, 1, MESSAGE("send"));
    open_own(&f, 2);
    step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = TC_CONN_FAR(2), .text = "refused"});
    assert_non_null(strstr(f.trace, "open 2 1\n"));
    send_late(&f, 4, MESSAGE("pass"));
    assert_int_equal(unsent.lost, 1);
    assert_int_equal(unsent.waiting, 1);
    fixture_end(&f);
}

static void test_a_message_takes_the_place_of_an_answer_on_hold(void **state)
{
    struct fixture f;
    begin_late(&f, MESSAGE("pass"));
    send_late(&f, 1, MESSAGE("vote")); /* no answer, so it passes */
    dialled(&f, 1);
    say_bytes(&f, TC_CONN_FAR(1), MESSAGE("vote"));
    closed(&f, TC_CONN_FAR(1), false);
    assert_int_equal(f.out_len[TC_CONN_NEAR(1)], 0);
    send_late(&f, 2, MESSAGE("forge"));
    assert_same_bytes((struct tc_slice){f.out[TC_CONN_NEAR(1)], f.out_len[TC_CONN_NEAR(1)]}, slice_of(REPLACE("2")));
    assert_non_null(strstr(f.trace, "close 2\n"));
    assert_null(strstr(f.trace, "open"));
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forwarded),
        cmocka_unit_test(test_dropped),
        cmocka_unit_test(test_delayed),
        cmocka_unit_test(test_replaced),
        cmocka_unit_test(test_half_replaced),
        cmocka_unit_test(test_the_receiver_of_a_dropped_message_is_not_dialled),
        cmocka_unit_test(test_a_sender_that_awaits_an_answer_hears_nothing),
        cmocka_unit_test(test_a_message_on_hold_keeps_its_connection),
        cmocka_unit_test(test_a_receiver_that_speaks_first),
        cmocka_unit_test(test_a_late_dial_fails),
        cmocka_unit_test(test_each_message_of_a_script_gets_a_connection_in_turn),
        cmocka_unit_test(test_a_message_without_a_connection_is_counted),
        cmocka_unit_test(test_a_message_takes_the_place_of_an_answer_on_hold),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
