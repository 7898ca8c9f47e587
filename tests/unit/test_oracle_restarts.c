/* With `stores_votes = false`, a restarted replica is one of the f faulty ones until its next sequence number. */
#include "../lib/judge_bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* All have decided sequence number 1. */
static void begin(struct bench *b, bool forgets_votes, const char *oracle)
{
    bench_open(b, 4, 1, oracle);
    b->cluster.forgets_votes = forgets_votes;
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(b, node, 0, 1, 'a');
}

static void restart(struct bench *b, uint16_t node)
{
    bench_down(b, node);
    bench_up(b, node);
    bench_link_up(b, node, 0);
}

static void vote(struct bench *b, uint16_t node, uint64_t sequence, char value)
{
    bench_broadcast(b, (struct toy){.type = TOY_PREPARE, .sequence = sequence, .value = value, .signer = node});
}

static void only_the_height_of_the_restart_is_excused(void **state)
{
    static const struct {
        bool forgets_votes;
        uint16_t restarted;
        uint64_t sequence;
        bool is_violated;
    } rows[] = {{true, 1, 2, false}, {false, 1, 2, true}, {true, 2, 2, true}, {true, 1, 3, true}, {true, 1, 1, false},
                /* it has lost that decision */};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bench b;
        begin(&b, rows[i].forgets_votes, "equivocation");
        vote(&b, 1, 2, 'b');
        restart(&b, rows[i].restarted);
        vote(&b, 1, rows[i].sequence, 'b');
        vote(&b, 1, rows[i].sequence, 'c');
        assert_int_equal(bench_verdict(&b, "equivocation") == TC_VIOLATED, rows[i].is_violated);
    }
}

/* One restart is within f, so it explains no fork. Together with a traitor, it does. */
static void restarts_count_towards_f(void **state)
{
    for (int has_traitor = 0; has_traitor < 2; has_traitor++) {
        for (uint64_t sequence = 2; sequence <= 3; sequence++) {
            struct bench b;
            begin(&b, true, "agreement");
            if (has_traitor)
                bench_traitor(&b, 0);
            restart(&b, 1);
            for (uint16_t node = 1; node < 4 && sequence == 3; node++)
                bench_execute(&b, node, 0, 2, 'b');
            bench_execute(&b, 2, 0, sequence, 'c');
            bench_execute(&b, 3, 0, sequence, 'd');
            assert_int_equal(bench_verdict(&b, "agreement"), has_traitor && sequence == 2 ? TC_EXPECTED : TC_VIOLATED);
        }
    }
}

/* Its view change is a promise like a vote. */
static void a_restarted_replica_may_forget_that_it_left_a_view(void **state)
{
    for (int forgets_votes = 0; forgets_votes < 2; forgets_votes++) {
        struct bench b;
        begin(&b, forgets_votes, "durability");
        bench_broadcast(&b, (struct toy){.type = TOY_VIEW_CHANGE, .view = 1, .signer = 1});
        restart(&b, 1);
        vote(&b, 1, 2, 'b');
        assert_int_equal(bench_verdict(&b, "durability") == TC_VIOLATED, !forgets_votes);
    }
}

static void a_restart_excuses_no_false_certificate(void **state)
{
    const struct toy short_of_votes[] = {{.type = TOY_CERTIFICATE, .sequence = 2, .value = 'b', .signer = 1},
                                         {.type = TOY_COMMIT, .sequence = 2, .value = 'b', .signer = 1}};
    struct bench b;
    begin(&b, true, "certificate-validity");
    restart(&b, 1);
    bench_message(&b, 1, 2, short_of_votes, 2);
    assert_int_equal(bench_verdict(&b, "certificate-validity"), TC_VIOLATED);
}

static void a_restarted_replica_must_decide_as_the_others(void **state)
{
    struct bench b;
    begin(&b, true, "agreement");
    restart(&b, 1);
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(&b, node, 0, 2, node == 1 ? 'c' : 'b');
    assert_int_equal(bench_verdict(&b, "agreement"), TC_VIOLATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_height_of_the_restart_is_excused),
        cmocka_unit_test(restarts_count_towards_f),
        cmocka_unit_test(a_restarted_replica_may_forget_that_it_left_a_view),
        cmocka_unit_test(a_restart_excuses_no_false_certificate),
        cmocka_unit_test(a_restarted_replica_must_decide_as_the_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
