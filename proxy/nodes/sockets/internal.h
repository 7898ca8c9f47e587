/* Shared by the files of this folder. */
#ifndef TC_SOCKETS_INTERNAL_H
#define TC_SOCKETS_INTERNAL_H

#include "sockets.h"

struct tc_netspace {
    int fd; /* a socket of the kind NETLINK_SOCK_DIAG */
};

/* sockets.c: true if the entry was added to one of the two lists, or is in neither of the two states. */
bool tc_sockets_add(struct tc_sockets *sockets, int state, const struct tc_socket *socket);

#endif
