/* The rows of proxy/worlds/virtual/calls.c for descriptors and sockets. Calls of one family share a case. */
#define _GNU_SOURCE
#include "warp_case.h"

#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/signalfd.h>
#include <sys/uio.h>
#include <sys/un.h>

/* ---- waiting for several ---- */

/* What a call has left of its timeout; -1: it does not tell. */
static int64_t left_ns;

static long wait_by_epoll(int fd, int64_t ns, const sigset_t *mask)
{
    static int set, watched;
    const struct timespec time = warp_timespec(ns);
    struct epoll_event event = {EPOLLIN, {.fd = fd}};
    if (watched != fd) {
        set = epoll_create1(0);
        check_equal(epoll_ctl(set, EPOLL_CTL_ADD, watched = fd, &event), 0);
    }
    event.data.fd = -1;
    const long timeout = warp_is("epoll_pwait2") ? (ns < 0 ? 0 : (long)&time) : ns < 0 ? -1 : ns / WARP_MS;
    const long result = raw(warp_name(), set, &event, 1, timeout, mask, 8);
    check_equal(event.data.fd, result == 1 ? fd : -1);
    return result;
}

static long wait_by_poll(int fd, int64_t ns, const sigset_t *mask)
{
    struct timespec time = warp_timespec(ns);
    struct pollfd fds[2] = {{-1, POLLIN, POLLIN}, {fd, POLLIN, POLLOUT}};
    const long timeout = warp_is("ppoll") ? (ns < 0 ? 0 : (long)&time) : ns < 0 ? -1 : ns / WARP_MS;
    const long result = raw(warp_name(), fds, 2, timeout, mask, 8);
    check(fds[0].revents == 0 && fds[1].revents == (result == 1 ? POLLIN : 0));
    left_ns = warp_is("ppoll") ? warp_ns(time) : -1;
    return result;
}

static long wait_by_select(int fd, int64_t ns, const sigset_t *mask)
{
    const int64_t unit_ns = warp_is("select") ? 1000 : 1;
    const long masks[2] = {(long)mask, 8};
    int64_t time[2] = {ns / WARP_SECOND, ns % WARP_SECOND / unit_ns};
    fd_set readable = {0};
    FD_SET(fd, &readable);
    const long result = raw(warp_name(), fd + 1, &readable, NULL, NULL, ns < 0 ? NULL : time, masks);
    check_equal(FD_ISSET(fd, &readable), result != 0);
    left_ns = time[0] * WARP_SECOND + time[1] * unit_ns;
    return result;
}

/* Waits until the descriptor is readable; `ns` negative: without a limit. */
static long wait_readable(int fd, int64_t ns, const sigset_t *mask)
{
    left_ns = -1;
    return (strstr(warp_name(), "epoll")  ? wait_by_epoll
            : strstr(warp_name(), "poll") ? wait_by_poll
                                          : wait_by_select)(fd, ns, mask);
}

/* The call has waited so long of an hour. */
static void check_waited(int64_t ns)
{
    check_passed(ns);
    if (left_ns != -1)
        check_range(left_ns, WARP_HOUR - ns - WARP_SLACK, ns == WARP_HOUR ? 0 : WARP_HOUR - ns + WARP_SLACK);
}

static void check_signalfd(void)
{
    const sigset_t set = warp_block(SIGUSR2);
    const int fd = signalfd(-1, &set, 0);
    struct signalfd_siginfo info;
    warp_after(600 * WARP_SECOND, warp_raise, SIGUSR2);
    check_equal(wait_readable(fd, WARP_HOUR, NULL), 1);
    check_waited(600 * WARP_SECOND);
    check_equal(wait_readable(fd, WARP_HOUR, NULL), 1);
    check_waited(0);
    check_equal(read(fd, &info, sizeof info), sizeof info);
    check_equal(wait_readable(fd, WARP_HOUR, NULL), 0);
    check_waited(WARP_HOUR);
}

static void row_wait(void)
{
    int ends[2];
    check_equal(pipe(ends), 0);
    check_equal(wait_readable(ends[0], 0, NULL), 0);
    check_equal(wait_readable(ends[0], WARP_HOUR, NULL), 0);
    check_waited(WARP_HOUR);
    warp_catch(SIGALRM, SA_RESTART);
    alarm(600);
    check_equal(wait_readable(ends[0], WARP_HOUR, NULL), -EINTR);
    check_waited(600 * WARP_SECOND);
    const pid_t child = warp_fork(60 * WARP_SECOND, warp_nothing, 0); /* its SIGCHLD ends no wait */
    warp_after(600 * WARP_SECOND, warp_write_byte, ends[1]);
    check_equal(wait_readable(ends[0], WARP_HOUR, NULL), 1);
    check_waited(600 * WARP_SECOND);
    warp_join(child);
    check_equal(read(ends[0], &(char){0}, 1), 1);
    warp_after(2 * WARP_HOUR, warp_write_byte, ends[1]);
    check_equal(wait_readable(ends[0], -1, NULL), 1);
    check_passed(2 * WARP_HOUR);
    check_signalfd();
}

static void row_wait_with_mask(void)
{
    const sigset_t blocked = warp_block(SIGALRM);
    sigset_t none, after;
    int ends[2];
    sigemptyset(&none);
    check_equal(pipe(ends), 0);
    warp_catch(SIGALRM, 0);
    alarm(600); /* the mask admits a signal that is blocked otherwise */
    check_equal(wait_readable(ends[0], WARP_HOUR, &none), -EINTR);
    check_waited(600 * WARP_SECOND);
    raise(SIGALRM); /* also one that is pending */
    check_equal(wait_readable(ends[0], WARP_HOUR, &none), -EINTR);
    check_waited(0);
    pthread_sigmask(SIG_SETMASK, &none, &after);
    check(warp_caught == 2 && sigismember(&after, SIGALRM));
    alarm(600); /* the mask delays a signal until the call returns */
    check_equal(wait_readable(ends[0], WARP_HOUR, &blocked), 0);
    check_waited(WARP_HOUR);
    check_equal(warp_caught, 3);
    row_wait();
}

/* ---- reading and writing ---- */

/* Reads or writes with the call of the case; where it takes several buffers, with two. */
static long transfer(int fd, char *bytes, size_t size)
{
    struct iovec parts[2] = {{bytes, size / 2}, {bytes + size / 2, size - size / 2}};
    struct msghdr header = {.msg_iov = parts, .msg_iovlen = 2};
    if (strstr(warp_name(), "msg"))
        return raw(warp_name(), fd, &header, 0);
    return strchr(warp_name(), '\0')[-1] == 'v' ? raw(warp_name(), fd, parts, 2) : raw(warp_name(), fd, bytes, size);
}

static void set_timeout(int fd, int option, int seconds)
{
    check_equal(setsockopt(fd, SOL_SOCKET, option, &(struct timeval){seconds, 0}, sizeof(struct timeval)), 0);
}

static void close_descriptor(int fd)
{
    check_equal(close(fd), 0);
}

static void row_read(void)
{
    char bytes[8] = "";
    int ends[2];
    warp_connect(ends);
    warp_catch(SIGALRM, SA_RESTART);
    alarm(600);
    warp_after(WARP_HOUR, warp_write_byte, ends[1]);
    check_equal(transfer(ends[0], bytes, sizeof bytes), 1);
    check(bytes[0] == 'x' && warp_caught == 1);
    check_passed(WARP_HOUR);
    warp_catch(SIGALRM, 0);
    alarm(600);
    check_equal(transfer(ends[0], bytes, sizeof bytes), -EINTR);
    check_passed(600 * WARP_SECOND);
    set_timeout(ends[0], SO_RCVTIMEO, 3600);
    check_equal(transfer(ends[0], bytes, sizeof bytes), -EAGAIN);
    check_passed(WARP_HOUR);
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    check_equal(transfer(ends[1], bytes, sizeof bytes), -EAGAIN);
    warp_after(600 * WARP_SECOND, close_descriptor, ends[1]);
    check_equal(transfer(ends[0], bytes, sizeof bytes), 0);
    check_passed(600 * WARP_SECOND);
    check_equal(transfer(999, bytes, sizeof bytes), -EBADF);
    check_equal(pipe(ends), 0);
    check_equal(transfer(ends[1], bytes, sizeof bytes), strstr(warp_name(), "recv") ? -ENOTSOCK : -EBADF);
    check_equal(transfer(ends[0], bytes, 0), strstr(warp_name(), "recv") ? -ENOTSOCK : 0);
}

static void drain(int fd)
{
    static char bytes[1 << 16];
    fcntl(fd, F_SETFL, O_NONBLOCK);
    while (read(fd, bytes, sizeof bytes) > 0)
        ;
}

static void row_write(void)
{
    static char large[1 << 20];
    char bytes[8] = "abcdefg", got[8];
    int ends[2];
    warp_connect(ends);
    check_equal(transfer(ends[1], bytes, sizeof bytes), sizeof bytes);
    check(read(ends[0], got, sizeof got) == sizeof got && strcmp(got, bytes) == 0);
    check_equal(transfer(ends[1], mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), 1), -EFAULT);
    check_equal(shutdown(ends[1], SHUT_WR), 0);
    warp_catch(SIGPIPE, 0);
    check_equal(transfer(ends[1], bytes, sizeof bytes), -EPIPE);
    check_equal(warp_caught, 1);

    check_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    warp_catch(SIGALRM, 0);
    alarm(600);
    check_range(transfer(ends[1], large, sizeof large), 1, sizeof large - 1);
    check_passed(600 * WARP_SECOND);
    alarm(600);
    check_equal(transfer(ends[1], bytes, sizeof bytes), -EINTR);
    check_passed(600 * WARP_SECOND);
    set_timeout(ends[1], SO_SNDTIMEO, 3600);
    check_equal(transfer(ends[1], bytes, sizeof bytes), -EAGAIN);
    check_passed(WARP_HOUR);
    warp_after(600 * WARP_SECOND, drain, ends[0]);
    check_equal(transfer(ends[1], bytes, sizeof bytes), sizeof bytes);
    check_passed(600 * WARP_SECOND);
    for (int i = 0; i < 24; i++) /* they fit, although poll stops calling the socket writable */
        check_equal(transfer(ends[1], large, 4096), 4096);
    check_passed(0);
}

static void row_sendfile(void)
{
    const int file = warp_open_file();
    char got[8];
    int ends[2];
    off_t offset = 1;
    check_equal(write(file, "abcd", 5), 5);
    warp_connect(ends);
    check_equal(raw("sendfile", ends[1], file, &offset, 99), 4);
    check(read(ends[0], got, sizeof got) == 4 && strcmp(got, "bcd") == 0 && offset == 5);
    check_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    (void)warp_fill(ends[1]);
    (void)warp_lap_ns();
    warp_after(WARP_HOUR, drain, ends[0]);
    check_equal(raw("sendfile", ends[1], file, &(off_t){0}, 99), 5);
    check_passed(WARP_HOUR);
}

static void row_splice(void)
{
    char got = 0;
    int ends[2], through[2];
    warp_connect(ends);
    check_equal(pipe(through), 0);
    check_equal(raw("splice", through[0], NULL, ends[1], NULL, 99, SPLICE_F_NONBLOCK), -EAGAIN);
    warp_after(WARP_HOUR, warp_write_byte, through[1]);
    check_equal(raw("splice", through[0], NULL, ends[1], NULL, 99, 0), 1);
    check_passed(WARP_HOUR);
    check(read(ends[0], &got, 1) == 1 && got == 'x');
    warp_after(WARP_HOUR, warp_write_byte, ends[1]);
    check_equal(raw("splice", ends[0], NULL, through[1], NULL, 99, 0), 1);
    check_passed(WARP_HOUR);
}

/* ---- sockets ---- */

static int get_option(int fd, int level, int option)
{
    int value = -1;
    check_equal(getsockopt(fd, level, option, &value, &(socklen_t){sizeof value}), 0);
    return value;
}

static int get_port(int fd)
{
    struct sockaddr_in6 address = {0};
    check_equal(getsockname(fd, (struct sockaddr *)&address, &(socklen_t){sizeof address}), 0);
    return ntohs(address.sin6_port);
}

/* Ports are given out in turn. */
static bool is_next_port(int port, int before)
{
    return port == before + 1 || (port == 32768 && before == 60999);
}

static void row_socket(void)
{
    char name[16] = "";
    const int fd = (int)raw("socket", AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    check(fcntl(fd, F_GETFL) & O_NONBLOCK);
    check_equal(getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &(socklen_t){sizeof name}), 0);
    check(strcmp(name, "reno") == 0);
    check(raw("socket", AF_UNIX, SOCK_STREAM, 0) >= 0);
    check_equal(raw("socket", AF_INET, SOCK_STREAM, IPPROTO_UDP), -EPROTONOSUPPORT);
}

static void row_bind(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int a = socket(AF_INET, SOCK_STREAM, 0), b = socket(AF_INET, SOCK_DGRAM, 0);
    const int c = socket(AF_INET, SOCK_STREAM, 0);
    check_equal(raw("bind", a, &address, sizeof address), 0);
    check_equal(raw("bind", b, &address, sizeof address), 0);
    check(is_next_port(get_port(b), get_port(a)) && address.sin_port == 0);
    check_equal(raw("bind", a, &address, sizeof address), -EINVAL);
    check_equal(raw("bind", 999, &address, sizeof address), -EBADF);
    address.sin_port = htons((uint16_t)get_port(a));
    check_equal(raw("bind", c, &address, sizeof address), -EADDRINUSE);
    address.sin_port = htons(7000);
    check_equal(raw("bind", c, &address, sizeof address), 0);
    check_equal(get_port(c), 7000);
}

static void row_listen(void)
{
    const int a = socket(AF_INET, SOCK_STREAM, 0), b = socket(AF_INET, SOCK_STREAM, 0);
    check(raw("listen", a, 1) == 0 && raw("listen", b, 1) == 0);
    check(is_next_port(get_port(b), get_port(a)));
    check_equal(get_option(a, SOL_SOCKET, SO_ACCEPTCONN), 1);
    check_equal(raw("listen", warp_open_file(), 1), -ENOTSOCK);
}

static void accept_one(int listener)
{
    check(accept(listener, NULL, NULL) >= 0);
}

static void row_connect(void)
{
    const struct sockaddr_un local = {AF_UNIX, "\0listener"};
    struct sockaddr_in6 address;
    int listener = warp_listen(AF_INET, 4, &address), fd = socket(AF_INET, SOCK_STREAM, 0);
    check_equal(raw("connect", fd, &address, sizeof address), 0);
    check(is_next_port(get_port(fd), get_port(listener)));
    check_equal(raw("connect", fd, &address, sizeof address), -EISCONN);
    fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    check_equal(raw("connect", fd, &address, sizeof address), -EINPROGRESS);
    check_equal(poll(&(struct pollfd){fd, POLLOUT, 0}, 1, 3600000), 1);
    check_equal(get_option(fd, SOL_SOCKET, SO_ERROR), 0);
    close(listener);
    check_equal(raw("connect", socket(AF_INET, SOCK_STREAM, 0), &address, sizeof address), -ECONNREFUSED);
    check_passed(0);

    listener = socket(AF_UNIX, SOCK_STREAM, 0);
    check(bind(listener, (const struct sockaddr *)&local, sizeof local) == 0 && listen(listener, 0) == 0);
    warp_after(WARP_HOUR, accept_one, listener);
    for (int i = 0; i < 2; i++) /* the second finds the backlog full */
        check_equal(raw("connect", socket(AF_UNIX, SOCK_STREAM, 0), &local, sizeof local), 0);
    check_range(warp_lap_ns(), WARP_HOUR, WARP_HOUR + WARP_HOUR / 30);
}

static struct sockaddr_in6 listening;

static void dial(int family)
{
    check_equal(connect(socket(family, SOCK_STREAM, 0), (struct sockaddr *)&listening, sizeof listening), 0);
}

static void row_accept(void)
{
    const int listener = warp_listen(AF_INET, 1, &listening);
    struct sockaddr_in peer = {0};
    warp_after(WARP_HOUR, dial, AF_INET);
    const int fd = (int)raw(warp_name(), listener, &peer, &(socklen_t){sizeof peer}, SOCK_NONBLOCK);
    check_passed(WARP_HOUR);
    check(is_next_port(ntohs(peer.sin_port), get_port(listener)));
    check_equal(!!(fcntl(fd, F_GETFL) & O_NONBLOCK), warp_is("accept4"));
    set_timeout(listener, SO_RCVTIMEO, 3600);
    check_equal(raw(warp_name(), listener, NULL, NULL, 0), -EAGAIN);
    check_passed(WARP_HOUR);
    check_equal(raw(warp_name(), socket(AF_INET, SOCK_STREAM, 0), NULL, NULL, 0), -EINVAL);
}

/* Neither Nagle's algorithm nor a cork holds bytes back. */
static void row_setsockopt(void)
{
    const int off = 0, on = 1;
    int ends[2];
    warp_connect(ends);
    for (int i = 0; i < 2; i++) {
        check_equal(raw("setsockopt", ends[i], IPPROTO_TCP, TCP_NODELAY, &off, sizeof off), 0);
        check_equal(raw("setsockopt", ends[i], IPPROTO_TCP, TCP_CORK, &on, sizeof on), 0);
        warp_write_byte(ends[i]);
        warp_write_byte(ends[i]);
        check_equal(recv(ends[!i], (char[2]){0}, 2, MSG_DONTWAIT), 2);
    }
    check_equal(raw("setsockopt", ends[0], IPPROTO_TCP, TCP_KEEPIDLE, &on, sizeof on), 0);
    check_equal(get_option(ends[0], IPPROTO_TCP, TCP_KEEPIDLE), 1);
    check_equal(raw("setsockopt", ends[0], IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){-1}, sizeof on), -EINVAL);
}

/* An accepted connection has the options of its listener, although the kernel applies neither. */
static void row_getsockopt(void)
{
    const int listener = warp_listen(AF_INET, 1, &listening);
    int value = -1;
    check_equal(setsockopt(listener, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){500}, sizeof value), 0);
    dial(AF_INET);
    const int fd = accept(listener, NULL, NULL);
    check_equal(get_option(fd, IPPROTO_TCP, TCP_NODELAY), 0);
    check_equal(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof value), 0);
    check_equal(get_option(fd, IPPROTO_TCP, TCP_NODELAY), 1);
    check_equal(raw("getsockopt", fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &value, &(socklen_t){sizeof value}), 0);
    check_equal(value, 500);
    check_equal(raw("getsockopt", 999, IPPROTO_TCP, TCP_NODELAY, &value, &(socklen_t){sizeof value}), -EBADF);
}

static void row_recvmmsg(void)
{
    struct iovec part = {(char[8]){0}, 8};
    struct mmsghdr messages[2] = {{.msg_hdr = {.msg_iov = &part, .msg_iovlen = 1}}};
    int ends[2];
    warp_connect_datagrams(ends);
    warp_after(WARP_HOUR, warp_write_byte, ends[1]);
    check_equal(raw("recvmmsg", ends[0], messages, 2, MSG_WAITFORONE, NULL), 1);
    check_passed(WARP_HOUR);
    set_timeout(ends[0], SO_RCVTIMEO, 3600);
    check_equal(raw("recvmmsg", ends[0], messages, 1, 0, NULL), -EAGAIN);
    check_passed(WARP_HOUR);
}

/* The datagrams go into the hash of the wire. */
static void row_sendmmsg(void)
{
    struct iovec part = {(char[]){"abc"}, 3};
    struct mmsghdr messages[2] = {[1] = {.msg_hdr = {.msg_iov = &part, .msg_iovlen = 1}}};
    int ends[2];
    warp_connect_datagrams(ends);
    check_equal(raw("sendmmsg", ends[1], messages, 2, 0), 2);
    check(tc_warp_record()->wire != 0);
    check_equal(recv(ends[0], (char[8]){0}, 8, 0), 0);
    check_equal(recv(ends[0], (char[8]){0}, 8, 0), 3);
}

const struct warp_case warp_descriptor_rows[] = {
    {"epoll_wait", .node = row_wait},
    {"epoll_pwait", .node = row_wait_with_mask},
    {"epoll_pwait2", .node = row_wait_with_mask},
    {"poll", .node = row_wait},
    {"ppoll", .node = row_wait_with_mask},
    {"select", .node = row_wait},
    {"pselect6", .node = row_wait_with_mask},
    {"read", .node = row_read},
    {"readv", .node = row_read},
    {"recvfrom", .node = row_read},
    {"recvmsg", .node = row_read},
    {"write", .node = row_write},
    {"writev", .node = row_write},
    {"sendto", .node = row_write},
    {"sendmsg", .node = row_write},
    {"sendfile", .node = row_sendfile},
    {"splice", .node = row_splice},
    {"socket", .node = row_socket, .doubt = "getsockopt with TCP_CONGESTION"},
    {"bind", .node = row_bind},
    {"listen", .node = row_listen},
    {"connect", .node = row_connect},
    {"accept", .node = row_accept},
    {"accept4", .node = row_accept},
    {"setsockopt", .node = row_setsockopt, .doubt = "setsockopt with TCP_CORK"},
    {"getsockopt", .node = row_getsockopt},
    {"recvmmsg", .node = row_recvmmsg},
    {"sendmmsg", .node = row_sendmmsg},
    {0},
};
