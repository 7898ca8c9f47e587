/* One turn: a thread runs until it would wait. */
#include "disk.h"
#include "points.h"
#include "snapshot.h"

#include <errno.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/time.h>
#include <sys/wait.h>

#define CALLS_MAX     64 /* of one turn */
#define TICK_US       10000
#define FAST_TICK_US  1000 /* for a thread that is known to be busy */
#define RETRIES_ALIKE 64   /* then the pause between them doubles */
#define DOUBLINGS_MAX 16

/* What the next stop is for. */
struct turn {
    struct tc_warp_thread *thread;
    enum tc_warp_alarm alarm;
    bool is_attempting, will_repeat;
    bool stops_after_call; /* for a crash point */
    uint32_t calls;
    uint32_t ticks; /* of the watchdog, since the last call */
    int signal;     /* to deliver */
};

static int tick_us;

static void set_ticks(bool is_fast)
{
    const int us = is_fast ? FAST_TICK_US : TICK_US;
    if (us != tick_us)
        setitimer(ITIMER_REAL, &(struct itimerval){{0, us}, {0, us}}, NULL);
    tick_us = us;
}

/* A thread that executes a program takes over the id of the process's first thread. */
static bool is_own_event(const struct tc_warp_thread *t, pid_t from, int status)
{
    return from == t->tid || (from == t->process->pid && WIFSTOPPED(status) && status >> 16 == PTRACE_EVENT_EXEC);
}

static bool run_to_stop(struct turn *turn, int *status)
{
    struct tc_warp_thread *t = turn->thread;
    if (t->is_answered)
        tc_warp_set_result(t, t->result, true);
    t->is_answered = false;
    /* With an interrupt pending, a call either completes at once or comes back to be restarted. Its result is read at
     * its exit: by the stop for the interrupt, arm64 has overwritten it. */
    if (turn->is_attempting)
        ptrace(PTRACE_INTERRUPT, t->tid, 0, 0);
    ptrace(turn->stops_after_call || turn->is_attempting ? PTRACE_SYSCALL : PTRACE_CONT, t->tid, 0, turn->signal);
    turn->signal = 0;
    turn->alarm = NO_ALARM;
    uint32_t asleep = 0;
    pid_t from = tc_warp_next_event_of(t->tid, status);
    for (; !is_own_event(t, from, *status); from = tc_warp_next_event(status)) {
        if (from > 0 || turn->alarm || turn->is_attempting)
            continue;
        tc_warp_sample(t, tick_us * INT64_C(1000));
        if (tc_warp_is_frozen(t))
            ptrace(PTRACE_INTERRUPT, t->tid, 0, 0);
        if (++turn->ticks < 2)
            continue;
        if (tc_warp_has_taken_shortcut())
            t->began_cpu_ns = t->slices = 0;
        turn->alarm = tc_warp_watch(t, &asleep);
        if (turn->alarm == IS_ZOMBIE) {
            /* Not parked, which draws from the seed: a tick may also find it here while its whole process exits. */
            t->state = ZOMBIE;
            t->deadline = NO_DEADLINE;
            t->due_ns = NEVER;
            t->is_polling = false;
            tc_warp_recheck_futexes(t->process);
            tc_warp.has_news = true;
            return false;
        }
        if (turn->alarm)
            ptrace(PTRACE_INTERRUPT, t->tid, 0, 0);
    }
    return t->state != DEAD;
}

/* Lets the thread run to its next stop. False if it has ended, or stands at a crash point. */
static bool resume(struct turn *turn, int *status)
{
    struct tc_warp_thread *t = turn->thread;
    const bool has_point = !turn->is_attempting && tc_warp_find_point(t);
    if (has_point && !t->has_passed_point) {
        t->has_passed_point = true;
        tc_warp_stop_before_call(t);
        return false;
    }
    t->has_passed_point = false;
    turn->stops_after_call = has_point;
    tc_warp_open_shortcuts(t, tc_warp_is_host(t) ? UINT32_MAX : turn->calls < CALLS_MAX ? CALLS_MAX - turn->calls : 0);
    tc_warp_begin_file_call(t);
    const bool has_stopped = run_to_stop(turn, status);
    const enum tc_warp_call_outcome outcome = tc_warp_end_file_call(has_point && has_stopped);
    const uint32_t calls = tc_warp_close_shortcuts();
    turn->calls += calls;
    if (calls > 0) { /* its next call is no repetition of the last one that was trapped */
        t->call = NULL;
        t->deadline = NO_DEADLINE;
        t->has_wait_mask = false;
    }
    if (calls > 0 && turn->alarm != IS_BUSY) /* else the watchdog has measured from after those calls */
        t->began_cpu_ns = t->slices = 0;
    if (!has_point || !has_stopped || outcome == CALL_FAILED)
        return has_stopped;
    tc_warp_stop_after_call(t, outcome == CALL_OWES_SYNC);
    return false;
}

static void run_handler(struct turn *turn)
{
    struct tc_warp_thread *t = turn->thread;
    t->is_answered = t->calls_handler = t->has_wait_mask = false;
    t->retry_ns = t->signal_target = 0;
    const enum tc_warp_next next = t->call ? t->call->handle(t) : GO_ON;
    turn->is_attempting = next == ATTEMPT;
    t->is_attempted = false;
    turn->calls++;
}

/* Several times as fast as reading the registers. False: the call was trapped only for the disk's journal or a
 * snapshot. */
static bool read_call(struct tc_warp_thread *t)
{
    struct __ptrace_syscall_info info;
    t->call = NULL;
    if (ptrace(PTRACE_GET_SYSCALL_INFO, t->tid, sizeof info, &info) <= 0)
        return true;
    memcpy(t->args, info.seccomp.args, sizeof t->args);
    const long number = (long)info.seccomp.nr;
    t->call = tc_warp_is_trapped(t, number) ? tc_warp_find_call(number) : NULL;
    t->file_call = tc_warp_find_file_call(number);
    memcpy(t->file_args, t->args, sizeof t->args);
    if (tc_snapshot_take_call(t, number) || (t->file_call && !t->call))
        return false;
    tc_warp_check_call(t, number);
    if (!tc_snapshot_is_planned()) /* it must see each write, and a debugger the unchanged code */
        tc_warp_add_shortcut(t, number, info.instruction_pointer);
    return true;
}

static void handle_call(struct turn *turn)
{
    struct tc_warp_thread *t = turn->thread;
    const struct tc_warp_call *before = t->call;
    uint64_t args[COUNT(t->args)];
    memcpy(args, t->args, sizeof args);
    if (!read_call(t)) {
        t->call = before;
        memcpy(t->args, args, sizeof args);
        return;
    }
    t->is_repeated = turn->will_repeat && t->call == before && memcmp(args, t->args, sizeof args) == 0;
    turn->will_repeat = false;
    turn->ticks = 0;
    t->began_cpu_ns = t->slices = 0;
    t->yields = t->call == before ? t->yields : 0;
    if (!t->is_repeated) {
        t->deadline = NO_DEADLINE;
        t->done = t->retries = 0;
        t->is_attempted = false;
    }
    /* The turn ends before the call is looked at: by the next turn, it might block. */
    if (turn->calls >= CALLS_MAX && !tc_warp_is_host(t)) {
        tc_warp_make_ready(t);
        t->calls_handler = true;
        return;
    }
    run_handler(turn);
}

/* For sigtimedwait, which takes a signal without a stop. */
static void complete_taken_signal(const struct tc_warp_thread *t)
{
    siginfo_t info;
    if (tc_warp_get_result(t) > 0 && tc_warp_peek(t, t->args[1], &info, sizeof info) &&
        tc_warp_complete_signal(t->process, &info))
        (void)tc_warp_poke(t, t->args[1], &info, sizeof info);
}

static void deliver_signal(struct turn *turn, int signal)
{
    const struct tc_warp_thread *t = turn->thread;
    siginfo_t info;
    turn->signal = signal == (SIGTRAP | 0x80) ? 0 : signal;
    tc_snapshot_note_signal(t, turn->signal);
    if (ptrace(PTRACE_GETSIGINFO, t->tid, 0, &info) == 0 && tc_warp_complete_signal(t->process, &info))
        ptrace(PTRACE_SETSIGINFO, t->tid, 0, &info);
}

static void finish_attempt(struct turn *turn)
{
    struct tc_warp_thread *t = turn->thread;
    const long timeout_result = t->result;
    turn->is_attempting = false;
    if (t->signal_target) {
        struct tc_warp_thread *target = t->signal_target > 0 ? tc_warp_find_thread(t->signal_target) : NULL;
        if (target)
            tc_warp_notice_thread(target);
        tc_warp.has_news |= !target;
        tc_warp_make_ready(t);
        return;
    }
    tc_warp_read_registers(t);
    if (t->retry_ns == NEVER && t->call->unit == TIMESPEC)
        complete_taken_signal(t);
    if (!tc_warp_would_block(t))
        return;
    if (t->retry_ns == 0) {
        turn->will_repeat = t->is_attempted = true;
    } else if (tc_warp_due_ns(t->process->node, t->deadline) <= tc_warp.now_ns) {
        tc_warp_answer(t, timeout_result);
    } else {
        tc_warp_park(t, ON_KERNEL, 0);
        t->retries += t->retries < RETRIES_ALIKE * DOUBLINGS_MAX;
        if (t->retry_ns != NEVER) /* such calls have no timeout */
            t->due_ns = tc_warp.now_ns + (t->retry_ns << t->retries / RETRIES_ALIKE);
        t->is_signalled = tc_warp_check_signals(t);
    }
}

static void handle_birth(struct tc_warp_thread *t, int event)
{
    unsigned long tid = 0;
    if (ptrace(PTRACE_GETEVENTMSG, t->tid, 0, &tid))
        return;
    struct tc_warp_thread *child = tc_warp_add_thread((pid_t)tid, t);
    if (t->loop_place)
        tc_warp_remove_breakpoint(t, child);
    if (event != PTRACE_EVENT_VFORK)
        return;
    child->process->vfork_parent = t->tid;
    t->deadline = NO_DEADLINE;
    tc_warp_park(t, HELD, NEVER);
}

/* False if the thread has stopped once more, as *status says. */
static bool handle_stop(struct turn *turn, int *status)
{
    struct tc_warp_thread *t = turn->thread;
    const enum tc_warp_alarm alarm = turn->alarm;
    turn->alarm = NO_ALARM;
    switch (*status >> 16) {
    case PTRACE_EVENT_SECCOMP:
        handle_call(turn);
        break;
    case PTRACE_EVENT_STOP:                                               /* SIGCONT causes one, too */
        if (WSTOPSIG(*status) != SIGTRAP && WSTOPSIG(*status) != SIGSTOP) /* only SIGSTOP pauses a process here */
            tc_warp_doubt(t->process, "being stopped by a terminal's signal");
        if (alarm == IS_BLOCKED)
            tc_warp_leave_in_kernel(t);
        else if (alarm == IS_BUSY)
            return !tc_warp_examine(t, status);
        break;
    case PTRACE_EVENT_EXEC:
        tc_warp_thread_executed(t);
        tc_warp_attach_disk(t);
        tc_warp_prepare_image(t);
        if (t->state != DEAD)
            tc_warp_make_ready(t);
        break;
    case PTRACE_EVENT_CLONE:
    case PTRACE_EVENT_FORK:
    case PTRACE_EVENT_VFORK:
        handle_birth(t, *status >> 16);
        break;
    default:
        if (turn->is_attempting)
            finish_attempt(turn);
        else if (WSTOPSIG(*status) != SIGSEGV || !tc_warp_handle_fault(t))
            deliver_signal(turn, WSTOPSIG(*status));
        else if (t->state != DEAD && tc_warp.page->reads >= tc_warp.page->reads_max)
            tc_warp_make_ready(t);
    }
    return true;
}

/* Decides what the call returns in which the thread has waited, or that the wait goes on. */
static void end_wait(struct turn *turn)
{
    struct tc_warp_thread *t = turn->thread;
    const enum tc_warp_state state = t->state;
    const bool is_due = t->due_ns <= tc_warp.now_ns, is_ready = t->is_ready, was_signalled = t->is_signalled;
    const bool is_interrupted = was_signalled && tc_warp_check_signals(t); /* another thread may have taken it */
    t->is_signalled = false;
    if ((state == SLEEPING || state == ON_FUTEX) && !is_due && !is_interrupted)
        return;
    t->state = RUNNING;
    turn->will_repeat = state == ON_KERNEL;
    if (state == SLEEPING && !is_due)
        tc_warp_interrupt_sleep(t);
    if (state == ON_FUTEX && !is_due) { /* without a timeout, the kernel knows whether to restart it */
        t->result = -EINTR;
        t->is_answered = t->deadline.at_ns != NEVER;
    }
    if (state == READY && t->calls_handler)
        run_handler(turn);
    if (state != ON_FILES)
        return;
    if (t->call->handle == tc_warp_on_read)
        tc_warp_release_expirations(t->watches[0].fd);
    tc_warp_close_watches(t);
    tc_warp_write_time_left(t);
    t->is_repeated = true;
    if (is_interrupted)
        t->is_answered = t->done > 0;
    else if (was_signalled || (is_ready && t->calls_handler))
        run_handler(turn);
    else if (is_ready)
        t->is_answered = false;
    else
        tc_warp_time_out(t);
}

uint32_t tc_warp_take_turn(struct tc_warp_thread *t)
{
    struct turn turn = {.thread = t, .calls = t->turn_calls};
    struct tc_warp_node *node = t->process->node;
    int status = 0;
    set_ticks((t->has_looped && !t->loop_place) || t->was_preempted);
    tc_warp_show_clocks(node);
    end_wait(&turn);
    for (bool has_stopped = false; t->state == RUNNING;) {
        has_stopped = has_stopped || (t->loop_place && tc_warp_begin_round(t, &status));
        if (t->state != RUNNING || (!has_stopped && !resume(&turn, &status)))
            break;
        has_stopped = !(t->has_breakpoint && tc_warp_end_round(t, status)) && !handle_stop(&turn, &status);
        if (t->state == RUNNING && tc_warp_is_frozen(t))
            tc_warp_make_ready(t);
    }
    for (uint32_t i = 0; t->has_breakpoint && i < tc_warp.thread_count; i++) /* ended or interrupted */
        if (tc_warp.threads[i]->process == t->process)
            tc_warp_remove_breakpoint(t, tc_warp.threads[i]);
    tc_warp_hide_clocks(node);
    t->turn_calls = tc_warp_is_at_point(t) ? turn.calls : 0;
    return turn.calls;
}
