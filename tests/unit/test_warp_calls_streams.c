/* Virtual time: the clock does not jump while bytes are under way in the kernel. A thread with a long timer stands for
 * a replica's timeout. */
#define _GNU_SOURCE
#include "tests/lib/warp_case.h"

#include <sys/socket.h>

#define LARGE       ((size_t)8 << 20)
#define PIECE       ((size_t)64 << 10)
#define READ_GAP_NS (10 * WARP_MS)

static uint8_t sent[LARGE], received[LARGE];
static size_t size = LARGE;

static void time_out(int unused)
{
    check(!"the timer has expired");
}

static void write_and_close(int fd)
{
    struct msghdr header = {.msg_iov = (struct iovec[]){{sent, 1000}, {sent + 1000, size - 1000}}, .msg_iovlen = 2};
    check_equal(strstr(warp_name(), "sendmsg") ? sendmsg(fd, &header, 0) : write(fd, sent, size), size);
    check_equal(close(fd), 0);
}

static void start_writer(void (*write_all)(int), int fd)
{
    for (size_t i = 0; i < size; i += 509)
        sent[i] = (uint8_t)(i / 509 % 255 + 1);
    warp_after(WARP_HOUR, time_out, 0);
    warp_after(0, write_all, fd);
}

/* No read waits for long, since the writer always has more. */
static void read_slowly(int fd)
{
    size_t done = 0;
    for (ssize_t got = 1; got > 0; done += (size_t)got) {
        warp_sleep(READ_GAP_NS);
        got = read(fd, received + done, size - done < PIECE ? size - done : PIECE);
        check(got >= 0);
        if (tc_warp_record()->event_count < 2) /* else the kernel has had to retransmit, in real time */
            check_range(warp_lap_ns(), READ_GAP_NS, READ_GAP_NS + WARP_SLACK);
    }
    check_equal(done, size);
    check_equal(read(fd, received, 1), 0);
    check(memcmp(sent, received, size) == 0);
}

static void send_slowly(const int ends[static 2])
{
    start_writer(write_and_close, ends[1]);
    read_slowly(ends[0]);
}

/* `buffer` 0: the usual one. */
static void connect_with(int family, int buffer, int ends[static 2])
{
    struct sockaddr_in6 address;
    const int listener = warp_listen(family, 1, &address);
    if (buffer)
        check_equal(setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof buffer), 0);
    ends[1] = socket(family, SOCK_STREAM, 0);
    check_equal(connect(ends[1], (struct sockaddr *)&address, sizeof address), 0);
    ends[0] = accept(listener, NULL, NULL);
}

static void tcp_waits_for_a_slow_reader(void)
{
    int ends[2];
    warp_connect(ends);
    send_slowly(ends);
}

static void tcp_over_ipv6_waits_for_a_slow_reader(void)
{
    int ends[2];
    if (access("/proc/sys/net/ipv6", F_OK))
        return;
    connect_with(AF_INET6, 0, ends);
    send_slowly(ends);
}

static void tcp_waits_for_a_tiny_buffer(void)
{
    int ends[2];
    size = LARGE / 16;
    connect_with(AF_INET, 2048, ends);
    send_slowly(ends);
}

static void tcp_waits_for_a_buffer_that_has_shrunk(void)
{
    int ends[2];
    size = LARGE / 8;
    warp_connect(ends);
    check_equal(setsockopt(ends[0], SOL_SOCKET, SO_RCVBUF, &(int){65536}, sizeof(int)), 0);
    send_slowly(ends);
}

/* All fits into the two buffers, so the socket is closed before the first read. */
static void bytes_of_a_closed_socket_arrive(void)
{
    int ends[2];
    size = LARGE / 8;
    connect_with(AF_INET, 65536, ends);
    start_writer(write_and_close, ends[1]);
    warp_sleep(600 * WARP_SECOND);
    check(fcntl(ends[1], F_GETFD) < 0);
    check_passed(600 * WARP_SECOND);
    read_slowly(ends[0]);
}

static void write_when_ready(int fd)
{
    for (size_t done = 0; done < size;) {
        const ssize_t written = send(fd, sent + done, size - done, MSG_DONTWAIT);
        check(written > 0 || (errno == EAGAIN && poll(&(struct pollfd){fd, POLLOUT, 0}, 1, -1) == 1));
        done += written > 0 ? (size_t)written : 0;
    }
    close(fd);
}

static void a_writer_that_polls_waits_for_a_slow_reader(void)
{
    int ends[2];
    warp_connect(ends);
    start_writer(write_when_ready, ends[1]);
    read_slowly(ends[0]);
}

static void send_as_file(int fd)
{
    const int file = warp_open_file();
    check_equal(write(file, sent, size), size);
    for (off_t done = 0; done < (off_t)size;)
        check(raw("sendfile", fd, file, &done, size) > 0);
    close(fd);
}

static void a_file_is_sent_to_a_slow_reader(void)
{
    int ends[2];
    warp_connect(ends);
    start_writer(send_as_file, ends[1]);
    read_slowly(ends[0]);
}

static void a_pipe_waits_for_a_slow_reader(void)
{
    int ends[2];
    check_equal(pipe(ends), 0);
    send_slowly(ends);
}

static void a_unix_socket_waits_for_a_slow_reader(void)
{
    int ends[2];
    check_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    send_slowly(ends);
}

static void one_read_waits_for_all(void)
{
    char control[64];
    struct msghdr header = {.msg_iov = (struct iovec[]){{received, 77}, {received + 77, LARGE / 2 - 77}},
                            .msg_iovlen = 2,
                            .msg_control = control,
                            .msg_controllen = sizeof control};
    int ends[2];
    warp_connect(ends);
    start_writer(write_and_close, ends[1]);
    check_equal(recvmsg(ends[0], &header, MSG_WAITALL), LARGE / 2);
    check_equal(header.msg_controllen, 0);
    check_equal(recv(ends[0], received + LARGE / 2, LARGE / 2 - 1, MSG_WAITALL), LARGE / 2 - 1);
    check_equal(recv(ends[0], received + LARGE - 1, 1, MSG_WAITALL), 1);
    check_equal(recv(ends[0], control, sizeof control, MSG_WAITALL), 0);
    check(memcmp(sent, received, LARGE) == 0);
}

static void a_read_for_all_returns_its_part_at_a_signal(void)
{
    int ends[2];
    warp_connect(ends);
    warp_catch(SIGALRM, SA_RESTART);
    warp_after(60 * WARP_SECOND, warp_write_byte, ends[1]);
    alarm(600);
    check_equal(recv(ends[0], received, 2, MSG_WAITALL), 1);
    check_passed(600 * WARP_SECOND);
}

/* With Nagle's algorithm and delayed acknowledgements, each second write would wait for a real timer. */
static void small_messages_take_no_time(void)
{
    int ends[2];
    connect_with(access("/proc/sys/net/ipv6", F_OK) ? AF_INET : AF_INET6, 0, ends);
    warp_after(WARP_HOUR, time_out, 0);
    for (int i = 0; i < 40; i++) {
        warp_write_byte(ends[i % 2]);
        warp_write_byte(ends[i % 2]);
        check_equal(recv(ends[1 - i % 2], received, 2, MSG_WAITALL), 2);
    }
    check_passed(0);
}

static void accept_one(int listener)
{
    check(accept(listener, NULL, NULL) >= 0);
}

/* The kernel repeats the dial after a real second. */
static void a_dial_to_a_full_backlog_is_retried(void)
{
    struct sockaddr_in6 address;
    const int listener = warp_listen(AF_INET, 0, &address);
    warp_after(WARP_HOUR, time_out, 0);
    warp_after(100 * WARP_MS, accept_one, listener);
    for (int i = 0; i < 2; i++)
        check_equal(connect(socket(AF_INET, SOCK_STREAM, 0), (struct sockaddr *)&address, sizeof address), 0);
    check(warp_lap_ns() >= 100 * WARP_MS);
    warp_sleep(WARP_HOUR / 2); /* the clock jumps again */
}

static void a_datagram_wakes_its_reader(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int reader = socket(AF_INET, SOCK_DGRAM, 0), writer = socket(AF_INET, SOCK_DGRAM, 0);
    check_equal(bind(reader, (struct sockaddr *)&address, sizeof address), 0);
    check_equal(getsockname(reader, (struct sockaddr *)&address, &(socklen_t){sizeof address}), 0);
    check_equal(connect(writer, (struct sockaddr *)&address, sizeof address), 0);
    warp_after(WARP_HOUR, warp_write_byte, writer);
    check_equal(recv(reader, received, PIECE, MSG_WAITALL), 1);
    check_passed(WARP_HOUR);
}

#define FULL_WINDOW .event = "full-window", .may_fill_window = true

int main(void)
{
    static const struct warp_case cases[] = {
        WARP_CASE(tcp_waits_for_a_slow_reader, FULL_WINDOW),
        WARP_CASE(tcp_over_ipv6_waits_for_a_slow_reader, .may_fill_window = true),
        WARP_CASE(tcp_waits_for_a_tiny_buffer, FULL_WINDOW),
        WARP_CASE(tcp_waits_for_a_buffer_that_has_shrunk, FULL_WINDOW),
        WARP_CASE(bytes_of_a_closed_socket_arrive, FULL_WINDOW),
        WARP_CASE(a_writer_that_polls_waits_for_a_slow_reader, FULL_WINDOW),
        WARP_CASE(a_file_is_sent_to_a_slow_reader, FULL_WINDOW),
        WARP_CASE(a_pipe_waits_for_a_slow_reader),
        WARP_CASE(a_unix_socket_waits_for_a_slow_reader),
        {"sendmsg_waits_for_a_slow_reader", .node = a_unix_socket_waits_for_a_slow_reader},
        WARP_CASE(one_read_waits_for_all, .may_fill_window = true),
        WARP_CASE(a_read_for_all_returns_its_part_at_a_signal),
        WARP_CASE(small_messages_take_no_time),
        WARP_CASE(a_dial_to_a_full_backlog_is_retried, .event = "retransmitted"),
        WARP_CASE(a_datagram_wakes_its_reader),
        {0},
    };
    return warp_run_suite("test_warp_calls_streams", cases, NULL, NULL);
}
