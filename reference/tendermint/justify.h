/* Justification of Tendermint consensus (Buchman, Kwon and Milosevic, arXiv:1807.04938, algorithm 1): whether a correct
 * validator may send a vote or proposal for a block, or decide it, after what it sent and what it was offered.
 *
 * For any protocol with one proposal, prevote and precommit for each height and round. It reads the neutral fields of
 * statements (sequence: the height; view: the round; value: the block), and by name:
 *   pol_round            of a proposal: the round of its proof of lock; −1 without one
 *   block_id             if it is a message: its part_set_header.hash is a second name of the block
 *   extension_signature  of a precommit; may be missing
 *
 * A height is judged when all is known about it: once it leaves the window of open heights, or at the end of the run.
 * Then everything that a validator was ever offered counts as received, in whichever order helps it, and so does each
 * vote of its own that was not seen, if it could rightly have cast it. Votes for nil are never accused. */
#ifndef TC_TENDERMINT_JUSTIFY_H
#define TC_TENDERMINT_JUSTIFY_H

#include "proxy/protocol/protocol.h"

/* How a validator treats its lock. */
enum tc_tendermint_locking {
    TC_TENDERMINT_LOCKS_UNKNOWN = 0, /* allowed is what either rule allows */
    /* Lines 22 to 32: another block only if it is proposed with a proof of lock that is no older than the lock.
     * CometBFT v1.0 does the same. */
    TC_TENDERMINT_LOCKS_PAPER,
    /* CometBFT up to v0.40: a later majority of prevotes for anything else, nil included, releases the lock, and a
     * locked block is prevoted without a proposal. */
    TC_TENDERMINT_LOCKS_RELEASED
};

struct tc_tendermint_rules {
    const struct tc_protocol *protocol; /* verifies signatures, decodes messages */
    enum tc_tendermint_locking locking; /* of validators that tc_tendermint_justify_locking does not name */
    /* The paper enters a later round on messages of a third of the power, among which one is correct (line 55).
     * CometBFT: on votes of more than two thirds; and it takes the block of such a majority of prevotes for the
     * proposed one. */
    bool is_released;
    /* The proposer of a round (`powers`: in force at the height, or NULL). NULL: the order is learnt from the run. */
    uint16_t (*proposer)(const struct tc_protocol_env *env, const struct tc_power_set *powers, uint64_t height,
                         uint64_t round);
};

/* Members of struct tc_justifier_ops. `rules` is copied. */
struct tc_justifier *tc_tendermint_justify_create(const struct tc_tendermint_rules *rules,
                                                  const struct tc_protocol_env *env, tc_breach_fn *sink, void *self);
void tc_tendermint_justify_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
void tc_tendermint_justify_delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                                     bool trusted);
void tc_tendermint_justify_observed(struct tc_justifier *j, const struct tc_observation *observation);
void tc_tendermint_justify_set_time(struct tc_justifier *j, uint64_t now_ns);
void tc_tendermint_justify_finish(struct tc_justifier *j);
void tc_tendermint_justify_counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late);
uint64_t tc_tendermint_justify_unexplained(const struct tc_justifier *j);
void tc_tendermint_justify_destroy(struct tc_justifier *j);

/* The replica requested the block of this height from a peer. If the answer is too long to decode, its decision is not
 * judged. */
void tc_tendermint_justify_asked(struct tc_justifier *j, uint16_t replica, uint64_t height);

/* Sets the rule for the locks of one validator, once its version is known. */
void tc_tendermint_justify_locking(struct tc_justifier *j, uint16_t replica, enum tc_tendermint_locking locking);

#endif
