/* What a run reaches, as feedback for a hunt, and what tells its findings apart. Pure.
 *
 * An abstract state is one of
 * - the replicas' positions: for each how far its height and view lag behind the highest (0, 1, more), its last step,
 *   whether it is down or has not decided since a restart, and whether it leads. Replicas have no names in it, only
 *   whether at most f, fewer than a quorum, or more share a position;
 * - a message type that was sent;
 * - a kind of line in a replica's output: its first words, without numbers, digests, times, addresses and the values of
 * keys. */
#ifndef TC_COVERAGE_H
#define TC_COVERAGE_H

#include "oracles/facts/cause.h"
#include "oracles/facts/oracle.h"
#include "reach.h"

#define TC_COVERAGE_LINES_MAX 256 /* kinds of line in one run; further ones are left out */

struct tc_coverage_replica {
    uint64_t height;   /* of its last decision */
    uint64_t view;     /* that it acts in, or asks for */
    uint64_t sequence; /* of its last step */
    uint8_t step;      /* since its last decision; 0: none */
    bool is_down, is_restarted;
};

/* Flat. All members but `reach` are private. */
struct tc_coverage {
    struct tc_reach reach; /* `types` and `rules` are set by tc_coverage_finish */
    const struct tc_protocol *protocol;
    uint32_t n, line_count;
    uint16_t leader;       /* the last proposer; TC_NODE_NONE: none yet */
    bool has_executions;   /* else heights are those of the messages */
    uint64_t decided_view; /* the highest view at the latest first decision of a height */
    struct tc_coverage_replica replicas[TC_REPLICAS_MAX];
    bool is_sent[UINT8_MAX + 1];             /* by row */
    uint16_t index[2 * TC_REACH_STATES_MAX]; /* hash table of 1 + the place in reach.states */
};

/* `protocol` is borrowed until tc_coverage_finish; n is the number of replicas. */
void tc_coverage_init(struct tc_coverage *coverage, const struct tc_protocol *protocol, uint32_t n);

/* Takes every observation of the run. Messages that turncoat made or changed do not count. */
void tc_coverage_observe(struct tc_coverage *coverage, const struct tc_observation *observation);

/* Takes a line of a node's output or log. Those of clients do not count. */
void tc_coverage_line(struct tc_coverage *coverage, uint16_t node, struct tc_slice line);

/* Lists the message types and rules. Call it once, after tc_judge_finish. */
struct tc_judge;
void tc_coverage_finish(struct tc_coverage *coverage, const struct tc_judge *judge);

#endif
