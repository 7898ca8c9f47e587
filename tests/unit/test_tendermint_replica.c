/* The Tendermint replica, stepped by hand: the normal case, the rules of its lock, and what each seeded bug changes in
 * them. Replica 3 is tested; replica r proposes in round r of height 1. */
#include "replica_fixture.h"

#include "reference/replica/bugs.h"
#include "reference/tendermint/wire.h"

#define PREVOTE   TENDERMINT__TYPE__PREVOTE
#define PRECOMMIT TENDERMINT__TYPE__PRECOMMIT

/* A block of height 1 with one request. */
struct made_block {
    Tendermint__Block *block;
    Wire__Envelope *request;
    uint8_t id[TC_VALUE_SIZE];
};

static struct made_block make_block(struct bench *b, const char *text)
{
    static uint8_t zero[TC_VALUE_SIZE];
    struct made_block out = {.block = tc_arena_zalloc(&b->make.arena, sizeof *out.block)};
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    tendermint__block__init(out.block);
    out.block->height = 1;
    out.block->last_block_id = (ProtobufCBinaryData){TC_VALUE_SIZE, zero};
    out.request = tc_make_request(&b->make, TC_CLIENT_FIRST, 1, text);
    envelope.requests = &out.request;
    envelope.n_requests = 1;
    assert_int_equal(tc_tendermint_block_id(out.block, &envelope, &b->make.arena, out.id), 0);
    return out;
}

static void propose(struct bench *b, uint32_t round, int32_t pol_round, struct made_block *made)
{
    Tendermint__Proposal body = TENDERMINT__PROPOSAL__INIT;
    body.height = 1;
    body.round = round;
    body.pol_round = pol_round;
    body.block_id = (ProtobufCBinaryData){TC_VALUE_SIZE, made->id};
    body.block = made->block;
    Wire__Envelope *envelope = tc_make_envelope(&b->make, TENDERMINT__TYPE__PROPOSAL, round % 4, &body);
    envelope->requests = &made->request;
    envelope->n_requests = 1;
    hear(b, envelope);
}

/* NULL: for nil. */
static void vote(struct bench *b, uint32_t type, uint32_t signer, uint32_t round, struct made_block *made)
{
    Tendermint__Vote body = TENDERMINT__VOTE__INIT;
    body.height = 1;
    body.round = round;
    if (made)
        body.block_id = (ProtobufCBinaryData){TC_VALUE_SIZE, made->id};
    hear(b, tc_make_envelope(&b->make, type, signer, &body));
}

/* The replica sent this vote to the three others in the last step. */
static void assert_voted(struct bench *b, uint32_t type, const struct made_block *made)
{
    Wire__Envelope *envelope;
    void *body;
    assert_int_equal(count_sent(b, type, &envelope), 3);
    assert_int_equal(tc_wire_get_body(envelope, &tendermint__vote__descriptor, &b->make.arena, &body), 0);
    const Tendermint__Vote *sent = body;
    assert_int_equal(sent->block_id.len, made ? TC_VALUE_SIZE : 0);
    if (made)
        assert_memory_equal(sent->block_id.data, made->id, TC_VALUE_SIZE);
    assert_true(b->out.items[0].kind == TC_OUT_PERSIST || count_records(b) > 0);
}

/* Votes of two others let the replica enter the round. */
static void enter_round(struct bench *b, uint32_t round)
{
    vote(b, PRECOMMIT, 0, round, NULL);
    vote(b, PRECOMMIT, 1, round, NULL);
}

/* Prevotes of replicas 0 to 2. */
static void prove(struct bench *b, uint32_t round, struct made_block *made)
{
    for (uint32_t i = 0; i < 3; i++)
        vote(b, PREVOTE, i, round, made);
}

/* Locks the block in the round that the replica is in. */
static void lock(struct bench *b, uint32_t round, int32_t pol_round, struct made_block *made)
{
    propose(b, round, pol_round, made);
    assert_voted(b, PREVOTE, made);
    vote(b, PREVOTE, 0, round, made);
    vote(b, PREVOTE, 1, round, made);
    assert_voted(b, PRECOMMIT, made);
}

static void start(struct bench *b, const char *bug)
{
    bench_start_as(b, "tendermint", 3, tc_bug_bit_of("tendermint", bug));
}

static void test_a_block_is_decided(void **state)
{
    struct bench b;
    start(&b, "");
    struct made_block a = make_block(&b, "a");
    lock(&b, 0, -1, &a);
    vote(&b, PRECOMMIT, 0, 0, &a);
    assert_null(find_observation(&b, TC_OBS_EXECUTED));
    vote(&b, PRECOMMIT, 2, 0, &a);
    const struct tc_observation *executed = find_observation(&b, TC_OBS_EXECUTED);
    assert_non_null(executed);
    assert_int_equal(executed->executed.sequence, 1);
    assert_memory_equal(executed->executed.value.bytes, a.id, TC_VALUE_SIZE);
    assert_int_equal(count_sent(&b, WIRE__TYPE__REPLY, NULL), 1);
    bench_stop(&b);
}

/* Another block without a proof gets no prevote of a locked replica. */
static void test_the_lock_holds(void **state)
{
    for (int bug = 0; bug < 2; bug++) {
        struct bench b;
        start(&b, bug ? "lock-forgotten" : "");
        struct made_block a = make_block(&b, "a"), other = make_block(&b, "b");
        lock(&b, 0, -1, &a);
        enter_round(&b, 1);
        propose(&b, 1, -1, &other);
        assert_voted(&b, PREVOTE, bug ? &other : NULL);
        bench_stop(&b);
    }
}

/* A proposal that names a round waits for the prevotes of that round. */
static void test_a_proof_unlocks(void **state)
{
    for (int bug = 0; bug < 2; bug++) {
        struct bench b;
        start(&b, bug ? "lock-proof-unverified" : "");
        struct made_block a = make_block(&b, "a"), other = make_block(&b, "b");
        lock(&b, 0, -1, &a);
        enter_round(&b, 2);
        propose(&b, 2, 1, &other);
        if (bug) {
            assert_voted(&b, PREVOTE, &other);
        } else {
            assert_int_equal(count_sent(&b, PREVOTE, NULL), 0);
            prove(&b, 1, &other);
            assert_voted(&b, PREVOTE, &other);
        }
        bench_stop(&b);
    }
}

static void test_an_older_proof_does_not(void **state)
{
    for (int bug = 0; bug < 2; bug++) {
        struct bench b;
        start(&b, bug ? "older-proof-unlocks" : "");
        struct made_block a = make_block(&b, "a"), other = make_block(&b, "b");
        enter_round(&b, 1);
        lock(&b, 1, -1, &a);
        prove(&b, 0, &other);
        enter_round(&b, 2);
        propose(&b, 2, 0, &other);
        assert_voted(&b, PREVOTE, bug ? &other : NULL);
        bench_stop(&b);
    }
}

/* After a second lock on the same block, proofs from between the two do not unlock it. */
static void test_a_new_lock_counts_from_its_round(void **state)
{
    for (int bug = 0; bug < 2; bug++) {
        struct bench b;
        start(&b, bug ? "relock-keeps-round" : "");
        struct made_block a = make_block(&b, "a"), other = make_block(&b, "b");
        lock(&b, 0, -1, &a);
        enter_round(&b, 2);
        lock(&b, 2, -1, &a);
        prove(&b, 1, &other);
        enter_round(&b, 4);
        propose(&b, 4, 1, &other);
        assert_voted(&b, PREVOTE, bug ? &other : NULL);
        bench_stop(&b);
    }
}

static void test_rounds_are_skipped(void **state)
{
    for (int bug = 0; bug < 2; bug++) {
        struct bench b;
        start(&b, bug ? "rounds-never-skipped" : "");
        vote(&b, PREVOTE, 0, 5, NULL);
        assert_null(find_observation(&b, TC_OBS_VIEW)); /* one replica may be faulty */
        vote(&b, PRECOMMIT, 1, 5, NULL);
        const struct tc_observation *view = find_observation(&b, TC_OBS_VIEW);
        assert_int_equal(view != NULL, !bug);
        if (view)
            assert_int_equal(view->view.view, 5);
        bench_stop(&b);
    }
}

/* Replica 1 votes for two blocks: replica 3, the next proposer but two, keeps both votes as evidence. */
static void test_double_votes_are_noticed(void **state)
{
    struct bench b;
    start(&b, "");
    struct made_block a = make_block(&b, "a"), other = make_block(&b, "b");
    vote(&b, PREVOTE, 1, 0, &a);
    vote(&b, PREVOTE, 1, 0, &a);
    assert_null(find_observation(&b, TC_OBS_COMPLAINT));
    vote(&b, PREVOTE, 1, 0, &other);
    const struct tc_observation *complaint = find_observation(&b, TC_OBS_COMPLAINT);
    assert_non_null(complaint);
    assert_string_equal(complaint->text, "node 1 voted for two values in round 0 of height 1");
    assert_int_equal(complaint->peer, 1);
    bench_stop(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_block_is_decided),      cmocka_unit_test(test_the_lock_holds),
        cmocka_unit_test(test_a_proof_unlocks),         cmocka_unit_test(test_an_older_proof_does_not),
        cmocka_unit_test(test_rounds_are_skipped),      cmocka_unit_test(test_a_new_lock_counts_from_its_round),
        cmocka_unit_test(test_double_votes_are_noticed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
