/* PBFT's own part of the wire format (pbft.proto). Frames, envelopes, signatures, requests and replies are common to
 * all protocols (proxy/protocol/wire.h). */
#ifndef TC_PBFT_WIRE_H
#define TC_PBFT_WIRE_H

#include "pbft.pb-c.h"
#include "proxy/protocol/wire.h"

/* Whether it is the digest of the null request, which fills gaps: 32 zero bytes. No batch has this digest. */
static inline bool tc_pbft_is_null(const uint8_t digest[static TC_VALUE_SIZE])
{
    for (size_t i = 0; i < TC_VALUE_SIZE; i++)
        if (digest[i] != 0)
            return false;
    return true;
}

#endif
