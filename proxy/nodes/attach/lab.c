#include "proxy/nodes/lab/lab.h"
#include "lab.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/nodes/lab/names.h"
#include "proxy/nodes/start/commands.h"
#include "proxy/worlds/live/side.h"
#include "twins.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct tc_run_lab {
    struct tc_lab *lab; /* NULL: the replicas are in this machine's network */
    struct tc_commands *commands;
    struct tc_lab_names names;
    uint32_t n;
    struct tc_endpoint endpoints[TC_LAB_MEMBERS_MAX];                 /* of the replicas, then of the clients */
    struct tc_endpoint side_hosts[TC_LAB_MEMBERS_MAX][TC_BESIDE_MAX]; /* of the side services that have their own */
    size_t side_host_counts[TC_LAB_MEMBERS_MAX];
    char addresses[TC_REPLICAS_MAX][TC_ENDPOINT_TEXT_MAX], rpc[TC_REPLICAS_MAX][TC_ENDPOINT_TEXT_MAX];
};

/* ---- opening ---- */

static int find_addresses(struct tc_run_lab *lab, const struct tc_cluster_spec *spec, struct tc_error *err)
{
    for (uint32_t i = 0; i < lab->n; i++) {
        const struct tc_cluster_node *node = &spec->nodes[i];
        struct tc_endpoint rpc;
        if (tc_lab_names_find(&lab->names, node->address, &lab->endpoints[i], err) < 0)
            return tc_error_wrap(err, "%s:%u: address of replica %u", spec->path, node->address_line, i);
        tc_endpoint_text(&lab->endpoints[i], lab->addresses[i]);
        if (node->rpc[0] && tc_lab_names_find(&lab->names, node->rpc, &rpc, err) < 0)
            return tc_error_wrap(err, "%s:%u: rpc of replica %u", spec->path, node->rpc_line, i);
        if (node->rpc[0])
            tc_endpoint_text(&rpc, lab->rpc[i]);
        for (uint32_t other = 0; other < i; other++)
            if (strcmp(lab->addresses[i], lab->addresses[other]) == 0)
                return tc_error_set(err, TC_EUSAGE,
                                    "%s:%u: address of replica %u: expected one of its own, found replica %u's, %s",
                                    spec->path, node->address_line, i, other, node->address);
    }
    return 0;
}

/* An address for the clients that no replica has. */
static struct tc_endpoint choose_client_address(const struct tc_run_lab *lab)
{
    char text[TC_ENDPOINT_TEXT_MAX];
    struct tc_endpoint address = {0};
    const bool is_ipv4 = tc_endpoint_ipv4(&lab->endpoints[0]) != 0;
    if (tc_endpoint_is_loopback(&lab->endpoints[0]))
        return lab->endpoints[0];
    bool is_taken = true;
    for (unsigned last = 254; is_taken && last > 0; last--) {
        snprintf(text, sizeof text, is_ipv4 ? "10.78.0.%u:1" : "[fd78::%x]:1", last);
        tc_endpoint_parse(text, &address, NULL);
        is_taken = false;
        for (uint32_t i = 0; i < lab->n; i++)
            is_taken |= tc_endpoint_same_host(&address, &lab->endpoints[i]);
    }
    return address;
}

static int find_client_address(struct tc_run_lab *lab, const struct tc_cluster_spec *spec, struct tc_error *err)
{
    struct tc_endpoint *address = &lab->endpoints[lab->n];
    if (!spec->client_address[0]) {
        *address = choose_client_address(lab);
        return 0;
    }
    if (tc_lab_names_find(&lab->names, spec->client_address, address, err) < 0)
        return tc_error_wrap(err, "%s: load.address", spec->path);
    for (uint32_t i = 0; i < lab->n; i++)
        if (tc_endpoint_equal(address, &lab->endpoints[i]))
            return tc_error_set(err, TC_EUSAGE, "%s: load.address: expected one of its own, found replica %u's, %s",
                                spec->path, i, spec->client_address);
    if (tc_endpoint_is_loopback(address) == tc_endpoint_is_loopback(&lab->endpoints[0]) &&
        (tc_endpoint_is_loopback(address) || address->address.ss_family == lab->endpoints[0].address.ss_family))
        return 0;
    return tc_error_set(err, TC_EUSAGE,
                        "%s: load.address: expected an address of the same kind as the replicas' %s (loopback, IPv4 or "
                        "IPv6; a name is IPv4), found %s",
                        spec->path, spec->nodes[0].address, spec->client_address);
}

static int add_names(struct tc_run_lab *lab, const struct tc_start_spec *start, const struct tc_endpoint *address,
                     struct tc_error *err)
{
    const char *name = start->container.names.row;
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < start->container.names.count; i++, name += strlen(name) + 1)
        status = tc_lab_names_alias(&lab->names, name, address, err);
    return status;
}

static bool is_host_taken(const struct tc_run_lab *lab, const struct tc_endpoint *host)
{
    bool is_taken = false;
    for (uint32_t member = 0; member <= lab->n; member++)
        is_taken |= tc_run_lab_has_host(lab, (uint16_t)member, host);
    return is_taken;
}

static int add_side(struct tc_run_lab *lab, uint32_t node, const struct tc_start_spec *side, struct tc_error *err)
{
    const struct tc_endpoint *own = &lab->endpoints[node];
    struct tc_endpoint *host = &lab->side_hosts[node][lab->side_host_counts[node]];
    char text[TC_PATH_MAX + 8];
    if (!side->host)
        return add_names(lab, side, own, err);
    snprintf(text, sizeof text, strchr(side->host, ':') ? "[%s]:1" : "%s:1", side->host);
    if (tc_endpoint_parse(text, host, NULL) < 0 || host->address.ss_family != own->address.ss_family ||
        tc_endpoint_is_loopback(host) || tc_endpoint_is_loopback(own) || is_host_taken(lab, host))
        return tc_error_set(err, TC_EUSAGE,
                            "%s: %s: expected an IP address of its own, of the same family as its replica's %s, found "
                            "%s. Neither may be a loopback address",
                            side->origin, side->name, lab->addresses[node], side->host);
    lab->side_host_counts[node]++;
    return add_names(lab, side, host, err);
}

static int open_separate(struct tc_run_lab *lab, const struct tc_cluster_spec *spec, struct tc_error *err)
{
    struct tc_lab_member members[TC_LAB_MEMBERS_MAX] = {0};
    int status = find_addresses(lab, spec, err);
    if (status == 0)
        status = find_client_address(lab, spec, err);
    for (uint32_t i = 0; status == 0 && i < lab->n; i++) {
        const struct tc_start_spec *start = &spec->nodes[i].start;
        status = add_names(lab, start, &lab->endpoints[i], err);
        for (uint32_t k = 0; status == 0 && k < start->side_count; k++)
            status = add_side(lab, i, start->sides[k], err);
    }
    for (uint32_t i = 0; i <= lab->n; i++)
        members[i] = (struct tc_lab_member){lab->endpoints[i], lab->side_hosts[i], lab->side_host_counts[i]};
    if (status == 0)
        status = add_names(lab, &spec->clients, &lab->endpoints[lab->n], err);
    for (uint32_t i = 0; status == 0 && i < spec->setup_count; i++)
        status = spec->setup[i].left_out ? 0 : add_names(lab, &spec->setup[i], &lab->endpoints[lab->n], err);
    if (status == 0)
        status = tc_lab_open(members, lab->n + 1, &lab->lab, err);
    return status < 0 ? status : tc_lab_names_write(&lab->names, tc_commands_scratch(lab->commands), err);
}

/* What a replica writes goes to a copy of its directory. */
static int find_logs(struct tc_run_nodes *nodes, struct tc_error *err)
{
    int status = 0;
    for (uint16_t node = 0; status == 0 && node < nodes->lab->n; node++)
        if (nodes->logs[node][0])
            status = tc_commands_log(nodes->lab->commands, node, nodes->logs[node], err);
    return status;
}

static bool is_in_use(const char *address)
{
    struct tc_endpoint endpoint;
    const int yes = 1;
    if (tc_endpoint_parse(address, &endpoint, NULL) < 0)
        return false;
    const int fd = socket(endpoint.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const bool is_used = bind(fd, (struct sockaddr *)&endpoint.address, endpoint.length) < 0 && errno == EADDRINUSE;
    close(fd);
    return is_used;
}

/* The cluster of this file may run already. In this machine's network, the setup and the load would then reach it. A
 * `stop` command reaches the machine's processes and services from any network. */
static int check_not_running(const struct tc_cluster_spec *spec, struct tc_error *err)
{
    for (uint32_t node = 0; node < spec->cluster.n; node++) {
        const struct tc_cluster_node *given = &spec->nodes[node];
        const bool can_reach = spec->network == TC_NETWORK_HOST || (given->start.stop && given->start.stop[0]);
        if (can_reach && is_in_use(given->address))
            return tc_error_set(err, TC_EUSAGE,
                                "%s: a process listens at %s, the address of replica %u, and a second cluster could "
                                "disturb it. To test the cluster that runs already, add --intercept. Otherwise stop it",
                                spec->path, given->address, node);
    }
    return 0;
}

int tc_run_lab_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    struct tc_run_lab *lab = calloc(1, sizeof *lab);
    if (!lab)
        return tc_error_set(err, TC_EMEMORY, "no memory for a laboratory");
    nodes->lab = lab;
    lab->n = spec->cluster.n;
    int status = check_not_running(spec, err);
    if (status == 0)
        status = tc_commands_prepare(spec, &lab->commands, err);
    if (status == 0)
        status = find_logs(nodes, err);
    return status < 0 || spec->network == TC_NETWORK_HOST ? status : open_separate(lab, spec, err);
}

void tc_run_lab_close(struct tc_run_lab *lab)
{
    if (!lab)
        return;
    tc_run_lab_ports_close();
    tc_run_twins_reset();
    tc_lab_close(lab->lab);
    tc_commands_free(lab->commands);
    free(lab);
}

bool tc_run_lab_is_separate(const struct tc_run_lab *lab)
{
    return lab && lab->lab;
}

const char *tc_run_lab_address(const struct tc_run_lab *lab, uint16_t node)
{
    return node < lab->n ? lab->addresses[node] : "";
}

const char *tc_run_lab_rpc(const struct tc_run_lab *lab, uint16_t node)
{
    return node < lab->n ? lab->rpc[node] : "";
}

const struct tc_endpoint *tc_run_lab_endpoint(const struct tc_run_lab *lab, uint16_t node)
{
    return &lab->endpoints[node];
}

const struct tc_endpoint *tc_run_lab_side_host(const struct tc_run_lab *lab, uint16_t node, size_t index)
{
    return index < lab->side_host_counts[node] ? &lab->side_hosts[node][index] : NULL;
}

bool tc_run_lab_has_host(const struct tc_run_lab *lab, uint16_t node, const struct tc_endpoint *address)
{
    for (size_t i = 0; i < lab->side_host_counts[node]; i++)
        if (tc_endpoint_same_host(address, &lab->side_hosts[node][i]))
            return true;
    return tc_endpoint_same_host(address, &lab->endpoints[node]);
}

bool tc_run_lab_has_name(const struct tc_run_lab *lab, const char *name)
{
    return tc_lab_names_has(&lab->names, name);
}

/* ---- turncoat's sockets ---- */

static size_t find_member(const struct tc_run_lab *lab, uint16_t node)
{
    return node < lab->n ? node : lab->n;
}

/* Listens where `from` arrives when it dials `to`. In the record the listener has the link's address, so that it
 * differs from the replica's own. */
static int listen_inside(struct tc_run_lab *lab, uint16_t from, uint16_t to, struct tc_live_listener *listener,
                         struct tc_error *err)
{
    char host[TC_LINK_HOST_MAX];
    struct tc_endpoint address = lab->endpoints[to];
    snprintf(listener->address, sizeof listener->address, "%s:%u", tc_link_host(from, to, host),
             (unsigned)tc_endpoint_port(&address));
    listener->from = from;
    listener->to = to;
    listener->fd = tc_lab_listen(lab->lab, find_member(lab, from), &address, err);
    return listener->fd < 0 ? tc_error_wrap(err, "in place of replica %u", to) : 0;
}

int tc_run_lab_listen(struct tc_run_nodes *nodes, struct tc_live_listener *listeners, size_t *count,
                      struct tc_error *err)
{
    struct tc_run_lab *lab = nodes->lab;
    const bool has_clients = tc_run_lab_has_clients(nodes);
    int status = 0;
    for (uint16_t to = 0; status == 0 && to < lab->n; to++) {
        struct tc_live_listener *outside = &listeners[(*count)++];
        const char *wanted = nodes->scenario->cluster.nodes[to].listen;
        snprintf(outside->address, sizeof outside->address, "%s", *wanted ? wanted : "127.0.0.1:0");
        outside->from = TC_NODE_NONE;
        outside->to = to;
        for (uint16_t from = 0; status == 0 && from < lab->n; from++)
            if (from != to)
                status = listen_inside(lab, from, to, &listeners[(*count)++], err);
        if (status == 0 && has_clients)
            status = listen_inside(lab, TC_NODE_NONE, to, &listeners[(*count)++], err);
    }
    return status;
}

struct tc_lab *tc_run_lab_network(const struct tc_run_lab *lab)
{
    return lab->lab;
}

struct tc_commands *tc_run_lab_commands(const struct tc_run_lab *lab)
{
    return lab->commands;
}

int tc_run_lab_connect(void *self, uint16_t from, uint16_t to, struct tc_error *err)
{
    struct tc_run_lab *lab = ((struct tc_run_nodes *)self)->lab;
    struct tc_endpoint address = lab->endpoints[to];
    const uint16_t member = tc_run_twin_route(self, to, from);
    (void)tc_run_lab_find_link(member, &address);
    return tc_lab_connect(lab->lab, member, find_member(lab, from), &address, err);
}

int tc_run_lab_socket(void *self, uint16_t node, const struct tc_endpoint *address)
{
    const struct tc_run_nodes *nodes = self;
    return tc_lab_socket(nodes->lab->lab, node, address);
}

/* ---- new addresses ---- */

const char *tc_run_move_obstacle(const struct tc_run_nodes *nodes)
{
    if (!tc_run_lab_is_separate(nodes->lab))
        return "turncoat must start the replicas from a cluster file or a Compose file, in a laboratory";
    const struct tc_run_lab *lab = nodes->lab;
    for (uint32_t node = 0; node < lab->n; node++) {
        if (!tc_lab_names_is_given(&lab->names, nodes->scenario->cluster.nodes[node].address))
            return "the address of each replica must have a host name, as in address = \"validator-1:7000\"";
        for (uint32_t other = node + 1; other <= lab->n; other++)
            if (tc_endpoint_same_host(&lab->endpoints[node], &lab->endpoints[other]))
                return "each replica must have a host name of its own";
    }
    return NULL;
}

/* turncoat itself goes on reaching the replica's RPC at its first address. */
int tc_run_lab_move(void *self, uint16_t node, struct tc_error *err)
{
    struct tc_run_nodes *nodes = self;
    struct tc_run_lab *lab = nodes->lab;
    int status =
        tc_lab_names_move(&lab->names, nodes->scenario->cluster.nodes[node].address, &lab->endpoints[node], err);
    if (status == 0)
        status = tc_lab_move(lab->lab, node, &lab->endpoints[node], err);
    for (size_t i = 0; status == 0 && i < nodes->listener_count; i++) {
        const struct tc_live_listener *listener = &nodes->listeners[i];
        struct tc_endpoint address = lab->endpoints[node];
        if (listener->to != node || !listener->fd) /* without one it is on this machine's loopback */
            continue;
        const int fd = tc_lab_listen(lab->lab, find_member(lab, listener->from), &address, err);
        if (fd < 0)
            return fd;
        tc_live_listener_replace(nodes->live, i, fd);
    }
    tc_endpoint_text(&lab->endpoints[node], lab->addresses[node]);
    return status < 0 ? status : tc_lab_names_write(&lab->names, tc_commands_scratch(lab->commands), err);
}

/* ---- processes ---- */

/* A copy of the first files is taken only for attacks that may need it. Without a script that is not known. */
static bool may_change_disks(const struct tc_session *session)
{
    const struct tc_script_info *info = session->script ? tc_script_info(session->script) : NULL;
    return info ? tc_actions_traits(info->prepared) & TC_PREPARES_FILES : session->handler != NULL;
}

int tc_run_lab_start_node(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    struct tc_run_lab *lab = nodes->lab;
    int user_fd = -1, net_fd = -1;
    int status = lab->lab ? tc_lab_namespaces(lab->lab, find_member(lab, node), &user_fd, &net_fd, err) : 0;
    if (status == 0 && node < lab->n && may_change_disks(nodes->session))
        status = tc_commands_set_disk(lab->commands, nodes->supervisor, node, err);
    return status < 0 ? status : tc_commands_start(lab->commands, nodes->supervisor, node, user_fd, net_fd, err);
}

const char *tc_run_lab_scratch(const struct tc_run_lab *lab)
{
    return tc_commands_scratch(lab->commands);
}

bool tc_run_lab_has_clients(const struct tc_run_nodes *nodes)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    for (uint32_t i = 0; i < spec->setup_count; i++)
        if (spec->setup[i].runs != TC_RUNS_ONCE)
            return true;
    return spec->clients.argument_count > 0;
}
