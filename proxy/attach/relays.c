/* The replicas' ports that are no links: RPC, metrics, other interfaces. In a laboratory they are reached from the
 * other replicas, from the clients' command, and from this machine. */
#include "lab.h"
#include "proxy/lab/lab.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SERVICES_MAX (TC_PORTS_MAX + 1)

struct relay {
    struct tc_endpoint address; /* behind it */
    uint16_t to;
};

/* There is one run at a time. */
static struct {
    struct relay *relays;
    int *fds;
    uint32_t count;
    char outside[TC_REPLICAS_MAX][TC_ENDPOINT_TEXT_MAX]; /* of each replica's RPC; "": none */
} services;

static int connect_service(void *self, uint32_t number, struct tc_error *err)
{
    const struct relay *relay = &services.relays[number];
    return tc_connect_start_on(tc_run_lab_socket(self, relay->to, &relay->address), &relay->address, NULL, err);
}

/* The addresses of a replica's services: RPC first, if it has one. */
static size_t list_services(const struct tc_run_nodes *nodes, uint16_t node,
                            struct tc_endpoint list[static SERVICES_MAX])
{
    const struct tc_cluster_node *spec = &nodes->scenario->cluster.nodes[node];
    const char *rpc = tc_run_lab_rpc(nodes->lab, node), *address = tc_run_lab_address(nodes->lab, node);
    char text[TC_ENDPOINT_TEXT_MAX + 8];
    size_t count = *rpc && tc_endpoint_parse(rpc, &list[0], NULL) == 0;
    for (size_t i = 0; i < TC_PORTS_MAX && spec->ports[i]; i++) {
        snprintf(text, sizeof text, "%.*s:%u", (int)(strrchr(address, ':') - address), address, spec->ports[i]);
        count += tc_endpoint_parse(text, &list[count], NULL) == 0;
    }
    return count;
}

static int add_relay(int fd, uint16_t to, const struct tc_endpoint *address)
{
    if (fd < 0)
        return fd;
    services.fds[services.count] = fd;
    services.relays[services.count++] = (struct relay){*address, to};
    return 0;
}

/* One service of a replica: on this machine's loopback, and for every other member of the laboratory. */
static int offer_service(struct tc_run_nodes *nodes, uint16_t to, struct tc_endpoint *address, bool is_rpc,
                         struct tc_error *err)
{
    struct tc_endpoint outside;
    tc_endpoint_parse("127.0.0.1:0", &outside, NULL);
    int status = add_relay(tc_listen_open(&outside, err), to, address);
    if (status == 0 && is_rpc)
        tc_endpoint_text(&outside, services.outside[to]);
    /* A service on the loopback is the replica's own, unless the cluster's replicas meet there. */
    const bool is_private = tc_endpoint_is_loopback(address) && !tc_run_lab_is_local(nodes->lab);
    for (uint16_t from = 0; status == 0 && !is_private && from <= nodes->session->cluster.n; from++)
        if (from != to)
            status = add_relay(tc_run_lab_listen_for(nodes, from, address, err), to, address);
    return status;
}

int tc_run_lab_relays(struct tc_run_nodes *nodes, struct tc_live_config *config, struct tc_error *err)
{
    const size_t n = nodes->session->cluster.n, most = n * SERVICES_MAX * (n + 1);
    int status = 0;
    free(services.relays);
    free(services.fds);
    memset(&services, 0, sizeof services);
    if (!tc_run_lab_is_made(nodes->lab))
        return 0;
    services.relays = calloc(most, sizeof *services.relays);
    services.fds = calloc(most, sizeof *services.fds);
    if (!services.relays || !services.fds)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' ports");
    for (uint16_t node = 0; status == 0 && node < n; node++) {
        struct tc_endpoint list[SERVICES_MAX];
        const size_t count = list_services(nodes, node, list);
        for (size_t i = 0; status == 0 && i < count; i++)
            status = offer_service(nodes, node, &list[i], i == 0 && *tc_run_lab_rpc(nodes->lab, node), err);
    }
    config->relays = services.fds;
    config->relay_count = services.count;
    config->relay_connect = connect_service;
    config->relay_self = nodes;
    return status;
}

void tc_run_lab_show(const struct tc_run_nodes *nodes)
{
    for (uint16_t node = 0; tc_run_lab_is_made(nodes->lab) && node < nodes->session->cluster.n; node++) {
        const char *rpc = services.outside[node];
        printf("%-9s replica %u at %s for clients%s%s\n", node == 0 ? "reach" : "", node,
               tc_run_dialled((void *)(uintptr_t)nodes, TC_NODE_NONE, node), *rpc ? ", rpc at " : "", rpc);
    }
}
