/* A slot is a proposal with the ballots on it. At most 32 slots a second are followed, so a message of any other costs
 * one look-up.
 *
 * A replica is measured against the others of its ballot, so no clock needs to be right and the speed of the cluster
 * does not matter. It answers only for what it could do: no vote is due if the proposal or most votes were not
 * delivered to it, and a late proposal is subtracted from its delay. */
#include "poll.h"

#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

#define SAMPLE_NS   UINT64_C(31250000)   /* least time between two slots that are followed */
#define RETURN_NS   UINT64_C(5000000000) /* time for all peers to connect again to a replica that was absent */
#define GOSSIP_MS   200.0                /* two rounds of gossip, for which a correct vote may wait at its sender */
#define KEYS        4096
#define SLOTS       256
#define BALLOTS     256
#define SAMPLES_MAX 256 /* delays of one replica in one window */

struct key {
    uint64_t hash;
    uint64_t slot; /* its serial number; 0: it is not followed */
};

struct slot {
    uint64_t serial;
    uint64_t ballots[TC_PHASE_COUNT]; /* their serial numbers; 0: no vote yet */
    uint16_t proposer;                /* TC_NODE_NONE: no proposal was seen */
    struct tc_nodeset offered;        /* the proposal was delivered to these, at: */
    uint64_t offered_ns[TC_REPLICAS_MAX];
};

struct vote {
    uint64_t first_ns, last_ns; /* its first and its last copy */
    struct tc_nodeset reached;
};

struct ballot {
    uint64_t slot, opened_ns;
    enum tc_phase phase;
    bool is_relayed; /* replicas pass votes on, so a voter does not choose their receivers */
    struct tc_nodeset members, voted;
    struct vote *votes; /* [n]; valid for those in `voted` */
};

struct tally {
    uint32_t due, absent, missing, compared, skipped, delay_count, spread_count;
    double delays_ms[SAMPLES_MAX], spreads_ms[SAMPLES_MAX];
    uint64_t returned_ns; /* it was not absent from a ballot since RETURN_NS before this */
};

struct tc_poll {
    const struct tc_protocol *protocol;
    const struct tc_protocol_env *env;
    uint32_t n;
    bool lacks_view, lacks_sequence, lacks_epoch; /* of the latest vote: proposals are matched by what votes have */
    uint64_t next_sample_ns, slot_count, ballot_count, counted;
    int64_t proposer_votes[TC_PHASE_COUNT]; /* ballots with the proposer's vote, less those without */
    struct key keys[KEYS];
    struct slot slots[SLOTS];
    struct ballot ballots[BALLOTS];
    struct vote *votes;
    struct tally *tallies; /* [n] */
};

struct tc_poll *tc_poll_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env)
{
    const uint32_t n = env->cluster->n;
    struct tc_poll *p = calloc(1, sizeof *p);
    assert(n > 0 && n <= TC_REPLICAS_MAX);
    if (!p)
        return NULL;
    p->protocol = protocol;
    p->env = env;
    p->n = n;
    p->votes = calloc((size_t)BALLOTS * n, sizeof *p->votes);
    p->tallies = calloc(n, sizeof *p->tallies);
    if (p->votes && p->tallies)
        return p;
    tc_poll_free(p);
    return NULL;
}

void tc_poll_free(struct tc_poll *p)
{
    if (!p)
        return;
    free(p->votes);
    free(p->tallies);
    free(p);
}

/* ---- the data path ---- */

static uint64_t hash_slot(const struct tc_poll *p, const struct tc_statement *s, uint16_t author, uint64_t sequence)
{
    const uint64_t group = p->env->cluster->group_of[author];
    if (p->lacks_view && p->lacks_sequence)
        return tc_random_fold_bytes(group, (struct tc_slice){s->value.bytes, TC_VALUE_SIZE});
    const uint64_t place = tc_random_fold(p->lacks_view ? 0 : s->view, p->lacks_sequence ? 0 : sequence);
    return tc_random_scramble(place + (group << 56) + (p->lacks_epoch ? 0 : s->epoch << 24));
}

/* NULL: it is not followed, or no longer. */
static struct slot *get_slot(struct tc_poll *p, uint64_t serial)
{
    struct slot *slot = &p->slots[serial % SLOTS];
    return serial && slot->serial == serial ? slot : NULL;
}

/* The first message of a slot decides whether it is followed. */
static struct slot *find_slot(struct tc_poll *p, uint64_t hash, uint64_t now_ns)
{
    struct key *key = &p->keys[hash % KEYS];
    if (key->hash == hash)
        return get_slot(p, key->slot);
    if (key->slot && key->slot + SLOTS / 8 > p->slot_count)
        return NULL; /* the entry is needed for a slot that may still get votes */
    *key = (struct key){.hash = hash};
    if (now_ns < p->next_sample_ns)
        return NULL;
    p->next_sample_ns = now_ns + SAMPLE_NS;
    key->slot = ++p->slot_count;
    p->slots[key->slot % SLOTS] = (struct slot){.serial = key->slot, .proposer = TC_NODE_NONE};
    return get_slot(p, key->slot);
}

static void open_ballot(struct tc_poll *p, struct slot *slot, const struct tc_statement *s, uint16_t voter,
                        uint64_t now_ns)
{
    const struct tc_power_set *powers = p->env->powers ? tc_powers_of(p->env->powers, s) : NULL;
    const uint8_t *groups = p->env->cluster->group_of;
    slot->ballots[s->phase] = ++p->ballot_count;
    struct ballot *b = &p->ballots[p->ballot_count % BALLOTS];
    *b = (struct ballot){.slot = slot->serial,
                         .opened_ns = now_ns,
                         .phase = s->phase,
                         .is_relayed = p->protocol->gossips,
                         .votes = p->votes + p->ballot_count % BALLOTS * p->n};
    for (uint32_t i = 0; i < p->n; i++)
        if (groups[i] == groups[voter] && (!powers || powers->of[i] > 0))
            tc_nodeset_add(&b->members, i);
}

static void take_vote(struct tc_poll *p, struct slot *slot, const struct tc_message *m, uint16_t voter, uint64_t now_ns)
{
    const struct tc_statement *s = &m->statements[0];
    if (!slot->ballots[s->phase] && p->ballot_count - p->counted < BALLOTS)
        open_ballot(p, slot, s, voter, now_ns);
    struct ballot *b = &p->ballots[slot->ballots[s->phase] % BALLOTS];
    if (slot->ballots[s->phase] <= p->counted || now_ns >= b->opened_ns + TC_POLL_OPEN_NS)
        return;
    struct vote *vote = &b->votes[voter];
    if (!tc_nodeset_has(&b->voted, voter))
        *vote = (struct vote){.first_ns = now_ns};
    if (!tc_nodeset_has(&vote->reached, m->to))
        vote->last_ns = now_ns;
    tc_nodeset_add(&b->voted, voter);
    tc_nodeset_add(&vote->reached, m->to);
    b->is_relayed |= voter != m->from;
}

void tc_poll_deliver(struct tc_poll *p, const struct tc_message *m, uint64_t now_ns)
{
    const struct tc_statement *s = m->statements;
    if (m->statement_count == 0 || (s->kind != TC_KIND_VOTE && s->kind != TC_KIND_PROPOSE) || m->to >= p->n)
        return;
    const uint16_t author = s->signer == TC_NODE_NONE ? m->from : s->signer;
    if (author >= p->n)
        return;
    if (s->kind == TC_KIND_VOTE) {
        p->lacks_view = !s->has_view;
        p->lacks_sequence = !s->has_sequence;
        p->lacks_epoch = !s->has_epoch;
    }
    if (!p->lacks_sequence)
        __builtin_prefetch(&p->keys[hash_slot(p, s, author, s->sequence + 1) % KEYS]);
    struct slot *slot = find_slot(p, hash_slot(p, s, author, s->sequence), now_ns);
    if (slot && s->kind == TC_KIND_VOTE) {
        take_vote(p, slot, m, author, now_ns);
    } else if (slot && !tc_nodeset_has(&slot->offered, m->to)) {
        slot->proposer = slot->proposer == TC_NODE_NONE ? author : slot->proposer;
        slot->offered_ns[m->to] = now_ns;
        tc_nodeset_add(&slot->offered, m->to);
    }
}

uint64_t tc_poll_oldest_ns(const struct tc_poll *p)
{
    return p->counted < p->ballot_count ? p->ballots[(p->counted + 1) % BALLOTS].opened_ns : TC_NEVER_NS;
}

/* ---- counting a ballot ---- */

/* The members of a ballot, by their part in it. */
struct parts {
    struct tc_nodeset audience; /* at least half of the others' votes reached them */
    struct tc_nodeset due, absent;
};

static struct tc_nodeset find_audience(const struct tc_poll *p, const struct ballot *b)
{
    const uint32_t voters = tc_nodeset_count(&b->voted);
    uint32_t heard[TC_REPLICAS_MAX] = {0};
    struct tc_nodeset audience = {0};
    for (uint32_t i = 0; i < p->n; i++)
        for (uint32_t j = 0; j < p->n && tc_nodeset_has(&b->voted, i); j++)
            heard[j] += j != i && tc_nodeset_has(&b->votes[i].reached, j);
    for (uint32_t j = 0; j < p->n; j++)
        if (heard[j] > 0 && 2 * heard[j] >= voters - tc_nodeset_has(&b->voted, j))
            tc_nodeset_add(&audience, j);
    return audience;
}

/* A collector's own vote is on no link, and in some phases a proposal stands for the proposer's vote. */
static struct parts find_parts(const struct tc_poll *p, const struct ballot *b, const struct slot *slot)
{
    struct parts parts = {.audience = find_audience(p, b)};
    const bool is_collected = 2 * tc_nodeset_count(&parts.audience) <= tc_nodeset_count(&b->members);
    for (uint32_t i = 0; i < p->n; i++) {
        const bool hears = tc_nodeset_has(&parts.audience, i), proposes = i == slot->proposer;
        const bool is_offered = proposes || slot->proposer == TC_NODE_NONE || tc_nodeset_has(&slot->offered, i);
        const bool is_exempt = (is_collected && hears) || (proposes && p->proposer_votes[b->phase] <= 0);
        if (!tc_nodeset_has(&b->members, i) || (is_exempt && !tc_nodeset_has(&b->voted, i)))
            continue;
        tc_nodeset_add(is_offered && (is_collected || hears) ? &parts.due : &parts.absent, i);
    }
    return parts;
}

static double to_ms(uint64_t time_ns, uint64_t since_ns)
{
    return (double)(int64_t)(time_ns - since_ns) / 1e6;
}

static void add_sample(double *samples, uint32_t *count, double value)
{
    if (*count < SAMPLES_MAX)
        samples[(*count)++] = value;
}

static void measure_delays(struct tc_poll *p, const struct ballot *b, const struct slot *slot,
                           const struct parts *parts)
{
    double votes[TC_REPLICAS_MAX], offers[TC_REPLICAS_MAX];
    size_t vote_count = 0, offer_count = 0;
    for (uint32_t i = 0; i < p->n; i++) {
        if (tc_nodeset_has(&b->voted, i))
            votes[vote_count++] = to_ms(b->votes[i].first_ns, b->opened_ns);
        if (tc_nodeset_has(&slot->offered, i))
            offers[offer_count++] = to_ms(slot->offered_ns[i], b->opened_ns);
    }
    const double vote_ms = tc_values_quantile(votes, vote_count, 0.5);
    const double offer_ms = tc_values_quantile(offers, offer_count, 0.5);
    for (uint32_t i = 0; i < p->n; i++) {
        if (!tc_nodeset_has(&b->voted, i) || !tc_nodeset_has(&parts->due, i))
            continue;
        const double late_ms = to_ms(b->votes[i].first_ns, b->opened_ns) - vote_ms;
        const double excused_ms =
            tc_nodeset_has(&slot->offered, i) ? to_ms(slot->offered_ns[i], b->opened_ns) - offer_ms : 0;
        const double own_ms = late_ms - tc_larger(0, tc_smaller(excused_ms, late_ms));
        const bool is_gossip = p->protocol->tracks_peers && own_ms > 0 && own_ms <= GOSSIP_MS;
        add_sample(p->tallies[i].delays_ms, &p->tallies[i].delay_count, is_gossip ? 0 : own_ms);
    }
}

/* A link that is cut loses votes in both directions, so a copy is due only to a peer whose own vote arrived. */
static bool has_skipped(const struct tc_poll *p, const struct ballot *b, const struct parts *parts, uint32_t voter)
{
    for (uint32_t j = 0; j < p->n; j++)
        if (j != voter && !tc_nodeset_has(&b->votes[voter].reached, j) && tc_nodeset_has(&parts->audience, j) &&
            tc_nodeset_has(&b->voted, j) && tc_nodeset_has(&b->votes[j].reached, voter) &&
            b->opened_ns >= p->tallies[j].returned_ns)
            return true;
    return false;
}

static void measure_treatment(struct tc_poll *p, const struct ballot *b, const struct parts *parts)
{
    double spreads[TC_REPLICAS_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < p->n; i++)
        if (tc_nodeset_has(&b->voted, i))
            spreads[count++] = to_ms(b->votes[i].last_ns, b->votes[i].first_ns);
    const double usual_ms = tc_values_quantile(spreads, count, 0.5);
    for (uint32_t i = 0; i < p->n; i++) {
        struct tally *t = &p->tallies[i];
        if (!tc_nodeset_has(&b->voted, i) || !tc_nodeset_has(&parts->due, i))
            continue;
        t->compared++;
        t->skipped += has_skipped(p, b, parts, i);
        add_sample(t->spreads_ms, &t->spread_count, to_ms(b->votes[i].last_ns, b->votes[i].first_ns) - usual_ms);
    }
}

bool tc_poll_count_oldest(struct tc_poll *p)
{
    assert(p->counted < p->ballot_count);
    const struct ballot *b = &p->ballots[++p->counted % BALLOTS];
    const struct slot *slot = get_slot(p, b->slot);
    const uint32_t voters = tc_nodeset_count(&b->voted);
    if (!slot || voters < 2 || 2 * voters < tc_nodeset_count(&b->members))
        return false;
    if (slot->proposer != TC_NODE_NONE)
        p->proposer_votes[b->phase] += tc_nodeset_has(&b->voted, slot->proposer) ? 1 : -1;
    const struct parts parts = find_parts(p, b, slot);
    for (uint32_t i = 0; i < p->n; i++) {
        struct tally *t = &p->tallies[i];
        const bool is_due = tc_nodeset_has(&parts.due, i);
        t->due += is_due;
        t->missing += is_due && !tc_nodeset_has(&b->voted, i);
        if (tc_nodeset_has(&parts.absent, i)) {
            t->absent++;
            t->returned_ns = b->opened_ns + RETURN_NS;
        }
    }
    measure_delays(p, b, slot, &parts);
    if (!b->is_relayed && tc_nodeset_count(&parts.audience) > 2)
        measure_treatment(p, b, &parts);
    return true;
}

void tc_poll_take(struct tc_poll *p, struct tc_features *out)
{
    for (uint32_t i = 0; i < p->n; i++) {
        struct tally *t = &p->tallies[i];
        double *of = out[i].of;
        of[TC_FEATURE_DUE] = t->due;
        of[TC_FEATURE_ABSENT] = t->absent;
        of[TC_FEATURE_MISSING] = t->due ? (double)t->missing / t->due : NAN;
        of[TC_FEATURE_DELAY] = tc_values_quantile(t->delays_ms, t->delay_count, 0.5);
        of[TC_FEATURE_DELAY_HIGH] = tc_values_quantile(t->delays_ms, t->delay_count, 0.8);
        of[TC_FEATURE_SKIPPED] = t->compared ? (double)t->skipped / t->compared : NAN;
        of[TC_FEATURE_SPREAD] = tc_values_quantile(t->spreads_ms, t->spread_count, 0.5);
        for (int k = 0; k < TC_FEATURE_COUNT; k++)
            of[k] = floor(of[k] * 1000 + 0.5) / 1000;
        t->due = t->absent = t->missing = t->compared = t->skipped = t->delay_count = t->spread_count = 0;
    }
}
