/* The table of worlds: its rows are consistent, and names lead to them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proxy/base/error.h"
#include "proxy/run/world.h"

static void names_lead_to_their_rows(void **state)
{
    for (size_t i = 0; i < TC_WORLD_COUNT; i++) {
        const struct tc_world *world = &tc_worlds[i];
        assert_true(*world->name && *world->label && *world->measured);
        assert_ptr_equal(tc_world_of(world->name), world);
        assert_string_equal(tc_world_label(world->name), world->label);
    }
    assert_string_equal(TC_WORLD(sim)->name, "sim");
}

/* Other code relies on these implications. */
static void capabilities_are_consistent(void **state)
{
    for (size_t i = 0; i < TC_WORLD_COUNT; i++) {
        const struct tc_world *world = &tc_worlds[i];
        assert_true(!world->has_processes || (world->has_wire && world->can_attack));
        assert_true(!world->can_repeat || (world->has_virtual_time && world->can_attack));
        assert_true(!world->has_machines || (world->has_processes && world->has_virtual_time));
        assert_true(!world->has_keyed_hash || !world->has_wire);
    }
}

static void each_world_has_its_functions(void **state)
{
    for (size_t i = 0; i < TC_WORLD_COUNT; i++) {
        const struct tc_run_world *functions = tc_run_world_of(&tc_worlds[i]);
        assert_true(functions->contain || (functions->open_cluster && functions->open && functions->run &&
                                           functions->now_ns && functions->close));
        assert_true(functions->contain || (functions->abort != NULL) == tc_worlds[i].has_wire);
        for (size_t other = 0; other < i; other++)
            assert_ptr_not_equal(functions, tc_run_world_of(&tc_worlds[other]));
    }
}

static void only_worlds_that_attack_can_be_chosen(void **state)
{
    for (size_t i = 0; i < TC_WORLD_COUNT; i++) {
        const struct tc_world *row = &tc_worlds[i], *chosen = NULL;
        struct tc_error err = {0};
        assert_int_equal(tc_world_parse(row->name, &chosen, &err), row->can_attack ? 0 : TC_EUSAGE);
        assert_ptr_equal(chosen, row->can_attack ? row : NULL);
        assert_int_equal(strstr(TC_WORLD_CHOICES, row->name) != NULL, row->can_attack);
    }
}

static void a_wrong_name_is_answered_with_the_choices(void **state)
{
    const struct tc_world *chosen = NULL;
    struct tc_error err = {0};
    assert_int_equal(tc_world_parse("simulated", &chosen, &err), TC_EUSAGE);
    assert_string_equal(err.text, "--world expects live or virtual or sim, found 'simulated'");
    assert_string_equal(TC_WORLD_CHOICES, "live|virtual|sim");
}

/* A later version may have stored the run. */
static void an_unknown_world_promises_nothing(void **state)
{
    const struct tc_world *world = tc_world_of("later");
    assert_false(world->can_repeat || world->has_virtual_time || world->has_processes);
    assert_non_null(world->measured);
    assert_string_equal(tc_world_label("later"), "later");
    assert_string_equal(tc_world_label(""), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_lead_to_their_rows),
        cmocka_unit_test(capabilities_are_consistent),
        cmocka_unit_test(each_world_has_its_functions),
        cmocka_unit_test(only_worlds_that_attack_can_be_chosen),
        cmocka_unit_test(a_wrong_name_is_answered_with_the_choices),
        cmocka_unit_test(an_unknown_world_promises_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
