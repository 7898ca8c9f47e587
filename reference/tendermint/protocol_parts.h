/* Functions of tc_tendermint, shared by the files protocol*.c. */
#ifndef TC_TENDERMINT_PROTOCOL_PARTS_H
#define TC_TENDERMINT_PROTOCOL_PARTS_H

#include "protocol.h"
#include "proxy/protocol/base.h"
#include "proxy/protocol/fields_alloc.h"
#include "wire.h"

/* Types of rows for parts without an envelope of their own. */
#define TC_TENDERMINT_TYPE_COMMIT   64
#define TC_TENDERMINT_TYPE_EVIDENCE 65

extern const struct tc_justifier_ops tc_tendermint_justifier;

/* The row with that wire type, -1 if there is none. */
int tc_tendermint_row(uint32_t wire_type);

/* Documented in struct tc_protocol. */
uint16_t tc_tendermint_find_proposer(const struct tc_protocol *self, const struct tc_protocol_env *env, uint64_t round,
                                     uint64_t height);
int tc_tendermint_message_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                                 struct tc_message *m);
int tc_tendermint_message_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                  const struct tc_message *proposal, uint64_t hash, bool omit_requests,
                                  struct tc_arena *arena, struct tc_message *out, struct tc_error *err);
int tc_tendermint_message_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                                   const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out);
int tc_tendermint_message_certificate(const struct tc_protocol *self, const struct tc_message *const *votes,
                                      size_t count, struct tc_arena *arena, struct tc_slice *out);

extern const struct tc_editor tc_tendermint_editor;

#endif
