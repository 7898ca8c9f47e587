/* A laboratory: network namespaces in which replicas reach each other through turncoat alone, whatever addresses they
 * were configured with.
 *
 * Each member has a namespace of its own, with its own addresses and every port free, and a second one behind it, its
 * gate, where the addresses of all the others are local:
 *
 *   replica 0 | 10.0.0.1 ---- 10.0.0.2, 10.0.0.3, … | gate of 0    turncoat's sockets    gate of 2 | … ---- 10.0.0.3 |
 * replica 2
 *
 * What a replica sends to another's address arrives in its own gate, on a socket of turncoat's: the socket tells who
 * dialled whom. To reach a replica, turncoat dials from within the gate of that one, by the address of the sender.
 * Loopback addresses need no gate: there turncoat listens in the member's own namespace, where the others' ports are
 * free.
 *
 * A member may also be a process that runs already, in a network namespace of its own, as in a container. It keeps its
 * addresses and its way to the world; only what it sends to the other members goes to its gate, as long as turncoat
 * lasts.
 *
 * turncoat itself stays outside. A helper process makes the namespaces and the sockets in them, and passes the sockets
 * on. When turncoat ends, however it ends, the helper gives the members that run already their routes back, and nothing
 * refers to the other namespaces any more: the kernel removes them. */
#ifndef TC_LAB_H
#define TC_LAB_H

#include "dials.h"
#include <sys/types.h>

#define TC_LAB_MEMBERS_MAX 129 /* replicas, and one for the clients */

struct tc_lab_member {
    struct tc_endpoint address;       /* the port does not matter */
    pid_t pid;                        /* a process in the member's namespace; 0: make one */
    const struct tc_endpoint *others; /* its further addresses, of the same family; borrowed during tc_lab_open */
    size_t other_count;
};

/* The pairs of `n` members in two halves. From 4 members on, each half alone connects them all: replicas that pass on
 * what others sent go on deciding while the pairs of one half have no connection. */
enum tc_lab_half { TC_LAB_FIRST = 1, TC_LAB_SECOND = 2, TC_LAB_ALL = 3 };
static inline enum tc_lab_half tc_lab_half(size_t a, size_t b, size_t n)
{
    return (a + b) % n < n / 2 ? TC_LAB_FIRST : TC_LAB_SECOND;
}

struct tc_lab;

/* Forks the helper: call it before any thread starts. Members that run already lose their connections to each other,
 * and dial again, through turncoat; so they do when it ends. TC_EPERMISSION with the remedy if this user cannot have
 * namespaces, or enter those of the members; TC_EIO, TC_EMEMORY. */
int tc_lab_open(const struct tc_lab_member *members, size_t count, struct tc_lab **out, struct tc_error *err);

/* Closes turncoat's side, and gives members that run already back. The namespaces last until the processes in them have
 * ended. Safe on NULL. */
void tc_lab_close(struct tc_lab *lab);

/* Adds the member `count` + `member`, with the address of `member` and namespaces of its own; once, and not for one
 * that runs already. The functions below take its number, but it has no failed dials. TC_EIO. */
int tc_lab_add_twin(struct tc_lab *lab, size_t member, struct tc_error *err);

/* Gives a member that turncoat has made, and its twin, another IPv4 address, which no member has had. The old one is
 * no longer listed in its namespace, but turncoat can still reach it there. TC_EIO. */
int tc_lab_move(struct tc_lab *lab, size_t member, const struct tc_endpoint *address, struct tc_error *err);

/* Leads the members that run already to their gates, once turncoat listens there, when they dial the others of these
 * pairs. Before, they notice nothing. Errors as tc_lab_open. */
int tc_lab_divert_pairs(struct tc_lab *lab, enum tc_lab_half pairs, struct tc_error *err);

/* Listens where `member` arrives when it dials `address`. A descriptor, or an error as tc_listen_open. */
int tc_lab_listen(struct tc_lab *lab, size_t member, struct tc_endpoint *address, struct tc_error *err);

/* The same with a UDP socket, which also sends to the member from that address. As tc_datagram_open_on. */
int tc_lab_bind(struct tc_lab *lab, size_t member, struct tc_endpoint *address, struct tc_error *err);

/* For tc_listeners_read of the member's own namespace; borrowed. -1: the member ran already, or there is none. */
int tc_lab_table(const struct tc_lab *lab, size_t member);

/* Starts a connection to `address` of `member`, from the address of the member `from`. As tc_connect_start. */
int tc_lab_connect(struct tc_lab *lab, size_t member, size_t from, const struct tc_endpoint *address,
                   struct tc_error *err);

/* A non-blocking TCP socket with which turncoat can reach `address` of `member`; -1 with errno. The caller owns it. */
int tc_lab_socket(struct tc_lab *lab, size_t member, const struct tc_endpoint *address);

/* Takes the next dial that the member made since the last call and that may have failed. The kernel keeps some hundred.
 * False: there is none, the member ran already, or the kernel has no packet sockets. */
bool tc_lab_failed_dial(struct tc_lab *lab, size_t member, struct tc_lab_dial *dial);

/* The namespaces that a process of the member must enter; borrowed. *user_fd is -1 if it needs no user namespace.
 * TC_EIO: the helper has ended. */
int tc_lab_namespaces(struct tc_lab *lab, size_t member, int *user_fd, int *net_fd, struct tc_error *err);

#endif
