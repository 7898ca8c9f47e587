/* Shared by the files that run a model's nodes. */
#ifndef TC_MODEL_INTERNAL_H
#define TC_MODEL_INTERNAL_H

#include "model.h"
#include "proxy/base/arena.h"

#define TC_MODEL_TYPES_MAX  64 /* messages and parts; describe.lua has the same limits */
#define TC_MODEL_FIELDS_MAX 32 /* of one type */

/* In the order of KINDS in describe.lua. */
enum tc_field_kind {
    TC_MODEL_NUMBER = 1,
    TC_MODEL_BYTES,
    TC_MODEL_BOOLEAN,
    TC_MODEL_PART,
    TC_MODEL_MESSAGE,   /* an envelope */
    TC_MODEL_AGGREGATE, /* the signers of messages that have the fields of their holder */
    TC_MODEL_SIGNATURES /* theirs, in the next field */
};

/* A field's number on the wire is its index + 1; so is a message's type. */
struct tc_model_type {
    char name[TC_NAME_MAX];
    bool is_message;
    uint32_t field_count;
    struct tc_model_field {
        char name[TC_NAME_MAX];
        enum tc_field_kind kind;
        bool is_list, is_optional;
        const struct tc_model_type *type; /* of a part, message or aggregate */
    } fields[TC_MODEL_FIELDS_MAX];
};

struct tc_model {
    struct tc_replica_class class; /* first: the registry's pointer to it is one to the whole */
    const struct tc_sandbox *box;  /* that describes it */
    struct tc_model_boxes boxes;
    bool has_clients;
    uint32_t type_count;
    struct tc_model_type types[TC_MODEL_TYPES_MAX];
    struct tc_bug_row bugs[TC_PROTOCOL_BUGS_MAX + 1]; /* their texts stay in the registry of `box` */
    struct tc_replica *idle;                          /* nodes that were destroyed, for reuse */
};

/* A node. Its sandbox and buffers outlast it, since a hunt makes thousands of nodes a second. */
struct tc_replica {
    struct tc_model *model;
    struct tc_replica_config config;
    struct tc_sandbox *box;
    struct tc_replica *next_idle;
    volatile bool is_in_step; /* a signal handler reads it */
    bool has_failed;
    uint64_t deadline_ns;
    struct tc_arena arena; /* what the outputs of a step point to */
    struct tc_output *outputs;
    size_t output_count, output_size;
    uint8_t *bytes; /* what is being encoded; nested encodings append to it, and cut it again */
    size_t len, size;
    char failure[200], place[160];
};

/* ---- node.c ---- */

extern const struct tc_replica_class tc_model_class;
void tc_model_free_idle(struct tc_model *model);

/* All functions below run inside a protected call, and raise on errors. */

/* ---- codec.c ---- */

/* Appends to node->bytes. */
void tc_model_put(lua_State *L, struct tc_replica *node, const void *bytes, size_t len);
void tc_model_put_varint(lua_State *L, struct tc_replica *node, uint64_t number);

/* Reads a varint and advances `in`. False: there is none. */
bool tc_model_take_varint(struct tc_slice *in, uint64_t *number);

/* Appends the table at `index` as the fields of this type. */
void tc_model_encode(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int index);

/* Pushes the message of this type with the fields of the table at `index`, signed by the node. */
void tc_model_sign(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int index);

/* Pushes the message in an envelope. TC_EMALFORMED, or with `verifies` TC_ESIGNATURE: nothing is pushed. */
int tc_model_decode(lua_State *L, struct tc_replica *node, struct tc_slice envelope, bool verifies);

/* ---- records.c ---- */

/* Pushes the key at `index` and the value behind it as bytes. Such strings may be joined to one record. */
void tc_model_pack(lua_State *L, struct tc_replica *node, int index);

/* Pushes the first key of a record, its value, and the bytes of both, and advances `record`. False: it is corrupt. */
bool tc_model_unpack(lua_State *L, struct tc_replica *node, struct tc_slice *record);

/* ---- host.c ---- */

/* Pushes the table of C functions that node.lua gets. */
void tc_model_push_host(lua_State *L, struct tc_replica *node);

/* Adds an observation of this kind to the step's outputs, for the caller to complete. */
struct tc_observation *tc_model_observe(lua_State *L, struct tc_replica *node, enum tc_observation_kind kind);

#endif
