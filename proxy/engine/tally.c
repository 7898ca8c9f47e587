/* Replicas may decide one value in different views, so each has its own candidates. A replica that has seen no quorum
 * has fetched the decision, and the candidates of the others stand in. */
#include "tally.h"

#include "proxy/base/bytes.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/powers.h"

#include <stdlib.h>

#define CANDIDATES 4 /* for each replica and sequence number */
/* The messages of many chains name no height. Their view, with this bit, stands for it. */
#define UNNUMBERED (UINT64_C(1) << 63)

/* A value that was proposed or voted for in one view. */
struct candidate {
    uint64_t sequence, view;
    struct tc_value value; /* absent: the entry is free */
    bool has_view;
    bool is_certified;        /* by a certificate of the last phase that lists no signers */
    struct tc_nodeset voters; /* in the last phase */
};

/* How well the messages show that a replica has decided a candidate. */
enum evidence { NONE, MENTIONED, QUORUM, OWN_QUORUM };

struct choice {
    const struct candidate *best; /* the one with the highest view among those with the best evidence */
    enum evidence evidence;
    bool has_other_view, has_other_value; /* among these */
};

struct tc_tally {
    const struct tc_protocol *protocol;
    const struct tc_protocol_env *env;
    uint32_t n;
    enum tc_phase last_phase;
    uint8_t ranks[TC_PHASE_COUNT];
    bool logs_views;     /* a decision had a view other than 0 */
    bool logs_values;    /* a decision had the value of a message */
    bool has_unnumbered; /* a candidate was UNNUMBERED */
    struct candidate candidates[];
};

struct tc_tally *tc_tally_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env)
{
    const size_t count = (size_t)env->cluster->n * TC_TALLY_SEQUENCES * CANDIDATES;
    struct tc_tally *tally = calloc(1, sizeof *tally + count * sizeof *tally->candidates);
    if (!tally)
        return NULL;
    tally->protocol = protocol;
    tally->env = env;
    tally->n = env->cluster->n;
    for (int phase = 0; phase < TC_PHASE_COUNT; phase++)
        tally->ranks[phase] = tc_protocol_phase_rank(protocol, (enum tc_phase)phase);
    for (size_t i = 0; i < protocol->row_count; i++) {
        const struct tc_message_row *row = &protocol->rows[i];
        if (row->kind == TC_KIND_VOTE && tally->ranks[row->phase] > tally->ranks[tally->last_phase])
            tally->last_phase = row->phase;
    }
    return tally;
}

static struct candidate *get_candidates(struct tc_tally *tally, uint32_t node, uint64_t sequence)
{
    return &tally->candidates[(sequence % TC_TALLY_SEQUENCES * tally->n + node) * CANDIDATES];
}

static bool is_at(const struct candidate *c, uint64_t sequence)
{
    return c->sequence == sequence && c->value.state != TC_VALUE_ABSENT;
}

static bool is_quorum(const struct tc_tally *tally, const struct candidate *c, const struct tc_nodeset *voters)
{
    return c->is_certified ||
           tc_is_quorum_of(tally->protocol, tally->env, voters, TC_KIND_VOTE, tally->last_phase, c->sequence);
}

/* The entry to replace: one of another sequence number, else that of the lowest view. */
static struct candidate *choose_entry(struct candidate *all, uint64_t sequence)
{
    struct candidate *lowest = all;
    for (struct candidate *c = all; c < all + CANDIDATES; c++) {
        if (!is_at(c, sequence))
            return c;
        if (c->view < lowest->view)
            lowest = c;
    }
    return lowest;
}

static struct candidate *open_candidate(struct tc_tally *tally, uint16_t node, const struct tc_statement *s)
{
    const uint64_t sequence = s->has_sequence ? s->sequence : s->view | UNNUMBERED;
    tally->has_unnumbered |= !s->has_sequence;
    struct candidate *all = get_candidates(tally, node, sequence);
    for (struct candidate *c = all; c < all + CANDIDATES; c++)
        if (c->sequence == sequence && c->view == s->view && c->has_view == s->has_view &&
            tc_values_equal(&c->value, &s->value))
            return c;
    struct candidate *c = choose_entry(all, sequence);
    *c = (struct candidate){.sequence = sequence, .view = s->view, .value = s->value, .has_view = s->has_view};
    return c;
}

/* Where views restart, a quorum for NIL only ends a round. Elsewhere NIL is a null request, which is decided. */
static bool names_candidate(const struct tc_tally *tally, const struct tc_statement *s)
{
    if (s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_VOTE && s->kind != TC_KIND_CERTIFICATE)
        return false;
    return (s->has_sequence || s->has_view) &&
           (s->value.state == TC_VALUE_BYTES || (s->value.state == TC_VALUE_NIL && !tally->protocol->views_restart));
}

void tc_tally_add(struct tc_tally *tally, uint16_t node, const struct tc_message *m)
{
    for (uint32_t i = 0; node < tally->n && i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (!names_candidate(tally, s))
            continue;
        struct candidate *c = open_candidate(tally, node, s);
        if (tally->ranks[s->phase] < tally->ranks[tally->last_phase])
            continue;
        if (s->kind == TC_KIND_VOTE && s->signer < tally->n)
            tc_nodeset_add(&c->voters, s->signer);
        if (s->kind == TC_KIND_CERTIFICATE && !m->touched) {
            tc_nodeset_union(&c->voters, &s->signers);
            c->is_certified |= tc_nodeset_empty(&s->signers);
        }
    }
}

/* `c` is a candidate of `holder`. The decider's own vote may come after its line, or go to no other replica. */
static enum evidence weigh(const struct tc_tally *tally, const struct candidate *c, uint32_t holder, uint16_t decider)
{
    if (is_quorum(tally, c, &c->voters))
        return holder == decider ? OWN_QUORUM : QUORUM;
    if (holder != decider)
        return MENTIONED;
    struct tc_nodeset voters = c->voters;
    tc_nodeset_add(&voters, decider);
    return is_quorum(tally, c, &voters) ? QUORUM : MENTIONED;
}

static void compare_candidate(struct choice *choice, const struct candidate *c, enum evidence evidence)
{
    if (!choice->best || evidence > choice->evidence)
        *choice = (struct choice){.best = c, .evidence = evidence};
    if (evidence < choice->evidence)
        return;
    choice->has_other_view |= c->view != choice->best->view;
    choice->has_other_value |= !tc_values_equal(&c->value, &choice->best->value);
    if (c->view > choice->best->view || !choice->best->has_view)
        choice->best = c;
}

/* Among the candidates with this value, or among all if it is NULL. */
static struct choice choose_candidate(struct tc_tally *tally, const struct tc_observation *decision,
                                      const struct tc_value *value)
{
    const uint64_t sequence = decision->executed.sequence;
    struct choice choice = {0};
    for (uint32_t i = 0; i < tally->n && choice.evidence != OWN_QUORUM; i++) {
        const uint32_t holder = (decision->node + i) % tally->n;
        const struct candidate *all = get_candidates(tally, holder, sequence);
        for (const struct candidate *c = all; c < all + CANDIDATES; c++)
            if (is_at(c, sequence) && (!value || tc_values_equal(&c->value, value)))
                compare_candidate(&choice, c, weigh(tally, c, holder, decision->node));
    }
    return choice;
}

/* Among the decider's candidates without a sequence number. A block's digest tells its view. */
static struct choice choose_block(struct tc_tally *tally, const struct tc_observation *decision)
{
    struct choice choice = {0};
    for (uint64_t i = 0; i < TC_TALLY_SEQUENCES; i++) {
        const struct candidate *all = get_candidates(tally, decision->node, i);
        for (const struct candidate *c = all; c < all + CANDIDATES; c++)
            if (c->sequence & UNNUMBERED && tc_values_equal(&c->value, &decision->executed.value))
                compare_candidate(&choice, c, MENTIONED);
    }
    return choice;
}

bool tc_tally_complete(struct tc_tally *tally, struct tc_observation *decision)
{
    struct tc_value *value = &decision->executed.value;
    tally->logs_views |= decision->executed.view > 0;
    const bool has_view =
        decision->executed.view > 0 || (tally->logs_views && decision->executed.origin == TC_EXEC_EXECUTED);
    if (has_view && tally->logs_values && value->state != TC_VALUE_ABSENT)
        return true;
    struct choice choice = choose_candidate(tally, decision, value);
    if (!choice.best && tally->has_unnumbered)
        choice = choose_block(tally, decision);
    tally->logs_values |= choice.best != NULL;
    /* Once the log has used the digests of the votes, another digest is a wrong decision, which scripts must see. */
    if (value->state == TC_VALUE_ABSENT || (value->state == TC_VALUE_BYTES && !tally->logs_values)) {
        choice = choose_candidate(tally, decision, NULL);
        if (choice.best && choice.evidence >= QUORUM && !choice.has_other_value)
            *value = choice.best->value;
    }
    if (has_view)
        return true;
    if (!choice.best || !choice.best->has_view)
        return false;
    if (choice.has_other_view && (choice.evidence == MENTIONED || choice.has_other_value))
        return false;
    decision->executed.view = choice.best->view;
    return true;
}
