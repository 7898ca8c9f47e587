/* The record of a hunt's findings. It depends on the numbers of the runs, and not on the order in which they end.
 *
 * Findings with the same identity (oracles/facts/identity.h) form a group. Whether one is known decides only whether it
 * is examined, and whether it counts for --stop-after. The search does not depend on it. */
#include "parent.h"

#include "oracles/judge/live.h"
#include "reports/findings/known.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define KNOWN_GROUPS_MAX (TC_HUNT_GROUPS_MAX / 2) /* the other places are kept for new findings */

_Static_assert(TC_HUNT_ORACLES_MAX <= 64, "the violated oracles of a run are one word");

static bool is_listed(const struct tc_hunt *hunt, const struct tc_outcome_finding *finding)
{
    for (uint32_t i = 0; i < hunt->unprovoked_count; i++)
        if (strcmp(hunt->unprovoked[i], finding->id) == 0)
            return true;
    return false;
}

/* The list is as long as that of the groups, so a finding beyond it is counted as lost. */
void tc_findings_add_unprovoked(struct tc_hunt *hunt, const struct tc_outcome_finding *finding)
{
    if (hunt->unprovoked_count < TC_HUNT_GROUPS_MAX && !is_listed(hunt, finding))
        memcpy(hunt->unprovoked[hunt->unprovoked_count++], finding->id, sizeof finding->id);
}

bool tc_findings_is_unprovoked(const struct tc_hunt *hunt, const struct tc_outcome_finding *finding)
{
    return finding->is_unprovoked || is_listed(hunt, finding);
}

void tc_findings_count_oracles(struct tc_hunt *hunt, uint64_t index, uint64_t violated)
{
    struct tc_hunt_result *r = hunt->result;
    const struct tc_protocol *protocol = tc_protocol_find(r->protocol);
    for (size_t i = 0; i < TC_HUNT_ORACLES_MAX && tc_oracle_at(protocol, i); i++) {
        if (!(violated >> i & 1))
            continue;
        struct tc_hunt_oracle *oracle = tc_hunt_oracle(r, tc_oracle_at(protocol, i)->name);
        if (oracle)
            tc_hunt_count(&oracle->seen, index, r->seconds);
    }
}

void tc_findings_add_waived(struct tc_hunt *hunt, uint64_t index, const struct tc_outcome_finding *finding)
{
    struct tc_hunt_waived waived = {.index = index};
    snprintf(waived.id, sizeof waived.id, "%s", finding->id);
    snprintf(waived.oracle, sizeof waived.oracle, "%s", finding->oracle);
    snprintf(waived.property, sizeof waived.property, "%s", tc_property_name(finding->property));
    snprintf(finding->has_rule ? waived.rule : waived.cause, TC_CAUSE_MAX, "%s", finding->rule);
    snprintf(waived.text, sizeof waived.text, "%s", finding->text);
    tc_hunt_add_waived(hunt->result, &waived);
}

void tc_findings_mark_known(struct tc_hunt_result *r)
{
    for (struct tc_hunt_group *g = r->groups; g < r->groups + r->group_count; g++)
        g->is_known = g->id[0] && tc_known_has(g->id);
}

/* The finding's group, which is added if there is room for it. */
static struct tc_hunt_group *place_finding(struct tc_hunt_result *r, const struct tc_outcome_finding *finding)
{
    const bool is_known = tc_known_has(finding->id);
    uint32_t known = 0;
    for (uint32_t i = 0; i < r->group_count; i++)
        known += r->groups[i].is_known;
    struct tc_hunt_group *g = tc_hunt_find_group(r, finding->id, finding->oracle, finding->rule);
    if (g || (is_known && known >= KNOWN_GROUPS_MAX))
        return g;
    g = tc_hunt_group(r, finding->id, finding->oracle, finding->rule);
    if (g)
        g->is_known = is_known;
    else if (!is_known)
        r->groups_lost++;
    return g;
}

void tc_findings_describe(struct tc_hunt_group *g, const struct tc_outcome_finding *finding)
{
    snprintf(g->property, sizeof g->property, "%s", tc_property_name(finding->property));
    snprintf(g->text, sizeof g->text, "%s", finding->text);
    snprintf(g->because, sizeof g->because, "%s", finding->because);
    snprintf(g->last_words, sizeof g->last_words, "%s", finding->last_words);
    g->mixes |= TC_MIX_BIT(finding->mix); /* a shrunk attack has fewer faults than the counted runs */
}

struct tc_hunt_group *tc_findings_count(struct tc_hunt *hunt, uint64_t index, const struct tc_outcome_finding *finding,
                                        double seconds)
{
    assert(index != TC_HUNT_NEVER);
    struct tc_hunt_result *r = hunt->result;
    const uint32_t strategy = tc_hunt_strategy(hunt->request, index);
    const bool is_unprovoked = tc_findings_is_unprovoked(hunt, finding);
    struct tc_hunt_group *g = place_finding(r, finding);
    if (!g)
        return NULL;
    const bool is_earliest = index < g->all.index;
    if (is_earliest) {
        snprintf(g->strategy, sizeof g->strategy, "%s", r->strategies[strategy].name);
        snprintf(g->rule, sizeof g->rule, "%s", finding->rule);
        g->has_rule = finding->has_rule;
        g->seed = tc_hunt_seed(hunt->request->seed, index);
    }
    /* Once a run is confirmed or shrunk, it describes the group. */
    if (is_earliest && g->cause == TC_HUNT_UNKNOWN && g->confirmed == 0) {
        tc_findings_describe(g, finding);
        g->is_unprovoked = is_unprovoked;
        g->shrunk_in = index;
    }
    if (!is_unprovoked && index < g->provoked_in)
        g->provoked_in = index;
    g->mixes |= TC_MIX_BIT(finding->mix);
    tc_hunt_count(&g->all, index, seconds);
    tc_hunt_count(&g->by[strategy], index, seconds);
    assert(g->all.index <= g->provoked_in);
    return g;
}

void tc_findings_limit_runs(struct tc_hunt *hunt)
{
    const struct tc_hunt_result *r = hunt->result;
    for (uint32_t i = 0; hunt->request->stop_after > 0 && i < r->group_count; i++) {
        const uint64_t index = r->groups[i].provoked_in;
        uint32_t groups = 0;
        for (uint32_t k = 0; k < r->group_count; k++)
            groups += !r->groups[k].is_known && r->groups[k].provoked_in <= index;
        if (index < hunt->limit && groups >= hunt->request->stop_after)
            hunt->limit = index + 1;
    }
}
