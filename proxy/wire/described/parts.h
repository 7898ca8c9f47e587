/* A decoded frame of a described protocol with all its parts, from which it can be encoded again. tc_message.parts
 * points to it. Everything is in the arena of the decode. */
#ifndef TC_PARTS_H
#define TC_PARTS_H

#include "described.h"
#include "proxy/base/bytes.h"
#include "proxy/protocol/fields_alloc.h"
#include "proxy/wire/http/call.h"
#include "value.h"

#include <string.h>

struct tc_parts_layer {
    struct tc_fields fields;
    struct tc_slice bytes; /* from which it was decoded */
};

struct tc_parts {
    struct tc_fields head;
    struct tc_http_call call;             /* of an HTTP transport; of a link with names only `path` */
    const struct tc_typed_message *named; /* by which a message of such a link is decoded; NULL: it is not */
    struct tc_fields prefix;
    struct tc_slice compressed; /* the payload as it came, if `payload` was decompressed; else empty */
    uint32_t row;               /* by the value of the type field; 0: none */
    uint32_t layer_count;
    void **slot; /* where the message of the first statement stands inside the last layer; NULL: it is that layer */
    const char *failure;          /* tc_described_failure */
    struct tc_arena *draft_arena; /* set if it was read as a draft (names.h), and that may make a difference */
    bool is_forged;               /* an attack made the frame */
    bool has_type;                /* the function `type` returned `type` */
    /* Up to here all is zeroed for each message; of the rest only what is used is set. */
    struct tc_slice frame, payload; /* payload: behind head and length, without trailer */
    struct tc_slice plain;          /* what the codec reads */
    struct tc_slice head_bytes, prefix_bytes;
    struct tc_field_value type;
    struct tc_statement first;                       /* most messages make one statement */
    struct tc_parts_layer layers[TC_LAYERS_MAX + 1]; /* and the one that the row names */
};

/* ---- frame.c: bytes ↔ payload ---- */

/* translate.c: the key `compressed`. The first replaces parts->payload by its plain bytes. The second does the reverse
 * to `payload`, which gets the bytes that came if it is unchanged. TC_EMALFORMED, TC_ELIMIT. */
int tc_parts_decompress(const struct tc_description *d, struct tc_arena *arena, struct tc_parts *parts);
int tc_parts_compress(const struct tc_description *d, const struct tc_parts *parts, struct tc_arena *arena,
                      struct tc_slice *payload);

/* tc_protocol.frame */
int64_t tc_described_frame(const struct tc_protocol *self, struct tc_slice in);

/* tc_protocol.preamble */
int64_t tc_described_preamble(const struct tc_protocol *self, bool is_dialler, struct tc_slice in);

/* tc_protocol.fit: a call's frame gets the stream of the one that it replaces. */
void tc_described_fit(const struct tc_protocol *self, struct tc_slice replaced, uint8_t *frame, size_t len);

/* tc_protocol.head: all of a call but its body. */
size_t tc_described_head(const struct tc_protocol *self, struct tc_slice frame);

/* tc_protocol.path of a call. */
struct tc_slice tc_described_path(const struct tc_protocol *self, struct tc_slice frame);

#define TC_LENGTH_VARINT_MAX 5 /* bytes of a length: more is longer than any frame */

/* Finds the payload of a frame and what stands around it. TC_EMALFORMED, TC_ELIMIT. */
int tc_parts_open(struct tc_described *p, struct tc_slice frame, struct tc_arena *arena, struct tc_parts *parts);
/* The frame with this payload, and the head as it is now. TC_ELIMIT, TC_EUSAGE, TC_ESCRIPT. */
int tc_parts_close(struct tc_described *p, const struct tc_parts *parts, struct tc_slice payload,
                   struct tc_arena *arena, struct tc_slice *frame);

/* ---- translate.c: payload ↔ plain bytes, by functions or the adapter ---- */

/* Sets parts->plain. TC_EMALFORMED, with parts->failure if the translator failed and did not just decline. */
int tc_parts_translate(struct tc_described *p, struct tc_arena *arena, struct tc_parts *parts);
/* The payload for these plain bytes, which are those of the parts' first layer. TC_ESCRIPT, TC_ELIMIT. */
int tc_parts_translate_back(struct tc_described *p, const struct tc_parts *parts, struct tc_slice plain,
                            struct tc_arena *arena, struct tc_slice *payload);

/* ---- failure.c: functions of the file, and their failures ---- */

/* Calls a function of the file. TC_ESCRIPT, whatever went wrong: the reason is kept as by tc_described_fail. */
int tc_described_ask(struct tc_described *p, int function, const struct tc_scope *scope, struct tc_arena *arena,
                     struct tc_answer *out);
/* Calls a function for a number, with p->scratch. False: it returned none, or failed, which leaves safety open. */
bool tc_described_ask_number(struct tc_described *p, int function, const struct tc_scope *scope, uint64_t *out);
/* Keeps a failure in p->last and, unless an attack made the bytes, in p->error. Returns TC_ESCRIPT. */
int tc_described_fail(struct tc_described *p, bool is_forged, struct tc_slice bytes, const char *part, const char *why);
/* The latest failure leaves safety open. */
void tc_described_doubt(struct tc_described *p);
/* The latest failure is the reason why this message was not read. Returns TC_EMALFORMED. */
int tc_parts_fail(const struct tc_described *p, struct tc_parts *parts, struct tc_arena *arena);

/* The scope of a function that reads `message`, which stands in these parts. */
struct tc_scope tc_parts_scope(const struct tc_parts *parts, struct tc_fields message);

/* The same for a statement, with its signer, place and value. It borrows the statement. */
struct tc_scope tc_statement_scope(const struct tc_statement *s);

/* ---- layers.c: payload ↔ messages ---- */

/* The row for the value of the type field, or for the remote method; 0: none. */
uint32_t tc_described_row(const struct tc_description *d, const struct tc_field_value *value, bool is_answer);

/* The term that chooses the row. */
static inline const struct tc_term *tc_described_chooser(const struct tc_description *d)
{
    return d->type.kind == TC_TERM_NONE ? &d->call_method : &d->type;
}

int tc_parts_read(struct tc_described *p, struct tc_slice frame, bool is_forged, struct tc_arena *arena,
                  struct tc_parts *parts);
/* The parts of a message that stands inside another one, as bytes or as the message of a layer. They have no frame, and
 * cannot be written. TC_EMALFORMED, TC_ELIMIT. */
int tc_parts_read_inner(struct tc_described *p, const struct tc_parts *outer, const struct tc_field_value *value,
                        struct tc_arena *arena, struct tc_parts *parts);
/* Errors as tc_parts_close. */
int tc_parts_write(struct tc_described *p, const struct tc_parts *parts, struct tc_arena *arena,
                   struct tc_slice *frame);

/* ---- split.c ---- */

/* Whether frames may hold several messages; and tc_protocol.split. */
bool tc_described_splits(const struct tc_description *d);
bool tc_described_split(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                        struct tc_slice **frames, size_t *count);

/* ---- path.c ---- */

/* Finds the fields of a path once for all messages; `message` is the type of the row's, NULL: not known. Returns the
 * first step whose type has no such field, or NULL. */
const struct tc_path_step *tc_path_resolve(const struct tc_description *d, struct tc_path *path, const void *message);

/* The message in which a path begins; `message` is the row's. Base NULL: there is none. */
static inline struct tc_fields tc_path_root(const struct tc_path *path, const struct tc_parts *parts,
                                            struct tc_fields message)
{
    if (path->root == TC_PATH_MESSAGE)
        return message;
    if (path->root == TC_PATH_LAYER && path->layer < parts->layer_count)
        return parts->layers[path->layer].fields;
    return path->root == TC_PATH_HEAD     ? parts->head
           : path->root == TC_PATH_PREFIX ? parts->prefix
                                          : (struct tc_fields){0};
}

/* The value at the end of a path; `message` is the row's. TC_ENOT_FOUND. */
int tc_path_get(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                struct tc_field_value *out);

/* Reads a number that stands where the path begins. False: it does not; tc_path_get finds what there is. Inline because
 * every message needs several. */
static inline bool tc_path_read_number(const struct tc_path *path, const struct tc_parts *parts,
                                       struct tc_fields message, uint64_t *out)
{
    int32_t word;
    message = tc_path_root(path, parts, message);
    if (!message.base || message.descriptor != path->direct_in || path->direct < TC_DIRECT_NUMBER)
        return false;
    const uint8_t *at = (const uint8_t *)message.base + path->direct_offset;
    if (path->direct == TC_DIRECT_NUMBER) {
        memcpy(out, at, sizeof *out);
        return true;
    }
    memcpy(&word, at, sizeof word);
    *out = path->direct == TC_DIRECT_INT32 ? (uint64_t)word : (uint32_t)word;
    return true;
}

/* The same for bytes. */
static inline bool tc_path_read_bytes(const struct tc_path *path, const struct tc_parts *parts,
                                      struct tc_fields message, struct tc_slice *out)
{
    ProtobufCBinaryData bytes;
    message = tc_path_root(path, parts, message);
    if (!message.base || message.descriptor != path->direct_in || path->direct != TC_DIRECT_BYTES)
        return false;
    memcpy(&bytes, (const uint8_t *)message.base + path->direct_offset, sizeof bytes);
    *out = (struct tc_slice){bytes.data, bytes.len};
    return true;
}

/* Bytes or text at the end of any path; empty if it is something else. TC_ENOT_FOUND. */
static inline int tc_path_get_bytes(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                                    struct tc_slice *out)
{
    struct tc_field_value value;
    if (tc_path_read_bytes(path, parts, message, out))
        return 0;
    const int rc = tc_path_get(path, parts, message, &value);
    if (rc == 0)
        *out = value.bytes;
    return rc;
}

/* Called with a value, and its element in the last list on the way to it. */
typedef void tc_path_visit_fn(void *self, uint32_t element, const struct tc_field_value *value);
/* Calls `each` with every value of a path with TC_PATH_EVERY in it. */
void tc_path_each(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                  tc_path_visit_fn *each, void *self);
/* Messages on the way that are absent are made. Errors as tc_fields_set. */
int tc_path_set(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                const struct tc_field_value *value, struct tc_arena *arena);

/* Whether the path passes a list without naming one element of it. */
bool tc_path_has_list(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message);

/* The path with `element` in place of TC_PATH_EVERY. */
struct tc_path tc_path_at(const struct tc_path *path, uint32_t element);

/* ---- wrapped.c ---- */

/* Decodes the message of JSON or MessagePack that a field holds. TC_ENOT_FOUND: the field is absent or empty;
 * TC_EMALFORMED, TC_ELIMIT. */
int tc_wrapped_get(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields outer,
                   struct tc_arena *arena, struct tc_parts_layer *inner);
/* Stores the new bytes of that message; an object was changed where it stands. Errors as tc_fields_set. */
int tc_wrapped_set(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields outer,
                   struct tc_slice bytes, struct tc_arena *arena);

/* ---- signature.c ---- */

/* The signature as its signer made it, or as text (tc_signing.in_text). `element`: which one, where there are several.
 * TC_ENOT_FOUND; TC_EMALFORMED: no signature looks so; TC_ELIMIT. */
int tc_signature_get(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                     uint32_t element, struct tc_arena *arena, struct tc_slice *signature);
/* Stores a signature, of 64 bytes where it has two fields. Errors as tc_fields_set. */
int tc_signature_set(const struct tc_signing *signing, const struct tc_parts *parts, struct tc_fields message,
                     struct tc_slice signature, struct tc_arena *arena);

/* ---- shape.c: which messages have a row, and which fields lead to such messages ---- */

struct tc_shape {
    const void *type;
    uint32_t row;  /* 0: none */
    bool has_rows; /* it has one, or a message inside it */
    uint32_t inner_count;
    struct tc_shape_field {
        const ProtobufCFieldDescriptor *field;
        struct tc_shape *shape;
    } * inner;
    struct tc_shape *next, *following; /* in its bucket; of those made together */
};

/* The shape of a type, made at the first call. NULL: no memory. */
const struct tc_shape *tc_shape_find(struct tc_described *p, const void *type);

/* ---- nested.c: values that are lists or messages ---- */

/* The digest of all fields of a message, whatever their order on the wire. */
void tc_value_read_message(struct tc_fields message, struct tc_value *out);
/* The value at the end of a path, with every element of the lists on the way for which it names none. A list of as many
 * bytes as a digest has is that digest, an empty one is NIL. TC_ENOT_FOUND. */
int tc_value_read_path(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                       struct tc_value *out);
/* Copies the list of bytes, signed or not, at the end of a path into the arena. TC_ENOT_FOUND: it is none; TC_ELIMIT.
 */
int tc_listed_get(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                  struct tc_arena *arena, struct tc_slice *bytes);
/* Replaces such a list, by signed bytes if it has some. Errors as tc_fields_set. */
int tc_listed_set(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                  struct tc_slice bytes, struct tc_arena *arena);
#define TC_LISTED_MIN 8 /* bytes of the shortest digest that is written as digits or as a list */

/* ---- items.c: what a row reads from a message, and what is unknown ---- */

/* A message and its row. */
struct tc_item_source {
    struct tc_described *p;
    struct tc_parts *parts;
    struct tc_arena *arena;
    struct tc_fields message;
    uint32_t row;
    bool counts;     /* in struct tc_reading: no attack made the message */
    bool is_unknown; /* set when an item that the row names could not be read */
};

/* A view, sequence number or epoch. False: the row names none, or it is unknown. */
bool tc_item_number(struct tc_item_source *from, enum tc_item item, uint64_t *out);
/* The value; it stays absent if the row names none, or it is unknown. */
void tc_item_value(struct tc_item_source *from, struct tc_value *out);
/* The parent of a proposal. False: it has none. */
bool tc_item_parent(struct tc_item_source *from, struct tc_value *out);
/* The row that applies to the message: from->row, or its variant for the phase; 0: none. */
uint32_t tc_item_row(struct tc_item_source *from);
/* Writes the value that chooses this row into the field of its phase. TC_EUNSUPPORTED: that is no field; other errors
 * as tc_fields_set. */
int tc_described_set_phase(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                           struct tc_arena *arena);
/* The signer or sender; TC_NODE_NONE: the message names none. */
uint16_t tc_item_node(struct tc_item_source *from, enum tc_item item);
/* Counts whether the field of an item was found. */
void tc_item_count(const struct tc_item_source *from, enum tc_item item, bool is_found);
/* Counts the type field of a message. Without a row (0), keeps its value and finds the rows that would fit. */
void tc_item_count_type(const struct tc_item_source *from);

/* ---- bitmap.c: signers as bits ---- */

/* The replicas with a set bit in the row's `signers`. TC_ENOT_FOUND; TC_EMALFORMED: it is no bitmap; TC_ELIMIT. */
int tc_bitmap_read(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                   struct tc_arena *arena, struct tc_nodeset *signers);
/* Sets these bits and clears the others; a bitmap grows as needed. Errors as above, and as tc_fields_set. */
int tc_bitmap_write(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                    const struct tc_nodeset *signers, struct tc_arena *arena);

/* ---- build.c: tc_protocol.build and .certificate; both TC_EUNSUPPORTED where the description lacks a part ---- */

int tc_described_build(const struct tc_protocol *self, const char *type, struct tc_arena *arena,
                       struct tc_message *out);
int tc_described_certificate(const struct tc_protocol *self, const struct tc_message *const *votes, size_t count,
                             struct tc_arena *arena, struct tc_slice *out);

/* ---- members.c: quorums, powers and epochs ---- */

struct tc_members *tc_members_new(void); /* NULL: out of memory; released with free */
void tc_members_clear(struct tc_members *members);
/* Where proposals have no sequence number, an epoch begins with the first decision of one of its proposals. */
void tc_members_decide(const struct tc_described *p, const struct tc_value *value, uint64_t sequence);
/* Learns at which sequence number the epoch of a replica's statement begins, once more than f replicas agree. */
void tc_members_note(struct tc_members *members, const struct tc_cluster *cluster, uint16_t replica,
                     const struct tc_statement *s);

/* tc_protocol.quorum, .quorum_of, .quorum_power and .members */
uint32_t tc_described_quorum(const struct tc_protocol *self, const struct tc_cluster *cluster);
uint32_t tc_described_quorum_of(const struct tc_protocol *self, const struct tc_cluster *cluster, enum tc_kind kind,
                                enum tc_phase phase);
uint64_t tc_described_quorum_power(const struct tc_protocol *self, uint64_t total, enum tc_kind kind,
                                   enum tc_phase phase);
const struct tc_power_set *tc_described_members(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                                const struct tc_statement *at);

/* ---- decode.c ---- */

int tc_described_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                        struct tc_message *m);
void tc_described_attribute(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_message *m);

/* Whether the statement has a signature of its own. A certificate that lists those of its signers has none: they belong
 * to the statements in it. */
bool tc_described_is_signed(const struct tc_description *d, const struct tc_statement *s);

/* The node with this name on the wire, or TC_NODE_NONE; and its name in the form of the present one (TC_ELIMIT). */
uint16_t tc_described_node(const struct tc_described *p, const struct tc_field_value *name);
int tc_described_name(const struct tc_described *p, uint16_t node, const struct tc_field_value *present,
                      struct tc_arena *arena, struct tc_field_value *out);

/* ---- change.c: new messages ---- */

int tc_described_encode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                        struct tc_slice *frame);
int tc_described_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                      uint16_t node, struct tc_arena *arena, struct tc_message *out);
int tc_described_verify(const struct tc_protocol *self, const struct tc_protocol_env *env,
                        const struct tc_statement *s);
int tc_described_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                         const struct tc_message *proposal, uint64_t hash, bool omit_requests, struct tc_arena *arena,
                         struct tc_message *out, struct tc_error *err);
int tc_described_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                          const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out);

bool tc_described_rebind(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                         const struct tc_exporter *exporter, struct tc_arena *arena, struct tc_slice *frame);

int tc_described_set_place(const struct tc_protocol *self, const struct tc_message *m, bool is_view, uint64_t number,
                           struct tc_arena *arena);

int tc_described_relabel(const struct tc_protocol *self, const struct tc_message *m, uint32_t row,
                         struct tc_arena *arena, struct tc_message *out);

/* ---- seen.c: proposals that votes refer to ---- */

struct tc_seen;

struct tc_seen_proposal {
    struct tc_value value;
    bool has_view, has_sequence, has_epoch;
    bool is_unplaced; /* it has no slot */
    uint64_t epoch, view, sequence;
    uint16_t signer;
    struct tc_slice frame; /* a copy; empty: it was too long to keep */
};

struct tc_seen *tc_seen_new(void);
void tc_seen_free(struct tc_seen *seen);
void tc_seen_clear(struct tc_seen *seen);
/* Remembers a proposal; the oldest ones are forgotten. Without memory it is not kept. */
void tc_seen_add(struct tc_seen *seen, const struct tc_seen_proposal *proposal);
/* The latest proposal with a value that begins with these bytes, or NULL. Valid until the next one is added. */
const struct tc_seen_proposal *tc_seen_find(const struct tc_seen *seen, struct tc_slice prefix);
/* Whether another value for the sequence number of `found` has the same first `len` bytes, 2 to TC_VALUE_SIZE. */
bool tc_seen_is_ambiguous(const struct tc_seen *seen, const struct tc_seen_proposal *found, size_t len);
/* The proposal that has `age` newer ones, or NULL; valid as long. */
const struct tc_seen_proposal *tc_seen_at(const struct tc_seen *seen, uint32_t age);
/* The latest proposal in the view, or NULL; valid as long. */
const struct tc_seen_proposal *tc_seen_in_view(const struct tc_seen *seen, uint64_t view);
/* The newest one of a member of the cluster's chosen group, in this view or (NULL) in any; or NULL. */
const struct tc_seen_proposal *tc_seen_of_group(const struct tc_seen *seen, const struct tc_cluster *cluster,
                                                const uint64_t *view);
/* The latest proposal with another value that is still kept whole, or NULL; valid as long. */
const struct tc_seen_proposal *tc_seen_other(const struct tc_seen *seen, const struct tc_value *value);
/* Records a decision. True if its sequence number, or a later one, was decided before any proposal was seen. */
bool tc_seen_note_decision(struct tc_seen *seen, uint64_t sequence);
/* The value for a shortened hash in a log: `proposed`, or the hash itself if that is absent. Equal hashes of a sequence
 * number get the same value, also if their proposal comes late or is forgotten. Absent: the sequence number is too old
 * for that, and so is its proposal. */
struct tc_value tc_seen_complete_decision(struct tc_seen *seen, uint64_t sequence, const struct tc_value *logged,
                                          const struct tc_value *proposed);
/* Whether proposals of this sequence number may have made room for newer ones. */
bool tc_seen_may_have_forgotten(const struct tc_seen *seen, uint64_t sequence);
/* Whether all proposals of a view were for one sequence number so far. False before the second view. */
bool tc_seen_once_a_view(const struct tc_seen *seen);

#endif
