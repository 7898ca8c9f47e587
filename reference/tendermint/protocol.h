/* Tendermint (arXiv 1807.04938) as a struct tc_protocol: framing, decoding and the meaning of its messages. The replica
 * does not use it. */
#ifndef TC_TENDERMINT_PROTOCOL_H
#define TC_TENDERMINT_PROTOCOL_H

#include "proxy/protocol/protocol.h"

extern const struct tc_protocol tc_tendermint;

#endif
