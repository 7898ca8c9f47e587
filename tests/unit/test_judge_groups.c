/* A cluster of two groups of four: each is judged by itself, with its own quorum and f. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/wording.h"
#include "oracle_described.h"

static void open_groups(struct bench *b, const char *only)
{
    const struct tc_protocol *protocol = open_described(b, 8, only);
    tc_judge_free(b->judge);
    b->cluster.group_count = 2;
    for (uint8_t node = 0; node < 8; node++)
        b->cluster.group_of[node] = (uint8_t)(node / 4 + 1);
    b->config.env.protocol = protocol;
    b->judge = tc_judge_new(&b->config);
    assert_non_null(b->judge);
}

/* Replicas 2 and 3 of the first group execute 'a', and 6 and 7 of the second these values. */
static void execute_in_groups(struct bench *b, char sixth, char seventh)
{
    bench_execute(b, 2, 0, 1, 'a');
    bench_execute(b, 3, 0, 1, 'a');
    bench_execute(b, 6, 0, 1, sixth);
    bench_execute(b, 7, 0, 1, seventh);
}

static void groups_decide_different_values(void **state)
{
    struct bench b;
    open_groups(&b, "agreement");
    execute_in_groups(&b, 'b', 'b');
    const struct tc_judgement *judgement = bench_finish(&b, "agreement");
    assert_int_equal(judgement->status, TC_HOLDS);
    assert_int_equal(judgement->result.compared, 2);
    bench_close(&b);
}

static void group_without_decisions_leaves_agreement_open(void **state)
{
    struct bench b;
    open_groups(&b, "agreement");
    bench_execute(&b, 2, 0, 1, 'a');
    bench_execute(&b, 3, 0, 1, 'a');
    const struct tc_judgement *judgement = bench_finish(&b, "agreement");
    assert_int_equal(judgement->status, TC_INCONCLUSIVE);
    assert_wording(judgement->result.reason);
    bench_close(&b);
}

static void fork_is_weighed_by_its_groups_traitors(void **state)
{
    static const struct {
        uint16_t traitors[3];
        enum tc_status status;
    } cases[] = {{{0, 1, 4}, TC_VIOLATED}, {{0, 4, 5}, TC_EXPECTED}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;
        struct tc_verdict_summary summary;
        open_groups(&b, "agreement");
        for (size_t k = 0; k < 3; k++)
            bench_traitor(&b, cases[i].traitors[k]);
        execute_in_groups(&b, 'b', 'c');
        assert_int_equal(bench_finish(&b, "agreement")->status, cases[i].status);
        tc_judge_summary(b.judge, 0, &summary);
        assert_int_equal(summary.first->group, 2);
        assert_wording(summary.blame);
        bench_close(&b);
    }
}

/* Replica 1 sends replica 2 a certificate of these signers. */
static enum tc_status judge_certificate(uint16_t first, uint16_t second, uint16_t third)
{
    struct bench b;
    const struct toy statements[] = {{.type = TOY_CERTIFICATE, .sequence = 1, .value = 'a', .signer = 1},
                                     {.type = TOY_PREPARE, .sequence = 1, .value = 'a', .signer = first},
                                     {.type = TOY_PREPARE, .sequence = 1, .value = 'a', .signer = second},
                                     {.type = TOY_PREPARE, .sequence = 1, .value = 'a', .signer = third}};
    open_groups(&b, "certificate-validity");
    bench_message(&b, 1, 2, statements, 4);
    return bench_verdict(&b, "certificate-validity");
}

static void certificate_needs_a_quorum_of_one_group(void **state)
{
    assert_int_not_equal(judge_certificate(0, 1, 2), TC_VIOLATED);
    assert_int_not_equal(judge_certificate(4, 5, 6), TC_VIOLATED); /* the other group's, passed on */
    assert_int_equal(judge_certificate(0, 1, 4), TC_VIOLATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(groups_decide_different_values),
        cmocka_unit_test(group_without_decisions_leaves_agreement_open),
        cmocka_unit_test(fork_is_weighed_by_its_groups_traitors),
        cmocka_unit_test(certificate_needs_a_quorum_of_one_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
