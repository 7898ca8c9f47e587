/* Judges a closed height: entering rounds, proposals, precommits, vote extensions and decisions. Prevotes are in
 * justify_prevote.c. */
#include "justify_parts.h"

#include <inttypes.h>
#include <stdio.h>

static const struct tc_value any = {.state = TC_VALUE_ABSENT};

static const struct justify_rule unentered = {
    "round-without-majority", JUSTIFY_PAPER "lines 47, 55",
    "but no majority of precommits ended the round before, and too few validators had entered this one"};
static const struct justify_rule out_of_turn = {"proposal-out-of-turn", JUSTIFY_PAPER "line 14",
                                                "when another validator had the turn"};
static const struct justify_rule unproved = {"proposal-without-proof-of-lock", JUSTIFY_PAPER "lines 16, 36",
                                             "with a proof of lock for which it had too few prevotes"};
static const struct justify_rule forgotten = {
    "proposal-forgets-valid-block", JUSTIFY_PAPER "line 16",
    "though it had precommitted a block in a later round than that of its proof"};
static const struct justify_rule unvoted = {"precommit-without-prevotes", JUSTIFY_PAPER "line 36",
                                            "for which it had no majority of prevotes"};
static const struct justify_rule unextended = {"extension-missing", "ABCI 2.0, vote extensions",
                                               "without an extension, which the others signed"};
static const struct justify_rule overextended = {"extension-unasked", "ABCI 2.0, vote extensions",
                                                 "with a signed extension, unlike the others"};
static const struct justify_rule uncommitted = {"decision-without-precommits", JUSTIFY_PAPER "line 49",
                                                "for which it had no majority of precommits in any round"};

/* ---- rounds ---- */

static struct justify_set find_entered(const struct justify_height *h, uint16_t replica, uint64_t round)
{
    struct justify_set all = {{0}};
    for (enum justify_step step = JUSTIFY_PROPOSAL; step <= JUSTIFY_PRECOMMIT; step++)
        for (const struct justify_ballot *b = tc_tendermint_justify_bucket(h, step, round); b; b = b->next)
            for (size_t i = 0; b->round == round && i < sizeof all.words / sizeof *all.words; i++)
                all.words[i] |= b->offered[replica].words[i];
    justify_drop(&all, replica);
    return all;
}

static bool could_skip(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica, uint64_t round)
{
    if (j->rules->is_released)
        return tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, round, &any, false) ||
               tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PRECOMMIT, round, &any, false);
    const struct justify_set entered = find_entered(h, replica, round);
    return tc_tendermint_justify_has_correct(j, h->height, &entered);
}

static bool could_enter(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica, uint64_t round)
{
    return round == 0 || tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PRECOMMIT, round - 1, &any, true) ||
           could_skip(j, h, replica, round);
}

/* ---- proposals ---- */

/* The round in which the replica locked its block anew. From then on that block, or a later one, is its valid block.
 * Where it only confirmed its lock, CometBFT may keep the older proof, also that of a lock that was not seen. */
static bool forgets_valid(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                          const struct justify_said *proposal)
{
    const struct justify_said *lock = tc_tendermint_justify_lock(h, replica, proposal->round);
    const struct justify_said *first = lock;
    while (lock && justify_same(&lock->value, &first->value)) {
        first = lock;
        lock = tc_tendermint_justify_lock(h, replica, lock->round);
    }
    if (!first || proposal->pol_round >= (int64_t)first->round)
        return false;
    return proposal->pol_round < 0 || !tc_tendermint_justify_may_have_locked(j, h, replica, &first->value, lock,
                                                                             (uint64_t)proposal->pol_round + 1);
}

static const struct justify_rule *judge_proposal(const struct tc_justifier *j, const struct justify_height *h,
                                                 uint16_t replica, const struct justify_said *s)
{
    const uint16_t proposer = tc_tendermint_justify_proposer(j, h->height, s->round);
    if (proposer != TC_NODE_NONE && proposer != replica)
        return &out_of_turn;
    if (forgets_valid(j, h, replica, s))
        return &forgotten;
    if (s->pol_round == JUSTIFY_NO_POL)
        return NULL;
    return s->pol_round >= 0 && (uint64_t)s->pol_round < s->round &&
                   tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, (uint64_t)s->pol_round, &s->value,
                                                    true)
               ? NULL
               : &unproved;
}

/* ---- precommits ---- */

/* Extensions are switched on for whole heights, and a correct validator follows. So where validators differ, it is
 * wrong only if more than a third did otherwise and less did the same. */
static const struct justify_rule *judge_extension(const struct tc_justifier *j, const struct justify_height *h,
                                                  const struct justify_said *s)
{
    const struct justify_set *same = s->is_extended ? &h->extended : &h->plain;
    const struct justify_set *others = s->is_extended ? &h->plain : &h->extended;
    if (!tc_tendermint_justify_knows_all(j, h->height) || tc_tendermint_justify_exceeds(j, h->height, same, 1) ||
        !tc_tendermint_justify_exceeds(j, h->height, others, 1))
        return NULL;
    return s->is_extended ? &overextended : &unextended;
}

static const struct justify_rule *judge_precommit(const struct tc_justifier *j, const struct justify_height *h,
                                                  uint16_t replica, const struct justify_said *s)
{
    if (!tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, s->round, &s->value, true))
        return &unvoted;
    return judge_extension(j, h, s);
}

static const struct justify_rule *judge_statement(const struct tc_justifier *j, const struct justify_height *h,
                                                  uint16_t replica, const struct justify_said *s)
{
    if (!could_enter(j, h, replica, s->round))
        return &unentered;
    switch (s->step) {
    case JUSTIFY_PROPOSAL:
        return judge_proposal(j, h, replica, s);
    case JUSTIFY_PREVOTE:
        return tc_tendermint_justify_prevote(j, h, replica, s);
    default:
        return judge_precommit(j, h, replica, s);
    }
}

/* ---- decisions ---- */

static bool could_decide(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica)
{
    for (const struct justify_ballot *b = h->newest; b; b = b->older)
        if (b->step == JUSTIFY_PRECOMMIT && justify_same(&b->value, &h->decided[replica]) &&
            tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PRECOMMIT, b->round, &b->value, true))
            return true;
    return false;
}

/* ---- reports ---- */

static void describe_breach(char *text, size_t size, const struct justify_height *h, uint16_t replica,
                            const struct justify_rule *rule, const struct justify_said *s)
{
    static const char *const verbs[] = {"proposed", "prevoted", "precommitted"};
    const uint8_t *hash = s ? s->value.bytes : h->decided[replica].bytes;
    char place[48] = "";
    if (s)
        snprintf(place, sizeof place, ", round %" PRIu64, s->round);
    snprintf(text, size, "replica %u %s block %02x%02x…%02x at height %" PRIu64 "%s, %s", (unsigned)replica,
             s ? verbs[s->step] : "decided", hash[0], hash[1], hash[TC_VALUE_SIZE - 1], h->height, place, rule->what);
}

static void report_breach(struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                          const struct justify_rule *rule, const struct justify_said *s)
{
    struct tc_message m = {.from = replica, .to = s ? s->to : TC_NODE_NONE};
    struct tc_breach b = {.replica = replica, .rule = rule->name, .section = rule->section, .sequence = h->height};
    b.view = s ? s->round : 0;
    b.time_ns = s ? s->time_ns : h->decided_ns[replica];
    describe_breach(b.text, sizeof b.text, h, replica, rule, s);
    tc_arena_reset(&j->arena);
    if (s && s->frame.len > 0 && tc_protocol_decode(j->rules->protocol, &j->env, s->frame, &j->arena, &m) == 0) {
        b.message = &m;
        b.statement = &m.statements[0];
    }
    j->sink(j->self, &b);
}

/* ---- a height ---- */

static void judge_said(struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                       const struct justify_said *s)
{
    if (s->value.state != TC_VALUE_BYTES)
        return;
    const bool is_early = h->height <= j->replicas[replica].early && !tc_tendermint_justify_saw_genesis(j);
    if (h->is_full || is_early || !tc_tendermint_justify_can_weigh(j, h->height)) {
        j->unjudged++;
        j->late += is_early;
        return;
    }
    j->judged++;
    const struct justify_rule *broken = judge_statement(j, h, replica, s);
    if (broken)
        report_breach(j, h, replica, broken, s);
}

static void judge_decision(struct tc_justifier *j, const struct justify_height *h, uint16_t replica)
{
    if (h->decided[replica].state != TC_VALUE_BYTES)
        return;
    const bool is_early =
        (h->height <= j->early || h->height <= j->replicas[replica].early) && !tc_tendermint_justify_saw_genesis(j);
    const bool is_allowed = could_decide(j, h, replica);
    /* A fetched block can be too long to decode, and its commit with it. Without any
     * statement about the height, the messages took another way. */
    const bool is_unseen = !h->newest || (justify_has(&h->asked, replica) && !justify_has(&h->answered, replica));
    if (h->is_full || is_early || !tc_tendermint_justify_can_weigh(j, h->height) || (!is_allowed && is_unseen)) {
        j->unjudged++;
        j->late += is_early;
        return;
    }
    j->judged++;
    if (!is_allowed)
        report_breach(j, h, replica, &uncommitted, NULL);
}

void tc_tendermint_justify_judge(struct tc_justifier *j, const struct justify_height *h)
{
    for (uint16_t replica = 0; replica < j->n; replica++) {
        for (const struct justify_said *s = h->said[replica]; s; s = s->older)
            judge_said(j, h, replica, s);
        judge_decision(j, h, replica);
    }
}
