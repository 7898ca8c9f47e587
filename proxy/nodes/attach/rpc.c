#define _GNU_SOURCE
#include "rpc.h"

#include "intercept.h"
#include "lab.h"
#include "processes.h"
#include "proxy/nodes/lab/redirect.h"

#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* In which network an `rpc` is. */
static enum place { PLACE_HERE = 0, PLACE_INSIDE, PLACE_OUT_OF_REACH } places[TC_REPLICAS_MAX];

static int open_socket(int family)
{
    return socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

/* A socket in the network of a process; -1 without the right to enter it. Only the calling thread enters, and only
 * after it has tried that it may return. */
static int open_inside(const struct tc_run_process *process, int family)
{
    char path[64];
    int fd = -1;
    snprintf(path, sizeof path, "/proc/%d/ns/net", (int)process->pid);
    const int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC), its = open(path, O_RDONLY | O_CLOEXEC);
    if (own >= 0 && its >= 0 && tc_process_started(process->pid) == process->started && setns(own, CLONE_NEWNET) == 0 &&
        setns(its, CLONE_NEWNET) == 0) {
        fd = open_socket(family);
        if (setns(own, CLONE_NEWNET) < 0)
            abort(); /* each later socket would be in the node's network */
    }
    if (own >= 0)
        close(own);
    if (its >= 0)
        close(its);
    return fd;
}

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

/* True if this end can be reached in the network of the process. A port of this machine's loopback that is forwarded to
 * another one of a container cannot. */
static bool answers_inside(const struct tc_run_process *process, const struct tc_socket_end *end)
{
    struct tc_netspace *space = NULL;
    struct tc_sockets sockets = {0};
    bool listens = false;
    if (end->port == process->port ||
        !(tc_socket_end_is_loopback(end) || tc_process_has_address(process->pid, end->ip)))
        return false;
    const int probe = open_inside(process, AF_INET);
    if (probe < 0)
        return false;
    close(probe);
    if (tc_netspace_open(process->pid, &space, NULL) == 0 && tc_sockets_read(space, &sockets, NULL) == 0)
        for (size_t i = 0; i < sockets.listener_count; i++)
            listens |= sockets.listeners[i].local.port == end->port;
    tc_sockets_free(&sockets);
    tc_netspace_free(space);
    return listens;
}

/* True if the replica's loopback may be another than turncoat's. */
static bool may_be_inside(const struct tc_run_nodes *nodes, uint16_t node)
{
    return is_loopback(nodes->scenario->cluster.nodes[node].rpc) &&
           !is_loopback(nodes->scenario->cluster.nodes[node].address);
}

static enum place find_place(const struct tc_run_nodes *nodes, uint16_t node)
{
    const struct tc_cluster_node *given = &nodes->scenario->cluster.nodes[node];
    const struct tc_run_process *process = tc_run_process(nodes, node);
    struct tc_socket_end end;
    if (!read_end(given->rpc, &end) || (process->pid && !has_own_network(process->pid)))
        return PLACE_HERE;
    if (process->pid && answers_inside(process, &end))
        return PLACE_INSIDE;
    return !given->rpc_given && may_be_inside(nodes, node) ? PLACE_OUT_OF_REACH : PLACE_HERE;
}

/* A dry run does not look for processes, and accepts what may be right. */
static int check_distinct(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_node *all = nodes->scenario->cluster.nodes;
    const bool is_unclear = may_be_inside(nodes, node);
    if (!all[node].rpc[0] || places[node] != PLACE_HERE || (is_unclear && !nodes->processes))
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
    if (nodes->scenario->cluster.start || tc_run_lab_is_made(nodes->lab))
        return 0;
    for (uint16_t node = 0; status == 0 && node < nodes->session->cluster.n; node++) {
        places[node] = nodes->processes ? find_place(nodes, node) : PLACE_HERE;
        status = check_distinct(nodes, node, err);
    }
    return status;
}

const char *tc_run_rpc_address(const struct tc_run_nodes *nodes, uint16_t node)
{
    return places[node] == PLACE_OUT_OF_REACH ? "" : nodes->scenario->cluster.nodes[node].rpc;
}

int tc_run_rpc_socket(void *nodes, uint16_t node, const struct tc_endpoint *address)
{
    const int family = address->address.ss_family;
    if (tc_run_intercept_is_here(nodes)) /* the replica may answer at the address that is redirected */
        return tc_redirect_socket(family, NULL);
    return places[node] == PLACE_INSIDE ? open_inside(tc_run_process(nodes, node), family) : open_socket(family);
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
