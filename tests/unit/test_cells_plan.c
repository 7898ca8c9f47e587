/* Which cells a walk chooses, how it cuts them into batches, and what it does after each outcome. */
#include "proxy/runner/sources/cells/plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct tc_cells_plan plan;

/* JSON with ' in place of ". */
static json_t *parse(const char *text)
{
    char copy[2048];
    snprintf(copy, sizeof copy, "%s", text);
    for (char *at = copy; (at = strchr(at, '\''));)
        *at = '"';
    json_t *value = json_loads(copy, 0, NULL);
    assert_non_null(value);
    return value;
}

/* `outcomes` is an object with the outcome of each name. */
static void settle(size_t track, const char *offers, const char *outcomes)
{
    json_auto_t *cells = parse(offers), *by_name = parse(outcomes), *list = json_array();
    const char *name;
    json_t *outcome;
    json_object_foreach(by_name, name, outcome)
    {
        json_array_append_new(list, json_pack("{s:s, s:O}", "name", name, "outcome", outcome));
    }
    json_auto_t *batch = json_pack("{s:O, s:i}", "outcomes", list, "start_seconds", 1);
    tc_cells_settle(&plan, &plan.tracks[track], cells, batch);
}

static void expect_next(size_t track, const char *cells)
{
    TC_AUTO(tc_buf) text = {0};
    assert_int_equal(tc_cells_write_next(&plan.tracks[track], &text), *cells != '\0');
    assert_string_equal(tc_buf_get(&text), cells);
}

static void survey(const char *offers)
{
    assert_true(tc_cells_init(&plan, true));
    expect_next(0, "survey");
    settle(0, offers, "{}");
    expect_next(0, "");
    assert_true(tc_cells_cut(&plan));
}

static int release(void **state)
{
    tc_cells_free(&plan);
    return 0;
}

static void the_fewest_and_quickest_cells_cover_the_pairs(void **state)
{
    survey("[{'name': 'a', 'pairs': ['1']}, {'name': 'b', 'pairs': ['1', '2'], 'group': 'g'},"
           " {'name': 'slow', 'pairs': ['3'], 'seconds': 2}, {'name': 'quick', 'pairs': ['3'], 'seconds': 1},"
           " {'name': 'useless'}, {'name': 'due', 'is_due': true}]");
    assert_int_equal(plan.track_count, 2);
    expect_next(1, "due; b; quick");
    settle(1, "[]", "{'due': 'done', 'b': 'done'}");
    expect_next(1, "quick");
    json_auto_t *listed = parse("{'g': {'listed': 7}}"), *counted = tc_cells_count(&plan, listed);
    json_auto_t *expected =
        parse("{'states': {'g': {'listed': 7, 'tried': 1}}, 'pairs': {'1': true, '2': true, '3': false}}");
    assert_true(json_equal(counted, expected));
}

static void batches_are_cut_by_time_and_keep_spoilers_together(void **state)
{
    survey("[{'name': 'a', 'pairs': ['1', 'shared'], 'seconds': 6, 'like': {'stuck': 'x'}},"
           " {'name': 'b', 'pairs': ['2', 'shared'], 'seconds': 6, 'like': {'stuck': 'y'}},"
           " {'name': 'c', 'pairs': ['3'], 'seconds': 6, 'like': {'stuck': 'x'}},"
           " {'name': 'other', 'pairs': ['shared'], 'seconds': 7}]");
    assert_int_equal(plan.track_count, 3);
    expect_next(1, "a; c");
    expect_next(2, "b");
    settle(2, "[]", "{'b': 'missed'}");
    expect_next(2, "");
    settle(1, "[]", "{'a': 'missed', 'c': 'done'}");
    expect_next(1, "other");
}

static void an_alternative_is_unlike_the_cell_that_it_replaces(void **state)
{
    survey("[{'name': 'a', 'pairs': ['1'], 'like': {'missed': 'step', 'void': 'lie'}},"
           " {'name': 'b', 'pairs': ['1'], 'like': {'missed': 'step'}},"
           " {'name': 'c', 'pairs': ['1'], 'like': {'void': 'lie'}}, {'name': 'd', 'pairs': ['1'], 'like': {'void': "
           "'lie'}}, {'name': 'e', 'pairs': ['1']}, {'name': 'f', 'pairs': ['1']}]");
    settle(1, "[]", "{'a': 'missed'}");
    expect_next(1, "c");
    settle(1, "[]", "{'c': 'void'}");
    expect_next(1, "e");
    settle(1, "[]", "{'e': 'missed'}");
    expect_next(1, "");
    assert_null(plan.tracks[1].end);
}

static void the_like_of_a_spoiler_goes_last_or_is_left_out(void **state)
{
    survey("[{'name': 'a', 'is_due': true, 'like': {'stuck': 'x'}}, {'name': 'b', 'is_due': true, 'like': {'stuck': "
           "'x'}}, {'name': 'c', 'pairs': ['1'], 'like': {'stuck': 'x'}}, {'name': 'd', 'pairs': ['2']}]");
    expect_next(1, "a; b; c; d");
    settle(1, "[]", "{'a': 'stuck'}");
    expect_next(1, "d; b");
}

static void a_spoiled_survey_is_continued_before_the_plan(void **state)
{
    assert_true(tc_cells_init(&plan, true));
    settle(0, "[{'name': 's', 'is_survey': true}, {'name': 't', 'is_survey': true}, {'name': 'a', 'is_due': true}]",
           "{'s': 'stuck'}");
    expect_next(0, "t");
    settle(0, "[{'name': 'b', 'is_due': true}]", "{'t': 'done'}");
    assert_true(tc_cells_cut(&plan));
    expect_next(1, "a; b");
}

static void a_walk_without_a_survey_hands_on_what_is_untried(void **state)
{
    assert_true(tc_cells_init(&plan, false));
    expect_next(0, "all");
    settle(0, "[{'name': 'c', 'follows': 'a'}, {'name': 'd', 'follows': 'b'}]", "{'a': 'done', 'b': 'stuck'}");
    expect_next(0, "a; c; d");
    settle(0, "[{'name': 'b'}, {'name': 'e'}]", "{'a': 'done', 'c': 'done', 'd': 'missed'}");
    expect_next(0, "e");
    settle(0, "[]", "{'a': 'done'}");
    expect_next(0, "");
    assert_non_null(plan.tracks[0].end);
}

/* Returns the number of runs, each of which is spoiled by its first cell. */
static uint32_t spoil_all(const char *first_outcomes)
{
    char offers[64], outcomes[64];
    assert_true(tc_cells_init(&plan, false));
    settle(0, "[{'name': '1'}]", first_outcomes);
    for (uint32_t i = 1; !plan.tracks[0].end; i++) {
        snprintf(offers, sizeof offers, "[{'name': '%u'}]", i + 1);
        snprintf(outcomes, sizeof outcomes, "{'%u': 'stuck'}", i);
        settle(0, offers, outcomes);
    }
    return plan.tracks[0].runs;
}

static void a_track_gives_up_at_its_limits(void **state)
{
    assert_int_equal(spoil_all("{'0': 'stuck'}"), 6);
    tc_cells_free(&plan);
    assert_int_equal(spoil_all("{'passed': 'done', '0': 'stuck'}"), 24);
}

static void a_batch_fits_into_an_argument(void **state)
{
    json_auto_t *offers = json_array();
    for (int i = 0; i < 11; i++)
        json_array_append_new(offers, json_pack("{s:o, s:b}", "name", json_sprintf("%098d", i), "is_due", true));
    assert_true(tc_cells_init(&plan, true));
    tc_cells_settle(&plan, plan.tracks, offers, NULL);
    assert_true(tc_cells_cut(&plan));
    assert_int_equal(plan.track_count, 3);
    assert_int_equal(json_array_size(plan.tracks[1].queue), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_fewest_and_quickest_cells_cover_the_pairs, release),
        cmocka_unit_test_teardown(batches_are_cut_by_time_and_keep_spoilers_together, release),
        cmocka_unit_test_teardown(an_alternative_is_unlike_the_cell_that_it_replaces, release),
        cmocka_unit_test_teardown(the_like_of_a_spoiler_goes_last_or_is_left_out, release),
        cmocka_unit_test_teardown(a_spoiled_survey_is_continued_before_the_plan, release),
        cmocka_unit_test_teardown(a_walk_without_a_survey_hands_on_what_is_untried, release),
        cmocka_unit_test_teardown(a_track_gives_up_at_its_limits, release),
        cmocka_unit_test_teardown(a_batch_fits_into_an_argument, release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
