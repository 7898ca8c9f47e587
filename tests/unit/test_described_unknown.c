/* What a description cannot read is unknown: it is neither 0 nor equal to something else, and it is reported. */
#include "described_fixture.h"

#include "proxy/base/nodeset.h"
#include "proxy/nodes/diagnose/unread.h"

#define HEX_A "a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1fb"
#define HEX_B "a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1ff"
#define BYTES                                                                                                          \
    "161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161,161," \
    "161,161,161"
#define LONG "transfer from=account-0001 to=account-0002 amount="
#define SLOT "view = 'view', sequence = 'seq', value = 'digest'"

/* JSON lines with these rows, and other entries of the file. */
static struct tc_described *describe_json(const char *rows, const char *more)
{
    static unsigned count;
    char text[1024];
    snprintf(
        text, sizeof text,
        "return protocol 'unknown-%u' { schema = json {}, frame = delimited '\\n', type = 'kind', says = { %s }, %s }",
        ++count, rows, more);
    struct tc_described *p = tc_described_of(describe(text, NULL));
    tc_described_reset(p, 1);
    return p;
}

/* A message of replica 1 with these members. */
static struct tc_message receive(struct tc_described *p, const char *kind, const char *members)
{
    char line[1024];
    snprintf(line, sizeof line, "{\"kind\":\"%s\",%s}\n", kind, members);
    for (char *at = line; (at = strchr(at, '\''));)
        *at = '"';
    return decode_from(&p->base, tc_arena_copy(&arena, slice_of(line)), 1);
}

static struct tc_statement read_vote(struct tc_described *p, const char *members)
{
    return receive(p, "vote", members).statements[0];
}

static struct tc_message vote_with(struct tc_described *p, const char *kind, const char *digest)
{
    char members[512];
    snprintf(members, sizeof members, "'view':0,'seq':1,'digest':%s", digest);
    return receive(p, kind, members);
}

static bool are_equal(struct tc_described *p, const char *a, const char *b)
{
    const struct tc_statement x = vote_with(p, "vote", a).statements[0], y = vote_with(p, "vote", b).statements[0];
    assert_true(x.value.state == TC_VALUE_BYTES && y.value.state == TC_VALUE_BYTES && x.slot != 0);
    return memcmp(x.value.bytes, y.value.bytes, TC_VALUE_SIZE) == 0;
}

/* NULL: nothing is reported. */
static void expect_unread(const struct tc_described *p, const char *expected)
{
    char text[TC_UNREAD_SIZE];
    const char *found = tc_audit_ask(&p->base, TC_AUDIT_UNREAD, text);
    if (expected ? !found || !strstr(found, expected) : found != NULL)
        fail_msg("expected \"%s\", found \"%s\"", expected ? expected : "", found ? found : "");
}

static const char *const different[][2] = {
    {"'" HEX_A "'", "'" HEX_B "'"},
    {"'0x" HEX_A "'", "'0x" HEX_B "'"},
    {"'" HEX_A HEX_A "'", "'" HEX_A HEX_B "'"},
    {"'oaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhofs'", "'oaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhof8'"},
    {"[" BYTES ",251]", "[" BYTES ",255]"},
    {"{'hash':'" HEX_A "','parts':{'total':1}}", "{'hash':'" HEX_A "','parts':{'total':2}}"},
    {"'" LONG "1'", "'" LONG "2'"},
    {"'transfer-account-00001'", "'transfer-account-00002'"},
    {"7", "8"},
    /* Votes cannot be made for the rest. */
    {"[1]", "[1,0]"},
    {"[1,2,300]", "[1,3,300]"},
    {"['a','b']", "['a','c']"},
    {"[{'op':'a'},{'op':'b'}]", "[{'op':'a'},{'op':'c'}]"},
    {"{'a':'x'}", "{'b':'x'}"},
    {"{'a':1.5}", "{'a':2.5}"},
};
#define WRITABLE 9

static void test_values_are_compared_whole(void **state)
{
    struct tc_described *p = describe_json("vote = vote('commit', { " SLOT " })", "");
    for (size_t i = 0; i < sizeof different / sizeof *different; i++) {
        assert_false(are_equal(p, different[i][0], different[i][1]));
        assert_true(are_equal(p, different[i][0], different[i][0]));
    }
    assert_true(are_equal(p, "'" HEX_A "'", "'0x" HEX_A "'"));
    assert_true(are_equal(p, "'" HEX_A "'", "[" BYTES ",-5]"));
    assert_true(are_equal(p, "'" HEX_A "'", "'oaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhoaGhofs='"));
    assert_true(are_equal(p, "{'a':1,'b':2}", "{ 'b': 2, 'a': 1 }"));
    expect_unread(p, NULL);
    p = describe_json("vote = vote('commit', { view = 'view', value = 'digest[1]' })", "");
    assert_true(are_equal(p, "['a','b']", "['a','c']"));
    p = describe_json("vote = vote('commit', { view = 'view', value = 'digest.op' })", "");
    assert_false(are_equal(p, "[{'op':'a'},{'op':'b'}]", "[{'op':'a'},{'op':'c'}]"));
}

static void test_a_vote_is_made_in_each_spelling(void **state)
{
    struct tc_described *p = describe_json("vote = vote('commit', { " SLOT " }), block = propose { " SLOT " }", "");
    for (size_t i = 0; i < WRITABLE; i++) {
        const struct tc_message vote = vote_with(p, "vote", different[i][0]);
        const struct tc_message proposal = vote_with(p, "block", different[i][1]);
        struct tc_message out;
        assert_int_equal(p->base.vote_for(&p->base, &vote, &proposal, &arena, &out), 0);
        assert_same_bytes(out.frame, vote_with(p, "vote", different[i][1]).frame);
    }
}

static void test_fields_functions_and_decisions_agree(void **state)
{
    struct tc_described *p = describe_json("vote = vote('commit', { " SLOT
                                           " }), block = propose { value = function(m) return m.digest end }",
                                           "decided = log('^decided (%d+) (.*)', function(s, m) return { sequence = s, "
                                           "value = from_json(m).digest } end)");
    for (size_t i = 0; i < WRITABLE; i++) {
        const struct tc_message vote = vote_with(p, "vote", different[i][0]);
        const uint8_t *value = vote.statements[0].value.bytes;
        struct tc_observation o;
        struct tc_error err = {0};
        char line[600];
        assert_memory_equal(vote_with(p, "block", different[i][0]).statements[0].value.bytes, value, TC_VALUE_SIZE);
        snprintf(line, sizeof line, "\033[1;32mdecided\033[0m 4 %.*s\r", (int)vote.frame.len - 1, vote.frame.data);
        assert_int_equal(tc_described_line(p, slice_of(line), &arena, &o, &err), 1);
        assert_memory_equal(o.executed.value.bytes, value, TC_VALUE_SIZE);
    }
}

static void test_the_beginning_of_a_long_digest_names_it(void **state)
{
    struct tc_described *p =
        describe_json("block = propose { " SLOT " }",
                      "decided = log('%x+', function(d) return { sequence = 1, value = prefix(from_hex(d)) } end)");
    const struct tc_value value = vote_with(p, "block", "'" HEX_A HEX_B "'").statements[0].value;
    static const char *const lines[] = {"a1a1a1a1", HEX_A, HEX_A HEX_B};
    for (size_t i = 0; i < 3; i++) {
        struct tc_observation o;
        struct tc_error err = {0};
        assert_int_equal(tc_described_line(p, slice_of(lines[i]), &arena, &o, &err), 1);
        assert_memory_equal(o.executed.value.bytes, value.bytes, TC_VALUE_SIZE);
    }
}

static void test_a_beginning_that_two_proposals_share_names_neither(void **state)
{
    struct tc_described *p =
        describe_json("block = propose { " SLOT " }",
                      "decided = log('%x+', function(d) return { sequence = 1, value = prefix(from_hex(d)) } end)");
    const struct tc_value first = vote_with(p, "block", "'a1a1a1a1a1a1a1a1'").statements[0].value;
    vote_with(p, "block", "'a1a1a1a1b2b2b2b2'");
    struct tc_observation o = {0};
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(p, slice_of("a1a1a1a1"), &arena, &o, &err), 1);
    assert_int_equal(o.executed.value.state, TC_VALUE_ABSENT);
    assert_int_equal(tc_described_line(p, slice_of("a1a1a1a1a1"), &arena, &o, &err), 1);
    assert_memory_equal(o.executed.value.bytes, first.bytes, TC_VALUE_SIZE);
}

/* On a running cluster, turncoat may see a proposal only after some replicas have decided it. */
static void test_a_late_proposal_makes_no_fork_of_equal_lines(void **state)
{
    struct tc_described *p =
        describe_json("block = propose { " SLOT " }",
                      "decided = log('%x+', function(d) return { sequence = 1, value = prefix(from_hex(d)) } end)");
    struct tc_observation before, after;
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(p, slice_of("a1a1a1a1"), &arena, &before, &err), 1);
    vote_with(p, "block", "'" HEX_A "'");
    assert_int_equal(tc_described_line(p, slice_of("a1a1a1a1"), &arena, &after, &err), 1);
    assert_memory_equal(after.executed.value.bytes, before.executed.value.bytes, TC_VALUE_SIZE);
    assert_int_equal(tc_described_line(p, slice_of("b2b2b2b2"), &arena, &after, &err), 1);
    assert_memory_not_equal(after.executed.value.bytes, before.executed.value.bytes, TC_VALUE_SIZE);
}

static void test_a_decision_may_lack_its_value(void **state)
{
    struct tc_described *p =
        describe_json("block = propose { " SLOT " }", "decided = log('(%a+) (%x*)', function(origin, d) return { "
                                                      "sequence = 9, origin = origin, value = d:match '.+' } end)");
    struct tc_observation o = {0};
    struct tc_error err = {0};
    assert_int_equal(tc_described_line(p, slice_of("transferred "), &arena, &o, &err), 1);
    assert_int_equal(o.executed.origin, TC_EXEC_TRANSFERRED);
    assert_int_equal(o.executed.value.state, TC_VALUE_ABSENT);
    assert_int_equal(tc_described_line(p, slice_of("transferred a1"), &arena, &o, &err), 1);
    assert_int_equal(o.executed.origin, TC_EXEC_TRANSFERRED);
    assert_int_equal(o.executed.value.state, TC_VALUE_BYTES);
    assert_int_equal(tc_described_line(p, slice_of("executed a1"), &arena, &o, &err), 1);
    assert_int_equal(o.executed.origin, TC_EXEC_EXECUTED);
    assert_int_equal(tc_described_line(p, slice_of("executed "), &arena, &o, &err), 1);
    assert_int_equal(o.executed.origin, TC_EXEC_EXECUTED);
    assert_int_equal(o.executed.value.state, TC_VALUE_ABSENT);
}

static void test_numbers_are_read_or_unknown(void **state)
{
    static const char *const twelve[] = {"12", "'12'", "'0xc'", "12.0"};
    static const char *const others[] = {
        "12.5", "'twelve'", "''", "true", "[12]", "{'n':12}", "'18446744073709551616'"};
    struct tc_described *p = describe_json("vote = vote('commit', { " SLOT " })", "");
    char members[128];
    for (size_t i = 0; i < sizeof twelve / sizeof *twelve; i++) {
        snprintf(members, sizeof members, "'view':0,'digest':'a','seq':%s", twelve[i]);
        const struct tc_statement s = read_vote(p, members);
        assert_true(s.has_sequence && s.sequence == 12 && s.slot != 0);
    }
    expect_unread(p, NULL);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        snprintf(members, sizeof members, "'view':0,'digest':'a','seq':%s", others[i]);
        const struct tc_statement s = read_vote(p, members);
        assert_true(!s.has_sequence && s.slot == 0);
    }
    expect_unread(p, "says.vote.sequence: expected a whole number, found 12.5");
}

static void test_misspelt_names_are_reported(void **state)
{
    static const struct {
        const char *rows, *more, *expected;
        bool has_slot;
    } cases[] = {
        {"vote = vote('commit', { " SLOT " }, { sequence = 'seq_number' })", "", "'seq_number': did you mean 'seq'?",
         false},
        {"vote = vote('commit', { " SLOT " }, { view = 'round' })", "", "'round': found kind, view, seq, digest",
         false},
        {"vote = vote('commit', { " SLOT " }, { value = 'digets' })", "", "'digets': did you mean 'digest'?", false},
        {"vote = vote('commit', { " SLOT ", signer = 'nod' })", "", "'nod': did you mean 'node'?", false},
        {"vote = vote('commit', { " SLOT " })", "sender = 'nodes'", "'nodes': did you mean 'node'?", false},
        {"vote = vote('commit', { " SLOT " }, { sequence = function() end })", "", "the function returned nothing",
         false},
        {"vote = vote('commit', { " SLOT " }, { value = function(m) return encode(m.hash) end })", "",
         "says.vote.value failed on 64 bytes ('{\"k", false},
        {"vote = vote('commit', { " SLOT " })", "sign = ed25519 { over = 'digest', into = 'sgi' }", "'sgi'", true},
        {"vote = vote('commit', { " SLOT ", signer = 'node' })", "node = function(i) return i + 1 end", "node =", true},
        {"vot = vote('commit', { " SLOT " })", "", "did you mean 'vote'?", false},
        {"commit = vote('commit', { " SLOT " }), ack = other {}", "",
         "no message is a 'commit', but 'vote' has no entry", false},
        {"vote = vote('commit', { " SLOT " }), late = vote('decide', { " SLOT " })", "", NULL, true},
        {"ack = other {}", "", NULL, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_described *p = describe_json(cases[i].rows, cases[i].more);
        for (int k = 0; k < 20; k++) {
            const struct tc_statement s = read_vote(p, "'view':3,'seq':5,'digest':'a','node':1,'sig':'b'");
            assert_int_equal(s.slot != 0, cases[i].has_slot);
            assert_int_not_equal(p->base.verify(&p->base, &env, &s), TC_ESIGNATURE);
            receive(p, "ack", "'seq':5");
        }
        expect_unread(p, cases[i].expected);
    }
}

static void test_votes_of_another_type_are_reported(void **state)
{
    static const char *const cases[][2] = {{"[3] = 'V'", "no frame is a V, but those of the kind 2 have no type"},
                                           {"[2] = 'W'", "no message is a 'V' or another vote"},
                                           {"[2] = 'V'", NULL}};
    for (size_t i = 0; i < 3; i++) {
        char text[512];
        snprintf(text, sizeof text,
                 "return protocol 'kinds-%zu' { frame = length { bytes = 1, head = 'kind: u8' },"
                 "schema = layout('borsh', 'struct P { n: u8 } struct V { n: u8 } struct W { n: u8 }'),"
                 "message = { by = 'frame.kind', [1] = 'P', %s }, says = { P = propose {}, V = vote('commit', {}) } }",
                 i, cases[i][0]);
        struct tc_described *p = tc_described_of(describe(text, NULL));
        tc_described_reset(p, 1);
        for (int k = 0; k < 60; k++)
            decode_from(&p->base, read_hex(k % 3 == 0 ? "020107" : k % 3 == 1 ? "020207" : "020907"), 1);
        expect_unread(p, cases[i][1]);
    }
}

static void test_zero_may_be_left_out(void **state)
{
    struct tc_described *p = describe_json("vote = vote('commit', { " SLOT ", signer = 'node' })", "");
    struct tc_statement s = read_vote(p, "'seq':1,'digest':'a','node':1,'timestamp':77");
    assert_true(s.has_view && s.view == 0 && s.slot != 0);
    expect_unread(p, NULL);
    read_vote(p, "'view':1,'seq':2,'digest':'a','node':1");
    s = read_vote(p, "'size':9");
    assert_true(s.has_view && s.has_sequence && s.view == 0 && s.sequence == 0 && s.value.state == TC_VALUE_NIL);
    expect_unread(p, NULL);
}

static void test_signers_without_signatures_cannot_be_verified(void **state)
{
    struct tc_described *p = describe_json("qc = certificate('commit', { " SLOT ", signers = 'by[].node' })", "");
    const struct tc_message m = receive(p, "qc", "'view':1,'seq':1,'digest':'a','by':[{},{'node':1},{'node':3}]");
    assert_int_equal(tc_nodeset_count(&m.statements[0].signers), 3);
    assert_int_equal(p->base.verify(&p->base, &env, &m.statements[0]), TC_EKEY);
    expect_unread(p, NULL);
}

static void test_names_may_have_zero_bytes(void **state)
{
    const struct tc_protocol *p =
        describe("return protocol 'zero-names' { schema = layout('borsh', 'struct V { view: u8, who: [u8; 3] } struct "
                 "M { v: V }'),"
                 "frame = length { bytes = 1 }, message = 'M', node = { 'a\\0b', 'a\\0c' },"
                 "says = { M = new_view { view = 'v.view', signer = 'v.who' }, V = view_change { view = 'view' } } }",
                 NULL);
    const struct tc_message m = decode_from(p, read_hex("0401610063"), 0);
    assert_int_equal(m.statements[0].signer, TC_NODE_NONE);
    assert_int_equal(decode_from(p, read_hex("0401610063"), 1).statements[0].signer, 1);
    assert_int_equal(p->verify(p, &env, &m.statements[0]), 0);
    assert_int_equal(p->verify(p, &env, &m.statements[1]), TC_EKEY);
}

/* ---- endpoints ---- */

static char told[256];

static void tell(void *self, const struct tc_observation *o)
{
    static const char *const marks[] = {
        [TC_EXEC_EXECUTED] = "", [TC_EXEC_REPLAYED] = "late ", [TC_EXEC_TRANSFERRED] = "to "};
    const size_t len = strlen(told);
    snprintf(told + len, sizeof told - len, "%s%u;", marks[o->executed.origin], (unsigned)o->executed.sequence);
}

static void expect_told(struct tc_rpc *rpc, const char *body, const char *expected)
{
    struct tc_error err = {0};
    told[0] = '\0';
    assert_int_equal(tc_described_endpoint.answer(rpc, slice_of(body), tell, NULL, &err), 0);
    assert_string_equal(told, expected);
}

static void test_an_endpoint_lists_decisions_in_any_order(void **state)
{
    struct tc_described *p =
        describe_json("", "decided = endpoint('/', function(body) local all = {} "
                          "for s in body:gmatch('%d+') do all[#all + 1] = { sequence = s, value = s } end "
                          "return all end)");
    const struct tc_protocol_env own = {.cluster = &cluster, .protocol = &p->base};
    struct tc_rpc *rpc = tc_described_endpoint.create(&own, 0, true);
    expect_told(rpc, "", "");
    expect_told(rpc, "3 2 1", "1;2;3;");
    expect_told(rpc, "5 3 4 2", "4;5;");
    expect_told(rpc, "7 5", "");
    expect_told(rpc, "7 5 6", "6;7;");
    expect_told(rpc, "11 10", "to 9;10;11;");
    expect_told(rpc, "11 8", "late 8;");
    for (int i = 0; i < 10; i++)
        expect_told(rpc, "11 13", "");
    expect_told(rpc, "11 13", "13;"); /* a gap in the replica's log */
    tc_described_endpoint.destroy(rpc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_values_are_compared_whole),
        cmocka_unit_test(test_a_vote_is_made_in_each_spelling),
        cmocka_unit_test(test_fields_functions_and_decisions_agree),
        cmocka_unit_test(test_the_beginning_of_a_long_digest_names_it),
        cmocka_unit_test(test_a_late_proposal_makes_no_fork_of_equal_lines),
        cmocka_unit_test(test_a_decision_may_lack_its_value),
        cmocka_unit_test(test_a_beginning_that_two_proposals_share_names_neither),
        cmocka_unit_test(test_numbers_are_read_or_unknown),
        cmocka_unit_test(test_misspelt_names_are_reported),
        cmocka_unit_test(test_votes_of_another_type_are_reported),
        cmocka_unit_test(test_zero_may_be_left_out),
        cmocka_unit_test(test_signers_without_signatures_cannot_be_verified),
        cmocka_unit_test(test_names_may_have_zero_bytes),
        cmocka_unit_test(test_an_endpoint_lists_decisions_in_any_order),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
