/* Exactly once: a replica applies a client's operation (client, timestamp) at one sequence number only. Lines for
 * replayed or transferred operations, and a line printed again after a restart, are no second execution. A line at or
 * below a transferred state is one, because that state contains the operation. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/table.h"
#include "proxy/base/random.h"

#define WINDOW 32768 /* operations remembered */

struct row {
    uint64_t timestamp, sequence;
    uint64_t nodes[TC_REPLICAS_MAX / 64]; /* replicas that applied it at `sequence` */
    uint16_t client;
    bool breached;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_table *rows;
    uint64_t operations;
    /* highest sequence number of a transferred state: it contains all operations up to there; 0 none */
    uint64_t transferred[TC_REPLICAS_MAX];
    bool again[TC_REPLICAS_MAX]; /* reported already */
};

static bool exactly_once_init(struct tc_oracle *o)
{
    o->rows = tc_table_new(WINDOW, sizeof(struct row));
    return o->rows != NULL;
}

static void exactly_once_release(struct tc_oracle *o)
{
    tc_table_free(o->rows);
}

static void report_second_execution(struct tc_oracle *o, const struct tc_observation *observation,
                                    const struct row *row)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_exactly_once, observation->time_ns, "applied-twice");
    tc_nodeset_add(&f.suspects, observation->node);
    f.has_sequence = true;
    f.sequence = observation->executed.sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s applied request %" PRIu64 " of %s twice: at sequence %s and at sequence %s",
                tc_say_who(observation->node).text, row->timestamp, tc_say_who(row->client).text,
                tc_say_number(row->sequence).text, tc_say_number(observation->executed.sequence).text);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64 " names it as fresh again", observation->executed.sequence);
    o->env->report(o->env->judge, &f);
}

static void report_after_transfer(struct tc_oracle *o, const struct tc_observation *observation,
                                  const struct tc_operation *op)
{
    struct tc_finding f;
    o->again[observation->node] = true;
    tc_finding_begin(&f, &tc_oracle_exactly_once, observation->time_ns, "applied-after-transfer");
    tc_nodeset_add(&f.suspects, observation->node);
    f.has_sequence = true;
    f.sequence = observation->executed.sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s applied request %" PRIu64 " of ", tc_say_who(observation->node).text, op->timestamp);
    tc_text_add(&t, "%s at sequence %s, though the state of sequence %s that it received contains it already",
                tc_say_who(op->client).text, tc_say_number(observation->executed.sequence).text,
                tc_say_number(o->transferred[observation->node]).text);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64 " names it as fresh", observation->executed.sequence);
    o->env->report(o->env->judge, &f);
}

static void check_execution(struct tc_oracle *o, const struct tc_observation *observation,
                            const struct tc_operation *op)
{
    uint64_t key = tc_random_mix(op->client, op->timestamp);
    uint64_t sequence = observation->executed.sequence;
    uint16_t node = observation->node;
    bool fresh;
    struct row *row = tc_table_put(o->rows, key, &fresh);
    if (fresh) {
        row->client = op->client;
        row->timestamp = op->timestamp;
        row->sequence = sequence;
        o->operations++;
    }
    if (row->client != op->client || row->timestamp != op->timestamp)
        return;
    uint64_t bit = UINT64_C(1) << (node % 64);
    if (row->sequence == sequence) {
        row->nodes[node / 64] |= bit;
    } else if ((row->nodes[node / 64] & bit) && !row->breached) {
        row->breached = true;
        report_second_execution(o, observation, row);
    }
}

static void exactly_once_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint16_t node = observation->node;
    const uint64_t sequence = observation->executed.sequence;
    if (!tc_oracle_judges(o->env, node))
        return;
    if (observation->executed.origin == TC_EXEC_TRANSFERRED && node < TC_REPLICAS_MAX &&
        sequence > o->transferred[node])
        o->transferred[node] = sequence;
    if (observation->executed.origin != TC_EXEC_EXECUTED)
        return;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++) {
        const struct tc_operation *op = &observation->executed.operations[i];
        if (op->fresh && node < TC_REPLICAS_MAX && sequence <= o->transferred[node] && !o->again[node])
            report_after_transfer(o, observation, op);
        if (op->fresh)
            check_execution(o, observation, op);
    }
}

static void exactly_once_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->operations;
    snprintf(result->unit, sizeof result->unit, "requests");
    if (!o->env->has_executions) {
        tc_oracle_not_judged(result, "no replica reports its decisions");
        return;
    }
    if (o->operations == 0) {
        tc_oracle_not_judged(result, "no replica reported which requests its decisions contain");
        return;
    }
    snprintf(result->reason, sizeof result->reason, "%s requests", tc_say_number(o->operations).text);
}

const struct tc_oracle_class tc_oracle_exactly_once = {
    .name = "exactly-once",
    .summary = "no correct replica applies a client's request twice",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED),
    .size = sizeof(struct tc_oracle),
    .init = exactly_once_init,
    .observe = exactly_once_observe,
    .finish = exactly_once_finish,
    .release = exactly_once_release,
};
