/* How the finding of a walking attack names its point. */
#include "reports/page/found_run.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void test_only_a_confirmed_point_is_short(void **state)
{
    (void)state;
    struct tc_found_list list = {0};
    json_t *result = json_pack("{s:i, s:[s]}", "exit", 1, "repeat", "whole");
    tc_json_set(result, "tries",
                json_pack("[{s:s, s:i}, {s:s, s:i}]", "name", "early", "time_ns", 1, "name", "late", "time_ns", 3));
    tc_json_set(result, "causes",
                json_pack("[{s:s, s:i}, {s:s, s:s, s:s}]", "id", "crashes/a", "time_ns", 2, "id", "crashes/b", "point",
                          "late", "repeat", "short"));
    tc_found_of_run(result, "run", &list);
    assert_int_equal(list.count, 2);
    assert_false(list.items[0].is_short);
    assert_string_equal(tc_buf_get(&list.items[0].repeat), "whole");
    assert_non_null(strstr(tc_buf_get(&list.items[0].happened), "\"early\""));
    assert_true(list.items[1].is_short);
    assert_string_equal(tc_buf_get(&list.items[1].repeat), "short");
    assert_non_null(strstr(tc_buf_get(&list.items[1].happened), "\"late\""));
    tc_found_list_free(&list);
    json_decref(result);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_a_confirmed_point_is_short)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
