/* Namespaces for root and for ordinary users. */
#ifndef TC_RIGHTS_H
#define TC_RIGHTS_H

#include "process.h"

/* Moves the calling process, which must have one thread, into new namespaces (CLONE_NEWNET, CLONE_NEWNS). Without the
 * right to do so it first enters a user namespace of its own, in which its user and group stay the same. 0, or 1 if it
 * did; TC_EPERMISSION with the remedy; TC_EIO. */
int tc_rights_unshare(int namespaces, struct tc_error *err);

/* Makes the calling process this user. If it may not, it enters a user namespace in which its own user and group have
 * these numbers, and there are no others. False with errno. */
bool tc_rights_become(const struct tc_process_identity *identity);

/* Lets every user bind the ports below 1024, as in a container. Call it only in a network namespace of turncoat's. */
void tc_rights_open_ports(void);

#endif
