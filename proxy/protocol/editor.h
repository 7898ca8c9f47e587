/* Changes to signers, signatures and embedded statements, in the same words for every protocol. A protocol provides a
 * struct tc_editor with what depends on its wire format; the rest works on the decoded fields.
 *
 * All functions return 0; TC_EUNSUPPORTED, with the reason in tc_edit.why, if the protocol or this message has no such
 * part; TC_ESCRIPT if a function of a protocol file failed; TC_ELIMIT; or an error of tc_fields_set if a field cannot
 * hold the new value. After an error the edit must not be used further. */
#ifndef TC_EDITOR_H
#define TC_EDITOR_H

#include "fields.h"
#include "protocol.h"

#define TC_EDIT_ENTRIES_MAX 256 /* signers of one certificate, and statements in place of one */

/* A message that is being changed. Its fields are written in place; its statements match them again after
 * tc_edit_commit. */
struct tc_edit {
    const struct tc_protocol *protocol;
    const struct tc_protocol_env *env;
    struct tc_arena *arena;
    struct tc_message m;
    const char *why; /* static */
};

/* A statement of another message, or with index 0 that message. Borrowed. */
struct tc_edit_source {
    const struct tc_message *m;
    uint32_t index;
};

/* What a statement was decoded from: a message, or else bytes. */
struct tc_origin_of {
    const void *base;
    struct tc_slice bytes;
};

/* Members change the fields and do not commit, unless stated otherwise. Each may be NULL: the protocol cannot. */
struct tc_editor {
    /* Whether messages of the kind `outer` can have statements of the kind `inner` in them, at any depth. */
    bool (*carries)(const struct tc_protocol *self, enum tc_kind outer, enum tc_kind inner);

    /* Names `node`, which need not be a member, as the signer of a statement. The signature stays. */
    int (*set_signer)(struct tc_edit *e, uint32_t index, uint16_t node);

    /* Makes a vote one of another phase. NULL: tc_protocol.relabel does that. */
    int (*set_phase)(struct tc_edit *e, enum tc_phase phase);

    /* Write the value or the epoch of the message. TC_ENOT_FOUND: no field is known to have it. */
    int (*set_value)(struct tc_edit *e, const struct tc_value *value);
    int (*set_epoch)(struct tc_edit *e, uint64_t epoch);

    /* Changes the signature so that it keeps its form and does not verify. */
    int (*spoil)(struct tc_edit *e);

    /* Signs with the key of tc_edit_stranger_seed, under the name that the message has. Commits. */
    int (*sign_as_stranger)(struct tc_edit *e);

    /* As tc_edit_set_signers, for a certificate that lists signers or signatures. TC_ENOT_FOUND: it is not one. */
    int (*set_signers)(struct tc_edit *e, uint32_t index, const uint16_t *signers, size_t count);

    /* The signers of a certificate without embedded votes. A threshold signature is the same for every quorum, so it
     * has the first quorum if it verifies, and else none. NULL: they are tc_statement.signers. */
    struct tc_nodeset (*list_signers)(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                      const struct tc_statement *s);

    /* Corrects `out`, the fields and the body of an embedded statement, where it stands in an envelope of its own.
     * NULL: such an envelope has the type of the message's. */
    void (*locate)(const struct tc_message *m, uint32_t index, struct tc_origin_of *out);

    /* Brings `value`, the field of an embedded statement or the envelope of a message, into the form of `present`.
     * TC_ENOT_FOUND: it has no other forms. */
    int (*convert)(struct tc_edit *e, struct tc_edit_source source, const struct tc_field_value *present,
                   struct tc_field_value *value);

    /* Makes the proposal's block a child of the block that the statement certifies; source.m NULL: of the first block,
     * with the certificate that this has. */
    int (*extend)(struct tc_edit *e, struct tc_edit_source certificate);

    /* Gives a proposal without requests those of another. */
    int (*set_requests)(struct tc_edit *e, const struct tc_message *source);

    /* Computes the value of a committed proposal from its block again. */
    int (*renew)(struct tc_edit *e);

    /* For a proposal whose block travels apart from it. open_block replaces e->m by a message that holds the block.
     * set_block makes the proposal name the block of such a message, with its hashes renewed. Both commit. */
    int (*open_block)(struct tc_edit *e);
    int (*set_block)(struct tc_edit *e, const struct tc_message *source);

    /* Signs an embedded statement as it is, with the key of its signer. A refusal changes nothing. */
    int (*sign_embedded)(struct tc_edit *e, uint32_t index);

    /* For a message whose row has inner signatures; `index` is below their count. verify_inner: as tc_protocol.verify.
     * make_inner: a signature of `node` (TC_NODE_NONE: the stranger) over the right bytes, or over others. */
    int (*get_inner)(struct tc_edit *e, uint32_t index, struct tc_slice *signature);
    int (*set_inner)(struct tc_edit *e, uint32_t index, struct tc_slice signature);
    int (*verify_inner)(struct tc_edit *e, uint32_t index);
    int (*make_inner)(struct tc_edit *e, uint32_t index, uint16_t node, bool is_over_other, struct tc_slice *signature);

    /* Signs such a message as `node`, but keeps the inner signatures that differ from those of `before` or were wrong
     * there. Commits. */
    int (*sign_around)(struct tc_edit *e, const struct tc_message *before, uint16_t node);

    /* The sender that the message names without a signature over it, or TC_NODE_NONE. NULL: links or signatures prove
     * the sender of each message. */
    uint16_t (*sender)(const struct tc_protocol *self, const struct tc_message *m);

    /* For messages that stand in bytes. type_at: the types that they may have, from index 0 until NULL. unpack: `type`
     * is NULL if none of these fits; TC_EMALFORMED. pack: in the form of `original`. NULL (all three): protobuf, of the
     * types of the rows. */
    const void *(*type_at)(const struct tc_protocol *self, size_t index);
    int (*unpack)(const struct tc_protocol *self, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                  struct tc_fields *out);
    int (*pack)(const struct tc_protocol *self, struct tc_fields fields, struct tc_slice original,
                struct tc_arena *arena, struct tc_slice *bytes);
    /* Removes a member together with its key, where the encoding has keys. May be NULL. */
    int (*omit)(struct tc_fields fields, const char *name, struct tc_arena *arena);
};

/* Decodes the frame, which must outlive the edit, into e->m; the link of e->m stays. */
int tc_edit_open(struct tc_edit *e, struct tc_slice frame);

/* Encodes the changed fields and decodes the result into e->m. */
int tc_edit_commit(struct tc_edit *e);

/* Sets e->why and returns TC_EUNSUPPORTED. */
int tc_edit_refuse(struct tc_edit *e, const char *why);

/* A copy of a signature with one bit changed, which is in the second number of ECDSA and Ed25519 in each of their
 * encodings. Data NULL: the signature is empty, or the arena full. */
struct tc_slice tc_edit_spoiled(struct tc_edit *e, struct tc_slice signature);

/* Reads the message's inner signature of this name, and sets its index. Of several with the name, it is the first that
 * the message has. */
int tc_edit_find_inner(struct tc_edit *e, const char *name, uint32_t *index, struct tc_slice *signature);

/* A secret that no member has; the same in every run. */
#define TC_STRANGER_SEED_SIZE 48
extern const uint8_t tc_edit_stranger_seed[TC_STRANGER_SEED_SIZE];

/* A keyring, in the scheme of e->env, in which `node` has the stranger's key. The caller frees it. NULL: no memory. */
struct tc_keyring *tc_edit_stranger_keys(const struct tc_edit *e, uint16_t node);

/* ---- embedded statements ---- */

/* The index of the next statement after `after` that stands directly in `carrier`; 0: there is none. Begin with
 * after = carrier. */
uint32_t tc_next_embedded(const struct tc_message *m, uint32_t carrier, uint32_t after);

/* A quorum in a message: a certificate, or the view changes or votes that another statement carries. */
struct tc_quorum {
    uint32_t index;    /* of the certificate, or of that statement */
    enum tc_kind kind; /* TC_KIND_CERTIFICATE: all statements in it are its entries; else those of this kind */
};

/* Whether the statement is a quorum, or carries one. */
bool tc_quorum_at(const struct tc_protocol *protocol, const struct tc_message *m, uint32_t index,
                  struct tc_quorum *out);

/* As tc_next_embedded, for the entries of the quorum. */
uint32_t tc_quorum_next(const struct tc_message *m, struct tc_quorum quorum, uint32_t after);

/* Leaves the quorum with the entries of these signers, in this order. One that has no entry gets a copy of the first
 * entry under its name. Commits. */
int tc_edit_set_signers(struct tc_edit *e, struct tc_quorum quorum, const uint16_t *signers, size_t count);

/* Puts `count` statements or messages in place of an embedded statement. Several calls before one commit must go from
 * higher to lower indices. */
int tc_edit_replace(struct tc_edit *e, uint32_t index, const struct tc_edit_source *sources, size_t count);

/* The field, and the element of it, that holds a statement. */
struct tc_place {
    struct tc_fields holder;
    const char *name;
    size_t element;
    struct tc_field_value value;
};

/* False: the statement is not in a field of its own, or is behind bytes that another statement's signature covers. */
bool tc_place_find(const struct tc_protocol *protocol, const struct tc_message *m, uint32_t index,
                   struct tc_place *out);

/* ---- editor_envelope.c: members for the reference protocols ---- */

int tc_envelope_set_signer(struct tc_edit *e, uint32_t index, uint16_t node);
int tc_envelope_sign_embedded(struct tc_edit *e, uint32_t index);
int tc_envelope_spoil(struct tc_edit *e);
int tc_envelope_sign_as_stranger(struct tc_edit *e);
int tc_envelope_set_signers(struct tc_edit *e, uint32_t index, const uint16_t *signers, size_t count);
int tc_envelope_set_requests(struct tc_edit *e, const struct tc_message *source);

#define TC_ENVELOPE_EDITOR                                                                                             \
    .set_signer = tc_envelope_set_signer, .spoil = tc_envelope_spoil,                                                  \
    .sign_as_stranger = tc_envelope_sign_as_stranger, .set_signers = tc_envelope_set_signers,                          \
    .set_requests = tc_envelope_set_requests, .sign_embedded = tc_envelope_sign_embedded

/* Writes a digest into the value field of the message. */
int tc_envelope_set_digest(struct tc_edit *e, const uint8_t digest[static TC_VALUE_SIZE]);

#endif
