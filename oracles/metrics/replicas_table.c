/* Makes the table of the replicas' health, and compares each replica with its peers.
 *
 * A replica stands out if it showed a symptom in more than half of its chances without a fault, and still does in its
 * latest ones. At least half of its peers, and two, must not do so. These together may show it in at most a quarter of
 * their chances, and the replica's count must lie five standard deviations above what their rate would give. */
#include <math.h>
#include <string.h>

#include "internal.h"
#include "oracles/counts.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"
#include "oracles/judge/live.h"

#define DEVIATIONS 5.0
#define LATEST     8 /* chances that show whether a symptom has lasted */

static const struct {
    const char *name;
    uint64_t chances_min;
    const char *before, *after; /* the words around "3 of 4" */
} symptoms[TC_SYMPTOM_COUNT] = {
    [TC_SYMPTOM_CERTIFICATES] = {"certificates", 10, "is missing from", "deciding certificates"},
    [TC_SYMPTOM_ROUNDS] = {"rounds", 3, "lost", "rounds that it led"},
    [TC_SYMPTOM_LAG] = {"lag", 10, "was more than a second behind at", "decisions"},
    [TC_SYMPTOM_REFUSED] = {"refused", 5, "refused", "requests"},
    [TC_SYMPTOM_UNDECIDED] = {"undecided", 5, "left", "accepted requests undecided"},
};

const char *tc_symptom_name(enum tc_symptom symptom)
{
    return symptoms[symptom].name;
}

const char *tc_signers_source_name(enum tc_signers_source source)
{
    static const char *const names[] = {NULL, "votes", "certificates", "blocks"};
    return names[source];
}

static void enter_decisions(struct tc_metrics *m, const struct tc_oracle *progress, uint16_t node)
{
    const struct replica_record *record = &m->replicas.records[node];
    const struct front *front = &m->replicas.fronts[tc_group_of(m->env.cluster, node)];
    struct tc_replica_health *row = &m->replicas.table.rows[node];
    row->certificate_share = record->due > 0 ? (double)record->included / (double)record->due : (double)NAN;
    row->lag = row->lag_max = NAN;
    if (record->has_decided) {
        const uint64_t lag = tc_since_ns(front->sequence, record->sequence);
        row->lag = (double)lag;
        row->lag_max = (double)tc_max(record->lag_max, lag);
    } else if (front->is_set && progress && tc_progress_has_never_decided(progress, node)) {
        row->lag = row->lag_max = (double)(front->sequence - front->first + 1);
    }
}

static void enter_requests(struct tc_metrics *m, const struct tc_judge *judge)
{
    struct tc_request_counts counts[TC_REPLICAS_MAX] = {0};
    const struct tc_oracle *inclusion = tc_judge_state(judge, &tc_oracle_inclusion),
                           *clients = tc_judge_state(judge, &tc_oracle_client_progress);
    const bool is_known = (inclusion && tc_inclusion_count(inclusion, m->end_ns, counts)) ||
                          (clients && tc_client_progress_count(clients, m->end_ns, counts));
    for (uint32_t node = 0; node < m->n; node++) {
        const struct tc_request_counts *c = &counts[node];
        struct tc_replica_health *row = &m->replicas.table.rows[node];
        row->requests_accepted = is_known ? (double)c->accepted : (double)NAN;
        row->requests_refused = c->knows_refused ? (double)c->refused : (double)NAN;
        row->requests_undecided = c->knows_undecided ? (double)c->undecided : (double)NAN;
        row->own[TC_SYMPTOM_REFUSED] = (struct tc_tally_of_symptom){c->calm_answers, c->calm_refused};
        row->own[TC_SYMPTOM_UNDECIDED] =
            (struct tc_tally_of_symptom){c->knows_undecided ? c->accepted : 0, c->neglected};
        row->reported = (uint32_t)c->is_reported << TC_SYMPTOM_REFUSED;
    }
}

static bool is_mostly(struct tc_tally_of_symptom tally)
{
    return 2 * tally.cases > tally.chances;
}

/* Sums up the peers without the symptom. False: they are too few for a comparison. */
static bool sum_peers(const struct tc_metrics *m, uint32_t node, enum tc_symptom symptom,
                      struct tc_tally_of_symptom *sum)
{
    uint32_t peers = 0, healthy = 0;
    for (uint32_t peer = 0; peer < m->n; peer++) {
        const struct tc_tally_of_symptom tally = m->replicas.table.rows[peer].own[symptom];
        if (peer == node || tally.chances == 0 || tc_nodeset_has(&m->liars, peer) ||
            tc_group_of(m->env.cluster, peer) != tc_group_of(m->env.cluster, node))
            continue;
        peers++;
        if (is_mostly(tally))
            continue;
        healthy++;
        sum->chances += tally.chances;
        sum->cases += tally.cases;
    }
    return healthy >= 2 && 2 * healthy >= peers;
}

static bool stands_out(struct tc_tally_of_symptom own, struct tc_tally_of_symptom peers)
{
    const double rate = (double)(peers.cases + 1) / (double)(peers.chances + 2), mean = rate * (double)own.chances;
    return is_mostly(own) && 4 * peers.cases <= peers.chances &&
           (double)own.cases >= mean + DEVIATIONS * sqrt(mean * (1 - rate));
}

/* Requests are counted without their order. */
static bool has_lasted(const struct replica_record *record, enum tc_symptom symptom)
{
    const uint64_t chances = record->tallies[symptom].chances, latest = chances < LATEST ? chances : LATEST;
    return 2 * (uint64_t)tc_bits_count(record->latest[symptom] & ((1U << LATEST) - 1)) >= latest;
}

static void compare_replica(struct tc_metrics *m, uint32_t node)
{
    struct tc_replica_health *row = &m->replicas.table.rows[node];
    for (enum tc_symptom symptom = 0; symptom < TC_SYMPTOM_COUNT; symptom++) {
        if (row->own[symptom].chances < symptoms[symptom].chances_min ||
            !sum_peers(m, node, symptom, &row->peers[symptom]))
            continue;
        row->compared |= 1U << symptom;
        if (stands_out(row->own[symptom], row->peers[symptom]) && has_lasted(&m->replicas.records[node], symptom))
            row->symptoms |= 1U << symptom;
    }
    row->compared |= row->reported;
    row->symptoms |= row->reported;
}

void tc_replicas_make_table(struct tc_metrics *m, const struct tc_judge *judge)
{
    struct replicas *r = &m->replicas;
    const struct tc_oracle *progress = tc_judge_state(judge, &tc_oracle_replica_progress);
    r->table.n = m->n;
    if (r->ballots)
        tc_replicas_count_ballots(m);
    tc_replicas_count_rounds(m);
    for (uint32_t node = 0; node < m->n; node++) {
        memcpy(r->table.rows[node].own, r->records[node].tallies, sizeof r->records[node].tallies);
        enter_decisions(m, progress, (uint16_t)node);
    }
    enter_requests(m, judge);
    for (uint32_t node = 0; node < m->n; node++) {
        struct tc_replica_health *row = &r->table.rows[node];
        if (tc_nodeset_has(&m->liars, node))
            continue;
        if (!r->records[node].has_decided && !isnan(row->lag))
            row->reported |= 1U << TC_SYMPTOM_LAG;
        compare_replica(m, node);
    }
}

const struct tc_health_table *tc_metrics_health(const struct tc_metrics *m)
{
    return &m->replicas.table;
}

static void add_tally(struct tc_text *t, struct tc_tally_of_symptom tally)
{
    tc_text_add(t, "%s of %s", tc_say_number(tally.cases).text, tc_say_number(tally.chances).text);
}

void tc_health_describe(const struct tc_metrics *m, uint32_t node, uint32_t wanted, struct tc_text *t)
{
    const struct tc_replica_health *row = &m->replicas.table.rows[node];
    for (enum tc_symptom symptom = 0; symptom < TC_SYMPTOM_COUNT; symptom++) {
        if (!(wanted >> symptom & 1))
            continue;
        tc_text_add(t, "%s%s", t->len > 0 ? "; " : "", tc_say_who(node).text);
        if (row->reported >> symptom & 1) {
            tc_text_add(t, symptom == TC_SYMPTOM_LAG ? " has never decided" : " has begun to refuse all requests");
            continue;
        }
        tc_text_add(t, " %s ", symptoms[symptom].before);
        add_tally(t, row->own[symptom]);
        tc_text_add(t, " %s (its peers: ", symptoms[symptom].after);
        add_tally(t, row->peers[symptom]);
        tc_text_add(t, ")");
    }
}

/* ---- as metrics ---- */

static double get_value(const struct tc_replica_health *row, enum tc_metric_id id, const char *statistic)
{
    switch (id) {
    case TC_METRIC_CERTIFICATE_SHARE:
        return row->certificate_share;
    case TC_METRIC_ROUNDS_LED:
        return row->rounds_led;
    case TC_METRIC_ROUNDS_LOST:
        return row->rounds_lost;
    case TC_METRIC_LAG:
        return tc_metric_statistic(statistic) == TC_STATISTICS_MAX ? row->lag_max : row->lag;
    case TC_METRIC_REQUESTS_ACCEPTED:
        return row->requests_accepted;
    case TC_METRIC_REQUESTS_REFUSED:
        return row->requests_refused;
    default:
        return row->requests_undecided;
    }
}

static double count_sick(const struct tc_health_table *table)
{
    uint32_t compared = 0, sick = 0;
    for (uint32_t node = 0; node < table->n; node++) {
        compared += table->rows[node].compared != 0;
        sick += table->rows[node].symptoms != 0;
    }
    return compared > 0 ? (double)sick : (double)NAN;
}

/* Every voter owes decisions, so the worst lag is not known if one of theirs is not. */
double tc_metrics_measure_replicas(const struct tc_metrics *m, enum tc_metric_id id, const char *statistic,
                                   uint32_t node)
{
    const struct tc_health_table *table = &m->replicas.table;
    const bool is_low_worse =
        id == TC_METRIC_CERTIFICATE_SHARE || id == TC_METRIC_ROUNDS_LED || id == TC_METRIC_REQUESTS_ACCEPTED;
    double worst = NAN;
    if (id == TC_METRIC_SICK_REPLICAS)
        return count_sick(table);
    if (node != TC_NODE_NONE)
        return node < table->n ? get_value(&table->rows[node], id, statistic) : (double)NAN;
    for (uint32_t i = 0; i < table->n; i++) {
        const double value = get_value(&table->rows[i], id, statistic);
        if (tc_nodeset_has(&m->liars, i) || (id == TC_METRIC_ROUNDS_LED && m->replicas.records[i].due == 0))
            continue;
        if (isnan(value) && id == TC_METRIC_LAG && i < tc_cluster_voters(m->env.cluster))
            return NAN;
        if (isnan(worst) || (is_low_worse ? value < worst : value > worst))
            worst = value;
    }
    return worst;
}
