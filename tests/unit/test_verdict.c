/* The rule of exit codes, as a property: if any part of a passing result gets another outcome, the result does not
 * pass. It is tested on the parts themselves, and on the results of gates, probes and hunts. */
#include "proxy/base/fault_kinds.h"
#include "proxy/base/random.h"
#include "proxy/runner/verdict.h"
#include "reports/result/probe.h"
#include "result_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define RESULTS   200
#define PARTS_MAX 12

static uint64_t draws = 1;

static uint32_t draw(uint32_t count)
{
    return (uint32_t)(tc_random_mix(90, draws++) % count);
}

struct part {
    enum tc_part_status status;
    bool is_named;
};

static int judge_parts(const struct part *list, uint32_t count)
{
    struct tc_parts parts = {0};
    for (uint32_t i = 0; i < count; i++)
        tc_parts_add(&parts, list[i].status, list[i].is_named, 1);
    return tc_parts_exit_code(&parts);
}

static void any_other_outcome_of_a_part_fails(void **state)
{
    static const struct part passing[] = {{TC_PART_HELD, false},
                                          {TC_PART_VIOLATED, true},
                                          {TC_PART_UNTESTED, true},
                                          {TC_PART_OPEN, true},
                                          {TC_PART_MISSED, true}};
    static const int codes[TC_PART_STATUS_COUNT] = {
        [TC_PART_UNAVAILABLE] = 77, [TC_PART_UNTESTED] = 3, [TC_PART_OPEN] = 3,     [TC_PART_STALE] = 3,
        [TC_PART_MISSED] = 2,       [TC_PART_ERROR] = 70,   [TC_PART_VIOLATED] = 1, [TC_PART_INTERRUPTED] = 130};
    for (int i = 0; i < RESULTS; i++) {
        struct part list[PARTS_MAX];
        const uint32_t count = 1 + draw(PARTS_MAX);
        for (uint32_t k = 0; k < count; k++)
            list[k] = passing[draw(k == 0 ? 2 : 5)];
        assert_int_equal(judge_parts(list, count), 0);
        for (uint32_t k = 0; k < count; k++) {
            const struct part before = list[k];
            for (enum tc_part_status other = TC_PART_HELD + 1; other < TC_PART_STATUS_COUNT; other++) {
                list[k] = (struct part){other, false};
                assert_int_equal(judge_parts(list, count), codes[other]);
            }
            list[k] = before;
        }
    }
}

static void names_excuse_no_error_and_prove_nothing(void **state)
{
    assert_int_equal(judge_parts(NULL, 0), 3);
    assert_int_equal(judge_parts((struct part[]){{TC_PART_UNTESTED, true}, {TC_PART_OPEN, true}}, 2), 3);
    assert_int_equal(judge_parts((struct part[]){{TC_PART_HELD, false}, {TC_PART_ERROR, true}}, 2), 70);
    assert_int_equal(judge_parts((struct part[]){{TC_PART_ERROR, false}, {TC_PART_VIOLATED, false}}, 2), 1);
}

static void exit_codes_weigh_like_their_parts(void **state)
{
    static const int by_weight[] = {0, 77, 3, 2, 64, 1, 130};
    struct tc_parts parts = {0};
    for (size_t i = 0; i < sizeof by_weight / sizeof *by_weight; i++) {
        tc_parts_add_exit(&parts, by_weight[i]);
        tc_parts_add_exit(&parts, by_weight[i / 2]);
        assert_int_equal(tc_parts_exit_code(&parts), by_weight[i]);
    }
}

static void any_other_verdict_of_a_run_fails_a_gate(void **state)
{
    for (int i = 0; i < RESULTS; i++) {
        static const enum tc_row_verdict green[] = {TC_ROW_PASSED, TC_ROW_UNTESTED, TC_ROW_KNOWN, TC_ROW_QUARANTINED};
        json_auto_t *gate = json_object();
        for (uint32_t k = 0, count = 1 + draw(PARTS_MAX); k < count; k++)
            add_row(gate, "a", green[k == 0 ? 0 : draw(4)]);
        assert_int_equal(judge_rows(gate, false), 0);
        for (size_t k = 0; k < json_array_size(json_object_get(gate, "cases")); k++)
            for (enum tc_row_verdict other = TC_ROW_SKIPPED; other < TC_ROW_VERDICTS; other++) {
                json_auto_t *changed = json_deep_copy(gate);
                tc_row_add_run(json_array_get(json_object_get(changed, "cases"), k), tc_row_make_run(other, NULL));
                assert_int_not_equal(judge_rows(changed, false), 0);
            }
    }
}

static void any_other_answer_fails_a_probe(void **state)
{
    static const char *const others[] = {"not asked", "inconclusive", "error", "stuck", "accepted", "unknown", NULL};
    for (int i = 0; i < RESULTS; i++) {
        json_t *questions = json_array(), *probe = json_pack("{so}", "questions", questions);
        for (uint32_t k = 0, count = 1 + draw(PARTS_MAX); k < count; k++)
            json_array_append_new(questions, json_pack("{ss}", "answer", k == 0 || draw(2) ? "refused" : "skipped"));
        assert_int_equal(tc_probe_judge(probe, 0), 0);
        for (size_t k = 0; k < json_array_size(questions); k++)
            for (const char *const *other = others; *other; other++) {
                json_t *changed = json_deep_copy(probe);
                json_t *question = json_array_get(json_object_get(changed, "questions"), k);
                json_object_set_new(question, "answer", json_string(*other));
                assert_int_not_equal(tc_probe_judge(changed, 0), 0);
                json_decref(changed);
            }
        json_decref(probe);
    }
}

static void a_finding_covers_only_runs_with_its_faults(void **state)
{
    const tc_mixes cut = TC_MIX_BIT(tc_mix_parse("cut")), both = TC_MIX_BIT(tc_mix_parse("traitor+cut"));
    const tc_mixes restart = TC_MIX_BIT(tc_mix_parse("restart")), nothing = TC_MIX_BIT(tc_mix_parse("nothing"));
    assert_true(tc_mixes_cover(cut, cut | both));
    assert_true(tc_mixes_cover(nothing, restart));
    assert_false(tc_mixes_cover(both, cut));
    assert_false(tc_mixes_cover(cut, both | restart));
    assert_false(tc_mixes_cover(cut | restart, nothing));
    assert_true(tc_mixes_reduce(cut | both | restart) == (cut | restart));
    const tc_mixes past_cut = TC_MIX_BIT(tc_mix_parse("past-cut"));
    assert_false(tc_mixes_cover(cut, past_cut));
    assert_false(tc_mixes_cover(cut, TC_MIX_BIT(tc_mix_parse("traitor+past-cut"))));
    assert_true(tc_mixes_cover(past_cut, past_cut | cut | both));
    assert_false(tc_mixes_cover(past_cut, TC_MIX_BIT(tc_mix_parse("past-restart"))));
    assert_false(tc_mixes_cover(past_cut, nothing));
    assert_true(tc_mixes_reduce(past_cut | cut) == past_cut);
    assert_int_equal(tc_mix_parse("past-traitor+past-restart+past-cut+past-strain"), tc_mix_of(0xf, 0xf, true));
    assert_int_equal(tc_mix_parse("traitor+restart+cut+strain"), TC_MIX_COUNT - 1);
    const tc_mixes healed_cut = TC_MIX_BIT(tc_mix_parse("healed-cut"));
    assert_true(tc_mixes_cover(healed_cut, healed_cut | cut));
    assert_false(tc_mixes_cover(healed_cut, past_cut));
    assert_false(tc_mixes_cover(cut, healed_cut));
    assert_int_equal(tc_fault_kind_of(TC_PAUSE), TC_FAULT_CUT);
    assert_int_equal(tc_fault_kind_of(TC_POWER_OFF), TC_FAULT_RESTART);
    assert_int_equal(tc_fault_kind_of(TC_REORDER), TC_FAULT_STRAIN);
    assert_int_equal(tc_fault_kind_of(TC_HEAL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_other_outcome_of_a_part_fails),
        cmocka_unit_test(names_excuse_no_error_and_prove_nothing),
        cmocka_unit_test(exit_codes_weigh_like_their_parts),
        cmocka_unit_test(any_other_verdict_of_a_run_fails_a_gate),
        cmocka_unit_test(any_other_answer_fails_a_probe),
        cmocka_unit_test(a_finding_covers_only_runs_with_its_faults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
