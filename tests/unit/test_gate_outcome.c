/* What a gate makes of a run's result.json: quarantine holds no more than its threshold, and a run without a result is
 * no pass. */
#include "proxy/commands/gate/findings.h"
#include "reports/json.h"
#include "reports/out.h"
#include "result_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

static struct tc_suite_case cases[8];               /* none is a hunt */
static char out[] = "/tmp/tc-gate-XXXXXX", dir[64]; /* dir: OUT/a/1, the run directory */
static struct tc_gate_result result;
static struct tc_quarantine quarantine;
static struct tc_gate_findings findings;
static const struct tc_gate_request request = {
    .cases = cases, .quarantine = &quarantine, .findings = &findings, .library = "lua"};

/* An empty run directory is removed by the gate, so it is made anew. */
static void write_result(const char *text)
{
    char path[80];
    struct tc_error err = {0};
    snprintf(dir, sizeof dir, "%s/a/1", out);
    snprintf(path, sizeof path, "%s/result.json", dir);
    assert_int_equal(tc_files_make_path(dir, &err), 0);
    unlink(path);
    FILE *file = text ? fopen(path, "w") : NULL;
    assert_true(!text || (file && fputs(text, file) >= 0 && fclose(file) == 0));
}

/* The verdict of a run with this exit code and result.json (NULL: none). */
static enum tc_gate_verdict read_run(int exit_code, const char *text)
{
    write_result(text);
    tc_gate_result_free(&result);
    result.cases = calloc(1, sizeof *result.cases);
    result.case_count = 1;
    result.cases[0].name = "a";
    struct tc_gate_run *run = tc_gate_add_run(&result);
    run->exit_code = exit_code;
    tc_gate_set_text(&run->dir, dir);
    tc_gate_read_outcome(&request, "what it printed last", &result, 0);
    return result.runs[0].verdict;
}

static void hold(const char *finding, const char *expires)
{
    struct tc_quarantine_entry *e = &quarantine.entries[quarantine.count++];
    *e = (struct tc_quarantine_entry){.name = "a", .owner = "ada", .line = quarantine.count};
    snprintf(e->finding, sizeof e->finding, "%s", finding);
    snprintf(e->expires, sizeof e->expires, "%s", expires);
}

static int set_up(void **state)
{
    static struct tc_suite_entry entry;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        cases[i] = (struct tc_suite_case){.entry = &entry, .name = "a", .world = TC_WORLD(sim)};
    tc_gate_findings_free(&findings);
    quarantine.count = 0;
    return 0;
}

#define WALKED(claims, no_lies) "{\"claims\": [" claims "], \"experiments\": {\"no_lies\": " no_lies "}}"

/* Earlier runs have told the walk's lies, so its last one needs no premise. It needs all other claims. */
static void the_end_of_a_walk_may_have_no_lie_left(void **state)
{
    assert_int_equal(read_run(3, WALKED(PREMISE, "true")), TC_GATE_PASSED);
    assert_int_equal(read_run(3, WALKED(PREMISE, "false")), TC_GATE_INCONCLUSIVE);
    assert_int_equal(read_run(3, WALKED(PREMISE "," CLAIM("safety", "open", "false"), "true")), TC_GATE_INCONCLUSIVE);
}

static void a_verdict_follows_the_exit_code(void **state)
{
    static const char holds[] = RESULT("holds", "1", ORACLE("agreement", "holds"), "");
    assert_int_equal(read_run(0, holds), TC_GATE_PASSED);
    assert_int_equal(read_run(3, holds), TC_GATE_INCONCLUSIVE);
    assert_string_equal(result.runs[0].text, "the sentence");
    assert_int_equal(read_run(70, holds), TC_GATE_ERROR);
    assert_int_equal(read_run(130, holds), TC_GATE_NOT_RUN);
    assert_int_equal(read_run(1, RESULT("violated", "1", ORACLE("lasso", "violated"), MISSED)), TC_GATE_VIOLATED);
    assert_string_equal(result.runs[0].finding, "lasso");
    assert_string_equal(result.runs[0].text, "what lasso found");
    assert_int_equal(read_run(2, RESULT("threshold", "1", ORACLE("agreement", "holds"), MISSED)), TC_GATE_THRESHOLD);
    assert_string_equal(result.runs[0].text, "rate>5 expected, measured 1.50");
}

static void a_run_without_a_result_is_no_pass(void **state)
{
    assert_int_equal(read_run(0, NULL), TC_GATE_ERROR);
    assert_string_equal(result.runs[0].text, "what it printed last");
    assert_null(result.runs[0].dir);
    assert_int_equal(read_run(0, "{\"verdict\": "), TC_GATE_ERROR);
    assert_int_equal(read_run(64, NULL), TC_GATE_ERROR);
}

static void an_interrupt_does_not_hide_a_violation(void **state)
{
    assert_int_equal(read_run(130, RESULT("violated", "1", ORACLE("agreement", "violated"), "")), TC_GATE_VIOLATED);
}

static void quarantine_holds_its_threshold_and_nothing_else(void **state)
{
    static const char misses[] = RESULT("threshold", "1", ORACLE("agreement", "holds"), MISSED);
    hold("decisions", "2999-12-31");
    assert_int_equal(read_run(2, misses), TC_GATE_QUARANTINED);
    assert_true(quarantine.entries[0].is_used);
    assert_int_equal(read_run(1, RESULT("violated", "1", ORACLE("lasso", "violated"), MISSED)), TC_GATE_VIOLATED);
    assert_int_equal(read_run(2, CLAIMED(PREMISE, ORACLE("agreement", "holds"), MISSED)), TC_GATE_INCONCLUSIVE);
    assert_int_equal(read_run(2, CLAIMED(CLAIM("safety", "open", "false"), "", MISSED)), TC_GATE_INCONCLUSIVE);
    quarantine.count = 0;
    hold("decisions", "2001-12-31");
    assert_int_equal(read_run(2, misses), TC_GATE_THRESHOLD);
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
        assert_int_equal(read_run(3, rows[i].result), TC_GATE_INCONCLUSIVE);
        assert_int_equal(result.runs[0].can_repeat, rows[i].can_repeat);
    }
}

/* A first try misses its premise; the second passes with a waiver and a finding that is set aside. */
static void every_report_says_what_a_pass_leaves_out(void **state)
{
    static const char *const parts[] = {"seed 0x00000000 missed its premise: why", "clients: why", "lock: why",
                                        "yours, of c.lua", "1 of 2 oracles. Not tested: agreement"};
    struct tc_buf junit = {0}, terminal = {0};
    read_run(3, CLAIMED(PREMISE, "", ""));
    result.runs[0].is_repeated = true;
    write_result(CLAIMED(CLAIM("clients", "open", "true") "," CLAIM("lock", "broken", "true"),
                         ORACLE("lock", "holds") "," ORACLE("agreement", "not judged"), ""));
    struct tc_gate_run *run = tc_gate_add_run(&result);
    run->exit_code = 0;
    tc_gate_set_text(&run->dir, dir);
    tc_gate_read_outcome(&request, "", &result, 1);
    strcpy(result.cases[0].whose, "yours, of c.lua");
    tc_gate_judge(&result);
    assert_int_equal(tc_gate_exit_code(&result), 0);
    add_gate_junit(&result, &junit);
    add_gate_text(&result, true, &terminal);
    json_t *json = tc_gate_json(&result);
    char *dumped = json_dumps(json, 0);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        assert_non_null(strstr(tc_buf_get(&junit), parts[i]));
        assert_non_null(strstr(tc_buf_get(&terminal), parts[i]));
        assert_non_null(strstr(dumped, parts[i]));
    }
    assert_non_null(strstr(tc_buf_get(&junit), "name=\"a: lock set aside\" time=\"0.000\">\n      <skipped"));
    free(dumped);
    json_decref(json);
    tc_buf_free(&junit);
    tc_buf_free(&terminal);
}

/* Adds a run of the same case. */
static void read_next_run(int exit_code, const char *text)
{
    write_result(text);
    struct tc_gate_run *run = tc_gate_add_run(&result);
    run->exit_code = exit_code;
    tc_gate_set_text(&run->dir, dir);
    tc_gate_read_outcome(&request, "no ptrace", &result, result.run_count - 1);
}

/* Judges the gate; its terminal and junit.xml must contain these texts. */
static void expect_reports(int exit_code, const char *on_terminal, const char *in_junit)
{
    struct tc_buf junit = {0}, terminal = {0};
    tc_gate_judge(&result);
    assert_int_equal(tc_gate_exit_code(&result), exit_code);
    add_gate_junit(&result, &junit);
    add_gate_text(&result, true, &terminal);
    if (!strstr(tc_buf_get(&terminal), on_terminal) || !strstr(tc_buf_get(&junit), in_junit))
        fail_msg("%s%s", tc_buf_get(&terminal), tc_buf_get(&junit));
    tc_buf_free(&junit);
    tc_buf_free(&terminal);
}

static void a_skipped_run_is_no_pass_and_hides_no_failure(void **state)
{
    read_run(0, CLAIMED("", ORACLE("agreement", "holds"), ""));
    result.cases[0].world = TC_WORLD(virtual)->name;
    read_next_run(77, NULL);
    assert_int_equal(result.runs[1].verdict, TC_GATE_SKIPPED);
    expect_reports(77, "no ptrace", "<error type=\"skipped\" message=\"no ptrace\"");
    expect_reports(77, "\nSKIPPED ", "errors=\"1\"");
    read_next_run(3, CLAIMED(PREMISE, "", ""));
    expect_reports(3, "\nINCONCLUSIVE ", "type=\"inconclusive\"");
    result.cases[0].world = TC_WORLD(live)->name;
    read_next_run(77, NULL);
    assert_int_equal(result.runs[3].verdict, TC_GATE_ERROR);
}

static void test_the_note_on_virtual_time_is_known_by_its_kind(void **state)
{
    read_run(0, "{\"notes\": [\"a\", \"3 virtual seconds in 1\"], \"note_kinds\": [\"virtual-time\", \"scenario\"]}");
    assert_int_equal(json_array_size(result.runs[0].remarks), 1);
    assert_string_equal(tc_json_string(json_array_get(result.runs[0].remarks, 0), "text"), "3 virtual seconds in 1");
}

/* The summary of a gate with one such run has this text. Its line breaks count as spaces. */
static void expect_summary(int exit_code, const char *members, const char *wanted)
{
    struct tc_buf json = {0}, shown = {0}, words = {0};
    tc_buf_format(&json, "{\"exit\": %d, %s}", exit_code, members);
    read_run(exit_code, tc_buf_get(&json));
    tc_gate_judge(&result);
    add_gate_text(&result, false, &shown);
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
    expect_summary(0, "\"oracles\": [" ORACLE("agreement", "not judged") "]", "not tested agreement, in the case");
    expect_summary(1, "\"first\": {\"oracle\": \"lock\"}, \"notes\": [\"a doubt\"]", "note a doubt");
}

static void a_note_of_both_the_gate_and_a_run_is_shown_once(void **state)
{
    static const char *const runs[] = {"{\"exit\": 0, \"notes\": [\"a doubt\"]}",
                                       "{\"exit\": 1, \"first\": {\"oracle\": \"lock\"}, \"notes\": [\"a doubt\"]}"};
    for (int exit_code = 0; exit_code < 2; exit_code++) {
        struct tc_summary summary = {0};
        read_run(exit_code, runs[exit_code]);
        tc_gate_note(&result, "a doubt");
        tc_gate_judge(&result);
        summarise_gate(&result, &summary);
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
    assert_int_equal(read_run(3, STOPPED_AT("given")), TC_GATE_INCONCLUSIVE);
    assert_true(result.runs[0].can_repeat);
    assert_int_equal(read_run(3, STOPPED_AT("must")), TC_GATE_INCONCLUSIVE);
    assert_false(result.runs[0].can_repeat);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_must_that_waited_in_vain_is_not_repeated, set_up),
        cmocka_unit_test(test_the_note_on_virtual_time_is_known_by_its_kind),
        cmocka_unit_test_setup(a_verdict_follows_the_exit_code, set_up),
        cmocka_unit_test_setup(the_end_of_a_walk_may_have_no_lie_left, set_up),
        cmocka_unit_test_setup(a_run_without_a_result_is_no_pass, set_up),
        cmocka_unit_test_setup(an_interrupt_does_not_hide_a_violation, set_up),
        cmocka_unit_test_setup(quarantine_holds_its_threshold_and_nothing_else, set_up),
        cmocka_unit_test_setup(only_a_missed_premise_is_repeated, set_up),
        cmocka_unit_test_setup(every_report_says_what_a_pass_leaves_out, set_up),
        cmocka_unit_test_setup(a_skipped_run_is_no_pass_and_hides_no_failure, set_up),
        cmocka_unit_test_setup(the_summary_keeps_the_caveats_of_a_run, set_up),
        cmocka_unit_test_setup(a_note_of_both_the_gate_and_a_run_is_shown_once, set_up),
        cmocka_unit_test_setup(the_summary_says_what_a_user_of_a_gate_needs, set_up),
    };
    if (!mkdtemp(out))
        return 1;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    write_result(NULL);
    tc_out_forget_directory(dir);
    rmdir(out);
    tc_gate_result_free(&result);
    return failed;
}
