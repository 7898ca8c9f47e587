/* Frames of described protocols: each kind, whole, byte by byte, and with another payload. */
#include "described_fixture.h"
#include "proxy/wire/http/call.h"

#define DIGEST  "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define PAYLOAD "{\"kind\":\"vote\",\"view\":3,\"seq\":7,\"digest\":\"" DIGEST "\",\"node\":2}"

/* A protocol of JSON messages in frames of this kind. */
static const struct tc_protocol *make_protocol(const char *frame)
{
    static unsigned count;
    char text[1024];
    snprintf(
        text, sizeof text,
        "return protocol \"frame-%u\" { schema = json { }, %s, type = \"kind\", says = {\n"
        "  vote = vote(\"prepare\", { view = \"view\", sequence = \"seq\", value = \"digest\", signer = \"node\" }),\n"
        "} }\n",
        ++count, frame);
    return describe(text, NULL);
}

static struct tc_slice join(struct tc_slice front, struct tc_slice payload, struct tc_slice back)
{
    uint8_t *bytes = tc_arena_alloc(&arena, front.len + payload.len + back.len);
    assert_non_null(bytes);
    memcpy(bytes, front.data, front.len);
    memcpy(bytes + front.len, payload.data, payload.len);
    if (back.len > 0)
        memcpy(bytes + front.len + payload.len, back.data, back.len);
    return (struct tc_slice){bytes, front.len + payload.len + back.len};
}

static void check_statement(const struct tc_message *m, uint64_t sequence)
{
    const struct tc_statement *s = m->statements;
    assert_int_equal(s->kind, TC_KIND_VOTE);
    assert_int_equal(s->phase, TC_PHASE_PREPARE);
    assert_int_equal(s->view, 3);
    assert_int_equal(s->sequence, sequence);
    assert_int_equal(s->signer, 2);
    assert_int_equal(s->value.bytes[1], 0x11);
}

/* Decodes the frame, and encodes it with a longer payload. */
static void check_content(const struct tc_protocol *p, struct tc_slice frame, size_t back)
{
    struct tc_message m = decode_from(p, frame, 2);
    struct tc_slice longer;
    check_statement(&m, 7);
    assert_encodes(p, &m);
    const struct tc_field_value other = {.type = TC_FIELD_INT, .int_value = 123456};
    assert_int_equal(tc_fields_set(m.statements[0].fields, "seq", 0, &other, &arena), 0);
    assert_int_equal(p->encode(p, &m, &arena, &longer), 0);
    assert_int_equal(longer.len, frame.len + 5);
    assert_memory_equal(longer.data + longer.len - back, frame.data + frame.len - back, back);
    if (!p->is_whole_connection)
        assert_int_equal(p->frame(p, longer), longer.len);
    m = decode_from(p, longer, 2);
    check_statement(&m, 123456);
}

/* The frame is found with and without more bytes behind it, and not before its last byte came. */
static void check_frame(const struct tc_protocol *p, struct tc_slice frame, size_t back)
{
    for (size_t len = 0; len < frame.len; len++) {
        uint8_t *part = malloc(len ? len : 1); /* of this size, so that sanitizers see what is read behind it */
        memcpy(part, frame.data, len);
        assert_int_equal(p->frame(p, (struct tc_slice){part, len}), TC_FRAME_PARTIAL);
        free(part);
    }
    assert_int_equal(p->frame(p, frame), frame.len);
    assert_int_equal(p->frame(p, join(frame, frame, slice_of(""))), frame.len);
    check_content(p, frame, back);
}

/* `length` bytes of a length in front, in either order. */
static struct tc_slice make_length(uint64_t number, size_t length, bool is_little)
{
    uint8_t *bytes = tc_arena_zalloc(&arena, 8);
    for (size_t i = 0; i < length; i++)
        bytes[is_little ? i : length - 1 - i] = (uint8_t)(number >> (8 * i));
    return (struct tc_slice){bytes, length};
}

static void test_lengths(void **state)
{
    const struct tc_slice payload = slice_of(PAYLOAD);
    char frame[96];
    for (size_t bytes = 1; bytes <= 8; bytes++)
        for (int little = 0; little < 2; little++) {
            tc_arena_reset(&arena);
            snprintf(frame, sizeof frame, "frame = length { bytes = %zu, order = \"%s\" }", bytes,
                     little ? "little" : "big");
            check_frame(make_protocol(frame), join(make_length(payload.len, bytes, little), payload, slice_of("")), 0);
        }
}

/* Bytes around the payload; `front` is in front of the length's two bytes, `head` behind them. */
static void check_around(const char *frame, size_t length, const char *front, struct tc_slice head, const char *back)
{
    tc_arena_reset(&arena);
    const struct tc_slice size = make_length(length, 2, false);
    const struct tc_slice begin = join(slice_of(front), size, head);
    check_frame(make_protocol(frame), join(begin, slice_of(PAYLOAD), slice_of(back)), strlen(back));
}

static void test_around(void **state)
{
    const size_t len = strlen(PAYLOAD);
    const struct tc_slice none = {(const uint8_t *)"", 0}, head = {(const uint8_t *)"\7\0\0\0\0\0\0\0\2", 9};
    check_around("frame = length { bytes = 2, before = 3 }", len, "abc", none, "");
    check_around("frame = length { bytes = 2, trailer = 4 }", len + 4, "", none, "crc!");
    check_around("frame = length { bytes = 2, adds = -2 }", len + 2, "", none, "");
    check_around("frame = length { bytes = 2, adds = 4, trailer = 4 }", len, "", none, "crc!");
    check_around("frame = length { bytes = 2, head = \"kind: u8, from: u64\" }", len + 9, "", head, "");
    check_around("frame = length { bytes = 2, before = 1, head = \"kind: u8, from: u64\", trailer = 1, adds = -2 }",
                 len + 12, "x", head, "y");
}

static void test_head_is_read(void **state)
{
    const struct tc_slice payload = slice_of("{\"view\":3}"), head = {(const uint8_t *)"\0\0\0\x0d\x05\0\2", 7};
    const struct tc_protocol *p = describe("return protocol \"head\" { schema = json { },\n"
                                           "  frame = length { head = \"kind: u8, from: u16\" },\n"
                                           "  type = \"frame.kind\", sender = \"frame.from\",\n"
                                           "  says = { [5] = view_change { view = \"view\" } } }",
                                           NULL);
    tc_arena_reset(&arena);
    const struct tc_message m = decode_from(p, join(head, payload, slice_of("")), 1);
    assert_int_equal(m.statements[0].kind, TC_KIND_VIEW_CHANGE);
    assert_int_equal(m.sender, 2);
}

static void test_varint(void **state)
{
    const struct tc_protocol *p = make_protocol("frame = varint { }");
    const struct tc_slice payload = slice_of(PAYLOAD);
    const uint8_t one[] = {(uint8_t)payload.len};
    char wide[512];
    tc_arena_reset(&arena);
    assert_true(payload.len < 128 && payload.len + 5 < 128);
    check_frame(p, join((struct tc_slice){one, 1}, payload, slice_of("")), 0);
    snprintf(wide, sizeof wide, "%-200s", PAYLOAD); /* spaces may follow */
    check_frame(p, join(slice_of("\xc8\x01"), slice_of(wide), slice_of("")), 0);
    assert_int_equal(p->frame(p, slice_of("\xff\xff\xff\xff\xff\x01")), TC_FRAME_MALFORMED);
}

static void test_delimited(void **state)
{
    tc_arena_reset(&arena);
    check_frame(make_protocol("frame = delimited \"\\n\""), slice_of(PAYLOAD "\n"), 1);
    check_frame(make_protocol("frame = delimited \"\\r\\n\""), slice_of(PAYLOAD "\r\n"), 2);
}

static void test_connection(void **state)
{
    const struct tc_protocol *p = make_protocol("frame = connection { }");
    tc_arena_reset(&arena);
    assert_true(p->is_whole_connection);
    assert_int_equal(p->frame(p, slice_of(PAYLOAD)), TC_FRAME_PARTIAL);
    check_content(p, slice_of(PAYLOAD), 0);
}

static void test_calls(void **state)
{
    const struct tc_http_call call = {
        .part = TC_CALL_REQUEST, .stream = 5, .path = slice_of("/vote"), .body = slice_of(PAYLOAD)};
    tc_arena_reset(&arena);
    uint8_t *frame = tc_arena_alloc(&arena, tc_call_size(&call));
    tc_call_write(&call, frame);
    check_frame(make_protocol("link = http { }"), (struct tc_slice){frame, tc_call_size(&call)}, 0);
}

/* Lengths that no frame has, and frames that end elsewhere than their length says. */
static void test_malformed(void **state)
{
    const struct tc_protocol *p = make_protocol("frame = length { trailer = 2, adds = -4 }");
    struct tc_message m = {0};
    tc_arena_reset(&arena);
    assert_int_equal(p->frame(p, (struct tc_slice){(const uint8_t *)"\xff\0\0\0", 4}), TC_FRAME_MALFORMED);
    assert_int_equal(p->frame(p, (struct tc_slice){(const uint8_t *)"\0\0\0\5", 4}), TC_FRAME_MALFORMED);
    assert_int_equal(p->frame(p, (struct tc_slice){(const uint8_t *)"\0\0\0\6", 4}), TC_FRAME_PARTIAL);
    assert_int_equal(p->decode(p, (struct tc_slice){(const uint8_t *)"\0\0\0\x09{}", 6}, &arena, &m), TC_EMALFORMED);
    assert_false(m.decoded);
}

/* Decodes a frame with PAYLOAD, and expects that it cannot have this digest. */
static void refuse_digest(const char *frame, uint8_t length, const char *digest)
{
    const struct tc_protocol *p = make_protocol(frame);
    const struct tc_field_value value = {.type = TC_FIELD_STRING, .bytes = slice_of(digest)};
    struct tc_slice changed;
    tc_arena_reset(&arena);
    const struct tc_message m = decode_from(p, join((struct tc_slice){&length, 1}, slice_of(PAYLOAD), slice_of("")), 2);
    assert_int_equal(tc_fields_set(m.statements[0].fields, "digest", 0, &value, &arena), 0);
    assert_int_equal(p->encode(p, &m, &arena, &changed), TC_ELIMIT);
}

/* The changed payload is longer than one byte can tell, or shorter than what the frame adds to its length. */
static void test_lengths_that_do_not_fit(void **state)
{
    const uint8_t len = sizeof PAYLOAD - 1;
    refuse_digest("frame = length { bytes = 1 }", len, DIGEST DIGEST DIGEST DIGEST);
    refuse_digest("frame = length { bytes = 1, adds = 100 }", len - 100, "");
    refuse_digest("frame = varint { adds = 100 }", len - 100, "");
}

static void test_undecoded(void **state)
{
    const struct tc_protocol *p = describe("return protocol \"unknown\" { }", NULL);
    struct tc_message m = {0};
    assert_true(p->is_undecoded);
    assert_int_equal(p->frame(p, slice_of("any bytes")), 9);
    assert_int_equal(p->decode(p, slice_of("any bytes"), &arena, &m), TC_EMALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lengths),      cmocka_unit_test(test_around),
        cmocka_unit_test(test_head_is_read), cmocka_unit_test(test_varint),
        cmocka_unit_test(test_delimited),    cmocka_unit_test(test_connection),
        cmocka_unit_test(test_calls),        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_undecoded),    cmocka_unit_test(test_lengths_that_do_not_fit),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
