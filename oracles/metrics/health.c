/* The definitions behind the metrics and alerts of a watched cluster. The patience is four times the cluster's
 * view_timeout, and at least 2 s. The first decision may take 10 s.
 *
 * Stall: work is pending, or f+1 replicas ask for a new view, and nothing is decided for the patience and for four
 * times the usual wait.
 *
 * Slowdown: in three consecutive windows, the latency or the pending time per decision is three times the usual
 * value, and longer by an eighth of the view timer. A window lasts a second, or until its first decision. The usual
 * value begins as the median of the first three windows, and then follows the last 600 windows that were not slow.
 *
 * Partition: for the patience, some replicas do not reach each other in both directions, not even through others,
 * while other replicas propose or vote. A mute or crashed replica counts.
 *
 * A replica has no participation before its first vote. Timers and refused signatures are known only from logs. */
#include "health.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"
#include "oracles/counts.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"
#include "oracles/judge/live.h"

#define PATIENCE_MIN_NS (2 * TC_SECOND_NS)
#define PATIENCE_TIMERS 4                   /* view timers */
#define FIRST_WAIT_NS   (10 * TC_SECOND_NS) /* least limit for the first decision: replicas start and connect */
#define SLOW_FACTOR     3
#define SLOW_WINDOWS    3   /* in a row, to begin or end a slowdown */
#define SLOW_TIMER_PART 8   /* a slowdown also adds at least this part of the view timer */
#define FIRST_WINDOWS   3   /* their median is the first usual pace */
#define USUAL_WINDOWS   600 /* over which the usual pace is averaged */
#define BURSTS          4   /* of traffic without a link, before that counts as broken */
#define SLOTS_MIN       4   /* sequence numbers from which participation is computed */
#define VOTED_MAX       64  /* recent sequence numbers by which a replica's votes are deduplicated */
#define EXECUTED_MAX    1024

/* What messages change of a replica. It is small, so that they touch few pages. */
struct sender {
    bool reached[TC_REPLICAS_MAX]; /* replicas to which it has delivered since the last update */
    uint32_t voted[VOTED_MAX];     /* low bits of the sequence number + 1 */
    uint64_t votes;                /* different sequence numbers in this window */
};

struct replica {
    uint64_t timeout_ns;                  /* its view timer; 0: not reported */
    uint64_t reached_ns[TC_REPLICAS_MAX]; /* traffic_ns + 1 of the last delivery to each replica; 0: never */
    struct {
        uint64_t sequence, value; /* sequence number + 1; a hash of the digest */
    } executed[EXECUTED_MAX];
};

/* Totals of the run so far. */
struct totals {
    uint64_t time_ns, decisions, busy_ns, latencies, messages, bytes;
    double latency_ns;
};

enum pace_kind { PACE_LATENCY, PACE_BUSY, PACE_COUNT };

struct tc_health {
    const struct tc_metrics *m;
    const struct tc_oracle *recovery; /* NULL: pending work is not known */
    uint32_t n;
    enum tc_phase last_phase; /* of the votes that decide */
    bool has_traffic;         /* a replica has proposed, voted or changed its view since the last update */
    bool has_work;
    uint64_t seen_ns, decided_ns, busy_ns; /* time accounted for; of the last decision; with pending work */
    uint64_t patience_ns;
    struct tc_nodeset changers; /* replicas that ask for a view change */
    /* A clock that nearly stands still while the cluster is idle, so that an idle link is not taken for a broken one.
     */
    uint64_t traffic_ns, traffic_seen_ns, votes_begin_ns;
    struct totals window; /* at the start of the present window */
    struct {
        double mean_ns, first_ns[FIRST_WINDOWS];
        uint32_t windows;
    } usual[PACE_COUNT];
    uint32_t contrary; /* windows in a row that contradict state.is_slow */
    struct sender senders[TC_REPLICAS_MAX];
    struct tc_health_state state;
    struct replica replicas[];
};

struct tc_health *tc_health_new(const struct tc_metrics *m, const struct tc_judge *judge)
{
    struct tc_health *h = calloc(1, sizeof *h + m->n * sizeof *h->replicas);
    if (!h)
        return NULL;
    h->m = m;
    h->n = m->n;
    h->last_phase = m->last_phase;
    h->recovery = judge ? tc_judge_state(judge, &tc_oracle_bounded_recovery) : NULL;
    h->patience_ns = tc_max(PATIENCE_MIN_NS, PATIENCE_TIMERS * m->env.cluster->view_timeout_ns);
    h->state.has_reverted = judge && tc_judge_state(judge, &tc_oracle_agreement);
    h->state.messages_per_decision = h->state.bytes_per_decision = NAN;
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        h->state.participation[i] = NAN;
    return h;
}

void tc_health_free(struct tc_health *h)
{
    free(h);
}

/* ---- observations ---- */

/* Adds the time since the last call to the wait. `is_answered`: if no work is left, none was given up. */
static void account_work(struct tc_health *h, uint64_t now_ns, bool is_answered)
{
    const uint64_t passed_ns = h->has_work ? tc_since_ns(now_ns, h->seen_ns) : 0;
    const uint64_t decided_ns = tc_metrics_decisions(h->m)->last_ns;
    const bool had_work = h->has_work;
    h->seen_ns = tc_max(h->seen_ns, now_ns);
    h->busy_ns += passed_ns;
    h->state.waiting_ns += passed_ns;
    if (decided_ns != h->decided_ns) {
        h->decided_ns = decided_ns;
        h->changers = (struct tc_nodeset){0};
        h->state.waiting_ns = 0;
        h->state.is_stalled = false;
    }
    h->has_work = (h->recovery && tc_recovery_has_work(h->recovery)) ||
                  (!tc_nodeset_empty(&h->changers) && tc_nodeset_count(&h->changers) > h->m->f);
    if (had_work && !h->has_work && is_answered && !h->state.is_stalled) /* reads need no decision */
        h->state.waiting_ns = 0;
}

/* Votes are most of the messages: this and tc_health_observe are all that they cost. */
static void observe_vote(struct tc_health *h, const struct tc_observation *o, const struct tc_statement *s)
{
    h->has_traffic = true;
    if (o->message.delivered && s->signer < h->n) {
        const uint32_t place = (uint32_t)(s->has_sequence ? s->sequence : s->view);
        struct sender *r = &h->senders[s->signer];
        if (r->voted[place % VOTED_MAX] != place + 1) {
            r->voted[place % VOTED_MAX] = place + 1;
            r->votes++;
        }
    }
    if (s->phase == h->last_phase && h->m->wire.last_ns > h->decided_ns) /* it has completed a decision */
        account_work(h, o->time_ns, true);
}

static void observe_view_change(struct tc_health *h, const struct tc_observation *o, const struct tc_statement *s)
{
    if (s->kind == TC_KIND_NEW_VIEW)
        h->changers = (struct tc_nodeset){0};
    else if (o->message.sent && s->signer < h->n)
        tc_nodeset_add(&h->changers, s->signer);
    h->has_traffic = true;
    account_work(h, o->time_ns, false);
}

static void observe_execution(struct tc_health *h, const struct tc_observation *o)
{
    if (o->node >= h->n || o->executed.origin == TC_EXEC_TENTATIVE || o->executed.value.state == TC_VALUE_ABSENT)
        return;
    uint64_t value = 0;
    for (size_t i = 0; o->executed.value.state == TC_VALUE_BYTES && i < TC_VALUE_SIZE; i += sizeof value) {
        uint64_t word;
        memcpy(&word, o->executed.value.bytes + i, sizeof word);
        value = value * 31 + word;
    }
    const uint64_t sequence = o->executed.sequence + 1;
    struct replica *r = &h->replicas[o->node];
    h->state.reverted += r->executed[sequence % EXECUTED_MAX].sequence == sequence &&
                         r->executed[sequence % EXECUTED_MAX].value != value;
    r->executed[sequence % EXECUTED_MAX].sequence = sequence;
    r->executed[sequence % EXECUTED_MAX].value = value;
}

__attribute__((noinline)) static void observe_fact(struct tc_health *h, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_EXECUTED)
        observe_execution(h, o);
    else if (o->kind == TC_OBS_COMPLAINT && o->text)
        h->state.bad_signatures += strstr(o->text, "signature") || strstr(o->text, "MAC");
    else if (o->kind == TC_OBS_VIEW && o->node < h->n && o->view.timeout_ns)
        h->replicas[o->node].timeout_ns = o->view.timeout_ns;
    account_work(h, o->time_ns, o->kind == TC_OBS_EXECUTED || (o->kind == TC_OBS_REPLIED && o->client.ok));
}

void tc_health_observe(struct tc_health *h, const struct tc_observation *o)
{
    if (o->kind != TC_OBS_MESSAGE) {
        observe_fact(h, o);
        return;
    }
    const struct tc_message *message = o->message.message;
    const struct tc_statement *s = message->statements;
    if (o->message.delivered && message->from < h->n && message->to < h->n)
        h->senders[message->from].reached[message->to] = true;
    if (message->statement_count == 0)
        return;
    if (s->kind == TC_KIND_VOTE)
        observe_vote(h, o, s);
    else if (s->kind == TC_KIND_PROPOSE)
        h->has_traffic = true;
    else if (s->kind == TC_KIND_VIEW_CHANGE || s->kind == TC_KIND_NEW_VIEW)
        observe_view_change(h, o, s);
    else if (s->kind == (h->has_work ? TC_KIND_REPLY : TC_KIND_REQUEST))
        account_work(h, o->time_ns, true);
}

/* ---- stalls and slowdowns ---- */

static void update_stall(struct tc_health *h)
{
    struct tc_health_state *state = &h->state;
    const bool has_decided = tc_metrics_has_source(h->m, TC_FROM_DECISIONS);
    /* Without a decision so far, it takes votes with which one could be recognised. */
    state->is_work_known = has_decided ? h->recovery != NULL : h->busy_ns > 0 && h->last_phase != TC_PHASE_NONE;
    state->limit_ns =
        tc_max(h->patience_ns, has_decided ? PATIENCE_TIMERS * (uint64_t)h->usual[PACE_BUSY].mean_ns : FIRST_WAIT_NS);
    state->is_stalled = state->is_work_known && state->waiting_ns > state->limit_ns;
}

static struct totals sum_totals(const struct tc_health *h, uint64_t now_ns)
{
    const struct decisions *decisions = tc_metrics_decisions(h->m);
    struct totals sum = {.time_ns = now_ns, .busy_ns = h->busy_ns};
    for (int phase = 0; phase < TC_RUN_PHASE_COUNT; phase++) {
        sum.decisions += decisions->count[phase];
        sum.latencies += decisions->latency[phase].count;
        sum.latency_ns += decisions->latency[phase].sum_ns;
        for (int kind = 0; kind < TC_KIND_COUNT; kind++) {
            sum.messages += h->m->messages[phase][kind];
            sum.bytes += h->m->bytes[phase][kind];
        }
    }
    return sum;
}

/* A cluster's start may be slower than its usual pace, or faster: CometBFT waits before each block but the first. */
static void learn_first_window(struct tc_health *h, enum pace_kind kind, double value_ns)
{
    double *first_ns = h->usual[kind].first_ns;
    first_ns[h->usual[kind].windows++] = value_ns;
    const bool is_rising = first_ns[0] < first_ns[1];
    const double least_ns = first_ns[!is_rising], most_ns = first_ns[is_rising];
    if (h->usual[kind].windows < FIRST_WINDOWS || value_ns > most_ns)
        h->usual[kind].mean_ns = most_ns;
    else
        h->usual[kind].mean_ns = value_ns < least_ns ? least_ns : value_ns;
}

/* Compares a window's value with the usual one, which learns from windows that are not slow. */
static bool is_slow_window(struct tc_health *h, enum pace_kind kind, double value_ns)
{
    const uint32_t windows = h->usual[kind].windows;
    if (windows < FIRST_WINDOWS)
        learn_first_window(h, kind, value_ns);
    const double usual_ns = h->usual[kind].mean_ns;
    if (value_ns > SLOW_FACTOR * usual_ns &&
        value_ns > usual_ns + (double)h->m->env.cluster->view_timeout_ns / SLOW_TIMER_PART) {
        h->state.is_by_latency = kind == PACE_LATENCY;
        h->state.present_ns = (uint64_t)value_ns;
        h->state.usual_ns = (uint64_t)usual_ns;
        return true;
    }
    if (windows >= FIRST_WINDOWS) {
        h->usual[kind].windows += windows < USUAL_WINDOWS;
        h->usual[kind].mean_ns += (value_ns - usual_ns) / (windows + 1);
    }
    return false;
}

/* A window lasts a second, or until it has a decision. */
static void update_pace(struct tc_health *h, uint64_t now_ns)
{
    if (now_ns < h->window.time_ns + TC_SECOND_NS)
        return;
    const struct totals now = sum_totals(h, now_ns), then = h->window;
    if (now.decisions == then.decisions)
        return;
    h->window = now;
    if (now.decisions < then.decisions) /* the first execution line has replaced the count by votes */
        return;
    const double decisions = (double)(now.decisions - then.decisions);
    bool is_slow = false;
    if (now.messages > 0) {
        h->state.messages_per_decision = (double)(now.messages - then.messages) / decisions;
        h->state.bytes_per_decision = (double)(now.bytes - then.bytes) / decisions;
    }
    if (now.busy_ns > then.busy_ns)
        is_slow |= is_slow_window(h, PACE_BUSY, (double)(now.busy_ns - then.busy_ns) / decisions);
    if (now.latencies > then.latencies && now.latency_ns >= then.latency_ns)
        is_slow |= is_slow_window(h, PACE_LATENCY,
                                  (now.latency_ns - then.latency_ns) / (double)(now.latencies - then.latencies));
    h->state.is_pace_known = h->usual[PACE_BUSY].windows + h->usual[PACE_LATENCY].windows > 0;
    h->contrary = is_slow != h->state.is_slow ? h->contrary + 1 : 0;
    if (h->contrary == SLOW_WINDOWS) {
        h->state.is_slow = is_slow;
        h->contrary = 0;
    }
}

/* ---- partitions and participation ---- */

/* Counts the strongly connected groups by the links that delivered at or after `since_ns` of traffic_ns. */
static uint32_t find_groups(const struct tc_health *h, uint64_t since_ns, uint8_t group[static TC_REPLICAS_MAX])
{
    struct tc_nodeset reach[TC_REPLICAS_MAX];
    uint32_t count = 0;
    for (uint32_t a = 0; a < h->n; a++) {
        reach[a] = (struct tc_nodeset){0};
        for (uint32_t b = 0; b < h->n; b++)
            if (a == b || h->replicas[a].reached_ns[b] > since_ns)
                tc_nodeset_add(&reach[a], b);
    }
    for (uint32_t via = 0; via < h->n; via++)
        for (uint32_t a = 0; a < h->n; a++)
            if (tc_nodeset_has(&reach[a], via))
                tc_nodeset_union(&reach[a], &reach[via]);
    for (uint32_t a = 0; a < h->n; a++) {
        uint32_t b = 0;
        while (b < a && !(tc_nodeset_has(&reach[a], b) && tc_nodeset_has(&reach[b], a)))
            b++;
        group[a] = (uint8_t)b;
        count += b == a;
    }
    return count;
}

/* Groups that never reached each other are no partition: they may be shards, or their links may not be seen. */
static void update_partitions(struct tc_health *h)
{
    for (uint32_t a = 0; a < h->n; a++) {
        for (uint32_t b = 0; b < h->n; b++)
            if (h->senders[a].reached[b])
                h->replicas[a].reached_ns[b] = h->traffic_ns + 1;
        memset(h->senders[a].reached, 0, h->n);
    }
    const uint32_t ever = find_groups(h, 0, h->state.group);
    if (ever < h->n)
        h->state.partitions = 1 + find_groups(h, tc_since_ns(h->traffic_ns, h->patience_ns), h->state.group) - ever;
}

static int compare_counts(const void *a, const void *b)
{
    const uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;
    return (one < other) - (one > other);
}

/* The measure is the replica with the (f+1)-th most votes, so that f replicas cannot raise it. */
static void update_participation(struct tc_health *h)
{
    uint64_t votes[TC_REPLICAS_MAX];
    if (h->traffic_ns < h->votes_begin_ns + h->patience_ns || h->m->env.cluster->group_count > 1 || h->m->f >= h->n)
        return;
    for (uint32_t i = 0; i < h->n; i++)
        votes[i] = h->senders[i].votes;
    qsort(votes, h->n, sizeof *votes, compare_counts);
    const uint64_t all = votes[h->m->f];
    if (all < SLOTS_MIN)
        return;
    for (uint32_t i = 0; i < h->n; i++) {
        struct sender *r = &h->senders[i];
        if (r->votes > 0 || !isnan(h->state.participation[i]))
            h->state.participation[i] = r->votes < all ? (double)r->votes / (double)all : 1;
        r->votes = 0;
    }
    h->votes_begin_ns = h->traffic_ns;
}

static void update_timers(struct tc_health *h)
{
    uint64_t longest_ns = 0;
    for (uint32_t i = 0; i < h->n; i++)
        longest_ns = tc_max(longest_ns, h->replicas[i].timeout_ns);
    const uint64_t first_ns = h->m->env.cluster->view_timeout_ns;
    h->state.timer_growth = longest_ns && first_ns ? (double)longest_ns / (double)first_ns : (double)NAN;
}

const struct tc_health_state *tc_health_update(struct tc_health *h, uint64_t now_ns)
{
    account_work(h, now_ns, false);
    update_pace(h, now_ns);
    update_stall(h);
    update_timers(h);
    if (h->has_traffic) {
        const uint64_t gap_ns = tc_since_ns(now_ns, h->traffic_seen_ns);
        h->traffic_ns += gap_ns < h->patience_ns / BURSTS ? gap_ns : h->patience_ns / BURSTS;
        h->traffic_seen_ns = now_ns;
        h->has_traffic = false;
        update_partitions(h);
        update_participation(h);
    }
    return &h->state;
}
