/* A pace that collapses under harmless faults: duplicates, short delays, and votes of at most f replicas that are late
 * or lost. The simulation repeats the seed without them (proxy/run/session/watch.c). The run may take longer by the sum
 * of its delays, and by a few view timers for a timeout that comes by chance.
 *
 * A delay is short up to an eighth of the view timer. Requests must take three times as long, and four view timers
 * longer. A world with regions, bandwidth, loss, slow disks or a latency above an eighth of the view timer is not
 * judged. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"

#define FACTOR       3 /* on the time without the faults */
#define TIMEOUTS_MIN 4 /* view timers that must have been lost */

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t compared;
};

static void describe_count(struct tc_text *t, uint64_t count, const char *what, const char **before)
{
    if (count == 0)
        return;
    tc_text_add(t, "%s%s: %" PRIu64, *before, what, count);
    *before = ", ";
}

static void report_slowdown(struct tc_oracle *o, const struct tc_meter *meter, uint64_t due_ns)
{
    struct tc_finding f;
    const char *before = "the only faults were harmless; ";
    tc_finding_begin(&f, &tc_oracle_slowdown, meter->time_ns, "pace-collapsed");
    f.property = TC_SAFETY; /* a short delay makes its link faulty, which excuses no slowdown */
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "the pace collapsed: %" PRIu64 " requests took %s, and %s with the same seed without faults",
                meter->pace.operations, tc_say_duration(meter->time_ns).text, tc_say_duration(due_ns).text);
    t = tc_text_begin(f.because, sizeof f.because);
    describe_count(&t, meter->pace.repeated, "messages that were repeated", &before);
    describe_count(&t, meter->pace.withheld, "late or lost votes of at most f replicas", &before);
    describe_count(&t, meter->pace.delayed, "short delays", &before);
    t = tc_finding_fact(&f, meter->time_ns, TC_NODE_NONE);
    tc_text_add(&t, "without faults, %" PRIu64 " requests took ", meter->pace.calm_operations);
    tc_text_add(&t, "%s", tc_say_duration(meter->pace.calm_ns).text);
    o->env->report(o->env->judge, &f);
}

static void slowdown_meter(struct tc_oracle *o, const struct tc_meter *meter)
{
    if (meter->kind != TC_METER_PACE || meter->pace.calm_operations == 0)
        return;
    const uint64_t operations = meter->pace.operations > 0 ? meter->pace.operations : 1;
    const uint64_t due_ns = meter->pace.calm_ns / meter->pace.calm_operations * operations;
    const uint64_t took_ns = meter->time_ns > meter->pace.delayed_ns ? meter->time_ns - meter->pace.delayed_ns : 0;
    o->compared = operations;
    if (took_ns > FACTOR * due_ns && took_ns - due_ns > TIMEOUTS_MIN * o->env->protocol_env.cluster->view_timeout_ns)
        report_slowdown(o, meter, due_ns);
}

static void slowdown_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "requests");
    result->foreign = o->compared == 0;
    if (o->compared == 0)
        tc_oracle_not_judged(result, "it compares runs of the strategy stress that have harmless faults only");
}

const struct tc_oracle_class tc_oracle_slowdown = {
    .name = "slowdown",
    .summary =
        "harmless faults do not make the cluster three times slower than the same seed without them (simulation)",
    .property = TC_LIVENESS,
    .needs_simulation = true,
    .size = sizeof(struct tc_oracle),
    .meter = slowdown_meter,
    .finish = slowdown_finish,
};
