/* A decided block may accuse a replica that signed twice, once. Reports forged and repeated accusations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/base/nodeset.h"

#define NAME "evidence"

/* Sends block `block` from 0 to 1; it accuses `signer` of two prepares for sequence 7 with the values x and y. */
static void send_accusation(struct bench *b, char block, uint16_t signer, char x, char y, bool forged)
{
    const struct toy statements[] = {
        {.type = TOY_SYNC, .sequence = 8, .value = block, .signer = 0},
        {.type = TOY_PREPARE, .view = 0, .sequence = 7, .value = x, .signer = signer, .parent = 0},
        {.type = TOY_PREPARE, .view = 0, .sequence = 7, .value = y, .signer = signer, .parent = 0, .forged = forged},
    };
    bench_message(b, 0, 1, statements, 3);
}

static void decide_block(struct bench *b, uint64_t sequence, char block)
{
    for (uint16_t node = 0; node < 3; node++)
        bench_execute(b, node, 0, sequence, block);
}

static void a_valid_accusation_holds(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    send_accusation(&b, 'b', 3, 'x', '-', false);
    send_accusation(&b, 'b', 3, 'x', '-', false); /* the same block again, on another link */
    decide_block(&b, 8, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void a_block_may_arrive_after_its_decision(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    decide_block(&b, 8, 'b');
    send_accusation(&b, 'b', 3, 'x', 'y', false);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void a_forged_accusation_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    send_accusation(&b, 'b', 2, 'x', 'y', true);
    decide_block(&b, 8, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "unsigned-votes");
    assert_int_equal(j->findings[0].sequence, 8);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 0));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

/* Three votes give three pieces of evidence. In the second block, the votes of the first piece stand side by side. */
static void neighbours_of_two_pieces_are_no_accusation(void **state)
{
    struct bench b;
    struct toy statements[5] = {{.type = TOY_SYNC, .sequence = 9, .value = 'c', .signer = 0}};
    for (size_t i = 0; i < 4; i++)
        statements[i + 1] = (struct toy){.type = TOY_PREPARE, .sequence = 7, .value = "zyxz"[i], .signer = 3};
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    send_accusation(&b, 'b', 3, 'x', 'y', false);
    decide_block(&b, 8, 'b');
    bench_message(&b, 0, 1, statements, 5);
    decide_block(&b, 9, 'c');
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void a_single_vote_hides_no_forged_accusation(void **state)
{
    struct bench b;
    const struct toy statements[] = {
        {.type = TOY_SYNC, .sequence = 8, .value = 'b', .signer = 0},
        {.type = TOY_PREPARE, .sequence = 7, .value = 'x', .signer = 1},
        {.type = TOY_PREPARE, .sequence = 7, .value = 'x', .signer = 2},
        {.type = TOY_PREPARE, .sequence = 7, .value = 'y', .signer = 2, .forged = true},
    };
    bench_open(&b, 4, 1, NAME);
    bench_message(&b, 0, 1, statements, 4);
    decide_block(&b, 8, 'b');
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void a_second_accusation_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    send_accusation(&b, 'b', 3, 'x', 'y', false);
    send_accusation(&b, 'b', 3, 'x', 'z', false);
    decide_block(&b, 8, 'b');
    send_accusation(&b, 'c', 3, 'z', 'x', false);
    decide_block(&b, 9, 'c');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "repeated-accusation");
    assert_int_equal(j->findings[0].sequence, 9);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 0));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void a_third_vote_is_new_evidence(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    send_accusation(&b, 'b', 3, 'x', 'y', false);
    decide_block(&b, 8, 'b');
    send_accusation(&b, 'c', 3, 'x', 'z', false);
    decide_block(&b, 9, 'c');
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* A false accusation that is only proposed, two equal votes, and votes of two signers accuse no replica. */
static void invalid_accusations_are_not_judged(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    send_accusation(&b, 'c', 2, 'x', 'y', true);
    decide_block(&b, 8, 'b');
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
    bench_open(&b, 4, 1, NAME);
    send_accusation(&b, 'b', 3, 'x', 'x', false);
    const struct toy two[] = {
        {.type = TOY_SYNC, .sequence = 8, .value = 'b', .signer = 0},
        {.type = TOY_PREPARE, .view = 0, .sequence = 7, .value = 'x', .signer = 1},
        {.type = TOY_PREPARE, .view = 0, .sequence = 7, .value = 'y', .signer = 2},
    };
    bench_message(&b, 0, 1, two, 3);
    decide_block(&b, 8, 'b');
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

/* Replicas that are queried report the evidence themselves; a traitor's report is ignored. */
static void an_accusation_may_be_reported_by_rpc(void **state)
{
    const struct toy two[] = {
        {.type = TOY_SYNC, .sequence = 8, .value = '-', .signer = 0},
        {.type = TOY_PREPARE, .view = 0, .sequence = 7, .value = 'x', .signer = 3, .parent = 0},
        {.type = TOY_PREPARE, .view = 0, .sequence = 7, .value = 'y', .signer = 3, .parent = 0},
    };
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    decide_block(&b, 8, 'b');
    bench_accused(&b, 3, 8, 'b', two, 3);
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    decide_block(&b, 8, 'b');
    for (uint16_t node = 0; node < 3; node++)
        bench_accused(&b, node, 8, 'b', two, 3);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* A protocol without the key of replica 2. */
static int verify_but_one(const struct tc_protocol *self, const struct tc_protocol_env *env,
                          const struct tc_statement *s)
{
    return s->signer == 2 ? TC_EKEY : toy_protocol.verify(self, env, s);
}

static void unverifiable_accusations_are_not_judged(void **state)
{
    struct bench b;
    struct tc_protocol keyless = toy_protocol;
    keyless.verify = verify_but_one;
    for (int known = 0; known <= 1; known++) {
        bench_open_config(
            &b, 4, 1, NAME,
            (struct tc_judge_config){
                .protocol = &keyless, .has_executions = true, .has_messages = true, .links_complete = true});
        send_accusation(&b, 'b', 2, 'x', 'y', false);
        decide_block(&b, 8, 'b');
        if (known) {
            send_accusation(&b, 'c', 3, 'x', 'y', false);
            decide_block(&b, 9, 'c');
        }
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, known ? TC_HOLDS : TC_NOT_JUDGED);
        assert_int_equal(j->result.compared, known);
        assert_wording(j->result.reason);
        bench_close(&b);
    }
}

/* More accusations than can be stored: a later one might be forged. */
static void accusations_beyond_the_limit_are_inconclusive(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    for (uint64_t sequence = 1; sequence <= 1025; sequence++) {
        const struct toy statements[] = {
            {.type = TOY_SYNC, .sequence = 2000, .value = 'b', .signer = 0},
            {.type = TOY_PREPARE, .sequence = sequence, .value = 'x', .signer = 3, .parent = 0},
            {.type = TOY_PREPARE, .sequence = sequence, .value = 'y', .signer = 3, .parent = 0},
        };
        bench_message(&b, 0, 1, statements, 3);
    }
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_INCONCLUSIVE);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* The absence of evidence is mentioned only for protocols with evidence in their blocks. */
static void a_protocol_without_evidence_is_not_mentioned(void **state)
{
    struct bench b;
    struct tc_protocol accusing = toy_protocol;
    accusing.blocks_accuse = true;
    for (int accuses = 0; accuses <= 1; accuses++) {
        bench_open_config(&b, 4, 1, NAME,
                          (struct tc_judge_config){.protocol = accuses ? &accusing : &toy_protocol,
                                                   .has_executions = true,
                                                   .has_messages = true,
                                                   .links_complete = true});
        decide_block(&b, 8, 'b');
        assert_int_equal(bench_finish(&b, NAME)->result.foreign, !accuses);
        bench_close(&b);
    }
}

static enum tc_status judge_traitors_block(bool is_witness, bool is_forged)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    tc_judge_set_witnesses(b.judge, &(struct tc_nodeset){{is_witness ? 1U << 3 : 0}});
    send_accusation(&b, 'b', is_forged ? 2 : 3, 'x', 'y', is_forged);
    bench_execute(&b, 3, 0, 8, 'b');
    return bench_verdict(&b, NAME);
}

static void the_blocks_of_a_traitor_count_if_it_is_a_witness(void **state)
{
    assert_int_equal(judge_traitors_block(false, false), TC_NOT_JUDGED);
    assert_int_equal(judge_traitors_block(true, false), TC_HOLDS);
    assert_int_equal(judge_traitors_block(true, true), TC_VIOLATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_valid_accusation_holds),
        cmocka_unit_test(a_block_may_arrive_after_its_decision),
        cmocka_unit_test(a_forged_accusation_is_a_breach),
        cmocka_unit_test(a_second_accusation_is_a_breach),
        cmocka_unit_test(a_single_vote_hides_no_forged_accusation),
        cmocka_unit_test(neighbours_of_two_pieces_are_no_accusation),
        cmocka_unit_test(a_third_vote_is_new_evidence),
        cmocka_unit_test(invalid_accusations_are_not_judged),
        cmocka_unit_test(an_accusation_may_be_reported_by_rpc),
        cmocka_unit_test(unverifiable_accusations_are_not_judged),
        cmocka_unit_test(accusations_beyond_the_limit_are_inconclusive),
        cmocka_unit_test(a_protocol_without_evidence_is_not_mentioned),
        cmocka_unit_test(the_blocks_of_a_traitor_count_if_it_is_a_witness),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
