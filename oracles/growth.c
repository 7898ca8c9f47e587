/* Memory, open files or data on disk that grow steadily under a flood, and not in the same seed without it. The trends
 * are those of facts/flood.h, and proxy/run/usage.c makes the control run. */
#include <stdio.h>

#include "oracles/facts/flood.h"
#include "oracles/facts/oracles.h"

static const struct {
    const char *cause, *name;
} resources[TC_FLOOD_RESOURCES] = {{"memory", "memory"}, {"files", "number of open files"}, {"disk", "data on disk"}};

struct tc_oracle {
    const struct tc_oracle_env *env;
    const struct tc_flood_samples *samples; /* NULL: the run has no processes */
};

static void growth_meter(struct tc_oracle *o, const struct tc_meter *meter)
{
    if (meter->kind == TC_METER_USAGE)
        o->samples = meter->samples;
}

static bool has_flood(const struct tc_oracle *o)
{
    return o->samples && o->samples->usage->flood_begin_ns != TC_NEVER_NS;
}

/* The time up to which the flood is examined. Until it is long, that advances only when its length has doubled. So
 * noise in the samples seldom changes its length, and the verdict is about the samples that ended it. */
static uint64_t find_examined_ns(const struct tc_usage *usage, uint64_t now_ns)
{
    const uint64_t end_ns = now_ns < usage->flood_end_ns ? now_ns : usage->flood_end_ns;
    for (uint64_t length_ns = TC_FLOOD_SHORT_NS; length_ns < TC_FLOOD_LONG_NS; length_ns *= 2)
        if (end_ns >= usage->flood_begin_ns + length_ns && end_ns < usage->flood_begin_ns + 2 * length_ns)
            return usage->flood_begin_ns + length_ns;
    return end_ns;
}

static bool growth_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns)
{
    if (phase != TC_RUN_DURING || !has_flood(o) || now_ns >= o->samples->usage->flood_begin_ns + TC_FLOOD_LONG_NS)
        return false;
    if (now_ns < o->samples->usage->flood_begin_ns + TC_FLOOD_SHORT_NS)
        return true;
    const enum tc_flood_trend trend =
        tc_flood_worst_trend(o->samples, find_examined_ns(o->samples->usage, now_ns), &o->env->faults->signed_for);
    return trend != TC_TREND_LEVEL && trend != TC_TREND_UNBOUNDED;
}

static void add_amount(struct tc_text *t, enum tc_resource resource, int64_t amount)
{
    if (resource == TC_RESOURCE_FILES)
        tc_text_add(t, "%s", tc_say_number((uint64_t)amount).text);
    else
        tc_usage_add_bytes(t, (uint64_t)amount);
}

static void add_change(struct tc_text *t, const struct tc_flood_levels *levels, uint16_t node,
                       enum tc_resource resource)
{
    tc_text_add(t, "from ");
    add_amount(t, resource, levels->of[node][resource][0]);
    tc_text_add(t, " to ");
    add_amount(t, resource, levels->of[node][resource][TC_FLOOD_QUARTERS]);
}

static void add_growth(struct tc_text *t, const struct tc_flood_levels *levels, uint16_t node,
                       enum tc_resource resource)
{
    tc_text_add(t, "the %s of replica %u grew ", resources[resource].name, node);
    add_change(t, levels, node, resource);
    tc_text_add(t, " in a flood of %.0f s", (double)levels->length_ns / 1e9);
}

static void report_growth(const struct tc_oracle *o, const struct tc_flood_levels *levels, uint16_t node,
                          enum tc_resource resource)
{
    struct tc_finding f;
    const uint64_t begin_ns = o->samples->usage->flood_begin_ns;
    tc_finding_begin(&f, &tc_oracle_growth, begin_ns + levels->length_ns, resources[resource].cause);
    tc_nodeset_add(&f.suspects, node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    add_growth(&t, levels, node, resource);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it did not level off; with the same seed and no flood, it went ");
    add_change(&t, o->samples->control, node, resource);
    for (uint32_t i = 0; i <= TC_FLOOD_QUARTERS; i++) {
        t = tc_finding_fact(&f, begin_ns + levels->length_ns / TC_FLOOD_QUARTERS * i, node);
        tc_text_add(&t, "%s: ", resources[resource].name);
        add_amount(&t, resource, levels->of[node][resource][i]);
        tc_text_add(&t, ", and without the flood ");
        add_amount(&t, resource, o->samples->control->of[node][resource][i]);
    }
    o->env->report(o->env->judge, &f);
}

static void judge_resource(const struct tc_oracle *o, const struct tc_flood_levels *levels, uint16_t node,
                           enum tc_resource resource, struct tc_oracle_result *result)
{
    const enum tc_flood_trend trend = tc_flood_trend(o->samples, levels, node, resource);
    if (trend == TC_TREND_UNBOUNDED && o->samples->control) {
        report_growth(o, levels, node, resource);
        return;
    }
    if (trend == TC_TREND_LEVEL || (trend == TC_TREND_RISING && levels->length_ns >= TC_FLOOD_LONG_NS) ||
        (trend == TC_TREND_UNKNOWN && result->status == TC_NOT_JUDGED))
        return;
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    result->status = TC_NOT_JUDGED;
    if (trend == TC_TREND_UNKNOWN) {
        tc_text_add(&t, "the %s of replica %u is not known for the whole flood%s", resources[resource].name, node,
                    o->samples->control ? ", or for the same seed without it" : "");
        return;
    }
    add_growth(&t, levels, node, resource);
    if (trend == TC_TREND_UNBOUNDED)
        tc_text_add(&t, ", but there is no run without the flood to compare it with");
    else
        tc_text_add(&t, ", and may yet level off: try --during %.0fs", (double)levels->length_ns / 1e9 * 4 + 4);
}

static void growth_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    struct tc_flood_levels levels;
    snprintf(result->unit, sizeof result->unit, "replicas without steady growth");
    if (!has_flood(o)) {
        result->foreign = true;
        tc_oracle_not_judged(result, "no process was flooded");
        return;
    }
    tc_flood_measure(o->samples->usage, find_examined_ns(o->samples->usage, now_ns), &levels);
    if (levels.length_ns < TC_FLOOD_SHORT_NS) {
        tc_oracle_not_judged(result, "the flood lasted less than the 16 s that show a trend");
        return;
    }
    if (tc_nodeset_empty(&o->samples->usage->flooded)) {
        tc_oracle_not_judged(result, "no message of the flood reached a replica");
        return;
    }
    result->status = TC_HOLDS;
    for (uint16_t node = 0; node < o->samples->usage->n; node++) {
        if (!tc_oracle_judges(o->env, node))
            continue;
        result->compared++;
        for (int resource = 0; resource < TC_FLOOD_RESOURCES; resource++)
            judge_resource(o, &levels, node, resource, result);
    }
}

const struct tc_oracle_class tc_oracle_growth = {
    .name = "growth",
    .summary = "a replica's memory, open files and data on disk level off under a flood",
    .property = TC_SAFETY,
    .size = sizeof(struct tc_oracle),
    .meter = growth_meter,
    .needs_time = growth_needs_time,
    .finish = growth_finish,
};
