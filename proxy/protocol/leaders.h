/* A cluster's view, sequence number and leaders, from its proposals and decisions: what scripts know as c.view and
 * c:leader. Pure; of a fixed size. */
#ifndef TC_LEADERS_H
#define TC_LEADERS_H

#include "protocol.h"

#define TC_TURNS_KEPT 256 /* proposals whose signers are remembered */

/* A proposal that its leader made; 0 for a number that its message lacks. */
struct tc_turn {
    uint64_t view, sequence;
    uint16_t leader;
    bool is_set;
};

/* Zeroed: nothing was seen yet. */
struct tc_leaders {
    uint64_t view;     /* the highest that its leader has begun; where views restart, of the highest sequence number */
    uint64_t sequence; /* the highest that was proposed, or the one after the highest decision */
    uint64_t decided;  /* 1 + the highest sequence number decided */
    uint64_t epoch;    /* the highest of a proposal; views may restart with it */
    bool rotates;      /* two sequence numbers in a row had different leaders in one view */
    bool is_view_unknown;       /* neither the proposal nor the decision that `view` comes from has told it */
    bool has_stayed, has_moved; /* two in a row had the same leader in the first view; different ones */
    struct tc_turn latest;
    struct tc_turn turns[TC_TURNS_KEPT]; /* by view + sequence */
};

/* Learns from the first statement of a message as a node sent it. Only proposals and new views of their leader count.
 */
void tc_leaders_observe(struct tc_leaders *leaders, const struct tc_protocol *protocol,
                        const struct tc_protocol_env *env, const struct tc_statement *s);

/* Learns from a replica's decision. Its view counts as long as no proposal was seen, as on undecoded links. */
void tc_leaders_decide(struct tc_leaders *leaders, uint64_t view, bool is_view_unknown, uint64_t sequence);

/* The leader at that place, always a replica. Where the protocol has no rule for it: the one that was seen to propose
 * there, or a whole number of rotations away; failing that, replicas with power are taken to follow in turn.
 * A leader that has always stayed from one sequence number to the next is taken to stay until a round fails. */
uint16_t tc_leaders_find(const struct tc_leaders *leaders, const struct tc_protocol *protocol,
                         const struct tc_protocol_env *env, uint64_t view, uint64_t sequence);

#endif
