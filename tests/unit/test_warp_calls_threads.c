/* Virtual time: threads, processes, signals, and threads that make no system call. */
#define _GNU_SOURCE
#include "tests/lib/warp_case.h"

#include <limits.h>
#include <linux/futex.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/sem.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <threads.h>

#include <cmocka.h>

#define UNCHECKED __attribute__((no_sanitize("address", "undefined", "thread"), noinline))

/* ---- futexes ---- */

static struct {
    uint32_t word;
    sem_t semaphore;
    pthread_mutex_t mutex;
} * shared;

static void map_shared(void)
{
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(shared != MAP_FAILED);
}

static void wake_and_post(int unused)
{
    check_equal(raw("futex", &shared->word, FUTEX_WAKE, 1), 1);
    warp_sleep(WARP_HOUR);
    sem_post(&shared->semaphore);
    warp_sleep(WARP_HOUR);
}

static void a_futex_wakes_another_process(void)
{
    map_shared();
    sem_init(&shared->semaphore, 1, 0);
    (void)warp_fork(WARP_HOUR, wake_and_post, 0);
    check_equal(raw("futex", &shared->word, FUTEX_WAIT, 0, NULL), 0);
    check_passed(WARP_HOUR);
    check_equal(sem_wait(&shared->semaphore), 0);
    check_passed(WARP_HOUR);
}

static void hold_mutex_for_an_hour(int unlocks)
{
    check_equal(pthread_mutex_lock(&shared->mutex), 0);
    warp_sleep(WARP_HOUR);
    if (unlocks)
        check_equal(pthread_mutex_unlock(&shared->mutex), 0);
}

static void a_robust_mutex_reports_the_death_of_its_owner(void)
{
    pthread_mutexattr_t kind;
    map_shared();
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&shared->mutex, &kind);
    (void)warp_fork(0, hold_mutex_for_an_hour, false);
    warp_sleep(WARP_SECOND);
    check_equal(pthread_mutex_lock(&shared->mutex), EOWNERDEAD);
    check_passed(WARP_HOUR);
}

static void a_mutex_with_priority_inheritance_is_counted(void)
{
    pthread_mutexattr_t kind;
    map_shared();
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setprotocol(&kind, PTHREAD_PRIO_INHERIT);
    pthread_mutex_init(&shared->mutex, &kind);
    warp_after(0, hold_mutex_for_an_hour, true);
    warp_sleep(WARP_SECOND);
    check_equal(pthread_mutex_lock(&shared->mutex), 0);
    check_passed(WARP_HOUR);
}

static void set_and_wake(int value)
{
    __atomic_store_n(&shared->word, (uint32_t)value, __ATOMIC_SEQ_CST);
    check_equal(raw("futex", &shared->word, FUTEX_WAKE_PRIVATE, 1), 1);
}

static void a_signal_interrupts_a_futex_or_restarts_it(void)
{
    map_shared();
    warp_catch(SIGALRM, 0);
    alarm(600);
    check_equal(raw("futex", &shared->word, FUTEX_WAIT_PRIVATE, 0, NULL), -EINTR);
    warp_catch(SIGALRM, SA_RESTART);
    alarm(600);
    check_equal(raw("futex", &shared->word, FUTEX_WAIT_PRIVATE, 0, &(struct timespec){.tv_sec = 3600}), -EINTR);
    check_passed(1200 * WARP_SECOND);
    alarm(600);
    warp_after(WARP_HOUR, set_and_wake, 1);
    check_equal(raw("futex", &shared->word, FUTEX_WAIT_PRIVATE, 0, NULL), 0);
    check_passed(WARP_HOUR);
    check_equal(warp_caught, 3);
}

/* ---- calls that block in the kernel ---- */

static char fifo[64];

static void open_fifo(int mode)
{
    check(open(fifo, mode) >= 0);
}

static void make_fifo(void)
{
    char folder[] = "/tmp/turncoat-warp-XXXXXX";
    check(mkdtemp(folder));
    tc_warp_set_scratch(folder);
    snprintf(fifo, sizeof fifo, "%s/fifo", folder);
    check_equal(mkfifo(fifo, 0600), 0);
}

/* The first call is trapped, the second is not. */
static void opening_a_fifo_is_counted(void)
{
    make_fifo();
    for (int i = 0; i < 2; i++) {
        const pid_t child = warp_fork(WARP_HOUR, open_fifo, i ? O_RDONLY : O_WRONLY);
        const int fd = open(fifo, i ? O_WRONLY : O_RDONLY);
        check_passed(WARP_HOUR);
        check_equal(close(fd), 0);
        warp_join(child);
    }
}

static void a_signal_reaches_a_thread_in_the_kernel(void)
{
    int status = 0;
    make_fifo();
    warp_catch(SIGALRM, 0);
    alarm(600);
    check(open(fifo, O_RDONLY) < 0 && errno == EINTR);
    const pid_t child = warp_fork(0, open_fifo, O_RDONLY);
    warp_sleep(600 * WARP_SECOND);
    kill(child, SIGKILL);
    check(waitpid(child, &status, 0) == child && WTERMSIG(status) == SIGKILL);
    check_passed(1200 * WARP_SECOND);
}

static void raise_semaphore(int id)
{
    check_equal(raw("semop", id, &(struct sembuf){.sem_op = 1}, 1), 0);
}

/* The kernel does not restart semop after the scheduler's interrupt, and on arm64 overwrites its first argument. */
static void an_interrupted_call_keeps_its_arguments(void)
{
    check_equal(semget(IPC_PRIVATE, 1, 0600), 0);
    const int id = semget(IPC_PRIVATE, 1, 0600);
    warp_after(WARP_HOUR, raise_semaphore, id);
    check_equal(raw("semop", id, &(struct sembuf){.sem_op = -1}, 1), 0);
    check_passed(WARP_HOUR);
}

/* ---- the ends of threads ---- */

static pthread_t first_thread;

static void outlive_first_thread(int unused)
{
    int ends[2];
    check_equal(thrd_join(first_thread, NULL), thrd_success); /* AddressSanitizer refuses pthread_join for it */
    check_passed(WARP_HOUR);
    check_equal(pipe(ends), 0);
    warp_after(WARP_HOUR, warp_write_byte, ends[1]);
    const int thread = (int)raw("pidfd_open", gettid(), O_EXCL); /* Linux 6.9 and later */
    if (thread >= 0) {
        check_equal(poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, -1), 1);
        check_passed(WARP_HOUR);
    }
    _exit(7);
}

static void end_first_thread(int unused)
{
    first_thread = pthread_self();
    warp_after(0, outlive_first_thread, 0);
    warp_sleep(WARP_HOUR);
    pthread_exit(NULL);
}

static void a_process_outlives_its_first_thread(void)
{
    int status = 0;
    const pid_t child = warp_fork(0, end_first_thread, 0);
    check(waitpid(child, &status, 0) == child && WEXITSTATUS(status) == 7);
}

static void exit_among_threads(int is_first)
{
    for (int i = 0; i < 8; i++)
        warp_after(2 * WARP_HOUR, warp_nothing, 0);
    warp_after(WARP_HOUR, _exit, 0);
    warp_sleep(is_first ? WARP_HOUR / 2 : 2 * WARP_HOUR);
}

static void any_thread_can_end_its_process(void)
{
    warp_join(warp_fork(0, exit_among_threads, true));
    check_passed(WARP_HOUR / 2);
    warp_join(warp_fork(0, exit_among_threads, false));
    check_passed(WARP_HOUR);
}

static void a_fault_ends_the_node(void)
{
    *(volatile int *)mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) = 1;
}

/* ---- signals ---- */

static void pause_for_two_hours(pid_t node)
{
    warp_sleep(WARP_SECOND);
    kill(node, SIGSTOP);
    warp_sleep(2 * WARP_HOUR - WARP_SECOND);
    kill(node, SIGCONT);
}

static void note_two_hours(int unused)
{
    check_equal(time(NULL), WARP_DATE_S + 7200);
}

static void a_paused_node_sleeps_on(void)
{
    const pthread_t other = warp_after(WARP_HOUR, note_two_hours, 0);
    check_equal(poll(NULL, 0, 3 * 3600000), 0);
    check_passed(3 * WARP_HOUR);
    pthread_join(other, NULL);
}

static void a_paused_node_misses_its_timers(void)
{
    const int fd = timerfd_create(CLOCK_MONOTONIC, 0);
    uint64_t count = 0;
    warp_catch(SIGCONT, SA_RESTART);
    timerfd_settime(fd, 0, &(struct itimerspec){{700, 0}, {700, 0}}, NULL);
    check_equal(read(fd, &count, sizeof count), sizeof count);
    check_passed(2 * WARP_HOUR);
    check(count == 10 && warp_caught == 1);
}

static void a_paused_process_can_be_killed(void)
{
    int status = 0;
    const pid_t child = warp_fork(0, warp_raise, SIGSTOP);
    warp_sleep(WARP_HOUR);
    check_equal(waitpid(child, &status, WNOHANG), 0);
    kill(child, SIGKILL);
    check(waitpid(child, &status, 0) == child && WTERMSIG(status) == SIGKILL);
}

/* As in an event loop: the set also has a descriptor that stays quiet, and the signal comes from a child's exit. */
static void a_signalfd_in_an_epoll_set_reports_each_child(void)
{
    const sigset_t signals = warp_block(SIGCHLD);
    const int set = epoll_create1(0), fd = signalfd(-1, &signals, SFD_NONBLOCK);
    struct epoll_event event = {EPOLLIN | EPOLLET, {.fd = fd}};
    struct signalfd_siginfo info;
    epoll_ctl(set, EPOLL_CTL_ADD, fd, &event);
    epoll_ctl(set, EPOLL_CTL_ADD, timerfd_create(CLOCK_MONOTONIC, 0), &(struct epoll_event){.events = EPOLLIN});
    for (int i = 0; i < 3; i++) {
        const pid_t child = warp_fork(i * WARP_HOUR, warp_nothing, 0);
        check(epoll_wait(set, &event, 1, -1) == 1 && event.data.fd == fd);
        check(read(fd, &info, sizeof info) == sizeof info && (pid_t)info.ssi_pid == child);
        check_passed(i * WARP_HOUR);
    }
}

static void a_closed_timerfd_leaves_its_epoll_set(void)
{
    const int set = epoll_create1(0), fd = timerfd_create(CLOCK_MONOTONIC, 0);
    struct epoll_event event = {.events = EPOLLIN};
    timerfd_settime(fd, 0, &(struct itimerspec){{1, 0}, {1, 0}}, NULL);
    epoll_ctl(set, EPOLL_CTL_ADD, fd, &event);
    close(fd);
    check_equal(timerfd_create(CLOCK_MONOTONIC, 0), fd);
    epoll_ctl(set, EPOLL_CTL_ADD, fd, &event);
    check_equal(epoll_wait(set, &event, 1, 3600000), 0);
}

/* ---- busy threads ---- */

static volatile int flag;

static UNCHECKED void set_flag(int value)
{
    flag = value;
}

static UNCHECKED void spin_until(int value)
{
    while (flag < value)
        ;
}

static void spin_for_a_second(void)
{
    warp_after(WARP_SECOND, set_flag, 1);
    spin_until(1);
    const int64_t passed_ns = warp_lap_ns();
    check_range(passed_ns, WARP_SECOND, WARP_SECOND + WARP_SLACK);
    warp_note("%lld\n", (long long)passed_ns);
}

static void a_busy_loop_is_parked_and_repeats(void **state)
{
    static const struct warp_case loop = {"loop", .node = spin_for_a_second, .event = "busy-loop"};
    char first[64];
    snprintf(first, sizeof first, "%s", warp_run_case(&loop, 1)->notes);
    assert_string_equal(warp_run_case(&loop, 1)->notes, first);
}

static void spin_and_fork(int value)
{
    spin_until(value);
    const pid_t child = fork();
    spin_until(value);
    if (child == 0)
        _exit(0);
    warp_join(child);
}

/* The scheduler has put a breakpoint into the loop. */
static void others_can_run_the_code_of_a_busy_loop(void)
{
    void (*const spinners[])(int) = {spin_until, spin_and_fork};
    for (int i = 0; i < 2; i++) {
        const pthread_t spinner = warp_after(0, spinners[i], i + 1);
        warp_sleep(WARP_SECOND);
        set_flag(i + 1);
        pthread_join(spinner, NULL);
        spin_until(i + 1);
    }
}

static void a_loop_on_the_clock_ends(void)
{
    const int64_t end_ns = warp_now_ns(CLOCK_MONOTONIC) + 200 * WARP_MS;
    while (warp_now_ns(CLOCK_MONOTONIC) < end_ns)
        ;
}

static UNCHECKED void count_until(uint64_t most)
{
    for (volatile uint64_t count = 0; count < most && !flag; count++)
        ;
}

/* Some tenths of a second: it is probed, but is far from being preempted. */
static void a_computation_takes_no_virtual_time(void)
{
    count_until(100000000);
    check_range(warp_lap_ns(), 0, WARP_MS);
}

/* The real time for which the process has computed, in hundredths of a second: the 14th field of this file. */
static long read_real_user_time(void)
{
    char text[512] = "";
    const int fd = open("/proc/self/stat", O_RDONLY);
    check(read(fd, text, sizeof text - 1) > 0 && close(fd) == 0);
    const char *field = strrchr(text, ')');
    for (int i = 2; field && i < 14; i++)
        field = strchr(field + 1, ' ');
    return field ? strtol(field, NULL, 10) : LONG_MAX;
}

/* Each computation follows a shortcut and is probed. Together they last longer than a single one may. */
static void short_computations_do_not_add_up(void)
{
    const int file = warp_open_file();
    for (int i = 0; i < 100; i++)
        warp_write_byte(file);
    while (read_real_user_time() < 240) {
        warp_write_byte(file);
        count_until(100000000);
    }
}

/* On older arm64 processors each addition is a loop around an exclusive store, which fails in a single step. */
static UNCHECKED void atomic_additions_are_no_busy_loop(void)
{
    uint64_t count = 0;
    while (read_real_user_time() < 30)
        while (__atomic_add_fetch(&count, 1, __ATOMIC_RELAXED) % 8000000)
            ;
}

/* A JVM saves the flags at each safepoint, and restores them later. */
static UNCHECKED void probing_leaves_no_trap_flag(void)
{
#ifdef __x86_64__
    uint64_t all = 0, flags;
    for (int i = 0; i < 40000000; i++) {
        __asm__ volatile("lea -128(%%rsp), %%rsp; pushf; pop %0; lea 128(%%rsp), %%rsp" : "=r"(flags));
        all |= flags;
    }
    check_equal(all & 0x100, 0);
#endif
}

static void a_counting_loop_is_preempted(void)
{
    warp_after(100 * WARP_MS, set_flag, 1);
    count_until(UINT64_MAX);
    check_passed(100 * WARP_MS);
}

#define INHERITANCE "futex with priority inheritance"

int main(void)
{
    static const struct warp_case cases[] = {
        WARP_CASE(a_futex_wakes_another_process),
        WARP_CASE(a_robust_mutex_reports_the_death_of_its_owner),
        WARP_CASE(a_mutex_with_priority_inheritance_is_counted, .event = "not-emulated", .what = INHERITANCE,
                  .doubt = INHERITANCE),
        WARP_CASE(a_signal_interrupts_a_futex_or_restarts_it),
        WARP_CASE(opening_a_fifo_is_counted, .event = "not-emulated", .what = "openat", .doubt = "openat"),
        WARP_CASE(a_signal_reaches_a_thread_in_the_kernel, .event = "not-emulated", .what = "openat",
                  .doubt = "openat"),
        WARP_CASE(an_interrupted_call_keeps_its_arguments, .event = "not-emulated", .what = "semop", .doubt = "semop"),
        WARP_CASE(a_process_outlives_its_first_thread),
        WARP_CASE(any_thread_can_end_its_process),
        WARP_CASE(a_fault_ends_the_node, .signal = SIGSEGV),
        WARP_CASE(a_paused_node_sleeps_on, .host = pause_for_two_hours),
        WARP_CASE(a_paused_node_misses_its_timers, .host = pause_for_two_hours),
        WARP_CASE(a_paused_process_can_be_killed),
        WARP_CASE(a_signalfd_in_an_epoll_set_reports_each_child),
        WARP_CASE(a_closed_timerfd_leaves_its_epoll_set),
        WARP_CASE(others_can_run_the_code_of_a_busy_loop, .event = "busy-loop"),
        WARP_CASE(a_loop_on_the_clock_ends),
        WARP_CASE(a_computation_takes_no_virtual_time),
        WARP_CASE(short_computations_do_not_add_up),
        WARP_CASE(atomic_additions_are_no_busy_loop),
        WARP_CASE(probing_leaves_no_trap_flag),
        WARP_CASE(a_counting_loop_is_preempted, .event = "preempted"),
        {0},
    };
    const struct CMUnitTest others[] = {cmocka_unit_test(a_busy_loop_is_parked_and_repeats), {0}};
    return warp_run_suite("test_warp_calls_threads", cases, others, NULL);
}
