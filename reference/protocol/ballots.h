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

struct tc_ballot_key {
    uint64_t view;
    uint64_t tag;          /* the justifier's own: what else tells two statements apart; 0: nothing */
    uint32_t step;         /* the justifier's own: proposal, a phase of votes, … */
    struct tc_value value; /* `bytes` count only in the state TC_VALUE_BYTES */
};

struct tc_ballot {
    struct tc_ballot *older; /* of the same slot */
    struct tc_ballot_key key;
    void *data;                   /* the justifier's own, in the slot's arena; NULL at first */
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
    void *data; /* the justifier's own, in `arena`; NULL at first */
    struct tc_arena arena;
};

struct tc_ballots_options {
    uint32_t n, f;
    uint32_t slots;    /* of the ring, a power of two; half of them may lie ahead of the replicas */
    size_t slot_bytes; /* of one slot's arena */
    /* Called before a slot is closed for a later one; may be NULL. It must not open slots. */
    void (*on_close)(void *self, struct tc_ballot_slot *slot);
    void *self;
};

struct tc_ballots;

/* NULL if out of memory. */
struct tc_ballots *tc_ballots_new(const struct tc_ballots_options *options);
void tc_ballots_free(struct tc_ballots *store); /* safe on NULL */

/* Notes that the replica itself sent a statement about this slot. */
void tc_ballots_reach(struct tc_ballots *store, uint16_t replica, uint64_t number);

/* The highest number that more than f replicas have reached; 0 before. */
uint64_t tc_ballots_reached(const struct tc_ballots *store);

/* The slot, opened if necessary. NULL: it is closed, or too far ahead (then it is partial if it is opened later), or
 * there is no memory. */
struct tc_ballot_slot *tc_ballots_open(struct tc_ballots *store, uint64_t number);

/* The slot if it is open, else NULL. */
struct tc_ballot_slot *tc_ballots_slot(const struct tc_ballots *store, uint64_t number);

/* Whether all that was added about this number is still there. True also if nothing ever was. */
bool tc_ballots_is_complete(const struct tc_ballots *store, uint64_t number);

/* The highest number of a slot that was opened; 0 before. */
uint64_t tc_ballots_top(const struct tc_ballots *store);

/* The ballot with this key, or NULL. */
struct tc_ballot *tc_ballots_find(const struct tc_ballot_slot *slot, const struct tc_ballot_key *key);

/* The same, made if necessary. NULL: the slot is full, and so partial. */
struct tc_ballot *tc_ballots_add(const struct tc_ballots *store, struct tc_ballot_slot *slot,
                                 const struct tc_ballot_key *key);

/* Zeroed bytes that live as long as the slot is open. NULL: the slot is full, and so partial. */
void *tc_ballots_alloc(struct tc_ballot_slot *slot, size_t size);

bool tc_ballots_is_same_value(const struct tc_value *a, const struct tc_value *b);

/* Words for findings. Returned by value: `tc_ballots_list(&set).text` is valid until the end of the expression. */
struct tc_ballots_text {
    char text[88];
};

/* "none", "replica 3" or "replicas 0, 2"; after eight of them ", …". */
struct tc_ballots_text tc_ballots_list(const struct justify_set *set);

/* Completes "it needs prepares of 3 replicas, and was offered …": "none" or "those of 1 (replica 3)". */
struct tc_ballots_text tc_ballots_tally(const struct justify_set *set);

#endif
