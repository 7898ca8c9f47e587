/* The record of a hunt's findings. It depends on the numbers of the runs, and not on the order in which they end.
 *
 * On processes, findings are told apart by their oracle and their cause. The cause depends on the oracle:
 *
 *   justification      the rule
 *   crashes            the innermost frames of the panic, and whether the last two numbers of its message rise, which
 *                      tells a value that is too low from a value that is too high. Without frames: the message
 *                      without its numbers, the signal or the exit code.
 *   bounded-recovery   whether replicas asked for a view change during the halt, or even went through three views with
 *                      proposals, whether a replica was down, and whether a replica had been restarted
 *   others             whether a replica had been restarted
 *
 * Crashes that differ only in their callers become one finding if their shrunk faults are alike. What follows a fork in
 * the same run is not counted, and neither is a halt after a crash. */
#include "parent.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

_Static_assert(TC_HUNT_ORACLES_MAX <= 64, "the violated oracles of a run are one word");

static bool is_listed(const struct tc_hunt *hunt, const struct tc_outcome_finding *finding)
{
    for (uint32_t i = 0; i < hunt->unprovoked_count; i++)
        if (strcmp(hunt->unprovoked[i].oracle, finding->oracle) == 0 &&
            strcmp(hunt->unprovoked[i].rule, finding->rule) == 0)
            return true;
    return false;
}

/* The list is as long as that of the groups, so a finding beyond it is counted as lost. */
void tc_findings_add_unprovoked(struct tc_hunt *hunt, const struct tc_outcome_finding *finding)
{
    if (hunt->unprovoked_count < TC_HUNT_GROUPS_MAX && !is_listed(hunt, finding))
        hunt->unprovoked[hunt->unprovoked_count++] = *finding;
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

struct tc_hunt_group *tc_findings_count(struct tc_hunt *hunt, uint64_t index, const struct tc_outcome_finding *finding,
                                        double seconds)
{
    assert(index != TC_HUNT_NEVER);
    struct tc_hunt_result *r = hunt->result;
    const uint32_t strategy = tc_hunt_strategy(hunt->request, index);
    const bool is_unprovoked = tc_findings_is_unprovoked(hunt, finding);
    struct tc_hunt_group *g = tc_hunt_group(r, finding->oracle, finding->rule);
    if (!g) {
        r->groups_lost++;
        return NULL;
    }
    const bool is_earliest = index < g->all.index;
    if (is_earliest) {
        snprintf(g->strategy, sizeof g->strategy, "%s", r->strategies[strategy].name);
        g->has_rule = finding->has_rule;
        g->seed = tc_hunt_seed(hunt->request->seed, index);
    }
    /* Once a run is confirmed or shrunk, it describes the group. */
    if (is_earliest && g->cause == TC_HUNT_UNKNOWN && g->confirmed == 0) {
        snprintf(g->text, sizeof g->text, "%s", finding->text);
        snprintf(g->because, sizeof g->because, "%s", finding->because);
        g->is_unprovoked = is_unprovoked;
        g->shrunk_in = index;
    }
    if (!is_unprovoked && index < g->provoked_in)
        g->provoked_in = index;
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
            groups += r->groups[k].provoked_in <= index;
        if (index < hunt->limit && groups >= hunt->request->stop_after)
            hunt->limit = index + 1;
    }
}
