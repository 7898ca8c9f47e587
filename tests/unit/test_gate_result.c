/* The result of a gate: one verdict by weight, and reports in which users' text stays text. */
#include "result_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static json_t *result;

static json_t *get_case(size_t at)
{
    return json_array_get(json_object_get(result, "cases"), at);
}

/* A gate with a case, and a run, of each of these verdicts. */
static void make(const enum tc_row_verdict *verdicts, uint32_t count)
{
    result = json_object();
    for (uint32_t i = 0; i < count; i++) {
        json_t *run = add_row(result, "a<b>\033[2J\"c", verdicts[i]);
        tc_json_set(run, "exit", json_integer(69));
        tc_json_set_text(run, "directory", "out/a&b");
        tc_json_set_text(run, "text", "replica </failure> \033]0;x\a ]]>");
        tc_json_set_text(run, "repeat", "turncoat run 'a<b'");
    }
    judge_rows(result, false);
}

static int get_exit(const enum tc_row_verdict *verdicts, uint32_t count)
{
    make(verdicts, count);
    const int code = tc_result_exit_code(result);
    json_decref(result);
    return code;
}

static void the_heaviest_verdict_counts(void **state)
{
    static const enum tc_row_verdict list[] = {TC_ROW_VIOLATED,     TC_ROW_ERROR,   TC_ROW_THRESHOLD,   TC_ROW_NOT_RUN,
                                               TC_ROW_INCONCLUSIVE, TC_ROW_SKIPPED, TC_ROW_QUARANTINED, TC_ROW_PASSED};
    static const int expected[] = {1, 69, 2, 3, 3, 77, 0, 0};
    for (uint32_t from = 0; from < 8; from++)
        assert_int_equal(get_exit(list + from, 8 - from), expected[from]);
}

static void a_gate_that_proved_nothing_is_not_green(void **state)
{
    assert_int_equal(get_exit(NULL, 0), 3);
    assert_int_equal(get_exit((enum tc_row_verdict[]){TC_ROW_QUARANTINED}, 1), 3);
}

static void the_worst_case_comes_first(void **state)
{
    static const char *const statuses[] = {"passed", "inconclusive", "violated", "inconclusive"};
    TC_AUTO(tc_buf) terminal = {0};
    json_t *cases = json_array();
    for (int i = 0; i < 4; i++)
        json_array_append_new(cases, make_case((char[]){(char)('a' + i), 0}, json_pack("{ss}", "status", statuses[i])));
    result = play_gate(json_pack("{so}", "cases", cases));
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(*tc_json_string(get_case(i), "name"), "cbda"[i]);
    tc_result_add_text(result, "out/gate", false, true, &terminal);
    assert_memory_equal(tc_buf_get(&terminal), "\n  violated", strlen("\n  violated"));
    json_decref(result);
}

/* Frees the result. Its summary must begin with `lead`, contain `part`, and fit a screen. */
static void expect_summary(const char *lead, const char *part)
{
    struct tc_buf out = {0};
    unsigned lines = 0;
    tc_result_add_text(result, "out/gate", false, false, &out);
    const char *text = tc_buf_get(&out);
    for (const char *at = text; *at; at++)
        lines += *at == '\n';
    if (strncmp(text, lead, strlen(lead)) != 0 || !strstr(text, part) || lines > 16)
        fail_msg("expected '%s' and '%s' in:\n%s", lead, part, text);
    tc_buf_free(&out);
    json_decref(result);
}

static void the_summary_is_short_and_hides_no_caveat(void **state)
{
    make((enum tc_row_verdict[]){TC_ROW_PASSED, TC_ROW_QUARANTINED}, 2);
    expect_summary("Passed: ", "Failed, but in quarantine");
    make((enum tc_row_verdict[]){TC_ROW_PASSED}, 1);
    tc_outcome_remark(get_case(0), TC_REMARK_SET_ASIDE, "lock", "why");
    expect_summary("Passed: ", "Failed, but waived: \"lock\"");
    make((enum tc_row_verdict[]){TC_ROW_PASSED, TC_ROW_NOT_RUN}, 2);
    expect_summary("Inconclusive: ", "--budget");
    make((enum tc_row_verdict[]){TC_ROW_THRESHOLD, TC_ROW_INCONCLUSIVE}, 2);
    for (int i = 0; i < 64; i++)
        tc_outcome_remark(get_case(0), TC_REMARK_MAP, NULL, "note %d", i);
    expect_summary("Failed: ", "(inconclusive)");
}

static void a_case_with_a_waived_violation_is_not_called_passed(void **state)
{
    TC_AUTO(tc_found_list) list = {0};
    struct tc_found fork = {.harm = TC_HARM_FORK, .state = TC_FOUND_WAIVED};
    make((enum tc_row_verdict[]){TC_ROW_PASSED, TC_ROW_PASSED}, 2);
    tc_json_set_text(get_case(0), "name", "correct");
    tc_json_set_text(get_case(1), "name", "forking");
    tc_buf_add(&fork.id, "agreement/fork");
    tc_found_add_case(&fork, "forking");
    tc_found_add(&list, &fork);
    tc_json_set(result, "findings", tc_found_write(&list));
    expect_summary("Passed: ", "The replicas passed the case \"correct\".");
}

static void an_open_case_is_never_called_failed(void **state)
{
    make((enum tc_row_verdict[]){TC_ROW_ERROR, TC_ROW_INCONCLUSIVE}, 2);
    expect_summary("Error: ", "(inconclusive)");
    make((enum tc_row_verdict[]){TC_ROW_NOT_RUN, TC_ROW_INCONCLUSIVE}, 2);
    judge_rows(result, true);
    expect_summary("Interrupted: ", "(inconclusive)");
    make((enum tc_row_verdict[]){TC_ROW_ERROR, TC_ROW_THRESHOLD}, 2);
    expect_summary("Error: ", "also failed");
}

static void text_stays_text(void **state)
{
    static const enum tc_row_verdict verdicts[] = {TC_ROW_VIOLATED, TC_ROW_ERROR, TC_ROW_PASSED, TC_ROW_QUARANTINED};
    struct tc_buf junit = {0}, terminal = {0};
    make(verdicts, 4);
    tc_outcome_note(result, "%s", "q.lua:1: \033[2J");
    tc_result_add_file(result, "out/gate", TC_JUNIT, &junit);
    tc_result_add_text(result, "out/gate", false, true, &terminal);
    tc_result_add_text(result, "out/gate", false, false, &terminal);
    assert_non_null(strstr(tc_buf_get(&junit), "tests=\"4\" failures=\"1\" errors=\"1\" skipped=\"1\""));
    assert_non_null(strstr(tc_buf_get(&junit), "[[ATTACHMENT|out/a&amp;b/report.html]]"));
    assert_null(strstr(tc_buf_get(&junit), "replica </failure>"));
    assert_null(strstr(tc_buf_get(&junit), "<b>"));
    assert_null(strchr(tc_buf_get(&junit), '\033'));
    assert_null(strchr(tc_buf_get(&terminal), '\033'));
    assert_non_null(strstr(tc_buf_get(&terminal), "4 cases: 1 violated, 1 error, 1 quarantined, 1 passed"));
    tc_buf_free(&junit);
    tc_buf_free(&terminal);
    json_decref(result);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_heaviest_verdict_counts),
        cmocka_unit_test(a_gate_that_proved_nothing_is_not_green),
        cmocka_unit_test(the_worst_case_comes_first),
        cmocka_unit_test(the_summary_is_short_and_hides_no_caveat),
        cmocka_unit_test(a_case_with_a_waived_violation_is_not_called_passed),
        cmocka_unit_test(an_open_case_is_never_called_failed),
        cmocka_unit_test(text_stays_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
