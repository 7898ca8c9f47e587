/* The identities of a probe's findings, its verdict without them, and what the map does with a finding. */
#include "proxy/runner/sources/probe/map.h"
#include "reports/result/probe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define QUESTIONS(list)      "{'questions':[" list "]}"
#define QUESTION(name, rest) "{'probe':'votes','name':'" name "'," rest "}"
#define CRASHED(id)          "'answer':'stuck','oracle':'crashes','id':'" id "'"
#define MAP(cells, findings) "{'reactions':{'cells':[" cells "],'findings':[" findings "]}}"
#define CELL(variant, rest)  "{'scene':'steady','type':'vote','field':'view','variant':'" variant "'," rest "}"
#define FORBIDDEN            "'kind':'forbidden','answer':'accepted','tolerated':true"
#define LOST                 "'status':'changed','answer':'accepted','before':'refused'"
#define SAME                 CELL("large", "'status':'same','answer':'refused'")

/* The text has ' for ". */
static json_t *parse(const char *quoted)
{
    char text[1024];
    snprintf(text, sizeof text, "%s", quoted);
    for (char *at = strchr(text, '\''); at; at = strchr(at, '\''))
        *at = '"';
    json_t *value = json_loads(text, 0, NULL);
    assert_non_null(value);
    return value;
}

static void test_each_cause_is_listed_once(void **state)
{
    static const struct {
        const char *result, *listed;
        int rest; /* the exit code without the findings */
    } rows[] = {
        {QUESTIONS(QUESTION("a", "'answer':'accepted','oracle':'justification','id':'x'")),
         "new forgery probe/votes a accepted;", 0},
        {QUESTIONS(QUESTION("a", "'answer':'accepted','oracle':'agreement','id':'x'")),
         "new forgery probe/votes a accepted;new fork x;", 0},
        {QUESTIONS(QUESTION("a", CRASHED("x")) "," QUESTION("b", CRASHED("x")) "," QUESTION("c", CRASHED("y"))),
         "new crash x;new crash y;", 0},
        {QUESTIONS(QUESTION("a", "'answer':'stuck'") ",{'answer':'inconclusive'}"), "new halt probe/votes a stuck;", 3},
        {QUESTIONS(QUESTION("a", CRASHED("x")) ",{'answer':'inconclusive','crashed':true}"), "new crash x;", 3},
        {"{'error':'interrupted','ended':130,'findings':[{'oracle':'agreement','cause':'fork'}]}",
         "new fork agreement/fork;", 130},
        {"{'error':'budget','ended':3,'exit':1,'findings':[{'oracle':'agreement','id':'x'}]}", "new fork x;", 3},
        {"{'error':'unknown','exit':1,'findings':[{'oracle':'agreement','id':'x'}]}", "new fork x;", 70},
        {"{'waived_findings':[{'oracle':'lock','id':'x','waived':true}]}", "waived safety x;", 3},
        {MAP(SAME, CELL("-1", FORBIDDEN) "," CELL("zero", FORBIDDEN) "," CELL("+1", FORBIDDEN ",'waived':true")),
         "new forgery reactions/vote view -1 accepted;waived forgery reactions/vote view +1 accepted;", 0},
        {MAP(SAME, CELL("+1", "'kind':'crash','tolerated':false")), "", 0},
        {MAP(CELL("+1", LOST) "," CELL("-1", LOST), ""), "new forgery changed/vote view now accepted;", 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_found_list list = {0};
        struct tc_buf text = {0};
        json_t *result = parse(rows[i].result), *rest = tc_probe_without_findings(result);
        tc_found_of_probe(result, "out", &list);
        for (uint32_t k = 0; k < list.count; k++)
            tc_buf_format(&text, "%s %s %s;", tc_found_state_name(list.items[k].state),
                          tc_harm_name(list.items[k].harm), tc_buf_get(&list.items[k].id));
        assert_string_equal(tc_buf_get(&text), rows[i].listed);
        assert_int_equal(tc_json_integer(rest, "exit"), rows[i].rest);
        tc_buf_free(&text);
        tc_found_list_free(&list);
        json_decref(result);
        json_decref(rest);
    }
}

/* The first gate may list a crash beside the questions, and the next one as an answer. One file must cover both. */
static void test_a_provoked_crash_has_one_mix_in_each_form(void **state)
{
    static const struct {
        const char *result, *mix;
    } rows[] = {
        {QUESTIONS(QUESTION("a", CRASHED("x") ",'preceded_by':['traitor+cut']")), "traitor"},
        {"{'findings':[{'oracle':'crashes','id':'x','preceded_by':['traitor+cut']}]}", "traitor"},
        {"{'findings':[{'oracle':'crashes','id':'x','preceded_by':['past-traitor+cut']}]}", "traitor"},
        {"{'findings':[{'oracle':'crashes','id':'x','preceded_by':['nothing']}]}", "nothing"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_found_list list = {0};
        json_t *result = parse(rows[i].result);
        tc_found_of_probe(result, "out", &list);
        assert_true(list.items[0].mixes == TC_MIX_BIT(tc_mix_parse(rows[i].mix)));
        tc_found_list_free(&list);
        json_decref(result);
    }
}

static struct tc_map_type make_type(const char *reports)
{
    return (struct tc_map_type){.scene = "steady", .name = "vote", .cells = json_object(), .reports = parse(reports)};
}

#define CRASH(variant, id) "'view\\t" variant "':{'answer':'crashes','finding':'crash','id':'" id "'}"

static void test_an_interrupted_map_keeps_each_distinct_crash(void **state)
{
    struct tc_map_type type = make_type("{" CRASH("+1", "x") "," CRASH("-1", "y") "," CRASH("large", "x") "}");
    json_auto_t *outcome = json_object();
    tc_map_close_type(&type, outcome);
    const json_t *found = json_object_get(outcome, "found");
    assert_int_equal(json_array_size(found), 2);
    assert_int_equal(tc_json_integer(json_array_get(found, 0), "count"), 2);
    assert_true(tc_json_true(json_array_get(found, 1), "unconfirmed"));
}

static void test_only_a_stricter_answer_counts_as_a_fix(void **state)
{
    static const struct {
        const char *before, *answer;
        bool allows_fixes, is_fix;
    } rows[] = {
        {"accepted", "refused", true, true},
        {"accepted", "refused", false, false},
        {"crashes", "survives", true, true},
        {"refused", "accepted", true, false},
        {"refused", "blocks", true, false},
        {"1", "2", true, true},
        {"2", "1", true, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char reports[80];
        snprintf(reports, sizeof reports, "{'view\\t+1':{'answer':'%s'}}", rows[i].answer);
        struct tc_map_type type = make_type(reports);
        json_auto_t *outcome = json_object();
        json_t *cell = tc_map_cell(&type, "view\t+1");
        tc_json_set(cell, "before", json_string(rows[i].before));
        type.allows_fixes = rows[i].allows_fixes;
        tc_map_settle_stage(&type);
        assert_string_equal(tc_json_string(cell, "status"), rows[i].is_fix ? "skipped" : "");
        tc_map_close_type(&type, outcome);
    }
}

static void test_a_command_can_name_any_cell(void **state)
{
    static const char name[] = "lost:a%3ab:c%2c%25:zero:crashes";
    struct tc_error err = {0};
    json_t *part;
    assert_int_equal(tc_map_parse_part(name, &part, &err), 0);
    assert_string_equal(tc_json_string(part, "field"), "c,%");
    tc_json_set(part, "attack", json_string("attacks/a.lua"));
    tc_map_set_repeat(NULL, part);
    assert_non_null(strstr(tc_json_string(part, "repeat"), name));
    json_decref(part);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_cause_is_listed_once),
        cmocka_unit_test(test_a_provoked_crash_has_one_mix_in_each_form),
        cmocka_unit_test(test_an_interrupted_map_keeps_each_distinct_crash),
        cmocka_unit_test(test_only_a_stricter_answer_counts_as_a_fix),
        cmocka_unit_test(test_a_command_can_name_any_cell),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
