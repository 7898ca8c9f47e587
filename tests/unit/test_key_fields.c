/* Keys in the fields of configuration files. */
#include "proxy/wire/keys/fields.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define KEY       "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"
#define TEXT_SIZE 1024

/* The value, or else the error. */
static const char *read_field(const char *text, const char *field)
{
    static char value[TEXT_SIZE];
    static struct tc_error err;
    size_t len;
    if (tc_key_field_read((struct tc_slice){(const uint8_t *)text, strlen(text)}, field, (uint8_t *)value, &len, &err))
        return err.text;
    value[len] = '\0';
    return value;
}

static void test_formats(void **state)
{
    static const char *const rows[][3] = {
        {"\xef\xbb\xbf# keys: all\r\nURL=[::1]:80\r\nexport KEY=a#b== # mine\r\nB=1", "KEY", "a#b=="},
        {"KEY=old\nKEY=\"a\\nb\nc\"", "KEY", "a\nb\nc"},
        {"KEY='a\\n'", "KEY", "a\\n"},
        {"; all\n[node 1]\nkey = 01\n[node 2]\nkey: 02 ; second", "node 2.key", "02"},
        {"! all\nnode.0.key=ab\\\n   cd\\=", "node[0].key", "abcd="},
        {"[[n]]\nk = 'a'\n[[n]]\n[n.\"t\"]\nk = \"\"\"\nb\"c\"\"\"", "n[1].t.k", "b\"c"},
        {"a.b = [ # all\n { k = [104, 0x69,] },\n]", "a.b.0.k", "hi"},
        {"{\"a\"\n:\t[null, {\"\": \"\", \"k\": \"\\u002b\\/\\u00e9\"}]}", "a[1].k", "+/\xc3\xa9"},
        {"[104, -61, -87]", "", "h\xc3\xa9"},
        {"# a=b\nnodes:\n- key: |\n    a\n    b\n- key: 1", "nodes[0].key", "a\nb\n"},
        {"a: &a {k: x, l: [104, 105]}\nb:\n  k: y\n  <<: *a", "b.k", "y"},
        {"---\na: &a {l: [104, 105]}\nb:\n  <<: [*a, {l: z}]", "b.l", "hi"},
        {"environment:\n  - KEY=ab==", "environment.KEY", "ab=="},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_string_equal(read_field(rows[i][0], rows[i][1]), rows[i][2]);
}

static void test_mistakes(void **state)
{
    char text[TEXT_SIZE] = "a0: &a0 x\n";
    assert_non_null(strstr(read_field("", "k"), "no such field"));
    assert_non_null(strstr(read_field("k = [256]", "k"), "something else"));
    assert_non_null(strstr(read_field("{\n\"k\": \"a\" \"b\"}", "k"), "JSON, found a mistake in line 2"));
    assert_non_null(strstr(read_field("a: 1\nk: *none", "k"), "in line 2"));
    assert_non_null(strstr(read_field("a: &a [*a]", "k"), "too many levels or aliases"));
    for (int i = 0; i < 30; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "a%d: &a%d [*a%d, *a%d]\n", i + 1, i + 1, i, i);
    assert_non_null(strstr(read_field(text, "k"), "too many levels or aliases"));
}

static void add_field(void *self, const char *field)
{
    char *all = self;
    snprintf(all + strlen(all), TEXT_SIZE - strlen(all), "%s ", field);
}

static void test_fields_that_may_be_keys(void **state)
{
    static const char text[] =
        "port = 7000\nHMAC_SECRET = sesame\nnote = \"a text that is longer than a key, but is none\"\n"
        "[[nodes]]\nseed = \"" KEY "\"\nkey_file = \"node.pem\"";
    char all[TEXT_SIZE] = "";
    tc_key_fields_each((const uint8_t *)text, sizeof text - 1, add_field, all);
    assert_string_equal(all, "HMAC_SECRET nodes[0].seed ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_formats), cmocka_unit_test(test_mistakes),
                                       cmocka_unit_test(test_fields_that_may_be_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
