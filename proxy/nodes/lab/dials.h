/* Dials that fail because a laboratory has only the addresses that the cluster file names. They are read from the
 * packets in a member's namespace. */
#ifndef TC_LAB_DIALS_H
#define TC_LAB_DIALS_H

#include "names.h"

enum tc_lab_dial_kind {
    TC_DIAL_NAME,     /* it asked a resolver for a name that the laboratory does not have */
    TC_DIAL_HOST,     /* it looked for the host with an address */
    TC_DIAL_REFUSED,  /* nothing listened on an address and port */
    TC_DIAL_DATAGRAM, /* it sent UDP to an address and port without a socket */
    TC_DIAL_SERVICE,  /* it did not fail, but reached `member` on another port than that of its address */
};

struct tc_lab_dial {
    enum tc_lab_dial_kind kind;
    char name[TC_LAB_HOST_MAX]; /* TC_DIAL_NAME: printable, perhaps cut */
    struct tc_endpoint address; /* the other kinds; TC_DIAL_HOST has the port 0 */
    uint16_t member;
};

/* Makes a packet socket (SOCK_DGRAM) receive the packets of its namespace that may show such a dial. False with errno.
 */
bool tc_dials_watch(int fd);

/* Reads a packet from its network header on, with its EtherType, that the namespace sent or else received. False: it
 * shows no such dial. Pure. */
bool tc_dials_parse(struct tc_slice packet, uint16_t type, bool is_sent, struct tc_lab_dial *dial);

/* Takes the socket's packets up to the next that shows a dial. False: none waits. Does not block. */
bool tc_dials_next(int fd, struct tc_lab_dial *dial);

#endif
