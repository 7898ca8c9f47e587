/* The strategy stress finds each seeded bug of the rows from 31 on by the oracle that is listed for it, and correct
 * replicas hold in the same run. */
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/session/trial.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define ROW_FIRST 31
#define RUNS_MAX  4000

static struct tc_trial *open_trial(const char *protocol, const char *bug)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    struct tc_trial *trial = NULL;
    char name[TC_NAME_MAX];
    snprintf(name, sizeof name, "hunt-%s", protocol);
    assert_int_equal(tc_scenario_load(TC_SOURCE_LUA_DIR, name, &scenario, &err), 0);
    const struct tc_trial_setup setup = {.scenario = &scenario,
                                         .lua_dir = TC_SOURCE_LUA_DIR,
                                         .strategy = tc_adversary_find("stress"),
                                         .bugs = tc_bug_bit_of(protocol, bug),
                                         .decisions_max = 10};
    assert_int_equal(tc_trial_new(&setup, &trial, &err), 0);
    return trial;
}

static struct tc_trial_result run(struct tc_trial *trial, uint64_t seed)
{
    struct tc_error err = {0};
    struct tc_trial_result result;
    if (tc_trial_run(trial, &(struct tc_trial_request){.seed = seed}, &result, &err) < 0)
        fail_msg("seed %llu: %s", (unsigned long long)seed, err.text);
    return result;
}

static const struct tc_judgement *find_judgement(const struct tc_trial_result *result, const char *oracle)
{
    for (size_t i = 0; i < tc_judge_count(result->judge); i++)
        if (strcmp(tc_judge_get(result->judge, i)->oracle->name, oracle) == 0)
            return tc_judge_get(result->judge, i);
    fail_msg("no oracle %s", oracle);
    return NULL;
}

static void check_bug(const char *protocol, const struct tc_bug_row *bug)
{
    struct tc_trial *trial = open_trial(protocol, bug->name);
    struct tc_trial_result result;
    uint64_t seed = 0;
    do
        result = run(trial, ++seed);
    while (find_judgement(&result, bug->caught_by)->status != TC_VIOLATED && seed < RUNS_MAX);
    if (seed == RUNS_MAX)
        fail_msg("%s, %s: %s does not report it", protocol, bug->name, bug->caught_by);
    print_message("%s, %s, run %llu: %s\n", protocol, bug->name, (unsigned long long)seed,
                  find_judgement(&result, bug->caught_by)->findings[0].text);
    assert_int_equal(run(trial, seed).hash, result.hash);
    tc_trial_free(trial);
    trial = open_trial(protocol, "");
    assert_int_not_equal(run(trial, seed).summary.status, TC_VIOLATED);
    tc_trial_free(trial);
}

static void seeded_bugs_are_found(void **state)
{
    uint32_t count = 0;
    for (size_t p = 0; tc_protocols[p]; p++)
        for (const struct tc_bug_row *bug = tc_registry_at(p)->bugs; bug && bug->name; bug++)
            if (bug->number >= ROW_FIRST && tc_bug_bit_of(tc_protocols[p]->name, bug->name)) {
                check_bug(tc_protocols[p]->name, bug);
                count++;
            }
    assert_true(count >= 12);
}

/* Each of the three oracles has something to judge in some of the runs. */
static void correct_replicas_hold(void **state)
{
    static const char *const protocols[] = {"pbft", "hotstuff", "chained-hotstuff", "tendermint"};
    static const char *const oracles[] = {"memory", "slowdown", "starvation"};
    for (size_t p = 0; p < sizeof protocols / sizeof *protocols; p++) {
        struct tc_trial *trial = open_trial(protocols[p], "");
        uint32_t held = 0;
        for (uint64_t seed = 1; seed <= 60; seed++) {
            const struct tc_trial_result result = run(trial, seed);
            if (result.summary.status == TC_VIOLATED)
                fail_msg("%s, seed %llu: %s", protocols[p], (unsigned long long)seed, result.summary.sentence);
            for (uint32_t i = 0; i < 3; i++)
                held |= (uint32_t)(find_judgement(&result, oracles[i])->status == TC_HOLDS) << i;
        }
        assert_int_equal(held, 7);
        tc_trial_free(trial);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(seeded_bugs_are_found),
        cmocka_unit_test(correct_replicas_hold),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
