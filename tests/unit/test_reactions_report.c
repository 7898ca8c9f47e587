/* The verdict and the reports of a probe with a map, and of a gate with such a probe. Each test changes a copy of
 * golden/reactions.json. */
#define _GNU_SOURCE
#include "reports/document/write.h"
#include "reports/result/probe.h"
#include "reports/result_read.h"
#include "result_fixture.h"
#include "tests/lib/wording.h"

#define OUTCOME                                                                                                        \
    "Failed: node3 now accepts a round change whose prepared certificate has a wrong signature. It refused that "      \
    "before.\n"                                                                                                        \
    "  what changed   turncoat/reactions.tsv:212, in the scene \"a value was prepared, and the leader changes\"\n"     \
    "  if intended    turncoat probe --cluster turncoat/cluster.lua --update\n"
#define SAME    "'status':'same'"
#define OPEN    "'status':'open','answer':null"
#define OF_TYPE "'field':'-','text':'a commit',"
#define CRASH                                                                                                          \
    "'name':'commit-crash','kind':'crash','answer':'crashes','scene':'steady','text':'a commit without a "             \
    "view','replica':1,'tolerated':true,'traitors':1"

/* `members` is JSON without the braces, and with ' for ". */
static json_t *patch(json_t *object, const char *members)
{
    char text[1024];
    snprintf(text, sizeof text, "{%s}", members);
    for (char *at = strchr(text, '\''); at; at = strchr(at, '\''))
        *at = '"';
    assert_int_equal(json_object_update_new(object, json_loads(text, 0, NULL)), 0);
    return object;
}

/* Patches the first cell and the map, and adds a finding unless that is NULL. */
static json_t *make_result(const char *cell, const char *map, const char *finding)
{
    json_t *result = json_load_file(TC_SOURCE_DIR "/tests/golden/reactions.json", 0, NULL);
    patch(json_array_get(tc_probe_get_map(result, "cells"), 0), cell);
    json_t *reactions = patch(json_object_get(result, "reactions"), map);
    if (finding)
        json_array_append_new(json_object_get(reactions, "findings"), patch(json_object(), finding));
    tc_probe_judge(result, 0);
    assert_int_equal(tc_result_check(result, "result.json", NULL), 0);
    return result;
}

static void assert_has(const struct tc_buf *text, const char *part)
{
    if (text->failed || !strstr(tc_buf_get(text), part))
        fail_msg("expected \"%s\" in:\n%s", part, tc_buf_get(text));
}

static void test_verdicts_agree_in_summary_and_junit(void **state)
{
    static const struct {
        const char *cell, *map, *finding;
        int code;
        const char *summary;
    } rows[] = {
        {"", "", NULL, 1, OUTCOME "FAIL"},
        {"", "", CRASH, 1, OUTCOME "  also failed    crash  node2 crashes on a commit without a view"},
        {"'before':'blocks'", "", NULL, 1, "It refused that"},
        {"'tolerated':false", "", NULL, 1, "used more traitors"},
        {"", "'file':null,'against':'old'", NULL, 1, "with old, in the scene"},
        {"", "'written':true", NULL, 0, "the map was updated"},
        {"", "'written':true", CRASH, 1, "Failed: node2 crashes"},
        {SAME, "", NULL, 0, "react as turncoat/reactions.tsv says"},
        {SAME, "", CRASH ",'known':true", 1, "used no more traitors"},
        {SAME, "", CRASH ",'waived':true", 0, "waived: commit-crash"},
        {SAME, "", CRASH ",'tolerated':false", 0, "commit-crash on a commit"},
        {"'status':'new'", "", NULL, 0, "adds:\n                 round_change.certificate.votes[].signature"},
        {"'status':'gone','answer':null", "", NULL, 0, "No longer in the messages: round_change."},
        {"'status':'new'", "'compared':false,'written':true", NULL, 0, "what to do     Commit turncoat/reactions.tsv"},
        {"'status':'new'", "'compared':false", CRASH, 1, "once there is no new finding"},
        {SAME ",'type':'-','answer':'unreached'", "", NULL, 0, "did not reach: prepared"},
        {OPEN, "", NULL, 3, "could not check the reaction to a round change"},
        {OPEN ",'before':null", "", NULL, 0, "1 open"},
        {"", "'cells':[]", NULL, 3, "no variant of any message"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *result = make_result(rows[i].cell, rows[i].map, rows[i].finding);
        struct tc_buf text = {0};
        tc_result_add_text(result, "out", false, false, &text);
        assert_has(&text, rows[i].summary);
        assert_int_equal(tc_json_integer(result, "exit"), rows[i].code);
        tc_result_add_file(result, "out", TC_JUNIT, &text);
        assert_int_equal(strstr(text.data, "<failure") != NULL, rows[i].code == 1);
        assert_int_equal(strstr(text.data, "<error") != NULL, rows[i].code == 3);
        tc_buf_free(&text);
        json_decref(result);
    }
}

static void test_headlines(void **state)
{
    static const char *const cells[] = {
        "'answer':'refused','before':'accepted','text':'','replica':null",
        "'answer':'blocks','before':'disconnects'",
        "'answer':'does propose(view+1,new)','before':'blocks'",
        "'answer':'crashes','before':'survives','text':'a\\nb\\u001b'",
        OF_TYPE "'variant':'count','answer':'1','before':'2'",
        OF_TYPE "'variant':'count','answer':'none','before':'2'",
        OF_TYPE "'variant':'count','answer':'3','before':'none'",
        OF_TYPE "'variant':'count','answer':'unreached','before':'2'",
        OF_TYPE "'variant':'count','answer':'unreached','type':'-'",
        OF_TYPE "'variant':'genuine','answer':'nothing','before':'does decide'",
        OF_TYPE "'variant':'silence','answer':'nothing','before':'does view_change'",
        OF_TYPE "'variant':'restart','answer':'does prepare','before':'nothing'",
        OF_TYPE "'variant':'silence','status':'same','name':'x','kind':'crash'",
        OF_TYPE "'variant':'restart','status':'same','name':'x','kind':'restart'",
        "'status':'same','name':'x','kind':'forbidden'",
        "'status':'same','name':'x','kind':'unchecked','text':'a commit without a view'",
    };
    for (size_t i = 0; i < sizeof cells / sizeof *cells; i++) {
        json_t *result = make_result(cells[i], "", NULL);
        TC_AUTO(tc_summary) summary = {0};
        tc_item_explain(result, json_array_get(tc_probe_get_map(result, "cells"), 0), &summary);
        assert_wording(tc_buf_get(&summary.headline));
        json_decref(result);
    }
}

static void test_a_large_map_is_drawn_escaped_and_hides_no_finding(void **state)
{
    json_t *result = make_result("'field':'<u>.x'", "", CRASH ",'attack':'runs/1/attack.lua'");
    json_t *cells = tc_probe_get_map(result, "cells");
    struct tc_buf text = {0};
    for (int i = 0; i < 300; i++) {
        json_t *cell = json_deep_copy(json_array_get(cells, 0));
        tc_json_set(cell, "type", json_sprintf("<u>%d", i));
        json_array_append_new(cells, cell);
    }
    tc_result_add_file(result, "", TC_PAGE, &text);
    assert_has(&text, ">&lt;u&gt;299</td>");
    assert_has(&text, ">refused → accepted<");
    assert_has(&text, "href=\"./runs/1/attack.lua\"");
    tc_result_add_file(result, "out", TC_JUNIT, &text);
    assert_has(&text, "name=\"reactions/commit-crash\"");
    assert_has(&text, "201 more cells");
    assert_null(strstr(text.data, "<u>"));
    tc_result_add_text(result, "out", false, true, &text);
    assert_has(&text, "attack     out/runs/1/attack.lua");
    assert_has(&text, "if intended    turncoat probe");
    tc_buf_free(&text);
    json_decref(result);
}

/* The summary of a gate whose first case has the verdict `other`, and whose second is this probe. */
static void check_gate(json_t *probe, enum tc_row_verdict other, int code, const char *summary)
{
    TC_AUTO(tc_buf) text = {0};
    json_array_append_new(json_object_get(probe, "questions"), patch(json_object(), "'answer':'refused'"));
    json_t *twins = make_case("twins", json_pack("{ss}", "status", tc_row_word(other)));
    json_auto_t *gate =
        play_gate(json_pack("{s[oo]}", "cases", twins, make_case("probe", tc_outcome_of_probe(probe, "out/probe"))));
    const json_t *runs = json_object_get(tc_json_find(json_object_get(gate, "cases"), "name", "probe"), "results");
    assert_int_equal(tc_json_integer(json_array_get(runs, 0), "exit"), code);
    json_decref(probe);
    tc_result_add_text(gate, "out/gate", false, false, &text);
    assert_has(&text, summary);
}

static void test_a_gate_leads_with_the_change_and_asks_to_commit_a_new_map(void **state)
{
    const char *recorded = "'compared':false,'written':true";
    check_gate(make_result("", "", NULL), TC_ROW_VIOLATED, 1, "  also failed    \"twins\"");
    check_gate(make_result("", "", NULL), TC_ROW_VIOLATED, 1, "  what changed   turncoat/reactions.tsv:");
    check_gate(make_result(OPEN, "", NULL), TC_ROW_PASSED, 3, "Inconclusive: turncoat could not check");
    check_gate(make_result(SAME, recorded, NULL), TC_ROW_PASSED, 0, "what to do     Commit turncoat/reactions.tsv");
    check_gate(make_result(SAME, recorded, NULL), TC_ROW_VIOLATED, 0, "note           Commit turncoat/reactions.tsv");
    check_gate(make_result("'status':'new'", "", NULL), TC_ROW_PASSED, 0, "lack these fields");
    check_gate(make_result(SAME, "", CRASH ",'waived':true"), TC_ROW_PASSED, 0, "waived: commit-crash");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdicts_agree_in_summary_and_junit),
        cmocka_unit_test(test_headlines),
        cmocka_unit_test(test_a_large_map_is_drawn_escaped_and_hides_no_finding),
        cmocka_unit_test(test_a_gate_leads_with_the_change_and_asks_to_commit_a_new_map),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
