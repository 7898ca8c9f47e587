/* A laboratory: network namespaces in which replicas reach each other through turncoat alone, whatever addresses they
 * were configured with.
 *
 * Each member has a namespace of its own, with its own addresses and every port free, and a second one behind it, its
 * gate, where the addresses of all the others are local:
 *
 *   replica 0 | 10.0.0.1 ---- 10.0.0.2, 10.0.0.3, … | gate of 0    turncoat's sockets    gate of 2 | … ---- 10.0.0.3 |
 * replica 2
 *
 * What a replica sends to another's address arrives in its own gate, on a socket of turncoat's: the socket tells both
 * ends. To reach a replica, turncoat dials from within the gate of that one, by the address of the sender.
 * Loopback addresses need no gate: there turncoat listens in the member's own namespace, where the others' ports are
 * free.
 *
 * turncoat itself stays outside. A helper process makes the namespaces and the sockets in them, and passes the sockets
 * on. When turncoat ends, however it ends, nothing refers to the namespaces any more: the kernel removes them. */
#ifndef TC_LAB_H
#define TC_LAB_H

#include "dials.h"

#define TC_LAB_MEMBERS_MAX 129 /* replicas, and one for the clients */

struct tc_lab_member {
    struct tc_endpoint address;       /* the port does not matter */
    const struct tc_endpoint *others; /* its further addresses, of the same family; borrowed during tc_lab_open */
    size_t other_count;
};

struct tc_lab;

/* Forks the helper: call it before any thread starts. TC_EPERMISSION with the remedy if this user cannot have
 * namespaces; TC_EIO, TC_EMEMORY. */
int tc_lab_open(const struct tc_lab_member *members, size_t count, struct tc_lab **out, struct tc_error *err);

/* Closes turncoat's side. The namespaces last until the processes in them have
 * ended. Safe on NULL. */
void tc_lab_close(struct tc_lab *lab);

/* Adds the member `count` + `member`, with the address of `member` and namespaces of its own; once.
 * The functions below take its number, but it has no failed dials. TC_EIO. */
int tc_lab_add_twin(struct tc_lab *lab, size_t member, struct tc_error *err);

/* Gives a member, and its twin, another IPv4 address, which no member has had. The old one is
 * no longer listed in its namespace, but turncoat can still reach it there. TC_EIO. */
int tc_lab_move(struct tc_lab *lab, size_t member, const struct tc_endpoint *address, struct tc_error *err);

/* Listens where `member` arrives when it dials `address`. A descriptor, or an error as tc_listen_open. */
int tc_lab_listen(struct tc_lab *lab, size_t member, struct tc_endpoint *address, struct tc_error *err);

/* The same with a UDP socket, which also sends to the member from that address. As tc_datagram_open_on. */
int tc_lab_bind(struct tc_lab *lab, size_t member, struct tc_endpoint *address, struct tc_error *err);

/* For tc_listeners_read of the member's own namespace; borrowed. -1: there is none. */
int tc_lab_table(const struct tc_lab *lab, size_t member);

/* Starts a connection to `address` of `member`, from the address of the member `from`. As tc_connect_start. */
int tc_lab_connect(struct tc_lab *lab, size_t member, size_t from, const struct tc_endpoint *address,
                   struct tc_error *err);

/* A non-blocking TCP socket with which turncoat can reach `address` of `member`; -1 with errno. The caller owns it. */
int tc_lab_socket(struct tc_lab *lab, size_t member, const struct tc_endpoint *address);

/* Takes the next dial that the member made since the last call and that may have failed. The kernel keeps some hundred.
 * False: there is none, or the kernel has no packet sockets. */
bool tc_lab_failed_dial(struct tc_lab *lab, size_t member, struct tc_lab_dial *dial);

/* The namespaces that a process of the member must enter; borrowed. *user_fd is -1 if it needs no user namespace.
 * TC_EIO: the helper has ended. */
int tc_lab_namespaces(struct tc_lab *lab, size_t member, int *user_fd, int *net_fd, struct tc_error *err);

#endif
