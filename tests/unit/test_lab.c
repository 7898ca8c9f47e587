/* The laboratory: which nodes reach each other, from which address, and what happens to unknown addresses. */
#define _GNU_SOURCE
#include "../lib/skip.h"
#include "proxy/nodes/lab/lab.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define WAIT_MS 5000

static struct tc_endpoint parse(const char *text)
{
    struct tc_endpoint endpoint;
    assert_int_equal(tc_endpoint_parse(text, &endpoint, NULL), 0);
    return endpoint;
}

static struct tc_lab *open_lab(const char *const *addresses, size_t count)
{
    struct tc_lab_member members[TC_LAB_MEMBERS_MAX];
    struct tc_lab *lab = NULL;
    struct tc_error err = {0};
    for (size_t i = 0; i < count; i++)
        members[i] = (struct tc_lab_member){.address = parse(addresses[i])};
    const int status = tc_lab_open(members, count, &lab, &err);
    if (status == TC_EPERMISSION)
        skip_because(err.text);
    if (status < 0)
        fail_msg("%s", err.text);
    return lab;
}

static void wait_for(int fd, short events)
{
    struct pollfd ready = {.fd = fd, .events = events};
    assert_int_equal(poll(&ready, 1, WAIT_MS), 1);
}

static int accept_from(int listener, struct tc_endpoint *peer)
{
    wait_for(listener, POLLIN);
    const int fd = tc_listen_accept(listener, peer);
    assert_true(fd >= 0);
    return fd;
}

/* ---- the replica, in a process of its own ---- */

/* Listens on every address, as many do, dials `peer`, and tells each caller by which address it sees it. */
static _Noreturn void run_replica(int ready_fd, int port, const struct tc_endpoint *peer)
{
    const int family = peer->address.ss_family, on = 1;
    struct sockaddr_in6 any6 = {.sin6_family = AF_INET6, .sin6_port = htons((uint16_t)port)};
    struct sockaddr_in any4 = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    const int listener = socket(family, SOCK_STREAM, 0), dialled = socket(family, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, family == AF_INET6 ? (void *)&any6 : (void *)&any4,
             family == AF_INET6 ? sizeof any6 : sizeof any4) ||
        listen(listener, 8))
        _exit(10);
    if (write(ready_fd, "r", 1) != 1 || connect(dialled, (const struct sockaddr *)&peer->address, peer->length))
        _exit(11);
    for (;;) {
        struct tc_endpoint from = {.length = sizeof from.address};
        char text[TC_ENDPOINT_TEXT_MAX];
        const int fd = accept(listener, (struct sockaddr *)&from.address, &from.length);
        tc_endpoint_text(&from, text);
        if (fd < 0 || write(fd, text, strlen(text)) < 0)
            _exit(12);
        close(fd);
    }
}

static pid_t start_replica(struct tc_lab *lab, size_t member, int port, const char *peer)
{
    int user_fd, net_fd, ready[2];
    char byte;
    const struct tc_endpoint to = parse(peer);
    assert_int_equal(tc_lab_namespaces(lab, member, &user_fd, &net_fd, NULL), 0);
    assert_int_equal(pipe(ready), 0);
    const pid_t pid = fork();
    if (pid == 0) {
        if ((user_fd >= 0 && setns(user_fd, CLONE_NEWUSER)) || setns(net_fd, CLONE_NEWNET))
            _exit(9);
        run_replica(ready[1], port, &to);
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return pid;
}

static void stop_replica(pid_t pid)
{
    int status;
    assert_int_equal(waitpid(pid, &status, WNOHANG), 0); /* it did not fail */
    kill(pid, SIGKILL);
    waitpid(pid, &status, 0);
}

/* ---- two replicas and turncoat between them ---- */

static void assert_host(const struct tc_endpoint *found, const char *expected)
{
    const struct tc_endpoint wanted = parse(expected);
    char text[TC_ENDPOINT_TEXT_MAX];
    if (!tc_endpoint_same_host(found, &wanted))
        fail_msg("expected %s, found %s", expected, tc_endpoint_text(found, text));
}

/* Replica 0 dials replica 1's address; turncoat answers, knows the dialler, and reaches the real replica 1. */
static void check_pair(const char *first, const char *second)
{
    const char *const addresses[] = {first, second, "10.9.9.9:1"};
    struct tc_lab *lab = open_lab(addresses, 3);
    struct tc_error err = {0};
    struct tc_endpoint one = parse(first), other = parse(second), seen;
    const int for_first = tc_lab_listen(lab, 0, &other, &err), for_second = tc_lab_listen(lab, 1, &one, &err);
    if (for_first < 0 || for_second < 0)
        fail_msg("%s", err.text);
    const pid_t replicas[] = {start_replica(lab, 0, tc_endpoint_port(&one), second),
                              start_replica(lab, 1, tc_endpoint_port(&other), first)};
    close(accept_from(for_first, &seen));
    assert_host(&seen, first);
    close(accept_from(for_second, &seen));
    assert_host(&seen, second);
    const int far = tc_lab_connect(lab, 1, 0, &other, &err);
    char text[TC_ENDPOINT_TEXT_MAX] = "";
    if (far < 0)
        fail_msg("%s", err.text);
    wait_for(far, POLLIN);
    assert_true(read(far, text, sizeof text - 1) > 0);
    seen = parse(text);
    assert_host(&seen, first);
    close(far);
    close(for_first);
    close(for_second);
    stop_replica(replicas[0]);
    stop_replica(replicas[1]);
    tc_lab_close(lab);
}

static void test_own_addresses_and_one_port_for_all(void **state)
{
    check_pair("10.77.0.1:7000", "10.77.0.2:7000");
}

static void test_ipv6(void **state)
{
    check_pair("[fd00::1]:7000", "[fd00::2]:7000");
}

static void test_ports_of_one_loopback_address(void **state)
{
    check_pair("127.0.0.1:1111", "127.0.0.1:1112");
}

static void test_two_replicas_on_one_host(void **state)
{
    check_pair("192.168.5.5:7000", "192.168.5.5:7001");
}

static void test_unknown_address_is_refused_at_once(void **state)
{
    static const char *const addresses[] = {"10.77.0.1:7000", "10.77.0.2:7000"};
    struct tc_lab *lab = open_lab(addresses, 2);
    const struct tc_endpoint unknown = parse("10.5.5.5:80");
    int user_fd, net_fd, status;
    assert_int_equal(tc_lab_namespaces(lab, 0, &user_fd, &net_fd, NULL), 0);
    const pid_t pid = fork();
    if (pid == 0) {
        if ((user_fd >= 0 && setns(user_fd, CLONE_NEWUSER)) || setns(net_fd, CLONE_NEWNET))
            _exit(9);
        alarm(5);
        const int fd = socket(AF_INET, SOCK_STREAM, 0);
        _exit(connect(fd, (const struct sockaddr *)&unknown.address, unknown.length) ? errno : 0);
    }
    waitpid(pid, &status, 0);
    assert_true(WIFEXITED(status));
    assert_true(WEXITSTATUS(status) == EHOSTUNREACH || WEXITSTATUS(status) == ENETUNREACH ||
                WEXITSTATUS(status) == ECONNREFUSED);
    tc_lab_close(lab);
}

/* 'killall turncoat' means it, too, but it gives members that run already back once turncoat has ended. */
static void test_the_helper_outlives_a_signal_to_all(void **state)
{
    static const char *const addresses[] = {"10.77.0.1:7000", "10.77.0.2:7000"};
    struct tc_lab *lab = open_lab(addresses, 2);
    struct tc_endpoint other = parse(addresses[1]);
    struct tc_error err = {0};
    int helper = 0;
    FILE *children = fopen("/proc/thread-self/children", "re"); /* some kernels lack it */
    if (children && fscanf(children, "%d", &helper) == 1)
        kill(helper, SIGTERM);
    const int fd = tc_lab_listen(lab, 0, &other, &err);
    if (fd < 0)
        fail_msg("%s", err.text);
    close(fd);
    if (children)
        fclose(children);
    tc_lab_close(lab);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_own_addresses_and_one_port_for_all),
        cmocka_unit_test(test_ipv6),
        cmocka_unit_test(test_ports_of_one_loopback_address),
        cmocka_unit_test(test_two_replicas_on_one_host),
        cmocka_unit_test(test_unknown_address_is_refused_at_once),
        cmocka_unit_test(test_the_helper_outlives_a_signal_to_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
