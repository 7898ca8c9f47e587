/* Messages of types from .proto files. The bytes were written by protoc --encode (3.21) from the texts above them. */
#include "proto_fixture.h"

#include <stdio.h>

#include "proxy/protocol/fields_alloc.h"

#define VOTE                                                                                                           \
    "syntax = 'proto3'; package demo; import 'google/protobuf/timestamp.proto';"                                       \
    "enum Kind { NONE = 0; LOW = -5; HIGH = 7; }"                                                                      \
    "message Vote {"                                                                                                   \
    "  uint64 view = 1; sint32 delta = 2; sint64 wide = 3; fixed32 f32 = 4; sfixed64 s64 = 5; double ratio = 6;"       \
    "  float small = 7; bool ok = 8; string name = 9; bytes hash = 10; Kind kind = 11; repeated uint32 packed = 12;"   \
    "  repeated sint64 deltas = 13 [packed = false]; repeated double ratios = 14; repeated Kind kinds = 15;"           \
    "  repeated string names = 16; map<string, Vote> children = 17; map<int32, bytes> digests = 18;"                   \
    "  oneof body { string text = 19; Vote inner = 20; uint64 number = 21; bytes raw = 22; }"                          \
    "  optional uint32 maybe = 23; google.protobuf.Timestamp time = 24; int32 negative = 25;"                          \
    "  repeated Vote votes = 26; repeated bool flags = 27; map<bool, Kind> kinds_by = 28; }"

/* view: 300 delta: -3 wide: -5000000000 f32: 7 s64: -9 ratio: 0.5 small: -1.25 ok: true name: "ab\303\251"
 * hash: "\000\001\377" kind: LOW packed: [1, 300, 0] deltas: [-1, 0, 9] ratios: [0, 1.5] kinds: [LOW, HIGH, NONE]
 * names: ["", "x"] children { key: "" value { view: 1 } } children { key: "k" value {} } digests { key: 0 value: "" }
 * digests { key: -4 value: "zz" } inner { number: 0 } maybe: 0 time { seconds: 1700000000 nanos: 5 } negative: -1
 * votes {} votes { raw: "" } flags: [true, false] kinds_by { key: false value: LOW } */
static const char vote_hex[] =
    "08ac02100518ffc7afa025250700000029f7ffffffffffffff31000000000000e03f3d0000a0bf40014a046162c3a952030001ff58fbffffff"
    "ffffffffff01620401ac020068016800681272100000000000000000000000000000f83f7a0cfbffffffffffffffff01070082010082010178"
    "8a01060a00120208018a01050a016b12009201040800120092010f08fcffffffffffffffff0112027a7aa20103a80100b80100c201080880e2"
    "cfaa061005c801ffffffffffffffffff01d20100d20103b20100da01020100e2010d080010fbffffffffffffffff01";

#define OLD_VOTE                                                                                                       \
    "syntax = 'proto2'; package old; message Vote { required uint64 view = 1; optional int32 phase = 2 [default = "    \
    "-4];"                                                                                                             \
    "  repeated int32 plain = 3; repeated int32 packed = 4 [packed = true];"                                           \
    "  optional group Extra = 5 { optional string note = 1; repeated group Inner = 2 { optional uint32 x = 1; } }"     \
    "  optional string name = 6 [default = 'a\\tb']; optional Kind kind = 7 [default = HIGH];"                         \
    "  enum Kind { LOW = 3; HIGH = 4; } extensions 100 to 199; }"                                                      \
    "extend Vote { optional uint32 weight = 100; }"

/* view: 0 plain: [1, -2] packed: [3, 400] Extra { note: "hi" Inner { x: 1 } Inner {} } name: "z" [old.weight]: 9 */
static const char old_hex[] = "0800180118feffffffffffffffff0122030390032b0a026869130801141314"
                              "2c32017aa00609";

struct fixture {
    struct tc_schema *schema;
    struct tc_arena arena;
    uint8_t bytes[1024];
    struct tc_slice original;
    struct tc_fields fields;
};

static int set_up(void **state)
{
    static struct fixture f;
    f = (struct fixture){0};
    tc_arena_init(&f.arena, 1 << 20);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    tc_proto_codec.free(f->schema);
    tc_arena_free(&f->arena);
    return 0;
}

static size_t read_hex(const char *hex, uint8_t *out)
{
    static const char digits[] = "0123456789abcdef";
    size_t len = 0;
    for (; hex[0] && hex[1]; hex += 2)
        out[len++] = (uint8_t)((strchr(digits, hex[0]) - digits) << 4 | (strchr(digits, hex[1]) - digits));
    return len;
}

static int decode(struct fixture *f, const char *text, const char *hex)
{
    size_t used;
    tc_proto_codec.free(f->schema);
    f->schema = load_text(text);
    f->original = (struct tc_slice){f->bytes, read_hex(hex, f->bytes)};
    const int rc = tc_proto_codec.decode(f->schema, tc_proto_codec.find(f->schema, "Vote"), f->original, &f->arena,
                                         &f->fields, &used);
    assert_int_equal(used, f->original.len);
    return rc;
}

/* The message as it is now, written with or without its original. */
static void assert_encodes(struct fixture *f, struct tc_slice original, const char *hex)
{
    uint8_t expected[1024];
    const size_t len = read_hex(hex, expected);
    struct tc_slice bytes;
    assert_int_equal(tc_proto_codec.encode(f->schema, f->fields, original, &f->arena, &bytes), 0);
    assert_int_equal(bytes.len, len);
    assert_memory_equal(bytes.data, expected, len);
}

static struct tc_field_value get(struct fixture *f, const char *name, size_t index)
{
    struct tc_field_value value;
    assert_int_equal(tc_fields_get(f->fields, name, index, &value), 0);
    return value;
}

static void set_number(struct fixture *f, struct tc_fields fields, const char *name, uint64_t number)
{
    const struct tc_field_value value = {.type = TC_FIELD_UINT, .uint_value = number};
    assert_int_equal(tc_fields_set(fields, name, 0, &value, &f->arena), 0);
}

static void test_every_type(void **state)
{
    struct fixture *f = *state;
    struct tc_field_value value;
    assert_int_equal(decode(f, VOTE, vote_hex), 0);
    assert_encodes(f, (struct tc_slice){NULL, 0}, vote_hex);
    assert_encodes(f, f->original, vote_hex);
    assert_int_equal(get(f, "view", 0).uint_value, 300);
    assert_int_equal(get(f, "delta", 0).int_value, -3);
    assert_int_equal(get(f, "wide", 0).int_value, -5000000000);
    assert_int_equal(get(f, "s64", 0).int_value, -9);
    assert_int_equal(get(f, "kind", 0).int_value, -5);
    assert_int_equal(get(f, "packed", 1).uint_value, 300);
    assert_int_equal(get(f, "deltas", 2).int_value, 9);
    assert_int_equal(tc_fields_get(get(f, "children", 0).message, "value", 0, &value), 0);
    assert_int_equal(tc_fields_get(value.message, "view", 0, &value), 0);
    assert_int_equal(value.uint_value, 1);
    assert_int_equal(tc_fields_get(f->fields, "number", 0, &value), TC_ENOT_FOUND);
    assert_int_equal(get(f, "maybe", 0).uint_value, 0);
    assert_int_equal(get(f, "hash", 0).bytes.len, 3);
    assert_true(get(f, "hash", 0).bytes.data > f->bytes && get(f, "hash", 0).bytes.data < f->bytes + sizeof f->bytes);
    f->fields = tc_fields_copy(f->fields, &f->arena);
    assert_encodes(f, (struct tc_slice){NULL, 0}, vote_hex);
}

static void test_groups_and_extensions_are_kept(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(decode(f, OLD_VOTE, old_hex), 0);
    assert_encodes(f, f->original, old_hex);
    assert_string_equal(tc_proto_missing(f->schema, 0)->field, "old.Vote.Extra");
    assert_string_equal(tc_proto_missing(f->schema, 0)->reason, "groups are not decoded");
    assert_int_equal(get(f, "phase", 0).int_value, -4); /* defaults */
    assert_int_equal(get(f, "kind", 0).uint_value, 4);
    set_number(f, f->fields, "phase", 5);
    assert_encodes(f, f->original, "08001005180118feffffffffffffffff0122030390032b0a0268691308011413142c32017aa00609");
    assert_int_equal(decode(f, OLD_VOTE, ""), 0);
    assert_int_equal(get(f, "name", 0).bytes.len, 3);
    assert_int_equal(tc_fields_length(f->fields, "view"), 0);
    assert_encodes(f, f->original, "");
}

/* Edition 2023: presence, packing and groups are features, of the file or of a field. */
static void test_features(void **state)
{
    struct fixture *f = *state;
    static const char wire[] = "10001a0201022007200828012b08012c3200";
    assert_int_equal(decode(f,
                            "edition = '2023'; option features.field_presence = IMPLICIT; message Vote {"
                            "  uint64 view = 1; uint64 round = 2 [features.field_presence = EXPLICIT];"
                            "  repeated uint32 a = 3;"
                            "  repeated uint32 b = 4 [features = { repeated_field_encoding: EXPANDED }];"
                            "  Vote inner = 5 [features.message_encoding = DELIMITED]; Vote plain = 6; }",
                            wire),
                     0);
    assert_int_equal(get(f, "round", 0).uint_value, 0);
    assert_string_equal(tc_proto_missing(f->schema, 0)->field, "Vote.inner");
    assert_encodes(f, (struct tc_slice){NULL, 0},
                   "10001a020102200720083200"
                   "28012b08012c");
}

/* Fields in any order, numbers longer than necessary, unknown fields (15) between known ones. */
#define ROUND   "108100"
#define UNKNOWN "7a0161"
#define VIEW    "08828000"
#define INNER   "1a050883007809"
#define VOTE_1  "2205088100780b"
#define VOTE_2  "2205780c088200"
#define VOTE_3  "2204780d1005"
#define LIST    "28012802"
#define ONE_OF  "3007"

static void decode_odd(struct fixture *f)
{
    assert_int_equal(decode(f,
                            "syntax = 'proto3'; message Vote { uint64 view = 1; uint64 round = 2; Vote inner = 3;"
                            "  repeated Vote votes = 4; repeated uint32 list = 5;"
                            "  oneof x { uint32 a = 6; bytes b = 7; } bool late = 8; }",
                            ROUND UNKNOWN VIEW INNER VOTE_1 VOTE_2 VOTE_3 LIST ONE_OF),
                     0);
}

static void test_a_change_leaves_the_rest(void **state)
{
    struct fixture *f = *state;
    struct tc_fields inner;
    decode_odd(f);
    assert_encodes(f, f->original, ROUND UNKNOWN VIEW INNER VOTE_1 VOTE_2 VOTE_3 LIST ONE_OF);
    set_number(f, f->fields, "view", 7);
    assert_encodes(f, f->original, ROUND UNKNOWN "0807" INNER VOTE_1 VOTE_2 VOTE_3 LIST ONE_OF);

    decode_odd(f);
    assert_int_equal(tc_fields_open(f->fields, "inner", &f->arena, &inner), 0);
    set_number(f, inner, "round", 1);
    assert_encodes(f, f->original, ROUND UNKNOWN VIEW "1a0708830010017809" VOTE_1 VOTE_2 VOTE_3 LIST ONE_OF);
}

static void test_lists_keep_their_other_elements(void **state)
{
    struct fixture *f = *state;
    decode_odd(f);
    assert_int_equal(tc_fields_remove(f->fields, "votes", 1), 0);
    assert_encodes(f, f->original, ROUND UNKNOWN VIEW INNER VOTE_1 VOTE_3 LIST ONE_OF);
    assert_int_equal(tc_fields_remove(f->fields, "votes", 0), 0);
    assert_int_equal(tc_fields_remove(f->fields, "votes", 0), 0);
    assert_encodes(f, f->original, ROUND UNKNOWN VIEW INNER LIST ONE_OF);

    decode_odd(f);
    assert_int_equal(tc_fields_duplicate(f->fields, "votes", 2, 0, &f->arena), 0);
    assert_encodes(f, f->original, ROUND UNKNOWN VIEW INNER "22041005780d" VOTE_1 VOTE_2 VOTE_3 LIST ONE_OF);
    assert_int_equal(tc_fields_remove(f->fields, "list", 0), 0);
    assert_encodes(f, f->original, ROUND UNKNOWN VIEW INNER "22041005780d" VOTE_1 VOTE_2 VOTE_3 "2802" ONE_OF);
}

static void test_new_fields(void **state)
{
    struct fixture *f = *state;
    const struct tc_field_value bytes = {.type = TC_FIELD_BYTES, .bytes = {(const uint8_t *)"z", 1}};
    const struct tc_field_value truth = {.type = TC_FIELD_BOOL, .uint_value = 1};
    decode_odd(f);
    assert_int_equal(tc_fields_set(f->fields, "b", 0, &bytes, &f->arena), 0); /* takes the place of `a` */
    assert_int_equal(tc_fields_set(f->fields, "late", 0, &truth, &f->arena), 0);
    assert_encodes(f, f->original,
                   ROUND "3a017a"
                         "4001" UNKNOWN VIEW INNER VOTE_1 VOTE_2 VOTE_3 LIST);
}

/* Of a oneof the last field counts, so none of the others may stay behind a new one. */
static void test_a_oneof_with_several_fields(void **state)
{
    static const char text[] = "message Vote { oneof x { uint32 a = 1; Vote b = 2; uint32 c = 3; } }";
    struct fixture *f = *state;
    struct tc_fields b;
    assert_int_equal(decode(f, text, "12001801"), 0);
    assert_encodes(f, f->original, "12001801");
    set_number(f, f->fields, "a", 5);
    assert_encodes(f, f->original, "0805");
    assert_int_equal(decode(f, text, "120018011200"), 0);
    assert_int_equal(tc_fields_open(f->fields, "b", &f->arena, &b), 0);
    set_number(f, b, "a", 5);
    assert_encodes(f, f->original, "12020805");
}

static void test_malformed(void **state)
{
    static const char *const rows[] = {
        "08",         /* no value */
        "1a05088300", /* shorter than its length */
        "0000",       /* field 0 */
        "2c",         /* the end of a group that did not begin */
        "7b08017c0a", /* the second is longer than the message */
        "7b0801",     /* a group that does not end */
        "7b08018401", /* or ends as another */
        "2a0181",     /* a packed number that does not end */
        "0e",         /* wire type 6 */
    };
    struct fixture *f = *state;
    char deep[2 * 2 * 40 + 1] = "";
    decode_odd(f);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_int_equal(
            decode(f, "message Vote { uint64 view = 1; Vote inner = 3; repeated uint32 list = 5; }", rows[i]),
            TC_EMALFORMED);
    for (int i = 40; i > 0; i--)
        sprintf(deep + strlen(deep), "1a%02x", 2 * (i - 1));
    assert_int_equal(decode(f, "message Vote { Vote inner = 3; }", deep), TC_EMALFORMED);
    assert_int_equal(decode(f, "message Vote { Vote inner = 3; }", deep + 4 * 10), 0);
}

static void test_a_full_arena(void **state)
{
    struct fixture *f = *state;
    struct tc_fields fields;
    decode_odd(f);
    for (size_t size = 16; size < 2048; size += 16) {
        struct tc_arena tiny;
        struct tc_slice bytes;
        tc_arena_init(&tiny, size);
        int rc = tc_proto_codec.decode(f->schema, f->fields.descriptor, f->original, &tiny, &fields, NULL);
        if (rc == 0) {
            set_number(f, fields, "view", 9);
            rc = tc_proto_codec.encode(f->schema, fields, f->original, &tiny, &bytes);
        }
        assert_true(rc == 0 || rc == TC_ELIMIT);
        tc_arena_free(&tiny);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_every_type, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_groups_and_extensions_are_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_features, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_change_leaves_the_rest, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_lists_keep_their_other_elements, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_new_fields, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_oneof_with_several_fields, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_malformed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_full_arena, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
