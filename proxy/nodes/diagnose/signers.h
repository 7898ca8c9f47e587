/* Validators without a key that turncoat can use: with a remote signer, without a home, or of an unknown scheme. */
#ifndef TC_DIAGNOSE_SIGNERS_H
#define TC_DIAGNOSE_SIGNERS_H

#include "checks.h"

/* Takes the public key that a node reports about itself, unless its key is known. May end the run. */
void tc_run_signer_reported(struct tc_run_checks *checks, uint16_t node, const struct tc_rpc_identity *identity);

/* The first replica with a home that has yet to report its key; TC_NODE_NONE: there is none. */
uint16_t tc_run_signer_awaited(const struct tc_run_checks *checks);

/* For the report: the replicas with signatures that cannot be verified, and what that costs. NULL: there are none.
 * Valid until the next call. */
const char *tc_run_signers_note(const struct tc_run_checks *checks);

#endif
