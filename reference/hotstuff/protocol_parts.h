/* Functions of tc_hotstuff and tc_chained_hotstuff, shared by the files protocol*.c. Each variant has its own table of
 * messages, self->rows. */
#ifndef TC_HOTSTUFF_PROTOCOL_PARTS_H
#define TC_HOTSTUFF_PROTOCOL_PARTS_H

#include "protocol.h"
#include "proxy/protocol/base.h"
#include "proxy/protocol/fields_alloc.h"
#include "wire.h"

/* Types of rows for parts without an envelope of their own. */
#define TC_HOTSTUFF_TYPE_CERTIFICATE         64
#define TC_HOTSTUFF_TYPE_TIMEOUT_CERTIFICATE 65

/* The row with that wire type, -1 if the variant has none. */
int tc_hotstuff_row(const struct tc_protocol *self, uint32_t wire_type);

/* Documented in struct tc_protocol. */
int tc_hotstuff_message_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                               struct tc_message *m);
int tc_hotstuff_message_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                const struct tc_message *proposal, uint64_t hash, bool omit_requests,
                                struct tc_arena *arena, struct tc_message *out, struct tc_error *err);
int tc_hotstuff_message_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                                 const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out);
bool tc_hotstuff_message_parent(const struct tc_protocol *self, const struct tc_message *proposal,
                                struct tc_value *parent);
int tc_hotstuff_message_certificate(const struct tc_protocol *self, const struct tc_message *const *votes, size_t count,
                                    struct tc_arena *arena, struct tc_slice *out);

extern const struct tc_editor tc_hotstuff_editor;

#endif
