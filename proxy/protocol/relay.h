/* Recognises the copies of a message that replicas relay. */
#ifndef TC_RELAY_H
#define TC_RELAY_H

#include "protocol.h"

/* A hash that all copies of a message share, on whichever link they travel. It is never 0. A signed message counts by
 * its signatures, so relayers may change what no signature covers. Any other message counts by its bytes. */
uint64_t tc_relay_hash_content(const struct tc_protocol *protocol, const struct tc_message *m);

/* The same for a frame that is not decoded: by its bytes, without those that belong to its link. */
uint64_t tc_relay_hash_payload(const struct tc_protocol *protocol, struct tc_slice frame);

/* The replica that the message names as its author, even without a signature. TC_NODE_NONE: it names none of the n
 * replicas, or it is not understood. */
uint16_t tc_relay_find_author(const struct tc_protocol *protocol, uint32_t n, const struct tc_message *m);

/* Whether a correct replica may relay a message that it has not checked. */
static inline bool tc_relay_is_blind(const struct tc_protocol *protocol)
{
    return protocol->gossips && !protocol->tracks_peers;
}

/* Whether the statement only collects the signatures of others, as a certificate does. It is attributed to its link,
 * but any replica may have made it. */
bool tc_relay_is_authorless(const struct tc_protocol *protocol, const struct tc_statement *s);

#endif
