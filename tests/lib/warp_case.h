/* Tests of proxy/worlds/virtual. A case is a function that runs as node 0 in virtual time. It is in a process of its
 * own, so it checks with the macros below and not with cmocka's. */
#ifndef TC_TESTS_WARP_CASE_H
#define TC_TESTS_WARP_CASE_H

#include "proxy/worlds/virtual/warp.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define WARP_MS     INT64_C(1000000)
#define WARP_SECOND (1000 * WARP_MS)
#define WARP_HOUR   (3600 * WARP_SECOND)
#define WARP_SLACK  (100 * WARP_MS)     /* what the turns around a wait may cost */
#define WARP_DATE_S INT64_C(2000000000) /* of every run */

struct warp_case {
    const char *name; /* if it is that of a system call, the case must make this call by `raw` */
    void (*node)(void);
    void (*host)(pid_t node); /* runs in the host, before the node's first turn; may be NULL */
    struct tc_machine machine;
    const char *event, *what; /* the one event that the record must have; NULL: none; `what` NULL: any */
    const char *doubt;        /* the one thing that the record must count as not faithful; NULL: none */
    bool may_fill_window;     /* it may have the events of TCP, too */
    int signal;               /* that must end the node; 0: it exits */
};

/* A case that has the name of its function; other members may follow. */
#define WARP_CASE(function, ...)                                                                                       \
    {                                                                                                                  \
#function, .node = function, __VA_ARGS__                                                                       \
    }

struct warp_outcome {
    struct tc_virtual record;
    char notes[4096];
};

/* ---- in the test's process ---- */

/* Runs each case as a cmocka test, and then the `others`. Both lists end with a zeroed entry; `others` may be NULL. In
 * a process that warp_exec has started, it runs that function of `programs` and exits. */
struct CMUnitTest;
int warp_run_suite(const char *suite, const struct warp_case *cases, const struct CMUnitTest *others,
                   const struct warp_case *programs);

/* Fails the cmocka test if the case fails, and skips it where there is no virtual time. Static. */
const struct warp_outcome *warp_run_case(const struct warp_case *c, uint64_t seed);

/* Runs the case's node in a process outside of virtual time, and returns its notes. Static. */
const char *warp_run_directly(const struct warp_case *c);

/* The cases of test_warp_differences.c. Each notes what its calls have returned. */
extern const struct warp_case warp_signal_experiments[], warp_socket_experiments[];

/* The cases of test_warp_calls.c. */
extern const struct warp_case warp_time_rows[], warp_descriptor_rows[], warp_system_rows[];

/* ---- in virtual time ---- */

#define check(condition)             warp_check(__FILE__, __LINE__, #condition, !!(condition), 1, 1)
#define check_equal(value, wanted)   warp_check_equal(__FILE__, __LINE__, #value, (int64_t)(value), (int64_t)(wanted))
#define check_range(value, min, max) warp_check(__FILE__, __LINE__, #value, (int64_t)(value), min, max)
/* So much time has passed on the monotonic clock since the last such check, or since the node began. */
#define check_passed(ns) check_range(warp_lap_ns(), (ns)-WARP_SLACK, (ns) + WARP_SLACK)

/* Makes the system call of this name: its result, or a negative errno. */
#define raw(...) raw_six(__VA_ARGS__, 0, 0, 0, 0, 0, 0, 0)
#define raw_six(name, a, b, c, d, e, f, ...)                                                                           \
    warp_call(name, (long[]){(long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f)})

void warp_check(const char *file, int line, const char *text, int64_t value, int64_t min, int64_t max);
void warp_check_equal(const char *file, int line, const char *text, int64_t value, int64_t wanted);
long warp_call(const char *name, const long args[static 6]);

/* The name of the case that runs, and whether it is this one. */
const char *warp_name(void);
bool warp_is(const char *name);

/* Adds to the outcome's notes. */
void warp_note(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Notes the result of a function that sets errno, or that error's name. */
void warp_note_result(long result);

int64_t warp_ns(struct timespec time);
struct timespec warp_timespec(int64_t ns);
int64_t warp_now_ns(clockid_t clock);
int64_t warp_lap_ns(void);
void warp_sleep(int64_t ns);

/* False on arm64 before Linux 6.12. A program that reads the counter then has this doubt. */
bool warp_can_trap_counter(void);
#define WARP_COUNTER_DOUBT "the counter register before Linux 6.12"

/* A new thread, in which signals are blocked, sleeps and then calls the function. */
pthread_t warp_after(int64_t ns, void (*function)(int), int argument);
/* The same in a child process, with the caller's signal mask. warp_join checks that it exits with 0. */
pid_t warp_fork(int64_t ns, void (*function)(int), int argument);
void warp_join(pid_t child);
/* Functions for these two. */
void warp_write_byte(int fd);
void warp_raise(int signal); /* to the process */
void warp_nothing(int unused);

/* Installs a handler that counts in warp_caught. */
void warp_catch(int signal, int flags);
extern volatile sig_atomic_t warp_caught;
/* Blocks the signal, and returns the set of it. */
sigset_t warp_block(int signal);

/* A socket that listens on loopback; its address. */
int warp_listen(int family, int backlog, struct sockaddr_in6 *address);
/* Two ends of a TCP connection. */
void warp_connect(int ends[static 2]);
/* Two UDP sockets, of which the second is connected to the first. */
void warp_connect_datagrams(int ends[static 2]);
/* An empty regular file without a name. It is in memory, so a full disk spares it. */
int warp_open_file(void);
/* The same in /tmp, where it needs blocks of the disk. */
int warp_open_disk_file(void);
/* Writes until no more fits; the number of bytes. */
size_t warp_fill(int fd);

/* The arguments and the environment with which /proc/self/exe runs the suite's program of this name. Static. */
struct warp_command {
    char *arguments[3], *environment[4];
};
const struct warp_command *warp_command(const char *program);
_Noreturn void warp_exec(const char *program);

#endif
