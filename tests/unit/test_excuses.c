/* Each excuse has a scope and an end, and one that the run's end finds open leaves its claim open. */
#include "claims_bench.h"
#include "proxy/base/notes.h"

#define OTHERS 0x7U /* all but replica 3 */

static void report(struct chain *c, enum tc_observation_kind kind, const char *text)
{
    struct tc_observation o = {.kind = kind, .node = 3, .text = text};
    o.exit.status = kind == TC_OBS_NODE_EXIT ? 2 : 0;
    bench_observe(&c->b, o);
}

/* Replica 3 is cut off for so many decisions during an attack, which then ends. */
static void cut_and_heal(struct chain *c, uint32_t steps)
{
    chain_begin(c);
    tc_nodeset_add(&c->b.faults.liveness, 3);
    tc_nodeset_add(&c->b.faults.missing, 3);
    chain_attack(c, true);
    chain_steps(c, steps, OTHERS, OTHERS);
    c->b.faults.liveness = c->b.faults.missing = (struct tc_nodeset){0};
    chain_attack(c, false);
}

/* Replica 3 loses its disk, and is started again. */
static void wipe(struct chain *c)
{
    chain_begin(c);
    tc_nodeset_add(&c->b.faults.signed_for, 3);
    tc_nodeset_add(&c->b.faults.wiped, 3);
    tc_nodeset_add(&c->b.faults.liveness, 3);
    tc_nodeset_add(&c->b.faults.missing, 3);
    chain_attack(c, true);
    report(c, TC_OBS_NODE_UP, "");
    c->b.faults.missing = (struct tc_nodeset){0};
    chain_attack(c, false);
}

/* The others decide `steps` times. Replica 3 never votes, and after every tenth decision fetches `batch` of them. */
static void follow(struct chain *c, uint64_t *place, uint32_t steps, uint32_t batch)
{
    for (uint32_t step = 1; step <= steps; step++) {
        chain_steps(c, 1, OTHERS, OTHERS);
        for (uint32_t i = 0; step % 10 == 0 && i < batch && *place < c->height; i++)
            bench_execute(&c->b, 3, 0, ++*place, 'a');
    }
}

/* Finishes and closes the bench. `state`: that of replica 3's excuse of this kind; NULL: the verdict lists none. */
static void expect(struct chain *c, int exit_code, enum tc_excuse_kind kind, const char *state)
{
    const char *found = NULL;
    struct tc_excuse excuse;
    if (chain_finish(c) != exit_code)
        fail_msg("exit %d: %s", c->summary.exit_code, c->summary.sentence);
    for (size_t cursor = 0; tc_excuses_next(c->summary.excuses, &cursor, &excuse);) {
        assert_int_equal(excuse.node, 3);
        assert_true(excuse.since_ns <= excuse.end_ns);
        found = excuse.kind == kind ? tc_excuse_state(&excuse) : found;
    }
    assert_string_equal(found ? found : "none", state ? state : "none");
    bench_close(&c->b);
}

static void a_period_is_listed_only_if_relied_on_and_cannot_be_renewed(void **state)
{
    struct tc_excuses *ledger = tc_excuses_new(4);
    struct tc_excuse excuse;
    size_t cursor = 0;
    assert_false(tc_excuses_rely(ledger, 1, TC_EXCUSE_LOST_FOR_GOOD));
    tc_excuses_grant(ledger, 0, TC_EXCUSE_LOST_FOR_GOOD, 5);
    tc_excuses_grant(ledger, 1, TC_EXCUSE_LOST_FOR_GOOD, 10);
    tc_excuses_grant(ledger, 1, TC_EXCUSE_LOST_FOR_GOOD, 20);
    assert_true(tc_excuses_rely(ledger, 1, TC_EXCUSE_LOST_FOR_GOOD));
    tc_excuses_end(ledger, 1, TC_EXCUSE_LOST_FOR_GOOD, 30);
    tc_excuses_grant(ledger, 1, TC_EXCUSE_LOST_FOR_GOOD, 40);
    assert_true(tc_excuses_next(ledger, &cursor, &excuse));
    assert_true(excuse.node == 1 && excuse.periods == 1 && excuse.since_ns == 10 && excuse.end_ns == 30);
    assert_false(tc_excuses_next(ledger, &cursor, &excuse));
    tc_excuses_free(ledger);
}

static void each_kind_names_an_oracle(void **state)
{
    for (size_t kind = 0; kind < TC_EXCUSE_KINDS; kind++) {
        size_t i = 0;
        while (tc_oracle_classes[i] && strcmp(tc_oracle_classes[i]->name, tc_excuse_classes[kind].oracle) != 0)
            i++;
        assert_non_null(tc_oracle_classes[i]);
    }
}

static void a_calm_run_needs_no_excuse(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_begin(&c);
    chain_steps(&c, LONG_STEPS, ALL, ALL);
    expect(&c, 0, TC_EXCUSE_FAULTY, NULL);
}

static void following_without_votes_does_not_renew_the_excuse(void **state)
{
    static const uint32_t batches[] = {3, 10, 1000}; /* it falls behind, keeps its distance, or becomes level */
    for (size_t i = 0; i < sizeof batches / sizeof *batches; i++) {
        struct chain c;
        uint64_t place = 25;
        chain_init(&c);
        c.protocol.hides_views = false;
        cut_and_heal(&c, LONG_STEPS);
        follow(&c, &place, 2 * LONG_STEPS, batches[i]);
        assert_int_equal(chain_finish(&c), 1);
        assert_string_equal(c.summary.first->cause, "not-voting");
        bench_close(&c.b);
    }
}

static void after_a_fault_a_replica_owes_a_usable_vote_in_each_phase(void **state)
{
    enum { USABLE, ONLY_PREPARES, OLD_SLOT, FORGED, LEADS, RESUMES };
    for (int how = USABLE; how <= RESUMES; how++) {
        struct chain c;
        chain_init(&c);
        c.protocol.foreign_keys = true;
        cut_and_heal(&c, LONG_STEPS);
        for (int step = 0; step < 2 * LONG_STEPS; step++) {
            const bool commits = how == USABLE || how == OLD_SLOT || how == FORGED;
            chain_steps(&c, 1, ALL, OTHERS);
            bench_broadcast(&c.b, (struct toy){.type = commits        ? TOY_COMMIT
                                                       : how == LEADS ? TOY_PROPOSE
                                                                      : TOY_PREPARE,
                                               .sequence = how == OLD_SLOT ? c.height - LONG_STEPS : c.height,
                                               .value = 'a',
                                               .signer = 3,
                                               .forged = how == FORGED});
        }
        chain_steps(&c, how == RESUMES, ALL, ALL);
        const bool is_open = how == ONLY_PREPARES || how == OLD_SLOT || how == FORGED;
        chain_expect(&c, is_open ? 3 : 0, "replicas", is_open ? TC_OPEN : TC_SHOWN);
    }
}

static void the_run_does_not_end_on_a_vote_for_an_old_slot(void **state)
{
    struct chain c;
    chain_init(&c);
    cut_and_heal(&c, LONG_STEPS);
    chain_steps(&c, 1, ALL, OTHERS);
    bench_broadcast(&c.b,
                    (struct toy){.type = TOY_COMMIT, .sequence = c.height - LONG_STEPS, .value = 'a', .signer = 3});
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    chain_steps(&c, 1, ALL, ALL);
    chain_expect(&c, 0, "replicas", TC_SHOWN);
}

static void a_long_silence_is_not_forgotten_at_the_next_vote(void **state)
{
    for (uint64_t view = 0; view < 2; view++) {
        struct chain c;
        chain_init(&c);
        cut_and_heal(&c, LONG_STEPS);
        chain_steps(&c, 2 * LONG_STEPS, ALL, OTHERS);
        c.view = view;
        chain_steps(&c, LONG_STEPS, ALL, ALL);
        if (view > 0)
            expect(&c, 0, TC_EXCUSE_LATER_VIEW, "ended");
        else
            chain_expect(&c, 3, "replicas", TC_OPEN);
    }
}

static void a_replica_that_gains_on_the_others_is_waited_for(void **state)
{
    for (int arrives = 0; arrives < 2; arrives++) {
        struct chain c;
        uint64_t place = 25;
        chain_init(&c);
        cut_and_heal(&c, 3 * LONG_STEPS);
        follow(&c, &place, 5 * LONG_STEPS, 13);
        assert_true(chain_needs_time(&c, TC_RUN_AFTER, STEP));
        follow(&c, &place, arrives ? 10 : 0, 1000);
        chain_steps(&c, arrives ? 5 : 0, ALL, ALL);
        expect(&c, arrives ? 0 : 3, TC_EXCUSE_CATCHING_UP, arrives ? "ended" : "open");
    }
}

static void without_votes_to_see_a_replica_must_become_level(void **state)
{
    for (uint32_t batch = 3; batch <= 30; batch *= 10) {
        struct chain c;
        uint64_t place = 25;
        chain_init(&c);
        c.b.config.links_complete = false;
        c.protocol.decides_always = true;
        cut_and_heal(&c, LONG_STEPS);
        follow(&c, &place, 2 * LONG_STEPS, batch);
        chain_finish(&c);
        assert_int_equal(chain_claim(&c, "replicas")->outcome, batch == 3 ? TC_OPEN : TC_SHOWN);
        bench_close(&c.b);
    }
}

static void stale_votes_do_not_show_that_a_replica_is_back(void **state)
{
    struct chain c;
    chain_init(&c);
    cut_and_heal(&c, LONG_STEPS);
    for (uint64_t place = 26; place < 36; place++) {
        chain_steps(&c, 8, OTHERS, OTHERS);
        bench_broadcast(&c.b, (struct toy){.type = TOY_COMMIT, .sequence = place, .value = 'a', .signer = 3});
        bench_execute(&c.b, 3, 0, place, 'a');
    }
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, LONG_STEPS * STEP));
    assert_int_equal(chain_finish(&c), 3);
    assert_int_equal(chain_claim(&c, "replicas")->outcome, TC_OPEN);
    bench_close(&c.b);
}

static void a_final_loss_excuses_for_good(void **state)
{
    enum { STAYS_BEHIND, CATCHES_UP };
    static const char *const states[] = {"lasting", "ended"};
    for (int how = STAYS_BEHIND; how <= CATCHES_UP; how++) {
        struct chain c;
        chain_init(&c);
        c.protocol.loss = TC_LOSS_FINAL;
        cut_and_heal(&c, LONG_STEPS);
        chain_steps(&c, 5, OTHERS, OTHERS);
        assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
        chain_steps(&c, LONG_STEPS, how == CATCHES_UP ? ALL : OTHERS, how == CATCHES_UP ? ALL : OTHERS);
        assert_false(chain_needs_time(&c, TC_RUN_AFTER, LONG_STEPS * STEP));
        expect(&c, 0, TC_EXCUSE_LOST_FOR_GOOD, states[how]);
    }
}

static void a_wiped_replica_may_forget_and_nothing_else(void **state)
{
    enum { RECOVERS, PANICS, STAYS_BEHIND, FORKS };
    static const char *const oracles[] = {NULL, "crashes", "replica-progress", "agreement"};
    for (int how = RECOVERS; how <= FORKS; how++) {
        struct chain c;
        chain_init(&c);
        wipe(&c);
        bench_broadcast(&c.b, (struct toy){.type = TOY_COMMIT, .sequence = c.height, .value = 'b', .signer = 3});
        if (how == PANICS)
            report(&c, TC_OBS_NODE_EXIT, "panic: cannot restore the state");
        if (how == FORKS)
            bench_execute(&c.b, 3, 0, 1, 'b');
        chain_steps(&c, 2 * LONG_STEPS, how == STAYS_BEHIND ? OTHERS : ALL, how == STAYS_BEHIND ? OTHERS : ALL);
        if (how == RECOVERS) {
            expect(&c, 0, TC_EXCUSE_WIPED, "lasting");
            continue;
        }
        assert_int_equal(chain_finish(&c), 1);
        assert_string_equal(c.summary.first->oracle, oracles[how]);
        assert_wording(c.summary.blame);
        bench_close(&c.b);
    }
}

static void a_wiped_replica_that_exits_without_an_error_shows_nothing(void **state)
{
    enum { REFUSES, HAS_DECIDED, SIGNALLED };
    for (int how = REFUSES; how <= SIGNALLED; how++) {
        struct chain c;
        struct tc_observation exited = {.kind = TC_OBS_NODE_EXIT, .node = 3, .text = ""};
        exited.exit.status = how == SIGNALLED ? 128 + 11 : 1;
        chain_init(&c);
        wipe(&c);
        chain_steps(&c, how == HAS_DECIDED, ALL, ALL);
        bench_observe(&c.b, exited);
        tc_nodeset_add(&c.b.faults.down, 3);
        c.b.faults.healed_ns = TC_NEVER_NS;
        chain_faults(&c);
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
        expect(&c, how == REFUSES ? 3 : 1, TC_EXCUSE_EMPTY_DISK, how == REFUSES ? "open" : NULL);
    }
}

static void start_erased(struct chain *c, enum tc_verb by)
{
    bench_observe(&c->b, (struct tc_observation){
                             .kind = TC_OBS_NODE_UP, .node = 3, .incarnation = 2, .text = "", .erased_by = by});
}

static void only_lost_votes_may_be_contradicted(void **state)
{
    enum { LOST, READ_LATE, LOST_AGAIN, KEPT };
    for (int how = LOST; how <= KEPT; how++) {
        struct chain c;
        chain_init(&c);
        wipe(&c);
        struct toy vote = {.type = TOY_COMMIT, .sequence = c.height + 1, .value = 'a', .signer = 3};
        if (how != LOST)
            start_erased(&c, TC_DAMAGE);
        bench_broadcast(&c.b, vote);
        if (how == LOST || how == LOST_AGAIN)
            start_erased(&c, TC_DAMAGE);
        if (how == READ_LATE)
            bench_observe(&c.b, (struct tc_observation){.kind = TC_OBS_LINK_UP, .node = 0, .peer = 3, .text = ""});
        vote.value = 'b';
        bench_broadcast(&c.b, vote);
        chain_steps(&c, LONG_STEPS, ALL, ALL);
        assert_int_equal(chain_finish(&c), how == KEPT);
        if (how == KEPT)
            assert_string_equal(c.summary.first->oracle, "equivocation");
        bench_close(&c.b);
    }
}

static void only_an_error_at_the_start_is_a_refusal(void **state)
{
    enum { HANGS = 1000 };
    static const struct {
        enum tc_verb by;
        uint32_t decisions;
        const char *panic, *message;
        int status, exit_code;
    } cases[] = {
        {TC_DAMAGE, 0, "", "bad checksum", 1, 0},
        {TC_DAMAGE, 0, "panic: bad checksum", "", 2, 0},
        {TC_RESTORE, 0, "", "the state is too old", 1, 0},
        {TC_WIPE, 0, "", "no state file", 1, 0},
        {TC_JOIN, 0, "", "no state file", 1, 3},
        {TC_WIPE, 0, "panic: no state file", "", 2, 1},
        {TC_DAMAGE, 1, "panic: bad checksum", "", 2, 1},
        {TC_DAMAGE, 0, "panic: runtime error: index out of range", "", 2, 1},
        {TC_DAMAGE, 0, "", "java.lang.NullPointerException", 1, 1},
        {TC_DAMAGE, 0, "", "bad checksum", -11, 1},
        {TC_DAMAGE, 0, "", "bad checksum", 0, 1},
        {TC_DAMAGE, 0, "", "", 1, 1},
        {TC_DAMAGE, 0, "bad checksum", "", HANGS, 1},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct chain c;
        const bool hangs = cases[i].status == HANGS;
        struct tc_observation end = {
            .kind = hangs ? TC_OBS_HALTED : TC_OBS_NODE_EXIT, .node = 3, .text = cases[i].panic};
        end.exit.status = cases[i].status;
        end.exit.message = cases[i].message;
        chain_init(&c);
        wipe(&c);
        start_erased(&c, cases[i].by);
        chain_steps(&c, cases[i].decisions, ALL, ALL);
        bench_observe(&c.b, end);
        if (!hangs) {
            tc_nodeset_add(&c.b.faults.down, 3);
            c.b.faults.healed_ns = TC_NEVER_NS;
            chain_faults(&c);
        }
        chain_steps(&c, 2 * LONG_STEPS, OTHERS, OTHERS);
        expect(&c, cases[i].exit_code, TC_EXCUSE_REFUSED, cases[i].exit_code == 0 || hangs ? "lasting" : NULL);
    }
}

static void a_planned_stop_is_over_when_the_replica_decides_again(void **state)
{
    enum { STAYS_DOWN, GOES_ON, PANICS_LATER };
    static const int exit_codes[] = {3, 0, 1};
    for (int how = STAYS_DOWN; how <= PANICS_LATER; how++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        report(&c, TC_OBS_HALTED, "CONSENSUS FAILURE!!!: UPGRADE \"v2\" NEEDED at height: 26: ");
        chain_steps(&c, how == STAYS_DOWN ? 1 : 5, ALL, ALL); /* the first may only be reported late */
        if (how != GOES_ON)
            report(&c, TC_OBS_HALTED, "CONSENSUS FAILURE!!!: nil pointer dereference");
        expect(&c, exit_codes[how], TC_EXCUSE_PLANNED_STOP, how == STAYS_DOWN ? "open" : "ended");
    }
}

static void only_the_note_of_a_planned_stop_excuses_an_exit(void **state)
{
    for (int is_planned = 0; is_planned < 2; is_planned++) {
        struct chain c;
        struct tc_observation note = {.kind = TC_OBS_NOTE, .node = 3, .text = ""};
        note.note.kind = is_planned ? TC_NOTE_PLANNED_STOP : TC_NOTE_NODE;
        chain_init(&c);
        chain_begin(&c);
        bench_observe(&c.b, note);
        report(&c, TC_OBS_NODE_EXIT, "");
        report(&c, TC_OBS_NODE_UP, "");
        chain_steps(&c, 5, ALL, ALL);
        expect(&c, is_planned ? 0 : 1, TC_EXCUSE_PLANNED_STOP, is_planned ? "ended" : NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_period_is_listed_only_if_relied_on_and_cannot_be_renewed),
        cmocka_unit_test(each_kind_names_an_oracle),
        cmocka_unit_test(a_calm_run_needs_no_excuse),
        cmocka_unit_test(the_run_does_not_end_on_a_vote_for_an_old_slot),
        cmocka_unit_test(after_a_fault_a_replica_owes_a_usable_vote_in_each_phase),
        cmocka_unit_test(a_long_silence_is_not_forgotten_at_the_next_vote),
        cmocka_unit_test(following_without_votes_does_not_renew_the_excuse),
        cmocka_unit_test(a_replica_that_gains_on_the_others_is_waited_for),
        cmocka_unit_test(without_votes_to_see_a_replica_must_become_level),
        cmocka_unit_test(stale_votes_do_not_show_that_a_replica_is_back),
        cmocka_unit_test(a_final_loss_excuses_for_good),
        cmocka_unit_test(a_wiped_replica_may_forget_and_nothing_else),
        cmocka_unit_test(a_wiped_replica_that_exits_without_an_error_shows_nothing),
        cmocka_unit_test(only_lost_votes_may_be_contradicted),
        cmocka_unit_test(only_an_error_at_the_start_is_a_refusal),
        cmocka_unit_test(a_planned_stop_is_over_when_the_replica_decides_again),
        cmocka_unit_test(only_the_note_of_a_planned_stop_excuses_an_exit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
