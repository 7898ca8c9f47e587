/* The interface of a protocol: framing, decoding, the meaning of its messages, signing, and the rules that oracles
 * need. Implementations are listed in proxy/protocol/registry/protocols.def.
 *
 * The first argument of all functions is the protocol itself: one that is described at run time keeps its data around
 * this struct. The functions use no clock and no randomness of their own, but they need not be pure, although `self` is
 * const. A protocol may remember messages, members and failures until `reset`, so an answer may depend on earlier
 * calls, and each thread needs its own `clone`. It does no I/O itself, but may wait for the adapter that it was given.
 * Only a protocol without `reset` keeps no state. */
#ifndef TC_PROTOCOL_H
#define TC_PROTOCOL_H

#include "cluster.h"
#include "crypto.h"
#include "outside.h"
#include "powers.h"
#include "proxy/base/arena.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"
#include "transport.h"

#define TC_FRAME_PARTIAL    0
#define TC_FRAME_MALFORMED  (-1)
#define TC_PREAMBLE_PARTIAL (-2)

/* Consequence of a message lost on a link while the connection stays open. */
enum tc_loss {
    TC_LOSS_RETRANSMITTED,  /* the protocol retransmits it, within recovery_bound_ns */
    TC_LOSS_RESYNCHRONISED, /* sent again when the connection is re-established */
    TC_LOSS_FINAL           /* never sent again: such a drop is a fault that does not heal */
};

/* How a replica's votes restrict its later votes. */
enum tc_lock_rule {
    TC_LOCK_NONE = 0,
    TC_LOCK_COMMIT,    /* a commit vote locks its block: a later first vote is for a block that extends it, or that a
                          certificate of a later view justifies */
    TC_LOCK_TWO_CHAIN, /* a vote locks the grandparent of its block: likewise */
    TC_LOCK_ROUNDS,    /* a precommit locks its block: a later prevote at the same sequence number is for this block, or
                          for    one that a quorum prevoted for in the lock's view or since */
    TC_LOCK_CARRIED /* every later view change carries a certificate of the value committed, until a checkpoint covers
                       it */
};

/* A protocol's place in the commonly quoted comparison of message counts, which the report of a sweep checks. */
enum tc_quoted {
    TC_QUOTED_NOT = 0,
    TC_QUOTED_QUADRATIC, /* quoted as n² */
    TC_QUOTED_LINEAR,    /* quoted as 4n */
    TC_QUOTED_PIPELINED  /* the pipelined form of the linear one */
};

/* An operation on the key-value store that every reference protocol replicates. */
enum tc_kv_code { TC_KV_GET = 0, TC_KV_PUT, TC_KV_DELETE, TC_KV_COMPARE_AND_SWAP };

struct tc_kv_operation {
    enum tc_kv_code code;
    struct tc_slice key, value, expected; /* value: put, swap; expected: swap */
    bool is_unordered;                    /* a get that asks for an answer without consensus */
};

/* Its result. `found`: GET, DELETE: the key existed; PUT: the value was stored; COMPARE_AND_SWAP: it was swapped.
 * `value`: the value read by GET, or the present one if COMPARE_AND_SWAP failed (empty: none). */
struct tc_kv_result {
    bool found;
    struct tc_slice value;
};

#define TC_INNER_MAX 4 /* signatures of a message under its own, such as the seal of a commit */

/* A message type: its schema, and which body fields hold view, sequence and value (names from the .proto; NULL: no such
 * field). */
struct tc_message_row {
    uint32_t wire_type; /* the envelope's type number */
    const char *name;   /* the protocol's own name, e.g. "pre-prepare" */
    enum tc_kind kind;
    enum tc_phase phase;
    const void *descriptor; /* const ProtobufCMessageDescriptor * of the body */
    const char *view_field, *sequence_field, *value_field;
    bool is_signed;
    bool has_signers;  /* of a described protocol: the message lists the signers, or their signatures */
    bool is_placed;    /* of a described protocol: it has a sequence number, and a field at any depth holds the value */
    bool reads_value;  /* of a described protocol: its entry in `says` has a `value` */
    bool is_aggregate; /* its one signature is made of those of a quorum */
    bool is_handshake; /* it sets up a connection, so scripts do not get it */
    bool sent_once;    /* a lost one is sent again only on a new connection */
    uint8_t inner_count;
    const char *inner_names[TC_INNER_MAX]; /* of its inner signatures, innermost first */
};

/* Context of the protocol functions. Owned by the engine, the oracles or the replica; borrowed by the protocol. */
struct tc_protocol_env {
    const struct tc_cluster *cluster;
    struct tc_keyring *keys;
    /* The leader of a view; NULL: the protocol's own rotation. Simulations may override it. */
    uint16_t (*leader)(const struct tc_cluster *cluster, uint64_t view);
    const struct tc_powers *powers;     /* NULL: every replica has one vote */
    const struct tc_protocol *protocol; /* for what knows only its class (rpc.h); may be NULL */
    const struct tc_nodeset *byzantine; /* for justifiers: tc_faults.signed_for, as it changes; NULL: it is empty */
    bool is_passive;                    /* a log line may be observed before the messages that caused it */
};

/* What a run lends to a protocol that needs keys while it decodes or changes a message. */
struct tc_binding {
    const struct tc_protocol_env *env;
    void *ledger;
    bool (*record_signature)(void *ledger, uint16_t node); /* false: it is no traitor. NULL: there are none */
};

/* How to handle a frame that may belong to a message of several frames (a proposal and the parts of its block). */
enum tc_gather {
    TC_GATHER_PASS = 0, /* not part of one: forwarded alone, kept frames stay kept */
    TC_GATHER_KEEP,     /* the next part: kept */
    TC_GATHER_WHOLE,    /* the last part: with the kept frames it is one message */
    TC_GATHER_LOSE /* the kept frames cannot be completed: they are forwarded as they are, then this frame is handled
                      anew */
};

/* A protocol's state of the frames kept on one lane; zeroed: none. */
struct tc_gathering {
    uint64_t sequence, view;
    uint32_t kept, wanted; /* frames */
};

/* A breach of the protocol's rules, found by its justifier. `rule` is a short name ("commit-without-prepared"), `text`
 * a sentence for the report. */
struct tc_breach {
    uint16_t replica;
    const char *rule;
    const char *cause;   /* the kind of precondition that was not met; NULL: the rule says it all */
    const char *section; /* of the paper, e.g. "OSDI'99 §4.2" */
    char text[512];
    uint64_t time_ns;                 /* when it was sent or executed; 0: now */
    const struct tc_message *message; /* the message sent; NULL for an execution */
    const struct tc_statement *statement;
    uint64_t view, sequence; /* the slot concerned; sequence 0: that of the statement */
    bool is_evident;   /* what the replica was seen to send proves it, so no message that was not read can excuse it */
    bool needs_memory; /* the rule is about the replica's own earlier votes */
    bool binds_wiped;  /* the replica has lost its data, but needs no memory of its own votes to keep this rule */
};

typedef void tc_breach_fn(void *self, const struct tc_breach *breach);

/* Checks whether the rules allow each message that a replica sends, given what it sent before and all messages ever
 * offered to it. The latter may be more than the replica received, so there are no false alarms. The code is
 * independent of the replicas'. Memory is bounded by the window: statements that depend on forgotten messages are not
 * judged (counted in `unjudged`). */
struct tc_justifier; /* opaque, per protocol */

struct tc_justifier_ops {
    /* NULL if out of memory. `sink` is called for each breach, with `self`. env is borrowed for life. */
    struct tc_justifier *(*create)(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self);
    /* `replica` sent m on its own link. Call before `delivered` of the same message. Never fails. */
    void (*sent)(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
    /* m was offered to `replica`. `trusted`: the bytes are unchanged from m->from, a correct replica, so the signature
     * need not be verified. */
    void (*delivered)(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted);
    /* An observation reported by a replica: execution, view, stable checkpoint, or process start. */
    void (*observed)(struct tc_justifier *j, const struct tc_observation *observation);
    /* Numbers of statements judged and unjudged. `late`: the unjudged ones that may depend on messages from before the
     * observation began. */
    void (*counts)(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late);
    /* For a justifier that judges later than it is told (NULL: this one does not). set_time: the time of the calls that
     * follow. finish: the run has ended, and what was held back is judged. */
    void (*set_time)(struct tc_justifier *j, uint64_t now_ns);
    void (*finish)(struct tc_justifier *j);
    /* The name of a message without a description by which a step was not judged; NULL (returned, or this field): none.
     */
    const char *(*undescribed)(const struct tc_justifier *j);
    /* The number of steps that are not judged because the messages that must have led to them were not seen or read.
     * NULL: the justifier reports those as breaches. */
    uint64_t (*unexplained)(const struct tc_justifier *j);
    /* Whether the replica had a proposal, and voted in its view for a name that fits no proposal. `number` is the
     * sequence number of the first such vote, or its view if blocks form a chain. NULL: values have one name. */
    bool (*find_misnamed)(const struct tc_justifier *j, uint16_t replica, uint64_t *number);
    /* The names of the rules that are turned off; "": none. NULL (this field): none can be. */
    const char *(*off)(const struct tc_justifier *j);
    /* The index-th rule that is in force, and to how many steps it was applied. False: there are no more. NULL (this
     * field): the rules are not listed. */
    bool (*use)(const struct tc_justifier *j, size_t index, const char **name, uint64_t *applied);
    const char *unjudged; /* why statements are not judged that are not late; NULL: messages were no longer stored */
    bool misses_bad_certificates; /* it may let a step pass that rests on a bad certificate */
    void (*destroy)(struct tc_justifier *j);
};

/* Keying material of the TLS sessions of a connection (RFC 5705). `read` writes `len` bytes for the session on which a
 * message came, or for that on which it is forwarded. False: the connection has no such session. */
struct tc_exporter {
    void *self;
    bool (*read)(void *self, uint32_t conn, const char *label, struct tc_slice context, uint8_t *out, size_t len);
    uint32_t came, goes; /* `conn` of the two sessions */
};

/* Where the replicas tell their decisions. */
enum tc_decision_source {
    TC_DECIDED_BY_DRIVER =
        0, /* in a format that the driver knows, wherever the cluster file gives a log or an RPC address */
    TC_DECIDED_BY_NOTHING,
    TC_DECIDED_BY_LINES,    /* in lines of output, which are expected of every replica */
    TC_DECIDED_BY_ENDPOINT, /* in answers to an HTTP request */
    TC_DECIDED_BY_CALL,     /* in answers to a gRPC call */
    TC_DECIDED_BY_REPLIES   /* in their replies to clients */
};

struct tc_auditor;
struct tc_editor;
struct tc_unread;      /* auditor.h */
struct tc_own_oracles; /* oracles/facts/oracle.h */

struct tc_protocol {
    const char *name;    /* "pbft" */
    const char *summary; /* one line for `turncoat list` */
    const struct tc_message_row *rows;
    size_t row_count;
    enum tc_loss loss;
    const struct tc_transport_class *transport; /* for encrypted links; NULL: plain TCP */
    const struct tc_http_options *http;         /* for that transport; NULL: its defaults */
    const struct tc_link *link;                 /* its layers (proxy/wire/link/link.h); NULL: it names none */
    enum tc_decision_source decided_by;
    struct tc_protocol_files files;
    uint32_t key_schemes; /* bit set of enum tc_signature_scheme with which replicas sign; 0: not stated */

#define CAPABILITY(name) bool name;
#include "capabilities.def"
#undef CAPABILITY
    uint8_t first_round; /* the view with which each sequence number begins, 0 or 1; 0 unless `views_restart` */

    const char *view_word, *sequence_word;  /* the protocol's own terms ("round"); NULL: "view", "sequence" */
    const char *prepare_word, *commit_word; /* its names of these phases ("prevote"); NULL: "prepare", "commit" */
    const char *const *own_phases;          /* names of the phases from TC_PHASE_OWN on */
    uint8_t own_phase_count;
    const uint8_t *phase_order; /* its phases in the order of voting, ended by TC_PHASE_NONE; NULL: not stated */

    /* The frame at the start of `in`: its length with delimiter (> 0), TC_FRAME_PARTIAL if more bytes are needed,
     * TC_FRAME_MALFORMED if no frame can begin with these bytes or it would exceed tc_protocol_frame_max. Reads only
     * `in`. */
    int64_t (*frame)(const struct tc_protocol *self, struct tc_slice in);

    /* The bytes at the start of one direction of a connection that are no frame: their number, which may be 0;
     * TC_PREAMBLE_PARTIAL if more bytes are needed; TC_FRAME_MALFORMED. NULL: there are none. */
    int64_t (*preamble)(const struct tc_protocol *self, bool is_dialler, struct tc_slice in);

    /* For a message that is bound to its TLS session: the frame, in `arena`, that its sender would have sent on the
     * session on which it is forwarded. That makes no node a traitor, and no script sees the message. False: it is no
     * such message. NULL: there are none. */
    bool (*rebind)(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                   const struct tc_exporter *exporter, struct tc_arena *arena, struct tc_slice *frame);

    /* Why the latest call that returned TC_ESCRIPT failed: a function or program of the user's did. NULL (this field):
     * none returns that. */
    const char *(*failure)(const struct tc_protocol *self);

    /* Decodes one complete frame. On success fills envelope, sender, type, statements and `decoded` (frame is set,
     * from/to/conn/key/occurrence are left alone); memory is from `arena` or borrowed from `frame`. TC_EMALFORMED if it
     * does not decode (m then is an `other` without statements), TC_ELIMIT if it needs more than the arena or
     * TC_STATEMENTS_MAX. Signatures are not checked. */
    int (*decode)(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena, struct tc_message *m);

    /* Whether a message, decoded or not, is not understood; `out` then says what it is. See tc_protocol_find_unread,
     * which fills `out` for a message that does not decode first. NULL: that is all that can be said. */
    bool (*find_unread)(const struct tc_protocol *self, const struct tc_message *m, struct tc_unread *out);

    /* Decides whether `m` is part of a message of several frames, which scripts see as one. The protocol updates
     * `so_far`; the caller zeroes it when it forwards the kept frames. Called only for frames of traitors during the
     * attack. Gathered frames are decoded, encoded and forwarded together. NULL: every frame is a message. */
    enum tc_gather (*gather)(const struct tc_protocol *self, struct tc_gathering *so_far, const struct tc_message *m);

    /* For the first frame that `gather` keeps: the request, in `arena`, by which its receiver gets the others from the
     * sender. False, or NULL (this field): they come by themselves. */
    bool (*ask_for_rest)(const struct tc_protocol *self, const struct tc_message *first, struct tc_arena *arena,
                         struct tc_slice *frame);

    /* Sets signers that cannot be read from the bytes alone (where they hold an address, or only a signature), with
     * m->from and the keys of env. NULL: decode sets all signers. See tc_protocol_decode. */
    void (*attribute)(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_message *m);

    /* Encodes m's envelope and the (possibly changed) body of its first statement into a new frame in
     * `arena`. Signatures stay as they are. TC_ELIMIT if too large. */
    int (*encode)(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                  struct tc_slice *frame);

    /* The frame of a message whose envelope is embedded in `like`. TC_EUNSUPPORTED, TC_ELIMIT. NULL: `build`, then
     * `encode`, make it. */
    int (*wrap)(const struct tc_protocol *self, const struct tc_message *like, struct tc_fields envelope,
                struct tc_arena *arena, struct tc_slice *frame);

    /* A frame with several messages as frames with one each, `count` of them in `arena`. False: it holds one, or does
     * not decode. NULL: frames always hold one. */
    bool (*split)(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                  struct tc_slice **frames, size_t *count);

    /* Changes a script's frame, of `len` bytes, so that it fits the connection on which it goes: in place of
     * `replaced`, or of nothing ({NULL, 0}). NULL: frames fit everywhere. */
    void (*fit)(const struct tc_protocol *self, struct tc_slice replaced, uint8_t *frame, size_t len);

    /* The bytes at the start of a frame that stand for something else on the wire, such as the head of an HTTP call.
     * NULL: none. */
    size_t (*head)(const struct tc_protocol *self, struct tc_slice frame);

    /* The stream of a frame. A delayed frame holds up only those of its own stream. NULL: a connection is one. */
    uint32_t (*stream)(struct tc_slice frame);

    /* The name under which the link carries a frame, borrowed from it: a topic, the path of a call. NULL: none. */
    struct tc_slice (*path)(const struct tc_protocol *self, struct tc_slice frame);

    /* The node that a first frame names: 0, or TC_EMALFORMED if it is not a hello. */
    int (*hello)(const struct tc_protocol *self, const struct tc_message *m, uint16_t *node);

    /* Makes `node` the signer of m: sets sender and any field that names the signer, encodes, signs with its secret key
     * (and MACs if configured), decodes the result into `out`. TC_EKEY without its key. `fields` may have been changed
     * before. */
    int (*sign)(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                uint16_t node, struct tc_arena *arena, struct tc_message *out);

    /* Verifies the statement's signature. 0, also for types without one; TC_ESIGNATURE; TC_EKEY or another error if
     * that cannot be told. */
    int (*verify)(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_statement *s);

    /* Whether an inner signature of the statement is known to be wrong. Its signer has still made the statement, but a
     * receiver must not act on it. NULL: there are no inner signatures. */
    bool (*has_wrong_inner)(const struct tc_protocol *self, const struct tc_statement *s);

    /* True if the statement gives its value by another name; s->value is then absent until a proposal has that name.
     * Different names in one slot stand for different values. *name is absent if it cannot be compared. NULL: values
     * have one name. */
    bool (*read_name)(const struct tc_protocol *self, const struct tc_statement *s, struct tc_value *name);

    /* A second proposal for the same slot that correct replicas accept: unsigned, decoded into `out`. `hash` selects
     * one of the possible changes. `omit_requests`: propose an empty batch, so that a view change must follow if the
     * second proposal is decided. TC_EUNSUPPORTED with the reason in `err` if there is none. */
    int (*perturb)(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *proposal,
                   uint64_t hash, bool omit_requests, struct tc_arena *arena, struct tc_message *out,
                   struct tc_error *err);

    /* This vote, for that proposal's value, or for nothing if there is no proposal; unsigned, into `out`.
     * TC_EUNSUPPORTED: there are no votes for nothing. */
    int (*vote_for)(const struct tc_protocol *self, const struct tc_message *vote, const struct tc_message *proposal,
                    struct tc_arena *arena, struct tc_message *out);

    /* Writes the view, or the sequence number, into the decoded fields of m, where its row has no view_field or
     * sequence_field since that stands deeper or outside the body. TC_ENOT_FOUND: no field has it; other errors as
     * tc_fields_set. NULL: the rows name all such fields. */
    int (*set_place)(const struct tc_protocol *self, const struct tc_message *m, bool is_view, uint64_t number,
                     struct tc_arena *arena);

    /* m as a message of another type, `row` of the table, with the same body and signature: a receiver that accepts it
     * does not check that the signature covers the type. TC_EUNSUPPORTED: the types have different fields. NULL: as if
     * always. */
    int (*relabel)(const struct tc_protocol *self, const struct tc_message *m, uint32_t row, struct tc_arena *arena,
                   struct tc_message *out);

    /* A new unsigned message of the type with this name, all fields zero, into `out` (then change its fields and sign).
     * TC_ENOT_FOUND if there is no such type. */
    int (*build)(const struct tc_protocol *self, const char *type, struct tc_arena *arena, struct tc_message *out);

    /* A certificate (as this protocol's bytes in `out`) from votes of distinct signers. TC_EUNSUPPORTED if it has none.
     */
    int (*certificate)(const struct tc_protocol *self, const struct tc_message *const *votes, size_t count,
                       struct tc_arena *arena, struct tc_slice *out);

    uint16_t (*leader)(const struct tc_protocol *self, const struct tc_cluster *cluster, uint64_t view);

    /* The leader where it depends on the sequence number too. TC_NODE_NONE: only its proposals tell (leaders.h). NULL:
     * that of the view. */
    uint16_t (*proposer)(const struct tc_protocol *self, const struct tc_protocol_env *env, uint64_t view,
                         uint64_t sequence);

    /* Votes that make a certificate for any n and f. */
    uint32_t (*quorum)(const struct tc_protocol *self, const struct tc_cluster *cluster);

    /* The same for statements of one kind and phase: votes, view changes. 0, or NULL (this field): `quorum`. */
    uint32_t (*quorum_of)(const struct tc_protocol *self, const struct tc_cluster *cluster, enum tc_kind kind,
                          enum tc_phase phase);

    /* The power that makes such a certificate where the members have `total`. NULL: more than two thirds. */
    uint64_t (*quorum_power)(const struct tc_protocol *self, uint64_t total, enum tc_kind kind, enum tc_phase phase);

    /* The members that the protocol itself states for the epoch of `at`, or else for its sequence number. Valid until
     * the next call. NULL (returned, or this field): it states none, or the epoch is not known. See tc_powers_of. */
    const struct tc_power_set *(*members)(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                          const struct tc_statement *at);

    /* Replica-to-replica messages that one failure-free decision costs with n replicas (theory: 2n(n-1) for PBFT),
     * and by message in `by_row` (may be NULL): counts in the order of `rows`, self-messages excluded. */
    uint64_t (*cost)(const struct tc_protocol *self, uint32_t n, uint64_t *by_row);
    enum tc_quoted quoted;
    const char *quoted_part; /* the messages that the quoted figure counts; for TC_QUOTED_QUADRATIC and _LINEAR */

    /* The longest time until a correct cluster decides again after all faults have ended: the current view timer, f+1
     * doubled timers and protocol delays. */
    uint64_t (*recovery_bound_ns)(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                  uint64_t timeout_now_ns);

    const struct tc_justifier_ops *justifier; /* NULL: justification is not judged */
    /* Its rules as an expression in the words of lua/rules, from which probes derive their questions; NULL: none. */
    const char *rules;
    const struct tc_own_oracles *own_oracles; /* those of its families; NULL: it names none */
    /* JSON objects, or NULL: the words of its families by their names; its settings with their defaults. */
    const char *words, *settings;
    const char *setting_names; /* of a fork, in its nodes' files: a line USUAL=OWN for each that differs; NULL: none */
    const struct tc_editor *editor; /* changes signers and signatures (editor.h); NULL: scripts cannot */
    const struct tc_transactions_class *transactions; /* transactions.h; NULL: it has no mempool */

    enum tc_lock_rule lock;

    /* The parent of the block in a proposal; the block's digest is not checked. False: the proposal has no block. NULL:
     * the protocol has no chain of blocks. */
    bool (*parent)(const struct tc_protocol *self, const struct tc_message *proposal, struct tc_value *parent);
    /* The same where a proposal names its parent by that block's view, which is negative if it has none. */
    bool (*parent_view)(const struct tc_protocol *self, const struct tc_statement *proposal, int64_t *view);

    /* Whether unread traffic of this type (tc_undecoded_type) may hold proposals or votes. NULL: none does. */
    bool (*may_hold_votes)(const struct tc_protocol *self, const char *type);

    /* Read an operation and a result of a client's history; slices are borrowed from the bytes. TC_EMALFORMED. NULL
     * (both): the content of requests is unknown, and linearizability is not judged. */
    int (*operation)(const struct tc_protocol *self, struct tc_slice bytes, struct tc_kv_operation *out);
    int (*result)(const struct tc_protocol *self, struct tc_slice bytes, struct tc_kv_result *out);

    /* Forgets everything of an earlier run. The auditor then examines `audit_max` messages of each row. NULL: it keeps
     * no state. */
    void (*reset)(const struct tc_protocol *self, uint64_t audit_max);
    const struct tc_auditor *auditor; /* auditor.h; NULL: it does not examine itself */

    /* See tc_protocol_apply_settings and tc_protocol_set_groups. NULL: it has no settings; no groups. */
    int (*configure)(const struct tc_protocol *self, const struct tc_cluster *cluster, struct tc_error *err);
    int (*set_groups)(const struct tc_protocol *self, struct tc_cluster *cluster, struct tc_error *err);

    /* Lends it a run's keys and ledger, until `unbind` with the same env. NULL (both): it needs neither. */
    void (*bind)(const struct tc_protocol *self, const struct tc_binding *binding);
    void (*unbind)(const struct tc_protocol *self, const struct tc_protocol_env *env);

    /* Gives it the adapter to ask from now on; a zeroed one takes it away. NULL: it needs none. */
    void (*set_adapter)(const struct tc_protocol *self, struct tc_adapter adapter);

    /* Lends it the credentials of all replicas, until a call with NULL. Required with TC_DECIDED_BY_CALL. */
    void (*set_credentials)(const struct tc_protocol *self, const struct tc_credentials *replicas);

    /* A copy for another thread, which `free_clone` frees; NULL (returned): out of memory. NULL (both): all threads may
     * use this one. */
    struct tc_protocol *(*clone)(const struct tc_protocol *self);
    void (*free_clone)(struct tc_protocol *protocol);
};

/* Bytes of its longest frame. */
static inline size_t tc_protocol_frame_max(const struct tc_protocol *protocol)
{
    return protocol->has_large_frames ? TC_LARGE_FRAME_MAX : TC_FRAME_MAX;
}

/* Whether no row says what the statement's message is. */
static inline bool tc_protocol_is_unknown(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    return protocol->has_unknown_messages && s->type == 0;
}

/* Whether decisions can be expected, and seen, although no request is known to wait. */
static inline bool tc_protocol_expects_decisions(const struct tc_protocol *protocol)
{
    return (protocol->decides_always || protocol->may_hide_requests) && !protocol->hides_decisions;
}

/* Whether lines of its replicas' output can tell decisions. */
static inline bool tc_protocol_logs_decisions(const struct tc_protocol *protocol)
{
    return protocol->decided_by == TC_DECIDED_BY_DRIVER || protocol->decided_by == TC_DECIDED_BY_LINES;
}

/* Whether safety is judged by messages of this kind. */
static inline bool tc_kind_is_vital(enum tc_kind kind)
{
    return kind == TC_KIND_PROPOSE || kind == TC_KIND_VOTE || kind == TC_KIND_CERTIFICATE;
}

#define TC_PROTOCOLS_ADDED_MAX 64                            /* at run time: proxy/protocol/registry/registry.h */
#define TC_PROTOCOLS_MAX       (16 + TC_PROTOCOLS_ADDED_MAX) /* with the built-in ones */

/* All built-in protocols, ended by NULL. The first is the default. */
extern const struct tc_protocol *const tc_protocols[];

/* The protocol of that name, built-in or added, or NULL. */
const struct tc_protocol *tc_protocol_find(const char *name);

/* protocol->decode, then protocol->attribute. Set m->from before. Errors as decode. */
int tc_protocol_decode(const struct tc_protocol *protocol, const struct tc_protocol_env *env, struct tc_slice frame,
                       struct tc_arena *arena, struct tc_message *m);

/* Calls protocol->reset, if there is one. */
void tc_protocol_reset(const struct tc_protocol *protocol, uint64_t audit_max);

/* Applies the cluster's settings; call it before each run. TC_EUSAGE: the protocol lacks one of them. */
int tc_protocol_apply_settings(const struct tc_protocol *protocol, const struct tc_cluster *cluster,
                               struct tc_error *err);

/* Sets the groups of a cluster, if the protocol has any, and lowers its f to the largest of a group. TC_EUSAGE: a
 * function of the user's fails, or a group has no replica. */
int tc_protocol_set_groups(const struct tc_protocol *protocol, struct tc_cluster *cluster, struct tc_error *err);

/* The execution that a replica's reply tells, with TC_DECIDED_BY_REPLIES. False: `message` is no such reply. */
bool tc_protocol_read_reply(const struct tc_protocol *protocol, const struct tc_observation *message,
                            struct tc_observation *out);

/* For env->leader: the leader in cluster->leaders; for later views the rotation. */
uint16_t tc_protocol_dictated_leader(const struct tc_cluster *cluster, uint64_t view);

/* env->leader if set, else the protocol's. */
uint16_t tc_protocol_leader(const struct tc_protocol *protocol, const struct tc_protocol_env *env, uint64_t view);

/* cluster->quorum if set, else the protocol's rule. */
uint32_t tc_protocol_quorum(const struct tc_protocol *protocol, const struct tc_cluster *cluster);

/* The same for statements of one kind and phase. A certificate counts as its votes, a new view as its view changes. */
uint32_t tc_protocol_quorum_of(const struct tc_protocol *protocol, const struct tc_cluster *cluster, enum tc_kind kind,
                               enum tc_phase phase);

/* The name of a common phase or of one of the protocol's own; "" for TC_PHASE_NONE, "?" if it has no such phase. It
 * lives as long as the protocol, which may be NULL. */
const char *tc_protocol_phase_name(const struct tc_protocol *protocol, enum tc_phase phase);

/* The inverse; -1: there is no such phase. The common phases are found even if the protocol does not use them. */
int tc_protocol_phase_find(const struct tc_protocol *protocol, const char *name);

/* The place of a phase in the order of voting, 1 to TC_PHASE_COUNT - 1; 0 for TC_PHASE_NONE. Where that order is not
 * known, all phases have the same place. */
uint8_t tc_protocol_phase_rank(const struct tc_protocol *protocol, enum tc_phase phase);

/* What becomes of a lost message: the cluster file's word, or else the protocol's. `cluster` may be NULL. */
static inline enum tc_loss tc_protocol_loss(const struct tc_protocol *protocol, const struct tc_cluster *cluster)
{
    if (cluster && cluster->loses_for_good)
        return TC_LOSS_FINAL;
    return cluster && cluster->retransmits ? TC_LOSS_RETRANSMITTED : protocol->loss;
}

/* The largest f that n replicas tolerate: ⌊(n-1)/3⌋. */
uint32_t tc_protocol_faults_max(uint32_t n);

/* The number of faulty replicas that the cluster must tolerate: its f, but at most ⌊(n-1)/3⌋. A quorum q has to form
 * without the f silent replicas, and two quorums must share a correct one: n - f ≥ q and 2q - n > f, hence n > 3f. A
 * larger f in the configuration cannot be met by any protocol. */
uint32_t tc_protocol_bearable(const struct tc_cluster *cluster);

/* Fills m->key from the neutral fields of its first statement (or from its bytes if it has none),
 * so that a retransmission has the same key. */
void tc_message_set_key(struct tc_message *m);

#endif
