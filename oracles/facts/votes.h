/* The store of signed votes by slot and signer. It is bounded. The judge updates it, and several oracles read it
 * (equivocation, certificate uniqueness, certificate validity, agreement, view monotonicity, participation).
 *
 * A *column* is a kind and phase of statement that names a value for a slot: in PBFT propose, prepare, commit and
 * checkpoint. For every signer the first two values of each column are kept with a copy of the message. Signatures are
 * verified on request, and where turncoat has made a second copy of a vote. Pure. */
#ifndef TC_VOTES_H
#define TC_VOTES_H

#include "frames.h"
#include "proxy/protocol/protocol.h"

#define TC_COLUMNS_MAX (3 * TC_PHASE_COUNT) /* proposals, votes and checkpoints of every phase */
#define TC_NO_COLUMN   0xffu

/* Properties of a statement that the store has just recorded. */
enum tc_vote_flag {
    TC_VOTE_NEW = 1,       /* first vote of this signer for this value, slot and column */
    TC_VOTE_CONFLICT = 2,  /* the signer voted for another value in the same slot and column before */
    TC_VOTE_QUORUM = 4,    /* with it the value reaches a quorum of signers in the column */
    TC_VOTE_SPOKEN = 8,    /* first copy on the signer's own link */
    TC_VOTE_NEW_SLOT = 16, /* first statement of its slot */
};

/* One slot: in PBFT one view and sequence number with all its proposals and votes. The functions below give access to
 * the arrays that follow it. */
struct tc_slot {
    uint64_t key, epoch, view, sequence, first_ns;
    bool has_view, has_sequence, has_epoch;
    bool by_view; /* the row is for one epoch, view and sequence (else for one conflict key of the protocol) */
    uint8_t value_count;
    bool sifted;              /* its forged votes were dropped when it was full */
    uint8_t before;           /* used by the oracle message-cost: the slot is of the failure-free phase */
    struct tc_value values[]; /* [value_count] */
};

/* A statement of the current message with at least one flag. */
struct tc_vote {
    uint32_t flags; /* enum tc_vote_flag */
    uint16_t statement, signer;
    uint8_t column, value;
    struct tc_slot *slot;
};

struct tc_votes;

/* A store for the protocol's columns and n replicas. NULL if out of memory. env is borrowed for life. */
struct tc_votes *tc_votes_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env);
void tc_votes_free(struct tc_votes *votes);

/* The faulty nodes, borrowed for life. What turncoat changed on the link of a node that it did not sign for is not that
 * node's, where the protocol has no signatures that tell. `signed_for`: nodes that it signs for later; copied. */
void tc_votes_set_faults(struct tc_votes *votes, const struct tc_faults *faults, const struct tc_nodeset *signed_for);

/* Records the statements of one message observation; returns the union of all flags. */
uint32_t tc_votes_observe(struct tc_votes *votes, const struct tc_observation *observation);

/* The flagged statements of the last message. Valid until the next observe. */
const struct tc_vote *tc_votes_current(const struct tc_votes *votes, size_t *count);

/* The column of a statement, TC_NO_COLUMN if it has none; the column's kind, phase and name in the protocol. */
uint8_t tc_votes_column(const struct tc_votes *votes, const struct tc_statement *s);
enum tc_kind tc_votes_column_kind(const struct tc_votes *votes, uint8_t column);
enum tc_phase tc_votes_column_phase(const struct tc_votes *votes, uint8_t column);
const char *tc_votes_column_name(const struct tc_votes *votes, uint8_t column);
bool tc_votes_column_signed(const struct tc_votes *votes, uint8_t column); /* else only the link tells the sender */
uint8_t tc_votes_column_count(const struct tc_votes *votes);
uint8_t tc_votes_last_column(const struct tc_votes *votes); /* of the last phase of votes; TC_NO_COLUMN: none */

/* The slot of a statement, NULL if the window does not hold it (any more); the index-th slot, oldest first. */
struct tc_slot *tc_votes_slot(const struct tc_votes *votes, const struct tc_statement *s);
struct tc_slot *tc_votes_slot_at(const struct tc_votes *votes, uint32_t index);

/* Index of a value in the slot, or -1. */
int tc_votes_value(const struct tc_slot *slot, const struct tc_value *value);

/* Whether the slot may have had values that were not recorded. A slot has room for four, and in a described protocol,
 * where every replica may propose, for two of each replica. */
bool tc_votes_is_full(const struct tc_votes *votes, const struct tc_slot *slot);

/* Whether votes for these two values of the slot exclude each other. Once correct replicas were seen to propose side by
 * side, and the description does not rule that out, only values of the same proposer do. */
bool tc_votes_are_rivals(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t a,
                         uint8_t b);

/* Whether two correct replicas have proposed different values for one slot. */
bool tc_votes_has_many_proposers(const struct tc_votes *votes);

/* Whether a correct replica may have voted for the values of two proposers in one slot, although the description does
 * not state that replicas propose side by side. */
bool tc_votes_has_unjudged_rivals(const struct tc_votes *votes);

/* Whether the protocol has left this view for all later sequence numbers, and does not restart its views with each. If
 * a description does not state that, it is true only once the messages have shown it (views.h). */
bool tc_votes_outlasts_view(const struct tc_votes *votes, uint64_t view);

/* The signers of that value in that column. With `proposer` the proposer counts as a voter, too (PBFT: a pre-prepare
 * stands for the primary's prepare). Not verified. */
struct tc_nodeset tc_votes_signers(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column,
                                   uint8_t value, bool proposer);

/* Whether these signers are a quorum of the column in the slot. */
bool tc_votes_is_quorum(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column,
                        const struct tc_nodeset *signers);

/* Whether the store has that vote; whether its signer sent it on its own link, unchanged. */
bool tc_votes_knows(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                    uint16_t signer);
bool tc_votes_spoken(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                     uint16_t signer);

/* The message that carried the vote; false if its copy was dropped. Borrowed until the next observe. */
bool tc_votes_frame(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                    uint16_t signer, struct tc_kept_frame *out);

/* Whether that vote was offered to replica `to` in a message of its signer. False also where that is not recorded (more
 * than 64 replicas). */
bool tc_votes_offered(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                      uint16_t signer, uint16_t to);

/* Whether the store records the receivers of votes. */
bool tc_votes_keeps_offers(const struct tc_votes *votes);

/* Verifies the signature of the kept copy. 0; TC_ESIGNATURE (the vote is forged and was dropped), TC_EKEY,
 * TC_ENOT_FOUND (the copy was dropped), TC_ELIMIT (the run's budget of verifications is spent). */
int tc_votes_verify(struct tc_votes *votes, struct tc_slot *slot, uint8_t column, uint8_t value, uint16_t signer);

/* As tc_votes_verify, but 0 also if key or copy are missing and the signer sent the vote on its own link. */
int tc_votes_attribute(struct tc_votes *votes, struct tc_slot *slot, uint8_t column, uint8_t value, uint16_t signer);

enum tc_part {
    TC_PART_SIGNATURE = 1,
    TC_PART_SIGNERS = 2,
    TC_PART_MEMBERS = 4,   /* statements inside it that have a signer and a signature */
    TC_PART_AS_MEMBER = 8, /* a signer and a signature while it is inside another statement */
};

/* Whether a statement of this type that lacks the part really lacks it. In a described protocol that is so only once
 * one had it, because the file may not name the part, or name the wrong field. */
bool tc_votes_reads_part(const struct tc_votes *votes, uint8_t type, enum tc_part part);

/* Verifies any statement within the same budget: 0, TC_ESIGNATURE (also if it really lacks its signature), TC_EKEY,
 * TC_ELIMIT. */
int tc_votes_check(struct tc_votes *votes, const struct tc_statement *s);

/* As tc_votes_check, for a vote inside another message. It saves the verification if the signer has sent that vote
 * with this very signature on its own link, and no forged copy of the vote was seen. */
int tc_votes_check_carried(struct tc_votes *votes, const struct tc_statement *s);

/* Marks the signer as convicted for this slot; returns whether it is. */
void tc_votes_convict(struct tc_votes *votes, struct tc_slot *slot, uint16_t signer);
bool tc_votes_convicted(const struct tc_votes *votes, const struct tc_slot *slot, uint16_t signer);

/* For TC_OBS_NODE_UP and TC_OBS_LINK_UP: marks the votes that a replica may have lost with its disk. */
void tc_votes_observe_start(struct tc_votes *votes, const struct tc_observation *observation);

/* Whether the signer itself has sent this vote, and has certainly not lost its disk since. */
bool tc_votes_is_remembered(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                            uint16_t signer);

/* Whether this replica has only lost its disk, and with it no promise about this sequence number. That is known only
 * in protocols whose views, and so locks, begin anew with each sequence number. */
bool tc_votes_is_past_loss(const struct tc_votes *votes, uint16_t node, uint64_t sequence);

/* The attack begins: from here on `before` no longer changes. */
void tc_votes_attacked(struct tc_votes *votes);

/* Whether the votes of this sequence number were signed before the run began. The store skips such votes. Only for
 * protocols with evidence in blocks; else false. */
bool tc_votes_is_before(const struct tc_votes *votes, uint64_t sequence);

/* Values that were not recorded because their slot was full, and so were not compared. */
uint64_t tc_votes_crowded(const struct tc_votes *votes);

/* Slots recorded so far. */
uint64_t tc_votes_slots(const struct tc_votes *votes);

#endif
