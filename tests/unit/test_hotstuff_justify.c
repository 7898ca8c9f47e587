/* The rules on signed messages of the reference HotStuff: the breaches that they must report for both variants, one
 * step at a time, and valid steps that they must accept. */
#include "../lib/wording.h"
#include "hotstuff_make.h"

struct observer {
    struct tc_make make;
    const struct tc_protocol *protocol;
    struct tc_justifier *j;
    uint32_t breaches;
    bool binds_wiped;
    char rule[64], text[512];
};

static void on_breach(void *self, const struct tc_breach *breach)
{
    struct observer *c = self;
    c->breaches++;
    c->binds_wiped = breach->binds_wiped;
    snprintf(c->rule, sizeof c->rule, "%s", breach->rule);
    snprintf(c->text, sizeof c->text, "%s", breach->text);
    assert_int_equal(breach->replica, 0);
}

static void open_justifier(struct observer *c, const struct tc_protocol *protocol)
{
    *c = (struct observer){.protocol = protocol};
    tc_make_init(&c->make, 4);
    c->make.env.protocol = protocol;
    c->j = protocol->justifier->create(&c->make.env, on_breach, c);
    assert_non_null(c->j);
    for (uint16_t i = 0; i < 4; i++)
        protocol->justifier->observed(c->j,
                                      &(struct tc_observation){.kind = TC_OBS_NODE_UP, .node = i, .incarnation = 1});
}

static void close_court(struct observer *c, uint32_t breaches, const char *rule)
{
    assert_int_equal(c->breaches, breaches);
    assert_string_equal(c->rule, rule);
    c->protocol->justifier->destroy(c->j);
    tc_make_free(&c->make);
}

static void deliver(struct observer *c, const Wire__Envelope *envelope)
{
    const uint16_t from = (uint16_t)envelope->sender;
    struct tc_message *m = make_message(&c->make, c->protocol, envelope, from, 0);
    m->touched = true;
    c->protocol->justifier->delivered(c->j, 0, m, false);
}

static void send_votes(struct observer *c, uint32_t type, const struct block *block)
{
    const Wire__Envelope *envelope = make_vote(&c->make, type, 0, block->view, block->sequence, block->digest);
    c->protocol->justifier->sent(c->j, 0, make_message(&c->make, c->protocol, envelope, 0, 1));
}

static void send_certificate(struct observer *c, uint32_t type, uint32_t vote, const struct block *block,
                             uint32_t signers)
{
    Hotstuff__Announcement body = HOTSTUFF__ANNOUNCEMENT__INIT;
    body.view = block->view;
    body.sequence = block->sequence;
    body.digest = tc_wire_binary((struct tc_slice){block->digest, TC_VALUE_SIZE});
    body.justify = make_certificate(&c->make, vote, block->view, block->sequence, block->digest, signers);
    deliver(c, make_envelope(&c->make, type, 1, &body));
}

static void execute(struct observer *c, const struct block *block)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = 0};
    o.executed.view = block->view;
    o.executed.sequence = block->sequence;
    o.executed.value.state = TC_VALUE_BYTES;
    memcpy(o.executed.value.bytes, block->digest, TC_VALUE_SIZE);
    o.executed.origin = TC_EXEC_EXECUTED;
    c->protocol->justifier->observed(c->j, &o);
}

/* Replica 0 follows the protocol in view 1 (leader 1) up to `steps` steps. */
static void run_basic_view(struct observer *c, struct block *block, int steps)
{
    deliver(c, make_proposal(&c->make, c->protocol, 1, &genesis, true, block));
    send_votes(c, HOTSTUFF__TYPE__PREPARE_VOTE, block);
    if (steps > 1) {
        send_certificate(c, HOTSTUFF__TYPE__PRE_COMMIT, HOTSTUFF__TYPE__PREPARE_VOTE, block, 3);
        send_votes(c, HOTSTUFF__TYPE__PRE_COMMIT_VOTE, block);
    }
    if (steps > 2) {
        send_certificate(c, HOTSTUFF__TYPE__COMMIT, HOTSTUFF__TYPE__PRE_COMMIT_VOTE, block, 3);
        send_votes(c, HOTSTUFF__TYPE__COMMIT_VOTE, block);
    }
    if (steps > 3) {
        send_certificate(c, HOTSTUFF__TYPE__DECIDE, HOTSTUFF__TYPE__COMMIT_VOTE, block, 3);
        execute(c, block);
    }
    assert_int_equal(c->breaches, 0);
}

static void test_basic_breaches(void **state)
{
    struct observer c;
    struct block block, other;
    open_justifier(&c, &tc_hotstuff);
    run_basic_view(&c, &block, 4);
    close_court(&c, 0, "");

    open_justifier(&c, &tc_hotstuff);
    (void)make_proposal(&c.make, c.protocol, 1, &genesis, false, &other);
    send_votes(&c, HOTSTUFF__TYPE__PREPARE_VOTE, &other);
    close_court(&c, 1, "prepare");

    open_justifier(&c, &tc_hotstuff); /* two signers are not a quorum of four */
    run_basic_view(&c, &block, 1);
    send_certificate(&c, HOTSTUFF__TYPE__PRE_COMMIT, HOTSTUFF__TYPE__PREPARE_VOTE, &block, 2);
    send_votes(&c, HOTSTUFF__TYPE__PRE_COMMIT_VOTE, &block);
    close_court(&c, 1, "precommit");
    assert_wording(c.text);

    open_justifier(&c,
                   &tc_hotstuff); /* locked on a block of view 1, the replica votes for a fork from the genesis block */
    run_basic_view(&c, &block, 3);
    deliver(&c, make_proposal(&c.make, c.protocol, 2, &genesis, false, &other));
    send_votes(&c, HOTSTUFF__TYPE__PREPARE_VOTE, &other);
    close_court(&c, 1, "lock");
    assert_wording(c.text);

    open_justifier(&c, &tc_hotstuff); /* a certificate of another phase does not decide */
    run_basic_view(&c, &block, 3);
    execute(&c, &block);
    close_court(&c, 1, "decide");
}

/* Blocks of the given views, each extending the previous one, delivered to replica 0, which votes. */
static void deliver_chain(struct observer *c, const uint64_t *views, size_t count, struct block *blocks)
{
    for (size_t i = 0; i < count; i++) {
        deliver(c, make_proposal(&c->make, c->protocol, views[i], i > 0 ? &blocks[i - 1] : &genesis, true, &blocks[i]));
        send_votes(c, HOTSTUFF__TYPE__GENERIC_VOTE, &blocks[i]);
    }
    assert_int_equal(c->breaches, 0);
}

static void test_chained_breaches(void **state)
{
    struct observer c;
    struct block blocks[4], other;
    open_justifier(&c, &tc_chained_hotstuff);
    deliver_chain(&c, (const uint64_t[]){1, 2, 3, 4}, 4, blocks);
    execute(&c, &blocks[0]);
    close_court(&c, 0, "");

    open_justifier(&c, &tc_chained_hotstuff); /* three certified blocks, but a gap between their views */
    deliver_chain(&c, (const uint64_t[]){1, 2, 4, 5}, 4, blocks);
    execute(&c, &blocks[0]);
    close_court(&c, 1, "decide");

    open_justifier(&c, &tc_chained_hotstuff); /* one certificate too early */
    deliver_chain(&c, (const uint64_t[]){1, 2, 3}, 3, blocks);
    execute(&c, &blocks[0]);
    close_court(&c, 1, "decide");

    /* the vote for the third block locked the first: no fork from the genesis block */
    open_justifier(&c, &tc_chained_hotstuff);
    deliver_chain(&c, (const uint64_t[]){1, 2, 3}, 3, blocks);
    deliver(&c, make_proposal(&c.make, c.protocol, 5, &genesis, false, &other));
    send_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &other);
    close_court(&c, 1, "lock");

    open_justifier(&c, &tc_chained_hotstuff); /* no lock across a view without a block */
    deliver_chain(&c, (const uint64_t[]){1, 2, 4}, 3, blocks);
    deliver(&c, make_proposal(&c.make, c.protocol, 5, &genesis, false, &other));
    send_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &other);
    close_court(&c, 0, "");

    open_justifier(&c, &tc_chained_hotstuff); /* a later certificate releases the lock */
    deliver_chain(&c, (const uint64_t[]){1, 2, 3}, 3, blocks);
    deliver(&c, make_proposal(&c.make, c.protocol, 5, &blocks[1], false, &other));
    send_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &other);
    close_court(&c, 0, "");
}

/* ---- a collector's own votes, which never cross the wire ---- */

/* Replicas 1 and 2 vote. */
static void deliver_votes(struct observer *c, uint32_t type, const struct block *block)
{
    for (uint32_t signer = 1; signer <= 2; signer++)
        deliver(c, make_vote(&c->make, type, signer, block->view, block->sequence, block->digest));
}

/* Replica 0 collects the votes of view 3. */
static void test_chained_own_vote(void **state)
{
    enum { OFFERED, NOT_OFFERED, VOTED_OTHERWISE };
    for (int variant = OFFERED; variant <= VOTED_OTHERWISE; variant++) {
        struct observer c;
        struct block blocks[3], other;
        open_justifier(&c, &tc_chained_hotstuff);
        deliver_chain(&c, (const uint64_t[]){1, 2}, 2, blocks);
        const Wire__Envelope *proposal = make_proposal(&c.make, c.protocol, 3, &blocks[1], true, &blocks[2]);
        c.protocol->justifier->sent(c.j, 3, make_message(&c.make, c.protocol, proposal, 3, 1));
        if (variant != NOT_OFFERED)
            deliver(&c, proposal);
        if (variant == VOTED_OTHERWISE) {
            deliver(&c, make_proposal(&c.make, c.protocol, 3, &blocks[1], false, &other));
            send_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &other);
        }
        deliver_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &blocks[2]);
        execute(&c, &blocks[0]);
        close_court(&c, variant != OFFERED, variant == OFFERED ? "" : "decide");
    }
}

/* Replica 0 leads view 4. Its own vote of each phase needs the certificate of the phase before. */
static void test_basic_own_votes(void **state)
{
    for (uint32_t first = HOTSTUFF__TYPE__PREPARE_VOTE; first <= HOTSTUFF__TYPE__COMMIT_VOTE; first++) {
        struct observer c;
        struct block parent, block;
        open_justifier(&c, &tc_hotstuff);
        run_basic_view(&c, &parent, 1);
        const Wire__Envelope *proposal = make_proposal(&c.make, c.protocol, 4, &parent, true, &block);
        c.protocol->justifier->delivered(c.j, 1, make_message(&c.make, c.protocol, proposal, 0, 1), true);
        for (uint32_t type = first; type <= HOTSTUFF__TYPE__COMMIT_VOTE; type++)
            deliver_votes(&c, type, &block);
        execute(&c, &block);
        const bool is_right = first == HOTSTUFF__TYPE__PREPARE_VOTE;
        close_court(&c, !is_right, is_right ? "" : "decide");
        if (!is_right)
            assert_wording(c.text);
    }
}

/* A decided block decides its ancestors. */
static void test_execution_of_ancestors(void **state)
{
    struct observer c;
    struct block blocks[7];
    open_justifier(&c, &tc_chained_hotstuff);
    deliver_chain(&c, (const uint64_t[]){1, 3, 5, 9, 10, 11, 13}, 7, blocks);
    for (size_t i = 0; i < 4; i++)
        execute(&c, &blocks[i]);
    assert_int_equal(c.breaches, 0);
    execute(&c, &blocks[4]);
    close_court(&c, 1, "decide");
}

static void test_a_wiped_replica_may_only_forget(void **state)
{
    struct observer c;
    struct block block, other;
    open_justifier(&c, &tc_hotstuff);
    run_basic_view(&c, &block, 3);
    c.protocol->justifier->observed(c.j, &(struct tc_observation){.kind = TC_OBS_NODE_UP, .erased_by = TC_WIPE});
    deliver(&c, make_proposal(&c.make, c.protocol, 2, &genesis, false, &other));
    send_votes(&c, HOTSTUFF__TYPE__PREPARE_VOTE, &other);
    assert_string_equal(c.rule, "lock");
    assert_false(c.binds_wiped);
    send_votes(&c, HOTSTUFF__TYPE__PRE_COMMIT_VOTE, &other);
    assert_true(c.binds_wiped);
    close_court(&c, 2, "precommit");
}

/* ---- new-view messages ---- */

/* After a timeout, with the certificate of `high`. In the chained protocol it reports a vote for `voted`, if given. */
static Wire__Envelope *make_new_view(struct observer *c, uint32_t sender, uint64_t view, const struct block *high,
                                     const struct block *voted)
{
    Hotstuff__NewView body = HOTSTUFF__NEW_VIEW__INIT;
    Hotstuff__Vote vote = HOTSTUFF__VOTE__INIT;
    body.view = view;
    body.share = make_timeout(&c->make, view, 4)->signatures[sender];
    if (high->view > 0)
        body.justify =
            make_certificate(&c->make, HOTSTUFF__TYPE__PREPARE_VOTE, high->view, high->sequence, high->digest, 3);
    if (voted) {
        vote.view = voted->view;
        vote.sequence = voted->sequence;
        vote.digest = tc_wire_binary((struct tc_slice){voted->digest, TC_VALUE_SIZE});
        body.vote = &vote;
        body.vote_signature = make_envelope(&c->make, HOTSTUFF__TYPE__GENERIC_VOTE, sender, &vote)->signature;
    }
    return make_envelope(&c->make, HOTSTUFF__TYPE__NEW_VIEW, sender, &body);
}

/* Replica 0 leads view 4. The timeout shares in the new-view messages are no reports of their own. */
static void test_a_leader_extends_the_reported_certificate(void **state)
{
    for (int extends = 0; extends < 2; extends++) {
        struct observer c;
        struct block high, block;
        open_justifier(&c, &tc_hotstuff);
        run_basic_view(&c, &high, 1);
        for (uint32_t sender = 1; sender <= 2; sender++)
            deliver(&c, make_new_view(&c, sender, 4, &high, NULL));
        const Wire__Envelope *proposal =
            make_proposal(&c.make, c.protocol, 4, extends ? &high : &genesis, true, &block);
        c.protocol->justifier->sent(c.j, 0, make_message(&c.make, c.protocol, proposal, 0, 1));
        close_court(&c, !extends, extends ? "" : "adopts");
    }
}

/* Replica 0 has the proposal of view 1, and asks for view 2 with a message that reports its vote. */
static void test_a_vote_after_a_timeout(void **state)
{
    enum { LATE, REPEATED, ON_ANOTHER_CONNECTION };
    for (int variant = LATE; variant <= ON_ANOTHER_CONNECTION; variant++) {
        struct observer c;
        struct block block;
        open_justifier(&c, &tc_chained_hotstuff);
        deliver(&c, make_proposal(&c.make, c.protocol, 1, &genesis, true, &block));
        if (variant == REPEATED)
            send_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &block);
        struct tc_message *m = make_message(&c.make, c.protocol, make_new_view(&c, 0, 2, &genesis, &block), 0, 1);
        m->conn = variant == ON_ANOTHER_CONNECTION;
        c.protocol->justifier->sent(c.j, 0, m);
        assert_int_equal(c.breaches, 0);
        send_votes(&c, HOTSTUFF__TYPE__GENERIC_VOTE, &block);
        close_court(&c, variant == LATE, variant == LATE ? "ordered" : "");
        if (variant == LATE)
            assert_wording(c.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_wiped_replica_may_only_forget),
        cmocka_unit_test(test_a_leader_extends_the_reported_certificate),
        cmocka_unit_test(test_a_vote_after_a_timeout),
        cmocka_unit_test(test_basic_breaches),
        cmocka_unit_test(test_chained_breaches),
        cmocka_unit_test(test_chained_own_vote),
        cmocka_unit_test(test_basic_own_votes),
        cmocka_unit_test(test_execution_of_ancestors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
