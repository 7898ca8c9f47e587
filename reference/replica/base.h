/* State and functions common to the reference replicas of all protocols: identity, the current step, and its outputs
 * (records, frames, observations). A protocol's replica struct begins with a tc_replica_base; its rules are in its own
 * folder (pbft/replica*.c, hotstuff/replica*.c). Private to the replicas.
 *
 * Leader, quorum and timeouts are computed here independently of the oracles' rules (proxy/protocol/base.h explains
 * why).
 *
 * A failed allocation sets `out_of_memory`; the step then returns TC_EMEMORY and the replica is unusable. */
#ifndef TC_REPLICA_BASE_H
#define TC_REPLICA_BASE_H

#include "bugs.h"
#include "heap_calls.h"
#include "pending.h"
#include "proxy/base/arena.h"
#include "replica.h"
#include "store.h"
#include "verified.h"

/* Complaints about one node in the current period. */
struct tc_complaint_account {
    uint64_t period_start_ns;
    uint32_t count;
};

/* A copy of a message, in a list. */
struct tc_hoarded {
    struct tc_hoarded *next;
    uint8_t body[];
};

struct tc_replica_base {
    struct tc_protocol_env env;
    const struct tc_cluster *cluster; /* env.cluster */
    uint64_t bugs;                    /* seeded, see bugs.h */
    uint16_t id;
    uint32_t n, f, quorum, window, interval, batch_max; /* as in the cluster; batch_max at most TC_WIRE_BATCH_MAX */

    /* the current step */
    uint64_t now_ns;
    uint16_t from;      /* node at the other end of the frame's connection; complaints name it */
    bool out_of_memory; /* the replica is unusable */
    bool replaying;     /* reading durable records, before START: nothing is sent or written */
    bool started;
    bool progressed;       /* progress was made since the timers were last set */
    struct tc_arena arena; /* reset by the next step */
    struct tc_output *outputs;
    size_t output_count, output_capacity;

    uint64_t view;
    bool active;           /* false: the replica requested `view` and has not entered it yet */
    uint32_t failed_views; /* since the last progress; each doubles the timer */

    struct tc_store *store;         /* the state machine */
    struct tc_pending_list pending; /* requests that are not executed yet */
    struct tc_verified verified;
    struct tc_hoarded *hoarded;
    struct tc_complaint_account complaints[TC_NODES_MAX];
};

/* ---- lifecycle ---- */

/* Initialises a zeroed base, with an empty store and `replaying` set. TC_EUSAGE, TC_EKEY: invalid configuration;
 * TC_EMEMORY. After an error (reason in err) there is nothing to free. */
int tc_replica_base_init(struct tc_replica_base *base, const struct tc_replica_config *config, struct tc_error *err);

/* Frees everything except the pending requests, which the protocol allocated, and the base itself. */
void tc_replica_base_free(struct tc_replica_base *base);

/* Begins a step at now_ns; outputs and scratch memory of the previous step become invalid. */
void tc_replica_step_begin(struct tc_replica_base *base, uint64_t now_ns);

/* Ends a step. Returns the outputs in *out if rc is 0 and no allocation failed. Returns rc or TC_EMEMORY. */
int tc_replica_step_end(struct tc_replica_base *base, int rc, struct tc_outputs *out);

static inline bool tc_replica_bug(const struct tc_replica_base *base, int bug)
{
    return (base->bugs & TC_BUG_BIT(bug)) != 0;
}

/* The leader of `view`: as dictated by the scenario, else round robin. */
static inline uint16_t tc_replica_leader(const struct tc_replica_base *base, uint64_t view)
{
    return base->env.leader ? base->env.leader(base->cluster, view) : (uint16_t)(view % base->n);
}

static inline bool tc_replica_is_client(const struct tc_replica_base *base, uint32_t node)
{
    return node >= TC_CLIENT_FIRST && node - TC_CLIENT_FIRST < base->cluster->client_count;
}

/* The view timeout: doubled with each failed view, up to the cluster's bound. */
uint64_t tc_replica_view_timeout_ns(const struct tc_replica_base *base);

/* ---- memory ---- */

/* Zeroed memory, freed by the caller. NULL: out_of_memory is set. */
void *tc_replica_alloc(struct tc_replica_base *base, size_t size);

/* The same, not zeroed. */
void *tc_replica_alloc_bytes(struct tc_replica_base *base, size_t size);

/* The same, valid until the next step begins; not to be freed. */
void *tc_replica_scratch(struct tc_replica_base *base, size_t size);

/* The same, not zeroed. */
static inline void *tc_replica_scratch_bytes(struct tc_replica_base *base, size_t size)
{
    void *made = tc_arena_alloc(&base->arena, size);
    if (!made)
        base->out_of_memory = true;
    return made;
}

/* For seeded bugs: keeps the body of a message as long as the replica runs. */
void tc_replica_hoard(struct tc_replica_base *base, const Wire__Envelope *envelope);

/* ---- outputs of this step; their bytes must be in the arena ---- */

/* Makes a durable record in the arena: kind (1 byte) ‖ head ‖ packed message. `head` may be empty, `message` NULL.
 * {NULL, 0}: out of memory. */
struct tc_slice tc_replica_record(struct tc_replica_base *base, uint8_t kind, struct tc_slice head,
                                  const ProtobufCMessage *message);

/* Unpacks a message from a durable record into the arena. `out` is the address of a pointer to the message's struct.
 * TC_EMALFORMED, TC_EMEMORY. */
int tc_replica_read_record(struct tc_replica_base *base, const ProtobufCMessageDescriptor *descriptor,
                           struct tc_slice bytes, void *out);

/* Writes a record, PERSIST or SNAPSHOT. No effect while replaying. */
void tc_replica_persist(struct tc_replica_base *base, enum tc_output_kind kind, struct tc_slice record);

/* Send a frame to one node (TC_NODE_NONE: to all other replicas), and to all other replicas. No effect while
 * replaying, for an empty frame, or if `to` is the replica itself. */
void tc_replica_send(struct tc_replica_base *base, uint32_t to, struct tc_slice frame);
void tc_replica_broadcast(struct tc_replica_base *base, struct tc_slice frame);

/* Report an observation (node and time are set here), the current view (not while replaying), and a stable checkpoint
 * at `sequence`. */
void tc_replica_observe(struct tc_replica_base *base, const struct tc_observation *observation);
void tc_replica_observe_view(struct tc_replica_base *base);
void tc_replica_observe_stable(struct tc_replica_base *base, uint64_t sequence,
                               const uint8_t state[static TC_VALUE_SIZE]);

/* Reports an execution; `executed` has all fields except the digest of the state, which is that of the store. */
void tc_replica_observe_executed(struct tc_replica_base *base, struct tc_observation *executed);

/* Reports an invalid message of `peer`; rate-limited to a few complaints per second and peer. */
void tc_replica_complain(struct tc_replica_base *base, uint32_t peer, const char *format, ...)
    __attribute__((cold, format(printf, 3, 4)));

/* ---- envelopes ---- */

/* Unpacks the envelope of a received frame into the arena. NULL: malformed (reported as a complaint), or a HELLO. */
Wire__Envelope *tc_replica_open(struct tc_replica_base *base, struct tc_slice frame);

/* Packs an envelope into memory that the caller frees. False: out of memory, or longer than a frame. Reading it back
 * allocates in the arena, and bytes fields point into `packed`. NULL: out of memory. */
bool tc_replica_keep_packed(struct tc_replica_base *base, const Wire__Envelope *envelope, uint8_t **packed,
                            size_t *len);
Wire__Envelope *tc_replica_read_packed(struct tc_replica_base *base, struct tc_slice packed);

/* Makes an authenticated envelope of this replica with `body` (for `client`, if it is a reply). False, with a
 * complaint: out of memory, too large, or no key. */
bool tc_replica_envelope(struct tc_replica_base *base, uint32_t type, const ProtobufCMessage *body, uint32_t client,
                         Wire__Envelope *envelope);
bool tc_replica_envelope_packed(struct tc_replica_base *base, uint32_t type, struct tc_slice body, uint32_t client,
                                Wire__Envelope *envelope); /* `body` is packed, and in the arena */

/* The frame of an envelope; the frame of a new message of this replica. Both return {NULL, 0} on failure, with a
 * complaint; the second also while replaying. */
struct tc_slice tc_replica_frame(struct tc_replica_base *base, const Wire__Envelope *envelope);
struct tc_slice tc_replica_message(struct tc_replica_base *base, uint32_t type, const ProtobufCMessage *body,
                                   uint32_t client);

/* The reply to the client's latest executed request, as a frame; and the same, sent. */
struct tc_slice tc_replica_reply(struct tc_replica_base *base, uint16_t client);
void tc_replica_send_reply(struct tc_replica_base *base, uint16_t client);

/* Whether a client's request was executed already. If it was the client's last one, sends the reply again. */
bool tc_replica_is_executed(struct tc_replica_base *base, uint16_t client, uint64_t timestamp);

/* Whether another request of the client can be pending. Complains if not. */
bool tc_replica_has_room(struct tc_replica_base *base, uint16_t client);

/* Executes a request; *operation has its client, timestamp and digest. Sets operation->fresh. If it is new, *reply
 * is the reply's frame. Replies are made at once: a batch may have two requests of a client, and the store keeps only
 * the last result. */
void tc_replica_execute(struct tc_replica_base *base, struct tc_slice bytes, struct tc_operation *operation,
                        struct tc_slice *reply);

/* Rate limit for answers to a peer: false if *last_ns (TC_NEVER_NS: never) is less than `interval_ns` ago; otherwise
 * sets it to the current time. */
bool tc_replica_may_answer(const struct tc_replica_base *base, uint64_t *last_ns, uint64_t interval_ns);

/* Verifies the signature or MAC; valid signatures are cached. */
bool tc_replica_authentic(struct tc_replica_base *base, const Wire__Envelope *envelope);

/* The same for a received message, called `name` in the complaint if it is invalid. */
bool tc_replica_verify(struct tc_replica_base *base, const Wire__Envelope *envelope, const char *name);

/* Unpacks the body of a received message into the arena. NULL, with a complaint: it is no such message. */
const void *tc_replica_body(struct tc_replica_base *base, const Wire__Envelope *envelope,
                            const ProtobufCMessageDescriptor *descriptor, const char *name);

/* The request in an envelope, in the arena; NULL if it is malformed or not from a client of the cluster. The signature
 * is not verified. */
const Wire__Request *tc_replica_request(struct tc_replica_base *base, const Wire__Envelope *envelope);

#endif
