/* Agreement: no two replicas outside the Byzantine set execute different values at one sequence number. Values are
 * compared, not views. Tentative executions are not compared. Executions may come in any order.
 *
 * It holds only if the comparisons connect the replicas (overlap.h), and if the values can tell decisions apart.
 *
 * Where validators are out of sight, the decisions of witnesses are compared with the signed commits (commits.h). If no
 * two replicas report theirs, it holds as far as these commits show. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "agreement.h"
#include "commits.h"
#include "derived.h"
#include "executions.h"
#include "overlap.h"
#include "proofs.h"
#include "work.h"

#define DIFFERENT_MIN 5 /* requests and proposals after which decisions must have had more than one value */

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_nodeset executed; /* replicas with an execution that can be compared */
    struct {
        uint64_t count, first; /* executions that cannot be; the sequence number of the first */
    } unknown[TC_REPLICAS_MAX];
    uint64_t by_state;                /* executions with a state in place of their value */
    struct tc_value first;            /* the first value that was compared, or the state in its place */
    bool has_varied;                  /* another one was compared since */
    uint64_t requests[DIFFERENT_MIN]; /* keys of the first different requests */
    uint32_t request_count;
    struct tc_commits commits;
};

static void record_compared(struct tc_oracle *o, uint16_t node, const struct tc_value *value)
{
    if (tc_nodeset_empty(&o->executed))
        o->first = *value;
    o->has_varied |= !tc_values_equal(&o->first, value);
    tc_nodeset_add(&o->executed, node);
}

static void record_request(struct tc_oracle *o, const struct tc_message *m)
{
    if (o->request_count == DIFFERENT_MIN || m->touched || m->statements[0].kind != TC_KIND_REQUEST)
        return;
    const uint64_t key = tc_work_request_key(m, m->statements);
    for (uint32_t i = 0; i < o->request_count; i++)
        if (o->requests[i] == key)
            return;
    o->requests[o->request_count++] = key;
}

static void add_execution_fact(struct tc_finding *f, const struct tc_execution_fact *fact)
{
    struct tc_text t = tc_finding_fact(f, fact->time_ns, fact->node);
    tc_text_add(&t, "%s executed %s at sequence %s in view %" PRIu64, tc_say_who(fact->node).text,
                tc_say_value(&fact->value).text, tc_say_number(fact->sequence).text, fact->view);
}

static void report_fork(struct tc_oracle *o, const struct tc_execution_fact *a, const struct tc_execution_fact *b)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_agreement, b->time_ns, "fork");
    f.has_view = true;
    f.view = b->view;
    f.has_sequence = true;
    f.sequence = b->sequence;
    tc_nodeset_add(&f.suspects, a->node);
    tc_nodeset_add(&f.suspects, b->node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "sequence %s: %s executed ", tc_say_number(b->sequence).text, tc_say_who(a->node).text);
    tc_text_value_unlike(&t, &a->value, &b->value);
    tc_text_add(&t, ", %s executed ", tc_say_who(b->node).text);
    tc_text_value_unlike(&t, &b->value, &a->value);
    if (tc_derived_count(o->env->derived) > 0)
        tc_text_add(&t, " (values derived from messages)");
    add_execution_fact(&f, a);
    add_execution_fact(&f, b);
    tc_agreement_explain(o->env, a, b, &f);
    const struct tc_fork fork = {.time_ns = b->time_ns, .sequence = b->sequence};
    tc_proofs_fork(o->env->proofs, &fork);
    o->env->report(o->env->judge, &f);
}

/* A state stands in for an unknown value, unless earlier executions have none or another one. The oracle state-digest
 * reports states that differ. */
static void record_valueless(struct tc_oracle *o, const struct tc_execution_report *report)
{
    const struct tc_execution_fact *fact = &report->fact;
    const struct tc_value *state = &report->executed.state;
    struct tc_precedent earlier;
    const bool is_comparable =
        tc_executions_find_precedent(o->env->executions, fact->sequence, TC_ASPECT_STATE, &earlier)
            ? tc_values_equal(&earlier.executed->state, state)
            : !tc_executions_find_precedent(o->env->executions, fact->sequence, TC_ASPECT_VALUE, &earlier);
    if (state->state == TC_VALUE_BYTES && is_comparable) {
        record_compared(o, fact->node, state);
        o->by_state++;
    } else if (o->unknown[fact->node].count++ == 0) {
        o->unknown[fact->node].first = fact->sequence;
    }
}

static void agreement_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE) {
        record_request(o, observation->message.message);
        return;
    }
    tc_commits_compare(&o->commits, o->env, observation);
    const struct tc_execution_report *report = tc_executions_current(o->env->executions);
    if (!report)
        return;
    const struct tc_execution_fact *fact = &report->fact;
    if (fact->value.state == TC_VALUE_ABSENT) {
        if (report->executed.source == TC_SOURCE_EXECUTION)
            record_valueless(o, report);
        return;
    }
    record_compared(o, fact->node, &fact->value);
    struct tc_precedent earlier;
    if (!tc_executions_find_precedent(o->env->executions, fact->sequence, TC_ASPECT_VALUE, &earlier))
        return;
    if (!earlier.is_disputed && !tc_values_equal(&earlier.executed->value, &fact->value))
        report_fork(o, &earlier.witness, fact);
}

/* Writes why the comparisons do not connect the correct replicas. False if they do. */
static bool describe_split(const struct tc_oracle *o, struct tc_text *t)
{
    const struct tc_cluster *cluster = o->env->protocol_env.cluster;
    const size_t kept = tc_executions_count(o->env->executions).kept;
    struct tc_decided_by *decisions = calloc(kept + 1, sizeof *decisions);
    if (!decisions) {
        tc_text_add(t, "memory ran out while the replicas' decisions were compared");
        return true;
    }
    size_t count = 0;
    struct tc_decided_by decision = {0};
    for (uint32_t i = 0; tc_executions_at(o->env->executions, i, &decision.sequence, &decision.replicas); i++)
        if (!tc_nodeset_empty(&decision.replicas))
            decisions[count++] = decision;
    struct tc_split split;
    const bool is_split =
        tc_overlap_find_split(decisions, count, tc_protocol_bearable(cluster), o->env->protocol->has_gaps, &split);
    free(decisions);
    if (!is_split)
        return false;
    tc_text_add(t, "from sequence %s on, %s", tc_say_number(split.from).text, tc_say_whos(&split.sides[0]).text);
    tc_text_add(t, " and %s have no decision in common, so they may have forked; let `decided` report every decision",
                tc_say_whos(&split.sides[1]).text);
    return true;
}

/* Names the correct replicas with a decision that could not be compared. False if there are none. */
static bool describe_valueless(const struct tc_oracle *o, struct tc_text *t)
{
    struct tc_nodeset unread = {0};
    uint64_t count = 0, first = UINT64_MAX;
    for (uint32_t i = 0; i < o->env->protocol_env.cluster->n; i++) {
        if (o->unknown[i].count == 0 || !tc_oracle_judges(o->env, i))
            continue;
        tc_nodeset_add(&unread, i);
        count += o->unknown[i].count;
        first = o->unknown[i].first < first ? o->unknown[i].first : first;
    }
    if (tc_nodeset_empty(&unread))
        return false;
    tc_text_add(t,
                "neither output nor messages tell the value of %" PRIu64 " decision%s of %s, first at sequence %" PRIu64
                "; let `decided` return a `value` that tells all proposals apart, or a `state` such as the request",
                count, count == 1 ? "" : "s", tc_say_whos(&unread).text, first);
    return true;
}

/* The values for which correct replicas have voted in the last phase of this slot: their number, and one of them. */
static uint32_t count_voted(const struct tc_oracle *o, const struct tc_slot *slot, const struct tc_value **voted)
{
    uint32_t count = 0;
    const uint8_t last = tc_votes_last_column(o->env->votes);
    for (uint8_t value = 0; last != TC_NO_COLUMN && value < slot->value_count; value++) {
        bool is_voted = false;
        for (uint16_t node = 0; node < o->env->protocol_env.cluster->n; node++)
            is_voted |= tc_oracle_judges(o->env, node) && tc_votes_spoken(o->env->votes, slot, last, value, node);
        if (is_voted && slot->values[value].state == TC_VALUE_BYTES) {
            *voted = &slot->values[value];
            count++;
        }
    }
    return count;
}

/* Writes why the one value of all decisions may hide a fork. False if it may be right: empty batches have one value
 * even if their proposals differ, and so has a state that no request changes. */
static bool describe_one_value(const struct tc_oracle *o, struct tc_text *t)
{
    const struct tc_slot *slot;
    const struct tc_value *previous = NULL;
    uint32_t different = 0;
    bool has_rivals = false;
    for (uint32_t i = 0; !o->has_varied && (slot = tc_votes_slot_at(o->env->votes, i)) != NULL; i++) {
        const struct tc_value *voted = NULL;
        has_rivals |= count_voted(o, slot, &voted) > 1 && !tc_votes_has_many_proposers(o->env->votes);
        different += voted && (!previous || !tc_values_equal(previous, voted));
        previous = voted ? voted : previous;
    }
    const bool has_requests = o->request_count == DIFFERENT_MIN && different >= DIFFERENT_MIN && o->by_state == 0;
    if (!has_rivals && !has_requests)
        return false;
    tc_text_add(t, "every decision was reported with the same value, although %s; a fork would go unnoticed",
                has_rivals ? "correct replicas cast their last votes for conflicting proposals"
                           : "clients sent different requests and the replicas voted for different proposals");
    return true;
}

static void agreement_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    const struct tc_execution_counts counts = tc_executions_count(o->env->executions);
    result->status = TC_HOLDS;
    result->compared = counts.shared;
    snprintf(result->unit, sizeof result->unit, "sequence numbers");
    if (!o->env->has_executions) {
        tc_oracle_not_judged(result, "no replica reports its decisions");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (describe_valueless(o, &t) || (counts.shared > 0 && describe_split(o, &t))) {
        result->status = TC_INCONCLUSIVE;
        return;
    }
    if (counts.shared == 0 && o->commits.confirmed > 0) {
        result->compared = o->commits.confirmed;
        result->cause = "commits";
        tc_text_add(
            &t, "%s decisions have the value that a quorum has signed; what the other replicas decided is not known",
            tc_say_number(o->commits.confirmed).text);
        return;
    }
    if (counts.shared == 0) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t, "no sequence number was executed by two correct replicas");
        return;
    }
    if (counts.shared >= DIFFERENT_MIN && describe_one_value(o, &t)) {
        result->status = TC_INCONCLUSIVE;
        result->cause = "one-value";
        return;
    }
    tc_text_add(&t, "%" PRIu32 " replicas, %s sequence numbers compared", tc_nodeset_count(&o->executed),
                tc_say_number(counts.shared).text);
    if (tc_derived_count(o->env->derived) > 0)
        tc_text_add(&t, ", %" PRIu64 " values derived from messages", tc_derived_count(o->env->derived));
    if (o->by_state > 0)
        tc_text_add(&t, ", %" PRIu64 " compared only by state", o->by_state);
    if (counts.late)
        tc_text_add(&t, ", %" PRIu64 " executions not: they came more than %d sequence numbers late", counts.late,
                    TC_SEQUENCES_COMPARED);
}

const struct tc_oracle_class tc_oracle_agreement = {
    .name = "agreement",
    .summary = "no two correct replicas execute different values at one sequence number",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_MESSAGE),
    .kinds = TC_KIND_BIT(TC_KIND_REQUEST),
    .binds_wiped = true,
    .size = sizeof(struct tc_oracle),
    .observe = agreement_observe,
    .finish = agreement_finish,
};
