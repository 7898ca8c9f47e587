#include "lab.h"

#include "internal.h"
#include "proxy/base/files/files.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SOCKETS_AHEAD 16   /* sockets that are kept ready for the next connections to a member */
#define PACKETS_MAX   1024 /* that are read in one call */

/* Sockets of one family. */
struct pool {
    int sockets[SOCKETS_AHEAD];
    size_t count;
    int family;
};

struct member {
    struct tc_endpoint address;
    struct pool pools[2]; /* of its own namespace, of its gate */
    int user_fd, net_fd;  /* -1: not asked for yet */
    int dials_fd;         /* a packet socket in its own namespace; -1: none */
    int table_fd;         /* a socket of sock_diag there; -1: none */
};

struct tc_lab {
    pid_t helper;
    int fd;
    size_t count; /* of members, and of the places for their twins, which are the second half */
    struct member members[];
};

/* Sends one request and waits for its reply. The number of descriptors, or -1 with errno. */
static int ask(const struct tc_lab *lab, const struct tc_lab_request *request, int *descriptors, size_t max)
{
    struct tc_lab_reply reply = {.reason = EPIPE};
    size_t count = max;
    const int sent = tc_pass_send(lab->fd, request, sizeof *request, NULL, 0, 0);
    const int got = sent < 0 ? sent : tc_pass_receive(lab->fd, &reply, sizeof reply, descriptors, &count, 0);
    if (got == (int)sizeof reply && count > 0)
        return (int)count;
    errno = got < 0 ? -got : reply.reason;
    return -1;
}

static void empty_pool(struct pool *pool)
{
    while (pool->count > 0)
        close(pool->sockets[--pool->count]);
}

/* A socket in the member's gate, or in its own namespace; -1 with errno. */
static int take_socket(struct tc_lab *lab, size_t member, bool in_gate, int family)
{
    assert(member < lab->count);
    struct pool *pool = &lab->members[member].pools[in_gate];
    if (pool->family != family)
        empty_pool(pool);
    if (pool->count == 0) {
        const struct tc_lab_request request = {.kind = TC_LAB_SOCKETS,
                                               .member = (uint16_t)member,
                                               .count = SOCKETS_AHEAD,
                                               .in_gate = in_gate,
                                               .family = family,
                                               .type = SOCK_STREAM};
        const int got = ask(lab, &request, pool->sockets, SOCKETS_AHEAD);
        if (got < 0)
            return -1;
        pool->count = (size_t)got;
        pool->family = family;
    }
    return pool->sockets[--pool->count];
}

/* A single socket for datagrams, packets or netlink; -1 with errno. */
static int ask_socket(const struct tc_lab *lab, size_t member, bool in_gate, int family)
{
    const struct tc_lab_request request = {.kind = TC_LAB_SOCKETS,
                                           .member = (uint16_t)member,
                                           .count = 1,
                                           .in_gate = in_gate,
                                           .family = family,
                                           .type = SOCK_DGRAM};
    int fd = -1;
    return ask(lab, &request, &fd, 1) < 0 ? -1 : fd;
}

static bool is_in_gate(const struct tc_lab *lab, size_t member, const struct tc_endpoint *address)
{
    return !tc_endpoint_is_loopback(address) && !tc_endpoint_same_host(address, &lab->members[member].address);
}

int tc_lab_bind(struct tc_lab *lab, size_t member, struct tc_endpoint *address, struct tc_error *err)
{
    return tc_datagram_open_on(ask_socket(lab, member, is_in_gate(lab, member, address), address->address.ss_family),
                               address, err);
}

int tc_lab_table(const struct tc_lab *lab, size_t member)
{
    assert(member < lab->count);
    return lab->members[member].table_fd;
}

int tc_lab_socket(struct tc_lab *lab, size_t member, const struct tc_endpoint *address)
{
    return take_socket(lab, member, !tc_endpoint_is_loopback(address), address->address.ss_family);
}

int tc_lab_listen(struct tc_lab *lab, size_t member, struct tc_endpoint *address, struct tc_error *err)
{
    const bool in_gate = is_in_gate(lab, member, address);
    return tc_listen_open_on(take_socket(lab, member, in_gate, address->address.ss_family), address, err);
}

int tc_lab_connect(struct tc_lab *lab, size_t member, size_t from, const struct tc_endpoint *address,
                   struct tc_error *err)
{
    assert(from < lab->count);
    const struct tc_endpoint *source = &lab->members[from].address;
    const bool is_inside = tc_endpoint_is_loopback(address) || tc_endpoint_same_host(address, source);
    const bool has_source = source->address.ss_family == address->address.ss_family &&
                            tc_endpoint_is_loopback(source) == tc_endpoint_is_loopback(address);
    return tc_connect_start_on(take_socket(lab, member, !is_inside, address->address.ss_family), address,
                               has_source ? source : NULL, err);
}

/* Sends a request that has no descriptors for a reply, and returns its result. */
static int order(const struct tc_lab *lab, const struct tc_lab_request *request, struct tc_error *err)
{
    struct tc_lab_reply reply = {.reason = 0};
    size_t no_count = 0;
    if (tc_pass_send(lab->fd, request, sizeof *request, NULL, 0, 0) < 0 ||
        tc_pass_receive(lab->fd, &reply, sizeof reply, NULL, &no_count, 0) != (int)sizeof reply)
        return tc_error_set(err, TC_EIO, "the laboratory's helper has ended");
    if (reply.error.code && err)
        *err = reply.error;
    return reply.error.code;
}

int tc_lab_add_twin(struct tc_lab *lab, size_t member, struct tc_error *err)
{
    const size_t twin = lab->count / 2 + member;
    assert(twin < lab->count);
    const int status = order(lab, &(struct tc_lab_request){.kind = TC_LAB_TWIN, .member = (uint16_t)twin}, err);
    if (status == 0)
        lab->members[twin].table_fd = ask_socket(lab, twin, false, AF_NETLINK);
    return status;
}

int tc_lab_move(struct tc_lab *lab, size_t member, const struct tc_endpoint *address, struct tc_error *err)
{
    assert(member < lab->count / 2);
    lab->members[member].address = lab->members[lab->count / 2 + member].address = *address;
    return order(lab, &(struct tc_lab_request){.kind = TC_LAB_MOVE, .member = (uint16_t)member, .address = *address},
                 err);
}

int tc_lab_namespaces(struct tc_lab *lab, size_t member, int *user_fd, int *net_fd, struct tc_error *err)
{
    assert(member < lab->count);
    struct member *m = &lab->members[member];
    const struct tc_lab_request request = {.kind = TC_LAB_NAMESPACES, .member = (uint16_t)member};
    int found[2] = {-1, -1};
    if (m->net_fd < 0 && ask(lab, &request, found, 2) < 0)
        return tc_error_set(err, TC_EIO, "the laboratory's helper has ended: %s", strerror(errno));
    if (m->net_fd < 0) {
        m->net_fd = found[0];
        m->user_fd = found[1];
    }
    *net_fd = m->net_fd;
    *user_fd = m->user_fd;
    return 0;
}

bool tc_lab_failed_dial(struct tc_lab *lab, size_t member, struct tc_lab_dial *dial)
{
    assert(member < lab->count);
    const int fd = lab->members[member].dials_fd;
    for (int i = 0; fd >= 0 && i < PACKETS_MAX && tc_dials_next(fd, dial); i++) {
        bool is_answered = false;
        for (size_t other = 0; dial->kind == TC_DIAL_HOST && other < lab->count; other++)
            is_answered |= tc_endpoint_same_host(&dial->address, &lab->members[other].address);
        if (!is_answered)
            return true;
    }
    return false;
}

/* ---- opening and closing ---- */

/* A laboratory works without these sockets; it only cannot name the dials that failed, or the ports in use. */
static void watch_member(struct tc_lab *lab, size_t member)
{
    struct member *m = &lab->members[member];
    m->table_fd = ask_socket(lab, member, false, AF_NETLINK);
    m->dials_fd = ask_socket(lab, member, false, AF_PACKET);
    if (m->dials_fd >= 0)
        (void)tc_dials_watch(m->dials_fd);
}

static int start_helper(struct tc_lab *lab, const struct tc_lab_member *members, struct tc_error *err)
{
    int pair[2], none;
    size_t no_count = 0;
    struct tc_lab_reply reply = {.reason = 0};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
        return tc_error_set(err, TC_EIO, "cannot make a socket for the laboratory: %s", strerror(errno));
    lab->helper = fork();
    if (lab->helper == 0)
        tc_lab_help(pair[1], members, lab->count / 2);
    close(pair[1]);
    lab->fd = pair[0];
    if (lab->helper < 0)
        return tc_error_set(err, TC_EIO, "cannot fork the laboratory's helper: %s", strerror(errno));
    if (tc_pass_receive(lab->fd, &reply, sizeof reply, &none, &no_count, 0) != (int)sizeof reply)
        return tc_error_set(err, TC_EIO, "the laboratory's helper has ended");
    if (reply.error.code && err)
        *err = reply.error;
    return reply.error.code;
}

int tc_lab_open(const struct tc_lab_member *members, size_t count, struct tc_lab **out, struct tc_error *err)
{
    assert(count <= TC_LAB_MEMBERS_MAX);
    struct tc_lab *lab = calloc(1, sizeof *lab + 2 * count * sizeof *lab->members);
    *out = NULL;
    if (!lab)
        return tc_error_set(err, TC_EMEMORY, "no memory for a laboratory");
    lab->fd = -1;
    lab->count = 2 * count;
    for (size_t i = 0; i < lab->count; i++)
        lab->members[i] = (struct member){
            .address = members[i % count].address, .user_fd = -1, .net_fd = -1, .dials_fd = -1, .table_fd = -1};
    const int status = start_helper(lab, members, err);
    if (status < 0) {
        tc_lab_close(lab);
        return status;
    }
    for (size_t i = 0; i < count; i++)
        watch_member(lab, i);
    *out = lab;
    return 0;
}

void tc_lab_close(struct tc_lab *lab)
{
    if (!lab)
        return;
    for (size_t i = 0; i < lab->count; i++) {
        struct member *m = &lab->members[i];
        empty_pool(&m->pools[0]);
        empty_pool(&m->pools[1]);
        tc_files_close(m->user_fd);
        tc_files_close(m->net_fd);
        tc_files_close(m->dials_fd);
        tc_files_close(m->table_fd);
    }
    tc_files_close(lab->fd); /* the helper then exits */
    while (lab->helper > 0 && waitpid(lab->helper, NULL, 0) < 0 && errno == EINTR)
        ;
    free(lab);
}
