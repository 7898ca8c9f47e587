/* RPC responses of CometBFT nodes, recorded from v0.38.25 and v1.0.1 in a run in which replica 0 signed two prevotes
 * (at height 6 and 5): complete, truncated and modified, and the order of the requests. */
#include "cometbft_rpc_fixture.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/wire/cometbft/protocol.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#define OBSERVATIONS_MAX 256

/* Counters of the observations, and the server in place of the node. */
struct observed {
    enum tc_observation_kind kinds[OBSERVATIONS_MAX];
    uint64_t sequences[OBSERVATIONS_MAX];
    enum tc_execution_origin origins[OBSERVATIONS_MAX];
    size_t count;
    uint8_t keys[4][32];
    uint64_t powers[4];
    uint32_t members;
    uint32_t accused, untrue, peers, unseen;
    struct tc_value block;
};

static struct tc_cluster cluster = {.id = "turncoat", .n = 4, .f = 1};
static struct tc_protocol_env env = {.cluster = &cluster};
static struct observed observed;
static char file[65536];

static void record_observation(void *self, const struct tc_observation *o)
{
    assert_ptr_equal(self, &observed);
    assert_int_equal(o->node, 2);
    assert_true(observed.count < OBSERVATIONS_MAX);
    observed.kinds[observed.count] = o->kind;
    switch (o->kind) {
    case TC_OBS_EXECUTED:
        assert_int_equal(o->executed.value.state, TC_VALUE_BYTES);
        observed.sequences[observed.count] = o->executed.sequence;
        observed.origins[observed.count] = o->executed.origin;
        break;
    case TC_OBS_STABLE:
        observed.sequences[observed.count] = o->stable.sequence;
        assert_int_equal(o->stable.state.state, TC_VALUE_BYTES);
        break;
    case TC_OBS_MEMBER:
        assert_true(o->member.index < 4 && o->member.count == 4);
        memcpy(observed.keys[o->member.index], o->member.public_key, 32);
        observed.powers[o->member.index] = o->member.power;
        assert_int_equal(o->member.node, tc_keyring_public(env.keys, 0) ? o->member.index : TC_NODE_NONE);
        observed.sequences[observed.count] = o->member.sequence;
        observed.members++;
        break;
    case TC_OBS_ACCUSED: {
        const struct tc_message *m = o->accused.message;
        observed.sequences[observed.count] = o->accused.sequence;
        observed.block = o->accused.block;
        observed.accused++;
        assert_int_equal(m->statement_count, 3);
        for (int i = 1; i < 3; i++) {
            const struct tc_statement *s = &m->statements[i];
            assert_int_equal(s->kind, TC_KIND_VOTE);
            assert_int_equal(s->phase, TC_PHASE_PREVOTE);
            assert_true(s->sequence == (strcmp(version, "v1.0.1") == 0 ? 5 : 6));
            if (tc_keyring_public(env.keys, 0)) {
                assert_int_equal(s->signer, 0);
                assert_int_equal(tc_cometbft.verify(&tc_cometbft, &env, s), 0);
            }
        }
        assert_true(m->statements[1].value.state != m->statements[2].value.state);
        break;
    }
    case TC_OBS_NOTE: /* states or connections without a response */
        observed.unseen += strstr(o->text, "/net_info") != NULL;
        return;
    case TC_OBS_BYPASS: /* from the node's connections */
        assert_string_equal(o->text, "");
        observed.peers++;
        return;
    case TC_OBS_OVERFLOW: /* a header that does not match its block, or evidence that does not match its header */
        observed.untrue++;
        return;
    default:
        fail();
    }
    observed.count++;
}

static struct tc_slice golden(const char *name)
{
    FILE *in = fopen(golden_path(name), "r");
    assert_non_null(in);
    const size_t len = fread(file, 1, sizeof file, in);
    fclose(in);
    assert_true(len > 0 && len < sizeof file);
    file[len] = 0;
    return (struct tc_slice){(const uint8_t *)file, len};
}

static struct tc_slice text(const char *words)
{
    snprintf(file, sizeof file, "%s", words);
    return (struct tc_slice){(const uint8_t *)file, strlen(file)};
}

/* A response of v0.38.25, without the state of the connections and their channels. */
static const char net_info[] =
    "{\"jsonrpc\":\"2.0\",\"id\":-1,\"result\":{\"listening\":true,\"listeners\":[\"Listener(@)\"],\"n_peers\":\"2\","
    "\"peers\":[{\"node_info\":{\"id\":\"900ad2c594283e16b8ed7ed52ef2a2d905f4cad6\",\"network\":\"turncoat\","
    "\"moniker\":\"node0\"},\"is_outbound\":true,\"remote_ip\":\"127.64.1.1\"},"
    "{\"node_info\":{\"id\":\"00000000000000000000000000000000000000ff\",\"moniker\":\"caf\\u00e9\\n\"},"
    "\"is_outbound\":false,\"remote_ip\":\"10.0.0.7\"}, 7, {}]}}";

/* Responds like the node. The results of one height were recorded; they are returned for every height up to
 * `applied`. */
static struct tc_slice serve(const char *path, uint64_t applied)
{
    unsigned long long height = 0;
    if (strcmp(path, "/status") == 0)
        return golden("status");
    if (strncmp(path, "/blockchain?", 12) == 0)
        return golden("blockchain");
    if (strncmp(path, "/validators?", 12) == 0)
        return golden("validators");
    if (strcmp(path, "/net_info") == 0)
        return text(net_info);
    if (strcmp(path, "/block?height=10") == 0 || strcmp(path, "/block?height=6") == 0)
        return golden("block");
    if (sscanf(path, "/block_results?height=%llu", &height) == 1 && height <= applied) {
        char words[256];
        golden("block_results");
        const char *at = strstr(file, "\"height\":\"3\"");
        assert_non_null(at);
        snprintf(words, sizeof words, "%.*s\"height\":\"%llu\"%s", (int)(at - file), file, height, at + 12);
        return text(words);
    }
    return golden("error");
}

/* Runs one round. Returns the number of requests. */
static unsigned ask_round(struct tc_rpc *rpc, uint64_t applied)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    unsigned questions = 0;
    for (; tc_cometbft_rpc.ask(rpc, path); questions++)
        assert_int_equal(tc_cometbft_rpc.answer(rpc, serve(path, applied), record_observation, &observed, &err), 0);
    return questions;
}

static struct tc_rpc *begin(bool from_start)
{
    memset(&observed, 0, sizeof observed);
    struct tc_rpc *rpc = tc_cometbft_rpc.create(&env, 2, from_start);
    assert_non_null(rpc);
    return rpc;
}

static struct tc_rpc *begin_identified(bool from_start)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_rpc *rpc = begin(from_start);
    assert_true(tc_cometbft_rpc.ask(rpc, path));
    assert_int_equal(tc_cometbft_rpc.answer(rpc, golden("status"), record_observation, &observed, NULL), 0);
    return rpc;
}

static size_t count_kind(enum tc_observation_kind kind)
{
    size_t found = 0;
    for (size_t i = 0; i < observed.count; i++)
        found += observed.kinds[i] == kind;
    return found;
}

/* Takes the validators' keys from a response, so that votes can be attributed. */
static int setup(void **state)
{
    version = *state;
    memset(file, 0, sizeof file);
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    struct tc_rpc *rpc = begin(true);
    ask_round(rpc, 20);
    assert_true(observed.members >= 4);
    for (uint32_t i = 0; i < 4; i++)
        assert_int_equal(tc_keyring_add_public(env.keys, i, observed.keys[i]), 0);
    tc_cometbft_rpc.destroy(rpc);
    return 0;
}

static int teardown(void **state)
{
    tc_keyring_free(env.keys);
    env.keys = NULL;
    return 0;
}

static void test_observations_are_complete_unique_and_ordered(void **state)
{
    struct tc_rpc *rpc = begin(true);
    ask_round(rpc, 20);
    assert_int_equal(count_kind(TC_OBS_EXECUTED), 20);
    assert_int_equal(count_kind(TC_OBS_STABLE), 20);
    assert_int_equal(observed.accused, 1);
    assert_int_equal(observed.untrue, 0);
    assert_int_equal(observed.members, 8); /* the initial set, and the set after the traitor lost voting power */
    for (size_t i = 0; i < 20; i++) {
        assert_int_equal(observed.kinds[i], TC_OBS_EXECUTED);
        assert_int_equal(observed.sequences[i], i + 1);
        assert_int_equal(observed.origins[i], TC_EXEC_EXECUTED);
    }
    for (uint32_t i = 0; i < 4; i++)
        assert_int_equal(observed.powers[i], 10);
    assert_string_equal(tc_cometbft_rpc.identity(rpc)->network, "turncoat");
    assert_true(tc_cometbft_rpc.identity(rpc)->has_key);
    assert_memory_equal(tc_cometbft_rpc.identity(rpc)->public_key, tc_keyring_public(env.keys, 0), 32);
    const size_t before = observed.count;
    assert_int_equal(ask_round(rpc, 20), 1); /* no new height: only the headers are requested */
    assert_int_equal(observed.count, before);
    tc_cometbft_rpc.destroy(rpc);
}

/* The validators of the next height may be too few to decide it, so they are requested before the block exists. */
static void test_the_next_validators_are_requested(void **state)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin_identified(true);
    assert_true(tc_cometbft_rpc.ask(rpc, path));
    assert_int_equal(tc_cometbft_rpc.answer(
                         rpc,
                         text("{\"result\":{\"last_height\":\"7\",\"block_metas\":[{\"block_id\":{\"hash\":\"AA\"},"
                              "\"header\":{\"height\":\"7\",\"validators_hash\":\"A1\","
                              "\"next_validators_hash\":\"A2\",\"evidence_hash\":\"\"}}]}}"),
                         record_observation, &observed, &err),
                     0);
    assert_true(tc_cometbft_rpc.ask(rpc, path));
    assert_string_equal(path, "/validators?height=8&per_page=100&page=1");
    tc_cometbft_rpc.destroy(rpc);
}

/* The block of an accusation is the one that was executed at its height. */
static void test_evidence_names_its_block(void **state)
{
    struct tc_rpc *rpc = begin(true);
    ask_round(rpc, 20);
    char hash[65];
    for (int i = 0; i < 32; i++)
        snprintf(hash + 2 * i, 3, "%02X", observed.block.bytes[i]);
    golden("block");
    assert_non_null(strstr(file, hash));
    tc_cometbft_rpc.destroy(rpc);
}

static void test_earlier_heights_are_skipped(void **state)
{
    struct tc_rpc *rpc = begin(false);
    ask_round(rpc, 20); /* the node is at a greater height than that of the returned headers */
    assert_int_equal(count_kind(TC_OBS_EXECUTED) + count_kind(TC_OBS_STABLE) + count_kind(TC_OBS_ACCUSED), 0);
    tc_cometbft_rpc.destroy(rpc);
}

/* For a chain that is already running, the current validator set is requested first, for its height. */
static void test_the_current_validators_are_requested_first(void **state)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin_identified(false);
    for (int i = 0; i < 3; i++) { /* without a response, the other requests follow, and the set is requested again */
        assert_true(tc_cometbft_rpc.ask(rpc, path));
        assert_string_equal(path, "/validators?per_page=100&page=1");
        assert_int_equal(tc_cometbft_rpc.answer(rpc, golden("error"), record_observation, &observed, &err), 0);
        while (tc_cometbft_rpc.ask(rpc, path))
            assert_int_equal(tc_cometbft_rpc.answer(rpc, serve(path, 20), record_observation, &observed, &err), 0);
        assert_int_equal(observed.members, 0);
    }
    ask_round(rpc, 20);
    assert_int_equal(observed.members, 4);
    assert_true(observed.sequences[0] > 0);
    ask_round(rpc, 20);
    assert_int_equal(observed.members, 4);
    tc_cometbft_rpc.destroy(rpc);
}

static void test_connections_are_requested_repeatedly(void **state)
{
    struct tc_rpc *rpc = begin(false);
    for (int i = 0; i < 11; i++)
        ask_round(rpc, 20);
    assert_int_equal(observed.peers, 3);
    const struct tc_rpc_identity *identity = tc_cometbft_rpc.identity(rpc);
    assert_int_equal(identity->peer_count, 2); /* an entry without an id is not a peer */
    assert_string_equal(identity->peers[0].id, "900ad2c594283e16b8ed7ed52ef2a2d905f4cad6");
    assert_string_equal(identity->peers[0].name, "node0");
    assert_string_equal(identity->peers[0].address, "127.64.1.1");
    assert_true(identity->peers[0].is_dialled && !identity->peers[1].is_dialled);
    assert_string_equal(identity->peers[1].name, "caf???");
    tc_cometbft_rpc.destroy(rpc);
}

/* A gateway may reject this request: it is given up after some attempts, and the other requests go on. */
static void test_rejected_connection_requests_are_given_up(void **state)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin(false);
    unsigned questions = 0;
    for (int i = 0; i < 40; i++)
        while (tc_cometbft_rpc.ask(rpc, path)) {
            const bool is_it = strcmp(path, "/net_info") == 0;
            questions += is_it;
            assert_int_equal(tc_cometbft_rpc.answer(rpc, is_it ? text("<html>") : serve(path, 20), record_observation,
                                                    &observed, &err),
                             0);
        }
    assert_int_equal(questions, 3);
    assert_int_equal(observed.unseen, 1);
    assert_int_equal(observed.members, 4);
    tc_cometbft_rpc.destroy(rpc);
}

/* A node that fetches blocks does not decide them: only its status is requested until it votes again. */
static void test_a_node_in_catch_up_gives_no_observations(void **state)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin(false);
    for (int i = 0; i < 3; i++) {
        assert_true(tc_cometbft_rpc.ask(rpc, path));
        assert_string_equal(path, "/status");
        assert_int_equal(
            tc_cometbft_rpc.answer(rpc,
                                   text("{\"result\":{\"node_info\":{\"network\":\"turncoat\"},"
                                        "\"sync_info\":{\"latest_block_height\":\"7\",\"catching_up\":true}}}"),
                                   record_observation, &observed, &err),
            0);
        assert_true(tc_cometbft_rpc.identity(rpc)->is_behind);
        assert_int_equal(tc_cometbft_rpc.identity(rpc)->height, 7);
        assert_false(tc_cometbft_rpc.ask(rpc, path));
    }
    ask_round(rpc, 20);
    assert_false(tc_cometbft_rpc.identity(rpc)->is_behind);
    assert_int_equal(observed.members, 4);
    tc_cometbft_rpc.destroy(rpc);
}

static void test_missing_results_are_requested_again_then_given_up(void **state)
{
    struct tc_rpc *rpc = begin(true);
    ask_round(rpc, 5);
    assert_int_equal(count_kind(TC_OBS_STABLE), 5);
    ask_round(rpc, 7);
    assert_int_equal(count_kind(TC_OBS_STABLE), 7);
    unsigned last = 0;
    for (int i = 0; i < 60; i++)
        last = ask_round(rpc, 7);
    assert_int_equal(last, 1);
    tc_cometbft_rpc.destroy(rpc);
}

static void test_a_missing_response_ends_the_round(void **state)
{
    char path[TC_RPC_PATH_MAX], again[TC_RPC_PATH_MAX];
    struct tc_rpc *rpc = begin(true);
    assert_true(tc_cometbft_rpc.ask(rpc, path));
    tc_cometbft_rpc.unanswered(rpc);
    assert_true(tc_cometbft_rpc.ask(rpc, again));
    assert_string_equal(path, again);
    tc_cometbft_rpc.unanswered(rpc);
    ask_round(rpc, 20);
    assert_int_equal(count_kind(TC_OBS_EXECUTED), 20);
    tc_cometbft_rpc.destroy(rpc);
}

/* A node that received a snapshot starts executing after it: this is no gap in its log. */
static void test_heights_after_a_snapshot_are_transferred(void **state)
{
    static const char metas[] = "{\"result\":{\"last_height\":\"9\",\"block_metas\":["
                                "{\"block_id\":{\"hash\":\"AA\"},\"header\":{\"height\":\"9\"}},"
                                "{\"block_id\":{\"hash\":\"BB\"},\"header\":{\"height\":\"5\"}},"
                                "{\"block_id\":{\"hash\":\"\"},\"header\":{\"height\":\"4\"}},"
                                "{\"block_id\":{\"hash\":\"CC\"},\"header\":{\"height\":\"-3\"}},"
                                "{\"block_id\":7,\"header\":null}, null, 5,"
                                "{\"block_id\":{\"hash\":\"DD\"},\"header\":{\"height\":3}}]}}";
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin_identified(true);
    assert_true(tc_cometbft_rpc.ask(rpc, path));
    assert_string_equal(path, "/blockchain?minHeight=1&maxHeight=20");
    assert_int_equal(tc_cometbft_rpc.answer(rpc, text(metas), record_observation, &observed, &err), 0);
    assert_int_equal(observed.count, 3);
    assert_int_equal(observed.sequences[0], 3);
    assert_int_equal(observed.origins[0], TC_EXEC_EXECUTED); /* the first known height: nothing is known before it */
    assert_int_equal(observed.origins[1], TC_EXEC_TRANSFERRED);
    assert_int_equal(observed.origins[2], TC_EXEC_TRANSFERRED);
    tc_cometbft_rpc.destroy(rpc);
}

/* Every truncated response is malformed, gives no observation, and is requested again. */
static void check_truncated(const char *name, const char *before[], size_t before_count, size_t stride)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin(true);
    for (size_t i = 0; i < before_count; i++) {
        assert_true(tc_cometbft_rpc.ask(rpc, path));
        assert_int_equal(tc_cometbft_rpc.answer(rpc, golden(before[i]), record_observation, &observed, &err), 0);
    }
    const size_t observed_before = observed.count;
    const struct tc_slice whole = golden(name);
    for (size_t len = 0; len + 1 < whole.len; len += stride) {
        const struct tc_slice part = {whole.data, len};
        assert_true(tc_cometbft_rpc.ask(rpc, path));
        assert_int_equal(tc_cometbft_rpc.answer(rpc, part, record_observation, &observed, &err), TC_EMALFORMED);
        assert_int_equal(observed.count, observed_before);
    }
    tc_cometbft_rpc.destroy(rpc);
}

static void test_truncated_responses_are_requested_again(void **state)
{
    const char *before[] = {"status", "blockchain"};
    check_truncated("status", before, 0, 1);
    check_truncated("blockchain", before, 1, 61);
    check_truncated("validators", before, 1, 1);
    check_truncated("block", before, 1, 3);
}

static void test_malformed_responses_are_harmless(void **state)
{
    static const char *const answers[] = {"",
                                          "null",
                                          "[]",
                                          "{}",
                                          "7",
                                          "\"x\"",
                                          "{\"result\":7}",
                                          "{\"result\":{}}",
                                          "{\"result\":{\"block_metas\":{}}}",
                                          "{\"result\":{\"sync_info\":7}}",
                                          "<html>no</html>",
                                          "{\"result\":{\"validators\":{}}}",
                                          "{\"result\":{\"block\":{\"evidence\":{\"evidence\":7}}}}"};
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = begin(true);
    for (size_t i = 0; i < sizeof answers / sizeof *answers; i++) {
        assert_true(tc_cometbft_rpc.ask(rpc, path));
        assert_int_equal(tc_cometbft_rpc.answer(rpc, text(answers[i]), record_observation, &observed, &err),
                         TC_EMALFORMED);
        assert_non_null(strstr(err.text, "JSON-RPC"));
    }
    ask_round(rpc, 20);
    assert_int_equal(count_kind(TC_OBS_EXECUTED), 20);
    tc_cometbft_rpc.destroy(rpc);
}

/* Evidence of other kinds, without votes, or with malformed ones accuses no replica. */
static void test_invalid_evidence_accuses_no_replica(void **state)
{
    static const char *const pieces[] = {
        "{\"type\":\"tendermint/LightClientAttackEvidence\",\"value\":{}}",
        "{\"type\":\"tendermint/DuplicateVoteEvidence\",\"value\":{}}",
        "{\"type\":\"tendermint/DuplicateVoteEvidence\",\"value\":{\"vote_a\":{},\"vote_b\":{}}}",
        "{\"type\":\"tendermint/DuplicateVoteEvidence\",\"value\":{\"vote_a\":[],\"vote_b\":7}}",
        "7",
        "null"};
    char path[TC_RPC_PATH_MAX], words[512];
    struct tc_error err = {0};
    for (size_t i = 0; i < sizeof pieces / sizeof *pieces; i++) {
        struct tc_rpc *rpc = begin(true);
        while (tc_cometbft_rpc.ask(rpc, path)) {
            struct tc_slice answer = serve(path, 20);
            if (strncmp(path, "/block?", 7) == 0) {
                snprintf(words, sizeof words, "{\"result\":{\"block\":{\"evidence\":{\"evidence\":[%s]}}}}", pieces[i]);
                answer = text(words);
            }
            assert_int_equal(tc_cometbft_rpc.answer(rpc, answer, record_observation, &observed, &err), 0);
        }
        assert_int_equal(observed.accused, 0);
        assert_int_equal(observed.untrue, i > 0); /* the first one may be valid */
        assert_int_equal(count_kind(TC_OBS_STABLE), 20);
        tc_cometbft_rpc.destroy(rpc);
    }
}

/* genesis.json lists the first validators at one of two places, among other fields. */
static void test_genesis_lists_the_first_validators(void **state)
{
    static const char *const around[] = {"{\"app_state\":{\"x\":[1]},\"validators\":[%s]}",
                                         "{\"validators\":null,\"consensus\":{\"params\":{},\"validators\":[%s]}}"};
    char list[1024] = "7", key[64];
    for (uint32_t i = 1; i < 4; i++) {
        sodium_bin2base64(key, sizeof key, tc_keyring_public(env.keys, i), 32, sodium_base64_VARIANT_ORIGINAL);
        const size_t len = strlen(list);
        snprintf(list + len, sizeof list - len,
                 ",{\"pub_key\":{\"type\":\"tendermint/PubKeyEd25519\",\"value\":\"%s\"},\"power\":\"%u0\"}", key, i);
    }
    for (size_t i = 0; i < 2; i++) {
        char words[2048];
        uint64_t powers[TC_REPLICAS_MAX] = {0};
        snprintf(words, sizeof words, around[i], list);
        assert_true(tc_cometbft_rpc.first_members(&env, text(words), powers));
        for (uint32_t node = 0; node < 4; node++)
            assert_int_equal(powers[node], 10 * node);
        for (size_t len = 0; len < strlen(words); len++)
            tc_cometbft_rpc.first_members(&env, (struct tc_slice){(const uint8_t *)words, len}, powers);
        snprintf(words, sizeof words, around[i], "");
        assert_false(tc_cometbft_rpc.first_members(&env, text(words), powers));
    }
}

/* The genesis file of an SDK chain has transactions instead; amounts may have 18 decimals. */
static void write_stakes(const char *const amounts[static 4], char words[static 4096])
{
    char key[64];
    snprintf(words, 4096, "%s", "{\"consensus\":{\"params\":{}},\"app_state\":{\"genutil\":{\"gen_txs\":[7");
    for (uint32_t i = 0; i < 4; i++) {
        sodium_bin2base64(key, sizeof key, tc_keyring_public(env.keys, i), 32, sodium_base64_VARIANT_ORIGINAL);
        const size_t len = strlen(words);
        snprintf(words + len, 4096 - len,
                 ",{\"body\":{\"messages\":[{\"@type\":\"/cosmos.staking.v1beta1.MsgCreateValidator\",\"pubkey\":"
                 "{\"@type\":\"/cosmos.crypto.ed25519.PubKey\",\"key\":\"%s\"},\"value\":{\"amount\":\"%s\"}}]}}",
                 key, amounts[i]);
    }
    strcat(words, "]}}}");
}

/* The last digits are dropped, as many as needed for the sum of the powers to fit. */
static void test_stakes_are_scaled_to_powers(void **state)
{
    static const struct {
        const char *amounts[4];
        uint64_t powers[4];
    } cases[] = {
        {{"999999", "40000000", "20000000000000000000000", "1e9"}, {0, 40, UINT64_C(20000000000000000), 0}},
        {{"1000000000000000000000000", "500000000000000000000000", "500000000000000000000000", "0"},
         {UINT64_C(100000000000000000), UINT64_C(50000000000000000), UINT64_C(50000000000000000), 0}},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char words[4096];
        uint64_t powers[TC_REPLICAS_MAX] = {0};
        write_stakes(cases[i].amounts, words);
        assert_true(tc_cometbft_rpc.first_members(&env, text(words), powers));
        for (uint32_t node = 0; node < 4; node++)
            assert_int_equal(powers[node], cases[i].powers[node]);
        for (size_t len = 0; len < strlen(words); len++)
            tc_cometbft_rpc.first_members(&env, (struct tc_slice){(const uint8_t *)words, len}, powers);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_observations_are_complete_unique_and_ordered),
        cmocka_unit_test(test_the_next_validators_are_requested),
        cmocka_unit_test(test_evidence_names_its_block),
        cmocka_unit_test(test_earlier_heights_are_skipped),
        cmocka_unit_test(test_the_current_validators_are_requested_first),
        cmocka_unit_test(test_connections_are_requested_repeatedly),
        cmocka_unit_test(test_rejected_connection_requests_are_given_up),
        cmocka_unit_test(test_a_node_in_catch_up_gives_no_observations),
        cmocka_unit_test(test_missing_results_are_requested_again_then_given_up),
        cmocka_unit_test(test_a_missing_response_ends_the_round),
        cmocka_unit_test(test_heights_after_a_snapshot_are_transferred),
        cmocka_unit_test(test_truncated_responses_are_requested_again),
        cmocka_unit_test(test_malformed_responses_are_harmless),
        cmocka_unit_test(test_invalid_evidence_accuses_no_replica),
        cmocka_unit_test(test_genesis_lists_the_first_validators),
        cmocka_unit_test(test_stakes_are_scaled_to_powers),
    };
    return run_versions(tests, sizeof tests / sizeof *tests, setup, teardown);
}
