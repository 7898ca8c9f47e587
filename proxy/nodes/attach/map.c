#include "map.h"

#include "intercept.h"
#include "proxy/base/net/listen.h"
#include "proxy/base/words.h"
#include "proxy/nodes/driver/homes.h"
#include "proxy/nodes/mapping/mapping.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/start/names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A replica that has moved has another address than at the start. */
static struct tc_socket_end find_address(const struct tc_run_nodes *nodes, uint16_t node)
{
    struct tc_socket_end address = {0};
    struct tc_endpoint endpoint;
    if (tc_running_address(node, &address) ||
        tc_endpoint_parse(tc_run_node_address((void *)nodes, node), &endpoint, NULL) < 0)
        return address;
    address.port = tc_endpoint_port(&endpoint);
    tc_endpoint_ip(&endpoint, address.ip);
    return address;
}

/* The key of a protocol file may be in another format, or the name of a file. It is then left out. */
static struct tc_signer_key read_key(const char *text)
{
    struct tc_signer_key key = {0};
    const size_t digits = strspn(text, "0123456789abcdef");
    for (; !text[digits] && digits <= 2 * sizeof key.bytes && key.len < digits / 2; key.len++)
        key.bytes[key.len] = (uint8_t)strtoul((char[]){text[2 * key.len], text[2 * key.len + 1], '\0'}, NULL, 16);
    return key;
}

static uint64_t get_power(const struct tc_cluster_spec *spec, uint16_t node)
{
    for (uint32_t other = 0; other < spec->cluster.n; other++)
        if (spec->cluster.powers[other] > 0)
            return spec->cluster.powers[node];
    return spec->nodes[node].is_follower ? 0 : 1;
}

static struct tc_mapping_replica describe_replica(const struct tc_run_nodes *nodes, uint16_t node)
{
    const struct tc_cluster_node *given = &nodes->scenario->cluster.nodes[node];
    struct tc_mapping_replica replica = {.at = given->at,
                                         .rpc = given->rpc_given ? given->rpc_url : NULL,
                                         .address = find_address(nodes, node),
                                         .key = read_key(given->public_key),
                                         .power = get_power(&nodes->scenario->cluster, node)};
    if (tc_running_inspect(node, &replica.process))
        replica.contact = tc_running_contact(node);
    return replica;
}

int tc_run_read_map(const struct tc_run_nodes *nodes, struct tc_topology *out, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    struct tc_mapping_replica replicas[TC_REPLICAS_MAX];
    char numbered[TC_REPLICAS_MAX][sizeof "replica-65535"], ca[TC_PATH_MAX] = "";
    json_auto_t *names = tc_cluster_names(spec);
    for (uint16_t node = 0; node < spec->cluster.n; node++) {
        (void)snprintf(numbered[node], sizeof numbered[node], "replica-%u", node);
        replicas[node] = describe_replica(nodes, node);
        replicas[node].name = names ? json_string_value(json_array_get(names, node)) : numbered[node];
    }
    if (spec->rpc_ca[0])
        tc_resolve_path(tc_run_cluster_path(nodes), spec->rpc_ca, ca, TC_PATH_MAX);
    struct tc_mapping mapping = {.replicas = replicas,
                                 .replica_count = (uint16_t)spec->cluster.n,
                                 .chain = spec->cluster.id,
                                 .ca = ca,
                                 .stream_tag = TC_RUN_DIALLED,
                                 .read_program = nodes->driver->homes ? nodes->driver->homes->read_map : NULL};
    return tc_mapping_read(&mapping, out, err);
}

int tc_run_map_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    if (!nodes->intercept)
        return 0;
    nodes->map = malloc(sizeof *nodes->map);
    return nodes->map ? tc_run_read_map(nodes, nodes->map, err)
                      : tc_error_set(err, TC_EMEMORY, "no memory for the map of the cluster");
}
