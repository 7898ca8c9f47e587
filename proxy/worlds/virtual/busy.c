/* Threads that make no trapped call. Real time tells when to look at one, but as far as possible it does not decide
 * what becomes of it:
 *
 *  - A loop that changes nothing waits for another thread. It is found by stepping through it, and parked at one fixed
 *    instruction, wherever it was interrupted.
 *  - Other computations take no virtual time up to COMPUTING_NS. Then they are preempted by force.
 *  - A thread that blocks in the kernel is left there. */
#include "internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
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
#define NS_PER_STEP   250000 /* of computing: so that steps do not slow an honest computation much */
#define LOOP_ROUNDS   3      /* a counter in memory shows in the parity flag by then */
#define LOOP_CHANGES  64     /* rounds in a row that change the state: then the thread has work */
#define LOOP_POLL_NS  (4 * MS_NS)
#define RESTART_LEAST 512
#define RESTART_MOST  516

int64_t tc_warp_read_cpu_ns(const struct tc_warp_thread *t)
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
    if (t->was_preempted)
        return SLICE_NS;
    return t->process->node->id == NODE_TOOLS ? HOST_HUNG_NS : COMPUTING_NS;
}

/* False if the thread has woken meanwhile. */
static bool read_blocked_argument(struct tc_warp_thread *t)
{
    char text[48]; /* the call's number and its arguments, or "running" */
    const char *argument = strchr(tc_warp_read_proc(t->tid, "syscall", text, sizeof text), ' ');
    t->blocked_argument = argument ? strtoull(argument, NULL, 16) : t->args[0];
    return text[0] != 'r';
}

enum tc_warp_alarm tc_warp_watch(struct tc_warp_thread *t, uint32_t *asleep)
{
    const char state = tc_warp_kernel_state(t->tid);
    if (state == 'Z')
        return t->tid == t->process->pid && t->process->threads > 1 ? IS_ZOMBIE : NO_ALARM;
    *asleep = state == 'S' ? *asleep + 1 : 0;
    if (state != 'R')
        return *asleep >= ASLEEP_TICKS && !tc_warp_is_host(t) && read_blocked_argument(t) ? IS_BLOCKED : NO_ALARM;
    const int64_t cpu_ns = tc_warp_read_cpu_ns(t);
    if (!t->began_cpu_ns) {
        t->began_cpu_ns = cpu_ns;
        t->probe_cpu_ns = t->has_looped && !t->loop_place ? 0 : FIRST_PROBE_NS;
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
    uint64_t trace;
    uint64_t places[LOOP_STEPS]; /* of the instruction after each step */
};

static void go_round(struct walk *w, uint32_t steps_max, struct round *round)
{
    const uint64_t first = tc_warp_hash_state(w->thread, false), deep = tc_warp_hash_state(w->thread, true);
    uint64_t hash = first;
    round->steps = 0;
    round->trace = 0;
    for (uint32_t i = 0; i < steps_max && hash && !round->steps; i++) {
        hash = step(w);
        round->trace = tc_random_mix(round->trace, hash);
        round->places[i] = tc_warp_place(w->thread);
        if (hash == first && tc_warp_hash_state(w->thread, true) == deep)
            round->steps = i + 1;
    }
}

/* The lowest place that a round passes once; 0: there is none. */
static uint64_t choose_place(const struct round *round)
{
    uint64_t lowest = 0;
    for (uint32_t i = 0; i < round->steps; i++) {
        uint32_t passes = 0;
        for (uint32_t k = 0; k < round->steps; k++)
            passes += round->places[k] == round->places[i];
        if (passes == 1 && (!lowest || round->places[i] < lowest))
            lowest = round->places[i];
    }
    return lowest;
}

/* If the thread is in a loop, steps to its fixed place, and returns that; else 0. */
static uint64_t find_loop(struct walk *w, int64_t steps_max)
{
    static struct round first, again;
    go_round(w, steps_max < LOOP_STEPS ? (uint32_t)steps_max : LOOP_STEPS, &first);
    for (int i = 0; i < LOOP_ROUNDS && first.steps; i++) {
        go_round(w, first.steps, &again);
        if (again.trace != first.trace || w->is_disturbed)
            return 0;
    }
    const uint64_t place = choose_place(&first);
    for (uint32_t i = 0; place && tc_warp_place(w->thread) != place; i++)
        if (i == first.steps || !step(w))
            return 0;
    return place;
}

static void park_in_loop(struct tc_warp_thread *t)
{
    t->loop_state = tc_warp_hash_state(t, true);
    t->loop_changes = t->slices = 0;
    t->began_cpu_ns = 0;
    tc_warp_idle(t, LOOP_POLL_NS);
}

/* A step is as slow as a thousand rounds, so a thread that has looped runs with a breakpoint at the loop's place. */
bool tc_warp_begin_round(struct tc_warp_thread *t, int *status)
{
    struct walk w = {t, status, false};
    if (t->loop_state)
        (void)step(&w);
    if (w.is_disturbed)
        t->loop_state = 0;
    else if (!(t->has_breakpoint = tc_warp_set_breakpoint(t, t->loop_place, t->loop_code)))
        t->loop_place = t->loop_state = 0; /* a compiler has replaced the code */
    return w.is_disturbed;
}

bool tc_warp_end_round(struct tc_warp_thread *t, int status)
{
    t->has_breakpoint = false;
    if (status >> 16 == PTRACE_EVENT_EXEC) {
        t->loop_place = t->loop_state = 0;
        return false;
    }
    if (!tc_warp_clear_breakpoint(t, t->loop_place, t->loop_code, status >> 8 == SIGTRAP)) {
        t->loop_state = t->loop_changes = 0;
        return false;
    }
    const uint64_t state = tc_warp_hash_state(t, true);
    if (state == t->loop_state)
        park_in_loop(t);
    else if (++t->loop_changes > LOOP_CHANGES)
        t->loop_place = 0;
    t->loop_state = t->loop_place ? state : 0;
    return true;
}

void tc_warp_remove_breakpoint(const struct tc_warp_thread *t, struct tc_warp_thread *other)
{
    (void)tc_warp_clear_breakpoint(other, t->loop_place, t->loop_code, false);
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
    const bool is_in_call = tc_warp_read_registers(t) >= 0;
    const int64_t used_ns = tc_warp_read_cpu_ns(t) - t->began_cpu_ns;
    uint64_t place = 0;
    t->call = NULL;
    if (!is_in_call && !tc_warp_is_host(t) && t->slices % PROBE_SLICES == 0)
        place = find_loop(&w, t->has_looped || t->was_preempted ? LOOP_STEPS : used_ns / NS_PER_STEP);
    if (place) {
        t->loop_place = place;
        t->loop_code = ptrace(PTRACE_PEEKTEXT, t->tid, place, 0);
        if (!t->has_looped)
            tc_warp_count(TC_VIRTUAL_BUSY_LOOP, t->process->name, "");
        t->has_looped = true;
        park_in_loop(t);
    } else if (!w.is_disturbed) {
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
    const long number = tc_warp_rewind_call(t);
    char name[WHAT_SIZE];
    int status = 0;
    if (number < 0)
        return;
    const bool is_trusted = tc_warp_is_trusted(t, number);
    if (!is_trusted) /* it was doubted when it began */
        tc_warp_count(TC_VIRTUAL_UNEMULATED, t->process->name, tc_warp_name_call(number, name));
    else if (number != SYS_futex) /* futex.c has counted that */
        tc_warp_count_unemulated(t->process, tc_warp_name_call(number, name));
    /* It is restarted, and stops at the call's entry and, if it is trapped, once more. The next stop is its return. */
    for (int stops = tc_warp_is_trapped(t, number) || !is_trusted ? 2 : 1, signal = 0; stops > 0 && t->state != DEAD;) {
        ptrace(PTRACE_SYSCALL, t->tid, 0, signal);
        while (tc_warp_next_event(&status) != t->tid)
            ;
        const bool is_call = WSTOPSIG(status) == (SIGTRAP | 0x80) || status >> 16 == PTRACE_EVENT_SECCOMP;
        stops -= is_call;
        if (is_call && tc_warp_read_registers(t) == SYS_restart_syscall) /* on arm64; no filter traps it */
            stops = 0;
        signal = is_call || status >> 16 ? 0 : WSTOPSIG(status);
    }
    if (t->state == DEAD)
        return;
    ptrace(PTRACE_SYSCALL, t->tid, 0, 0);
    t->deadline = NO_DEADLINE;
    tc_warp_park(t, IN_KERNEL, NEVER);
    tc_warp.in_kernel_count++;
}
