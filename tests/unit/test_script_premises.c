/* The premises that attacks of the library state: open until what they are about has happened. */
#include "script_fixture.h"

#define MS UINT64_C(1000000)

static enum tc_outcome premise, replacement;

static void call(struct world *w, struct tc_call call)
{
    if (world_call(w, call) != 0)
        fail_msg("%s", w->err.text);
    for (uint32_t i = 0; i < w->plan->check_count; i++)
        *(strcmp(w->plan->checks[i].name, "premise") == 0 ? &premise : &replacement) = w->plan->checks[i].outcome;
}

static struct world *begin(const char *attack, uint64_t view)
{
    struct world *w = world_new(4);
    w->view = view;
    premise = replacement = TC_OUTCOME_COUNT;
    assert_int_equal(world_attack(w, attack), 0);
    call(w, (struct tc_call){.kind = TC_CALL_BEGIN});
    assert_int_equal(premise, TC_OPEN);
    return w;
}

static void pass(struct world *w, const struct tc_message *m)
{
    call(w, (struct tc_call){.kind = TC_CALL_MESSAGE, .message = m});
}

/* Replica 3 decides after so long, in a cluster that took 100 ms at most before the attack. */
static void decide(struct world *w, uint64_t after_ms, uint64_t view, uint64_t sequence)
{
    const struct tc_observation o = {
        .kind = TC_OBS_EXECUTED, .node = 3, .executed = {.view = view, .sequence = sequence}};
    w->now_ns += after_ms * MS;
    call(w, (struct tc_call){.kind = TC_CALL_DECIDE, .observation = &o, .first = true, .pace_ns = 100 * MS});
}

static void test_a_silent_leader_must_lead_and_be_replaced(void **state)
{
    struct world *w = begin("silent-leader", 0);
    pass(w, make_slot(w, "commit", 0, 1, 0, 7, 1));
    assert_int_equal(premise, TC_OPEN);
    pass(w, make_slot(w, "pre-prepare", 0, 1, 0, 8, 1));
    decide(w, 1, 0, 7); /* it was on its way */
    assert_int_equal(premise, TC_SHOWN);
    assert_int_equal(replacement, TC_OPEN);
    pass(w, make_slot(w, "pre-prepare", 1, 2, 1, 8, 1));
    assert_int_equal(replacement, TC_SHOWN);
    world_free(w);
}

static void test_a_silent_backup_shows_nothing(void **state)
{
    struct world *w = begin("silent-leader", 0);
    for (uint64_t sequence = 1; sequence < 4; sequence++) {
        pass(w, make_slot(w, "pre-prepare", 2, 1, 0, sequence, 1));
        decide(w, 900, 0, sequence); /* slowly, but with the same leader */
    }
    assert_int_equal(premise, TC_OPEN);
    world_free(w);
}

static void test_a_missed_turn_shows_the_premise_without_a_stall(void **state)
{
    struct world *w = begin("silent-leader", 4);
    pass(w, make_slot(w, "pre-prepare", 3, 2, 3, 3, 1)); /* late: replica 0 has proposed in view 4 already */
    for (uint64_t view = 5; view < 8; view++)
        pass(w, make_slot(w, "pre-prepare", view % 4, 0, view, view, 1));
    assert_int_equal(premise, TC_OPEN);
    pass(w, make_slot(w, "pre-prepare", 1, 2, 9, 8, 1));
    assert_int_equal(premise, TC_SHOWN);
    assert_int_equal(replacement, TC_SHOWN);
    world_free(w);
}

static void test_a_turn_that_another_replica_missed_shows_nothing(void **state)
{
    struct world *w = begin("silent-leader", 0);
    pass(w, make_slot(w, "pre-prepare", 2, 1, 0, 1, 1)); /* against the rule, replica 2 leads view 0 */
    pass(w, make_slot(w, "pre-prepare", 1, 2, 1, 2, 1));
    pass(w, make_slot(w, "pre-prepare", 3, 2, 3, 3, 1));
    assert_int_equal(premise, TC_OPEN);
    world_free(w);
}

static void test_without_proposals_the_views_of_decisions_tell(void **state)
{
    struct world *w = begin("silent-leader", 2);
    decide(w, 100, 2, 1);
    decide(w, 900, 2, 2);
    assert_int_equal(premise, TC_OPEN);
    decide(w, 100, 3, 3);
    decide(w, 100, 3, 4);
    assert_int_equal(premise, TC_SHOWN);
    assert_int_equal(replacement, TC_SHOWN);
    world_free(w);
}

static void test_without_views_a_stall_tells(void **state)
{
    struct world *w = begin("silent-leader", 0);
    for (uint64_t sequence = 1; sequence < 10; sequence++)
        decide(w, 150, 0, sequence);
    assert_int_equal(premise, TC_OPEN);
    decide(w, 600, 0, 10);
    assert_int_equal(premise, TC_SHOWN);
    assert_int_equal(replacement, TC_SHOWN);
    world_free(w);
}

static void test_a_second_proposal_must_be_voted_for(void **state)
{
    struct world *w = begin("equivocate-half", 0);
    uint16_t deceived = 0;
    do
        pass(w, make_slot(w, "pre-prepare", 0, ++deceived, 0, 1, 1));
    while (deceived < 3 && w->plan->verdict.verb != TC_REPLACE);
    struct slot second = {0, 1, decode_frame(w, w->plan->verdict.frames[0])->statements[0].value.bytes};
    pass(w, make_slot(w, "prepare", deceived, 0, 0, 1, 1));
    assert_int_equal(premise, TC_OPEN);
    pass(w, make(w, "prepare", deceived, deceived, 0, fill_slot, &second));
    assert_int_equal(premise, TC_SHOWN);
    world_free(w);
}

static bool get_connected(void *is_connected, uint16_t from, uint16_t to)
{
    return *(bool *)is_connected;
}

static uint64_t timers[8];
static size_t timer_count;

static void keep_timers(const struct world *w)
{
    for (uint32_t i = 0; i < w->plan->timer_count; i++)
        timers[timer_count++] = w->plan->timers[i].token;
}

/* Fires the timers that are pending. Returns the number of messages that the attack sends. */
static size_t fire_timers(struct world *w, bool is_connected)
{
    uint64_t due[8];
    const size_t count = timer_count;
    size_t sent = 0;
    memcpy(due, timers, sizeof due);
    timer_count = 0;
    w->now_ns += 100 * MS;
    for (size_t i = 0; i < count; i++) {
        call(w, (struct tc_call){
                    .kind = TC_CALL_TIMER, .token = due[i], .is_connected = get_connected, .engine = &is_connected});
        keep_timers(w);
        for (uint32_t op = 0; op < w->plan->op_count; op++)
            sent += w->plan->ops[op].verb == TC_SEND;
    }
    return sent;
}

static void test_amnesia_offers_until_the_restarted_replica_takes_part(void **state)
{
    struct world *w = begin("amnesia", 0);
    pass(w, make_slot(w, "pre-prepare", 0, 2, 0, 1, 1));
    pass(w, make_slot(w, "prepare", 2, 0, 0, 1, 1));
    keep_timers(w);
    for (int i = 0; i < 4; i++)
        assert_int_equal(fire_timers(w, false), 0);
    for (int i = 0; i < 30; i++)
        assert_int_equal(fire_timers(w, true), 1);
    pass(w, make_slot(w, "commit", 1, 3, 0, 1, 1));
    assert_int_equal(w->plan->verdict.verb, TC_HOLD);
    assert_int_equal(premise, TC_OPEN);
    pass(w, make_slot(w, "prepare", 2, 1, 1, 1, 1));
    assert_int_equal(premise, TC_SHOWN);
    assert_int_equal(fire_timers(w, true), 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_silent_leader_must_lead_and_be_replaced),
                                       cmocka_unit_test(test_a_silent_backup_shows_nothing),
                                       cmocka_unit_test(test_a_missed_turn_shows_the_premise_without_a_stall),
                                       cmocka_unit_test(test_a_turn_that_another_replica_missed_shows_nothing),
                                       cmocka_unit_test(test_without_proposals_the_views_of_decisions_tell),
                                       cmocka_unit_test(test_without_views_a_stall_tells),
                                       cmocka_unit_test(test_a_second_proposal_must_be_voted_for),
                                       cmocka_unit_test(test_amnesia_offers_until_the_restarted_replica_takes_part)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
