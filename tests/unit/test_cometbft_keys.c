/* Validators with keys of several schemes: key files, addresses, signatures, and what the genesis file tells. */
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/cometbft/rpc_parts.h"
#include "proxy/protocol/powers.h"
#include "proxy/wire/cometbft/keys.h"
#include "proxy/wire/cometbft/protocol.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* The secret 1, and the curve's generator. */
#define ONE              "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE="
#define TWO              "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAI="
#define GENERATOR        "Anm+Zn753LusVaBilc6HCwcCm/zbLc4o2VnygVsW+BeY"
#define ADDRESS          "751e76e8199196d454941c45d1b3a323f1433bd6"
#define ETH_ADDRESS      "7e5f4552091a69125d5dfcb7b8c2659029395bdf"
#define PUBLIC(type)     "\"pub_key\": {\"type\": \"tendermint/PubKey" type "\", \"value\": \"" GENERATOR "\"}"
#define SECRET(value)    "\"priv_key\": {\"value\": \"" value "\"}"
#define SECP256K1_FILE   "{" PUBLIC("Secp256k1") ", " SECRET(ONE) "}"
#define UNKNOWN_KEY_FILE "{\"address\": \"" ETH_ADDRESS "\", " PUBLIC("Secp256k1eth") ", " SECRET(ONE) "}"

static const struct tc_cluster cluster = {.id = "chain", .n = 3};
static struct tc_protocol_env env = {.cluster = &cluster};
static struct tc_arena arena;
static struct tc_error err;

static struct tc_slice slice(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

static int add_file(uint32_t node, const char *text)
{
    err = (struct tc_error){0};
    return tc_cometbft_identities.add_secret(env.keys, node, slice(text), &err);
}

/* Replica 0 has an Ed25519 key. */
static int setup(void **state)
{
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    tc_arena_init(&arena, 1u << 20);
    return tc_keyring_add_secret(env.keys, 0, (const uint8_t[32]){7});
}

static int teardown(void **state)
{
    tc_keyring_free(env.keys);
    tc_arena_free(&arena);
    return 0;
}

static void check_address(const uint8_t *name, const char *wanted)
{
    uint8_t address[TC_KEY_ADDRESS_SIZE];
    char text[2 * TC_KEY_ADDRESS_SIZE + 1];
    tc_key_address(name, address);
    assert_string_equal(sodium_bin2hex(text, sizeof text, address, sizeof address), wanted);
}

static struct tc_message sign(const char *type, uint16_t node)
{
    struct tc_message built, made;
    assert_int_equal(tc_cometbft.build(&tc_cometbft, type, &arena, &built), 0);
    assert_int_equal(tc_cometbft.sign(&tc_cometbft, &env, &built, node, &arena, &made), 0);
    return made;
}

static int verify(const struct tc_statement *s)
{
    return tc_cometbft.verify(&tc_cometbft, &env, s);
}

static void both_schemes_sign_and_are_attributed(void **state)
{
    assert_int_equal(add_file(1, SECP256K1_FILE), 0);
    check_address(tc_keyring_public(env.keys, 1), ADDRESS);
    for (uint16_t i = 0; i < 4; i++) {
        const uint16_t node = i % 2;
        struct tc_statement s = sign(i < 2 ? "prevote" : "proposal", node).statements[0];
        assert_int_equal(s.signer, node);
        assert_int_equal(verify(&s), 0);
        s.signer = !node;
        assert_int_equal(verify(&s), TC_ESIGNATURE);
    }
}

/* CometBFT rejects (r, n - s), which ECDSA accepts. */
static void the_higher_s_is_no_signature(void **state)
{
    static const char order[] = "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141";
    uint8_t other[64];
    int borrow = 0;
    assert_int_equal(add_file(1, SECP256K1_FILE), 0);
    struct tc_statement s = sign("prevote", 1).statements[0];
    assert_int_equal(s.signature.len, sizeof other);
    memcpy(other, s.signature.data, 32);
    assert_int_equal(sodium_hex2bin(other + 32, 32, order, 64, NULL, NULL, NULL), 0);
    for (size_t i = 63; i >= 32; i--) {
        const int digit = other[i] - s.signature.data[i] - borrow;
        other[i] = (uint8_t)digit;
        borrow = digit < 0;
    }
    s.signature.data = other;
    assert_int_equal(verify(&s), TC_ESIGNATURE);
}

static void wrong_files_are_refused(void **state)
{
    assert_int_equal(add_file(1, "{" PUBLIC("Secp256k1") ", " SECRET(TWO) "}"), TC_EUSAGE);
    assert_non_null(strstr(err.text, "found another"));
    assert_false(tc_keyring_has_secret(env.keys, 1));
    assert_int_equal(add_file(1, "{" PUBLIC("Secp256k1") "}"), TC_EUSAGE);
    assert_int_equal(add_file(1, "{" PUBLIC("Ed25519") ", " SECRET(ONE) "}"), TC_EUSAGE);
    assert_int_equal(add_file(1, ""), TC_EUSAGE);
    const struct tc_signer_key no_point = {33, {5}};
    assert_int_equal(tc_cometbft_key_add(env.keys, 2, &no_point, &err), TC_EUSAGE);
}

static void an_unknown_scheme_is_neither_valid_nor_forged(void **state)
{
    struct tc_message built, made;
    struct tc_statement vote = sign("prevote", 0).statements[0], proposal = sign("proposal", 0).statements[0];
    proposal.signer = TC_NODE_NONE;
    assert_int_equal(verify(&proposal), TC_ESIGNATURE);
    assert_int_equal(add_file(1, UNKNOWN_KEY_FILE), 0);
    check_address(tc_keyring_public(env.keys, 1), ETH_ADDRESS);
    assert_false(tc_keyring_can_verify(env.keys, 1));
    vote.signer = 1;
    assert_int_equal(verify(&vote), TC_EKEY);
    assert_int_equal(verify(&proposal), TC_EKEY);
    assert_int_equal(tc_cometbft.build(&tc_cometbft, "prevote", &arena, &built), 0);
    assert_int_equal(tc_cometbft.sign(&tc_cometbft, &env, &built, 1, &arena, &made), TC_EKEY);
}

static void the_genesis_file_tells_powers_and_strangers(void **state)
{
    static const char own[] = "{\"validators\": [{\"power\": \"3\", " PUBLIC(
        "Secp256k1") "}, {\"power\": \"5\", "
                     "\"pub_key\": {\"type\": \"cometbft/PubKeyBls12_381\", \"value\": \"YWJj\"}}]}";
    static const char sdk[] =
        "{\"app_state\": {\"genutil\": {\"gen_txs\": [{\"body\": {\"messages\": [{\"@type\": "
        "\"/x.MsgCreateValidator\", \"value\": {\"amount\": \"9000000\"}, \"pubkey\": {\"@type\": "
        "\"/cosmos.crypto.secp256k1.PubKey\", \"key\": \"" GENERATOR "\"}}]}}]}}}";
    struct tc_signer_key key;
    uint64_t powers[TC_REPLICAS_MAX];
    assert_int_equal(tc_cometbft_genesis_strangers(&env, slice(own), &key), 2);
    assert_int_equal(tc_cometbft_genesis_strangers(&env, slice(sdk), &key), 1);
    assert_int_equal(tc_cometbft_key_add(env.keys, 1, &key, &err), 0);
    assert_true(tc_cometbft_rpc.first_members(&env, slice(sdk), powers));
    assert_int_equal(powers[1], 9);
    assert_int_equal(tc_cometbft_genesis_strangers(&env, slice(own), &key), 1);
    assert_int_equal(tc_cometbft_key_add(env.keys, 2, &key, &err), 0);
    check_address(tc_keyring_public(env.keys, 2), "ba7816bf8f01cfea414140de5dae2223b00361a3"); /* SHA-256 of "abc" */
    assert_true(tc_cometbft_rpc.first_members(&env, slice(own), powers));
    assert_int_equal(powers[1], 3);
    assert_int_equal(powers[2], 5);
}

/* As in the record of a run in which the replica reported its key later. */
static void a_member_without_a_replica_is_found_by_its_key(void **state)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER,
                               .member = {.sequence = 1, .power = 4, .count = 1, .node = TC_NODE_NONE}};
    struct tc_powers *powers = tc_powers_new(&cluster, env.keys);
    assert_int_equal(add_file(1, SECP256K1_FILE), 0);
    memcpy(o.member.public_key, tc_keyring_public(env.keys, 1), TC_PUBLIC_KEY_SIZE);
    assert_true(tc_powers_tell(powers, &o));
    assert_int_equal(tc_powers_at(powers, 1)->of[1], 4);
    tc_powers_free(powers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(both_schemes_sign_and_are_attributed, setup, teardown),
        cmocka_unit_test_setup_teardown(the_higher_s_is_no_signature, setup, teardown),
        cmocka_unit_test_setup_teardown(wrong_files_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unknown_scheme_is_neither_valid_nor_forged, setup, teardown),
        cmocka_unit_test_setup_teardown(the_genesis_file_tells_powers_and_strangers, setup, teardown),
        cmocka_unit_test_setup_teardown(a_member_without_a_replica_is_found_by_its_key, setup, teardown),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
