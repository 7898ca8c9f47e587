/* The engine: bytes → frame → decode → script → plan → schedule → bytes, as one step function. It does no I/O and reads
 * no clock: a *world* (live sockets, the simulation, a capture) passes events to it and executes its actions.
 *
 * Connections come in pairs: the near side (accepted from the connecting node) and the far side (opened by turncoat to
 * the real node). `conn` numbers are 2·pair for the near side and 2·pair+1 for the far side. The world chooses the pair
 * number when it accepts and may reuse it once both sides are closed (TC_ACT_CLOSE issued for both, or TC_EV_CLOSED
 * sent).
 *
 * Lanes: near→far carries data to the node that accepts the connection; far→near carries data back. */
#ifndef TC_ENGINE_H
#define TC_ENGINE_H

#include "injectors/ledger.h"
#include "injectors/plan.h"
#include "proxy/base/error.h"
#include "proxy/base/machine.h"
#include "proxy/base/types.h"
#include "proxy/protocol/protocol.h"
#include "proxy/protocol/transport.h"

#define TC_PAIRS_MAX       32768
#define TC_CONN_NEAR(pair) ((uint32_t)(pair) << 1)
#define TC_CONN_FAR(pair)  (((uint32_t)(pair) << 1) | 1u)
#define TC_CONN_PEER(conn) ((conn) ^ 1u)

enum tc_event_kind {
    TC_EV_ACCEPTED,    /* conn (near side), from (TC_NODE_NONE if only the hello identifies it), to, generation,
                          carriage */
    TC_EV_DIALLED,     /* conn (far side) is connected */
    TC_EV_DIAL_FAILED, /* conn (far side); text: the reason; ours: this machine ran out of a resource, which says
                          nothing about the node */
    TC_EV_BYTES,       /* conn, bytes */
    TC_EV_QUEUE,   /* conn: queued_bytes, the written bytes that still wait in the world's own queue (sent whenever that
                      changes to or from 0, or crosses a quarter of the budget) */
    TC_EV_CLOSED,  /* conn: no more bytes will arrive; reset: none can be written either */
    TC_EV_TIMER,   /* the deadline was reached */
    TC_EV_NODE_UP, /* node, incarnation; text: the name of its second program, if it runs that */
    TC_EV_NODE_STOPPING, /* node: the world asks it to exit if it runs, and will start it again */
    TC_EV_NODE_EXIT,     /* node, incarnation, status (exit code or minus signal); ours: the world ended it */
    TC_EV_OBSERVED,      /* observation: a log line, a client's history line, an RPC fact */
    TC_EV_VERIFIED,      /* token, ok */
    TC_EV_PHASE,         /* phase: the run enters it (DURING: the attack begins) */
    TC_EV_RELOAD,        /* handler: replaces the current one */
    TC_EV_STOP,          /* the run ends: pending decisions are resolved, faults are not healed */
    TC_EV_NETWORK, /* ok: from now on the network delivers within its bounds; else it is asynchronous, and nothing has a
                      deadline */
    TC_EV_DISK, /* observation, ok: the outcome of each TC_DAMAGE and TC_RESTORE, in their order, and of some TC_WIPE */
    TC_EV_EFFECT, /* node, part: since TC_ACT_MACHINE, a fault of this part has changed what the node did or saw. Once
                     for each such action, and before the events that follow from it */
    TC_EV_POINT,  /* observation: a watched replica stands at this crash point */
    TC_EV_SIDE,   /* node, ok: the outcome of each TC_ACT_NODE with a verb of TC_ON_SIDE, in their order */
    TC_EV_GAP     /* conn, of a capture: bytes are missing before the next ones; text: the reason */
};

/* Where on the wire the packets of a captured connection were seen. The engine only observes such a connection and
 * writes none of its bytes. If a proxy was in between, its near side shows what the connecting node sent and received,
 * its far side the same for the other node. These are two pairs here, which need not be matched. */
enum tc_capture_point {
    TC_CAPTURE_NONE = 0, /* no capture: live traffic */
    TC_CAPTURE_DIRECT,   /* no proxy in between: every message sent is delivered */
    TC_CAPTURE_NEAR,     /* connecting node to proxy */
    TC_CAPTURE_FAR       /* proxy to node */
};

/* What a pair carries. Cuts apply to all of these. */
enum tc_carriage {
    TC_CARRY_LINK = 0, /* a stream with the protocol's messages */
    TC_CARRY_SERVICE,  /* a stream to another port of a node: scripts do not see it, and oracles only its size */
    /* UDP between two sockets. Each TC_EV_BYTES and each TC_ACT_WRITE is one datagram, which may be empty. No
     * TC_ACT_DIAL is issued. Scripts get each datagram as undecoded bytes. */
    TC_CARRY_DATAGRAMS,
    /* The same from or to the port of a replica's address. Where a message takes a whole connection, a datagram is
     * decoded as one message. */
    TC_CARRY_LINK_DATAGRAMS
};

static inline bool tc_carries_datagrams(enum tc_carriage carriage)
{
    return carriage == TC_CARRY_DATAGRAMS || carriage == TC_CARRY_LINK_DATAGRAMS;
}

struct tc_event {
    enum tc_event_kind kind;
    uint64_t now_ns; /* does not decrease */
    uint32_t conn;
    uint16_t from, to, node;
    uint32_t generation, incarnation;
    int status;
    bool is_endless; /* NODE_EXIT: the world ended the node in an endless loop */
    bool is_crash;   /* TC_EV_NODE_EXIT with nodes_untold: neither turncoat nor an operator has ended the process */
    bool is_own;     /* ACCEPTED: for TC_ACT_OPEN */
    bool has_host;   /* ACCEPTED: the dialler has the IP address of the replica `node`, but may be a client there */
    bool reset, ok, ours;
    size_t queued_bytes;
    uint64_t token;
    enum tc_run_phase phase;
    enum tc_machine_part part;
    enum tc_capture_point capture_point;      /* ACCEPTED */
    enum tc_carriage carriage;                /* ACCEPTED */
    struct tc_slice bytes;                    /* borrowed until the next step: actions may point to them */
    const struct tc_observation *observation; /* borrowed during the step */
    const struct tc_handler *handler;         /* RELOAD: borrowed until replaced */
    const char *text;
};

enum tc_action_kind {
    TC_ACT_DIAL,  /* conn (far side), to: connect to the real node */
    TC_ACT_OPEN,  /* node, to: make a pair for this link that has no near side, and report it as TC_EV_ACCEPTED. Only
                     with can_dial_late, and one at a time */
    TC_ACT_WRITE, /* conn, bytes: write in order, queue what the socket does not accept */
    TC_ACT_CLOSE, /* conn: shut down the sending side once the queue is empty (reset: close both directions at once) */
    TC_ACT_STOP_READ,   /* conn */
    TC_ACT_RESUME_READ, /* conn */
    TC_ACT_NODE,        /* node, verb: pause, resume, kill, restart, wipe; twin: `nodes` are connected to its second
                           process from now on, which is started if it is new; `nodes` NULL: that process ends.
                           TC_ON_SIDE: token is the number of the side service */
    TC_ACT_MACHINE,     /* node, machine: replaces the node's machine; token: its faulty parts, a bit set of enum
                           tc_machine_part */
    TC_ACT_OBSERVE,     /* observation, for oracles and the recorder; follows the writes that it describes */
    TC_ACT_DECISION,    /* decision, complete (effective and measured delay are known) */
    TC_ACT_VERIFY,      /* token, bytes: a frame; a worker verifies the signatures in a copy of it, and its observation;
                           TC_EV_VERIFIED is the reply */
    TC_ACT_PLAIN, /* conn, bytes, received: plaintext of an encrypted connection, in whole frames, as received or sent.
                     For the record; only if the configuration requests it */
    TC_ACT_END_ATTACK, /* the script has finished: the phase `during` is to end now */
    TC_ACT_FINISH      /* the run must end now; error gives the reason (script error) */
};

struct tc_action {
    enum tc_action_kind kind;
    uint32_t conn;
    uint16_t to, node;
    enum tc_verb verb;
    bool reset, received;
    uint64_t token;
    struct tc_slice bytes;
    const struct tc_observation *observation;
    union {
        const struct tc_decision *decision;
        const struct tc_machine *machine;
        const struct tc_nodeset *nodes;
        const struct tc_op *op; /* TC_ACT_NODE from TC_POWER_OFF on: the script's action, with its arguments */
    };
};

/* The actions of one step, in the order of execution. Owned by the engine; they and what they point to are valid until
 * the next step (`event->bytes` must stay valid until the actions are executed). */
struct tc_actions {
    const struct tc_action *items;
    size_t count;
};

/* Encrypted connections: the engine terminates the handshake on both sides and parses the plaintext. */
struct tc_engine_transport {
    const struct tc_transport_class *class; /* NULL: plain TCP */
    void *self;
    /* Fills in keys, expected peers and faults of a new pair between these nodes (`nodes` and `number` are set
     * already). An error closes the pair and is reported as an observation. */
    int (*configure)(void *self, struct tc_transport_config *config, struct tc_error *err);
};

struct tc_engine_config {
    const struct tc_protocol *protocol;
    struct tc_protocol_env env; /* its pointers must stay valid as long as the engine */
    struct tc_engine_transport transport;
    struct tc_exporter exporter;      /* of links whose TLS the world ends; `read` NULL: there are none */
    const struct tc_handler *handler; /* NULL: no script */
    struct tc_ledger *ledger;         /* shared with the script layer, which signs through it; NULL without a script */
    uint64_t seed;
    bool observe;      /* decode and observe every message; false and no handler: bytes are forwarded unframed */
    bool broadcasts;   /* the world delivers the copies of a broadcast one after another: decode only the first */
    bool nodes_untold; /* process exits are not observable: a node without connections that refuses one is considered
                          down */
    bool awaits_links; /* nodes reconnect by themselves after a cut, perhaps late: a link is healed once it is up again
                        */
    struct tc_nodeset elsewhere; /* replicas that may have links with each other which the engine does not carry */
    bool links_certain; /* no stranger can open a connection in a node's name: a missing hello proves nothing */
    bool can_dial_late; /* the world queues what is written to a far side that is still connecting; see whole.c */
    bool show_plain;    /* TC_ACT_PLAIN for encrypted connections */
    bool verify_all;    /* request the verification of every signature (by workers) */
    /* A link on which the attack has caused no fault for this long works again, if the protocol retransmits; see
     * quiet.c. 0: only the end of the attack restores links, and tc_faults.missing stays empty. */
    uint64_t quiet_ns;
    uint64_t pace_ns;          /* between two decisions without faults; 0: it is measured before the attack */
    bool blocks_udp;           /* datagrams between replicas are lost, which is no fault */
    uint64_t backoff_max_ns;   /* the longest timer of a replica, as the user has declared it; 0: not declared */
    uint64_t latency_ns;       /* the most that the world adds to a message after the engine has sent it */
    uint64_t start_time_ns;    /* that a replica needs to start; 0: not known */
    bool measures_start;       /* the time until the first phase takes its place */
    size_t lane_budget_bytes;  /* may wait on one lane, see apply_back_pressure; 0 = 4 MiB */
    size_t schedule_items_max; /* 0 = 1 Mi */
    size_t schedule_bytes_max; /* 0 = 256 MiB */
};

/* Counters for the report. `asked` counts verdicts and other actions by verb, `effective` those that took effect. */
struct tc_engine_stats {
    uint64_t messages, bytes, undecodable, spliced;
    uint64_t asked[TC_VERB_COUNT], effective[TC_VERB_COUNT];
    uint64_t script_calls;
    uint64_t overflows;
};

struct tc_engine;

/* NULL if out of memory. */
struct tc_engine *tc_engine_new(const struct tc_engine_config *config);
void tc_engine_free(struct tc_engine *e);

/* Says what a world with processes cannot do to them: cannot[verb] is the reason, or NULL. The TC_ACTION_COUNT entries
 * are borrowed as long as the engine. Without this call there are no twins. */
void tc_engine_set_limits(struct tc_engine *e, const char *const *cannot);

/* Names the side services: an entry for each replica, borrowed as long as the engine. NULL: there are none. */
void tc_engine_set_sides(struct tc_engine *e, const struct tc_sides *sides);

/* Lets scripts ask for the replicas' timers, by the function of that name in struct tc_machines. */
void tc_engine_set_timers(struct tc_engine *e, uint64_t (*find_timer_ns)(uint16_t node));

/* Names the replicas that the world does not start with the others. Call it before the first step. */
void tc_engine_set_late(struct tc_engine *e, const struct tc_nodeset *late);
/* True if the replica is one of those, and its start has not been ordered yet. False for NULL. */
bool tc_engine_is_late(const struct tc_engine *e, uint16_t node);

/* Handles one event. Returns 0, or TC_EMEMORY (the run must end). After a script error it issues TC_ACT_FINISH, sets
 * tc_engine_error() and from then on forwards everything unchanged. */
int tc_engine_step(struct tc_engine *e, const struct tc_event *event, struct tc_actions *out);

/* Time at which TC_EV_TIMER must be sent; TC_NEVER_NS if nothing is scheduled. */
uint64_t tc_engine_deadline_ns(const struct tc_engine *e);

/* The nodes whose messages are written to this connection: sender and receiver, TC_NODE_NONE if not known (yet). */
void tc_engine_ends(const struct tc_engine *e, uint32_t conn, uint16_t *from, uint16_t *to);

/* The error that ended the run, code 0 if none. Borrowed. */
const struct tc_error *tc_engine_error(const struct tc_engine *e);

/* Bytes that are not forwarded until the rest of their frame has come. */
struct tc_partial_frame {
    uint16_t from, to;
    uint64_t since_ns;
    struct tc_slice bytes; /* valid until the next step */
};

/* Finds the oldest of them between two replicas. False: there is none. */
bool tc_engine_oldest_partial(const struct tc_engine *e, struct tc_partial_frame *out);

const struct tc_engine_stats *tc_engine_stats(const struct tc_engine *e);
/* The bytes from one replica to another that were passed without being split into frames. */
uint64_t tc_engine_unframed_bytes(const struct tc_engine *e, uint16_t from, uint16_t to);
/* Finds a replica that is no traitor, and waits for the answer to a dropped call to another replica. False: none does.
 */
bool tc_engine_find_waiting_caller(const struct tc_engine *e, uint16_t *caller, uint16_t *target);
const struct tc_faults *tc_engine_faults(const struct tc_engine *e);

/* Call it when the voting powers in config.env have changed: the next step recomputes the faulty set, which depends on
 * them. */
void tc_engine_powers_changed(struct tc_engine *e);

#endif
