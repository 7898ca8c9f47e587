/* Go's monitor wakes up to 50,000 times a second. It takes the processor away from a thread that is blocked in a system
 * call or computes for long, and gives it to another thread. While no thread of its process is in such a state, the
 * monitor has only chores that can wait, so it sleeps for REST_NS. */
#include "monitor.h"

#include <linux/futex.h>

#define REST_NS        (200 * MS_NS)
#define FIRST_SLEEP_NS 20000

/* Go's own waits give the processor back first. They are epoll, and a private futex that expects the value 0. */
static bool holds_processor(const struct tc_warp_thread *t)
{
    if (t->is_monitor)
        return false;
    if (t->has_looped || t->was_preempted)
        return true;
    if (t->state == ON_FILES)
        return t->call->handle != tc_warp_on_epoll;
    if (t->state == ON_FUTEX)
        return (uint32_t)t->args[1] != FUTEX_WAIT_PRIVATE || t->futex_value != 0;
    return t->state == SLEEPING || t->state == ON_DISK || t->state == ON_KERNEL || t->state == IN_KERNEL ||
           t->state == HELD;
}

/* Go calls nanosleep with the time on the very top of the stack. A C library has a return address there. */
static bool is_first_sleep(struct tc_warp_thread *t)
{
    return t->call->handle == tc_warp_on_sleep &&
           t->deadline.at_ns - tc_warp_read_clock(t->process->node, false) == FIRST_SLEEP_NS &&
           tc_warp_read_registers(t) >= 0 && t->args[0] == tc_warp_stack(t) + tc_warp_processor.go_locals_offset;
}

int64_t tc_warp_monitor_rest_ns(struct tc_warp_thread *t)
{
    if (!t->is_monitor && !is_first_sleep(t))
        return 0;
    t->is_monitor = true;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i]->process == t->process && holds_processor(tc_warp.threads[i]))
            return 0;
    return REST_NS;
}

void tc_warp_rouse_monitor(const struct tc_warp_thread *t)
{
    if (!holds_processor(t))
        return;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *monitor = tc_warp.threads[i];
        if (monitor->is_monitor && monitor->process == t->process && monitor->state == SLEEPING &&
            monitor->due_ns > tc_warp.now_ns + MS_NS)
            monitor->due_ns = monitor->floor_ns = tc_warp.now_ns + MS_NS;
    }
}
