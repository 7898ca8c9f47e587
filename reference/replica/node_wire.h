/* Messages that are not made by a replica: the hello of every connection, and a client's requests and replies.
 * Pure. */
#ifndef TC_NODE_WIRE_H
#define TC_NODE_WIRE_H

#include "proxy/base/arena.h"
#include "proxy/base/types.h"
#include "proxy/protocol/protocol.h"

/* A request to send, allocated in the arena. */
struct tc_wire_request {
    struct tc_slice frame;
    struct tc_slice operation; /* packed, as recorded in the history */
    uint8_t digest[TC_VALUE_SIZE];
};

/* A replica's reply; `result` is in the arena. */
struct tc_wire_reply {
    uint16_t replica;
    uint64_t view, timestamp;
    struct tc_slice result;
};

struct tc_node_wire {
    /* The first frame of a connection. TC_ELIMIT: the arena is full. */
    int (*hello)(const struct tc_cluster *cluster, uint16_t node, struct tc_arena *arena, struct tc_slice *frame);
    /* Makes an authenticated request. TC_EKEY, TC_ELIMIT. */
    int (*request)(const struct tc_protocol_env *env, uint16_t client, uint64_t timestamp,
                   const struct tc_kv_operation *operation, struct tc_arena *arena, struct tc_wire_request *out);
    /* Reads a reply to `client` and, if its timestamp is `wanted`, verifies its signature or MAC. TC_EMALFORMED: not a
     * reply to this client; TC_ENOT_FOUND: a reply to another request; TC_ESIGNATURE, TC_EKEY, TC_ELIMIT. */
    int (*reply)(const struct tc_protocol_env *env, uint16_t client, uint64_t wanted, struct tc_slice frame,
                 struct tc_arena *arena, struct tc_wire_reply *out);
};

/* For protocols with the envelope of proxy/protocol/wire.proto. */
extern const struct tc_node_wire tc_reference_client;

/* Compares the hello's field `cluster`, if the protocol has one, to detect nodes with the wrong configuration. */
bool tc_node_wire_is_own(const struct tc_cluster *cluster, const struct tc_message *hello);

#endif
