/* Total order: every correct replica's log is a prefix of every other's.
 *
 * With agreement on values this means: a replica executes sequence numbers one after another without a gap (after a
 * state transfer or a restart it may start elsewhere, but not at an earlier one with other contents), and at equal
 * sequence numbers it executed the same operations in the same order (batches expanded).
 *
 * Where sequence numbers have gaps by design, a decision that a replica leaves out is a breach if it was a proposal on
 * the wire, and all but f replicas left out nothing. If more did, the oracle is inconclusive. It is no breach if the
 * description says that replicas report samples. Nor is it in a chain, since a decision implies its ancestors. There
 * all decisions must lie on one chain. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/ancestors.h"
#include "oracles/facts/executions.h"
#include "oracles/facts/oracles.h"

#define SEARCHES_MAX 64 /* of the vote store, for the decisions that one replica left out */

static const char samples_advice[] = "`sparse = true` allows only gaps that all replicas share. If a replica may skip "
                                     "decisions by design, write `sparse = \"samples\"` in the protocol file";

/* `node` executed `sequence` directly after `before`, and `witness` executed `omitted` in between. */
struct omission {
    uint64_t time_ns, sequence, before, omitted;
    uint16_t node, witness;
};

/* What one replica left out. */
struct omitter {
    uint32_t searches;
    bool has_proven;
    struct omission proven; /* the first of a proposal, if has_proven */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t compared;
    bool forked; /* agreement is breached: from that sequence number on there is no single order to compare with */
    uint64_t forked_from;
    struct tc_nodeset omitters;
    struct omitter of[TC_REPLICAS_MAX];
    struct tc_ancestors *ancestors; /* NULL: decisions do not imply them */
};

static bool total_order_init(struct tc_oracle *o)
{
    o->ancestors = o->env->protocol->implies_ancestors ? tc_ancestors_new(o->env) : NULL;
    return o->ancestors || !o->env->protocol->implies_ancestors;
}

static uint32_t total_order_wants(const struct tc_oracle *o)
{
    return o->ancestors ? TC_KIND_BIT(TC_KIND_PROPOSE) : 0;
}

static void total_order_release(struct tc_oracle *o)
{
    tc_ancestors_free(o->ancestors);
}

static void begin_order_finding(struct tc_finding *f, const struct tc_observation *observation)
{
    tc_finding_begin(f, &tc_oracle_total_order, observation->time_ns, "");
    f->has_sequence = true;
    f->sequence = observation->executed.sequence;
    f->has_view = true;
    f->view = observation->executed.view;
    tc_nodeset_add(&f->suspects, observation->node);
}

static const char *name_disorder(uint64_t sequence, uint64_t last)
{
    if (sequence == last)
        return "repeated";
    return sequence > last ? "gap" : "went-back";
}

static void report_gap(struct tc_oracle *o, const struct tc_observation *observation, uint64_t last)
{
    struct tc_finding f;
    begin_order_finding(&f, observation);
    tc_finding_set_cause(&f, name_disorder(observation->executed.sequence, last));
    if (observation->executed.sequence <= last) /* how far it goes back is chance */
        snprintf(f.signature, sizeof f.signature, "executed-again");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s executed sequence %s", tc_say_who(observation->node).text,
                tc_say_number(observation->executed.sequence).text);
    if (observation->executed.sequence == last) {
        tc_text_add(&t, " twice");
    } else {
        tc_text_add(&t, " after sequence %s", tc_say_number(last).text);
        tc_text_add(&t,
                    observation->executed.sequence > last ? ": what lies between is missing" : ": its log went back");
    }
    if (observation->executed.sequence > last && o->env->protocol->may_hide_transfers) {
        tc_text_add(&t, ". If it adopted a checkpoint, let `decided` report that with origin = \"transferred\"");
        snprintf(f.because, sizeof f.because,
                 "sequence numbers may have gaps only if the protocol file has `sparse = true`, or `sparse = "
                 "\"samples\"` if the gaps differ between replicas");
    }
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64 ", incarnation %" PRIu32, observation->executed.sequence,
                observation->incarnation);
    o->env->report(o->env->judge, &f);
}

static void report_contents(struct tc_oracle *o, const struct tc_observation *observation,
                            const struct tc_precedent *earlier)
{
    struct tc_finding f;
    begin_order_finding(&f, observation);
    tc_finding_set_cause(&f, "operations-differ");
    tc_nodeset_add(&f.suspects, earlier->witness.node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "sequence %s", tc_say_number(observation->executed.sequence).text);
    tc_text_add(&t, ": %s executed %" PRIu32 " operations, and %s %" PRIu32 ": not the same ones in the same order",
                tc_say_who(observation->node).text, observation->executed.operation_count,
                tc_say_who(earlier->witness.node).text, earlier->executed->operation_count);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64, observation->executed.sequence);
    o->env->report(o->env->judge, &f);
}

/* The first execution of a process has no predecessor, and may be anywhere. */
static void check_order(struct tc_oracle *o, const struct tc_observation *observation, uint64_t before)
{
    const uint64_t sequence = observation->executed.sequence;
    const bool follows = o->env->protocol->has_gaps ? sequence > before : sequence == before + 1;
    if (before != TC_NO_PREDECESSOR && !follows)
        report_gap(o, observation, before);
}

static bool was_proposed(const struct tc_oracle *o, uint64_t sequence)
{
    struct tc_precedent decided;
    if (!tc_executions_find_precedent(o->env->executions, sequence, TC_ASPECT_OPERATIONS, &decided))
        return false;
    const struct tc_statement proposal = {.kind = TC_KIND_PROPOSE};
    const uint8_t column = tc_votes_column(o->env->votes, &proposal);
    const struct tc_slot *slot;
    for (uint32_t i = 0; column != TC_NO_COLUMN && (slot = tc_votes_slot_at(o->env->votes, i)) != NULL; i++) {
        const int value =
            slot->has_sequence && slot->sequence == sequence ? tc_votes_value(slot, &decided.executed->value) : -1;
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
    tc_finding_begin(&f, &tc_oracle_total_order, omission->time_ns, "omission");
    f.has_sequence = true;
    f.sequence = omission->sequence;
    tc_nodeset_add(&f.suspects, omission->node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s executed sequence %" PRIu64 " directly after %" PRIu64 ", and ",
                tc_say_who(omission->node).text, omission->sequence, omission->before);
    tc_text_add(&t, "%s executed %" PRIu64 " in between", tc_say_who(omission->witness).text, omission->omitted);
    if (o->env->protocol->may_hide_transfers)
        snprintf(f.because, sizeof f.because, "%s", samples_advice);
    t = tc_finding_fact(&f, omission->time_ns, omission->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64, omission->sequence);
    o->env->report(o->env->judge, &f);
}

/* Of two replicas that executed something else before the same sequence number, one left something out. */
static void check_gap(struct tc_oracle *o, const struct tc_execution_report *report)
{
    const uint64_t own = report->executed.predecessor;
    struct tc_precedent earlier;
    if (!o->env->protocol->has_gaps || own == TC_NO_PREDECESSOR ||
        !tc_executions_find_precedent(o->env->executions, report->fact.sequence, TC_ASPECT_PREDECESSOR, &earlier))
        return;
    const uint64_t other = earlier.executed->predecessor;
    if (own == other)
        return;
    const bool is_here = own < other;
    const struct omission omission = {.time_ns = report->fact.time_ns,
                                      .sequence = report->fact.sequence,
                                      .before = is_here ? own : other,
                                      .omitted = is_here ? other : own,
                                      .node = is_here ? report->fact.node : earlier.witness.node,
                                      .witness = is_here ? earlier.witness.node : report->fact.node};
    tc_nodeset_add(&o->omitters, omission.node);
    struct omitter *omitter = &o->of[omission.node];
    if (o->ancestors || o->env->protocol->reports_samples || omitter->has_proven || omitter->searches == SEARCHES_MAX)
        return;
    omitter->searches++;
    omitter->proven = omission;
    omitter->has_proven = was_proposed(o, omission.omitted);
}

static void check_contents(struct tc_oracle *o, const struct tc_observation *observation,
                           const struct tc_execution_report *report)
{
    const uint64_t sequence = report->fact.sequence;
    struct tc_precedent earlier;
    if (!tc_executions_find_precedent(o->env->executions, sequence, TC_ASPECT_OPERATIONS, &earlier))
        return;
    const struct tc_executed *own = &report->executed, *other = earlier.executed;
    const bool has_values = other->value.state != TC_VALUE_ABSENT && own->value.state != TC_VALUE_ABSENT;
    if (has_values && !tc_values_equal(&other->value, &own->value)) { /* agreement reports it */
        if (!o->forked || sequence < o->forked_from)
            o->forked_from = sequence;
        o->forked = true;
        return;
    }
    if (o->forked && sequence >= o->forked_from)
        return;
    o->compared += earlier.witness.node != observation->node && (has_values || other->operation_count > 0);
    if (earlier.is_disputed)
        return;
    check_gap(o, report);
    if (other->operations != own->operations)
        report_contents(o, observation, &earlier);
}

static void check_ancestors(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_descendant decision = {observation->executed.sequence, observation->time_ns, observation->node};
    struct tc_ancestor_conflict conflict;
    if (!o->ancestors || o->forked ||
        tc_ancestors_decide(o->ancestors, &observation->executed.value, decision, &conflict))
        return;
    struct tc_finding f;
    begin_order_finding(&f, observation);
    tc_finding_set_cause(&f, "ancestors-differ");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s decided sequence %" PRIu64 ", whose chain has a block of view %" PRIu64 ", and %s",
                tc_say_who(conflict.includes.node).text, conflict.includes.sequence, conflict.view,
                tc_say_who(conflict.skips.node).text);
    tc_text_add(&t, " decided sequence %" PRIu64 ", whose chain skips that view", conflict.skips.sequence);
    const struct tc_descendant both[] = {conflict.includes, conflict.skips};
    for (size_t i = 0; i < 2; i++) {
        tc_nodeset_add(&f.suspects, both[i].node);
        t = tc_finding_fact(&f, both[i].time_ns, both[i].node);
        tc_text_add(&t, "execution line of sequence %" PRIu64, both[i].sequence);
    }
    o->env->report(o->env->judge, &f);
}

static void total_order_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE) {
        if (o->ancestors)
            tc_ancestors_note_proposal(o->ancestors, observation->message.message);
        return;
    }
    const struct tc_execution_report *report = tc_executions_current(o->env->executions);
    /* a transferred or replayed state may start anywhere, and may be reported without its operations */
    if (!report || report->executed.source != TC_SOURCE_EXECUTION)
        return;
    check_order(o, observation, report->executed.predecessor);
    check_contents(o, observation, report);
    check_ancestors(o, observation);
}

/* The earliest proven omission of a replica that is still correct, or NULL. */
static const struct omission *find_proven(const struct tc_oracle *o)
{
    const struct omission *earliest = NULL;
    for (uint32_t i = 0; i < o->env->protocol_env.cluster->n; i++) {
        const struct omitter *omitter = &o->of[i];
        if (!omitter->has_proven || !tc_oracle_judges(o->env, i))
            continue;
        if (!earliest || omitter->proven.time_ns < earliest->time_ns)
            earliest = &omitter->proven;
    }
    return earliest;
}

static uint32_t count_correct_omitters(const struct tc_oracle *o)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < o->env->protocol_env.cluster->n; i++)
        count += tc_nodeset_has(&o->omitters, i) && tc_oracle_judges(o->env, i);
    return count;
}

static void total_order_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "executions");
    if (!o->env->has_executions) {
        tc_oracle_not_judged(result, "no replica reports its decisions");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (o->forked) {
        result->status = TC_NOT_JUDGED;
        tc_text_add(&t, "not judged from sequence %s on: agreement broke there; before, ",
                    tc_say_number(o->forked_from).text);
    }
    tc_text_add(&t, "%s executions compared with another replica's", tc_say_number(o->compared).text);
    const struct omission *proven = find_proven(o);
    if (proven && count_correct_omitters(o) <= tc_protocol_bearable(o->env->protocol_env.cluster)) {
        report_omission(o, proven);
    } else if (proven && !o->forked) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t, "; more than f replicas left out decisions of others, such as %" PRIu64 ", but %s",
                    proven->omitted, samples_advice);
    } else if (!tc_nodeset_empty(&o->omitters)) {
        tc_text_add(&t, "; not every replica reported every decision");
    }
}

const struct tc_oracle_class tc_oracle_total_order = {
    .name = "total-order",
    .summary = "correct replicas execute the same operations in the same order, without gaps",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_MESSAGE),
    .kinds = TC_KIND_BIT(TC_KIND_PROPOSE),
    .size = sizeof(struct tc_oracle),
    .init = total_order_init,
    .wants = total_order_wants,
    .release = total_order_release,
    .observe = total_order_observe,
    .finish = total_order_finish,
};
