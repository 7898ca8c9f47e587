/* Ports from the seed, and TCP without its timers, which run in real time: 40 ms for a delayed acknowledgement may be
 * minutes of virtual time. */
#include "internal.h"
#include "outage.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netlink/route/route.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#define PORT_FIRST     32768
#define PORT_COUNT     28232
#define NAMESPACES_MAX 1024

/* The kernel's TCP_USER_TIMEOUT of a socket holds the options that the program has set and the kernel must not apply.
 * With SHADOW it is twelve days or more. So an accepted connection inherits them, and they end with the socket. */
#define SHADOW            (1 << 30)
#define SHADOW_NO_DELAY   (1 << 29)
#define SHADOW_WAS_READ   (1 << 28) /* its TCP_INFO */
#define SHADOW_TIMEOUT_MS (SHADOW_WAS_READ - 1)

union address {
    struct sockaddr any;
    struct sockaddr_in v4; /* the port is at the same place in both */
    struct sockaddr_in6 v6;
};

/* ---- network namespaces ---- */

/* Buffers have one size, since the kernel would tune them by real time. A setting that a kernel lacks is left out. */
static void write_settings(void)
{
    static const char *const settings[][2] = {
        {"tcp_rmem", "4096 2097152 2097152"}, {"tcp_wmem", "4096 2097152 2097152"}, {"tcp_moderate_rcvbuf", "0"},
        {"tcp_congestion_control", "reno"}, /* others pace their packets */
        {"tcp_slow_start_after_idle", "0"},   {"tcp_no_metrics_save", "1"},         {"tcp_autocorking", "0"},
        {"tcp_early_retrans", "0"},           {"tcp_max_tw_buckets", "0"},          {"icmp_ratemask", "0"},
    };
    for (size_t i = 0; i < COUNT(settings); i++) {
        char path[80];
        snprintf(path, sizeof path, "/proc/sys/net/ipv4/%s", settings[i][0]);
        FILE *file = fopen(path, "we");
        if (!file)
            continue;
        fputs(settings[i][1], file);
        fclose(file);
    }
}

static void set_quick_acknowledgements(struct nl_object *object, void *netlink)
{
    struct rtnl_route *route = (struct rtnl_route *)object;
    if (rtnl_route_get_type(route) != RTN_UNICAST && rtnl_route_get_type(route) != RTN_LOCAL)
        return;
    if (rtnl_route_set_metric(route, RTAX_QUICKACK, 1) == 0)
        (void)rtnl_route_add(netlink, route, NLM_F_REPLACE);
}

/* Where it fails, and for IPv6, flows.c waits for the acknowledgements. */
static void change_routes(void)
{
    struct nl_sock *netlink = nl_socket_alloc();
    struct nl_cache *routes = NULL;
    if (netlink && nl_connect(netlink, NETLINK_ROUTE) == 0 && rtnl_route_alloc_cache(netlink, AF_INET, 0, &routes) == 0)
        nl_cache_foreach(routes, set_quick_acknowledgements, netlink);
    nl_cache_free(routes);
    nl_socket_free(netlink);
}

/* A namespace is prepared before its first TCP socket is made. */
enum tc_warp_next tc_warp_on_socket(struct tc_warp_thread *t)
{
    static ino_t prepared[NAMESPACES_MAX];
    static size_t prepared_count;
    char path[64];
    struct stat space;
    snprintf(path, sizeof path, "/proc/%d/ns/net", (int)t->tid);
    if ((t->args[0] != AF_INET && t->args[0] != AF_INET6) || stat(path, &space))
        return GO_ON;
    for (size_t i = 0; i < prepared_count; i++)
        if (prepared[i] == space.st_ino)
            return GO_ON;
    if (prepared_count == NAMESPACES_MAX)
        tc_warp_fail(TC_ELIMIT, "virtual time has room for %d network namespaces", NAMESPACES_MAX);
    prepared[prepared_count++] = space.st_ino;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || setns(fd, CLONE_NEWNET)) /* the scheduler has no network of its own to return to */
        tc_warp_fail(TC_EPERMISSION, "virtual time cannot enter the network of %s: %s", t->process->name,
                     strerror(errno));
    close(fd);
    write_settings();
    change_routes();
    tc_warp_follow_namespace();
    return GO_ON;
}

/* ---- the host's packet sockets ---- */

/* The last close of one sleeps for some 15 ms, and a laboratory has one for each node. So the scheduler keeps copies,
 * and closes them side by side. */
static struct kept {
    pthread_t closer;
    int fd;
    bool has_closer;
} kept[TC_NODES_MAX];
static size_t kept_count;

static void *close_kept(void *self)
{
    close(((const struct kept *)self)->fd);
    return NULL;
}

void tc_warp_close_packet_sockets(void)
{
    for (size_t i = 0; i < kept_count; i++)
        kept[i].has_closer = pthread_create(&kept[i].closer, NULL, close_kept, &kept[i]) == 0;
    for (size_t i = 0; i < kept_count; i++)
        if (kept[i].has_closer)
            pthread_join(kept[i].closer, NULL);
}

/* ---- changes of ports ---- */

/* An epoll set of all listeners and UDP sockets with a port. close is not trapped, but the kernel takes a closed socket
 * out of the set. */
static int ports_fd = -1;

void tc_warp_watch_ports(void)
{
    ports_fd = epoll_create1(EPOLL_CLOEXEC);
}

static void note_port(int copy)
{
    tc_warp.shared->port_changes++;
    if (epoll_ctl(ports_fd, EPOLL_CTL_ADD, copy, &(struct epoll_event){.events = EPOLLET}) && errno != EEXIST &&
        errno != EBADF && errno != EPERM)
        tc_warp_fail(TC_ELIMIT, "virtual time cannot follow another port: %s", strerror(errno));
}

/* False if the set is as it was at the last call. shutdown on a listener shows as an event. */
static bool has_lost_port(void)
{
    static int info_fd = -1;
    static off_t last_size;
    char text[4096];
    off_t size = 0;
    ssize_t got;
    snprintf(text, sizeof text, "/proc/self/fdinfo/%d", ports_fd);
    info_fd = info_fd < 0 ? open(text, O_RDONLY | O_CLOEXEC) : info_fd;
    while ((got = pread(info_fd, text, sizeof text, size)) > 0) /* a line for each socket */
        size += got;
    const bool has_changed = got < 0 || size != last_size;
    last_size = size;
    return epoll_wait(ports_fd, (struct epoll_event[64]){{0}}, 64, 0) != 0 || has_changed;
}

uint64_t tc_warp_read_ports_version(void)
{
    static uint64_t losses = 1, checked_turn;
    if (checked_turn != tc_warp.shared->turns)
        losses += has_lost_port();
    checked_turn = tc_warp.shared->turns;
    return losses + tc_warp.shared->port_changes;
}

/* ---- ports ---- */

int tc_warp_protocol(int copy)
{
    int protocol = -1;
    getsockopt(copy, SOL_SOCKET, SO_PROTOCOL, &protocol, &(socklen_t){sizeof protocol});
    return protocol;
}

static bool is_internet(const union address *address)
{
    return address->any.sa_family == AF_INET || address->any.sa_family == AF_INET6;
}

/* Ports are taken in turn in all namespaces, from one that the seed chooses. 0 or a negative errno. */
static long bind_next_port(int copy, union address *address, socklen_t size)
{
    static uint64_t taken;
    for (int tries = 0; tries < PORT_COUNT; tries++) {
        address->v4.sin_port = htons((uint16_t)(PORT_FIRST + (tc_warp.seed % PORT_COUNT + taken++) % PORT_COUNT));
        if (bind(copy, &address->any, size) == 0)
            return 0;
        if (errno != EADDRINUSE)
            break;
    }
    return -errno;
}

void tc_warp_give_port(int copy)
{
    union address address = {0};
    socklen_t size = sizeof address;
    if (getsockname(copy, &address.any, &size) || !is_internet(&address) || address.v4.sin_port)
        return;
    (void)bind_next_port(copy, &address, size);
    if (tc_warp_protocol(copy) == IPPROTO_UDP)
        note_port(copy);
}

static bool peek_address(const struct tc_warp_thread *t, union address *address)
{
    const uint32_t size = (uint32_t)t->args[2];
    *address = (union address){0};
    return tc_warp_peek(t, t->args[1], address, size < sizeof *address ? size : sizeof *address);
}

static socklen_t get_size(const union address *address)
{
    return address->any.sa_family == AF_INET ? sizeof address->v4 : sizeof address->v6;
}

/* The ports on which each node has listened, as bit sets. */
static uint8_t listened[NODE_HOST + 1][(UINT16_MAX + 1) / 8];

/* Connections leave no TIME_WAIT here, which on Linux may keep a restarted replica from its port for a minute. */
static void check_reuse(const struct tc_warp_thread *t, int copy, uint16_t port)
{
    int reuses = 0;
    if (listened[t->process->node->id][port / 8] >> port % 8 & 1 && tc_warp_protocol(copy) == IPPROTO_TCP &&
        getsockopt(copy, SOL_SOCKET, SO_REUSEADDR, &reuses, &(socklen_t){sizeof reuses}) == 0 && !reuses &&
        getsockopt(copy, SOL_SOCKET, SO_REUSEPORT, &reuses, &(socklen_t){sizeof reuses}) == 0 && !reuses)
        tc_warp_doubt(t->process, "bind without SO_REUSEADDR");
}

enum tc_warp_next tc_warp_on_bind(struct tc_warp_thread *t)
{
    union address address;
    if (!peek_address(t, &address))
        return GO_ON;
    if (address.any.sa_family == AF_PACKET && tc_warp_is_host(t) && kept_count < COUNT(kept))
        kept[kept_count++].fd = tc_warp_borrow(t->process, (int)t->args[0]);
    if (!is_internet(&address))
        return GO_ON;
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    if (tc_warp_protocol(copy) == IPPROTO_UDP)
        note_port(copy);
    if (address.v4.sin_port == 0)
        tc_warp_answer(t, bind_next_port(copy, &address, get_size(&address)));
    else
        check_reuse(t, copy, address.v4.sin_port);
    close(copy);
    return GO_ON;
}

/* Accepted connections inherit the option. */
static void prepare_socket(int copy)
{
    tc_warp_give_port(copy);
    setsockopt(copy, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
}

enum tc_warp_next tc_warp_on_listen(struct tc_warp_thread *t)
{
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    union address address = {0};
    prepare_socket(copy);
    note_port(copy);
    if (getsockname(copy, &address.any, &(socklen_t){sizeof address}) == 0 && is_internet(&address))
        listened[t->process->node->id][address.v4.sin_port / 8] |= (uint8_t)(1 << address.v4.sin_port % 8);
    close(copy);
    return GO_ON;
}

/* -1: the socket has no such option. */
static int read_shadow(int copy)
{
    int shadow = 0;
    return getsockopt(copy, IPPROTO_TCP, TCP_USER_TIMEOUT, &shadow, &(socklen_t){sizeof shadow}) ? -1 : shadow;
}

int64_t tc_warp_read_user_timeout_ns(int copy)
{
    const int shadow = read_shadow(copy);
    return shadow < SHADOW ? 0 : (shadow & SHADOW_TIMEOUT_MS) * MS_NS;
}

static void set_shadow(struct tc_warp_thread *t, int bits, int value)
{
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]), before = read_shadow(copy);
    const int shadow = SHADOW | (before & ~bits) | (value < bits ? value : bits);
    if (before >= 0 && setsockopt(copy, IPPROTO_TCP, TCP_USER_TIMEOUT, &shadow, sizeof shadow) == 0)
        tc_warp_answer(t, 0);
    if (t->is_answered && bits == SHADOW_TIMEOUT_MS)
        tc_warp_follow(t, copy, NULL); /* bytes may be waiting already */
    close(copy);
}

/* The ages in TCP_INFO are real. gRPC and libp2p read it once for each connection, for their statistics. A program that
 * watches a connection by it reads it again. */
static void note_info(const struct tc_warp_thread *t)
{
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]), shadow = read_shadow(copy);
    if (shadow >= 0 && shadow & SHADOW_WAS_READ)
        tc_warp_doubt(t->process, "reading TCP_INFO again");
    else if (shadow >= 0)
        setsockopt(copy, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){SHADOW | SHADOW_WAS_READ | shadow}, sizeof(int));
    close(copy);
}

enum tc_warp_next tc_warp_on_get_tcp_option(struct tc_warp_thread *t)
{
    const int option = (int)t->args[2];
    socklen_t size = 0;
    if (option == TCP_INFO)
        note_info(t);
    if ((option != TCP_NODELAY && option != TCP_USER_TIMEOUT) || !tc_warp_peek(t, t->args[4], &size, sizeof size))
        return GO_ON;
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]), shadow = read_shadow(copy);
    const int value = option == TCP_NODELAY ? (shadow & SHADOW_NO_DELAY) != 0 : shadow & SHADOW_TIMEOUT_MS;
    close(copy);
    size = size < sizeof value ? size : sizeof value;
    if (shadow >= 0 && tc_warp_poke(t, t->args[3], &value, size) && tc_warp_poke(t, t->args[4], &size, sizeof size))
        tc_warp_answer(t, 0);
    return GO_ON;
}

/* Options that would make TCP wait in real time are accepted and not set. flows.c applies TCP_USER_TIMEOUT. */
enum tc_warp_next tc_warp_on_tcp_option(struct tc_warp_thread *t)
{
    const int option = (int)t->args[2];
    const bool waits = option == TCP_CORK || option == TCP_CONGESTION || option == TCP_DEFER_ACCEPT ||
                       option == TCP_QUICKACK || option == TCP_FASTOPEN_CONNECT;
    int value = 0;
    if ((socklen_t)t->args[4] < sizeof value || !tc_warp_peek(t, t->args[3], &value, sizeof value))
        return waits ? tc_warp_answer(t, 0) : GO_ON;
    if (option == TCP_USER_TIMEOUT && value >= 0)
        set_shadow(t, SHADOW_TIMEOUT_MS, value);
    if (option == TCP_NODELAY)
        set_shadow(t, SHADOW_NO_DELAY, value ? SHADOW_NO_DELAY : 0);
    if (waits || (option == TCP_NODELAY && !value))
        tc_warp_answer(t, 0);
    return GO_ON;
}

/* A blocking socket waits until it is connected; the kernel's connect then returns the result. */
enum tc_warp_next tc_warp_on_connect(struct tc_warp_thread *t)
{
    union address address;
    t->retry_ns = MS_NS;
    if (!peek_address(t, &address) || !is_internet(&address)) {
        tc_warp.shared->port_changes += address.any.sa_family == AF_UNSPEC; /* it dissolves a connection */
        return ATTEMPT;
    }
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    prepare_socket(copy);
    tc_warp_note_activity(t);
    if (tc_warp_protocol(copy) != IPPROTO_TCP) {
        note_port(copy);
        close(copy);
        return GO_ON;
    }
    if (tc_warp_outage_dial(t->process->node, &address)) {
        close(copy);
        return tc_warp_answer(t, -EHOSTUNREACH);
    }
    const int flags = fcntl(copy, F_GETFL);
    fcntl(copy, F_SETFL, flags | O_NONBLOCK);
    const int reason = connect(copy, &address.any, get_size(&address)) ? errno : 0;
    fcntl(copy, F_SETFL, flags);
    if (reason == EINPROGRESS)
        tc_warp_follow(t, copy, &address);
    if ((reason == EINPROGRESS || reason == EALREADY) && !(flags & O_NONBLOCK))
        return tc_warp_wait_on(t, copy, POLLOUT, -EINPROGRESS);
    close(copy);
    return tc_warp_answer(t, -reason);
}
