/* The description of SmartBFT, held against messages that replicas of version 1.0.1 sent. */
#include "described_fixture.h"
#include "proxy/wire/keys/keys.h"

#define PROPOSER 0
#define VOTER    2
#define VIEW     0
#define SEQUENCE 2
#define CLIENT   4
#define DIGEST   "8f275bed8e010505f99fd002e4cc7fc5f7a21c98d1fbd7b7e25db38c1069670c"

static const char proposal_hex[] =
    "0000003343010a2f10021a2b1223636c69656e7438303020330a636c69656e7438303020340a636c69656e7438303020351a0410021801";
static const char prepare_hex[] =
    "000000484303124410021a403866323735626564386530313035303566393966643030326534636337666335663761323163393864316662"
    "6437623765323564623338633130363936373063";
static const char commit_hex[] =
    "000000de43031ad90110021a4038663237356265643865303130353035663939666430303265346363376663356637613231633938643166"
    "626437623765323564623338633130363936373063229201080312483046022100d576622c51eff8d8cbf40e6721e9e499bc8468ebfaceee"
    "e14ebe7e62b0c1853c022100fe0506da27d50ca976fead8fabeb33882d038856cfdf86f46d179490ac2c66151a4438663237356265643865"
    "3031303530356639396664303032653463633766633566376132316339386431666264376237653235646233386331303639363730630a02"
    "0401";
static const char view_change_hex[] = "00000006430322020801";
static const char signed_view_hex[] =
    "0000023543032ab0040ae103080112211219636c69656e743830302034360a636c69656e743830302034371a04101218111a900108021246"
    "30440220298d2de7be92feabf8152515dffcdc25b8968b58c72c02c4585b53ea144d44fa022008284d53481d18021e4e8e24135c083be991"
    "4e2a13ddada2a478d8f4470244811a4464306539373961316630343437383063313233633866623364336231313766363533393535323234"
    "3766326435343138643466396464663835353962363463310a0201031a9101080412473045022100d73658f61f3c50dab3238fdacd838316"
    "45f8cb92a29917928bef74bf9dccaedc02203dd9c701af2e1eca5d380cb6d2124a9a64e78c5b12e80d12c2f31610b71f05481a4464306539"
    "3739613166303434373830633132336338666233643362313137663635333935353232343766326435343138643466396464663835353962"
    "363463310a0201021a900108031246304402201ee61dea99638935409407ff8707271348c0bc88f34bc24a0df41ab1b4425841022013c073"
    "b2fde48cff8789427809c8c5e60286059af157ec131def35152e118e411a4464306539373961316630343437383063313233633866623364"
    "3362313137663635333935353232343766326435343138643466396464663835353962363463310a020102280110031a483046022100877f"
    "81f7b6dd81790728c562cf3e750af3ae46d5af82118e841a956ea24287df022100a1159f468ed2eac1490617140dd915a20c2f3d8b930f7c"
    "fd92d4581476517840";
static const char request_hex[] = "0000000d5200636c69656e743830302031";
static const char decision_line[] = "decided seq=2 view=0 digest=" DIGEST " requests=3";

/* Made for this test; they protect nothing. */
static const char *const public_keys[] = {
    "0379cf3e2016bf6a5877a0ee983db3389e208a780127f00b1b5a1293205b72831e",
    "03bf0ee69832a38e551dcc07a6fa594b7a5ad6babe231fa8a44ebe8fba941b4053",
    "0340e1fe666a0f2e3f5751ef2fbdc9058147c73ac34a9fc61fdb1ab528ca3ac4c6",
    "023a327645847d96c43802565d66646f865a76d25c7e4f4719e36864f1c8eeb679",
};
static const char voter_secret[] = "d7872d2708dc25d092e57aeac331ec142e9c9292a2b24a175e1a482610d3d7de";

/* The fields that these messages have, under the names of the program's own file. */
static const char schema[] =
    "syntax = \"proto3\"; package smartbftprotos;"
    "message Message { oneof content { PrePrepare pre_prepare = 1; Prepare prepare = 2; Commit commit = 3;"
    "  ViewChange view_change = 4; SignedViewData view_data = 5; NewView new_view = 6; HeartBeat heart_beat = 7;"
    "  StateTransferRequest request = 9; StateTransferResponse response = 10; } }"
    "message Proposal { bytes header = 1; bytes payload = 2; bytes metadata = 3; uint64 verification_sequence = 4; }"
    "message Signature { uint64 signer = 1; bytes value = 2; bytes msg = 3; }"
    "message PrePrepare { uint64 view = 1; uint64 seq = 2; Proposal proposal = 3; }"
    "message Prepare { uint64 view = 1; uint64 seq = 2; string digest = 3; }"
    "message Commit { uint64 view = 1; uint64 seq = 2; string digest = 3; Signature signature = 4; }"
    "message ViewChange { uint64 next_view = 1; }"
    "message SignedViewData { bytes raw_view_data = 1; uint64 signer = 2; bytes signature = 3; }"
    "message NewView { repeated SignedViewData signed_view_data = 2; }"
    "message HeartBeat { uint64 view = 1; uint64 seq = 2; }"
    "message StateTransferRequest { }"
    "message StateTransferResponse { uint64 view_num = 1; uint64 sequence = 2; }"
    "message ViewMetadata { uint64 view_id = 1; }"
    "message ViewData { uint64 next_view = 1; }";

static const struct tc_protocol *protocol;

static int verify(const struct tc_statement *s)
{
    return protocol->verify(protocol, &env, s);
}

static void expect_place(const struct tc_statement *s, uint64_t view, uint64_t sequence)
{
    assert_true(s->has_view && s->has_sequence);
    assert_int_equal(s->view, view);
    assert_int_equal(s->sequence, sequence);
}

static void expect_digest(const struct tc_statement *s, const char *hex)
{
    assert_memory_equal(s->value.bytes, read_hex(hex).data, TC_VALUE_SIZE);
}

static void a_proposal_has_the_digest_that_votes_name(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    assert_string_equal(m.type, "PrePrepare");
    assert_int_equal(m.statements[0].kind, TC_KIND_PROPOSE);
    assert_int_equal(m.statements[0].signer, PROPOSER);
    expect_place(&m.statements[0], VIEW, SEQUENCE);
    expect_digest(&m.statements[0], DIGEST);
    assert_encodes(protocol, &m);
}

static void only_commits_are_signed(void **state)
{
    const struct tc_message prepare = decode_from(protocol, read_hex(prepare_hex), VOTER);
    struct tc_message commit = decode_from(protocol, read_hex(commit_hex), VOTER);
    const struct tc_message *const votes[] = {&prepare, &commit};
    for (size_t i = 0; i < 2; i++) {
        const struct tc_statement *s = &votes[i]->statements[0];
        assert_int_equal(s->kind, TC_KIND_VOTE);
        assert_int_equal(s->phase, i == 0 ? TC_PHASE_PREPARE : TC_PHASE_COMMIT);
        assert_int_equal(s->signer, VOTER);
        expect_place(s, VIEW, SEQUENCE);
        expect_digest(s, DIGEST);
        assert_int_equal(verify(s), 0);
        assert_encodes(protocol, votes[i]);
    }
    assert_int_equal(prepare.statements[0].signature.len, 0);
    commit.statements[0].signer = PROPOSER;
    assert_int_equal(verify(&commit.statements[0]), TC_ESIGNATURE);
}

/* A replica asks for a view, then sends its signed state to the leader of it. */
static void a_view_change_is_two_messages(void **state)
{
    const struct tc_message asks = decode_from(protocol, read_hex(view_change_hex), VOTER);
    struct tc_message shows = decode_from(protocol, read_hex(signed_view_hex), VOTER);
    const struct tc_message *const messages[] = {&asks, &shows};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(messages[i]->statements[0].kind, TC_KIND_VIEW_CHANGE);
        assert_int_equal(messages[i]->statements[0].signer, VOTER);
        assert_int_equal(messages[i]->statements[0].view, VIEW + 1);
        assert_int_equal(verify(&messages[i]->statements[0]), 0);
        assert_encodes(protocol, messages[i]);
    }
    assert_true(shows.statements[0].signature.len > 0);
    shows.statements[0].signer = PROPOSER;
    assert_int_equal(verify(&shows.statements[0]), TC_ESIGNATURE);
}

/* It is text, which no row describes. */
static void a_request_passes(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(request_hex), CLIENT);
    assert_string_equal(m.type, "other");
    assert_int_equal(m.sender, CLIENT);
    assert_encodes(protocol, &m);
}

static void a_second_proposal_gets_valid_votes(void **state)
{
    const struct tc_message proposal = decode_from(protocol, read_hex(proposal_hex), PROPOSER),
                            vote = decode_from(protocol, read_hex(commit_hex), VOTER);
    struct tc_message second = {0}, unsigned_vote = {0}, lie = {0};
    struct tc_error err = {0};
    assert_int_equal(protocol->perturb(protocol, &env, &proposal, 1, false, &arena, &second, &err), 0);
    const struct tc_statement *s = &second.statements[0];
    expect_place(s, VIEW, SEQUENCE);
    assert_memory_not_equal(s->value.bytes, proposal.statements[0].value.bytes, TC_VALUE_SIZE);
    assert_int_equal(protocol->vote_for(protocol, &vote, &second, &arena, &unsigned_vote), 0);
    assert_int_equal(verify(&unsigned_vote.statements[0]), TC_ESIGNATURE);
    assert_int_equal(protocol->sign(protocol, &env, &unsigned_vote, VOTER, &arena, &lie), 0);
    expect_place(&lie.statements[0], VIEW, SEQUENCE);
    assert_memory_equal(lie.statements[0].value.bytes, s->value.bytes, TC_VALUE_SIZE);
    assert_int_equal(verify(&lie.statements[0]), 0);
}

static void decisions_are_read(void **state)
{
    struct tc_described *described = tc_described_of(protocol);
    struct tc_observation decision;
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(described, slice_of("decided nothing"), &arena, &decision, &err), 0);
    assert_int_equal(tc_described_line(described, slice_of(decision_line), &arena, &decision, &err), 1);
    assert_int_equal(decision.executed.view, VIEW);
    assert_int_equal(decision.executed.sequence, SEQUENCE);
    assert_memory_equal(decision.executed.value.bytes, read_hex(DIGEST).data, TC_VALUE_SIZE);
}

static int open_protocol(void **state)
{
    static const char path[] = TC_SOURCE_LUA_DIR "/protocols/smartbft.lua";
    char file[128];
    struct tc_error err = {0};
    if (open_folder(state) != 0)
        return -1;
    write_text("messages.proto", schema, file);
    int rc = tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, described_folder, &protocol, &err);
    unlink(file);
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (uint32_t i = 0; rc == 0 && i < cluster.n; i++)
        rc = tc_keyring_add_foreign_public(env.keys, i, slice_of(public_keys[i]), &err);
    rc = rc != 0 ? rc : tc_keyring_add_foreign(env.keys, VOTER, slice_of(voter_secret), &err);
    if (rc != 0)
        print_error("%s\n", err.text);
    return rc;
}

static int close_protocol(void **state)
{
    tc_keyring_free(env.keys);
    return close_folder(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_proposal_has_the_digest_that_votes_name),
        cmocka_unit_test(only_commits_are_signed),
        cmocka_unit_test(a_view_change_is_two_messages),
        cmocka_unit_test(a_request_passes),
        cmocka_unit_test(a_second_proposal_gets_valid_votes),
        cmocka_unit_test(decisions_are_read),
    };
    return cmocka_run_group_tests(tests, open_protocol, close_protocol);
}
