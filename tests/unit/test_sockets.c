/* The kernel's table of sockets: connections of this process, their owners, other network namespaces. */
#define _GNU_SOURCE
#include "../lib/skip.h"
#include "proxy/base/net/listen.h"
#include "proxy/nodes/sockets/survey.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>

#include <cmocka.h>

/* A listener and one connection to it. */
struct connection {
    int listener, client, server;
    struct tc_socket_end at, from; /* the listener's address, the client's */
};

static struct tc_socket_end end_of(const struct tc_endpoint *endpoint)
{
    struct tc_socket_end end = {.port = tc_endpoint_port(endpoint)};
    tc_endpoint_ip(endpoint, end.ip);
    return end;
}

static struct connection connect_pair(const char *address)
{
    struct tc_endpoint endpoint;
    struct tc_error err = {0};
    struct connection c;
    assert_int_equal(tc_endpoint_parse(address, &endpoint, &err), 0);
    c.listener = tc_listen_open(&endpoint, &err);
    assert_true(c.listener >= 0);
    c.client = tc_connect_start(&endpoint, &err);
    assert_true(c.client >= 0);
    struct pollfd ready = {.fd = c.listener, .events = POLLIN};
    assert_int_equal(poll(&ready, 1, 10000), 1);
    c.server = tc_listen_accept(c.listener, NULL);
    assert_true(c.server >= 0);
    c.at = end_of(&endpoint);
    assert_int_equal(tc_socket_local(c.client, &endpoint), 0);
    c.from = end_of(&endpoint);
    return c;
}

static void disconnect_pair(const struct connection *c)
{
    close(c->listener);
    close(c->client);
    close(c->server);
}

static const struct tc_socket *find_socket(const struct tc_socket *list, size_t count, const struct tc_socket_end *end)
{
    for (size_t i = 0; i < count; i++)
        if (tc_socket_end_compare(&list[i].local, end) == 0)
            return &list[i];
    return NULL;
}

static void test_a_connection_has_two_ends_and_an_owner(void **state)
{
    static const char *const addresses[] = {"127.0.0.1:0", "[::1]:0"};
    for (int i = 0; i < 2; i++) {
        struct tc_survey survey = {0};
        struct tc_error err = {0};
        const struct connection c = connect_pair(addresses[i]);
        assert_int_equal(tc_survey_update(&survey, NULL, 0, &err), 0);
        const struct tc_sockets *own = &survey.spaces[0].sockets;
        const struct tc_socket *listener = find_socket(own->listeners, own->listener_count, &c.at);
        const struct tc_socket *client = find_socket(own->connections, own->connection_count, &c.from);
        assert_non_null(listener);
        assert_non_null(client);
        assert_int_equal(client->uid, getuid());
        assert_int_equal(tc_socket_end_compare(&client->peer, &c.at), 0);
        size_t at = 0;
        const struct tc_socket *server = tc_survey_other_end(&survey, client, &at);
        assert_non_null(server);
        assert_int_equal(tc_socket_end_compare(&server->peer, &c.from), 0);
        assert_int_equal(tc_survey_owner(&survey, listener->inode)->pid, getpid());
        assert_int_equal(tc_survey_owner(&survey, server->inode)->pid, getpid());
        assert_null(tc_survey_owner(&survey, 0));
        tc_survey_free(&survey);
        disconnect_pair(&c);
    }
}

/* The supervisor of a cluster holds the listeners of its replicas. */
static void test_a_shared_listener_belongs_to_the_youngest(void **state)
{
    struct tc_survey survey = {0};
    struct tc_error err = {0};
    int ready[2];
    struct tc_endpoint endpoint;
    assert_int_equal(tc_endpoint_parse("127.0.0.1:0", &endpoint, &err), 0);
    const int listener = tc_listen_open(&endpoint, &err);
    const struct tc_socket_end at = end_of(&endpoint);
    /* The clock of process starts has a resolution of 10 ms. */
    const uint64_t started = tc_process_started(getpid());
    pid_t child;
    assert_int_equal(pipe(ready), 0);
    do {
        child = fork();
        if (child == 0)
            for (;;)
                pause();
        if (tc_process_started(child) > started)
            break;
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
    } while (true);
    assert_int_equal(tc_survey_update(&survey, NULL, 0, &err), 0);
    const struct tc_sockets *own = &survey.spaces[0].sockets;
    const struct tc_socket *found = find_socket(own->listeners, own->listener_count, &at);
    assert_non_null(found);
    assert_int_equal(tc_survey_owner(&survey, found->inode)->pid, child);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    tc_survey_free(&survey);
    close(listener);
    close(ready[0]);
    close(ready[1]);
}

static void test_a_process_has_its_users_rights(void **state)
{
    struct tc_process_user user;
    gid_t groups[TC_ACCOUNT_GROUPS_MAX];
    const int count = getgroups(TC_ACCOUNT_GROUPS_MAX, groups);
    assert_true(tc_process_user(getpid(), &user));
    assert_int_equal(user.user, geteuid());
    assert_int_equal(user.group, getegid());
    assert_int_equal(user.group_count, count);
    assert_memory_equal(user.groups, groups, (size_t)count * sizeof *groups);
    assert_false(tc_process_user(0x7ffffff0, &user));
}

static void test_a_connection_is_closed(void **state)
{
    struct tc_netspace *space;
    struct tc_error err = {0};
    char byte;
    const struct connection c = connect_pair("127.0.0.1:0");
    assert_int_equal(tc_netspace_open(0, &space, &err), 0);
    struct tc_sockets table = {0};
    assert_int_equal(tc_sockets_read(space, &table, &err), 0);
    const struct tc_socket *found = find_socket(table.connections, table.connection_count, &c.from);
    assert_non_null(found);
    const int result = tc_socket_destroy(space, found, &err);
    if (result == TC_EPERMISSION) {
        assert_non_null(strstr(err.text, "sudo"));
    } else {
        assert_int_equal(result, 0);
        assert_int_equal(read(c.client, &byte, 1), -1);
        assert_int_equal(errno, ECONNABORTED);
        assert_int_equal(read(c.server, &byte, 1), -1);
        assert_int_equal(errno, ECONNRESET);
        /* Not even the listener on the same port, which the kernel finds in its place, is touched. */
        assert_int_equal(tc_socket_destroy(space, found, &err), TC_ENOT_FOUND);
        assert_int_equal(tc_sockets_read(space, &table, &err), 0);
        assert_non_null(find_socket(table.listeners, table.listener_count, &c.at));
    }
    tc_sockets_free(&table);
    tc_netspace_free(space);
    disconnect_pair(&c);
}

/* A process listens in a network namespace of its own, as one in a container does. */
static void test_a_listener_in_another_namespace_is_found(void **state)
{
    struct tc_survey survey = {0};
    struct tc_error err = {0};
    int channel[2];
    uint16_t port = 0;
    assert_int_equal(pipe(channel), 0);
    const pid_t child = fork();
    if (child == 0) {
        struct tc_endpoint endpoint;
        if (unshare(CLONE_NEWNET) == 0 && tc_endpoint_parse("0.0.0.0:0", &endpoint, NULL) == 0 &&
            tc_listen_open(&endpoint, NULL) >= 0)
            port = tc_endpoint_port(&endpoint);
        if (write(channel[1], &port, sizeof port) == sizeof port)
            pause();
        _exit(1);
    }
    assert_int_equal(read(channel[0], &port, sizeof port), sizeof port);
    if (port) {
        const struct tc_process *owner = NULL;
        assert_int_equal(tc_survey_update(&survey, NULL, 0, &err), 0);
        assert_true(survey.space_count >= 2);
        for (size_t i = 1; i < survey.space_count; i++)
            for (size_t k = 0; k < survey.spaces[i].sockets.listener_count; k++)
                if (survey.spaces[i].sockets.listeners[k].local.port == port)
                    owner = tc_survey_owner(&survey, survey.spaces[i].sockets.listeners[k].inode);
        assert_non_null(owner);
        assert_int_equal(owner->pid, child);
        assert_int_equal(tc_survey_update(&survey, &child, 1, &err), 0);
        assert_int_equal(survey.processes.count, 1);
        tc_survey_free(&survey);
    }
    kill(child, SIGKILL);
    assert_int_equal(waitpid(child, NULL, 0), child);
    struct tc_netspace *space;
    assert_int_equal(tc_netspace_open(child, &space, &err), TC_ENOT_FOUND);
    close(channel[0]);
    close(channel[1]);
    if (!port)
        skip_because("no right to make a namespace");
}

static void test_ends_are_told_apart(void **state)
{
    const struct tc_socket_end any = {.ip = {[10] = 0xff, [11] = 0xff}, .port = 80}, any6 = {.port = 80},
                               local = {.ip = {[10] = 0xff, [11] = 0xff, 127, 0, 0, 9}, .port = 7000},
                               local6 = {.ip = {[15] = 1}, .port = 1};
    char text[TC_SOCKET_END_TEXT_MAX];
    assert_string_equal(tc_socket_end_text(&local, text), "127.0.0.9:7000");
    assert_string_equal(tc_socket_end_text(&local6, text), "[::1]:1");
    assert_true(tc_socket_end_is_wildcard(&any) && tc_socket_end_is_wildcard(&any6));
    assert_true(tc_socket_end_is_loopback(&local) && tc_socket_end_is_loopback(&local6));
    assert_false(tc_socket_end_is_wildcard(&local) || tc_socket_end_is_wildcard(&local6));
    assert_false(tc_socket_end_is_loopback(&any) || tc_socket_end_is_loopback(&any6));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_connection_has_two_ends_and_an_owner),
        cmocka_unit_test(test_a_shared_listener_belongs_to_the_youngest),
        cmocka_unit_test(test_a_process_has_its_users_rights),
        cmocka_unit_test(test_a_connection_is_closed),
        cmocka_unit_test(test_a_listener_in_another_namespace_is_found),
        cmocka_unit_test(test_ends_are_told_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
