/* What the help makes of its tables: annotations for editors that are Lua and complete, and an answer for the words
 * that verdicts use. */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "lua/host/api/api.h"
#include "proxy/commands/cli/command.h"

#include <ctype.h>
#include <lauxlib.h>
#include <lualib.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char text[1 << 19];

/* Standard output of the function, as a string. */
static const char *read_output(void (*print)(void))
{
    FILE *file = tmpfile();
    const int out = dup(STDOUT_FILENO);
    fflush(stdout);
    dup2(fileno(file), STDOUT_FILENO);
    print();
    fflush(stdout);
    dup2(out, STDOUT_FILENO);
    close(out);
    rewind(file);
    text[fread(text, 1, sizeof text - 1, file)] = 0;
    fclose(file);
    return text;
}

/* Whether `name` stands in the text after `before`, as a whole word. */
static bool has_word(const char *before, const char *name)
{
    char wanted[128];
    const size_t len = (size_t)snprintf(wanted, sizeof wanted, "%s%s", before, name);
    for (const char *at = strstr(text, wanted); at; at = strstr(at + 1, wanted))
        if (!isalnum((unsigned char)at[len]) && at[len] != '_')
            return true;
    return false;
}

static void annotations_are_lua_and_have_every_word(void **state)
{
    lua_State *L = luaL_newstate();
    luaL_openlibs(L);
    const char *made = read_output(tc_help_lua);
    if (luaL_loadbuffer(L, made, strlen(made), "annotations") != LUA_OK)
        fail_msg("%s", lua_tostring(L, -1));
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++) {
        const bool is_known = has_word("---@field ", row->name) || has_word(":", row->name) ||
                              has_word("function ", row->name) || has_word("\n", row->name);
        if (!is_known && lua_getglobal(L, row->name) == LUA_TNIL) /* the language server knows Lua's own */
            fail_msg("'%s' of api.def is not in the annotations", row->name);
    }
    lua_close(L);
}

static bool is_explained;
static const char *asked;

static void ask(void)
{
    is_explained = tc_help_word(asked);
}

static void words_of_verdicts_are_explained(void **state)
{
    static const char *const words[] = {
        "holds",  "violated", "expected",     "threshold", "inconclusive", "caught",    "not judged", "beyond f",
        "PASS",   "FAIL",     "the baseline", "traitor",   "took effect",  "first bad", "evidence",   "repeat",
        "before", "view",     "strategy",     "exit code", "seed",         "shrunk",    "f",          "Byzantine set"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        asked = words[i];
        read_output(ask);
        if (!is_explained || !strstr(text, ": "))
            fail_msg("'turncoat help \"%s\"' explains nothing", asked);
    }
    static const char *const causes[] = {"network alone suffices", "needs a traitor", "needs forged bytes",
                                         "outside the model"};
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        asked = causes[i];
        read_output(ask);
        assert_true(is_explained);
    }
    asked = "baselin";
    read_output(ask);
    assert_false(is_explained);
}

static void other_shells_have_no_completion(void **state)
{
    assert_false(tc_help_completion("csh"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(annotations_are_lua_and_have_every_word),
        cmocka_unit_test(words_of_verdicts_are_explained),
        cmocka_unit_test(other_shells_have_no_completion),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
