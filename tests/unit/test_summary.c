/* The summary of a run: its bounds for every outcome, the caveats that it must show, and the table of advice. */
#include "oracles/facts/oracle.h"
#include "report_fixture.h"
#include "reports/advice.h"
#include "reports/page/found_run.h"
#include "reports/page/summary.h"

#define FINDING(oracle) "'first':{'oracle':'" oracle "','suspects':[2],'text':'replica 2 @','because':'@'}"
#define OPEN(claim)     "{'name':'" claim "','outcome':'open','text':'@','waiver':'--waive " claim "'}"
#define PASS            "'verdict':'holds','exit':0"

/* Sets members that are written with single quotes. Each @ stands for `words` words. */
static void update(json_t *result, const char *members, unsigned words)
{
    struct tc_buf text = {0};
    tc_buf_add(&text, "{");
    for (; *members; members++) {
        for (unsigned i = 0; *members == '@' && i < words; i++)
            tc_buf_add(&text, i % 29 == 28 ? "\\u001b[2J\\n " : i % 3 ? "9c41…e0 " : "replica 1 ");
        if (*members != '@')
            tc_buf_bytes(&text, *members == '\'' ? "\"" : members, 1);
    }
    tc_buf_add(&text, "}");
    assert_int_equal(json_object_update_new(result, json_loads(tc_buf_get(&text), 0, NULL)), 0);
    tc_buf_free(&text);
}

static json_t *make_result(const char *members, unsigned words)
{
    json_t *result = json_object();
    update(result, "'repeat':['turncoat run x'],'oracles':[{'name':'agreement','status':'holds'}]", 0);
    update(result, members, words);
    return result;
}

/* Checks the bounds, and releases the result. The text is valid until the next call. */
static const char *print(json_t *result)
{
    static struct tc_buf text;
    unsigned lines = 0, columns = 0;
    tc_buf_free(&text);
    tc_terminal_write(result, "report.html", false, false, &text);
    json_decref(result);
    assert_false(text.failed);
    const unsigned lines_max = strstr(tc_buf_get(&text), "could follow") ? 13 : 12;
    for (const char *at = tc_buf_get(&text); *at; at++) {
        lines += *at == '\n';
        columns = *at == '\n' ? 0 : columns + (((unsigned char)*at & 0xc0u) != 0x80u);
        if (lines > lines_max || columns > 120 || *at == '\033')
            fail_msg("too long, too wide or not escaped:\n%s", text.data);
    }
    return tc_buf_get(&text);
}

static void expect_words(const char *text, const char *words)
{
    if (!strstr(text, words))
        fail_msg("expected '%s' in:\n%s", words, text);
}

static void every_outcome_is_brief(void **state)
{
    static const char *const outcomes[][3] = {
        {PASS, "Passed: no violation was found", "\nPASS"},
        {"'verdict':'violated','exit':1," FINDING("agreement"), "Failed: two correct replicas", "\nFAIL"},
        {"'verdict':'violated','exit':1," FINDING("crashes"), "Failed: the-third-of-the-validators crashed", "\nFAIL"},
        {"'verdict':'violated','exit':1," FINDING("bounded-recovery"), "Failed: the cluster stopped", "\nFAIL"},
        {"'verdict':'violated','exit':1," FINDING("mine"), "of the protocol (oracle mine).", "\nFAIL"},
        {"'verdict':'threshold','exit':2,'thresholds':[{'metric':'@','met':false}]", "Failed: a measurement", "\nFAIL"},
        {"'verdict':'inconclusive','exit':3,'claims':[" OPEN("premise") "," OPEN("progress") "," OPEN("clients") "]",
         "(open claim: premise)", "\nINCONCLUSIVE"},
        {"'verdict':'holds','exit':3,'claims':[{}]", "Inconclusive: the scenario expects", "\nINCONCLUSIVE"},
        {"'verdict':'expected','exit':0," FINDING("agreement"), "Passed: as the scenario expects", "\nPASS"},
        {"'verdict':'expected','exit':1," FINDING("agreement"), "shows no bug", "\nFAIL"},
        {"'verdict':'error','exit':70,'error':'@'", "Error: the run could not", "\nERROR"},
        {"'verdict':'error','exit':130", "Interrupted: the run was stopped", "\nINTERRUPTED"},
        {"'verdict':'violated','exit':130,'error':'@'," FINDING("agreement"), "two correct replicas", "\nINTERRUPTED"},
    };
    static const char *const extras[] = {
        "'notes':['@','@','@','@','@','@','@','@','@','@','@','@','last']",
        "'repeat':['turncoat run x','b','c','d'],'repeat_caveat':'@'",
        ("'oracles':[{'name':'justification','property':'safety','status':'not judged','reason':'@'},"
         "{'name':'lock','status':'violated','findings':[{'oracle':'lock','suspects':[1]}]}]"),
    };
    for (size_t i = 0; i < sizeof outcomes / sizeof *outcomes; i++)
        for (unsigned round = 0; round < 8 * 12; round++) {
            const unsigned words = round / 8 * 7;
            json_t *result = make_result(outcomes[i][0], words);
            update(result, "'replica_names':['a0','the-second-of-the-validators','the-third-of-the-validators']", 0);
            for (unsigned k = 0; k < 3; k++)
                update(result, round >> k & 1 ? extras[k] : "", words);
            const char *text = print(result);
            expect_words(text, outcomes[i][1]);
            expect_words(text, outcomes[i][2]);
            expect_words(text, "\n  repeat         turncoat run x\n");
            if (round & 1)
                expect_words(text, words > 0 ? " more in the report)\n" : "  note           last\n");
        }
}

static void caveats_stay_visible(void **state)
{
    static const char *const caveats[][2] = {
        {"'partial':'it is cut'", "what could not be read: it is cut"},
        {"'claims':[{'name':'lock','outcome':'broken','waived':true}]", "`lock` failed, but is waived"},
        {"'claims':[{'name':'progress','outcome':'open','waived':true}]", "not tested     the claim progress"},
        {"'claims':[{'name':'safety','outcome':'shown','cause':'derived'}]", "derived from messages"},
        {"'thresholds':[{'metric':'rate','basis':'processor-bound'}]", "not tested     the threshold rate"},
        {"'oracles':[{'name':'justification','status':'holds','rules_off':'decide'}]", "turns off: decide"},
        {"'oracles':[{'name':'justification','status':'not judged','foreign':true,'reason':'no rules'}]", "no rules"},
        {"'oracles':[{'name':'lock','status':'not judged','property':'safety'}]", "not tested     lock"},
        {"'oracles':[{'name':'equivocation','status':'not judged','findings_total':1,'reason':'found'}]", ": found"},
        {"'oracles':[]", "no oracle was enabled"},
        {"'excuses':[{'text':'it was wiped'}]", "it was wiped"},
        {"'notes':['a key is readable'],'note_kinds':['assumed']", "a key is readable"},
        {"'repeat_caveat':'it may not repeat'", "it may not repeat"},
        {"'verdict':'threshold','exit':2,'claims':[" OPEN("safety") "]", "not tested     the claim safety"},
    };
    for (size_t i = 0; i < sizeof caveats / sizeof *caveats; i++) {
        json_t *result = make_result(PASS, 0);
        update(result, caveats[i][0], 0);
        expect_words(print(result), caveats[i][1]);
    }
}

static void no_waiver_is_advised(void **state)
{
    const char *text =
        print(make_result("'verdict':'inconclusive','exit':3,'claims':[" OPEN("roles") "," OPEN("progress") "]", 3));
    expect_words(text, "delete its `unconfirmed`");
    assert_null(strstr(text, "waive"));
}

static void a_wait_in_vain_is_a_halt(void **state)
{
    static const struct {
        const char *text;
        enum tc_harm harm;
    } rows[] = {
        {"steps: a.lua:3 expected a commit, and none came within 2 s", TC_HARM_HALT},
        {"steps: a.lua:3 expected a commit to be one of view 1, but replica 2 sent one of view 0", TC_HARM_SAFETY},
        {"steps: a.lua:3 forbids a commit, but replica 2 sent one", TC_HARM_SAFETY},
        {"resumed: the check failed (at a.lua:3, after a wait had timed out)", TC_HARM_HALT},
        {"resumed: the check failed (at a.lua:3)", TC_HARM_SAFETY},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *finding = json_pack("{ss ss ss}", "oracle", "checks", "property", "safety", "text", rows[i].text);
        struct tc_summary summary = {0};
        tc_summary_of_finding(&summary, finding);
        assert_int_equal(tc_found_harm(finding), rows[i].harm);
        assert_int_equal(strstr(tc_buf_get(&summary.means), "stalls") != NULL, rows[i].harm == TC_HARM_HALT);
        tc_summary_free(&summary);
        json_decref(finding);
    }
}

static void what_cannot_apply_is_left_out(void **state)
{
    json_t *result = make_result(PASS ",'notes':['x','Compose: y'],'note_kinds':['no-trace','assumed']", 0);
    update(result, "'oracles':[{'name':'evidence','property':'safety','status':'not judged','foreign':true}]", 0);
    expect_words(print(result), "Passed: no violation was found.\n  repeat ");
}

static void unread_traffic_explains_an_open_premise(void **state)
{
    const char *members = "'exit':3,'claims':[" OPEN("premise") ",{'name':'safety','outcome':'open','cause':'unread'}]";
    expect_words(print(make_result(members, 1)), "could not read everything");
}

/* tests/steps/summary checks the rules, and the oracles of families. */
static void every_oracle_has_advice(void **state)
{
    const struct tc_oracle_class *oracle;
    const struct tc_advice *advice;
    for (size_t i = 0; (oracle = tc_oracle_at(tc_protocol_find("pbft"), i)); i++)
        assert_string_equal(tc_advice_find(oracle->name, NULL, NULL)->oracle, oracle->name);
    for (size_t i = 1; (advice = tc_advice_at(i)); i++) {
        assert_true(*advice->headline && *advice->means && *advice->check);
        assert_int_equal(strcmp(advice->oracle, tc_advice_at(i - 1)->oracle) == 0, *advice->keys != '\0');
    }
}

static void a_rule_counts_before_its_cause(void **state)
{
    expect_words(tc_advice_find("justification", "enter", "quorum")->headline, "entered a view");
    expect_words(tc_advice_find("justification", "ready", "quorum")->headline, "voted without a quorum");
    assert_string_equal(tc_advice_find("justification", "commit", "")->keys, "");
    assert_string_equal(tc_claim_advice_find("run", "held-up")->keys, "held-up");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_outcome_is_brief),        cmocka_unit_test(caveats_stay_visible),
        cmocka_unit_test(no_waiver_is_advised),          cmocka_unit_test(a_wait_in_vain_is_a_halt),
        cmocka_unit_test(what_cannot_apply_is_left_out), cmocka_unit_test(unread_traffic_explains_an_open_premise),
        cmocka_unit_test(every_oracle_has_advice),       cmocka_unit_test(a_rule_counts_before_its_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
