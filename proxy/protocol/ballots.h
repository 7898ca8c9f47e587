/* The store of sent and offered statements that all justifiers use. Pure and bounded.
 *
 * A *ballot* stands for equal statements of any signers: it holds the replicas that sent it on their own links, and for
 * each replica the signers whose statement it was offered. Ballots are grouped in *slots*, which a justifier numbers by
 * sequence number or by view. The slots are a ring that follows the replicas: a slot is closed when a later one needs
 * its place, and numbers far beyond those that more than f replicas have reached are refused. */
#ifndef TC_BALLOTS_H
#define TC_BALLOTS_H

#include "justify_set.h"
#include "proxy/base/arena.h"
#include "proxy/base/bytes.h"

#define TC_BALLOTS_MAX     4096 /* of one slot */
#define TC_BALLOTS_BUCKETS 8

struct tc_ballot_key {
    uint64_t view;
    uint64_t tag;          /* the justifier's own: what else tells two statements apart; 0: nothing */
    uint32_t step;         /* the justifier's own: proposal, a phase of votes, … */
    struct tc_value value; /* `bytes` count only in the state TC_VALUE_BYTES */
};

struct tc_ballot {
    struct tc_ballot *older; /* of the same slot */
    struct tc_ballot *_next; /* of the same bucket */
    struct tc_ballot_key key;
    void *data;                   /* the justifier's own, in the slot's arena; see `ballot_data` */
    struct justify_set sent;      /* signers that sent it on their own links */
    struct justify_set strange;   /* replicas that were offered it from signers that cannot be told */
    struct justify_set offered[]; /* [n] by replica: the signers whose statement it was offered */
};

struct tc_ballot_slot {
    uint64_t number;
    bool is_open;
    bool is_partial; /* a statement about it was not kept, so a missing one proves nothing */
    uint32_t ballot_count;
    struct tc_ballot *newest;
    void *data; /* the justifier's own, in `arena`; see `slot_data` */
    struct tc_arena arena;
    struct tc_ballot *_buckets[TC_BALLOTS_BUCKETS]; /* by view */
};

struct tc_ballots_options {
    uint32_t n, f;
    uint32_t slots;    /* of the ring, a power of two; half of them may lie ahead of the replicas */
    size_t slot_bytes; /* of one slot's arena */
    /* Bytes, zeroed, to which `data` of a new slot and of a new ballot points; 0: `data` is NULL at first. */
    size_t slot_data, ballot_data;
    /* Called before a slot is closed for a later one; may be NULL. It must not open slots. */
    void (*on_close)(void *self, struct tc_ballot_slot *slot);
    void *self;
};

struct tc_ballots;

/* NULL if out of memory. */
struct tc_ballots *tc_ballots_new(const struct tc_ballots_options *options);
void tc_ballots_free(struct tc_ballots *store); /* safe on NULL */

/* ---- slots ---- */

/* Notes that the replica itself sent a statement about this slot. */
void tc_ballots_reach(struct tc_ballots *store, uint16_t replica, uint64_t number);

/* The highest number that more than f replicas have reached; 0 before. */
uint64_t tc_ballots_reached(const struct tc_ballots *store);

/* The slot, opened if necessary. NULL: it is closed, or too far ahead (then it is partial if it is opened later), or
 * there is no memory. */
struct tc_ballot_slot *tc_ballots_open(struct tc_ballots *store, uint64_t number);

/* The slot if it is open, else NULL. */
struct tc_ballot_slot *tc_ballots_slot(const struct tc_ballots *store, uint64_t number);

/* The open slot with the lowest number above this one, or NULL. */
struct tc_ballot_slot *tc_ballots_after(const struct tc_ballots *store, uint64_t number);

/* Whether all that was added about this number is still there. True also if nothing ever was, unless the number lies
 * between two refused ones that are equal to it modulo 64. */
bool tc_ballots_is_complete(const struct tc_ballots *store, uint64_t number);

/* The highest number of a slot that was opened; 0 before. */
uint64_t tc_ballots_top(const struct tc_ballots *store);

/* Zeroed bytes that live as long as the slot is open. NULL: the slot is full, and so partial. */
void *tc_ballots_alloc(struct tc_ballot_slot *slot, size_t size);

/* ---- ballots ---- */

/* The ballots of one step and view, newest first: the one after `after`, which is NULL at first. NULL: no more. */
static inline struct tc_ballot *tc_ballots_next(const struct tc_ballot_slot *slot, const struct tc_ballot *after,
                                                uint32_t step, uint64_t view)
{
    struct tc_ballot *b = after ? after->_next : slot->_buckets[view % TC_BALLOTS_BUCKETS];
    while (b && (b->key.step != step || b->key.view != view))
        b = b->_next;
    return b;
}

/* The ballot with this key, or NULL. */
static inline struct tc_ballot *tc_ballots_find(const struct tc_ballot_slot *slot, const struct tc_ballot_key *key)
{
    for (struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, key->step, key->view));)
        if (b->key.tag == key->tag && tc_values_equal(&b->key.value, &key->value))
            return b;
    return NULL;
}

/* The slow path of tc_ballots_add: the slot has no ballot with this key. */
struct tc_ballot *tc_ballots_make(const struct tc_ballots *store, struct tc_ballot_slot *slot,
                                  const struct tc_ballot_key *key);

/* The ballot with this key, made if necessary. NULL: the slot is full, and so partial. */
static inline struct tc_ballot *tc_ballots_add(const struct tc_ballots *store, struct tc_ballot_slot *slot,
                                               const struct tc_ballot_key *key)
{
    struct tc_ballot *b = tc_ballots_find(slot, key);
    return b ? b : tc_ballots_make(store, slot, key);
}

/* The signers that were offered to the replica, and those that sent, in all ballots of a step and view that have this
 * value (NULL: any). */
struct justify_set tc_ballots_offered(const struct tc_ballot_slot *slot, uint32_t step, uint64_t view,
                                      const struct tc_value *value, uint16_t replica);
struct justify_set tc_ballots_sent(const struct tc_ballot_slot *slot, uint32_t step, uint64_t view,
                                   const struct tc_value *value);

/* What is known of a replica's own vote. Votes need not cross the wire, and links have no common order, so an unseen
 * one counts if the replica could rightly have cast it: the justifier then checks its premise. */
enum tc_own_vote {
    TC_OWN_VOTE_SEEN,  /* it sent the vote, or was offered it */
    TC_OWN_VOTE_OTHER, /* it sent only votes for other values in that step and view */
    TC_OWN_VOTE_UNSEEN
};

/* `is_wiped`: the replica has lost its data, so a vote for another value does not rule this one out. */
enum tc_own_vote tc_ballots_own_vote(const struct tc_ballot_slot *slot, const struct tc_ballot_key *key,
                                     uint16_t replica, bool is_wiped);

/* ---- words for findings ---- */

/* Returned by value: `tc_ballots_list(&set).text` is valid until the end of the expression. */
struct tc_ballots_text {
    char text[112];
};

/* "none", "replica 3" or "replicas 0, 2"; after eight of them ", …". */
struct tc_ballots_text tc_ballots_list(const struct justify_set *set);

/* Completes "it needs prepares of 3 replicas, and was offered …": "none" or "only 1 (from replica 3)". */
struct tc_ballots_text tc_ballots_tally(const struct justify_set *set);

/* The same for a set that has the replica if its own vote counts: "none", "none besides its own", "only 1 (from replica
 * 3) besides its own" or "only 2 (from replicas 0, 3), with none of its own". */
struct tc_ballots_text tc_ballots_tally_own(const struct justify_set *set, uint16_t replica);

#endif
