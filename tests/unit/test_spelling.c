/* A changed value is written as its sender's encoder would write it. */
#include "proxy/wire/described/value.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/numeral.h"
#include "proxy/wire/schema/tree.h"

#include "described_fixture.h"

/* The columns of tests/golden/spelling/changes.tsv, which record.py beside it explains. */
enum column { ENCODER, MEMBER, KIND, VALUE, BEFORE, AFTER, COLUMN_COUNT };

static void change_member(const struct tc_codec_class *codec, struct tc_fields body, char *const *row)
{
    struct tc_field_value value = {.type = TC_FIELD_STRING, .bytes = read_hex(row[VALUE])};
    char digits[32];
    if (strcmp(row[KIND], "new") == 0) {
        struct tc_output out = {.arena = &arena};
        codec->syntax->put(&out, TC_TREE_STRING, &value, (struct tc_tree_like){.spelling = tc_tree_spelling(body)});
        assert_int_equal(tc_output_finish(&out, &value.bytes), 0);
        assert_int_equal(tc_tree_replace(body, row[MEMBER], value.bytes, &arena), 0);
        return;
    }
    if (strcmp(row[KIND], "integer") == 0) {
        (void)snprintf(digits, sizeof digits, "%.*s", (int)value.bytes.len, value.bytes.data);
        value = (struct tc_field_value){.type = TC_FIELD_INT, .int_value = strtoll(digits, NULL, 10)};
    }
    assert_int_equal(tc_fields_set(body, row[MEMBER], 0, &value, &arena), 0);
}

static void check_change(char *const *row)
{
    const struct tc_codec_class *codec = strstr(row[ENCODER], "msgpack") ? &tc_msgpack_codec : &tc_json_codec;
    struct tc_fields message;
    struct tc_field_value body;
    struct tc_slice found;
    assert_int_equal(codec->decode(NULL, NULL, read_hex(row[BEFORE]), &arena, &message, NULL), 0);
    assert_int_equal(tc_fields_get(message, "body", 0, &body), 0);
    change_member(codec, body.message, row);
    assert_int_equal(codec->encode(NULL, message, (struct tc_slice){NULL, 0}, &arena, &found), 0);
    const struct tc_slice expected = read_hex(row[AFTER]);
    if (found.len != expected.len || memcmp(found.data, expected.data, found.len) != 0)
        fail_msg("%s writes %.*s, found %.*s", row[ENCODER], (int)expected.len, expected.data, (int)found.len,
                 found.data);
}

static void test_changes_are_those_of_real_encoders(void **state)
{
    FILE *in = fopen(TC_SOURCE_DIR "/tests/golden/spelling/changes.tsv", "re");
    char line[4096];
    unsigned count = 0;
    assert_non_null(in);
    for (; fgets(line, sizeof line, in); count++) {
        char *rest = line, *row[COLUMN_COUNT];
        for (int i = 0; i < COLUMN_COUNT; i++)
            assert_non_null(row[i] = strsep(&rest, "\t\n"));
        check_change(row);
        tc_arena_reset(&arena);
    }
    assert_int_equal(fclose(in), 0);
    assert_true(count >= 200);
}

/* Runs the Lua code on a copy of the message, as `m`. It returns a text that must be `expected`. */
static void assert_gives(const char *schema, struct tc_slice message, const char *code, const char *expected)
{
    static unsigned count;
    char text[2000];
    (void)snprintf(
        text, sizeof text,
        "return protocol 'spelling-%u' { schema = %s { }, frame = connection { }, type = function() return 'M' end,"
        "says = { M = vote('prepare', { view = function(came) local m = decode(encode(came))\n"
        "local found = (function() %s end)() if found ~= [==[%s]==] then error(found) end return 7 end }) } }",
        count++, schema, code, expected);
    const struct tc_protocol *p = describe(text, NULL);
    if (decode_from(p, message, 0).statements[0].view != 7)
        fail_msg("expected %s: %s", expected, tc_described_of(p)->last.text);
}

static void test_escapes_of_json(void **state)
{
    static const char *const rows[][2] = {
        {"{\"a\":\"\",\"b\":\"\\u00E9\"}", "\"\\u00FC/<\\uD83D\\uDE00\""},
        {"{\"a\":\"\",\"b\":\"\\/\"}", "\"\\u00fc\\/<\\ud83d\\ude00\""},
        {"{\"a\":\"\",\"b\":\"\\/é\"}", "\"ü\\/<😀\""},
        {"{\"a\":\"\",\"b\":\"\\u003d\"}", "\"ü/\\u003c😀\""},
        {"{\"a\":\"é\",\"b\":\"\\u00e9\"}", "\"ü/<😀\""},
        {"{\"a\":\"\",\"b\":\"\\ud800 \\ufffd \\\\u00e9, \"}", "\"ü/<😀\""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_gives("json", slice_of(rows[i][0]), "m.a = 'ü/<😀' return encode(m):match('\"a\":(.-),')", rows[i][1]);
    assert_gives("json", slice_of("{\"a\":\"\\ufffd\"}"), "m.a = m.a .. '!' return encode(m)", "{\"a\":\"\\ufffd!\"}");
    assert_gives("json", slice_of("{\"a\":1e+22}"), "m.a = 1.1e23 return encode(m)", "{\"a\":1.1e+23}");
    assert_gives("json", slice_of("{\"a\": 1}"), "m.a = {'\\xff\\xc3'} return hex(encode(m.a))", "5b22ffc3225d");
}

static void test_tables_are_spelt_as_their_message(void **state)
{
    const struct tc_slice python = slice_of("{\"a\": \"\\u00e9\", \"c\": 1, \"d\": 2}");
    assert_gives("json", python, "return encode { m.a, 0.1 + 0.2, 2.0 }", "[\"\\u00e9\",0.30000000000000004,2.0]");
    assert_gives("json", python, "m.b = { ['é'] = 'é' } return encode(m)",
                 "{\"a\": \"\\u00e9\", \"b\": {\"\\u00e9\": \"\\u00e9\"}, \"c\": 1, \"d\": 2}");
    assert_gives("json", slice_of("{\"a\":1,\"c\":2}"), "m.b = 'é' return encode(m)", "{\"a\":1,\"c\":2,\"b\":\"é\"}");
}

static void test_numbers_keep_their_form(void **state)
{
    static const char *const rows[][3] = {{"7", "12", "12"},
                                          {"1.0", "12", "12.0"},
                                          {"1.00", "12", "12.00"},
                                          {"1.5", "12", "12"},
                                          {"1e3", "2000", "2e3"},
                                          {"1e+16", "1001", "1.001e+3"},
                                          {"1.0E07", "100", "1.0E02"},
                                          {"007", "12", "012"},
                                          {"0", "12", "12"},
                                          {"0x1", "255", "0xff"},
                                          {"0x0A", "11", "0x0B"},
                                          {"0x1e", "14", "0xe"},
                                          {"", "3", "3"},
                                          {"v1.0", "3", "3"}};
    char text[TC_NUMERAL_SIZE];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_same_bytes(tc_numeral_like(strtoull(rows[i][1], NULL, 10), false, slice_of(rows[i][0]), text),
                          slice_of(rows[i][2]));
    assert_gives("json", slice_of("{\"d\":1.0,\"c\":\"0x9\",\"b\":\"4\",\"a\":1.5}"),
                 "m.d, m.c, m.b, m.a = -2, 10, m.b + 1, 2.0 return encode(m)",
                 "{\"d\":-2.0,\"c\":\"0xa\",\"b\":\"5\",\"a\":2}");
    assert_gives("json", slice_of("{\"a\": 1.5}"), "m.a = 2 return encode(m)", "{\"a\": 2.0}");
}

static void test_widths_of_msgpack(void **state)
{
    static const char *const rows[][3] = {{"81a161cf0000000000000001", "m.a = 2", "81a161cf0000000000000002"},
                                          {"81a161d000", "m.a = -200", "81a161d1ff38"},
                                          {"81a161cc01", "m.a = -1", "81a161ff"},
                                          {"81a161ccc8", "m.a = 1", "81a16101"},
                                          {"82a161ccc8a162cc01", "m.a = 1", "82a161cc01a162cc01"},
                                          {"81a161d100c8", "m.a = 40000", "81a161d200009c40"},
                                          {"81a161d100c8", "m.a = 5", "81a16105"},
                                          {"81a161ca3fc00000", "m.a = 2", "81a161ca40000000"},
                                          {"81a161c5000178", "m.a = 'yz'", "81a161c50002797a"},
                                          {"de0001a16101", "m.b = 2", "de0002a16101a16202"}};
    char code[80];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        (void)snprintf(code, sizeof code, "%s return hex(encode(m))", rows[i][1]);
        assert_gives("msgpack", read_hex(rows[i][0]), code, rows[i][2]);
    }
}

static void test_bytes_in_text(void **state)
{
    static const char *const rows[][3] = {
        {"hex", "", "fbff"},        {"hex", "0x", "0xfbff"},  {"hex", "0xA1", "0xFBFF"}, {"base64", "", "+/8="},
        {"base64", "a-c=", "-_8="}, {"base64", "a+c", "+/8"}, {"base64", "a_c", "-_8"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_slice text;
        assert_int_equal(tc_text_encode_like(read_hex("fbff"), *rows[i][0] == 'h', slice_of(rows[i][1]), &arena, &text),
                         0);
        assert_same_bytes(text, slice_of(rows[i][2]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_changes_are_those_of_real_encoders),
        cmocka_unit_test(test_escapes_of_json),
        cmocka_unit_test(test_tables_are_spelt_as_their_message),
        cmocka_unit_test(test_numbers_keep_their_form),
        cmocka_unit_test(test_widths_of_msgpack),
        cmocka_unit_test(test_bytes_in_text),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
