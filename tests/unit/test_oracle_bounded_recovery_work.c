/* Progress of a cluster: when it has work, and when it was put to the test. */
#include "claims_bench.h"

enum load { NONE, OUTSIDE, RUNS, ENDS, FAILS };

static void begin_with_load(struct chain *c, enum load load)
{
    c->b.config.has_no_outside_clients = load != OUTSIDE;
    chain_open(c);
    if (load >= RUNS)
        bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = TC_CLIENT_FIRST});
    chain_steps(c, 25, ALL, ALL);
    bench_phase(&c->b, TC_RUN_DURING);
}

static void end_load(struct chain *c, int status)
{
    bench_observe(
        &c->b, (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .node = TC_CLIENT_FIRST, .exit = {.status = status}});
}

static void send_request(struct chain *c, uint16_t to, char value)
{
    bench_message(&c->b, TC_CLIENT_FIRST, to,
                  &(struct toy){.type = TOY_REQUEST, .value = value, .signer = TC_CLIENT_FIRST}, 1);
}

static void a_standstill_is_judged_by_the_evidence_of_work_decoded_or_not(void **state)
{
    static const struct {
        enum load load;
        bool is_declared;
        int exit_code;
        enum tc_outcome outcome;
    } rows[] = {{NONE, false, 1, TC_BROKEN},  {RUNS, false, 1, TC_BROKEN}, {ENDS, false, 0, TC_SHOWN},
                {ENDS, true, 1, TC_BROKEN},   {FAILS, false, 3, TC_OPEN},  {OUTSIDE, false, 3, TC_OPEN},
                {OUTSIDE, true, 1, TC_BROKEN}};
    for (size_t i = 0; i < 2 * sizeof rows / sizeof *rows; i++) {
        struct chain c;
        chain_init(&c);
        c.b.config.has_messages = i % 2;
        c.protocol.decides_always = rows[i / 2].is_declared;
        begin_with_load(&c, rows[i / 2].load);
        if (rows[i / 2].load >= ENDS)
            end_load(&c, rows[i / 2].load == FAILS ? 7 : 0);
        bench_wait(&c.b, LONG_STEPS * STEP);
        chain_expect(&c, rows[i / 2].exit_code, "progress", rows[i / 2].outcome);
    }
}

static void requests_are_work_even_if_nothing_was_ever_decided(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_open(&c);
    send_request(&c, 0, 'x');
    send_request(&c, 0, 'y');
    bench_wait(&c.b, LONG_STEPS * STEP);
    chain_expect(&c, 1, "progress", TC_BROKEN);
}

static void requests_that_are_decided_or_lost_or_fill_no_batch_are_no_work(void **state)
{
    for (int how = 0; how < 3; how++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        bench_observe(&c.b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = TC_CLIENT_FIRST});
        for (int i = 0; i < 20; i++) {
            send_request(&c, 0, (char)(how == 0 ? 'a' : 'A' + i));
            if (how == 2)
                send_request(&c, 0, (char)('b' + i));
            chain_steps(&c, 1, ALL, ALL);
        }
        send_request(&c, 0, how == 0 ? 'a' : '1');
        if (how == 1)
            bench_down(&c.b, 0);
        if (how > 0)
            end_load(&c, 0);
        bench_wait(&c.b, LONG_STEPS * STEP);
        chain_expect(&c, 0, "progress", TC_SHOWN);
    }
}

static void a_client_that_repeats_a_decided_request_leaves_progress_open(void **state)
{
    enum { ALONE, RECONNECTS, AMONG_OTHERS, GOES_ON, DECIDED_ANEW, UNDER_ATTACK };
    for (int how = ALONE; how <= UNDER_ATTACK; how++) {
        struct chain c;
        chain_init(&c);
        begin_with_load(&c, RUNS);
        if (how == UNDER_ATTACK)
            chain_attack(&c, true);
        for (uint32_t step = 0; step < LONG_STEPS; step++) {
            const char other = (char)('0' + step);
            c.b.conn = how == RECONNECTS ? 2 + step : 2;
            send_request(&c, 0, 'a');
            c.b.conn = how == GOES_ON ? 2 : 3;
            if (how >= AMONG_OTHERS)
                send_request(&c, 0, other);
            for (uint16_t node = 0; how >= AMONG_OTHERS && node < 4; node++)
                bench_execute(&c.b, node, 0, c.height + 1 + step, (char)(how == DECIDED_ANEW ? 'a' : other));
            bench_wait(&c.b, STEP);
            if (how == ALONE && step == 5)
                assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
        }
        chain_finish(&c);
        const struct tc_claim *claim = chain_claim(&c, "progress");
        assert_int_equal(claim->outcome, how <= AMONG_OTHERS ? TC_OPEN : TC_SHOWN);
        if (how <= AMONG_OTHERS)
            assert_string_equal(claim->cause, "unanswered");
        bench_close(&c.b);
    }
}

static void a_request_that_only_a_faulty_replica_has_executed_still_waits(void **state)
{
    enum { REPEATED, SATISFIED, LATE_COPY, CONFIRMED };
    for (int how = REPEATED; how <= CONFIRMED; how++) {
        struct chain c;
        chain_init(&c);
        begin_with_load(&c, RUNS);
        for (char value = 'b'; value < 'f'; value++) { /* so that requests are known to be the values of decisions */
            send_request(&c, 1, value);
            c.height++;
            for (uint16_t node = 0; node < 4; node++)
                bench_execute(&c.b, node, 0, c.height, value);
        }
        bench_cut_off(&c.b, 0, true);
        send_request(&c, 1, 'z');
        for (uint16_t node = 0; node < (how == CONFIRMED ? 4 : 1); node++)
            bench_execute(&c.b, node, 0, c.height + 1, 'z');
        for (uint32_t step = 0; step < LONG_STEPS; step++) {
            if (how == REPEATED || how == CONFIRMED)
                send_request(&c, 1, 'z');
            if (how == LATE_COPY && step == 0)
                send_request(&c, 2, 'z');
            bench_wait(&c.b, STEP);
        }
        assert_int_equal(bench_verdict(&c.b, "bounded-recovery") == TC_VIOLATED, how == REPEATED);
    }
}

static void a_load_with_one_contact_is_work_if_that_sufficed(void **state)
{
    enum { SUFFICED, NEVER_SUFFICED, VIEW_CHANGED, IS_SILENT };
    for (int how = SUFFICED; how <= IS_SILENT; how++) {
        struct chain c;
        chain_init(&c);
        begin_with_load(&c, RUNS);
        bench_cut_off(&c.b, TC_CLIENT_FIRST, true);
        chain_steps(&c, how == NEVER_SUFFICED ? 2 : 25, ALL, ALL);
        if (how == VIEW_CHANGED)
            bench_broadcast(&c.b, (struct toy){.type = TOY_VIEW_CHANGE, .view = 1, .signer = 1});
        if (how != IS_SILENT) /* a request that has no row */
            bench_message(&c.b, TC_CLIENT_FIRST, 0, &(struct toy){.type = TOY_STEP, .signer = TC_CLIENT_FIRST}, 1);
        bench_wait(&c.b, LONG_STEPS * STEP);
        assert_int_equal(bench_verdict(&c.b, "bounded-recovery") == TC_VIOLATED, how == SUFFICED);
    }
}

static void a_verdict_that_lacks_a_decision_waits_for_the_next_request(void **state)
{
    for (int has_decided = 0; has_decided < 2; has_decided++) {
        struct chain c;
        chain_init(&c);
        begin_with_load(&c, RUNS);
        send_request(&c, 0, 'a');
        chain_attack(&c, true);
        chain_steps(&c, has_decided ? 25 : 0, ALL, ALL);
        chain_attack(&c, false);
        assert_int_equal(chain_needs_time(&c, TC_RUN_AFTER, 0), !has_decided);
        bench_close(&c.b);
    }
}

static void a_load_that_ended_before_the_attack_shows_no_progress(void **state)
{
    struct chain c;
    chain_init(&c);
    begin_with_load(&c, ENDS);
    end_load(&c, 0);
    chain_attack(&c, true);
    bench_wait(&c.b, 10 * STEP);
    chain_attack(&c, false);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
    chain_expect(&c, 3, "progress", TC_OPEN);
}

static void a_load_that_ended_before_the_last_fault_shows_no_recovery(void **state)
{
    struct chain c;
    chain_init(&c);
    begin_with_load(&c, ENDS);
    chain_attack(&c, true);
    chain_steps(&c, 25, ALL, ALL);
    end_load(&c, 0);
    bench_wait(&c.b, 10 * STEP);
    chain_attack(&c, true);
    chain_attack(&c, false);
    bench_wait(&c.b, LONG_STEPS * STEP);
    chain_expect(&c, 3, "progress", TC_OPEN);
}

static void a_faulty_leader_stays_faulty_until_it_is_replaced_or_the_bound_is_over(void **state)
{
    enum { REPLACED, ATTACK_ENDS, WITHIN_TOLERANCE, BOUND_IS_OVER };
    for (int how = REPLACED; how <= BOUND_IS_OVER; how++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        chain_attack(&c, true);
        bench_down(&c.b, 0);
        bench_wait(&c.b, 6 * STEP);
        assert_true(chain_needs_time(&c, TC_RUN_DURING, 0));
        if (how == REPLACED)
            chain_steps(&c, 1, 0xe, 0xe);
        if (how >= WITHIN_TOLERANCE)
            bench_wait(&c.b, (how == BOUND_IS_OVER ? LONG_STEPS : 20) * STEP);
        const bool is_open = how == ATTACK_ENDS || how == WITHIN_TOLERANCE;
        assert_int_equal(chain_needs_time(&c, TC_RUN_DURING, STEP), is_open);
        chain_attack(&c, false);
        bench_up(&c.b, 0);
        chain_steps(&c, 20, ALL, ALL);
        if (is_open)
            chain_expect(&c, 3, "progress", TC_OPEN);
        else
            chain_expect(&c, how != REPLACED, "progress", how == REPLACED ? TC_SHOWN : TC_BROKEN);
    }
}

static void a_dead_leader_stays_dead_while_a_lossy_link_becomes_quiet(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_begin(&c);
    tc_nodeset_add(&c.b.faults.liveness, 3);
    chain_attack(&c, true);
    bench_down(&c.b, 0);
    bench_wait(&c.b, 10 * STEP);
    assert_true(chain_needs_time(&c, TC_RUN_DURING, 4 * STEP));
    assert_false(chain_needs_time(&c, TC_RUN_DURING, 8 * STEP));
    tc_nodeset_remove(&c.b.faults.liveness, 3);
    chain_faults(&c);
    assert_true(chain_needs_time(&c, TC_RUN_DURING, 8 * STEP));
    bench_wait(&c.b, LONG_STEPS * STEP);
    chain_expect(&c, 1, "progress", TC_BROKEN);
}

static void decisions_show_progress_where_requests_bypass_the_proxy(void **state)
{
    for (int stops = 0; stops < 2; stops++) {
        struct chain c;
        chain_init(&c);
        c.protocol.may_hide_requests = c.b.config.links_complete = false;
        chain_begin(&c);
        bench_wait(&c.b, stops ? LONG_STEPS * STEP : 0);
        chain_expect(&c, stops ? 3 : 0, "progress", stops ? TC_OPEN : TC_SHOWN);
    }
}

static void a_standstill_that_the_loads_end_cuts_off_is_no_pass(void **state)
{
    for (int i = 0; i < 4; i++) {
        const bool recovers = i % 2, is_partitioned = i / 2;
        struct chain c;
        chain_init(&c);
        begin_with_load(&c, ENDS);
        for (uint16_t node = 0; is_partitioned && node < 2; node++)
            tc_nodeset_add(&c.b.faults.liveness, node);
        chain_faults(&c);
        bench_wait(&c.b, 14 * STEP);
        c.b.faults.liveness = (struct tc_nodeset){0};
        chain_faults(&c);
        end_load(&c, 0);
        chain_steps(&c, recovers ? 1 : 0, ALL, ALL);
        bench_wait(&c.b, LONG_STEPS * STEP);
        chain_expect(&c, recovers ? 0 : 3, "progress", recovers ? TC_SHOWN : TC_OPEN);
    }
}

static void replies_tell_whether_a_load_that_runs_still_waits(void **state)
{
    enum { ANSWERED, WITH_FAULTY, INSISTS, WITH_CORRECT };
    static const int exit_codes[] = {0, 3, 3, 1};
    static const enum tc_outcome outcomes[] = {TC_SHOWN, TC_OPEN, TC_OPEN, TC_BROKEN};
    for (int how = ANSWERED; how <= WITH_CORRECT; how++) {
        struct chain c;
        chain_init(&c);
        begin_with_load(&c, RUNS);
        for (int i = 0; i < 10; i++) {
            const char value = (char)('A' + i);
            send_request(&c, 0, value);
            chain_steps(&c, 1, ALL, ALL);
            bench_message(&c.b, 0, TC_CLIENT_FIRST, &(struct toy){.type = TOY_REPLY, .value = value}, 1);
        }
        bench_down(&c.b, 0);
        for (int i = 0; i < (how == INSISTS ? 3 : how != ANSWERED); i++)
            send_request(&c, how == WITH_CORRECT, 'Z');
        bench_wait(&c.b, LONG_STEPS * STEP);
        chain_expect(&c, exit_codes[how], "progress", outcomes[how]);
    }
}

static void the_end_waits_for_a_decision_after_the_attack_or_for_the_bound(void **state)
{
    for (int recovers = 0; recovers < 2; recovers++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        chain_attack(&c, true);
        chain_steps(&c, 20, ALL, ALL);
        chain_attack(&c, false);
        assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
        if (recovers)
            chain_steps(&c, 1, ALL, ALL);
        else
            bench_wait(&c.b, LONG_STEPS * STEP);
        assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
        chain_expect(&c, !recovers, "progress", recovers ? TC_SHOWN : TC_BROKEN);
    }
}

/* Each row is a cluster that stands still after steady decisions, with clients outside of turncoat's sight. */
static void capabilities_decide_what_a_standstill_means(void **state)
{
    static const struct {
        bool may_hide_requests, decides_always, idles, has_transaction;
        enum tc_outcome outcome;
    } rows[] = {
        {.decides_always = true, .outcome = TC_BROKEN},
        {.decides_always = true, .may_hide_requests = true, .outcome = TC_BROKEN},
        {.decides_always = true, .idles = true, .outcome = TC_SHOWN},
        {.decides_always = true, .idles = true, .has_transaction = true, .outcome = TC_BROKEN},
        {.may_hide_requests = true, .outcome = TC_OPEN},
        {.may_hide_requests = true, .has_transaction = true, .outcome = TC_BROKEN},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        chain_init(&c);
        c.protocol.views_restart = true;
        c.protocol.may_hide_requests = rows[i].may_hide_requests;
        c.protocol.decides_always = rows[i].decides_always;
        c.b.config.has_no_outside_clients = false;
        chain_open(&c);
        c.b.cluster.waits_for_work = rows[i].idles;
        chain_steps(&c, 25, ALL, ALL);
        bench_phase(&c.b, TC_RUN_DURING);
        bench_wait(&c.b, LONG_STEPS * STEP);
        if (rows[i].has_transaction)
            send_request(&c, 0, 'x');
        bench_wait(&c.b, LONG_STEPS * STEP);
        chain_finish(&c);
        assert_int_equal(chain_claim(&c, "progress")->outcome, rows[i].outcome);
        bench_close(&c.b);
    }
}

static void an_unanswered_request_is_work_for_every_protocol(void **state)
{
    for (int may_hide = 0; may_hide < 2; may_hide++) {
        struct chain c;
        chain_init(&c);
        c.protocol.may_hide_requests = may_hide;
        c.b.config.has_client_history = true;
        chain_begin(&c);
        bench_observe(
            &c.b, (struct tc_observation){.kind = TC_OBS_REQUESTED, .node = TC_CLIENT_FIRST, .client.timestamp = 1});
        bench_wait(&c.b, LONG_STEPS * STEP);
        const struct tc_judgement *j = bench_finish(&c.b, "bounded-recovery");
        assert_int_equal(j->status, TC_VIOLATED);
        assert_string_equal(j->findings[0].cause, "late-decision");
        bench_close(&c.b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(capabilities_decide_what_a_standstill_means),
        cmocka_unit_test(an_unanswered_request_is_work_for_every_protocol),
        cmocka_unit_test(a_standstill_is_judged_by_the_evidence_of_work_decoded_or_not),
        cmocka_unit_test(requests_are_work_even_if_nothing_was_ever_decided),
        cmocka_unit_test(requests_that_are_decided_or_lost_or_fill_no_batch_are_no_work),
        cmocka_unit_test(a_client_that_repeats_a_decided_request_leaves_progress_open),
        cmocka_unit_test(a_request_that_only_a_faulty_replica_has_executed_still_waits),
        cmocka_unit_test(a_load_with_one_contact_is_work_if_that_sufficed),
        cmocka_unit_test(a_verdict_that_lacks_a_decision_waits_for_the_next_request),
        cmocka_unit_test(a_load_that_ended_before_the_attack_shows_no_progress),
        cmocka_unit_test(a_load_that_ended_before_the_last_fault_shows_no_recovery),
        cmocka_unit_test(a_faulty_leader_stays_faulty_until_it_is_replaced_or_the_bound_is_over),
        cmocka_unit_test(a_dead_leader_stays_dead_while_a_lossy_link_becomes_quiet),
        cmocka_unit_test(decisions_show_progress_where_requests_bypass_the_proxy),
        cmocka_unit_test(a_standstill_that_the_loads_end_cuts_off_is_no_pass),
        cmocka_unit_test(replies_tell_whether_a_load_that_runs_still_waits),
        cmocka_unit_test(the_end_waits_for_a_decision_after_the_attack_or_for_the_bound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
