/* Connections with bytes under way in the kernel. While there are any the clock must not jump, or a replica would time
 * out on a message that was sent in time. They are looked up by their addresses, so also after they are closed. */
#include "internal.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FLOWS_MAX      16384
#define NAMESPACES_MAX 1024
#define SYN_SENT       2
#define CLOSED         7
#define LISTEN         10
#define KEEP_ALIVE     2             /* the timer of an end */
#define FIRST_PROBE_NS (200 * MS_NS) /* of a closed window; the user timeout counts from there */
/* Real times. */
#define DIAL_WAIT_NS   (20 * MS_NS)      /* then a dial is lost, and the kernel will retry it in a second */
#define READER_WAIT_NS (2 * MS_NS)       /* for more bytes, if the reader has some */
#define BYTES_WAIT_NS  (3 * SECOND_NS)   /* several retransmissions */
#define ABORT_WAIT_NS  (125 * SECOND_NS) /* more than the longest pause between two probes */
#define PAUSE_US       50

struct flow {
    struct inet_diag_sockid id;
    char program[16];
    size_t spaces[2];  /* where its own end and its peer were last found */
    uint64_t received; /* by the peer, when the flow last waited for its reader */
    /* TCP_USER_TIMEOUT */
    int64_t timeout_ns; /* 0: none */
    int64_t moved_ns;   /* virtual: when the peer last acknowledged bytes */
    uint64_t acknowledged;
    pid_t pid; /* the last writer, */
    int fd;    /* and its descriptor */
    uint16_t node;
    uint8_t family;
    bool is_full, is_late;
};

/* One end of a connection. */
struct end {
    struct inet_diag_msg queues;
    struct tcp_info tcp;
};

static struct flow flows[FLOWS_MAX];
static size_t flow_count;
static int spaces[NAMESPACES_MAX]; /* sock_diag sockets */
static size_t space_count;
static size_t last_spaces[NODE_HOST + 1][2]; /* as `spaces` of each node's latest flow, where its next search begins */

void tc_warp_follow_namespace(void)
{
    const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0 || space_count == NAMESPACES_MAX)
        tc_warp_fail(TC_EPERMISSION, "virtual time needs the kernel's sock_diag: %s", strerror(errno));
    spaces[space_count++] = fd;
}

/* An IPv4 address in a socket for IPv6 is looked up as IPv4. Returns the family. */
static uint8_t read_address(const void *address, uint32_t ip[static 4], uint16_t *port)
{
    const struct sockaddr_in *v4 = address;
    const struct sockaddr_in6 *v6 = address;
    const bool is_v4 = v4->sin_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr);
    *port = v4->sin_port;
    memcpy(ip, v4->sin_family == AF_INET ? (const void *)&v4->sin_addr : v6->sin6_addr.s6_addr + (is_v4 ? 12 : 0),
           is_v4 ? 4 : 16);
    return is_v4 ? AF_INET : AF_INET6;
}

void tc_warp_follow(const struct tc_warp_thread *t, int copy, const void *peer)
{
    struct sockaddr_in6 own = {0}, other = {0};
    struct tcp_info tcp = {0};
    struct flow flow = {.id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}, .moved_ns = tc_warp.now_ns};
    if (peer && (getsockopt(copy, IPPROTO_TCP, TCP_INFO, &tcp, &(socklen_t){sizeof tcp}) || tcp.tcpi_state != SYN_SENT))
        return;
    if (getsockname(copy, (struct sockaddr *)&own, &(socklen_t){sizeof own}) ||
        (!peer && getpeername(copy, (struct sockaddr *)&other, &(socklen_t){sizeof other})))
        return;
    flow.family = read_address(&own, flow.id.idiag_src, &flow.id.idiag_sport);
    (void)read_address(peer ? peer : &other, flow.id.idiag_dst, &flow.id.idiag_dport);
    size_t at = 0;
    while (at < flow_count && memcmp(&flows[at].id, &flow.id, sizeof flow.id) != 0)
        at++;
    if (at == FLOWS_MAX)
        tc_warp_fail(TC_ELIMIT, "virtual time can follow %d connections with bytes under way", FLOWS_MAX);
    memcpy(flow.program, t->process->name, sizeof flow.program);
    flow.node = t->process->node->id;
    memcpy(flow.spaces, last_spaces[flow.node], sizeof flow.spaces);
    if (at == flow_count)
        flows[flow_count++] = flow;
    flows[at].timeout_ns = tc_warp_read_user_timeout_ns(copy);
    flows[at].pid = t->process->pid;
    flows[at].fd = (int)t->args[t->call ? t->call->fd : 0];
}

static bool look_up(int space, uint8_t family, const struct inet_diag_sockid *id, struct end *end)
{
    const struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {{.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
                 {family, IPPROTO_TCP, 1 << (INET_DIAG_INFO - 1), 0, UINT32_MAX, *id}};
    struct {
        struct nlmsghdr header;
        struct inet_diag_msg queues;
        uint32_t attributes[512];
    } reply;
    ssize_t size = send(space, &request, sizeof request, 0) < 0 ? -1 : recv(space, &reply, sizeof reply, MSG_DONTWAIT);
    size -= (ssize_t)(sizeof reply.header + sizeof reply.queues);
    if (size < 0 || reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || reply.queues.idiag_state == LISTEN)
        return false;
    *end = (struct end){.queues = reply.queues};
    for (struct rtattr *a = (struct rtattr *)reply.attributes; RTA_OK(a, size); a = RTA_NEXT(a, size))
        if (a->rta_type == INET_DIAG_INFO)
            memcpy(&end->tcp, RTA_DATA(a), RTA_PAYLOAD(a) < sizeof end->tcp ? RTA_PAYLOAD(a) : sizeof end->tcp);
    return true;
}

/* No port is given out twice, so the addresses exist in one namespace only. */
static bool find_end(struct flow *flow, bool is_peer, struct end *end)
{
    struct inet_diag_sockid id = flow->id;
    if (is_peer) {
        id.idiag_sport = flow->id.idiag_dport, id.idiag_dport = flow->id.idiag_sport;
        memcpy(id.idiag_src, flow->id.idiag_dst, sizeof id.idiag_src);
        memcpy(id.idiag_dst, flow->id.idiag_src, sizeof id.idiag_dst);
    }
    for (size_t tries = 0, *at = &flow->spaces[is_peer]; tries < space_count; tries++, *at = (*at + 1) % space_count)
        if (look_up(spaces[*at], flow->family, &id, end)) {
            last_spaces[flow->node][is_peer] = *at;
            return true;
        }
    return false;
}

enum progress { ARRIVED, WAITS_FOR_READER, UNDER_WAY, LATE };

static enum progress examine(struct flow *flow, int64_t waited_ns)
{
    struct end own, peer;
    if (!find_end(flow, false, &own))
        return ARRIVED;
    if (own.tcp.tcpi_bytes_acked != flow->acknowledged)
        flow->moved_ns = tc_warp.now_ns;
    flow->acknowledged = own.tcp.tcpi_bytes_acked;
    if (own.queues.idiag_state == SYN_SENT)
        return flow->is_late || waited_ns > DIAL_WAIT_NS ? LATE : UNDER_WAY;
    if (own.queues.idiag_wqueue == 0)
        return ARRIVED;
    const bool has_peer = find_end(flow, true, &peer);
    const uint64_t received = has_peer ? peer.tcp.tcpi_bytes_received : 0;
    const bool is_delivered = received >= own.tcp.tcpi_bytes_sent - own.tcp.tcpi_bytes_retrans;
    if (has_peer && is_delivered && own.tcp.tcpi_notsent_bytes == 0)
        return ARRIVED;
    const bool is_closed = is_delivered && own.tcp.tcpi_unacked == 0 && own.tcp.tcpi_snd_wnd < own.tcp.tcpi_snd_mss;
    if (has_peer && peer.queues.idiag_rqueue > 0 &&
        (is_closed || received == flow->received || waited_ns > READER_WAIT_NS)) {
        flow->received = received;
        return WAITS_FOR_READER;
    }
    return flow->is_late || waited_ns > BYTES_WAIT_NS ? LATE : UNDER_WAY;
}

static enum progress settle(struct flow *flow)
{
    enum progress progress = examine(flow, 0);
    for (const int64_t began_ns = tc_warp_real_ns(); progress == UNDER_WAY && !tc_warp.shared->signals;) {
        usleep(PAUSE_US);
        progress = examine(flow, tc_warp_real_ns() - began_ns);
    }
    if (progress == WAITS_FOR_READER && !flow->is_full)
        tc_warp_count(TC_VIRTUAL_FULL_WINDOW, flow->program, "");
    if (progress == LATE && !flow->is_late)
        tc_warp_count(TC_VIRTUAL_RETRANSMITTED, flow->program, "");
    flow->is_full |= progress == WAITS_FOR_READER;
    flow->is_late = progress == LATE;
    return progress;
}

bool tc_warp_settle_flows(void)
{
    bool is_settled = true;
    size_t kept = 0;
    for (size_t i = 0; i < flow_count; i++) {
        const enum progress progress = settle(&flows[i]);
        is_settled &= progress == ARRIVED || progress == WAITS_FOR_READER;
        if (progress != ARRIVED)
            flows[kept++] = flows[i];
    }
    flow_count = kept;
    return is_settled;
}

/* ---- TCP_USER_TIMEOUT ---- */

/* Only the kernel's timer can end a connection with ETIMEDOUT and without a reset. So the kernel gets the shortest
 * timeout, and the clock stands still until its next probe or retransmission. False if the connection is still open. */
static bool abort_socket(int copy)
{
    const int64_t end_ns = tc_warp_real_ns() + ABORT_WAIT_NS;
    struct tcp_info tcp = {0};
    if (setsockopt(copy, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){1}, sizeof(int)))
        return false;
    while (getsockopt(copy, IPPROTO_TCP, TCP_INFO, &tcp, &(socklen_t){sizeof tcp}) == 0 && tcp.tcpi_state != CLOSED &&
           tcp.tcpi_unacked + tcp.tcpi_notsent_bytes > 0 && !tc_warp.shared->signals && tc_warp_real_ns() < end_ns)
        (void)poll(&(struct pollfd){copy, 0, 0}, 1, 10);
    return tcp.tcpi_state == CLOSED;
}

static void time_out(struct flow *flow)
{
    const struct tc_warp_process *p = NULL;
    struct end own, peer;
    struct stat file;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        p = tc_warp.threads[i]->process->pid == flow->pid ? tc_warp.threads[i]->process : p;
    if (!p || !find_end(flow, false, &own) || own.queues.idiag_inode == 0) /* it is closed, and has no reader to tell */
        return;
    const int copy = tc_warp_borrow(p, flow->fd);
    if (fstat(copy, &file) || (uint32_t)file.st_ino != own.queues.idiag_inode || !abort_socket(copy))
        tc_warp_doubt(p, "TCP_USER_TIMEOUT");
    else if (find_end(flow, true, &peer) && peer.queues.idiag_timer == KEEP_ALIVE) /* only a probe would tell it */
        tc_warp_doubt(p, "keep-alive after TCP_USER_TIMEOUT");
    close(copy);
}

bool tc_warp_time_out_flows(int64_t *next_ns)
{
    bool has_ended = false;
    for (struct flow *flow = flows; flow < flows + flow_count; flow++) {
        const int64_t due_ns =
            flow->timeout_ns ? flow->moved_ns + flow->timeout_ns + (flow->is_late ? 0 : FIRST_PROBE_NS) : NEVER;
        if (due_ns > tc_warp.now_ns) {
            *next_ns = due_ns < *next_ns ? due_ns : *next_ns;
            continue;
        }
        flow->timeout_ns = 0;
        time_out(flow);
        has_ended = true;
    }
    return has_ended;
}
