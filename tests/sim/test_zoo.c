/* The bug zoo: each seeded bug under the smallest schedule or attack that reveals it. The oracle that is listed for the
 * bug reports a violation, and no oracle does when correct code runs under the same schedule. */
#include "reference/replica/bugs.h"
#include "sim_run.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Sanitizers make the runs ten times slower, so only every sixth row runs. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define STRIDE 6
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define STRIDE 6
#endif
#endif
#ifndef STRIDE
#define STRIDE 1
#endif

struct row {
    const char *bug, *protocol, *scenario;
    const char *others; /* further oracles that must report a violation, separated by spaces */
};

static const struct row rows[] = {
#define ROW(bug, protocol, scenario, others) {bug, protocol, scenario, others},
#include "zoo.def"
#undef ROW
};

static const struct tc_judgement *find_judgement(const struct sim_run *run, const char *oracle, size_t len)
{
    for (size_t i = 0; i < tc_judge_count(run->judge); i++) {
        const struct tc_judgement *judgement = tc_judge_get(run->judge, i);
        if (strlen(judgement->oracle->name) == len && memcmp(judgement->oracle->name, oracle, len) == 0)
            return judgement;
    }
    fprintf(stderr, "no oracle %.*s\n", (int)len, oracle);
    return NULL;
}

static void run_row(struct sim_run *run, const struct row *row, bool with)
{
    sim_run_load(run, row->scenario, 1);
    assert_true(strlen(row->protocol) < sizeof run->scenario.cluster.protocol);
    snprintf(run->scenario.cluster.protocol, sizeof run->scenario.cluster.protocol, "%s", row->protocol);
    snprintf(run->scenario.cluster.bug, sizeof run->scenario.cluster.bug, "%s", with ? row->bug : "");
    sim_run_slow(run);
    sim_run_go(run);
    assert_int_equal(run->status, 0);
}

static bool is_reported(const struct sim_run *run, const struct row *row, const char *oracle, size_t len)
{
    const struct tc_judgement *judgement = find_judgement(run, oracle, len);
    if (judgement && judgement->status == TC_VIOLATED) {
        print_message("%s, %s: %.*s: %s\n", row->bug, row->protocol, (int)len, oracle, judgement->findings[0].text);
        return true;
    }
    fprintf(stderr, "%s, %s, %s: %.*s does not fire: %s\n", row->bug, row->protocol, row->scenario, (int)len, oracle,
            run->summary.sentence);
    return false;
}

static void test_bugs_are_found_by_their_oracles(void **state)
{
    static struct sim_run run;
    uint32_t missed = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i += STRIDE) {
        const struct tc_bug_row *bug = tc_bug_find(rows[i].bug);
        assert_true(bug && tc_bug_bit_of(rows[i].protocol, bug->name));
        run_row(&run, &rows[i], true);
        missed += !is_reported(&run, &rows[i], bug->caught_by, strlen(bug->caught_by));
        for (const char *at = rows[i].others; *at; at += strspn(at, " ")) {
            const size_t len = strcspn(at, " ");
            missed += !is_reported(&run, &rows[i], at, len);
            at += len;
        }
        sim_run_free(&run);
    }
    assert_int_equal(missed, 0);
}

/* The same schedules and attacks, which must take effect, on correct code. */
static void test_correct_replicas_are_not_reported(void **state)
{
    static struct sim_run run;
    uint32_t blamed = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i += STRIDE) {
        run_row(&run, &rows[i], false);
        if (run.summary.status != TC_HOLDS || (run.scenario.attack[0] && run.effective == 0)) {
            fprintf(stderr, "correct %s, %s: %llu bitten: %s\n", rows[i].protocol, rows[i].scenario,
                    (unsigned long long)run.effective, run.summary.sentence);
            blamed++;
        }
        sim_run_free(&run);
    }
    assert_int_equal(blamed, 0);
}

/* Every bug has a row for each protocol that it applies to; test_stress.c has those from row 31 on. */
static void test_every_bug_has_a_row(void **state)
{
    static const char *const protocols[] = {"pbft", "hotstuff", "chained-hotstuff"};
    const struct tc_bug_row *bugs[TC_BUGS_MAX];
    const size_t count = tc_bug_list(bugs);
    for (size_t bug = 0; bug < count; bug++)
        for (size_t p = 0; p < sizeof protocols / sizeof protocols[0]; p++) {
            bool found = bugs[bug]->number >= 31 || !tc_bug_bit_of(protocols[p], bugs[bug]->name);
            for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
                found |= strcmp(rows[i].bug, bugs[bug]->name) == 0 && strcmp(rows[i].protocol, protocols[p]) == 0;
            if (!found)
                fail_msg("no schedule for %s on %s", bugs[bug]->name, protocols[p]);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_bug_has_a_row),
        cmocka_unit_test(test_bugs_are_found_by_their_oracles),
        cmocka_unit_test(test_correct_replicas_are_not_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
