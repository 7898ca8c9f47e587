/* Interfaces, addresses and routes of the calling thread's network namespace, by rtnetlink. */
#ifndef TC_NETLINK_H
#define TC_NETLINK_H

#include "proxy/base/net/listen.h"

struct tc_netlink;

/* TC_EIO, TC_EMEMORY. */
int tc_netlink_open(struct tc_netlink **out, struct tc_error *err);
void tc_netlink_close(struct tc_netlink *netlink); /* safe on NULL */

/* All of these return TC_EPERMISSION without the rights, else TC_EIO with the kernel's reason. */

int tc_netlink_up(struct tc_netlink *netlink, const char *interface, struct tc_error *err);

/* Keeps an interface that is still down from getting a link-local address of IPv6. The kernel would add and check it
 * in real time, so programs that list their addresses would see different ones from run to run. Without IPv6 it does
 * nothing. */
void tc_netlink_omit_link_local(struct tc_netlink *netlink, const char *interface);

/* Returns once programs see the interface as running, which is a moment after both ends of its cable are up. */
int tc_netlink_await_running(struct tc_netlink *netlink, const char *interface, struct tc_error *err);

/* Creates a pair of virtual interfaces: one here, and one in the network namespace `there` (a descriptor). The
 * hardware address of the latter, from which programs derive ids, follows from `number`. */
int tc_netlink_cable(struct tc_netlink *netlink, const char *here, const char *name_there, int there, uint8_t number,
                     struct tc_error *err);

/* Adds an address to an interface, without a network around it. The endpoint's port does not matter. */
int tc_netlink_add_address(struct tc_netlink *netlink, const char *interface, const struct tc_endpoint *address,
                           struct tc_error *err);

/* Gives an interface another IPv4 address, and removes the routes that come from the old one. That one is no longer
 * listed, but packets for it are still taken. */
int tc_netlink_replace_address(struct tc_netlink *netlink, const char *interface, const struct tc_endpoint *old,
                               const struct tc_endpoint *address, struct tc_error *err);

/* Sends what is for `to` (NULL: everything of `from`'s family that no other route takes) into the interface, from the
 * address `from`. */
int tc_netlink_add_route(struct tc_netlink *netlink, const char *interface, const struct tc_endpoint *to,
                         const struct tc_endpoint *from, struct tc_error *err);

#endif
