/* Results of older versions get their fields. The sentences here are those of released versions, and never change. */
#include "reports/result_read.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define REMARK "; this happened without any attack, so it is the program's mistake or the description's"

/* Makes `members` the result of an old run, and migrates it. A second migration must change nothing. */
static json_t *migrate(json_t *members)
{
    struct tc_error err = {0};
    assert_non_null(members);
    if (!tc_json_has(members, "oracles"))
        tc_json_set(members, "oracles", json_array());
    tc_result_migrate(members);
    assert_int_equal(tc_result_check(members, "result.json", &err), 0);
    json_t *again = json_deep_copy(members);
    tc_result_migrate(again);
    assert_true(json_equal(again, members));
    json_decref(again);
    return members;
}

/* The migrated finding, which must be the same as `first` and in its oracle's list. */
static json_t *migrate_finding(const char *oracle, const char *text, const char *because, const char *evidence)
{
    json_t *finding = json_pack("{ss ss ss s[{ss}]}", "oracle", oracle, "text", text, "because", because, "evidence",
                                "text", evidence);
    json_t *result =
        migrate(json_pack("{so s[{s[O]}]}", "first", json_deep_copy(finding), "oracles", "findings", finding));
    assert_int_equal(json_object_del(json_object_get(result, "first"), "id"), 0);
    assert_true(json_equal(finding, json_object_get(result, "first")));
    json_decref(result);
    return finding;
}

static void findings_get_rule_and_cause(void **state)
{
    static const struct {
        const char *oracle, *text, *because, *evidence, *rule, *cause;
    } rows[] = {
        {"justification", "", "rule commit (commit = quorum \"prepare\")", "", "commit", NULL},
        {"justification", "", "rule execute", "", "execute", NULL},
        {"agreement", "with exit code 1", "both have their quorums", "", "", NULL},
        {"checks", "probe: accepted: a vote", "", "", "", "probe"},
        {"checks", "quiet", "", "", "", "quiet"},
        {"crashes", "", "it failed at a.go:7, in f", "incarnation 1: 9 is below 12", "", "a.go:7, numbers rising"},
        {"crashes", "", "it had reported: FAILURE: bad block 5", "incarnation 1", "", "FAILURE bad block"},
        {"crashes", "", "it was in step", "incarnation 2: SIGSEGV on prepare (0→1)", "", "SIGSEGV on prepare"},
        {"crashes", "replica 3 was ended by an unexpected signal 11", "", "incarnation 1", "", "signal 11"},
        {"crashes", "replica 4 ended unexpectedly with exit code 3: 17", "", "incarnation 1: 17", "", "exit code 3"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *finding = migrate_finding(rows[i].oracle, rows[i].text, rows[i].because, rows[i].evidence);
        assert_string_equal(tc_json_string(finding, "rule"), rows[i].rule);
        assert_true(json_is_false(json_object_get(finding, "unprovoked")));
        if (rows[i].cause)
            assert_string_equal(tc_json_string(finding, "cause"), rows[i].cause);
        else
            assert_true(json_is_null(json_object_get(finding, "cause")));
        json_decref(finding);
    }
}

static void a_remark_that_was_cut_still_counts(void **state)
{
    for (int len = 400; len <= 508; len++) {
        char text[512];
        snprintf(text, sizeof text, "%*s%s", len, "x", REMARK);
        json_t *finding = migrate_finding("justification", text, "rule commit", "");
        assert_true(tc_json_true(finding, "unprovoked"));
        json_decref(finding);
    }
}

static void the_sentence_is_split(void **state)
{
    static const struct {
        const char *verdict, *sentence, *headline, *bound;
        bool has_first;
    } rows[] = {
        {"violated", "VIOLATED lock, with 1 traitor: a: b; c", "lock violated, with 1 traitor", "", true},
        {"expected", "lock breached beyond f: 4 tolerate 1; a; b", "lock breached beyond f", "4 tolerate 1", true},
        {"holds", "holds: 14 oracles hold; waived: run", "14 oracles hold; waived: run", "", false},
        {"holds", "holds as far as it can be read: 9 hold", "as far as it can be read: 9 hold", "", false},
        {"inconclusive", "inconclusive: lasso: too short", "lasso: too short", "", false},
        {"threshold", "2 thresholds missed", "2 thresholds missed", "", false},
        {"error", "a.lua:3: no such node", "", "", false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *first = rows[i].has_first ? json_object() : json_null();
        json_t *result =
            migrate(json_pack("{ss ss so}", "verdict", rows[i].verdict, "sentence", rows[i].sentence, "first", first));
        assert_string_equal(tc_json_string(result, "sentence"), rows[i].sentence);
        assert_string_equal(tc_json_string(result, "headline"), rows[i].headline);
        assert_string_equal(tc_json_string(result, "bound"), rows[i].bound);
        json_decref(result);
    }
    json_t *failed = migrate(json_pack("{ss ss}", "verdict", "error", "judged", "holds: 9 oracles hold"));
    assert_string_equal(tc_json_string(failed, "judged_brief"), "9 oracles hold");
    json_decref(failed);
}

static void notes_get_their_kinds(void **state)
{
    static const enum tc_note_kind kinds[] = {TC_NOTE_SIGNATURE_MODEL, TC_NOTE_PLAIN, TC_NOTE_VIRTUAL_TIME,
                                              TC_NOTE_NO_TRACE, TC_NOTE_PRUNED};
    json_t *result = migrate(json_pack("{s{} s[siss]}", "signatures", "notes",
                                       "signatures are a model of cost: bls. Largest message: prepare", 7,
                                       "9.0 virtual seconds in 0.2 real ones", "the simulation writes no trace.pcap"));
    tc_json_add_note(result, TC_NOTE_PRUNED, "pruned");
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        assert_int_equal(tc_json_note_kind(result, i), kinds[i]);
    assert_string_equal(tc_json_string(json_object_get(result, "signatures"), "summary"),
                        "signatures are a model of cost: bls");
    json_decref(result);
}

static void the_claim_run_gets_its_cause(void **state)
{
    static const char *const rows[][2] = {
        {"a bound was reached (turncoat itself was held up for 2.0 s)", "held-up"},
        {"a bound was reached (a message is too large to decode)", "undecoded"},
        {"a bound was reached (3 notes were lost)", "overflow"},
        {"evidence was lost because memory ran out", "memory"},
        {"a link was refused", "set-up"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *claim = json_pack("{ss ss}", "name", "run", "text", rows[i][0]);
        json_t *result = migrate(json_pack("{s[o]}", "claims", claim));
        assert_string_equal(tc_json_string(claim, "cause"), rows[i][1]);
        json_decref(result);
    }
}

static void the_items_of_a_probe_get_their_fields(void **state)
{
    json_t *question = json_pack("{s[ss]}", "evidence", "sent: vote: {\"a\": {}}", "none");
    json_t *finding = json_pack("{ss ss}", "oracle", "justification", "because", "rule lock (lock = 2)");
    json_t *result = json_pack("{s[o] s[o]}", "questions", question, "findings", finding);
    json_t *heads = json_pack("[ii]", 10, 4);
    tc_result_migrate(result);
    assert_true(json_equal(json_object_get(question, "evidence_heads"), heads));
    assert_string_equal(tc_json_string(finding, "rule"), "lock");
    json_decref(heads);
    json_decref(result);
}

static void the_notes_of_a_sweep_get_keys(void **state)
{
    json_t *run = json_pack("{s[ss]}", "notes", "it waited 1.5 s", "signatures are a model of cost: bls");
    json_t *result = json_pack("{s[{s[o]}]}", "points", "runs", run);
    tc_result_migrate(result);
    assert_string_equal(json_string_value(json_array_get(json_object_get(run, "note_keys"), 0)), "itwaiteds");
    assert_int_equal(tc_json_note_kind(run, 1), TC_NOTE_SIGNATURE_MODEL);
    json_decref(result);
}

static void the_sentences_of_other_results_are_not_read(void **state)
{
    json_t *const results[] = {
        json_pack("{s[] s[] ss s{ss ss}}", "oracles", "note_kinds", "blame", "none", "first", "id", "checks/mine",
                  "because", "rule of thumb"),
        json_pack("{s[{ss si}]}", "violations", "because", "rule commit", "cause", 1),
    };
    for (size_t i = 0; i < 2; i++) {
        json_t *copy = json_deep_copy(results[i]);
        tc_result_migrate(copy);
        assert_true(json_equal(copy, results[i]));
        json_decref(copy);
        json_decref(results[i]);
    }
}

static void a_first_finding_gets_its_identity_and_blame(void **state)
{
    json_t *result = migrate(json_pack("{s{ss ss s[iii]} s{si}}", "first", "oracle", "justification", "because",
                                       "rule commit (PBFT)", "signed_for", 0, 2, 128, "cluster", "faults_max", 1));
    assert_string_equal(tc_json_string(json_object_get(result, "first"), "id"), "justification/commit");
    assert_string_equal(tc_json_string(result, "blame"), "2 traitors of 1 allowed");
    json_decref(result);
}

static void a_hunt_gets_its_identities(void **state)
{
    json_t *result = json_pack("{si s[{ss ss} {ss ss} {ss ss ss}]}", "hunt", 1, "violations", "oracle", "justification",
                               "rule", "commit", "oracle", "crashes", "rule", "a.go:7", "oracle", "agreement", "rule",
                               "", "id", "agreement/fork/in-one-view");
    const json_t *groups = json_object_get(result, "violations");
    tc_result_migrate(result);
    assert_true(tc_json_true(json_array_get(groups, 0), "has_rule"));
    assert_string_equal(tc_json_string(json_array_get(groups, 0), "id"), "justification/commit");
    assert_false(tc_json_true(json_array_get(groups, 1), "has_rule"));
    assert_string_equal(tc_json_string(json_array_get(groups, 1), "id"), "crashes/a.go:7");
    assert_string_equal(tc_json_string(json_array_get(groups, 2), "id"), "agreement/fork/in-one-view");
    json_decref(result);
}

static void a_quarantined_finding_of_a_gate_is_waived(void **state)
{
    json_t *result = json_pack("{s[] s[{ss} {ss}]}", "cases", "findings", "state", "quarantined", "state", "new");
    tc_result_migrate(result);
    assert_string_equal(tc_json_string(json_array_get(json_object_get(result, "findings"), 0), "state"), "waived");
    assert_string_equal(tc_json_string(json_array_get(json_object_get(result, "findings"), 1), "state"), "new");
    json_decref(result);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_first_finding_gets_its_identity_and_blame),
        cmocka_unit_test(a_hunt_gets_its_identities),
        cmocka_unit_test(a_quarantined_finding_of_a_gate_is_waived),
        cmocka_unit_test(findings_get_rule_and_cause),
        cmocka_unit_test(a_remark_that_was_cut_still_counts),
        cmocka_unit_test(the_sentence_is_split),
        cmocka_unit_test(notes_get_their_kinds),
        cmocka_unit_test(the_claim_run_gets_its_cause),
        cmocka_unit_test(the_items_of_a_probe_get_their_fields),
        cmocka_unit_test(the_notes_of_a_sweep_get_keys),
        cmocka_unit_test(the_sentences_of_other_results_are_not_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
