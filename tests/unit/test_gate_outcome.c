/* What a gate makes of a run's result.json: quarantine holds no more than its threshold, and a run without a result is
 * no pass. */
#include "reports/json.h"
#include "result_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ORACLE(name, status)                                                                                           \
    "{\"name\": \"" name "\", \"status\": \"" status "\", \"findings\": [{\"text\": \"what " name " found\"}]}"
#define RESULT(verdict, bitten, oracles, thresholds)                                                                   \
    "{\"verdict\": \"" verdict "\", \"as_expected\": false, \"attack\": \"x\", \"faults\": {\"bitten\": " bitten       \
    "}, \"sentence\": \"the sentence\", \"repeat\": [\"turncoat run a\"], \"oracles\": [" oracles                      \
    "], \"thresholds\": [" thresholds "]}"
#define MISSED "{\"metric\": \"decisions\", \"condition\": \"rate>5\", \"met\": false, \"value\": 1.5}"

#define CLAIM(name, outcome, waived)                                                                                   \
    "{\"name\": \"" name "\", \"outcome\": \"" outcome "\", \"text\": \"why\", \"waived\": " waived "}"
#define CLAIMED(claims, oracles, thresholds)                                                                           \
    "{\"sentence\": \"s\", \"claims\": [" claims "], \"oracles\": [" oracles "], \"thresholds\": [" thresholds "]}"
#define PREMISE CLAIM("premise", "open", "false")

static json_t *spec, *result;

static json_t *get_run(size_t at)
{
    return json_array_get(json_object_get(json_array_get(json_object_get(result, "cases"), 0), "results"), at);
}

static json_t *get_case(void)
{
    return json_array_get(json_object_get(spec, "cases"), 0);
}

/* An entry of a plan, whose run had this exit code and result.json (NULL: none). */
static json_t *make_unit(int exit_code, const char *text, const char *error)
{
    json_auto_t *run = text ? json_loads(text, 0, NULL) : NULL;
    json_t *outcome = tc_outcome_of_run(run, exit_code, error);
    tc_json_set_text(outcome, "seed", "0x00000001");
    return json_pack("{s[o]}", "outcomes", outcome);
}

static void judge_gate(void)
{
    json_decref(result);
    result = play_gate(json_deep_copy(spec));
}

/* The verdict of a gate's only run. */
static enum tc_row_verdict read_run(int exit_code, const char *text)
{
    tc_json_set(get_case(), "plan", json_pack("[o]", make_unit(exit_code, text, "first\nwhat it printed last")));
    judge_gate();
    return tc_row_verdict(get_run(0));
}

static bool can_retry(void)
{
    const json_t *unit = json_array_get(json_object_get(get_case(), "plan"), 0);
    return tc_json_true(json_array_get(json_object_get(unit, "outcomes"), 0), "can_retry");
}

static void hold(const char *finding)
{
    tc_json_set(get_case(), "quarantine", json_pack("{s{}}", finding));
}

static int set_up(void **state)
{
    spec = json_pack("{s[{ss ss s[]}] sb}", "cases", "name", "a", "world", "sim", "words", "keeps_files", true);
    return 0;
}

static int tear_down(void **state)
{
    json_decref(spec);
    json_decref(result);
    result = NULL;
    return 0;
}

static void a_verdict_follows_the_exit_code(void **state)
{
    static const char holds[] = RESULT("holds", "1", ORACLE("agreement", "holds"), "");
    assert_int_equal(read_run(0, holds), TC_ROW_PASSED);
    assert_int_equal(read_run(3, holds), TC_ROW_INCONCLUSIVE);
    assert_string_equal(tc_json_string(get_run(0), "text"), "the sentence");
    assert_int_equal(read_run(70, holds), TC_ROW_ERROR);
    assert_int_equal(read_run(130, holds), TC_ROW_NOT_RUN);
    assert_int_equal(read_run(1, RESULT("violated", "1", ORACLE("lasso", "violated"), MISSED)), TC_ROW_VIOLATED);
    assert_string_equal(tc_json_string(get_run(0), "finding"), "lasso");
    assert_string_equal(tc_json_string(get_run(0), "text"), "what lasso found");
    assert_int_equal(read_run(2, RESULT("threshold", "1", ORACLE("agreement", "holds"), MISSED)), TC_ROW_THRESHOLD);
    assert_string_equal(tc_json_string(get_run(0), "text"), "rate>5 expected, measured 1.50");
}

static void a_run_without_a_result_is_no_pass(void **state)
{
    assert_int_equal(read_run(0, NULL), TC_ROW_ERROR);
    assert_string_equal(tc_json_string(get_run(0), "text"), "what it printed last");
    assert_false(tc_json_has(get_run(0), "directory"));
    assert_int_equal(read_run(0, "{\"verdict\": "), TC_ROW_ERROR);
    assert_int_equal(read_run(64, NULL), TC_ROW_ERROR);
}

static void an_interrupt_does_not_hide_a_violation(void **state)
{
    assert_int_equal(read_run(130, RESULT("violated", "1", ORACLE("agreement", "violated"), "")), TC_ROW_VIOLATED);
}

static void quarantine_holds_its_threshold_and_nothing_else(void **state)
{
    static const char misses[] = RESULT("threshold", "1", ORACLE("agreement", "holds"), MISSED);
    hold("decisions");
    assert_int_equal(read_run(2, misses), TC_ROW_QUARANTINED);
    assert_int_equal(json_array_size(json_object_get(result, "notes")), 0);
    assert_int_equal(read_run(1, RESULT("violated", "1", ORACLE("lasso", "violated"), MISSED)), TC_ROW_VIOLATED);
    assert_int_equal(read_run(2, CLAIMED(PREMISE, ORACLE("agreement", "holds"), MISSED)), TC_ROW_INCONCLUSIVE);
    assert_int_equal(read_run(2, CLAIMED(CLAIM("safety", "open", "false"), "", MISSED)), TC_ROW_INCONCLUSIVE);
    hold("messages");
    assert_int_equal(read_run(2, misses), TC_ROW_THRESHOLD);
    assert_int_equal(json_array_size(json_object_get(result, "notes")), 1);
}

static void only_a_missed_premise_is_repeated(void **state)
{
    static const struct {
        const char *result;
        bool can_repeat;
    } rows[] = {
        {CLAIMED(PREMISE "," CLAIM("safety", "shown", "false"), "", ""), true},
        {CLAIMED(PREMISE "," CLAIM("evidence", "open", "false"), "", ""), true},
        {CLAIMED(PREMISE "," CLAIM("clients", "open", "true"), "", ""), true},
        {CLAIMED(PREMISE "," CLAIM("progress", "open", "false"), "", ""), false},
        {CLAIMED(CLAIM("progress", "open", "false"), "", ""), false},
        {CLAIMED(CLAIM("evidence", "open", "false"), "", ""), false},
        {CLAIMED(CLAIM("premise", "broken", "false"), "", ""), false},
        {CLAIMED("", "", ""), false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(read_run(3, rows[i].result), TC_ROW_INCONCLUSIVE);
        assert_int_equal(can_retry(), rows[i].can_repeat);
    }
}

/* Adds the retry of the only run, and takes over the unit. */
static void add_retry(json_t *unit)
{
    json_t *plan = json_object_get(get_case(), "plan");
    tc_json_set(json_array_get(plan, 0), "is_retried", json_true());
    json_array_append_new(plan, unit);
}

/* A first try misses its premise; the second passes with a waiver and a finding that is set aside. */
static void every_report_says_what_a_pass_leaves_out(void **state)
{
    static const char *const parts[] = {"seed 0x00000001 missed its premise: why", "clients: why", "lock: why",
                                        "yours, of c.lua", "1 of 2 oracles. Not tested: agreement"};
    struct tc_buf junit = {0}, terminal = {0};
    read_run(3, CLAIMED(PREMISE, "", ""));
    add_retry(make_unit(0,
                        CLAIMED(CLAIM("clients", "open", "true") "," CLAIM("lock", "broken", "true"),
                                ORACLE("lock", "holds") "," ORACLE("agreement", "not judged"), ""),
                        ""));
    tc_json_set_text(get_case(), "replicas", "yours, of c.lua");
    judge_gate();
    assert_int_equal(tc_result_exit_code(result), 0);
    tc_result_add_file(result, "out/gate", TC_JUNIT, &junit);
    tc_result_add_text(result, "out/gate", false, true, &terminal);
    char *dumped = json_dumps(result, 0);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        assert_non_null(strstr(tc_buf_get(&junit), parts[i]));
        assert_non_null(strstr(tc_buf_get(&terminal), parts[i]));
        assert_non_null(strstr(dumped, parts[i]));
    }
    assert_non_null(strstr(tc_buf_get(&junit), "name=\"a: lock set aside\" time=\"0.000\">\n      <skipped"));
    free(dumped);
    tc_buf_free(&junit);
    tc_buf_free(&terminal);
}

static void a_retry_excuses_no_run_that_has_failed(void **state)
{
    read_run(2, CLAIMED(PREMISE, "", MISSED));
    add_retry(make_unit(0, CLAIMED("", "", ""), ""));
    judge_gate();
    assert_int_equal(tc_result_exit_code(result), 2);
}

/* Adds a run of the same case. */
static void read_next_run(int exit_code, const char *text)
{
    json_array_append_new(json_object_get(get_case(), "plan"), make_unit(exit_code, text, "no ptrace"));
    judge_gate();
}

/* Judges the gate; its terminal and junit.xml must contain these texts. */
static void expect_reports(int exit_code, const char *on_terminal, const char *in_junit)
{
    struct tc_buf junit = {0}, terminal = {0};
    assert_int_equal(tc_result_exit_code(result), exit_code);
    tc_result_add_file(result, "out/gate", TC_JUNIT, &junit);
    tc_result_add_text(result, "out/gate", false, true, &terminal);
    if (!strstr(tc_buf_get(&terminal), on_terminal) || !strstr(tc_buf_get(&junit), in_junit))
        fail_msg("%s%s", tc_buf_get(&terminal), tc_buf_get(&junit));
    tc_buf_free(&junit);
    tc_buf_free(&terminal);
}

static void a_skipped_run_is_no_pass_and_hides_no_failure(void **state)
{
    read_run(0, CLAIMED("", ORACLE("agreement", "holds"), ""));
    tc_json_set_text(get_case(), "world", "virtual");
    read_next_run(77, NULL);
    assert_int_equal(tc_row_verdict(get_run(1)), TC_ROW_SKIPPED);
    expect_reports(77, "no ptrace", "<error type=\"skipped\" message=\"no ptrace\"");
    expect_reports(77, "\nSKIPPED ", "errors=\"1\"");
    read_next_run(3, CLAIMED(PREMISE, "", ""));
    expect_reports(3, "\nINCONCLUSIVE ", "type=\"inconclusive\"");
    tc_json_set_text(get_case(), "world", "live");
    read_next_run(77, NULL);
    assert_int_equal(tc_row_verdict(get_run(3)), TC_ROW_ERROR);
}

static void test_the_note_on_virtual_time_is_known_by_its_kind(void **state)
{
    read_run(0, "{\"notes\": [\"a\", \"3 virtual seconds in 1\"], \"note_kinds\": [\"virtual-time\", \"scenario\"]}");
    const json_t *remarks = json_object_get(json_array_get(json_object_get(result, "cases"), 0), "remarks");
    assert_int_equal(json_array_size(remarks), 1);
    assert_string_equal(tc_json_string(json_array_get(remarks, 0), "text"), "3 virtual seconds in 1");
}

/* The summary of a gate with one such run has this text. Its line breaks count as spaces. */
static void expect_summary(int exit_code, const char *members, const char *wanted)
{
    struct tc_buf json = {0}, shown = {0}, words = {0};
    tc_buf_format(&json, "{\"exit\": %d, %s}", exit_code, members);
    read_run(exit_code, tc_buf_get(&json));
    tc_result_add_text(result, "out/gate", false, false, &shown);
    for (const char *at = tc_buf_get(&shown); *at; at += strspn(at, " \n")) {
        tc_buf_format(&words, "%.*s ", (int)strcspn(at, " \n"), at);
        at += strcspn(at, " \n");
    }
    if (!strstr(tc_buf_get(&words), wanted))
        fail_msg("expected '%s' in:\n%s", wanted, tc_buf_get(&shown));
    tc_buf_free(&json);
    tc_buf_free(&shown);
    tc_buf_free(&words);
}

static void the_summary_keeps_the_caveats_of_a_run(void **state)
{
    expect_summary(0, "\"oracles\": [{\"rules_off\": \"enter\"}]", "not tested the rules that the protocol file");
    expect_summary(0, "\"oracles\": [" ORACLE("agreement", "not judged") "]", "not tested agreement");
    expect_summary(1, "\"first\": {\"oracle\": \"lock\"}, \"notes\": [\"a doubt\"]", "note a doubt");
}

static void the_summary_counts_the_questions_that_a_probe_has_skipped(void **state)
{
    TC_AUTO(tc_summary) summary = {0};
    json_auto_t *probe =
        json_pack("{si s[{ss} {ss}]}", "exit", 0, "questions", "answer", "refused", "answer", "skipped");
    tc_json_set(get_case(), "plan", json_pack("[{s[o]}]", "outcomes", tc_outcome_of_probe(probe, "out/probe")));
    judge_gate();
    tc_result_summarise(result, "out/gate", &summary);
    assert_non_null(strstr(tc_buf_get(&summary.untested), "1 of 2 questions"));
}

static void a_note_of_both_the_gate_and_a_run_is_shown_once(void **state)
{
    static const char *const runs[] = {"{\"exit\": 0, \"notes\": [\"a doubt\"]}",
                                       "{\"exit\": 1, \"first\": {\"oracle\": \"lock\"}, \"notes\": [\"a doubt\"]}"};
    for (int exit_code = 0; exit_code < 2; exit_code++) {
        struct tc_summary summary = {0};
        read_run(exit_code, runs[exit_code]);
        tc_json_set(result, "notes", json_pack("[s]", "a doubt"));
        tc_result_summarise(result, "out/gate", &summary);
        tc_buf_add(&summary.notes, tc_buf_get(&summary.notices));
        assert_string_equal(tc_buf_get(&summary.notes), "a doubt");
        tc_summary_free(&summary);
    }
}

static void the_summary_says_what_a_user_of_a_gate_needs(void **state)
{
    expect_summary(3, "\"claims\": [" PREMISE "]", "`phases` takes the place of --during");
    expect_summary(69, "\"verdict\": \"error\", \"error\": \"replica 0 ended\"", "what to do Repeat the run");
}

#define STOPPED_AT(verb)                                                                                               \
    "{\"claims\": [{\"name\": \"steps\", \"outcome\": \"open\", \"text\": \"x.lua:8 waited\"}, " PREMISE "], "         \
    "\"steps\": {\"steps\": [{\"file\": \"x.lua\", \"line\": 8, \"outcome\": \"open\", \"verb\": \"" verb "\"}]}}"

static void a_must_that_waited_in_vain_is_not_repeated(void **state)
{
    assert_int_equal(read_run(3, STOPPED_AT("given")), TC_ROW_INCONCLUSIVE);
    assert_true(can_retry());
    assert_int_equal(read_run(3, STOPPED_AT("must")), TC_ROW_INCONCLUSIVE);
    assert_false(can_retry());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_must_that_waited_in_vain_is_not_repeated, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_note_on_virtual_time_is_known_by_its_kind, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_verdict_follows_the_exit_code, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_retry_excuses_no_run_that_has_failed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_run_without_a_result_is_no_pass, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_interrupt_does_not_hide_a_violation, set_up, tear_down),
        cmocka_unit_test_setup_teardown(quarantine_holds_its_threshold_and_nothing_else, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_missed_premise_is_repeated, set_up, tear_down),
        cmocka_unit_test_setup_teardown(every_report_says_what_a_pass_leaves_out, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_skipped_run_is_no_pass_and_hides_no_failure, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_summary_keeps_the_caveats_of_a_run, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_summary_counts_the_questions_that_a_probe_has_skipped, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_note_of_both_the_gate_and_a_run_is_shown_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_summary_says_what_a_user_of_a_gate_needs, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
