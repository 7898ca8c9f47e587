/* What the frame of the report says about any result with tests. */
#include "reports/result/result.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define GATE  "'gate':'g','cases':[{'name':'a','verdict':'passed'}]"
#define HUNT  "'hunt':1,'complete':true,'total':{'runs':1,'bitten':1},'strategies':[{'name':'s','bitten':1}]"
#define PROBE "'questions':[{'answer':'refused'}]"
#define SWEEP "'points':[{'verdict':'holds','runs':[{'verdict':'holds','exit':0}]}]"

static const char *const kinds[] = {GATE, HUNT, PROBE, SWEEP};

/* Both arguments are members of JSON with ' for ". */
static json_t *make_result(const char *kind, const char *members)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "{%s,%s}", kind, members);
    for (char *at = strchr(text.data, '\''); at; at = strchr(at, '\''))
        *at = '"';
    json_t *result = json_loads(text.data, 0, NULL);
    assert_true(tc_result_has_tests(result));
    return result;
}

/* Whether the short text or the JUnit file has this part. */
static bool is_shown(const char *kind, const char *members, const char *part)
{
    json_auto_t *result = make_result(kind, members);
    TC_AUTO(tc_buf) text = {0};
    tc_result_add_text(result, "out", false, false, &text);
    tc_result_add_file(result, "out", TC_JUNIT, &text);
    assert_false(text.failed);
    return strstr(tc_buf_get(&text), part) != NULL;
}

static void test_a_part_is_not_shown_as_the_whole(void **state)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        assert_true(is_shown(kinds[i], "'exit':0,'shard':1,'shards':3", "only the shard 1/3"));
        assert_true(is_shown(kinds[i], "'exit':3,'shards':3,'shards_merged':2", "only 2 of the 3 shards"));
        assert_true(is_shown(kinds[i], "'exit':3,'missing':'time was over'", "missing, because time was over."));
        assert_false(is_shown(kinds[i], "'exit':0,'shard':0,'shards':1", "shard"));
        assert_false(is_shown(kinds[i], "'exit':0,'shards':3,'shards_merged':3", "shard"));
    }
}

static void test_junit_is_green_only_if_the_command_is(void **state)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        assert_true(is_shown(kinds[i], "'exit':0", "failures=\"0\" errors=\"0\""));
        assert_true(is_shown(kinds[i], "'exit':3,'missing':'time was over'", "errors=\"1\""));
        assert_true(is_shown(kinds[i], "'exit':130", "errors=\"1\""));
    }
}

static void test_a_hunt_has_a_test_for_any_oracle_that_failed(void **state)
{
    const char *members = "'exit':1,'violations':[{'id':'mine/x','oracle':'mine','rule':'x','text':'why',"
                          "'strategies':{'s':{'runs':1}}}]";
    assert_true(is_shown(HUNT, members, "name=\"s mine\""));
    assert_true(is_shown(HUNT, members, "<failure type=\"violated\" message=\"mine (x): why\""));
}

static void test_a_result_without_an_exit_code_is_no_pass(void **state)
{
    json_auto_t *failed = make_result(GATE, "'verdict':'threshold'");
    json_auto_t *unknown = make_result(GATE, "'verdict':'other'");
    assert_int_equal(tc_result_exit_code(failed), 2);
    assert_int_equal(tc_result_exit_code(unknown), 70);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_part_is_not_shown_as_the_whole),
        cmocka_unit_test(test_junit_is_green_only_if_the_command_is),
        cmocka_unit_test(test_a_hunt_has_a_test_for_any_oracle_that_failed),
        cmocka_unit_test(test_a_result_without_an_exit_code_is_no_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
