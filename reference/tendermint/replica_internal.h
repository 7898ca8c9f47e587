/* Declarations shared by the files of the Tendermint replica; private to reference/tendermint/replica*.c.
 *
 * One file per concern: replica.c (the step), replica_rules.c (algorithm 1 of the paper), replica_power.c (voting
 * powers), replica_round.c (the votes and proposals of a height), replica_propose.c (blocks and proposals),
 * replica_vote.c, replica_commit.c (commits, and the evidence of double votes), replica_request.c (pending requests),
 * replica_execute.c, replica_sync.c (replicas that lag), replica_durable.c (durable records).
 *
 * The base of all reference replicas, with the outputs of a step, is reference/replica/base.h; base.view is the round.
 */
#ifndef TC_TENDERMINT_REPLICA_INTERNAL_H
#define TC_TENDERMINT_REPLICA_INTERNAL_H

#include "bugs.h"
#include "proxy/base/nodeset.h"
#include "reference/replica/requests.h"
#include "replica.h"
#include "wire.h"

#define ROUNDS_KEPT         64 /* rounds of a height whose votes are kept; half of them may lie in the past */
#define ROUND_SLOTS         (ROUNDS_KEPT + 2) /* and two from further back that are still needed */
#define ROUND_MAX           (UINT32_C(1) << 30)
#define PROPOSALS_ROUND_MAX 4 /* different proposals kept of one round, as a faulty proposer may sign any number */
#define EARLY_MAX           4 /* messages of the next height kept of one peer: proposal, two votes, one to spare */
#define EARLY_BYTES_MAX     (512u << 10) /* of them together: more than the largest proposal */
#define EVIDENCE_MAX        4            /* double votes in one block, and in waiting */
#define SENT_BLOCKS_MAX     32           /* decided blocks sent for one status */
#define SENT_BYTES_MAX      (1u << 20)
#define ROUND_NONE          (-1)

enum step { STEP_PROPOSE = 0, STEP_PREVOTE, STEP_PRECOMMIT, STEP_COUNT };

/* The state of a replica's vote, or what to count: ANY value, nil, or a block. */
enum vote_state { VOTE_NONE = 0, VOTE_NIL, VOTE_BLOCK, VOTE_ANY };

struct vote {
    uint8_t state; /* enum vote_state */
    uint8_t block_id[TC_VALUE_SIZE];
    uint8_t signature[TC_SIGNATURE_SIZE];
};

/* The first vote of a replica, and the latest that contradicts it. */
struct vote_pair {
    struct vote items[2];
};

struct proposal {
    struct proposal *next;
    int32_t pol_round;
    uint8_t block_id[TC_VALUE_SIZE];
    uint8_t *packed; /* the proposer's envelope */
    size_t packed_len;
};

/* The messages of one round of the present height. */
struct round {
    bool used;
    uint32_t number;
    uint32_t proposal_count;
    struct proposal *proposals;
    struct vote_pair *votes; /* n prevotes, then n precommits; allocated on first use */
};

/* A value with the round in which it got its prevotes. ROUND_NONE: none. */
struct choice {
    int32_t round;
    uint8_t block_id[TC_VALUE_SIZE];
};

/* A decided block. */
struct point {
    uint64_t height;
    uint32_t round; /* of its commit */
    uint8_t block_id[TC_VALUE_SIZE];
};

struct packed {
    uint8_t *bytes;
    size_t len;
};

/* A message of the next height, which came before this one was decided. */
struct early {
    uint64_t height;
    struct packed frame;
};

struct peer {
    uint64_t height;    /* highest in which it was seen */
    uint64_t status_ns; /* last status sent to it; TC_NEVER_NS: never */
    uint64_t answer_ns; /* last answer to its status; likewise */
    struct early early[EARLY_MAX];
    uint64_t offer_height; /* the last state received from it */
    uint8_t offer_digest[TC_VALUE_SIZE];
};

/* By replica: the height of the block that accuses it of a double vote; 0: none does. */
struct accusations {
    uint64_t heights[TC_REPLICAS_MAX];
};

/* The voting powers in force at a height. */
struct powers {
    uint64_t total, of[TC_REPLICAS_MAX];
};

/* Two votes of one replica that contradict each other. */
struct double_vote {
    uint16_t signer;
    uint32_t type, round;
    uint64_t height;
    struct vote votes[2];
};

struct tendermint {
    struct tc_replica_base base; /* base.view: the round */
    bool dirty;                  /* durable voting data changed in this step */

    /* the present height (algorithm 1, lines 1 to 9) */
    uint64_t height;
    struct powers powers, reported; /* reported: the last ones that were observed */
    enum step step;
    bool proposed; /* in this round */
    struct choice locked, valid;
    struct round rounds[ROUND_SLOTS]; /* by number modulo ROUNDS_KEPT; the last ones by need */

    /* what was decided */
    struct point executed;
    struct packed last_commit; /* the Commit of the executed block; empty before the first */
    struct packed *decisions;  /* envelopes of type DECISION of the last `window` heights, by height modulo window */
    struct point stable;       /* of the latest snapshot */
    struct packed snapshot, stable_commit;
    struct accusations stable_accused;

    struct double_vote evidence[EVIDENCE_MAX];
    uint32_t evidence_count;
    struct accusations accused;

    struct peer *peers; /* n */

    uint64_t deadlines_ns[STEP_COUNT]; /* TC_NEVER_NS when off */
    uint64_t resend_ns, resend_wait_ns;
};

static inline bool tc_tendermint_bug(const struct tendermint *r, int bug)
{
    return tc_replica_bug(&r->base, bug);
}

static inline uint32_t tc_tendermint_round(const struct tendermint *r)
{
    return (uint32_t)r->base.view;
}

/* Frees the bytes; replaces them with a copy. False: out of memory. */
void tc_tendermint_clear(struct packed *packed);
bool tc_tendermint_keep(struct tendermint *r, struct packed *packed, struct tc_slice bytes);

static inline struct tc_slice tc_tendermint_slice(const struct packed *packed)
{
    return (struct tc_slice){packed->bytes, packed->len};
}

/* ---- replica_round.c ---- */

/* The round's messages, NULL if none are kept; the second makes room for them. It returns NULL if the round is too old,
 * or has no room. */
struct round *tc_tendermint_round_find(struct tendermint *r, uint32_t number);
struct round *tc_tendermint_round_open(struct tendermint *r, uint32_t number);
void tc_tendermint_rounds_clear(struct tendermint *r);
/* A stored proposal: of that round, NULL: any; with that block, NULL: any. */
struct proposal *tc_tendermint_proposal_find(struct tendermint *r, const struct round *in, const uint8_t *block_id);
/* Stores the proposer's envelope. NULL: there are too many of this round, or out of memory. */
struct proposal *tc_tendermint_proposal_add(struct tendermint *r, uint32_t round, int32_t pol_round,
                                            const uint8_t *block_id, const Wire__Envelope *envelope);
struct vote_pair *tc_tendermint_votes_of(const struct tendermint *r, const struct round *round, uint32_t type);
/* Whether votes for the value form a quorum: of more than two thirds of the power. */
bool tc_tendermint_has_quorum(const struct tendermint *r, const struct round *round, uint32_t type,
                              enum vote_state state, const uint8_t *block_id);
/* The block that a quorum voted for, or NULL. */
const uint8_t *tc_tendermint_chosen(const struct tendermint *r, const struct round *round, uint32_t type);
/* Whether replicas with a third of the power sent a message of this round: then one of them is correct. */
bool tc_tendermint_is_joined(struct tendermint *r, const struct round *round);

/* ---- replica_power.c ---- */

/* The powers at a height, given the accusations up to the second block before it. */
struct powers tc_tendermint_powers(const struct tendermint *r, const struct accusations *accused, uint64_t height);
/* Reports the powers of the present height if they are new. */
void tc_tendermint_observe_powers(struct tendermint *r);
/* Whether these have more than two thirds of the power; whether, at the present height, at least a third. */
bool tc_tendermint_is_quorum(const struct tendermint *r, const struct powers *powers, const struct tc_nodeset *voters);
bool tc_tendermint_has_correct(const struct tendermint *r, const struct tc_nodeset *nodes);
/* At most one height ahead: later ones depend on blocks that are not decided yet. */
uint16_t tc_tendermint_proposer(const struct tendermint *r, uint64_t height, uint32_t round);

/* ---- replica_vote.c ---- */

/* Signs and sends this replica's vote; NULL: for nil. */
void tc_tendermint_cast(struct tendermint *r, uint32_t type, const uint8_t *block_id);
void tc_tendermint_on_vote(struct tendermint *r, const Wire__Envelope *envelope);
/* Verifies and stores a vote of the present height. False: it is not valid. */
bool tc_tendermint_take_vote(struct tendermint *r, const Tendermint__SignedVote *signed_vote);
/* Whether it is well-formed, and the signature is its signer's. */
bool tc_tendermint_is_signed(struct tendermint *r, const Tendermint__SignedVote *signed_vote);
/* Stores a vote that was verified before. */
void tc_tendermint_add_vote(struct tendermint *r, const Tendermint__SignedVote *signed_vote);
/* The message for a stored vote, in the arena. NULL: out of memory. */
Tendermint__SignedVote *tc_tendermint_vote_message(struct tendermint *r, uint32_t type, uint16_t signer,
                                                   uint64_t height, uint32_t round, const struct vote *vote);

/* ---- replica_rules.c ---- */

/* Applies the rules of algorithm 1 until none applies. */
void tc_tendermint_advance(struct tendermint *r);
void tc_tendermint_start_round(struct tendermint *r, uint32_t round);
void tc_tendermint_timeout(struct tendermint *r);
void tc_tendermint_update_timers(struct tendermint *r);
/* Whether there is something to decide. */
bool tc_tendermint_has_work(struct tendermint *r);

/* ---- replica_propose.c ---- */

/* As proposer of the round, proposes the valid block or a new one. */
void tc_tendermint_propose(struct tendermint *r);
void tc_tendermint_on_proposal(struct tendermint *r, const Wire__Envelope *envelope);
/* Whether the block may follow the executed one, and what it holds is valid. Requests that are new become pending.
 * `decided`: a commit proves that others verified the requests. With MACs, one may be valid for them alone. */
bool tc_tendermint_is_valid(struct tendermint *r, const Tendermint__Block *block, const Wire__Envelope *envelope,
                            bool decided);

/* ---- replica_commit.c ---- */

/* The precommits for a block, in the arena. NULL: out of memory. */
Tendermint__Commit *tc_tendermint_commit_make(struct tendermint *r, const struct round *round, const uint8_t *block_id);
/* Whether it holds valid precommits of a quorum for that block, with the powers that follow from `accused`. */
bool tc_tendermint_commit_check(struct tendermint *r, const Tendermint__Commit *commit,
                                const struct accusations *accused, uint64_t height, const uint8_t *block_id);
/* Keeps two votes of one replica for the next block, unless the replica is accused already. */
void tc_tendermint_accuse(struct tendermint *r, const struct double_vote *votes);
bool tc_tendermint_evidence_put(struct tendermint *r, Tendermint__Block *block);
bool tc_tendermint_evidence_check(struct tendermint *r, const Tendermint__Block *block);
/* Drops what is kept against replicas that are accused by now; the second adds those that a decided block accuses. */
void tc_tendermint_evidence_prune(struct tendermint *r);
void tc_tendermint_evidence_settle(struct tendermint *r, const Tendermint__Block *block);

/* ---- replica_execute.c ---- */

/* Executes the block of the present height, with the requests of `envelope`, and begins the next height. */
void tc_tendermint_decide(struct tendermint *r, const Tendermint__Block *block, const Tendermint__Commit *commit,
                          const Wire__Envelope *envelope);
/* Begins the height after the executed one. */
void tc_tendermint_begin_height(struct tendermint *r);
void tc_tendermint_observe_stable(struct tendermint *r);

/* ---- replica_sync.c ---- */

/* Tells one peer, or all (TC_NODE_NONE), where this replica is and which votes it has. */
void tc_tendermint_send_status(struct tendermint *r, uint16_t to);
void tc_tendermint_on_status(struct tendermint *r, const Wire__Envelope *envelope);
void tc_tendermint_on_decision(struct tendermint *r, const Wire__Envelope *envelope);
void tc_tendermint_on_state(struct tendermint *r, const Wire__Envelope *envelope);
/* Notes the height of an authentic message; true if it is the present one. One of the next height is kept. */
bool tc_tendermint_is_current(struct tendermint *r, uint64_t height, const Wire__Envelope *envelope);
/* Whether replicas with a third of the power are ahead. */
bool tc_tendermint_is_behind(const struct tendermint *r);
/* Takes a kept message of the present height, in the arena. {NULL, 0}: there is none. */
struct tc_slice tc_tendermint_take_early(struct tendermint *r);

/* ---- replica_durable.c ---- */

void tc_tendermint_record_valid(struct tendermint *r, const struct proposal *proposal);
void tc_tendermint_record_decision(struct tendermint *r, struct tc_slice packed);
void tc_tendermint_record_voting(struct tendermint *r);
void tc_tendermint_record_snapshot(struct tendermint *r);
/* 0, TC_EMALFORMED, TC_EMEMORY. */
int tc_tendermint_replay(struct tendermint *r, struct tc_slice record);
void tc_tendermint_state_message(struct tendermint *r, Tendermint__State *out);
int tc_tendermint_state_load(struct tendermint *r, const Tendermint__State *state);
struct accusations tc_tendermint_state_accused(const struct tendermint *r, const Tendermint__State *state);

#endif
