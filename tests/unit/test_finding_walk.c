/* A stored finding that has resumed a walk by `done` gets the whole walk. */
#include "script_fixture.h"

#include "lua/host/config/finding_file.h"

static void expect_command(const char *argument, const char *expected)
{
    static struct tc_finding_file file;
    struct tc_error err = {0};
    char text[512], path[64], line[256] = "";
    snprintf(text, sizeof text,
             "finding { cause = 'crashes/a', harm = 'crash', protocol = 'pbft', world = 'virtual',\n"
             "  command = { 'run', 'crash-points', '--arg', '%s', '--arg', 'patience=3' } }\n",
             argument);
    write_file(path, text);
    const int status = tc_finding_file_load(TC_SOURCE_LUA_DIR, path, &file, &err);
    unlink(path);
    assert_string_equal(err.text, "");
    assert_int_equal(status, 0);
    for (size_t i = 0; i < file.command.count; i++)
        tc_shell_add(line, sizeof line, tc_shell_word(&file.command, i));
    assert_string_equal(line, expected);
}

static void the_hashes_of_a_walk_are_dropped(void **state)
{
    expect_command("done=a1B2.", "run crash-points --arg patience=3");
    expect_command("done=a1B2c3D4.Zz00", "run crash-points --arg patience=3");
}

static void another_argument_of_that_name_stays(void **state)
{
    expect_command("done=true", "run crash-points --arg done=true --arg patience=3");
    expect_command("done=0.5", "run crash-points --arg done=0.5 --arg patience=3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_hashes_of_a_walk_are_dropped),
        cmocka_unit_test(another_argument_of_that_name_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
