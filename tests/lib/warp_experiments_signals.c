/* Experiments of test_warp_differences.c with signals, pauses, timers, locks and files. A direct run may be delayed at
 * any point, so a signal is repeated until the call has returned, and no result depends on a duration. */
#define _GNU_SOURCE
#include "warp_case.h"

#include <linux/futex.h>
#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/timex.h>

#define SOON_NS (10 * WARP_MS)
#define LONG_S  60

static const struct timespec long_time = {LONG_S, 0};

static void *map_shared(void)
{
    void *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(page != MAP_FAILED);
    return page;
}

/* ---- what ends a wait ---- */

/* The case's name says in which call it waits. A byte on the connection ends the waits that nothing else does. */
static long wait_in_call(const int ends[static 2])
{
    const char *call = strchr(warp_name(), ':') + 2;
    struct epoll_event event = {.events = EPOLLIN};
    const int set = epoll_create1(0);
    sigset_t none;
    fd_set readable = {0};
    sigemptyset(&none);
    FD_SET(ends[0], &readable);
    check_equal(epoll_ctl(set, EPOLL_CTL_ADD, ends[0], &event), 0);
    if (strstr(call, "with a timeout"))
        check_equal(setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){LONG_S, 0}, sizeof(struct timeval)),
                    0);
    if (strcmp(call, "epoll_wait") == 0)
        return epoll_wait(set, &event, 1, -1);
    if (strcmp(call, "poll") == 0)
        return poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, LONG_S * 1000);
    if (strcmp(call, "select") == 0)
        return select(ends[0] + 1, &readable, NULL, NULL, &(struct timeval){LONG_S, 0});
    if (strcmp(call, "sigtimedwait") == 0)
        return sigtimedwait(&none, NULL, &long_time);
    if (strcmp(call, "nanosleep") == 0)
        return nanosleep(&long_time, NULL);
    return read(ends[0], &(char){0}, 1);
}

static int disturbance; /* the signal */

static void disturb_parent(int fd)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (int i = 0; fd < 0 || i < 4; i++) {
        kill(getppid(), disturbance);
        warp_sleep(SOON_NS);
        kill(getppid(), SIGCONT);
        warp_sleep(SOON_NS);
    }
    warp_write_byte(fd);
}

static void wait_disturbed(int signal, int flags, bool is_resumed)
{
    int ends[2];
    warp_connect(ends);
    if (signal != SIGSTOP)
        warp_catch(signal, flags);
    disturbance = signal;
    (void)warp_fork(SOON_NS, disturb_parent, is_resumed ? ends[1] : -1);
    warp_note_result(wait_in_call(ends));
}

static void end_by_pause(void)
{
    wait_disturbed(SIGSTOP, 0, false);
}

static void resume_after_pause(void)
{
    wait_disturbed(SIGSTOP, 0, true);
}

static void end_by_handler(void)
{
    wait_disturbed(SIGUSR1, 0, false);
}

static void end_despite_restart(void)
{
    wait_disturbed(SIGUSR1, SA_RESTART, false);
}

static void resume_after_handler(void)
{
    wait_disturbed(SIGUSR1, SA_RESTART, true);
}

static void resume_after_ignored_signal(void)
{
    int ends[2];
    warp_connect(ends);
    disturbance = SIGWINCH;
    (void)warp_fork(SOON_NS, disturb_parent, ends[1]);
    warp_note_result(wait_in_call(ends));
}

static void write_again_and_again(int fd)
{
    for (;; warp_sleep(SOON_NS))
        warp_write_byte(fd);
}

static void sigio_ends_a_sleep(void)
{
    int ends[2];
    warp_connect(ends);
    warp_catch(SIGIO, 0);
    check(fcntl(ends[0], F_SETOWN, getpid()) == 0 && fcntl(ends[0], F_SETFL, O_ASYNC) == 0);
    (void)warp_fork(SOON_NS, write_again_and_again, ends[1]);
    warp_note_result(nanosleep(&long_time, NULL));
}

static void stop_self(int signal)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    raise(signal);
    warp_sleep(WARP_SECOND / 10);
}

static void a_parent_waits_for_a_stop(void)
{
    const pid_t child = warp_fork(0, stop_self, SIGSTOP);
    int status = 0;
    warp_sleep(SOON_NS);
    warp_note_result(waitpid(child, &status, WUNTRACED | WNOHANG) == child);
}

/* ---- clocks and timers ---- */

static void an_alarm_is_from_the_kernel(void)
{
    const sigset_t set = warp_block(SIGALRM);
    siginfo_t info = {0};
    check_equal(setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 1000}}, NULL), 0);
    warp_note_result(sigtimedwait(&set, &info, &long_time));
    warp_note("%d", info.si_code);
}

static void note_overruns(int signal, siginfo_t *info, void *context)
{
    if (!warp_caught++)
        warp_note_result(info->si_code == SI_TIMER && info->si_overrun >= 3);
}

static void a_late_handler_sees_the_overruns(void)
{
    const sigset_t set = warp_block(SIGALRM);
    timer_t timer;
    check_equal(sigaction(SIGALRM, &(struct sigaction){.sa_sigaction = note_overruns, .sa_flags = SA_SIGINFO}, NULL),
                0);
    check_equal(timer_create(CLOCK_MONOTONIC, NULL, &timer), 0);
    check_equal(timer_settime(timer, 0, &(struct itimerspec){{0, SOON_NS}, {0, SOON_NS}}, NULL), 0);
    warp_sleep(6 * SOON_NS);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}

static void an_unread_timerfd_makes_one_edge(void)
{
    const int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK), set = epoll_create1(0);
    struct epoll_event event = {.events = EPOLLIN | EPOLLET};
    uint64_t count = 0;
    check_equal(epoll_ctl(set, EPOLL_CTL_ADD, fd, &event), 0);
    check_equal(timerfd_settime(fd, 0, &(struct itimerspec){{0, SOON_NS}, {0, SOON_NS}}, NULL), 0);
    warp_note_result(epoll_wait(set, &event, 1, -1));
    warp_note_result(epoll_wait(set, &event, 1, 55));
    warp_note_result(read(fd, &count, sizeof count));
    warp_note_result(count >= 6);
    warp_note_result(epoll_wait(set, &event, 1, LONG_S * 1000));
}

static void clocks_have_their_ids(void)
{
    for (clockid_t id = 0; id <= CLOCK_TAI + 1; id++)
        if (id != CLOCK_REALTIME_ALARM && id != CLOCK_BOOTTIME_ALARM) /* they need a hardware clock */
            warp_note_result(clock_gettime(id, &(struct timespec){0}));
}

static void adjtimex_has_the_date(void)
{
    struct timex state = {0};
    (void)syscall(SYS_adjtimex, &state);
    warp_note_result(labs(state.time.tv_sec - time(NULL)) < LONG_S);
}

static void uptime_is_in_a_file(void)
{
    char text[64] = "";
    check(read(open("/proc/uptime", O_RDONLY), text, sizeof text - 1) > 0);
    warp_note_result(labs(strtol(text, NULL, 10) - warp_now_ns(CLOCK_BOOTTIME) / WARP_SECOND) < LONG_S);
}

static void a_profiler_sets_a_timer(void)
{
    warp_note_result(setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {LONG_S, 0}}, NULL));
}

static void a_timerfd_watches_for_steps(void)
{
    warp_note_result(timerfd_settime(timerfd_create(CLOCK_REALTIME, 0), TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
                                     &(struct itimerspec){.it_value = {1, 0}}, NULL));
}

/* ---- locks ---- */

static struct {
    pthread_mutex_t mutex;
    sem_t is_locked;
} * shared;

static void make_mutex(int protocol)
{
    pthread_mutexattr_t kind;
    shared = map_shared();
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutexattr_setprotocol(&kind, protocol);
    check(pthread_mutex_init(&shared->mutex, &kind) == 0 && sem_init(&shared->is_locked, 1, 0) == 0);
}

static void lock_and_execute(int unused)
{
    check(pthread_mutex_lock(&shared->mutex) == 0 && sem_post(&shared->is_locked) == 0);
    warp_sleep(SOON_NS);
    execlp("sleep", "sleep", "600", NULL);
}

static void exec_releases_a_robust_mutex(void)
{
    make_mutex(PTHREAD_PRIO_NONE);
    (void)warp_fork(0, lock_and_execute, 0);
    check_equal(sem_wait(&shared->is_locked), 0);
    const struct timespec until = warp_timespec(warp_now_ns(CLOCK_REALTIME) + LONG_S * WARP_SECOND);
    warp_note_result(pthread_mutex_timedlock(&shared->mutex, &until));
    warp_note_result(warp_now_ns(CLOCK_REALTIME) < warp_ns(until));
}

static void a_futex_has_priority_inheritance(void)
{
    warp_note_result(syscall(SYS_futex, &(uint32_t){0}, FUTEX_LOCK_PI_PRIVATE, 0, NULL, NULL, 0));
}

static int lock_byte(int fd, off_t at)
{
    return fcntl(fd, F_SETLKW, &(struct flock){.l_type = F_WRLCK, .l_start = at, .l_len = 1});
}

static void lock_crosswise(int fd)
{
    check(lock_byte(fd, 1) == 0 && sem_post(&shared->is_locked) == 0);
    (void)lock_byte(fd, 0);
}

static void file_locks_deadlock(void)
{
    const int fd = warp_open_file();
    make_mutex(PTHREAD_PRIO_NONE);
    check_equal(lock_byte(fd, 0), 0);
    (void)warp_fork(0, lock_crosswise, fd);
    check_equal(sem_wait(&shared->is_locked), 0);
    warp_sleep(SOON_NS);
    warp_catch(SIGALRM, 0);
    alarm(LONG_S);
    warp_note_result(lock_byte(fd, 1));
}

static void a_free_file_lock_is_taken(void)
{
    warp_note_result(lock_byte(warp_open_file(), 0));
}

/* ---- files and the machine ---- */

static void syncs_refuse_what_is_no_file(void)
{
    char *page = map_shared();
    warp_note_result(fsync(open("/", O_PATH)));
    warp_note_result(fsync(epoll_create1(0)));
    warp_note_result(msync(page, 1, MS_SYNC));
    warp_note_result(msync(page + 1, 1, MS_SYNC));
    munmap(page, 4096);
    warp_note_result(msync(page, 1, MS_SYNC));
}

static void epoll_refuses_what_is_no_set(void)
{
    int ends[2];
    check_equal(pipe(ends), 0);
    warp_note_result(epoll_wait(ends[0], &(struct epoll_event){0}, 1, 1000));
}

static void affinity_is_as_it_was_set(void)
{
    cpu_set_t cores, one = {0};
    int first = 0;
    check_equal(sched_getaffinity(0, sizeof cores, &cores), 0);
    while (!CPU_ISSET(first, &cores))
        first++;
    CPU_SET(first, &one);
    warp_note_result(sched_setaffinity(0, sizeof one, &one));
    warp_note_result(sched_getaffinity(0, sizeof cores, &cores));
    warp_note_result(CPU_EQUAL(&cores, &one));
}

static void an_unknown_call_is_made(void)
{
    warp_note_result(syscall(1000));
}

static void a_program_needs_io_uring(void)
{
    warp_note_result(syscall(SYS_io_uring_setup, 0, NULL));
}

static void a_program_does_without_io_uring(void)
{
    (void)syscall(SYS_io_uring_setup, 0, NULL);
    warp_note_result(epoll_wait(epoll_create1(0), &(struct epoll_event){0}, 1, 1));
}

#define INHERITANCE "futex with priority inheritance"

const struct warp_case warp_signal_experiments[] = {
    {"a pause ends: epoll_wait", .node = end_by_pause},
    {"a pause ends: sigtimedwait", .node = end_by_pause},
    {"a pause ends: read with a timeout", .node = end_by_pause},
    {"after a pause goes on: read", .node = resume_after_pause},
    {"after a pause goes on: poll", .node = resume_after_pause},
    {"after a pause goes on: select", .node = resume_after_pause},
    {"a handler ends: read", .node = end_by_handler},
    {"despite SA_RESTART a handler ends: read with a timeout", .node = end_despite_restart},
    {"despite SA_RESTART a handler ends: epoll_wait", .node = end_despite_restart},
    {"despite SA_RESTART a handler ends: poll", .node = end_despite_restart},
    {"despite SA_RESTART a handler ends: select", .node = end_despite_restart},
    {"despite SA_RESTART a handler ends: nanosleep", .node = end_despite_restart},
    {"despite SA_RESTART a handler ends: sigtimedwait", .node = end_despite_restart},
    {"with SA_RESTART goes on: read", .node = resume_after_handler},
    {"after an ignored signal goes on: epoll_wait", .node = resume_after_ignored_signal},
    {"after an ignored signal goes on: read with a timeout", .node = resume_after_ignored_signal},
    WARP_CASE(sigio_ends_a_sleep),
    WARP_CASE(a_parent_waits_for_a_stop, .doubt = "waiting for a child to stop"),
    WARP_CASE(an_alarm_is_from_the_kernel),
    WARP_CASE(a_late_handler_sees_the_overruns),
    WARP_CASE(an_unread_timerfd_makes_one_edge),
    WARP_CASE(clocks_have_their_ids),
    WARP_CASE(adjtimex_has_the_date, .doubt = "adjtimex"),
    WARP_CASE(uptime_is_in_a_file),
    WARP_CASE(a_profiler_sets_a_timer, .doubt = "setitimer with ITIMER_PROF"),
    WARP_CASE(a_timerfd_watches_for_steps, .doubt = "timerfd_settime with TFD_TIMER_CANCEL_ON_SET"),
    WARP_CASE(exec_releases_a_robust_mutex),
    WARP_CASE(a_futex_has_priority_inheritance, .event = "not-emulated", .doubt = INHERITANCE),
    WARP_CASE(file_locks_deadlock, .doubt = "waiting for a file lock"),
    WARP_CASE(a_free_file_lock_is_taken),
    WARP_CASE(syncs_refuse_what_is_no_file),
    WARP_CASE(epoll_refuses_what_is_no_set),
    WARP_CASE(affinity_is_as_it_was_set),
    WARP_CASE(an_unknown_call_is_made, .doubt = "system call 1000"),
    WARP_CASE(a_program_needs_io_uring, .doubt = "io_uring_setup"),
    WARP_CASE(a_program_does_without_io_uring),
    {0},
};
