/* What turncoat and the helper of a laboratory say to each other. Private to this folder. */
#ifndef TC_LAB_INTERNAL_H
#define TC_LAB_INTERNAL_H

#include "lab.h"
#include "proxy/base/net/pass.h"

enum tc_lab_request_kind {
    TC_LAB_SOCKETS,   /* `count` sockets of `family` and `type`; of AF_NETLINK, those of sock_diag */
    TC_LAB_TWIN,      /* nothing: the namespaces of this member, which is a twin, are made */
    TC_LAB_MOVE,      /* nothing: the member has this `address` from now on */
    TC_LAB_NAMESPACES /* the member's network namespace, then the user namespace, if there is one */
};

struct tc_lab_request {
    enum tc_lab_request_kind kind;
    uint16_t member, count;
    bool in_gate;
    int family, type;
    struct tc_endpoint address;
};

/* The first reply says whether the laboratory stands, the others only carry descriptors, none on failure. */
struct tc_lab_reply {
    struct tc_error error;
    int reason; /* errno */
};

/* Runs the helper, which is a process of its own; never returns. */
_Noreturn void tc_lab_help(int control_fd, const struct tc_lab_member *members, size_t count);

#endif
