/* Reports a full rotation of leaders without progress, although every message is delivered and a client waits; not
 * if messages are lost or late, something is decided or certified, no client waits, or votes continue until the end of
 * a view. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"

#define NAME    "lasso"
#define VIEW_NS 100000000u

/* The disturbance in one of the views. */
enum amiss { NOTHING, LOST, LATE, DECIDED, CERTIFIED, BUSY, CUT, DOWN, NEXT_PROPOSED, NEXT_CERTIFIED };

static void send_message(struct bench *b, enum toy_type type, uint64_t view, uint16_t from, uint16_t to, bool sent,
                         bool delivered)
{
    const struct toy s = {.type = type, .view = view, .sequence = 1, .value = 'a', .signer = from};
    bench_message_as(b, from, to, &s, 1, sent, delivered, false);
}

/* A view in which the leader proposes and one backup votes, without a result. */
static void run_idle_view(struct bench *b, uint64_t view, enum amiss amiss)
{
    const uint16_t leader = (uint16_t)(view % 4);
    const uint16_t backup = (uint16_t)((view + 1) % 4);
    for (uint16_t to = 0; to < 4; to++)
        if (to != leader)
            send_message(b, TOY_PROPOSE, view, leader, to, true, true);
    send_message(b, TOY_PREPARE, view, backup, leader, true, amiss != LOST && amiss != LATE);
    if (amiss == DECIDED)
        bench_execute(b, 1, view, view + 1, 'a');
    if (amiss == CERTIFIED || amiss == NEXT_CERTIFIED) {
        const uint64_t certified = view + (amiss == NEXT_CERTIFIED);
        const struct toy s[2] = {{.type = TOY_VIEW_CHANGE, .view = certified + 1, .signer = backup},
                                 {.type = TOY_CERTIFICATE, .view = certified, .sequence = 1, .value = 'a'}};
        bench_message(b, backup, leader, s, 2);
    }
    if (amiss == CUT)
        bench_observe(b, (struct tc_observation){.kind = TC_OBS_LINK_DOWN, .node = 1, .peer = 2});
    if (amiss == DOWN) {
        bench_down(b, 3);
        bench_up(b, 3);
    }
    bench_wait(b, VIEW_NS);
    if (amiss == BUSY)
        send_message(b, TOY_COMMIT, view, backup, leader, true, true);
    if (amiss == NEXT_PROPOSED)
        send_message(b, TOY_PROPOSE, view + 1, backup, leader, true, true);
    for (uint16_t node = 0; node < 4; node++)
        bench_view(b, node, view + 1, false, VIEW_NS);
    if (amiss == LATE)
        send_message(b, TOY_PREPARE, view, backup, leader, false, true);
}

static void begin(struct bench *b)
{
    bench_open(b, 4, 1, NAME);
    bench_request(b, 128, 1, true);
    for (uint16_t node = 0; node < 4; node++)
        bench_view(b, node, 1, true, VIEW_NS);
}

static void two_rotations_without_progress_are_a_breach(void **state)
{
    struct bench b;
    begin(&b);
    for (uint64_t view = 1; view <= 9; view++)
        run_idle_view(&b, view, NOTHING);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1); /* one finding, however many views follow */
    assert_string_equal(j->findings[0].cause, "livelock");
    assert_int_equal(j->findings[0].view, 8);
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

/* Timers that are out of step may synchronize again. */
static void one_rotation_without_progress_holds(void **state)
{
    struct bench b;
    begin(&b);
    for (uint64_t view = 1; view <= 7; view++)
        run_idle_view(&b, view, NOTHING);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* New certificates that never suffice for a decision: each rotation ends like the one before. */
static void repeated_rotations_with_new_certificates_are_a_breach(void **state)
{
    struct bench b;
    begin(&b);
    for (uint64_t view = 1; view <= 18; view++)
        run_idle_view(&b, view, view % 4 == 3 ? CERTIFIED : NOTHING);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "livelock");
    assert_int_equal(j->findings[0].view, 17);
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

/* The lines that begin a view come after its first messages, or after all of them. */
static void messages_before_the_lines_of_their_view_belong_to_it(void **state)
{
    static const enum amiss rotations[][4] = {{NEXT_PROPOSED, NEXT_PROPOSED, NEXT_PROPOSED, NEXT_PROPOSED},
                                              {NOTHING, NOTHING, NEXT_PROPOSED, CERTIFIED},
                                              {NOTHING, NOTHING, NEXT_CERTIFIED, BUSY}};
    for (size_t i = 0; i < sizeof rotations / sizeof rotations[0]; i++) {
        struct bench b;
        begin(&b);
        for (uint64_t view = 1; view <= 18; view++)
            run_idle_view(&b, view, rotations[i][view % 4]);
        assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
    }
}

static void a_disturbance_restarts_the_repetition(void **state)
{
    static const enum amiss disturbs[] = {LOST, DECIDED, BUSY, CUT, DOWN};
    for (size_t i = 0; i < sizeof disturbs / sizeof disturbs[0]; i++) {
        struct bench b;
        begin(&b);
        for (uint64_t view = 1; view <= 40; view++)
            run_idle_view(&b, view, view % 8 == 5 ? disturbs[i] : view % 4 == 3 ? CERTIFIED : NOTHING);
        assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
        bench_close(&b);
    }
}

/* Messages on a closed connection are never sent, so no loss is observed. */
static void a_missing_connection_excuses_until_it_is_restored(void **state)
{
    for (uint16_t peer = 2; peer <= 3; peer++) { /* 3 is down: only the links of the others matter */
        for (int back = 0; back < 2; back++) {
            struct bench b;
            begin(&b);
            bench_down(&b, 3);
            bench_observe(&b, (struct tc_observation){.kind = TC_OBS_LINK_DOWN, .node = 1, .peer = peer});
            if (back)
                bench_observe(&b, (struct tc_observation){.kind = TC_OBS_LINK_UP, .node = 1, .peer = peer});
            for (uint64_t view = 1; view <= 40; view++)
                run_idle_view(&b, view, NOTHING);
            assert_int_equal(bench_verdict(&b, NAME), back || peer == 3 ? TC_VIOLATED : TC_HOLDS);
        }
    }
}

/* A traitor's proposals can delay a correct cluster like this. */
static void a_proposing_traitor_excuses_missing_progress(void **state)
{
    struct bench b;
    begin(&b);
    bench_traitor(&b, 2);
    for (uint64_t view = 1; view <= 40; view++)
        run_idle_view(&b, view, view % 4 == 3 ? CERTIFIED : NOTHING);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void any_progress_restarts_the_rotation(void **state)
{
    for (enum amiss amiss = LOST; amiss <= DOWN; amiss++) {
        struct bench b;
        begin(&b);
        for (uint64_t view = 1; view <= 20; view++)
            run_idle_view(&b, view, view % 8 == 3 ? amiss : NOTHING);
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, TC_HOLDS);
        assert_int_equal(j->finding_total, 0);
        bench_close(&b);
    }
}

static void without_a_waiting_client_it_holds(void **state)
{
    struct bench b;
    begin(&b);
    bench_request(&b, 128, 1, false);
    for (uint64_t view = 1; view <= 9; view++)
        run_idle_view(&b, view, NOTHING);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* Requests that a client sent while it was cut off count once its links are healed. */
static enum tc_status judge_client_cut_off(bool healed)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_cut_off(&b, 128, true);
    bench_request(&b, 128, 1, true);
    for (uint16_t node = 0; node < 4; node++)
        bench_view(&b, node, 1, true, VIEW_NS);
    if (healed)
        bench_cut_off(&b, 128, false);
    for (uint64_t view = 1; view <= 9; view++)
        run_idle_view(&b, view, NOTHING);
    return bench_verdict(&b, NAME);
}

static void a_client_that_is_cut_off_does_not_count(void **state)
{
    assert_int_equal(judge_client_cut_off(false), TC_HOLDS);
    assert_int_equal(judge_client_cut_off(true), TC_VIOLATED);
}

static void more_than_f_faulty_are_excused(void **state)
{
    struct bench b;
    begin(&b);
    bench_down(&b, 2);
    bench_down(&b, 3);
    for (uint64_t view = 1; view <= 9; view++)
        run_idle_view(&b, view, NOTHING);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void a_traitor_may_lead_a_view(void **state)
{
    struct bench b;
    begin(&b);
    bench_traitor(&b, 2);
    for (uint64_t view = 1; view <= 9; view++)
        run_idle_view(&b, view, view % 4 == 1 ? LOST : NOTHING); /* the traitor's own vote */
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_rotations_without_progress_are_a_breach),
        cmocka_unit_test(one_rotation_without_progress_holds),
        cmocka_unit_test(any_progress_restarts_the_rotation),
        cmocka_unit_test(without_a_waiting_client_it_holds),
        cmocka_unit_test(repeated_rotations_with_new_certificates_are_a_breach),
        cmocka_unit_test(messages_before_the_lines_of_their_view_belong_to_it),
        cmocka_unit_test(a_disturbance_restarts_the_repetition),
        cmocka_unit_test(a_missing_connection_excuses_until_it_is_restored),
        cmocka_unit_test(a_proposing_traitor_excuses_missing_progress),
        cmocka_unit_test(a_client_that_is_cut_off_does_not_count),
        cmocka_unit_test(more_than_f_faulty_are_excused),
        cmocka_unit_test(a_traitor_may_lead_a_view),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
