/* Reports a new message for a lower view on one connection; not repeated messages, old slots or restarts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracle_described.h"
#include "proxy/base/nodeset.h"

#define NAME "view-monotonicity"

static void send_vote(struct bench *b, enum toy_type type, uint64_t view, uint64_t sequence, char value)
{
    struct toy s = {.type = type, .view = view, .sequence = sequence, .value = value, .signer = 1};
    bench_message(b, 1, 2, &s, 1);
}

static void a_lower_view_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    send_vote(&b, TOY_COMMIT, 2, 10, 'a');
    send_vote(&b, TOY_COMMIT, 1, 11, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "view-decreased");
    assert_int_equal(j->findings[0].view, 1);
    assert_int_equal(j->findings[0].sequence, 11);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    assert_int_equal(j->findings[0].evidence_count, 1);
    bench_close(&b);
    bench_open(&b, 4, 1, NAME);
    send_vote(&b, TOY_VIEW_CHANGE, 3, 0, 'c');
    send_vote(&b, TOY_VIEW_CHANGE, 2, 0, 'd');
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void a_relayed_forgery_in_the_own_name_is_no_step(void **state)
{
    struct tc_protocol flooding = toy_protocol;
    flooding.gossips = true;
    const struct tc_judge_config config = {.protocol = &flooding, .has_messages = true, .expect = TC_HOLDS};
    for (int variant = 0; variant < 4; variant++) {
        struct bench b;
        const bool is_forged = variant > 0, is_marked = variant == 2;
        flooding.tracks_peers = variant == 3; /* its replicas check what they relay */
        const enum toy_type type = flooding.tracks_peers ? TOY_PROPOSE : TOY_COMMIT;
        const struct toy far = {
            .type = type, .view = 9, .sequence = 10, .value = 'a', .signer = 1, .forged = is_forged};
        bench_open_config(&b, 4, 1, NAME, config);
        send_vote(&b, type, 1, 9, 'c');
        bench_message_as(&b, 0, 1, &far, 1, true, true, true);
        bench_message_as(&b, 1, 2, &far, 1, true, true, is_marked);
        send_vote(&b, type, 1, 11, 'b');
        assert_int_equal(bench_verdict(&b, NAME), is_forged && !flooding.tracks_peers ? TC_HOLDS : TC_VIOLATED);
    }
}

/* If views restart with every sequence number, the pair of both must not decrease, and the text uses the protocol's
 * terms. */
static void a_lower_round_of_a_height_is_a_breach(void **state)
{
    struct bench b;
    struct tc_protocol rounds = toy_protocol;
    rounds.views_restart = true;
    rounds.view_word = "round";
    rounds.sequence_word = "height";
    const struct tc_judge_config config = {.protocol = &rounds, .has_messages = true, .expect = TC_HOLDS};
    bench_open_config(&b, 4, 1, NAME, config);
    send_vote(&b, TOY_COMMIT, 2, 1010, 'a');
    send_vote(&b, TOY_COMMIT, 0, 1011, 'b');
    send_vote(&b, TOY_COMMIT, 1, 1010, 'c');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_count, 1);
    assert_string_equal(j->findings[0].cause, "view-decreased");
    assert_int_equal(j->findings[0].view, 1);
    assert_int_equal(j->findings[0].sequence, 1010);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void repeated_and_old_messages_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    struct toy early = {.type = TOY_COMMIT, .view = 1, .sequence = 5, .value = 'e', .signer = 1};
    bench_message(&b, 1, 3, &early, 1);
    send_vote(&b, TOY_COMMIT, 2, 10, 'a');
    send_vote(&b, TOY_PREPARE, 1, 10, 'a'); /* another type */
    bench_message(&b, 1, 2, &early, 1);     /* sent before, to another replica */
    bench_execute(&b, 1, 0, 7, 'g');
    send_vote(&b, TOY_COMMIT, 1, 7, 'g'); /* helps others with a slot that it has executed */
    b.occurrence = 1;
    send_vote(&b, TOY_COMMIT, 1, 12, 'x'); /* a retransmission */
    b.occurrence = 0;
    b.conn = 99;
    send_vote(&b, TOY_COMMIT, 1, 13, 'y'); /* another connection */
    send_vote(&b, TOY_COMMIT, 3, 14, 'y');
    struct tc_observation up = {.kind = TC_OBS_NODE_UP, .node = 1, .incarnation = 2};
    bench_observe(&b, up);
    send_vote(&b, TOY_COMMIT, 0, 15, 'z'); /* after a restart */
    struct toy relayed = {.type = TOY_COMMIT, .view = 0, .sequence = 30, .value = 'r', .signer = 3};
    bench_message(&b, 1, 2, &relayed, 1); /* signed by another replica */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 0);
    assert_int_equal(j->status, TC_HOLDS);
    bench_close(&b);
}

/* It has voted in view 2 without a connection, and sends that vote again after the one of view 3. Either end may dial.
 */
static void a_vote_from_before_the_connection_holds(void **state)
{
    for (int variant = 0; variant < 4; variant++) {
        const uint16_t dialler = 1 + variant % 2;
        const bool returns = variant >= 2;
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        bench_observe(&b, (struct tc_observation){.kind = TC_OBS_LINK_UP, .node = dialler, .peer = 3 - dialler});
        send_vote(&b, TOY_COMMIT, 3, 10, 'a');
        send_vote(&b, TOY_COMMIT, 2, 10, 'b');
        send_vote(&b, TOY_COMMIT, 5, 10, 'a');
        if (returns)
            send_vote(&b, TOY_COMMIT, 4, 10, 'c');
        assert_int_equal(bench_verdict(&b, NAME), returns ? TC_VIOLATED : TC_HOLDS);
    }
}

/* Its peers had left round 1 when it voted there. One needs that vote when a later proposal cites round 1. */
static void a_vote_that_waited_for_its_receiver_holds(void **state)
{
    struct tc_protocol asking = toy_protocol;
    asking.views_restart = asking.gossips = asking.tracks_peers = true;
    const struct tc_judge_config config = {.protocol = &asking, .has_messages = true, .expect = TC_HOLDS};
    for (int is_proposal = 0; is_proposal < 2; is_proposal++) {
        const enum toy_type type = is_proposal ? TOY_PROPOSE : TOY_PREPARE;
        struct bench b;
        bench_open_config(&b, 4, 1, NAME, config);
        send_vote(&b, TOY_PROPOSE, 1, 45, 'c');
        send_vote(&b, type, 5, 46, 'a');
        send_vote(&b, type, 1, 46, 'b');
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, is_proposal ? TC_VIOLATED : TC_HOLDS);
        assert_non_null(strstr(j->result.reason, "votes are not judged"));
        bench_close(&b);
    }
}

static void a_traitor_may_return_to_a_lower_view(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 1);
    send_vote(&b, TOY_COMMIT, 2, 10, 'a');
    send_vote(&b, TOY_COMMIT, 1, 11, 'b');
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

/* Every fifth height needs a second round; or each of ten does, as under a leader that is down. */
static void rounds_that_are_not_stated_leave_it_open(void **state)
{
    for (int variant = 0; variant < 3; variant++) {
        struct bench b;
        open_described(&b, 4, NAME);
        for (uint64_t height = 1; height <= 20; height++) {
            const bool is_late = variant == 0 ? height % 5 == 0 : height > 5 && height <= 15;
            if (is_late && variant == 2)
                send_vote(&b, TOY_VIEW_CHANGE, 1 + (height == 6), 0, 0);
            bench_round(&b, is_late, height, 'a');
        }
        assert_int_equal(bench_verdict(&b, NAME), TC_INCONCLUSIVE);
    }
}

static void a_described_return_within_a_height_is_a_breach(void **state)
{
    struct bench b;
    open_described(&b, 4, NAME);
    send_vote(&b, TOY_COMMIT, 2, 9, 'a');
    send_vote(&b, TOY_COMMIT, 0, 10, 'a');
    send_vote(&b, TOY_COMMIT, 2, 10, 'a');
    send_vote(&b, TOY_COMMIT, 1, 10, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 1);
    assert_int_equal(j->findings[0].view, 1);
    bench_close(&b);
}

/* One replica returns; or all do, where view changes are described. */
static void a_return_is_a_breach_where_described_views_last(void **state)
{
    for (int all = 0; all < 2; all++) {
        struct bench b;
        open_described(&b, 4, NAME);
        bench_round(&b, 0, 1, 'a');
        if (all)
            send_vote(&b, TOY_VIEW_CHANGE, 1, 0, 0);
        for (uint64_t sequence = 2; sequence <= 4; sequence++)
            bench_round(&b, 1, sequence, 'a');
        if (all)
            bench_round(&b, 0, 5, 'b');
        else
            send_vote(&b, TOY_COMMIT, 0, 5, 'b');
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, TC_VIOLATED);
        assert_true(j->findings[0].evidence[0].frame.len > 0);
        bench_close(&b);
    }
}

/* It has asked for view 3, and asks for a lower one: beyond that in which it works, or not. */
static void a_described_replica_may_help_with_a_lower_view_change(void **state)
{
    for (uint64_t lower = 1; lower <= 2; lower++) {
        struct bench b;
        open_described(&b, 4, NAME);
        bench_round(&b, 0, 1, 'a');
        for (uint64_t sequence = 2; sequence <= 4; sequence++)
            bench_round(&b, 1, sequence, 'a');
        send_vote(&b, TOY_VIEW_CHANGE, 3, 0, 0);
        send_vote(&b, TOY_VIEW_CHANGE, lower, 0, 0);
        for (uint64_t sequence = 5; sequence <= 7; sequence++)
            bench_round(&b, 3, sequence, 'a');
        assert_int_equal(bench_verdict(&b, NAME), lower == 2 ? TC_HOLDS : TC_VIOLATED);
    }
}

static void the_description_says_whether_views_restart(void **state)
{
    for (int has_rounds = 0; has_rounds < 2; has_rounds++) {
        struct bench b;
        struct tc_protocol *protocol = open_described(&b, 4, NAME);
        protocol->views_restart = has_rounds;
        protocol->has_lasting_views = !has_rounds;
        bench_round(&b, 1, 1, 'a');
        bench_round(&b, 0, 2, 'b');
        assert_int_equal(bench_verdict(&b, NAME), has_rounds ? TC_HOLDS : TC_VIOLATED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lower_view_is_a_breach),
        cmocka_unit_test(a_relayed_forgery_in_the_own_name_is_no_step),
        cmocka_unit_test(a_lower_round_of_a_height_is_a_breach),
        cmocka_unit_test(repeated_and_old_messages_hold),
        cmocka_unit_test(a_vote_from_before_the_connection_holds),
        cmocka_unit_test(a_vote_that_waited_for_its_receiver_holds),
        cmocka_unit_test(a_traitor_may_return_to_a_lower_view),
        cmocka_unit_test(rounds_that_are_not_stated_leave_it_open),
        cmocka_unit_test(a_described_replica_may_help_with_a_lower_view_change),
        cmocka_unit_test(a_described_return_within_a_height_is_a_breach),
        cmocka_unit_test(a_return_is_a_breach_where_described_views_last),
        cmocka_unit_test(the_description_says_whether_views_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
