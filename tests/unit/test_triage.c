/* The stages of a triage, with a made-up kind of attack and no cluster. The parts are numbers. The spec says which of
 * them the finding needs. */
#include "proxy/runner/triage/triage.h"
#include "proxy/runner/work/runner.h"
#include "reports/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define LIE 9 /* the part that needs a traitor */

static int modes[2]; /* a pipe; if it is open, each run writes its mode to it */

static bool has_part(const json_t *attack, json_int_t part)
{
    const json_t *parts = json_object_get(attack, "parts");
    bool has = false;
    for (size_t i = 0; i < json_array_size(parts); i++)
        has |= json_integer_value(json_array_get(parts, i)) == part;
    return has;
}

/* False if there is no such list. */
static bool has_all(const json_t *attack, const json_t *needed)
{
    bool has = needed != NULL;
    for (size_t i = 0; i < json_array_size(needed); i++)
        has &= has_part(attack, json_integer_value(json_array_get(needed, i)));
    return has;
}

/* `needs` show the finding with each seed, and `lucky` only with seed 0. `other` show a further finding, and a run
 * without the part `vital` fails. An attack that is `honest` has no traitor, and shows it only if `needs_no_traitor`.
 */
static json_t *run_attack(const struct tc_attempt *attempt, struct tc_error *err)
{
    const json_t *spec = attempt->job->spec, *attack = attempt->attack;
    const bool is_lucky = tc_json_integer(attack, "seed") == 0 && has_all(attack, json_object_get(spec, "lucky"));
    const bool is_honest = tc_json_true(attack, "honest");
    if (tc_json_has(spec, "vital") && !has_part(attack, tc_json_integer(spec, "vital"))) {
        tc_error_set(err, TC_EIO, "no cluster");
        return NULL;
    }
    if (modes[1] > 0 && attempt->mode <= TC_ATTEMPT_STORED)
        assert_int_equal(write(modes[1], attempt->mode == TC_ATTEMPT_STORED ? "s" : "l", 1), 1);
    json_t *findings = json_array();
    if ((is_lucky || has_all(attack, json_object_get(spec, "needs"))) &&
        (!is_honest || tc_json_true(spec, "needs_no_traitor")))
        json_array_append_new(findings, json_pack("{s:s}", "id", "fork"));
    if (has_all(attack, json_object_get(spec, "other")))
        json_array_append_new(findings, json_pack("{s:s}", "id", "crash"));
    return json_pack("{s:o, s:o, s:s}", "findings", findings, "traitors",
                     has_part(attack, LIE) && !is_honest ? json_pack("[i]", 0) : json_array(), "command",
                     attempt->mode == TC_ATTEMPT_STORED ? "stored" : "written");
}

static json_t *remove_traitor(const json_t *spec, const json_t *attack, const json_t *run)
{
    return tc_triage_rank_adversary(run) > 0 ? tc_attack_with(attack, "honest", json_true()) : NULL;
}

static void remove_parts(struct tc_shrinking *s)
{
    tc_shrinking_remove(s, NULL, NULL);
}

static json_t *vary_seed(const json_t *spec, const json_t *attack, uint32_t number)
{
    return tc_attack_with(attack, "seed", json_integer(number));
}

static struct tc_attack_kind kind = {
    .name = "made-up",
    .counts = {.tries = 1, .shrink_runs = 100, .controls = 1, .seeds = 4, .seeds_enough = 2, .stores = 1, .live = 3},
    .run = run_attack,
    .shrink = remove_parts,
    .vary = vary_seed,
    .control = remove_traitor,
    .writes = true};

static void take_result(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_decref(*(json_t **)campaign->state);
    *(json_t **)campaign->state = json_incref(end->outcome);
}

static json_t *advance(struct tc_campaign *campaign)
{
    json_t *result = *(json_t **)campaign->state;
    if (result)
        return result;
    if (tc_json_true(campaign->spec, "is_stopped"))
        tc_campaign_stop(campaign, "the test has stopped it");
    for (int i = 0; i < 1 + tc_json_true(campaign->spec, "has_two"); i++) {
        json_t *spec = json_deep_copy(campaign->spec);
        tc_triage_add(campaign, &kind,
                      (struct tc_test_batch){.name = i ? "second" : "first", .tests = spec, .take = take_result});
    }
    return NULL;
}

static json_t *parse(const char *text)
{
    char *copy = strdup(text);
    for (char *quote = copy; (quote = strchr(quote, '\''));)
        *quote = '"';
    json_t *value = json_loads(copy, 0, NULL);
    free(copy);
    assert_non_null(value);
    return value;
}

/* Objects may have more members than expected. One that is expected as null must be missing. */
static bool is_expected(const json_t *value, json_t *expected)
{
    const char *name;
    json_t *member;
    if (!json_is_object(expected))
        return json_is_null(expected) ? !value : json_equal(value, expected);
    bool is_same = json_is_object(value);
    json_object_foreach(expected, name, member) is_same &= is_expected(json_object_get(value, name), member);
    return is_same;
}

/* Triages an attack with the parts 1 to 9. */
static void expect(const char *given, const char *expected)
{
    static const struct tc_test_source source = {.name = "test", .state_size = sizeof(json_t *), .advance = advance};
    static const struct tc_test_source *const sources[] = {&source, NULL};
    static const struct tc_host host;
    json_auto_t *spec = parse("{'source': 'test', 'finding': {'id': 'fork'}, "
                              "'attack': {'seed': 0, 'parts': [1, 2, 3, 4, 5, 6, 7, 8, 9]}}");
    json_auto_t *wanted = parse(expected);
    struct tc_test_ledger ledger = {0};
    struct tc_error err = {0};
    bool is_interrupted;
    json_object_update_new(spec, parse(given));
    const struct tc_runner_request request = {.sources = sources,
                                              .host = &host,
                                              .spec = spec,
                                              .ledger = &ledger,
                                              .dir = ".",
                                              .out_dir = ".",
                                              .jobs = 1,
                                              .shards = 1,
                                              .is_quiet = true};
    json_auto_t *result = tc_runner_play(&request, &is_interrupted, &err);
    if (!is_expected(result, wanted))
        fail_msg("expected %s, found %s %s", expected, json_dumps(result, 0), err.text);
}

static void a_finding_goes_through_all_stages(void **state)
{
    expect("{'needs': [2, 7]}",
           "{'repeated': true, 'attack': {'parts': [2, 7]}, 'minimal': true, "
           "'alone': {'findings': []}, 'control': {'of': null}, 'seeds': {'hits': 2, 'of': 2}, 'stored': true, "
           "'command': 'stored', 'confirmed': {'hits': 2, 'of': 2}, 'live': {'hits': 3, 'of': 3, 'why': null}, "
           "'met': {'crash': null}, 'cut': null, 'error': null}");
}

static void the_last_part_is_tried_alone(void **state)
{
    expect("{'needs': [9]}", "{'attack': {'parts': [9]}, 'alone': {'findings': [{'id': 'fork'}]}}");
}

static void a_finding_that_does_not_repeat_keeps_its_attack(void **state)
{
    expect("{'counts': {'tries': 3}}", "{'repeated': false, 'attack': {'parts': [1, 2, 3, 4, 5, 6, 7, 8, 9]}, "
                                       "'confirmed': {'hits': 0, 'of': 3}, 'minimal': null, 'stored': null}");
}

static void a_history_that_was_seen_is_not_repeated(void **state)
{
    expect("{'seen': {'traitors': [0]}, 'counts': {'shrink_runs': 0, 'seeds': 0, 'stores': 0}}",
           "{'repeated': false, 'confirmed': {'of': 1}, 'control': {'hits': 0, 'of': 1}, 'seeds': null, 'live': null}");
}

static void a_control_is_used_as_the_kind_says(void **state)
{
    static const char *const honest = "{'needs': [3, 9], 'needs_no_traitor': true}";
    kind.control_use = TC_CONTROL_REPORTED;
    expect(honest, "{'control': {'hits': 1}, 'run': {'traitors': [0]}}");
    for (kind.control_use = TC_CONTROL_ADOPTED; kind.control_use <= TC_CONTROL_SHRUNK; kind.control_use++) {
        expect(honest, "{'control': {'hits': 1}, 'run': {'traitors': []}, 'attack': {'honest': true}}");
        expect("{'needs': [3, 9]}", "{'control': {'hits': 0, 'of': 1}, 'run': {'traitors': [0]}}");
    }
    kind.control_use = TC_CONTROL_REPORTED;
}

static void a_lucky_attack_gives_way_to_a_steady_one(void **state)
{
    expect("{'lucky': [1], 'needs': [5, 6]}", "{'attack': {'parts': [5, 6]}, 'seeds': {'hits': 4, 'of': 4}}");
    expect("{'lucky': [1]}", "{'attack': {'parts': [1]}, 'minimal': true, 'seeds': {'hits': 0, 'of': 4}}");
    /* The steady one would need a traitor. */
    expect("{'lucky': [1], 'needs': [5, 9]}", "{'attack': {'parts': [1]}, 'run': {'traitors': []}, 'stored': true}");
}

static void other_findings_keep_their_shortest_attack(void **state)
{
    expect("{'needs': [2, 7], 'other': [2]}", "{'met': {'crash': {'attack': {'parts': [2]}}}}");
}

static void limits_and_errors_keep_the_best_so_far(void **state)
{
    expect("{'needs': [1], 'counts': {'shrink_runs': 2}}",
           "{'attack': {'parts': [1, 2, 3, 4]}, 'minimal': false, 'stored': true}");
    expect("{'needs': [1], 'vital': 9}",
           "{'error': 'no cluster', 'minimal': false, 'command': 'written', 'stored': null}");
}

static void only_a_quick_kind_goes_on_after_a_stop(void **state)
{
    expect("{'needs': [1], 'is_stopped': true}", "{'cut': true, 'repeated': null, 'stored': null}");
    kind.is_quick = true;
    expect("{'needs': [1], 'is_stopped': true}", "{'cut': true, 'minimal': null, 'stored': true, 'live': null}");
    kind.is_quick = false;
}

static void a_finding_is_stored_before_the_next_is_examined(void **state)
{
    char order[16] = "";
    assert_int_equal(pipe(modes), 0);
    expect("{'needs': [9], 'has_two': true, 'counts': {'shrink_runs': 0, 'controls': 0, 'seeds': 0}}",
           "{'stored': true}");
    assert_true(read(modes[0], order, sizeof order - 1) > 0);
    close(modes[0]);
    close(modes[1]);
    modes[1] = 0;
    assert_string_equal(order, "lsls");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_finding_goes_through_all_stages),
        cmocka_unit_test(the_last_part_is_tried_alone),
        cmocka_unit_test(a_finding_that_does_not_repeat_keeps_its_attack),
        cmocka_unit_test(a_history_that_was_seen_is_not_repeated),
        cmocka_unit_test(a_control_is_used_as_the_kind_says),
        cmocka_unit_test(a_lucky_attack_gives_way_to_a_steady_one),
        cmocka_unit_test(other_findings_keep_their_shortest_attack),
        cmocka_unit_test(limits_and_errors_keep_the_best_so_far),
        cmocka_unit_test(only_a_quick_kind_goes_on_after_a_stop),
        cmocka_unit_test(a_finding_is_stored_before_the_next_is_examined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
