/* Searches an order for the history of one key of the key-value store. oracles/linearizability.c describes the search.
 * Pure. */
#ifndef TC_LINEAR_H
#define TC_LINEAR_H

#include "oracle.h"

#define TC_LINEAR_RECENT 6 /* operations of a key kept for the finding */
#define TC_LINEAR_ABSENT 1 /* the hash for "the key is not there" */

/* An operation. Values are hashes above TC_LINEAR_ABSENT. */
struct tc_linear_operation {
    uint64_t value, expected;
    uint64_t timestamp, result;
    uint16_t client;
    uint8_t code;  /* enum tc_kv_code */
    uint8_t place; /* bit in struct tc_linear_state.included, from its start on */
    bool begun;    /* has a place */
    bool done, found;
    bool is_vague; /* the answer does not tell whether a deleted key was there, or the value that refused a swap */
};

/* An event of the history: an operation starts or is answered. */
struct tc_linear_moment {
    uint32_t operation;
    bool ends;
};

/* A state that the store may be in. */
struct tc_linear_state {
    uint64_t value;    /* 0: not known yet */
    uint64_t included; /* operations in progress that this state includes, by place */
};

/* A key with its history since no operation on it was in progress. Operations that a client gave up stay open. */
struct tc_linear_key {
    uint64_t hash, places; /* places: bits in use */
    uint32_t outstanding;  /* operations that may still be answered */
    uint32_t operation_count, operation_size, moment_count, moment_size, state_count, state_size, recent_count;
    bool given_up, breached;
    struct tc_linear_operation *operations;
    struct tc_linear_moment *moments;
    struct tc_linear_state *states;
    struct tc_linear_operation recent[TC_LINEAR_RECENT];
    char name[20];
};

enum tc_linear { TC_LINEAR_FINE, TC_LINEAR_IMPOSSIBLE, TC_LINEAR_TOO_MUCH };

/* Starts with an unknown value. False: out of memory. */
bool tc_linear_open(struct tc_linear_key *key);
void tc_linear_close(struct tc_linear_key *key);

/* Begin: records the start of an operation and returns its index, or -1 (too many, or out of memory). End: records the
 * answer, given in `operation`, of the one at `index` (false likewise). */
int tc_linear_begin(struct tc_linear_key *key, const struct tc_linear_operation *operation);
bool tc_linear_end(struct tc_linear_key *key, uint32_t index);

/* Judges the history since the last call, now that the answers are known; operations without one stay open. *answers
 * counts the judged answers. IMPOSSIBLE: no order explains the answer of *culprit (valid until the key changes).
 * TOO_MUCH: too many orders to try. After either the key must not be used again. */
enum tc_linear tc_linear_judge(struct tc_linear_key *key, uint64_t *answers,
                               const struct tc_linear_operation **culprit);

/* The hash of a value. */
uint64_t tc_linear_hash(struct tc_slice bytes);

#endif
