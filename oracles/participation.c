/* Participation: every replica votes to all replicas alike. A replica that sends its votes to some and not to
 * others starves the latter (selective dropping).
 *
 * A detector. For every edge the votes sent on it are compared with the votes that the sender sent at all while the
 * edge was up and both ends ran. A vote that was sent and not delivered was lost by injection, for which the sender is
 * not responsible. An edge is suspicious if chance explains so few votes, even with one lost in ten, with a probability
 * below one in a million (Bonferroni over all edges): at least six standard deviations. A replica that votes late, or
 * to no replica, is not named.
 *
 * Gossip sends a peer only what that peer reports to lack, so it is not judged. A description does not state whether
 * its protocol gossips. It does if a replica passes on another's vote; otherwise a vote is due only once the peer's
 * own vote for that sequence number has reached the sender, which leaves out slow and silent peers.
 *
 * Votes fall due in bursts (after a view change a hundred at once) and are lost in bursts where the queue of a slow
 * machine overflows: that is one loss, not a hundred. So the missing votes of the two worst moments are not counted.
 *
 * Where votes go to one collector, a vote is due from every replica that was offered the proposal before the collector
 * had enough votes, and is due to where all others sent theirs. It is not due from a replica that was down or not
 * connected to the collector, asks for a later view, or did not vote in the view before: it may lack the block's
 * parent. Which of the two a protocol does follows from its formula of costs; without one, from its first votes. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/unread.h"

#define SHARE_MIN    0.9 /* share of its votes that a correct replica sends on every edge */
#define DEVIATIONS   6.0
#define EXPECTED_MIN 200u
#define ROWS_MAX     64
#define MOMENT_NS    UINT64_C(50000000)
#define WORST        2  /* moments with losses that are not counted */
#define COPIES_MIN   64 /* sent votes that show whether others get the same ones */
#define UNREAD_BATCH 10 /* votes that one unread message is taken to hold */
#define OPEN_MAX     64 /* slots for which votes may still arrive */

struct edge {
    uint64_t expected, sent, delivered;
    uint64_t moment_ns, moment_expected, moment_sent; /* start of the present moment, and the counters then */
    uint64_t worst[WORST];                            /* missing votes of the worst past moments, descending */
    uint64_t heard; /* with may_gossip: 1 + the highest sequence number of a vote delivered on it */
    uint64_t due;   /* with may_gossip: the recent votes that are due on it, by find_vote_bit */
    bool up;        /* a connection is established */
};

/* One slot and phase with votes to a collector. */
struct collected {
    struct tc_nodeset due, voted; /* replicas that were offered the proposal in time; that voted to the collector */
    uint64_t view, sequence;
    enum tc_phase phase;
    uint16_t collector;        /* TC_NODE_NONE until the first vote */
    bool used, enough, astray; /* astray: not all votes went to one replica */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint32_t n;
    struct edge *edges; /* [from][to] */
    bool broadcast;     /* the protocol's votes go to all replicas, not to one collector */
    bool links_told, is_gossip;
    bool is_learning;                 /* `broadcast` is not known yet */
    uint32_t votes_seen, copies_seen; /* while learning: votes, and how many times they were sent */
    uint32_t quorums[TC_PHASE_COUNT];
    enum tc_phase first_phase;            /* of the votes that answer a proposal without a phase */
    struct collected *open;               /* [OPEN_MAX]; NULL if broadcast */
    uint64_t asked[TC_REPLICAS_MAX];      /* highest view asked for after a timeout */
    uint64_t voted_view[TC_REPLICAS_MAX]; /* highest view voted in */
};

/* By the protocol's formula: votes are broadcast if one kind of vote alone costs more than one message for each
 * replica. */
static bool is_vote_broadcast(const struct tc_protocol *protocol, uint32_t n)
{
    uint64_t by_row[ROWS_MAX] = {0};
    if (protocol->row_count > ROWS_MAX || protocol->cost(protocol, n, by_row) == 0)
        return true;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE && (n <= 2 || by_row[i] > n))
            return true;
    return false;
}

static enum tc_phase first_phase(const struct tc_protocol *protocol)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE && protocol->rows[i].phase == TC_PHASE_NONE)
            return TC_PHASE_NONE;
    return protocol->phase_order ? (enum tc_phase)protocol->phase_order[0] : TC_PHASE_PREPARE;
}

static bool participation_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    o->n = env->protocol_env.cluster->n;
    o->broadcast = is_vote_broadcast(env->protocol, o->n);
    o->is_learning = env->protocol->may_gossip;
    o->is_gossip = env->protocol->gossips;
    o->first_phase = first_phase(env->protocol);
    for (int phase = 0; phase < TC_PHASE_COUNT; phase++)
        o->quorums[phase] =
            tc_protocol_quorum_of(env->protocol, env->protocol_env.cluster, TC_KIND_VOTE, (enum tc_phase)phase);
    o->edges = calloc((size_t)o->n * o->n, sizeof *o->edges);
    o->open = o->broadcast ? NULL : calloc(OPEN_MAX, sizeof *o->open);
    return o->edges && (o->open || o->broadcast);
}

static void participation_release(struct tc_oracle *o)
{
    free(o->edges);
    free(o->open);
}

/* Counts a sent vote. True: votes go to one collector, and what was counted for broadcasts is void. */
static bool learn_receivers(struct tc_oracle *o, bool is_first_copy)
{
    o->votes_seen += is_first_copy;
    if (!o->is_learning || ++o->copies_seen < COPIES_MIN)
        return false;
    o->is_learning = false;
    if (o->copies_seen > o->votes_seen + o->votes_seen / 2 || !(o->open = calloc(OPEN_MAX, sizeof *o->open)))
        return false;
    o->broadcast = false;
    for (size_t i = 0; i < (size_t)o->n * o->n; i++)
        o->edges[i] = (struct edge){.up = o->edges[i].up};
    return true;
}

static struct edge *find_edge(const struct tc_oracle *o, uint32_t from, uint32_t to)
{
    return &o->edges[(size_t)from * o->n + to];
}

static void end_moment(struct edge *edge)
{
    const uint64_t expected = edge->expected - edge->moment_expected, sent = edge->sent - edge->moment_sent;
    uint64_t missing = expected > sent ? expected - sent : 0;
    for (size_t i = 0; i < WORST; i++) {
        const uint64_t better = edge->worst[i] < missing ? edge->worst[i] : missing;
        edge->worst[i] = edge->worst[i] < missing ? missing : edge->worst[i];
        missing = better;
    }
    edge->moment_expected = edge->expected;
    edge->moment_sent = edge->sent;
}

/* Call before counting on an edge. */
static void begin_moment(struct edge *edge, uint64_t now_ns)
{
    if (now_ns - edge->moment_ns < MOMENT_NS)
        return;
    end_moment(edge);
    edge->moment_ns = now_ns / MOMENT_NS * MOMENT_NS;
}

/* How far the sender of the vote has come. */
static uint64_t find_position(const struct tc_statement *s)
{
    return s->has_sequence ? s->sequence : s->view;
}

static uint64_t find_vote_bit(const struct tc_statement *s)
{
    return UINT64_C(1) << (find_position(s) * 7 + s->phase) % 64;
}

/* The sender's first copy of a vote: one is due to every replica that is reachable now. */
static void expect_votes(struct tc_oracle *o, const struct tc_statement *s, uint64_t now_ns)
{
    const uint16_t from = s->signer;
    if (tc_nodeset_has(&o->env->faults->down, from))
        return;
    for (uint32_t to = 0; to < o->n; to++) {
        struct edge *edge = find_edge(o, from, to);
        bool reachable = !tc_nodeset_has(&o->env->faults->down, to) && (edge->up || !o->links_told);
        if (o->env->protocol->may_gossip) {
            reachable &= find_edge(o, to, from)->heard > find_position(s);
            edge->due = reachable ? edge->due | find_vote_bit(s) : edge->due & ~find_vote_bit(s);
        }
        begin_moment(edge, now_ns);
        edge->expected += to != from && reachable;
    }
}

/* ---- votes to a collector ---- */

/* Counts the due and the sent votes of a slot that is over. */
static void close_slot(struct tc_oracle *o, struct collected *c)
{
    if (c->used && c->enough && !c->astray) {
        for (uint32_t from = 0; from < o->n; from++) {
            const bool voted = tc_nodeset_has(&c->voted, from);
            if (from == c->collector || !tc_nodeset_has(&c->due, from) || (!voted && o->asked[from] > c->view))
                continue;
            find_edge(o, from, c->collector)->expected++;
            find_edge(o, from, c->collector)->sent += voted;
        }
    }
    c->used = false;
}

static struct collected *open_slot(struct tc_oracle *o, const struct tc_statement *s, enum tc_phase phase)
{
    /* one view may have many sequence numbers, and views may restart */
    const bool by_sequence = o->env->protocol->may_restart_views;
    struct collected *c =
        &o->open[((by_sequence ? s->sequence : s->view) * (TC_PHASE_OWN + o->env->protocol->own_phase_count) + phase) %
                 OPEN_MAX];
    if (c->used && c->view == s->view && c->sequence == s->sequence && c->phase == phase)
        return c;
    if (c->used && (by_sequence && c->sequence != s->sequence ? c->sequence > s->sequence : c->view > s->view))
        return NULL; /* its time is over */
    close_slot(o, c);
    *c = (struct collected){
        .used = true, .view = s->view, .sequence = s->sequence, .phase = phase, .collector = TC_NODE_NONE};
    return c;
}

static void record_proposal_offer(struct tc_oracle *o, const struct tc_statement *s, uint16_t to)
{
    struct collected *c = open_slot(o, s, s->phase == TC_PHASE_NONE ? o->first_phase : s->phase);
    if (c && !c->enough && !tc_nodeset_has(&o->env->faults->down, to) && o->asked[to] <= s->view)
        tc_nodeset_add(&c->due, to);
}

static void record_collected_vote(struct tc_oracle *o, const struct tc_statement *s, uint16_t from, uint16_t to)
{
    struct collected *c = open_slot(o, s, s->phase);
    if (!c) { /* a late vote, which was counted as missing */
        find_edge(o, from, to)->sent++;
        return;
    }
    if (c->collector == TC_NODE_NONE)
        c->collector = to;
    c->astray |= c->collector != to;
    tc_nodeset_add(&c->voted, from);
    if (s->view > o->voted_view[from])
        o->voted_view[from] = s->view;
    if (c->enough || tc_nodeset_count(&c->voted) + 1 < o->quorums[s->phase]) /* the collector sends no vote to itself */
        return;
    c->enough = true;
    for (uint32_t i = 0; i < o->n; i++)
        if ((o->links_told && !find_edge(o, i, c->collector)->up) || o->voted_view[i] + 1 < s->view)
            tc_nodeset_remove(&c->due, i);
}

static void observe_collected(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    if (!s->has_view || !s->has_sequence || m->touched || m->occurrence > 0 || s->signer != m->from ||
        m->from >= o->n || m->to >= o->n)
        return;
    if (s->kind == TC_KIND_PROPOSE && observation->message.delivered)
        record_proposal_offer(o, s, m->to);
    if (s->kind != TC_KIND_VOTE)
        return;
    find_edge(o, m->from, m->to)->delivered += observation->message.delivered;
    if (observation->message.sent)
        record_collected_vote(o, s, m->from, m->to);
}

/* ---- votes to all replicas ---- */

static void observe_broadcast(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (!o->broadcast) {
        if (m->statement_count > 0)
            observe_collected(o, observation);
        return;
    }
    if (m->statement_count == 0 || m->statements[0].kind != TC_KIND_VOTE || m->touched || m->occurrence > 0 ||
        m->from >= o->n || m->to >= o->n || m->statements[0].signer != m->from)
        return;
    struct edge *edge = find_edge(o, m->from, m->to);
    const struct tc_statement *s = m->statements;
    if (observation->message.delivered && find_position(s) >= edge->heard)
        edge->heard = find_position(s) + 1;
    if (observation->message.sent) {
        size_t count;
        const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
        const bool is_first = count > 0 && votes[0].statement == 0 && (votes[0].flags & TC_VOTE_SPOKEN);
        if (learn_receivers(o, is_first))
            return;
        if (is_first)
            expect_votes(o, s, observation->time_ns);
        begin_moment(edge, observation->time_ns);
    }
    if (o->env->protocol->may_gossip && !(edge->due & find_vote_bit(s)))
        return;
    edge->sent += observation->message.sent;
    edge->delivered += observation->message.delivered;
}

/* Whether a correct replica passes on the vote of another. */
static bool is_relayed_vote(const struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    return o->env->protocol->may_gossip && observation->message.sent && !m->touched && m->statement_count > 0 &&
           m->statements[0].kind == TC_KIND_VOTE && m->statements[0].signer != m->from &&
           tc_oracle_judges(o->env, m->from);
}

static void participation_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE) {
        o->is_gossip |= is_relayed_vote(o, observation);
        if (!o->is_gossip)
            observe_broadcast(o, observation);
        return;
    }
    if (observation->kind == TC_OBS_VIEW) {
        if (observation->node < o->n && !observation->view.active &&
            observation->view.view > o->asked[observation->node])
            o->asked[observation->node] = observation->view.view;
        return;
    }
    if (observation->node >= o->n || observation->peer >= o->n)
        return;
    find_edge(o, observation->node, observation->peer)->up = observation->kind == TC_OBS_LINK_UP;
    o->links_told = true;
}

static bool is_suspicious(const struct edge *edge)
{
    double expected = (double)edge->expected;
    double deviation = sqrt(expected * SHARE_MIN * (1 - SHARE_MIN));
    double sent = (double)edge->sent;
    for (size_t i = 0; i < WORST; i++)
        sent += (double)edge->worst[i];
    return edge->expected >= EXPECTED_MIN && sent < expected * SHARE_MIN - DEVIATIONS * deviation;
}

/* Whether another replica got its share of the sender's votes. */
static bool serves_another(const struct tc_oracle *o, uint32_t from)
{
    for (uint32_t to = 0; to < o->n; to++) {
        const struct edge *edge = find_edge(o, from, to);
        if (edge->sent > 0 && (double)edge->sent >= (double)edge->expected * SHARE_MIN)
            return true;
    }
    return false;
}

/* The missing votes may be among the messages of the edge that were not read, if these are as many as a tenth of them:
 * a message may hold several. */
static bool may_be_unread(const struct tc_oracle *o, uint32_t from, uint32_t to)
{
    const struct edge *edge = find_edge(o, from, to);
    return tc_unread_count_on(o->env->unread, (uint16_t)from, (uint16_t)to) * UNREAD_BATCH >=
           edge->expected - edge->sent;
}

static void report_edge(struct tc_oracle *o, uint64_t now_ns, uint16_t from, uint16_t to)
{
    const struct edge *edge = find_edge(o, from, to);
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_participation, now_ns, "withheld-votes");
    tc_nodeset_add(&f.suspects, from);
    snprintf(f.text, sizeof f.text, "%s sent %s of %s votes to %s, and a larger share to other replicas",
             tc_say_who(from).text, tc_say_number(edge->sent).text, tc_say_number(edge->expected).text,
             tc_say_who(to).text);
    o->env->report(o->env->judge, &f);
}

static void participation_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    snprintf(result->unit, sizeof result->unit, "pairs of replicas");
    if (!o->env->has_messages || !o->env->links_complete) {
        tc_oracle_not_judged(result, o->env->has_messages ? "traffic bypasses the proxy" : "messages are not seen");
        return;
    }
    if (o->is_gossip) {
        tc_oracle_not_judged(result, "votes are gossiped, so a replica need not send each vote to every peer");
        result->foreign = true;
        return;
    }
    uint64_t expected = 0;
    uint64_t sent = 0;
    uint64_t delivered = 0;
    for (uint32_t i = 0; o->open && i < OPEN_MAX; i++)
        close_slot(o, &o->open[i]);
    for (uint32_t from = 0; from < o->n; from++) {
        for (uint32_t to = 0; to < o->n; to++) {
            struct edge *edge = find_edge(o, from, to);
            if (o->broadcast)
                end_moment(edge);
            expected += edge->expected;
            sent += edge->sent;
            delivered += edge->delivered;
            const bool is_short = is_suspicious(edge) && serves_another(o, from);
            const bool is_open = is_short && may_be_unread(o, from, to);
            result->compared += edge->expected >= EXPECTED_MIN && !is_open;
            if (is_short && !is_open)
                report_edge(o, now_ns, (uint16_t)from, (uint16_t)to);
        }
    }
    if (result->compared == 0) {
        tc_oracle_not_judged(result, "too few votes on every link");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s", tc_say_number(sent).text);
    if (sent > expected) { /* votes are also sent on links that came up after they fell due */
        tc_text_add(&t, " votes sent (%s were due on links then up), ", tc_say_number(expected).text);
    } else {
        tc_text_add(&t, " of %s votes sent, ", tc_say_number(expected).text);
    }
    tc_text_add(&t, "%s", tc_say_number(sent > delivered ? sent - delivered : 0).text);
    tc_text_add(&t, " of them lost or changed by injection");
}

const struct tc_oracle_class tc_oracle_participation = {
    .name = "participation",
    .summary = "names replicas that send their votes to some replicas and not to others",
    .property = TC_DETECTOR,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_LINK_UP) | TC_OBS_BIT(TC_OBS_LINK_DOWN) |
                    TC_OBS_BIT(TC_OBS_VIEW),
    .kinds = TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_PROPOSE),
    .needs_links = true,
    .size = sizeof(struct tc_oracle),
    .init = participation_init,
    .observe = participation_observe,
    .finish = participation_finish,
    .release = participation_release,
};
