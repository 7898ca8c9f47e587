/* Reads the table of sockets by inet_diag. In a file of its own, because the library's header and linux/tcp.h define
 * the same names. */
#include "internal.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <netlink/addr.h>
#include <netlink/idiag/idiagnl.h>
#include <netlink/idiag/msg.h>
#include <netlink/msg.h>
#include <string.h>

#define STATES (1 << TC_SOCKET_ESTABLISHED | 1 << TC_SOCKET_LISTEN)

struct reading {
    struct tc_sockets *sockets;
    bool is_full;
};

/* `port` is in network order. The library gives IPv4 addresses a length of 16 bytes, of which four count. */
static void read_end(const struct nl_addr *address, uint16_t port, struct tc_socket_end *end)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    memset(end, 0, sizeof *end);
    end->port = ntohs(port);
    if (!address || nl_addr_get_len(address) < 4)
        return;
    if (nl_addr_get_family(address) == AF_INET) {
        memcpy(end->ip, mapped, sizeof mapped);
        memcpy(end->ip + sizeof mapped, nl_addr_get_binary_addr(address), 4);
    } else if (nl_addr_get_len(address) == sizeof end->ip) {
        memcpy(end->ip, nl_addr_get_binary_addr(address), sizeof end->ip);
    }
}

static int take_message(struct nl_msg *message, void *self)
{
    struct reading *reading = self;
    struct idiagnl_msg *entry;
    struct tc_socket socket;
    if (idiagnl_msg_parse(nlmsg_hdr(message), &entry) < 0)
        return NL_SKIP;
    read_end(idiagnl_msg_get_src(entry), idiagnl_msg_get_sport(entry), &socket.local);
    read_end(idiagnl_msg_get_dst(entry), idiagnl_msg_get_dport(entry), &socket.peer);
    socket.inode = idiagnl_msg_get_inode(entry);
    socket.uid = idiagnl_msg_get_uid(entry);
    memcpy(socket.cookie, ((const struct inet_diag_msg *)nlmsg_data(nlmsg_hdr(message)))->id.idiag_cookie,
           sizeof socket.cookie);
    if (!tc_sockets_add(reading->sockets, idiagnl_msg_get_state(entry), &socket))
        reading->is_full = true; /* the rest is still read, so that no answer is left in the socket */
    idiagnl_msg_put(entry);
    return NL_OK;
}

int tc_sockets_read(struct tc_netspace *space, struct tc_sockets *sockets, struct tc_error *err)
{
    struct reading reading = {.sockets = sockets};
    sockets->listener_count = sockets->connection_count = 0;
    nl_socket_modify_cb(space->netlink, NL_CB_VALID, NL_CB_CUSTOM, take_message, &reading);
    /* This request is older than address families: it returns IPv6 sockets as well. */
    int result = idiagnl_send_simple(space->netlink, 0, AF_INET, STATES, 0);
    if (result >= 0)
        result = nl_recvmsgs_default(space->netlink);
    if (result < 0)
        return tc_error_set(err, TC_EIO, "cannot read the kernel's table of TCP sockets: %s", nl_geterror(result));
    if (reading.is_full)
        return tc_error_set(err, TC_ELIMIT, "more than %u TCP sockets, or no memory for them", TC_SOCKETS_MAX);
    return 0;
}
