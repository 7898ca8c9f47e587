/* What GitHub and GitLab show: few annotations for many failures, and texts that stay texts. */
#define _GNU_SOURCE
#include "report_fixture.h"
#include "reports/ci/ci_parts.h"

#define HOSTILE "a|b `c` <img src=x> [d](http://e) *f* 100%\n::error::g\x1b[31m"

static int be_on_github(void **state)
{
    setenv("GITHUB_ACTIONS", "true", 1);
    unsetenv("GITLAB_CI");
    return make_dir(state);
}

static void add_case(struct tc_ci *ci, enum tc_ci_weight weight, const char *name, const char *finding,
                     const char *text)
{
    json_t *item = tc_ci_add(ci, weight);
    assert_non_null(item);
    tc_json_set(item, "verdict", tc_json_text(weight == TC_CI_FAILED ? "violated" : "inconclusive"));
    tc_json_set(item, "name", tc_json_text(name));
    tc_json_set(item, "finding", tc_json_text(finding));
    tc_json_set(item, "text", tc_json_text(text));
}

static unsigned count_lines(const char *text, const char *start)
{
    unsigned count = 0;
    for (const char *at = text; at && *at; at = strchr(at, '\n') ? strchr(at, '\n') + 1 : NULL)
        count += strncmp(at, start, strlen(start)) == 0;
    return count;
}

static char *annotate(struct tc_ci *ci)
{
    struct tc_buf out = {0};
    tc_ci_annotations(ci, &out);
    json_decref(ci->cases);
    return out.data;
}

static void equal_findings_share_an_annotation(void **state)
{
    struct tc_ci ci = {0};
    for (int i = 0; i < 7; i++) {
        char name[8];
        snprintf(name, sizeof name, "run-%d", i);
        add_case(&ci, TC_CI_FAILED, name, "agreement", "two values");
    }
    add_case(&ci, TC_CI_PASSED, "fine", "", "");
    add_case(&ci, TC_CI_UNSURE, "idle", "", "no fault took effect");
    char *text = annotate(&ci);
    assert_string_equal(
        text, "::error title=failed%3A agreement in run-0%2C run-1%2C run-2%2C run-3%2C run-4 and 2 more::two values\n"
              "::warning title=inconclusive in idle::no fault took effect\n");
    free(text);
}

static void there_are_ten_annotations_at_most(void **state)
{
    struct tc_ci ci = {0};
    for (int i = 0; i < 25; i++) {
        char finding[16];
        snprintf(finding, sizeof finding, "oracle-%d", i);
        add_case(&ci, TC_CI_FAILED, "run", finding, "x");
    }
    char *text = annotate(&ci);
    assert_int_equal(count_lines(text, "::error"), TC_CI_ANNOTATIONS_MAX);
    assert_non_null(strstr(text, "::16 more cases did not pass"));
    free(text);
}

static void texts_cannot_be_commands_or_markup(void **state)
{
    struct tc_ci ci = {0};
    struct tc_buf page = {0};
    add_case(&ci, TC_CI_FAILED, HOSTILE, "agreement", HOSTILE);
    tc_ci_markdown(&ci, "run", HOSTILE, &page);
    char *text = annotate(&ci);
    assert_int_equal(count_lines(text, "::"), 1);
    assert_int_equal(count_lines(text, ""), 1);
    const char *markdown = tc_buf_get(&page);
    assert_non_null(
        strstr(markdown, "| a\\|b \\`c\\` \\<img src=x\\> \\[d\\](http\\://e) \\*f\\* 100% ::error::g?\\[31m |"));
    assert_null(strchr(markdown, '\x1b'));
    assert_int_equal(count_lines(markdown, "::"), 0);
    free(text);
    tc_buf_free(&page);
}

/* A run directory as `turncoat run` leaves it. */
static void add_golden_run(void)
{
    char command[900];
    snprintf(command, sizeof command, "cp '%s/violated.json' '%s/result.json' && cp '%s/messages.tsv' '%s'", GOLDEN,
             dir, GOLDEN, dir);
    assert_int_equal(system(command), 0);
}

static void summary_has_the_messages_of_the_violation(void **state)
{
    char path[128];
    struct tc_buf text = {0};
    struct tc_error err = {0};
    add_golden_run();
    snprintf(path, sizeof path, "%s/summary.md", dir);
    setenv("GITHUB_STEP_SUMMARY", path, 1);
    FILE *file = fopen(path, "w");
    fputs("another command's text\n", file);
    fclose(file);
    tc_ci_show_run("run", "x", dir);
    assert_int_equal(tc_out_read(dir, "summary.md", 1 << 20, &text, &err), 0);
    const char *page = tc_buf_get(&text);
    assert_int_equal(strncmp(page, "another command's text\n## turncoat run x: failed\n", 49), 0);
    assert_non_null(strstr(page, "| ❌ failed | "));
    assert_non_null(strstr(page, "found here\n"));
    assert_non_null(strstr(page, "o sends, > < receives"));
    assert_non_null(strstr(page, "\n```text\nturncoat run "));
    assert_non_null(strstr(page, "What to check"));
    assert_true(strstr(page, "What to check") < strstr(page, "| ❌"));
    tc_buf_free(&text);
    unsetenv("GITHUB_STEP_SUMMARY");
}

static void errors_stand_at_their_line(void **state)
{
    char path[128], expected[300];
    struct tc_buf out = {0};
    snprintf(path, sizeof path, "%s/x.lua", dir);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fclose(file);
    setenv("GITHUB_WORKSPACE", dir, 1);
    tc_ci_annotate(&out, TC_CI_FAILED, "turncoat", path, 3, "wrong");
    tc_ci_annotate(&out, TC_CI_FAILED, "turncoat", "/dev/null", 3, "not of the repository");
    snprintf(expected, sizeof expected, "::error title=turncoat,file=x.lua,line=3::wrong\n%s",
             "::error title=turncoat::not of the repository\n");
    assert_string_equal(tc_buf_get(&out), expected);
    tc_buf_free(&out);
    unsetenv("GITHUB_WORKSPACE");
}

static void elsewhere_nothing_is_collected(void **state)
{
    struct tc_ci ci = {0};
    unsetenv("GITHUB_ACTIONS");
    unsetenv("GITLAB_CI");
    assert_int_equal(tc_ci_system(), TC_CI_NONE);
    assert_null(tc_ci_add(&ci, TC_CI_FAILED));
    tc_ci_write(&ci, "run", "x");
    setenv("GITLAB_CI", "true", 1);
    assert_int_equal(tc_ci_system(), TC_CI_GITLAB);
    unsetenv("GITLAB_CI");
}

int main(void)
{
#define ON_GITHUB(test) cmocka_unit_test_setup_teardown(test, be_on_github, remove_dir)
    const struct CMUnitTest tests[] = {
        ON_GITHUB(equal_findings_share_an_annotation), ON_GITHUB(there_are_ten_annotations_at_most),
        ON_GITHUB(texts_cannot_be_commands_or_markup), ON_GITHUB(summary_has_the_messages_of_the_violation),
        ON_GITHUB(errors_stand_at_their_line),         ON_GITHUB(elsewhere_nothing_is_collected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
