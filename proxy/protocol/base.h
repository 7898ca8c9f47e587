/* Shared implementation of struct tc_protocol for the reference protocols: they use the same envelopes, requests and
 * replies, and rotate their leaders. What differs is in each protocol's folder. Errors are those of struct tc_protocol:
 * TC_EMALFORMED, TC_ELIMIT (the arena is full), TC_EKEY, TC_ESIGNATURE. */
#ifndef TC_PROTOCOL_BASE_H
#define TC_PROTOCOL_BASE_H

#include "protocol.h"
#include "proxy/base/arena.h"
#include "wire.h"

#define TC_PARENT_NONE 0xffffu /* parent of the first statement, which is not embedded */

/* ---- a list of statements, while a message is decoded ---- */

struct tc_statements {
    struct tc_arena *arena;
    struct tc_statement *items;
    uint32_t count, room;
};

/* Appends a statement without signer, view, sequence or value. Returns its index, or TC_ELIMIT. Growth moves the list:
 * keep indices, not pointers. */
int tc_statements_add(struct tc_statements *list, uint32_t parent);
/* The same, with the type of `row` of the protocol (-1: none) and these fields, which may be NULL. */
int tc_statements_add_row(struct tc_statements *list, uint32_t parent, const struct tc_protocol *protocol, int row,
                          const void *fields);

void tc_statement_set_view(struct tc_statement *s, uint64_t view);
void tc_statement_set_sequence(struct tc_statement *s, uint64_t sequence);

/* Sets the value; a digest of the wrong length leaves it absent. */
void tc_statement_set_value(struct tc_statement *s, ProtobufCBinaryData digest);

/* Sets the conflict key from the type, `major` and `minor`; call after the value is set. A statement without value has
 * no key, as it cannot conflict. */
void tc_statement_set_slot(struct tc_statement *s, uint64_t major, uint64_t minor);

/* The same for proposals and votes, from view and sequence. Most messages are one of these, so the key costs one mix
 * only. */
void tc_statement_set_place(struct tc_statement *s);

/* Copies signer, body and signature (or MACs) from the envelope. */
void tc_statement_set_envelope(struct tc_statement *s, const Wire__Envelope *envelope);

/* Sets value and conflict key of a client's request; call after the signer is set. */
void tc_statement_set_request(struct tc_statement *s, const Wire__Request *request);

/* ---- messages ---- */

/* The same, then unpacks the envelope. */
int tc_envelope_open(struct tc_message *m, struct tc_slice frame, struct tc_arena *arena, Wire__Envelope **envelope);

/* Ends decoding: marks m as decoded, with these statements. */
void tc_envelope_close(struct tc_message *m, Wire__Envelope *envelope, const struct tc_statements *list,
                       const struct tc_message_row *rows);

/* tc_protocol.frame, .encode, .hello, .build, .sign, .relabel and .verify. */
int64_t tc_envelope_frame(const struct tc_protocol *self, struct tc_slice in);
int tc_envelope_encode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                       struct tc_slice *frame);
int tc_envelope_hello(const struct tc_protocol *self, const struct tc_message *m, uint16_t *node);
int tc_envelope_build(const struct tc_protocol *self, const char *type, struct tc_arena *arena, struct tc_message *out);
int tc_envelope_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                     uint16_t node, struct tc_arena *arena, struct tc_message *out);
int tc_envelope_relabel(const struct tc_protocol *self, const struct tc_message *m, uint32_t row,
                        struct tc_arena *arena, struct tc_message *out);
int tc_envelope_verify(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_statement *s);

/* ---- changed messages ---- */

/* Decodes the frame of a new message into `out`, with link and connection of `like` (NULL: none). */
int tc_envelope_decode_new(const struct tc_protocol *self, struct tc_slice frame, const struct tc_message *like,
                           struct tc_arena *arena, struct tc_message *out);

/* The requests of a proposal. */
struct tc_batch {
    Wire__Envelope **requests;
    size_t count;
    uint8_t *digest; /* TC_VALUE_SIZE bytes: the proposal's value with this batch */
};

/* Makes an unsigned copy of m with another body and batch (NULL: the batch of m). */
int tc_envelope_remake(const struct tc_protocol *self, const struct tc_message *m, const ProtobufCMessage *body,
                       const struct tc_batch *batch, struct tc_arena *arena, struct tc_message *out);

/* Computes the value of a proposal with this body and the requests of `envelope`. */
typedef int tc_batch_digest_fn(const Wire__Envelope *envelope, const ProtobufCMessage *body, struct tc_arena *arena,
                               uint8_t *digest);

/* Finds a batch that gives the proposal another value: the same requests in an order drawn from `hash` or, if that is
 * impossible or omit_requests is set, an empty batch. TC_EUNSUPPORTED: the batch is empty already; TC_ELIMIT. */
int tc_envelope_other_batch(const struct tc_message *proposal, const ProtobufCMessage *body, tc_batch_digest_fn *digest,
                            uint64_t hash, bool omit_requests, struct tc_arena *arena, struct tc_batch *out);

/* ---- rules ----
 * The rules that oracles and justifiers check against. Replicas have their own copy of leader, quorum and timeouts
 * (reference/replica/base.h) on purpose: an oracle that shared code with the replica it checks could not detect a
 * mistake in it. Change both when the protocol changes. */

/* tc_protocol.leader: round robin. tc_protocol.quorum: ⌈(n+f+1)/2⌉. */
uint16_t tc_protocol_in_turn(const struct tc_protocol *self, const struct tc_cluster *cluster, uint64_t view);
uint32_t tc_protocol_majority(const struct tc_protocol *self, const struct tc_cluster *cluster);

/* tc_protocol.recovery_bound_ns: the current timer, then one timer for each of `leaders` that may fail in turn and for
 * each dictated leader, doubled every time up to the cap. One more initial timer accounts for protocol delays. */
uint64_t tc_protocol_recovery_ns(const struct tc_cluster *cluster, uint64_t timeout_now_ns, uint32_t leaders);
/* tc_protocol.cost where a leader sends each type of proposal, and each replica each type of vote, to all others. */
uint64_t tc_protocol_cost_all_to_all(const struct tc_protocol *self, uint32_t n, uint64_t *by_row);

#endif
