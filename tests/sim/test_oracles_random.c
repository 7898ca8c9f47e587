/* All oracles over whole PBFT clusters in the lab. With correct replicas under random faults and up to f traitors, no
 * oracle may report a violation. With seeded bugs under the same faults, the judge must report one.
 *
 *   TC_RUNS=<n>  seeds for the correct cluster (default 30);  TC_FIRST=<n> the first of them
 *   TC_SEED=<n>  runs one seed and prints its verdict in detail */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/wording.h"
#include "oracle_lab.h"
#include "reference/pbft/replica.h"

/* Sums over all runs: without certificates, executions and traitors, the test would prove nothing. */
struct coverage {
    uint64_t runs, caught, certificates, executions, justified, decisions;
};

static const struct tc_judgement *find_judgement(const struct run *r, const char *name)
{
    for (size_t i = 0; i < tc_judge_count(r->judge); i++)
        if (strcmp(tc_judge_get(r->judge, i)->oracle->name, name) == 0)
            return tc_judge_get(r->judge, i);
    return NULL;
}

static void judge_correct(uint64_t seed, struct coverage *all)
{
    static struct run r;
    struct tc_verdict_summary s;
    run_open(&r, seed, 0);
    run_all(&r);
    tc_judge_summary(r.judge, 0, &s);
    if (getenv("TC_SEED") || tc_judge_violations(r.judge) > 0 || s.status == TC_EXPECTED)
        print_verdict(&r, &s);
    assert_int_equal(tc_judge_violations(r.judge), 0);
    assert_int_not_equal(s.status, TC_EXPECTED);
    all->runs++;
    all->caught += find_judgement(&r, "equivocation")->status == TC_CAUGHT;
    all->certificates += find_judgement(&r, "certificate-validity")->result.compared;
    all->executions += find_judgement(&r, "agreement")->result.compared;
    all->justified += find_judgement(&r, "justification")->result.compared;
    all->decisions += find_judgement(&r, "bounded-recovery")->result.compared;
    run_close(&r);
}

static void correct_replicas_are_never_reported(void **state)
{
    struct coverage all = {0};
    if (getenv("TC_SEED")) {
        judge_correct(read_setting("TC_SEED", 1), &all);
        return;
    }
    uint64_t first = read_setting("TC_FIRST", 1);
    uint64_t runs = read_setting("TC_RUNS", 30);
    for (uint64_t seed = first; seed < first + runs; seed++)
        judge_correct(seed, &all);
    fprintf(stderr,
            "%llu runs: %llu with a traitor caught, %llu certificates, %llu sequence numbers, %llu decisions, %llu "
            "statements justified\n",
            (unsigned long long)all.runs, (unsigned long long)all.caught, (unsigned long long)all.certificates,
            (unsigned long long)all.executions, (unsigned long long)all.decisions, (unsigned long long)all.justified);
    assert_true(all.caught * 4 > all.runs);
    assert_true(all.certificates > all.runs);
    assert_true(all.executions > 20 * all.runs);
}

/* Runs seeds with the bug until the judge reports a violation. Returns the seed, or 0. */
static uint64_t hunt_bug(int bug, uint64_t runs, char first[static 512])
{
    static struct run r;
    for (uint64_t seed = 1; seed <= runs; seed++) {
        struct tc_verdict_summary s;
        run_open(&r, seed, TC_BUG_BIT(bug));
        run_all(&r);
        tc_judge_summary(r.judge, 0, &s);
        if (read_setting("TC_SEED", 0) == seed)
            print_verdict(&r, &s);
        snprintf(first, 512, "%s", s.sentence);
        bool found = s.status == TC_VIOLATED;
        run_close(&r);
        if (found)
            return seed;
    }
    return 0;
}

static void seeded_bugs_are_found(void **state)
{
    static const int bugs[] = {
        TC_BUG_COMMIT_QUORUM,    TC_BUG_PREPARE_QUORUM,     TC_BUG_VIEW_CHANGE_QUORUM,
        TC_BUG_PREPARED_DROPPED, TC_BUG_NEW_VIEW_UNCHECKED, TC_BUG_PREPARE_DIGEST_IGNORED,
    };
    uint64_t runs = read_setting("TC_RUNS", 30);
    unsigned missed = 0;
    for (size_t i = 0; i < sizeof bugs / sizeof bugs[0]; i++) {
        const int bug = bugs[i];
        char first[512] = "";
        uint64_t seed = hunt_bug(bug, runs, first);
        fprintf(stderr, "%-24s %s %llu: %s\n", tc_pbft_bugs[bug].name, seed ? "found by seed" : "MISSED, seeds tried",
                (unsigned long long)(seed ? seed : runs), seed ? first : "");
        missed += seed == 0;
    }
    assert_int_equal(missed, 0);
}

/* When two replicas fork, the agreement oracle reports it, names the cause, and lists valid messages as evidence. */
static void a_fork_is_explained(void **state)
{
    static struct run r;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        run_open(&r, seed, TC_BUG_BIT(TC_BUG_PREPARE_DIGEST_IGNORED));
        run_all(&r);
        const struct tc_judgement *j = find_judgement(&r, "agreement");
        if (j->status != TC_VIOLATED) {
            run_close(&r);
            continue;
        }
        const struct tc_finding *f = &j->findings[0];
        assert_wording(f->because);
        assert_true(f->evidence_count > 4);
        for (uint32_t i = 2; i < f->evidence_count; i++)
            assert_true(f->evidence[i].signature_valid && f->evidence[i].frame.len > 0);
        assert_true(find_judgement(&r, "justification")->findings[0].time_ns < f->time_ns);
        run_close(&r);
        return;
    }
    fail_msg("no fork in 20 seeds");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(correct_replicas_are_never_reported),
        cmocka_unit_test(seeded_bugs_are_found),
        cmocka_unit_test(a_fork_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
