/* Follows the faults that may explain a replica's symptoms, and how far each replica is behind.
 *
 * A fault may touch every replica while an attack is active or the faults exceed the bound, and otherwise those that
 * are faulty or lose messages. It goes on explaining a symptom until the replica has voted in time, or has been level,
 * once. An attack does not explain what a replica showed before it began. */
#include "internal.h"
#include "oracles/facts/pace.h"
#include "proxy/protocol/transactions.h"

#include <assert.h>

#define LATE_NS     UINT64_C(1000000000) /* a replica lags if it lacks a decision that is so old, */
#define LATE_MIN    3                    /* and so many sequence numbers */
#define CHRONIC_MIN 10                   /* quorums in a row without a replica's vote that predate an attack */

bool tc_replicas_open(struct tc_metrics *m)
{
    struct replicas *r = &m->replicas;
    const struct tc_transactions_class *class = m->protocol->transactions;
    if (m->values || m->env.cluster->group_count > 0)
        return true;
    if (class && class->read_certificate && !(r->blocks = class->create()))
        return false;
    return tc_replicas_open_ballots(m) && tc_replicas_open_rounds(m);
}

void tc_replicas_close(struct tc_metrics *m)
{
    if (m->replicas.blocks)
        m->protocol->transactions->destroy(m->replicas.blocks);
    tc_table_free(m->replicas.ballots);
    tc_table_free(m->replicas.leading.proposals);
}

void tc_replicas_tally(struct replica_record *record, enum tc_symptom symptom, bool is_case)
{
    record->tallies[symptom].chances++;
    record->tallies[symptom].cases += is_case;
    record->latest[symptom] = (uint16_t)(record->latest[symptom] << 1 | is_case);
}

static void record_faults(struct tc_metrics *m, const struct tc_faults *faults)
{
    struct replicas *r = &m->replicas;
    const bool touches_all = faults->active || faults->away ||
                             tc_bound_of(&m->env, &faults->liveness, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND;
    const struct tc_nodeset before = r->disturbed;
    r->faults = *faults;
    r->disturbed = (struct tc_nodeset){0};
    assert(m->n <= TC_REPLICAS_MAX);
    for (uint32_t node = 0; node < m->n; node++) {
        const bool is_hit = tc_nodeset_has(&faults->liveness, node) || tc_nodeset_has(&faults->missing, node);
        if (!is_hit && !touches_all)
            continue;
        tc_nodeset_add(&r->disturbed, node);
        if (!is_hit && tc_nodeset_has(&before, node))
            continue;
        tc_nodeset_add(&r->behind, node);
        if (is_hit || r->quorums < r->records[node].timely_at + CHRONIC_MIN)
            tc_nodeset_add(&r->mute, node);
    }
}

/* Measures the other replicas of the group against the front, which is about to advance. */
static void measure_lags(struct tc_metrics *m, const struct front *front, uint32_t group)
{
    struct replicas *r = &m->replicas;
    for (uint32_t node = 0; node < m->n; node++) {
        struct replica_record *record = &r->records[node];
        if (!record->has_decided || tc_group_of(m->env.cluster, node) != group)
            continue;
        const uint64_t lag = tc_since_ns(front->sequence, record->sequence);
        const bool is_late = lag >= LATE_MIN && record->sequence < front->old;
        record->lag_max = tc_max(record->lag_max, lag);
        if (tc_nodeset_has(&r->disturbed, node))
            continue;
        if (lag < LATE_MIN)
            tc_nodeset_remove(&r->behind, node);
        if (!tc_nodeset_has(&r->behind, node))
            tc_replicas_tally(record, TC_SYMPTOM_LAG, is_late);
    }
}

static void record_decision(struct tc_metrics *m, const struct tc_observation *observation)
{
    struct replicas *r = &m->replicas;
    struct replica_record *record = &r->records[observation->node];
    const uint32_t group = tc_group_of(m->env.cluster, observation->node);
    const uint64_t sequence = observation->executed.sequence;
    struct front *front = &r->fronts[group];
    if (!record->has_decided)
        record->lag_max = tc_max(record->lag_max, tc_since_ns(front->sequence, sequence));
    record->sequence = record->has_decided ? tc_max(record->sequence, sequence) : sequence;
    record->has_decided = true;
    if ((front->is_set && sequence <= front->sequence) || tc_nodeset_has(&m->liars, observation->node))
        return;
    if (tc_since_ns(observation->time_ns, front->recent_ns) >= LATE_NS) {
        front->old = front->recent;
        front->recent = front->sequence;
        front->recent_ns = observation->time_ns;
    }
    if (!front->is_set)
        front->first = sequence;
    else if (m->phase != TC_RUN_ENDED)
        measure_lags(m, front, group);
    front->sequence = sequence;
    front->is_set = true;
    if (r->blocks)
        tc_replicas_read_block(m, observation);
}

void tc_replicas_observe(struct tc_metrics *m, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_FAULTS)
        record_faults(m, &observation->faults);
    if (observation->node >= m->n)
        return;
    if (observation->kind == TC_OBS_EXECUTED && observation->executed.origin != TC_EXEC_TENTATIVE)
        record_decision(m, observation);
    else if (observation->kind == TC_OBS_NODE_UP && observation->erased_by)
        m->replicas.records[observation->node].sequence = 0;
    else if (observation->kind == TC_OBS_VIEW && !observation->view.active)
        m->replicas.leading.has_asked = true;
}
