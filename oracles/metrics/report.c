/* The list of scalars: each with name, tags, statistic and unit, as in metrics.tsv, result.json and thresholds. */
#include <assert.h>
#include <math.h>
#include <stdio.h>

#include "internal.h"
#include "proxy/base/names.h"

static void add_value(struct tc_metrics *m, const char *name, const char *tags, const char *statistic, double value,
                      const char *unit)
{
    if (m->list_count == METRICS_MAX)
        return;
    struct tc_metric *metric = &m->list[m->list_count++];
    *metric = (struct tc_metric){.name = name, .statistic = statistic, .value = value, .unit = unit};
    metric->basis = tc_metrics_basis(m, name, tags, unit, value);
    snprintf(metric->tags, sizeof metric->tags, "%s", tags);
}

static void add_metric(struct tc_metrics *m, enum tc_metric_id id, const char *tags, const char *statistic,
                       double value)
{
    const struct tc_metric_row *row = &tc_metric_rows[id];
    const unsigned bit = tc_metric_statistic(statistic);
    assert(row->statistics & (bit | TC_STATISTICS_TIMES));
    const bool counts_times = bit == TC_STATISTICS_COUNT && tc_metric_is_time(row);
    add_value(m, row->name, tags, statistic, value, bit == TC_STATISTICS_RATE ? "1/s" : counts_times ? "" : row->unit);
}

static void add_histogram(struct tc_metrics *m, enum tc_metric_id id, const char *tags, const struct tc_histogram *h)
{
    static const struct {
        const char *name;
        double share;
    } quantiles[] = {{"p50", 0.50}, {"p90", 0.90}, {"p95", 0.95}, {"p99", 0.99}};
    add_metric(m, id, tags, "count", (double)h->count);
    if (h->count == 0)
        return;
    for (size_t i = 0; i < sizeof quantiles / sizeof *quantiles; i++)
        add_metric(m, id, tags, quantiles[i].name, (double)tc_histogram_quantile(h, quantiles[i].share));
    add_metric(m, id, tags, "avg", h->sum_ns / (double)h->count);
    add_metric(m, id, tags, "max", (double)h->max_ns);
}

static double per_second(uint64_t count, uint64_t duration_ns)
{
    return duration_ns ? (double)count * 1e9 / (double)duration_ns : 0;
}

static void add_message_counts(struct tc_metrics *m, enum tc_run_phase phase, const char *phase_tags)
{
    uint64_t decisions = tc_metrics_decisions(m)->count[phase];
    uint64_t messages = 0;
    uint64_t bytes = 0;
    for (int kind = 0; kind < TC_KIND_COUNT; kind++) {
        if (m->messages[phase][kind] == 0)
            continue;
        messages += m->messages[phase][kind];
        bytes += m->bytes[phase][kind];
        if (decisions == 0)
            continue;
        char tags[96];
        snprintf(tags, sizeof tags, "%s,kind:%s", phase_tags, tc_kind_name(kind));
        add_metric(m, TC_METRIC_MESSAGES_PER_DECISION, tags, "value",
                   (double)m->messages[phase][kind] / (double)decisions);
        add_metric(m, TC_METRIC_BYTES_PER_DECISION, tags, "value", (double)m->bytes[phase][kind] / (double)decisions);
    }
    add_metric(m, TC_METRIC_MESSAGES, phase_tags, "count", (double)messages);
    if (decisions == 0)
        return;
    add_metric(m, TC_METRIC_MESSAGES_PER_DECISION, phase_tags, "value", (double)messages / (double)decisions);
    add_metric(m, TC_METRIC_BYTES_PER_DECISION, phase_tags, "value", (double)bytes / (double)decisions);
}

static void add_growth(struct tc_metrics *m, const struct tc_growth *growth, const char *tags)
{
    if (!m->protocol->parent || growth->views == 0)
        return;
    add_metric(m, TC_METRIC_CHAIN_GROWTH, tags, "value", tc_growth_share(growth->committed, growth->views).value);
    if (growth->committed > 0)
        add_metric(m, TC_METRIC_CHAIN_QUALITY, tags, "value", tc_growth_share(growth->honest, growth->committed).value);
}

static void add_phase(struct tc_metrics *m, enum tc_run_phase phase)
{
    if (m->begin_ns[phase] == TC_NEVER_NS)
        return;
    char tags[96];
    snprintf(tags, sizeof tags, "phase:%s", tc_run_phase_name(phase));
    const struct decisions *decisions = tc_metrics_decisions(m);
    uint64_t duration_ns = tc_metrics_phase_ns(m, phase);
    add_histogram(m, TC_METRIC_DECISION_LATENCY, tags, &decisions->latency[phase]);
    add_histogram(m, TC_METRIC_CLIENT_LATENCY, tags, &m->client_latency[phase]);
    add_metric(m, TC_METRIC_DECISIONS, tags, "count", (double)decisions->count[phase]);
    add_metric(m, TC_METRIC_DECISIONS, tags, "rate", per_second(decisions->count[phase], duration_ns));
    add_metric(m, TC_METRIC_THROUGHPUT, tags, "count", (double)m->operations[phase]);
    add_metric(m, TC_METRIC_THROUGHPUT, tags, "rate", per_second(m->operations[phase], duration_ns));
    add_metric(m, TC_METRIC_VIEW_CHANGES, tags, "count", (double)tc_metrics_changes(m)[phase]);
    add_metric(m, TC_METRIC_CLIENT_FAILURES, tags, "count", (double)m->client_failures[phase]);
    add_growth(m, &m->growth_phase[phase], tags);
    add_message_counts(m, phase, tags);
}

/* The time from the start of the attack to the decision that ended the first pause. 0 if there was no pause. The metric
 * is missing if the run ended during one, so that a threshold on it is missed. */
static void add_recovery(struct tc_metrics *m, const struct decisions *decisions)
{
    uint64_t end_ns = m->begin_ns[TC_RUN_ENDED] != TC_NEVER_NS ? m->begin_ns[TC_RUN_ENDED] : m->end_ns;
    if (m->recovered_ns != TC_NEVER_NS) {
        add_metric(m, TC_METRIC_RECOVERY_TIME, "", "value", (double)(m->recovered_ns - m->begin_ns[TC_RUN_DURING]));
        add_metric(m, TC_METRIC_RECOVERY_PAUSE, "", "value", (double)m->pause_ns);
    } else if (decisions->first_ns != TC_NEVER_NS && end_ns <= decisions->last_ns + m->env.cluster->view_timeout_ns) {
        add_metric(m, TC_METRIC_RECOVERY_TIME, "", "value", 0);
        add_metric(m, TC_METRIC_RECOVERY_PAUSE, "", "value", 0);
    }
}

static void add_staleness(struct tc_metrics *m)
{
    const struct tc_staleness *s = &m->staleness;
    if (s->reads == 0)
        return;
    add_metric(m, TC_METRIC_STALE_READS, "", "count", (double)s->stale);
    add_metric(m, TC_METRIC_STALE_READS, "", "value", (double)s->stale / (double)s->reads);
    add_metric(m, TC_METRIC_MISSED_WRITES, "", "max", (double)s->missed_max);
    if (s->times.count > 0)
        add_histogram(m, TC_METRIC_STALENESS, "", &s->times);
}

/* Sums over the phases before, during and after the attack: the phase after the end is the shutdown. */
static void add_whole(struct tc_metrics *m)
{
    const struct decisions *decisions = tc_metrics_decisions(m);
    uint64_t count = 0;
    uint64_t operations = 0;
    uint64_t changes = 0;
    uint64_t failures = 0;
    uint64_t duration_ns = 0;
    for (int phase = 0; phase < TC_RUN_ENDED; phase++) {
        count += decisions->count[phase];
        operations += m->operations[phase];
        changes += tc_metrics_changes(m)[phase];
        failures += m->client_failures[phase];
        duration_ns += tc_metrics_phase_ns(m, phase);
    }
    add_metric(m, TC_METRIC_DECISIONS, "", "count", (double)count);
    add_metric(m, TC_METRIC_DECISIONS, "", "rate", per_second(count, duration_ns));
    add_metric(m, TC_METRIC_THROUGHPUT, "", "count", (double)operations);
    add_metric(m, TC_METRIC_THROUGHPUT, "", "rate", per_second(operations, duration_ns));
    add_metric(m, TC_METRIC_VIEW_CHANGES, "", "count", (double)changes);
    add_metric(m, TC_METRIC_CLIENT_FAILURES, "", "count", (double)failures);
    add_metric(m, TC_METRIC_VIEW, "", "value", (double)(m->view_count > 0 ? m->view : m->wire_view));
    if (m->env.cluster->view_timeout_ns)
        add_metric(m, TC_METRIC_TIMER_GROWTH, "", "value",
                   (double)m->timeout_max_ns / (double)m->env.cluster->view_timeout_ns);
    add_growth(m, &m->growth, "");
    add_recovery(m, decisions);
    add_staleness(m);
}

void tc_metrics_make_list(struct tc_metrics *m)
{
    m->list_count = 0;
    add_whole(m);
    for (int phase = 0; phase < TC_RUN_ENDED; phase++)
        add_phase(m, phase);
    for (int phase = 1; phase < (int)m->phase_count; phase++) {
        if (m->quorum_time[phase].count == 0)
            continue;
        char tags[96];
        snprintf(tags, sizeof tags, "vote:%s", tc_protocol_phase_name(m->protocol, phase));
        add_histogram(m, TC_METRIC_QUORUM_TIME, tags, &m->quorum_time[phase]);
    }
}

void tc_metrics_add_measures(struct tc_metrics *m, const struct tc_oracle_result *result)
{
    for (size_t i = 0; i < result->measure_count; i++)
        add_value(m, result->measures[i].name, "", "value", result->measures[i].value, "");
}

/* The list has the worst values, and the table those of each replica. */
void tc_metrics_add_replicas(struct tc_metrics *m, const struct tc_judge *judge)
{
    static const char *const statistics[] = {"count", "value", "max"};
    assert(m->finished);
    tc_replicas_make_table(m, judge);
    for (enum tc_metric_id id = 0; id < TC_METRIC_COUNT; id++)
        for (size_t i = 0; i < sizeof statistics / sizeof *statistics; i++) {
            const struct tc_metric_row *row = &tc_metric_rows[id];
            if (row->source != TC_FROM_REPLICAS || !(row->statistics & tc_metric_statistic(statistics[i])))
                continue;
            const double value = tc_metrics_measure_replicas(m, id, statistics[i], TC_NODE_NONE);
            if (!isnan(value))
                add_metric(m, id, "", statistics[i], value);
        }
}

const struct tc_metric *tc_metrics_all(const struct tc_metrics *m, size_t *count)
{
    *count = m->list_count;
    return m->list;
}
