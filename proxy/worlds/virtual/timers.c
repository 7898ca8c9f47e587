/* Timers: timerfd, alarm, setitimer and timer_create. Their deadlines are ours; descriptors and signals are the
 * kernel's. Timers of processor time, which profilers use, are accepted and never fire. */
#include "internal.h"
#include "proxy/base/files/files.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define TIMERS_MAX      16384
#define SPACING_NS      INT64_C(100000) /* a faster periodic timer expires several times at once */
#define SET_EXPIRATIONS _IOW('T', 0, uint64_t)

enum kind { DESCRIPTOR, INTERVAL, POSIX };

struct timer {
    struct tc_warp_process *process;
    enum kind kind;
    /* DESCRIPTOR: a number that the kernel's disarmed timer keeps as its interval. It identifies the timer without a
     * copy of the descriptor, which would keep it in an epoll set after its close. */
    int id;
    int fd;
    clockid_t clock;
    int signal; /* 0: none */
    pid_t tid;  /* 0: for the process */
    union sigval value;
    bool is_stopped; /* it counts processor time */
    int overruns;
    uint64_t held; /* DESCRIPTOR: expirations while earlier ones were unread */
    struct tc_warp_deadline deadline;
    int64_t interval_ns, floor_ns;
};

static struct timer timers[TIMERS_MAX];
static size_t timer_count;
static bool has_ever_held;

static struct timer *find_timer(const struct tc_warp_process *p, enum kind kind, int id)
{
    for (struct timer *timer = timers; timer < timers + timer_count; timer++)
        if (timer->kind == kind && timer->id == id && (kind == DESCRIPTOR || timer->process == p))
            return timer;
    return NULL;
}

static struct timer *add_timer(struct tc_warp_process *p, enum kind kind, int id)
{
    if (timer_count == TIMERS_MAX)
        tc_warp_fail(TC_ELIMIT, "%s: virtual time has room for %d timers", p->name, TIMERS_MAX);
    timers[timer_count] = (struct timer){.process = p, .kind = kind, .id = id, .deadline = NO_DEADLINE};
    return &timers[timer_count++];
}

static void remove_timer(struct timer *timer)
{
    memmove(timer, timer + 1, (size_t)(timers + --timer_count - timer) * sizeof *timer);
}

/* The id of a timerfd; 0: it has none yet; -1: it is no timerfd. */
static int read_id(int copy)
{
    struct itimerspec spec;
    return timerfd_gettime(copy, &spec) ? -1 : (int)spec.it_interval.tv_sec;
}

/* A copy of the descriptor if it is this timer; else -1. */
static int borrow_timer(const struct timer *timer, const struct tc_warp_process *p, int fd)
{
    const int copy = tc_warp_borrow(p, fd);
    if (read_id(copy) == timer->id)
        return copy;
    close(copy);
    return -1;
}

/* For a timerfd that is closed where it was armed: finds a duplicate among the node's descriptors, and returns a copy
 * of it; -1: there is none. */
static int find_duplicate(struct timer *timer)
{
    int copy = -1;
    for (uint32_t i = 0; i < tc_warp.thread_count && copy < 0; i++) {
        struct tc_warp_process *p = tc_warp.threads[i]->process;
        char path[32];
        snprintf(path, sizeof path, "/proc/%d/fd", (int)p->pid);
        const bool is_candidate =
            tc_warp.threads[i]->tid == p->pid && tc_warp.threads[i]->state != DEAD && p->node == timer->process->node;
        TC_AUTO_DIR descriptors = is_candidate ? opendir(path) : NULL;
        for (const struct dirent *entry; descriptors && copy < 0 && (entry = readdir(descriptors));) {
            timer->fd = (int)strtol(entry->d_name, NULL, 10);
            copy = borrow_timer(timer, p, timer->fd);
        }
        timer->process = copy < 0 ? timer->process : p;
    }
    return copy;
}

void tc_warp_forget_timers(const struct tc_warp_process *p, bool all)
{
    for (size_t i = timer_count; i-- > 0;) {
        if (timers[i].process != p || (!all && timers[i].kind != POSIX))
            continue;
        const int copy = timers[i].kind == DESCRIPTOR ? find_duplicate(&timers[i]) : -1;
        if (copy < 0)
            remove_timer(&timers[i]);
        else
            close(copy);
    }
}

/* ---- firing ---- */

static void set_expirations(int copy, uint64_t count)
{
    if (ioctl(copy, SET_EXPIRATIONS, &count))
        tc_warp_fail(TC_EPERMISSION, "virtual time needs a kernel with CONFIG_CHECKPOINT_RESTORE: %s", strerror(errno));
}

/* A timerfd that is unread wakes no waiter again, which an edge-triggered epoll set would show. So its further
 * expirations are held until it is read. False if the descriptor was closed. */
static bool expire_descriptor(struct timer *timer, uint64_t count)
{
    struct pollfd copy = {borrow_timer(timer, timer->process, timer->fd), POLLIN, 0};
    copy.fd = copy.fd < 0 ? find_duplicate(timer) : copy.fd;
    const bool is_open = copy.fd >= 0;
    const bool is_unread = is_open && timer->interval_ns && poll(&copy, 1, 0) > 0;
    if (is_open && !is_unread)
        set_expirations(copy.fd, timer->held + count);
    timer->held = is_unread ? timer->held + count : 0;
    has_ever_held |= is_unread;
    close(copy.fd);
    return is_open;
}

bool tc_warp_has_held_expirations(const struct tc_warp_node *node)
{
    for (size_t i = 0; has_ever_held && i < timer_count; i++)
        if (timers[i].held && timers[i].process->node == node)
            return true;
    return false;
}

void tc_warp_release_expirations(int copy)
{
    struct timer *timer = has_ever_held ? find_timer(NULL, DESCRIPTOR, read_id(copy)) : NULL;
    uint64_t unread = 0;
    if (!timer || !timer->held || poll(&(struct pollfd){copy, POLLIN, 0}, 1, 0) <= 0 ||
        read(copy, &unread, sizeof unread) <= 0)
        return;
    set_expirations(copy, unread + timer->held);
    timer->held = 0;
}

/* A process cannot send SI_KERNEL, and the overruns may have grown since the signal was sent. */
bool tc_warp_complete_signal(const struct tc_warp_process *p, siginfo_t *info)
{
    const struct timer *timer = info->si_code == SI_TIMER ? find_timer(p, POSIX, info->si_timerid) : NULL;
    const bool is_alarm = info->si_signo == SIGALRM && info->si_code == SI_QUEUE && info->si_pid == 0;
    if (timer)
        info->si_overrun = timer->overruns;
    if (is_alarm)
        *info = (siginfo_t){.si_signo = SIGALRM, .si_code = SI_KERNEL};
    return timer || is_alarm;
}

static void send_signal(struct timer *timer, uint64_t count)
{
    const pid_t pid = timer->process->pid;
    const bool is_pending = tc_warp_is_pending(timer->process, timer->tid, timer->signal);
    const uint64_t overruns = is_pending ? (uint64_t)timer->overruns + count : count - 1;
    timer->overruns = overruns < INT_MAX ? (int)overruns : INT_MAX;
    siginfo_t info = {.si_signo = timer->signal, .si_code = timer->kind == POSIX ? SI_TIMER : SI_QUEUE};
    info.si_timerid = timer->id, info.si_overrun = timer->overruns, info.si_value = timer->value;
    if (is_pending)
        return;
    if (timer->tid)
        syscall(SYS_rt_tgsigqueueinfo, pid, timer->tid, timer->signal, &info);
    else
        syscall(SYS_rt_sigqueueinfo, pid, timer->signal, &info);
    tc_warp.has_news = true;
}

/* False if the timer is to be removed. */
static bool fire(struct timer *timer)
{
    const int64_t late_ns = tc_warp_read_clock(timer->process->node, timer->deadline.is_wall) - timer->deadline.at_ns;
    const int64_t count = 1 + (timer->interval_ns && late_ns > 0 ? late_ns / timer->interval_ns : 0);
    const bool repeats = timer->interval_ns && timer->interval_ns < (NEVER - timer->deadline.at_ns) / count;
    timer->deadline.at_ns = repeats ? timer->deadline.at_ns + count * timer->interval_ns : NEVER;
    timer->floor_ns = tc_warp.now_ns + SPACING_NS;
    if (timer->kind == DESCRIPTOR)
        return expire_descriptor(timer, (uint64_t)count) && repeats;
    if (timer->signal)
        send_signal(timer, (uint64_t)count);
    return true;
}

static int64_t get_due_ns(const struct timer *timer)
{
    const int64_t due_ns = timer->is_stopped ? NEVER : tc_warp_due_ns(timer->process->node, timer->deadline);
    return due_ns > timer->floor_ns ? due_ns : timer->floor_ns;
}

bool tc_warp_fire_timers(int64_t *next_ns)
{
    bool has_fired = false;
    *next_ns = NEVER;
    for (size_t i = 0; i < timer_count;) {
        const int64_t due_ns = get_due_ns(&timers[i]);
        if (due_ns > tc_warp.now_ns) {
            *next_ns = due_ns < *next_ns ? due_ns : *next_ns;
            i++;
            continue;
        }
        has_fired = true;
        if (!fire(&timers[i]))
            remove_timer(&timers[i]);
    }
    return has_fired;
}

/* Go's monitor wakes for the runtime's chores, and not for a timer of the program. */
static bool has_timed_wait(const struct tc_warp_thread *t)
{
    const bool is_waiting = t->state == SLEEPING || t->state == ON_FUTEX || t->state == ON_FILES;
    return is_waiting && t->deadline.at_ns != NEVER && !t->is_monitor;
}

uint64_t tc_warp_find_timer_ns(const struct tc_warp_node *node)
{
    int64_t first_ns = NEVER;
    for (size_t i = 0; i < timer_count; i++)
        if (timers[i].process->node == node && get_due_ns(&timers[i]) < first_ns)
            first_ns = get_due_ns(&timers[i]);
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        const struct tc_warp_thread *t = tc_warp.threads[i];
        if (t->process->node == node && has_timed_wait(t) && t->due_ns < first_ns)
            first_ns = t->due_ns;
    }
    if (first_ns == NEVER)
        return TC_NEVER_NS;
    return first_ns > tc_warp.now_ns ? (uint64_t)(first_ns - tc_warp.now_ns) : 0;
}

/* ---- setting and reading ---- */

static int64_t get_left_ns(const struct timer *timer)
{
    if (!timer || timer->deadline.at_ns == NEVER)
        return 0;
    const int64_t ns = timer->deadline.at_ns - tc_warp_read_clock(timer->process->node, timer->deadline.is_wall);
    return ns > 1000 ? ns : 1000;
}

static void arm(struct timer *timer, int64_t value_ns, int64_t interval_ns, bool is_absolute)
{
    timer->deadline = value_ns ? tc_warp_deadline(timer->process->node, value_ns, is_absolute ? timer->clock : FROM_NOW)
                               : NO_DEADLINE;
    timer->interval_ns = interval_ns == NEVER ? 0 : interval_ns;
    timer->floor_ns = 0;
    timer->overruns = 0;
    timer->held = 0;
}

/* Calls that set a timer have the new interval and value in the argument `time`, and room for the old ones in the next.
 * Those that only read it have no such argument, and the room in argument 1. */
static long exchange(struct tc_warp_thread *t, struct timer *timer)
{
    const struct tc_warp_call *call = t->call;
    const uint64_t fresh = call->time ? t->args[call->time] : 0, old = t->args[call->time + 1];
    const size_t second = sizeof(struct timespec);
    const int64_t interval_ns = fresh ? tc_warp_peek_time(t, fresh, call->unit) : 0;
    const int64_t value_ns = fresh ? tc_warp_peek_time(t, fresh + second, call->unit) : 0;
    if (interval_ns < 0 || value_ns < 0)
        return -EINVAL;
    if (old && !(tc_warp_poke_time(t, old, call->unit, timer->interval_ns) &&
                 tc_warp_poke_time(t, old + second, call->unit, get_left_ns(timer))))
        return -EFAULT;
    if (call->time)
        arm(timer, value_ns, interval_ns, call->flags && t->args[call->flags] & TIMER_ABSTIME);
    return 0;
}

/* An event loop sets the same timer again and again, so the last answer is kept. */
static clockid_t read_clock_id(const struct tc_warp_thread *t, int fd, int id)
{
    static int known_id;
    static clockid_t known;
    char file[32], text[512];
    if (id == known_id)
        return known;
    snprintf(file, sizeof file, "fdinfo/%d", fd);
    const char *line = strstr(tc_warp_read_proc(t->tid, file, text, sizeof text), "clockid:");
    known_id = id;
    known = line ? (clockid_t)strtol(line + strlen("clockid:"), NULL, 10) : CLOCK_MONOTONIC;
    return known;
}

enum tc_warp_next tc_warp_on_timerfd(struct tc_warp_thread *t)
{
    static int ids;
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    int id = read_id(copy);
    if (id >= 0) {
        id = id ? id : ++ids;
        struct timer *timer = find_timer(NULL, DESCRIPTOR, id);
        timer = timer ? timer : add_timer(t->process, DESCRIPTOR, id);
        timer->process = t->process;
        timer->fd = (int)t->args[0];
        timer->clock =
            t->call->flags && t->args[t->call->flags] & TIMER_ABSTIME ? read_clock_id(t, timer->fd, id) : FROM_NOW;
        tc_warp_answer(t, exchange(t, timer));
        if (t->call->time && t->result == 0) /* also forgets earlier expirations */
            timerfd_settime(copy, 0, &(struct itimerspec){.it_interval = {id, 0}}, NULL);
        if (timer->deadline.at_ns == NEVER)
            remove_timer(timer);
    }
    close(copy);
    return GO_ON;
}

static struct timer *get_interval_timer(struct tc_warp_process *p, int which)
{
    struct timer *timer = find_timer(p, INTERVAL, which);
    timer = timer ? timer : add_timer(p, INTERVAL, which);
    timer->signal = SIGALRM;
    timer->is_stopped = which != ITIMER_REAL;
    return timer;
}

enum tc_warp_next tc_warp_on_alarm(struct tc_warp_thread *t)
{
    struct timer *timer = get_interval_timer(t->process, ITIMER_REAL);
    const int64_t left_ns = get_left_ns(timer);
    arm(timer, (uint32_t)t->args[0] * SECOND_NS, 0, false);
    return tc_warp_answer(t, left_ns > SECOND_NS ? (left_ns + SECOND_NS / 2) / SECOND_NS : left_ns > 0);
}

enum tc_warp_next tc_warp_on_itimer(struct tc_warp_thread *t)
{
    const uint32_t which = (uint32_t)t->args[0];
    return tc_warp_answer(t, which > ITIMER_PROF ? -EINVAL : exchange(t, get_interval_timer(t->process, (int)which)));
}

enum tc_warp_next tc_warp_on_timer_create(struct tc_warp_thread *t)
{
    const int id = t->process->timer_ids++;
    const clockid_t clock = (clockid_t)t->args[0];
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGALRM, .sigev_value.sival_int = id};
    if ((t->args[1] && !tc_warp_peek(t, t->args[1], &event, sizeof event)) ||
        !tc_warp_poke(t, t->args[2], &id, sizeof id))
        return tc_warp_answer(t, -EFAULT);
    if (clock > CLOCK_TAI || (event.sigev_notify != SIGEV_NONE && (event.sigev_signo < 1 || event.sigev_signo > 64)))
        return tc_warp_answer(t, -EINVAL);
    struct timer *timer = add_timer(t->process, POSIX, id);
    timer->signal = event.sigev_notify == SIGEV_NONE ? 0 : event.sigev_signo;
    timer->tid = event.sigev_notify == SIGEV_THREAD_ID ? event._sigev_un._tid : 0;
    timer->value = event.sigev_value;
    timer->clock = clock;
    timer->is_stopped = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
    return tc_warp_answer(t, 0);
}

enum tc_warp_next tc_warp_on_timer(struct tc_warp_thread *t)
{
    struct timer *timer = find_timer(t->process, POSIX, (int)t->args[0]);
    return tc_warp_answer(t, timer ? exchange(t, timer) : -EINVAL);
}

enum tc_warp_next tc_warp_on_timer_overrun(struct tc_warp_thread *t)
{
    const struct timer *timer = find_timer(t->process, POSIX, (int)t->args[0]);
    return tc_warp_answer(t, timer ? timer->overruns : -EINVAL);
}

enum tc_warp_next tc_warp_on_timer_delete(struct tc_warp_thread *t)
{
    struct timer *timer = find_timer(t->process, POSIX, (int)t->args[0]);
    if (timer)
        remove_timer(timer);
    return tc_warp_answer(t, timer ? 0 : -EINVAL);
}
