/* Every scenario of the library, simulated with several seeds, gives the same verdict as in a live run. Those of
 * models and of reads are in the step families. */
#include "sim_run.h"

#include "../lib/machines.h"
#include "proxy/protocol/registry/registry.h"
#include "reference/replica/bugs.h"

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Sanitizers make the runs ten times slower, so only the first seed of every third scenario runs. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SEEDS 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SEEDS 1
#endif
#endif
#ifdef SEEDS
#define STRIDE 3
#else
#define SEEDS  3
#define STRIDE 1
#endif

/* The verdict that a scenario must have: a violation for a seeded bug, otherwise the one it expects. Breaches that only
 * thresholds detect are not visible without metrics: there the oracles must hold. */
static enum tc_status expected_status(const struct tc_scenario *scenario)
{
    if (scenario->threshold_count > 0 && strcmp(scenario->expect_verdict, "expected") == 0)
        return TC_HOLDS;
    return scenario->cluster.bug[0] ? TC_VIOLATED : sim_run_expected(scenario);
}

/* Any violation is not enough: the oracle that bugs.def names for the bug must be among the
 * violated. */
static bool is_found_by_its_oracle(const struct sim_run *run)
{
    const char *bug = run->scenario.cluster.bug;
    const struct tc_bug_row *row = tc_bug_find(bug);
    if (!bug[0])
        return true;
    for (size_t i = 0; row && i < tc_judge_count(run->judge); i++) {
        const struct tc_judgement *j = tc_judge_get(run->judge, i);
        if (strcmp(j->oracle->name, row->caught_by) == 0)
            return j->status == TC_VIOLATED && j->finding_total > 0;
    }
    return false;
}

/* False: a seeded bug was not found, or not by its oracle. */
static bool check_scenario(const char *name, uint64_t seed)
{
    static struct sim_run run;
    sim_run_load(&run, name, seed);
    sim_run_slow(&run);
    sim_run_go(&run);
    const bool named = is_found_by_its_oracle(&run);
    if (run.status != 0 || run.summary.status != expected_status(&run.scenario) || !named)
        fprintf(stderr, "%s, seed %llu: %s\n", name, (unsigned long long)seed, run.summary.sentence);
    assert_int_equal(run.status, 0);
    const bool found = run.summary.status == expected_status(&run.scenario) && named;
    assert_true(found || run.scenario.cluster.bug[0]);
    assert_int_equal(run.effective > 0, run.scenario.attack[0] != 0);
    assert_true(run.operations > 0 || run.summary.status != TC_HOLDS);
    sim_run_free(&run);
    return found;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void test_all_scenarios(void **state)
{
    static char names[256][TC_NAME_MAX];
    const char *repeats = getenv("TC_REPEATS");
    const uint64_t seeds = repeats ? strtoull(repeats, NULL, 10) : SEEDS;
    size_t count = 0;
    DIR *dir = opendir(TC_SOURCE_LUA_DIR "/scenarios");
    assert_non_null(dir);
    for (const struct dirent *entry; (entry = readdir(dir)) && count < 256;) {
        const char *dot = strrchr(entry->d_name, '.');
        if (dot && strcmp(dot, ".lua") == 0)
            snprintf(names[count++], TC_NAME_MAX, "%.*s", (int)(dot - entry->d_name), entry->d_name);
    }
    closedir(dir);
    assert_true(count >= 20);
    qsort(names, count, sizeof names[0], compare_names);
    for (size_t i = 0; i < count; i += STRIDE) {
        static struct tc_scenario scenario;
        struct tc_error err = {0};
        assert_int_equal(tc_scenario_load(TC_SOURCE_LUA_DIR, names[i], &scenario, &err), 0);
        if (!scenario.cluster.start || scenario.sweep.protocol_count || scenario.sweep.entry_count ||
            !tc_replica_find(scenario.cluster.protocol) || scenario_needs_machines(&scenario) ||
            tc_registry_find(scenario.cluster.protocol)->is_model || scenario.cluster.cluster.reads != TC_READS_ORDERED)
            continue;
        uint64_t missed = 0;
        for (uint64_t seed = 1; seed <= seeds; seed++)
            missed += !check_scenario(names[i], seed);
        assert_true(missed * 8 <= seeds); /* a bug may depend on exact timing, so a few seeds may miss it */
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_all_scenarios)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
