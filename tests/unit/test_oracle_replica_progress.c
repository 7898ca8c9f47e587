/* Each correct replica decides and votes again, and the cases in which it need not. */
#include "claims_bench.h"

#define OTHERS 0x7u /* all but replica 3 */

/* Replica 3 is cut off during an attack, which then ends. */
static void cut_and_heal(struct chain *c)
{
    chain_begin(c);
    tc_nodeset_add(&c->b.faults.liveness, 3);
    tc_nodeset_add(&c->b.faults.missing, 3);
    chain_attack(c, true);
    chain_steps(c, LONG_STEPS, OTHERS, OTHERS);
    c->b.faults.liveness = c->b.faults.missing = (struct tc_nodeset){0};
    chain_attack(c, false);
}

static void a_replica_that_stops_deciding_or_voting_breaks_its_claim(void **state)
{
    for (int decides = 0; decides < 2; decides++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        chain_steps(&c, LONG_STEPS, decides ? ALL : OTHERS, decides ? OTHERS : ALL);
        chain_expect(&c, 1, "replicas", TC_BROKEN);
    }
}

static void a_seed_owes_no_decision(void **state)
{
    for (uint32_t seed = 2; seed <= 3; seed++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        tc_judge_set_seeds(c.b.judge, &(struct tc_nodeset){{1U << seed}});
        chain_steps(&c, LONG_STEPS, OTHERS, ALL);
        const enum tc_status status = bench_verdict(&c.b, "replica-progress");
        assert_int_equal(status, seed == 3 ? TC_HOLDS : TC_VIOLATED);
    }
}

static void the_end_waits_for_a_replica_that_was_cut_off(void **state)
{
    enum { CATCHES_UP, NO_TIME, STUCK };
    for (int how = CATCHES_UP; how <= STUCK; how++) {
        struct chain c;
        chain_init(&c);
        cut_and_heal(&c);
        chain_steps(&c, 5, OTHERS, OTHERS);
        assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
        if (how != NO_TIME)
            chain_steps(&c, LONG_STEPS, how == STUCK ? OTHERS : ALL, how == STUCK ? OTHERS : ALL);
        assert_int_equal(chain_needs_time(&c, TC_RUN_AFTER, STEP), how == NO_TIME);
        if (how == NO_TIME)
            chain_expect(&c, 3, "replicas", TC_OPEN);
        else
            chain_expect(&c, how == STUCK, "replicas", how == STUCK ? TC_BROKEN : TC_SHOWN);
    }
}

static void the_end_waits_for_a_replica_with_a_machine_that_settles(void **state)
{
    for (int is_settling = 0; is_settling < 2; is_settling++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        tc_nodeset_add(&c.b.faults.liveness, 3);
        chain_attack(&c, true);
        c.b.faults.is_settling = is_settling;
        chain_attack(&c, false);
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        assert_int_equal(chain_needs_time(&c, TC_RUN_AFTER, STEP), is_settling);
        chain_expect(&c, is_settling ? 3 : 0, "replicas", is_settling ? TC_OPEN : TC_SHOWN);
    }
}

static void a_final_loss_excuses_a_replica_until_it_has_caught_up(void **state)
{
    for (int catches_up = 0; catches_up < 2; catches_up++) {
        struct chain c;
        chain_init(&c);
        c.protocol.loss = TC_LOSS_FINAL;
        cut_and_heal(&c);
        chain_steps(&c, catches_up ? 5 : 0, ALL, ALL);
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        chain_expect(&c, catches_up, "replicas", catches_up ? TC_BROKEN : TC_SHOWN);
    }
}

static void catching_up_is_owed_only_after_a_checkpoint(void **state)
{
    for (int has_checkpoint = 0; has_checkpoint < 2; has_checkpoint++) {
        struct chain c;
        chain_init(&c);
        c.rows[TOY_CHECKPOINT].kind = TC_KIND_CHECKPOINT;
        cut_and_heal(&c);
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        if (has_checkpoint)
            bench_broadcast(&c.b,
                            (struct toy){.type = TOY_CHECKPOINT, .sequence = c.height, .value = 's', .signer = 1});
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        assert_int_equal(chain_needs_time(&c, TC_RUN_AFTER, STEP), !has_checkpoint);
        chain_expect(&c, has_checkpoint ? 1 : 3, "replicas", has_checkpoint ? TC_BROKEN : TC_OPEN);
    }
}

static void the_cluster_files_interval_tells_where_checkpoints_are(void **state)
{
    for (uint32_t interval = 100; interval <= 1000; interval *= 10) {
        struct chain c;
        chain_init(&c);
        c.b.config.checkpoint_interval = interval;
        cut_and_heal(&c);
        chain_steps(&c, 2 * LONG_STEPS, OTHERS, OTHERS);
        chain_expect(&c, interval == 100 ? 1 : 3, "replicas", interval == 100 ? TC_BROKEN : TC_OPEN);
    }
}

static void no_vote_is_owed_in_a_later_view_until_the_others_reach_it(void **state)
{
    for (uint64_t view = 0; view < 2; view++) {
        struct chain c;
        chain_init(&c);
        chain_begin(&c);
        bench_broadcast(&c.b, (struct toy){.type = TOY_VIEW_CHANGE, .view = 1, .signer = 3});
        c.view = view;
        chain_steps(&c, LONG_STEPS, ALL, OTHERS);
        chain_expect(&c, (int)view, "replicas", view ? TC_BROKEN : TC_SHOWN);
    }
}

static void a_replica_that_was_cut_off_may_have_left_its_view_unseen(void **state)
{
    for (int tells = 0; tells < 2; tells++) {
        struct chain c;
        chain_init(&c);
        cut_and_heal(&c);
        if (tells)
            bench_broadcast(&c.b, (struct toy){.type = TOY_STEP, .view = 1, .sequence = 1, .signer = 3});
        chain_steps(&c, LONG_STEPS, ALL, OTHERS);
        chain_expect(&c, tells ? 0 : 3, "replicas", tells ? TC_SHOWN : TC_OPEN);
    }
}

static void a_replica_that_tells_the_others_view_after_a_cut_owes_its_votes(void **state)
{
    struct chain c;
    chain_init(&c);
    cut_and_heal(&c);
    bench_broadcast(&c.b, (struct toy){.type = TOY_STEP, .view = 0, .sequence = 1, .signer = 3});
    chain_steps(&c, LONG_STEPS, ALL, OTHERS);
    assert_int_equal(chain_finish(&c), 1);
    bench_close(&c.b);
}

static void collectors_that_take_turns_owe_their_other_votes(void **state)
{
    for (int is_mute = 0; is_mute < 2; is_mute++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        for (uint32_t step = 0; step < 2 * LONG_STEPS; step++) {
            const uint16_t leader = step % 4;
            bench_broadcast(
                &c.b, (struct toy){.type = TOY_PROPOSE, .sequence = c.height + 1, .value = 'a', .signer = leader});
            chain_steps(&c, 1, ALL, (is_mute && step > 10 ? OTHERS : ALL) & ~(1u << leader));
        }
        chain_expect(&c, is_mute, "replicas", is_mute ? TC_BROKEN : TC_SHOWN);
    }
}

static void a_faulty_set_up_accuses_no_replica(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_begin(&c);
    tc_judge_unsure(c.b.judge, "a link was refused");
    chain_steps(&c, LONG_STEPS / 3, OTHERS, OTHERS);
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, 0));
    chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
    chain_expect(&c, 3, "run", TC_OPEN);
}

static void a_replica_that_kept_a_link_during_a_cut_hid_no_view_change(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_begin(&c);
    tc_nodeset_add(&c.b.faults.liveness, 3);
    tc_nodeset_add(&c.b.faults.missing, 3);
    chain_attack(&c, true);
    bench_message(&c.b, 3, 2, &(struct toy){.type = TOY_SYNC, .signer = 3}, 1);
    c.b.faults.liveness = c.b.faults.missing = (struct tc_nodeset){0};
    chain_attack(&c, false);
    chain_steps(&c, LONG_STEPS, ALL, OTHERS);
    chain_expect(&c, 1, "replicas", TC_BROKEN);
}

static void a_leader_owes_votes_only_where_leaders_vote(void **state)
{
    for (int votes = 0; votes < 2; votes++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        for (uint32_t step = 0; step < 2 * LONG_STEPS; step++) {
            bench_broadcast(&c.b,
                            (struct toy){.type = TOY_PROPOSE, .sequence = c.height + 1, .value = 'a', .signer = 3});
            chain_steps(&c, 1, ALL, votes && step < LONG_STEPS ? ALL : OTHERS);
        }
        chain_expect(&c, votes, "replicas", votes ? TC_BROKEN : TC_SHOWN);
    }
}

static void a_replica_that_never_votes_needs_the_power_0(void **state)
{
    for (int has_powers = 0; has_powers < 2; has_powers++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        for (int node = 0; node < 3 && has_powers; node++)
            c.b.cluster.powers[node] = 1;
        chain_steps(&c, LONG_STEPS, ALL, OTHERS);
        chain_expect(&c, has_powers ? 0 : 3, "replicas", has_powers ? TC_SHOWN : TC_OPEN);
    }
}

static void a_replica_that_gains_power_has_a_whole_bound_for_its_first_vote(void **state)
{
    for (int votes = 0; votes < 2; votes++) {
        struct chain c;
        chain_init(&c);
        c.protocol.votes_weigh = true;
        chain_begin(&c);
        bench_powers(&c.b, 1, (const uint64_t[]){1, 1, 1, 1});
        bench_powers(&c.b, c.height + 1, (const uint64_t[]){1, 1, 1, 0});
        chain_steps(&c, LONG_STEPS, ALL, OTHERS);
        bench_powers(&c.b, c.height + 1, (const uint64_t[]){1, 1, 1, 1});
        bench_wait(&c.b, LONG_STEPS * STEP); /* a pause before its first slot is not its fault */
        chain_steps(&c, LONG_STEPS, ALL, votes ? ALL : OTHERS);
        assert_int_equal(bench_verdict(&c.b, "replica-progress"), votes ? TC_HOLDS : TC_VIOLATED);
    }
}

static void short_times_with_power_add_up(void **state)
{
    for (int votes = 0; votes < 2; votes++) {
        struct chain c;
        chain_init(&c);
        c.protocol.votes_weigh = true;
        chain_begin(&c);
        for (uint64_t turn = 0; turn < LONG_STEPS; turn++) {
            bench_powers(&c.b, c.height + 1, (const uint64_t[]){1, 1, 1, turn % 2});
            chain_steps(&c, 5, ALL, votes && turn % 2 ? ALL : OTHERS);
        }
        chain_expect(&c, !votes, "replicas", votes ? TC_SHOWN : TC_BROKEN);
    }
}

/* As in DiemBFT: a vote has an epoch and a round, but no sequence number. Each epoch has ten rounds. */
static int decode_with_epochs(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                              struct tc_message *m)
{
    const int status = toy_protocol.decode(self, frame, arena, m);
    struct tc_statement *vote = m->statements;
    vote->has_epoch = true;
    vote->epoch = vote->sequence / 10;
    vote->view = vote->sequence % 10;
    vote->has_sequence = false;
    vote->sequence = 0;
    return status;
}

static void votes_are_owed_also_where_views_begin_anew_in_each_epoch(void **state)
{
    for (int votes = 0; votes < 2; votes++) {
        struct chain c;
        chain_init(&c);
        c.protocol.decode = decode_with_epochs;
        chain_begin(&c);
        bench_broadcast(&c.b, (struct toy){.type = TOY_COMMIT, .sequence = 19, .value = 'a'}); /* of the last epoch */
        chain_steps(&c, LONG_STEPS, ALL, votes ? ALL : OTHERS);
        chain_expect(&c, !votes, "replicas", votes ? TC_SHOWN : TC_BROKEN);
    }
}

static void messages_without_a_row_may_be_view_changes(void **state)
{
    struct chain c;
    chain_init(&c);
    c.rows[TOY_VIEW_CHANGE].kind = TC_KIND_OTHER;
    chain_begin(&c);
    bench_message(&c.b, 3, 0, NULL, 0);
    chain_steps(&c, LONG_STEPS, ALL, OTHERS);
    chain_expect(&c, 3, "replicas", TC_OPEN);
}

static void a_traitor_owes_nothing_and_an_idle_cluster_shows_nothing(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_begin(&c);
    bench_traitor(&c.b, 3);
    chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
    chain_expect(&c, 0, "replicas", TC_SHOWN);

    chain_init(&c);
    c.b.config.waive = "bounded-recovery";
    cut_and_heal(&c);
    chain_steps(&c, 2, OTHERS, OTHERS);
    bench_wait(&c.b, LONG_STEPS * STEP);
    chain_expect(&c, 3, "replicas", TC_OPEN);
}

static void a_cluster_at_rest_leaves_no_replica_behind_after_a_fault(void **state)
{
    static const struct {
        bool is_attacked, rests;
        unsigned deciders; /* of the last three decisions */
        uint64_t fetched;  /* of these, by replica 3 */
        enum tc_outcome outcome;
    } rows[] = {{true, true, OTHERS, 0, TC_OPEN},   {true, true, OTHERS, 2, TC_OPEN},
                {true, true, 0x3u, 3, TC_OPEN},     {true, true, OTHERS, 3, TC_SHOWN},
                {true, false, OTHERS, 0, TC_SHOWN}, {false, true, OTHERS, 0, TC_SHOWN},
                {true, true, 0x1u, 0, TC_SHOWN}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        chain_init(&c);
        c.b.config.waive = "bounded-recovery";
        chain_begin(&c);
        if (rows[i].is_attacked) {
            chain_attack(&c, true);
            chain_attack(&c, false);
        }
        chain_steps(&c, 3, rows[i].deciders, OTHERS);
        for (uint64_t k = 0; k < rows[i].fetched; k++)
            bench_execute(&c.b, 3, 0, c.height - 2 + k, 'a');
        bench_wait(&c.b, rows[i].rests ? LONG_STEPS * STEP : 0);
        chain_expect(&c, rows[i].outcome == TC_OPEN ? 3 : 0, "replicas", rows[i].outcome);
    }
}

/* The traitor 0 withholds its messages from replica 3, and the attack goes on. */
static void withhold(struct chain *c)
{
    chain_init(c);
    chain_begin(c);
    tc_nodeset_add(&c->b.faults.liveness, 0);
    tc_nodeset_add(&c->b.faults.missing, 3);
    chain_attack(c, true);
}

static void only_a_fault_of_a_correct_link_stops_the_clock_during_an_attack(void **state)
{
    for (int is_hindered = 0; is_hindered < 2; is_hindered++) {
        struct chain c;
        withhold(&c);
        if (is_hindered)
            tc_nodeset_add(&c.b.faults.hindered, 3);
        chain_faults(&c);
        chain_steps(&c, LONG_STEPS / 2, OTHERS, OTHERS);
        assert_int_equal(chain_needs_time(&c, TC_RUN_DURING, 0), !is_hindered);
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        c.b.faults.missing = c.b.faults.hindered = (struct tc_nodeset){0};
        chain_attack(&c, false);
        chain_steps(&c, LONG_STEPS, ALL, ALL);
        chain_expect(&c, !is_hindered, "replicas", is_hindered ? TC_SHOWN : TC_BROKEN);
    }
}

static void under_attack_a_vote_is_owed_only_to_a_correct_leader(void **state)
{
    for (uint16_t leader = 0; leader < 2; leader++) {
        struct chain c;
        withhold(&c);
        for (int step = 0; step < LONG_STEPS; step++) {
            bench_broadcast(
                &c.b, (struct toy){.type = TOY_PROPOSE, .sequence = c.height + 1, .value = 'a', .signer = leader});
            chain_steps(&c, 1, ALL, OTHERS);
        }
        c.b.faults.missing = (struct tc_nodeset){0};
        chain_attack(&c, false);
        chain_steps(&c, LONG_STEPS, ALL, ALL);
        chain_expect(&c, leader, "replicas", leader == 0 ? TC_SHOWN : TC_BROKEN);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_that_stops_deciding_or_voting_breaks_its_claim),
        cmocka_unit_test(a_seed_owes_no_decision),
        cmocka_unit_test(the_end_waits_for_a_replica_that_was_cut_off),
        cmocka_unit_test(the_end_waits_for_a_replica_with_a_machine_that_settles),
        cmocka_unit_test(a_final_loss_excuses_a_replica_until_it_has_caught_up),
        cmocka_unit_test(catching_up_is_owed_only_after_a_checkpoint),
        cmocka_unit_test(the_cluster_files_interval_tells_where_checkpoints_are),
        cmocka_unit_test(no_vote_is_owed_in_a_later_view_until_the_others_reach_it),
        cmocka_unit_test(a_replica_that_was_cut_off_may_have_left_its_view_unseen),
        cmocka_unit_test(a_replica_that_tells_the_others_view_after_a_cut_owes_its_votes),
        cmocka_unit_test(collectors_that_take_turns_owe_their_other_votes),
        cmocka_unit_test(a_faulty_set_up_accuses_no_replica),
        cmocka_unit_test(a_replica_that_kept_a_link_during_a_cut_hid_no_view_change),
        cmocka_unit_test(a_leader_owes_votes_only_where_leaders_vote),
        cmocka_unit_test(a_replica_that_never_votes_needs_the_power_0),
        cmocka_unit_test(a_replica_that_gains_power_has_a_whole_bound_for_its_first_vote),
        cmocka_unit_test(short_times_with_power_add_up),
        cmocka_unit_test(votes_are_owed_also_where_views_begin_anew_in_each_epoch),
        cmocka_unit_test(messages_without_a_row_may_be_view_changes),
        cmocka_unit_test(a_traitor_owes_nothing_and_an_idle_cluster_shows_nothing),
        cmocka_unit_test(a_cluster_at_rest_leaves_no_replica_behind_after_a_fault),
        cmocka_unit_test(only_a_fault_of_a_correct_link_stops_the_clock_during_an_attack),
        cmocka_unit_test(under_attack_a_vote_is_owed_only_to_a_correct_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
