/* Total order: every correct replica's log is a prefix of every other's.
 *
 * With agreement on values this means: a replica executes sequence numbers one after another without a gap (after a
 * state transfer or a restart it may start elsewhere, but not at an earlier one with other contents), and at equal
 * sequence numbers it executed the same operations in the same order (batches expanded).
 *
 * Where sequence numbers have gaps by design, replicas may report different samples, such as their latest checkpoints.
 * A decision that a replica leaves out is then a breach only if it was a proposal on the wire, and all but f replicas
 * left out nothing. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/agreement.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/table.h"
#include "proxy/base/random.h"

#define NONE         UINT64_MAX
#define SEARCHES_MAX 64 /* of the vote store, for a decision that was left out */

struct row {
    struct tc_value value; /* of the batch; if it differs already, agreement reports it */
    uint64_t operations;   /* hash of the operations in order, of the first replica that executed it */
    uint32_t count;
    uint16_t node;
    bool breached;
    uint64_t before; /* of has_gaps: the sequence number that it executed before this one; NONE: unknown */
};

/* The end of a replica's log. */
struct log_end {
    uint64_t sequence, before; /* before: the one that preceded it in the same life; NONE: unknown */
    uint32_t incarnation;
    bool known; /* false until its first line, and again after a restart */
};

/* `node` executed `sequence` directly after `before`, and `witness` executed `omitted` in between. */
struct omission {
    uint64_t time_ns, sequence, before, omitted;
    uint16_t node, witness;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_table *rows;
    struct log_end ends[TC_REPLICAS_MAX];
    uint64_t compared;
    bool forked; /* agreement is breached: from that sequence number on there is no single order to compare with */
    uint64_t forked_from;
    uint64_t omissions;
    struct tc_nodeset omitters;
    struct omission proven; /* the first of a proposal, if has_proven */
    bool has_proven;
};

static bool total_order_init(struct tc_oracle *o)
{
    o->rows = tc_table_new(TC_SEQUENCES_COMPARED, sizeof(struct row));
    return o->rows != NULL;
}

static void total_order_release(struct tc_oracle *o)
{
    tc_table_free(o->rows);
}

static void begin_order_finding(struct tc_finding *f, const struct tc_observation *observation)
{
    tc_finding_begin(f, &tc_oracle_total_order, observation->time_ns);
    f->has_sequence = true;
    f->sequence = observation->executed.sequence;
    f->has_view = true;
    f->view = observation->executed.view;
    tc_nodeset_add(&f->suspects, observation->node);
}

static void report_gap(struct tc_oracle *o, const struct tc_observation *observation, uint64_t last)
{
    struct tc_finding f;
    begin_order_finding(&f, observation);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_who(&t, observation->node);
    tc_text_add(&t, " executed sequence ");
    tc_text_number(&t, observation->executed.sequence);
    if (observation->executed.sequence == last) {
        tc_text_add(&t, " twice");
    } else {
        tc_text_add(&t, " after sequence ");
        tc_text_number(&t, last);
        tc_text_add(&t,
                    observation->executed.sequence > last ? ": what lies between is missing" : ": its log went back");
    }
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64 ", incarnation %" PRIu32, observation->executed.sequence,
                observation->incarnation);
    o->env->report(o->env->judge, &f);
}

static void report_contents(struct tc_oracle *o, const struct tc_observation *observation, const struct row *row)
{
    struct tc_finding f;
    begin_order_finding(&f, observation);
    tc_nodeset_add(&f.suspects, row->node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "sequence ");
    tc_text_number(&t, observation->executed.sequence);
    tc_text_add(&t, ": ");
    tc_text_who(&t, observation->node);
    tc_text_add(&t, " executed %" PRIu32 " operations, and ", observation->executed.operation_count);
    tc_text_who(&t, row->node);
    tc_text_add(&t, " %" PRIu32 ": not the same ones in the same order", row->count);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64, observation->executed.sequence);
    o->env->report(o->env->judge, &f);
}

/* A line of a new incarnation may start anywhere, and so may a line for a transferred or replayed state. A late line
 * for an earlier sequence number (fetched to catch up, and reported by RPC after later ones were printed) does not move
 * the end back. */
static void check_order(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct log_end *end = &o->ends[observation->node];
    uint64_t sequence = observation->executed.sequence;
    /* A log on a full disk loses lines. */
    bool same_life = end->known && end->incarnation == observation->incarnation &&
                     (sequence <= end->sequence || !tc_nodeset_has(&o->env->faults->disk_failed, observation->node));
    const bool follows = o->env->protocol->has_gaps ? sequence > end->sequence : sequence == end->sequence + 1;
    if (same_life && observation->executed.origin == TC_EXEC_EXECUTED && !follows)
        report_gap(o, observation, end->sequence);
    if (same_life && observation->executed.origin == TC_EXEC_REPLAYED && sequence < end->sequence)
        return;
    const bool is_unshown = /* decisions between two answers of an endpoint */
        o->env->protocol->has_gaps && observation->executed.value.state == TC_VALUE_ABSENT;
    *end = (struct log_end){.sequence = sequence,
                            .before = same_life ? end->sequence : NONE,
                            .incarnation = observation->incarnation,
                            .known = !is_unshown};
}

static bool was_proposed(const struct tc_oracle *o, uint64_t sequence)
{
    const struct row *row = tc_table_find(o->rows, sequence);
    const struct tc_statement proposal = {.kind = TC_KIND_PROPOSE};
    const uint8_t column = tc_votes_column(o->env->votes, &proposal);
    const struct tc_slot *slot;
    for (uint32_t i = 0; row && column != TC_NO_COLUMN && (slot = tc_votes_slot_at(o->env->votes, i)) != NULL; i++) {
        const int value = slot->has_sequence && slot->sequence == sequence ? tc_votes_value(slot, &row->value) : -1;
        if (value < 0)
            continue;
        const struct tc_nodeset proposers = tc_votes_signers(o->env->votes, slot, column, (uint8_t)value, false);
        if (!tc_nodeset_empty(&proposers))
            return true;
    }
    return false;
}

static void report_omission(struct tc_oracle *o, const struct omission *omission)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_total_order, omission->time_ns);
    f.has_sequence = true;
    f.sequence = omission->sequence;
    tc_nodeset_add(&f.suspects, omission->node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_who(&t, omission->node);
    tc_text_add(&t, " executed sequence %" PRIu64 " directly after %" PRIu64 ", and ", omission->sequence,
                omission->before);
    tc_text_who(&t, omission->witness);
    tc_text_add(&t, " executed %" PRIu64 " in between", omission->omitted);
    t = tc_finding_fact(&f, omission->time_ns, omission->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64, omission->sequence);
    o->env->report(o->env->judge, &f);
}

/* Of two replicas that executed something else before the same sequence number, one left something out. */
static void check_gap(struct tc_oracle *o, const struct tc_observation *observation, struct row *row)
{
    const uint64_t before = o->ends[observation->node].before;
    if (!o->env->protocol->has_gaps || before == NONE || row->before == before || row->breached)
        return;
    if (row->before == NONE) {
        row->before = before;
        row->node = observation->node;
        return;
    }
    const bool is_here = before < row->before;
    const struct omission omission = {.time_ns = observation->time_ns,
                                      .sequence = observation->executed.sequence,
                                      .before = is_here ? before : row->before,
                                      .omitted = is_here ? row->before : before,
                                      .node = is_here ? observation->node : row->node,
                                      .witness = is_here ? row->node : observation->node};
    tc_nodeset_add(&o->omitters, omission.node);
    if (o->omissions++ < SEARCHES_MAX && !o->has_proven && was_proposed(o, omission.omitted)) {
        o->proven = omission;
        o->has_proven = true;
    }
}

static uint64_t hash_operations(const struct tc_observation *observation)
{
    uint64_t h = 1;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++) {
        const struct tc_operation *op = &observation->executed.operations[i];
        h = tc_random_mix(h, op->client);
        h = tc_random_mix(h, op->timestamp);
        h = tc_random_mix_bytes(h, (struct tc_slice){.data = op->digest, .len = sizeof op->digest});
        h = tc_random_mix(h, op->fresh);
    }
    return h;
}

static void check_contents(struct tc_oracle *o, const struct tc_observation *observation)
{
    bool fresh;
    struct row *row = tc_table_put(o->rows, observation->executed.sequence, &fresh);
    uint64_t hash = hash_operations(observation);
    if (fresh || tc_nodeset_has(&o->env->faults->signed_for, row->node)) {
        *row = (struct row){.value = observation->executed.value,
                            .operations = hash,
                            .count = observation->executed.operation_count,
                            .node = observation->node,
                            .before = o->ends[observation->node].before};
        return;
    }
    const bool has_values = row->value.state != TC_VALUE_ABSENT && observation->executed.value.state != TC_VALUE_ABSENT;
    if (has_values && !tc_values_equal(&row->value, &observation->executed.value)) {
        if (!o->forked || observation->executed.sequence < o->forked_from)
            o->forked_from = observation->executed.sequence;
        o->forked = true;
        return;
    }
    if (o->forked && observation->executed.sequence >= o->forked_from)
        return;
    o->compared += row->node != observation->node && (has_values || row->count > 0);
    check_gap(o, observation, row);
    if (row->operations != hash && !row->breached) {
        row->breached = true;
        report_contents(o, observation, row);
    }
}

static void total_order_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_NODE_UP) {
        if (observation->node < TC_REPLICAS_MAX)
            o->ends[observation->node].known = false;
        return;
    }
    if (!tc_oracle_judges(o->env, observation->node) || observation->executed.origin == TC_EXEC_TENTATIVE)
        return;
    check_order(o, observation);
    /* a transferred state may be reported without its operations */
    if (observation->executed.origin == TC_EXEC_EXECUTED)
        check_contents(o, observation);
}

static void total_order_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "executions");
    if (!o->env->has_executions) {
        tc_oracle_not_judged(result, "no replica prints what it executes");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (o->forked) {
        result->status = TC_NOT_JUDGED;
        tc_text_add(&t, "not judged from sequence ");
        tc_text_number(&t, o->forked_from);
        tc_text_add(&t, " on: agreement broke there; before, ");
    }
    tc_text_number(&t, o->compared);
    tc_text_add(&t, " executions compared with another replica's");
    if (o->has_proven && tc_nodeset_count(&o->omitters) <= tc_protocol_bearable(o->env->protocol_env.cluster))
        report_omission(o, &o->proven);
    else if (o->omissions > 0)
        tc_text_add(&t, "; not every replica reported every decision");
}

const struct tc_oracle_class tc_oracle_total_order = {
    .name = "total-order",
    .summary = "correct replicas execute the same operations in the same order, without gaps",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_NODE_UP),
    .size = sizeof(struct tc_oracle),
    .init = total_order_init,
    .observe = total_order_observe,
    .finish = total_order_finish,
    .release = total_order_release,
};
