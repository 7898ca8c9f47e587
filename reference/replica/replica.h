/* The interface of a reference replica: one step function without I/O, clock or randomness. The same code runs as a
 * process on TCP (reference/node/node.c), in tests and in the simulation.
 *
 * Duties of the driver:
 *  1. create the replica, feed it TC_REPLICA_RECORD for every durable record in order, then
 *     TC_REPLICA_START with the time;
 *  2. for every step: append the TC_OUT_PERSIST records to the disk, sync once, and only then
 *     release the other outputs, in order;
 *  3. call step with TC_REPLICA_TIMER when tc_replica_deadline_ns is reached.
 * A driver may lose records that were not synced, together with every output of that step, never one without the
 * other. */
#ifndef TC_REPLICA_H
#define TC_REPLICA_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"
#include "proxy/protocol/protocol.h"

enum tc_replica_event_kind {
    TC_REPLICA_RECORD, /* a durable record, oldest first, before START */
    TC_REPLICA_START,
    TC_REPLICA_FRAME, /* a complete frame was received */
    TC_REPLICA_TIMER, /* the deadline passed */
    TC_REPLICA_LINK   /* the connection to `peer` is up: retransmit what it may have missed */
};

struct tc_replica_event {
    enum tc_replica_event_kind kind;
    uint64_t now_ns;
    uint16_t peer;         /* FRAME: the node named in the connection's hello (not authenticated); LINK */
    struct tc_slice bytes; /* RECORD, FRAME: borrowed during the step */
};

enum tc_output_kind {
    TC_OUT_PERSIST,  /* append this record durably before releasing later outputs */
    TC_OUT_SNAPSHOT, /* this record replaces all earlier ones (log truncation); durable likewise */
    TC_OUT_SEND,     /* a frame to one node */
    TC_OUT_OBSERVE   /* a log line: execution, view, stable checkpoint, complaint */
};

struct tc_output {
    enum tc_output_kind kind;
    uint16_t to;                       /* SEND */
    struct tc_slice bytes;             /* PERSIST, SNAPSHOT, SEND; broadcast frames share their bytes */
    struct tc_observation observation; /* OBSERVE; text and operations borrowed like bytes */
};

/* The outputs of one step: owned by the replica, valid until the next call on it. */
struct tc_outputs {
    const struct tc_output *items;
    size_t count;
};

struct tc_replica; /* opaque, per protocol */

struct tc_replica_config {
    uint16_t id;
    struct tc_protocol_env env; /* cluster and keys must outlive the replica; keys include its secret key */
    uint64_t bugs;              /* bit set of seeded bugs, see bugs.h; 0 = correct */
    bool is_guarded;            /* the driver calls count_steps during a slow step */
};

struct tc_replica_class {
    /* NULL if out of memory or the configuration is impossible (reason in err). */
    struct tc_replica *(*create)(const struct tc_replica_config *config, struct tc_error *err);
    /* Handles one event. TC_EMEMORY: the replica is unusable, the driver exits; TC_EMALFORMED: a durable record is
     * corrupt, the driver exits with the reason. An invalid frame is not an error: it causes a complaint. */
    int (*step)(struct tc_replica *r, const struct tc_replica_event *event, struct tc_outputs *out);
    /* When TIMER must be delivered; TC_NEVER_NS if no timer runs. */
    uint64_t (*deadline_ns)(const struct tc_replica *r);
    void (*destroy)(struct tc_replica *r);
    /* Of replicas that are scripts; else NULL. After a step returned TC_ESCRIPT: what failed on which event, the same
     * in every run. *place is its file and line, which in a loop may differ. Both are valid until destroy. */
    const char *(*failure)(const struct tc_replica *r, const char **place);
    /* Of the same replicas: whether that step used up its budget of instructions. */
    bool (*is_exhausted)(const struct tc_replica *r);
    /* Likewise: begins to count the present step's instructions, which halves its speed. Safe in a signal handler. */
    void (*count_steps)(struct tc_replica *r);
    bool has_unordered_reads; /* it follows tc_cluster.reads */
};

/* The replica in the protocol's row of the registry (proxy/protocol/registry/registry.h), or NULL. */
const struct tc_replica_class *tc_replica_find(const char *protocol);

#endif
