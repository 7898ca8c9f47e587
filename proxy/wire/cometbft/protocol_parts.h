/* Shared by the files protocol*.c of CometBFT. */
#ifndef TC_COMETBFT_PROTOCOL_PARTS_H
#define TC_COMETBFT_PROTOCOL_PARTS_H

#include "cometbft.pb-c.h"
#include "proxy/protocol/fields_alloc.h"
#include "proxy/protocol/protocol.h"

/* Groups of channels that share one message format. The wire type of a row is group << 8 | number of the wrapper's
 * field. */
#define TC_COMETBFT_CONSENSUS 0x20u /* 20 to 23 */
#define TC_COMETBFT_MEMPOOL   0x30u
#define TC_COMETBFT_EVIDENCE  0x38u
#define TC_COMETBFT_BLOCKSYNC 0x40u
#define TC_COMETBFT_STATESYNC 0x60u /* and 61 */
#define TC_COMETBFT_PEX       0x00u
#define TC_COMETBFT_NODE_INFO 0xffu
#define TC_COMETBFT_BLOCK     0x100u /* not a channel: parts of a block */

#define TC_COMETBFT_TYPE(group, number)  ((uint32_t)(group) << 8 | (number))
#define TC_COMETBFT_TYPE_PROPOSAL        TC_COMETBFT_TYPE(TC_COMETBFT_CONSENSUS, 3)
#define TC_COMETBFT_TYPE_VOTE            TC_COMETBFT_TYPE(TC_COMETBFT_CONSENSUS, 6)
#define TC_COMETBFT_TYPE_BLOCK_PART      TC_COMETBFT_TYPE(TC_COMETBFT_CONSENSUS, 5)
#define TC_COMETBFT_TYPE_COMMIT          TC_COMETBFT_TYPE(TC_COMETBFT_BLOCK, 1)
#define TC_COMETBFT_TYPE_EXTENDED_COMMIT TC_COMETBFT_TYPE(TC_COMETBFT_BLOCK, 2)

/* SignedMsgType */
#define TC_COMETBFT_PREVOTE   1u
#define TC_COMETBFT_PRECOMMIT 2u
#define TC_COMETBFT_PROPOSAL  32u

extern const struct tc_justifier_ops tc_cometbft_justifier;

extern const struct tc_message_row tc_cometbft_rows[];
extern const size_t tc_cometbft_row_count;

/* The row of a message type; votes have one row for each type of vote. -1: none. */
int tc_cometbft_row(uint32_t wire_type, uint32_t vote_type);

/* Members of struct tc_protocol. */
int tc_cometbft_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                       struct tc_message *m);
bool tc_cometbft_find_unread(const struct tc_protocol *self, const struct tc_message *m, struct tc_unread *out);
int tc_cometbft_encode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                       struct tc_slice *frame);
void tc_cometbft_attribute(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_message *m);
int tc_cometbft_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                     uint16_t node, struct tc_arena *arena, struct tc_message *out);
int tc_cometbft_verify(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_statement *s);
int tc_cometbft_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                        const struct tc_message *proposal, uint64_t hash, bool omit_requests, struct tc_arena *arena,
                        struct tc_message *out, struct tc_error *err);
enum tc_gather tc_cometbft_gather(const struct tc_protocol *self, struct tc_gathering *so_far,
                                  const struct tc_message *m);
int tc_cometbft_build(const struct tc_protocol *self, const char *type, struct tc_arena *arena, struct tc_message *out);

/* Sets kind, phase, view, sequence, value and slot of a statement from its fields. */
void tc_cometbft_read_neutral(struct tc_statement *s); /* for a row of CometBFT itself */

/* Commits in a message. tc_cometbft_commit_room returns the number of statements that they need.
 * tc_cometbft_add_commits appends each commit as a certificate with its precommits embedded (TC_ELIMIT: the arena is
 * full). tc_cometbft_name_signers sets the signers of certificates, once their precommits have signers. */
uint32_t tc_cometbft_commit_room(const struct tc_statement *first);
int tc_cometbft_add_commits(struct tc_message *m, struct tc_arena *arena);
void tc_cometbft_name_signers(struct tc_message *m);

/* The bytes that the signature of a vote or proposal covers (types/canonical.go): length-delimited, with the chain's
 * id. TC_ELIMIT: the arena is full. */
int tc_cometbft_vote_bytes(const Cometbft__Vote *vote, const char *chain_id, struct tc_arena *arena,
                           struct tc_slice *bytes);
int tc_cometbft_proposal_bytes(const Cometbft__Proposal *proposal, const char *chain_id, struct tc_arena *arena,
                               struct tc_slice *bytes);

/* Encodes a changed message and decodes the result, so that all statements match their fields. */
int tc_cometbft_reencode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                         struct tc_message *out);

/* Appends a vote as an embedded statement of `parent`. Ignores NULL and votes of an unknown type. */
void tc_cometbft_embed_vote(struct tc_message *m, uint16_t parent, Cometbft__Vote *vote);

/* True if the statement's fields are a message of this type. */
static inline bool tc_cometbft_is(const struct tc_statement *s, const ProtobufCMessageDescriptor *descriptor)
{
    return s->fields.base && s->fields.descriptor == descriptor;
}

extern const struct tc_editor tc_cometbft_editor;

/* Members of that editor. The message that holds a block is a block-response. */
struct tc_edit;
int tc_cometbft_open_block(struct tc_edit *e);
int tc_cometbft_set_block(struct tc_edit *e, const struct tc_message *source);

#endif
