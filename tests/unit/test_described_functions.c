/* Functions of a protocol file in place of frame, schema, type and vote_for; what they may use; and their failures. */
#include "described_fixture.h"

#include "proxy/engine/engine.h"
#include "proxy/nodes/diagnose/unread.h"
#include "proxy/wire/keys/hash.h"

#define SLOT "{ view = 'view', sequence = 'seq', value = 'digest' }"
/* An opcode, a length, one byte of checksum; a view, a sequence number and a digest with a zero in it. */
#define FRAME                                                                                                          \
    "frame = custom { preamble = 2, size = function(b) return #b >= 2 and 3 + b:byte(2) end,\n"                        \
    "  open = function(f) return f:sub(4), { opcode = f:byte(1) } end,\n"                                              \
    "  close = function(p, head) return string.char(head.opcode, #p) .. hash('sha1', p):sub(1, 1) .. p end },\n"
#define DECODE                                                                                                         \
    "decode = function(p) if #p > 0 then local v, s, d = ('BBc4'):unpack(p) return { view = v, seq = s, digest = d } " \
    "end end,\n"
#define ENCODE "encode = function(m) return ('BBc4'):pack(m.view, m.seq, m.digest) end,\n"
#define SAYS                                                                                                           \
    "type = 'frame.opcode', says = { propose " SLOT ", vote('prepare', " SLOT "), vote('commit', " SLOT ") },\n"
#define SECOND "second = function(m) m.digest = 'a\\0cd' end,\n"
#define LINES  "schema = json {}, frame = delimited '\\n',\n"

#define PROPOSAL "0106SS030701000203"
#define VOTE     "0206SS030701000203"

static struct tc_described *describe_with(const char *entries)
{
    static unsigned count;
    char text[4096];
    snprintf(text, sizeof text, "return protocol 'functions-%u' { %s }", ++count, entries);
    struct tc_described *p = tc_described_of(describe(text, NULL));
    tc_described_reset(p, 8);
    return p;
}

/* The frame in these digits, with its checksum in place of SS. */
static struct tc_slice make_frame(const char *digits)
{
    uint8_t digest[TC_HASH_MAX];
    const struct tc_slice frame = read_hex(digits);
    assert_int_equal(tc_hash("sha1", (struct tc_slice){frame.data + 3, frame.len - 3}, digest), 20);
    ((uint8_t *)(uintptr_t)frame.data)[2] = digest[0]; /* NOLINT(performance-no-int-to-ptr) */
    return frame;
}

static void assert_has(const char *text, const char *part)
{
    if (!text || !strstr(text, part))
        fail_msg("expected \"%s\", found \"%s\"", part, text ? text : "nothing");
}

static void a_format_of_functions_is_read_and_changed(void **state)
{
    struct tc_described *p = describe_with(FRAME DECODE ENCODE SAYS SECOND);
    const struct tc_protocol *base = &p->base;
    const struct tc_slice frame = make_frame(PROPOSAL);
    struct tc_message second = {0}, lie = {0}, relabelled = {0};
    struct tc_error err = {0};
    for (size_t len = 1; len < frame.len; len++)
        assert_int_equal(base->frame(base, (struct tc_slice){frame.data, len}), TC_FRAME_PARTIAL);
    assert_int_equal(base->frame(base, frame), frame.len);
    const struct tc_message proposal = decode_from(base, frame, 0), vote = decode_from(base, make_frame(VOTE), 1);
    assert_true(proposal.statements[0].kind == TC_KIND_PROPOSE && vote.statements[0].kind == TC_KIND_VOTE);
    assert_true(vote.statements[0].view == 3 && vote.statements[0].sequence == 7);
    assert_true(p->audits[2].encoded == 1 && p->audits[2].identical == 1);
    assert_int_equal(base->perturb(base, &env, &proposal, 0, false, &arena, &second, &err), 0);
    assert_int_equal(base->vote_for(base, &vote, &second, &arena, &lie), 0);
    assert_same_bytes(lie.frame, make_frame("0206SS030761006364"));
    assert_int_equal(base->relabel(base, &vote, 3, &arena, &relabelled), 0);
    assert_same_bytes(relabelled.frame, make_frame("0306SS030701000203"));
    assert_int_equal(p->error.code, 0);
}

static void an_encoder_that_loses_something_is_noticed(void **state)
{
    struct tc_described *p =
        describe_with(FRAME DECODE SAYS "encode = function(m) return ('BBc4'):pack(0, m.seq, m.digest) end");
    decode_from(&p->base, make_frame(VOTE), 1);
    assert_true(p->audits[2].encoded == 1 && p->audits[2].identical == 0);
}

/* All that the engine writes to the far side for these bytes of the dialler, given in pieces of this size. */
static size_t forward(const struct tc_protocol *protocol, struct tc_slice bytes, size_t piece, uint8_t *written)
{
    struct tc_engine *e = tc_engine_new(&(struct tc_engine_config){.protocol = protocol, .env = env, .observe = true});
    struct tc_actions actions;
    size_t len = 0;
    assert_int_equal(tc_engine_step(e, &(struct tc_event){.kind = TC_EV_ACCEPTED, .from = 0, .to = 1}, &actions), 0);
    assert_int_equal(tc_engine_step(e, &(struct tc_event){.kind = TC_EV_DIALLED, .conn = 1}, &actions), 0);
    for (size_t at = 0; at < bytes.len; at += piece) {
        const struct tc_slice part = {bytes.data + at, bytes.len - at < piece ? bytes.len - at : piece};
        assert_int_equal(tc_engine_step(e, &(struct tc_event){.kind = TC_EV_BYTES, .bytes = part}, &actions), 0);
        for (const struct tc_action *a = actions.items; a < actions.items + actions.count; a++)
            if (a->kind == TC_ACT_WRITE) {
                memcpy(written + len, a->bytes.data, a->bytes.len);
                len += a->bytes.len;
            }
    }
    assert_true(tc_engine_stats(e)->messages == 2 && tc_engine_stats(e)->undecodable == 0);
    tc_engine_free(e);
    return len;
}

static void a_preamble_is_forwarded_and_no_frame(void **state)
{
    const struct tc_protocol *fixed = &describe_with(FRAME DECODE SAYS)->base;
    const struct tc_protocol *asked =
        &describe_with("frame = length { bytes = 1, before = 1, preamble = function(b, c)\n"
                       "  return c.is_dialler and #b >= 2 and 2 end }, decode = function() return {} end")
             ->base;
    const struct tc_slice bytes = read_hex("ffff" PROPOSAL VOTE), of_asked = read_hex("ffff0101aa0101bb");
    uint8_t written[64];
    for (size_t piece = 1; piece <= bytes.len; piece++) {
        assert_same_bytes((struct tc_slice){written, forward(fixed, bytes, piece, written)}, bytes);
        assert_same_bytes((struct tc_slice){written, forward(asked, of_asked, piece, written)}, of_asked);
    }
    assert_int_equal(fixed->preamble(fixed, false, bytes), 0);
}

static void decode_may_unwrap_for_the_schema(void **state)
{
    struct tc_described *p = describe_with(LINES "decode = from_base64, encode = base64, type = 't',\n"
                                                 "says = { p = propose { view = 'v', value = 'x' } },\n"
                                                 "second = function(m) m.x = 'b' end");
    struct tc_message second = {0};
    struct tc_error err = {0};
    const struct tc_message m = decode_from(&p->base, slice_of("eyJ0IjoicCIsInYiOjQsIngiOiJhIn0=\n"), 0);
    assert_int_equal(m.statements[0].view, 4);
    assert_int_equal(p->base.perturb(&p->base, &env, &m, 0, false, &arena, &second, &err), 0);
    assert_same_bytes(second.frame, slice_of("eyJ0IjoicCIsInYiOjQsIngiOiJiIn0=\n"));
}

static void the_type_may_be_the_only_key(void **state)
{
    struct tc_described *p = describe_with(LINES "type = function(m) for key in pairs(m) do return key end end,\n"
                                                 "says = { Vote = vote('commit', { view = 'Vote.view' }) }");
    assert_int_equal(decode_from(&p->base, slice_of("{\"Vote\":{\"view\":9}}\n"), 0).statements[0].view, 9);
    assert_int_equal(decode_from(&p->base, slice_of("{\"Ping\":1}\n"), 0).statements[0].kind, TC_KIND_OTHER);
    assert_string_equal(p->strays, "Ping\n");
}

/* The vote, changed to name the proposal. */
static void check_vote_for(const char *vote_row, const char *proposed, const char *voted, const char *expected)
{
    char text[1024];
    struct tc_message lie = {0};
    snprintf(text, sizeof text,
             LINES
             "type = 't', says = { p = propose { view = 'v', value = 'x' }, v = vote('commit', { view = 'v', %s }) }",
             vote_row);
    const struct tc_protocol *p = &describe_with(text)->base;
    snprintf(text, sizeof text, "{\"t\":\"p\",\"v\":1,\"x\":%s}\n", proposed);
    const struct tc_message proposal = decode_from(p, tc_arena_copy(&arena, slice_of(text)), 0);
    snprintf(text, sizeof text, "{\"t\":\"v\",\"v\":1,\"x\":%s}\n", voted);
    const struct tc_message vote = decode_from(p, tc_arena_copy(&arena, slice_of(text)), 1);
    assert_int_equal(p->vote_for(p, &vote, &proposal, &arena, &lie), 0);
    snprintf(text, sizeof text, "{\"t\":\"v\",\"v\":1,\"x\":%s}\n", expected);
    assert_same_bytes(lie.frame, slice_of(text));
    assert_memory_equal(lie.statements[0].value.bytes, proposal.statements[0].value.bytes, TC_VALUE_SIZE);
}

#define A32 "a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1"
#define B32 "b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2"

static void votes_name_digests_of_any_length_in_their_own_form(void **state)
{
    const char *path = "value = 'x'";
    check_vote_for(path, "\"" A32 A32 "\"", "\"0x" B32 B32 "\"", "\"0x" A32 A32 "\"");
    check_vote_for(path, "\"" A32 A32 A32 "\"", "\"" B32 B32 B32 "\"", "\"" A32 A32 A32 "\"");
    check_vote_for(path, "\"0102030405060708ff\"", "[9,9,9,9,9,9,9,9,9]", "[1,2,3,4,5,6,7,8,255]");
    check_vote_for(path, "[1,2,3,4,5,6,7,8,255]", "[-9,9,9,9,9,9,9,9,9,9]", "[1,2,3,4,5,6,7,8,-1]");
    check_vote_for(path, "\"0102030405060708ff0a\"", "\"CQkJCQkJCQkJCQ==\"", "\"AQIDBAUGBwj/Cg==\"");
    check_vote_for(path, "\"put a\"", "\"put b\"", "\"put a\"");
    check_vote_for(path, "\"0x" A32 "\"", "\"\"", "\"0x" A32 "\"");
    check_vote_for("value = 'x', null = 'nil'", "\"" A32 "\"", "\"nil\"", "\"" A32 "\"");
    check_vote_for("value = 'x', null = 0", "7", "0", "7");
    check_vote_for("value = function(m) return from_hex(m.x:sub(2)) end, vote_for = function(m, p, c) m.x = '#' .. "
                   "hex(c.value) end",
                   "\"" A32 A32 "\"", "\"#" B32 B32 "\"", "\"#" A32 A32 "\"");
}

static void text_beyond_ascii_is_no_base64(void **state)
{
    struct tc_described *p = describe_with(LINES "type = 't', says = { p = propose { view = 'v', value = 'x' } }");
    const struct tc_message a = decode_from(&p->base, slice_of("{\"t\":\"p\",\"v\":1,\"x\":\"转账给张三一百A\"}\n"), 0);
    const struct tc_message b = decode_from(&p->base, slice_of("{\"t\":\"p\",\"v\":1,\"x\":\"转账给李四九万A\"}\n"), 0);
    assert_memory_not_equal(a.statements[0].value.bytes, b.statements[0].value.bytes, TC_VALUE_SIZE);
}

static void a_signature_may_be_a_list_of_bytes(void **state)
{
    const struct tc_protocol *p =
        &describe_with(LINES "type = 't', says = { v = vote('commit', { view = 'v' }) },\n"
                             "sign = ed25519 { over = function(m) return 'v' .. m.v end, into = 's' }")
             ->base;
    struct tc_protocol_env with_keys = {.cluster = &cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    struct tc_message made = {0};
    assert_int_equal(tc_keyring_add_foreign(with_keys.keys, 1, slice_of(A32), NULL), 0);
    const struct tc_message m = decode_from(p, slice_of("{\"t\":\"v\",\"v\":1,\"s\":[1,2,3]}\n"), 1);
    assert_int_equal(p->verify(p, &with_keys, &m.statements[0]), TC_ESIGNATURE);
    assert_int_equal(p->sign(p, &with_keys, &m, 1, &arena, &made), 0);
    assert_int_equal(tc_fields_length(made.statements[0].fields, "s"), 64);
    assert_int_equal(p->verify(p, &with_keys, &made.statements[0]), 0);
    tc_keyring_free(with_keys.keys);
}

static void a_new_signature_keeps_the_alphabet_and_padding_of_base64(void **state)
{
    static const struct {
        const char *present, *foreign;
        size_t len;
    } forms[] = {{"a+/w", "-_", 88}, {"a+8", "-_=", 86}, {"a-8=", "+/", 88}, {"a_8", "+/=", 86}, {"", "-_", 88}};
    const struct tc_protocol *p = &describe_with(LINES "type = 't', says = { v = vote('commit', { view = 'v' }) },\n"
                                                       "sign = ed25519 { over = 't', into = 's', as = 'base64' }")
                                       ->base;
    struct tc_protocol_env with_keys = {.cluster = &cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    assert_int_equal(tc_keyring_add_foreign(with_keys.keys, 1, slice_of(A32), NULL), 0);
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        char text[128];
        struct tc_message made = {0};
        snprintf(text, sizeof text, "{\"t\":\"v\",\"v\":1,\"s\":\"%s\"}\n", forms[i].present);
        const struct tc_message m = decode_from(p, tc_arena_copy(&arena, slice_of(text)), 1);
        assert_int_equal(p->sign(p, &with_keys, &m, 1, &arena, &made), 0);
        assert_int_equal(p->verify(p, &with_keys, &made.statements[0]), 0);
        const struct tc_slice signature = made.statements[0].signature;
        assert_int_equal(signature.len, forms[i].len);
        snprintf(text, sizeof text, "%.*s", (int)signature.len, signature.data);
        assert_non_null(strpbrk(text, "+/-_"));
        assert_null(strpbrk(text, forms[i].foreign));
    }
    tc_keyring_free(with_keys.keys);
}

/* ---- failures ---- */

/* Why the frame was not read. */
static const char *fail_on(const char *entries, struct tc_slice frame, int expected)
{
    struct tc_described *p = describe_with(entries);
    struct tc_message m = {.from = 1}, forged = {.from = 1, .touched = true};
    (void)tc_protocol_decode(&p->base, &env, frame, &arena, &forged);
    assert_int_equal(p->error.code, 0);
    assert_int_equal(tc_protocol_decode(&p->base, &env, frame, &arena, &m), expected);
    assert_true(expected != 0 || m.statements[0].slot == 0);
    return tc_described_failure(&m);
}

static void a_failure_names_the_function_and_the_bytes(void **state)
{
    const struct tc_slice line = slice_of("{\"t\":\"v\",\"v\":1}\n");
    assert_has(fail_on(FRAME DECODE SAYS, read_hex("0102000307"), TC_EMALFORMED), "decode failed on 2 bytes (0307): ");
    assert_null(fail_on(FRAME DECODE SAYS, read_hex("010000"), TC_EMALFORMED));
    assert_has(fail_on(FRAME "decode = function() return 5 end", read_hex("010000"), TC_EMALFORMED),
               "expected a table of fields");
    assert_has(fail_on(FRAME "decode = function() return { f = type } end", read_hex("010000"), TC_EMALFORMED),
               "found a function");
    assert_has(
        fail_on(FRAME "decode = function() local t = {}; t.t = t; return t end", read_hex("010000"), TC_EMALFORMED),
        "at most 32 tables");
    assert_has(fail_on("frame = length { bytes = 1, open = function() return {} end }, " DECODE, read_hex("00"),
                       TC_EMALFORMED),
               "frame.open failed on 1 bytes (00): expected the payload");
    assert_has(fail_on(LINES "type = function() error 'no' end", line, TC_EMALFORMED),
               "type failed on 15 bytes ('{\"t");
    assert_has(
        fail_on(
            LINES
            "type = 't', says = { v = vote('commit', { view = 'v', sequence = function() while true do end end }) }",
            line, 0),
        "says.v.sequence failed on 15 bytes");
    assert_null(fail_on(LINES "type = 't', says = { v = sync { view = function() error 'no' end } }", line, 0));
}

static void a_failure_shows_text_as_text(void **state)
{
    static const char entries[] = LINES "decode = function() error 'no' end";
    char line[128];
    assert_has(fail_on(entries, slice_of("took\t3 µs\n"), TC_EMALFORMED), "('took 3 µs'): ");
    assert_has(fail_on(entries, slice_of("a\xc2\n"), TC_EMALFORMED), "(61c2): ");
    snprintf(line, sizeof line, "%071dµs\n", 1); /* the limit falls inside a character */
    assert_has(fail_on(entries, slice_of(line), TC_EMALFORMED), "µ…'): ");
}

static void a_wrong_size_ends_the_framing(void **state)
{
    static const char *const sizes[] = {"return 0", "return 1 << 40", "return 'four'", "error 'no'", "return 1.5"};
    char text[256];
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        snprintf(text, sizeof text, "frame = custom { size = function() %s end }, " DECODE, sizes[i]);
        struct tc_described *p = describe_with(text);
        assert_int_equal(p->base.frame(&p->base, read_hex("0102")), TC_FRAME_MALFORMED);
        assert_has(p->frame_error.text, "frame.size failed on 2 bytes (0102)");
    }
}

static void an_endless_function_is_given_up(void **state)
{
    struct tc_described *p = describe_with(LINES "quorum = function() while true do end end");
    char text[TC_UNREAD_SIZE];
    for (uint32_t n = 4; n < 8; n++)
        assert_true(p->base.quorum(&p->base, &(struct tc_cluster){.n = n, .f = 1}) >= 3);
    assert_has(p->last.text, "no longer called");
    assert_has(tc_audit_ask(&p->base, TC_AUDIT_UNREAD, text), "quorum failed: ");
}

/* ---- what functions may use ---- */

static void hashes_and_der_give_the_known_values(void **state)
{
    describe_with(
        "summary = (function()\n"
        "  local function is(found, digits) assert(hex(found) == digits, hex(found)) end\n"
        "  is(hash('keccak-256', ''), 'c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470')\n"
        "  is(hash('keccak-256', 'abc'), '4e03657aea45a94fc7d47ba826c8d667c0d1e6e33a64a036ec44f58fa12d6c45')\n"
        "  assert(hash('keccak-256', ('a'):rep(136)) ~= hash('keccak-256', ('a'):rep(135)))\n"
        "  is(hash('sha1', 'abc'), 'a9993e364706816aba3e25717850c26c9cd0d89d')\n"
        "  assert(#hash('sha512', '') == 64 and #hash('SHA3-384', '') == 48 and not pcall(hash, 'sha7', ''))\n"
        "  assert(crc32 '123456789' == 0xcbf43926 and crc32('123456789', 0x82f63b78) == 0xe3069283)\n"
        "  is(der { 0, 127, 128, -128, -129, true, 'a', { tag = 19, 'b' }, {} },\n"
        "     '301c02010002017f020200800201800202ff7f0101ff0401611301623000')\n"
        "  is(der(math.mininteger), '02088000000000000000')\n"
        "  local all = der { ('x'):rep(300), { tag = 0xa0, -1, math.maxinteger }, { tag = 2, '\\1' .. ('\\0'):rep(8) } "
        "}\n"
        "  assert(all:sub(1, 8) == '\\x30\\x82\\x01\\x4a\\x04\\x82\\x01\\x2c' and der(from_der(all)) == all)\n"
        "  for cut = 0, #all - 1 do assert(not pcall(from_der, all:sub(1, cut))) end\n"
        "  assert(not pcall(from_der, all .. '\\0') and not pcall(from_der, '\\x30\\x80\\0\\0'))\n"
        "  return '' end)()");
}

/* ---- decisions ---- */

/* The sequence number of the decision in this line of the replica; -1: it has none. */
static int64_t read_line(struct tc_described *p, uint16_t node, const char *line)
{
    struct tc_observation o = {.node = node};
    struct tc_error err = {0};
    const int rc = tc_described_line(p, slice_of(line), &arena, &o, &err);
    assert_true(rc >= 0);
    return rc == 1 ? (int64_t)o.executed.sequence : -1;
}

static void a_decision_may_span_lines_of_its_replica(void **state)
{
    struct tc_described *p = describe_with("decided = log('seq: (%d+).-digest: (%w+)', function(seq, digest)\n"
                                           "  return { sequence = seq, value = digest } end, { lines = 3 })");
    assert_int_equal(read_line(p, 0, "\033[32mseq: \033[0m7\r"), -1);
    assert_int_equal(read_line(p, 1, "digest: other"), -1);
    assert_int_equal(read_line(p, 0, "view: 0"), -1);
    assert_int_equal(read_line(p, 0, "digest: a"), 7);
    assert_int_equal(read_line(p, 0, "digest: b"), -1);
    assert_int_equal(read_line(p, 1, "seq: 8"), -1);
    assert_true(read_line(p, 1, "") == -1 && read_line(p, 1, "") == -1 && read_line(p, 1, "digest: late") == -1);
}

static void a_pattern_has_one_line_unless_it_says_otherwise(void **state)
{
    struct tc_described *p = describe_with("decided = log('^executed (%d+) ([^\\r\\n]+)', function(seq, op)\n"
                                           "  return { sequence = seq, value = op } end)");
    assert_int_equal(read_line(p, 0, "noise"), -1);
    assert_int_equal(read_line(p, 0, "executed 1 a"), 1);
    assert_int_equal(read_line(p, 0, "executed 2 b"), 2);
}

static void each_replica_has_a_state(void **state)
{
    struct tc_described *p =
        describe_with("decided = log('executed (%w+)', function(op, c)\n"
                      "  c.state.count = (c.state.count or 10 * c.node) + 1\n"
                      "  if op ~= 'noop' then return { sequence = c.state.count, value = op } end end)");
    assert_int_equal(read_line(p, 1, "executed a"), 11);
    assert_int_equal(read_line(p, 2, "executed a"), 21);
    assert_int_equal(read_line(p, 1, "\033[1mexecuted noop\r"), -1);
    assert_int_equal(read_line(p, 1, "executed b"), 13);
}

static void a_line_may_have_several_decisions(void **state)
{
    struct tc_described *p = describe_with(
        "decided = log(function(line) return { { sequence = 1, value = 'a' }, { sequence = 2, value = 'b' } } end)");
    const struct tc_driver *driver = tc_described_driver(p->description);
    struct tc_observation o;
    assert_int_equal(read_line(p, 0, "both"), 1);
    assert_true(driver->next_of_line(&p->base, &o) && o.executed.sequence == 2);
    assert_false(driver->next_of_line(&p->base, &o));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_format_of_functions_is_read_and_changed),
        cmocka_unit_test(an_encoder_that_loses_something_is_noticed),
        cmocka_unit_test(a_preamble_is_forwarded_and_no_frame),
        cmocka_unit_test(decode_may_unwrap_for_the_schema),
        cmocka_unit_test(the_type_may_be_the_only_key),
        cmocka_unit_test(votes_name_digests_of_any_length_in_their_own_form),
        cmocka_unit_test(text_beyond_ascii_is_no_base64),
        cmocka_unit_test(a_signature_may_be_a_list_of_bytes),
        cmocka_unit_test(a_new_signature_keeps_the_alphabet_and_padding_of_base64),
        cmocka_unit_test(a_failure_names_the_function_and_the_bytes),
        cmocka_unit_test(a_failure_shows_text_as_text),
        cmocka_unit_test(a_wrong_size_ends_the_framing),
        cmocka_unit_test(an_endless_function_is_given_up),
        cmocka_unit_test(hashes_and_der_give_the_known_values),
        cmocka_unit_test(a_decision_may_span_lines_of_its_replica),
        cmocka_unit_test(a_pattern_has_one_line_unless_it_says_otherwise),
        cmocka_unit_test(each_replica_has_a_state),
        cmocka_unit_test(a_line_may_have_several_decisions),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
