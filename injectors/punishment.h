/* What a running cluster punishes. */
#ifndef TC_PUNISHMENT_H
#define TC_PUNISHMENT_H

#include "ledger.h"

/* The value of tc_ledger.punished_kinds for a running cluster of this protocol. Evidence in blocks is about votes. */
static inline uint32_t tc_ledger_find_punished_kinds(const struct tc_protocol *protocol)
{
    if (protocol->punishes)
        return TC_LEDGER_ANY_KIND;
    return protocol->blocks_accuse ? 1u << TC_KIND_VOTE : 0;
}

#endif
