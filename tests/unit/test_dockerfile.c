/* What a Dockerfile says about the start of its program. tests/steps/images runs one. */
#include "proxy/nodes/images/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static int read_text(const char *text, const char *target, json_t **settings, struct tc_error *err)
{
    json_t *args = json_pack("{ss}", "GIVEN", "given");
    const int status =
        tc_dockerfile_read((struct tc_slice){(const uint8_t *)text, strlen(text)}, target, args, settings, err);
    json_decref(args);
    return status;
}

/* `expected` is JSON with single quotes. */
static void assert_member(const char *text, const char *target, const char *member, const char *expected)
{
    json_t *settings;
    assert_int_equal(read_text(text, target, &settings, NULL), 0);
    char *found = json_dumps(json_object_get(settings, member), JSON_COMPACT | JSON_ENCODE_ANY);
    for (char *at = found; at && (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal(found ? found : "", expected);
    free(found);
    json_decref(settings);
}

static void assert_refused(const char *text, const char *target, const char *expected)
{
    json_t *settings;
    struct tc_error err = {0};
    assert_int_equal(read_text(text, target, &settings, &err), TC_EUSAGE);
    assert_memory_equal(err.text, expected, strlen(expected));
    json_decref(settings);
}

static void lines_are_joined(void **state)
{
    assert_member("\xef\xbb\xbf# note\r\nfrom a\r\ncmd run \\\r\n  # note\r\n\r\n $X\r\n", NULL, "Cmd",
                  "['/bin/sh','-c','run  $X']");
    assert_member("FROM a\nCMD [\"one\"]\nRUN <<-'END' sh\nCMD two\nwhat\n\tEND\n", NULL, "Cmd", "['one']");
}

static void variables_are_expanded(void **state)
{
    assert_member(
        "ARG TOP=top HIDDEN=h\nFROM a\nARG TOP GIVEN=no\nENV A=\"$TOP ${GIVEN}\" B='$TOP' C=${HIDDEN:-${TOP:+x}}", NULL,
        "Variables", "{'A':'top given','B':'$TOP','C':'x'}");
    assert_member("FROM a\nENV A  one two=2\nENV A=new B=$A\\ \\$", NULL, "Variables", "{'A':'new','B':'one two=2 $'}");
}

static void stages_inherit(void **state)
{
    static const char text[] = "FROM --platform=x a AS base\nWORKDIR /app\nCOPY --chown=1 a b ./\nCMD [\"c\"]\n"
                               "FROM base\nWORKDIR sub\nCOPY --from=base x y\nADD [\"c d\", \"e\"]\nENTRYPOINT [\"e\"]";
    assert_member(text, "base", "Copies", "[['a','/app/./'],['b','/app/./']]");
    assert_member(text, "base", "Cmd", "['c']");
    assert_member(text, NULL, "Copies", "[['a','/app/./'],['b','/app/./'],['c d','/app/sub/e']]");
    assert_member(text, NULL, "Cmd", "");
}

static void mistakes_name_their_line(void **state)
{
    assert_refused("CMD a", NULL, "1: expected FROM first");
    assert_refused("FROM a\n\nCOPPY a b", NULL, "3: expected an instruction");
    assert_refused("FROM a\nENV A=\"b", NULL, "2: expected a closing quote");
    assert_refused("FROM a\nENV A=${B", NULL, "2: expected ${NAME}");
    assert_refused("FROM a\nCOPY a", NULL, "2: expected a source and");
    assert_refused("FROM a", "b", "1: expected FROM … AS b");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lines_are_joined), cmocka_unit_test(variables_are_expanded),
                                       cmocka_unit_test(stages_inherit), cmocka_unit_test(mistakes_name_their_line)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
