/* Experiments of test_warp_differences.c with sockets. */
#define _GNU_SOURCE
#include "warp_case.h"

#include <netinet/tcp.h>
#include <sys/sendfile.h>
#include <sys/time.h>

#define SOON_NS (10 * WARP_MS)

static char large[12 << 20]; /* more than the buffers of a connection */

static int set_option(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof value);
}

static void note_option(int fd, int level, int option)
{
    int value = -1;
    warp_note_result(getsockopt(fd, level, option, &value, &(socklen_t){sizeof value}) ? -1 : value);
}

/* ---- the timers of TCP ---- */

static void a_user_timeout_gives_up_a_peer_that_does_not_read(void)
{
    int ends[2];
    warp_connect(ends);
    check_equal(set_option(ends[1], IPPROTO_TCP, TCP_USER_TIMEOUT, 100), 0);
    warp_note_result(send(ends[1], large, sizeof large, MSG_NOSIGNAL) < (ssize_t)sizeof large);
    for (int i = 0; i < 2; i++)
        warp_note_result(send(ends[1], large, sizeof large, MSG_NOSIGNAL));
}

static void a_user_timeout_that_is_set_late_ends_a_poll(void)
{
    int ends[2];
    warp_connect(ends);
    (void)warp_fill(ends[1]);
    check_equal(set_option(ends[1], IPPROTO_TCP, TCP_USER_TIMEOUT, 100), 0);
    warp_note_result(poll(&(struct pollfd){ends[1], 0, 0}, 1, 60000));
    note_option(ends[1], SOL_SOCKET, SO_ERROR);
}

static void read_slowly(int fd)
{
    static char bytes[1 << 20];
    while (recv(fd, bytes, sizeof bytes, MSG_WAITALL) > 0)
        warp_sleep(SOON_NS);
}

static void a_user_timeout_spares_a_peer_that_reads(void)
{
    int ends[2];
    warp_connect(ends);
    check_equal(set_option(ends[1], IPPROTO_TCP, TCP_USER_TIMEOUT, 20000), 0);
    (void)warp_fork(SOON_NS, read_slowly, ends[0]);
    warp_note_result(write(ends[1], large, sizeof large));
}

static void keep_alive(int fd)
{
    check_equal(set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1), 0);
    for (int option = TCP_KEEPIDLE; option <= TCP_KEEPCNT; option++)
        check_equal(set_option(fd, IPPROTO_TCP, option, 1), 0);
}

/* The first probe would be overdue after two seconds. */
static void keep_alives_spare_a_silent_peer(void)
{
    int ends[2];
    warp_connect(ends);
    keep_alive(ends[1]);
    check_equal(set_option(ends[1], IPPROTO_TCP, TCP_USER_TIMEOUT, 100), 0);
    warp_note_result(poll(&(struct pollfd){ends[1], POLLIN, 0}, 1, 2200));
    warp_note_result(write(ends[1], "x", 1));
}

static void keep_alives_find_a_peer_that_has_given_up(void)
{
    int ends[2];
    warp_connect(ends);
    keep_alive(ends[0]);
    check_equal(set_option(ends[1], IPPROTO_TCP, TCP_USER_TIMEOUT, 100), 0);
    (void)warp_fill(ends[1]);
    warp_note_result(poll(&(struct pollfd){ends[0], 0, 0}, 1, 60000));
}

static void options_are_as_they_were_set(void)
{
    int ends[2];
    warp_connect(ends);
    for (int value = 0; value < 3; value++) {
        note_option(ends[0], IPPROTO_TCP, TCP_NODELAY);
        note_option(ends[0], IPPROTO_TCP, TCP_USER_TIMEOUT);
        warp_note_result(set_option(ends[0], IPPROTO_TCP, TCP_NODELAY, value != 1));
        warp_note_result(set_option(ends[0], IPPROTO_TCP, TCP_USER_TIMEOUT, 500 * value));
    }
    warp_note_result(set_option(socket(AF_INET, SOCK_DGRAM, 0), IPPROTO_TCP, TCP_USER_TIMEOUT, 1));
}

static void read_state(int times)
{
    struct tcp_info info = {0};
    int ends[2];
    warp_connect(ends);
    for (int i = 0; i < times; i++)
        warp_note_result(getsockopt(ends[0], IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}));
    warp_note_result(info.tcpi_state);
    note_option(ends[0], IPPROTO_TCP, TCP_USER_TIMEOUT);
}

static void the_state_is_read_once(void)
{
    read_state(1);
}

static void the_state_is_watched(void)
{
    read_state(2);
}

static void close_lingering(int seconds)
{
    int ends[2];
    warp_connect(ends);
    check_equal(setsockopt(ends[1], SOL_SOCKET, SO_LINGER, &(struct linger){1, seconds}, sizeof(struct linger)), 0);
    warp_note_result(close(ends[1]));
    warp_note_result(read(ends[0], large, 1));
}

static void close_resets(void)
{
    close_lingering(0);
}

static void close_lingers(void)
{
    close_lingering(1);
}

static void bind_again(int reuses)
{
    struct sockaddr_in6 address;
    const int listener = warp_listen(AF_INET, 1, &address), fd = socket(AF_INET, SOCK_STREAM, 0);
    const int again = socket(AF_INET, SOCK_STREAM, 0);
    check(set_option(listener, SOL_SOCKET, SO_REUSEADDR, reuses) == 0);
    check(set_option(again, SOL_SOCKET, SO_REUSEADDR, reuses) == 0);
    check_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    close(accept(listener, NULL, NULL));
    close(listener);
    check_equal(read(fd, large, 1), 0);
    close(fd);
    warp_note_result(bind(again, (struct sockaddr *)&address, sizeof address));
}

static void a_port_is_reused(void)
{
    bind_again(1);
}

static void a_port_is_in_time_wait(void)
{
    bind_again(0);
}

/* ---- reading and writing ---- */

static void reads_that_cannot_succeed_do_not_wait(void)
{
    struct sockaddr_in6 address;
    int ends[2];
    warp_note_result(read(warp_listen(AF_INET, 1, &address), large, 1));
    warp_connect(ends);
    warp_note_result(read(ends[0], large, 0));
    warp_note_result(accept(ends[0], NULL, NULL));
    warp_note_result(recv(ends[0], large, 1, MSG_ERRQUEUE));
    warp_connect_datagrams(ends);
    warp_note_result(accept(ends[0], NULL, NULL));
}

static void peek_for_all(int queued)
{
    int ends[2];
    warp_connect(ends);
    check_equal(write(ends[1], "xx", (size_t)queued), queued);
    (void)warp_fork(SOON_NS, warp_write_byte, ends[1]);
    warp_note_result(recv(ends[0], large, 2, MSG_PEEK | MSG_WAITALL));
}

static void a_peek_has_all(void)
{
    peek_for_all(2);
}

static void a_peek_waits_for_all(void)
{
    peek_for_all(1);
}

static void receive_batch(int flags)
{
    struct iovec part = {large, 8};
    struct mmsghdr messages[2] = {{.msg_hdr = {.msg_iov = &part, .msg_iovlen = 1}}};
    int ends[2];
    warp_connect_datagrams(ends);
    warp_note_result(sendmmsg(ends[1], messages, 2, 0));
    check_equal(setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 20000}, sizeof(struct timeval)), 0);
    for (int i = 0; i < 2; i++)
        warp_note_result(recvmmsg(ends[0], messages, 2, flags, NULL));
}

static void a_batch_waits_for_one_datagram(void)
{
    receive_batch(MSG_WAITFORONE);
}

static void a_batch_waits_for_all_datagrams(void)
{
    receive_batch(0);
}

static void sendfile_sends_all(void)
{
    const int file = warp_open_file();
    int ends[2];
    warp_connect(ends);
    check_equal(ftruncate(file, sizeof large), 0);
    (void)warp_fork(SOON_NS, read_slowly, ends[0]);
    warp_note_result(sendfile(ends[1], file, NULL, sizeof large + 1));
}

static void send_with_flag(int flag)
{
    int ends[2];
    warp_connect(ends);
    warp_note_result(send(ends[1], "x", 1, flag));
}

static void a_write_has_no_copy(void)
{
    send_with_flag(MSG_ZEROCOPY);
}

static void a_write_announces_more(void)
{
    send_with_flag(MSG_MORE);
}

static void a_write_is_urgent(void)
{
    send_with_flag(MSG_OOB);
}

static void a_socket_has_timestamps(void)
{
    warp_note_result(set_option(socket(AF_INET, SOCK_DGRAM, 0), SOL_SOCKET, SO_TIMESTAMPNS, 1));
}

static void a_socket_has_credentials(void)
{
    warp_note_result(set_option(socket(AF_UNIX, SOCK_STREAM, 0), SOL_SOCKET, SO_PASSCRED, 1));
}

static void a_socket_has_an_unknown_option(void)
{
    warp_note_result(set_option(socket(AF_INET, SOCK_STREAM, 0), IPPROTO_TCP, 9999, 1));
}

#define FULL .may_fill_window = true

const struct warp_case warp_socket_experiments[] = {
    WARP_CASE(a_user_timeout_gives_up_a_peer_that_does_not_read, FULL),
    WARP_CASE(a_user_timeout_that_is_set_late_ends_a_poll, FULL),
    WARP_CASE(a_user_timeout_spares_a_peer_that_reads, FULL),
    WARP_CASE(keep_alives_spare_a_silent_peer),
    WARP_CASE(keep_alives_find_a_peer_that_has_given_up, FULL, .doubt = "keep-alive after TCP_USER_TIMEOUT"),
    WARP_CASE(options_are_as_they_were_set),
    WARP_CASE(the_state_is_read_once),
    WARP_CASE(the_state_is_watched, .doubt = "reading TCP_INFO again"),
    WARP_CASE(close_resets),
    WARP_CASE(close_lingers, .doubt = "setsockopt with SO_LINGER"),
    WARP_CASE(a_port_is_reused),
    WARP_CASE(a_port_is_in_time_wait, .doubt = "bind without SO_REUSEADDR"),
    WARP_CASE(reads_that_cannot_succeed_do_not_wait),
    WARP_CASE(a_peek_has_all),
    WARP_CASE(a_peek_waits_for_all, .doubt = "MSG_PEEK with MSG_WAITALL"),
    WARP_CASE(a_batch_waits_for_one_datagram),
    WARP_CASE(a_batch_waits_for_all_datagrams, .doubt = "recvmmsg without MSG_WAITFORONE"),
    WARP_CASE(sendfile_sends_all, FULL),
    WARP_CASE(a_write_announces_more, .doubt = "sendto with MSG_MORE"),
    WARP_CASE(a_write_has_no_copy, .doubt = "sendto with MSG_ZEROCOPY"),
    WARP_CASE(a_write_is_urgent, .doubt = "sendto with MSG_OOB"),
    WARP_CASE(a_socket_has_timestamps, .doubt = "setsockopt with SO_TIMESTAMPNS"),
    WARP_CASE(a_socket_has_credentials, .doubt = "setsockopt with SO_PASSCRED"),
    WARP_CASE(a_socket_has_an_unknown_option, .doubt = "setsockopt with 6, 9999"),
    {0},
};
