/* A node of several commands, and one with a terminal for its output. */
#include "process_fixture.h"

#include "tests/lib/skip.h"

#define SHELL(line) "/bin/sh", "-c", line, NULL

static struct tc_process_event start_two(struct tc_supervisor *supervisor, uint16_t node, const char *first,
                                         const char *second)
{
    const char *const argv[] = {SHELL(first)}, *const beside[] = {"true", NULL, SHELL(second)};
    const struct tc_process_spec spec = {
        .node = node, .argv = argv, .beside = beside, .beside_count = 2, .listen_fd = -1};
    assert_int_equal(tc_supervisor_spawn(supervisor, &spec, NULL), 0);
    return next_event(supervisor);
}

static void expect_exit(struct tc_supervisor *supervisor, const struct tc_process_event *up, int status)
{
    const struct tc_process_event end = next_event(supervisor);
    assert_false(end.up);
    assert_int_equal(end.status, status);
    assert_true(kill(-up->pid, 0) < 0 && errno == ESRCH);
}

static void finish(struct tc_supervisor *supervisor, const struct tc_process_event *up)
{
    close(up->stdout_fd);
    close(up->stderr_fd);
    tc_supervisor_stop(supervisor);
}

static void test_a_failure_ends_the_node_and_is_named(void **state)
{
    char line[128];
    struct tc_supervisor *supervisor = supervisor_new();
    const struct tc_process_event up = start_two(supervisor, 1, "sleep 600", "kill -KILL $$");
    expect_exit(supervisor, &up, -SIGKILL);
    read_line(up.stderr_fd, line, sizeof line);
    assert_string_equal(line, TC_PROCESS_BESIDE_FAILED "kill\" was ended by signal 9");
    finish(supervisor, &up);
}

static void test_the_first_command_ends_a_replica_but_not_the_clients(void **state)
{
    struct tc_supervisor *supervisor = supervisor_new();
    struct tc_process_event up = start_two(supervisor, 1, "exit 0", "sleep 600");
    expect_exit(supervisor, &up, 0);
    finish(supervisor, &up);
    supervisor = supervisor_new();
    up = start_two(supervisor, TC_CLIENT_FIRST, "exit 0", "sleep 0.1; exit 9");
    expect_exit(supervisor, &up, 9);
    finish(supervisor, &up);
}

static void test_a_stop_waits_for_the_first_command(void **state)
{
    char line[16];
    struct tc_supervisor *supervisor = supervisor_new();
    const struct tc_process_event up = start_two(
        supervisor, 1, "trap 'sleep 0.1; exit 7' TERM; echo; while :; do sleep 0.05; done", "echo; exec sleep 600");
    read_line(up.stdout_fd, line, sizeof line);
    read_line(up.stdout_fd, line, sizeof line);
    assert_int_equal(tc_supervisor_act(supervisor, 1, TC_STOP, NULL), 0);
    expect_exit(supervisor, &up, 7);
    finish(supervisor, &up);
}

static void test_a_terminal_changes_no_byte(void **state)
{
    static char line[6000];
    if (access("/dev/pts/ptmx", F_OK) != 0)
        skip_because("no pseudo-terminals");
    struct tc_supervisor *supervisor = supervisor_new();
    const char *const argv[] = {SHELL("[ -t 1 ] && [ ! -t 2 ] && printf '\\t\\003%05000d\\n' 0; sleep 600")};
    const struct tc_process_spec spec = {.node = 0, .argv = argv, .has_terminal = true, .listen_fd = -1};
    assert_int_equal(tc_supervisor_spawn(supervisor, &spec, NULL), 0);
    const struct tc_process_event up = next_event(supervisor);
    read_line(up.stdout_fd, line, sizeof line);
    assert_memory_equal(line, "\t\003", 2);
    assert_int_equal(strspn(line + 2, "0"), 5000);
    assert_int_equal(strlen(line), 5002);
    finish(supervisor, &up);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_failure_ends_the_node_and_is_named),
        cmocka_unit_test(test_the_first_command_ends_a_replica_but_not_the_clients),
        cmocka_unit_test(test_a_stop_waits_for_the_first_command),
        cmocka_unit_test(test_a_terminal_changes_no_byte),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
