/* The engine's record of the replicas that join. Private to this folder. */
#ifndef TC_ENGINE_JOIN_H
#define TC_ENGINE_JOIN_H

#include "engine.h"

struct tc_joins {
    struct tc_nodeset late;           /* never started so far */
    struct tc_nodeset behind;         /* they join, and have not reached their goal */
    uint8_t ordered[TC_REPLICAS_MAX]; /* enum tc_how of the replica's next process; TC_HOW_ANY: it does not join */
    uint64_t goals[TC_REPLICAS_MAX];  /* the first sequence number that was undecided when it started */
};

/* The replica's next process will join in this way. */
void tc_engine_order_join(struct tc_engine *e, uint16_t node, enum tc_how how);

/* A process of the node has started. Returns how it joins, or TC_HOW_ANY if it does not. */
enum tc_how tc_engine_begin_join(struct tc_engine *e, uint16_t node);

/* The node has executed this sequence number. */
void tc_engine_advance_join(struct tc_engine *e, uint16_t node, uint64_t sequence);

/* Adds the joining replicas to the faulty or unreachable set, which must be complete otherwise. */
void tc_engine_add_joining(struct tc_engine *e);

#endif
