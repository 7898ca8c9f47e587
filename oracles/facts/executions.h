/* The store of executions: for each sequence number, each outcome with the set of replicas that reported it. The
 * oracles agreement, total-order and state-digest compare a new execution with it, and the judge then adds that one.
 *
 * A replica can become a traitor after it has executed. The store therefore keeps all replicas of an outcome, and the
 * outcome counts for as long as one of them is correct. It keeps the last TC_SEQUENCES_COMPARED sequence numbers. */
#ifndef TC_EXECUTIONS_H
#define TC_EXECUTIONS_H

#include "agreement.h"

#define TC_NO_PREDECESSOR UINT64_MAX

/* Different outcomes that are kept of one replica at one sequence number. Further ones are only compared. */
#define TC_OUTCOMES_OF_REPLICA_MAX 16

enum tc_executed_source {
    TC_SOURCE_EXECUTION, /* the replica executed the operations */
    TC_SOURCE_RECOVERY,  /* it replayed its log or received the state, and need not list the operations */
    TC_SOURCE_CHECKPOINT /* a stable checkpoint, which has only a state */
};

/* An outcome: what a replica reports of one sequence number. */
struct tc_executed {
    struct tc_value value, state; /* each may be TC_VALUE_ABSENT */
    enum tc_executed_source source;
    uint32_t operation_count;
    uint64_t operations; /* a hash of them, in their order */
    uint64_t view;
    uint64_t predecessor; /* what the same process executed before it; TC_NO_PREDECESSOR: not known */
};

/* The report that the oracles are being shown. */
struct tc_execution_report {
    struct tc_execution_fact fact;
    struct tc_executed executed;
};

/* The respects in which outcomes are compared. An outcome has only some of them. */
enum tc_aspect {
    TC_ASPECT_VALUE,
    TC_ASPECT_OPERATIONS,
    TC_ASPECT_PREDECESSOR,
    TC_ASPECT_STATE,
    TC_ASPECT_CHECKPOINT /* apart from TC_ASPECT_STATE, because the two digests may cover different fields */
};

/* What correct replicas have reported of one sequence number in one respect. */
struct tc_precedent {
    const struct tc_executed *executed; /* the earliest outcome; valid until the next tc_executions_commit */
    /* A correct replica that reported it. If the first and the last replica have both become traitors, the time is
     * that of the last one, by which the witness had reported it. */
    struct tc_execution_fact witness;
    bool is_disputed; /* correct replicas differ already, which was a finding when it began */
};

struct tc_execution_counts {
    uint32_t kept;   /* sequence numbers in the store */
    uint64_t shared; /* sequence numbers of which two replicas, both correct at that time, reported a value */
    uint64_t late;   /* values that came after their sequence number had left the store */
};

struct tc_executions;

/* `env` is borrowed for as long as the store lives. NULL: out of memory. */
struct tc_executions *tc_executions_new(const struct tc_oracle_env *env);
void tc_executions_free(struct tc_executions *store);

/* The judge calls `begin` before it shows the oracles an observation that is no message, and `commit` afterwards.
 * `commit` returns 0, or TC_EMEMORY if the report could not be kept. */
void tc_executions_begin(struct tc_executions *store, const struct tc_observation *observation);
int tc_executions_commit(struct tc_executions *store);

/* The report between `begin` and `commit`. NULL if the observation is none, is tentative, or is of a replica that is
 * not judged. */
const struct tc_execution_report *tc_executions_current(const struct tc_executions *store);

/* Finds what replicas that are correct now reported before the current report. False if there is nothing. */
bool tc_executions_find_precedent(const struct tc_executions *store, uint64_t sequence, enum tc_aspect aspect,
                                  struct tc_precedent *precedent);

/* The index-th sequence number in the store, oldest first, with the correct replicas that reported a value for it.
 * False past the last one. */
bool tc_executions_at(const struct tc_executions *store, uint32_t index, uint64_t *sequence,
                      struct tc_nodeset *replicas);

struct tc_execution_counts tc_executions_count(const struct tc_executions *store);

#endif
