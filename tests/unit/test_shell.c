/* Command lines for a shell: a shell reads back the original words. */
#include "proxy/base/shell.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void test_special_characters_are_quoted(void **state)
{
    static const struct {
        const char *word, *quoted;
    } rows[] = {{"equivocate-half", "equivocate-half"},
                {"share=1/2", "share=1/2"},
                {"", "''"},
                {"my lua", "'my lua'"},
                {"it's", "'it'\\''s'"},
                {"$HOME", "'$HOME'"},
                {"~/lua", "'~/lua'"},
                {"a;b|c&d<e>(f)", "'a;b|c&d<e>(f)'"},
                {"*?[x]{1,2}", "'*?[x]{1,2}'"},
                {"\"`\\!#", "'\"`\\!#'"},
                {"für", "'für'"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char line[64] = "";
        tc_shell_add(line, sizeof line, rows[i].word);
        assert_string_equal(line, rows[i].quoted);
    }
}

static void test_words_are_joined_to_a_line(void **state)
{
    char line[80];
    tc_shell_line(line, sizeof line, "run", "my scenario.lua");
    tc_shell_option(line, sizeof line, "verify-all", NULL);
    tc_shell_option(line, sizeof line, "arg", "x=");
    tc_shell_option(line, sizeof line, "bug", "");
    assert_string_equal(line, "turncoat run 'my scenario.lua' --verify-all --arg x= --bug ''");
}

/* Runs a real shell on the words. */
static void test_a_shell_reads_the_words(void **state)
{
    static const char *const words[] = {"a b", "'", "''", "\\", "$(exit 3)", "`exit 4`", "\t", "*", "-n", "x\ny"};
    char line[512] = "printf %s", script[600], read[512] = "", expected[512] = "";
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        tc_shell_add(line, sizeof line, words[i]);
        strcat(expected, words[i]);
    }
    snprintf(script, sizeof script, "%s", line);
    FILE *shell = popen(script, "r");
    assert_non_null(shell);
    const size_t len = fread(read, 1, sizeof read - 1, shell);
    assert_int_equal(pclose(shell), 0);
    read[len] = 0;
    assert_string_equal(read, expected);
}

static void test_a_full_line_is_an_error(void **state)
{
    for (size_t size = 8; size < 40; size++) {
        char line[48];
        memset(line, 'x', sizeof line);
        line[0] = 0;
        for (int i = 0; i < 9; i++)
            tc_shell_add(line, size, i % 2 ? "it's" : "word");
        assert_true(strlen(line) < size);
        assert_string_equal(line + strlen(line) - strlen(" …"), " …");
        assert_int_equal(line[size], 'x');
    }
}

static void test_only_the_program_of_a_command_is_shown(void **state)
{
    static const char *const lines[][2] = {{"./node --password x", "./node"},
                                           {"exec node x", "node"},
                                           {"true", "true"},
                                           {"PW=x node", "sh"},
                                           {"no'x'de", "sh"},
                                           {"a;x", "a"},
                                           {"", "sh"}};
    char name[TC_SHELL_PROGRAM_MAX];
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        assert_string_equal(tc_shell_program((const char *[]){"/bin/sh", "-c", lines[i][0], NULL}, name), lines[i][1]);
    assert_string_equal(tc_shell_program((const char *[]){"/bin/node", "x", NULL}, name), "/bin/node");
}

static void test_only_the_origin_of_a_url_is_shown(void **state)
{
    static const char *const urls[][2] = {{"a:1", "a:1"},
                                          {"tcp://[::1]:1/", "tcp://[::1]:1"},
                                          {"me:x@a:1", "a:1"},
                                          {"https://me:x/y@z@a:1/key", "https://a:1"},
                                          {"http://a?key=x", "http://a"},
                                          {"", ""}};
    char origin[64];
    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++)
        assert_string_equal(tc_shell_origin(urls[i][0], origin, sizeof origin), urls[i][1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_special_characters_are_quoted),
        cmocka_unit_test(test_words_are_joined_to_a_line),
        cmocka_unit_test(test_a_shell_reads_the_words),
        cmocka_unit_test(test_a_full_line_is_an_error),
        cmocka_unit_test(test_only_the_program_of_a_command_is_shown),
        cmocka_unit_test(test_only_the_origin_of_a_url_is_shown),
    };
    return cmocka_run_group_tests_name("shell", tests, NULL, NULL);
}
