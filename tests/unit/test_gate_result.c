/* The result of a gate: one verdict by weight, and reports in which users' text stays text. */
#include "proxy/commands/gate/result.h"
#include "result_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct tc_gate_result result;

/* A gate with a case, and a run, of each of these verdicts. */
static void make(const enum tc_gate_verdict *verdicts, uint32_t count)
{
    static const int exits[TC_GATE_VERDICTS] = {0, 3, 1, 1, 77, 3, -1, 2, 69, 1};
    result = (struct tc_gate_result){.name = "<suite>", .dir = "out/gate", .command = "turncoat gate x"};
    result.cases = calloc(count + 1, sizeof *result.cases);
    result.case_count = count;
    for (uint32_t i = 0; i < count; i++) {
        result.cases[i] = (struct tc_gate_case){.name = "a<b>\033[2J\"c", .scenario = "a", .protocol = "pbft"};
        struct tc_gate_run *run = tc_gate_add_run(&result);
        run->at = i;
        run->verdict = verdicts[i];
        run->exit_code = exits[verdicts[i]];
        tc_gate_set_text(&run->dir, "out/a&b");
        tc_gate_set_text(&run->text, "replica </failure> \033]0;x\a ]]>");
        tc_gate_set_text(&run->repeat, "turncoat run 'a<b'");
    }
    tc_gate_judge(&result);
}

static int get_exit(const enum tc_gate_verdict *verdicts, uint32_t count)
{
    make(verdicts, count);
    const int code = tc_gate_exit_code(&result);
    tc_gate_result_free(&result);
    return code;
}

static void the_heaviest_verdict_counts(void **state)
{
    static const enum tc_gate_verdict list[] = {TC_GATE_VIOLATED,    TC_GATE_ERROR,        TC_GATE_THRESHOLD,
                                                TC_GATE_NOT_RUN,     TC_GATE_INCONCLUSIVE, TC_GATE_SKIPPED,
                                                TC_GATE_QUARANTINED, TC_GATE_PASSED};
    static const int expected[] = {1, 69, 2, 3, 3, 77, 0, 0};
    for (uint32_t from = 0; from < 8; from++)
        assert_int_equal(get_exit(list + from, 8 - from), expected[from]);
}

static void a_gate_that_proved_nothing_is_not_green(void **state)
{
    assert_int_equal(get_exit(NULL, 0), 3);
    assert_int_equal(get_exit((enum tc_gate_verdict[]){TC_GATE_QUARANTINED}, 1), 3);
}

static void a_repeated_run_does_not_count(void **state)
{
    make((enum tc_gate_verdict[]){TC_GATE_INCONCLUSIVE}, 1);
    result.runs[0].is_repeated = true;
    tc_gate_add_run(&result)->verdict = TC_GATE_PASSED;
    tc_gate_judge(&result);
    assert_int_equal(tc_gate_exit_code(&result), 0);
    tc_gate_result_free(&result);
}

static void the_worst_case_comes_first(void **state)
{
    struct tc_buf terminal = {0};
    make((enum tc_gate_verdict[]){TC_GATE_PASSED, TC_GATE_THRESHOLD, TC_GATE_VIOLATED, TC_GATE_THRESHOLD}, 4);
    for (uint32_t i = 0; i < 4; i++)
        assert_int_equal(tc_gate_nth(&result, i), ((uint32_t[]){2, 1, 3, 0})[i]);
    add_gate_text(&result, true, &terminal);
    assert_memory_equal(tc_buf_get(&terminal), "\n  violated", strlen("\n  violated"));
    tc_buf_free(&terminal);
    tc_gate_result_free(&result);
}

/* Frees the result. Its summary must begin with `lead`, contain `part`, and fit a screen. */
static void expect_summary(const char *lead, const char *part)
{
    struct tc_buf out = {0};
    unsigned lines = 0;
    add_gate_text(&result, false, &out);
    const char *text = tc_buf_get(&out);
    for (const char *at = text; *at; at++)
        lines += *at == '\n';
    if (strncmp(text, lead, strlen(lead)) != 0 || !strstr(text, part) || lines > 16)
        fail_msg("expected '%s' and '%s' in:\n%s", lead, part, text);
    tc_buf_free(&out);
    tc_gate_result_free(&result);
}

static void the_summary_is_short_and_hides_no_caveat(void **state)
{
    make((enum tc_gate_verdict[]){TC_GATE_PASSED, TC_GATE_QUARANTINED}, 2);
    expect_summary("Passed: ", "Failed, but in quarantine");
    make((enum tc_gate_verdict[]){TC_GATE_PASSED}, 1);
    tc_gate_remark(&result.cases[0].remarks, TC_GATE_SET_ASIDE, "lock", "why");
    expect_summary("Passed: ", "Failed, but waived: \"lock\"");
    make((enum tc_gate_verdict[]){TC_GATE_PASSED, TC_GATE_NOT_RUN}, 2);
    expect_summary("Inconclusive: ", "--budget");
    make((enum tc_gate_verdict[]){TC_GATE_INCONCLUSIVE, TC_GATE_THRESHOLD}, 2);
    for (int i = 0; i < TC_GATE_NOTES_MAX; i++)
        tc_gate_remark(&result.cases[0].remarks, TC_GATE_MAP, NULL, "note %d", i);
    expect_summary("Failed: ", "(inconclusive)");
}

static void a_case_with_a_waived_violation_is_not_called_passed(void **state)
{
    struct tc_found fork = {.harm = TC_HARM_FORK, .state = TC_FOUND_WAIVED};
    make((enum tc_gate_verdict[]){TC_GATE_PASSED, TC_GATE_PASSED}, 2);
    result.cases[0].name = "correct";
    result.cases[1].name = "forking";
    tc_buf_add(&fork.id, "agreement/fork");
    tc_found_add_case(&fork, "forking");
    tc_found_add(&result.findings, &fork);
    expect_summary("Passed: ", "The replicas passed the case \"correct\".");
}

static void an_open_case_is_never_called_failed(void **state)
{
    make((enum tc_gate_verdict[]){TC_GATE_ERROR, TC_GATE_INCONCLUSIVE}, 2);
    expect_summary("Error: ", "(inconclusive)");
    make((enum tc_gate_verdict[]){TC_GATE_NOT_RUN, TC_GATE_INCONCLUSIVE}, 2);
    result.interrupted = true;
    expect_summary("Interrupted: ", "(inconclusive)");
    make((enum tc_gate_verdict[]){TC_GATE_ERROR, TC_GATE_THRESHOLD}, 2);
    expect_summary("Error: ", "also failed");
}

static void text_stays_text(void **state)
{
    static const enum tc_gate_verdict verdicts[] = {TC_GATE_VIOLATED, TC_GATE_ERROR, TC_GATE_PASSED,
                                                    TC_GATE_QUARANTINED};
    struct tc_buf junit = {0}, terminal = {0};
    make(verdicts, 4);
    tc_gate_note(&result, "%s", "q.lua:1: \033[2J");
    add_gate_junit(&result, &junit);
    add_gate_text(&result, true, &terminal);
    add_gate_text(&result, false, &terminal);
    assert_non_null(strstr(tc_buf_get(&junit), "tests=\"4\" failures=\"1\" errors=\"1\" skipped=\"1\""));
    assert_non_null(strstr(tc_buf_get(&junit), "[[ATTACHMENT|out/a&amp;b/report.html]]"));
    assert_null(strstr(tc_buf_get(&junit), "replica </failure>"));
    assert_null(strstr(tc_buf_get(&junit), "<b>"));
    assert_null(strchr(tc_buf_get(&junit), '\033'));
    assert_null(strchr(tc_buf_get(&terminal), '\033'));
    assert_non_null(strstr(tc_buf_get(&terminal), "4 cases: 1 violated, 1 error, 1 quarantined, 1 passed"));
    tc_buf_free(&junit);
    tc_buf_free(&terminal);
    tc_gate_result_free(&result);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_heaviest_verdict_counts),
        cmocka_unit_test(a_gate_that_proved_nothing_is_not_green),
        cmocka_unit_test(a_repeated_run_does_not_count),
        cmocka_unit_test(the_worst_case_comes_first),
        cmocka_unit_test(the_summary_is_short_and_hides_no_caveat),
        cmocka_unit_test(a_case_with_a_waived_violation_is_not_called_passed),
        cmocka_unit_test(an_open_case_is_never_called_failed),
        cmocka_unit_test(text_stays_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
