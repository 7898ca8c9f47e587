/* What the plan of a run on a running cluster has announced. */
#ifndef TC_ATTACH_PLAN_H
#define TC_ATTACH_PLAN_H

#include "nodes.h"
#include "proxy/base/nodeset.h"

/* True if the cluster may have punished the replica in this run: it is expendable, and turncoat has signed for it. */
static inline bool tc_run_may_be_punished(const struct tc_run_nodes *nodes, uint16_t node)
{
    const struct tc_ledger *ledger = nodes->session->ledger;
    return tc_nodeset_has(&ledger->expendable, node) && tc_nodeset_has(&ledger->signed_for, node);
}

#endif
