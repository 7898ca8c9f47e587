/* The identity of a finding: words that are equal for two reports of one bug, also in different runs and builds.
 *
 * Users commit identities, so their forms must not change. reference/manual/keys/result.md lists them. */
#ifndef TC_FACTS_IDENTITY_H
#define TC_FACTS_IDENTITY_H

#include "oracle.h"

/* Writes "ORACLE/SIGNATURE", or without a signature "ORACLE/RULE/CAUSE" less the parts that say nothing. It is one
 * line. The finding must come from the judge, which adds the signature of a halt. */
void tc_finding_identify(const struct tc_finding *finding, char id[static TC_IDENTITY_MAX]);

bool tc_finding_has_same_identity(const struct tc_finding *a, const struct tc_finding *b);

#endif
