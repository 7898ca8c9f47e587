/* Births, deaths and signals. A stopped thread notices no signal by itself, so the scheduler looks for them. */
#include "internal.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define STATUS_SIZE 4096

struct tc_warp_thread *tc_warp_find_thread(pid_t tid)
{
    for (uint32_t i = tc_warp.thread_count; i-- > 0;)
        if (tc_warp.threads[i]->tid == tid && tc_warp.threads[i]->state != DEAD)
            return tc_warp.threads[i];
    return NULL;
}

/* False from the moment in which SIGKILL is sent. */
static bool is_stopped(pid_t tid)
{
    return ptrace(PTRACE_GETEVENTMSG, tid, 0, &(long){0}) == 0;
}

static struct tc_warp_process *add_process(pid_t pid, struct tc_warp_thread *parent)
{
    struct tc_warp_process *p = calloc(1, sizeof *p);
    const int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
    if (!p || pidfd < 0)
        tc_warp_fail(TC_EIO, "virtual time cannot follow a new process: %s", strerror(errno));
    *p = (struct tc_warp_process){.pid = pid, .pidfd = pidfd, .node = &tc_warp.nodes[NODE_HOST], .name = "turncoat"};
    if (parent) {
        p->node = parent->child_node ? parent->child_node : parent->process->node;
        p->side = parent->process->side;
        p->has_executed = parent->process->has_executed;
        p->has_signalfd = parent->process->has_signalfd;
        p->page = parent->process->page;
        memcpy(p->name, parent->process->name, sizeof p->name);
        memcpy(p->segv_action, parent->process->segv_action, sizeof p->segv_action);
        parent->child_node = NULL;
    }
    p->random = tc_random_mix(tc_random_mix(tc_warp.seed, p->node->id), p->node->processes++);
    p->seed = p->random;
    return p;
}

struct tc_warp_thread *tc_warp_add_thread(pid_t tid, struct tc_warp_thread *parent)
{
    struct tc_warp_thread *t = calloc(1, sizeof *t);
    if (!t || tc_warp.thread_count == THREADS_MAX)
        tc_warp_fail(TC_ELIMIT, "virtual time has room for %d threads", THREADS_MAX);
    const bool is_sibling = parent && syscall(SYS_tgkill, parent->process->pid, tid, 0) == 0;
    t->tid = tid;
    t->process = is_sibling ? parent->process : add_process(tid, parent);
    t->process->threads++;
    t->cores = parent ? parent->cores : 0;
    tc_warp_make_ready(t);
    tc_warp.threads[tc_warp.thread_count++] = t;
    for (int status; t->state != DEAD && !is_stopped(tid);)
        (void)tc_warp_next_event(&status);
    return t;
}

static void release_vfork_parent(struct tc_warp_process *p)
{
    struct tc_warp_thread *parent = p->vfork_parent ? tc_warp_find_thread(p->vfork_parent) : NULL;
    if (parent && parent->state == HELD)
        tc_warp_make_ready(parent);
    p->vfork_parent = 0;
}

static void mark_dead(struct tc_warp_thread *t)
{
    tc_warp.in_kernel_count -= t->state == IN_KERNEL;
    t->state = DEAD;
    tc_warp.has_news = true;
}

void tc_warp_thread_executed(struct tc_warp_thread *t)
{
    struct tc_warp_process *p = t->process;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i] != t && tc_warp.threads[i]->process == p)
            mark_dead(tc_warp.threads[i]);
    t->tid = p->pid;
    p->random = p->seed = tc_random_mix(p->seed, 1); /* however many bytes a shell has drawn before */
    p->has_executed = true;
    if (p->node->id == NODE_HOST)
        p->node = &tc_warp.nodes[NODE_TOOLS];
    p->has_signalfd = p->has_blocked_signal = false;
    memset(p->segv_action, 0, sizeof p->segv_action);
    memset(p->sites, 0, sizeof p->sites);
    p->page = p->calls = 0;
    tc_warp_forget_timers(p, false);
    tc_warp_recheck_futexes(p); /* the kernel has released its robust mutexes */
    release_vfork_parent(p);
}

pid_t tc_warp_next_event(int *status)
{
    return tc_warp_next_event_of(-1, status);
}

pid_t tc_warp_next_event_of(pid_t wanted, int *status)
{
    const pid_t tid = waitpid(wanted, status, __WALL);
    if (tid < 0 && errno != EINTR && wanted < 0)
        tc_warp_fail(TC_EINTERNAL, "virtual time has lost a thread: %s", strerror(errno));
    tc_warp_follow_shortcuts();
    if (tid < 0 || WIFSTOPPED(*status))
        return tid;
    struct tc_warp_thread *t = tc_warp_find_thread(tid);
    if (tid == tc_warp.host_pid)
        tc_warp.host_status = *status;
    if (t)
        mark_dead(t);
    return tid;
}

void tc_warp_settle_kernel_calls(void)
{
    for (uint32_t i = 0; i < tc_warp.thread_count && tc_warp.in_kernel_count > 0; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        char state = 'R';
        while (t->state == IN_KERNEL && ((state = tc_warp_kernel_state(t->tid)) == 'R' || state == 'D'))
            usleep(20);
        if (t->state != IN_KERNEL || state == 'S')
            continue;
        tc_warp.in_kernel_count--;
        tc_warp.has_news |= state != 't';
        if (state == 't')
            tc_warp_make_ready(t);
        else /* it was killed, and might as well have been reaped by now: nothing may be drawn */
            t->state = ZOMBIE;
    }
}

/* ---- deaths ---- */

static bool has_living_sibling(const struct tc_warp_thread *t)
{
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i] != t && tc_warp.threads[i]->process == t->process && tc_warp.threads[i]->state != DEAD)
            return true;
    return false;
}

static bool is_dying(const struct tc_warp_thread *t)
{
    if (t->state == DEAD || t->state == IN_KERNEL)
        return false;
    /* The kernel reports a process's first thread after all others. */
    return (t->tid != t->process->pid || !has_living_sibling(t)) && (t->state == ZOMBIE || !is_stopped(t->tid));
}

/* Killed threads end in any order, and one death may cause others: all are awaited before anything else happens. */
static void await_deaths(void)
{
    for (bool has_died = true; has_died;) {
        has_died = false;
        tc_warp_settle_kernel_calls();
        for (uint32_t i = tc_warp.thread_count; i-- > 0;) {
            const struct tc_warp_thread *t = tc_warp.threads[i];
            if (!is_dying(t))
                continue;
            has_died = true;
            for (int status; t->state != DEAD;)
                (void)tc_warp_next_event(&status);
        }
    }
}

static void free_thread(struct tc_warp_thread *t)
{
    struct tc_warp_process *p = t->process;
    tc_warp_close_watches(t);
    free(t->watches);
    free(t);
    tc_warp_recheck_futexes(p);
    if (--p->threads > 0)
        return;
    release_vfork_parent(p);
    tc_warp_forget_timers(p, true);
    tc_warp_doubt_refusal(p);
    close(p->pidfd);
    free(p);
}

static void remove_dead(void)
{
    for (uint32_t i = tc_warp.thread_count; i-- > 0;) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        if (t->state != DEAD)
            continue;
        memmove(&tc_warp.threads[i], &tc_warp.threads[i + 1], (--tc_warp.thread_count - i) * sizeof(void *));
        free_thread(t);
    }
}

/* ---- signals ---- */

static bool has_queued(pid_t tid, uint32_t flags)
{
    return ptrace(PTRACE_PEEKSIGINFO, tid, &(struct __ptrace_peeksiginfo_args){0, flags, 1}, &(siginfo_t){0}) > 0;
}

bool tc_warp_is_pending(const struct tc_warp_process *p, pid_t tid, int signal)
{
    char status[STATUS_SIZE];
    tc_warp_read_proc(tid ? tid : p->pid, "status", status, sizeof status);
    return tc_warp_signal_set(status, tid ? "SigPnd:" : "ShdPnd:") & BIT(signal);
}

/* A process is paused by leaving its SIGSTOP pending: SIGCONT takes it back. */
bool tc_warp_check_signals(struct tc_warp_thread *t)
{
    static const uint64_t harmless = BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT);
    struct tc_warp_process *p = t->process;
    char status[STATUS_SIZE];
    if (!has_queued(t->tid, 0) && !has_queued(t->tid, PTRACE_PEEKSIGINFO_SHARED))
        return false;
    tc_warp_read_proc(t->tid, "status", status, sizeof status);
    const uint64_t pending = tc_warp_signal_set(status, "SigPnd:") | tc_warp_signal_set(status, "ShdPnd:");
    const uint64_t blocked = t->has_wait_mask ? t->wait_mask : tc_warp_signal_set(status, "SigBlk:");
    const uint64_t ignored =
        tc_warp_signal_set(status, "SigIgn:") | (harmless & ~tc_warp_signal_set(status, "SigCgt:"));
    p->is_paused |= (pending & BIT(SIGSTOP)) != 0;
    p->has_blocked_signal |= p->has_signalfd && pending & blocked;
    return pending & ~(blocked | ignored | BIT(SIGSTOP));
}

/* Linux resumes most waits after a pause, but not those on an epoll set, for a signal, or with a socket's timeout
 * (signal(7)), nor a transfer that has begun. */
static bool is_ended_by_pause(const struct tc_warp_thread *t)
{
    if (t->state == ON_KERNEL)
        return t->retry_ns == NEVER && t->call->unit == TIMESPEC; /* sigtimedwait */
    if (t->state != ON_FILES || t->call->handle == tc_warp_on_poll || t->call->handle == tc_warp_on_select)
        return false;
    return t->call->handle == tc_warp_on_epoll || t->deadline.at_ns != NEVER || t->done > 0;
}

void tc_warp_notice_thread(struct tc_warp_thread *t)
{
    const bool is_interrupted = tc_warp_check_signals(t);
    if (t->process->is_paused && is_ended_by_pause(t)) {
        tc_warp_close_watches(t);
        tc_warp_answer(t, t->done ? (long)t->done : -EINTR);
        tc_warp_make_ready(t);
    }
    if (t->state == ON_KERNEL || (t->state == ON_FILES && t->process->has_blocked_signal))
        t->is_signalled = true;
    if (t->state == SLEEPING || t->state == ON_FUTEX || t->state == ON_FILES)
        t->is_signalled |= is_interrupted;
}

void tc_warp_notice_io_signals(void)
{
    for (uint32_t i = 0; tc_warp.has_io_signals && i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        const bool has_signal = has_queued(t->tid, 0) || has_queued(t->tid, PTRACE_PEEKSIGINFO_SHARED);
        if (has_signal && (!t->had_signal || tc_warp_check_signals(t))) /* one that is blocked may stay */
            tc_warp_notice_thread(t);
        t->had_signal = has_signal;
    }
}

void tc_warp_notice(void)
{
    await_deaths();
    remove_dead();
    tc_warp.has_news = false;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        tc_warp.threads[i]->process->is_paused = false;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        tc_warp_notice_thread(tc_warp.threads[i]);
}
