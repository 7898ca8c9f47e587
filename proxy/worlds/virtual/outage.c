/* Idle replicas still poll, and a day of that would take half an hour. While all links are down, the end of each wait
 * is therefore rounded up. The step grows with the time since the replica last dialled, so the pauses between its dials
 * keep their length to within an eighth, and a replica that counts its attempts gives up at about the true time. No
 * wait ends early, and input wakes a thread at once. */
#include "outage.h"

#include "proxy/base/nodeset.h"

#include <netinet/in.h>
#include <string.h>

#define LATE_SHARE    8    /* a wait ends late by at most this part of the time since the last dial */
#define EXACT_DIALS   1000 /* on one link; later dials no longer make waits exact */
#define CLIENT_FACTOR 10   /* no client can be served, so their waits may end so many times as late */

static int64_t dialled_ns[TC_REPLICAS_MAX]; /* the last dial that made the replica's waits exact */

static uint64_t read_host_ns(void)
{
    return (uint64_t)tc_warp_read_clock(&tc_warp.nodes[NODE_HOST], false);
}

/* The replica at this address; TC_NODE_NONE: there is none. */
static uint16_t find_receiver(const struct tc_outage_dialler *dialler, const void *address)
{
    const struct sockaddr_in *v4 = address;
    const struct sockaddr_in6 *v6 = address;
    uint8_t ip[16] = {[10] = 0xff, [11] = 0xff};
    if (v4->sin_family == AF_INET)
        memcpy(ip + 12, &v4->sin_addr, sizeof v4->sin_addr);
    else
        memcpy(ip, &v6->sin6_addr, sizeof ip);
    for (uint32_t i = 0; i < dialler->route_count; i++)
        if (dialler->routes[i].port == ntohs(v4->sin_port) && memcmp(dialler->routes[i].ip, ip, sizeof ip) == 0)
            return dialler->routes[i].to;
    return TC_NODE_NONE;
}

bool tc_warp_outage_dial(const struct tc_warp_node *node, const void *address)
{
    struct tc_outage *outage = &tc_warp.shared->outage;
    if (outage->began_ns == 0 || node->id >= TC_REPLICAS_MAX)
        return false;
    const uint16_t to = find_receiver(&outage->diallers[node->id], address);
    if (to == TC_NODE_NONE)
        return false;
    struct tc_outage_dials *dials = &outage->diallers[node->id].dials[to];
    const uint64_t now_ns = read_host_ns();
    if (dials->count > 0 && now_ns - dials->last_ns > dials->pause_ns)
        dials->pause_ns = now_ns - dials->last_ns;
    dials->last_ns = now_ns;
    if (++dials->count <= EXACT_DIALS)
        dialled_ns[node->id] = tc_warp.now_ns;
    const bool is_cut = tc_nodeset_has(&outage->nodes, node->id) || tc_nodeset_has(&outage->nodes, to);
    if (!is_cut)
        outage->late_ns = 0;
    return is_cut;
}

int64_t tc_warp_outage_due_ns(const struct tc_warp_thread *t)
{
    const struct tc_outage *outage = &tc_warp.shared->outage;
    const uint16_t node = t->process->node->id;
    const bool is_waiting = t->state == SLEEPING || t->state == ON_FUTEX || t->state == ON_FILES;
    if (outage->late_ns == 0 || !is_waiting || node >= TC_NODES_MAX || t->due_ns > NEVER / 2)
        return t->due_ns;
    const bool is_replica = node < TC_REPLICAS_MAX;
    const int64_t began_ns = tc_warp.now_ns - (int64_t)(read_host_ns() - outage->began_ns);
    const int64_t since_ns = is_replica && dialled_ns[node] > began_ns ? dialled_ns[node] : began_ns;
    const int64_t share_ns = (t->parked_ns - since_ns) / LATE_SHARE;
    const int64_t most_ns = (int64_t)outage->late_ns * (is_replica ? 1 : CLIENT_FACTOR);
    if (share_ns <= 0)
        return t->due_ns;
    /* With powers of two as steps, the threads of a process wake together. */
    const int64_t step_ns = share_ns >= most_ns ? most_ns : INT64_C(1) << (63 - __builtin_clzll((uint64_t)share_ns));
    return (t->due_ns + step_ns - 1) / step_ns * step_ns;
}
