/* Shared by the files justify*.c of Tendermint.
 *
 * Statements are in a store (proxy/protocol/ballots.h) with a slot for each height. The view of a ballot is the
 * round, and the tag of a proposal its pol_round + 1. */
#ifndef TC_TENDERMINT_JUSTIFY_PARTS_H
#define TC_TENDERMINT_JUSTIFY_PARTS_H

#include "justify.h"
#include "proxy/protocol/ballots.h"

#define JUSTIFY_HEIGHTS      64          /* open at once; an older one is judged and dropped */
#define JUSTIFY_HEIGHT_BYTES (2u << 20)  /* of one height; what it cannot keep is not judged */
#define JUSTIFY_FRAME_MAX    (64u << 10) /* longer statements are judged without their bytes as evidence */
#define JUSTIFY_TURNS_MAX    1024        /* longest cycle of proposers that is learnt */
#define JUSTIFY_NO_POL       (-1)        /* pol_round without a proof of lock */

enum justify_step { JUSTIFY_PROPOSAL = 0, JUSTIFY_PREVOTE, JUSTIFY_PRECOMMIT };

/* A statement that a replica sent. */
struct justify_said {
    struct justify_said *older; /* of the same replica and height */
    struct tc_ballot_key key;
    struct tc_value parts; /* the second name of the block; ABSENT: none */
    bool is_extended;      /* it has an extension_signature */
    uint16_t to;
    uint64_t time_ns;
    struct tc_slice frame; /* empty: too long to keep */
};

/* The data of a slot. */
struct justify_height {
    struct justify_set asked;           /* replicas that requested the block or its successor from a peer */
    struct justify_set answered;        /* replicas that were offered a commit as a whole */
    struct justify_set extended, plain; /* senders of precommits for a block, with and without an extension */
    struct justify_steps {
        struct justify_said *said; /* newest first */
        uint64_t decided_ns;
        struct tc_value decided; /* ABSENT: nothing is known */
    } of[];                      /* [n] by replica */
};

/* The order of proposers, learnt from blocks that were accepted. With constant powers the proposer depends on height +
 * round alone, and the order repeats after total power / greatest common divisor turns. */
struct justify_turns {
    uint64_t from, total; /* identify the powers for which it was learnt */
    uint32_t period;      /* 0: none, or too long */
    uint64_t first;       /* turn of the period that is being learnt */
    uint32_t known;
    bool is_broken;   /* two blocks contradict each other */
    bool is_complete; /* every turn is known, and each validator has its share */
    uint16_t of[JUSTIFY_TURNS_MAX];
};

struct justify_replica {
    bool is_heard;
    struct justify_set peers; /* the other ends of its links that were heard */
    uint64_t early;           /* last height about which it may have received messages before the observation began */
    uint64_t at;              /* the height that it is at, by its own messages */
    enum tc_tendermint_locking locking;
};

struct tc_justifier {
    struct tc_protocol_env env;
    struct tc_tendermint_rules rules;
    tc_breach_fn *sink;
    void *self;
    uint32_t n;
    struct justify_replica *replicas; /* [n] */
    struct tc_ballots *heights;
    struct justify_turns turns;
    uint64_t early;             /* last height of which a block may have been fetched before the observation began */
    struct justify_set newborn; /* replicas that were first heard in round 0 of height 1 */
    bool has_all_links;         /* each link that existed before the observation is observed, or closed */
    uint64_t now_ns;
    uint64_t judged, unjudged, late;
    uint64_t unexplained;  /* unjudged decisions of which no proposal, or no message at all, was seen */
    struct tc_arena arena; /* of the statement that is reported */
};

static inline struct justify_height *justify_height(const struct tc_ballot_slot *h)
{
    return h->data;
}

static inline int64_t justify_pol_round(const struct tc_ballot_key *proposal)
{
    return (int64_t)(proposal->tag - 1);
}

/* ---- justify_power.c ---- */

/* Whether these validators have more than `thirds` thirds of the power at that height. Power whose votes cannot be
 * attributed counts as theirs. */
bool tc_tendermint_justify_exceeds(const struct tc_justifier *j, uint64_t height, const struct justify_set *set,
                                   uint32_t thirds);

/* Whether one of these is correct if the faulty ones have less than a third of the power. */
bool tc_tendermint_justify_has_correct(const struct tc_justifier *j, uint64_t height, const struct justify_set *set);

/* Whether all validators of the height are known with power and key. */
bool tc_tendermint_justify_knows_all(const struct tc_justifier *j, uint64_t height);

/* Whether a majority was first heard in round 0 of height 1: then no message precedes the observation. */
bool tc_tendermint_justify_saw_genesis(const struct tc_justifier *j);

/* Whether keys and powers are known as far as it takes to judge the height. */
bool tc_tendermint_justify_can_weigh(const struct tc_justifier *j, uint64_t height);

/* Writes what a majority is and what the replica has of it: "3 replicas, and was offered none". */
void tc_tendermint_justify_describe(const struct tc_justifier *j, uint64_t height, const struct justify_set *set,
                                    uint16_t replica, char *text, size_t size);

/* The signers of the votes for the value that the replica can have had. Its own counts if it was seen, or if the
 * replica could rightly have cast it and sent no other. NULL: votes for anything, so that its own always counts. */
struct justify_set tc_tendermint_justify_votes(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                               uint16_t replica, enum justify_step step, uint64_t round,
                                               const struct tc_value *value);

/* Whether these votes are a majority of more than two thirds; without its own unless `own`. */
bool tc_tendermint_justify_could_have(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                                      enum justify_step step, uint64_t round, const struct tc_value *value, bool own);

/* ---- justify_turns.c ---- */

/* Learns proposers from the blocks of a height that a majority precommitted. */
void tc_tendermint_justify_learn(struct tc_justifier *j, const struct tc_ballot_slot *h);

/* The proposer of a round; TC_NODE_NONE: not known. */
uint16_t tc_tendermint_justify_proposer(const struct tc_justifier *j, uint64_t height, uint64_t round);

/* ---- justify_rules.c, justify_prevote.c ---- */

enum justify_rule {
    JUSTIFY_ALLOWED = 0,
    JUSTIFY_UNENTERED,
    JUSTIFY_OUT_OF_TURN,
    JUSTIFY_PROPOSAL_UNPROVED,
    JUSTIFY_FORGOTTEN,
    JUSTIFY_UNPROPOSED,
    JUSTIFY_PREVOTE_UNPROVED,
    JUSTIFY_LOCKED,
    JUSTIFY_UNVOTED,
    JUSTIFY_UNEXTENDED,
    JUSTIFY_OVEREXTENDED,
    JUSTIFY_UNCOMMITTED
};

struct justify_verdict {
    enum justify_rule rule; /* that is broken */
    int64_t round;          /* of the votes that are missing, or of the lock */
};

/* Judges all that was sent and decided in the height. */
void tc_tendermint_justify_judge(struct tc_justifier *j, const struct tc_ballot_slot *h);

/* Whether the replica was offered what a prevote for this block needs, whatever its lock. */
bool tc_tendermint_justify_can_prevote(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                                       const struct tc_ballot_key *prevote);

/* Judges the replica's prevote for a block. */
struct justify_verdict tc_tendermint_justify_prevote(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                                     uint16_t replica, const struct justify_said *s);

/* The replica's last precommit for a block in an earlier round, which is its lock; NULL: none was seen. */
const struct tc_ballot_key *tc_tendermint_justify_lock(const struct tc_ballot_slot *h, uint16_t replica,
                                                       uint64_t round);

/* Whether the replica may have locked the block by a precommit that was not seen, in a round later than that of `after`
 * (NULL: any) and earlier than `before`. CometBFT sends no precommit to peers that have left its round. */
bool tc_tendermint_justify_may_have_locked(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                           uint16_t replica, const struct tc_value *value,
                                           const struct tc_ballot_key *after, uint64_t before);

/* ---- justify_report.c ---- */

/* Reports a breach by a statement; NULL: by the replica's decision. */
void tc_tendermint_justify_report(struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                                  struct justify_verdict verdict, const struct justify_said *s);

#endif
