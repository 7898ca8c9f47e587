/* The strategies of `turncoat hunt`, which need no script. A strategy is a handler (injectors/plan.h) that uses only a
 * seed and the protocol's tables, so it works with every protocol, and its decisions are logged, replayed and shrunk
 * like those of a script. Each strategy is one file and one line in the table. Pure. */
#ifndef TC_ADVERSARY_H
#define TC_ADVERSARY_H

#include "injectors/ledger.h"
#include "injectors/plan.h"
#include "proxy/protocol/protocol.h"

/* Limits of a strategy in one run. 0: the strategy's default. */
struct tc_adversary_limits {
    uint32_t process_faults; /* rounds with messages mutated by the traitor (ByzzFuzz: c) */
    uint32_t network_faults; /* rounds with a network partition (ByzzFuzz: d) */
    uint32_t rounds_max;     /* faults happen in rounds 1 … rounds_max (ByzzFuzz: r) */
    bool any_scope;          /* mutate to any value of the type, not only to neighbouring values */
};

struct tc_step_guard; /* reference/replica/instance.h */

struct tc_adversary_config {
    const struct tc_protocol *protocol;
    struct tc_protocol_env env; /* its pointers must stay valid as long as the adversary */
    struct tc_ledger *ledger;   /* records what the adversary signs */
    uint64_t seed;              /* of this run; determines all choices */
    uint64_t index;             /* number of this run in its hunt; selects the scenario of strategies that enumerate */
    struct tc_adversary_limits limits;
    uint64_t bugs; /* TC_BUG_BITs of the implementation under test, for replicas that the strategy runs itself */
    const struct tc_step_guard *guard; /* around the steps of these replicas; NULL: none */
};

/* What a run needs beyond the hunt's number of decisions. */
struct tc_adversary_length {
    uint32_t factor;   /* on the number of decisions, at least 1 */
    uint64_t least_ns; /* the run does not end before this time */
};

struct tc_adversary; /* defined by each strategy */

struct tc_adversary_class {
    const char *name;    /* "byzzfuzz" */
    const char *summary; /* one line for `turncoat list` and help */
    const char *source;  /* the paper that describes it */
    /* NULL if out of memory. */
    struct tc_adversary *(*create)(const struct tc_adversary_config *config);
    /* The handler for the engine; valid until destroy. */
    const struct tc_handler *(*handler)(struct tc_adversary *adversary);
    void (*destroy)(struct tc_adversary *adversary);
    /* Sets `leaders` and `leader_count` of the run's cluster, which determine the leaders of the run (env.leader);
     * NULL: not needed. Called before every run of the strategy, including replays; a pure function of the
     * configuration. */
    void (*settle)(const struct tc_adversary_config *config, struct tc_cluster *cluster);
    /* The length of a run, a pure function of the configuration. Runs of a strategy that has this function also wait
     * for the requests that are open after their last decision, and are compared with the same seed without faults if
     * theirs were harmless. NULL: a run ends with its last decision. */
    struct tc_adversary_length (*length)(const struct tc_adversary_config *config);
    /* Why the strategy can do nothing to this protocol in the simulation (a static clause); NULL (returned, or this
     * field): it can act. */
    const char *(*cannot)(const struct tc_protocol *protocol);
    /* It exists only in the simulation, and `--strategy all` includes it only for a model. */
    bool is_for_models;
};

/* All strategies, terminated by NULL; the strategy of that name, or NULL. */
extern const struct tc_adversary_class *const tc_adversaries[];
const struct tc_adversary_class *tc_adversary_find(const char *name);

/* strategy->cannot; NULL if `strategy` is NULL or can act. */
const char *tc_adversary_cannot(const struct tc_adversary_class *strategy, const struct tc_protocol *protocol);

/* The number of candidate actions of the strategy `performance` for a protocol, and the description of a candidate
 * (from 1): "pre-prepare dropped". Run 0 uses none (the baseline), runs 1 … tc_performance_count one each, later runs a
 * pair. The damage of a run is the baseline's decisions per second divided by its own, for the same seed;
 * proxy/run/session/trial_greedy.h measures it and continues with the worst candidates. */
uint32_t tc_performance_count(const struct tc_protocol *protocol);
const char *tc_performance_text(const struct tc_protocol *protocol, uint32_t candidate, char *buffer, size_t size);

/* The index of the run that combines these candidates, at most TC_PERFORMANCE_TOGETHER. */
#define TC_PERFORMANCE_TOGETHER 3
uint64_t tc_performance_index(const uint32_t *candidates, uint32_t count);

#endif
