/* One node of four returns false RPC responses, as a traitor may: it omits details, reports another state of the
 * application, omits evidence from a block or adds false evidence. The other nodes respond like v0.38.25 and v1.0.1. No
 * correct replica is reported, and every false response is noted. */
#include "cometbft_rpc_fixture.h"
#include "oracles/judge/judge.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/cometbft/rpc_parts.h"
#include "proxy/wire/cometbft/protocol.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/wording.h"

#define FALSE_NODE  3
#define HEIGHTS     20
#define NO_EVIDENCE "E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855"

enum falsehood {
    TRUTH,
    DROPS_DETAILS,       /* no validators, no block */
    OTHER_STATE,         /* another hash of the application's state */
    EMPTY_LIST,          /* the block without its evidence */
    FOREIGN,             /* with a light client's evidence, a kind that turncoat does not decode */
    FOREIGN_AND_FALSE,   /* also, a vote of the other evidence has a wrong signature */
    FOREIGN_AND_BROKEN,  /* also, the light client's evidence is malformed */
    MANY,                /* more pieces than turncoat reads */
    FALSE_HEADER,        /* a block without evidence, and a header that agrees */
    FALSE_BLOCK,         /* the same, and the hash of that header as the block's hash */
    FALSE_EVIDENCE,      /* a vote in the evidence has a wrong signature */
    EVIDENCE_AND_HEADER, /* the same, and a header that agrees */
};

static enum falsehood falsehood;
static bool all_falsify; /* all nodes respond like this, so the block really contains it */
static struct tc_cluster cluster = {.id = "turncoat", .n = 4, .f = 1};
static struct tc_protocol_env env = {.cluster = &cluster};
static struct tc_judge *judge;
static uint32_t sent, accused, unchecked;
static char sent_last[256];
static uint64_t now_ns;

static json_t *golden(const char *name)
{
    json_t *tree = json_load_file(golden_path(name), 0, NULL);
    assert_non_null(tree);
    return tree;
}

static json_t *at(json_t *tree, const char *outer, const char *inner)
{
    return json_object_get(json_object_get(json_object_get(tree, "result"), outer), inner);
}

/* ---- false responses ---- */

static void set_text(json_t *object, const char *key, const char *text)
{
    assert_int_equal(json_object_set_new(object, key, json_string(text)), 0);
}

static void name_value(json_t *object, const char *key, const struct tc_value *value)
{
    char hex[65];
    assert_int_equal(value->state, TC_VALUE_BYTES);
    sodium_bin2hex(hex, sizeof hex, value->bytes, sizeof value->bytes);
    set_text(object, key, hex);
}

/* Another signature of the same length. */
static void break_evidence(json_t *list)
{
    json_t *vote = json_object_get(json_object_get(json_array_get(list, 0), "value"), "vote_b");
    char text[128];
    snprintf(text, sizeof text, "%s", tc_rpc_text(vote, "signature"));
    memcpy(text, "AAAAAAAA", 8);
    set_text(vote, "signature", text);
}

static json_t *light_client_piece(void)
{
    json_t *piece =
        json_pack("{s:s, s:{s:s}}", "type", "tendermint/LightClientAttackEvidence", "value", "CommonHeight", "7");
    assert_non_null(piece);
    return piece;
}

static void falsify_block(json_t *tree)
{
    json_t *list = json_object_get(at(tree, "block", "evidence"), "evidence");
    assert_int_equal(json_array_size(list), 1);
    if (falsehood == EMPTY_LIST)
        json_array_clear(list);
    if (falsehood == FALSE_EVIDENCE || falsehood == EVIDENCE_AND_HEADER || falsehood == FOREIGN_AND_FALSE)
        break_evidence(list);
    if (falsehood == FOREIGN_AND_BROKEN)
        json_object_del(json_array_get(list, 0), "value");
    if (falsehood == FOREIGN || falsehood == FOREIGN_AND_FALSE || falsehood == FOREIGN_AND_BROKEN)
        assert_int_equal(json_array_insert_new(list, 0, light_client_piece()), 0);
    while (falsehood == MANY && json_array_size(list) <= TC_RPC_EVIDENCE_MAX)
        assert_int_equal(json_array_append(list, json_array_get(list, 0)), 0);
}

static void falsify_header(json_t *meta)
{
    struct tc_arena arena;
    json_t *header = json_object_get(meta, "header");
    if (strcmp(tc_rpc_text(header, "evidence_hash"), NO_EVIDENCE) == 0)
        return;
    tc_arena_init(&arena, 1 << 20);
    if (falsehood == EVIDENCE_AND_HEADER) {
        json_t *block = golden("block");
        falsify_block(block);
        struct tc_value root;
        assert_int_equal(
            tc_rpc_evidence_hash(json_object_get(at(block, "block", "evidence"), "evidence"), &arena, &root), 0);
        name_value(header, "evidence_hash", &root);
        json_decref(block);
    } else {
        set_text(header, "evidence_hash", NO_EVIDENCE);
    }
    const struct tc_value hash = tc_rpc_header_hash(header, &arena);
    if (falsehood == FALSE_BLOCK)
        name_value(json_object_get(meta, "block_id"), "hash", &hash);
    tc_arena_free(&arena);
}

static void falsify_response(json_t *tree, const char *path)
{
    json_t *metas = json_object_get(json_object_get(tree, "result"), "block_metas");
    if (strncmp(path, "/block?", 7) == 0 && json_object_get(tree, "result"))
        falsify_block(tree);
    for (size_t i = 0; i < json_array_size(metas) && (falsehood >= FALSE_HEADER && falsehood != FALSE_EVIDENCE); i++)
        falsify_header(json_array_get(metas, i));
    if (strncmp(path, "/block_results?", 15) == 0 && falsehood == OTHER_STATE)
        set_text(json_object_get(tree, "result"), "app_hash", "AQIDBA==");
}

/* ---- the nodes ---- */

static json_t *serve(const char *path)
{
    unsigned long long height = 0;
    if (strcmp(path, "/status") == 0)
        return golden("status");
    if (strncmp(path, "/blockchain?", 12) == 0)
        return golden("blockchain");
    if (strncmp(path, "/validators?", 12) == 0)
        return golden("validators");
    if (strncmp(path, "/block?", 7) == 0)
        return golden("block");
    assert_int_equal(sscanf(path, "/block_results?height=%llu", &height), 1);
    json_t *tree = golden("block_results");
    json_object_set_new(json_object_get(tree, "result"), "height", json_integer((json_int_t)height));
    return tree;
}

static bool is_dropped(uint16_t number, const char *path)
{
    return number == FALSE_NODE && falsehood == DROPS_DETAILS &&
           (strncmp(path, "/block?", 7) == 0 || strncmp(path, "/validators?", 12) == 0);
}

static void judge_observation(void *self, const struct tc_observation *observation)
{
    struct tc_observation o = *observation;
    o.time_ns = now_ns += 1000000;
    if (o.kind == TC_OBS_OVERFLOW) {
        assert_int_equal(o.node, FALSE_NODE);
        snprintf(sent_last, sizeof sent_last, "%s", o.text);
        sent++;
        o.kind = TC_OBS_NOTE; /* as in a run, if more than f nodes report it */
    }
    if (o.kind == TC_OBS_NOTE && strstr(o.text, "could not be checked"))
        unchecked++;
    accused += o.kind == TC_OBS_ACCUSED && o.node == FALSE_NODE;
    if (judge)
        tc_judge_observe(judge, &o);
}

static void query_node(uint16_t number)
{
    char path[TC_RPC_PATH_MAX];
    struct tc_error err = {0};
    struct tc_rpc *rpc = tc_cometbft_rpc.create(&env, number, true);
    assert_non_null(rpc);
    for (int round = 0; round < (is_dropped(number, "/block?") ? 50 : 1); round++)
        while (tc_cometbft_rpc.ask(rpc, path)) {
            const bool again = round > 0 && strncmp(path, "/blockchain?", 12) == 0; /* the response would be the same */
            json_t *tree = again || is_dropped(number, path) ? golden("error") : serve(path);
            if (number == FALSE_NODE || all_falsify)
                falsify_response(tree, path);
            char *words = json_dumps(tree, JSON_COMPACT);
            const struct tc_slice body = {(const uint8_t *)words, strlen(words)};
            assert_int_equal(tc_cometbft_rpc.answer(rpc, body, judge_observation, NULL, &err), 0);
            free(words);
            json_decref(tree);
        }
    tc_cometbft_rpc.destroy(rpc);
}

/* ---- verdicts ---- */

static const struct tc_judgement *judgement(const char *oracle)
{
    for (size_t i = 0; i < tc_judge_count(judge); i++)
        if (strcmp(tc_judge_get(judge, i)->oracle->name, oracle) == 0)
            return tc_judge_get(judge, i);
    fail();
    return NULL;
}

static void begin(bool declared)
{
    struct tc_observation o = {.kind = TC_OBS_FAULTS, .node = TC_NODE_NONE, .peer = TC_NODE_NONE, .text = ""};
    const struct tc_judge_config config = {.protocol = &tc_cometbft,
                                           .env = env,
                                           .recovery_bound_ns = UINT64_C(10000000000),
                                           .has_executions = true,
                                           .has_messages = true,
                                           .links_complete = true,
                                           .expect = TC_HOLDS,
                                           .expect_evidence = -1};
    sent = accused = unchecked = 0;
    now_ns = 0;
    judge = tc_judge_new(&config);
    assert_non_null(judge);
    tc_nodeset_add(&o.faults.signed_for, 0); /* it signed two votes in the recorded run */
    if (declared)
        tc_nodeset_add(&o.faults.signed_for, FALSE_NODE);
    o.faults.liveness = o.faults.signed_for;
    tc_judge_observe(judge, &o);
}

/* Queries all nodes, the false one first or last, and judges. Returns the number of findings that make the run a
 * violation. */
static uint64_t run(enum falsehood how, bool false_node_first, bool declared)
{
    falsehood = how;
    begin(declared);
    for (uint16_t i = 0; i < 4; i++)
        query_node(false_node_first ? FALSE_NODE - i : i);
    tc_judge_finish(judge, now_ns);
    return tc_judge_violations(judge);
}

static void end(void)
{
    tc_judge_free(judge);
    judge = NULL;
}

static int setup(void **state)
{
    version = *state;
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    json_t *tree = golden("validators");
    const json_t *list = json_object_get(json_object_get(tree, "result"), "validators");
    assert_int_equal(json_array_size(list), 4);
    for (uint16_t i = 0; i < 4; i++) {
        const struct tc_signer_key key = tc_rpc_signer(json_array_get(list, i));
        assert_int_equal(key.len, TC_PUBLIC_KEY_SIZE);
        assert_int_equal(tc_keyring_add_public(env.keys, i, key.bytes), 0);
    }
    json_decref(tree);
    return 0;
}

static int teardown(void **state)
{
    tc_keyring_free(env.keys);
    env.keys = NULL;
    return 0;
}

static void test_true_responses_hold(void **state)
{
    assert_int_equal(run(TRUTH, false, false), 0);
    assert_int_equal(sent, 0);
    assert_int_equal(accused, 1);
    assert_int_equal(judgement("agreement")->status, TC_HOLDS);
    assert_int_equal(judgement("state-digest")->status, TC_HOLDS);
    assert_int_equal(judgement("state-digest")->result.compared, 2 * HEIGHTS); /* not with the traitor's */
    assert_int_equal(judgement("evidence")->status, TC_HOLDS);
    assert_int_equal(judgement("evidence")->result.compared, 1);
    end();
}

/* Missing details, or details that do not match their block, are noted about the node and otherwise ignored; the other
 * nodes' observations count. */
static void test_missing_or_false_evidence_is_ignored(void **state)
{
    static const struct {
        enum falsehood falsehood;
        const char *words;
    } rows[] = {{DROPS_DETAILS, "members or evidence could not be read"},
                {EMPTY_LIST, "not those of the block that it names"},
                {FALSE_HEADER, "not those of the block that it names"},
                {FOREIGN_AND_BROKEN, "not those of the block that it names"},
                {FALSE_EVIDENCE, "not those of the block that it names"},
                {EVIDENCE_AND_HEADER, "not those of the block that it names"}};
    for (size_t i = 0; i < 2 * sizeof rows / sizeof *rows; i++) {
        const bool first = i % 2 == 1;
        assert_int_equal(run(rows[i / 2].falsehood, first, false), 0);
        assert_true(sent >= 1 && sent <= 3);
        assert_non_null(strstr(sent_last, rows[i / 2].words));
        assert_int_equal(accused, 0);
        assert_int_equal(judgement("evidence")->status, TC_HOLDS);
        assert_int_equal(judgement("evidence")->result.compared, 1);
        assert_int_equal(judgement("agreement")->status, TC_HOLDS);
        end();
    }
}

/* A block may contain evidence that turncoat cannot decode, or more than it reads. A node that returns such a block is
 * not reported; the readable part is observed, but no replica is judged by it. */
static void test_unreadable_evidence_is_not_judged(void **state)
{
    static const struct {
        enum falsehood what;
        uint32_t accused;
    } rows[] = {{FOREIGN, 1}, {MANY, TC_RPC_EVIDENCE_MAX}, {FOREIGN_AND_FALSE, 1}};
    all_falsify = true;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(run(rows[i].what, false, false), 0);
        assert_int_equal(sent, 0);
        assert_int_equal(unchecked, 4); /* once for each node */
        assert_int_equal(accused, rows[i].accused);
        assert_int_equal(judgement("agreement")->status, TC_HOLDS);
        assert_int_equal(judgement("evidence")->status, TC_NOT_JUDGED);
        assert_wording(judgement("evidence")->result.reason);
        end();
    }
    all_falsify = false;
}

/* A false node that adds such evidence cannot invent an accusation, and does not invalidate the other nodes'
 * observations. */
static void test_unreadable_evidence_of_one_node_is_ignored(void **state)
{
    for (int i = 0; i < 4; i++) {
        assert_int_equal(run(i / 2 ? FOREIGN_AND_FALSE : FOREIGN, i % 2 == 1, false), 0);
        assert_int_equal(sent, 0);
        assert_int_equal(unchecked, 1);
        assert_int_equal(accused, 1);
        assert_int_equal(judgement("evidence")->status, TC_HOLDS);
        assert_int_equal(judgement("evidence")->result.compared, 1);
        assert_wording(judgement("evidence")->result.reason);
        end();
    }
}

/* Two replicas contradict each other: that is a violation, unless the false node is a known traitor. */
static void check_contradiction(enum falsehood how, const char *oracle)
{
    for (int first = 0; first < 2; first++) {
        assert_true(run(how, first, false) > 0);
        const struct tc_judgement *j = judgement(oracle);
        assert_int_equal(j->status, TC_VIOLATED);
        for (size_t i = 0; i < j->finding_count; i++)
            assert_true(tc_nodeset_has(&j->findings[i].suspects, 3));
        end();
        assert_int_equal(run(how, first, true), 0);
        end();
    }
}

static void test_another_state_is_a_violation(void **state)
{
    check_contradiction(OTHER_STATE, "state-digest");
}

/* If all nodes return the same false state, the headers reveal it. */
static void test_a_state_without_a_header_is_a_violation(void **state)
{
    all_falsify = true;
    assert_true(run(OTHER_STATE, false, false) > 0);
    assert_int_equal(judgement("state-digest")->status, TC_VIOLATED);
    all_falsify = false;
    end();
}

static void test_another_block_is_a_violation(void **state)
{
    check_contradiction(FALSE_BLOCK, "agreement");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_true_responses_hold),
        cmocka_unit_test(test_missing_or_false_evidence_is_ignored),
        cmocka_unit_test(test_unreadable_evidence_is_not_judged),
        cmocka_unit_test(test_unreadable_evidence_of_one_node_is_ignored),
        cmocka_unit_test(test_another_state_is_a_violation),
        cmocka_unit_test(test_a_state_without_a_header_is_a_violation),
        cmocka_unit_test(test_another_block_is_a_violation),
    };
    return run_versions(tests, sizeof tests / sizeof *tests, setup, teardown);
}
