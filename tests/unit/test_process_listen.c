/* A node's listening socket while the node is down: connections are refused, and never hang. */
#include "process_fixture.h"

/* Inherits a bound socket as descriptor 3 and answers every connection with a letter. */
static int listener_main(const char *letter)
{
    if (listen(3, 16) || fcntl(3, F_SETFL, 0))
        return 1;
    if (fcntl(4, F_GETFD) >= 0 || errno != EBADF)
        return 2; /* another descriptor was inherited */
    puts("listening");
    fflush(stdout);
    for (;;) {
        const int fd = accept(3, NULL, NULL);
        if (fd < 0 || write(fd, letter, 1) != 1)
            return 3;
        close(fd);
    }
}

/* Connects. Returns the letter received, or 0 if the connection was refused. */
static int connect_once(const struct tc_endpoint *endpoint)
{
    char letter = '?';
    const int fd = socket(endpoint->address.ss_family, SOCK_STREAM, 0);
    assert_true(fd >= 0);
    if (connect(fd, (const struct sockaddr *)&endpoint->address, endpoint->length)) {
        assert_int_equal(errno, ECONNREFUSED);
        letter = 0;
    } else {
        assert_int_equal(read(fd, &letter, 1), 1);
    }
    close(fd);
    return letter;
}

static void check_restarts(int fd, const struct tc_endpoint *endpoint)
{
    struct tc_supervisor *supervisor = supervisor_new();
    struct tc_error err = {0};
    const char *const argv[] = {"/proc/self/exe", "--listener", "L", NULL};
    char own[256] = "", line[32];
    assert_true(readlink("/proc/self/exe", own, sizeof own - 1) > 0);
    const char *const real_argv[] = {own, argv[1], argv[2], NULL};
    assert_int_equal(connect_once(endpoint), 0); /* bound, but not listening yet */
    spawn(supervisor, 0, real_argv, fd, "", "");
    for (int round = 0; round < 3; round++) {
        struct tc_process_event event = next_event(supervisor);
        assert_true(event.up);
        read_line(event.stdout_fd, line, sizeof line);
        assert_string_equal(line, "listening");
        close(event.stdout_fd);
        assert_int_equal(connect_once(endpoint), 'L');
        assert_int_equal(tc_supervisor_act(supervisor, 0, TC_KILL, &err), 0);
        event = next_event(supervisor);
        assert_false(event.up);
        assert_int_equal(event.status, -SIGKILL);
        assert_int_equal(connect_once(endpoint), 0);
        assert_int_equal(tc_supervisor_act(supervisor, 0, TC_RESTART, &err), 0);
    }
    tc_supervisor_stop(supervisor);
    close(fd);
}

static void test_connections_are_refused_while_a_node_is_down(void **state)
{
    struct tc_endpoint endpoint;
    assert_int_equal(tc_endpoint_parse("127.0.0.1:0", &endpoint, NULL), 0);
    const int fd = tc_listen_bind(&endpoint, NULL);
    assert_true(fd >= 0);
    check_restarts(fd, &endpoint);
}

/* A socket with a port chosen by the kernel loses it when it stops listening, so the supervisor binds it again. */
static void test_a_port_chosen_by_the_kernel_is_kept(void **state)
{
    struct tc_endpoint endpoint;
    assert_int_equal(tc_endpoint_parse("127.0.0.1:0", &endpoint, NULL), 0);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&endpoint.address, endpoint.length), 0);
    assert_int_equal(tc_socket_local(fd, &endpoint), 0);
    check_restarts(fd, &endpoint);
}

/* Connections in the backlog are reset when the node ends. */
static void test_backlog_is_reset(void **state)
{
    struct tc_endpoint endpoint;
    assert_int_equal(tc_endpoint_parse("127.0.0.1:0", &endpoint, NULL), 0);
    const int fd = tc_listen_open(&endpoint, NULL);
    assert_true(fd >= 0);
    struct tc_supervisor *supervisor = supervisor_new();
    struct tc_error err = {0};
    const char *const argv[] = {"/bin/sleep", "1000", NULL}; /* never accepts */
    spawn(supervisor, 0, argv, fd, "", "");
    const struct tc_process_event event = next_event(supervisor);
    close(event.stdout_fd);
    const int client = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(client, (const struct sockaddr *)&endpoint.address, endpoint.length), 0);
    assert_int_equal(tc_supervisor_act(supervisor, 0, TC_KILL, &err), 0);
    char byte;
    assert_int_equal(read(client, &byte, 1), -1);
    assert_int_equal(errno, ECONNRESET);
    close(client);
    tc_supervisor_stop(supervisor);
    close(fd);
}

static void test_a_kill_before_listening_leaves_later_connections_open(void **state)
{
    struct tc_endpoint endpoint;
    assert_int_equal(tc_endpoint_parse("127.0.0.1:0", &endpoint, NULL), 0);
    const int fd = tc_listen_bind(&endpoint, NULL);
    struct tc_supervisor *supervisor = supervisor_new();
    struct tc_error err = {0};
    const char *const argv[] = {"/bin/sleep", "1000", NULL}; /* never listens */
    spawn(supervisor, 0, argv, fd, "", "");
    close(next_event(supervisor).stdout_fd);
    assert_int_equal(tc_supervisor_act(supervisor, 0, TC_KILL, &err), 0);
    assert_false(next_event(supervisor).up);

    assert_true(tc_listen_again(fd)); /* as the next incarnation does */
    assert_int_equal(fcntl(fd, F_SETFL, 0), 0);
    const int client = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(client, (const struct sockaddr *)&endpoint.address, endpoint.length), 0);
    const int accepted = tc_listen_accept(fd, NULL);
    char byte;
    assert_int_equal(read(accepted, &byte, 1), -1);
    assert_int_equal(errno, EAGAIN);
    close(accepted);
    close(client);
    tc_supervisor_stop(supervisor);
    close(fd);
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "--listener") == 0)
        return listener_main(argv[2]);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connections_are_refused_while_a_node_is_down),
        cmocka_unit_test(test_a_port_chosen_by_the_kernel_is_kept),
        cmocka_unit_test(test_backlog_is_reset),
        cmocka_unit_test(test_a_kill_before_listening_leaves_later_connections_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
