/* Lies that were never sent, or that turncoat could not sign, show nothing. */
#include "../lib/wording.h"
#include "described_fixture.h"
#include "oracles/judge/lies.h"

#define PLAIN  ""
#define MAC    ",\"mac\":\"0123456789abcdef\""
#define DIGEST "00000000000000000000000000000000000000000000000000000000000000"

static struct tc_nodeset forged;
static struct tc_faults faults;
static struct tc_oracle_env oracle_env = {.faults = &faults};
static struct tc_lies lies;
static char text[400];

/* Replica 0 is the traitor, and turncoat has signed for it. */
static void begin(const char *sign)
{
    static unsigned count; /* a name is taken once */
    char file[600];
    (void)snprintf(
        file, sizeof file,
        "local slot = { view = 'view', sequence = 'seq', value = 'digest' }\n"
        "return protocol 'p%u' { summary = 's', schema = json {}, frame = delimited '\\n', type = 'type',\n"
        "  says = { propose = propose(slot), prepare = vote('prepare', slot),\n"
        "    commit = vote('commit', { view = 'of value', sequence = 'of value', value = 'digest' }) }, %s }",
        ++count, sign);
    oracle_env.protocol = describe(file, NULL);
    forged = (struct tc_nodeset){0};
    tc_nodeset_add(&forged, 0);
    faults = (struct tc_faults){.signed_for = forged};
    lies = (struct tc_lies){.forged = &forged};
}

/* Messages of replica 0 and of the first client are forged. `rest`: further members of the JSON object. */
static void deliver(const char *type, uint16_t from, uint16_t to, unsigned sequence, unsigned value, const char *rest)
{
    char line[400];
    (void)snprintf(line, sizeof line, "{\"type\":\"%s\",\"view\":0,\"seq\":%u,\"digest\":\"" DIGEST "%02x\"%s}\n", type,
                   sequence, value, rest);
    struct tc_message m = decode_from(oracle_env.protocol, slice_of(line), from);
    m.to = to;
    m.touched = from == 0 || from == TC_CLIENT_FIRST;
    const struct tc_observation o = {.kind = TC_OBS_MESSAGE,
                                     .message = {.message = &m, .sent = !m.touched, .delivered = true}};
    tc_lies_observe(&lies, &oracle_env, &o);
}

static enum tc_lies_outcome judge(void)
{
    struct tc_text t = tc_text_begin(text, sizeof text);
    return tc_lies_describe(&lies, &t);
}

static void test_what_is_not_signed_needs_no_more_than_effect(void **state)
{
    begin("");
    forged = (struct tc_nodeset){0};
    deliver("propose", 0, 1, 1, 1, MAC); /* corrupted, relabelled or replayed */
    assert_int_equal(judge(), TC_LIES_NONE);
}

static void test_a_lie_must_reach_a_correct_replica(void **state)
{
    begin("");
    deliver("prepare", 1, 2, 1, 1, PLAIN);
    tc_nodeset_add(&faults.signed_for, 3);
    deliver("propose", 0, 3, 1, 1, PLAIN);
    assert_int_equal(judge(), TC_LIES_OPEN);
    assert_wording(text);
    deliver("propose", 0, 1, 1, 1, PLAIN);
    assert_int_equal(judge(), TC_LIES_SHOWN);
}

static void test_a_client_votes_for_a_replica(void **state)
{
    begin("");
    deliver("prepare", TC_CLIENT_FIRST, 0, 1, 1, PLAIN);
    deliver("propose", TC_CLIENT_FIRST, 1, 1, 1, PLAIN);
    assert_int_equal(judge(), TC_LIES_OPEN);
    deliver("prepare", TC_CLIENT_FIRST, 1, 1, 1, PLAIN);
    assert_int_equal(judge(), TC_LIES_SHOWN);
}

static void test_a_second_answer_is_not_delivered(void **state)
{
    const struct tc_observation refusal = {.kind = TC_OBS_NOTE, .not_carried = true, .text = "one answer to each"};
    begin("");
    tc_lies_observe(&lies, &oracle_env, &refusal);
    deliver("prepare", 0, 1, 1, 1, PLAIN);
    assert_int_equal(judge(), TC_LIES_OPEN);
    assert_non_null(strstr(text, refusal.text));
}

static void observe(enum tc_observation_kind kind, uint64_t time_ns, bool is_down)
{
    struct tc_faults next = {.signed_for = forged};
    struct tc_observation o = {.kind = kind, .time_ns = time_ns, .node = 1, .exit = {.asked = true}};
    if (is_down)
        tc_nodeset_add(&next.down, 1);
    if (kind == TC_OBS_FAULTS)
        o.faults = next;
    tc_lies_observe(&lies, &oracle_env, &o);
    faults = next;
}

static void test_a_lie_counts_once_its_receiver_runs(void **state)
{
    for (int is_killed = 0; is_killed < 2; is_killed++) {
        begin("");
        observe(TC_OBS_FAULTS, 0, true);
        deliver("prepare", 0, 1, 1, 1, PLAIN);
        observe(TC_OBS_FAULTS, 1, true);
        assert_int_equal(judge(), TC_LIES_OPEN);
        observe(TC_OBS_FAULTS, 2, false); /* a kill ends the pause, too */
        if (is_killed) {
            observe(TC_OBS_NODE_EXIT, 2, true);
            observe(TC_OBS_FAULTS, 2, true);
            observe(TC_OBS_NODE_UP, 3, false);
        }
        observe(TC_OBS_FAULTS, 4, false);
        observe(TC_OBS_NODE_EXIT, 5, true);
        assert_int_equal(judge(), is_killed ? TC_LIES_OPEN : TC_LIES_SHOWN);
    }
}

static void test_an_unsigned_lie_counts_once_it_is_voted_for(void **state)
{
    begin("");
    deliver("propose", 0, 1, 5, 2, MAC);
    deliver("prepare", 1, 2, 5, 1, MAC); /* another value */
    deliver("prepare", 1, 2, 4, 2, MAC); /* another place */
    deliver("prepare", 2, 1, 5, 2, MAC); /* a replica that was not lied to */
    assert_int_equal(judge(), TC_LIES_OPEN);
    assert_wording(text);
    deliver("prepare", 1, 2, 5, 2, MAC);
    assert_int_equal(judge(), TC_LIES_SHOWN);
}

static void test_an_unsigned_lie_counts_once_it_is_decided(void **state)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = 1, .executed = {.sequence = 5}};
    o.executed.value.state = TC_VALUE_BYTES;
    o.executed.value.bytes[TC_VALUE_SIZE - 1] = 2;
    begin("");
    deliver("propose", 0, 1, 5, 2, MAC);
    tc_lies_observe(&lies, &oracle_env, &o);
    assert_int_equal(judge(), TC_LIES_SHOWN);
}

static void test_a_signed_lie_may_be_refused(void **state)
{
    begin("sign = ed25519 { over = 'digest', into = 'mac', as = 'hex' }");
    deliver("propose", 0, 1, 5, 2, MAC);
    assert_int_equal(judge(), TC_LIES_SHOWN);
}

static void test_votes_for_a_value_without_a_view_are_no_evidence(void **state)
{
    begin("");
    deliver("propose", 1, 2, 5, 1, PLAIN);
    deliver("commit", 2, 1, 5, 1, PLAIN);
    deliver("commit", 0, 1, 5, 2, PLAIN);
    assert_int_equal(judge(), TC_LIES_SHOWN);
    assert_true(tc_lies_prove_nothing(&lies));
    deliver("prepare", 0, 1, 5, 2, PLAIN);
    assert_false(tc_lies_prove_nothing(&lies));
}

static void test_signatures_are_known_by_name_and_size(void **state)
{
    static const struct {
        const char *member;
        bool is_signature;
    } rows[] = {
        {",\"Signature\":\"0123456789abcdef\"", true},
        {",\"leaderSig\":\"0123456789abcdef\"", true},
        {",\"sig_bytes\":[1,2,3,4,5,6,7,8]", true},
        {",\"sig\":{\"r\":\"1\",\"s\":\"2\"}", true},
        {",\"hmac\":81985529216486895", true},
        {",\"signature\":\"\"", false},
        {",\"signer\":\"0123456789abcdef\"", false},
        {",\"design\":\"0123456789abcdef\"", false},
        {",\"signatures\":[\"0123456789abcdef\"]", false},
        {",\"request\":{\"sig\":\"0123456789abcdef\"}", false},
    };
    begin("");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        lies = (struct tc_lies){.forged = &forged};
        deliver("propose", 0, 1, 5, 2, rows[i].member);
        if ((judge() == TC_LIES_OPEN) != rows[i].is_signature)
            fail_msg("%s: %s", rows[i].member, text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_what_is_not_signed_needs_no_more_than_effect),
                                       cmocka_unit_test(test_a_lie_must_reach_a_correct_replica),
                                       cmocka_unit_test(test_a_client_votes_for_a_replica),
                                       cmocka_unit_test(test_a_second_answer_is_not_delivered),
                                       cmocka_unit_test(test_a_lie_counts_once_its_receiver_runs),
                                       cmocka_unit_test(test_an_unsigned_lie_counts_once_it_is_voted_for),
                                       cmocka_unit_test(test_an_unsigned_lie_counts_once_it_is_decided),
                                       cmocka_unit_test(test_a_signed_lie_may_be_refused),
                                       cmocka_unit_test(test_votes_for_a_value_without_a_view_are_no_evidence),
                                       cmocka_unit_test(test_signatures_are_known_by_name_and_size)};
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
