/* Parameters of a cluster, for protocols and replicas. Plain data; the launcher fills it from a scenario, a node from
 * its configuration file (reference/node/config.h). */
#ifndef TC_CLUSTER_H
#define TC_CLUSTER_H

#include "proxy/base/types.h"

#define TC_LEADERS_MAX   64
#define TC_SETTINGS_SIZE 1024            /* bytes, with the NUL */
#define TC_POWER_MAX     (INT64_MAX / 8) /* bound of one replica's voting power and of the total, as in CometBFT */

enum tc_authentication { TC_AUTH_SIGNATURE = 0, TC_AUTH_MAC };

/* Which replicas answer a get from their present state, without consensus (reference/manual/protocol.md): none; all;
 * one in turn; the one that answered the client last. */
enum tc_reads { TC_READS_ORDERED = 0, TC_READS_QUORUM, TC_READS_LOCAL, TC_READS_STICKY, TC_READS_COUNT };
#define TC_READS_NAMES                                                                                                 \
    {                                                                                                                  \
        "ordered", "quorum", "local", "sticky"                                                                         \
    }

/* What the answers to gets are judged by. Writes are linearizable at each level. */
enum tc_consistency { TC_LINEARIZABLE = 0, TC_SESSION, TC_PREFIX, TC_CONSISTENCY_COUNT };
#define TC_CONSISTENCY_NAMES                                                                                           \
    {                                                                                                                  \
        "linearizable", "session", "prefix"                                                                            \
    }

struct tc_cluster {
    char id[TC_NAME_MAX];         /* cluster id: part of every signature's domain */
    uint32_t n, f;                /* replicas, and how many of them may be faulty */
    uint32_t follower_count;      /* of the n, the last ones do not vote, and count for no quorum or bound */
    uint32_t quorum;              /* votes that make a certificate; 0 = the protocol's rule for n and f */
    uint32_t client_count;        /* clients are nodes TC_CLIENT_FIRST … */
    uint32_t checkpoint_interval; /* sequence numbers between checkpoints (PBFT K) */
    uint32_t window;              /* log size L: high watermark = stable checkpoint + L */
    uint32_t batch_max;           /* requests in one proposal */
    uint32_t pipeline_max;        /* sequence numbers in flight */
    uint64_t view_timeout_ns;     /* initial view timer; doubles with every failed view */
    uint64_t view_timeout_max_ns; /* the doubling stops here */
    enum tc_authentication request_authentication; /* signatures, or MAC vectors (Aardvark's big MAC weakness) */
    enum tc_reads reads;
    uint32_t read_quorum,
        write_quorum;         /* equal answers to an unordered and to an ordered request; 0: as `reads` needs */
    bool withholds_decisions; /* replicas do not help one that the primary leaves out, except by state transfer */
    enum tc_consistency consistency;
    uint64_t history_unit_ns;   /* the unit of the times in a described protocol's history; 0: not known */
    uint64_t time_tolerance_ns; /* by which the time of a decision may differ from the true time; 0: the default */
    /* Voting power of each replica at the start of the run, for protocols with weighted votes
     * (tc_protocol.votes_weigh); all 0: not known. Later changes are in powers.h. */
    uint64_t powers[TC_REPLICAS_MAX];
    uint64_t round_delta_ns;   /* the view timer grows by this with each round of a sequence number; 0: it doubles */
    uint64_t decision_wait_ns; /* pause between a decision and the next proposal; 0: none */
    bool waits_for_work;       /* no decision is expected while there are no requests */
    bool loses_for_good; /* a message lost without a cut connection is not sent again, whatever tc_protocol.loss is */
    bool retransmits;    /* it is sent again, whatever tc_protocol.loss is */
    bool forgets_votes;  /* replicas store no votes, so a restart is one of the f faults (oracles/judge/restarts.h) */
    char settings[TC_SETTINGS_SIZE]; /* a JSON object with values for tc_protocol.settings; "": none */
    /* Simulation only: leaders of views 0 … leader_count-1, for tc_protocol_dictated_leader. */
    uint8_t leaders[TC_LEADERS_MAX];
    uint32_t leader_count;
    /* Groups of replicas with a log each (groups.h), numbered from 1. group_count 0: all replicas keep one log. */
    uint8_t group_of[TC_REPLICAS_MAX]; /* by replica; 0: in no group */
    uint32_t group_count;
    uint32_t group; /* the only one that counts, in a copy of the cluster for its oracles; 0: the whole cluster */
};

/* The n of the protocol's formulas. The replicas that vote have the ids below it. */
static inline uint32_t tc_cluster_voters(const struct tc_cluster *cluster)
{
    return cluster->n - cluster->follower_count;
}

/* Fills the fields that are zero: n 4, f ⌊(n-1)/3⌋, checkpoint_interval 128, window 256, batch_max 64, pipeline_max 16,
 * view_timeout 500 ms, view_timeout_max 8 s (never below view_timeout), id "turncoat". quorum 0 keeps its meaning. */
void tc_cluster_defaults(struct tc_cluster *cluster);

#endif
