/* Memory that grows with every message that a replica is sent.
 *
 * Only frames between two steps of the cluster (an execution or a change of view at any replica) count, so the growth
 * is not that of the log or of the state. The replica's heap is compared after N, 2N and 4N of them, where N is more
 * than a window has messages. Memory with a limit has stopped growing by then; memory without one grows twice as much
 * in the second interval as in the first, also if it is an array that doubles.
 *
 * N is measured by one peer, and many peers together send more for one window. So the intervals go on doubling, and
 * are judged only once a single peer has sent 3N frames.
 *
 * A heap with a limit may also rise and fall, as when a replica that lags drops its log at each checkpoint. So
 * growth that is smaller than the largest fall after N frames is not judged.
 *
 * A violation needs 1,024 such frames (more with a window of 64 or more), and a growth of at least 4 bytes for each.
 * Growth with each decision or view is not seen, and neither is an arena that is never reset. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "proxy/base/noun.h"

#define FRAME_BYTES_MIN 4 /* growth for each frame that is reported */

struct flood {
    uint64_t step;         /* the cluster's, when it began */
    uint64_t frames;       /* since then */
    uint64_t mark;         /* frames of the next comparison; 0: there is no further one */
    uint64_t bytes, grown; /* at the last comparison; the growth before it, 0 if there was none */
    uint64_t peak, fall;   /* in bytes: the largest heap since N; the largest drop from such a peak */
    bool is_judged;
    uint32_t samples[TC_NODES_MAX]; /* for each peer, the measurements that fell on one of its frames */
    uint64_t samples_most;          /* the largest of them */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t step, compared; /* steps of the cluster; floods that were long enough */
    struct flood floods[TC_REPLICAS_MAX];
};

static void memory_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    o->step++;
}

static void report_growth(struct tc_oracle *o, const struct flood *flood, const struct tc_meter *meter)
{
    struct tc_finding f;
    const uint64_t grown = meter->memory.bytes - flood->bytes;
    tc_finding_begin(&f, &tc_oracle_memory, meter->time_ns, "growth");
    tc_nodeset_add(&f.suspects, meter->node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "the memory of replica %u grows by %" PRIu64 " bytes with each message", meter->node,
                grown / (flood->frames / 2));
    if (meter->memory.type)
        tc_text_add(&t, ", such as the %s from ", tc_noun_of_type(meter->memory.type).text);
    else
        tc_text_add(&t, " from ");
    tc_text_add(&t, "%s", tc_say_who(meter->memory.peer).text);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it kept %s more bytes after %" PRIu64 " messages, and another %s",
                tc_say_number(flood->grown).text, flood->frames / 4, tc_say_number(grown).text);
    tc_text_add(&t, " after the next %" PRIu64 ", while no replica decided or changed its view", flood->frames / 2);
    t = tc_finding_message(&f, meter->time_ns, meter->memory.peer, meter->node, TC_NODE_NONE, meter->memory.frame,
                           false);
    tc_text_add(&t, "the last of these messages");
    o->env->report(o->env->judge, &f);
}

static void memory_meter(struct tc_oracle *o, const struct tc_meter *meter)
{
    if (meter->kind != TC_METER_MEMORY || !tc_oracle_judges(o->env, meter->node))
        return;
    struct flood *flood = &o->floods[meter->node];
    const uint64_t first = tc_meter_flood_frames(o->env->protocol_env.cluster->window) / 4;
    if (flood->step != o->step + 1) {
        *flood = (struct flood){.step = o->step + 1, .mark = first};
        return;
    }
    flood->frames += TC_METER_FRAMES;
    if (meter->memory.peer < TC_NODES_MAX && ++flood->samples[meter->memory.peer] > flood->samples_most)
        flood->samples_most++;
    const uint64_t bytes = meter->memory.bytes;
    if (bytes > flood->peak || flood->frames <= first)
        flood->peak = bytes;
    if (flood->peak - bytes > flood->fall)
        flood->fall = flood->peak - bytes;
    if (flood->frames != flood->mark)
        return;
    const uint64_t grown = flood->mark > first && bytes > flood->bytes ? bytes - flood->bytes : 0;
    const bool is_growing =
        flood->grown > 0 && 2 * grown >= 3 * flood->grown && grown >= flood->frames / 2 * FRAME_BYTES_MIN;
    const bool is_unclear = is_growing && flood->grown <= flood->fall;
    const bool is_judged = flood->samples_most * TC_METER_FRAMES >= 3 * first && !is_unclear;
    const bool is_unbounded = is_judged && is_growing;
    if (is_unbounded)
        report_growth(o, flood, meter);
    flood->mark = is_unbounded ? 0 : 2 * flood->mark;
    flood->bytes = bytes;
    flood->grown = grown;
    o->compared += is_judged && !flood->is_judged;
    flood->is_judged |= is_judged;
}

static void memory_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "floods");
    result->foreign = o->compared == 0;
    if (o->compared == 0)
        tc_oracle_not_judged(result, "no replica was flooded with messages between two decisions");
}

const struct tc_oracle_class tc_oracle_memory = {
    .name = "memory",
    .summary = "a replica's memory does not grow with each message of a flood (simulation)",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_VIEW) | TC_OBS_BIT(TC_OBS_NODE_UP),
    .needs_simulation = true,
    .size = sizeof(struct tc_oracle),
    .observe = memory_observe,
    .meter = memory_meter,
    .finish = memory_finish,
};
