#include "ledger.h"

#include "proxy/base/nodeset.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

int tc_ledger_freeze(struct tc_ledger *ledger, const struct tc_nodeset *traitors, struct tc_error *err)
{
    if (ledger->frozen) {
        if (tc_nodeset_equal(&ledger->traitors, traitors))
            return 0;
        return tc_error_set(err, TC_EREFUSED, "the traitors were named when the attack began and cannot change");
    }
    uint32_t count = tc_nodeset_count_replicas(traitors);
    if (count > ledger->traitors_max)
        return tc_error_set(err, TC_EREFUSED,
                            "the attack names %u replica%s, the scenario allows %u; raise `traitors` in the "
                            "scenario if that is meant",
                            count, count == 1 ? " as traitor" : "s as traitors", ledger->traitors_max);
    ledger->traitors = *traitors;
    ledger->frozen = true;
    return 0;
}

int tc_ledger_weigh(const struct tc_ledger *ledger, const struct tc_protocol_env *env, struct tc_error *err)
{
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, TC_SEQUENCE_LATEST) : NULL;
    const bool has_groups = env->cluster && env->cluster->group_count > 0;
    for (uint32_t node = 0; set && !has_groups && node < env->cluster->n; node++)
        if (tc_nodeset_has(&ledger->traitors, node) && set->of[node] == 0)
            return tc_error_set(err, TC_EPOINTLESS,
                                "replica %u is to be the traitor, but it has no vote now (jailed, unbonded, or no "
                                "validator): nothing would be attacked; name one that votes",
                                node);
    if (ledger->beyond_meant || (!set && !has_groups) ||
        tc_bound_of(env, &ledger->traitors, TC_SEQUENCE_LATEST) != TC_BOUND_BEYOND)
        return 0;
    if (has_groups)
        return tc_error_set(err, TC_EPOINTLESS,
                            "one group has more traitors than it tolerates: what breaks then proves nothing; name "
                            "others, or say in the scenario how many `traitors` it allows");
    return tc_error_set(
        err, TC_EPOINTLESS,
        "the traitors have %.1f %% of the voting power, and no chain bears a third or more: what breaks "
        "then proves nothing; name others, or say in the scenario how many `traitors` it allows",
        100.0 * (double)tc_powers_sum(set, &ledger->traitors) / (double)set->total);
}

int tc_ledger_extend(struct tc_ledger *ledger, const struct tc_protocol_env *env, const struct tc_nodeset *added,
                     struct tc_error *err)
{
    struct tc_ledger extended = *ledger;
    struct tc_nodeset all = ledger->traitors;
    if (tc_nodeset_subset(added, &all))
        return 0;
    tc_nodeset_union(&all, added);
    extended.frozen = false;
    int rc = tc_ledger_freeze(&extended, &all, err);
    if (rc == 0)
        rc = tc_ledger_weigh(&extended, env, err);
    if (rc == 0)
        *ledger = extended;
    return rc;
}

bool tc_ledger_spares(const struct tc_ledger *ledger, uint32_t node, uint32_t kinds)
{
    return (ledger->punished_kinds & kinds) != 0 && node < TC_CLIENT_FIRST &&
           !tc_nodeset_has(&ledger->expendable, node);
}

int tc_ledger_ask_consent(const struct tc_ledger *ledger, const struct tc_nodeset *replicas, struct tc_error *err)
{
    char test[TC_ERROR_TEXT_MAX / 2] = "";
    uint32_t first = TC_NODE_NONE;
    size_t len = 0;
    assert(ledger->cluster_path && !tc_nodeset_empty(replicas));
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++) {
        if (first == TC_NODE_NONE && tc_nodeset_has(replicas, node))
            first = node;
        if (len < sizeof test && (tc_nodeset_has(replicas, node) || tc_nodeset_has(&ledger->expendable, node)))
            len += (size_t)snprintf(test + len, sizeof test - len, "%sid == %u", len > 0 ? " or " : "", node);
    }
    const char *ending = strrchr(ledger->cluster_path, '.'); /* a directory of homes, or a Compose file, has no room */
    const char *file = ending && strcmp(ending, ".lua") == 0
                           ? ledger->cluster_path
                           : "a cluster file, such as that of 'turncoat discover --write FILE'";
    return tc_error_set(
        err, TC_EUNSUPPORTED,
        "the attack signs what can get replica %u punished for good, and it is not `expendable`. To allow "
        "that, write this line into %s%s:\n  expendable = function(id) return %s end,",
        first, file, tc_nodeset_empty(&ledger->expendable) ? "" : ", in place of the present `expendable`", test);
}

static bool is_traitor(const struct tc_ledger *ledger, uint32_t node)
{
    return ledger->frozen && tc_nodeset_has(&ledger->traitors, node);
}

int tc_ledger_permit(struct tc_ledger *ledger, uint32_t node, uint32_t kinds, struct tc_error *err)
{
    if (!is_traitor(ledger, node))
        return tc_error_set(
            err, TC_EREFUSED,
            "node %u is no traitor: nothing may be signed in its name. Name it in `traitors`, or call c:betray", node);
    if (!tc_ledger_spares(ledger, node, kinds))
        return 0;
    tc_nodeset_add(&ledger->refused, node);
    return tc_ledger_ask_consent(ledger, &ledger->refused, err);
}

void tc_ledger_record(struct tc_ledger *ledger, uint32_t node)
{
    if (is_traitor(ledger, node))
        tc_nodeset_add(&ledger->signed_for, node);
}

int tc_ledger_sign(struct tc_ledger *ledger, uint32_t node, struct tc_error *err)
{
    const int rc = tc_ledger_permit(ledger, node, TC_LEDGER_ANY_KIND, err);
    if (rc == 0)
        tc_ledger_record(ledger, node);
    return rc;
}
