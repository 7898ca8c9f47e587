/* Reports two valid signatures for one slot and type; not retransmissions, other slots or forged messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracle_described.h"
#include "proxy/base/nodeset.h"

#define NAME "equivocation"

static const struct toy first = {.type = TOY_PROPOSE, .view = 0, .sequence = 1913, .value = 'a', .signer = 0};

static struct toy make_second(void)
{
    struct toy s = first;
    s.value = 'b';
    return s;
}

static void both_messages_convict_the_traitor(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    struct toy other = make_second();
    bench_message(&b, 0, 1, &first, 1);
    bench_message_as(&b, 0, 2, &other, 1, false, true, true); /* signed by turncoat, delivered only */
    bench_message_as(&b, 0, 3, &other, 1, false, true, true);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_CAUGHT);
    assert_int_equal(j->finding_total, 1);
    const struct tc_finding *f = &j->findings[0];
    assert_string_equal(f->cause, "two-values");
    assert_int_equal(f->view, 0);
    assert_int_equal(f->sequence, 1913);
    assert_true(tc_nodeset_has(&f->suspects, 0));
    assert_wording(f->text);
    assert_int_equal(f->evidence_count, 2);
    assert_true(f->evidence[0].signature_valid && f->evidence[1].signature_valid);
    assert_int_equal(f->evidence[0].to, 1);
    assert_int_equal(f->evidence[1].to, 2);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void naming_a_correct_replica_is_a_violation(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    struct toy other = make_second();
    bench_message(&b, 0, 1, &first, 1);
    bench_message(&b, 0, 2, &other, 1);
    assert_int_equal(tc_judge_violations(b.judge), 1);
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

/* The signature of a described protocol may not cover what says the slot and the value. */
static void changed_messages_convict_no_correct_replica(void **state)
{
    struct tc_protocol described = toy_protocol;
    described.has_partial_signatures = true;
    for (int traitor = 0; traitor < 2; traitor++) {
        struct bench b;
        bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.protocol = &described, .has_messages = true});
        bench_traitor(&b, traitor ? 0 : 3);
        struct toy other = make_second();
        bench_message(&b, 0, 1, &first, 1);
        bench_message_as(&b, 0, 2, &other, 1, false, true, true);
        assert_int_equal(bench_verdict(&b, NAME), traitor ? TC_CAUGHT : TC_HOLDS);
    }
}

/* In a capture, a message may precede the record of the signature that turncoat made for it. */
static void signatures_of_a_recorded_run_are_known(void **state)
{
    struct tc_protocol described = toy_protocol;
    described.has_partial_signatures = true;
    struct tc_judge_config config = {.protocol = &described, .has_messages = true};
    tc_nodeset_add(&config.signed_for, 0);
    struct bench b;
    bench_open_config(&b, 4, 1, NAME, config);
    struct toy other = make_second();
    bench_message(&b, 0, 1, &first, 1);
    bench_message_as(&b, 0, 2, &other, 1, false, true, true);
    bench_traitor(&b, 0);
    assert_int_equal(bench_verdict(&b, NAME), TC_CAUGHT);
}

static void faults_are_read_at_the_end(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    struct toy other = make_second();
    bench_message(&b, 0, 1, &first, 1);
    bench_message_as(&b, 0, 2, &other, 1, false, true, true);
    assert_int_equal(tc_judge_violations(b.judge), 1);
    bench_traitor(&b, 0); /* the ledger's change is reported a moment later */
    assert_int_equal(tc_judge_violations(b.judge), 0);
    assert_int_equal(bench_verdict(&b, NAME), TC_CAUGHT);
}

static void an_embedded_vote_convicts(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    bench_message(&b, 0, 1, &first, 1);
    struct toy relay[2] = {{.type = TOY_VIEW_CHANGE, .view = 1, .signer = 2}, make_second()};
    bench_message(&b, 2, 3, relay, 2);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_CAUGHT);
    assert_int_equal(j->findings[0].evidence[1].from, 2);
    bench_close(&b);
}

static void a_forged_message_convicts_no_replica(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    struct toy forged = make_second();
    forged.forged = true;
    bench_message(&b, 0, 1, &first, 1);
    bench_message_as(&b, 0, 2, &forged, 1, false, true, true);
    bench_message_as(&b, 0, 3, &forged, 1, false, true, true);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

/* The oracle certificate-uniqueness verifies a second quorum first, and drops its forged votes. */
static void a_forged_quorum_leaves_no_conflict_open(void **state)
{
    struct bench b;
    struct toy votes[3];
    bench_open(&b, 4, 1, NULL);
    bench_traitor(&b, 3);
    for (uint16_t signer = 0; signer < 3; signer++) {
        votes[signer] = (struct toy){.type = TOY_COMMIT, .sequence = 1, .value = 'a', .signer = signer};
        bench_broadcast(&b, votes[signer]);
        votes[signer].value = 'b';
        votes[signer].forged = true;
    }
    bench_message_as(&b, 3, 0, votes, 3, false, true, true);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* The spoiled copy of a vote comes before the genuine one, or is delivered in its place. */
static void a_spoiled_copy_does_not_replace_the_proof(void **state)
{
    for (int is_first = 0; is_first < 2; is_first++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        bench_traitor(&b, 0);
        struct toy spoiled = make_second(), genuine = make_second();
        spoiled.forged = true;
        if (!is_first)
            bench_message_as(&b, 0, 2, &genuine, 1, true, false, false);
        bench_message_as(&b, 0, 2, &spoiled, 1, false, true, true);
        bench_message_as(&b, 0, 3, &genuine, 1, false, true, true);
        bench_message(&b, 0, 1, &first, 1);
        assert_int_equal(bench_finish(&b, NAME)->finding_total, 1);
        bench_close(&b);
    }
}

static void a_forged_message_does_not_hide_a_valid_one(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    struct toy forged = make_second();
    struct toy valid = make_second();
    forged.forged = true;
    bench_message_as(&b, 0, 2, &forged, 1, false, true, true); /* the forged message arrives first */
    bench_message(&b, 0, 1, &first, 1);
    bench_message_as(&b, 0, 3, &valid, 1, false, true, true);
    assert_int_equal(bench_verdict(&b, NAME), TC_CAUGHT);
}

static void corrupted_values_do_not_fill_a_slot(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    bench_message(&b, 0, 1, &first, 1);
    for (char value = 'p'; value < 'z'; value++) {
        struct toy garbled = first;
        garbled.value = value;
        garbled.forged = true;
        bench_message_as(&b, 0, 2, &garbled, 1, false, true, true);
    }
    struct toy other = make_second();
    bench_message_as(&b, 0, 3, &other, 1, false, true, true);
    assert_int_equal(bench_verdict(&b, NAME), TC_CAUGHT);
}

static void retransmission_is_no_equivocation(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_message(&b, 0, 1, &first, 1);
    bench_message(&b, 0, 1, &first, 1);
    bench_message(&b, 0, 2, &first, 1);
    struct toy next_view = make_second();
    next_view.view = 1;
    bench_message(&b, 0, 1, &next_view, 1);
    struct toy next_sequence = make_second();
    next_sequence.sequence++;
    bench_message(&b, 0, 1, &next_sequence, 1);
    struct toy vote = make_second();
    vote.type = TOY_PREPARE; /* another type, so another slot */
    vote.signer = 1;
    bench_message(&b, 1, 2, &vote, 1);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->finding_total, 0);
    bench_close(&b);
}

static void proofs_are_bounded_and_counted(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    for (uint64_t sequence = 1; sequence <= 100; sequence++) {
        struct toy a = first;
        struct toy z = make_second();
        a.sequence = z.sequence = sequence;
        bench_message(&b, 0, 1, &a, 1);
        bench_message_as(&b, 0, 2, &z, 1, false, true, true);
    }
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_count, TC_FINDINGS_MAX);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* Each replica proposes; replica 0, a traitor, as many values as it can. The last proposer sends two. */
static void every_replica_may_propose_in_a_slot(void **state)
{
    for (uint16_t n = 7; n <= TC_REPLICAS_MAX; n += TC_REPLICAS_MAX - 7) {
        struct bench b;
        open_described(&b, n, NAME);
        bench_traitor(&b, 0);
        struct toy s = {.type = TOY_PROPOSE, .sequence = 1};
        for (int value = 140; value < 250; value++) {
            s.value = (char)value;
            bench_message(&b, 0, 1, &s, 1);
        }
        for (s.signer = 1; s.signer < n; s.signer++) {
            s.value = (char)s.signer;
            bench_message(&b, s.signer, 0, &s, 1);
        }
        s.signer--;
        s.value = (char)139;
        bench_message(&b, s.signer, 1, &s, 1);
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, TC_VIOLATED);
        assert_true(tc_nodeset_has(&j->findings[0].suspects, n - 1u));
        bench_close(&b);
    }
}

static void votes_for_different_proposers_do_not_conflict(void **state)
{
    for (int twice = 0; twice < 2; twice++) {
        struct bench b;
        open_described(&b, 4, NAME);
        bench_traitor(&b, 0);
        for (uint16_t i = 0; i < 4 + twice; i++)
            bench_broadcast(&b, (struct toy){.type = TOY_PROPOSE, .value = (char)('a' + i), .signer = i % 4});
        for (int i = 0; i < 4 + twice; i++)
            bench_broadcast(&b, (struct toy){.type = TOY_PREPARE, .value = (char)('a' + i), .signer = 1});
        assert_int_equal(bench_verdict(&b, NAME), twice ? TC_VIOLATED : TC_HOLDS);
    }
}

static void without_a_key_only_the_own_link_convicts(void **state)
{
    for (uint16_t from = 0; from < 2; from++) {
        struct bench b;
        const struct toy second = make_second();
        open_described(&b, 4, NAME)->verify = verify_without_key;
        bench_message(&b, 0, 2, &first, 1);
        bench_message(&b, from, 3, &second, 1);
        assert_int_equal(bench_verdict(&b, NAME), from == 0 ? TC_VIOLATED : TC_INCONCLUSIVE);
    }
}

/* Another replica relays a vote that cannot be verified, before the replica itself equivocates. */
static void an_unverifiable_vote_hides_no_equivocation(void **state)
{
    struct bench b;
    struct toy relayed = first;
    const struct toy second = make_second();
    relayed.value = 'z';
    open_described(&b, 4, NAME)->verify = verify_without_key;
    bench_message(&b, 1, 3, &relayed, 1);
    bench_message(&b, 0, 2, &first, 1);
    bench_message(&b, 0, 3, &second, 1);
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void a_second_proposer_excuses_a_second_vote_only_if_that_is_stated(void **state)
{
    static const struct {
        const char *oracle;
        bool has_one_proposer, is_leaderless;
        int votes;
        enum tc_status status;
    } cases[] = {
        {NAME, true, false, 2, TC_VIOLATED},
        {NAME, false, true, 2, TC_HOLDS},
        {"certificate-uniqueness", false, false, 2, TC_INCONCLUSIVE},
        {"certificate-uniqueness", false, false, 1, TC_HOLDS},
        {"certificate-uniqueness", false, true, 2, TC_HOLDS},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct bench b;
        struct tc_protocol *protocol = open_described(&b, 4, cases[k].oracle);
        protocol->has_one_proposer = cases[k].has_one_proposer;
        protocol->is_leaderless = cases[k].is_leaderless;
        for (uint16_t i = 0; i < 2; i++)
            bench_broadcast(&b, (struct toy){.type = TOY_PROPOSE, .value = (char)('a' + i), .signer = i});
        for (int i = 0; i < cases[k].votes; i++)
            bench_broadcast(&b, (struct toy){.type = TOY_PREPARE, .value = (char)('a' + i), .signer = 3});
        bench_round(&b, 0, 9, 'c');
        assert_int_equal(bench_verdict(&b, cases[k].oracle), cases[k].status);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_messages_convict_the_traitor),
        cmocka_unit_test(naming_a_correct_replica_is_a_violation),
        cmocka_unit_test(changed_messages_convict_no_correct_replica),
        cmocka_unit_test(signatures_of_a_recorded_run_are_known),
        cmocka_unit_test(faults_are_read_at_the_end),
        cmocka_unit_test(an_embedded_vote_convicts),
        cmocka_unit_test(a_forged_message_convicts_no_replica),
        cmocka_unit_test(a_spoiled_copy_does_not_replace_the_proof),
        cmocka_unit_test(a_forged_quorum_leaves_no_conflict_open),
        cmocka_unit_test(a_forged_message_does_not_hide_a_valid_one),
        cmocka_unit_test(corrupted_values_do_not_fill_a_slot),
        cmocka_unit_test(retransmission_is_no_equivocation),
        cmocka_unit_test(proofs_are_bounded_and_counted),
        cmocka_unit_test(every_replica_may_propose_in_a_slot),
        cmocka_unit_test(votes_for_different_proposers_do_not_conflict),
        cmocka_unit_test(without_a_key_only_the_own_link_convicts),
        cmocka_unit_test(an_unverifiable_vote_hides_no_equivocation),
        cmocka_unit_test(a_second_proposer_excuses_a_second_vote_only_if_that_is_stated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
