/* The oracles, one file each, and their shared functions. */
#ifndef TC_ORACLES_H
#define TC_ORACLES_H

#include "oracle.h"
#include "text.h"

extern const struct tc_oracle_class tc_oracle_agreement;
extern const struct tc_oracle_class tc_oracle_total_order;
extern const struct tc_oracle_class tc_oracle_justification;
extern const struct tc_oracle_class tc_oracle_lock;
extern const struct tc_oracle_class tc_oracle_certificate_validity;
extern const struct tc_oracle_class tc_oracle_certificate_uniqueness;
extern const struct tc_oracle_class tc_oracle_equivocation;
extern const struct tc_oracle_class tc_oracle_accountability;
extern const struct tc_oracle_class tc_oracle_evidence;
extern const struct tc_oracle_class tc_oracle_view_monotonicity;
extern const struct tc_oracle_class tc_oracle_client_validity;
extern const struct tc_oracle_class tc_oracle_exactly_once;
extern const struct tc_oracle_class tc_oracle_linearizability;
extern const struct tc_oracle_class tc_oracle_consistency;
extern const struct tc_oracle_class tc_oracle_durability;
extern const struct tc_oracle_class tc_oracle_state_digest;
extern const struct tc_oracle_class tc_oracle_block_time;
extern const struct tc_oracle_class tc_oracle_reconnection;
extern const struct tc_oracle_class tc_oracle_bounded_recovery;
extern const struct tc_oracle_class tc_oracle_replica_progress;
extern const struct tc_oracle_class tc_oracle_client_progress;
extern const struct tc_oracle_class tc_oracle_inclusion;
extern const struct tc_oracle_class tc_oracle_livelock;
extern const struct tc_oracle_class tc_oracle_participation;
extern const struct tc_oracle_class tc_oracle_message_cost;
extern const struct tc_oracle_class tc_oracle_performance;
extern const struct tc_oracle_class tc_oracle_chain_quality;
extern const struct tc_oracle_class tc_oracle_crashes;
extern const struct tc_oracle_class tc_oracle_bad_signatures;
extern const struct tc_oracle_class tc_oracle_checks;
extern const struct tc_oracle_class tc_oracle_starvation;
extern const struct tc_oracle_class tc_oracle_slowdown;
extern const struct tc_oracle_class tc_oracle_memory;
extern const struct tc_oracle_class tc_oracle_growth;

/* The number of sequence numbers with kept executions, to compare them with those of replicas that lag behind. */
#define TC_SEQUENCES_COMPARED 131072

#define TC_OBS_BIT(kind)  (UINT32_C(1) << (kind))
#define TC_KIND_BIT(kind) (UINT32_C(1) << (kind))

/* Whether the node is a replica outside the Byzantine set at this time, and of the oracle's group. Oracles judge only
 * these. */
static inline bool tc_oracle_judges(const struct tc_oracle_env *env, uint32_t node)
{
    return tc_group_counts(env->protocol_env.cluster, node) && !tc_nodeset_has(&env->faults->signed_for, node);
}

/* Whether what the replica reports of its blocks is true: it is judged, or a witness. */
static inline bool tc_oracle_believes(const struct tc_oracle_env *env, uint32_t node)
{
    return tc_oracle_judges(env, node) || tc_nodeset_has(&env->witnesses, node);
}

/* The same as tc_oracle_judges for duties that a replica has also after it has lost its disk: to run, to catch up, and
 * to execute what the others do. */
static inline bool tc_oracle_binds(const struct tc_oracle_env *env, uint32_t node)
{
    return tc_oracle_judges(env, node) ||
           (tc_group_counts(env->protocol_env.cluster, node) && tc_nodeset_has(&env->faults->wiped, node));
}

/* Whether a client begins a get that replicas answer without consensus, so that no execution will name it. */
static inline bool tc_oracle_is_unordered(const struct tc_oracle_env *env, const struct tc_observation *requested)
{
    const struct tc_protocol *protocol = env->protocol;
    struct tc_kv_operation operation;
    return env->protocol_env.cluster->reads != TC_READS_ORDERED && protocol->operation &&
           protocol->operation(protocol, requested->client.operation, &operation) == 0 && operation.is_unordered;
}

/* Starts an empty finding of this class at `time_ns`, with a cause as below or "". The struct is large: 7 kB. */
void tc_finding_begin(struct tc_finding *f, const struct tc_oracle_class *oracle, uint64_t time_ns, const char *cause)
    __attribute__((cold));

/* Sets the finding's cause to a copy of this identifier, which is shorter than TC_CAUSE_MAX. */
void tc_finding_set_cause(struct tc_finding *f, const char *cause);

/* Add a message (bytes borrowed until report) or a log line without bytes to the evidence. Return the text to write its
 * description into, which is discarded if the evidence is full. */
struct tc_text tc_finding_message(struct tc_finding *f, uint64_t time_ns, uint16_t from, uint16_t to, uint16_t signer,
                                  struct tc_slice frame, bool signature_valid);
struct tc_text tc_finding_fact(struct tc_finding *f, uint64_t time_ns, uint16_t node);

/* Adds the kept copy of a vote with its signature checked; false if the copy was dropped. */
bool tc_finding_vote(struct tc_finding *f, const struct tc_oracle_env *env, struct tc_slot *slot, uint8_t column,
                     uint8_t value, uint16_t signer);

/* As tc_finding_vote, but shown as a message to `to` if that replica was offered it: the kept copy may be one to
 * another receiver. */
bool tc_finding_vote_to(struct tc_finding *f, const struct tc_oracle_env *env, struct tc_slot *slot, uint8_t column,
                        uint8_t value, uint16_t signer, uint16_t to);

/* Describes a statement: "prepare of replica 2 for view 0, sequence 1,913: 9c41…e0". */
void tc_finding_describe(struct tc_text *t, const struct tc_oracle_env *env, const struct tc_statement *s,
                         const char *name);

/* Sets the view (and the sequence number, if there is one) of the finding from this statement, which names a view. */
void tc_finding_place(struct tc_finding *f, const struct tc_statement *s);

/* Sets the result of an oracle that cannot judge. */
void tc_oracle_not_judged(struct tc_oracle_result *result, const char *reason);

#endif
