#include "relaying.h"

#include "proxy/protocol/relay.h"

#define COPIES_MIN 8
#define OWN_EACH   4 /* at most, for each relayed copy */

void tc_run_relaying_observe(struct tc_run_relaying *counts, const struct tc_protocol *protocol, uint32_t n,
                             const struct tc_observation *observation)
{
    if (!protocol->may_gossip || protocol->gossips || observation->kind != TC_OBS_MESSAGE || !observation->message.sent)
        return;
    const struct tc_message *m = observation->message.message;
    const uint16_t author = tc_relay_find_author(protocol, n, m);
    if (author == TC_NODE_NONE || m->from >= n || m->to >= n || !tc_kind_is_vital(m->statements[0].kind))
        return;
    uint8_t *sender = &counts->senders[author][m->to];
    *sender = *sender == 0 || *sender == m->from + 1 ? (uint8_t)(m->from + 1) : UINT8_MAX;
    counts->own += author == m->from;
    counts->relayed += author != m->from && *sender == UINT8_MAX; /* a star has no second way */
}

/* If no replica sends in its own name, the names are wrong, which the audit of the description reports. */
const char *tc_run_relaying_note(const struct tc_run_relaying *counts)
{
    if (counts->own == 0 || counts->relayed < COPIES_MIN || counts->relayed * OWN_EACH < counts->own)
        return NULL;
    return "replicas relay each other's messages, so what an attack withholds on one link arrives on another. Add "
           "gossips = true to the protocol file";
}
