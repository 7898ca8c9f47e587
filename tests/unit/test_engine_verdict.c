/* The effect of a script's verdicts and side actions in the engine, as exact traces of actions. */
#include "verdict_fixture.h"

static void test_forward_only_declared_kinds(void **state)
{
    struct fixture f;
    begin(&f);
    f.handler.kinds = 1u << TC_KIND_VOTE;
    receive(&f, 0, "V001|P001|V002|zz");
    assert_int_equal(f.calls[TC_CALL_MESSAGE], 2);
    expect_trace(&f, "write 1 V001|P001|V002|zz\nsaid+heard 0>1 V001\nsaid+heard 0>1 P001\nsaid+heard 0>1 V002\n"
                     "said+heard 0>1 zz\n");
    fixture_end(&f);
}

static void test_verdicts_apply_during_the_attack_only(void **state)
{
    struct fixture f;
    begin(&f);
    assert_int_equal(f.calls[TC_CALL_BEGIN], 1);
    receive(&f, 0, "V001");
    assert_int_equal(f.calls[TC_CALL_MESSAGE], 1);
    enter_phase(&f, TC_RUN_AFTER);
    assert_int_equal(f.calls[TC_CALL_END], 1);
    receive(&f, 0, "V002");
    assert_int_equal(f.calls[TC_CALL_MESSAGE], 1);
    assert_int_equal(f.calls[TC_CALL_BEGIN], 1);
    fixture_end(&f);
}

static void test_drop(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DROP, .why = "silent"};
    receive(&f, 0, "V001|P001|V002");
    expect_trace(
        &f,
        "write 1 V001\nwrite 1 V002\nsaid+heard 0>1 V001\nfaults s{} l{0} down{} healed never active\nsaid 0>1 P001\n"
        "decision 1 drop 0>1 bitten because silent\nsaid+heard 0>1 V002\n");
    assert_int_equal(tc_engine_stats(f.e)->asked[TC_DROP], 1);
    assert_int_equal(tc_engine_stats(f.e)->effective[TC_DROP], 1);
    fixture_end(&f);
}

static void test_delay_is_fifo(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS};
    f.now_ns = 1 * MS;
    receive(&f, 0, "V001|P001|V002");
    expect_trace(&f, "write 1 V001\nsaid+heard 0>1 V001\nfaults s{} l{0} down{} healed never active\nsaid 0>1 "
                     "P001\nsaid 0>1 V002\n");
    assert_int_equal(tc_engine_deadline_ns(f.e), 11 * MS);
    f.now_ns = 5 * MS;
    receive(&f, 0, "V003"); /* after the delayed messages */
    receive(&f, 1, "V100"); /* the other direction is not delayed */
    expect_trace(&f, "said 0>1 V003\nwrite 0 V100\nsaid+heard 1>0 V100\n");
    timer_at(&f, 12 * MS);
    expect_trace(&f, "write 1 P001\nwrite 1 V002\nwrite 1 V003\nheard 0>1 P001\n"
                     "decision 1 delay 0>1 asked 10 measured 11 bitten\nheard 0>1 V002\nheard 0>1 V003\n");
    assert_int_equal(tc_engine_deadline_ns(f.e), TC_NEVER_NS);
    receive(&f, 0, "V004");
    expect_trace(&f, "write 1 V004\nsaid+heard 0>1 V004\n");
    fixture_end(&f);
}

static void test_a_delay_of_zero_has_no_effect(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DELAY};
    receive(&f, 0, "P001");
    assert_non_null(strstr(f.trace, "write 1 P001\ndecision 1 delay 0>1\nsaid+heard 0>1 P001\n"));
    assert_int_equal(tc_engine_stats(f.e)->effective[TC_DELAY], 0);
    fixture_end(&f);
}

static void test_duplicate(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DUPLICATE, .duplicates = 2};
    receive(&f, 0, "P001");
    expect_trace(&f, "write 1 P001\nwrite 1 P001\nwrite 1 P001\nsaid+heard 0>1 P001\nheard 0>1 P001\n"
                     "heard 0>1 P001\ndecision 1 duplicate 0>1 x2 bitten\n");
    fixture_end(&f);
}

static void test_duplicate_spread(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DUPLICATE, .duplicates = 2, .delay_ns = 10 * MS};
    receive(&f, 0, "P001");
    receive(&f, 0, "V001"); /* copies do not delay other messages */
    expect_trace(&f, "write 1 P001\nsaid+heard 0>1 P001\nwrite 1 V001\nsaid+heard 0>1 V001\n");
    timer_at(&f, 5 * MS);
    expect_trace(&f, "write 1 P001\nheard 0>1 P001\n");
    timer_at(&f, 10 * MS);
    expect_trace(&f, "write 1 P001\nheard 0>1 P001\ndecision 1 duplicate 0>1 x2 asked 10 measured 10 bitten\n");
    fixture_end(&f);
}

/* Copies are no fault of the link, unless so many wait that its sender is no longer read. */
static void test_duplicates_that_fill_the_lane(void **state)
{
    for (uint32_t copies = 2; copies <= 200; copies *= 100) {
        struct fixture f;
        fixture_init(&f);
        f.config.lane_budget_bytes = 1000;
        f.config.schedule_bytes_max = 2000;
        f.answer = answer;
        match = "P";
        planned_op_count = 0;
        given = (struct tc_verdict){.verb = TC_DUPLICATE, .duplicates = copies, .delay_ns = 1000 * MS};
        attack_on_link(&f, 0, 0, 1);
        receive(&f, 0, "P001");
        assert_int_equal(strstr(f.trace, "stop_read 0") != NULL, copies == 200);
        assert_int_equal(tc_engine_faults(f.e)->healed_ns == TC_NEVER_NS, copies == 200);
        fixture_end(&f);
    }
}

/* A block may be larger than the budget of its lane. Its sender is read on until half of the schedule is full. */
static void test_a_delay_may_exceed_the_budget_of_its_lane(void **state)
{
    enum { FRAME_BYTES = 6, FRAMES_SHARED = 100 };
    struct fixture f;
    fixture_init(&f);
    f.config.lane_budget_bytes = (size_t)10 * FRAME_BYTES;
    f.config.schedule_bytes_max = (size_t)2 * FRAMES_SHARED * FRAME_BYTES;
    f.answer = answer;
    match = "P";
    planned_op_count = 0;
    given = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS};
    attack_on_link(&f, 0, 0, 1);
    for (int i = 1; i <= FRAMES_SHARED; i++) {
        clear_trace(&f);
        receive(&f, 0, "P001");
        assert_int_equal(strstr(f.trace, "stop_read 0") != NULL, i == FRAMES_SHARED);
        assert_int_equal(tc_engine_stats(f.e)->overflows, i == FRAMES_SHARED);
    }
    clear_trace(&f);
    timer_at(&f, 10 * MS);
    assert_non_null(strstr(f.trace, "resume_read 0"));
    fixture_end(&f);
}

/* Small messages fill the schedule by their number, long before their bytes do. */
static void test_many_small_messages_stop_their_sender(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.lane_budget_bytes = 60;
    f.config.schedule_items_max = 40;
    f.answer = answer;
    match = "P";
    planned_op_count = 0;
    given = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS};
    attack_on_link(&f, 0, 0, 1);
    for (int i = 1; i <= 20; i++) {
        receive(&f, 0, "P001");
        assert_int_equal(strstr(f.trace, "stop_read 0") != NULL, i == 20);
    }
    fixture_end(&f);
}

/* One step has no room to decode every backlog. */
static void test_a_long_backlog_is_delivered_in_several_steps(void **state)
{
    enum { MESSAGES = 100000 };
    static const enum tc_verb verbs[] = {TC_DELAY, TC_HOLD};
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
        struct fixture f;
        begin(&f);
        f.quiet = true;
        given = (struct tc_verdict){.verb = verbs[i], .delay_ns = 10 * MS, .hold_name = "a"};
        for (int sent = 0; sent < MESSAGES; sent++)
            step(&f, (struct tc_event){.kind = TC_EV_BYTES, .bytes = {(const uint8_t *)"\0\4P001", 6}});
        f.now_ns = 10 * MS;
        given = (struct tc_verdict){.verb = TC_FORWARD};
        planned_ops[planned_op_count++] = (struct tc_op){.verb = TC_RELEASE, .name = "a"};
        receive(&f, 0, "P002");
        assert_in_range(tc_engine_stats(f.e)->effective[verbs[i]], 1, MESSAGES - 1);
        while (tc_engine_deadline_ns(f.e) <= f.now_ns)
            timer_at(&f, f.now_ns);
        assert_int_equal(tc_engine_stats(f.e)->effective[verbs[i]], MESSAGES);
        assert_int_equal(tc_engine_stats(f.e)->overflows, 0);
        fixture_end(&f);
    }
}

static void test_reorder(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_REORDER, .reorder_window_ns = 10 * MS};
    receive(&f, 0, "P001|V001");
    uint64_t due_ns = tc_engine_deadline_ns(f.e);
    assert_true(due_ns <= 10 * MS);
    clear_trace(&f);
    timer_at(&f, due_ns);
    assert_non_null(strstr(f.trace, "write 1 P001\nheard 0>1 P001\ndecision 1 reorder 0>1"));
    assert_non_null(strstr(f.trace, "bitten"));
    uint64_t spent_ns = f.now_ns;
    receive(&f, 0, "P001"); /* sent again: another occurrence, with another random delay */
    assert_true(tc_engine_deadline_ns(f.e) - spent_ns != due_ns);
    fixture_end(&f);
}

static void test_replace(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_REPLACE, .frame_count = 2};
    given.frames[0] = frame_of(&f, "P009");
    given.frames[1] = frame_of(&f, "V009");
    receive(&f, 0, "V001|P001|V002");
    expect_trace(&f, "write 1 V001\nwrite 1 P009|V009\nwrite 1 V002\nsaid+heard 0>1 V001\nfaults s{} l{0} down{} "
                     "healed never active\nsaid 0>1 P001\n"
                     "heard 0>1 P009 touched\nheard 0>1 V009 touched\n"
                     "decision 1 replace 0>1 x2 P009|V009 bitten\nsaid+heard 0>1 V002\n");
    fixture_end(&f);
}

static void test_replacement_by_the_same_frame_has_no_effect(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_REPLACE, .frame_count = 1};
    given.frames[0] = frame_of(&f, "P001");
    receive(&f, 0, "P001");
    assert_non_null(strstr(f.trace, "write 1 P001\n"));
    assert_non_null(strstr(f.trace, "said+heard 0>1 P001\n"));
    assert_int_equal(tc_engine_stats(f.e)->effective[TC_REPLACE], 0);
    fixture_end(&f);
}

/* A recording pairs the attack's answers with decisions by their numbers, so a refused one needs a number too. */
static void test_a_refused_replacement_is_a_decision(void **state)
{
    struct fixture f;
    begin(&f);
    f.protocol.authenticates_links = true;
    given = (struct tc_verdict){.verb = TC_REPLACE, .frames = {{(const uint8_t *)"\0\4P002", 6}}, .frame_count = 1};
    receive(&f, 0, "P001");
    assert_non_null(strstr(f.trace, "write 1 P001\n"));
    assert_non_null(strstr(f.trace, "decision 1 replace 0>1"));
    assert_int_equal(tc_engine_stats(f.e)->effective[TC_REPLACE], 0);
    given = (struct tc_verdict){.verb = TC_DROP};
    receive(&f, 0, "P003");
    assert_non_null(strstr(f.trace, "decision 2 drop 0>1"));
    fixture_end(&f);
}

static void test_replace_by_nothing_drops(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_REPLACE};
    receive(&f, 0, "P001");
    assert_non_null(strstr(f.trace, "said 0>1 P001\ndecision 1 replace 0>1 bitten\n"));
    assert_null(strstr(f.trace, "write"));
    fixture_end(&f);
}

static void test_a_delayed_replacement_is_copied(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_REPLACE, .frame_count = 1, .delay_ns = 3 * MS};
    given.frames[0] = frame_of(&f, "P009");
    receive(&f, 0, "P001");
    memset(f.frames, 0, sizeof f.frames); /* the script's memory is invalid by then */
    clear_trace(&f);
    timer_at(&f, 3 * MS);
    expect_trace(&f, "write 1 P009\nheard 0>1 P009 touched\n"
                     "decision 1 replace 0>1 x1 asked 3 measured 3 P009 bitten\n");
    fixture_end(&f);
}

static int hold_and_release(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    if (call->kind != TC_CALL_MESSAGE)
        return 0;
    const char *text = (const char *)call->message->frame.data + 2;
    if (text[0] == 'P') {
        plan->verdict.verb = TC_HOLD;
        plan->verdict.hold_name = text[3] == '1' ? "one" : "two";
    } else if (text[0] == 'Q') {
        plan->ops[plan->op_count++] = (struct tc_op){.verb = TC_RELEASE, .name = text[3] == '1' ? "one" : NULL};
    }
    return 0;
}

static void test_hold_and_release(void **state)
{
    struct fixture f;
    begin(&f);
    f.answer = hold_and_release;
    receive(&f, 0, "P001|P002|P001|V001");
    expect_trace(&f, "write 1 V001\nfaults s{} l{0} down{} healed never active\nsaid 0>1 P001\nsaid 0>1 P002\nsaid 0>1 "
                     "P001\nsaid+heard 0>1 V001\n");
    f.now_ns = 4 * MS;
    receive(&f, 0, "Q001");
    expect_trace(&f, "write 1 P001\nwrite 1 P001\nwrite 1 Q001\nheard 0>1 P001\n"
                     "decision 1 hold 0>1 x1 measured 4 bitten\nheard 0>1 P001\n"
                     "decision 3 hold 0>1 x1 measured 4 bitten\ndecision 4 release x2 bitten\n"
                     "said+heard 0>1 Q001\n");
    receive(&f, 0, "Q001"); /* no held message has this name */
    expect_trace(&f, "write 1 Q001\ndecision 5 release\nsaid+heard 0>1 Q001\n");
    enter_phase(&f, TC_RUN_AFTER); /* held messages are dropped */
    expect_trace(&f, "phase after\ndecision 2 hold 0>1 x1 bitten\nfaults s{} l{} down{} healed 4\n");
    fixture_end(&f);
}

static void run_op(struct fixture *f, struct tc_op op)
{
    planned_ops[0] = op;
    planned_op_count = 1;
    receive(f, 0, "P001");
}

static void test_send(void **state)
{
    struct fixture f;
    begin(&f);
    run_op(&f, (struct tc_op){.verb = TC_SEND, .from = 1, .to = 0, .frame = frame_of(&f, "V109")});
    expect_trace(&f, "write 0 V109\nwrite 1 P001\nheard 1>0 V109 touched\n"
                     "decision 1 send 1>0 x1 V109 bitten\nsaid+heard 0>1 P001\n");
    run_op(&f, (struct tc_op){.verb = TC_SEND, .from = 2, .to = 3, .frame = frame_of(&f, "V209")});
    expect_trace(&f, "write 1 P001\ndecision 2 send 2>3 V209\n"
                     "note 2 3 send: the link has no live connection that could carry it\nsaid+heard 0>1 P001\n");
    fixture_end(&f);
}

static void test_send_to_a_killed_process_is_lost(void **state)
{
    for (int is_killed = 0; is_killed < 2; is_killed++) { /* else the receiver has only stopped writing */
        struct fixture f;
        begin(&f);
        if (is_killed)
            run_op(&f, (struct tc_op){.verb = TC_KILL, .node = 1});
        closed(&f, 1, false);
        run_op(&f, (struct tc_op){.verb = TC_SEND, .from = 0, .to = 1, .frame = frame_of(&f, "V009")});
        assert_int_equal(strstr(f.trace, "note 0 1 ") != NULL, is_killed);
        fixture_end(&f);
    }
}

static void test_sever_and_heal(void **state)
{
    struct fixture f;
    begin(&f);
    accept_pair(&f, 1, 2, 1);
    dialled(&f, 1);
    clear_trace(&f);
    run_op(&f, (struct tc_op){.verb = TC_SEVER, .from = 1, .to = 0});
    /* The current message is lost with its connection. */
    expect_trace(&f, "close 0 reset\nclose 1 reset\nlink_down 0 1\n"
                     "said 0>1 P001\nfaults s{} l{0} down{} healed never active\n");
    accept_pair(&f, 0, 0, 1);
    expect_trace(&f, "close 0 reset\n");
    timer_at(&f, 9 * MS);
    expect_trace(&f, "decision 1 sever 1>0 x1 bitten\n");
    match = "V";
    planned_ops[0] = (struct tc_op){.verb = TC_HEAL};
    receive(&f, 2, "H200|V201");
    expect_trace(&f, "write 3 H200|V201\nsaid+heard 2>1 H200\ndecision 2 heal bitten\nsaid+heard 2>1 V201\n"
                     "faults s{} l{} down{} healed 9 active\n");
    accept_pair(&f, 0, 0, 1);
    expect_trace(&f, "dial 1 to 1\n");
    fixture_end(&f);
}

static void test_partition_takes_effect_with_a_connection(void **state)
{
    struct fixture f;
    begin(&f);
    struct tc_op op = {.verb = TC_PARTITION, .block_count = 1};
    tc_nodeset_add(&op.blocks[0], 3);
    run_op(&f, op); /* 3 | 0 1 2: node 3 has no connection yet */
    expect_trace(&f, "write 1 P001\nsaid+heard 0>1 P001\nfaults s{} l{3} down{} healed never active\n");
    accept_pair(&f, 1, TC_CLIENT_FIRST, 3); /* clients are in no group */
    expect_trace(&f, "dial 3 to 3\n");
    accept_pair(&f, 2, 2, 3);
    timer_at(&f, MS);
    expect_trace(&f, "close 4 reset\ndecision 1 partition x3 bitten\n");
    accept_pair(&f, 4, TC_NODE_NONE, 3); /* named by its hello, then rejected */
    dialled(&f, 4);
    clear_trace(&f);
    receive(&f, 8, "H100|V100");
    expect_trace(&f, "close 8 reset\nclose 9 reset\n");
    f.now_ns = 3 * MS;
    enter_phase(&f, TC_RUN_AFTER); /* the partition heals when the attack ends */
    expect_trace(&f, "phase after\nfaults s{} l{} down{} healed 3\n");
    accept_pair(&f, 2, 2, 3);
    expect_trace(&f, "dial 5 to 3\n");
    fixture_end(&f);
}

static void test_kill_and_wipe(void **state)
{
    struct fixture f;
    begin(&f);
    f.now_ns = 1 * MS;
    run_op(&f, (struct tc_op){.verb = TC_KILL, .from = TC_NODE_NONE, .to = TC_NODE_NONE, .node = 2});
    expect_trace(&f, "node 2 kill\nwrite 1 P001\nsaid+heard 0>1 P001\n");
    f.now_ns = 2 * MS;
    struct tc_observation panic = {.kind = TC_OBS_PANICKED, .node = 2, .peer = TC_NODE_NONE, .text = "closed"};
    step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &panic});
    panic.node = 1;
    step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &panic});
    expect_trace(&f, "panicked 2 - closed asked\npanicked 1 - closed\n");
    step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 2, .incarnation = 1, .status = -9});
    expect_trace(&f, "node_exit 2 -9 asked\ndecision 1 kill node 2 measured 1 bitten\n"
                     "faults s{} l{2} down{2} healed never active\n");
    run_op(&f, (struct tc_op){.verb = TC_WIPE, .node = 2});
    expect_trace(&f, "node 2 wipe\nwrite 1 P001\ndecision 2 wipe node 2 bitten\nsaid+heard 0>1 P001\n"
                     "faults s{2} l{2} down{2} healed never active\n");
    f.now_ns = 5 * MS;
    enter_phase(&f, TC_RUN_AFTER); /* killed processes restart when the attack ends */
    expect_trace(&f, "node 2 restart\nphase after\nfaults s{2} l{2} down{2} healed never\n");
    f.now_ns = 6 * MS;
    step(&f, (struct tc_event){.kind = TC_EV_NODE_UP, .node = 2, .incarnation = 2});
    expect_trace(&f, "node_up 2 -\nfaults s{2} l{2} down{} healed 6\n");
    fixture_end(&f);
}

/* Another program started it again, as a service manager does. */
static void test_a_killed_node_that_is_back_is_not_restarted(void **state)
{
    for (int is_back = 0; is_back < 2; is_back++) {
        struct fixture f;
        begin_cluster(&f, true);
        run_op(&f, (struct tc_op){.verb = TC_KILL, .from = TC_NODE_NONE, .to = TC_NODE_NONE, .node = 2});
        step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 2, .status = -9});
        assert_true(tc_nodeset_has(&tc_engine_faults(f.e)->down, 2));
        accept_pair(&f, 3, 1, 2);
        if (is_back)
            dialled(&f, 3);
        else
            step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = 7});
        assert_int_equal(tc_nodeset_has(&tc_engine_faults(f.e)->down, 2), !is_back);
        clear_trace(&f);
        enter_phase(&f, TC_RUN_AFTER);
        assert_int_equal(strstr(f.trace, "node 2 restart") == NULL, is_back);
        step(&f,
             (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 2, .status = -9}); /* it was found before it was up */
        assert_non_null(strstr(f.trace, "node_exit 2 -9 asked\n"));
        fixture_end(&f);
    }
}

/* The number of faults that took effect if `then` follows `first` after so long. */
static uint64_t count_effective(struct tc_op first, uint64_t after_ns, struct tc_op then)
{
    struct fixture f;
    begin(&f);
    accept_pair(&f, 1, 2, 1);
    dialled(&f, 1);
    run_op(&f, first);
    f.now_ns += after_ns;
    run_op(&f, then);
    timer_at(&f, f.now_ns + MS);
    const uint64_t count = tc_engine_faults(f.e)->effective;
    fixture_end(&f);
    return count;
}

static void test_a_fault_of_no_length_has_no_effect(void **state)
{
    const struct tc_op sever = {.verb = TC_SEVER, .from = 2, .to = 1}, heal = {.verb = TC_HEAL};
    const struct tc_op pause = {.verb = TC_PAUSE, .node = 3}, resume = {.verb = TC_RESUME, .node = 3};
    assert_int_equal(count_effective(sever, 0, heal), 0);
    assert_int_equal(count_effective(sever, 1, heal), 0);
    assert_int_equal(count_effective(sever, 1000, heal), 1);
    assert_int_equal(count_effective(heal, 0, sever), 1);
    assert_int_equal(count_effective(pause, 0, resume), 0);
    assert_int_equal(count_effective(pause, 1000, resume), 1);
    assert_int_equal(count_effective(pause, 0, heal), 1);
    assert_int_equal(count_effective(pause, 0, (struct tc_op){.verb = TC_RESUME, .node = 2}), 1);
}

static void test_pause_and_resume(void **state)
{
    struct fixture f;
    begin(&f);
    run_op(&f, (struct tc_op){.verb = TC_PAUSE, .node = 3});
    expect_trace(&f, "node 3 pause\nwrite 1 P001\nsaid+heard 0>1 P001\n"
                     "faults s{} l{3} down{3} healed never active\n");
    run_op(&f, (struct tc_op){.verb = TC_PAUSE, .node = 3}); /* already paused */
    clear_trace(&f);
    timer_at(&f, 2 * MS);
    expect_trace(&f, "decision 1 pause node 3 bitten\ndecision 2 pause node 3\n");
    run_op(&f, (struct tc_op){.verb = TC_RESUME, .node = 3});
    expect_trace(&f, "node 3 resume\nwrite 1 P001\ndecision 3 resume node 3 bitten\nsaid+heard 0>1 P001\n"
                     "faults s{} l{} down{} healed 2 active\n");
    run_op(&f, (struct tc_op){.verb = TC_KILL, .node = 999}); /* an unknown node: reported, without effect */
    assert_non_null(strstr(f.trace, "there is no such node"));
    fixture_end(&f);
}

static void test_reset_drops_delayed_messages(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS};
    receive(&f, 0, "P001|V001");
    clear_trace(&f);
    closed(&f, 0, true);
    expect_trace(&f, "close 1 reset\ndecision 1 delay 0>1 asked 10\nlink_down 0 1\n");
    assert_int_equal(tc_engine_deadline_ns(f.e), TC_NEVER_NS);
    fixture_end(&f);
}

static void test_fin_waits_for_delayed_messages(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS};
    receive(&f, 0, "P001");
    clear_trace(&f);
    closed(&f, 0, false);
    expect_trace(&f, "");
    timer_at(&f, 10 * MS);
    expect_trace(&f, "write 1 P001\nclose 1\nheard 0>1 P001\ndecision 1 delay 0>1 asked 10 measured 10 bitten\n");
    fixture_end(&f);
}

static void test_stop_resolves_all_decisions(void **state)
{
    struct fixture f;
    begin(&f);
    given = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * MS};
    receive(&f, 0, "P001");
    given = (struct tc_verdict){.verb = TC_HOLD, .hold_name = "x"};
    receive(&f, 0, "P002");
    run_op(&f, (struct tc_op){.verb = TC_KILL, .node = 2});
    clear_trace(&f);
    f.now_ns = 4 * MS;
    step(&f, (struct tc_event){.kind = TC_EV_STOP});
    expect_trace(&f, "decision 2 hold 0>1 x1 bitten\ndecision 4 hold 0>1 x1 bitten\n"
                     "decision 1 delay 0>1 asked 10 bitten\ndecision 3 kill node 2\n"
                     "faults s{} l{0} down{} healed never\n"); /* stopping is not healing */
    receive(&f, 0, "P003");
    timer_at(&f, 20 * MS);
    expect_trace(&f, "");
    step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 1, .incarnation = 1});
    assert_non_null(strstr(f.trace, "node_exit 1 0 asked\n"));
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forward_only_declared_kinds),
        cmocka_unit_test(test_verdicts_apply_during_the_attack_only),
        cmocka_unit_test(test_drop),
        cmocka_unit_test(test_delay_is_fifo),
        cmocka_unit_test(test_a_delay_of_zero_has_no_effect),
        cmocka_unit_test(test_duplicate),
        cmocka_unit_test(test_duplicate_spread),
        cmocka_unit_test(test_duplicates_that_fill_the_lane),
        cmocka_unit_test(test_a_delay_may_exceed_the_budget_of_its_lane),
        cmocka_unit_test(test_many_small_messages_stop_their_sender),
        cmocka_unit_test(test_a_long_backlog_is_delivered_in_several_steps),
        cmocka_unit_test(test_reorder),
        cmocka_unit_test(test_replace),
        cmocka_unit_test(test_replacement_by_the_same_frame_has_no_effect),
        cmocka_unit_test(test_a_refused_replacement_is_a_decision),
        cmocka_unit_test(test_replace_by_nothing_drops),
        cmocka_unit_test(test_a_delayed_replacement_is_copied),
        cmocka_unit_test(test_hold_and_release),
        cmocka_unit_test(test_send),
        cmocka_unit_test(test_send_to_a_killed_process_is_lost),
        cmocka_unit_test(test_sever_and_heal),
        cmocka_unit_test(test_partition_takes_effect_with_a_connection),
        cmocka_unit_test(test_kill_and_wipe),
        cmocka_unit_test(test_a_killed_node_that_is_back_is_not_restarted),
        cmocka_unit_test(test_pause_and_resume),
        cmocka_unit_test(test_a_fault_of_no_length_has_no_effect),
        cmocka_unit_test(test_reset_drops_delayed_messages),
        cmocka_unit_test(test_fin_waits_for_delayed_messages),
        cmocka_unit_test(test_stop_resolves_all_decisions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
