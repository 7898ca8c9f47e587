/* The description of relab/hotstuff, held against a proposal and a vote for it that replicas of version 0.2.2 sent. The
 * certificate in the proposal lists its signers out of order, and the vote has a number with a leading zero. */
#include "described_fixture.h"
#include "proxy/wire/keys/keys.h"

#define PROPOSER  0
#define VOTER     2
#define VIEW      15
#define HASH_SIZE 32

/* As the HTTP/2 transport hands them out: proxy/wire/http/call.h. */
static const char proposal_hex[] =
    "0000017001000000010000001b2f6f72646572696e672e476f72756d732f4e6f646553747265616d1a080f121670726f746f2e486f747374"
    "7566662e50726f706f7365af020a20d165b3486625a81e100e7a3b4618b6c658d5480eee14c9b498b1fa7b6f05c9521286020a4a08041246"
    "08041220d081600350758b952745d8ff677b1560d29c08074736cbde29e90e0629ac5e801a20adfc3316053775ed07e0730518ed629bf58d"
    "5f7431efd70fa8c4dc1727c9931e0a4a08011246080112205e3a9392bce8973aca6237ba7c4117788ba924cd80a6ae04df7cfd368b9c1066"
    "1a2001d6349099ee414ea2299c45ffbddbdab4d61ec3df72f2c97871852cb238b4ec0a4a0802124608021220e25cd1892b91fff5de78fd0e"
    "a6ebec36e8af545f5987142204bab34dc91fd58f1a208ff06295ec7b78c0abf234652e3ded28b65bf7df0cc5747979e3e10e2ee0e7621220"
    "d165b3486625a81e100e7a3b4618b6c658d5480eee14c9b498b1fa7b6f05c952180f2801";
static const char vote_hex[] =
    "000000a601000000010000001b2f6f72646572696e672e476f72756d732f4e6f646553747265616d17080f121370726f746f2e486f747374"
    "7566662e566f7465690a45080312205b24c43fc3cf950bbe126a14e02d04392d90c391a6288112fa39eef9756044751a1f172c9846e64bfa"
    "01320c01598571327c4e7bcee4bf6a92bd23d49758602530122042eefc048d112f6746cfa9e80431bd7ce99af4781dfd5daf302e1fa964b8"
    "029c";
static const char block_hex[] = "42eefc048d112f6746cfa9e80431bd7ce99af4781dfd5daf302e1fa964b8029c";
static const char decision_line[] = "EXEC: Block{ hash: Qu78BI parent: 0WWzSG, proposer: 1, view: 15 , cert: QC{ } }";

/* Made for this test; they protect nothing. */
static const char *const public_keys[] = {
    "02cf4a4b6010d7a452fcb7ce73ba61dea938678afe9255d4ff481bc2b0132c3ef5",
    "029bdd64036bfea4a39fa8b25592552470834d7bdb00a212c374a651e04de2f515",
    "03a7abaf8009a8ca003d6e0f70de9b979413c7ec6df7eed3d956a227f119ae15bb",
    "03526c934e1e1de751bf2f76a6c0d834e770d6d18672536737891c525482856961",
};
static const char voter_secret[] = "f48d22e6dd8eb64d73ee355bcf9a92c5ff7e1ae504583b383c6464df3e86dcbb";

/* The fields that these messages have, under the names of the program's own files. */
static const struct {
    const char *name, *text;
} schemas[] = {
    {"hotstuff.proto",
     "syntax = \"proto3\"; package proto;"
     "message Signature { uint32 ReplicaID = 1; bytes R = 2; bytes S = 3; }"
     "message PartialCert { Signature Sig = 1; bytes Hash = 2; }"
     "message QuorumCert { map<uint32, Signature> Sigs = 1; bytes Hash = 2; }"
     "message Block { bytes Parent = 1; QuorumCert QC = 2; uint64 View = 3; bytes Command = 4; uint32 Proposer = 5; }"
     "message BlockHash { bytes Hash = 1; }"
     "message NewViewMsg { uint64 View = 1; QuorumCert QC = 2; }"
     "message Nothing { }"
     "service Hotstuff { rpc Propose(Block) returns (Nothing); rpc Vote(PartialCert) returns (Nothing);"
     "rpc NewView(NewViewMsg) returns (Nothing); rpc Fetch(BlockHash) returns (Nothing);"
     "rpc Deliver(Block) returns (Nothing); }"},
    {"client.proto", "syntax = \"proto3\"; package client; message Command { bytes Data = 3; } message Done { }"
                     "service Client { rpc ExecCommand(Command) returns (Done); }"},
    {"ordering.proto",
     "syntax = \"proto3\"; package ordering; message Metadata { uint64 MessageID = 1; string Method = 2; }"},
};

static const struct tc_protocol *protocol;

static int verify(const struct tc_statement *s)
{
    return protocol->verify(protocol, &env, s);
}

static void a_proposal_has_the_hash_of_its_block(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    const struct tc_statement *s = m.statements;
    assert_string_equal(m.type, "Propose");
    assert_int_equal(s->kind, TC_KIND_PROPOSE);
    assert_int_equal(s->signer, PROPOSER);
    assert_int_equal(s->view, VIEW);
    assert_memory_equal(s->value.bytes, read_hex(block_hex).data, HASH_SIZE);
    assert_encodes(protocol, &m);
}

static void a_certificate_carries_signed_votes(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    assert_int_equal(m.statement_count, 2 + 3); /* the proposal, the certificate, a quorum */
    assert_int_equal(m.statements[1].kind, TC_KIND_CERTIFICATE);
    for (uint32_t i = 2; i < m.statement_count; i++) {
        assert_int_equal(m.statements[i].kind, TC_KIND_VOTE);
        assert_int_equal(m.statements[i].parent, 1);
        assert_int_equal(verify(&m.statements[i]), 0);
    }
}

static void a_vote_has_the_view_of_its_block(void **state)
{
    decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    struct tc_message m = decode_from(protocol, read_hex(vote_hex), VOTER);
    struct tc_statement *s = m.statements;
    assert_string_equal(m.type, "PartialCert");
    assert_int_equal(s->signer, VOTER);
    assert_int_equal(s->view, VIEW);
    assert_int_equal(verify(s), 0);
    assert_encodes(protocol, &m);
    s->signer = PROPOSER;
    assert_int_equal(verify(s), TC_ESIGNATURE);
}

static void a_second_block_gets_valid_votes(void **state)
{
    const struct tc_message proposal = decode_from(protocol, read_hex(proposal_hex), PROPOSER),
                            vote = decode_from(protocol, read_hex(vote_hex), VOTER);
    struct tc_message second = {0}, unsigned_vote = {0}, lie = {0};
    struct tc_error err = {0};
    assert_int_equal(protocol->perturb(protocol, &env, &proposal, 1, false, &arena, &second, &err), 0);
    const struct tc_statement *s = &second.statements[0];
    assert_int_equal(s->view, VIEW);
    assert_memory_not_equal(s->value.bytes, proposal.statements[0].value.bytes, HASH_SIZE);
    assert_int_equal(protocol->vote_for(protocol, &vote, &second, &arena, &unsigned_vote), 0);
    assert_int_equal(verify(&unsigned_vote.statements[0]), TC_ESIGNATURE);
    assert_int_equal(protocol->sign(protocol, &env, &unsigned_vote, VOTER, &arena, &lie), 0);
    assert_memory_equal(lie.statements[0].value.bytes, s->value.bytes, HASH_SIZE);
    assert_int_equal(verify(&lie.statements[0]), 0);
    /* The second block was not delivered, so its view is not known. */
    assert_false(lie.statements[0].has_view);
}

/* The line has the first six characters of the hash in base64. */
static void decisions_name_their_block(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    struct tc_described *described = tc_described_of(protocol);
    struct tc_observation decision;
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(described, slice_of("DECIDE: Block{ hash: "), &arena, &decision, &err), 0);
    assert_int_equal(tc_described_line(described, slice_of(decision_line), &arena, &decision, &err), 1);
    assert_int_equal(decision.executed.sequence, VIEW);
    assert_memory_equal(decision.executed.value.bytes, m.statements[0].value.bytes, HASH_SIZE);
}

static int open_protocol(void **state)
{
    static const char path[] = TC_SOURCE_LUA_DIR "/protocols/relab-hotstuff.lua";
    char folder[] = "/tmp/tc-relab-XXXXXX", names[3][64];
    struct tc_error err = {0};
    tc_arena_init(&arena, (size_t)32 << 20);
    if (!mkdtemp(folder))
        return -1;
    for (size_t i = 0; i < 3; i++) {
        snprintf(names[i], sizeof names[i], "%s/%s", folder, schemas[i].name);
        FILE *file = fopen(names[i], "we");
        if (!file || fputs(schemas[i].text, file) < 0 || fclose(file) != 0)
            return -1;
    }
    int rc = tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, folder, &protocol, &err);
    for (size_t i = 0; i < 3; i++)
        unlink(names[i]);
    rmdir(folder);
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
    tc_arena_free(&arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_proposal_has_the_hash_of_its_block), cmocka_unit_test(a_certificate_carries_signed_votes),
        cmocka_unit_test(a_vote_has_the_view_of_its_block),     cmocka_unit_test(a_second_block_gets_valid_votes),
        cmocka_unit_test(decisions_name_their_block),
    };
    return cmocka_run_group_tests(tests, open_protocol, close_protocol);
}
