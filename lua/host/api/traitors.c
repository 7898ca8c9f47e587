#include "traitors.h"

#include "proxy/base/nodeset.h"

/* From best to worst. A run with a traitor that must be spared is refused, and the refusal names that replica. */
enum suitability { SUITABLE, HUB, SPARED, SPARED_HUB, UNSUITABLE };

static bool lacks_key(const struct tc_script *script, uint32_t node)
{
    return !script->protocol->signs_without_keys && script->env.keys && !tc_keyring_has_secret(script->env.keys, node);
}

/* Whether the replica votes, and the cluster tolerates it as Byzantine. */
static bool has_fitting_power(const struct tc_script *script, uint32_t node)
{
    const struct tc_powers *powers = script->env.powers;
    const struct tc_power_set *set = powers ? tc_powers_at(powers, TC_SEQUENCE_LATEST) : NULL;
    if (!set)
        return node < tc_cluster_voters(script->env.cluster);
    return set->of[node] > 0 && 3 * set->of[node] < set->total;
}

static enum suitability rate_traitor(const struct tc_script *script, uint32_t node)
{
    if (!has_fitting_power(script, node) || (tc_script_needs(&script->info, TC_NEEDS_KEYS) && lacks_key(script, node)))
        return UNSUITABLE;
    const bool is_hub = tc_nodeset_has(&script->layout->hubs, node);
    if (script->ledger && tc_ledger_spares(script->ledger, node, script->info.signed_kinds))
        return is_hub ? SPARED_HUB : SPARED;
    return is_hub ? HUB : SUITABLE;
}

uint16_t tc_traitors_choose(struct tc_script *script, const struct tc_nodeset *candidates, uint16_t wanted)
{
    const uint32_t n = script->env.cluster->n;
    enum suitability best = UNSUITABLE;
    uint16_t chosen = TC_NODE_NONE;
    for (uint32_t i = 0; i < n; i++) {
        const uint16_t node = (uint16_t)((wanted + i) % n);
        const enum suitability found = tc_nodeset_has(candidates, node) ? rate_traitor(script, node) : UNSUITABLE;
        if (found < best) {
            best = found;
            chosen = node;
        }
    }
    script->has_keyless_traitor |= chosen != TC_NODE_NONE && lacks_key(script, chosen);
    return chosen;
}

/* If no candidate is suitable, the run says what is wrong with the first. */
static uint16_t find_substitute(struct tc_script *script, const struct tc_nodeset *candidates)
{
    uint16_t node = tc_traitors_choose(script, candidates, 0);
    for (uint16_t first = 0; node == TC_NODE_NONE && first < TC_REPLICAS_MAX; first++)
        if (tc_nodeset_has(candidates, first))
            node = first;
    return node;
}

void tc_traitors_replace(struct tc_script *script, const struct tc_nodeset *candidates, struct tc_nodeset *named)
{
    const struct tc_nodeset unfit = tc_nodeset_without(named, candidates);
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++) {
        if (!tc_nodeset_has(&unfit, node))
            continue;
        const struct tc_nodeset left = tc_nodeset_without(candidates, named);
        const uint16_t substitute = find_substitute(script, &left);
        tc_nodeset_remove(named, node);
        if (substitute != TC_NODE_NONE)
            tc_nodeset_add(named, substitute);
    }
}

uint16_t tc_traitors_choose_victim(const struct tc_script *script, const struct tc_nodeset *traitors, uint16_t wanted)
{
    const struct tc_layout *layout = script->layout;
    const uint32_t voters = tc_cluster_voters(script->env.cluster);
    uint16_t hub = TC_NODE_NONE;
    if (!tc_nodeset_has(&layout->elsewhere, wanted) && !tc_nodeset_has(&layout->hubs, wanted))
        return wanted;
    for (uint32_t i = 0; i < voters; i++) {
        const uint16_t node = (uint16_t)((wanted + i) % voters);
        if (tc_nodeset_has(&layout->elsewhere, node) || tc_nodeset_has(traitors, node))
            continue;
        if (!tc_nodeset_has(&layout->hubs, node))
            return node;
        hub = hub == TC_NODE_NONE ? node : hub;
    }
    return hub == TC_NODE_NONE ? wanted : hub;
}

struct tc_nodeset tc_traitors_list_in_reach(const struct tc_script *script)
{
    struct tc_nodeset all = {0};
    for (uint32_t node = 0; node < script->env.cluster->n; node++)
        tc_nodeset_add(&all, node);
    return tc_nodeset_without(&all, &script->layout->elsewhere);
}
