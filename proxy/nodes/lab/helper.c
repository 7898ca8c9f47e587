/* The helper of a laboratory: a process with one thread that makes the namespaces, and the sockets in them. */
#include "injectors/process/rights.h"
#include "internal.h"
#include "netlink.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define CONTROL_FD 3
#define CABLE      "eth0" /* the interface between a member and its gate, at both ends */

/* The namespaces of one member. */
struct place {
    int own_fd, gate_fd;
};

struct helper {
    struct tc_lab_member members[TC_LAB_MEMBERS_MAX];
    size_t count;
    struct place *places; /* of the members, then of their twins */
    int user_fd;          /* -1: turncoat's own */
};

static int open_namespace(const char *name, struct tc_error *err)
{
    const int fd = open(name, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? tc_error_set(err, TC_EIO, "%s: %s", name, strerror(errno)) : fd;
}

static void write_setting(const char *path, const char *value)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return; /* a container may not write there, and an older kernel may lack it */
    const ssize_t ignored = write(fd, value, strlen(value));
    (void)ignored;
    close(fd);
}

/* For the namespace that is made next from this one: /proc/net/tcp walks the whole table, by default the machine's. */
static void choose_small_tcp_table(void)
{
    write_setting("/proc/sys/net/ipv4/tcp_child_ehash_entries", "8192");
}

/* Moves into a new network namespace, whose loopback interface is up. Returns its descriptor. */
static int make_namespace(struct tc_netlink **netlink, struct tc_error *err)
{
    tc_netlink_close(*netlink);
    *netlink = NULL;
    if (unshare(CLONE_NEWNET))
        return tc_error_set(err, TC_EIO, "cannot make a network namespace: %s", strerror(errno));
    choose_small_tcp_table();
    int status = tc_netlink_open(netlink, err);
    if (status == 0)
        status = tc_netlink_up(*netlink, "lo", err);
    return status < 0 ? status : open_namespace("/proc/self/ns/net", err);
}

/* A connection whose other end is gone keeps the gate alive until the kernel gives it up, by default after minutes. */
static void forget_soon(void)
{
    write_setting("/proc/sys/net/ipv4/tcp_orphan_retries", "1");
}

static int add_other_addresses(const struct tc_lab_member *member, struct tc_netlink *netlink, struct tc_error *err)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < member->other_count; i++)
        status = tc_netlink_add_address(netlink, CABLE, &member->others[i], err);
    return status;
}

/* In the gate: the addresses of all members elsewhere are local, and the cable leads to the member. */
static int furnish_gate(const struct helper *h, size_t member, struct tc_netlink *netlink, struct tc_error *err)
{
    const struct tc_endpoint *own = &h->members[member].address, *other = NULL;
    int status = 0;
    forget_soon();
    for (size_t i = 0; status == 0 && i < h->count; i++) {
        const struct tc_endpoint *address = &h->members[i].address;
        bool is_new = !tc_endpoint_is_loopback(address) && !tc_endpoint_same_host(address, own);
        for (size_t before = 0; is_new && before < i; before++)
            is_new = !tc_endpoint_same_host(address, &h->members[before].address);
        if (!is_new)
            continue;
        status = tc_netlink_add_address(netlink, CABLE, address, err);
        if (status == 0)
            status = add_other_addresses(&h->members[i], netlink, err);
        if (address->address.ss_family == own->address.ss_family)
            other = address;
    }
    if (status == 0)
        status = tc_netlink_up(netlink, CABLE, err);
    for (size_t i = 0; status == 0 && other && i < h->members[member].other_count; i++)
        status = tc_netlink_add_route(netlink, CABLE, &h->members[member].others[i], other, err);
    return status == 0 && other ? tc_netlink_add_route(netlink, CABLE, own, other, err) : status;
}

static int furnish_member(const struct helper *h, size_t member, struct tc_netlink *netlink, struct tc_error *err)
{
    const struct tc_endpoint *own = &h->members[member].address;
    int status = tc_netlink_add_address(netlink, CABLE, own, err);
    if (status == 0)
        status = add_other_addresses(&h->members[member], netlink, err);
    if (own->address.ss_family == AF_INET)
        tc_netlink_omit_link_local(netlink, CABLE);
    if (status == 0)
        status = tc_netlink_up(netlink, CABLE, err);
    if (status == 0)
        status = tc_netlink_await_running(netlink, CABLE, err);
    return status == 0 ? tc_netlink_add_route(netlink, CABLE, NULL, own, err) : status;
}

static int make_place(const struct helper *h, size_t index, struct tc_error *err)
{
    const size_t member = index % h->count;
    struct tc_netlink *inside = NULL, *gate = NULL;
    struct place *place = &h->places[index];
    int status = place->own_fd = make_namespace(&inside, err);
    if (status >= 0)
        status = place->gate_fd = make_namespace(&gate, err);
    if (status >= 0 && !tc_endpoint_is_loopback(&h->members[member].address)) {
        status = tc_netlink_cable(gate, CABLE, CABLE, place->own_fd, (uint8_t)member, err);
        if (status == 0)
            status = furnish_gate(h, member, gate, err);
        /* if_nametoindex() asks the namespace in which the process is. */
        if (status == 0 && setns(place->own_fd, CLONE_NEWNET))
            status = tc_error_set(err, TC_EIO, "cannot enter a network namespace: %s", strerror(errno));
        if (status == 0)
            status = furnish_member(h, member, inside, err);
    }
    tc_netlink_close(inside);
    tc_netlink_close(gate);
    return status < 0 ? status : 0;
}

static int make_all(struct helper *h, struct tc_error *err)
{
    h->user_fd = -1;
    h->places = calloc(2 * h->count, sizeof *h->places);
    if (!h->places)
        return tc_error_set(err, TC_EMEMORY, "no memory for a laboratory");
    int status = tc_rights_unshare(CLONE_NEWNET, err);
    if (status >= 0)
        choose_small_tcp_table();
    if (status == 1)
        status = h->user_fd = open_namespace("/proc/self/ns/user", err);
    for (size_t i = 0; status >= 0 && i < h->count; i++)
        status = make_place(h, i, err);
    return status < 0 ? status : 0;
}

/* ---- new addresses ---- */

static int enter_namespace(int fd, struct tc_netlink **netlink, struct tc_error *err)
{
    tc_netlink_close(*netlink);
    *netlink = NULL;
    if (setns(fd, CLONE_NEWNET))
        return tc_error_set(err, TC_EIO, "cannot enter a network namespace: %s", strerror(errno));
    return tc_netlink_open(netlink, err);
}

/* The gates keep the old address. So a dial to it is refused at once, and does not wait for a timer of the kernel. */
static int move_in_place(const struct helper *h, size_t index, size_t member, const struct tc_endpoint *address,
                         struct tc_error *err)
{
    struct tc_netlink *netlink = NULL;
    const bool is_own = index % h->count == member;
    int status = enter_namespace(h->places[index].gate_fd, &netlink, err);
    if (status == 0 && !is_own)
        status = tc_netlink_add_address(netlink, CABLE, address, err);
    if (status == 0 && is_own)
        status = tc_netlink_add_route(netlink, CABLE, address, &h->members[h->count - 1].address, err);
    if (status == 0 && is_own)
        status = enter_namespace(h->places[index].own_fd, &netlink, err);
    if (status == 0 && is_own)
        status = tc_netlink_replace_address(netlink, CABLE, &h->members[member].address, address, err);
    if (status == 0 && is_own)
        status = tc_netlink_add_route(netlink, CABLE, NULL, address, err);
    tc_netlink_close(netlink);
    return status;
}

static void move_member(struct helper *h, size_t member, const struct tc_endpoint *address, struct tc_error *err)
{
    for (size_t i = 0; err->code == 0 && i < 2 * h->count; i++)
        if (h->places[i].gate_fd > 0)
            (void)move_in_place(h, i, member, address, err);
    h->members[member].address = *address;
}

/* ---- requests ---- */

static void reply_sockets(const struct helper *h, const struct tc_lab_request *request)
{
    const struct place *place = &h->places[request->member];
    struct tc_lab_reply reply = {.reason = 0};
    const int protocol = request->family == AF_NETLINK ? NETLINK_SOCK_DIAG : 0;
    int sockets[TC_PASS_MAX];
    size_t count = 0;
    if (setns(request->in_gate ? place->gate_fd : place->own_fd, CLONE_NEWNET))
        reply.reason = errno;
    while (!reply.reason && count < request->count && count < TC_PASS_MAX) {
        sockets[count] = socket(request->family, request->type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
        if (sockets[count] < 0)
            reply.reason = errno;
        else
            count++;
    }
    (void)tc_pass_send(CONTROL_FD, &reply, sizeof reply, sockets, count, 0);
    while (count > 0)
        close(sockets[--count]);
}

static void answer(struct helper *h, const struct tc_lab_request *request)
{
    if (request->member >= 2 * h->count)
        _exit(1); /* only a programmer error sends such a packet */
    if (request->kind == TC_LAB_SOCKETS) {
        reply_sockets(h, request);
        return;
    }
    struct tc_lab_reply reply = {.reason = 0};
    if (request->kind == TC_LAB_TWIN || request->kind == TC_LAB_MOVE) {
        if (request->kind == TC_LAB_TWIN)
            (void)make_place(h, request->member, &reply.error);
        else
            move_member(h, request->member, &request->address, &reply.error);
        (void)tc_pass_send(CONTROL_FD, &reply, sizeof reply, NULL, 0, 0);
        return;
    }
    const int namespaces[] = {h->places[request->member].own_fd, h->user_fd};
    (void)tc_pass_send(CONTROL_FD, &reply, sizeof reply, namespaces, h->user_fd >= 0 ? 2 : 1, 0);
}

_Noreturn void tc_lab_help(int control_fd, const struct tc_lab_member *members, size_t count)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    struct helper helper = {.count = count};
    struct tc_lab_reply reply = {.reason = 0};
    struct tc_lab_request request;
    int none;
    size_t no_count = 0;
    memcpy(helper.members, members, count * sizeof *members);
    setsid();                           /* an interrupt from the terminal is turncoat's to handle */
    prctl(PR_SET_NAME, "turncoat-lab"); /* it ends with turncoat */
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++)
        signal(ends[i], SIG_IGN);
    if (control_fd != CONTROL_FD && dup2(control_fd, CONTROL_FD) < 0)
        _exit(1);
    fcntl(CONTROL_FD, F_SETFD, FD_CLOEXEC);
    close_range(CONTROL_FD + 1, ~0u, 0);
    make_all(&helper, &reply.error);
    int status = tc_pass_send(CONTROL_FD, &reply, sizeof reply, NULL, 0, 0);
    while (status == 0 &&
           tc_pass_receive(CONTROL_FD, &request, sizeof request, &none, &no_count, 0) == (int)sizeof request)
        answer(&helper, &request);
    _exit(0);
}
