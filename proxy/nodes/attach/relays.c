/* The ports of a laboratory. For each socket on which a member listens, its owner, turncoat keeps one with the same
 * address in the network of each other member, its viewer: a relay.
 *
 * A twin is a viewer of its own, but no owner: the relays of its replica stand for the sockets of the process to which
 * their viewer is connected.
 *
 * A port on which the owner does not listen refuses connections. A cut resets the connections between two nodes, and
 * resets new connections as soon as they are made.
 *
 * Nodes with the same host, or with loopback addresses, also reach each other's ports at 127.0.0.1 and ::1 if the
 * owner listens there. The `address` of a replica at localhost is reached by both, whichever it listens on. Several
 * such nodes may bind the same port, which then leads to no other node. To allow that, a port that the cluster file
 * does not name gets its relays only once all replicas are ready, or after a connection to it was refused. A node
 * that binds the port later, when exactly one other node has it, finds it taken. */
#include "join.h"
#include "reports/replica_names.h"
#include "sockets.h"
#include "twins.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RELAYS_MAX     65536
#define TRIES_MAX      8                     /* to bind an address that is taken */
#define FILES_RESERVED 16384                 /* descriptors beside those of the relays */
#define OUTSIDE        TC_LAB_MEMBERS_MAX    /* the viewer that is this machine's loopback */
#define CLIENTS_NS     UINT64_C(30000000000) /* after all are ready, for which dials wait for the clients' ports */

struct relay {
    struct relay *next;
    struct tc_live_port *port;  /* NULL: it could not be bound */
    struct tc_endpoint address; /* of the owner's socket */
    struct tc_endpoint bound;   /* its own: the same, unless that is taken or it is outside */
    bool is_udp;
    bool is_awaited; /* the owner has not listened there yet, and dials wait for that */
    uint8_t tries;
};

struct owner {
    struct relay *relays[OUTSIDE + 1]; /* by viewer */
    uint64_t changes;                  /* those that its relays follow */
    enum tc_live_port_state links, twin_links;
    bool is_moved; /* viewers have changed between its processes */
    bool has_twin_listened;
    bool has_work; /* a relay is still to be bound or freed */
};

/* There is one run at a time. */
static struct {
    struct tc_run_nodes *nodes;
    struct owner *owners; /* NULL: no laboratory was made */
    uint16_t n;
    uint16_t viewer_count; /* replicas and clients; with the first twin, also all places for twins */
    uint32_t count;        /* of relays */
    uint64_t changes;      /* of sockets, dials and the stage, so far */
    enum tc_live_stage stage;
    uint64_t ready_ns;
} net;

static uint16_t get_original(uint16_t member)
{
    return tc_run_twin_original(net.nodes, member);
}

static const struct tc_endpoint *get_host(uint16_t member)
{
    return tc_run_lab_endpoint(net.nodes->lab, get_original(member));
}

static uint16_t get_member(uint16_t node)
{
    return node < net.n ? node : net.n;
}

static uint16_t get_node(uint16_t member)
{
    return member == OUTSIDE ? TC_NODE_NONE : member == net.n ? TC_CLIENT_FIRST : get_original(member);
}

/* The member with the sockets that the viewer reaches at the owner's address. */
static uint16_t get_target(uint16_t owner, uint16_t viewer)
{
    return viewer == OUTSIDE ? owner : tc_run_twin_route(net.nodes, owner, get_node(viewer));
}

static bool has_twin(uint16_t member)
{
    return tc_run_twin_state(member) != TC_TWIN_NONE;
}

/* Whether the member has a process that may dial the owner. */
static bool is_viewer(uint16_t member, uint16_t owner)
{
    if (get_original(member) == owner)
        return false;
    if (member == net.n)
        return tc_run_lab_has_clients(net.nodes);
    return member < net.n || has_twin(get_original(member));
}

static struct tc_endpoint make_address(const char *text, uint16_t port)
{
    struct tc_endpoint address;
    tc_endpoint_parse(text, &address, NULL);
    return tc_endpoint_with_port(&address, port);
}

static bool is_declared(uint16_t member, uint16_t port)
{
    uint16_t declared;
    for (size_t i = 0; (declared = tc_run_declared_port(net.nodes, get_original(member), i)); i++)
        if (declared == port)
            return true;
    return false;
}

static bool is_link_port(uint16_t member, uint16_t port)
{
    return member < net.n && port == tc_endpoint_port(get_host(member));
}

/* The lab's hosts file gives this name both loopback addresses. */
static bool is_localhost(uint16_t member)
{
    return member < net.n && strstr(net.nodes->scenario->cluster.nodes[member].address, "localhost:") &&
           tc_endpoint_is_loopback(get_host(member));
}

static bool is_open(uint16_t member, const struct tc_endpoint *address, bool is_udp)
{
    const struct tc_run_socket *socket = tc_run_socket_at(member, address, is_udp);
    return socket && socket->is_open;
}

bool tc_run_lab_find_link(uint16_t member, struct tc_endpoint *address)
{
    *address = *get_host(member);
    if (is_open(member, address, false))
        return true;
    const struct tc_endpoint six = make_address("[::1]:0", tc_endpoint_port(address));
    if (!is_localhost(get_original(member)) || !is_open(member, &six, false))
        return false;
    *address = six;
    return true;
}

/* ---- single relays ---- */

static struct relay *find_relay(uint16_t owner, uint16_t viewer, const struct tc_endpoint *address, bool is_udp)
{
    struct relay *relay = net.owners[owner].relays[viewer];
    while (relay && !(relay->is_udp == is_udp && tc_endpoint_equal(&relay->address, address)))
        relay = relay->next;
    return relay;
}

/* Finds or adds it; NULL: there is no room. */
static struct relay *get_relay(uint16_t owner, uint16_t viewer, const struct tc_endpoint *address, bool is_udp)
{
    struct relay *relay = find_relay(owner, viewer, address, is_udp), **list = &net.owners[owner].relays[viewer];
    if (relay || net.count == RELAYS_MAX || !(relay = malloc(sizeof *relay)))
        return relay;
    *relay = (struct relay){.next = *list, .address = *address, .bound = *address, .is_udp = is_udp};
    *list = relay;
    if (++net.count % 256 == 0)
        tc_descriptors_raise(FILES_RESERVED + net.nodes->listener_count * 5 + net.count);
    return relay;
}

static int bind_relay(struct relay *relay, uint16_t owner, uint16_t viewer, struct tc_error *err)
{
    struct tc_lab *lab = tc_run_lab_network(net.nodes->lab);
    const bool is_link = viewer != OUTSIDE && is_link_port(owner, tc_endpoint_port(&relay->address));
    struct tc_live_route route = {.from = get_node(viewer), .to = get_node(owner), .address = relay->address};
    route.carriage = relay->is_udp ? (is_link ? TC_CARRY_LINK_DATAGRAMS : TC_CARRY_DATAGRAMS)
                                   : (is_link ? TC_CARRY_LINK : TC_CARRY_SERVICE);
    route.is_from_twin = get_original(viewer) != viewer;
    if (route.carriage == TC_CARRY_LINK && viewer == net.n) /* the first message names a client */
        route.from = TC_NODE_NONE;
    const int fd = viewer == OUTSIDE ? tc_listen_open(&relay->bound, err)
                   : relay->is_udp   ? tc_lab_bind(lab, viewer, &relay->bound, err)
                                     : tc_lab_listen(lab, viewer, &relay->bound, err);
    relay->tries++;
    relay->port = fd < 0 ? NULL : tc_live_port_open(net.nodes->live, &route, fd);
    return fd < 0 ? fd : 0;
}

/* Of a relay, or of a listener of a link, in the member's own namespace. */
static bool is_ours(uint16_t member, const struct tc_listener *listener)
{
    const struct tc_endpoint address = tc_endpoint_of(listener->local.ip, listener->local.port);
    for (uint16_t owner = 0; owner <= net.n; owner++) {
        if (owner != get_original(member) && owner < net.n && !listener->is_udp &&
            tc_endpoint_equal(&address, get_host(owner)))
            return true;
        for (const struct relay *relay = net.owners[owner].relays[member]; relay; relay = relay->next)
            if (relay->port && relay->is_udp == listener->is_udp && tc_endpoint_equal(&relay->bound, &address))
                return true;
    }
    return tc_run_is_gateway(member, &address);
}

/* ---- which relays there should be ---- */

/* On a shared address a relay takes the port from its viewer. So there is none for a port that the viewer has had or
 * a third member has, and until all are ready only for a service's or one that the viewer has tried. */
static bool can_share(uint16_t owner, uint16_t viewer, const struct tc_endpoint *address, bool is_udp)
{
    const uint16_t port = tc_endpoint_port(address);
    if (tc_run_socket_at(viewer, address, is_udp) || tc_run_socket_at(get_original(viewer), address, is_udp))
        return false;
    if (is_link_port(owner, port))
        return true;
    if (net.stage != TC_STAGE_READY && owner < net.n && !(is_declared(owner, port) && !is_declared(viewer, port)) &&
        !tc_run_dials_have_port(viewer, port))
        return false;
    for (uint16_t other = 0; other <= net.n; other++)
        if (other != owner && tc_endpoint_same_machine(get_host(other), get_host(owner)) &&
            is_open(other, address, is_udp))
            return false;
    return true;
}

static bool is_wanted(uint16_t owner, uint16_t viewer, const struct tc_endpoint *address, bool is_udp)
{
    struct tc_endpoint link;
    const uint16_t target = get_target(owner, viewer);
    if (viewer == OUTSIDE)
        return is_open(owner, address, is_udp);
    if (!is_udp && is_localhost(owner) && is_link_port(owner, tc_endpoint_port(address)))
        return tc_run_lab_find_link(target, &link);
    if (!is_open(target, address, is_udp))
        return false;
    return tc_endpoint_same_machine(get_host(owner), get_host(viewer))
               ? can_share(owner, viewer, address, is_udp)
               : tc_run_lab_has_host(net.nodes->lab, owner, address) && !tc_endpoint_is_loopback(address) &&
                     !tc_endpoint_is_loopback(get_host(viewer));
}

/* The listeners of the links exist for the whole run, and are no relays, except in the networks of twins. */
static void add_relays(uint16_t owner, const struct tc_endpoint *address, bool is_udp)
{
    const bool is_link = !is_udp && owner < net.n && tc_endpoint_equal(address, get_host(owner));
    for (uint16_t viewer = is_link ? net.n + 1 : 0; viewer < net.viewer_count; viewer++)
        if (is_viewer(viewer, owner) && is_wanted(owner, viewer, address, is_udp))
            (void)get_relay(owner, viewer, address, is_udp);
}

/* A socket on every address is reached at the owner's, and on its machine at the loopback addresses. */
static void add_relays_of(uint16_t owner, const struct tc_listener *listener)
{
    const uint16_t port = listener->local.port;
    const struct tc_endpoint addresses[] = {tc_endpoint_with_port(get_host(owner), port),
                                            make_address("127.0.0.1:0", port), make_address("[::1]:0", port),
                                            tc_endpoint_of(listener->local.ip, port)};
    for (size_t i = 0; i < (tc_socket_end_is_wildcard(&listener->local) ? 3u : 4u); i++)
        add_relays(owner, &addresses[i], listener->is_udp);
    const struct tc_endpoint *host;
    for (size_t i = 0; !is_link_port(owner, port) && (host = tc_run_lab_side_host(net.nodes->lab, owner, i)); i++) {
        const struct tc_endpoint address = tc_endpoint_with_port(host, port);
        add_relays(owner, &address, listener->is_udp);
    }
}

static bool is_still_awaited(uint16_t owner)
{
    return owner < net.n ? net.stage == TC_STAGE_STARTING
                         : net.stage != TC_STAGE_READY || tc_live_now_ns(net.nodes->live) < net.ready_ns + CLIENTS_NS;
}

/* False: it is no longer needed, and its port is freed. A UDP relay also sends what its owner's socket has sent, so it
 * stays as long as that does. */
static bool update_relay(struct relay *relay, uint16_t owner, uint16_t viewer)
{
    const bool is_used = relay->is_udp ? is_open(get_target(owner, viewer), &relay->address, true)
                                       : is_wanted(owner, viewer, &relay->address, false);
    const bool is_early = owner < net.n && net.stage == TC_STAGE_STARTING;
    relay->is_awaited = relay->is_awaited && (is_early || (!is_used && is_still_awaited(owner)));
    if (!relay->port && (is_used || relay->is_awaited) && relay->tries < TRIES_MAX)
        net.owners[owner].has_work |= bind_relay(relay, owner, viewer, NULL) < 0;
    net.owners[owner].has_work |= relay->is_awaited;
    if (relay->port && (is_used || relay->is_awaited || viewer == OUTSIDE))
        tc_live_port_set(relay->port, relay->is_awaited ? TC_PORT_AWAITED : is_used ? TC_PORT_OPEN : TC_PORT_CLOSED);
    if (is_used || relay->is_awaited || viewer == OUTSIDE)
        return true;
    const bool is_kept = relay->port && !tc_live_port_close(relay->port);
    net.owners[owner].has_work |= is_kept;
    return is_kept;
}

static enum tc_live_port_state find_links_state(uint16_t member)
{
    struct tc_endpoint link;
    return net.stage == TC_STAGE_STARTING        ? TC_PORT_AWAITED
           : tc_run_lab_find_link(member, &link) ? TC_PORT_OPEN
                                                 : TC_PORT_CLOSED;
}

/* Nodes dial again as soon as they are moved, and some only once: they wait while a twin starts. */
static enum tc_live_port_state find_twin_links_state(uint16_t owner)
{
    const enum tc_live_port_state state = find_links_state(tc_run_twin_member(net.nodes, owner));
    net.owners[owner].has_twin_listened |= state == TC_PORT_OPEN;
    if (net.owners[owner].has_twin_listened || !tc_run_twin_is_young(net.nodes, owner))
        return state;
    net.owners[owner].has_work = true;
    return TC_PORT_AWAITED;
}

static void update_links(uint16_t owner)
{
    struct owner *o = &net.owners[owner];
    const enum tc_live_port_state state = find_links_state(owner);
    const enum tc_live_port_state twin_state = has_twin(owner) ? find_twin_links_state(owner) : state;
    const bool has_changed = state != o->links || twin_state != o->twin_links || o->is_moved;
    o->links = state;
    o->twin_links = twin_state;
    o->is_moved = false;
    if (has_changed)
        tc_live_links_set(net.nodes->live, owner, state, twin_state);
}

/* `member`: the owner, or its twin. */
static void add_relays_by(uint16_t owner, uint16_t member)
{
    size_t count;
    const struct tc_run_socket *sockets = tc_run_sockets(member, &count);
    for (size_t i = 0; i < count; i++)
        if (sockets[i].is_open && !sockets[i].listener.is_connected)
            add_relays_of(owner, &sockets[i].listener);
}

static void update_owner(uint16_t owner)
{
    net.owners[owner].changes = net.changes;
    net.owners[owner].has_work = false;
    if (owner < net.n)
        update_links(owner);
    add_relays_by(owner, owner);
    if (has_twin(owner))
        add_relays_by(owner, tc_run_twin_member(net.nodes, owner));
    if (net.viewer_count > net.n + 1 && is_localhost(owner)) { /* reached by both, on whichever it listens */
        const struct tc_endpoint six = make_address("[::1]:0", tc_endpoint_port(get_host(owner)));
        add_relays(owner, get_host(owner), false);
        add_relays(owner, &six, false);
    }
    for (uint16_t viewer = 0; viewer <= OUTSIDE; viewer++)
        for (struct relay **at = &net.owners[owner].relays[viewer], *relay; (relay = *at);) {
            if (update_relay(relay, owner, viewer)) {
                at = &relay->next;
                continue;
            }
            *at = relay->next;
            free(relay);
            net.count--;
        }
}

/* ---- callbacks of struct tc_live_network ---- */

/* A twin finds the ports of all others when it starts. While those start, too, its dials wait as theirs do. */
static void start_twin(uint16_t node)
{
    const uint16_t twin = tc_run_twin_member(net.nodes, node);
    for (uint16_t owner = 0; owner <= net.n; owner++) {
        struct relay *link = owner < net.n && owner != node ? get_relay(owner, twin, get_host(owner), false) : NULL;
        if (link)
            link->is_awaited = true;
        update_owner(owner);
    }
    if (tc_run_twin_state(node) == TC_TWIN_PREPARED) /* a script may have run meanwhile */
        tc_run_twin_start(net.nodes, node);
}

static void read_sockets(uint16_t member, bool with_udp)
{
    net.changes += tc_run_sockets_read(net.nodes, member, false, is_ours);
    net.changes += with_udp && tc_run_sockets_read(net.nodes, member, true, is_ours);
}

static void survey_member(void *self, uint16_t node, bool with_udp, enum tc_live_stage stage)
{
    const uint16_t member = get_member(node);
    if (stage != net.stage) { /* a relay must not take a port that its viewer has bound since the last survey */
        for (uint16_t other = 0; other <= net.n; other++)
            (void)tc_run_sockets_read(net.nodes, other, false, is_ours);
        net.stage = stage;
        net.ready_ns = tc_live_now_ns(net.nodes->live);
        net.changes++;
    }
    read_sockets(member, with_udp);
    if (tc_run_twin_state(member) == TC_TWIN_PREPARED)
        start_twin(member);
    else if (has_twin(member))
        read_sockets(tc_run_twin_member(net.nodes, member), with_udp);
    net.changes += stage != TC_STAGE_READY && tc_run_dials_collect(net.nodes, member);
    if (net.owners[member].changes != net.changes || net.owners[member].has_work)
        update_owner(member);
}

static int connect_route(void *self, const struct tc_live_route *route, struct tc_error *err)
{
    struct tc_lab *lab = tc_run_lab_network(net.nodes->lab);
    const uint16_t to = get_member(route->to), target = get_target(to, get_member(route->from));
    if (route->carriage == TC_CARRY_LINK)
        return is_open(target, &route->address, false)
                   ? tc_lab_connect(lab, target, get_member(route->from), &route->address, err)
                   : tc_run_lab_connect(net.nodes, route->from, to, err);
    if (tc_run_is_gateway(to, &route->address))
        return tc_run_connect_gateway(net.nodes, to, err);
    if (route->from == TC_NODE_NONE)
        return tc_connect_start_on(tc_lab_socket(lab, to, &route->address), &route->address, NULL, err);
    if (route->from < net.n && to < net.n && !is_declared(to, tc_endpoint_port(&route->address)))
        (void)tc_run_dials_add(route->from,
                               &(struct tc_lab_dial){.kind = TC_DIAL_SERVICE, .address = route->address, .member = to});
    return tc_lab_connect(lab, target, get_member(route->from), &route->address, err);
}

/* On a shared address the receiver may have the sender's port itself; it then sees another. */
static struct tc_live_port *reverse_route(void *self, const struct tc_live_route *route,
                                          const struct tc_endpoint *source)
{
    const uint16_t owner = get_member(route->from), viewer = get_target(get_member(route->to), owner);
    struct relay *relay = get_relay(owner, viewer, source, true);
    net.owners[owner].has_work = true;
    if (relay && !relay->port && bind_relay(relay, owner, viewer, NULL) < 0) {
        relay->bound = tc_endpoint_with_port(source, 0);
        (void)bind_relay(relay, owner, viewer, NULL);
    }
    if (relay && relay->port)
        tc_live_port_set(relay->port, TC_PORT_OPEN);
    return relay ? relay->port : NULL;
}

static int set_twin(void *self, uint16_t node, const struct tc_nodeset *connected, struct tc_error *err)
{
    net.viewer_count = tc_run_twin_member(net.nodes, net.n);
    net.owners[node].is_moved = true;
    net.changes++;
    return tc_run_twin_set(net.nodes, node, connected, err);
}

static bool is_on_twin(void *self, uint16_t node, uint16_t other)
{
    return tc_run_twin_has(node, other);
}

static const char *get_twin_log(void *self, uint16_t node)
{
    return tc_run_twin_log(node);
}

/* ---- the run ---- */

struct tc_live_network tc_run_lab_ports_network(const struct tc_run_nodes *nodes)
{
    if (!tc_run_lab_is_separate(nodes->lab))
        return (struct tc_live_network){0};
    return (struct tc_live_network){NULL,          (uint16_t)(nodes->session->cluster.n + 1),
                                    survey_member, connect_route,
                                    reverse_route, set_twin,
                                    is_on_twin,    get_twin_log};
}

static void await_address(uint16_t owner, const struct tc_endpoint *address)
{
    for (uint16_t viewer = 0; viewer < net.n; viewer++) {
        const bool is_taken = tc_endpoint_same_machine(get_host(owner), get_host(viewer)) &&
                              is_declared(viewer, tc_endpoint_port(address));
        struct relay *relay = viewer == owner || is_taken ? NULL : get_relay(owner, viewer, address, false);
        if (relay)
            relay->is_awaited = true;
    }
}

/* The replica's RPC and further ports, on this machine's loopback. */
static int open_outside(uint16_t owner, struct tc_error *err)
{
    struct tc_endpoint rpc;
    const bool has_rpc = tc_endpoint_parse(tc_run_lab_rpc(net.nodes->lab, owner), &rpc, NULL) == 0;
    int status = 0;
    uint16_t port;
    for (size_t i = 1; status == 0 && (port = tc_run_declared_port(net.nodes, owner, i)); i++) {
        const struct tc_endpoint address = has_rpc && i == 1 ? rpc : tc_endpoint_with_port(get_host(owner), port);
        struct relay *relay = get_relay(owner, OUTSIDE, &address, false);
        if (!relay)
            return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' ports");
        if (relay->port)
            continue;
        relay->bound = make_address("127.0.0.1:0", 0);
        status = bind_relay(relay, owner, OUTSIDE, err);
    }
    return status;
}

int tc_run_lab_ports_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    int status = 0;
    uint16_t port;
    if (!tc_run_lab_is_separate(nodes->lab))
        return 0;
    net.nodes = nodes;
    net.n = (uint16_t)nodes->session->cluster.n;
    net.viewer_count = net.n + 1;
    net.owners = calloc(net.n + 1u, sizeof *net.owners);
    if (!net.owners)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' ports");
    if (nodes->scenario->cluster.setup_count > 0) /* services listen already */
        read_sockets(net.n, true);
    for (size_t i = 0; (port = tc_run_declared_port(nodes, net.n, i)); i++) {
        const struct tc_endpoint address = tc_endpoint_with_port(get_host(net.n), port);
        await_address(net.n, &address);
    }
    for (uint16_t owner = 0; status == 0 && owner <= net.n; owner++) {
        const struct tc_endpoint six = make_address("[::1]:0", tc_endpoint_port(get_host(owner)));
        if (is_localhost(owner))
            await_address(owner, &six);
        status = owner < net.n ? open_outside(owner, err) : 0;
        update_owner(owner);
    }
    return status;
}

void tc_run_lab_ports_close(void)
{
    for (uint16_t owner = 0; net.owners && owner <= net.n; owner++)
        for (uint16_t viewer = 0; viewer <= OUTSIDE; viewer++)
            for (struct relay *relay = net.owners[owner].relays[viewer], *next; relay; relay = next) {
                next = relay->next;
                free(relay);
            }
    free(net.owners);
    memset(&net, 0, sizeof net);
    tc_run_sockets_reset();
}

void tc_run_lab_show(struct tc_run_nodes *nodes)
{
    char text[TC_ENDPOINT_TEXT_MAX];
    for (uint16_t node = 0; net.owners && node < net.n; node++) {
        tc_names_print(stdout, "%-9s replica %u at %s for clients", node == 0 ? "reach" : "", node,
                       tc_run_dialled(nodes, TC_NODE_NONE, node));
        uint16_t port;
        for (size_t i = 1; (port = tc_run_declared_port(nodes, node, i)); i++) {
            const struct relay *relay = net.owners[node].relays[OUTSIDE];
            while (tc_endpoint_port(&relay->address) != port)
                relay = relay->next;
            if (i == 1 && *tc_run_lab_rpc(nodes->lab, node))
                printf(", rpc at %s", tc_endpoint_text(&relay->bound, text));
            else
                printf(", port %u at %s", port, tc_endpoint_text(&relay->bound, text));
        }
        putchar('\n');
    }
}
