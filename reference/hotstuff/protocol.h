/* HotStuff (Yin et al., PODC'19) as a struct tc_protocol: framing, decoding and the meaning of its messages. The
 * replicas do not use it. */
#ifndef TC_HOTSTUFF_PROTOCOL_H
#define TC_HOTSTUFF_PROTOCOL_H

#include "proxy/protocol/protocol.h"

extern const struct tc_protocol tc_hotstuff;         /* basic: prepare, pre-commit, commit, decide */
extern const struct tc_protocol tc_chained_hotstuff; /* one generic phase, three-chain rule */

/* Their rules, and the justifiers that judge by them. */
extern const struct tc_rules tc_hotstuff_rules, tc_chained_hotstuff_rules;
extern const struct tc_justifier_ops tc_hotstuff_justifier, tc_chained_hotstuff_justifier;

#endif
