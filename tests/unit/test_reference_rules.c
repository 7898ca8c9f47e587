/* The reference protocols hold their rules twice: as text for scripts, and as data for the justifier. The data must be
 * what the reader of protocol files makes of the text, and so follow the presets. */
#include "oracles/rules/rules.h"
#include "reference/hotstuff/protocol.h"
#include "reference/pbft/protocol.h"
#include "rules_fixture.h"

/* Entries of `says` beside the proposal, the prepare and the view change. */
#define COMMITS    "commit = vote('commit', slot),"
#define PRECOMMITS "precommit = vote('precommit', slot),"

/* Recursion ends with the static premises of the reference protocols. */
static void assert_same_premise(const struct tc_premise *a, const struct tc_premise *b)
{
    for (; a && b; a = a->next, b = b->next) {
        assert_int_equal(a->word, b->word);
        assert_int_equal(a->of, b->of);
        assert_int_equal(a->number, b->number);
        assert_same_premise(a->first, b->first);
    }
    assert_true(!a && !b);
}

static void assert_same_rule(const struct tc_rule *a, const struct tc_rule *b)
{
    assert_same_premise(a->premise, b->premise);
    if (!a->premise)
        return;
    assert_string_equal(a->name, b->name);
    assert_string_equal(a->text, b->text);
}

static void assert_same_rules(const struct tc_rules *a, const struct tc_rules *b)
{
    assert_same_rule(&a->propose, &b->propose);
    assert_same_rule(&a->enter, &b->enter);
    assert_same_rule(&a->decide, &b->decide);
    assert_same_rule(&a->view_change, &b->view_change);
    for (int phase = 0; phase < TC_PHASE_COUNT; phase++)
        assert_same_rule(&a->votes[phase], &b->votes[phase]);
    /* From `first` to `ignored`, the members are plain numbers and flags, in memory that began as zeros. */
    assert_memory_equal(&a->first, &b->first, offsetof(struct tc_rules, ignored) - offsetof(struct tc_rules, first));
    assert_int_equal(a->exclusive.count, b->exclusive.count);
    assert_int_equal(a->lazy.count, b->lazy.count);
}

static void assert_rules_fit_text(const struct tc_rules *rules, const char *text, const char *votes)
{
    char entries[1024];
    snprintf(entries, sizeof entries,
             "says = { p = propose(slot, { carries = { qc = 'qc' } }), prepare = vote('prepare', slot), %s"
             " qc = certificate('prepare', slot, { signers = 'by[]' }), nv = new_view { view = 'v' },"
             " vc = view_change { view = 'v', sequence = 's', carries = { qc = 'qc' } } }, rules = %s",
             votes, text);
    const struct tc_protocol *described = read_right(entries);
    assert_same_rules(rules, tc_described_of(described)->description->rules);
    free_rules(described);
}

static void the_data_fits_the_text(void **state)
{
    assert_rules_fit_text(&tc_pbft_rules, tc_pbft.rules, COMMITS);
    assert_rules_fit_text(&tc_hotstuff_rules, tc_hotstuff.rules, PRECOMMITS COMMITS);
    assert_rules_fit_text(&tc_chained_hotstuff_rules, tc_chained_hotstuff.rules, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_data_fits_the_text)};
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
