/* Deduplication of executions that have two sources: a node's output and its replies to queries. The first report is
 * used, the second only compared with it. */
#include "internal.h"
#include "upgrade.h"

#include "proxy/base/names.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FACTS_MAX 1024 /* executions remembered for each node */

struct fact {
    uint64_t sequence;
    struct tc_value value;
    uint8_t sources; /* enum tc_live_channel, combined; 0: empty entry */
};

struct tc_live_dedup {
    struct fact facts[TC_REPLICAS_MAX][FACTS_MAX]; /* indexed by sequence modulo FACTS_MAX */
    uint64_t top[TC_REPLICAS_MAX];
    bool gap[TC_REPLICAS_MAX]; /* tc_live_dedup_gap */
};

/* The log of an external node does not show restarts; a process that turncoat started has an incarnation. */
static bool has_logs(const struct tc_live *live)
{
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        if (live->config.log_paths[i])
            return true;
    return false;
}

int tc_live_dedup_open(struct tc_live *live, struct tc_error *err)
{
    const struct tc_live_feed *feed = &live->config.feed;
    if (!feed->open && !has_logs(live))
        return 0;
    live->dedup = calloc(1, sizeof *live->dedup); /* pages of absent nodes are never touched */
    if (!live->dedup)
        return tc_error_set(err, TC_EMEMORY, "no memory for the nodes' executions");
    return feed->open ? feed->open(feed->self, live->loop, err) : 0;
}

void tc_live_dedup_gap(struct tc_live *live, uint16_t node)
{
    if (live->dedup && node < TC_REPLICAS_MAX)
        live->dedup->gap[node] = true;
}

void tc_live_dedup_free(struct tc_live *live)
{
    if (live->config.feed.close)
        live->config.feed.close(live->config.feed.self);
    free(live->dedup);
}

static void note_contradiction(struct tc_live *live, const struct tc_observation *o, const struct fact *fact)
{
    char before[65], now[65];
    const bool asked = (fact->sources & TC_LIVE_FROM_QUERY) != 0;
    tc_live_note(live, TC_NOTE_NODE, o->node, "replica %u contradicts itself at sequence %llu: it %s %s and %s %s",
                 (unsigned)o->node, (unsigned long long)o->executed.sequence, asked ? "answered" : "printed",
                 tc_value_text(&fact->value, 8, before), asked ? "printed" : "answered",
                 tc_value_text(&o->executed.value, 8, now));
}

/* The origin of a line after a gap in the node's log. Higher decisions follow those that it fetched. A decision that it
 * printed before is printed again when its journal is replayed, unless its contents differ. */
static enum tc_execution_origin classify_after_gap(struct tc_live_dedup *dedup, const struct tc_observation *o,
                                                   bool same)
{
    const uint64_t sequence = o->executed.sequence, top = dedup->top[o->node];
    if (!dedup->gap[o->node] || top == 0 || o->executed.origin != TC_EXEC_EXECUTED)
        return o->executed.origin;
    if (sequence <= top)
        return same ? TC_EXEC_REPLAYED : o->executed.origin;
    dedup->gap[o->node] = false;
    return sequence > top + 1 ? TC_EXEC_TRANSFERRED : o->executed.origin;
}

/* The time of a decision is observed by itself, because it may come only with the second report. */
static void observe_time(struct tc_live *live, const struct tc_observation *execution)
{
    struct tc_observation o = {.kind = TC_OBS_CLOCK, .node = execution->node, .peer = TC_NODE_NONE, .text = ""};
    o.time_ns = execution->time_ns;
    o.clock.sequence = execution->executed.sequence;
    o.clock.carried_ns = execution->executed.time_ns;
    o.clock.true_ns = (int64_t)tc_clock_ns(CLOCK_REALTIME);
    tc_backlog_flush(&live->backlog, &live->config.sink);
    live->config.sink.observe(live->config.sink.self, &o);
}

bool tc_live_dedup_accept(struct tc_live *live, struct tc_observation *o, enum tc_live_channel source)
{
    if (o->kind == TC_OBS_EXECUTED && o->executed.time_ns != 0)
        observe_time(live, o);
    if (!live->dedup || o->kind != TC_OBS_EXECUTED || o->node >= TC_REPLICAS_MAX)
        return true;
    const uint64_t sequence = o->executed.sequence;
    struct fact *fact = &live->dedup->facts[o->node][sequence % FACTS_MAX];
    uint64_t *top = &live->dedup->top[o->node];
    if (fact->sources && fact->sequence == sequence) {
        const bool first_time = !(fact->sources & source);
        const bool same = fact->value.state == o->executed.value.state &&
                          memcmp(fact->value.bytes, o->executed.value.bytes, sizeof fact->value.bytes) == 0;
        if (first_time && !same) {
            note_contradiction(live, o, fact);
            o->executed.origin = TC_EXEC_REPLAYED; /* does not count as an execution, but is reported */
        }
        if (!first_time && source == TC_LIVE_FROM_OUTPUT)
            o->executed.origin = classify_after_gap(live->dedup, o, same);
        fact->sources |= (uint8_t)source;
        return !first_time || !same;
    }
    const struct fact *last = &live->dedup->facts[o->node][*top % FACTS_MAX];
    /* A node prints the decisions that it votes on, not those that it fetches to catch up, which only queries report.
     * When it resumes printing, the decisions in between are not missing. */
    if (source == TC_LIVE_FROM_OUTPUT && *top > 0 && last->sequence == *top && !(last->sources & TC_LIVE_FROM_OUTPUT) &&
        sequence > *top + 1)
        o->executed.origin = TC_EXEC_TRANSFERRED;
    if (source == TC_LIVE_FROM_OUTPUT)
        o->executed.origin = classify_after_gap(live->dedup, o, false);
    if (source == TC_LIVE_FROM_QUERY && sequence < *top) {
        if (fact->sources && fact->sequence > sequence)
            return false;                      /* older than the stored executions */
        o->executed.origin = TC_EXEC_REPLAYED; /* it has printed later decisions, and its log does not go back */
    }
    *fact = (struct fact){.sequence = sequence, .value = o->executed.value, .sources = (uint8_t)source};
    *top = sequence > *top ? sequence : *top;
    return true;
}

void tc_live_tell_fact(struct tc_live *live, const struct tc_observation *observation)
{
    struct tc_observation o = *observation;
    o.time_ns = tc_live_time_ns(live);
    if (!o.text)
        o.text = "";
    tc_live_upgrade_observe(live, &o);
    if (!live->status && tc_live_dedup_accept(live, &o, TC_LIVE_FROM_QUERY))
        tc_live_step(live, &(struct tc_event){.kind = TC_EV_OBSERVED, .node = o.node, .observation = &o});
}
