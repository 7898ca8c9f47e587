#include "listeners.h"

#include "netlink.h"

#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <string.h>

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

static void read_listener(void *self, const struct nlmsghdr *header)
{
    const struct reading *reading = self;
    const struct inet_diag_msg *entry = (const void *)(header + 1);
    struct tc_listener listener = {.local.port = ntohs(entry->id.idiag_sport),
                                   .inode = entry->idiag_inode,
                                   .is_udp = reading->is_udp,
                                   .is_connected = entry->id.idiag_dport};
    if (entry->idiag_family == AF_INET) {
        listener.local.ip[10] = listener.local.ip[11] = 0xff;
        memcpy(listener.local.ip + 12, entry->id.idiag_src, 4);
    } else {
        memcpy(listener.local.ip, entry->id.idiag_src, sizeof listener.local.ip);
    }
    long size = (long)(header->nlmsg_len - NLMSG_LENGTH(sizeof *entry));
    for (const struct rtattr *a = (const void *)(entry + 1); RTA_OK(a, size); a = RTA_NEXT(a, size))
        if (a->rta_type == INET_DIAG_SKV6ONLY)
            listener.is_ipv6_only = *(const uint8_t *)RTA_DATA(a);
    reading->found(reading->self, &listener);
}

static bool read_table(int fd, uint16_t type, const void *head, size_t size, struct reading *reading)
{
    struct tc_nl_request request = {0};
    tc_nl_begin(&request, type, NLM_F_DUMP, head, size);
    return tc_nl_ask(fd, &request, read_listener, reading) == 0;
}

static bool read_udp(int fd, uint8_t family, struct reading *reading)
{
    const struct inet_diag_req_v2 head = {
        .sdiag_family = family, .sdiag_protocol = IPPROTO_UDP, .idiag_states = UINT32_MAX};
    return read_table(fd, SOCK_DIAG_BY_FAMILY, &head, sizeof head, reading);
}

bool tc_listeners_read(int fd, bool is_udp, void (*found)(void *self, const struct tc_listener *listener), void *self)
{
    struct reading reading = {is_udp, found, self};
    /* This request is older than address families: it returns IPv6 sockets as well. */
    const struct inet_diag_req tcp = {.idiag_family = AF_INET, .idiag_states = 1 << TC_SOCKET_LISTEN};
    return is_udp ? read_udp(fd, AF_INET, &reading) && read_udp(fd, AF_INET6, &reading)
                  : read_table(fd, TCPDIAG_GETSOCK, &tcp, sizeof tcp, &reading);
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
