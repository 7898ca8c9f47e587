/* The documents of hunts, probes and sweeps follow the fields of a result, whatever its sentences say. */
#include "proxy/runner/sources/sweep/verdict.h"
#include "reports/document/write.h"
#include "reports/result/probe.h"
#include "reports/result/result.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void expect_text(const struct tc_buf *out, const char *text)
{
    assert_false(out->failed);
    if (!strstr(tc_buf_get(out), text))
        fail_msg("expected '%s' in:\n%s", text, tc_buf_get(out));
}

static void expect_evidence(json_int_t head, const char *on_terminal, const char *on_page)
{
    struct tc_buf terminal = {0}, page = {0};
    json_t *result = json_pack("{s[{ss s[s] s[I]}]}", "questions", "answer", "accepted", "evidence", "a: {b}: c",
                               "evidence_heads", head);
    tc_result_add_text(result, "out", false, true, &terminal);
    tc_result_add_file(result, "", TC_PAGE, &page);
    expect_text(&terminal, on_terminal);
    expect_text(&page, on_page);
    tc_buf_free(&terminal);
    tc_buf_free(&page);
    json_decref(result);
}

static void evidence_is_folded_after_its_head(void **state)
{
    expect_evidence(6, " a: {b}\n", "<summary>a: {b}</summary>");
}

static void evidence_with_an_impossible_head_stays_whole(void **state)
{
    static const json_int_t heads[] = {-1, 0, 8, 9, INT64_MAX};
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++)
        expect_evidence(heads[i], " a: {b}: c\n", "<li>a: {b}: c</li>");
}

static void a_probe_leads_with_its_verdict(void **state)
{
    static const struct {
        const char *probe, *name, *answer;
        int ended;
        const char *lead, *part;
    } rows[] = {
        {"votes", "commit-twice", "refused", 0, "Passed: ", "\nPASS "},
        {"votes", "commit-twice", "refused", 130, "Interrupted: ", "\nINTERRUPTED "},
        {"votes", "commit-twice", "accepted", 130, "Failed: a replica counted the same vote twice", "\nFAIL "},
        {"votes", "commit-twice", "stuck", 0, "Failed: a replica stopped working", "log"},
        {"votes", "commit-twice", "inconclusive", 0, "Inconclusive: ", "another --seed"},
        {"votes", "commit-stranger", "accepted", 0, "Failed: ", "unknown key"},
        {"mine", "commit-stranger", "accepted", 0, "Failed: a replica acted on an invalid message", "protocol allows"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_buf out = {0};
        json_t *result = json_pack("{s[{ss ss ss}]}", "questions", "probe", rows[i].probe, "name", rows[i].name,
                                   "answer", rows[i].answer);
        tc_probe_judge(result, rows[i].ended);
        tc_result_add_text(result, "out", false, false, &out);
        expect_text(&out, rows[i].part);
        assert_memory_equal(tc_buf_get(&out), rows[i].lead, strlen(rows[i].lead));
        tc_buf_free(&out);
        json_decref(result);
    }
}

static void only_findings_with_a_rule_have_it_in_their_name(void **state)
{
    struct tc_buf junit = {0};
    json_t *result = json_pack("{s[] s[{ss ss ss} {ss ss}]}", "questions", "findings", "oracle", "justification",
                               "rule", "x", "because", "against x", "oracle", "checks", "because", "rule of thumb");
    tc_result_add_file(result, "out", TC_JUNIT, &junit);
    expect_text(&junit, "name=\"oracle justification, against x\"");
    expect_text(&junit, "name=\"oracle checks\"");
    tc_buf_free(&junit);
    json_decref(result);
}

static void only_measures_with_a_spread_have_a_column_for_it(void **state)
{
    struct tc_buf terminal = {0};
    json_t *point = json_pack("{ss s{si} s{s{si si si}}}", "verdict", "holds", "values", "n", 4, "measures", "a",
                              "median", 2, "least", 1, "most", 3);
    json_t *result = json_pack("{s[{ss}] s[{ss} {ss}] s[o]}", "variables", "name", "n", "measures", "label", "a",
                               "label", "b", "points", point);
    tc_result_add_text(result, "out", false, true, &terminal);
    expect_text(&terminal, "\n  n  a           b  verdict\n"
                           "  4  2 (1 to 3)  ?  holds\n");
    tc_buf_free(&terminal);
    json_decref(result);
}

/* Takes over the violation. */
static bool is_shown(json_t *violation, const char *text)
{
    json_auto_t *hunt =
        json_pack("{s:i, s:i, s:s, s:[o]}", "hunt", 1, "exit", 1, "world", "sim", "violations", violation);
    TC_AUTO(tc_buf) terminal = {0};
    tc_result_add_text(hunt, "missing", false, true, &terminal);
    return strstr(tc_buf_get(&terminal), text) != NULL;
}

static void a_hunt_does_not_repeat_a_rule_as_the_reason(void **state)
{
    assert_true(is_shown(json_pack("{s:s}", "because", "rule of thumb"), "rule of thumb"));
    assert_false(is_shown(json_pack("{s:s, s:b}", "because", "against x", "has_rule", true), "against x"));
}

static void a_hunt_offers_no_recording_that_it_lacks(void **state)
{
    assert_false(is_shown(json_pack("{s:s, s:b}", "dir", "found/1", "stored", true), "decisions.jsonl"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(evidence_is_folded_after_its_head),
        cmocka_unit_test(evidence_with_an_impossible_head_stays_whole),
        cmocka_unit_test(a_probe_leads_with_its_verdict),
        cmocka_unit_test(only_findings_with_a_rule_have_it_in_their_name),
        cmocka_unit_test(only_measures_with_a_spread_have_a_column_for_it),
        cmocka_unit_test(a_hunt_does_not_repeat_a_rule_as_the_reason),
        cmocka_unit_test(a_hunt_offers_no_recording_that_it_lacks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
