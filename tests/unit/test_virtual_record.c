/* The record of a run in virtual time: its date, its form in files, and what a replay says about two of them. */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "proxy/run/repetition.h"
#include "reports/virtual.h"

#define DAY_S 86400

/* ---- dates ---- */

static void dates_agree_with_the_c_library(void **state)
{
    const time_t first_s = 978307200, end_s = 7258118400; /* 2001 and 2200 */
    for (time_t day_s = first_s; day_s < end_s; day_s += 13 * DAY_S) {
        const time_t date_s = day_s + (day_s % 7 ? day_s / DAY_S : 0) % DAY_S;
        char wanted[TC_VIRTUAL_DATE_SIZE], text[TC_VIRTUAL_DATE_SIZE];
        struct tm parts;
        int64_t read_s = 0;
        gmtime_r(&date_s, &parts);
        assert_true(strftime(wanted, sizeof wanted, date_s % DAY_S ? "%FT%TZ" : "%F", &parts) > 0);
        assert_string_equal(tc_virtual_format_date(date_s, text), wanted);
        assert_int_equal(tc_virtual_parse_date(text, &read_s, NULL), 0);
        assert_int_equal(read_s, date_s);
    }
}

static void only_real_dates_are_read(void **state)
{
    static const char *const good[] = {"2001-01-01", "2028-02-29", "2199-12-31T23:59:59Z", "2026-12-27T00:00:00Z"};
    static const char *const bad[] = {"",           "tomorrow",   "2000-12-31", "2200-01-01", "0000-00-00",
                                      "2027-02-29", "2100-02-29", "2026-13-01", "2026-00-10", "2026-04-31",
                                      "2026-12-00", "2026-1-1",   "2026/12/27", "+026-12-27", "2026-12-27 "};
    static const char *const bad_times[] = {"2026-12-27T24:00:00Z", "2026-12-27T10:60:00Z", "2026-12-27T10:00:60Z",
                                            "2026-12-27T10:00:00"};
    struct tc_error err = {0};
    int64_t date_s = 0;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++)
        assert_int_equal(tc_virtual_parse_date(good[i], &date_s, &err), 0);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(tc_virtual_parse_date(bad[i], &date_s, &err), TC_EUSAGE);
    for (size_t i = 0; i < sizeof bad_times / sizeof *bad_times; i++)
        assert_int_equal(tc_virtual_parse_date(bad_times[i], &date_s, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "found '2026-12-27T10:00:00'"));
    assert_int_equal(date_s, 1798329600);
}

static void the_default_date_is_the_next_midnight(void **state)
{
    assert_int_equal(tc_virtual_default_date(20000L * DAY_S - 1), 20000L * DAY_S);
    assert_int_equal(tc_virtual_default_date(20000L * DAY_S), 20001L * DAY_S);
}

/* ---- files ---- */

static struct tc_virtual then, now;

static int make_records(void **state)
{
    static const struct tc_virtual usual = {
        .date_s = 1798329601,
        .poll_ns = 1000000,
        .processors = 2,
        .turn_ns = 50000,
        .environment = UINT64_MAX,
        .machine = 1,
        .turns = 12345,
        .computing_ns = 678,
        .wire = UINT64_C(0xfedcba9876543210),
        .mark_ns = 100000000,
        .marks = {1, UINT32_MAX, 0, 4, 5, 6},
        .mark_count = 6,
        .files = {{"/bin/replica", UINT64_C(0x8000000000000001), true}, {"/srv/replica.py", 2, false}},
        .file_count = 2};
    memcpy(&then, &usual, sizeof usual);
    memcpy(&now, &usual, sizeof usual);
    return 0;
}

static void add_event(struct tc_virtual *record, enum tc_virtual_event_kind kind, const char *what, uint64_t count)
{
    struct tc_virtual_event *e = &record->events[record->event_count++];
    e->kind = kind, e->count = count, e->first_ns = 2100000000;
    snprintf(e->program, sizeof e->program, "replica");
    snprintf(e->what, sizeof e->what, "%s", what);
}

static void a_record_is_read_as_it_was_written(void **state)
{
    for (int i = 0; i < TC_VIRTUAL_EVENTS_MAX; i++)
        add_event(&then, i % TC_VIRTUAL_EVENT_KINDS, i % 2 ? "futex" : "", 1 + (uint64_t)i);
    then.mark_count = TC_VIRTUAL_MARKS_MAX;
    then.file_count = TC_VIRTUAL_FILES_MAX;
    then.doubts[0] = then.events[TC_VIRTUAL_UNEMULATED];
    then.doubt_count = 1;
    then.standstill.has_happened = true;
    then.standstill.node = 2, then.standstill.thread_id = 4711, then.standstill.at_ns = 64000000;
    snprintf(then.standstill.thread, sizeof then.standstill.thread, "worker");
    snprintf(then.standstill.call, sizeof then.standstill.call, "semtimedop");
    then.real_ns = 99;
    json_t *written = tc_virtual_json(&then);
    tc_virtual_read(written, &now);
    json_decref(written);
    then.real_ns = 0; /* it is not stored */
    assert_memory_equal(&now, &then, sizeof now);
}

static void a_damaged_record_is_read_within_its_limits(void **state)
{
    json_t *list = json_array();
    for (int i = 0; i < 2 * TC_VIRTUAL_FILES_MAX; i++)
        json_array_append_new(list, i % 2 ? json_null()
                                          : json_pack("{s:o,s:s}", "path", json_sprintf("%999d", i), "event", "new"));
    json_t *damaged = json_pack("{s:O,s:o,s:o,s:i,s:s}", "events", list, "files", list, "marks",
                                json_sprintf("%09999d", 1), "wire", 5, "date", "never");
    tc_virtual_read(damaged, &now);
    json_decref(damaged);
    assert_true(now.event_count == TC_VIRTUAL_EVENTS_MAX && now.file_count == TC_VIRTUAL_FILES_MAX);
    assert_true(now.mark_count == TC_VIRTUAL_MARKS_MAX && now.wire == 0 && now.date_s == 0);
    assert_int_equal(now.events[0].kind, TC_VIRTUAL_UNEMULATED);
    tc_virtual_read(NULL, &now);
    assert_int_equal(now.event_count + now.file_count + now.mark_count, 0);
}

static void events_are_described(void **state)
{
    struct tc_buf text = {0};
    tc_virtual_describe_events(&then, &text);
    assert_int_equal(text.len, 0);
    add_event(&then, TC_VIRTUAL_PREEMPTED, "", 3);
    add_event(&then, TC_VIRTUAL_UNEMULATED, "futex", 1);
    tc_virtual_describe_events(&then, &text);
    assert_string_equal(tc_buf_get(&text), "replica was preempted by force 3 times, first at 2.1 s; "
                                           "replica used what is not emulated (futex) at 2.1 s");
    tc_buf_free(&text);
}

/* ---- replays ---- */

static struct tc_decisions_end then_end, now_end;
static struct tc_repetition repetition;
static char said[2048];

static int make_repetition(void **state)
{
    then_end = now_end = (struct tc_decisions_end){
        .decisions = 3, .observations = 40, .hash = 7, .verdict = "violation", .oracle = "agreement"};
    then_end.virtual_record = &then;
    now_end.virtual_record = &now;
    repetition =
        (struct tc_repetition){.then = &then_end, .now = &now_end, .then_dir = "missing", .now_dir = "missing"};
    return make_records(state);
}

static void explain(enum tc_repetition_outcome wanted, const char *part)
{
    struct tc_buf text = {0};
    const enum tc_repetition_outcome outcome = tc_repetition_explain(&repetition, &text);
    snprintf(said, sizeof said, "%s", tc_buf_get(&text));
    tc_buf_free(&text);
    if (!strstr(said, part))
        fail_msg("'%s' is not in:\n%s", part, said);
    assert_int_equal(outcome, wanted);
}

static void equal_runs_are_identical(void **state)
{
    add_event(&now, TC_VIRTUAL_BUSY_LOOP, "", 1);
    now.machine++;
    explain(TC_REPETITION_IDENTICAL,
            "repeated  identical: wire fedcba9876543210, 40 observations, 3 faults, violation agreement as recorded");
    assert_null(strstr(said, "another build"));
    now.files[0].hash++;
    explain(TC_REPETITION_IDENTICAL, "on another build: /bin/replica\n");
}

static void the_first_difference_on_the_wire_is_found(void **state)
{
    now.wire++;
    now.marks[3]++;
    explain(TC_REPETITION_DIFFERENT, "differs   on the wire first between 0.3 s and 0.4 s\n");
    now.mark_ns *= 2; /* a longer run */
    now.marks[0] = then.marks[1], now.marks[1] = then.marks[3];
    explain(TC_REPETITION_DIFFERENT, "between 0.4 s and 0.6 s\n");
    then.mark_ns = 0; /* a damaged recording */
    explain(TC_REPETITION_DIFFERENT, "between 0.0 s and");
}

static void another_verdict_is_a_difference(void **state)
{
    snprintf(now_end.verdict, sizeof now_end.verdict, "pass");
    now_end.oracle[0] = '\0';
    explain(TC_REPETITION_DIFFERENT, "differs   not on the wire");
    explain(TC_REPETITION_DIFFERENT, "verdict   now pass, recorded violation agreement\n");
}

/* Each cause takes precedence over those before it. */
static void the_likeliest_cause_is_named(void **state)
{
    now_end.hash++;
    explain(TC_REPETITION_DIFFERENT, "cause     likely what is not recorded");
    now.environment--;
    explain(TC_REPETITION_DIFFERENT, "likely the environment variables");
    add_event(&now, TC_VIRTUAL_FULL_WINDOW, "", 1);
    explain(TC_REPETITION_DIFFERENT, "likely real time: in this run, replica filled a TCP window");
    add_event(&then, TC_VIRTUAL_UNEMULATED, "\033[2J", 1);
    explain(TC_REPETITION_DIFFERENT, "likely real time: in the recording, replica used what is not emulated");
    assert_null(strchr(said, '\033'));
    now.machine++;
    explain(TC_REPETITION_DIFFERENT, "likely the machine");
    repetition.is_attack_changed = true;
    explain(TC_REPETITION_DIFFERENT, "likely the scenario or its attack");
}

static void another_build_is_known_by_its_files(void **state)
{
    now.wire++;
    now.files[0] = (struct tc_virtual_file){"/moved/replica", then.files[0].hash, true};
    now.files[now.file_count++] = (struct tc_virtual_file){"/srv/read-only-now", 3, false};
    explain(TC_REPETITION_DIFFERENT, "differs");
    now.other_files = 1;
    explain(TC_REPETITION_OTHER_BUILD, "another build: files beyond the 3 that are listed\nverdict   now violation");
    now.files[1].hash = 4;
    explain(TC_REPETITION_OTHER_BUILD, "another build: /srv/replica.py\n");
    for (uint64_t i = 0; i < 4; i++)
        now.files[now.file_count++] = (struct tc_virtual_file){"/bin/new", 10 + i, true};
    explain(TC_REPETITION_OTHER_BUILD, ": /srv/replica.py, /bin/new, /bin/new and 2 more\n");
    assert_null(strstr(said, "cause"));
}

/* The first line is longer than what is compared at once. `last` NULL: removes the file and the directory. */
static void write_observations(const char *dir, const char *last)
{
    char path[64];
    snprintf(path, sizeof path, "%s/observations.jsonl", dir);
    if (!last) {
        assert_true(unlink(path) == 0 && rmdir(dir) == 0);
        return;
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fprintf(file, "{\"t\":1%9000s}\n{\"t\":2}\n%s", "", last);
    fclose(file);
}

static void the_first_different_observation_is_shown(void **state)
{
    static char then_dir[] = "/tmp/turncoat-then-XXXXXX", now_dir[] = "/tmp/turncoat-now-XXXXXX";
    assert_true((repetition.then_dir = mkdtemp(then_dir)) && (repetition.now_dir = mkdtemp(now_dir)));
    now_end.hash++;
    write_observations(then_dir, "{\"t\":2500000000}\n");
    write_observations(now_dir, "{\"t\":1500000000}\n");
    explain(TC_REPETITION_DIFFERENT, "differs   in observations.jsonl first in line 3, at 1.500000 s\n"
                                     "          recorded {\"t\":2500000000}\n"
                                     "          now      {\"t\":1500000000}\n");
    write_observations(now_dir, "");
    explain(TC_REPETITION_DIFFERENT,
            "at 2.500000 s\n          recorded {\"t\":2500000000}\n          now      (the end)\n");
    write_observations(then_dir, NULL);
    write_observations(now_dir, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dates_agree_with_the_c_library),
        cmocka_unit_test(only_real_dates_are_read),
        cmocka_unit_test(the_default_date_is_the_next_midnight),
        cmocka_unit_test_setup(a_record_is_read_as_it_was_written, make_records),
        cmocka_unit_test_setup(a_damaged_record_is_read_within_its_limits, make_records),
        cmocka_unit_test_setup(events_are_described, make_records),
        cmocka_unit_test_setup(equal_runs_are_identical, make_repetition),
        cmocka_unit_test_setup(the_first_difference_on_the_wire_is_found, make_repetition),
        cmocka_unit_test_setup(another_verdict_is_a_difference, make_repetition),
        cmocka_unit_test_setup(the_likeliest_cause_is_named, make_repetition),
        cmocka_unit_test_setup(another_build_is_known_by_its_files, make_repetition),
        cmocka_unit_test_setup(the_first_different_observation_is_shown, make_repetition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
