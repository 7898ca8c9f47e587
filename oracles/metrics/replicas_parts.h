/* The state behind replicas.h: replicas.c follows faults and decisions, replicas_certificates.c the votes,
 * replicas_rounds.c the leaders, and replicas_table.c compares the replicas. */
#ifndef TC_METRICS_REPLICAS_PARTS_H
#define TC_METRICS_REPLICAS_PARTS_H

#include "replicas.h"

#define CYCLE_MAX 256 /* turns of the longest order of leaders that is learnt */

/* What is counted of one replica. */
struct replica_record {
    struct tc_tally_of_symptom tallies[TC_SYMPTOM_COUNT];
    uint16_t latest[TC_SYMPTOM_COUNT]; /* a bit for each of its last chances, the newest lowest; 1: a case */
    uint64_t due, included;            /* certificates for which it had voting power; those with its vote */
    uint64_t timely_at;                /* the number of quorums when its last vote came in time */
    uint64_t proposed_at;              /* 1 + that number at its last proposal; 0: it made none */
    uint64_t won, lost;                /* rounds */
    uint64_t sequence, lag_max;        /* its highest decision; the most that it was behind */
    bool has_decided;
};

/* The highest decision of a group's correct replicas. */
struct front {
    uint64_t first, sequence;
    uint64_t recent, old, recent_ns; /* `sequence` at recent_ns, and at least a second before that */
    bool is_set;
};

/* A place in the order of leaders. */
struct cycle_turn {
    uint64_t lost, lost_calm; /* rounds without a known leader; those of them without a fault */
    uint16_t leader;          /* 1 + its last proposer; 0: none */
};

struct leading {
    struct tc_table *proposals;
    struct tc_statement proposal, quorum; /* the last proposal, and the foremost quorum; only their places are valid */
    struct cycle_turn cycle[CYCLE_MAX];
    uint64_t hits, misses; /* of the prediction of proposers */
    uint64_t unowned_at;   /* 1 + the number of quorums when the first round without a known leader was lost */
    bool has_proposal, has_quorum;
    bool rotates;         /* the leader changes within a view */
    bool restarts, lasts; /* views begin anew with each sequence number; a view has several sequence numbers */
    bool is_shared;       /* a slot had proposals of two correct replicas, so that it has no leader */
    bool has_asked;       /* a replica asked for a view since the last quorum */
};

struct replicas {
    struct replica_record records[TC_REPLICAS_MAX];
    struct front fronts[UINT8_MAX + 1]; /* by group */
    struct tc_faults faults;
    struct tc_nodeset disturbed;    /* a fault that is in force may touch them */
    struct tc_nodeset mute, behind; /* since a fault, they have not voted in time; have not been level */
    struct tc_nodeset voters;       /* a vote of theirs was seen */
    struct tc_table *ballots;       /* NULL: the protocol has no votes, or the cluster has groups */
    struct tc_blocks *blocks;       /* NULL: blocks carry no certificates */
    uint64_t quorums;
    struct leading leading;
    struct tc_health_table table;
};

/* False: out of memory; call tc_replicas_close nevertheless. */
bool tc_replicas_open(struct tc_metrics *m);
void tc_replicas_close(struct tc_metrics *m);

/* Takes an observation that is no message. */
void tc_replicas_observe(struct tc_metrics *m, const struct tc_observation *observation);

/* Counts a chance to show the symptom. */
void tc_replicas_tally(struct replica_record *record, enum tc_symptom symptom, bool is_case);

/* replicas_certificates.c. All but the first need `ballots`. */
bool tc_replicas_open_ballots(struct tc_metrics *m);
void tc_replicas_read_message(struct tc_metrics *m, const struct tc_observation *observation);
void tc_replicas_read_block(struct tc_metrics *m, const struct tc_observation *decision);
void tc_replicas_count_ballots(struct tc_metrics *m);

/* replicas_rounds.c. `s` is a proposal that its signer made; a vote or certificate that completes a quorum. */
bool tc_replicas_open_rounds(struct tc_metrics *m);
void tc_replicas_record_proposal(struct tc_metrics *m, const struct tc_statement *s);
void tc_replicas_record_round(struct tc_metrics *m, const struct tc_statement *s);
/* Enters the rounds into the table. */
void tc_replicas_count_rounds(struct tc_metrics *m);

/* replicas_table.c. Call it once, after the judge has finished. */
void tc_replicas_make_table(struct tc_metrics *m, const struct tc_judge *judge);

#endif
