/* A cluster file compared with a chain's validators: full nodes in the file, validators that are missing from it, and
 * mistakes that look similar. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "proxy/wire/cometbft/protocol.h"
#include "proxy/wire/cometbft/protocol_parts.h"

#include "checks_fixture.h"
#include "proxy/nodes/diagnose/cluster_file.c" /* the program's own parts, in no library */
#include "proxy/nodes/diagnose/first_sender.c"

static struct tc_run_network network;
static struct tc_error refused;
static bool can_ask;

struct tc_run_network *tc_run_network(const struct tc_run_checks *checks)
{
    return &network;
}

int tc_run_traitor_keys(const struct tc_run_checks *checks, struct tc_error *err)
{
    (void)checks, (void)err;
    return 0;
}

const char *tc_run_description_fault(const struct tc_run_checks *checks, char text[static TC_RUN_DESCRIPTION_MAX])
{
    (void)checks, (void)text;
    return NULL;
}

static bool is_proved, is_misdialled;

bool tc_run_links_misdialled(const struct tc_run_checks *checks, const struct tc_observation *broken)
{
    (void)checks, (void)broken;
    return is_misdialled;
}

bool tc_run_links_was_up(const struct tc_run_checks *checks, uint16_t node)
{
    (void)checks, (void)node;
    return is_proved;
}

static void record_refusal(void *self, const struct tc_error *err)
{
    refused = *err;
}

const char *tc_run_node_address(void *run, uint16_t node)
{
    (void)run, (void)node;
    return "";
}

bool tc_run_can_query(const struct tc_run_checks *checks)
{
    return can_ask;
}

const struct tc_script_info *tc_script_info(const struct tc_script *script)
{
    return NULL;
}

struct world {
    struct bench bench;
    struct tc_scenario scenario;
    struct checked_run run;
};

static void make_key(unsigned whose, uint8_t key[static 32])
{
    memset(key, (int)whose + 1, 32);
}

static void open_world(struct world *w)
{
    const struct tc_judge_config config = {.has_messages = true, .links_complete = true};
    memset(w, 0, sizeof *w);
    memset(&network, 0, sizeof network);
    memset(&refused, 0, sizeof refused);
    can_ask = true;
    bench_open_config(&w->bench, 4, 1, "equivocation", config);
    strcpy(w->scenario.cluster.path, "cluster.lua");
    w->run = (struct checked_run){.session.cluster = w->bench.cluster,
                                  .session.protocol = &tc_cometbft,
                                  .checks.links = (struct tc_run_links *)w,
                                  .session.keys = tc_keyring_new(TC_SCHEME_ED25519),
                                  .session.judge = w->bench.judge};
    connect_run(&w->run, &w->scenario);
    w->run.checks.abort = record_refusal;
    for (uint16_t node = 0; node < 4; node++) {
        uint8_t key[32];
        make_key(node, key);
        assert_int_equal(tc_keyring_add_public(w->run.session.keys, node, key), 0);
    }
}

static void close_world(struct world *w)
{
    tc_keyring_free(w->run.session.keys);
    bench_close(&w->bench);
}

/* Replica `source` reports these validators, with a power of ten each; numbers from 4 on are not in the file. */
static void report_validators(struct world *w, uint16_t source, const unsigned *voters, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct tc_observation o = {.kind = TC_OBS_MEMBER, .node = source, .peer = TC_NODE_NONE, .text = ""};
        o.member.sequence = 7;
        o.member.power = 10;
        o.member.index = i;
        o.member.count = count;
        o.member.node = voters[i] < 4 ? (uint16_t)voters[i] : TC_NODE_NONE;
        make_key(voters[i], o.member.public_key);
        tc_run_check(&w->run.checks, &o);
    }
}

static void full_nodes_and_missing_validators_are_accepted(void **state)
{
    static const unsigned sets[][6] = {{0, 1, 2}, {0, 1, 2, 3, 4, 5}, {0, 1, 4, 5}, {3}};
    static const uint32_t counts[] = {3, 6, 4, 1}, strangers[] = {0, 2, 2, 0};
    for (size_t i = 0; i < 4; i++) {
        struct world w;
        open_world(&w);
        for (uint16_t source = 0; source < 4; source++)
            report_validators(&w, source, sets[i], counts[i]);
        assert_int_equal(refused.code, 0);
        assert_true(network.members.whole);
        assert_int_equal(network.members.unlisted, strangers[i]);
        assert_int_equal(network.members.power, 10 * counts[i]);
        assert_int_equal(network.members.power_listed, 10 * (counts[i] - strangers[i]));
        close_world(&w);
    }
}

/* The same number of validators, but none of them is in the file. */
static void keys_of_another_chain_are_an_error(void **state)
{
    static const unsigned others[] = {4, 5, 6, 7};
    struct world w;
    open_world(&w);
    report_validators(&w, 2, others, 4);
    assert_int_equal(refused.code, TC_EUSAGE);
    assert_string_equal(refused.text,
                        "cluster.lua: expected keys (home or public_key) of validators, found none of the 4 "
                        "that replica 2's rpc lists");
    close_world(&w);
}

/* A vote of a validator without a key in the file, sent by `from`. */
static void send_unlisted_vote(struct world *w, uint16_t from, uint64_t height)
{
    Cometbft__Vote vote = COMETBFT__VOTE__INIT;
    uint8_t address[20] = {7};
    vote.validator_address = (ProtobufCBinaryData){sizeof address, address};
    struct tc_statement s = {.kind = TC_KIND_VOTE,
                             .has_sequence = true,
                             .has_view = true,
                             .sequence = height,
                             .signer = TC_NODE_NONE,
                             .fields = {&cometbft__vote__descriptor, &vote}};
    const struct tc_message m = {
        .from = from, .to = 1, .decoded = true, .type = "prevote", .statements = &s, .statement_count = 1};
    struct tc_observation o = {.kind = TC_OBS_MESSAGE, .node = from, .text = ""};
    o.message.message = &m;
    o.message.sent = true;
    tc_run_check(&w->run.checks, &o);
}

static bool is_unsure(struct world *w, const char *why)
{
    struct tc_verdict_summary summary;
    tc_judge_finish(w->run.session.judge, 1000000000);
    tc_judge_summary(w->run.session.judge, 0, &summary);
    return strstr(summary.sentence, why) != NULL;
}

/* The missing validator is connected to several replicas. Only RPC reveals the power of its vote. */
static void a_missing_validator_is_inconclusive_without_rpc(void **state)
{
    for (int asked = 0; asked < 2; asked++) {
        struct world w;
        open_world(&w);
        can_ask = asked;
        for (uint64_t height = 10; height < 30; height++) {
            send_unlisted_vote(&w, height % 2 ? 0 : 2, height);
            send_unlisted_vote(&w, 3, height);
        }
        assert_int_equal(refused.code, 0);
        assert_int_equal(is_unsure(&w, "a validator that is not in the cluster file sends votes"), !asked);
        close_world(&w);
    }
}

/* All these votes come from replica 2 first, which sent no vote of its own. */
static void a_wrong_key_is_an_error(void **state)
{
    for (int asked = 0; asked < 2; asked++) {
        struct world w;
        open_world(&w);
        if (asked) /* the node reported its own key, so it relays for that validator */
            strcpy(w.scenario.cluster.nodes[2].rpc, "127.0.0.1:1");
        for (uint64_t height = 10; height < 30 && !refused.code; height++) {
            send_unlisted_vote(&w, 2, height);
            send_unlisted_vote(&w, 3, height);
        }
        assert_int_equal(refused.code, asked ? 0 : TC_EUSAGE);
        assert_true(asked ||
                    strstr(refused.text, "replica 2: expected the key (home or public_key) that it signs with"));
        close_world(&w);
    }
}

/* Returns the number of broken links of replica 0 after which its home is reported as wrong; 0: never. */
static unsigned count_until_rejected(bool proved, bool misdialled)
{
    struct world w;
    unsigned times = 0;
    struct tc_observation o = {.kind = TC_OBS_BROKEN, .node = 0, .peer = 2, .text = "another key"};
    o.exit.status = TC_EKEY;
    open_world(&w);
    is_proved = proved;
    is_misdialled = misdialled;
    for (unsigned i = 1; i < 20 && !refused.code; i++) {
        tc_run_check(&w.run.checks, &o);
        times = refused.code ? i : 0;
    }
    assert_true(!refused.code || strstr(refused.text, "home of replica 0"));
    close_world(&w);
    return times;
}

/* By gossip a node may learn the address of another node's link. Swapped homes look the same, but persist. */
static void a_gossiped_address_is_no_error_at_first(void **state)
{
    assert_int_equal(count_until_rejected(false, false), 1);
    assert_int_equal(count_until_rejected(true, true), 0);
    assert_int_equal(count_until_rejected(false, true), 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_nodes_and_missing_validators_are_accepted),
        cmocka_unit_test(keys_of_another_chain_are_an_error),
        cmocka_unit_test(a_missing_validator_is_inconclusive_without_rpc),
        cmocka_unit_test(a_wrong_key_is_an_error),
        cmocka_unit_test(a_gossiped_address_is_no_error_at_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
