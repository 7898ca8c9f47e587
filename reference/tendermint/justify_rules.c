/* Judges a closed height: entering rounds, proposals, precommits, vote extensions and decisions. Prevotes are in
 * justify_prevote.c. */
#include "justify_parts.h"

static struct justify_verdict require(bool holds, enum justify_rule rule, int64_t round)
{
    return (struct justify_verdict){holds ? JUSTIFY_ALLOWED : rule, round};
}

/* ---- rounds ---- */

static bool could_skip(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica, uint64_t round)
{
    if (j->rules.is_released)
        return tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, round, NULL, false) ||
               tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PRECOMMIT, round, NULL, false);
    struct justify_set entered = {{0}};
    for (enum justify_step step = JUSTIFY_PROPOSAL; step <= JUSTIFY_PRECOMMIT; step++) {
        const struct justify_set signers = tc_ballots_offered(h, step, round, NULL, replica);
        justify_join(&entered, &signers);
    }
    justify_drop(&entered, replica);
    return tc_tendermint_justify_has_correct(j, h->number, &entered);
}

static bool could_enter(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica, uint64_t round)
{
    return round == 0 || tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PRECOMMIT, round - 1, NULL, true) ||
           could_skip(j, h, replica, round);
}

/* ---- proposals ---- */

/* The precommit by which the replica locked its block anew, if the proposal's proof is older; else NULL. From then on
 * that block, or a later one, is its valid block. Where it only confirmed its lock, CometBFT may keep the older proof,
 * also that of a lock that was not seen. */
static const struct tc_ballot_key *find_forgotten(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                                  uint16_t replica, const struct tc_ballot_key *proposal)
{
    const int64_t pol_round = justify_pol_round(proposal);
    const struct tc_ballot_key *lock = tc_tendermint_justify_lock(h, replica, proposal->view);
    const struct tc_ballot_key *first = lock;
    while (lock && tc_values_equal(&lock->value, &first->value)) {
        first = lock;
        lock = tc_tendermint_justify_lock(h, replica, lock->view);
    }
    if (!first || pol_round >= (int64_t)first->view ||
        (pol_round >= 0 &&
         tc_tendermint_justify_may_have_locked(j, h, replica, &first->value, lock, (uint64_t)pol_round + 1)))
        return NULL;
    return first;
}

static struct justify_verdict judge_proposal(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                             uint16_t replica, const struct justify_said *s)
{
    const uint16_t proposer = tc_tendermint_justify_proposer(j, h->number, s->key.view);
    const struct tc_ballot_key *forgotten = find_forgotten(j, h, replica, &s->key);
    const int64_t pol_round = justify_pol_round(&s->key);
    if (proposer != TC_NODE_NONE && proposer != replica)
        return require(false, JUSTIFY_OUT_OF_TURN, 0);
    if (forgotten)
        return require(false, JUSTIFY_FORGOTTEN, (int64_t)forgotten->view);
    const bool is_proved =
        pol_round >= 0 && (uint64_t)pol_round < s->key.view &&
        tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, (uint64_t)pol_round, &s->key.value, true);
    return require(pol_round == JUSTIFY_NO_POL || is_proved, JUSTIFY_PROPOSAL_UNPROVED, pol_round);
}

/* ---- precommits ---- */

/* Extensions are switched on for whole heights, and a correct validator follows. So where validators differ, it is
 * wrong only if more than a third did otherwise and less did the same. */
static struct justify_verdict judge_extension(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                              const struct justify_said *s)
{
    const struct justify_height *height = justify_height(h);
    const struct justify_set *same = s->is_extended ? &height->extended : &height->plain;
    const struct justify_set *others = s->is_extended ? &height->plain : &height->extended;
    return require(justify_count(others) == 0 || !tc_tendermint_justify_knows_all(j, h->number) ||
                       tc_tendermint_justify_exceeds(j, h->number, same, 1) ||
                       !tc_tendermint_justify_exceeds(j, h->number, others, 1),
                   s->is_extended ? JUSTIFY_OVEREXTENDED : JUSTIFY_UNEXTENDED, 0);
}

static struct justify_verdict judge_precommit(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                              uint16_t replica, const struct justify_said *s)
{
    if (!tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, s->key.view, &s->key.value, true))
        return require(false, JUSTIFY_UNVOTED, (int64_t)s->key.view);
    return judge_extension(j, h, s);
}

static struct justify_verdict judge_statement(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                              uint16_t replica, const struct justify_said *s)
{
    if (!could_enter(j, h, replica, s->key.view))
        return require(false, JUSTIFY_UNENTERED, (int64_t)(s->key.view - 1));
    switch (s->key.step) {
    case JUSTIFY_PROPOSAL:
        return judge_proposal(j, h, replica, s);
    case JUSTIFY_PREVOTE:
        return tc_tendermint_justify_prevote(j, h, replica, s);
    default:
        return judge_precommit(j, h, replica, s);
    }
}

/* ---- decisions ---- */

/* The round of a breach is the one with the most precommits; −1: there are none. */
static struct justify_verdict judge_precommits(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                               uint16_t replica, const struct tc_value *decided)
{
    struct justify_verdict verdict = {JUSTIFY_UNCOMMITTED, -1};
    uint32_t most = 0;
    for (const struct tc_ballot *b = h->newest; b; b = b->older) {
        if (b->key.step != JUSTIFY_PRECOMMIT || !tc_values_equal(&b->key.value, decided))
            continue;
        if (tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PRECOMMIT, b->key.view, decided, true))
            return require(true, JUSTIFY_UNCOMMITTED, 0);
        if (verdict.round < 0 || justify_count(&b->offered[replica]) > most) {
            most = justify_count(&b->offered[replica]);
            verdict.round = (int64_t)b->key.view;
        }
    }
    return verdict;
}

/* ---- steps with grounds that were not seen ---- */

static bool is_majority_alone(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica)
{
    struct justify_set alone = {{0}};
    justify_add(&alone, replica);
    return tc_tendermint_justify_exceeds(j, h->number, &alone, 2);
}

static bool has_proposal(const struct tc_ballot_slot *h, const struct tc_value *name)
{
    for (const struct tc_ballot *b = h->newest; b; b = b->older)
        if (b->key.step == JUSTIFY_PROPOSAL && tc_values_equal(&b->key.value, name))
            return true;
    return false;
}

/* Whether several replicas prevoted for a block of which no proposal was seen. Each prevote may pass by itself, as the
 * proposer's or as one that follows the majority, but they cannot all be explained so: the proposal took another way.
 * Only a proposer that is a majority alone can lead the others to its block without it. */
static bool is_proposed_unseen(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                               const struct tc_value *block)
{
    struct justify_set voters = {{0}};
    if (has_proposal(h, block))
        return false;
    for (uint16_t replica = 0; replica < j->n; replica++)
        for (const struct justify_said *s = justify_height(h)->of[replica].said; s; s = s->older) {
            if (s->key.step != JUSTIFY_PREVOTE || !tc_values_equal(&s->key.value, block))
                continue;
            if (is_majority_alone(j, h, replica) || has_proposal(h, &s->parts))
                return false;
            justify_add(&voters, replica);
        }
    return justify_count(&voters) > 1;
}

/* A replica that is a majority alone goes through rounds and decides without any peer. Its votes are gossiped later,
 * and perhaps only after the run. A precommit for a block would have been its last one. */
static bool may_have_decided_alone(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica)
{
    return is_majority_alone(j, h, replica) && !tc_tendermint_justify_lock(h, replica, UINT64_MAX);
}

/* ---- a height ---- */

static void judge_said(struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                       const struct justify_said *s)
{
    if (s->key.value.state != TC_VALUE_BYTES)
        return;
    const bool is_early = h->number <= j->replicas[replica].early && !tc_tendermint_justify_saw_genesis(j);
    if (h->is_partial || is_early || !tc_tendermint_justify_can_weigh(j, h->number)) {
        j->unjudged++;
        j->late += is_early;
        return;
    }
    const struct justify_verdict verdict = judge_statement(j, h, replica, s);
    if (verdict.rule == JUSTIFY_ALLOWED && s->key.step == JUSTIFY_PREVOTE && is_proposed_unseen(j, h, &s->key.value)) {
        j->unjudged++;
        return;
    }
    j->judged++;
    if (verdict.rule != JUSTIFY_ALLOWED)
        tc_tendermint_justify_report(j, h, replica, verdict, s);
}

static void judge_decision(struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica)
{
    const struct justify_height *height = justify_height(h);
    if (height->of[replica].decided.state != TC_VALUE_BYTES)
        return;
    const bool is_early =
        (h->number <= j->early || h->number <= j->replicas[replica].early) && !tc_tendermint_justify_saw_genesis(j);
    const struct justify_verdict verdict = judge_precommits(j, h, replica, &height->of[replica].decided);
    const bool is_allowed = verdict.rule == JUSTIFY_ALLOWED;
    /* A fetched block can be too long to decode, and its commit with it. */
    const bool is_fetched = justify_has(&height->asked, replica) && !justify_has(&height->answered, replica);
    if (h->is_partial || is_early || !tc_tendermint_justify_can_weigh(j, h->number) ||
        (!is_allowed && (is_fetched || may_have_decided_alone(j, h, replica)))) {
        j->unjudged++;
        j->late += is_early;
        return;
    }
    /* Without any statement about the height, the messages took another way. */
    if (!h->newest || (is_allowed && is_proposed_unseen(j, h, &height->of[replica].decided))) {
        j->unjudged++;
        j->unexplained++;
        return;
    }
    j->judged++;
    if (!is_allowed)
        tc_tendermint_justify_report(j, h, replica, verdict, NULL);
}

void tc_tendermint_justify_judge(struct tc_justifier *j, const struct tc_ballot_slot *h)
{
    for (uint16_t replica = 0; replica < j->n; replica++) {
        for (const struct justify_said *s = justify_height(h)->of[replica].said; s; s = s->older)
            judge_said(j, h, replica, s);
        judge_decision(j, h, replica);
    }
}
