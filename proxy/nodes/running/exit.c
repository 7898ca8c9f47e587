#include "exit.h"

#include <assert.h>
#include <signal.h>

static bool is_stop_signal(int number)
{
    return number == SIGTERM || number == SIGINT || number == SIGHUP;
}

/* Nothing sends these to stop a process, except that a watchdog sends SIGABRT. */
static bool is_fault(const struct tc_exit_facts *facts)
{
    const int number = -facts->ending.status;
    return number == SIGSEGV || number == SIGBUS || number == SIGILL || number == SIGFPE ||
           (number == SIGABRT && !facts->was_paused);
}

static struct tc_exit_verdict judge_status(const struct tc_exit_facts *facts)
{
    const int status = facts->ending.status;
    if (status == TC_STATUS_UNKNOWN)
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "its exit code could not be read"};
    if (status == 0)
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "it exited with code 0, by itself or at a signal"};
    if (!is_stop_signal(-status) && !is_stop_signal(status - TC_STATUS_SIGNALLED))
        return (struct tc_exit_verdict){TC_EXIT_CRASHED, ""};
    if (facts->may_be_probed)
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "its operator or a failed liveness probe stopped it"};
    return (struct tc_exit_verdict){TC_EXIT_STOPPED, "it was stopped by a signal"};
}

static struct tc_exit_verdict judge_ending(const struct tc_exit_facts *facts)
{
    switch (facts->ending.ender) {
    case TC_ENDER_NONE:
        return judge_status(facts);
    case TC_ENDER_OPERATOR:
        return (struct tc_exit_verdict){TC_EXIT_STOPPED, "its operator stopped it"};
    case TC_ENDER_LIMIT:
        return (struct tc_exit_verdict){TC_EXIT_CRASHED, "it was killed for its use of memory or disk"};
    case TC_ENDER_WATCHDOG:
        if (facts->was_paused)
            return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "its watchdog expired, after a hang or turncoat's pause"};
        return (struct tc_exit_verdict){TC_EXIT_CRASHED, "its watchdog expired"};
    case TC_ENDER_PROBE: /* it may test what the attack has taken away, such as the replica's peers */
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "its liveness probe failed, after a hang or a fault"};
    case TC_ENDER_EVICTION:
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "it was evicted from its machine"};
    default: /* a process may answer a request to stop with any exit code */
        if (is_fault(facts))
            return (struct tc_exit_verdict){TC_EXIT_CRASHED, ""};
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN, "no record shows whether it was asked to stop"};
    }
}

struct tc_exit_verdict tc_exit_judge(const struct tc_exit_facts *facts)
{
    assert(facts->ending.ender < TC_ENDER_COUNT);
    if (facts->is_asked)
        return (struct tc_exit_verdict){TC_EXIT_ASKED, ""};
    if (!facts->is_set_up)
        return (struct tc_exit_verdict){TC_EXIT_STOPPED, "the run had not begun"};
    if (facts->is_proxy && facts->ending.ender != TC_ENDER_OPERATOR)
        return (struct tc_exit_verdict){TC_EXIT_UNKNOWN,
                                        "it was only a proxy, and the replica behind it may still run"};
    return judge_ending(facts);
}
