/* Threads that make no trapped call. Real time tells when to look at one, but as far as possible it does not decide
 * what becomes of it:
 *
 *  - A loop that changes nothing waits for another thread. It is found by stepping through it, and parked at one fixed
 *    instruction, wherever it was interrupted.
 *  - Other computations take no virtual time up to COMPUTING_NS. Then they are preempted by force.
 *  - A thread that blocks in the kernel is left there. */
#define _GNU_SOURCE
#include "internal.h"

#include <errno.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

/* Real processor time without a trapped call. */
#define FIRST_PROBE_NS (50 * MS_NS)
#define COMPUTING_NS   (2 * SECOND_NS)
#define HOST_HUNG_NS   (10 * SECOND_NS)
#define SLICE_NS       (2 * MS_NS) /* for a thread that has been preempted */
#define HOST_SLICE_NS  (100 * MS_NS)

#define FULL_SLICES   1000 /* are as long in virtual as in real time; later ones ten times as long */
#define PROBE_SLICES  256
#define ASLEEP_TICKS  5
#define LOOP_STEPS    2000
#define LOOP_ROUNDS   3 /* a counter in memory shows in the parity flag by then */
#define RESTART_LEAST 512
#define RESTART_MOST  516

static int64_t read_cpu_ns(const struct tc_warp_thread *t)
{
    struct timespec used = {0};
    clockid_t id;
    if (clock_getcpuclockid(t->process->pid, &id) == 0)
        clock_gettime(id, &used);
    return used.tv_sec * SECOND_NS + used.tv_nsec + 1;
}

static int64_t get_allowance_ns(const struct tc_warp_thread *t)
{
    if (tc_warp_is_host(t))
        return t->slices ? HOST_SLICE_NS : HOST_HUNG_NS;
    return t->was_preempted ? SLICE_NS : COMPUTING_NS;
}

enum tc_warp_alarm tc_warp_watch(struct tc_warp_thread *t, uint32_t *asleep)
{
    const char state = tc_warp_kernel_state(t->tid);
    if (state == 'Z')
        return t->tid == t->process->pid && t->process->threads > 1 ? IS_ZOMBIE : NO_ALARM;
    *asleep = state == 'S' ? *asleep + 1 : 0;
    if (state != 'R')
        return *asleep >= ASLEEP_TICKS && !tc_warp_is_host(t) ? IS_BLOCKED : NO_ALARM;
    const int64_t cpu_ns = read_cpu_ns(t);
    if (!t->began_cpu_ns) {
        t->began_cpu_ns = cpu_ns;
        t->probe_cpu_ns = t->has_looped ? 0 : FIRST_PROBE_NS;
    }
    const int64_t used_ns = cpu_ns - t->began_cpu_ns;
    const bool is_probed = !tc_warp_is_host(t) && !t->slices && used_ns >= t->probe_cpu_ns;
    return is_probed || (used_ns >= get_allowance_ns(t) && (tc_warp.is_recording || !tc_warp_is_host(t))) ? IS_BUSY
                                                                                                          : NO_ALARM;
}

/* ---- loops ---- */

struct walk {
    struct tc_warp_thread *thread;
    int *status;
    bool is_disturbed; /* the thread has stopped for another reason */
};

/* The hash of the state after one more instruction; 0: the walk cannot go on. */
static uint64_t step(struct walk *w)
{
    struct tc_warp_thread *t = w->thread;
    ptrace(PTRACE_SINGLESTEP, t->tid, 0, 0);
    while (tc_warp_next_event(w->status) != t->tid)
        ;
    w->is_disturbed = !WIFSTOPPED(*w->status) || *w->status >> 8 != SIGTRAP;
    if (w->is_disturbed)
        return 0;
    tc_warp_read_registers(t);
    return tc_warp_hash_state(t, false);
}

/* One round of a loop, from the thread's state to the same state. */
struct round {
    uint32_t steps; /* 0: it does not return within the limit */
    uint32_t least; /* steps to the state with the least hash */
    uint64_t trace;
};

static struct round go_round(struct walk *w, uint32_t steps_max)
{
    const uint64_t first = tc_warp_hash_state(w->thread, false), deep = tc_warp_hash_state(w->thread, true);
    struct round round = {0};
    uint64_t least = first, hash = first;
    for (uint32_t steps = 1; steps <= steps_max && hash; steps++) {
        hash = step(w);
        round.trace = tc_random_mix(round.trace, hash);
        if (hash == first && tc_warp_hash_state(w->thread, true) == deep) {
            round.steps = steps;
            break;
        }
        if (hash < least)
            least = hash, round.least = steps;
    }
    return round;
}

/* The length of the thread's loop, in which it then stands at the fixed place; 0: it is in none. */
static uint32_t find_loop(struct walk *w)
{
    const struct round first = go_round(w, LOOP_STEPS);
    for (int i = 0; i < LOOP_ROUNDS && first.steps; i++)
        if (go_round(w, first.steps).trace != first.trace || w->is_disturbed)
            return 0;
    for (uint32_t i = 0; first.steps && i < first.least; i++)
        if (!step(w))
            return 0;
    return first.steps;
}

static void preempt(struct tc_warp_thread *t)
{
    const int64_t slice_ns = tc_warp_is_host(t) ? HOST_SLICE_NS : SLICE_NS;
    tc_warp_count(TC_VIRTUAL_PREEMPTED, t->process->name, "");
    t->was_preempted = !tc_warp_is_host(t);
    t->began_cpu_ns = 0;
    t->deadline = NO_DEADLINE;
    tc_warp_park(t, SLEEPING, tc_warp.now_ns + slice_ns * (t->slices++ < FULL_SLICES && t->was_preempted ? 1 : 10));
}

bool tc_warp_examine(struct tc_warp_thread *t, int *status)
{
    struct walk w = {t, status, false};
    const bool was_parked = t->loop_steps > 0;
    const bool is_in_call = tc_warp_read_registers(t) >= 0;
    t->call = NULL;
    if (was_parked)
        t->loop_steps = go_round(&w, t->loop_steps).steps;
    else if (!is_in_call && !tc_warp_is_host(t) && t->slices % PROBE_SLICES == 0)
        t->loop_steps = find_loop(&w);
    if (t->loop_steps) {
        if (!was_parked)
            tc_warp_count(TC_VIRTUAL_BUSY_LOOP, t->process->name, "");
        t->has_looped = true;
        t->began_cpu_ns = t->slices = 0;
        tc_warp_idle(t, MS_NS);
    } else if (!was_parked && !w.is_disturbed) {
        const int64_t used_ns = read_cpu_ns(t) - t->began_cpu_ns;
        t->probe_cpu_ns = 2 * used_ns;
        if (used_ns >= get_allowance_ns(t))
            preempt(t);
    }
    return w.is_disturbed;
}

/* ---- calls that are not emulated ---- */

bool tc_warp_would_block(struct tc_warp_thread *t)
{
    static const long restart_unless_handled = -514;
    const long result = tc_warp_get_result(t);
    if (result != -EINTR && (result > -RESTART_LEAST || result < -RESTART_MOST))
        return false;
    if (result == -EINTR || result == -RESTART_MOST)
        tc_warp_set_result(t, restart_unless_handled, false);
    return true;
}

void tc_warp_leave_in_kernel(struct tc_warp_thread *t)
{
    const long number = tc_warp_read_registers(t);
    int status = 0;
    if (number < 0 || !tc_warp_would_block(t))
        return;
    tc_warp_count_call(t, number);
    /* It is restarted, and stops at the call's entry and, if it is trapped, once more. The next stop is its return. */
    for (int stops = tc_warp_is_trapped(t, number) ? 2 : 1, signal = 0; stops > 0 && t->state != DEAD;) {
        ptrace(PTRACE_SYSCALL, t->tid, 0, signal);
        while (tc_warp_next_event(&status) != t->tid)
            ;
        const bool is_call = WSTOPSIG(status) == (SIGTRAP | 0x80) || status >> 16 == PTRACE_EVENT_SECCOMP;
        stops -= is_call;
        signal = is_call || status >> 16 ? 0 : WSTOPSIG(status);
    }
    if (t->state == DEAD)
        return;
    ptrace(PTRACE_SYSCALL, t->tid, 0, 0);
    t->deadline = NO_DEADLINE;
    tc_warp_park(t, IN_KERNEL, NEVER);
    tc_warp.in_kernel_count++;
}
