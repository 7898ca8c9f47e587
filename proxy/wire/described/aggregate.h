/* Certificates with one signature that stands for those of a quorum: `aggregate` in bls or adapter. A
 * multi-signature comes with its signers. A threshold signature is the same for every quorum, and names none. */
#ifndef TC_DESCRIBED_AGGREGATE_H
#define TC_DESCRIBED_AGGREGATE_H

#include "edit.h"

/* tc_protocol.verify for a statement of such a row. */
int tc_aggregate_verify(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s);

/* tc_editor.list_signers. */
struct tc_nodeset tc_aggregate_list_signers(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                            const struct tc_statement *s);

/* Replaces the signature by an aggregate of `count` shares. Share i is that of signers[i], and counts under names[i].
 * Only shares that the genuine certificate proves are made: any other signer gets a copy of its first share.
 * TC_EUNSUPPORTED: the certificate is not genuine; TC_ESCRIPT: the adapter or `over` has failed; TC_EKEY: the secret
 * key of a share is missing; TC_ELIMIT. */
int tc_aggregate_replace(struct tc_edit *e, const struct tc_statement *s, const uint16_t *signers,
                         const uint16_t *names, size_t count);

#endif
