/* When an answer that differs from the map counts as a change, and what a new map keeps. */
#include "proxy/runner/sources/probe/map.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define KEY "view\t+1"

struct course {
    const char *before;     /* NULL: the cell is new */
    const char *answers[4]; /* of the stages from TC_MAP_FIRST on; NULL: the runs give none */
    const char *status, *kept;
};

static json_t *make_cell(const char *field, const char *variant, const char *answer)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:s}", "scene", "steady", "type", "vote", "field", field, "variant", variant,
                     "answer", answer);
}

static void follow(const struct course *course)
{
    json_t *base = json_pack("[o]", make_cell("-", "count", "2"));
    json_auto_t *outcome = json_object(),
                *given = json_pack("{s:s, s:s, s:O}", "scene", "steady", "type", "vote", "base", base);
    if (course->before)
        json_array_append_new(base, make_cell("view", "+1", course->before));
    struct tc_map_type type = tc_map_open_type(NULL, given);
    for (; type.stage < TC_MAP_STAGES; type.stage++) {
        const char *answer = course->answers[type.stage];
        json_object_set_new(type.reports, TC_MAP_COUNT_KEY, json_pack("{s:s}", "answer", "2"));
        if (answer)
            json_object_set_new(type.reports, KEY, json_pack("{s:s}", "answer", answer));
        tc_map_settle_stage(&type);
    }
    json_t *cells = json_pack("[O]", tc_map_cell(&type, KEY)), *kept = tc_map_list_kept(cells);
    assert_string_equal(tc_json_string(json_array_get(cells, 0), "status"), course->status);
    assert_string_equal(tc_json_string(json_array_get(kept, 0), "answer"), course->kept);
    json_decref(kept);
    json_decref(cells);
    tc_map_close_type(&type, outcome);
    json_decref(base);
}

static void a_change_needs_every_run(void **state)
{
    static const struct course courses[] = {
        {"refused", {"refused"}, "same", "refused"},
        {"refused", {"accepted", "accepted", "accepted", "accepted"}, "changed", "accepted"},
        {"accepted", {"refused", "refused", "refused", "refused"}, "changed", "refused"},
        {"refused", {"accepted", "refused"}, "same", "refused"},
        {"refused", {"accepted", "accepted", "refused"}, "same", "refused"},
        {"refused", {"accepted", "accepted", "accepted", "refused"}, "same", "refused"},
        {"refused", {"accepted"}, "open", "refused"},
        {"refused", {NULL}, "open", "refused"},
        {"refused", {""}, "gone", ""},
        {"varies", {"accepted"}, "same", "varies"},
        {NULL, {"refused", NULL, "refused"}, "new", "refused"},
        {NULL, {"refused", NULL, "accepted"}, "new", "varies"},
    };
    for (size_t i = 0; i < sizeof courses / sizeof *courses; i++)
        follow(&courses[i]);
}

static void a_finding_that_f_traitors_can_cause_stands_for_its_kind(void **state)
{
    json_auto_t *given = json_pack("{s:s, s:s}", "scene", "steady", "type", "new view"), *outcome = json_object();
    struct tc_map_type type = tc_map_open_type(NULL, given);
    for (int i = 0; i < 3; i++)
        json_object_set_new(type.reports, (char[]){'v', '\t', (char)('a' + i), 0},
                            json_pack("{s:s, s:b}", "finding", "crash", "tolerated", i == 1));
    tc_map_close_type(&type, outcome);
    const json_t *findings = json_object_get(outcome, "found");
    assert_int_equal(json_array_size(findings), 1);
    assert_string_equal(tc_json_string(json_array_get(findings, 0), "name"), "new-view-crash");
    assert_true(tc_json_true(json_array_get(findings, 0), "tolerated"));
    assert_int_equal(tc_json_integer(json_array_get(findings, 0), "count"), 3);
}

static void a_crash_by_too_many_keys_is_tried_with_one_traitor(void **state)
{
    json_auto_t *outcome = json_pack("{s:[], s:[]}", "cells", "found");
    static const char *const variants[] = {"absent", "empty", "wrong"};
    for (int i = 0; i < 3; i++)
        json_array_append_new(json_object_get(outcome, "found"),
                              json_pack("{s:s, s:s, s:s, s:s, s:s, s:b, s:b}", "kind", "crash", "scene", "prepared",
                                        "type", "change", "field", "proof.view", "variant", variants[i], "tolerated",
                                        i == 1, "waived", i == 2));
    json_auto_t *batches = tc_map_plan_harm(outcome);
    json_auto_t *expected = json_pack("[[s]]", "prepared: change: field proof.view absent: instead");
    assert_true(json_equal(batches, expected));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_crash_by_too_many_keys_is_tried_with_one_traitor),
                                       cmocka_unit_test(a_change_needs_every_run),
                                       cmocka_unit_test(a_finding_that_f_traitors_can_cause_stands_for_its_kind)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
