/* The plan of a run on a running cluster: what turncoat will do to it, or why it must leave it alone. */
#ifndef TC_TOPOLOGY_FORECAST_H
#define TC_TOPOLOGY_FORECAST_H

#include "injectors/ledger.h"
#include "oracles/facts/text.h"
#include "sight.h"

/* What a run sets out to do, by its attack, its protocol and its cluster file. The pointers are borrowed. */
struct tc_intent {
    const struct tc_protocol *protocol;
    const struct tc_ledger *ledger; /* before the attack; its cluster_path is set */
    uint64_t length_ns;             /* of its phases, as planned; UINT64_MAX: until it is interrupted */
    bool has_attack;
    struct tc_nodeset traitors; /* those that the attack would name now */
    bool follows_leader;        /* it may name others when it begins */
    uint32_t signed_kinds;      /* bit set of enum tc_kind: what it is known to sign */
    bool may_sign;              /* it may sign more than that */
    bool kills;                 /* it stops or kills replicas */
    uint32_t claims;            /* bit set of enum tc_topology_claim: without these it has no verdict */
    bool has_decisions;         /* as for tc_topology_can_judge */
    bool is_idle;               /* the chain makes blocks only for transactions, and gets none */
};

/* 0 if the run may begin. Otherwise the error gives the reason and the remedy. TC_EUNREACHABLE: a link cannot be taken
 * over safely. TC_EPOINTLESS: the attack could get no verdict. TC_EUNSUPPORTED: its traitor is not expendable. */
int tc_forecast_check(const struct tc_topology *map, const struct tc_intent *intent, struct tc_error *err);

/* Appends the plan of a run that may begin, in sentences, with a line end between its topics. */
void tc_forecast_describe(const struct tc_topology *map, const struct tc_intent *intent, struct tc_text *text);

/* Appends the ends of a link, and the end that dials it again. */
void tc_forecast_describe_link(const struct tc_topology *map, const struct tc_topology_link *link,
                               struct tc_text *text);

#endif
