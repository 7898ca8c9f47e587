/* Functions of tc_pbft, shared by the files protocol_*.c. */
#ifndef TC_PBFT_PROTOCOL_PARTS_H
#define TC_PBFT_PROTOCOL_PARTS_H

#include "proxy/protocol/base.h"
#include "proxy/protocol/fields_alloc.h"
#include "wire.h"

/* Rows of tc_pbft.rows: wire types in their order, then Prepared, which has no envelope of its own. */
enum { TC_PBFT_ROW_PREPARED = PBFT__TYPE__BATCH + 1, TC_PBFT_ROW_COUNT };
extern const struct tc_message_row tc_pbft_rows[TC_PBFT_ROW_COUNT];

/* Documented in struct tc_protocol. */
int tc_pbft_message_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                           struct tc_message *m);
int tc_pbft_message_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                            const struct tc_message *proposal, uint64_t hash, bool omit_requests,
                            struct tc_arena *arena, struct tc_message *out, struct tc_error *err);
int tc_pbft_message_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                             const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out);

extern const struct tc_editor tc_pbft_editor;

#endif
