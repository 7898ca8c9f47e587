/* The JSON codec: what is a field, and what stays of the text when one is changed. */
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/json.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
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

static struct tc_slice slice(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

static struct tc_fields decode(const char *text)
{
    struct tc_fields fields;
    assert_int_equal(tc_json_codec.decode(NULL, NULL, slice(text), &arena, &fields, NULL), 0);
    return fields;
}

static const char *show(struct tc_slice text)
{
    static char shown[4096];
    snprintf(shown, sizeof shown, "%.*s", (int)text.len, (const char *)text.data);
    return shown;
}

static void assert_encodes(struct tc_fields fields, const char *expected)
{
    struct tc_slice text;
    assert_int_equal(tc_json_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, &arena, &text), 0);
    assert_string_equal(show(text), expected);
}

static int set_text(struct tc_fields fields, const char *name, size_t index, const char *text)
{
    const struct tc_field_value value = {.type = TC_FIELD_STRING, .bytes = slice(text)};
    return tc_fields_set(fields, name, index, &value, &arena);
}

static int set_number(struct tc_fields fields, const char *name, size_t index, int64_t number)
{
    const struct tc_field_value value = {.type = TC_FIELD_INT, .int_value = number};
    return tc_fields_set(fields, name, index, &value, &arena);
}

static struct tc_field_value get(struct tc_fields fields, const char *name, size_t index)
{
    struct tc_field_value value;
    assert_int_equal(tc_fields_get(fields, name, index, &value), 0);
    return value;
}

static void assert_shows(const char *text, const char *expected)
{
    char shown[1024];
    assert_string_equal(tc_fields_text(decode(text), shown, sizeof shown), expected);
}

static void test_types(void **state)
{
    assert_shows("{\"viewID\":10000000000,\"digest\":\"ab\",\"ok\":true,\"less\":-3,\"most\":18446744073709551615}",
                 "{\"viewID\":10000000000,\"digest\":\"ab\",\"ok\":true,\"less\":-3,\"most\":18446744073709551615}");
    const struct tc_fields fields =
        decode("{\"n\":1,\"u\":9223372036854775808,\"s\":\"a\",\"b\":false,\"o\":{\"x\":1},\"z\":null,\"f\":1.50,"
               "\"l\":[1,-2],\"m\":[1,\"a\"],\"e\":[],\"h\":18446744073709551616,\"g\":1e3}");
    const enum tc_field_type types[] = {TC_FIELD_INT,     TC_FIELD_UINT,   TC_FIELD_STRING, TC_FIELD_BOOL,
                                        TC_FIELD_MESSAGE, TC_FIELD_STRING, TC_FIELD_STRING, TC_FIELD_INT,
                                        TC_FIELD_STRING,  TC_FIELD_STRING, TC_FIELD_STRING, TC_FIELD_STRING};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        assert_int_equal(tc_fields_type(fields, tc_fields_name(fields, i)), types[i]);
    assert_string_equal(show(get(fields, "f", 0).bytes), "1.50");
    assert_string_equal(show(get(fields, "h", 0).bytes), "18446744073709551616");
    assert_string_equal(show(get(fields, "m", 1).bytes), "\"a\"");
    assert_int_equal(get(fields, "l", 1).int_value, -2);
    assert_int_equal(tc_fields_length(fields, "z"), 0);
    assert_int_equal(tc_fields_length(fields, "e"), 0);
    assert_true(tc_fields_repeated(fields, "e"));
    assert_int_equal(get(get(fields, "o", 0).message, "x", 0).int_value, 1);
}

static void test_strings(void **state)
{
    const char *text = "{\"a\":\"\\u00e9\\ud83d\\ude00\\n\\/\\\"\",\"\\u0062\":\"\",\"c\":\"x\\u0000\"}";
    const struct tc_fields fields = decode(text);
    assert_string_equal(show(get(fields, "a", 0).bytes), "é😀\n/\"");
    assert_int_equal(get(fields, "b", 0).bytes.len, 0);
    assert_string_equal(show(get(fields, "c", 0).bytes), "\"x\\u0000\"");
    assert_encodes(fields, text);
    assert_int_equal(set_text(fields, "b", 0, "tab\tquote\"back\\é\x01"), 0);
    assert_encodes(fields,
                   "{\"a\":\"\\u00e9\\ud83d\\ude00\\n\\/\\\"\",\"\\u0062\":\"tab\\tquote\\\"back\\\\\\u00e9\\u0001\","
                   "\"c\":\"x\\u0000\"}");
}

static void test_change_keeps_the_rest(void **state)
{
    const struct tc_fields fields =
        decode(" { \"b\" : 1.0 ,\n \"a\":[ 1,  2 ] , \"o\": {\"x\" : \"\\u0041\", \"y\":2}}\n");
    assert_encodes(fields, " { \"b\" : 1.0 ,\n \"a\":[ 1,  2 ] , \"o\": {\"x\" : \"\\u0041\", \"y\":2}}\n");
    assert_int_equal(set_number(fields, "a", 1, 7), 0);
    assert_encodes(fields, " { \"b\" : 1.0 ,\n \"a\":[ 1,  7 ] , \"o\": {\"x\" : \"\\u0041\", \"y\":2}}\n");
    assert_int_equal(set_number(get(fields, "o", 0).message, "y", 0, -1), 0);
    assert_encodes(fields, " { \"b\" : 1.0 ,\n \"a\":[ 1,  7 ] , \"o\": {\"x\" : \"\\u0041\", \"y\":-1}}\n");
    assert_int_equal(set_text(fields, "b", 0, "2.5"), 0);
    assert_encodes(fields, " { \"b\" : 2.5 ,\n \"a\":[ 1,  7 ] , \"o\": {\"x\" : \"\\u0041\", \"y\":-1}}\n");
}

static void test_lists(void **state)
{
    const struct tc_fields fields = decode("{\"a\":[-0, 1, 2],\"s\":[\"\\u0061\",\"b\"],\"e\":[ ],\"n\":[1,null]}");
    assert_int_equal(tc_fields_remove(fields, "a", 1), 0);
    assert_encodes(fields, "{\"a\":[-0, 2],\"s\":[\"\\u0061\",\"b\"],\"e\":[ ],\"n\":[1,null]}");
    assert_int_equal(tc_fields_duplicate(fields, "s", 0, 0, &arena), 0);
    assert_int_equal(set_number(fields, "a", 2, 5), 0);
    assert_int_equal(set_number(fields, "a", 3, 6), 0);
    assert_encodes(fields, "{\"a\":[-0, 2, 5, 6],\"s\":[\"\\u0061\",\"\\u0061\",\"b\"],\"e\":[ ],\"n\":[1,null]}");
    assert_int_equal(set_text(fields, "e", 0, "{\"x\":1}"), 0);
    assert_int_equal(tc_fields_remove(fields, "n", 0), 0);
    assert_int_equal(tc_fields_remove(fields, "n", 0), 0);
    assert_encodes(fields, "{\"a\":[-0, 2, 5, 6],\"s\":[\"\\u0061\",\"\\u0061\",\"b\"],\"e\":[{\"x\":1}],\"n\":[]}");
}

/* Objects in one array have all members of each other. */
static void test_objects_in_a_list(void **state)
{
    const struct tc_fields fields =
        decode("{\"l\":[{\"a\": 1},{\"b\":\"x\",\"a\":null},{}],\"m\":[{\"a\":1},{\"a\":\"1\"}]}");
    const struct tc_fields first = get(fields, "l", 0).message, second = get(fields, "l", 1).message;
    assert_int_equal(tc_fields_length(first, "b"), 0);
    assert_int_equal(tc_fields_length(second, "a"), 0);
    assert_int_equal(tc_fields_type(get(fields, "m", 0).message, "a"), TC_FIELD_STRING);
    assert_int_equal(set_text(first, "b", 0, "new"), 0);
    assert_int_equal(set_number(second, "a", 0, 2), 0);
    assert_int_equal(set_number(get(fields, "l", 2).message, "a", 0, 3), 0);
    assert_int_equal(tc_fields_duplicate(fields, "l", 0, 3, &arena), 0);
    assert_encodes(fields,
                   "{\"l\":[{\"a\": 1, \"b\": \"new\"},{\"b\":\"x\",\"a\":2},{\"a\":3},{\"a\": 1, \"b\": \"new\"}],"
                   "\"m\":[{\"a\":1},{\"a\":\"1\"}]}");
}

static void test_null_takes_json(void **state)
{
    struct tc_slice text;
    const struct tc_fields fields = decode("{\"a\":null,\"a b\":1}");
    assert_int_equal(set_text(fields, "a", 0, "{\"x\":[1]}"), 0);
    assert_encodes(fields, "{\"a\":{\"x\":[1]},\"a b\":1}");
    assert_int_equal(set_text(fields, "a", 0, "no quotes"), 0);
    assert_int_equal(tc_json_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, &arena, &text), TC_EUSAGE);
    assert_null(text.data);
}

static void test_same_name_twice(void **state)
{
    const struct tc_fields fields = decode("{\"a\":1,\"b\":2,\"a\":3}");
    assert_int_equal(tc_fields_count(fields), 2);
    assert_int_equal(get(fields, "a", 0).int_value, 3);
    assert_int_equal(set_number(fields, "a", 0, 4), 0);
    assert_encodes(fields, "{\"a\":1,\"b\":2,\"a\":4}");
    assert_int_equal(tc_fields_length(decode("{\"a\":[1],\"a\":null}"), "a"), 0);
    assert_int_equal(tc_fields_count(decode("{\"a\\u0000\":1,\"a\":2}")), 1);
}

static void test_text_of_a_member(void **state)
{
    struct tc_slice text;
    const struct tc_fields fields =
        decode("{\"requestMsg\": { \"op\" : \"a\\u003cb\", \"at\":1.0}, \"list\" : [1, 2], \"none\":null}");
    const struct tc_fields request = get(fields, "requestMsg", 0).message;
    assert_int_equal(tc_json_member(fields, "requestMsg", &arena, &text), 0);
    assert_string_equal(show(text), "{ \"op\" : \"a\\u003cb\", \"at\":1.0}");
    assert_int_equal(tc_json_member(fields, "list", &arena, &text), 0);
    assert_string_equal(show(text), "[1, 2]");
    assert_int_equal(tc_json_member(fields, "none", &arena, &text), 0);
    assert_string_equal(show(text), "null");
    assert_int_equal(tc_json_member(fields, "more", &arena, &text), TC_ENOT_FOUND);
    assert_int_equal(set_text(request, "op", 0, "c"), 0);
    assert_encodes(request, "{ \"op\" : \"c\", \"at\":1.0}");
    assert_string_equal(show(tc_json_source(request)), "{ \"op\" : \"a\\u003cb\", \"at\":1.0}");
}

/* A copy lives longer than the text that it came from, and still has it. */
static void test_copy(void **state)
{
    char text[] = "{\"a\": [ {\"x\" : 1.0} ],\"b\":\"\",\"c\":0,\"d\":null}";
    char expected[sizeof text];
    strcpy(expected, text);
    const struct tc_fields copy = tc_fields_copy(decode(text), &arena);
    memset(text, ' ', sizeof text - 1);
    assert_encodes(copy, expected);
    assert_int_equal(set_number(copy, "c", 0, 1), 0);
    assert_encodes(copy, "{\"a\": [ {\"x\" : 1.0} ],\"b\":\"\",\"c\":1,\"d\":null}");
}

/* An object of one message is put into another, which has a type of its own. */
static void test_type_of_another_message(void **state)
{
    const struct tc_fields to = decode("{\"msg\":{\"op\":\"a\",\"n\":[1]}}"),
                           from = decode("{\"msg\": {\"op\": \"b\", \"x\": 1}}");
    const void *type = get(to, "msg", 0).message.descriptor;
    struct tc_field_value value = {.type = TC_FIELD_MESSAGE, .message = get(from, "msg", 0).message};
    struct tc_slice text;
    assert_int_equal(tc_fields_set(to, "msg", 0, &value, &arena), TC_EUSAGE);
    assert_int_equal(tc_json_member(from, "msg", &arena, &text), 0);
    assert_int_equal(tc_json_codec.decode(NULL, type, text, &arena, &value.message, NULL), 0);
    assert_int_equal(tc_fields_set(to, "msg", 0, &value, &arena), 0);
    assert_encodes(to, "{\"msg\":{\"op\": \"b\", \"x\": 1}}");
    assert_int_equal(set_text(get(to, "msg", 0).message, "op", 0, "c"), 0);
    assert_int_equal(set_number(get(to, "msg", 0).message, "n", 0, 7), 0);
    assert_encodes(to, "{\"msg\":{\"op\": \"c\", \"x\": 1, \"n\": [7]}}");
    assert_int_equal(tc_json_codec.decode(NULL, type, slice("{\"op\":1}"), &arena, &value.message, NULL),
                     TC_EMALFORMED);
    assert_int_equal(tc_json_codec.decode(NULL, type, slice("{\"n\":1}"), &arena, &value.message, NULL), TC_EMALFORMED);
    assert_int_equal(tc_json_codec.decode(NULL, type, slice("[]"), &arena, &value.message, NULL), TC_EMALFORMED);
}

static void test_no_object(void **state)
{
    const struct tc_fields list = decode(" [\"PREPARE\", {\"view\":1}]\n"), number = decode("17");
    assert_string_equal(show(get(list, "value", 0).bytes), "\"PREPARE\"");
    assert_int_equal(set_text(list, "value", 0, "\"COMMIT\""), 0);
    assert_encodes(list, " [\"COMMIT\", {\"view\":1}]\n");
    assert_int_equal(set_number(number, "value", 0, 18), 0);
    assert_encodes(number, "18");
}

/* Deep objects are text, deeper ones malformed. */
static void test_depth(void **state)
{
    char text[512];
    struct tc_fields fields;
    for (int depth = 0; depth < 70; depth++) {
        for (int i = 0; i < depth; i++)
            memcpy(text + 5 * i, "{\"a\":", 5);
        text[5 * depth] = '1';
        memset(text + 5 * depth + 1, '}', (size_t)depth);
        text[6 * depth + 1] = '\0';
        const int rc = tc_json_codec.decode(NULL, NULL, slice(text), &arena, &fields, NULL);
        assert_int_equal(rc, depth <= 64 ? 0 : TC_EMALFORMED);
        if (rc != 0)
            continue;
        assert_encodes(fields, text);
        assert_encodes(tc_fields_copy(fields, &arena), text);
    }
}

static void test_malformed(void **state)
{
    static const char *const texts[] = {
        "",        " ",          "{",           "{\"a\"}",    "{\"a\":}", "{\"a\":1,}",  "{,}",       "{a:1}",
        "[1,]",    "[1 2]",      "{\"a\":1}x",  "{\"a\":01}", "-",        "1.",          ".5",        "1e",
        "+1",      "tru",        "nul",         "\"a",        "\"\\x\"",  "\"\\u12g4\"", "\"\\",      "\"\n\"",
        "\"\\u12", "{\"a\":1}}", "{\"a\":--1}", "NaN",        "'a'",      "[",           "{\"a\" 1}", "\xef\xbb\xbf{}"};
    struct tc_fields fields;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_int_equal(tc_json_codec.decode(NULL, NULL, slice(texts[i]), &arena, &fields, NULL), TC_EMALFORMED);
        assert_null(fields.base);
    }
}

static void test_used(void **state)
{
    struct tc_fields fields;
    size_t used;
    assert_int_equal(tc_json_codec.decode(NULL, NULL, slice(" {\"a\":1} {\"a\":2}"), &arena, &fields, &used), 0);
    assert_int_equal(used, 8);
    assert_encodes(fields, " {\"a\":1}");
}

static void test_small_arena(void **state)
{
    const char *text = "{\"a\":[{\"x\":1},{\"y\":\"\\u0041\"}],\"b\":{\"c\":null}}";
    struct tc_fields fields;
    struct tc_slice again;
    int rc = TC_ELIMIT;
    for (size_t size = 0; rc != 0 && size < 65536; size += 16) {
        struct tc_arena small;
        tc_arena_init(&small, size);
        rc = tc_json_codec.decode(NULL, NULL, slice(text), &small, &fields, NULL);
        if (rc == 0)
            rc = tc_json_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, &small, &again);
        if (rc == 0)
            assert_string_equal(show(again), text);
        else
            assert_int_equal(rc, TC_ELIMIT);
        tc_arena_free(&small);
    }
    assert_int_equal(rc, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_types),
        cmocka_unit_test(test_strings),
        cmocka_unit_test(test_change_keeps_the_rest),
        cmocka_unit_test(test_lists),
        cmocka_unit_test(test_objects_in_a_list),
        cmocka_unit_test(test_null_takes_json),
        cmocka_unit_test(test_same_name_twice),
        cmocka_unit_test(test_text_of_a_member),
        cmocka_unit_test(test_copy),
        cmocka_unit_test(test_type_of_another_message),
        cmocka_unit_test(test_no_object),
        cmocka_unit_test(test_depth),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_used),
        cmocka_unit_test(test_small_arena),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
