/* Swapped keys of replicas in a network that is already running: the replica that sends a key's votes first reveals
 * them. With too few votes, and without RPC, the run is inconclusive. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "proxy/wire/cometbft/protocol.h"
#include "proxy/wire/cometbft/protocol_parts.h"

#include "checks_fixture.h"
#include "proxy/nodes/diagnose/first_sender.c" /* the program's own part, in no library */

static struct tc_run_network network;

struct tc_run_network *tc_run_network(const struct tc_run_checks *checks)
{
    return &network;
}

struct world {
    struct bench bench;
    struct tc_scenario scenario;
    struct checked_run run;
};

static void open_world(struct world *w)
{
    const struct tc_judge_config config = {.has_messages = true, .links_complete = true};
    memset(w, 0, sizeof *w);
    memset(&network, 0, sizeof network);
    bench_open_config(&w->bench, 4, 1, "equivocation", config);
    w->run = (struct checked_run){
        .session.cluster = w->bench.cluster, .session.protocol = &tc_cometbft, .session.judge = w->bench.judge};
    connect_run(&w->run, &w->scenario);
}

/* `from` sends a vote that is signed with the key given for `signer`. Returns the replica with a wrong key, or
 * TC_NODE_NONE. */
static uint16_t send_vote(struct world *w, uint16_t signer, uint16_t from, uint64_t height)
{
    struct tc_statement s = {
        .kind = TC_KIND_VOTE, .has_sequence = true, .has_view = true, .sequence = height, .signer = signer};
    const struct tc_message m = {.from = from, .decoded = true, .statements = &s, .statement_count = 1};
    return tc_run_first_sender(&w->run.checks, &m);
}

/* Ends the run. Returns whether it is inconclusive with this text in the reason. */
static bool is_unsure(struct world *w, const char *why)
{
    struct tc_verdict_summary summary;
    tc_run_first_sender_end(&w->run.checks);
    tc_judge_finish(w->bench.judge, 1000000000);
    tc_judge_summary(w->bench.judge, 0, &summary);
    const bool unsure = strstr(summary.sentence, why) != NULL;
    bench_close(&w->bench);
    return unsure;
}

static void swapped_keys_are_found(void **state)
{
    struct world w;
    open_world(&w);
    for (uint64_t height = 10; height < 15; height++) /* the first two votes may have been sent before */
        assert_int_equal(send_vote(&w, 1, 0, height), TC_NODE_NONE);
    assert_int_equal(send_vote(&w, 1, 0, 15), 0);
    bench_close(&w.bench);
}

static void one_first_vote_confirms_a_replicas_key(void **state)
{
    struct world w;
    open_world(&w);
    for (uint64_t height = 10; height < 30; height++) {
        assert_int_equal(send_vote(&w, 1, height == 12 ? 1 : 0, height), TC_NODE_NONE);
        assert_int_equal(send_vote(&w, 1, 2, height), TC_NODE_NONE); /* relayed */
    }
    assert_false(is_unsure(&w, "keys"));
}

static void few_votes_are_inconclusive(void **state)
{
    for (int open = 0; open < 2; open++) {
        struct world w;
        open_world(&w);
        if (open)
            strcpy(w.scenario.cluster.nodes[1].rpc, "127.0.0.1:1"); /* its key is known by RPC */
        for (uint64_t height = 10; height < 13; height++) {
            send_vote(&w, 0, 0, height);
            send_vote(&w, 1, 0, height);
        }
        assert_int_equal(is_unsure(&w, "votes with the key given for replica 1 came from replica 0 first"), !open);
    }
}

static void too_few_votes_are_inconclusive(void **state)
{
    struct world w;
    open_world(&w);
    send_vote(&w, 1, 1, 10);
    send_vote(&w, 1, 1, 11);
    assert_true(is_unsure(&w, "too few votes to tell"));
    open_world(&w); /* started by turncoat, so the keys are right */
    w.scenario.cluster.start = true;
    send_vote(&w, 1, 1, 10);
    assert_false(is_unsure(&w, "too few votes to tell"));
    open_world(&w); /* one replica was down from then on, the others are identified */
    send_vote(&w, 1, 1, 10);
    for (uint64_t height = 10; height < 14; height++)
        send_vote(&w, 0, 0, height);
    assert_false(is_unsure(&w, "too few votes to tell"));
}

/* `from` sends a vote of a validator that is not in the file. Returns the replica that this reveals, or
 * TC_NODE_NONE. */
static uint16_t send_unlisted_vote(struct world *w, char whose, uint16_t from, uint64_t height)
{
    Cometbft__Vote send_vote = COMETBFT__VOTE__INIT;
    uint8_t address[20];
    memset(address, whose, sizeof address);
    send_vote.validator_address = (ProtobufCBinaryData){sizeof address, address};
    struct tc_statement s = {.kind = TC_KIND_VOTE,
                             .has_sequence = true,
                             .has_view = true,
                             .sequence = height,
                             .signer = TC_NODE_NONE,
                             .fields = {&cometbft__vote__descriptor, &send_vote}};
    const struct tc_message m = {.from = from, .decoded = true, .statements = &s, .statement_count = 1};
    return tc_run_first_sender_unlisted(&w->run.checks, &m);
}

/* The node at replica 2 signs with another key than the file's. */
static void a_wrong_key_is_found_by_its_votes(void **state)
{
    struct world w;
    uint16_t found = TC_NODE_NONE;
    open_world(&w);
    for (uint64_t height = 10; height < 16; height++) {
        found = send_unlisted_vote(&w, 'x', 2, height);
        assert_int_equal(send_unlisted_vote(&w, 'x', 1, height), TC_NODE_NONE); /* relayed */
    }
    assert_int_equal(found, 2);
    assert_true(is_unsure(&w, "replica 2 sent votes of an unknown key and none of its own"));
}

/* A validator that is missing from the file is connected to several replicas. */
static void a_missing_validator_is_no_error(void **state)
{
    struct world w;
    open_world(&w);
    for (uint64_t height = 10; height < 30; height++) {
        assert_int_equal(send_unlisted_vote(&w, 'x', height == 12 ? 1 : 2, height), TC_NODE_NONE);
        assert_int_equal(send_unlisted_vote(&w, 'y', 2, height),
                         TC_NODE_NONE); /* only one unlisted signer is tracked */
    }
    assert_false(is_unsure(&w, "key"));
}

static void votes_of_a_replica_elsewhere_may_come_from_others_first(void **state)
{
    struct world w;
    open_world(&w);
    (void)snprintf(w.scenario.cluster.nodes[1].at, sizeof w.scenario.cluster.nodes[1].at, "elsewhere");
    for (uint64_t height = 10; height < 20; height++)
        assert_int_equal(send_vote(&w, 1, 0, height), TC_NODE_NONE);
    assert_false(is_unsure(&w, "keys"));
}

static void votes_do_not_count_while_links_are_direct(void **state)
{
    struct world w;
    open_world(&w);
    w.run.nodes.intercept = true;
    for (uint64_t height = 1; height < 15; height++) {
        w.run.checks.past_known = height >= 10;
        assert_int_equal(send_vote(&w, 1, 0, height), TC_NODE_NONE);
    }
    assert_int_equal(send_vote(&w, 1, 0, 15), 0);
    bench_close(&w.bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(swapped_keys_are_found),
        cmocka_unit_test(one_first_vote_confirms_a_replicas_key),
        cmocka_unit_test(few_votes_are_inconclusive),
        cmocka_unit_test(too_few_votes_are_inconclusive),
        cmocka_unit_test(a_wrong_key_is_found_by_its_votes),
        cmocka_unit_test(a_missing_validator_is_no_error),
        cmocka_unit_test(votes_of_a_replica_elsewhere_may_come_from_others_first),
        cmocka_unit_test(votes_do_not_count_while_links_are_direct),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
