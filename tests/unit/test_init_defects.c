/* What 'turncoat init' makes of programs with defects. The cases are in tests/init/defects.lua. */
#include "proxy/base/noun.h"
#include "proxy/commands/init/init.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void run_case(const char *name)
{
    char options[128];
    struct tc_error err = {0};
    snprintf(options, sizeof options, "{\"name\": \"%s\"}", name);
    const struct tc_init_request request = {
        .lua_dir = TC_SOURCE_LUA_DIR, .module = "../../tests/init/defects", .options = options, .jobs = 1};
    if (tc_init_run(&request, &err) != 0)
        fail_msg("%s: %s", name, err.text);
}

static void a_defect_keeps_its_line(void **state)
{
    run_case("states");
    run_case("forks");
    run_case("few_contents");
    run_case("skips_and_halts");
    run_case("double_votes");
}

static void a_wrong_signature_is_a_question(void **state)
{
    run_case("signatures");
}

static void the_suite_has_each_case_that_can_run(void **state)
{
    run_case("each_need_can_be_met");
    run_case("second_without_content");
    run_case("restart_needs_a_disk");
    run_case("experiments_replace_the_hunt");
    run_case("kvstore_gets_no_repeated_double_votes");
    run_case("nights_keep_their_corpus");
    run_case("halts_keep_their_cases");
    run_case("broken_catch_up_keeps_late_join");
    run_case("lacks_are_named");
    run_case("untested_lines");
}

static void a_short_quorum_may_be_a_matter_of_weights(void **state)
{
    run_case("weights");
}

static void a_numeric_type_has_a_noun(void **state)
{
    assert_string_equal(tc_noun_of_type("1").text, "type-1 message");
    assert_string_equal(tc_noun_of_type("echo").text, "echo");
    run_case("nouns");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_defect_keeps_its_line),
        cmocka_unit_test(a_wrong_signature_is_a_question),
        cmocka_unit_test(the_suite_has_each_case_that_can_run),
        cmocka_unit_test(a_short_quorum_may_be_a_matter_of_weights),
        cmocka_unit_test(a_numeric_type_has_a_noun),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
