/* The rounds that each replica led. A round is won if its last votes reach a quorum. It is lost if the cluster goes on
 * in a later view without one; where a view lasts, its leader loses one round when it is replaced.
 *
 * The leader of a round is its proposer. For a round without a proposal it is the one that the protocol names, or that
 * proposed at the same place in the order of leaders, if the proposals of the run bear that out. Failing that, it is
 * the only voter that has not proposed since. If a lost round has no leader by these rules, no count of them is known.
 */
#include <math.h>

#include "internal.h"

#define PROPOSALS_MAX 1024
#define SKIPPED_MAX   1024 /* views between two quorums that are counted */
#define HITS_PER_MISS 8    /* of a prediction of leaders that is trusted */
#define UNOWNED_MIN   3    /* lost rounds that are put down to a replica which has proposed before */

struct proposal {
    uint64_t sequence;
    uint16_t leader;
};

bool tc_replicas_open_rounds(struct tc_metrics *m)
{
    struct leading *l = &m->replicas.leading;
    l->rotates = l->restarts = m->protocol->views_restart;
    l->proposals = tc_table_new(PROPOSALS_MAX, sizeof(struct proposal));
    return l->proposals != NULL;
}

static uint64_t get_sequence(const struct tc_statement *s)
{
    return s->has_sequence ? s->sequence : 0;
}

static uint64_t make_key(const struct leading *l, uint64_t epoch, uint64_t view, uint64_t sequence)
{
    return tc_table_key(epoch, view, l->rotates ? sequence : 0);
}

/* The order repeats once each replica has led as often as its power says. A longer one shares its last place. */
static struct cycle_turn *find_turn(struct tc_metrics *m, uint64_t view, uint64_t sequence)
{
    struct leading *l = &m->replicas.leading;
    const struct tc_power_set *set = m->env.powers ? tc_powers_at(m->env.powers, sequence) : NULL;
    const uint64_t unit = tc_powers_unit(set, m->n);
    const uint64_t period = set && unit > 0 ? set->total / unit : tc_cluster_voters(m->env.cluster);
    if (period == 0 || period > CYCLE_MAX)
        return &l->cycle[CYCLE_MAX - 1];
    return &l->cycle[(view + (l->rotates ? sequence : 0)) % period];
}

/* TC_NODE_NONE: the protocol has no rule. */
static uint16_t ask_protocol(const struct tc_metrics *m, uint64_t view, uint64_t sequence)
{
    return m->protocol->proposer ? m->protocol->proposer(m->protocol, &m->env, view, sequence)
                                 : tc_protocol_leader(m->protocol, &m->env, view);
}

static bool is_predictable(const struct leading *l)
{
    return l->hits > 0 && l->misses * HITS_PER_MISS <= l->hits;
}

static void check_prediction(struct tc_metrics *m, const struct tc_statement *s)
{
    struct leading *l = &m->replicas.leading;
    struct cycle_turn *turn = find_turn(m, s->view, get_sequence(s));
    const uint16_t named = ask_protocol(m, s->view, get_sequence(s));
    const uint16_t expected = named != TC_NODE_NONE || turn->leader == 0 ? named : turn->leader - 1;
    l->hits += expected == s->signer;
    l->misses += expected != s->signer && expected != TC_NODE_NONE;
    turn->leader = s->signer + 1;
}

/* The places in the order get another meaning. */
static void begin_rotation(struct leading *l)
{
    l->rotates = true;
    for (size_t i = 0; i < CYCLE_MAX; i++)
        l->cycle[i].leader = 0;
}

void tc_replicas_record_proposal(struct tc_metrics *m, const struct tc_statement *s)
{
    struct leading *l = &m->replicas.leading;
    const struct tc_statement *last = &l->proposal;
    const uint64_t sequence = get_sequence(s);
    const bool is_same_view = l->has_proposal && s->epoch == last->epoch && s->view == last->view;
    bool is_fresh;
    if (!s->has_view || (is_same_view && sequence == get_sequence(last) && s->signer == last->signer))
        return;
    if (is_same_view && sequence != get_sequence(last) && s->signer != last->signer && !l->rotates)
        begin_rotation(l);
    struct proposal *proposal = tc_table_put(l->proposals, make_key(l, s->epoch, s->view, sequence), &is_fresh);
    if (!is_fresh && proposal->sequence == sequence) {
        l->is_shared |= proposal->leader != s->signer && tc_nodeset_empty(&m->liars);
        return;
    }
    if (is_fresh)
        check_prediction(m, s);
    *proposal = (struct proposal){sequence, s->signer};
    m->replicas.records[s->signer].proposed_at = 1 + m->replicas.quorums;
    l->proposal = *s;
    l->has_proposal = true;
}

/* TC_NODE_NONE: not known yet. */
static uint16_t find_leader(const struct tc_metrics *m, uint64_t epoch, uint64_t view, uint64_t sequence)
{
    const struct leading *l = &m->replicas.leading;
    const struct proposal *proposal = tc_table_find(l->proposals, make_key(l, epoch, view, sequence));
    if (proposal)
        return proposal->leader;
    const uint16_t named = is_predictable(l) ? ask_protocol(m, view, sequence) : TC_NODE_NONE;
    return named < m->n ? named : TC_NODE_NONE;
}

/* A correct leader also loses a round if it is the next one that is down, where that collects the votes. */
static bool is_cluster_calm(const struct tc_metrics *m)
{
    const struct replicas *r = &m->replicas;
    const struct tc_nodeset voters = tc_nodeset_without(&r->voters, &r->faults.signed_for);
    const struct tc_nodeset recovered = tc_nodeset_without(&voters, &r->mute);
    return tc_nodeset_subset(&r->disturbed, &r->faults.signed_for) && tc_nodeset_empty(&r->faults.down) &&
           tc_nodeset_equal(&recovered, &voters);
}

static void count_round(struct tc_metrics *m, const struct tc_statement *at, uint64_t view, bool is_lost)
{
    struct replicas *r = &m->replicas;
    const uint16_t leader = find_leader(m, at->epoch, view, get_sequence(at));
    if (leader != TC_NODE_NONE) {
        r->records[leader].lost += is_lost;
        r->records[leader].won += !is_lost;
        if (is_cluster_calm(m) && !tc_nodeset_has(&r->disturbed, leader))
            tc_replicas_tally(&r->records[leader], TC_SYMPTOM_ROUNDS, is_lost);
    } else if (is_lost) {
        struct cycle_turn *turn = find_turn(m, view, get_sequence(at));
        turn->lost++;
        turn->lost_calm += is_cluster_calm(m);
        if (!r->leading.unowned_at)
            r->leading.unowned_at = r->quorums;
    }
}

/* The lowest view that was lost between the foremost quorum and this later one. */
static uint64_t find_first_lost(const struct leading *l, const struct tc_statement *s)
{
    if (l->restarts)
        return 0;
    if (!l->has_quorum || s->epoch != l->quorum.epoch)
        return s->view;
    return l->quorum.view + !(l->lasts && l->has_asked);
}

void tc_replicas_record_round(struct tc_metrics *m, const struct tc_statement *s)
{
    struct leading *l = &m->replicas.leading;
    const struct tc_statement *last = &l->quorum;
    if (!s->has_view)
        return;
    const bool is_same_epoch = l->has_quorum && s->epoch == last->epoch;
    const bool is_next = get_sequence(s) > get_sequence(last);
    l->lasts |= is_same_epoch && is_next && s->view == last->view;
    l->restarts |= is_same_epoch && is_next && s->view == 0 && last->view > 0 && m->protocol->may_restart_views;
    count_round(m, s, s->view, false);
    if (is_same_epoch && !is_next && (l->restarts || s->view <= last->view))
        return;
    if (is_same_epoch && !l->restarts && s->view < last->view)
        return;
    const uint64_t first = find_first_lost(l, s);
    for (uint64_t view = first; view < s->view && view - first < SKIPPED_MAX; view++)
        count_round(m, s, view, true);
    l->quorum = *s;
    l->has_quorum = true;
    l->has_asked = false;
}

/* The only voter that may have led these lost rounds; TC_NODE_NONE: there is none, or several. */
static uint16_t find_silent(const struct tc_metrics *m, uint64_t lost)
{
    uint16_t silent = TC_NODE_NONE;
    for (uint16_t node = 0; node < m->n; node++) {
        const struct replica_record *record = &m->replicas.records[node];
        if (record->due == 0 || record->proposed_at > m->replicas.leading.unowned_at)
            continue;
        if (silent != TC_NODE_NONE || (record->proposed_at > 0 && lost < UNOWNED_MIN))
            return TC_NODE_NONE;
        silent = node;
    }
    return silent;
}

/* Gives the rounds without a known leader to their leaders. False: some have none. */
static bool assign_rounds(struct tc_metrics *m)
{
    struct replicas *r = &m->replicas;
    const struct cycle_turn *const end = r->leading.cycle + CYCLE_MAX;
    uint64_t lost = 0;
    bool is_complete = true;
    for (const struct cycle_turn *turn = r->leading.cycle; turn < end; turn++)
        lost += turn->lost;
    const uint16_t silent = find_silent(m, lost);
    for (const struct cycle_turn *turn = r->leading.cycle; turn < end; turn++) {
        const uint16_t leader = turn->leader > 0 && is_predictable(&r->leading) ? turn->leader - 1 : silent;
        is_complete &= turn->lost == 0 || leader != TC_NODE_NONE;
        if (leader == TC_NODE_NONE)
            continue;
        r->records[leader].lost += turn->lost;
        for (uint64_t i = 0; i < turn->lost_calm; i++)
            tc_replicas_tally(&r->records[leader], TC_SYMPTOM_ROUNDS, true);
    }
    return is_complete;
}

void tc_replicas_count_rounds(struct tc_metrics *m)
{
    struct replicas *r = &m->replicas;
    const bool has_leaders = r->leading.has_quorum && r->leading.has_proposal && !r->leading.is_shared;
    const bool is_complete = has_leaders && assign_rounds(m);
    for (uint32_t node = 0; node < m->n; node++) {
        struct replica_record *record = &r->records[node];
        r->table.rows[node].rounds_led = has_leaders ? (double)(record->won + record->lost) : (double)NAN;
        r->table.rows[node].rounds_lost = is_complete ? (double)record->lost : (double)NAN;
        if (!has_leaders)
            record->tallies[TC_SYMPTOM_ROUNDS] = (struct tc_tally_of_symptom){0};
    }
}
