/* All reports of a gate show the same list of findings, and quoted logs stay text in them. */
#define _GNU_SOURCE
#include "reports/ci/ci_parts.h"
#include "reports/document/write.h"
#include "reports/findings/groups.h"
#include "result_fixture.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum report { TERMINAL, VERBOSE, PAGE, MARKDOWN, JUNIT, ANNOTATIONS, REPORTS };

static struct {
    json_t *result;
    struct tc_found_list findings;
    bool interrupted;
} gate;
static struct tc_buf reports[REPORTS];

static int clear_gate(void **state)
{
    json_decref(gate.result);
    tc_found_list_free(&gate.findings);
    memset(&gate, 0, sizeof gate);
    for (size_t i = 0; i < REPORTS; i++)
        tc_buf_free(&reports[i]);
    return 0;
}

static json_t *add_case(const char *name, enum tc_row_verdict verdict)
{
    if (!gate.result)
        gate.result = json_object();
    return add_row(gate.result, name, verdict);
}

/* The nth finding is called bug-N. */
static struct tc_found *add_finding(enum tc_found_state state, enum tc_harm harm, const char *oracle)
{
    struct tc_found found = {.state = state, .harm = harm, .has_traitors = true, .traitors = 1};
    const uint32_t number = gate.findings.count;
    tc_buf_format(&found.id, "%s/%u", oracle, number);
    tc_buf_format(&found.name, "bug-%u", number);
    tc_buf_format(&found.headline, "bug %u struck", number);
    tc_buf_format(&found.file, "findings/bug-%u.lua", number);
    tc_buf_format(&found.repeat, "turncoat run %u.lua", number);
    tc_buf_add(&found.oracle, oracle);
    tc_found_add_case(&found, "hunt");
    json_t *run = add_case("hunt", tc_found_fails(&found) ? TC_ROW_VIOLATED : TC_ROW_KNOWN);
    tc_json_set_text(run, "id", tc_buf_get(&found.id));
    return tc_found_add(&gate.findings, &found);
}

static void write_reports(void)
{
    struct tc_summary summary = {0};
    struct tc_document document;
    tc_found_sort(&gate.findings);
    tc_json_set(gate.result, "findings", tc_found_write(&gate.findings));
    judge_rows(gate.result, gate.interrupted);
    tc_result_add_text(gate.result, "", false, false, &reports[TERMINAL]);
    tc_result_add_text(gate.result, "", false, true, &reports[VERBOSE]);
    tc_result_add_file(gate.result, "", TC_JUNIT, &reports[JUNIT]);
    tc_result_summarise(gate.result, "", &summary);
    tc_summary_details(tc_doc_begin(&document, NULL), &summary);
    tc_doc_page(&document, &reports[PAGE]);
    tc_doc_markdown(&document, &reports[MARKDOWN]);
    tc_ci_annotations(&(struct tc_ci){.findings = gate.findings}, &reports[ANNOTATIONS]);
    tc_doc_free(&document);
    tc_summary_free(&summary);
}

static const char *expect_text(enum report report, const char *part)
{
    const char *text = tc_buf_get(&reports[report]), *place = strstr(text, part);
    if (!place)
        fail_msg("expected \"%s\" in:\n%s", part, text);
    return place;
}

static unsigned count_text(enum report report, const char *part)
{
    unsigned count = 0;
    for (const char *at = tc_buf_get(&reports[report]); (at = strstr(at, part)); at++)
        count++;
    return count;
}

static void the_terminal_counts_and_lists_the_findings(void **state)
{
    tc_buf_add(&add_finding(TC_FOUND_KNOWN, TC_HARM_HALT, "progress")->status, "until 2027-03-01");
    struct tc_found *fork = add_finding(TC_FOUND_NEW, TC_HARM_FORK, "agreement");
    fork->age = TC_AGE_INTRODUCED;
    fork->rate = (struct tc_rate){9, 10};
    fork->base_rate = (struct tc_rate){0, 10};
    tc_found_add_case(fork, "twins");
    tc_buf_add(&fork->logged, "view.go:212 invalid proposal");
    tc_buf_add(&fork->bisect, "turncoat gate --bisect");
    tc_json_set_text(gate.result, "accept", "turncoat gate --accept bug-1");
    write_reports();
    expect_text(TERMINAL,
                "Failed: 1 new finding, 1 known. The first is a fork (oracle agreement).\n"
                "  new    fork  bug 1 struck. One traitor suffices. Seen in 2 cases.\n"
                "               only these runs logged  view.go:212 invalid proposal\n"
                "               could follow   Clients of different replicas can see different histories.\n"
                "               cases          hunt, twins\n"
                "               introduced     9 of 10 runs of this build show it, and 0 of 10 of the base build.\n"
                "               name           bug-1\n"
                "               repeat         turncoat run 1.lua\n"
                "               bisect         turncoat gate --bisect\n"
                "  known  halt  bug 0 struck. One traitor suffices. Seen in \"hunt\".\n"
                "               findings/bug-0.lua, until 2027-03-01\n"
                "  to accept      turncoat gate --accept bug-1\n");
    assert_int_equal(count_text(ANNOTATIONS, "\n"), 1);
}

static void no_report_loses_a_finding_and_the_gravest_is_first(void **state)
{
    for (unsigned i = 0; i < 20; i++) {
        add_finding(TC_FOUND_NEW, TC_HARM_HALT, "progress");
        tc_outcome_note(gate.result, "The waiver %u was not used.", i);
    }
    add_finding(TC_FOUND_RETURNED, TC_HARM_FORK, "agreement");
    tc_json_set_text(add_case("slow", TC_ROW_THRESHOLD), "text", "the latency doubled");
    gate.interrupted = true;
    write_reports();
    for (enum report report = 0; report < REPORTS; report++)
        for (uint32_t i = 1; i < gate.findings.count; i++)
            assert_true(expect_text(report, "bug 20 struck") <
                        expect_text(report, gate.findings.items[i].headline.data));
    expect_text(TERMINAL, "Failed: 20 new findings, 1 returned. The gravest is a fork (oracle agreement).");
    expect_text(TERMINAL, "also failed    \"slow\": the latency doubled");
    assert_int_equal(count_text(TERMINAL, "was not used"), 20);
    assert_int_equal(count_text(ANNOTATIONS, "\n"), TC_CI_ANNOTATIONS_MAX);
}

static void a_green_gate_names_what_it_lets_pass(void **state)
{
    add_finding(TC_FOUND_WAIVED, TC_HARM_SAFETY, "lock");
    add_finding(TC_FOUND_WAIVED, TC_HARM_HALT, "progress");
    add_finding(TC_FOUND_FIXED, TC_HARM_HALT, "progress");
    for (unsigned i = 0; i < 5; i++)
        add_finding(TC_FOUND_FIXED, TC_HARM_CRASH, "crashes")->rate.runs = 1;
    write_reports();
    expect_text(TERMINAL, "Passed: no new finding, 2 waived, 6 fixed.");
    expect_text(TERMINAL, "lock/0");
    expect_text(TERMINAL, "progress/1");
    expect_text(TERMINAL, "findings/bug-2.lua");
    expect_text(TERMINAL, "5 findings pass as regression tests");
    expect_text(PAGE, "findings/bug-7.lua");
    expect_text(JUNIT, "failures=\"0\" errors=\"0\" skipped=\"8\"");
    assert_int_equal(reports[ANNOTATIONS].len, 0);
}

static void the_row_of_a_crash_has_its_last_words(void **state)
{
    tc_buf_add(&add_finding(TC_FOUND_KNOWN, TC_HARM_CRASH, "crashes")->last_words, "wrong checksum");
    write_reports();
    assert_true(expect_text(PAGE, "wrong checksum") < expect_text(PAGE, "<details"));
}

static void a_known_finding_does_not_hide_an_error(void **state)
{
    add_finding(TC_FOUND_KNOWN, TC_HARM_FORK, "agreement");
    add_case("restart", TC_ROW_ERROR);
    write_reports();
    assert_true(expect_text(TERMINAL, "Error: turncoat could not complete") < expect_text(TERMINAL, "bug 0 struck"));
}

static void only_a_committed_file_is_annotated(void **state)
{
    char root[PATH_MAX];
    assert_non_null(realpath(TC_SOURCE_DIR, root));
    setenv("GITHUB_WORKSPACE", root, 1);
    for (enum tc_found_state kind = TC_FOUND_NEW; kind <= TC_FOUND_RETURNED; kind++) {
        struct tc_found *found = add_finding(kind, TC_HARM_HALT, "progress");
        tc_buf_free(&found->file);
        tc_buf_add(&found->file, TC_SOURCE_DIR "/README.md");
    }
    write_reports();
    expect_text(ANNOTATIONS, "::error title=new finding%3A bug-0::");
    expect_text(ANNOTATIONS, "::error title=returned finding%3A bug-1,file=README.md::");
}

static void quoted_logs_stay_text(void **state)
{
    static const char line[] = "\033[2J`<script>x</script> ]]> [a](b)\r\n::error::x\n[[ATTACHMENT|key]] the end";
    struct tc_found *crash = add_finding(TC_FOUND_NEW, TC_HARM_CRASH, "crashes");
    tc_buf_add(&crash->last_words, line);
    tc_buf_add(&crash->logged, line);
    write_reports();
    for (enum report report = 0; report < REPORTS; report++) {
        assert_true(count_text(report, "the end") >= 2);
        assert_int_equal(count_text(report, "\033") + count_text(report, "\n::error::x"), 0);
    }
    for (enum report report = PAGE; report <= JUNIT; report++)
        assert_int_equal(count_text(report, "<script>x"), 0);
    assert_int_equal(count_text(MARKDOWN, "[a](b)"), 0);
    assert_null(strstr(expect_text(JUNIT, "<system-out>"), "[[ATTACHMENT|key"));
}

static void a_group_is_one_row_that_names_its_members(void **state)
{
    tc_buf_add(&add_finding(TC_FOUND_NEW, TC_HARM_FORK, "agreement")->follows, "lock/1");
    tc_buf_add(&add_finding(TC_FOUND_NEW, TC_HARM_SAFETY, "lock")->check, "Check the lock.");
    tc_found_group(&gate.findings);
    write_reports();
    expect_text(TERMINAL, "Failed: 1 new finding. It is a fork (oracle agreement).\n");
    expect_text(TERMINAL, "             first mistake  bug 1 struck.\n"
                          "             what to check  Check the lock.\n"
                          "             includes       bug-1: bug 1 struck\n"
                          "             name           bug-0\n");
    for (enum report report = TERMINAL; report <= MARKDOWN; report++) {
        expect_text(report, "bug-1: bug 1 struck");
        assert_int_equal(count_text(report, "bug 1 struck. One traitor"), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_terminal_counts_and_lists_the_findings, clear_gate),
        cmocka_unit_test_teardown(no_report_loses_a_finding_and_the_gravest_is_first, clear_gate),
        cmocka_unit_test_teardown(a_green_gate_names_what_it_lets_pass, clear_gate),
        cmocka_unit_test_teardown(the_row_of_a_crash_has_its_last_words, clear_gate),
        cmocka_unit_test_teardown(a_known_finding_does_not_hide_an_error, clear_gate),
        cmocka_unit_test_teardown(only_a_committed_file_is_annotated, clear_gate),
        cmocka_unit_test_teardown(a_group_is_one_row_that_names_its_members, clear_gate),
        cmocka_unit_test_teardown(quoted_logs_stay_text, clear_gate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
