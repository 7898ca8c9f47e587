/* What a relay reads about a service of systemd. */
#include "proxy/relay/internal.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>

#include <cmocka.h>

#define MANUAL "\nCanStart=yes\nCanStop=yes\n"
#define SAME   "\nInvocationID=a1\nNRestarts=2\nExecMainPID=70\n"

static void the_control_group_names_the_unit(void **state)
{
    static const char *const rows[][2] = {
        {"0::/system.slice/node.service\n", "node.service"},
        {"0::/system.slice/system-node.slice/node@2.service\n", "node@2.service"},
        {"4:memory:/\n1:name=systemd:/chain.slice/node.service\n0::/\n", "node.service"},
        {"4:memory:/other.service\n1:name=systemd:/\n0::/system.slice/node.service", "node.service"},
        {"0::/user.slice/user-7.slice/user@7.service/app.slice/node.service\n", NULL},
        {"0::/system.slice/pod.service/libpod-payload-12\n", NULL},
        {"0::/user.slice/user-7.slice/session-3.scope\n", NULL},
        {"", NULL},
    };
    char unit[TC_RELAY_UNIT_SIZE];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(tc_relay_parse_unit(rows[i][0], unit), rows[i][1] != NULL);
        if (rows[i][1])
            assert_string_equal(unit, rows[i][1]);
    }
}

static void a_unit_must_come_back_as_it_was(void **state)
{
    assert_int_equal(tc_relay_parse_state(MANUAL "Transient=no\nRequiredBy=\nNeedDaemonReload=no\n"), TC_UNIT_READY);
    assert_int_equal(tc_relay_parse_state("\nCanStart=no\nCanStop=yes\n"), TC_UNIT_FORBIDDEN);
    assert_int_equal(tc_relay_parse_state(MANUAL "Transient=yes\n"), TC_UNIT_TRANSIENT);
    assert_int_equal(tc_relay_parse_state(MANUAL "NeedDaemonReload=yes\n"), TC_UNIT_CHANGED);
    assert_int_equal(tc_relay_parse_state(MANUAL "RequiredBy=\nBoundBy=signer.service\n"), TC_UNIT_NEEDED);
}

static void the_unit_explains_an_exit(void **state)
{
    static const struct {
        const char *answer;
        bool has_watchdog;
        struct tc_ending ending;
    } rows[] = {
        {SAME "Result=exit-code\nJob=\nExecMainCode=1\nExecMainStatus=2\n", false, {2, TC_ENDER_NONE}},
        {SAME "Result=success\nJob=81\nExecMainCode=1\nExecMainStatus=0\n", false, {0, TC_ENDER_OPERATOR}},
        {SAME "Result=success\nExecMainCode=0\nExecMainStatus=0\n", false, {TC_STATUS_UNKNOWN, TC_ENDER_NONE}},
        {SAME "Result=watchdog\nExecMainCode=2\nExecMainStatus=15\n", true, {-SIGTERM, TC_ENDER_WATCHDOG}},
        {SAME "Result=oom-kill\nExecMainCode=2\nExecMainStatus=9\n", false, {-SIGKILL, TC_ENDER_LIMIT}},
        {SAME "Result=timeout\nExecMainCode=2\nExecMainStatus=9\n", false, {-SIGKILL, TC_ENDER_UNKNOWN}},
        {"\nInvocationID=b2\nNRestarts=0\nExecMainPID=71\nExecMainCode=1\n",
         true,
         {TC_STATUS_UNKNOWN, TC_ENDER_OPERATOR}},
        {"\nInvocationID=b2\nNRestarts=3\nResult=success\n", false, {TC_STATUS_UNKNOWN, TC_ENDER_NONE}},
        {"\nInvocationID=b2\nNRestarts=3\nResult=success\n", true, {TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN}},
        {"\nInvocationID=\nNRestarts=0\nResult=success\n", false, {TC_STATUS_UNKNOWN, TC_ENDER_NONE}},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_relay_service service = {
            .pid = 70, .has_watchdog = rows[i].has_watchdog, .invocation = "a1", .restarts = 2};
        const struct tc_ending found = tc_relay_parse_ending(&service, rows[i].answer);
        if (found.status != rows[i].ending.status || found.ender != rows[i].ending.ender)
            fail_msg("row %zu: found the status %d and the ender %d", i, found.status, found.ender);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_control_group_names_the_unit),
                                       cmocka_unit_test(a_unit_must_come_back_as_it_was),
                                       cmocka_unit_test(the_unit_explains_an_exit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
