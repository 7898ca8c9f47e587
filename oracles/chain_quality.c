/* Chain growth and quality: the number of blocks committed in a view, and the share of them that a correct leader
 * proposed (Niu & Feng: if a third of the replicas are Byzantine and fork the chain, growth may fall to 4/9 and quality
 * to 12/17).
 *
 * A measure: it is reported with its 95 % confidence interval. Only the scenario's thresholds (metrics chain_growth and
 * chain_quality) judge it. With fewer than 100 rotations of the leaders the interval is too wide, and the oracle does
 * not judge. It does not judge a protocol without parents in its proposals either. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/growth.h"
#include "oracles/facts/oracles.h"

#define ROTATIONS_MIN 100

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_growth growth;
};

static void chain_quality_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    tc_growth_observe(&o->growth, o->env->protocol, &o->env->protocol_env, &o->env->faults->signed_for, observation);
}

static void describe_share(struct tc_text *t, const char *name, struct tc_share share)
{
    tc_text_add(t, "%s %.3f (%.3f to %.3f)", name, share.value, share.low, share.high);
}

static void chain_quality_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    const struct tc_growth *growth = &o->growth;
    const uint64_t rotations = growth->views / tc_group_size(o->env->protocol_env.cluster);
    result->status = TC_HOLDS;
    result->compared = growth->views;
    snprintf(result->unit, sizeof result->unit, "views");
    if (!o->env->has_executions) {
        tc_oracle_not_judged(result, "no replica reports its decisions");
        return;
    }
    if (!o->env->protocol->parent) {
        tc_oracle_not_judged(result, "");
        struct tc_text why = tc_text_begin(result->reason, sizeof result->reason);
        tc_text_words(&why, o->env->protocol, "its proposals name no parents: there is no chain of views to measure");
        result->foreign = true;
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (rotations < ROTATIONS_MIN) {
        result->status = TC_NOT_JUDGED;
        tc_text_add(&t, "too few samples: %" PRIu64 " of %d rotations of the leaders", rotations, ROTATIONS_MIN);
        return;
    }
    describe_share(&t, "growth", tc_growth_share(growth->committed, growth->views));
    tc_text_add(&t, " blocks a view, ");
    describe_share(&t, "quality", tc_growth_share(growth->honest, growth->committed));
    tc_text_add(&t, " proposed by correct leaders, over %s views (95 %% confidence)",
                tc_say_number(growth->views).text);
}

const struct tc_oracle_class tc_oracle_chain_quality = {
    .name = "chain-quality",
    .summary = "measures blocks committed a view and the share that correct leaders proposed",
    .property = TC_MEASURE,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_VIEW),
    .size = sizeof(struct tc_oracle),
    .observe = chain_quality_observe,
    .finish = chain_quality_finish,
};
