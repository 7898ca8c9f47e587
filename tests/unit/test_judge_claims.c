/* The claims of a run: which it makes, checks, waivers, and when it needs more time. */
#include "../lib/wording.h"
#include "claims_bench.h"

static void report_check(struct chain *c, const char *name, enum tc_outcome outcome, const char *why)
{
    bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_CHECK, .text = why, .check = {name, outcome}});
}

static void run_attack(struct chain *c)
{
    c->b.config.had_attack = true;
    chain_begin(c);
    chain_attack(c, true);
    chain_steps(c, 10, ALL, ALL);
}

static void end_attack(struct chain *c)
{
    chain_attack(c, false);
    chain_steps(c, 5, ALL, ALL);
}

static void a_sound_run_shows_each_claim_and_needs_no_more_time(void **state)
{
    struct chain c;
    chain_init(&c);
    run_attack(&c);
    assert_false(chain_needs_time(&c, TC_RUN_DURING, 0));
    end_attack(&c);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
    assert_int_equal(chain_finish(&c), 0);
    const char *const names[] = {"premise", "safety", "progress", "replicas"};
    assert_int_equal(c.summary.claim_count, 4);
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(c.summary.claims[i].name, names[i]);
        assert_int_equal(c.summary.claims[i].outcome, TC_SHOWN);
    }
    bench_close(&c.b);
}

static void an_open_premise_lengthens_the_attack_by_one_bound_and_is_no_pass(void **state)
{
    struct chain c;
    chain_init(&c);
    run_attack(&c);
    report_check(&c, "premise", TC_OPEN, "it never led");
    assert_true(chain_needs_time(&c, TC_RUN_DURING, 0));
    assert_false(chain_needs_time(&c, TC_RUN_DURING, LONG_STEPS * STEP));
    end_attack(&c);
    chain_expect(&c, 3, "premise", TC_OPEN);
}

static void the_last_report_of_a_check_counts_but_broken_stays(void **state)
{
    for (int is_broken = 0; is_broken < 2; is_broken++) {
        struct chain c;
        chain_init(&c);
        run_attack(&c);
        report_check(&c, "refused", is_broken ? TC_BROKEN : TC_OPEN, "first");
        report_check(&c, "refused", TC_SHOWN, "second");
        end_attack(&c);
        chain_expect(&c, is_broken, "refused", is_broken ? TC_BROKEN : TC_SHOWN);
    }
}

static void a_check_cannot_show_a_claim_that_the_oracles_leave_open(void **state)
{
    struct chain c;
    chain_init(&c);
    run_attack(&c);
    report_check(&c, "safety", TC_SHOWN, "trust me");
    tc_judge_unread(c.b.judge, "replica 3 prints nothing");
    end_attack(&c);
    chain_expect(&c, 3, "safety", TC_OPEN);
}

static void a_waiver_excuses_an_open_claim_but_not_its_violation(void **state)
{
    for (int forks = 0; forks < 2; forks++) {
        struct chain c;
        chain_init(&c);
        c.b.config.waive = "clients,safety";
        run_attack(&c);
        tc_judge_unread(c.b.judge, "votes are compressed");
        bench_execute(&c.b, 0, 0, c.height + 1, 'a');
        bench_execute(&c.b, 1, 0, ++c.height, forks ? 'b' : 'a');
        end_attack(&c);
        assert_int_equal(chain_finish(&c), forks);
        assert_int_equal(chain_claim(&c, "safety")->is_waived, !forks);
        if (!forks)
            assert_wording(c.summary.sentence);
        bench_close(&c.b);
    }
}

static void a_finding_that_is_set_aside_hides_no_other(void **state)
{
    for (int halts = 0; halts < 2; halts++) {
        struct chain c;
        chain_init(&c);
        c.b.config.waive = "agreement,known";
        run_attack(&c);
        report_check(&c, "known", TC_BROKEN, "as ever");
        bench_execute(&c.b, 0, 0, c.height + 1, 'a');
        bench_execute(&c.b, 1, 0, ++c.height, 'b');
        assert_int_equal(tc_judge_violations(c.b.judge), 0);
        end_attack(&c);
        bench_wait(&c.b, halts ? LONG_STEPS * STEP : 0);
        assert_int_equal(chain_finish(&c), halts);
        assert_true(chain_claim(&c, "agreement")->is_waived && chain_claim(&c, "known")->is_waived);
        assert_int_equal(chain_claim(&c, "agreement")->outcome, TC_BROKEN);
        assert_string_equal(c.summary.claims[0].name, halts ? "progress" : "known");
        bench_close(&c.b);
    }
}

static void a_required_name_must_be_shown(void **state)
{
    static const struct {
        const char *name;
        enum tc_outcome outcome;
    } rows[] = {{"agreement", TC_SHOWN},
                {"justification", TC_OPEN},
                {"clients", TC_OPEN},
                {"evidence", TC_OPEN},
                {"agrement", TC_OPEN}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        chain_init(&c);
        c.b.config.require = rows[i].name;
        run_attack(&c);
        end_attack(&c);
        chain_expect(&c, rows[i].outcome == TC_OPEN ? 3 : 0, rows[i].name, rows[i].outcome);
    }
}

static void what_was_not_checked_is_no_pass_unless_it_is_waived(void **state)
{
    for (int is_waived = 0; is_waived < 2; is_waived++) {
        struct chain c;
        chain_init(&c);
        c.b.config.waive = is_waived ? "traffic" : "safety";
        run_attack(&c);
        end_attack(&c);
        tc_judge_leave_open(c.b.judge, "description", "");
        tc_judge_leave_open(c.b.judge, "traffic", "packets are missing");
        assert_int_equal(chain_finish(&c), is_waived ? 0 : 3);
        bench_close(&c.b);
    }
}

static void no_waiver_excuses_a_finding_under_an_unconfirmed_role(void **state)
{
    struct chain c;
    chain_init(&c);
    c.b.config.waive = "roles";
    run_attack(&c);
    report_check(&c, "roles", TC_OPEN, "it may be no bug");
    end_attack(&c);
    assert_int_equal(chain_finish(&c), 3);
    bench_close(&c.b);
}

static void progress_that_is_not_claimed_is_listed_only_if_it_is_in_doubt(void **state)
{
    for (int pauses = 0; pauses < 2; pauses++) {
        struct chain c;
        chain_init(&c);
        c.b.config.claims_liveness = false;
        run_attack(&c);
        end_attack(&c);
        bench_wait(&c.b, pauses ? 14 * STEP : 0);
        assert_int_equal(chain_finish(&c), pauses ? 3 : 0);
        assert_int_equal(chain_claim(&c, "progress") != NULL, pauses);
        assert_null(chain_claim(&c, "replicas"));
        bench_close(&c.b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sound_run_shows_each_claim_and_needs_no_more_time),
        cmocka_unit_test(an_open_premise_lengthens_the_attack_by_one_bound_and_is_no_pass),
        cmocka_unit_test(the_last_report_of_a_check_counts_but_broken_stays),
        cmocka_unit_test(a_check_cannot_show_a_claim_that_the_oracles_leave_open),
        cmocka_unit_test(a_waiver_excuses_an_open_claim_but_not_its_violation),
        cmocka_unit_test(a_finding_that_is_set_aside_hides_no_other),
        cmocka_unit_test(a_required_name_must_be_shown),
        cmocka_unit_test(what_was_not_checked_is_no_pass_unless_it_is_waived),
        cmocka_unit_test(no_waiver_excuses_a_finding_under_an_unconfirmed_role),
        cmocka_unit_test(progress_that_is_not_claimed_is_listed_only_if_it_is_in_doubt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
