/* The checks of an attack's script (c:check): one that is broken is a violation like any other. The judge lists each
 * check as a claim. */
#include <stdio.h>
#include <string.h>

#include "oracles/facts/oracles.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t reports;
};

/* Adds what c:must expected, as in " to be one for another value than". Words with digits or "…" are values or nodes.
 */
static void add_expectation(const char *text, struct tc_text *t)
{
    const char *at = strstr(text, " to be "), *end = strstr(text, ", but ");
    while (at && end && at < end) {
        const size_t len = 1 + strcspn(at + 1, " ,");
        if (len > 1 && strcspn(at, "0123456789…") >= len)
            tc_text_add(t, "%.*s", (int)len, at);
        at += len;
    }
}

/* A broken step says "lock.lua:12 forbids a prepare of view 1 by replica 2, but …". Its signature keeps the script and
 * the pattern, but not the line, the values and the nodes. Views and sequence numbers count from the slot under test.
 */
static void sign_step(struct tc_finding *f, const char *text)
{
    static const char *const ends[] = {",", " (", " for ", " signed by ", " by ", " from ", " to ", " within "};
    const char *line = strstr(text, ".lua:"), *name = line;
    const char *pattern = line ? strchr(line, ' ') : NULL;
    if (!pattern)
        return;
    while (name > text && name[-1] != '/')
        name--;
    const char *end = pattern + strlen(pattern);
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        const char *found = strstr(pattern, ends[i]);
        end = found && found < end ? found : end;
    }
    struct tc_text t = tc_text_begin(f->signature, sizeof f->signature);
    tc_text_add(&t, "steps/%.*s%.*s", (int)(line - name), name, (int)(end - pattern), pattern);
    add_expectation(end, &t);
}

static void checks_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct tc_finding f;
    o->reports += observation->check.outcome != TC_OPEN;
    if (observation->check.outcome != TC_BROKEN)
        return;
    tc_finding_begin(&f, &tc_oracle_checks, observation->time_ns, "");
    snprintf(f.cause, TC_NAME_MAX, "%s", observation->check.name); /* as long as the name of its claim */
    if (strcmp(f.cause, "steps") == 0)
        sign_step(&f, observation->text);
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
