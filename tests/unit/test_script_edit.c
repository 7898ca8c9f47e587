/* Methods of messages that change signers, signatures and embedded statements: PBFT, CometBFT, and protocols of files.
 * The scripts assert; tests/sim/test_script_run.c sends such messages to replicas. */
#include "script_fixture.h"

#include "lua/host/api/internal.h"

#include "lua/host/config/protocol_file.h"
#include "proxy/protocol/wire.h"
#include "proxy/wire/keys/keys.h"

/* Lua: the signers of a message's certificate as text; whether a method refused with this reason. */
#define HELPERS                                                                                                        \
    "local function signers(x, which) return table.concat(x:certificates()[which or 1].signers, ' ') end "             \
    "local function refused(reason, x, why) return x == nil and why:find(reason, 1, true) end "

static int setup(void **state)
{
    *state = world_new(4);
    return 0;
}

static int teardown(void **state)
{
    world_free(*state);
    return 0;
}

static void check(struct world *w, const struct tc_message *m, const char *body)
{
    char text[4096];
    snprintf(text, sizeof text, HELPERS "%s", body);
    with_handler(w, text);
    handles(w, m);
}

static void a_vote_is_renamed_spoiled_and_signed_by_a_stranger(void **state)
{
    struct world *w = *state;
    check(w, make_slot(w, "prepare", 2, 3, 5, 77, 0xab),
          "local other, outside, spoiled, strange = m:with { signer = 1 }, m:with { signer = 7 }, m:spoil(),"
          " m:sign('stranger')\n"
          "assert(other.signer == 1 and outside.signer == 7 and spoiled.signer == 2 and strange.signer == 2)\n"
          "assert(m:verify() and not (other:verify() or outside:verify() or spoiled:verify() or strange:verify()))\n"
          "assert(spoiled.size == m.size and strange.value == m.value and other.from == 2 and other.to == 3)\n"
          "local wanted = { phase = 'commit', signer = 0, view = 6 }\n"
          "local commit = m:with(wanted)\n"
          "assert(commit.type == 'commit' and commit.signer == 0 and commit.view == 6 and wanted.phase)\n"
          "assert(refused('no type of that phase', m:with { phase = 'prevote' }))\n"
          "assert(refused('holds an epoch', m:with { epoch = 1 }))\n"
          "assert(refused('no such certificate', m:with_signers {}) and #m:certificates() == 0)\n"
          "assert(refused('carries no certificate', m:with_certificate(m)))\n"
          "assert(refused('block with a parent', m:perturb { extends = 'genesis' }))\n"
          "assert(refused('no signature', c:build('hello'):spoil()) and not m:has('parent') and not m:has('carrier'))");
    assert_true(tc_nodeset_empty(&w->ledger.signed_for));
}

/* A view change of replica 0, with a prepared certificate of replicas 0 to 2. */
static struct tc_message *make_view_change(struct world *w)
{
    static Pbft__Prepared prepared = PBFT__PREPARED__INIT, *list = &prepared;
    static Wire__Envelope *prepares[2];
    struct tc_message *m = make(w, "view-change", 0, 0, 1, NULL, NULL), *out = tc_arena_zalloc(&w->messages, sizeof *m);
    const struct tc_protocol_env env = world_env(w);
    Pbft__ViewChange *body = m->statements[0].fields.base;
    prepared.pre_prepare = make_slot(w, "pre-prepare", 0, 1, 0, 3, 7)->envelope.base;
    for (uint16_t i = 0; i < 2; i++)
        prepares[i] = make_slot(w, "prepare", i + 1, 0, 0, 3, 7)->envelope.base;
    prepared.prepares = prepares;
    prepared.n_prepares = 2;
    body->view = body->n_prepared = 1;
    body->prepared = &list;
    assert_int_equal(tc_pbft.sign(&tc_pbft, &env, m, 0, &w->messages, out), 0);
    return out;
}

static void carried_entries_are_chosen(void **state)
{
    struct world *w = *state;
    check(w, make_view_change(w),
          "local q = m:certificates()[1]\n"
          "assert(q.kind == 'certificate' and q.phase == 'prepare' and q.sequence == 3 and q.statement == 2)\n"
          "assert(signers(m) == '0 1 2' and m.statements[3].carrier == 2)\n"
          "for _, list in ipairs { { 0, 2 }, { 1, 1, 1 }, { 0, 0, 2 }, { 0, 1, 9 }, {} } do\n"
          "  local x = m:with_signers(list)\n"
          "  assert(signers(x) == table.concat(list, ' ') and x:verify())\n"
          "  for _, entry in ipairs(x.statements) do assert(not entry:has('signer') or entry:verify() == "
          "(entry.signer ~= 9)) end\n"
          "end\n"
          "local nv = c:build('new-view', { view = 1, view_changes = { m, m:with { signer = 3 } } }):sign(0)\n"
          "assert(nv:certificates()[1].kind == 'view_change' and signers(nv) == '0 3' and #nv:certificates() == 3)\n"
          "assert(signers(nv:with_signers { 3, 3, 2 }) == '3 3 2')\n"
          "assert(refused('signature covers it', nv:with_signers({}, 2)))\n"
          "assert(signers(nv:with_statements { [2] = { m, m }, [7] = false }) == '0 0')\n"
          "assert(signers(nv:with_statements { [2] = nv.statements[7] }) == '3 3')\n"
          "assert(refused('not a list', m:with_statements { [3] = { m, m } }))\n"
          "assert(refused('cannot hold', m:with_statements { [2] = m }))\n"
          "local bare = m:copy() bare.fields.prepared[1].pre_prepare = nil assert(signers(bare) == '1 2')");
    assert_true(tc_nodeset_has(&w->ledger.signed_for, 0) && tc_nodeset_count(&w->ledger.signed_for) == 1);
}

static void misuse_is_named(void **state)
{
    static const char *const cases[][2] = {
        {"m:with { signer = 256 }", "expected a signer from 0 to 255"},
        {"m:with { signer = 'x' }", "expected a signer"},
        {"m:with { phase = 'comit' }", "expected a phase"},
        {"m:with_signers(1)", "table expected"},
        {"m:with_signers { -1 }", "expected a signer"},
        {"m:with_signers { ('x'):rep(257):byte(1, -1) }", "at most 256 entries"},
        {"m:with_statements { false }", "embedded statements (2 to 5), found the number 1"},
        {"m:with_statements { [6] = false }", "found the number 6"},
        {"m:with_statements { [2] = 5 }", "expected a message"},
        {"m:with_certificate()", "expected a message"},
        {"m:perturb { extends = 1 }", "a message or \"genesis\""},
        {"m.statements[2]:spoil()", "no message of its own"},
        {"m.statements[2]:certificates()", "no message of its own"},
        {"m:copy().fields.view = nil", "field 'view' cannot be absent"},
        {"c:carries('propose', 'quorum')", "a kind of message"},
    };
    struct world *w = *state;
    const struct tc_message *m = make_view_change(w);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        with_handler(w, cases[i][0]);
        raises(w, m, cases[i][1]);
    }
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', needs = { 'parent or vote at propose' } }"),
                     TC_EUSAGE);
    assert_non_null(strstr(w->err.text, ":1: needs: expected \"KIND in KIND\""));
}

static void needs_name_a_preset_and_its_keys(void **state)
{
    static const struct {
        const char *protocol, *need;
        bool fits;
    } cases[] = {
        {"pbft", "rules pbft", true},
        {"pbft", "rules bft", false},
        {"pbft", "rules pbft leaves", true}, /* from the preset */
        {"pbft", "rules pbft no adopts", false},
        {"pbft", "rules pbft lock", false},
        {"pbft", "rules ibft no lock", false},
        {"pbft", "retransmission", true},
        {"cometbft", "rules tendermint unlocks", true},
        {"tendermint", "rules tendermint no unlocks", true},
        {"hotstuff", "rules diem or rules hotstuff commit", true},
        {"chained-hotstuff", "rules hotstuff commit", false},
    };
    struct world *w = *state;
    char text[256];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        snprintf(text, sizeof text, "return attack 't' { summary = 't', needs = { '%s' } }", cases[i].need);
        assert_int_equal(world_text(w, text), 0);
        if (tc_script_lacks(tc_protocol_find(cases[i].protocol), tc_script_info(w->script), text, sizeof text) ==
            cases[i].fits)
            fail_msg("%s: %s", cases[i].protocol, cases[i].need);
    }
    w->cluster.loses_for_good = true;
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', needs = { 'retransmission' } }"), 0);
    assert_true(tc_script_lacks(tc_protocol_find("pbft"), tc_script_info(w->script), text, sizeof text));
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', needs = { 'rules pbft no' } }"), TC_EUSAGE);
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', needs = { 'rules pbft not lock' } }"),
                     TC_EUSAGE);
}

static void an_empty_block_gets_earlier_requests(void **state)
{
    struct world *w = *state;
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', run = function(c)\n"
                                   "  assert(not c:await {}:perturb())\n"
                                   "  local full, empty = c:await {}, c:await {}\n"
                                   "  local second = empty:perturb()\n"
                                   "  assert(second.value ~= empty.value and second.sequence == 3)\n"
                                   "  assert(not empty:perturb { omit_requests = true })\n"
                                   "  c:note(#second.envelope.requests) end }"),
                     0);
    assert_int_equal(world_begin(w), 0);
    struct tc_message *empty = make_proposal(w, 0, 1, 0, 3, 0);
    Pbft__PrePrepare *body = empty->statements[0].fields.base;
    uint8_t digest[TC_VALUE_SIZE];
    tc_wire_batch_digest(NULL, 0, digest);
    empty = make(w, "pre-prepare", 0, 0, 1, fill_slot, &(struct slot){body->view, body->sequence, digest});
    handles(w, empty);
    handles(w, make_proposal(w, 0, 1, 0, 2, 2));
    handles(w, empty);
    assert_string_equal(w->plan->notes[0], "2");
}

static void votes_of_cometbft_are_changed(void **state)
{
    struct world *w = *state;
    const struct tc_message *any = make_slot(w, "prepare", 2, 3, 5, 77, 0xab);
    tc_keyring_free(w->keys);
    w->keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (uint8_t node = 0; node < 4; node++)
        assert_int_equal(tc_keyring_add_secret(w->keys, node, (uint8_t[TC_SECRET_SEED_SIZE]){node}), 0);
    w->protocol = "cometbft";
    check(w, any,
          "local vote = c:build('prevote', { sequence = 4, value = ('ab'):rep(32) }):sign(0)\n"
          "local p, none = c:build('proposal', { sequence = 4, value = ('cd'):rep(32) }), vote:vote_for(NIL)\n"
          "assert(none:vote_for(p).value == p.value and none:vote_for(p):sign(0):verify())\n"
          "assert(none:vote_for(p, { keep_nil = true }).value == NIL and not pcall(none.vote_for, none, p, 1))\n"
          "assert('for ' .. none.value .. 1 == 'for NIL1' and not pcall(function() return NIL .. {} end))\n"
          "local places = {}\n"
          "for id = 1, 3 do\n"
          "  local other = vote:with { signer = id }\n"
          "  assert(other.signer == id and not other:verify())\n"
          "  places[other.fields.validator_index] = true\n"
          "end\n"
          "places[vote:with { signer = 1 }:with { signer = 0 }.fields.validator_index] = true\n"
          "assert(places[0] and places[1] and places[2] and places[3])\n"
          "assert(not vote:with { signer = 4 }:sign('stranger'):has('signer'))\n"
          "for _, bad in ipairs { vote:spoil(), vote:sign('stranger'), vote:with { phase = 'precommit' } } do\n"
          "  assert(bad.signer == 0 and not bad:verify() and #bad.fields.signature == 64)\n"
          "end\n"
          "assert(vote:with { phase = 'precommit' }:sign(0).type == 'precommit')\n"
          "assert(refused('only votes', c:build('proposal'):with { signer = 1 }))\n"
          "assert(refused('no signature', c:build('has-vote'):sign('stranger')))");
}

/* ---- protocols of files ---- */

static void describe(struct world *w, const char *entries)
{
    static unsigned count;
    const struct tc_protocol *protocol = NULL;
    char text[4096], path[64];
    snprintf(text, sizeof text, "return protocol 'edited-%u' { %s }", ++count, entries);
    write_file(path, text);
    if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &w->err) != 0)
        fail_msg("%s", w->err.text);
    unlink(path);
    w->protocol = protocol->name;
    for (uint8_t node = 0; node < 4; node++) {
        const uint8_t secret[32] = {1, 2, node};
        assert_int_equal(tc_keyring_add_foreign(w->keys, node, (struct tc_slice){secret, sizeof secret}, &w->err), 0);
    }
}

/* A frame from replica 0 to replica 1. */
static const struct tc_message *receive(struct world *w, const char *bytes, size_t len)
{
    const struct tc_protocol_env env = world_env(w);
    struct tc_message *m = tc_arena_zalloc(&w->messages, sizeof *m);
    const struct tc_slice frame = tc_arena_copy(&w->messages, (struct tc_slice){(const uint8_t *)bytes, len});
    assert_int_equal(tc_protocol_decode(tc_protocol_find(w->protocol), &env, frame, &w->messages, m), 0);
    m->to = 1;
    tc_message_set_key(m);
    return m;
}

#define RECEIVE(w, text) receive(w, text, sizeof(text) - 1)
#define JSON             "schema = json {}, frame = delimited '\\n', type = 't', "

#define DIGEST "0123456789abcdefghijklmnopqrstu!"
#define SAYS                                                                                                           \
    "rounds = true, says = { P = propose { view = 'v', value = 'x' }, V = vote('commit', { view = 'v', value = 'x' "   \
    "}) }"

static void check_nil_vote(struct world *w, const struct tc_message *proposal, const struct tc_message *vote)
{
    check(w, proposal,
          "if m.kind == 'propose' then c.state.p = m:copy() return end\n"
          "c:note(m.value .. ' ' .. tostring(m:vote_for(c.state.p).value == c.state.p.value))");
    handles(w, vote);
    assert_string_equal(w->plan->notes[0], "NIL true");
}

static void a_vote_without_its_field_gets_a_value(void **state)
{
    struct world *w = *state;
    describe(w, JSON SAYS);
    RECEIVE(w, "{\"t\":\"V\",\"v\":1,\"x\":\"a\"}\n"); /* shows that votes have the field */
    const struct tc_message *proposal =
        RECEIVE(w, "{\"t\":\"P\",\"v\":1,\"x\":\"00112233445566778899aabbccddeeff\"}\n");
    check_nil_vote(w, proposal, RECEIVE(w, "{\"t\":\"V\",\"v\":1,\"x\":null}\n"));
    check_nil_vote(w, proposal, RECEIVE(w, "{\"t\":\"V\",\"v\":1}\n"));
    proposal = RECEIVE(w, "{\"t\":\"P\",\"v\":1,\"x\":[1,2,3,4,5,6,7,8,9]}\n");
    check_nil_vote(w, proposal, RECEIVE(w, "{\"t\":\"V\",\"v\":1,\"x\":null}\n"));
    describe(w, "schema = msgpack {}, frame = length { bytes = 1 }, type = 't', " SAYS);
    RECEIVE(w, "\14\203\241t\241V\241v\1\241x\241a");
    proposal = RECEIVE(w, "\54\203\241t\241P\241v\1\241x\304\40" DIGEST);
    check_nil_vote(w, proposal, RECEIVE(w, "\13\203\241t\241V\241v\1\241x\300"));
    describe(w, "schema = layout('borsh', 'enum M { P(P), V(V) } struct P { v: u8, x: [u8; 32] } "
                "struct V { v: u8, x: Option<[u8; 32]> }'), frame = length { bytes = 1 }, message = 'M', " SAYS);
    proposal = RECEIVE(w, "\42\0\1" DIGEST);
    check_nil_vote(w, proposal, RECEIVE(w, "\3\1\1\0"));
}

static void described_votes_are_changed(void **state)
{
    static const char *const schemes[] = {"ed25519(", "ecdsa('P-256', 'sha256', ", "ecdsa('secp256k1', 'sha256', "};
    struct world *w = *state;
    for (size_t i = 0; i < sizeof schemes / sizeof *schemes; i++) {
        char entries[1024];
        snprintf(
            entries, sizeof entries,
            JSON
            "rounds = true, node = { 'ann', 'bob', 'cy', 'di' }, says = {\n"
            "v = vote { phase = 'p', phases = { first = 'prevote', second = 'precommit' }, view = 'v', epoch = 'e',"
            " value = 'b.x', signer = 'by', sign = %s{ into = 's', as = 'hex',"
            " over = function(m) return m.by .. m.p .. m.b.x end }) },\n"
            "u = view_change { view = 'v' } }",
            schemes[i]);
        describe(w, entries);
        check(
            w,
            RECEIVE(w, "{\"t\":\"v\",\"p\":\"first\",\"v\":1,\"e\":2,\"by\":\"ann\",\"s\":\"00\",\"note\":1,"
                       "\"b\":{\"x\":\"00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff\"}}\n"),
            "m = m:sign(0) assert(m:verify())\n"
            "for _, bad in ipairs { m:spoil(), m:sign('stranger'), m:with { phase = 'precommit' } } do\n"
            "  assert(bad.signer == 0 and bad.value == m.value and not bad:verify())\n"
            "end\n"
            "assert(m:with { signer = 2 }.fields.by == 'cy' and m:with { phase = 'precommit' }.phase == 'precommit')\n"
            "local outside = m:with { signer = 4 }:sign('stranger').fields.by\n"
            "assert(#outside == 3 and outside ~= 'ann' and m:with { epoch = 3 }.epoch == 3)\n"
            "assert(m:with { value = ('5a'):rep(32) }.fields.b.x == ('5a'):rep(32))\n"
            "assert(m:with { value = NIL }.value == NIL and m:vote_for(NIL).value == NIL)\n"
            "local bare = m:copy() bare.fields.note = nil\n"
            "for name in pairs(bare:sign(0).fields) do assert(name ~= 'note') end");
    }
    check(w, RECEIVE(w, "{\"t\":\"u\",\"v\":1}\n"),
          "assert(refused('names its signer', m:with { signer = 1 }) and refused('no signature', m:spoil()))\n"
          "assert(refused('no signature', m:sign('stranger')))");
}

static void a_carried_json_object_gets_another_name(void **state)
{
    struct world *w = *state;
    describe(w,
             JSON "says = { n = new_view { view = 'v', carries = { ['all[]'] = 'c' } }, c = view_change { view = 'v',"
                  " signer = 'by', sign = ed25519 { over = 'x', into = 's', as = 'hex' } } }");
    check(w,
          RECEIVE(w, "{\"t\":\"n\",\"v\":1,\"all\":[{\"v\":1,\"by\":0,\"x\":\"a\",\"s\":\"00\"},"
                     "{\"v\":1,\"by\":1,\"x\":\"b\",\"s\":\"11\"}]}\n"),
          "local all = assert(m:with_signers { 0, 1, 3 }).fields.all\n"
          "assert(#all == 3 and all[1].by == 0 and all[2].by == 1 and all[3].by == 3 and all[3].s == '00')");
}

#define HASH_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define PROPOSAL(certificate)                                                                                          \
    "{\"t\":\"p\",\"v\":5,\"h\":4,\"x\":\"b\",\"up\":\"" HASH_A "\",\"qc\":{\"v\":4,\"h\":3,\"x\":\"" HASH_A           \
    "\"," certificate "}}\n"

static void describe_chain(struct world *w, const char *signers, const char *into)
{
    char entries[1024];
    snprintf(entries, sizeof entries,
             JSON "second = function(m) m.x = m.x .. '!' end, says = { p = propose { view = 'v', sequence = 'h',"
                  " value = 'x', parent = 'up', carries = { qc = certificate('prepare', { view = 'v', sequence = 'h',"
                  " value = 'x', %s sign = ed25519 { over = 'x', into = '%s', as = 'hex' } }) } } }",
             signers, into);
    describe(w, entries);
}

/* Lua: expects the signers and the signatures that m:with_signers gives. */
#define EXPECT                                                                                                         \
    "local function expect(list, named, made)\n"                                                                       \
    "  local x, found = assert(m:with_signers(list)), {}\n"                                                            \
    "  for i = 1, #x.fields.qc.s do found[i] = x.fields.qc.s[i] end\n"                                                 \
    "  assert(signers(x) == named and table.concat(found, ',') == made, signers(x) .. ': ' .. x:text())\n"             \
    "  assert(x.fields.x == 'b!')\n"                                                                                   \
    "end\n"

static void described_certificates_are_changed(void **state)
{
    struct world *w = *state;
    describe_chain(w, "signers = 'by[]',", "s[]");
    check(w, RECEIVE(w, PROPOSAL("\"by\":[3,0,1],\"s\":[\"03\",\"00\",\"01\"]")),
          EXPECT "expect({ 1, 3 }, '1 3', '01,03') expect({}, '', '') expect({ 0, 0, 7 }, '0 0 7', '00,00,03')\n"
                 "local older = m:copy()\n"
                 "older.fields.qc.v, older.fields.qc.h, older.fields.qc.x = 2, 1, ('cc'):rep(32)\n"
                 "local same, fork = m:with_certificate(older), m:perturb { extends = older }\n"
                 "assert(certificate_of(same).view == 2 and same.parent == m.parent and same.sequence == 4)\n"
                 "assert(certificate_of(fork).view == 2 and fork.parent == ('cc'):rep(32) and fork.sequence == 2)\n"
                 "assert(refused('first block', m:perturb { extends = 'genesis' }))\n"
                 "assert(c:carries('propose', 'certificate') and not c:carries('propose', 'view_change'))");
    describe_chain(w, "", "s[signer]");
    check(w, RECEIVE(w, PROPOSAL("\"s\":[\"00\",\"01\",\"\",\"03\"]")),
          EXPECT "expect({ 1, 3 }, '1 3', ',01,,03') expect({}, '', ',,,') expect({ 3, 3, 3 }, '0 1 3', '03,03,,03')\n"
                 "expect({ 1, 5 }, '1 5', ',01,,,,00') assert(refused('no place', m:with_signers { 200 }))");
    describe_chain(w, "signers = bitmap 'by',", "s[]");
    check(w, RECEIVE(w, PROPOSAL("\"by\":11,\"s\":[\"00\",\"01\",\"03\"]")),
          EXPECT "expect({ 3, 1 }, '1 3', '01,03') expect({}, '', '') expect({ 3, 3, 6 }, '0 3 6', '03,03,00')");
}

static void a_bare_bitmap_beside_the_leaders_vote_is_changed(void **state)
{
    struct world *w = *state;
    describe(w, JSON "says = { p = propose { view = 'v', value = 'x', signer = 'own.by', carries = {"
                     " own = vote('prepare', { view = 'of carrier', value = 'of carrier', signer = 'by' }),"
                     " tc = new_view { view = 'of carrier', signers = bitmap 'by' } } } },"
                     " second = function(m) m.x = m.x .. '!' end");
    check(w, RECEIVE(w, "{\"t\":\"p\",\"v\":5,\"x\":\"b\",\"own\":{\"by\":0},\"tc\":{\"by\":7}}\n"),
          "assert(#m:certificates() == 1 and m:with_signers { 0, 1 }.fields.tc.by == 3)\n"
          "assert(refused('cannot repeat', m:with_signers { 0, 1, 1 }))");
}

static void options_of_borsh_are_emptied(void **state)
{
    struct world *w = *state;
    describe(w, "schema = layout('borsh', 'struct P { v: u8, x: u8, hint: Option<u8>, qc: Q }"
                " struct Q { v: u8, s: Vec<Option<[u8; 2]>> }'), frame = length { bytes = 1 }, message = 'P',"
                " says = { P = propose { view = 'v', value = 'x' }, Q = certificate('prepare', { view = 'v',"
                " value = 'v', sign = ed25519 { over = function() return '' end, into = 's[signer].value' } }) }");
    check(w, RECEIVE(w, "\x10\5\7\1\x09\4\3\0\0\0\1aa\0\1cc"),
          "assert(signers(m) == '0 2' and signers(m:with_signers { 2 }) == '2')\n"
          "assert(m:with_signers { 2, 2 }.fields.qc.s[1].value == 'cc' and m:with_signers {}.size == m.size - 4)\n"
          "local bare = m:copy() bare.fields.hint = nil assert(bare.size == m.size - 1)\n"
          "local broken = m:copy() broken.fields.qc = nil assert(not pcall(broken.text, broken)) broken.fields.qc = "
          "m.fields.qc\n"
          "assert(broken:text() == m:text())");
    check(w, RECEIVE(w, "\x10\5\7\1\x09\4\3\0\0\0\1aa\0\1cc"),
          "local kept = c.state.given_up\n"
          "if kept then return assert(select(2, pcall(kept.text, kept)):find 'does not encode') and nil end\n"
          "c.state.given_up = m:copy() c.state.given_up.fields.qc = nil");
    handles(w, RECEIVE(w, "\x10\5\7\1\x09\4\3\0\0\0\1aa\0\1cc"));
}

#define NEW_VIEW                                                                                                       \
    JSON "second = function(m) m.x = m.x .. '!' end, says = {"                                                         \
         " p = propose { view = 'v', sequence = 's', value = 'x' },"                                                   \
         " v = vote('commit', { view = 'v', sequence = 's', value = 'x' }),"                                           \
         " n = new_view { view = 'v', carries = { ['o[]'] = 'p' } } }"

static void attacks_work_where_the_file_has_the_parts(void **state)
{
    struct world *w = *state;
    describe(w, NEW_VIEW);
    assert_int_equal(world_attack(w, "forge-prepared"), 0);
    assert_string_equal(tc_protocol_lacks(tc_protocol_find(w->protocol), tc_script_info(w->script)),
                        "messages of the kind view_change that carry a propose");
    assert_int_equal(world_attack(w, "forge-new-view"), 0);
    assert_null(tc_protocol_lacks(tc_protocol_find(w->protocol), tc_script_info(w->script)));
    w->view = 3;
    assert_int_equal(world_begin(w), 0);
    handles(w, RECEIVE(w, "{\"t\":\"p\",\"v\":3,\"s\":0,\"x\":\"a\"}\n"));
    handles(w, RECEIVE(w, "{\"t\":\"v\",\"v\":3,\"s\":4,\"x\":\"a\"}\n"));
    handles(w, RECEIVE(w, "{\"t\":\"n\",\"v\":4,\"o\":[{\"v\":4,\"s\":8,\"x\":\"b\"}]}\n"));
    assert_int_equal(w->plan->verdict.verb, TC_REPLACE);
    static const char forged[] = "{\"t\":\"n\",\"v\":4,\"o\":[{\"t\":\"p\",\"v\":4,\"s\":8,\"x\":\"a!\"}]}\n";
    assert_int_equal(w->plan->verdict.frames[0].len, sizeof forged - 1);
    assert_memory_equal(w->plan->verdict.frames[0].data, forged, sizeof forged - 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_vote_is_renamed_spoiled_and_signed_by_a_stranger),
        TEST(carried_entries_are_chosen),
        TEST(misuse_is_named),
        TEST(needs_name_a_preset_and_its_keys),
        TEST(an_empty_block_gets_earlier_requests),
        TEST(votes_of_cometbft_are_changed),
        TEST(described_votes_are_changed),
        TEST(a_vote_without_its_field_gets_a_value),
        TEST(a_carried_json_object_gets_another_name),
        TEST(described_certificates_are_changed),
        TEST(a_bare_bitmap_beside_the_leaders_vote_is_changed),
        TEST(options_of_borsh_are_emptied),
        TEST(attacks_work_where_the_file_has_the_parts),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
