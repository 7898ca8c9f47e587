/* State digest: at equal sequence numbers correct replicas are in equal states. Compares the state digests of
 * execution lines and of stable checkpoints. */
#include <stdio.h>

#include "oracles/facts/executions.h"
#include "oracles/facts/oracles.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t compared;
    enum tc_how joined_by[TC_REPLICAS_MAX]; /* TC_HOW_ANY: the replica has not joined */
};

static void report_digests(struct tc_oracle *o, const struct tc_observation *observation,
                           const struct tc_precedent *earlier, uint64_t sequence, const struct tc_value *state)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_state_digest, observation->time_ns,
                     observation->kind == TC_OBS_STABLE ? "checkpoints-differ" : "states-differ");
    tc_nodeset_add(&f.suspects, observation->node);
    tc_nodeset_add(&f.suspects, earlier->witness.node);
    f.has_sequence = true;
    f.sequence = sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "after sequence %s the state of %s is ", tc_say_number(sequence).text,
                tc_say_who(earlier->witness.node).text);
    tc_text_value_unlike(&t, &earlier->executed->state, state);
    tc_text_add(&t, ", that of %s ", tc_say_who(observation->node).text);
    tc_text_value_unlike(&t, state, &earlier->executed->state);
    const uint16_t joiner = o->joined_by[observation->node] ? observation->node : earlier->witness.node;
    if (o->joined_by[joiner])
        tc_text_add(&t, "; %s had joined %s", tc_say_who(joiner).text,
                    o->joined_by[joiner] == TC_HOW_SNAPSHOT ? "by a snapshot" : "later");
    t = tc_finding_fact(&f, earlier->witness.time_ns, earlier->witness.node);
    tc_text_add(&t, "state ");
    tc_text_value_unlike(&t, &earlier->executed->state, state);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "state ");
    tc_text_value_unlike(&t, state, &earlier->executed->state);
    o->env->report(o->env->judge, &f);
}

static void state_digest_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_execution_report *report = tc_executions_current(o->env->executions);
    if (observation->kind == TC_OBS_NODE_UP && observation->joins_by && observation->node < TC_REPLICAS_MAX)
        o->joined_by[observation->node] = observation->joins_by;
    if (!report || report->executed.state.state != TC_VALUE_BYTES)
        return;
    const enum tc_aspect aspect = observation->kind == TC_OBS_STABLE ? TC_ASPECT_CHECKPOINT : TC_ASPECT_STATE;
    struct tc_precedent earlier;
    if (!tc_executions_find_precedent(o->env->executions, report->fact.sequence, aspect, &earlier))
        return;
    o->compared++;
    if (!earlier.is_disputed && !tc_values_equal(&earlier.executed->state, &report->executed.state))
        report_digests(o, observation, &earlier, report->fact.sequence, &report->executed.state);
}

static void state_digest_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "states");
    if (o->compared == 0) {
        tc_oracle_not_judged(result, "no two correct replicas reported the digest of one state");
        return;
    }
    snprintf(result->reason, sizeof result->reason, "%s states compared with another replica's",
             tc_say_number(o->compared).text);
}

const struct tc_oracle_class tc_oracle_state_digest = {
    .name = "state-digest",
    .summary = "correct replicas are in equal states at equal sequence numbers",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_STABLE) | TC_OBS_BIT(TC_OBS_NODE_UP),
    .binds_wiped = true,
    .size = sizeof(struct tc_oracle),
    .observe = state_digest_observe,
    .finish = state_digest_finish,
};
