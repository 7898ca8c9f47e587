/* The checks of an attack's script (c:check): one that is broken is a violation like any other. The judge lists each
 * check as a claim. */
#include <stdio.h>

#include "oracles/facts/oracles.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t reports;
};

static void checks_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct tc_finding f;
    o->reports += observation->check.outcome != TC_OPEN;
    if (observation->check.outcome != TC_BROKEN)
        return;
    tc_finding_begin(&f, &tc_oracle_checks, observation->time_ns);
    snprintf(f.cause, TC_NAME_MAX, "%s", observation->check.name); /* as long as the name of its claim */
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s%s%s", observation->check.name, *observation->text ? ": " : "", observation->text);
    t = tc_finding_fact(&f, observation->time_ns, TC_NODE_NONE);
    tc_text_add(&t, "the attack reported its check '%s' as broken", observation->check.name);
    o->env->report(o->env->judge, &f);
}

static void checks_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->reports;
    snprintf(result->unit, sizeof result->unit, "reports of checks");
    result->foreign = o->reports == 0;
    if (o->reports == 0)
        tc_oracle_not_judged(result, "the attack's script completed no check with c:check");
}

const struct tc_oracle_class tc_oracle_checks = {
    .name = "checks",
    .summary = "no check that the attack's script makes with c:check is broken",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_CHECK),
    .size = sizeof(struct tc_oracle),
    .observe = checks_observe,
    .finish = checks_finish,
};
