/* Schedules as data and as Lua, the corpus, the record of findings, and what parallel runs must not share. */
#define _GNU_SOURCE
#include "injectors/process/process.h"
#include "proxy/commands/hunt/corpus.h"
#include "proxy/commands/hunt/parent.h"
#include "proxy/nodes/driver/launch_files.h"
#include "proxy/worlds/virtual/warp.h"
#include "reports/findings/known.h"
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

static json_t *read_lines(void **state, const char *lines)
{
    struct tc_error err = {0};
    json_t *faults;
    if (tc_schedule_read_lines(*state, lines, &faults, &err) < 0)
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
    struct tc_packed packed;
    json_t *faults = read_lines(state, lines);
    assert_int_equal(tc_packed_set(&packed, faults, NULL), 0);
    expect_lines(tc_packed_get(&packed), lines);
    json_decref(faults);
}

static void expect_refusal(void **state, const char *lines, int code)
{
    struct tc_error err = {0};
    json_t *faults;
    assert_int_equal(tc_schedule_read_lines(*state, lines, &faults, &err), code);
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
    tc_buf_format(&lines, KILL "{ \"drop\", type = \"%0*d\" },\n", TC_HUNT_FAULTS_SIZE, 0);
    expect_refusal(state, tc_buf_get(&lines), TC_ELIMIT);
    tc_buf_free(&lines);
}

static void a_job_refuses_more_than_it_holds(void **state)
{
    struct tc_packed packed;
    json_t *sent = json_pack("[o]", json_sprintf("%0*d", TC_PACKED_SIZE - 4, 0));
    assert_int_equal(tc_packed_set(&packed, sent, NULL), TC_ELIMIT);
    expect_lines(tc_packed_get(&packed), "");
    json_decref(sent);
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
    expect_lines(tc_schedule_without(s, 1, 2), DROP SET);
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

static void parts_are_removed_with_one_of_their_borders(void **state)
{
    json_t *s = read_lines(state, DROP HEAL KILL SET HEAL HEAL SET);
    assert_int_equal(tc_schedule_count_parts(s), 4);
    expect_lines(tc_schedule_without_parts(s, 0, 1), KILL SET HEAL HEAL SET);
    expect_lines(tc_schedule_without_parts(s, 1, 3), DROP HEAL SET);
    expect_lines(tc_schedule_without_parts(s, 0, 3), SET);
    expect_lines(tc_schedule_without_parts(s, 2, 4), DROP HEAL KILL SET);
    assert_null(tc_schedule_without_parts(s, 0, 4));
    json_decref(s);
}

static void the_limit_of_faults_is_that_of_a_part(void **state)
{
    json_t *life = json_array(), *part = json_array();
    struct tc_error err = {0};
    for (int i = 0; i < 24; i++)
        json_array_append_new(part, json_pack("[s]", "drop"));
    for (int i = 1; i < 32; i++)
        assert_true(tc_schedule_add_part(life, part));
    assert_int_equal(tc_schedule_check(life, &err), 0);
    json_array_append_new(life, json_pack("[s]", "drop"));
    assert_int_equal(tc_schedule_check(life, &err), TC_ELIMIT);
    assert_string_equal(err.text, "expected at most 24 faults, found 25");
    assert_true(tc_schedule_add_part(life, NULL));
    assert_int_equal(tc_schedule_check(life, &err), TC_ELIMIT);
    assert_string_equal(err.text, "expected at most 32 parts, found 33");
    json_decref(life);
    json_decref(part);
}

static void the_corpus_keeps_what_is_new_and_reads_it_again(void **state)
{
    static const struct tc_reach reach = {.state_count = 2, .states = {7, UINT64_MAX}};
    json_t *first = read_lines(state, DROP), *second = read_lines(state, KILL);
    char dir[] = "/tmp/turncoat-corpus-XXXXXX";
    struct tc_corpus *corpus;
    struct tc_error err = {0};
    assert_non_null(mkdtemp(dir));
    assert_int_equal(tc_corpus_open(dir, *state, &corpus, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, &reach, first, 32, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, &reach, second, 33, &err), 0);
    assert_int_equal(tc_corpus_size(corpus), 1);
    assert_null(tc_corpus_pick(corpus, 31, 1));
    assert_true(json_equal(tc_corpus_pick(corpus, 32, 1), first));
    tc_corpus_free(corpus);

    assert_int_equal(tc_corpus_open(dir, *state, &corpus, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, &reach, second, 32, &err), 0);
    assert_int_equal(tc_corpus_states(corpus), 2);
    assert_int_equal(tc_corpus_size(corpus), 1);
    assert_true(json_equal(tc_corpus_pick(corpus, 0, 1), first));
    tc_corpus_free(corpus);
    tc_files_discard(dir);
    json_decref(first);
    json_decref(second);
}

static void findings_are_grouped_by_their_identities_in_any_order(void **state)
{
    const struct tc_hunt_request request = {.strategy_count = 1, .stop_after = 1};
    struct tc_hunt_result *result = test_calloc(1, sizeof *result);
    struct tc_hunt hunt = {.request = &request, .result = result, .limit = TC_HUNT_NEVER};
    const struct tc_outcome_finding late = {.id = "justification/a/x", .rule = "a", .text = "one"},
                                    early = {.id = "justification/a/x", .rule = "a", .text = "another"},
                                    idle = {.id = "justification/a/y", .rule = "a", .text = "one"};
    tc_findings_add_unprovoked(&hunt, &idle);
    assert_true(tc_findings_count(&hunt, 0, &idle, 0)->is_unprovoked);
    tc_findings_limit_runs(&hunt);
    assert_int_equal(hunt.limit, TC_HUNT_NEVER);
    const struct tc_hunt_group *group = tc_findings_count(&hunt, 9, &late, 0);
    assert_ptr_equal(tc_findings_count(&hunt, 4, &early, 0), group);
    tc_findings_limit_runs(&hunt);
    assert_int_equal(hunt.limit, 5);
    assert_int_equal(result->group_count, 2);
    assert_int_equal(group->all.runs, 2);
    assert_string_equal(group->text, early.text);
    test_free(result);
}

static void known_findings_leave_room_and_do_not_stop_the_hunt(void **state)
{
    const struct tc_hunt_request request = {.strategy_count = 1, .stop_after = 1};
    struct tc_hunt_result *result = test_calloc(1, sizeof *result);
    struct tc_hunt hunt = {.request = &request, .result = result, .limit = TC_HUNT_NEVER};
    struct tc_outcome_finding finding = {.oracle = "crashes"};
    for (uint32_t i = 0; i <= TC_HUNT_GROUPS_MAX; i++) {
        snprintf(finding.id, sizeof finding.id, "crashes/known %u", i);
        tc_known_add(finding.id);
        tc_findings_count(&hunt, i, &finding, 0);
    }
    tc_findings_limit_runs(&hunt);
    assert_true(result->groups[0].is_known);
    assert_int_equal(hunt.limit, TC_HUNT_NEVER);
    snprintf(finding.id, sizeof finding.id, "crashes/new");
    assert_false(tc_findings_count(&hunt, 1000, &finding, 0)->is_known);
    tc_findings_limit_runs(&hunt);
    assert_int_equal(hunt.limit, 1001);
    assert_int_equal(result->groups_lost, 0);
    test_free(result);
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
        cmocka_unit_test(a_job_refuses_more_than_it_holds),
        cmocka_unit_test(findings_are_grouped_by_their_identities_in_any_order),
        cmocka_unit_test(known_findings_leave_room_and_do_not_stop_the_hunt),
        cmocka_unit_test(keys_are_removed_at_the_top_level_only),
        cmocka_unit_test(a_traitors_faults_become_faults_of_its_links),
        cmocka_unit_test(parts_are_removed_with_one_of_their_borders),
        cmocka_unit_test(the_limit_of_faults_is_that_of_a_part),
        cmocka_unit_test(the_corpus_keeps_what_is_new_and_reads_it_again),
        cmocka_unit_test(virtual_runs_get_different_scratch_directories),
    };
    return cmocka_run_group_tests(tests, open_reader, close_reader);
}
