/* What functions of a protocol file can encode and assign; signatures over that; envelopes and streams of values. */
#include "described_fixture.h"

#define JSON    "schema = json { }, frame = connection { }, type = function() return 'M' end"
#define MSGPACK "schema = msgpack { }, frame = connection { }, type = function() return 'M' end"
#define PROTO                                                                                                          \
    "frame = connection { }, message = 'M', schema = proto { [[ syntax = 'proto3';"                                    \
    "message V { uint32 id = 1; bytes sig = 2; } message M { uint32 a = 1; bytes sig = 2; repeated V vs = 3;"          \
    "optional bytes tag = 4; } ]] }"

static const struct tc_protocol *describe_with(const char *first, const char *second)
{
    static unsigned count;
    char text[4000];
    snprintf(text, sizeof text, "return protocol 'encode-%u' { %s, %s }", count++, first, second);
    return describe(text, NULL);
}

/* Runs Lua code in a row's function. It has same(found, expected) and fails(part of the error, function). */
static void run_code(const char *encoding, const char *frame, const char *code)
{
    char says[3500];
    snprintf(says, sizeof says,
             "says = { M = vote('prepare', { view = function(m)\n"
             "local function same(a, b) if a ~= b then error(tostring(a), 2) end end\n"
             "local function fails(text, f) local _, e = pcall(f) same(tostring(e):match(text) or e, text) end\n"
             "%s return 7 end }) }",
             code);
    const struct tc_protocol *p = describe_with(encoding, says);
    if (decode_from(p, slice_of(frame), 0).statements[0].view != 7)
        fail_msg("%s", tc_described_of(p)->last.text);
}

static void test_options_of_json(void **state)
{
    run_code(JSON, "{\"sig\": \"x\", \"b\": [{\"z\":1.50,\"sig\":[1]}, 2], \"a\" : \"\\u00e9, :\"}\n",
             "same(encode(m, { without = { 'sig', 'b', 'none' } }), [[{\"a\" : \"\\u00e9, :\"}]])\n"
             "same(encode(m, { without = { 'a', 'b[].sig' }, empty = 'sig' }), '{\"sig\": \"\", \"b\": [{\"z\":1.50}, "
             "2]}')\n"
             "same(encode(m, { without = { 'a', 'b', 'sig' } }), '{}')\n"
             "same(encode(m, { null = 'b', sorted = true, spaces = false }), [[{\"a\":\"\\u00e9, "
             ":\",\"b\":null,\"sig\":\"x\"}]])\n"
             "same(encode(m.b, { sorted = true, spaces = true, empty = { 'sig', '[2]' } }), '[{\"sig\": [], \"z\": "
             "1.50}, 0]')\n"
             "same(encode(m.b), '[{\"z\":1.50,\"sig\":[1]}, 2]')\n"
             "same(encode({ m.sig, 1.5, { k = true } }), '[\"x\",1.5,{\"k\":true}]')\n"
             "fails('expected the options', function() encode(m, { sort = true }) end)\n"
             "fails('expected a field', function() without(3) end)\n"
             "fails('no field of that name', function() encode(m.none) end)\n"
             "fails('change a copy', function() m.sig = nil end)\n");
}

static void test_options_of_msgpack_and_protobuf(void **state)
{
    run_code(MSGPACK, "\x82\xa1z\xcc\x01\xa1s\xc4\x01x",
             "same(hex(encode(m, { without = 's' })), '81a17acc01')\n"
             "same(hex(encode(m, { empty = 's', sorted = true, spaces = true })), '82a173c400a17acc01')\n"
             "same(hex(encode(decode(from_hex '93010203'), { without = 'value[3]', null = 'value[1]' })), '92c002')\n");
    run_code(PROTO, "\x08\x01\x12\x01x\x1a\x05\x08\x02\x12\x01y\x22\x01t",
             "same(hex(encode(m, { without = { 'sig', 'vs[].sig' }, empty = 'tag' })), '08011a0208022200')\n"
             "same(hex(encode(m, { null = 'tag', without = 'vs[1]', empty = 'a' })), '120178')\n"
             "same(m.sig .. m.vs[1].sig, 'xy')\n"
             "fails('has no field', function() encode(m, { without = 'vs.sgi' }) end)\n");
}

static void test_members_take_any_shape(void **state)
{
    run_code(
        JSON, "{\"r\": {\"k\": 1, \"a\": 2}, \"n\": null, \"l\": []}",
        "local a, b = decode(encode(m)), decode '{\"r\": {\"k\": \"x\", \"more\": [1]}}'\n"
        "same(m.none, nil) same(encode(m.n), 'null')\n"
        "a.r = b.r a.r.k = a.r.k .. 'y' a.r.more[2] = 5 a.n = b.r.more a.none = nil\n"
        "same(encode(a), '{\"r\": {\"k\": \"xy\", \"more\": [1, 5]}, \"n\": [1], \"l\": []}')\n"
        "same(b.r.k, 'x') same(#a.n, 1)\n"
        "a = decode(encode(m))\n"
        "a.r = { a = 3, k = 4, b = 5 } a.l = { { i = 1 }, m.r } a.n = 'text' a.new = 1\n"
        "local list = a.l list:insert(1, { j = 2 }) list:remove(3) list[2].i = 9\n"
        "same(encode(a), '{\"r\": {\"k\": 4, \"a\": 3, \"b\": 5}, \"n\": \"text\", \"l\": [{\"j\": 2}, {\"i\": 9}], "
        "\"new\": 1}')\n"
        "local names = '' for name in pairs(a) do names = names .. name end same(names, 'rnlnew')\n"
        "fails('tables in each other', function() local t = {} t[1] = t a.r = t end)\n"
        "fails('cannot be encoded', function() local t = a for _ = 1, 99 do t.r = b.r t = t.r end encode(a) end)\n");
    run_code(MSGPACK, "\x81\xa1r\x81\xa1k\xc4\x01x",
             "local a = decode(encode(m)) a.r = { { k = 'y', s = 'z' } } a.t = m.r\n"
             "same(hex(encode(a)), '82a1729182a16bc40179a173a17aa17481a16bc40178')\n");
    run_code("frame = connection { }, type = 't', decode = function() return { t = 'M' } end", "x",
             "same(m.view, nil)");
    run_code(PROTO, "\x1a\x02\x08\x02",
             "local a = decode('M', '') a.vs = m.vs a.vs = { { id = 5, sig = 'x' }, a.vs[1] } a.vs = a.vs\n"
             "same(hex(encode(a)), '1a0508051201781a020802')\n"
             "fails('has no field', function() a.vs = { { di = 1 } } end)\n");
}

#define VOTES                                                                                                          \
    "frame = values { }, says = { v = vote('prepare', { view = 'view' }), all = other { carries = { ['of[]'] = true "  \
    "} } }"
#define FLAT "schema = json { }, type = 't', sender = 'id', "
#define WRAPPED                                                                                                        \
    "layers = { 'p' }, type = 'envelope.t', sender = 'envelope.id', sign = ed25519 { over = encode, into = "           \
    "'envelope.sig', as = 'hex' }"

/* Sets the view to 9 and signs as replica 1. */
static struct tc_message change_and_sign(const struct tc_protocol *p, const struct tc_message *m)
{
    const struct tc_field_value view = {.type = TC_FIELD_INT, .int_value = 9};
    struct tc_message out;
    assert_encodes(p, m);
    assert_int_equal(p->verify(p, &env, m->statements), TC_ESIGNATURE);
    assert_int_equal(tc_fields_set(m->statements->fields, "view", 0, &view, &arena), 0);
    assert_int_equal(p->sign(p, &env, m, 1, &arena, &out), 0);
    assert_int_equal(out.statements->view, 9);
    assert_int_equal(p->verify(p, &env, out.statements), 0);
    return out;
}

static void test_signed_messages_keep_their_form(void **state)
{
    static const struct {
        const char *entries, *members, *expected;
    } rows[] = {
        {FLAT "sign = ed25519 { over = without('sig', { sorted = true }), into = 'sig', as = 'hex' }",
         "'view': 1, 'sig': '00'", " {\"t\": \"v\", \"id\": 1, \"view\": 9, \"sig\": \""},
        {FLAT "sign = ed25519 { over = without 'sig', into = 'sig' }", "'view': 1, 'sig': [1, 2]", "]}\n"},
        {FLAT "sign = ecdsa { over = without 'sig', into = 'sig', as = 'json' }",
         "'view': 1, 'sig': {'R':99999999999999999999,'S':99999999999999999999}", ",\"S\":"},
        {FLAT "sign = ecdsa { over = without 'sig', into = 'sig', as = 'json' }",
         "'view': 1, 'sig': 'eyJSIjoiMSIsIlMiOiIxIn0='", "\"eyJSIjoi"},
        {FLAT "sign = ecdsa { over = without { 'r', 's' }, into = { 'r', 's' }, as = 'decimal' }",
         "'view': 1, 'r': '1', 's': '1'", "\", \"s\": \""},
        {"schema = json { }, " WRAPPED, "'sig': '00', 'p': '{\\'view\\': 1}'", "\"{\\\"view\\\": 9}\""},
        {"schema = json { }, " WRAPPED, "'sig': '00', 'p': 'eyJ2aWV3IjoxfQ=='", "\"eyJ2aWV3Ijo5fQ==\""},
        {"schema = json { }, " WRAPPED, "'sig': '00', 'p': '81a47669657701'", "\"81a47669657709\""},
        {"schema = json { }, " WRAPPED, "'sig': '00', 'p': [129,164,118,105,101,119,1]", "119,9]"},
        {"schema = json { }, " WRAPPED, "'sig': '00', 'p': {'view':1}", "{\"view\":9}"},
    };
    char text[1000];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_protocol *p = describe_with(VOTES, rows[i].entries);
        snprintf(text, sizeof text, " {'t': 'v', 'id': 1, %s}", rows[i].members);
        const struct tc_message m = decode_json(p, text, 1), out = change_and_sign(p, &m);
        snprintf(text, sizeof text, "{'t':'all','of':[%s%.*s]}", i % 2 ? "null," : "", (int)out.frame.len,
                 out.frame.data);
        if (!strstr(text, rows[i].expected))
            fail_msg("%s", text);
        const struct tc_message carrier = decode_json(p, text, 2);
        assert_int_equal(carrier.statement_count, 2);
        assert_int_equal(carrier.statements[1].view, 9);
        assert_int_equal(p->verify(p, &env, &carrier.statements[1]), 0);
    }
    const struct tc_protocol *p = describe_with(VOTES, "schema = msgpack { }, " WRAPPED);
    const struct tc_message m = decode_from(p, slice_of("\x84\xa1t\xa1v\xa2id\x01\xa1p\xaa{\"view\":1}\xa3sig\xa0"), 1);
    assert_memory_equal(change_and_sign(p, &m).frame.data + 11, "\xaa{\"view\":9}", 11);
}

/* The key and the signature of "sample" are those of RFC 6979, A.2.5. */
static void test_decimal_numbers_of_a_known_signature(void **state)
{
    const struct tc_protocol *p =
        describe_with(VOTES, FLAT "sign = ecdsa { over = 'text', into = 'sig', as = 'json' }");
    const struct tc_message m =
        decode_json(p,
                    "{'t':'v','id':1,'view':1,'text':'sample','sig':{"
                    "'R':108478302882382504386260635397250479524259298414270181541635698882548524332822,"
                    "'S':112080140797967428609887221250561337109878063180226093183577605221974133099944}}",
                    1);
    assert_int_equal(p->verify(p, &env, m.statements), 0);
}

/* The first proposal has no certificate, which programs write in several ways. */
static void test_a_first_certificate_may_be_null(void **state)
{
    static const char *const rows[][2] = {
        {"['.'] = certificate('commit', { view = 'qc.v', value = 'qc.h', signers = 'qc.by[]' })", "null"},
        {"qc = certificate('commit', { sequence = 'n', value = 'h', signers = 'by[]' })", "{'n':0,'h':null,'by':null}"},
        {"qc = certificate('commit', { view = 'v', value = 'h', carries = { ['by[]'] = true } })",
         "{'v':null,'h':'','by':[null]}"},
        {"qc = certificate('commit', { view = 'v', value = 'h', signers = 'by[signer]' })",
         "{'v':0,'h':null,'by':[null,null]}"},
    };
    char text[TC_AUDIT_TEXT_SIZE];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(text, sizeof text, "says = { M = propose { view = 'view', carries = { %s } } }", rows[i][0]);
        const struct tc_protocol *p = describe_with(JSON, text);
        snprintf(text, sizeof text, "{'view':1,'qc':%s}", rows[i][1]);
        const struct tc_message m = decode_json(p, text, 0);
        if (p->auditor->ask(p, TC_AUDIT_UNREAD, text))
            fail_msg("%s", text);
        assert_int_equal(m.statement_count, 1);
    }
}

static void test_places_of_a_certificate_may_be_null(void **state)
{
    const struct tc_protocol *p =
        describe_with(JSON, "says = { M = certificate('commit', { view = 'v', value = 'h', sign = ed25519 { over = "
                            "'h', into = 'by[signer]', as = 'hex' } }) }");
    const struct tc_message m = decode_json(p, "{'v':1,'h':'x','by':[null,'abcd',null]}", 0);
    assert_int_equal(m.statement_count, 2);
    assert_int_equal(m.statements[1].signer, 1);
    assert_same_bytes(m.statements[1].signature, slice_of("abcd"));
}

static void test_a_returned_copy_has_its_new_members(void **state)
{
    const struct tc_protocol *p = describe_with(
        JSON, "says = { M = propose { value = function(m) local v = decode '{}' v.r = m.r return v end } }");
    const struct tc_message a = decode_json(p, "{'r':{'k':1}}", 0), b = decode_json(p, "{'r':{'k':2}}", 0);
    assert_memory_not_equal(a.statements->value.bytes, b.statements->value.bytes, TC_VALUE_SIZE);
}

static void check_stream(const char *schema, const char *stream, size_t first, const char *wrong)
{
    const struct tc_protocol *p = describe_with("frame = values { }", schema);
    for (size_t len = 0; len <= strlen(stream); len++)
        assert_int_equal(p->frame(p, (struct tc_slice){(const uint8_t *)stream, len}),
                         len < first ? TC_FRAME_PARTIAL : (int64_t)first);
    assert_int_equal(p->frame(p, slice_of(wrong)), TC_FRAME_MALFORMED);
}

static void test_values_in_a_stream(void **state)
{
    const struct tc_protocol *p;
    struct tc_error err = {0};
    check_stream("schema = json { }", "\n{\"a\":[\"}\\\"]\\\\\"]}{}", 17, "GET /");
    check_stream("schema = msgpack { }", "\x81\xa1k\x92\xcd\x01\x01\x90\x80", 8, "\x91\xc1");
    assert_int_equal(read_protocol("return protocol 'no-values' { frame = values { } }", NULL, &p, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "needs schema = json"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_options_of_json),
        cmocka_unit_test(test_options_of_msgpack_and_protobuf),
        cmocka_unit_test(test_members_take_any_shape),
        cmocka_unit_test(test_signed_messages_keep_their_form),
        cmocka_unit_test(test_decimal_numbers_of_a_known_signature),
        cmocka_unit_test(test_a_first_certificate_may_be_null),
        cmocka_unit_test(test_places_of_a_certificate_may_be_null),
        cmocka_unit_test(test_a_returned_copy_has_its_new_members),
        cmocka_unit_test(test_values_in_a_stream),
    };
    const struct tc_slice secret = slice_of("C9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721");
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    env.keys = keys;
    const int failed =
        tc_keyring_add_foreign(keys, 1, secret, NULL) || cmocka_run_group_tests(tests, open_folder, close_folder);
    tc_keyring_free(keys);
    return failed;
}
