/* A replica that refuses valid proposals again and again, and the correct replicas that look like it. */
#include "claims_bench.h"

#define SLOW_STEPS 3 /* by which a replica that falls behind decides later */

/* What replica 3 does with a proposal of replica 0. */
enum conduct {
    VOTES,
    VOTES_SLOWLY,
    VOTES_NIL,
    FALLS_BEHIND,
    COMPLAINS,
    FETCHES,
    SKIPS,          /* it decides with the others, without a vote */
    VOTES_TOO_LATE, /* after its own decision */
    TIMES_OUT,
    COMMITS_NIL,
    GETS_NOTHING,
    GETS_CHANGED,
    GETS_OTHER,
    NOT_ALONE, /* replica 2 is silent, too */
};

static void vote(struct chain *c, enum toy_type type, uint16_t node, char value)
{
    bench_broadcast(&c->b, (struct toy){.type = type, .sequence = c->height, .value = value, .signer = node});
}

static void propose(struct chain *c, enum conduct conduct)
{
    struct toy proposal = {.type = TOY_PROPOSE, .sequence = ++c->height, .value = 'a'};
    bench_wait(&c->b, STEP);
    bench_message(&c->b, 0, 1, &proposal, 1);
    bench_message(&c->b, 0, 2, &proposal, 1);
    proposal.value = conduct == GETS_OTHER ? 'b' : 'a';
    bench_message_as(&c->b, 0, 3, &proposal, 1, true, conduct != GETS_NOTHING, conduct == GETS_CHANGED);
}

static void decide(struct chain *c, enum conduct conduct)
{
    const bool accepts = conduct == VOTES || conduct == VOTES_SLOWLY;
    propose(c, conduct);
    if (conduct == TIMES_OUT)
        bench_wait(&c->b, c->b.cluster.view_timeout_ns);
    if (conduct == VOTES_NIL || conduct == TIMES_OUT || (conduct >= GETS_NOTHING && conduct <= GETS_OTHER))
        vote(c, TOY_PREPARE, 3, '-');
    if (conduct == COMPLAINS)
        bench_broadcast(&c->b, (struct toy){.type = TOY_VIEW_CHANGE, .view = 1, .signer = 3});
    if (conduct == FETCHES)
        bench_broadcast(&c->b, (struct toy){.type = TOY_SYNC, .signer = 3});
    const uint16_t voters = accepts ? 4 : conduct == NOT_ALONE ? 2 : 3;
    for (enum toy_type type = TOY_PREPARE; type <= TOY_COMMIT; type++)
        for (uint16_t node = 0; node < voters; node++)
            vote(c, type, node, 'a');
    if (conduct == COMMITS_NIL)
        vote(c, TOY_COMMIT, 3, '-');
    for (uint16_t node = 0; node < 3; node++)
        bench_execute(&c->b, node, 0, c->height, 'a');
    if (conduct == FALLS_BEHIND || conduct == VOTES_SLOWLY || conduct == VOTES_TOO_LATE || conduct == NOT_ALONE)
        bench_wait(&c->b, SLOW_STEPS * STEP);
    bench_execute(&c->b, 3, 0, c->height, 'a');
    if (conduct == VOTES_TOO_LATE)
        vote(c, TOY_PREPARE, 3, 'a');
}

static void repeat(struct chain *c, uint32_t count, enum conduct conduct)
{
    for (uint32_t i = 0; i < count; i++)
        decide(c, conduct);
}

/* Call it after chain_init. Only this oracle runs, since the others would judge the votes for nothing. */
static void begin(struct chain *c)
{
    bench_open_config(&c->b, 4, 1, "replica-progress", c->b.config);
    c->b.cluster.view_timeout_ns = 9 * STEP / 2; /* one step is early, and five span it */
    bench_phase(&c->b, TC_RUN_BEFORE);
    repeat(c, 10, VOTES);
    bench_phase(&c->b, TC_RUN_DURING);
    bench_phase(&c->b, TC_RUN_AFTER);
}

static void alternate(struct chain *c, uint32_t count, enum conduct conduct, uint32_t votes)
{
    for (uint32_t i = 0; i < count; i++) {
        decide(c, conduct);
        repeat(c, votes, VOTES);
    }
}

/* Finishes and closes. Without a finding, the claim must not be open either. */
static void expect_refusals(struct chain *c, bool is_reported)
{
    const struct tc_judgement *j = bench_finish(&c->b, "replica-progress");
    assert_int_equal(j->status, is_reported ? TC_VIOLATED : TC_HOLDS);
    assert_int_equal(j->finding_count, is_reported);
    if (is_reported) {
        assert_string_equal(j->findings[0].cause, "refusing-proposals");
        assert_true(tc_nodeset_has(&j->findings[0].suspects, 3));
        assert_wording(j->findings[0].text);
        assert_wording(j->findings[0].because);
    }
    bench_close(&c->b);
}

static void six_refusals_are_one_finding(void **state)
{
    static const struct {
        enum conduct conduct;
        uint32_t count, votes;
        bool is_reported;
    } cases[] = {{VOTES_NIL, 5, 0, false}, {VOTES_NIL, 6, 0, true},   {VOTES_NIL, 40, 0, true},
                 {VOTES_NIL, 6, 15, true}, {VOTES_NIL, 9, 16, false}, {FALLS_BEHIND, 6, 3, true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct chain c;
        chain_init(&c);
        begin(&c);
        alternate(&c, cases[i].count, cases[i].conduct, cases[i].votes);
        expect_refusals(&c, cases[i].is_reported);
    }
}

static void a_request_for_a_view_excuses_unless_it_is_only_a_complaint(void **state)
{
    for (int only_complains = 0; only_complains < 2; only_complains++) {
        struct chain c;
        chain_init(&c);
        c.protocol.only_complains = only_complains;
        begin(&c);
        repeat(&c, 2 * LONG_STEPS, COMPLAINS);
        expect_refusals(&c, only_complains);
    }
}

static void fetching_is_a_refusal_only_after_a_complaint(void **state)
{
    for (uint32_t complaints = 0; complaints < 2; complaints++) {
        struct chain c;
        chain_init(&c);
        c.protocol.only_complains = true;
        begin(&c);
        repeat(&c, complaints, COMPLAINS);
        alternate(&c, 10, FETCHES, 2);
        expect_refusals(&c, complaints > 0);
    }
}

static void a_slow_replica_or_a_doubtful_proposal_is_no_refusal(void **state)
{
    for (enum conduct conduct = FETCHES; conduct <= NOT_ALONE; conduct++) {
        struct chain c;
        chain_init(&c);
        begin(&c);
        alternate(&c, 20, conduct, 1);
        assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
        expect_refusals(&c, false);
    }
}

static void silence_counts_only_where_a_vote_would_be_seen_in_time(void **state)
{
    enum { IS_SLOW, GOSSIPS, BYPASSES, NO_POWER, CASES };
    for (int how = IS_SLOW; how < CASES; how++) {
        struct chain c;
        chain_init(&c);
        c.protocol.tracks_peers = how == GOSSIPS;
        c.b.config.links_complete = how != BYPASSES;
        begin(&c);
        for (int node = 0; node < 3 && how == NO_POWER; node++)
            c.b.cluster.powers[node] = 1;
        for (int i = 0; i < 20; i++) {
            decide(&c, how == IS_SLOW ? VOTES_SLOWLY : VOTES);
            decide(&c, FALLS_BEHIND);
        }
        expect_refusals(&c, false);
    }
}

static void faults_and_traitors_excuse_refusals(void **state)
{
    enum { LINK, ATTACK, LEADER, CASES };
    for (int how = LINK; how < CASES; how++) {
        struct chain c;
        chain_init(&c);
        begin(&c);
        repeat(&c, 5, VOTES_NIL);
        if (how == LEADER)
            bench_traitor(&c.b, 0);
        c.b.faults.healed_ns = how == LINK ? TC_NEVER_NS : 0;
        chain_attack(&c, how == ATTACK);
        repeat(&c, 20, VOTES_NIL);
        c.b.faults.healed_ns = c.b.now_ns;
        chain_attack(&c, false);
        repeat(&c, 5, VOTES_NIL);
        expect_refusals(&c, false);
    }
}

static void the_run_waits_after_a_refusal_until_the_replica_accepts_again(void **state)
{
    struct chain c;
    chain_init(&c);
    begin(&c);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    alternate(&c, 1, VOTES_NIL, 3);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    decide(&c, VOTES);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    decide(&c, VOTES_NIL);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    bench_wait(&c.b, 10 * LONG_STEPS * STEP);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    expect_refusals(&c, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(six_refusals_are_one_finding),
        cmocka_unit_test(a_request_for_a_view_excuses_unless_it_is_only_a_complaint),
        cmocka_unit_test(fetching_is_a_refusal_only_after_a_complaint),
        cmocka_unit_test(a_slow_replica_or_a_doubtful_proposal_is_no_refusal),
        cmocka_unit_test(silence_counts_only_where_a_vote_would_be_seen_in_time),
        cmocka_unit_test(faults_and_traitors_excuse_refusals),
        cmocka_unit_test(the_run_waits_after_a_refusal_until_the_replica_accepts_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
