/* Tendermint's own part of the wire format (tendermint.proto). Frames, envelopes, signatures, requests and replies are
 * common to all protocols (proxy/protocol/wire.h). Pure; results are allocated in the caller's arena. */
#ifndef TC_TENDERMINT_WIRE_H
#define TC_TENDERMINT_WIRE_H

#include "proxy/protocol/wire.h"
#include "tendermint.pb-c.h"

/* The envelope's type: a number of wire.proto or of tendermint.proto. */
static inline uint32_t tc_tendermint_type(const Wire__Envelope *envelope)
{
    return (uint32_t)envelope->type;
}

static inline bool tc_tendermint_is_vote(uint32_t type)
{
    return type == TENDERMINT__TYPE__PREVOTE || type == TENDERMINT__TYPE__PRECOMMIT;
}

/* The id of a block with the requests of `envelope`. Errors as tc_wire_requests_digest. */
int tc_tendermint_block_id(const Tendermint__Block *block, const Wire__Envelope *envelope, struct tc_arena *arena,
                           uint8_t id[static TC_VALUE_SIZE]);

#endif
