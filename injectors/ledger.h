/* The signing ledger: the identities that turncoat may sign for, and those that it has signed for. The latter
 * are part of the Byzantine set. */
#ifndef TC_LEDGER_H
#define TC_LEDGER_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"
#include "proxy/protocol/protocol.h"

struct tc_ledger {
    struct tc_nodeset traitors;   /* frozen when the attack begins; then only tc_ledger_extend adds some */
    struct tc_nodeset signed_for; /* only grows; with twins and wiped nodes this is the Byzantine set */
    uint32_t traitors_max;        /* number of traitors that the scenario allows */
    bool beyond_meant; /* the scenario deliberately exceeds the number of faults that the cluster tolerates */
    bool frozen;
    /* A running cluster punishes its validators for messages of these kinds: a bit set of enum tc_kind. turncoat signs
     * them only for the expendable replicas. 0: nothing is punished. */
    uint32_t punished_kinds;
    struct tc_nodeset expendable;
    const char *cluster_path;  /* the file that names them; borrowed, and not NULL with punished_kinds */
    struct tc_nodeset refused; /* the others for which such a signature was asked. The engine then ends the run */
};

#define TC_LEDGER_ANY_KIND UINT32_MAX

/* Whether the replica must be spared a signature on a message of one of these kinds. */
bool tc_ledger_spares(const struct tc_ledger *ledger, uint32_t node, uint32_t kinds);

/* Returns TC_EUNSUPPORTED, and says which line of the cluster file makes these replicas expendable too. */
int tc_ledger_ask_consent(const struct tc_ledger *ledger, const struct tc_nodeset *replicas, struct tc_error *err);

/* Every signature in a node's name needs this permission. TC_EREFUSED if it is not a traitor. TC_EUNSUPPORTED if it
 * must be spared a message of these kinds, which adds it to `refused`. */
int tc_ledger_permit(struct tc_ledger *ledger, uint32_t node, uint32_t kinds, struct tc_error *err);

/* Sets the traitors, once. TC_EREFUSED if more than traitors_max of them are replicas (clients do not count), or if
 * another set was frozen before. */
int tc_ledger_freeze(struct tc_ledger *ledger, const struct tc_nodeset *traitors, struct tc_error *err);

/* Checks that an attack by these traitors can prove anything. TC_EPOINTLESS if one of them has no vote, or if together
 * they exceed what the cluster tolerates and the scenario does not request that. For protocols with weighted votes. */
int tc_ledger_weigh(const struct tc_ledger *ledger, const struct tc_protocol_env *env, struct tc_error *err);

/* Adds traitors during the attack. Errors as tc_ledger_freeze and tc_ledger_weigh; the ledger is unchanged then. */
int tc_ledger_extend(struct tc_ledger *ledger, const struct tc_protocol_env *env, const struct tc_nodeset *added,
                     struct tc_error *err);

/* Permits and records a signature for `node` on a statement of any kind. Errors as tc_ledger_permit. */
int tc_ledger_sign(struct tc_ledger *ledger, uint32_t node, struct tc_error *err);

/* Records that a traitor has lied, with a signature that was permitted or without one. Other nodes are ignored. */
void tc_ledger_record(struct tc_ledger *ledger, uint32_t node);

#endif
