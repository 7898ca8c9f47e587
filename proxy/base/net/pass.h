/* Packets between two processes on a socket of SOCK_SEQPACKET, with descriptors attached. */
#ifndef TC_PASS_H
#define TC_PASS_H

#include <stddef.h>

#define TC_PASS_MAX 64 /* descriptors in one packet */

/* Sends one packet with copies of `count` descriptors. 0, or -errno; flags as of sendmsg. */
int tc_pass_send(int fd, const void *packet, size_t size, const int *descriptors, size_t count, int flags);

/* Receives one packet: its length, 0 at the end, or -errno. `descriptors` has room for *count; *count becomes the
 * number received. They are close-on-exec and the caller's. */
int tc_pass_receive(int fd, void *packet, size_t size, int *descriptors, size_t *count, int flags);

#endif
