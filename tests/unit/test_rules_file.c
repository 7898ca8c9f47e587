/* `rules` of a protocol file: what is read, and how mistakes are named. */
#include "oracles/rules/rules.h"
#include "rules_fixture.h"

static void mistakes_are_named_with_file_and_line(void **state)
{
    /* clang-format off */
    static const char *const mistakes[][2] = {
        {"rules = 'pbft'", "rules: expected a preset like pbft { … }"},
        {"rules = pbft 'x'", "expected pbft { … }, found string"},
        {"rules = {}", "expected a rule for a phase of votes"},
        {"rules = tendermint {}", "rules.prevote names no entry of says"},
        {"rules = pbft { commit = quorum 'prepar' }", "rules.commit: \"prepar\" names no entry of says"},
        {"rules = pbft { decid = quorum 'commit' }", "did you mean 'decide'?"},
        {"rules = pbft { phases = { 'commit' } }", "expected names for the 2 phases of pbft"},
        {"rules = pbft { leave = false }", "leaves"},
        {"rules = pbft { catch_up = { 'State' } }", "rules.catch_up: \"State\" names no entry of says"},
        {"rules = pbft { catch_up = { 5 } }", "rules.catch_up: \"5\" names no entry of says"},
        {"rules = pbft { ignore = { true } }", "rules.ignore: expected a list of names"},
        {"rules = pbft { catch_up = 'state' }", "rules.catch_up: expected a list of names"},
        {"rules = pbft { commit = quorum }", "rules.commit: expected a precondition"},
        {"rules = pbft { commit = 'prepare' }", "rules.commit: expected a precondition"},
        {"rules = pbft { commit = quorum(3) }", "quorum: expected the name of a phase"},
        {"rules = pbft { commit = any {} }", "any: expected a list of preconditions"},
        {"rules = pbft { decide = chain(0) }", "chain: expected a length"},
        {"rules = pbft { prepare = quorum 'commit' }", "the rules contradict each other"},
        {"rules = pbft { commit = quorum 'commit' }", "rules.commit: the rules contradict each other"},
        {"rules = pbft { propose = proposal }", "a proposal cannot be its own precondition"},
        {"rules = pbft { commit = chain(2) }", "a precondition of `decide` only"},
        {"rules = pbft { decide = carried 'new_view' }", "carried: expected a phase"},
        {"rules = pbft { lock = 'precommit' }", "rules.lock: expected the phase of an entry of votes"},
        {"rules = pbft { lock = 'prepare' }", "rules.lock: the rules contradict each other"},
        {"rules = pbft { fills = true }", "rules.fills: it is about view changes that report"},
        {"rules = pbft { reports = 'prepared[]', fills = true }", "they need the sequence of every view change"},
        {"rules = ibft { ordered = true }", "rules.ordered: the rules contradict each other"},
        {"rules = pbft { unlocks = true }", "rules.unlocks: the rules contradict each other"},
        {"rules = pbft { window = 0 }", "rules.window"},
        {"rules = pbft { leaves = 1 }", "rules.leaves: expected true or false"},
        {"rules = pbft { rounds = true }", "they need the sequence of every view change, but says.vc names none"},
        {"rules = hotstuff { rounds = true }", "rules.rounds: the rules contradict each other"},
        {"rules = hotstuff { only = true }", "rules.only: expected a function"},
        {"rules = pbft { commit = (function() local p = any { proposal }; p[1] = p; return p end)() }", "nested at most"},
    };
    /* clang-format on */
    bool has_failed = false;
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        const struct tc_protocol *protocol;
        struct tc_error err = {0};
        const int rc = read_rules(mistakes[i][0], &protocol, &err);
        if (rc == TC_EUSAGE && strstr(err.text, "rules.lua:7:") && strstr(err.text, mistakes[i][1]))
            continue;
        print_error("%s: %s\n", mistakes[i][0], rc == 0 ? "no error" : err.text);
        has_failed = true;
    }
    assert_false(has_failed);
}

static void phases_are_put_in_the_order_of_their_premises(void **state)
{
    const struct tc_protocol *protocol = read_right("rules = { prepare = quorum 'commit', commit = proposal }");
    const struct tc_rules *rules = tc_described_of(protocol)->description->rules;
    assert_int_equal(rules->first, TC_PHASE_COMMIT);
    assert_int_equal(rules->last, TC_PHASE_PREPARE);
    free_rules(protocol);
}

static void a_preset_takes_other_names_for_its_phases(void **state)
{
    const struct tc_protocol *protocol = read_right("rules = tendermint { phases = { 'prepare', 'commit' } }");
    const struct tc_rules *rules = tc_described_of(protocol)->description->rules;
    assert_string_equal(rules->enter.text, "any { previous \"commit\", some \"anything\" }");
    assert_int_equal(rules->lock_phase, TC_PHASE_COMMIT);
    assert_true(protocol->views_restart);
    free_rules(protocol);
}

static void rules_that_are_turned_off_are_listed(void **state)
{
    const struct tc_protocol *protocol =
        read_right("rules = pbft { leaves = false, enter = false, proposal_votes = false }");
    assert_string_equal(tc_described_of(protocol)->description->rules->off, "enter, leaves");
    free_rules(protocol);
}

static void a_file_without_rules_has_no_justifier(void **state)
{
    const struct tc_protocol *protocol = read_right("summary = 'none'");
    assert_null(protocol->justifier);
    assert_null(protocol->rules);
    free_rules(protocol);
}

static void a_file_states_the_design(void **state)
{
    static const struct {
        const char *entries;
        bool has_one_proposer, is_leaderless, has_lasting_views, reports_samples;
    } cases[] = {
        {"leader = nil, sparse = true", false, false, false, false},
        {"leader = nil, rules = pbft {}", true, false, true, false},
        {"rules = ibft {}", true, false, false, false},
        {"leader = 'who proposes'", false, false, false, false},
        {"leader = false, sparse = 'samples'", false, true, false, true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_protocol *protocol = read_right(cases[i].entries);
        assert_int_equal(protocol->has_one_proposer, cases[i].has_one_proposer);
        assert_int_equal(protocol->is_leaderless, cases[i].is_leaderless);
        assert_int_equal(protocol->has_lasting_views, cases[i].has_lasting_views);
        assert_int_equal(protocol->reports_samples, cases[i].reports_samples);
        free_rules(protocol);
    }
    const struct tc_protocol *refused;
    struct tc_error err = {0};
    assert_int_equal(read_rules("sparse = 'some'", &refused, &err), TC_EUSAGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mistakes_are_named_with_file_and_line),
        cmocka_unit_test(phases_are_put_in_the_order_of_their_premises),
        cmocka_unit_test(a_preset_takes_other_names_for_its_phases),
        cmocka_unit_test(rules_that_are_turned_off_are_listed),
        cmocka_unit_test(a_file_without_rules_has_no_justifier),
        cmocka_unit_test(a_file_states_the_design),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
