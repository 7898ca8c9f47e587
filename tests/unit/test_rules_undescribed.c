/* What the rules make of fields that a description does not read: reports in view changes, and proofs in proposals. */
#include "proxy/wire/described/undescribed.h"

#include "rules_fixture.h"

#define REPORTS(more)    "rules = pbft { reports = true, adopts = true, " more " }"
#define TENDERMINT(more) "rules = tendermint { phases = { 'prepare', 'commit' }, " more " }"
#define SAYS(rows)       "says = { prepare = vote('prepare', slot), commit = vote('commit', slot), " rows " }, "
#define WITH_LAST        SAYS("p = propose(slot), vc = view_change { view = 'v', carries = { last = 'commit' } }")
#define WITH_PROPOSAL    SAYS("p = propose(slot), vc = view_change { view = 'v', carries = { last = 'p' } }")
#define TIMEOUTS         SAYS("p = propose(slot), vc = view_change { view = function(m) return m.v + 1 end }")

#define PREPARED     "0>* " PROPOSE(0, 1, a) "1>* " PREPARE(0, 1, a) "2>* " PREPARE(0, 1, a)
#define ASKS(fields) "1>* {'t':'vc','v':1" fields "}\n"
/* Replica 1 has voted to commit, so its view change must report that. */
#define OWES(fields) PREPARED "1>* " COMMIT(0, 1, a) ASKS(fields)

#define GIVE_UP(v) "0>* " COMMIT(v, 1, ) "1>* " COMMIT(v, 1, ) "2>* " COMMIT(v, 1, )
/* Replica 3 locks a in round 0. In round 1 it may miss a quorum for b. In round 2 it votes for b. */
#define LOCKED       PREPARED "3>* " COMMIT(0, 1, a) GIVE_UP(0)
#define MISSED       "1>* " PROPOSE(1, 1, b) "0>2 " PREPARE(1, 1, b) "1>2 " PREPARE(1, 1, b) "2>0 " PREPARE(1, 1, b)
#define TURNS(proof) GIVE_UP(1) "2>* " STATEMENT("p", 2, 1, b) proof "}\n3>* " PREPARE(2, 1, b)
#define BUNDLE       "1>3 {'t':'bundle'}\n"
#define SIGNED       "[{'sig':'0123456789abcdefg'},{'sig':'123456789abcdefgh'}]"
/* Only the next leader gets the view changes. */
#define FOLLOWS(proof)                                                                                                 \
    PREPARED "2>1 " CHANGE(1) "3>1 " CHANGE(1) "1>* " STATEMENT("p", 1, 2, b) proof "}\n0>* " PREPARE(1, 2, b)

struct history {
    const char *rules, *events;
    const char *broken, *named; /* the rule, and the undescribed field; "": none */
    bool is_open;               /* safety stays open */
};

static void judge_all(const struct history *histories, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct history *h = &histories[i];
        const struct outcome found = judge_history(h->rules, h->events);
        if (strcmp(found.rule, h->broken) != 0 || strcmp(found.undescribed, h->named) != 0 ||
            (found.unexplained > 0) != h->is_open)
            fail_msg("history %zu broke '%s' and named '%s': %s", i, found.rule, found.undescribed, found.text);
    }
}

static void a_due_report_is_missing_or_its_field_is_named(void **state)
{
    static const struct history histories[] = {
        {REPORTS(""), OWES(""), "reports", "", false},
        {REPORTS(""), OWES(",'held':null,'all':[],'x':'','round':-1,'inner':{}"), "reports", "", false},
        {TIMEOUTS REPORTS(""), OWES(""), "reports", "", false},
        {REPORTS(""), OWES(",'time':7,'held':{'v':0,'x':'abc'}"), "", "vc.held", true},
        {REPORTS(""), OWES(",'time':7"), "", "vc.time", true},
        {REPORTS("ignore = { 'vc.time' }"), OWES(",'time':7"), "reports", "", false},
        {REPORTS(""), PREPARED ASKS(",'time':7"), "", "", false},
        {WITH_LAST REPORTS(""), OWES(",'held':'a'"), "", "vc.held", true},
        {WITH_LAST REPORTS(""), OWES(",'last':" STATEMENT("commit", 0, 0, z) "}"), "reports", "", false},
        {"rules = pbft { adopts = true }", OWES(",'held':'a'"), "", "vc.held", true},
        {"rules = pbft { adopts = true }", OWES(""), "", "", false},
        {"rules = pbft {}", OWES(",'held':'a'"), "", "", false},
        {WITH_PROPOSAL "rules = pbft {}", OWES(""), "reports", "", false},
        {WITH_PROPOSAL "rules = pbft {}", OWES(",'last':" STATEMENT("p", 0, 1, a) "}"), "", "", false},
        {WITH_PROPOSAL "rules = pbft { reports = false }", OWES(""), "", "", false},
    };
    judge_all(histories, sizeof histories / sizeof *histories);
}

/* Field 9 is not in the schema, and may be the report. */
static void a_report_may_be_in_a_field_that_the_schema_lacks(void **state)
{
    const struct tc_protocol *protocol =
        describe("local slot = { view = 'v', sequence = 's', value = 'x' }"
                 "return protocol 'old' { schema = proto 'types.proto', frame = length { bytes = 1 }, message = 'M',"
                 "  type = 't', rules = pbft {}, says = { p = propose(slot), a = vote('prepare', slot),"
                 "  b = vote('commit', slot), c = view_change { view = 'v' } } }",
                 "syntax = 'proto3'; message Extra { uint32 known = 1; }"
                 "message M { uint32 v = 1; Extra extra = 2; string t = 3; uint32 s = 4; bytes x = 5; }");
    char name[TC_RULES_NAME_MAX];
    const struct tc_message empty = decode_from(protocol, read_hex("07080112001a0163"), 1);
    assert_false(tc_undescribed_name_report(protocol, &empty, name));
    const struct tc_message nested = decode_from(protocol, read_hex("090801120248071a0163"), 1);
    assert_true(tc_undescribed_name_report(protocol, &nested, name));
    assert_string_equal(name, "c.extra");
}

static void a_proof_in_a_proposal_is_named(void **state)
{
    static const struct history histories[] = {
        {TENDERMINT(""), LOCKED MISSED TURNS(",'why':[{'t':'prepare'}]"), "", "p.why", true},
        {TENDERMINT(""), LOCKED MISSED TURNS(",'block':{'why':" SIGNED "}"), "", "p.block", true},
        {TENDERMINT(""), LOCKED MISSED TURNS(",'cert':'0123456789abcdefg'"), "", "p.cert", true},
        {"rules = pbft {}", FOLLOWS(",'why':[{'t':'vc'}]"), "", "p.why", false},
    };
    judge_all(histories, sizeof histories / sizeof *histories);
}

static void a_payload_or_a_quorum_that_never_voted_excuses_nothing(void **state)
{
    static const struct history histories[] = {
        {TENDERMINT(""), LOCKED MISSED TURNS(",'proof':[],'text':'a payload of some length'"), "lock", "", false},
        {TENDERMINT(""), LOCKED MISSED TURNS(",'block':{'txs':" SIGNED "}"), "lock", "", false},
        {TENDERMINT("ignore = { 'p.why' }"), LOCKED MISSED TURNS(",'why':" SIGNED), "lock", "", false},
        {TENDERMINT(""), LOCKED TURNS(",'last_commit':" SIGNED), "lock", "", false},
        {"rules = pbft {}", FOLLOWS(",'txs':" SIGNED), "enter", "", false},
        {"rules = pbft {}",
         "0>* " STATEMENT("p", 0, 1, a) ",'why':" SIGNED
                                        "}\n1>0 " PREPARE(0, 1, a) "2>0 " PREPARE(0, 1, a) "3>* " COMMIT(0, 1, a),
         "commit", "", false},
    };
    judge_all(histories, sizeof histories / sizeof *histories);
}

static void a_message_holds_no_votes_for_a_value_that_is_proposed_later(void **state)
{
    static const struct history histories[] = {
        {TENDERMINT(""), LOCKED BUNDLE TURNS(""), "lock", "", false},
        {TENDERMINT(""), LOCKED BUNDLE GIVE_UP(1) GIVE_UP(2) "3>* " PROPOSE(3, 1, b), "lock", "", false},
        {TENDERMINT(""), LOCKED "1>0 " PROPOSE(1, 1, b) BUNDLE TURNS(""), "", "bundle", true},
        {TENDERMINT(""), LOCKED BUNDLE "0!2 " PREPARE(1, 1, b) TURNS(""), "", "bundle", true},
        {TENDERMINT("unlocks = true"), LOCKED BUNDLE TURNS(""), "", "bundle", true},
    };
    judge_all(histories, sizeof histories / sizeof *histories);
}

#define ENTERS "1>* " PROPOSE(1, 2, b) "3>* " PREPARE(1, 2, b)
#define TO_ALL "0>* {'t':'bundle'}\n"

static void a_round_may_end_before_the_first_proposal(void **state)
{
    static const struct history histories[] = {
        {TENDERMINT(""), PREPARED TO_ALL ENTERS, "", "bundle", false},
        {TENDERMINT(""), TO_ALL PREPARED ENTERS, "enter", "", false},
        {TENDERMINT(""), PREPARED TO_ALL "0>* " PROPOSE(0, 2, a) ENTERS, "enter", "bundle", false},
    };
    judge_all(histories, sizeof histories / sizeof *histories);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_due_report_is_missing_or_its_field_is_named),
        cmocka_unit_test(a_report_may_be_in_a_field_that_the_schema_lacks),
        cmocka_unit_test(a_proof_in_a_proposal_is_named),
        cmocka_unit_test(a_payload_or_a_quorum_that_never_voted_excuses_nothing),
        cmocka_unit_test(a_message_holds_no_votes_for_a_value_that_is_proposed_later),
        cmocka_unit_test(a_round_may_end_before_the_first_proposal),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
