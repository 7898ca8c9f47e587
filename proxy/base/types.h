/* The shared types: time, node, slice, statement, message, observation, decision.
 *
 * Any file may include this header. It includes only standard integer, size and bool headers and declares no functions
 * (those that work on these types are in nodeset.h, arena.h, error.h …).
 *
 * Conventions:
 *  - times are unsigned nanoseconds since the start of the run (`…_ns`); TC_NEVER_NS means no time;
 *  - a `struct tc_slice` is borrowed: copy the bytes if they are needed after the call returns;
 *  - every list has a stated maximum. */
#ifndef TC_TYPES_H
#define TC_TYPES_H

#include "actions.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* `TC_AUTO(tc_buf) text = {0};` declares a struct tc_buf that tc_buf_free releases at the end of its block. A Lua error
 * skips that. jansson's json_auto_t does the same for a reference. */
#define TC_AUTO(type) __attribute__((cleanup(type##_free))) struct type

#define TC_STATUS_INCONCLUSIVE 3   /* turncoat's exit code if a claim stays open */
#define TC_STATUS_INTERRUPTED  130 /* and after an interruption */
#define TC_STATUS_SIGNALLED    128 /* a shell or an engine exits with this plus the signal that ended its command */

#define TC_SECOND_NS         UINT64_C(1000000000)
#define TC_NEVER_NS          UINT64_MAX
#define TC_STATUS_UNKNOWN    256                 /* in place of an exit code that only another process was told */
#define TC_REPLICAS_MAX      128                 /* replicas are nodes 0 … n-1 */
#define TC_CLIENT_FIRST      128                 /* clients are nodes 128, 129, …; printed as c0, c1, … */
#define TC_NODES_MAX         256                 /* replicas and clients together */
#define TC_NODE_NONE         0xffffu             /* no node, or not identified yet */
#define TC_VALUE_SIZE        32                  /* bytes of a value's digest */
#define TC_LARGE_FRAME_MAX   (64u << 20)         /* bytes of one frame of a protocol that a file describes */
#define TC_MESSAGE_ARENA_MAX ((size_t)256 << 20) /* bytes of what is decoded from such a frame */
#define TC_FRAME_MAX         (4u << 20) /* bytes of one frame, delimiter included; larger ones are passed through unframed */
#define TC_NAME_MAX          64         /* bytes of a name (attack, scenario, bug, cluster), NUL included */
#define TC_PATH_MAX          512        /* bytes of a path that a user gives, or of a run directory */
#define TC_SUBPATH_MAX       1280       /* bytes of a path below such a one */
#define TC_STATEMENTS_MAX    32768      /* statements in one message, embedded ones included */

/* Borrowed bytes. `data` may be NULL when len is 0. */
struct tc_slice {
    const uint8_t *data;
    size_t len;
};

/* A set of nodes, one bit a node id. Functions in nodeset.h. */
struct tc_nodeset {
    uint64_t words[TC_NODES_MAX / 64];
};

/* The role of a message, the same for every protocol. The names that scripts use are in names.h. */
enum tc_kind {
    TC_KIND_OTHER = 0, /* hello, heartbeats, framed but undecodable */
    TC_KIND_REQUEST,
    TC_KIND_PROPOSE,
    TC_KIND_VOTE,        /* its phase tells which vote */
    TC_KIND_CERTIFICATE, /* a quorum of votes as one object */
    TC_KIND_NEW_VIEW,
    TC_KIND_VIEW_CHANGE,
    TC_KIND_CHECKPOINT,
    TC_KIND_REPLY,
    TC_KIND_SYNC, /* state or block transfer */
    TC_KIND_COUNT
};

enum tc_phase {
    TC_PHASE_NONE = 0,
    TC_PHASE_PREPARE,
    TC_PHASE_PRECOMMIT,
    TC_PHASE_COMMIT,
    TC_PHASE_DECIDE,
    TC_PHASE_PREVOTE,
    TC_PHASE_OWN, /* the first of those that a protocol names itself: tc_protocol_phase_name */
    TC_PHASE_COUNT = TC_PHASE_OWN + 10
};

/* A proposal's digest, or the value NIL (a vote for nothing), or no value at all. */
enum tc_value_state { TC_VALUE_ABSENT = 0, TC_VALUE_NIL, TC_VALUE_BYTES };

struct tc_value {
    uint8_t state; /* enum tc_value_state */
    uint8_t bytes[TC_VALUE_SIZE];
};

/* Where a statement was found. */
enum tc_origin {
    TC_ORIGIN_DIRECT = 0, /* sent by its signer on the signer's own link */
    TC_ORIGIN_RELAYED,    /* forwarded by another node */
    TC_ORIGIN_EMBEDDED    /* part of another statement, e.g. a view change inside a new view */
};

/* A generated protobuf-c struct together with its descriptor: `descriptor` is a
 * `const ProtobufCMessageDescriptor *`, `base` a `ProtobufCMessage *`. Void here so that this
 * header needs no library. */
struct tc_fields {
    const void *descriptor;
    void *base;
};

/* One signed (or MACed, or plain) assertion by one node. */
struct tc_statement {
    enum tc_kind kind;
    enum tc_phase phase;
    uint64_t epoch;
    uint64_t view;
    uint64_t sequence; /* valid if has_sequence */
    uint64_t slot;     /* conflict key: two different values signed for one slot by one identity conflict; 0 = none */
    struct tc_value value;
    uint16_t signer; /* identity that it claims to be signed by; TC_NODE_NONE if unsigned */
    uint16_t parent; /* index of the statement it is embedded in; 0xffff for the first */
    uint8_t origin;  /* enum tc_origin */
    bool has_view, has_sequence, has_epoch;
    uint8_t type;              /* index into the protocol's message table */
    struct tc_nodeset signers; /* TC_KIND_CERTIFICATE: the signers; otherwise empty */
    struct tc_slice body;      /* the bytes a signature covers, without the domain prefix */
    struct tc_slice signature; /* empty if unsigned */
    struct tc_fields fields;   /* decoded body */
    const void *parts;         /* as tc_message.parts; valid as long as `fields` */
};

/* One frame between two nodes. Borrowed from the arena that it was decoded into. */
struct tc_message {
    uint16_t from, to;         /* the link it travels on */
    uint16_t sender;           /* identity the envelope claims */
    bool decoded;              /* false: framed but undecodable; kind is other and there are no statements */
    bool touched;              /* turncoat changed or made these bytes (set on delivered messages) */
    uint32_t conn;             /* connection on the near side */
    uint32_t occurrence;       /* k-th message with this key on this link, from 0 */
    uint64_t key;              /* identity for randomness and decisions: hash of the first statement's neutral fields */
    const char *type;          /* the protocol's own name, e.g. "pre-prepare" (static) */
    struct tc_slice frame;     /* exact bytes, delimiter included */
    uint64_t frame_hash;       /* precomputed result of tc_message_fold; 0: not computed */
    struct tc_fields envelope; /* decoded envelope; base NULL if !decoded */
    struct tc_statement *statements; /* [0] is the message itself, then embedded ones, parents first */
    uint32_t statement_count;
    const void *parts; /* what a protocol with a file needs to encode it again (proxy/wire) */
};

/* ---- verdicts and decisions ---- */

/* The variant of a verb. */
enum tc_how {
    TC_HOW_ANY = 0, /* the seed decides, or the verb has its default */
    /* TC_POWER_OFF: which of the unsynced data is lost */
    TC_HOW_ALL,
    TC_HOW_SUFFIX,
    TC_HOW_TORN,
    /* TC_DAMAGE */
    TC_HOW_TRUNCATE,
    TC_HOW_FLIP,
    /* TC_JOIN */
    TC_HOW_BLOCKS,
    TC_HOW_SNAPSHOT,
    /* TC_BURST */
    TC_HOW_QUERIES,
    /* TC_OUTAGE */
    TC_HOW_EXACT,
    /* TC_WATCH_WRITES */
    TC_HOW_OFF,
    TC_HOW_COUNT
};

#define TC_BURST_COUNT_MAX 100000
#define TC_BURST_BYTES_MAX (UINT32_C(32) << 20)

/* One line of decisions.jsonl: any verdict other than forward, and any other action of a script. */
struct tc_decision {
    uint64_t id;      /* 1, 2, … in order of time */
    uint64_t time_ns; /* when the decision was made */
    const char *rule; /* the attack that made it */
    enum tc_verb verb;
    uint16_t from, to; /* link of the message, or node(s) acted on; TC_NODE_NONE: not applicable */
    uint16_t node;     /* for process actions */
    bool effective;    /* the fault took effect: it changed what was delivered, or the state of a process */
    bool is_undone;    /* the attack ended the fault in the instant in which it began; it is not recorded */
    uint64_t key;      /* identity of the affected message, and its occurrence */
    uint32_t occurrence;
    uint32_t count; /* duplicates requested, replacement frames, links cut */
    enum tc_kind kind;
    enum tc_phase phase;
    bool has_view, has_sequence;
    uint64_t view, sequence;
    struct tc_value value;
    const char *type;      /* the protocol's name of the message, or "" */
    uint64_t asked_ns;     /* requested delay; 0 if none */
    uint64_t measured_ns;  /* delay measured; 0 until done */
    const char *why;       /* the script's reason, or "" */
    struct tc_slice bytes; /* replace, send: the new frames, concatenated */
};

/* ---- phases of a run ---- */

enum tc_run_phase { TC_RUN_BEFORE = 0, TC_RUN_DURING, TC_RUN_AFTER, TC_RUN_ENDED, TC_RUN_PHASE_COUNT };

/* ---- claims ---- */

#define TC_CHECKS_MAX 32 /* different names of a script's checks in one run */

/* How a claim of a run ends, from best to worst. */
enum tc_outcome { TC_SHOWN = 0, TC_OPEN, TC_BROKEN, TC_OUTCOME_COUNT };

/* What a script reports of one of its own claims. Borrowed. */
struct tc_script_check {
    const char *name, *why; /* why: may be "" */
    enum tc_outcome outcome;
};

/* ---- the state of faults, for the oracles ---- */

/* The sets of faulty nodes. This is all that oracles know of an attack: they do not see scripts or injectors. */
struct tc_faults {
    struct tc_nodeset
        signed_for; /* the Byzantine set: identities that turncoat signed for, nodes that were twinned or wiped */
    struct tc_nodeset
        liveness; /* the faulty or unreachable set: the Byzantine set, nodes down, replicas with a faulty machine, a
                     minimum vertex cover of unhealed links, clients cut off from so many replicas that no reply is due
                     to them; all replicas before the global stabilisation time of a simulated network */
    struct tc_nodeset wiped;    /* those of both sets that have only lost their disk: they run their own program */
    struct tc_nodeset down;     /* not running, or paused */
    struct tc_nodeset joining;  /* those that are faulty or unreachable only because they have not finished joining */
    struct tc_nodeset missing;  /* replicas that lately lost messages sent to them; empty unless the run has claims */
    struct tc_nodeset hindered; /* replicas with a fault of a link to a correct replica; empty without claims, too */
    struct tc_nodeset disk_failed; /* replicas that got an injected disk error, until they start with a working disk */
    uint64_t healed_ns; /* when the last network or process fault ended; TC_NEVER_NS: one lasts; 0: there was none */
    uint64_t effective; /* number of faults that took effect so far */
    uint8_t kinds;      /* of the faults that the attack has asked for so far: bits of enum tc_fault_kind */
    bool active;        /* the attack may still cause faults */
    bool away; /* links that the attack cut and healed are still down, because their nodes have not reconnected yet */
    bool is_settling; /* a replica with a repaired machine is still faulty, but only briefly: the run can wait for it */
};

/* ---- observations ---- */

enum tc_observation_kind {
    TC_OBS_MESSAGE = 0, /* a message was sent, delivered or both */
    TC_OBS_EXECUTED,    /* a replica's execution line */
    TC_OBS_VIEW,        /* a replica entered a view (active: normal operation in it) or asks for one (!active) */
    TC_OBS_STABLE,      /* a replica has a stable checkpoint */
    TC_OBS_REQUESTED,   /* a client began an operation */
    TC_OBS_REPLIED,     /* a client accepted a result (f+1 matching), or timed out (ok = false) */
    TC_OBS_COMPLAINT,   /* a replica reports an error, e.g. a bad signature it received */
    TC_OBS_NODE_UP,     /* a process started */
    TC_OBS_NODE_EXIT,   /* a process ended */
    TC_OBS_LINK_UP,     /* a connection through the proxy is established on both sides */
    TC_OBS_LINK_DOWN,
    TC_OBS_SPLICED,  /* bytes that are no frame: the connection is passed through unframed from here on */
    TC_OBS_OVERFLOW, /* a bound was reached; `text` names it */
    TC_OBS_PHASE,    /* the run entered a phase */
    TC_OBS_FAULTS,   /* the set of faulty nodes changed */
    TC_OBS_NOTE,     /* a note of a script or of turncoat */
    TC_OBS_HALTED,   /* a node reports that it cannot continue, though its process still runs; `text` is its message */
    TC_OBS_BROKEN, /* an encrypted connection ended because a peer violated the transport protocol, or its handshake did
                      not complete (status TC_EUNREACHABLE); `text` gives the reason */
    TC_OBS_ACCUSED, /* a replica reports that a decided block contains evidence of misbehaviour */
    TC_OBS_MEMBER,  /* the validator set changed: a replica reports it, one observation for each member */
    TC_OBS_UNREAD, /* a node's log is missing or has no line that turncoat understands, so its facts are unknown; `text`
                      names the file and the reason */
    TC_OBS_PANICKED, /* a part of a node panicked, and the node continued without it; `text` is its log line */
    TC_OBS_BYPASS,   /* `node` has a connection that does not pass through turncoat; `text` names its other end */
    TC_OBS_CHECK,    /* a script reports on one of its own claims; `text` is its reason */
    TC_OBS_HISTORY,  /* a line about an operation of an outside client, with the client's own times; `text` is the line
                      */
    TC_OBS_FACT, /* a node reports something for the oracles of a family; `text` is a JSON object, or why none was read
                  */
    TC_OBS_DISK, /* turncoat discarded or damaged data of a node; `text` is the file's path as the node sees it */
    TC_OBS_TRANSACTION, /* a transaction of a chain has reached a stage at a node */
    TC_OBS_OUTAGE,      /* an event of an outage, or of the link from `node` to `peer` after it */
    TC_OBS_CLOCK,       /* a replica reports the time of a decision, or the attack has changed its clock; its id is 0 */
    TC_OBS_UNDECODED,   /* `node` sent `peer` bytes beside their link, which nothing decodes */
    TC_OBS_COUNT
};

enum tc_outage_event {
    TC_OUTAGE_BEGAN = 0,
    TC_OUTAGE_ENDED,
    TC_OUTAGE_LINK_BACK,
    TC_OUTAGE_LINK_LOST,   /* it did not come back in time */
    TC_OUTAGE_LINK_UNUSED, /* the same, but other links can take its place */
    TC_OUTAGE_DECIDED,     /* the cluster had no quorum, and decides again */
    TC_OUTAGE_EVENT_COUNT
};

/* What has happened to a file. */
enum tc_disk_change {
    TC_DISK_LOST = 0,  /* written bytes were not durable */
    TC_DISK_TORN,      /* the same, and the first part of the write was kept */
    TC_DISK_UNCREATED, /* its creation was not durable */
    TC_DISK_UNRENAMED, /* its renaming to this path was not durable */
    TC_DISK_UNREMOVED, /* its removal was not durable */
    TC_DISK_TRUNCATED,
    TC_DISK_FLIPPED,
    TC_DISK_RESTORED, /* it was put back to an earlier copy */
    /* A crash point: the node stands just before or just after a call that changes or syncs the file. */
    TC_DISK_BEFORE_CALL,
    TC_DISK_AFTER_CALL,
    TC_DISK_CHANGE_COUNT
};

/* What such a call does. */
enum tc_disk_call {
    TC_DISK_NO_CALL = 0,
    TC_DISK_WRITE,
    TC_DISK_SYNC,
    TC_DISK_CREATE,
    TC_DISK_TRUNCATE, /* also to a greater size */
    TC_DISK_RENAME,   /* the file is the new name */
    TC_DISK_REMOVE,
    TC_DISK_CALL_COUNT
};

/* The origin of an execution line. Lines that are not `executed` do not count as new executions. */
enum tc_execution_origin { TC_EXEC_EXECUTED = 0, TC_EXEC_REPLAYED, TC_EXEC_TRANSFERRED, TC_EXEC_TENTATIVE };

/* One operation inside an execution line. */
struct tc_operation {
    uint16_t client;
    uint64_t timestamp;
    uint8_t digest[TC_VALUE_SIZE]; /* of the request: equals the `value` of its REQUEST statement */
    bool fresh;                    /* false: a duplicate, answered from the reply cache, not applied */
};

/* The call of an operation on a key-value store, its return, or both. Keys and values are given by their hashes. */
struct tc_history_entry {
    uint64_t client;             /* hash of its name; a client has one operation in progress */
    uint64_t call_at, return_at; /* on the clients' clock, in any unit */
    uint64_t key, value, expected;
    uint64_t result; /* the value that was read; 0: none */
    char key_name[20], client_name[20];
    uint8_t code; /* enum tc_kv_code */
    bool has_call, has_return;
    bool is_unknown; /* it returned without an answer, and may still take effect */
    bool has_found, found;
};

/* A protocol-neutral fact about `node`. Borrowed: valid during the call that passes it. */
struct tc_observation { /* the first 64 bytes hold everything that a message needs */
    enum tc_observation_kind kind;
    uint16_t node; /* TC_OBS_MESSAGE: message->from if sent, else message->to */
    uint16_t peer;
    uint64_t time_ns;
    uint64_t id;          /* 1, 2, … within the run */
    uint32_t incarnation; /* process incarnation of `node`, from 1; 0 unknown */
    bool is_gap;          /* TC_OBS_SPLICED: bytes are missing in the capture, somewhere between gap_since_ns and now */
    bool not_carried; /* TC_OBS_OVERFLOW: turncoat ran out of a resource and therefore refused or cut a connection */
    bool is_cut;      /* TC_OBS_LINK_DOWN: turncoat reset the connection because its link is cut; not recorded */
    uint8_t asked;    /* the kinds of fault that the attack has asked for since the last observation; not recorded */
    uint64_t gap_since_ns;
    const char *text; /* complaint, note, overflow, spliced, log line of a crash; "" otherwise */
    union {
        struct {
            const struct tc_message *message;
            bool sent, delivered; /* both are true for a message that was forwarded unchanged and without delay */
        } message;
        struct {
            uint64_t view, sequence;
            struct tc_value value; /* digest of the batch; NIL for a null request */
            struct tc_value state; /* state digest after it; absent if not given */
            enum tc_execution_origin origin;
            const struct tc_operation *operations;
            uint32_t operation_count;
            bool is_shortened; /* the log shows only a part of the digest; `value` may have zeros for the rest */
            int64_t time_ns;   /* the time that the decision carries, since 1970; 0: none */
        } executed;
        struct {
            enum tc_verb verb; /* the fault that caused it */
            enum tc_disk_change change;
            uint64_t offset, bytes;
            enum tc_disk_call call; /* of a crash point. Only scripts get the members after it. */
            uint32_t unsynced;      /* changes of the node that a loss of power would undo now; up to 100 */
            bool is_exclusive;      /* the call creates the file with O_EXCL, as libraries do for temporary names */
            const char *program;    /* the name of the process */
        } disk;
        struct {                    /* of NODE_UP */
            enum tc_verb erased_by; /* what has changed its files since its last start; 0: nothing */
            enum tc_how joins_by;   /* TC_HOW_ANY: it is an ordinary start or restart */
        };
        struct {
            struct tc_value hash;
            uint64_t sequence; /* of the block that holds it; 0: none */
            uint32_t bytes;
            uint8_t stage;
        } transaction;
        struct {
            uint64_t view;
            bool active;
            uint64_t timeout_ns; /* the view timer now in force; 0 unknown */
        } view;
        struct {
            uint64_t sequence;
            struct tc_value state;
        } stable;
        struct {
            uint64_t sequence;                /* of the block */
            struct tc_value block;            /* its hash */
            const struct tc_message *message; /* the evidence: two votes, embedded. When read from a record: a message
                                                 that names only the accused node, or NULL */
            bool unchecked; /* turncoat could not verify that the evidence is in the block: only the node reports it */
        } accused;
        struct {
            uint64_t sequence; /* first sequence at which it is valid */
            uint64_t power;    /* voting power */
            uint32_t index, count;
            uint16_t node;          /* the replica that holds this key; TC_NODE_NONE: unknown */
            uint8_t public_key[32]; /* zero if the key has another scheme */
        } member;
        struct {
            uint64_t timestamp; /* the client's request number */
            struct tc_value digest;
            struct tc_slice operation;
            struct tc_slice result; /* replied */
            uint64_t latency_ns;    /* replied */
            bool ok;                /* replied: false if it timed out */
        } client;
        struct {
            int status;        /* exit code, or minus the signal; broken: the TC_E code */
            bool asked;        /* turncoat killed or stopped it; panicked: it was ending for that */
            bool is_endless;   /* the simulation ended it in an endless loop */
            bool is_disk_full; /* also of halted and panicked: turncoat found its state directory full */
            /* also of halted and panicked: where it failed ("FILE:LINE, in FUNCTION") and its own words, if its output
             * tells; else NULL or "". They are not recorded. */
            const char *place, *message;
            const char *found_id; /* broken with TC_EKEY: the id that the peer proved; else NULL. Not recorded. */
        } exit;
        struct {
            enum tc_run_phase phase;
        } phase;
        struct {
            const char *name;
            enum tc_outcome outcome;
        } check;
        struct {
            uint8_t kind;      /* enum tc_note_kind (notes.h) */
            const char *name;  /* of the table that a script hands over; NULL: none */
            const char *table; /* that table, as valid JSON on one line; NULL: none */
        } note;                /* also of an overflow */
        struct {
            enum tc_outage_event event;
            uint64_t began_ns, end_ns; /* of the outage */
            bool is_directed;          /* the link has a connection for each direction */
            /* The dials from `node` to `peer` since the outage began: their number, the last, and the longest pause. */
            uint64_t dials, dialled_ns, pause_ns;
        } outage;
        struct {
            uint64_t sequence;
            int64_t carried_ns, true_ns; /* since 1970: the decision's time, and turncoat's; 0: a change of the clock */
            bool is_wrong;               /* the clock, from now on */
        } clock;
        struct {
            uint64_t bytes;
            bool is_datagram; /* false: they are part of a stream to another port */
        } undecoded;
        struct tc_faults faults;
        struct tc_history_entry history;
    };
};

#endif
