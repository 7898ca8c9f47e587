#include "ledger.h"

#include "proxy/base/nodeset.h"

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

int tc_ledger_sign(struct tc_ledger *ledger, uint32_t node, struct tc_error *err)
{
    if (!ledger->frozen || !tc_nodeset_has(&ledger->traitors, node))
        return tc_error_set(err, TC_EREFUSED, "node %u is no traitor: nothing may be signed in its name", node);
    tc_nodeset_add(&ledger->signed_for, node);
    return 0;
}
