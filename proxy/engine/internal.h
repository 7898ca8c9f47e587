/* Declarations that the engine's files share. No other file includes this header. */
#ifndef TC_ENGINE_INTERNAL_H
#define TC_ENGINE_INTERNAL_H

#include "call.h"
#include "engine.h"
#include "injectors/network.h"
#include "injectors/schedule.h"
#include "join.h"
#include "own.h"
#include "proxy/base/arena.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/leaders.h"
#include "setup.h"
#include "whole.h"

#define TC_LANE_BUDGET_DEFAULT    ((size_t)4 << 20)
#define TC_SCHEDULE_ITEMS_DEFAULT ((size_t)1 << 20)
#define TC_SCHEDULE_BYTES_DEFAULT ((size_t)256 << 20)
#define TC_STEP_ARENA_MAX         TC_MESSAGE_ARENA_MAX     /* everything decoded in one step */
#define TC_STEP_BACKLOG_MAX       (TC_STEP_ARENA_MAX / 16) /* of that arena; further late messages wait for the next step */
#define TC_WAITING_OPS_MAX        4096                     /* pending decisions on nodes and links */
#define TC_RULES_MAX              64                       /* attack names of one engine (reloads add more) */
#define TC_TIMER_LANE             0u                       /* of the schedule; the lane fed by `conn` is conn + 1 */

/* Flags of scheduled items; the occurrence is in the upper 32 bits. */
#define TC_ITEM_RAW     1u /* bytes of an unframed lane: not decoded, not observed */
#define TC_ITEM_TOUCHED 2u
#define TC_ITEM_OWN     4u /* its lane only times it: it is sent on a connection of its own */
#define TC_ITEM_RESUME  8u /* it ends a pause (tc_pair.resume_ns); its bytes only keep a FIN back */

/* ---- a growing array with stable addresses: actions point to its items ---- */

#define TC_POOL_LINE            64u /* items are aligned to cache lines */
#define TC_POOL_ITEM_SIZE(type) ((sizeof(type) + TC_POOL_LINE - 1) / TC_POOL_LINE * TC_POOL_LINE)

struct tc_pool {
    uint8_t **chunks;
    size_t chunk_count, used, item_size;
};

/* ---- connections ---- */

/* One direction of a pair. Index 0 carries near→far, 1 far→near: lanes[conn & 1] is what arrives on `conn`. */
struct tc_lane {
    uint16_t from, to;   /* TC_NODE_NONE until the hello is received */
    uint16_t host;       /* capture: the replica with the IP address of its unknown source; else TC_NODE_NONE */
    uint8_t shows;       /* capture: TC_SHOWS_…; 0: live */
    bool lost;           /* capture: bytes are missing; input is skipped until a frame begins */
    uint64_t seen_ns;    /* capture: time of its last bytes */
    bool gap_unreported; /* … and it is not reported yet, because the connecting node is unknown */
    bool replied;        /* capture: the connecting node, still unknown, received a reply */
    bool raw;            /* no longer split into frames */
    bool past_preamble;  /* what follows are frames */
    bool has_consensus;  /* setup.c: it has carried a message that cannot belong to a handshake */
    bool has_lost_setup; /* setup.c: it has lost one that can */
    bool first_seen;     /* the first frame was handled */
    bool stopped;        /* TC_ACT_STOP_READ is in force on its source */
    bool eof;            /* its source sent FIN */
    bool closed;         /* its destination's sending side is shut */
    bool was_held;       /* a message on hold was released or dropped, and the lane is not updated yet */
    uint8_t *in;         /* buffered bytes, which wait for the far side to connect or for the rest of their frame */
    size_t in_len, in_size;
    uint64_t partial_ns;           /* when the incomplete frame in `in` began */
    size_t queued;                 /* bytes in the world's queue, as last reported */
    size_t held;                   /* bytes of messages on hold */
    uint32_t chunks_held;          /* of these, messages that are chunks of an unframed lane */
    uint32_t answers_held;         /* of these, answers under TC_HOLD_ANSWER */
    struct tc_bytes gathered;      /* frames of an incomplete message */
    struct tc_gathering gathering; /* the protocol's state for them */
    uint64_t messages;
    uint64_t write_step; /* step and index of the last write to its destination, to merge adjacent writes */
    size_t write_action;
    uint64_t message_step; /* whole.c: the step in which its message was complete */
};

/* Whether the messages of a captured lane were seen when sent or when delivered. */
#define TC_SHOWS_SENT      1u
#define TC_SHOWS_DELIVERED 2u

struct tc_pair {
    bool open, dialled, up; /* up: TC_OBS_LINK_UP was reported */
    bool is_stale;          /* a node at its end was stopped or killed since it came up */
    bool broken;            /* TC_OBS_BROKEN was reported, or the handshake has a deliberate fault */
    bool is_connecting;     /* it counts as dialled, but TC_EV_DIALLED is still to come */
    bool is_own;            /* own.c has opened it; it is never `up` */
    bool is_whole;          /* whole.c handles it, with the next three fields */
    bool is_postponed;      /* it counts as dialled, but TC_ACT_DIAL was not issued */
    bool is_silenced;       /* its message was dropped, and it stays open */
    uint64_t due_ns;        /* when it is looked at again; 0: never */
    enum tc_carriage carriage;
    uint32_t generation;
    uint16_t from, to;
    struct tc_transport *transport; /* NULL: unencrypted, or the far side is not connected */
    bool sealing;                   /* in e->sealing: frames wait for encryption at the end of the step */
    struct tc_lane lanes[2];
    struct tc_transport_io io;
    uint64_t resume_ns; /* until then nothing is written to the dialler; 0: there was no pause */
};

/* A handshake fault towards `to`, in the place of `from`. */
struct tc_faulty_handshake {
    uint16_t from, to;
    enum tc_handshake_fault fault;
    uint32_t left; /* handshakes that it still applies to; 0: free entry */
};

#define TC_HANDSHAKE_FAULTS_MAX 64

/* A frame with several messages, while they are handled one by one. If all are forwarded at once and unchanged, the
 * frame itself is written, not a frame for each. */
struct tc_split {
    uint32_t conn; /* to which they are written */
    struct tc_slice whole;
    const struct tc_slice *frames; /* one for each message; NULL: no frame is split at present */
    size_t count, passed;          /* passed: the first ones, whose writes wait */
};

/* ---- decisions that wait for their effect ---- */

enum tc_wait {
    TC_WAIT_DELIVERY = 0,
    TC_WAIT_EXIT,
    TC_WAIT_UP,
    TC_WAIT_FILES, /* TC_EV_DISK */
    TC_WAIT_SIDE,  /* TC_EV_SIDE */
    TC_WAIT_CUT,
    TC_WAIT_HANDSHAKE,
    TC_WAIT_CLOCK, /* TC_EV_EFFECT of each part of a machine */
    TC_WAIT_PROCESSOR,
    TC_WAIT_DISK
};

struct tc_pending {
    struct tc_decision decision; /* its why and bytes point to `why` and `bytes` below */
    uint32_t outstanding;        /* deliveries not yet made; 0: free entry */
    enum tc_wait wait;
    uint32_t next_free;
    char *why;
    uint8_t *bytes;
};

/* A message on hold. */
struct tc_held {
    bool is_answer; /* on hold as TC_HOLD_ANSWER, and an answer */
    uint32_t conn;  /* the connection it arrived on */
    uint16_t from, to;
    uint64_t key;
    uint32_t occurrence;
    uint32_t pending;
    uint32_t name; /* index into hold_names */
    bool is_chunk; /* bytes of an unframed lane: what follows on the lane waits behind them */
    uint8_t *bytes;
    size_t len;
};

/* Counts the messages with one key on one link. A set has four entries and fills a cache line; the least recently used
 * entry is replaced. */
struct tc_occurrence {
    uint64_t tag;        /* 0 = free */
    uint32_t count : 18; /* saturates */
    uint32_t place : 14; /* index of its set in the largest table; a smaller table uses it modulo its size */
    uint32_t stamp;
};

/* A recently decoded message, cached if broadcasts are expected. */
struct tc_kept {
    struct tc_arena arena;
    struct tc_message message;
    bool filled;
    uint64_t step; /* last step that used it */
};

/* One entry for short messages and a few for long ones: long messages are sent repeatedly (a view change, until its
 * view begins) and are expensive to decode. */
#define TC_KEPT_LONG      8
#define TC_KEPT_SHORT_MAX ((size_t)512)
#define TC_KEPT_LONG_MAX  ((size_t)32 << 10) /* bytes of a frame; one that is longer is treated as short */

#define TC_OCCURRENCE_WAYS      4
#define TC_OCCURRENCE_SETS      16384 /* maximum; a short run or a small cluster uses fewer: */
#define TC_OCCURRENCE_SETS_EACH 1024  /* maximum for each replica */
#define TC_OCCURRENCE_FIRST     512
#define TC_OCCURRENCE_COUNT_MAX ((1u << 18) - 1)

/* Frames of a capture that were sent, by link and bytes. A delivered frame that is not among them was changed on the
 * way. */
struct tc_sent {
    uint64_t tag; /* 0 = free */
    uint64_t stamp;
};

#define TC_SENT_WAYS 4
#define TC_SENT_SETS 131072

/* Actions in the order of execution. */
struct tc_action_list {
    struct tc_action *items;
    size_t count, size;
};

/* First index used in the list of observations; the space before it is reserved for actions on the world. */
#define TC_LATER_FIRST 16

struct tc_engine {
    struct tc_engine_config config;
    const struct tc_protocol *protocol;
    const struct tc_handler *handler; /* NULL: none, or it failed */
    uint64_t now_ns;
    uint64_t step;
    struct tc_slice event_bytes; /* of the current step: adjacent writes of these bytes are merged */
    struct tc_split split;

    /* the output of a step */
    struct tc_action_list acts; /* actions on the world */
    struct tc_action_list
        later; /* observations and decisions, from TC_LATER_FIRST on; appended to acts at the end of the step */
    struct tc_pool observations, decisions;
    struct tc_arena arena;
    bool is_retained;            /* the next step does not reset `observations` and `arena` */
    struct tc_scheduled *popped; /* released when the next step begins */
    size_t popped_count, popped_size;
    void **retired; /* freed when the next step begins */
    size_t retired_count, retired_size;
    struct tc_action scratch_action; /* written instead when memory is exhausted */
    struct tc_observation scratch_observation;
    bool out_of_memory;
    bool has_datagram_note; /* that datagrams are not decoded */
    bool vouched_noted;     /* that unsigned messages of correct nodes cannot be changed */

    /* connections */
    struct tc_pair **pairs;
    uint32_t pair_count;
    uint32_t *sealing; /* pairs with frames to encrypt */
    size_t sealing_count, sealing_size;
    uint32_t *link_conn[TC_NODES_MAX]; /* [from][to]: 1 + conn of a lane that serves the link; 0 none; NULL: no row */

    struct tc_bytes shared; /* tc_transport_config.shared */
    uint64_t noted[64];     /* hashes of the first notes of transports; 0: free */
    struct tc_whole whole;

    uint64_t *unframed; /* lane.c: bytes outside of frames, [from][to] of the replicas; NULL until the first */

    struct tc_own own;

    /* pending messages and decisions */
    struct tc_schedule *schedule;
    struct tc_pending *pending;
    uint32_t pending_size, pending_free, pending_live, pending_waiting;
    struct tc_held *held;
    size_t held_count, held_size, held_bytes;
    struct tc_bytes begun_faults; /* instant.c: the decisions of the lasting faults that began at now_ns */
    char hold_names[TC_HOLD_NAMES_MAX][TC_NAME_MAX];
    uint32_t hold_name_count;
    uint64_t refused_verbs; /* bit i: it was noted that verb i has no effect on undecoded bytes */

    /* the script */
    struct tc_plan *plan;
    struct tc_nodeset traitors;
    bool begun;     /* the BEGIN handler has returned */
    bool attacking; /* from DURING to AFTER */
    bool ended;     /* TC_EV_STOP was received */
    struct tc_leaders leaders;
    struct tc_engine_progress *progress; /* progress.c; NULL: scripts get only what replicas report */
    uint64_t decided_ns;                 /* when the highest sequence number was first executed; 0: none was */
    uint64_t longest_ns, pace_ns; /* the longest and the second longest time between two of these, before the attack */
    char *rules[TC_RULES_MAX];
    uint32_t rule_count;
    const char *rule;
    uint64_t next_decision;
    struct tc_kept kept[1 + TC_KEPT_LONG];
    uint32_t kept_next;
    struct tc_occurrence *occurrences;
    uint32_t occurrence_sets, occurrence_sets_max, occurrence_stamp;
    uint64_t occurrence_begun[TC_OCCURRENCE_SETS / 64]; /* bit i: set i was used, and therefore zeroed, in the table */
    struct tc_sent *sent;                               /* NULL until a capture shows a proxy */
    uint64_t *forgeries;                                /* forgeries.c; NULL until the first */
    uint64_t sent_stamp;
    struct tc_error error;

    /* state of the nodes */
    enum tc_run_phase phase;
    uint32_t incarnation[TC_NODES_MAX];
    struct tc_nodeset paused, exited, killed; /* killed: by turncoat, and not running since */
    struct tc_joins joins;
    struct tc_nodeset exit_asked;
    struct tc_mishaps mishaps;
    struct tc_nodeset ending, upgraded; /* asked to exit for another program; last started with the second one */
    struct tc_nodeset restarting;       /* a restart was ordered, and the new process is not reported yet */
    struct tc_nodeset byzantine;        /* beside the ledger: twinned, or an unsigned message was replaced */
    struct tc_nodeset wiped;            /* also in the Byzantine set */
    struct tc_nodeset damaged;          /* the latest fault of their files has taken effect */
    uint8_t erased_by[TC_NODES_MAX];    /* for each node's next TC_OBS_NODE_UP */
    struct tc_nodeset signers;          /* the ledger's, when `faults` was computed */
    struct tc_nodeset twinned;          /* replicas that have a second process now */
    struct tc_nodeset *twin_nodes;      /* twin.c: by replica, the nodes connected to that; NULL until the first twin */
    const char *const *cannot;          /* tc_engine_set_limits; NULL: not called */
    struct tc_engine_machine *machines; /* machine.c: one for each replica; NULL until the attack changes one */
    const struct tc_sides *sides;       /* tc_engine_set_sides */
    uint64_t (*find_timer_ns)(uint16_t node); /* tc_engine_set_timers */
    struct tc_engine_side *side_faults;       /* side.c: one for each replica; NULL until the attack needs one */
    struct tc_nodeset recovered;              /* as in struct tc_call */
    struct tc_engine_outage *outage;          /* outage.c; NULL until the first outage */
    uint64_t settle_ns;            /* when the next repaired machine stops counting as faulty; TC_NEVER_NS: none */
    struct tc_nodeset restart_due; /* got a disk error, and no restart was ordered since its disk works again */
    struct tc_faulty_handshake handshake_faults[TC_HANDSHAKE_FAULTS_MAX];
    bool traitors_acted; /* a traitor has caused a fault */
    bool traitors_spoke; /* a traitor's message to a replica was not dropped */
    bool lossy_any, cut_any, away_any;
    bool has_mutual_dials;                /* two nodes have had a connection to each other in each direction at once */
    uint64_t attack_ns, cut_ns;           /* when the attack began; when the present cuts began */
    uint64_t executed_ns[TC_NODES_MAX];   /* time of each replica's last decision; 0: none */
    uint64_t sweep_ns;                    /* quiet.c: time of the next sweep; TC_NEVER_NS: none is due */
    uint64_t started_ns[TC_REPLICAS_MAX]; /* a restarted replica counts as faulty until then */
    uint64_t redial_ns;                   /* by this time the links in `away` have to be up again */
    struct tc_nodeset missing, missing_before;   /* lost messages since the last sweep, and in the period before it */
    struct tc_nodeset hindered, hindered_before; /* those of them that lost a correct replica's messages */
    struct tc_faults faults, reported;           /* reported: as last observed */
    bool faults_dirty;
    uint8_t asked_kinds; /* for tc_observation.asked */
    bool asynchronous;   /* the network currently keeps no bounds (TC_EV_NETWORK), or timers do not (outage.c) */

    uint64_t next_observation, next_token;
    struct tc_engine_stats stats;

    /* links, placed last: tc_engine_new does not zero them */
    struct tc_links cut;    /* partitions and severs in force */
    struct tc_links lossy;  /* messages between correct nodes are dropped or late */
    struct tc_links lost;   /* messages are lost for ever: stays after the attack */
    struct tc_links recent; /* of `lossy`: had a fault since the last sweep */
    /* If nodes reconnect by themselves (config.awaits_links): */
    struct tc_links linked;   /* has been up before */
    struct tc_links unsynced; /* lost messages that the protocol sends again only on a new connection */
    struct tc_links away;     /* was healed, but is not up again yet */
};

/* ---- output.c: actions, observations ---- */

void *tc_pool_take(struct tc_pool *pool); /* not zeroed; NULL: out of memory */
void tc_pool_free(struct tc_pool *pool);

/* Appends a zeroed action of this kind to the step's list. Never NULL: out of memory sets e->out_of_memory. */
struct tc_action *tc_engine_add_action(struct tc_engine *e, enum tc_action_kind kind);

/* The same for observations and decisions, which follow all actions on the world. */
struct tc_action *tc_engine_add_later_action(struct tc_engine *e, enum tc_action_kind kind);

/* Appends an observation with time, id and incarnation, otherwise zeroed. Never NULL, as above. */
struct tc_observation *tc_engine_observe(struct tc_engine *e, enum tc_observation_kind kind, uint16_t node,
                                         uint16_t peer);
/* The same for TC_OBS_MESSAGE; faster, because it is called for every message. */
struct tc_observation *tc_engine_observe_frame(struct tc_engine *e, const struct tc_message *m, bool sent,
                                               bool delivered);

/* Reports TC_OBS_OVERFLOW: a bound was reached, which `text` (static, or retired) names. Returns the observation. */
struct tc_observation *tc_engine_overflow(struct tc_engine *e, uint16_t node, uint16_t peer, const char *text)
    __attribute__((cold));

/* Writes to `conn`; merges with the step's previous write to it if both are adjacent in the event's bytes. */
void tc_engine_write(struct tc_engine *e, uint32_t conn, struct tc_slice bytes);
/* The same for a known pair; bytes.len > 0. */
void tc_engine_write_pair(struct tc_engine *e, struct tc_pair *pair, uint32_t conn, struct tc_slice bytes);

/* Writes what waits of the frame that is split, if one on this pair is: the frame itself if all its messages passed. */
void tc_engine_end_split(struct tc_engine *e, uint32_t conn);

/* Emits a complete decision. */
void tc_engine_resolve(struct tc_engine *e, const struct tc_decision *decision);

/* A copy on the heap; NULL if out of memory. */
void *tc_engine_copy(const void *bytes, size_t len);

/* Frees the memory when the next step begins. */
void tc_engine_retire(struct tc_engine *e, void *memory);

/* Begins and ends the output of a step. */
void tc_engine_output_begin(struct tc_engine *e);
int tc_engine_output_end(struct tc_engine *e, struct tc_actions *out);

/* ---- pending.c: pending decisions ---- */

/* Creates a decision: next id, current rule, and the message's fields if there is one. Counts it as asked. */
struct tc_decision tc_engine_decide(struct tc_engine *e, enum tc_verb verb, const struct tc_message *m);

/* Stores it until `outstanding` deliveries were made or the awaited event occurred. 1 + its index, or 0 if there is no
 * room. */
uint32_t tc_engine_add_pending(struct tc_engine *e, const struct tc_decision *decision, enum tc_wait wait,
                               uint32_t outstanding);

/* Counts one delivery (false: it was dropped). The last one resolves the decision. */
void tc_engine_count_delivery(struct tc_engine *e, uint32_t pending, bool delivered);
void tc_engine_resolve_pending(struct tc_engine *e, uint32_t pending, bool effective); /* resolves it now */
/* Resolves all decisions that wait for this event of this node. */
void tc_engine_resolve_node_ops(struct tc_engine *e, enum tc_wait wait, uint16_t node, bool effective);
/* The same for only the oldest of them. */
void tc_engine_resolve_oldest_op(struct tc_engine *e, enum tc_wait wait, uint16_t node, bool effective);
/* Resolves cuts that waited for the first refused connection. */
void tc_engine_resolve_cuts(struct tc_engine *e, bool effective);
void tc_engine_resolve_all_pending(struct tc_engine *e); /* at the end of the run */

/* ---- pair.c: connections ---- */

/* The open pair, or NULL. Inline because it is called several times for each message. */
static inline struct tc_pair *tc_engine_pair(struct tc_engine *e, uint32_t conn)
{
    uint32_t pair = conn >> 1;
    return pair < e->pair_count && e->pairs[pair] && e->pairs[pair]->open ? e->pairs[pair] : NULL;
}

/* The lane fed by conn, of an open pair, or NULL. */
static inline struct tc_lane *tc_engine_lane(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    return pair ? &pair->lanes[conn & 1] : NULL;
}

/* The events of the same names (engine.h). Events for a connection that is not open are ignored. */
void tc_engine_accepted(struct tc_engine *e, const struct tc_event *event);
void tc_engine_dialled(struct tc_engine *e, uint32_t conn);
void tc_engine_dial_failed(struct tc_engine *e, const struct tc_event *event);
void tc_engine_closed(struct tc_engine *e, uint32_t conn, bool reset);
void tc_engine_queue(struct tc_engine *e, uint32_t conn, size_t queued_bytes);
void tc_engine_dial(struct tc_engine *e, uint32_t conn, const struct tc_pair *pair); /* issues TC_ACT_DIAL */
/* The hello identified the connecting node. False: the link to the other end is cut, and the pair was closed. */
bool tc_engine_name_pair(struct tc_engine *e, uint32_t conn, uint16_t from);
/* Closes a pair: drops its pending messages, resets the given sides and reports it. */
void tc_engine_pair_down(struct tc_engine *e, uint32_t conn, bool close_near, bool close_far);
/* The connection does not come from the node that its address stands for: it no longer counts as the link's and is
 * forwarded unframed. */
void tc_engine_unlink_pair(struct tc_engine *e, uint32_t conn);
void tc_engine_update_lane(struct tc_engine *e, uint32_t conn); /* FIN and back-pressure, after its queue changed */
/* Reports TC_OBS_BROKEN for every encrypted connection with an incomplete handshake. */
void tc_engine_report_unfinished(struct tc_engine *e);
uint32_t tc_engine_link_conn(struct tc_engine *e, uint16_t from, uint16_t to); /* UINT32_MAX: none */

/* Reports that the pair carries traffic, once the connecting node is known. */
void tc_engine_link_up(struct tc_engine *e, uint32_t conn);

/* ---- transport.c: connections with a transport ---- */

/* Starts the handshakes when the far side is connected. False: it failed and the pair is closed. */
bool tc_engine_transport_start(struct tc_engine *e, uint32_t conn);
/* Decrypts received bytes into whole frames, valid until the next step. Empty: no frame is complete, or the pair is
 * closed. */
struct tc_slice tc_engine_transport_receive(struct tc_engine *e, uint32_t conn, struct tc_slice bytes);
/* The same after the last bytes on `conn`, which may complete a frame. */
struct tc_slice tc_engine_transport_end(struct tc_engine *e, uint32_t conn);
/* A frame that arrived on `conn` was dropped or replaced. Without effect if the pair has no transport. */
void tc_engine_transport_drop(struct tc_engine *e, uint32_t conn, struct tc_slice frame);
/* A message may wait in the transport for a frame that represents it. If no frame of this lane is delayed, that frame
 * was dropped, so drop the message, too. */
void tc_engine_transport_drop_waiting(struct tc_engine *e, uint32_t conn, struct tc_pair *pair);
/* Queues whole frames, to be encrypted for `conn` at the end of the step. */
void tc_engine_transport_send(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, struct tc_slice bytes);
/* How many of a script's bytes the connection can carry: with a transport, the whole frames at their beginning. */
size_t tc_engine_measure_carried(struct tc_engine *e, uint32_t conn, struct tc_slice bytes);
void tc_engine_transport_dirty(struct tc_engine *e, uint32_t conn,
                               struct tc_pair *pair); /* encrypt at the end of the step */
/* Encrypts and writes now: before the connection is closed, or at the end of the step. */
void tc_engine_transport_flush(struct tc_engine *e, uint32_t conn, struct tc_pair *pair);
void tc_engine_transport_flush_all(struct tc_engine *e);
void tc_engine_transport_free(struct tc_engine *e, struct tc_pair *pair);

/* ---- handshake.c: handshake faults ---- */

void tc_engine_handshake_op(struct tc_engine *e, const struct tc_op *op, struct tc_decision *d); /* TC_HANDSHAKE */
/* Before a handshake: sets its fault, if one is due between these nodes. */
void tc_engine_handshake_fault(struct tc_engine *e, struct tc_transport_config *config);
void tc_engine_handshakes_end(struct tc_engine *e); /* removes all handshake faults */

/* ---- input.c ---- */

void tc_engine_input(struct tc_engine *e, uint32_t conn, struct tc_slice bytes); /* TC_EV_BYTES */

/* ---- lane.c: bytes → frames ---- */

void tc_engine_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes); /* of a link's stream */
void tc_engine_lane_drain(struct tc_engine *e, uint32_t conn);                   /* handles the bytes in lane->in */
void tc_engine_lane_flush(struct tc_engine *e, uint32_t conn); /* after a FIN: forwards an incomplete frame, too */

/* ---- message.c: frame → message → verdict ---- */

/* Handles one whole frame that arrived on conn, which feeds `lane`: decodes it, asks the script for a verdict and
 * executes it. */
void tc_engine_message(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice frame);
/* Decodes into the step's arena; NULL if there is no room, which is reported as an overflow. Malformed input is not an
 * error. `is_forged`: an attack made the frame, so what cannot be read in it is no mistake of the description. */
struct tc_message *tc_engine_decode(struct tc_engine *e, const struct tc_lane *lane, uint32_t conn,
                                    struct tc_slice frame, bool is_forged);
/* Reports TC_OBS_MESSAGE if config.observe is set and both ends are known; requests a signature check if
 * config.verify_all is set. */
void tc_engine_observe_message(struct tc_engine *e, const struct tc_message *m, bool sent, bool delivered);
/* Forwards bytes on a lane: at once, or behind what is scheduled there. False: dropped, and an overflow was
 * reported. */
bool tc_engine_forward_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes, uint64_t flags,
                             uint32_t pending);
/* The same, but always through the schedule. */
bool tc_engine_queue_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes, uint64_t flags, uint32_t pending);

/* The index, from 0, of this message among those with its key on its link. Different `salt`s count separately. */
uint32_t tc_engine_occurrence(struct tc_engine *e, const struct tc_message *m, uint64_t salt);

/* ---- captured.c: connections of a capture ---- */

/* Sets `shows` of a new pair's lanes. */
void tc_engine_set_capture_point(struct tc_pair *pair, enum tc_capture_point point);
/* Observes a captured message. */
void tc_engine_observe_captured(struct tc_engine *e, struct tc_lane *lane, struct tc_message *m);
void tc_engine_gap(struct tc_engine *e, uint32_t conn, const char *why);
/* After a gap: if a frame begins with these bytes, parsing resumes there. False: skip them. */
bool tc_engine_resynchronise(struct tc_engine *e, struct tc_lane *lane, struct tc_slice bytes);
/* Identifies the connecting node by a message that is no hello, or else by its IP address; TC_NODE_NONE: unknown. */
uint16_t tc_engine_guess_dialler(const struct tc_lane *lane, const struct tc_message *m);
/* The connecting node was identified: reports a gap that waited for it. */
void tc_engine_report_gap(struct tc_engine *e, struct tc_lane *lane);

/* ---- gather.c: messages of several frames ---- */

/* Returns the message to handle: m itself, or the whole message that m completes, or NULL if m was buffered. Only for
 * protocols with `gather`. */
struct tc_message *tc_engine_gather(struct tc_engine *e, uint32_t conn, struct tc_message *m);
void tc_engine_gather_flush(struct tc_engine *e, uint32_t conn); /* forwards the buffered frames unchanged */
void tc_engine_gather_flush_all(struct tc_engine *e);

/* ---- verdict.c ---- */

/* Executes the script's verdict on the message: any verdict but a plain forward. */
void tc_engine_verdict(struct tc_engine *e, uint32_t conn, struct tc_message *m, const struct tc_verdict *verdict);
void tc_engine_forward_message(struct tc_engine *e, uint32_t conn, struct tc_message *m); /* unchanged */
/* The delay that a verdict DELAY or REORDER means for the message. */
uint64_t tc_engine_draw_delay_ns(const struct tc_engine *e, const struct tc_message *m, const struct tc_verdict *v);

/* ---- chunk.c: bytes that cannot be split into frames ---- */

/* Forwards bytes of an unframed lane, or does what the script says. False: they were lost, so the stream must end. */
bool tc_engine_chunk(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice bytes);

/* ---- hold.c ---- */

/* Stores a copy under the verdict's name until it is released or the attack ends. */
bool tc_engine_hold(struct tc_engine *e, uint32_t conn, const struct tc_message *m, const struct tc_verdict *verdict,
                    const struct tc_decision *decision); /* false: no room, and an overflow was reported */
uint32_t tc_engine_release(struct tc_engine *e, const struct tc_op *op);          /* number of released messages */
bool tc_engine_get_held(void *engine, size_t index, struct tc_held_message *out); /* tc_call.get_held */
void tc_engine_drop_held(struct tc_engine *e, uint32_t conn);                     /* UINT32_MAX: all */
/* Stores bytes behind a chunk on hold, until that is released. False: no room, and an overflow was reported. */
bool tc_engine_hold_behind(struct tc_engine *e, uint32_t conn, struct tc_slice bytes);
/* Whether the messages on hold under this name are delivered when the attack ends, and so count as delayed. */
bool tc_engine_is_only_late(const char *hold_name);
void tc_engine_release_chunks(struct tc_engine *e); /* all: dropped ones would damage their streams */

/* ---- delivery.c ---- */

void tc_engine_deliver_due(struct tc_engine *e); /* delivers what is due, messages and timers */

/* ---- op.c ---- */

void tc_engine_run_ops(struct tc_engine *e);  /* executes the actions of e->plan other than the verdict */
void tc_engine_heal_all(struct tc_engine *e); /* ends cuts, pauses and kills after the attack */
/* A connection between them is up again: the protocol sends lost messages again on it. */
void tc_engine_link_restored(struct tc_engine *e, uint16_t from, uint16_t to);
/* Resets the connections of these links, and awaits new ones. */
void tc_engine_reopen_links(struct tc_engine *e, const struct tc_links *links);

/* Restarts the node without a decision, unless the attack has killed or restarted it already. */
void tc_engine_restart(struct tc_engine *e, uint16_t node);
void tc_engine_node_stopping(struct tc_engine *e, uint16_t node);

/* ---- node.c: processes and facts ---- */

/* The events of the same names. */
void tc_engine_node_up(struct tc_engine *e, uint16_t node, uint32_t incarnation, const char *program);
void tc_engine_node_exit(struct tc_engine *e, const struct tc_event *event);
void tc_engine_disk_changed(struct tc_engine *e, const struct tc_event *event);
void tc_engine_erase_disk(struct tc_engine *e, uint16_t node, enum tc_verb by); /* it may have lost its votes */
void tc_engine_observed(struct tc_engine *e, const struct tc_observation *observation);
void tc_engine_verified(struct tc_engine *e, uint64_t token, bool ok);

/* ---- faults.c ---- */

/* After the attack, a client's retransmission ends the faults of its links. */
void tc_engine_heal_client(struct tc_engine *e, const struct tc_message *m);
/* Records the fault that a verdict causes. delivered: the original message is delivered now, perhaps among others. */
void tc_engine_record_fault(struct tc_engine *e, const struct tc_message *m, enum tc_verb verb, bool delivered);
/* Recomputes the faulty sets and reports a change. */
void tc_engine_faults_recompute(struct tc_engine *e);

/* Recomputes the faulty sets if they may have changed. Inline because it is called twice for each message. */
static inline void tc_engine_faults_update(struct tc_engine *e)
{
    /* Signatures are added to the ledger without a call of the engine. */
    const struct tc_ledger *ledger = e->config.ledger;
    if (e->faults_dirty || (ledger && !tc_nodeset_subset(&ledger->signed_for, &e->signers)))
        tc_engine_faults_recompute(e);
}

#endif
