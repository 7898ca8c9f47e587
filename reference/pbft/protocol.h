/* PBFT (Castro & Liskov, OSDI'99, TOCS'02) as a struct tc_protocol: framing, decoding and the meaning of its messages.
 * The replica does not use it. */
#ifndef TC_PBFT_PROTOCOL_H
#define TC_PBFT_PROTOCOL_H

#include "proxy/protocol/protocol.h"

extern const struct tc_protocol tc_pbft;

/* Its rules, and the justifier that judges by them. */
extern const struct tc_rules tc_pbft_rules;
extern const struct tc_justifier_ops tc_pbft_justifier;

#endif
