/* Shared by the files that read a protocol file. */
#ifndef TC_PROTOCOL_READ_H
#define TC_PROTOCOL_READ_H

#include "lua/host/families/family.h"
#include "lua/host/models/model.h"
#include "protocol_file.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/wire/described/described.h"
#include "scenario_read.h"

#include <limits.h>

#define TC_DEFAULTS_COUNT 7

#define TC_FUNCTIONS_MAX 256

/* A protocol file in memory, with the state of its functions. `description` is first, so that a clone can be freed by
 * it. */
struct tc_protocol_file {
    struct tc_description description;
    struct tc_script script; /* a sandbox with the fields of messages, and no attack */
    struct tc_arena texts;   /* names and keys of the description */
    struct tc_schema *schema, *head_schema;
    char lua_dir[TC_PATH_MAX], path[PATH_MAX];
    char beside[PATH_MAX]; /* another folder with schemas; "": none */
    bool has_beside;       /* a schema was read there */
    char name[TC_NAME_MAX], summary[512];
    int function_count; /* in the registry's table of functions */
    struct tc_protocol_function {
        const char *name;   /* its entry in the file */
        uint32_t exhausted; /* calls that used up their budget */
    } functions[TC_FUNCTIONS_MAX + 1];
    int vote_for;                 /* of the rows of votes that have none of their own; 0: none */
    const void *type_names;       /* the enum of the type field; NULL: it is none */
    struct tc_value null;         /* of the rows that do not say otherwise */
    struct tc_signing signing;    /* of the rows that do not say otherwise */
    char where[256];              /* leads to the table that is read, for errors: "says.Vote."; "": the whole file's */
    struct tc_registry_row row;   /* with the replicas that `replicas` names; zeroed: none */
    struct tc_model *model;       /* NULL: the file is no model */
    struct tc_families *families; /* NULL: it names none */
    struct tc_arena judging;      /* of a call of their handlers */
    char settings[TC_SETTINGS_SIZE];

    struct tc_protocol_mark *marks; /* a list in `texts`; NULL: no entry is unconfirmed */

    double defaults_s[TC_DEFAULTS_COUNT]; /* in the order of protocol_defaults.c; 0: not given */

    struct tc_described *protocol; /* made from the description; NULL: a clone's is its owner's */
    struct tc_fork *fork;          /* NULL: the file extends no protocol. Else `protocol` only serves its functions */
    struct tc_protocol *made_protocol; /* the one of these two that the file stands for */
    struct tc_decoded change;          /* what a function of the file writes to */
    struct tc_decoded made;            /* the same, in messages that it decoded itself */
    struct tc_bytes packed;            /* a table that a function returned */
    struct tc_described *asked;        /* the protocol that asks at present */
    const struct tc_scope *scope;
    struct tc_arena *arena;
    struct tc_protocol_file *next; /* of the files that were read */
};

/* ---- protocol_defaults.c ---- */

/* Reads the key `defaults`. */
void tc_protocol_defaults(struct tc_reader *r, struct tc_protocol_file *file, int table);

/* ---- protocol_file.c ---- */

/* Reads a file alone: its protocol is not added to the known ones. Errors as tc_protocol_file_load. */
int tc_protocol_file_open(const char *lua_dir, const char *path, const char *beside, struct tc_protocol_file **out,
                          struct tc_error *err);
void tc_protocol_file_free(struct tc_protocol_file *file); /* safe on NULL */

/* ---- protocol_fork.c ---- */

/* Reads the table of a file with `extends`. */
void tc_protocol_fork(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* Makes the protocol of any open file. Free file->protocol before the file. NULL: out of memory. */
struct tc_protocol *tc_protocol_file_make(struct tc_protocol_file *file);

/* ---- protocol_model.c ---- */

/* Makes the table on top, a model, that of a protocol file. Errors as tc_model_open. */
int tc_protocol_model(struct tc_protocol_file *file, struct tc_error *err);
/* tc_functions.configure */
int tc_protocol_configure(void *self, const struct tc_cluster *cluster, struct tc_error *err);

/* ---- protocol_says.c ---- */

/* `key` of the table that is read, as errors name it: "says.Vote.view". */
struct tc_protocol_key {
    char text[320];
};
struct tc_protocol_key tc_protocol_key(const struct tc_protocol_file *file, const char *key);

/* Reads the path of a field at `text`: "Block.View", "Sigs[].Signer", "frame.sender", "path". */
bool tc_protocol_path(struct tc_reader *r, struct tc_protocol_file *file, const char *key, const char *text,
                      struct tc_path *path);
/* Reads `key` of the table: the path of a field, or a function. */
void tc_protocol_term(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key,
                      struct tc_term *term);
/* Keeps the function on top, which is popped, and returns its number. `key` names it in errors. */
int tc_protocol_function(struct tc_reader *r, struct tc_protocol_file *file, const char *key);
/* Keeps the function under `key` of the table; 0: there is none. */
int tc_protocol_entry(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key);
/* Reads `null` of the table. */
void tc_protocol_null(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_value *null);
/* Where an entry stands: in `says` (NULL), or in `carries`. */
struct tc_protocol_inline {
    const void *type; /* of the messages there; NULL: not known */
    bool is_same;     /* it reads the message of its carrier */
};
/* Reads the entry on top, except for its `carries`; file->where leads to it. Returns its first row, 0 after an error.
 */
uint32_t tc_protocol_saying(struct tc_reader *r, struct tc_protocol_file *file, const char *key,
                            const struct tc_protocol_inline *in);
/* Reads `says`. */
void tc_protocol_says(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* A text that lives as long as the file. */
const char *tc_protocol_text(struct tc_reader *r, struct tc_protocol_file *file, const char *text);

/* Records an error for a member of a made table (length { … }, vote("prepare", { … })) that is not in `scope`. */
void tc_protocol_keys(struct tc_reader *r, int table, const char *path, const char *what, enum tc_api_scope scope);

/* ---- protocol_carries.c ---- */

/* Reads `carries` of the entry at `table`, with the first row `row`; file->where leads to it. */
void tc_protocol_carries(struct tc_reader *r, struct tc_protocol_file *file, int table, uint32_t row);
/* For the short forms in `rules`, after `says` was read; `key` is named in errors, behind file->where. The first makes
 * that entry of the table the `parent` of proposals that have none. The second makes `path`, in the rows of the kind
 * `carrier` that have such a field, hold statements of the first row of the kind `carried`. */
void tc_protocol_set_parent(struct tc_reader *r, struct tc_protocol_file *file, const char *key, int table);
void tc_protocol_set_carries(struct tc_reader *r, struct tc_protocol_file *file, const char *key, const char *path,
                             enum tc_kind carrier, enum tc_kind carried);

/* ---- protocol_marks.c ---- */

/* If the entry at `table` has `unconfirmed`, stores in it the line of the Lua code that is making it. */
void tc_protocol_locate_mark(lua_State *L, int table);
/* Reads `unconfirmed` of the entry at `table`, which has the rows from `row` to the latest. */
void tc_protocol_read_marks(struct tc_reader *r, struct tc_protocol_file *file, int table, uint32_t row);
/* unconfirmed(function): a table with the function and the line of the call. */
int tc_protocol_mark_function(lua_State *L);
/* Reads the function `leader` of the file at `table`, and its mark. Returns the function's number; -1: none. */
int tc_protocol_read_leader(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* tc_auditor.find_mark */
const char *tc_protocol_find_mark(const struct tc_protocol *self, uint32_t roles, const char *rule);

/* ---- protocol_members.c ---- */

/* Reads `quorum`, `powers`, `members` and `epochs`, after `says`. */
void tc_protocol_members(struct tc_reader *r, struct tc_protocol_file *file, int table);

/* ---- protocol_phases.c ---- */

/* Makes the latest row one for each entry in `phases` of the table, if it has a `phase`. */
void tc_protocol_variants(struct tc_reader *r, struct tc_protocol_file *file, int table);

/* The phase with this name, which becomes one of the file's own if it is new. `path` leads to it, for errors. */
enum tc_phase tc_protocol_phase(struct tc_reader *r, struct tc_protocol_file *file, const char *path, const char *name);
/* Makes the names in `phases` of the table known. */
void tc_protocol_phase_names(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* Makes the list at `list` the order of voting, unless the file has stated one. Call it after `says` was read. */
void tc_protocol_phase_order(struct tc_reader *r, struct tc_protocol_file *file, const char *path, int list);

/* ---- protocol_fields.c ---- */

/* The type of a row's messages; NULL: the encoding describes itself, or the type is chosen for each message. */
const void *tc_protocol_row_type(const struct tc_description *d, const struct tc_saying *says);
/* The field at the end of a resolved path; NULL: not known. A `const ProtobufCFieldDescriptor *`. */
const void *tc_protocol_last_field(const struct tc_path *path);
/* Finds the fields of a path that begins in a message of this type. `key` is named in errors. */
void tc_protocol_resolve_path(struct tc_reader *r, const struct tc_protocol_file *file, const char *key,
                              struct tc_path *path, const void *message);
/* Finds the fields that `layers` and `type` name, and those of a row. */
void tc_protocol_resolve_layers(struct tc_reader *r, struct tc_protocol_file *file);
void tc_protocol_resolve_row(struct tc_reader *r, struct tc_protocol_file *file, struct tc_saying *says);

/* ---- protocol_schema.c ---- */

/* Reads `schema`. */
void tc_protocol_schema(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* Reads the list at `table`, of at most `max` texts, which live as long as the file. Returns their number. */
size_t tc_protocol_strings(struct tc_reader *r, struct tc_protocol_file *file, int table, const char **out, size_t max);

/* ---- protocol_scheme.c ---- */

/* Reads `sign` of the table at `table`. */
void tc_protocol_signing(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_signing *signing);
/* Reads the kind of signature that the table of ed25519, ecdsa, rsa, bls or hmac stands for. */
void tc_protocol_scheme(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_signature_form *form);

/* Reads the table of a scheme at `sign`; its `into` only with `has_field`. */
void tc_protocol_read_signing(struct tc_reader *r, struct tc_protocol_file *file, int sign, bool has_field,
                              struct tc_signing *signing);

/* ---- protocol_inner.c ---- */

/* Reads `inner`, `names` and `named` of the entry at `table`, whose terms, signing and row->kind are set. */
void tc_protocol_inner(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_saying *says,
                       struct tc_message_row *row);
/* Records an error if a name of values is used that no proposal defines. */
void tc_protocol_check_names(struct tc_reader *r, const struct tc_description *d);
/* A name of values as in tc_naming.name; 0: there is none. */
uint8_t tc_protocol_find_name(const struct tc_description *d, const char *name);
/* The index of a row's inner signature; -1: there is none. */
int tc_protocol_find_inner(const struct tc_message_row *row, const char *name);

/* ---- protocol_signers.c ---- */

/* The cluster and keys for the function that runs; NULL: there are none. */
const struct tc_protocol_env *tc_protocol_context_env(const struct tc_protocol_file *file);
/* c:sign, c:verify, c:recover, c:address, c:key and c:replica */
int tc_protocol_context_sign(lua_State *L);
int tc_protocol_context_verify(lua_State *L);
int tc_protocol_context_recover(lua_State *L);
int tc_protocol_context_address(lua_State *L);
int tc_protocol_context_key(lua_State *L);
int tc_protocol_context_replica(lua_State *L);

/* ---- protocol_frame.c ---- */

/* Reads `schema`, or what takes its place: `decode` and `encode`, or the adapter. */
void tc_protocol_encoding(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* Whether the value at `index` is adapter { … }. */
bool tc_protocol_is_adapter(struct tc_reader *r, int index);
/* Reads `frame` and `link`; and `message`, `prefix` and `layers`. */
void tc_protocol_frame(struct tc_reader *r, struct tc_protocol_file *file, int table);
void tc_protocol_layers(struct tc_reader *r, struct tc_protocol_file *file, int table);

/* The remote method with this name, or the only one whose name ends so, as messages name it. NULL: there is none. */
const char *tc_protocol_method(const struct tc_protocol_file *file, const char *name);

/* Finds the enum of the type field: rows may name its values. */
void tc_protocol_type_names(struct tc_reader *r, struct tc_protocol_file *file);

/* ---- protocol_decided.c ---- */

/* Keeps the function of the value at `index`, which stands under `key`, if that is log(…); else returns 0. */
int tc_protocol_log(struct tc_reader *r, struct tc_protocol_file *file, int index, const char *key);
/* Reads `decided`. */
void tc_protocol_decided(struct tc_reader *r, struct tc_protocol_file *file, int table);

/* ---- protocol_library.c, protocol_context.c ---- */

/* Adds what protocol files have beside scripts to the environment on top. */
void tc_protocol_open_api(lua_State *L);
/* Makes the context c, and pushes it. */
void tc_protocol_context_open(lua_State *L);
void tc_protocol_context_push(lua_State *L);

#define TC_PROTOCOL_PRELUDE "protocol_prelude.lua"

static inline struct tc_protocol_file *tc_protocol_file_of(lua_State *L)
{
    return (struct tc_protocol_file *)((char *)tc_script_of(L) - offsetof(struct tc_protocol_file, script));
}

/* The string at `arg`, charged by its length; raises if it is none. */
struct tc_slice tc_protocol_check_bytes(lua_State *L, int arg);

/* ---- protocol_encode.c ---- */

/* The Lua functions encode(m, options) and without(fields, options). */
int tc_protocol_encode(lua_State *L);
int tc_protocol_without(lua_State *L);

/* ---- protocol_facts.c ---- */

/* Reads `history` and `facts`. */
void tc_protocol_history(struct tc_reader *r, struct tc_protocol_file *file, int table);
/* Adds the table at `index` to out->observations, if it is a fact. `count`: how many facts there can be in all. */
bool tc_protocol_take_fact(lua_State *L, int index, size_t count, struct tc_answer *out);
/* Makes observations of what the running function `members`, `history` or `facts` returned at `index`. Raises if it is
 * wrong. */
void tc_protocol_take_facts(lua_State *L, int index, struct tc_answer *out);

/* ---- protocol_pack.c ---- */

/* The table at `index` as MessagePack, in the arena. Raises if it holds anything but numbers, strings, booleans and
 * such tables, or is too large. */
struct tc_slice tc_protocol_pack(lua_State *L, int index, struct tc_arena *arena);

/* ---- protocol_call.c ---- */

#define TC_PROTOCOL_STEPS UINT64_C(1000000) /* of one call, beside those for the bytes of its message */

/* For the file's families. */
struct tc_family_owner tc_protocol_owner(struct tc_protocol_file *file);

/* tc_functions.call and .name */
int tc_protocol_call(void *self, struct tc_described *protocol, int function, const struct tc_scope *scope,
                     struct tc_arena *arena, struct tc_answer *out, struct tc_error *err);
const char *tc_protocol_function_name(const void *self, int function);

/* protocol_audit.c */
extern const struct tc_auditor tc_protocol_file_auditor;

#endif
