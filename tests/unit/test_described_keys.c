/* Signatures, second proposals and votes of described protocols, with keys made here; and whose unsigned messages are.
 */
#include "../lib/judge_bench.h"
#include "described_fixture.h"
#include "proxy/base/nodeset.h"
#include "proxy/wire/keys/keys.h"

#define SECOND_LINE "  second = function(m, c) m.digest = hex(sha256(m.digest .. c.random)) end }\n"

static struct tc_keyring *make_keys(void)
{
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    struct tc_error err = {0};
    char secret[65];
    for (unsigned node = 0; node < 4; node++) {
        snprintf(secret, sizeof secret, "%064x", node + 7);
        assert_int_equal(tc_keyring_add_foreign(keys, node, slice_of(secret), &err), 0);
    }
    return keys;
}

/* JSON lines, signed by `scheme`, which has %s where its fields stand. */
static const struct tc_protocol *make_signed(const char *name, const char *scheme, const char *as)
{
    char fields[400], sign[600], text[2000];
    snprintf(fields, sizeof fields,
             "as = \"%s\", into = \"sig\", over = function(m, c)\n"
             "  return table.concat({ c.id, c.node, m.type, m.view, m.seq, m.digest }, \"/\") end",
             as);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(sign, sizeof sign, scheme, fields);
#pragma GCC diagnostic pop
    snprintf(text, sizeof text,
             "local slot = { view = \"view\", sequence = \"seq\", value = \"digest\", signer = \"node\" }\n"
             "return protocol \"%s\" { schema = json { }, frame = delimited \"\\n\", type = \"type\",\n"
             "  sign = %s,\n"
             "  says = { propose = propose(slot), vote = vote(\"prepare\", slot) },\n" SECOND_LINE,
             name, sign);
    return describe(text, NULL);
}

#define DIGEST "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static struct tc_message make_message(const struct tc_protocol *p, const char *type, unsigned node)
{
    char text[300];
    snprintf(text, sizeof text,
             "{\"type\":\"%s\",\"view\":1,\"seq\":2,\"digest\":\"" DIGEST "\",\"node\":%u,\"sig\":\"\"}\n", type, node);
    return decode_from(p, tc_arena_copy(&arena, slice_of(text)), (uint16_t)node);
}

/* The key is Ed25519's public key of RFC 8032, section 7.1; one without a format fits each scheme of its size. */
static void test_a_key_of_another_kind_is_refused(void **state)
{
    const uint32_t p256 = make_signed("kind-p256", "ecdsa(\"P-256\", \"sha256\", { %s })", "hex")->key_schemes;
    const uint32_t ed25519 = make_signed("kind-ed25519", "ed25519 { %s }", "hex")->key_schemes;
    const struct tc_slice key = slice_of("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
    struct tc_keyring *keys = make_keys();
    struct tc_error err = {0};
    assert_int_equal(tc_keyring_add_foreign_public(keys, 1, key, &err), 0);
    assert_int_equal(tc_keyring_check_scheme(keys, 0, p256, &err), 0);
    assert_int_equal(tc_keyring_check_scheme(keys, 9, p256, &err), 0); /* it has no key */
    assert_int_equal(tc_keyring_check_scheme(keys, 1, ed25519, &err), 0);
    assert_int_equal(tc_keyring_check_scheme(keys, 1, p256, &err), TC_EUSAGE);
    assert_true(strstr(err.text, "P-256") && strstr(err.text, "Ed25519"));
    tc_keyring_free(keys);
}

/* Signs the message as `node`, and changes what is signed. */
static void check_signature(const struct tc_protocol *p, const struct tc_message *m, uint16_t node)
{
    struct tc_message out, changed;
    struct tc_slice frame;
    const struct tc_field_value view = {.type = TC_FIELD_INT, .int_value = 9};
    assert_int_equal(p->sign(p, &env, m, node, &arena, &out), 0);
    assert_int_equal(out.statements[0].signer, node);
    assert_int_equal(p->verify(p, &env, &out.statements[0]), 0);
    assert_int_equal(tc_fields_set(out.statements[0].fields, "view", 0, &view, &arena), 0);
    assert_int_equal(p->encode(p, &out, &arena, &frame), 0);
    changed = decode_from(p, frame, node);
    assert_int_equal(changed.statements[0].view, 9);
    assert_int_equal(p->verify(p, &env, &changed.statements[0]), TC_ESIGNATURE);
}

static void test_signatures(void **state)
{
    static const struct {
        const char *name, *scheme, *as;
    } rows[] = {
        {"signed-ed25519", "ed25519 { %s }", "hex"},
        {"signed-p256", "ecdsa(\"P-256\", \"sha256\", { %s })", "base64"},
        {"signed-secp256k1", "ecdsa(\"secp256k1\", \"sha256\", \"raw\", { %s })", "hex"},
        {"signed-keccak", "ecdsa(\"secp256k1\", \"keccak-256\", \"recoverable-27\", { %s })", "hex"},
        {"signed-hmac", "hmac { %s }", "base64"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_protocol *p = make_signed(rows[i].name, rows[i].scheme, rows[i].as);
        tc_arena_reset(&arena);
        const struct tc_message m = make_message(p, "vote", 1);
        assert_int_not_equal(p->verify(p, &env, &m.statements[0]), 0); /* it has none */
        check_signature(p, &m, 1);
        check_signature(p, &m, 2); /* its name changes with it */
    }
}

/* A receiver that reads only the signature's own bytes has a genuine vote. */
static void test_bytes_behind_a_signature_are_ignored(void **state)
{
    static const char *const names[] = {"signed-ed25519", "signed-secp256k1", "signed-keccak"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const struct tc_protocol *p = tc_protocol_find(names[i]);
        const struct tc_message m = make_message(p, "vote", 1);
        struct tc_message out;
        char text[400];
        assert_int_equal(p->sign(p, &env, &m, 1, &arena, &out), 0);
        const int end = (int)(out.frame.len - strlen("\"}\n"));
        snprintf(text, sizeof text, "%.*s00\"}\n", end, out.frame.data);
        assert_int_equal(p->verify(p, &env, decode_from(p, slice_of(text), 1).statements), 0);
        snprintf(text, sizeof text, "%.*s\"}\n", end - 2, out.frame.data);
        assert_int_equal(p->verify(p, &env, decode_from(p, slice_of(text), 1).statements), TC_ESIGNATURE);
    }
}

static void test_a_new_signature_keeps_its_prefix(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("signed-ed25519");
    const struct tc_slice line =
        slice_of("{\"type\":\"vote\",\"view\":1,\"seq\":2,\"digest\":\"" DIGEST "\",\"node\":1,\"sig\":\"0x00\"}\n");
    struct tc_message out;
    tc_arena_reset(&arena);
    const struct tc_message m = decode_from(p, tc_arena_copy(&arena, line), 1);
    assert_int_equal(p->sign(p, &env, &m, 1, &arena, &out), 0);
    assert_int_equal(out.statements[0].signature.len, 2 + 128);
    assert_memory_equal(out.statements[0].signature.data, "0x", 2);
    assert_int_equal(p->verify(p, &env, &out.statements[0]), 0);
}

static void test_a_signature_that_is_not_hexadecimal_is_wrong(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("signed-ed25519");
    const struct tc_slice line =
        slice_of("{\"type\":\"vote\",\"view\":1,\"seq\":2,\"digest\":\"" DIGEST "\",\"node\":1,\"sig\":\"zz\"}\n");
    tc_arena_reset(&arena);
    const struct tc_message m = decode_from(p, tc_arena_copy(&arena, line), 1);
    assert_int_equal(p->verify(p, &env, &m.statements[0]), TC_ESIGNATURE);
}

static void test_missing_key(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("signed-ed25519");
    struct tc_message out;
    tc_arena_reset(&arena);
    const struct tc_message m = make_message(p, "vote", 1);
    assert_int_equal(p->sign(p, &env, &m, 5, &arena, &out), TC_EKEY);
}

/* A second proposal for the same place, and a vote for it. */
static void test_second(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("signed-ed25519");
    struct tc_message second, signed_second, vote, same;
    struct tc_error err = {0};
    tc_arena_reset(&arena);
    const struct tc_message proposal = make_message(p, "propose", 0), first = make_message(p, "vote", 1);
    assert_int_equal(p->perturb(p, &env, &proposal, 5, false, &arena, &second, &err), 0);
    const struct tc_statement *s = &second.statements[0];
    assert_int_equal(s->slot, proposal.statements[0].slot);
    assert_memory_not_equal(s->value.bytes, proposal.statements[0].value.bytes, TC_VALUE_SIZE);
    assert_int_equal(p->perturb(p, &env, &proposal, 5, false, &arena, &same, &err), 0);
    assert_memory_equal(same.statements[0].value.bytes, s->value.bytes, TC_VALUE_SIZE);
    assert_int_equal(p->sign(p, &env, &second, 0, &arena, &signed_second), 0);
    assert_int_equal(p->verify(p, &env, &signed_second.statements[0]), 0);
    assert_int_equal(p->vote_for(p, &first, &second, &arena, &vote), 0);
    assert_memory_equal(vote.statements[0].value.bytes, s->value.bytes, TC_VALUE_SIZE);
    assert_int_equal(vote.statements[0].signer, 1);
}

static void test_no_second(void **state)
{
    const struct tc_protocol *p = describe("return protocol \"no-second\" { schema = json { }, frame = varint { },\n"
                                           "  type = \"t\", says = { p = propose { view = \"v\", value = \"x\" } },\n"
                                           "  second = function(m) return nil, \"the block is full\" end }",
                                           NULL);
    struct tc_message out;
    struct tc_error err = {0};
    tc_arena_reset(&arena);
    const struct tc_message m = decode_from(p, slice_of("\x17{\"t\":\"p\",\"v\":1,\"x\":\"a\"}"), 0);
    assert_int_equal(p->perturb(p, &env, &m, 1, false, &arena, &out, &err), TC_EUNSUPPORTED);
    assert_string_equal(err.text, "the block is full");
}

/* ---- unsigned messages ---- */

static const char plain[] =
    "return protocol \"plain\" { schema = json { }, frame = delimited \"\\n\", type = \"t\",\n"
    "  says = { p = propose { view = \"v\", sequence = \"s\", value = \"x\" },\n"
    "           r = propose { view = \"v\", sequence = \"s\", value = \"x\", signer = \"by\" } } }";

static const struct tc_protocol *open_judge(struct bench *b)
{
    const struct tc_protocol *p = tc_protocol_find("plain");
    const struct tc_judge_config config = {
        .protocol = p ? p : describe(plain, NULL), .has_messages = true, .links_complete = true, .expect = TC_HOLDS};
    tc_arena_reset(&arena);
    bench_open_config(b, 4, 1, "equivocation", config);
    return config.protocol;
}

/* A message from → to; `touched`: turncoat made it, so only its delivery is seen. */
static void observe(struct bench *b, const struct tc_protocol *p, const char *text, uint16_t from, uint16_t to,
                    bool touched)
{
    struct tc_message m = {.from = from, .to = to, .touched = touched};
    assert_int_equal(tc_protocol_decode(p, &env, slice_of(text), &arena, &m), 0);
    struct tc_observation o = {.kind = TC_OBS_MESSAGE, .node = touched ? to : from, .peer = touched ? from : to};
    o.message.message = &m;
    o.message.sent = !touched;
    o.message.delivered = true;
    bench_observe(b, o);
}

#define FIRST "{\"t\":\"p\",\"v\":0,\"s\":1,\"x\":\"one\"}\n"
#define OTHER "{\"t\":\"p\",\"v\":0,\"s\":1,\"x\":\"two\"}\n"

static void test_traitor_is_found(void **state)
{
    struct bench b;
    const struct tc_protocol *p = open_judge(&b);
    bench_traitor(&b, 0);
    observe(&b, p, FIRST, 0, 1, false);
    observe(&b, p, OTHER, 0, 2, true);
    const struct tc_judgement *j = bench_finish(&b, "equivocation");
    assert_int_equal(j->status, TC_CAUGHT);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 0));
    bench_close(&b);
}

static void test_correct_node_is_found(void **state)
{
    struct bench b;
    const struct tc_protocol *p = open_judge(&b);
    observe(&b, p, FIRST, 0, 1, false);
    observe(&b, p, OTHER, 0, 2, false);
    assert_int_equal(bench_verdict(&b, "equivocation"), TC_VIOLATED);
}

/* What turncoat changed on the way is not said by the node that sent it. */
static void test_corrupted_proposal_accuses_no_node(void **state)
{
    struct bench b;
    const struct tc_protocol *p = open_judge(&b);
    bench_traitor(&b, 3);
    observe(&b, p, FIRST, 0, 1, false);
    observe(&b, p, OTHER, 0, 2, true);
    assert_int_equal(bench_finish(&b, "equivocation")->finding_total, 0);
    bench_close(&b);
}

/* Without a signature a node can write any name into a message: it is not that node's. */
static void test_claimed_proposal_accuses_no_node(void **state)
{
    struct bench b;
    const struct tc_protocol *p = open_judge(&b);
    observe(&b, p, "{\"t\":\"r\",\"v\":0,\"s\":1,\"x\":\"one\",\"by\":0}\n", 0, 1, false);
    observe(&b, p, "{\"t\":\"r\",\"v\":0,\"s\":1,\"x\":\"two\",\"by\":0}\n", 3, 2, false);
    assert_int_equal(bench_finish(&b, "equivocation")->finding_total, 0);
    bench_close(&b);
}

static int open_keys(void **state)
{
    const int rc = open_folder(state);
    env.keys = make_keys();
    return rc;
}

static int close_keys(void **state)
{
    tc_keyring_free(env.keys);
    return close_folder(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_signatures),
        cmocka_unit_test(test_a_key_of_another_kind_is_refused),
        cmocka_unit_test(test_bytes_behind_a_signature_are_ignored),
        cmocka_unit_test(test_a_new_signature_keeps_its_prefix),
        cmocka_unit_test(test_a_signature_that_is_not_hexadecimal_is_wrong),
        cmocka_unit_test(test_missing_key),
        cmocka_unit_test(test_second),
        cmocka_unit_test(test_no_second),
        cmocka_unit_test(test_traitor_is_found),
        cmocka_unit_test(test_correct_node_is_found),
        cmocka_unit_test(test_corrupted_proposal_accuses_no_node),
        cmocka_unit_test(test_claimed_proposal_accuses_no_node),
    };
    return cmocka_run_group_tests(tests, open_keys, close_keys);
}
