/* Generates a client's operations from seed, client and timestamp. Pure; used by client processes and by the
 * simulation. */
#ifndef TC_CLIENT_OPERATIONS_H
#define TC_CLIENT_OPERATIONS_H

#include "node_wire.h"

struct tc_operation_maker {
    uint64_t seed;
    uint32_t keys, value_bytes;
    enum tc_reads reads;
};

/* A client's last put, from which a compare-and-swap takes key and expected value, and its last get. */
struct tc_operation_memory {
    bool any;
    uint32_t key;
    uint64_t hash; /* from which its value is generated */
    uint32_t read_key;
    bool is_unordered;    /* the latest operation is a get without consensus */
    bool orders_read;     /* set by the client when that get has failed: the next operation repeats it, ordered */
    uint16_t last_answer; /* set by the client: the replica whose answer completed its last operation */
};

/* The operation for (seed, client, timestamp); its bytes are in `arena`. TC_ELIMIT. */
int tc_operation_make(const struct tc_operation_maker *maker, uint16_t client, uint64_t timestamp,
                      struct tc_operation_memory *memory, struct tc_arena *arena, struct tc_kv_operation *out);

/* The replica that is asked for an unordered get; TC_NODE_NONE: all. */
uint16_t tc_operation_reader(const struct tc_cluster *cluster, uint16_t client, uint64_t timestamp,
                             const struct tc_operation_memory *memory);

/* The time after which an unordered get has failed: half a view timer, at most the client's `timeout_ns`. */
uint64_t tc_operation_read_timeout_ns(const struct tc_cluster *cluster, uint64_t timeout_ns);

/* The number of equal answers that complete the latest operation. */
uint32_t tc_operation_answers_needed(const struct tc_protocol *protocol, const struct tc_cluster *cluster,
                                     const struct tc_operation_memory *memory);

/* An observation of a client's request or of its reply. */
struct tc_observation tc_operation_observe(enum tc_observation_kind kind, uint16_t client, uint64_t timestamp,
                                           const struct tc_wire_request *request);

/* Raises *view to the highest of `views` that f+1 replicas have reached: at least one of them is correct. */
void tc_operation_learn_view(const struct tc_cluster *cluster, const uint64_t *views, uint64_t *view);

#endif
