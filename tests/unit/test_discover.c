/* Processes of this very program that are connected with each other: which of them are found as a cluster, and the
 * cluster file that describes them. */
#define _GNU_SOURCE
#include "lua/host/config/scenario.h"
#include "proxy/base/net/listen.h"
#include "proxy/commands/discover/discover.h"

#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>

#include <cmocka.h>

#define PROCESSES_MAX 6

/* A process that listens and connects when it is told to. */
struct member {
    pid_t pid;
    int commands, answers; /* pipes: a port to connect to, 0: accept a connection; then a byte in return */
    uint16_t port;         /* on which it listens; 0: it does not */
};

static int connect_to(uint16_t port)
{
    char text[32];
    struct tc_endpoint endpoint;
    snprintf(text, sizeof text, "127.0.0.1:%u", port);
    const int fd = tc_endpoint_parse(text, &endpoint, NULL) == 0 ? tc_connect_start(&endpoint, NULL) : -1;
    struct pollfd ready = {.fd = fd, .events = POLLOUT};
    return fd >= 0 && poll(&ready, 1, 10000) == 1 ? tc_connect_finish(fd, NULL) : -1;
}

static int accept_from(int listener)
{
    struct pollfd ready = {.fd = listener, .events = POLLIN};
    return poll(&ready, 1, 10000) == 1 && tc_listen_accept(listener, NULL) >= 0 ? 0 : -1;
}

static _Noreturn void run_member(int commands, int answers, bool listens)
{
    struct tc_endpoint endpoint;
    uint16_t port = 0;
    int listener = -1;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (listens && tc_endpoint_parse("127.0.0.1:0", &endpoint, NULL) == 0) {
        listener = tc_listen_open(&endpoint, NULL);
        port = tc_endpoint_port(&endpoint);
    }
    if (write(answers, &port, sizeof port) != sizeof port)
        _exit(1);
    while (read(commands, &port, sizeof port) == sizeof port) {
        const char failed = (port ? connect_to(port) : accept_from(listener)) != 0;
        if (write(answers, &failed, 1) != 1)
            break;
    }
    _exit(0);
}

static struct member start_member(bool listens)
{
    int commands[2], answers[2];
    struct member member = {0};
    assert_int_equal(pipe(commands), 0);
    assert_int_equal(pipe(answers), 0);
    member.pid = fork();
    if (member.pid == 0) {
        for (int fd = 3; fd < 256; fd++)
            if (fd != commands[0] && fd != answers[1])
                close(fd);
        run_member(commands[0], answers[1], listens);
    }
    close(commands[0]);
    close(answers[1]);
    member.commands = commands[1];
    member.answers = answers[0];
    assert_int_equal(read(member.answers, &member.port, sizeof member.port), sizeof member.port);
    return member;
}

static void connect_members(const struct member *from, const struct member *to)
{
    const uint16_t none = 0;
    char failed;
    assert_int_equal(write(from->commands, &to->port, sizeof to->port), sizeof to->port);
    assert_int_equal(write(to->commands, &none, sizeof none), sizeof none);
    assert_int_equal(read(from->answers, &failed, 1), 1);
    assert_int_equal(failed, 0);
    assert_int_equal(read(to->answers, &failed, 1), 1);
    assert_int_equal(failed, 0);
}

static void end_members(const struct member *members, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        close(members[i].commands);
        assert_int_equal(waitpid(members[i].pid, NULL, 0), members[i].pid);
        close(members[i].answers);
    }
}

/* The cluster that contains this process: other clusters may run on the machine. */
static const struct tc_discovered_cluster *find_cluster(const struct tc_discovered *found, pid_t pid)
{
    for (size_t i = 0; i < found->cluster_count; i++)
        for (size_t k = 0; k < found->clusters[i].replica_count; k++)
            if (found->clusters[i].replicas[k].process.pid == pid)
                return &found->clusters[i];
    return NULL;
}

static struct tc_discovered discover(void)
{
    struct tc_discovered found;
    struct tc_error err = {0};
    if (tc_discover(NULL, &found, &err))
        fail_msg("%s", err.text);
    return found;
}

/* Of two replicas one dials the other, so the first one is never dialled. A client is connected with all. */
static void test_a_mesh_is_a_cluster_and_its_dialler_a_client(void **state)
{
    struct member members[PROCESSES_MAX];
    char path[] = "/tmp/tc-test-cluster-XXXXXX.lua";
    for (int i = 0; i < 5; i++)
        members[i] = start_member(i < 4);
    for (int i = 0; i < 4; i++)
        for (int k = i + 1; k < 4; k++)
            connect_members(&members[i], &members[k]);
    for (int i = 0; i < 4; i++)
        connect_members(&members[4], &members[i]);
    struct tc_discovered found = discover();
    const struct tc_discovered_cluster *cluster = find_cluster(&found, members[0].pid);
    assert_non_null(cluster);
    assert_int_equal(cluster->replica_count, 4);
    assert_int_equal(cluster->map->node_count, 4);
    assert_int_equal(cluster->map->link_count, 6);
    assert_int_equal(cluster->client_count, 1);
    assert_int_equal(cluster->clients[0].pid, members[4].pid);
    for (int i = 0; i < 4; i++) {
        const struct tc_discovered_replica *replica = &cluster->replicas[i];
        for (int k = 0; k < 4; k++)
            assert_true(replica->process.pid != members[k].pid || replica->process.address.port == members[k].port);
    }
    assert_ptr_equal(tc_discovered_by_port(&found, members[2].port), cluster);

    struct tc_buf text = {0};
    static struct tc_cluster_spec spec;
    struct tc_error err = {0};
    tc_discovered_describe(cluster, "/tmp", NULL, false, &text);
    assert_non_null(strstr(tc_buf_get(&text), "Some keys are missing"));
    const int fd = mkstemps(path, 4);
    assert_int_equal(write(fd, tc_buf_get(&text), text.len), (ssize_t)text.len);
    close(fd);
    const int loaded = tc_cluster_load(TC_SOURCE_LUA_DIR, path, &spec, &err);
    unlink(path);
    if (loaded)
        fail_msg("%s", err.text);
    assert_int_equal(spec.cluster.n, 4);
    assert_int_equal(spec.cluster.f, 1);
    assert_string_equal(spec.protocol, "tcp");
    tc_buf_free(&text);
    tc_discovered_free(&found);
    end_members(members, 5);
}

static void test_two_servers_are_no_cluster(void **state)
{
    struct member members[2] = {start_member(true), start_member(true)};
    connect_members(&members[0], &members[1]);
    struct tc_discovered found = discover();
    bool listed = false;
    assert_null(find_cluster(&found, members[0].pid));
    for (size_t i = 0; i < found.other_count; i++)
        listed |= found.others[i].pid == members[1].pid && found.others[i].address.port == members[1].port;
    assert_true(listed);
    tc_discovered_free(&found);
    end_members(members, 2);
}

/* Servers of one program that serve different clients. */
static void test_servers_that_are_not_connected_are_no_cluster(void **state)
{
    struct member members[PROCESSES_MAX];
    for (int i = 0; i < 6; i++)
        members[i] = start_member(i < 4);
    for (int i = 0; i < 4; i++)
        connect_members(&members[4 + i % 2], &members[i]);
    struct tc_discovered found = discover();
    assert_null(find_cluster(&found, members[0].pid));
    tc_discovered_free(&found);
    end_members(members, 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_mesh_is_a_cluster_and_its_dialler_a_client),
        cmocka_unit_test(test_two_servers_are_no_cluster),
        cmocka_unit_test(test_servers_that_are_not_connected_are_no_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
