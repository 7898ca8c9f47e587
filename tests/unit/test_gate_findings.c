/* How many trials a gate makes for a finding, and what it concludes; and the words and paths of a finding's file. */
#include "proxy/commands/gate/findings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct tc_gate_findings findings;
static struct tc_tracked tracked;

static void track(bool is_committed, uint32_t shown, uint32_t runs)
{
    tracked = (struct tc_tracked){.is_committed = is_committed, .is_seen = !is_committed, .can_try = true};
    tracked.file.world = TC_WORLD(virtual);
    tracked.file.shown = shown;
    tracked.file.runs = runs;
}

/* Makes trials until no more are needed. A build's results repeat: x shown, . passed, m masked, ? no verdict. */
static void try_builds(const char *own, const char *base)
{
    const struct tc_gate_request request = {.findings = &findings, .against = base};
    for (bool is_needed = true; is_needed;) {
        is_needed = false;
        for (enum tc_build build = TC_BUILD_OWN; build < TC_BUILDS; build++) {
            const char *results = build == TC_BUILD_OWN ? own : base;
            struct tc_tally *tally = &tracked.tallies[build];
            if (!results || !tc_tracked_needs_trial(&request, &tracked, build))
                continue;
            const char result = results[tally->runs++ % strlen(results)];
            assert_in_range(tally->runs, 1, 200);
            tally->shown += result == 'x';
            tally->passed += result == '.';
            tally->masked += result == 'm';
            tracked.is_seen |= result == 'x' && build == TC_BUILD_OWN;
            is_needed = true;
        }
    }
}

/* The table of reference/manual/findings.md. */
static void a_rarer_finding_needs_more_passes(void **state)
{
    static const uint32_t to_fix[] = {0, 50, 18, 10, 10, 10}, to_guard[] = {10, 10, 9, 5, 3, 2};
    for (uint32_t shown = 0; shown <= 5; shown++) {
        track(true, shown, 5);
        assert_int_equal(tc_tracked_count_needed(&findings, &tracked), to_fix[shown]);
        memcpy(tracked.file.fixed, "2027-01-01", TC_DATE_SIZE);
        assert_int_equal(tc_tracked_count_needed(&findings, &tracked), to_guard[shown]);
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
        assert_int_equal(tracked.tallies[TC_BUILD_OWN].runs, rows[i].runs);
        assert_int_equal(tc_tracked_is_absent(&findings, &tracked), rows[i].is_fixed);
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
        assert_int_equal(tc_tracked_get_age(&tracked), rows[i].age);
        assert_int_equal(tracked.tallies[TC_BUILD_BASE].runs, rows[i].base_runs);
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
        cmocka_unit_test(only_passes_make_a_finding_fixed),
        cmocka_unit_test(a_rare_finding_is_not_blamed_on_the_commit),
        cmocka_unit_test(a_quoted_line_gives_its_words_back),
        cmocka_unit_test(paths_begin_at_the_directory_of_findings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
