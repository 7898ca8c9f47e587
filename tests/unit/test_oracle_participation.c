/* Names a replica that sends its votes to some replicas only; not one that is cut off or silent to all, and not if
 * an attack dropped the votes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracle_described.h"
#include "proxy/base/nodeset.h"

#define NAME "participation"

/* 300 votes of replica 1 to 0, 2 and 3; to 3 only every `keep`-th (0: none). delivered: not lost on the way. */
static void send_votes(struct bench *b, uint32_t keep, bool delivered)
{
    for (uint64_t sequence = 1; sequence <= 300; sequence++) {
        struct toy s = {.type = TOY_PREPARE, .sequence = sequence, .value = 'a', .signer = 1};
        bench_wait(b, 2000000);
        for (uint16_t to = 0; to < 4; to++) {
            if (to == 1 || (to == 3 && (keep == 0 || sequence % keep != 0)))
                continue;
            bench_message_as(b, 1, to, &s, 1, true, delivered || to != 3, false);
        }
    }
}

static void selective_sending_is_reported(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 1);
    send_votes(&b, 2, true);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_CAUGHT);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "withheld-votes");
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void missing_votes_may_be_unread_ones(void **state)
{
    struct bench b;
    for (unsigned unread = 1; unread <= 150; unread += 149) {
        bench_open(&b, 4, 1, NAME);
        send_votes(&b, 2, true);
        for (unsigned i = 0; i < unread; i++)
            bench_unread(&b, 1, 3);
        assert_int_equal(bench_finish(&b, NAME)->finding_total, unread == 1);
        bench_close(&b);
    }
}

/* 120 of 600 votes are not sent to replica 3, consecutively; or every third one. */
static enum tc_status judge_missing_votes(bool at_once)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint64_t sequence = 1; sequence <= 600; sequence++) {
        struct toy s = {.type = TOY_PREPARE, .sequence = sequence, .value = 'a', .signer = 1};
        const bool in_burst = sequence > 300 && sequence <= 420;
        const bool missing = at_once ? in_burst : sequence % 3 == 0;
        bench_wait(&b, in_burst ? 1000 : 2000000);
        for (uint16_t to = 0; to < 4; to++)
            if (to != 1 && !(to == 3 && missing))
                bench_message(&b, 1, to, &s, 1);
    }
    return bench_verdict(&b, NAME);
}

static void consecutive_missing_votes_count_as_one(void **state)
{
    assert_int_equal(judge_missing_votes(true), TC_HOLDS);
    assert_int_equal(judge_missing_votes(false), TC_VIOLATED);
}

static void injected_loss_is_not_the_senders_fault(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    send_votes(&b, 1, false); /* all sent, none delivered to 3 */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 0);
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void a_cut_link_is_not_the_senders_fault(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t to = 0; to < 3; to++) {
        struct tc_observation up = {.kind = TC_OBS_LINK_UP, .node = 1, .peer = to};
        bench_observe(&b, up);
    }
    send_votes(&b, 0, true);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
    bench_open(&b, 4, 1, NAME);
    bench_down(&b, 3);
    send_votes(&b, 0, true);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void a_few_missing_votes_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_round(&b, 0, 1000, 'a');
    for (uint64_t sequence = 1; sequence <= 300; sequence++) {
        struct toy s = {.type = TOY_PREPARE, .sequence = sequence, .value = 'a', .signer = 1};
        for (uint16_t to = 0; to < 4; to++)
            if (to != 1 && !(to == 3 && sequence % 8 == 0))
                bench_message(&b, 1, to, &s, 1);
    }
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void votes_on_links_not_yet_up_are_stated(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    struct tc_observation link = {.kind = TC_OBS_LINK_UP, .node = 1, .peer = 0};
    bench_observe(&b, link);
    link.peer = 2;
    bench_observe(&b, link); /* the link to 3 is not up yet, but messages to it count as sent */
    send_votes(&b, 1, true);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void too_few_votes_are_not_judged(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_round(&b, 0, 1, 'a');
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

/* ---- votes to a collector ---- */

static void open_chain(struct bench *b)
{
    const struct tc_judge_config config = {.protocol = &toy_chain,
                                           .has_executions = true,
                                           .has_messages = true,
                                           .links_complete = true,
                                           .expect = TC_HOLDS};
    bench_open_config(b, 4, 1, NAME, config);
}

/* Replica 2's behaviour in the views that replica 1 leads. */
enum manner { ALWAYS, NEVER, OFFERED_LATE, TIMED_OUT, DOWN, MISSED_THE_PARENT };

static void run_view(struct bench *b, uint64_t view, enum manner manner)
{
    const uint16_t leader = (uint16_t)(view % 4);
    const bool misses = leader == 0 && manner == MISSED_THE_PARENT; /* the proposal of the previous leader */
    const enum manner here = leader == 1 ? manner : ALWAYS;
    struct toy s = {.type = TOY_PROPOSE, .view = view, .sequence = view, .value = 'a', .signer = leader};
    for (uint16_t to = 0; to < 4; to++)
        if (to != leader && !(to == 2 && (here == OFFERED_LATE || misses)))
            bench_message(b, leader, to, &s, 1);
    if (here == TIMED_OUT)
        bench_view(b, 2, view + 1, false, 0);
    struct toy vote = s;
    vote.type = TOY_PREPARE;
    for (vote.signer = 0; vote.signer < 4; vote.signer++)
        if (vote.signer != leader && !(vote.signer == 2 && (here != ALWAYS || misses)))
            bench_message(b, vote.signer, leader, &vote, 1);
    if (here == OFFERED_LATE)
        bench_message(b, leader, 2, &s, 1);
}

static const struct tc_judgement *judge_votes(struct bench *b, enum manner manner, bool traitor)
{
    open_chain(b);
    if (traitor)
        bench_traitor(b, 2);
    if (manner == DOWN)
        bench_down(b, 2);
    for (uint64_t view = 1; view <= 1200; view++)
        run_view(b, view, manner == DOWN ? NEVER : manner);
    return bench_finish(b, NAME);
}

static void votes_to_some_leaders_only_are_reported(void **state)
{
    struct bench b;
    const struct tc_judgement *j = judge_votes(&b, NEVER, true);
    assert_int_equal(j->status, TC_CAUGHT);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "withheld-votes");
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 2));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void replicas_without_time_to_vote_are_not_reported(void **state)
{
    const enum manner manners[] = {ALWAYS, OFFERED_LATE, TIMED_OUT, DOWN, MISSED_THE_PARENT};
    for (size_t i = 0; i < sizeof manners / sizeof *manners; i++) {
        struct bench b;
        const struct tc_judgement *j = judge_votes(&b, manners[i], false);
        assert_int_equal(j->status, TC_HOLDS);
        assert_int_equal(j->finding_total, 0);
        bench_close(&b);
    }
}

static uint64_t no_cost(const struct tc_protocol *self, uint32_t n, uint64_t *by_row)
{
    for (size_t i = 0; by_row && i < self->row_count; i++)
        by_row[i] = 0;
    return 0;
}

/* A protocol that a file describes states no formula. */
static void the_receivers_of_votes_are_learned(void **state)
{
    static struct tc_protocol described;
    struct tc_judge_config config = {
        .protocol = &described, .has_messages = true, .links_complete = true, .expect = TC_HOLDS};
    struct bench b;
    described = toy_chain;
    described.may_gossip = true;
    described.may_restart_views = true;
    described.cost = no_cost;
    for (enum manner manner = ALWAYS; manner <= NEVER; manner++) {
        bench_open_config(&b, 4, 1, NAME, config);
        for (uint64_t view = 1; view <= 1200; view++)
            run_view(&b, view, manner);
        assert_int_equal(bench_finish(&b, NAME)->finding_total, manner == NEVER);
        bench_close(&b);
    }
}

enum peer { LEVEL, BEHIND, SILENT, RELAYING };

/* Replica 1 sends replica 3 every second vote. */
static void described_votes_are_due_to_peers_that_keep_up(void **state)
{
    static const enum tc_status expected[] = {TC_VIOLATED, TC_HOLDS, TC_HOLDS, TC_NOT_JUDGED};
    for (enum peer peer = LEVEL; peer <= RELAYING; peer++) {
        struct bench b;
        open_described(&b, 4, NAME);
        for (uint64_t sequence = 2; sequence <= 400; sequence++) {
            struct toy s = {.type = TOY_PREPARE, .sequence = sequence, .value = 'a', .signer = 2};
            bench_wait(&b, 2000000);
            bench_broadcast(&b, s);
            if (peer == RELAYING)
                bench_message(&b, 0, 3, &s, 1);
            const struct toy own = {
                .type = TOY_PREPARE, .sequence = sequence - (peer == BEHIND), .value = 'a', .signer = 3};
            if (peer != SILENT)
                bench_broadcast(&b, own);
            s.signer = 1;
            for (uint16_t to = 0; to < 3 + sequence % 2; to++)
                if (to != 1)
                    bench_message(&b, 1, to, &s, 1);
        }
        assert_int_equal(bench_verdict(&b, NAME), expected[peer]);
    }
}

static void gossip_is_not_judged(void **state)
{
    struct bench b;
    struct tc_protocol gossip = toy_protocol;
    gossip.gossips = true;
    const struct tc_judge_config config = {.protocol = &gossip, .has_messages = true, .links_complete = true};
    bench_open_config(&b, 4, 1, NAME, config);
    send_votes(&b, 2, true);
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

/* One view, one collector, and replica 3 votes three proposals late. */
static void a_late_voter_is_not_reported(void **state)
{
    struct bench b;
    open_described(&b, 4, NAME);
    for (uint64_t sequence = 4; sequence <= 600; sequence++) {
        struct toy s = {.type = TOY_PROPOSE, .sequence = sequence, .value = 'a'};
        bench_broadcast(&b, s);
        s.type = TOY_PREPARE;
        for (s.signer = 1; s.signer < 4; s.signer++) {
            s.sequence -= s.signer == 3 ? 3 : 0;
            bench_message(&b, s.signer, 0, &s, 1);
        }
    }
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(selective_sending_is_reported),
        cmocka_unit_test(missing_votes_may_be_unread_ones),
        cmocka_unit_test(consecutive_missing_votes_count_as_one),
        cmocka_unit_test(injected_loss_is_not_the_senders_fault),
        cmocka_unit_test(a_cut_link_is_not_the_senders_fault),
        cmocka_unit_test(a_few_missing_votes_hold),
        cmocka_unit_test(too_few_votes_are_not_judged),
        cmocka_unit_test(votes_on_links_not_yet_up_are_stated),
        cmocka_unit_test(votes_to_some_leaders_only_are_reported),
        cmocka_unit_test(replicas_without_time_to_vote_are_not_reported),
        cmocka_unit_test(the_receivers_of_votes_are_learned),
        cmocka_unit_test(described_votes_are_due_to_peers_that_keep_up),
        cmocka_unit_test(gossip_is_not_judged),
        cmocka_unit_test(a_late_voter_is_not_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
