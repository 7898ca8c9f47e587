/* Virtual time: calls that take a shortcut behave as trapped ones do, and the host learns when ports change. */
#define _GNU_SOURCE
#include "tests/lib/warp_case.h"

#include <linux/futex.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <cmocka.h>

#define WARM_CALLS 100 /* after so many a program has its shortcuts */
#define ROUNDS     200
#define MESSAGE    300 /* bytes */

static bool avoids_shortcuts;

/* A system call through the C library's `syscall`, or from code that the scheduler does not know. The result, or a
 * negative errno. */
static long call(long number, long a, long b, long c, long d)
{
    long result = number;
#ifdef __x86_64__
    if (avoids_shortcuts) {
        __asm__ volatile("mov %4, %%r10; xor %%r8d, %%r8d; nop; nop; syscall"
                         : "+a"(result)
                         : "D"(a), "S"(b), "d"(c), "r"(d)
                         : "rcx", "r8", "r10", "r11", "memory");
        return result;
    }
#endif
    result = syscall(number, a, b, c, d, 0L, 0L);
    return result < 0 ? -errno : result;
}

static long transfer(long number, int fd, void *bytes, size_t size)
{
    return call(number, fd, (long)bytes, (long)size, 0);
}

static void warm_up(void)
{
    const int fd = warp_open_file();
    for (int i = 0; i < WARM_CALLS; i++)
        check_equal(transfer(SYS_write, fd, "x", 1), 1);
    close(fd);
}

#ifdef __x86_64__ /* other processors have no shortcuts */
/* Each trap is one. */
static long count_stops(void)
{
    char text[4096] = "";
    const int fd = open("/proc/thread-self/status", O_RDONLY);
    check(pread(fd, text, sizeof text - 1, 0) > 0);
    close(fd);
    const char *line = strstr(text, "\nvoluntary_ctxt_switches:");
    check(line);
    return line ? strtol(strchr(line, ':') + 1, NULL, 10) : 0;
}

/* A turn ends after 64 calls, and the first write to the network of each waits for the node's work. */
static void frequent_calls_do_not_trap(void)
{
    const int counter = eventfd(0, EFD_NONBLOCK);
    uint64_t value = 1;
    int ends[2];
    warp_connect(ends);
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    warm_up();
    const long before = count_stops();
    for (int i = 0; i < ROUNDS; i++) {
        check_equal(transfer(SYS_write, counter, &value, sizeof value), sizeof value);
        check_equal(transfer(SYS_read, counter, &value, sizeof value), sizeof value);
        check_equal(transfer(SYS_write, ends[0], &value, sizeof value), sizeof value);
        (void)transfer(SYS_read, ends[1], &(uint64_t){0}, sizeof value);
        check_equal(call(SYS_futex, (long)&value, FUTEX_WAKE_PRIVATE, 1, 0), 0);
    }
    check_range(count_stops() - before, 0, 5 * ROUNDS / 2);
}
#endif

static void blocking_reads_still_wait(void)
{
    int ends[2][2];
    warm_up();
    warp_connect(ends[0]);
    check_equal(pipe(ends[1]), 0);
    for (int i = 0; i < 2; i++) {
        (void)warp_lap_ns();
        const pthread_t writer = warp_after(WARP_HOUR, warp_write_byte, ends[i][1]);
        check_equal(transfer(SYS_read, ends[i][0], &(char){0}, 1), 1);
        check_passed(WARP_HOUR);
        pthread_join(writer, NULL);
    }
}

static void faults_of_the_disk_still_apply(void)
{
    const int fd = warp_open_disk_file();
    for (int i = 0; i < WARM_CALLS; i++) {
        check_equal(transfer(SYS_write, fd, "x", 1), -ENOSPC);
        check_equal(call(SYS_fsync, fd, 0, 0, 0), -EIO);
    }
}

static void errors_and_sigpipe_are_the_kernels(void)
{
    int ends[2], pipe_ends[2];
    warm_up();
    warp_catch(SIGPIPE, 0);
    warp_connect(ends);
    check_equal(transfer(SYS_read, -1, &(char){0}, 1), -EBADF);
    check_equal(transfer(SYS_write, ends[0], "x", 1), 1);
    check_equal(transfer(SYS_write, ends[0], NULL, 1), -EFAULT);
    check_equal(call(SYS_fsync, ends[0], 0, 0, 0), -EINVAL);
    close(ends[1]); /* with a byte unread: a reset */
    check_equal(transfer(SYS_write, ends[0], "x", 1), -ECONNRESET);
    check_equal(warp_caught, 0);
    check_equal(transfer(SYS_write, ends[0], "x", 1), -EPIPE);
    check_equal(warp_caught, 1);
    check_equal(pipe(pipe_ends), 0);
    close(pipe_ends[0]);
    check_equal(transfer(SYS_write, pipe_ends[1], "x", 1), -EPIPE);
    check_equal(warp_caught, 2);
}

#define STREAM_PIECE  10000
#define STREAM_PIECES 700 /* more than the buffers hold */

static void check_stream(int fd)
{
    static uint8_t piece[STREAM_PIECE];
    for (int i = 0; i < STREAM_PIECES; i++) {
        check_equal(recv(fd, piece, sizeof piece, MSG_WAITALL), sizeof piece);
        check(piece[0] == (uint8_t)i && memcmp(piece, piece + 1, sizeof piece - 1) == 0);
    }
}

static void a_write_that_does_not_fit_is_completed(void)
{
    static uint8_t piece[STREAM_PIECE];
    int ends[2];
    warm_up();
    warp_connect(ends);
    const pthread_t reader = warp_after(WARP_HOUR, check_stream, ends[1]);
    for (int i = 0; i < STREAM_PIECES; i++)
        check_equal(transfer(SYS_write, ends[0], memset(piece, i, sizeof piece), sizeof piece), sizeof piece);
    pthread_join(reader, NULL);
}

/* ---- the same run with and without ---- */

static uint32_t words[2];

static void wait_for_word(uint32_t *word)
{
    while (!__atomic_exchange_n(word, 0, __ATOMIC_SEQ_CST))
        (void)call(SYS_futex, (long)word, FUTEX_WAIT_PRIVATE, 0, 0);
}

static long post_word(uint32_t *word)
{
    __atomic_store_n(word, 1, __ATOMIC_SEQ_CST);
    return call(SYS_futex, (long)word, FUTEX_WAKE_PRIVATE, 1, 0);
}

static void echo_messages(int fd)
{
    char message[MESSAGE];
    for (int i = 0; i < ROUNDS; i++) {
        wait_for_word(&words[0]);
        for (long size; (size = transfer(SYS_read, fd, message, sizeof message)) > 0;)
            check_equal(call(SYS_sendto, fd, (long)message, size, MSG_NOSIGNAL), size);
        (void)post_word(&words[1]);
    }
}

/* The messages hold all that the node can tell about its schedule, so the hash of the wire does, too. */
static void talk_to_a_thread(void)
{
    const int file = warp_open_file(), random = open("/dev/urandom", O_RDONLY | O_NONBLOCK);
    int64_t message[MESSAGE / sizeof(int64_t)] = {0}, woken = 0;
    int ends[2];
    warp_connect(ends);
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    const pthread_t other = warp_after(0, echo_messages, ends[1]);
    for (int i = 0; i < ROUNDS; i++) {
        message[0] = warp_now_ns(CLOCK_MONOTONIC), message[1] = woken;
        check_equal(transfer(SYS_read, random, &message[2], sizeof *message), sizeof *message);
        for (int k = 0; k < i % 40; k++) {
            check_equal(transfer(SYS_write, file, message, sizeof message), sizeof message);
            check_equal(call(SYS_fdatasync, file, 0, 0, 0), 0);
        }
        check_equal(call(SYS_setsockopt, -1, IPPROTO_TCP, TCP_KEEPCNT, 0), -EBADF);
        for (int k = 0; k < 3; k++)
            check_equal(transfer(SYS_write, ends[0], message, sizeof message), sizeof message);
        woken += post_word(&words[0]);
        wait_for_word(&words[1]);
    }
    pthread_join(other, NULL);
    check(woken > 0);
}

static void shortcuts_do_not_change_a_run(void **state)
{
    static const struct warp_case talk = WARP_CASE(talk_to_a_thread);
    for (uint64_t seed = 1; seed <= 3; seed++) {
        avoids_shortcuts = true;
        const struct tc_virtual *record = &warp_run_case(&talk, seed)->record;
        const uint64_t wire = record->wire, turns = record->turns;
        avoids_shortcuts = false;
        record = &warp_run_case(&talk, seed)->record;
        assert_int_equal(record->turns, turns);
        assert_int_equal(record->wire, wire);
    }
}

/* ---- the version of ports ---- */

/* One step an hour. */
static const bool does_step_change[] = {true, false, true, true, true, true, true, true, false};

static void watch_steps(pid_t node)
{
    uint64_t version = tc_warp_read_ports_version();
    warp_sleep(WARP_HOUR / 2);
    for (size_t i = 0; i < sizeof does_step_change; i++) {
        const uint64_t before = version;
        version = tc_warp_read_ports_version();
        check(version != 0);
        check_equal(2 * i + (version != before), 2 * i + does_step_change[i]);
        warp_sleep(WARP_HOUR);
    }
}

static void the_version_of_ports_changes_with_them(void)
{
    struct sockaddr_in6 address;
    const int listener = warp_listen(AF_INET, 4, &address), udp = socket(AF_INET, SOCK_DGRAM, 0);
    const int copy = dup(listener), tcp = socket(AF_INET, SOCK_STREAM, 0);
    warp_sleep(WARP_HOUR);
    check_equal(connect(tcp, (struct sockaddr *)&address, sizeof address), 0);
    close(listener);
    warp_sleep(WARP_HOUR);
    check_equal(shutdown(copy, SHUT_RD), 0);
    warp_sleep(WARP_HOUR);
    check_equal(listen(copy, 4), 0);
    warp_sleep(WARP_HOUR);
    close(copy);
    warp_sleep(WARP_HOUR);
    check_equal(sendto(udp, "x", 1, 0, (struct sockaddr *)&address, sizeof address), 1);
    warp_sleep(WARP_HOUR);
    check_equal(connect(udp, (struct sockaddr *)&address, sizeof address), 0);
    warp_sleep(WARP_HOUR);
    close(udp);
    warp_sleep(2 * WARP_HOUR);
}

int main(void)
{
    static const struct warp_case cases[] = {
#ifdef __x86_64__
        WARP_CASE(frequent_calls_do_not_trap),
#endif
        WARP_CASE(blocking_reads_still_wait),
        WARP_CASE(faults_of_the_disk_still_apply, .machine = {.is_full = true, .sync_fails = true}),
        WARP_CASE(errors_and_sigpipe_are_the_kernels),
        WARP_CASE(a_write_that_does_not_fit_is_completed, .may_fill_window = true),
        WARP_CASE(the_version_of_ports_changes_with_them, .host = watch_steps),
        {0},
    };
    static const struct CMUnitTest others[] = {cmocka_unit_test(shortcuts_do_not_change_a_run), {0}};
    return warp_run_suite("warp_shortcuts", cases, others, NULL);
}
