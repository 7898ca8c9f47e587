/* How many trials a gate makes for a finding, and what it concludes; and the words and paths of a finding's file. */
#include "lua/host/config/finding_file.h"
#include "proxy/runner/triage/rates.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct tc_finding_rates rates;

static void track(bool is_committed, uint32_t shown, uint32_t runs)
{
    rates = (struct tc_finding_rates){.is_committed = is_committed, .is_seen = !is_committed, .stated = {shown, runs}};
}

/* x shown, . passed, m masked, ? no verdict. */
static void count_trial(enum tc_build build, char result)
{
    const char *id = result == 'x' ? "progress/own" : "crashes/other";
    json_t *findings = strchr("xm", result) ? json_pack("[{ss ss}]", "id", id, "state", "new") : json_array();
    json_auto_t *outcomes =
        json_pack("[{ss so}]", "status", result == '?' ? "inconclusive" : "passed", "findings", findings);
    tc_rates_count_trial(&rates, build, outcomes, "progress/own", 0);
    rates.is_seen |= result == 'x' && build == TC_BUILD_OWN;
}

/* Makes trials until no more are needed. A build's results repeat. */
static void try_builds(const char *own, const char *base)
{
    rates.has_base = base != NULL;
    for (bool is_needed = true; is_needed;) {
        is_needed = false;
        for (enum tc_build build = TC_BUILD_OWN; build < TC_BUILDS; build++) {
            const char *results = build == TC_BUILD_OWN ? own : base;
            if (!results || !tc_rates_needs_trial(&rates, build))
                continue;
            count_trial(build, results[rates.counts[build].runs % strlen(results)]);
            assert_in_range(rates.counts[build].runs, 1, 200);
            is_needed = true;
        }
    }
}

static void trials_side_by_side_are_all_needed_if_they_pass(void **state)
{
    static const uint32_t expected[] = {1, 4, 4, 1, 0};
    track(true, 5, 5);
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        assert_int_equal(tc_rates_count_next(&rates, TC_BUILD_OWN), expected[i]);
        for (uint32_t k = 0; k < expected[i]; k++)
            count_trial(TC_BUILD_OWN, '.');
    }
    assert_true(tc_rates_is_absent(&rates));
}

static void a_trial_that_was_not_made_does_not_count(void **state)
{
    json_auto_t *outcomes = json_pack("[{ss} {ss}]", "status", "passed", "status", "not run");
    track(true, 5, 5);
    tc_rates_count_trial(&rates, TC_BUILD_OWN, outcomes, "progress/own", 0);
    tc_rates_count_trial(&rates, TC_BUILD_OWN, NULL, "progress/own", 0);
    assert_int_equal(rates.counts[TC_BUILD_OWN].runs, 0);
}

/* The numbers of 'turncoat help known'. */
static void a_rarer_finding_needs_more_passes(void **state)
{
    static const uint32_t to_fix[] = {0, 50, 18, 10, 10, 10}, to_guard[] = {10, 10, 9, 5, 3, 2};
    for (uint32_t shown = 0; shown <= 5; shown++) {
        track(true, shown, 5);
        assert_int_equal(tc_rates_count_needed(&rates), to_fix[shown]);
        rates.is_fixed = true;
        assert_int_equal(tc_rates_count_needed(&rates), to_guard[shown]);
    }
}

static void only_passes_make_a_finding_fixed(void **state)
{
    static const struct {
        uint32_t shown, measured;
        const char *results;
        uint32_t runs;
        bool is_fixed;
    } rows[] = {{5, 5, "x", 1, false}, {5, 5, ".", 10, true}, {5, 5, ".........x", 10, false}, {5, 5, "?.", 20, true},
                {5, 5, "?", 3, false}, {5, 5, "m", 3, false}, {0, 5, ".", 1, false},           {0, 0, ".", 1, false}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        track(true, rows[i].shown, rows[i].measured);
        try_builds(rows[i].results, NULL);
        assert_int_equal(rates.counts[TC_BUILD_OWN].runs, rows[i].runs);
        assert_int_equal(tc_rates_is_absent(&rates), rows[i].is_fixed);
    }
}

static void a_rare_finding_is_not_blamed_on_the_commit(void **state)
{
    static const struct {
        const char *own, *base;
        enum tc_age age;
        uint32_t base_runs;
    } rows[] = {{"x", ".", TC_AGE_INTRODUCED, 10},
                {"x", "x", TC_AGE_OLDER, 5},
                {"x.............", ".", TC_AGE_UNDECIDED, 40},
                {"x.............", ".............x", TC_AGE_OLDER, 14},
                {"x", "?", TC_AGE_UNDECIDED, 3},
                {"x", "m", TC_AGE_UNDECIDED, 3}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        track(false, 0, 0);
        try_builds(rows[i].own, rows[i].base);
        assert_int_equal(tc_rates_get_age(&rates), rows[i].age);
        assert_int_equal(rates.counts[TC_BUILD_BASE].runs, rows[i].base_runs);
    }
}

static void a_quoted_line_gives_its_words_back(void **state)
{
    static const char *const texts[] = {"run", "", "a b", "it's", "\\'\"$x\n", "'", ""};
    char line[TC_SHELL_LINE_MAX] = "";
    struct tc_shell_words words;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        tc_shell_add(line, sizeof line, texts[i]);
    assert_true(tc_shell_split(line, &words));
    assert_int_equal(words.count, sizeof texts / sizeof *texts);
    for (size_t i = 0; i < words.count; i++)
        assert_string_equal(tc_shell_word(&words, i), texts[i]);
    assert_false(tc_shell_split("run 'a", &words));
    assert_false(tc_shell_split("run a …", &words));
}

static void paths_begin_at_the_directory_of_findings(void **state)
{
    static const char *const rows[][3] = {{"/dev/missing", "/dev/cluster.lua", "../cluster.lua"},
                                          {"/dev", "/dev/./a.lua", "./a.lua"},
                                          {"/dev", "/devices", "../devices"},
                                          {"/dev", "/dev", "../dev"}};
    char path[TC_PATH_MAX];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_true(tc_finding_relate(rows[i][0], rows[i][1], path));
        assert_string_equal(path, rows[i][2]);
    }
    assert_false(tc_finding_relate("/dev/missing/too", "/dev", path));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rarer_finding_needs_more_passes),
        cmocka_unit_test(trials_side_by_side_are_all_needed_if_they_pass),
        cmocka_unit_test(a_trial_that_was_not_made_does_not_count),
        cmocka_unit_test(only_passes_make_a_finding_fixed),
        cmocka_unit_test(a_rare_finding_is_not_blamed_on_the_commit),
        cmocka_unit_test(a_quoted_line_gives_its_words_back),
        cmocka_unit_test(paths_begin_at_the_directory_of_findings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
