#include "places.h"

#include "proxy/base/net/listen.h"
#include "proxy/base/net/listen_link.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int add_place(struct tc_places *p, const char *address, uint16_t from, uint16_t to, bool is_proxy,
                     struct tc_error *err)
{
    struct tc_endpoint endpoint;
    struct tc_capture_place *place = &p->list[p->count];
    int result = tc_endpoint_resolve(address, &endpoint, err);
    if (result < 0)
        return tc_error_wrap(err, "replica %u", to);
    *place =
        (struct tc_capture_place){.port = tc_endpoint_port(&endpoint), .from = from, .to = to, .is_proxy = is_proxy};
    tc_endpoint_ip(&endpoint, place->ip);
    p->count++;
    /* trace.pcap has an invented address; in those of version 0.1.0 it was always 10.6.0.0 + port. */
    if (tc_endpoint_ipv4(&endpoint) == 0) {
        place[1] = place[2] = *place;
        tc_capture_map_ipv4(tc_endpoint_recorded(&endpoint), place[1].ip);
        tc_capture_map_ipv4(0x0a060000u | place->port, place[2].ip);
        p->count += 2;
    }
    return 0;
}

/* Adds turncoat's listener for a link, which has an address of its own. Port 0: any port. */
static void add_link_place(struct tc_places *p, uint16_t port, uint16_t from, uint16_t to)
{
    struct tc_capture_place *place = &p->list[p->count++];
    *place = (struct tc_capture_place){.port = port, .from = from, .to = to, .is_proxy = true};
    tc_capture_map_ipv4(tc_link_ipv4(from, to), place->ip);
}

static int add_listeners(struct tc_places *p, const struct tc_cluster_spec *spec, uint16_t to, struct tc_error *err)
{
    const struct tc_cluster_node *node = &spec->nodes[to];
    char shifted[TC_ADDRESS_MAX + 8];
    int result = node->listen[0] ? add_place(p, node->listen, TC_NODE_NONE, to, true, err) : 0;
    if (!node->listen[0] && spec->listen_host[0]) {
        const char *colon = strrchr(node->address, ':');
        const unsigned port = colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0;
        snprintf(shifted, sizeof shifted, "%s:%u", spec->listen_host, tc_link_port(port));
        result = add_place(p, shifted, TC_NODE_NONE, to, true, err);
    }
    if (result < 0)
        return result;
    add_link_place(p, 0, TC_NODE_NONE, to); /* of a laboratory's clients, even if others have `listen` */
    for (uint16_t from = 0; from < spec->cluster.n; from++)
        if (from != to)
            add_link_place(p, node->link_ports[from], from, to);
    return 0;
}

static int fill_places(const struct tc_cluster_spec *spec, bool has_nodes, struct tc_places *p, struct tc_error *err)
{
    p->list = calloc((size_t)spec->cluster.n * (spec->cluster.n + 8u), sizeof *p->list);
    if (!p->list)
        return tc_error_set(err, TC_EMEMORY, "no memory for the cluster's addresses");
    int result = 0;
    for (uint16_t to = 0; result == 0 && to < spec->cluster.n; to++) {
        if (has_nodes)
            result = add_place(p, spec->nodes[to].address, TC_NODE_NONE, to, false, err);
        if (result == 0)
            result = add_listeners(p, spec, to, err);
    }
    return result < 0 ? tc_error_wrap(err, "%s", spec->path) : 0;
}

int tc_places_of_cluster(const struct tc_cluster_spec *spec, struct tc_places *p, struct tc_error *err)
{
    return fill_places(spec, true, p, err);
}

int tc_places_of_listeners(const struct tc_cluster_spec *spec, struct tc_places *p, struct tc_error *err)
{
    return fill_places(spec, false, p, err);
}

int tc_places_of_links(uint32_t n, struct tc_places *p, struct tc_error *err)
{
    p->list = calloc((size_t)n * n, sizeof *p->list);
    if (!p->list)
        return tc_error_set(err, TC_EMEMORY, "no memory for the cluster's addresses");
    for (uint32_t to = 0; to < n; to++)
        for (uint32_t from = 0; from < n; from++)
            add_link_place(p, 0, from == to ? TC_NODE_NONE : (uint16_t)from, (uint16_t)to);
    return 0;
}

void tc_places_free(struct tc_places *p)
{
    free(p->list);
    *p = (struct tc_places){0};
}
