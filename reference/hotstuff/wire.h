/* HotStuff's own part of the wire format (hotstuff.proto). Frames, envelopes, signatures, requests and replies are
 * common to all protocols (proxy/protocol/wire.h). Pure; results are allocated in the caller's arena. */
#ifndef TC_HOTSTUFF_WIRE_H
#define TC_HOTSTUFF_WIRE_H

#include "hotstuff.pb-c.h"
#include "proxy/protocol/wire.h"

/* The envelope's type: a number of wire.proto or of hotstuff.proto. */
static inline uint32_t tc_hotstuff_type(const Wire__Envelope *envelope)
{
    return (uint32_t)envelope->type;
}

static inline bool tc_hotstuff_is_vote(uint32_t type)
{
    return (type >= HOTSTUFF__TYPE__PREPARE_VOTE && type <= HOTSTUFF__TYPE__COMMIT_VOTE) ||
           type == HOTSTUFF__TYPE__GENERIC_VOTE;
}

/* The digest of a block with the requests of `envelope`. Errors as tc_wire_requests_digest. */
int tc_hotstuff_envelope_digest(const Wire__Envelope *envelope, uint64_t view, uint64_t sequence,
                                const uint8_t parent[static TC_VALUE_SIZE], struct tc_arena *arena,
                                uint8_t digest[static TC_VALUE_SIZE]);

/* The bytes that a vote's signature covers: the packed Vote. TC_ELIMIT. */
int tc_hotstuff_vote_body(uint64_t view, uint64_t sequence, const uint8_t digest[static TC_VALUE_SIZE],
                          struct tc_arena *arena, struct tc_slice *body);

/* The bytes that a share of a timeout certificate covers: the packed Timeout. TC_ELIMIT. */
int tc_hotstuff_timeout_body(uint64_t view, struct tc_arena *arena, struct tc_slice *body);

#endif
