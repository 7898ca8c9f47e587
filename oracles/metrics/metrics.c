/* Measures a run. The time series of the plots has at most 3,600 buckets of 100 ms. A longer run doubles their
 * length as often as needed, and keeps the larger of two percentiles. Totals and the percentiles of phases lose
 * nothing. In a protocol without votes, decision_latency begins with the proposal of the decided value. */
#include "metrics.h"
#include "proxy/base/nodeset.h"

#include <assert.h>
#include <stdlib.h>

#include "internal.h"
#include "oracles/facts/views.h"
#include "proxy/base/order.h"

static enum tc_phase last_phase(const struct tc_protocol *protocol)
{
    enum tc_phase phase = TC_PHASE_NONE;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE &&
            tc_protocol_phase_rank(protocol, protocol->rows[i].phase) >= tc_protocol_phase_rank(protocol, phase))
            phase = protocol->rows[i].phase;
    return phase;
}

struct tc_metrics *tc_metrics_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                                  uint64_t bucket_ns)
{
    assert(bucket_ns > 0 && env->cluster->n <= TC_REPLICAS_MAX);
    struct tc_metrics *m = calloc(1, sizeof *m);
    if (!m)
        return NULL;
    m->protocol = protocol;
    m->env = *env;
    m->n = env->cluster->n;
    m->f = env->cluster->f;
    m->phase_count = TC_PHASE_OWN + (uint32_t)protocol->own_phase_count;
    for (uint32_t i = 0; i < m->phase_count; i++)
        m->quorums[i] = tc_protocol_quorum_of(protocol, env->cluster, TC_KIND_VOTE, (enum tc_phase)i);
    m->quorum_time = calloc(m->phase_count, sizeof *m->quorum_time);
    m->last_phase = last_phase(protocol);
    m->bucket_ns = bucket_ns;
    m->recovered_ns = TC_NEVER_NS;
    m->lines.first_ns = m->wire.first_ns = TC_NEVER_NS;
    for (int i = 0; i < TC_RUN_PHASE_COUNT; i++)
        m->begin_ns[i] = TC_NEVER_NS;
    m->begin_ns[TC_RUN_BEFORE] = 0;
    m->timeout_ns = m->timeout_max_ns = env->cluster->view_timeout_ns;
    m->sequences = tc_table_new(SEQUENCES_MAX, sizeof(struct sequence_row));
    m->set_words = (m->n + 63) / 64;
    const size_t row_words = m->set_words + (size_t)m->phase_count * (1 + m->set_words);
    m->slots = tc_table_new(VOTE_SLOTS_MAX, sizeof(struct vote_row) + row_words * sizeof(uint64_t));
    m->buckets = calloc(TC_METRICS_BUCKETS_MAX, sizeof *m->buckets);
    m->views = calloc(VIEW_STEPS_MAX, sizeof *m->views);
    const bool has_stale_reads =
        env->cluster->reads != TC_READS_ORDERED || env->cluster->consistency != TC_LINEARIZABLE;
    m->reads = has_stale_reads ? tc_read_log_new(protocol, env->cluster) : NULL;
    const bool has_views = tc_views_exist(protocol);
    m->values = has_views ? NULL : tc_table_new(SEQUENCES_MAX, sizeof(uint64_t));
    if ((has_stale_reads && !m->reads) || (!has_views && !m->values) || !m->sequences || !m->slots || !m->buckets ||
        !m->views || !m->quorum_time || !tc_replicas_open(m)) {
        tc_metrics_free(m);
        return NULL;
    }
    return m;
}

void tc_metrics_free(struct tc_metrics *m)
{
    if (!m)
        return;
    tc_replicas_close(m);
    tc_table_free(m->sequences);
    tc_table_free(m->slots);
    tc_read_log_free(m->reads);
    tc_table_free(m->values);
    free(m->buckets);
    free(m->views);
    free(m->quorum_time);
    free(m);
}

/* Writes the percentiles of the last bucket into it. */
static void settle_bucket(struct tc_metrics *m)
{
    if (m->bucket_count == 0)
        return;
    struct tc_metrics_bucket *bucket = &m->buckets[m->bucket_count - 1];
    bucket->latency_p50_ns = tc_histogram_quantile(&m->bucket_latency, 0.50);
    bucket->latency_p95_ns = tc_histogram_quantile(&m->bucket_latency, 0.95);
    bucket->latency_p99_ns = tc_histogram_quantile(&m->bucket_latency, 0.99);
    bucket->latency_max_ns = m->bucket_latency.count ? m->bucket_latency.max_ns : 0;
}

/* Doubles the length of the buckets. Of two percentiles the larger is kept, so that none is better than measured. */
static void merge_buckets(struct tc_metrics *m)
{
    for (size_t i = 0; i < m->bucket_count; i++) {
        const struct tc_metrics_bucket from = m->buckets[i];
        struct tc_metrics_bucket *to = &m->buckets[i / 2];
        m->buckets[i] = (struct tc_metrics_bucket){0};
        to->decisions += from.decisions;
        to->operations += from.operations;
        to->messages += from.messages;
        to->bytes += from.bytes;
        to->view_changes += from.view_changes;
        to->latency_p50_ns = tc_max(to->latency_p50_ns, from.latency_p50_ns);
        to->latency_p95_ns = tc_max(to->latency_p95_ns, from.latency_p95_ns);
        to->latency_p99_ns = tc_max(to->latency_p99_ns, from.latency_p99_ns);
        to->latency_max_ns = tc_max(to->latency_max_ns, from.latency_max_ns);
    }
    m->bucket_count = (m->bucket_count + 1) / 2;
    m->bucket_ns *= 2;
}

/* The bucket of a moment that is not in the last bucket. */
static struct tc_metrics_bucket *find_bucket(struct tc_metrics *m, uint64_t now_ns)
{
    if (now_ns / m->bucket_ns < m->bucket_count)
        return &m->buckets[now_ns / m->bucket_ns];
    settle_bucket(m);
    if (m->bucket_latency.count > 0)
        tc_histogram_reset(&m->bucket_latency);
    while (now_ns / m->bucket_ns >= TC_METRICS_BUCKETS_MAX)
        merge_buckets(m);
    const uint64_t index = now_ns / m->bucket_ns;
    m->bucket_count = index + 1;
    m->bucket_begin_ns = index * m->bucket_ns;
    return &m->buckets[index];
}

/* The bucket of a moment. */
static inline struct tc_metrics_bucket *current_bucket(struct tc_metrics *m, uint64_t now_ns)
{
    if (m->bucket_count > 0 && now_ns >= m->bucket_begin_ns && now_ns - m->bucket_begin_ns < m->bucket_ns)
        return &m->buckets[m->bucket_count - 1];
    return find_bucket(m, now_ns);
}

const struct decisions *tc_metrics_decisions(const struct tc_metrics *m)
{
    return m->lines.first_ns != TC_NEVER_NS ? &m->lines : &m->wire;
}

const uint64_t *tc_metrics_changes(const struct tc_metrics *m)
{
    return m->view_count > 0 || m->protocol->views_restart ? m->view_changes : m->wire_view_changes;
}

/* The least length of a pause between decisions: the view timer or, where decisions are rarer than that (a chain that
 * waits between its blocks), twice their mean distance before the attack. */
static uint64_t pause_min_ns(const struct tc_metrics *m, const struct decisions *decisions)
{
    const uint64_t timer_ns = m->env.cluster->view_timeout_ns, attack_ns = m->begin_ns[TC_RUN_DURING];
    const uint64_t before = decisions->count[TC_RUN_BEFORE];
    if (before == 0 || attack_ns == TC_NEVER_NS || attack_ns < decisions->first_ns)
        return timer_ns;
    const uint64_t usual_ns = 2 * ((attack_ns - decisions->first_ns) / (before > 1 ? before - 1 : 1));
    return usual_ns > timer_ns ? usual_ns : timer_ns;
}

uint64_t tc_metrics_pause_min_ns(const struct tc_metrics *m)
{
    return pause_min_ns(m, tc_metrics_decisions(m));
}

/* Records the recovery if this decision ends a pause at or after the start of the attack. */
static void note_recovery(struct tc_metrics *m, const struct decisions *decisions, uint64_t now_ns)
{
    uint64_t attack_ns = m->begin_ns[TC_RUN_DURING];
    if (attack_ns == TC_NEVER_NS || now_ns < attack_ns)
        return;
    uint64_t since_ns = decisions->last_ns;
    uint64_t pause_ns = now_ns > since_ns ? now_ns - since_ns : 0;
    if (m->recovered_ns == TC_NEVER_NS && pause_ns > pause_min_ns(m, decisions)) {
        m->recovered_ns = now_ns;
        m->pause_ns = pause_ns;
    }
}

void tc_metrics_decided(struct tc_metrics *m, struct decisions *decisions, uint64_t now_ns)
{
    if (decisions->first_ns == TC_NEVER_NS)
        decisions->first_ns = now_ns;
    else
        note_recovery(m, decisions, now_ns);
    decisions->last_ns = now_ns;
    decisions->count[m->phase]++;
    current_bucket(m, now_ns)->decisions++;
    tc_metrics_pace_decision(m, &decisions->pace, now_ns);
}

void tc_metrics_add_latency(struct tc_metrics *m, struct decisions *decisions, uint64_t now_ns, uint64_t latency_ns)
{
    tc_histogram_add(&decisions->latency[m->phase], latency_ns);
    current_bucket(m, now_ns);
    tc_histogram_add(&m->bucket_latency, latency_ns);
}

static void measure_message(struct tc_metrics *m, const struct tc_observation *observation)
{
    const struct tc_message *message = observation->message.message;
    if (observation->message.sent) {
        enum tc_kind kind = message->statement_count ? message->statements[0].kind : TC_KIND_OTHER;
        struct tc_metrics_bucket *bucket = current_bucket(m, observation->time_ns);
        bucket->messages++;
        bucket->bytes += message->frame.len;
        if (message->from < m->n && message->to < m->n) { /* between replicas, as in the formulas */
            m->messages[m->phase][kind]++;
            m->bytes[m->phase][kind] += message->frame.len;
        }
    }
    tc_metrics_statements(m, observation);
    if (m->replicas.ballots)
        tc_replicas_read_message(m, observation);
}

/* The first execution line: from now on only lines count, and decisions counted by votes are dropped, so that none
 * counts twice. */
static void forget_wire(struct tc_metrics *m)
{
    for (size_t i = 0; i < m->bucket_count; i++)
        m->buckets[i].decisions = 0;
    tc_histogram_reset(&m->bucket_latency);
    m->recovered_ns = TC_NEVER_NS;
}

static void measure_execution(struct tc_metrics *m, const struct tc_observation *observation)
{
    if (observation->executed.origin != TC_EXEC_EXECUTED || observation->node >= m->n)
        return;
    if (observation->executed.sequence + SEQUENCES_MAX / 2 <= m->common &&
        !tc_table_find(m->sequences,
                       observation->executed.sequence)) /* decided by other replicas long ago, and dropped */
        return;
    bool fresh;
    struct sequence_row *row = tc_table_put(m->sequences, observation->executed.sequence, &fresh);
    uint64_t *word = &row->executed[observation->node / 64];
    uint64_t bit = UINT64_C(1) << (observation->node % 64);
    if (*word & bit)
        return;
    *word |= bit;
    m->sequence = tc_max(m->sequence, observation->executed.sequence);
    if (!row->first_seen) {
        row->first_seen = true;
        if (m->lines.first_ns == TC_NEVER_NS)
            forget_wire(m);
        tc_metrics_decided(m, &m->lines, observation->time_ns);
        uint64_t operations = 0;
        for (uint32_t i = 0; i < observation->executed.operation_count; i++)
            operations += observation->executed.operations[i].fresh;
        m->operations[m->phase] += operations;
        current_bucket(m, observation->time_ns)->operations += operations;
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < SIGNER_WORDS; i++)
        count += tc_bits_count(row->executed[i]);
    if (count > m->f && observation->executed.sequence > m->common)
        m->common = observation->executed.sequence;
    if (count <= m->f || row->latency_known)
        return;
    row->latency_known = true;
    const uint64_t proposed_ns = tc_metrics_proposed_ns(m, row, &observation->executed.value);
    if (proposed_ns)
        tc_metrics_add_latency(m, &m->lines, observation->time_ns, observation->time_ns + 1 - proposed_ns);
}

void tc_metrics_view_changed(struct tc_metrics *m, uint64_t now_ns)
{
    m->view_changes[m->phase]++;
    current_bucket(m, now_ns)->view_changes++;
}

/* Keeps of each replica the first view that it entered in each of so many equal parts of the run that at most half of
 * the steps are left. */
static void thin_steps(struct tc_metrics *m)
{
    uint64_t next_ns[TC_REPLICAS_MAX] = {0}, end_ns = 0;
    size_t kept = 0;
    for (size_t i = 0; i < m->view_count; i++)
        end_ns = tc_max(end_ns, m->views[i].time_ns);
    const uint64_t part_ns = end_ns / (VIEW_STEPS_MAX / 2 / m->n) + 1;
    for (size_t i = 0; i < m->view_count; i++) {
        const struct tc_metrics_view_step step = m->views[i];
        if (!step.active || step.node >= m->n || step.time_ns < next_ns[step.node])
            continue;
        next_ns[step.node] = (step.time_ns / part_ns + 1) * part_ns;
        m->views[kept++] = step;
    }
    m->view_count = kept;
}

void tc_metrics_add_step(struct tc_metrics *m, const struct tc_metrics_view_step *step)
{
    if (m->view_count == VIEW_STEPS_MAX)
        thin_steps(m);
    m->views[m->view_count++] = *step;
}

static void measure_view(struct tc_metrics *m, const struct tc_observation *observation)
{
    if (observation->view.active && observation->view.view > m->view) {
        m->view = observation->view.view;
        tc_metrics_view_changed(m, observation->time_ns);
    }
    m->has_timeouts |= observation->view.timeout_ns > 0;
    m->timeout_max_ns = tc_max(m->timeout_max_ns, observation->view.timeout_ns);
    tc_metrics_add_step(m, &(struct tc_metrics_view_step){.time_ns = observation->time_ns,
                                                          .node = observation->node,
                                                          .view = observation->view.view,
                                                          .timeout_ns = observation->view.timeout_ns,
                                                          .active = observation->view.active});
}

static void measure_phase(struct tc_metrics *m, const struct tc_observation *observation)
{
    enum tc_run_phase phase = observation->phase.phase;
    if ((unsigned)phase >= TC_RUN_PHASE_COUNT)
        return;
    tc_metrics_pace_phase(m, observation->time_ns);
    if (phase == TC_RUN_BEFORE || m->begin_ns[phase] == TC_NEVER_NS)
        m->begin_ns[phase] = observation->time_ns;
    m->phase = phase;
}

/* Chains only: elsewhere leaders change after failures, and a share of views is meaningless. */
static void measure_growth(struct tc_metrics *m, const struct tc_observation *observation)
{
    if (!m->protocol->parent)
        return;
    const struct tc_growth before = m->growth;
    struct tc_growth *phase = &m->growth_phase[m->phase];
    tc_growth_observe(&m->growth, m->protocol, &m->env, &m->liars, observation);
    phase->committed += m->growth.committed - before.committed;
    phase->honest += m->growth.honest - before.honest;
    phase->views += m->growth.views - before.views;
}

void tc_metrics_observe(struct tc_metrics *m, const struct tc_observation *observation)
{
    assert(!m->finished);
    if (observation->kind == TC_OBS_MESSAGE) {
        measure_message(m, observation);
        return;
    }
    tc_replicas_observe(m, observation);
    if (m->reads)
        tc_read_log_observe(m->reads, observation);
    if (observation->kind == TC_OBS_EXECUTED || observation->kind == TC_OBS_VIEW)
        measure_growth(m, observation);
    switch (observation->kind) {
    case TC_OBS_EXECUTED:
        measure_execution(m, observation);
        break;
    case TC_OBS_VIEW:
        measure_view(m, observation);
        break;
    case TC_OBS_REPLIED:
        if (observation->client.ok)
            tc_histogram_add(&m->client_latency[m->phase], observation->client.latency_ns);
        else
            m->client_failures[m->phase]++;
        break;
    case TC_OBS_PHASE:
        measure_phase(m, observation);
        break;
    case TC_OBS_FAULTS:
        m->liars = observation->faults.signed_for;
        break;
    default:
        break;
    }
}

uint64_t tc_metrics_phase_ns(const struct tc_metrics *m, enum tc_run_phase phase)
{
    uint64_t begin_ns = m->begin_ns[phase];
    if (begin_ns == TC_NEVER_NS)
        return 0;
    uint64_t end_ns = m->end_ns;
    for (int next = phase + 1; next < TC_RUN_PHASE_COUNT; next++)
        if (m->begin_ns[next] != TC_NEVER_NS && m->begin_ns[next] < end_ns)
            end_ns = m->begin_ns[next];
    return end_ns > begin_ns ? end_ns - begin_ns : 0;
}

void tc_metrics_now(const struct tc_metrics *m, uint64_t now_ns, struct tc_metrics_now *out)
{
    const struct decisions *decisions = tc_metrics_decisions(m);
    *out = (struct tc_metrics_now){.protocol = m->protocol,
                                   .phase = m->phase,
                                   .phase_begin_ns = m->begin_ns[m->phase],
                                   .view = m->view_count > 0 ? m->view : m->wire_view,
                                   .view_known = m->view_count > 0 || m->wire_view_known};
    if (m->protocol->views_restart) {
        out->view = m->rounds.round;
        out->view_known = m->rounds.known;
        out->sequence = m->rounds.height > m->sequence ? m->rounds.height : m->sequence;
    }
    for (int i = 0; i < TC_RUN_PHASE_COUNT; i++)
        out->decisions += decisions->count[i];
    out->decisions_phase = decisions->count[m->phase];
    uint64_t begin_ns = out->phase_begin_ns == TC_NEVER_NS ? 0 : out->phase_begin_ns;
    if (now_ns > begin_ns)
        out->decisions_per_s = (double)out->decisions_phase * 1e9 / (double)(now_ns - begin_ns);
    out->is_bound = tc_metrics_is_phase_bound(m, m->phase);
    out->latency_p99_ns = tc_histogram_quantile(&decisions->latency[m->phase], 0.99);
}

void tc_metrics_finish(struct tc_metrics *m, uint64_t now_ns)
{
    assert(!m->finished);
    settle_bucket(m);
    tc_metrics_pace_phase(m, now_ns);
    m->end_ns = now_ns;
    m->finished = true;
    if (m->reads)
        tc_read_log_measure(m->reads, &m->staleness);
    tc_metrics_make_list(m);
}

const struct tc_metrics_bucket *tc_metrics_series(const struct tc_metrics *m, size_t *count, uint64_t *bucket_ns)
{
    *count = m->bucket_count;
    *bucket_ns = m->bucket_ns;
    return m->buckets;
}

const struct tc_metrics_view_step *tc_metrics_views(const struct tc_metrics *m, size_t *count)
{
    *count = m->view_count;
    return m->views;
}

uint64_t tc_metrics_phase_begin_ns(const struct tc_metrics *m, enum tc_run_phase phase)
{
    return (unsigned)phase < TC_RUN_PHASE_COUNT ? m->begin_ns[phase] : TC_NEVER_NS;
}

uint64_t tc_metrics_view_changes(const struct tc_metrics *m, enum tc_run_phase phase)
{
    return (unsigned)phase < TC_RUN_PHASE_COUNT ? m->view_changes[phase] : 0;
}

uint64_t tc_metrics_recovered_ns(const struct tc_metrics *m)
{
    return m->recovered_ns;
}

const struct tc_histogram *tc_metrics_latency(const struct tc_metrics *m, enum tc_run_phase phase)
{
    assert((unsigned)phase < TC_RUN_PHASE_COUNT);
    return &tc_metrics_decisions(m)->latency[phase];
}

const struct tc_histogram *tc_metrics_quorum_time(const struct tc_metrics *m, enum tc_phase protocol_phase)
{
    static struct tc_histogram empty;
    return (unsigned)protocol_phase < m->phase_count ? &m->quorum_time[protocol_phase] : &empty;
}
