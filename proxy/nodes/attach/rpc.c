#include "rpc.h"

#include "intercept.h"
#include "lab.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/sockets/processes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* In which network an `rpc` is. Inside, the replica's relay dials it. */
static enum place { PLACE_HERE = 0, PLACE_INSIDE, PLACE_OUT_OF_REACH } places[TC_REPLICAS_MAX];
/* For an `rpc` with the host name of its replica, which may mean nothing on this machine; "": it has another. */
static char numeric[TC_REPLICAS_MAX][TC_SOCKET_END_TEXT_MAX];

/* Reads host:port, also in a URL. False: the host is a name other than localhost. */
static bool read_end(const char *text, struct tc_socket_end *end)
{
    char address[TC_ADDRESS_MAX];
    struct tc_endpoint endpoint;
    const char *scheme = strstr(text, "://"), *host = scheme ? scheme + 3 : text;
    const bool is_localhost = strncmp(host, "localhost:", 10) == 0;
    host += is_localhost ? 9 : 0;
    snprintf(address, sizeof address, "%s%.*s", is_localhost ? "127.0.0.1" : "", (int)strcspn(host, "/"), host);
    if (tc_endpoint_parse(address, &endpoint, NULL) < 0)
        return false;
    end->port = tc_endpoint_port(&endpoint);
    tc_endpoint_ip(&endpoint, end->ip);
    return true;
}

static bool is_loopback(const char *text)
{
    struct tc_socket_end end;
    return read_end(text, &end) && tc_socket_end_is_loopback(&end);
}

static bool has_own_network(pid_t pid)
{
    char own[64], its[64];
    return tc_process_link(getpid(), "ns/net", own, sizeof own) && tc_process_link(pid, "ns/net", its, sizeof its) &&
           strcmp(own, its) != 0;
}

/* False for a port of this machine's loopback that is forwarded to another one of a container. */
static bool answers_inside(struct tc_contact *contact, const struct tc_socket_end *end)
{
    size_t count = 0;
    bool listens = false;
    const bool is_own = tc_socket_end_is_loopback(end) || tc_contact_has_address(contact, end->ip);
    struct tc_relay_socket *sockets = is_own ? tc_contact_survey(contact, &count) : NULL;
    for (size_t i = 0; i < count; i++)
        listens |= sockets[i].ends.source.port == end->port && sockets[i].ends.destination.port == 0;
    free(sockets);
    return listens;
}

/* True if the replica's loopback may be another than turncoat's. */
static bool may_be_inside(const struct tc_run_nodes *nodes, uint16_t node)
{
    return is_loopback(nodes->scenario->cluster.nodes[node].rpc) &&
           !is_loopback(nodes->scenario->cluster.nodes[node].address);
}

static void find_numeric(const struct tc_cluster_node *given)
{
    struct tc_socket_end end;
    const size_t host_len = strcspn(given->address, ":") + 1;
    if (read_end(given->rpc, &end) || strncmp(given->rpc, given->address, host_len) != 0 ||
        !tc_running_address(given->id, &end))
        return;
    end.port = (uint16_t)strtoul(given->rpc + host_len, NULL, 10);
    tc_socket_end_text(&end, numeric[given->id]);
}

/* A replica without `rpc` may answer at its own address, which only a relay reaches past the redirection. */
static enum place find_place(const struct tc_run_nodes *nodes, uint16_t node)
{
    const struct tc_cluster_node *given = &nodes->scenario->cluster.nodes[node];
    struct tc_contact *contact = tc_running_contact(node);
    const pid_t pid = tc_running_pid(node);
    struct tc_socket_end end, own;
    find_numeric(given);
    const char *rpc = numeric[node][0] ? numeric[node] : given->rpc;
    if (!nodes->driver->rpc || !read_end(tc_run_node_address((void *)nodes, node), &own) ||
        !read_end(rpc[0] ? rpc : tc_run_node_address((void *)nodes, node), &end))
        return PLACE_HERE;
    if (contact && nodes->intercept && tc_socket_end_compare(&end, &own) == 0)
        return PLACE_INSIDE;
    if (tc_is_elsewhere(given) && nodes->intercept && memcmp(end.ip, own.ip, sizeof end.ip) == 0)
        return PLACE_INSIDE;
    if (pid && !has_own_network(pid))
        return PLACE_HERE;
    if (contact && (!pid || tc_running_has_own_network(node)) && answers_inside(contact, &end))
        return PLACE_INSIDE;
    return !given->rpc_given && may_be_inside(nodes, node) ? PLACE_OUT_OF_REACH : PLACE_HERE;
}

/* A dry run does not look for processes, and accepts what may be right. */
static int check_distinct(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_node *all = nodes->scenario->cluster.nodes;
    const bool is_unclear = may_be_inside(nodes, node);
    if (!all[node].rpc[0] || places[node] != PLACE_HERE || (is_unclear && !nodes->is_running))
        return 0;
    for (uint16_t other = 0; other < node; other++)
        if (places[other] == PLACE_HERE && strcmp(all[node].rpc, all[other].rpc) == 0)
            return tc_error_set(
                err, TC_EUSAGE, "%s:%u: rpc of replica %u: expected one of its own, found replica %u's, %s%s",
                tc_run_cluster_path(nodes), all[node].rpc_line, node, other, all[node].rpc,
                is_unclear ? "; a replica's own loopback is reached only on this machine, and by root" : "");
    return 0;
}

int tc_run_rpc_open(const struct tc_run_nodes *nodes, struct tc_error *err)
{
    int status = 0;
    memset(places, 0, sizeof places);
    memset(numeric, 0, sizeof numeric);
    if (nodes->scenario->cluster.start || tc_run_lab_is_separate(nodes->lab))
        return 0;
    for (uint16_t node = 0; status == 0 && node < nodes->session->cluster.n; node++) {
        places[node] = nodes->is_running ? find_place(nodes, node) : PLACE_HERE;
        status = check_distinct(nodes, node, err);
    }
    return status;
}

const char *tc_run_rpc_address(const struct tc_run_nodes *nodes, uint16_t node)
{
    const struct tc_cluster_node *given = &nodes->scenario->cluster.nodes[node];
    if (places[node] == PLACE_OUT_OF_REACH)
        return "";
    return numeric[node][0] ? numeric[node] : given->rpc_given ? given->rpc_url : given->rpc;
}

/* A replica that is elsewhere may be in reach only for its peers. */
static struct tc_contact *find_relay(const struct tc_run_nodes *nodes, uint16_t node)
{
    for (uint16_t peer = 0; tc_is_elsewhere(&nodes->scenario->cluster.nodes[node]) && peer < nodes->session->cluster.n;
         peer++)
        if (tc_running_contact(peer))
            return tc_running_contact(peer);
    return tc_running_contact(node);
}

int tc_run_rpc_socket(void *nodes, uint16_t node, const struct tc_endpoint *address)
{
    if (places[node] != PLACE_INSIDE)
        return socket(address->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct tc_contact *contact = find_relay(nodes, node);
    struct tc_mux_stream *stream = contact ? tc_mux_add_stream(&contact->mux, 0, -1) : NULL;
    struct tc_relay_ends ends = {0};
    if (!stream)
        return -1;
    tc_endpoint_ip(address, ends.destination.ip);
    if (!tc_endpoint_is_loopback(address)) /* the replica may have moved */
        (void)tc_running_address(node, &ends.destination);
    ends.destination.port = tc_endpoint_port(address);
    stream->tag = TC_RUN_DIALLED;
    tc_mux_send(&contact->mux, TC_MUX_DIAL, stream->id, 0, TC_MUX_BYTES(ends));
    return tc_contact_connect(stream);
}

struct tc_chain_load tc_run_get_load(const struct tc_run_nodes *nodes)
{
    const struct tc_scenario *s = nodes->scenario;
    if (s->chain_load.is_given)
        return s->chain_load;
    return s->cluster.chain_load.is_given ? s->cluster.chain_load : TC_CHAIN_LOAD_DEFAULTS;
}

const char *tc_run_load_obstacle(const struct tc_run_nodes *nodes)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    if (!nodes->driver->load)
        return "turncoat makes transactions and queries only for CometBFT";
    if (!spec->start && !tc_run_has_commands(nodes))
        return "the nodes run already, and transactions would stay in their chain";
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        if (spec->start || spec->nodes[i].rpc[0])
            return NULL;
    return "no node has an rpc address";
}
