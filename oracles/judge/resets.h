/* A partition resets the connections that cross it, although they would survive a short real one. Replicas that never
 * dial again then halt, and their timers are not to blame. This module gives such a halt its own cause. Pure. */
#ifndef TC_JUDGE_RESETS_H
#define TC_JUDGE_RESETS_H

#include "oracles/facts/oracle.h"

/* Zeroed: no connection was reset. */
struct tc_resets {
    /* By replica: the peers with which it has had no connection since a cut reset one. Symmetric. */
    struct tc_nodeset lost[TC_REPLICAS_MAX];
    /* Those with which it has exchanged nothing but greetings since. Such a peer is lost again with the last
     * connection, as when both ends dial at once and each refuses the other. */
    struct tc_nodeset unused[TC_REPLICAS_MAX];
    uint8_t open[TC_REPLICAS_MAX][TC_REPLICAS_MAX]; /* connections since the cut, with the lower replica first */
    bool knows_messages;                            /* one has been more than a greeting */
};

/* Takes TC_OBS_LINK_UP, TC_OBS_LINK_DOWN and TC_OBS_MESSAGE. */
void tc_resets_observe(struct tc_resets *resets, const struct tc_observation *observation);

/* Rewrites `cause` and `because` of a finding about a halt, if the lost links alone explain it. The finding must have
 * its `faults`. Other findings stay as they are. */
void tc_resets_explain(const struct tc_resets *resets, const struct tc_protocol_env *env, struct tc_finding *finding);

#endif
