/* Notices replicas that relay messages although their protocol file does not say so. */
#ifndef TC_DIAGNOSE_RELAYING_H
#define TC_DIAGNOSE_RELAYING_H

#include "proxy/protocol/protocol.h"

/* Proposals and votes that replicas sent to each other. Zeroed at first. */
struct tc_run_relaying {
    uint64_t own, relayed;
    uint8_t senders[TC_REPLICAS_MAX][TC_REPLICAS_MAX]; /* by author and receiver: its number + 1; UINT8_MAX: several */
};

/* `n` is the number of replicas. */
void tc_run_relaying_observe(struct tc_run_relaying *counts, const struct tc_protocol *protocol, uint32_t n,
                             const struct tc_observation *observation);

/* A static text for the report. NULL: relaying is declared, or as rare as retransmissions are. */
const char *tc_run_relaying_note(const struct tc_run_relaying *counts);

#endif
