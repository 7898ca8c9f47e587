/* From a replica's log to the warnings that a finding quotes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "reports/findings/logged.h"
#include "reports/out.h"
#include "reports/record/health.h"

#define SECOND ((json_int_t)1000000000)

/* The result of a run in which replica 0 logged these lines before the attack, during it, and after the finding. */
static json_t *make_result(int decisions_before, const char *before, const char *during, const char *after)
{
    static const char *const made[] = {"logs/node-0.log", "logs/times.tsv", "logs", ""};
    char dir[] = "/tmp/tc-logged-XXXXXX", path[64];
    const char *const parts[] = {before, during, after, "ERROR stopped by a signal"};
    struct tc_buf log = {0}, times = {0};
    json_t *result = json_pack("{s[{sIsi}{}{sI}]s[{sssI}]}", "phases", "end_ns", SECOND, "decisions", decisions_before,
                               "end_ns", 5 * SECOND, "causes", "id", "x", "time_ns", 3 * SECOND);
    for (int i = 0; i < 4; i++) {
        tc_buf_format(&times, "%lld\t0\t%zu\n", SECOND * 2 * i, log.len);
        tc_buf_format(&log, "%s\n", parts[i]);
    }
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/logs", dir);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(tc_out_file(dir, made[0], &log, NULL), 0);
    assert_int_equal(tc_out_file(dir, made[1], &times, NULL), 0);
    tc_health_list_warnings(result, dir);
    for (size_t i = 0; i < sizeof made / sizeof *made; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, made[i]);
        assert_int_equal(remove(path), 0);
    }
    tc_buf_free(&log);
    tc_buf_free(&times);
    return result;
}

/* Releases both results. `passed` may be NULL. */
static void expect_logged(json_t *passed, json_t *failed, const char *lines)
{
    struct tc_found found = {0};
    json_t *healthy = json_object();
    tc_buf_add(&found.id, "x");
    tc_buf_add(&found.logged, "replaced");
    tc_buf_add(&found.last_words, "panic: the end");
    tc_logged_add_healthy(healthy, passed);
    tc_logged_set_from(healthy, failed, &found);
    assert_string_equal(tc_buf_get(&found.logged), lines);
    tc_found_free(&found);
    json_decref(healthy);
    json_decref(passed);
    json_decref(failed);
}

static void each_format_is_read(void **state)
{
    static const char *const rows[][2] = {
        {"10:00\tWARN\tnet\tbft/v.go:12\told vote\t{\"from\": 1, \"error\": \"view 3\"}",
         "v.go:12 \"old vote: view 3\""},
        {"{\"level\":\"warn\",\"caller\":\"bft/v.go:12\",\"msg\":\"old \\\"vote\\\"\"}", "v.go:12 \"old 'vote'\""},
        {"time=10:00 level=ERROR source=/a/v.go:12 msg=\"old vote\" err=late peer=a", "v.go:12 \"old vote: late\""},
        {"\033[2m10:00\033[0m \033[33m WARN\033[0m bft::view: src/v.rs:12: old vote", "v.rs:12 \"old vote\""},
        {"W0102 10:00:00.1 7 v.go:12] old vote", "v.go:12 \"old vote\""},
        {"E[2030-01-01|10:00] Old vote   module=p2p err=\"too late\"", "\"Old vote: too late\""},
        {"[10:00] [net] [warning] [v.cpp:12] old vote", "v.cpp:12 \"old vote\""},
        {"WARNING:root:old vote", "\"root:old vote\""},
        {"10:00 invalid vote of a.org:80", "\"invalid vote of a.org:80\""},
        {"10:00 INFO invalid vote", ""},
        {"decided 7 5bad2 failed=0", ""},
        {"\tat a.Error.f(Error.java:1)", ""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        expect_logged(NULL, make_result(1, "", rows[i][0], ""), rows[i][1]);
}

static void healthy_lines_consequences_and_last_words_are_left_out(void **state)
{
    expect_logged(make_result(1, "", "", "WARN v.go:1 old vote 0a1f of node1"),
                  make_result(1, "WARN slow disk 1",
                              "WARN slow disk 2\nWARN v.go:9 old vote beef of node2\nFATAL the end\nWARN no lock",
                              "ERROR no peer"),
                  "\"no lock\"");
}

static void nothing_is_claimed_without_a_healthy_time(void **state)
{
    expect_logged(NULL, make_result(0, "", "WARN no lock", ""), "");
    expect_logged(json_object(), make_result(0, "", "WARN no lock", ""), "");
    expect_logged(make_result(1, "", "", ""), make_result(0, "", "WARN no lock", ""), "\"no lock\"");
    expect_logged(make_result(1, "", "", ""), NULL, "");
}

static void the_three_most_telling_lines_are_quoted(void **state)
{
    expect_logged(NULL, make_result(1, "", "WARN timeout\nERROR no connection\nWARN old vote\nERROR no lock", ""),
                  "\"no lock\"\n\"old vote\"\n\"no connection\"");
}

static void the_list_is_bounded_and_ends_with_the_last_phase(void **state)
{
    struct tc_buf flood = {0};
    for (int i = 0; i < 300; i++)
        tc_buf_format(&flood, "WARN v.go:%d vote %05000d\n", i, i);
    json_t *full = make_result(1, "WARN first", tc_buf_get(&flood), ""), *silent = make_result(1, "", "", "");
    const json_t *list = json_object_get(full, "log_warnings");
    assert_int_equal(json_array_size(list), 128);
    assert_string_equal(tc_json_string(json_array_get(list, 0), "text"), "first");
    assert_in_range(strlen(tc_json_string(json_array_get(list, 1), "text")), 200, 240);
    assert_int_equal(json_array_size(json_object_get(silent, "log_warnings")), 0);
    json_decref(full);
    json_decref(silent);
    tc_buf_free(&flood);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_format_is_read),
        cmocka_unit_test(healthy_lines_consequences_and_last_words_are_left_out),
        cmocka_unit_test(nothing_is_claimed_without_a_healthy_time),
        cmocka_unit_test(the_three_most_telling_lines_are_quoted),
        cmocka_unit_test(the_list_is_bounded_and_ends_with_the_last_phase),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
