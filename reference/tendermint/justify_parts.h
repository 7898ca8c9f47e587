/* Shared by the files justify*.c of Tendermint. */
#ifndef TC_TENDERMINT_JUSTIFY_PARTS_H
#define TC_TENDERMINT_JUSTIFY_PARTS_H

#include "justify.h"
#include "reference/protocol/justify_set.h"

#include <string.h>

#define JUSTIFY_HEIGHTS      64          /* open at once; an older one is judged and dropped */
#define JUSTIFY_HEIGHT_BYTES (2u << 20)  /* of one height; what it cannot keep is not judged */
#define JUSTIFY_FRAME_MAX    (64u << 10) /* longer statements are judged without their bytes as evidence */
#define JUSTIFY_BUCKETS      32          /* of a height's ballots */
#define JUSTIFY_TURNS_MAX    1024        /* longest cycle of proposers that is learnt */
#define JUSTIFY_NO_POL       (-1)        /* pol_round without a proof of lock */

enum justify_step { JUSTIFY_PROPOSAL = 0, JUSTIFY_PREVOTE, JUSTIFY_PRECOMMIT };

/* Equal statements of several validators, and the replicas that were offered them. */
struct justify_ballot {
    struct justify_ballot *next;  /* of the same bucket: all of one step and round are in one */
    struct justify_ballot *older; /* of the same height */
    enum justify_step step;
    uint64_t round;
    int64_t pol_round;            /* of proposals; else JUSTIFY_NO_POL */
    struct tc_value value;        /* ABSENT: votes for anything */
    struct justify_set sent;      /* signers that sent it on their own links */
    struct justify_set strange;   /* replicas that were offered it from a signer with an unknown key */
    struct justify_set offered[]; /* [n] by replica: the signers whose statement it was offered */
};

/* A statement that a replica sent. */
struct justify_said {
    struct justify_said *older; /* of the same replica and height */
    enum justify_step step;
    uint64_t round;
    int64_t pol_round;
    struct tc_value value, parts; /* the block, and its second name (ABSENT: none) */
    bool is_extended;             /* it has an extension_signature */
    uint16_t to;
    uint64_t time_ns;
    struct tc_slice frame; /* empty: too long to keep */
};

struct justify_height {
    uint64_t height; /* 0: unused */
    struct tc_arena arena;
    bool is_full; /* something could not be kept: nothing is judged */
    struct justify_ballot *buckets[JUSTIFY_BUCKETS], *newest;
    struct justify_said **said;         /* [n] newest first */
    uint64_t *decided_ns;               /* [n] */
    struct tc_value *decided;           /* [n] ABSENT: nothing is known */
    struct justify_set asked;           /* replicas that requested the block or its successor from a peer */
    struct justify_set answered;        /* replicas that were offered a commit as a whole */
    struct justify_set extended, plain; /* senders of precommits for a block, with and without an extension */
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
    const struct tc_tendermint_rules *rules;
    tc_breach_fn *sink;
    void *self;
    uint32_t n;
    struct justify_replica *replicas; /* [n] */
    struct justify_height heights[JUSTIFY_HEIGHTS];
    struct justify_turns turns;
    uint64_t reached;           /* a height that more replicas reached than may be faulty */
    uint64_t early;             /* last height of which a block may have been fetched before the observation began */
    struct justify_set newborn; /* replicas that were first heard in round 0 of height 1 */
    uint64_t now_ns;
    uint64_t judged, unjudged, late;
    struct tc_arena arena; /* of the statement that is reported */
};

static inline bool justify_same(const struct tc_value *a, const struct tc_value *b)
{
    return a->state == b->state && (a->state != TC_VALUE_BYTES || memcmp(a->bytes, b->bytes, TC_VALUE_SIZE) == 0);
}

static inline bool justify_is_empty(const struct justify_set *set)
{
    return justify_count(set) == 0;
}

/* ---- justify_memory.c ---- */

bool tc_tendermint_justify_open(struct tc_justifier *j); /* allocates the heights; false: out of memory */
void tc_tendermint_justify_free(struct tc_justifier *j);

/* The open height; a new one takes the place of an old one, which is judged. NULL: it is closed, or so far ahead of the
 * replicas that only a faulty one can speak of it. */
struct justify_height *tc_tendermint_justify_height(struct tc_justifier *j, uint64_t height);

/* Judges all open heights and drops them. */
void tc_tendermint_justify_close(struct tc_justifier *j);

/* Finds a ballot, or NULL; finds or makes one, NULL: the height is full. */
struct justify_ballot *tc_tendermint_justify_known(const struct justify_height *h, const struct justify_ballot *key);
struct justify_ballot *tc_tendermint_justify_ballot(struct tc_justifier *j, struct justify_height *h,
                                                    const struct justify_ballot *key);

/* The ballots of a step and round begin here; others may be between them. */
struct justify_ballot *tc_tendermint_justify_bucket(const struct justify_height *h, enum justify_step step,
                                                    uint64_t round);

/* The replica's statement of that step, round and value; a value that is ABSENT means any. */
const struct justify_said *tc_tendermint_justify_find_said(const struct justify_height *h, uint16_t replica,
                                                           enum justify_step step, uint64_t round,
                                                           const struct tc_value *value);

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

/* Whether the replica can have had votes of more than two thirds for the value (ABSENT: for anything). `own`: its own
 * vote counts if it sent that one, or if no vote of its own was seen. */
bool tc_tendermint_justify_could_have(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                                      enum justify_step step, uint64_t round, const struct tc_value *value, bool own);

/* ---- justify_turns.c ---- */

/* Learns proposers from the blocks of a height that a majority precommitted. */
void tc_tendermint_justify_learn(struct tc_justifier *j, const struct justify_height *h);

/* The proposer of a round; TC_NODE_NONE: not known. */
uint16_t tc_tendermint_justify_proposer(const struct tc_justifier *j, uint64_t height, uint64_t round);

/* ---- justify_rules.c, justify_prevote.c ---- */

#define JUSTIFY_PAPER "arXiv:1807.04938, algorithm 1, "

/* A rule that a statement broke. */
struct justify_rule {
    const char *name, *section, *what;
};

/* Judges all that was sent and decided in the height. */
void tc_tendermint_justify_judge(struct tc_justifier *j, const struct justify_height *h);

/* The rule that the replica's prevote for a block breaks; NULL: none. */
const struct justify_rule *tc_tendermint_justify_prevote(const struct tc_justifier *j, const struct justify_height *h,
                                                         uint16_t replica, const struct justify_said *s);

/* The replica's last precommit for a block in an earlier round, which is its lock; NULL: none was seen. */
const struct justify_said *tc_tendermint_justify_lock(const struct justify_height *h, uint16_t replica, uint64_t round);

/* Whether the replica may have locked the block by a precommit that was not seen, in a round later than that of `after`
 * (NULL: any) and earlier than `before`. CometBFT sends no precommit to peers that have left its round. */
bool tc_tendermint_justify_may_have_locked(const struct tc_justifier *j, const struct justify_height *h,
                                           uint16_t replica, const struct tc_value *value,
                                           const struct justify_said *after, uint64_t before);

#endif
