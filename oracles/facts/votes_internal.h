/* The layout of the vote store, shared by votes.c (writes) and votes_read.c (reads). */
#ifndef TC_VOTES_INTERNAL_H
#define TC_VOTES_INTERNAL_H

#include "proxy/base/random.h"
#include "table.h"
#include "views.h"
#include "votes.h"

#define SLOTS_MAX      8192
#define SLOT_BYTES_MAX (8u << 20)
#define FRAMES_SIZE    (8u << 20)
#define VALUES_USUAL   4  /* different values kept for a slot with one proposer */
#define OFFERED_MAX    64 /* replicas; in larger clusters the receivers of a copy are not recorded */
/* Signatures that all oracles together may verify: about a second of one core, and a tenth of a core from then on. */
#define VERIFY_FIRST    20000u
#define VERIFY_EVERY_NS 500000u
#define CHECKED_MAX     8   /* verified signatures kept with their result: a certificate is sent to all replicas */
#define CHECKED_SIZE    512 /* bytes of statement and signature; longer ones are verified again */

struct checked {
    uint8_t bytes[CHECKED_SIZE]; /* the statement's body, and its signature */
    size_t body_len, signature_len;
    uint64_t subject; /* a hash of slot and value, which a carried vote may take from its certificate */
    uint16_t signer;
    uint8_t type;
    int status;
};

struct column {
    enum tc_kind kind;
    enum tc_phase phase;
    const char *name;
    bool is_signed;
    uint32_t quorum; /* where every replica has one vote */
};

/* Where the copy of a vote is. It is short because every message reads one. */
struct vote_reference {
    uint64_t frame : 48; /* 0: none */
    uint64_t value : 8;
    /* the copy was delivered to a replica, not only sent and then replaced */
    uint64_t delivered : 1;
    uint64_t is_lost : 1;     /* its signer has lost its disk since */
    uint64_t is_doubtful : 1; /* turncoat made the copy, and it is not verified yet */
    uint64_t has_forgery : 1; /* turncoat has also made a copy with an invalid signature */
    uint64_t offered;         /* set of the receivers to which it was offered, in clusters of at most OFFERED_MAX */
};

#define FRAME_MASK ((UINT64_C(1) << 48) - 1) /* frames count the bytes of a run, which stay below 2^48 */

enum vote_set { VOTE_SIGNERS, VOTE_SPOKEN, VOTE_SETS };

/* The planes of one signer are adjacent, because every message reads both. A row is a struct tc_slot followed by
 *  - convicted: one set
 *  - sets: [values_max][columns][VOTE_SETS] of `words` words
 *  - references: [columns][n][2 planes]
 *  - hashes of signatures: one for each reference */
struct tc_votes {
    const struct tc_faults *faults; /* NULL: not known */
    struct tc_nodeset signed_for;   /* at any time of a recorded run */
    const struct tc_protocol *protocol;
    const struct tc_protocol_env *env;
    uint32_t n, words;
    uint8_t column_of[TC_KIND_COUNT][TC_PHASE_COUNT];
    struct column columns[TC_COLUMNS_MAX];
    uint8_t column_count, values_max;
    bool has_many_proposers;           /* two correct replicas proposed different values in one slot */
    bool has_spared_vote;              /* a correct replica voted for two values that are no rivals */
    struct tc_views views;             /* of a described protocol */
    uint8_t parts_seen[UINT8_MAX + 1]; /* of a described protocol: enum tc_part bits, by type of statement */
    size_t convicted_at, sets_at, references_at, hashes_at, row_size;
    size_t row_used; /* row_size without the hashes, and without padding to cache lines */
    struct tc_table *table;
    struct tc_frames *frames;
    struct tc_vote *current;
    size_t current_count;
    uint64_t current_frame; /* copy of the current message, 0 until needed */
    struct tc_slot *last_slot;
    struct tc_arena arena; /* for decoding kept copies */
    uint64_t crowded, slots;
    uint64_t before;          /* votes up to this sequence number were signed before the run began; 0: none */
    struct tc_nodeset placed; /* nodes that have named their height */
    bool attacked;            /* the attack has begun: a node that connects now ran before */
    uint64_t now_ns, verified;
    uint64_t kept_from[TC_REPLICAS_MAX]; /* 1 + the highest sequence number of its lost votes; 0: it lost no disk */
    struct tc_nodeset unlinked;          /* replicas that have had no connection since they lost their disks */
    struct checked checked[CHECKED_MAX];
    uint32_t checked_next;
};

/* Computes the position and size of each set of signers in a row from n, the columns and what is recorded. */
void tc_votes_layout(struct tc_votes *votes);

/* Drops pointers into rows that were reused for another slot. */
void tc_votes_drop_stale(struct tc_votes *votes);

/* Whether the statement belongs to the row. */
bool tc_votes_is_of(const struct tc_slot *slot, const struct tc_statement *s);

static inline uint64_t *votes_set(const struct tc_votes *votes, const struct tc_slot *slot, enum vote_set which,
                                  uint8_t column, uint8_t value)
{
    uint8_t *row = (uint8_t *)(uintptr_t)slot;
    return (uint64_t *)(void *)(row + votes->sets_at) +
           (((size_t)value * votes->column_count + column) * VOTE_SETS + which) * votes->words;
}

static inline bool votes_bit(const uint64_t *set, uint16_t signer)
{
    return (set[signer / 64] >> (signer % 64)) & 1u;
}

static inline struct vote_reference *votes_reference(const struct tc_votes *votes, const struct tc_slot *slot,
                                                     uint32_t plane, uint8_t column, uint16_t signer)
{
    uint8_t *row = (uint8_t *)(uintptr_t)slot;
    return (struct vote_reference *)(void *)(row + votes->references_at) + 2 * ((size_t)column * votes->n + signer) +
           plane;
}

/* The reference to this signer's vote for the value; NULL: no copy of it is kept. */
static inline struct vote_reference *votes_find_reference(const struct tc_votes *votes, const struct tc_slot *slot,
                                                          uint8_t column, uint8_t value, uint16_t signer)
{
    struct vote_reference *planes = votes_reference(votes, slot, 0, column, signer);
    for (uint32_t plane = 0; plane < 2; plane++)
        if (planes[plane].frame != 0 && planes[plane].value == value)
            return &planes[plane];
    return NULL;
}

/* The hash of the signature in the signer's own copy of the vote, or else in the first copy. */
static inline uint32_t *votes_kept_hash(const struct tc_votes *votes, struct tc_slot *slot,
                                        const struct vote_reference *reference)
{
    uint32_t *hashes = (uint32_t *)(void *)((uint8_t *)slot + votes->hashes_at);
    return &hashes[reference - votes_reference(votes, slot, 0, 0, 0)];
}

static inline uint32_t votes_hash_signature(const struct tc_statement *s)
{
    return (uint32_t)tc_random_fold_bytes(1, s->signature);
}

#endif
