/* The interface between a script and the engine: the calls that a handler receives (struct tc_call), and its answer
 * (struct tc_plan). A handler decides; it never accesses a socket.
 *
 * What the engine does with an answer:
 *  - It executes notes, checks, timers and actions first, in this order, then the verdict on the current message. If an
 * action closed that message's connection, the message is lost and the verdict has no effect.
 *  - Order: a delayed message blocks those behind it on its lane (one direction of one connection); messages that are
 *    held or reordered, and copies spread over time, do not. `send` writes at once, between whole frames.
 *  - Bytes that cannot be split into frames come as messages of the type "bytes". They stay in order: a verdict delays
 *    them and what follows them, or resets their connection (a drop). Verdicts that would change the stream are
 * refused.
 *  - The hello of a connection (protocol->hello) is forwarded unchanged and not passed to the script.
 *  - These took effect: a drop, a replacement with different bytes, a delivered copy, a measured delay, a hold, a
 *    release or send that was written, a cut that closed or refused a connection, a heal of an existing fault, the end
 *    (kill, wipe, restart) or start of the intended process, a pause of a running one, a fault of a machine that
 * changed what a process did or saw. Decisions that were pending on a connection that was closed, or concerned a link
 * or node that does not exist, had no effect; messages still withheld at the end of the run count as effective.
 *  - When the attack ends (at the end of phase `during`), END is called; then every cut is healed, paused processes
 *    resume, killed and wiped ones are restarted, machines are repaired, replicas that got a disk error are restarted,
 * twins end, held messages are dropped, and timers are cancelled. Delayed messages are still delivered. At the end of
 * the run nothing is healed. */
#ifndef TC_PLAN_H
#define TC_PLAN_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"

#define TC_PLAN_OPS_MAX    256 /* actions of one call; more is TC_ELIMIT, a script error */
#define TC_PLAN_FRAMES_MAX 64  /* frames of one replace */
#define TC_DUPLICATES_MAX  1000
#define TC_HOLD_NAMES_MAX  64

/* The verdict on the current message. Zeroed: forward. `delay_ns` applies to delay, duplicate (the copies are spread
 * evenly over it; 0: they follow at once) and replace. */
struct tc_verdict {
    enum tc_verb verb; /* TC_FORWARD, or one with TC_IS_VERDICT */
    uint64_t delay_ns;
    uint32_t duplicates;        /* DUPLICATE: extra copies */
    uint64_t reorder_window_ns; /* REORDER: due at a random time within the window; others may overtake it */
    const char *hold_name;      /* HOLD: released by this name, or dropped at the end of the attack */
    struct tc_slice frames[TC_PLAN_FRAMES_MAX]; /* REPLACE: whole frames, in order */
    uint32_t frame_count;
    const char *why; /* NULL or the script's reason */
};

/* An action other than a verdict on the current message. */
struct tc_op {
    enum tc_verb verb; /* one for which tc_verb_is_op holds */
    uint16_t from, to; /* SEND, SEVER, HANDSHAKE (TC_NODE_NONE, TC_NODE_NONE: none) */
    uint16_t node;     /* of a verb with TC_ON_REPLICA */
    struct tc_slice
        frame; /* SEND: whole frames; RELEASE: only the messages with these ids (tc_held_id), sorted; empty = all */
    const char *name; /* RELEASE: hold name; DAMAGE: pattern of files; NULL = all. TC_ON_SIDE: the side service */
    /* PARTITION: nodes in different blocks cannot communicate: connections between them are reset and new ones refused,
     * until HEAL or the end of the attack. Replicas that are in no block form one more block; clients that are in no
     * block reach every node. SEVER does the same to the link from – to, in both directions (a connection has two).
     * Cuts accumulate; HEAL removes all of them.
     * OUTAGE: one block, with the replicas that lose their links to all replicas for `amount_ns`.
     * TWIN: one block, with the nodes that are connected to the second process of `node` from now on. */
    struct tc_nodeset blocks[8];
    uint32_t block_count;
    /* HANDSHAKE: resets the connection of the link from – to. In its next `times` handshakes turncoat violates the
     * protocol towards `to`, in `from`'s place, as `handshake` (an enum tc_handshake_fault) says; until the attack
     * ends. Takes effect with the first handshake, and never on unencrypted connections. */
    uint8_t handshake;
    uint32_t times;
    /* Of the replica's machine; the engine keeps them within the limits of proxy/base/machine.h. SKEW: the wall clock's
     * offset, and the drift; STEP_CLOCK: added to the offset; SLOW_DOWN: added to each turn; SLOW_SYNC: of each sync.
     */
    int64_t amount_ns, drift_ppm;
    enum tc_how how;                       /* of a verb that has variants */
    uint32_t request_count, request_bytes; /* BURST; 0 bytes: as the load's other requests */
};

#define TC_PLAN_TABLES_MAX 8

/* A table that a script hands to turncoat with one of its notes. */
struct tc_plan_table {
    uint32_t note; /* index in `notes`; a note has at most one table */
    const char *name;
    const char *json; /* an object, on one line */
};

/* A script's answer. Owned by the engine; before the call the verdict is forward and all counts are 0. Entries beyond a
 * count are stale: set all fields of a new entry. Memory that it points to must be allocated in `arena`. */
struct tc_plan {
    struct tc_verdict verdict; /* MESSAGE and HEAR calls only */
    struct tc_op ops[TC_PLAN_OPS_MAX];
    uint32_t op_count;
    struct {
        uint64_t due_ns;
        uint64_t token;
    } timers[32]; /* after(): TC_CALL_TIMER with this token, at least one nanosecond from now */
    uint32_t timer_count;
    const char *notes[32];
    uint32_t note_count;
    struct tc_plan_table tables[TC_PLAN_TABLES_MAX]; /* in the order of their notes */
    uint32_t table_count;
    struct tc_script_check checks[TC_CHECKS_MAX];
    uint32_t check_count;
    bool finish;                /* the attack is to end now */
    struct tc_nodeset traitors; /* BEGIN: the traitors (ignored after a reload); later calls: further ones */
    struct tc_arena *arena;
};

/* The numbers are stored in decisions.jsonl, as the bits of `calls`. */
enum tc_call_kind {
    TC_CALL_BEGIN,   /* the attack begins: sets the traitors; on_start */
    TC_CALL_MESSAGE, /* a message of a declared kind has arrived and is not forwarded yet */
    TC_CALL_HEAR,    /* after MESSAGE answered forward, if the receiver is a traitor: filters what it receives */
    TC_CALL_DECIDE,  /* a replica executed a sequence number */
    TC_CALL_VIEW,    /* a replica entered a view */
    TC_CALL_TIMER,
    TC_CALL_PHASE,
    TC_CALL_END,      /* the attack ends (end of `during`) */
    TC_CALL_TRANSFER, /* a replica took over a state of others */
    TC_CALL_WRITE,    /* a watched replica stands at a crash point */
    TC_CALL_COUNT
};

struct tc_leaders; /* proxy/protocol/leaders.h */
struct tc_links;   /* network.h */
struct tc_sides;   /* proxy/base/sides.h */

/* A message on hold. Borrowed for the call. */
struct tc_held_message {
    const char *name;
    uint16_t from, to;
    uint32_t occurrence;
    uint64_t key;
    struct tc_slice frame;
};

#define TC_HELD_ID_SIZE 8
#define TC_HOLD_ANSWER  "answer" /* a message that is sent on the link of one with this name takes its place */
/* Relayed copies that a script keeps back. They are delivered when the attack ends, so they are late and not lost. */
#define TC_HOLD_RELAYED "relayed copies"
/* Scripts get the same treatment under each name that begins so. */
#define TC_HOLD_LATE "late messages"

/* Messages that a script has sent to a replica, and that were not written to it. */
struct tc_unsent {
    uint64_t lost;    /* since the run began: the link could not carry them */
    uint32_t waiting; /* for a connection that turncoat opens */
};

/* Identifies the message by its key, link and occurrence, so that a replay releases the same one. */
void tc_held_id(const struct tc_held_message *held, uint8_t id[static TC_HELD_ID_SIZE]);

/* What has happened to the replicas since the run began, without turncoat's order. */
struct tc_mishaps {
    uint32_t crashes[TC_REPLICAS_MAX];     /* exits, panics and halts */
    uint32_t disconnects[TC_REPLICAS_MAX]; /* closed connections to other replicas, whichever end closed them */
    char crash[200];                       /* the first line that the latest crash of any replica gave; may be "" */
    enum tc_verb undone; /* a lasting fault that had no length, or touched nothing; TC_FORWARD: none */
};

/* The arguments of a call. Borrowed for the call. */
struct tc_call {
    enum tc_call_kind kind;
    uint64_t now_ns;
    uint64_t view;                    /* highest view in which its leader has proposed */
    const struct tc_leaders *leaders; /* NULL: nothing was seen */
    const struct tc_links *linked;    /* links that have been up; NULL or empty: not known */
    /* Whether a message that is sent now would reach `to` on the link from `from`. NULL: every link is connected. */
    bool (*is_connected)(void *engine, uint16_t from, uint16_t to);
    /* The messages on hold, from index 0, oldest first. False: there are not so many. NULL: there are none. */
    bool (*get_held)(void *engine, size_t index, struct tc_held_message *out);
    /* Whether the message of this call is an answer on its receiver's connection, which carries only one. NULL: no. */
    bool (*is_answer)(void *engine, const struct tc_message *m);
    struct tc_unsent (*get_unsent)(void *engine, uint16_t to); /* NULL: there are none */
    void *engine;                                              /* their first argument */
    uint64_t pace_ns;                         /* longest time between two decisions before the attack, but for one */
    uint64_t latency_ns;                      /* the most that the cluster file adds to a message */
    uint64_t start_time_ns;                   /* that a replica needs to start; 0: not known */
    const struct tc_nodeset *traitors;        /* empty before BEGIN is answered */
    const struct tc_nodeset *damaged;         /* the latest fault of their files has taken effect; may be NULL */
    const struct tc_message *message;         /* MESSAGE, HEAR */
    const struct tc_observation *observation; /* DECIDE, VIEW, TRANSFER, WRITE */
    bool first;                               /* DECIDE: no replica has executed this or a later sequence before */
    bool is_view_unknown;                     /* DECIDE, TRANSFER: neither log nor messages tell executed.view */
    bool has_view_sequence;                   /* VIEW: views restart with each sequence number */
    uint64_t view_sequence;                   /* if so, the one to which the view belongs */
    uint64_t token;                           /* TIMER */
    enum tc_run_phase phase;                  /* PHASE */
    const struct tc_nodeset *upgraded;        /* whose latest process has the second program; NULL: none */
    const struct tc_sides *sides;             /* by replica; NULL: none has a side service */
    const struct tc_nodeset *recovered;       /* were seen to work after their latest TC_ON_SIDE or MOVE; may be NULL */
    const struct tc_mishaps *mishaps;         /* NULL: there were none */
    const char *const *cannot;                /* as of tc_engine_set_limits; NULL: the world has no processes */
    uint64_t (*find_timer_ns)(uint16_t node); /* as in struct tc_machines; NULL: the world does not know the timers */
};

/* What the events since the attack began say of a replica. */
struct tc_progress {
    uint64_t decided, view; /* highest sequence number; latest view */
    bool has_decided, has_view;
};

/* Adds a decision or a view of a replica to that replica's entry. Observations of other nodes are ignored. */
void tc_progress_add(struct tc_progress replicas[static TC_REPLICAS_MAX], const struct tc_observation *o);

/* A script or strategy, as the engine calls it. */
struct tc_handler {
    void *self;
    const char *name; /* name of the attack: the `rule` of its decisions */
    uint32_t kinds;   /* bit set of enum tc_kind: it is called only for these messages */
    uint32_t calls;   /* bit set of enum tc_call_kind that it handles (BEGIN always) */
    bool always;      /* true: also called before and after the attack (rare) */
    /* true: also called after the attack, when the network is healed. It may then only decide on messages of its
     * traitors and send in their name. Its traitors stay faulty, the links of other nodes do not. */
    bool goes_on;
    struct tc_nodeset late; /* the replicas that are not started with the others */
    /* An entry for each replica, which the engine keeps up to date whatever `calls` says. NULL: they are not needed. */
    struct tc_progress *progress;
    /* 0, or negative: the run ends with an error (TC_ESCRIPT, TC_ELIMIT); err has script, line and message. */
    int (*call)(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err);
};

#endif
