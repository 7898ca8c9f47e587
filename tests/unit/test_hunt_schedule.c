/* Schedules as data and as Lua, the corpus, and what parallel runs must not share. */
#define _GNU_SOURCE
#include "injectors/process/process.h"
#include "proxy/nodes/driver/launch_files.h"
#include "proxy/runner/sources/draws/corpus.h"
#include "proxy/worlds/virtual/warp.h"
#include "tests/lib/skip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define DROP "{ \"drop\", by = 1, to = { 2, 3 }, at = { kind = \"vote\", decisions = 1 }, lasts = 2 },\n"
#define KILL "{ \"kill\", node = \"leader\", wait = 1 },\n"
#define HEAL "{ \"heal\" },\n"
#define SET  "{ \"set\", by = 1, value = \"a, at = } {\", at = 2 },\n"

#define SCRATCH_SIZE 64

static int open_reader(void **state)
{
    struct tc_schedule_reader *reader;
    struct tc_error err = {0};
    const int status = tc_schedule_reader_open(TC_SOURCE_LUA_DIR, &reader, &err);
    *state = reader;
    return status;
}

static int close_reader(void **state)
{
    tc_schedule_reader_free(*state);
    return 0;
}

static int read_faults(void **state, const char *lines, json_t **faults, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "return { %s\n}", lines);
    return tc_schedule_read(*state, &text, faults, err);
}

static json_t *read_lines(void **state, const char *lines)
{
    struct tc_error err = {0};
    json_t *faults;
    if (read_faults(state, lines, &faults, &err) < 0)
        fail_msg("%s", err.text);
    return faults;
}

/* Releases the schedule. */
static void expect_lines(json_t *faults, const char *expected)
{
    struct tc_buf lines = {0};
    assert_non_null(faults);
    tc_schedule_write_lines(faults, "", &lines);
    assert_string_equal(tc_buf_get(&lines), expected);
    tc_buf_free(&lines);
    json_decref(faults);
}

static void expect_round_trip(void **state, const char *lines)
{
    json_t *faults = read_lines(state, lines);
    char *text = json_dumps(faults, JSON_COMPACT);
    expect_lines(json_array_size(faults) > 0 ? json_loads(text, 0, NULL) : json_array(), lines);
    free(text);
    json_decref(faults);
}

static void expect_refusal(void **state, const char *lines, int code)
{
    struct tc_error err = {0};
    json_t *faults;
    assert_int_equal(read_faults(state, lines, &faults, &err), code);
    assert_null(faults);
}

static void every_value_reaches_a_job_unchanged(void **state)
{
    expect_round_trip(state, "");
    expect_round_trip(state, DROP KILL SET "{ \"drop\" },\n");
    expect_round_trip(state, "{ \"set\", value = { 2, 2.0, -0.0, 0.1, 0.30000000000000004, 1e+100 } },\n");
    expect_round_trip(state, "{ \"set\", value = { math.mininteger, 9223372036854775807, 0/0, 1/0, -1/0 } },\n");
    expect_round_trip(state,
                      "{ \"set\", value = { NIL, true, false, {}, \"\", \"\\x00\\xff\", \"\\x22\\x5c\\x0a\" } },\n");
    expect_round_trip(state, "{ \"set\", value = { [\"a = b\"] = 1, [\"end\"] = 2 } },\n");
}

static void the_layout_of_a_file_does_not_matter(void **state)
{
    expect_lines(read_lines(state, "--[[\n" DROP "]] {'kill',\r\n wait=1; node='leader'} -- no effect"), KILL);
}

static void what_is_no_schedule_is_refused(void **state)
{
    expect_refusal(state, DROP "{ \"cut off", TC_ESCRIPT);
    expect_refusal(state, DROP "7", TC_EMALFORMED);
    expect_refusal(state, "{ 'set', value = schedule }", TC_ESCRIPT);
    expect_refusal(state, "(function() while true do end end)()", TC_ELIMIT);
    expect_round_trip(state, DROP);
}

static void a_long_schedule_is_kept_whole_or_refused(void **state)
{
    struct tc_buf lines = {0};
    for (int i = 0; i < 24; i++)
        tc_buf_format(&lines, "{ \"set\", by = 1, field = \"%01000d\", add = 1 },\n", i);
    expect_round_trip(state, tc_buf_get(&lines));
    tc_buf_add(&lines, KILL);
    expect_refusal(state, tc_buf_get(&lines), TC_ELIMIT);
    tc_buf_free(&lines);
    tc_buf_format(&lines, KILL "{ \"drop\", type = \"%0*d\" },\n", TC_SCHEDULE_SIZE, 0);
    expect_refusal(state, tc_buf_get(&lines), TC_ELIMIT);
    tc_buf_free(&lines);
}

static void keys_are_removed_at_the_top_level_only(void **state)
{
    json_t *s = read_lines(state, DROP KILL SET);
    assert_null(tc_schedule_without_key(s, 0, "kind"));
    assert_null(tc_schedule_without_key(s, 0, "wait"));
    assert_null(tc_schedule_without_key(s, 3, "at"));
    expect_lines(tc_schedule_without_key(s, 0, "at"), "{ \"drop\", by = 1, to = { 2, 3 }, lasts = 2 },\n" KILL SET);
    expect_lines(tc_schedule_without_key(s, 1, "wait"), DROP "{ \"kill\", node = \"leader\" },\n" SET);
    expect_lines(tc_schedule_without_key(s, 2, "at"), DROP KILL "{ \"set\", by = 1, value = \"a, at = } {\" },\n");
    expect_lines(s, DROP KILL SET);
}

static void a_traitors_faults_become_faults_of_its_links(void **state)
{
    json_t *s = read_lines(state, "{ \"delay\", by = 1, to = 2, seconds = 3 }," KILL SET);
    json_t *blamed = tc_schedule_blame_links(s);
    assert_null(tc_schedule_blame_links(blamed));
    assert_null(tc_schedule_without_traitors(blamed));
    expect_lines(blamed, "{ \"delay\", from = 1, to = 2, seconds = 3 },\n" KILL "{ \"drop\", from = 1, at = 2 },\n");
    expect_lines(tc_schedule_without_traitors(s), KILL);
    json_decref(s);
}

static void parts_are_split_and_joined(void **state)
{
    json_t *s = read_lines(state, DROP HEAL KILL SET HEAL HEAL SET);
    json_auto_t *parts = tc_schedule_split(s);
    assert_int_equal(json_array_size(parts), 4);
    assert_int_equal(tc_schedule_count_faults(s), 4);
    expect_lines(tc_schedule_join(parts), DROP HEAL KILL SET HEAL HEAL SET);
    json_array_remove(parts, 3);
    expect_lines(tc_schedule_join(parts), DROP HEAL KILL SET HEAL);
    json_array_remove(parts, 0);
    expect_lines(tc_schedule_join(parts), KILL SET HEAL);
    json_decref(s);
}

static void the_limit_of_faults_is_that_of_a_part(void **state)
{
    json_auto_t *parts = json_array(), *part = json_array();
    struct tc_error err = {0};
    for (int i = 0; i < 24; i++)
        json_array_append_new(part, json_pack("[s]", "\"drop\""));
    for (int i = 0; i < 32; i++)
        json_array_append(parts, part);
    json_auto_t *life = tc_schedule_join(parts);
    assert_int_equal(tc_schedule_check(life, &err), 0);
    json_array_append_new(life, json_pack("[s]", "\"drop\""));
    assert_int_equal(tc_schedule_check(life, &err), TC_ELIMIT);
    assert_string_equal(err.text, "expected at most 24 faults, found 25");
    json_array_append_new(life, json_pack("[s]", "\"heal\""));
    assert_int_equal(tc_schedule_check(life, &err), TC_ELIMIT);
    assert_string_equal(err.text, "expected at most 32 parts, found 33");
}

static void the_corpus_keeps_what_is_new_and_reads_it_again(void **state)
{
    json_auto_t *first = json_pack("{s:[ii], s:o}", "states", 7, -1, "faults", read_lines(state, DROP));
    json_auto_t *second = json_pack("{s:[ii], s:o}", "states", 7, -1, "faults", read_lines(state, KILL));
    char dir[] = "/tmp/turncoat-corpus-XXXXXX";
    struct tc_corpus *corpus;
    struct tc_error err = {0};
    assert_non_null(mkdtemp(dir));
    assert_int_equal(tc_corpus_open(dir, false, &corpus, &err), 0);
    assert_null(tc_corpus_pick(corpus, 1));
    assert_int_equal(tc_corpus_add(corpus, first, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, second, &err), 0);
    assert_int_equal(tc_corpus_size(corpus), 1);
    tc_corpus_free(corpus);

    json_auto_t *stored = tc_corpus_read(dir, TC_SOURCE_LUA_DIR, &err);
    assert_int_equal(json_array_size(stored), 1);
    assert_int_equal(tc_corpus_open(dir, false, &corpus, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, json_array_get(stored, 0), &err), 0);
    assert_int_equal(tc_corpus_add(corpus, second, &err), 0);
    assert_int_equal(tc_corpus_states(corpus), 2);
    assert_int_equal(tc_corpus_size(corpus), 1);
    assert_true(json_equal(tc_corpus_pick(corpus, 1), json_object_get(first, "faults")));
    tc_corpus_free(corpus);
    tc_files_discard(dir);
}

static int make_scratch(void *path, struct tc_error *err)
{
    const bool is_made = tc_make_scratch("/tmp", path, SCRATCH_SIZE);
    tc_files_discard(is_made ? path : "");
    return is_made ? 0 : TC_EIO;
}

/* A run removes its directory a second time when it ends, and another may have begun by then. */
static void virtual_runs_get_different_scratch_directories(void **state)
{
    char path[SCRATCH_SIZE] = "", first[SCRATCH_SIZE];
    const struct tc_warp_config config = {
        .date_s = 2000000000, .host = make_scratch, .self = path, .result = path, .result_size = sizeof path};
    for (int i = 0; i < 2; i++) {
        struct tc_error err = {0};
        memcpy(first, path, sizeof first);
        const int status = tc_warp_run(&config, &err);
        if (status == TC_EPERMISSION)
            skip_because(err.text);
        assert_int_equal(status, 0);
    }
    assert_string_not_equal(first, path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_value_reaches_a_job_unchanged),
        cmocka_unit_test(the_layout_of_a_file_does_not_matter),
        cmocka_unit_test(what_is_no_schedule_is_refused),
        cmocka_unit_test(a_long_schedule_is_kept_whole_or_refused),
        cmocka_unit_test(keys_are_removed_at_the_top_level_only),
        cmocka_unit_test(a_traitors_faults_become_faults_of_its_links),
        cmocka_unit_test(parts_are_split_and_joined),
        cmocka_unit_test(the_limit_of_faults_is_that_of_a_part),
        cmocka_unit_test(the_corpus_keeps_what_is_new_and_reads_it_again),
        cmocka_unit_test(virtual_runs_get_different_scratch_directories),
    };
    return cmocka_run_group_tests(tests, open_reader, close_reader);
}
