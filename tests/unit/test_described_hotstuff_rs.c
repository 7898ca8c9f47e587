/* The description of hotstuff_rs, held against a proposal and a vote for it that replicas of version 0.4.0 sent. */
#include "described_fixture.h"
#include "proxy/wire/keys/keys.h"

#define PROPOSER  3
#define VOTER     2
#define VIEW      8
#define HEIGHT    7
#define BLOCK_AT  24 /* in the frame of a proposal: behind length, sender, three tags, chain and view */
#define HASH_SIZE 32

static const char proposal_hex[] =
    "ae01000004000000010000000000000008000000000000000700000000000000152040a7c08f514d7b9edb13ec163b08c7444dc151d71850"
    "bf944b66c2d7700001000000000000000700000000000000cb2a3cadd617cf6b64a36481d7cf893413849235800ea1848430c387e6cbc95d"
    "00050000000191366909115a082c42aa4f8976853e925469c27d6d687e2df7e5f4709fc7cadb1db12a49af504be70ea47b91ae9284e70c9c"
    "284b844182448b579039c5d9640600015631b7ff357e710c6ae4bceb5ff322ab95a953a61cad09f518cb51fb057af931030140e8a82d0dac"
    "be0757c61527f077f5d222aa92e5c0ce184e51066bf5fb0101b9b3760dd954a5a675ef648afd6ed400cc3bc3bc5a8fc013f8549319e03bbe"
    "cadece44d31c8dec9c823e569a357fb8091a339ed9c1c9ea223e6fe9dbfb2d4905013d3ab4e177047203905c14b474eef01b1f8cdcb15d9b"
    "f525fc6976712c6380cb1d74258cb31c65d1812f436942f5d480b7653ce03911c53d8ac4de1d782c2d063baf1f0b10e2f3e0c9e34dd900ad"
    "3580b866ca7df2e1b8311a81c7a725c8cc0001000000100000007265706c6963613d3420766965773d38";
static const char vote_hex[] =
    "750000000300000201000000000000000800000000000000152040a7c08f514d7b9edb13ec163b08c7444dc151d71850bf944b66c2d77000"
    "009c6245a089709531c64492eb608346a875d6901b51201990d8d33de06733e7a68b31dc51817c32ee9cdc72e15a0886c784d8138d85dfe0"
    "d00c9d8ccd7e3bf900";
static const char data[] = "replica=4 view=8", second_data[] = "replica=4 view=8'";
static const char decision_line[] =
    "decided height=7 block=152040a7c08f514d7b9edb13ec163b08c7444dc151d71850bf944b66c2d77000 replica=4 view=8";

/* Made for this test; they protect nothing. */
static const char *const public_keys[] = {
    "4a7761386bed9e82a781d198124d334666143a5b4606be9ecd53e9306e8d00ba",
    "65d5a2a2014b75596850450a3179e0b4962e976cfdba51c5b945b846cc471f46",
    "7193dd4f742c47accb99231660784df050d745e88d67a5f0a81f2cbf7d0b44ab",
    "ae87420c9683122b1b677b6620c1416179e6d417e8ff24f8a3ad02051ff1b24d",
    "d3196b1d8d21d5862c01d99bc2b509560382c878c23e358d9fbcb3f8a0ad9d95",
};
static const char voter_secret[] = "57527f06623e6f424faa0d401aa5aad82b75d7fbe5bf2baa8e3abfb54667833f";

static const struct tc_protocol *protocol;

static int verify(const struct tc_statement *s)
{
    return protocol->verify(protocol, &env, s);
}

/* Expects the value of a proposal to be the hash of its block: SHA-256 over height, certificate and the data's hash.
 * The data is a list of one text. */
static void assert_hash_fits(const struct tc_message *proposal, const char *text)
{
    const struct tc_slice frame = proposal->frame;
    const size_t data_len = 8 + strlen(text), justify_at = BLOCK_AT + 8 + HASH_SIZE,
                 justify_len = frame.len - justify_at - HASH_SIZE - data_len;
    uint8_t *bytes = tc_arena_alloc(&arena, 8 + justify_len + HASH_SIZE), hash[HASH_SIZE];
    assert_non_null(bytes);
    memcpy(bytes, frame.data + BLOCK_AT, 8);
    memcpy(bytes + 8, frame.data + justify_at, justify_len);
    tc_digest_sha256((struct tc_slice){frame.data + frame.len - data_len, data_len}, bytes + 8 + justify_len);
    assert_memory_equal(bytes + 8 + justify_len, frame.data + justify_at + justify_len, HASH_SIZE);
    tc_digest_sha256((struct tc_slice){bytes, 8 + justify_len + HASH_SIZE}, hash);
    assert_memory_equal(proposal->statements[0].value.bytes, hash, HASH_SIZE);
}

static void a_proposal_carries_signed_votes(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    const struct tc_statement *s = m.statements;
    assert_string_equal(m.type, "Proposal");
    assert_int_equal(s->kind, TC_KIND_PROPOSE);
    assert_int_equal(s->signer, PROPOSER);
    assert_int_equal(s->view, VIEW);
    assert_int_equal(s->sequence, HEIGHT);
    assert_hash_fits(&m, data);
    assert_int_equal(s[1].kind, TC_KIND_CERTIFICATE);
    assert_int_equal(s[1].view, VIEW - 1);
    assert_true(m.statement_count >= 2 + 4); /* a quorum */
    for (uint32_t i = 2; i < m.statement_count; i++) {
        assert_int_equal(s[i].kind, TC_KIND_VOTE);
        assert_int_equal(s[i].parent, 1);
        assert_int_equal(s[i].view, VIEW - 1);
        assert_int_equal(verify(&s[i]), 0);
    }
    assert_encodes(protocol, &m);
}

static void a_vote_is_signed(void **state)
{
    decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    struct tc_message m = decode_from(protocol, read_hex(vote_hex), VOTER);
    assert_string_equal(m.type, "PhaseVote");
    assert_int_equal(m.statements[0].signer, VOTER);
    assert_int_equal(m.statements[0].view, VIEW);
    assert_int_equal(m.statements[0].sequence, HEIGHT); /* of the proposal */
    assert_int_equal(verify(&m.statements[0]), 0);
    assert_encodes(protocol, &m);
    m.statements[0].signer = PROPOSER;
    assert_int_equal(verify(&m.statements[0]), TC_ESIGNATURE);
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
    assert_int_equal(s->sequence, HEIGHT);
    assert_memory_not_equal(s->value.bytes, proposal.statements[0].value.bytes, HASH_SIZE);
    assert_hash_fits(&second, second_data);
    assert_int_equal(protocol->vote_for(protocol, &vote, &second, &arena, &unsigned_vote), 0);
    assert_false(unsigned_vote.statements[0].has_sequence); /* the second block was not sent */
    assert_int_equal(verify(&unsigned_vote.statements[0]), TC_ESIGNATURE);
    assert_int_equal(protocol->sign(protocol, &env, &unsigned_vote, VOTER, &arena, &lie), 0);
    assert_memory_equal(lie.statements[0].value.bytes, s->value.bytes, HASH_SIZE);
    assert_int_equal(verify(&lie.statements[0]), 0);
}

/* Votes that contradict each other are of one slot, also where one is for a block that was never proposed. */
static void a_vote_for_an_unknown_block_has_its_views_height(void **state)
{
    struct tc_message later = decode_from(protocol, read_hex(proposal_hex), PROPOSER),
                      vote = decode_from(protocol, read_hex(vote_hex), VOTER);
    struct tc_slice frame;
    assert_int_equal(tc_fields_set(later.statements[0].fields, "view", 0,
                                   &(struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = VIEW + 1}, &arena),
                     0);
    assert_int_equal(protocol->encode(protocol, &later, &arena, &frame), 0);
    later = (struct tc_message){.from = PROPOSER};
    assert_int_equal(tc_protocol_decode(protocol, &env, frame, &arena, &later), 0);
    assert_int_equal(
        tc_fields_set(vote.statements[0].fields, "block", 0,
                      &(struct tc_field_value){.type = TC_FIELD_BYTES, .bytes = {vote.frame.data, HASH_SIZE}}, &arena),
        0);
    assert_int_equal(protocol->encode(protocol, &vote, &arena, &frame), 0);
    vote = (struct tc_message){.from = VOTER};
    assert_int_equal(tc_protocol_decode(protocol, &env, frame, &arena, &vote), 0);
    assert_int_equal(vote.statements[0].view, VIEW);
    assert_int_equal(vote.statements[0].sequence, HEIGHT);
}

static void decisions_are_read(void **state)
{
    const struct tc_message m = decode_from(protocol, read_hex(proposal_hex), PROPOSER);
    struct tc_described *described = tc_described_of(protocol);
    struct tc_observation decision;
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(described, slice_of("listening"), &arena, &decision, &err), 0);
    assert_int_equal(tc_described_line(described, slice_of(decision_line), &arena, &decision, &err), 1);
    assert_int_equal(decision.executed.sequence, HEIGHT);
    assert_memory_equal(decision.executed.value.bytes, m.statements[0].value.bytes, HASH_SIZE);
}

static int open_protocol(void **state)
{
    static const char path[] = TC_SOURCE_LUA_DIR "/protocols/hotstuff-rs.lua";
    struct tc_error err = {0};
    tc_arena_init(&arena, (size_t)32 << 20);
    cluster.n = sizeof public_keys / sizeof *public_keys;
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (uint32_t i = 0; i < cluster.n; i++)
        if (tc_keyring_add_foreign_public(env.keys, i, slice_of(public_keys[i]), &err) != 0)
            return -1;
    return tc_keyring_add_foreign(env.keys, VOTER, slice_of(voter_secret), &err) ||
           tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &err);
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
        cmocka_unit_test(a_proposal_carries_signed_votes),
        cmocka_unit_test(a_vote_is_signed),
        cmocka_unit_test(a_second_block_gets_valid_votes),
        cmocka_unit_test(a_vote_for_an_unknown_block_has_its_views_height),
        cmocka_unit_test(decisions_are_read),
    };
    return cmocka_run_group_tests(tests, open_protocol, close_protocol);
}
