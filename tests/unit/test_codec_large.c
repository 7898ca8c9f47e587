/* The largest messages fit the arenas of a message in every codec: decoded, copied, changed and encoded. */
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/proto.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define TEXT(literal) ((struct tc_slice){(const uint8_t *)(literal), sizeof(literal) - 1})
#define MILLION       ((size_t)1000000)
#define LARGE         ((size_t)TC_LARGE_FRAME_MAX - 64) /* 0x03ffffc0 */

struct message {
    const struct tc_codec_class *codec;
    struct tc_schema *schema;
    struct tc_slice head, part, tail; /* the head has the number n, which is 1 */
    size_t count;                     /* of `part` */
    size_t place;                     /* of that number */
};

/* The message is { a = { a = { n = 1, … } } }. Setting n to 2 must change one byte. */
static void check(struct message m)
{
    const size_t len = m.head.len + m.count * m.part.len + m.tail.len;
    uint8_t *input = malloc(len), *parts = input + m.head.len;
    struct tc_arena arena, other;
    struct tc_fields fields, inner;
    struct tc_slice bytes;
    assert_non_null(input);
    memcpy(input, m.head.data, m.head.len);
    memcpy(parts, m.part.data, m.part.len);
    for (size_t done = m.part.len, all = m.count * m.part.len; done < all; done *= 2)
        memcpy(parts + done, parts, done < all - done ? done : all - done);
    memcpy(input + len - m.tail.len, m.tail.data, m.tail.len);
    tc_arena_init(&arena, TC_MESSAGE_ARENA_MAX);
    tc_arena_init(&other, TC_MESSAGE_ARENA_MAX);
    const struct tc_slice original = {input, len};
    assert_int_equal(m.codec->decode(m.schema, m.codec->find(m.schema, "A"), original, &arena, &fields, NULL), 0);
    fields = tc_fields_copy(fields, &other);
    assert_int_equal(tc_fields_open(fields, "a", &other, &inner), 0);
    assert_int_equal(tc_fields_open(inner, "a", &other, &inner), 0);
    assert_int_equal(
        tc_fields_set(inner, "n", 0, &(struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = 2}, &other), 0);
    assert_int_equal(m.codec->encode(m.schema, fields, original, &other, &bytes), 0);
    input[m.place]++;
    assert_int_equal(bytes.len, len);
    assert_true(memcmp(bytes.data, input, len) == 0);
    tc_arena_free(&arena);
    tc_arena_free(&other);
    m.codec->free(m.schema);
    free(input);
}

static void test_json(void **state)
{
    check((struct message){&tc_json_codec, NULL, TEXT("{\"a\":{\"a\":{\"n\":1,\"s\":\""), TEXT("x"), TEXT("\"}}}"),
                           LARGE, 15});
    check((struct message){&tc_json_codec, NULL, TEXT("{\"a\":{\"a\":{\"n\":1,\"l\":["), TEXT("255,"), TEXT("0]}}}"),
                           MILLION, 15});
}

static void test_msgpack(void **state)
{
    check((struct message){&tc_msgpack_codec, NULL,
                           TEXT("\x81\xa1"
                                "a\x81\xa1"
                                "a\x82\xa1n\x01\xa1s\xc6\x03\xff\xff\xc0"),
                           TEXT("x"), TEXT(""), LARGE, 9});
}

static void test_layout(void **state)
{
    struct tc_schema *schema;
    assert_int_equal(tc_layout_load(tc_layout_encoding("borsh"), "types.rs",
                                    TEXT("struct A { a: B } struct B { a: C } struct C { n: u8, s: String }"), &schema,
                                    NULL),
                     0);
    check((struct message){&tc_layout_codec, schema, TEXT("\x01\xc0\xff\xff\x03"), TEXT("x"), TEXT(""), LARGE, 0});
}

static int read_proto(void *self, const char *path, struct tc_slice *text)
{
    *text = TEXT("syntax = \"proto3\"; message A { A a = 1; uint32 n = 2; string s = 3; }");
    return 0;
}

static void test_protobuf(void **state)
{
    struct tc_schema *schema;
    struct tc_error err = {0};
    assert_int_equal(
        tc_proto_load(&(struct tc_proto_source){read_proto, NULL}, (const char *[]){"a.proto"}, 1, &schema, &err), 0);
    check((struct message){&tc_proto_codec, schema,
                           TEXT("\x0a\xcc\xff\xff\x1f\x0a\xc7\xff\xff\x1f\x10\x01\x1a\xc0\xff\xff\x1f"), TEXT("x"),
                           TEXT(""), LARGE, 11});
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_json), cmocka_unit_test(test_msgpack),
                                       cmocka_unit_test(test_layout), cmocka_unit_test(test_protobuf)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
