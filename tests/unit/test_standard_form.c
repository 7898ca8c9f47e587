/* The standard form with an adapter that takes each line for a step. For each preset, for weights and for changing
 * members, there is a history that breaks a rule, and a similar one that does not. */
#include "proxy/wire/schema/json.h"
#include "rules_fixture.h"

#define FORM(steps) "schema = nil, type = nil, says = nil, form = 'standard', steps = { " steps " }, "
#define SLOT        "view sequence value"
#define PHASES      "prepare = '" SLOT "', commit = '" SLOT "', prepare_certificate = 'carried " SLOT " votes.signer', "
#define LOCKS       "view_change = 'view sequence signer carries.prepare_certificate', "
#define BLOCKS                                                                                                         \
    "propose = '" SLOT " parent carries.prepare_certificate', prepare = 'view value', "                                \
    "prepare_certificate = 'carried view value votes.signer', timeout = 'view carries.prepare_certificate'"

/* clang-format off */
#define PBFT       FORM(PHASES LOCKS "propose = '" SLOT "', sync = '', fetch = ''") "rules = pbft { reports = true }"
#define IBFT       FORM(PHASES LOCKS "propose = '" SLOT " alias'") "rules = ibft { proposal_votes = true }"
#define TENDERMINT FORM("propose = '" SLOT " valid_round', prevote = '" SLOT "', precommit = '" SLOT "'") "rules = tendermint {}"
#define HOTSTUFF   FORM(BLOCKS) "rules = hotstuff {}"
#define DIEM       FORM(BLOCKS) "rules = diem {}"
#define SIMPLEX    FORM("propose = 'view value parent_view', prepare = 'view value', commit = 'value', timeout = 'view'") "rules = simplex {}"
#define UNALIASED  FORM("propose = '" SLOT " alias', prepare = '" SLOT "', commit = 'unaliased " SLOT "'") "rules = pbft { enter = false }"
#define WEIGHTS    PBFT ", powers = { 1, 1, 1, 4 }"
#define TIMEOUTS   FORM("propose = '" SLOT "', prevote = '" SLOT "', precommit = '" SLOT "', timeout = 'view sequence'") \
    "rules = tendermint {}, powers = { 2, 4, 1, 3 }"
#define MEMBERS    FORM("propose = 'epoch " SLOT "', prepare = 'epoch " SLOT "', commit = '" SLOT "'") \
    "rules = pbft { enter = false }, members = { [0] = { 0, 1, 2 }, [1] = { 0, 1, 3 } }, quorum = function() return 3 end"

/* A step for the sequence number 1, and one of a chain. */
#define STEP(kind, view, value, rest) "{'kind':'" #kind "','view':" #view ",'sequence':1,'value':'" #value "'" rest "}\n"
#define BLOCK(view, value, rest)      "{'kind':'propose','view':" #view ",'sequence':" #view ",'value':'" #value "'" rest "}\n"
#define PROOF(view, value)            ",'parent':'" #value "','carries':{'prepare_certificate':[{'view':" #view \
    ",'sequence':1,'value':'" #value "','votes':[{'signer':0},{'signer':1},{'signer':2}]}]}"
#define ASK(kind, view, sequence, rest) "{'kind':'" #kind "','view':" #view ",'sequence':" #sequence ",'signer':1" rest "}\n"

#define PREPARED(by, name, rest) \
    "0>* " STEP(propose, 0, a, rest) "1>* " STEP(prepare, 0, name, rest) #by ">* " STEP(prepare, 0, name, rest)
#define LOCKED(by, name, rest) PREPARED(by, name, rest) "1>* " STEP(commit, 0, name, "")
#define ALL(step) "0>* " step "1>* " step "2>* " step
#define ROUND_1 "0>* " STEP(propose, 0, a, ",'valid_round':-1") "0>3 " STEP(prevote, 0, a, "") "1>3 " STEP(prevote, 0, a, "") \
    "3>* " STEP(prevote, 0, a, "") "3>* " STEP(precommit, 0, a, "") ALL(STEP(precommit, 0, , ""))
#define TWO_BLOCKS "1>* " BLOCK(1, a, "") ALL(STEP(prepare, 1, a, "")) "2>* " BLOCK(2, b, PROOF(1, a))
#define VOTED      TWO_BLOCKS "1>* " STEP(prepare, 2, b, "")
#define NOTARIZED  "1>* " BLOCK(1, a, ",'parent_view':0") ALL(STEP(prepare, 1, a, ""))

static const struct pair {
    const char *entries, *rule;
    const char *common, *right, *wrong; /* events */
} pairs[] = {
    {PBFT, "commit", "", LOCKED(2, a, ""), LOCKED(1, a, "")},
    {PBFT, "reports", LOCKED(2, a, ""), "1>* " ASK(view_change, 1, 0, PROOF(0, a)), "1>* " ASK(view_change, 1, 0, "")},
    {PBFT, "decide", PREPARED(2, a, ""), "1>3 {'kind':'sync'}\n3= 1 a\n", "1>3 {'kind':'fetch'}\n1>3 {'kind':'other:rare'}\n3= 1 a\n"},
    {IBFT, "reports", LOCKED(2, x, ",'alias':'x'"), "1>* " ASK(view_change, 1, 1, PROOF(0, x)), "1>* " ASK(view_change, 1, 1, "")},
    {TENDERMINT, "lock", ROUND_1 "1>* " STEP(propose, 1, b, ",'valid_round':-1"), "3>* " STEP(prevote, 1, , ""), "3>* " STEP(prevote, 1, b, "")},
    {TENDERMINT, "prevote", ROUND_1 "1!* " STEP(propose, 1, a, ",'valid_round':0"), "3>* " STEP(prevote, 1, a, ""), "2>* " STEP(prevote, 1, a, "")},
    {HOTSTUFF, "decide", TWO_BLOCKS "3>* " BLOCK(3, c, PROOF(2, b)), "0>* " BLOCK(4, d, PROOF(3, c)) "1= 1 a\n", "1= 1 a\n"},
    {DIEM, "reports", VOTED, "1>* " ASK(timeout, 2, 0, PROOF(1, a)), "1>* " ASK(timeout, 2, 0, "")},
    {SIMPLEX, "exclusive", NOTARIZED "1>* {'kind':'commit','value':'a'}\n", "1>* " ASK(timeout, 2, 0, ""), "1>* " ASK(timeout, 1, 0, "")},
    {SIMPLEX, "propose", NOTARIZED, "2>* " BLOCK(2, b, ",'parent_view':1"), "2>* " BLOCK(2, b, ",'parent_view':0")},
    {UNALIASED, "commit", PREPARED(2, x, ",'alias':'x'"), "1>* " STEP(commit, 0, a, ""), "1>* " STEP(commit, 0, b, "")},
    {WEIGHTS, "commit", "", LOCKED(3, a, ""), LOCKED(2, a, "")},
    {TIMEOUTS, "enter", "0>* " STEP(propose, 0, a, "") "0>* " ASK(timeout, 0, 1, "") "1>* " ASK(timeout, 0, 1, ""),
        "2>* " ASK(timeout, 0, 1, "") "1>* " STEP(propose, 1, b, ""), "1>* " STEP(propose, 1, b, "")},
    {MEMBERS, "commit", "", LOCKED(2, a, ",'epoch':0"), LOCKED(2, a, ",'epoch':1")},
    {MEMBERS, "commit", "", LOCKED(3, a, ",'epoch':1"), LOCKED(3, a, ",'epoch':0")},
};
/* clang-format on */

static int describe_line(void *self, struct tc_slice request, bool is_pure, struct tc_arena *to,
                         struct tc_slice *answer, struct tc_error *err)
{
    struct tc_fields members;
    struct tc_field_value text;
    struct tc_slice step;
    char line[1024];
    assert_int_equal(tc_json_codec.decode(NULL, NULL, request, to, &members, NULL), 0);
    assert_int_equal(tc_fields_get(members, "bytes", 0, &text), 0);
    assert_int_equal(tc_text_decode(text.bytes, false, to, &step), 0);
    snprintf(line, sizeof line, "{\"message\":%.*s}", (int)step.len, (const char *)step.data);
    *answer = tc_arena_copy(to, slice_of(line));
    return 0;
}

static struct outcome judge_steps(const struct pair *pair, const char *ending)
{
    struct trial t;
    trial_begin(&t, pair->entries, true, false);
    tc_described_of(t.protocol)->adapter = (struct tc_adapter){.ask = describe_line};
    trial_play(&t, pair->common);
    trial_play(&t, ending);
    return trial_end(&t);
}

static void each_rule_fires_only_on_its_breach(void **state)
{
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        const struct outcome right = judge_steps(&pairs[i], pairs[i].right);
        const struct outcome wrong = judge_steps(&pairs[i], pairs[i].wrong);
        if (right.breaches > 0 || right.unjudged > 0 || right.judged == 0)
            fail_msg("pair %zu: the right history is not judged as right. %s", i, right.text);
        if (strcmp(wrong.rule, pairs[i].rule) != 0)
            fail_msg("pair %zu: expected a breach of %s, found '%s'. %s", i, pairs[i].rule, wrong.rule, wrong.text);
    }
}

static void an_unlisted_step_accuses_no_replica(void **state)
{
    const struct outcome outcome = judge_steps(pairs, PREPARED(2, a, "") "1>3 {'kind':'sync:rare'}\n3= 1 a\n");
    assert_int_equal(outcome.breaches, 0);
    assert_string_equal(outcome.undescribed, "sync:rare");
}

static void mistakes_in_the_file_are_named(void **state)
{
    static const char *const cases[][2] = {
        {"form = 'usual'", "expected form = \"standard\""},
        {"form = 'standard'", "type: remove this entry"},
        {FORM("") "steps = nil, rules = pbft {}", "Run turncoat init"},
        {FORM("") "steps = 7", "steps: expected a table"},
        {FORM("vote = 'view'"), "steps.vote: expected a kind"},
        {FORM("prepare = {}"), "steps.prepare: expected its members"},
        {FORM("prepare = 'round'"), "found 'round'"},
        {FORM("new_view = 'carries.view_change'"), "view_change, which has no entry"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_protocol *protocol;
        struct tc_error err = {0};
        assert_int_equal(read_rules(cases[i][0], &protocol, &err), TC_EUSAGE);
        if (!strstr(err.text, cases[i][1]))
            fail_msg("expected \"%s\", found \"%s\"", cases[i][1], err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_fires_only_on_its_breach),
        cmocka_unit_test(an_unlisted_step_accuses_no_replica),
        cmocka_unit_test(mistakes_in_the_file_are_named),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
