/* Protocols that a user describes in a Lua file: from the description a struct tc_protocol is made at run time, so the
 * engine, scripts and oracles treat it like a built-in one. lua/host/config/protocol_*.c read the file and fill struct
 * tc_description; what the file computes by functions is asked through struct tc_functions.
 *
 *   frame → head, payload → plain → layers (a message, with a field for the bytes of the next one, …) → statements
 *
 * The plain bytes are the payload, unless the file's function `decode` or the user's adapter (adapter.h) translates it.
 * All of it also runs backwards: a changed message is encoded layer by layer.
 *
 * The protocol remembers recent proposals, as votes may name only their value. So it is not const inside, and each
 * thread needs its own (tc_protocol.clone). */
#ifndef TC_DESCRIBED_H
#define TC_DESCRIBED_H

#include "adapter.h"
#include "proxy/protocol/auditor.h"
#include "proxy/protocol/driver.h"
#include "proxy/wire/http/http.h"
#include "proxy/wire/keys/keys.h"
#include "proxy/wire/schema/codec.h"

#define TC_PATH_STEPS_MAX  8
#define TC_PATH_EVERY      UINT32_MAX /* every element of a repeated field */
#define TC_VALUE_NAMES_MAX 3          /* other names of a proposed value */
#define TC_LAYERS_MAX      6
#define TC_SAYS_MAX        200 /* rows of a description */

/* Where a path begins. */
enum tc_path_root {
    TC_PATH_MESSAGE = 0, /* the row's message */
    TC_PATH_HEAD,        /* "frame": the fields in front of the payload */
    TC_PATH_PREFIX,      /* "prefix": the message in front of the main one */
    TC_PATH_CALL,        /* "path": that of an HTTP call, or the name that a link gives a message */
    TC_PATH_LAYER        /* a message further out: `layer` */
};

/* What stands at the end of a path. */
enum tc_path_direct {
    TC_DIRECT_NONE = 0, /* to be found step by step */
    TC_DIRECT_BYTES,
    TC_DIRECT_NUMBER, /* of 64 bits; numbers are the last ones */
    TC_DIRECT_UINT32,
    TC_DIRECT_INT32
};

/* A field, perhaps of a nested message: "Block.QC.View", "Sigs[1].Signer", "Sigs[].Signer", "Signatures[signer]". */
struct tc_path {
    uint8_t root; /* enum tc_path_root */
    uint8_t layer, count;
    /* Of a number or bytes that always stand in the message in which the path begins: how and where they are read from
     * a message of the type `direct_in`. Found by tc_path_resolve. */
    uint8_t direct; /* enum tc_path_direct */
    uint32_t direct_offset;
    const void *direct_in;
    bool is_list;  /* a step has TC_PATH_EVERY */
    bool by_place; /* the same, and the first element is replica 0's, the second replica 1's … */
    struct tc_path_step {
        const char *name;         /* owned by the description */
        uint32_t element;         /* of a repeated field, from 0; TC_PATH_EVERY */
        bool has_element;         /* it is written with [ ] */
        const void *type, *field; /* where tc_path_resolve found it; NULL: it is found by its name */
    } steps[TC_PATH_STEPS_MAX];
};

/* How a neutral part of a message is found. */
enum tc_term_kind {
    TC_TERM_NONE = 0,
    TC_TERM_PATH,
    TC_TERM_FUNCTION,    /* computed by the file */
    TC_TERM_OF_VALUE,    /* that of the proposal with this value */
    TC_TERM_OF_CARRIER,  /* that of the statement in which it is embedded */
    TC_TERM_OF_SIGNATURE /* the signer, or the proposed value, for which a signature is valid */
};

struct tc_term {
    enum tc_term_kind kind;
    struct tc_path path;
    int function;
};

/* How statements are signed. */
struct tc_signing {
    bool given;
    bool is_common;    /* that of the whole protocol: messages without its field are not signed */
    bool by_adapter;   /* the user's program signs and verifies, and `form` is not used */
    bool is_aggregate; /* this one signature is made of those of a quorum */
    bool has_stranger; /* the adapter has a key that is no replica's */
    struct tc_signature_form form;
    struct tc_term over;   /* the signed bytes */
    struct tc_path into;   /* the field with the signature; a list: those of a certificate's signers */
    struct tc_path into_s; /* ECDSA in two fields: `into` has the number r, this one s; count 0: no */
    bool in_text, in_hex;  /* that field is text: base64, or hexadecimal digits */
    enum {
        TC_NUMBERS_BYTES = 0, /* how r and s of ECDSA are written */
        TC_NUMBERS_DECIMAL,
        TC_NUMBERS_JSON /* `into` holds the object {"R": …, "S": …}, or its text */
    } numbers;
    int fill; /* a function that sets what depends on other fields, before signing; 0: none */
};

/* Signers as one bit for each replica. */
struct tc_bitmap {
    enum {
        TC_BITS_NONE = 0, /* the signers are no bitmap */
        TC_BITS_LSB,      /* replica 0 is the lowest bit of the first byte or word */
        TC_BITS_MSB,      /* its highest bit */
        TC_BITS_BIG       /* the lowest bit of the last one */
    } order;
    bool in_text, in_hex; /* as in struct tc_signing; else a text has one character for each replica */
    uint8_t word_bits;    /* of an element, where the field is a list of numbers */
};

/* Statements that are embedded in another: an entry of `carries`. */
struct tc_carried {
    struct tc_path path; /* count 0: the message itself */
    uint32_t row;        /* 0: what stands there is read like a payload */
    struct tc_carried *next;
};

/* By which name a statement gives its value. Zeroed: by the value itself. */
struct tc_naming {
    int function; /* computes the name from a value */
    uint8_t name; /* 1 + an index of tc_description.value_names */
};

/* What a message says: a row of `says`. */
struct tc_saying {
    const char *key;  /* as written: a type's name, a remote method's, or a value of the type field */
    const char *call; /* the remote method as messages name it; NULL: the key is none */
    const void *type; /* the message type, which is a statement wherever it stands; NULL: by value */
    const void *body; /* by value: the type of the innermost layer; NULL: no further layer */
    bool is_answer;   /* by value, over HTTP: of the answer, not of the request */
    bool has_number;
    uint64_t number; /* the key as a number, also of an enum's name */
    struct tc_term view, sequence, value, signer;
    struct tc_term sender;  /* that of the description, for messages of this type */
    struct tc_path signers; /* certificates: a list, or a bitmap; count 0: none */
    struct tc_bitmap bitmap;
    struct tc_term epoch, parent;
    struct tc_term when; /* the row applies only if this is there */
    /* An entry with a `phase` is one row for each value of it. All have the same key, and the first stands for them. */
    struct tc_term phase;
    uint8_t variant_count; /* of the first: these rows; else 0 */
    const char *phase_key; /* the value for this row, as written */
    bool has_phase_number;
    uint64_t phase_number;
    struct tc_value null;        /* the value that means nil; absent: none */
    struct tc_carried *carried;  /* NULL: none */
    bool is_inline;              /* written in `carries`: no type or value of the type field chooses it */
    bool is_named, is_undecoded; /* the key is a name that the link gives; such messages are not decoded */
    bool is_handshake;           /* as in struct tc_message_row */
    bool is_hello;               /* the first message of a connection, which names its sender */
    int cost;                    /* a function for its messages in one decision; 0: none */
    struct tc_signing signing;
    const struct tc_inner *inner; /* inner.h; as many as tc_message_row.inner_count */
    uint8_t value_inner;          /* which of them tells a value of the kind TC_TERM_OF_SIGNATURE */
    bool recovers_signers;        /* the signatures in its list tell their signers */
    struct tc_naming named;
    const struct tc_term *names; /* of a proposal: one for each of tc_description.value_names; NULL: none */
    int vote_for; /* a function that makes a vote name another proposal; 0: its value is written into its field */
    int rebind;   /* a function that binds the message to the TLS session on which it is forwarded; 0: none */
};

enum tc_frame_kind {
    TC_FRAME_RAW = 0,    /* undecoded: the stream is passed in pieces */
    TC_FRAME_LENGTH,     /* a length of 1 to 8 bytes */
    TC_FRAME_VARINT,     /* a length in groups of seven bits */
    TC_FRAME_DELIMITED,  /* ends with given bytes */
    TC_FRAME_CONNECTION, /* one message a connection */
    TC_FRAME_FUNCTION,   /* as long as the function `size` says */
    TC_FRAME_VALUES,     /* values of JSON or MessagePack, one after the other */
    TC_FRAME_CALL,       /* of an HTTP transport: proxy/wire/http/call.h */
    TC_FRAME_PIECE       /* of a link with names: proxy/wire/link/piece.h */
};

struct tc_frame_shape {
    enum tc_frame_kind kind;
    uint32_t before, bytes; /* bytes in front of the length, and of the length */
    bool little_endian;
    int32_t adds;     /* the frame is this much longer than its length says, beside `before` and `bytes` */
    uint32_t trailer; /* bytes behind the payload, which belong to the frame */
    uint8_t end[4];   /* delimiter */
    uint32_t end_len;
    uint32_t preamble_bytes;         /* that the dialler sends before its first frame */
    int preamble, size, open, close; /* functions; 0: none */
};

/* A message and the field that holds the bytes of the next one. The type of the one behind the last of them is that of
 * its row (tc_saying.body). */
struct tc_layer_shape {
    const void *type; /* NULL: the encoding describes itself */
    struct tc_path next;
};

/* The type of messages with this value in a field of the head. */
struct tc_typed_message {
    const char *key; /* as written; a single character also stands for its number */
    uint64_t number;
    const void *type;
};

#define TC_TYPED_MESSAGES_MAX 32

/* What a function of the file is given: the numbers; or else the message or `text`, then `other`, then the context c.
 */
struct tc_scope {
    const struct tc_protocol_env *env; /* NULL while decoding */
    struct tc_fields message;          /* m */
    bool writable;
    bool has_other;      /* `other` is an argument, nil if it has no base */
    bool has_no_subject; /* the context is the only argument */
    bool packs;          /* a table that it returns is plain data, and no decision */
    bool is_forged;      /* an attack made the bytes, so a failure says nothing about the function */
    bool is_dialler;     /* c.is_dialler */
    bool is_answer;      /* c.is_answer */
    enum {
        TC_RESULT_ANY = 0,
        TC_RESULT_TRUTH,
        TC_RESULT_MEMBERS,
        TC_RESULT_HISTORY,
        TC_RESULT_FACTS
    } result;                  /* what it is to return */
    const uint64_t *powers;    /* a list of numbers[1] elements, as the argument behind the numbers; NULL: none */
    struct tc_fields envelope; /* c.envelope */
    struct tc_fields other;
    struct tc_fields head;                /* c.frame */
    struct tc_slice text;                 /* the first argument without a message */
    struct tc_slice bytes;                /* c.bytes: the message, frame or line as it came */
    struct tc_slice path;                 /* c.path */
    struct tc_slice digest;               /* c.value */
    struct tc_slice signature;            /* c.signature */
    const struct tc_statement *statement; /* c.view, c.sequence, and c.value without `digest`; or NULL */
    uint32_t row;                         /* of the message; 0: not known */
    uint64_t numbers[3];
    size_t number_count;
    uint64_t hash;                      /* for choices */
    const struct tc_value *value;       /* of the proposal that is changed; or NULL */
    const struct tc_exporter *exporter; /* c:export; NULL: not available */
    const struct tc_query *query;       /* c.next, c.time, c:sign …; NULL: not available */
    uint32_t incarnation;
    uint16_t node; /* c.node: the signer, or TC_NODE_NONE */
};

/* The state of a request for a replica's decisions. */
struct tc_query {
    bool has_next;
    uint64_t next;   /* the first sequence number that was not reported */
    uint64_t time_s; /* since 1970 */
};

/* What it returned. */
struct tc_answer {
    enum {
        TC_ANSWER_NONE = 0,
        TC_ANSWER_NUMBER,
        TC_ANSWER_BYTES,
        TC_ANSWER_FIELDS,
        TC_ANSWER_TABLE,
        TC_ANSWER_DECISION
    } kind;
    uint64_t number;
    struct tc_fields fields; /* a message; of a decision, its value if `base` is set */
    struct tc_slice bytes;   /* in the arena of the call; of TC_ANSWER_NONE: the reason, perhaps empty */
    struct tc_slice packed;  /* tc_scope.packs: its first or second result, if that is a table, as MessagePack */
    bool has_view, has_sequence, is_prefix;
    struct tc_slice suffix;              /* with is_prefix: the last bytes of the digest */
    uint8_t named;                       /* of a decision: as tc_naming.name */
    bool is_transferred, has_value;      /* of a decision; only one that came from a peer may lack its value */
    int64_t time_ns;                     /* of a decision, since 1970; 0: none */
    uint64_t view, sequence;             /* of a decision */
    struct tc_value state;               /* of a decision: the digest of the state after it */
    struct tc_answer *next;              /* another decision; NULL: no more */
    struct tc_observation *observations; /* members, clients' operations or facts, in the arena */
    size_t observation_count;
};

/* The quorums of a description: one for the votes of each phase, then these. */
enum { TC_QUORUM_VIEW_CHANGE = TC_PHASE_COUNT, TC_QUORUM_CHECKPOINT, TC_QUORUM_DEFAULT, TC_QUORUM_COUNT };

struct tc_described;
struct tc_rules;

/* The functions of a file. `call`: TC_ESCRIPT with the message; TC_ELIMIT. */
struct tc_functions {
    void *self;
    int (*call)(void *self, struct tc_described *protocol, int function, const struct tc_scope *scope,
                struct tc_arena *arena, struct tc_answer *out, struct tc_error *err);
    const char *(*name)(const void *self, int function); /* its entry: "says.Vote.value" */
    /* Gives the functions the cluster's settings. TC_EUSAGE: the file lacks one of them. */
    int (*configure)(void *self, const struct tc_cluster *cluster, struct tc_error *err);
};

/* Everything that a file describes. Texts and types belong to its maker, the protocol file. */
struct tc_description {
    const char *name, *summary;
    const char *path;                       /* of the file, from the root */
    const char *schemas;                    /* another folder with its schemas; "": none */
    struct tc_schema_file schema_files[64]; /* the first that were read */
    uint32_t schema_file_count;
    const struct tc_codec_class *codec;
    const struct tc_schema *schema;
    const struct tc_codec_class *head_codec; /* NULL: no fields in front of the payload */
    const struct tc_schema *head_schema;
    const void *head_type;
    struct tc_frame_shape frame;
    const struct tc_compression *compression; /* of each payload; NULL: none */
    enum { TC_PLAIN_PAYLOAD = 0, TC_PLAIN_BYTES, TC_PLAIN_TABLE, TC_PLAIN_ADAPTER } plain; /* what `decode` returns */
    int decode, encode;                                                                    /* functions; 0: none */
    /* Messages that stand behind a varint with their length each: a first one, then the main one. NULL: no. */
    const void *prefix_type;
    struct tc_term call_method; /* names the remote method that is called or answered */
    const void *(*method_type)(const struct tc_schema *schema, struct tc_slice method, bool is_answer);
    /* Where a field of the head decides which type the message has; others are passed on undecoded. None: always the
     * first layer's. */
    struct tc_term message_by;
    struct tc_typed_message messages[TC_TYPED_MESSAGES_MAX];
    uint32_t message_count;
    struct tc_layer_shape layers[TC_LAYERS_MAX];
    uint32_t layer_count;
    struct tc_term type; /* the value that chooses the row; none: by message type */
    struct tc_term sender;
    struct tc_saying says[TC_SAYS_MAX];
    struct tc_message_row rows[TC_SAYS_MAX + 1]; /* the same, and first "other" */
    uint32_t says_count;
    const char *own_phases[TC_PHASE_COUNT - TC_PHASE_OWN]; /* as in struct tc_protocol */
    uint8_t own_phase_count;
    uint8_t phase_order[TC_PHASE_COUNT];         /* empty: not stated */
    const char *value_names[TC_VALUE_NAMES_MAX]; /* the keys of `names` in proposals; NULL: no more */
    bool has_rounds;                             /* views restart with each sequence number */
    uint64_t first_round;                        /* tc_protocol.first_round */
    const struct tc_rules *rules;                /* NULL: none */
    /* What replicas are called on the wire: a number or a text for each; none: their own numbers. */
    bool has_names;
    enum { TC_KEY_NAMES_NONE = 0, TC_KEY_NAMES_ADDRESS, TC_KEY_NAMES_PUBLIC } key_names; /* in place of these */
    uint64_t name_numbers[TC_REPLICAS_MAX];
    struct tc_slice name_texts[TC_REPLICAS_MAX]; /* data NULL: the number */
    int quorums[TC_QUORUM_COUNT];                /* functions; 0: none */
    int power;                    /* a function of replica, epoch and n for the power of its vote; 0: none */
    int group_of;                 /* a function of replica and n for its group; 0: there are no groups */
    int epoch_of;                 /* a function of the sequence number; 0: none */
    bool has_epochs, has_weights; /* `power` depends on the epoch; it may be other than 0 and 1 */
    bool logs_members;            /* replicas report their members */
    int members, history, facts;  /* read those, clients' operations and facts from a line of output; 0: none */
    int leader, second;           /* functions; -1: none */
    int decided;                  /* reads a decision from a line of output; -1: none */
    bool leader_proposes;         /* the proposer of a view is its leader */
    const char *endpoint;         /* `decided` reads the answer to this HTTP path instead; NULL: lines */
    /* `endpoint` is a gRPC method whose answers are of this type: `request` makes the call's message, and may sign. */
    const void *endpoint_type;
    int request;
    struct tc_signature_form request_form;
    /* Patterns of files below a replica's `home`, for entries that the cluster file leaves out; NULL: none. */
    struct tc_home_files {
        const char *key, *public_key, *certificate, *certificate_key, *ca, *identity, *bls_key;
    } home;
    bool decided_by_reply;
    bool mentions_time;                       /* the file has the key `time` somewhere */
    bool is_model;                            /* its nodes print the lines of reference replicas */
    bool logs_once;                           /* each execution has one line */
    bool declares_always;                     /* decides = "always": replicas decide also without requests */
    bool gossips;                             /* replicas relay each other's messages */
    bool may_prefer_udp, authenticates_links; /* as in struct tc_protocol */
    bool backs_off;                           /* view timers have no limit */
    bool punishes;                            /* as in struct tc_protocol */
    bool is_standard;                         /* the adapter speaks the standard form */
    bool is_sparse;                           /* sequence numbers have gaps */
    bool reports_samples;                     /* sparse = "samples" */
    bool is_leaderless;                       /* leader = false */
    enum tc_loss loss;
    const struct tc_own_oracles *own_oracles; /* these three as in struct tc_protocol */
    const char *words, *settings;
    const struct tc_transport_class *transport;
    struct tc_http_options http;
    const struct tc_link *link; /* NULL: it names no layers */
    /* With TC_FRAME_PIECE: the patterns of the names whose messages are decoded. Type NULL: that of the first layer. */
    struct tc_typed_message named[TC_TYPED_MESSAGES_MAX];
    uint32_t named_count;
    struct tc_functions functions;
    const struct tc_auditor *auditor; /* says what the audits found in the words of the file */
    /* The same description for another thread, with functions of its own; the new protocol owns it. NULL: impossible.
     */
    struct tc_description *(*clone)(const struct tc_description *description);
    void (*free)(struct tc_description *description); /* of a clone */
};

/* What a row reads from its messages. */
enum tc_item {
    TC_ITEM_VIEW = 0,
    TC_ITEM_SEQUENCE,
    TC_ITEM_VALUE,
    TC_ITEM_SIGNER,
    TC_ITEM_SENDER,
    TC_ITEM_SIGNERS,
    TC_ITEM_EPOCH,
    TC_ITEM_PHASE,
    TC_ITEM_PARENT,
    TC_ITEM_CARRIES,
    TC_ITEM_OVER,
    TC_ITEM_INTO,
    TC_ITEM_COUNT
};

#define TC_NAMES_SIZE 256 /* bytes of a list of names, each followed by a newline; with the NUL */

/* How often one item was found. A message counts each time that it is decoded, unless an attack made it. */
struct tc_reading {
    uint64_t read, absent;
    uint64_t unknown;          /* in a form that is not read; or absent, where that cannot be taken for 0 */
    bool has_rival;            /* of a view that no message had: another field might be the view */
    uint8_t step;              /* of the path, that the first message without it lacked */
    char names[TC_NAMES_SIZE]; /* the fields that it had there */
    char sample[48];           /* the first form that was not read; "": none */
};

/* What was found out about the description by the messages of one row: see tc_described_audit. */
struct tc_audit {
    uint64_t messages;                   /* statements of this row */
    uint64_t encoded, identical;         /* messages that were encoded again; those that came out as they had come */
    uint64_t verified, refused, unknown; /* signatures: right, wrong, without a key */
    uint8_t wrong[24];                   /* the first bytes of the first message that came out otherwise */
    uint32_t wrong_len;
    struct tc_reading items[TC_ITEM_COUNT];
    uint64_t inner_verified[TC_INNER_MAX], inner_refused[TC_INNER_MAX];
    uint64_t resolved, unresolved; /* names of values: of a known proposal, of none */
    uint64_t unproposed;           /* 1 + the sequence number of a decision whose `named` fits no proposal; 0: none */
    uint64_t disowned;             /* unsigned messages that name another signer than their link's owner */
    char stray[48]; /* while the row has no message: a type without a row that has its fields; "": none */
};

#define TC_SHAPE_BUCKETS  64
#define TC_ROWS_BY_NUMBER 64

struct tc_described {
    struct tc_protocol base; /* first: a struct tc_protocol * is a pointer to the whole */
    const struct tc_description *description;
    struct tc_seen *seen;
    struct tc_names *names;                            /* names.h; NULL: values have one name */
    struct tc_signers *signers;                        /* signers.h */
    struct tc_binding binding;                         /* zeroed: none */
    bool recovers;                                     /* signers are found by their signatures */
    uint8_t rows_by_number[TC_ROWS_BY_NUMBER];         /* the row for a small value of the type field; 0: none */
    uint8_t plain_rows[TC_KIND_COUNT][TC_PHASE_COUNT]; /* embedded statements share their slots; 0: none */
    bool has_typed_rows;                               /* rows that are types of messages */
    struct tc_shape *shapes[TC_SHAPE_BUCKETS];         /* of the types seen so far: shape.c */
    struct tc_arena kept;                              /* for them */
    struct tc_arena scratch;                           /* of functions outside of a decode */
    struct tc_adapter adapter;                         /* set by its owner; zeroed: none runs */
    const struct tc_credentials *nodes;                /* one for each replica, borrowed; NULL: not known */
    /* Failures of functions and of the adapter; code 0: none. Those on bytes that an attack made are only in `last`. */
    struct tc_error last, error;             /* the latest one; the first one */
    struct tc_error failure;                 /* the first one that leaves safety open, whatever the message was */
    struct tc_error frame_error;             /* the first one that ended the framing of a connection */
    struct tc_answer *more;                  /* further decisions of the latest line, in its arena */
    struct tc_answer pending[4];             /* its other observations that were not taken yet */
    struct tc_audit audits[TC_SAYS_MAX + 1]; /* by row; 0: messages that no row describes */
    uint64_t audit_max;                      /* messages of a row that are audited; 0: none */
    struct tc_reading type;                  /* of the field that chooses the row */
    char strays[TC_NAMES_SIZE];              /* its values that have no row */
    struct tc_error decided_error;           /* the first one of `decided` for a line; code 0: none */
    struct tc_members *known;                /* quorums and members that were computed */
};

/* The description is borrowed for life. NULL: out of memory. */
struct tc_described *tc_described_new(const struct tc_description *description);
void tc_described_free(struct tc_described *protocol); /* safe on NULL */

/* Sets the capabilities that no entry of a protocol file changes. They assume the least about the program. */
void tc_described_set_capabilities(struct tc_protocol *protocol);

/* Forgets everything of an earlier run. `audit_max`: how many messages of each row are examined (tc_described_audit).
 */
void tc_described_reset(struct tc_described *protocol, uint64_t audit_max);

/* Applies the cluster's settings; call it before each run. TC_EUSAGE: the protocol lacks one of them. */
int tc_described_configure(struct tc_described *protocol, const struct tc_cluster *cluster, struct tc_error *err);

/* The described protocol behind `protocol`, or NULL for a built-in one. */
struct tc_described *tc_described_of(const struct tc_protocol *protocol);

/* Examines a message that was just decoded: is it the same when it is encoded again, are its signatures right? A
 * description that fails here must be mended before a replica is accused. */
void tc_described_audit(struct tc_described *protocol, const struct tc_protocol_env *env, const struct tc_message *m);

/* The key of an item in a row: "view", "sign.over". Static. */
const char *tc_described_item_key(enum tc_item item);

/* The term with which a row reads an item; of kind TC_TERM_NONE if it has none. */
struct tc_term tc_described_term(const struct tc_saying *says, enum tc_item item);

/* Whether a message of this row had the item, or one of another row that names the same field for it. */
bool tc_described_has_read(const struct tc_described *protocol, uint32_t row, enum tc_item item);

/* Examines a frame that does not decode. */
struct tc_undecoded tc_described_undecoded(const struct tc_described *protocol, struct tc_slice frame);

/* The failure of a function or of the adapter by which something vital of a decoded or undecoded message was not read;
 * NULL: none. Valid as long as the message. */
const char *tc_described_failure(const struct tc_message *m);

/* Sets the groups of a cluster by the protocol's file, if that has any, and lowers its f to the largest of a group.
 * TC_EUSAGE: the file's function fails, or a group has no replica. */
int tc_described_groups(const struct tc_protocol *protocol, struct tc_cluster *cluster, struct tc_error *err);

#define TC_QUORUM_WARNING_SIZE 320

/* Says which quorum is so small that two of them need not share a correct replica of this cluster, or is no number of
 * its replicas. Returns `text`; NULL: none is. */
const char *tc_described_quorum_warning(struct tc_described *protocol, const struct tc_cluster *cluster,
                                        char text[static TC_QUORUM_WARNING_SIZE]);

/* Whether messages can be made from nothing: protobuf in frames that hold no bytes of unknown meaning. */
bool tc_described_can_build(const struct tc_description *d);

/* Whether the adapter decodes or signs for it. */
bool tc_described_needs_adapter(const struct tc_description *d);

/* What keeps attacks from changing messages, or from making a vote name another proposal; NULL: nothing. Static. */
const char *tc_described_cannot_change(const struct tc_description *d);
const char *tc_described_cannot_vote(const struct tc_description *d);

/* The phase with this name, common or the file's own; -1: there is none. A row has one phase: an entry of `says` that
 * reads its phase from a field is several rows with the same key. */
int tc_described_phase(const struct tc_description *d, const char *name);
bool tc_described_has_phase(const struct tc_description *d, int phase); /* whether a type of message has it */

/* Whether a row of this kind has a view or a sequence number. */
bool tc_described_has_slots(const struct tc_description *d, enum tc_kind kind);

/* Asks replicas over HTTP what they decided (tc_description.endpoint). */
extern const struct tc_rpc_class tc_described_endpoint;
/* The same by one gRPC call with an answer for each decision. */
extern const struct tc_rpc_class tc_described_call;

/* Reads a decision from a line of the output of the replica out->node, in its out->incarnation. 1: `out` is an
 * execution, or what `members` or `history` read; 0: the line says nothing. */
int tc_described_line(struct tc_described *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err);

/* The driver that reads decisions in the way that the description gives. Never NULL; it is static. */
const struct tc_driver *tc_described_driver(const struct tc_description *description);

#endif
