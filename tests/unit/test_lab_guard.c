/* Connections of a killed turncoat end only after the replicas have their own ways back. */
#define _GNU_SOURCE
#include "proxy/nodes/lab/guard.h"

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* What the processes of the test say to each other. */
struct wires {
    int connection[2]; /* a replica's end, turncoat's */
    int begun[2];      /* from turncoat: the guard stands; from the guard: it restores */
    int allowed[2];    /* to the guard: it has restored */
};

static int read_byte(int fd)
{
    char byte;
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    return poll(&ready, 1, 10000) == 1 ? (int)read(fd, &byte, 1) : -1;
}

static void write_byte(int fd)
{
    if (write(fd, "x", 1) != 1)
        _exit(1);
}

/* In the guard. */
static void restore(void *self)
{
    const struct wires *wires = self;
    write_byte(wires->begun[1]);
    read_byte(wires->allowed[0]);
}

static _Noreturn void run_turncoat(struct wires *wires)
{
    struct tc_guard guard;
    if (tc_guard_open(restore, wires, &guard, NULL) < 0)
        _exit(1);
    write_byte(wires->begun[1]);
    for (;;)
        pause();
}

static void test_connections_outlive_turncoat(void **state)
{
    struct wires wires;
    char byte;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, wires.connection), 0);
    assert_int_equal(pipe(wires.begun) | pipe(wires.allowed), 0);
    const pid_t turncoat = fork();
    if (turncoat == 0)
        run_turncoat(&wires);
    close(wires.connection[1]);
    assert_int_equal(read_byte(wires.begun[0]), 1);
    kill(turncoat, SIGKILL);
    assert_int_equal(waitpid(turncoat, NULL, 0), turncoat);
    assert_int_equal(read_byte(wires.begun[0]), 1);
    assert_int_equal(recv(wires.connection[0], &byte, 1, MSG_DONTWAIT), -1); /* open, and nothing to read */
    assert_int_equal(write(wires.allowed[1], "x", 1), 1);
    assert_int_equal(read_byte(wires.connection[0]), 0);
    close(wires.connection[0]);
    for (int i = 0; i < 2; i++) {
        close(wires.begun[i]);
        close(wires.allowed[i]);
    }
}

/* At an orderly end turncoat itself gives the ways back, and the guard leaves no trace. */
static void test_an_orderly_end(void **state)
{
    struct tc_guard guard;
    const int next = dup(0);
    close(next);
    assert_int_equal(tc_guard_open(restore, NULL, &guard, NULL), 0);
    tc_guard_close(&guard);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
    assert_int_equal(dup(0), next); /* no descriptor is left open */
    close(next);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connections_outlive_turncoat),
        cmocka_unit_test(test_an_orderly_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
