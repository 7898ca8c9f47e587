#include "join.h"

#include "netlink.h"
#include "proxy/nodes/sockets/sockets.h"

#include <stdlib.h>
#include <string.h>

struct tc_joined {
    const struct tc_lab_member *members;
    size_t count, member;
    size_t n;               /* members that run already */
    enum tc_lab_half pairs; /* whose way is being changed */
    enum tc_lab_half led;   /* whose way leads to the gate; 0: none */
    struct tc_netlink *netlink;
    struct tc_netspace *sockets;
    struct tc_sockets table; /* its connections as last listed */
};

int tc_lab_join(const struct tc_lab_member *members, size_t count, size_t member, struct tc_joined **out,
                struct tc_error *err)
{
    struct tc_joined *joined = calloc(1, sizeof *joined);
    *out = NULL;
    if (!joined)
        return tc_error_set(err, TC_EMEMORY, "no memory for a laboratory");
    *joined = (struct tc_joined){.members = members, .count = count, .member = member};
    for (size_t i = 0; i < count; i++)
        joined->n += members[i].pid != 0;
    int status = tc_netlink_open(&joined->netlink, err);
    if (status == 0)
        status = tc_netspace_open(members[member].pid, &joined->sockets, err);
    if (status == 0)
        status = tc_netlink_up(joined->netlink, TC_LAB_JOIN_CABLE, err);
    /* With IPv6 an interface answers only for its own addresses when the gate asks for their owner. */
    if (status == 0 && members[member].address.address.ss_family == AF_INET6)
        status = tc_netlink_add_address(joined->netlink, TC_LAB_JOIN_CABLE, &members[member].address, err);
    if (status == 0) {
        *out = joined;
        return 0;
    }
    tc_netlink_close(joined->netlink);
    tc_netspace_free(joined->sockets);
    free(joined);
    return status;
}

/* True if the other member's address leads away from this one. */
static bool is_elsewhere(const struct tc_joined *joined, size_t other)
{
    const struct tc_endpoint *address = &joined->members[other].address;
    return !tc_endpoint_same_host(address, &joined->members[joined->member].address);
}

static bool is_concerned(const struct tc_joined *joined, size_t other)
{
    return is_elsewhere(joined, other) && (tc_lab_half(joined->member, other, joined->n) & joined->pairs);
}

int tc_lab_divert(struct tc_joined *joined, struct tc_error *err)
{
    const struct tc_endpoint *own = &joined->members[joined->member].address;
    int status = 0;
    joined->led |= joined->pairs;
    for (size_t i = 0; status == 0 && i < joined->count; i++)
        if (is_concerned(joined, i))
            status = tc_netlink_add_route(joined->netlink, TC_LAB_JOIN_CABLE, &joined->members[i].address, own, err);
    return status;
}

void tc_lab_restore(struct tc_joined *joined)
{
    for (size_t i = 0; i < joined->count; i++)
        if (is_concerned(joined, i))
            (void)tc_netlink_remove_route(joined->netlink, &joined->members[i].address, NULL);
}

void tc_lab_remove_cable(struct tc_joined *joined)
{
    (void)tc_netlink_remove(joined->netlink, TC_LAB_JOIN_CABLE, NULL);
}

static bool is_member(const struct tc_joined *joined, const struct tc_socket_end *end)
{
    uint8_t ip[16];
    for (size_t i = 0; i < joined->count; i++) {
        tc_endpoint_ip(&joined->members[i].address, ip);
        if (is_concerned(joined, i) && memcmp(ip, end->ip, sizeof ip) == 0)
            return true;
    }
    return false;
}

void tc_lab_list_connections(struct tc_joined *joined, enum tc_lab_half pairs)
{
    struct tc_sockets *table = &joined->table;
    size_t kept = 0;
    joined->pairs = pairs ? pairs : joined->led;
    if (tc_sockets_read(joined->sockets, table, NULL) < 0)
        table->connection_count = 0;
    for (size_t i = 0; i < table->connection_count; i++)
        if (is_member(joined, &table->connections[i].peer))
            table->connections[kept++] = table->connections[i];
    table->connection_count = kept;
}

void tc_lab_disconnect(struct tc_joined *joined)
{
    for (size_t i = 0; i < joined->table.connection_count; i++)
        (void)tc_socket_destroy(joined->sockets, &joined->table.connections[i], NULL);
    tc_sockets_free(&joined->table);
    joined->table = (struct tc_sockets){0};
}
