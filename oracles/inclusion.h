/* The state of the oracle inclusion, for inclusion.c (what becomes of each transaction) and inclusion_nodes.c (what
 * each node does with those that it gets). */
#ifndef TC_INCLUSION_H
#define TC_INCLUSION_H

#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"
#include "oracles/facts/table.h"
#include "proxy/protocol/transactions.h"

#define OVERDUE_BLOCKS 3 /* a transaction that misses so many blocks is looked for in the mempools */

struct row {
    struct tc_transaction transaction;
    struct tc_nodeset holders;   /* correct nodes that may have it in their mempools */
    struct tc_nodeset witnesses; /* those that listed it after the bound */
    uint64_t number;             /* in the order of acceptance, from 1; 0: it was only seen in a block */
    uint64_t place;              /* among all rows that the table has had, from 0 */
    uint64_t accepted_ns, gossiped_ns, since_ns; /* since_ns: the beginning of its wait */
    uint64_t sequence, decided_ns;               /* of its decision; sequence 0: none */
    uint64_t listing;                            /* the last one that had it, from 1 */
    uint32_t missed, passed;                     /* blocks during this wait; those with room less those without */
    int32_t undelivered;                         /* copies that were sent, less those that were delivered unchanged */
    uint16_t origin;                             /* the node that accepted it first */
    bool is_own;                                 /* the built-in load sent it */
    bool is_evicted;                             /* a node that may have held it listed its mempool without it */
    bool is_unsure;                              /* it may be in a block that was not read */
    bool is_echoed;                              /* it was gossiped after its decision */
    bool is_resubmitted;                         /* and reached a node that had restarted since */
};

/* A node's answers to the built-in load. A refusal is calm if nothing explains it (inclusion_nodes.c). */
struct answers {
    uint64_t accepted; /* transactions that it was the first to accept, also from other clients */
    uint64_t taken, refused, calm_taken, calm_refused;
    uint64_t taken_at;                /* 1 + the highest decided sequence number at its last acceptance; 0: none */
    uint64_t streak, streak_ns;       /* calm refusals since then; the time of the first */
    uint64_t streak_top, streak_tops; /* the highest decided sequence number at the last; at how many they came */
    uint64_t streak_taken;            /* tc_oracle.taken at the first */
    char reason[120];                 /* of the last */
    bool is_reported;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    const struct tc_transactions_class *class; /* NULL: the protocol has no transactions */
    struct tc_blocks *blocks;
    struct tc_table *rows;
    uint64_t places, open_place;            /* rows so far; all rows before open_place are decided, or have no holder */
    uint64_t top, tops[TC_REPLICAS_MAX];    /* highest decided sequence number, of any node and of each */
    uint64_t unknown_tops[TC_REPLICAS_MAX]; /* up to it, the node's process has not seen the blocks */
    uint64_t count_max, bytes_max;          /* the most that a block has held */
    uint64_t accepted, decided, refused;
    uint64_t forgotten, doubled; /* undecided rows that the table dropped; second decisions that may be the client's */
    uint64_t decided_ns, slowest_ns; /* the last decision of an accepted transaction; the longest time to one */
    uint64_t listings;               /* that have ended */
    uint64_t cutoff_ns;              /* the planned end of the run, after which new transactions are not awaited */
    uint64_t block_ns;               /* of the last block */
    uint64_t taken, sporadic; /* the built-in load's accepted transactions; calm refusals that an acceptance followed */
    struct answers answers[TC_REPLICAS_MAX];
    enum tc_run_phase phase;
    char refusal[120]; /* the first reason */
    bool is_disturbed; /* an attack is active, or links are not back yet */
    bool is_ignoring;  /* IGNORED_MIN transactions are overdue, and none was decided since they began to wait */
    bool has_backlog;  /* the last block was full, and left out a transaction that is older than the one before */
    bool has_stuck, has_held, has_ignored, has_repeat; /* what was reported */
};

static inline uint64_t get_limit_ns(const struct tc_oracle *o)
{
    return tc_pace_limit_ns(o->env->pace, o->env, tc_pace_single_bound_ns(o->env->pace, o->env));
}

static inline bool is_waiting(const struct row *row)
{
    return row->number > 0 && row->sequence == 0 && !tc_nodeset_empty(&row->holders);
}

static inline bool is_overdue(const struct tc_oracle *o, const struct row *row, uint64_t now_ns)
{
    return is_waiting(row) && (row->missed >= OVERDUE_BLOCKS || tc_since_ns(now_ns, row->since_ns) > get_limit_ns(o));
}

/* Whether the node is correct and connected, and decides with the others. */
bool tc_inclusion_is_following(const struct tc_oracle *o, uint16_t node);

/* Takes an acceptance or a refusal of the built-in load, and reports a node that has begun to refuse all. */
void tc_inclusion_record_receipt(struct tc_oracle *o, const struct tc_observation *receipt);

/* Appends a sentence on a node that ended with refusals which nothing explains. False: there is none. */
bool tc_inclusion_describe_refuser(const struct tc_oracle *o, struct tc_text *t);

#endif
