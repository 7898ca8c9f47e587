/* The conditions of links (injectors/conditions.h), faults before GST, and clocks. Integers only, so that all compilers
 * and processors give the same results. */
#include "injectors/signature_cost.h"
#include "internal.h"
#include "proxy/base/random.h"

#define ONE UINT64_C(65536)

/* Purposes of random draws. */
enum { DRAW_LATENCY = 1, DRAW_GST, DRAW_BREAK, DRAW_LOSS };

static uint64_t link_key(const struct tc_sim *sim, uint64_t draw, uint16_t from, uint16_t to)
{
    return tc_random_mix(tc_random_mix(sim->config.seed, draw), (uint64_t)from << 16 | to);
}

static uint64_t draw_key(const struct tc_sim *sim, uint64_t draw, uint16_t from, uint16_t to, uint64_t k)
{
    return tc_random_mix(link_key(sim, draw, from, to), k);
}

/* The same for DRAW_LATENCY, which every write needs: the part that depends on the link alone is cached. */
static uint64_t latency_key(const struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k)
{
    const size_t nodes = sim->cluster->n + sim->client_count;
    const size_t row = tc_sim_node_index(sim, from), column = tc_sim_node_index(sim, to);
    if (row >= nodes || column >= nodes) /* not a link between replicas and clients of this run */
        return draw_key(sim, DRAW_LATENCY, from, to, k);
    uint64_t *kept = &sim->link_key[row * nodes + column];
    if (*kept == 0)
        *kept = link_key(sim, DRAW_LATENCY, from, to);
    return tc_random_mix(*kept, k);
}

uint64_t tc_sim_latency_ns(const struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k)
{
    const struct tc_sim_network *network = &sim->config.network;
    uint64_t latency_ns = tc_link_latency_ns(&network->links, from, to, latency_key(sim, from, to, k));
    if (sim->now_ns < network->gst_ns)
        latency_ns += tc_random_below(draw_key(sim, DRAW_GST, from, to, k), network->gst_delay_ns + 1);
    return latency_ns;
}

bool tc_sim_breaks(const struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k)
{
    const struct tc_sim_network *network = &sim->config.network;
    return sim->now_ns < network->gst_ns && draw_key(sim, DRAW_BREAK, from, to, k) % ONE < network->gst_loss;
}

uint64_t tc_sim_travel_ns(struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k, size_t bytes)
{
    const struct tc_link_conditions *links = &sim->config.network.links;
    const size_t nodes = sim->cluster->n + sim->client_count;
    const uint64_t latency_ns = tc_sim_latency_ns(sim, from, to, k);
    struct tc_signature_cost *cost = sim->config.signatures;
    if (!cost && links->bandwidth_bytes_per_s == 0 && links->uplink_bytes_per_s == 0 && links->loss == 0 &&
        links->pair_count == 0)
        return latency_ns;
    uint64_t *free_ns = &sim->link_free_ns[tc_sim_node_index(sim, from) * nodes + tc_sim_node_index(sim, to)];
    const struct tc_charged_write write = tc_signature_cost_send(cost, from, to, sim->now_ns, bytes);
    const uint64_t sending_ns =
        tc_link_sending_ns(links, from, to, write.signed_ns, write.bytes, free_ns, &sim->uplink_free_ns[from]);
    const uint64_t loss_ns =
        tc_link_loss_ns(links, from, to, latency_ns, write.bytes, draw_key(sim, DRAW_LOSS, from, to, k));
    return tc_signature_cost_receive(cost, &write, write.signed_ns + sending_ns + latency_ns + loss_ns) - sim->now_ns;
}

/* ---- clocks ---- */

uint64_t tc_sim_local_ns(const struct tc_sim *sim, uint16_t node, uint64_t now_ns)
{
    const struct tc_sim_clock *clock = &sim->config.clocks[node];
    const int64_t drift_ns =
        (int64_t)(now_ns / 1000000) * clock->drift_ppm + (int64_t)(now_ns % 1000000) * clock->drift_ppm / 1000000;
    return clock->offset_ns + (uint64_t)((int64_t)now_ns + drift_ns);
}

uint64_t tc_sim_global_ns(const struct tc_sim *sim, uint16_t node, uint64_t local_ns)
{
    const struct tc_sim_clock *clock = &sim->config.clocks[node];
    if (local_ns == TC_NEVER_NS)
        return TC_NEVER_NS;
    if (local_ns <= clock->offset_ns)
        return 0;
    uint64_t at_ns = local_ns - clock->offset_ns;
    if (clock->drift_ppm == 0)
        return at_ns;
    at_ns = (uint64_t)((int64_t)(at_ns / (uint64_t)(1000000 + clock->drift_ppm)) * 1000000);
    while (tc_sim_local_ns(sim, node, at_ns) < local_ns) {
        const uint64_t missing_ns = local_ns - tc_sim_local_ns(sim, node, at_ns);
        at_ns += missing_ns / 2 + 1;
    }
    return at_ns;
}
