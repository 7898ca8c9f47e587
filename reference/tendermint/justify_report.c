/* Reports of breaches: the rule, what it needs, and what the replica was offered. */
#include "justify_parts.h"

#include <inttypes.h>
#include <stdio.h>

#define PAPER "arXiv:1807.04938, algorithm 1, "

static const struct {
    const char *name, *section;
    const char *lead; /* the text after the statement, up to the details */
} rules[] = {
    [JUSTIFY_UNENTERED] = {"round-without-majority", PAPER "lines 47, 55",
                           ", which too few others had entered: it needs precommits"},
    [JUSTIFY_OUT_OF_TURN] = {"proposal-out-of-turn", PAPER "line 14", ", in place of"},
    [JUSTIFY_PROPOSAL_UNPROVED] = {"proposal-without-proof-of-lock", PAPER "lines 16, 36",
                                   ": for its proof of lock it needs prevotes"},
    [JUSTIFY_FORGOTTEN] = {"proposal-forgets-valid-block", PAPER "line 16",
                           ", though it had precommitted a block in round"},
    [JUSTIFY_UNPROPOSED] = {"prevote-without-proposal", PAPER "lines 22, 28",
                            ": it needs a proposal of that block, and received none from"},
    [JUSTIFY_PREVOTE_UNPROVED] = {"prevote-without-proof-of-lock", PAPER "line 28",
                                  ": for the proposal's proof of lock it needs prevotes"},
    [JUSTIFY_LOCKED] = {"prevote-against-lock", PAPER "lines 23, 29",
                        ", though it was locked on another block by its precommit in round"},
    [JUSTIFY_UNVOTED] = {"precommit-without-prevotes", PAPER "line 36", ": it needs prevotes"},
    [JUSTIFY_UNEXTENDED] = {"extension-missing", "ABCI 2.0, vote extensions",
                            ", without an extension, which the others signed"},
    [JUSTIFY_OVEREXTENDED] = {"extension-unasked", "ABCI 2.0, vote extensions",
                              ", with a signed extension, unlike the others"},
    [JUSTIFY_UNCOMMITTED] = {"decision-without-precommits", PAPER "line 49", ": it needs precommits"},
};

/* " in round 2 of 3 replicas, and received none". `key`: the statement; NULL: the decision. */
static void describe_votes(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                           struct justify_verdict verdict, const struct tc_ballot_key *key, char *text, size_t size)
{
    const bool is_entry = verdict.rule == JUSTIFY_UNENTERED;
    const struct tc_value *value = key ? &key->value : &justify_height(h)->of[replica].decided;
    char majority[200], round[40] = "one round";
    struct justify_set votes = {{0}};
    if (key && !is_entry && verdict.rule != JUSTIFY_UNVOTED && (uint64_t)verdict.round >= key->view) {
        snprintf(text, size, " of an earlier round, not of round %" PRId64, verdict.round);
        return;
    }
    if (key || verdict.round >= 0) {
        snprintf(round, sizeof round, "round %" PRId64, verdict.round);
        votes = tc_tendermint_justify_votes(j, h, replica, key && !is_entry ? JUSTIFY_PREVOTE : JUSTIFY_PRECOMMIT,
                                            (uint64_t)verdict.round, is_entry ? NULL : value);
    }
    tc_tendermint_justify_describe(j, h->number, &votes, replica, majority, sizeof majority);
    snprintf(text, size, " in %s of %s", round, majority);
}

static void describe_details(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                             struct justify_verdict verdict, const struct tc_ballot_key *key, char *text, size_t size)
{
    const uint16_t proposer = key ? tc_tendermint_justify_proposer(j, h->number, key->view) : TC_NODE_NONE;
    switch (verdict.rule) {
    case JUSTIFY_OUT_OF_TURN:
    case JUSTIFY_UNPROPOSED:
        if (proposer == TC_NODE_NONE)
            snprintf(text, size, " any replica");
        else
            snprintf(text, size, " the proposer, replica %u", proposer);
        break;
    case JUSTIFY_FORGOTTEN:
    case JUSTIFY_LOCKED:
        snprintf(text, size, " %" PRId64 ": it needs a proof of lock of that round or a later one, and %s",
                 verdict.round,
                 verdict.rule == JUSTIFY_LOCKED ? "received none for this proposal" : "its proposal names none");
        break;
    case JUSTIFY_UNEXTENDED:
    case JUSTIFY_OVEREXTENDED:
        break;
    default:
        describe_votes(j, h, replica, verdict, key, text, size);
    }
}

void tc_tendermint_justify_report(struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                                  struct justify_verdict verdict, const struct justify_said *s)
{
    static const char *const verbs[] = {"proposed", "prevoted", "precommitted"};
    const struct justify_steps *steps = &justify_height(h)->of[replica];
    const uint8_t *hash = s ? s->key.value.bytes : steps->decided.bytes;
    struct tc_message m = {.from = replica, .to = s ? s->to : TC_NODE_NONE};
    struct tc_breach b = {.replica = replica,
                          .rule = rules[verdict.rule].name,
                          .section = rules[verdict.rule].section,
                          .time_ns = s ? s->time_ns : steps->decided_ns,
                          .view = s ? s->key.view : 0,
                          .sequence = h->number,
                          .needs_memory = verdict.rule == JUSTIFY_FORGOTTEN || verdict.rule == JUSTIFY_LOCKED,
                          .is_evident = verdict.rule == JUSTIFY_UNEXTENDED || verdict.rule == JUSTIFY_OVEREXTENDED};
    char place[32] = "", details[256] = "";
    if (s)
        snprintf(place, sizeof place, ", round %" PRIu64, s->key.view);
    describe_details(j, h, replica, verdict, s ? &s->key : NULL, details, sizeof details);
    snprintf(b.text, sizeof b.text, "replica %u %s block %02x%02x…%02x at height %" PRIu64 "%s%s%s", replica,
             s ? verbs[s->key.step] : "decided", hash[0], hash[1], hash[TC_VALUE_SIZE - 1], h->number, place,
             rules[verdict.rule].lead, details);
    tc_arena_reset(&j->arena);
    if (s && s->frame.len > 0 && tc_protocol_decode(j->rules.protocol, &j->env, s->frame, &j->arena, &m) == 0) {
        b.message = &m;
        b.statement = &m.statements[0];
    }
    j->sink(j->self, &b);
}
