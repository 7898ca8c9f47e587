/* Proofs against single nodes, and the first fork of the log. The oracles equivocation, lock and agreement write them;
 * accountability reads them at the end. Nothing is allocated before the first entry. Pure. */
#ifndef TC_PROOFS_H
#define TC_PROOFS_H

#include "oracle.h"

/* The first fork that agreement found. */
struct tc_fork {
    uint64_t time_ns, sequence;
};

struct tc_proofs;

/* NULL if out of memory. */
struct tc_proofs *tc_proofs_new(void);
void tc_proofs_free(struct tc_proofs *proofs);

/* Records that two replicas executed different values. Only the first fork is kept. */
void tc_proofs_fork(struct tc_proofs *proofs, const struct tc_fork *fork);

/* The fork, NULL if there is none. */
const struct tc_fork *tc_proofs_forked(const struct tc_proofs *proofs);

/* Records signed messages that convict `node`. The first proof against a node is kept, with copies of its evidence;
 * without memory for the bytes only the texts are kept. Call only after the signatures were verified. */
void tc_proofs_add(struct tc_proofs *proofs, uint16_t node, const struct tc_finding *proof);

/* The proof against a node, NULL if there is none. Valid until free. */
const struct tc_finding *tc_proofs_against(const struct tc_proofs *proofs, uint16_t node);

#endif
