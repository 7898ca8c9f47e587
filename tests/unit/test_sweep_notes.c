/* A sweep selects and counts the notes of its runs by their kinds, whatever their words. */
#include "proxy/runner/sources/sweep/verdict.h"
#include "reports/result_read.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Takes ownership of the two runs. */
static void assert_notes(json_t *first, json_t *second, const char *expected)
{
    struct tc_buf lines = {0};
    json_t *sweep = json_pack("{s[] s[{s[oo]}]}", "variables", "points", "runs", first, second);
    tc_result_migrate(sweep);
    tc_sweep_add_notes(sweep, &lines);
    assert_string_equal(tc_buf_get(&lines), expected);
    tc_buf_free(&lines);
    json_decref(sweep);
}

static json_t *make_run(const char *scheme, const char *text)
{
    json_t *run = json_object();
    json_t *result = json_pack("{s[] s[] s{ss s{ss ss}}}", "notes", "note_kinds", "signatures", "summary", text,
                               "scheme", "name", scheme, "source", "a paper");
    tc_json_add_note(result, TC_NOTE_VIRTUAL_TIME, "speed");
    tc_json_add_note(result, TC_NOTE_NO_TRACE, "trace");
    tc_json_add_note(result, TC_NOTE_LENGTHENED, text);
    tc_json_add_note(result, TC_NOTE_COMMAND, "writes no trace.pcap");
    tc_json_add_note(result, TC_NOTE_SIGNATURE_MODEL, "whole");
    tc_sweep_keep_notes(result, run);
    json_decref(result);
    return run;
}

static void test_notes_are_counted_by_kind_and_scheme(void **state)
{
    assert_notes(make_run("a", "one"), make_run("a", "two"), "one\nwrites no trace.pcap\none. Source: a paper\n");
    assert_notes(make_run("a", "one"), make_run("b", "two"),
                 "one\nwrites no trace.pcap\none. Source: a paper\ntwo. Source: a paper\n");
}

static void test_an_older_sweep_counts_as_it_did(void **state)
{
    assert_notes(json_pack("{s[ss]}", "notes", "it took 2 s", "signatures are a model of cost: a"),
                 json_pack("{s[s]}", "notes", "it took 3 s"), "it took 2 s\nsignatures are a model of cost: a\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_notes_are_counted_by_kind_and_scheme),
        cmocka_unit_test(test_an_older_sweep_counts_as_it_did),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
