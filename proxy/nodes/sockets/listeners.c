#include "listeners.h"

#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <string.h>

#define REPLY_WORDS 8192 /* the kernel sends at most 32 KiB at once */

struct reading {
    bool is_udp;
    void (*found)(void *self, const struct tc_listener *listener);
    void *self;
};

static uint64_t (*read_current_version)(void); /* NULL: changes are not known */

void tc_listeners_follow(uint64_t (*read_version)(void))
{
    read_current_version = read_version;
}

bool tc_listeners_may_differ(uint64_t *version)
{
    const uint64_t before = *version;
    *version = read_current_version ? read_current_version() : 0;
    return *version == 0 || *version != before;
}

static void read_listener(struct nlmsghdr *header, const struct reading *reading)
{
    struct inet_diag_msg *entry = NLMSG_DATA(header);
    struct tc_listener listener = {
        .local.port = ntohs(entry->id.idiag_sport), .is_udp = reading->is_udp, .is_connected = entry->id.idiag_dport};
    if (entry->idiag_family == AF_INET) {
        listener.local.ip[10] = listener.local.ip[11] = 0xff;
        memcpy(listener.local.ip + 12, entry->id.idiag_src, 4);
    } else {
        memcpy(listener.local.ip, entry->id.idiag_src, sizeof listener.local.ip);
    }
    long size = (long)(header->nlmsg_len - NLMSG_LENGTH(sizeof *entry));
    for (struct rtattr *a = (struct rtattr *)(entry + 1); RTA_OK(a, size); a = RTA_NEXT(a, size))
        if (a->rta_type == INET_DIAG_SKV6ONLY)
            listener.is_ipv6_only = *(const uint8_t *)RTA_DATA(a);
    reading->found(reading->self, &listener);
}

/* The kernel makes each part of the reply when the one before is read, so no call waits. */
static bool read_table(int fd, const struct nlmsghdr *request, const struct reading *reading)
{
    uint32_t reply[REPLY_WORDS];
    if (send(fd, request, request->nlmsg_len, 0) < 0)
        return false;
    for (ssize_t size; (size = recv(fd, reply, sizeof reply, MSG_DONTWAIT)) > 0;)
        for (struct nlmsghdr *h = (struct nlmsghdr *)reply; NLMSG_OK(h, size); h = NLMSG_NEXT(h, size)) {
            if (h->nlmsg_type == NLMSG_DONE || h->nlmsg_type == NLMSG_ERROR)
                return *(const int *)NLMSG_DATA(h) == 0;
            read_listener(h, reading);
        }
    return false;
}

static bool read_udp(int fd, uint8_t family, const struct reading *reading)
{
    const struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {
        {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        {.sdiag_family = family, .sdiag_protocol = IPPROTO_UDP, .idiag_states = UINT32_MAX}};
    return read_table(fd, &request.header, reading);
}

bool tc_listeners_read(int fd, bool is_udp, void (*found)(void *self, const struct tc_listener *listener), void *self)
{
    const struct reading reading = {is_udp, found, self};
    /* This request is older than address families: it returns IPv6 sockets as well. */
    const struct {
        struct nlmsghdr header;
        struct inet_diag_req body;
    } tcp = {{.nlmsg_len = sizeof tcp, .nlmsg_type = TCPDIAG_GETSOCK, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
             {.idiag_family = AF_INET, .idiag_states = 1 << TC_SOCKET_LISTEN}};
    return is_udp ? read_udp(fd, AF_INET, &reading) && read_udp(fd, AF_INET6, &reading)
                  : read_table(fd, &tcp.header, &reading);
}

bool tc_listener_has_address(const struct tc_listener *listener, const uint8_t ip[static 16])
{
    struct tc_socket_end wanted = {0};
    memcpy(wanted.ip, ip, sizeof wanted.ip);
    if (!tc_socket_end_is_wildcard(&listener->local))
        return memcmp(listener->local.ip, ip, sizeof wanted.ip) == 0;
    if (tc_socket_end_is_ipv4(&listener->local))
        return tc_socket_end_is_ipv4(&wanted);
    return !tc_socket_end_is_ipv4(&wanted) || !listener->is_ipv6_only;
}
