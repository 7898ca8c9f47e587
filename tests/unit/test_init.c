/* The inference of 'turncoat init' on made-up recordings. The cases are in tests/init. */
#include "proxy/commands/init/init.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void run_case(const char *module, const char *name)
{
    char options[128];
    struct tc_error err = {0};
    snprintf(options, sizeof options, "{\"name\": \"%s\"}", name);
    const struct tc_init_request request = {
        .lua_dir = TC_SOURCE_LUA_DIR, .module = module, .options = options, .jobs = 1};
    if (tc_init_run(&request, &err) != 0)
        fail_msg("%s", err.text);
}

static void test_case_passes(void **state)
{
    run_case("../../tests/init/cases", *state);
}

static void test_families_are_matched(void **state)
{
    (void)state;
    const char *const names[] = {"one_preset",   "no_single_preset", "nameless_view", "relayed_certificates",
                                 "stated_roles", "missing_roles",    "null_members"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        run_case("../../tests/init/families", names[i]);
}

static void test_nested_bodies_are_read(void **state)
{
    (void)state;
    const char *const names[] = {"first_round",        "roles",        "bare_votes", "traitors_own_lie",
                                 "carried_signatures", "numeric_types"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        run_case("../../tests/init/nested", names[i]);
}

#define CASE(text)                                                                                                     \
    {                                                                                                                  \
        .name = (text), .test_func = test_case_passes, .initial_state = (char[])                                       \
        {                                                                                                              \
            text                                                                                                       \
        }                                                                                                              \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_families_are_matched),
                                       cmocka_unit_test(test_nested_bodies_are_read),
                                       CASE("frames"),
                                       CASE("types"),
                                       CASE("digests"),
                                       CASE("log_lines"),
                                       CASE("no_votes"),
                                       CASE("chain"),
                                       CASE("hostile_names"),
                                       CASE("damaged_input"),
                                       CASE("source_text"),
                                       CASE("gossip"),
                                       CASE("sealed_stacks"),
                                       CASE("opened_stacks"),
                                       CASE("identities"),
                                       CASE("sheets"),
                                       CASE("kept_lines"),
                                       CASE("budget"),
                                       CASE("conformance_lines")};
    return cmocka_run_group_tests_name("init", tests, NULL, NULL);
}
