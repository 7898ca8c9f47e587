#include "netlink.h"

#include <linux/if_addr.h>
#include <net/if.h>

#include <linux/if.h>
#include <netinet/in.h>
#include <netlink/errno.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/route/link/inet6.h>
#include <netlink/route/link/veth.h>
#include <netlink/route/route.h>
#include <stdlib.h>
#include <unistd.h>

/* The kernel reports a carrier up to a second late if both ends of a cable have the same index. */
#define CABLE_INDEX      1000
#define RUNNING_TRIES    5000
#define RUNNING_PAUSE_US 1000
#define NO_ADDRESSES     1 /* IN6_ADDR_GEN_MODE_NONE */

struct tc_netlink {
    struct nl_sock *socket;
};

static int fail(int reason, const char *what, const char *interface, struct tc_error *err)
{
    const int code = -reason == NLE_PERM || -reason == NLE_NOACCESS ? TC_EPERMISSION : TC_EIO;
    const char *remedy = -reason == NLE_PERM ? "; in a container, add to 'docker run': --cap-add NET_ADMIN" : "";
    return tc_error_set(err, code, "cannot %s %s: %s%s", what, interface, nl_geterror(reason), remedy);
}

int tc_netlink_open(struct tc_netlink **out, struct tc_error *err)
{
    struct tc_netlink *netlink = calloc(1, sizeof *netlink);
    *out = NULL;
    if (netlink)
        netlink->socket = nl_socket_alloc();
    if (!netlink || !netlink->socket) {
        free(netlink);
        return tc_error_set(err, TC_EMEMORY, "no memory for netlink");
    }
    const int status = nl_connect(netlink->socket, NETLINK_ROUTE);
    if (status < 0) {
        tc_netlink_close(netlink);
        return fail(status, "ask the kernel for", "interfaces", err);
    }
    *out = netlink;
    return 0;
}

void tc_netlink_close(struct tc_netlink *netlink)
{
    if (!netlink)
        return;
    nl_socket_free(netlink->socket);
    free(netlink);
}

int tc_netlink_up(struct tc_netlink *netlink, const char *interface, struct tc_error *err)
{
    struct rtnl_link *link = rtnl_link_alloc(), *change = rtnl_link_alloc();
    int status = -NLE_NOMEM;
    if (link && change) {
        rtnl_link_set_ifindex(link, (int)if_nametoindex(interface));
        rtnl_link_set_flags(change, IFF_UP);
        status = rtnl_link_change(netlink->socket, link, change, 0);
    }
    rtnl_link_put(change);
    rtnl_link_put(link);
    return status < 0 ? fail(status, "start the interface", interface, err) : 0;
}

void tc_netlink_omit_link_local(struct tc_netlink *netlink, const char *interface)
{
    struct rtnl_link *link = rtnl_link_alloc(), *change = rtnl_link_alloc();
    if (link && change && rtnl_link_inet6_set_addr_gen_mode(change, NO_ADDRESSES) == 0) {
        rtnl_link_set_ifindex(link, (int)if_nametoindex(interface));
        (void)rtnl_link_change(netlink->socket, link, change, 0);
    }
    rtnl_link_put(change);
    rtnl_link_put(link);
}

/* Since Linux 6.8 the first question itself makes the kernel catch up. */
int tc_netlink_await_running(struct tc_netlink *netlink, const char *interface, struct tc_error *err)
{
    for (unsigned tries = 0; tries < RUNNING_TRIES; tries++) {
        struct rtnl_link *link = NULL;
        const int status = rtnl_link_get_kernel(netlink->socket, 0, interface, &link);
        const bool is_running = status == 0 && rtnl_link_get_operstate(link) == IF_OPER_UP;
        rtnl_link_put(link);
        if (status < 0 || is_running)
            return status < 0 ? fail(status, "ask for the interface", interface, err) : 0;
        usleep(RUNNING_PAUSE_US);
    }
    return tc_error_set(err, TC_EIO, "the interface %s has no carrier after 5 s", interface);
}

int tc_netlink_cable(struct tc_netlink *netlink, const char *here, const char *name_there, int there, uint8_t number,
                     struct tc_error *err)
{
    struct rtnl_link *link = rtnl_link_veth_alloc();
    int status = -NLE_NOMEM;
    if (link) {
        struct rtnl_link *peer = rtnl_link_veth_get_peer(link);
        rtnl_link_set_name(link, here);
        rtnl_link_set_ifindex(link, CABLE_INDEX);
        rtnl_link_set_name(peer, name_there);
        struct nl_addr *address = nl_addr_build(AF_LLC, (uint8_t[]){0x02, 't', 'c', 0, 0, number}, 6);
        if (address)
            rtnl_link_set_addr(peer, address);
        nl_addr_put(address);
        rtnl_link_set_ns_fd(peer, there);
        status = rtnl_link_add(netlink->socket, link, NLM_F_CREATE | NLM_F_EXCL);
        rtnl_link_put(peer);
        rtnl_link_veth_release(link);
    }
    return status < 0 ? fail(status, "make the interface", name_there, err) : 0;
}

/* The address alone, without a network around it. */
static struct nl_addr *build_address(const struct tc_endpoint *endpoint)
{
    if (endpoint->address.ss_family == AF_INET6)
        return nl_addr_build(AF_INET6, &((const struct sockaddr_in6 *)&endpoint->address)->sin6_addr, 16);
    return nl_addr_build(AF_INET, &((const struct sockaddr_in *)&endpoint->address)->sin_addr, 4);
}

int tc_netlink_add_address(struct tc_netlink *netlink, const char *interface, const struct tc_endpoint *address,
                           struct tc_error *err)
{
    struct rtnl_addr *entry = rtnl_addr_alloc();
    struct nl_addr *local = build_address(address);
    int status = -NLE_NOMEM;
    if (entry && local) {
        rtnl_addr_set_ifindex(entry, (int)if_nametoindex(interface));
        status = rtnl_addr_set_local(entry, local);
        /* Nobody else can have it: usable at once, without the second in which IPv6 asks around. */
        if (address->address.ss_family == AF_INET6)
            rtnl_addr_set_flags(entry, IFA_F_NODAD);
        if (status == 0)
            status = rtnl_addr_add(netlink->socket, entry, NLM_F_CREATE | NLM_F_EXCL);
    }
    nl_addr_put(local);
    rtnl_addr_put(entry);
    return status < 0 ? fail(status, "add an address to", interface, err) : 0;
}

/* These two return 0, or an error of libnl. */
static int remove_address(struct tc_netlink *netlink, const char *interface, struct nl_addr *address)
{
    struct rtnl_addr *entry = rtnl_addr_alloc();
    int status = entry ? rtnl_addr_set_local(entry, address) : -NLE_NOMEM;
    if (status == 0) {
        rtnl_addr_set_ifindex(entry, (int)if_nametoindex(interface));
        status = rtnl_addr_delete(netlink->socket, entry, 0);
    }
    rtnl_addr_put(entry);
    return status;
}

static int add_local_route(struct tc_netlink *netlink, const char *interface, struct nl_addr *address)
{
    struct rtnl_route *route = rtnl_route_alloc();
    struct rtnl_nexthop *hop = route ? rtnl_route_nh_alloc() : NULL;
    int status = -NLE_NOMEM;
    if (hop) {
        rtnl_route_nh_set_ifindex(hop, (int)if_nametoindex(interface));
        rtnl_route_add_nexthop(route, hop);
        rtnl_route_set_scope(route, RT_SCOPE_HOST);
        rtnl_route_set_table(route, RT_TABLE_LOCAL);
        (void)rtnl_route_set_type(route, RTN_LOCAL);
        status = rtnl_route_set_dst(route, address);
    }
    if (status == 0)
        status = rtnl_route_add(netlink->socket, route, NLM_F_CREATE | NLM_F_REPLACE);
    rtnl_route_put(route);
    return status;
}

int tc_netlink_replace_address(struct tc_netlink *netlink, const char *interface, const struct tc_endpoint *old,
                               const struct tc_endpoint *address, struct tc_error *err)
{
    const int added = tc_netlink_add_address(netlink, interface, address, err);
    if (added < 0)
        return added;
    struct nl_addr *former = build_address(old);
    int status = former ? remove_address(netlink, interface, former) : -NLE_NOMEM;
    if (status == 0)
        status = add_local_route(netlink, interface, former);
    nl_addr_put(former);
    return status < 0 ? fail(status, "replace the address of", interface, err) : 0;
}

int tc_netlink_add_route(struct tc_netlink *netlink, const char *interface, const struct tc_endpoint *to,
                         const struct tc_endpoint *from, struct tc_error *err)
{
    static const struct in6_addr any = IN6ADDR_ANY_INIT;
    const int family = from->address.ss_family;
    struct rtnl_route *route = rtnl_route_alloc();
    struct rtnl_nexthop *hop = rtnl_route_nh_alloc();
    struct nl_addr *target = to ? build_address(to) : nl_addr_build(family, &any, family == AF_INET6 ? 16 : 4);
    struct nl_addr *source = build_address(from);
    int status = -NLE_NOMEM;
    if (route && hop && target && source) {
        if (!to)
            nl_addr_set_prefixlen(target, 0);
        rtnl_route_nh_set_ifindex(hop, (int)if_nametoindex(interface));
        rtnl_route_set_scope(route, RT_SCOPE_LINK);
        rtnl_route_add_nexthop(route, hop);
        hop = NULL; /* the route's now */
        status = rtnl_route_set_dst(route, target);
        if (status == 0)
            status = rtnl_route_set_pref_src(route, source);
        if (status == 0)
            status = rtnl_route_add(netlink->socket, route, NLM_F_CREATE | NLM_F_EXCL);
    }
    nl_addr_put(source);
    nl_addr_put(target);
    if (hop)
        rtnl_route_nh_free(hop);
    rtnl_route_put(route);
    return status < 0 ? fail(status, "add a route to", interface, err) : 0;
}
