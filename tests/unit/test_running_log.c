/* The lines of a running replica's log, across several streams. */
#include "proxy/nodes/running/reader.h"
#include "proxy/relay/mux/ending.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define T1 "2027-01-05T16:20:23.100000000Z "
#define T2 "2027-01-05T16:20:23.200000000Z "
#define T3 "2027-01-05T16:20:24.000000000Z "

static struct tc_log_reader reader;

/* Feeds single bytes. In `expected`, a "~" stands for a truncation, and a "!" for suppressed lines. */
static void assert_read(const char *stream, const char *expected)
{
    char found[256] = "";
    for (const char *at = stream; *at; at++) {
        struct tc_slice input = {(const uint8_t *)at, 1}, text = {0};
        const enum tc_log_event event = tc_log_reader_take(&reader, &input, &text);
        assert_int_equal(input.len, 0);
        if (event == TC_LOG_TEXT)
            strncat(found, (const char *)text.data, text.len);
        else if (event != TC_LOG_NOTHING)
            strncat(found, event == TC_LOG_TRUNCATED ? "~" : "!", 2);
    }
    assert_string_equal(found, expected);
}

static void assert_resumes(const char *expected)
{
    char since[TC_LOG_STAMP_MAX];
    assert_true(tc_log_reader_resume(&reader, since));
    assert_string_equal(since, expected);
}

static void a_new_stream_repeats_and_loses_nothing(void **state)
{
    tc_log_reader_begin(&reader, TC_LOG_OLD);
    assert_read(T1 "before the run\n" T2 "a\n" T2 "b\n" T2 "a\n" T3 "cu", "a\nb\na\n");
    assert_resumes("2027-01-05T16:20:23Z");
    assert_read("a warning of the tool\n" T1 "before the run\n" T2 "a\n" T2 "b\n" T2 "a\n" T2 "a\n" T3 "cut\n",
                "a\ncut\n");
    assert_int_equal(reader.mode, TC_LOG_STAMPED);
}

static void the_old_line_is_an_anchor(void **state)
{
    tc_log_reader_begin(&reader, TC_LOG_OLD);
    assert_read("2027-01-05T17:20:23.5+01:00 b\n", "");
    assert_resumes("2027-01-05T17:20:23+01:00");
    assert_read("2027-01-05T17:20:23.5+01:00 a\n2027-01-05T17:20:23.5+01:00 b\n" T3 "c\n", "c\n");
}

static void a_rotation_loses_the_anchor(void **state)
{
    tc_log_reader_begin(&reader, TC_LOG_STAMPED);
    assert_read(T1 "a\n", "a\n");
    assert_resumes("2027-01-05T16:20:23Z");
    assert_read(T2 "a\n" T3 "b\n" T3 "c", "");
    assert_int_equal(reader.mode, TC_LOG_SEEKING);
    assert_int_equal(tc_log_reader_flush(&reader).len, 0);
}

static void only_the_engines_time_is_removed(void **state)
{
    char since[TC_LOG_STAMP_MAX];
    tc_log_reader_begin(&reader, TC_LOG_STAMPED);
    assert_read(T2 T1 "long" T2 " line\n" T3 "\n", T1 "long line\n\n");
    tc_log_reader_begin(&reader, TC_LOG_PLAIN);
    assert_read(T1 "a\n", T1 "a\n");
    assert_false(tc_log_reader_resume(&reader, since));
}

static void an_unfinished_line_is_given_once(void **state)
{
    tc_log_reader_begin(&reader, TC_LOG_STAMPED);
    assert_read(T1 "last", "");
    const struct tc_slice text = tc_log_reader_flush(&reader);
    assert_int_equal(text.len, 4);
    assert_memory_equal(text.data, "last", 4);
    assert_int_equal(tc_log_reader_flush(&reader).len, 0);
    assert_read(" words\n", " words\n");
}

static void losses_are_noticed(void **state)
{
    tc_log_reader_begin(&reader, TC_LOG_PLAIN);
    assert_read("a\nexecuted 1" TC_RELAY_TRUNCATED "b\n", "a\n~b\n");
    assert_read("Suppressed 812 messages from node.service\n", "!");
    assert_read("Jan 05 m systemd-journald[7]: Suppressed 3 messages from node.service\n", "!");
    assert_read("Suppressed messages from peer 3\n", "Suppressed messages from peer 3\n");
}

static void a_long_line_is_cut(void **state)
{
    static uint8_t bytes[TC_LOG_LINE_MAX + 8];
    struct tc_slice input = {bytes, sizeof bytes}, text = {0};
    bytes[sizeof bytes - 2] = '\n';
    tc_log_reader_begin(&reader, TC_LOG_PLAIN);
    assert_int_equal(tc_log_reader_take(&reader, &input, &text), TC_LOG_TEXT);
    assert_int_equal(text.len, TC_LOG_LINE_MAX - 1);
    assert_int_equal(text.data[text.len - 1], '\n');
    assert_int_equal(input.len, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_new_stream_repeats_and_loses_nothing),
                                       cmocka_unit_test(the_old_line_is_an_anchor),
                                       cmocka_unit_test(a_rotation_loses_the_anchor),
                                       cmocka_unit_test(only_the_engines_time_is_removed),
                                       cmocka_unit_test(an_unfinished_line_is_given_once),
                                       cmocka_unit_test(losses_are_noticed),
                                       cmocka_unit_test(a_long_line_is_cut)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
