#include "resets.h"

#include <assert.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "proxy/base/order.h"
#include "proxy/base/words.h"

/* The causes that say only that the cluster or a replica has halted. */
static const char halts[] = "late-decision,not-deciding,not-voting";

static void set_pair(struct tc_nodeset sets[static TC_REPLICAS_MAX], uint16_t a, uint16_t b, bool is_set)
{
    (is_set ? tc_nodeset_add : tc_nodeset_remove)(&sets[a], b);
    (is_set ? tc_nodeset_add : tc_nodeset_remove)(&sets[b], a);
}

static void note_message(struct tc_resets *resets, const struct tc_message *m)
{
    if (m->from >= TC_REPLICAS_MAX || m->to >= TC_REPLICAS_MAX || m->statement_count == 0 ||
        m->statements[0].kind == TC_KIND_OTHER)
        return;
    resets->knows_messages = true;
    set_pair(resets->unused, m->from, m->to, false);
}

void tc_resets_observe(struct tc_resets *resets, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE) {
        if (observation->message.delivered)
            note_message(resets, observation->message.message);
        return;
    }
    assert(observation->kind == TC_OBS_LINK_UP || observation->kind == TC_OBS_LINK_DOWN);
    const uint16_t low = tc_min(observation->node, observation->peer),
                   high = tc_max(observation->node, observation->peer);
    if (high >= TC_REPLICAS_MAX)
        return;
    uint8_t *open = &resets->open[low][high];
    if (observation->kind == TC_OBS_LINK_UP) {
        *open += *open < UINT8_MAX;
        set_pair(resets->lost, low, high, false);
    } else if (observation->is_cut) {
        *open = 0;
        set_pair(resets->lost, low, high, true);
        set_pair(resets->unused, low, high, resets->knows_messages);
    } else if (*open > 0 && --*open == 0 && tc_nodeset_has(&resets->unused[low], high)) {
        set_pair(resets->lost, low, high, true);
    }
}

static bool is_halt(const struct tc_finding *finding)
{
    return finding->property == TC_LIVENESS && tc_list_has(halts, finding->cause);
}

/* The correct replicas that have lost so many correct peers that they reach no quorum. */
static struct tc_nodeset find_stranded(const struct tc_resets *resets, const struct tc_protocol_env *env,
                                       const struct tc_nodeset *faulty)
{
    struct tc_nodeset stranded = {0};
    for (uint32_t node = 0; node < env->cluster->n; node++) {
        struct tc_nodeset unreachable = resets->lost[node];
        if (tc_nodeset_has(faulty, node) || tc_nodeset_subset(&unreachable, faulty))
            continue;
        tc_nodeset_union(&unreachable, faulty);
        if (tc_bound_of(env, &unreachable, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND)
            tc_nodeset_add(&stranded, node);
    }
    return stranded;
}

void tc_resets_explain(const struct tc_resets *resets, const struct tc_protocol_env *env, struct tc_finding *finding)
{
    if (!is_halt(finding))
        return;
    const struct tc_nodeset *faulty = &finding->faults.liveness;
    const struct tc_nodeset stranded = find_stranded(resets, env, faulty);
    struct tc_nodeset absent = stranded;
    tc_nodeset_union(&absent, faulty);
    const bool halts_all = tc_bound_of(env, &absent, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND;
    const bool halts_suspects =
        !tc_nodeset_empty(&finding->suspects) && tc_nodeset_subset(&finding->suspects, &stranded);
    if (tc_nodeset_empty(&stranded) || !(halts_all || halts_suspects))
        return;
    char former[sizeof finding->because];
    memcpy(former, finding->because, sizeof former);
    tc_finding_set_cause(finding, "not-reconnected");
    struct tc_text t = tc_text_begin(finding->because, sizeof finding->because);
    tc_text_add(&t, "the attack reset connections when it cut their links, and %s did not reconnect to a quorum%s%s",
                tc_say_whos(&stranded).text, *former ? "; " : "", former);
}
