/* Statements inside statements, phases from fields, nil values, parents, bitmaps, and messages made from nothing. */
#include "proxy/wire/described/parts.h"

#include "described_fixture.h"
#include "proxy/base/cursor.h"
#include "proxy/base/names.h"
#include "proxy/wire/keys/keys.h"

#define JSON(name) "return protocol '" name "' { schema = json { }, frame = delimited '\\n', type = 't',\n"
#define SLOT       "view = 'v', sequence = 's', value = 'x'"

/* The statements as "kind/phase view.sequence signer ^parent", joined by ", ". */
static void assert_says(const struct tc_protocol *p, const struct tc_message *m, const char *expected)
{
    char text[1024] = "", node[8];
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        const size_t len = strlen(text);
        snprintf(text + len, sizeof text - len, "%s%s%s%s %d.%d %s ^%d", i > 0 ? ", " : "", tc_kind_name(s->kind),
                 s->phase ? "/" : "", tc_protocol_phase_name(p, s->phase), s->has_view ? (int)s->view : -1,
                 s->has_sequence ? (int)s->sequence : -1, tc_node_name(s->signer, node), (int16_t)s->parent);
    }
    assert_string_equal(text, expected);
}

static const struct tc_reading *get_reading(const struct tc_protocol *p, const struct tc_message *m, enum tc_item item)
{
    return &tc_described_of(p)->audits[m->statements[0].type].items[item];
}

/* ---- JSON ---- */

static void test_objects_and_texts_are_carried(void **state)
{
    const struct tc_protocol *p =
        describe(JSON("objects") "sender = 'by', says = { p = propose { " SLOT " }, e = vote('echo', { " SLOT " }),\n"
                                 "  c = view_change { view = 'v', carries = { ['seen[]'] = 'p', raw = true,\n"
                                 "    proof = certificate('echo', { carries = { votes = 'e' } }),\n"
                                 "    next = propose { view = 'of carrier', sequence = 's', value = 'x' } } } } }",
                 NULL);
    const struct tc_message plain = decode_json(p, "{'t':'e','v':1,'s':7,'x':'a','by':2}", 2);
    struct tc_message m = decode_json(p,
                                      "{'t':'c','v':2,'by':1,'seen':[{'v':0,'s':6,'x':'b'},{'v':1,'s':7,'x':'a'}],"
                                      "'next':{'s':8,'x':'c'},'proof':{'votes':[{'v':1,'s':7,'x':'a','by':2},"
                                      "{'v':1,'s':7,'x':'a','by':3}]}}",
                                      1);
    assert_says(p, &m,
                "view_change 2.-1 1 ^-1, propose 2.8 - ^0, certificate/echo 1.7 - ^0, vote/echo 1.7 - ^2, "
                "vote/echo 1.7 - ^2, propose 0.6 - ^0, propose 1.7 - ^0");
    assert_int_equal(m.statements[2].signers.words[0], 0xc);
    assert_memory_equal(&m.statements[2].value, &plain.statements[0].value, sizeof(struct tc_value));
    assert_int_equal(m.statements[3].slot, plain.statements[0].slot);
    assert_encodes(p, &m);

    m = decode_json(p, "{'t':'c','v':2,'by':1,'raw':'{\\'t\\':\\'e\\',\\'v\\':3,\\'s\\':4,\\'x\\':\\'a\\'}'}", 1);
    assert_says(p, &m, "view_change 2.-1 1 ^-1, vote/echo 3.4 - ^0");
    m = decode_json(p, "{'t':'c','v':2,'by':1,'raw':'eyJ0IjoiZSIsInYiOjUsInMiOjYsIngiOiJhIn0='}", 1);
    assert_says(p, &m, "view_change 2.-1 1 ^-1, vote/echo 5.6 - ^0");
    assert_int_equal(get_reading(p, &m, TC_ITEM_CARRIES)->unknown, 0);
    m = decode_json(p, "{'t':'c','v':2,'by':1,'raw':'{','seen':[5]}", 1);
    assert_says(p, &m, "view_change 2.-1 1 ^-1, other -1.-1 - ^0, other -1.-1 - ^0");
    assert_int_equal(get_reading(p, &m, TC_ITEM_CARRIES)->unknown, 2);
}

static void test_nesting_is_limited(void **state)
{
    const struct tc_protocol *p = describe(JSON("deep") "says = { c = sync { carries = { ['in'] = 'c' } } } }", NULL);
    char text[256] = "";
    struct tc_message m = {0};
    for (size_t i = 0; i <= 14; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s",
                 i < 14 ? "{\"t\":\"c\",\"in\":" : "{}}}}}}}}}}}}}}}\n");
    assert_int_equal(p->decode(p, slice_of(text), &arena, &m), TC_ELIMIT);
    assert_int_equal(decode_json(p, "{'t':'c','in':{'in':{'in':{'a':1}}}}", 0).statement_count, 4);
}

static void test_a_further_row_reads_the_same_message(void **state)
{
    const struct tc_protocol *p = describe(
        JSON(
            "same") "says = { n = new_view { view = 'v', carries = { ['.'] = {\n"
                    "  vote('commit', { when = 'last.x', view = 'last.v', value = 'last.x', signer = 'of carrier' }),\n"
                    "  view_change { when = function(m) return m.late end, view = 'of carrier' } } } } } }",
        NULL);
    struct tc_message m = decode_json(p, "{'t':'n','v':4,'late':false}", 2);
    assert_says(p, &m, "new_view 4.-1 2 ^-1");
    m = decode_json(p, "{'t':'n','v':4,'late':true,'last':{'v':3,'x':'a'}}", 2);
    assert_says(p, &m, "new_view 4.-1 2 ^-1, vote/commit 3.-1 2 ^0, view_change 4.-1 - ^0");
}

static void test_phases_from_a_field(void **state)
{
    const struct tc_protocol *p = describe(
        JSON("steps") "phases = { 'echo', 'ready', 'commit' }, says = {\n"
                      "  v = vote { " SLOT ", phase = 'k', phases = { [0] = 'echo', R = 'ready' } },\n"
                      "  w = vote { " SLOT ", phase = function(m) return m.k end, phases = { 'ready', 'commit' } } } }",
        NULL);
    struct tc_message ready = decode_json(p, "{'t':'v','k':'R','v':1,'s':2,'x':'a'}", 0), m;
    assert_says(p, &ready, "vote/ready 1.2 0 ^-1");
    m = decode_json(p, "{'t':'v','v':1,'s':2,'x':'a'}", 0); /* 0 is left out */
    assert_says(p, &m, "vote/echo 1.2 0 ^-1");
    assert_string_equal(m.type, ready.type);
    assert_int_not_equal(m.statements[0].slot, ready.statements[0].slot);
    m = decode_json(p, "{'t':'w','k':2,'v':1,'s':2,'x':'a'}", 0);
    assert_says(p, &m, "vote/commit 1.2 0 ^-1");
    m = decode_json(p, "{'t':'w','k':'ready','v':1,'s':2,'x':'a'}", 0);
    assert_says(p, &m, "vote/ready 1.2 0 ^-1");
    m = decode_json(p, "{'t':'v','k':9,'v':1,'s':2,'x':'a'}", 0);
    assert_says(p, &m, "other -1.-1 0 ^-1");
    assert_string_equal(tc_described_of(p)->audits[1].items[TC_ITEM_PHASE].sample, "9");
    assert_int_equal(tc_protocol_phase_rank(p, (enum tc_phase)tc_protocol_phase_find(p, "ready")), 2);
    assert_int_equal(tc_protocol_phase_rank(p, TC_PHASE_COMMIT), 3);
}

static void test_ten_phases_of_its_own(void **state)
{
    const struct tc_protocol *p = describe("local says = {}\nfor i = 1, 10 do says[i] = vote('step' .. i, { " SLOT
                                           " }) end\n" JSON("ten") "says = says }",
                                           NULL);
    const struct tc_message m = decode_json(p, "{'t':10,'v':1,'s':2,'x':'a'}", 0);
    assert_says(p, &m, "vote/step10 1.2 0 ^-1");
    assert_int_equal(tc_protocol_phase_find(p, "step11"), -1);
    assert_int_equal(tc_protocol_phase_rank(p, m.statements[0].phase), 1); /* their order is not stated */
}

static void test_nil_parents_hello_and_cost(void **state)
{
    const struct tc_protocol *p =
        describe(JSON("chain") "null = 'none', rounds = true, says = {\n"
                               "  h = other { hello = true, signer = 'id' },\n"
                               "  p = propose { " SLOT ", parent = 'up', cost = function(n) return n - 1 end },\n"
                               "  v = vote('commit', { view = 'v', value = 'x', null = -1, cost = function(n) return n "
                               "* n end }),\n"
                               "  w = vote('prepare', { view = 'v', value = function() return NIL end }) } }",
                 NULL);
    struct tc_value parent;
    uint64_t by_row[5];
    uint16_t node;
    const struct tc_message first = decode_json(p, "{'t':'p','v':0,'s':1,'x':'a'}", 0),
                            second = decode_json(p, "{'t':'p','v':0,'s':2,'x':'none','up':'a'}", 0),
                            hello = decode_json(p, "{'t':'h','id':2}", TC_NODE_NONE);
    assert_false(p->parent(p, &first, &parent));
    assert_true(p->parent(p, &second, &parent));
    assert_memory_equal(&parent, &first.statements[0].value, sizeof parent);
    assert_int_equal(second.statements[0].value.state, TC_VALUE_NIL);
    assert_int_equal(decode_json(p, "{'t':'v','v':0,'x':-1}", 0).statements[0].value.state, TC_VALUE_NIL);
    assert_int_equal(decode_json(p, "{'t':'v','v':0,'x':'none'}", 0).statements[0].value.state, TC_VALUE_BYTES);
    assert_int_equal(decode_json(p, "{'t':'w','v':0}", 0).statements[0].value.state, TC_VALUE_NIL);
    assert_int_equal(p->hello(p, &hello, &node), 0);
    assert_int_equal(node, 2);
    assert_int_equal(p->hello(p, &first, &node), TC_EMALFORMED);
    assert_int_equal(p->cost(p, 4, by_row), 19);
    assert_int_equal(by_row[3], 16);
    assert_true(p->views_restart);
}

/* Each bitmap holds the replicas 0, 2 and 9, and is changed to 1 and 17. */
static void test_bitmaps(void **state)
{
    static const struct {
        const char *options, *bits, *changed;
    } forms[] = {
        {"{}", "517", "131074"},
        {"{}", "'1010000001'", "\"010000000000000001\""},
        {"{}", "'x_x______x'", "\"_x_______________x\""},
        {"{}", "[5,2]", "[2,0,2]"},
        {"{ word = 64 }", "[517]", "[131074]"},
        {"{ order = 'msb' }", "[160,64]", "[64,0,64]"},
        {"{ as = 'hex', order = 'big' }", "'0205'", "\"020002\""},
        {"{ as = 'base64' }", "'BQI='", "\"AgAC\""},
        {"{}", "[true,false,true,false,false,false,false,false,false,true]", "[false,true,false,"},
    };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        char text[400];
        struct tc_slice frame;
        snprintf(text, sizeof text,
                 JSON("bits%zu") "says = { q = certificate('commit', { " SLOT ", signers = bitmap('b', %s) }) } }", i,
                 forms[i].options);
        const struct tc_protocol *p = describe(text, NULL);
        snprintf(text, sizeof text, "{'t':'q','v':1,'s':2,'x':'a','b':%s}", forms[i].bits);
        struct tc_message m = decode_json(p, text, 0);
        assert_int_equal(m.statements[0].signers.words[0], 517);
        assert_int_equal(tc_bitmap_write(&tc_described_of(p)->description->says[0], m.parts, m.statements[0].fields,
                                         &(struct tc_nodeset){{131074}}, &arena),
                         0);
        assert_int_equal(p->encode(p, &m, &arena, &frame), 0);
        snprintf(text, sizeof text, "%.*s", (int)frame.len, (const char *)frame.data);
        assert_non_null(strstr(text, forms[i].changed));
        assert_int_equal(decode_from(p, frame, 0).statements[0].signers.words[0], 131074);
        m = decode_json(p, "{'t':'q','v':1,'s':2,'x':'a','b':'no bits'}", 0);
        assert_int_equal(get_reading(p, &m, TC_ITEM_SIGNERS)->unknown, 1);
    }
}

/* ---- protobuf in signed envelopes ---- */

static const char types[] =
    "syntax = \"proto3\";\n"
    "enum Step { NONE = 0; PREVOTE = 1; PRECOMMIT = 2; }\n"
    "message Envelope { uint32 type = 1; uint32 sender = 2; bytes body = 3; bytes signature = 4; }\n"
    "message Vote { uint64 view = 1; bytes block = 2; Step step = 3; }\n"
    "message Entry { uint32 signer = 1; bytes signature = 2; }\n"
    "message Quorum { uint64 view = 1; bytes block = 2; Step step = 3; repeated Entry entries = 4; }\n"
    "message Bits { uint64 view = 1; bytes block = 2; bytes bits = 3; repeated bytes signatures = 4; }\n"
    "message Proof { repeated Envelope votes = 1; }\n"
    "message Data { uint64 view = 1; Quorum high = 2; }\n"
    "message Change { uint64 view = 1; Proof proof = 2; bytes packed = 3; bytes data = 4; bytes bits = 5; }\n";

static const char signed_text[] =
    "local function over(m, c) return c.node .. '/' .. m.view .. m.block end\n"
    "return protocol 'envelopes' { schema = proto { 'types.proto' }, frame = length { bytes = 4 },\n"
    "  layers = { 'Envelope.body' }, type = 'type', sender = 'Envelope.sender',\n"
    "  sign = ed25519 { over = 'Envelope.body', into = 'Envelope.signature' },\n"
    "  says = {\n"
    "    [1] = vote { message = 'Vote', view = 'view', value = 'block', phase = 'step',\n"
    "                 phases = { PREVOTE = 'prevote', PRECOMMIT = 'precommit' },\n"
    "                 sign = ed25519 { over = over, into = 'Envelope.signature' } },\n"
    "    [2] = view_change { message = 'Change', view = 'view', carries = { packed = true,\n"
    "      data = sync { message = 'Data', view = function(m, c) return m.view + c.envelope.sender end },\n"
    "      bits = certificate('precommit', { message = 'Bits', view = 'view', value = 'block', signers = bitmap "
    "'bits',\n"
    "                                        sign = ed25519 { over = over, into = 'signatures[]' } }) } },\n"
    "    Proof  = certificate('prevote', { carries = { votes = true } }),\n"
    "    Quorum = certificate { view = 'view', value = 'block', phase = 'step', phases = { 'prevote' },\n"
    "      signers = 'entries[].signer', sign = ed25519 { over = over, into = 'entries[].signature' } } } }";

static const struct tc_protocol *envelopes;

static int open_envelopes(void **state)
{
    struct tc_error err = {0};
    char secret[65];
    if (open_folder(state) != 0)
        return -1;
    envelopes = describe(signed_text, types);
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (unsigned node = 0; node < 4; node++) {
        snprintf(secret, sizeof secret, "%064x", node + 7);
        assert_int_equal(tc_keyring_add_foreign(env.keys, node, slice_of(secret), &err), 0);
    }
    return 0;
}

static int close_envelopes(void **state)
{
    tc_keyring_free(env.keys);
    return close_folder(state);
}

static void set_field(struct tc_fields fields, const char *name, size_t index, struct tc_field_value value)
{
    value.type = tc_fields_type(fields, name);
    value.int_value = (int64_t)value.uint_value;
    assert_int_equal(tc_fields_set(fields, name, index, &value, &arena), 0);
}

static struct tc_message build(const char *type, uint64_t view)
{
    struct tc_message m;
    assert_int_equal(envelopes->build(envelopes, type, &arena, &m), 0);
    set_field(m.statements[0].fields, "view", 0, (struct tc_field_value){.uint_value = view});
    return m;
}

static struct tc_message sign(const struct tc_message *m, uint16_t node)
{
    struct tc_message out;
    assert_int_equal(envelopes->sign(envelopes, &env, m, node, &arena, &out), 0);
    return decode_from(envelopes, out.frame, node);
}

static struct tc_message make_vote(uint16_t node, uint64_t step)
{
    const struct tc_message m = build("Vote", 5);
    set_field(m.statements[0].fields, "block", 0, (struct tc_field_value){.bytes = slice_of("block")});
    set_field(m.statements[0].fields, "step", 0, (struct tc_field_value){.uint_value = step});
    return sign(&m, node);
}

static void assert_verifies(const struct tc_message *m, uint32_t forged)
{
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (m->statements[i].kind == TC_KIND_VOTE || i == 0)
            assert_int_equal(envelopes->verify(envelopes, &env, &m->statements[i]), i == forged ? TC_ESIGNATURE : 0);
}

static void test_envelopes_keep_their_signers(void **state)
{
    const struct tc_message votes[] = {make_vote(0, 1), make_vote(2, 1), make_vote(3, 1)}, late = make_vote(3, 2);
    struct tc_message m = build("Change", 6);
    struct tc_fields proof;
    assert_int_equal(tc_fields_open(m.statements[0].fields, "proof", &arena, &proof), 0);
    set_field(votes[2].envelope, "sender", 0, (struct tc_field_value){.uint_value = 1});
    for (size_t i = 0; i < 3; i++)
        set_field(proof, "votes", i, (struct tc_field_value){.message = votes[i].envelope});
    set_field(m.statements[0].fields, "packed", 0,
              (struct tc_field_value){.bytes = {late.frame.data + 4, late.frame.len - 4}});
    m = sign(&m, 1);
    assert_says(envelopes, &m,
                "view_change 6.-1 1 ^-1, vote/precommit 5.-1 3 ^0, certificate/prevote 5.-1 - ^0, "
                "vote/prevote 5.-1 0 ^2, vote/prevote 5.-1 2 ^2, vote/prevote 5.-1 1 ^2");
    assert_int_equal(m.statements[2].signers.words[0], 7);
    assert_verifies(&m, 5);
    assert_encodes(envelopes, &m);
}

static void test_certificates_are_made_of_votes(void **state)
{
    const struct tc_message votes[] = {make_vote(3, 1), make_vote(0, 1), make_vote(3, 2), make_vote(1, 2)};
    const struct tc_message *const list[] = {&votes[0], &votes[1], &votes[2], &votes[3]};
    struct tc_message m = build("Change", 6);
    struct tc_slice quorum, bits;
    uint8_t data[256] = {0x08, 10, 0x12}; /* view 10, then `high` */
    assert_int_equal(envelopes->certificate(envelopes, list, 2, &arena, &quorum), 0);
    assert_int_equal(envelopes->certificate(envelopes, list + 2, 2, &arena, &bits), 0);
    const size_t head = 3 + tc_varint_write(data + 3, quorum.len);
    assert_true(head + quorum.len <= sizeof data);
    memcpy(data + head, quorum.data, quorum.len);
    set_field(m.statements[0].fields, "data", 0, (struct tc_field_value){.bytes = {data, head + quorum.len}});
    set_field(m.statements[0].fields, "bits", 0, (struct tc_field_value){.bytes = bits});
    m = sign(&m, 2);
    assert_says(envelopes, &m,
                "view_change 6.-1 2 ^-1, certificate/precommit 5.-1 - ^0, vote/precommit 5.-1 1 ^1, "
                "vote/precommit 5.-1 3 ^1, sync 12.-1 - ^0, certificate/prevote 5.-1 - ^4, vote/prevote 5.-1 3 ^5, "
                "vote/prevote 5.-1 0 ^5");
    assert_verifies(&m, UINT32_MAX);
    assert_int_equal(m.statements[6].slot, votes[0].statements[0].slot);
    assert_int_equal(envelopes->certificate(envelopes, (const struct tc_message *[]){&m}, 1, &arena, &bits),
                     TC_EUNSUPPORTED);
    assert_int_equal(envelopes->build(envelopes, "Entry", &arena, &m), TC_ENOT_FOUND);
    assert_int_equal(envelopes->build(envelopes, "Quorum", &arena, &m), TC_EUNSUPPORTED);
}

static void test_a_message_is_built_behind_its_head(void **state)
{
    const struct tc_protocol *p = describe(
        "return protocol 'heads' { schema = proto { 'types.proto' }, frame = length { bytes = 1, head = 'kind: u8' },\n"
        "  message = { by = 'frame.kind', A = 'Vote', B = 'Data' }, says = { Quorum = sync { view = 'view' } } }",
        types);
    struct tc_message m;
    assert_int_equal(p->build(p, "Quorum", &arena, &m), 0);
    assert_same_bytes(m.frame, read_hex("03421200"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_objects_and_texts_are_carried),
        cmocka_unit_test(test_nesting_is_limited),
        cmocka_unit_test(test_a_further_row_reads_the_same_message),
        cmocka_unit_test(test_phases_from_a_field),
        cmocka_unit_test(test_ten_phases_of_its_own),
        cmocka_unit_test(test_nil_parents_hello_and_cost),
        cmocka_unit_test(test_bitmaps),
        cmocka_unit_test(test_envelopes_keep_their_signers),
        cmocka_unit_test(test_certificates_are_made_of_votes),
        cmocka_unit_test(test_a_message_is_built_behind_its_head),
    };
    return cmocka_run_group_tests(tests, open_envelopes, close_envelopes);
}
