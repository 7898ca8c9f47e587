#include "sockets.h"
#include "twins.h"

#include <stdlib.h>
#include <string.h>

#define EPHEMERAL_FIRST 32768
#define DIALS_MAX       32  /* different ones of a member that are kept */
#define READ_MAX        256 /* dials that are read at once */

static struct member {
    struct tc_run_socket *sockets; /* TC_RUN_SOCKETS_MAX, or NULL */
    size_t count;
    struct tc_lab_dial *dials; /* DIALS_MAX, or NULL */
    size_t dial_count, dials_taken;
    uint64_t versions[2]; /* at which its TCP and UDP sockets were last read */
} members[TC_LAB_MEMBERS_MAX];

void tc_run_sockets_reset(void)
{
    for (size_t i = 0; i < TC_LAB_MEMBERS_MAX; i++) {
        free(members[i].sockets);
        free(members[i].dials);
        members[i] = (struct member){0};
    }
}

uint16_t tc_run_declared_port(const struct tc_run_nodes *nodes, uint16_t member, size_t index)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const bool is_replica = member < spec->cluster.n;
    const uint16_t *ports = is_replica ? spec->nodes[member].ports : spec->client_ports;
    struct tc_endpoint rpc;
    if ((is_replica || spec->client_address[0]) && index-- == 0)
        return tc_endpoint_port(tc_run_lab_endpoint(nodes->lab, member));
    if (tc_endpoint_parse(tc_run_lab_rpc(nodes->lab, member), &rpc, NULL) == 0 && index-- == 0)
        return tc_endpoint_port(&rpc);
    return index < TC_PORTS_MAX ? ports[index] : 0;
}

/* ---- sockets ---- */

struct reading {
    uint16_t member;
    bool (*is_ours)(uint16_t member, const struct tc_listener *listener);
    bool has_changed;
};

static bool is_same(const struct tc_listener *a, const struct tc_listener *b)
{
    return a->is_udp == b->is_udp && a->is_connected == b->is_connected && a->is_ipv6_only == b->is_ipv6_only &&
           tc_socket_end_compare(&a->local, &b->local) == 0;
}

static void add_socket(void *self, const struct tc_listener *listener)
{
    struct reading *reading = self;
    struct member *m = &members[reading->member];
    size_t i = 0;
    while (i < m->count && !is_same(&m->sockets[i].listener, listener))
        i++;
    if (i == TC_RUN_SOCKETS_MAX || reading->is_ours(reading->member, listener))
        return;
    reading->has_changed |= i == m->count || !m->sockets[i].is_open;
    m->count += i == m->count;
    m->sockets[i] = (struct tc_run_socket){*listener, true, true};
}

static void add_declared(const struct tc_run_nodes *nodes, struct reading *reading, bool is_udp)
{
    struct tc_listener listener = {.is_udp = is_udp};
    const uint16_t member = tc_run_twin_original(nodes, reading->member);
    tc_endpoint_ip(tc_run_lab_endpoint(nodes->lab, member), listener.local.ip);
    for (size_t i = 0; (listener.local.port = tc_run_declared_port(nodes, member, i)); i++)
        add_socket(reading, &listener);
}

bool tc_run_sockets_read(const struct tc_run_nodes *nodes, uint16_t member, bool is_udp,
                         bool (*is_ours)(uint16_t member, const struct tc_listener *listener))
{
    struct member *m = &members[member];
    struct reading reading = {member, is_ours, false};
    size_t kept = 0;
    if (!tc_listeners_may_differ(&m->versions[is_udp]))
        return false;
    if (!m->sockets && !(m->sockets = calloc(TC_RUN_SOCKETS_MAX, sizeof *m->sockets)))
        return false;
    if (!tc_listeners_read(tc_lab_table(tc_run_lab_network(nodes->lab), member), is_udp, add_socket, &reading))
        add_declared(nodes, &reading, is_udp);
    for (size_t i = 0; i < m->count; i++) {
        struct tc_run_socket socket = m->sockets[i];
        if (socket.listener.is_udp == is_udp) {
            reading.has_changed |= socket.is_open && !socket.is_seen;
            socket.is_open = socket.is_seen;
            socket.is_seen = false;
        }
        if (socket.is_open || socket.listener.local.port < EPHEMERAL_FIRST)
            m->sockets[kept++] = socket;
    }
    m->count = kept;
    return reading.has_changed;
}

const struct tc_run_socket *tc_run_sockets(uint16_t member, size_t *count)
{
    *count = members[member].count;
    return members[member].sockets;
}

const struct tc_run_socket *tc_run_socket_at(uint16_t member, const struct tc_endpoint *address, bool is_udp)
{
    const struct member *m = &members[member];
    const struct tc_run_socket *found = NULL;
    const uint16_t port = tc_endpoint_port(address);
    uint8_t ip[16];
    tc_endpoint_ip(address, ip);
    for (size_t i = 0; i < m->count; i++) {
        const struct tc_run_socket *socket = &m->sockets[i];
        const struct tc_listener *listener = &socket->listener;
        if (listener->local.port != port || listener->is_udp != is_udp || !tc_listener_has_address(listener, ip))
            continue;
        if (socket->is_open)
            return socket;
        found = socket;
    }
    return found;
}

/* ---- dials ---- */

bool tc_run_lab_has_port(const struct tc_run_nodes *nodes, uint16_t from, const struct tc_lab_dial *dial)
{
    const uint16_t port = tc_endpoint_port(&dial->address), n = (uint16_t)nodes->scenario->cluster.cluster.n;
    for (uint16_t member = 0; member <= n && (dial->kind == TC_DIAL_REFUSED || dial->kind == TC_DIAL_DATAGRAM);
         member++) {
        const struct tc_endpoint *its = tc_run_lab_endpoint(nodes->lab, member);
        const bool is_own = member == from && tc_endpoint_is_loopback(&dial->address);
        if (!is_own && !tc_endpoint_same_machine(its, &dial->address))
            continue;
        if (member < n && port == tc_endpoint_port(its))
            return true;
        for (size_t i = 0; i < members[member].count; i++)
            if (members[member].sockets[i].listener.local.port == port)
                return true;
    }
    return false;
}

bool tc_run_dials_add(uint16_t member, const struct tc_lab_dial *dial)
{
    struct member *m = &members[member];
    if (m->dial_count == DIALS_MAX || (!m->dials && !(m->dials = calloc(DIALS_MAX, sizeof *m->dials))))
        return false;
    for (size_t i = 0; i < m->dial_count; i++)
        if (m->dials[i].kind == dial->kind && strcmp(m->dials[i].name, dial->name) == 0 &&
            tc_endpoint_equal(&m->dials[i].address, &dial->address))
            return false;
    m->dials[m->dial_count++] = *dial;
    return true;
}

/* A program that finds only an IPv4 address in the hosts file may ask the resolver for an IPv6 one. */
static bool is_for_node(const struct tc_run_nodes *nodes, const struct tc_lab_dial *dial)
{
    if (dial->kind == TC_DIAL_NAME)
        return tc_run_lab_has_name(nodes->lab, dial->name);
    for (uint16_t node = 0; node < nodes->scenario->cluster.cluster.n; node++)
        if (tc_endpoint_equal(&dial->address, tc_run_lab_endpoint(nodes->lab, node)))
            return true;
    return false;
}

bool tc_run_dials_collect(const struct tc_run_nodes *nodes, uint16_t member)
{
    struct tc_lab_dial dial;
    bool has_new = false;
    for (int i = 0; i < READ_MAX && tc_lab_failed_dial(tc_run_lab_network(nodes->lab), member, &dial); i++)
        has_new |= !is_for_node(nodes, &dial) && tc_run_dials_add(member, &dial);
    return has_new;
}

bool tc_run_dials_have_port(uint16_t member, uint16_t port)
{
    for (size_t i = 0; i < members[member].dial_count; i++)
        if (tc_endpoint_port(&members[member].dials[i].address) == port)
            return true;
    return false;
}

bool tc_run_lab_next_dial(const struct tc_run_nodes *nodes, uint16_t node, struct tc_lab_dial *dial)
{
    struct member *m = &members[node];
    if (m->dials_taken == m->dial_count && !tc_run_dials_collect(nodes, node))
        return false;
    *dial = m->dials[m->dials_taken++];
    return true;
}
