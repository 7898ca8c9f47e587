/* The signers of the certificates that decide, which are the quorums of the last phase of votes.
 *
 * Where blocks carry the certificate of their predecessor, only that one counts, as it does for a chain that jails its
 * validators. Otherwise the first certificate with signers on the links counts. Without one, a certificate has the
 * votes that were delivered in time: by the quorum, or after it within as long again as the decision had taken, and at
 * least 50 ms. A collector does not send itself its vote.
 *
 * A certificate on the links may hold just a quorum, and leave out a correct replica that is always the last by a
 * moment. So there a missing vote is a symptom only if it did not come in time either. */
#include <string.h>

#include "internal.h"
#include "oracles/facts/pace.h"
#include "proxy/protocol/transactions.h"

#define BALLOTS_MAX  2048 /* a power of two; a ballot is counted when it leaves the table */
#define GRACE_MIN_NS UINT64_C(50000000)

/* The last votes for one value in one slot. */
struct ballot {
    struct tc_nodeset timely, listed;
    struct tc_nodeset due, calm; /* at the quorum: replicas with voting power; those that no fault excuses */
    uint64_t first_ns, end_ns;   /* of the first vote; until when votes are in time, 0 without a quorum */
    uint16_t collector;          /* the receiver of all votes; TC_NODE_NONE: they went to several */
    enum tc_signers_source source;
};

bool tc_replicas_open_ballots(struct tc_metrics *m)
{
    m->replicas.ballots = tc_table_new(BALLOTS_MAX, sizeof(struct ballot));
    return m->replicas.ballots != NULL;
}

static void count_ballot(struct tc_metrics *m, const struct ballot *ballot)
{
    struct replicas *r = &m->replicas;
    if (ballot->source == TC_SIGNERS_UNKNOWN ||
        (r->table.source == TC_SIGNERS_BLOCKS && ballot->source != TC_SIGNERS_BLOCKS))
        return;
    r->table.certificates++;
    for (uint32_t node = 0; node < m->n; node++) {
        if (!tc_nodeset_has(&ballot->due, node))
            continue;
        const bool is_timely = tc_nodeset_has(&ballot->timely, node) || node == ballot->collector;
        const bool is_included = ballot->source == TC_SIGNERS_VOTES ? is_timely : tc_nodeset_has(&ballot->listed, node);
        const bool is_missing = !is_included && (ballot->source == TC_SIGNERS_BLOCKS || !is_timely);
        r->records[node].due++;
        r->records[node].included += is_included;
        if (tc_nodeset_has(&ballot->calm, node))
            tc_replicas_tally(&r->records[node], TC_SYMPTOM_CERTIFICATES, is_missing);
    }
}

/* The run may have ended before the last votes of a ballot could come. */
void tc_replicas_count_ballots(struct tc_metrics *m)
{
    const struct ballot *ballot;
    for (uint32_t i = 0; (ballot = tc_table_row(m->replicas.ballots, i)) != NULL; i++)
        if (ballot->end_ns <= m->end_ns || ballot->source == TC_SIGNERS_BLOCKS ||
            tc_nodeset_subset(&ballot->due, &ballot->timely))
            count_ballot(m, ballot);
}

static struct ballot *find_ballot(struct tc_metrics *m, const struct tc_statement *s, uint64_t now_ns)
{
    struct tc_table *ballots = m->replicas.ballots;
    uint64_t value = 0;
    bool is_fresh;
    if (s->value.state == TC_VALUE_BYTES)
        memcpy(&value, s->value.bytes, sizeof value);
    const uint64_t key = tc_table_key(s->epoch, s->has_view ? s->view : 0, s->has_sequence ? s->sequence : 0) ^ value;
    struct ballot *ballot = tc_table_find(ballots, key);
    if (ballot)
        return ballot;
    if (tc_table_row(ballots, BALLOTS_MAX - 1))
        count_ballot(m, tc_table_row(ballots, 0));
    ballot = tc_table_put(ballots, key, &is_fresh);
    ballot->first_ns = now_ns;
    ballot->collector = TC_NODE_NONE;
    return ballot;
}

/* Where the powers are not known, a replica that never votes may be a full node. */
static struct tc_nodeset list_due(const struct tc_metrics *m, const struct tc_statement *s)
{
    const struct tc_cluster *cluster = m->env.cluster;
    const struct tc_power_set *set = m->env.powers ? tc_powers_of(m->env.powers, s) : NULL;
    struct tc_nodeset due = {0}, voters = {0};
    if (m->env.powers && !set)
        return m->replicas.voters;
    for (uint32_t node = 0; node < m->n; node++) {
        if (set ? set->of[node] > 0 : cluster->powers[node] > 0)
            tc_nodeset_add(&due, node);
        if (node < tc_cluster_voters(cluster))
            tc_nodeset_add(&voters, node);
    }
    return set || !tc_nodeset_empty(&due) ? due : voters;
}

static void raise_source(struct tc_metrics *m, struct ballot *ballot, enum tc_signers_source source)
{
    ballot->source = source;
    if (source > m->replicas.table.source)
        m->replicas.table.source = source;
}

static void record_quorum(struct tc_metrics *m, struct ballot *ballot, const struct tc_statement *s, uint64_t now_ns)
{
    struct replicas *r = &m->replicas;
    const struct sequence_row *row = s->has_sequence ? tc_table_find(m->sequences, s->sequence) : NULL;
    const uint64_t began_ns = row && row->proposed_ns ? row->proposed_ns : ballot->first_ns;
    ballot->end_ns = now_ns + tc_max(GRACE_MIN_NS, tc_since_ns(now_ns, began_ns));
    ballot->due = list_due(m, s);
    ballot->calm = tc_nodeset_without(&ballot->due, &r->disturbed);
    ballot->calm = tc_nodeset_without(&ballot->calm, &r->mute);
    r->quorums++;
    tc_replicas_record_round(m, s);
}

static void record_timely(struct replicas *r, uint32_t node)
{
    r->records[node].timely_at = r->quorums;
    if (!tc_nodeset_has(&r->disturbed, node))
        tc_nodeset_remove(&r->mute, node);
}

static bool has_quorum(const struct tc_metrics *m, const struct ballot *ballot, const struct tc_statement *vote)
{
    struct tc_nodeset signers = ballot->timely;
    if (ballot->collector < m->n)
        tc_nodeset_add(&signers, ballot->collector);
    return m->env.powers ? tc_is_quorum_for(m->protocol, &m->env, &signers, vote)
                         : tc_nodeset_count(&signers) >= m->quorums[vote->phase];
}

static void record_vote(struct tc_metrics *m, const struct tc_statement *vote, uint16_t to, uint64_t now_ns)
{
    struct ballot *ballot = find_ballot(m, vote, now_ns);
    ballot->collector = tc_nodeset_empty(&ballot->timely) || ballot->collector == to ? to : TC_NODE_NONE;
    tc_nodeset_add(&m->replicas.voters, vote->signer);
    if (tc_nodeset_has(&ballot->timely, vote->signer) || (ballot->end_ns && now_ns > ballot->end_ns))
        return;
    tc_nodeset_add(&ballot->timely, vote->signer);
    record_timely(&m->replicas, vote->signer);
    if (ballot->end_ns || m->phase == TC_RUN_ENDED || !has_quorum(m, ballot, vote))
        return;
    record_quorum(m, ballot, vote, now_ns);
    raise_source(m, ballot, TC_SIGNERS_VOTES);
}

/* An old certificate that a replica fetches has no ballot any more, and is no new decision. */
static void record_certificate(struct tc_metrics *m, const struct tc_statement *s, enum tc_signers_source source,
                               uint64_t now_ns)
{
    struct ballot *ballot = find_ballot(m, s, now_ns);
    if (ballot->source >= source || (!ballot->end_ns && tc_nodeset_empty(&ballot->timely)))
        return;
    if (!ballot->end_ns)
        record_quorum(m, ballot, s, now_ns);
    ballot->listed = s->signers;
    raise_source(m, ballot, source);
}

void tc_replicas_read_block(struct tc_metrics *m, const struct tc_observation *decision)
{
    const struct tc_transactions_class *class = m->protocol->transactions;
    const struct tc_value *value = &decision->executed.value;
    const struct tc_transaction *list;
    struct tc_statement certificate;
    size_t count;
    if (value->state == TC_VALUE_BYTES &&
        class->read_block(m->replicas.blocks, decision->executed.sequence, value, &list, &count) &&
        class->read_certificate(m->replicas.blocks, &m->env, value, &certificate))
        record_certificate(m, &certificate, TC_SIGNERS_BLOCKS, decision->time_ns);
}

/* What a replica's own message carries. */
static void read_statements(struct tc_metrics *m, const struct tc_message *message, uint64_t now_ns)
{
    struct replicas *r = &m->replicas;
    const struct tc_statement *first = message->statements;
    if (first->kind == TC_KIND_PROPOSE && first->signer < m->n)
        tc_replicas_record_proposal(m, first);
    r->leading.has_asked |= first->kind == TC_KIND_VIEW_CHANGE;
    for (const struct tc_statement *s = first; s < first + message->statement_count; s++) {
        if (s->kind == TC_KIND_CERTIFICATE && s->phase == m->last_phase && !tc_nodeset_empty(&s->signers))
            record_certificate(m, s, TC_SIGNERS_CERTIFICATES, now_ns);
        else if (r->blocks && s->has_sequence && s->sequence > r->fronts[1].sequence)
            m->protocol->transactions->collect(r->blocks, s);
    }
}

void tc_replicas_read_message(struct tc_metrics *m, const struct tc_observation *observation)
{
    const struct tc_message *message = observation->message.message;
    const struct tc_statement *s = message->statements;
    if (message->statement_count == 0 || message->from >= m->n || message->to >= m->n)
        return;
    if (s->kind != TC_KIND_VOTE) {
        if (observation->message.sent && !message->touched)
            read_statements(m, message, observation->time_ns);
    } else if (s->phase == m->last_phase && observation->message.delivered && s->signer < m->n &&
               s->value.state != TC_VALUE_NIL && (s->has_view || s->has_sequence)) {
        record_vote(m, s, message->to, observation->time_ns);
    }
}
