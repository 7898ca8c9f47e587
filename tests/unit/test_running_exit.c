/* Why the process of a running replica has ended. */
#include "proxy/nodes/running/exit.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>

#include <cmocka.h>

enum { ASKED = 1, PAUSED = 2, IN_POD = 4, EARLY = 8, PROXY = 16 };

static const struct {
    int status;
    enum tc_ender ender;
    unsigned flags;
    enum tc_exit_cause cause;
} rows[] = {
    {-SIGKILL, TC_ENDER_NONE, ASKED, TC_EXIT_ASKED},
    {TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN, ASKED, TC_EXIT_ASKED},
    {1, TC_ENDER_NONE, EARLY, TC_EXIT_STOPPED},

    {1, TC_ENDER_NONE, 0, TC_EXIT_CRASHED},
    {2, TC_ENDER_NONE, PAUSED | IN_POD, TC_EXIT_CRASHED},
    {15, TC_ENDER_NONE, 0, TC_EXIT_CRASHED},
    {128, TC_ENDER_NONE, 0, TC_EXIT_CRASHED},
    {137, TC_ENDER_NONE, 0, TC_EXIT_CRASHED},
    {-SIGKILL, TC_ENDER_NONE, 0, TC_EXIT_CRASHED},
    {-SIGABRT, TC_ENDER_NONE, PAUSED, TC_EXIT_CRASHED},
    {-SIGTERM, TC_ENDER_NONE, 0, TC_EXIT_STOPPED},
    {-SIGINT, TC_ENDER_NONE, 0, TC_EXIT_STOPPED},
    {-SIGHUP, TC_ENDER_NONE, 0, TC_EXIT_STOPPED},
    {129, TC_ENDER_NONE, 0, TC_EXIT_STOPPED},
    {130, TC_ENDER_NONE, 0, TC_EXIT_STOPPED},
    {143, TC_ENDER_NONE, 0, TC_EXIT_STOPPED},
    {143, TC_ENDER_NONE, IN_POD, TC_EXIT_UNKNOWN},
    {0, TC_ENDER_NONE, 0, TC_EXIT_UNKNOWN},
    {TC_STATUS_UNKNOWN, TC_ENDER_NONE, 0, TC_EXIT_UNKNOWN},

    {0, TC_ENDER_OPERATOR, 0, TC_EXIT_STOPPED},
    {1, TC_ENDER_OPERATOR, 0, TC_EXIT_STOPPED},
    {-SIGKILL, TC_ENDER_OPERATOR, 0, TC_EXIT_STOPPED},
    {TC_STATUS_UNKNOWN, TC_ENDER_OPERATOR, 0, TC_EXIT_STOPPED},

    {-SIGKILL, TC_ENDER_LIMIT, 0, TC_EXIT_CRASHED},
    {-SIGTERM, TC_ENDER_LIMIT, 0, TC_EXIT_CRASHED},
    {-SIGTERM, TC_ENDER_WATCHDOG, 0, TC_EXIT_CRASHED},
    {-SIGABRT, TC_ENDER_WATCHDOG, PAUSED, TC_EXIT_UNKNOWN},
    {-SIGTERM, TC_ENDER_PROBE, 0, TC_EXIT_UNKNOWN},
    {-SIGKILL, TC_ENDER_PROBE, PAUSED, TC_EXIT_UNKNOWN},
    {-SIGTERM, TC_ENDER_EVICTION, 0, TC_EXIT_UNKNOWN},

    {1, TC_ENDER_UNKNOWN, 0, TC_EXIT_UNKNOWN},
    {-SIGTERM, TC_ENDER_UNKNOWN, 0, TC_EXIT_UNKNOWN},
    {-SIGKILL, TC_ENDER_UNKNOWN, 0, TC_EXIT_UNKNOWN},
    {-SIGABRT, TC_ENDER_UNKNOWN, PAUSED, TC_EXIT_UNKNOWN},
    {-SIGABRT, TC_ENDER_UNKNOWN, 0, TC_EXIT_CRASHED},
    {-SIGSEGV, TC_ENDER_UNKNOWN, PAUSED, TC_EXIT_CRASHED},

    {1, TC_ENDER_NONE, PROXY, TC_EXIT_UNKNOWN},
    {-SIGTERM, TC_ENDER_NONE, PROXY, TC_EXIT_UNKNOWN},
    {-SIGKILL, TC_ENDER_LIMIT, PROXY, TC_EXIT_UNKNOWN},
    {-SIGSEGV, TC_ENDER_UNKNOWN, PROXY, TC_EXIT_UNKNOWN},
    {-SIGKILL, TC_ENDER_OPERATOR, PROXY, TC_EXIT_STOPPED},
    {1, TC_ENDER_NONE, PROXY | EARLY, TC_EXIT_STOPPED},
};

static void facts_decide_the_cause(void **state)
{
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_exit_verdict verdict = tc_exit_judge(&(struct tc_exit_facts){
            .ending = {rows[i].status, rows[i].ender},
            .is_asked = rows[i].flags & ASKED,
            .was_paused = rows[i].flags & PAUSED,
            .may_be_probed = rows[i].flags & IN_POD,
            .is_proxy = rows[i].flags & PROXY,
            .is_set_up = !(rows[i].flags & EARLY),
        });
        if (verdict.cause != rows[i].cause)
            fail_msg("row %zu: expected the cause %d, found %d", i, rows[i].cause, verdict.cause);
        assert_true(verdict.why[0] || verdict.cause == TC_EXIT_ASKED || verdict.cause == TC_EXIT_CRASHED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(facts_decide_the_cause)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
