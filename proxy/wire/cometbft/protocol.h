/* The messages of CometBFT v0.38 and v1.0 (Tendermint consensus, Buchman, Kwon, Milosevic, arXiv 1807.04938). A frame
 * is one message of a channel, as the transport (peers.h) returns it. */
#ifndef TC_COMETBFT_PROTOCOL_H
#define TC_COMETBFT_PROTOCOL_H

#include "proxy/protocol/protocol.h"

extern const struct tc_protocol tc_cometbft;

/* SecretConnection and MConnection. */
extern const struct tc_link tc_cometbft_link;

#endif
