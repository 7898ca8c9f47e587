/* What messages of described protocols say: layers, types by value, paths, names of replicas, forms of digests,
 * statements inside others. */
#include "described_fixture.h"

#define HEX "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static const char types[] =
    "syntax = \"proto3\";\n"
    "package demo;\n"
    "enum Kind { NONE = 0; VOTE = 4; CHANGE = 5; }\n"
    "message Envelope { Kind kind = 1; string from = 2; bytes body = 3; bytes signature = 4; }\n"
    "message Vote { uint64 view = 1; uint64 seq = 2; bytes digest = 3; }\n"
    "message Signature { string signer = 1; bytes bytes = 2; }\n"
    "message Certificate { uint64 view = 1; bytes digest = 2; repeated Signature by = 3; }\n"
    "message Block { uint64 view = 1; uint64 height = 2; bytes digest = 3; }\n"
    "message Proposal { Block block = 1; Certificate justify = 2; }\n"
    "message Outer { oneof any { Proposal proposal = 1; Certificate certificate = 2; } }\n";

/* ---- protobuf by hand ---- */

struct packed {
    uint8_t bytes[512];
    size_t len;
};

static void put_number(struct packed *p, unsigned field, uint8_t value)
{
    p->bytes[p->len++] = (uint8_t)(field << 3);
    p->bytes[p->len++] = value;
}

static void put_bytes(struct packed *p, unsigned field, const void *bytes, size_t len)
{
    assert_true(len < 128 && p->len + len + 2 <= sizeof p->bytes);
    p->bytes[p->len++] = (uint8_t)(field << 3 | 2);
    p->bytes[p->len++] = (uint8_t)len;
    memcpy(p->bytes + p->len, bytes, len);
    p->len += len;
}

static void put_packed(struct packed *p, unsigned field, const struct packed *inner)
{
    put_bytes(p, field, inner->bytes, inner->len);
}

/* The frame of a message, behind a length of one byte. */
static struct tc_slice make_frame(const struct packed *p)
{
    uint8_t *frame = tc_arena_alloc(&arena, p->len + 1);
    assert_true(frame && p->len < 256);
    frame[0] = (uint8_t)p->len;
    memcpy(frame + 1, p->bytes, p->len);
    return (struct tc_slice){frame, p->len + 1};
}

static void put_digest(struct packed *p, unsigned field, uint8_t fill)
{
    uint8_t digest[TC_VALUE_SIZE];
    memset(digest, fill, sizeof digest);
    put_bytes(p, field, digest, sizeof digest);
}

/* ---- layers ---- */

static const char layered[] = "return protocol \"layered\" {\n"
                              "  schema = proto { \"types.proto\" }, frame = length { bytes = 1 },\n"
                              "  layers = { \"Envelope.body\" }, type = \"kind\", sender = \"Envelope.from\",\n"
                              "  node = { \"alpha\", \"beta\", \"gamma\", \"delta\" },\n"
                              "  says = { VOTE = vote(\"commit\", { message = \"Vote\", view = \"view\", sequence = "
                              "\"seq\", value = \"digest\" }),\n"
                              "           CHANGE = view_change { message = \"Vote\", view = \"view\" } } }\n";

static struct tc_slice make_vote(uint8_t kind, const char *from)
{
    struct packed vote = {0}, envelope = {0};
    put_number(&vote, 1, 3);
    put_number(&vote, 2, 9);
    put_digest(&vote, 3, 0xab);
    put_number(&envelope, 1, kind);
    put_bytes(&envelope, 2, from, strlen(from));
    put_packed(&envelope, 3, &vote);
    return make_frame(&envelope);
}

static void test_layers(void **state)
{
    const struct tc_protocol *p = describe(layered, types);
    struct tc_slice frame;
    tc_arena_reset(&arena);
    struct tc_message m = decode_from(p, make_vote(4, "gamma"), 2);
    const struct tc_statement *s = &m.statements[0];
    assert_string_equal(m.type, "VOTE");
    assert_int_equal(s->kind, TC_KIND_VOTE);
    assert_int_equal(s->phase, TC_PHASE_COMMIT);
    assert_int_equal(s->view, 3);
    assert_int_equal(s->sequence, 9);
    assert_int_equal(s->value.bytes[31], 0xab);
    assert_int_equal(m.sender, 2);
    assert_encodes(p, &m);
    /* A changed message makes the layers around it anew. */
    const struct tc_field_value view = {.type = TC_FIELD_UINT, .uint_value = 1000};
    assert_int_equal(tc_fields_set(s->fields, "view", 0, &view, &arena), 0);
    assert_int_equal(p->encode(p, &m, &arena, &frame), 0);
    assert_int_equal(frame.len, m.frame.len + 1);
    m = decode_from(p, frame, 2);
    assert_int_equal(m.statements[0].view, 1000);
    assert_int_equal(m.sender, 2);
}

static void test_rows_by_value(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("layered");
    tc_arena_reset(&arena);
    struct tc_message m = decode_from(p, make_vote(5, "alpha"), 0);
    assert_string_equal(m.type, "CHANGE");
    assert_int_equal(m.statements[0].kind, TC_KIND_VIEW_CHANGE);
    m = decode_from(p, make_vote(77, "alpha"), 0); /* no row */
    assert_string_equal(m.type, "other");
    assert_int_equal(m.statements[0].kind, TC_KIND_OTHER);
    assert_encodes(p, &m);
    m = decode_from(p, make_vote(4, "omega"), 1); /* no replica's name: its link says whose it is */
    assert_int_equal(m.sender, 1);
}

/* ---- messages in messages ---- */

static const char nested[] =
    "return protocol \"nested\" {\n"
    "  schema = proto { \"types.proto\" }, frame = length { bytes = 1 }, message = \"Outer\",\n"
    "  node = function(i) return \"P\" .. i + 1 end,\n"
    "  says = { Proposal = propose { view = \"block.view\", sequence = \"block.height\", value = \"block.digest\" },\n"
    "           Certificate = certificate { view = \"view\", value = \"digest\", signers = \"by[].signer\",\n"
    "                                       signer = \"by[2].signer\" } } }\n";

static void put_certificate(struct packed *outer, unsigned field)
{
    struct packed certificate = {0}, one = {0}, two = {0};
    put_number(&certificate, 1, 4);
    put_digest(&certificate, 2, 0xcc);
    put_bytes(&one, 1, "P2", 2);
    put_packed(&certificate, 3, &one);
    put_bytes(&two, 1, "P4", 2);
    put_packed(&certificate, 3, &two);
    put_packed(outer, field, &certificate);
}

static void test_nested(void **state)
{
    const struct tc_protocol *p = describe(nested, types);
    struct packed outer = {0}, proposal = {0}, block = {0};
    tc_arena_reset(&arena);
    put_number(&block, 1, 5);
    put_number(&block, 2, 6);
    put_digest(&block, 3, 0xbb);
    put_packed(&proposal, 1, &block);
    put_certificate(&proposal, 2);
    put_packed(&outer, 1, &proposal);
    struct tc_message m = decode_from(p, make_frame(&outer), 0);
    assert_int_equal(m.statement_count, 2);
    assert_int_equal(m.statements[0].kind, TC_KIND_PROPOSE);
    assert_int_equal(m.statements[0].sequence, 6);
    assert_int_equal(m.statements[0].value.bytes[0], 0xbb);
    assert_int_equal(m.statements[1].kind, TC_KIND_CERTIFICATE);
    assert_int_equal(m.statements[1].parent, 0);
    assert_int_equal(m.statements[1].signers.words[0], 1 << 1 | 1 << 3);
    assert_encodes(p, &m);
    /* What a script changes in the first statement, deep inside, reaches the frame. */
    struct tc_field_value at;
    struct tc_slice frame;
    const struct tc_field_value height = {.type = TC_FIELD_UINT, .uint_value = 99};
    assert_int_equal(tc_fields_get(m.statements[0].fields, "block", 0, &at), 0);
    assert_int_equal(tc_fields_set(at.message, "height", 0, &height, &arena), 0);
    assert_int_equal(p->encode(p, &m, &arena, &frame), 0);
    m = decode_from(p, frame, 0);
    assert_int_equal(m.statements[0].sequence, 99);
    assert_int_equal(m.statements[1].view, 4);
}

/* Of a oneof only the present field is a message. */
static void test_oneof(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("nested");
    struct packed outer = {0};
    tc_arena_reset(&arena);
    put_certificate(&outer, 2);
    struct tc_message m = decode_from(p, make_frame(&outer), 0);
    assert_int_equal(m.statement_count, 1);
    assert_int_equal(m.statements[0].kind, TC_KIND_CERTIFICATE);
    assert_int_equal(m.statements[0].signer, TC_NODE_NONE); /* "P4" says it, but nothing is signed */
    outer = (struct packed){0};
    m = decode_from(p, make_frame(&outer), 0);
    assert_int_equal(m.statement_count, 1);
    assert_int_equal(m.statements[0].kind, TC_KIND_OTHER);
}

/* ---- values ---- */

static const char valued[] =
    "return protocol \"valued\" { schema = json { }, frame = delimited \"\\n\", type = \"t\", says = {\n"
    "  v = vote(\"prepare\", { view = \"n\", value = \"x\" }),\n"
    "  f = vote(\"commit\", { view = function(m) return m.n + 1 end, value = function(m) return sha256(m.x) end }),\n"
    "  p = propose { view = \"n\", sequence = \"s\", value = \"x\" },\n"
    "  w = vote(\"precommit\", { view = \"of value\", sequence = \"s\", value = \"x\" }),\n"
    "  o = vote(\"decide\", { view = \"of value\", sequence = \"of value\", value = \"x\" }) } }\n";

static struct tc_value read_value(const struct tc_protocol *p, const char *type, const char *json)
{
    char text[600];
    snprintf(text, sizeof text, "{\"t\":\"%s\",\"n\":1,\"x\":%s}\n", type, json);
    const struct tc_slice frame = tc_arena_copy(&arena, slice_of(text));
    const struct tc_message m = decode_from(p, frame, 0);
    assert_encodes(p, &m);
    return m.statements[0].value;
}

static void check_digest(struct tc_value value, const char *first)
{
    char digits[9];
    assert_int_equal(value.state, TC_VALUE_BYTES);
    snprintf(digits, sizeof digits, "%02x%02x%02x%02x", value.bytes[0], value.bytes[1], value.bytes[2], value.bytes[3]);
    assert_string_equal(digits, first);
}

static void test_values(void **state)
{
    const struct tc_protocol *p = describe(valued, NULL);
    tc_arena_reset(&arena);
    check_digest(read_value(p, "v", "\"" HEX "\""), "00112233");
    check_digest(read_value(p, "v", "\"ABEiM0RVZneImaq7zN3u/wARIjNEVWZ3iJmqu8zd7v8=\""), "00112233");
    check_digest(read_value(p, "v", "\"ABEiM0RVZneImaq7zN3u_wARIjNEVWZ3iJmqu8zd7v8\""), "00112233");
    check_digest(read_value(p, "v", "\"abc\""), "61626300"); /* a short text as it is */
    check_digest(read_value(p, "v", "\"a text longer than thirty-two bytes\""), "53fb7d04");
    check_digest(read_value(p, "v", "258"), "00000000");
    assert_int_equal(read_value(p, "v", "258").bytes[6], 1);
    assert_int_equal(read_value(p, "v", "\"\"").state, TC_VALUE_NIL);
    assert_int_equal(read_value(p, "v", "null").state, TC_VALUE_NIL);
    check_digest(read_value(p, "f", "\"abc\""), "ba7816bf"); /* FIPS 180-2, B.1 */
}

/* A vote that names only a value has view and sequence of the proposal with it. */
static void test_place_of_value(void **state)
{
    const struct tc_protocol *p = tc_protocol_find("valued");
    tc_arena_reset(&arena);
    decode_from(p, slice_of("{\"t\":\"p\",\"n\":7,\"s\":8,\"x\":\"" HEX "\"}\n"), 0);
    struct tc_message m = decode_from(p, slice_of("{\"t\":\"o\",\"x\":\"" HEX "\"}\n"), 1);
    assert_int_equal(m.statements[0].view, 7);
    assert_int_equal(m.statements[0].sequence, 8);
    m = decode_from(p, slice_of("{\"t\":\"o\",\"x\":\"unseen\"}\n"), 1);
    assert_false(m.statements[0].has_view || m.statements[0].has_sequence);
    m = decode_from(p, slice_of("{\"t\":\"w\",\"s\":8,\"x\":\"unseen\"}\n"), 1);
    assert_true(m.statements[0].has_sequence && m.statements[0].slot == 0); /* it is not of view 0 */
}

/* ---- functions ---- */

/* Reading the earlier proposal calls its row's function, while `second` runs. */
static void test_functions_in_functions(void **state)
{
    const struct tc_protocol *p =
        describe("return protocol \"computed\" { schema = json { }, frame = delimited \"\\n\", type = \"t\",\n"
                 "  says = { p = propose { view = \"n\", value = function(m) return sha256(m.x) end } },\n"
                 "  second = function(m, c) local other = c:earlier() m.x = other.x .. m.n .. c.node end }",
                 NULL);
    struct tc_message second;
    struct tc_field_value x;
    struct tc_error err = {0};
    tc_arena_reset(&arena);
    decode_from(p, slice_of("{\"t\":\"p\",\"n\":1,\"x\":\"a\"}\n"), 3);
    const struct tc_message m = decode_from(p, slice_of("{\"t\":\"p\",\"n\":2,\"x\":\"b\"}\n"), 3);
    if (p->perturb(p, &env, &m, 1, false, &arena, &second, &err) != 0)
        fail_msg("%s", err.text);
    assert_int_equal(tc_fields_get(second.statements[0].fields, "x", 0, &x), 0);
    assert_same_bytes(x.bytes, slice_of("a23"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_layers),
        cmocka_unit_test(test_rows_by_value),
        cmocka_unit_test(test_nested),
        cmocka_unit_test(test_oneof),
        cmocka_unit_test(test_values),
        cmocka_unit_test(test_place_of_value),
        cmocka_unit_test(test_functions_in_functions),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
