/* Inner signatures, signers that keys tell, and several names for one value. */
#include "oracles/judge/lies.h"
#include "proxy/wire/described/parts.h"
#include "sealed_fixture.h"

/* From replicas 0, 0, 1, 2, 1 and 2. A decision needs one more commit. */
#define ROUND "P, vote('prepare', 0), vote('prepare', 1), vote('prepare', 2), vote('commit', 1), vote('commit', 2)"

/* ---- inner signatures ---- */

static void signing_renews_inner_signatures(void **state)
{
    check_script(
        "", "assert(P:verify() and P:verify 'author' and not m:verify 'author' and P:signatures()[1] == 'author')\n"
            "assert(Q:verify 'author' and Q.value ~= P.value and P:perturb().value == Q.value)\n"
            "assert(P:sign(1).value == P.value and P:sign(1).signer == 1 and P:sign(1):verify 'author')\n"
            "for _, t in ipairs { 'commit', 'bare', 'plain' } do\n"
            "  local v = vote(t, 1):vote_for(Q):sign(1):sign(2)\n"
            "  assert(v.value == Q.value and v.signer == 2 and v:verify() and v:verify 'seal', t)\n"
            "end");
}

static void one_inner_signature_can_be_wrong(void **state)
{
    check_script(
        "", "local v, seen = vote('commit', 1), {}\n"
            "for _, how in ipairs { 'garbled', 'empty', 'short', 'stranger', 'other bytes', 2 } do\n"
            "  local bad, block = assert(v:spoil('seal', how)), assert(P:spoil('author', how))\n"
            "  assert(bad:verify() and not bad:verify 'seal' and bad.value == P.value, how)\n"
            "  assert(not seen[bad:signature 'seal'] and bad:sign(1):verify 'seal', how)\n"
            "  assert(block:verify() and block:verify 'author' == (how == 2) and block.value ~= P.value, how)\n"
            "  seen[bad:signature 'seal'] = true\n"
            "end\n"
            "assert(v:with_signature('seal', 'abc'):signature 'seal' == 'abc' and not v:spoil 'none')\n"
            "assert(not v:spoil('seal', 3) and not v:spoil('seal', 1) and not v:with { signer = 3 }:spoil 'seal')");
}

static void a_changed_seal_is_not_repaired(void **state)
{
    check_script("p.sign.fill = function(m) assert(m.block ~= '') end",
                 "assert(P:alter('block', { value = '' }):verify())");
    check_script(
        "", "local v = vote('commit', 0)\n"
            "local bad, moved = v:alter('seal', { value = '00' }), v:alter('x', { value = ('2'):rep(64) })\n"
            "assert(bad:verify() and bad:signature 'seal' == '\\0' and moved:verify() and moved:verify 'seal')\n"
            "assert(not bad:alter('v', { value = 1 }):verify 'seal' and P:alter('block', { value = '' }):verify())\n"
            "assert(vote('prepare', 0):alter('v', { value = 7 }):verify())");
}

static void a_wrong_seal_is_evidence_but_justifies_nothing(void **state)
{
    assert_int_equal(count_findings("justification", "return replace(" ROUND ", vote('commit', 0))", "0012120", 0), 0);
    assert_int_equal(count_findings("justification", "return replace(" ROUND ", vote('bare', 0))", "0012120", 0), 0);
    assert_int_equal(
        count_findings("justification", "return replace(" ROUND ", vote('commit', 0):spoil 'seal')", "0012120", 0), 1);
    assert_int_equal(
        count_findings("justification", "return replace(" ROUND ", vote('bare', 0):spoil 'seal')", "0012120", 0), 1);
    assert_int_equal(count_findings("equivocation",
                                    "return replace(P, vote('commit', 0), vote('commit', 0, Q):spoil 'seal')", "000",
                                    -1),
                     1);
    assert_int_equal(count_findings("equivocation",
                                    "return replace(P, vote('commit', 0), vote('commit', 0):spoil 'seal')", "000", -1),
                     0);
}

#define PROOF "m:with { t = 'proof', a = vote('commit', 0).fields }:sign(0)"

static void carried_seals_are_spoiled_renewed_and_judged(void **state)
{
    check_script("", "local proof = " PROOF "\n"
                     "local function is_signed(x) return x:verify() and x.statements[2]:verify() end\n"
                     "for _, how in ipairs { 'garbled', 'empty', 'short', 'stranger', 'other bytes', 2 } do\n"
                     "  local bad = assert(proof:spoil('seal', how, 2))\n"
                     "  assert(is_signed(bad) and not bad:verify('seal', 2), how)\n"
                     "  assert(not bad:alter('a.v', { value = 1 }):verify('seal', 2), how)\n"
                     "end\n"
                     "local moved = proof:alter('a.x', { value = ('2'):rep(64) })\n"
                     "assert(is_signed(moved) and moved:verify('seal', 2))\n"
                     "assert(proof:with_signature('seal', 'abc', 2):signature('seal', 2) == 'abc')\n"
                     "assert(not proof:spoil 'seal' and not pcall(proof.signature, proof, 'seal', 3))");
    assert_int_equal(count_findings("justification", "return replace(" ROUND ", " PROOF ")", "0012120", 0), 0);
    assert_int_equal(
        count_findings("justification", "return replace(" ROUND ", " PROOF ":spoil('seal', 'empty', 2))", "0012120", 0),
        0);
    assert_int_equal(count_findings("justification", "return replace(" ROUND ", " PROOF ":spoil('seal', 'garbled', 2))",
                                    "0012120", 0),
                     1);
}

static void a_seal_that_is_not_read_leaves_the_premise_open(void **state)
{
    for (int is_read = 0; is_read < 2; is_read++) {
        struct chain c;
        char text[512];
        chain_open(&c, is_read ? "" : "p.says.p.inner[1].read = function() end");
        chain_run(&c, is_read ? "return replace(Q)" : "assert(not Q:verify 'author'); return replace(Q)");
        struct tc_message m = chain_send(&c, 0, 0);
        struct tc_observation none = {.faults.signed_for.words = {1}};
        struct tc_lies lies = {.forged = &c.w->ledger.signed_for};
        struct tc_text t = tc_text_begin(text, sizeof text);
        m.to = 3;
        tc_lies_observe(&lies, &(struct tc_oracle_env){.protocol = c.protocol, .faults = &none.faults},
                        &(struct tc_observation){.kind = TC_OBS_MESSAGE, .message = {&m, false, true}});
        assert_int_equal(tc_lies_describe(&lies, &t), is_read ? TC_LIES_SHOWN : TC_LIES_OPEN);
        chain_close(&c);
    }
}

static void the_audit_names_what_does_not_fit(void **state)
{
    char text[TC_AUDIT_TEXT_SIZE];
    struct chain c;
    chain_open(&c, "");
    chain_run(&c, "return replace(vote('commit', 1):spoil 'seal', P, vote('commit', 2), P:with { signer = 4 })");
    const struct tc_message wrong = chain_send(&c, 0, 1);
    assert_non_null(strstr(tc_audit_ask(c.protocol, TC_AUDIT_WRONG_ROW, text), "inner signature 'seal'"));
    assert_non_null(strstr(tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text), "see `named`"));
    assert_false(c.protocol->has_wrong_inner(c.protocol, wrong.statements));
    chain_send(&c, 1, 0);
    chain_send(&c, 2, 2);
    assert_true(!tc_audit_ask(c.protocol, TC_AUDIT_WRONG_ROW, text) &&
                !tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text));
    assert_true(c.protocol->has_wrong_inner(c.protocol, wrong.statements));
    chain_send(&c, 3, 2);
    assert_non_null(strstr(tc_audit_ask(c.protocol, TC_AUDIT_WRONG_ROW, text), "and the keys"));
    chain_close(&c);
}

/* ---- keys ---- */

static void functions_sign_for_traitors_only(void **state)
{
    struct chain c;
    chain_open(&c, "p.second = function(m, c)\n"
                   "  local own, other = c:sign 'x', c:sign('x', 1, 'seal')\n"
                   "  assert(c:verify('x', own) == (c.node ~= 3) and c:recover('x', other) == 1)\n"
                   "  assert(not c:recover('y', other) and not c:verify('x', other, 2))\n"
                   "  assert(c.node == 3 or not pcall(c.sign, c, 'x', 3))\n"
                   "  m.block = '2' .. m.block end\n"
                   "p.says.p.when = function(m, c) return not pcall(c.sign, c, 'x', 2) end\n"
                   "p.leader = function(view, n, sequence, powers, c)\n"
                   "  assert(hex(c:address(0)) == '7e5f4552091a69125d5dfcb7b8c2659029395bdf' and not c:address(c.n))\n"
                   "  assert(hex(c:key(0, 33)):match '^0279be667e' and c:key(1, 65) == '\\4' .. c:key(1))\n"
                   "  return c:replica(base64(c:key(2, 65))) end");
    chain_run(&c, "assert(P:with { signer = 3 }:perturb())");
    assert_int_equal(c.w->ledger.signed_for.words[0], 3);
    assert_int_equal(c.protocol->leader(c.protocol, c.env.cluster, 0), 2);
    chain_close(&c);
}

static void a_traitor_cannot_keep_what_was_signed_for_a_correct_replica(void **state)
{
    check_script("p.second = function(m, c) m.block, m.seal = '2' .. m.block, hex(c:sign 'x') end",
                 "local other = P:with { signer = 3 }:perturb()\n"
                 "local ok, why = pcall(other.sign, other, 0)\n"
                 "assert(not ok and why:find 'for a correct replica', why)\n"
                 "assert(P:perturb():sign(0) and vote('commit', 0, other))");
}

static void signers_are_told_by_keys_and_never_by_links(void **state)
{
    struct chain c;
    char text[TC_FOREIGN_TEXT_MAX];
    chain_open(&c, "");
    chain_run(&c, "local v = vote('prepare', 0); assert(v:with { view = 1 }.signer == 0)\n"
                  "local guest = vote('commit', 1):with { signer = 4 }:sign 'stranger'\n"
                  "assert(guest:signature 'seal' == vote('commit', 1):spoil('seal', 'stranger'):signature 'seal')\n"
                  "return replace(v, P, v:sign 'stranger', v:with { view = 1 }, v:spoil(), guest)");
    const struct tc_slice address = text_slice("0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf\r\n");
    assert_int_equal(tc_keyring_add_foreign_public(c.w->keys, 0, address, &c.w->err), 0);
    tc_keyring_foreign_text(c.w->keys, 0, text);
    assert_string_equal(text, "7e5f4552091a69125d5dfcb7b8c2659029395bdf");
    c.protocol->bind(c.protocol, &(struct tc_binding){.env = &c.env});
    for (size_t i = 0; i < 12; i++) {
        const struct tc_statement *s = chain_send(&c, i / 2, i % 2).statements;
        assert_int_equal(s->signer, i < 4 ? 0 : TC_NODE_NONE);
        assert_int_equal(c.protocol->verify(c.protocol, &c.env, s), i < 4 ? 0 : TC_ESIGNATURE);
    }
    const struct tc_message guest = chain_send(&c, 5, 1);
    c.w->cluster.n = 5;
    assert_int_equal(c.protocol->verify(c.protocol, &c.env, guest.statements), TC_EKEY);
    assert_non_null(strstr(tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text), "replica 4 has none"));
    c.w->cluster.n = 4;
    chain_close(&c);
    check_script("p.node, p.says.p.signer = nil; p.sign = ed25519 { over = without 'sig', into = 'sig', as = 'hex' }",
                 "assert(vote('prepare', 2).signer == 2 and not vote('prepare', 2):spoil():has 'signer')");
}

static void seals_in_a_list_tell_their_signers(void **state)
{
    check_script("",
                 "local function seal(by, proposal) return vote('bare', by, proposal).fields.seal end\n"
                 "local function signers(qc) return table.concat(qc:certificates()[1].signers) end\n"
                 "local qc = m:with { t = 'qc', x = P.value, seals = { seal(2), seal(0), 'ab' } }\n"
                 "assert(signers(qc) == '20' and signers(qc:with_signers { 0, 0, 2 }) == '002')\n"
                 "assert(signers(qc:with_signers { 2, 3 }) == '2' and #qc:with_signers { 2, 3 }.fields.seals == 2)");
}

/* ---- names ---- */

static void changes_write_the_right_name(void **state)
{
    check_script("",
                 "local again, other = P:with { view = 1 }:sign(1), ('ab'):rep(32)\n"
                 "for _, t in ipairs { 'prepare', 'commit', 'bare' } do\n"
                 "  local v = vote(t, 1); local later = v:with { view = 1 }:sign(1)\n"
                 "  assert(v.value == P.value and v.fields.x ~= P.value and later.value == P.value, t)\n"
                 "  assert(t == 'bare' or later.fields.x ~= v.fields.x, t)\n"
                 "  assert(later:vote_for(P).fields.x == later.fields.x, t)\n"
                 "  assert(v:with { value = other }:sign(1).value == other and not m:with { t = t }:has 'value', t)\n"
                 "end");
}

static void a_name_is_unknown_until_its_proposal_is_sent(void **state)
{
    struct chain c;
    chain_open(&c, "");
    chain_run(&c, "return replace(vote('prepare', 0), vote('commit', 0), vote('bare', 0),\n"
                  "  m:with { t = 'vc', v = 1, a = vote('prepare', 1).fields, b = P.fields }:sign(2))");
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(chain_send(&c, i, 0).statements[0].value.state, TC_VALUE_ABSENT);
    const struct tc_statement *carried = chain_send(&c, 3, 2).statements + 1;
    assert_true(carried[0].signer == 1 && carried[1].kind == TC_KIND_PROPOSE);
    for (size_t i = 0; i < 3; i++)
        assert_memory_equal(&chain_send(&c, i, 0).statements[0].value, &carried[1].value, sizeof carried->value);
    assert_memory_equal(&carried[0].value, &carried[1].value, sizeof carried->value);
    chain_close(&c);
}

static void an_early_vote_counts_and_one_for_nothing_proposed_does_not(void **state)
{
    assert_int_equal(count_findings("justification", "return replace(vote('commit', 0), " ROUND ")", "0001212", 1), 0);
    assert_int_equal(count_findings("justification", "return replace(" ROUND ", vote('commit', 0, Q))", "0012120", 0),
                     1);
    assert_int_equal(count_findings("equivocation", "local v = vote('prepare', 1); return replace(v, P, v)", "102", -1),
                     0);
    assert_int_equal(count_findings("equivocation",
                                    "local v = vote('prepare', 0, Q); return replace(P, v, vote('prepare', 0), v)",
                                    "0001", -1),
                     1);
    assert_int_equal(count_findings("equivocation",
                                    "local v = vote('commit', 1); return replace(P, v:vote_for(Q), v, v:vote_for(Q))",
                                    "0212", -1),
                     0);
}

/* The line shows the first and the last bytes of the digest. */
static struct tc_value decide(struct chain *c, struct tc_value digest, int first, int last, const char *name)
{
    struct tc_observation o = {.node = 1};
    char digits[2 * TC_VALUE_SIZE + 1], line[160];
    sodium_bin2hex(digits, sizeof digits, digest.bytes, TC_VALUE_SIZE);
    snprintf(line, sizeof line, "%.*s.%s %s", 2 * first, digits, &digits[64 - 2 * last], name);
    assert_int_equal(tc_described_line(tc_described_of(c->protocol), text_slice(line), &c->w->messages, &o, &c->w->err),
                     1);
    return o.executed.value;
}

static bool is_equal(struct tc_value a, struct tc_value b)
{
    return memcmp(&a, &b, sizeof a) == 0;
}

static void logs_may_shorten_a_value_or_use_another_name(void **state)
{
    static const char *const changes[] = {"", "p.says.p.names, p.says, p.rules = nil, { p = p.says.p }"};
    for (size_t i = 0; i < 2; i++) {
        struct tc_value name, zero = {0}, other = {.bytes[31] = 1};
        struct chain c;
        chain_open(&c, changes[i]);
        chain_run(&c, i == 0 ? "return replace(P, vote('commit', 1))" : "return replace(P)");
        assert_false(is_equal(decide(&c, zero, 3, 3, ""), decide(&c, other, 3, 3, "")));
        const struct tc_value value = other = chain_send(&c, 0, 0).statements[0].value;
        assert_true(is_equal(decide(&c, value, 3, 3, ""), zero)); /* the proposal came after the first decisions */
        tc_protocol_reset(c.protocol, 0);
        chain_send(&c, 0, 0);
        other.bytes[31] ^= 1;
        char text[TC_AUDIT_TEXT_SIZE];
        const struct tc_value forked = decide(&c, other, 3, 3, "");
        assert_true(forked.state == TC_VALUE_BYTES && !is_equal(forked, value));
        assert_non_null(strstr(tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text), "no decision names"));
        assert_true(is_equal(decide(&c, value, 3, 3, ""), value) && is_equal(decide(&c, other, 3, 3, ""), forked));
        assert_null(tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text));
        if (i == 0) {
            assert_true(c.protocol->read_name(c.protocol, chain_send(&c, 1, 1).statements, &name));
            assert_true(is_equal(decide(&c, name, 32, 0, "header"), value));
            assert_true(is_equal(decide(&c, name, 3, 3, "header"), value));
            assert_null(tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text));
            assert_true(is_equal(decide(&c, value, 32, 0, "header"), zero));
            assert_non_null(strstr(tc_audit_ask(c.protocol, TC_AUDIT_UNREAD, text), "may be a fork"));
        }
        chain_close(&c);
    }
}

static void equal_hashes_in_logs_are_never_a_fork(void **state)
{
    const struct tc_value none = {0}, logged = {TC_VALUE_BYTES, {1}}, proposed = {TC_VALUE_BYTES, {1, 2}};
    struct tc_seen *seen = tc_seen_new();
    assert_true(is_equal(tc_seen_complete_decision(seen, 1, &logged, &none), logged));
    assert_true(is_equal(tc_seen_complete_decision(seen, 1, &logged, &proposed), logged)); /* it came late */
    assert_true(is_equal(tc_seen_complete_decision(seen, 2, &logged, &proposed), proposed));
    assert_true(is_equal(tc_seen_complete_decision(seen, 2, &logged, &none), proposed)); /* it was forgotten */
    for (uint64_t sequence = 3; sequence < 2000; sequence++)
        tc_seen_complete_decision(seen, sequence, &logged, &proposed);
    assert_true(is_equal(tc_seen_complete_decision(seen, 2, &logged, &none), none));
    tc_seen_free(seen);
}

static void mistakes_are_named(void **state)
{
    static const char *const cases[][2] = {
        {"p.says.commit.named = 'head'", "found \"head\""},
        {"p.says.p.names = { a = 'x', b = 'x', c = 'x' }", "at most 3"},
        {"p.says.commit.names = { header = 'x' }", "says.commit.names: expected it in an entry propose"},
        {"p.says.commit.value = 'of seel'", "says.commit.value: expected \"of NAME\""},
        {"p.says.commit.inner = p.says.commit.inner[1]", "says.commit.inner: expected a list"},
        {"p.says.commit.inner[2] = p.says.commit.inner[1]", "different names"},
        {"p.says.p.inner[1].write = nil", "says.p.inner.author.into: expected either"},
        {"p.says.prepare.sign = false", "says.prepare.signer: expected `sign`"},
        {"p.says.qc.sign = nil", "says.qc.signers: expected `sign` with a list"},
        {"p.sign.by = 'any'", "only in a signature of `inner`"},
        {"p.node = 'adress'", "\"public key\""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_protocol *protocol;
        struct tc_error err = {0};
        if (chain_describe(cases[i][0], &protocol, &err) == 0 || !strstr(err.text, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(signing_renews_inner_signatures),
        cmocka_unit_test(one_inner_signature_can_be_wrong),
        cmocka_unit_test(a_changed_seal_is_not_repaired),
        cmocka_unit_test(a_wrong_seal_is_evidence_but_justifies_nothing),
        cmocka_unit_test(carried_seals_are_spoiled_renewed_and_judged),
        cmocka_unit_test(a_seal_that_is_not_read_leaves_the_premise_open),
        cmocka_unit_test(a_traitor_cannot_keep_what_was_signed_for_a_correct_replica),
        cmocka_unit_test(the_audit_names_what_does_not_fit),
        cmocka_unit_test(functions_sign_for_traitors_only),
        cmocka_unit_test(signers_are_told_by_keys_and_never_by_links),
        cmocka_unit_test(seals_in_a_list_tell_their_signers),
        cmocka_unit_test(changes_write_the_right_name),
        cmocka_unit_test(a_name_is_unknown_until_its_proposal_is_sent),
        cmocka_unit_test(an_early_vote_counts_and_one_for_nothing_proposed_does_not),
        cmocka_unit_test(logs_may_shorten_a_value_or_use_another_name),
        cmocka_unit_test(equal_hashes_in_logs_are_never_a_fork),
        cmocka_unit_test(mistakes_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
