/* Suites and quarantine files: what they mean, the cases that they make, and the errors for mistakes in them. */
#include "script_fixture.h"

#include "lua/host/config/suite.h"

static struct tc_suite suite;
static struct tc_suite_case *cases;
static uint32_t count;

static void forget(void)
{
    free(cases);
    cases = NULL;
    tc_suite_free(&suite);
}

static int load_text(const char *text, struct tc_error *err)
{
    char path[64];
    write_file(path, text);
    int rc = tc_suite_load(TC_SOURCE_LUA_DIR, path, &suite, err);
    if (!rc)
        rc = tc_suite_cases(&suite, TC_SOURCE_LUA_DIR, &cases, &count, err);
    unlink(path);
    return rc;
}

/* Loads a suite without a mistake. */
static void load(const char *text)
{
    struct tc_error err = {0};
    const int rc = load_text(text, &err);
    assert_string_equal(err.text, "");
    assert_int_equal(rc, 0);
}

/* The suite must be rejected with an error at `line` that contains `says`. */
static void refused(int line, const char *text, const char *says)
{
    struct tc_error err = {0};
    char where[16];
    snprintf(where, sizeof where, ":%d: ", line);
    const int rc = load_text(text, &err);
    if (rc >= 0 || !strstr(err.text, says) || !strstr(err.text, where))
        print_error("%s\n→ %d %s\n", text, rc, err.text);
    assert_true(rc == TC_EUSAGE || rc == TC_ENOT_FOUND);
    assert_non_null(strstr(err.text, says));
    assert_non_null(strstr(err.text, where));
    forget();
}

static void a_name_is_enough(void **state)
{
    load("return suite \"small\" { scenarios = { \"correct\", \"cometbft-correct\" } }");
    assert_string_equal(suite.name, "small");
    assert_int_equal(suite.repeats, 2);
    assert_int_equal(suite.budget_ns, 0);
    assert_int_equal(count, 2);
    assert_string_equal(cases[0].name, "correct");
    assert_int_equal(cases[0].entry->seed_count, 1);
    assert_string_equal(cases[0].world->name, "sim");
    assert_string_equal(cases[1].world->name, "live"); /* CometBFT has no simulated replicas */
    forget();
}

static void a_suite_holds_hunts(void **state)
{
    load("return suite \"a\" { budget = 900, protocols = { \"pbft\", \"hotstuff\" }, scenarios = {\n"
         "  { \"hunt\", budget = 30, corpus = \"kept\" }, { \"hunt\", scenario = \"hunt-pbft-mac\", runs = 5, strategy "
         "= \"twins\" },\n"
         "  { \"hunt\", cluster = \"" TC_SOURCE_DIR "/tests/targets/smartbft/cluster.lua\" } } }");
    assert_int_equal(count, 4);
    assert_string_equal(cases[1].name, "hunt hotstuff");
    assert_string_equal(cases[1].scenario, "hunt-hotstuff");
    assert_int_equal(cases[1].entry->hunt.budget.ns, UINT64_C(30000000000));
    assert_non_null(strstr(cases[1].entry->hunt.corpus, "/kept"));
    assert_string_equal(cases[2].name, "hunt pbft-mac strategy=twins");
    assert_string_equal(cases[2].world->name, "sim");
    assert_false(cases[2].entry->hunt.budget.is_given); /* the suite's is that of the whole gate */
    assert_string_equal(cases[3].name, "hunt");
    assert_string_equal(cases[3].world->name, "virtual");
    forget();
    load("return suite \"a\" { scenarios = { \"hunt-pbft\", { \"hunt-hotstuff\", attacks = \"none\" } } }");
    assert_true(count == 2 && cases[0].is_hunt && !cases[1].is_hunt);
    assert_string_equal(cases[0].name, "hunt-pbft");
    forget();
    refused(1, "return suite \"a\" { scenarios = { { \"correct\", runs = 5 } } }", "only for the entry \"hunt\"");
    refused(1, "return suite 'a' { scenarios = { { 'hunt', map = 'm' } } }", "only for the entry \"probe\"");
    refused(1, "return suite 'a' { map = 'm', scenarios = { 'probe' } }", "only in the entry \"probe\"");
    refused(1, "return suite 'a' { scenarios = { { 'probe', map = '' } } }", "map: expected");
    refused(1, "return suite 'a' { scenarios = { { 'probe', map = 'nowhere/m' } } }", "nowhere/: No such");
    refused(1, "return suite 'a' { scenarios = { { 'probe', map = 'm', protocols = { 'pbft', 'hotstuff' } } } }",
            "one protocol");
    refused(1, "return suite \"a\" { runs = 5, scenarios = { \"hunt\" } }", "only in the entry \"hunt\"");
    refused(1, "return suite \"a\" { scenarios = { { \"hunt\", attacks = \"none\" } } }", "no meaning for the entry");
    refused(1, "return suite \"a\" { scenarios = { { \"hunt\", runs = 0 } } }", "runs");
    refused(1, "return suite \"a\" { scenarios = { { \"hunt\", scenario = \"hunt-pbtf\" } } }", "did you mean");
    refused(1, "return suite \"a\" { protocols = \"cometbft\", scenarios = { \"hunt\" } }", "give the hunt a cluster");
}

static void words_of_the_suite_hold_unless_an_entry_has_its_own(void **state)
{
    load("return suite \"two\" {\n"
         "  seeds = 3, budget = 60, repeats = 0, thresholds = { decisions = \"rate>100\" },\n"
         "  scenarios = { \"correct\", { \"slow-leader\", seeds = { 7, 0x10 }, world = \"live\" } },\n}");
    assert_int_equal(suite.budget_ns, UINT64_C(60000000000));
    assert_int_equal(suite.repeats, 0);
    assert_int_equal(cases[0].entry->seed_count, 3);
    assert_false(cases[0].entry->seeds_listed);
    assert_int_equal(cases[1].entry->seed_count, 2);
    assert_int_equal(cases[1].entry->seeds[1], 16);
    assert_string_equal(cases[1].world->name, "live");
    assert_string_equal(cases[1].entry->thresholds[0].metric, "decisions");
    forget();
}

static void protocols_attacks_and_arguments_are_combined(void **state)
{
    load("return suite \"many\" { scenarios = {\n"
         "  { \"equivocate-half\", protocols = { \"pbft\", \"hotstuff\" }, args = { share = { 0.25, 0.5 }, "
         "omit_requests = true } },\n"
         "  { \"correct\", attacks = { \"silent-leader\", \"none\" } } } }");
    assert_int_equal(count, 6);
    assert_string_equal(cases[0].name, "equivocate-half omit_requests=true share=0.25");
    assert_string_equal(cases[1].name, "equivocate-half omit_requests=true share=0.5");
    assert_string_equal(cases[2].name, "hotstuff-equivocate-half omit_requests=true share=0.25");
    assert_string_equal(cases[2].scenario, "hotstuff-equivocate-half");
    assert_string_equal(cases[2].protocol, "hotstuff");
    assert_string_equal(cases[4].name, "correct attack=silent-leader");
    assert_string_equal(cases[5].attack, "none");
    forget();
}

static void mistakes_are_named_with_their_line(void **state)
{
    refused(1, "return suite \"a\" { summary = \"x\" }", "scenarios: expected a list");
    refused(2, "return suite \"a\" {\n  scenaros = { \"correct\" } }", "did you mean 'scenarios'?");
    refused(3, "return suite \"a\" { scenarios = {\n  \"correct\",\n  \"corect\" } }", "did you mean 'correct'?");
    refused(3, "return suite \"a\" { scenarios = {\n  \"correct\",\n  { \"slow-leader\", sedes = 2 } } }", "'seeds'?");
    refused(2, "return suite \"a\" { scenarios = {\n  { \"slow-leader\", args = { begin = 1 } } } }", "no argument");
    refused(2, "return suite \"a\" { scenarios = {\n  { \"correct\", args = { begin = 1 } } } }", "no attack that");
    refused(2, "return suite \"a\" { scenarios = {\n  { \"correct\", attacks = \"slow-leadr\" } } }", "'slow-leader'?");
    refused(2, "return suite \"a\" { scenarios = { \"correct\" },\n  protocols = \"hotstuf\" }", "'hotstuff'?");
    refused(2, "return suite \"a\" { scenarios = {\n  { \"few-votes\", protocols = \"hotstuff\" } } }", "runs on pbft");
    refused(2, "return suite \"a\" { scenarios = { \"correct\" },\n  seeds = 0 }", "from 1 to 1000");
    refused(2, "return suite \"a\" { scenarios = { \"correct\" },\n  seeds = { 1, -1 } }", "whole numbers");
    refused(3, "return suite \"a\" { scenarios = {\n  \"correct\",\n  \"correct\" } }", "two cases with the name");
    refused(2, "return suite \"a\" { scenarios = {\n  \"cost\" } }", "sweep");
    refused(2, "return suite \"a\" { scenarios = { \"correct\" },\n  quarantine = \"none.lua\" }", "No such file");
    refused(1, "return suite \"a\" { scenarios = { \"cometbft-correct\" }, world = \"sim\" }", "use \"live\"");
    refused(1, "return scenario \"a\" { summary = \"x\" }", "'turncoat run' runs one scenario");
}

static void limits_and_names_of_suite_and_entry_add_up(void **state)
{
    load("return suite \"a\" { thresholds = { decisions = \"rate>1\" }, require = { \"agreement\" }, waive = {},\n"
         "  max_wait = 9, phases = { before = 0, during = 2 }, scenarios = { { \"correct\", phases = { during = 3 },\n"
         "  thresholds = { view = \"value<9\" }, require = { \"lock\" }, waive = { \"clients\" } } } }");
    const struct tc_suite_entry *e = cases[0].entry;
    assert_int_equal(e->threshold_count, 2);
    assert_string_equal(e->require, "agreement,lock");
    assert_string_equal(e->waive, "clients");
    assert_int_equal(e->max_wait.ns, UINT64_C(9000000000));
    assert_true(e->phases[TC_RUN_BEFORE].is_given && !e->phases[TC_RUN_AFTER].is_given);
    assert_int_equal(e->phases[TC_RUN_DURING].ns, UINT64_C(3000000000));
    forget();
}

static void nothing_is_dropped_in_silence(void **state)
{
    refused(1, "return suite \"a\" { scenarios = { \"correct\", seeds = 3 } }", "expected a list, found a key");
    refused(1, "return suite \"a\" { scenarios = { \"correct\", nil, \"wan\", nil } }", "nil in place 2");
    refused(1, "return suite \"a\" { scenarios = { { \"correct\", \"wan\" } } }", "expected keys");
    refused(1, "return suite \"a\" { scenarios = { \"correct\" }, attacks = { \"none\", a = 1 } }", "found a key");
    refused(1, "return suite \"a\" { scenarios = { \"correct\" }, seeds = { 1, to = 9 } }", "found a key");
    refused(1, "return suite \"a\" { scenarios = { \"correct\" }, thresholds = { view = {} } }", "an empty list");
    load("return suite \"a\" { protocols = { \"pbft\", \"hotstuff\" }, attacks = \"slow-leader\", args = { start = 0.1 "
         "},"
         "  scenarios = { \"hunt-pbft\", { \"correct\", attacks = \"none\", args = {} } } }");
    assert_int_equal(suite.note_count, 3);
    assert_non_null(strstr(suite.notes[0], "does not run the suite's slow-leader"));
    assert_non_null(strstr(suite.notes[1], "does not get the suite's start=0.1"));
    assert_non_null(strstr(suite.notes[2], "hunt-pbft does not run on hotstuff"));
    forget();
}

static void one_scenario_runs_on_two_clusters_and_in_both_worlds(void **state)
{
    load("return suite \"a\" { scenarios = { \"correct\", { \"correct\", world = \"live\" },\n"
         "  { \"correct\", cluster = \"/dev/null\" }, { \"correct\", cluster = \"/dev/zero\" } } }");
    assert_string_equal(cases[0].name, "correct world=sim");
    assert_string_equal(cases[1].name, "correct world=live");
    assert_string_equal(cases[2].name, "correct cluster=/dev/null");
    assert_string_equal(cases[3].name, "correct cluster=/dev/zero");
    forget();
}

static void a_directory_is_a_suite_of_its_scenarios(void **state)
{
    char dir[] = "/tmp/tc-suite-XXXXXX", path[64];
    struct tc_error err = {0};
    assert_non_null(mkdtemp(dir));
    assert_true(tc_suite_load(TC_SOURCE_LUA_DIR, dir, &suite, &err) < 0);
    assert_non_null(strstr(err.text, "found none"));
    forget();
    snprintf(path, sizeof path, "%s/cluster.lua", dir);
    FILE *cluster = fopen(path, "w");
    assert_true(cluster && fputs("return reference { n = 4 }", cluster) >= 0 && fclose(cluster) == 0);
    snprintf(path, sizeof path, "%s/one.lua", dir);
    FILE *one = fopen(path, "w");
    assert_true(one && fputs("return scenario \"one\" { summary = \"x\", cluster = load \"cluster.lua\" }", one) >= 0 &&
                fclose(one) == 0);
    assert_int_equal(tc_suite_load(TC_SOURCE_LUA_DIR, dir, &suite, &err), 0);
    assert_int_equal(tc_suite_cases(&suite, TC_SOURCE_LUA_DIR, &cases, &count, &err), 0);
    assert_string_equal(suite.name, strrchr(dir, '/') + 1);
    assert_int_equal(count, 1);
    assert_string_equal(cases[0].name, "one");
    assert_string_equal(cases[0].scenario, path);
    forget();
    unlink(path);
    snprintf(path, sizeof path, "%s/cluster.lua", dir);
    unlink(path);
    rmdir(dir);
}

/* ---- quarantine ---- */

static struct tc_quarantine quarantine;

static int load_quarantine(const char *text, struct tc_error *err)
{
    char path[64];
    write_file(path, text);
    const int rc = tc_quarantine_load(TC_SOURCE_LUA_DIR, path, &quarantine, err);
    unlink(path);
    return rc;
}

static void a_quarantine_names_owner_and_date(void **state)
{
    static const struct {
        const char *text, *says;
    } mistakes[] = {
        {"{ case = \"a\", finding = \"lasso\", expires = \"2027-03-01\" }", ":2: an entry of quarantine needs 'owner'"},
        {"{ case = \"a\", finding = \"lasso\", owner = \"b\" }", "needs 'expires'"},
        {"{ case = \"a\", finding = \"lasso\", owner = \"b\", expires = \"2027-3-1\" }", "expected a date like"},
        {"{ case = \"a\", finding = \"lasso\", owner = \"b\", expires = \"2027-13-01\" }", "expected a date like"},
        {"{ case = \"a\", finding = \"lasso\", owner = \"\", expires = \"2027-03-01\" }", "a person or a team"},
        {"{ cas = \"a\", finding = \"lasso\" }", "did you mean 'case'?"},
        {"\"lasso\"", "expected entries like"},
    };
    struct tc_error err = {0};
    char text[256];
    assert_int_equal(
        load_quarantine("return quarantine {\n  { case = \"a\", finding = \"lasso\", owner = \"b\", expires = "
                        "\"2027-03-01\" },\n  { case = \"c\", finding = \"decisions\", owner = \"d\", "
                        "expires = \"2027-12-31\", reason = \"e\" } }",
                        &err),
        0);
    assert_int_equal(quarantine.count, 2);
    assert_string_equal(quarantine.entries[0].expires, "2027-03-01");
    assert_string_equal(quarantine.entries[1].reason, "e");
    assert_int_equal(quarantine.entries[1].line, 3);
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        snprintf(text, sizeof text, "return quarantine {\n  %s }", mistakes[i].text);
        err = (struct tc_error){0};
        assert_int_equal(load_quarantine(text, &err), TC_EUSAGE);
        if (!strstr(err.text, mistakes[i].says))
            fail_msg("%s\n→ %s", text, err.text);
    }
}

static void an_untested_line_must_name_a_case(void **state)
{
    static const struct {
        const char *name;
        int status;
        uint32_t notes;
    } rows[] = {
        {"correct", 0, 0},
        {"correct: ended by crash-full", 0, 0},
        {"finding crash-full", 0, 0},
        {"timings of correct", 0, 0},
        {"correct world=sim", 0, 1},
        {"silent-leader", 0, 1},
        {"probe: map", 0, 1},
        {"corect", TC_EUSAGE, 0},
        {"correct-too: rest", TC_EUSAGE, 0},
        {"", TC_EUSAGE, 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char text[256];
        struct tc_error err = {0};
        snprintf(text, sizeof text, "return suite 's' { untested = { ['%s'] = 'why' }, scenarios = { 'correct' } }",
                 rows[i].name);
        assert_int_equal(load_text(text, &err), rows[i].status);
        assert_int_equal(suite.note_count, rows[i].notes);
        forget();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_is_enough),
        cmocka_unit_test(a_suite_holds_hunts),
        cmocka_unit_test(words_of_the_suite_hold_unless_an_entry_has_its_own),
        cmocka_unit_test(protocols_attacks_and_arguments_are_combined),
        cmocka_unit_test(mistakes_are_named_with_their_line),
        cmocka_unit_test(limits_and_names_of_suite_and_entry_add_up),
        cmocka_unit_test(an_untested_line_must_name_a_case),
        cmocka_unit_test(nothing_is_dropped_in_silence),
        cmocka_unit_test(one_scenario_runs_on_two_clusters_and_in_both_worlds),
        cmocka_unit_test(a_directory_is_a_suite_of_its_scenarios),
        cmocka_unit_test(a_quarantine_names_owner_and_date),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
