/* The static relay that turncoat contains, in all that needs no root. */
#define _GNU_SOURCE
#include "proxy/base/net/listen.h"
#include "proxy/nodes/running/contact.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STREAMS     100
#define BYTES       (1u << 20) /* in each direction of each stream */
#define HANG_S      240
#define QUIET_TURNS 20 /* without progress, after which all buffers count as full */
#define TURN_NS     UINT64_C(10000000)

static struct tc_contact *start_relay(void)
{
    struct tc_contact *contact;
    struct tc_error err = {0};
    alarm(HANG_S);
    if (tc_contact_start_here(0, &contact, &err) < 0)
        fail_msg("%s", err.text);
    return contact;
}

static long read_peak_kib(pid_t pid)
{
    char text[4096];
    (void)snprintf(text, sizeof text, "/proc/%d/status", (int)pid);
    FILE *file = fopen(text, "re");
    assert_non_null(file);
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    (void)fclose(file);
    assert_non_null(strstr(text, "VmHWM:"));
    return strtol(strstr(text, "VmHWM:") + strlen("VmHWM:"), NULL, 10);
}

/* One end of a connection through the relay. Each byte is its offset modulo 251. */
struct end {
    int fd;
    size_t sent, received;
};

static bool send_some(struct end *end)
{
    static uint8_t pattern[TC_MUX_CHUNK_MAX + 251];
    for (size_t i = 0; !pattern[sizeof pattern - 1] && i < sizeof pattern; i++)
        pattern[i] = (uint8_t)(i % 251);
    const size_t left = BYTES - end->sent;
    const ssize_t sent =
        left ? send(end->fd, pattern + end->sent % 251, left < TC_MUX_CHUNK_MAX ? left : TC_MUX_CHUNK_MAX, 0) : 0;
    end->sent += sent > 0 ? (size_t)sent : 0;
    if (sent > 0 && end->sent == BYTES)
        (void)shutdown(end->fd, SHUT_WR);
    return sent > 0;
}

/* False once the other end has finished. */
static bool receive_some(struct end *end)
{
    uint8_t bytes[TC_MUX_CHUNK_MAX];
    const ssize_t got = recv(end->fd, bytes, sizeof bytes, 0);
    assert_true(got >= 0 || errno == EAGAIN);
    for (ssize_t i = 0; i < got; i++)
        if (bytes[i] != end->received++ % 251)
            fail_msg("byte %zu is wrong", end->received);
    return got != 0;
}

static void connect_ends(struct tc_contact *contact, int listener, const struct tc_endpoint *address, struct end *ends)
{
    struct tc_relay_ends wanted = {.destination.port = tc_endpoint_port(address)};
    struct tc_endpoint peer;
    struct tc_mux_stream *stream = tc_mux_add_stream(&contact->mux, 0, -1);
    assert_non_null(stream);
    tc_endpoint_ip(address, wanted.destination.ip);
    tc_mux_send(&contact->mux, TC_MUX_DIAL, stream->id, 0, TC_MUX_BYTES(wanted));
    ends[0] = (struct end){.fd = tc_contact_connect(stream)};
    assert_true(ends[0].fd >= 0);
    while ((ends[1].fd = tc_listen_accept(listener, &peer)) < 0)
        (void)tc_loop_turn(contact->loop, TURN_NS);
    for (int i = 0; i < 2; i++)
        (void)setsockopt(ends[i].fd, SOL_SOCKET, SO_SNDBUF, &(int){TC_MUX_CHUNK_MAX}, sizeof(int));
}

static void test_receivers_that_do_not_read_cost_little_memory_and_lose_nothing(void **state)
{
    static struct end ends[2 * STREAMS];
    const struct end *const last = ends + sizeof ends / sizeof *ends;
    struct tc_endpoint address;
    struct tc_contact *contact = start_relay();
    assert_int_equal(tc_endpoint_parse("127.0.0.1:0", &address, NULL), 0);
    const int listener = tc_listen_open(&address, NULL);
    (void)setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &(int){TC_MUX_CHUNK_MAX}, sizeof(int));
    /* With the loopback's large segments, the kernel would buffer everything for the relay. */
    (void)setsockopt(listener, IPPROTO_TCP, TCP_MAXSEG, &(int){1460}, sizeof(int));
    for (struct end *end = ends; end < last; end += 2)
        connect_ends(contact, listener, &address, end);
    for (int quiet = 0; quiet < QUIET_TURNS; quiet++) {
        for (struct end *end = ends; end < last; end++)
            quiet = send_some(end) ? 0 : quiet;
        (void)tc_loop_turn(contact->loop, TURN_NS);
    }
    for (bool is_open = true; is_open;) {
        is_open = false;
        for (struct end *end = ends; end < last; end++) {
            (void)send_some(end);
            is_open |= receive_some(end);
        }
        (void)tc_loop_turn(contact->loop, 0);
    }
    for (struct end *end = ends; end < last; end++) {
        assert_int_equal(end->received, BYTES);
        close(end->fd);
    }
    print_message("the relay's peak is %ld KiB\n", read_peak_kib(contact->tool.pid));
    assert_in_range(read_peak_kib(contact->tool.pid), 1, 16 * 1000 * 1000 / 1024);
    close(listener);
    tc_contact_close(contact);
}

static void test_a_frame_that_only_a_relay_sends_ends_it(void **state)
{
    struct tc_error err = {0};
    size_t count;
    struct tc_contact *contact = start_relay();
    const struct tc_mux_head head = {.kind = TC_MUX_EXITED};
    assert_true(tc_tool_write(&contact->tool, TC_MUX_BYTES(head)));
    assert_null(tc_contact_survey(contact, &count));
    assert_int_equal(tc_contact_fail(contact, &err), TC_EUNREACHABLE);
    assert_non_null(strstr(err.text, "the relay has ended: Protocol error"));
}

static void test_a_paused_process_resumes_when_its_relay_is_killed(void **state)
{
    int status;
    const pid_t replica = fork();
    if (replica == 0)
        _exit(pause());
    struct tc_contact *contact = start_relay();
    assert_int_equal(tc_contact_find(contact, &(struct tc_relay_search){.pid = (uint32_t)replica}), 0);
    tc_mux_tell(&contact->mux, TC_MUX_ACT, 0, TC_PAUSE);
    assert_int_equal(waitpid(replica, &status, WUNTRACED), replica);
    assert_true(WIFSTOPPED(status));
    assert_int_equal(kill(contact->tool.pid, SIGKILL), 0);
    assert_int_equal(waitpid(replica, &status, WCONTINUED), replica);
    assert_true(WIFCONTINUED(status));
    tc_contact_close(contact);
    assert_int_equal(kill(replica, SIGKILL), 0);
    assert_int_equal(waitpid(replica, NULL, 0), replica);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_receivers_that_do_not_read_cost_little_memory_and_lose_nothing),
        cmocka_unit_test(test_a_frame_that_only_a_relay_sends_ends_it),
        cmocka_unit_test(test_a_paused_process_resumes_when_its_relay_is_killed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
