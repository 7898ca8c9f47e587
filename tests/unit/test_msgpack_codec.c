/* The MessagePack codec: what is a field, and which bytes stay when one is changed. */
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct tc_arena arena;

static int set_up(void **state)
{
    tc_arena_init(&arena, 16 << 20);
    return 0;
}

static int tear_down(void **state)
{
    tc_arena_free(&arena);
    return 0;
}

/* Spaces may stand between the bytes. */
static struct tc_slice read_hex(const char *digits)
{
    uint8_t *bytes = tc_arena_alloc(&arena, strlen(digits));
    size_t len = 0;
    for (; *digits; digits += *digits == ' ' ? 1 : 2)
        if (*digits != ' ')
            bytes[len++] = (uint8_t)strtoul((const char[]){digits[0], digits[1], 0}, NULL, 16);
    return (struct tc_slice){bytes, len};
}

static void assert_encodes(struct tc_fields fields, const char *digits)
{
    const struct tc_slice expected = read_hex(digits);
    struct tc_slice bytes;
    assert_int_equal(tc_msgpack_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, &arena, &bytes), 0);
    assert_int_equal(bytes.len, expected.len);
    assert_memory_equal(bytes.data, expected.data, bytes.len);
}

/* The message and its copy must also give the same bytes again. */
static struct tc_fields decode(const char *digits, const char *expected)
{
    struct tc_fields fields;
    char shown[512];
    assert_int_equal(tc_msgpack_codec.decode(NULL, NULL, read_hex(digits), &arena, &fields, NULL), 0);
    assert_string_equal(tc_fields_text(fields, shown, sizeof shown), expected);
    assert_encodes(fields, digits);
    assert_encodes(tc_fields_copy(fields, &arena), digits);
    return fields;
}

static struct tc_fields get(struct tc_fields fields, const char *name, size_t index)
{
    struct tc_field_value value;
    assert_int_equal(tc_fields_get(fields, name, index, &value), 0);
    assert_non_null(value.message.base);
    return value.message;
}

static void set_number(struct tc_fields fields, const char *name, size_t index, int64_t number)
{
    const struct tc_field_value value = {.type = TC_FIELD_INT, .int_value = number};
    assert_int_equal(tc_fields_set(fields, name, index, &value, &arena), 0);
}

/* As a script stores a string. */
static void set_bytes(struct tc_fields fields, const char *name, size_t index, const char *text)
{
    const struct tc_field_value value = {.type = TC_FIELD_BYTES, .bytes = {(const uint8_t *)text, strlen(text)}};
    assert_int_equal(tc_fields_set(fields, name, index, &value, &arena), 0);
}

static void test_types(void **state)
{
    decode("85 a161 cfffffffffffffffff a162 d38000000000000000 a163 c3 a164 c0 a165 ff",
           "{\"a\":18446744073709551615,\"b\":-9223372036854775808,\"c\":true,\"d\":null,\"e\":-1}");
    decode("84 a161 a3610062 a162 c402aabb a163 d505ccdd a164 a0",
           "{\"a\":\"a\\u0000b\",\"b\":\"aabb\",\"c\":\"05ccdd\",\"d\":\"\"}");
    decode("93 ca3fc00000 cb3fb999999999999a cb4341c37937e08000",
           "{\"value\":[\"1.5\",\"0.1\",\"10000000000000000\"]}");
    decode("07", "{\"value\":7}");
}

static void test_keys(void **state)
{
    const struct tc_fields fields = decode("85 01 02 ff 03 c402aabb 04 9101 05 c0 06", "{\"1\":2,\"-1\":3,\"aabb\":4}");
    set_number(fields, "aabb", 0, 9);
    assert_encodes(fields, "85 01 02 ff 03 c402aabb 09 9101 05 c0 06");
}

static void test_long_forms_stay(void **state)
{
    const struct tc_fields fields =
        decode("de0003 d90161 cf0000000000000001 a162 dc0002 cd0002 03 a163 81 a178 da000179",
               "{\"a\":1,\"b\":[2,3],\"c\":{\"x\":\"y\"}}");
    assert_encodes(get(fields, "c", 0), "81 a178 da000179");
    set_number(fields, "b", 1, 300);
    assert_encodes(fields, "de0003 d90161 cf0000000000000001 a162 dc0002 cd0002 cd012c a163 81 a178 da000179");
    assert_int_equal(tc_fields_duplicate(fields, "b", 1, 0, &arena), 0);
    set_bytes(get(fields, "c", 0), "x", 0, "zz");
    assert_encodes(fields, "de0003 d90161 cf0000000000000001 a162 dc0003 cd012c cd0002 cd012c a163 81 a178 da00027a7a");
}

/* Vote(Vote { view, block, name, proof: (u8, Option<u8>), weight, parent: None }), as rmp-serde writes it. */
static void test_struct_as_an_array(void **state)
{
    const struct tc_fields fields = decode("81 a4566f7465 96 03 c402aabb a161 9207c0 ca3fc00000 c0",
                                           "{\"Vote\":[3,\"aabb\",\"a\",{\"value\":[7,null]},\"1.5\",null]}");
    assert_encodes(get(fields, "Vote", 3), "9207c0");
    set_number(fields, "Vote", 0, -4);
    set_bytes(fields, "Vote", 1, "b");
    set_bytes(fields, "Vote", 2, "b");
    set_number(get(fields, "Vote", 3), "value", 1, 8);
    assert_encodes(fields, "81 a4566f7465 96 fc c40162 a162 920708 ca3fc00000 c0");
    set_bytes(fields, "Vote", 4, "2");
    set_bytes(fields, "Vote", 5, "b");
    assert_int_equal(tc_fields_duplicate(fields, "Vote", 3, 0, &arena), 0);
    assert_int_equal(tc_fields_remove(fields, "Vote", 1), 0);
    assert_encodes(fields, "81 a4566f7465 96 920708 c40162 a162 920708 ca40000000 c40162");
    set_bytes(fields, "Vote", 4, "two");
    assert_int_equal(tc_msgpack_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, &arena, &(struct tc_slice){0}),
                     TC_EUSAGE);
}

/* Maps in one array have all members of each other, each with its own kind. */
static void test_maps_in_an_array(void **state)
{
    const struct tc_fields fields =
        decode("92 81 a161 01 82 a161 a178 05 c2", "{\"value\":[{\"a\":1,\"5\":null},{\"a\":\"x\",\"5\":false}]}");
    const struct tc_field_value yes = {.type = TC_FIELD_BOOL, .uint_value = 1};
    assert_int_equal(tc_fields_type(get(fields, "value", 1), "a"), TC_FIELD_STRING);
    assert_int_equal(tc_fields_set(get(fields, "value", 0), "5", 0, &yes, &arena), 0);
    assert_encodes(fields, "92 82 a161 01 05 c3 82 a161 a178 05 c2");
    decode("92 82 01 02 03 9104 81 03 05", "{\"value\":[{\"1\":2,\"3\":{\"value\":[4]}},{\"1\":null,\"3\":5}]}");
}

static void test_malformed(void **state)
{
    static const char *const inputs[] = {
        "",   "c1",   "91",         "81a161",       "0101",         "cd01",        "a261",
        "dc", "dc00", "ddffffffff", "dfffffffff00", "dbffffffff61", "c9ffffffff00"};
    struct tc_fields fields;
    for (size_t i = 0; i < sizeof inputs / sizeof *inputs; i++) {
        struct tc_error why = {0};
        assert_int_equal(tc_msgpack_codec.decode(NULL, NULL, read_hex(inputs[i]), &arena, &fields, NULL),
                         TC_EMALFORMED);
        tc_msgpack_codec.explain(NULL, NULL, read_hex(inputs[i]), &why);
        assert_non_null(strstr(why.text, " at byte "));
    }
}

static void test_depth_and_used(void **state)
{
    uint8_t bytes[66];
    struct tc_fields fields;
    size_t used;
    memset(bytes, 0x91, sizeof bytes);
    bytes[65] = 0;
    assert_int_equal(tc_msgpack_codec.decode(NULL, NULL, (struct tc_slice){bytes, 66}, &arena, &fields, NULL),
                     TC_EMALFORMED);
    bytes[64] = 0;
    assert_int_equal(tc_msgpack_codec.decode(NULL, NULL, (struct tc_slice){bytes, 66}, &arena, &fields, &used), 0);
    assert_int_equal(used, 65);
}

static void a_fault_is_the_same_at_every_offset(void **state)
{
    struct tc_error why = {0};
    const struct tc_codec_fault early = tc_msgpack_codec.explain(NULL, NULL, read_hex("91c1"), &why);
    const struct tc_codec_fault late = tc_msgpack_codec.explain(NULL, NULL, read_hex("9201c1"), &why);
    assert_non_null(early.expected);
    assert_ptr_equal(early.expected, late.expected);
    assert_ptr_not_equal(early.expected, tc_msgpack_codec.explain(NULL, NULL, read_hex("8001"), &why).expected);
    assert_null(tc_msgpack_codec.explain(NULL, NULL, read_hex("80"), &why).expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fault_is_the_same_at_every_offset),
        cmocka_unit_test(test_types),
        cmocka_unit_test(test_keys),
        cmocka_unit_test(test_long_forms_stay),
        cmocka_unit_test(test_struct_as_an_array),
        cmocka_unit_test(test_maps_in_an_array),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_depth_and_used),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
