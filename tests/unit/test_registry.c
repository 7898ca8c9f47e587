/* The registry of protocols: built-in rows, rows that are added at run time, and its limits. Rows cannot be removed, so
 * the test that fills the registry does it in a child process. */
#include "proxy/nodes/start/driver.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/session/trial.h"
#include "reference/pbft/protocol.h"
#include "reference/pbft/replica.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static const struct tc_driver driver = {.prints_complaints = true};
static uint64_t created_with; /* the bugs of the latest replica */

static struct tc_replica *create_replica(const struct tc_replica_config *config, struct tc_error *err)
{
    struct tc_replica_config correct = *config;
    created_with = config->bugs;
    correct.bugs = 0;
    return tc_pbft_replica.create(&correct, err);
}

/* PBFT under another name, with `bug_count` bugs of its own: model-0, model-1, … All such rows share their parts. */
static struct tc_registry_row make_row(struct tc_protocol *protocol, const char *name, struct tc_bug_row *bugs,
                                       int bug_count)
{
    static char names[TC_PROTOCOL_BUGS_MAX + 1][24];
    static struct tc_replica_class replica;
    *protocol = tc_pbft;
    protocol->name = name;
    replica = tc_pbft_replica;
    replica.create = create_replica;
    for (int i = 0; i < bug_count; i++) {
        snprintf(names[i], sizeof names[i], "model-%d", i);
        bugs[i] = (struct tc_bug_row){names[i], 100, NULL, "agreement", "justification", "a test", "has no effect"};
    }
    return (struct tc_registry_row){protocol, &replica, &tc_reference_client, bugs, &driver, NULL, false, false};
}

static void test_bugs_of_one_name_agree(void **state)
{
    for (size_t i = 0; tc_protocols[i]; i++) {
        const struct tc_registry_row *row = tc_registry_at(i);
        assert_ptr_equal(row->protocol, tc_protocols[i]);
        for (const struct tc_bug_row *bug = row->bugs; bug && bug->name; bug++) {
            const struct tc_bug_row *listed = tc_bug_find(bug->name);
            assert_true(bug - row->bugs < TC_PROTOCOL_BUGS_MAX);
            assert_non_null(listed);
            assert_int_equal(bug->number, listed->number);
            assert_string_equal(bug->breaks, listed->breaks);
            assert_string_equal(bug->caught_by, listed->caught_by);
            assert_string_equal(bug->source, listed->source);
            assert_string_equal(bug->summary, listed->summary);
        }
    }
}

static void test_a_bug_belongs_to_its_protocols(void **state)
{
    char text[TC_BUG_PROTOCOLS_SIZE];
    assert_string_equal(tc_bug_protocols("commit-quorum-2f", text), "pbft tendermint");
    assert_string_equal(tc_bug_protocols("gap-chain-commits", text), "chained-hotstuff");
    assert_int_equal(tc_bug_bit_of("hotstuff", "gap-chain-commits"), 0);
    assert_int_equal(tc_bug_bit_of("raft", "commit-quorum-2f"), 0);
    assert_int_equal(tc_bug_bit_of("pbft", ""), 0);
    for (size_t i = 0; tc_protocols[i]; i++)
        assert_int_equal(tc_bug_bit_of(tc_protocols[i]->name, "quorum-2f-plus-1"),
                         tc_registry_at(i)->replica ? TC_BUG_BIT(TC_BUG_QUORUM_RULE) : 0);
}

static void simulate(const char *protocol, const char *bug)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    struct tc_trial *trial = NULL;
    struct tc_trial_result result;
    assert_int_equal(tc_scenario_load(TC_SOURCE_LUA_DIR, "hunt-pbft", &scenario, &err), 0);
    snprintf(scenario.cluster.protocol, sizeof scenario.cluster.protocol, "%s", protocol);
    snprintf(scenario.cluster.bug, sizeof scenario.cluster.bug, "%s", bug);
    const struct tc_trial_setup setup = {.scenario = &scenario, .lua_dir = TC_SOURCE_LUA_DIR, .decisions_max = 5};
    assert_int_equal(tc_trial_new(&setup, &trial, &err), 0);
    assert_int_equal(tc_trial_run(trial, &(struct tc_trial_request){.seed = 1}, &result, &err), 0);
    assert_true(result.decided >= 5);
    tc_trial_free(trial);
}

static void test_an_added_row_is_found_and_runs(void **state)
{
    static struct tc_protocol protocol;
    static struct tc_bug_row bugs[TC_PROTOCOL_BUGS_MAX + 1];
    static const struct tc_bug_row *list[TC_BUGS_MAX];
    char text[TC_BUG_PROTOCOLS_SIZE];
    struct tc_error err = {0};
    const size_t before = tc_bug_list(list);
    const struct tc_registry_row row = make_row(&protocol, "model", bugs, TC_PROTOCOL_BUGS_MAX);
    assert_null(tc_registry_find("model"));
    assert_int_equal(tc_registry_add(&row, &err), 0);
    assert_ptr_equal(tc_protocol_find("model"), &protocol);
    assert_ptr_equal(tc_replica_find("model"), row.replica);
    assert_ptr_equal(tc_driver_of(&protocol), &driver);
    assert_ptr_equal(tc_bug_find("model-63"), &bugs[63]);
    assert_string_equal(tc_bug_protocols("model-63", text), "model");
    assert_int_equal(tc_bug_bit_of("pbft", "model-63"), 0);
    assert_int_equal(tc_bug_list(list), before + TC_PROTOCOL_BUGS_MAX);
    assert_ptr_equal(list[before], &bugs[0]);
    simulate("model", "model-63");
    assert_int_equal(created_with, TC_BUG_BIT(63));
}

static void test_wrong_rows_are_refused(void **state)
{
    static struct tc_protocol protocol;
    static struct tc_bug_row bugs[TC_PROTOCOL_BUGS_MAX + 2];
    struct tc_error err = {0};
    const struct tc_registry_row row = make_row(&protocol, "wrong", bugs, TC_PROTOCOL_BUGS_MAX + 1);
    assert_int_equal(tc_registry_add(&row, &err), TC_ELIMIT);
    assert_string_equal(err.text, "protocol 'wrong': expected at most 64 seeded bugs, found more");
    bugs[1] = bugs[0];
    assert_int_equal(tc_registry_add(&row, &err), TC_EUSAGE);
    assert_null(tc_registry_find("wrong"));
    bugs[0].name = NULL;
    protocol.name = "pbft";
    assert_int_equal(tc_registry_add(&row, &err), TC_EUSAGE);
    assert_ptr_equal(tc_protocol_find("pbft"), &tc_pbft);
}

/* Adds rows until one is refused. Returns 0, or the number of the check that failed. */
static int fill_registry(void)
{
    static struct tc_protocol protocols[TC_PROTOCOLS_MAX];
    static char names[TC_PROTOCOLS_MAX][24];
    struct tc_error err = {0};
    size_t built_in = 0, count = 0;
    int status = 0;
    while (tc_protocols[built_in])
        built_in++;
    for (; status == 0 && count < TC_PROTOCOLS_MAX; count++) {
        snprintf(names[count], sizeof names[count], "added-%zu", count);
        protocols[count].name = names[count];
        status = tc_registry_add(&(struct tc_registry_row){.protocol = &protocols[count], .driver = &driver}, &err);
    }
    if (status != TC_ELIMIT || !strstr(err.text, "at most 64 protocols"))
        return 1;
    if (!tc_registry_at(built_in + TC_PROTOCOLS_ADDED_MAX - 1) || tc_registry_at(built_in + TC_PROTOCOLS_ADDED_MAX))
        return 2;
    struct tc_protocol *replacement = &protocols[count - 1];
    replacement->name = names[0];
    status = tc_registry_add(&(struct tc_registry_row){.protocol = replacement, .driver = &driver}, &err);
    return status == 0 && tc_protocol_find(names[0]) == replacement ? 0 : 3;
}

static void test_a_full_registry_only_replaces(void **state)
{
    int status = -1;
    const pid_t child = fork();
    if (child == 0)
        _exit(fill_registry());
    assert_true(child > 0);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bugs_of_one_name_agree),         cmocka_unit_test(test_a_bug_belongs_to_its_protocols),
        cmocka_unit_test(test_an_added_row_is_found_and_runs), cmocka_unit_test(test_wrong_rows_are_refused),
        cmocka_unit_test(test_a_full_registry_only_replaces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
