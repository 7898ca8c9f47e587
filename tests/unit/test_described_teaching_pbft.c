/* The description of a tutorial's PBFT, held against messages that its nodes sent: JSON over HTTP, nothing is signed.
 */
#include "described_fixture.h"
#include "proxy/wire/http/call.h"

#define LEADER   0
#define VOTER    2
#define CLIENT   4
#define VIEW     0
#define SEQUENCE 1
#define REQUEST  "{\"client\": \"client-1\", \"number\": 1, \"operation\": \"set x 1\"}"
#define DIGEST   "fc6d4cc1501c833d572c1b95eca0f2bc0a54cfbaf32873fc5fef2f2059299fd8"
#define PLACE    "\"view\": 0, \"sequence\": 1, \"digest\": \"" DIGEST "\""
#define PROPOSAL "{" PLACE ", \"request\": " REQUEST "}"
#define VOTE     "{" PLACE ", \"node\": 2}"
#define CHANGE   "{\"view\": 1, \"node\": 2, \"executed\": 1, \"prepared\": [" PROPOSAL "]}"

static const struct tc_protocol *protocol;

/* The frame that the HTTP transport makes of a POST: proxy/wire/http/call.h. */
static struct tc_slice make_post(const char *path, const char *body)
{
    const struct tc_http_call call = {
        .part = TC_CALL_REQUEST, .stream = 1, .path = slice_of(path), .body = slice_of(body)};
    const struct tc_slice frame = {tc_arena_alloc(&arena, tc_call_size(&call)), tc_call_size(&call)};
    assert_non_null(frame.data);
    tc_call_write(&call, (uint8_t *)(uintptr_t)frame.data);
    return frame;
}

static struct tc_message decode_post(const char *path, const char *body, uint16_t from)
{
    const struct tc_message m = decode_from(protocol, make_post(path, body), from);
    assert_string_equal(m.type, path);
    assert_int_equal(m.sender, from);
    assert_int_equal(protocol->verify(protocol, &env, &m.statements[0]), 0);
    assert_encodes(protocol, &m);
    return m;
}

static void expect_place(const struct tc_statement *s)
{
    assert_true(s->has_view && s->has_sequence);
    assert_int_equal(s->view, VIEW);
    assert_int_equal(s->sequence, SEQUENCE);
}

static void expect_digest(const struct tc_value *value, const char *hex)
{
    assert_memory_equal(value->bytes, read_hex(hex).data, TC_VALUE_SIZE);
}

static void a_request_has_the_digest_that_votes_name(void **state)
{
    const struct tc_message m = decode_post("/request", REQUEST, CLIENT);
    assert_int_equal(m.statements[0].kind, TC_KIND_REQUEST);
    expect_digest(&m.statements[0].value, DIGEST);
}

static void a_proposal_belongs_to_its_sender(void **state)
{
    const struct tc_message m = decode_post("/preprepare", PROPOSAL, LEADER);
    assert_int_equal(m.statements[0].kind, TC_KIND_PROPOSE);
    assert_int_equal(m.statements[0].signer, LEADER);
    expect_place(&m.statements[0]);
    expect_digest(&m.statements[0].value, DIGEST);
}

static void votes_have_a_phase(void **state)
{
    const struct tc_message prepare = decode_post("/prepare", VOTE, VOTER),
                            commit = decode_post("/commit", VOTE, VOTER);
    assert_int_equal(prepare.statements[0].phase, TC_PHASE_PREPARE);
    assert_int_equal(commit.statements[0].phase, TC_PHASE_COMMIT);
    expect_place(&commit.statements[0]);
    expect_digest(&commit.statements[0].value, DIGEST);
}

/* Nothing vouches for a vote that another node passes on. */
static void a_relayed_vote_has_no_signer(void **state)
{
    const struct tc_message m = decode_from(protocol, make_post("/commit", VOTE), LEADER);
    assert_int_equal(m.statements[0].signer, TC_NODE_NONE);
}

static void a_view_change_asks_for_a_view(void **state)
{
    const struct tc_message m = decode_post("/viewchange", CHANGE, VOTER);
    assert_int_equal(m.statements[0].kind, TC_KIND_VIEW_CHANGE);
    assert_int_equal(m.statements[0].signer, VOTER);
    assert_int_equal(m.statements[0].view, VIEW + 1);
}

/* An answer has no body. */
static void an_answer_says_nothing(void **state)
{
    const struct tc_http_call call = {
        .part = TC_CALL_ANSWER, .stream = 1, .status = 200, .path = slice_of("/commit"), .body = slice_of("")};
    uint8_t frame[64];
    assert_true(tc_call_size(&call) <= sizeof frame);
    tc_call_write(&call, frame);
    memset(tc_arena_alloc(&arena, 1 << 16), 0xff, 1 << 16); /* memory that was in use before */
    tc_arena_reset(&arena);
    const struct tc_message m = decode_from(protocol, (struct tc_slice){frame, tc_call_size(&call)}, VOTER);
    assert_int_equal(m.statements[0].kind, TC_KIND_OTHER);
    assert_null(m.envelope.base);
    assert_encodes(protocol, &m);
}

static void a_second_proposal_gets_votes(void **state)
{
    const struct tc_message proposal = decode_post("/preprepare", PROPOSAL, LEADER),
                            vote = decode_post("/commit", VOTE, VOTER);
    struct tc_message second = {0}, lie = {0}, signed_lie = {0};
    struct tc_error err = {0};
    assert_int_equal(protocol->perturb(protocol, &env, &proposal, 1, false, &arena, &second, &err), 0);
    const struct tc_value *value = &second.statements[0].value;
    expect_place(&second.statements[0]);
    assert_memory_not_equal(value->bytes, proposal.statements[0].value.bytes, TC_VALUE_SIZE);
    assert_int_equal(protocol->vote_for(protocol, &vote, &second, &arena, &lie), 0);
    assert_int_equal(protocol->sign(protocol, &env, &lie, VOTER, &arena, &signed_lie), 0);
    expect_place(&signed_lie.statements[0]);
    assert_memory_equal(signed_lie.statements[0].value.bytes, value->bytes, TC_VALUE_SIZE);
    assert_int_equal(protocol->verify(protocol, &env, &signed_lie.statements[0]), 0);
}

static void decisions_have_the_digest_of_their_request(void **state)
{
    struct tc_described *described = tc_described_of(protocol);
    struct tc_observation decision;
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(described, slice_of("Committed value: none"), &arena, &decision, &err), 0);
    assert_int_equal(tc_described_line(described, slice_of("Committed value: 1 " REQUEST), &arena, &decision, &err), 1);
    assert_int_equal(decision.executed.sequence, SEQUENCE);
    expect_digest(&decision.executed.value, DIGEST);
}

static int open_protocol(void **state)
{
    static const char path[] = TC_SOURCE_LUA_DIR "/protocols/teaching-pbft.lua";
    struct tc_error err = {0};
    tc_arena_init(&arena, (size_t)32 << 20);
    return tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &err);
}

static int close_protocol(void **state)
{
    tc_arena_free(&arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_has_the_digest_that_votes_name),
        cmocka_unit_test(a_proposal_belongs_to_its_sender),
        cmocka_unit_test(votes_have_a_phase),
        cmocka_unit_test(a_relayed_vote_has_no_signer),
        cmocka_unit_test(a_view_change_asks_for_a_view),
        cmocka_unit_test(an_answer_says_nothing),
        cmocka_unit_test(a_second_proposal_gets_votes),
        cmocka_unit_test(decisions_have_the_digest_of_their_request),
    };
    return cmocka_run_group_tests(tests, open_protocol, close_protocol);
}
