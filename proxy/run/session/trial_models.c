/* Applies the links of the cluster, and the scenario's network, disks and clocks, to the simulation's defaults. */
#include "trial.h"

#include <string.h>

void tc_trial_links(const struct tc_links_spec *spec, struct tc_sim_config *to)
{
    const struct tc_link_latency before = to->network.links.latency;
    if (!spec->given)
        return;
    to->network.links = spec->conditions;
    if (!spec->has_latency)
        to->network.links.latency = before;
}

/* Without a latency, the network keeps what it does not set. */
static void keep_links(const struct tc_link_conditions *before, struct tc_link_conditions *links)
{
    const struct tc_link_conditions given = *links;
    *links = *before;
    if (given.bandwidth_bytes_per_s)
        links->bandwidth_bytes_per_s = given.bandwidth_bytes_per_s;
    if (given.uplink_bytes_per_s)
        links->uplink_bytes_per_s = given.uplink_bytes_per_s;
    if (given.loss)
        links->loss = given.loss;
    if (given.pair_count) {
        links->pair_count = given.pair_count;
        memcpy(links->pairs, given.pairs, sizeof links->pairs);
    }
}

void tc_trial_models(const struct tc_world_spec *spec, struct tc_sim_config *to)
{
    if (spec->has_network) {
        const struct tc_link_conditions before = to->network.links;
        to->network = spec->network;
        if (!spec->has_latency)
            keep_links(&before, &to->network.links);
    }
    if (spec->has_disk) {
        const struct tc_sim_disk before = to->disk;
        to->disk = spec->disk;
        if (!spec->has_sync) {
            to->disk.sync_min_ns = before.sync_min_ns;
            to->disk.sync_max_ns = before.sync_max_ns;
        }
    }
    if (spec->has_clocks)
        memcpy(to->clocks, spec->clocks, sizeof to->clocks);
}
