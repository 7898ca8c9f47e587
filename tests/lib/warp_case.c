#define _GNU_SOURCE
#include "warp_case.h"

#include "skip.h"

#include <seccomp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include <cmocka.h>

#define NOTES_FD         200 /* the same in all processes of a run, also after exec */
#define PROGRAM_VARIABLE "TC_WARP_PROGRAM"
#define FAILURE          "failed: "
#define CALLED           "called\n"
#define TESTS_MAX        160
#define THREADS_MAX      64
#define HANG_REAL_S      300
#define HANG_VIRTUAL_S   (30 * 86400)

static const char *suite_name;
static const struct warp_case *current;
static int64_t lap_began_ns;
volatile sig_atomic_t warp_caught;

/* ---- checks ---- */

void warp_note(const char *format, ...)
{
    va_list values;
    va_start(values, format);
    vdprintf(NOTES_FD, format, values);
    va_end(values);
}

void warp_note_result(long result)
{
    if (result < 0)
        warp_note("%s ", strerrorname_np(errno));
    else
        warp_note("%ld ", result);
}

void warp_check(const char *file, int line, const char *text, int64_t value, int64_t min, int64_t max)
{
    if (value >= min && value <= max)
        return;
    warp_note(FAILURE "%s:%d: %s is %lld, expected %lld to %lld (errno %d)\n", file, line, text, (long long)value,
              (long long)min, (long long)max, errno);
    _exit(1);
}

void warp_check_equal(const char *file, int line, const char *text, int64_t value, int64_t wanted)
{
    warp_check(file, line, text, value, wanted, wanted);
}

const char *warp_name(void)
{
    return current->name;
}

bool warp_is(const char *name)
{
    return strcmp(current->name, name) == 0;
}

long warp_call(const char *name, const long args[static 6])
{
    static bool is_noted;
    if (warp_is(name) && !__atomic_exchange_n(&is_noted, true, __ATOMIC_RELAXED))
        warp_note(CALLED);
    const long result =
        syscall(seccomp_syscall_resolve_name(name), args[0], args[1], args[2], args[3], args[4], args[5]);
    return result == -1 ? -errno : result;
}

/* ---- time ---- */

int64_t warp_ns(struct timespec time)
{
    return time.tv_sec * WARP_SECOND + time.tv_nsec;
}

struct timespec warp_timespec(int64_t ns)
{
    return (struct timespec){ns / WARP_SECOND, ns % WARP_SECOND};
}

int64_t warp_now_ns(clockid_t clock)
{
    struct timespec now;
    check_equal(clock_gettime(clock, &now), 0);
    return warp_ns(now);
}

int64_t warp_lap_ns(void)
{
    const int64_t began_ns = lap_began_ns;
    lap_began_ns = warp_now_ns(CLOCK_MONOTONIC);
    return lap_began_ns - began_ns;
}

bool warp_can_trap_counter(void)
{
    return prctl(PR_GET_TSC, &(int){0}, 0, 0, 0) == 0;
}

void warp_sleep(int64_t ns)
{
    const struct timespec time = warp_timespec(ns);
    check_equal(nanosleep(&time, NULL), 0);
}

/* ---- threads, processes and signals ---- */

struct job {
    int64_t ns;
    void (*function)(int);
    int argument;
};

static void *run_job(void *self)
{
    const struct job *job = self;
    warp_sleep(job->ns);
    job->function(job->argument);
    return NULL;
}

pthread_t warp_after(int64_t ns, void (*function)(int), int argument)
{
    static struct job jobs[THREADS_MAX];
    static size_t count;
    pthread_t thread;
    sigset_t all, mask;
    check(count < THREADS_MAX);
    jobs[count] = (struct job){ns, function, argument};
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &mask);
    check_equal(pthread_create(&thread, NULL, run_job, &jobs[count++]), 0);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    return thread;
}

pid_t warp_fork(int64_t ns, void (*function)(int), int argument)
{
    const pid_t child = fork();
    check(child >= 0);
    if (child > 0)
        return child;
    run_job(&(struct job){ns, function, argument});
    _exit(0);
}

void warp_join(pid_t child)
{
    int status = -1;
    check_equal(waitpid(child, &status, 0), child);
    check_equal(status, 0);
}

void warp_write_byte(int fd)
{
    check_equal(write(fd, "x", 1), 1);
}

void warp_raise(int signal)
{
    check_equal(kill(getpid(), signal), 0);
}

void warp_nothing(int unused)
{
}

static void count_signal(int signal)
{
    warp_caught++;
}

void warp_catch(int signal, int flags)
{
    check_equal(sigaction(signal, &(struct sigaction){.sa_handler = count_signal, .sa_flags = flags}, NULL), 0);
}

sigset_t warp_block(int signal)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    return set;
}

/* ---- descriptors ---- */

int warp_listen(int family, int backlog, struct sockaddr_in6 *address)
{
    const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(family, SOCK_STREAM, 0);
    *address = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    if (family == AF_INET)
        memcpy(address, &v4, sizeof v4);
    check_equal(bind(fd, (struct sockaddr *)address, sizeof *address), 0);
    check_equal(listen(fd, backlog), 0);
    check_equal(getsockname(fd, (struct sockaddr *)address, &(socklen_t){sizeof *address}), 0);
    return fd;
}

void warp_connect(int ends[static 2])
{
    struct sockaddr_in6 address;
    const int listener = warp_listen(AF_INET, 1, &address);
    ends[1] = socket(AF_INET, SOCK_STREAM, 0);
    check_equal(connect(ends[1], (struct sockaddr *)&address, sizeof address), 0);
    ends[0] = accept(listener, NULL, NULL);
    check(ends[0] >= 0);
    close(listener);
}

void warp_connect_datagrams(int ends[static 2])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    for (int i = 0; i < 2; i++)
        ends[i] = socket(AF_INET, SOCK_DGRAM, 0);
    check_equal(bind(ends[0], (struct sockaddr *)&address, sizeof address), 0);
    check_equal(getsockname(ends[0], (struct sockaddr *)&address, &(socklen_t){sizeof address}), 0);
    check_equal(connect(ends[1], (struct sockaddr *)&address, sizeof address), 0);
}

int warp_open_disk_file(void)
{
    char path[] = "/tmp/tc-warp-XXXXXX";
    const int fd = mkstemp(path);
    check(fd >= 0);
    check_equal(unlink(path), 0);
    return fd;
}

int warp_open_file(void)
{
    const int fd = memfd_create("file", 0);
    check(fd >= 0);
    return fd;
}

size_t warp_fill(int fd)
{
    static const char zeros[1 << 16];
    const int flags = fcntl(fd, F_GETFL);
    size_t size = 0;
    fcntl(fd, F_SETFL, flags | O_NONBLOCK);
    for (ssize_t written; (written = write(fd, zeros, sizeof zeros)) > 0;)
        size += (size_t)written;
    check_equal(errno, EAGAIN);
    fcntl(fd, F_SETFL, flags);
    return size;
}

/* ---- programs ---- */

/* A sanitizer's own handler for SIGSEGV would hide the program's. */
const struct warp_command *warp_command(const char *program)
{
    static struct warp_command command;
    static char variable[96], name[64], self[] = "suites", options[] = "ASAN_OPTIONS=detect_leaks=0:handle_segv=0";
    snprintf(variable, sizeof variable, PROGRAM_VARIABLE "=%s", program);
    snprintf(name, sizeof name, "%s", suite_name);
    command = (struct warp_command){{self, name}, {variable, options}};
    return &command;
}

_Noreturn void warp_exec(const char *program)
{
    const struct warp_command *command = warp_command(program);
    check_equal(execve("/proc/self/exe", command->arguments, command->environment), 0);
    abort();
}

/* ---- the run ---- */

static _Noreturn void run_node(void)
{
    (void)warp_lap_ns();
    current->node();
    _exit(0);
}

/* cmocka has handlers, and a shell may ignore some signals. */
static void reset_signals(void)
{
    sigset_t none;
    for (int number = 1; number < SIGRTMIN; number++)
        signal(number, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static int run_host(void *record, struct tc_error *err)
{
    int status = -1;
    reset_signals();
    alarm(HANG_VIRTUAL_S);
    tc_warp_machines.set(0, &current->machine);
    tc_warp_start_node(0);
    const pid_t node = fork();
    if (node == 0)
        run_node();
    if (current->host)
        current->host(node);
    check_equal(waitpid(node, &status, 0), node);
    *(struct tc_virtual *)record = *tc_warp_record();
    return (WIFSIGNALED(status) ? WTERMSIG(status) : status) == current->signal
               ? 0
               : tc_error_set(err, TC_EREFUSED, "the node has ended with the status %#x", (unsigned)status);
}

static void check_events(const struct warp_case *c, const struct tc_virtual *record)
{
    bool is_found = !c->event;
    for (const struct tc_virtual_event *e = record->events; e < record->events + record->event_count; e++) {
        const char *name = tc_virtual_event_name(e->kind);
        if (c->event && strcmp(name, c->event) == 0 && (!c->what || strcmp(e->what, c->what) == 0))
            is_found = true;
        else if (e->kind == TC_VIRTUAL_REAL_COUNTER)
            assert_false(warp_can_trap_counter());
        else if (!c->may_fill_window || (e->kind != TC_VIRTUAL_FULL_WINDOW && e->kind != TC_VIRTUAL_RETRANSMITTED))
            fail_msg("unexpected event: %s %s", name, e->what);
    }
    if (!is_found)
        fail_msg("the event %s is not counted", c->event);
}

static void check_doubts(const struct warp_case *c, const struct tc_virtual *record)
{
    for (const struct tc_virtual_event *e = record->doubts; e < record->doubts + record->doubt_count; e++)
        if (strcmp(e->what, WARP_COUNTER_DOUBT) == 0) /* the suites' own program reads it */
            assert_false(warp_can_trap_counter());
        else if (!c->doubt || strcmp(e->what, c->doubt) != 0)
            fail_msg("unexpected doubt: %s", e->what);
    if (c->doubt && record->doubt_count == 0)
        fail_msg("%s is not counted as a doubt", c->doubt);
}

/* Returns the end from which the notes are read. */
static int open_notes(void)
{
    int notes[2];
    assert_int_equal(pipe2(notes, O_NONBLOCK), 0);
    assert_int_equal(dup2(notes[1], NOTES_FD), NOTES_FD);
    close(notes[1]);
    return notes[0];
}

const char *warp_run_directly(const struct warp_case *c)
{
    static char text[4096];
    const int notes = open_notes();
    int status = -1;
    current = c;
    const pid_t node = fork();
    if (node == 0) {
        setpgid(0, 0);
        reset_signals();
        run_node();
    }
    alarm(HANG_REAL_S);
    assert_int_equal(waitid(P_PID, (id_t)node, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    alarm(0);
    kill(-node, SIGKILL); /* its children */
    assert_int_equal(waitpid(node, &status, 0), node);
    close(NOTES_FD);
    memset(text, 0, sizeof text);
    assert_true(read(notes, text, sizeof text - 1) > 0);
    close(notes);
    if (status != 0)
        fail_msg("the direct run has ended with the status %#x: %s", (unsigned)status, text);
    return text;
}

const struct warp_outcome *warp_run_case(const struct warp_case *c, uint64_t seed)
{
    static struct warp_outcome outcome;
    struct tc_error err = {0};
    const int notes = open_notes();
    memset(&outcome, 0, sizeof outcome);
    current = c;
    alarm(HANG_REAL_S);
    const int status = tc_warp_run(&(struct tc_warp_config){seed, WARP_DATE_S, run_host, &outcome.record,
                                                            &outcome.record, sizeof outcome.record, NULL},
                                   &err);
    alarm(0);
    close(NOTES_FD);
    assert_true(read(notes, outcome.notes, sizeof outcome.notes - 1) >= 0);
    close(notes);
    if (status == TC_EPERMISSION)
        skip_because(err.text);
    if (status != 0 || strstr(outcome.notes, FAILURE))
        fail_msg("%s%s", outcome.notes, err.text);
    if (seccomp_syscall_resolve_name(c->name) >= 0 && !strstr(outcome.notes, CALLED))
        fail_msg("the case does not call %s", c->name);
    check_events(c, &outcome.record);
    check_doubts(c, &outcome.record);
    return &outcome;
}

static void test_case(void **state)
{
    (void)warp_run_case(*state, 1);
}

int warp_run_suite(const char *suite, const struct warp_case *cases, const struct CMUnitTest *others,
                   const struct warp_case *programs)
{
    static struct CMUnitTest tests[TESTS_MAX];
    const char *program = getenv(PROGRAM_VARIABLE);
    size_t count = 0;
    suite_name = suite;
    for (current = programs; program && current && current->name; current++)
        if (warp_is(program))
            run_node();
    for (; cases->name && count < TESTS_MAX; cases++)
        tests[count++] = (struct CMUnitTest){cases->name, test_case, NULL, NULL, (void *)cases};
    for (; others && others->name && count < TESTS_MAX; others++)
        tests[count++] = *others;
    return program || count == TESTS_MAX ? 1 : _cmocka_run_group_tests(suite, tests, count, NULL, NULL);
}
