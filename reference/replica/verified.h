/* A cache of verified signatures. Certificates contain votes that were verified on receipt, and retransmissions repeat
 * whole messages. */
#ifndef TC_REPLICA_VERIFIED_H
#define TC_REPLICA_VERIFIED_H

#include "proxy/protocol/protocol.h"

#include "proxy/protocol/wire.h"

/* Zero-initialise; release with tc_verified_free. */
struct tc_verified {
    uint8_t (*digests)[TC_VALUE_SIZE]; /* of verified envelopes; allocated on first use */
};

/* Verifies the envelope's signature, or its MAC for `self`. Valid signatures are cached; without memory they are
 * verified each time. */
bool tc_verified_authentic(struct tc_verified *memory, const struct tc_protocol_env *env, uint16_t self,
                           const Wire__Envelope *envelope);

void tc_verified_free(struct tc_verified *memory);

#endif
